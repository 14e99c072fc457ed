# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The settings that influxd prints, and the ports and access that follow from them."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import pytest

from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.server import settings
from ansible_collections.dbfleet.upgrade.plugins.module_utils._service import rule

PRINTED = """reporting-enabled = false
[HTTP]
  bind-address = ":8086"
[[udp]]
  enabled = false
  bind-address = ":1"
[[udp]]
  enabled = true
  bind-address = "[::1]:2"
"""


@pytest.mark.parametrize(
    "left, right, expected",
    [
        ("1m", "1m0s", True),
        ("25m", 26214400, True),
        ("30s", 30000000000, True),
        (True, "TRUE", True),
        (True, 1, False),
        ("1m", "61s", False),
        ("1m later", "1m", False),
        ("a", "b", False),
        (0, "0s", True),
    ],
)
def test_equivalent_values(left, right, expected):
    assert settings.same(left, right) is expected


def test_only_enabled_inputs_are_numbered():
    parsed = settings.parse(PRINTED, '[[udp]]\nbind-address = ":8089"')
    assert parsed == {
        "settings": {
            "reporting-disabled": "true",
            "[http] bind-address": ":8086",
            "[[udp]] 1: enabled": "true",
            "[[udp]] 1: bind-address": "[::1]:2",
        },
        "defaults": {"[[udp]] 1: bind-address": ":8089"},
    }
    assert settings.ports(parsed["settings"]) == {"TCP port 8086": "::", "UDP port 2": "::1"}


@pytest.mark.parametrize(
    "values, expected",
    [
        ({"bind-address": "0.0.0.0:8088"}, {"TCP port 8088": "::"}),
        ({"[admin] bind-address": ":8083", "[admin] enabled": "false"}, {}),
        ({"[[graphite]] 1: bind-address": "a:2003", "[[graphite]] 1: protocol": "UDP"}, {"UDP port 2003": "a"}),
        ({"[http] bind-address": ":http", "[meta] hostname": "a:1"}, {}),
    ],
)
def test_ports(values, expected):
    assert settings.ports(values) == expected


@pytest.mark.parametrize(
    "values, refused",
    [
        ({"ping-auth-enabled": "true", "pprof-auth-enabled": "true"}, set()),
        ({"pprof-enabled": "false"}, {settings.PROFILE}),
        ({"auth-enabled": "true", "pprof-auth-enabled": "true"}, {settings.QUERY, settings.WRITE, settings.PROFILE}),
        (
            {"auth-enabled": "true", "ping-auth-enabled": "true"},
            {settings.QUERY, settings.WRITE, settings.PING, settings.METRICS},
        ),
    ],
)
def test_access_without_credentials(values, refused):
    access = settings.access({"[http] " + key: value for key, value in values.items()})
    assert {name for name in access if access[name] == rule.REFUSED} == refused


def test_the_running_server_overrides_the_file_except_for_inputs():
    values = {"[http] enabled": "true", "[data] timeout": "1m", "[[udp]] 1: database": "file"}
    rows = [
        {"_name": "config-httpd", "enabled": False, "unknown": 1},
        {"_name": "config-data", "timeout": "1m0s"},
        {"_name": "config-udp", "enabled": True, "database": "running"},
        {"_name": None},
    ]
    settings.apply_diagnostics(values, rows)
    assert values == {"[http] enabled": "false", "[data] timeout": "1m", "[[udp]] 1: database": "file"}
    assert settings.reported(rows)["[[udp]] 1: database"] == "running"
