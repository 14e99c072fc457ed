# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Calls node_backup until its work has ended, shows its progress, and survives a lost connection."""

from __future__ import annotations

import uuid

from ...module_utils._errors import FleetError
from ...module_utils._host.progress import Deadline
from .._ansible.follower import FollowingAction
from .._ansible.keepalive import RECONNECT_TIMEOUT
from .._records import Facts, Result
from .._report.formatting import seconds, size

STALL_SECONDS = 600


def describe(progress: Facts) -> str:
    """Return the line for a Meter's progress."""
    line = str(progress["phase"])
    if progress.get("bytes_total"):
        line += f", {size(progress['bytes_done'])} of {size(progress['bytes_total'])}"
    if progress.get("seconds_left"):
        line += f", {size(progress['bytes_per_second'])}/s, about {seconds(progress['seconds_left'])} left"
    return line


class BackupAction(FollowingAction):
    module = "dbfleet.upgrade.node_backup"
    label = "full backup"
    disconnect_note = "the backup stays unfinished unless the run continues"

    def _run(self) -> Result:
        self._run_id = uuid.uuid4().hex
        self._deadline = Deadline(STALL_SECONDS, self.clock)
        return self._follow(float(self.task.args.get("reconnect_timeout", RECONNECT_TIMEOUT)), self._deadline)

    def _poll(self, reconnecting: bool) -> Result:
        return self._call(self.module, {**self.task.args, "run": self._run_id})

    def _observe(self, result: Result) -> bool:
        if not result.get("running"):
            return False
        self._deadline.observe(result["progress"]["steps"])
        self._show(describe(result["progress"]))
        return True

    def _timed_out(self, result: Result) -> Result:
        problem = f"The backup was given up after {self._deadline.describe()} ({self.status})"
        error = FleetError(problem, remedy="check the mount of the backup directory, and its file server")
        return {"failed": True, "reason": "stalled", **error.fields()}
