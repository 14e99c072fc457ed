# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""What a restore tells the operator before and after."""

from __future__ import annotations

from ....module_utils._product_names import LABELS
from ....module_utils._restore.records import Found
from ..._records import Finding
from ..._report.formatting import seconds, timestamp
from .scope import Restore

ACCEPT = "add restore-replaces to fleet_accept"


def loss(node: Restore, details: list[str]) -> Finding:
    name = node.found["name"]
    began = min(found["manifest"]["began"] for found in node.found_by_member.values())
    opening = f"A copy from {name} lacks" if node.wants_drill else f"Restoring {name} loses"
    message = f"{opening} the writes and other changes of {LABELS[node.backup_product]} since {timestamp(began)}"
    return node.finding("restore-replaces", "blocker", ". ".join([message, *details]), ACCEPT)


def version_change(found: Found) -> str:
    manifest = found["manifest"]
    current = found["current"]["served_version"] or found["current"]["version"]
    if not current:
        return f"Version {manifest['version']} is installed from the backup"
    if current in (manifest["version"], manifest["server"]["package"]["version"]):
        return f"The version stays {manifest['version']}"
    return f"The version changes from {current} to {manifest['version']}"


def subject(node: Restore) -> str:
    return f"The restore of {node.found['name']}"


def success(node: Restore) -> str:
    return serves(node, f"the backup {node.found['name']}")


def serves(node: Restore, data: str) -> str:
    text = f"{node.found['manifest']['version']} serves {data}."
    downtime = node.result.get("downtime")
    if downtime is not None:
        text += f" Downtime: {seconds(downtime)}."
    return text + moved_aside(node.result)


def already_restored(found: Found, how_to_repeat: str) -> str:
    """Describe a node that an earlier run has restored. If that was interrupted, nobody has seen its paths."""
    return f"Already restored from {found['name']}.{moved_aside(found)} To restore it again, {how_to_repeat}"


def moved_aside(result: Found) -> str:
    if aside := result.get("aside"):
        return f" Moved aside: {', '.join(aside)}."
    return ""
