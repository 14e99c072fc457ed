# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Preflight checks and health gates for InfluxDB Enterprise and InfluxDB Cluster."""

from __future__ import annotations

from collections.abc import Mapping, Sequence

from ....module_utils._errors import split_remedy
from ....module_utils._evidence import not_checked, unknown
from ....module_utils._influxdb.api.metadata import INTERNAL
from ....module_utils._influxdb.api.timestamps import parse_time
from ....module_utils._influxdb.cluster.survival import has_majority, readable
from ....module_utils._release import number
from ..._node.changes import is_current
from ..._node.checks import finding, of_restart, some
from ..._records import Facts, Finding, Severity
from ..._versions import release, same
from ..influxdb.records import EnterpriseNode
from ..influxdb.tls_files import mode_remedy
from .node import (
    DATA,
    member_in,
    needs_joint_rollback,
    product,
    rewrites_metadata,
    rollback_state,
)

SHARD_PROBLEMS = ("shard-copy-lost", "shard-copies-missing", "shard-copy-single", "shard-unowned")
"""The problems of influxdb_cluster_info that concern shards rather than members."""

SEVERITIES: Mapping[str, Severity] = {
    "shard-copy-lost": "blocker",
    "shard-copies-missing": "blocker",
    "shard-copy-single": "blocker",
    "shard-unowned": "warning",
}
"""Every other problem is an error: a second node going down could stop the cluster."""

CHECKS_KEYS = (1, 12)
"""From this version on, a node inspects the mode of its private key (InfluxDB 1.12.3, pkg/tlsconfig/certconfig.go)."""

NEEDS_SECRET = (1, 6, 4)
"""From this version of InfluxDB Enterprise on, a meta node with authentication does not start without a shared secret."""


def preflight(
    node: EnterpriseNode,
    target: str,
    cluster: Facts,
    handoff: Facts,
    hosts: Sequence[EnterpriseNode],
    package: Facts,
    direction: str = "upgrade",
) -> list[Finding]:
    """Return a node's findings, except those of the package manager.

    cluster and handoff are the results of influxdb_cluster_info and influxdb_hinted_handoff_info, failed or not. hosts are the cluster's
    nodes and peers, including this one. package is the new package, or {}. Only an upgrade has a target and a package.
    """
    resume, is_upgrade = node["resume"], direction == "upgrade"
    if is_upgrade and resume and not same(resume["target"], target):
        return [
            finding(
                "swap-unfinished",
                "error",
                f"An upgrade of this node from {resume['source']} to {resume['target']} is unfinished",
                f"finish it (fleet_target_version={resume['target']}), or undo it with the playbook dbfleet.upgrade.recover",
            )
        ]
    interrupted = [host for host in hosts if host["resume"]]
    findings = []
    if not resume:
        findings += _check_service(node["service"])
    if is_upgrade and not resume:
        findings += _check_secret(node, target)
        findings += _check_package(node, package)
    if "problems" not in cluster:
        advice = "undo the interrupted change with the playbook dbfleet.upgrade.recover" if interrupted else ""
        return [*findings, refused("cluster-unchecked", cluster, advice)]

    findings += _check_members(node, cluster, hosts)
    has_target = is_upgrade and is_current(node, target, package)
    if not resume and not has_target:
        findings += _check_restart(node, cluster, handoff)
        findings += _check_license(node, cluster)
    findings += of_cluster(cluster, {name for host in interrupted for name in _names(host)})
    # Queues are expected while an interrupted data node is down.
    if not any(host["kind"] == DATA for host in interrupted):
        findings += _check_handoff(handoff)
    return findings


def joint_rollback_findings(node: EnterpriseNode) -> list[Finding]:
    """Return the blockers of a joint rollback."""
    change = rollback_state(node)["last"]
    if not change or product(node) != "influxdb_enterprise":
        return []
    if rewrites_metadata(node, change["source"], change["target"]):
        return [
            finding(
                "metadata-since",
                "blocker",
                f"{change['source']} cannot read the metadata of {change['target']}, so the rollback restores that from before the"
                " upgrade. Newer databases, policies, users, continuous queries and shards are lost",
                "export the newer data first, for example with influx_inspect export; then put metadata-since into fleet_accept."
                " The newer shards are moved beside the data directories (.dbfleet-aside)",
            )
        ]
    if needs_joint_rollback(node, change["source"], change["target"]):
        return [
            finding(
                "clients-write",
                "blocker",
                f"{change['source']} cannot read the hinted handoff queues of {change['target']}",
                "stop all clients that write, and put clients-write into fleet_accept",
            )
        ]
    return []


def _names(node: EnterpriseNode) -> set[str]:
    """Return every address by which a cluster problem may name the node."""
    addresses = {node["member"][name] for name in ("address", "tcp_address") if name in node["member"]}
    return addresses | {f"{node['address']['host']}:{node['address']['port']}"}


def _check_package(node: EnterpriseNode, package: Facts) -> list[Finding]:
    name = node["package"]["name"]
    if package.get("name", name) == name:
        return []
    message = f"The package is {package['name']}, but this {node['kind']} node has {name}"
    return [finding("package-product", "error", message, "set fleet_package for each kind of node to its own package")]


def _check_service(service: Facts) -> list[Finding]:
    if service["exists"] and service["active"]:
        return of_restart(service)
    name = service["name"]
    if service["exists"]:
        message, remedy = f"The service {name} is not running", "start it and wait until it rejoins the cluster"
        return [finding("service-not-running", "error", message, remedy)]
    remedy = "set influxdb_enterprise_service to its name, or install the packaged service"
    return [finding("service-unknown", "error", f"There is no service {name}", remedy)]


def _check_secret(node: EnterpriseNode, target: str) -> list[Finding]:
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
            f"The meta node requires authentication but has no shared secret, without which {target} does not start",
            "set internal-shared-secret in [meta] of each meta node, and the same as meta-internal-shared-secret on the data nodes; restart"
            " them one by one",
        )
    ]


def tls_file_findings(node: EnterpriseNode, target: str, result: Facts) -> list[Finding]:
    """Return a finding for each TLS file whose mode the target rejects. result is that of stat, in a loop or for the API's key."""
    if release(target) < CHECKS_KEYS:
        return []
    found = []
    for one in result.get("results", [result]):
        path, mode = one.get("item") or node["settings"]["http"]["key"], (one.get("stat") or {}).get("mode", "0")
        limit = node["settings"].get("tls_limits", {path: 0o600}).get(path, 0o777)
        if int(mode, 8) & 0o777 & ~limit:
            message = f"{path} has mode {mode}, and {target} does not start with one above {limit:04o}"
            user, config = node.get("service", {}).get("user"), node.get("config_path", path)
            remedy = f"{mode_remedy(path, limit, user, config)}; or set https-insecure-certificate = true"
            found.append(finding("key-readable", "error", message, remedy))
    return found


def backup_findings(result: Facts) -> list[Finding]:
    """Return a finding if the cluster cannot be backed up, from the result of influxdb_cluster_backup in check mode."""
    if "path" in result:
        return []
    return [refused("backup-refused", result)]


def refused(id_: str, result: Facts, advice: str = "") -> Finding:
    """Return a failed module's message as an error finding."""
    message, remedy = split_remedy(result.get("msg") or "no reason was given")
    return finding(id_, "error", message, advice or remedy or "fix that and run again")


def _check_members(node: EnterpriseNode, cluster: Facts, hosts: Sequence[EnterpriseNode]) -> list[Finding]:
    """Return a finding if the inventory and the cluster have different members."""
    if not node["member"]:
        others = some(one["address"] for one in cluster["members"] if one["kind"] == node["kind"])
        return [
            finding(
                "member-unknown",
                "error",
                f"The cluster has no {node['kind']} node named {node['machine']['hostname']} (members: {others or 'none'})",
                "use the member's name or address in the inventory, or add the node to the cluster first",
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
            f"The inventory does not list these members in this fleet_cluster: {some(missing)}",
            "list every member in the inventory with the same fleet_cluster; use --limit to upgrade only some",
        )
    ]


def _check_restart(node: EnterpriseNode, cluster: Facts, handoff: Facts) -> list[Finding]:
    """Return what the cluster loses while this node is down. Shards and members that are down have their own findings."""
    if not node["member"] or _member_problems(cluster):
        return []
    if node["kind"] != DATA:
        if has_majority(cluster["meta_nodes"], cluster["leader"], node["member"]["tcp_address"], leaves=False):
            return []
        message = "The meta nodes have no majority while this one restarts. Writes that need a new shard fail meanwhile"
        return [finding("meta-majority", "warning", message, "run three meta nodes to avoid that")]
    if not any(len(shard["owners"]) > 1 for shard in cluster.get("shards", ())):
        return []
    nodes = handoff.get("data_nodes", ())
    disabled = [data_node["host"] for data_node in nodes if data_node.get("enabled") is False]
    unreported = [data_node["host"] for data_node in nodes if data_node.get("enabled") is None]
    if unreported and not disabled:  # the comparison of the replicas finds any write that is missed
        return [not_checked("whether hinted handoff is enabled", f"{some(unreported)} did not report the setting")]
    if not disabled:
        return []
    message = f"Hinted handoff is disabled on {some(disabled)}, so a node that restarts never receives the writes that it misses"
    remedy = (
        "set enabled = true in [hinted-handoff] and restart these nodes, or stop all writers and accept the finding"
    )
    return [finding("handoff-disabled", "blocker", message, remedy)]


def _check_license(node: EnterpriseNode, cluster: Facts) -> list[Finding]:
    """A running node has 14 days after a failed license check, but one that starts has 4 hours (the manual's "license-key")."""
    expiry = cluster.get("license_expiry")
    if not expiry and product(node) == "influxdb_enterprise":  # not every version publishes it
        return [not_checked("whether the license is valid", "no data node reports its expiry in /debug/vars")]
    if not expiry or parse_time(expiry) > node["machine"]["time"] * 10**9:
        return []
    message = f"The license expired on {expiry[:10]}. A node that restarts without a valid one works for only 4 hours"
    return [finding("license-expired", "blocker", message, "renew the license, and load it on every node")]


def shard_list_findings(on_disk: Facts, cluster: Facts) -> list[Finding]:
    """Return a finding if the meta leader knows of no readable shard in any database of which a data node has files.

    A shard that no owner reports counts as never written, so without such reports every check of the shards passes.
    on_disk is the result of influxdb_shard_info, cluster that of influxdb_cluster_info. Each has a finding if it failed.
    """
    if "shards" not in on_disk or not all_members_up(cluster):
        return []
    stored = {shard["database"] for shard in on_disk["shards"] if shard["bytes"]} - {INTERNAL}
    reported = {shard["database"] for shard in cluster.get("shards") or () if readable(shard)}
    if not stored or stored & reported:
        return []
    cause = f"the node has files of {some(sorted(stored))}, but the meta leader reports no replica of them"
    remedy = "let the meta nodes reach the cluster port of each data node, and check influxd-ctl show-shards -v"
    return [unknown("shards-unchecked", "whether every shard has another replica", cause, remedy)]


def of_cluster(cluster: Facts, interrupted: set[str]) -> list[Finding]:
    """Return the cluster's problems as findings, except the absence of interrupted members."""
    findings = []
    for problem in cluster["problems"]:
        if problem["id"] in SHARD_PROBLEMS or not set(problem["members"]) <= interrupted:
            message, remedy = split_remedy(problem["message"])
            findings.append(finding(problem["id"], SEVERITIES.get(problem["id"], "error"), message, remedy))
    return findings


def _check_handoff(handoff: Facts) -> list[Finding]:
    """Return a finding unless the hinted handoff queues are empty."""
    why = not_drained(handoff)
    if not why:
        return []
    if "drained" not in handoff:
        return [refused("handoff-unchecked", handoff)]
    remedy = "wait for the queues to drain (they are purged once a minute) and run again; if they do not, check the data nodes' logs"
    return [finding("handoff-waiting", "error", why, remedy)]


def not_drained(handoff: Facts) -> str:
    """Describe the hinted handoff queues, or return "" if they are empty."""
    if "drained" not in handoff:
        return str(handoff.get("msg") or "The hinted handoff queues cannot be read.")
    if handoff["drained"]:
        return ""
    queuing = [one["host"] for one in handoff["data_nodes"] if any(one["queues"].values())]
    return f"Hinted handoff queues hold {handoff['bytes']:,} bytes: {some(queuing) or 'writes are still being queued'}."


def all_members_up(cluster: Facts) -> bool:
    """Return whether the cluster responded, and has no problem except with shards."""
    return "problems" in cluster and not _member_problems(cluster)


def _member_problems(cluster: Facts) -> list[str]:
    return [str(one["message"]) for one in cluster["problems"] if one["id"] not in SHARD_PROBLEMS]


def not_settled(cluster: Facts, node: EnterpriseNode, version: str) -> str:
    """Return why the node has not rejoined with this version, or "". Without a version, a leader is enough.

    cluster is the result of influxdb_cluster_info, failed or not. Shard problems existed before and are ignored.
    """
    if "problems" not in cluster:
        return str(cluster.get("msg") or "no meta node responds")
    if not version:
        # A new leader shows an empty cluster until it has loaded the metadata.
        return "" if cluster.get("members") else "The meta leader lists no members."
    wrong = _member_problems(cluster)
    if wrong:
        return " ".join(wrong)
    own = member_in(cluster, node)
    if not own:
        return f"The cluster has no {node['kind']} node {node['names'][0]} any more."
    if same(own["version"], version):
        return ""
    return f"The cluster reports that {own['address']} runs {number(own['version'])}. Expected: {version}."


def is_uniform(cluster: Facts) -> bool:
    """Return whether all data nodes run one version. Otherwise query results can be incomplete."""
    versions = {one["version"] for one in cluster.get("members") or () if one["kind"] == "data"}
    return len(versions) == 1 and None not in versions


def may_be_mixed(cluster: Facts) -> bool:
    """Return whether the members show a data node with another version, or one that is down. A failed query excuses nothing."""
    return bool(cluster.get("members")) and not is_uniform(cluster)


def remote_read_findings(cluster: Facts) -> list[Finding]:
    """Return a warning for the policies whose queries need a shard of another data node, which can fail between versions."""
    data_node_count = sum(member["kind"] == DATA for member in cluster.get("members") or ())
    policies = set()
    for shard in cluster.get("shards") or ():
        if shard["database"] != INTERNAL and len(shard["owners"]) < data_node_count:
            policies.add(f"{shard['database']}.{shard['retention_policy']}")
    if not policies:
        return []
    message = (
        f"Queries of {some(sorted(policies))} can fail, or return incomplete results without an error, until the last data node"
        " has changed, because not every data node has their shards. The load balancers do not prevent that. Writes are not affected"
    )
    remedy = (
        "change all data nodes in one run, and pause the alerts and jobs that depend on these queries until it ends"
    )
    return [finding("queries-interrupted", "warning", message, remedy)]


def deletion_findings(node: EnterpriseNode, cluster: Facts) -> list[Finding]:
    """Return a warning if a deletion can miss replicas while the data nodes run different versions."""
    data_nodes = [member for member in cluster.get("members") or () if member["kind"] == DATA]
    if product(node) != "influxdb_cluster" or len(data_nodes) < 2:
        return []
    # Observed: 1.2.0 reuses its connections to other data nodes, and 1.1.2 closes them after a read.
    message = (
        "Until the last data node has changed, a DELETE or DROP that a 1.2 node receives can fail with 'broken pipe'."
        " The values are then deleted on only some replicas"
    )
    remedy = "pause the jobs that delete until the run ends, and then repeat each statement that failed"
    return [finding("deletes-interrupted", "warning", message, remedy)]
