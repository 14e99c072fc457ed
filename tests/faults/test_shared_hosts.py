# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""InfluxDB, CouchDB and HAProxy on one host, whose sudo warns and needs the host's own password."""

from __future__ import annotations

import pytest
import yaml
from backups import DIRECTORY, result
from conftest import Fleet
from couchdb_fleet import Cluster
from outcomes import succeeded
from runs import Json, Run
from shared_host_fleet import GROUPS, NODE, PRODUCTS, Host, backed_up
from swaps import SwapStep, kill_run_and_swap

from dbfleet_lab.packaging import vendor_packages

LAB_VERSIONS = {"influxdb": ("1.4.3", "1.8.10"), "couchdb": ("3.2.2", "3.3.1")}
REAL_VERSIONS = {"influxdb": ("1.8.10", "1.12.4"), "couchdb": ("3.3.1", "3.5.2")}

needs_real_versions = pytest.mark.skipif(
    not all(set(versions) <= set(vendor_packages.versions(name)) for name, versions in REAL_VERSIONS.items()),
    reason="needs InfluxDB 1.8.10 and 1.12.4, and CouchDB 3.3.1 and 3.5.2 in DBFLEET_LAB_PACKAGES",
)


def start_host(fleet, versions) -> Host:
    beside = f"influxdb={versions['influxdb'][0]},haproxy"
    options = ("--product", "couchdb", "--version", versions["couchdb"][0], "--beside", beside)
    couch = fleet(*options, "--untidy", "warnings,logins", kind=Cluster)
    return Host(couch, couch.as_kind(Fleet), versions)


def restored(run: Run) -> Json:
    [node] = result(run)["nodes"]
    return node


@needs_real_versions
@pytest.mark.parametrize("order", [("influxdb", "couchdb"), ("couchdb", "influxdb")], ids="-".join)
def test_each_database_goes_through_every_playbook_and_the_others_stay(fleet, order):
    host = start_host(fleet, REAL_VERSIONS)
    first, second = order
    old = {product: versions[0] for product, versions in REAL_VERSIONS.items()}
    host.upgrade(first)
    host.upgrade(second)
    assert host.rollbacks() == {**old, "haproxy": ""}

    with host.changing_only():
        assert backed_up(host.run("backup", GROUPS[first], fleet_backup_dir=DIRECTORY)) == [first]
        assert backed_up(host.run("backup", NODE, fleet_backup_dir=DIRECTORY)) == ["influxdb", "couchdb"]
    host.add_database("later")
    accepted = {"fleet_backup_dir": DIRECTORY, "fleet_accept": "restore-replaces"}

    with host.changing_only(first):
        succeeded(host.run("rollback", GROUPS[first]))
        assert host.version(first) == old[first]
        assert host.rollbacks() == {first: "", second: old[second], "haproxy": ""}
        succeeded(host.run("restore", GROUPS[first], **accepted))
        assert host.version(first) == REAL_VERSIONS[first][1]
    assert host.products_with("later") == [second]

    with host.changing_only(second):
        succeeded(host.run("rollback", GROUPS[second]))
        assert host.version(second) == old[second]
        succeeded(host.run("restore", GROUPS[second], **accepted))
    assert host.products_with("later") == []
    assert host.rollbacks() == dict.fromkeys(PRODUCTS, "")

    with host.changing_only():
        assert restored(host.run("restore", GROUPS[first], **accepted))["status"] == "nothing"


@pytest.mark.sample
def test_a_run_that_could_mean_either_database_is_refused(fleet):
    host = start_host(fleet, LAB_VERSIONS)
    couchdb_run = host.upgrade("couchdb")
    host.upgrade("influxdb")

    with host.changing_only():
        run = host.run("rollback", NODE)
    assert run.is_stopped_by("other-server"), run.text
    assert "fleet_product=couchdb" in run.remedy("other-server")

    with host.changing_only("couchdb"):
        run = succeeded(host.run("rollback", NODE, fleet_rollback_run=str(couchdb_run.reports)))
        assert host.version("couchdb") == "3.2.2"
        assert "InfluxDB" in run.message("other-server")
        succeeded(host.run("cleanup", GROUPS["couchdb"]))
    assert host.couch.sh(NODE, "ls /var/lib/dbfleet/backup") == "influxdb-1.4.3-1.8.10"
    assert host.rollbacks() == {"influxdb": "1.4.3", "couchdb": "", "haproxy": ""}


def test_a_database_that_the_inventory_does_not_list_is_left_alone(fleet):
    host = start_host(fleet, LAB_VERSIONS)
    inventory = yaml.safe_load(host.couch.inventory.read_text(encoding="utf-8"))
    del inventory["influxdb"]
    host.couch.inventory.write_text(yaml.safe_dump(inventory), encoding="utf-8")
    host.upgrade("couchdb")

    with host.changing_only("couchdb"):
        run = host.run("backup", NODE, fleet_backup_dir=DIRECTORY)
        assert backed_up(run) == ["couchdb"]
        assert any("InfluxDB" in note for note in result(run, "backup")["nodes"][0]["notes"])
        succeeded(host.run("rollback", NODE))
    assert host.version("couchdb") == "3.2.2"
    assert host.rollbacks() == {"couchdb": "", "haproxy": ""}


def test_an_interrupted_upgrade_is_recovered_before_another_server_changes(fleet):
    host = start_host(fleet, LAB_VERSIONS)
    host.upgrade("couchdb")
    couchdb_pid = host.pids()["couchdb"]
    host.couch.sh(NODE, "mv /var/lib/dbfleet/swap.json /var/lib/dbfleet/swap-couchdb.json")  # Freeze awaits a new one
    kill_run_and_swap(host.influx, lambda: host.start_upgrade("influxdb"), SwapStep("install"), NODE)

    for playbook in ("rollback", "recover"):
        run = host.run(playbook, GROUPS["couchdb"])
        assert run.is_stopped_by("other-server"), run.text
    succeeded(host.run("recover", NODE))

    assert host.version("influxdb") == "1.4.3"
    assert host.pids()["couchdb"] == couchdb_pid
    assert host.rollbacks()["couchdb"] == "3.2.2"
