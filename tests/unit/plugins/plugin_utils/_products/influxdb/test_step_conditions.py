# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from contextlib import nullcontext

import pytest

from ansible_collections.dbfleet.upgrade.plugins.module_utils._errors import FleetError
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._products.influxdb.steps import (
    data,
    detection,
    preflight,
    rehearse,
    rollback,
    service,
    trial,
    upgrade,
)
from ansible_collections.dbfleet.upgrade.tests.unit.plugins.plugin_utils._products.influxdb.test_node import (
    ANSWER,
    CONFIG,
    DIED,
    LOOK,
    SHARDS,
    known,
    slurped,
    state,
)
from ansible_collections.dbfleet.upgrade.tests.unit.plugins.plugin_utils._products.influxdb.test_steps import (
    PACKAGE,
    PLAN,
    server,
)

NODE = known()
RESUMED = known(state=state(swap=DIED))
CHANGE = {"id": "id", "source": "1.3.9", "target": "1.4.3"}
FINISHED = {"fleet_node": {"stages_rollback": True}, "fleet_recovery": {"unfinished": None, "last": CHANGE}}
UNFINISHED = {**FINISHED, "fleet_recovery": {"unfinished": CHANGE, "last": CHANGE}}
SNAPSHOT = {"fits": True, "mode": "link", "bytes": 1}
USAGE = {"time": 0, "uses": [], "sources": ["the log"], "gaps": []}
CHECK = {
    "usage": USAGE,
    "snapshot": SNAPSHOT,
    "damage": [],
    "unserved": [],
    "not_compared": [],
    "baseline": {"damaged": ["db/rp/1"], "unserved": {"db/rp/3": {"cpu": 1}}},
}
RESULTS = {
    **{name: {} for name in ("node_package_info", "influxdb_rehearsal")},
    "influxdb_info": ANSWER,
    "influxdb_config": {"sha256": "0", "announced": [], "findings": []},
    "influxdb_data_check": CHECK,
    "influxdb_fingerprint": {"fingerprint": {"skipped": []}},
    "influxdb_snapshot_info": {"in_use": True, "next": SNAPSHOT},
    "influxdb_trial": {"memory_limit_bytes": 1},
    "node_copies": {"bytes": 1, "files": []},
    "node_package": {**PACKAGE, "source": "cache"},
    "node_service": {"findings": [], "announced": []},
}


def node(results=None, **variables):
    facts = {"influxdb_node": NODE, "fleet_target_version": "1.4.3", "influxdb_data_checked": CHECK}
    return server({"shell": {"rc": 0, "stdout": ""}, **RESULTS, **(results or {})}, **{**facts, **variables})


@pytest.mark.parametrize(
    ("swap", "target", "only_newer"), [(None, "1.4.3", [False]), (None, "1.3.9", [True]), (DIED, "1.4.3", [])]
)
def test_a_resumed_upgrade_does_not_need_the_repository(swap, target, only_newer):
    info = {**LOOK, "state": state(swap=swap), "unprotected_conffiles": {}}
    results = {"influxdb_node_info": {"node": info, "files": {}, "folders": {}}, "influxdb_shard_info": SHARDS}
    packages = {"new": {"source": "repository", "name": "influxdb"}, "old": {}}
    db, modules = node({**results, "slurp": slurped(CONFIG)}, fleet_packages=packages, fleet_target_version=target)
    detection.detect(db)
    assert [one["only_newer"] for one in modules.arguments("node_package_info")] == only_newer


@pytest.mark.parametrize(("record", "checks"), [(NODE, True), (RESUMED, False), ({**NODE, "server": None}, False)])
def test_only_a_new_upgrade_of_a_responding_server_checks_the_data(record, checks):
    offer = {"version": "1.4.3", "arch": "amd64"}
    db, modules = node(influxdb_node=record, influxdb_candidate=offer, fleet_recovery={"unfinished": None})
    preflight.preflight(db)
    assert ("influxdb_data_check" in modules.names, db.tries) == (checks, checks)
    assert ("influxdb_rehearsal" in modules.names) is (record is not RESUMED)


@pytest.mark.parametrize(
    ("facts", "calls", "findings"),
    [
        (FINISHED, ["influxdb_trial", "influxdb_data_check", "influxdb_config"], []),
        ({**FINISHED, "influxdb_node": {**NODE, "server": None}}, ["influxdb_config"], ["trial-skipped"]),
        (UNFINISHED, [], []),
    ],
)
def test_only_the_rollback_of_a_finished_upgrade_checks_data_and_configuration(facts, calls, findings):
    db, modules = node(direction="rollback", **facts)
    preflight.preflight(db)
    assert modules.names == calls
    assert [one["id"] for one in db.fleet.findings if one["id"].startswith("trial")] == findings


@pytest.mark.parametrize(("direction", "package"), [("upgrade", "/new.deb"), ("rollback", "/p.deb")])
def test_the_trial_runs_the_version_that_is_to_serve_and_is_removed(direction, package):
    served = {"differences": ["cpu"], "sentence": "lost", "skipped": [], "lost_shards": ["db/rp/2"]}
    version = PLAN["to" if direction == "upgrade" else "from"]
    result = {"comparison": {}, "problem": "", "version": version, "seconds": 1, "served": served}
    db, modules = node({"influxdb_trial": result}, direction=direction, fleet_new_package={"path": "/new.deb"})
    trial.try_restart(db)
    [tried] = modules.arguments("influxdb_trial")
    assert (tried["package"], "storage" in tried) == (package, direction == "rollback")
    assert modules.arguments("shell")[0]["command"] == "rm -f -- /var/lib/dbfleet/trial/lease"
    assert [one["id"] for one in db.fleet.findings] == ["trial-loss"]
    assert db.data_check["baseline"]["damaged"] == ["db/rp/1", "db/rp/2"]


def test_the_baseline_says_which_large_shards_the_trial_server_has_served():
    notes = {"db/rp/1": {"series": 5}, "db/rp/2": {"series": 6}}
    served = {"differences": [], "sentence": "", "skipped": [], "lost_shards": []}
    result = {"comparison": {}, "problem": "", "version": PLAN["to"], "seconds": 1, "served": served}
    db, modules = node({"influxdb_trial": {**result, "probes_passed": ["db/rp/2"]}}, fleet_new_package=PACKAGE)
    db.data_check = {**CHECK, "baseline": {**CHECK["baseline"], "served_shards": notes}}
    trial.try_restart(db)
    assert modules.arguments("influxdb_trial")[0]["served_shards"] == notes
    assert db.data_check["baseline"]["served_shards"] == {
        "db/rp/1": {"series": 5, "is_tried": False},
        "db/rp/2": {"series": 6, "is_tried": True},
    }


DIGESTS = {"00/0000": [9, 1]}
DEFERRING_CHECK = {
    **CHECK,
    "baseline": {**CHECK["baseline"], "unserved_names": {"db/rp/2": "012", "db/rp/3": "345"}, "series_files": {}},
    "deferred": {"shards": ["db/rp/2"], "policies": {"db/rp": DIGESTS}},
}
FULL_CHECK = {
    **CHECK,
    "unserved": ["Shard db/rp/2, cpu"],
    "baseline": {
        "damaged": [],
        "unserved": {"db/rp/2": {"cpu": 1}},
        "unserved_names": {"db/rp/2": "abc"},
        "series_files": {"db/rp": DIGESTS},
    },
}


def try_deferred(shards, policies, differences=()):
    served = {"differences": list(differences), "sentence": "", "skipped": [], "lost_shards": []}
    result = {"comparison": {}, "problem": "", "version": PLAN["to"], "seconds": 1, "served": served}
    result |= {"probes_passed": shards, "tags_passed": policies, "comparison": served}
    db, modules = node({"influxdb_trial": result, "influxdb_data_check": FULL_CHECK}, fleet_new_package=PACKAGE)
    db.data_check = DEFERRING_CHECK
    trial.try_restart(db)
    return db, modules


def test_a_trial_without_a_result_is_stopped_by_its_module():
    results = {"influxdb_trial": [{"failed": True, "msg": "Killed"}, {"changed": True}]}
    db, modules = node(results, fleet_new_package={"path": "/new.deb"})
    trial.try_restart(db)
    assert modules.arguments("influxdb_trial")[1]["state"] == "absent"


def test_a_trial_that_passes_the_deferred_queries_spares_the_live_server():
    db, modules = try_deferred(["db/rp/2"], ["db/rp"])
    arguments = modules.arguments("influxdb_trial")[0]
    assert (arguments["deferred_shards"], arguments["deferred_policies"]) == (["db/rp/2"], ["db/rp"])
    assert arguments["interval"] == trial.POLL_SECONDS
    assert "influxdb_data_check" not in modules.names
    assert db.data_check["baseline"]["series_files"] == {"db/rp": DIGESTS}


@pytest.mark.parametrize(("shards", "policies", "rest"), [([], ["db/rp"], "db/rp/2"), (["db/rp/2"], [], "db/rp")])
def test_only_what_the_trial_does_not_pass_is_queried_on_the_live_server(shards, policies, rest):
    db, modules = try_deferred(shards, policies)
    [second_check] = modules.arguments("influxdb_data_check")
    assert (second_check["only"], second_check["query_all"]) == ([rest], True)
    assert [one["id"] for one in db.fleet.findings] == ["data-unserved"]
    baseline = db.data_check["baseline"]
    assert baseline["unserved_names"] == {"db/rp/2": "012abc", "db/rp/3": "345"}
    assert (sorted(baseline["unserved"]), baseline["damaged"]) == (["db/rp/2", "db/rp/3"], ["db/rp/1"])
    assert list(baseline["series_files"]) == policies


def test_a_node_that_the_trial_refuses_is_not_checked_again():
    _db, modules = try_deferred([], [], differences=["cpu"])
    assert "influxdb_data_check" not in modules.names


@pytest.mark.parametrize(
    ("policy", "planned", "checks"),
    [
        ("auto", {"memory_limit_bytes": 1}, ["trial_follows"]),
        ("auto", {"failed": True, "msg": "too little memory", "reason": "memory"}, ["trial_follows", "only"]),
        ("never", {}, [""]),
    ],
)
def test_preflight_defers_queries_only_to_a_trial_that_will_run(policy, planned, checks):
    check = CHECK if policy == "never" else {**DEFERRING_CHECK, "baseline": FULL_CHECK["baseline"]}
    db, modules = node({"influxdb_trial": planned, "influxdb_data_check": check}, influxdb_trial=policy)
    preflight.preflight(db)
    calls = modules.arguments("influxdb_data_check")
    assert [
        "".join(name for name in ("trial_follows", "only", "query_all") if call.get(name)) for call in calls
    ] == checks


@pytest.mark.parametrize(
    ("role", "version", "trial_follows", "query_all", "deferred"),
    [
        ("influxdb", "1.8.10", False, False, []),
        ("influxdb", "1.8.10", True, False, []),
        ("influxdb2", "2.7.12", False, False, []),
        ("influxdb2", "1.8.10", False, True, []),
        ("influxdb2", "1.8.10", True, False, ["db/rp/1"]),
    ],
)
def test_only_before_a_conversion_a_sample_of_inmem_is_not_enough(role, version, trial_follows, query_all, deferred):
    check = {**CHECK, "baseline": {"served_shards": {"db/rp/1": {"series": 5}}}, "deferred": {"shards": []}}
    settings = dict(NODE["settings"])
    if version.startswith("2."):
        settings.update(bolt_path="/bolt", sqlite_path="/sqlite")
    db, modules = node({"influxdb_data_check": check}, fleet_role=role, influxdb_node={**NODE, "settings": settings})
    data.check_data(db, trial_follows)
    assert modules.arguments("influxdb_data_check")[0]["query_all"] == query_all
    assert db.data_check["deferred"]["shards"] == deferred


@pytest.mark.parametrize(
    ("direction", "shard", "severity"),
    [("upgrade", 3, "blocker"), ("rollback", 2, "blocker"), ("rollback", 3, "warning")],
)
def test_only_a_rollback_may_bring_back_what_preflight_found_unserved(direction, shard, severity):
    served = {"differences": ["cpu"], "sentence": "", "skipped": [], "lost_shards": []}
    served |= {"surplus": ["cpu"], "surplus_shards": [f"db/rp/{shard}"]}
    version = PLAN["to" if direction == "upgrade" else "from"]
    result = {"comparison": {}, "problem": "", "version": version, "seconds": 1, "served": served}
    db, _modules = node({"influxdb_trial": result}, direction=direction)
    trial.try_restart(db)
    assert [(one["id"], one["severity"]) for one in db.fleet.findings] == [("trial-surplus", severity)]
    assert ("delete them again" in str(db.fleet.findings)) == (severity == "warning")


@pytest.mark.parametrize(
    ("query", "policy", "severity"), [("DELETE FROM m", "auto", "error"), ("SHOW SERIES", "never", "blocker")]
)
def test_queries_that_must_not_or_cannot_run_stop_the_plan(query, policy, severity):
    db, modules = node({}, influxdb_trial=policy, influxdb_trial_queries=[{"database": "db", "query": query}])
    trial.check_data_and_plan_trial(db, PLAN["to"], lambda _trial_follows: None)
    assert [one["severity"] for one in db.fleet.findings if one["id"] == "trial-queries"] == [severity]
    assert not modules.arguments("influxdb_trial")


@pytest.mark.parametrize(
    ("direction", "started", "refused"),
    [
        ("upgrade", {}, False),
        ("upgrade", {"deprecated": "Old key"}, True),
        ("rollback", {"deprecated": "Old key"}, False),
        ("rollback", {"starts": False, "problem": "Old key"}, True),
    ],
)
def test_a_failed_test_start_refuses_any_change_and_a_deprecation_only_an_upgrade(direction, started, refused):
    db, modules = node({"influxdb_rehearsal": started}, direction=direction, influxdb_merge={"announced": []})
    with pytest.raises(FleetError, match=r"does not start.*Old key") if refused else nullcontext():
        service.test_start(db)
    assert [one["state"] for one in modules.arguments("node_service")] == ([] if refused else ["predicted"])


@pytest.mark.parametrize(
    ("record", "old", "kind", "due"),
    [
        (NODE, "1.3.9", "metadata", (False, True)),
        (NODE, "1.3.9", "none-acknowledged", (False, False)),
        (NODE, "0.11.1", "metadata", (True, False)),
        (RESUMED, "0.11.1", "full", (False, False)),
    ],
)
def test_a_resumed_upgrade_does_not_replace_its_backups(record, old, kind, due):
    db, modules = node(influxdb_node=record, influxdb_backup=kind, fleet_plan_node={**PLAN, "from": old})
    upgrade.back_up_files(db)
    assert (db.backup_plan["metastore"], db.backup_plan["data"]) == due
    assert ("attempt" in modules.arguments("node_copies")[0]) is (record is NODE)


@pytest.mark.parametrize(("record", "notes"), [(NODE, ["checked.json", "fingerprint.json"]), (RESUMED, [])])
def test_a_resumed_upgrade_does_not_replace_its_baseline(record, notes):
    facts = {"fleet_copies": {"bytes": 1, "files": [{}]}, "__influxdb_backup": {}}
    db, modules = node(influxdb_node=record, influxdb_uses_snapshot=record is NODE, **facts)
    upgrade.record_baseline(db)
    assert (written(modules), db.fleet.backup["snapshot"]) == (notes, SNAPSHOT)


def written(modules):
    paths = []
    for call in modules.arguments("node_note"):
        paths += [*call.get("preceded_by", {}), call["path"]]
    return [path.rpartition("/")[2] for path in paths]


@pytest.mark.parametrize(("unverified", "notes"), [([], ["checked-rollback.json"]), (["id"], [])])
def test_a_rollback_does_not_excuse_what_an_unverified_upgrade_lost(unverified, notes):
    db, modules = node(influxdb_node=known(state=state(unproved=unverified)))
    rollback.save_known_problems(db)
    assert written(modules) == notes


@pytest.mark.parametrize(
    ("facts", "records"),
    [(FINISHED, True), (UNFINISHED, False), ({**FINISHED, "influxdb_rollback_data": "snapshot"}, False)],
)
def test_a_rollback_records_the_service_again_only_if_it_preserves_the_current_metadata(facts, records):
    db, modules = node(direction="rollback", **facts)
    rollback.prepare_rollback(db)
    assert [one["state"] for one in modules.arguments("node_service")] == ["recorded"] * records


@pytest.mark.parametrize(("differences", "note"), [([], "proved.json"), (["cpu"], "accepted.json")])
def test_accepted_differences_of_an_earlier_change_are_not_recorded_as_verified(differences, note):
    change = {"id": "id", "comparison": {"differences": differences}}
    db, modules = node(fleet_plan_node={**PLAN, "state": "nothing"}, influxdb_unverified=change)
    upgrade.verify_data(db)
    assert (written(modules), db.fleet.fingerprint) == ([note], change["comparison"])


def test_a_rehearsal_without_resources_stages_no_package():
    db, modules = node({"influxdb_trial": [{}, {"failed": True, "msg": "Too little memory"}]})
    with pytest.raises(FleetError, match="Too little memory"):
        rehearse.stage(db)
    assert "node_package" not in modules.names
