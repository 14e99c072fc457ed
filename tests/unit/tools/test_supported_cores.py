# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The workflow runs the sanity tests on every ansible-core that the collection supports."""

from __future__ import annotations

from pathlib import Path

import yaml

ROOT = Path(__file__).parents[3]


def load(name):
    return yaml.safe_load((ROOT / name).read_text(encoding="utf-8"))


def workflow_cores():
    return load(".github/workflows/test.yml")["jobs"]["sanity"]["strategy"]["matrix"]["core"]


def test_the_workflow_starts_at_the_required_version_and_skips_none():
    cores = workflow_cores()
    assert load("meta/runtime.yml")["requires_ansible"] == f">={cores[0]}.0"
    minors = [int(core.removeprefix("2.")) for core in cores]
    assert minors == list(range(minors[0], minors[-1] + 1))


def test_each_version_has_an_environment_and_an_ignore_file():
    cores = set(workflow_cores())
    assert {file.stem.removeprefix("core-") for file in ROOT.glob("tests/requirements/core-*.txt")} == cores
    assert {file.stem.removeprefix("ignore-") for file in ROOT.glob("tests/sanity/ignore-*.txt")} == cores


def test_each_ignored_sanity_test_has_a_reason():
    for file in ROOT.glob("tests/sanity/ignore-*.txt"):
        for line in file.read_text(encoding="utf-8").splitlines():
            assert " # " in line, file.name
