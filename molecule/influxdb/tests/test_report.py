# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Checks the reports of both runs."""

from __future__ import annotations

from typing import Any

import pytest


@pytest.fixture
def node(upgrade_report: dict[str, Any], name: str) -> dict[str, Any]:
    """The node's entry in the upgrade report."""
    return next(node for node in upgrade_report["nodes"] if node["name"] == name)


def test_upgrade_is_healthy(upgrade_report: dict[str, Any]) -> None:
    assert upgrade_report["ok"] is True
    assert [(node["name"], node["status"]) for node in upgrade_report["nodes"]] == [
        ("influx1", "done"),
        ("influx2", "done"),
        ("influx3", "done"),
    ]


def test_data_is_verified(node: dict[str, Any]) -> None:
    assert node["data"] == "same"
    assert node["fingerprint"]["level"] == "points"
    assert node["fingerprint"]["differences"] == []
    assert node["fingerprint"]["method"] == "snapshot"
    assert not node["fingerprint"].get("skipped")
    # The fixture alone has 12,000 values; the rest depends on how long the clients ran.
    assert node["fingerprint"]["before"]["values"] > 12000


def test_backup_is_verified(node: dict[str, Any]) -> None:
    assert node["backup"]["verified"]


def test_downtime_is_measured(node: dict[str, Any]) -> None:
    assert 0 < node["downtime"] < 30


def test_second_run_had_nothing_to_do(second_report: dict[str, Any]) -> None:
    assert second_report["ok"] is True
    assert [node["status"] for node in second_report["nodes"]] == ["nothing"] * 3
