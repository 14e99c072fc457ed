# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Members are added and removed, and the meta nodes tell lies about it, as genuine ones do."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import pytest

from ansible_collections.dbfleet.upgrade.plugins.module_utils._errors import FleetError
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb_cluster.member import set_member

META = {"id": 1, "kind": "meta", "address": "meta1:8091", "tcp_address": "meta1:8089", "version": "1.8.11-c1.2.0"}
DATA = {"id": 2, "kind": "data", "address": "data1:8088", "tcp_address": "data1:8088", "version": "1.8.11-c1.2.0"}
SHARED = {"database": "metrics", "owners": [{"id": 2}, {"id": 3}]}
ALONE = {"database": "metrics", "owners": [{"id": 2}]}
DOWN = FleetError("connection refused", reason="server")


class Leader(object):
    """The leader of the meta nodes. does: whether it carries out what it is asked; fails: what it answers then."""

    def __init__(self, members, shards=(), does=True, fails=None, late=0):
        self._members, self._shards = list(members), list(shards)
        self.does, self.fails, self.late = does, fails, late
        self.asked = []

    def status(self):
        return {"raft_address": "meta1:8089", "leader": "meta1:8089", "peers": ["meta1:8089"]}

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

    def leave(self):
        self._change(("leave",), [one for one in self._members if one["kind"] != "meta"])

    def _change(self, asked, members):
        self.asked.append(asked)
        self.before = list(self._members)
        if self.does:
            self._members = members
        if self.fails:
            raise self.fails


class Nodes(object):
    """Data nodes. held: the databases of their shards, or the error of the request."""

    def __init__(self, held=()):
        self.held = held

    def statistics(self, _address, _name):
        if isinstance(self.held, FleetError):
            raise self.held
        return [{"tags": {"database": name}} for name in self.held]


def change(leader, check_mode=False, nodes=None, **params):
    """What the module returns, and how long it waited."""
    slept = []
    given = {"meta_nodes": [{"host": "meta1", "port": None}], "port": 8091, "kind": "data", "address": "data1:8088"}
    given.update({"state": "present", "force": False}, **params)
    found = set_member(given, lambda target: leader, check_mode, slept.append, lambda *_: nodes or Nodes())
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
    with pytest.raises(FleetError, match="already has 2 shards, in _internal, old"):
        change(leader, nodes=Nodes(["old", "_internal"]), **options)
    assert leader.asked == []


def test_a_node_that_cannot_be_inspected_is_added_only_by_force():
    with pytest.raises(FleetError, match="Cannot check that data1:8088 has no shards"):
        change(Leader([META]), nodes=Nodes(DOWN))
    assert change(Leader([META]), nodes=Nodes(DOWN), force=True)[0]["changed"]


def test_names_of_hosts_have_no_capitals():
    assert not change(Leader([META, DATA]), address="Data1:8088")[0]["changed"]


def test_what_is_said_to_be_done_is_waited_for():
    assert change(Leader([META], late=3))[1] == 3
    with pytest.raises(FleetError, match="the cluster does not show it"):
        change(Leader([META], does=False))


def test_a_failure_is_told():
    with pytest.raises(FleetError, match="connection refused"):
        change(Leader([META], does=False, fails=DOWN))


def test_a_removal_that_failed_may_have_removed_the_member():
    assert change(Leader([META, DATA], fails=DOWN), state="absent")[0] == {"changed": True, "member": None}


def test_the_last_copy_of_a_shard_keeps_a_data_node():
    leader = Leader([META, DATA], [SHARED, ALONE])
    for options in ({}, {"force": True}, {"check_mode": True}):
        with pytest.raises(FleetError, match="only copy of 1 shards, in metrics") as caught:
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


def test_a_meta_node_leaves_by_itself_while_it_is_up():
    leader = Leader([META, DATA])
    assert change(leader, kind="meta", address="meta1:8091", state="absent")[0]["changed"]
    assert leader.asked == [("leave",)]


def test_a_meta_node_that_is_not_asked_cannot_leave():
    other = dict(META, id=3, address="meta3:8091", tcp_address="meta3:8089")
    with pytest.raises(FleetError, match="name all of them"):
        change(Leader([META, other]), kind="meta", address="meta3:8091", state="absent")


def test_check_mode_changes_nothing():
    for leader, state in ((Leader([META]), "present"), (Leader([META, DATA]), "absent")):
        assert change(leader, check_mode=True, state=state)[0] == {"changed": True, "member": None}
        assert leader.asked == []
