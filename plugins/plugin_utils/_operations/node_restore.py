# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Polls node_restore until it has reached its state, shows its progress, and survives a lost connection."""

from __future__ import annotations

import uuid

from ...module_utils._errors import FleetError
from ...module_utils._host.progress import Deadline
from .._ansible.follower import FollowingAction
from .._ansible.keepalive import RECONNECT_TIMEOUT
from .._records import Result
from .node_backup import describe

STALL_TIMEOUT = 1800
SHORT_STATES = ("inspected", "predicted", "reviewed")
"""They need no detached job."""
RESUMPTIONS = 2
"""How often a killed job is resumed, as after a reboot: its node may be down."""


class RestoreAction(FollowingAction):
    module = "dbfleet.upgrade.node_restore"
    label = "restore"
    disconnect_note = "the service may stay stopped until this run or the next finishes the restore"

    def _run(self) -> Result:
        arguments = self.task.args
        if self.task.check_mode or arguments.get("state", "inspected") in SHORT_STATES:
            return self._call(self.module, dict(arguments))
        self._run_id = uuid.uuid4().hex
        self._resumptions = 0
        total = None if arguments.get("timeout") is None else int(arguments["timeout"])
        self._deadline = Deadline(int(arguments.get("stall_timeout", STALL_TIMEOUT)), self.clock, total)
        return self._follow(float(arguments.get("reconnect_timeout", RECONNECT_TIMEOUT)), self._deadline)

    def _poll(self, reconnecting: bool) -> Result:
        return self._call(self.module, {**self.task.args, "run": self._run_id})

    def _observe(self, result: Result) -> bool:
        if result.get("reason") == "killed" and self._resumptions < RESUMPTIONS:
            self._resumptions += 1
            self._run_id = uuid.uuid4().hex
            self._deadline.reset_counters()
            self._print("its process was killed; resuming")
            return True
        if result.get("finished", True):
            return False
        progress = result["progress"]
        self._deadline.observe(progress["steps"], progress["mebibytes"])
        self._show(describe(progress))
        return True

    def _timed_out(self, result: Result) -> Result:
        problem = f"The restore has not finished after {self._deadline.describe()} ({self.status})"
        error = FleetError(problem, remedy="check the node and the mount of the backup, and repeat the restore")
        return {"failed": True, "reason": "stalled", **error.fields()}
