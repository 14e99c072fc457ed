# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

import pytest

from ansible_collections.dbfleet.upgrade.plugins.module_utils._errors import FleetError
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._products.influxdb.full_backup import contents, prove
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._products.influxdb2.scope import InfluxDB2
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._report.full_backup import verification
from ansible_collections.dbfleet.upgrade.tests.unit.plugins.plugin_utils._steps.scripted import scripted

HTTP = {"host": "h", "address": "h:8086", "port": 8086, "https": True, "certificate": "/cert", "key": "/key"}
ENGINE = {"http": HTTP, "data_dir": "/e/data", "wal_dir": "/e/wal"}
NODE = {
    "settings": {**ENGINE, "meta_dir": "/m"},
    "service": {
        "user": "influxdb",
        "pid": 7,
        "active": True,
        "environment_files": ["/etc/default/influxdb", "/etc/environment"],
    },
    "package": {},
    "config_path": "/conf",
    "config_error": None,
    "resume": None,
    "peers": [],
    "version": "1.8.10",
    "server": {"version": "1.8.10"},
    "api": {"reason": None},
}
SAME = {"before": {"values": 1}, "after": {"values": 1}, "differences": [], "skipped": [], "sentence": "all verified"}
PASSED = {"problem": "", "version": "1.8.10", "comparison": SAME, "findings": []}
COPIED = {"path": "/backup", "proof": {}}
INTACT = {"damage": [], "unseen": []}
DAMAGED = {"damage": ["1.tsm is damaged"], "unseen": []}
FAILED = {"failed": True, "msg": "It broke"}


def server(node=None, trial=None, checks=None, **variables):
    if trial is None:
        trial = PASSED
    known = {"influxdb2_node": {**NODE, **(node or {})}, "fleet_old_package": {"path": "/old.deb"}}
    results = {"influxdb_trial": [trial, {}], "influxdb_data_check": INTACT if checks is None else checks}
    db, _modules = scripted(InfluxDB2, results, **known, **variables)
    return db


def test_a_node_that_is_about_to_be_converted_is_backed_up_as_1x():
    found = contents(server())
    assert (found["product"], found["data"]) == ("influxdb", {"meta": "/m", "data": "/e/data", "wal": "/e/wal"})
    assert found["configuration"] == ["/conf", "/etc/default/influxdb"]
    assert found["supporting"] == ["/cert", "/etc/environment", "/key"]


def test_a_restore_learns_that_the_guard_is_off():
    assert contents(server(influxdb_compaction_guard=False))["server"]["compaction_guard"] is False


def test_2x_has_its_queues():
    settings = {**ENGINE, "bolt_path": "/b", "sqlite_path": "/s", "config_files": ["/conf"]}
    found = contents(server({"settings": settings, "version": "2.7.12"}))
    assert (found["product"], found["data"]["replicationq"]) == ("influxdb2", "/e/replicationq")


@pytest.mark.parametrize(
    ("node", "error"),
    [
        ({"version": ""}, "No InfluxDB"),
        ({"version": "0.13.0"}, "not supported"),
        ({"settings": None, "config_error": "Bad TOML"}, "Bad TOML"),
        ({"settings": {**ENGINE, "meta_dir": "meta"}}, "relative"),
        ({"shards": {"elsewhere": ["/old/1.tsm"]}}, "other files"),
        ({"other_bolt": True}, "other files"),
    ],
)
def test_unknown_files_are_refused(node, error):
    with pytest.raises(FleetError, match=error):
        contents(server(node))


def whole(method, detail):
    return {"method": method, "detail": detail, "damage": []}


def outcome(proof):
    return proof["method"], [found["id"] for found in proof["damage"]]


def test_what_the_files_leave_open_stays_in_the_proof():
    assert (
        prove(server(), {**COPIED, "proof": {"unchecked": "whether it was deleted"}})["unchecked"]
        == "whether it was deleted"
    )


def test_the_proof_says_what_was_done():
    assert prove(server(), COPIED) == whole("started", "1.8.10 served a copy: all verified")
    assert prove(server(influxdb_trial="never"), COPIED) == whole("read", "influxdb_trial is never")
    sampled = {**PASSED, "comparison": {**SAME, "sampled_shards": 2}}
    assert prove(server(trial=sampled), COPIED)["detail"].endswith("a sample of the series was queried in 2 shards")
    partial = {**PASSED, "comparison": {**SAME, "skipped": ["shard 3"]}}
    assert "not compared: shard 3" in prove(server(trial=partial), COPIED)["detail"]


@pytest.mark.parametrize("reason", ["memory", "disk", "credentials"])
def test_an_impossible_trial_is_an_error_only_if_it_is_required(reason):
    refused = {"failed": True, "msg": "Not now.", "reason": reason}
    assert prove(server(trial=refused), COPIED) == whole("read", "Not now")
    with pytest.raises(FleetError, match="Not now"):
        prove(server(trial=refused, influxdb_trial="always"), COPIED)


@pytest.mark.parametrize(
    ("result", "finding_id"),
    [
        ({"problem": "It exited"}, "trial-failed"),
        ({"version": "1.12.4"}, "trial-failed"),
        ({"comparison": {}}, "trial-failed"),
        ({"problem": "Bad block", "reason": "damaged"}, "data-damaged"),
        ({"comparison": {**SAME, "differences": ["Shard 1"]}}, "trial-loss"),
        ({"findings": [{"id": "trial-shards", "message": "Shard 1"}]}, "trial-shards"),
    ],
)
def test_a_failed_trial_never_counts_as_started(result, finding_id):
    for accept in ([], [finding_id]):
        assert outcome(prove(server(trial=PASSED | result, fleet_accept=accept), COPIED)) == ("read", [finding_id])


def test_damage_is_recorded_even_if_it_is_accepted():
    assert outcome(prove(server(checks=DAMAGED), COPIED)) == ("read", ["data-damaged"])
    accepted = server(checks=DAMAGED, fleet_accept=["data-damaged"])
    assert outcome(prove(accepted, COPIED)) == ("started", ["data-damaged"])


def test_an_upgrade_does_not_repeat_its_check():
    assert outcome(prove(server(checks=[], influxdb_data_checked=DAMAGED), COPIED)) == ("read", ["data-damaged"])


def test_a_server_that_refuses_the_login_has_its_files_checked():
    node = {"server": None, "api": {"reason": "credentials", "message": "No such user"}}
    proof = prove(server(node, checks=lambda options: DAMAGED if options["files_only"] else FAILED), COPIED)
    assert outcome(proof) == ("read", ["data-damaged"])
    assert "Not checked: what the server has only in memory (No such user)" in verification(prove(server(node), COPIED))


def test_a_check_that_fails_is_no_pass():
    assert outcome(prove(server(checks=[FAILED, INTACT]), COPIED)) == ("started", [])
    assert outcome(prove(server(checks=FAILED), COPIED)) == ("read", ["data-unchecked"])


def test_a_shard_that_was_deleted_under_the_server_does_not_prevent_the_backup():
    assert contents(server({"shards": {"elsewhere": ["/e/data/db/rp/1"]}}))["product"] == "influxdb"
