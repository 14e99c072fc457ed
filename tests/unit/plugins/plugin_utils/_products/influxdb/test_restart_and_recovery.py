# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The decisions about a server's next start, and about a change that is unverified."""

import pytest

from ansible_collections.dbfleet.upgrade.plugins.module_utils._errors import FleetError
from ansible_collections.dbfleet.upgrade.plugins.module_utils._host.restart import EDITED
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._products.influxdb.config import merge
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._products.influxdb.rollback import rollback_state
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._products.influxdb.start import start_needs
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._products.influxdb.steps import (
    catch_up,
    plain_restart,
    preflight,
    rehearse,
    restart,
    rollback,
)
from ansible_collections.dbfleet.upgrade.tests.unit.plugins.plugin_utils._products.influxdb.test_node import (
    known,
    state,
)
from ansible_collections.dbfleet.upgrade.tests.unit.plugins.plugin_utils._products.influxdb.test_step_conditions import (
    FINISHED,
    NODE,
    node,
)

EDITED_FILE = EDITED.format(NODE["config_path"])


def findings_of(db, prefix):
    return [finding for finding in db.fleet.findings if finding["id"].startswith(prefix)]


@pytest.mark.parametrize(
    ("https", "certificate", "tls_needs"),
    [(False, "/c.pem", {}), (True, "c.pem", {}), (True, "/c.pem", {"certificate": "/c.pem", "key": "/k.pem"})],
)
def test_a_start_needs_only_absolute_paths(https, certificate, tls_needs):
    http = {"host": "::1", "https": https, "certificate": certificate, "key": "/k.pem"}
    record = {"config_path": "/conf", "settings": {"http": http, "meta_dir": "meta", "data_dir": "/d"}}
    usual = {"read": ["/conf"], "write": ["/d"], "suffixes": [".wal", ".tsl", "raft.db"], "hosts": ["::1"]}
    assert start_needs(record) == {**usual, **tls_needs}
    assert start_needs({**record, "has_config": False})["read"] == []
    assert start_needs({**record, "settings": None}) == {}


@pytest.mark.parametrize(
    ("result", "remaining"),
    [
        ({"differs": [], "subjects": []}, []),
        ({"differs": ["a", "b"], "subjects": ["c"]}, [f"{EDITED_FILE} (a; b)"]),
        ({"failed": True, "msg": "Down"}, [f"{EDITED_FILE} (its settings cannot be compared: Down)"]),
    ],
)
def test_an_edited_file_is_harmless_only_if_its_settings_are_known_to_be_the_same(result, remaining):
    subjects = [f"edited|{NODE['config_path']}", "unit"]
    service = {**NODE["service"], "restart": {"differs": [EDITED_FILE, "the unit"], "subjects": subjects}}
    processes = [{"pid": 6, "exe": "/other"}, {"pid": 7, "exe": "/usr/bin/influxd"}]
    record = {**NODE, "service": service, "processes": processes}
    db, modules = node({"influxdb_restart_info": result}, influxdb_node=record)
    restart.compare_edited_config(db)
    assert db.node["service"]["restart"]["differs"] == ["the unit", *remaining]
    assert db.node["service"]["restart"]["subjects"] == [*result.get("subjects", ["uncompared"]), "unit"]
    assert modules.arguments("influxdb_restart_info")[0]["program"] == "/usr/bin/influxd"


@pytest.mark.parametrize(
    ("version", "is_sound", "is_locked", "is_started"),
    [
        ("1.3.9", True, False, True),
        ("1.3.9", True, True, False),
        ("1.3.9", False, False, False),
        ("0.11.1", True, False, False),
    ],
)
def test_status_tests_a_start_only_on_a_sound_and_unlocked_node(version, is_sound, is_locked, is_started):
    db, _modules = node({"influxdb_rehearsal": {"problem": "Bad key"}}, influxdb_node={**NODE, "version": version})
    db.fleet.state = {"is_sound": is_sound}
    db.fleet.recovery = {"locked": is_locked}
    restart.predict_restart(db)
    assert db.fleet.has_finding("restart-fails") is is_started


@pytest.mark.parametrize(
    ("program", "exists", "files", "problems"),
    [
        ("/tsm", True, [], []),
        ("/tsm", False, [], ["/tsm does not exist"]),
        ("", False, ["/usr/bin/influxd"], ["the new package has no influx_tsm"]),
        ("", False, ["/usr/bin/influxd", "/usr/bin/influx_tsm"], []),
        ("", False, [], []),
    ],
)
def test_a_conversion_of_shards_is_refused_if_its_program_is_known_to_be_missing(program, exists, files, problems):
    db, _modules = node(
        {"stat": {"stat": {"exists": exists}}},
        influxdb_node={**NODE, "shards": {**NODE["shards"], "b1": ["db/rp/1"]}},
        influxdb_convert_shards=True,
        influxdb_tsm_program=program,
        influxdb_candidate={"version": "1.4.3", "arch": "amd64", "files": files},
        fleet_recovery={"unfinished": None},
    )
    preflight.preflight(db)
    assert [finding["message"].partition(": ")[2] for finding in findings_of(db, "shards-b1")] == problems


@pytest.mark.parametrize("restores", [False, True])
def test_repeating_an_unverified_rollback_does_not_undo_the_upgrade_before(restores):
    change = {"id": "influxdb-1.3.9-1.4.3", "source": "1.3.9", "target": "1.4.3"}
    backups = ["influxdb-1.2.4-1.3.9", change["id"]]
    record = known(state=state(backups=backups, unproved=[{"id": change["id"], "since": 0}]))
    recovery = rollback_state(record, restores)
    assert (recovery["last"], recovery["unfinished"]) == (None, change if restores else None)


@pytest.mark.parametrize(("differences", "ids"), [([], []), (["cpu"], ["data-missing"])])
def test_a_node_at_its_target_is_compared_with_the_baseline_of_an_unverified_change(differences, ids):
    comparison = {"before": {"values": 1}, "after": {"values": 1}, "differences": differences, "sentence": "s"}
    db, modules = node(
        {"influxdb_data_verify": {"needs_fingerprint": False, "comparison": comparison}},
        fleet_target_version="1.3.9",
        influxdb_unverified={"id": "earlier", "since": 0, "source": "1.2.4", "target": "1.3.9"},
    )
    preflight.preflight(db)
    assert modules.arguments("influxdb_data_verify")[0]["backup_dir"] == "/var/lib/dbfleet/backup/earlier"
    assert [finding["id"] for finding in findings_of(db, "data-")] == ids
    assert db.unverified["comparison"] == comparison


def test_a_restore_of_an_unusable_snapshot_is_refused():
    results = {"influxdb_snapshot_info": {"in_use": True, "restore_problem": "A file is missing"}}
    db, modules = node(results, direction="rollback", influxdb_rollback_data="snapshot", **FINISHED)
    preflight.preflight(db)
    assert db.fleet.has_finding("snapshot-unusable")
    assert "influxdb_data_check" not in modules.names


def test_a_rollback_stages_the_configuration_of_the_old_version():
    db, modules = node(direction="rollback", **FINISHED)
    rollback.stage_old_version(db)
    [options] = modules.arguments("influxdb_config")
    assert (options["to_version"], options["dest"]) == ("1.3.9", db.staged_config)


@pytest.mark.parametrize(
    ("server", "is_called"),
    [
        (None, True),
        ({"metadata": {"databases": [{"continuous_queries": []}]}}, False),
        ({"metadata": {"databases": [{"continuous_queries": []}, {"continuous_queries": ["cq"]}]}}, True),
    ],
)
def test_the_catch_up_is_skipped_only_on_a_server_that_is_known_to_have_no_queries(server, is_called):
    result = {"made_up": [], "missed": [], "findings": []}
    db, modules = node({"influxdb_catch_up": result}, influxdb_node={**NODE, "server": server})
    catch_up.make_up_queries(db)
    assert ("influxdb_catch_up" in modules.names) is is_called


def test_a_node_that_cannot_be_rehearsed_is_not_locked():
    db, modules = node({"node_lock": {}}, influxdb_candidate={"msg": "Damaged"})
    with pytest.raises(FleetError, match="The package cannot be read: Damaged"):
        rehearse.lock(db)
    assert modules.names == []

    db.candidate = {"conffiles": {}}
    rehearse.lock(db)
    assert modules.arguments("node_lock")[0]["run_id"] == "r1-a"


def test_a_rehearsal_stages_into_the_directory_of_its_trial():
    package = {"path": "/p.deb", "sha256": "0", "conffiles": {}}
    db, modules = node(influxdb_candidate=package, fleet_packages={"new": package, "old": {}})
    rehearse.stage(db)
    assert modules.arguments("node_package")[0]["dest"] == "/var/lib/dbfleet/trial"
    assert modules.arguments("influxdb_config")[0]["dest"] == "/var/lib/dbfleet/trial/influxdb.conf"

    rehearse.try_restart(db)
    options = modules.arguments("influxdb_trial")[-1]
    assert (options["config"], options["verify_files"], options["replace"]) == (
        "/var/lib/dbfleet/trial/influxdb.conf",
        True,
        False,
    )


def test_a_rehearsal_says_that_it_could_not_read_the_request_log():
    db, _modules = node({"node_service": {"failed": True, "msg": "No log"}})
    [gap] = rehearse._find_request_log(db)
    assert gap["message"] == "Could not check the syntax of every client's queries: No log."


def test_a_restart_that_would_fail_names_the_configuration():
    db, _modules = node({"influxdb_rehearsal": {"problem": "cannot load TOML value of type string"}})
    db.fleet.restart = {"is_unfinished": False}
    plain_restart.check_next_start(db, check_data=lambda: None)
    [error] = findings_of(db, "restart-fails")
    assert NODE["config_path"] in error["message"]


@pytest.mark.parametrize(
    ("text", "named"),
    [
        ("[http]\nmax-conection-limit = 50\n", ["[http] max-conection-limit"]),
        ("[http]\nmax-connection-limit = 50\n", []),
        pytest.param("reporting-enabled = false\n", [], id="a key of Debian's build"),
        pytest.param("[admin]\nenabled = false\n", [], id="a key that an upgrade has left"),
    ],
)
def test_a_restart_names_the_keys_that_the_server_ignores(text, named, monkeypatch):
    defaults = 'reporting-enabled = false\nbind-address = ":8088"\n[http]\nbind-address = ":8086"\n'

    def config(arguments):
        versions = (arguments["from_version"], arguments["to_version"])
        return {"dropped": merge(text, defaults, arguments["packaged"], *versions).dropped}

    for name in ("check", "membership_findings", "check_server"):
        monkeypatch.setattr(plain_restart, name, lambda *_args: [])
    db, _modules = node({"influxdb_config": config}, influxdb_node={**NODE, "version": "1.8.10", "shards": None})
    db.fleet.node = {"restart_reasons": ["Changed since the start"]}
    plain_restart.check_restart(db)
    assert [warning["message"].rpartition(": ")[2] for warning in findings_of(db, "config-unknown")] == named
