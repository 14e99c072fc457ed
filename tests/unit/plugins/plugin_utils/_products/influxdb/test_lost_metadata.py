# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""A return to 0.11 that undoes changes of the metadata needs a decision, whoever starts it."""

import base64
import json

import pytest

from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._engine.steps import change
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._products.influxdb.scope import InfluxDB
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._products.influxdb.steps import lost_metadata
from ansible_collections.dbfleet.upgrade.tests.unit.plugins.plugin_utils._engine.test_change_steps import FAILED
from ansible_collections.dbfleet.upgrade.tests.unit.plugins.plugin_utils._steps.scripted import scripted

UPGRADE = {"id": "id", "source": "0.11.1", "target": "1.4.3"}
UNREADABLE = {"failed": True, "msg": "meta.db is damaged"}


def metastore(*names, duration=7, cluster_id=1):
    policy = {"name": "rp", "duration_ns": duration, "shard_groups": [], "subscriptions": []}
    databases = [{"name": name, "continuous_queries": [], "retention_policies": [policy]} for name in names]
    return {"users": [], "databases": databases, "cluster_id": cluster_id}


def server(now, served=True, state="swapped"):
    note = json.dumps({"attempt": "attempt-1", "file": "meta.00"})
    results = {
        "node_journal": {},
        "stat": {"stat": {"exists": now is not None}},
        "slurp": {"content": base64.b64encode(note.encode()).decode()},
        "influxdb_metastore_info": lambda options: now if options["path"] == "/m/meta.db" else metastore("a"),
    }
    swap = {"state": state, "served_by_new": served, "step": "check_stable" if served else "metastore"}
    facts = {
        "fleet_role": "influxdb",
        "fleet_swap": swap,
        "fleet_plan_node": {"from": "0.11.1", "to": "1.4.3", "backup_id": "id"},
        "influxdb_node": {"settings": {"meta_dir": "/m", "requires_login": False}, "state": {"swap": swap}},
    }
    db, _modules = scripted(InfluxDB, results, **{**FAILED, **facts})
    return db


CASES = {
    "unchanged": (metastore("a"), True, ""),
    "not migrated": (None, False, ""),
    "started empty": (metastore(cluster_id=2), True, ""),
    "migration cut off": (UNREADABLE, False, ""),
    "new database": (metastore("a", "b"), True, "Created since the upgrade: database b"),
    "dropped database": (metastore(), True, "Removed since the upgrade: database a"),
    "longer retention": (metastore("a", duration=0), True, "Altered since the upgrade: retention policy a.rp"),
    "unreadable": (UNREADABLE, True, "meta.db is damaged"),
}


@pytest.mark.parametrize(("now", "served", "loss"), CASES.values(), ids=list(CASES))
def test_the_automatic_rollback_loses_nothing(now, served, loss):
    fleet = server(now, served).fleet
    change.record_failure(fleet)
    assert bool(fleet.outcome) == bool(loss)
    assert loss in fleet.outcome.get("reason", "")


@pytest.mark.parametrize(("now", "served", "loss"), CASES.values(), ids=list(CASES))
def test_undoing_an_unfinished_upgrade_needs_the_same_decision(now, served, loss):
    db = server(now, served)
    lost_metadata.check_unfinished(db, UPGRADE)
    assert [loss in found["message"] for found in db.fleet.findings] == [True] * bool(loss)


def test_an_interrupted_rollback_does_not_ask_again():
    db = server(metastore("a", "b"), state="restored")
    lost_metadata.check_unfinished(db, UPGRADE)
    assert db.fleet.findings == []
