# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The playbooks in an inventory whose logins render only for the nodes, and whose other groups cannot be read.

Every connection to the node fails, so the controller has to finish each run alone. tests/faults has real nodes.
"""

import json
import os
import subprocess
import sys
from pathlib import Path

import pytest
import yaml

from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._engine import usage

ROOT = Path(usage.__file__).parents[3]
VAULT = "$ANSIBLE_VAULT;1.1;AES256\n3031\n"
NAMES = (
    "become_exe become_flags become_method become_password become_user connection host password pipelining port"
    " private_key_file python_interpreter remote_tmp ssh_common_args timeout user"
).split()
LOGIN = {
    "become_method": "sudo",
    "host": "127.0.0.1",
    "connection": "ssh",
    "pipelining": True,
    "port": 22,
    "timeout": 5,
}
LISTINGS = {
    "not listed": "",
    "local": "localhost ansible_connection=local",
    "without a connection": "localhost",
    "by its address": "127.0.0.1 ansible_connection=local",
}


@pytest.fixture
def run(tmp_path):
    def ansible_playbook(playbook, listing, *options):
        (tmp_path / "hosts").write_text(f"{listing}\n[influxdb]\nnode\n[web]\nweb1\n")
        for directory in ("group_vars", "host_vars"):
            (tmp_path / directory).mkdir(exist_ok=True)
        shared = {f"ansible_{name}": f"{{{{ login.{name} }}}}" for name in NAMES}
        shared["ansible_become_password"] = "{{ lookup('file', playbook_dir ~ '/missing') }}"
        shared.update(ansible_become=True, ansible_ssh_executable="false")
        shared["influxdb_password"] = "{{ login.password }}"
        own = {"login": {name: LOGIN.get(name, "/unused") for name in NAMES}}
        own.update(ansible_become_password="own", ansible_password="")
        (tmp_path / "group_vars/all.json").write_text(json.dumps(shared))
        (tmp_path / "group_vars/web.yml").write_text(VAULT)
        (tmp_path / "host_vars/node.json").write_text(json.dumps(own))

        settings = {"fleet_target_version": "1.8.10", "fleet_package": {"repository": "influxdb"}}
        settings.update(fleet_report_dir=str(tmp_path / "report"), fleet_backup_dir="/backup")
        command = [Path(sys.executable).with_name("ansible-playbook"), "-i", "hosts", f"dbfleet.upgrade.{playbook}"]
        environment = {**os.environ, "ANSIBLE_COLLECTIONS_PATH": str(ROOT.parents[2]), "ANSIBLE_NOCOLOR": "1"}
        done = subprocess.run(
            [*command, "-e", json.dumps(settings), *options],
            cwd=tmp_path,
            env=environment,
            input="",
            capture_output=True,
            text=True,
            check=False,
        )
        output = done.stdout + done.stderr
        assert not [word for word in ("undefined", "decrypt", "/missing", "web1") if word in output], output
        return done.returncode, output

    return ansible_playbook


@pytest.mark.slow
@pytest.mark.parametrize("listing", LISTINGS.values(), ids=LISTINGS)
def test_an_upgrade_reaches_its_report_however_the_controller_is_listed(run, tmp_path, listing):
    _code, output = run("influxdb", listing)
    report = json.loads((tmp_path / "report/report.json").read_bytes())
    assert [node["name"] for node in report["nodes"]] == ["node"] and "node-unreachable" in output, output


@pytest.mark.slow
def test_a_report_is_rendered_again(run, tmp_path):
    run("influxdb", "localhost")
    (tmp_path / "report/report.html").unlink()
    code, output = run("report", "localhost")
    assert code == 0 and (tmp_path / "report/report.html").exists(), output


@pytest.mark.slow
@pytest.mark.parametrize(
    ("playbook", "options", "result"),
    [
        ("rollback", ["--limit=influxdb"], "report.json"),
        ("status", ["--limit=influxdb"], "status.json"),
        ("backup", ["-e", "fleet_hosts=influxdb"], "backup.json"),
        ("restore", ["--limit=node"], "restore.json"),
        ("rehearse", [], "rehearsal.json"),
    ],
)
def test_the_other_playbooks_reach_their_result(run, tmp_path, playbook, options, result):
    _code, output = run(playbook, "localhost", *options)
    assert (tmp_path / "report" / result).exists(), output
    assert "node" in (tmp_path / "report" / result).read_text(), output


def test_every_task_on_the_controller_replaces_its_login():
    """The plays of these files do it for them."""
    in_controller_plays = {"validate", "plan", "queue", "report", "packages"}
    login = yaml.safe_load((ROOT / "playbooks/vars/controller_login.yml").read_bytes())
    copies = []
    for file in ROOT.glob("roles/*/tasks/*.yml"):
        for task in yaml.safe_load(file.read_bytes()):
            if task.get("delegate_facts") and task.get("run_once") and file.stem not in in_controller_plays:
                copies.append({name: value for name, value in task.get("vars", {}).items() if name in login})
    assert len(copies) > 1 and all(copy == copies[0] for copy in copies)
    assert copies[0].items() <= login.items() and "ansible_connection" in copies[0]


@pytest.mark.slow
@pytest.mark.parametrize("playbook", ["influxdb", "rehearse"])
def test_passwords_by_host_may_be_extra_variables(run, tmp_path, playbook):
    """These outrank the controller's own login."""
    secrets = {"passwords": {"node": "own"}, "ansible_become_password": "{{ passwords[inventory_hostname] }}"}
    (tmp_path / "secrets.json").write_text(json.dumps(secrets))
    _code, output = run(playbook, "", "-e", "@secrets.json")
    assert list((tmp_path / "report").glob("re*.json")), output
