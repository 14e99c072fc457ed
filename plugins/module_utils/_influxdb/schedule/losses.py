# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Whether points in the time range of a run have expired or been deleted since the server was stopped.

A run on part of its source writes a wrong value, and one into a purged target brings deleted values back. The API does
not report deletes, but each leaves its series and its time range in a shard's WAL or tombstones. Tags are not compared,
so any series of a measurement counts. A compaction removes the tombstones, so a loss is possible after one. A flush
removes the WAL, whose deletes are then taken from storage/delete_log.py.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import collections
import io
import os

from ansible.module_utils.common.text.converters import to_native

from ... import _annotations as t  # noqa: F401
from ..._errors import FleetError, problem_of
from ..._host.files import remove_file
from ..._host.paths import matches, os_path, path_text, status, unless_removed
from ..._host.store import read_json
from ..api.timestamps import BILLION, parse_time
from ..formats import shard, tombstones, tsm_file, wal
from ..storage import delete_log
from ..storage.delete_log import Delete  # noqa: F401 (read by type comments)
from .job import Job, Place, may_have  # noqa: F401 (Job and Place are read by type comments)

SNAPSHOTS = os.path.join("*", "*", "snapshots", "*")
"""In the state directory: those of upgrades and of restarts."""
DELETE_LOG = os.path.join("activity", delete_log.NAME)
FLUSHED = "-000000001" + tsm_file.SUFFIX
"""The end of the name of a file that no compaction has rewritten (WriteSnapshot in tsm1/compact.go)."""
EXPIRY_MARGIN = 60
"""Seconds for which a source must outlast the check."""
NO_SHARD = "its source has no shard for a part of its time range"
"""So does every source that nobody has written to in that time."""

Loss = collections.namedtuple("Loss", ["certain", "possible"])
"""Each is a reason, or empty."""
Shard = collections.namedtuple("Shard", ["start", "end", "retention", "path"])
"""In seconds. A retention of 0 is infinite."""


class Losses(object):
    """The losses since an outages.Outage. api: a client of the server. params: data_dir, wal_dir and state_dir."""

    def __init__(self, api, params, outage):
        # type: (t.Any, dict[str, t.Any], t.Any) -> None
        self._api = api
        self._shards = {}  # type: dict[t.Any, list[Shard]]
        self._data_dir = os_path(params["data_dir"] or "")
        self._wal_dir = os_path(params["wal_dir"] or "")
        self._outage = outage
        self._by_shard = collections.defaultdict(set)  # type: dict[str, set[Delete]]
        self._positions = {}  # type: dict[str, int]
        """By path, the bytes that were read. A file only grows."""
        self._files_at_stop = {}  # type: dict[str, t.Any]
        """By shard, the files in the swap's snapshot."""
        self._log = delete_log.DeleteLog("")
        for snapshot_dir in matches(os_path(params["state_dir"]), SNAPSHOTS):
            manifest = read_json(os.path.join(snapshot_dir, "manifest.json"))
            if outage.stopped <= manifest.get("taken", 0) <= outage.up:
                self._files_at_stop = manifest.get("shards", {})
                self._log = delete_log.DeleteLog(os.path.join(snapshot_dir, DELETE_LOG))

    def find(self, job, moment, now):
        # type: (Job, int, float) -> Loss
        """Return what the sources and targets of a run have lost."""
        start, end = job.time_range(moment)
        possible = ""
        for place in job.sources + job.targets:
            shards = self._shards_of(place)
            if any(0 < each.retention < now + EXPIRY_MARGIN - start for each in shards):
                return Loss("its time range is no longer within the retention period", "")
            is_source = place in job.sources
            if is_source and not _cover(shards, start, end):
                possible = possible or NO_SHARD
            # A task can stamp its result with the end of the range.
            place_end = end if is_source else end + 1
            for each in shards:
                try:
                    if self._has_delete(each, place, start, place_end):
                        return Loss("clients have deleted points in its time range", "")
                except (FleetError, EnvironmentError) as error:
                    possible = "a delete in its time range cannot be ruled out: " + problem_of(error)
        return Loss("", possible)

    def _shards_of(self, place):
        # type: (Place) -> list[Shard]
        if not self._shards:
            for listed in self._api.shards():
                names = (to_native(listed["database"]), to_native(listed["policy"]))
                self._shards.setdefault(names, []).append(_shard(listed))
        return self._shards.get((place.database, place.policy), [])

    def _has_delete(self, candidate, place, start, end):
        # type: (Shard, Place, int, int) -> bool
        """Return whether a shard has had a delete from a place and a period. Raises FleetError if that is unknown."""
        if candidate.end <= start or candidate.start >= end:
            return False
        data_dir = os.path.join(self._data_dir, candidate.path)
        if not os.path.isdir(self._data_dir) or not os.path.isdir(self._wal_dir):
            raise FleetError("the server's data and WAL directories were not found")
        name = path_text(candidate.path)
        deletes = self._deletes_in(candidate.path)
        new_files = _modified(data_dir, tsm_file.SUFFIX, self._outage.up)
        is_wal_known = not new_files or self._log.covers(name, max(os.path.getmtime(path) for path in new_files))
        for delete in deletes | self._log.deletes[name]:
            if not may_have(place, delete.measurement):
                continue
            if delete.first < end * BILLION and delete.last >= start * BILLION:
                return True
        if not all(path.endswith(FLUSHED) for path in new_files):
            raise FleetError("the server has compacted the shard since its start")
        if not is_wal_known:
            raise FleetError("the server has removed WAL segments before they were read")
        return False

    def _deletes_in(self, shard_path):
        # type: (str) -> set[Delete]
        """Return the deletes that a shard's files show, or have shown in an earlier call."""
        deletes = self._by_shard[shard_path]
        data_dir = os.path.join(self._data_dir, shard_path)
        segments = _modified(os.path.join(self._wal_dir, shard_path), wal.SUFFIX, self._outage.stopped)
        for path in segments:
            size_at_stop = self._size_at_stop(shard_path, path)
            position = self._positions.get(path, 0)
            with unless_removed(), io.open(path, "rb") as stream:
                self._positions[path] = delete_log.read_segment(stream, position, size_at_stop, deletes)
        for path in _modified(data_dir, tombstones.SUFFIX, self._outage.stopped):
            with unless_removed():
                self._read_tombstones(path, shard_path, deletes)
        return deletes

    def _read_tombstones(self, path, shard_path, deletes):
        # type: (str, str, set[Delete]) -> None
        """Add all entries of a file that has grown since it was read, or since the stop."""
        size = os.path.getsize(path)
        known_size = self._positions.get(path, self._size_at_stop(shard_path, path))
        if size == known_size:
            return
        for key, packed_range in tombstones.read(path):
            deletes.add(delete_log.delete_of(key, packed_range))
        self._positions[path] = size

    def _size_at_stop(self, shard_path, path):
        # type: (str, str) -> int
        """Return the size of a file in the swap's snapshot, or 0, with which earlier deletes in the file count too."""
        shard_files = self._files_at_stop.get(path_text(shard_path), {})
        entry = shard_files.get(os.path.basename(path), {})
        return int(entry.get("size", 0))


def end_delete_logs(state_dir):
    # type: (str) -> None
    """Remove the logs of deletes, which ends the processes that write them."""
    for path in matches(state_dir, os.path.join(SNAPSHOTS, DELETE_LOG)):
        remove_file(path)


def _shard(listed):
    # type: (dict[str, t.Any]) -> Shard
    start = parse_time(listed["start"]) // BILLION
    end = parse_time(listed["end"]) // BILLION
    expiry = parse_time(listed["expiry"] or listed["end"]) // BILLION
    path = os.path.join(os_path(listed["database"]), os_path(listed["policy"]), str(listed["id"]))
    return Shard(start, end, expiry - end, path)


def _cover(shards, start, end):
    # type: (list[Shard], int, int) -> bool
    """Return whether shards exist for all of a period. One that was dropped leaves no other trace."""
    covered_until = start
    for each in sorted(shards):
        if each.start <= covered_until < each.end:
            covered_until = each.end
    return covered_until >= end


def _modified(directory, suffix, since):
    # type: (str, str, float) -> list[str]
    """Return the paths of the files of one kind that have content, and were modified since a time."""
    paths = []
    for name in shard.names(directory, suffix):
        path = os.path.join(directory, name)
        info = status(path, follow=True)
        if info and info.st_size and info.st_mtime >= since:
            paths.append(path)
    return paths
