# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Polls a transfer until it ends, prints its progress, and reconnects after a lost connection."""

from __future__ import annotations

from typing import Any

from ansible.utils.display import Display

from ansible_collections.dbfleet.upgrade.plugins.action.influxdb_migrate_data import Follower
from ansible_collections.dbfleet.upgrade.plugins.module_utils._errors import FleetError
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb_transfer.call import too_late
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb_transfer.transfer import OPTIONS
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._follower import Answer, FollowingAction, playbook_alive


class ActionModule(FollowingAction):
    module = "dbfleet.upgrade.influxdb_transfer"
    label = "transfer"
    spec = OPTIONS

    def run(self, tmp: str | None = None, task_vars: dict[str, Any] | None = None) -> Answer:
        result: Answer = super().run(tmp, task_vars)
        _validation, options = self.validate_argument_spec(argument_spec=self.spec)

        def ask(limit: float, begin: bool) -> Answer:
            # What the user wrote, and not options: the paths in these are the controller's.
            asked = dict(self._task.args, limit=limit, begin=begin)
            answer: Answer = self._execute_module(module_name=self.module, module_args=asked, task_vars=task_vars)
            return answer

        def say(text: str) -> None:
            if not self._task.check_mode:
                Display().display(f"{(task_vars or {}).get('inventory_hostname', '')}  {self.label}: {text}")

        follower = TransferFollower(
            ask=ask,
            reset=self._reset,
            say=say,
            driven=playbook_alive,
            start=options["begin"],
            limit=options["limit"],
            reconnect_timeout=options["reconnect_timeout"],
        )
        result.update(follower.follow())
        return result


class TransferFollower(Follower):
    """Only the first call starts the job."""

    goes_on = "a transfer or comparison that has started continues on the node"

    def _timed_out(self, progress: Answer) -> FleetError:
        return too_late(self.limit, progress)
