# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Which changes of a node's unreplicated shards count as a loss."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import json

import pytest

from ansible_collections.dbfleet.upgrade.plugins.module_utils._couchdb.node import stalled_logins
from ansible_collections.dbfleet.upgrade.plugins.module_utils._couchdb.node.baseline import Baseline, shard_differences
from ansible_collections.dbfleet.upgrade.plugins.module_utils._errors import FleetError
from ansible_collections.dbfleet.upgrade.plugins.module_utils._http.connection import Unreachable
from ansible_collections.dbfleet.upgrade.plugins.module_utils._operations import cloudant_baseline

NAME = "couchdb@one"
SHARD = "shards/00-ff/shop.1"
COPY = {"uuid": "u", "update_seq": 10, "purge_seq": 0, "documents": 5, "security": "{}"}
MAPS = {"shop": {"00-ff": [SHARD, [NAME]]}}


class Server(object):
    """A node with one unreplicated shard."""

    def __init__(self):
        self.status = "ok"
        self.maps = MAPS
        self.map_info = {"uuid": "map", "update_seq": 1}
        self.map_changes = []
        self.info = {"uuid": "u", "update_seq": 10, "doc_count": 4, "doc_del_count": 1}
        self.queries = 0

    def up(self):
        return {"status": self.status}

    def config(self, _node, _section, _key):
        return None

    def shard_maps(self):
        return self.maps

    def node_local(self, _method, _node, path, _query=""):
        if path[0] == "_dbs":
            return {"results": self.map_changes} if len(path) > 1 else self.map_info
        if self.info is None:
            raise FleetError("missing", reason="not-found")
        self.queries += 1
        return {} if len(path) > 1 else self.info


@pytest.fixture
def server():
    return Server()


@pytest.fixture
def baseline(server, tmp_path):
    return Baseline(server, {"name": NAME, "state_dir": str(tmp_path), "views": False, "home": str(tmp_path)})


def messages(differences):
    return [difference["message"].replace(SHARD, "SHARD") for difference in differences]


@pytest.mark.parametrize(
    ("changes", "expected"),
    [
        ({}, []),
        ({"update_seq": 11, "documents": 6}, []),
        ({"uuid": "other"}, ["SHARD is a different file"]),
        ({"update_seq": 9, "documents": 4}, ["SHARD has the update sequence 9 instead of 10"]),
        ({"documents": 4}, ["SHARD has the document count 4 instead of 5"]),
        ({"documents": 4, "purge_seq": 1}, []),
        ({"documents": 3, "purge_seq": 1}, ["SHARD has the document count 3 instead of 5"]),
        ({"security": "[]"}, ["_security of SHARD changed without a client's write"]),
        ({"security": "[]", "update_seq": 11}, []),
        ({"security": None}, []),
    ],
)
def test_a_shard_may_only_advance(changes, expected):
    before = {"maps": MAPS, "shards": {SHARD: COPY}}
    now = {"maps": MAPS, "shards": {SHARD: dict(COPY, **changes)}}
    assert messages(shard_differences(before, now)) == expected


@pytest.mark.parametrize(
    ("maps", "map_uuid", "changed", "expected"),
    [
        ({}, "map", ["shop"], []),
        ({}, "map", [], ["SHARD is missing"]),
        ({}, "another", ["shop"], ["SHARD is missing"]),
        (MAPS, "map", ["shop"], ["SHARD is missing"]),
    ],
)
def test_only_a_later_entry_of_the_same_map_excuses_a_missing_shard(
    server, baseline, maps, map_uuid, changed, expected
):
    baseline.record()
    server.maps = maps
    server.info = None
    server.map_info = {"uuid": map_uuid, "update_seq": 2}
    server.map_changes = [{"id": name} for name in changed]
    assert messages(baseline.compare()["differences"]) == expected


def test_a_baseline_is_completed_once_in_maintenance_mode(server, baseline):
    assert baseline.record() == {"changed": True, "complete": False}
    server.status = "maintenance_mode"
    server.info["update_seq"] = 11
    assert baseline.record() == {"changed": True, "complete": True}
    server.info["update_seq"] = 12
    assert baseline.record() == {"changed": False, "complete": True}
    assert baseline.recorded()["shards"][SHARD]["update_seq"] == 11


def test_a_loss_never_becomes_the_baseline(server, baseline):
    baseline.record()
    server.info["update_seq"] = 9
    assert baseline.advanced(baseline.recorded()) == baseline.recorded()
    assert baseline.compare()["differences"]
    assert baseline.record() == {"changed": False, "complete": True}
    (difference,) = baseline.compare()["differences"]
    assert difference["message"] == SHARD + " has the update sequence 9 instead of 10"


@pytest.mark.parametrize(("nodes", "is_compared"), [([NAME], False), ([], False), ([NAME, "couchdb@two"], True)])
def test_only_a_node_whose_shards_all_have_replicas_needs_no_baseline(server, baseline, nodes, is_compared):
    server.maps = {"shop": {"00-ff": [SHARD, nodes]}}
    result = baseline.compare()
    assert (not result["not_compared"]) is is_compared
    assert result["replicated"] is is_compared


def test_a_shard_is_queried_again_only_if_its_file_has_changed(server, baseline, tmp_path):
    path = tmp_path / "data" / (SHARD + ".couch")
    path.parent.mkdir(parents=True)
    path.write_bytes(b"a")
    baseline.record()
    server.queries = 0
    baseline.advanced(baseline.recorded())
    assert server.queries == 0
    path.write_bytes(b"ab")
    baseline.advanced(baseline.recorded())
    assert server.queries == 2


@pytest.mark.parametrize(("samples", "text", "is_compared"), [(0, b"", True), (1, b"", False), (1, b"{", False)])
def test_views_without_all_their_samples_are_not_compared(server, tmp_path, monkeypatch, samples, text, is_compared):
    monkeypatch.setattr(
        "ansible_collections.dbfleet.upgrade.plugins.module_utils._couchdb.node.baseline.ViewSampler.remove_leftovers",
        lambda _sampler: None,
    )
    content = {"copies": {"name": NAME, "maps": MAPS, "shards": {}}, "samples": samples}
    (tmp_path / "maintenance_copies.json").write_bytes(json.dumps(content).encode())
    (tmp_path / "maintenance_views.jsonl").write_bytes(text)
    result = Baseline(server, {"name": NAME, "state_dir": str(tmp_path), "views": True}).compare()
    assert (not result["not_compared"]) is is_compared


class StallingServer(Server):
    """Lets every second request for a shard time out."""

    url = "http://127.0.0.1:5984"
    requests = 0

    def responds(self):
        return True

    def node_local(self, *arguments):
        self.requests += 1
        if self.requests % 2:
            raise Unreachable(self.url, "timed out", "CouchDB", has_timed_out=True)
        return Server.node_local(self, *arguments)


def test_the_module_repeats_a_stalled_read_of_a_shard(tmp_path, monkeypatch):
    server = StallingServer()
    monkeypatch.setattr(cloudant_baseline, "connect_locally", lambda _params: server)
    monkeypatch.setattr(stalled_logins, "PAUSE", 0)
    params = {"name": NAME, "state_dir": str(tmp_path), "views": False}
    cloudant_baseline.execute(dict(params, state="recorded"), False)
    result = cloudant_baseline.execute(dict(params, state="compared"), False)
    assert (result["differences"], result["after"]["documents"]) == ([], 5)
