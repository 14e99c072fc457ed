# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Converts between RFC3339 and nanoseconds since 1970."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import datetime
import re

from ansible.module_utils.common.text.converters import to_native

from ..._errors import FleetError

BILLION = 10**9
DAY = 86400 * BILLION
LAST_TIME = 2**63 - 2
"""The latest time that a point can have."""
EPOCH = datetime.datetime(1970, 1, 1)
TIME = re.compile(r"^(\d{4}-\d\d-\d\d[Tt]\d\d:\d\d:\d\d)(?:\.(\d{1,9}))?(?:[Zz]|([+-])(\d\d):(\d\d))$")


def parse_time(text):
    # type: (str) -> int
    """Convert an RFC3339 time to nanoseconds since 1970, without rounding. Supports years before 1900."""
    try:
        date_and_time, decimals, offset_sign, offset_hours, offset_minutes = TIME.findall(text)[0]
        local_time = datetime.datetime.strptime(date_and_time.upper(), "%Y-%m-%dT%H:%M:%S")
    except (IndexError, ValueError):
        raise FleetError(
            "{0!r} is not a time".format(to_native(text)), "RFC3339, such as 2026-11-21T06:00:00Z", "correct it"
        )
    seconds = int((local_time - EPOCH).total_seconds())
    if offset_sign:
        offset = int(offset_hours) * 3600 + int(offset_minutes) * 60
        if offset_sign == "+":  # ahead of UTC
            seconds -= offset
        else:
            seconds += offset
    return seconds * BILLION + int(decimals.ljust(9, "0"))


def format_time(nanoseconds):
    # type: (int) -> str
    """Format a time as RFC3339 in UTC, omitting a zero fraction."""
    seconds, fraction = divmod(nanoseconds, BILLION)
    text = (EPOCH + datetime.timedelta(seconds=seconds)).isoformat()
    if fraction:
        text += ".{0:09d}".format(fraction).rstrip("0")
    return text + "Z"
