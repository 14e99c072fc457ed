# -*- coding: utf-8 -*-
# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import pytest
from ansible.module_utils.common.text.converters import to_native

from ansible_collections.dbfleet.upgrade.plugins.module_utils._errors import FleetError
from ansible_collections.dbfleet.upgrade.plugins.module_utils._host.account import Account
from ansible_collections.dbfleet.upgrade.plugins.module_utils._host.command import Result
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.v2 import settings
from ansible_collections.dbfleet.upgrade.plugins.module_utils._runtime import host
from ansible_collections.dbfleet.upgrade.tests.unit.plugins.module_utils._influxdb.v2.stores import response

PATHS = {"bolt-path": "/b", "sqlite-path": "/s", "engine-path": "/e"}


@pytest.fixture
def start(monkeypatch, tmpdir):
    """Return the environment of the next start, given the running process and the unit's environment file."""

    def environment(arguments=(), running=(), stated="", command="/usr/bin/influxd", pid=7):
        monkeypatch.setattr(
            settings.procfs, "inspect", lambda _pid, name, _read: {"environ": dict(running), "cwd": "/home"}[name]
        )
        monkeypatch.setattr(settings.procfs, "command_line", lambda _pid: ["influxd"] + list(arguments))
        monkeypatch.setattr(host, "run_command", lambda _argv: Result(127, "", ""))
        tmpdir.join("default").write(stated)
        return settings.next_environment(
            {"name": "influxdb", "exec": command, "pid": pid, "environment_files": [str(tmpdir / "default")]}
        )

    return environment


@pytest.mark.parametrize(
    "arguments,expected",
    [
        ([], {"BOLT_PATH": "/variable"}),
        (["--bolt-path=/ü=1"], {"BOLT_PATH": "/ü=1"}),
        (["run", "--bolt-path", "/flag", "--no-tasks"], {"BOLT_PATH": "/flag", "NO_TASKS": "true"}),
        (["--no-tasks", "--bolt-path", "/flag"], {"BOLT_PATH": "/flag", "NO_TASKS": "true"}),
        (["--no-tasks", "run"], {"BOLT_PATH": "/variable", "NO_TASKS": "true"}),
    ],
)
def test_flags_override_variables_and_other_variables_are_left_out(start, arguments, expected):
    found = start(arguments, stated="INFLUXD_BOLT_PATH=/variable\nLD_PRELOAD=x\n")
    assert found == dict(
        {"INFLUXD_" + name: value for name, value in expected.items()}, PWD="/home", INFLUXD_CONFIG_PATH="/home/"
    )


@pytest.mark.parametrize(
    "command,expected",
    [
        ("/usr/bin/influxd run", None),
        ("/usr/lib/influxdb/scripts/influxd-systemd-start.sh", None),
        ("/opt/start.sh", "/running"),
    ],
)
def test_a_variable_that_the_unit_lacks_is_gone_unless_a_custom_script_may_set_it(start, command, expected):
    assert start(running={"INFLUXD_BOLT_PATH": "/running"}, command=command).get("INFLUXD_BOLT_PATH") == expected


def test_a_stopped_service_has_the_flags_of_its_unit(start):
    assert (
        start(["--bolt-path=/running"], command="/usr/bin/influxd --bolt-path /unit", pid=0)["INFLUXD_BOLT_PATH"]
        == "/unit"
    )


@pytest.mark.parametrize(
    "path,expected",
    [
        ("/etc/ü.YML", ["/etc/ü.YML"]),
        ("conf.d", ["/home/conf.d/config." + kind for kind in ("json", "toml", "yaml", "yml")]),
    ],
)
def test_a_configuration_directory_is_searched_in_the_order_of_the_server(start, path, expected):
    assert settings.config_files(start(running={"INFLUXD_CONFIG_PATH": path}, command="start.sh")) == expected


@pytest.mark.parametrize(
    "printed,value",
    [
        ('""', ""),
        (":8086", ":8086"),
        ('"1.2"', "1.2"),
        ("'[::]:8086'", "[::]:8086"),
        ("/süd/it's", "/süd/it's"),
        ("'/it''s #1'", "/it's #1"),
        (r'"/a\t\"b\" \\n ü\U0001F4BE\x01"', '/a\t"b" \\n ü💾\x01'),
        ("/a long\n  path", "/a long path"),
        ("\n  a: b\n  c: d", "a: b c: d"),
    ],
)
def test_printed_values_are_unquoted(printed, value):
    assert settings.parse("first: 1\nname: {0}\nlast: 2\n".format(printed)) == {
        "first": "1",
        "name": value,
        "last": "2",
    }


def read(monkeypatch, result):
    monkeypatch.setattr(Account, "run", lambda *_arguments: result)
    return settings.read("influxd", {"PWD": "/home"}, Account(0, 0, []))


def test_the_binary_decides_between_variables_and_file_and_its_paths_become_absolute(monkeypatch):
    found = read(monkeypatch, Result(0, to_native(response("print-config with overrides")[1]), ""))
    assert [found[name] for name in ("engine-path", "sqlite-path", "tls-cert")] == [
        "/variable",
        "/home/<directory>/influxd.sqlite",
        "",
    ]


@pytest.mark.parametrize("code", [0, 1])
def test_the_output_of_a_binary_that_fails_is_not_quoted(monkeypatch, code):
    with pytest.raises(FleetError, match="cannot print its settings") as caught:
        read(monkeypatch, Result(code, "vault-token: hush", "hush"))
    assert "hush" not in str(caught.value)


@pytest.mark.parametrize(
    "values,address,https",
    [
        ({"http-bind-address": ":8086", "tls-cert": "/c"}, "127.0.0.1:8086", False),
        ({"http-bind-address": "[::]:1", "tls-cert": "/c", "tls-key": "/k"}, "127.0.0.1:1", True),
        ({"http-bind-address": "[::1]:1"}, "[::1]:1", False),
    ],
)
def test_the_api_is_addressed_as_a_local_client_reaches_it(values, address, https):
    found = settings.summary(dict(PATHS, **values))
    assert (found["http"]["address"], found["http"]["https"], found["wal_dir"]) == (address, https, "/e/wal")


def test_a_named_port_is_refused():
    with pytest.raises(FleetError, match="a host and a port number"):
        settings.summary(dict(PATHS, **{"http-bind-address": ":http"}))


@pytest.mark.parametrize(
    "variable, config, expected",
    [
        ("", 'bolt-path = "/b"\n', None),
        ("", 'bolt-path = "/b"\nuse-hashed-tokens = false  # for now\n', False),
        ("", "# use-hashed-tokens = false\n# a, use-hashed-tokens = false\n", None),
        ("", 'use-hashed-tokens: "True"\n', True),
        ("", '{"bolt-path": "/b", "use-hashed-tokens": false}', False),
        ("0", "use-hashed-tokens = true\n", False),
        ("true", "", True),
    ],
)
def test_a_configured_flag_is_told_from_its_default(tmpdir, variable, config, expected):
    path = tmpdir.join("config.toml" if "=" in config else "config.yml")
    path.write(config)
    environment = {"INFLUXD_USE_HASHED_TOKENS": variable}
    assert settings.configured_flag("use-hashed-tokens", environment, str(path)) is expected


def test_a_number_sign_in_quotes_begins_no_comment():
    """InfluxDB 2.7.12 prints such a value in single quotes."""
    assert settings.parse("tls-cert: 'it''s #1'\n") == {"tls-cert": "it's #1"}
