# -*- coding: utf-8 -*-
# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import pytest

from ansible_collections.dbfleet.upgrade.plugins.module_utils._errors import FleetError
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.schedule import timetable
from ansible_collections.dbfleet.upgrade.tests.unit.plugins.module_utils._influxdb.schedule.servers import NOON

HOUR, DAY = 3600, 86400


@pytest.mark.parametrize(
    "every,cron,seconds,expected",
    [
        ("10s", "", 25, [0, 10, 20]),
        ("1h30m", "", 2 * HOUR, [0, 5400]),
        ("1w", "", 7 * DAY, [5 * DAY + 12 * HOUR]),  # Monday
        ("", "@every 1m 30s", 100, [0, 90]),
        ("", "*/20 * * * *", HOUR - 1, [0, 1200, 2400]),
        ("", "5,50/5 0 12 * * *", HOUR, [5, 50, 55]),
        ("", "0 13-17/4 * DEC tue", 2 * DAY, [HOUR, 5 * HOUR]),
        ("", "0 0 30 * THU", 3 * DAY, []),  # the 30th is a Wednesday
        ("", "0 0 0 * * * 2027", 3 * DAY, [2 * DAY + 12 * HOUR]),
        ("", "@weekly", 7 * DAY, [4 * DAY + 12 * HOUR]),  # Sunday
    ],
)
def test_scheduled_times(every, cron, seconds, expected):
    assert [moment - NOON for moment in timetable.parse(every, cron).between(NOON, NOON + seconds)] == expected


@pytest.mark.parametrize(
    "every,cron",
    [("1mo", ""), ("", ""), ("0s", ""), ("1h x", ""), ("", "* * *"), ("", "0 0 L * *"), ("", "9-1 * * * *")],
)
def test_a_schedule_that_is_not_understood_is_an_error(every, cron):
    with pytest.raises(FleetError):
        timetable.parse(every, cron)
