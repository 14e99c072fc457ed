# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""cloudant_sync and cloudant_copies_info on a real cluster: they pass only when every replica has caught up."""

from __future__ import annotations

import re
import shutil
import time

import pytest

from ansible_collections.dbfleet.upgrade.plugins.module_utils._couchdb.api.client import connect, connect_locally
from ansible_collections.dbfleet.upgrade.plugins.module_utils._couchdb.node import copies
from ansible_collections.dbfleet.upgrade.plugins.module_utils._couchdb.node.sync import compare
from ansible_collections.dbfleet.upgrade.plugins.module_utils._errors import FleetError
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._products.cloudant.copies import compared
from dbfleet_lab.clients.couch_load import Load
from dbfleet_lab.clients.couchdb_api import Couch
from dbfleet_lab.couch_binaries import NEW
from dbfleet_lab.loopback.couchdb import HOST, PASSWORD, USER, wait_connected
from dbfleet_lab.shell import wait_until

CONFIG = "/_node/_local/_config"
CONNECTION = {
    "ssl": False,
    "validate_certs": True,
    "ca_path": None,
    "username": USER,
    "password": PASSWORD,
    "auth": "basic",
    "timeout": 60,
    "retries": 2,
    "node_local_port": None,
}


def sync(nodes, *databases, check_mode=False, **options):
    """Run cloudant_sync for the last node."""
    params = {
        **CONNECTION,
        "nodes": [{"host": HOST, "port": node.port, "name": None} for node in nodes],
        "node": nodes[-1].name,
        "port": None,
        "all_pairs": False,
        "databases": list(databases) or None,
        "limit": 3600,
        "wait": 0 if check_mode else 120,
        "interval": 0.2,
        **options,
    }
    return compare(params, connect, check_mode, time.monotonic, time.sleep)


def compare_recordings(nodes):
    """Return the verdict on the last node from the results of cloudant_copies_info."""
    common = {**CONNECTION, "host": HOST, "node_local_host": HOST, "name": None, "sole": False}
    each = [{**common, "port": node.port} for node in nodes]
    results = [{"copies": copies.record(connect_locally(params), params)} for params in each]
    return compared(results, results, nodes[-1].name)


def refusal(nodes):
    with pytest.raises(FleetError) as caught:
        sync(nodes, check_mode=True)
    return caught.value.facts["reason"]


def write(node, database, count):
    node.post(f"/{database}/_bulk_docs?w=3", {"docs": [{}] * count})


def restart(nodes, sync_concurrency):
    """Restart all nodes. A concurrency of 0 suspends internal replication."""
    for node in nodes:
        node.stop()
    for node in nodes:
        node.configure({"mem3": {"sync_concurrency": sync_concurrency}})
        node.start(wait=False)
    wait_connected(nodes)


def test_every_kind_of_lag_is_found_and_then_repaired(start_cluster):
    """One database per kind of lag, so that they share the restarts."""
    first, second, third = nodes = start_cluster(config={"cluster": {"q": 1}})
    # The new version rewrites the design documents of these at startup.
    first.delete("/_users")
    first.delete("/_replicator")
    for name in ("intact", "inserted", "updated", "lost", "restored"):
        first.put(f"/{name}")
        first.put(f"/{name}/doc?w=3", {})
    assert sync(nodes)["in_sync"]
    files = {file.name.split(".")[0]: file for file in third.directory.glob("data/shards/*/*.couch")}
    backup = shutil.copy(files["restored"], third.directory)
    write(first, "restored", 20)
    assert sync(nodes)["in_sync"]

    third.put(f"{CONFIG}/couchdb/maintenance_mode", "true")
    third.stop()
    write(first, "inserted", 300)
    first.put("/updated/doc", first.get("/updated/doc"))
    files["lost"].unlink()
    shutil.copy(backup, files["restored"])
    first.put("/created")
    write(first, "created", 10)
    third.version = NEW
    restart(nodes, 0)
    found, recorded = sync(nodes, check_mode=True), compare_recordings(nodes)
    assert not found["in_sync"] and found["differing_maps"] == ["created"]
    assert all(recorded[key] == found[key] for key in ("in_sync", "differing_maps", "pairs", "pending"))
    pending = {name: sync(nodes, name, check_mode=True)["pending"] for name in files}
    assert (pending["intact"], pending["inserted"], pending["updated"]) == (0, 600, 2)
    assert pending["lost"] > 0 and pending["restored"] > 0

    restart(nodes, 10)
    assert sync(nodes)["in_sync"]
    first.stop()
    second.stop()
    third.put(f"{CONFIG}/couchdb/maintenance_mode", "false")
    counts = {"inserted": 301, "lost": 1, "restored": 21, "created": 10}
    assert {name: third.get(f"/{name}")["doc_count"] for name in counts} == counts
    assert third.get("/updated/doc")["_rev"].startswith("2-")


def test_security_change_needs_no_checkpoint(nodes):
    nodes[0].put("/db%2Feast")
    write(nodes[0], "db%2Feast", 40)
    assert sync(nodes)["in_sync"]
    nodes[0].put("/db%2Feast/_security", {"admins": {"roles": ["boss"]}})
    assert sync(nodes, "db/east", check_mode=True)["pairs"] == {"done": 8, "total": 8}


def test_node_in_maintenance_passes_under_load(nodes):
    with Load(Couch(HOST, (USER, PASSWORD), nodes[0].port)) as load:
        nodes[2].put(f"{CONFIG}/couchdb/maintenance_mode", "true")
        wait_until("clients have written", lambda: load.writes > 5)
        assert sync(nodes)["in_sync"]


def test_a_round_ends_although_the_node_misses_writes_before_every_call(nodes):
    nodes[0].put("/steady")
    assert sync(nodes)["in_sync"]
    nodes[2].put(f"{CONFIG}/couchdb/maintenance_mode", "true")

    def poll_after_a_write(**options):
        write(nodes[0], "steady", 20)
        return sync(nodes, wait=0, **options)

    polls = (poll_after_a_write() for _attempt in range(10))
    begun = next(poll["round"] for poll in polls if not poll["in_sync"])
    assert begun["misses_writes"]
    wait_until("the round ends", lambda: poll_after_a_write(round=begun)["in_sync"])


def test_second_node_out_of_service_is_refused(nodes):
    nodes[1].put(f"{CONFIG}/couchdb/maintenance_mode", "true")
    assert refusal(nodes) == "members"
    nodes[1].stop()
    assert refusal(nodes) == "unreachable"


def test_node_with_another_cookie_or_name_is_refused(start_cluster):
    _first, second = nodes = start_cluster(2)
    vm_args = second.directory / "vm.args"
    original = vm_args.read_text()
    vm_args.write_text(re.sub("-setcookie .*", "-setcookie changed", original))
    second.start()
    assert refusal(nodes) == "members"
    second.name = f"renamed@{HOST}"
    vm_args.write_text(re.sub("-name .*", f"-name {second.name}", original))
    second.start()
    assert refusal(nodes) == "members"
