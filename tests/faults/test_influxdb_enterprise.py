# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Faults during the rolling upgrade of an InfluxDB cluster, while clients write."""

from __future__ import annotations

import shlex
import time
from collections import Counter
from collections.abc import Callable
from dataclasses import dataclass, field, replace
from urllib.parse import urlsplit

import pytest
from conftest import packages, refused
from influxdb_enterprise_fleet import (
    BAD_DATA,
    DATA,
    METAS,
    NEW,
    OLD,
    OPTIONS,
    PACKAGE,
    ROLLBACK,
    Cluster,
    Enterprise,
    require_equal_replicas,
)
from runs import Run, phrase
from swaps import SwapStep, kill_run_and_swap, kill_run_in_swap
from triggers import Moment, after, kill_at, paused_at, step

from dbfleet_lab.clients.influxdb_api import Influx
from dbfleet_lab.clients.influxdb_load import BUSY_TIMEOUT, Prober, Writer
from dbfleet_lab.provisioning.influxdb_enterprise import DataNodes
from dbfleet_lab.shell import wait_until

Start = Callable[..., Cluster]


@pytest.fixture
def cluster(fleet: Start) -> Cluster:
    return fleet(*OPTIONS, kind=Cluster, **ROLLBACK)


@pytest.fixture(scope="module")
def lasting(lasting_fleet: Start) -> Cluster:
    return lasting_fleet(*OPTIONS, kind=Cluster, **ROLLBACK)


def done(one: Cluster, run: Run) -> None:
    assert run.code == 0, run.text
    assert set(run.statuses().values()) <= {"done", "nothing"}
    wait_until("all members have the new version", lambda: one.is_whole(NEW))


@pytest.mark.sample
def test_a_data_node_whose_new_version_fails_serves_with_the_old_one(cluster: Cluster) -> None:
    with cluster.clients():
        run = cluster.run(fleet_package=BAD_DATA)
    assert run.code != 0
    assert run.statuses() == {**dict.fromkeys(METAS, "done"), "data1": "rolled_back", "data2": "held"}
    assert cluster.releases() == {**dict.fromkeys(METAS, NEW), **dict.fromkeys(DATA, OLD)}


def test_a_loss_is_reported_for_the_data_node_that_has_it(cluster: Cluster) -> None:
    """The sampled reads would stop the run at data1. With their difference accepted, the files must show the loss."""
    cluster.variables["fleet_accept"] = ["answers-differ"]
    directory = "/etc/systemd/system/influxdb.service.d"
    fault = "[Service]\nExecStartPre=/bin/rm -rf /var/lib/influxdb/wal/metrics /var/lib/influxdb/data/metrics"
    cluster.sh("data1", f"mkdir -p {directory}; echo '{fault}' > {directory}/fault.conf; systemctl daemon-reload")
    run = cluster.run()
    assert run.code != 0
    assert {name: run.nodes[name]["data"] for name in DATA} == {"data1": "differs", "data2": "same"}, run.text
    assert cluster.run().is_stopped_by("data-missing")


def test_members_that_are_down_block_the_upgrade(lasting: Cluster) -> None:
    services = {"meta3": "influxdb-meta", "data2": "influxdb"}
    for node, service in services.items():
        lasting.sh(node, f"systemctl stop {service}")
    run = refused(lasting, "meta-unreached")
    for node, service in services.items():
        lasting.sh(node, f"systemctl start {service}")
    wait_until("all members report a version", lambda: lasting.is_whole(OLD))
    for node in services:
        assert run.findings("service-not-running", node), node


def test_hinted_handoff_and_an_impossible_backup_block_the_upgrade(lasting: Cluster) -> None:
    """Until the queue drains, only one node has the writes."""
    lasting.sh("data2", "systemctl stop influxdb")
    Influx(lasting.address("data1")).write(
        "metrics", "autogen", [f"late value={number}i {10**18 + number}" for number in range(9)]
    )
    lasting.sh("data1", "cd /var/lib/influxdb/hh && for queue in *; do echo kept > $queue/0.held; done")
    lasting.sh("data2", "systemctl start influxdb")
    wait_until("all members report a version", lambda: lasting.is_whole(OLD))
    settings = {"influxdb_enterprise_settle_limit": 5, "influxdb_enterprise_backup": "full"}
    run = refused(lasting, "handoff-waiting", "backup-refused", **settings)
    assert phrase("has no command") in run.message("backup-refused")
    lasting.sh("data1", "rm /var/lib/influxdb/hh/*/0.held")


class Balanced(Cluster):
    """A cluster behind a load balancer."""

    @property
    def balancer(self) -> str:
        return urlsplit(self.hosts["data1"]["influxdb_enterprise_balancers"][0]["stats_url"]).hostname or ""

    def servers(self) -> dict[str, str]:
        """Return the status of each data node there."""
        return DataNodes().balancers.servers(self.balancer)

    def reader(self) -> Prober:
        return Prober(self.balancer, path="/query?q=SHOW+DATABASES", status=200, timeout=BUSY_TIMEOUT)


@pytest.fixture
def balanced(fleet: Callable[..., Balanced]) -> Balanced:
    return fleet(*OPTIONS, "--balancers", "1", kind=Balanced, fleet_hosts="influxdb_enterprise", **ROLLBACK)


DRAINED = after(step("influxdb_enterprise.drain", "data1"))


def test_a_controller_that_is_killed_in_one_phase_after_the_other(balanced: Balanced) -> None:
    with balanced.clients(), balanced.reader() as reader:
        kill_at(balanced.start(), step("influxdb_enterprise.wait_for_version"))
        kill_at(balanced.start(), DRAINED)
        assert balanced.servers()["data1"] != "UP"
        kill_run_in_swap(balanced, balanced.start(), step("influxdb_enterprise.swap", "data1"))
        assert balanced.servers()["data1"] != "UP"
        kill_at(balanced.start(), step("influxdb_enterprise.wait_for_handoff", "data1"))
        assert balanced.servers()["data1"] != "UP"
        kill_at(balanced.start(), step("influxdb_enterprise.compare_data_node"))
        done(balanced, balanced.run())
    assert reader.outages == []
    assert balanced.servers() == dict.fromkeys(DATA, "UP")


CLIENT_FILE = "/var/lib/influxdb/meta/client.json"


@dataclass
class CountingWriter(Writer):
    """Also counts the responses by status."""

    statuses: Counter[int] = field(default_factory=Counter)

    def _post(self, path: str, body: str) -> int:
        status = super()._post(path, body)
        self.statuses[status] += 1
        return status


def test_a_data_node_without_its_cluster_gets_no_requests(balanced: Balanced) -> None:
    """First the file is missing at preflight. Then it vanishes during the restart, where no check of it can help."""
    content = shlex.quote(balanced.sh("data2", f"cat {CLIENT_FILE}"))
    copy_file = f"echo {content} > {CLIENT_FILE}"
    fault = "/etc/systemd/system/influxdb.service.d/fault.conf"
    Influx(balanced.address("data1")).query("CREATE DATABASE balanced")
    Influx(balanced.address("data1")).write("balanced", "autogen", [f"first value=1i {time.time_ns()}"])

    balanced.sh("data1", f"rm {CLIENT_FILE}")
    refusal = balanced.run()
    assert refusal.code != 0
    [error] = [finding for finding in refusal.nodes["data1"]["findings"] if finding["severity"] == "error"]
    assert (error["id"], CLIENT_FILE in error["message"]) == ("membership-lost", True)
    assert balanced.is_whole(OLD)

    unit = f"[Service]\nExecStartPre=/bin/rm -f {CLIENT_FILE}"
    balanced.sh("data1", f"{copy_file}; mkdir -p $(dirname {fault}); echo '{unit}' > {fault}; systemctl daemon-reload")
    with CountingWriter(balanced.balancer, database="balanced", interval=0.1) as writer:
        failed = balanced.run(influxdb_enterprise_settle_limit=30)
        assert failed.statuses() == {**dict.fromkeys(METAS, "done"), "data1": "failed", "data2": "held"}, failed.text
        assert "client.json" in failed.nodes["data1"]["reason"]
        assert "rebalance" not in failed.nodes["data1"]["reason"]
        assert balanced.run().findings("membership-lost")
        assert balanced.servers()["data1"] != "UP"

        balanced.sh("data1", f"rm {fault}; systemctl daemon-reload; {copy_file}; systemctl restart influxdb")
        Influx(balanced.address("data1")).wait()
        done(balanced, balanced.run())
    assert balanced.servers() == dict.fromkeys(DATA, "UP")
    assert writer.statuses[204] > 50
    assert writer.statuses[404] == 0, writer.statuses
    for node in DATA:
        wait_until(f"{node} has every write", lambda: not replace(writer, host=balanced.address(node)).lost())  # noqa: B023


def test_recover_undoes_killed_swaps_and_a_drain(balanced: Balanced) -> None:
    with balanced.clients():
        for node in ("meta2", "data1"):
            kill_run_and_swap(balanced, balanced.start, SwapStep("ready"), node)
            back = balanced.run(playbook="recover")
            assert (back.code, balanced.releases()[node]) == (0, OLD), back.text

    with balanced.reader() as reader:
        kill_at(balanced.start(), DRAINED)
        assert balanced.servers()["data1"] != "UP"
        back = balanced.run(playbook="recover")
    assert back.code == 0, back.text
    assert reader.outages == []
    assert balanced.servers() == dict.fromkeys(DATA, "UP")
    done(balanced, balanced.run())


def test_check_mode_changes_nothing(lasting: Cluster) -> None:
    before = {host: lasting.effects(host) for host in lasting.hosts}
    run = lasting.run("--check")
    assert run.code == 0, run.text
    assert {host: lasting.effects(host) for host in lasting.hosts} == before


FORMER, LATER = "1.1.5-c1.1.5", "1.2.4-c1.2.5"


JOINT_ROLLBACK = [
    step("influxdb_enterprise.require_all_stopped"),
    step("influxdb_enterprise.find_unknown_shards"),
]


@pytest.mark.parametrize("kills", [[], JOINT_ROLLBACK], ids=["uninterrupted", "killed"])
def test_a_cluster_is_upgraded_from_1_1_and_rolled_back_with_the_old_metadata(
    fleet: Start, kills: list[Moment]
) -> None:
    package = {"file": f"{packages()}/{PACKAGE}".replace("1.2.0", "1.1.5")}
    one = fleet(*OPTIONS, "--version", "1.1.5", kind=Enterprise, fleet_rollback_package=package)
    with one.clients():
        assert one.run(influxdb_enterprise_backup="full").code == 0
    assert one.is_whole(LATER)
    verified = "ls /var/lib/dbfleet/backup/*/data/verified.json 2>/dev/null || true"
    assert len([node for node in METAS if one.sh(node, verified)]) == 1
    server = Influx(one.address("data1"))
    server.query("CREATE DATABASE since")
    server.write("since", "autogen", ["late value=1i"])
    back = {"playbook": "rollback", "fleet_hosts": "influxdb_enterprise"}
    losing = one.run(**back)
    assert losing.code != 0
    assert losing.findings("metadata-since")
    assert one.is_whole(LATER)
    back["fleet_accept"] = "metadata-since"
    for moment in kills:
        kill_at(one.start(**back), moment)
        back = {"playbook": "recover"}
    run = one.run(**back)
    assert run.code == 0, run.text
    wait_until("all members have the old version", lambda: one.is_whole(FORMER))
    for node in DATA:
        assert "since/autogen/" in one.sh(
            node, "find /var/lib/influxdb/data.dbfleet-aside -path '*/since/autogen/*' -maxdepth 4"
        )
    with one.clients() as writers:
        wait_until("both clients write again", lambda: all(len(writer.acknowledged) > 50 for writer in writers))


def test_rebalance_compares_on_every_run(cluster: Cluster) -> None:
    require_equal_replicas(cluster.run(playbook="influxdb_rebalance"))
    # The wrapped server's own port bypasses replication.
    write = "import urllib.request as u; u.urlopen('http://127.0.0.1:8087/write?db=metrics', b'only v=1 5')"
    Influx(cluster.address("data1")).write("metrics", "", ["both v=1 5"])
    cluster.sh("data1", f'python3 -c "{write}"')
    for _run in range(2):
        run = cluster.run(playbook="influxdb_rebalance")
        assert run.code != 0
        assert f"data2:8088 {phrase('lacks values that')} data1:8088" in run.error_of("influxdb_rebalance.apply")


def test_a_rebalance_and_an_upgrade_exclude_each_other(cluster: Cluster) -> None:
    rebalance = cluster.start("--limit", "!meta3", playbook="influxdb_rebalance")
    with paused_at(rebalance, step("influxdb_rebalance.plan")):
        assert cluster.run("--limit", "meta3").is_stopped_by("cluster-busy")
    require_equal_replicas(rebalance.wait())

    upgrade = cluster.start("--limit", "meta3")
    with paused_at(upgrade, step("fleet.open_wave")):
        run_id = upgrade.report["run"]["id"]
        assert run_id in cluster.run(playbook="influxdb_rebalance").error_of("influxdb_rebalance.lock")
        limited = cluster.run("--limit", "!meta3", playbook="influxdb_rebalance")
        assert run_id in limited.error_of("influxdb_rebalance.plan")
    assert upgrade.wait().statuses() == {"meta3": "done"}, upgrade.text
    assert [name for name in cluster.hosts if cluster.sh(name, "find /var/lib/dbfleet -maxdepth 1 -name lock")] == []


def test_stale_gossip_neither_stops_the_upgrade_nor_skips_the_verification(cluster: Cluster) -> None:
    for node in METAS:
        cluster.sh(node, f"echo {OLD} > /run/lab-stale-gossip")
    run = cluster.run()
    assert run.code == 0, run.text
    assert cluster.is_whole(OLD)
    assert run.statuses() == dict.fromkeys([*METAS, *DATA], "done")
