# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""A server joins a cluster and rolls back. tests/integration/test_join.py kills the conversion at every step."""

from __future__ import annotations

import copy
import os
from collections.abc import Callable
from contextlib import ExitStack
from dataclasses import replace
from typing import Any

import archive_installs as archives
import pytest
import yaml
from influxdb_join_fleet import FILES, LICENSE, add_names, prepare, simulated, verified
from influxdb_to_enterprise_fleet import ADMIN, Cluster, Server, load_production, production_server, real_server
from triggers import kill_at, paused_at, step
from vendor_versions import needs_real_cluster

from dbfleet_lab.cache import Cache
from dbfleet_lab.clients.influxdb_api import Influx
from dbfleet_lab.clients.production_clients import Clients
from dbfleet_lab.datasets import production
from dbfleet_lab.packaging import packages, vendor_packages
from dbfleet_lab.shell import LabError


@needs_real_cluster
def test_production_data_joins_and_rolls_back(fleet: Callable[..., Any]) -> None:
    server, model = production_server(fleet)
    files, before = prepare(server), copy.deepcopy(model)
    add_names(server)
    verified(server.move("-vvv", "--diff", influxdb_to_enterprise_passwords={}))
    host, others = Influx(server.address("old1"), ADMIN), [Influx(one.address, ADMIN) for one in server.data_nodes()]
    assert production.differences(host, model) == []
    assert {row[3] for row in host.query("SHOW RETENTION POLICIES ON telemetry")[0]["values"]} == {3}
    host.close()

    telegraf = ("telegraf", production.USERS["telegraf"])
    through_host = Clients(Influx(host.address, telegraf), model, ("write", "overwrite", "backfill"))
    for _write in range(30):
        through_host.step()
    assert server.cluster
    for node in ("data1", "data2"):
        server.cluster.sh(node, "systemctl stop influxdb")
    refused = server.move(playbook="rollback").wait()
    assert refused.is_stopped_by("last-copy"), refused.text
    assert server.version("old1") == "1.8.11-c1.2.0"
    for node in ("data1", "data2"):
        server.cluster.sh(node, "systemctl start influxdb")

    with Clients(Influx(others[0].address, telegraf), model, ("write",)):
        assert server.move(playbook="rollback").wait().is_stopped_by("writes-since-join")
        rollback = server.move("-vvv", playbook="rollback", fleet_accept=["writes-since-join"])
        verified(rollback)
    node = rollback.nodes["old1"]
    assert (node["moves"], node["to"]) == (False, "1.8.10") and "InfluxDB 1.8.10" in rollback.report["verdict"]
    assert (server.version("old1"), server.sh("old1", FILES)) == ("1.8.10", files)
    assert production.differences(host, before) == []
    assert [production.differences(node, model) for node in others] == [[], []]
    again = server.move("--check").wait()
    assert again.code == 0, again.text


INSTALLS = {
    "archive": ("--version", "none"),
    "deb": ("--version", "1.12.4", "--auth"),
    "rpm": ("--version", "1.4.3", "--auth", "--image", "rhel8"),
}
PACKAGES = "(dpkg -l | grep ^ii; rpm -qa) 2>/dev/null | grep -E '^(ii +)?influxdb'; true"
INSTALLATION = (
    "find /etc /opt /usr/bin /usr/local/bin /usr/lib/influxdb /lib/systemd/ -path '*influx*' -not -type d"
    f" -printf '%m %u %g %l ' -exec cksum {{}} ';' | sort; {PACKAGES}"
)


def enlarged_cluster(server: Server) -> Cluster:
    """Return the cluster with the joined host in its inventory."""
    inventory = yaml.safe_load(server.cluster.inventory.read_text())
    own = yaml.safe_load(server.inventory.read_text())["influxdb"]
    group = inventory["influxdb_enterprise"]
    group["hosts"]["old1"] = {**group["hosts"]["data1"], **own["vars"], **own["hosts"]["old1"]}
    path = server.folder / "enlarged.yml"
    path.write_text(yaml.safe_dump(inventory))
    return replace(server.cluster, inventory=path, count=100, variables=server.variables)


@needs_real_cluster
@pytest.mark.skipif("DBFLEET_BINARIES" not in os.environ, reason="needs real servers in DBFLEET_BINARIES")
@pytest.mark.parametrize("install", INSTALLS)
def test_an_archive_replaces_each_kind_of_install_and_rolls_back(fleet, tmp_path, install) -> None:
    server = real_server(fleet, *INSTALLS[install])
    host = Influx(server.address("old1"), ADMIN)
    if install == "archive":
        archives.unpack(server, "old1", archives.pack(tmp_path, "influxdb", "1.8.10"))
        archives.start(server, "old1", "influxdb", "influxd", archives.DATA.format(auth=""))
    server.sh("old1", "touch /etc/lsb-release")  # as on Ubuntu, where removing the deb deletes the unit
    server.variables.update(
        fleet_package={"file": str(archives.pack(tmp_path, "influxdb-cluster", archives.NEW))},
        influxdb_admin_user=ADMIN[0],
        influxdb_admin_password=ADMIN[1],
        influxdb_to_enterprise_method="join",
    )
    before = host.wait(60), server.state(), server.sh("old1", INSTALLATION)
    model = load_production(server)
    add_names(server)

    kill_at(server.move(influxdb_to_enterprise_passwords={}), step("influxdb_to_enterprise.locate_directories"))
    verified(server.move(influxdb_to_enterprise_passwords={}))
    server.sh("old1", "systemctl restart influxdb")
    host.close()
    assert (host.wait(60), server.state(), server.sh("old1", PACKAGES)) == (archives.NEW, before[1], "")
    assert production.differences(host, model) == []
    upgrade = enlarged_cluster(server).run("--limit", "old1", fleet_target_version="1.2.0")

    verified(server.move(playbook="rollback", fleet_hosts="old1"))
    host.close()
    assert (host.wait(60), server.state(), server.sh("old1", INSTALLATION)) == before
    assert production.differences(host, model) == []
    assert (upgrade.code, upgrade.statuses()) == (0, {"old1": "nothing"}), upgrade.text


@pytest.mark.sample
def test_preflight_and_a_data_node_that_does_not_start(fleet: Callable[..., Any]) -> None:
    server = simulated(fleet, "debian12")
    files, effects = prepare(server), server.effects("old1")
    with server.writer("old1"):
        refused = server.move("--check").wait()
    assert refused.is_stopped_by("name-unresolved") and refused.is_stopped_by("clients-writing"), refused.text
    assert server.effects("old1") == effects

    add_names(server)
    bad = packages.find(Cache.of_user(), "influxdb-data", "1.2.0", "deb")
    verified(server.move(fleet_package={"file": str(bad.parent / "bad" / bad.name)}), "rolled_back")
    assert (server.version("old1"), server.sh("old1", FILES)) == ("1.4.3", files)


SINCE = """\
sed -i 's/^\\[http\\]/&\\nauth-enabled = true\\nmax-row-limit = 77\\nping-auth-enabled = true/' /etc/influxdb/influxdb.conf
echo INFLUXDB_DATA_MAX_VALUES_PER_TAG=55 >> /etc/default/influxdb; systemctl restart influxdb"""


def test_a_rollback_keeps_the_settings_made_since_the_join(fleet: Callable[..., Any]) -> None:
    """The server had no authentication and no users."""
    server = simulated(fleet, "debian12")
    prepare(server)
    add_names(server)
    server.accepted = ("subscriptions",)
    for user in ("admin", "reader", "writer", '"we ird"'):
        Influx(server.address("old1")).query(f"DROP USER {user}")
    joined = server.move(fleet_accept=["access-network"])
    verified(joined)
    assert "listeners" in joined.nodes["old1"]["service"]["compared"]
    server.sh("old1", SINCE)
    host = Influx(server.address("old1"))
    host.wait()
    refused = server.move(playbook="rollback").wait()
    assert refused.is_stopped_by("admin-missing"), refused.text
    assert "[http] ping-auth-enabled" in refused.message("config-rollback")
    server.variables.update(influxdb_admin_user=ADMIN[0], influxdb_admin_password=ADMIN[1])
    verified(server.move("-vvv", playbook="rollback", fleet_accept=["config-rollback", "access-anonymous"]))
    host.close()
    with pytest.raises(LabError, match="authentication"):
        host.query("SHOW DATABASES")
    tables = {one["name"]: one for one in Influx(host.address, ADMIN).query("SHOW DIAGNOSTICS")}
    found = {
        key: value
        for name in ("config-httpd", "config-data")
        for key, value in zip(tables[name]["columns"], tables[name]["values"][0], strict=True)
    }
    assert (found["max-row-limit"], found["max-values-per-tag"]) == (77, 55)
    assert LICENSE not in server.sh("old1", FILES) and "127.0.0.1:8088" in str(tables["config"])


INSTALLED = {
    "rpm": "rpm -qa --qf '%{NAME} ' 'influxdb*'",
    "deb": "dpkg -l 'influxdb*' | awk '/^ii/ { printf \"%s \", $2 }'",
}


def test_killed_runs_resume_in_both_directions(fleet: Callable[..., Any]) -> None:
    # The rpm always holds the simulator, which cannot join real meta nodes.
    is_real = "1.2.0" in vendor_packages.versions("influxdb-meta")
    image, kind = ("debian12", "deb") if is_real else ("rhel8", "rpm")
    server = simulated(fleet, image)
    files = prepare(server, kind)
    add_names(server)
    kill_at(server.move(), step("influxdb_to_enterprise.transfer"))
    verified(server.move())
    assert server.sh("old1", f"{INSTALLED[kind]}; grep GOGC /etc/default/influxdb") == "influxdb-data GOGC=90"
    assert server.move().wait().statuses() == {"old1": "nothing"}

    kill_at(server.move(playbook="rollback"), step("influxdb_to_enterprise.restore_server"))
    verified(server.move(playbook="recover"))
    assert (server.version("old1"), server.sh("old1", FILES)) == ("1.4.3", files)
    assert server.state().split() == ["active", "enabled"]


def test_later_writes_block_the_rollback_and_a_repeated_join_keeps_them(fleet: Callable[..., Any]) -> None:
    server = simulated(fleet, "debian12")
    prepare(server)
    add_names(server)
    verified(server.move())
    host = Influx(server.address("old1"))
    host.write("metrics", "autogen", ["orders value=1"])
    refused = server.move(playbook="rollback").wait()
    assert refused.is_stopped_by("writes-since-join"), refused.text
    assert " 1 value " in refused.message("writes-since-join")

    host.query("DROP DATABASE metrics")
    host.query("CREATE DATABASE newer")
    host.write("newer", "autogen", ["orders value=1"])
    databases = host.query("SHOW DATABASES")
    cleanup = server.move(playbook="cleanup").wait()
    assert cleanup.code == 0, cleanup.text
    again = server.move().wait()
    assert (again.code, again.statuses()) == (0, {"old1": "nothing"}), again.text
    assert host.query("SHOW DATABASES") == databases


def test_a_server_does_not_join_during_a_rebalance(fleet: Callable[..., Any]) -> None:
    server = simulated(fleet, "debian12")
    assert server.cluster
    prepare(server)
    add_names(server)
    join = server.move()
    with ExitStack() as stack:
        with paused_at(join, step("influxdb_to_enterprise.locate_directories")):
            rebalance = server.cluster.start(playbook="influxdb_rebalance")
            stack.enter_context(paused_at(rebalance, step("influxdb_rebalance.plan")))
        assert join.wait().statuses() == {"old1": "rolled_back"}, join.text
        assert "influxdb_rebalance" in join.nodes["old1"]["reason"]
        assert server.move().wait().is_stopped_by("cluster-busy")
    assert rebalance.wait().code == 0, rebalance.text
    later = server.move("--check").wait()
    assert (later.code, later.findings("peer-unhealthy")) == (0, []), later.text
