# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Lab fleets that run InfluxDB 2 or change to it, and their clients."""

from __future__ import annotations

from collections.abc import Callable, Iterator, Sequence
from contextlib import ExitStack, closing, contextmanager
from dataclasses import replace
from functools import cached_property
from pathlib import Path
from typing import Any

import pytest
from conftest import Fleet, packages
from histories.host import Host
from runs import Run

from dbfleet_lab.clients import influxdb2_api as api
from dbfleet_lab.clients.influxdb_api import Influx
from dbfleet_lab.clients.production_clients import Clients
from dbfleet_lab.datasets import production
from dbfleet_lab.datasets.influxdb2_fixture import ORG, TOKEN
from dbfleet_lab.datasets.influxdb_fixture import ADMIN
from dbfleet_lab.datasets.production_model import Model
from dbfleet_lab.packaging import influxdb2_packages, vendor_packages
from dbfleet_lab.packaging.influxdb2_packages import NEW, OLD

V1, NODE = "1.8.10", "influx1"
WRITES = ("write", "overwrite", "backfill")
"""The simulator's storage engine can lose a series if it stops during a delete."""
SETUP = {
    "influxdb_token": TOKEN,
    "influxdb_org": ORG,
    "influxdb_admin_user": ADMIN[0],
    "influxdb_admin_password": ADMIN[1],
}
ACCEPTED = ["continuous-queries", "passwords-short"]
"""The blockers that the production data causes. Its continuous queries block only on the simulator, which has no Flux."""

needs_real_servers = pytest.mark.skipif(
    not {V1, OLD, NEW} <= {*vendor_packages.versions("influxdb"), *vendor_packages.versions("influxdb2")},
    reason=f"needs the real packages of {V1}, {OLD} and {NEW} in DBFLEET_LAB_PACKAGES",
)


class Fleet2(Fleet):
    """Nodes with production data, whose default target is the latest 2.x."""

    release = (NEW, influxdb2_packages.file_name(NEW))

    @cached_property
    def models(self) -> dict[str, Model]:
        return {name: Model.read(Path(host["lab_model"])) for name, host in self.hosts.items()}

    def host(self, node: str = NODE) -> Host:
        return Host(node, f"dbfleet-{self.name}-{node}", self.address(node))

    def client(self, node: str = NODE) -> Influx:
        """Return an administrator's client for either major version."""
        ca = self.variables.get("influxdb_ca_path")
        return Influx(self.address(node), ADMIN, ca and Path(ca), token=TOKEN)

    def restart(self, script: str, node: str = NODE) -> None:
        """Run a script while the service is stopped."""
        self.host(node).sh(f"systemctl stop influxdb\n{script}\nsystemctl daemon-reload; systemctl start influxdb")
        self.client(node).wait(60)

    @contextmanager
    def load(self, kinds: Sequence[str] = WRITES) -> Iterator[None]:
        """Change the data of every node during the block."""
        with ExitStack() as stack:
            clients = [
                stack.enter_context(Clients(self.client(node), model, kinds)) for node, model in self.models.items()
            ]
            yield
        assert all(one.acknowledged["write"] for one in clients)

    def require(self, version: str) -> None:
        """Require that every node serves this version with exactly the data of its model, and would after a reboot."""
        for node, model in self.models.items():
            with closing(self.client(node)) as client:
                assert (node, client.wait(5).lstrip("v")) == (node, version)
                assert (node, production.differences(client, model)) == (node, [])
            assert (node, self.sh(node, "systemctl is-enabled influxdb || true")) == (node, "enabled")

    def roll_back(self, **variables: Any) -> Run:
        return self.run(playbook="rollback", fleet_hosts="influxdb", **variables)


def start(fleet: Callable[..., Any], version: str, *options: str, auth: bool = True) -> Fleet2:
    """Start nodes of 1.x or 2.x."""
    if version == V1:
        options = ("--version", V1, *(["--auth"] if auth else []), *options)
        accepted = list(ACCEPTED)
        if NEW not in vendor_packages.versions("influxdb2"):
            accepted.append("clients-unchecked")  # the simulator of 2.x has no request counters
        return fleet(*options, "--data", "production", kind=Fleet2, fleet_accept=accepted, **SETUP)
    return fleet("--product", "influxdb2", "--version", version, "--data", "production", *options, kind=Fleet2)


def target(version: str, file: str = "") -> dict[str, Any]:
    """Return the variables of an upgrade to this version."""
    package = packages() / (file or influxdb2_packages.file_name(version))
    return {"fleet_target_version": version, "fleet_package": {"file": str(package)}}


def verified(run: Run) -> Run:
    """Require that the run changed every node, and found its data unchanged."""
    assert run.code == 0, run.text
    assert {(node["status"], node["data"]) for node in run.nodes.values()} == {("done", "same")}, run.text
    return run


def accepts(influx: Influx, token: str) -> bool:
    return replace(influx, credentials=None, token=token).request("GET", "/api/v2/buckets", {}).status == 200


def create_token(influx: Influx, org: str, bucket: str, description: str) -> dict[str, Any]:
    body = {"orgID": org, "description": description, "permissions": api.permissions(org, [bucket], "ALL PRIVILEGES")}
    return api.call(influx, "POST", "authorizations", body)
