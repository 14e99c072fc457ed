# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

import pytest
import tomlkit

from ansible_collections.dbfleet.upgrade.plugins.module_utils._evidence import noted_difference
from ansible_collections.dbfleet.upgrade.plugins.module_utils._service.observer import digest
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._node.installation import without_package
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._products.influxdb2 import conversion

DEFAULTS = {"[http] bind-address": ":8086"}
OBSERVATION = {
    "settings": DEFAULTS,
    "defaults": DEFAULTS,
    "anonymous": {"querying": conversion.REFUSED, "GET /ping": conversion.ALLOWED},
    "administrators": [],
    "jobs": [],
}
DISK = {"links": True, "needed": 1, "free": 2}
FOUND = {
    "reserved_tags": {"written": [], "stored": [], "errors": []},
    "observation": OBSERVATION,
    "buckets": {},
    "queries": [],
    "grants": {},
    "without_policy": [],
    "runtime": {},
    "overrides": {},
    "obstacle": "",
    "disk": DISK,
}


def observed(**kinds):
    return {"observation": {**OBSERVATION, **kinds}}


def findings_of(changes, target="2.9.1"):
    found = {**FOUND, **changes}
    passwords = conversion.password_findings(found, target, "admin", False)
    users = conversion.user_findings(found, "admin")
    return [*conversion.service_findings(found), *users, *conversion.setting_findings(found), *passwords]


def with_settings(settings):
    return observed(settings={**DEFAULTS, **settings})


@pytest.mark.parametrize(
    ("data_dir", "chosen", "engine"),
    [
        ("/var/lib/influxdb/data/", "", "/var/lib/influxdb/engine"),
        ("/mnt/data", "", "/mnt/influxdb2/engine"),
        ("/mnt/data", "/srv/v2/", "/srv/v2/engine"),
    ],
)
def test_2_x_is_placed_beside_the_data_unless_a_directory_is_chosen(data_dir, chosen, engine):
    assert conversion.v2_paths(data_dir, chosen)["engine-path"] == engine


def test_the_configuration_is_toml_and_the_environment_keeps_the_runtime_variables():
    files = conversion.files({"a": '/sü"d\\', "b": "true", "c": "10", "d": "1.3", "e": "010"}, {"GOGC": "50"})
    assert tomlkit.loads(files[conversion.CONFIG_PATH]).unwrap() == {
        "a": '/sü"d\\',
        "b": True,
        "c": 10,
        "d": "1.3",
        "e": "010",
    }
    assert files[conversion.ENVIRONMENT_PATH] == "INFLUXD_CONFIG_PATH=/etc/influxdb/config.toml\nGOGC=50\n"


@pytest.mark.parametrize(
    ("changes", "problem"),
    [
        ({"token": ""}, "influxdb_token is not set"),
        ({"org": "", "user": ""}, "influxdb_org is not set; influxdb_admin_user is not set"),
        ({"token": "hush:"}, "a colon"),
        ({"password": "hush567"}, "8 to 72"),
        ({"password": "ü" * 37}, "8 to 72"),
        ({"directory": "v2"}, "absolute"),
    ],
)
def test_an_incomplete_setup_is_an_error_without_secrets(changes, problem):
    setup = {"token": "hush==", "org": "o", "user": "u", "password": "hush5678", "directory": "/v2"}
    [found] = conversion.setup_findings(**{**setup, **changes})
    assert (found["severity"], conversion.setup_findings(**setup)) == ("error", [])
    assert problem in found["message"]
    assert "hush" not in str(found)


@pytest.mark.parametrize(
    ("changes", "expected"),
    [
        ({}, []),
        ({"obstacle": "It holds shards"}, [("v2-directory", "error")]),
        ({"disk": {**DISK, "needed": 3, "links": False}}, [("v2-directory", "error")]),
        ({"disk": {**DISK, "links": False}}, [("v2-copy", "warning")]),
    ],
)
def test_the_directory_of_2_x_must_be_free_and_large_enough(changes, expected):
    found = conversion.place_findings({**FOUND, **changes}, {"engine-path": "/e"})
    assert [(one["id"], one["severity"]) for one in found] == expected


@pytest.mark.parametrize(
    ("changes", "id_", "named"),
    [
        (observed(anonymous=dict.fromkeys(OBSERVATION["anonymous"], conversion.REFUSED)), "access-anonymous", "/ping"),
        (observed(jobs=["subscription kapacitor"]), "subscriptions", "kapacitor"),
        (with_settings({"[http] max-body-size": "1"}), "settings-dropped", "max-body-size"),
        ({"without_policy": ["süd"]}, "settings-dropped", "süd"),
        ({"grants": {"admin": {"db": "READ"}, "jürgen": {"db": "READ"}}}, "passwords-short", "stored: jürgen"),
    ],
)
def test_what_2_x_cannot_do_is_a_blocker_to_accept_by_name(changes, id_, named):
    [found] = [one for one in findings_of(changes) if one["severity"] == "blocker"]
    assert (found["id"], found["severity"]) == (id_, "blocker")
    assert named in found["message"]
    assert f"add {id_} to fleet_accept" in found["remedy"]
    assert "hush" not in str(found)


def test_short_passwords_are_a_question_about_named_users_with_a_way_to_answer_it():
    grants = {"admin": {"db": "READ"}, "idle": {}, "grafana": {"db": "READ"}}
    [found] = [one for one in findings_of({"grants": grants}) if one["id"] == "passwords-short"]
    assert found["subjects"] == ["grafana"]
    assert found["message"].startswith("Could not check") and "influx -username NAME" in found["remedy"]


def test_users_that_change_are_a_warning_and_short_passwords_work_before_2_7_6():
    changes = {**observed(administrators=["root"]), "grants": {"root": {"db": "ALL PRIVILEGES"}, "idle": {}}}
    limited, left_out = findings_of(changes, "2.7.5")
    assert {(found["id"], found["severity"]) for found in (limited, left_out)} == {("users-limited", "warning")}
    assert limited["message"].endswith("(affects root)")
    assert left_out["message"].endswith("not converted: idle")


def test_the_limits_of_the_primary_user_are_a_release_note():
    [found] = conversion.user_findings({**observed(administrators=["admin"]), "grants": {}}, "admin")
    assert noted_difference(found)


@pytest.mark.parametrize(("needed", "displaced"), [([], []), (["chronograf"], ["influxdb"])])
def test_only_the_conflict_with_the_package_that_the_swap_removes_is_excused(needed, displaced):
    relations = ["conflicts with influxdb", "conflicts with influxdb-1.8.10", "conflicts with influxdb-client", "curl"]
    found = {"unmet": [{"relation": one} for one in relations], "displaced": [{"name": "influxdb", "needed": needed}]}
    left = without_package(found, "influxdb")
    assert [one["relation"] for one in left["unmet"]] == relations[2:]
    assert [one["name"] for one in left["displaced"]] == displaced


@pytest.mark.parametrize(("value", "expected"), [(":8086", []), (":9999", [True])])
def test_a_variable_that_overrides_the_converted_configuration(value, expected):
    overrides = {"INFLUXD_HTTP_BIND_ADDRESS": {"digest": digest(value), "source": "/site.conf"}}
    found = conversion.override_findings(overrides, {"http-bind-address": ":8086"})
    assert ["INFLUXD_HTTP_BIND_ADDRESS in /site.conf" in one["message"] for one in found] == expected


@pytest.mark.parametrize(
    ("changes", "named", "without_log"),
    [
        (observed(anonymous=dict.fromkeys(OBSERVATION["anonymous"], conversion.ALLOWED)), "is off", "blocker"),
        (with_settings({"[[udp]] bind-address": ":8089"}), "[[udp]] on :8089", "warning"),
        (with_settings({"[http] unix-socket-enabled": "true", "[http] bind-socket": "/s"}), "/s", "blocker"),
        (with_settings({"[http] shared-secret": "hush"}), "JWT", "blocker"),
    ],
)
def test_a_configured_way_in_blocks_only_if_its_clients_could_not_be_seen(changes, named, without_log):
    usages = [{"sources": ["log"], "gaps": []}, {"sources": ["counters"], "gaps": ["off"]}, {}]
    found = [one for usage in usages for one in conversion.access_findings(changes["observation"], usage)]
    assert [one["severity"] for one in found] == ["warning", without_log, "blocker"]
    assert named in found[0]["message"]
    assert "hush" not in str(found)


def test_every_setting_that_is_not_carried_is_named_however_many_there_are():
    names = [f"[{section}] key{number}-" for section in ("data", "monitor", "subscriber") for number in range(30)]
    messages = str(findings_of(with_settings(dict.fromkeys([*names, "[http] ping-auth-enabled"], "true"))))
    assert [name for name in [*names, "metrics-disabled"] if name not in messages] == []
