# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Builds the record of a meta or data node from module results."""

from __future__ import annotations

import glob
from collections.abc import Mapping, Sequence
from typing import Any

from ....module_utils._release import is_open_cluster, number
from ..._node.changes import open_entry, package_facts, recovery, revision_facts, swap_id, unfinished, unverified
from ..._records import Facts, NodeSummary, Recovery, Verification
from ..._toml import MARK, parse, slurp_text
from ..._versions import release, revisions_of, same
from ..influxdb import arguments as influxdb_arguments
from ..influxdb import node as influxdb
from ..influxdb import settings as influxdb_settings
from ..influxdb.keys import PATHS
from ..influxdb.records import EnterpriseNode
from ..influxdb.unit import keeps_unit

META, DATA = "meta", "data"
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

METADATA_SINCE = (1, 2)
"""Older versions of InfluxDB Enterprise cannot read this one's metadata (InfluxDB Enterprise 1.2, Upgrading)."""

HANDOFF_SINCE = (1, 3)
"""From this version on, hinted handoff has one queue per shard (InfluxDB Enterprise 1.3 release notes)."""

RANKS = 1000
"""The range of fleet_rank within each group: meta followers, the leader, data nodes."""


def config_path(info: EnterpriseNode) -> str:
    """Return the path of the configuration that the node's service reads."""
    return influxdb.config_path(info, CONFIGURATIONS[info["kind"]])


def configured(info: EnterpriseNode, config: Facts, path: str, host: str, out: Facts) -> EnterpriseNode:
    """Return the node with its effective settings. config is the slurped configuration; see open_entry for out.

    installed is the full package version. version is the cluster product's number, or the old one during an interrupted change.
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
        "out": open_entry(info, "influxdb_enterprise", out).get("balancers", []),
        "installed": installed,
        "version": resume["source"] if resume else number(installed),
    }
    node = {**node, "directories": influxdb.package_directories(node), "keeps_unit": keeps_unit(node)}
    return node if resume or not _was_stopped_for_rollback(info) else {**node, "resume": rollback_state(node)["last"]}


def _was_stopped_for_rollback(info: EnterpriseNode) -> bool:
    """Return whether a joint rollback stopped this node and was interrupted before changing it."""
    last = (info["state"]["journal"] or {"last": {}})["last"]
    return not info["service"]["active"] and last.get("phase") == "rollback" and last.get("status") != "ok"


def _settings(info: EnterpriseNode, text: str, installed: str, path: str) -> dict[str, Any]:
    found = influxdb_settings.Lookup(parse(text.removeprefix(MARK), path), info["environment"], release(installed))
    if info["kind"] == DATA:
        settings = influxdb_settings.settings(text, info["environment"], installed, path)
        limits = mode_limits(found, ("http", "cluster"))
        return {**settings, "meta_https": found.flag((META, "meta-tls-enabled"), False), "tls_limits": limits}
    certificate = found.text((META, "https-certificate"), "")
    return {
        "http": {
            **influxdb_settings.reached(found.text((META, "http-bind-address"), ":8091"), "[meta] http-bind-address"),
            "https": found.flag((META, "https-enabled"), False),
            "certificate": certificate,
            "key": found.text((META, "https-private-key"), certificate),
        },
        "tls_limits": mode_limits(found, (META,)),
        "meta_dir": found.text((META, "dir"), PATHS[META, "dir"]),
        "auth": found.flag((META, "auth-enabled"), False),
        "secret": bool(found.text((META, "internal-shared-secret"), "")),
    }


def mode_limits(found: influxdb_settings.Lookup, sections: Sequence[str]) -> dict[str, int]:
    """Return the widest mode that 1.12 accepts for each TLS file of these sections. A key can be in the certificate's file."""
    limits: dict[str, int] = {}
    for section in sections:
        if found.flag((section, "https-enabled"), False) and not found.flag(
            (section, "https-insecure-certificate"), False
        ):
            certificate = found.text((section, "https-certificate"), "/etc/ssl/influxdb.pem")
            limits.setdefault(certificate, 0o644)
            limits[found.text((section, "https-private-key"), certificate)] = 0o600
    return limits


def product(node: EnterpriseNode) -> str:
    """Return the product, which the version identifies."""
    return "influxdb_cluster" if is_open_cluster(node["installed"]) else "influxdb_enterprise"


def nodes(hosts: Sequence[str], hostvars: Mapping[str, Facts]) -> list[EnterpriseNode]:
    """Return the records of the hosts that were inspected."""
    return [node for host in hosts if (node := hostvars[host].get("influxdb_enterprise_node"))]


def addresses(found: Sequence[EnterpriseNode], kind: str) -> list[dict[str, Any]]:
    """Return the HTTP addresses of the nodes of one kind."""
    return [one["address"] for one in found if one["kind"] == kind]


def endpoints(found: Sequence[EnterpriseNode]) -> list[dict[str, Any]]:
    """Return the option data_nodes of influxdb_cluster_info, for the data nodes whose cluster address is known."""
    return [
        {**one["address"], "address": one["member"]["address"], "ssl": one["settings"]["http"]["https"]}
        for one in found
        if one["kind"] == DATA and one.get("member")
    ]


def started_uniform(found: Sequence[EnterpriseNode]) -> bool:
    """Return whether the run found one version installed on all data nodes, and no interrupted change."""
    data = [one for one in found if one["kind"] == DATA]
    return len({one["installed"] for one in data}) == 1 and not any(one["resume"] for one in data)


def uses_https(found: Sequence[EnterpriseNode], kind: str) -> bool:
    """Return whether the nodes of one kind use HTTPS. All of a cluster do, or none."""
    return any(one["settings"]["http"]["https"] for one in found if one["kind"] == kind)


def in_cluster(node: EnterpriseNode, cluster: Facts, names: Sequence[str]) -> EnterpriseNode:
    """Add the node's membership, and the cluster's members and problems.

    cluster is the result of influxdb_cluster_info, failed or not; names are the host's inventory name and address.
    """
    named: EnterpriseNode = {**node, "names": [name.lower() for name in (node["machine"]["hostname"], *names)]}
    member = member_in(cluster, named)
    sibling = member_in(cluster, {**named, "kind": OTHER[node["kind"]]}) if node.get("runs_both") else {}
    return {
        **named,
        "member": member,
        "sibling": sibling,
        "combined": bool(node.get("combined") or sibling),
        "problems": [one["message"] for one in cluster.get("problems", [{"message": cluster.get("msg", "")}])],
        "leads": bool(member) and member["tcp_address"] == cluster["leader"],
        "members": _names(cluster),
    }


def member_in(cluster: Facts, node: Facts) -> dict[str, Any]:
    """Return the member that matches a node's kind and one of its names, or {}."""
    own = node["names"]
    ours = [one for one in cluster.get("members") or () if one["kind"] == node["kind"]]
    found = [one for one in ours if host_of(one) in own] or [
        one for one in ours if _short(host_of(one)) in map(_short, own)
    ]
    return dict(found[0]) if len(found) == 1 else {}


def compare_members(node: EnterpriseNode, cluster: Facts) -> Verification:
    """Return a meta node's comparison record: the member list before and after."""
    before, after = node["members"], _names(cluster)
    lost = [f"{name} is no longer a member" for name in before if name not in after]
    return {
        "level": "members",
        "before": {"members": len(before)},
        "after": {"members": len(after)},
        "differences": lost,
    }


def _names(cluster: Facts) -> list[str]:
    return [f"{one['kind']} node {one['address']}" for one in cluster.get("members") or ()]


def host_of(member: Facts) -> str:
    """Return the name or address of a member's host."""
    return str(member["address"]).rpartition(":")[0].strip("[]").lower()


def _short(host: str) -> str:
    """Return a host name without its domain, or an IP address unchanged."""
    return host if host.replace(".", "").isdigit() else host.partition(".")[0]


def summary(node: EnterpriseNode, package: Facts, cluster: str, rank: int, direction: str) -> NodeSummary:
    """Return the node for the planner.

    The upgrade order is meta followers, the leader, data nodes. A rollback reverses it, because data nodes must not be newer than meta
    nodes. An interrupted node comes first.
    """
    turn = 2 if node["kind"] == DATA else int(node["leads"])
    needed = 2 * (int(package.get("size") or 0) + int(package.get("installed_size") or 0))
    return {
        "product": product(node),
        "version": node["version"],
        "arch": node["package"]["arch"] or "",
        "package_manager": node["package"]["manager"] or "",
        "binary": node["package"].get("binary", ""),
        "package": package_facts(package),
        **revision_facts(node, package),
        "instance": node["kind"] if node.get("combined") else "",
        "cluster": cluster,
        "compared_with_cluster": node["kind"] == DATA,
        "rank": -1 if node["resume"] else (turn if direction == "upgrade" else 2 - turn) * RANKS + rank,
        "state_dir_free": node["disk"]["state_dir"]["free"],
        "disk_needed": needed,
        "stages_rollback": node["service"]["active"] and not unfinished(node, SWAP_ID),
    }


def rollback_state(node: EnterpriseNode) -> Recovery:
    """Return the unfinished and the last change, for recovery and rollback."""
    return recovery(node, SWAP_ID)


def running_version(node: EnterpriseNode) -> str | None:
    """What the cluster reports can be out of date, so it counts only for a process whose binary was replaced."""
    own = [one for one in node["processes"] if one["service"]]
    if not own or not node["member"].get("version"):
        return None
    return str(node["member"]["version"] if own[0]["deleted"] else node["installed"])


def runs(node: EnterpriseNode, version: str) -> bool:
    """Return whether a node has a version, which may be given with one of its numbers or both."""
    return same(node["version"], version)


def ready(node: EnterpriseNode, version: str, timeout: int) -> dict[str, Any]:
    """Return the readiness probe for node_swap. A meta node's version is checked later, through the cluster."""
    if node["kind"] == DATA:
        return influxdb_arguments.ready(node, version, timeout)
    probe = influxdb_arguments.ready(node, "", timeout)
    # The manual of InfluxDB Enterprise has no /ping for meta nodes.
    status = {**probe, "url": probe["url"].removesuffix("/ping") + "/status"}
    return probe if product(node) == "influxdb_cluster" else status


def owned_directories(node: EnterpriseNode) -> list[str]:
    """Return the directories whose owner and mode must survive a package installation."""
    settings = node["settings"]
    return [
        *(settings[name] for name in ("meta_dir", "data_dir", "wal_dir") if name in settings),
        *influxdb_arguments.SERVICE_FOLDERS,
    ]


def rewrites_metadata(node: EnterpriseNode, old: str, new: str) -> bool:
    """Return whether the old version cannot read the new version's metadata."""
    return product(node) == "influxdb_enterprise" and release(old) < METADATA_SINCE <= release(new)


def needs_joint_rollback(node: EnterpriseNode, old: str, new: str) -> bool:
    """Return whether the old version cannot read the metadata or the hinted handoff queues of the new one."""
    changes_queues = product(node) == "influxdb_enterprise" and release(old) < HANDOFF_SINCE <= release(new)
    return changes_queues or rewrites_metadata(node, old, new)


def left_by_new(node: EnterpriseNode, old: str, new: str) -> list[dict[str, str]]:
    """Return what node_swap has to move away in a rollback of a data node from the version new to old.

    InfluxDB Enterprise has the storage engine of the OSS version with the same number. InfluxDB Cluster always has that of 1.8.
    """
    return (
        influxdb_arguments.left_by_new(node, old, new)
        if node["kind"] == DATA and product(node) != "influxdb_cluster"
        else []
    )


def unknown_shards(node: EnterpriseNode, found: Facts, cluster: Facts) -> list[dict[str, str]]:
    """Return left_by_new entries for the shards that restored metadata does not list, because their ids would be reused.

    found is the result of influxdb_shard_info, cluster that of influxdb_cluster_info.
    """
    known = {(one["database"], one["retention_policy"], one["id"]) for one in cluster["shards"]}
    on_disk = [(one["database"], one["policy"], one["id"]) for one in found["shards"]]
    return [
        {"folder": node["settings"][directory], "pattern": glob.escape("/".join(map(str, shard)))}
        for shard in on_disk
        if shard not in known
        for directory in ("data_dir", "wal_dir")
    ]


def changes_to_verify(hosts: Sequence[str], hostvars: Mapping[str, Facts], plan: Facts) -> list[dict[str, str]]:
    """Return host and change id of each data node to verify: this run's change, or else an unverified earlier one."""
    changes = {one["name"]: one["backup_id"] for one in plan["nodes"] if one["state"] == "upgrade"}
    found = []
    if any(_awaits_revision(hostvars[host], changes[host]) for host in hosts if host in changes):
        return []
    for host in hosts:
        node: Any = hostvars[host].get("influxdb_enterprise_node") or {}
        if node.get("kind") == DATA:
            found.append({"host": host, "id": changes.get(host) or unverified_change(node).get("id", "")})
    return [one for one in found if one["id"]]


def _awaits_revision(facts: Facts, change: str) -> bool:
    """A cluster reports one version throughout a change of revision, so the versions do not show which data node is the last."""
    return (
        any(revisions_of(change)) and facts["influxdb_enterprise_node"]["kind"] == DATA and not facts.get("fleet_swap")
    )


def unverified_change(node: EnterpriseNode) -> dict[str, Any]:
    """Return id, since, source and target of the oldest unverified change, or {}."""
    changes = [{**one, **match.groupdict()} for one in node["state"]["unproved"] if (match := SWAP_ID.match(one["id"]))]
    return changes[0] if changes and not node["resume"] else {}
