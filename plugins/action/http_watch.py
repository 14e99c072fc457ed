# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Passes the SSH routes and the process id of ansible-playbook to the module, whose watch ends with that process."""

from __future__ import annotations

from ..plugin_utils._ansible.action import Action
from ..plugin_utils._ansible.in_process import routed
from ..plugin_utils._ansible.processes import playbook_pid
from ..plugin_utils._records import Result


class ActionModule(Action):
    def _run(self) -> Result:
        with routed(self, self.task_vars, in_process=False):
            return self._call("dbfleet.upgrade.http_watch", {"driver": playbook_pid(), **self.task.args})
