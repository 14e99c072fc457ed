# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Finds the tasks that another version of InfluxDB 2 breaks, before the server stops.

Each task's dry run goes to a test server of that version, which has empty buckets and nothing else. A task that fails
there is broken only if it passes on the same test server of the running version. Only tasks that work today are tried.

So a failure that depends on the data is not seen, nor one in a script that needs a secret or a bucket's id. Only a run
after the start shows those.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import collections
import os
import uuid

from ... import _annotations as t  # noqa: F401
from ..._errors import FleetError
from ..._host.command import PATH
from ..._host.job import monotonic
from ..._runtime.host import Limits
from ..server import rehearsal
from ..v2 import settings
from .tasks import TaskServer

START_SECONDS = 60
LIFETIME = 300
SETTINGS = {
    "http-bind-address": "127.0.0.1:0",
    "log-level": "info",
    "nats-port": "-1",
    "no-tasks": "true",
    "reporting-disabled": "true",
    "store": "memory",
}

Candidate = collections.namedtuple("Candidate", ["task", "script", "moment"])
"""A task whose Script has a dry run, and the scheduled time for that."""


class EmptyServer(rehearsal.Sandbox):
    """A test server of 2.x without any setting or file of the service."""

    is_up = listens = rehearsal.V2_ADDRESS

    def errors(self, candidates, timeout):
        # type: (list[Candidate], int) -> dict[str, str]
        """Start the server, and return by task name the error of each dry run, or "". One without an answer is left out."""
        self._start_empty()
        connection = {"url": "http://" + self.address, "certificate": None, "username": None, "password": None}
        server = TaskServer(dict(connection, token=uuid.uuid4().hex, timeout=timeout, bolt_path=""))
        server.is_clone = True
        buckets = set()  # type: set[str]
        for candidate in candidates:
            buckets.update(candidate.script.reads)
        organization = server.set_up(buckets)
        errors = {}
        deadline = monotonic() + 2 * timeout
        for task, script, moment in candidates:
            if monotonic() > deadline:
                break
            try:
                errors[task.name] = server.query_error(organization, script.dry_run(), moment)
            except FleetError:
                self.ensure_running(0)
        return errors

    def _is_starting(self, timeout):
        # type: (int) -> bool
        return self._ping_shows_start("http", None, timeout)

    def _start_empty(self):
        # type: () -> None
        values = dict(SETTINGS)
        for name in ("bolt", "sqlite", "engine"):
            values[name + "-path"] = os.path.join(self.directory, name)
        environment = {settings.variable(key): value for key, value in values.items()}
        environment.update({"PATH": PATH, "HOME": self.directory, settings.CONFIG_PATH: self.directory})
        self.launch([], environment, Limits(LIFETIME, 0))
        if not self.wait(START_SECONDS):
            raise FleetError("The test server was not up after {0} seconds".format(START_SECONDS))


def broken_tasks(server, target, running, timeout):
    # type: (TaskServer, t.Callable[[], t.Any], t.Callable[[], t.Any], int) -> dict[str, str]
    """Return by task name the errors that only another version has. Raises FleetError.

    target, running: functions that return the EmptyServer of each version.
    """
    candidates = []
    for task in server.tasks():
        if task.latest_success and not task.last_run_failed:
            script = server.script(task)
            if script.dry_run():
                candidates.append(Candidate(task, script, task.latest_success))
    if not candidates:
        return {}
    with target() as test_server:
        target_errors = test_server.errors(candidates, timeout)
    failed = [candidate for candidate in candidates if target_errors.get(candidate.task.name)]
    if not failed:
        return {}
    with running() as test_server:
        running_errors = test_server.errors(failed, timeout)
    return {name: target_errors[name] for name, error in running_errors.items() if not error}
