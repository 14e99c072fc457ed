# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Whether a cluster works without one of its members."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import pytest

from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.cluster import survival


def meta_nodes(leaders):
    """Return the status of the voters a, b, c and so on. leaders: whom each follows; - is a node that is down."""
    peers = list("abcde"[: len(leaders)])
    return [
        {"reached": leader != "-", "leader": leader, "raft_address": name, "peers": peers}
        for name, leader in zip(peers, leaders)
    ]


@pytest.mark.parametrize(
    "leaders, without, leaves, expected",
    [
        ("aaa", "c", False, True),
        ("aaa", "a", False, True),
        ("aa-", "b", False, False),
        ("aa-", "c", False, True),
        ("aac", "b", False, False),
        ("aa", "b", False, False),
        ("aa", "b", True, True),
        ("aa-", "b", True, False),
        ("-aa", "", True, False),
    ],
)
def test_more_than_half_of_the_voters_must_follow_the_leader(leaders, without, leaves, expected):
    assert survival.has_majority(meta_nodes(leaders), "a", without, leaves) is expected


@pytest.mark.parametrize(
    "database, errors, is_last, lost",
    [
        ("app", {"a": None}, True, []),
        ("app", {"a": None, "b": None}, False, []),
        ("app", {"a": None, "b": "not found"}, True, ["b"]),
        ("app", {"a": "not found", "b": None}, False, ["a"]),
        ("app", {"a": "not found"}, True, []),
        ("app", {"a": "not found", "b": "not found"}, False, []),
        ("_internal", {"a": None, "b": "not found"}, False, []),
    ],
)
def test_a_replica_is_lost_only_if_another_is_readable(database, errors, is_last, lost):
    owners = [{"address": address, "error": error} for address, error in sorted(errors.items())]
    shards = [{"id": 7, "database": database, "owners": owners}]
    assert bool(survival.held_only_by(shards, "a")) is is_last
    assert survival.lost_replicas(shards) == {(7, address) for address in lost}
