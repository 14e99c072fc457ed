# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Released filter functions that no role uses any more. They remain for users' own playbooks."""

from __future__ import annotations

from collections.abc import Sequence

from .._node.query_record import query_record
from .._products.influxdb.records import InfluxNode
from .._products.influxdb.rollback import rollback_state
from .._records import Facts, HostVars, Result
from .._records.change import Verification
from .._records.plan import PlanEntry, PlanRecord


def chain(paths: Sequence[str], etc: str) -> list[str]:
    """Return the ini files in the order in which CouchDB reads them."""
    ini_files = sorted(path for path in paths if path.endswith(".ini"))
    ordered = []
    for name in ("default.ini", "default.d", "local.ini", "local.d"):
        source = f"{etc.rstrip('/')}/{name}"
        ordered += [path for path in ini_files if path == source or path.startswith(f"{source}/")]
    return ordered


def package_of(results: Sequence[Facts], wanted: Facts) -> Result:
    """Return one package's result from a loop over fleet_package, or {}."""
    for result in results:
        if result["item"]["package"] == wanted:
            return dict(result)
    return {}


def unproved(hosts: Sequence[str], hostvars: HostVars) -> list[str]:
    """Return the hosts without a successful outcome."""
    outcomes = {host: hostvars[host].get("fleet_outcome") or {} for host in hosts}
    return [host for host in hosts if outcomes[host].get("status") not in ("done", "nothing")]


def copies_id(node: InfluxNode, plan_node: PlanEntry) -> str:
    """Return the backup id of the planned or the last upgrade, or "none"."""
    if plan_node["state"] == "upgrade":
        return str(plan_node["backup_id"])
    last = rollback_state(node)["last"]
    return last["id"] if last else "none"


def asked_again(node: InfluxNode, info: Facts) -> InfluxNode:
    """Update the node with a new result of influxdb_info, unless the query failed."""
    if "version" not in info:
        return node
    return {**node, "server": info}


def turn(plan: PlanRecord, name: str) -> list[str]:
    """Return the nodes that share a node's cluster and planned state."""
    groups = {node["name"]: (node["cluster"], node["state"]) for node in plan["nodes"]}
    return [other for other, group in groups.items() if group == groups[name]]


def behind(hosts: Sequence[str], hostvars: HostVars, step: str) -> list[str]:
    """Return the hosts that have not reached a step."""
    return [host for host in hosts if not _has_reached(hostvars[host], step)]


def _has_reached(variables: Facts, step: str) -> bool:
    for fact in ("fleet_steps", "influxdb_legacy_steps"):
        reached = variables.get(fact) or ()
        if step in reached:
            return True
    return False


def differences(results: Sequence[Facts]) -> list[str]:
    """Return the differences from a loop of influxdb_fingerprint over data nodes."""
    texts = []
    for result in results:
        for difference in result["differences"]:
            texts.append(f"{result['item']['host']}: {difference}")
    return texts


def compared_with(before: Facts, results: Sequence[Facts]) -> Verification:
    """Return one comparison record for a loop of influxdb_fingerprint over data nodes.

    It is that of the first node that differs, or else of the first node, with the differences of all nodes.
    """
    differing = [result for result in results if result["differences"]]
    reported = differing[0] if differing else results[0]
    return {**query_record(before, reported), "differences": differences(results)}


def without(hosts: Sequence[str], hostvars: HostVars, fact: str) -> list[str]:
    """Return the hosts on which a fact is missing or false."""
    return [host for host in hosts if not hostvars[host].get(fact)]


def wave_places(plan: PlanRecord) -> list[dict[str, str]]:
    """Return a name and an announcement for each wave."""
    waves = plan["waves"]
    places = []
    for number, hosts in enumerate(waves, 1):
        announcement = f"Wave {number} of {len(waves)}: {', '.join(hosts)}"
        places.append({"name": f"wave-{number}", "announcement": announcement})
    return places
