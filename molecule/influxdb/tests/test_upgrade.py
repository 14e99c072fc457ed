# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The nodes run the new version and keep their data."""

from __future__ import annotations

from typing import Any

import pytest
from holdings import Influx, holdings
from testinfra.host import Host

from dbfleet_lab.clients.production_clients import KINDS
from dbfleet_lab.datasets import production

CONFIG = "/etc/influxdb/influxdb.conf"
BACKUP = "backup/influxdb-1.3.9-1.4.3"


def test_new_version_serves(influx: Influx) -> None:
    assert influx.wait() == "1.4.3"


def test_package_is_the_new_one(host: Host, name: str) -> None:
    # influx3 uses rpm, which reports the package release separately.
    assert host.package("influxdb").version == ("1.4.3" if name == "influx3" else "1.4.3-1")


def test_service_runs_and_starts_at_boot(host: Host) -> None:
    service = host.service("influxdb")
    assert service.is_enabled
    assert service.is_running


def test_one_process_of_the_right_user(host: Host) -> None:
    assert host.process.get(comm="influxd").user == "influxdb"


@pytest.fixture(scope="module")
def config(host: Host) -> list[str]:
    """The lines of the configuration."""
    return host.file(CONFIG).content_string.splitlines()


def test_the_configuration_only_gains_a_closed_port(host: Host, config: list[str]) -> None:
    old = host.file(f"/var/lib/dbfleet/{BACKUP}/files{CONFIG}").content_string.splitlines()
    assert "  max-row-limit = 25000" in old
    assert (config[: len(old)], list(filter(None, config[len(old) :]))) == (old, ["[ifql]", "  enabled = false"])


def static_part(held):
    """Leave out what the clients change; the model covers that."""
    points = {policy: found for policy, found in held["points"].items() if not policy.startswith(production.DATABASES)}
    grants = {user: found for user, found in held["grants"].items() if user not in production.USERS}
    return {**held, "points": points, "grants": grants}


def test_static_data_is_preserved(influx: Influx, holdings_before: dict[str, Any]) -> None:
    before = static_part(holdings_before)
    assert sum(count for held in before["points"].values() for count, _digest in held.values()) == 3000
    assert static_part(holdings(influx)) == before


def test_production_data_matches_the_model(influx, model, client_operations):
    assert set(client_operations) == set(KINDS)
    assert production.differences(influx, model) == []


def test_state_directory_is_root_only(state: dict[str, str]) -> None:
    assert state[""].startswith("root root 700 ")


def test_no_lock_is_left(state: dict[str, str]) -> None:
    assert "lock" not in state


@pytest.mark.parametrize("file", ["data/meta.00", "fingerprint.json", "files/var/lib/influxdb/meta/meta.db"])
def test_backups_are_kept(state: dict[str, str], file: str) -> None:
    assert int(state[f"{BACKUP}/{file}"].split()[-1]) > 0


def test_second_run_changed_nothing(effects: list[str], effects_before: list[str]) -> None:
    assert any(line.startswith("process ") for line in effects_before)
    assert effects == effects_before
