# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Checks that the Cloudant Local simulator supports the upgrade in IBM's manual."""

from __future__ import annotations

from dbfleet_lab.checks.helpers import NAME, Host, expect
from dbfleet_lab.containers.fleet import Fleets
from dbfleet_lab.containers.node import NODATA
from dbfleet_lab.packaging import cloudant_packages, packages
from dbfleet_lab.provisioning.cloudant import Cloudant
from dbfleet_lab.provisioning.clustered import client
from dbfleet_lab.provisioning.interface import FleetSpec

OLD, NEW = cloudant_packages.RELEASES
PROCESSES = "ps -u cloudant -o args="
IN, OUT = "The node is IN maintenance mode.\n", "The node is OUT of maintenance mode.\n"


def check(fleets: Fleets) -> None:
    """Print each passed check and stop at the first failure."""
    fleets.up(Cloudant(), FleetSpec(NAME, (("debian12", 2),), OLD, prefix="db", data=NODATA), None)
    host = Host(fleets, fleets.node(NAME, "db2"))
    members = host.run("cast cluster status")
    expect("CAST reports that the node is in maintenance", host.run("cast node maintenance --true") == IN)
    host.run("cast cluster export /root/dbnode.yaml")
    _uninstall(host)
    left = host.run(PROCESSES)
    expect("epmd outlives the uninstallation", "epmd" in left and "--home" not in left, left)
    host.run("pkill -u cloudant")
    _install(host, "--maintenance -db -c /root/dbnode.yaml")
    found = client(host.node).get()
    expect(f"the server is {NEW}", (found["version"], found["vendor"]["version"]) == ("2.0.0", NEW), found)
    expect("the node starts in maintenance mode", host.run("cast node maintenance") == IN)
    expect("the membership is unchanged", host.run("cast cluster status") == members)
    expect("CAST reports that the node is out of maintenance", host.run("cast node maintenance --false") == OUT)
    _uninstall(host)
    _install(host, "-db")
    lonely = host.run("cast cluster status")
    expect("without dbnode.yaml the node is isolated", lonely.count("online") == 1, lonely)


def _uninstall(host: Host) -> None:
    host.run("cast system uninstall && /root/cloudant/uninstall/uninstall.bin")


def _install(host: Host, options: str) -> None:
    installer = host.node.put(host.fleets.podman, packages.folder(host.fleets.cache) / cloudant_packages.file_name(NEW))
    expect("nothing is installed unless the licence is accepted", host.shell(f"{installer} </dev/null")[0] == 1)
    host.run(f"{installer} -- -s && cast system install {options}")
