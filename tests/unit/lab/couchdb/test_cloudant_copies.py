# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""On Cloudant Local, the results of cloudant_copies_info and of cloudant_sync lead to the same verdict."""

from __future__ import annotations

import json
import shutil
import time
from collections.abc import Iterator
from contextlib import contextmanager
from typing import Any

import pytest
from couchdb_sim.cluster import ADMIN, PASSWORD, Cluster, Member, wait_for

from ansible_collections.dbfleet.upgrade.plugins.module_utils._couchdb.api import client as couchdb_client
from ansible_collections.dbfleet.upgrade.plugins.module_utils._couchdb.api.client import connect_locally
from ansible_collections.dbfleet.upgrade.plugins.module_utils._couchdb.node import copies
from ansible_collections.dbfleet.upgrade.plugins.module_utils._couchdb.node.sync import compare
from ansible_collections.dbfleet.upgrade.plugins.module_utils._errors import FleetError
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._products.cloudant.copies import compared

pytest.importorskip("requests")

CONNECTION = {
    "ssl": False,
    "validate_certs": True,
    "ca_path": None,
    "username": ADMIN,
    "password": PASSWORD,
    "auth": "basic",
    "timeout": 20,
    "retries": 0,
}


def write(member: Member, count: int) -> None:
    assert member.request("POST", "/db/_bulk_docs", {"docs": [{}] * count}).status in (201, 202)


@contextmanager
def stopped(cluster: Cluster, member: Member) -> Iterator[None]:
    """Stop a node during the block; it restarts in maintenance mode."""
    member.set_maintenance("true")
    member.stop()
    yield
    member.start()
    cluster.wait_until_joined()


def recorded(member: Member, **changes: Any) -> dict[str, Any]:
    """Return the module's result for one node, as the controller receives it."""
    params = {
        **CONNECTION,
        "host": member.address,
        "port": member.port,
        "name": None,
        "sole": False,
        "node_local_host": member.address,
        "node_local_port": member.backdoor_port,
        **changes,
    }
    try:
        result = {"changed": False, "copies": copies.record(connect_locally(params), params)}
    except FleetError as error:
        result = {"failed": True, "msg": str(error), **error.facts}
    found: dict[str, Any] = json.loads(json.dumps(result))
    return found


def record(cluster: Cluster) -> list[dict[str, Any]]:
    return [recorded(member) for member in cluster.members]


def over_http(cluster: Cluster, subject: str | None) -> dict[str, Any]:
    params = {
        **CONNECTION,
        "nodes": [{"host": member.address, "port": member.port, "name": None} for member in cluster.members],
        "node": subject,
        "port": None,
        "node_local_port": cluster.members[0].backdoor_port,
        "all_pairs": False,
        "databases": None,
        "limit": 0,
        "wait": 0,
        "interval": 0.1,
    }
    try:
        return compare(params, couchdb_client.connect, True, time.monotonic, time.sleep)
    except FleetError as error:
        return {"msg": str(error), **error.facts}


def both(cluster: Cluster, node: Member | None) -> dict[str, Any]:
    """Return the verdict from the recorded state, and assert that cloudant_sync agrees."""
    subject = node.name if node else None
    found = record(cluster)
    answer = compared(found, found, subject)
    seen = over_http(cluster, subject)
    of_the_call = ("round", "changed", "seconds", "requests")
    assert answer == {key: value for key, value in seen.items() if key not in of_the_call}
    return answer


def wait_until_synced(cluster: Cluster) -> None:
    wait_for(lambda: over_http(cluster, None)["in_sync"], "the copies did not become equal")


def test_in_sync(slow_cluster: Cluster) -> None:
    first, _second, third = slow_cluster.members
    write(first, 20)
    wait_until_synced(slow_cluster)
    assert both(slow_cluster, None)["pairs"] == {"done": 12, "total": 12}
    found = both(slow_cluster, third)
    assert found["in_sync"] and found["pairs"] == {"done": 8, "total": 8}
    assert set(found["jobs"]) == {member.name for member in slow_cluster.members}


def test_restarted_node_catches_up(cluster: Cluster) -> None:
    first, _second, third = cluster.members
    with stopped(cluster, third):
        write(first, 20)
    wait_for(lambda: over_http(cluster, third.name)["in_sync"], "the node did not catch up")
    # The node may still have to checkpoint what it has just received, and the two verdicts must see one state.
    wait_for(lambda: over_http(cluster, third.name)["in_sync"], "the node's checkpoints did not follow")
    assert both(cluster, third)["pairs"] == {"done": 8, "total": 8}


def test_no_jobs_and_yet_stale(slow_cluster: Cluster) -> None:
    first, _second, third = slow_cluster.members
    with stopped(slow_cluster, third):
        write(first, 300)
    found = both(slow_cluster, third)
    assert set(found["jobs"].values()) == {0} and third.request("GET", "/_up").status == 404
    assert not found["in_sync"] and found["pairs"] == {"done": 4, "total": 8} and found["pending"] == 600
    assert {pair["database"] for pair in found["behind"]} == {"db"}, "without default/"


def test_updates_that_no_count_shows(slow_cluster: Cluster) -> None:
    first, _second, third = slow_cluster.members
    first.put("/db/doc", {"version": 1})
    wait_until_synced(slow_cluster)
    with stopped(slow_cluster, third):
        first.put("/db/doc", {"version": 2, "_rev": first.get("/db/doc")["_rev"]})
    assert both(slow_cluster, third)["pending"] == 2


def test_recreated_replicas(slow_cluster: Cluster) -> None:
    """The peers still have checkpoints for the deleted files."""
    first, _second, third = slow_cluster.members
    write(first, 30)
    wait_until_synced(slow_cluster)
    with stopped(slow_cluster, third):
        shutil.rmtree(third.home / "data/shards")
    found = both(slow_cluster, third)
    assert found["pairs"]["done"] == 0 and {pair["at"] for pair in found["behind"]} == {None}
    write(first, 1)
    assert not both(slow_cluster, third)["in_sync"]


def test_a_change_of_security_that_no_checkpoint_ever_reaches(cluster: Cluster) -> None:
    first, _second, third = cluster.members
    write(first, 10)
    wait_until_synced(cluster)
    security = {"admins": {"names": [], "roles": ["boss"]}, "members": {"names": [], "roles": []}}
    assert first.request("PUT", "/db/_security", security).status == 200
    assert both(cluster, third)["in_sync"]


def test_a_database_that_only_some_nodes_know(cluster: Cluster) -> None:
    first, second, third = cluster.members
    unaware = recorded(third)
    first.put("/new?q=1&n=3")
    found = [recorded(first), recorded(second), unaware]
    answer = compared(found, found, third.name)
    assert answer["differing_maps"] == ["new"] and not answer["in_sync"]
    assert {(pair["database"], pair["at"]) for pair in answer["behind"]} == {("new", None)}
    wait_until_synced(cluster)
    assert both(cluster, third)["in_sync"]


def test_writes_after_the_earlier_recordings_are_ignored(slow_cluster: Cluster) -> None:
    first, _second, third = slow_cluster.members
    write(first, 20)
    wait_until_synced(slow_cluster)
    earlier = record(slow_cluster)
    with stopped(slow_cluster, third):
        write(first, 50)
    later = record(slow_cluster)
    assert compared(later, earlier, third.name)["in_sync"]
    assert compared(later, later, third.name)["pending"] == compared(earlier, later, third.name)["pending"] == 100


def test_a_second_node_that_is_out(cluster: Cluster) -> None:
    _first, second, third = cluster.members
    second.set_maintenance("true")
    found = both(cluster, third)
    assert found["reason"] == "members" and second.name in found["msg"]


def test_an_unresponsive_node(cluster: Cluster) -> None:
    _first, second, third = cluster.members
    second.stop()
    found = record(cluster)
    assert found[1]["failed"] and "copies" not in found[1]
    answer = compared(found, found, third.name)
    assert answer["reason"] == over_http(cluster, third.name)["reason"] == "unreachable"
    assert "Result 2 of 3" in answer["msg"] and second.url in answer["msg"]
    whole = [found[0], found[2]]
    answer = compared(whole, whole, third.name)
    assert answer["reason"] == "members" and "member-count-differs" in {problem["id"] for problem in answer["problems"]}


@pytest.mark.parametrize("change", ["name", "cookie"])
def test_a_node_outside_the_cluster(cluster: Cluster, change: str) -> None:
    third = cluster.members[2]
    earlier = record(cluster)
    third.stop()
    if change == "name":
        third.set_name("renamed@127.0.0.13")
    else:
        third.set_cookie("changed")
    third.start()
    # both() queries the cluster twice, so the membership must have settled.
    if change == "name":
        cluster.wait_until_joined()
    else:
        wait_for(
            lambda: [len(one.get("/_membership")["all_nodes"]) for one in cluster.members] == [2, 2, 1], "no split"
        )
    assert both(cluster, third)["reason"] == "members"
    assert compared(record(cluster), earlier, third.name)["reason"] == "members"


def test_a_port_that_is_closed_is_named(cluster: Cluster) -> None:
    first = cluster.members[0]
    found = recorded(first, node_local_port=1)
    assert found["reason"] == "unreachable" and f"{first.address}:1 " in found["msg"]


def test_a_node_that_does_not_report_its_name(cluster: Cluster) -> None:
    """This happens on the node itself, when it is queried at an address that belongs to no member."""
    first = cluster.members[0]
    elsewhere = {"host": "localhost.invalid", "name": None}
    params = {**CONNECTION, **elsewhere, "port": first.port, "node_local_host": first.address, "sole": False}
    params["node_local_port"] = first.backdoor_port
    client = connect_locally({**params, "host": first.address})
    with pytest.raises(FleetError) as caught:
        copies.record(client, params)
    assert caught.value.facts["reason"] == "name" and "set name" in str(caught.value)
    found = copies.record(client, {**params, "name": first.name})
    assert found["name"] == first.name and found["internal_replication_jobs"] == 0 and len(found["shards"]) == 2


def test_no_secrets_and_no_histories(cluster: Cluster) -> None:
    first = cluster.members[0]
    for _time in range(3):
        write(first, 10)
        wait_until_synced(cluster)
    found = record(cluster)
    text = json.dumps(found)
    assert PASSWORD not in text and "password" not in text
    # Two peers, to each and from each.
    assert {len(copy["checkpoints"]) for result in found for copy in result["copies"]["shards"].values()} == {4}
