# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Returns a node to its old version. For Cloudant Local, recover finishes the change instead.

A rollback takes the same way as an upgrade: out of service, swap, and the verification in rejoin.py. Only a node that
is unchanged, not marked as unverified, and in service with the expected version skips that.

If the restored version locks the run out, nothing can be compared. The run then fails, but still tries to return the
node to service, marked as unverified. For a member, that needs verification-partial in fleet_accept,
and it must first catch up. Every failure that leaves the node out of service says in which state.
"""

from __future__ import annotations

from .....module_utils._errors import FleetError, problem_of
from .....module_utils._verdict import ACCEPT_PARTIAL
from ...._node import downgrade
from ...._steps.errors import reason
from ..health import not_serving
from ..lockout import is_lockout
from ..scope import CloudantDb
from .couchdb import prepare_swap, reverse_downgrade
from .flavours import FLAVOURS
from .maintenance import (
    DOWN,
    IN_MAINTENANCE,
    NO_ROLLBACK,
    OUT_OF_ROTATION,
    SafeState,
    clear_state,
    mark_unverified,
    record_outage,
)
from .rejoin import catch_up_unverified, sync_missed_security, sync_over_http
from .upgrade import load_state


def prepare_rollback(db: CloudantDb) -> None:
    """Load the state from before the upgrade, and decide whether there is anything to undo or to compare."""
    fleet = db.fleet
    db.upgrading = False
    db.next_version = fleet.serving
    load_state(db)
    response = db.query_health()
    is_changed = db.swap_begun if db.is_couchdb else fleet.plan_node["one_way"]
    if is_changed or db.unverified:
        fleet.untouched = False
    else:
        serving_error = not_serving(response, fleet.serving)
        fleet.untouched = not serving_error
    if db.swap_begun:
        prepare_swap(db)


def undo(db: CloudantDb) -> None:
    FLAVOURS[db.flavour].undo(db)
    db.restored = True


def record_failure(db: CloudantDb) -> None:
    """Note why the rollback failed, and whether its swap went back to the new version. Reverse a failed downgrade."""
    result = db.variables["ansible_failed_result"]
    db.rollback_error = reason(result)
    db.rolled_forward = result.get("outcome") == "swapped"
    if db.rolled_forward:
        db.next_version = db.fleet.plan_node["to"]
    elif db.restored and db.is_single and downgrade.can_reverse(db.fleet) and not is_lockout(db.rollback_error):
        _return_to_newer_version(db)  # as after an upgrade, a member stays in maintenance mode instead


def _return_to_newer_version(db: CloudantDb) -> None:
    try:
        reverse_downgrade(db)
    except FleetError as error:
        db.rollback_error += f" The new version failed too: {problem_of(error)}."
        return
    db.rolled_forward = True
    db.restored = False
    db.rollback_error += " The new version serves again."


def add_failure(db: CloudantDb) -> None:
    """Append the reason of a further failure to the rollback's error."""
    db.rollback_error += f" {reason(db.variables['ansible_failed_result'])}"


def _serve_unverified(db: CloudantDb) -> None:
    """Return a node to service whose old version locks the run out too, which says nothing against the node."""
    mark_unverified(db)  # its baselines stay for recover
    db.fleet.fingerprint = {"level": "copies", "differences": [], "skipped": ["everything, because of the lockout"]}
    db.query_health()
    if db.up_status == "ok" or db.is_single:
        return
    if ACCEPT_PARTIAL not in db.fleet.accept:
        raise FleetError(
            f"its service cannot be compared, and {ACCEPT_PARTIAL} is not in fleet_accept", acceptable=[ACCEPT_PARTIAL]
        )
    # A member that has not caught up would serve stale data.
    sync_over_http(db, db.node["name"])
    sync_missed_security(db)
    catch_up_unverified(db, db.node["name"])
    options = {"host": db.endpoint["host"], "wait": db.maintenance_wait, **db.api_options}
    db.api_client.call("cloudant_maintenance", state="disabled", **options)


def report_failure(db: CloudantDb) -> None:
    """Fail with the rollback's error, and with the node's state if it is out of service."""
    if db.restored and is_lockout(db.rollback_error):
        try:
            _serve_unverified(db)
        except FleetError as error:
            db.rollback_error += f" The node could not return to service: {problem_of(error)}."
    clear_state(db)
    db.fleet.out_of_service = db.up_status != "ok"
    if db.fleet.out_of_service:
        record_outage(db)
        raise FleetError(f"{db.rollback_error} {_state_out_of_service(db).with_advice}")
    raise FleetError(db.rollback_error)


def _state_out_of_service(db: CloudantDb) -> SafeState:
    if not db.is_couchdb:
        return NO_ROLLBACK
    if db.up_status == "nolb":
        return OUT_OF_ROTATION
    if db.up_status:
        return IN_MAINTENANCE
    return DOWN
