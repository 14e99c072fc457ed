# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The records of several products in one state directory."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import json
import os

import pytest

from ansible_collections.dbfleet.upgrade.plugins.module_utils._host import journal, outstanding, run_state
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.schedule.outages import Ledger
from ansible_collections.dbfleet.upgrade.plugins.module_utils._swap import health
from ansible_collections.dbfleet.upgrade.plugins.module_utils._swap.journal import Store

INFLUXDB = "influxdb-1.8.10-1.12.4"
COUCHDB = "couchdb-3.3.1-3.5.2"


@pytest.fixture
def state_dir(tmpdir):
    return str(tmpdir)


def swap(state_dir, change_id, **fields):
    record = {"id": change_id, "run": "r1", "finished": True, "outcome": "swapped"}
    Store(state_dir, change_id).write(dict(record, **fields))


def test_a_host_with_one_product_has_one_swap_record(state_dir):
    swap(state_dir, INFLUXDB)
    swap(state_dir, "influxdb_to_2-1.12.4-2.9.1")
    assert os.listdir(state_dir) == ["swap.json"]


def test_a_swap_leaves_another_product_its_failure_and_its_outages(state_dir):
    outages = [{"stopped": 5, "up": 6}]
    swap(state_dir, INFLUXDB, outcome="failed", outages=outages)
    assert Store(state_dir, COUCHDB).read() == {}
    swap(state_dir, COUCHDB, outages=[{"stopped": 7, "up": 8}])

    state = run_state.state(state_dir, "influxdb")
    assert (state["swap"]["outcome"], state["backfill_pending"]) == ("failed", True)
    assert [(change["id"], change["phase"]) for change in state["changes"]] == [(INFLUXDB, "begun")]
    assert Ledger(state_dir).recorded_outages() == outages
    assert not run_state.state(state_dir, "couchdb")["backfill_pending"]

    swap(state_dir, INFLUXDB, outcome="restored")
    assert sorted(os.listdir(state_dir)) == ["swap-couchdb.json", "swap.json"]
    assert run_state.state(state_dir, "couchdb")["swap"]["outcome"] == "swapped"


def test_a_swap_sees_the_unfinished_one_of_another_product(state_dir):
    swap(state_dir, INFLUXDB, finished=False)
    assert Store(state_dir, COUCHDB).read()["id"] == INFLUXDB


def test_a_service_stays_unverified_after_the_swap_of_another_product(tmpdir, state_dir):
    tmpdir.join("backup", INFLUXDB, "service.json").write(json.dumps({"observation": {"time": 0}}), ensure=True)
    swap(state_dir, INFLUXDB)
    swap(state_dir, COUCHDB)
    assert run_state.state(state_dir, "influxdb")["service_unverified"]
    assert not run_state.state(state_dir, "couchdb")["service_unverified"]
    assert run_state.state(state_dir, "couchdb")["unproved"] == []


def test_a_container_and_a_drain_belong_to_their_product(tmpdir, state_dir):
    tmpdir.join("container.json").write(json.dumps({"name": "db", "program": "influxd"}))
    tmpdir.join("change.json").write(json.dumps({"format": 1, "changes": [], "open": {"cloudant_db": {"x": 1}}}))
    influxdb = run_state.state(state_dir, "influxdb")
    couchdb = run_state.state(state_dir, "couchdb")
    assert (influxdb["container"], influxdb["open"]) == ("db", {})
    assert (couchdb["container"], list(couchdb["open"])) == (None, ["cloudant_db"])
    assert outstanding.left_out(state_dir, "influxdb") == []
    assert outstanding.left_out(state_dir, "couchdb") == [outstanding.CHANGE]


def test_crashes_count_from_the_products_own_change(state_dir, monkeypatch):
    path = os.path.join(state_dir, journal.NAME)
    journal.append(path, journal.entry("r1", "upgrade", "ok", "", {"change": INFLUXDB}, 100))
    journal.append(path, journal.entry("r2", "rollback", "ok", "", {"product": "couchdb"}, 200))
    crashed_at = 150
    monkeypatch.setattr(health._Supervisor, "history", lambda _self, since, _start: (int(since < crashed_at), False))
    assert health.check(state_dir, "", None, product="influxdb")["crashes"] == 1
    assert health.check(state_dir, "", None, product="couchdb")["crashes"] == 0
