# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""An untouched file in an upgrade, and the settings that a rollback carries back."""

import json
from pathlib import Path

import pytest

from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.server.reverted import reverted_settings
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._products.influxdb.config import merge
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._products.influxdb.config_rollback import carry_back
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._products.influxdb.rollback import reverted_findings
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._toml import parse

FIXTURES = Path(__file__).parents[5] / "fixtures" / "influxd-config"
DIRECTORIES = '[meta]\ndir = "/m"\n[data]\ndir = "/d"\nwal-dir = "/w"\n'
NO_LIMITS = "max-series-per-database = 0\nmax-values-per-tag = 0\n[http]\nmax-body-size = 0\n"


def defaults(version):
    return (FIXTURES / f"{version}.toml").read_text(encoding="utf-8")


@pytest.mark.parametrize(
    ("source", "target", "settings", "is_kept"),
    [
        ("1.8.10", "1.12.4", "[http] # mine\nauth-enabled = true\nmisspelled = 1\n", True),
        ("1.8.10", "1.12.4", "[[udp]]\nenabled = true\n", True),
        ("1.8.10", "1.12.4", "[http]\nprom-read-auth-enabled = true\n", False),
        ("1.8.10", "1.12.4", "[[udp]]\nenabled = true\nwriters = 4\n", False),
        ("1.8.10", "1.12.4", '[cluster]\nwrite-timeout = "1m"\n', False),
        ("1.8.10", "1.12.4", "[http]\nhttps-insecure-certificate = true\n", True),
        ("1.3.9", "1.4.3", "", False),
        ("0.13.0", "1.8.10", "", False),
        ("0.13.0", "1.8.10", NO_LIMITS, True),
    ],
)
def test_the_file_is_kept_if_it_has_the_same_effect(source, target, settings, is_kept):
    text = "# my comment\r\n" + DIRECTORIES + settings
    result = merge(text, defaults(source), DIRECTORIES, source, target, keep=True)
    assert (result.is_kept, result.text == text) == (is_kept, is_kept)


@pytest.mark.parametrize("newline", ["\n", "\r\n"])
@pytest.mark.parametrize(
    ("source", "target", "before", "after"),
    [
        (
            "1.8.10",
            "1.12.4",
            "[http]\n  prom-read-auth-enabled = true # why\n",
            "[http]\n  # prom-read-auth-enabled = true # why\n",
        ),
        (
            "1.8.10",
            "1.12.4",
            "[[udp]]\nwriters = 4\n[[udp]]\nwriters = 2\n",
            "[[udp]]\n# writers = 4\n[[udp]]\n# writers = 2\n",
        ),
        (
            "1.8.10",
            "1.12.4",
            '[cluster] # mine\nwrite-timeout = "1m"\n',
            '[coordinator] # mine\nwrite-timeout = "1m"\n',
        ),
        (
            "1.3.9",
            "1.4.3",
            "[http]\nmax-body-size = 0\n# last\n",
            "[http]\nmax-body-size = 0\n# last\n\n[ifql]\n  enabled = false\n",
        ),
        (
            "0.11.1",
            "1.8.10",
            NO_LIMITS + "[collectd]\nenabled = false\n[opentsdb]\n",
            NO_LIMITS + "[[collectd]]\nenabled = false\n[[opentsdb]]\n",
        ),
    ],
)
def test_only_the_lines_that_must_change_are_edited(source, target, before, after, newline):
    text, expected = (f"# my comment\n{DIRECTORIES}{end}".replace("\n", newline) for end in (before, after))
    result = merge(text, defaults(source), "# packaged\n" + DIRECTORIES, source, target, keep=True)
    assert (result.text, result.is_kept) == (expected, False)


def test_a_file_that_cannot_be_edited_is_merged():
    text = "http.prom-read-auth-enabled = true\n" + DIRECTORIES
    result = merge(text, defaults("1.8.10"), "# packaged\n" + DIRECTORIES, "1.8.10", "1.12.4", keep=True)
    assert result.text == "# packaged\n" + DIRECTORIES


def ids(result):
    return [one["id"] for one in result.findings]


def test_edits_go_into_the_old_file_under_their_old_names():
    saved = (
        DIRECTORIES + '# mine\n[cluster]\nwrite-timeout = "7s"\n[http]\nlog-enabled = false\n[admin]\nenabled = true\n'
    )
    now = DIRECTORIES + '[coordinator]\nwrite-timeout = "9s"\n[http]\nauth-enabled = true\n[[udp]]\nenabled = true\n'
    result = carry_back(now, saved, defaults("1.4.3"), "1.4.3", "0.11.1", {})
    document = parse(result.text, "").unwrap()
    assert {name: document[name] for name in ("cluster", "http", "admin", "udp")} == {
        "cluster": {"write-timeout": "9s"},
        "http": {"auth-enabled": True},
        "admin": {"enabled": True},
        "udp": [{"enabled": True}],
    }
    assert "# mine" in result.text and "coordinator" not in document
    assert ids(result) == ["config-carried"]


@pytest.mark.parametrize(
    ("settings", "environment", "old", "named"),
    [
        ("[http]\nping-auth-enabled = true\n", {}, "1.3.9", "[http] ping-auth-enabled"),
        ("", {"INFLUXDB_HTTP_PING_AUTH_ENABLED": "true"}, "1.3.9", "INFLUXDB_HTTP_PING_AUTH_ENABLED"),
        ("[[collectd]]\nenabled = true\n", {}, "0.12.2", "the changes to [[collectd]]"),
        ("[http]\nping-auth-enabled = false\n", {}, "1.3.9", ""),
    ],
)
def test_a_setting_that_the_old_version_cannot_take_is_named(settings, environment, old, named):
    result = carry_back(DIRECTORIES + settings, DIRECTORIES, defaults("1.8.10"), "1.8.10", old, environment)
    assert [(one["id"], one["message"].rpartition(": ")[2]) for one in result.findings] == (
        [("config-rollback", named)] if named else []
    )


def test_the_remedy_for_a_variable_has_the_restart_without_which_the_process_keeps_it():
    environment = {"INFLUXDB_HTTP_PING_AUTH_ENABLED": "true"}
    [refusal] = carry_back(DIRECTORIES, DIRECTORIES, defaults("1.8.10"), "1.8.10", "1.3.9", environment).findings
    assert "restart the service" in refusal["remedy"]


@pytest.mark.parametrize(("writers", "expected"), [(1, ["config-carried"]), (4, ["config-rollback", "config-carried"])])
def test_a_newer_setting_of_an_input_counts_unless_it_has_its_default(writers, expected):
    udp = "[[udp]]\nenabled = true\nwriters = {}\n"
    assert (
        ids(carry_back(DIRECTORIES + udp.format(writers), DIRECTORIES, udp.format(1), "1.12.4", "1.8.10", {}))
        == expected
    )


def test_raft_metadata_cannot_follow_its_directory():
    moved = DIRECTORIES.replace('"/m"', '"/elsewhere"')
    assert "config-moved" in ids(carry_back(moved, DIRECTORIES, "", "1.4.3", "0.11.1", {}))
    assert ids(carry_back(moved, DIRECTORIES, "", "1.4.3", "1.3.9", {})) == ["config-carried"]


@pytest.mark.parametrize(
    ("edit", "current", "expected"),
    [
        ("[http]\nauth-enabled = true # on\n", "", [("blocker", "[http] auth-enabled")]),
        ("[http]\nmax-row-limit = 5\n", "", [("warning", "[http] max-row-limit")]),
        ("[http]\nauth-enabled = true\n", "[http]\nauth-enabled = true\n", []),
        ("[ifql]\nenabled = false\n", "", []),
    ],
)
def test_settings_that_an_earlier_release_reverted_are_reported(tmp_path, edit, current, expected):
    swap, config = tmp_path / "backup" / "influxdb-1.3.9-1.4.3" / "swap", tmp_path / "influxdb.conf"
    (swap / "replaced").mkdir(parents=True)
    (swap / "before.json").write_text(json.dumps({"files": [{"dest": str(config), "existed": True, "copy": "0"}]}))
    (swap / "0").write_text(DIRECTORIES)
    (swap / "replaced" / "influxdb.conf-0123").write_text(DIRECTORIES + edit)
    config.write_text(DIRECTORIES + current)
    found = reverted_findings({"version": "1.3.9", "reverted": reverted_settings(str(tmp_path))})
    assert [(one["severity"], one["message"].rpartition(": ")[2]) for one in found] == expected


@pytest.mark.parametrize(
    ("is_unedited", "ids"), [(False, ["config-rollback", "config-carried"]), (True, [])], ids=["edited", "unedited"]
)
def test_what_the_upgrade_itself_added_is_not_an_edit_of_the_operator(is_unedited, ids):
    current = DIRECTORIES + "[http]\nflux-enabled = true\nauth-enabled = true\n"
    result = carry_back(current, DIRECTORIES, defaults("1.8.10"), "1.8.10", "1.3.9", {}, is_unedited)
    assert [finding["id"] for finding in result.findings] == ids
    assert ("[http] auth-enabled" in result.announced) is is_unedited
