# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Runs a polling action against a scripted module."""

from __future__ import annotations

import re
from unittest.mock import Mock, patch

from ansible.playbook.task import Task

from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._ansible import follower


def run_action(
    action_class, args, call, lines, clock=lambda: 0.0, sleep=lambda _: None, reset=None, alive=lambda: True
):
    """Return the task's result. call receives the module's arguments, and lines the output without host and label."""
    task = Task()
    task.args, task.check_mode, task.async_val = args, False, 0
    connection = Mock(transport="ssh", reset=reset or Mock())
    action = action_class(task, connection, None, None, Mock(), None)
    action.clock, action.sleep = clock, sleep
    if call:
        action._call = lambda _module, arguments: dict(call(arguments))

    def display(line):
        assert line.startswith(f"db1  {action.label}: ")
        lines.append(line.partition(": ")[2])

    with patch.object(follower, "playbook_alive", alive), patch.object(follower.console, "show", display):
        return action.run(None, {"inventory_hostname": "db1"})


def with_sudo_login(command):
    """Return the arguments with which sudo -i runs a command: it escapes all but letters, digits, _, - and $."""
    words = [re.sub(r"[^\w$-]", lambda match: "\\" + match[0], word) for word in ("/bin/sh", "-c", command)]
    return ["bash", "-c", " ".join(words)]
