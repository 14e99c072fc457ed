# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import pytest

from ansible_collections.dbfleet.upgrade.plugins.module_utils._version_rules.table import Table


@pytest.fixture
def table():
    return Table("product", required_fields=("one_way",))


@pytest.mark.parametrize("sequence", [list, tuple])
@pytest.mark.parametrize(
    ("at", "version", "is_reached"),
    [
        (None, (), False),
        (None, (2, 9, 9), False),
        (None, (3,), False),
        (None, (3, 0), True),
        (None, (3, 0, 0), True),
        (None, (10, 0, 0), True),
        ((3,), (3,), True),
        ((3, 0, 2), (3, 0, 1), False),
        ((3, 0, 2), (3, 0, 2), True),
    ],
)
def test_a_rule_begins_or_ends_at_its_version(table, sequence, at, version, is_reached):
    row = table.row((3, 0), one_way=False)
    assert row.begins("reason", at=at).applies_to(sequence(version)) is is_reached
    assert row.ends("reason", at=at).applies_to(sequence(version)) is not is_reached


@pytest.mark.parametrize(
    ("source", "target", "is_crossed"),
    [
        ([2, 3, 1], (3, 0), True),
        ((), [4, 0, 0], True),
        ((3, 0), (3, 1, 0), False),
        ((2, 2, 0), (2, 3, 1), False),
        ((3, 0, 0), (2, 3, 1), False),
    ],
)
def test_only_an_upgrade_crosses_a_rule(table, source, target, is_crossed):
    assert table.row((3, 0), one_way=False).begins("reason").is_crossed(source, target) is is_crossed


@pytest.mark.parametrize("fields", [{}, {"oneway": True}, {"one_way": True, "other": True}])
def test_a_row_states_exactly_the_required_fields(table, fields):
    with pytest.raises(ValueError, match="must have exactly the fields"):
        table.row((3, 0), **fields)


@pytest.mark.parametrize("series", [(2, 9), (3, 0)])
def test_rows_are_oldest_first(table, series):
    table.row((3, 0), one_way=False)
    with pytest.raises(ValueError, match="must come before"):
        table.row(series, one_way=False)


@pytest.mark.parametrize("at", [(3,), (3, 0, 1), (3, 2)])
def test_a_rule_is_in_the_row_of_its_series(table, at):
    with pytest.raises(ValueError, match="is in the row of"):
        table.row((3, 1), one_way=False).begins("reason", at=at)


def test_series_are_listed_by_field(table):
    table.row((3, 0), one_way=True)
    table.row((3, 1), one_way=False)
    assert table.series() == ((3, 0), (3, 1))
    assert table.series_with("one_way") == ((3, 0),)


@pytest.mark.parametrize(
    ("source", "target", "is_crossed"),
    [([2, 3, 1], [3, 0], True), ((2, 3), (3, 1, 2), True), ((3, 0), (3, 1), False), ((3, 1), (2, 3), False)],
)
def test_only_an_upgrade_crosses_a_series_with_a_field(table, source, target, is_crossed):
    table.row((3, 0), one_way=True)
    table.row((3, 1), one_way=False)
    assert table.is_crossed("one_way", source, target) is is_crossed
