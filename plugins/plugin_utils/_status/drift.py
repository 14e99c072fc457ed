# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Finds what was changed from outside, and what the node's next restart would change.

A finding that is not a warning puts the next restart at risk. A node with an unfinished change gets no findings here.

How much is checked depends on the node's state. A sound one gets all checks. One that is not sound gets the finding
for its state; its next start is checked only if it runs, and in the major version that is installed.

Everything is derived from the detected facts: no restart is tried.
"""

from __future__ import annotations

from collections.abc import Iterator, Sequence

from ...module_utils._errors import error_in
from ...module_utils._node_state import FINDINGS
from .._node.checks import finding, of_restart, of_unit, some, without_restart_advice
from .._node.owners import unchecked_update
from .._node.state import state_finding
from .._records import Facts, Finding
from .._records.node import NodeState

# dpkg's states of a package whose installation has not finished.
UNCONFIGURED = ("half-installed", "unpacked", "half-configured")


def drift(node: Facts, state: NodeState, checked: Sequence[Finding] = ()) -> list[Finding]:
    """Return a node's findings. node is the fact ROLE_node, and checked holds the findings of the role's steps."""
    if state["name"] == "unfinished":
        return []
    findings = []
    if state["name"] in FINDINGS:
        findings.append(state_finding(state, "warning" if state["is_sound"] else "error"))
    update = unchecked_update(node)
    if update:
        _version, update_finding = update
        findings.append(update_finding)

    if state["is_sound"]:
        return without_restart_advice([*findings, *_next_start(node), *checked], omit=True)
    if state["running"] and _major(state["running"]) == _major(state["installed"]):
        # What the other package's scripts changed outlasts the remedy. Its unit does not.
        findings += [obstacle for obstacle in _next_start(node) if obstacle["id"] != "restart-differs"]
    return findings


def _major(version: str) -> str:
    major, _dot, _rest = version.partition(".")
    return major


def _next_start(node: Facts) -> Iterator[Finding]:
    """Yield what would prevent the service's next start, or make it differ from the running one."""
    service = node["service"]
    package_state = _dpkg_state(node["package"])
    if package_state in UNCONFIGURED:
        message = f"The package {node['package']['name']} is {package_state}"
        remedy = "run dpkg --force-confold --configure -a, or install the package again with that option"
        yield finding("package-unconfigured", "blocker", message, remedy, subjects=[package_state])
    if not service["exists"]:
        remedy = "reinstall the package (dpkg --force-confold -i) and enable the unit; or set the role's variable for the service's name"
        yield finding("service-unknown", "error", f"There is no service {service['name']}", remedy)

    if service["active"]:
        yield from of_restart(service, node.get("pending", ()), node.get("pending_subjects", ()))
    else:
        yield from of_unit(service)

    if node.get("config_error"):
        message = error_in(node, key="config_error").problem
        yield finding("config-unreadable", "error", message, "correct the configuration before any restart")
    shards_elsewhere = node.get("shards", {}).get("elsewhere")
    if shards_elsewhere or node.get("other_bolt"):
        open_files = some(shards_elsewhere) if shards_elsewhere else "a bolt file"
        message = f"The server has {open_files} open, which its next start would not find"
        remedy = f"correct the paths in {node['config_path']} before any restart"
        yield finding("shards-elsewhere", "error", message, remedy)
    if service["active"] and not service["enabled"]:
        remedy = "enable it, or add service-disabled to fleet_accept if something else starts it"
        yield finding(
            "service-disabled", "blocker", f"The service {service['name']} does not start at boot", remedy, subjects=[]
        )


def _dpkg_state(package: Facts) -> str:
    """Return the last word of a status such as "hold ok unpacked", or "" if the package has none."""
    status: str = package.get("status") or ""
    _selection_and_flag, _space, state = status.rpartition(" ")
    return state
