# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Selecting and checking the load balancers to drain."""

from __future__ import annotations

from typing import Any

import pytest

from ansible_collections.dbfleet.upgrade.plugins.module_utils._errors import FleetError
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._products.influxdb_enterprise import balancers

LB1 = {"stats_url": "http://lb1/stats", "stats_password": "secret", "backend": "influxdb"}
LB2 = {**LB1, "stats_url": "http://lb2/stats"}
OUT_OF_LB1 = [{"stats_url": "http://lb1/stats", "backend": "influxdb"}]
NODE: dict[str, Any] = {"out": [], "resume": None}


def look(balancer: dict[str, str], out: bool = False, others_up: tuple[str, ...] = ("data2",)) -> dict[str, Any]:
    return {"item": balancer, "server": {"name": "data1", "out": out}, "others_up": list(others_up)}


@pytest.mark.parametrize(
    ("reason", "expected"),
    [
        ("denied", "balancer-read-only"),
        ("match", "balancer-server"),
        ("backend", "balancer-server"),
        ("credentials", "balancer-unreachable"),
        ("unreachable", "balancer-unreachable"),
    ],
)
def test_a_balancer_that_refuses_is_an_error(reason: str, expected: str) -> None:
    refused = {"item": LB1, "reason": reason, **FleetError("It refuses", "more", "mend it").fields()}
    [found] = balancers.balancer_findings([refused, look(LB2)])
    assert found == {"id": expected, "severity": "error", "message": "It refuses. Expected: more", "remedy": "mend it"}


def test_a_task_that_failed_otherwise_is_an_error_too() -> None:
    [found] = balancers.balancer_findings([{"item": LB1, "msg": "No python"}])
    assert (found["id"], found["message"]) == ("balancer-unreachable", "No python")
    assert found["remedy"]


def test_the_only_server_that_is_up_is_needed() -> None:
    [found] = balancers.balancer_findings([look(LB1, others_up=())])
    assert (found["id"], found["severity"]) == ("balancer-last-server", "blocker")
    assert "http://lb1/stats" in found["message"] and "secret" not in str(found)
    assert balancers.balancer_findings([look(LB1, out=True, others_up=())]) == []


@pytest.mark.parametrize("away", [{"out": OUT_OF_LB1}, {"resume": {"id": "influxdb_cluster-1.1.2-1.2.0"}}])
def test_another_server_may_come_back_first(away: dict[str, Any]) -> None:
    assert balancers.balancer_findings([look(LB1, others_up=())], [NODE, {**NODE, **away}]) == []
    assert len(balancers.balancer_findings([look(LB1, others_up=())], [NODE])) == 1


def test_a_node_is_drained_where_it_is_enabled_and_not_the_last_server() -> None:
    assert balancers.with_drain_list(NODE, [look(LB1), look(LB2, out=True)])["out"] == OUT_OF_LB1
    assert balancers.with_drain_list(NODE, [look(LB1, others_up=())])["out"] == []


def test_the_drain_list_of_an_interrupted_run_is_kept() -> None:
    node = {**NODE, "out": OUT_OF_LB1}
    assert balancers.with_drain_list(node, [look(LB1, out=True)])["out"] == OUT_OF_LB1
    assert balancers.with_drain_list(node, [look(LB1)])["out"] == OUT_OF_LB1
    assert balancers.drained_in([LB1, LB2], node) == [LB1]
