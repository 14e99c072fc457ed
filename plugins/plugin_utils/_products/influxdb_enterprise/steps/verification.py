# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Verifies a node after its change.

A meta node has no data: the cluster must still have the members that it had before. Queries can be incomplete while
data nodes run different versions, so their data is verified only once all report one version. The last data node of a
change then compares every data node of the run with its own baseline, and the replicas with each other. Until then, a
data node is checked only for its version and its service.
"""

from __future__ import annotations

import time
from typing import Any

from .....module_utils._errors import error_in
from .....module_utils._evidence import not_checked
from .....module_utils._verdict import objection
from ...._node import restart
from ...._node.gates import fail_on
from ...._records import Facts
from ...._records.change import Verification
from ...influxdb.steps import data
from ..checks import is_uniform, not_settled
from ..node import changes_to_verify, compare_members
from ..scope import ClusterNode
from .cluster import query_cluster
from .service import observe_service


class VerifiedNode(ClusterNode):
    """The data node that a task of compare.yml is delegated to. Settings and other facts are the verifying host's."""

    @property
    def facts(self) -> Facts:
        host = self.variables["influxdb_enterprise_change"]["host"]
        return self.host.hostvars[host]

    @property
    def node(self) -> Any:
        return self.facts["influxdb_enterprise_node"]

    @property
    def backup_dir(self) -> str:
        change_id = self.variables["influxdb_enterprise_change"]["id"]
        return f"{self.node['state_dir']}/backup/{change_id}"


def check_version(db: ClusterNode) -> None:
    """Decide whether the node has rejoined. If not, the next tasks wait: one response may show an outdated version."""
    problem = not_settled(query_cluster(db), db.node, db.fleet.plan_node["to"])
    if db.node["out"]:  # those tasks also end the drain
        db.has_rejoined = False
    elif db.fleet.direction == "recover" or _precedes_resumed_restart(db):  # other nodes may still be down
        db.has_rejoined = True
    else:
        db.has_rejoined = not problem


def _precedes_resumed_restart(db: ClusterNode) -> bool:
    is_idle = db.fleet.direction == "restart" and db.fleet.plan_node["state"] == "nothing"
    return is_idle and any(node["resume"] for node in db.nodes)


def select_data_nodes(db: ClusterNode) -> None:
    """Compare a meta node's list of members. On the last data node to change, select the data nodes to verify.

    After a restart, a data node is compared at once.
    """
    db.changes_to_verify = []
    if not db.is_data_node:
        db.fleet.fingerprint = compare_members(db.node, db.cluster_info)
        if not db.node["members"]:  # as in a recovery that began without a meta leader
            cause = "the cluster listed none before the change"
            db.fleet.findings += [not_checked("whether the members are the same", cause)]
    elif db.fleet.direction == "restart":  # the versions are never mixed, so no comparison has to wait
        comparison = restart.with_accepted_loss(db.fleet, data.compare(db, db.fleet.backup_dir))
        data.mark_verified(db, db.fleet.backup_dir, comparison)
        db.fleet.fingerprint = comparison
    elif is_uniform(db.cluster_info):
        db.changes_to_verify = changes_to_verify(db.hosts, db.host.hostvars, db.fleet.run.plan)


def compare_data_node(db: ClusterNode) -> None:
    """Compare a data node with its baseline."""
    verified = VerifiedNode(db.host)
    # The task stores its facts on the verified node, so this step must set no other fact.
    db.fleet.fingerprint = data.compare(verified, verified.backup_dir)


def mark_data_node(db: ClusterNode) -> None:
    """Mark a data node's change as verified, unless its comparison has found differences."""
    verified = VerifiedNode(db.host)
    data.mark_verified(verified, verified.backup_dir, verified.facts["fleet_fingerprint"])


def _start_of_changes(db: ClusterNode) -> float:
    """Return the Unix time from which a node may have missed writes. In a resumed run, that is before the run began."""
    fleet = db.fleet
    baseline = db.host.stat(f"{fleet.backup_dir}/fingerprint.json")["stat"]
    times = [fleet.run.info["started"], baseline.get("mtime", time.time())]
    for node in db.nodes:
        times += [change["since"] for change in node["state"]["unproved"]]
    return min(float(seconds) for seconds in times)


def _compare_replicas(db: ClusterNode) -> None:
    """Require that the replicas agree. A node's own comparison cannot show the writes that it missed while down."""
    fleet = db.fleet
    result = query_cluster(db, compare_since=_start_of_changes(db), accept=fleet.accept)
    if "msg" in result:
        fleet.fingerprint = result.get("comparison", {})
        raise error_in(result)

    replicas = []
    for shard in result.get("shards", ()):
        replicas += shard["owners"]
    if replicas and not any(replica["modified"] for replica in replicas):
        question = "whether each replica has the points that were written with old timestamps"
        cause = "the meta nodes do not report when a shard was modified"
        fleet.findings += [not_checked(question, cause)]


def _has_any_node_lost_data(db: ClusterNode) -> bool:
    for host in db.hosts:
        comparison: Verification = db.host.hostvars[host].get("fleet_fingerprint", {})
        if comparison.get("differences"):
            return True
    return False


def compare_replicas_and_service(db: ClusterNode) -> None:
    """Compare the replicas if that is due, then the service, and fail if this data node's own data differs."""
    fleet = db.fleet
    are_replicas_comparable = db.is_data_node and fleet.direction != "recover" and is_uniform(db.cluster_info)
    if are_replicas_comparable and not _has_any_node_lost_data(db):
        _compare_replicas(db)
    # A run that ends before this comparison has passed is resumed. A loss of data has a record of its own.
    observe_service(db, "compared")
    # The gate and the report judge the other data nodes by their own comparisons.
    if db.is_data_node and fleet.fingerprint:
        fail_on(objection(fleet.fingerprint))


def finish_verification(db: ClusterNode) -> None:
    """Require the same service, enable the automatic rollback again, and summarize the comparisons."""
    fleet = db.fleet
    if fleet.plan_node["state"] == "nothing":
        data.save_earlier_verdict(db)
    fail_on(fleet.service.get("objection"))
    fleet.safe_state = ""

    details = [f"{fleet.plan_node['to']} serves"]
    replica_comparison = db.cluster_info.get("comparison", {})
    for comparison in (fleet.fingerprint, replica_comparison):
        if comparison.get("sentence"):
            details.append(comparison["sentence"])
    fleet.phase_detail = "; ".join(details)
