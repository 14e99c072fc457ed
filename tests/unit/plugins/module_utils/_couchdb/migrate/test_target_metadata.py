# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import pytest

from ansible_collections.dbfleet.upgrade.plugins.module_utils._couchdb.compare.metadata import Metadata
from ansible_collections.dbfleet.upgrade.plugins.module_utils._couchdb.migrate import (
    metadata_copy,
)
from ansible_collections.dbfleet.upgrade.plugins.module_utils._errors import FleetError
from ansible_collections.dbfleet.upgrade.tests.unit.plugins.module_utils._couchdb.api.scripted import DB, Scripted
from ansible_collections.dbfleet.upgrade.tests.unit.plugins.module_utils._couchdb.couch import (
    NO_DATABASE,
    connector,
    pair,
)


class Server(Scripted):
    """A server that stores _revs_limit and _local documents."""

    def __init__(self, host, version="3.5.0"):
        super(Server, self).__init__(host, version)
        self.limit = 1000
        self.local = {}
        self.on("GET /db/_revs_limit", lambda _body: self.limit)
        self.on("PUT /db/_revs_limit", lambda limit: setattr(self, "limit", limit))
        self.on("GET /db/_local_docs", self._list_local)
        self.on("POST /db/_bulk_docs", self._write_local)

    def _list_local(self, _body):
        return {"rows": [{"id": name, "doc": {"value": value}} for name, value in sorted(self.local.items())]}

    def _write_local(self, body):
        self.local.update((document["_id"], document["value"]) for document in body["docs"])
        return []


@pytest.fixture
def source():
    server = Server("old")
    server.limit = 5
    server.local = {"_local/a": "source", "_local/b": "source"}
    server.db.security = {"members": {"names": ["ann"]}}
    return server


def copy(source, target, baseline=None, check_mode=False):
    return metadata_copy.copy(pair(database="db", baselines={"db": baseline}), connector(source, target), check_mode)


def test_an_unverified_target_gets_everything_once(source):
    target = Server("new")
    target.local = {"_local/a": "target"}
    expected = {"changed": True, "limits": ["_revs_limit"], "security": True, "local": 2}
    assert copy(source, target, check_mode=True) == expected and not target.bodies("PUT|POST")
    assert copy(source, target) == expected
    assert (target.limit, target.local, target.db.security) == (5, source.local, source.db.security)
    assert copy(source, target) == {"changed": False, "limits": [], "security": False, "local": 0}


@pytest.mark.parametrize(
    ("in_source", "in_target", "expected"),
    [
        ({"_local/a": 2, "_local/b": 2}, {"_local/a": 1}, {"_local/a": 2, "_local/b": 2}),
        ({"_local/a": 1}, {}, {}),
        ({"_local/a": 2, "_local/b": 2}, {"_local/a": 3}, {"_local/a": 3, "_local/b": 2}),
    ],
)
def test_local_documents_that_changed_in_a_verified_target_stay(in_source, in_target, expected):
    source, target = Server("old"), Server("new")
    source.local = {"_local/a": 1}
    baseline = Metadata(source.client(), "db").mark()
    source.local, target.local = in_source, dict(in_target)
    copy(source, target, baseline)
    assert target.local == expected


@pytest.mark.parametrize(("in_target", "expected"), [(1000, 5), (77, 77)])
def test_a_verified_target_keeps_its_security_and_a_limit_that_changed_there(source, in_target, expected):
    target = Server("new")
    baseline = Metadata(target.client(), "db").mark()
    target.limit = in_target
    assert not copy(source, target, baseline)["security"]
    assert target.limit == expected


@pytest.mark.parametrize(
    ("version", "setting", "is_copied"), [("3.0.0", "false", False), ("3.0.0", "true", True), ("2.3.1", "false", True)]
)
def test_the_security_of_users_is_copied_only_where_it_is_editable(version, setting, is_copied):
    source, target = Server("old"), Server("new", version)
    source.add("_users").security = {}
    target.add("_users")
    target.on("GET /_node/_local/_config/couchdb/users_db_security_editable", setting)
    result = metadata_copy.copy(pair(database="_users", baselines={}), connector(source, target), False)
    assert result["security"] is is_copied


@pytest.mark.parametrize(
    ("dropped", "named"),
    [("PUT /db/_revs_limit", "_revs_limit"), ("PUT /db/_security", "_security"), ("POST", "_local/a, _local/b")],
)
def test_a_write_that_is_only_acknowledged_fails(source, dropped, named):
    target = Server("new")
    target.on(dropped, [])
    with pytest.raises(FleetError, match="does not return what was written to it: " + named + r"\."):
        copy(source, target)


PARTITIONED = {"props": {"partitioned": True}}


@pytest.mark.parametrize(
    ("in_source", "in_target", "version"),
    [(PARTITIONED, {"props": {}}, "3.5.0"), ({}, PARTITIONED, "3.5.0"), (PARTITIONED, NO_DATABASE, "2.3.1")],
)
def test_other_partitioning_is_refused(source, in_source, in_target, version):
    target = Server("new", version)
    source.on("GET /db$", in_source)
    target.on("GET /db$", in_target)
    with pytest.raises(FleetError, match="Only one of"):
        metadata_copy.create_target(source.client(), target.client(), DB, True)


@pytest.mark.parametrize("shards", [4, 2])
def test_a_new_target_gets_the_shards_partitioning_and_limits_of_the_source(source, shards):
    target = Server("new")
    source.on("GET /db$", dict(PARTITIONED, cluster={"q": 4}))
    created = dict(PARTITIONED, cluster={"q": shards})
    target.on("GET /db$", lambda _body: created if target.bodies(r"PUT /db\?partitioned=true&q=4$") else NO_DATABASE)
    if shards == 4:
        metadata_copy.create_target(source.client(), target.client(), DB, False)
    else:
        with pytest.raises(FleetError, match=r"written to it: q\. What to do: delete that database"):
            metadata_copy.create_target(source.client(), target.client(), DB, False)
    assert target.limit == 5
