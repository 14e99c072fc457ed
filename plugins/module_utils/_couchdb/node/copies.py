# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Record a node's shard replicas on the node, and replay the recording elsewhere.

Before 3.0, CouchDB exposes shards only on the node-local port, which listens on loopback.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

from ... import _annotations as t
from ..._errors import FleetError
from ..._http import connection
from ..api.api import api_version
from ..api.client import NODE_LOCAL_ARGUMENTS
from .replicas import (
    PAIR_KEYS,
    Node,
    Replica,  # noqa: F401
    pair_of,
    sequence,
)

Json = t.Dict[str, t.Any]

LOOPBACK = "127.0.0.1"
CLUSTERED_PORT = 5984
SAMPLE = 20
"""The number of shards that the option sample records."""
ON_NODE_ARGUMENTS = dict(
    connection.arguments(CLUSTERED_PORT),
    host={"type": "str", "default": LOOPBACK},
    node_local_host={"type": "str", "default": LOOPBACK},
    name={"type": "str"},
    **NODE_LOCAL_ARGUMENTS
)
ARGUMENTS = dict(ON_NODE_ARGUMENTS, sole={"type": "bool", "default": False}, sample={"type": "bool", "default": False})


def named_node(client, params):
    # type: (t.Any, Json) -> tuple[Node, Json]
    """Return the node and its state. Fail if its Erlang name is unknown."""
    node = Node(client, params["host"], params["port"], params["name"])
    state = node.observe()
    if node.name is None:
        problem = "The node at {0} does not report its Erlang name, and no unique member has the address {1}"
        raise FleetError(
            problem.format(client.url, params["host"]),
            "a name, which identifies its replicas",
            "set name to that of -name in vm.args of the node",
            reason="name",
        )
    return node, state


def record(client, params):
    # type: (t.Any, Json) -> Json
    """Return everything that a sync check reads from this node. A missing replica is left out."""
    node, state = named_node(client, params)
    maps = client.shard_maps()
    names = shards_of_node(maps, node.name, only_unreplicated=params["sole"])
    if params.get("sample"):
        names = names[:SAMPLE]
    shards = {}
    for shard in names:
        replica = node.replica(shard)
        if replica is not None:
            shards[shard] = _record_replica(node, shard, replica)
    return {
        "host": params["host"],
        "port": params["port"],
        "name": node.name,
        "welcome": client.welcome(),
        "up": state["up"],
        "membership": {"all_nodes": state["all_nodes"], "cluster_nodes": state["cluster_nodes"]},
        "internal_replication_jobs": state["internal_replication_jobs"],
        "maps": maps,
        "shards": shards,
    }


def shards_of_node(maps, name, only_unreplicated):
    # type: (dict[str, Json], str, bool) -> list[str]
    """Return the sorted names of the shards that the maps assign to a node."""
    shards = []
    for ranges in maps.values():
        for shard, nodes in ranges.values():
            if only_unreplicated and nodes != [name]:
                continue
            if name in nodes:
                shards.append(shard)
    return sorted(shards)


def _record_replica(node, shard, replica):
    # type: (Node, str, Replica) -> Json
    return {
        "uuid": replica.uuid,
        "update_seq": replica.seq,
        "documents": replica.documents,
        "disk_format": replica.disk_format,
        "checkpoints": _newest_checkpoints(replica, node.checkpoints(shard)),
        "last_seq": node.last_seq(shard),
    }


def _newest_checkpoints(replica, checkpoints):
    # type: (Replica, list[Json]) -> list[Json]
    """Return the newest checkpoint of each pair that includes this replica."""
    seq_by_pair = {}  # type: dict[tuple[t.Any, ...], int]
    for checkpoint in checkpoints:
        pair = pair_of(checkpoint)
        source_node, source_uuid, target_node, target_uuid = pair
        is_source = source_node == replica.node and source_uuid == replica.uuid
        is_target = target_node == replica.node and target_uuid == replica.uuid
        if is_source or is_target:
            seq_by_pair[pair] = max(seq_by_pair.get(pair, 0), sequence(checkpoint.get("source_seq")))
    return [dict(zip(PAIR_KEYS, pair), source_seq=seq) for pair, seq in seq_by_pair.items()]


class RecordedClient(object):
    """A Client that replays a result of record(), which may be replaced between polls."""

    def __init__(self, recording):
        # type: (Json) -> None
        self.recording = recording

    def welcome(self):
        # type: () -> Json
        return self.recording["welcome"]

    def api(self):
        # type: () -> tuple[int, ...]
        return api_version(self.welcome())

    def up(self):
        # type: () -> Json
        return self.recording["up"]

    def membership(self):
        # type: () -> dict[str, list[str]]
        return self.recording["membership"]

    def node_name(self):
        # type: () -> str
        return self.recording["name"]

    def system(self, _node):
        # type: (str) -> Json
        return {"internal_replication_jobs": self.recording["internal_replication_jobs"]}

    def shard_maps(self):
        # type: () -> dict[str, Json]
        return self.recording["maps"]

    def shard_info(self, _node, shard):
        # type: (str, str) -> Json
        replica = self._replica(shard)
        return dict(replica, doc_count=replica["documents"], disk_format_version=replica["disk_format"])

    def shard_checkpoints(self, _node, shard):
        # type: (str, str) -> list[Json]
        return [{"history": self._replica(shard)["checkpoints"]}]

    def shard_last_seq(self, _node, shard):
        # type: (str, str) -> t.Optional[int]
        return self._replica(shard)["last_seq"]

    def _replica(self, shard):
        # type: (str) -> Json
        """Return a recorded replica. A missing one fails with the same reason as on a server."""
        replicas = self.recording["shards"]
        if shard not in replicas:
            raise FleetError("{0} has no replica of {1}".format(self.recording["name"], shard), reason="not-found")
        return replicas[shard]
