# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The order in which the phases of "make test" run."""

from __future__ import annotations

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
