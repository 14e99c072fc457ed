# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Checks that the setting is in force, after one verified restart."""

from __future__ import annotations

import json

from testinfra.host import Host


def test_the_server_runs_with_the_setting(host: Host) -> None:
    assert "25000" in host.check_output("curl -sf localhost:8086/query -d 'q=SHOW DIAGNOSTICS'")


def test_only_the_first_run_has_restarted_it(host: Host) -> None:
    entries = map(json.loads, host.file("/var/lib/dbfleet/journal.jsonl").content_string.splitlines())
    assert [entry["phase"] for entry in entries if entry["status"] == "ok"] == ["baseline", "restart", "verify"]


def test_the_snapshot_is_removed(host: Host) -> None:
    assert host.file("/var/lib/dbfleet/restart/influxdb").listdir() == ["service.json"]
