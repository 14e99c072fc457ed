# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Describes what else manages a node. The functions take a role's record of the node, which has the keys of node_info."""

from __future__ import annotations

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


def _owners(node: Facts) -> Facts:
    return node.get("managed_by") or {"found": [], "update": None}


def owner_names(node: Facts) -> list[str]:
    """Return the names of the owners that are visible on the node."""
    return list(dict.fromkeys(one["name"] for one in _owners(node)["found"]))


def unchecked_update(node: Facts) -> tuple[str, Finding] | None:
    """Return the version that automatic updates may install, and the finding for it."""
    if not (update := _owners(node)["update"]):
        return None
    version = canonical(update["version"])
    remedy = "hold the package (fleet_hold=true)" if node["managed_by"]["hold_tool"] else "exclude the package there"
    message = (
        f"{update['name']} may install {node['package']['name']} {update['version']} without a backup or verification"
    )
    found = finding("update-unchecked", "warning", message, f"upgrade with this collection first, or {remedy}")
    return update["version"] if version == node["package"]["upstream"] else version, found


def owner_findings(node: Facts, holds: bool) -> list[Finding]:
    """Return a finding for each owner. holds: the run will hold the package."""
    found = []
    for one in _owners(node)["found"]:
        effect, remedy = _EFFECTS[one["kind"]]
        remedy = "nothing; the package will be held" if holds and one["kind"] == "updates" else remedy
        found.append(finding("host-managed", "info", f"{one['name']} ({one['source']}) {effect}", remedy))
    return found
