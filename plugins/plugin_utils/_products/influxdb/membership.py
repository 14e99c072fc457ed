# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Decides whether a server is standalone.

The members of a cluster each hold a part of the shards, and the metadata of all of them. A later version starts on such
a node, and serves that part as if it were everything. The verification passes, because no file is lost.

A server of 0.10 or 0.11 is therefore standalone only if it says so itself. Its files cannot show that: 0.11 writes no
peers.json. If it does not say, the result is unknown, and the swap still refuses a metastore backup that lists several
nodes.
"""

from __future__ import annotations

from ....module_utils._evidence import unknown
from ..._node.checks import finding, some
from ..._records import Finding
from ..._versions import parse
from .check_runner import Target, fact
from .node import has_raft
from .records import InfluxNode

CLUSTER_REMEDY = (
    "migrate the cluster to InfluxDB Enterprise with the vendor's help, or to a new server by export and import"
)


def cluster_problem(node: InfluxNode, target: Target) -> str | None:
    """Return the problem if the server or peers.json names other members."""
    listings = [
        fact(node, "server.members.data_nodes") or [],
        fact(node, "server.members.meta_nodes") or [],
        node["peers"],
    ]
    members = max(listings, key=len)
    if len(members) < 2:
        return None
    return (
        f"The node belongs to a cluster of {len(members)} ({some(members)}). Clusters of 0.10 and 0.11 cannot be upgraded to a"
        " later open source version"
    )


def membership_findings(node: InfluxNode) -> list[Finding]:
    """Return a finding for a data node, and for a server of 0.10 or 0.11 that did not list its members."""
    server = node.get("server")
    version = parse(node.get("version") or "")
    if not server or not version:  # other findings say why
        return []
    if version.enterprise:
        message = f"The server reports the version {node['version']}, so it is a data node of a cluster"
        remedy = "upgrade the cluster with the playbook dbfleet.upgrade.influxdb_enterprise"
        return [finding("metastore-cluster", "error", message, remedy)]
    if not has_raft(node["version"]):
        return []
    if fact(node, "server.members.data_nodes") and fact(node, "server.members.meta_nodes"):
        return []
    return [
        unknown(
            "members-unchecked",
            "whether the node is part of a cluster, which the upgrade would split",
            server.get("members_error") or "the server did not list its members",
            "run SHOW SERVERS as an administrator. If it lists only this server, add members-unchecked to fleet_accept",
            subjects=[],
        )
    ]
