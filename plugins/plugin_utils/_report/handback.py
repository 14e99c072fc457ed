# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Says what the operator must change in whatever else manages the nodes."""

from __future__ import annotations

from collections.abc import Iterator, Sequence

from ...module_utils._errors import name_list
from .._records import Facts
from . import formatting as fmt
from .records import NodeReport
from .status import was_changed

TITLE = "Update your configuration management"
LEAD = "Whatever manages these hosts must agree with this before it runs again, or it can undo the change."
_SETTINGS_SHOWN = 6
_FILE_ACTIONS = {"created": "Keep the new file", "edited": "Adopt the changes to", "removed": "Do not restore"}


def handback(nodes: Sequence[NodeReport]) -> list[Facts]:
    """Return entries of nodes, owners and steps. Each step appears once, under the nodes that need it."""
    records = {node["name"]: node["handback"] for node in nodes if node["handback"] and _is_due(node, node["handback"])}
    needs: dict[str, list[str]] = {}
    for name, record in records.items():
        for step in _steps(record):
            needs.setdefault(step, []).append(name)
    groups: dict[tuple[str, ...], list[str]] = {}
    for step, hosts in needs.items():
        groups.setdefault(tuple(hosts), []).append(step)
    return [
        {
            "nodes": list(names),
            "owners": sorted({one for name in names for one in records[name]["owners"]}),
            "steps": steps,
        }
        for names, steps in groups.items()
    ]


def heading(entry: Facts) -> str:
    return fmt.names(entry["nodes"], 10) + (f" (found: {', '.join(entry['owners'])})" if entry["owners"] else "")


def _is_due(node: NodeReport, record: Facts) -> bool:
    """A node that is back where it began needs nothing, and one that is down must be repaired first."""
    if node["status"] == "rolled_back":
        return bool(record["files"] or record["pins"] or record["held"])
    return was_changed(node) if node["status"] == "failed" else node["status"] != "rollback_failed"


def _steps(record: Facts) -> Iterator[str]:
    if record["package"]:
        instead = f", and no longer {record['replaces']}" if record["replaces"] else ""
        yield f"Require {record['package']} at version {record['version']}{instead}."
    if record["image"]:
        yield f"Set the image {record['image']} in {record['definition']}."
    if record["data_owner"]:
        yield f"Let the data directories belong to {record['data_owner']}, the user of that image."
    if record["held"]:
        yield "The package is held against system updates. Configuration management can override a hold."
    yield from (f"Change the pin: {pin}." for pin in record["pins"])
    for file in record["files"]:
        parts = [f"{verb} {name_list(file[verb], _SETTINGS_SHOWN)}" for verb in ("set", "unset") if file[verb]]
        detail = f" ({'; '.join(parts)})" if parts else ""
        yield f"{_FILE_ACTIONS.get(file['change'], 'Review')} {file['path']}{detail}."
    if record["retired"]:
        yield f"Keep the service {record['retired']} stopped and disabled."
    if record["error"]:
        yield f"Check the package and its settings on the host. They could not be read: {fmt.clause(record['error'])}."
