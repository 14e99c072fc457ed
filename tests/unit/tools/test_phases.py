# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The order in which the phases of "make test" run."""

from __future__ import annotations

import re
import threading
from importlib import import_module
from pathlib import Path

import pytest


@pytest.fixture
def phases(monkeypatch):
    monkeypatch.syspath_prepend(str(Path(__file__).parents[2] / "tools"))
    return import_module("phases")


def test_a_lane_does_not_wait_for_another_and_a_failure_skips_only_its_dependents(phases, monkeypatch):
    has_reached_last = threading.Event()

    def run_phase(name, _mark):
        if name == "last":
            has_reached_last.set()
        is_passed = name != "lab" and (name != "slow" or has_reached_last.wait(30))
        return phases.Row(name, "passed" if is_passed else "failed", 0.0)

    monkeypatch.setattr(phases, "run_phase", run_phase)
    rows = phases.run_phases(phases.parse(["lab+lint", "slow+smoke:lab,last:lint"]))
    assert [(row.name, row.result) for row in rows] == [
        ("lab", "failed"),
        ("lint", "passed"),
        ("slow", "passed"),
        ("smoke", "failed: not run, lab did not pass"),
        ("last", "passed"),
    ]


def test_a_prerequisite_must_be_in_an_earlier_group(phases):
    with pytest.raises(phases.common.ToolError, match="comes before it"):
        phases.parse(["lab+smoke:lab"])


def test_what_cannot_run_is_named_before_the_next_phase_and_explained_at_the_end(phases, monkeypatch, capsys):
    def lines(*command, cwd):
        if command[-1] == "probe":
            yield "lab: the lab needs root\n"
            raise phases.common.ToolError("exit code 1")

    monkeypatch.setattr(phases.common, "lines", lines)
    rows = phases.run_phases(phases.parse(["probe", "units,molecule:probe"]))
    output = capsys.readouterr().out
    assert output.index("Cannot run: molecule.") < output.index("--- units") < output.index("passed. Left: molecule")
    assert phases.summary(rows, 0).endswith("probe: lab: the lab needs root\n1 passed, 2 failed")


def test_the_skips_of_all_phases_are_grouped_by_reason(phases, monkeypatch):
    output = {
        "units": ["Skipped 1: needs gpg\n", "Skipped 2: needs root\n"],
        "molecule": ["one | Skipped 3: needs root\n"],
    }
    monkeypatch.setattr(phases.common, "lines", lambda *command, cwd: output[command[-1]])
    rows = phases.run_phases(phases.parse(["units+molecule"]))
    assert "Skipped tests: 6\n     5  needs root\n     1  needs gpg\n" in phases.summary(rows, 0)


def test_all_tests_are_those_of_the_tiers(phases):
    def phases_of(target):
        printed = phases.common.output("make", "--dry-run", target, "PHASES=", cwd=phases.common.REPOSITORY)
        [groups] = re.findall(r"phases\.py (.*)", printed)
        return {phase.name for group in phases.parse(groups.split()) for phase in phases.phases_of(group)}

    tiers = phases_of("test") | phases_of("test-ci") | phases_of("test-extra")
    assert phases_of("test-all") == tiers - {"sanity", "smoke"}
