# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Health gates for a cluster and its nodes.

Only one member of a cluster may be out of service. Every problem that cloudant_cluster_info reports therefore stops a
change, and only that of unreplicated shards can be accepted. The exception is an excused node: one that this run has
taken out, or whose interrupted change it resumes. Problems that follow from its absence, and name no other node, pass.

A cluster that cannot be queried is an error, unless as many nodes are excused as it has. A node that does not respond
cannot report its Erlang name, so it is identified by elimination or not at all. No data is compared here.
"""

from __future__ import annotations

from collections.abc import Mapping, Sequence

from ....module_utils._errors import error_in, split_remedy
from ..._node.checks import blocker_messages, finding
from ..._records import Facts, Finding, HostVars, Severity
from ..._versions import same
from .detection import DbNode
from .lockout import with_lockout_named

EXPOSES_SHARDS_MAJOR = 3
"""The first major API version that serves a node's shards on the clustered port. Earlier ones use port 5986."""
START_SECONDS = 30
"""A server process that is older than this is not in a crash loop."""
SINGLE = "shard-copy-single"
IN_MAINTENANCE = "in-maintenance"
EXPECTED_WHILE_OUT = ("member-down", "member-unreached", "shard-copies-missing", "database-unreadable", IN_MAINTENANCE)
"""Problems that are expected while a node is out of service."""
REMEDIES: Mapping[str, str] = {
    SINGLE: (
        "add replicas, or add shard-copy-single to fleet_accept; these databases are unavailable while their node is down."
        " If _users is among them, right passwords get 401 meanwhile"
    ),
    IN_MAINTENANCE: "return it to service first (dbfleet.upgrade.recover, or the module cloudant_maintenance once it has caught up)",
}
FIX_CLUSTER = "fix the cluster first; with two nodes down it loses its quorum"


def of_cluster(cluster: Facts, excused: Sequence[str] = ()) -> list[Finding]:
    """Return findings for a result of cloudant_cluster_info. The excused Erlang names may be out of service."""
    if "problems" in cluster:
        findings = _problem_findings(cluster, excused)
    else:
        findings = _failed_query_findings(cluster, excused)
    return with_lockout_named(findings)


def _failed_query_findings(cluster: Facts, excused: Sequence[str]) -> list[Finding]:
    nodes = cluster.get("nodes")
    if nodes and len(nodes) <= len(excused):  # no node is left that must respond
        return []
    message = error_in(cluster, "no cluster member responded").description
    return [finding("cluster-unchecked", "error", message, FIX_CLUSTER)]


def _problem_findings(cluster: Facts, excused: Sequence[str]) -> list[Finding]:
    findings = []
    for problem in cluster["problems"]:
        id_ = problem["id"]
        if id_ in EXPECTED_WHILE_OUT and _are_excused(problem["nodes"], cluster, excused):
            continue
        severity: Severity = "blocker" if id_ == SINGLE else "error"
        message, _remedy = split_remedy(problem["message"])
        findings.append(
            finding(id_, severity, message, REMEDIES.get(id_, FIX_CLUSTER), subjects=problem.get("databases"))
        )
    return findings


def _are_excused(nodes: Sequence[str], cluster: Facts, excused: Sequence[str]) -> bool:
    """Return whether a problem names nodes, by Erlang name or by address, and all of them are excused."""
    if not nodes or not excused:
        return False
    return set(nodes) <= set(excused) | _addresses_of(cluster, excused)


def _addresses_of(cluster: Facts, names: Sequence[str]) -> set[str]:
    """Return the addresses of the nodes with these Erlang names."""
    address_by_name = {str(node.get("name")): str(node["host"]) for node in cluster["nodes"]}
    unreachable = [str(node["host"]) for node in cluster["nodes"] if not node["reached"]]
    addresses = {address_by_name[name] for name in names if name in address_by_name}
    # By elimination: the unreachable nodes count as the named ones if enough names are left for all of them.
    if len(unreachable) <= len(names) - len(addresses):
        addresses.update(unreachable)
    return addresses


def is_down(node: DbNode) -> bool:
    """Return whether the server is stopped or in a crash loop."""
    if node["server"] or node["api"]["reason"] == "credentials":
        return False
    # In a crash loop the service is mostly active, so only the age of its processes tells.
    for process in node["processes"]:
        if process["service"] and process["started"]:
            age = node["machine"]["time"] - process["started"]
            if age > START_SECONDS:
                return False
    return True


def own_name(node: DbNode) -> list[str]:
    """Return the node's Erlang name as a list if its change was interrupted, else []."""
    if node["resume"]:
        return [node["name"]]
    return []


def excused(node: DbNode, hostvars: HostVars) -> list[str]:
    """Return the Erlang names of the members whose interrupted change this run resumes."""
    members = [hostvars[host].get("cloudant_db_node") or {} for host in node["hosts"]]
    return [member["name"] for member in members if member.get("resume")]


def stranded(cluster: Facts, response: Facts) -> str:
    """Return the Erlang name of a node without SSH access if it may be in maintenance mode, else "".

    response is the node's result of cloudant_node_info. If it does not respond, it is identified only if it is the one
    unreachable member.
    """
    if response.get("name"):
        if response["up"]["status"] == "ok":
            return ""
        return str(response["name"])
    members = cluster.get("names") or ()
    nodes = cluster.get("nodes") or ()
    reached = {node.get("name") for node in nodes if node["reached"]}
    unreachable = sorted(set(members) - reached)
    return unreachable[0] if len(unreachable) == 1 else ""


def restart_error(response: Facts, version: str) -> str:
    """Return an error unless the node runs the version in maintenance mode, and otherwise ""."""
    if "version" not in response:
        return _no_response(response)
    if not _runs(response, version):
        return (
            f"The node runs {response['version']} after the change. Expected: {version}."
            " What to do: check the package's version and that the service starts its binary"
        )
    if response["up"]["status"] != "maintenance_mode":
        return (
            f"/_up reports {response['up']['status']}. Expected: maintenance_mode, until it has caught up."
            " What to do: check whether its configuration was replaced, because it may have served stale data"
        )
    return ""


def not_serving(response: Facts, version: str) -> str:
    """Return an error unless the node is in service with the version, and otherwise ""."""
    if "version" not in response:
        return _no_response(response)
    status = response["up"]["status"]
    if _runs(response, version) and status == "ok":
        return ""
    return f"The node runs {response['version']}, and /_up reports {status}. Expected: {version}, and ok"


def answers_clients(response: Facts, version: str) -> bool:
    """Return whether a node runs the version, and serves its shards."""
    return _runs(response, version) and response["up"]["status"] in ("ok", "nolb")


def is_isolated(cluster: Facts) -> bool:
    """Return whether the first node responds, and is connected to no other."""
    nodes = cluster.get("nodes")
    if not nodes:
        return False
    return len(nodes[0].get("all_nodes") or ()) == 1


def _runs(response: Facts, version: str) -> bool:
    return "version" in response and same(str(response["version"]), version)


def _no_response(response: Facts) -> str:
    # A failed module has msg, and a node in a result of cloudant_cluster_info has error.
    cause = response.get("msg") or response.get("error")
    return f"The node does not respond: {cause or 'no reason was given'}"


def exposes_shards(cluster: Facts) -> bool:
    """Return whether all reachable nodes expose their shards on the clustered port."""
    reachable = [node for node in cluster["nodes"] if node["reached"]]
    return all(_api_major(node) >= EXPOSES_SHARDS_MAJOR for node in reachable)


def _api_major(node: Facts) -> int:
    major, _dot, _rest = node["api_version"].partition(".")
    return int(major)


def rejoin_errors(cluster: Facts, version: str, may_serve: bool = False) -> list[str]:
    """Return why the first node has not rejoined its cluster with the version, or [].

    The node must be in maintenance mode. With may_serve, it may also answer clients already.
    """
    nodes = cluster.get("nodes")
    node = nodes[0] if nodes else cluster  # without nodes, the result itself has the error
    error = restart_error(node, version)
    if error and not (may_serve and answers_clients(node, version)):
        return [error]
    return blocker_messages(of_cluster(cluster, excused=[node["name"]]), accept=[])
