# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Passes the SSH routes and the process id of ansible-playbook to the module, whose watch ends with that process."""

from __future__ import annotations

import multiprocessing
import os
from typing import Any

from ansible.plugins.action import ActionBase

from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._in_process import routed

MODULE = "dbfleet.upgrade.http_watch"


class ActionModule(ActionBase):
    def run(self, tmp: str | None = None, task_vars: dict[str, Any] | None = None) -> dict[str, Any]:
        result: dict[str, Any] = super().run(tmp, task_vars)
        arguments = {"driver": playbook_pid(), **self._task.args}
        with routed(self, task_vars or {}, in_process=False):
            result.update(self._execute_module(module_name=MODULE, module_args=arguments, task_vars=task_vars))
        return result


def playbook_pid() -> int:
    """Return the PID of ansible-playbook, which forked this worker."""
    parent = multiprocessing.parent_process()
    return os.getpid() if parent is None else parent.pid or os.getppid()
