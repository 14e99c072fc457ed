# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Selects the meta or data node of a host, and checks the inventory entries of a combined host, which has both.

All meta nodes are upgraded before any data node, but an inventory host has one wave, one package and one set of facts.
Each node therefore needs its own entry, with fleet_instance and a state directory whose name ends in that value. An
entry without these is refused, and so are two nodes that belong to one package. The other node on the host is called
the sibling. If it has no entry and would stay on another version, that is a finding too.

One entry is enough if each run selects a node with -e fleet_instance, and fleet_state_dir ends in that variable.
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
    """Return the meta or the data node from the result of node_info, which has inspected both.

    On a combined host, instance (fleet_instance) decides. Without it the meta node is returned, and instance_findings
    refuses the run. Raises FleetError if no such node is installed.
    """
    if instance not in ("", META, DATA):
        raise FleetError(f"fleet_instance is {instance!r}", "meta or data")
    wanted_kinds = [instance] if instance else [META, DATA]
    meta_node = {**info["node"], "kind": META}
    data_node = {**info["node"], **info["others"][0], "kind": DATA}
    both = [meta_node, data_node]

    # A custom package may hold both binaries, so an existing service and a running process decide.
    present = [node for node in both if node["package"]["installed"]]
    with_service = [node for node in present if node["service"]["exists"]]
    if with_service:
        present = with_service
    running = [node for node in present if _has_service_process(node)]
    if running and not instance:
        present = running

    selected = [node for node in present if node["kind"] in wanted_kinds]
    if not selected:
        wanted_packages = [node["package"]["name"] for node in both if node["kind"] in wanted_kinds]
        names = " or ".join(dict.fromkeys(wanted_packages))
        raise FleetError(
            f"No {instance or 'meta or data'} node is installed, from {names} or from an archive",
            remedy="leave the host out of the run, or set influxdb_enterprise_package or influxdb_enterprise_service",
        )

    # influxdb_enterprise_service names one service for both, so the other node may show only as a process.
    runs_both = all(node["processes"] for node in both)
    running_packages = [node["package"]["name"] for node in running if node["package"]["manager"] != "archive"]
    return {
        **selected[0],
        "instance": instance,
        "state_dir": state_dir,
        "combined": len(present) > 1 or (bool(instance) and runs_both),
        "runs_both": runs_both,
        "shares_package": len(set(running_packages)) < len(running_packages),
    }


def _has_service_process(node: Facts) -> bool:
    return any(process["service"] for process in node["processes"])


def instance_findings(
    node: EnterpriseNode,
    hosts: Sequence[str],
    hostvars: Mapping[str, Facts],
    target: str,
    direction: str,
    selected: str,
) -> list[Finding]:
    """Return at most one finding about a combined host.

    hosts are the cluster's inventory hosts, this one first. selected is fleet_instance if it is an extra variable.
    """
    own_entry = hostvars[hosts[0]]
    if error := entry_error(node, own_entry):
        return [error]

    sibling_entry = _find_sibling_entry(node, hosts, hostvars)
    if _shares_package(node, sibling_entry):
        message = f"The meta node and the data node both belong to the package {node['package']['name']}"
        return [finding("combined-host", "error", message, "install one package for each node, or a tar archive")]
    if sibling_entry or not _leaves_sibling_behind(node, target, direction):
        return []

    other_kind = OTHER[node["kind"]]
    message = f"The {other_kind} node on this host is not in the inventory, and stays on {node['sibling']['version']}"
    if selected or not own_entry.get("fleet_instance"):  # chosen for this run, as with --limit
        return [finding("node-unlisted", "warning", message, f"run again with -e fleet_instance={other_kind}")]
    return [
        finding(
            "node-unlisted",
            "blocker",
            message,
            _inventory_advice(node, own_entry),
            subjects=[other_kind, node["sibling"]["version"]],
        )
    ]


def entry_error(node: EnterpriseNode, variables: Facts) -> Finding | None:
    """Return an error unless the inventory entry selects one node and gives it its own state directory."""
    if not node.get("combined"):
        return None
    if node["instance"] and node["state_dir"].rstrip("/").endswith(node["instance"]):
        return None
    message = "This host has a meta node and a data node. Each needs its own inventory entry and state directory"
    return finding("combined-host", "error", message, _inventory_advice(node, variables))


def _inventory_advice(node: EnterpriseNode, variables: Facts) -> str:
    """Return a remedy that spells out the two inventory entries of a combined host."""
    host = variables["inventory_hostname"]
    base_name = _KIND_SUFFIX.sub("", host)
    address = _yaml_scalar(_ansible_host(variables))
    entries = []
    for kind in (META, DATA):
        state_dir = _yaml_scalar(_state_dir_for(kind, node["state_dir"]))
        entries.append(
            f"`{base_name}-{kind}: {{ansible_host: {address}, fleet_instance: {kind}, fleet_state_dir: {state_dir}}}`"
        )
    return f"replace {host} in the inventory with {' and '.join(entries)}, and keep its other variables"


def _state_dir_for(kind: str, current: str) -> str:
    if current.endswith(kind):  # a correct directory stays, because it may hold a backup
        return current
    base = _KIND_SUFFIX.sub("", current.rstrip("/"))
    return f"{base}-{kind}"


def _yaml_scalar(text: str) -> str:
    """Quote a text unless YAML reads it without quotes."""
    return text if re.fullmatch(r"[\w./-]+", text) else json.dumps(text)


def _ansible_host(variables: Facts) -> str:
    return str(variables.get("ansible_host") or variables["inventory_hostname"])


def _find_sibling_entry(node: EnterpriseNode, hosts: Sequence[str], hostvars: Mapping[str, Facts]) -> Facts | None:
    """Return the variables of the inventory host that is the other node on this machine, if there is one."""
    own_entry = hostvars[hosts[0]]
    for host in hosts[1:]:
        entry = hostvars[host]
        if entry.get("fleet_instance") == OTHER[node["kind"]] and _is_same_machine(node, own_entry, entry):
            return entry
    return None


def _is_same_machine(node: EnterpriseNode, own_entry: Facts, other_entry: Facts) -> bool:
    if own_entry.get("fleet_machine") and other_entry.get("fleet_machine"):
        return bool(own_entry["fleet_machine"] == other_entry["fleet_machine"])
    # An entry outside the run is known only by its address.
    other_address = _ansible_host(other_entry)
    return other_address == _ansible_host(own_entry) or other_address.lower() in node["names"]


def _shares_package(node: EnterpriseNode, sibling_entry: Facts | None) -> bool:
    """Return whether both nodes of the host belong to one package."""
    # Detection applies influxdb_enterprise_package to both nodes, so the sibling's own entry takes precedence.
    sibling_package = sibling_entry.get("influxdb_enterprise_package") if sibling_entry else None
    if not sibling_package:
        return node["shares_package"]
    if node["package"]["manager"] == "archive":
        return False
    return bool(sibling_package == node["package"]["name"])


def _leaves_sibling_behind(node: EnterpriseNode, target: str, direction: str) -> bool:
    """Return whether the sibling would have to change too: to the target, or back from this node's version."""
    sibling_version = node["sibling"].get("version")
    if not sibling_version or direction == "recover":
        return False
    if direction == "rollback":
        return same(sibling_version, node["version"])
    return not same(sibling_version, target)
