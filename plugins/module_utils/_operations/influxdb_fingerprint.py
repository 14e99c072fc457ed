# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Takes the fingerprint of an InfluxDB 0.10 to 1.x server by query or, with baseline, compares the server with one.

Differences do not fail the call, and the comparison is complete only if not_compared is empty. A query cannot tell a
client's delete or overwrite from damage, so both are differences. Passwords and the numeric type of equal numbers are
not compared. Counting loads the server like any large query; one that exceeds a limit is split by series, then by time.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import time

from .. import _annotations as t  # noqa: F401
from .._influxdb.api.client import ARGUMENTS, connect
from .._influxdb.fingerprint.fingerprint import LEVELS, fingerprint

OPTIONS = {
    "level": {"type": "str", "choices": list(LEVELS), "default": "points"},
    "row_budget": {"type": "int", "default": 0},  # the most counts to record; 0 is no limit
    "values": {"type": "bool", "default": False},  # also compare every value, by digest
    "until": {"type": "str", "default": ""},  # RFC 3339; empty is now, or no limit with values
    "baseline": {"type": "dict"},
    "databases": {"type": "list", "elements": "str"},
    "compare_metadata": {"type": "bool", "default": True},  # false compares a cluster with the source of its data
    "samples": {"type": "int", "default": 0},  # the number of series whose first values are compared too
    "max_differences": {"type": "int", "default": 20},
}
SPEC = {"argument_spec": dict(ARGUMENTS, **OPTIONS)}


def execute(params, _check_mode):
    # type: (dict[str, t.Any], bool) -> dict[str, t.Any]
    return fingerprint(params, connect(params), time.time)
