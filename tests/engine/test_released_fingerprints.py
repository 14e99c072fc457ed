# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Fingerprints that released code took are usable baselines."""

from __future__ import annotations

import json
import subprocess
import sys
from pathlib import Path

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
