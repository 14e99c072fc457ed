# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Backfills the runs of continuous queries from the stop of 1.x to the first scheduled runs of their tasks.

Each run executes the task's verified script for its time. Sources come before the tasks that read them, so chains are
backfilled too. A run is listed instead if:

    it would change a stored value           except in an interval that RESAMPLE makes the query compute again
    points have expired or been deleted      schedule/losses.py
    a run that feeds it is listed            its result would be incomplete

Not seen: a client's write between the comparison and the execution, and a delete that a compaction has hidden.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import itertools

from ansible.module_utils.common.text.converters import to_text

from ... import _annotations as t  # noqa: F401
from ..._errors import FleetError, problem_of
from ..schedule.backfill import (
    BACKFILLED,
    MAX_FAILURES,
    NOT_MISSING,
    READS_LISTED,
    SCHEDULER_LAG,
    TIME_LIMIT,
    is_listed,
    is_same,
)
from ..schedule.continuous import ContinuousQuery
from ..schedule.job import MAX_VALUES, TOO_LARGE, Place, may_overlap  # noqa: F401 (Place is read by type comments)
from ..schedule.replacements import RANGE
from ..schedule.tasks import rfc3339
from ..v2.store import POLICY
from . import task_values

WRITE = u"    |> to("
"""Begins each line of a translation that writes. A name in a translation never has a line break."""


class MissedRuns(object):
    """The runs of one continuous query. task: its item in replacements.py. bucket_ids: by database and policy.

    outcomes: by the time of each run that was dealt with, BACKFILLED, NOT_MISSING or the reason for listing it.
    """

    def __init__(self, task, bucket_ids, first):
        # type: (dict[str, t.Any], dict[tuple[str, str], str], float) -> None
        self.task = task
        self.query = ContinuousQuery(None, task["query"], task["database"], to_text(task["text"]))
        self.query.sources = _in_buckets(self.query.sources, bucket_ids)
        self.query.targets = _in_buckets(self.query.targets, bucket_ids)
        self.first = first
        self.outcomes = {}  # type: dict[int, str]

    def due(self, until):
        # type: (float) -> list[int]
        """Return the open runs up to a time. Of those whose intervals are all computed again, only the last is needed."""
        times = set(self.query.times(self.first, until))
        last = self.query.last_execution(until)
        if last >= self.first:
            times.add(last)
        return sorted(times.difference(self.outcomes))

    def listed(self):
        # type: () -> list[int]
        return [moment for moment, outcome in self.outcomes.items() if is_listed(outcome)]

    def report(self, account):
        # type: (t.Any) -> None
        for outcome, times in itertools.groupby(sorted(self.outcomes), self.outcomes.get):
            if outcome == BACKFILLED:
                account.backfilled(self.query, list(times))
            elif outcome:
                account.missed(self.query, list(times), outcome)


class Replay(object):
    """Executes missed runs on the live server. stopped: when 1.x was stopped. policy: as for the backfill."""

    def __init__(self, server, stopped, policy, losses):
        # type: (t.Any, float, t.Any, t.Any) -> None
        self._server = server
        self._organization = server.own_organization()
        self._stopped = stopped
        self._policy = policy
        self._losses = losses
        self._deadline = policy.now() + TIME_LIMIT

    def run(self, runs, until, all_runs):
        # type: (MissedRuns, float, list[MissedRuns]) -> None
        """Give each run of a query up to a time its outcome. Those of its sources in all_runs have theirs."""
        incomplete = []
        for other in all_runs:
            if other is not runs and may_overlap(runs.query.sources, other.query.targets):
                incomplete += [other.query.time_range(moment) for moment in other.listed()]
        failures = 0
        for moment in runs.due(until):
            obstacle = self._obstacle(failures)
            if obstacle:
                runs.outcomes[moment] = obstacle
                continue
            start, end = runs.query.executed_range(moment)
            if any(gap.start < end and start < gap.end for gap in incomplete):
                runs.outcomes[moment] = READS_LISTED
                continue
            self._policy.checkpoint()
            try:
                runs.outcomes[moment] = self._execute(runs, moment)
            except FleetError as error:
                runs.outcomes[moment] = problem_of(error)
                failures += 1

    def _obstacle(self, failures):
        # type: (int) -> str
        if not self._policy.enabled:
            return "influxdb_catch_up is false"
        if failures >= MAX_FAILURES:
            return "not tried after {0} failures".format(MAX_FAILURES)
        if self._policy.now() > self._deadline:
            return "the backfill reached its limit of {0} seconds".format(TIME_LIMIT)
        return ""

    def _execute(self, runs, moment):
        # type: (MissedRuns, int) -> str
        """Execute a run if the rule permits it, and return its outcome."""
        loss = self._losses.find(runs.query, moment, self._policy.now())
        if loss.certain:
            return str(loss.certain)
        if self._changes_stored_value(runs, moment):
            if moment <= self._stopped:  # 1.x has executed it
                return NOT_MISSING
            return "it would replace stored values, which may lack resent points or be a client's"
        written = sum(1 for _value in self._values(runs.task["flux"], moment + runs.task["wait"]))
        return BACKFILLED if written else NOT_MISSING

    def _changes_stored_value(self, runs, moment):
        # type: (MissedRuns, int) -> bool
        """Return whether a run differs from what is stored for the intervals that it is the first to compute."""
        query = runs.query
        start, end = query.executed_range(moment)
        start = max(start, query.executed_range(moment - query.every).end)
        if start >= end:
            return False
        bounds = u"range(start: {0}, stop: {1})".format(rfc3339(start), rfc3339(end))
        stored = {}
        for value in self._values(to_text(runs.task["stored"]).replace(u"|> " + RANGE, u"|> " + bounds, 1), moment):
            stored[hash(value.key)] = value.content
            if len(stored) > MAX_VALUES:
                raise FleetError(TOO_LARGE)
        if not stored:
            return False
        lines = to_text(runs.task["flux"]).split(u"\n")
        preview = u"\n".join(line for line in lines if not line.startswith(WRITE))
        values = self._values(preview, moment + runs.task["wait"])
        return any(not is_same(stored.get(hash(value.key), value.content), value.content) for value in values)

    def _values(self, script, moment):
        # type: (str, int) -> t.Iterator[task_values.Value]
        return task_values.of_flux(self._server, self._organization, to_text(script), moment)


def first_open_run(stopped, done_until):
    # type: (float, int) -> float
    """Return the time from which runs may be missing. 1.x may not have begun one that was due just before its stop."""
    return max(stopped - SCHEDULER_LAG, done_until + 1)


def _in_buckets(places, bucket_ids):
    # type: (list[Place], dict[tuple[str, str], str]) -> list[Place]
    """Return places of 1.x with the names that they have in 2.x. One whose policy was dropped keeps its own."""
    ids = [bucket_ids.get((place.database, place.policy), place.database) for place in places]
    return [place._replace(database=bucket_id, policy=POLICY) for place, bucket_id in zip(places, ids)]
