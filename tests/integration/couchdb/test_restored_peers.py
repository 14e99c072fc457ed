# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""A restored CouchDB and its replication peers. Only plain requests judge the outcome."""

import base64
import json
import shutil
import threading
import time
from concurrent.futures import ThreadPoolExecutor
from contextlib import closing, contextmanager
from http.client import HTTPConnection
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from types import SimpleNamespace
from urllib.parse import quote

import pytest

from ansible_collections.dbfleet.upgrade.plugins.module_utils._couchdb.api.transport import Transport
from ansible_collections.dbfleet.upgrade.plugins.module_utils._couchdb.backup.sequences import sequences
from ansible_collections.dbfleet.upgrade.plugins.module_utils._couchdb.peers import job_progress, since
from ansible_collections.dbfleet.upgrade.plugins.modules import couchdb_replication
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._ansible.in_process import execute
from dbfleet_lab.clients import pouchdb
from dbfleet_lab.couch_binaries import NEW
from dbfleet_lab.shell import wait_until

pytestmark = pytest.mark.extra

# The count of pending changes is refreshed after connection_timeout.
QUICK = {"replicator": {"checkpoint_interval": 300, "connection_timeout": 3000, "retries_per_request": 10}}
DB = "/shop%2Forders"
NAME = "shop/orders"
NOTHING_KNOWN = {"own_ids": [], "databases": {}, "unchecked": 0}
ATTACHED = {"_attachments": {"a.txt": {"content_type": "text/plain", "data": base64.b64encode(b"x" * 9000).decode()}}}


def login(server):
    return {"host": "127.0.0.1", "port": server.port, "username": server.user, "password": server.password}


def call(target, source=None, check_mode=False, **options):
    arguments = {"target": login(target), "source": login(source or target), "databases": ["*"], "limit": 120}
    return execute(couchdb_replication, {**arguments, **options}, check_mode)


class Site:
    """A cluster that is backed up and restored."""

    def __init__(self, nodes):
        self.nodes = nodes
        self.server = nodes[0]
        self.known = NOTHING_KNOWN
        self.deleted = {}

    def back_up(self):
        self.sequences = {}
        for node in self.nodes:
            shutil.copytree(node.directory / "data", node.directory / "backup", ignore=shutil.ignore_patterns(".*"))
            self.sequences[node.name] = sequences(str(node.directory / "backup"))

    def request(self, action, check_mode=False, **arguments):
        restore = {"action": action, "known": self.known, "sequences": self.sequences, **arguments}
        result = call(self.server, check_mode=check_mode, restore=restore)
        assert not result.get("failed"), result
        assert self.server.password not in json.dumps(result["restore"])
        return result["restore"]

    def list_deletions(self):
        self.known = self.request("survey")["survey"]
        self.deleted = self.request("list_deletions")["deleted"]["documents"]

    def restore(self):
        time.sleep(1)  # a checkpoint has whole seconds
        self.restored_at = time.time()
        for node in self.nodes:
            node.stop()
        for node in self.nodes:
            shutil.rmtree(node.directory / "data")
            shutil.copytree(node.directory / "backup", node.directory / "data")
            node.start(wait=False)
        for node in self.nodes:
            node.wait()
        wait_until("connected", lambda: len(self.server.get("/_membership")["all_nodes"]) == len(self.nodes))

    def resync(self, keep, check_mode=False):
        return self.request("resync", check_mode, keep=keep, restored_at=self.restored_at, deleted=self.deleted)


@pytest.fixture(autouse=True)
def _quiet_as_in_quick(monkeypatch):
    monkeypatch.setattr(job_progress, "QUIET_SECONDS", 10)


@pytest.fixture
def site(start_cluster):
    return Site(start_cluster(1, NEW, config=QUICK))


@pytest.fixture
def peer(start_couchdb):
    return start_couchdb(NEW, config=QUICK)


def replicate(runner, name, source, target, **options):
    def url(server):
        return server.url.replace("//", f"//{server.user}:{server.password}@") + DB

    runner.put(f"/_replicator/{name}", {"source": url(source), "target": url(target), "continuous": True, **options})


def connect(site, peer, runner, query=""):
    for server in (site.server, peer):
        server.put(DB + query)
    replicate(runner, "in", peer, site.server)
    replicate(runner, "out", site.server, peer)


def write(server, prefix, count, **members):
    names = {f"{prefix}{number}" for number in range(count)}
    server.post(f"{DB}/_bulk_docs", {"docs": [{"_id": name, **members} for name in names]})
    return names


@contextmanager
def busy(server):
    """Write five documents a second during the block."""
    has_ended = threading.Event()

    def keep_writing():
        while not has_ended.wait(0.2):
            server.post(DB, {})

    with ThreadPoolExecutor(max_workers=1) as pool:
        writer = pool.submit(keep_writing)
        try:
            yield
        finally:
            has_ended.set()
    writer.result()  # a writer that has failed left the server idle


def delete(server, names):
    current = revisions(server)
    server.post(
        f"{DB}/_bulk_docs", {"docs": [{"_id": name, "_rev": current[name], "_deleted": True} for name in names]}
    )


def revisions(server):
    return {row["id"]: row["value"]["rev"] for row in server.get(f"{DB}/_all_docs")["rows"]}


def leaves(server):
    rows = server.get(f"{DB}/_changes?style=all_docs")["results"]
    return {row["id"]: sorted(change["rev"] for change in row["changes"]) for row in rows}


def settle(site, peer, runner):
    """Wait until both have the same revisions, and the jobs have recorded that."""
    wait_until("both sites are equal", lambda: leaves(site.server) == leaves(peer))

    def is_recorded():
        infos = [job["info"] or {} for job in runner.get("/_scheduler/docs")["docs"]]
        return all(info.get("through_seq", 0) == info.get("checkpointed_source_seq") for info in infos)

    wait_until("the jobs have checkpoints", is_recorded)


def restart_jobs(site, peer, runner):
    if runner is peer:
        result = call(peer, site.server, state="restarted", restart_id="one")
        assert result["changed"], result
        assert not call(peer, site.server, state="restarted", restart_id="one")["changed"]


@pytest.mark.parametrize("side", ["own", "peer"])
def test_the_newer_documents_return_and_new_writes_leave(site, peer, side):
    runner = peer if side == "peer" else site.server
    connect(site, peer, runner)
    expected = write(peer, "old", 10)
    settle(site, peer, runner)
    site.server.put(f"{DB}/_local/mine", {"session_id": "of an application"})
    site.back_up()
    expected |= write(peer, "newer", 50)
    settle(site, peer, runner)
    site.restore()
    expected |= write(site.server, "new", 20)
    uuid = site.server.get("/")["uuid"]

    assert site.resync("newer", check_mode=True)["changed"]
    assert "newer0" not in revisions(site.server)
    assert site.resync("newer")["job_problems"] == []
    expected |= write(peer, "racing", 1)  # a job that is still running writes its checkpoint again
    wait_until("the job has run", lambda: "racing0" in revisions(site.server))
    restart_jobs(site, peer, runner)
    settle(site, peer, runner)
    assert set(revisions(site.server)) == expected

    runner.start()
    expected |= write(site.server, "last", 1)
    settle(site, peer, runner)
    assert set(revisions(peer)) == expected
    site.resync("newer")  # resets what the replaced jobs wrote at their end
    assert not site.resync("newer")["changed"]
    assert site.server.get(f"{DB}/_local/mine")["session_id"] == "of an application"
    assert site.server.get("/")["uuid"] == uuid


@pytest.mark.parametrize(
    ("size", "side", "is_listed"), [(1, "own", False), (1, "peer", False), (1, "peer", True), (3, "own", False)]
)
def test_deleted_documents_stay_restored_on_both_sites(start_cluster, peer, size, side, is_listed):
    site = Site(start_cluster(size, NEW, config=QUICK))
    server = site.server
    runner = peer if side == "peer" else server
    connect(site, peer, runner, "?partitioned=true")
    doomed = write(server, "p:doomed", 100, value=1.5, **ATTACHED) | write(server, "_design/app", 1)
    earlier = write(server, "p:earlier", 3)
    write(server, "p:edited", 2)
    conflict = [{"_id": "p:conflict", "_rev": f"1-{digit * 32}", "side": digit} for digit in "19"]
    server.post(f"{DB}/_bulk_docs", {"docs": conflict, "new_edits": False})
    delete(server, earlier)
    settle(site, peer, runner)
    site.back_up()

    for name in ("p:edited0", "p:edited1", "p:edited1", "p:edited1"):
        peer.put(f"{DB}/{name}", {**peer.get(f"{DB}/{name}"), "edited": True})
    delete(peer, [*doomed, "p:edited1", "p:conflict", *write(peer, "p:brief", 2)])
    delete(peer, ["p:conflict"])
    newer = write(peer, "p:newer", 5)
    settle(site, peer, runner)
    if is_listed:
        site.list_deletions()
    site.restore()

    result = site.resync("restored")
    restart_jobs(site, peer, runner)
    if side == "peer" and not is_listed:
        assert "p:doomed0" not in revisions(server)
        result = site.resync("restored")
    assert (result["kept"], result["lost"]["count"], result["job_problems"]) == (103, 0, [])
    peer.start()
    settle(site, peer, runner)
    for one in (server, peer):
        assert set(revisions(one)) == {*doomed, *newer, "p:edited0", "p:edited1", "p:conflict"}
        assert one.get(f"{DB}/p:doomed7/a.txt") == b"x" * 9000
        assert one.get(f"{DB}/p:doomed7")["value"] == 1.5
        assert one.get(f"{DB}/p:conflict")["side"] == "9"
        edited = one.get(f"{DB}/p:edited0?conflicts=true")
        assert (edited["edited"], edited.get("_conflicts")) == (True, None)

    delete(server, ["p:doomed0"])
    assert site.resync("restored")["kept"] == 0
    assert "p:doomed0" not in revisions(server)


@pytest.mark.parametrize("has_statistics", [True, False], ids=["scheduler", "active tasks"])
def test_it_waits_for_slow_jobs_but_not_for_the_end_of_a_busy_peers_writes(site, peer, monkeypatch, has_statistics):
    """The replicator reports no count of pending changes at first."""
    if not has_statistics:
        monkeypatch.setattr(job_progress, "JOB_STATISTICS", SimpleNamespace(applies_to=lambda _version: False))
    connect(site, peer, site.server)
    names = write(peer, "doomed", 300)
    settle(site, peer, site.server)
    site.server.put("/_node/_local/_config/replicator/worker_batch_size", "20")
    site.server.put("/_node/_local/_config/replicator/worker_processes", "1")
    site.back_up()
    delete(peer, names)
    settle(site, peer, site.server)
    site.restore()

    with busy(peer):
        result = site.resync("restored")
    assert (result["kept"], result["job_problems"]) == (len(names), [])


def test_a_filtered_job_of_a_busy_source_is_reported_as_uncertain_and_fails_nothing(site, peer):
    for server in (site.server, peer):
        server.put(DB)
    write(site.server, "wanted", 1, is_wanted=True)
    replicate(peer, "in", site.server, peer, selector={"is_wanted": True})
    with busy(site.server):
        result = call(peer, site.server, state="restarted", restart_id="one")
    assert not result.get("failed"), result
    assert result["warnings"] == ["_replicator/in has a filter, and may still be catching up"]
    assert set(revisions(peer)) == {"wanted0"}


class KilledError(Exception):
    pass


def test_it_can_be_killed_after_each_write(site, peer, monkeypatch):
    connect(site, peer, site.server)
    names = write(peer, "doomed", 60)
    settle(site, peer, site.server)
    site.back_up()
    delete(peer, names)
    settle(site, peer, site.server)
    site.list_deletions()
    site.restore()
    send = Transport.request

    def die_after_a_write(transport, method, url, *arguments, **options):
        response = send(transport, method, url, *arguments, **options)
        if method == "PUT" or "_bulk_docs" in url:
            raise KilledError
        return response

    monkeypatch.setattr(Transport, "request", die_after_a_write)
    kills = 0
    while kills < 20:
        try:
            site.resync("restored")
            break
        except KilledError:
            kills += 1
            site.deleted = {}  # the list ends with its run
    assert 4 <= kills < 20
    settle(site, peer, site.server)
    assert set(revisions(peer)) == names
    assert [job["state"] for job in site.server.get("/_scheduler/docs")["docs"]] == ["running"] * 2


@pytest.fixture
def alone(site):
    """A site whose database is known to have a peer."""
    site.server.put(f"{DB}?q=1")
    site.known = {**NOTHING_KNOWN, "databases": {NAME: ["couchdb"]}}
    return site


def test_a_second_restore_brings_back_what_a_compaction_has_removed(alone):
    server = alone.server
    names = write(server, "doomed", 3)
    alone.back_up()
    alone.restore()
    delete(server, names)
    server.post(f"{DB}/_compact", {})
    (shard,) = [name for name in alone.sequences[server.name] if NAME in name]
    wait_until("compacted", lambda: server.get(f"/_node/_local/{quote(shard, safe='')}")["compacted_seq"])
    assert alone.resync("restored")["lost"] == {"count": 3, "first": [f"{NAME}/doomed{n}" for n in range(3)]}

    tombstones = [server.get(f"{DB}/{name}?rev={revs[0]}&revs=true") for name, revs in leaves(server).items()]
    alone.deleted = alone.request("list_deletions")["deleted"]["documents"]
    alone.restore()
    assert alone.resync("restored")["kept"] == 3
    server.post(f"{DB}/_bulk_docs", {"docs": tombstones, "new_edits": False})
    assert set(revisions(server)) == names


def test_a_deleted_winner_returns_and_a_rejected_document_is_named(alone, monkeypatch):
    monkeypatch.setattr(since, "PAGE", 2)
    server = alone.server
    names = write(server, "plain", 5) | write(server, "frozen", 1, frozen=True)
    conflict = [{"_id": "conflict", "_rev": f"1-{digit * 32}", "side": digit} for digit in "19"]
    server.post(f"{DB}/_bulk_docs", {"docs": conflict, "new_edits": False})
    server.put(
        f"{DB}/_design/rules", {"validate_doc_update": "function (d) { if (d.frozen) throw({forbidden: 'no'}); }"}
    )
    alone.back_up()
    delete(server, [*names, "conflict"])
    alone.deleted = alone.request("list_deletions")["deleted"]["documents"]
    alone.restore()

    result = alone.resync("restored")
    assert (result["kept"], result["rejected"]) == (6, {"count": 1, "first": [f"{NAME}/frozen0"]})
    winner = server.get(f"{DB}/conflict?conflicts=true")
    assert (winner["side"], winner["_rev"][:2], winner["_conflicts"]) == ("9", "2-", [f"1-{'1' * 32}"])


def test_a_database_that_was_deleted_on_both_sites(site, peer):
    connect(site, peer, site.server)
    names = write(site.server, "old", 5)
    settle(site, peer, site.server)
    site.back_up()
    for server in (site.server, peer):
        server.delete(DB)
    site.list_deletions()
    site.restore()

    result = site.resync("restored")
    assert result["restarted"] == 0
    problems = result["job_problems"]
    assert [job["problem"] for job in problems] == ["fails with db_not_found"] * 2
    assert problems[0]["source"] == peer.url + DB
    assert set(revisions(site.server)) == names


def test_only_the_jobs_with_the_restored_server_are_restarted(site, peer):
    connect(site, peer, peer)
    write(peer, "old", 1)
    settle(site, peer, peer)
    site.back_up()
    job_ids = site.request("survey")["survey"]["peer_ids"]
    peer.put("/_replicator/other", {"source": f"{peer.url}/a", "target": f"{peer.url}/b", "continuous": True})
    untouched = peer.get("/_replicator/other")
    elsewhere = {"state": "restarted", "restart_id": "one", "source": {"host": "alias.invalid"}}

    def restart(check_mode=False, **options):
        arguments = {"target": login(peer), "databases": ["*"], **elsewhere, **options}
        return execute(couchdb_replication, arguments, check_mode)

    refused = restart()
    assert refused["failed"]
    assert site.server.url in refused["msg"]
    assert len(restart(check_mode=True, former_sources=[site.server.url])["jobs"]) == 2
    restarted = restart(job_ids=job_ids)
    assert restarted["changed"]
    assert [job["name"] for job in restarted["jobs"]] == ["_replicator/in", "_replicator/out"]
    assert peer.get("/_replicator/other") == untouched

    job = peer.get("/_replicator/in")
    transient = {"source": job["source"], "target": job["target"], "continuous": True, "doc_ids": ["old0"]}
    transient_id = peer.post("/_replicate", transient)["_local_id"]
    assert transient_id in restart(former_sources=[site.server.url])["msg"]
    (warning,) = restart(former_sources=[site.server.url], force=True)["warnings"]
    assert transient_id in warning
    assert peer.password not in warning


def test_only_a_server_with_pouchdb_gets_a_new_uuid_and_only_once(alone):
    server = alone.server
    server.put(f"{DB}/_local/abc%3D%3D", {"session_id": "s", "history": [], "replicator": "pouchdb", "last_seq": 5})
    uuid = server.get("/")["uuid"]
    alone.back_up()
    alone.restore()

    assert alone.resync("newer")["survey"]["databases"] == {NAME: ["pouchdb"]}
    server.start()
    assert server.get("/")["uuid"] != uuid
    assert not alone.resync("newer")["changed"]


def test_a_database_whose_deletions_cannot_be_followed_is_named(alone):
    alone.back_up()
    alone.restore()
    assert alone.resync("restored")["unsearched"]["count"] == 0
    alone.sequences = {}
    assert alone.resync("restored")["unsearched"] == {"count": 1, "first": [NAME]}


@contextmanager
def hiding_the_root(server):
    """Yield the URL of a proxy that forwards only the requests for databases."""

    class Proxy(BaseHTTPRequestHandler):
        def forward(self):
            if self.path == "/":
                self.send_error(404)
                return
            body = self.rfile.read(int(self.headers.get("Content-Length", 0)))
            with closing(HTTPConnection("127.0.0.1", server.port, timeout=60)) as upstream:
                upstream.request(self.command, self.path, body, dict(self.headers))
                response = upstream.getresponse()
                content = response.read()
            self.send_response(response.status)
            self.send_header("Content-Type", "application/json")
            self.end_headers()
            self.wfile.write(content)

        do_GET = do_PUT = do_POST = forward

    with ThreadingHTTPServer(("127.0.0.1", 0), Proxy) as proxy:
        proxy.handle_error = lambda *_request: None  # the server is down during a restore
        threading.Thread(target=proxy.serve_forever, daemon=True).start()
        try:
            yield f"http://127.0.0.1:{proxy.server_port}"
        finally:
            proxy.shutdown()


@pytest.mark.skipif(not shutil.which("npm"), reason="needs npm")
def test_pouchdb_behind_a_proxy_that_hides_the_uuid_sends_its_notes_again(site):
    server = site.server
    server.put(DB)

    def push(count):
        goal = len(send("write")[server.user]["written"]) + count
        wait_until("PouchDB has written", lambda: len(send("write")[server.user]["written"]) >= goal)
        wait_until("that has arrived", lambda: send("rest")[server.user]["written"][-1] in revisions(server))
        time.sleep(1)  # for its checkpoint

    def restart_and_compare():
        written = set(send("restart")[server.user]["written"])
        wait_until("the server has every note", lambda: set(revisions(server)) == written, 20)

    with hiding_the_root(server) as url:
        client = {"name": server.user, "password": server.password, "url": url + DB, "interval": 50}
        with pouchdb.syncing([client]) as send:
            push(1)
            site.back_up()
            push(20)
            site.restore()
            site.resync("newer")
            restart_and_compare()
            assert not site.resync("newer")["changed"]

            push(1)
            shutil.rmtree(server.directory / "backup")
            site.back_up()
            push(20)
            site.restore()
            site.resync("newer")
            push(1)  # the running sync puts its checkpoint back
            assert site.resync("newer")["changed"]
            restart_and_compare()


def test_a_job_within_a_cluster_whose_members_were_saved_at_different_times(start_cluster):
    site = Site(start_cluster(2, NEW, config=QUICK))
    server, other = site.nodes
    for zone, node in (("source", server), ("target", other)):
        path = f"/_node/_local/_nodes/{node.name}"
        server.put(path, {**server.get(path), "zone": zone})
    wait_until("both know the zones", lambda: "zone" in other.get(f"/_node/_local/_nodes/{other.name}"))
    server.put(f"{DB}?q=1&placement=source:1")
    server.put("/copy?q=1&placement=target:1")
    url = server.url.replace("//", f"//{server.user}:{server.password}@")
    job = {"source": url + DB, "target": url + "/copy", "continuous": True}
    server.put("/_replicator/within", job)
    server.put("/_replicator/later", {**job, "source": url + "/copy", "since_seq": "now"})

    def wait_for_copy(count):
        wait_until(f"the copy has {count} documents", lambda: server.get("/copy")["doc_count"] == count, 30)
        time.sleep(2)  # for the checkpoint

    write(server, "early", 118)
    wait_for_copy(118)
    Site([other]).back_up()
    write(server, "late", 50)
    wait_for_copy(168)
    site.nodes = [server]
    site.back_up()
    site.nodes = [server, other]
    site.restore()

    assert site.resync("newer", check_mode=True)["changed"]
    assert site.resync("newer")["restarted"] == 1
    wait_for_copy(168)
