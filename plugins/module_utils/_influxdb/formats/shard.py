# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""A consistent view of the files of one shard, also while the server writes to it and compacts it."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import contextlib
import errno
import os

from ..._errors import FleetError
from ..._host.paths import list_dir, path_text, status
from . import tombstones, tsm_file, wal
from .errors import Damaged
from .sorting import Cursor, Sorter, merged

try:
    from typing import Any, Dict, Iterator, List, Optional, Tuple  # noqa: F401 (read by type comments)
except ImportError:  # Python 2.7 on the node has no typing
    pass

ATTEMPTS = 50


def find(data_dir):
    # type: (str) -> Dict[int, str]
    """Return the path DATABASE/POLICY/ID of each shard directory, by its id."""
    return {
        int(name): os.path.join(database, policy, name)
        for database in _directories(data_dir)
        for policy in _directories(os.path.join(data_dir, database))
        if policy != "_series"
        for name in _directories(os.path.join(data_dir, database, policy))
        if name.isdigit()
    }


def _directories(parent):
    # type: (str) -> List[str]
    return [name for name in list_dir(parent) if os.path.isdir(os.path.join(parent, name))]


def names(directory, suffix):
    # type: (str, Any) -> List[str]
    """Return the files of one kind, in the order in which the server reads them."""
    return [name for name in list_dir(directory) if name.endswith(suffix)]


def set_aside(directory):
    # type: (str) -> List[str]
    """Return the paths of the TSM files that the server renamed because it could not open them."""
    return [path_text(os.path.join(directory, name)) for name in names(directory, ".tsm.bad")]


def storage_files(dirs, path):
    # type: (Dict[str, str], str) -> List[Tuple[str, os.stat_result]]
    """Return the path and status of a shard's WAL segments, TSM files and tombstones that have content."""
    paths = [
        os.path.join(dirs[part], path, name)
        for part, suffixes in (("wal", wal.SUFFIX), ("data", (tsm_file.SUFFIX, tombstones.SUFFIX)))
        for name in names(os.path.join(dirs[part], path), suffixes)
    ]
    return [(one, info) for one, info in zip(paths, [status(one, True) for one in paths]) if info and info.st_size]


def wal_bytes(dirs, path):
    # type: (Dict[str, str], str) -> int
    return sum(info.st_size for name, info in storage_files(dirs, path) if name.endswith(wal.SUFFIX))


@contextlib.contextmanager
def unless_removed():
    # type: () -> Iterator[None]
    """Skip the rest of a block if the server has just removed a file that it uses."""
    try:
        yield
    except EnvironmentError as error:
        if error.errno != errno.ENOENT:
            raise


class Shard(object):
    """Use as a context manager. files: the open TSM files; incomplete: a Damaged for each WAL segment that ends inside an entry.

    borrowed: the paths of further TSM files, by name.
    """

    def __init__(self, dirs, path, borrowed=None):
        # type: (Dict[str, str], str, Optional[Dict[str, str]]) -> None
        self._borrowed = borrowed or {}
        self.data_dir = os.path.join(dirs["data"], path)
        self.wal_dir = os.path.join(dirs["wal"], path)
        self.files = []  # type: List[tsm_file.TsmFile]
        self.incomplete = []  # type: List[Damaged]
        self._deleted = {}  # type: Dict[str, Sorter]
        self._log = Sorter()

    def __enter__(self):
        # type: () -> Any
        """The WAL comes first: the server removes a segment only after its values are in a TSM file."""
        try:
            self._read_wal()
            self._open_files()
        except BaseException:
            self.__exit__()
            raise
        return self

    def __exit__(self, *_error):
        # type: (*Any) -> None
        self._close_files()
        self._log.close()

    def _read_wal(self):
        # type: () -> None
        for name in names(self.wal_dir, wal.SUFFIX):
            path = os.path.join(self.wal_dir, name)
            with unless_removed():
                offset = wal.read(path, self._add_operation)
                if offset is not None:
                    self.incomplete.append(Damaged(path, "the entry at byte {0} is truncated".format(offset)))

    def _add_operation(self, key, operation):
        # type: (bytes, bytes) -> None
        self._log.add(key, operation)

    def _open_files(self):
        # type: () -> None
        for _attempt in range(ATTEMPTS):
            found = names(self.data_dir, tsm_file.SUFFIX)
            with unless_removed():
                for name in sorted(set(found).union(self._borrowed)):
                    self._open(name)
                if found == names(self.data_dir, tsm_file.SUFFIX):
                    return
            self._close_files()
        raise FleetError(
            "The TSM files in {0} keep changing or cannot be opened".format(path_text(self.data_dir)),
            remedy="run again",
        )

    def _open(self, name):
        # type: (str) -> None
        path = os.path.join(self.data_dir, name)
        self.files.append(tsm_file.TsmFile(self._borrowed.get(name, path)))
        self._deleted[name] = Sorter(1 << 20)
        with unless_removed():
            for key, deleted in tombstones.read(os.path.splitext(path)[0] + tombstones.SUFFIX):
                self._deleted[name].add(key, deleted)

    def _close_files(self):
        # type: () -> None
        for source in self.files:
            source.close()
        for sorter in self._deleted.values():
            sorter.close()
        self.files, self._deleted = [], {}

    def is_immutable(self):
        # type: () -> bool
        """Return whether the TSM files alone hold the content: there are no tombstones, and the WAL is empty."""
        return self._log.is_empty() and all(sorter.is_empty() for sorter in self._deleted.values())

    def columns(self):
        # type: () -> Iterator[Tuple[bytes, List[Any]]]
        """Yield each key with its column, in key order."""
        streams = [self._parts(source) for source in self.files]
        if not self._log.is_empty():
            streams.append((key, (None, log, b"")) for key, log in self._log.items())
        return merged(streams)

    def _parts(self, source):
        # type: (tsm_file.TsmFile) -> Iterator[Tuple[bytes, Any]]
        if self._deleted[source.name].is_empty():
            return ((key, (source, entries, b"")) for key, entries in source.index())
        deleted = Cursor(self._deleted[source.name].items())
        return ((key, (source, entries, deleted.get(key, b""))) for key, entries in source.index())
