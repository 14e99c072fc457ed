# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Drains a data node in its load balancers, and returns it to them."""

from __future__ import annotations

from collections.abc import Sequence

from ansible.utils.display import Display

from .....module_utils._errors import FleetError
from .....module_utils._text import plural
from ...._node import outage
from ...._node.gates import fail_on, require_no_blockers
from ...._records import Facts, Result
from ...._steps.errors import ModuleError, reason
from ...._steps.host import Host
from ..balancers import balancer_findings, balancer_names, drained_in, with_drain_list
from ..scope import ClusterNode
from .service import observe_service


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
        db.fleet.record_open("influxdb_enterprise", {"balancers": db.node["out"]})
        outage.begin(db.fleet)
        _set_state(db, "drain")
        Display().display(f"{db.host.name}  drained in {plural(len(db.node['out']), 'load balancer')}")


def undrain(db: ClusterNode) -> None:
    _set_state(db, "ready")
    outage.end(db.fleet)
    db.fleet.record_open("influxdb_enterprise", {})
    db.node = {**db.node, "out": []}


def undrain_unchanged(db: ClusterNode) -> None:
    """Repeat the failure of a change. A result without an outcome means that node_swap did not begin."""
    failure = db.variables["ansible_failed_result"]
    if _drains(db) and not db.node["resume"] and "outcome" not in failure:
        undrain(db)
    raise FleetError(reason(failure))


def return_to_balancers(db: ClusterNode) -> None:
    """The service is compared before it gets traffic."""
    if db.fleet.plan_node["state"] == "upgrade":
        observe_service(db, "compared", dry_run=True)
    fail_on(db.fleet.service.get("objection"))
    undrain(db)
