# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Compatibility tests that need a server or Ansible. The others are in tests/unit/released."""

from __future__ import annotations

import json
import subprocess
import sys
from pathlib import Path

import pytest
from change import Change
from examples import run_playbooks

from dbfleet_lab.loopback.influxd import Influxd

RELEASED = Path(__file__).parents[1] / "fixtures" / "released"
MODULE = "ansible_collections.dbfleet.upgrade.plugins.modules.influxdb_fingerprint"


def differences(server, file):
    arguments = {"host": server.host, "port": server.port, "baseline": json.loads(file.read_text())}
    output = subprocess.check_output(
        [sys.executable, "-m", MODULE], input=json.dumps({"ANSIBLE_MODULE_ARGS": arguments}), text=True
    )
    return json.loads(output)["differences"]


def test_released_fingerprints_accept_the_same_data_and_detect_a_loss(server):
    files = [*RELEASED.glob("*/fingerprint-series.json"), *RELEASED.glob("*/fingerprint-points.json")]
    assert files
    server.query("CREATE DATABASE db")
    server.write("db", (RELEASED / "points.txt").read_text())
    for file in files:
        assert differences(server, file) == [], file
    server.query("DROP SERIES FROM cpu WHERE host = 'b'", "db")
    for file in files:
        assert "cpu" in differences(server, file)[0], file


@pytest.mark.parametrize("archive", sorted(RELEASED.glob("*/snapshot.tar.gz")), ids=lambda path: path.parent.name)
def test_a_released_snapshot_accepts_the_same_data_and_detects_a_loss(archive, binary, tmp_path):
    subprocess.run(["tar", "--no-same-owner", "-xf", archive, "-C", tmp_path], check=True)
    for file in tmp_path.glob("backup/**/*.json"):
        file.write_text(file.read_text().replace((tmp_path / "origin").read_text(), str(tmp_path)))
    with Influxd(tmp_path / "server", binary) as server:
        change = Change(server, tmp_path / "backup")
        record = change.verify()
        assert (record["differences"], record["skipped"], record["before"]["values"]) == ([], [], 7)
        server.stop()
        next(server.data_dir.rglob("*.tsm")).unlink()
        server.start()
        assert change.verify()["differences"]


def test_the_deprecated_entry_points_package_and_copies(tmp_path):
    package = RELEASED.parent / "packages" / "influxdb_1.4.3_amd64.deb"
    for name in ("used/swap", "unused/files"):
        (tmp_path / "backup" / name).mkdir(parents=True)
    stage = {"name": "influxdb", "version": "1.4.3", "package": {"file": package}, "sha256": "", "sources": ["cache"]}
    calls = [
        ("copies", {"fleet_copies": {"path": tmp_path / "backup" / name, "attempt": 2}}) for name in ("used", "unused")
    ]
    tasks = [
        {"include_role": {"name": "dbfleet.upgrade.fleet", "tasks_from": name}, "vars": variables}
        for name, variables in (*calls, ("package", {"fleet_stage": stage}))
    ]
    tasks.append({"assert": {"that": "fleet_staged.path is file"}})
    playbook = tmp_path / "play.yml"
    playbook.write_text(json.dumps([{"hosts": "node", "gather_facts": False, "tasks": tasks}], default=str))
    run_playbooks(tmp_path, playbook, fleet_state_dir=tmp_path, fleet_cache_dir=tmp_path / "cache")
    assert [path.match("used~*-2") for path in (tmp_path / "backup").iterdir()] == [True]
    assert [path.read_bytes() for path in tmp_path.glob("stage/*.deb")] == [package.read_bytes()]
