# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The steps of the playbook status. It has one entry for each server, and one for a host whose servers are unknown."""

from __future__ import annotations

from ansible.errors import AnsibleConnectionFailure

from ....module_utils._errors import FleetError
from ..._inputs.values import as_list
from ..._node import live_process
from ..._node.fleet import Fleet
from ..._records import Facts
from ..._status.backups import FAIL_STRICT
from ..._status.hops import select_hops
from ..._status.node import Status, node_status, objections
from ..._steps.modules import NODE_STATE_INFO
from .. import status_output
from ..absence import Found
from . import absent_nodes, selection, status_backups
from .report import artifact
from .selection import Servers

_UNKNOWN = ""
"""The turn of a host whose servers are unknown."""


def list_servers(fleet: Fleet) -> None:
    """Find the host's servers. If that fails, its one turn reports why."""
    servers = Servers(fleet.host)
    servers.reset()
    Found(fleet.host).reset()
    status_backups.Listed(fleet.host).reset()
    servers.turns = [_UNKNOWN]
    try:
        selection.find_servers(fleet)
    except AnsibleConnectionFailure as error:
        fleet.state_info = {"unreachable": True, "msg": str(error)}


def read_state(fleet: Fleet) -> None:
    """Begin the status of a server: select it, and read its part of the state directory."""
    product = fleet.variables["__fleet_turn"]
    if not Servers(fleet.host).results:  # once for the host, and before a container is selected
        status_backups.list_backups(fleet)
    if fleet.state_info.get("unreachable") and product == _UNKNOWN:
        return
    selection.forget_previous_turn(fleet)
    try:
        fleet.state_info = fleet.host.call(
            NODE_STATE_INFO, state_dir=fleet.state_dir, accept=fleet.accept, product=product or None
        )
        if product != _UNKNOWN:
            selection.enter_turn(fleet)
    except AnsibleConnectionFailure as error:
        fleet.state_info = {"unreachable": True, "msg": str(error)}


def record_status(fleet: Fleet) -> None:
    """Add what was detected to the host's results. The fact fleet_status is the first of them."""
    live_process.check(fleet, "while its status was read")
    servers = Servers(fleet.host)
    error = {"msg": fleet.failure.get("reason")}
    status = node_status(fleet.host.hostvars[fleet.host.name], fleet.state_info, error)
    if len(servers.turns) > 1 and not status["product"]:  # otherwise its row could not be told from the others
        status["product"] = fleet.variables["__fleet_turn"]
    if not servers.results:
        status["not_checked"] += servers.notes
        fleet.host.set(fleet_status=status)
    servers.results += [status]
    absent_nodes.inspect_for_status(fleet)


def report_status(fleet: Fleet) -> Facts:
    """Write the status of all servers, and publish it as an artifact."""
    hosts = fleet.variables["ansible_play_hosts"]
    nodes = []
    for name in hosts:
        nodes += fleet.host.hostvars[name][selection.RESULTS]
    absent = absent_nodes.for_status(fleet, hosts)
    status = status_output.document(nodes, status_backups.for_status(fleet, hosts), absent)
    status_output.show(status, fleet.status_strict)
    if fleet.report_dir and not fleet.host.check_mode:
        status_output.write(status, fleet.report_dir)
    hops = [str(hop) for hop in as_list(fleet.variables["fleet_hops"])]
    return {"status": status, "hops": select_hops(status["nodes"], hops), **artifact("dbfleet_status", status)}


def require_healthy(fleet: Fleet) -> None:
    """With fleet_status_strict, fail a host if the status or the backups of any of its servers have objections."""
    if not fleet.status_strict:
        return
    statuses: list[Status] = fleet.variables[selection.RESULTS]
    problems = []
    for status in statuses:
        subject = f"{status['product']} " if len(statuses) > 1 else ""
        problems += [subject + objection for objection in objections(status)]
    for server in fleet.variables["__fleet_status"]["status"]["backups"]:
        if server["name"] == fleet.host.name and server["verdict"] in FAIL_STRICT:
            problems.append(f"{server['product']} backup {server['verdict']}".strip())
    if problems:
        raise FleetError(f"{fleet.host.name} fails the strict status: {', '.join(problems)}")
