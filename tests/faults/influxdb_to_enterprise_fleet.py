# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""An InfluxDB OSS server and the cluster that it migrates into, simulated or real."""

from __future__ import annotations

import os
from collections.abc import Callable
from dataclasses import dataclass
from typing import Any, ClassVar

import pytest
from conftest import Fleet
from runs import Run

from dbfleet_lab.clients.influxdb_api import Influx
from dbfleet_lab.datasets import production
from dbfleet_lab.datasets.production_model import Model

ADMIN = ("admin", "lab-admin-pw")
PASSWORDS = {"influxdb_to_enterprise_passwords": dict.fromkeys(("admin", "reader", "writer", "we ird"), "of-the-test")}
ENABLE_AUTH = """
set -e
mkdir -p /etc/systemd/system/influxdb.service.d
printf '[Service]\\nEnvironment=INFLUXDB_HTTP_AUTH_ENABLED=true\\n' > /etc/systemd/system/influxdb.service.d/auth.conf
systemctl daemon-reload
systemctl restart influxdb
"""


@dataclass
class Server(Fleet):
    """The OSS server. cluster is the target's fleet."""

    playbook: ClassVar[str] = "influxdb"
    cluster: Fleet | None = None
    accepted: tuple[str, ...] = ("access-anonymous", "access-network", "subscriptions")

    def move(self, *options: str, playbook: str = "influxdb_to_enterprise", **extra: Any) -> Run:
        """Start a run."""
        assert self.cluster
        settings = {**PASSWORDS, "influxdb_to_enterprise_watch": 2, **extra}
        # The simulator has no authentication, a join opens the cluster's port, and the lab's data has a subscription.
        settings["fleet_accept"] = [*self.accepted, *extra.get("fleet_accept", ())]
        return self.start("-i", str(self.cluster.inventory), *options, playbook=playbook, **settings)

    def state(self) -> str:
        """Return whether the service is active and enabled."""
        return self.sh("old1", "systemctl is-active influxdb; systemctl is-enabled influxdb; true")

    def data_nodes(self) -> list[Influx]:
        """Return a client for each data node."""
        assert self.cluster
        return [Influx(self.cluster.address(node)) for node in ("data1", "data2")]


@dataclass
class Cluster(Fleet):
    """Two data nodes without data, and their meta nodes."""

    playbook: ClassVar[str] = "influxdb_enterprise"


@pytest.fixture
def server(fleet: Callable[..., Any]) -> Server:
    options = ("--product", "influxdb-data", "--nodes", "2", "--version", "1.2.0", "--data", "none")
    cluster = fleet(*options, kind=Cluster)
    found: Server = fleet("--version", "1.8.10", "--auth", "--prefix", "old", kind=Server)
    found.cluster = cluster
    return found


def finished(server: Server, run: Run) -> None:
    assert run.code == 0, run.text
    assert run.statuses() == {"old1": "done"}
    assert run.nodes["old1"]["data"] == "same"
    assert server.state().split() == ["inactive", "disabled"]


def real_server(fleet: Callable[..., Any], *options: str) -> Server:
    """Start real servers with authentication. The password of the cluster's administrator is also the name of a database."""
    root = ("root", production.TELEMETRY)
    login = {"influxdb_enterprise_admin_user": root[0], "influxdb_enterprise_admin_password": root[1]}
    server = fleet(*options, "--prefix", "old", "--data", "none", kind=Server, **login)
    server.cluster = fleet(
        "--product", "influxdb-data", "--nodes", "2", "--version", "1.2.0", "--data", "none", kind=Cluster
    )
    server.data_nodes()[0].query(f"CREATE USER root WITH PASSWORD '{root[1]}' WITH ALL PRIVILEGES")
    for node in ("data1", "data2"):
        server.cluster.sh(node, ENABLE_AUTH)
    return server


def load_production(server: Server) -> Model:
    old = Influx(server.address("old1"), ADMIN)
    flush = "influxd backup -database telemetry -since 2200-01-01T00:00:00Z $(mktemp -d)"
    return production.load(old, os.environ.get("DBFLEET_SIZE", "full"), flush=lambda: server.sh("old1", flush))


def production_server(fleet: Callable[..., Any]) -> tuple[Server, Model]:
    server = real_server(fleet, "--version", "1.8.10", "--auth")
    return server, load_production(server)
