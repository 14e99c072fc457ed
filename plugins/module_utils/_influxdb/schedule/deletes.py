# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Whether clients have deleted the points that a run would read, since the server was stopped.

A run that is repeated after a purge of its source replaces a complete result with a partial one. The API does not
report deletes, but each leaves its series and its time range in a shard's WAL or tombstones. Tags are not compared, so
any series of a measurement counts.

A compaction removes the trace, and files may be unreadable. Then affect() finds no delete, and findings() says that it
may have missed one. Shards that expire or are dropped are not seen.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import collections
import io
import os

from ..._errors import FleetError, problem_of
from ..._evidence import not_checked
from ..._host.paths import list_dir, matches, os_path, path_text, status
from ..._host.store import read_json
from ..api.timestamps import BILLION
from ..formats import keys, shard, tombstones, tsm_file, wal
from ..formats.errors import parsing
from ..formats.snappy import decompress

try:
    from typing import Any, Callable, Dict, Iterable, List, Optional, Set  # noqa: F401 (read by type comments)
except ImportError:  # Python 2.7 on the node has no typing
    pass

MANIFESTS = os.path.join("backup", "*", "snapshots", "*", "manifest.json")
SHARD_DIRECTORIES = os.path.join("*", "[0-9]*")
"""POLICY/SHARD, in the directory of a database."""
COMPACTED = "the server has compacted its files since the start, which removes the trace of a delete"

Source = collections.namedtuple("Source", ["database", "measurements"])
"""What a run reads. database is a bucket in 2.x. Each is empty if it could be any."""

Delete = collections.namedtuple("Delete", ["measurement", "first", "last"])
"""The times are nanoseconds, and inclusive."""


class Deletes(object):
    """The deletes since an outages.Outage. params: data_dir, wal_dir and state_dir."""

    def __init__(self, params, outage):
        # type: (Dict[str, Any], Any) -> None
        self._data_dir = os_path(params["data_dir"] or "")
        self._wal_dir = os_path(params["wal_dir"] or "")
        self._state_dir = os_path(params["state_dir"])
        self._outage = outage
        self._by_database = collections.defaultdict(set)  # type: Dict[str, Set[Delete]]
        self._positions = {}  # type: Dict[str, int]
        """By path, the bytes that were read. A file only grows."""
        self._files_at_stop = None  # type: Optional[Dict[str, Any]]
        """By shard, the files in the swap's snapshot. None until it is first needed."""
        self._obstacles = set()  # type: Set[str]
        """The reasons why a delete may have been missed."""

    def affect(self, sources, start, end):
        # type: (Iterable[Source], int, int) -> bool
        """Return whether the files show, as of now, a delete from some sources between two times in seconds."""
        for source in sources:
            for delete in self._deletes_in(source.database):
                if source.measurements and delete.measurement not in source.measurements:
                    continue
                if delete.first < end * BILLION and delete.last >= start * BILLION:
                    return True
        return False

    def findings(self):
        # type: () -> List[Dict[str, str]]
        """Return a note if affect() may have missed a delete."""
        if not self._obstacles:
            return []
        cause = "; ".join(sorted(self._obstacles))
        return [not_checked("whether clients had deleted points that the catch-up read", cause)]

    def _deletes_in(self, database):
        # type: (str) -> Set[Delete]
        """Return the deletes in a database, or in all if its name is empty."""
        if not os.path.isdir(self._data_dir) or not os.path.isdir(self._wal_dir):
            self._obstacles.add("the server's data and WAL directories were not found")
            return set()
        if database:
            names = [os_path(database)]
        else:
            names = list_dir(self._data_dir)
        deletes = set()  # type: Set[Delete]
        for name in names:
            for directory in matches(os.path.join(self._data_dir, name), SHARD_DIRECTORIES):
                try:
                    self._read_shard(os.path.relpath(directory, self._data_dir), self._by_database[name])
                except (FleetError, EnvironmentError) as error:
                    self._obstacles.add(problem_of(error))
            deletes.update(self._by_database[name])
        return deletes

    def _read_shard(self, shard_path, deletes):
        # type: (str, Set[Delete]) -> None
        """Add the deletes that are new in a shard's files."""

        def add(key, packed_range):
            # type: (bytes, bytes) -> None
            series = key.partition(keys.SEPARATOR)[0]
            measurement, _tags = keys.parse_series(series)
            first, last = tombstones.RANGE.unpack(packed_range)
            deletes.add(Delete(keys.printable(measurement), first, last))

        data_dir = os.path.join(self._data_dir, shard_path)
        segments = _modified(os.path.join(self._wal_dir, shard_path), wal.SUFFIX, self._outage.stopped)
        for path in segments:
            with shard.unless_removed():
                self._read_segment(path, self._size_at_stop(shard_path, path), add)
        for path in _modified(data_dir, tombstones.SUFFIX, self._outage.stopped):
            with shard.unless_removed():
                self._read_tombstones(path, shard_path, add)
        # The shard has been in use since the stop, and has a new TSM file.
        if segments and _modified(data_dir, tsm_file.SUFFIX, self._outage.up):
            self._obstacles.add(COMPACTED)

    def _read_tombstones(self, path, shard_path, add):
        # type: (str, str, Callable[[bytes, bytes], None]) -> None
        """Call add(key, packed range) for all entries of a file that has grown since it was read, or since the stop."""
        size = os.path.getsize(path)
        known_size = self._positions.get(path, self._size_at_stop(shard_path, path))
        if size == known_size:
            return
        for key, packed_range in tombstones.read(path):
            add(key, packed_range)
        self._positions[path] = size

    def _read_segment(self, path, size_at_stop, add):
        # type: (str, int, Callable[[bytes, bytes], None]) -> None
        """Call add(key, packed range) for each new delete in a WAL segment."""

        def add_operation(key, operation):
            # type: (bytes, bytes) -> None
            add(key, operation[len(wal.DELETION) :])

        with io.open(path, "rb") as stream, parsing(path):
            for kind, content, end in wal.entries(stream, self._positions.get(path, 0)):
                # After a start, the server appends to the last segment.
                if kind != wal.WRITE and end > size_at_stop:
                    parse = wal.PARSERS[kind]
                    parse(decompress(bytearray(content)), add_operation)
                self._positions[path] = end

    def _size_at_stop(self, shard_path, path):
        # type: (str, str) -> int
        """Return the size of a file in the swap's snapshot, or 0, with which earlier deletes in the file count too."""
        if self._files_at_stop is None:
            self._files_at_stop = {}
            for manifest_path in matches(self._state_dir, MANIFESTS):
                manifest = read_json(manifest_path)
                if self._outage.stopped <= manifest.get("taken", 0) <= self._outage.up:
                    self._files_at_stop = manifest.get("shards", {})
        shard_files = self._files_at_stop.get(path_text(shard_path), {})
        entry = shard_files.get(os.path.basename(path), {})
        return int(entry.get("size", 0))


def _modified(directory, suffix, since):
    # type: (str, str, float) -> List[str]
    """Return the paths of the files of one kind that have content, and were modified since a time."""
    paths = []
    for name in shard.names(directory, suffix):
        path = os.path.join(directory, name)
        info = status(path, follow=True)
        if info and info.st_size and info.st_mtime >= since:
            paths.append(path)
    return paths
