# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Decides what the live server must count: what it may serve differently than its files would after a restart.

A shard needs no count only if there is evidence for each of the four things that the server has in memory:

    open TSM files   it reports the size that the files have
    deletes          the shard has no tombstone, and its directory has not changed since the start, so none was removed
    cache            a trial server loads a cache of the same size from the cloned WAL (Caches)
    indexes          a trial server answers the probes for the files (screening.py)

With inmem, the start itself replaces the field index of every shard. That is no change in this sense, if it is the
directory's last one, came soon after the start, and no client has written to the shard since.

Missing evidence means a count. Nothing shows which file a directory lost, so every later change of it means a count
too. That is the normal state of a recent shard, so these counts have a budget. The shards beyond it are reported as not
checked. Such a count is only for deletes, so all but the cheapest leave out twin fields (twin_fields.py). The shard then
needs the evidence for its cache and its indexes, like one that is not counted.

The smallest shards are counted in any case, and with the option full_census all are.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import contextlib
import os
import time

from ansible.module_utils.common.text.converters import to_text

from ... import _annotations as t  # noqa: F401
from ..._host import procfs
from ..._host.job import wait_until
from ..._host.paths import list_dir, os_path, status
from ..._runtime.current import runtime
from ..api.timestamps import BILLION, parse_time
from ..formats import tombstones, tsm_file, wal
from ..formats.errors import Damaged
from ..formats.outline import Outline
from ..formats.shard import index_bytes, is_tsi1, names, storage_files
from ..storage import field_index
from ..verify import rounds
from .count import parse_key
from .count_plan import CountPlan

ALWAYS_COUNTED = 4 << 20
"""The smallest shards are counted without a reason, up to so many bytes in all."""
SHARD_BYTES = 20000
"""What each of them weighs in addition, for its queries."""

BUDGET_SECONDS = 15
"""The estimated time for counting the shards whose directories have changed, if no field has a twin."""
ALL_FIELDS_SECONDS = 1
"""The part of that budget in which twins are counted too."""
SHARD_SECONDS = 0.01
"""What a count takes for any shard."""
SERIES_RATE = 8000
INDEX_RATE = 1.2e6
BYTE_RATE = 100e6
"""The series, the bytes of TSM indexes, and those of all files that a count covers in a second."""

SAME_EVENT = 0.05
EVENT_RATE = 200e6
"""Two timestamps belong to one operation within SAME_EVENT seconds, plus the time to sync or remove the shard's bytes
at this rate."""
SAME_RENAME = 0.001
"""A rename changes the times of a file and of its directory within so many seconds."""
START_SECONDS = 300
"""A field index that is replaced later after the start may be the work of a client."""
WRITE_SECONDS = 0.2
"""How long a write may take from the cache to the WAL."""
FLUSH_SECONDS = 10
"""How long a flush that has begun may take."""
UNKNOWN_SIZE = -1
"""Stands for a size that a server does not report. It agrees with no other."""


def plan_counts(api, dirs, shards, params):
    # type: (t.Any, dict[str, str], list[str], dict[str, t.Any]) -> CountPlan
    """Return what to count before the first clone."""
    plan = CountPlan()
    always_counted = shards if params["full_census"] else _smallest(dirs, shards)
    for shard in always_counted:
        plan.count_whole(shard, is_routine=not params["full_census"])
    large = [shard for shard in shards if not plan.is_counted_whole(shard)]
    if not large:
        return plan

    for shard in rounds.persistent(lambda: _with_other_files(api, dirs, large, params["process"])):
        plan.count_whole(shard)
    # The data check has named the measurements that the live server does not fully serve.
    for shard in large:
        unserved = params["unserved"].get(shard, ())
        plan.count_measurements(shard, [to_text(measurement) for measurement in unserved])

    started = _start_time(api)
    remaining = [shard for shard in large if not plan.is_counted_whole(shard)]
    changed = [shard for shard in remaining if _may_hold_deletes(dirs, shard, started)]
    _plan_deletes(plan, dirs, changed, params["served_shards"])
    return plan


def _plan_deletes(plan, dirs, shards, notes):
    # type: (CountPlan, dict[str, str], list[str], dict[str, dict[str, t.Any]]) -> None
    """Count the cheapest of some shards, within the budget.

    Of the others, count a field of each series if they show signs of a delete. notes: those of the data check.
    """
    costs = {shard: _count_seconds(dirs, shard, notes.get(shard, {}).get("series", 0)) for shard in shards}
    with_unserved = plan.shards()  # a field that is not served cannot stand for another
    spent = 0.0
    for shard in sorted(shards, key=lambda shard: costs[shard]):
        spent += costs[shard]
        if spent > BUDGET_SECONDS:
            plan.over_budget.add(shard)
            continue
        plan.count_whole(shard, is_routine=True)
        if spent > ALL_FIELDS_SECONDS and shard not in with_unserved:
            plan.without_twins.add(shard)

    for shard in rounds.persistent(lambda: _with_signs_of_deletes(dirs, plan.over_budget)):
        try:
            plan.count_fields(shard, _first_fields(dirs, shard))
        except Damaged:
            plan.count_whole(shard)


def _count_seconds(dirs, shard, series):
    # type: (dict[str, str], str, int) -> float
    """Return an estimate of the time to count a shard on both servers."""
    stored = _stored_bytes(dirs, shard)
    indexes = index_bytes(dirs, os_path(shard))
    if indexes is None:
        indexes = stored
    return SHARD_SECONDS + series / SERIES_RATE + indexes / INDEX_RATE + stored / BYTE_RATE


def _directory(dirs, shard, part="data"):
    # type: (dict[str, str], str, str) -> str
    return os.path.join(dirs[part], os_path(shard))


def _stored_bytes(dirs, shard, suffix=""):
    # type: (dict[str, str], str, str) -> int
    """Return the size of a shard's TSM files, tombstones and WAL, or of those with a suffix."""
    return sum(info.st_size for path, info in storage_files(dirs, os_path(shard)) if path.endswith(suffix))


def _start_time(api):
    # type: (t.Any) -> float
    """Return when the live server started, or 0 if it does not say."""
    times = [parse_time(text) for text in api.started() if text]
    return max(times) / BILLION if times else 0


def _smallest(dirs, shards):
    # type: (dict[str, str], list[str]) -> list[str]
    """Return the empty shards, and the smallest ones up to ALWAYS_COUNTED."""
    sizes = {shard: _stored_bytes(dirs, shard) for shard in shards}
    smallest = []
    total = 0
    for shard in sorted(shards, key=lambda shard: sizes[shard]):
        total += sizes[shard] + SHARD_BYTES
        if total <= ALWAYS_COUNTED or sizes[shard] == 0:
            smallest.append(shard)
    return smallest


def _with_other_files(api, dirs, shards, pid):
    # type: (t.Any, dict[str, str], list[str], t.Optional[int]) -> t.Iterator[str]
    """Yield the shards whose open files are not those in their directories."""
    reported = api.shard_sizes("files")
    with_removed_files = _directories_of_removed_files(pid)
    for shard in shards:
        tsm_bytes = _stored_bytes(dirs, shard, tsm_file.SUFFIX)
        tombstone_bytes = _stored_bytes(dirs, shard, tombstones.SUFFIX)
        open_bytes = reported.get(os.path.basename(shard), UNKNOWN_SIZE)
        # The reported size includes tombstones only at times.
        sizes_agree = tsm_bytes <= open_bytes <= tsm_bytes + tombstone_bytes
        directories = [os.path.realpath(_directory(dirs, shard, part)) for part in ("data", "wal")]
        if not sizes_agree or with_removed_files.intersection(directories):
            yield shard


def _directories_of_removed_files(pid):
    # type: (t.Optional[int]) -> set[str]
    """Return the directories of the removed files that a server still has open."""
    pids = {process["pid"] for process in runtime().processes("influxd")}
    directories = set()
    for server in pids.union([pid]):
        for path in runtime().descriptors(server).values():
            if path.endswith(procfs.DELETED):
                directories.add(os.path.dirname(path))
    return directories


def _may_hold_deletes(dirs, shard, started):
    # type: (dict[str, str], str, float) -> bool
    """Return whether the server may know deletes in a shard's TSM files that a restart would not find."""
    directory = _directory(dirs, shard)
    info = status(directory, True)
    if not info or names(directory, tombstones.SUFFIX):
        return True
    if not names(directory, tsm_file.SUFFIX):
        return False
    # A restore can set the modification time back, but not the change time.
    changed = max(info.st_mtime, info.st_ctime)
    if changed < started:
        return False
    return not _is_change_by_start(dirs, shard, changed, started)


def _is_change_by_start(dirs, shard, changed, started):
    # type: (dict[str, str], str, float, float) -> bool
    """Return whether a shard's directory last changed when the start saved its field index (LoadMetadataIndex)."""
    directory = _directory(dirs, shard)
    if is_tsi1(directory) or changed > started + START_SECONDS:
        return False
    index = status(os.path.join(directory, field_index.INDEX), True)
    if not index or abs(changed - index.st_ctime) > SAME_RENAME:
        return False
    # A write that adds a field saves the index too, and so does a delete of a whole measurement.
    return all(info.st_mtime < started for _path, info in storage_files(dirs, os_path(shard)) if info.st_size)


def _with_signs_of_deletes(dirs, shards):
    # type: (dict[str, str], t.Iterable[str]) -> t.Iterator[str]
    """Yield the shards that have tombstones, or whose directory last changed at a time when none of its files did."""
    for shard in shards:
        directory = _directory(dirs, shard)
        info = status(directory, True)
        if not info or names(directory, tombstones.SUFFIX) or not _has_file_changed_at(directory, info.st_mtime):
            yield shard


def _has_file_changed_at(directory, moment):
    # type: (str, float) -> bool
    """Return whether an entry of a directory changed at about a time, and so explains the directory's own change."""
    entries = [status(os.path.join(directory, name), True) for name in list_dir(directory)]
    existing = [info for info in entries if info]
    margin = SAME_EVENT + sum(info.st_size for info in existing) / EVENT_RATE
    times = [info.st_mtime for info in existing] + [info.st_ctime for info in existing]
    return any(abs(moment - changed) <= margin for changed in times)


def _first_fields(dirs, shard):
    # type: (dict[str, str], str) -> set[tuple[str, str]]
    """Return a measurement and field for every series. A delete applies to all fields, so one of them shows it."""
    fields = set()
    previous_series = None
    with Outline(dirs, os_path(shard)) as outline:
        for stored_key, _parts in outline.columns():
            key = parse_key(stored_key)
            series = (key.measurement, key.tags)
            if series != previous_series:
                fields.add((key.measurement, key.field))
            previous_series = series
    return fields


class Caches(object):
    """Compares the live server's caches with those that a trial server loads from the cloned WAL.

    Every write adds to the size of a cache. So the trial server's size must lie between those of the live server before
    and after the WAL was copied. Use measured() for the copy, then call read_trial(), then differing().

    Writes during the copy cannot make up for a cut in the open segment: the server puts them behind a hole, where a
    start stops reading. They can for a cut in a closed one, so each of those must then have its full size.
    """

    def __init__(self, api, wal_dir, shards):
        # type: (t.Any, str, t.Iterable[str]) -> None
        self._api = api
        self._directories = {shard: os.path.join(wal_dir, os_path(shard)) for shard in shards}
        self._oldest_segment = {}  # type: dict[str, str]
        # The sizes by shard id
        self._live_before = {}  # type: dict[str, int]
        self._live_after = {}  # type: dict[str, int]
        self._in_trial = {}  # type: dict[str, int]

    @contextlib.contextmanager
    def measured(self):
        # type: () -> t.Iterator[None]
        """Read the live server's sizes around a block, which makes the last copy of the WAL."""
        self._oldest_segment = {}
        for shard in self._directories:
            segments = self._segments(shard)
            if segments:
                self._oldest_segment[shard] = segments[0]
        self._live_before = self._read(self._api)
        if self._live_before:
            time.sleep(WRITE_SECONDS)
        yield
        self._live_after = self._read(self._api)

    def read_trial(self, trial):
        # type: (t.Any) -> None
        """Read the sizes of a trial server that has just started."""
        self._in_trial = self._read(trial)

    def differing(self):
        # type: () -> list[str]
        """Return the shards whose cache the cloned WAL does not reproduce."""
        shards = [shard for shard in self._directories if not self._sizes_agree(shard)]
        # A flush changes the sizes, but also saves whatever only the cache had.
        wait_until(lambda: not any(self._is_flushing(shard) for shard in shards), FLUSH_SECONDS)
        return [shard for shard in shards if not self._was_flushed(shard)]

    def _sizes_agree(self, shard):
        # type: (str) -> bool
        shard_id = os.path.basename(shard)
        before = self._live_before.get(shard_id, UNKNOWN_SIZE)
        in_trial = self._in_trial.get(shard_id, UNKNOWN_SIZE)
        after = self._live_after.get(shard_id, UNKNOWN_SIZE)
        if before != after and self._has_short_segment(shard):
            return False
        return 0 <= before <= in_trial <= after

    def _has_short_segment(self, shard):
        # type: (str) -> bool
        closed = [status(os.path.join(self._directories[shard], name), True) for name in self._segments(shard)[:-1]]
        return any(info and info.st_size <= wal.SEGMENT_SIZE for info in closed)

    def _read(self, api):
        # type: (t.Any) -> dict[str, int]
        """Return the size of each of a server's caches. The server is not asked if there is no shard to compare."""
        if not self._directories:
            return {}
        sizes = api.shard_sizes("cache")  # type: dict[str, int]
        return sizes

    def _segments(self, shard):
        # type: (str) -> list[str]
        return names(self._directories[shard], wal.SUFFIX)

    def _is_flushing(self, shard):
        # type: (str) -> bool
        """Return whether a flush may be under way. It begins a new segment, and in the end removes the earlier ones."""
        return not self._was_flushed(shard) and len(self._segments(shard)) > 1

    def _was_flushed(self, shard):
        # type: (str) -> bool
        """Return whether the WAL segment that was the oldest before the copy is gone."""
        if shard not in self._oldest_segment:
            return False
        return self._oldest_segment[shard] not in self._segments(shard)
