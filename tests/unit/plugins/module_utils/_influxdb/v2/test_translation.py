# -*- coding: utf-8 -*-
# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import pytest

from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.v2 import translation

DEFAULTS = {
    "[http] bind-address": ":8086",
    "[http] https-enabled": "false",
    "[http] https-certificate": "/etc/ssl/influxdb.pem",
    "[http] https-private-key": "",
    "[http] log-enabled": "true",
    "[http] max-body-size": "25000000",
    "[data] wal-fsync-delay": "0s",
    "[retention] check-interval": "30m0s",
}
HTTPS = {"[http] https-enabled": "true", "[http] https-certificate": "/ü.pem"}


@pytest.mark.parametrize(
    "changed,expected",
    [
        ({}, {}),
        ({"[retention] check-interval": "30m"}, {}),
        (
            {"[data] wal-fsync-delay": "1s", "reporting-disabled": "true"},
            {"storage-wal-fsync-delay": "1s", "reporting-disabled": "true"},
        ),
        ({"[http] bind-address": "10.0.0.1:1"}, {"http-bind-address": "10.0.0.1:1"}),
        (HTTPS, {"tls-cert": "/ü.pem", "tls-key": "/ü.pem"}),
        (
            dict(HTTPS, **{"[http] https-private-key": "/k", "[tls] min-version": "TLS1.3"}),
            {"tls-cert": "/ü.pem", "tls-key": "/k", "tls-min-version": "1.3"},
        ),
        ({"[http] https-private-key": "/k"}, {}),
        ({"[http] pprof-auth-enabled": "true"}, {"pprof-disabled": "true"}),
        ({"[tls] min-version": "tls1.0"}, {"tls-min-version": "1.0"}),
        ({"[tls] min-version": "1.3"}, {"tls-min-version": "1.3"}),
        ({"[http] auth-enabled": "true", "[http] ping-auth-enabled": "true"}, {"metrics-disabled": "true"}),
        ({"[http] auth-enabled": "false", "[http] ping-auth-enabled": "true"}, {}),
        ({"[http] pprof-enabled": "false"}, {"pprof-disabled": "true"}),
        (
            {"[retention] enabled": "false", "[retention] check-interval": "1m"},
            {"storage-retention-check-interval": translation.NEVER},
        ),
    ],
)
def test_customized_settings_keep_their_effect(changed, expected):
    settings = dict(DEFAULTS, **changed)
    assert translation.translate(settings, DEFAULTS) == dict({"http-bind-address": ":8086"}, **expected)
    assert translation.dropped(settings, DEFAULTS) == []


@pytest.mark.parametrize(
    "name,value,is_dropped",
    [
        ("[http] max-body-size", "1000", True),
        ("[coordinator] query-timeout", "1m0s", True),
        ("[http] enabled", "false", True),
        ("[http] max-body-size", "0", False),
        ("[http] log-enabled", "false", False),
        ("[monitor] store-enabled", "false", False),
    ],
)
def test_a_setting_without_counterpart_is_either_dropped_or_unused(name, value, is_dropped):
    assert translation.dropped(dict(DEFAULTS, **{name: value}), DEFAULTS) == [name] * is_dropped
    assert translation.unused(dict(DEFAULTS, **{name: value}), DEFAULTS) == [name] * (not is_dropped)


@pytest.mark.parametrize(
    "name, printed, expected",
    [
        ("[data] cache-max-memory-size", "2g", "2147483648"),
        ("[data] compact-throughput-burst", "10m", "10485760"),
        ("[data] max-index-log-file-size", "1k", "1024"),
        ("[flux-controller] total-max-memory-bytes", "1g", "1073741824"),
        ("[data] cache-snapshot-write-cold-duration", "10m", "10m"),
    ],
)
def test_a_size_is_carried_in_bytes(name, printed, expected):
    """1.13 prints 2 GiB as 2g, which is 2 GB to 2.x."""
    translated = translation.translate(dict(DEFAULTS, **{name: printed}), DEFAULTS)
    assert translated[translation.COUNTERPARTS[name]] == expected
