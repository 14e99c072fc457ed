# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import json

import pytest

from ansible_collections.dbfleet.upgrade.plugins.module_utils._couchdb.api.transport import Transport
from ansible_collections.dbfleet.upgrade.plugins.module_utils._couchdb.compare.view_samples import ViewSampler
from ansible_collections.dbfleet.upgrade.plugins.module_utils._errors import FleetError
from ansible_collections.dbfleet.upgrade.plugins.module_utils._http.connection import Unreachable
from ansible_collections.dbfleet.upgrade.tests.unit.plugins.module_utils._couchdb.api.scripted import Scripted, failing

SCRATCH = "/_node/n/dbfleet_view_check_"
NAME = "db/_design/app/_view/v"
ROWS = {"rows": [{"id": "a", "key": 1, "value": 1}, {"id": "a", "key": 2, "value": 1}]}
OTHER_ROWS = {"rows": [{"id": "a", "key": 1, "value": 1}, {"id": "a", "key": 3, "value": 1}]}


class Node(object):
    """A node with one view, in a database of one shard."""

    def __init__(self, before=None, after=None, ids=("a", "_design/app"), **view):
        self.server = Scripted("old")
        self.server.db.put("_design/app", "1-a", views={"v": dict({"map": "m"}, **view)})
        self.server.on("GET /_node/n/_all_dbs", ["shard", "dbfleet_view_check_left"])
        self.server.on("GET /_node/n/shard/_all_docs", {"rows": [{"id": name} for name in ids]})
        self.server.on("GET /_node/n/shard/_design", failing(500, "crash"))
        self.server.on(
            "GET /_node/n/shard/a$", {"_id": "a", "_attachments": {"f": {"content_type": "t", "stub": True}}}
        )
        self.server.on("GET " + SCRATCH + "before", before or ROWS)
        self.server.on("GET " + SCRATCH + "after", after or ROWS)
        self.sampler = ViewSampler(self.server.client(), "n", {"db": ["shard"]})
        self.samples = json.loads(json.dumps(list(self.sampler.record())))

    def compare(self):
        return self.sampler.compare(self.samples)


def test_a_sample_holds_documents_that_another_database_accepts():
    node = Node()
    [sample] = node.samples
    assert sorted(sample) == ["definition", "documents", "key", "places", "results"]
    assert sample["places"] == [["db", "_design/app"]]
    assert sample["documents"] == [{"_id": "a", "_attachments": {"f": {"content_type": "t", "data": ""}}}]
    assert len(node.server.bodies("DELETE " + SCRATCH)) == len(node.server.bodies("DELETE")) == 2


@pytest.mark.parametrize(
    ("options", "count", "difference", "note"),
    [
        ({"after": {"rows": ROWS["rows"][::-1]}}, 1, None, None),
        ({"after": OTHER_ROWS}, 1, "emits different keys or values", None),
        ({"after": OTHER_ROWS, "map": "Math.random()"}, 1, None, None),
        ({"after": {"rows": []}}, 1, "has a row count of 0 instead of 2 for the sample", None),
        ({"after": failing(500, "crash")}, 1, "fails: crash, because", None),
        ({"before": failing(500, "crash")}, 0, None, "already failed before the upgrade: crash, because"),
        ({"ids": ()}, 0, None, "was only compiled: no document was found to test it with"),
        ({"ids": (), "after": failing(500, "crash")}, 1, "fails: crash, because", None),
    ],
)
def test_each_view_is_compared_or_noted(options, count, difference, note):
    compared, differences, notes = Node(**options).compare()
    assert compared == count
    assert differences == [NAME + " " + text for text in [difference] if text]
    assert notes == [NAME + " " + text for text in [note] if text]


def test_a_reduce_function_that_throws():
    node = Node(reduce="r")
    node.server.on("GET .*group=true", {"rows": [{"key": 1, "value": None}]})
    assert node.compare() == (1, [NAME + " reduces differently"], [])


def test_an_edit_excuses_a_difference_only_if_it_can_be_read():
    node = Node(after=OTHER_ROWS)
    node.server.db.put("_design/app", "2-b", views={"v": {"map": "other"}})
    assert node.compare() == (0, [], ["db/_design/app was edited or deleted during the upgrade and was not compared"])
    node.server.on("GET /db/_all_docs", failing(500, "nodedown"))
    assert node.compare() == (1, [NAME + " emits different keys or values"], [])


def test_a_lost_connection_is_no_result_of_a_view():
    with pytest.raises(FleetError, match="no route"):
        Node(before=FleetError("no route", reason="unreachable"))


def test_a_view_that_hangs_is_named_and_not_taken_for_a_dead_server(monkeypatch):
    def time_out(*_arguments):
        raise Unreachable("http://db:5984", "timed out", "CouchDB", has_timed_out=True)

    monkeypatch.setattr(Transport, "_send", time_out)
    params = {"host": "db", "port": 5984, "ssl": False, "ca_path": None, "username": "", "timeout": 30}
    transport = Transport(params, stdlib=True)
    with pytest.raises(FleetError, match="does not respond"):
        transport.request("GET", "http://db:5984/db")
    monkeypatch.setattr(ViewSampler, "_query", lambda *_arguments: transport.request("GET", "http://db:5984/" + NAME))
    with pytest.raises(FleetError, match="A view of db/_design/app timed out"):
        Node()
