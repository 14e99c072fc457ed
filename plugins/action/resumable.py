# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The action of the node's modules that are tasks of a change, so that they can be set aside like its steps.

Modules that run on a peer have it too, for that host's login: see _ansible/delegation.py.
"""

from __future__ import annotations

from functools import partial
from typing import Any

from ansible.errors import AnsibleActionFail

from ..plugin_utils._ansible.action import Base
from ..plugin_utils._ansible.module_action import ModuleAction
from ..plugin_utils._ansible.processes import playbook_alive
from ..plugin_utils._ansible.secret_arguments import secret_arguments
from ..plugin_utils._batches import resumable
from ..plugin_utils._records import Result


class ActionModule(Base, ModuleAction):
    def run(self, tmp: str | None = None, task_vars: dict[str, Any] | None = None) -> Result:
        # A worker outlives a killed playbook, and would continue its loop during a recovery.
        if not playbook_alive():
            raise AnsibleActionFail("ansible-playbook has exited")
        with secret_arguments(self, task_vars or {}):
            return resumable.run_module(self.task.name, task_vars or {}, partial(super().run, tmp, task_vars))
