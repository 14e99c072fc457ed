# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Released filter functions that no role uses any more. They remain for users' own playbooks."""

from __future__ import annotations

from collections.abc import Sequence
from typing import Any

from .._node.query_record import query_record
from .._products.influxdb.records import InfluxNode
from .._products.influxdb.rollback import rollback_state
from .._records import Facts, Verification


def chain(paths: Sequence[str], etc: str) -> list[str]:
    """Return the ini files in the order in which CouchDB reads them."""
    sources = [f"{etc.rstrip('/')}/{name}/" for name in ("default.ini", "default.d", "local.ini", "local.d")]
    files = sorted(path for path in paths if path.endswith(".ini"))
    return [path for source in sources for path in files if f"{path}/".startswith(source)]


def package_of(results: Sequence[Facts], wanted: Facts) -> dict[str, Any]:
    """Return one package's result from a loop over fleet_package, or {}."""
    return next((dict(result) for result in results if result["item"]["package"] == wanted), {})


def unproved(hosts: Sequence[str], hostvars: Facts) -> list[str]:
    """Return the hosts without a successful outcome."""
    outcomes = {host: hostvars[host].get("fleet_outcome") or {} for host in hosts}
    return [host for host in hosts if outcomes[host].get("status") not in ("done", "nothing")]


def copies_id(node: InfluxNode, plan_node: Facts) -> str:
    """Return the backup id of the planned or the last upgrade, or "none"."""
    if plan_node["state"] == "upgrade":
        return str(plan_node["backup_id"])
    last = rollback_state(node)["last"]
    return last["id"] if last else "none"


def asked_again(node: InfluxNode, info: Facts) -> InfluxNode:
    """Update the node with a new result of influxdb_info, unless the query failed."""
    return {**node, "server": info} if "version" in info else node


def turn(plan: Facts, name: str) -> list[str]:
    """Return the nodes that share a node's cluster and planned state."""
    groups = {node["name"]: (node["cluster"], node["state"]) for node in plan["nodes"]}
    return [other for other, group in groups.items() if group == groups[name]]


def behind(hosts: Sequence[str], hostvars: Facts, step: str) -> list[str]:
    """Return the hosts that have not reached a step."""
    variables = ("fleet_steps", "influxdb_legacy_steps")
    return [host for host in hosts if not any(step in (hostvars[host].get(name) or ()) for name in variables)]


def differences(results: Sequence[Facts]) -> list[str]:
    """Return the differences from a loop of influxdb_fingerprint over data nodes."""
    return [f"{result['item']['host']}: {one}" for result in results for one in result["differences"]]


def compared_with(before: Facts, results: Sequence[Facts]) -> Verification:
    """Return one comparison record for a loop of influxdb_fingerprint over data nodes."""
    worst = next((result for result in results if result["differences"]), results[0])
    return {**query_record(before, worst), "differences": differences(results)}


def without(hosts: Sequence[str], hostvars: Facts, fact: str) -> list[str]:
    """Return the hosts on which a fact is missing or false."""
    return [host for host in hosts if not hostvars[host].get(fact)]


def wave_places(plan: Facts) -> list[dict[str, str]]:
    """Return a name and an announcement for each wave."""
    return [
        {"name": f"wave-{number}", "announcement": f"Wave {number} of {len(plan['waves'])}: {', '.join(wave)}"}
        for number, wave in enumerate(plan["waves"], 1)
    ]
