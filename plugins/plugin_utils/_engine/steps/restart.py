# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Checks that a node's installed version could start again, restarts it, and keeps that apart from a version change."""

from __future__ import annotations

from typing import Any

from ....module_utils._node_state import FINDINGS
from ....module_utils._product_names import INFLUXDB
from ..._node import restart
from ..._node.checks import finding
from ..._node.fleet import Fleet
from ..._node.product import Restarter
from ..._node.readiness import probe_findings
from ..._products.registry import BY_ROLE
from ..._records import Facts
from ..._steps.modules import NODE_START_INFO
from . import container
from .change import queue_unwritten_start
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
    if not fleet.is_forward or not fleet.state.get("is_sound"):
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
    if fleet.is_forward:
        return not fleet.is_at_target(fleet.node["version"])
    if fleet.direction == "rollback":
        return bool(fleet.recovery["last"])
    return fleet.direction == "status"


def check_unfinished_changes(fleet: Fleet) -> None:
    """Refuse a restart during a version change, and the reverse. The product's findings would only show symptoms."""
    if not fleet.node:
        return
    if not restart.is_unfinished(fleet):
        if fleet.direction == "restart" and _has_unfinished_change(fleet):
            message = "An upgrade or a rollback of this server is unfinished, or was not verified"
            remedy = "repeat its command, or run dbfleet.upgrade.recover"
            fleet.findings = [finding("swap-unfinished", "error", message, remedy)]
        return
    fleet.restart = {**fleet.restart, "is_unfinished": True}
    if fleet.direction == "restart":
        if fleet.state["name"] == "replaced":  # by the hook, which version-changed reports
            fleet.findings = [entry for entry in fleet.findings if entry["id"] != FINDINGS["replaced"]]
        return
    # The version may be why the server does not start. No record but that of the restart holds InfluxDB out of service.
    if fleet.direction == "rollback" and fleet.product == INFLUXDB:
        return
    remedy = "finish it with the playbook dbfleet.upgrade.restart"
    fleet.findings = [finding("restart-unfinished", "error", "A restart of this server is unfinished", remedy)]
    fleet.recovery = {**fleet.recovery, "unfinished": None}


def _has_unfinished_change(fleet: Fleet) -> bool:
    state = node_record(fleet)["state"]
    return bool(fleet.recovery.get("unfinished") or state["open"] or state["unproved"] or state["service_unverified"])


def stop_for_hook(fleet: Fleet) -> None:
    # For some products this is the first step of the phase, whose entry in the journal checks the lock.
    queue_unwritten_start(fleet)
    _restarter(fleet).stop_for_hook(BY_ROLE[fleet.role].scope(fleet.host))


def restart_server(fleet: Fleet) -> None:
    _restarter(fleet).restart_server(BY_ROLE[fleet.role].scope(fleet.host))


def _restarter(fleet: Fleet) -> Restarter[Any]:
    restarter = BY_ROLE[fleet.role].restarter
    if not restarter:
        raise restart.refuse(f"the role {fleet.role}")
    return restarter
