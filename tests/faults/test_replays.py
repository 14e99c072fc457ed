# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A failed upgrade, an upgrade and a rollback end as usual if the node is set aside and replayed again and again."""

from __future__ import annotations

import os

import pytest
from conftest import BAD
from couchdb_fleet import NEW, OLD, Cluster, noticed_nothing, package
from triggers import after, step

pytestmark = pytest.mark.skipif(not os.environ.get("DBFLEET_REPLAY_EVERY"), reason="only for make replays")

REPLAY = after(step("fleet.rewind"))


def replayed(run, node, status, change):
    """Require the node's status and verified data, and that a replay has repeated the step that changed the node."""
    assert run.statuses()[node] == status, run.text
    assert (run.code == 0) == (status == "done"), run.text
    assert run.nodes[node]["data"] == "same", run.text
    entries = run.log.entries()
    assert len(list(filter(REPLAY.matches, entries))) > 1, run.text
    assert len(list(filter(after(change).matches, entries))) > 1, run.text


def test_influxdb(fleet):
    one, node = fleet("--auth", fleet_hosts="influx1"), "influx1"
    replayed(one.run(**BAD), node, "rolled_back", step("influxdb.restore"))
    assert one.version(node) == "1.3.9"
    replayed(one.run(), node, "done", step("influxdb.swap"))
    assert one.version(node) == "1.4.3"
    replayed(one.run(playbook="rollback"), node, "done", step("influxdb.restore"))
    assert one.version(node) == "1.3.9"


def test_a_member_of_couchdb_behind_a_balancer(fleet):
    options = ("--product", "couchdb", "--nodes", "3", "--balancers", "1")
    three, node = fleet(*options, kind=Cluster, fleet_hosts="db1", fleet_rollback_package=package(OLD)), "db1"
    bad = {"fleet_package": package(NEW, "bad"), "cloudant_db_ready_timeout": 40}
    with three.load() as load:
        replayed(three.run(**bad), node, "rolled_back", step("cloudant_db.undo"))
        assert three.versions() == [OLD, OLD, OLD]
        replayed(three.run(), node, "done", step("cloudant_db.install"))
        assert three.versions() == [NEW, OLD, OLD]
        replayed(three.run(playbook="rollback"), node, "done", step("cloudant_db.undo"))
        assert three.versions() == [OLD, OLD, OLD]
    noticed_nothing(load, three.couches())
