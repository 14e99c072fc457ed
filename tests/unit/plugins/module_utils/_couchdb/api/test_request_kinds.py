# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import pytest

from ansible_collections.dbfleet.upgrade.plugins.module_utils._couchdb.api import client
from ansible_collections.dbfleet.upgrade.plugins.module_utils._couchdb.api.request_kinds import (
    MAX_BATCH,
    UnboundedRequest,
    kind_of,
)
from ansible_collections.dbfleet.upgrade.plugins.module_utils._errors import FleetError
from ansible_collections.dbfleet.upgrade.tests.unit.plugins.module_utils._couchdb.api.scripted import Scripted, failing


@pytest.mark.parametrize(
    ("method", "path", "body"),
    [
        ("POST", "/db/_find", {"selector": {}}),
        ("POST", "/db/_compact", {}),
        ("DELETE", "/db", None),
        ("GET", "/_db_updates", None),
        ("GET", "/_dbs_info", None),
        ("GET", "/db/_changes?limit=1&feed=continuous", None),
        ("GET", "/db/_changes?limit=1&filter=app/mine", None),
        ("GET", "/db/_design/app/_list/all/view", None),
        ("POST", "/db/_design/app/_show/one", {}),
        ("GET", "/db/_all_docs?include_docs=true&attachments=true", None),
        ("POST", "/db/_all_docs?include_docs=true&attachments=true", {"keys": ["a", "b"]}),
        ("POST", "/db/_all_docs", {}),
        ("POST", "/db/_all_docs", {"keys": ["a"] * (MAX_BATCH + 1)}),
        ("GET", "/_node/_local/_dbs/_all_docs?include_docs=true", None),
        ("GET", "/_node/_local/_dbs/_changes?limit=1000000", None),
        ("GET", "/_node/_local/shard/_design/app/_view/v?limit=1", None),
    ],
)
def test_an_unlisted_or_unbounded_request_is_not_sent(method, path, body):
    server = Scripted("old")
    with pytest.raises(UnboundedRequest):
        server.client().request(method, path, body)
    assert not server.bodies("")


@pytest.mark.parametrize(
    ("path", "kind"),
    [
        ("/_metadata", "object"),
        ("/_node/_local/_dbs/_users", "object"),
        ("/a%2Fb/_design/_changes", "object"),
        ("/db/%3Ffeed%3D/_file?rev=1-a", "stream"),
        ("/db/_design//_view/?reduce=false", "index"),
        ("/db/_partition/p/_design/app/_search/all?q=*:*&limit=1", "index"),
        ("/db/_design/app/_nouveau/all?q=*:*&limit=1&update=false", "page"),
    ],
)
def test_any_name_has_its_kind(path, kind):
    assert kind_of("GET", "https://[::1]:6984" + path).name == kind


def test_many_documents_are_requested_in_batches():
    server = Scripted("old")
    names = [str(number) for number in range(MAX_BATCH + 1)]
    for name in names:
        server.db.put(name, "1-a")
    assert set(server.client().documents("db", names)) == set(names)


def test_shard_maps_are_read_in_pages(monkeypatch):
    monkeypatch.setattr(client, "MAPS_PER_PAGE", 2)
    rows = [{"id": name, "doc": {"_id": name}} for name in "abcd"]
    server = Scripted("old")
    server.on("GET /_node/_local/_dbs/.*limit=3$", {"rows": rows[:3]})
    server.on('GET /_node/_local/_dbs/.*startkey="c"', {"rows": rows[2:]})
    assert sorted(server.client().bulk_shards()) == list("abcd")
    late_at_second_page = [True, False]
    with pytest.raises(FleetError, match="too long"):
        server.client().bulk_shards(late_at_second_page.pop)


@pytest.mark.parametrize(("path", "attempts"), [("/db/_design/app/_view/v", 1), ("/db/doc", 3)])
def test_a_query_that_a_balancer_has_left_waiting_is_not_repeated(path, attempts):
    server = Scripted("old")
    server.on("GET", failing(504, "gateway"))
    with pytest.raises(FleetError):
        client.Client(server, "http://old:5984", "", pause=lambda _seconds: None).request("GET", path)
    assert len(server.bodies("GET")) == attempts
