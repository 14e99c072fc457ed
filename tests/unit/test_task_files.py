# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Ansible only notices a missing task file or filter function when it reaches the task, which may be during a rollback."""

from __future__ import annotations

import re
from pathlib import Path

import yaml

from ansible_collections.dbfleet.upgrade.plugins.action.fleet_step import STEPS
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._node.fleet import ProductScope
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._products.registry import PRODUCTS

ROOT = Path(__file__).resolve().parents[2]


def test_every_literal_include_exists():
    included = []
    for file in (*ROOT.glob("roles/*/tasks/*.yml"), *ROOT.glob("playbooks/*.yml")):
        text = file.read_text(encoding="utf-8")
        included += [
            file.parent / name for name in re.findall(r"(?:include|import)_tasks:\s+(?:file: )?([\w/]+\.yml)", text)
        ]
        for role, name in re.findall(r"name: dbfleet\.upgrade\.(\w+)\s+tasks_from: (\w+)", text):
            included.append(ROOT / "roles" / role / "tasks" / f"{name}.yml")
    assert included
    assert [path for path in included if not path.exists()] == []


def test_the_tasks_name_exactly_the_steps_that_exist():
    text = "".join(file.read_text(encoding="utf-8") for file in ROOT.glob("roles/*/tasks/*.yml"))
    assert sorted(set(re.findall(r"fleet_step: \{step: ([\w.]+)\}", text))) == sorted(STEPS)


def tasks_in(items):
    for task in items:
        yield task
        yield from tasks_in([*task.get("block", ()), *task.get("rescue", ()), *task.get("always", ())])


def test_no_step_is_repeated_by_its_task():
    """Before ansible-core 2.21, its facts would be cached and rank below those of set_fact."""
    tasks = [task for file in ROOT.glob("roles/*/tasks/*.yml") for task in tasks_in(yaml.safe_load(file.read_bytes()))]
    steps = [task for task in tasks if "dbfleet.upgrade.fleet_step" in task]
    assert steps
    repeated = {task["dbfleet.upgrade.fleet_step"]["step"] for task in steps if {"loop", "until"} & set(task)}
    without_facts = {
        "cleanup.survey_peer",
        "cloudant_db.read_checkpoints",
        "fleet.read_peer_lock",
        "fleet.read_peer_state",
        "influxdb_rebalance.read_outside_lock",
        "fleet.run_command",
        "fleet.note_awaited_on_peer",
        "cloudant_db.read_vm_args",
        "influxdb_to_enterprise.require_idle_peer",
    }
    assert repeated == without_facts


def actions_from(files):
    """Return the actions of the task files, and of those that they include."""
    actions = set()
    for file in files:
        for task in tasks_in(yaml.safe_load(file.read_bytes())):
            actions.update(key for key in task if "." in key)
            included = task.get("ansible.builtin.include_tasks") or task.get("ansible.builtin.import_tasks")
            if included and file.with_name(included) not in files:
                files.append(file.with_name(included))
    return actions


def test_every_task_of_a_change_can_be_set_aside_and_replayed():
    """Any other task would hold up the batch, and run again in a replay."""
    phases = ("backup", "upgrade", "verify", "rollback", "copy", "compare", "finish")
    files = [file for file in ROOT.glob("roles/*/tasks/*.yml") if file.stem in phases and file.parts[-3] != "fleet"]
    routed = yaml.safe_load((ROOT / "meta/runtime.yml").read_bytes())["plugin_routing"]["modules"]
    resumable = {f"dbfleet.upgrade.{name}" for name in ("fleet_step", *routed)}
    without_effect = {f"ansible.builtin.{name}" for name in ("include_tasks", "import_tasks", "fail")}
    assert actions_from(files) - resumable == without_effect


def test_a_role_that_carries_the_start_of_a_phase_begins_each_with_a_step_of_its_own():
    """Any other task would run before the lock is checked, and a rescue section after it is found lost."""
    carrying = [product for product in PRODUCTS if product.carries_phase_start]
    assert carrying
    for product in carrying:
        assert issubclass(product.scope, ProductScope)
        for phase in ("backup", "upgrade", "verify"):
            first, *_others = yaml.safe_load((ROOT / "roles" / product.name / "tasks" / f"{phase}.yml").read_bytes())
            assert set(first) - {"name", "no_log"} == {"dbfleet.upgrade.fleet_step"}
            assert first["dbfleet.upgrade.fleet_step"]["step"].startswith(f"{product.name}.")


def test_no_role_option_is_marked_no_log():
    """In a role it hides nothing, and before ansible-core 2.19 it refuses a value that is encrypted inline (!vault)."""
    specs = list(ROOT.glob("roles/*/meta/argument_specs.yml"))
    assert specs
    assert [file for file in specs if "no_log:" in file.read_text(encoding="utf-8")] == []


def logged_with_a_secret(tasks):
    """Return the names of the tasks that have a secret argument, and lack no_log."""
    secret_names = ["password", "secret", "token", "balancers"]
    for file in ROOT.glob("roles/*/vars/main.yml"):
        variables = yaml.safe_load(file.read_bytes())
        secret_names += [name for name, value in variables.items() if "password" in str(value)]
    with_secret = []
    for task in tasks:
        arguments = str([value for key, value in task.items() if "." in key or key == "module_defaults"])
        if "dbfleet.upgrade.fleet_step" not in task and any(name in arguments for name in secret_names):
            with_secret.append(task)
    return [task["name"] for task in with_secret if task.get("no_log") is not True]


def test_a_task_with_a_secret_argument_is_not_logged():
    """display_args_to_stdout shows the rendered arguments, and a module can mask only its own result."""
    leaking = {"name": "Leak", "dbfleet.upgrade.influxdb_info": {"password": "{{ influxdb_admin_password }}"}}
    assert logged_with_a_secret([leaking, {**leaking, "no_log": True}]) == ["Leak"]
    tasks = [task for file in ROOT.glob("roles/*/tasks/*.yml") for task in tasks_in(yaml.safe_load(file.read_bytes()))]
    assert tasks
    assert logged_with_a_secret(tasks) == []
