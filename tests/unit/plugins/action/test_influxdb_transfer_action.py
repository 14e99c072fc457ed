# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

from typing import Any
from unittest.mock import Mock

import pytest
from ansible.errors import AnsibleConnectionFailure
from ansible.plugins.action import ActionBase

from ansible_collections.dbfleet.upgrade.plugins.action import (
    influxdb_compare,
    influxdb_migrate_data,
    influxdb_transfer,
)
from ansible_collections.dbfleet.upgrade.plugins.module_utils._host.progress import Deadline
from ansible_collections.dbfleet.upgrade.tests.unit.plugins.action.scripted import run_action


def answer(done: int, **more: Any) -> dict[str, Any]:
    progress = {
        "shards_total": 2,
        "shards_done": done,
        "bytes_total": 2048,
        "bytes_before": 0,
        "bytes_done": done * 1024,
    }
    return {"changed": True, "started": True, "progress": progress, "seconds": 20.0, **more}


def follow(answers: list[Any], limit: float) -> tuple[dict[str, Any], list[str], list[tuple[float, bool]]]:
    time, said, asked = [0.0], [], []

    def call(arguments: dict[str, Any]) -> dict[str, Any]:
        asked.append((arguments["limit"], arguments["begin"]))
        found = answers.pop(0)
        if isinstance(found, Exception):
            raise found
        time[0] += arguments["limit"]
        return found

    def sleep(seconds: float) -> None:
        time[0] += seconds

    args = {"data_nodes": [{"host": "data1"}], "limit": limit}
    return run_action(influxdb_transfer.ActionModule, args, call, said, lambda: time[0], sleep), said, asked


def test_a_transfer_is_followed_over_a_lost_connection() -> None:
    late = answer(1, failed=True, reason="limit", msg="After 20 seconds")
    result, said, asked = follow([late, AnsibleConnectionFailure("lost"), answer(2, stored_values=5)], 3600.0)
    assert (result["stored_values"], result["changed"], result["started"]) == (5, True, True)
    assert [begin for _limit, begin in asked] == [True, False, False]
    assert said == [
        "1/2 shards, 1.0 of 2.0 KiB, 146 B/s, about 7 s left",
        "the connection is lost; a transfer or comparison that has started continues on the node; trying to reach the node again",
        "the node can be reached again",
        "2/2 shards, 2.0 of 2.0 KiB",
    ]


def test_the_limit_is_that_of_the_whole() -> None:
    late = answer(1, failed=True, reason="limit", msg="After 20 seconds")
    result, _said, _asked = follow([dict(late), dict(late)], 14.0)
    assert (
        result["msg"].startswith("After 14 seconds 1 of 2 shards are done")
        and "continues the transfer" in result["msg"]
    )


def test_a_late_comparison_does_not_promise_that_a_new_run_joins_it() -> None:
    late = answer(1, failed=True, reason="limit", msg="After 20 seconds")
    seconds = iter(range(0, 1000, 7))
    args = {"data_nodes": [{"host": "data1"}], "limit": 14.0}
    result = run_action(influxdb_compare.ActionModule, args, lambda _arguments: dict(late), [], lambda: next(seconds))
    assert "run again, which restarts the comparison" in result["msg"]


@pytest.mark.parametrize(
    ("plugin", "args", "start_option"),
    [
        (influxdb_migrate_data, {}, "start"),
        (influxdb_transfer, {"data_nodes": [{"host": "data1"}]}, "begin"),
        (influxdb_compare, {"data_nodes": [{"host": "data1"}]}, "begin"),
    ],
)
def test_each_action_calls_its_own_module_with_its_own_options(plugin, args, start_option, monkeypatch):
    monkeypatch.setattr(ActionBase, "run", lambda *_args: {})
    action = plugin.ActionModule.__new__(plugin.ActionModule)
    action._task = Mock(args={**args, "limit": 0})
    action._execute_module = Mock(return_value={"failed": True, "reason": "credentials", "msg": "refused"})
    assert action.run(None, {})["reason"] == "credentials"
    action._execute_module.assert_called_once_with(
        module_name="dbfleet.upgrade." + plugin.__name__.rpartition(".")[2],
        module_args={**args, "limit": 0, start_option: True},
        task_vars={},
    )


@pytest.mark.parametrize(
    ("args", "words"),
    [({}, "After 86400 seconds without progress, 1 of 2"), ({"limit": 86400}, "After 86400 seconds 1 of 2")],
)
def test_only_an_explicit_limit_is_a_total(args, words, monkeypatch):
    monkeypatch.setattr(ActionBase, "run", lambda *_args: {})
    monkeypatch.setattr(Deadline, "left", lambda _self: 0.0)
    action = influxdb_transfer.ActionModule.__new__(influxdb_transfer.ActionModule)
    action._task = Mock(args={"data_nodes": [{"host": "data1"}], **args})
    action._execute_module = Mock(return_value=answer(1, failed=True, reason="limit"))
    assert action.run(None, {})["msg"].startswith(words)
