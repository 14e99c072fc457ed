# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""A job is canceled while a CouchDB member is in maintenance mode."""

import json
import shlex
import shutil
import time

import pytest
from conftest import installation, wait_for_workers
from couchdb_fleet import INSTALL, MAINTENANCE, NODES, OK, OLD, Cluster, Watch, noticed_nothing, package
from lock_runners import NEW_CONTAINER
from runs import launch
from triggers import kill_at, step, wait_for

from dbfleet_lab.shell import wait_until


# A pipeline's job also selects the members that the dead run has only locked.
@pytest.mark.parametrize("selection", [(), ("-e", "fleet_hosts=cloudant_db")], ids=["member", "group"])
def test_the_printed_command_returns_the_member_from_a_new_container(fleet, monkeypatch, selection):
    monkeypatch.setenv("ANSIBLE_STDOUT_CALLBACK", "dbfleet.upgrade.fleet")
    options = ("--product", "couchdb", "--nodes", "3", "--balancers", "1")
    three = fleet(*options, kind=Cluster, fleet_rollback_package=package(OLD))
    peers = [three.installed(node) for node in NODES[1:]]
    with three.load() as load:
        canceled = three.start()
        kill_at(canceled, INSTALL)
        [entry] = canceled.report["run"]["out_of_service"]
        assert (entry["nodes"], entry["omitted"]) == (["db1"], [])
        assert entry["command"] in canceled.console
        shutil.copytree(canceled.reports, three.folder / "canceled")

        status = three.run("--limit", "db1", playbook="status")
        [named] = json.loads((status.reports / "status.json").read_text())["out_of_service"]
        assert named["nodes"] == ["db1"]
        assert named["command"] in status.console
        wait_until("db1 is in maintenance mode", lambda: Watch(three.couch("db1"))._status() == MAINTENANCE)

        command = [*NEW_CONTAINER, *shlex.split(entry["command"]), *selection]
        recovery = launch(installation(three.core), command, three.folder / "recovery.txt", canceled.reports).wait()
        assert (recovery.code, three.up()) == (0, [OK] * 3), recovery.text
    assert recovery.report["run"]["out_of_service"] == []
    assert [three.installed(node) for node in NODES[1:]] == peers
    noticed_nothing(load, three.couches())


@pytest.mark.parametrize("playbook", ["recover", "cloudant_db"])
def test_the_reports_have_the_backups_and_the_outage_of_a_killed_run(fleet, playbook):
    options = ("--product", "couchdb", "--nodes", "3", "--balancers", "0")
    three = fleet(*options, kind=Cluster, fleet_rollback_package=package(OLD))
    for name in NODES:
        three.sh(name, "mkdir /srv/backups")
    killed = three.start(fleet_backup_dir="/srv/backups")
    kill_at(killed, INSTALL)
    wait_for_workers(three)
    assert [name for name in NODES if killed.nodes[name].get("full_backup")] == list(NODES)

    out_before = time.time()
    time.sleep(20)
    following = three.start("--limit", "db1", playbook=playbook)
    wait_for(following, step("cloudant_db.verify_cluster"))  # it ends the outage
    outage = time.time() - out_before
    following.wait()
    assert (following.code, three.up()) == (0, [OK] * 3), following.text
    assert following.nodes["db1"]["downtime"] >= outage - 1
