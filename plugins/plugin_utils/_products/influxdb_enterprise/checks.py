# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Preflight checks and health gates for InfluxDB Enterprise and InfluxDB Cluster.

They decide from module results whether the cluster can do without one node while that node restarts. The inventory must
list every member, every member must be up, every shard needs a second replica, and the hinted handoff queues must be
empty. If the cluster or its queues cannot be queried, that is an error. A node whose change was interrupted is expected
to be down, and writes for it are expected to queue. The checks only know what the nodes report, and compare no data.

Throughout this file, cluster is the result of influxdb_cluster_info, and handoff that of influxdb_hinted_handoff_info.
A failed query of the cluster lacks the key problems, and one of the queues lacks the key drained.
"""

from __future__ import annotations

from collections.abc import Mapping, Sequence

from ....module_utils._errors import error_in, split_remedy
from ....module_utils._evidence import not_checked, release_note, unknown
from ....module_utils._influxdb.api.metadata import INTERNAL
from ....module_utils._influxdb.api.timestamps import parse_time
from ....module_utils._influxdb.cluster.survival import has_majority, readable
from ....module_utils._release import number
from ....module_utils._version_rules.influxdb import V1_13
from ....module_utils._version_rules.influxdb_clustered import CHECKS_KEY_MODE, NEEDS_SHARED_SECRET, TWO_REPLICAS
from ..._node.changes import is_current
from ..._node.checks import finding, of_restart, some
from ..._records import Facts, Finding, Severity
from ..._records.node import Change
from ..._records.packages import PackageInfo
from ..._versions import release, same
from ..influxdb import mutual_tls
from ..influxdb.records import EnterpriseNode
from ..influxdb.tls_files import mode_remedy
from .node import (
    DATA,
    WIDEST_KEY_MODE,
    is_enterprise,
    member_in,
    members_of_kind,
    needs_joint_rollback,
    rewrites_metadata,
    rollback_state,
)

SHARD_PROBLEMS: Mapping[str, Severity] = {
    "shard-copy-lost": "blocker",
    "shard-copies-missing": "blocker",
    "shard-copy-single": "blocker",
    "shard-unowned": "warning",
}
"""The problems of influxdb_cluster_info that concern shards, with their severities.

Every other problem concerns members, and is an error: a second node going down could stop the cluster.
"""


PERMISSION_BITS = 0o777
NANOSECONDS_PER_SECOND = 10**9


def preflight(
    node: EnterpriseNode,
    target: str,
    cluster: Facts,
    handoff: Facts,
    hosts: Sequence[EnterpriseNode],
    package: PackageInfo,
    direction: str = "upgrade",
) -> list[Finding]:
    """Return a node's findings, except those of the package manager.

    hosts are the cluster's nodes and peers, including this one. package is the new package, or {}. Only an upgrade has
    a target and a package.
    """
    resume = node["resume"]
    is_upgrade = direction == "upgrade"
    if is_upgrade and resume and not same(resume["target"], target):
        return [_unfinished_upgrade_finding(resume)]

    # A setting that the running version ignores would lock the run out after the restart.
    if is_upgrade and mutual_tls.is_required(node, target):
        return [finding("api-tls", "error", mutual_tls.PROBLEM, mutual_tls.REMEDY)]

    interrupted_hosts = [host for host in hosts if host["resume"]]
    findings = []
    if not resume:
        findings += _check_service(node["service"], direction)
    if is_upgrade and not resume:
        findings += _check_secret(node, target)
        findings += _check_package(node, package)
    if "problems" not in cluster:
        advice = "undo the interrupted change with the playbook dbfleet.upgrade.recover" if interrupted_hosts else ""
        return [*findings, refused("cluster-unchecked", cluster, advice)]

    findings += _check_members(node, cluster, hosts)
    is_up_to_date = is_upgrade and is_current(node, target, package)
    if not resume and not is_up_to_date:
        findings += _check_restart(node, cluster, handoff)
        findings += _check_license(node, cluster)

    may_be_down: set[str] = set()
    for host in interrupted_hosts:
        may_be_down |= _addresses_in_problems(host)
    findings += of_cluster(cluster, may_be_down)

    # Queues are expected while an interrupted data node is down.
    if not any(host["kind"] == DATA for host in interrupted_hosts):
        findings += _check_handoff(handoff)
    return findings


def _unfinished_upgrade_finding(resume: Change) -> Finding:
    return finding(
        "swap-unfinished",
        "error",
        f"An upgrade of this node from {resume['source']} to {resume['target']} is unfinished",
        f"finish it (fleet_target_version={resume['target']}), or undo it with the playbook dbfleet.upgrade.recover",
    )


def refused(id_: str, result: Facts, advice: str = "") -> Finding:
    """Return a failed module's message as an error finding. advice replaces the module's own remedy."""
    error = error_in(result)
    return finding(id_, "error", error.description, advice or error.remedy or "fix that and run again")


# The node


def _check_service(service: Facts, direction: str) -> list[Finding]:
    name = service["name"]
    if not service["exists"]:
        remedy = "set influxdb_enterprise_service to its name, or install the packaged service"
        return [finding("service-unknown", "error", f"There is no service {name}", remedy)]
    if not service["active"]:
        remedy = "start it and wait until it rejoins the cluster"
        return [finding("service-not-running", "error", f"The service {name} is not running", remedy)]
    if direction == "restart":  # which is to apply the changes, and checks the unit only if it is due
        return []
    return of_restart(service)


def _check_secret(node: EnterpriseNode, target: str) -> list[Finding]:
    """Return an error if the target would not start on a meta node that has authentication but no shared secret."""
    settings = node["settings"]
    if not settings.get("auth") or settings["secret"]:
        return []
    if not is_enterprise(node) or not NEEDS_SHARED_SECRET.applies_to(release(target)):
        return []
    message = f"The meta node requires authentication but has no shared secret, without which {target} does not start"
    remedy = (
        "set internal-shared-secret in [meta] of each meta node, and the same as meta-internal-shared-secret on the data nodes; restart"
        " them one by one"
    )
    return [finding("meta-secret", "error", message, remedy)]


def _check_package(node: EnterpriseNode, package: PackageInfo) -> list[Finding]:
    """Return an error if the new package has another name than the installed one."""
    installed_name = node["package"]["name"]
    if "name" not in package or package["name"] == installed_name:
        return []
    message = f"The package is {package['name']}, but this {node['kind']} node has {installed_name}"
    return [finding("package-product", "error", message, "set fleet_package for each kind of node to its own package")]


def _check_license(node: EnterpriseNode, cluster: Facts) -> list[Finding]:
    """Return a blocker if the license has expired, by the node's clock."""
    expiry = cluster.get("license_expiry")
    if not expiry:
        if is_enterprise(node):  # not every version publishes it
            return [not_checked("whether the license is valid", "no data node reports its expiry in /debug/vars")]
        return []
    if parse_time(expiry) > node["machine"]["time"] * NANOSECONDS_PER_SECOND:
        return []
    # After a failed license check, a running node has 14 days, but one that starts has 4 hours (the manual's
    # "license-key").
    date = expiry[:10]
    message = f"The license expired on {date}. A node that restarts without a valid one works for only 4 hours"
    return [
        finding("license-expired", "blocker", message, "renew the license, and load it on every node", subjects=[date])
    ]


def tls_file_findings(node: EnterpriseNode, target: str, result: Facts) -> list[Finding]:
    """Return an error for each TLS file whose mode the target rejects.

    result is that of the module stat: either of a loop over paths, or of one call for the API's private key.
    """
    if not CHECKS_KEY_MODE.applies_to(release(target)):
        return []
    findings = []
    for file_result in result.get("results", [result]):
        path = file_result.get("item") or node["settings"]["http"]["key"]
        stat = file_result.get("stat") or {}
        mode = stat.get("mode", "0")
        limit = _widest_mode(node, path)
        excess_bits = int(mode, 8) & PERMISSION_BITS & ~limit
        if not excess_bits:
            continue
        user = node.get("service", {}).get("user")
        config = node.get("config_path", path)
        message = f"{path} has mode {mode}, and {target} does not start with one above {limit:04o}"
        remedy = f"{mode_remedy(path, limit, user, config)}; or set https-insecure-certificate = true"
        findings.append(finding("key-readable", "error", message, remedy))
    return findings


def _widest_mode(node: EnterpriseNode, path: str) -> int:
    """Return the permission bits that a TLS file may have. Without limits in the record, it counts as a key."""
    if "tls_limits" not in node["settings"]:
        return WIDEST_KEY_MODE
    return node["settings"]["tls_limits"].get(path, PERMISSION_BITS)


# The cluster


def _check_members(node: EnterpriseNode, cluster: Facts, hosts: Sequence[EnterpriseNode]) -> list[Finding]:
    """Return an error if the node is not a member, or if a member is none of the hosts."""
    if not node["member"]:
        others = some(member["address"] for member in members_of_kind(cluster, node["kind"])) or "none"
        message = f"The cluster has no {node['kind']} node named {node['machine']['hostname']} (members: {others})"
        remedy = "use the member's name or address in the inventory, or add the node to the cluster first"
        return [finding("member-unknown", "error", message, remedy)]

    in_inventory = {host["member"].get("address") for host in hosts}
    missing = [member["address"] for member in cluster["members"] if member["address"] not in in_inventory]
    if not missing:
        return []
    message = f"The inventory does not list these members in this fleet_cluster: {some(missing)}"
    remedy = "list every member in the inventory with the same fleet_cluster; use --limit to upgrade only some"
    return [finding("member-missing", "error", message, remedy)]


def _check_restart(node: EnterpriseNode, cluster: Facts, handoff: Facts) -> list[Finding]:
    """Return what the cluster loses while this node is down. Shards and members that are down have other findings."""
    if not node["member"] or _member_problems(cluster):
        return []
    if node["kind"] == DATA:
        return _check_handoff_enabled(cluster, handoff)
    if has_majority(cluster["meta_nodes"], cluster["leader"], node["member"]["tcp_address"], leaves=False):
        return []
    message = "The meta nodes have no majority while this one restarts. Writes that need a new shard fail meanwhile"
    return [finding("meta-majority", "warning", message, "run three meta nodes to avoid that")]


def _check_handoff_enabled(cluster: Facts, handoff: Facts) -> list[Finding]:
    """Return a blocker if a shard has several replicas, and a data node queues no writes for a node that is down."""
    is_replicated = any(len(shard["owners"]) > 1 for shard in cluster.get("shards", ()))
    if not is_replicated:
        return []
    data_nodes = handoff.get("data_nodes", ())
    disabled = [data_node["host"] for data_node in data_nodes if data_node.get("enabled") is False]
    if disabled:
        message = f"Hinted handoff is disabled on {some(disabled)}, so a node that restarts never receives the writes that it misses"
        remedy = (
            "set enabled = true in [hinted-handoff] and restart these nodes, or stop all writers and accept the finding"
        )
        return [finding("handoff-disabled", "blocker", message, remedy, subjects=disabled)]
    unreported = [data_node["host"] for data_node in data_nodes if data_node.get("enabled") is None]
    if unreported:  # the comparison of the replicas finds any write that is missed
        return [
            not_checked("whether hinted handoff is enabled", f"{some(sorted(unreported))} did not report the setting")
        ]
    return []


def _addresses_in_problems(node: EnterpriseNode) -> set[str]:
    """Return every address by which a cluster problem may name the node."""
    addresses = {node["member"][key] for key in ("address", "tcp_address") if key in node["member"]}
    addresses.add(f"{node['address']['host']}:{node['address']['port']}")
    return addresses


def of_cluster(cluster: Facts, may_be_down: set[str]) -> list[Finding]:
    """Return the cluster's problems as findings.

    A problem with members is left out if all of its addresses are in may_be_down. A problem with shards never is.
    """
    findings = []
    for problem in cluster["problems"]:
        if problem["id"] not in SHARD_PROBLEMS and may_be_down.issuperset(problem["members"]):
            continue
        severity = SHARD_PROBLEMS.get(problem["id"], "error")
        message, remedy = split_remedy(problem["message"])
        subjects = [*problem.get("databases", ()), *problem.get("lost_replicas", ())]
        findings.append(finding(problem["id"], severity, message, remedy, subjects=subjects))
    return findings


def _check_handoff(handoff: Facts) -> list[Finding]:
    """Return an error unless the hinted handoff queues are known to be empty."""
    if "drained" not in handoff:
        return [refused("handoff-unchecked", handoff)]
    if handoff["drained"]:
        return []
    remedy = "wait for the queues to drain (they are purged once a minute) and run again; if they do not, check the data nodes' logs"
    return [finding("handoff-waiting", "error", not_drained(handoff), remedy)]


def replication_findings(node: EnterpriseNode, target: str, cluster: Facts) -> list[Finding]:
    """Return a release note if new databases of this cluster may get fewer replicas than before."""
    if not is_enterprise(node) or len(members_of_kind(cluster, DATA)) <= 2:
        return []
    if not TWO_REPLICAS.applies_to(release(target)) or release(node["version"]) >= V1_13.series:
        return []
    difference = f"In {target}, a new database may get the replication factor 2 in place of 3"
    return [release_note("defaults-differ", difference, "give REPLICATION in CREATE DATABASE")]


def backup_findings(result: Facts) -> list[Finding]:
    """Return an error if the cluster cannot be backed up. result is that of influxdb_cluster_backup in check mode."""
    if "path" in result:
        return []
    return [refused("backup-refused", result)]


def shard_list_findings(on_disk: Facts, cluster: Facts) -> list[Finding]:
    """Return a finding if the meta leader knows of no readable shard in any database of which a data node has files.

    A shard that no owner reports counts as never written, so without such reports every check of the shards passes.
    on_disk is the result of influxdb_shard_info.
    """
    if "shards" not in on_disk or not all_members_up(cluster):  # each of these has a finding of its own
        return []
    stored_databases = {shard["database"] for shard in on_disk["shards"] if shard["bytes"]} - {INTERNAL}
    reported_databases = {shard["database"] for shard in cluster.get("shards") or () if readable(shard)}
    if not stored_databases or stored_databases & reported_databases:
        return []
    cause = f"the node has files of {some(sorted(stored_databases))}, but the meta leader reports no replica of them"
    remedy = "let the meta nodes reach the cluster port of each data node, and check influxd-ctl show-shards -v"
    return [
        unknown("shards-unchecked", "whether every shard has another replica", cause, remedy, subjects=stored_databases)
    ]


# Mixed versions


def remote_read_findings(cluster: Facts) -> list[Finding]:
    """Return a warning for the policies whose queries need another data node, which can fail between versions."""
    data_node_count = len(members_of_kind(cluster, DATA))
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
    if not _breaks_deletes_between_versions(node) or len(members_of_kind(cluster, DATA)) < 2:
        return []
    message = (
        "Until the last data node has changed, a DELETE or DROP that a 1.2 node receives can fail with 'broken pipe'."
        " The values are then deleted on only some replicas"
    )
    remedy = "pause the jobs that delete until the run ends, and then repeat each statement that failed"
    return [finding("deletes-interrupted", "warning", message, remedy)]


def _breaks_deletes_between_versions(node: EnterpriseNode) -> bool:
    """Return whether the node has InfluxDB Cluster, for which this is assumed of every change."""
    # Observed: 1.2.0 reuses its connections to other data nodes, and 1.1.2 closes them after a read.
    return not is_enterprise(node)


def joint_rollback_findings(node: EnterpriseNode) -> list[Finding]:
    """Return a blocker if the last change can only be rolled back on all nodes at once."""
    change = rollback_state(node)["last"]
    if not change:
        return []
    old, new = change["source"], change["target"]
    if rewrites_metadata(node, old, new):
        return [restored_metadata_finding(change)]
    if needs_joint_rollback(node, old, new):
        message = f"{old} cannot read the hinted handoff queues of {new}"
        remedy = "stop all clients that write, and put clients-write into fleet_accept"
        return [finding("clients-write", "blocker", message, remedy, subjects=[])]
    return []


def restored_metadata_finding(change: Change) -> Finding:
    """Return the blocker for undoing a change whose new version has written metadata in its own format."""
    message = (
        f"{change['source']} cannot read the metadata of {change['target']}, so the rollback restores that from before the"
        " upgrade. Newer databases, policies, users, continuous queries and shards are lost"
    )
    remedy = (
        "export the newer data first, for example with influx_inspect export; then put metadata-since into fleet_accept."
        " The newer shards are moved beside the data directories (.dbfleet-aside)"
    )
    return finding("metadata-since", "blocker", message, remedy, subjects=[])


# Health gates


def not_drained(handoff: Facts) -> str:
    """Describe the hinted handoff queues, or return "" if they are known to be empty."""
    if "drained" not in handoff:
        return str(handoff.get("msg") or "The hinted handoff queues cannot be read.")
    if handoff["drained"]:
        return ""
    queuing_hosts = [data_node["host"] for data_node in handoff["data_nodes"] if any(data_node["queues"].values())]
    detail = some(queuing_hosts) or "writes are still being queued"
    return f"Hinted handoff queues hold {handoff['bytes']:,} bytes: {detail}."


def all_members_up(cluster: Facts) -> bool:
    """Return whether the cluster responded, and has no problem except with shards."""
    return "problems" in cluster and not _member_problems(cluster)


def _member_problems(cluster: Facts) -> list[str]:
    return [str(problem["message"]) for problem in cluster["problems"] if problem["id"] not in SHARD_PROBLEMS]


def not_settled(cluster: Facts, node: EnterpriseNode, version: str) -> str:
    """Return why the node has not rejoined with this version, or "" if it has.

    Without a version, a leader that lists members is enough. Shard problems existed before and are ignored.
    """
    if "problems" not in cluster:
        return str(cluster.get("msg") or "no meta node responds")
    if not version:
        # A new leader shows an empty cluster until it has loaded the metadata.
        return "" if cluster.get("members") else "The meta leader lists no members."
    problems = _member_problems(cluster)
    if problems:
        return " ".join(problems)
    member = member_in(cluster, node)
    if not member:
        return f"The cluster has no {node['kind']} node {node['names'][0]} any more."
    if same(member["version"], version):
        return ""
    return f"The cluster reports that {member['address']} runs {number(member['version'])}. Expected: {version}."


def is_uniform(cluster: Facts) -> bool:
    """Return whether all data nodes report one version. Otherwise query results can be incomplete."""
    versions = {member["version"] for member in members_of_kind(cluster, DATA)}
    return len(versions) == 1 and None not in versions


def may_be_mixed(cluster: Facts) -> bool:
    """Return whether the members show a data node with another version, or one that is down."""
    if not cluster.get("members"):  # a failed query excuses nothing
        return False
    return not is_uniform(cluster)
