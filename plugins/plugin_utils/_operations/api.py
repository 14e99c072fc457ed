# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Runs an operation that needs only an API: in the step's process if possible, as the API modules do."""

from __future__ import annotations

from ...module_utils._operations import cloudant_security_sync, http_info, influxdb_fingerprint
from .._ansible.action import Action
from .._ansible.bundles import PREFIX
from .._ansible.in_process import can_run_in_process, execute, routed
from .._records import Result

OPERATIONS = {
    "cloudant_security_sync": cloudant_security_sync,
    "http_info": http_info,
    "influxdb_fingerprint": influxdb_fingerprint,
}


class ApiOperationAction(Action):
    def _run(self) -> Result:
        in_process = can_run_in_process(self, self.task_vars)
        with routed(self, self.task_vars, in_process):
            if not in_process:
                return self._call(self.task.action, self.task.args)
            operation = OPERATIONS[self.task.action.removeprefix(PREFIX)]
            return execute(operation, self.task.args, self.task.check_mode)
