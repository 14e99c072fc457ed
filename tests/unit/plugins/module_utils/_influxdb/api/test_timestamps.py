# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import pytest

from ansible_collections.dbfleet.upgrade.plugins.module_utils._errors import FleetError
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.api.timestamps import format_time, parse_time


@pytest.mark.parametrize(
    ("text", "nanoseconds"),
    [
        ("1970-01-01T00:00:00Z", 0),
        ("2026-11-21T06:50:00Z", 1795243800 * 10**9),
        ("2026-11-21T06:50:00.123456789Z", 1795243800123456789),
        ("2026-11-21T08:50:00+02:00", 1795243800 * 10**9),
        ("2026-11-21T01:20:00.5-05:30", 1795243800500000000),
        ("1969-12-29T00:00:00Z", -259200 * 10**9),
        ("1677-09-21T00:12:43.145224192Z", -(2**63)),
    ],
)
def test_times_are_exact(text, nanoseconds):
    assert parse_time(text) == nanoseconds
    assert parse_time(format_time(nanoseconds)) == nanoseconds


@pytest.mark.parametrize("text", ["", "now", "2026-11-21", "2026-13-21T06:50:00Z", "2026-11-21T06:50:00", u"\xe9"])
def test_invalid_times_are_refused(text):
    with pytest.raises(FleetError):
        parse_time(text)
