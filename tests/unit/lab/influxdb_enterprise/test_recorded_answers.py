# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The meta node simulator matches the recorded responses of real nodes, including their quirks."""

from __future__ import annotations

import json
import sys
import time
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import pytest

TESTS = Path(__file__).resolve().parents[3]
sys.path.insert(0, str(TESTS / "lab"))
sys.path.insert(0, str(TESTS / "lab/simulators/influxdb_enterprise"))

from enterprise_sim.web import Request, request_json, send_request  # noqa: E402  (the path above is needed first)

from ansible_collections.dbfleet.upgrade.tests.unit.lab.influxdb_enterprise import meta_nodes  # noqa: E402
from ansible_collections.dbfleet.upgrade.tests.unit.lab.influxdb_enterprise.meta_nodes import (  # noqa: E402
    VERSION,
    Node,
    poll,
    posted,
)

data_node = meta_nodes.data_node

RECORDED = json.loads((TESTS / "fixtures/influxdb-cluster/answers-1.8.11-c1.2.0.json").read_text(encoding="utf-8"))


@pytest.fixture
def cluster(tmp_path: Path, data_node: str) -> Iterator[list[Node]]:
    """Three meta nodes and a data node."""
    nodes = [Node(tmp_path / str(number)) for number in range(3)]
    for node in nodes:
        posted(nodes[0], "/join", node.meta.http)
    posted(nodes[0], "/add-data", data_node)
    poll(nodes)
    yield nodes
    for node in nodes:
        node.stop()


def shape(found: Any) -> Any:
    """Return a response's nested keys and value types."""
    if isinstance(found, dict):
        return {key: shape(value) for key, value in found.items()}
    return [shape(found[0])] if isinstance(found, list) and found else type(found)


@pytest.mark.parametrize(
    ("page", "recorded"),
    [("/status", "leader"), ("/show-cluster", "members"), ("/show-shards?verbose=true", "shards")],
)
def test_responses_have_the_recorded_shape(cluster: list[Node], page: str, recorded: str) -> None:
    assert shape(request_json(cluster[0].meta.http, page)) == shape(RECORDED[recorded])


def test_loss_of_quorum_returns_no_members_and_no_error(cluster: list[Node]) -> None:
    for node in cluster[1:]:
        node.stop()
    cluster[0].meta.poll()
    assert request_json(cluster[0].meta.http, "/show-cluster") == RECORDED["no_members"]
    status = request_json(cluster[0].meta.http, "/status")
    assert (status["leader"], status["peers"]) == (
        RECORDED["without_quorum"]["leader"],
        RECORDED["without_quorum"]["peers"],
    )
    assert send_request(cluster[0].meta.http, Request("GET", "/ping")).status == 200


def test_a_new_leader_stays_after_the_old_one_returns(cluster: list[Node]) -> None:
    first = next(node for node in cluster if node.meta.raft == node.meta.leader)
    others = [node for node in cluster if node is not first]
    first.stop()
    poll(others)
    assert {node.meta.leader for node in others} == {min(node.meta.raft for node in others)}


def test_a_follower_lags_until_it_polls(cluster: list[Node], data_node: str) -> None:
    leader = next(node for node in cluster if node.meta.raft == node.meta.leader)
    follower = next(node for node in cluster if node is not leader)
    leader.meta.add("data", {"tcpAddr": "late:8088", "httpAddr": "late:8086", "status": "joined"})
    assert len(request_json(follower.meta.http, "/show-cluster")["data"]) == 1
    follower.meta.poll()
    assert len(request_json(follower.meta.http, "/show-cluster")["data"]) == 2


def test_the_version_of_a_silent_member_expires(cluster: list[Node], data_node: str) -> None:
    def release() -> str:
        return str(request_json(cluster[0].meta.http, "/show-cluster")["data"][0]["version"])

    assert release() == RECORDED["member_down"]["data"][1]["version"] == ""
    body = json.dumps({"tcpAddr": data_node, "version": VERSION}).encode()
    send_request(cluster[0].meta.http, Request("POST", "/announce", {}, body))
    assert release() == VERSION
    cluster[0].meta.heard[data_node] = VERSION, time.time() - 31
    assert release() == ""


def test_adding_a_member_is_idempotent(cluster: list[Node], data_node: str) -> None:
    assert json.loads(posted(cluster[0], "/add-data", data_node).body)["id"] == 4
