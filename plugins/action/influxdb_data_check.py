# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Calls a module that reads all shards until it has finished, shows its progress, and survives a lost connection."""

from __future__ import annotations

import time
from collections.abc import Callable
from typing import Any

from ansible.utils.display import Display

from ansible_collections.dbfleet.upgrade.plugins.action.influxdb_migrate_data import format_progress
from ansible_collections.dbfleet.upgrade.plugins.module_utils._host.progress import speed
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._follower import (
    Answer,
    FollowingAction,
    Reconnecting,
    playbook_alive,
)
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._skipped_alias import with_alias


class ActionModule(FollowingAction):
    module = "dbfleet.upgrade.influxdb_data_check"
    label = "data check"

    def run(self, tmp: str | None = None, task_vars: dict[str, Any] | None = None) -> Answer:
        result: Answer = super().run(tmp, task_vars)
        host = self._task.delegate_to or (task_vars or {}).get("inventory_hostname", "")

        def call(arguments: Answer) -> Answer:
            return self._execute_module(self.module, {**self._task.args, **arguments}, task_vars=task_vars)

        def say(text: str) -> None:
            Display().display(f"{host}  {self.label}: {text}")

        patience = float(self._task.args.get("reconnect_timeout", 300))
        result.update(Resumer(self._reset, say, playbook_alive, patience, time.monotonic, time.sleep).complete(call))
        return with_alias(result, self._task)


class Resumer(Reconnecting):
    """Passes the state that each call returns to the next. A call that is cut off is repeated."""

    disconnect_note = "reading pauses"

    def complete(self, call: Callable[[Answer], Answer]) -> Answer:
        """Return the result of the last call."""
        self._call = call
        self._arguments: Answer = {}
        begun = self.clock()
        while True:
            answer = self._call_with_reconnect()
            progress = answer.get("progress", {})
            if progress.get("shards_total"):
                rate = speed(0, progress["bytes_done"], progress["bytes_total"], self.clock() - begun)
                self.say(format_progress({**progress, **rate}))
            if "resume" not in answer:
                return answer
            self._arguments = {"resume": answer["resume"]}

    def _call_module(self, _was_lost: bool) -> Answer:
        return self._call(self._arguments)
