# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""One host that runs InfluxDB, CouchDB and HAProxy."""

from __future__ import annotations

from collections.abc import Iterator
from contextlib import contextmanager
from dataclasses import dataclass
from typing import Any

from backups import result
from conftest import Fleet, packages
from couchdb_fleet import Cluster
from outcomes import succeeded
from runs import Run

from dbfleet_lab.clients.influxdb_api import Influx

NODE = "db1"
PRODUCTS = ("influxdb", "couchdb", "haproxy")
GROUPS = {"influxdb": "influxdb", "couchdb": "cloudant_db"}


@dataclass
class Host:
    """The node, as its clients and systemd see it."""

    couch: Cluster
    influx: Fleet
    versions: dict[str, tuple[str, str]]

    def start_upgrade(self, product: str, **extra: Any) -> Run:
        old, new = (str(min(packages().glob(f"{product}_{version}*.deb"))) for version in self.versions[product])
        settings = {"fleet_package": new, "fleet_target_version": self.versions[product][1]}
        one = self.influx if product == "influxdb" else self.couch
        return one.start(**settings, fleet_rollback_package=old, **extra)

    def upgrade(self, product: str) -> Run:
        with self.changing_only(product):
            run = succeeded(self.start_upgrade(product).wait())
        assert self.version(product) == self.versions[product][1]
        return run

    def run(self, playbook: str, limit: str, **extra: Any) -> Run:
        return self.couch.run("--limit", limit, playbook=playbook, **extra)

    def version(self, product: str) -> str:
        one = self.influx if product == "influxdb" else self.couch
        return one.version(NODE)

    def pids(self) -> dict[str, str]:
        return {name: self.couch.sh(NODE, f"systemctl show {name} -P MainPID") for name in PRODUCTS}

    @contextmanager
    def changing_only(self, product: str = "") -> Iterator[None]:
        """Require that the other servers keep their processes."""
        before = self.pids()
        yield
        after = self.pids()
        assert "0" not in before.values()
        assert [name for name in PRODUCTS if name != product and after[name] != before[name]] == []

    def rollbacks(self) -> dict[str, str]:
        """Return what status offers for each server, all of which must be healthy."""
        run = succeeded(self.run("status", NODE, fleet_status_strict=True))
        return {node["product"]: node["rollback_to"] for node in run.status_nodes}

    def add_database(self, name: str) -> None:
        Influx(self.couch.address(NODE)).query(f"CREATE DATABASE {name}")
        self.couch.couch(NODE).put(name)

    def products_with(self, database: str) -> list[str]:
        [series] = Influx(self.couch.address(NODE)).query("SHOW DATABASES")
        names = {"influxdb": [row[0] for row in series["values"]], "couchdb": self.couch.couch(NODE).get("_all_dbs")}
        return [product for product, databases in names.items() if database in databases]


def backed_up(run: Run) -> list[str]:
    return [node["product"] for node in result(succeeded(run), "backup")["nodes"]]
