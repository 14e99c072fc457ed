# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""An inventory that is shared with other teams. unit/test_shared_inventory.py has more ways to list the controller."""

from __future__ import annotations

import json

import yaml
from couchdb_fleet import Cluster

VAULT = "$ANSIBLE_VAULT;1.1;AES256\n3031\n"


def share(fleet):
    """List the controller without a connection, add an unreadable group, and give all a login that only nodes have."""
    inventory = yaml.safe_load(fleet.inventory.read_bytes())
    inventory["office"] = {"hosts": {"localhost": {}}}
    inventory["payroll"] = {"hosts": {"payroll1": {}}}
    inventory[fleet.playbook].setdefault("vars", {})["shared_login"] = "root"
    fleet.inventory.write_text(yaml.safe_dump(inventory), encoding="utf-8")
    shared = {
        "ansible_port": 22,
        "ansible_user": "{{ shared_login }}",
        "ansible_become_password": "{{ {'root': 'unused'}[shared_login] }}",
        "ansible_remote_tmp": "/{{ shared_login }}/.ansible/tmp",
        "ansible_python_interpreter": "/usr/bin/python3",
    }
    write_variables(fleet, "group_vars/all/shared.json", json.dumps(shared))
    write_variables(fleet, "group_vars/payroll.yml", VAULT)


def write_variables(fleet, name, text):
    file = fleet.inventory.parent / name
    file.parent.mkdir(parents=True, exist_ok=True)
    file.write_text(text, encoding="utf-8")


def test_every_playbook_runs_on_its_group(fleet):
    one = fleet("--tidy", "--data", "none", "--cluster", "alone")
    one.sh("influx1", "mkdir /backup")
    share(one)
    limit = ("--limit", "influxdb")
    for playbook, options in [
        ("rehearse", ()),
        ("influxdb", ()),
        ("status", limit),
        ("backup", (*limit, "-e", "fleet_backup_dir=/backup")),
        ("rollback", limit),
        ("restore", (*limit, "-e", "fleet_backup_dir=/backup", "-e", "fleet_accept=restore-replaces")),
        ("cleanup", limit),
    ]:
        run = one.run(*options, playbook=playbook)
        assert run.code == 0, run.text
    assert one.version("influx1") == "1.4.3"


def test_an_unreadable_member_of_a_cluster_is_a_finding_and_an_unrelated_host_is_not(fleet):
    two = fleet("--tidy", "--product", "couchdb", "--nodes", "2", kind=Cluster)
    share(two)
    write_variables(two, "host_vars/db2/vault.yml", VAULT)
    refused = two.run("--limit", "db1")
    assert refused.is_stopped_by("peer-unhealthy"), refused.text
    assert "db2" in refused.message("peer-unhealthy") and "payroll1" not in refused.message("peer-unhealthy")

    (two.inventory.parent / "host_vars/db2/vault.yml").unlink()
    run = two.run("--limit", "cloudant_db", playbook="fleet")
    assert run.statuses() == {"db1": "done", "db2": "done"}, run.text
