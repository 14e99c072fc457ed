# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Rebalancing loses no point under concurrent changes and failures."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import calendar
import random
import time

import pytest

from ansible_collections.dbfleet.upgrade.plugins.module_utils._errors import FleetError
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.cluster.rebalance import Rebalance
from ansible_collections.dbfleet.upgrade.tests.unit.plugins.module_utils._influxdb.cluster.fake_data_nodes import Nodes

THEN, NOW = "2026-12-13T00:00:00Z", "2026-12-19T12:00:00Z"
DATA = ["data1:8088", "data2:8088", "data3:8088"]
GB = 10**9
LOST = (None, None)


class Cluster(object):
    """Meta nodes, and data nodes with points, that do what they are told as real ones do."""

    def __init__(self, data_nodes=tuple(DATA)):
        self.data_nodes = list(data_nodes)
        self.releases = {}
        self.time = self._seconds(NOW)
        self.rows = []
        self.nodes = Nodes()
        self.copied = []
        self.removed = []
        self.truncations = 0
        self.while_copying = lambda row, destination: None

    @staticmethod
    def _seconds(text):
        return float(calendar.timegm(time.strptime(text, "%Y-%m-%dT%H:%M:%SZ")))

    def shard(self, size, owners, replicas=2, **changes):
        """Add one of so many bytes. heat: until when it is hot."""
        row = {
            "id": len(self.rows) + 1,
            "group": len(self.rows) + 1,
            "database": "metrics",
            "retention_policy": "autogen",
            "replicas": replicas,
            "start": "2026-12-07T00:00:00Z",
            "end": "2026-12-14T00:00:00Z",
            "truncated": None,
            "heat": 0,
            # By owner: bytes, and when something was written last.
            "copies": {"data{0}:8088".format(number): (size, THEN) for number in owners},
        }
        self.rows.append(dict(row, **changes))
        return self.rows[-1]

    # What a meta node does.

    def require_changeable(self):
        pass

    def status(self):
        return {"raft_address": "meta1:8089", "leader": "meta1:8089", "peers": ["meta1:8089"]}

    def members(self):
        meta = {"id": 1, "kind": "meta", "address": "meta1:8091", "tcp_address": "meta1:8089"}
        data = [{"id": 2 + n, "kind": "data", "address": a, "tcp_address": a} for n, a in enumerate(self.data_nodes)]
        return [dict(one, version=self.releases.get(one["address"], "1.8.11-c1.2.0")) for one in [meta] + data]

    def shards(self):
        return [self._shown(row) for row in self.rows]

    def _shown(self, row):
        owners = [
            {
                "address": address,
                "size": size or 0,
                "modified": modified,
                "state": "hot" if self.time < row["heat"] else "cold",
                "error": "not found" if size is None else None,
            }
            for address, (size, modified) in sorted(row["copies"].items())
        ]
        return dict({name: value for name, value in row.items() if name not in ("copies", "heat")}, owners=owners)

    def copy_shard(self, number, source, destination):
        row = self.rows[number - 1]
        assert row["copies"].get(destination, LOST) == LOST, "this would replace newer points"
        assert self.time >= self._seconds(row["truncated"] or row["end"]), "points would be missing"
        row["copies"][destination] = row["copies"][source]
        self.copied.append((number, source, destination))
        self.nodes.values[destination] = self.nodes.values.get(source, ())
        self.while_copying(row, destination)

    def remove_shard(self, number, source):
        row = self.rows[number - 1]
        assert len(row["copies"]) > 1, "this was the last copy"
        del row["copies"][source]
        self.removed.append((number, source))

    def truncate_shards(self, _delay):
        self.truncations += 1
        for row in self.rows:
            if row["end"] > NOW and not row["truncated"]:
                row.update(truncated="2026-12-19T12:01:00Z", heat=self.time + 3600)

    # What a user does.

    def sleep(self, seconds):
        self.time += seconds

    def run(self, check_mode=False, tell=lambda progress: None, **options):
        usual = {
            "remove": False,
            "truncate": True,
            "delay": 60,
            "room": None,
            "copies": 2,
            "wait": 0,
            "timeout": 30,
            "port": 8091,
        }
        usual.update(compare=False, accept=[])
        params = dict(usual, meta_nodes=[{"host": "meta1", "port": None}], **options)
        return Rebalance(params, lambda target: self, tell, lambda: self.time, self.sleep, self.nodes).run(check_mode)

    def owners(self):
        return [sorted(int(address[4]) for address in row["copies"]) for row in self.rows]


@pytest.fixture
def cluster():
    return Cluster()


def test_a_shard_gets_its_replicas_on_the_emptiest_data_nodes(cluster):
    cluster.shard(5 * GB, [1, 2])
    cluster.shard(3 * GB, [1])
    cluster.shard(1 * GB, [1], replicas=3)
    told = []
    found = cluster.run(tell=told.append)
    assert cluster.owners() == [[1, 2], [1, 3], [1, 2, 3]]
    assert (found["changed"], found["left"], found["without_room"]) == (True, [], [])
    assert found["data_nodes"] == {"data1:8088": 9 * GB, "data2:8088": 6 * GB, "data3:8088": 4 * GB}
    assert (told[-1]["bytes_total"], told[-1]["shards_total"]) == (5 * GB, 3)
    assert not cluster.run()["changed"]


def test_check_mode_plans_the_same_and_changes_nothing(cluster):
    cluster.shard(3 * GB, [1])
    cluster.shard(1 * GB, [1], end="2026-12-21T00:00:00Z")
    trial = cluster.run(check_mode=True)
    assert (cluster.copied, cluster.truncations, trial["changed"], trial["truncated"]) == ([], 0, True, [2])
    assert trial["plan"] == cluster.run()["plan"]
    assert trial["plan"][0] == {
        "action": "copy",
        "shard": 1,
        "database": "metrics",
        "retention_policy": "autogen",
        "start": "2026-12-07T00:00:00Z",
        "bytes": 3 * GB,
        "source": "data1:8088",
        "destination": "data2:8088",
    }


def test_current_shards_are_closed_once_and_copied_without_waiting_for_compaction(cluster):
    cluster.shard(1 * GB, [1], end="2026-12-21T00:00:00Z")
    found = cluster.run()
    assert (found["truncated"], found["left"], cluster.owners()) == ([1], [], [[1, 2]])
    assert not cluster.run()["changed"]
    assert cluster.truncations == 1


def test_a_shard_that_is_still_written_waits(cluster):
    cluster.shard(1 * GB, [1], heat=cluster.time + 3600)["copies"][DATA[0]] = (GB, NOW)
    assert ([step["shard"] for step in cluster.run()["left"]], cluster.copied) == ([1], [])
    assert (cluster.run(wait=60)["left"], cluster.owners()) == ([], [[1, 2]])


def test_an_early_copy_that_revives_deleted_values_is_repeated_when_the_shard_is_cold(cluster):
    cluster.shard(1 * GB, [1], heat=cluster.time + 3600)
    cluster.while_copying = lambda _row, destination: cluster.nodes.values.update({destination: [1]})
    assert (len(cluster.run()["left"]), cluster.removed, len(cluster.copied)) == (1, [(1, DATA[1])], 1)
    assert (cluster.run(wait=7200)["left"], cluster.owners()) == ([], [[1, 2]])


def test_a_data_node_without_shards_takes_part_from_now_on(cluster):
    cluster.shard(1 * GB, [1, 2], end="2026-12-21T00:00:00Z")
    assert cluster.run(truncate=False)["truncated"] == []
    assert cluster.run()["truncated"] == [1]


def test_current_shards_stay_open_if_truncation_would_not_help(cluster):
    cluster.shard(1 * GB, [1, 2], end="2026-12-21T00:00:00Z")
    cluster.shard(1 * GB, [2, 3], end="2026-12-21T00:00:00Z")
    assert not cluster.run()["changed"]
    assert cluster.truncations == 0


def test_shards_are_moved_only_on_request(cluster):
    for _shard in range(9):
        cluster.shard(1 * GB, [1], replicas=1)
    assert not cluster.run()["changed"]
    found = cluster.run(remove=True)
    assert set(found["data_nodes"].values()) == {3 * GB}
    assert sorted(cluster.owners()) == [[1]] * 3 + [[2]] * 3 + [[3]] * 3
    assert not cluster.run(remove=True)["changed"]


def test_a_surplus_replica_is_removed_if_another_is_equal(cluster):
    cluster.shard(2 * GB, [1, 2, 3])
    cluster.shard(2 * GB, [1, 2, 3])["copies"].update({"data1:8088": (5, THEN), "data2:8088": (6, THEN)})
    assert cluster.run()["plan"] == []
    cluster.run(remove=True)
    assert [len(owners) for owners in cluster.owners()] == [2, 3]


def test_the_last_replica_stays_though_others_remove_shards_too(cluster):
    def remove_another(_row, _destination):
        del cluster.rows[0]["copies"]["data2:8088"]
        cluster.while_copying = lambda row, destination: None

    cluster.shard(2 * GB, [1, 2], replicas=1)
    cluster.shard(1 * GB, [1])
    cluster.while_copying = remove_another
    cluster.run(remove=True)
    assert len(cluster.rows[0]["copies"]) == 1


def test_what_is_written_during_the_copy_is_not_missing_in_it(cluster):
    """The copy is removed, and made again."""

    def write_once(row, _destination):
        row["copies"]["data1:8088"] = (row["copies"]["data1:8088"][0] + 1, NOW)
        cluster.while_copying = lambda row, destination: None

    cluster.shard(1 * GB, [1])
    cluster.while_copying = write_once
    cluster.run()
    assert cluster.removed == [(1, "data2:8088")]
    assert set(cluster.rows[0]["copies"].values()) == {(GB + 1, NOW)}


def test_a_copy_that_is_interrupted_again_and_again_ends_the_run(cluster):
    def cut_off(row, destination):
        row["copies"][destination] = (5, THEN)

    cluster.shard(1 * GB, [1])
    cluster.while_copying = cut_off
    with pytest.raises(FleetError, match="The new replica of shard 1 on data2:8088 has 5 bytes") as caught:
        cluster.run()
    assert caught.value.facts["reason"] == "copy-differs"
    assert cluster.owners() == [[1]]


def test_a_copy_that_fails_leaves_the_others_verified(cluster):
    def fail_once(row, destination):
        if row["id"] == 2:
            del row["copies"][destination]
            raise FleetError("dial tcp: connection refused", reason="server")
        row["copies"][destination] = (5, THEN)

    cluster.shard(2 * GB, [1])
    cluster.shard(1 * GB, [1])
    cluster.while_copying = fail_once
    with pytest.raises(FleetError, match="connection refused"):
        cluster.run(copies=1)
    assert cluster.removed == [(1, "data2:8088")]


def test_an_interrupted_run_is_resumed(cluster):
    for _shard in range(20):
        cluster.shard(1 * GB, [1, 2], replicas=1)
        cluster.shard(1 * GB, [1])

    def end(progress):
        if progress["shards_done"] > 3:
            raise KeyboardInterrupt

    cluster.while_copying = lambda row, destination: cluster.sleep(12)
    with pytest.raises(KeyboardInterrupt):
        cluster.run(tell=end, copies=1)
    assert 0 < len(cluster.copied) < 20
    cluster.run(remove=True)
    assert sorted({len(owners) for owners in cluster.owners()}) == [1, 2]
    assert not cluster.run(remove=True)["changed"]


@pytest.mark.parametrize("release, words", [(None, "report no version: data3"), ("1.8.10-c1.1.2", "several versions")])
def test_a_cluster_that_is_unhealthy_is_left_alone(cluster, release, words):
    cluster.shard(1 * GB, [1])
    cluster.releases["data3:8088"] = release
    with pytest.raises(FleetError, match=words) as caught:
        cluster.run()
    assert (caught.value.facts["reason"], cluster.copied) == ("cluster", [])


def test_no_data_node_gets_more_than_it_has_disk_space_for(cluster):
    for _shard in range(4):
        cluster.shard(1 * GB, [1])
    found = cluster.run(room={"data1:8088": 0, "data2:8088": 2 * GB, "data3:8088": 1 * GB})
    assert (len(found["without_room"]), len(cluster.copied)) == (1, 3)
    assert found["data_nodes"]["data3:8088"] == 1 * GB
    with pytest.raises(FleetError, match="room lacks data2:8088, data3:8088"):
        cluster.run(room={"data1:8088": 0})


def test_shards_without_a_point_are_no_work(cluster):
    cluster.shard(None, [1])
    cluster.shard(1 * GB, [1], replicas=1)
    assert (cluster.run()["plan"], cluster.run()["unread"]) == ([], [])


def test_a_data_node_that_went_down_just_now_is_noticed(cluster):
    cluster.shard(None, [2], replicas=1)
    cluster.shard(1 * GB, [1, 3])
    assert cluster.run()["unread"] == [1]


def replaced(cluster):
    """data2 has lost an old shard and a current one. Another current one has only what was written since."""
    cluster.data_nodes = DATA[:2]
    for end in ("2026-12-14T00:00:00Z", "2026-12-21T00:00:00Z", "2026-12-21T00:00:00Z"):
        cluster.shard(1 * GB, [1, 2], end=end, retention_policy=str(len(cluster.rows)))["copies"][DATA[1]] = LOST
    cluster.rows[2]["copies"][DATA[1]] = (2 * GB, THEN)
    cluster.nodes.values = {DATA[0]: [1, 2], DATA[1]: [2]}


def test_one_run_restores_a_replaced_data_node(cluster):
    replaced(cluster)
    planned = cluster.run(check_mode=True, accept=["future-points"])["plan"]
    assert sorted((step["shard"], step["action"], step["source"]) for step in planned) == [
        (1, "copy", DATA[0]),
        (2, "copy", DATA[0]),
        (3, "copy", DATA[0]),
        (3, "remove", DATA[1]),
    ]
    assert (cluster.copied, cluster.removed) == ([], [])
    assert cluster.run(compare=True, accept=["future-points"])["left"] == []
    assert [row["copies"] for row in cluster.rows] == [dict.fromkeys(DATA[:2], (GB, THEN))] * 3
    assert not cluster.run()["changed"]


def test_a_replaced_node_keeps_values_that_it_alone_has(cluster):
    replaced(cluster)
    cluster.nodes.values[DATA[1]] = [3]
    assert (refusal(cluster, accept=["future-points"]), cluster.removed) == ("replica-differs", [])


def test_the_loss_of_one_shard_does_not_undo_a_deletion_in_the_others(cluster):
    replaced(cluster)
    cluster.shard(1 * GB, [1, 2], end="2026-12-07T00:00:00Z")
    planned = cluster.run(check_mode=True, accept=["future-points"])["plan"]
    assert sorted((step["shard"], step["action"]) for step in planned) == [(1, "copy"), (2, "copy")]


def test_a_replica_that_its_owner_reports_is_not_overwritten(cluster):
    cluster.shard(1 * GB, [1, 2])["copies"][DATA[1]] = LOST
    cluster.nodes.statistics = lambda _address, _name: [{"tags": {"id": "1"}}]
    assert (refusal(cluster), cluster.copied) == ("copy-lost", [])


def test_a_lost_replica_needs_disk_space(cluster):
    cluster.shard(1 * GB, [1, 2])["copies"][DATA[1]] = LOST
    assert (cluster.run(room=dict.fromkeys(DATA, 0))["without_room"], cluster.copied) == ([1], [])


def test_a_difference_may_be_a_missed_deletion(cluster):
    cluster.shard(1 * GB, [1, 2, 3], replicas=3)
    cluster.nodes.values = {DATA[0]: [1, 2], DATA[1]: [1], DATA[2]: [1]}
    with pytest.raises(FleetError, match=r"What to do: if the values were deleted .* repeat the DELETE"):
        cluster.run(compare=True)
    assert cluster.removed == []


def test_statistics_of_data_nodes_stay_where_they_are(cluster):
    cluster.shard(1 * GB, [1], database="_internal")
    assert not cluster.run(remove=True)["changed"]


@pytest.mark.parametrize("seed", range(60))
def test_any_cluster_converges_with_all_replicas_evenly_spread(seed):
    chance = random.Random(seed)
    nodes = range(1, chance.randint(2, 6))
    cluster = Cluster(["data{0}:8088".format(number) for number in nodes])
    for _shard in range(chance.randint(1, 40)):
        owners = chance.sample(list(nodes), chance.randint(1, len(nodes)))
        cluster.shard(chance.randint(1, 9) * GB // 10, owners, replicas=chance.randint(1, 3))
    before = [next(iter(row["copies"].values())) for row in cluster.rows]
    found = cluster.run(remove=True)
    assert [len(owners) for owners in cluster.owners()] == [min(row["replicas"], len(nodes)) for row in cluster.rows]
    assert all(set(row["copies"].values()) == {copy} for row, copy in zip(cluster.rows, before))
    assert max(found["data_nodes"].values()) - min(found["data_nodes"].values()) <= 1.3 * GB
    assert not cluster.run(remove=True)["changed"]


def refusal(cluster, **options):
    with pytest.raises(FleetError) as caught:
        cluster.run(**options)
    return caught.value.facts["reason"]


def test_replicas_are_compared_although_nothing_changed(cluster):
    cluster.shard(1 * GB, [1, 2])
    cluster.nodes.values = {DATA[0]: [1, 2], DATA[1]: [1]}
    assert refusal(cluster, compare=True, accept=["verification-partial"]) == "replica-differs"
    cluster.nodes.down = [DATA[1]]
    assert refusal(cluster, compare=True) == "replica-unread"
    assert cluster.run(compare=True, accept=["verification-partial"])["comparison"]["skipped"]


@pytest.mark.parametrize("owners", [[[1, 2]], [[1]] * 4], ids=["surplus", "move"])
def test_equal_size_does_not_permit_a_removal(cluster, owners):
    for each in owners:
        cluster.shard(1 * GB, each, replicas=1, retention_policy=str(len(cluster.rows)))
    cluster.nodes.values = {DATA[0]: [1], DATA[1]: [2]}
    cluster.while_copying = lambda _row, destination: cluster.nodes.values.update({destination: [2]})
    assert (refusal(cluster, remove=True), cluster.removed) == ("replica-differs", [])


def test_a_copy_stays_if_its_source_is_lost_meanwhile(cluster):
    cluster.shard(1 * GB, [1])
    cluster.while_copying = lambda row, _destination: row["copies"].update({DATA[0]: (None, None)})
    assert (refusal(cluster), cluster.removed) == ("copy-lost", [])


def test_future_points_block_the_truncation(cluster):
    cluster.shard(1 * GB, [1], end="2026-12-21T00:00:00Z")
    cluster.nodes.values = {DATA[0]: [1]}
    assert (refusal(cluster), refusal(cluster, check_mode=True), cluster.truncations) == (
        "future-points",
        "future-points",
        0,
    )
    assert cluster.run(accept=["future-points"])["truncated"] == [1]
