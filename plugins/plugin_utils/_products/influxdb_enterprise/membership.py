# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Checks the files from which a node finds its cluster again after a restart.

A running node keeps its membership in memory, so the cluster looks healthy although these files are gone. A data node
needs client.json, which names the meta nodes, and a meta node needs raft.db. A missing or damaged file is the error
membership-lost. A client.json that cannot be read, or that names none of the current meta nodes, is
membership-unchecked. Of raft.db, only the size is checked.
"""

from __future__ import annotations

import base64
import json

from ....module_utils._evidence import unknown
from ....module_utils._influxdb.formats.shards import CLIENT_FILE
from ..._node.checks import finding, some
from ..._records import Facts, Finding
from ..._records.node import Slurped
from ..influxdb.records import EnterpriseNode
from .node import DATA, META, members_of_kind

SMALLEST_RAFT_LOG = 4 * 4096
"""An empty bolt file has four pages."""


def membership_file(node: EnterpriseNode) -> str:
    """Return the path of the file that the node reads at its start."""
    name = CLIENT_FILE if node["kind"] == DATA else "raft.db"
    return f"{node['settings']['meta_dir']}/{name}"


def client_file_findings(node: EnterpriseNode, slurped: Slurped, cluster: Facts) -> list[Finding]:
    """Return a finding unless a data node's client.json, as slurp returned it, names a meta node of the cluster."""
    path = membership_file(node)
    meta_nodes = [member["address"] for member in members_of_kind(cluster, META)]
    remedy = _client_file_remedy(node, meta_nodes)
    question = "whether the node finds its cluster after a restart"

    if "content" not in slurped:
        error = str(slurped.get("msg", ""))
        if "not found" in error.lower():
            return [_lost(f"{path} is missing, so after a restart the node would serve no database", remedy)]
        return [unknown("membership-unchecked", question, f"{path} cannot be read: {error}", remedy, subjects=[path])]

    servers = _meta_servers(slurped["content"])
    if not servers:
        return [_lost(f"{path} is damaged or names no meta node, so the node would not rejoin after a restart", remedy)]
    if not meta_nodes:  # the cluster has a finding of its own
        return []
    current_addresses = {address.lower() for address in meta_nodes}
    if any(server.lower() in current_addresses for server in servers):
        return []
    cause = f"{path} names {some(servers)}, but the meta nodes are {some(meta_nodes)}"
    return [unknown("membership-unchecked", question, cause, remedy, subjects=[*servers, *meta_nodes])]


def _meta_servers(content: str) -> list[str]:
    """Return the addresses in the Base64 content of client.json, or none if it is damaged."""
    try:
        servers = json.loads(base64.b64decode(content))["MetaServers"]
    except (ValueError, KeyError, TypeError):
        return []
    if isinstance(servers, list) and all(isinstance(server, str) for server in servers):
        return servers
    return []


def _client_file_remedy(node: EnterpriseNode, meta_nodes: list[str]) -> str:
    source = "copy the file from another data node"
    if meta_nodes:
        content = json.dumps({"MetaServers": meta_nodes}, separators=(",", ":"))
        source += f", or write {content} into it"
    service = node["service"]["name"]
    return f"{source}, readable for the service's user. If the node already serves no database, restart {service}"


def raft_log_findings(node: EnterpriseNode, stat: Facts) -> list[Finding]:
    """Return a finding unless a meta node has its Raft log. stat is that key of the module's result."""
    if stat.get("isreg") and stat.get("size", 0) >= SMALLEST_RAFT_LOG:
        return []
    message = f"{membership_file(node)} is missing or damaged, so the node would lose its metadata in a restart"
    remedy = (
        "if the other meta nodes have theirs and a majority, stop this node, empty its meta directory and start it:"
        " the leader sends it the metadata. Otherwise back up the cluster before any restart"
    )
    return [_lost(message, remedy)]


def _lost(message: str, remedy: str) -> Finding:
    return finding("membership-lost", "error", message, remedy)
