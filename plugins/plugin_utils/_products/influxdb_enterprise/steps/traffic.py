# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Drains a data node in its load balancers, and returns it to them.

A marker on the node lists the balancers and the change for which it was drained. Only _enable_if_same() ends a drain, and it first
compares the service with the baseline of that change. A node that was not drained, as in a joint rollback, has no such protection.
"""

from __future__ import annotations

from collections.abc import Sequence

from .....module_utils._errors import FleetError
from .....module_utils._evidence import not_checked
from .....module_utils._text import plural
from .....module_utils._verdict import ACCEPT_PARTIAL
from ...._ansible import console
from ...._node import outage
from ...._node.changes import open_entry
from ...._node.gates import require_no_blockers
from ...._records import Facts, Result
from ...._steps.errors import ModuleError, reason
from ...._steps.host import Host
from ..balancers import balancer_findings, balancer_names, drained_in, with_drain_list
from ..scope import ClusterNode
from .service import preview_comparison


def _request_state(db: ClusterNode, client: Host, balancers: Sequence[Facts], state: str) -> list[Result]:
    """Return the result of each load balancer, failed or not, with its name as item."""
    results = [
        client.attempt(
            "haproxy_server",
            url=one["stats_url"],
            username=one.get("stats_user"),
            password=one.get("stats_password"),
            validate_certs=one.get("validate_certs"),
            ca_path=one.get("ca_path"),
            backend=one["backend"],
            server=[db.server] if db.server else [db.address, db.host.name],
            state=state,
            wait=db.settle_limit,
        )
        for one in balancers
    ]
    return [{**result, "item": name} for result, name in zip(results, balancer_names(balancers), strict=True)]


def query_balancers(db: ClusterNode) -> list[Result]:
    return _request_state(db, db.api_client.dry_run, db.own_balancers, "drain")


def _set_state(db: ClusterNode, state: str) -> None:
    """Change the node's server in every load balancer of its drain list, even if one of them fails."""
    for result in _request_state(db, db.api_client, drained_in(db.own_balancers, db.node), state):
        if result.get("failed"):
            raise ModuleError(result)


def _drains(db: ClusterNode) -> bool:
    """If all nodes change at once, none can take over the requests."""
    is_drained = db.fleet.direction == "recover" or (db.fleet.failure and db.node["out"])
    return bool(db.own_balancers) and not (db.changes_at_once or is_drained)


def drain(db: ClusterNode) -> None:
    """A server that an operator disabled is left alone. The marker is written first, so the next run can undo an interrupted drain."""
    if db.node["out"]:
        outage.begin(db.fleet, is_exact=False)
    if not _drains(db):
        return
    try:
        _drain(db)
    except FleetError:
        if not db.fleet.failure:  # a balancer must not keep a failed version in place
            raise


def _drain(db: ClusterNode) -> None:
    results = query_balancers(db)
    require_no_blockers(db.fleet, balancer_findings(results))
    db.node = with_drain_list(db.node, results)
    if db.node["out"]:
        db.fleet.record_open(
            "influxdb_enterprise", {"balancers": db.node["out"], "change": db.fleet.plan_node["backup_id"]}
        )
        outage.begin(db.fleet)
        _set_state(db, "drain")
        console.show(f"{db.host.name}  drained in {plural(len(db.node['out']), 'load balancer')}")


def _enable(db: ClusterNode) -> None:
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


def _enable_if_same(db: ClusterNode, change: str) -> None:
    """Return the node to its balancers if it gives the service that it gave before a change. Otherwise fail."""
    comparison: Result = {}
    if change:
        comparison = preview_comparison(db, change)
    if comparison.get("objection"):
        db.fleet.service = comparison
        raise FleetError(comparison["objection"])
    if not comparison.get("compared"):
        remedy = f"query the node yourself, then add {ACCEPT_PARTIAL} to fleet_accept"
        gap = not_checked("whether the drained node gives the same service", "it has no baseline")
        if ACCEPT_PARTIAL not in db.fleet.accept:
            raise FleetError(gap["message"], remedy=remedy)
        db.fleet.findings += [gap]
    _enable(db)


def _earlier_change(db: ClusterNode) -> str:
    """Return the id of the change for which an earlier run drained the node, or an empty string."""
    marker = open_entry(db.node, "influxdb_enterprise")
    # Up to 0.3.0 the marker had no id. Such a run is usually repeated with the same target.
    return str(marker.get("change") or db.fleet.plan_node.get("backup_id") or "")


def undo_drain(db: ClusterNode) -> None:
    """End the drain of a run that was interrupted before it changed the node."""
    _enable_if_same(db, _earlier_change(db))


def undrain_unchanged(db: ClusterNode) -> None:
    """Repeat the failure of a change. If node_swap did not begin, return the node to its balancers first."""
    failure = db.variables["ansible_failed_result"]
    has_begun = "outcome" in failure or failure.get("finished") is False  # a swap that has timed out continues
    if db.node["out"] and _drains(db) and not db.node["resume"] and not has_begun:
        try:
            _enable_if_same(db, db.fleet.plan_node["backup_id"])
        except FleetError as error:
            raise FleetError(f"{reason(failure)} The node stays drained: {error}") from error
    raise FleetError(reason(failure))


def return_to_balancers(db: ClusterNode) -> None:
    """End the drain of a node that has rejoined its cluster."""
    entry = db.fleet.plan_node
    _enable_if_same(db, entry["backup_id"] if entry["state"] == "upgrade" else _earlier_change(db))
