# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Every node runs the new version and keeps its identity and data."""

from __future__ import annotations

from typing import Any

import pytest
from holdings import Couch, holdings
from testinfra.host import Host

NODES = ["db1", "db2", "db3"]
STATE = "/var/lib/dbfleet"


def test_new_version_serves(couch: Couch) -> None:
    assert couch.version() == "3.3.1"


def test_package_is_the_new_one(host: Host) -> None:
    assert host.package("couchdb").version == "3.3.1~bookworm"


def test_service_runs_and_starts_at_boot(host: Host) -> None:
    service = host.service("couchdb")
    assert service.is_enabled
    assert service.is_running


def test_node_is_in_service(couch: Couch) -> None:
    assert couch.up() == {"status": "ok", "seeds": {}}


def test_no_maintenance_flag_is_left_for_the_next_start(couch: Couch, configuration: list[str]) -> None:
    assert couch.get("_node", "_local", "_config", "couchdb")["maintenance_mode"] == "false"
    assert [line for line in configuration if line.startswith("maintenance_mode")] == []


def test_view_returns_every_account(couch: Couch) -> None:
    assert couch.get("accounts", "_design", "reports", "_view", "by_note")["rows"] == [{"key": None, "value": 142}]


def test_membership_is_unchanged(couch: Couch, holdings_before: dict[str, Any]) -> None:
    connected, configured = holdings_before["members"]
    assert len(connected) == len(NODES)
    assert couch.members() == (connected, configured)


def test_documents_and_security_objects_are_preserved(couch: Couch, holdings_before: dict[str, Any]) -> None:
    before = holdings_before["databases"]
    assert sum(len(one["documents"]) for one in before.values()) > 1000
    assert before["accounts"]["security"]["members"]["names"] == ["clerk"]
    now = holdings(couch)["databases"]
    for databases in (before, now):  # CouchDB itself rewrites this design document during an upgrade
        databases["_replicator"]["documents"].pop("_design/_replicator", None)
    assert {name: now.get(name) for name in before} == before


@pytest.mark.parametrize("words", ["; ours", "level = warning", "# ours", "-name couchdb@", "-setcookie "])
def test_custom_settings_are_preserved(configuration: list[str], words: str) -> None:
    assert any(line.startswith(words) for line in configuration)


def test_configuration_is_unchanged_and_has_no_dpkg_leftovers(
    configuration: list[str], configuration_before: list[str]
) -> None:
    assert any(line.startswith("== ./vm.args.dpkg-old ") for line in configuration_before)
    assert settings(configuration) == settings(configuration_before)


def settings(configuration: list[str]) -> list[str]:
    """Return the lines without the blank ones, which CouchDB adds when it writes a file."""
    return [line for line in configuration if line]


def test_default_settings_are_those_of_the_version(host: Host) -> None:
    assert host.check_output("dpkg --verify couchdb | grep -v ' c ' || true") == ""


def test_upgrade_has_no_leftovers(host: Host) -> None:
    assert not host.file(f"{STATE}/lock").exists
    assert host.file(f"{STATE}/change.json").contains('"open": {}')


def test_state_directory_is_root_only(host: Host) -> None:
    assert (host.file(STATE).user, host.file(STATE).mode) == ("root", 0o700)


def test_second_run_changed_nothing(effects: list[str], effects_before: list[str]) -> None:
    assert any(line.startswith("process ") for line in effects_before)
    assert effects == effects_before
