# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""node_restore on damaged hosts, with real package managers and service managers."""

from __future__ import annotations

import json

import pytest
from archive_installs import TO_ARCHIVE
from backups import ACCEPTED, column
from conftest import PODMAN, succeed
from couchdb_fleet import Cluster
from host_changes import give_disk
from influxdb_fleet import NODE, WRITE, points

from dbfleet_lab.containers.node import container_name

LEFTOVERS = "find /etc /opt /var/lib -name '*dbfleet-restore*' -o -name 'influxdb*.dpkg-*' -o -name '*.rpmnew'"


def back_up(one, node):
    one.sh(node, "mkdir /mnt/backups")
    run = one.run(playbook="backup", fleet_backup_dir="/mnt/backups")
    assert run.code == 0, run.text


def restore(one, state="started", code=0):
    options = {"state": state, "directory": "/mnt/backups", "host": "{{ inventory_hostname }}"}
    play = {
        "hosts": one.playbook,
        "become": True,
        "gather_facts": False,
        "tasks": [{"operation": {"name": "node_restore", "options": options}}],
    }
    playbook = one.folder / "restore.yml"
    playbook.write_text(json.dumps([play]))
    run = one.run(playbook=str(playbook))
    assert run.code == code, run.text
    return run


@pytest.mark.parametrize(
    ("image", "purge"), [("oldhost", "dpkg --purge"), ("rhel8", "rpm -e")], ids=["oldhost", "rhel8"]
)
def test_influxdb_is_held_and_is_installed_for_another_uid(fleet, image, purge):
    one = fleet("--image", image, "--data", "none")
    one.sh(NODE, f"curl -sf localhost:8086/query -d 'q=CREATE DATABASE d' && {WRITE}")
    back_up(one, NODE)
    one.sh(NODE, WRITE)

    restore(one, "replaced")
    one.sh(NODE, "service influxdb start; ! pgrep -x influxd")
    restore(one)
    assert points(one) == 1

    one.sh(
        NODE,
        f"uid=$(id -u influxdb); service influxdb stop; {purge} influxdb && userdel influxdb && useradd -r -u $uid other"
        " && rm -rf /var/lib/influxdb /etc/influxdb /var/lib/dbfleet /var/log/influxdb /var/run/influxdb",
    )
    restore(one)
    one.sh(NODE, WRITE)
    assert points(one) == 2
    assert not one.sh(NODE, f"{LEFTOVERS}; find /var/lib/influxdb -user other")


def test_a_purged_couchdb_gets_its_own_configuration(fleet):
    one = fleet("--product", "couchdb", kind=Cluster)
    listing = "find /opt/couchdb/etc -type f -printf '%u %m ' -exec sha256sum {} ';' | sort"
    before = one.sh("db1", listing)
    back_up(one, "db1")
    one.sh(
        "db1",
        "DEBIAN_FRONTEND=noninteractive dpkg --purge couchdb && rm -rf /opt/couchdb /var/lib/couchdb /var/lib/dbfleet",
    )
    restore(one)
    assert one.sh("db1", listing) == before
    assert not one.sh("db1", LEFTOVERS)


def test_an_archive_whose_binary_is_gone(fleet):
    one = fleet("--data", "none")
    one.sh(NODE, f"curl -sf localhost:8086/query -d 'q=CREATE DATABASE d' && {WRITE}")
    one.sh(NODE, TO_ARCHIVE)
    back_up(one, NODE)
    one.sh(NODE, "systemctl stop influxdb; rm -r /opt/db /etc/systemd/system/influxdb.service /var/lib/influxdb")
    restore(one)
    assert points(one) == 1


def test_influxdb_on_several_disks_and_a_backup_disk_that_is_too_small(fleet):
    one = fleet("--data", "none", fleet_backup_dir="/mnt/backups")
    one.sh(NODE, f"curl -sf localhost:8086/query -d 'q=CREATE DATABASE d' && {WRITE} && systemctl stop influxdb")
    for path in ("/var/lib/influxdb/data", "/var/lib/influxdb/wal"):
        give_disk(one, NODE, path, "2g")
    one.sh(NODE, "systemctl start influxdb && mkdir /mnt/small")
    give_disk(one, NODE, "/mnt/small", "1m")
    assert one.run(playbook="backup", fleet_backup_dir="/mnt/small").code != 0
    assert not one.sh(NODE, "ls -A /mnt/small")
    back_up(one, NODE)
    one.sh(NODE, WRITE)

    run = one.run(**ACCEPTED)
    assert (run.code, points(one)) == (0, 1), run.text
    [aside] = column(run, "aside")
    assert one.sh(NODE, f"find {' '.join(aside)} -path '*/d/*.wal' -size +0")

    one.sh(NODE, "systemctl stop influxdb && rm -r /var/lib/influxdb/data/* /var/lib/influxdb/wal/*")
    run = one.run(**ACCEPTED)
    assert (run.code, points(one)) == (0, 1), run.text
    assert not one.sh(NODE, LEFTOVERS)


def test_a_database_on_a_disk_of_its_own_returns_to_its_snapshot_and_to_its_backup(fleet):
    one = fleet("--data", "none", fleet_backup_dir="/mnt/backups")
    one.sh(NODE, f"curl -sf localhost:8086/query -d 'q=CREATE DATABASE d' && {WRITE} && systemctl stop influxdb")
    for path in ("/var/lib/influxdb/data/d", "/var/lib/influxdb/wal/d"):
        give_disk(one, NODE, path, "1g")
    one.sh(NODE, "systemctl start influxdb && cd /etc/influxdb && ln -s gone .#influxdb.conf && mkfifo pipe")
    back_up(one, NODE)
    run = one.run()
    assert run.code == 0, run.text

    for way_back in (
        {"playbook": "rollback", "fleet_hosts": "influxdb", "influxdb_rollback_data": "snapshot"},
        ACCEPTED,
    ):
        one.sh(NODE, WRITE)
        run = one.run(**way_back)
        assert (run.code, points(one)) == (0, 1), run.text
        one.sh(NODE, "mountpoint /var/lib/influxdb/data/d && cd /etc/influxdb && test -L .#influxdb.conf -a -p pipe")
    assert one.sh(NODE, "find /var/lib/influxdb/wal.dbfleet-newer-1/d -name '*.wal' -size +0")


def test_couchdb_on_a_disk_of_its_own(fleet):
    one = fleet("--product", "couchdb", kind=Cluster, fleet_backup_dir="/mnt/backups")
    one.sh("db1", "systemctl stop couchdb")
    give_disk(one, "db1", one.sh("db1", "realpath /opt/couchdb/data"), "2g")
    one.sh("db1", "systemctl start couchdb && curl -sf --retry 9 --retry-all-errors localhost:5984/_up")
    before = one.couch("db1").get("_all_dbs")
    back_up(one, "db1")
    one.couch("db1").put("later")

    run = one.run(**ACCEPTED)
    assert (run.code, one.couch("db1").get("_all_dbs")) == (0, before), run.text
    for playbook in ("cleanup", "backup"):
        later = one.run(playbook=playbook)
        assert later.code == 0, later.text
    [aside] = column(run, "aside")
    assert one.sh("db1", f"find {' '.join(aside)} -name 'later.*.couch'")
    assert not one.sh("db1", "find /mnt/backups -name 'later.*.couch'")


def test_a_backup_of_couchdb_is_started_where_root_can_create_a_network_namespace(fleet):
    one = fleet("--product", "couchdb", kind=Cluster, ansible_port=2222)
    succeed(PODMAN.argv("exec", "--privileged", container_name(one.name, "db1"), "/usr/sbin/sshd", "-p", "2222"))
    servers = one.sh("db1", one.processes)
    back_up(one, "db1")
    proof = json.loads(one.sh("db1", "cat /mnt/backups/*/*/manifest.json"))["proof"]
    assert proof["method"] == "started", proof
    assert one.sh("db1", one.processes) == servers
