# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Checks the load balancers and the CouchDB packages, including the faulty ones."""

from __future__ import annotations

from pathlib import Path

from dbfleet_lab.checks.helpers import NAME, Host, expect
from dbfleet_lab.clients.couchdb_api import Couch
from dbfleet_lab.containers.fleet import Fleets
from dbfleet_lab.containers.node import NODATA
from dbfleet_lab.packaging import couch_packages, packages
from dbfleet_lab.provisioning import haproxy
from dbfleet_lab.provisioning.clustered import client
from dbfleet_lab.provisioning.couchdb import CouchDB
from dbfleet_lab.provisioning.interface import FleetSpec
from dbfleet_lab.shell import CommandFailed, wait_until

OLD, NEW = couch_packages.RELEASES
MAINTENANCE = {"status": "maintenance_mode"}
UP = {"status": "ok", "seeds": {}}
SERVICE = "systemctl is-active couchdb"


def check(fleets: Fleets) -> None:
    """Print each passed check and stop at the first failure."""
    fleets.up(CouchDB(), FleetSpec(NAME, (("debian12", 2),), OLD, prefix="db", data=NODATA, balancers=2), None)
    host = Host(fleets, fleets.node(NAME, "db1"))
    couch = client(host.node)
    members = couch.members()
    couch.put("_node", "_local", "_config", "couchdb", "maintenance_mode", body="true")
    _check_balancers(fleets, host)
    _check_packages(host, couch)
    expect("the membership is unchanged", couch.members() == members, couch.members())
    _check_identity(host, couch)


def _check_balancers(fleets: Fleets, host: Host) -> None:
    balancers = CouchDB().balancers
    first, second = (Host(fleets, fleets.node(NAME, name)) for name in ("lb1", "lb2"))
    _wait("the load balancer drains a node in maintenance mode", first, "NOLB")
    host.run("systemctl stop couchdb")
    _wait("the load balancer marks a stopped node down", first, "DOWN")
    address = haproxy.virtual_address(fleets.podman, NAME)
    first.run("systemctl stop haproxy")
    wait_until("the virtual address goes to the second balancer", lambda: address in second.run("ip address"))
    expect("the second balancer serves the virtual address", "db2" in balancers.servers(address))


def _wait(what: str, balancer: Host, status: str) -> None:
    wait_until(what, lambda: CouchDB().balancers.servers(balancer.node.address)["db1"] == status)
    expect(what, True)


def _check_packages(host: Host, couch: Couch) -> None:
    good, bad, same, noconf = (Path(folder, couch_packages.file_name(NEW)) for folder in (".", "bad", "same", "noconf"))
    expect("dpkg asks which vm.args to keep", not _install(host, good))
    expect(f"{NEW} can be installed", _install(host, good, "--force-confold"))
    expect(f"{NEW} runs, in maintenance", (couch.version(), couch.up()) == (NEW, MAINTENANCE), couch.up())
    _install(host, same, "--force-confold")
    expect(f"the server of same/ still reports {OLD}", couch.version() == OLD, couch.version())
    expect("bad/ can be installed", _install(host, bad, "--force-confold"))
    expect("the server of bad/ does not run", host.shell(SERVICE)[1] == "failed\n", host.shell(SERVICE))
    _install(host, noconf, "--force-confold")
    expect("noconf/ takes the node out of maintenance", (couch.version(), couch.up()) == (NEW, UP), couch.up())


def _check_identity(host: Host, couch: Couch) -> None:
    """Check the effects of a changed cookie and name in a two-node cluster."""
    cookie, name = (Path(folder, couch_packages.file_name(NEW)) for folder in ("cookie", "name"))
    _install(host, cookie, "--force-confold")
    connected, configured = couch.members()
    expect("cookie/ isolates the node", (len(connected), len(configured)) == (1, 2), couch.members())
    expect("the isolated node reports itself healthy", couch.up() == UP, couch.up())
    _install(host, name, "--force-confold")
    expect("name/ adds a cluster member", len(couch.members()[1]) == 3, couch.members())


def _install(host: Host, package: Path, *options: str) -> bool:
    try:
        host.node.install(host.fleets.podman, packages.folder(host.fleets.cache) / package, *options)
    except CommandFailed:
        return False
    if package.parent.name != "bad":
        wait_until("CouchDB responds", lambda: bool(client(host.node).members()))
    return True
