# -*- coding: utf-8 -*-
# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import pytest

from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.conversion.observer import (
    SETUP,
    Influxdb2Observer,
)
from ansible_collections.dbfleet.upgrade.plugins.module_utils._service import listeners, observer, rule

PORT, BACKUP_PORT = listeners.name_of("TCP", 8086), listeners.name_of("TCP", 8088)
V1 = {
    "settings": {"[http] bind-address": ":8086", "[data] wal-fsync-delay": "1s", "[http] max-body-size": "1"},
    "defaults": {"[http] bind-address": ":8086"},
    "listeners": {PORT: "127.0.0.1", BACKUP_PORT: "127.0.0.1"},
    "tls": {PORT: rule.ON},
    "anonymous": {"querying": rule.ALLOWED, "writing": rule.ALLOWED, "GET /debug/pprof/": rule.REFUSED},
    "jobs": {"continuous query a": rule.RUNS},
    "administrators": {"admin": rule.ADMINISTRATOR},
    "staged": "staged",
}


@pytest.fixture
def observing(monkeypatch):
    monkeypatch.setattr(observer.service_info, "init_system", lambda run: "")
    monkeypatch.setattr(observer.service_info, "service", lambda *arguments: {})
    params = {"url": "http://127.0.0.1:8086/ping", "certificate": None, "service": "influxdb", "config": "/config.toml"}
    return lambda baseline: Influxdb2Observer(params, baseline)


def test_within_2_x_the_baseline_is_expected(observing):
    baseline = {"settings": {"http-bind-address": ":8086"}}
    assert observing(baseline).expected({"settings": {}}, ["any"]) == (baseline, ["any"])


V2 = {
    "settings": {
        "http-bind-address": ":8086",
        "storage-wal-fsync-delay": "1s",
        "bolt-path": "/v2/bolt",
        "log-level": "info",
    },
    "defaults": {"log-level": "info", "bolt-path": "/home/bolt", "storage-wal-fsync-delay": "0s"},
    "listeners": {PORT: "127.0.0.1"},
    "tls": {PORT: rule.ON},
    "anonymous": dict.fromkeys(["querying", "writing", "GET /debug/pprof/", SETUP], rule.REFUSED),
    "jobs": {},
    "administrators": {},
}


def judged(observing, **after):
    after = dict(V2, **after)
    before, announced = observing(V1).expected(after, [{"kind": "settings", "name": "bolt-path", "after": "/v2/bolt"}])
    return rule.judge(before, after, announced, lambda difference: False, [])


def test_a_conversion_announces_what_2_x_does_not_do(observing):
    result = judged(observing)
    assert result["findings"] == []
    assert [one["kind"] for one in result["changes"]] == [
        "listeners",
        "anonymous",
        "anonymous",
        "administrators",
        "jobs",
    ]


@pytest.mark.parametrize(
    "after,expected",
    [
        ({"tls": {PORT: rule.OFF}}, "access-unencrypted"),
        ({"listeners": {PORT: "::"}}, "access-network"),
        ({"listeners": {listeners.name_of("TCP", 9999): "127.0.0.1"}}, "service-changed"),
        ({"anonymous": dict(V2["anonymous"], **{SETUP: rule.ALLOWED})}, "access-anonymous"),
        ({"settings": dict(V2["settings"], **{"bolt-path": "/home/bolt"})}, "service-changed"),
        ({"settings": dict(V2["settings"], **{"storage-wal-fsync-delay": "0s"})}, "service-changed"),
    ],
)
def test_after_a_conversion_the_translated_settings_the_paths_the_port_and_its_tls_are_expected(
    observing, after, expected
):
    assert [one["id"] for one in judged(observing, **after)["findings"]] == [expected]


@pytest.mark.parametrize(
    "digest,is_edit", [("staged", False), (observer.digest(""), False), (None, False), ("other", True)]
)
def test_after_a_conversion_only_a_configuration_other_than_the_staged_one_is_an_edit(observing, digest, is_edit):
    after = {"files": {"/config.toml": digest, "/unit": "new"}}
    assert observing(V1).is_edit(rule.Difference("settings", "log-level", "info", "warn"), after) is is_edit


@pytest.mark.parametrize("kind,staged", [("settings", None), ("jobs", "staged")])
def test_after_a_conversion_an_edit_needs_the_staged_file_and_explains_only_settings(observing, kind, staged):
    assert not observing(dict(V1, staged=staged)).is_edit(
        rule.Difference(kind, "a", "1", "2"), {"files": {"/config.toml": "other"}}
    )


def test_a_request_that_only_one_side_received_is_not_compared(observing):
    result = judged(observing, anonymous=dict(V2["anonymous"], **{"GET /metrics": rule.ALLOWED}))
    assert (result["findings"], result["not_compared"]) == (
        [],
        ["GET /metrics without credentials (not requested -> allowed)"],
    )
