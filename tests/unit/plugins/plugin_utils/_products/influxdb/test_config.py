# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

import random
import re
from pathlib import Path
from typing import Any

import pytest
import tomlkit

from ansible_collections.dbfleet.upgrade.plugins.module_utils._errors import FleetError
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._products.influxdb import keys
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._products.influxdb.config import Merge, merge, same
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._versions import release

FIXTURES = Path(__file__).parents[5] / "fixtures" / "influxd-config"
VERSIONS = ("0.10.3", "0.11.1", "0.12.2", "0.13.0", "1.3.9", "1.4.3", "1.8.10")
TARGETS = ("1.3.9", "1.4.3", "1.8.10")

PACKAGED = """\
# Whether usage is reported.
# reporting-disabled = false

# Where backups are answered.
# bind-address = "127.0.0.1:8088"

###
### [meta]
###

[meta]
  # The folder of the metadata
  dir = "/var/lib/influxdb/meta"

[data]
  dir = "/var/lib/influxdb/data"
  wal-dir = "/var/lib/influxdb/wal"

  # trace-logging-enabled = false
  # cache-max-memory-size = "1g"

[coordinator]
  # write-timeout = "10s"
  # query-timeout = "0s"

[http]
  # auth-enabled = false
  # shared-secret = ""
  # max-row-limit = 0

[ifql]
  # enabled = true
  enabled = false

[[graphite]]
  # enabled = false
  # bind-address = ":2003"
  # templates = [
  #   "*.app host.measurement",
  # ]

[[collectd]]
  # enabled = false

[[opentsdb]]
  # enabled = false

[[udp]]
  # enabled = false
  # database = "udp"
"""


def defaults(version: str) -> str:
    return (FIXTURES / f"{version}.toml").read_text(encoding="utf-8")


def parsed(text: str) -> dict[str, Any]:
    return dict(tomlkit.parse(text).unwrap())


def merged(
    old: str, source: str = "0.11.1", target: str = "1.4.3", packaged: str = PACKAGED, **variables: str
) -> Merge:
    return merge(old, defaults(source), packaged, source, target, variables)


def without_limits(result: Merge) -> str:
    """Return the text without the lines that turn new limits off, which test_limits.py covers."""
    return re.sub(r"(?m)^  max-(series-per-database|values-per-tag|body-size) = 0\n", "", result.text)


def ids(result: Merge) -> dict[str, str]:
    return {one["id"]: one["severity"] for one in result.findings}


@pytest.mark.parametrize(
    ("one", "other", "expected"),
    [
        ("1m", "1m0s", True),
        ("60m", "1h0m0s", True),
        ("168h", "168h0m0s", True),
        ("1.5s", "1500ms", True),
        ("0", "0s", True),
        ("1m", "1m1s", False),
        ("25m", 26214400, True),
        ("25M", 26214400, True),
        ("1g", "1024m", True),
        ("1g", 1073741823, False),
        ("30s", 30000000000, True),
        (524288000, 524288000, True),
        (5, 5.0, True),
        (True, "True", True),
        (True, 1, False),
        (False, 0, False),
        ("", "", True),
        ("", 0, False),
        ("none", "None", False),
        (["a"], ["a"], True),
        (["a"], ["b"], False),
        (None, 0, False),
    ],
)
def test_values_are_compared_by_meaning(one: Any, other: Any, expected: bool) -> None:
    assert same(one, other) is expected
    assert same(other, one) is expected


def test_a_value_of_the_user_goes_below_its_sample() -> None:
    result = merged('[data]\ncache-max-memory-size = "2g" # ours\n')
    sample = '  # cache-max-memory-size = "1g"\n'
    assert without_limits(result) == PACKAGED.replace(sample, sample + '  cache-max-memory-size = "2g"\n')
    assert {"key": "[data] cache-max-memory-size", "value": "2g"} in result.carried


@pytest.mark.parametrize(
    "old",
    [
        "",
        '[data]\ncache-max-memory-size = "500m"\n',
        '[retention]\ncheck-interval = "30m"\n',
        "[http]\nauth-enabled = false\n",
        "[[graphite]]\nenabled = false\n",
        '[collectd]\nenabled = false\nbatch-timeout = "10000ms"\n',
        "[[udp]]\n",
    ],
)
def test_old_default_yields_to_the_new_default(old: str) -> None:
    result = merged(old)
    assert without_limits(result) == PACKAGED
    assert result.carried == []
    assert result.renamed == []


@pytest.mark.parametrize(
    ("old", "source", "packaged", "expected"),
    [
        pytest.param('[data]\ndir = "/srv/d"\n', "1.3.9", PACKAGED, ("data", "dir", "/srv/d"), id="the user's"),
        pytest.param(
            "",
            "1.3.9",
            PACKAGED.replace("/var/lib/influxdb/data", "/elsewhere"),
            ("data", "dir", "/var/lib/influxdb/data"),
            id="absent",
        ),
        pytest.param("", "1.3.9", "[http]\n", ("data", "wal-dir", "/var/lib/influxdb/wal"), id="absent in both"),
        pytest.param(
            '[meta]\ndir = "/var/lib/influxdb/meta"\n',
            "1.3.9",
            PACKAGED.replace("/var/lib/influxdb/meta", "/elsewhere"),
            ("meta", "dir", "/var/lib/influxdb/meta"),
            id="the old default, written down",
        ),
    ],
)
def test_the_data_stays_where_it_is(old: str, source: str, packaged: str, expected: tuple[str, str, str]) -> None:
    section, key, path = expected
    result = merged(old, source, packaged=packaged)
    assert parsed(result.text)[section][key] == path
    assert {"key": f"[{section}] {key}", "value": path} in result.carried


def test_directories_that_the_old_program_would_choose_too_are_recorded() -> None:
    """A release without them in its defaults chooses directories below the home of whoever asks it."""
    printed = defaults("1.3.9").replace("/var/lib/influxdb/", "/root/.influxdb/")
    result = merge('[data]\ndir = "/root/.influxdb/data"\n', printed, PACKAGED, "1.3.9", "1.4.3")
    assert parsed(result.text)["data"]["dir"] == "/root/.influxdb/data"
    assert parsed(result.text)["meta"]["dir"] == "/var/lib/influxdb/meta"


@pytest.mark.parametrize("name", keys.LISTENERS)
@pytest.mark.parametrize("source", ["0.10.3", "0.13.0"])
def test_a_listener_that_is_off_is_nobodys_setting(name: str, source: str) -> None:
    """0.10 prints no defaults of [[graphite]] and [[udp]]."""
    assert without_limits(merged(f"[[{name}]]\nenabled = false\n", source)) == PACKAGED


def test_line_ends_of_windows_are_not_mixed_in() -> None:
    old = "[[graphite]]\r\nenabled = true\r\ntemplates = [\r\n 'a',\r\n]\r\n"
    assert merged(old, packaged=PACKAGED.replace("\n", "\r\n")).text == merged(old.replace("\r", "")).text


@pytest.mark.parametrize(
    ("old", "source", "where", "to", "value"),
    [
        (
            '[cluster]\nquery-timeout = "5s"\n',
            "0.12.2",
            "[cluster] query-timeout",
            ("coordinator", "query-timeout"),
            "5s",
        ),
        # from 1.0 on, influxd reads the old name of the section as well
        (
            '[cluster]\nquery-timeout = "5s"\n',
            "1.3.9",
            "[cluster] query-timeout",
            ("coordinator", "query-timeout"),
            "5s",
        ),
        (
            '[meta]\nbind-address = "10.0.0.1:8088"\n',
            "0.11.1",
            "[meta] bind-address",
            ("", "bind-address"),
            "10.0.0.1:8088",
        ),
        # an empty address of [meta] leaves the word to the one at the top
        (
            'bind-address = ":1"\n[meta]\nbind-address = ""\n',
            "0.11.1",
            "[meta] bind-address",
            ("", "bind-address"),
            ":1",
        ),
    ],
)
def test_a_key_moves_to_its_new_place(old: str, source: str, where: str, to: tuple[str, str], value: Any) -> None:
    result = merged(old, source)
    section, key = to
    text = parsed(result.text)
    assert (text[section] if section else text)[key] == value
    assert result.renamed == [{"from": where, "to": f"[{section}] {key}" if section else key, "value": value}]
    assert result.dropped == []


DEAD = [
    # what a later release than the running one reads
    ("bind-address = '0.0.0.0:8088'\n", "0.11.1", "1.2.4", "bind-address", None),
    ('[coordinator]\nquery-timeout = "5s"\n', "0.13.0", "1.4.3", "[coordinator] query-timeout", None),
    ("[http]\nflux-enabled = true\n", "1.4.3", "1.8.10", "[http] flux-enabled", None),
    ("[ifql]\nenabled = true\n", "1.3.9", "1.4.3", "[ifql] enabled", None),
    ("[http]\ndebug-pprof-enabled = true\n", "1.4.3", "1.8.10", "[http] debug-pprof-enabled", None),
    # 0.10 to 1.0 have the key, and serve the pages whatever it says
    ("[http]\npprof-enabled = false\n", "0.13.0", "1.4.3", "[http] pprof-enabled", None),
    # what only earlier releases than the running one read
    ('[meta]\nbind-address = ":8088"\n', "0.12.2", "1.4.3", "[meta] bind-address", "0.12"),
    ("[data]\ndata-logging-enabled = true\n", "1.3.9", "1.4.3", "[data] data-logging-enabled", "1.0"),
    ("[admin]\nenabled = true\n", "1.3.9", "1.4.3", "[admin] enabled", "1.3"),
    # 0.12 ignores it, although its own sample sets it
    ("[data]\nenabled = true\n", "0.12.2", "1.4.3", "[data] enabled", "0.12"),
    # what none reads
    ("[http]\nfrobnicate = 1\n", "1.3.9", "1.4.3", "[http] frobnicate", None),
    ("[fancy]\nx = 1\n", "1.3.9", "1.4.3", "[fancy] x", None),
    ("http = 1\n", "1.3.9", "1.4.3", "http", None),
]


@pytest.mark.parametrize(("old", "source", "target", "key", "release"), DEAD)
def test_settings_ignored_by_the_old_version_have_no_effect(
    old: str, source: str, target: str, key: str, release: str | None
) -> None:
    result = merged(old, source, target)
    assert [(one["key"], one["release"], one["default"]) for one in result.dropped] == [(key, release, True)]
    assert result.dropped[0]["reason"]
    assert without_limits(result) == PACKAGED
    assert "config-dropped" not in ids(result)
    assert ids(result).get("config-unknown") == (None if release else "warning")


@pytest.mark.parametrize(
    ("source", "target", "old", "told"),
    [
        ("1.4.3", "1.8.10", "[http]\nflux-enabled = true\n", "[http] flux-enabled (only 1.7 and later read it"),
        ("1.3.9", "1.4.3", "[http]\nfrobnicate = 1\n", "[http] frobnicate (no version from 0.10 to 1.13 reads it"),
    ],
)
def test_an_unread_key_is_reported_with_what_is_known_of_it(source: str, target: str, old: str, told: str) -> None:
    (message,) = [one["message"] for one in merged(old, source, target).findings if one["id"] == "config-unknown"]
    assert told in message


@pytest.mark.parametrize(
    ("old", "source", "variable", "value", "where", "expected"),
    [
        ("", "0.11.1", "INFLUXDB_META_BIND_ADDRESS", "127.0.0.1:8088", ("", "bind-address"), "127.0.0.1:8088"),
        (
            '[cluster]\nwrite-timeout = "9s"\n',
            "0.13.0",
            "INFLUXDB_CLUSTER_WRITE_TIMEOUT",
            "7s",
            ("coordinator", "write-timeout"),
            "7s",
        ),
        ("", "0.13.0", "INFLUXDB_CLUSTER_MAX_SELECT_POINT", "7", ("coordinator", "max-select-point"), 7),
        # the new release finds it where it was
        ('[http]\nrealm = "a"\n', "1.3.9", "INFLUXDB_HTTP_REALM", "b", ("http", "realm"), "a"),
        # 1.0 and later do not look for it any more
        (
            '[cluster]\nwrite-timeout = "9s"\n',
            "1.3.9",
            "INFLUXDB_CLUSTER_WRITE_TIMEOUT",
            "7s",
            ("coordinator", "write-timeout"),
            "9s",
        ),
    ],
)
def test_renamed_variable_is_carried_over(
    old: str, source: str, variable: str, value: str, where: tuple[str, str], expected: Any
) -> None:
    section, key = where
    text = parsed(merged(old, source, **{variable: value}).text)
    assert (text[section] if section else text)[key] == expected


@pytest.mark.parametrize(
    ("source", "target", "variable", "told"),
    [
        ("1.3.9", "1.4.3", "INFLUXDB_IFQL_ENABLED", "blocker"),
        ("1.4.3", "1.8.10", "INFLUXDB_HTTP_FLUX_ENABLED", "blocker"),
        ("0.11.1", "1.4.3", "INFLUXDB_BIND_ADDRESS", "blocker"),
        ("1.3.9", "1.8.10", "INFLUXDB_IFQL_ENABLED", None),
        ("1.3.9", "1.4.3", "INFLUXDB_HTTP_ENABLED", None),
        ("0.11.1", "1.4.3", "INFLUXDB_CLUSTER_QUERY_TIMEOUT", None),
        ("1.3.9", "1.4.3", "INFLUXDB_DB", None),
    ],
)
def test_a_variable_that_only_the_new_version_heeds_is_reported(
    source: str, target: str, variable: str, told: str | None
) -> None:
    assert ids(merged("", source, target, **{variable: "true"})).get("config-environment") == told


def test_coordinator_does_not_count_beside_cluster_before_1_0() -> None:
    result = merged('[cluster]\nwrite-timeout = "20s"\n[coordinator]\nwrite-timeout = "30s"\n', "0.13.0")
    assert parsed(result.text)["coordinator"] == {"write-timeout": "20s"}
    assert [one["key"] for one in result.dropped] == ["[coordinator] write-timeout"]


@pytest.mark.parametrize(
    ("old", "source", "target", "key", "release", "default"),
    [
        ('[hinted-handoff]\nmax-age = "1h"\n', "0.11.1", "1.4.3", "[hinted-handoff] max-age", "0.12", False),
        ('[hinted-handoff]\nmax-age = "168h"\n', "0.11.1", "1.4.3", "[hinted-handoff] max-age", "0.12", True),
        ('hostname = "n1"\n', "0.11.1", "1.4.3", "hostname", "1.0", False),
        ("[admin]\nenabled = true\n", "0.11.1", "1.4.3", "[admin] enabled", "1.3", False),
        ('[data]\nengine = "bz1"\n', "0.10.3", "1.4.3", "[data] engine", "1.1", False),
        ("[ifql]\nenabled = true\n", "1.4.3", "1.8.10", "[ifql] enabled", "1.7", False),
    ],
)
def test_obsolete_settings_are_dropped_and_reported(
    old: str, source: str, target: str, key: str, release: str, default: bool
) -> None:
    result = merged(old, source, target)
    assert [(one["key"], one["release"], one["default"]) for one in result.dropped] == [(key, release, default)]
    assert result.dropped[0]["reason"]
    assert without_limits(result) == PACKAGED
    assert ids(result).get("config-dropped") == (None if default else "warning")


@pytest.mark.parametrize(
    ("old", "source", "target", "where"),
    [
        ("[admin]\nenabled = true\n", "0.11.1", "1.2.4", ("admin", "enabled", True)),
        ("[ifql]\nenabled = true\n", "1.4.3", "1.6.6", ("ifql", "enabled", True)),
        (
            "[data]\nskip-field-size-validation = true\n",
            "1.11.8",
            "1.12.4",
            ("data", "skip-field-size-validation", True),
        ),
        ("[subscriber]\ntotal-buffer-bytes = 7\n", "1.11.8", "1.12.4", ("subscriber", "total-buffer-bytes", 7)),
    ],
)
def test_supported_settings_are_carried_over(old: str, source: str, target: str, where: tuple[str, str, Any]) -> None:
    section, key, value = where
    printed = defaults(source) if source in VERSIONS else defaults("1.8.10")
    assert parsed(merge(old, printed, PACKAGED, source, target).text)[section][key] == value


def test_no_version_before_1_0_is_a_target() -> None:
    with pytest.raises(FleetError, match=r"Cannot merge a configuration for 0\.13\.0"):
        merged("", "0.11.1", "0.13.0")


@pytest.mark.parametrize(
    ("old", "printed", "silent"),
    [
        ("reporting-enabled = false\n", "reporting-enabled = false", True),
        ("", "reporting-enabled = false", True),
        ("reporting-enabled = true\n", "reporting-enabled = false", None),
        ("", "reporting-disabled = false", None),
    ],
)
def test_a_server_of_debian_that_reported_nothing_goes_on_so(old: str, printed: str, silent: bool | None) -> None:
    program = defaults("1.8.10").replace("reporting-disabled = false", printed)
    result = merge(old, program, PACKAGED, "1.6.7rc0", "1.8.10")
    assert parsed(result.text).get("reporting-disabled") is silent
    assert "config-unknown" not in ids(result)


def test_a_key_that_only_the_old_program_knows_is_carried() -> None:
    printed = defaults("1.3.9").replace("[http]\n", "[http]\n  brand-new = 1\n")
    result = merge("[http]\nbrand-new = 2\n", printed, PACKAGED, "1.3.9", "1.4.3")
    assert parsed(result.text)["http"]["brand-new"] == 2


def test_headers_of_the_user_are_carried_as_they_are_spelt() -> None:
    result = merged('[http.headers]\nX-Frame-Options = "DENY"\n', "1.8.10", "1.8.10")
    assert parsed(result.text)["http"]["headers"] == {"X-Frame-Options": "DENY"}


def test_a_byte_order_mark_is_no_part_of_the_settings() -> None:
    assert parsed(merged("\ufeff[http]\nauth-enabled = true\n").text)["http"]["auth-enabled"] is True


def test_keys_are_found_in_any_case() -> None:
    assert parsed(merged("[HTTP]\nAuth-Enabled = true\n").text)["http"]["auth-enabled"] is True


def test_listeners_replace_the_sample_as_a_whole() -> None:
    result = merged(
        "[[graphite]]\nenabled = true\nname-separator = '.'\ntemplates = [\n  'a b', # one\n]\n"
        '[[graphite]]\nenabled = true\nbind-address = ":2004"\n'
        '[[udp]]\nenabled = true\ndatabase = "u"\nudp-payload-size = 100\n'
    )
    text = parsed(result.text)
    assert text["graphite"] == [{"enabled": True, "templates": ["a b"]}, {"enabled": True, "bind-address": ":2004"}]
    assert text["udp"] == [{"enabled": True, "database": "u"}]
    assert "'a b', # one" in result.text
    assert [one["key"] for one in result.dropped] == ["[[graphite]] 1: name-separator", "[[udp]] 1: udp-payload-size"]
    assert {"key": "[[graphite]] 2: bind-address", "value": ":2004"} in result.carried


def test_values_of_the_sample_do_not_stay_beside_the_users_entries() -> None:
    packaged = PACKAGED.replace("[[udp]]\n  # enabled = false\n", "[[udp]]\n  enabled = false\n  batch-size = 1\n")
    assert parsed(merged('[[udp]]\ndatabase = "u"\n', packaged=packaged).text)["udp"] == [{"database": "u"}]


@pytest.mark.parametrize("name", ["collectd", "opentsdb"])
def test_a_plain_listener_becomes_an_array(name: str) -> None:
    result = merged(f"[{name}]\nenabled = true\n")
    assert parsed(result.text)[name] == [{"enabled": True}]
    assert result.renamed == [{"from": f"[{name}]", "to": f"[[{name}]]", "value": None}]


def test_defaults_that_change_are_reported() -> None:
    result = merged('[cluster]\nwrite-timeout = "5s"\n[data]\ncompact-full-write-cold-duration = "12h"\n')
    told = {one["key"]: (one["old"], one["new"], one["release"]) for one in result.unchanged_defaults_that_change}
    assert told == {
        "[coordinator] write-timeout": ("5s", "10s", "1.0"),
        "[data] cache-max-memory-size": (524288000, 1073741824, "1.1"),
        "[data] cache-snapshot-write-cold-duration": ("1h0m0s", "10m", "1.1"),
        "[http] max-row-limit": (10000, 0, "1.2.2"),
        "bind-address": (":8088", "127.0.0.1:8088", "1.3"),
    }


def test_no_default_changes_between_equal_ones() -> None:
    """A program that calls itself older than it is prints defaults that the table does not expect of it."""
    result = merge("", defaults("1.8.10"), PACKAGED, "1.2.4", "1.4.3")
    assert result.unchanged_defaults_that_change == []
    assert "config-backup-address" not in ids(result)
    assert result.text == PACKAGED


@pytest.mark.parametrize(
    ("old", "source", "target", "finding", "severity"),
    [
        ("[http]\njson-write-enabled = true\n", "0.11.1", "1.4.3", "config-json-writes", "blocker"),
        ("[http]\njson-write-enabled = false\n", "0.11.1", "1.4.3", "config-json-writes", None),
        ("[http]\njson-write-enabled = true\n", "0.13.0", "1.4.3", "config-json-writes", None),
        ("", "0.11.1", "1.4.3", "config-backup-address", "warning"),
        ('bind-address = ":8088"\n', "0.13.0", "1.3.9", "config-backup-address", "warning"),
        ('bind-address = "10.0.0.1:8088"\n', "0.13.0", "1.3.9", "config-backup-address", None),
        ("", "1.3.9", "1.4.3", "config-backup-address", None),
        ("", "0.13.0", "1.2.4", "config-backup-address", None),
        ("[http]\nmax-row-limit = 10000\n", "0.12.2", "1.4.3", "config-max-row-limit", "info"),
        ("[http]\nmax-row-limit = 10000\n", "1.3.9", "1.4.3", "config-max-row-limit", "warning"),
        ("[http]\nmax-row-limit = 500\n", "0.12.2", "1.4.3", "config-max-row-limit", "warning"),
        ("[http]\nmax-row-limit = 500\n", "1.3.9", "1.4.3", "config-max-row-limit", None),
        ("[http]\nmax-row-limit = 0\n", "0.12.2", "1.4.3", "config-max-row-limit", None),
        ("", "0.12.2", "1.4.3", "config-max-row-limit", None),
        ("[http]\nmax-row-limit = 500\n", "0.11.1", "1.4.3", "config-max-row-limit", None),
        ("", "0.13.0", "1.0.2", "series-limits", "warning"),
        ("", "1.3.9", "1.4.3", "series-limits", None),
        ("[admin]\nenabled = true\n", "0.12.2", "1.3.9", "config-admin", "warning"),
        ("[admin]\nenabled = false\n", "0.12.2", "1.3.9", "config-admin", None),
        ("[admin]\nenabled = true\n", "1.3.9", "1.4.3", "config-admin", None),
    ],
)
def test_findings(old: str, source: str, target: str, finding: str, severity: str | None) -> None:
    assert ids(merged(old, source, target)).get(finding) == severity


def test_the_old_default_row_limit_is_not_carried() -> None:
    assert without_limits(merged("[http]\nmax-row-limit = 10000\n", "0.12.2")) == PACKAGED


def test_no_secret_is_reported() -> None:
    old = '[http]\nshared-secret = "hunter2"\n[hinted-handoff]\ntoken = "hunter2"\n[[udp]]\nenabled = true\npassword = "hunter2"\n'
    result = merged(old, "1.3.9")
    assert parsed(result.text)["http"]["shared-secret"] == "hunter2"
    told = (result.carried, result.renamed, result.dropped, result.unchanged_defaults_that_change, result.findings)
    assert "hunter2" not in repr(told)
    assert {"key": "[http] shared-secret", "value": "***"} in result.carried


@pytest.mark.parametrize(
    ("texts", "named"),
    [
        (("a = ", "", ""), "The configuration is not valid TOML"),
        (("", "a = ", ""), "old .influxd config. is not valid TOML"),
        (("", "", "a = "), "The packaged configuration of the new version is not valid TOML"),
    ],
)
def test_the_text_with_the_mistake_is_named(texts: tuple[str, str, str], named: str) -> None:
    with pytest.raises(FleetError, match=named):
        merge(*texts, "1.3.9", "1.4.3")


@pytest.mark.parametrize(
    ("packaged", "message"),
    [
        ('[subscriber]\nca-certs = """\n[http]\n"""\n', r"cannot take \[http\] auth-enabled"),
        ("http = { enabled = true }\n", "The merged configuration is not valid TOML"),
    ],
)
def test_a_text_that_cannot_take_a_value_is_refused(packaged: str, message: str) -> None:
    with pytest.raises(FleetError, match=message):
        merged("[http]\nauth-enabled = true\n", packaged=packaged)


def changed(value: Any) -> Any:
    """Return another value of the same type."""
    if isinstance(value, bool):
        return not value
    if isinstance(value, (int, float)):
        return value + 7
    if ":" in value:
        return f"10.9.8.7{value[value.index(':') :]}"
    return "77s" if value[:1].isdigit() else f"{value}-ours"


def all_changed(text: str) -> dict[str, Any]:
    document = parsed(text)
    for section, table in document.items():
        for part in table if isinstance(table, list) else [table]:
            if isinstance(part, dict):
                part.update({key: changed(value) for key, value in part.items()})
        if not isinstance(table, (dict, list)):
            document[section] = changed(table)
    return document


PAIRS = [(source, target) for source in VERSIONS for target in TARGETS if release(source) <= release(target)]


@pytest.mark.parametrize(("source", "target"), PAIRS)
@pytest.mark.parametrize("sample", ["packaged", "printed"])
@pytest.mark.slow
def test_every_changed_value_is_carried_moved_or_reported(source: str, target: str, sample: str) -> None:
    old = all_changed(defaults(source))
    packaged = PACKAGED if sample == "packaged" else defaults(target)
    result = merge(tomlkit.dumps(old), defaults(source), packaged, source, target)
    text = parsed(result.text)
    dropped = {one["key"] for one in result.dropped}
    moved = {one["from"]: one["to"] for one in result.renamed}
    for section, table in old.items():
        if section in keys.LISTENERS:
            (mine,) = table if isinstance(table, list) else [table]
            assert text[section] == [
                {key: value for key, value in mine.items() if f"[[{section}]] 1: {key}" not in dropped}
            ]
            continue
        for key, value in table.items() if isinstance(table, dict) else [(section, table)]:
            name = f"[{section}] {key.lower()}" if isinstance(table, dict) else key
            if name in dropped:
                continue
            head, _space, last = str(moved.get(name, name)).rpartition(" ")
            assert (text[head.strip("[]")] if head else text)[last] == value, name


@pytest.mark.parametrize(("source", "target"), PAIRS)
@pytest.mark.parametrize("sample", ["packaged", "printed"])
@pytest.mark.parametrize("whose", ["defaults", "changed"])
@pytest.mark.slow
def test_merging_again_changes_nothing(source: str, target: str, sample: str, whose: str) -> None:
    old = defaults(source) if whose == "defaults" else tomlkit.dumps(all_changed(defaults(source)))
    packaged = PACKAGED if sample == "packaged" else defaults(target)
    once = merge(old, defaults(source), packaged, source, target)
    again = merge(once.text, defaults(target), packaged, target, target)
    assert again.text == once.text


NETWORK = ("10.0.0.1", "10.0.0.2")
"""The node's addresses that others reach."""


def reached(text: str, version: str) -> set[tuple[str, str]]:
    """Return on which address and port a release is reached from the network, by what it prints when it reads nothing.

    A key that it does not print is one that it does not read.
    """
    own, given = parsed(defaults(version)), parsed(text)
    binds = []
    for section in ("http", "admin", "ifql"):
        table = {
            **own.get(section, {}),
            **{k: v for k, v in given.get(section, {}).items() if k in own.get(section, {})},
        }
        binds += [table["bind-address"]] if table.get("enabled") else []
    for name in keys.LISTENERS:
        table = given.get(name, [])
        for entry in table if isinstance(table, list) else [table]:
            binds += [entry["bind-address"]] if entry.get("enabled") else []
    top = given.get("bind-address", own["bind-address"])
    old = {**own["meta"], **given.get("meta", {})}["bind-address"] if "bind-address" in own["meta"] else ""
    splits = [bind.rsplit(":", 1) for bind in [*binds, old or top]]
    return {(address, port) for host, port in splits for address in NETWORK if host in ("", "0.0.0.0", "[::]", address)}


def listening(chance: random.Random) -> str:
    """Return a configuration in which anything that can listen may do so, whether or not a release reads it."""
    ports = {"": 8088, "meta": 8088, "http": 8086, "admin": 8083, "ifql": 8082, "collectd": 25826, "opentsdb": 4242}
    lines = []
    for section, port in ports.items():
        if chance.random() < 0.5:
            host = chance.choice(["", "0.0.0.0", "[::]", "127.0.0.1", "[::1]", "localhost", *NETWORK])
            enabled = [f"enabled = {chance.choice(['true', 'false'])}"] if section else []
            lines += [f"[{section}]"] * bool(section) + enabled + [f'bind-address = "{host}:{port}"']
    return "\n".join(lines)


@pytest.mark.parametrize(("source", "target"), PAIRS)
@pytest.mark.slow
def test_nothing_is_reached_that_was_not_before(source: str, target: str) -> None:
    chance = random.Random(f"{source} {target}")
    wide_open = defaults(target).replace("enabled = false", "enabled = true").replace('"127.0.0.1:8088"', '":8088"')
    for old in ["", *(listening(chance) for _number in range(5))]:
        text = merge(old, defaults(source), chance.choice([PACKAGED, wide_open]), source, target).text
        assert reached(text, target) <= reached(old, source), old


def test_sections_that_the_packaged_text_lacks_keep_their_order() -> None:
    old = '[coordinator]\nwrite-timeout = "30s"\n[http]\nauth-enabled = true\n[http.headers]\nX-One = "1"\n'
    once = merge(old, defaults("1.8.10"), "[http]\n", "1.8.10", "1.8.10")
    assert merge(once.text, defaults("1.8.10"), "[http]\n", "1.8.10", "1.8.10").text == once.text


def printed_keys(version: str) -> set[tuple[str, str]]:
    return {
        (section, key.lower()) if isinstance(one, dict) else ("", section)
        for section, table in parsed(defaults(version)).items()
        for one in (table if isinstance(table, list) else [table])
        for key in (one if isinstance(one, dict) else [section])
    }


UNPRINTED = {
    ("http", "access-log-status-filters"),
    ("http", "unix-socket-group"),
    ("graphite", "tags"),
    ("graphite", "templates"),
    ("tls", "ciphers"),
    ("admin", "version"),
}
"""Lists and the like, which influxd leaves out of what it prints as long as there is nothing in them."""

UNHEEDED = {("", "bind-address"), ("http", "pprof-enabled"), ("http", "prom-read-auth-enabled")}
"""What some releases print and do not go by."""


@pytest.mark.parametrize("version", VERSIONS)
def test_the_table_knows_what_a_version_reads(version: str) -> None:
    printed = printed_keys(version)
    sections = {section for section, _key in printed}
    known = {
        (row.section, name)
        for row in keys.TABLE
        if row.section in sections and row.read_by(release(version))
        for name in row.names.split()
    }
    assert printed - known <= UNHEEDED
    assert known - printed <= UNPRINTED


@pytest.mark.parametrize("change", keys.DEFAULT_CHANGES, ids=lambda change: change.place[1])
def test_the_table_agrees_with_what_releases_print(change: keys.DefaultChange) -> None:
    section, key = change.place
    for version in VERSIONS:
        printed = parsed(defaults(version))
        table = printed.get(section, {}) if section else printed
        if key in table:
            assert same(table[key], change.new if release(version) >= change.release else change.old), version


def test_a_key_that_is_newer_than_the_table_is_kept() -> None:
    line = 'https-client-auth-type = "VerifyClientCertIfGiven"'
    result = merge(f"[http]\n{line}\n", defaults("1.8.10"), PACKAGED, "1.13.0", "1.13.1", {})
    assert line in [kept.strip() for kept in result.text.splitlines()]
    assert "config-unknown" not in ids(result)
