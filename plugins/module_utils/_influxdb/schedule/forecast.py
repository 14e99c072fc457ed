# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Finds the tasks that another version of InfluxDB 2 breaks, before the server stops.

Each task's dry run goes to a test server of that version, which has empty buckets and nothing else. A task that fails there is
broken only if it passes on the same test server of the running version. So a failure that depends on the data is not seen, nor
one in a script that needs a secret or a bucket's id. Those are left to the comparison after the start.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import os
import re
import uuid

from ..._errors import FleetError
from ..._host.command import PATH
from ..._runtime.host import Limits
from ..server import rehearsal
from ..v2 import settings
from .tasks import Task, TaskServer  # noqa: F401 (read by type comments)

try:
    from typing import Any, Dict, List, Tuple  # noqa: F401 (read by type comments)
except ImportError:  # Python 2.7 on the node has no typing
    pass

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


class EmptyServer(rehearsal.Sandbox):
    """A test server of 2.x without any setting or file of the service."""

    is_up = listens = re.compile(r"msg=Listening .*transport=http .*port=(\d+)\D")

    def errors(self, dry_runs, timeout):
        # type: (List[Tuple[Task, Any]], int) -> Dict[str, str]
        """Start the server, and return by task name the error of each dry run, or "". dry_runs: tasks and their scripts."""
        values = dict(SETTINGS)
        for name in ("bolt", "sqlite", "engine"):
            values[name + "-path"] = os.path.join(self.directory, name)
        environment = {settings.variable(key): value for key, value in values.items()}
        environment.update({"PATH": PATH, "HOME": self.directory, settings.CONFIG_PATH: self.directory})
        self.launch([], environment, Limits(LIFETIME, 0))
        if not self.wait(START_SECONDS):
            raise FleetError("The test server was not up after {0} seconds".format(START_SECONDS))
        connection = {"url": "http://" + self.address, "certificate": None, "username": None, "password": None}
        server = TaskServer(dict(connection, token=uuid.uuid4().hex, timeout=timeout, bolt_path=""))
        organization = server.set_up({bucket for _task, script in dry_runs for bucket in script.reads})
        return {
            task.name: server.query_error(organization, script.dry_run(), task.latest_success)
            for task, script in dry_runs
        }


def broken_tasks(server, target, running, timeout):
    # type: (TaskServer, Any, Any, int) -> Dict[str, str]
    """Return by task name the errors that only another version has. Raises FleetError.

    target, running: functions that return the EmptyServer of each version.
    """
    dry_runs = []
    for task in server.tasks():
        if task.latest_success and not task.last_run_failed:
            script = server.script(task)
            if script.dry_run():
                dry_runs.append((task, script))
    if not dry_runs:
        return {}
    with target() as test_server:
        errors = test_server.errors(dry_runs, timeout)
    failed = [(task, script) for task, script in dry_runs if errors[task.name]]
    if not failed:
        return {}
    with running() as test_server:
        own_errors = test_server.errors(failed, timeout)
    return {name: errors[name] for name, error in own_errors.items() if not error}
