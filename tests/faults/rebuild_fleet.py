# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Three CouchDB members, of which one is wiped and rebuilt."""

from __future__ import annotations

from typing import Any

from backups import DIRECTORY
from couchdb_fleet import NEW, NODES, Cluster, Start

from dbfleet_lab.packaging import vendor_packages

LOST = "db3"
REBUILD: dict[str, Any] = {"playbook": "restore", "fleet_hosts": LOST}
ACCEPTED: dict[str, Any] = {**REBUILD, "fleet_accept": "restore-replaces"}
VERSION = max([NEW, *vendor_packages.versions("couchdb")])


def start(fleet: Start, *options: str, version: str = VERSION) -> Cluster:
    usual = ("--product", "couchdb", "--version", version, "--nodes", "3", "--balancers", "1")
    return fleet(*usual, *options, kind=Cluster, fleet_backup_dir=DIRECTORY, fleet_hosts=",".join(NODES))


def wipe(one: Cluster) -> None:
    """Leave a machine without the package, its files and the state directory."""
    one.sh(LOST, "systemctl stop couchdb; dpkg --purge couchdb 2>&1")
    one.sh(LOST, "rm -rf /opt/couchdb /var/lib/couchdb /var/log/couchdb /var/lib/dbfleet")
