# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A CouchDB node is the same service after an upgrade and after a rollback: settings, logins and listeners.

The tests across 3.4 need Apache's packages of 3.3.1, 3.4.3 and 3.5.2 in DBFLEET_LAB_PACKAGES.
"""

from __future__ import annotations

from typing import Any

import pytest
from conftest import Run
from test_cloudant_db import OK, Cluster, Start, is_whole, package

from dbfleet_lab import genuine
from dbfleet_lab.couch import Couch
from dbfleet_lab.shell import LabError, wait_until

FIRST, MIDDLE, LAST = "3.3.1", "3.4.3", "3.5.2"
ETC = "/opt/couchdb/etc"
needs_vendor = pytest.mark.skipif(
    not {FIRST, MIDDLE, LAST} <= set(genuine.versions("couchdb")), reason="needs Apache's packages"
)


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


def findings(run: Run) -> dict[str, str]:
    return {one["id"]: one["message"] for one in run.nodes["db1"]["findings"]}


def settings(one: Cluster) -> dict[str, dict[str, str]]:
    return one.couch("db1").get("_node", "_local", "_config")


def sign_up(one: Cluster, name: str) -> None:
    user = {"name": name, "password": f"pw-{name}", "roles": [], "type": "user"}
    one.couch("db1").put("_users", f"org.couchdb.user:{name}", body=user)


def logs_in(one: Cluster, name: str) -> bool:
    try:
        return Couch(one.address("db1"), (name, f"pw-{name}")).get("_session")["userCtx"]["name"] == name
    except LabError:
        return False


@needs_vendor
def test_settings_and_logins_survive_two_upgrades_and_two_rollbacks(fleet: Start) -> None:
    one = start(fleet, FIRST)
    restart(one, "printf '[admins]\\nfirst = pw-first\\n' > local.d/10-admins.ini; chown couchdb local.d/*")
    vm_args = one.vm_args("db1")
    passed(one, upgrade(one, MIDDLE), MIDDLE)
    one.set("db1", "couchdb", "max_document_size", "7000000")
    one.set("db1", "chttpd_auth", "timeout", "3600")
    sign_up(one, "ann")
    passed(one, upgrade(one, LAST), LAST)
    one.set("db1", "admins", "second", "pw-second")
    sign_up(one, "bob")
    for version in (LAST, MIDDLE, FIRST):
        if version != LAST:
            passed(one, roll_back(one), version)
        now = settings(one)
        assert (now["couchdb"]["max_document_size"], now["chttpd_auth"]["timeout"]) == ("7000000", "3600")
        assert sorted(now["admins"]) == ["admin", "first", "second"]
        assert [name for name in ("first", "second", "ann", "bob") if not logs_in(one, name)] == []
        assert one.vm_args("db1") == vm_args
    assert one.sh("db1", f"grep -rl 'dbfleet\\|^maintenance_mode' {ETC} || true") == ""
