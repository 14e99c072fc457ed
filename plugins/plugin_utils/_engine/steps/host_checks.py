# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The preflight checks of the host that are the same for every product, and that need no module call."""

from __future__ import annotations

from ....module_utils._evidence import not_checked, unknown
from ....module_utils._host import change_record
from ....module_utils._packages.lock import LIMIT
from ..._node.checks import finding
from ..._node.fleet import Fleet
from ..._records import Facts, Finding
from .handback import installs, node_record


def check(fleet: Fleet) -> None:
    """Add the findings about the state directory, and about what could disturb the node's change."""
    node = node_record(fleet)
    fleet.findings += _unreadable_records(fleet, node)
    if installs(fleet) and _has_change(fleet):
        fleet.findings += _package_lock(node)
        if not fleet.runtime:
            fleet.findings += _start_script(node["service"])


def _has_change(fleet: Fleet) -> bool:
    """Return whether the run has a version to install on the node, or an unfinished change to undo."""
    if fleet.direction == "upgrade":
        return not fleet.is_at_target(fleet.node["version"])
    if fleet.direction == "rollback" and fleet.recovery.get("last"):
        return True
    return bool(fleet.recovery.get("unfinished"))


def _unreadable_records(fleet: Fleet, node: Facts) -> list[Finding]:
    """Return a finding for each damaged file in the state directory. Only that of the change record is a blocker."""
    findings = []
    for name in node.get("state", {}).get("unreadable", ()):
        cause = f"{fleet.state_dir}/{name} is empty or damaged"
        if name == change_record.NAME:
            question = "whether an earlier run left the node out of service, or its version was changed since"
            remedy = (
                "check the node and its load balancers, then remove the file or add state-unchecked to fleet_accept"
            )
            findings.append(unknown("state-unchecked", question, cause, remedy, subjects=[name]))
        else:  # a swap takes its progress from the node, and its backup shows that it is unverified
            findings.append(not_checked("how the last swap ended", cause))
    return findings


def _package_lock(node: Facts) -> list[Finding]:
    """Return a warning if the package manager is locked. It is no blocker, because a daily update holds it briefly."""
    holder = node["managed_by"].get("package_lock")
    if not holder:
        return []
    message = (
        f"The package manager is locked by {holder}. The run waits up to {LIMIT:.0f} s for it before it changes the node,"
        " and fails if it is still locked"
    )
    return [finding("package-locked", "warning", message, "let that process finish, or end it if it hangs")]


def _start_script(service: Facts) -> list[Finding]:
    """Return a note if a script starts the running service. Only a systemd unit shows how its next start differs."""
    if not service.get("active") or service.get("exec"):
        return []
    question = "whether the restart applies pending changes to the service's user, environment or limits"
    return [not_checked(question, f"a script starts {service['name']}, not a systemd unit")]
