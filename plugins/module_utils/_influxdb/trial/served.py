# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Compares what the live server serves with what a trial server serves, while clients keep changing the former.

A round counts on the live server, then takes a snapshot, starts a trial server on it and counts there. A "name" is a
field of a series in a shard, or an object of the metadata. It is a mismatch if the trial has fewer values than every
reading of the live server before and after the snapshot, or more than every one, or another sum although the live one
never changed. A client can cause that by deleting and writing at the right moments, but not in every round. So each
round asks again for the remaining mismatches, and only those that last through all rounds are differences.

Not seen: a loss in a series that a client keeps changing so as to explain it, and metadata that only the trial server
has. Shards that are not counted are left to the caller. A query that the live server rejects is listed as skipped.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import collections
import itertools
import os
import random
import time

from ansible.module_utils.common.text.converters import to_native

from ... import _annotations as t  # noqa: F401
from ..._errors import name_list
from ..._host.paths import os_path, path_text
from ..._text import plural
from ..api.metadata import INTERNAL
from ..api.query import QueryFailed
from ..formats import integrity
from ..formats.shard import find, storage_files
from ..verify.memory import Statistics
from . import shards_to_count
from .count import Tally, place_of
from .count_plan import CountPlan
from .spool import Spool
from .value_counts import Metadata, ValueCounter, listed_shards, overlaps_any

ROUNDS = 4
MIN_POLLS = 2
POLLS = 10
POLL_SECONDS = 2.0
"""A round reads its mismatches again up to POLLS times. After MIN_POLLS, it also stops when this time has passed."""
POLL_PAUSE = 0.05
"""The longest pause before a poll. Random pauses avoid the rhythm of a client."""
ABSENT = Tally(0, None)
MAX_LISTED = 50
"""The record names so many losses, and so many surpluses."""

LiveReading = collections.namedtuple("LiveReading", ["query", "result", "names"])
"""A result of the live server before the snapshot. names: those that are still in question, or None for all."""
Mismatches = collections.namedtuple("Mismatches", ["query", "by_name"])
"""The Mismatch of each name of one query that has one."""


class Mismatch(collections.namedtuple("Mismatch", ["live", "trial"])):
    """Two tallies of one name: the trial server's, and the live one that is nearest to it."""

    @property
    def missing(self):
        # type: () -> int
        """The number of values that the trial server lacks; negative if it has more."""
        return int(self.live.values - self.trial.values)

    def after(self, live):
        # type: (Tally) -> t.Optional[Mismatch]
        """Return the mismatch after another reading of the live server, or None if clients may explain it."""
        later = Mismatch(live, self.trial)
        if later == self:
            return self
        both_show_loss = self.missing > 0 and later.missing > 0
        both_show_surplus = self.missing < 0 and later.missing < 0
        if not both_show_loss and not both_show_surplus:
            return None
        return later if abs(later.missing) < abs(self.missing) else self


def _stored_shards(dirs):
    # type: (dict[str, str]) -> set[str]
    """Return the shards with user data that have a directory."""
    paths = [to_native(path_text(path)) for path in find(dirs["data"])]
    return {path for path in paths if not path.startswith(INTERNAL + os.sep)}


class Served(object):
    """The comparison over all rounds. In each, call read_live() before the snapshot and compare() after the start.

    api: that of the live server. directory: for temporary files. rounds: the number of those that are complete.
    uncounted: the shards that are not counted whole. The caller checks them in the first round, and passes those that
    fail to count_too().
    """

    def __init__(self, api, dirs, params, directory):
        # type: (t.Any, dict[str, str], dict[str, t.Any], str) -> None
        self.rounds = 0
        self._last_round = ROUNDS
        self._api = api
        self._params = params
        self._dirs = dirs
        self._level = params["level"]
        self._directory = directory
        self._stored = _stored_shards(dirs)
        self._shards = self._comparable_shards()
        self._counter = ValueCounter(api, dirs, self._level, self._shards)
        self._plan = shards_to_count.plan_counts(api, dirs, sorted(self._shards), params)  # of the next round
        self.uncounted = {shard for shard in self._shards if not self._plan.is_counted_whole(shard)}
        self._over_budget = self._plan.over_budget
        self._live_readings = Spool(directory)
        self._mismatches = Spool(directory)
        self._live_values = 0  # in the shards that are counted whole

    def _comparable_shards(self):
        # type: () -> dict[str, t.Any]
        """Return the selection of each shard whose queries read no damaged shard."""
        if self._level == "metadata":
            return {}
        listed = listed_shards(self._api)
        damaged = [listed[shard] for shard in self._params["exclude"] if shard in listed]
        return {shard: selection for shard, selection in listed.items() if not overlaps_any(selection, damaged)}

    def is_decided(self):
        # type: () -> bool
        """Return whether no further round is needed."""
        if self.rounds == self._last_round:
            return True
        if self.rounds == 0:
            return False
        return self._mismatches.length == 0 and not self._plan.shards()

    def count_too(self, shards):
        # type: (list[str]) -> None
        """Count further shards in the next round. Their differences get as many confirmations as the others."""
        for shard in shards:
            self._plan.count_whole(shard)
        if shards:
            self._last_round += 1
        self.uncounted.difference_update(shards)

    def read_live(self, report):
        # type: (t.Callable[[int, int], None]) -> None
        """Begin a round. report: receives the number of shards that are counted so far, and that of all."""
        self._live_readings = Spool(self._directory, self._read_live(report))
        self.uncounted.update(self._counter.partial)
        self._over_budget.update(self._counter.sparse)

    def _read_live(self, report):
        # type: (t.Callable[[int, int], None]) -> t.Iterator[LiveReading]
        for query, result in self._counter.take(self._plan, report):
            if query.shard not in self.uncounted and query.shard not in self._counter.partial:
                self._live_values += sum(tally.values for tally in result.values())
            yield LiveReading(query, result, names=None)

        for query, names in self._further_queries():
            further_result = self._counter.read(query)
            if further_result is not None:
                yield LiveReading(query, further_result, names)

    def _further_queries(self):
        # type: () -> t.Iterator[tuple[t.Any, t.Optional[list[t.Any]]]]
        """Yield the queries of a round besides those of its plan, each with the names in question."""
        if self.rounds == 0 and not self._params["conversion"]:  # a conversion checks the metadata itself
            yield Metadata(self._params["exclude"]), None
        planned = self._plan.shards()
        for query, by_name in self._mismatches:
            if query.shard not in planned:
                yield query, list(by_name)

    def unneeded_shards(self):
        # type: () -> set[str]
        """Return the shards that the next trial server can do without."""
        if self.rounds == 0:
            return set()
        queried = self._plan.shards()
        for reading in self._live_readings:
            if not reading.query.is_metadata:
                queried.add(reading.query.shard)
        needed = [self._shards[shard] for shard in queried]
        return {shard for shard, selection in listed_shards(self._api).items() if not overlaps_any(selection, needed)}

    def compare(self, trial):
        # type: (t.Any) -> None
        """End a round: read the trial server, and keep the mismatches that the live server's readings confirm."""
        # The live server has no values of the fields that it does not list.
        unlisted = (LiveReading(query, {}, names=None) for query in self._counter.unlisted(self._plan, trial))
        readings = itertools.chain(self._live_readings, unlisted)
        self._keep(Mismatches(reading.query, self._compared(trial, reading)) for reading in readings)
        self._poll_live_server()
        self.rounds += 1
        self._plan = CountPlan()

    def _poll_live_server(self):
        # type: () -> None
        """Read the mismatches again a few times, and drop those that clients may have caused."""
        deadline = time.time() + POLL_SECONDS
        for poll in range(POLLS):
            is_late = poll >= MIN_POLLS and time.time() >= deadline
            if is_late or self._mismatches.length == 0:
                return
            time.sleep(random.uniform(0, POLL_PAUSE))
            self._keep(self._polled())

    def _keep(self, results):
        # type: (t.Iterable[Mismatches]) -> None
        """Replace the current mismatches. The results may still be reading them."""
        self._mismatches = Spool(self._directory, (result for result in results if result.by_name))

    def _compared(self, trial, live):
        # type: (t.Any, LiveReading) -> dict[t.Any, Mismatch]
        """Return the mismatches between a reading of the live server and the trial server's result."""
        query = live.query
        # Before 2.4, a bucket has no mapping of its own.
        if not query.is_metadata and not trial.names(*place_of(query.selection)):
            self._counter.skip(query.shard, QueryFailed("no DBRP mapping reaches it"))
            return {}
        try:
            result = query.read(trial)
        except QueryFailed as failure:
            if failure.is_limit:
                self._counter.skip(query.shard, failure)
                return {}
            result = {}  # a query that only the trial server rejects returns nothing to clients either

        if live.names:
            names = set(live.names)
        elif query.is_metadata:  # a new version may list more
            names = set(live.result)
        else:
            names = set(live.result).union(result)
        mismatches = {}
        for name in names:
            pair = Mismatch(live.result.get(name, ABSENT), result.get(name, ABSENT))
            if pair.live != pair.trial:
                mismatches[name] = pair
        return mismatches

    def _polled(self):
        # type: () -> t.Iterator[Mismatches]
        """Yield the mismatches that remain after another reading of the live server."""
        for query, by_name in self._mismatches:
            result = self._counter.read(query)
            if result is None:
                continue
            remaining = {}
            for name, mismatch in by_name.items():
                later = mismatch.after(result.get(name, ABSENT))
                if later is not None:
                    remaining[name] = later
            yield Mismatches(query, remaining)

    def _differences(self):
        # type: () -> list[Difference]
        """Return the mismatches, grouped by shard and measurement. Losses come first."""
        grouped = {}  # type: dict[tuple[bool, str, str], Difference]
        for query, by_name in self._mismatches:
            for name, mismatch in sorted(by_name.items()):
                is_surplus = mismatch.missing < 0
                subject = name if query.is_metadata else name.measurement
                group = (is_surplus, query.shard, subject)
                if group not in grouped:
                    grouped[group] = Difference(query, name, is_partial=query.shard in self.uncounted)
                grouped[group].add(mismatch)
        return [grouped[group] for group in sorted(grouped)]

    def record(self):
        # type: () -> dict[str, t.Any]
        """Return the comparison record, with the further items that influxdb_trial documents."""
        differences = self._differences()
        lost = [difference for difference in differences if difference.missing >= 0]
        gained = [difference for difference in differences if difference.missing < 0]
        # The totals cover only the shards that are counted whole.
        missing = 0
        for difference in differences:
            if not difference.is_metadata and not difference.is_partial:
                missing += difference.missing
        unit = "values" if self._level == "points" else "fields"
        losses = [difference.sentence(unit) for difference in lost[:MAX_LISTED]]
        surplus = [difference.sentence(unit) for difference in gained[:MAX_LISTED]]
        lost_shards = {difference.shard for difference in lost if not difference.is_metadata}
        surplus_shards = {difference.shard for difference in gained}
        return {
            "level": self._level,
            "method": "trial",
            "before": {"shards": len(self._shards), unit: self._live_values},
            "after": {"shards": len(self._shards), unit: self._live_values - missing},
            "differences": losses + surplus,
            "surplus": surplus,
            "skipped": sorted(self._counter.skipped.values()),
            "notes": [],
            "sentence": self._sentence(differences),
            "lost_shards": sorted(lost_shards),
            "surplus_shards": sorted(surplus_shards),
            "unopened_shards": self._unopened(surplus_shards),
            "probed_shards": len(self.uncounted),
            "rounds": self.rounds,
        }

    def _unopened(self, shards):
        # type: (set[str]) -> list[str]
        """Return those of some shards that the live server is known not to have open."""
        if not shards:
            return []
        open_shards = Statistics(self._api).open_shards()
        if open_shards is not None:
            return sorted(shards.difference(open_shards))
        # The server reports no shard if it has opened none, and some versions never do.
        directories = {shard: os.path.join(self._dirs["data"], os_path(shard)) for shard in shards}
        return sorted(shard for shard in shards if integrity.unopened(directories[shard]))

    def add_gaps(self, outcome):
        # type: (t.Any) -> None
        """Note what the comparison has left out by design. The record's skipped has the queries that failed."""
        if self._level == "metadata":
            outcome.not_checked("that the trial server serves the same values", "the verification level is metadata")
            return

        def add_gap(names, question, cause):
            # type: (set[str], str, str) -> None
            if names:
                outcome.not_checked(question.format(name_list(sorted(names), 3)), cause)

        add_gap(
            self._over_budget & self.uncounted,
            "that no deleted value returns in the shards {0}",
            "they are too large to count by default; influxdb_trial_full_census counts them",
        )
        add_gap(
            self._counter.without_checksums,
            "that a restart keeps the overwrites of strings and booleans in the shards {0}",
            "these values could only be counted",
        )
        add_gap(self._counter.unnameable, "some fields of {0} in the trial", "InfluxQL cannot select them by name")
        why_unreached = "the running server does not offer them to InfluxQL"
        if self._params["exclude"]:
            why_unreached = "they are damaged or overlap damaged ones, or " + why_unreached
        add_gap(self._unreached_shards(), "the shards {0} in the trial", why_unreached)

    def _unreached_shards(self):
        # type: () -> set[str]
        """Return the shards that had files when the trial began, still have some, and were not compared."""
        return {shard for shard in self._stored.difference(self._shards) if storage_files(self._dirs, os_path(shard))}

    def _sentence(self, differences):
        # type: (list[Difference]) -> str
        """Return the summary of the comparison."""
        if differences:
            return plural(len(differences), "difference") + " from the live server"
        compared = ["metadata"]
        counted = len(self._shards) - len(self.uncounted)
        if counted:
            content = plural(self._live_values, "value") if self._level == "points" else "series and fields"
            compared.append("{0} in {1}".format(content, plural(counted, "shard")))
        if self.uncounted:
            compared.append("samples of " + plural(len(self.uncounted), "shard"))
        return "matches the live server ({0})".format(", ".join(compared))


class Difference(object):
    """What a restart loses or brings back of one measurement in one shard, or a lost object of the metadata.

    first: the first key that differs, or the object's name. is_partial: only some fields of the shard were counted.
    served: the live server's values of the keys that differ. missing: those that the trial server lacks; negative if
    it has more. has_changed: a key has the same number of values, but another sum.
    """

    def __init__(self, query, first, is_partial):
        # type: (t.Any, t.Any, bool) -> None
        self.is_partial = is_partial
        self.is_metadata = query.is_metadata
        self.shard = query.shard
        self.first = first
        self.missing = 0
        self.served = 0
        self.has_changed = False

    def add(self, mismatch):
        # type: (Mismatch) -> None
        if mismatch.missing == 0:
            self.has_changed = True
        self.served += mismatch.live.values
        self.missing += mismatch.missing

    def sentence(self, unit):
        # type: (str) -> str
        """Return the difference in words. unit: what was counted, "values" or "fields"."""
        if self.is_metadata:
            return "{0} is gone".format(self.first)
        bound = "at least " if self.is_partial else ""
        problems = []
        if self.missing > 0:
            problems.append("{0}{1} of {2} {3} are missing".format(bound, self.missing, self.served, unit))
        elif self.missing < 0:
            problems.append("{0}{1} {2} appear in addition to {3}".format(bound, -self.missing, unit, self.served))
        if self.has_changed:
            problems.append("values have changed")
        series = u",".join([self.first.measurement] + [u"=".join(pair) for pair in self.first.tags])
        return 'Shard {0}, measurement "{1}": {2}, first in series "{3}", field "{4}"'.format(
            self.shard,
            to_native(self.first.measurement),
            " and ".join(problems),
            to_native(series),
            to_native(self.first.field),
        )
