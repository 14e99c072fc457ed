# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Makes up the task runs that a stop of InfluxDB 2 has skipped, or that lacked the points which writers resent later.

At its start, the server drops every run whose scheduled time has passed, also one that still waited for its offset. Its history
shows what became of each scheduled time, including the runs that an interrupted catch-up has started. So nothing runs twice:

    a successful run on complete data     nothing to do
    no run                                made up
    runs that failed or began too early   repeated, unless that could send something again, count it twice, or overwrite a
                                          result whose source points clients have deleted since

A task that reads what another writes comes after it, and its data is complete only when that one is made up.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import collections

from ..._errors import FleetError, problem_of
from ..._evidence import not_checked
from .deletes import Deletes, Source  # noqa: F401 (read by type comments)
from .outages import Account, Gap  # noqa: F401 (read by type comments)
from .policy import (  # noqa: F401 (Policy is read by type comments)
    EARLY,
    FAILURES,
    MAY_COUNT_TWICE,
    OUT_OF_TIME,
    PARTIAL,
    REPEATED,
    SOURCE_DELETED,
    Policy,
)
from .tasks import Run, Task, TaskServer  # noqa: F401 (read by type comments)

try:
    from typing import Any, Dict, List, Optional, Set  # noqa: F401 (read by type comments)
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
        self.runs = []  # type: List[Run]
        self.script = None  # type: Any
        self.sources = None  # type: Optional[List[Source]]
        """What the script reads, by bucket id, once it is parsed."""
        self.partial = set()  # type: Set[int]
        """The times that were made up after clients had deleted from their source."""
        self.inputs_complete = 0.0
        """When the tasks that feed this one were made up."""
        self.queue = []  # type: List[int]
        for outage in gap.outages:
            self.add_times(outage.stopped - self.offset - SCHEDULER_LAG, max(outage.resent - self.offset, outage.up))

    def add_times(self, first, last):
        # type: (float, float) -> None
        self.times.update(self.timetable.between(int(max(first, self.task.created + 1)), int(last)))

    def add_interrupted_runs(self):
        # type: () -> None
        """Add the runs that a stop has cancelled, that a start has resumed, or that failed on a version that was rolled back."""
        for run in self.runs:
            if not run.is_manual and run.started < self.gap.resent and not self.is_complete(run):
                self.times.add(run.scheduled)

    def is_complete(self, run):
        # type: (Run) -> bool
        """Return whether a run has succeeded on all of its data."""
        if self.sources == []:  # no writer can add to its input
            return bool(run.succeeded)
        if self.gap.outages[0].stopped <= run.started < self.inputs_complete:
            return False
        return bool(run.succeeded) and not self.gap.lacked_data(run.started)

    def is_catch_up(self, run):
        # type: (Run) -> bool
        return bool(run.is_manual and run.started >= max(self.gap.resent, self.inputs_complete))

    def was_skipped(self, moment):
        # type: (int) -> bool
        """Return whether the server has not run a time. A hole in the history alone does not show that."""
        if any(run.scheduled == moment and not self.is_catch_up(run) for run in self.runs):
            return False
        return any(outage.stopped < moment + self.offset and moment <= outage.up for outage in self.gap.outages)

    def lookback(self):
        # type: () -> int
        """Return the seconds before its scheduled time that a run may read."""
        return int(max(self.timetable.period, self.script.longest_duration()))

    def may_overwrite(self, moment):
        # type: (int) -> bool
        """Return whether a run could replace a result: that of the server's own run, or of another that read the same points."""
        if self.script.sends:  # it only gets runs that have sent nothing
            return False
        return not self.was_skipped(moment) or self.lookback() > self.timetable.period

    def open_times(self):
        # type: () -> List[int]
        """Return the scheduled times for which the server itself has no complete run."""
        complete = {run.scheduled for run in self.runs if self.is_complete(run) and not self.is_catch_up(run)}
        return sorted(self.times - complete)

    def follow(self, upstream):
        # type: (Work) -> None
        """Take into account a task that feeds this one. Its last output is read by this task's next run."""
        made_up = [run for run in upstream.runs if upstream.is_catch_up(run) and run.scheduled in upstream.times]
        if not made_up:
            return
        finished = max(run.finished for run in made_up)
        last_output = max(run.scheduled for run in made_up)
        self.inputs_complete = max(self.inputs_complete, finished)
        started_before = self.timetable.between(last_output + 1, int(finished - self.offset))
        self.add_times(self.gap.resent - self.offset, min(started_before[:1] + [finished - self.offset]))


def stages(works):
    # type: (List[Work]) -> List[List[Work]]
    """Group tasks so that each comes after those that feed it. Where buckets leave that open, the more frequent task is first."""
    sources = {work: _sources(work, works) for work in works}
    remaining, ordered = list(works), []
    while remaining:
        waiting = set(remaining)
        ready = [work for work in remaining if waiting.isdisjoint(sources[work])]
        if not ready:  # several tasks read and write the same bucket
            cycle = [work for work in remaining if _feeds_itself(work, sources, waiting)]
            first = min(_pace(work) for work in cycle)
            ready = [work for work in cycle if _pace(work) == first]
        ordered.append(ready)
        remaining = [work for work in remaining if work not in ready]
    return ordered


def _sources(work, works):
    # type: (Work, List[Work]) -> List[Work]
    return [other for other in works if other is not work and work.script.reads & other.script.writes]


def _feeds_itself(work, sources, among):
    # type: (Work, Dict[Work, List[Work]], Set[Work]) -> bool
    seen, pending = set(), [work]  # type: Set[Work], List[Work]
    while pending and work not in seen:
        new = among.intersection(sources[pending.pop()]) - seen
        seen.update(new)
        pending.extend(new)
    return work in seen


def _pace(work):
    # type: (Work) -> Any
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
        self._since = gap.since - SCHEDULER_LAG - 1

    def run(self):
        # type: () -> None
        tasks = self._server.tasks()
        if not tasks or not self._server.runs_tasks():
            return
        works = self._with_history(self._works(tasks))
        if not any(work.open_times() for work in works):
            return
        if not self._policy.enabled:
            for work in works:
                times = work.open_times()
                self._account.turned_off(
                    work.task.name, times, [moment for moment in times if work.was_skipped(moment)]
                )
            return
        self._policy.wait_for_writers(self._ready_time(works))
        works = self._with_scripts(works)
        done = []  # type: List[Work]
        for stage in stages(works):
            for work in stage:
                for upstream in _sources(work, done):
                    work.follow(upstream)
            done += self._make_up([work for work in stage if work.open_times()])
        self._account.has_failures |= any(task.last_run_failed for task in self._server.tasks())

    def _works(self, tasks):
        # type: (List[Task]) -> List[Work]
        works = []
        for task in tasks:
            try:
                works.append(Work(task, self._gap))
            except FleetError as error:
                self._account.unchecked.append(
                    not_checked("whether {0} has missed a run".format(task.name), problem_of(error))
                )
        return works

    def _with_history(self, works):
        # type: (List[Work]) -> List[Work]
        """Give each task its runs. Return those whose history could be read, and name the others."""
        by_organization = collections.defaultdict(list)  # type: Dict[str, List[Work]]
        for work in works:
            by_organization[work.task.organization].append(work)
        known = []
        for organization, members in sorted(by_organization.items()):
            try:
                history = self._server.history(organization, self._since)
            except FleetError as error:
                self._give_up(members, "the history of its runs cannot be read: " + problem_of(error))
                continue
            for work in members:
                work.runs = history.get(work.task.id, [])
                work.add_interrupted_runs()
            known += members
        return known

    def _with_scripts(self, works):
        # type: (List[Work]) -> List[Work]
        """Parse the scripts of the tasks that have open runs, or can get them while their sources are made up."""
        known = []
        organizations = {work.task.organization for work in works}
        bucket_ids = {organization: self._server.bucket_ids(organization) for organization in organizations}
        for work in works:
            upcoming = work.timetable.between(
                int(self._gap.resent - work.offset), int(self._policy.deadline - work.offset)
            )
            if not work.open_times() and not upcoming:
                continue
            try:
                work.script = self._server.script(work.task)
            except FleetError as error:
                self._give_up([work], "its script cannot be inspected: " + problem_of(error))
                continue
            ids = bucket_ids[work.task.organization]
            work.sources = [
                Source(ids.get(bucket, bucket), measurements) for bucket, measurements in work.script.sources()
            ]
            known.append(work)
        return known

    def _give_up(self, works, reason):
        # type: (List[Work], str) -> None
        for work in works:
            self._account.missed(work.task.name, work.open_times(), reason)

    def _ready_time(self, works):
        # type: (List[Work]) -> float
        """Return when the writers have resent, and the offsets that are worth waiting for have passed."""
        starts = [moment + work.offset for work in works for moment in work.open_times()]
        return max([self._gap.resent] + [start for start in starts if start <= self._gap.resent + OFFSET_WAIT])

    def _make_up(self, works):
        # type: (List[Work]) -> List[Work]
        """Make up tasks that do not depend on each other. Return those whose history is known."""
        if not works:
            return []
        works = self._with_history(self._await_own_runs(works))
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
            self._record(work)
        return works

    def _await_own_runs(self, works):
        # type: (List[Work]) -> List[Work]
        """Wait for the runs that the server schedules itself, or that an interrupted catch-up has started. Return the tasks without any."""
        last_up = self._gap.outages[-1].up
        starts = [0]
        for work in works:
            starts += [moment + work.offset for moment in work.times if moment > last_up]
        self._policy.sleep_until(max(starts) + SCHEDULER_LAG)
        while True:
            unfinished = self._server.unfinished()
            busy = []
            for work in works:
                if any((work.task.id, moment) in unfinished for moment in work.times):
                    busy.append(work)
            if not busy or not self._policy.has_time():
                break
            self._policy.sleep(POLL)
        self._policy.sleep(POLL)  # a run enters the history just after it has left the bolt file
        self._give_up(busy, OUT_OF_TIME)
        return [work for work in works if work not in busy]

    def _times_to_run(self, work):
        # type: (Work) -> List[int]
        """Return the open times that may run now, and name the others."""
        tried = {run.scheduled for run in work.runs if work.is_catch_up(run)}
        times = [moment for moment in work.open_times() if moment not in tried]
        if work.task.updated > self._gap.outages[0].stopped:
            self._account.missed(work.task.name, times, "the task was edited after the stop")
            return []
        if work.script.may_read_own_output and not work.task.is_rule:
            self._name_runs(work, [moment for moment in times if not work.was_skipped(moment)], MAY_COUNT_TWICE)
            times = [moment for moment in times if work.was_skipped(moment)]
        if not work.script.sends:
            return times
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
            self._account.missed(work.task.name, [moment], reason.format(FAILED if moment in failed else EARLY))

    def _may_have_sent(self, work, times):
        # type: (Work, List[int]) -> Set[int]
        """Return the times for which a task may have sent something. A notification rule logs whether it had anything to send."""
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
            moment = work.queue[0]
            if self._deletes.affect(work.sources or (), moment - work.lookback(), moment):
                if work.may_overwrite(moment):
                    self._account.missed(work.task.name, [work.queue.pop(0)], SOURCE_DELETED)
                    continue
                work.partial.add(moment)
            try:
                running[self._server.start_run(work.task, moment)] = work
                self._account.changed = True
            except FleetError as error:
                self._account.missed(work.task.name, work.queue, problem_of(error))
                work.queue = []
        while running and self._policy.has_time():
            self._policy.sleep(POLL)
            for organization in {work.task.organization for work in running.values()}:
                for runs in self._server.history(organization, begun, 0).values():
                    self._collect(runs, running)

    def _collect(self, runs, running):
        # type: (List[Run], Dict[str, Work]) -> None
        for run in runs:
            if run.id not in running:
                continue
            work = running.pop(run.id)
            work.runs.append(run)
            work.queue.pop(0)
            failures = [earlier for earlier in work.runs if work.is_catch_up(earlier) and not earlier.succeeded]
            if len(failures) >= FAILURES:
                self._account.missed(work.task.name, work.queue, "not tried after {0} failures".format(FAILURES))
                work.queue = []

    def _record(self, work):
        # type: (Work) -> None
        """Account for a task's runs, including those of an interrupted catch-up."""
        open_times = set(work.open_times())
        latest = {run.scheduled: run for run in work.runs if work.is_catch_up(run) and run.scheduled in open_times}
        for moment, run in sorted(latest.items()):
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
