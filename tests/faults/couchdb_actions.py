# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""What an operator and a user do to a CouchDB fleet: start, edit, upgrade, roll back and log in."""

from __future__ import annotations

from typing import Any

from couchdb_fleet import OK, Cluster, Start, is_whole, package
from runs import Run

from dbfleet_lab.clients.couchdb_api import Couch
from dbfleet_lab.shell import LabError, wait_until

ETC = "/opt/couchdb/etc"


def start(fleet: Start, version: str, nodes: int = 1) -> Cluster:
    options = ("--product", "couchdb", "--version", version, "--nodes", str(nodes), "--balancers", str(int(nodes > 1)))
    return fleet(*options, kind=Cluster, cloudant_db_ready_timeout=60)


def restart(one: Cluster, script: str) -> None:
    """Edit the first node's files as an operator would."""
    one.sh("db1", f"set -e; cd {ETC}; {script}; systemctl restart couchdb")
    wait_until("CouchDB responds", lambda: one.couch("db1").up()["status"] == OK)


def upgrade(one: Cluster, version: str, *options: str, **extra: Any) -> Run:
    return one.run(*options, fleet_target_version=version, fleet_package=package(version), **extra)


def roll_back(one: Cluster, *options: str, **extra: Any) -> Run:
    return one.run(*options, playbook="rollback", fleet_hosts="cloudant_db", **extra)


def passed(one: Cluster, run: Run, version: str) -> None:
    assert run.code == 0, run.text[-6000:]
    is_whole(one, version)


def sign_up(one: Cluster, name: str) -> None:
    user = {"name": name, "password": f"pw-{name}", "roles": [], "type": "user"}
    one.couch("db1").put("_users", f"org.couchdb.user:{name}", body=user)


def logs_in(one: Cluster, name: str) -> bool:
    try:
        return Couch(one.address("db1"), (name, f"pw-{name}")).get("_session")["userCtx"]["name"] == name
    except LabError:
        return False
