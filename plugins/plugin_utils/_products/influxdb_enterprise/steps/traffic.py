# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Drains a data node in its load balancers, and returns it to them.

A marker on the node lists the balancers and the change for which it was drained. It is written before the drain and
removed after it has ended, so the next run can undo an interrupted drain. The node's key out is that list of balancers.
A server that an operator disabled is left alone.

Only _enable_if_same() ends a drain, and it first compares the service with the baseline of that change. A node that was
not drained, as in a joint rollback, has no such protection.
"""

from __future__ import annotations

import time
from collections.abc import Sequence

from .....module_utils._errors import FleetError
from .....module_utils._evidence import not_checked
from .....module_utils._text import plural
from .....module_utils._verdict import ACCEPT_PARTIAL
from ...._ansible import console
from ...._node import before_drain, outage
from ...._node.changes import open_entry
from ...._node.gates import require_no_blockers
from ...._records import Facts, Result
from ...._records.change import Service
from ...._steps.errors import ModuleError, reason
from ...._steps.host import Host
from ..balancers import balancer_findings, balancer_name, balancer_names, drained_in, with_drain_list
from ..scope import ClusterNode
from .service import preview_comparison
from .upgrade import swap_options


def _request_state(db: ClusterNode, client: Host, balancers: Sequence[Facts], state: str) -> list[Result]:
    """Return the result of each load balancer, failed or not, with its name as item."""
    results = []
    for balancer in balancers:
        result = client.attempt(
            "haproxy_server",
            url=balancer["stats_url"],
            username=balancer.get("stats_user"),
            password=balancer.get("stats_password"),
            validate_certs=balancer.get("validate_certs"),
            ca_path=balancer.get("ca_path"),
            backend=balancer["backend"],
            server=[db.server] if db.server else [db.address, db.host.name],
            state=state,
            force=True,  # balancer-last-server decides that
            wait=db.settle_limit,
        )
        results.append({**result, "item": balancer_name(balancer)})
    return results


def query_balancers(db: ClusterNode) -> list[Result]:
    """Return the result of a drain in check mode, for each of the node's load balancers."""
    return _request_state(db, db.api_client.dry_run, db.own_balancers, "drain")


def _set_state(db: ClusterNode, state: str) -> None:
    """Change the node's server in every load balancer of its drain list, and only then raise the first failure."""
    balancers = drained_in(db.own_balancers, db.node)
    results = _request_state(db, db.api_client, balancers, state)
    for result in results:
        if result.get("failed"):
            raise ModuleError(result)


def _should_drain(db: ClusterNode) -> bool:
    if not db.own_balancers:
        return False
    if db.changes_at_once:  # no node can take over the requests
        return False
    # In a recovery, and in an automatic rollback of a drained node, the drain of the upgrade still applies.
    if db.fleet.direction == "recover":
        return False
    if db.fleet.failure and db.node["out"]:
        return False
    return True


def drain(db: ClusterNode) -> None:
    """Drain the node before its change. In an automatic rollback, a failure to do so is ignored."""
    if db.node["out"]:  # the node is already out of rotation
        outage.resume(db.fleet, open_entry(db.node, "influxdb_enterprise").get("out_since"))
        outage.begin(db.fleet, is_exact=False)
    if not _should_drain(db):
        return
    begins_swap = db.fleet.direction != "restart" and not db.node["out"] and not db.node["resume"]
    if begins_swap and before_drain.can_prepare(db.fleet):
        before_drain.prepare_swap(db.fleet, **swap_options(db))
    try:
        _mark_and_drain(db)
    except FleetError:
        if not db.fleet.failure:  # a balancer must not keep a failed version in place
            raise


def _mark_and_drain(db: ClusterNode) -> None:
    results = query_balancers(db)
    require_no_blockers(db.fleet, balancer_findings(results))
    db.node = with_drain_list(db.node, results)
    if not db.node["out"]:
        return
    out_since = db.fleet.outage.get("since") or time.time()
    marker = {"balancers": db.node["out"], "change": db.fleet.plan_node["backup_id"], "out_since": out_since}
    db.fleet.record_open("influxdb_enterprise", marker)
    outage.begin(db.fleet)
    _set_state(db, "drain")
    console.show(f"{db.host.name}  drained in {plural(len(db.node['out']), 'load balancer')}")


def _enable(db: ClusterNode) -> None:
    """Enable the node in the balancers of its drain list, and remove the marker."""
    configured = balancer_names(db.own_balancers)
    for balancer in db.node["out"]:
        if balancer not in configured:
            question = f"whether the node is enabled in {balancer['backend']} at {balancer['stats_url']}"
            cause = "an earlier run drained it there, and influxdb_enterprise_balancers no longer lists that"
            db.fleet.findings += [not_checked(question, cause)]
    _set_state(db, "ready")
    outage.end(db.fleet)
    db.fleet.record_open("influxdb_enterprise", {})
    db.node = {**db.node, "out": []}


def _enable_if_same(db: ClusterNode, change_id: str) -> None:
    """Return the node to its balancers if it gives the service that it gave before a change. Otherwise fail.

    Without a change id or a baseline, the node returns only if a partial verification is accepted.
    """
    comparison: Service = {}
    if change_id:
        comparison = preview_comparison(db, change_id)
    if comparison.get("objection"):
        db.fleet.service = comparison
        raise FleetError(comparison["objection"])
    if not comparison.get("compared"):
        remedy = f"query the node yourself, then add {ACCEPT_PARTIAL} to fleet_accept"
        gap = not_checked("whether the drained node gives the same service", "it has no baseline")
        if ACCEPT_PARTIAL not in db.fleet.accept:
            raise FleetError(gap["message"], remedy=remedy, acceptable=[ACCEPT_PARTIAL])
        db.fleet.findings += [gap]
    _enable(db)


def _earlier_change(db: ClusterNode) -> str:
    """Return the id of the change for which an earlier run drained the node, or an empty string."""
    marker = open_entry(db.node, "influxdb_enterprise")
    if marker.get("change"):
        return str(marker["change"])
    # Up to 0.3.0 the marker had no id. Such a run is usually repeated with the same target.
    return str(db.fleet.plan_node.get("backup_id") or "")


def undo_drain(db: ClusterNode) -> None:
    """End the drain of a run that was interrupted before it changed the node."""
    _enable_if_same(db, _earlier_change(db))


def undrain_unchanged(db: ClusterNode) -> None:
    """Repeat the failure of a change. If node_swap did not begin, return the node to its balancers first."""
    failure = db.variables["ansible_failed_result"]
    has_swap_begun = "outcome" in failure or failure.get("finished") is False  # a swap that has timed out continues
    if db.fleet.direction == "restart":
        has_swap_begun = bool(db.fleet.swap)
    is_unchanged = not db.node["resume"] and not has_swap_begun
    if db.node["out"] and _should_drain(db) and is_unchanged:
        try:
            _enable_if_same(db, db.fleet.plan_node["backup_id"])
        except FleetError as error:
            raise FleetError(f"{reason(failure)} The node stays drained: {error}") from error
    raise FleetError(reason(failure))


def return_to_balancers(db: ClusterNode) -> None:
    """End the drain of a node that has rejoined its cluster."""
    planned = db.fleet.plan_node
    change_id = planned["backup_id"] if planned["state"] == "upgrade" else _earlier_change(db)
    _enable_if_same(db, change_id)
