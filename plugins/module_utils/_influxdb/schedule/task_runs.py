# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Makes up the task runs that a stop of InfluxDB 2 has skipped, or that lacked the points which writers resent later.

At its start, the server drops every run whose scheduled time has passed, also one that still waited for its offset. Its
history shows what became of each scheduled time, including the runs that an interrupted catch-up has started. So no
catch-up starts a run twice:

    a successful run on complete data     nothing to do
    no run                                made up, unless it overlaps other runs and clients have deleted its source
    runs that failed or began too early   repeated, unless that could send something again, count it twice, or overwrite
                                          a result whose source points clients have deleted since

A task that reads what another writes comes after it, and its data is complete only when that one is made up. Times that
do not run are named as missed: also those of a task that was edited after the stop, or whose history or script cannot
be read, and those beyond the limits of policy.py. script.py and deletes.py say what they cannot see.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import collections

from ..._errors import FleetError, problem_of
from .deletes import Deletes, Source  # noqa: F401 (read by type comments)
from .outages import Account, Gap  # noqa: F401 (read by type comments)
from .policy import (  # noqa: F401 (Policy is read by type comments)
    EARLY,
    GIVEN_UP,
    MAX_FAILURES,
    MAY_COUNT_TWICE,
    OUT_OF_TIME,
    PARTIAL,
    REPEATED,
    SOURCE_DELETED,
    Policy,
)
from .tasks import Run, Task, TaskServer  # noqa: F401 (read by type comments)

try:
    from typing import Any, Dict, List, Optional, Set, Tuple  # noqa: F401 (read by type comments)
except ImportError:  # Python 2.7 on the node has no typing
    pass

SCHEDULER_LAG = 2
"""Seconds by which the server may be late in starting a run."""
OFFSET_WAIT = 120
"""The most seconds for which a run's offset prolongs the wait for the writers."""
POLL = 0.4
FAILED = "failed"
MAY_SEND_TWICE = "{0}; not repeated, because that could send the same again"


class Work(object):
    """The scheduled times of one task that a gap concerns."""

    def __init__(self, task, gap):
        # type: (Task, Gap) -> None
        self.task = task
        self.gap = gap
        self.timetable = task.timetable()
        self.offset = task.offset()
        self.times = set()  # type: Set[int]
        """The scheduled times whose runs may be missing or incomplete."""
        self.runs = []  # type: List[Run]
        self.script = None  # type: Any
        self.sources = None  # type: Optional[List[Source]]
        """What the script reads, by bucket id. Like script, it is None until that is parsed."""
        self.partial = set()  # type: Set[int]
        """The times that were made up after clients had deleted from their source."""
        self.inputs_complete = 0.0
        """When the tasks that feed this one were made up."""
        self.queue = []  # type: List[int]
        """The scheduled times that the catch-up has yet to run, in order."""
        for outage in gap.outages:
            # A run starts at its scheduled time plus the offset. A start drops the waiting ones, whatever their offset.
            first = outage.stopped - self.offset - SCHEDULER_LAG
            last = max(outage.resent - self.offset, outage.up)
            self.add_times(first, last)

    def add_times(self, first, last):
        # type: (float, float) -> None
        """Add the scheduled times of a period, as far as the task existed."""
        first = max(first, self.task.created + 1)
        self.times.update(self.timetable.between(int(first), int(last)))

    def add_interrupted_runs(self):
        # type: () -> None
        """Add the runs that a stop cancelled, that a start resumed, or that failed on a version since rolled back."""
        for run in self.runs:
            if not run.is_manual and run.started < self.gap.resent and not self.is_complete(run):
                self.times.add(run.scheduled)

    def is_complete(self, run):
        # type: (Run) -> bool
        """Return whether a run has succeeded on all of its data."""
        if not run.succeeded:
            return False
        reads_no_bucket = self.sources is not None and not self.sources
        if reads_no_bucket:  # no writer can add to its input
            return True
        ran_before_its_inputs = self.gap.outages[0].stopped <= run.started < self.inputs_complete
        if ran_before_its_inputs:
            return False
        return not self.gap.lacked_data(run.started)

    def is_catch_up(self, run):
        # type: (Run) -> bool
        """Return whether a run was requested after its data was complete, as those of a catch-up are."""
        data_complete = max(self.gap.resent, self.inputs_complete)
        return bool(run.is_manual and run.started >= data_complete)

    def was_skipped(self, moment):
        # type: (int) -> bool
        """Return whether the server has not run a time. A hole in the history alone does not show that."""
        if any(run.scheduled == moment and not self.is_catch_up(run) for run in self.runs):
            return False
        due = moment + self.offset
        return any(outage.stopped < due and moment <= outage.up for outage in self.gap.outages)

    def skipped(self, times):
        # type: (List[int]) -> List[int]
        return [moment for moment in times if self.was_skipped(moment)]

    def lookback(self):
        # type: () -> int
        """Return the seconds before its scheduled time that a run may read."""
        return int(max(self.timetable.period, self.script.longest_duration()))

    def may_overwrite(self, moment):
        # type: (int) -> bool
        """Return whether a run could replace a result: of the server's own run, or of another on the same points."""
        if self.script.sends:  # it only gets runs that have sent nothing
            return False
        if not self.was_skipped(moment):
            return True
        overlaps_other_runs = self.lookback() > self.timetable.period
        return bool(overlaps_other_runs)

    def open_times(self):
        # type: () -> List[int]
        """Return the scheduled times for which the server itself has no complete run."""
        complete = {run.scheduled for run in self.runs if self.is_complete(run) and not self.is_catch_up(run)}
        return sorted(self.times - complete)

    def follow(self, upstream):
        # type: (Work) -> None
        """Add the times whose runs have read the output of a task that feeds this one, before that was made up."""
        made_up = [run for run in upstream.runs if upstream.is_catch_up(run) and run.scheduled in upstream.times]
        if not made_up:
            return
        finished = max(run.finished for run in made_up)
        last_output = max(run.scheduled for run in made_up)
        self.inputs_complete = max(self.inputs_complete, finished)
        # The last output is read by this task's next run. Runs that started after it was made up have seen it.
        last = finished - self.offset
        started_too_early = self.timetable.between(last_output + 1, int(last))
        if started_too_early:
            last = started_too_early[0]
        self.add_times(self.gap.resent - self.offset, last)


def stages(works):
    # type: (List[Work]) -> List[List[Work]]
    """Group tasks so that each comes after those that feed it. In a cycle, the more frequent task is first."""
    feeders = {work: _feeders(work, works) for work in works}
    remaining = list(works)
    ordered = []
    while remaining:
        waiting = set(remaining)
        ready = [work for work in remaining if waiting.isdisjoint(feeders[work])]
        if not ready:  # several tasks read and write the same bucket
            in_cycle = [work for work in remaining if _is_in_cycle(work, feeders, waiting)]
            fastest = min(_pace(work) for work in in_cycle)
            ready = [work for work in in_cycle if _pace(work) == fastest]
        ordered.append(ready)
        remaining = [work for work in remaining if work not in ready]
    return ordered


def _feeders(work, works):
    # type: (Work, List[Work]) -> List[Work]
    """Return the other tasks that write a bucket which a task reads."""
    return [other for other in works if other is not work and work.script.reads & other.script.writes]


def _is_in_cycle(work, feeders, among):
    # type: (Work, Dict[Work, List[Work]], Set[Work]) -> bool
    """Return whether a task feeds itself through some of the others."""
    upstream = set()  # type: Set[Work]
    to_visit = [work]
    while to_visit:
        new = among.intersection(feeders[to_visit.pop()]) - upstream
        if work in new:
            return True
        upstream.update(new)
        to_visit.extend(new)
    return False


def _pace(work):
    # type: (Work) -> Tuple[int, int]
    """Return a key that sorts more frequent tasks first, and among those the ones with a smaller offset."""
    return work.timetable.period, work.offset


class TaskCatchUp(object):
    """The catch-up for one gap."""

    def __init__(self, server, gap, policy, account, deletes):
        # type: (TaskServer, Gap, Policy, Account, Deletes) -> None
        self._server = server
        self._gap = gap
        self._policy = policy
        self._account = account
        self._deletes = deletes
        self._history_since = gap.since - SCHEDULER_LAG - 1

    def run(self):
        # type: () -> None
        """Make up the gap's runs, and account for each of them. Waits for the writers only if any is open."""
        tasks = self._server.tasks()
        if not tasks or not self._server.runs_tasks():
            return
        works = self._with_history(self._works(tasks))
        if not any(work.open_times() for work in works):
            return
        if not self._policy.enabled:
            for work in works:
                times = work.open_times()
                self._account.turned_off(work.task.name, times, work.skipped(times))
            return

        self._policy.wait_for_writers(self._ready_time(works))
        works = self._with_scripts(works)
        finished = []  # type: List[Work]
        for stage in stages(works):
            for work in stage:
                for upstream in _feeders(work, finished):
                    work.follow(upstream)
            finished += self._make_up([work for work in stage if work.open_times()])
        if any(task.last_run_failed for task in self._server.tasks()):
            self._account.has_failures = True

    def _works(self, tasks):
        # type: (List[Task]) -> List[Work]
        """Return the Work of each task. One whose schedule is not understood is listed as not checked instead."""
        works = []
        for task in tasks:
            try:
                works.append(Work(task, self._gap))
            except FleetError as error:
                self._account.not_checked("whether {0} has missed a run".format(task.name), problem_of(error))
        return works

    def _with_history(self, works):
        # type: (List[Work]) -> List[Work]
        """Give each task its runs. Return those whose history could be read, and name the others."""
        by_organization = collections.defaultdict(list)  # type: Dict[str, List[Work]]
        for work in works:
            by_organization[work.task.organization].append(work)
        with_history = []
        for organization, members in sorted(by_organization.items()):
            try:
                history = self._server.history(organization, self._history_since)
            except FleetError as error:
                self._give_up(members, "the history of its runs cannot be read: " + problem_of(error))
                continue
            for work in members:
                work.runs = history.get(work.task.id, [])
                work.add_interrupted_runs()
            with_history += members
        return with_history

    def _with_scripts(self, works):
        # type: (List[Work]) -> List[Work]
        """Give their scripts to the tasks that have open runs, or can get them while their sources are made up.

        Return those whose script could be parsed, and name the others.
        """
        organizations = {work.task.organization for work in works}
        bucket_ids = {organization: self._server.bucket_ids(organization) for organization in organizations}
        with_script = []
        for work in works:
            first = int(self._gap.resent - work.offset)
            last = int(self._policy.deadline - work.offset)
            times_during_catch_up = work.timetable.between(first, last)
            if not work.open_times() and not times_during_catch_up:
                continue
            try:
                work.script = self._server.script(work.task)
            except FleetError as error:
                self._give_up([work], "its script cannot be inspected: " + problem_of(error))
                continue
            ids_by_name = bucket_ids[work.task.organization]
            work.sources = []
            for bucket, measurements in work.script.sources():
                work.sources.append(Source(ids_by_name.get(bucket, bucket), measurements))
            with_script.append(work)
        return with_script

    def _give_up(self, works, reason):
        # type: (List[Work], str) -> None
        """Name all open times of some tasks as missed."""
        for work in works:
            self._account.missed(work.task.name, work.open_times(), reason)

    def _ready_time(self, works):
        # type: (List[Work]) -> float
        """Return when the writers have resent, and the offsets that are worth waiting for have passed."""
        ready = self._gap.resent
        latest = self._gap.resent + OFFSET_WAIT
        for work in works:
            for moment in work.open_times():
                due = moment + work.offset
                if due <= latest:
                    ready = max(ready, due)
        return ready

    def _make_up(self, works):
        # type: (List[Work]) -> List[Work]
        """Make up tasks that do not depend on each other. Return those whose history is known."""
        if not works:
            return []
        idle = self._await_own_runs(works)
        works = self._with_history(idle)
        for work in works:
            try:
                work.queue = self._policy.select(work.task.name, self._times_to_run(work), self._account)
            except FleetError as error:
                self._give_up([work], problem_of(error))
        # The runs of one task go in order, because a later one may overwrite the points of an earlier one.
        while any(work.queue for work in works) and self._policy.has_time():
            self._run_next([work for work in works if work.queue])
        for work in works:
            self._account.missed(work.task.name, work.queue, OUT_OF_TIME)
            self._account_for_runs(work)
        return works

    def _await_own_runs(self, works):
        # type: (List[Work]) -> List[Work]
        """Wait for the runs that the server schedules itself, or that an interrupted catch-up has started.

        Return the tasks that have none left, and give up the others at the time limit.
        """
        last_up = self._gap.outages[-1].up
        last_due = 0
        for work in works:
            for moment in work.times:
                if moment > last_up:  # the server has dropped the earlier ones
                    last_due = max(last_due, moment + work.offset)
        self._policy.sleep_until(last_due + SCHEDULER_LAG)

        busy = self._busy(works)
        while busy and self._policy.has_time():
            self._policy.sleep(POLL)
            busy = self._busy(works)
        self._policy.sleep(POLL)  # a run enters the history just after it has left the bolt file
        self._give_up(busy, OUT_OF_TIME)
        return [work for work in works if work not in busy]

    def _busy(self, works):
        # type: (List[Work]) -> List[Work]
        """Return the tasks for one of whose times a run is queued or running."""
        unfinished = self._server.unfinished()
        busy = []
        for work in works:
            if any((work.task.id, moment) in unfinished for moment in work.times):
                busy.append(work)
        return busy

    def _times_to_run(self, work):
        # type: (Work) -> List[int]
        """Return the open times that may run now, and name the others."""
        tried = {run.scheduled for run in work.runs if work.is_catch_up(run)}
        times = [moment for moment in work.open_times() if moment not in tried]
        if work.task.updated > self._gap.outages[0].stopped:
            self._account.missed(work.task.name, times, "the task was edited after the stop")
            return []
        if work.script.may_read_own_output and not work.task.is_rule:
            already_run = [moment for moment in times if not work.was_skipped(moment)]
            self._name_runs(work, already_run, MAY_COUNT_TWICE)
            times = work.skipped(times)
        if work.script.sends:
            return self._times_to_send(work, times)
        return times

    def _times_to_send(self, work, times):
        # type: (Work, List[int]) -> List[int]
        """Return the times for which a task has sent nothing and whose offset has passed, and name the others."""
        may_have_sent = self._may_have_sent(work, times)
        allowed = []
        for moment in times:
            if moment in may_have_sent:
                self._name_runs(work, [moment], MAY_SEND_TWICE)
            elif moment + work.offset > self._policy.now():
                self._account.missed(work.task.name, [moment], "start it when its offset has passed")
            else:
                allowed.append(moment)
        return allowed

    def _name_runs(self, work, times, reason):
        # type: (Work, List[int], str) -> None
        """List runs that are not repeated. reason has a place for what became of each."""
        failed = {run.scheduled for run in work.runs if not run.succeeded}
        for moment in times:
            outcome = FAILED if moment in failed else EARLY
            self._account.missed(work.task.name, [moment], reason.format(outcome))

    def _may_have_sent(self, work, times):
        # type: (Work, List[int]) -> Set[int]
        """Return the times for which a task may have sent something."""
        # A notification rule logs whether it had anything to send. Any other task may have sent in every run.
        rule_id = work.script.rule_id()
        if times and work.task.is_rule and rule_id:
            return self._server.notified(work.task.organization, rule_id, times[0])
        return {moment for moment in times if not work.was_skipped(moment)}

    def _run_next(self, works):
        # type: (List[Work]) -> None
        """Start the next run of each task, as the server does when their times coincide, and wait for them."""
        begun = self._policy.now()
        running = {}  # type: Dict[str, Work]
        for work in works:
            run_id = self._start_next(work)
            if run_id is not None:
                running[run_id] = work
        while running and self._policy.has_time():
            self._policy.sleep(POLL)
            for organization in {work.task.organization for work in running.values()}:
                history = self._server.history(organization, begun, 0)  # no run that began earlier is needed
                for runs in history.values():
                    for run in runs:
                        if run.id in running:
                            self._finish(running.pop(run.id), run)

    def _start_next(self, work):
        # type: (Work) -> Optional[str]
        """Start the first run in a task's queue, and return its id.

        Return None if the run could overwrite a complete result, which takes it out of the queue, or if the request
        fails, which empties the queue.
        """
        moment = work.queue[0]
        lacks_points = self._deletes.affect(work.sources or (), moment - work.lookback(), moment)
        if lacks_points:
            if work.may_overwrite(moment):
                work.queue.pop(0)
                self._account.missed(work.task.name, [moment], SOURCE_DELETED)
                return None
            work.partial.add(moment)
        try:
            run_id = self._server.start_run(work.task, moment)
        except FleetError as error:
            self._drop_queue(work, problem_of(error))
            return None
        self._account.changed = True
        return run_id

    def _finish(self, work, run):
        # type: (Work, Run) -> None
        """Take a finished run out of its task's queue. Give up a task that keeps failing."""
        work.runs.append(run)
        work.queue.pop(0)
        failures = [earlier for earlier in work.runs if work.is_catch_up(earlier) and not earlier.succeeded]
        if len(failures) >= MAX_FAILURES:
            self._drop_queue(work, GIVEN_UP)

    def _drop_queue(self, work, reason):
        # type: (Work, str) -> None
        self._account.missed(work.task.name, work.queue, reason)
        work.queue = []

    def _account_for_runs(self, work):
        # type: (Work) -> None
        """Account for a task's runs, including those of an interrupted catch-up."""
        open_times = set(work.open_times())
        latest_runs = {}
        for run in work.runs:
            if work.is_catch_up(run) and run.scheduled in open_times:
                latest_runs[run.scheduled] = run
        for moment, run in sorted(latest_runs.items()):
            if not run.succeeded:
                self._account.missed(work.task.name, [moment], "failed; see the log of the task's runs")
                self._account.has_failures = True
            elif run.started < moment + work.offset:
                self._account.made_up(work.task.name, [moment], "before its offset had passed, so without later points")
            elif moment in work.partial:
                self._account.made_up(work.task.name, [moment], PARTIAL)
            elif work.was_skipped(moment):
                self._account.made_up(work.task.name, [moment])
            else:
                self._account.made_up(work.task.name, [moment], REPEATED)
