# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The script that answers for the benchmarks' simulated nodes still satisfies the engine. Nothing is timed."""

import sys

import pytest
from conftest import CORE, TESTS, succeed


@pytest.mark.sample
def test_the_benchmark_of_a_fleet_upgrades_its_nodes(monkeypatch):
    monkeypatch.setenv("PYTHONPATH", str(TESTS / "tools"))
    benchmark = [sys.executable, "-B", str(TESTS / "bench" / "fleet_cost.py"), "--core", CORE, "2"]
    assert "2 hosts: " in succeed(["timeout", "600", *benchmark])
