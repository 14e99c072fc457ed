# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Returns a node to its old version. For Cloudant Local, recover finishes the change instead."""

from __future__ import annotations

from .....module_utils._errors import FleetError, problem_of
from .....module_utils._verdict import ACCEPT_PARTIAL
from ...._node.gates import poll
from ...._steps.errors import reason
from ..health import not_serving
from ..lockout import is_lockout
from ..scope import CloudantDb
from .flavours import FLAVOURS
from .maintenance import (
    DOWN,
    IN_MAINTENANCE,
    NO_ROLLBACK,
    OUT_OF_ROTATION,
    clear_state,
    mark_unverified,
    record_outage,
    settle_config,
)
from .rejoin import sync_missed_security, sync_over_http
from .upgrade import load_state


def prepare_rollback(db: CloudantDb) -> None:
    fleet = db.fleet
    db.upgrading, db.next_version = False, fleet.serving
    load_state(db)
    response = db.query_health()
    is_changed = db.swap_begun if db.is_couchdb else fleet.plan_node["one_way"]
    fleet.untouched = not (is_changed or db.unverified or not_serving(response, fleet.serving))


def undo(db: CloudantDb) -> None:
    FLAVOURS[db.flavour].undo(db)
    db.restored = True


def record_failure(db: CloudantDb) -> None:
    result = db.variables["ansible_failed_result"]
    db.rollback_error, db.rolled_forward = reason(result), result.get("outcome") == "swapped"
    if db.rolled_forward:
        db.next_version = db.fleet.plan_node["to"]


def add_failure(db: CloudantDb) -> None:
    db.rollback_error += f" {reason(db.variables['ansible_failed_result'])}"


def _serve_unverified(db: CloudantDb) -> None:
    """The old version locks the run out too, which says nothing against the node. Its baselines stay for recover."""
    mark_unverified(db)
    db.fleet.fingerprint = {"level": "copies", "differences": [], "skipped": ["everything, because of the lockout"]}
    db.query_health()
    if db.up_status == "ok":
        return
    # Without peers and load balancers, waiting for the operator would be an outage of the whole database.
    if (len(db.node["nodes"]) > 1 or db.balancers) and ACCEPT_PARTIAL not in db.fleet.accept:
        raise FleetError(f"its service cannot be compared, and {ACCEPT_PARTIAL} is not in fleet_accept")
    if len(db.node["nodes"]) > 1:  # a member that has not caught up would serve stale data
        sync_over_http(db, db.node["name"])
        sync_missed_security(db)
    options = {"host": db.endpoint["host"], "wait": db.maintenance_wait, **db.api_options}
    try:
        db.api_client.call("cloudant_maintenance", state="disabled", **options)
    except FleetError:
        if len(db.node["nodes"]) > 1:
            raise
        settle_config(db, db.next_version)
        db.host.call("ansible.builtin.service", name=db.service, state="restarted")
        poll(db.host, db.query_health, lambda response: not_serving(response, db.next_version), db.ready_timeout)


def report_failure(db: CloudantDb) -> None:
    if db.restored and is_lockout(db.rollback_error):
        try:
            _serve_unverified(db)
        except FleetError as error:
            db.rollback_error += f" The node could not return to service: {problem_of(error)}."
    clear_state(db)
    db.fleet.out_of_service = db.up_status != "ok"
    if db.fleet.out_of_service:
        record_outage(db)
        raise FleetError(f"{db.rollback_error} {_state_out_of_service(db)}")
    raise FleetError(db.rollback_error)


def _state_out_of_service(db: CloudantDb) -> str:
    if not db.is_couchdb:
        return NO_ROLLBACK
    if db.up_status == "nolb":
        return OUT_OF_ROTATION
    return IN_MAINTENANCE if db.up_status else DOWN
