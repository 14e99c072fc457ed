# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""InfluxDB in a container beside CouchDB, under one inventory name and with one state directory."""

from __future__ import annotations

from collections.abc import Iterator
from contextlib import contextmanager

import engines
import pytest
import yaml
from backups import DIRECTORY
from couchdb_fleet import Cluster
from engines import SECRET, START, Hosts, Server, compose, docker_run
from outcomes import succeeded
from shared_host_fleet import GROUPS, NODE, Host, backed_up

from dbfleet_lab.clients.influxdb_api import Influx

pytestmark = engines.needs_engines

PROGRAMS = {"influxdb": "influxd", "couchdb": "beam.smp"}


class EngineHost(Host):
    """The node, whose servers are known by their processes."""

    @contextmanager
    def changing_only(self, product: str = "") -> Iterator[None]:
        others = [program for name, program in PROGRAMS.items() if name != product]
        command = f"pgrep -x '{'|'.join(others)}' || true"
        before = self.couch.sh(NODE, command)
        yield
        assert self.couch.sh(NODE, command) == before

    def wait_for_influxdb(self) -> None:
        Influx(self.couch.address(NODE)).wait(START)


def start_host(fleet, couchdb_from: str) -> EngineHost:
    """Start a host that is in both groups, and has the name of InfluxDB's container as a host variable."""
    influxdb_versions = (engines.available("influxdb", "1.8.10"), engines.available("influxdb", "1.12.4"))
    if couchdb_from == "image":
        couch = engines.couchdb(fleet, "3.3.1", "3.5.2", docker_run, nodes=1)
        couchdb_versions = ("3.3.1", "3.5.2")
    else:
        couch = fleet("--image", "engines", "--product", "couchdb", "--version", "3.2.2", kind=Cluster)
        couchdb_versions = ("3.2.2", "3.3.1")

    inventory = yaml.safe_load(couch.inventory.read_text(encoding="utf-8"))
    variables = {**couch.hosts[NODE], "fleet_container": "influxdb", "influxdb_catch_up_delay": 1}
    inventory["influxdb"] = {"hosts": {NODE: variables}}
    couch.inventory.write_text(yaml.safe_dump(inventory), encoding="utf-8")

    influx = couch.as_kind(Hosts)
    old, influx.new = influxdb_versions
    environment = {"INFLUXDB_REPORTING_DISABLED": "true", "BACKUP_PASSWORD": SECRET}
    influx.deploy(NODE, Server("influxdb", old, (8086,), {"data": "/var/lib/influxdb"}, environment), compose)
    influx.sh(NODE, f"mkdir -p {DIRECTORY}")
    host = EngineHost(couch, influx, {"influxdb": influxdb_versions, "couchdb": couchdb_versions})
    host.wait_for_influxdb()
    host.add_database("earlier")
    return host


@pytest.mark.parametrize(
    ("couchdb_from", "order"), [("package", ("influxdb", "couchdb")), ("image", ("couchdb", "influxdb"))]
)
def test_each_database_goes_through_every_playbook_and_the_other_stays(fleet, couchdb_from, order):
    host = start_host(fleet, couchdb_from)
    old = {product: versions[0] for product, versions in host.versions.items()}
    upgrades = {"influxdb": host.influx, "couchdb": host.couch}
    with host.changing_only():
        assert backed_up(host.run("backup", NODE, fleet_backup_dir=DIRECTORY)) == ["influxdb", "couchdb"]
    host.add_database("later")

    first, second = order
    with host.changing_only(first):
        succeeded(upgrades[first].run())
    with host.changing_only(second):
        succeeded(upgrades[second].run(playbook="fleet"))
    assert host.rollbacks() == old
    with host.changing_only():
        assert host.run("rollback", NODE).is_stopped_by("other-server")

    host.couch.sh(NODE, "docker stop influxdb")
    with host.changing_only("couchdb"):
        succeeded(host.run("rollback", GROUPS["couchdb"]))
        succeeded(host.run("cleanup", GROUPS["couchdb"]))
    assert host.version("couchdb") == old["couchdb"]

    with host.changing_only("influxdb"):
        succeeded(host.run("rollback", NODE, fleet_product="influxdb"))
        succeeded(host.run("cleanup", GROUPS["influxdb"]))
    assert host.version("influxdb") == old["influxdb"]
    assert not host.couch.sh(NODE, "ls /var/lib/dbfleet/stage")

    for product, untouched in (("couchdb", ["influxdb"]), ("influxdb", [])):
        with host.changing_only(product):
            succeeded(host.run("restore", GROUPS[product], fleet_backup_dir=DIRECTORY, fleet_accept="restore-replaces"))
        assert host.products_with("later") == untouched
    assert host.products_with("earlier") == ["influxdb", "couchdb"]
