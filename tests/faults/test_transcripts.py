# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Each path prints what its reviewed transcript shows: a refusal, a failure and a success, with our callback.

A path is a generator that yields these runs. With RECORD=1, the transcripts are replaced; review their diff.
"""

from __future__ import annotations

import os
from pathlib import Path

import cloudant_local_fleet
import couchdb_fleet as couchdb
import haproxy_fleet as balancers
import influxdb2_fleet
import influxdb_enterprise_fleet as enterprise
import influxdb_join_fleet as join
import influxdb_legacy_fleet as legacy
import influxdb_to_enterprise_fleet
import new_cluster_fleet as new_cluster
import pytest
import transcript
from conftest import BAD, packages
from influxdb_to_enterprise_fleet import ADMIN
from metastore_fleet import RECORDED, settle

from dbfleet_lab.clients.influxdb_api import Influx

local = cloudant_local_fleet.local
server = influxdb_to_enterprise_fleet.server
move = new_cluster.move

pytestmark = pytest.mark.skipif("DBFLEET_LAB_PACKAGES" in os.environ, reason="recorded with the lab's own packages")


def failing_hook(one):
    hook = one.folder / "hook.yml"
    hook.write_text("- name: Test the dashboard\n  ansible.builtin.fail: {msg: The dashboard is empty}\n")
    return {"fleet_hook_after_node": str(hook)}


def influxdb(fleet, _request):
    one = fleet("--auth")
    yield one.run(influxdb_admin_password="not-the-password")
    yield one.run(**BAD)
    yield one.run()


def influxdb_metastore(fleet, _request):
    one = fleet(*RECORDED)
    settle(one)
    yield one.run(fleet_target_version="2.9.1", fleet_package=str(packages() / influxdb2_fleet.Fleet2.release[1]))
    yield one.run(**BAD)
    yield one.run()


def influxdb2(fleet, _request):
    one = influxdb2_fleet.start(fleet, influxdb2_fleet.OLD)
    yield one.run(influxdb_token="not-the-token")
    yield one.run(**failing_hook(one))
    yield one.run()


def influxdb_to_2(fleet, _request):
    one = influxdb2_fleet.start(fleet, influxdb2_fleet.V1)
    yield one.run(fleet_accept=[])
    yield one.run(fleet_package=str(packages() / "bad" / one.release[1]))
    yield one.run()


def influxdb_legacy(fleet, _request):
    one = fleet("--product", "influxdb_legacy", "--data", "none", kind=legacy.Legacy)
    legacy.fill(one.influx())
    yield one.run(influxdb_legacy_admin_password="not-the-password")
    yield one.run(**failing_hook(one))
    assert legacy.rollback(one).code == 0
    yield one.run()


def influxdb_cluster(fleet, _request):
    one = fleet(*enterprise.OPTIONS, kind=enterprise.Cluster, **enterprise.ROLLBACK)
    yield one.run(fleet_hosts="data1")
    yield one.run(fleet_package=enterprise.BAD_DATA)
    yield one.run()


def influxdb_to_enterprise(_fleet, request):
    one = request.getfixturevalue("server")
    yield one.move(influxdb_admin_password="not-the-password").wait()
    Influx(one.address("old1"), ADMIN).write("metrics", "autogen", ['orders state="open" 1'])
    assert one.move().wait().code == 0
    one.data_nodes()[0].write("metrics", "autogen", ['orders state="paid" 1'])
    yield one.move().wait()
    yield one.move(influxdb_to_enterprise_finish=True, fleet_accept=["values-different"]).wait()


def influxdb_to_enterprise_join(fleet, _request):
    one = join.simulated(fleet, "debian12")
    join.prepare(one)
    yield one.move().wait()
    join.add_names(one)
    yield one.move(fleet_package=str(packages() / "bad" / "influxdb-data_1.2.0_amd64.deb")).wait()
    yield one.move().wait()


def couchdb_in_place(fleet, _request):
    one = fleet("--product", "couchdb", kind=couchdb.Cluster, fleet_rollback_package=couchdb.package(couchdb.OLD))
    yield one.run(cloudant_db_admin_password="not-the-password")
    yield one.run(fleet_package=str(packages() / "bad" / one.release[1]))
    yield one.run()


def couchdb_to_new_cluster(_fleet, request):
    one = request.getfixturevalue("move")
    one.new.put("accounts")
    guard = one.new.put("accounts", "_design/guard", body={"validate_doc_update": new_cluster.FORBIDS})
    yield one.run()
    yield one.run(fleet_accept=["documents-there"])
    one.new.put("accounts", "_design/guard", body={"_rev": guard["rev"]})
    yield one.run(fleet_accept=["documents-there"], **new_cluster.OFF)


def cloudant_local(_fleet, request):
    one = request.getfixturevalue("local")("--nodes", "2")
    yield one.run(fleet_accept=[], cloudant_db_traffic_is_off=False)
    yield one.run(**failing_hook(one))
    yield one.run()


def cloudant_lb(_fleet, request):
    one = request.getfixturevalue("local")(
        "--nodes", "1", "--balancers", "2", "--data", "none", fleet_accept=["one-way"]
    )
    yield one.run(playbook="cloudant_lb", fleet_accept=[])
    yield one.run(playbook="cloudant_lb", **failing_hook(one))
    yield one.run(playbook="cloudant_lb")


def haproxy(fleet, _request):
    one = balancers.start(fleet)
    one.sh("lb2", "systemctl stop haproxy")
    yield balancers.upgrade(one)
    one.sh("lb2", "systemctl start haproxy")
    yield balancers.upgrade(one, fleet_package=balancers.package("2.6.13", "bad"))
    yield balancers.upgrade(one)


PATHS = [
    influxdb,
    influxdb_metastore,
    influxdb2,
    influxdb_to_2,
    influxdb_legacy,
    influxdb_cluster,
    influxdb_to_enterprise,
    influxdb_to_enterprise_join,
    couchdb_in_place,
    couchdb_to_new_cluster,
    cloudant_local,
    cloudant_lb,
    haproxy,
]


@pytest.mark.parametrize("path", PATHS)
def test_the_output_is_the_reviewed_one(path, fleet, request, monkeypatch, tmp_path):
    monkeypatch.setenv("ANSIBLE_STDOUT_CALLBACK", "dbfleet.upgrade.fleet")
    refusal, failure, success = path(fleet, request)
    assert refusal.report["plan"]["verdict"] == "refused", refusal.text
    assert failure.code != 0 and failure.report["plan"]["verdict"] != "refused", failure.text
    assert success.code == 0, success.text

    outputs = {"Refusal": refusal.console, "Failure": failure.console, "Success": success.console}
    printed = transcript.of_runs(outputs, [tmp_path, packages()])
    reviewed = Path(__file__).with_name("transcripts") / f"{path.__name__}.txt"
    if os.environ.get("RECORD"):
        reviewed.write_text(printed, encoding="utf-8")
    assert transcript.wording(printed) == transcript.wording(reviewed.read_text(encoding="utf-8"))
