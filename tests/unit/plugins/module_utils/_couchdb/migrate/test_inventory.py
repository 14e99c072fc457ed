# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import pytest

from ansible_collections.dbfleet.upgrade.plugins.module_utils._couchdb.api import database_api, transport
from ansible_collections.dbfleet.upgrade.plugins.module_utils._couchdb.migrate import inventory
from ansible_collections.dbfleet.upgrade.tests.unit.plugins.module_utils._couchdb.api.scripted import Scripted, failing
from ansible_collections.dbfleet.upgrade.tests.unit.plugins.module_utils._couchdb.couch import Couch


def read(client):
    return inventory.read({"details": ["*"], "since": {}}, lambda _params: client)


@pytest.mark.parametrize(
    ("version", "limit", "settings"),
    [
        ("1.6.1", 4294967296, {}),
        ("2.1.0", 4294967296, {}),
        ("1.7.1", 1000, {"max_document_size": "1000"}),
        ("2.1.0", 1000, {"max_document_size": "1000"}),
        ("2.3.1", 1000, {"max_document_size": "1000"}),
        ("3.3.3", 8000000, {}),
        ("3.5.0", 8000000, {"max_document_size": "infinity"}),
        ("3.5.0", 64000000, {"max_document_size": "64000000"}),
    ],
)
def test_every_version_reports_what_it_holds(monkeypatch, version, limit, settings):
    monkeypatch.setattr(database_api, "DBS_INFO_BATCH", 2)
    couch = Couch("old", version)
    couch.settings = settings
    couch.add("metrics/east").put("a", "1-a").put("b", "2-a", deleted=True)
    couch.add("empty")
    couch.databases["_replicator"].put("_design/_replicator", "1-a").put("to the office", "1-a")
    found = read(couch.client())
    assert found["databases"] == {"metrics/east": 2, "empty": 0, "_replicator": 2}
    assert (found["product"], found["version"], found["uuid"]) == ("couchdb", version, None)
    assert found["replications"] == ["to the office"] and found["max_document_size"] == limit
    mark = found["details"]["empty"]["mark"]
    assert (mark["local"] is None, "_purged_infos_limit" in mark["properties"]) == (version < "2", version >= "2.3")


def test_a_server_without_replications_has_none():
    couch = Couch("old")
    del couch.databases["_replicator"]
    assert read(couch.client())["replications"] == []


def test_concurrently_deleted_database_is_omitted():
    couch = Couch("old")
    assert sorted(couch.client().databases(["_replicator", "gone"])) == ["_replicator"]
    couch.version = "1.6.1"
    assert sorted(couch.client().databases(["_replicator", "gone"])) == ["_replicator"]


def test_a_database_that_cannot_be_read_just_now_is_not_left_out():
    """In a bulk request CouchDB reports it as not_found, so a migration of all databases would silently skip it."""
    couch = Couch("old")
    couch.add("slow").put("a", "1-a")
    couch._info = lambda name: {"key": name, "error": "not_found"}
    assert read(couch.client())["databases"] == {"_replicator": 0, "slow": 1}


def test_a_job_between_two_states_is_none_yet():
    """apache/couchdb#1000"""
    couch = Couch("new")
    refusal = transport.Response(500, '{"error":"unknown_error","reason":"function_clause","ref":2281022084}')
    couch._scheduler = lambda names: refusal
    assert couch.client().replication("job") is None
    couch._scheduler = lambda names: transport.Response(500, '{"error":"unknown_error","reason":"badarg"}')
    with pytest.raises(Exception, match="badarg"):
        couch.client().replication("job")


def test_a_recreated_2_x_database_has_another_mark():
    first, second = Couch("old", "2.3.1"), Couch("old", "2.3.1")
    first.add("db").put("a", "1-a")
    second.add("db").put("b", "1-a")
    assert read(first.client())["details"]["db"]["mark"] != read(second.client())["details"]["db"]["mark"]


@pytest.mark.parametrize(
    ("database", "ids", "is_empty"),
    [
        ("db", [], True),
        ("db", ["_design/_auth"], False),
        ("_users", ["_design/_auth"], True),
        ("_users", ["ann"], False),
        ("_users", ["_design/_auth", "ann"], False),
    ],
)
def test_a_target_is_empty_with_only_the_servers_own_document(database, ids, is_empty):
    server = Scripted("new")
    server.add(database)
    for name in ids:
        server.databases[database].put(name, "1-a")
    result = inventory.read({"details": [database], "since": {}}, lambda _params: server.client())
    assert result["details"][database]["empty"] is is_empty


@pytest.mark.parametrize(
    ("since", "changes", "is_written"),
    [
        (None, None, False),
        ("0-g1AAAA", None, False),
        ("0-other", {"results": [], "pending": 0}, False),
        ("0-other", {"results": [], "pending": 1}, True),
        ("0-other", failing(400, "bad_request"), True),
        (7, None, True),
    ],
)
def test_a_database_was_written_unless_its_feed_shows_otherwise(since, changes, is_written):
    server = Scripted("old")
    server.on("GET /db/_changes", changes)
    result = inventory.read({"details": ["db"], "since": {"db": since}}, lambda _params: server.client())
    assert result["details"]["db"]["written"] is is_written
