# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""An automatic rollback needs nothing from the new version's API. All faults of a path are played on one fleet."""

from __future__ import annotations

import json
import shlex
from collections.abc import Callable
from dataclasses import dataclass
from functools import partial
from pathlib import Path

import couchdb_fleet as couchdb
import haproxy_fleet as haproxy
import influxdb2_fleet
import influxdb_enterprise_fleet as enterprise
import influxdb_join_fleet as join
import influxdb_legacy_fleet as legacy
import pytest
from conftest import Fleet
from runs import Run

from dbfleet_lab.clients.influxdb_api import Influx

SERVER = "#!/usr/bin/python3\n" + Path(__file__).with_name("broken_server.py").read_text(encoding="utf-8")
AFTER_SWAP = (
    """until grep -q '"outcome": "swapped"' /var/lib/dbfleet/swap.json; do sleep 0.1; done; touch /run/broken"""
)


@dataclass
class Upgrade:
    """served returns what clients get from the node. package is a pattern for the new package's name and version."""

    fleet: Fleet
    node: str
    run: Callable[..., Run]
    served: Callable[[], object]
    package: str
    version: str
    binary: str = "/usr/bin/influxd"
    service: str = "influxdb"
    port: int = 8086

    def write(self, path, text):
        self.fleet.sh(self.node, f"echo {shlex.quote(text)} > {path}")

    def run_broken(self, moment, fault):
        """Break the new version from its start, after the readiness probe, or after its verification."""
        self.fleet.sh(self.node, "rm -f /run/broken /etc/dpkg/dpkg.cfg.d/break")
        self.write("/run/fault", f"{fault} {self.port} {self.version}")
        self.write("/run/server", SERVER)
        then = {
            "start": "touch /run/broken",
            "ready": f"systemd-run sh -c {shlex.quote(AFTER_SWAP)}",
            "verified": f"systemctl restart {self.service}; touch /run/broken; exit 1",
        }
        script = [
            f"dpkg -l | grep -qE '^ii +{self.package}' || exit 0",
            f"binary=$(readlink -f {self.binary}); cmp -s /run/server $binary && exit 0",
            "mv $binary $binary.real; install /run/server $binary",
        ]
        self.write("/run/break", "\n".join([*script, then[moment]]))
        if moment != "verified":
            self.write("/etc/dpkg/dpkg.cfg.d/break", "post-invoke=sh /run/break")
            return self.run().wait()
        hook = self.fleet.folder / "hook.yml"
        hook.write_text(json.dumps([{"command": "sh /run/break", "when": f"inventory_hostname == '{self.node}'"}]))
        return self.run(fleet_hook_after_node=str(hook)).wait()


def limits(role):
    return {f"{role}_ready_timeout": 25, f"{role}_timeout": 8}


def databases(one, node):
    client = Influx(one.address(node))
    return client.wait(), {row[0] for row in client.query("SHOW DATABASES")[0]["values"]} - {"_internal"}


def of_influxdb(fleet):
    one = fleet(**limits("influxdb"), influxdb_trial="never")
    return Upgrade(one, "influx1", one.run, partial(databases, one, "influx1"), "influxdb +1.4.3", "1.4.3")


def of_influxdb2(old, fleet):
    one, new = influxdb2_fleet.start(fleet, old), influxdb2_fleet.NEW
    run = partial(one.run, **limits("influxdb"), influxdb_trial="never")
    return Upgrade(one, "influx1", run, partial(one.require, old), f"influxdb2 +{new}", new)


def of_legacy(fleet):
    """0.8 first starts on influxdb_legacy_quiet_port."""
    one = fleet("--product", "influxdb_legacy", "--data", "none", kind=legacy.Legacy, **limits("influxdb_legacy"))
    legacy.fill(one.influx())
    names = (f"influxdb +{legacy.NEW}", legacy.NEW, "/usr/bin/influxdb")
    return Upgrade(one, "influx1", one.run, lambda: (one.versions(), one.holdings()), *names, port=18086)


def of_data_node(fleet):
    """A member that has started but does not rejoin has no automatic rollback."""
    one = fleet(*enterprise.OPTIONS, kind=enterprise.Cluster, **enterprise.ROLLBACK, **limits("influxdb_enterprise"))
    names = ("influxdb-data +[^ ]*1.2.0", enterprise.NEW)
    return Upgrade(one, "data1", one.run, partial(databases, one, "data1"), *names)


def of_join(fleet):
    one = join.simulated(fleet, "debian12")
    join.prepare(one)
    join.add_names(one)
    run = partial(one.move, **limits("influxdb"))
    return Upgrade(one, "old1", run, partial(databases, one, "old1"), "influxdb-data ", enterprise.NEW)


def of_couchdb(nodes, fleet):
    options = ("--product", "couchdb", "--nodes", str(nodes), "--balancers", str(int(nodes > 1)))
    one = fleet(*options, kind=couchdb.Cluster, fleet_rollback_package=couchdb.package(couchdb.OLD))

    def served():
        return one.versions(), one.up(), couchdb.documents(one.couch("db1"))

    names = (f"couchdb +{couchdb.NEW}", couchdb.NEW, "/opt/couchdb/bin/couchdb", "couchdb", 5984)
    return Upgrade(one, "db1", partial(one.run, **limits("cloudant_db")), served, *names)


def of_haproxy(fleet):
    one = haproxy.start(fleet)
    run = partial(haproxy.upgrade, one, cloudant_lb_ready_timeout=10)
    names = ("haproxy +2.6.13", "2.6.13", "/usr/sbin/haproxy", "haproxy", 5984)
    return Upgrade(one, "lb1", run, lambda: (haproxy.version(one, "lb1"), haproxy.running(one, "lb1")), *names)


PATHS = {
    "influxdb1": (of_influxdb, {"ready": "hangs", "verified": "refuses"}),
    "influxdb2": (partial(of_influxdb2, influxdb2_fleet.OLD), {"verified": "forbids"}),
    "conversion": (partial(of_influxdb2, influxdb2_fleet.V1), {"ready": "forbids", "verified": "refuses"}),
    "legacy": (of_legacy, {"ready": "forbids"}),
    "data_node": (of_data_node, {"verified": "forbids"}),
    "join": (of_join, {"verified": "refuses"}),
    "couchdb_single": (partial(of_couchdb, 1), {"start": "forbids", "verified": "refuses"}),
    "couchdb_cluster": (partial(of_couchdb, 3), {"ready": "hangs", "verified": "forbids"}),
    "haproxy": (of_haproxy, {"verified": "refuses"}),
}
"""Each path's fleet, and its fault at each moment. A rollback after the verification has the most to undo."""


@pytest.mark.parametrize("path", PATHS)
def test_the_old_version_serves_again(fleet, path):
    start, faults = PATHS[path]
    upgrade = start(fleet)
    for moment, fault in faults.items():
        before = upgrade.served()
        run = upgrade.run_broken(moment, fault)
        # A verified CouchDB node has served writes since its baselines, and only its API could have given new ones.
        # Peers vouch for a member's replicas, but not for its views.
        is_partial = path.startswith("couchdb") and moment == "verified"
        status = "rollback_unverified" if is_partial else "rolled_back"
        assert run.statuses()[upgrade.node] == status, f"{moment}, {fault}: {run.text[-4000:]}"
        assert upgrade.served() == before, (moment, fault)
        if is_partial:
            assert upgrade.run(playbook="recover", fleet_accept=["verification-partial"]).code == 0


def test_influxdb_0_8_that_breaks_after_it_took_writes_is_rolled_back_on_request(fleet):
    upgrade = of_legacy(fleet)
    before = upgrade.served()
    assert upgrade.run_broken("verified", "forbids").statuses() == {"influx1": "failed"}
    run = legacy.rollback(upgrade.fleet, fleet_accept=["writes-since", "access-unchecked"])
    assert run.code == 0, run.text[-4000:]
    assert upgrade.served() == before
