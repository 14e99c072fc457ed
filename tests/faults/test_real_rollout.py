# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""What the rollout asks of real servers: their crashes, their damage and their architecture."""

import json

import couchdb_actions as couchdb
import engines
import pytest
from conftest import packages
from influxdb_fleet import FLUSH
from runs import phrase
from vendor_versions import FIRST, LAST, NEW, OLD, needs, needs_influxdb

pytestmark = pytest.mark.vendor


def crash_hook(directory, program):
    """Return a hook that kills the server, and waits until something has started it again."""
    script = f"pkill -9 -x {program}; sleep 2; until pgrep -x {program}; do sleep 1; done"
    (directory / "crash.yml").write_text(json.dumps([{"raw": script}]))
    return str(directory / "crash.yml")


def require_relapse(run):
    [node] = run.nodes.values()
    assert (run.code, node["status"]) == (2, "relapsed"), run.text
    assert phrase("has crashed") + " 1 " in node["reason"]


@needs(LAST)
def test_couchdb_crashes_after_its_upgrade(fleet, tmp_path):
    one = couchdb.start(fleet, FIRST)
    require_relapse(couchdb.upgrade(one, LAST, fleet_hook_always=crash_hook(tmp_path, "beam.smp")))


@engines.needs_engines
def test_a_container_crashes_after_its_upgrade(fleet, tmp_path):
    one = engines.influxdb(fleet, OLD, NEW, engines.compose)
    require_relapse(one.run(fleet_hook_always=crash_hook(tmp_path, "influxd")))


@needs_influxdb
def test_a_saved_plan_does_not_accept_later_damage_on_another_node(fleet):
    package = {"amd64": str(min(packages().glob(f"influxdb_{NEW}*.deb"))), "arm64": {"repository": "influxdb"}}
    two = fleet("--version", OLD, "--nodes", "2", "--data", "none", fleet_target_version=NEW, fleet_package=package)
    for node in two.hosts:
        two.sh(node, "curl -sf localhost:8086/query -d 'q=CREATE DATABASE db'")
        two.sh(node, f"curl -sf localhost:8086/write?db=db -d 'm v=4711 1'; {FLUSH}")
    lose_file = "rm /var/lib/influxdb/data/db/autogen/*/*.tsm"

    two.sh("influx1", lose_file)
    review = two.run(fleet_plan_only=True, fleet_accept="data-damaged")
    assert review.code == 0, review.text

    two.sh("influx2", lose_file)
    run = two.run(fleet_plan=str(review.reports / "plan.json"), fleet_accept="data-damaged", fleet_skip_refused=1)
    statuses = {name: node["status"] for name, node in run.nodes.items()}
    assert (run.code, statuses) == (2, {"influx1": "done", "influx2": "refused"}), run.text
    assert "4711" in two.sh("influx2", "curl -sf localhost:8086/query?db=db -d 'q=SELECT v FROM m'")
    assert run.nodes["influx1"]["accepted_loss"] == ["data-damaged"]
