# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""A role's README lists its tasks in the order of a run, and its vendor's procedure names only tasks that exist."""

from __future__ import annotations

import re
from importlib import import_module
from pathlib import Path

import pytest

ROOT = Path(__file__).parents[3]
STEPS = {"db.swap": Path("plugins/change.py")}
ROLE = {
    "README.md": "# db\n",
    "meta/argument_specs.yml": "argument_specs: {rollback: {short_description: Undo}, upgrade: {short_description: Do}}",
    "tasks/upgrade.yml": """
        - name: Change
          block:
            - {name: Wait, ansible.builtin.include_tasks: poll.yml}
          rescue:
            - {name: Swap, dbfleet.upgrade.fleet_step: {step: db.swap}}
    """,
    "tasks/poll.yml": """
        - {name: Query, dbfleet.upgrade.db_info: {}}
        - {name: Repeat, ansible.builtin.include_tasks: {file: poll.yml}, when: lags}
    """,
    "tasks/rollback.yml": "- {name: Wait again, ansible.builtin.import_tasks: poll.yml}",
}


@pytest.fixture
def role_tasks(monkeypatch):
    monkeypatch.syspath_prepend(ROOT / "tests" / "tools")
    return import_module("role_tasks")


@pytest.fixture
def readme(tmp_path):
    role = tmp_path / "roles" / "db"
    for name, text in ROLE.items():
        (role / name).parent.mkdir(parents=True, exist_ok=True)
        (role / name).write_text(text)
    return role / "README.md"


def test_includes_are_followed_once(role_tasks, readme, tmp_path):
    page = role_tasks.readmes(tmp_path, STEPS)[readme]
    assert re.findall(r"(?m)^(?:###| *\d\.) .+", page) == [
        "### upgrade",
        "1. Change:",
        "    1. Wait: [poll.yml](tasks/poll.yml)",
        "        1. Query: module [**db_info**](../../docs/reference/modules/db_info.md)",
        "        2. *Repeat*: [poll.yml](tasks/poll.yml), listed under [upgrade](#upgrade)",
        "    2. **On failure**:",
        "        1. Swap: [`swap()`](../../plugins/change.py)",
        "### rollback",
        "1. Wait again: [poll.yml](tasks/poll.yml), listed under [upgrade](#upgrade)",
    ]


def test_a_readme_is_stale_once_a_task_changes(role_tasks, readme, tmp_path):
    stale_files = import_module("docs_checks").stale_files
    readme.write_text(role_tasks.readmes(tmp_path, STEPS)[readme])
    assert readme.read_text().startswith("# db\n")
    assert not list(stale_files(tmp_path, role_tasks.readmes(tmp_path, STEPS)))

    (readme.parent / "tasks/poll.yml").write_text("- {name: Renamed, dbfleet.upgrade.db_info: {}}")
    assert list(stale_files(tmp_path, role_tasks.readmes(tmp_path, STEPS)))


@pytest.mark.parametrize(
    ("done_by", "problems"),
    [
        ("[Swap](#upgrade), then [Query](#rollback)", 0),
        ("**Operator**", 0),
        ("[Swap it](#upgrade)", 1),
        ("[Swap](#rollback)", 1),
        ("**Operator.** Then [Swap](#stage)", 1),
        ("Swap", 1),
    ],
)
def test_a_vendors_step_names_a_task_or_the_operator(role_tasks, readme, tmp_path, done_by, problems):
    readme.write_text(f"| Vendor's step | Done by |\n|---|---|\n| Install | {done_by} |\n")
    assert len(list(role_tasks.procedure_problems(tmp_path))) == problems


def test_every_entry_point_has_its_place_in_the_order(role_tasks):
    for role, specs in role_tasks.interfaces.roles(ROOT).items():
        assert "Other entry points" not in role_tasks.sections(ROOT, role, set(specs))


def test_the_engine_lists_its_entry_points_without_their_tasks(role_tasks):
    specs = role_tasks.interfaces.roles(ROOT)["fleet"]
    lines = [line for line in role_tasks.entry_point_list(ROOT, specs).splitlines() if line and line[0] != "#"]
    assert len(lines) == len(specs)
    assert lines[0].startswith("- [begin](tasks/begin.yml): ")
