# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Calls influxdb_trial until the trial has ended, shows its progress, and survives a lost connection."""

from __future__ import annotations

import time
from typing import Any

from ansible.utils.display import Display

from ansible_collections.dbfleet.upgrade.plugins.action.influxdb_data_check import Resumer
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._follower import Answer, FollowingAction, playbook_alive


class ActionModule(FollowingAction):
    def run(self, tmp: str | None = None, task_vars: dict[str, Any] | None = None) -> Answer:
        result: Answer = super().run(tmp, task_vars)

        def say(text: str) -> None:
            Display().display(f"{(task_vars or {}).get('inventory_hostname', '')}  trial: {text}")

        def call(arguments: Answer) -> Answer:
            options = {**self._task.args, **arguments}
            answer: Answer = self._execute_module("dbfleet.upgrade.influxdb_trial", options, task_vars=task_vars)
            progress = answer.pop("progress", None)
            if "resume" in answer:
                follower.show(
                    answer["phase"] + (", {shards_done}/{shards_total} shards".format(**progress) if progress else "")
                )
            return answer

        patience = float(self._task.args.get("reconnect_timeout", 300))
        follower = TrialFollower(self._reset, say, playbook_alive, patience, time.monotonic, time.sleep)
        return {**result, **follower.complete(call)}


class TrialFollower(Resumer):
    disconnect_note = "the trial removes itself after the reconnect timeout"
