# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A job on the node sends the administrator's former password, so CouchDB from 3.4 locks the run out."""

from __future__ import annotations

from pathlib import Path

import pytest
from couchdb_actions import passed, restart, start, upgrade
from couchdb_fleet import OK, Cluster, Start, is_whole, package
from runs import phrase
from triggers import step, wait_for
from vendor_versions import FIRST, LAST, needs

from dbfleet_lab.datasets.couch_fixture import ADMIN
from dbfleet_lab.packaging import variants
from dbfleet_lab.shell import wait_until

NAMED = phrase("authentication lockout")
REQUEST = f"curl -s -u {ADMIN[0]}:former http://127.0.0.1:5984/_session"


def start_locking(fleet: Start) -> Cluster:
    """Start a version with the lockout, to be upgraded to another revision of its package."""
    one = start(fleet, LAST)
    revised = variants.derive(Path(package(LAST)["file"]), one.folder / "revised", "+1")
    one.variables.update(fleet_target_version=LAST, fleet_package={"file": str(revised)})
    return one


def start_job(one: Cluster) -> None:
    one.sh("db1", f"systemd-run --unit job sh -c 'while sleep 0.2; do {REQUEST}; done'")


def is_locked(one: Cluster) -> bool:
    return "locked" in one.sh("db1", REQUEST.replace("former", ADMIN[1]))


@needs(LAST)
@pytest.mark.parametrize("nodes", [1, 3], ids=["single", "cluster"])
def test_a_new_version_that_locks_is_rolled_back(fleet: Start, nodes: int) -> None:
    one = start(fleet, FIRST, nodes)
    start_job(one)
    run = upgrade(one, LAST, fleet_accept=["logins-locked"])
    assert run.statuses()["db1"] == "rolled_back" and NAMED in run.nodes["db1"]["reason"], run.text[-4000:]
    assert "127.0.0.1" in run.message("logins-locked", "db1")
    is_whole(one, FIRST)
    one.sh("db1", "systemctl stop job")
    wait_until("the failures are over", lambda: upgrade(one, LAST, "--check").code == 0)
    passed(one, upgrade(one, LAST), LAST)


@needs(LAST)
@pytest.mark.parametrize(
    "route", [{}, {"cloudant_db_host": "127.0.0.1", "cloudant_db_delegate": "db1"}], ids=["direct", "local"]
)
def test_an_old_version_that_locks_too_serves_until_it_can_be_verified(fleet: Start, route: dict[str, str]) -> None:
    one = start_locking(fleet)
    one.variables.update(route)
    run = one.start()
    wait_for(run, step("cloudant_db.install"))
    start_job(one)
    run.wait()
    assert run.statuses() == {"db1": "rollback_unverified"} and NAMED in run.nodes["db1"]["reason"], run.text[-4000:]
    assert (one.versions(), one.up()) == ([LAST], [OK])
    restart(one, "systemctl stop job")
    passed(one, one.run(), LAST)


@needs(LAST)
def test_a_lockout_is_refused_in_preflight_until_a_remedy_is_followed(fleet: Start) -> None:
    one = start_locking(fleet)
    one.set("db1", "admins", "upgrades", "pw-upgrades")
    one.set("db1", "chttpd_auth_lockout", "max_lifetime", "90000")
    restart(one, "true")
    start_job(one)
    wait_until("the lockout begins", lambda: is_locked(one))
    refused = one.run()
    assert refused.code != 0 and NAMED in refused.message("api-locked"), refused.text[-4000:]
    own = one.run("--check", cloudant_db_admin_user="upgrades", cloudant_db_admin_password="pw-upgrades")
    assert own.code == 0, own.text[-4000:]
    one.sh("db1", "systemctl stop job")
    wait_until("the lockout ends", lambda: not is_locked(one))
    assert one.run("--check").code == 0
