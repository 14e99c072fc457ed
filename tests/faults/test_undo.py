# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""After a restore and its undo, the server has its newer data, version and configuration. Its API and the shell judge."""

from __future__ import annotations

import shlex

import pytest
from archive_installs import TO_ARCHIVE
from backups import ACCEPTED, INCOMPLETE, RESTORE, back_up, causes, column, result
from couchdb_fleet import Cluster, package
from host_changes import give_disk
from influxdb2_fleet import NODE, V1, needs_real_servers, start, target, verified
from influxdb_fleet import WRITE, points
from outcomes import succeed
from reader import DIRECTORY
from restore_undo import UNDO, back_up_and_upgrade, restore_and_write, write_newer_data
from runs import phrase
from server_state import configuration, influx_metadata
from vendor_versions import needs

from dbfleet_lab.packaging.influxdb2_packages import NEW, OLD
from dbfleet_lab.shell import wait_until

LATEST_V1 = "1.12.4"
SERVICE_FILES = "/etc/influxdb /etc/default /etc/systemd/system /lib/systemd/system/influxdb.service"
STEPS = "prepared begun stopped saved set_aside cleared filled installed replaced starting started".split()
KILLER = """
import json, os
def rename(source, target, rename=os.rename):
    rename(source, target)
    if target == "/var/lib/dbfleet/restore.json":
        record = json.load(open(target))
        step = "".join(record["done"][-1:])
        if record["name"] == "undo" and step and step not in open("/root/kills").read().split():
            print(step, file=open("/root/kills", "a"), flush=True)
            os.kill(os.getpid(), 9)
os.rename = rename
"""
"""Kills the undo's process once after each step that it records."""


@needs_real_servers
@pytest.mark.parametrize("old", [OLD, V1], ids=["within_2", "conversion"])
def test_influxdb_2(fleet, old):
    one = start(fleet, old)
    if old == OLD:  # the data is then copied, and the WAL is renamed
        one.sh(NODE, "systemctl stop influxdb")
        for part in ("data", "wal"):
            give_disk(one, NODE, f"/var/lib/influxdb/engine/{part}", "2g")
        one.restart("true")
    back_up_and_upgrade(one, **target(NEW))
    write_newer_data(one)
    before = influx_metadata(one), configuration(one, SERVICE_FILES)
    restore_and_write(one, old)

    succeed(one, **UNDO)

    one.require(NEW)
    one.sh(NODE, "rm /etc/influxdb/config.toml.defaults")  # the package's script writes it beside an existing file
    assert (influx_metadata(one), configuration(one, SERVICE_FILES)) == before
    succeed(one, playbook="status")


@needs_real_servers
def test_influxdb_is_killed_after_each_step(fleet):
    one = start(fleet, V1, "--restartable")
    host = one.host()
    host.pin_address()
    back_up_and_upgrade(one, **target(LATEST_V1, "influxdb_1.12.4_amd64.deb"))
    one.sh(NODE, "echo '# edited after the backup' >> /etc/influxdb/influxdb.conf")
    write_newer_data(one)
    before = influx_metadata(one), configuration(one, SERVICE_FILES)
    restored = restore_and_write(one, V1)
    assert "fleet_backup_name=undo" in column(restored, "next_steps")[0][-1]
    rollback = succeed(one, playbook="rollback", fleet_hosts="influxdb")
    assert "fleet_backup_name=undo" in rollback.remedy("restore-replaces")
    succeed(one, playbook="cleanup")

    effects = one.effects(NODE)
    assert causes(one.run(**RESTORE, fleet_backup_name="undo")) == ["restore-replaces"]
    succeed(one, "--check", **UNDO)
    assert one.effects(NODE) == effects

    site = "/usr/lib/python3/dist-packages"
    one.sh(NODE, f"printf %s {shlex.quote(KILLER)} > {site}/killer.py; echo 'import killer' > {site}/killer.pth")
    one.sh(NODE, "touch /root/kills")
    for _attempt in range(3):  # a run resumes its process twice
        assert causes(one.run(**UNDO)) == ["killed"]
        host.crash()
        one.sh(NODE, "! pgrep -x influxd")
    assert "fleet_backup_name=undo" in result(one.run(playbook="backup"), "backup")["nodes"][0]["reason"]
    run = succeed(one, **UNDO)

    assert one.sh(NODE, "cat /root/kills").split() == STEPS
    one.require(LATEST_V1)
    assert (influx_metadata(one), configuration(one, SERVICE_FILES)) == before
    one.sh(NODE, f"grep -rq since_the_restore {' '.join(column(run, 'aside')[0])}")
    process = one.sh(NODE, one.processes)
    assert column(succeed(one, **RESTORE, fleet_backup_name="undo"), "status") == ["nothing"]
    assert one.sh(NODE, one.processes) == process


@needs_real_servers
def test_a_conversion_since_the_restore_is_undone_too_and_can_be_repeated(fleet):
    one = start(fleet, V1)
    back_up_and_upgrade(one, **target(LATEST_V1, "influxdb_1.12.4_amd64.deb"))
    write_newer_data(one)
    before = influx_metadata(one), configuration(one, SERVICE_FILES)
    restore_and_write(one, V1)
    verified(one.run(**target(NEW), fleet_backup_dir=""))

    succeed(one, **UNDO)

    one.require(LATEST_V1)
    assert (influx_metadata(one), configuration(one, SERVICE_FILES)) == before
    verified(one.run(**target(NEW), fleet_backup_dir=""))
    one.require(NEW)


@pytest.mark.parametrize(
    ("image", "file"),
    [("oldhost", "influxdb_1.4.3_amd64.deb"), ("rhel8", "influxdb-1.4.3.x86_64.rpm")],
    ids=["oldhost", "rhel8"],
)
def test_an_init_script_and_an_rpm(fleet, image, file):
    one = fleet("--image", image, "--data", "none", fleet_backup_dir=DIRECTORY)
    one.sh(NODE, f"curl -sf localhost:8086/query -d 'q=CREATE DATABASE d' && {WRITE}")
    back_up_and_upgrade(one, **target("1.4.3", file))
    one.sh(NODE, WRITE)
    version = one.version(NODE)
    succeed(one, **ACCEPTED)
    assert one.version(NODE) != version

    succeed(one, **UNDO)

    assert (one.version(NODE), points(one)) == (version, 2)


def test_an_archive_that_was_down_and_two_restores(fleet):
    one = fleet("--data", "none", fleet_backup_dir=DIRECTORY)
    one.sh(NODE, f"mkdir {DIRECTORY} && curl -sf localhost:8086/query -d 'q=CREATE DATABASE d' && {WRITE}")
    one.sh(NODE, TO_ARCHIVE)
    first = back_up(one)
    one.sh(NODE, WRITE)
    back_up(one)
    one.sh(NODE, f"{WRITE}; systemctl stop influxdb")
    assert causes(one.run(**UNDO)) == ["nothing-to-undo"]
    succeed(one, **ACCEPTED, fleet_backup_name=first)
    second = succeed(one, **ACCEPTED)
    assert points(one) == 2

    command = shlex.split(column(second, "next_steps")[0][-1].splitlines()[-1])
    succeed(one, *command[2:], playbook="restore", fleet_accept="restore-replaces")

    assert points(one) == 3


@needs("3.5.2")
def test_a_couchdb_cluster_serves_after_a_failed_undo_and_is_undone_by_the_next(fleet):
    one = fleet("--product", "couchdb", "--version", "3.3.1", "--nodes", "3", "--balancers", "0", kind=Cluster)
    accepted = ["clients-unchecked"]  # the lab logs no requests
    back_up_and_upgrade(one, fleet_target_version="3.5.2", fleet_package=package("3.5.2"), fleet_accept=accepted)
    one.couch("db1").put("newer")
    one.couch("db1").put("newer", "invoice", body={"total": 7})
    one.set("db2", "couchdb", "max_dbs_open", "777")
    before = configuration(one, "/opt/couchdb/etc"), one.members()
    succeed(one, **ACCEPTED)
    assert one.versions() == ["3.3.1"] * 3
    one.couch("db1").put("since")

    assert causes(one.run("--limit", "db1,db2", **UNDO)) == ["member-missing"] * 2
    failing = '#!/bin/sh\\ncase "$*" in *-i*3.5.2*.deb*) rm "$0"; exit 1; esac\\nexec /usr/bin/dpkg "$@"\\n'
    one.sh("db2", f"printf '{failing}' > /usr/local/sbin/dpkg; chmod +x /usr/local/sbin/dpkg")
    failed = one.run(**UNDO)
    assert causes(failed) == [INCOMPLETE, "package", INCOMPLETE], failed.text
    assert (one.versions(), one.up()) == (["3.3.1"] * 3, ["ok"] * 3)
    wait_until("the restored data is served", lambda: "since" in one.couch("db2").get("_all_dbs"))

    run = succeed(one, **UNDO)

    assert phrase("Could not check") not in " ".join(column(run, "reason"))
    assert (one.versions(), one.up()) == (["3.5.2"] * 3, ["ok"] * 3)
    assert (configuration(one, "/opt/couchdb/etc"), one.members()) == before
    for node, aside in zip(one.hosts, column(run, "aside"), strict=True):
        assert one.couch(node).get("newer", "invoice")["total"] == 7
        assert "since" not in one.couch(node).get("_all_dbs")
        assert one.sh(node, f"find {' '.join(aside)} -name 'since.*.couch'")
