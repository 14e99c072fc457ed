# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Selects the meta or data node of a host, and checks the inventory entries of a combined host, which has both.

All meta nodes are upgraded before any data node, but an inventory host has one wave, one package and one set of facts. Each node
therefore needs its own entry.
"""

from __future__ import annotations

import json
import re
from collections.abc import Mapping, Sequence
from typing import Any

from ....module_utils._errors import FleetError
from ..._node.checks import finding
from ..._records import Facts, Finding
from ..._versions import same
from ..influxdb.records import EnterpriseNode
from .node import DATA, META, OTHER

_KIND_SUFFIX = re.compile(r"[-_](meta|data)?$")


def kind_of(info: Facts, instance: str = "", state_dir: str = "") -> dict[str, Any]:
    """Select the meta or the data node from the result of node_info.

    A custom package may hold both binaries, so an existing service and a running process decide. On a combined host, instance
    (fleet_instance) decides. Without it the meta node is returned, and instance_findings refuses the run.
    """
    if instance not in ("", META, DATA):
        raise FleetError(f"fleet_instance is {instance!r}", "meta or data")
    both = [{**info["node"], "kind": META}, {**info["node"], **info["others"][0], "kind": DATA}]
    found = [one for one in both if one["package"]["installed"]]
    found = [one for one in found if one["service"]["exists"]] or found
    running = [one for one in found if any(process["service"] for process in one["processes"])]
    found = found if instance else running or found
    selected = [one for one in found if instance in ("", one["kind"])]
    if not selected:
        names = " or ".join(dict.fromkeys(one["package"]["name"] for one in both if instance in ("", one["kind"])))
        raise FleetError(
            f"No {instance or 'meta or data'} node is installed, from {names} or from an archive",
            remedy="leave the host out of the run, or set influxdb_enterprise_package or influxdb_enterprise_service",
        )
    # influxdb_enterprise_service names one service for both, so the other node may show only as a process.
    runs_both = all(one["processes"] for one in both)
    packages = [one["package"]["name"] for one in running if one["package"]["manager"] != "archive"]
    return {
        **selected[0],
        "instance": instance,
        "state_dir": state_dir,
        "combined": len(found) > 1 or (bool(instance) and runs_both),
        "runs_both": runs_both,
        "shares_package": len(set(packages)) < len(packages),
    }


def instance_findings(
    node: EnterpriseNode,
    hosts: Sequence[str],
    hostvars: Mapping[str, Facts],
    target: str,
    direction: str,
    selected: str,
) -> list[Finding]:
    """Return the findings about a combined host.

    hosts are the cluster's inventory hosts, this one first. selected is fleet_instance if it is an extra variable.
    """
    own = hostvars[hosts[0]]
    if error := entry_error(node, own):
        return [error]
    entry = next((hostvars[host] for host in hosts[1:] if _is_sibling(node, own, hostvars[host])), None)
    if _shares_package(node, entry):
        message = f"The meta node and the data node both belong to the package {node['package']['name']}"
        return [finding("combined-host", "error", message, "install one package for each node, or a tar archive")]
    if entry or not _is_left_behind(node, target, direction):
        return []
    other = OTHER[node["kind"]]
    message = f"The {other} node on this host is not in the inventory, and stays on {node['sibling']['version']}"
    if selected or not own.get("fleet_instance"):  # chosen for this run, as with --limit
        return [finding("node-unlisted", "warning", message, f"run again with -e fleet_instance={other}")]
    return [finding("node-unlisted", "blocker", message, _inventory_advice(node, own))]


def entry_error(node: EnterpriseNode, variables: Facts) -> Finding | None:
    """Return an error unless the inventory entry selects one node and gives it its own state directory."""
    if not node.get("combined") or (node["instance"] and node["state_dir"].rstrip("/").endswith(node["instance"])):
        return None
    message = "This host has a meta node and a data node. Each needs its own inventory entry and state directory"
    return finding("combined-host", "error", message, _inventory_advice(node, variables))


def _inventory_advice(node: EnterpriseNode, variables: Facts) -> str:
    host = variables["inventory_hostname"]
    name, directory = (_KIND_SUFFIX.sub("", text) for text in (host, node["state_dir"].rstrip("/")))
    # A correct directory stays, because it may hold a backup.
    directories = {
        kind: node["state_dir"] if node["state_dir"].endswith(kind) else f"{directory}-{kind}" for kind in OTHER
    }
    entries = " and ".join(
        f"`{name}-{kind}: {{ansible_host: {_yaml(_address(variables))}, fleet_instance: {kind}, fleet_state_dir: {_yaml(path)}}}`"
        for kind, path in directories.items()
    )
    return f"replace {host} in the inventory with {entries}, and keep its other variables"


def _yaml(text: str) -> str:
    return text if re.fullmatch(r"[\w./-]+", text) else json.dumps(text)


def _address(variables: Facts) -> str:
    return str(variables.get("ansible_host") or variables["inventory_hostname"])


def _is_sibling(node: EnterpriseNode, own: Facts, other: Facts) -> bool:
    """Return whether an inventory entry is the host's other node. An entry outside the run is known only by its address."""
    if other.get("fleet_instance") != OTHER[node["kind"]]:
        return False
    if own.get("fleet_machine") and other.get("fleet_machine"):
        return bool(own["fleet_machine"] == other["fleet_machine"])
    return _address(other) == _address(own) or _address(other).lower() in node["names"]


def _shares_package(node: EnterpriseNode, entry: Facts | None) -> bool:
    """Detection applies influxdb_enterprise_package to both nodes, so the other node's own entry takes precedence."""
    if not entry or not entry.get("influxdb_enterprise_package"):
        return node["shares_package"]
    return bool(
        node["package"]["manager"] != "archive" and entry["influxdb_enterprise_package"] == node["package"]["name"]
    )


def _is_left_behind(node: EnterpriseNode, target: str, direction: str) -> bool:
    version = node["sibling"].get("version")
    if not version or direction == "recover":
        return False
    return same(version, node["version"]) if direction == "rollback" else not same(version, target)
