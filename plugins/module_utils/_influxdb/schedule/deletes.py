# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Whether clients have deleted the points that a run would read, since the server was stopped.

A run that is repeated after a purge of its source replaces a complete result with a partial one. The API does not report deletes,
but each leaves its series and its time range in a shard's WAL or tombstones. Tags are not compared, so any series of a measurement
counts. A compaction removes the trace; findings() says when that may have happened. Shards that expire or are dropped are not seen.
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
    from typing import Any, Dict, Iterable, List, Optional, Set  # noqa: F401 (read by type comments)
except ImportError:  # Python 2.7 on the node has no typing
    pass

MANIFESTS = os.path.join("backup", "*", "snapshots", "*", "manifest.json")
COMPACTED = "the server has compacted its files since the start, which removes the trace of a delete"

Source = collections.namedtuple("Source", ["database", "measurements"])
"""What a run reads. database is a bucket in 2.x. Each is empty if it could be any."""

Delete = collections.namedtuple("Delete", ["measurement", "first", "last"])
"""The times are nanoseconds, and inclusive."""


class Deletes(object):
    """The deletes since an outage. params: data_dir, wal_dir and state_dir."""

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
        self._obstacles = set()  # type: Set[str]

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
        return [
            not_checked("whether clients had deleted points that the catch-up read", "; ".join(sorted(self._obstacles)))
        ]

    def _deletes_in(self, database):
        # type: (str) -> Set[Delete]
        """Return the deletes in a database, or in all if its name is empty."""
        if not os.path.isdir(self._data_dir) or not os.path.isdir(self._wal_dir):
            self._obstacles.add("the server's data and WAL directories were not found")
            return set()
        deletes = set()  # type: Set[Delete]
        for name in [os_path(database)] if database else list_dir(self._data_dir):
            for directory in matches(os.path.join(self._data_dir, name), os.path.join("*", "[0-9]*")):
                try:
                    self._read_shard(os.path.relpath(directory, self._data_dir), self._by_database[name])
                except (FleetError, EnvironmentError) as error:
                    self._obstacles.add(problem_of(error))
            deletes.update(self._by_database[name])
        return deletes

    def _read_shard(self, shard_path, deletes):
        # type: (str, Set[Delete]) -> None
        """Add the deletes that are new in a shard's files."""

        def add(key, time_range):
            # type: (bytes, bytes) -> None
            measurement, _tags = keys.parse_series(key.partition(keys.SEPARATOR)[0])
            deletes.add(Delete(keys.printable(measurement), *tombstones.RANGE.unpack(time_range)))

        data_dir = os.path.join(self._data_dir, shard_path)
        segments = _modified(os.path.join(self._wal_dir, shard_path), wal.SUFFIX, self._outage.stopped)
        for path in segments:
            with shard.unless_removed():
                self._read_segment(path, self._size_at_stop(shard_path, path), add)
        for path in _modified(data_dir, tombstones.SUFFIX, self._outage.stopped):
            with shard.unless_removed():
                size = os.path.getsize(path)
                if size != self._positions.get(path, self._size_at_stop(shard_path, path)):
                    for key, time_range in tombstones.read(path):
                        add(key, time_range)
                    self._positions[path] = size
        if segments and _modified(data_dir, tsm_file.SUFFIX, self._outage.up):
            self._obstacles.add(COMPACTED)

    def _read_segment(self, path, size_at_stop, add):
        # type: (str, int, Any) -> None
        """Call add(key, packed range) for each new delete in a WAL segment. After a start, the server appends to the last one."""
        with io.open(path, "rb") as stream, parsing(path):
            for kind, content, end in wal.entries(stream, self._positions.get(path, 0)):
                if kind != wal.WRITE and end > size_at_stop:
                    wal.PARSERS[kind](
                        decompress(bytearray(content)), lambda key, operation: add(key, operation[len(wal.DELETION) :])
                    )
                self._positions[path] = end

    def _size_at_stop(self, shard_path, path):
        # type: (str, str) -> int
        """Return the size of a file in the swap's snapshot. Without that, earlier deletes in the file count too."""
        if self._files_at_stop is None:
            self._files_at_stop = {}
            for manifest in map(read_json, matches(self._state_dir, MANIFESTS)):
                if self._outage.stopped <= manifest.get("taken", 0) <= self._outage.up:
                    self._files_at_stop = manifest.get("shards", {})
        files = self._files_at_stop.get(path_text(shard_path), {})
        return int(files.get(os.path.basename(path), {}).get("size", 0))


def _modified(directory, suffix, since):
    # type: (str, str, float) -> List[str]
    """Return the paths of the files of one kind that have content, and were modified since a time."""
    paths = []
    for name in shard.names(directory, suffix):
        path = os.path.join(directory, name)
        info = status(path, True)
        if info and info.st_size and info.st_mtime >= since:
            paths.append(path)
    return paths
