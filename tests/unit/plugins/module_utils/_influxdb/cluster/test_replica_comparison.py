# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Which replica lacks a value, and in which shard. tests/integration/test_replicas.py compares real servers."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import pytest

from ansible_collections.dbfleet.upgrade.plugins.module_utils._errors import FleetError
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.cluster import replicas
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.cluster.routing import (
    Routing,
    groups_of,
    series_key,
)

SECOND = 10**9
EVEN, ODD, NOT_UTF8 = u"a", u"b", u"\ufffd"
"""Measurements. The hash of the first selects the first of two shards, and that of the last is unknown."""


def shard(shard_id, owners, group=1, start=0, end=50, truncated=None):
    """Return a shard. Its times are seconds since 1970."""
    time_format = "1970-01-01T00:00:{0:02d}Z"
    return {
        "id": shard_id,
        "group": group,
        "database": "app",
        "retention_policy": "rp",
        "start": time_format.format(start),
        "end": time_format.format(end),
        "truncated": truncated and time_format.format(truncated),
        "owners": [{"address": address, "modified": None} for address in owners],
    }


class Reader(object):
    client = None

    def __init__(self, measurement, seconds):
        self.measurement, self.times = measurement, [second * SECOND for second in seconds]

    def columns(self, _shard):
        return {self.measurement: {"v"}}

    def parts(self, selection):
        return [selection]

    def series(self, part, _columns):
        return [{"values": [[time, 1] for time in self.times if part.start <= time < part.end]}]


class Nodes(object):
    """Data nodes with one series. seconds: the times of its points, by address."""

    def __init__(self, measurement, **seconds):
        self.measurement, self.seconds = measurement, seconds

    def reader(self, address):
        return Reader(self.measurement, self.seconds[address])


def lacking(nodes, shards, period=None):
    record = replicas.compare_all(nodes, shards, lambda _seconds: None, period)
    return [difference.partition(" lacks")[0] for difference in record["differences"]]


@pytest.mark.parametrize(
    "nodes, expected",
    [
        (Nodes(EVEN, a=[1], b=[1], c=[]), []),
        (Nodes(EVEN, a=[1], b=[], c=[]), ["Shard 1 of app: b"]),
        (Nodes(ODD, a=[1], b=[], c=[]), ["Shard 2 of app: c"]),
        (Nodes(NOT_UTF8, a=[1], b=[], c=[]), ["Shard 1 of app: b", "Shard 2 of app: c"]),
    ],
)
def test_a_value_is_missed_only_in_its_own_shard(nodes, expected):
    assert lacking(nodes, [shard(1, "ab"), shard(2, "ac")]) == expected


def test_a_value_of_an_unknown_shard_is_not_missed_if_two_nodes_have_it():
    assert lacking(Nodes(NOT_UTF8, a=[1], b=[], c=[1]), [shard(1, "ab"), shard(2, "ac"), shard(3, "bc")]) == []


def test_a_node_without_a_difference_still_vouches_for_a_value_of_an_unknown_shard():
    assert lacking(Nodes(NOT_UTF8, a=[1], b=[], c=[1]), [shard(1, "ab"), shard(2, "ac")]) == []


def test_every_window_is_compared(monkeypatch):
    monkeypatch.setattr(replicas, "WINDOW", 2)
    nodes = Nodes(EVEN, a=range(1, 50), b=range(49))
    assert lacking(nodes, [shard(1, "ab")]) == ["Shard 1 of app: b", "Shard 1 of app: a"]


@pytest.mark.parametrize(
    "start, end, expected", [(0, 9, []), (9, 10, ["Shard 1 of app: b"]), (10, 99, []), (50, 99, [])]
)
def test_only_the_period_is_compared(start, end, expected):
    assert lacking(Nodes(EVEN, a=[9], b=[]), [shard(1, "ab")], (start * SECOND, end * SECOND)) == expected


def test_after_a_truncation_the_new_group_comes_first():
    shards = [shard(1, "a", truncated=20), shard(2, "a", group=2, start=20), shard(3, "a", group=3, start=50, end=59)]
    spans = Routing(shards[0], groups_of(shards)).spans(EVEN, "a")
    assert [(start // SECOND, end // SECOND, shard_id) for start, end, shard_id in spans] == [
        (0, 20, 1),
        (20, 50, 2),
        (20, 50, 1),
        (50, 50, 2),
    ]


@pytest.mark.parametrize(
    "old_owners, seconds, expected",
    [
        ("ac", {"a": [30], "b": [], "c": [30]}, []),
        ("ac", {"a": [30], "b": [], "c": []}, ["Shard 2 of app: b"]),
        ("ac", {"a": [30, 40], "b": [], "c": [30]}, ["Shard 2 of app: b"]),
        ("a", {"a": [30], "b": [], "c": [30]}, ["Shard 2 of app: b"]),
        ("ab", {"a": [30], "b": []}, ["Shard 2 of app: b"]),
    ],
)
def test_a_future_point_of_a_truncated_shard_is_not_missed_in_the_new_one(old_owners, seconds, expected):
    shards = [shard(1, old_owners, truncated=20), shard(2, "ab", group=2, start=20)]
    assert lacking(Nodes(EVEN, **seconds), shards) == expected


class WatchedOldOwner(Nodes):
    """The node c counts its connections and reads, and fails in each read if it is frozen."""

    is_frozen = False
    connections = 0
    reads = 0

    def reader(self, address):
        reader = Nodes.reader(self, address)
        if address != "c":
            return reader
        self.connections += 1
        read_series = reader.series

        def series(part, columns):
            self.reads += 1
            if self.is_frozen:
                raise FleetError("timed out")
            return read_series(part, columns)

        reader.series = series
        return reader


def compare_new_shards(nodes):
    """Compare two shards whose groups have each replaced a truncated one. Return the pairs and the comparison."""
    shards = [
        shard(1, "ac", truncated=20),
        shard(2, "abd", group=2, start=20, end=40),
        shard(3, "abd", group=3, start=40),
    ]
    pairs = [replicas.Pair(shard_id, "a", other) for shard_id in (2, 3) for other in "bd"]
    return pairs, replicas.Comparison(nodes, shards, lambda _seconds: None).run(pairs)


def test_the_owner_of_a_truncated_shard_is_read_once_per_window():
    nodes = WatchedOldOwner(EVEN, a=[30, 45], b=[], c=[30, 45], d=[])
    _pairs, comparison = compare_new_shards(nodes)
    assert comparison.lacks == {}
    assert (nodes.connections, nodes.reads) == (1, 2)


def test_a_frozen_owner_of_a_truncated_shard_is_asked_once_and_the_values_stay_missing():
    nodes = WatchedOldOwner(EVEN, a=[30, 45], b=[], c=[30, 45], d=[])
    nodes.is_frozen = True
    pairs, comparison = compare_new_shards(nodes)
    assert (sorted(comparison.lacks), comparison.unread) == (pairs, {})
    assert nodes.reads == 1


def test_a_series_key_is_escaped_and_sorted_and_has_no_empty_tags():
    assert series_key(u"c p,u=", {u"z": u"a=b", u"a b": u"1,2", u"none": u""}) == u"c\\ p\\,u=,a\\ b=1\\,2,z=a\\=b"
