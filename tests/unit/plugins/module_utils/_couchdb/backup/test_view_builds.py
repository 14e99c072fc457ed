# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The limits of the wait for a rebuilt member's views. integration/couchdb/test_rebuilt_member.py has a real indexer."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import struct

import pytest

from ansible_collections.dbfleet.upgrade.plugins.module_utils._backup.meter import Meter
from ansible_collections.dbfleet.upgrade.plugins.module_utils._couchdb.backup import view_builds
from ansible_collections.dbfleet.upgrade.plugins.module_utils._errors import FleetError

SHARD = "shards/00000000-ffffffff/orders.1"
GOAL = 10


class Member:
    """Its indexer handles one change in so many seconds, or none."""

    def __init__(self, tmpdir, seconds_per_change=None):
        self.index = tmpdir.ensure("views", "." + SHARD + "_design", "mrview", "abc.view")
        self.directories = view_builds.index_dirs([str(tmpdir)])
        self.seconds_per_change = seconds_per_change
        self.design_documents = {"_design/app": {"views": {"all": {}}}}
        self.now = 0
        self.woken_at = []
        self.purges = []

    def wait(self):
        return view_builds.ViewBuilds(self, "member", self.directories, Meter()).wait(lambda: self.now, self.sleep)

    def sleep(self, seconds):
        self.now += seconds
        if self.seconds_per_change:
            sequence = struct.pack(">B", self.now // self.seconds_per_change)
            term = b"\x83h\x02m\0\0\0\x01s" + b"h\x06w\x08mrheadera" + sequence
            self.index.write_binary(b"\1" + struct.pack(">I", 16 + len(term)) + b"\0" * 16 + term)

    # The client

    def shard_maps(self):
        return {"orders": {"00000000-ffffffff": (SHARD, ["member", "peer"])}}

    def unless_deleted(self, database, read):
        return read(database)

    def designs(self, _database):
        return self.design_documents

    def shard_last_seq(self, _node, _shard):
        return GOAL

    def node_local(self, _method, _node, _segments, body):
        self.purges += body.items()
        self.woken_at.append(self.now)

    def request(self, _method, _path):
        return {"view_index": {"signature": "abc", "update_seq": GOAL}}


def test_a_slow_build_is_awaited_while_it_makes_progress(tmpdir):
    member = Member(tmpdir, seconds_per_change=60)
    assert member.wait() == []
    assert member.now == 60 * GOAL
    assert member.woken_at == []


def test_a_build_without_progress_is_woken_and_then_named(tmpdir):
    member = Member(tmpdir)
    assert member.wait() == ["orders/_design/app"]
    assert member.now == view_builds.PATIENCE
    assert len(member.woken_at) == 2


def test_the_purge_that_wakes_a_shard_is_empty_and_valid_in_a_partitioned_database(tmpdir):
    member = Member(tmpdir)
    member.wait()
    name, revisions = member.purges[0]
    assert name.startswith("_design/")
    assert revisions == []


def test_a_design_document_that_is_deleted_meanwhile_is_not_named(tmpdir):
    member = Member(tmpdir)

    def delete(_seconds):
        member.design_documents = {}
        member.now += view_builds.PATIENCE

    member.sleep = delete
    assert member.wait() == []


def test_a_design_document_whose_index_cannot_be_queried_is_named(tmpdir):
    member = Member(tmpdir)

    def time_out(_method, _path):
        raise FleetError("It timed out", reason="server")

    member.request = time_out
    assert member.wait() == ["orders/_design/app"]


def test_the_index_directory_may_be_the_parent_of_the_data(tmpdir):
    assert view_builds.index_dirs([str(tmpdir.join(".shards"))]) == [str(tmpdir)]


class ServingMember(Member):
    """Builds a view without autoupdate, once a query reaches its shard."""

    def __init__(self, tmpdir, ids, is_partitioned):
        Member.__init__(self, tmpdir)
        self.design_documents["_design/app"]["autoupdate"] = False
        self.ids = ids
        self.is_partitioned = is_partitioned
        self.queries = set()

    def build(self):
        builds = view_builds.ViewBuilds(self, "member", self.directories, Meter())
        return builds.build(["orders/_design/app"], lambda: self.now, self.sleep)

    def database(self, _database):
        return {"props": {"partitioned": self.is_partitioned}}

    def node_local(self, _method, _node, _segments, body):
        return {"results": [{"id": name} for name in self.ids]}

    def request(self, _method, path):
        if "/_view/" in path:
            self.queries.add(path.partition("?")[0])
            self.seconds_per_change = 1
        return {"view_index": {"signature": "abc", "update_seq": 0}}  # from its own empty index


@pytest.mark.parametrize(
    ("ids", "is_partitioned", "queries"),
    [
        (["a"], False, {"/orders/_design/app/_view/all"}),
        (["_design/app", "shop:1"], True, {"/orders/_partition/shop/_design/app/_view/all"}),
        (["_design/app"], True, set()),
    ],
)
def test_a_member_that_serves_builds_what_the_indexer_has_left(tmpdir, ids, is_partitioned, queries):
    member = ServingMember(tmpdir, ids, is_partitioned)
    assert member.build() == []
    assert member.queries == queries
