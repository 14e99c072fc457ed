# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import os

import pytest

from ansible_collections.dbfleet.upgrade.plugins.module_utils._errors import FleetError
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.formats import meta_file
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.transfer.extents import HOUR, extent
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.transfer.out_of_range import may_be_between
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.transfer.source import Place, Source

DAY = 24 * HOUR
PLACE = Place("db", "rp")


class KnownTimes(object):
    """A scanner with given results, by shard id."""

    def __init__(self, times):
        self._times = times

    def times(self, _dirs, _path, shard):
        return self._times.get(shard.id, [])


@pytest.fixture
def make_source(tmpdir, monkeypatch):
    """A function of {shard id: (first day, day after the last)}. Each shard has one TSM file."""

    def make(shards, **options):
        groups = []
        for shard_id, (start, end) in sorted(shards.items()):
            groups.append({"start_ns": start * DAY, "end_ns": end * DAY, "deleted_ns": None, "shards": [shard_id]})
            tmpdir.join("data", "db", "rp", str(shard_id), "1.tsm").write("x", ensure=True)
        groups.append({"start_ns": 90 * DAY, "end_ns": 91 * DAY, "deleted_ns": 1, "shards": [90]})
        policy = {"name": "rp", "shard_group_duration_ns": DAY, "shard_groups": groups}
        databases = [{"name": name, "retention_policies": [policy]} for name in ("_internal", "db")]
        monkeypatch.setattr(meta_file, "load", lambda _path: {"databases": databases})
        params = {"start": None, "end": None, "databases": None, "retention_policy": None}
        for name in ("meta", "data", "wal"):
            params[name + "_dir"] = str(tmpdir.ensure(name, dir=True))
        return Source(dict(params, **options))

    return make


def in_days(spans):
    return [(span.first // DAY, (span.last + 1) // DAY, span.ids) for span in spans]


@pytest.mark.parametrize(
    ("shards", "expected"),
    [
        ({1: (5, 6), 2: (0, 1)}, [(5, 6, [1]), (0, 1, [2])]),
        ({1: (0, 1), 2: (1, 2)}, [(0, 1, [1]), (1, 2, [2])]),
        ({1: (2, 3), 2: (0, 7)}, [(2, 3, [1, 2]), (0, 2, [2]), (3, 7, [2])]),
    ],
)
def test_spans_follow_the_shard_ids_and_are_cut_where_shards_overlap(make_source, shards, expected):
    assert in_days(make_source(shards).spans) == expected


def test_the_key_of_a_span_stays_as_state_directories_have_it(make_source):
    span = make_source({1: (0, 1)}).spans[0]
    assert (span.name, span.key) == ("db/rp/1", "f3feed576af763059be4b5dd01c3afb5")


def test_a_shard_group_whose_start_has_overflowed_begins_at_the_earliest_time():
    assert extent(2**62, -(2**62), 1) == (-(2**63) + 2, -(2**62) - 1, 1)


def test_only_a_shard_that_is_selected_in_full_is_cold(make_source):
    source = make_source({1: (0, 1), 2: (1, 2), 3: (2, 3)}, start="1970-01-02T12:00:00Z")
    assert [(span.ids, source.is_cold(span)) for span in source.spans] == [([2], False), ([3], True)]


@pytest.mark.parametrize("path", ["wal/db/rp/1/_1.wal", "data/db/rp/1/1.tombstone"])
def test_a_shard_with_a_wal_or_a_tombstone_is_not_cold(make_source, tmpdir, path):
    tmpdir.join(path).write("x", ensure=True)
    source = make_source({1: (0, 1)})
    assert not source.is_cold(source.spans[0])


def test_overlapping_shards_are_not_cold(make_source):
    source = make_source({1: (2, 3), 2: (0, 7)})
    assert not any(source.is_cold(span) for span in source.spans)


@pytest.mark.parametrize(
    ("day", "with_their_shard", "expected"),
    [
        (2, False, [(2, 3, [2, 1]), (0, 1, [2])]),
        (5, False, [(2, 3, [1]), (0, 1, [2]), (5, 6, [2])]),
        (5, True, [(0, 6, [1, 2])]),
    ],
)
def test_a_value_outside_its_shard_gets_a_span(make_source, day, with_their_shard, expected):
    source = make_source({1: (2, 3), 2: (0, 1)})
    source.include_out_of_range(KnownTimes({2: [day * DAY + HOUR]}), with_their_shard)
    assert in_days(source.spans) == expected
    assert not any(source.is_cold(span) for span in source.spans if 2 in span.ids)


def test_gaps_are_the_times_that_only_the_target_covers(make_source):
    source = make_source({1: (2, 3)})
    assert in_days(source.gaps(PLACE, [extent(0, 7 * DAY, 1)])) == [(0, 2, []), (3, 7, [])]


@pytest.mark.parametrize(
    ("options", "message"),
    [
        ({"start": "1971-01-01T00:00:00Z", "end": "1970-01-01T00:00:00Z"}, "start is later than end"),
        ({"databases": ["_internal"]}, "has none of the databases.*one of db"),
        ({"retention_policy": "other"}, "has none of the databases"),
        ({"data_dir": os.devnull}, "None of the server's shards"),
        ({"wal_dir": os.devnull}, "is not a directory"),
    ],
)
def test_wrong_options_do_not_pass_for_a_server_without_data(make_source, options, message):
    with pytest.raises(FleetError, match=message):
        make_source({1: (0, 1)}, **options)


@pytest.mark.parametrize(
    ("first", "last", "expected"),
    [(0, 9, False), (0, 10, True), (12, 15, True), (20, 20, True), (21, HOUR, False), (HOUR + 6, DAY, False)],
)
def test_any_time_between_two_of_the_same_hour_may_have_a_value(first, last, expected):
    assert may_be_between([10, 20, HOUR + 5], first, last) is expected
