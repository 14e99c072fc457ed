# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

import base64
import json
from contextlib import nullcontext

import pytest

from ansible_collections.dbfleet.upgrade.plugins.module_utils._errors import FleetError
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._products.influxdb.scope import InfluxDB
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._products.influxdb.steps import data, rollback, upgrade
from ansible_collections.dbfleet.upgrade.tests.unit.plugins.plugin_utils._steps.scripted import scripted

HTTP = {"host": "127.0.0.1", "address": "127.0.0.1:8086", "port": 8086, "https": False}
NODE = {
    "settings": {"http": HTTP, "meta_dir": "/m", "data_dir": "/d", "wal_dir": "/w", "index_version": "inmem"},
    "package": {},
    "config_path": "/etc/influxdb/influxdb.conf",
    "keeps_unit": False,
    "version": "1.3.9",
    "server": {"version": "1.4.3"},
}
PACKAGE = {"path": "/p.deb", "name": "influxdb", "version": "1", "sha256": "0"}
PLAN = {"from": "1.3.9", "to": "1.4.3", "backup_id": "id", "state": "upgrade"}
SWAPPED = {"outcome": "swapped", "reason": "", "error": "", "downtime": 1.0, "steps": [], "notes": []}
VERDICT = "/var/lib/dbfleet/backup/id/proved.json"


def server(results, **variables):
    known = {"influxdb_node": NODE, "fleet_plan_node": PLAN, "fleet_new_package": PACKAGE, "fleet_old_package": PACKAGE}
    return scripted(InfluxDB, {"node_note": {}, "file": {}, **results}, **{**known, **variables})


@pytest.mark.parametrize(
    ("variables", "expected"),
    [
        ({"ansible_host": "10.0.0.1"}, ("10.0.0.1", 8086, "localhost")),
        ({"influxdb_api_delegate": "a"}, ("127.0.0.1", 8086, "a")),
        ({"influxdb_api_host": "nat", "influxdb_api_port": "1"}, ("nat", 1, "localhost")),
    ],
)
def test_the_api_is_addressed_as_the_delegate_sees_it(variables, expected):
    db, modules = server({"influxdb_info": {}}, **variables)
    db.query_server()
    assert [(one["host"], one["port"], one["delegate"]) for one in modules.arguments("influxdb_info")] == [expected]


@pytest.mark.parametrize(("reason", "retries"), [("metastore-stale", [True, True, False]), ("not-ready", [False] * 3)])
def test_only_a_stale_backup_is_retried_and_at_most_as_often_as_allowed(reason, retries):
    db, _modules = server({"node_swap": {**SWAPPED, "outcome": "restored", "reason": reason}})
    assert [upgrade.swap(db) or db.retries for _attempt in range(3)] == retries


@pytest.mark.parametrize(("direction", "restores"), [("rollback", True), ("upgrade", False), ("recover", False)])
def test_only_a_requested_rollback_restores_the_snapshot_or_is_reversed(direction, restores):
    db, modules = server(
        {"node_swap": SWAPPED},
        direction=direction,
        influxdb_rollback_data="snapshot",
        influxdb_uses_snapshot=True,
        fleet_node={"stages_rollback": False},
    )
    rollback.restore(db)
    [options] = modules.arguments("node_swap")
    assert (options["state"], options["snapshot"]["restore"], options["roll_forward"]) == (
        "restored",
        restores,
        restores,
    )


def test_a_rollback_requires_the_old_version():
    db, _modules = server({"node_swap": SWAPPED, "influxdb_info": {"version": "1.4.3"}})
    rollback.restore(db)
    with pytest.raises(FleetError, match=r"reports version 1\.4\.3\. Expected: 1\.3\.9"):
        upgrade.verify(db)


@pytest.mark.parametrize(
    ("verdicts", "fingerprint", "calls", "findings"),
    [
        ([VERDICT], {"fingerprint": {}}, ["influxdb_fingerprint", "node_note", "file"], []),
        (
            [VERDICT],
            {"failed": True, "msg": "Down"},
            ["influxdb_fingerprint", "slurp", "node_note", "file"],
            ["rollback-baseline"],
        ),
        ([], {}, [], []),  # a new fingerprint would hide what the unverified upgrade lost
    ],
)
def test_a_rollback_by_query_renews_the_fingerprint_of_a_verified_upgrade(verdicts, fingerprint, calls, findings):
    results = {
        "influxdb_snapshot_info": {"in_use": False, "next": {}},
        "find": {"files": [{"path": path} for path in verdicts]},
        "influxdb_fingerprint": fingerprint,
        "slurp": {"content": base64.b64encode(b"{}").decode()},
    }
    db, modules = server(results, influxdb_verify_method="query")
    data.save_rollback_baseline(db)
    assert (modules.names[2:], [one["id"] for one in db.fleet.findings]) == (calls, findings)


@pytest.mark.parametrize(
    ("differences", "objection", "marked"), [([], "", True), (["lost"], "", False), ([], "No login", False)]
)
def test_a_change_is_marked_verified_only_if_data_and_service_are(differences, objection, marked):
    comparison = {
        "level": "points",
        "method": "snapshot",
        "before": {"values": 1},
        "after": {"values": 1},
        "differences": differences,
        "skipped": [],
        "sentence": "s",
    }
    db, modules = server(
        {"influxdb_data_verify": {"needs_fingerprint": False, "comparison": comparison}},
        fleet_service={"objection": objection},
    )
    with pytest.raises(FleetError, match="lost") if differences else nullcontext():
        upgrade.verify_data(db)
    notes = {one["path"]: json.loads(one["content"]) for one in modules.arguments("node_note")}
    assert (notes, db.fleet.fingerprint) == ({VERDICT: comparison} if marked else {}, comparison)


def test_an_incomplete_fingerprint_is_not_saved_as_a_baseline():
    db, modules = server({"influxdb_fingerprint": {"fingerprint": {"skipped": ["cpu"]}}})
    with pytest.raises(FleetError, match="verification-partial"):
        data.save_baseline(db)
    assert "node_note" not in modules.names


def test_a_rollback_without_a_fingerprint_of_its_own_is_only_partly_verified():
    files = {"content": json.dumps({"level": "metadata", "totals": {"databases": 1}})}
    compared = {"fingerprint": {"totals": {}}, "additions": [], "differences": [], "difference_count": 0}
    results = {
        "influxdb_snapshot_info": {"in_use": False, "next": {}},
        "find": {"files": [{"path": VERDICT}]},
        "influxdb_fingerprint": lambda options: (
            compared if options.get("baseline") else {"failed": True, "msg": "Down"}
        ),
        "influxdb_data_verify": {"needs_fingerprint": True, "comparison": {}},
        "slurp": lambda _options: {"content": base64.b64encode(files["content"].encode()).decode()},
        "node_note": lambda options: files.update(options) or {},
    }
    db, _modules = server(results, influxdb_verify_method="query", fleet_verify_level="metadata")
    assert not data.compare(db, "/b")["skipped"]
    data.save_rollback_baseline(db)
    assert data.compare(db, "/b")["gap_subjects"] == ["rollback-baseline"]
