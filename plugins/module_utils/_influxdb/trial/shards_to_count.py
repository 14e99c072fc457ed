# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Decides what the live server must count: what it may serve differently than its files would after a restart.

A shard needs no count only if there is evidence for each of the four things that the server has in memory:

    open TSM files   it reports the size that the files have
    deletes          the shard has no tombstone, and its directory has not changed since the start, so none was removed
    cache            a trial server loads a cache of the same size from the cloned WAL (Caches)
    indexes          a trial server answers the probes for the files (screening.py)

Missing evidence means a count. Nothing shows which file a directory lost, so every later change of it means a count too. That is the
normal state of a recent shard, so these counts have a budget. The shards beyond it are reported as not checked.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import contextlib
import os
import time

from ansible.module_utils.common.text.converters import to_text

from ..._host import procfs
from ..._host.job import wait_until
from ..._host.paths import list_dir, os_path, status
from ..._runtime.current import runtime
from ..api.timestamps import BILLION, parse_time
from ..formats import tombstones, tsm_file, wal
from ..formats.errors import Damaged
from ..formats.outline import Outline
from ..formats.shard import names, storage_files
from ..verify import job
from .count import parse_key
from .count_plan import CountPlan

try:
    from typing import Any, Dict, Iterable, Iterator, List, Optional, Set, Tuple  # noqa: F401 (read by type comments)
except ImportError:  # Python 2.7 on the node has no typing
    pass

ALWAYS_COUNTED, SHARD_BYTES = 4 << 20, 20000
"""The smallest shards are counted without a reason, up to so many bytes in all. Each also weighs SHARD_BYTES, for its queries."""
BUDGET_SECONDS = 15
"""The estimated time for counting the shards whose directories have changed."""
SHARD_SECONDS, INDEX_RATE, BYTE_RATE = 0.01, 1.2e6, 100e6
"""What a count takes for any shard, and the bytes of TSM indexes and of all files that it covers in a second."""
SAME_EVENT, EVENT_RATE = 0.05, 200e6
"""Two timestamps belong to one operation within these seconds, plus the time to sync or remove the shard's bytes at this rate."""
WRITE_SECONDS, FLUSH_SECONDS = 0.2, 10
"""How long a write may take from the cache to the WAL, and a flush that has begun to its end."""
UNKNOWN_SIZE = -1


def plan_counts(api, dirs, shards, params):
    # type: (Any, Dict[str, str], List[str], Dict[str, Any]) -> CountPlan
    """Return what to count before the first clone."""
    plan = CountPlan()
    for shard in shards if params["full_census"] else _smallest(dirs, shards):
        plan.count_whole(shard)
    large = [shard for shard in shards if not plan.is_counted_whole(shard)]
    if not large:
        return plan

    for shard in job.persistent(lambda: _with_other_files(api, dirs, large, params["process"])):
        plan.count_whole(shard)
    for shard in large:
        plan.count_measurements(shard, map(to_text, params["unserved"].get(shard, ())))

    started = _start_time(api)
    remaining = [shard for shard in large if not plan.is_counted_whole(shard)]
    _plan_deletes(plan, dirs, [shard for shard in remaining if _may_hold_deletes(_directory(dirs, shard), started)])
    return plan


def _plan_deletes(plan, dirs, shards):
    # type: (CountPlan, Dict[str, str], List[str]) -> None
    """Count the cheapest of some shards whole. Of the others, count a field of each series if they show signs of a delete."""
    costs = {shard: _count_seconds(dirs, shard) for shard in shards}
    spent = 0.0
    for shard in sorted(shards, key=costs.__getitem__):
        spent += costs[shard]
        if spent <= BUDGET_SECONDS:
            plan.count_whole(shard)
        else:
            plan.over_budget.add(shard)

    for shard in job.persistent(lambda: _with_signs_of_deletes(dirs, plan.over_budget)):
        try:
            plan.count_fields(shard, _first_fields(dirs, shard))
        except Damaged:
            plan.count_whole(shard)


def _count_seconds(dirs, shard):
    # type: (Dict[str, str], str) -> float
    """Return an estimate of the time to count a shard on both servers."""
    stored = _stored_bytes(dirs, shard)
    indexes = index_bytes(dirs, shard)
    if indexes is None:
        indexes = stored
    return SHARD_SECONDS + indexes / INDEX_RATE + stored / BYTE_RATE


def index_bytes(dirs, shard):
    # type: (Dict[str, str], str) -> Optional[int]
    """Return the size of the indexes in a shard's TSM files, or None if a file cannot be read."""
    directory = _directory(dirs, shard)
    total = 0
    try:
        for name in names(directory, tsm_file.SUFFIX):
            with contextlib.closing(tsm_file.TsmFile(os.path.join(directory, name))) as source:
                total += source.index_bytes()
    except (Damaged, EnvironmentError):
        return None
    return total


def _directory(dirs, shard, part="data"):
    # type: (Dict[str, str], str, str) -> str
    return os.path.join(dirs[part], os_path(shard))


def _stored_bytes(dirs, shard, suffix=""):
    # type: (Dict[str, str], str, str) -> int
    """Return the size of a shard's TSM files, tombstones and WAL, or of those with a suffix."""
    return sum(info.st_size for path, info in storage_files(dirs, os_path(shard)) if path.endswith(suffix))


def _start_time(api):
    # type: (Any) -> float
    """Return when the live server started, or 0 if it does not say."""
    times = [parse_time(text) for text in api.started() if text]
    return max(times) / BILLION if times else 0


def _smallest(dirs, shards):
    # type: (Dict[str, str], List[str]) -> Iterator[str]
    """Yield the empty shards, and the smallest ones up to ALWAYS_COUNTED."""
    sizes = {shard: _stored_bytes(dirs, shard) for shard in shards}
    total = 0
    for shard in sorted(shards, key=sizes.__getitem__):
        total += sizes[shard] + SHARD_BYTES
        if total <= ALWAYS_COUNTED or not sizes[shard]:
            yield shard


def _with_other_files(api, dirs, shards, pid):
    # type: (Any, Dict[str, str], List[str], Optional[int]) -> Iterator[str]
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
    # type: (Optional[int]) -> Set[str]
    """Return the directories of the removed files that a server still has open."""
    pids = {process["pid"] for process in runtime().processes("influxd")}
    directories = set()
    for server in pids.union([pid]):
        for path in runtime().descriptors(server).values():
            if path.endswith(procfs.DELETED):
                directories.add(os.path.dirname(path))
    return directories


def _may_hold_deletes(directory, started):
    # type: (str, float) -> bool
    """Return whether the server may know deletes in a shard's TSM files that a restart would not find."""
    own = status(directory, True)
    if not own or names(directory, tombstones.SUFFIX):
        return True
    if not names(directory, tsm_file.SUFFIX):
        return False
    # A restore can set the modification time back, but not the change time.
    return bool(max(own.st_mtime, own.st_ctime) >= started)


def _with_signs_of_deletes(dirs, shards):
    # type: (Dict[str, str], Iterable[str]) -> Iterator[str]
    """Yield the shards that have tombstones, or whose directory last changed at a time when none of its files did."""
    for shard in shards:
        directory = _directory(dirs, shard)
        own = status(directory, True)
        if not own or names(directory, tombstones.SUFFIX) or not _has_file_changed_at(directory, own.st_mtime):
            yield shard


def _has_file_changed_at(directory, moment):
    # type: (str, float) -> bool
    entries = [status(os.path.join(directory, name), True) for name in list_dir(directory)]
    existing = [info for info in entries if info]
    margin = SAME_EVENT + sum(info.st_size for info in existing) / EVENT_RATE
    times = [info.st_mtime for info in existing] + [info.st_ctime for info in existing]
    return any(abs(moment - changed) <= margin for changed in times)


def _first_fields(dirs, shard):
    # type: (Dict[str, str], str) -> Set[Tuple[str, str]]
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
    """Compares the live server's caches with those that a trial server loads from the cloned WAL. Every write adds to their size."""

    def __init__(self, api, wal_dir, shards):
        # type: (Any, str, Iterable[str]) -> None
        self._api = api
        self._directories = {shard: os.path.join(wal_dir, os_path(shard)) for shard in shards}
        self._oldest_segment = {}  # type: Dict[str, List[str]]
        self._live_before = {}  # type: Dict[str, int]
        self._live_after = {}  # type: Dict[str, int]
        self._in_trial = {}  # type: Dict[str, int]

    @contextlib.contextmanager
    def measured(self):
        # type: () -> Iterator[None]
        """Read the live server's sizes around a block, which makes the last copy of the WAL."""
        self._oldest_segment = {shard: self._segments(shard)[:1] for shard in self._directories}
        self._live_before = self._read(self._api)
        if self._live_before:
            time.sleep(WRITE_SECONDS)
        yield
        self._live_after = self._read(self._api)

    def read_trial(self, trial):
        # type: (Any) -> None
        self._in_trial = self._read(trial)

    def differing(self):
        # type: () -> List[str]
        """Return the shards whose cache the cloned WAL does not reproduce."""
        shards = [shard for shard in self._directories if not self._sizes_agree(shard)]
        # A flush changes the sizes, but also saves whatever only the cache had.
        wait_until(lambda: not any(map(self._is_flushing, shards)), FLUSH_SECONDS)
        return [shard for shard in shards if not self._was_flushed(shard)]

    def _sizes_agree(self, shard):
        # type: (str) -> bool
        number = os.path.basename(shard)
        before = self._live_before.get(number, UNKNOWN_SIZE)
        return 0 <= before <= self._in_trial.get(number, UNKNOWN_SIZE) <= self._live_after.get(number, UNKNOWN_SIZE)

    def _read(self, api):
        # type: (Any) -> Dict[str, int]
        return api.shard_sizes("cache") if self._directories else {}

    def _segments(self, shard):
        # type: (str) -> List[str]
        return names(self._directories[shard], wal.SUFFIX)

    def _is_flushing(self, shard):
        # type: (str) -> bool
        """A flush begins a new segment, and removes the earlier ones when it ends."""
        return not self._was_flushed(shard) and len(self._segments(shard)) > 1

    def _was_flushed(self, shard):
        # type: (str) -> bool
        return not set(self._oldest_segment[shard]) <= set(self._segments(shard))
