# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Queries the cluster, and waits for a changed node to rejoin it."""

from __future__ import annotations

import time
from collections.abc import Sequence
from typing import Any

from .....module_utils._errors import FleetError
from ...._ansible import console
from ...._node.gates import fail_on
from ...._records import Facts, Finding, Result
from .. import checks
from ..membership import client_file_findings, membership_file, raft_log_findings
from ..node import DATA, META, addresses, endpoints, member_in, uses_https
from ..peers import peer_findings
from ..scope import ClusterNode

POLL_SECONDS = 2
POLLS_PER_PROGRESS_LINE = 5


def _connection(db: ClusterNode) -> Facts:
    return {"validate_certs": db.validate_certs, "ca_path": db.ca_path or None, **db.login}


def query_cluster(db: ClusterNode, candidates: Sequence[Any] = (), **overrides: Any) -> Result:
    """Store and return the members and shards, or the error.

    candidates are further hosts that may be meta nodes. overrides are options of influxdb_cluster_info.
    """
    members = [*db.members, *candidates]
    options = dict(_connection(db))
    if db.shared_secret:  # it replaces the password only for the meta nodes
        options["password"] = None
        options["shared_secret"] = db.shared_secret
    options["data_nodes"] = endpoints(members)
    options["license"] = True
    options.update(overrides)
    db.cluster_info = db.api_client.attempt(
        "influxdb_cluster_info",
        meta_nodes=addresses(members, META),
        ssl=uses_https(members, META),
        data_password=db.admin_password or None,
        **options,
    )
    return db.cluster_info


def _query_handoff(db: ClusterNode, stall_timeout: int, **options: Any) -> Result:
    """Return the hinted handoff queues of all data nodes, or the error."""
    data_nodes = addresses(db.members, DATA)
    return db.api_client.attempt(
        "influxdb_hinted_handoff_info",
        data_nodes=data_nodes,
        ssl=uses_https(db.members, DATA),
        **_connection(db),
        stall_timeout=stall_timeout if data_nodes else 0,
        **options,
    )


def health_findings(db: ClusterNode, target: str) -> list[Finding]:
    """Return the findings about restarting the node."""
    fleet = db.fleet
    cluster = db.cluster_info
    interrupted = [node for node in db.nodes if node["kind"] == DATA and node["resume"]]
    # For a minute after its stop, gossip shows a data node as running, and its replicas then seem to be lost.
    # Unlike detection, this query asks the data nodes of the run themselves.
    if any(node["member"].get("version") for node in interrupted):
        cluster = query_cluster(db)
    # Queues cannot drain while a member is down.
    stall_timeout = db.settle_limit if checks.all_members_up(cluster) else 0
    handoff = _query_handoff(db, stall_timeout, looks=1)
    return [
        *checks.preflight(db.node, target, cluster, handoff, db.members, fleet.packages["new"], fleet.direction),
        *peer_findings(db.node, cluster, db.peers, fleet.target_version, fleet.direction, db.backup),
    ]


def membership_findings(db: ClusterNode) -> list[Finding]:
    """Return a finding if the node would not find its cluster after a restart."""
    if db.node["resume"] and not db.node["service"]["active"]:  # an interrupted swap may be putting the directory back
        return []
    path = membership_file(db.node)
    if db.is_data_node:
        return client_file_findings(db.node, db.host.slurp(path), db.cluster_info)
    return raft_log_findings(db.node, db.host.stat(path, follow=True)["stat"])


def wait_until_settled(db: ClusterNode, version: str) -> None:
    """Wait until the cluster is healthy and the node runs a version. Without a version, a leader is enough.

    Raises FleetError with the last problem once the pauses would exceed influxdb_enterprise_settle_limit.
    """
    polls = 0
    while True:
        cluster = query_cluster(db, license=False, patience=0)
        problem = checks.not_settled(cluster, db.node, version)
        if not problem:
            return
        polls += 1
        if polls * POLL_SECONDS > db.settle_limit:
            raise FleetError(problem)
        if polls % POLLS_PER_PROGRESS_LINE == 0:
            console.show(f"{db.host.name}  waiting for the cluster: {problem}")
        time.sleep(POLL_SECONDS)


def wait_for_version(db: ClusterNode) -> None:
    """Wait until the cluster reports the node's old version in a rollback, and its new version otherwise."""
    wait_until_settled(db, db.fleet.serving or db.fleet.plan_node["to"])


def wait_for_handoff(db: ClusterNode) -> None:
    """Wait until the other data nodes have delivered the writes that they queued for this one, or fail."""
    member = member_in(db.cluster_info, db.node)
    handoff = _query_handoff(db, db.handoff_limit, node_id=member["id"])
    fail_on(checks.not_drained(handoff))
