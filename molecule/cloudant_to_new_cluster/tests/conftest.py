# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Fixtures for the state recorded earlier in the scenario and for both clusters."""

from __future__ import annotations

import json
import os
import sys
from pathlib import Path
from typing import Any

import pytest

sys.path.insert(0, str(Path(__file__).resolve().parents[2] / "shared"))

from holdings import ADMIN, Couch

NOTES = Path(os.environ["MOLECULE_EPHEMERAL_DIRECTORY"])


def note(name: str) -> Any:
    """Return a recorded result."""
    return json.loads((NOTES / name).read_text(encoding="utf-8"))


@pytest.fixture(scope="module")
def old() -> Couch:
    """The old cluster."""
    return Couch(note("clusters.json")["old"], ADMIN)


@pytest.fixture(scope="module")
def new() -> Couch:
    """The new cluster."""
    return Couch(note("clusters.json")["new"], ADMIN)


@pytest.fixture(scope="module")
def clients() -> dict[str, Any]:
    """The clients' results."""
    found: dict[str, Any] = note("clients.json")
    return found
