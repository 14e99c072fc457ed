# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""No check of real CouchDB passes when one of its responses or files is removed, emptied or garbled."""

from __future__ import annotations

import io
import json
import re
from contextlib import suppress
from urllib.parse import unquote, urlsplit

import couch_migration
import pytest
from couch_migration import Migration
from couch_modules import MAINTENANCE, call, call_cluster, shard_path

from ansible_collections.dbfleet.upgrade.plugins.module_utils._couchdb.api import api, client, database_api
from ansible_collections.dbfleet.upgrade.plugins.module_utils._couchdb.api.transport import Response, Transport
from ansible_collections.dbfleet.upgrade.plugins.module_utils._couchdb.compare import compare
from ansible_collections.dbfleet.upgrade.plugins.module_utils._couchdb.migrate import replication
from ansible_collections.dbfleet.upgrade.plugins.module_utils._couchdb.node import security_sync
from ansible_collections.dbfleet.upgrade.plugins.module_utils._couchdb.observe import jobs, search
from ansible_collections.dbfleet.upgrade.plugins.module_utils._errors import FleetError
from ansible_collections.dbfleet.upgrade.plugins.module_utils._operations import (
    cloudant_baseline,
    cloudant_security_sync,
)
from ansible_collections.dbfleet.upgrade.plugins.modules import cloudant_cluster_info, cloudant_sync
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._products.cloudant_to_new_cluster.differences import (
    Assessment,
)
from ansible_collections.dbfleet.upgrade.tests.unit.plugins.module_utils import evidence
from dbfleet_lab.couch_binaries import NEW

VIEWS = {"views": {"all": {"map": "function (d) { emit(d._id, 1); }"}}}
CONNECTION = {"ssl": False, "validate_certs": True, "ca_path": None, "timeout": 9, "auth": "basic", "retries": 0}
NOT_FOUND = Response(404, '{"error":"not_found","reason":"missing"}')
VARYING = ((r"shards/[^/]+/(\w+)\.\d+", r"SHARD(\1)"), (r"node\d@[\d.]+", "NODE"), (r"dbfleet_\w+", "SCRATCH"))


class Responses:
    """Records the responses by the kind of their request, and replaces those of one kind."""

    def __init__(self, monkeypatch):
        self.recorded, self.variant, self.port = {}, None, None
        send = Transport.request
        monkeypatch.setattr(Transport, "request", lambda *given, **more: self._request(send, *given, **more))
        for module in (api, client, database_api):
            monkeypatch.setattr(module, "RETRY_PAUSE", 0)
        monkeypatch.setattr(security_sync, "INTERVAL", 0)
        monkeypatch.setattr(compare, "PAUSE", 0)

    def _request(self, send, transport, method, url, body=None, **more):
        response = send(transport, method, url, body, **more)
        source = f"{method} {unquote(urlsplit(url).path)}"
        for pattern, name in VARYING:
            source = re.sub(pattern, name, source)
        is_read = method == "GET" or (method == "POST" and not source.endswith(("_bulk_docs", "_sync_shards")))
        if not is_read or response.code != 200 or self.port not in (None, urlsplit(url).port):
            return response
        if self.variant is None and more.get("stream"):
            self.recorded[source] = b"a stream"
        elif self.variant is None:
            with suppress(ValueError):  # a show function returns text
                self.recorded[source] = json.loads(response.text)
        elif self.variant.name == source:
            if source not in self.variant.sources:
                return NOT_FOUND
            content = self.variant.sources[source]
            return Response(200, io.BytesIO(content) if more.get("stream") else json.dumps(content))
        return response

    def unnoticed(self, holds):
        """Return the variants with which a check still holds. A module that fails or crashes does not."""
        self.recorded = {}
        assert holds() and self.recorded
        passed = set()
        for variant in evidence.spoiled(self.recorded):
            self.variant = variant
            try:
                if holds():
                    passed.add(str(self.variant))
            except (AssertionError, AttributeError, KeyError, TypeError):
                pass
        self.variant = None
        return passed


@pytest.fixture
def responses(monkeypatch):
    return Responses(monkeypatch)


def variants(*sources):
    return {f"{source} {way}" for source in sources for way in evidence.WAYS}


def create(server, name, query="q=1"):
    server.put(f"/{name}?{query}")
    server.put(f"/{name}/one", {})
    server.put(f"/{name}/_design/app", VIEWS)


def test_the_cluster_gate(nodes, responses):
    create(nodes[0], "shop")
    passed = responses.unnoticed(lambda: not call_cluster(cloudant_cluster_info, nodes)["problems"])
    # These are only recorded. Unknown disk formats refuse a rollback.
    recorded = [f"GET /{name}{path}" for name in ("_users", "_replicator", "shop") for path in ("", "/_security")]
    assert passed - {one for one in variants(*recorded) if not one.endswith(evidence.REMOVED)} == set()


def test_the_sync_gate(nodes, responses):
    create(nodes[0], "shop")
    options = {"node": nodes[0].name, "databases": ["shop"], "interval": 0.2}
    assert call_cluster(cloudant_sync, nodes, **options, wait=60)["in_sync"]
    passed = responses.unnoticed(lambda: call_cluster(cloudant_sync, nodes, **options, wait=0)["in_sync"])
    assert passed == set()


def test_the_security_gate(nodes, responses):
    create(nodes[0], "shop")
    passed = responses.unnoticed(
        lambda: not call_cluster(cloudant_security_sync, nodes, check_mode=True, wait=0)["differences"]
    )
    assert passed == set()


@pytest.fixture
def compared(new, tmp_path):
    """A function that returns the comparison of a node in maintenance mode with its baseline."""
    create(new, "shop")
    # The server writes its design document seconds after a reset, and such a write would excuse another _security.
    new.delete("/_users")
    call(cloudant_baseline, new, state="recorded", state_dir=str(tmp_path))
    new.put(MAINTENANCE, "true")
    return lambda: call(cloudant_baseline, new, state="compared", state_dir=str(tmp_path))


def is_verified(result):
    return not (result["differences"] or result["not_compared"] or result["notes"])


def test_the_comparison_with_the_baseline(compared, responses):
    passed = responses.unnoticed(lambda: is_verified(compared()))
    # The first only finds leftover temporary databases. Without the second, no missing shard is excused.
    assert passed <= variants("GET /_node/NODE/_all_dbs", "GET /_node/NODE/_dbs")


@pytest.mark.parametrize("way", evidence.WAYS)
@pytest.mark.parametrize("name", ["maintenance_copies.json", "maintenance_views.jsonl"])
def test_the_files_of_the_baseline(compared, tmp_path, name, way):
    with evidence.spoiled_file(tmp_path / name, way):
        assert compared()["not_compared"]
    assert is_verified(compared())


def test_a_database_that_left_the_shard_map_without_a_trace_is_lost(start_couchdb, tmp_path):
    server = start_couchdb(NEW)  # its cache of the shard map is wrong afterwards
    create(server, "shop")
    call(cloudant_baseline, server, state="recorded", state_dir=str(tmp_path))
    server.post("/_node/_local/_dbs/_purge", {"shop": [server.get("/_node/_local/_dbs/shop")["_rev"]]})
    result = call(cloudant_baseline, server, state="compared", state_dir=str(tmp_path))
    assert [difference["id"] for difference in result["differences"]] == ["data-missing"]


def test_a_view_without_documents_does_not_count_as_verified(new, tmp_path):
    new.put("/empty?q=1")
    new.put("/empty/_design/app", VIEWS)
    call(cloudant_baseline, new, state="recorded", state_dir=str(tmp_path))
    result = call(cloudant_baseline, new, state="compared", state_dir=str(tmp_path))
    assert result["after"]["views"] == 0 and "was only compiled" in result["notes"][0]


def test_only_a_tombstone_or_a_later_revision_shows_a_clients_edit(new):
    couch = client.connect_locally({**couch_migration.options(new), **CONNECTION})
    design = {"indexes": {"text": {"index": "function (d) {}"}}}
    names = ("deleted", "dropped", "edited", "purged")
    revisions = {}
    for name in names:
        new.put(f"/{name}?q=1")
        revisions[name] = new.put(f"/{name}/_design/a", design)["rev"]
    indexes = search.find(couch, list(names)).values()
    new.delete(f"/deleted/_design/a?rev={revisions['deleted']}")
    new.delete("/dropped")
    new.put("/edited/_design/a", {"_rev": revisions["edited"]})
    new.post("/purged/_purge", {"_design/a": [revisions["purged"]]})
    assert {index["database"] for index in indexes if search.was_edited(couch, index)} == set(names) - {"purged"}

    job = {"source": f"{new.url}/none", "target": f"{new.url}/other", "continuous": True}
    new.delete(f"/_replicator/a%2Fb?rev={new.put('/_replicator/a%2Fb', job)['rev']}")
    assert jobs.was_deleted(couch, "the replication _replicator/a/b")
    assert not jobs.was_deleted(couch, "the replication _replicator/lost")


def test_a_lost_replica_is_not_taken_for_a_deleted_database(nodes, responses):
    create(nodes[0], "shop")
    nodes[0].put(MAINTENANCE, "true")
    nodes[0].delete(shard_path(nodes[0], "shop"))
    with pytest.raises(AssertionError, match="404"):
        call_cluster(cloudant_security_sync, nodes, wait=0)


@pytest.mark.parametrize("side", ["source", "target"])
def test_the_comparison_of_a_migration(old, new, responses, monkeypatch, side):
    monkeypatch.setattr(replication, "PAUSES", (0.05, 0.3))
    create(old, "shop")
    old.put("/shop/_design/rules", {"validate_doc_update": "function () {}"})
    old.put("/shop/_local/settings", {})
    migration = Migration(old, new)
    assert migration.run("copy", "shop").status == "waiting"
    for options in migration.sides.values():
        options["retries"] = 0
    responses.port = migration.sides[side]["port"]

    def holds():
        result = migration.call("compare", databases=["shop"], wait=0)["databases"]["shop"]
        assessment = Assessment("shop", result, {}, in_use=False, merged=False)
        return not (assessment.problems or assessment.notes)

    # The list of databases only finds leftover temporary ones.
    assert responses.unnoticed(holds) <= variants("GET /_all_dbs")


def test_a_listed_database_that_is_not_found_is_not_left_out_of_a_migration(old, responses):
    create(old, "shop")
    responses.variant = evidence.Variant("GET /shop", evidence.REMOVED, {})
    old_client = client.connect({**couch_migration.options(old), **CONNECTION})
    assert old_client.info_unless_deleted("deleted") is None
    with pytest.raises(FleetError, match="404"):
        old_client.info_unless_deleted("shop")


@pytest.mark.parametrize(
    ("request_", "named"),
    [
        (r"PUT /shop/_security", "_security"),
        (r"PUT /shop/_revs_limit", "_revs_limit"),
        (r"POST /shop/_bulk_docs .*_local/settings", "_local/settings"),
        (r"POST /shop/_bulk_docs .*_deleted", "still exempts"),
        (r"PUT /_replicator/dbfleet", "_replicator does not return"),
    ],
)
def test_a_write_that_the_new_cluster_only_acknowledges_fails_the_copy(old, new, monkeypatch, request_, named):
    create(old, "shop")
    old.put("/shop/_design/rules", {"validate_doc_update": "function () {}"})
    old.put("/shop/_security", {"members": {"names": ["ann"]}})
    old.put("/shop/_revs_limit", 77)
    old.put("/shop/_local/settings", {})
    send = Transport.request

    def dropping(transport, method, url, body=None, **more):
        if re.match(request_, f"{method} {urlsplit(url).path} {json.dumps(body)}"):
            return Response(201, "[]")
        return send(transport, method, url, body, **more)

    monkeypatch.setattr(Transport, "request", dropping)
    monkeypatch.setattr(api, "RETRY_PAUSE", 0)
    monkeypatch.setattr(replication, "PAUSES", (0.05, 0.3))
    with pytest.raises(AssertionError, match=named):
        Migration(old, new).run("copy", "shop")
