# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Finds the stored values of a shard that the server does not return although no client is changing them.

The probes come from an outline, which is fast but may be out of date. A series that fails is therefore only a suspect.
It is read in full from the live files and queried again, in several rounds. A failure counts if it is the same in each.
A suspect that the live files no longer have is counted as deleted, and is no failure.

Only the probes are queried (probes.py), not every value. If no query reaches a shard, as in a bucket of 2.x without a
DBRP mapping, the search shows only that the server has opened the shard's TSM files.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import binascii
import collections
import itertools
import os
import struct

from ansible.module_utils.common.text.converters import to_bytes, to_native, to_text

from ... import _annotations as t  # noqa: F401
from ..._host.paths import os_path
from ..api.timestamps import parse_time
from ..formats import integrity, keys
from ..formats.errors import Damaged
from ..formats.shard import Shard
from . import rounds, serving
from .probes import Probes
from .task import Paused, Task  # noqa: F401 (read by type comments)

SUSPECTS = 20000
"""When more failures than this have come together, they are confirmed before the search goes on."""
TIMESTAMP = struct.Struct(">q")
"""As the WAL stores one."""


def every_failure(failures):
    # type: (list[serving.Failure]) -> list[serving.Failure]
    """Leave out no failure. This is the filter of a search for which none is known already."""
    return failures


class Search(object):
    """One pass over a shard. Its result is part of the task's memo, under the search's name, and has these items:

    counts, examples: the number of failures in each measurement, and the first of them.
    names: the digests of the failures (serving.pack_names).
    deleted, deleted_example: the number of suspects that the live files no longer have, and one of them.
    skipped: sentences for what the server's limits kept from being queried.
    unqueryable: not 0 if no query can name some series or field.
    unqueried: True if no query reaches the shard.
    next, positions: where a paused search continues: a key in hex, and a result of Outline.positions().
    """

    def __init__(self, api, dirs, task, pause, name="search"):
        # type: (t.Any, dict[str, str], Task, float, str) -> None
        self._api = api
        self._dirs = dirs
        self._task = task
        self._pause = pause
        self._query_names = api.names(*to_text(task.path).split(os.sep)[:2])
        database, policy = self._query_names or ("", "")
        self._queries = serving.ShardQueries(api, database, policy, self.shard_bounds)
        empty_result = {"counts": {}, "examples": {}, "names": "", "deleted": 0, "skipped": [], "next": ""}
        self._result = task.memo.setdefault(name, empty_result)

    def run(self, probes, relevant=every_failure):
        # type: (Probes, t.Callable[[list[serving.Failure]], list[serving.Failure]]) -> dict[str, t.Any]
        """Query the probes of an outline, and return the result. relevant leaves out the failures that are known."""
        if not self._query_names:
            self._require_open_files()
            return dict(self._result, unqueried=True)

        probes.shard.skip = self._result.get("positions", {})
        remaining = probes.since(binascii.unhexlify(self._result["next"]))
        while True:
            batch = list(itertools.islice(remaining, serving.PROBES_PER_REQUEST))
            if not batch:
                break
            self._queries.query(batch)
            series_count = len({probe.series for probe in batch})
            self._task.memo["series"] = self._task.memo.get("series", 0) + series_count
            # After the last batch, a pause would only make the next call read the shard's indexes again.
            if len(batch) < serving.PROBES_PER_REQUEST:
                break
            try:
                self._task.step()
            except Paused:
                self._confirm_failures(relevant, probes)
                # The last series may have further probes, so the next call begins with it again.
                next_key = batch[-1].series + keys.SEPARATOR
                self._result["next"] = to_native(binascii.hexlify(next_key))
                self._result["positions"] = probes.shard.positions(next_key)
                raise
            if len(self._queries.failures) > SUSPECTS:
                self._confirm_failures(relevant, probes)
        self._confirm_failures(relevant, probes)
        return self._result

    def shard_bounds(self):
        # type: () -> t.Any
        """Return the first and the last timestamp of the shard, or None. They are requested on first use."""
        if "bounds" not in self._task.memo:
            self._task.memo["bounds"] = self._query_shard_bounds()
        return self._task.memo["bounds"]

    def _query_shard_bounds(self):
        # type: () -> t.Optional[list[int]]
        shard_id = os.path.basename(self._task.path)
        for shard in self._api.shards():
            if str(shard["id"]) == shard_id:
                first = parse_time(shard["start"])
                last = parse_time(shard["end"]) - 1
                if first < last:  # the start of the earliest possible shard overflows in the metadata
                    return [first, last]
        return None

    def _require_open_files(self):
        # type: () -> None
        """Raise Damaged unless the server has opened every TSM file of the shard."""
        directory = os.path.join(self._dirs["data"], os_path(self._task.path))
        unopened = rounds.persistent(lambda: integrity.unopened(directory), self._pause)
        if unopened:
            raise Damaged(unopened[0], "the server has not opened it", kind="unopened")

    def _confirm_failures(self, relevant, probes):
        # type: (t.Callable[[list[serving.Failure]], list[serving.Failure]], Probes) -> None
        """Query the series that have failed so far again, and bring the result up to date."""
        result = self._result
        if not result.get("unqueryable"):
            result["unqueryable"] = probes.unqueryable
        suspects = {failure.series for failure in relevant(self._queries.take_failures())}
        if suspects:
            self._query_suspects(suspects, relevant)

        skipped = set(result["skipped"])
        for error in self._queries.limited:
            skipped.add("whether the server returns shard {0} ({1})".format(self._task.path, error))
        result["skipped"] = sorted(skipped)

    def _query_suspects(self, suspects, relevant):
        # type: (set[bytes], t.Callable[[list[serving.Failure]], list[serving.Failure]]) -> None
        """Add to the result the failures that some series have in every round, and the series that are deleted."""
        result = self._result
        still_stored = set()  # type: set[bytes]
        failure_by_point = {}  # type: dict[t.Any, serving.Failure]

        def unserved_points():
            # type: () -> list[t.Any]
            # A point is unserved in a round whatever the server does instead, so that one error cannot clear it.
            points = []
            for failure, mentions in self._query_from_live_files(suspects, still_stored):
                point = (failure.series, failure.field, failure.time, failure.value, mentions)
                # An error fails every field of a series, so a round that has seen some of them says more.
                if point not in failure_by_point or not failure.is_series:
                    failure_by_point[point] = failure
                points.append(point)
            return points

        failures = [failure_by_point[point] for point in rounds.persistent(unserved_points, self._pause)]
        for failure in relevant(failures):
            measurement = to_native(failure.measurement)
            result["counts"][measurement] = result["counts"].get(measurement, 0) + 1
            result["examples"].setdefault(measurement, serving.describe(failure))
        result["names"] += serving.pack_names(failures)

        deleted = suspects - still_stored
        if deleted:
            result["deleted"] += len(deleted)
            result.setdefault("deleted_example", keys.printable(min(deleted)))

    def _query_from_live_files(self, suspects, still_stored):
        # type: (set[bytes], set[bytes]) -> list[tuple[serving.Failure, int]]
        """Query what the live files have of some series, and add those that have any value to still_stored.

        Return each failure with how often the WAL mentions its timestamp. That number differs between the rounds for a
        point that clients keep rewriting, so that such a failure does not last.
        """
        with Shard(self._dirs, os_path(self._task.path)) as live:
            view = _SomeSeries(live, suspects)
            probes = list(Probes(view).since(b""))
            still_stored.update(probe.series for probe in probes)
            self._queries.query(probes)
            failures = []
            for failure in self._queries.take_failures():
                log = view.logs[failure.series + keys.SEPARATOR + to_bytes(failure.field)]
                failures.append((failure, log.count(TIMESTAMP.pack(failure.time))))
            return failures


class _SomeSeries(object):
    """A shard with only some of its series. logs: the WAL's operations on each key that columns() has yielded."""

    def __init__(self, shard, wanted):
        # type: (Shard, set[bytes]) -> None
        self.logs = collections.defaultdict(bytes)  # type: dict[bytes, bytes]
        self._shard = shard
        self._wanted = wanted

    def columns(self):
        # type: () -> t.Iterator[tuple[bytes, list[t.Any]]]
        last_prefix = max(series + keys.SEPARATOR for series in self._wanted)
        for key, parts in self._shard.columns():
            if key[: len(last_prefix)] > last_prefix:
                return
            series = key.partition(keys.SEPARATOR)[0]
            if series not in self._wanted:
                continue
            for source, data, _tombstones in parts:
                if source is None:
                    self.logs[key] = data
            yield key, parts
