# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Copying and truncating shards, and removing replicas."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import copy

import pytest

from ansible_collections.dbfleet.upgrade.plugins.module_utils._errors import FleetError
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.cluster.shard import set_copy
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.cluster.truncation import truncate
from ansible_collections.dbfleet.upgrade.tests.unit.plugins.module_utils._influxdb.cluster.fake_data_nodes import Nodes

NOW = "2026-12-19T12:00:00Z"


def owner(name, size=160, state="cold", error=None):
    return {"address": name + ":8088", "size": size, "state": state, "modified": "2026-12-13T00:00:00Z", "error": error}


def shard(*owners, **changes):
    usual = {"id": 7, "database": "metrics", "end": "2026-12-14T00:00:00Z", "truncated": None, "owners": list(owners)}
    return dict(usual, group=1, retention_policy="autogen", start="2026-12-07T00:00:00Z", **changes)


class Leader(object):
    """A meta leader that executes requests. size: that of a new replica, None for that of its source."""

    def __init__(self, *shards, **options):
        self._shards = list(shards)
        self.size = options.get("size")
        self.lazy = options.get("lazy", False)
        self.asked = []

    def members(self):
        return []

    def require_changeable(self):
        pass

    def status(self):
        return {"raft_address": "meta1:8089", "leader": "meta1:8089", "peers": ["meta1:8089"]}

    def shards(self):
        return copy.deepcopy(self._shards)

    def copy_shard(self, number, source, destination):
        self.asked.append((number, source, destination))
        [found] = [one for one in self._shards[0]["owners"] if one["address"] == source]
        self._shards[0]["owners"].append(dict(found, address=destination, size=self.size or found["size"]))

    def remove_shard(self, number, source):
        self.asked.append((number, source))
        self._shards[0]["owners"] = [one for one in self._shards[0]["owners"] if one["address"] != source]

    def truncate_shards(self, delay):
        self.asked.append(delay)
        for one in self._shards:
            one["truncated"] = None if self.lazy else NOW


def change(leader, check_mode=False, nodes=None, **params):
    usual = {"meta_nodes": [{"host": "meta1", "port": None}], "port": 8091, "shard": 7, "address": "data3:8088"}
    usual.update({"state": "present", "source": None, "accept": []}, **params)
    return set_copy(usual, lambda target: leader, check_mode, NOW, nodes or Nodes(), lambda host: [])


def refused(reason, leader, **params):
    with pytest.raises(FleetError) as caught:
        change(leader, **params)
    assert caught.value.facts["reason"] == reason


def test_a_shard_is_copied_once_from_its_largest_copy():
    leader = Leader(shard(owner("data1", 150), owner("data2")))
    assert change(leader)["changed"]
    assert not change(leader)["changed"]
    assert leader.asked == [(7, "data2:8088", "data3:8088")]


def test_a_source_that_is_named_is_taken():
    leader = Leader(shard(owner("data1", 150), owner("data2")))
    change(leader, source="data1:8088")
    assert leader.asked == [(7, "data1:8088", "data3:8088")]


def test_an_owner_is_never_copied_onto():
    leader = Leader(shard(owner("data1"), owner("data3", 9)))
    assert not change(leader, source="data1:8088")["changed"]
    assert leader.asked == []


@pytest.mark.parametrize(
    "reason, owners, params",
    [
        ("shard-hot", [owner("data1", state="hot")], {}),
        ("no-source", [owner("data1", error="not found", state=None)], {}),
        ("no-source", [], {}),
        ("no-source", [owner("data1")], {"source": "data2:8088"}),
        ("no-shard", [owner("data1")], {"shard": 8}),
        ("last-copy", [owner("data3")], {"state": "absent"}),
        ("last-copy", [owner("data1", error="not found"), owner("data3")], {"state": "absent"}),
        (
            "replica-differs",
            [owner("data1"), owner("data3")],
            {"state": "absent", "nodes": Nodes(values={"data3:8088": [1]})},
        ),
    ],
)
def test_unsafe_operations_are_refused_before_any_change(reason, owners, params):
    leader = Leader(shard(*owners))
    refused(reason, leader, **params)
    refused(reason, leader, check_mode=True, **params)
    assert leader.asked == []


def test_a_new_replica_of_the_wrong_size_is_removed():
    leader = Leader(shard(owner("data1")), size=1014)
    refused("copy-differs", leader)
    assert leader.asked == [(7, "data1:8088", "data3:8088"), (7, "data3:8088")]


def test_a_copy_is_removed_while_there_is_another():
    leader = Leader(shard(owner("data1"), owner("data3")))
    assert change(leader, state="absent")["changed"]
    assert not change(leader, state="absent")["changed"]
    assert leader.asked == [(7, "data3:8088")]


def test_check_mode_changes_nothing():
    leader = Leader(shard(owner("data1"), owner("data2")))
    assert change(leader, check_mode=True)["changed"]
    assert change(leader, check_mode=True, address="data2:8088", state="absent")["changed"]
    assert leader.asked == []


def close(leader, check_mode=False):
    params = {"meta_nodes": [{"host": "meta1", "port": None}], "port": 8091, "delay": 60, "accept": []}
    return truncate(params, lambda target: leader, check_mode, NOW, Nodes())


def test_current_shards_are_closed_once():
    leader = Leader(
        shard(), shard(id=8, end="2026-12-21T00:00:00Z"), shard(id=9, end="2026-12-21T00:00:00Z", truncated=NOW)
    )
    assert close(leader, check_mode=True) == {"changed": True, "shards": [8]}
    assert leader.asked == []
    assert close(leader) == {"changed": True, "shards": [8]}
    assert close(leader) == {"changed": False, "shards": []}
    assert leader.asked == [60]


def test_shards_that_stay_open_are_reported():
    with pytest.raises(FleetError, match="Shards 8 were not truncated"):
        close(Leader(shard(id=8, end="2026-12-21T00:00:00Z"), lazy=True))


def test_without_a_reported_state_a_copy_is_verified_by_its_values():
    refused("shard-hot", Leader(shard(owner("data1", state=None), end="2026-12-21T00:00:00Z")))
    leader = Leader(shard(owner("data1", state=None)), size=1)
    refused("copy-differs", leader, nodes=Nodes(values={"data1:8088": [1, 2], "data3:8088": [1]}))
    assert change(leader, nodes=Nodes(values={"data1:8088": [1], "data3:8088": [1]}))["changed"]


def test_a_removal_that_did_nothing_fails():
    leader = Leader(shard(owner("data1"), owner("data3")))
    leader.remove_shard = lambda number, source: None
    refused("server", leader, state="absent")


def test_a_lost_replica_is_restored_only_if_its_owner_confirms_the_loss():
    leader = Leader(shard(owner("data1"), owner("data3", error="not found")))
    assert not change(leader, nodes=Nodes(["metrics"]))["changed"]
    refused("unreachable", leader, nodes=Nodes(down=["data3:8088"]))
    assert change(leader, check_mode=True)["changed"]


@pytest.mark.parametrize("owners", [[owner("data3")], [owner("data1", error="not found"), owner("data3", 9)], []])
def test_a_new_replica_stays_if_its_source_is_gone(owners):
    leader = Leader(shard(owner("data1")))
    leader.copy_shard = lambda *_arguments: leader._shards[0].update(owners=owners)
    refused("copy-differs", leader)
    assert leader.asked == []


def test_a_new_replica_stays_if_it_cannot_be_compared():
    leader = Leader(shard(owner("data1", state=None)))
    refused("copy-differs", leader, nodes=Nodes(down=["data1:8088"]))
    assert leader.asked == [(7, "data1:8088", "data3:8088")]
