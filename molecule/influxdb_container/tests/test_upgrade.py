# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The service runs 1.8.10 with its data, and nothing else in the Compose project has changed."""

from __future__ import annotations

import json
import re
import sys
from pathlib import Path
from typing import Any

sys.path.insert(0, str(Path(__file__).resolve().parents[1]))

from machine import NOTES, SECRET, client, compose, state

from dbfleet_lab.datasets import production
from dbfleet_lab.datasets.influxdb_fixture import ADMIN
from dbfleet_lab.datasets.production_model import Model


def note(name: str) -> Any:
    return json.loads((NOTES / f"{name}.json").read_text(encoding="utf-8"))


def test_new_version_serves_all_data() -> None:
    assert client().wait(10) == "1.8.10"
    assert set(note("clients")["127.0.0.1"]) == {"write", "overwrite", "backfill"}
    assert production.differences(client(), Model.read(NOTES / "model.json")) == []


def test_only_the_image_line_changed() -> None:
    without_digest = re.sub(r'(?<=:1\.8\.10)@sha256:\w{64}(?=")', "", state()["file"])
    assert without_digest == note("deployed")["file"].replace(':1.4.3"', ':1.8.10"')


def test_other_service_was_not_restarted() -> None:
    assert state()["other"] == note("deployed")["other"]


def test_second_run_changed_nothing() -> None:
    assert state() == note("upgraded")


def test_compose_up_recreates_nothing() -> None:
    before = state()
    compose("up", "--detach")
    assert state() == before


def test_no_password_is_in_the_output_or_the_reports() -> None:
    reports = [file for file in NOTES.glob("report*/**/*") if file.is_file()]
    assert reports
    for file in (NOTES / "ansible.log", *reports):
        assert not [word for word in (SECRET, ADMIN[1]) if word.encode() in file.read_bytes()], file
