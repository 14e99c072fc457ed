# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The steps of the role influxdb2, each after a detection of scripted module results."""

import json

import pytest

from ansible_collections.dbfleet.upgrade.plugins.module_utils._clients.usage import new_use
from ansible_collections.dbfleet.upgrade.plugins.module_utils._errors import FleetError
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.v2.settings import summary
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._products.influxdb2 import checks, conversion
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._products.influxdb2.product import PRODUCT
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._products.influxdb2.scope import InfluxDB2
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._products.influxdb2.steps import (
    change,
    detection,
    preflight,
    stage,
)
from ansible_collections.dbfleet.upgrade.tests.unit.plugins.plugin_utils._products.influxdb.test_node import (
    ANSWER,
    CONFIG,
    LOOK,
    SHARDS,
    known,
    slurped,
    state,
)
from ansible_collections.dbfleet.upgrade.tests.unit.plugins.plugin_utils._products.influxdb.test_step_conditions import (
    CHECK,
    RESULTS,
    SNAPSHOT,
    USAGE,
)
from ansible_collections.dbfleet.upgrade.tests.unit.plugins.plugin_utils._products.influxdb.test_steps import SWAPPED
from ansible_collections.dbfleet.upgrade.tests.unit.plugins.plugin_utils._products.influxdb2.test_conversion import (
    FOUND,
    OBSERVATION,
    observed,
)
from ansible_collections.dbfleet.upgrade.tests.unit.plugins.plugin_utils._steps.scripted import scripted

TOKEN, PASSWORD = "hush-token", "hush-password"
SETTINGS = {
    **summary({**conversion.v2_paths("", "/v2"), "http-bind-address": ":8086"}),
    "config_files": [checks.CONFIG_PATH],
}
V1 = {
    "package": "influxdb",
    "config_path": "/srv/influxdb.toml",
    "settings": {**known()["settings"], "requires_login": True},
}
V2 = {"package": "influxdb2", "config_path": checks.CONFIG_PATH, "settings": SETTINGS}
UPGRADE = {"id": "influxdb2-2.7.12-2.9.1", "old": V2, "new": V2, "announced": []}
CONVERSION = {"id": "influxdb_to_2-1.8.10-2.9.1", "old": V1, "new": V2, "announced": []}
EMPTY = {"server": {"msg": "It is empty", "reason": "empty", "running": "2.7.12"}}
NO_LOSSES = {"lost": [], "regain_access": []}


def inspected(version, changes=(), swap=None, custom=(), **v2):
    """Return a result of influxdb2_node_info."""
    is_v2 = version.startswith("2")
    package = {"name": "influxdb2" if is_v2 else "influxdb", "version": f"{version}-1", "upstream": version}
    saved = state(swap=swap, backups=sorted(one["id"] for one in changes))
    node = {**LOOK, "package": {**LOOK["package"], **package}, "state": saved, "unprotected_conffiles": {}}
    shards = {**SHARDS, "disk": {SETTINGS["data_dir"]: {"free": 1}}}
    server = {**V2, "has_config": True, "shards": shards, "server": {"version": version}, **v2}
    return {"node": node, "changes": list(changes), "custom_start_files": list(custom), "v2": server if is_v2 else {}}


def detected(found, results=None, direction="upgrade", **variables):
    version = found["node"]["package"]["upstream"]
    new = {"name": "influxdb2", "version": "2.9.1", "arch": "amd64", "sha256": "0", "size": 1}
    usual = {
        **RESULTS,
        **{name: {} for name in ("node_note", "file")},
        "influxdb2_node_info": found,
        "influxdb_node_info": {"node": found["node"], "files": {}, "folders": {}},
        "slurp": lambda arguments: {"msg": "Missing"} if arguments["src"].endswith("config.toml") else slurped(CONFIG),
        "influxdb_info": {**ANSWER, "version": version, "shards": []},
        "influxdb_shard_info": {**SHARDS, "shards": []},
        "influxdb2_change_info": FOUND if direction == "upgrade" else NO_LOSSES,
        "influxdb_snapshot_info": {"in_use": True, "restore_problem": "", "taken": "noon"},
        "influxdb_rehearsal": {"starts": True},
        "node_package": {"path": "/p.deb", "name": "influxdb", "version": version, "sha256": "0", "source": "cache"},
        "node_swap": SWAPPED,
    }
    source = found["changes"][-1]["id"].split("-")[1] if found["changes"] else version
    facts = {
        "influxdb_token": TOKEN,
        "influxdb_org": "org",
        "influxdb_admin_user": "admin",
        "influxdb_admin_password": PASSWORD,
        "fleet_target_version": "2.9.1",
        "fleet_packages": {"new": new, "old": {}},
        "fleet_plan_node": {"from": source, "to": "2.9.1", "backup_id": "id", "state": "upgrade"},
        **dict.fromkeys(("fleet_new_package", "fleet_old_package"), usual["node_package"]),
    }
    db, modules = scripted(InfluxDB2, {**usual, **(results or {})}, direction=direction, **{**facts, **variables})
    detection.detect(db)
    return db, modules


def checked(found, results=None, direction="upgrade", **variables):
    db, modules = detected(found, results, direction, **variables)
    preflight.preflight(db)
    return db, modules


def refusals(db):
    stopping = [finding["id"] for finding in db.fleet.findings if finding["severity"] in ("blocker", "error")]
    return [id_ for id_ in stopping if not id_.startswith("clients-")]


@pytest.mark.parametrize(
    ("found", "variables", "expected"),
    [
        (inspected("2.7.12"), {}, []),
        (inspected("2.7.12", **EMPTY), {}, ["server-empty"]),
        (inspected("2.7.12", server={"msg": "Refused", "reason": "credentials"}), {}, ["api-credentials"]),
        (inspected("2.7.12", server={"msg": "Timed out"}), {}, ["api-unreachable"]),
        (inspected("2.7.12", other_bolt=True, server={"msg": "No such file"}), {}, ["shards-elsewhere"]),
        (inspected("2.7.12"), {"influxdb_backup": "portable"}, ["backup-kind"]),
        (inspected("2.7.12"), {"influxdb_verify_method": "query"}, ["snapshot-required"]),
        (inspected("1.8.10"), {}, []),
        (inspected("1.8.10"), {"influxdb_org": ""}, ["setup-incomplete"]),
        (inspected("1.8.10", custom=["/etc/unit"]), {}, ["service-customized"]),
    ],
)
def test_the_data_is_read_despite_errors_unless_the_server_is_unusable(found, variables, expected):
    db, modules = checked(found, **variables)
    assert (refusals(db), "influxdb_data_check" in modules.names) == (expected, bool(db.node["server"]))


def test_a_package_of_2_x_over_a_running_1_x_is_an_error():
    db, _modules = checked(inspected("2.7.12", server={"version": "1.8.10", "running": "1.8.10"}))
    assert "package-mismatch" in refusals(db)


def test_a_server_that_is_at_the_target_must_still_have_its_data():
    db, _modules = checked(inspected("2.7.12", **EMPTY), fleet_target_version="2.7.12")
    assert refusals(db) == ["server-empty"]


@pytest.mark.parametrize(
    ("config_path", "has_config", "warns"),
    [
        ("/etc/influxdb/config.toml", False, False),
        ("/etc/influxdb/config.yml", True, True),
        ("/etc/influxdb/config.json", True, False),
    ],
)
def test_a_configuration_that_a_package_script_would_override_is_protected_or_named(config_path, has_config, warns):
    settings = {**SETTINGS, "config_files": [f"/etc/influxdb/config.{kind}" for kind in ("json", "toml", "yml")]}
    db, _modules = checked(inspected("2.7.12", settings=settings, config_path=config_path, has_config=has_config))
    assert db.fleet.has_finding("config-missing") is warns
    assert list(db.staged_files) == ([] if has_config else [config_path])


def test_an_upgrade_requires_disk_space_for_the_snapshot():
    check = {**CHECK, "snapshot": {**SNAPSHOT, "fits": False, "path": "/s", "copied_bytes": 2, "free_bytes": 1}}
    assert refusals(checked(inspected("2.7.12"), {"influxdb_data_check": check})[0]) == ["snapshot-required"]


@pytest.mark.parametrize(("version", "severity"), [("1.8.10", "error"), ("2.7.12", "blocker")])
def test_a_conversion_cannot_do_without_the_old_package(version, severity):
    db, _modules = checked(inspected(version), {"node_package": {"failed": True, "msg": "Not found"}})
    assert [one["severity"] for one in db.fleet.findings if one["id"] == "rollback-none"] == [severity]


@pytest.mark.parametrize("accept", [[], ["anonymous-clients"]])
def test_anonymous_writers_are_named_whatever_is_accepted_and_without_another_module(accept):
    found = {**FOUND, **observed(anonymous=dict.fromkeys(OBSERVATION["anonymous"], conversion.ALLOWED))}
    usage = {**USAGE, "uses": [new_use(endpoint="/write", login="no login", address="10.0.0.7")]}
    results = {"influxdb2_change_info": found, "influxdb_data_check": {**CHECK, "usage": usage}}
    db, modules = checked(inspected("1.8.10"), results, fleet_accept=accept)
    [named] = [one for one in db.fleet.findings if one["id"] == "anonymous-clients"]
    assert (named["severity"], "10.0.0.7" in named["message"]) == ("blocker", True)
    assert "node_service" not in modules.names


def upgraded(version, results=None):
    db, modules = checked(inspected(version), results)
    for step in (stage.stage_packages, stage.stage_config, change.back_up, change.swap):
        step(db)
    return db, modules


def test_a_conversion_stages_both_packages_places_its_files_and_writes_no_secret():
    db, modules = upgraded("1.8.10")
    [swap] = modules.arguments("node_swap")
    notes = {one["path"]: one["content"] for one in modules.arguments("node_note")}
    assert [one["name"] for one in modules.arguments("node_package")][-2:] == ["influxdb2", "influxdb"]
    assert {one["dest"]: notes[one["src"]] for one in swap["files"]} == db.staged_files
    assert (swap["token"], swap["conversion"]["password"], swap["conversion"]["meta_dir"]) == (
        TOKEN,
        PASSWORD,
        "/srv/meta",
    )
    assert swap["snapshot"]["bolt_path"] == db.directories["bolt_path"] == "/var/lib/influxdb/influxd.bolt"
    assert (":8086" in swap["ready"]["url"], ":9086" in swap["rollback_ready"]["url"]) == (True, True)
    assert "hush" not in json.dumps([notes, db.fleet.findings, db.fleet.config])
    assert list(notes)[-1].endswith("/fingerprint.json")


def test_a_conversion_that_was_undone_is_verified_as_1_x():
    db, _modules = upgraded("1.8.10", {"node_swap": {**SWAPPED, "outcome": "restored"}})
    assert (db.observer, db.directories["meta_dir"]) == ("influxdb", "/srv/meta")


def test_an_upgrade_within_2_x_undoes_what_package_scripts_write():
    [swap] = upgraded("2.7.12")[1].arguments("node_swap")
    assert (swap["files"], "conversion" in swap, swap["snapshot"]["bolt_path"]) == ([], False, "/v2/influxd.bolt")
    assert {checks.CONFIG_PATH, conversion.ENVIRONMENT_PATH} <= set(swap["preserve"])


@pytest.mark.parametrize("installed", ["1.8.10", "2.9.1"])
def test_an_interrupted_conversion_resumes_with_its_saved_settings_and_keeps_its_backup(installed):
    found = inspected(installed, [CONVERSION], {"id": CONVERSION["id"], "finished": False}, settings=None, server={})
    db, modules = checked(found)
    for step in (change.back_up, change.swap):
        step(db)
    assert (db.fleet.node["version"], [finding["id"] for finding in db.fleet.findings]) == ("1.8.10", ["not-checked"])
    assert modules.names == ["influxdb2_node_info", "node_copies", "node_swap"]
    assert modules.arguments("node_copies")[0].get("attempt") is None
    assert modules.arguments("node_swap")[0]["snapshot"]["bolt_path"] == "/v2/influxd.bolt"
    assert refusals(checked(found, fleet_target_version="2.7.12")[0]) == ["swap-unfinished"]


@pytest.mark.parametrize(("after", "problem"), [(EMPTY, "It is empty"), ({}, r"reports version 2\.7\.12")])
def test_an_unchanged_server_that_is_empty_or_old_fails_the_verification(after, problem):
    db, _modules = detected(inspected("2.7.12", **after))
    db.fleet.plan_node = {**db.fleet.plan_node, "state": "nothing"}
    with pytest.raises(FleetError, match=problem):
        change.verify_service(db)


def test_a_rollback_undoes_the_later_of_two_changes_to_one_version():
    for changes in ([CONVERSION, UPGRADE], [UPGRADE, CONVERSION]):
        db, _modules = detected(inspected("2.9.1", changes), direction="rollback")
        assert (db.fleet.recovery["last"]["id"], db.servers["old"]) == (changes[-1]["id"], changes[-1]["old"])


LOSSES = {"influxdb2_change_info": {"lost": ["Token a"], "regain_access": ["User b"]}}
UNREADABLE = {"influxdb2_change_info": {"failed": True, "msg": "It cannot be read"}}
WITHOUT_RECORD = {
    "influxdb2_change_info": {"failed": True, **FleetError("It cannot be read", remedy="restore it").fields()}
}
WITHOUT_TOKEN = {"influxdb2_change_info": {**NO_LOSSES, "loses_token": True}}
EDITED = {
    "node_service": {
        "compared": ["settings"],
        "change_subjects": ["tls"],
        "changes": [{"text": "TLS is on", "status": "edited"}],
    }
}
OPEN = {**CONVERSION, "old": {**V1, "settings": {**V1["settings"], "requires_login": False}}}


@pytest.mark.parametrize(
    ("found", "results", "data", "expected"),
    [
        (inspected("2.9.1", [UPGRADE]), {}, "keep", []),
        (inspected("2.9.1", [UPGRADE], server={"msg": "Timed out"}), {}, "keep", []),
        (inspected("2.9.1", [UPGRADE]), LOSSES, "keep", ["metadata-since", "access-privileges"]),
        (inspected("2.9.1", [UPGRADE]), UNREADABLE, "keep", ["metadata-unreadable"]),
        (inspected("2.9.1", [UPGRADE]), UNREADABLE, "snapshot", ["metadata-unchecked"]),
        (inspected("2.9.1", [CONVERSION]), WITHOUT_RECORD, "snapshot", ["metadata-unreadable"]),
        (inspected("2.9.1", [UPGRADE]), WITHOUT_TOKEN, "snapshot", ["snapshot-unusable"]),
        (inspected("2.9.1", [CONVERSION]), {}, "snapshot", []),
        (inspected("2.9.1", [CONVERSION]), EDITED, "keep", ["config-since"]),
        (inspected("2.9.1", [CONVERSION], custom=["/etc/unit"]), {}, "keep", ["service-customized"]),
        (inspected("2.9.1", [OPEN]), {}, "keep", ["access-anonymous"]),
    ],
)
def test_a_rollback_names_what_it_loses_before_it_acts(found, results, data, expected):
    db, _modules = checked(found, results, "rollback", influxdb_rollback_data=data)
    assert (refusals(db), db.fleet.has_finding("snapshot-restore")) == (expected, data == "snapshot")


def test_a_rollback_to_1_x_warns_of_the_points_that_subscribers_have_missed():
    results = {"influxdb2_change_info": {**NO_LOSSES, "subscriptions": ['"kap" on "db"."raw"']}}
    db, _modules = checked(inspected("2.9.1", [CONVERSION]), results, "rollback")
    [warning] = [finding for finding in db.fleet.findings if finding["id"] == "subscriptions-missed"]
    assert '"kap" on "db"."raw"' in warning["message"] and not refusals(db)


@pytest.mark.parametrize(
    ("saved", "package", "converts"), [(UPGRADE, "influxdb2", False), (CONVERSION, "influxdb", True)]
)
def test_only_the_rollback_of_a_conversion_stops_first_and_keeps_the_first_baseline(saved, package, converts):
    db, modules = detected(inspected("2.9.1", [saved]), direction="rollback")
    for step in (change.prepare_rollback, change.restore):
        step(db)
    [swap] = modules.arguments("node_swap")
    assert (modules.arguments("node_package")[0]["name"], swap["state"]) == (package, "restored")
    assert (swap["stop_first"], "node_service" in modules.names, db.is_v2) == (converts, not converts, not converts)


def test_a_1_x_that_would_not_start_refuses_the_rollback():
    results = {"influxdb_rehearsal": {"starts": False, "problem": "No certificate", "deprecated": ""}}
    db, _modules = detected(inspected("2.9.1", [CONVERSION]), results, "rollback")
    with pytest.raises(FleetError, match=r"1\.8\.10 does not start with /srv/influxdb\.toml.*No certificate"):
        stage.stage_old_version(db)


@pytest.mark.parametrize(
    ("present", "expected"),
    [('bolt-path = "/other"\n# Comment\n', []), ('tls-cert = "/server.pem"\n', ["config-replaced"])],
)
def test_a_conversion_does_not_silently_replace_the_settings_of_an_earlier_attempt(present, expected):
    results = {
        "slurp": lambda arguments: slurped(present.encode() if arguments["src"].endswith("config.toml") else CONFIG)
    }
    db, _modules = checked(inspected("1.8.10"), results)
    assert refusals(db) == expected
    assert f"-{present.splitlines()[0]}" in db.fleet.config["diff"]


def test_the_report_of_a_rollback_to_1_x_has_the_settings_that_it_undid():
    db, modules = checked(inspected("2.9.1", [CONVERSION]), EDITED, "rollback")
    modules.results["node_service"] = {"changes": []}
    db.use("old")
    change.verify_service(db)
    assert db.fleet.service["changes"] == [{"kind": "settings", "text": "Undone: TLS is on", "status": "accepted"}]


@pytest.mark.parametrize(
    ("accept", "is_shown"),
    [([], True), (["anonymous-clients"], False), (["anonymous-clients", "passwords-short"], True)],
)
def test_the_finding_that_new_users_would_cause_is_shown_with_the_remedy_that_creates_them(accept, is_shown):
    found = {**FOUND, **observed(anonymous=dict.fromkeys(OBSERVATION["anonymous"], conversion.ALLOWED))}
    usage = {**USAGE, "uses": [new_use(endpoint="/write", login="no login", address="10.0.0.7")]}
    results = {"influxdb2_change_info": found, "influxdb_data_check": {**CHECK, "usage": usage}}
    db, _modules = checked(inspected("1.8.10"), results, fleet_accept=accept)
    assert ("passwords-short" in refusals(db)) is is_shown


@pytest.mark.parametrize(
    ("version", "changes", "direction"), [("2.7.12", [], "upgrade"), ("2.9.1", [UPGRADE], "rollback")]
)
def test_what_prevents_a_start_cannot_be_accepted(version, changes, direction):
    server = {"version": version, "start_obstacles": {"tasks": ['Task "a" (01)']}}
    db, _modules = checked(inspected(version, changes, server=server), direction=direction)
    [found] = [one for one in db.fleet.findings if one["id"] == "start-prevented"]
    assert (found["severity"], 'Task "a" (01)' in found["message"], "fleet_accept" in found["remedy"]) == (
        "error",
        True,
        False,
    )


def test_a_conversion_and_each_kind_of_its_rollback_have_an_estimate():
    size = {"index_bytes": 2e9, "inmem_index_bytes": 0, "wal_values": 0, "series": 2e6, "seconds": 1}
    progress = {"shards_total": 8, "series_done": 0, "bytes_total": 4e9}
    results = {"influxdb_data_check": {**CHECK, "size": size, "progress": progress}}
    db, _modules = checked(inspected("1.8.10"), results)
    assert "roughly 1 min of downtime" in str(db.fleet.findings)
    converted = inspected("2.9.1", [{**CONVERSION, "old": db.servers["old"]}])
    for data in ("keep", "snapshot"):
        back, _modules = checked(converted, results, "rollback", influxdb_rollback_data=data)
        assert "roughly 35 s of downtime" in str(back.fleet.findings)


@pytest.mark.parametrize(
    ("saved", "results", "id_"),
    [
        (CONVERSION, {"influxdb_rehearsal": {"starts": False, "problem": "No certificate"}}, "restart-fails"),
        (UPGRADE, {"node_package": {"failed": True, "msg": "Not found"}}, "rollback-none"),
        (UPGRADE, {"node_service": {"usage": USAGE, "findings": [{"id": "x", "severity": "blocker"}]}}, "x"),
    ],
)
def test_a_check_shows_what_the_staging_of_a_rollback_would_refuse(saved, results, id_):
    for check_mode in (False, True):
        db, _modules = checked(inspected("2.9.1", [saved]), results, "rollback", check_mode=check_mode)
        assert refusals(db) == [id_] * check_mode


@pytest.mark.parametrize(
    ("v2", "expected"),
    [
        ({"storage_error": "Permission denied"}, "storage-unchecked"),
        ({"server": {"version": "2.7.12", "metadata_error": "It cannot be read"}}, "metadata-unchecked"),
    ],
)
@pytest.mark.parametrize("direction", ["upgrade", "status"])
def test_a_restart_whose_evidence_is_missing_needs_a_decision(v2, expected, direction):
    db, _modules = (checked if direction == "upgrade" else detected)(inspected("2.7.12", **v2), direction=direction)
    assert refusals(db) == [expected]


@pytest.mark.parametrize("service", [{"failed": True, "msg": "No"}, {"changes": [], "compared": []}])
def test_settings_that_cannot_be_compared_are_judged_by_their_files(service):
    results = {"node_service": service, "influxdb2_change_info": {**NO_LOSSES, "edited": [checks.CONFIG_PATH]}}
    db, _modules = checked(inspected("2.9.1", [CONVERSION]), results, "rollback")
    assert refusals(db) == ["config-since"] and db.fleet.has_finding("not-checked")


def test_status_shows_a_task_that_has_stopped_working():
    server = {"version": "2.9.1", "failing_tasks": ['task "a": broken']}
    db, _modules = detected(inspected("2.9.1", server=server), direction="status")
    assert db.fleet.has_finding("tasks-failing") and PRODUCT.health(db.node).status == "degraded"


def test_a_conversion_that_is_not_served_as_defined_fails():
    db, modules = checked(inspected("1.8.10"))
    db.use("new")
    modules.results["influxdb2_change_info"] = {"differences": ['The login of user "a": read db -> absent']}
    with pytest.raises(FleetError, match=r'differs from 1\.x: The login of user "a"'):
        change.verify_service(db)


WORK = {"made_up": ["task a: 1 run"], "missed": [], "findings": [], "has_failures": False}
DIFFERS = {"objection": "Background work stops", "findings": [{"id": "jobs-stopped"}]}


@pytest.mark.parametrize("has_failures", [False, True])
def test_a_run_that_fails_in_the_catch_up_reaches_the_service_comparison(has_failures):
    results = {"influxdb_catch_up": {**WORK, "has_failures": has_failures}, "node_service": DIFFERS}
    db, _modules = detected(inspected("2.9.1"), results, fleet_scheduled_work={"made_up": ["earlier"], "missed": []})
    change.make_up_tasks(db)
    assert db.fleet.scheduled_work == {"made_up": ["earlier", "task a: 1 run"], "missed": []}
    assert bool(db.fleet.service.get("objection")) == has_failures


@pytest.mark.parametrize(
    ("facts", "runs"),
    [({}, False), ({"fleet_rollback": "never"}, True), ({"fleet_failure": {"status": "failed"}}, True)],
)
def test_a_node_that_is_about_to_be_rolled_back_is_made_up_afterwards(facts, runs):
    results = {"influxdb_catch_up": WORK}
    db, modules = detected(inspected("2.9.1"), results, fleet_service=DIFFERS, fleet_swap=SWAPPED, **facts)
    change.make_up_tasks(db)
    assert ("influxdb_catch_up" in modules.names) == runs


def test_a_catch_up_that_fails_is_named_and_does_not_fail_the_node():
    db, _modules = detected(inspected("2.9.1"), {"influxdb_catch_up": {"failed": True, "msg": "No response"}})
    change.make_up_tasks(db)
    assert db.fleet.scheduled_work["missed"][0].endswith("No response")


def test_a_bad_bound_of_the_catch_up_is_refused_before_any_change():
    with pytest.raises(FleetError, match="influxdb_catch_up_limit is 0"):
        detected(inspected("2.7.12"), influxdb_catch_up_limit=0)


@pytest.mark.parametrize(("kind", "severity"), [("written", "blocker"), ("stored", "warning"), ("errors", "blocker")])
def test_a_conversion_names_the_measurements_with_reserved_tags(kind, severity):
    change_info = {**FOUND, "reserved_tags": {**FOUND["reserved_tags"], kind: ["imported"]}}
    db, _modules = checked(inspected("1.8.10"), {"influxdb2_change_info": change_info})
    assert [entry["severity"] for entry in db.fleet.findings if "imported" in entry["message"]] == [severity]
