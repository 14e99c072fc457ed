# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Finds what was changed from outside, and what the node's next restart would change."""

from __future__ import annotations

from collections.abc import Iterator, Sequence

from ...module_utils._errors import problem_of
from ...module_utils._node_state import FINDINGS
from .._node.checks import finding, of_restart, of_unit, some, without_restart_advice
from .._node.owners import unchecked_update
from .._node.state import state_finding
from .._records import Facts, Finding, NodeState

UNCONFIGURED = ("half-installed", "unpacked", "half-configured")


def drift(node: Facts, state: NodeState, checked: Sequence[Finding] = ()) -> list[Finding]:
    """Add the findings for the fact ROLE_node to those of its steps. Those that are not warnings put the next restart at risk."""
    if state["name"] == "unfinished":
        return []
    own = [state_finding(state, "warning" if state["is_sound"] else "error")] if state["name"] in FINDINGS else []
    if update := unchecked_update(node):
        own.append(update[1])
    if state["is_sound"]:
        return without_restart_advice([*own, *_next_start(node), *checked], omit=True)
    if state["running"] and state["running"].partition(".")[0] == state["installed"].partition(".")[0]:
        # What the other package's scripts changed outlasts the remedy. Its unit does not.
        return [*own, *(one for one in _next_start(node) if one["id"] != "restart-differs")]
    return own


def _next_start(node: Facts) -> Iterator[Finding]:
    service = node["service"]
    if (status := (node["package"].get("status") or "").rpartition(" ")[2]) in UNCONFIGURED:
        remedy = "run dpkg --force-confold --configure -a, or install the package again with that option"
        yield finding("package-unconfigured", "blocker", f"The package {node['package']['name']} is {status}", remedy)
    if not service["exists"]:
        remedy = "reinstall the package (dpkg --force-confold -i) and enable the unit; or set the role's variable for the service's name"
        yield finding("service-unknown", "error", f"There is no service {service['name']}", remedy)
    yield from of_restart(service, node.get("pending", ())) if service["active"] else of_unit(service)
    if error := node.get("config_error"):
        yield finding("config-unreadable", "error", problem_of(error), "correct the configuration before any restart")
    if (elsewhere := node.get("shards", {}).get("elsewhere")) or node.get("other_bolt"):
        message = f"The server has {some(elsewhere) if elsewhere else 'a bolt file'} open, which its next start would not find"
        yield finding(
            "shards-elsewhere", "error", message, f"correct the paths in {node['config_path']} before any restart"
        )
    if service["active"] and not service["enabled"]:
        remedy = "enable it, or add service-disabled to fleet_accept if something else starts it"
        yield finding("service-disabled", "blocker", f"The service {service['name']} does not start at boot", remedy)
