# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The node is as it was at its backup."""

from __future__ import annotations

import json
import os
import sys
from pathlib import Path

import pytest

sys.path.insert(0, str(Path(__file__).resolve().parents[3] / "tests" / "lab"))

from dbfleet_lab.clients.churn import InfluxChurn, Item
from dbfleet_lab.clients.influxdb_api import Influx
from dbfleet_lab.datasets import production
from dbfleet_lab.datasets.influxdb_fixture import ADMIN
from dbfleet_lab.datasets.production_model import Model

BACKUP = "/mnt/backups/influx1/*"


@pytest.fixture
def influx(host):
    return Influx(host.ansible.get_variables()["ansible_host"], ADMIN)


@pytest.fixture
def manifest(host):
    return json.loads(host.check_output(f"cat {BACKUP}/manifest.json"))


def test_the_old_version_serves_with_its_configuration(host, influx):
    assert influx.wait() == "1.3.9"
    assert host.service("influxdb").is_enabled
    assert host.run("diff -r /root/configuration /etc/influxdb").succeeded


def test_values_and_metadata_are_as_before(host, influx):
    model = Model.read(Path(host.ansible.get_variables()["lab_model"]))
    assert production.differences(influx, model) == []


def test_a_user_logs_in(influx):
    dashboard = Influx(influx.address, ("grafana", production.USERS["grafana"]))
    assert dashboard.query("SHOW MEASUREMENTS", db=production.DATABASES[0])


def test_acknowledged_writes_and_deletes_are_kept(influx, manifest):
    notes = Path(os.environ["MOLECULE_EPHEMERAL_DIRECTORY"], "clients.json")
    churn = InfluxChurn(influx)
    churn.items = [Item(**item) for item in json.loads(notes.read_bytes())]
    assert churn.items[10].acknowledged < manifest["began"] < churn.items[-1].sent
    assert churn.violations(manifest["began"], manifest["ended"]) == []


def test_the_backup_was_started_and_is_private_and_intact(host, manifest):
    assert manifest["proof"]["method"] == "started"
    assert host.check_output(f"stat -c '%U %a' {BACKUP}") == "root 700"
    assert host.check_output(f"find {BACKUP} -type f -links +1") == ""
    assert host.run(f"cd {BACKUP} && sha256sum -c SHA256SUMS").succeeded
