# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Passes the SSH routes and the process id of ansible-playbook to the operation, whose watch ends with that process."""

from __future__ import annotations

from .._ansible.action import Action
from .._ansible.in_process import routed
from .._ansible.processes import playbook_pid
from .._records import Result


class WatchAction(Action):
    def _run(self) -> Result:
        with routed(self, self.task_vars, in_process=False):
            return self._call("dbfleet.upgrade.http_watch", {"driver": playbook_pid(), **self.task.args})
