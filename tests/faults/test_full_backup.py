# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The playbook backup, and the full backup of an upgrade."""

from __future__ import annotations

import json

from couchdb_fleet import NEW, OLD, Cluster, package
from vendor_versions import needs

from dbfleet_lab.shell import wait_until

DIRECTORY = "/srv/full backups"


def start(fleet, *options, **variables):
    started = fleet(*options, fleet_backup_dir=DIRECTORY, **variables)
    for node in started.hosts:
        started.sh(node, f"mkdir '{DIRECTORY}'")
    return started


def couchdb(fleet):
    return start(fleet, "--product", "couchdb", "--nodes", "3", kind=Cluster)


def backups(started):
    """Return the names of each node's backups, finished or not."""
    return [started.sh(node, f"ls '{DIRECTORY}/{node}' 2>/dev/null || true").split() for node in started.hosts]


def result(run):
    return json.loads((run.reports / "backup.json").read_text(encoding="utf-8"))


def test_the_playbook_backs_up_a_whole_cluster_or_nothing(fleet):
    three = couchdb(fleet)
    dry = three.run("--check", playbook="backup")
    assert dry.code == 0, dry.text
    assert "dbfleet" not in three.sh("db1", "ls /var/lib").split()

    three.sh("db2", f"rmdir '{DIRECTORY}'")
    refused = three.run(playbook="backup")
    assert (refused.code, {node["status"] for node in result(refused)["nodes"]}) == (2, {"refused"}), refused.text
    assert backups(three) == [[], [], []]

    three.sh("db2", f"mkdir '{DIRECTORY}'")
    good = three.run(playbook="backup")
    assert good.code == 0, good.text
    assert backups(three) == [[result(good)["run"]]] * 3
    assert three.left_behind() == ""
    assert three.sh("db1", "find /var/lib/dbfleet -name '*.deb'") == ""


def test_the_role_backs_up_the_hosts_of_the_operators_play(fleet, tmp_path):
    three = start(fleet, "--nodes", "3")
    three.sh("influx2", f"rmdir '{DIRECTORY}'")
    tasks = [{"include_role": {"name": "dbfleet.upgrade.backup"}}, {"command": "touch /tmp/after-backup"}]
    play = tmp_path / "own.yml"
    play.write_text(json.dumps([{"hosts": "influx1,influx2", "gather_facts": False, "tasks": tasks}]))
    run = three.run(playbook=str(play))
    assert run.recap("failures") == {"influx2": 1}, run.text
    assert backups(three) == [[result(run)["run"]], [], []]
    assert result(run)["nodes"][0]["full_backup"]["proof"]
    assert ["after-backup" in three.sh(node, "ls /tmp") for node in three.hosts] == [True, False, False]


def test_a_slice_without_the_first_host_is_backed_up(fleet):
    two = start(fleet, "--nodes", "2")
    run = two.run(playbook="backup", fleet_slice="2/2")
    assert run.code == 0, run.text
    assert [len(names) for names in backups(two)] == [0, 1]


def test_a_cluster_keeps_the_backup_from_before_its_first_change(fleet):
    three = couchdb(fleet)
    limited = three.run("--limit", "db1")
    assert limited.is_stopped_by("full-backup"), limited.text

    first = three.run(fleet_pause_after=1, fleet_deadline="1h")
    assert [first.nodes[name]["status"] for name in three.hosts] == ["done", "later", "later"], first.text
    whole_set = [[first.report["run"]["id"]]] * 3
    assert backups(three) == whole_set
    assert three.left_behind() == ""

    second = three.run("--limit", "db2")
    assert three.versions() == [NEW, NEW, OLD], second.text
    assert second.nodes["db2"]["full_backup"]["reused"]
    assert backups(three) == whole_set


def test_recover_ends_the_copy_of_an_interrupted_backup_or_restore(fleet):
    one = start(fleet, "--nodes", "1", fleet_hosts="influxdb")
    assert one.run(playbook="backup").code == 0
    finished = backups(one)
    process = one.sh("influx1", one.processes)
    copies = "find /var/lib -name '*.dbfleet-restore'"

    for playbook, job in (("backup", "full-backup-job"), ("restore", "restore-job")):
        record = f"cat /var/lib/dbfleet/{job}.json 2>/dev/null || true"
        run = one.start(playbook=playbook, fleet_bandwidth=0.05, fleet_accept=["restore-replaces"])
        run.wait_until("it copies", lambda record=record: "copying" in one.sh("influx1", record))
        run.kill()
        recovery = one.run(playbook="recover")
        assert recovery.code == 0, recovery.text
        wait_until("the copy has ended", lambda record=record: "canceled" in one.sh("influx1", record), 60)
        assert (backups(one), one.sh("influx1", copies)) == (finished, "")
    assert one.sh("influx1", one.processes) == process


def test_a_backup_leaves_the_other_playbooks_as_they_are(fleet):
    one = start(fleet, "--nodes", "1", "--image", "oldhost")
    one.sh("influx1", "mkdir -p /var/lib/dbfleet/full-backup-unfinished.json")  # so the backup fails after preflight
    failed = one.run(influxdb_trial="never")
    assert (failed.statuses(), one.version("influx1")) == ({"influx1": "refused"}, "1.3.9"), failed.text

    one.sh("influx1", "rmdir /var/lib/dbfleet/full-backup-unfinished.json")
    upgrade = one.run()
    assert upgrade.code == 0, upgrade.text
    assert upgrade.nodes["influx1"]["full_backup"]["proof"]["method"] == "started"

    for playbook in ("backup", "status", "rollback", "cleanup"):
        run = one.run("--limit", "influx1", playbook=playbook, fleet_status_strict=True)
        assert run.code == 0, run.text
    assert len(backups(one)[0]) == 2


@needs("2.3.1", "3.5.2")
def test_a_one_way_upgrade_takes_a_backup_that_cleanup_removes(fleet):
    one = fleet("--product", "couchdb", "--version", "2.3.1", "--nodes", "1", "--balancers", "0", kind=Cluster)
    run = one.run(fleet_target_version="3.5.2", fleet_package=package("3.5.2"), fleet_accept=["clients-unchecked"])
    assert run.code == 0, run.text
    assert run.nodes["db1"]["full_backup"]["path"].startswith("/var/lib/dbfleet/full-backup/db1/")
    assert "dbfleet.upgrade.restore" in json.dumps(run.report["next"])

    cleanup = one.run(playbook="cleanup")
    assert "full-backup" not in one.sh("db1", "ls /var/lib/dbfleet").split(), cleanup.text
