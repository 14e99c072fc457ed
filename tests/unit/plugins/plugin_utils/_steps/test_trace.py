# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

import pytest

from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._steps.trace import masked


@pytest.mark.parametrize(
    "arguments",
    [
        {"password": 4711},
        {"passwords": {"user": "4711"}},
        {"source": {"host": "a", "shared_secret": "4711"}},
        {"overrides": {"admins": {"name": "4711"}}},
        {"argv": ["login", "4711"]},
        {"content": "-setcookie 4711"},
        {"a_new_option": {"license-key": "4711"}},
        {"url": "https://me:a/b@4711@example.org/x"},
        {"package": {"url": "https://example.org/x.deb?signature=4711"}},
        {"stats_url": "http://4711@example.org/;csv"},
    ],
)
def test_a_possible_secret_is_masked(arguments):
    assert masked(arguments).keys() == arguments.keys()
    assert "4711" not in str(masked(arguments))


def test_what_identifies_a_call_is_shown():
    arguments = {
        "state_dir": "/s",
        "nodes": [{"host": "a", "port": 1}],
        "ssl": True,
        "password": "",
        "url": "http://a:1/ping",
    }
    assert masked(arguments) == arguments
