# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Whether the tasks of InfluxDB 2 still work after a change, in the terms of the service comparison.

A run from before the start says nothing about the version that runs now, and the next one may be a day away. So each task also has
a dry run before and after the change: its script without writes and notifications, for the same time. It cannot show that a
destination accepts what the task sends. A task without any evidence keeps its state, and is listed as unchecked.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import time

from ..._errors import FleetError, name_list, problem_of
from ..._evidence import not_checked
from ..._service.observer import digest
from ..._service.rule import RUNS
from .tasks import Run, Task, TaskServer, active_tasks  # noqa: F401 (read by type comments)

try:
    from typing import Any, Callable, Dict, List, Optional  # noqa: F401 (read by type comments)
except ImportError:  # Python 2.7 on the node has no typing
    pass

FAILS = "fails: "
NO_RUN_YET = "it had not run again when the service was compared"
DRY_RUN_SECONDS = 30
"""No further dry run of one observation starts after this time."""
UNSTEADY = 3600
"""A task that has failed within this many seconds before a change is judged only by its dry run."""
RESEND = 120
"""Seconds after a start in which a run may fail because writers have not resent yet."""


class TaskHealth(object):
    """Observes the tasks of a running server. started: when its process began."""

    def __init__(self, server, started, now=time.time):
        # type: (TaskServer, float, Callable[[], float]) -> None
        self._server = server
        self._started = started
        self._now = now
        self._deadline = now() + DRY_RUN_SECONDS
        self._histories = {}  # type: Dict[str, Dict[str, List[Run]]]

    def before(self, with_dry_runs):
        # type: (bool) -> Dict[str, Any]
        """Return the kind jobs, and tasks: by id, what after() needs."""
        jobs, evidence = {}, {}
        for task in self._server.tasks():
            moment = task.latest_success or int(self._now())
            passes = False
            if with_dry_runs and not task.last_run_failed:
                passes = self._dry_run(task, moment) == ""
            if task.last_run_failed:
                jobs[task.name] = FAILS + task.error
            elif task.latest_success or passes:
                jobs[task.name] = RUNS
            else:
                continue
            is_steady = bool(task.latest_success) and task.latest_failure < self._now() - UNSTEADY
            evidence[task.id] = {
                "name": task.name,
                "script": digest(task.flux),
                "dry_run": moment if passes else None,
                "is_steady": is_steady,
            }
        return {"jobs": jobs, "tasks": evidence}

    def after(self, baseline):
        # type: (Dict[str, Any]) -> Dict[str, Any]
        """Return the kind jobs for the tasks of a baseline, and unchecked. The verification of the data finds a task that is lost."""
        tasks = {task.id: task for task in self._server.tasks()}
        if "tasks" not in baseline:
            if not tasks:
                return {"unchecked": []}
            return {"unchecked": [_sentence("the tasks", "they were not recorded before the change")]}
        jobs = dict(baseline["jobs"])
        unchecked = {}  # type: Dict[str, List[str]]
        for task_id, known in sorted(baseline["tasks"].items()):
            if jobs[known["name"]] != RUNS:
                continue
            try:
                error = self._error(tasks.get(task_id), known)
            except NoEvidence as gap:
                unchecked.setdefault(str(gap), []).append(known["name"])
                continue
            if error:
                jobs[known["name"]] = FAILS + error
        return {
            "jobs": jobs,
            "unchecked": [_sentence(name_list(names), why) for why, names in sorted(unchecked.items())],
        }

    def _error(self, task, known):
        # type: (Optional[Task], Dict[str, Any]) -> str
        """Return why a task that worked fails now, or "". Raises NoEvidence."""
        if not task or digest(task.flux) != known["script"]:
            raise NoEvidence("edited, deactivated or deleted during the change")
        if not task.last_run_failed and task.latest_success > self._started:
            return ""
        dry_run = self._dry_run(task, known["dry_run"]) if known["dry_run"] else None
        if dry_run:
            return dry_run
        if task.last_run_failed and self._has_failed_here(task, known, dry_run == ""):
            return task.error
        if dry_run == "" and not self._sends(task):
            return ""
        # A run that was made up does not show in latest_success, because its scheduled time is before the start.
        if any(run.is_manual and run.succeeded and run.started >= self._started for run in self._runs(task)):
            return ""
        if dry_run is None:
            raise NoEvidence(NO_RUN_YET + ", and no dry run was possible")
        raise NoEvidence(NO_RUN_YET + ", and a dry run leaves out what is sent")

    def _runs(self, task):
        # type: (Task) -> List[Run]
        """Return the runs that have finished since the start, or none if the history cannot be read."""
        if task.organization not in self._histories:
            try:
                self._histories[task.organization] = self._server.history(task.organization, self._started)
            except FleetError:
                self._histories[task.organization] = {}
        return self._histories[task.organization].get(task.id, [])

    def _has_failed_here(self, task, known, passes_dry_run):
        # type: (Task, Dict[str, Any], bool) -> bool
        """Return whether the last run is one of this process, and not one that the stop has cancelled. Raises NoEvidence."""
        if not known["is_steady"]:
            raise NoEvidence("the last run has failed, but the task was not reliable before the change either")
        runs = self._runs(task)
        if not runs:
            return task.latest_failure > self._started
        last = runs[-1]
        if last.started < self._started or last.succeeded:
            return False
        if passes_dry_run and last.is_manual and self._dry_run(task, last.scheduled):
            # Writers that do not resend leave a window without points, on which a task can fail in any version.
            raise NoEvidence(
                "a run that was made up fails on the data of its time, but a dry run on earlier data succeeds"
            )
        if passes_dry_run and not last.is_manual and last.started < self._started + RESEND:
            # The catch-up repeats a run that sends nothing, and the service is compared again if that fails too.
            if not self._sends(task) or self._dry_run(task, last.scheduled):
                raise NoEvidence("a run has failed before writers had resent, but a dry run on earlier data succeeds")
        return True

    def _sends(self, task):
        # type: (Task) -> bool
        try:
            return self._server.script(task).sends
        except FleetError as error:
            raise NoEvidence(problem_of(error))

    def _dry_run(self, task, moment):
        # type: (Task, int) -> Optional[str]
        """Return the error of a dry run, "" if it succeeds, or None if none is possible."""
        if self._now() > self._deadline:
            return None
        return dry_run_error(self._server, task, moment)


def _sentence(subject, cause):
    # type: (str, str) -> str
    return str(not_checked(subject, cause)["message"])


class NoEvidence(Exception):
    """Nothing shows whether a task works. The message says why."""


def dry_run_error(server, task, moment):
    # type: (TaskServer, Task, int) -> Optional[str]
    """Run a task without its effects for a time. Return its error, "" if it succeeds, or None if no dry run is possible."""
    try:
        tree = server.script(task).dry_run()
        return server.query_error(task.organization, tree, moment) if tree else None
    except FleetError:
        return None


def failing(bolt_path, baseline):
    # type: (str, Dict[str, Any]) -> List[str]
    """Name the tasks that have succeeded, and whose last run has failed. baseline: the observation before the last change, or {}."""
    failed_before = {name for name, state in baseline.get("jobs", {}).items() if state != RUNS}
    regressions = []
    for task in active_tasks(bolt_path):
        if not task.last_run_failed or not task.latest_success:
            continue
        if task.name in failed_before and task.latest_success < baseline["time"]:
            continue
        regressions.append("{0}: {1}".format(task.name, task.error))
    return regressions
