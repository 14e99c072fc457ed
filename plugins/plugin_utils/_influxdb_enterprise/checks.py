# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""What speaks against the upgrade of a node of InfluxDB Enterprise or InfluxDB Cluster, and when its cluster has taken it in again."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from typing import Any

from ansible_collections.dbfleet.upgrade.plugins.module_utils._release import number
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._influxdb_enterprise.node import (
    DATA,
    kept,
    member_in,
    needs_joint_rollback,
    product,
    rewrites_metadata,
)
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._node.checks import finding, of_restart, some
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._versions import release, same

Facts = Mapping[str, Any]
Finding = dict[str, str]

OF_SHARDS = ("shard-copies-missing", "shard-copy-single", "shard-unowned")
"""What influxdb_cluster_info finds of the data, and not of the members."""

SEVERITIES: Mapping[str, str] = dict.fromkeys(("shard-copies-missing", "shard-copy-single"), "blocker") | {
    "shard-unowned": "warning"
}
"""All else that is wrong with a cluster is an error: with two nodes away at once it would stand still."""

CHECKS_KEYS = (1, 12)
"""From this release on, a node looks at the mode of its private key (InfluxDB 1.12.3, pkg/tlsconfig/certconfig.go)."""
NOT_THE_OWNERS = 0o177

NEEDS_SECRET = (1, 6, 4)
"""From this release of InfluxDB Enterprise on, a meta node that asks for a password does not start without a shared secret."""


def preflight(
    node: Facts, target: str, cluster: Facts, handoff: Facts, hosts: Sequence[Facts], offer: Facts
) -> list[Finding]:
    """Return every finding about a node, but for what dpkg would say.

    cluster is the result of influxdb_cluster_info, handoff that of influxdb_hinted_handoff_info, failed or not. hosts are all nodes of the
    cluster that were looked at, this one among them; offer is what was read of the new package, {} where there is none.
    """
    resume = node["resume"]
    if resume and not same(resume["target"], target):
        return [
            finding(
                "swap-unfinished",
                "error",
                f"An upgrade of this node from {resume['source']} to {resume['target']} began and did not end",
                f"finish it (fleet_target_version={resume['target']}), or undo it with the playbook dbfleet.upgrade.recover",
            )
        ]
    away = [one for one in hosts if one["resume"]]
    found = [] if resume else [*_of_service(node["service"]), *_of_secret(node, target), *_of_package(node, offer)]
    if "problems" not in cluster:
        mending = "undo the change that was cut off, with the playbook dbfleet.upgrade.recover" if away else ""
        return [*found, refused("cluster-unchecked", cluster, mending)]
    return [
        *found,
        *_of_members(node, cluster, hosts),
        *of_cluster(cluster, {name for one in away for name in _names(one)}),
        # The others keep what a data node misses whose change was interrupted.
        *([] if any(one["kind"] == DATA for one in away) else _of_handoff(handoff)),
    ]


def against_the_way_back(node: Facts) -> list[Finding]:
    """Return what has to be accepted before the last change of a node is undone together with all others of its cluster."""
    change = kept(node)["last"]
    if not change or product(node) != "influxdb_enterprise":
        return []
    if rewrites_metadata(node, change["source"], change["target"]):
        return [
            finding(
                "metadata-since",
                "blocker",
                f"{change['source']} does not read the metadata that {change['target']} has written, and goes on with that from before the"
                " upgrade: without the databases, policies, users and queries that were made since, and without points in newer shards",
                "save what is needed of them first, for example with influx_inspect export; then put metadata-since into fleet_accept."
                " The newer shards are moved beside the data folders (.dbfleet-aside)",
            )
        ]
    if needs_joint_rollback(node, change["source"], change["target"]):
        return [
            finding(
                "clients-write",
                "blocker",
                f"What {change['target']} keeps for data nodes that are away, {change['source']} does not read",
                "stop all clients that write, and put clients-write into fleet_accept",
            )
        ]
    return []


def _names(node: Facts) -> set[str]:
    """Return all that a problem of its cluster may call a node."""
    told = {node["member"][name] for name in ("address", "tcp_address") if name in node["member"]}
    return told | {f"{node['address']['host']}:{node['address']['port']}"}


def _of_package(node: Facts, offer: Facts) -> list[Finding]:
    name = node["package"]["name"]
    if offer.get("name", name) == name:
        return []
    message = f"The package is one of {offer['name']}, and this {node['kind']} node has {name}"
    return [finding("package-product", "error", message, "set fleet_package for each kind of node to its own package")]


def _of_service(service: Facts) -> list[Finding]:
    if service["exists"] and service["active"]:
        return of_restart(service)
    name = service["name"]
    if service["exists"]:
        message, remedy = f"The service {name} is not running", "start it, and see that the cluster knows its release"
        return [finding("service-not-running", "error", message, remedy)]
    remedy = "set influxdb_enterprise_service to its name, or install the packaged service"
    return [finding("service-unknown", "error", f"There is no service {name}", remedy)]


def _of_secret(node: Facts, target: str) -> list[Finding]:
    settings = node["settings"]
    if (
        not settings.get("auth")
        or settings["secret"]
        or product(node) != "influxdb_enterprise"
        or release(target) < NEEDS_SECRET
    ):
        return []
    return [
        finding(
            "meta-secret",
            "error",
            f"The meta node asks for a password and has no shared secret, without which {target} does not start",
            "set internal-shared-secret in [meta] of each meta node, and the same as meta-internal-shared-secret on the data nodes; restart"
            " them one by one",
        )
    ]


def of_key(node: Facts, target: str, result: Facts) -> list[Finding]:
    """Return the finding where a release would not start with a node's private key. result is that of stat, {} or skipped without HTTPS."""
    mode = (result.get("stat") or {}).get("mode")
    if not release(node["version"]) < CHECKS_KEYS <= release(target) or not mode or not int(mode, 8) & NOT_THE_OWNERS:
        return []
    key = node["settings"]["http"]["key"]
    return [
        finding(
            "key-readable",
            "error",
            f"Others than its owner can read the private key {key} (mode {mode}), and {target} does not start with such a key",
            f"chmod 0600 {key}, and see that it belongs to the user of the service",
        )
    ]


def of_backup(result: Facts) -> list[Finding]:
    """Return the finding where the cluster cannot be backed up, by the result of influxdb_cluster_backup in check mode."""
    return [] if "path" in result else [refused("backup-refused", result)]


def refused(id_: str, result: Facts, mending: str = "") -> Finding:
    """Return the finding about a module that failed, with what it said."""
    message, _mark, remedy = str(result.get("msg") or "no reason was given").rstrip(".").partition(". What to do: ")
    return finding(id_, "error", message, mending or remedy or "put that right and run again")


def _of_members(node: Facts, cluster: Facts, hosts: Sequence[Facts]) -> list[Finding]:
    """Return the findings where cluster and inventory do not have the same members: all of them are changed in one order."""
    if not node["member"]:
        others = some(one["address"] for one in cluster["members"] if one["kind"] == node["kind"])
        return [
            finding(
                "member-unknown",
                "error",
                f"The cluster has no {node['kind']} node of the name {node['machine']['hostname']}, but {others or 'none'}",
                "give the host in the inventory the name that the cluster has for it, or add it to the cluster first",
            )
        ]
    known = {one["member"].get("address") for one in hosts}
    missing = [one["address"] for one in cluster["members"] if one["address"] not in known]
    if not missing:
        return []
    return [
        finding(
            "member-missing",
            "error",
            f"The cluster has members that are no part of this run: {some(missing)}",
            "name them in the inventory with the same fleet_cluster, and in fleet_hosts; fleet_pause_after upgrades some of them first",
        )
    ]


def of_cluster(cluster: Facts, away: set[str]) -> list[Finding]:
    """Return the findings out of what influxdb_cluster_info found, but for the absence of members in away."""
    found = []
    for one in cluster["problems"]:
        if one["id"] in OF_SHARDS or not set(one["members"]) <= away:
            message, _mark, remedy = str(one["message"]).rstrip(".").partition(". What to do: ")
            found.append(finding(one["id"], SEVERITIES.get(one["id"], "error"), message, remedy))
    return found


def _of_handoff(handoff: Facts) -> list[Finding]:
    """Return the finding where data nodes keep writes for others."""
    why = not_drained(handoff)
    if not why:
        return []
    if "drained" not in handoff:
        return [refused("handoff-unchecked", handoff)]
    remedy = "wait until they are sent, which is seen once a minute, and run again; where they stay, look for hinted handoff in the logs"
    return [finding("handoff-waiting", "error", why, remedy)]


def not_drained(handoff: Facts) -> str:
    """Return what data nodes keep for others, by the result of influxdb_hinted_handoff_info; empty where that is nothing."""
    if "drained" not in handoff:
        return str(handoff.get("msg") or "The data nodes cannot be asked what they keep for others.")
    if handoff["drained"]:
        return ""
    keeping = [one["host"] for one in handoff["data_nodes"] if any(one["queues"].values())]
    return f"Data nodes keep {handoff['bytes']:,} bytes that were written while others were away: {some(keeping) or 'they come and go'}."


def is_draining(handoff: Facts, cluster: Facts) -> bool:
    """Say whether what data nodes keep for others may be sent any moment: after a restart, say, when all members are back."""
    return "problems" in cluster and not _wrong_with_members(cluster) and not handoff.get("drained", False)


def _wrong_with_members(cluster: Facts) -> list[str]:
    return [str(one["message"]) for one in cluster["problems"] if one["id"] not in OF_SHARDS]


def not_settled(cluster: Facts, node: Facts, version: str) -> str:
    """Return why a cluster has not taken a node in again that was changed to a release; empty where it has, or where none is given.

    cluster is the result of influxdb_cluster_info, failed or not. What is wrong with shards was there before.
    """
    if "problems" not in cluster:
        return str(cluster.get("msg") or "no meta node answers")
    if not version:
        return ""
    wrong = _wrong_with_members(cluster)
    if wrong:
        return " ".join(wrong)
    own = member_in(cluster, node)
    if not own:
        return f"The cluster has no {node['kind']} node {node['names'][0]} any more."
    if same(own["version"], version):
        return ""
    return f"The cluster says that {own['address']} runs {number(own['version'])}. Expected: {version}."


def is_uniform(cluster: Facts) -> bool:
    """Say whether all data nodes are of one release: others give answers that lack something, now and then."""
    releases = {one["version"] for one in cluster.get("members") or () if one["kind"] == "data"}
    return len(releases) == 1 and None not in releases
