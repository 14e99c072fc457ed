# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""A callback that adds each module that is sent to a node to the file of run_log."""

from __future__ import annotations

import json
import os
from typing import Any

from ansible.plugins.action import ActionBase
from ansible.plugins.callback import CallbackBase

DOCUMENTATION = r"""
name: module_log
type: aggregate
short_description: Log the modules that are sent to nodes
description: Appends the name and the size of each payload to E(DBFLEET_RUN_LOG).
"""

_configure_module = ActionBase._configure_module
_requests_of_task: list[str] = []
"""Each task runs in a process of its own."""


def _is_repeated(action: ActionBase, module_name: str, module_args: dict[str, Any]) -> bool:
    """Return whether the task has just sent the same request to the same host, as a poll does."""
    request = repr((action._task.delegate_to, module_name, module_args))
    is_repeated = _requests_of_task[-1:] == [request]
    _requests_of_task.append(request)
    return is_repeated


def _configure_and_log(action: ActionBase, module_name: str, module_args: dict[str, Any], task_vars: Any) -> Any:
    configured = _configure_module(action, module_name, module_args, task_vars)
    # Before ansible-core 2.19, the result is style, shebang, payload and path.
    payload = configured[0].b_module_data if len(configured) == 2 else configured[2]
    calls = json.loads(module_args.get("calls", "[]"))
    entry = {
        "event": "module",
        "name": module_name.rpartition(".")[2],
        "node": task_vars["inventory_hostname"],
        "calls": [call["module"] for call in calls],
        "is_continuation": any(call["arguments"].get("resume") for call in calls),
        "is_repeated": _is_repeated(action, module_name, module_args),
        "bytes": len(payload),
    }
    with open(os.environ["DBFLEET_RUN_LOG"], "a", encoding="utf-8") as log:
        log.write(json.dumps(entry) + "\n")
    return configured


class CallbackModule(CallbackBase):
    CALLBACK_VERSION = 2.0
    CALLBACK_TYPE = "aggregate"
    CALLBACK_NAME = "module_log"
    CALLBACK_NEEDS_ENABLED = True

    def __init__(self, *arguments: Any, **options: Any) -> None:
        super().__init__(*arguments, **options)
        ActionBase._configure_module = _configure_and_log  # no event shows the modules of a step
