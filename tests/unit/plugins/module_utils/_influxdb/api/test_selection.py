# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The pattern that the server gets selects exactly the series that a split means."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import itertools
import re

import pytest

from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.api.query import QueryFailed
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.api.selection import Selection, pattern

VALUES = [u"".join(letters) for length in range(5) for letters in itertools.product(u"a]\xfc^", repeat=length)]
WHOLE = Selection.of((u"db", u"rp"), u"m", 0, 10**9)


def test_splits_divide_all_values_including_short_and_missing_ones():
    sample = [((u"t", value),) if value else () for value in VALUES]
    todo, leaves = [WHOLE._replace(sample=sample)], 0
    while todo:
        selection = todo.pop()
        expression = pattern([test[1:] for test in selection.tests])
        assert [tags for tags, value in zip(sample, VALUES) if re.match(expression, value)] == list(selection.sample)
        parts = selection.by_series(selection.sample)
        todo, leaves = todo + parts, leaves + (not parts)
    assert leaves == len(VALUES)


@pytest.mark.parametrize(
    ("error", "series", "expected"),
    [
        ("max-select-series limit exceeded", [u"m,t=a", u"m"], [(1, 10**9)] * 2),
        ("max-select-series limit exceeded", [u"m,t=a"], []),
        ("max-select-point limit exceeed", [u"m,t=a"], [(0, 10**9 // 2)] * 2),
        ("max-concurrent-queries limit exceeded", [u"m,t=a", u"m"], []),
        ("engine is closed", [u"m,t=a", u"m"], []),
    ],
)
def test_a_limit_splits_by_series_and_then_by_time(error, series, expected):
    parts = WHOLE.smaller(QueryFailed(error), lambda _selection: series)
    assert [(len(part.tests), part.end - part.start) for part in parts] == expected
