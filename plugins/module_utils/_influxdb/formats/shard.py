# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""A consistent view of the files of one shard, also while the server writes to it and compacts it.

Values move from the WAL to a TSM file, and from there to other TSM files. The server removes a file only after its
values are in the next one. A Shard therefore reads the WAL first, and then opens the TSM files until their list stays
the same. Open files remain readable, so no flush or compaction hides a value. Later writes may or may not be seen.

In this file, dirs has the server's directories "data" and "wal", and a shard's path is DATABASE/POLICY/ID.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import contextlib
import os
import re

from ... import _annotations as t  # noqa: F401
from ..._errors import FleetError
from ..._host.paths import list_dir, matches, path_text, status, unless_removed
from . import tombstones, tsm_file, wal
from .errors import Damaged
from .sorting import Cursor, Sorter, merged

ATTEMPTS = 50
"""How often the files of a shard are listed again because the server has changed them meanwhile."""
INDEX_DIRECTORY = "index"
TOMBSTONE_MEMORY = 1 << 20
"""Bytes for the tombstones of each TSM file. More go to a temporary file."""


def find(data_dir):
    # type: (str) -> list[str]
    """Return the path DATABASE/POLICY/ID of each shard directory. An orphaned one can share its id with another."""
    paths = []
    for database in _directories(data_dir):
        for policy in _directories(os.path.join(data_dir, database)):
            if policy == "_series":  # the series file, whose partitions have numbers too
                continue
            for name in _directories(os.path.join(data_dir, database, policy)):
                if name.isdigit():
                    paths.append(os.path.join(database, policy, name))
    return paths


def present(data_dir):
    # type: (str) -> list[str]
    """Return the full paths of the shards of any format, as evidence that a directory holds data.

    Unlike find(), this leaves out what cannot be read, and the snapshots of a file system.
    """
    paths = matches(data_dir, "*/*/[0-9]*")
    # A database or a policy may begin with a dot. So do .snapshot and .zfs, which have no shard's files at this depth.
    for pattern in (".*/*/[0-9]*", "*/.*/[0-9]*", ".*/.*/[0-9]*"):
        for path in matches(data_dir, pattern):
            if matches(path, "*" + tsm_file.SUFFIX) or matches(path, "fields.idx*"):
                paths.append(path)
    # The partitions of _series are numbered too.
    return [path for path in paths if re.search(r"(?<!/_series)/\d+$", path)]


def _directories(parent):
    # type: (str) -> list[str]
    return [name for name in list_dir(parent) if os.path.isdir(os.path.join(parent, name))]


def is_tsi1(directory):
    # type: (str) -> bool
    """Return whether the shard in a directory has its index on disk. The other type of index is inmem."""
    return os.path.isdir(os.path.join(directory, INDEX_DIRECTORY))


def names(directory, suffix):
    # type: (str, t.Any) -> list[str]
    """Return the files with a suffix, or one of a tuple of suffixes, in the order in which the server reads them."""
    return [name for name in list_dir(directory) if name.endswith(suffix)]


def set_aside(directory):
    # type: (str) -> list[str]
    """Return the paths of the TSM files that the server renamed because it could not open them."""
    return [path_text(os.path.join(directory, name)) for name in names(directory, ".tsm.bad")]


def storage_files(dirs, path):
    # type: (dict[str, str], str) -> list[tuple[str, os.stat_result]]
    """Return the path and status of a shard's WAL segments, TSM files and tombstones that have content."""
    wal_dir = os.path.join(dirs["wal"], path)
    data_dir = os.path.join(dirs["data"], path)
    file_paths = [os.path.join(wal_dir, name) for name in names(wal_dir, wal.SUFFIX)]
    file_paths += [os.path.join(data_dir, name) for name in names(data_dir, (tsm_file.SUFFIX, tombstones.SUFFIX))]

    files = []
    for file_path in file_paths:
        info = status(file_path, True)
        if info and info.st_size:
            files.append((file_path, info))
    return files


def wal_bytes(dirs, path):
    # type: (dict[str, str], str) -> int
    return sum(info.st_size for file_path, info in storage_files(dirs, path) if file_path.endswith(wal.SUFFIX))


def index_bytes(dirs, path):
    # type: (dict[str, str], str) -> t.Optional[int]
    """Return the size of the indexes in a shard's TSM files, or None if a file cannot be read."""
    directory = os.path.join(dirs["data"], path)
    total = 0
    try:
        for name in names(directory, tsm_file.SUFFIX):
            with contextlib.closing(tsm_file.TsmFile(os.path.join(directory, name))) as source:
                total += source.index_bytes()
    except (Damaged, EnvironmentError):
        return None
    return total


class Shard(object):
    """The content of a shard. Use it as a context manager; entering raises Damaged.

    files: the open TSM files, oldest first.
    incomplete: a Damaged for each WAL segment that ends inside an entry.
    """

    def __init__(self, dirs, path, borrowed=None):
        # type: (dict[str, str], str, t.Optional[dict[str, str]]) -> None
        """borrowed: the paths of further TSM files, by name. Their tombstones are in the shard's own directory."""
        self.data_dir = os.path.join(dirs["data"], path)
        self.wal_dir = os.path.join(dirs["wal"], path)
        self.files = []  # type: list[tsm_file.TsmFile]
        self.incomplete = []  # type: list[Damaged]
        self._borrowed = borrowed or {}
        self._deleted = {}  # type: dict[str, Sorter]  # by the name of a TSM file, the deleted ranges of each key
        self._log = Sorter()  # the WAL's operations on each key

    def __enter__(self):
        # type: () -> t.Any
        try:
            # The WAL comes first: the server removes a segment only after its values are in a TSM file.
            self._read_wal()
            self._open_files()
        except BaseException:
            self.__exit__()
            raise
        return self

    def __exit__(self, *_error):
        # type: (*t.Any) -> None
        self._close_files()
        self._log.close()

    def _read_wal(self):
        # type: () -> None
        for name in names(self.wal_dir, wal.SUFFIX):
            path = os.path.join(self.wal_dir, name)
            with unless_removed():
                truncated_at = wal.read(path, self._add_operation)
                if truncated_at is not None:
                    self.incomplete.append(
                        Damaged(path, "the entry at byte {0} is truncated".format(truncated_at), kind="truncated")
                    )

    def _add_operation(self, key, operation):
        # type: (bytes, bytes) -> None
        self._log.add(key, operation)

    def _open_files(self):
        # type: () -> None
        """Open all TSM files. Start again if a flush or a compaction changes their list meanwhile."""
        for _attempt in range(ATTEMPTS):
            listed = names(self.data_dir, tsm_file.SUFFIX)
            with unless_removed():
                for name in sorted(set(listed).union(self._borrowed)):
                    self._open(name)
                if listed == names(self.data_dir, tsm_file.SUFFIX):
                    return
            self._close_files()
        raise FleetError(
            "The TSM files in {0} keep changing or cannot be opened".format(path_text(self.data_dir)),
            remedy="run again",
        )

    def _open(self, name):
        # type: (str) -> None
        """Open a TSM file, and read its tombstones if it has any."""
        path = os.path.join(self.data_dir, name)
        self.files.append(tsm_file.TsmFile(self._borrowed.get(name, path)))
        self._deleted[name] = Sorter(TOMBSTONE_MEMORY)
        tombstone_path = os.path.splitext(path)[0] + tombstones.SUFFIX
        with unless_removed():
            for key, deleted in tombstones.read(tombstone_path):
                self._deleted[name].add(key, deleted)

    def _close_files(self):
        # type: () -> None
        for source in self.files:
            source.close()
        for sorter in self._deleted.values():
            sorter.close()
        self.files = []
        self._deleted = {}

    def is_immutable(self):
        # type: () -> bool
        """Return whether the TSM files alone hold the content: there are no tombstones, and the WAL is empty."""
        return self._log.is_empty() and all(sorter.is_empty() for sorter in self._deleted.values())

    def columns(self):
        # type: () -> t.Iterator[tuple[bytes, list[t.Any]]]
        """Yield each key with its column (column.py), in key order."""
        streams = [self._parts(source) for source in self.files]
        if not self._log.is_empty():
            wal_parts = ((key, (None, log, b"")) for key, log in self._log.items())
            streams.append(wal_parts)
        return merged(streams)

    def _parts(self, source):
        # type: (tsm_file.TsmFile) -> t.Iterator[tuple[bytes, t.Any]]
        """Yield each key of a TSM file with that file's part of its column."""
        if self._deleted[source.name].is_empty():  # the usual case, which saves a look-up for each key
            return ((key, (source, entries, b"")) for key, entries in source.index())
        deleted = Cursor(self._deleted[source.name].items())
        return ((key, (source, entries, deleted.get(key, b""))) for key, entries in source.index())
