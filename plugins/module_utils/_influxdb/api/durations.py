# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The units of durations from InfluxDB 0.9 on. Each parser has its own syntax, which allows only some of them."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

SECONDS = {u"s": 1, u"m": 60, u"h": 3600, u"d": 86400, u"w": 604800}

# InfluxQL writes microseconds without the s, and Go with it.
NANOSECONDS = {u"ns": 1, u"u": 10**3, u"us": 10**3, u"\u00b5": 10**3, u"\u00b5s": 10**3, u"ms": 10**6}
NANOSECONDS.update((unit, seconds * 10**9) for unit, seconds in SECONDS.items())
