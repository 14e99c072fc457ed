# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Both nodes run 2.9.1 with their data, metadata and logins."""

from __future__ import annotations

import json
import os
import sys
from dataclasses import replace
from pathlib import Path

import pytest
from testinfra.host import Host

sys.path.insert(0, str(Path(__file__).resolve().parents[3] / "tests" / "lab"))

from dbfleet_lab.clients.influxdb2_api import metadata
from dbfleet_lab.clients.influxdb_api import Influx
from dbfleet_lab.datasets import influxdb2_fixture, production
from dbfleet_lab.datasets.production_model import TELEMETRY, Model

NOTES = Path(os.environ["MOLECULE_EPHEMERAL_DIRECTORY"])


@pytest.fixture
def influx(host: Host) -> Influx:
    """A client with the operator token."""
    return Influx(host.ansible.get_variables()["ansible_host"], token=influxdb2_fixture.TOKEN)


def test_new_version_serves_and_starts_at_boot(host: Host, influx: Influx) -> None:
    assert influx.wait() == "v2.9.1"
    assert host.package("influxdb2").version.startswith("2.9.1")
    assert host.service("influxdb").is_enabled


def test_production_data_matches_the_model(host: Host, influx: Influx) -> None:
    operations = json.loads((NOTES / "clients.json").read_text(encoding="utf-8"))[influx.address]
    assert set(operations) == {"write", "overwrite", "backfill"}
    assert production.differences(influx, Model.read(Path(host.ansible.get_variables()["lab_model"]))) == []


def test_v1_users_keep_their_passwords(influx: Influx) -> None:
    reader = replace(influx, credentials=("grafana", production.USERS["grafana"]), token="")
    assert reader.query("SELECT count(f0) FROM m0", db=TELEMETRY)


def test_metadata(host: Host, influx: Influx) -> None:
    found = metadata(influx)
    if host.backend.get_hostname() == "influx1":
        assert found == json.loads((NOTES / "metadata.json").read_text(encoding="utf-8"))
    else:
        assert [one["name"] for kind in ("orgs", "users") for one in found[kind].values()] == ["lab", "admin"]


def test_version_2_was_stopped_with_sigint_and_the_unit_is_as_before(host: Host) -> None:
    has_stopped_cleanly = "Stopping subsystem" in host.check_output("journalctl -u influxdb -o cat")
    assert has_stopped_cleanly == (host.backend.get_hostname() == "influx1")
    shown = host.check_output("systemctl show influxdb -p KillSignal,RestartPreventExitStatus")
    assert set(shown.split()) == {"KillSignal=15", "RestartPreventExitStatus="}
