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

SCENARIO = Path(__file__).resolve().parents[1]
sys.path.insert(0, str(SCENARIO))

from holdings import Influx  # noqa: E402  (the path above is needed first)

from dbfleet_lab.datasets.production_model import Model  # noqa: E402

NOTES = Path(os.environ["MOLECULE_EPHEMERAL_DIRECTORY"])


@pytest.fixture
def name(host: Host) -> str:
    """The node's name in the inventory."""
    return host.backend.get_hostname()


@pytest.fixture
def influx(host: Host) -> Influx:
    """A client on the controller for the node's server."""
    return Influx(host.ansible.get_variables()["ansible_host"])


@pytest.fixture(scope="module")
def state(host: Host) -> dict[str, str]:
    """Owner, group, mode and size of every entry in the state directory. The empty path is the directory itself."""
    lines = host.check_output("find /var/lib/dbfleet -printf '%P\t%u %g %m %s\n'").splitlines()
    return dict(line.split("\t") for line in lines)


@pytest.fixture
def holdings_before(name: str) -> dict[str, Any]:
    """The node's data before the upgrade."""
    return json.loads((NOTES / f"holdings-{name}.json").read_text(encoding="utf-8"))


@pytest.fixture
def model(host: Host) -> Model:
    """The production data that the node must hold, including the clients' changes."""
    return Model.read(Path(host.ansible.get_variables()["lab_model"]))


@pytest.fixture
def client_operations(influx: Influx) -> dict[str, int]:
    """The number of operations of each kind that the node acknowledged during the run."""
    return json.loads((NOTES / "clients.json").read_text(encoding="utf-8"))[influx.address]


@pytest.fixture
def effects_before(name: str) -> list[str]:
    """The node's files and processes between the upgrade and the second run."""
    return (NOTES / f"effects-{name}.txt").read_text(encoding="utf-8").splitlines()


@pytest.fixture
def effects(host: Host) -> list[str]:
    """The node's current files and processes."""
    script = SCENARIO.parent / "shared" / "effects.sh"
    return host.check_output(script.read_text(encoding="utf-8")).splitlines()


@pytest.fixture
def upgrade_report() -> dict[str, Any]:
    """The report of the upgrade."""
    return json.loads((NOTES / "report-upgrade" / "report.json").read_text(encoding="utf-8"))


@pytest.fixture
def second_report() -> dict[str, Any]:
    """The report of the run after the upgrade."""
    return json.loads((NOTES / "report" / "report.json").read_text(encoding="utf-8"))
