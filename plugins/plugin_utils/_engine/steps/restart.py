# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Checks that a node's installed version could start again, on which a reboot and every rollback depend."""

from __future__ import annotations

from ..._node.checks import finding
from ..._node.fleet import Fleet
from ..._node.readiness import probe_findings
from ..._products.registry import BY_ROLE
from ..._records import Facts
from ..._steps.modules import NODE_START_INFO
from . import container
from .handback import node_record


def check_start(fleet: Fleet) -> None:
    """Add a finding if the service could not open what its next start needs, or a swap could not see that start."""
    if fleet.direction == "status":  # which has no preflight
        container.check(fleet)
    if not fleet.node or not _is_due(fleet):
        return
    product = BY_ROLE[fleet.role]
    scope = product.scope(fleet.host)
    needs = product.start_needs(scope)
    probe: Facts = {}
    if _must_be_ready(fleet):
        probe = product.ready_probe(scope)
    if not needs and not probe:
        return
    service = fleet.variables[f"{fleet.role}_node"]["service"]
    options = {"service": service["name"], "user": service["user"], "process": service["pid"], **needs}
    if fleet.runtime:  # its user and addresses are not the host's
        options.update(user="root", hosts=[])
    start_info = fleet.host.call(NODE_START_INFO, **options, ready=probe or None)
    fleet.findings += probe_findings(probe, start_info)
    if problems := start_info["problems"]:
        message = f"The next start of {service['name']} would fail, or leave something unserved: {'; '.join(problems)}"
        remedy = (
            "before any restart, restore the owner, mode, file or address, also in whatever manages this host."
            " If the service repairs that when it starts, add start-needs to fleet_accept"
        )
        fleet.findings += [finding("start-needs", "blocker", message, remedy, subjects=start_info["subjects"])]


def _must_be_ready(fleet: Fleet) -> bool:
    """Return whether the server must pass its readiness probe now. A rollback must also work if it is broken."""
    if fleet.direction != "upgrade" or not fleet.state.get("is_sound"):
        return False
    node = node_record(fleet)
    if node.get("resume") or not node.get("service", {}).get("active"):
        return False
    # Another error may already say why the server does not respond.
    return not any(known["severity"] == "error" for known in fleet.findings)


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
