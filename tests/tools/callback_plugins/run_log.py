# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""A callback that tells the fault tests how far a run is. tests/faults/runs.py reads its lines of JSON.

A task is named after its step or its module, never after its title.
"""

import json
import os

from ansible.plugins.callback import CallbackBase

FACTS = ("cleanup_survey", "cleanup_result", "influxdb_rehearse_report", "__influxdb_rebalance_result")
"""The results of the playbooks that write no report.json."""


def _write(**entry):
    with open(os.environ["DBFLEET_RUN_LOG"], "a", encoding="utf-8") as log:
        log.write(json.dumps(entry, default=str) + "\n")


def _unpack(result):
    if hasattr(result, "result"):  # from ansible-core 2.19
        return result.host, result.task, result.result
    return result._host, result._task, result._result


class CallbackModule(CallbackBase):
    CALLBACK_VERSION = 2.0
    CALLBACK_TYPE = "aggregate"
    CALLBACK_NAME = "run_log"
    CALLBACK_NEEDS_ENABLED = True

    def __init__(self, *arguments, **options):
        super().__init__(*arguments, **options)
        self._names = {}  # by the task's id, because a step's result claims to be one of set_fact

    def v2_playbook_on_task_start(self, task, is_conditional):
        _write(event="task")

    def v2_runner_on_start(self, host, task):
        name = task.action.rpartition(".")[2]
        if "step" in task.args:
            name = task.args["step"]
        self._names[task._uuid] = name
        _write(event="started", name=name, node=host.name)

    def v2_runner_on_ok(self, result):
        self._write_result("ok", result)

    def v2_runner_on_failed(self, result, ignore_errors=False):
        self._write_result("failed", result)

    def _write_result(self, event, result):
        host, task, values = _unpack(result)
        all_facts = values.get("ansible_facts") or {}
        facts = {name: all_facts[name] for name in FACTS if name in all_facts}
        _write(event=event, name=self._names.get(task._uuid), node=host.name, msg=values.get("msg", ""), facts=facts)

    def v2_playbook_on_stats(self, stats):
        recap = {host: stats.summarize(host) for host in stats.processed}
        _write(event="ended", recap=recap, artifacts=stats.custom.get("_run", {}))
