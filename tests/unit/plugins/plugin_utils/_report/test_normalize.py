# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Whatever is missing or of another type, the report's shape stays the same."""

from __future__ import annotations

from typing import Any

import pytest

from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._report import normalize


@pytest.mark.parametrize(
    ("reader", "value", "expected"),
    [
        (normalize.text, "", None),
        (normalize.text, 3, "3"),
        (normalize.text, True, "yes"),
        (normalize.text, ["a", None, "b"], "a; b"),
        (normalize.text, {"key": "a", "value": 1}, "key: a; value: 1"),
        (normalize.text, {}, None),
        (normalize.setting, "as it was written before", "as it was written before"),
        (normalize.setting, {"key": "[http] auth-enabled", "value": True}, "[http] auth-enabled = true"),
        (normalize.setting, {"key": "[[udp]] 1: templates", "value": ["a", 0]}, '[[udp]] 1: templates = ["a", 0]'),
        (normalize.setting, {"key": "[http] bind", "value": ""}, '[http] bind = ""'),
        (
            normalize.setting,
            {"from": "[cluster] x", "to": "[coordinator] x", "value": "30s"},
            '[cluster] x → [coordinator] x = "30s"',
        ),
        (normalize.setting, {"from": "[collectd]", "to": "[[collectd]]", "value": None}, "[collectd] → [[collectd]]"),
        (
            normalize.setting,
            {"key": "[admin] enabled", "value": True, "release": "1.3", "reason": "it is gone", "default": True},
            "[admin] enabled = true: it is gone (since 1.3; no effect)",
        ),
        (
            normalize.setting,
            {"key": "[data] y", "value": 7, "release": None, "reason": "no release reads it", "default": False},
            "[data] y = 7: no release reads it",
        ),
        (normalize.setting, {"key": "[meta] shared-secret", "value": "hunter2"}, "[meta] shared-secret = ***"),
        (
            normalize.setting,
            {"from": "[a] token", "to": "[b] token", "value": "hunter2"},
            "[a] token → [b] token = ***",
        ),
        (normalize.setting, {"other": 1}, "other: 1"),
        (normalize.changed_default, "as it was written before", "as it was written before"),
        (
            normalize.changed_default,
            {
                "key": "bind-address",
                "old": ":8088",
                "new": "127.0.0.1:8088",
                "release": "1.3",
                "consequence": "local only",
            },
            'bind-address: ":8088" → "127.0.0.1:8088" since 1.3: local only',
        ),
        (normalize.changed_default, {"key": "[data] x", "old": None, "new": 7}, "[data] x: no limit → 7"),
        (normalize.texts, None, []),
        (normalize.texts, "one", ["one"]),
        (normalize.texts, {"old": "new"}, ["old: new"]),
        (normalize.number, "0.24", 0.24),
        (normalize.number, "", None),
        (normalize.number, "None", None),
        (normalize.number, True, None),
        (normalize.number, "nan", None),
        (normalize.integer, "412", 412),
        (normalize.integer, [], None),
        (normalize.flag, "True", True),
        (normalize.flag, "False", False),
        (normalize.flag, None, False),
        (normalize.checks, True, ["verified"]),
        (normalize.checks, "true", ["verified"]),
        (normalize.checks, False, []),
        (normalize.checks, "False", []),
        (normalize.checks, ["digests compared"], ["digests compared"]),
        (
            normalize.counts,
            {"values": 3, "covered": True, "more": {"a": 1}, "none": None},
            {"values": 3, "covered": True, "more": "a: 1"},
        ),
        (normalize.counts, "no dict", {}),
    ],
)
def test_readers(reader: normalize.Reader, value: Any, expected: Any) -> None:
    assert reader(value) == expected


def test_a_record_has_every_key_and_no_other() -> None:
    read = normalize.record({"a": normalize.text, "b": normalize.number})
    assert read({"a": "x", "c": "dropped"}) == {"a": "x", "b": None}
    assert read({}) is None
    assert read("no dict") is None


def test_a_list_drops_invalid_records() -> None:
    assert normalize.rows(normalize.record({"a": normalize.text}))([{"a": "x"}, "no dict", {}]) == [{"a": "x"}]
    assert normalize.rows(normalize.text)("no list") == []
