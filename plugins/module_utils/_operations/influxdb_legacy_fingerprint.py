# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Takes the fingerprint of an InfluxDB 0.7 or 0.8 server by query or, with baseline, compares the server with one.

Differences do not fail the call, and the comparison is complete only if not_compared is empty. Unmigrated data is a
loss, and so is a client's delete. The server cannot count rows, so a lost row is one lost value in each of its columns.

Columns are discovered from one row per shard interval, so one that exists only in another shard of a split series is
not counted. A database with a slash in its name cannot be queried, and fails the call.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import time

from .. import _annotations as t  # noqa: F401
from .._influxdb.legacy.client import ARGUMENTS
from .._influxdb.legacy.connection import connect
from .._influxdb.legacy.fingerprint import LEVELS, fingerprint

OPTIONS = dict(
    ARGUMENTS,
    level={"type": "str", "choices": list(LEVELS), "default": "points"},
    bucket={"type": "str", "default": "7d"},  # at least 1h; shorter ones need more queries
    row_budget={"type": "int", "default": 0},  # the most counts to record; 0 is no limit
    values={"type": "bool", "default": False},  # also compare every value, by digest
    until={"type": "str", "default": ""},  # RFC 3339; empty is now, or no limit with values
    since={"type": "str", "default": ""},  # RFC 3339; empty includes the times before 1970
    baseline={"type": "dict"},
    max_differences={"type": "int", "default": 20},
)
SPEC = {"argument_spec": OPTIONS}  # type: dict[str, t.Any]


def execute(params, _check_mode):
    # type: (dict[str, t.Any], bool) -> dict[str, t.Any]
    return fingerprint(params, connect(params), time.time)
