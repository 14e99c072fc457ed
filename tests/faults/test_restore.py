# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The refusals of the playbook restore, its interruptions, and InfluxDB Enterprise."""

from __future__ import annotations

from typing import Any

import influxdb_enterprise_fleet as enterprise
import pytest
import yaml
from backups import ACCEPTED, DIRECTORY, INCOMPLETE, RESTORE, Start, back_up, causes, column, start_couchdb
from conftest import Fleet, packages
from runs import Json, Run, phrase
from triggers import after, kill_at, step, wait_for

from dbfleet_lab.clients.influxdb_api import Influx
from dbfleet_lab.shell import wait_until

AWAIT_INFLUXDB = "curl -sf --retry 30 --retry-delay 1 --retry-connrefused localhost:8086/ping"


def run_with_host(one: Fleet, name: str, variables: Json) -> Run:
    """Restore with an inventory in which one host is added or replaced."""
    original = one.inventory.read_text(encoding="utf-8")
    inventory = yaml.safe_load(original)
    inventory[one.playbook]["hosts"][name] = variables
    one.inventory.write_text(yaml.safe_dump(inventory), encoding="utf-8")
    run = one.run("--limit", "db1,db2,db3", **ACCEPTED)
    one.inventory.write_text(original, encoding="utf-8")
    return run


def test_a_refused_restore_changes_no_member(fleet: Start) -> None:
    # Without a selection, Ansible would stop at the unrelated hosts' vault, before our refusal.
    one = start_couchdb(fleet, "--untidy", "logins,warnings,products")
    name = back_up(one)
    effects = [one.effects(node) for node in one.hosts]
    processes = [one.sh(node, one.processes) for node in one.hosts]

    assert "--limit" in one.run(playbook="restore").error_of("restore.begin")
    assert causes(one.run("--limit", "db1,db2", **ACCEPTED)) == ["member-missing"] * 2
    assert causes(run_with_host(one, "db4", one.portable("db3"))) == ["member-unknown"] * 3
    assert causes(run_with_host(one, "db3", {**one.hosts["db3"], "ansible_port": 1})) == [INCOMPLETE, INCOMPLETE, None]
    blocked = one.run(**RESTORE)
    assert causes(blocked) == ["restore-replaces"] * 3
    dry = one.run("--check", **RESTORE, fleet_accept=blocked.offered("fleet_accept"))
    assert dry.code == 0, dry.text
    assert [one.effects(node) for node in one.hosts] == effects

    file = one.sh("db3", f"find {DIRECTORY}/db3/{name} -name _dbs.couch")
    one.sh("db3", f"printf altered | dd of={file} conv=notrunc")
    assert causes(one.run(**ACCEPTED)) == [INCOMPLETE, INCOMPLETE, "altered"]
    assert [one.sh(node, one.processes) for node in one.hosts] == processes
    assert one.left_behind() == ""


def test_a_cluster_resumes_after_a_kill_at_each_step(fleet: Start) -> None:
    one = start_couchdb(fleet)
    one.couch("db1").put("earlier")
    name = back_up(one)
    one.couch("db1").put("later")
    newer = back_up(one)
    manifest = f"{DIRECTORY}/db2/{newer}/manifest.json"
    one.sh("db2", f"mv {manifest} /root")

    # With one fork, each kill leaves the members in different states.
    kill_at(one.start("--forks", "1", **ACCEPTED), after(step("restore.prepare", "db1")))
    kill_at(one.start("--forks", "1", **ACCEPTED), after(step("restore.stop", "db1")))
    one.sh("db2", f"mv /root/manifest.json {manifest}")  # the restore must keep to its backup
    kill_at(one.start("--forks", "1", **ACCEPTED), after(step("restore.replace", "db1")))
    assert [one.sh(node, f"{one.processes} || true") for node in one.hosts] == [""] * 3
    kill_at(one.start("--forks", "1", **RESTORE), after(step("restore.start", "db1")))
    one.couch("db1").put("earlier", "meanwhile", body={})

    run = one.run("--forks", "2", **RESTORE)
    assert run.code == 0, run.text
    assert column(run, "backup") == [name] * 3
    assert all(column(run, "aside"))
    assert phrase("Could not check") not in " ".join(column(run, "reason"))
    for couch in one.couches():
        assert "later" not in couch.get("_all_dbs")
    assert one.couch("db1").get("earlier", "meanwhile")
    assert one.left_behind() == ""
    assert column(one.run(**RESTORE, fleet_backup_name=name), "status") == ["nothing"] * 3


def test_a_cluster_that_fails_strands_no_other(fleet: Start) -> None:
    one = start_couchdb(fleet)
    back_up(one)
    one.couch("db1").put("later")
    single = fleet("--nodes", "1", fleet_backup_dir=DIRECTORY)
    single.count = 100  # the fleets share a directory
    back_up(single)

    run = one.start("-i", str(single.inventory), **ACCEPTED)
    wait_for(run, step("restore.prepare"))
    # Only after the copy, which a lost lock would cancel. Then the other members stop.
    has_copied = """grep -qs '"result"' restore-job.json"""
    one.sh("db3", f"cd /var/lib/dbfleet; for _ in $(seq 6000); do {has_copied} && break; sleep 0.05; done; rm lock")
    run.wait()
    assert column(run, "status") == ["failed", "failed", "refused", "done"], run.text
    wait_until("the cluster serves again", lambda: one.up() == ["ok"] * 3)
    assert "later" in one.couch("db1").get("_all_dbs")


def test_the_downgrade_of_enterprise_ends_with_the_vendors_restore(fleet: Start) -> None:
    package = {"file": f"{packages()}/{enterprise.PACKAGE}".replace("1.2.0", "1.1.5")}
    variables = {"fleet_rollback_package": package, "fleet_backup_dir": DIRECTORY}
    one = fleet(*enterprise.OPTIONS, "--version", "1.1.5", kind=enterprise.Enterprise, **variables)
    server = Influx(one.address("data1"))
    server.query("CREATE DATABASE kept")
    server.write("kept", "autogen", ["early value=1i 1700000000000000000"])
    points = server.query("SELECT * FROM kept.autogen.early")
    server.close()  # it restarts
    upgrade = one.run()
    assert upgrade.code == 0, upgrade.text
    assert set(causes(one.run(**ACCEPTED))) == {"package"}

    rollback = one.run(playbook="rollback", fleet_hosts="all", fleet_accept="metadata-since")
    assert rollback.code == 0, rollback.text
    occupied = one.run(**ACCEPTED)
    assert set(causes(occupied)) == {"not-empty", INCOMPLETE}
    back_up(one)
    for [database] in server.query("SHOW DATABASES")[0]["values"]:
        server.query(f'DROP DATABASE "{database}"')
    one.variables["fleet_backup_name"] = occupied.offered("fleet_backup_name")
    run = one.run(**ACCEPTED)
    assert run.code == 0, run.text
    for node in enterprise.DATA:
        assert Influx(one.address(node)).query("SELECT * FROM kept.autogen.early") == points
    assert set(column(one.run(**RESTORE), "status")) == {"nothing"}


def test_a_finished_restore_stays_finished_until_its_data_is_gone(fleet: Start) -> None:
    one = fleet("--nodes", "1", "--data", "none", fleet_backup_dir=DIRECTORY)
    server = Influx(one.address("influx1"))

    def write(second: int) -> None:
        server.write("db", "autogen", [f"m value=1i {1700000000 + second}000000000"])

    def count() -> int:
        return len(server.query("SELECT * FROM db.autogen.m")[0]["values"])

    def status(**variables: Any) -> list[str]:
        server.close()  # it may restart
        return column(one.run(**{**ACCEPTED, **variables}), "status")

    one.sh("influx1", f"mkdir -p {DIRECTORY}")
    server.query("CREATE DATABASE db")
    write(1)
    back_up(one)
    assert status() == ["done"]
    write(2)
    one.sh("influx1", f"systemctl restart influxdb; {AWAIT_INFLUXDB}")
    assert (status(), count()) == (["nothing"], 2)

    decision = one.latest.offered("fleet_accept")
    assert (status(fleet_accept=decision), count()) == (["done"], 1)
    write(3)
    assert (status(fleet_accept=decision), count()) == (["nothing"], 2)

    one.sh("influx1", f"systemctl stop influxdb; rm -r /var/lib/influxdb/*; systemctl start influxdb; {AWAIT_INFLUXDB}")
    assert (status(), count()) == (["done"], 1)


def test_task_timeout_does_not_cut_a_slow_start_short(fleet: Start, monkeypatch: pytest.MonkeyPatch) -> None:
    one = fleet("--nodes", "1", fleet_backup_dir=DIRECTORY)
    drop_ins = "/etc/systemd/system/influxdb.service.d"
    slow_start = "printf '[Service]\\nExecStartPre=/bin/sleep 25\\n'"
    one.sh("influx1", f"mkdir -p {drop_ins} && {slow_start} > {drop_ins}/slow.conf && systemctl daemon-reload")
    back_up(one)

    monkeypatch.setenv("ANSIBLE_TASK_TIMEOUT", "20")
    run = one.run(**ACCEPTED)
    assert run.code == 0, run.text
    assert column(run, "downtime")[0] > 20
