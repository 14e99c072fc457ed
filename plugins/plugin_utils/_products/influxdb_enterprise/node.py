# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Builds the record of a meta or data node from module results, and derives the options of its change from it.

A record grows in three steps: instances.kind_of() selects the node from the result of node_info, configured() adds its
settings and any interrupted change, and in_cluster() adds what the cluster reports. A node is matched with a member by
its kind and its host names alone: no name is resolved, and an ambiguous match counts as none.

The version tells the two products apart: InfluxDB Enterprise, and the open-source InfluxDB Cluster.
Throughout this file, cluster is the result of influxdb_cluster_info, which has no members if the query failed.
"""

from __future__ import annotations

import glob
from collections.abc import Mapping, Sequence
from typing import Any

from ....module_utils._host import restart_record
from ....module_utils._product_names import INFLUXDB
from ....module_utils._release import is_open_cluster, number
from ....module_utils._version_rules.influxdb_clustered import CLUSTER, ENTERPRISE
from ..._node.changes import open_entry, package_facts, recovery, revision_facts, swap_id, unfinished, unverified
from ..._records import Facts
from ..._records.change import Verification
from ..._records.node import NodeSummary, Recovery
from ..._records.packages import PackageInfo
from ..._records.plan import PlanRecord
from ..._toml import MARK, parse, slurp_text
from ..._versions import release, revisions_of, same
from ..influxdb import arguments as influxdb_arguments
from ..influxdb import node as influxdb
from ..influxdb import settings as influxdb_settings
from ..influxdb.keys import PATHS
from ..influxdb.records import EnterpriseNode
from ..influxdb.unit import keeps_unit
from ..influxdb.verification import current_http

META = "meta"
DATA = "data"
OTHER = {META: DATA, DATA: META}
BINARIES = {META: "influxd-meta", DATA: "influxd"}

CLUSTER_PATHS = ("influxdb_enterprise", "influxdb_enterprise_1_2", "influxdb_enterprise_1_3", "influxdb_cluster")
SWAP_ID = swap_id(*CLUSTER_PATHS)
"""Matches the id of a change: PATH-FROM-TO."""

CONFIGURATIONS: Mapping[str, str] = {
    META: "/etc/influxdb/influxdb-meta.conf",
    DATA: influxdb_settings.PACKAGED_PATH,
}
"""The packaged configuration path of each kind of node."""

WIDEST_CERTIFICATE_MODE = 0o644
WIDEST_KEY_MODE = 0o600
"""The widest modes of TLS files with which a node starts, in the versions with CHECKS_KEY_MODE."""

RANKS_PER_GROUP = 1000
"""The range of fleet_rank within each group: meta followers, the leader, data nodes."""

INTERRUPTED_RANK = -1


def product(node: EnterpriseNode) -> str:
    """Return the product, which the version identifies."""
    return "influxdb_enterprise" if is_enterprise(node) else "influxdb_cluster"


def is_enterprise(node: EnterpriseNode) -> bool:
    """Return whether the node has InfluxDB Enterprise rather than InfluxDB Cluster."""
    return not is_open_cluster(node["installed"])


def engine_follows_version(node: EnterpriseNode) -> bool:
    """Return whether the node has the storage engine of the OSS version with the same number."""
    # Every version of InfluxDB Cluster has the engine of 1.8.
    return node["kind"] == DATA and is_enterprise(node)


def _has_meta_ping(node: EnterpriseNode) -> bool:
    """Return whether the product's meta nodes are known to serve /ping."""
    # The manual of InfluxDB Enterprise has no /ping for meta nodes.
    return not is_enterprise(node)


def _changes_format(node: EnterpriseNode, field: str, old: str, new: str) -> bool:
    """Return whether an upgrade enters a series whose row in the product's table of version rules sets a field."""
    if is_enterprise(node):
        return ENTERPRISE.is_crossed(field, release(old), release(new))
    # The series of InfluxDB Cluster are not those of its embedded InfluxDB.
    return CLUSTER.is_crossed(field, release(number(old)), release(number(new)))


def rewrites_metadata(node: EnterpriseNode, old: str, new: str) -> bool:
    """Return whether the old version cannot read the new version's metadata."""
    return _changes_format(node, "new_metadata_format", old, new)


def needs_joint_rollback(node: EnterpriseNode, old: str, new: str) -> bool:
    """Return whether the old version cannot read the metadata or the hinted handoff queues of the new one."""
    changes_queues = _changes_format(node, "new_handoff_format", old, new)
    return changes_queues or rewrites_metadata(node, old, new)


# The node's own settings and state


def config_path(info: EnterpriseNode) -> str:
    """Return the path of the configuration that the node's service reads."""
    return influxdb.config_path(info, CONFIGURATIONS[info["kind"]])


def configured(info: EnterpriseNode, config: Facts, path: str, host: str) -> EnterpriseNode:
    """Return the node with its effective settings.

    config is the slurped configuration.
    In the result, installed is the full package version. version is the cluster product's number, or the old one during
    an interrupted swap.
    """
    resume = unverified(info, SWAP_ID)
    installed = info["package"]["upstream"]
    settings = _settings(info, slurp_text(config, path), installed, path)
    node: EnterpriseNode = {
        **info,
        "config_path": path,
        "settings": settings,
        "address": {"host": host, "port": settings["http"]["port"]},
        "resume": resume,
        "out": open_entry(info, "influxdb_enterprise").get("balancers", []),
        "installed": installed,
        "version": resume["source"] if resume else number(installed),
    }
    node["directories"] = influxdb.package_directories(node)
    node["keeps_unit"] = keeps_unit(node)
    if not resume and _was_stopped_for_rollback(info):
        node["resume"] = rollback_state(node)["last"]
    return node


def with_unfinished_restart(node: EnterpriseNode) -> EnterpriseNode:
    """Mark a node as interrupted, which excuses it with its peers, and lets it go first."""
    return {
        **node,
        "resume": {"id": restart_record.change_id(INFLUXDB), "source": node["version"], "target": node["version"]},
    }


def _was_stopped_for_rollback(info: EnterpriseNode) -> bool:
    """Return whether a joint rollback stopped this node and was interrupted before changing it."""
    return not info["service"]["active"] and has_begun_rollback(info)


def has_begun_rollback(info: EnterpriseNode) -> bool:
    """Return whether the journal ends with a rollback that has not succeeded."""
    journal = info["state"]["journal"]
    if not journal:
        return False
    last_entry = journal["last"]
    return last_entry.get("phase") == "rollback" and last_entry.get("status") != "ok"


def _settings(info: EnterpriseNode, text: str, installed: str, path: str) -> dict[str, Any]:
    document = parse(text.removeprefix(MARK), path)
    lookup = influxdb_settings.Lookup(document, info["environment"], release(installed))
    if info["kind"] != DATA:
        return _meta_settings(lookup)
    server_settings = influxdb_settings.settings(text, info["environment"], installed, path)
    tls_limits = mode_limits(lookup, ("http", "cluster"))
    meta_https = lookup.flag(("meta", "meta-tls-enabled"), False)
    return {**server_settings, "meta_https": meta_https, "tls_limits": tls_limits}


def _meta_settings(lookup: influxdb_settings.Lookup) -> dict[str, Any]:
    certificate = lookup.text(("meta", "https-certificate"), "")
    bind_address = lookup.text(("meta", "http-bind-address"), ":8091")
    return {
        "http": {
            **influxdb_settings.reached(bind_address, "[meta] http-bind-address"),
            "https": lookup.flag(("meta", "https-enabled"), False),
            "certificate": certificate,
            "key": lookup.text(("meta", "https-private-key"), certificate),
            "requires_certificate": influxdb_settings.requires_certificate(lookup, "meta"),
        },
        "tls_limits": mode_limits(lookup, ("meta",)),
        "meta_dir": lookup.text(("meta", "dir"), PATHS["meta", "dir"]),
        "auth": lookup.flag(("meta", "auth-enabled"), False),
        "secret": bool(lookup.text(("meta", "internal-shared-secret"), "")),
    }


def mode_limits(lookup: influxdb_settings.Lookup, sections: Sequence[str]) -> dict[str, int]:
    """Return the widest mode that 1.12 accepts for each TLS file of these sections, by path."""
    limits: dict[str, int] = {}
    for section in sections:
        if not lookup.flag((section, "https-enabled"), False):
            continue
        if lookup.flag((section, "https-insecure-certificate"), False):
            continue
        certificate = lookup.text((section, "https-certificate"), "/etc/ssl/influxdb.pem")
        key = lookup.text((section, "https-private-key"), certificate)
        # A key can be in a certificate's file, which then has the stricter limit.
        limits.setdefault(certificate, WIDEST_CERTIFICATE_MODE)
        limits[key] = WIDEST_KEY_MODE
    return limits


def rollback_state(node: EnterpriseNode) -> Recovery:
    """Return the unfinished and the last change, for recovery and rollback."""
    return recovery(node, SWAP_ID)


def running_version(node: EnterpriseNode) -> str | None:
    """Return the version of the service's process, or None if there is none or the cluster reports no version."""
    service_processes = [process for process in node["processes"] if process["service"]]
    if not service_processes or not node["member"].get("version"):
        return None
    # What the cluster reports can be out of date, so it counts only for a process whose binary was replaced.
    if service_processes[0]["deleted"]:
        return str(node["member"]["version"])
    return str(node["installed"])


def runs(node: EnterpriseNode, version: str) -> bool:
    """Return whether a node has a version, which may be given with one of its numbers or both."""
    return same(node["version"], version)


# The node as a member


def in_cluster(node: EnterpriseNode, cluster: Facts, names: Sequence[str]) -> EnterpriseNode:
    """Add the node's membership, and the cluster's members and problems. names: its inventory name and address."""
    all_names = [name.lower() for name in (node["machine"]["hostname"], *names)]
    member = member_in(cluster, {"kind": node["kind"], "names": all_names})
    sibling = {}
    if node.get("runs_both"):
        sibling = member_in(cluster, {"kind": OTHER[node["kind"]], "names": all_names})
    if "problems" in cluster:
        problems = [problem["message"] for problem in cluster["problems"]]
    else:
        problems = [cluster.get("msg", "")]
    return {
        **node,
        "names": all_names,
        "member": member,
        "sibling": sibling,
        "combined": bool(node.get("combined") or sibling),
        "problems": problems,
        "leads": bool(member) and member["tcp_address"] == cluster["leader"],
        "members": _member_labels(cluster),
    }


def members_of_kind(cluster: Facts, kind: str) -> list[Facts]:
    return [member for member in cluster.get("members") or () if member["kind"] == kind]


def member_in(cluster: Facts, node: Facts) -> dict[str, Any]:
    """Return the only member that matches a node's kind and one of its names, or {}.

    If no name matches in full, the names are compared without their domains.
    """
    names = node["names"]
    members = members_of_kind(cluster, node["kind"])
    matches = [member for member in members if host_of(member) in names]
    if not matches:
        short_names = [_without_domain(name) for name in names]
        matches = [member for member in members if _without_domain(host_of(member)) in short_names]
    if len(matches) != 1:
        return {}
    return dict(matches[0])


def host_of(member: Facts) -> str:
    """Return the name or address of a member's host."""
    return host_in(member["address"])


def host_in(address: str) -> str:
    """Return the host of HOST:PORT, in lower case and without the brackets of IPv6."""
    host, _colon, _port = str(address).rpartition(":")
    return host.strip("[]").lower()


def http_port_of(member: Facts) -> int:
    _host, _colon, port = str(member["http_address"]).rpartition(":")
    return int(port)


def _without_domain(host: str) -> str:
    """Return a host name without its domain, or an IP address unchanged."""
    is_ipv4 = host.replace(".", "").isdigit()
    return host if is_ipv4 else host.partition(".")[0]


def _member_labels(cluster: Facts) -> list[str]:
    return [f"{member['kind']} node {member['address']}" for member in cluster.get("members") or ()]


# All nodes of a cluster


def nodes(hosts: Sequence[str], hostvars: Mapping[str, Facts]) -> list[EnterpriseNode]:
    """Return the records of the hosts that were inspected."""
    records = [hostvars[host].get("influxdb_enterprise_node") for host in hosts]
    return [record for record in records if record]


def addresses(records: Sequence[EnterpriseNode], kind: str) -> list[dict[str, Any]]:
    """Return the HTTP addresses of the nodes of one kind."""
    return [node["address"] for node in records if node["kind"] == kind]


def endpoints(records: Sequence[EnterpriseNode]) -> list[dict[str, Any]]:
    """Return the option data_nodes of influxdb_cluster_info, for the data nodes whose cluster address is known."""
    return [
        {**node["address"], "address": node["member"]["address"], "ssl": current_http(node)["https"]}
        for node in records
        if node["kind"] == DATA and node.get("member")
    ]


def started_uniform(records: Sequence[EnterpriseNode]) -> bool:
    """Return whether the run found one version installed on all data nodes, and none of them interrupted."""
    data_nodes = [node for node in records if node["kind"] == DATA]
    versions = {node["installed"] for node in data_nodes}
    return len(versions) == 1 and not any(node["resume"] for node in data_nodes)


def uses_https(records: Sequence[EnterpriseNode], kind: str) -> bool:
    """Return whether the nodes of one kind use HTTPS. All of a cluster do, or none."""
    return any(current_http(node)["https"] for node in records if node["kind"] == kind)


# The plan and the swap


def summary(node: EnterpriseNode, package: PackageInfo, cluster_name: str, rank: int, direction: str) -> NodeSummary:
    """Return the node for the planner. package is the new package, or {}."""
    package_bytes = int(package.get("size") or 0) + int(package.get("installed_size") or 0)
    return {
        "product": product(node),
        "version": node["version"],
        "arch": node["package"]["arch"] or "",
        "package_manager": node["package"]["manager"] or "",
        "binary": node["package"].get("binary", ""),
        "package": package_facts(package),
        **revision_facts(node, package),
        "instance": node["kind"] if node.get("combined") else "",
        "cluster": cluster_name,
        "compared_with_cluster": node["kind"] == DATA,
        "rank": _rank_in_cluster(node, rank, direction),
        "state_dir_free": node["disk"]["state_dir"]["free"],
        "disk_needed": 2 * package_bytes,
        "stages_rollback": node["service"]["active"] and not unfinished(node, SWAP_ID),
    }


def _rank_in_cluster(node: EnterpriseNode, rank_in_group: int, direction: str) -> int:
    """Return the node's rank. Lower ranks change first, and an interrupted node comes before all others."""
    if node["resume"]:
        return INTERRUPTED_RANK
    if node["kind"] == DATA:
        group = "data nodes"
    elif node["leads"]:
        group = "leader"
    else:
        group = "followers"
    order = ["followers", "leader", "data nodes"]
    if direction not in ("upgrade", "restart"):  # data nodes must never be newer than meta nodes
        order.reverse()
    return order.index(group) * RANKS_PER_GROUP + rank_in_group


def ready(node: EnterpriseNode, version: str, timeout: int) -> dict[str, Any]:
    """Return the readiness probe for node_swap. A meta node's version is checked later, through the cluster."""
    if node["kind"] == DATA:
        return influxdb_arguments.ready(node, version, timeout)
    probe = influxdb_arguments.ready(node, "", timeout)
    if _has_meta_ping(node):
        return probe
    # With authentication, the response may be 401 without a version.
    return {**probe, "url": probe["url"].removesuffix("/ping") + "/status", "header": ""}


def owned_directories(node: EnterpriseNode) -> list[str]:
    """Return the directories whose owner and mode must survive a package installation."""
    settings = node["settings"]
    directories = [settings[name] for name in ("meta_dir", "data_dir", "wal_dir") if name in settings]
    return [*directories, *influxdb_arguments.SERVICE_FOLDERS]


def left_by_new(node: EnterpriseNode, old: str, new: str) -> list[dict[str, str]]:
    """Return what node_swap has to move away in a rollback of a data node from the version new to old."""
    if not engine_follows_version(node):
        return []
    return influxdb_arguments.left_by_new(node, old, new)


def unknown_shards(node: EnterpriseNode, on_disk: Facts, cluster: Facts) -> list[dict[str, str]]:
    """Return left_by_new entries for the shards that restored metadata does not list, as their ids would be reused.

    on_disk is the result of influxdb_shard_info.
    """
    listed = {(shard["database"], shard["retention_policy"], shard["id"]) for shard in cluster["shards"]}
    entries = []
    for shard in on_disk["shards"]:
        if (shard["database"], shard["policy"], shard["id"]) in listed:
            continue
        pattern = glob.escape(f"{shard['database']}/{shard['policy']}/{shard['id']}")
        entries.append({"folder": node["settings"]["data_dir"], "pattern": pattern})
        entries.append({"folder": node["settings"]["wal_dir"], "pattern": pattern})
    return entries


# Verification


def compare_members(node: EnterpriseNode, cluster: Facts) -> Verification:
    """Return a meta node's comparison record. A member that is gone is a difference, but a new one is not."""
    before = node["members"]
    after = _member_labels(cluster)
    return {
        "level": "members",
        "before": {"members": len(before)},
        "after": {"members": len(after)},
        "differences": [f"{label} is no longer a member" for label in before if label not in after],
    }


def changes_to_verify(hosts: Sequence[str], hostvars: Mapping[str, Facts], plan: PlanRecord) -> list[dict[str, str]]:
    """Return host and change id of each data node to verify: this run's change, or else an unverified earlier one.

    The list is empty while a data node still waits for a change of revision.
    """
    planned_ids = {entry["name"]: entry["backup_id"] for entry in plan["nodes"] if entry["state"] == "upgrade"}
    # A cluster reports one version throughout a change of revision, so the versions do not show which node is the last.
    for host in hosts:
        if host in planned_ids and _awaits_revision(hostvars[host], planned_ids[host]):
            return []

    changes = []
    for host in hosts:
        node = hostvars[host].get("influxdb_enterprise_node")
        if not node or node.get("kind") != DATA:
            continue
        change_id = planned_ids.get(host) or unverified_change(node).get("id")
        if change_id:
            changes.append({"host": host, "id": change_id})
    return changes


def _awaits_revision(facts: Facts, change_id: str) -> bool:
    """Return whether a host is a data node whose change of package revision has not begun."""
    changes_revision = any(revisions_of(change_id))
    return changes_revision and facts["influxdb_enterprise_node"]["kind"] == DATA and not facts.get("fleet_swap")


def unverified_change(node: EnterpriseNode) -> dict[str, Any]:
    """Return id, since, source and target of the oldest unverified change; {} if there is none or the node resumes."""
    for change in node["state"]["unproved"]:
        match = SWAP_ID.match(change["id"])
        if match and not node["resume"]:
            return {**change, **match.groupdict()}
    return {}
