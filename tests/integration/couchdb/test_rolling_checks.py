# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The checks of a rolling upgrade against real CouchDB, while applications keep working."""

from __future__ import annotations

import os
import time
from concurrent.futures import ThreadPoolExecutor
from threading import Event

import pytest
import requests
from couch_modules import HOST, MAINTENANCE, call, call_cluster, shard_path

from ansible_collections.dbfleet.upgrade.plugins.module_utils._couchdb.api.client import Client
from ansible_collections.dbfleet.upgrade.plugins.module_utils._couchdb.api.transport import Transport
from ansible_collections.dbfleet.upgrade.plugins.module_utils._couchdb.node import stalled_logins
from ansible_collections.dbfleet.upgrade.plugins.module_utils._couchdb.node.swap_hooks import SingleNodeHooks
from ansible_collections.dbfleet.upgrade.plugins.module_utils._operations import (
    cloudant_baseline,
    cloudant_config,
    cloudant_config_info,
    cloudant_security_sync,
)
from ansible_collections.dbfleet.upgrade.plugins.module_utils._swap.journal import Journal, new_record
from ansible_collections.dbfleet.upgrade.plugins.modules import (
    cloudant_cluster_info,
    cloudant_node_info,
    cloudant_sync,
    couchdb_maintenance,
)
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._products.cloudant_db import compatibility, configuration
from dbfleet_lab.cache import Cache
from dbfleet_lab.couch_binaries import NEW, OLD, fetch


@pytest.fixture
def baseline(tmp_path):
    return lambda server, state: call(cloudant_baseline, server, state=state, state_dir=str(tmp_path))


def enter_maintenance(server, baseline):
    complete = baseline(server, "recorded")["complete"]
    server.put(MAINTENANCE, "true")
    assert complete or baseline(server, "recorded")["complete"]


def test_views_survive_an_upgrade_with_concurrent_writes(old, baseline):
    views = {
        "lib": {"double": "exports.of = function (n) { return 2 * n; };"},
        "sum/é x": {"map": "function (d) { emit(d._id, require('views/lib/double').of(d.n)); }", "reduce": "_sum"},
        "random": {"map": "function (d) { emit(Math.random(), null); }"},
    }
    for name, query in (("a%2Fb", ""), ("same", ""), ("parts", "?partitioned=true")):
        old.put(f"/{name}{query}")
        old.put(f"/{name}/p:1%20%2F+", {"n": 1, "_attachments": {"a": {"content_type": "text/plain", "data": "eA=="}}})
        old.put(f"/{name}/_design/app", {"views": views})
    old.post("/parts/_index", {"index": {"fields": ["n"]}})
    old.put("/same/_design/broken", {"language": "cobol", "views": {"v": {"map": "x"}}})
    assert not baseline(old, "recorded")["complete"]
    old.put("/same/late", {"n": 2})
    old.put(MAINTENANCE, "true")
    assert baseline(old, "recorded")["complete"]
    old.start(NEW)
    result = baseline(old, "compared")
    assert (result["differences"], result["after"]["views"]) == ([], 3), result["notes"]
    assert ["_design/broken/_view/v already failed" in note for note in result["notes"]] == [True]
    assert not [name for name in old.get("/_node/_local/_all_dbs") if "dbfleet" in name]


@pytest.mark.extra
def test_changed_query_servers_are_found(start_couchdb, baseline, monkeypatch, tmp_path):
    def use_engine(prelude):
        main = tmp_path / "main.js"
        source = (fetch(Cache.of_user(), NEW) / "couchdb/share/server/main.js").read_text()
        main.write_text(source.replace("sandbox.emit =", f"{prelude} sandbox.emit ="))
        monkeypatch.setenv("COUCHDB_QUERY_SERVER_LEGACY", f"./bin/couchjs {main}")

    use_engine("sandbox.legacy = 1;")
    server = start_couchdb(NEW, config={"native_query_servers": {"enable_erlang_query_server": True}})
    server.put("/shop?q=1")
    server.post("/shop/_bulk_docs", {"docs": [{"_id": f"{n:03}", "n": n} for n in range(100)]})
    views = {
        "rare": {"map": "function (d) { if (d.n == 50) emit(legacy, 1); }"},
        "value": {"map": "function (d) { emit(1, typeof legacy); }"},
        "reduce": {"map": "function (d) { emit(1, 1); }", "reduce": "function () { return legacy; }"},
        "fine": {"map": "function (d) { emit(d.n, 1); }"},
    }
    server.put("/shop/_design/js", {"language": "legacy", "views": views})
    server.put("/shop/_design/erl", {"language": "erlang", "views": {"native": {"map": "fun({D}) -> Emit(1, 1) end."}}})
    assert server.get("/shop/_design/js/_view/rare")["rows"]
    enter_maintenance(server, baseline)
    use_engine("")
    server.configure({"native_query_servers": {"enable_erlang_query_server": False}})
    server.start()
    found = dict(
        one["message"].partition("/_view/")[2].split(" ", 1) for one in baseline(server, "compared")["differences"]
    )
    assert sorted(found) == ["native", "rare", "reduce", "value"]
    assert "0 instead of 1" in found["rare"] and "unknown_query_language" in found["native"]


def test_client_changes_are_no_loss_but_a_damaged_shard_is(new, baseline, tmp_path):
    for name in ("deleted", "lost", "opened"):
        new.put(f"/{name}?q=1")
    enter_maintenance(new, baseline)
    new.delete("/deleted")
    new.put("/created")
    new.put(shard_path(new, "opened") + "/_security", {})
    assert baseline(new, "compared")["differences"] == []
    new.delete(shard_path(new, "lost"))
    recorded = tmp_path / "maintenance_copies.json"
    recorded.write_text(recorded.read_text().replace("_admin", "staff"))
    assert {one["id"] for one in baseline(new, "compared")["differences"]} == {"data-missing", "security-changed"}


def test_wrong_data_directory_is_not_mistaken_for_deleted_databases(start_couchdb, baseline, tmp_path):
    server = start_couchdb(NEW)
    enter_maintenance(server, baseline)
    server.configure({"couchdb": {"database_dir": tmp_path / "empty"}})
    server.start()
    assert {one["id"] for one in baseline(server, "compared")["differences"]} == {"data-missing"}


class Single:
    """A node with many shards, and the hooks of its swap."""

    def __init__(self, server, directory):
        self.server = server
        for name in ("cold?q=1", "many?q=12"):
            server.put(f"/{name}")
        self.options = {"state_dir": str(directory), "home": "/", "name": server.name}
        defaults = {name: option.get("default") for name, option in cloudant_baseline.ARGUMENTS.items()}
        baseline = defaults | self.options | {"port": server.port, "username": server.user}
        self.hooks = SingleNodeHooks({"baseline": baseline, "password": server.password})
        self.journal = Journal(new_record("c1", "swapped", "r1"), time.time, time.monotonic, lambda _record: None)
        (self.file,) = server.directory.glob("data/shards/*/cold.*.couch")

    def baseline(self, state):
        return call(cloudant_baseline, self.server, state=state, **self.options)


def test_a_single_node_serves_until_its_stop_and_keeps_its_baseline(new, tmp_path, monkeypatch):
    node = Single(new, tmp_path)
    revision = new.put("/many/purged", {})["rev"]
    node.baseline("recorded")
    paths, request = [], Client.node_local
    monkeypatch.setattr(Client, "node_local", lambda *given: paths.append(given[3][0]) or request(*given))
    new.put("/many/late", {})
    node.hooks.before_stop(node.journal)
    assert new.request("GET", "/_up")[0] == 200
    assert not [path for path in paths if "cold" in path]
    new.post("/many/_purge", {"purged": [revision]})
    assert node.baseline("compared")["differences"] == []

    new.delete(shard_path(new, "cold"))
    node.baseline("recorded")  # as a resumed run does
    assert [one["id"] for one in node.baseline("compared")["differences"]] == ["data-missing"]


def test_a_single_node_that_lost_its_last_write_differs(new, tmp_path):
    node = Single(new, tmp_path)
    node.baseline("recorded")
    size = node.file.stat().st_size
    new.put("/cold/late", {})
    new.post("/many/_bulk_docs", {"docs": [{"_id": str(number)} for number in range(200)]})
    node.hooks.before_stop(node.journal)
    new.stop()
    os.truncate(node.file, size)
    new.start()
    (difference,) = node.baseline("compared")["differences"]
    assert "has the update sequence" in difference["message"]


def test_a_single_node_admits_its_users_until_its_stop_and_from_its_start(old, tmp_path):
    def status_for(user):
        return old.request("GET", "/_session", auth=(user, "pw"))[0]

    def prepare(version, maintenance):
        change = {"state": "prepared", "source": old.version, "version": version, "members": []}
        directories = {"etc_dir": str(old.directory), "state_dir": str(tmp_path)}
        cloudant_config.execute({**change, **directories, "maintenance": maintenance}, False)

    node = Single(old, tmp_path)
    node.baseline("recorded")
    prepare(NEW, maintenance=True)  # as an interrupted run of 0.4.0 has
    for version, user in ((NEW, "ann"), (OLD, "bob")):
        old.put(f"/_users/org.couchdb.user:{user}", {"name": user, "password": "pw", "roles": [], "type": "user"})
        prepare(version, maintenance=False)
        node.hooks.before_stop(node.journal)
        assert status_for(user) == 200
        old.start(version)
        assert status_for(user) == 200


def test_a_member_leaves_maintenance_mode_through_nolb(nodes):
    nodes[0].put("/shop?q=3&n=1")
    nodes[0].put(MAINTENANCE, "true")
    seen = []
    for state in ("nolb", "enabled", "nolb", "disabled"):
        call(couchdb_maintenance, nodes[0], host=HOST, state=state, node=nodes[0].name, force=True)
        seen.append((nodes[0].request("GET", "/_up")[0], nodes[0].request("GET", "/shop")[0]))
    assert seen == [(404, 200), (404, 412), (404, 200), (200, 200)]


def test_missed_security_change_is_applied_before_the_node_serves(nodes):
    revoked = {"members": {"names": ["only-me"]}}
    nodes[1].put("/shop?q=1&n=2")
    (holders,) = nodes[1].get("/shop/_shards")["shards"].values()
    nodes = sorted(nodes, key=lambda node: node.name not in holders)
    nodes[0].put(MAINTENANCE, "true")
    nodes[1].put(shard_path(nodes[1], "shop") + "/_security", revoked)
    own = shard_path(nodes[0], "shop") + "/_security"
    assert call_cluster(cloudant_security_sync, nodes, wait=0, check_mode=True)["changed"]
    assert nodes[0].get(own) != revoked
    result = call_cluster(cloudant_security_sync, nodes)
    assert (result["updated"], result["differences"], nodes[0].get(own)) == (["shop"], [], revoked)
    assert not call_cluster(cloudant_security_sync, nodes)["changed"]


def test_a_node_catches_up_although_each_request_first_times_out(nodes, monkeypatch):
    nodes[1].put("/shop?q=1")
    nodes[0].put(MAINTENANCE, "true")
    nodes[1].put("/shop/missed", {})
    nodes[1].put(shard_path(nodes[1], "shop") + "/_security", {})
    nodes[2].put(shard_path(nodes[2], "shop") + "/_security", {})
    send = Transport._send_once
    lost = set()

    def lose_first_response(transport, session, method, url, *rest):
        has_login = session is not transport._anonymous_session
        if has_login and method != "PUT" and url not in lost:
            lost.add(url)
            raise requests.exceptions.ReadTimeout("Read timed out")
        return send(transport, session, method, url, *rest)

    monkeypatch.setattr(Transport, "_send_once", lose_first_response)
    monkeypatch.setattr(stalled_logins, "PAUSE", 0)
    assert call_cluster(cloudant_sync, nodes, node=nodes[0].name, interval=0.2, wait=60)["in_sync"]
    assert any("_local_docs" in url for url in lost)
    lost.clear()
    assert call_cluster(cloudant_security_sync, nodes)["differences"] == []
    assert any(url.endswith("/_security") for url in lost)


@pytest.fixture
def diverged(nodes):
    """The nodes, the first two of which hold shop. Only the second has made it public."""
    nodes[0].put("/shop?q=1&n=2")
    (holders,) = nodes[0].get("/shop/_shards")["shards"].values()
    nodes = sorted(nodes, key=lambda node: node.name not in holders)
    nodes[1].put(shard_path(nodes[1], "shop") + "/_security", {})
    return nodes


def test_a_stale_peer_does_not_widen_access(diverged):
    disputed = [one["database"] for one in call_cluster(cloudant_security_sync, diverged, wait=0)["differences"]]
    diverged[0].put(MAINTENANCE, "true")
    assert call_cluster(cloudant_security_sync, diverged, wait=0, disputed=disputed)["differences"]
    assert diverged[0].get(shard_path(diverged[0], "shop") + "/_security")["members"] == {"roles": ["_admin"]}


def test_a_security_change_during_the_repair_survives(diverged, monkeypatch):
    newer, send, writes = {"members": {"names": ["ann"]}}, Client.node_local, []

    def racing(client, method, *arguments, **options):
        if method == "PUT" and not writes:
            writes.append(diverged[1].put("/shop/_security", newer))
        return send(client, method, *arguments, **options)

    monkeypatch.setattr(Client, "node_local", racing)
    diverged[0].put(MAINTENANCE, "true")
    assert call_cluster(cloudant_security_sync, diverged, wait=0)["differences"] == []
    assert [node.get(shard_path(node, "shop") + "/_security") for node in diverged[:2]] == [newer] * 2


@pytest.mark.extra
def test_couchdb_repairs_a_node_in_service(nodes):
    nodes[0].put("/shop?q=1")
    nodes[0].put(shard_path(nodes[0], "shop") + "/_security", {})
    result = call_cluster(cloudant_security_sync, nodes)
    assert (result["updated"], result["differences"]) == ([], []) and nodes[0].get("/shop/_security")["members"]


@pytest.mark.extra
def test_repeated_keys_are_read_as_each_version_does(start_couchdb):
    server = start_couchdb(OLD)
    with (server.directory / "local.ini").open("a") as ini:
        ini.write("[app]\nkey =\nkey = one\nsame = 1\n[app]\nkey = two\nsame = 1\n")
    for version, value in ((OLD, "one"), (NEW, "two")):
        server.start(version)
        files = cloudant_config_info.info(str(server.directory), version)["files"]
        assert configuration.setting(files, "app", "key") == server.get("/_node/_local/_config/app/key") == value
    (found,) = compatibility.behavior_findings(files, OLD, NEW)
    assert "repeats [app] key. " in found["message"]
    assert compatibility.behavior_findings(files, NEW, "3.4.3") == []


def test_peers_that_disagree_are_reported_and_not_copied(nodes):
    nodes[0].put("/shop?q=1")
    nodes[0].put(MAINTENANCE, "true")
    for node in nodes:
        node.put(shard_path(node, "shop") + "/_security", {"members": {"names": [node.name]}})
    result = call_cluster(cloudant_security_sync, nodes, wait=0)
    assert not result["changed"]
    assert [one["message"] for one in result["differences"]] == ["the replicas of shop disagree"]
    nodes[1].put(shard_path(nodes[1], "shop") + "/_security", {"members": {"names": [nodes[0].name]}})
    assert call_cluster(cloudant_security_sync, nodes, wait=0)["differences"] == []


def test_gates_pass_while_databases_are_created_and_deleted(nodes, baseline):
    stop = Event()

    def application():
        for number in range(2000):
            nodes[1].put(f"/tenant{number}?q=1")
            nodes[1].put(f"/tenant{number}/_security", {"members": {"names": [str(number)]}})
            nodes[1].put(f"/tenant{number}/doc", {})
            if number > 1:
                nodes[1].delete(f"/tenant{number - 2}")
            if stop.wait(0.05):
                break

    with ThreadPoolExecutor() as pool:
        running = pool.submit(application)
        try:
            for _attempt in range(5):
                assert call_cluster(cloudant_cluster_info, nodes)["problems"] == []
            enter_maintenance(nodes[0], baseline)
            assert baseline(nodes[0], "compared")["differences"] == []
            assert call_cluster(cloudant_sync, nodes, node=nodes[0].name, interval=0.2, wait=60)["in_sync"]
            call_cluster(cloudant_security_sync, nodes, wait=0)
            nodes[0].put(MAINTENANCE, "false")
            assert call_cluster(cloudant_security_sync, nodes)["differences"] == []
            assert not running.done(), running.result()
        finally:
            stop.set()


def test_javascript_engine_is_reported(new):
    assert call(cloudant_node_info, new, host=HOST, gather=["javascript"])["javascript_engine"] == "spidermonkey 91"
