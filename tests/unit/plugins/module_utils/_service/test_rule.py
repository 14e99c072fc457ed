# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The rule that compares two observations of a service."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import pytest

from ansible_collections.dbfleet.upgrade.plugins.module_utils._service import rule

PORT = "TCP port 8086"


def settings(values, defaults):
    return {"settings": values, "defaults": defaults}


def verdict(before, after, announced=(), accept=(), edited=False):
    return rule.judge(before, after, list(announced), lambda _difference: edited, accept)


def ids(result):
    return [one["id"] for one in result["findings"]]


@pytest.mark.parametrize(
    ("kind", "before", "after", "expected"),
    [
        ("listeners", "127.0.0.1", "::", "access-network"),
        ("listeners", "10.0.0.1", "10.0.0.1, 10.0.0.2", "access-network"),
        ("listeners", None, "0.0.0.0", "access-network"),
        ("listeners", None, "127.0.0.1, ::1", "service-changed"),
        ("listeners", "0.0.0.0", "127.0.0.1", "service-changed"),
        ("listeners", "::", "10.0.0.1", "service-changed"),
        ("listeners", "::", None, "service-changed"),
        ("tls", "on", "off", "access-unencrypted"),
        ("tls", "off", "on", "service-changed"),
        ("tls", "on", None, None),
        ("tls", "on", "handshake fails", "service-changed"),
        ("tls", "off", "handshake fails", None),
        ("tls", "handshake fails", "off", None),
        ("tls", rule.ALERT, "off", "access-unencrypted"),
        ("anonymous", "refused", "allowed", "access-anonymous"),
        ("anonymous", "allowed", "refused", "service-changed"),
        ("administrators", None, rule.ADMINISTRATOR, "access-administrators"),
        ("administrators", rule.ADMINISTRATOR, None, "service-changed"),
        ("answers", "3 points", "1 missing (x)", "answers-differ"),
        ("logins", None, "sha256", "logins-lost"),
        ("logins", "sha256", None, None),
        ("jobs", "runs", "fails: why", "jobs-stopped"),
        ("jobs", "runs", None, "jobs-stopped"),
        ("jobs", "fails: why", "does not parse: why", "jobs-stopped"),
        ("jobs", "fails: why", "fails: other words", None),
        ("jobs", "fails: why", "runs", None),
        ("jobs", None, "runs", "service-changed"),
    ],
)
def test_each_difference_has_the_id_that_accepts_it(kind, before, after, expected):
    sides = [{kind: {} if value is None else {PORT: value}} for value in (before, after)]
    assert ids(verdict(*sides)) == ([expected] if expected else [])
    assert verdict(*sides, accept=[expected])["objection"] == ""
    is_wider = (expected or "").startswith("access-")
    assert ids(verdict(*sides, edited=True)) == ([expected] if is_wider else [])


@pytest.mark.parametrize(
    ("name", "before", "after", "passes"),
    [
        ("[meta] auth-enabled", "true", "false", False),
        ("[http] auth-enabled", "false", "true", True),
        ("[http] shared-secret", "", "secret 1", False),
        ("hardening-enabled", "true", "false", False),
        ("[chttpd] enable_cors", "false", "true", False),
        ("[chttpd] enable_cors", "true", "false", True),
        ("[couchdb] default_security", "admin_only", "everyone", False),
        ("[http] max-row-limit", "1", "2", True),
    ],
)
def test_an_edit_does_not_excuse_a_setting_that_admits_more_clients(name, before, after, passes):
    result = verdict(settings({name: before}, {}), settings({name: after}, {}), edited=True)
    assert ids(result) == ([] if passes else ["service-changed"])


@pytest.mark.parametrize(
    ("now", "predicted", "expected"),
    [
        (settings({"a": "1"}, {"a": "1"}), settings({"a": "2"}, {"a": "2"}), ["defaults-differ"]),
        (settings({}, {"a": "1"}), settings({}, {"a": "2"}), ["defaults-differ"]),
        (settings({"a": "5"}, {"a": "1"}), settings({"a": "5"}, {"a": "2"}), []),
        (settings({"a": "5"}, {"a": "1"}), settings({"a": "1"}, {"a": "1"}), ["service-changed"]),
        (settings({"a": "5"}, {"a": "1"}), settings({}, {}), ["service-changed"]),
        (settings({"a": "false"}, {"a": "true"}), settings({}, {}), ["service-changed"]),
        (settings({"a": "1"}, {"a": "1"}), settings({"b": "2"}, {"b": "2"}), []),
        (settings({}, {}), settings({"b": "0"}, {"b": "2"}), []),
        ({"listeners": {PORT: "::"}}, {"listeners": {PORT: "127.0.0.1"}}, ["defaults-differ"]),
        ({"listeners": {PORT: "127.0.0.1"}}, {"listeners": {PORT: "::"}}, ["access-network"]),
        ({"listeners": {PORT: "::"}, "jobs": {"j": "runs"}}, {"jobs": {"j": "runs"}}, []),
    ],
)
def test_forecast(now, predicted, expected):
    assert ids(rule.forecast(now, predicted)) == expected


def test_an_announcement_covers_only_the_announced_value():
    before = settings({"a": "1"}, {"a": "1"})
    announced = rule.forecast(before, settings({"a": "2"}, {"a": "2"}))["announced"]
    result = verdict(before, settings({"a": "2"}, {}), announced)
    assert result["changes"] == [{"kind": "settings", "text": "a: 1 -> 2", "status": "announced"}]
    assert ids(verdict(before, settings({"a": "3"}, {}), announced)) == ["service-changed"]


def test_what_can_no_longer_be_observed_does_not_pass():
    before, after = {"settings": {}, "jobs": {}}, {"jobs": {}, "errors": ["the file is unreadable"]}
    result = verdict(before, after)
    assert (result["compared"], result["not_compared"]) == (["jobs"], ["settings"])
    assert "settings; the file is unreadable" in result["objection"]
    assert verdict(before, after, accept="verification-partial")["objection"] == ""


def test_an_open_port_that_no_longer_answers_a_handshake_differs():
    def side(tls):
        return {"listeners": {PORT: "::"}, "tls": {PORT: tls} if tls else {}}

    assert "TLS on TCP port 8086: on -> no response to a handshake" in verdict(side(rule.ON), side(None))["objection"]
    for before, after in ((None, rule.OFF), (rule.OFF, None), (None, rule.ON), (rule.FAILS, rule.OFF)):
        result = verdict(side(before), side(after))
        assert (result["objection"], len(result["not_checked"])) == ("", 1)
    assert verdict(side(None), side(None))["not_checked"] == []


def test_a_deferred_kind_is_not_compared_and_an_error_beside_it_still_objects():
    before = {"settings": {}, "jobs": {}}
    result = verdict(before, {"settings": {}, "deferred": True})
    assert (result["not_compared"], result["objection"]) == (["jobs"], "")
    assert ids(verdict(before, {"deferred": True, "errors": ["unreadable"]})) == ["verification-partial"]


def test_a_kind_that_the_baseline_lacks_is_not_compared():
    assert verdict({}, {"jobs": {}})["not_compared"] == ["jobs"]


def test_the_digest_of_a_secret_is_not_shown():
    difference = rule.Difference("settings", "[http] shared-secret", rule.SECRET + "1a2b", rule.SECRET + "3c4d")
    assert rule.describe(difference) == "[http] shared-secret: *** -> ***"
