# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The backup of a server that has lost data or disk space. Only the servers' APIs and the shell judge."""

from __future__ import annotations

import json
from contextlib import closing

import engines
import pytest
from backup_data import DATA, LINES, fill, fill_influxdb_2, points
from backups import ACCEPTED, DIRECTORY, RESTORE, back_up, causes, column, restore_default, result
from couchdb_fleet import Cluster, package
from host_changes import give_disk
from influxdb2_fleet import NODE, Fleet2, needs_real_servers, target
from vendor_versions import needs

from dbfleet_lab.shell import wait_until

pytestmark = pytest.mark.vendor


def influxdb(fleet, version="1.12.4"):
    one = fleet("--version", version, "--data", "none", kind=Fleet2, fleet_backup_dir=DIRECTORY)
    fill(one)
    return one


def manifest(one, name, node=NODE):
    return json.loads(one.sh(node, f"cat {DIRECTORY}/{node}/{name}/manifest.json"))


def back_up_damaged(one, cause, node=NODE):
    """Require a failed run and a finished backup that both name the cause, and return the backup's name."""
    run = one.run(playbook="backup")
    report = result(run, "backup")
    assert (run.code, report["nodes"][0]["status"]) == (2, "failed"), run.text
    assert cause in report["nodes"][0]["reason"]
    assert "data-damaged" in run.offered("fleet_accept")
    assert cause in manifest(one, report["run"], node)["proof"]["damage"][0]["message"]
    one.sh(node, f"cd {DIRECTORY}/{node}/{report['run']} && sha256sum --quiet -c SHA256SUMS")
    return report["run"]


@needs_real_servers
def test_a_restore_passes_over_the_backup_without_metadata(fleet):
    one = influxdb(fleet)
    whole = back_up(one)
    one.restart(f"rm {DATA}/meta/meta.db")
    damaged = back_up_damaged(one, "meta.db was lost")

    blocked = one.run(**RESTORE)
    assert causes(blocked) == ["restore-replaces"]
    assert any(damaged in found["message"] for found in column(blocked, "findings")[0])
    assert causes(one.run(**ACCEPTED, fleet_backup_name=damaged)) == ["data-damaged"]
    restore_default(one, whole)
    assert points(one) == len(LINES)
    back_up(one)


@needs_real_servers
def test_a_damaged_tsm_file_fails_the_backup_until_it_is_accepted(fleet):
    one = influxdb(fleet)
    one.sh(NODE, "influxd backup -portable /tmp/flushed")
    file = one.sh(NODE, f"ls {DATA}/data/d/autogen/*/*.tsm | head -1")
    one.sh(NODE, f"printf flipped | dd of={file} bs=1 seek=12 conv=notrunc")
    back_up_damaged(one, file)
    one.sh(NODE, "systemctl stop influxdb")
    back_up_damaged(one, file)
    one.restart(f": > {file}")
    assert points(one) < len(LINES)
    back_up_damaged(one, file)

    accepted = one.run(playbook="backup", fleet_accept="data-damaged")
    assert accepted.code == 0, accepted.text
    assert manifest(one, result(accepted, "backup")["run"])["proof"]["damage"]


@needs_real_servers
def test_an_upgrade_stops_after_the_backup_of_a_server_that_has_set_a_file_aside(fleet):
    one = influxdb(fleet, "1.8.10")
    one.sh(NODE, "influxd backup -portable /tmp/flushed")
    one.restart(f": > $(ls {DATA}/data/d/autogen/*/*.tsm | head -1)")
    upgrade = {"playbook": "influxdb", **target("1.12.4", "influxdb_1.12.4_amd64.deb")}
    refused = one.run(**upgrade)
    assert (refused.is_stopped_by("data-damaged"), one.version(NODE)) == (True, "1.8.10"), refused.text
    assert manifest(one, refused.report["run"]["id"])["proof"]["damage"]

    run = one.run(**upgrade, fleet_accept="data-damaged")
    assert (run.code, one.version(NODE)) == (0, "1.12.4"), run.text
    assert ".tsm.bad" in run.message("data-damaged")


@needs_real_servers
def test_a_disk_with_the_data_and_the_state_directory_is_nearly_full(fleet):
    one = influxdb(fleet)
    one.sh(NODE, "systemctl stop influxdb")
    give_disk(one, NODE, DATA, "1g")
    one.sh(NODE, "mkdir -p -m 700 /var/lib/dbfleet; systemctl start influxdb")
    give_disk(one, NODE, "/var/lib/dbfleet", "20m")
    assert points(one) == len(LINES)
    one.sh(NODE, f"fallocate -l $(($(df --output=avail -B1 {DATA} | tail -1) - (47 << 20))) {DATA}/ballast")

    name = back_up(one)
    proof = manifest(one, name)["proof"]
    assert (proof["method"], "disk space" in proof["detail"], proof["damage"]) == ("read", True, [])
    assert one.sh(NODE, f"ls -A {DIRECTORY}/{NODE}") == name

    one.sh(NODE, f"systemctl stop influxdb; rm -r {DATA}/*")
    assert one.run(**ACCEPTED, fleet_state_dir="/var/lib/roomy").code == 0
    assert points(one) == len(LINES)


def test_the_disk_of_the_data_and_the_state_fills_during_a_backup_to_another(fleet):
    one = influxdb(fleet, "1.8.10")
    one.sh(NODE, "systemctl stop influxdb")
    give_disk(one, NODE, DATA, "600m")
    one.sh(NODE, "systemctl start influxdb")
    assert points(one) == len(LINES)
    state = {"fleet_state_dir": f"{DATA}/state"}

    run = one.start(playbook="backup", fleet_bandwidth=1, **state)
    run.wait_until("the copy has begun", lambda: one.sh(NODE, f"ls -d {DIRECTORY}/{NODE}/*/package || true"))
    one.sh(NODE, f"cat /dev/zero > {DATA}/ballast || true")
    run.wait()
    [node] = result(run, "backup")["nodes"]
    assert (run.code, DATA in node["reason"], DIRECTORY in node["reason"]) == (2, True, False), run.text
    assert "full" in node["reason"]

    one.sh(NODE, f"rm {DATA}/ballast")
    again = one.run(playbook="backup", **state)
    assert again.code == 0, again.text
    assert one.sh(NODE, f"ls -A {DIRECTORY}/{NODE}") == result(again, "backup")["run"]

    assert one.run(playbook="status", fleet_status_strict=True, **state).code == 0
    one.sh(NODE, f"rm -r {DIRECTORY}/{NODE}/*/package")
    assert one.run(playbook="status", fleet_status_strict=True, **state).code == 2


@needs_real_servers
def test_influxdb_2_has_lost_its_bolt_file_and_so_its_tokens(fleet):
    one = fleet("--product", "influxdb2", "--version", "2.7.12", kind=Fleet2, fleet_backup_dir=DIRECTORY)
    with closing(one.client()) as client:
        fill_influxdb_2(client)
    whole = back_up(one)
    one.sh(NODE, f"rm {DATA}/influxd.bolt")
    back_up_damaged(one, "influxd.bolt does not exist")
    one.restart("true")
    back_up_damaged(one, "influxd.bolt was lost")
    restore_default(one, whole)
    assert points(one) == len(LINES)


@needs("3.5.2")
def test_couchdb_has_replaced_a_lost_shard_with_an_empty_one(fleet):
    options = ("--product", "couchdb", "--version", "3.5.2", "--nodes", "1", "--balancers", "0")
    one = fleet(*options, kind=Cluster, fleet_backup_dir=DIRECTORY, fleet_rollback_package=package("3.5.2"))
    couch = one.couch("db1")
    couch.put("stock")
    couch.post("stock", "_bulk_docs", body={"docs": [{"_id": str(number)} for number in range(100)]})
    whole = back_up(one)
    shard = "$(ls /opt/couchdb/data/shards/*/stock.*.couch | head -1)"
    one.sh("db1", f"systemctl stop couchdb; rm {shard}; systemctl start couchdb")
    wait_until("it responds", lambda: one.sh("db1", "curl -s localhost:5984 || true"))
    assert couch.get("stock")["doc_count"] < 100
    back_up_damaged(one, "were created again", "db1")
    restore_default(one, whole)
    assert couch.get("stock")["doc_count"] == 100


@needs("3.5.2")
def test_couchdb_has_lost_an_open_shard_on_a_node_without_room_for_a_trial(fleet):
    options = ("--product", "couchdb", "--version", "3.5.2", "--nodes", "1", "--balancers", "0")
    one = fleet(*options, kind=Cluster, fleet_backup_dir=DIRECTORY, fleet_rollback_package=package("3.5.2"))
    one.couch("db1").put("stock")
    one.sh("db1", "mkdir -p -m 700 /var/lib/dbfleet")
    give_disk(one, "db1", "/var/lib/dbfleet", "200m")
    proof = manifest(one, back_up(one), "db1")["proof"]
    assert (proof["method"], proof["damage"], proof.get("unchecked")) == ("read", [], None)
    one.sh("db1", "rm $(ls /opt/couchdb/data/shards/*/stock.*.couch | head -1)")
    back_up_damaged(one, "These shards have no file", "db1")


@engines.needs_engines
def test_a_container_with_a_full_state_directory_and_then_without_its_users(fleet):
    one = engines.influxdb(fleet, "1.8.10", "1.12.4", engines.compose, bind=True)
    one.variables["fleet_backup_dir"] = DIRECTORY
    one.sh(NODE, "mkdir -p -m 700 /var/lib/dbfleet; mount -t tmpfs -o size=20m,mode=700 disk /var/lib/dbfleet")
    whole = back_up(one)
    one.sh(NODE, "umount /var/lib/dbfleet")
    one.sh(NODE, "docker stop influxdb; rm /srv/influxdb/data/meta/meta.db; docker start influxdb")
    one.client().wait(60)
    back_up_damaged(one, "meta.db was lost")
    restore_default(one, whole)
    one.require("1.8.10")
