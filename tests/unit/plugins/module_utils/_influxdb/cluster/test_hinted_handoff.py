# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Reading hinted handoff queues from the data nodes' statistics."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import pytest

from ansible_collections.dbfleet.upgrade.plugins.module_utils._errors import FleetError
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.cluster.hinted_handoff import (
    read_hinted_handoff,
)

ADDRESSES = [{"host": "data1", "port": None}, {"host": "data2", "port": 9086}]


class DataNode(object):
    """Returns one data node response per poll, and repeats the last."""

    url = "http://data1:8086"

    def __init__(self, *looks):
        self.looks = list(looks)

    def query(self, text):
        assert text == "SHOW STATS FOR 'write'; SHOW STATS FOR 'hh_processor'; SHOW DIAGNOSTICS"
        return self.looks.pop(0) if len(self.looks) > 1 else self.looks[0]


def stats(points, **queues):
    """The rows of a data node that put so many points aside, with queues by node and shard: n5s1=160."""
    rows = [{"_name": "write", "_tags": None, "pointReqHH": points, "pointReq": 7}]
    for name, size in sorted(queues.items()):
        node, shard = name[1:].split("s")
        rows.append({"_name": "hh_processor", "_tags": {"node": node, "shardID": shard}, "queueBytes": size})
    return rows


def read(first, second, **params):
    """Return the module's result and the time it slept."""
    slept = []
    clients = {"data1": first, "data2": second}
    asked = dict({"data_nodes": ADDRESSES, "port": 8086, "node_id": None, "looks": 3, "interval": 10.0}, **params)
    found = read_hinted_handoff(asked, lambda target: clients[target["host"]], slept.append)
    return found, slept


def test_drained_needs_three_empty_polls():
    found, slept = read(DataNode(stats(4)), DataNode(stats(0, n4s1=0)))
    assert found == {
        "drained": True,
        "bytes": 0,
        "data_nodes": [
            {"host": "data1", "port": 8086, "queues": {}, "enabled": None},
            {"host": "data2", "port": 9086, "queues": {"4": 0}, "enabled": None},
        ],
    }
    assert slept == [10.0, 10.0]


def test_a_queued_write_ends_the_polling():
    found, slept = read(DataNode(stats(4, n5s1=160, n5s2=20, n6s2=1)), DataNode(stats(0)))
    assert (found["drained"], found["bytes"], slept) == (False, 181, [])
    assert found["data_nodes"][0]["queues"] == {"5": 180, "6": 1}


def test_a_queue_in_a_later_poll_counts():
    found, slept = read(DataNode(stats(4)), DataNode(stats(0), stats(0), stats(0, n4s9=8)))
    assert (found["drained"], len(slept)) == (False, 2)


def test_points_queued_between_polls_count():
    assert not read(DataNode(stats(4), stats(5)), DataNode(stats(0)))[0]["drained"]


def test_a_data_node_that_was_restarted_resets_its_counter():
    assert read(DataNode(stats(4), stats(0)), DataNode(stats(0)))[0]["drained"]


def test_only_the_queue_for_the_node_in_question_counts():
    assert read(DataNode(stats(4, n6s2=9)), DataNode(stats(0)), node_id=5)[0]["drained"]
    assert not read(DataNode(stats(4, n5s2=9)), DataNode(stats(0)), node_id=5)[0]["drained"]


@pytest.mark.parametrize("own_points", [0, 1])
def test_steady_writes_for_another_slow_node_do_not_count(own_points):
    later = stats(9, n5s1=0)
    later[1]["writeShardReqPoints"] = own_points
    first = stats(4, n5s1=0, n6s2=9)
    first[1]["writeShardReqPoints"] = 0
    sender = DataNode(first, later + stats(9, n6s2=20)[1:])
    assert read(sender, DataNode(stats(0)), node_id=5)[0]["drained"] == (own_points == 0)


def test_a_server_without_a_cluster_is_no_data_node():
    alone = [{"_name": "write", "_tags": None, "pointReq": 7}]
    with pytest.raises(FleetError, match="Expected: a data node of InfluxDB Enterprise"):
        read(DataNode(alone), DataNode(alone))


def test_an_empty_node_list_is_refused():
    with pytest.raises(FleetError, match="data_nodes is empty"):
        read(None, None, data_nodes=[])


@pytest.mark.parametrize("depth", [0, 3])
def test_enterprise_1_2_reports_only_the_queue_depth(depth):
    rows = stats(4) + [{"_name": "hh_processor", "_tags": None, "queueDepth": depth}]
    assert read(DataNode(rows), DataNode(stats(0)), node_id=5)[0]["drained"] == (depth == 0)


def test_disabled_handoff_is_reported():
    off, other = ([{"_name": name, "_tags": None, "enabled": False}] for name in ("config-hh", "config-ae"))
    found = read(DataNode(stats(0) + off), DataNode(stats(0) + other))[0]
    assert [node["enabled"] for node in found["data_nodes"]] == [False, None]


def test_a_queue_without_its_counter_is_not_drained_while_points_are_queued():
    looks = [stats(4, n5s1=0, n6s2=9), stats(9, n5s1=0, n6s2=9)]
    for row in looks[0] + looks[1]:
        row.pop("writeShardReqPoints", None)
    assert not read(DataNode(*looks), DataNode(stats(0)), node_id=5)[0]["drained"]


@pytest.mark.parametrize("own_points", [0, 1])
@pytest.mark.parametrize("look_with_other_queue", [0, 1])
def test_another_queue_may_appear_or_vanish_between_looks(look_with_other_queue, own_points):
    looks = [stats(40, n5s1=0), stats(90, n5s1=0)]
    looks[0][1]["writeShardReqPoints"] = 0
    looks[1][1]["writeShardReqPoints"] = own_points
    looks[look_with_other_queue] += stats(0, n6s2=9)[1:]
    assert read(DataNode(*looks), DataNode(stats(0)), node_id=5)[0]["drained"] == (own_points == 0)


def test_points_that_were_queued_since_a_restart_count():
    assert not read(DataNode(stats(90), stats(5)), DataNode(stats(0)))[0]["drained"]
