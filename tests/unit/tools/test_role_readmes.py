# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Each role's README lists the entry points of its argument specs, and numbers them in the order of a run."""

from __future__ import annotations

import re
from pathlib import Path

import pytest
import yaml

ROOT = Path(__file__).parents[3]
ROLES = sorted(specs.parts[-3] for specs in ROOT.glob("roles/*/meta/argument_specs.yml"))
PRODUCT_ROLES = [role for role in ROLES if role != "fleet" and (ROOT / "roles" / role / "tasks/detect.yml").exists()]
PHASES = ["detect", "preflight", "stage", "backup", "upgrade", "copy", "compare", "finish", "verify"]

NUMBERED_ENTRY = re.compile(r"^\d+\. `(\w+)`:", re.MULTILINE)
BULLETED_ENTRY = re.compile(r"^- `(\w+)`:", re.MULTILINE)


def read(path):
    return (ROOT / path).read_text(encoding="utf-8")


@pytest.mark.parametrize("role", ROLES)
def test_every_entry_point_is_listed_once(role):
    readme = read(f"roles/{role}/README.md")
    listed = NUMBERED_ENTRY.findall(readme) + BULLETED_ENTRY.findall(readme)
    specs = yaml.safe_load(read(f"roles/{role}/meta/argument_specs.yml"))["argument_specs"]
    assert sorted(listed) == sorted(specs)


@pytest.mark.parametrize("role", PRODUCT_ROLES)
def test_a_product_role_lists_its_phases_in_order(role):
    numbered = NUMBERED_ENTRY.findall(read(f"roles/{role}/README.md"))
    assert numbered == sorted(numbered, key=PHASES.index)


def test_the_fleet_role_follows_the_engine_playbook():
    called = re.findall(r"tasks_from: (\w+)", read("playbooks/_engine.yml"))
    assert NUMBERED_ENTRY.findall(read("roles/fleet/README.md")) == called
