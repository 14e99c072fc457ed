# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Says what the operator must change in whatever else manages the nodes."""

from __future__ import annotations

from collections.abc import Iterator, Sequence

from . import formatting as fmt
from .records import FileChange, HandbackReport, HandbackSteps, NodeReport
from .status import was_changed

TITLE = "Update your configuration management"
LEAD = "Otherwise its next run can undo the change."
_FILE_ACTIONS = {"created": "Keep the new file", "edited": "Adopt the changes to", "removed": "Do not restore"}


def handback(nodes: Sequence[NodeReport]) -> list[HandbackSteps]:
    """Return entries of nodes, owners and steps. Each step appears once, under the nodes that need it."""
    records: dict[str, HandbackReport] = {}
    for node in nodes:
        record = node["handback"]
        if record and _is_due(node, record):
            records[node["name"]] = record

    hosts_by_step: dict[str, list[str]] = {}
    for host, record in records.items():
        for step in _steps(record):
            hosts_by_step.setdefault(step, []).append(host)
    steps_by_hosts: dict[tuple[str, ...], list[str]] = {}
    for step, hosts in hosts_by_step.items():
        steps_by_hosts.setdefault(tuple(hosts), []).append(step)

    entries: list[HandbackSteps] = []
    for group, steps in steps_by_hosts.items():
        owners: set[str] = set()
        for host in group:
            owners.update(records[host]["owners"])
        entries.append({"nodes": list(group), "owners": sorted(owners), "steps": steps})
    return entries


def heading(entry: HandbackSteps) -> str:
    """Return the nodes of an entry, and the tools that were found to manage them."""
    nodes = fmt.hosts(entry["nodes"], fmt.MANY)
    if not entry["owners"]:
        return nodes
    return f"{nodes} (found: {', '.join(entry['owners'])})"


def _is_due(node: NodeReport, record: HandbackReport) -> bool:
    """Return whether the operator should act on a node's record now."""
    if node["status"] == "rollback_failed":
        # A node that is down must be repaired first.
        return False
    if node["status"] == "rolled_back":
        # A node that is back where it began needs nothing.
        return bool(record["files"] or record["pins"] or record["held"])
    if node["status"] == "failed":
        return was_changed(node)
    return True


def _steps(record: HandbackReport) -> Iterator[str]:
    if record["package"]:
        instead = f", and no longer {record['replaces']}" if record["replaces"] else ""
        yield f"Require {record['package']} at version {record['version']}{instead}."
    if record["image"]:
        yield f"Set the image {record['image']} in {record['definition']}."
    if record["data_owner"]:
        yield f"Let the data directories belong to {record['data_owner']}, the user of that image."
    if record["held"]:
        yield "The package is held against system updates. Configuration management can override a hold."
    for pin in record["pins"]:
        yield f"Change the pin: {pin}."
    for file in record["files"]:
        yield _file_step(file)
    if record["retired"]:
        yield f"Keep the service {record['retired']} stopped and disabled."
    if record["error"]:
        yield f"Check the package and its settings on the host. They could not be read: {fmt.clause(record['error'])}."


def _file_step(file: FileChange) -> str:
    if file["change"] == "kept":
        return f"Keep {file['path']}, which differs from what the package installs."
    action = _FILE_ACTIONS.get(file["change"] or "", "Review")
    settings = {"set": file["set"], "unset": file["unset"]}
    edits = [f"{verb} {', '.join(names)}" for verb, names in settings.items() if names]
    if not edits:
        return f"{action} {file['path']}."
    return f"{action} {file['path']} ({'; '.join(edits)})."
