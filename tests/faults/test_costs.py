# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""One upgrade of each product has the tasks, module calls and payload bytes that its file in costs/ shows.

With RECORD=1, the files are replaced; review their diff. Polls are left out, because their number depends on the machine.
"""

from __future__ import annotations

import json
import os
from pathlib import Path

import cloudant_local_fleet
import couchdb_fleet as couchdb
import defaults
import haproxy_fleet as balancers
import influxdb2_fleet
import influxdb_enterprise_fleet as enterprise
import influxdb_legacy_fleet as legacy
import pytest
from conftest import CORE, installation

local = cloudant_local_fleet.local

pytestmark = [
    pytest.mark.skipif(CORE != defaults.CORE, reason="each payload has Ansible's own code, whose size differs"),
    pytest.mark.skipif("DBFLEET_LAB_PACKAGES" in os.environ, reason="recorded with the lab's own packages"),
]

POLLS = (["swap_poll"], ["trial_poll"])
TOLERANCE = 0.03
"""Of the bytes, so that not every edit changes the files."""


@pytest.fixture(autouse=True)
def log_modules(monkeypatch):
    monkeypatch.setitem(installation(CORE).settings, "ANSIBLE_CALLBACKS_ENABLED", "packed_once,module_log")


def influxdb(fleet, _request):
    return fleet().run()


def influxdb2(fleet, _request):
    return influxdb2_fleet.start(fleet, influxdb2_fleet.OLD).run()


def influxdb_legacy(fleet, _request):
    one = fleet("--product", "influxdb_legacy", "--data", "none", kind=legacy.Legacy)
    legacy.fill(one.influx())
    return one.run()


def influxdb_cluster(fleet, _request):
    return fleet(*enterprise.OPTIONS, kind=enterprise.Cluster, **enterprise.ROLLBACK).run()


def couchdb_in_place(fleet, _request):
    one = fleet("--product", "couchdb", kind=couchdb.Cluster, fleet_rollback_package=couchdb.package(couchdb.OLD))
    return one.run()


def cloudant_local(_fleet, request):
    return request.getfixturevalue("local")("--nodes", "2").run()


def haproxy(fleet, _request):
    return balancers.upgrade(balancers.start(fleet))


def is_poll(module):
    return module["calls"] in POLLS or module["is_continuation"] or module["is_repeated"]


def cost_of(run):
    """Return the figures of the whole run, and the calls of its first node."""
    modules = [one for one in run.log.events("module") if not is_poll(one)]
    first_node = min(one["node"] for one in modules)
    calls = [" ".join([one["name"], *one["calls"]]) for one in modules if one["node"] == first_node]
    return {
        "tasks": len(run.log.events("started")),
        "module calls": len(modules),
        "payload kB": sum(one["bytes"] for one in modules) // 1000,
        first_node: calls,
    }


@pytest.mark.parametrize(
    "product",
    [
        pytest.param(influxdb, marks=pytest.mark.sample),
        influxdb2,
        influxdb_legacy,
        influxdb_cluster,
        pytest.param(couchdb_in_place, marks=pytest.mark.sample),
        cloudant_local,
        haproxy,
    ],
)
def test_an_upgrade_costs_what_was_reviewed(product, fleet, request):
    run = product(fleet, request)
    assert run.code == 0, run.text
    cost = cost_of(run)
    file = Path(__file__).with_name("costs") / f"{product.__name__}.json"
    if os.environ.get("RECORD"):
        file.write_text(json.dumps(cost, indent=2) + "\n", encoding="utf-8")
    reviewed = json.loads(file.read_bytes())
    assert cost == {**reviewed, "payload kB": pytest.approx(reviewed["payload kB"], rel=TOLERANCE)}
