# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A real InfluxDB Cluster with three meta nodes, both shared secrets, and TLS on every port, while clients write."""

from __future__ import annotations

import json
import re
from collections.abc import Callable, Iterator
from contextlib import ExitStack, contextmanager
from dataclasses import dataclass, replace
from pathlib import Path
from typing import Any

from conftest import TESTS, Fleet
from influxdb_enterprise_fleet import DATA, METAS, NEW, OLD, Cluster
from influxdb_join_fleet import add_names, verified
from influxdb_to_enterprise_fleet import ADMIN, Server
from runs import Run
from triggers import is_in, step
from vendor_versions import needs_real_cluster

from dbfleet_lab.cache import Cache
from dbfleet_lab.clients.influxdb_api import Influx
from dbfleet_lab.clients.influxdb_load import Writer
from dbfleet_lab.containers import keys
from dbfleet_lab.packaging import packages
from dbfleet_lab.provisioning.influxdb import TLS_FOLDER

pytestmark = needs_real_cluster

ROOT, SECRET, INTERNAL = ("root", "of-the-cluster"), "signs-tokens", "between-nodes"
CA = keys.ca_certificate(Cache.of_user())
TLS = {
    "https-enabled": True,
    "https-certificate": f"{TLS_FOLDER}/server.pem",
    "https-private-key": f"{TLS_FOLDER}/server.key",
}
META = {
    "meta": TLS
    | {"data-use-tls": True, "auth-enabled": True, "shared-secret": SECRET, "internal-shared-secret": INTERNAL}
}
DATA_NODE = {
    "meta": {"meta-tls-enabled": True, "meta-auth-enabled": True, "meta-internal-shared-secret": INTERNAL},
    "coordinator": TLS,
    "http": TLS | {"auth-enabled": True, "log-enabled": False},
    # No shorter purge-interval: the server's purge of an empty queue can discard a write that arrives at that moment.
    "hinted-handoff": {"retry-max-interval": "1s"},
}
VARIABLES = {
    "influxdb_enterprise_admin_user": ROOT[0],
    "influxdb_enterprise_admin_password": ROOT[1],
    "influxdb_enterprise_shared_secret": SECRET,
    "influxdb_enterprise_ca_path": str(CA),
    "influxdb_rebalance_ssl": True,
}
SWAPS = [step("influxdb_enterprise.swap"), step("influxdb_enterprise.restore")]


def trust(one: Fleet, node: str) -> None:
    one.sh(node, f"mkdir -p /etc/ssl/certs; echo '{CA.read_text()}' > /etc/ssl/certs/lab.pem")


@dataclass
class Secured(Cluster):
    def secure(self) -> None:
        """The administrator must exist before the meta nodes require a login."""
        Influx(self.address("data1")).query(f"CREATE USER root WITH PASSWORD '{ROOT[1]}' WITH ALL PRIVILEGES")
        for node in (*DATA, *METAS):
            own = keys.certificate(Cache.of_user(), self.folder, node, self.address(node))
            name, sections = ("influxdb", DATA_NODE) if node in DATA else ("influxdb-meta", META)
            edits = " ".join(
                f"-e '/^\\[{section}\\]/a {key} = {json.dumps(value)}'"
                for section in sections
                for key, value in sections[section].items()
            )
            trust(self, node)
            self.sh(
                node,
                f"systemctl stop {name}; sed -i {edits} /etc/influxdb/{name}.conf; mkdir {TLS_FOLDER}; cd {TLS_FOLDER}; umask 077;"
                f" echo '{own.certificate}' > server.pem; echo '{own.key}' > server.key; chown influxdb *",
            )
        for node in (*METAS, *DATA):
            self.sh(node, f"systemctl start {'influxdb' if node in DATA else 'influxdb-meta'}")
        for node in DATA:
            self.client(node).wait()

    def client(self, node: str) -> Influx:
        return Influx(self.address(node), ROOT, CA)

    @contextmanager
    def writes(self, nodes: tuple[str, ...] = DATA) -> Iterator[None]:
        """Write through these nodes, as fast as possible during a swap. Each data node must then have every acknowledged point."""
        with ExitStack() as stack:
            writers = []
            for node in nodes:
                self.client(node).query(f"CREATE DATABASE of_{node}")
                options: dict[str, Any] = {
                    "user": ROOT[0],
                    "password": ROOT[1],
                    "ca": CA,
                    "hurries": lambda: is_in(self.latest, *SWAPS),
                }
                writers.append(
                    stack.enter_context(Writer(self.address(node), database=f"of_{node}", interval=0.2, **options))
                )
            yield
        for writer in writers:
            lost = {node: len(replace(writer, host=self.address(node)).lost()) for node in DATA}
            print(f"{writer.database}: {len(writer.acknowledged)} acknowledged, lost: {lost}")
            assert len(writer.acknowledged) > 50
            assert lost == dict.fromkeys(DATA, 0)


def secured(fleet: Callable[..., Any], version: str, *options: str) -> Secured:
    cluster: Secured = fleet(
        "--product", "influxdb-data", "--nodes", "2", "--version", version, *options, kind=Secured, **VARIABLES
    )
    cluster.secure()
    return cluster


def succeeded(run: Run) -> Run:
    assert run.code == 0, run.text[-6000:]
    assert not run.exposed(ROOT[1], SECRET, INTERNAL)
    return run


def test_upgrade_and_rollback(fleet: Callable[..., Any]) -> None:
    cluster = secured(fleet, "1.1.2")
    for version, options in (
        (NEW, {}),
        (OLD, {"playbook": "rollback", "fleet_hosts": "all"}),
    ):
        with cluster.writes():
            run = succeeded(cluster.run(**options))
        assert [cluster.client(node).wait() for node in DATA] == [version] * 2
        assert {run.nodes[node]["data"] for node in cluster.hosts} == {"same"}


def test_a_failed_data_node_is_replaced(fleet: Callable[..., Any]) -> None:
    cluster = secured(fleet, "1.2.0")
    count = "SELECT count(*) FROM metrics../.*/"
    before = cluster.client("data2").query(count)
    example = {
        "playbook": str(Path(TESTS.parent, "docs", "examples", "replace_data_node.yml")),
        "meta_nodes": [{"host": cluster.address(node)} for node in METAS],
        "data_nodes": [{"address": f"{node}:8088", "host": cluster.address(node)} for node in DATA],
        **dict.fromkeys(("failed", "replacement"), "data2:8088"),
        "replacement_host": "data2",
    }
    with cluster.writes(("data1",)):
        cluster.sh(
            "data2", "systemctl kill -s KILL influxdb; systemctl stop influxdb; rm -r /var/lib/influxdb/*; sleep 35"
        )
        left_out = cluster.run("--limit", "data1", **example)
        assert (left_out.code, left_out.recap("failures")) == (2, {"data1": 1}), left_out.text
        succeeded(cluster.run(**example))
        again = succeeded(cluster.run(**example))
    assert again.recap("changed") == {}
    cluster.sh("data1", "systemctl stop influxdb")
    assert cluster.client("data2").query(count) == before != []


def test_a_join_and_its_rollback(fleet: Callable[..., Any]) -> None:
    cluster = secured(fleet, "1.2.0", "--data", "none")
    server: Server = fleet("--version", "1.8.10", "--auth", "--https", "--prefix", "old", kind=Server, **VARIABLES)
    server.cluster = cluster
    server.accepted = ("access-network", "access-administrators", "subscriptions")
    server.variables.update(
        fleet_package={"file": str(packages.find(Cache.of_user(), "influxdb-data", "1.2.0", "deb"))},
        fleet_hosts="old1",
        influxdb_to_enterprise_method="join",
        influxdb_to_enterprise_ssl=True,
        influxdb_to_enterprise_ca_path="/etc/ssl/certs/lab.pem",
    )
    trust(server, "old1")
    add_names(server)
    cluster.client("data1").query("CREATE USER reader WITH PASSWORD 'another person'")

    refused = server.move("--check", influxdb_to_enterprise_passwords={}).wait()
    assert refused.code != 0
    assert re.search(r"reader \([^)]*READ on metrics\)", refused.message("user-exists"))
    assert "[coordinator] https-enabled = true" in refused.message("join-config")
    assert "influxdb_enterprise_internal_shared_secret" in refused.message("join-config")

    cluster.client("data1").query("DROP USER reader")
    server.variables.update(
        influxdb_enterprise_internal_shared_secret=INTERNAL, influxdb_to_enterprise_config={"coordinator": TLS}
    )
    host = Influx(server.address("old1"), ADMIN, CA)
    with cluster.writes():
        verified(succeeded(server.move(influxdb_to_enterprise_passwords={}).wait()))
        assert host.wait() == NEW
        verified(succeeded(server.move(playbook="rollback").wait()))
    host.close()
    assert host.wait() == "1.8.10"
