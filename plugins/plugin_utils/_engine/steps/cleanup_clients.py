# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Keeps a cleanup from removing the rollback of a server that rejects clients since its upgrade.

node_cleanup makes the other checks. This one needs the product's login, and so the products' records.
A check that fails is a refusal too. A server that does not record its clients gets only a note, because no run could tell more.
"""

from __future__ import annotations

from ....module_utils._errors import FleetError
from ....module_utils._evidence import REJECTED
from ..._cleanup import Cleanup
from ..._node.changes import path_of
from ..._node.fleet import Fleet
from ..._plan.paths import PATHS
from ..._products.registry import BY_ROLE
from ..._records import Facts
from . import relapse

_ROLE_OF_PATH = {path.id: path.role for path in PATHS}
_REMEDY = (
    "fix these clients, or run dbfleet.upgrade.rollback. If they have moved, set fleet_clients_period=60 a minute later."
    f" To remove the backups anyway, add {REJECTED} to fleet_accept"
)
UNCHECKED = "cleanup-unchecked"
_UNCHECKED_REMEDY = (
    "give the inventory the server's credentials, as for an upgrade, or remove the other cause."
    f" To remove the backups without this check, add {UNCHECKED} to fleet_accept"
)


def check_clients_before_cleanup(fleet: Fleet) -> Facts:
    """Turn the node's survey into a refusal if clients are rejected, or the check fails. Return lines for other gaps."""
    cleanup = Cleanup(fleet.host)
    lines = []
    if REJECTED in fleet.accept or "blockers" in cleanup.survey:
        return {"lines": []}
    for upgrade in cleanup.survey.get("upgrades", ()):
        clients = _clients_since(fleet, upgrade)
        unchecked = f"Could not check whether every client is served since the change {upgrade['id']}"
        if rejected := clients.get("rejected"):
            problem = f"Clients that were served before the change {upgrade['id']} are rejected: {rejected}"
            _refuse(cleanup, problem, _REMEDY)
        elif clients.get("has_failed") and UNCHECKED not in fleet.accept:
            _refuse(cleanup, f"{unchecked}: {clients['gap']}", _UNCHECKED_REMEDY)
        elif gap := clients.get("gap"):
            lines.append(f"{unchecked}: {gap}.")
    return {"lines": lines}


def _refuse(cleanup: Cleanup, problem: str, remedy: str) -> None:
    refusal = FleetError(f"Nothing was removed: {problem}", remedy=remedy)
    cleanup.survey = {**cleanup.survey, "failed": True, "msg": str(refusal), "blockers": [problem]}


def _clients_since(fleet: Fleet, upgrade: Facts) -> Facts:
    """Return the result clients of node_health_info, or {} if the product has no such check."""
    role = _ROLE_OF_PATH.get(path_of(upgrade["id"]))
    if not role or not BY_ROLE[role].login_variables:
        return {}
    fleet.role = role
    if upgrade["container"]:
        fleet.runtime = {"selection": upgrade["container"]}
    try:
        return relapse.read_health(fleet, upgrade["id"])["clients"]
    except FleetError as error:
        return {"gap": error.problem, "has_failed": True}
    finally:
        fleet.role = ""
        fleet.runtime = {}
