# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Calls influxdb_trial until the trial has ended, shows its progress, and survives a lost connection."""

from __future__ import annotations

from ..plugin_utils._ansible.follower import ResumingAction
from ..plugin_utils._records import Result


class ActionModule(ResumingAction):
    module = "dbfleet.upgrade.influxdb_trial"
    label = "trial"
    disconnect_note = "the trial removes itself after the reconnect timeout"

    def _run(self) -> Result:
        return self._resume({})

    def _poll(self, reconnecting: bool) -> Result:
        if self.is_resuming and self.bundled_call and "interval" in self.task.args:
            polled = self._call_poll("trial_poll", self.task.args, ("state_dir", "run_id", "interval"))
            if not polled.get("needs_module"):
                return polled
        return super()._poll(reconnecting)

    def _observe(self, result: Result) -> bool:
        progress = result.pop("progress", None)
        if "resume" not in result:
            return False
        status = result["phase"]
        if progress:
            status += ", {shards_done}/{shards_total} shards".format(**progress)
        self._show(status)
        return True
