# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Record a node's shard replicas locally and replay them elsewhere. Before 3.0, shards are exposed only on loopback."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

from ..._errors import FleetError
from ..._http import connection
from ..api.api import api_version
from ..api.client import NODE_LOCAL_ARGUMENTS
from .sync import PAIR_KEYS, Node, sequence

try:
    from typing import Any, Dict, List, Optional, Tuple  # noqa: F401 (read by type comments)

    from .sync import Copy  # noqa: F401

    Found = Dict[str, Any]
except ImportError:  # Python 2.7 on the node has no typing
    pass

LOOPBACK = "127.0.0.1"
ON_NODE_ARGUMENTS = dict(
    connection.arguments(5984),
    host={"type": "str", "default": LOOPBACK},
    node_local_host={"type": "str", "default": LOOPBACK},
    name={"type": "str"},
    **NODE_LOCAL_ARGUMENTS
)
ARGUMENTS = dict(ON_NODE_ARGUMENTS, sole={"type": "bool", "default": False})


def named_node(client, params):
    # type: (Any, Found) -> Tuple[Node, Found]
    """Return the node, which must have an Erlang name, and its state."""
    node = Node(client, params["host"], params["port"], params["name"])
    found = node.observe()
    if node.name is None:
        raise FleetError(
            "The node at {0} does not report its Erlang name, and no unique member has the address {1}".format(
                client.url, params["host"]
            ),
            "a name, which identifies its replicas",
            "set name to that of -name in vm.args of the node",
            reason="name",
        )
    return node, found


def record(client, params):
    # type: (Any, Found) -> Found
    """Return everything that a sync check reads from this node."""
    node, found = named_node(client, params)
    maps = client.shard_maps()
    copies = [(shard, _copy(node, shard)) for shard in held(maps, node.name, params["sole"])]
    return {
        "host": params["host"],
        "port": params["port"],
        "name": node.name,
        "welcome": client.welcome(),
        "up": found["up"],
        "membership": {key: found[key] for key in ("all_nodes", "cluster_nodes")},
        "internal_replication_jobs": found["internal_replication_jobs"],
        "maps": maps,
        "shards": {shard: copy for shard, copy in copies if copy},
    }


def held(maps, name, sole):
    # type: (Dict[str, Found], str, bool) -> List[str]
    """List the node's shards; with sole, only the unreplicated ones."""
    own = [(shard, nodes) for ranges in maps.values() for shard, nodes in ranges.values() if name in nodes]
    return sorted(shard for shard, nodes in own if not sole or nodes == [name])


def _copy(node, shard):
    # type: (Node, str) -> Optional[Found]
    copy = node.copy(shard)
    if copy is None:
        return None
    return {
        "uuid": copy.uuid,
        "update_seq": copy.seq,
        "documents": copy.documents,
        "disk_format": copy.disk_format,
        "checkpoints": _newest(copy, node.checkpoints(shard)),
        "last_seq": node.last_seq(shard),
    }


def _newest(copy, entries):
    # type: (Copy, List[Found]) -> List[Found]
    """Return the newest checkpoint of each pair that includes this replica."""
    found = {}  # type: Dict[Tuple[Any, ...], int]
    for entry in entries:
        pair = tuple(entry.get(key) for key in PAIR_KEYS)
        if (copy.node, copy.uuid) in (pair[:2], pair[2:]):
            found[pair] = max(found.get(pair, 0), sequence(entry.get("source_seq")))
    return [dict(zip(PAIR_KEYS, pair), source_seq=reached) for pair, reached in found.items()]


class RecordedClient(object):
    """A Client that replays a recording, which may be replaced between polls."""

    def __init__(self, recording):
        # type: (Found) -> None
        self.recording = recording

    def welcome(self):
        # type: () -> Found
        return self.recording["welcome"]

    def api(self):
        # type: () -> Tuple[int, ...]
        return api_version(self.welcome())

    def up(self):
        # type: () -> Found
        return self.recording["up"]

    def membership(self):
        # type: () -> Dict[str, List[str]]
        return self.recording["membership"]

    def node_name(self):
        # type: () -> str
        return self.recording["name"]

    def system(self, _node):
        # type: (str) -> Found
        return {"internal_replication_jobs": self.recording["internal_replication_jobs"]}

    def shard_maps(self):
        # type: () -> Dict[str, Found]
        return self.recording["maps"]

    def shard_info(self, _node, shard):
        # type: (str, str) -> Found
        copy = self._copy(shard)
        return dict(copy, doc_count=copy["documents"], disk_format_version=copy["disk_format"])

    def shard_checkpoints(self, _node, shard):
        # type: (str, str) -> List[Found]
        return [{"history": self._copy(shard)["checkpoints"]}]

    def shard_last_seq(self, _node, shard):
        # type: (str, str) -> Optional[int]
        return self._copy(shard)["last_seq"]

    def _copy(self, shard):
        # type: (str) -> Found
        copies = self.recording["shards"]
        if shard not in copies:
            raise FleetError("{0} has no replica of {1}".format(self.recording["name"], shard), reason="not-found")
        return copies[shard]
