# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Appends the result of each task that ran to the file DBFLEET_TASK_RESULTS, as a line of JSON."""

from __future__ import annotations

import json
import os

from ansible.plugins.callback import CallbackBase


class CallbackModule(CallbackBase):
    CALLBACK_VERSION = 2.0
    CALLBACK_TYPE = "aggregate"
    CALLBACK_NAME = "task_results"
    CALLBACK_NEEDS_ENABLED = True

    def v2_runner_on_ok(self, result):
        # These attributes are public from ansible-core 2.19 on.
        if hasattr(result, "task"):
            task, returned = result.task, result.result
        else:
            task, returned = result._task, result._result
        with open(os.environ["DBFLEET_TASK_RESULTS"], "a", encoding="utf-8") as stream:
            print(json.dumps({"module": task.action, "result": dict(returned)}, default=str), file=stream)

    def v2_runner_on_failed(self, result, ignore_errors=False):
        self.v2_runner_on_ok(result)
