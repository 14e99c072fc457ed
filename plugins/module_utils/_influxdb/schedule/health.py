# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Whether the tasks of InfluxDB 2 still work after a change, in the terms of the service comparison.

A run from before the start says nothing about the version that runs now, and the next one may be a day away. So each
task also has a dry run before and after the change: its script without writes and notifications, for the same time. It
goes to an empty test server of the running version (forecast.py), because nothing bounds its cost on the live one. So it
cannot show a failure that depends on the data, or that a destination accepts what the task sends.

Only a task that worked before the change is judged, and only by a run or a dry run on the running version. A task
without such evidence keeps its state, and is listed as unchecked.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import collections
import time

from ... import _annotations as t  # noqa: F401
from ..._errors import FleetError, name_list, problem_of
from ..._evidence import not_checked
from ..._service.observer import digest
from ..._service.rule import RUNS
from .forecast import Candidate
from .tasks import Run, Task, TaskServer, active_tasks  # noqa: F401 (read by type comments)

FAILS = "fails: "
NO_RUN_YET = "it had not run again when the service was compared"
HISTORY_SECONDS = 3600
PARSING_SECONDS = 30
"""No further script of one observation is sent to the parser after this time."""
UNSTEADY = 3600
"""A task that has failed within this many seconds before a change is judged only by its dry run."""
RESEND = 120
"""Seconds after a start in which a run may fail because writers have not resent yet."""

DryRun = collections.namedtuple("DryRun", ["has_passed", "error"])
NO_DRY_RUN = DryRun(has_passed=False, error="")
"""None was possible, so it has neither passed nor failed."""


class NoEvidence(Exception):
    """Nothing shows whether a task works. The message says why."""


class NoRunYet(NoEvidence):
    """The task's next run will show whether it works."""


class TaskHealth(object):
    """Observes the tasks of a running server. started: when its process began.

    dry_run_errors: does what EmptyServer.errors() does, with the running version.
    """

    def __init__(self, server, started, dry_run_errors, now=time.time):
        # type: (TaskServer, float, t.Callable[[list[Candidate]], dict[str, str]], t.Callable[[], float]) -> None
        self._server = server
        self._dry_run_errors = dry_run_errors
        self._started = started
        self._now = now
        self._histories = {}  # type: dict[str, dict[str, list[Run]]]

    def before(self, with_dry_runs):
        # type: (bool) -> dict[str, t.Any]
        """Return the kind jobs, and tasks: by id, what after() needs.

        That is the name, the digest of the script, the time for which a dry run has passed or None, and is_steady.
        A task that has neither run nor passed a dry run is left out.
        """
        jobs = {}
        records = {}
        tasks = self._server.tasks()
        moments = {task: task.latest_success or int(self._now()) for task in tasks if not task.last_run_failed}
        dry_runs = {}  # type: dict[str, DryRun]
        if with_dry_runs:
            dry_runs = self._dry_runs(moments)
        for task in tasks:
            dry_run = dry_runs.get(task.name, NO_DRY_RUN)
            if task.last_run_failed:
                jobs[task.name] = FAILS + task.error
            elif task.latest_success or dry_run.has_passed:
                jobs[task.name] = RUNS
            else:
                continue
            is_steady = bool(task.latest_success) and task.latest_failure < self._now() - UNSTEADY
            records[task.id] = {
                "name": task.name,
                "script": digest(task.flux),
                "empty_run": moments[task] if dry_run.has_passed else None,
                "is_steady": is_steady,
            }
        return {"jobs": jobs, "tasks": records}

    def after(self, baseline):
        # type: (dict[str, t.Any]) -> dict[str, t.Any]
        """Return the kind jobs for the tasks of a baseline, and unchecked.

        A task that is lost is only unchecked here. The verification of the data finds it.
        """
        tasks = {task.id: task for task in self._server.tasks()}
        if "tasks" not in baseline:
            if not tasks:
                return {"unchecked": []}
            return {"unchecked": [_sentence("the tasks", "they were not recorded before the change")]}
        moments = {}
        for task in tasks.values():
            # Earlier releases have recorded "dry_run" instead, which had the live data.
            moment = baseline["tasks"].get(task.id, {}).get("empty_run")
            if moment and not self._has_succeeded(task):
                moments[task] = moment
        dry_runs = self._dry_runs(moments)
        jobs = dict(baseline["jobs"])
        names_by_cause = collections.defaultdict(list)  # type: dict[str, list[str]]
        temporary_causes = set()
        for task_id, recorded in sorted(baseline["tasks"].items()):
            name = recorded["name"]
            if jobs[name] != RUNS:
                continue
            try:
                error = self._error(tasks.get(task_id), recorded, dry_runs)
            except NoEvidence as no_evidence:
                names_by_cause[str(no_evidence)].append(name)
                if isinstance(no_evidence, NoRunYet):
                    temporary_causes.add(str(no_evidence))
                continue
            if error:
                jobs[name] = FAILS + error
        unchecked = [_sentence(name_list(names), cause) for cause, names in sorted(names_by_cause.items())]
        awaiting_run = [_sentence(name_list(names_by_cause[cause]), cause) for cause in sorted(temporary_causes)]
        return {"jobs": jobs, "unchecked": unchecked, "awaiting_run": awaiting_run}

    def _has_succeeded(self, task):
        # type: (Task) -> bool
        return not task.last_run_failed and task.latest_success > self._started

    def _error(self, task, recorded, dry_runs):
        # type: (t.Optional[Task], dict[str, t.Any], dict[str, DryRun]) -> str
        """Return why a task that worked fails now, or "" if it works. Raises NoEvidence."""
        if not task or digest(task.flux) != recorded["script"]:
            raise NoEvidence("edited, deactivated or deleted during the change")
        if self._has_succeeded(task):
            return ""

        dry_run = dry_runs.get(task.name, NO_DRY_RUN)
        if dry_run.error:
            return str(dry_run.error)
        if task.last_run_failed and self._has_failed_here(task, recorded, dry_run.has_passed):
            return task.error
        if dry_run.has_passed and not self._sends(task):
            return ""

        # A resumed run does not show in latest_success, because its scheduled time is before the start.
        for run in self._runs(task):
            if run.is_manual and run.succeeded and run.started >= self._started:
                return ""
        if dry_run.has_passed:
            raise NoRunYet(NO_RUN_YET + ", and a dry run leaves out what is sent")
        raise NoRunYet(NO_RUN_YET + ", and no dry run was possible")

    def _runs(self, task):
        # type: (Task) -> list[Run]
        """Return the recent runs since the start, or none if the history cannot be read."""
        if task.organization not in self._histories:
            since = max(self._started, self._now() - HISTORY_SECONDS)
            try:
                self._histories[task.organization] = self._server.history(task.organization, since, self._now())
            except FleetError:
                self._histories[task.organization] = {}
        return self._histories[task.organization].get(task.id, [])

    def _has_failed_here(self, task, recorded, passes_dry_run):
        # type: (Task, dict[str, t.Any], bool) -> bool
        """Return whether the last run, which has failed, is one of this process, and not one that the stop cancelled.

        Raises NoEvidence if the failure may have another cause than the change.
        passes_dry_run: whether the script works without points.
        """
        if not recorded["is_steady"]:
            raise NoEvidence("the last run has failed, but the task was not reliable before the change either")
        runs = self._runs(task)
        if not runs:
            return task.latest_failure > self._started
        last = runs[-1]
        if last.started < self._started or last.succeeded:
            return False

        if last.is_manual or last.started < self._started + RESEND:
            # A task can fail on a window without points in any version. Writers may have resent them since.
            has_failed_to_send = passes_dry_run and self._sends(task)
            if not has_failed_to_send and not self._server.failed_to_write(task, last):
                raise NoEvidence("a run has failed, but before writers had resent")
        return True

    def _sends(self, task):
        # type: (Task) -> bool
        """Return whether a task has an effect other than writing points. Raises NoEvidence."""
        try:
            return self._server.script(task).sends
        except FleetError as error:
            raise NoEvidence(problem_of(error))

    def _dry_runs(self, moments):
        # type: (dict[Task, int]) -> dict[str, DryRun]
        """Run tasks without their effects, each for a scheduled time. Return by name those that were possible."""
        candidates = []
        deadline = self._now() + PARSING_SECONDS
        for task, moment in moments.items():
            if self._now() > deadline:
                break
            try:
                script = self._server.script(task)
            except FleetError:
                continue
            if script.dry_run():
                candidates.append(Candidate(task, script, moment))
        if not candidates:
            return {}
        try:
            errors = self._dry_run_errors(candidates)
        except (FleetError, EnvironmentError):
            return {}
        return {name: DryRun(has_passed=not error, error=error) for name, error in errors.items()}


def _sentence(subject, cause):
    # type: (str, str) -> str
    return str(not_checked(subject, cause)["message"])


def failing(bolt_path, baseline, outages=()):
    # type: (str, dict[str, t.Any], t.Sequence[dict[str, t.Any]]) -> list[str]
    """Name the tasks that have succeeded once, and whose last run has failed.

    baseline: the observation before the last change, or {}. A task that has been failing since then is left out.
    outages: those of swap.json. A run that one of their stops may have canceled is left out too.
    """
    failed_before = {name for name, state in baseline.get("jobs", {}).items() if state != RUNS}
    regressions = []
    for task in active_tasks(bolt_path):
        if not task.last_run_failed or not task.latest_success:
            continue
        if task.name in failed_before and task.latest_success < baseline["time"]:
            continue
        if any(task.failed_near(outage["stopped"], outage["up"] or outage["stopped"]) for outage in outages):
            continue
        regressions.append("{0}: {1}".format(task.name, task.error))
    return regressions
