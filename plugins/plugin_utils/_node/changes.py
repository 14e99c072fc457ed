# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Reads a node's version changes from its state directory."""

from __future__ import annotations

import base64
import json
import re
from typing import Any

from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._records import Change, Facts, Node, NodeInfo, Recovery

PACKAGE = ("name", "version", "arch", "sha256", "size")
"""The package fields in plans and reports."""


def read_note(result: Facts) -> dict[str, Any]:
    """Return the JSON document in a slurp result, or {} if the file is missing."""
    if "content" not in result:
        return {}
    found: dict[str, Any] = json.loads(base64.b64decode(result["content"]))
    return found


def swap_id(*paths: str) -> re.Pattern[str]:
    """Return the pattern of these paths' swap ids: PATH-FROM-TO."""
    return re.compile(rf"^(?:{'|'.join(paths)})-(?P<source>[^-]+)-(?P<target>[^-]+)$")


def _change(match: re.Match[str]) -> Change:
    return {"id": match[0], "source": match["source"], "target": match["target"]}


def is_over(change: Facts) -> bool:
    """Return whether a change finished. One whose rollback failed did not."""
    return bool(change.get("finished")) and change.get("outcome") != "failed"


def unfinished(node: NodeInfo, pattern: re.Pattern[str]) -> Change | None:
    """Return the change of an unfinished swap, or None."""
    swap = node["state"].get("swap") or {}
    match = pattern.match(swap.get("id") or "")
    if not match or is_over(swap):
        return None
    return _change(match)


def unverified(node: NodeInfo, pattern: re.Pattern[str]) -> Change | None:
    """Return the change of a swap that is unfinished, or whose service comparison has not passed; otherwise None."""
    match = node["state"].get("service_unverified") and pattern.match(node["state"]["swap"]["id"])
    return _change(match) if match else unfinished(node, pattern)


def recovery(node: Node, pattern: re.Pattern[str]) -> Recovery:
    """Return the unfinished change, the last finished one, and whether the node is locked."""
    ids = [
        name
        for name in node["state"]["backups"]
        if (match := pattern.match(name)) and match["target"] == node["version"]
    ]
    last = pattern.match(ids[-1]) if ids else None
    return {
        "unfinished": node["resume"],
        "last": _change(last) if last else None,
        "locked": node["state"]["lock"] is not None,
    }


def package_facts(package: Facts) -> dict[str, Any] | None:
    """Return the planner's fields of a fleet_package result, or None without a package."""
    return {key: package[key] for key in PACKAGE} if package.get("version") else None


def downtime(swap: Facts) -> str:
    """Return the downtime as text. It is unknown if the swap was killed."""
    return "an unknown time" if swap["downtime"] is None else f"{swap['downtime']:.2f} s"


def swaps(first: Facts, second: Facts) -> dict[str, Any]:
    """Merge an upgrade with the rollback or retry that followed it."""
    if not first or second.get("outcome") == "unchanged":
        return dict(first or second)
    times = [first["downtime"], second["downtime"]]
    return {
        **second,
        "steps": [*first["steps"], *second["steps"]],
        "notes": [*first["notes"], *second["notes"]],
        "downtime": None if None in times else sum(times),
        "error": "" if second["outcome"] == "swapped" else first["error"] or second["error"],
    }
