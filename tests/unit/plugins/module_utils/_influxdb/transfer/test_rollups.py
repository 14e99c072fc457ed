# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import pytest

from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.transfer.rollups import Rollups
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.transfer.source import Place

MINUTE = 60 * 10**9
QUERY = "CREATE CONTINUOUS QUERY q ON db RESAMPLE FOR 1h BEGIN SELECT max(v) INTO {0} FROM m GROUP BY time(5m) END"


@pytest.mark.parametrize(
    ("into", "policy", "measurement", "minutes", "expected"),
    [
        ("out", "rp", b"out", -65, True),
        ("out", "rp", b"out", -66, False),
        ("out", "rp", b"m", 0, False),
        ("out", "year", b"out", 0, False),
        ('db.year."a \\"b"', "year", b'a "b', 0, True),
        ("other.rp.out", "rp", b"out", 0, False),
        ("year.:MEASUREMENT", "year", b"any", 0, True),
    ],
)
def test_a_query_computes_its_output_as_far_back_as_its_periods_reach(into, policy, measurement, minutes, expected):
    database = {"name": "db", "default_policy": "rp", "continuous_queries": [{"query": QUERY.format(into)}]}
    assert Rollups([database], 0).computes(Place("db", policy), measurement, minutes * MINUTE) is expected
