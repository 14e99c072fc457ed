# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The script that answers for the benchmarks' simulated nodes still satisfies the engine. Nothing is timed."""

import os
import subprocess
import sys

import pytest
from conftest import CORE, TESTS


@pytest.mark.sample
def test_the_benchmark_of_a_fleet_upgrades_its_nodes():
    command = [sys.executable, "-B", TESTS / "bench" / "fleet_cost.py", "--core", CORE, "2"]
    environment = {**os.environ, "PYTHONPATH": str(TESTS / "tools")}
    result = subprocess.run(command, env=environment, capture_output=True, text=True, timeout=600, check=False)
    assert result.returncode == 0, result.stderr
    assert "2 hosts: " in result.stdout
