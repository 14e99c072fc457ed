# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The action of the node's modules that are tasks of a change, so that they can be set aside like its steps.

Modules that run on a peer have it too, for that host's login: see _ansible/delegation.py.
"""

from __future__ import annotations

from contextlib import AbstractContextManager, nullcontext
from functools import partial
from typing import Any

from ansible.errors import AnsibleActionFail

from ..plugin_utils._ansible.action import Base
from ..plugin_utils._ansible.in_process import routed
from ..plugin_utils._ansible.module_action import ModuleAction
from ..plugin_utils._ansible.processes import playbook_alive
from ..plugin_utils._ansible.secret_arguments import secret_arguments
from ..plugin_utils._batches import resumable
from ..plugin_utils._records import Result

API_MODULES = ("influxdb_legacy_info", "influxdb_shard_space", "influxdb_shard_space_info")
"""A user's task may run these on the controller, where they need the SSH routes."""


class ActionModule(Base, ModuleAction):
    def run(self, tmp: str | None = None, task_vars: dict[str, Any] | None = None) -> Result:
        # A worker outlives a killed playbook, and would continue its loop during a recovery.
        if not playbook_alive():
            raise AnsibleActionFail("ansible-playbook has exited")
        with secret_arguments(self, task_vars or {}), self._routes(task_vars or {}):
            return resumable.run_module(self.task.name, task_vars or {}, partial(super().run, tmp, task_vars))

    def _routes(self, task_vars: dict[str, Any]) -> AbstractContextManager[None]:
        if self.task.action.rpartition(".")[2] in API_MODULES:
            return routed(self, task_vars, in_process=False)
        return nullcontext()
