# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Fixtures for the state recorded earlier in the scenario and for a node's current state."""

from __future__ import annotations

import json
import os
import sys
from pathlib import Path
from typing import Any

import pytest
from testinfra.host import Host

MOLECULE = Path(__file__).resolve().parents[2]
sys.path.insert(0, str(MOLECULE / "influxdb"))

NOTES = Path(os.environ["MOLECULE_EPHEMERAL_DIRECTORY"])


def noted(name: str) -> Any:
    """Load a JSON file that the scenario saved."""
    return json.loads((NOTES / name).read_text(encoding="utf-8"))


@pytest.fixture(scope="module")
def name(host: Host) -> str:
    """The node's name in the inventory."""
    return str(host.backend.get_hostname())


@pytest.fixture
def effects_before(name: str) -> list[str]:
    """The node's files and processes between the upgrade and the second run."""
    return (NOTES / f"effects-{name}.txt").read_text(encoding="utf-8").splitlines()


@pytest.fixture
def effects(host: Host) -> list[str]:
    """The node's current files and processes."""
    script = MOLECULE / "shared" / "effects.sh"
    return host.check_output(script.read_text(encoding="utf-8")).splitlines()
