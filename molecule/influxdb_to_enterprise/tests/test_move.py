# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Every data node has the server's data and the client's writes; the server is retired."""

from __future__ import annotations

import json
import os
import sys
from pathlib import Path
from typing import Any

from testinfra.host import Host

sys.path.insert(0, str(Path(__file__).resolve().parents[2] / "influxdb"))

from holdings import Influx, holdings

NOTES = Path(os.environ["MOLECULE_EPHEMERAL_DIRECTORY"])


def noted(name: str) -> Any:
    """Load a JSON file that the scenario saved."""
    return json.loads((NOTES / name).read_text(encoding="utf-8"))


def test_every_data_node_has_the_source_data(host: Host) -> None:
    before = noted("holdings.json")
    assert sum(count for held in before["points"].values() for count, _digest in held.values()) == 3000
    for name in ("data1", "data2"):
        variables = host.backend.ansible_runner.get_variables(name)
        now = holdings(Influx(variables["ansible_host"]))
        assert {place: {**now["points"][place], **held} for place, held in before["points"].items()} == now["points"]
        assert now["grants"] == before["grants"]
        for part in ("users", "continuous queries"):
            assert sorted(now[part], key=str) == sorted(before[part], key=str)


def test_nothing_that_the_client_wrote_is_missing() -> None:
    seen = noted("clients.json")
    assert min(seen["written"].values()) > 20
    assert seen["arrived"] == [sum(seen["written"].values())] * 2


def test_the_server_is_retired_and_keeps_its_data(host: Host) -> None:
    service = host.service("influxdb")
    assert not service.is_running
    assert not service.is_enabled
    assert host.file("/var/lib/influxdb/meta/meta.db").exists


def test_the_first_run_named_the_client_that_wrote_to_the_server_alone() -> None:
    [node] = noted("report-first/report.json")["nodes"]
    assert node["status"] == "waiting"
    assert node["reason"].startswith("Have these clients write to the cluster too")


def test_the_last_run_verified_the_data_and_the_next_one_had_nothing_to_do() -> None:
    last, [node] = noted("report-last/report.json"), noted("report/report.json")["nodes"]
    assert last["verdict"].startswith("All data of old1 is in an InfluxDB cluster 1.8.11-c1.2.0")
    assert node["status"] == "nothing"
