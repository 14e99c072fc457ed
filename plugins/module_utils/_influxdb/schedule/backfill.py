# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The rule of the backfill, for tasks and continuous queries alike: it fills holes, and replaces no value.

For each run that was due between a stop and the writers' resending, the server computes the result without writing it.
If the target holds that result, nothing is missing. Otherwise the run is executed, provided that:

    its definition is on the allow-list      pipelines.py, continuous.py
    it changes no stored value               nothing shows whether a client or another run wrote that value
    no job writes its source or its series   the result would depend on the order of their runs
    nothing has expired or been deleted      losses.py

Other runs are listed, and so are those that may have read their output.
The target itself shows the progress, so an interrupted backfill can simply be repeated.
Not seen: points that writers have still not resent, and a client's write between the comparison and the execution.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import bisect
import itertools
import time

from ... import _annotations as t  # noqa: F401
from ..._errors import FleetError, problem_of
from .job import Job, Key, TimeRange, may_overlap  # noqa: F401 (the classes are read by type comments)
from .losses import NO_SHARD, Loss, Losses  # noqa: F401 (Loss and Losses are read by type comments)
from .outages import Account, Gap  # noqa: F401 (read by type comments)

TIME_LIMIT = 600
"""Seconds for the runs of one node, after the wait for its writers."""
MAX_AGE = 24 * 3600
"""Of a longer outage, only this many seconds at the end are examined."""
SCHEDULER_LAG = 2
"""Seconds by which the server may be late in starting a run."""
OFFSET_WAIT = 120
"""The most seconds for which a run's offset prolongs the wait for the writers."""
FEEDER_MARGIN = 300
"""Seconds before the stop and from now in which another job's run may change the source of a backfill."""
MAX_FAILURES = 3
ROUNDING = 1e-12
"""The relative difference of two floats that were added up in another order."""

# The outcome of a run is one of these two, or the reason for listing it.
BACKFILLED = "backfilled"
NOT_MISSING = ""

READS_LISTED = "it may read the output of a run that was not backfilled"


class Policy(object):
    """The settings and the clock. limit: the most runs to backfill for one job.

    checkpoint: called before each run and each write. It raises FleetError if the backfill must end.
    """

    def __init__(self, enabled, limit, now=time.time, sleep=time.sleep, checkpoint=lambda: None):
        # type: (bool, int, t.Callable[[], float], t.Callable[[float], None], t.Callable[[], None]) -> None
        self.enabled = enabled
        self.limit = limit
        self.now = now
        self.sleep = sleep
        self.checkpoint = checkpoint


class Backfill(object):
    """The backfill of one gap. jobs: all that the server has."""

    def __init__(self, jobs, gap, policy, losses, account):
        # type: (list[Job], Gap, Policy, Losses, Account) -> None
        self._jobs = jobs
        self._gap = gap
        self._policy = policy
        self._losses = losses
        self._account = account
        self._deadline = 0.0
        self._series = {}  # type: dict[Job, set[int]]

    def run(self):
        # type: () -> None
        """Backfill or list the runs. Waits for the writers only if any was due."""
        if self._policy.enabled:
            self._wait()
        self._deadline = self._policy.now() + TIME_LIMIT
        # A job that reads another's output is compared once that is backfilled.
        jobs = [job for job in sorted(self._jobs, key=self._is_fed) if not job.fills_own_gaps]
        outcomes = {job: self._outcomes(job) for job in jobs}
        # These reads come last, so that they take no time from a backfill.
        for job in jobs:
            if self._policy.enabled and (job.obstacle or may_overlap(job.sources, job.targets)):
                self._clear_idle_runs(job, outcomes[job])
        _list_readers(outcomes)
        for job in jobs:
            self._report(job, outcomes[job])

    def _clear_idle_runs(self, job, outcomes):
        # type: (Job, dict[int, str]) -> None
        """For a job that is never backfilled, take the latest runs off the list if they have nothing to read."""
        listed = [moment for moment in sorted(outcomes, reverse=True) if outcomes[moment]]
        for moment in listed[: self._policy.limit]:
            if self._policy.now() > self._deadline:
                return
            self._policy.checkpoint()
            try:
                if self._adds_nothing(job, moment):
                    outcomes[moment] = NOT_MISSING
            except FleetError:  # its runs stay listed
                return

    def _adds_nothing(self, job, moment):
        # type: (Job, int) -> bool
        """Return whether a run has no input, and has lost none."""
        if job.may_have_input(moment):
            return False
        loss = self._losses.find(job, moment, self._policy.now())
        return not loss.certain and self._without_result(job, moment, loss) == NOT_MISSING

    def _without_result(self, job, moment, loss):
        # type: (Job, int, Loss) -> str
        """Return the outcome of a run that has no result now. It may have had one before a delete."""
        if loss.possible in ("", NO_SHARD) or not self._was_lost(job, moment):
            return NOT_MISSING
        return str(loss.possible)

    def _wait(self):
        # type: () -> None
        """Sleep until the writers have resent, and the offsets that are worth waiting for have passed."""
        starts = []  # type: list[float]
        for job in self._jobs:
            starts += [moment + job.offset for moment in self._due(job)]
        near = [start + SCHEDULER_LAG for start in starts if start <= self._gap.resent + OFFSET_WAIT]
        if near:
            ready = max(near + [self._gap.resent])
            # The recorded start is in the future if the clock was set back since.
            last_start = max(outage.up for outage in self._gap.outages)
            now = max(self._policy.now(), last_start)
            self._policy.sleep(max(0.0, ready - now))

    def _is_fed(self, job):
        # type: (Job) -> bool
        """Return whether work that writes a job's source was under way at the stop, or has been due since."""
        feeders = [other for other in self._jobs if may_overlap(job.sources, other.targets)]
        first = self._gap.since - FEEDER_MARGIN
        return any(other.may_run(first, self._policy.now() + FEEDER_MARGIN) for other in feeders)

    def _due(self, job):
        # type: (Job) -> set[int]
        """Return the runs that were skipped, have failed, or came before the writers had resent."""
        times = {moment for moment, succeeded in job.outcomes.items() if not succeeded}
        for outage in self._gap.outages:
            first = max(outage.stopped, outage.up - MAX_AGE) - job.offset - SCHEDULER_LAG
            times.update(job.times(first, max(outage.resent - job.offset, outage.up)))
        return {moment for moment in times if moment >= job.replaced_until} - {job.resumed}

    def _was_lost(self, job, moment):
        # type: (Job, int) -> bool
        """Return whether a run was skipped or has failed. A start also drops the runs that wait for their offset."""
        if moment in job.outcomes:
            return not job.outcomes[moment]
        latest_start = moment + job.offset + 1
        return any(outage.stopped < latest_start and moment <= outage.up for outage in self._gap.outages)

    def _outcomes(self, job):
        # type: (Job) -> dict[int, str]
        """Deal with the runs of a job, the latest first, and return the outcome of each."""
        times = self._due(job)
        if self._is_fed(job) and not job.obstacle:
            # These have read the gap before it was backfilled.
            last = min(self._policy.now() - SCHEDULER_LAG, self._gap.resent + MAX_AGE)
            later = job.times(self._gap.resent - job.offset, last - job.offset)
            times.update(moment for moment in later if job.time_range(moment).start < self._gap.resent)
        outcomes = {}
        backfills = 0
        failures = 0
        for moment in sorted(times, reverse=True):
            obstacle = self._obstacle(job, moment, backfills, failures)
            if obstacle:
                outcomes[moment] = self._uncompared(job, moment, obstacle)
                continue
            self._policy.checkpoint()
            try:
                outcomes[moment] = self._fill(job, moment)
            except FleetError as error:
                outcomes[moment] = problem_of(error)
                failures += 1
            if outcomes[moment] == BACKFILLED:
                backfills += 1
        return outcomes

    def _uncompared(self, job, moment, obstacle):
        # type: (Job, int, str) -> str
        """Return the outcome of a run that an obstacle keeps from being compared."""
        if self._was_lost(job, moment):
            return obstacle
        start = moment + job.offset
        came_early = any(outage.up < start <= outage.resent for outage in self._gap.outages)
        if came_early and job.obstacle and job.targets and self._policy.enabled:
            return "ran, but may lack points that writers resent later"
        return NOT_MISSING

    def _obstacle(self, job, moment, backfills, failures):
        # type: (Job, int, int, int) -> str
        """Return why a run is not even compared, or ""."""
        if job.obstacle:
            return job.obstacle
        if may_overlap(job.sources, job.targets):
            return "it may read its own output"
        if not self._policy.enabled:
            return "influxdb_catch_up is false"
        if moment + job.offset > self._policy.now():
            return "its offset has not passed yet"
        if backfills >= self._policy.limit:
            return "beyond influxdb_catch_up_limit"
        if failures >= MAX_FAILURES:
            return "not tried after {0} failures".format(MAX_FAILURES)
        if self._policy.now() > self._deadline:
            return "the backfill reached its limit of {0} seconds".format(TIME_LIMIT)
        return ""

    def _fill(self, job, moment):
        # type: (Job, int) -> str
        """Execute a run if the rule permits it, and return its outcome."""
        result = job.preview(moment)
        if result and _holds(job.stored(moment, set(result)), result):
            return NOT_MISSING
        loss = self._losses.find(job, moment, self._policy.now())
        if loss.certain:
            return loss.certain if self._was_lost(job, moment) else NOT_MISSING
        if not result:
            return self._without_result(job, moment, loss)
        if loss.possible:
            return str(loss.possible)
        if self._is_fed(job):
            return "it reads the output of other scheduled work"
        if self._shares_series(job, result):
            return "other scheduled work writes the same series"
        # The target is read again, because those checks can take long.
        stored = job.stored(moment, set(result))
        if any(key in stored and not is_same(stored[key], result[key]) for key in result):
            return "it would replace stored values, which may lack resent points or be a client's"
        self._policy.checkpoint()
        self._account.changed = True
        job.execute(moment)
        if not _holds(job.stored(moment, set(result)), result):
            raise FleetError("executed, but the target does not hold the expected values")
        return BACKFILLED

    def _shares_series(self, job, result):
        # type: (Job, dict[Key, t.Any]) -> bool
        """Return whether another job on the allow-list writes a series of a result, judged by one of its previews."""
        own = _series_of(result)
        for other in self._jobs:
            if other is job or other.obstacle or not may_overlap(job.targets, other.targets):
                continue
            if other not in self._series and self._due(other):
                try:
                    self._series[other] = _series_of(other.possible_keys(min(self._due(other))))
                except FleetError:
                    raise FleetError("{0} may write the same series, and has no preview".format(other.name))
            if own.intersection(self._series.get(other, ())):
                return True
        return False

    def _report(self, job, outcomes):
        # type: (Job, dict[int, str]) -> None
        for outage in self._gap.outages:
            since = max(outage.stopped, job.replaced_until)
            if outage.up - since > MAX_AGE:
                self._account.missed_period(job, since, outage.up - MAX_AGE)
        for outcome, times in itertools.groupby(sorted(outcomes), outcomes.get):
            if outcome == BACKFILLED:
                self._account.backfilled(job, list(times))
            elif outcome:
                self._account.missed(job, list(times), outcome)


def _list_readers(outcomes):
    # type: (dict[Job, dict[int, str]]) -> None
    """List each run that may have read the output of a listed run. It agrees with its source, but both lack points."""
    understood = [job for job in outcomes if not job.obstacle]
    pending = list(understood)
    while pending:
        source = pending.pop()
        listed = [moment for moment, outcome in outcomes[source].items() if is_listed(outcome)]
        holes = [source.time_range(moment) for moment in sorted(listed)]
        for job in understood:
            if job is source or not may_overlap(job.sources, source.targets):
                continue
            unlisted = [moment for moment, outcome in outcomes[job].items() if outcome == NOT_MISSING]
            readers = [moment for moment in unlisted if _touches(job.time_range(moment), holes)]
            if readers:
                outcomes[job].update(dict.fromkeys(readers, READS_LISTED))
                pending.append(job)


def _touches(read, holes):
    # type: (TimeRange, list[TimeRange]) -> bool
    """Return whether a range meets one of some sorted ones. Their ends count, because a task can stamp its result so."""
    earlier = bisect.bisect_left(holes, (read.end,))
    return earlier > 0 and bool(holes[earlier - 1].end >= read.start)


def is_listed(outcome):
    # type: (str) -> bool
    return outcome not in (BACKFILLED, NOT_MISSING)


def _series_of(keys):
    # type: (t.Iterable[Key]) -> set[int]
    return {hash(key._replace(time=None)) for key in keys}


def _holds(stored, result):
    # type: (dict[Key, t.Any], dict[Key, t.Any]) -> bool
    return all(is_same(stored.get(key), value) for key, value in result.items())


def is_same(first, second):
    # type: (t.Any, t.Any) -> bool
    """Return whether two values are equal, but for the rounding of floats."""
    types = {type(first), type(second)}
    if types in ({float}, {float, int}):  # JSON has no fraction for a whole float
        return bool(abs(first - second) <= ROUNDING * abs(first))
    return bool(first == second)
