# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Archive installs with real binaries, production-shaped data and authentication.

DBFLEET_BINARIES names a directory with one subdirectory of binaries for each version used here.
"""

from __future__ import annotations

from dataclasses import replace

import pytest
import yaml
from archive_installs import DATA, NEW, OLD, needs_binaries, pack, start, unpack
from conftest import Fleet
from swaps import SwapStep, kill_run_and_swap

from dbfleet_lab.clients.influxdb_api import Influx
from dbfleet_lab.clients.influxdb_meta_api import MetaNode
from dbfleet_lab.clients.production_clients import Clients
from dbfleet_lab.datasets import production
from dbfleet_lab.datasets.influxdb_fixture import ADMIN
from dbfleet_lab.shell import wait_until

pytestmark = needs_binaries


HOSTS = ("influx1", "influx2", "influx3")
COMBINED = HOSTS[:2]
HANDOFF = '[hinted-handoff]\ndir = "/srv/db/hh"\nretry-max-interval = "1s"'
META = '[meta]\ndir = "/srv/db/meta"\n#auth-enabled = true\ninternal-shared-secret = "lab"'


def binaries(one, host):
    return one.sh(host, "cksum /opt/db/usr/bin/*; stat -c '%N %a %U' /opt/db/usr/bin/* /usr/local/bin/*")


def succeeded(run):
    assert run.code == 0, run.text[-4000:]
    return run


def test_oss_is_rehearsed_upgraded_rolled_back_and_cleaned_up(fleet, tmp_path):
    one = fleet(
        *("--version", "none", "--nodes", "1"),
        influxdb_admin_user=ADMIN[0],
        influxdb_admin_password=ADMIN[1],
        fleet_target_version="1.12.4",
        fleet_package={"file": str(pack(tmp_path, "influxdb", "1.12.4", ""))},
    )
    unpack(one, "influx1", pack(tmp_path, "influxdb", "1.8.10"))
    start(one, "influx1", "influxdb", "influxd", DATA.format(auth=""))
    server = Influx(one.address("influx1"), ADMIN)
    server.wait(60)
    model, before = production.load(server), binaries(one, "influx1")
    succeeded(one.run(playbook="rehearse"))
    assert binaries(one, "influx1") == before

    with Clients(server, model):
        kill_run_and_swap(one, one.start, SwapStep("install"))
        succeeded(one.run())
    assert (server.wait(), production.differences(server, model)) == ("1.12.4", [])

    succeeded(one.run(playbook="rollback", fleet_hosts="all"))
    assert (server.wait(), production.differences(server, model)) == ("1.8.10", [])
    succeeded(one.run(playbook="cleanup"))
    assert one.sh("influx1", "find /var/lib/dbfleet -name '*.tar.gz'") == ""
    assert binaries(one, "influx1") == before


def test_the_status_finds_a_custom_service(fleet, tmp_path):
    one = fleet("--version", "none", "--nodes", "1")
    unpack(one, "influx1", pack(tmp_path, "influxdb", "1.8.10"))
    start(one, "influx1", "metrics", "influxd", DATA.format(auth=""))

    def status(**variables):
        return succeeded(one.run(playbook="status", **variables)).status_nodes[0]

    assert "influxdb_service" in status()["health_detail"]
    assert status(influxdb_service="metrics")["version"] == "1.8.10"


class Replicated(Influx):
    def query(self, statement, tolerate=None, **parameters):
        return super().query(statement.replace("REPLICATION 1", "REPLICATION 2"), tolerate, **parameters)

    def _call(self, method, path, parameters, body=b""):
        return super()._call(method, path, {**parameters, "consistency": "all"}, body)


class Cluster(Fleet):
    """Two hosts with a meta and a data node each, and one with a meta node."""

    playbook = "influxdb_enterprise"

    def provision(self):
        self._write_inventory()
        self.variables.update(
            influxdb_enterprise_admin_user=ADMIN[0],
            influxdb_enterprise_admin_password=ADMIN[1],
            fleet_target_version="1.2.0",
            fleet_package={"file": str(pack(self.folder, "influxdb-cluster", NEW))},
        )
        meta = MetaNode(self.address("influx1-meta"))
        for host in HOSTS:
            unpack(self, host, pack(self.folder, "influxdb-cluster", OLD))
            self.sh(host, "cp -a /opt/db/usr/bin /opt/old")
            start(self, host, "influxdb-meta", "influxd-meta", f'hostname = "{host}"\n{META}')
            meta.join(f"{host}:8091")
        for host in COMBINED:
            config = DATA.format(auth='meta-auth-enabled = true\nmeta-internal-shared-secret = "lab"')
            start(self, host, "influxdb-custom", "influxd", f'hostname = "{host}"\n{config}{HANDOFF}')
            meta.add_data(f"{host}:8088")
        wait_until("all members report a version", meta.has_all_versions, 120)
        self.model = production.load(Replicated(self.address("influx1-data"), ADMIN))
        for host in HOSTS:  # meta nodes can require authentication only once an administrator exists
            self.sh(host, "sed -i s/^#// /opt/influxd-meta.conf; sleep 2; systemctl restart influxdb-meta")

    def _write_inventory(self):
        group = yaml.safe_load(self.inventory.read_text())["influxdb"]
        nodes = [(host, "meta") for host in HOSTS] + [(host, "data") for host in COMBINED]
        group["hosts"] = {f"{host}-{kind}": {**group["hosts"][host], "fleet_instance": kind} for host, kind in nodes}
        for host in COMBINED:  # no two hosts have the same state directory
            group["hosts"][f"{host}-meta"].update(fleet_state_dir=f"/var/lib/{host}-meta")
            group["hosts"][f"{host}-data"].update(
                fleet_state_dir=f"/var/lib/{host}-data", influxdb_enterprise_service="influxdb-custom"
            )
        group["vars"].update(fleet_cluster="east")
        self.inventory.write_text(yaml.safe_dump({self.playbook: group}))

    def reset(self):
        """Return to the old version without the collection."""
        if set(self.versions()) != {OLD}:
            for host in HOSTS:
                self.sh(
                    host, "cp -a --remove-destination /opt/old/* /opt/db/usr/bin; systemctl restart 'influxdb*.service'"
                )
            wait_until("all nodes run the old version", lambda: set(self.versions()) == {OLD}, 120)

    def versions(self):
        """Return the versions of the meta nodes, then of the data nodes."""
        ports = [(host, 8091) for host in HOSTS] + [(host, 8086) for host in COMBINED]
        return [Influx(self.address(f"{host}-meta"), ADMIN, port=port).wait(120) for host, port in ports]

    def change(self, *options, **extra):
        """Run a playbook while a client writes."""
        with Clients(Influx(self.address("influx1-data"), ADMIN), self.model, ("write", "backfill"), 1):
            return succeeded(self.run(*options, **extra))

    def verify(self, version):
        assert self.versions() == [version] * 5
        for host in COMBINED:
            assert production.differences(Influx(self.address(f"{host}-data"), ADMIN), self.model) == []


@pytest.fixture(scope="module")
def cluster(lasting_fleet):
    one = lasting_fleet("--version", "none", "--nodes", "3", "--tidy", kind=Cluster)
    one.provision()
    return one


def test_rolling_upgrade_and_rollback(cluster):
    cluster.reset()
    run = cluster.change()
    assert list(run.statuses().values()) == ["done"] * 5
    assert sorted(run.nodes[f"{host}-data"]["wave"] for host in COMBINED) == [4, 5]
    cluster.verify(NEW)
    cluster.change(playbook="rollback", fleet_hosts="all")
    cluster.verify(OLD)
    assert [cluster.sh(host, "diff -r /opt/old /opt/db/usr/bin") for host in HOSTS] == [""] * 3


def test_a_partial_inventory_is_refused_with_the_entries_to_write(cluster, tmp_path):
    cluster.reset()
    group = yaml.safe_load(cluster.inventory.read_text())[cluster.playbook]
    group["hosts"] = {host: group["hosts"][f"{host}-meta"] for host in HOSTS}
    del group["hosts"]["influx1"]["fleet_instance"], group["hosts"]["influx1"]["fleet_state_dir"]
    single = replace(cluster, inventory=tmp_path / "single.yml", folder=tmp_path)
    single.inventory.write_text(yaml.safe_dump({cluster.playbook: group}))
    run = single.run()
    assert run.code != 0 and cluster.versions() == [OLD] * 5
    assert run.is_stopped_by("combined-host") and run.is_stopped_by("node-unlisted"), run.text
    entry = f"influx1-data: {{ansible_host: {single.address('influx1')}, fleet_instance: data, fleet_state_dir: /var/lib/dbfleet-data}}"
    assert entry in run.remedy("combined-host", "influx1")
    selected = succeeded(single.run("--check", fleet_instance="meta", fleet_state_dir="/var/lib/dbfleet-meta"))
    assert "-e fleet_instance=data" in selected.remedy("node-unlisted")
    assert "influx1-data: {" in (succeeded(single.run(playbook="status")).reports / "status.json").read_text()


def test_partial_runs_keep_the_order_and_end_verified(cluster):
    cluster.reset()
    assert cluster.run("--limit", "influx1-data").is_stopped_by("member-order")
    cluster.change("--limit", "*-meta")
    assert cluster.change("--limit", "influx1-data").nodes["influx1-data"]["status"] == "waiting"
    assert cluster.versions() == [NEW] * 4 + [OLD]
    assert cluster.change().statuses()["influx2-data"] == "done"
    cluster.verify(NEW)
    succeeded(cluster.run("--limit", "*-data", playbook="cleanup"))
