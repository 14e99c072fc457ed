# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The preflight findings of a join and of its rollback.

A join replaces the server with a data node on the same host, so what would fail it must be found while the server still
runs: packages, directories, disk space, and names and ports in both directions. A member that cannot be inspected is a
blocker. A rollback is refused if the saved server is damaged, or if the node has the only readable replica of a shard.

These arguments recur:

join        the record of the join, from influxdb_join_info
checks      what influxdb_join_info found on the joining host
config      the data node's settings, from join_config.config_facts()
peers       what the hosts reported, from join_facts.peers(); an unreachable host is absent
cluster     the result of influxdb_cluster_info
"""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterator, Sequence
from typing import NamedTuple

from ....module_utils._errors import error_in, name_list
from ....module_utils._evidence import unknown
from ....module_utils._influxdb.api.metadata import INTERNAL
from ....module_utils._influxdb.api.timestamps import parse_time
from ....module_utils._influxdb.cluster.survival import held_only_by
from ....module_utils._influxdb.join import record
from ....module_utils._text import plural
from ..._node.checks import finding, of_restart, some
from ..._node.installation import of_installation, of_repositories
from ..._records import Facts, Finding
from ..._records.influxdb import FingerprintResult
from ..._records.packages import InstallInfo, PackageInfo, StagedPackage, UnmetRelation
from ..._report.formatting import size
from ..influxdb.checks import check
from ..influxdb.records import InfluxNode
from ..influxdb_enterprise import inventory
from ..influxdb_enterprise.checks import refused
from . import migration
from .checks import left_database_findings
from .join_facts import is_member
from .migration import Migration

PACKAGE_KINDS = {"dpkg": "deb or tar archive", "rpm": "rpm or tar archive"}
"""What can be installed on a host, by its package manager. Any other host needs a tar archive."""

REPLICA_PROBLEM_PREFIX = "shard-cop"
"""Begins the ids shard-copy-lost, shard-copy-single and shard-copies-missing."""


class _Disk(NamedTuple):
    name: str  # a path on the joining host, or another host
    free: int | None  # bytes; None if unknown
    needed: int


def input_findings(node: InfluxNode, package: PackageInfo, config: Facts) -> list[Finding]:
    """Return the findings about the installation, the package and the configuration. The other checks need these."""
    findings = [*check(node, node["version"], ("service", "process", "package")), *of_restart(node["service"])]
    manager = node["package"]["manager"]
    if package.get("failed"):
        findings += of_repositories(package)
    elif package.get("manager") not in ("archive", manager):
        message = f"A join of this server needs the data node as a file: {PACKAGE_KINDS.get(manager, 'tar archive')}"
        findings.append(finding("join-package", "error", message, "set fleet_package to its path or URL"))
    elif package["manager"] == "archive" and "/usr/bin/influxd" not in package["files"]:
        findings.append(finding("join-package", "error", "The archive has no influxd", "use the data node's archive"))
    if node["resume"]:
        message = f"The upgrade to {node['resume']['target']} is unfinished"
        findings.append(finding("swap-unfinished", "error", message, "finish it, or run dbfleet.upgrade.recover"))
    if "error" in config:
        findings.append(refused("join-config", error_in(config, key="error").fields()))
    return findings


def package_findings(
    installation: InstallInfo, package: PackageInfo, oss_name: str, rollback_package: PackageInfo | StagedPackage
) -> list[Finding]:
    """Return what prevents the package change, apart from the OSS package itself, which the join removes.

    installation is the result of node_install_info, and rollback_package that of node_package; each failed or not.
    """
    without_oss = installation.copy()
    if "unmet" in installation:
        without_oss["unmet"] = [unmet for unmet in installation["unmet"] if not _is_conflict_with(oss_name, unmet)]
        without_oss["displaced"] = [other for other in installation["displaced"] if other["name"] != oss_name]
    findings = list(of_installation(without_oss, package))
    if "source" not in rollback_package:
        findings.append(refused("join-package", rollback_package, "set fleet_rollback_package"))
    return findings


def _is_conflict_with(name: str, unmet: UnmetRelation) -> bool:
    # The spaces keep influxdb from matching influxdb-client, whether or not a version follows the name.
    relation = f"{unmet['relation']} "
    return relation.startswith((f"conflicts with {name} ", f"breaks {name} "))


def host_findings(checks: Facts, config: Facts, other_hosts: Sequence[str], peers: Facts) -> list[Finding]:
    """Return the findings about directories, disk space and name resolution. other_hosts are the cluster's."""
    reached_peers = {host: peers[host] for host in other_hosts if host in peers}
    return [
        *_check_files(checks),
        *_check_disk_space(checks, reached_peers),
        *_check_names(checks, config["hostname"], other_hosts, peers),
    ]


def _check_files(checks: Facts) -> Iterator[Finding]:
    if checks["obstacles"]:
        message = f"The server's directories cannot be moved aside: {name_list(checks['obstacles'])}"
        yield finding("join-directories", "error", message, "give each its own directory below the mount point")
    if checks["package_obstacle"]:
        remedy = "remove the packages that depend on it, or repair its installation"
        yield refused("join-package", {"msg": checks["package_obstacle"]}, remedy)
    if checks["missing_files"]:
        message = f"Missing on the host: {name_list(checks['missing_files'])}"
        yield finding("join-config", "error", message, "copy it there")


def _check_disk_space(checks: Facts, peers: Facts) -> Iterator[Finding]:
    """Yield a blocker for each disk that is known to be too small. Any peer may receive all of the data."""
    disks = [_Disk(disk["path"], disk["free"], disk["needed"]) for disk in checks["disks"]]
    disks += [_Disk(host, peer["free"], checks["needed_bytes"]) for host, peer in peers.items()]
    for disk in disks:
        if disk.free is not None and disk.free < disk.needed:
            message = f"{disk.name} has {size(disk.free)} free, and the import needs up to {size(disk.needed)}"
            yield finding("join-disk-space", "blocker", message, "free disk space", subjects=[disk.name])


def _check_names(checks: Facts, hostname: str, other_hosts: Sequence[str], peers: Facts) -> Iterator[Finding]:
    """Yield findings unless the server resolves the cluster's names, and every other host resolves the server's."""
    remedy = "correct DNS or /etc/hosts, or set influxdb_to_enterprise_hostname"
    if checks["unresolved"]:
        message = f"The server cannot resolve {name_list(checks['unresolved'])}"
        yield finding("name-unresolved", "error", message, remedy)
    unresolving = []
    for host in other_hosts:
        if host not in peers:
            message = f"Name resolution and disk space could not be checked on {host}"
            yield finding("peer-unchecked", "blocker", message, "make the host reachable for Ansible", subjects=[host])
            continue
        addresses = peers[host].get("addresses", ())
        wrong_addresses = [address for address in addresses if _leads_elsewhere(address, checks)]
        if not addresses:
            unresolving.append(host)
        elif wrong_addresses:
            message = (
                f"{host} resolves {hostname} to {name_list(wrong_addresses)}, which is not an address of the server"
            )
            yield finding("name-mismatch", "blocker", message, remedy, subjects=[host, *wrong_addresses])
    if unresolving:
        yield finding("name-unresolved", "error", f"{name_list(unresolving)} cannot resolve {hostname}", remedy)


def _leads_elsewhere(address: str, checks: Facts) -> bool:
    """Return whether another host that connects to this address would not reach the joining host."""
    is_loopback = address == "::1" or address.startswith("127.")
    return is_loopback or address in checks["foreign_addresses"]


def port_findings(checks: Facts, config: Facts, peers: Facts) -> list[Finding]:
    """Return the findings about the connections between the joining host and the members, in both directions."""
    findings = []
    remedy = "open the cluster port and the meta nodes' API between all members, including this host"
    if checks["unreachable"]:
        message = f"The server cannot connect to {name_list(checks['unreachable'])}"
        findings.append(
            finding("port-blocked", "blocker", message, remedy, subjects=checks["unreachable"], kind="outbound")
        )
    resolving = {host: peer for host, peer in peers.items() if peer["addresses"]}  # the others have name-unresolved
    blocked = [host for host, peer in resolving.items() if peer["reaches_port"] is False]
    if blocked:
        message = f"Connections to {config['address']} do not arrive from {name_list(blocked)}"
        findings.append(finding("port-blocked", "blocker", message, remedy, subjects=blocked, kind="inbound"))
    untested = [host for host, peer in resolving.items() if peer["reaches_port"] is None]
    if untested:
        cause = f"the test with bash and timeout gave no result on {name_list(untested)}"
        findings.append(
            unknown(
                "port-unchecked", f"whether the members reach {config['address']}", cause, remedy, subjects=untested
            )
        )
    return findings


def unknown_disk_findings(data_hosts: Sequence[str], peers: Facts) -> list[Finding]:
    """Return a finding for the data nodes whose free disk space could not be read. An unreachable one has its own."""
    hosts = [host for host in data_hosts if host in peers and peers[host]["free"] is None]
    if not hosts:
        return []
    question = "whether the data nodes have disk space for the import"
    remedy = "set influxdb_rebalance_data_dir of these hosts to their data directory"
    return [unknown("join-disk-unchecked", question, f"df failed on {name_list(hosts)}", remedy, subjects=hosts)]


def cluster_findings(cluster: Facts, config: Facts, member_info: Facts, add_data_check: Facts) -> list[Finding]:
    """Return how the new node would not fit into the cluster.

    member_info is the result of influxdb_info for one of its data nodes, and add_data_check that of adding the new node
    in check mode.
    """
    findings = list(config["peering"])
    if is_member(cluster, config["address"]):
        message = f"The cluster already has a member at {config['address']}"
        findings.append(finding("join-config", "error", message, "remove it, or set influxdb_to_enterprise_hostname"))
    # The host still runs the server with its data, so it is expected not to be empty.
    if add_data_check.get("reason") not in (None, "node-not-empty"):
        findings.append(refused("cluster-unchecked", add_data_check))
    remedy = "set the cluster's value in influxdb_to_enterprise_config"
    if config["http"]["https"] != inventory.speaks_https(cluster):
        findings.append(finding("join-config", "error", "[http] https-enabled differs from the cluster's", remedy))
    if config["auth"] != member_info["auth_enabled"]:
        effect = "require a login" if config["auth"] else "serve all of the cluster's data without a login"
        message = f"[http] auth-enabled differs from the cluster's: only this node would {effect}"
        findings.append(
            finding(
                "auth-differs", "blocker", message, remedy, subjects=[], kind="stricter" if config["auth"] else "open"
            )
        )
    return findings


def data_findings(move: Migration, metadata: Facts, replication: int, writers: Sequence[str]) -> list[Finding]:
    """Return the blockers about clients and data. metadata is all that the server has, selected or not."""
    findings = []
    if writers:
        message = f"Clients still write to the server: {name_list(list(writers))}"
        findings.append(
            finding(
                "clients-writing", "blocker", message, "stop them, or accept that their writes fail", subjects=writers
            )
        )
    on_server = {database["name"] for database in metadata["databases"]}
    unselected = sorted(on_server - {INTERNAL, *migration.databases(move)})
    findings += left_database_findings(unselected)
    if int(replication) == 1:
        message = "With a replication factor of 1, a rollback is refused until this node's shards are copied"
        findings.append(
            finding("single-replica", "blocker", message, "raise influxdb_to_enterprise_replication", subjects=[])
        )
    return findings


def resume_findings(findings: Sequence[Finding], join: Facts, move: Migration, replication: int) -> list[Finding]:
    """Return the findings of an interrupted join, which replace those of checks.migration_findings()."""
    if join["phase"] not in (record.REPLACING, record.STARTED):
        message = "A rollback of the join is unfinished"
        return [finding("join-unfinished", "error", message, "run dbfleet.upgrade.recover")]
    if join["damaged"]:
        return [_damaged_server_finding(join)]
    # Missing replicas are expected before the join's rebalance.
    remaining = [earlier for earlier in findings if not earlier["id"].startswith(REPLICA_PROBLEM_PREFIX)]
    return remaining + data_findings(move, join["metadata"], replication, writers=[])


def rollback_findings(join: Facts, cluster: Facts) -> list[Finding]:
    """Return the findings of a rollback. The replicas are compared later, just before the node leaves."""
    if join["damaged"]:
        return [_damaged_server_finding(join)]
    may_be_member = join["phase"] in (record.STARTED, record.JOINED, record.LEAVING)
    if not may_be_member:
        return []
    if not cluster.get("members"):
        return [refused("cluster-unchecked", cluster)]
    sole_replicas = [shard["id"] for shard in held_only_by(cluster["shards"], join["context"]["address"])]
    if sole_replicas:
        message = f"The node has the only readable replica of these shards: {name_list(sole_replicas)}"
        remedy = "start their other owners, or copy them to another data node with influxdb_cluster_shard"
        return [finding("last-copy", "error", message, remedy)]
    return []


def newer_write_findings(at_join: FingerprintResult, now: FingerprintResult) -> list[Finding]:
    """Return a blocker unless two counts show that the cluster has no points with a time after the join.

    The arguments are results of influxdb_fingerprint, failed or not, that count up to the join and up to now.
    """
    remedy = "export what the server needs, then add writes-since-join to fleet_accept. The cluster keeps these points"
    for result in (at_join, now):
        if "fingerprint" not in result or result["fingerprint"]["skipped"]:
            cause = error_in(result, "some shards were left out").problem
            message = f"The points written since the join could not be counted: {cause}"
            return [finding("writes-since-join", "blocker", message, remedy, subjects=[], kind="uncounted")]

    join_time = parse_time(at_join["fingerprint"]["until"])
    newer = _values_by_database(now["fingerprint"], join_time) - _values_by_database(at_join["fingerprint"], join_time)
    if not newer:
        return []
    total = newer.total()
    message = f"The server returns without {plural(total, 'value')} written since the join, in {some(sorted(newer))}"
    return [finding("writes-since-join", "blocker", message, remedy, subjects=newer, kind="counted", amount=total)]


def _values_by_database(fingerprint: Facts, join_time: int) -> Counter[str]:
    """Count the values in the shard groups that end after the join."""
    values: Counter[str] = Counter()
    for bucket in fingerprint["buckets"]:
        if parse_time(bucket["end"]) <= join_time:
            continue
        for counts in bucket["counts"].values():
            values[bucket["database"]] += sum(counts.values())
    return values


def _damaged_server_finding(join: Facts) -> Finding:
    message = f"The saved OSS server is missing or changed: {some(join['damaged'])}"
    return finding("rollback-removed", "error", message, "restore it from your own backup")
