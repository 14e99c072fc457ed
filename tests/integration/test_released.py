# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Compatibility tests that need a server or Ansible. The others are in tests/unit/released."""

from __future__ import annotations

import json
import re
import shutil
import subprocess
from pathlib import Path

import pytest
from change import Change
from service_states import ADMIN, Service, ids

from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.observe.observer import InfluxdbObserver
from ansible_collections.dbfleet.upgrade.plugins.module_utils._operations import influxdb_fingerprint
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._ansible.in_process import execute
from dbfleet_lab.loopback.influxd import Influxd

RELEASED = Path(__file__).parents[1] / "fixtures" / "released"


def differences(server, file):
    arguments = {"host": server.host, "port": server.port, "baseline": json.loads(file.read_text())}
    return execute(influxdb_fingerprint, arguments, False)["differences"]


def unpack(archive, directory):
    subprocess.run(["tar", "--no-same-owner", "-xf", archive, "-C", directory], check=True)
    for file in directory.glob("backup/**/*.json"):
        file.write_text(file.read_text().replace((directory / "origin").read_text(), str(directory)))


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
    unpack(archive, tmp_path)
    with Influxd(tmp_path / "server", binary) as server:
        change = Change(server, tmp_path / "backup")
        record = change.verify()
        assert (record["differences"], record["skipped"], record["before"]["values"]) == ([], [], 7)
        server.stop()
        shutil.rmtree(next(server.data_dir.rglob("*.tsm")).parent)
        server.start()
        assert change.verify()["differences"]


@pytest.mark.parametrize("archive", sorted(RELEASED.glob("*/service.tar.gz")), ids=lambda path: path.parent.name)
def test_a_released_baseline_accepts_the_same_service_and_detects_a_change(archive, binary, tmp_path, monkeypatch):
    monkeypatch.setattr(InfluxdbObserver, "patience", 0)
    unpack(archive, tmp_path)
    with Influxd(tmp_path / "server", binary, {"http": {"auth-enabled": True}}, ADMIN) as server:
        service, file = Service(server, tmp_path / "backup"), tmp_path / "backup/service.json"
        ports = dict(zip((tmp_path / "ports").read_text().split(), (server.port, server.rpc_port), strict=True))
        file.write_text(re.sub(r"\w+", lambda word: str(ports.get(word[0], word[0])), file.read_text()))
        service.restart()
        result = service.call("compared")
        assert (result["objection"], bool(result["compared"])) == ("", True)
        service.restart(http={"auth-enabled": False})
        assert "access-anonymous" in ids(service.call("compared"))
