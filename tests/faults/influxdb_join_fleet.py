# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""An InfluxDB OSS server that joins a cluster as a data node."""

from __future__ import annotations

from collections.abc import Callable
from typing import Any

from influxdb_to_enterprise_fleet import Cluster, Server
from runs import Run

from dbfleet_lab.cache import Cache
from dbfleet_lab.clients.influxdb_api import Influx
from dbfleet_lab.packaging import packages

LICENSE = "0f8e-license-of-the-test"
FILES = "cd /etc; stat -c '%n %a %U %G' influxdb/* default/influxdb; cat influxdb/* default/influxdb; systemctl cat influxdb"


def prepare(server: Server, kind: str = "deb") -> str:
    """Select the method, and return the service's files."""
    server.variables.update(
        fleet_package={"file": str(packages.find(Cache.of_user(), "influxdb-data", "1.2.0", kind))},
        fleet_hosts="old1",
        influxdb_to_enterprise_method="join",
        influxdb_to_enterprise_license_key=LICENSE,
    )
    server.sh("old1", "echo GOGC=90 >> /etc/default/influxdb; systemctl restart influxdb")
    Influx(server.address("old1")).wait()
    return server.sh("old1", FILES)


def add_names(server: Server) -> None:
    assert server.cluster
    server.sh("old1", f"echo {server.address('old1')} old1 >> /etc/hosts")
    for node in server.cluster.hosts:
        server.cluster.sh(node, f"echo {server.address('old1')} old1 >> /etc/hosts")
        server.sh("old1", f"echo {server.cluster.address(node)} {node} >> /etc/hosts")


def simulated(fleet: Callable[..., Any], image: str) -> Server:
    server: Server = fleet("--version", "1.4.3", "--prefix", "old", "--image", image, kind=Server)
    server.cluster = fleet(
        "--product", "influxdb-data", "--nodes", "2", "--version", "1.2.0", "--data", "none", kind=Cluster
    )
    return server


def verified(run: Run, status: str = "done") -> None:
    run.wait()
    assert (run.statuses(), run.nodes["old1"]["data"]) == ({"old1": status}, "same"), run.text
    assert (run.code == 0) == (status == "done")
    assert not run.exposed(LICENSE)
