# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""All nodes run the new version, and no stored or acknowledged point is lost."""

from __future__ import annotations

import pytest
from conftest import noted
from holdings import Influx, holdings
from testinfra.host import Host

METAS, DATA = ["meta1", "meta2", "meta3"], ["data1", "data2"]


def test_service_runs_the_new_version(host: Host, name: str) -> None:
    service = host.service("influxdb-meta" if name in METAS else "influxdb")
    assert service.is_enabled
    assert service.is_running
    assert host.package("influxdb-meta" if name in METAS else "influxdb-data").version == "1.8.11-c1.2.0"


def test_every_data_node_keeps_its_data(host: Host, name: str) -> None:
    if name not in DATA:
        pytest.skip("only for data nodes")
    before = noted(f"holdings-{name}.json")
    now = holdings(Influx(host.ansible.get_variables()["ansible_host"]))
    assert sum(count for held in before["points"].values() for count, _digest in held.values()) == 3000
    assert {policy: now["points"][policy] for policy in before["points"]} == before["points"]
    assert [now[part] for part in ("users", "grants")] == [before[part] for part in ("users", "grants")]


def test_clients_lost_nothing() -> None:
    seen = noted("clients.json")
    assert min(seen["writes"]) > 100
    assert seen["lost"] == [0, 0, 0, 0]


def test_clients_of_the_balancer_were_always_served() -> None:
    assert noted("clients.json")["outages"] == []


def test_meta_nodes_went_first_and_their_leader_last() -> None:
    report = noted("report-upgrade/report.json")
    assert report["ok"] is True
    order = [node["name"] for node in sorted(report["nodes"], key=lambda node: node["wave"])]
    assert (sorted(order[:3]), order[3:]) == (METAS, DATA)
    assert {node["name"]: node["data"] for node in report["nodes"]} == dict.fromkeys([*METAS, *DATA], "same")


def test_second_run_changed_nothing(effects: list[str], effects_before: list[str]) -> None:
    assert any(line.startswith("process ") for line in effects_before)
    assert effects == effects_before
    assert {node["status"] for node in noted("report/report.json")["nodes"]} == {"nothing"}
