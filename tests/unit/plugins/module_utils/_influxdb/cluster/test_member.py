# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Membership changes, with the misleading responses that real meta nodes give."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import copy

import pytest

from ansible_collections.dbfleet.upgrade.plugins.module_utils._errors import FleetError
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.cluster.member import set_member
from ansible_collections.dbfleet.upgrade.tests.unit.plugins.module_utils._influxdb.cluster.fake_data_nodes import Nodes

META = {"id": 1, "kind": "meta", "address": "meta1:8091", "tcp_address": "meta1:8089", "version": "1.8.11-c1.2.0"}
DATA = {"id": 2, "kind": "data", "address": "data1:8088", "tcp_address": "data1:8088", "version": "1.8.11-c1.2.0"}
META["http_address"], DATA["http_address"] = "meta1:8091", "data1:8086"
HOSTS = {"meta1": ["192.0.2.1"], "data1": ["192.0.2.2"], "192.0.2.2": ["192.0.2.2"], "alias": ["192.0.2.2"]}
HOSTS["192.0.2.8"] = ["192.0.2.8"]
OWN, OTHER = {"address": "data1:8088", "error": None}, {"address": "data2:8088", "error": None}
THIRD = dict(OTHER, address="data3:8088")
WEEK = {"start": "2026-12-07T00:00:00Z", "end": "2026-12-14T00:00:00Z", "truncated": None}
SHARED = dict(WEEK, id=1, group=1, database="metrics", retention_policy="two", owners=[OWN, OTHER])
ALONE = dict(SHARED, id=2, group=2, retention_policy="one", owners=[OWN])
DOWN = FleetError("connection refused", reason="server")


class Leader(object):
    """The meta leader. does: whether it executes requests; fails: its failure response."""

    def __init__(self, members, shards=(), does=True, fails=None, late=0):
        self._members, self._shards = list(members), list(shards)
        self.does, self.fails, self.late = does, fails, late
        self.asked = []

    def require_changeable(self):
        pass

    def status(self):
        return {"raft_address": "meta1:8089", "leader": "meta1:8089", "peers": ["meta1:8089"]}

    def identify(self):
        raise DOWN

    def members(self):
        if self.asked and self.late:
            self.late -= 1
            return self.before
        return list(self._members)

    def shards(self):
        return self._shards

    def add(self, kind, address):
        self._change(("add", kind, address), self._members + [dict(DATA, kind=kind, address=address, id=9)])

    def remove(self, member, force):
        self._change(("remove", member["address"], force), [one for one in self._members if one != member])

    def _change(self, asked, members):
        self.asked.append(asked)
        self.before = list(self._members)
        if self.does:
            self._members = members
        if self.fails:
            raise self.fails


def resolve(host):
    return HOSTS.get(host, [])


def change(leader, check_mode=False, nodes=None, **params):
    """Return the module's result and the time it waited."""
    slept = []
    given = {"meta_nodes": [{"host": "meta1", "port": None}], "port": 8091, "kind": "data", "address": "data1:8088"}
    given.update({"state": "present", "force": False, "accept": []}, **params)
    found = set_member(
        given, getattr(leader, "connect", lambda target: leader), check_mode, slept.append, nodes or Nodes(), resolve
    )
    return found, len(slept)


def test_a_member_is_added_once():
    leader = Leader([META])
    found = change(leader)[0]
    assert (found["changed"], found["member"]["id"]) == (True, 9)
    assert change(leader)[0] == {"changed": False, "member": found["member"]}
    assert leader.asked == [("add", "data", "data1:8088")]


@pytest.mark.parametrize("options", [{}, {"force": True}, {"check_mode": True}])
def test_a_node_with_shards_is_not_added(options):
    leader = Leader([META])
    with pytest.raises(
        FleetError, match=r"http://data1:8086 already has 2 shards, in _internal, old.* check address and data_nodes"
    ):
        change(leader, nodes=Nodes(["old", "_internal"]), **options)
    assert leader.asked == []


def test_a_node_that_cannot_be_inspected_is_added_only_by_force():
    with pytest.raises(FleetError, match="Cannot check that data1:8088 has no shards"):
        change(Leader([META]), nodes=Nodes(down=["data1:8088"]))
    assert change(Leader([META]), nodes=Nodes(down=["data1:8088"]), force=True)[0]["changed"]
    assert "an earlier task starts it" in change(Leader([META]), True, Nodes(down=["data1:8088"]))[0]["warnings"][0]


def test_host_names_are_case_insensitive():
    assert not change(Leader([META, DATA]), address="Data1:8088")[0]["changed"]


def test_an_accepted_change_is_awaited():
    assert change(Leader([META], late=3))[1] == 3
    with pytest.raises(FleetError, match="the metadata does not show it"):
        change(Leader([META], does=False))


def test_a_failure_is_reported():
    with pytest.raises(FleetError, match="connection refused"):
        change(Leader([META], does=False, fails=DOWN))


def test_a_removal_that_failed_may_have_removed_the_member():
    assert change(Leader([META, DATA], fails=DOWN), state="absent")[0] == {
        "changed": True,
        "member": None,
        "warnings": [],
        "diff": {"before": {"data_nodes": ["data1:8088"]}, "after": {"data_nodes": []}},
    }


def test_the_last_replica_of_a_shard_keeps_a_data_node():
    leader = Leader([META, DATA], [SHARED, ALONE])
    for options in ({}, {"force": True}, {"check_mode": True}):
        with pytest.raises(FleetError, match="only readable replica of shards 2, in metrics") as caught:
            change(leader, state="absent", **options)
        assert caught.value.facts["reason"] == "last-copy"
    assert leader.asked == []
    leader = Leader([META, DATA], [SHARED, dict(ALONE, database="_internal")])
    assert change(leader, state="absent")[0]["changed"]


def test_a_member_that_is_down_goes_only_by_force():
    silent = dict(DATA, version=None)
    leader = Leader([META, silent])
    with pytest.raises(FleetError, match="set force"):
        change(leader, state="absent")
    assert change(leader, state="absent", force=True)[0]["changed"]
    assert leader.asked == [("remove", "data1:8088", True)]


class MetaNodes(Leader):
    """meta1 leads. states: of each meta node in turn, u for up, d for down, and i for isolated."""

    def __init__(self, states):
        self.states = {"meta{0}".format(number): state for number, state in enumerate(states, 1)}
        Leader.__init__(
            self,
            [dict(META, address=host + ":8091", tcp_address=host + ":8089") for host in sorted(self.states)] + [DATA],
        )

    def connect(self, target):
        node = copy.copy(self)
        node.status = lambda: self._status(target["host"])
        node.members, node.remove = self.members, self.remove
        return node

    def _leader(self):
        return self._members[0]["tcp_address"]

    def _status(self, host):
        if self.states[host] == "d":
            raise FleetError("connection refused", reason="unreachable")
        peers = sorted(name + ":8089" for name in self.states)
        return {
            "raft_address": host + ":8089",
            "leader": self._leader() if self.states[host] == "u" else None,
            "peers": peers,
        }


@pytest.mark.parametrize("check_mode", [False, True])
@pytest.mark.parametrize(
    "states, number, force, reason",
    [
        ("u", 1, False, "last-meta"),
        ("u", 1, True, "last-meta"),
        ("uu", 2, False, None),
        ("uuu", 1, False, None),
        ("uud", 2, False, "meta-majority"),
        ("uud", 1, True, "meta-majority"),
        ("uui", 2, False, "meta-majority"),
        ("uud", 3, False, "unreachable"),
        ("uud", 3, True, None),
        ("uuuud", 2, False, None),
        ("uuudd", 2, False, "meta-majority"),
    ],
)
def test_a_meta_node_is_removed_only_if_a_majority_of_the_others_responds(states, number, force, reason, check_mode):
    cluster, address, refusal = MetaNodes(states), "meta{0}:8091".format(number), None
    try:
        change(cluster, check_mode, kind="meta", address=address, state="absent", force=force)
    except FleetError as error:
        refusal = error.facts["reason"]
    assert (refusal, cluster.asked) == (reason, [] if reason or check_mode else [("remove", address, force)])


def test_a_listed_data_node_that_does_not_know_the_cluster_is_not_present():
    with pytest.raises(FleetError, match=r"server at http://data1:8086 .* check data_nodes"):
        change(Leader([META, DATA], [SHARED]), nodes=Nodes(joined=False))
    assert not change(Leader([META, DATA]), nodes=Nodes(joined=False))[0]["changed"]
    assert not change(Leader([META, DATA], [SHARED]), nodes=Nodes(down=["data1:8088"]))[0]["changed"]


def test_the_address_of_the_other_kind_of_member_is_refused():
    leader = Leader([META, DATA])
    with pytest.raises(FleetError, match="set kind to meta"):
        change(leader, state="absent", address="meta1:8091")
    assert "warnings" not in change(leader, state="absent", address="gone:8088")[0] and leader.asked == []


def test_check_mode_changes_nothing():
    for leader, state in ((Leader([META]), "present"), (Leader([META, DATA]), "absent")):
        found = change(leader, check_mode=True, state=state)[0]
        assert found.pop("diff")["after"] == {"data_nodes": ["data1:8088"] if state == "present" else []}
        assert found == {"changed": True, "member": None, "warnings": []}
        assert leader.asked == []


def lost(owner):
    return dict(owner, error="not found")


@pytest.mark.parametrize(
    "owners, nodes, options, reason",
    [
        ([OWN, lost(OTHER)], Nodes(), {"force": True}, "last-copy"),
        (
            [OWN, OTHER],
            Nodes(values={"data1:8088": [1, 2], "data2:8088": [2, 3, 4]}),
            {"force": True},
            "replica-differs",
        ),
        ([OWN, OTHER], Nodes(values={"data1:8088": [1]}), {"accept": ["replica-differs"]}, None),
        ([OWN, OTHER], Nodes(values={"data1:8088": [1], "data2:8088": [1, 2]}), {}, None),
        ([OWN, OTHER], Nodes(down=["data2:8088"]), {"accept": ["verification-partial"]}, "replica-unread"),
        ([OWN, OTHER], Nodes(down=["data1:8088"]), {"force": True}, "replica-unread"),
        ([OWN, OTHER], Nodes(down=["data1:8088"]), {"accept": ["verification-partial"]}, None),
        ([lost(OWN), OTHER], Nodes(down=["data1:8088"]), {"force": True}, None),
        ([lost(OWN), lost(OTHER)], Nodes(down=["data1:8088"]), {"force": True}, "replica-unread"),
        ([lost(OWN), lost(OTHER)], Nodes(values={"data1:8088": [1]}), {}, "replica-differs"),
        ([lost(OWN), lost(OTHER)], Nodes(), {}, None),
        ([OWN, OTHER], Nodes(queued=9), {}, "handoff-waiting"),
        ([OWN, OTHER], Nodes(deleted=["data2:8088"]), {"force": True, "accept": ["replica-differs"]}, "last-copy"),
        ([OWN, OTHER], Nodes(deleted=["data1:8088"]), {}, None),
        ([OWN, OTHER, THIRD], Nodes(deleted=["data2:8088"]), {}, None),
        (
            [OWN, OTHER, THIRD],
            Nodes(deleted=["data2:8088"], values={"data1:8088": [1], "data2:8088": [1]}),
            {},
            "replica-differs",
        ),
    ],
)
def test_removal_needs_a_complete_replica(owners, nodes, options, reason):
    leader = Leader([META, DATA], [dict(SHARED, owners=owners)])
    refusal = None
    try:
        change(leader, nodes=nodes, state="absent", **options)
    except FleetError as error:
        refusal = error.facts["reason"]
    assert (refusal, len(leader.asked)) == (reason, 0 if reason else 1)


def test_a_removal_warns_if_the_files_of_the_other_replica_cannot_be_checked():
    found = change(Leader([META, DATA], [SHARED]), nodes=Nodes(deleted=None), state="absent")[0]
    assert found["changed"] and "data2:8088 cannot be queried" in found["warnings"][0]


@pytest.mark.parametrize(
    "kind, address", [("data", "data1:8086"), ("data", "data1"), ("meta", "meta2"), ("meta", "meta2:http")]
)
def test_an_address_without_the_cluster_port_is_refused(kind, address):
    with pytest.raises(FleetError, match="correct address"):
        change(Leader([META]), True, kind=kind, address=address)


def test_check_mode_warns_of_a_joining_node_that_does_not_respond():
    assert "No data node responds" in change(Leader([META]), True, address="data1:8089")[0]["warnings"][0]
    cluster = MetaNodes("u")
    cluster._status = lambda host: MetaNodes("udu")._status(host) if host != "meta1" else MetaNodes("u")._status(host)
    assert "No meta node responds" in change(cluster, True, kind="meta", address="meta2:8091")[0]["warnings"][0]
    assert change(cluster, True, kind="meta", address="meta3:8091")[0]["warnings"] == []


def test_a_running_node_that_gossip_forgot_needs_no_force():
    nodes = Nodes(versions={"data1:8088": DATA["version"]})
    assert change(Leader([META, dict(DATA, version=None)]), nodes=nodes, state="absent")[0]["changed"]


def test_an_empty_member_list_does_not_mean_removed():
    with pytest.raises(FleetError, match="lost its quorum"):
        change(Leader([]), state="absent")


def failure_of(*arguments, **options):
    with pytest.raises(FleetError) as caught:
        change(*arguments, **options)
    return dict(caught.value.facts, msg=str(caught.value))


def calling_itself(address, meta_addresses=()):
    nodes = Nodes()
    nodes.identify = lambda _address: {"address": address, "meta_addresses": meta_addresses}
    return nodes


def test_a_member_that_does_not_name_itself_is_found_by_its_ip_address():
    leader = Leader([META, DATA])
    assert change(leader, address="alias:8088")[0] == {"changed": False, "member": DATA}
    assert failure_of(leader, address="alias:8088", state="absent")["reason"] == "address"
    assert not change(leader, address="192.0.2.2:9088", state="absent")[0]["changed"]
    assert change(leader, address="192.0.2.2:8088", state="absent")[0]["changed"]
    assert leader.asked == [("remove", "data1:8088", False)]


def test_the_response_names_a_node_that_nothing_else_identifies():
    leader = Leader([META])

    def add(_kind, _address):
        leader._members = [META, DATA]
        return DATA["address"]

    leader.add = add
    results = [change(leader, address="unresolved:8088")[0] for _run in range(2)]
    assert [(result["changed"], result["member"]) for result in results] == [(True, DATA), (False, DATA)]


@pytest.mark.parametrize("state", ["present", "absent"])
@pytest.mark.parametrize("meta_addresses", [[], ["foreign:8091"]])
def test_a_stranger_with_a_members_name_is_refused(state, meta_addresses):
    nodes = calling_itself("data1:8088", meta_addresses)
    failure = failure_of(Leader([META, DATA]), nodes=nodes, address="192.0.2.9:8088", state=state)
    assert failure["reason"] == "node-not-joined"


@pytest.mark.parametrize("address", ["data1", "data1:8086"])
def test_a_removal_with_the_wrong_port_names_the_member(address):
    with pytest.raises(FleetError, match="listed as data1:8088"):
        change(Leader([META, DATA]), address=address, state="absent")


@pytest.mark.parametrize("check_mode", [False, True])
@pytest.mark.parametrize("meta, own", [("localhost:8091", "data1:8088"), ("meta1:8091", "localhost:8088")])
def test_localhost_is_refused_only_between_machines(meta, own, check_mode):
    leader, nodes = Leader([dict(META, address=meta)]), calling_itself(own)
    assert "set hostname" in failure_of(leader, check_mode, nodes)["msg"]
    assert leader.asked == []
    beside_meta = calling_itself(own.replace("data1", "meta1"))
    assert change(leader, True, beside_meta, address="meta1:8088")[0]["warnings"] == []
    assert "set hostname" in change(leader, True, nodes, address="unresolved:8088")[0]["warnings"][0]


def test_a_request_without_a_response_is_awaited_and_counts_as_a_change():
    cut_off = FleetError("timed out", reason="unreachable", changed=True)
    assert change(Leader([META], fails=cut_off, late=3))[0]["changed"]
    assert failure_of(Leader([META], fails=cut_off, does=False))["changed"]
    assert not failure_of(Leader([META], fails=DOWN, does=False)).get("changed")


def test_a_leader_that_is_lost_after_the_request_leaves_a_change():
    class Lost(Leader):
        def status(self):
            if self.asked:
                raise DOWN
            return Leader.status(self)

    assert failure_of(Lost([META]))["changed"]


def test_a_replaced_machine_does_not_stand_for_its_replacement():
    leader = Leader([META, DATA])
    old = {"address": "192.0.2.8:8088", "nodes": calling_itself("data1:8088", ["meta1:8091"])}
    assert failure_of(leader, state="absent", **old)["reason"] == "address"
    assert "another IP address" in change(leader, **old)[0]["warnings"][0]
    old["nodes"] = calling_itself("data1:8088")
    assert not change(leader, state="absent", **old)[0]["changed"]
    assert leader.asked == []


def test_a_hostname_that_does_not_resolve_is_warned_of():
    [warning] = change(Leader([META]), True, calling_itself("typo:8088"), address="192.0.2.2:8088")[0]["warnings"]
    assert "typo:8088, which does not resolve" in warning


def test_check_mode_refuses_a_node_of_another_cluster():
    assert "foreign:8091" in failure_of(Leader([META]), True, calling_itself("data1:8088", ["foreign:8091"]))["msg"]
