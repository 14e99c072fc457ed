# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Checks that a node's installed version could start again, on which a reboot and every rollback depend."""

from __future__ import annotations

from ..._node.checks import finding
from ..._node.fleet import Fleet
from ..._products.registry import BY_ROLE
from . import container


def check_start(fleet: Fleet) -> None:
    """Add a blocker if the service could not open a file or an address that its next start needs."""
    if fleet.direction == "status":  # which has no preflight
        container.check(fleet)
    if not fleet.node or not _is_due(fleet):
        return
    product = BY_ROLE[fleet.role]
    needs = product.start_needs(product.scope(fleet.host))
    if not needs:
        return
    service = fleet.variables[f"{fleet.role}_node"]["service"]
    options = {"service": service["name"], "user": service["user"], "process": service["pid"], **needs}
    if fleet.runtime:  # its user and addresses are not the host's
        options.update(user="root", hosts=[])
    if problems := fleet.host.call("node_start_info", **options)["problems"]:
        message = f"The next start of {service['name']} would fail, or leave something unserved: {'; '.join(problems)}"
        remedy = (
            "before any restart, restore the owner, mode, file or address, also in whatever manages this host."
            " If the service repairs that when it starts, add start-needs to fleet_accept"
        )
        fleet.findings += [finding("start-needs", "blocker", message, remedy)]


def _is_due(fleet: Fleet) -> bool:
    """Return whether to check the next start: for a status, and before a new change."""
    # This also leaves out an unfinished change, which must be able to end.
    if not fleet.state.get("is_sound") and not fleet.state.get("is_resolved"):
        return False
    if fleet.direction == "upgrade":
        return not fleet.is_at_target(fleet.node["version"])
    if fleet.direction == "rollback":
        return bool(fleet.recovery["last"])
    return fleet.direction == "status"
