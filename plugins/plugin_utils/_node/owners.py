# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Describes what else manages a node. The argument node is a role's record, which has the keys of node_info."""

from __future__ import annotations

from typing import NamedTuple

from ...module_utils._release import canonical
from .._records import Facts, Finding
from .checks import finding

_EFFECTS = {
    "configuration": (
        "may restore the package version and settings that it knows",
        "pause it for the run, and give it the changes that the result lists before it runs again",
    ),
    "updates": ("installs updates automatically", "to keep it from changing this package, set fleet_hold=true"),
    "images": (
        "replaces the container when its tag gets another image",
        "pause it for the run, and keep a full version as the tag",
    ),
    "pin": ("can force another version of the package", "keep the pin at the version that the run leaves"),
    "watchdog": ("can restart the service", "pause it for the run if it would interrupt a slow start"),
}
"""For each kind of owner, what it can do and the remedy."""


class UncheckedUpdate(NamedTuple):
    """A version that automatic updates may install."""

    version: str  # with the package's revision only if nothing else differs from the installed version
    finding: Finding


def _owners(node: Facts) -> Facts:
    return node.get("managed_by") or {"found": [], "update": None}


def owner_names(node: Facts) -> list[str]:
    """Return the names of the owners that are visible on the node."""
    names = [owner["name"] for owner in _owners(node)["found"]]
    return list(dict.fromkeys(names))


def unchecked_update(node: Facts) -> UncheckedUpdate | None:
    """Return what automatic updates may install, or None."""
    update = _owners(node)["update"]
    if not update:
        return None
    package = node["package"]
    version = canonical(update["version"])
    if version == package["upstream"]:
        version = update["version"]
    message = f"{update['name']} may install {package['name']} {update['version']} without a backup or verification"
    prevent = "hold the package (fleet_hold=true)" if node["managed_by"]["hold_tool"] else "exclude the package there"
    remedy = f"upgrade with this collection first, or {prevent}"
    return UncheckedUpdate(version, finding("update-unchecked", "warning", message, remedy))


def owner_findings(node: Facts, will_hold: bool) -> list[Finding]:
    """Return an info for each owner. will_hold: the run will hold the package."""
    findings = []
    for owner in _owners(node)["found"]:
        effect, remedy = _EFFECTS[owner["kind"]]
        if will_hold and owner["kind"] == "updates":
            remedy = "nothing; the package will be held"
        findings.append(finding("host-managed", "info", f"{owner['name']} ({owner['source']}) {effect}", remedy))
    return findings
