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
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.api.selection import (
    Selection,
    pattern,
    within_limits,
)

VALUES = [u"".join(letters) for length in range(5) for letters in itertools.product(u"a]\xfc^", repeat=length)]
WHOLE = Selection.of((u"db", u"rp"), u"m", 0, 10**9)


def test_splits_divide_all_values_including_short_and_missing_ones():
    sample = [((u"t", value),) if value else () for value in VALUES]
    todo, leaves = [WHOLE._replace(sample=sample)], 0
    while todo:
        selection = todo.pop()
        expression = pattern([test[1:] for test in selection.tests])
        assert [tags for tags, value in zip(sample, VALUES) if re.match(expression, value)] == list(selection.sample)
        if selection.tests:
            not_empty = pattern([test[1:] for test in selection.tests], may_be_empty=False)
            assert all(bool(re.match(not_empty, one)) == bool(one and re.match(expression, one)) for one in VALUES)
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


@pytest.mark.parametrize(
    ("is_current", "expected"),
    [
        (True, u'time >= 0 AND time <= 999999999 AND "t"::tag=~ /(?s)^.{0}[a]/'),
        (False, u'time >= 0u AND time < 1000000u AND "t"=~ /(?s)^.{0}[a]/'),
    ],
)
def test_a_statement_uses_nanoseconds_and_casts_only_if_the_server_has_them(is_current, expected):
    whole = Selection.of((u"db", u"rp"), u"m", 0, 10**9, is_current)
    part = whole.by_series([((u"t", u"a"),), ()])[0]
    assert part.select(u"*") == u'SELECT * FROM "db"."rp"."m" WHERE ' + expected


class Server(object):
    """Has two series, and rejects a query for both."""

    def __init__(self, version, error):
        self.version, self.error = version, error

    def ping(self):
        return {"version": self.version}

    def stream(self, _text, _database):
        return [{"_key": u"m,t=a"}, {"key": u"m"}]

    def read(self, part):
        if not part.tests:
            raise QueryFailed(self.error)
        return part.condition(u"WHERE")


@pytest.mark.parametrize(
    ("version", "tag", "others"),
    [
        ("0.13.0", u'"t"', u'"t"=~ /(?s)^(?:.{0,0}$|.{0}[^a])/'),
        ("1.0.0", u'"t"::tag', u"""("t"::tag=~ /(?s)^.{0}[^a]/ OR "t"::tag = '')"""),
    ],
)
def test_a_rejected_selection_is_read_in_parts_that_cover_it(version, tag, others):
    server = Server(version, "max-select-series limit exceeded")
    assert list(within_limits(server, WHOLE._replace(casts=False), server.read)) == [
        u" WHERE " + tag + u"=~ /(?s)^.{0}[a]/",
        u" WHERE " + others,
    ]


def test_a_failure_that_is_no_limit_is_raised():
    server = Server("1.8.10", "engine is closed")
    with pytest.raises(QueryFailed, match="engine is closed"):
        list(within_limits(server, WHOLE, server.read))
