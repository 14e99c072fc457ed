# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Polls node_swap until the swap finishes, and reconnects after a lost connection."""

from __future__ import annotations

import uuid

from ...module_utils._host.progress import Deadline
from .._ansible.follower import FollowingAction, crashed
from .._ansible.keepalive import RECONNECT_TIMEOUT
from .._records import Result

STALL_TIMEOUT = 3600

ROLL_FORWARD_PREFIX = "redo_"
"""Begins the steps that return to the new version after a failed rollback."""
STEPS = {
    "look": "inspecting the node",
    "verify": "verifying the staged package",
    "fresh": "comparing the metastore with its backup",
    "keep_files": "backing up files",
    "install": "installing the package",
    "place_files": "installing the configuration files",
    "service": "restoring the service's unit and ownership",
    "reload": "reloading the service manager",
    "snapshot": "preparing the snapshot",
    "take_snapshot": "completing the snapshot",
    "restore": "finishing an interrupted restore",
    "undo_restore": "restoring the snapshot",
    "stop": "stopping the service",
    "copy_ahead": "backing up unchanged files",
    "copy_keep": "backing up the stopped service's files",
    "shards": "converting shards",
    "metastore": "restoring the metastore",
    "start": "starting the service",
    "ready": "waiting until the service responds",
    "stay": "checking that it stays up",
    "undo_stop": "rollback: stopping the service",
    "undo_files": "rollback: restoring files",
    "undo_shards": "rollback: restoring converted shards",
    "undo_metastore": "rollback: moving away shards that the old version does not know",
    "undo_keep": "rollback: restoring the backup",
    "undo_install": "rollback: installing the old package",
    "undo_service": "rollback: restoring the service's unit and ownership",
    "undo_reload": "rollback: reloading the service manager",
    "undo_left": "rollback: moving away what the new version added",
    "undo_start": "rollback: starting the service",
    "undo_ready": "rollback: waiting until the service responds",
    "undo_stay": "rollback: checking that it stays up",
}
OUTCOMES = {
    "swapped": "the new version serves",
    "restored": "the old version serves again",
    "stopped": "the server is stopped",
    "restarted": "the server runs again",
    "failed": "failed",
}


class SwapAction(FollowingAction):
    module = "dbfleet.upgrade.node_swap"
    label = "version change"
    disconnect_note = "a change that has begun continues by itself"

    def _run(self) -> Result:
        """Return the swap's result, with the seconds for which the node could not be reached."""
        arguments = dict(self.task.args)
        self._arguments = arguments
        if arguments.get("state") in ("stopped", "restarted"):
            self.label = "restart"
        if self.task.check_mode or arguments.get("state") in ("prepared", "cleared"):  # no swap to follow
            return self._call(self.module, arguments)
        arguments.setdefault("run", uuid.uuid4().hex)
        total = None if arguments.get("timeout") is None else int(arguments["timeout"])
        stall_timeout = int(arguments.get("stall_timeout", STALL_TIMEOUT))
        self._deadline = Deadline(stall_timeout, self.clock, total)
        self._step = ""
        self._is_running = False
        reconnect_timeout = int(arguments.get("reconnect_timeout", RECONNECT_TIMEOUT))
        result = self._follow(reconnect_timeout, self._deadline)
        return dict(result, disconnected=round(self.disconnected, 1))

    def _poll(self, reconnecting: bool) -> Result:
        arguments = self._arguments
        if reconnecting:
            arguments = dict(arguments, wait=0)
        if self._is_running:
            polled = self._call_poll("swap_poll", arguments, ("state_dir", "id", "run", "wait"))
            if not polled.get("needs_module"):
                return polled
        result = self._call(self.module, arguments)
        self._arguments["run"] = result.get("run", self._arguments["run"])
        return result

    def _observe(self, result: Result) -> bool:
        is_running = not result.get("finished", True)
        self._is_running = is_running
        if is_running or crashed(result):
            self._show_step(result.get("step", ""))
            self._deadline.observe(result.get("progress", 0))
        elif result.get("outcome") in OUTCOMES:
            # Without the downtime: the swap knows only its own part of it.
            self._print(OUTCOMES[result["outcome"]])
        return is_running

    def _show_step(self, step: str) -> None:
        """Show a step when it begins. All steps of the return to the new version share one line."""
        if not step or step == self._step:
            return
        if self._step.startswith(ROLL_FORWARD_PREFIX):
            return
        self._step = step
        if step.startswith(ROLL_FORWARD_PREFIX):
            self._show("the rollback failed: returning to the new version")
        else:
            self._show(STEPS.get(step, step))

    def _timed_out(self, result: Result) -> Result:
        step = STEPS.get(result.get("step", ""), "an unknown step")
        message = (
            f"The {self.label} has not finished after {self._deadline.describe()}; current step: {step}. It continues on the node. "
            "What to do: call again with the same id and state to keep waiting."
        )
        return dict(result, failed=True, msg=message)
