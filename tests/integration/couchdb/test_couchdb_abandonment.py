# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Cuts off each kind of our requests on a real server. Its process must stay the same, and no work may pile up."""

from __future__ import annotations

import http.client
import re
import time
from contextlib import ExitStack, contextmanager, suppress
from pathlib import Path

import pytest
import requests
from couch_migration import module, options

from ansible_collections.dbfleet.upgrade.plugins.module_utils._couchdb.api.client import connect
from ansible_collections.dbfleet.upgrade.plugins.module_utils._couchdb.api.request_kinds import KINDS, kind_of
from ansible_collections.dbfleet.upgrade.plugins.module_utils._couchdb.api.transport import MARK
from ansible_collections.dbfleet.upgrade.plugins.module_utils._couchdb.api.users import hash_formats
from ansible_collections.dbfleet.upgrade.plugins.module_utils._couchdb.compare.index_reader import IndexReader
from ansible_collections.dbfleet.upgrade.plugins.module_utils._couchdb.compare.view_samples import ViewSampler
from ansible_collections.dbfleet.upgrade.plugins.module_utils._couchdb.compare.views import Views
from dbfleet_lab.couch_binaries import NEW
from dbfleet_lab.loopback import couchdb
from dbfleet_lab.shell import wait_until

IDS = [f"host{number:05}" for number in range(3000)]
FIELDS = {f"field{number}": "x" * 200 for number in range(50)}
WIDE_BYTES = len(IDS) * len(str(FIELDS))
# With these settings of operators, the server does the least to protect itself.
CONFIG = {
    "couchdb": {"file_compression": "none"},
    "chttpd": {"buffer_response": True},
    "fabric": {"request_timeout": 3_600_000},
}


class Killed(BaseException):
    """Ends the client as a signal would."""


def add_slow_view(server, database, documents):
    """Create a database whose view takes 20 ms for a document, and is built only on demand."""
    code = "function (doc) { var end = Date.now() + 20; while (Date.now() < end); emit(doc._id); }"
    design = {"_id": "_design/app", "autoupdate": False, "views": {"slow": {"map": code}}}
    server.put(f"/{database}?q=1")
    server.post(f"/{database}/_bulk_docs", {"docs": [design, *({"_id": name} for name in IDS[:documents])]})


@pytest.fixture(scope="module")
def wide(tmp_path_factory):
    """A server with 30 MB of wide documents, and as much in shard maps."""
    with couchdb.cluster(tmp_path_factory.mktemp("couchdb"), 1, NEW, CONFIG) as (server,):
        server.put("/wide?q=2")
        # For a shard map without ranges, the server creates no files.
        body = {"shard_suffix": list(b".1"), "by_node": {}, "by_range": {}, **FIELDS}
        for database in ("/_node/_local/_dbs", "/wide"):
            server.post(f"{database}/_bulk_docs", {"docs": [{"_id": name, **body} for name in IDS]})
        add_slow_view(server, "slow", 50)
        yield server


def client_of(server):
    defaults = {"ssl": False, "validate_certs": True, "ca_path": None, "auth": "basic", "retries": 2, "timeout": 300}
    return connect({**defaults, **options(server)})


def sampler_of(client):
    shards = [name for name in client.node_local("GET", "_local", ["_all_dbs"]) if "/slow." in name]
    return ViewSampler(client, "_local", {"slow": shards})


def read_view(client):
    reader = IndexReader(client, "slow")
    return list(reader.rows(reader.indexes()["_design/app/_view/slow"]))


# By kind: a pattern for the request that is cut off, and the code that sends it.
CASES = {
    "state": ("/_system", lambda client: client.system("_local")),
    "sample": ("_check_.*/_view/", lambda client: list(sampler_of(client).record())),
    "object": ("/wide/", lambda client: client.document("wide", IDS[0])),
    "batch": ("/wide/", lambda client: client.documents("wide", IDS)),
    "page": ("/_dbs/", lambda client: client.shard_maps()),
    "stream": ("/wide/", lambda client: hash_formats(client, "wide")),
    "index": ("/_view/", read_view),
    "job": ("/_sync_shards", lambda client: client.sync_shards("wide")),
}


@contextmanager
def killed_after_sending(pattern):
    """Close all connections once a matching request is sent, and send nothing further. Yields the requests."""
    sent = []
    connections = ExitStack()
    putrequest = http.client.HTTPConnection.putrequest
    getresponse = http.client.HTTPConnection.getresponse

    def is_killed():
        return sent and re.search(pattern, sent[-1]["url"])

    def begin(connection, method, url, **arguments):
        if is_killed():
            raise Killed
        connections.callback(connection.close)
        sent.append({"method": method, "url": url})
        putrequest(connection, method, url, **arguments)

    def receive(connection):
        if not is_killed():
            return getresponse(connection)
        raise Killed

    with connections, pytest.MonkeyPatch.context() as patch, pytest.raises(Killed):
        patch.setattr(http.client.HTTPConnection, "putrequest", begin)
        patch.setattr(http.client.HTTPConnection, "getresponse", receive)
        yield sent


@contextmanager
def impatient_with_builds(server):
    """Let the queries of an unbuilt view time out. Other requests keep their time, however busy the machine is."""
    request = requests.Session.request

    def send(session, method, url, **arguments):
        design, is_view, _name = url.removeprefix(server.url).partition("/_view/")
        if is_view and server.get(design + "/_info")["view_index"]["updates_pending"]["total"]:
            arguments["timeout"] = (300, 0.2)
        return request(session, method, url, **arguments)

    with pytest.MonkeyPatch.context() as patch:
        patch.setattr(requests.Session, "request", send)
        yield


def bytes_read(server):
    return int(re.search(r"rchar: (\d+)", Path(f"/proc/{server.process.pid}/io").read_text())[1])


def is_at_rest(server):
    """Return whether the server reads next to nothing while it answers some requests."""
    before = bytes_read(server)
    for _request in range(50):
        server.get("/_up")
    return bytes_read(server) - before < 10_000


def sockets(server):
    """Return the server's sockets. It holds that of a request until it has stopped working on it."""
    targets = set()
    for descriptor in Path(f"/proc/{server.process.pid}/fd").iterdir():
        with suppress(FileNotFoundError):
            targets.add(descriptor.readlink().name)
    return {target for target in targets if target.startswith("socket:")}


@pytest.mark.parametrize("kind", [kind.name for kind in KINDS])
def test_a_request_that_is_cut_off_leaves_no_work(wide, kind):
    pattern, send = CASES[kind]
    # After a database is created, the server reads all shard maps of its own accord (custodian_server.erl).
    wait_until("the server reads no more", lambda: is_at_rest(wide))
    idle_sockets = sockets(wide)
    read_before = bytes_read(wide)
    with killed_after_sending(pattern) as sent:
        send(client_of(wide))
    wide.get("/_up")  # by now, the server has accepted the earlier connection
    wait_until("the server is idle", lambda: sockets(wide) <= idle_sockets and not wide.get("/_active_tasks"))
    assert wide.process.poll() is None
    assert bytes_read(wide) - read_before < 0.8 * WIDE_BYTES
    assert kind_of(sent[-1]["method"], sent[-1]["url"].removesuffix("?" + MARK), {"keys": []}).name == kind


def test_the_next_run_removes_the_database_of_a_killed_one(wide):
    with killed_after_sending("_check_.*/_view/"):
        list(sampler_of(client_of(wide)).record())
    (sample,) = sampler_of(client_of(wide)).record()
    assert sample["results"]["slow"]["rows"]
    assert not [name for name in wide.get("/_node/_local/_all_dbs") if name.startswith("dbfleet")]


def test_only_one_query_waits_for_a_slow_build(wide):
    add_slow_view(wide, "building", 300)
    waiting = []

    def report(_progress):
        waiting.append(wide.get("/building/_design/app/_info")["view_index"]["waiting_clients"])

    with impatient_with_builds(wide):
        result = Views(client_of(wide), "building", 600, time.time, time.sleep, report).build(check_mode=False)
    assert result["changed"] and not result["failures"]
    assert max(waiting) == 1


def test_a_comparison_waits_for_a_slow_build(wide):
    add_slow_view(wide, "unbuilt", 75)
    add_slow_view(wide, "copy", 75)
    sides = {"source": options(wide), "target": options(wide)}
    with impatient_with_builds(wide):
        result = module("compare", **sides, database="unbuilt", target_database="copy", may_fail=True)
    assert result["views"] == {"indexes": 1, "different": {}, "skipped": {}, "broken": {}}
