# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Polls node_swap until the swap finishes, and reconnects after a lost connection."""

from __future__ import annotations

import time
import uuid
from collections.abc import Callable
from typing import Any

from ansible.module_utils.parsing.convert_bool import boolean
from ansible.utils.display import Display

from ansible_collections.dbfleet.upgrade.plugins.module_utils._host.progress import Deadline
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._follower import (
    BROKEN_LIMIT,
    PAUSES,
    Answer,
    FollowingAction,
    Reconnecting,
    playbook_alive,
)

MODULE = "dbfleet.upgrade.node_swap"
STALL_TIMEOUT = 3600
RECONNECT_TIMEOUT = 300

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
    "unchanged": "nothing to do",
    "failed": "failed",
}


class ActionModule(FollowingAction):
    def run(self, tmp: str | None = None, task_vars: dict[str, Any] | None = None) -> Answer:
        result: Answer = super().run(tmp, task_vars)
        arguments = dict(self._task.args)
        if self._task.check_mode or arguments.get("state") == "prepared":  # no swap to follow
            result.update(self._execute_module(module_name=MODULE, module_args=arguments, task_vars=task_vars))
            return result
        arguments.setdefault("run", uuid.uuid4().hex)

        def ask(at_once: bool) -> Answer:
            asked = dict(arguments, wait=0) if at_once else arguments
            answer: Answer = self._execute_module(module_name=MODULE, module_args=asked, task_vars=task_vars)
            arguments["run"] = answer.get("run", arguments["run"])
            return answer

        name = (task_vars or {}).get("inventory_hostname", "")
        total = None if arguments.get("timeout") is None else int(arguments["timeout"])
        follower = Follower(
            ask=ask,
            reset=self._reset,
            say=lambda text: Display().display(f"{name}  swap: {text}"),
            driven=playbook_alive,
            deadline=Deadline(self._number("stall_timeout", STALL_TIMEOUT), time.monotonic, total),
            reconnect_timeout=float(self._number("reconnect_timeout", RECONNECT_TIMEOUT)),
        )
        follower.shows_downtime = boolean(self._task.args.get("serving", True), strict=False)
        result.update(follower.follow())
        return result

    def _number(self, option: str, default: int) -> int:
        return int(self._task.args.get(option, default))


class Follower(Reconnecting):
    """Polls the swap and reports each step through say. ask(True) returns without waiting.

    Polling stops once driven() is false: a worker can outlive a killed ansible-playbook, and must not resume a swap during a recovery.
    """

    disconnect_note = "a swap that has begun continues by itself"
    shows_downtime = True
    """False if the service was down before the swap, which then knows only a part of the downtime."""

    def __init__(
        self,
        ask: Callable[[bool], Answer],
        reset: Callable[[], None],
        say: Callable[[str], None],
        driven: Callable[[], bool],
        deadline: Deadline,
        reconnect_timeout: float,
        clock: Callable[[], float] = time.monotonic,
        sleep: Callable[[float], None] = time.sleep,
    ) -> None:
        super().__init__(reset, say, driven, reconnect_timeout, clock, sleep)
        self.ask = ask
        self.deadline = deadline
        self.shown = ""

    def follow(self) -> Answer:
        broken = 0
        while True:
            begun = self.clock()
            result = self._call_with_reconnect()
            broken = broken + 1 if "module_stdout" in result else 0
            if result.get("finished", not 0 < broken < BROKEN_LIMIT):
                return self._end(result)
            self._show(result.get("step", ""))
            self.deadline.observe(result.get("progress", 0))
            if not self.deadline.left():
                return self._timed_out(result)
            # An early response means that a process was killed on the node; do not race with whatever killed it.
            self.sleep(max(0.0, PAUSES[0] - (self.clock() - begun)))

    def _show(self, step: str) -> None:
        if step and step != self.shown and not self.shown.startswith("redo_"):
            self.shown = step
            self.show(
                "the rollback failed: returning to the new version"
                if step.startswith("redo_")
                else STEPS.get(step, step)
            )

    def _end(self, result: Answer) -> Answer:
        outcome = result.get("outcome", "")
        if outcome in OUTCOMES:
            downtime = result.get("downtime") if self.shows_downtime else None
            self.say(OUTCOMES[outcome] + (f", it was down for {downtime:.2f} s" if downtime else ""))
        return dict(result, disconnected=round(self.disconnected, 1))

    def _timed_out(self, result: Answer) -> Answer:
        step = STEPS.get(result.get("step", ""), "an unknown step")
        message = (
            f"The swap has not finished after {self.deadline.describe()}; current step: {step}. It continues on the node. "
            "What to do: call again with the same id and state to keep waiting."
        )
        return dict(result, failed=True, msg=message, disconnected=round(self.disconnected, 1))

    def _call_module(self, was_lost: bool) -> Answer:
        return self.ask(was_lost)
