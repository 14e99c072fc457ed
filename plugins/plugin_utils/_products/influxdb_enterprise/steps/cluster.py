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

POLL_INTERVAL = 2
POLLS_PER_PROGRESS_LINE = 5


def _connection(db: ClusterNode) -> Facts:
    return {"validate_certs": db.validate_certs, "ca_path": db.ca_path or None, **db.login}


def query_cluster(db: ClusterNode, candidates: Sequence[Any] = (), **options: Any) -> Result:
    """Store and return the members and shards, or the error. candidates are further hosts that may be meta nodes."""
    members = [*db.members, *candidates]
    login = {"password": None, "shared_secret": db.shared_secret} if db.shared_secret else {}
    db.cluster_info = db.api_client.attempt(
        "influxdb_cluster_info",
        meta_nodes=addresses(members, META),
        ssl=uses_https(members, META),
        data_password=db.admin_password or None,
        **{**_connection(db), **login, "data_nodes": endpoints(members), "license": True, **options},
    )
    return db.cluster_info


def _query_handoff(db: ClusterNode, stall_timeout: int, **options: Any) -> Result:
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
    """Return the findings about restarting the node, given the last query of the cluster."""
    fleet, cluster = db.fleet, db.cluster_info
    # Queues cannot drain while a member is down.
    handoff = _query_handoff(db, db.settle_limit if checks.all_members_up(cluster) else 0, looks=1)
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
    """Wait until the cluster is healthy and the node runs a version. Without a version, a leader is enough."""
    polls = 0
    while problem := checks.not_settled(query_cluster(db, license=False, patience=0), db.node, version):
        polls += 1
        if polls * POLL_INTERVAL > db.settle_limit:
            raise FleetError(problem)
        if polls % POLLS_PER_PROGRESS_LINE == 0:
            console.show(f"{db.host.name}  waiting for the cluster: {problem}")
        time.sleep(POLL_INTERVAL)


def wait_for_version(db: ClusterNode) -> None:
    wait_until_settled(db, db.fleet.serving or db.fleet.plan_node["to"])


def wait_for_handoff(db: ClusterNode) -> None:
    handoff = _query_handoff(db, db.handoff_limit, node_id=member_in(db.cluster_info, db.node)["id"])
    fail_on(checks.not_drained(handoff))
