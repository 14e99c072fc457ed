# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Asks a changed node for the blockers of its rollout: crashes, and rejected clients.

Preflight does so for the upgrades of earlier runs, and the health check before each wave and after the last.
"""

from __future__ import annotations

import time
from typing import Any

from ....module_utils._evidence import REJECTED, not_checked
from ..._inputs.accept import crashes_accepted_until
from ..._node.checks import finding
from ..._node.fleet import Fleet
from ..._products.registry import BY_ROLE
from ..._records import Finding
from ..._records.node import HealthInfo
from ..._steps.modules import NODE_HEALTH_INFO
from ..._steps.scope import text

_UNDO = {"upgrade": "roll the node back", "restart": "undo the setting and restart again"}
_REMEDY = (
    "fix these clients or {0}. If they have moved or now log in differently, set fleet_clients_period=60 a minute later"
)


def read_health(fleet: Fleet, change: str, **options: Any) -> HealthInfo:
    """Return the result of node_health_info. change: the id of the upgrade whose clients are to be checked, or ""."""
    accepted_until: float = crashes_accepted_until(fleet.accept)
    if fleet.is_watched:
        earlier_change = fleet.earlier_upgrade or fleet.earlier_rollback
        accepted_until = max(accepted_until, earlier_change.get("inspected", 0))
    if accepted_until:
        options["period"] = time.time() - accepted_until  # not a time, because the node's clock may differ
    if fleet.direction == "restart":
        options["since_restart"] = True
    product = BY_ROLE.get(fleet.role)
    if change and product and product.login_variables:
        # The engine runs without the role's defaults, which are empty for these.
        login = {option: text(fleet.variables.get(name)) or None for option, name in product.login_variables.items()}
        options["clients"] = {"backup_dir": fleet.backup_dir_of(change), "period": fleet.clients_period, **login}
    return fleet.host.call(NODE_HEALTH_INFO, **options, state_dir=fleet.state_dir, product=fleet.product or None)


def record_clients(fleet: Fleet, health: HealthInfo) -> Finding | None:
    """Add the findings for the clients in a result of read_health(). Return the blocker, if there is one."""
    clients = health.get("clients", {})
    if clients.get("gap"):
        _add_once(fleet, not_checked("whether every client is served after the change", clients["gap"]))
    if not clients.get("rejected"):
        return None
    message = f"Clients that were served before the change are rejected: {clients['rejected']}"
    remedy = _REMEDY.format(_UNDO.get(fleet.direction, "upgrade the node again"))
    blocker = finding(REJECTED, "blocker", message, remedy, subjects=clients.get("subjects"))
    _add_once(fleet, blocker)
    return blocker


def _add_once(fleet: Fleet, new_finding: Finding) -> None:
    if new_finding not in fleet.findings:
        fleet.findings += [new_finding]
