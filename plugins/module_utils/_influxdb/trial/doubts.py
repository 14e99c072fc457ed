# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Decides what the live server must count: what it may serve differently than its files would after a restart.

It has four things in memory. Its list of open TSM files and its cache are compared here, by the sizes that it reports. Its deletes
leave a trace in the shard's directory. Its indexes are left to the probes of the trial server (screening.py).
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

try:
    from typing import Any, Dict, Iterable, Iterator, List, Optional, Set  # noqa: F401 (read by type comments)
except ImportError:  # Python 2.7 on the node has no typing
    pass

ALWAYS_COUNTED, SHARD_BYTES = 4 << 20, 20000
"""The smallest shards are counted without a reason, up to so many bytes in all. Each also weighs SHARD_BYTES, for its queries."""
SAME_EVENT, EVENT_RATE = 0.05, 200e6
"""Two timestamps belong to one operation within these seconds, plus the time to sync or remove the shard's bytes at this rate."""
WRITE_SECONDS, FLUSH_SECONDS = 0.2, 10
"""How long a write may take from the cache to the WAL, and a flush that has begun to its end."""


def scopes(api, dirs, shards, params):
    # type: (Any, Dict[str, str], List[str], Dict[str, Any]) -> Dict[str, Optional[Set[Any]]]
    """Return what to count before the first clone, in the form that Census takes."""
    found = dict.fromkeys(shards if params["full_census"] else _smallest(dirs, shards))  # type: Dict[str, Optional[Set[Any]]]
    large = [shard for shard in shards if shard not in found]
    if not large:
        return found
    found.update(dict.fromkeys(job.persistent(lambda: _with_other_files(api, dirs, large, params["process"]))))
    started = max([0] + [parse_time(one) for one in api.started() if one]) / BILLION
    touched = job.persistent(lambda: [one for one in large if _may_have_deletes(os.path.join(dirs["data"], os_path(one)), started)])
    for shard in [one for one in large if one not in found]:
        unserved = {to_text(name) for name in params["unserved"].get(shard, ())}
        try:
            scope = unserved.union(_first_fields(dirs, shard) if shard in touched else ())
            found.update({shard: scope} if scope else {})
        except Damaged:
            found[shard] = None
    return found


def _smallest(dirs, shards):
    # type: (Dict[str, str], List[str]) -> Iterator[str]
    total = 0
    for size, shard in sorted((sum(info.st_size for _path, info in storage_files(dirs, os_path(one))), one) for one in shards):
        total += size + SHARD_BYTES
        if total <= ALWAYS_COUNTED or not size:
            yield shard


def _with_other_files(api, dirs, shards, pid):
    # type: (Any, Dict[str, str], List[str], Optional[int]) -> Iterator[str]
    """Yield the shards whose open files are not those in their directories. The reported size includes tombstones only at times."""
    reported, replaced = api.shard_sizes("files"), set()  # type: Dict[str, int], Set[str]
    for process in {pid}.union(one["pid"] for one in runtime().processes("influxd")):
        targets = runtime().descriptors(process).values()
        replaced.update(os.path.dirname(path) for path in targets if path.endswith(procfs.DELETED))
    for shard in shards:
        files = storage_files(dirs, os_path(shard))
        stored, deleted = (sum(info.st_size for path, info in files if path.endswith(kind.SUFFIX)) for kind in (tsm_file, tombstones))
        own = [os.path.realpath(os.path.join(dirs[part], os_path(shard))) for part in ("data", "wal")]
        if not stored <= reported.get(os.path.basename(shard), -1) <= stored + deleted or replaced.intersection(own):
            yield shard


def _may_have_deletes(directory, started):
    # type: (str, float) -> bool
    """Return whether a shard has tombstones, or may have lost one: its directory changed, and none of its files did at that time.

    A flush, a compaction and a backup all touch a file. So they hide an earlier loss, which only the full census finds.
    """
    own, listing = status(directory, True), list_dir(directory)
    if names(directory, tombstones.SUFFIX):
        return True
    if not own or own.st_mtime < started or names(directory, ".tmp"):
        return False
    entries = [info for info in (status(os.path.join(directory, name), True) for name in listing) if info]
    margin = SAME_EVENT + sum(info.st_size for info in entries) / EVENT_RATE
    return not any(abs(own.st_mtime - moment) <= margin for info in entries for moment in (info.st_mtime, info.st_ctime))


def _first_fields(dirs, shard):
    # type: (Dict[str, str], str) -> Set[Any]
    """Return a field of every series. A delete applies to all fields, so one of them shows it."""
    found, previous = set(), None  # type: Set[Any], Any
    with Outline(dirs, os_path(shard)) as outline:
        for key in (parse_key(stored) for stored, _parts in outline.columns()):
            found.update([key[::2]] if key[:2] != previous else [])
            previous = key[:2]
    return found


class Caches(object):
    """Compares the live server's caches with those that a trial server loads from the cloned WAL. Every write adds to their size."""

    def __init__(self, api, wal_dir, shards):
        # type: (Any, str, Iterable[str]) -> None
        self._api = api
        self._directories = {shard: os.path.join(wal_dir, os_path(shard)) for shard in shards}
        self._oldest = {}  # type: Dict[str, List[str]]
        self._sizes = []  # type: List[Dict[str, int]]

    @contextlib.contextmanager
    def measured(self):
        # type: () -> Iterator[None]
        """Enclose the last copy of the WAL."""
        self._oldest = {shard: names(directory, wal.SUFFIX)[:1] for shard, directory in self._directories.items()}
        before = self._read(self._api)
        time.sleep(WRITE_SECONDS if before else 0)
        yield
        self._sizes = [before, self._read(self._api)]

    def read_trial(self, trial):
        # type: (Any) -> None
        self._sizes.insert(1, self._read(trial))

    def differing(self):
        # type: () -> List[str]
        """A flush changes the sizes, but also saves whatever only the cache had."""
        found = []  # type: List[str]
        for shard in self._directories:
            before, tried, after = (reading.get(os.path.basename(shard), -1) for reading in self._sizes)
            found += [] if 0 <= before <= tried <= after else [shard]
        wait_until(lambda: all(self._was_flushed(one) or len(self._segments(one)) < 2 for one in found), FLUSH_SECONDS)
        return [shard for shard in found if not self._was_flushed(shard)]

    def _read(self, api):
        # type: (Any) -> Dict[str, int]
        return api.shard_sizes("cache") if self._directories else {}

    def _segments(self, shard):
        # type: (str) -> List[str]
        return names(self._directories[shard], wal.SUFFIX)

    def _was_flushed(self, shard):
        # type: (str) -> bool
        return not set(self._oldest[shard]) <= set(self._segments(shard))
