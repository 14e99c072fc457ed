# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The tasks of InfluxDB 2, as jobs for the backfill.

At its start, the server drops every run whose scheduled time has passed, also one that still waited for its offset.
A backfill is a query of the task's pipelines for that time. It leaves the task's history and its last success alone.

After a plain restart, the server resumes the runs that were under way. Our clean stop makes them fail instead, often
without an entry in the history. So they are started again, unless they could overwrite the result of a later run.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

from ... import _annotations as t  # noqa: F401
from ..._errors import FleetError, problem_of
from ..v2.flux import literal
from ..v2.store import POLICY
from .backfill import SCHEDULER_LAG, Policy  # noqa: F401 (Policy is read by type comments)
from .job import Job, Key, Place, TimeRange, collect
from .outages import Account, Gap  # noqa: F401 (read by type comments)
from .pipelines import Pipeline, Target, fills_own_gaps, pipelines_of, targets_of  # noqa: F401 (read by type comments)
from .script import MONITORING
from .strings import ANY, matches
from .tasks import Organization, Task, TaskServer, rfc3339  # noqa: F401 (the classes are read by type comments)

STORED = u'from(bucketID: "{0}") |> range(start: {1}, stop: {2}) |> filter(fn: (r) => {3})'
POINT_COLUMNS = ("_measurement", "_field", "_time", "_value")
ELSEWHERE = Place("no bucket of this server", "", (), "")
RESUME_WITHIN = 600
"""Seconds after the start. Later, a run would no longer see the data that it sees after a plain restart."""


class TaskJob(Job):
    """organizations: all of the server, by id."""

    def __init__(self, server, task, organizations):
        # type: (TaskServer, Task, dict[str, Organization]) -> None
        super(TaskJob, self).__init__(task.name)
        self._server = server
        self._task = task
        self._organizations = organizations
        self._own = organizations[task.organization]
        self._buckets = self._own.buckets
        # Only the parameters org and orgID let a script write to another organization.
        self.targets = self._places(Target(ANY if "org" in task.flux else "", ANY, ()))
        self._timetable = None  # type: t.Any
        self._script = None  # type: t.Any
        self._pipelines = []  # type: list[Pipeline]

    def read_schedule(self):
        # type: () -> None
        """Raises FleetError if it is not understood."""
        self.offset = self._task.offset()
        self._timetable = self._task.timetable()

    def admit(self, gap):
        # type: (Gap) -> None
        """Inspect the script, and clear the obstacle. Raises FleetError with the reason if the task is not allowed."""
        self._script = self._server.script(self._task)
        targets = []  # type: list[Place]
        for target in targets_of(self._script):
            targets += self._places(target)
        self.targets = targets
        self.fills_own_gaps = fills_own_gaps(self._script)
        self._pipelines = pipelines_of(self._script)
        if self._task.updated > gap.outages[0].stopped:
            raise FleetError("the task was edited after the stop")
        # A query has the operator's permissions, and must not write what the task's owner may not.
        if self._task.last_run_failed and self._task.latest_failure > gap.outages[-1].up:
            raise FleetError("the task's own runs fail")
        for pipeline in self._pipelines:
            self._admit_pipeline(pipeline, gap)
            self.sources.append(Place(self._buckets[pipeline.source], POLICY, pipeline.measurements, ""))
        self.obstacle = ""

    def _admit_pipeline(self, pipeline, gap):
        # type: (Pipeline, Gap) -> None
        if pipeline.source not in self._buckets or pipeline.target not in self._buckets:
            raise FleetError("one of its buckets is computed, or is not in its organization")
        if pipeline.organizations - self._own.names:
            raise FleetError("it writes to another organization")
        if self._buckets[pipeline.source] in (self._buckets.get(MONITORING), self._buckets.get("_tasks")):
            raise FleetError("it reads the output of other scheduled work")
        length = pipeline.stop - pipeline.start
        times = self.times(gap.since - self.offset - length, gap.resent + length)
        has_overlap = any(later - earlier < length for earlier, later in zip(times, times[1:]))
        if has_overlap and any(pipeline.cuts_window(moment) for moment in times):
            raise FleetError("several of its runs write parts of one window")

    def resume_canceled(self, gap, policy, account):
        # type: (Gap, Policy, Account) -> None
        """Start the run again that a stop has canceled, or else mark it as failed. Raises FleetError."""
        moment = self._task.latest_failure
        outages = [outage for outage in gap.outages if self._task.failed_near(outage.stopped, outage.up)]
        if not outages or self.outcomes.get(moment):
            return
        stopped, up, _resent = outages[0]
        runs = self._server.history(self._task.organization, moment, up + RESUME_WITHIN).get(self._task.id, [])
        if any(run.scheduled == moment and not stopped <= run.finished <= up for run in runs):
            return  # it has failed by itself, or was started again
        self.outcomes[moment] = False
        if not policy.enabled or policy.now() > up + RESUME_WITHIN or self._task.updated > stopped:
            return
        has_later_run = self._task.latest_success > moment or self.times(up, policy.now() + SCHEDULER_LAG - self.offset)
        if has_later_run and self.targets:
            return
        if (self._task.id, moment) not in self._server.unfinished():
            self._server.start_run(self._task, moment)
            account.changed = True
        self.resumed = moment
        account.missed(self, [moment], "canceled by the stop, and started again as after a plain restart")

    def _places(self, target):
        # type: (Target) -> list[Place]
        """Return the buckets that a write may reach. A host that it names may be this server."""
        ids = set()  # type: set[str]
        for organization in self._organizations.values():
            if target.organization:
                is_reached = any(matches(target.organization, name) for name in organization.names)
            else:
                is_reached = organization is self._own
            if is_reached:
                ids.update(key for name, key in organization.buckets.items() if matches(target.bucket, name))
        return [Place(key, POLICY, target.measurements, "") for key in sorted(ids)] or [ELSEWHERE]

    def may_run(self, first, last):
        # type: (float, float) -> bool
        if not self._timetable or self.outcomes or self._task.updated > max(first, self._task.created):
            return True
        return bool(self.times(first - self.offset, last))

    def times(self, first, last):
        # type: (float, float) -> list[int]
        if not self._timetable:
            return []
        first = max(first, self._task.created + 1)
        return list(self._timetable.between(int(first), int(last)))

    def time_range(self, moment):
        # type: (int) -> TimeRange
        start = min(pipeline.start for pipeline in self._pipelines)
        stop = max(pipeline.stop for pipeline in self._pipelines)
        return TimeRange(moment + start, moment + stop)

    def preview(self, moment):
        # type: (int) -> dict[Key, t.Any]
        pairs = []  # type: list[tuple[Key, t.Any]]
        for pipeline in self._pipelines:
            request = {"ast": self._script.query_of(pipeline.calls[:-1]), "now": rfc3339(moment)}
            pairs.extend(self._values(self._buckets[pipeline.target], request))
        return collect(pairs)

    def stored(self, moment, keys):
        # type: (int, set[Key]) -> dict[Key, t.Any]
        start, end = self.time_range(moment)
        pairs = []  # type: list[tuple[Key, t.Any]]
        for bucket, measurement in {(key.bucket, key.measurement) for key in keys}:
            # A window is usually stamped with its end.
            query = STORED.format(bucket, rfc3339(start), rfc3339(end + 1), "r._measurement == " + literal(measurement))
            pairs.extend(pair for pair in self._values(bucket, {"query": query}) if pair[0] in keys)
        return collect(pairs)

    def execute(self, moment):
        # type: (int) -> None
        for pipeline in self._pipelines:
            error = self._server.query_error(self._task.organization, self._script.query_of(pipeline.calls), moment)
            if error:
                raise FleetError("failed: " + error)

    def _values(self, bucket, request):
        # type: (str, dict[str, t.Any]) -> t.Iterator[tuple[Key, t.Any]]
        """Yield the values of a query as to() would store them: without nulls, and with other strings as tags."""
        for row, types in self._server.rows(self._task.organization, request):
            if not set(row).issuperset(POINT_COLUMNS):
                raise FleetError("its result lacks a column of a point")
            value = row["_value"]  # type: t.Any
            if not value:
                continue
            if types["_value"] == "double":
                value = float(value)
            names = [name for name in sorted(row) if types[name] == "string" and name not in POINT_COLUMNS]
            tags = tuple((name, row[name]) for name in names if row[name])
            yield Key(bucket, row["_measurement"], tags, row["_field"], row["_time"]), value


def task_jobs(server, gap, policy, account):
    # type: (TaskServer, Gap, Policy, Account) -> list[Job]
    """Return the tasks that the server runs, after resuming their canceled runs."""
    tasks = server.tasks()
    if not tasks or not server.runs_tasks():
        return []
    organizations = server.organizations()
    jobs = []  # type: list[Job]
    for organization in sorted({task.organization for task in tasks}):
        try:
            history = server.history(organization, gap.since - 1, gap.resent)
        except FleetError as error:
            account.not_checked("whether task runs have failed around the restart", problem_of(error))
            history = {}
        for task in tasks:
            if task.organization == organization:
                job = TaskJob(server, task, organizations)
                runs = history.get(task.id, [])
                job.outcomes = {run.scheduled: run.succeeded for run in runs if run.scheduled < gap.resent}
                _prepare(job, gap, policy, account)
                jobs.append(job)
    return jobs


def _prepare(job, gap, policy, account):
    # type: (TaskJob, Gap, Policy, Account) -> None
    try:
        job.read_schedule()
    except FleetError as error:
        account.not_checked("whether {0} has missed a run".format(job.name), problem_of(error))
    try:
        job.admit(gap)
    except FleetError as error:
        job.obstacle = problem_of(error)
    except (LookupError, TypeError, RuntimeError):  # the server also stores scripts that lack arguments, or nest deeply
        job.obstacle = "its script is not understood"
    try:
        job.resume_canceled(gap, policy, account)
    except FleetError as error:
        account.not_checked("whether the stop has canceled a run of " + job.name, problem_of(error))
