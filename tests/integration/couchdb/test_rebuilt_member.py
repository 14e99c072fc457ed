# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""What a rebuild asks of a real cluster, before one member starts empty and afterwards."""

import re
import shutil
import time
from urllib.parse import quote, unquote

import pytest
from ansible.module_utils.common.arg_spec import ArgumentSpecValidator

from ansible_collections.dbfleet.upgrade.plugins.module_utils._backup.meter import Meter
from ansible_collections.dbfleet.upgrade.plugins.module_utils._couchdb.api.client import connect_locally
from ansible_collections.dbfleet.upgrade.plugins.module_utils._couchdb.backup import header, view_builds
from ansible_collections.dbfleet.upgrade.plugins.module_utils._couchdb.node import erlang_cookie
from ansible_collections.dbfleet.upgrade.plugins.module_utils._operations import cloudant_security_sync
from ansible_collections.dbfleet.upgrade.plugins.modules import cloudant_cluster_info, cloudant_sync
from dbfleet_lab.couch_binaries import NEW
from dbfleet_lab.loopback import couchdb
from dbfleet_lab.shell import wait_until

FLAG = "/_node/_local/_config/couchdb/maintenance_mode"
DOCUMENTS = 300
SLOW_MAP = "function (doc) { var end = Date.now() + 10; while (Date.now() < end); emit(doc._id); }"


@pytest.fixture
def three(start_cluster):
    # Without a request for it, a change is then not replicated during the test.
    return start_cluster(3, NEW, config={"cluster": {"q": 1}, "mem3": {"sync_delay": 600_000}})


def run(module, nodes, **options):
    addresses = [{"host": couchdb.HOST, "port": node.port} for node in nodes]
    given = {"nodes": addresses, "username": nodes[0].user, "password": nodes[0].password, **options}
    validation = ArgumentSpecValidator(**module.SPEC).validate(given)
    assert not validation.error_messages
    return module.execute(validation.validated_parameters, False)


def shard(node, database):
    [name] = [name for name in node.get("/_node/_local/_all_dbs") if f"/{database}." in name]
    return f"/_node/_local/{quote(name, safe='')}"


def test_the_peers_show_what_would_be_lost(three):
    first, second, lost = three
    first.put("/safe")
    first.put("/disputed")
    first.put(f"{shard(first, 'disputed')}/_security", {"members": {"names": ["ann"]}})
    for database, nodes in (("sole", [lost]), ("elsewhere", [first])):
        ranges = {"by_node": {node.name: ["00000000-ffffffff"] for node in nodes}}
        ranges["by_range"] = {"00000000-ffffffff": [node.name for node in nodes]}
        first.put(f"/_node/_local/_dbs/{database}", {"shard_suffix": list(b".1"), **ranges})
    assert run(cloudant_cluster_info, [first, second], lost=lost.name)["lost"]["is_connected"]
    second.put(f"{shard(second, 'disputed')}/_security", {"members": {"names": ["bob"]}})
    lost.stop()
    wait_until("the peers have noticed", lambda: lost.name not in first.get("/_membership")["all_nodes"])

    survey = run(cloudant_cluster_info, [first, second], lost=lost.name)
    assert survey["problems"] == []
    assert survey["lost"]["is_member"]
    assert survey["lost"]["sole"] == [{"database": "sole", "range": "00000000-ffffffff"}]
    assert survey["lost"]["disputed"] == ["disputed"]

    second.stop()
    problems = run(cloudant_cluster_info, [first, second], lost=lost.name)["problems"]
    assert problems[0]["id"] == "member-unreached"


def test_a_peer_says_whether_it_accepts_a_cookie(new):
    cookie = re.search(r"-setcookie (\S+)", (new.directory / "vm.args").read_text())[1].strip("'")
    assert erlang_cookie.is_accepted(cookie, new.name, new.epmd_port) is True
    assert erlang_cookie.is_accepted("former", new.name, new.epmd_port) is False
    assert erlang_cookie.is_accepted(cookie, f"absent@{couchdb.HOST}", new.epmd_port) is None
    assert new.get("/_membership")["all_nodes"] == [new.name]


def start_empty(three):
    """Replace the last member by an empty one in maintenance mode. Return the members, with that one first."""
    member = three[-1]
    member.stop()
    shutil.rmtree(member.directory / "data")
    member.configure({"couchdb": {"maintenance_mode": True}})
    member.start()
    for node in three[:2]:
        node.get(f"/_node/{member.name}/_config/couchdb")
    couchdb.wait_connected(three)
    members = [member, *three[:2]]
    assert run(cloudant_sync, members, node=member.name, wait=120)["in_sync"]
    return members


@pytest.mark.extra
def test_an_empty_member_gets_limits_and_purges(three):
    peer, _second, member = three
    peer.put("/orders")
    peer.put("/orders/_revs_limit", 7)
    peer.put("/orders/_purged_infos_limit", 77)
    peer.put("/orders/_security", {"members": {"names": ["ann"]}})
    peer.put("/orders/d1", {})
    members = start_empty(three)
    own = shard(member, "orders")

    assert run(cloudant_security_sync, members, rebuilt={})["updated"] == ["orders"]
    assert member.get(f"{own}/_revs_limit") == 7
    assert member.get(f"{own}/_security") == {"members": {"names": ["ann"]}}

    peer.post("/orders/_purge", {"d1": [peer.get("/orders/d1")["_rev"]]})
    assert member.request("GET", f"{own}/d1")[0] == 200
    assert not run(cloudant_security_sync, members, rebuilt={})["changed"]
    assert member.request("GET", f"{own}/d1")[0] == 404

    member.put(FLAG, "nolb")
    assert run(cloudant_security_sync, members, rebuilt={})["updated"] == ["orders"]
    assert member.get("/orders/_purged_infos_limit") == 77


def builds_of(member):
    login = {"username": member.user, "password": member.password}
    address = {"host": couchdb.HOST, "port": member.port, "ssl": False, "validate_certs": True, "ca_path": None}
    client = connect_locally({**address, **login, "timeout": 60})
    directories = view_builds.index_dirs([str(member.directory / "data")])
    return view_builds.ViewBuilds(client, member.name, directories, Meter())


def test_the_views_that_the_indexer_has_missed_are_built(three, monkeypatch):
    monkeypatch.setattr(view_builds, "WAKE_INTERVAL", 2)
    peer, second, member = three
    peer.put("/orders")
    designs = [
        {"_id": "_design/app", "views": {"all": {"map": SLOW_MAP}}},
        {"_id": "_design/manual", "views": {"all": {"map": "function (doc) { emit(1); }"}}, "autoupdate": False},
        {"_id": "_design/unused", "views": {"all": {"map": "function (doc) { emit(2); }"}}, "autoupdate": False},
    ]
    peer.post("/orders/_bulk_docs", {"docs": [*designs, *({"_id": f"d{number}"} for number in range(DOCUMENTS))]})
    own = shard(peer, "orders")
    for node in (peer, second):
        wait_until("it has the documents", lambda node=node: node.get(own)["doc_count"] == len(designs) + DOCUMENTS)
        node.get(f"{own}/_design/app/_view/all?limit=0")
        node.get(f"{own}/_design/manual/_view/all?limit=0")
    name = unquote(own.rpartition("/")[2])
    member.configure({"ken.ignore": {name: True}})
    start_empty(three)
    member.delete(f"/_node/_local/_config/ken.ignore/{quote(name, safe='')}")
    changes = member.get(f"{own}/_changes")["results"]

    def indexed():
        return member.get(f"{own}/_design/app/_view/all?update=false&limit=0")["total_rows"]

    assert indexed() == 0
    builds = builds_of(member)
    assert builds.wait(time.monotonic, time.sleep) == ["orders/_design/manual"]
    assert indexed() == DOCUMENTS
    assert member.get(f"{own}/_changes")["results"] == changes

    member.put(FLAG, "false")
    assert builds.build(["orders/_design/manual"], time.monotonic, time.sleep) == []
    assert member.get(f"{own}/_design/manual/_view/all?update=false&limit=0")["total_rows"] == DOCUMENTS


def test_a_partitioned_view_is_built_in_each_shard_with_documents(three):
    peer, _second, member = three
    peer.put("/orders?partitioned=true&q=4")
    design = {"_id": "_design/manual", "views": {"all": {"map": "function (doc) { emit(1); }"}}, "autoupdate": False}
    peer.post("/orders/_bulk_docs", {"docs": [design, {"_id": "shop:1"}]})
    peer.get("/orders/_partition/shop/_design/manual/_view/all")
    start_empty(three)
    member.put(FLAG, "false")
    assert builds_of(member).build(["orders/_design/manual"], time.monotonic, time.sleep) == []
    files = (member.directory / "data").rglob("*.view")
    assert any(header.indexed_sequence(str(path)) for path in files if "/orders." in str(path))
