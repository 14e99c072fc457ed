# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The preflight findings that the methods copy and join share.

The server and the cluster must both respond, and the cluster must be healthy and run one version. The other checks read
the results of the migration's own modules in check mode. What would merge or lose something is a blocker: a database
that the cluster already has, a user whose password cannot be copied, and values that only deleted files hold.

Throughout this file, move is the record of the migration, cluster the result of influxdb_cluster_info, and
metadata_check that of influxdb_metadata in check mode.
"""

from __future__ import annotations

from collections.abc import Mapping, Sequence

from ....module_utils._errors import abridged, error_in, name_list
from ....module_utils._evidence import not_checked, unknown
from ....module_utils._release import is_open_cluster
from ....module_utils._text import plural
from ....module_utils._version_rules.influxdb import PORTABLE_BACKUPS
from ..._node.checks import finding, some
from ..._records import Facts, Finding
from ..._versions import release
from ..influxdb import estimates
from ..influxdb.check_runner import fact
from ..influxdb.checks import elsewhere_findings
from ..influxdb.records import InfluxNode
from ..influxdb_enterprise.checks import of_cluster, refused
from ..influxdb_enterprise.node import DATA
from . import service
from .migration import Migration, created_databases, databases

RESTORE_SINCE = PORTABLE_BACKUPS.at
"""influxd-ctl restores a portable backup, so the server and the cluster both need a version that has this format."""


def _can_restore_backups(cluster_version: str) -> bool:
    """Return whether the cluster's product can restore a backup of an OSS server. InfluxDB Cluster cannot."""
    return not is_open_cluster(cluster_version)


def _accepts_shard_files(cluster_version: str) -> bool:
    """Return whether cold shards can be sent as files. InfluxDB Enterprise always receives the data value by value."""
    return is_open_cluster(cluster_version)


def migration_findings(
    move: Migration,
    cluster: Facts,
    metadata_check: Facts,
    users: Facts | None = None,
    may_be_down: Sequence[str] = (),
    observed: Facts | None = None,
    restore: Facts | None = None,
    transfer: Facts | None = None,
    finishes: bool = False,
) -> list[Finding]:
    """Return the preflight findings that both methods share. Any module result may be that of a failure.

    users        the result of influxdb_cluster_users in check mode
    may_be_down  the addresses of members whose absence is expected
    observed     see service.cluster_findings
    restore      see _restore_findings
    transfer     the result of influxdb_transfer in check mode, with the key joins added
    finishes     whether this run takes the server out of service
    """
    if move["error"]:
        return [refused("api-unreachable", error_in(move, key="error").fields())]
    if "problems" not in cluster:
        return [refused("cluster-unchecked", cluster)]
    if not move["data_nodes"]:
        return [finding("cluster-empty", "error", "The cluster has no data node", "add one first")]

    findings = of_cluster(cluster, _not_meta_nodes(cluster).union(may_be_down))
    if not move["release"]:
        versions = some(sorted(cluster["versions"])) or "none"
        message = f"The cluster members do not run one version: {versions}"
        findings.append(finding("cluster-mixed", "error", message, "finish the cluster's upgrade first"))
    if "made" not in metadata_check:  # the module has failed
        return [*findings, refused("cluster-unchecked", metadata_check)]

    users = users or {}
    findings += _database_findings(move, metadata_check)
    if restore:
        findings += _restore_findings(move, restore)
    if transfer:
        findings += _transfer_findings(move, transfer)
    findings += _user_findings(metadata_check, users)
    if observed:
        findings += service.cluster_findings(move, metadata_check["databases"], observed)
        findings += service.namesake_findings(metadata_check.get("namesakes", {}), users.get("identical", ()), observed)
    findings += _dropped_database_findings(move, metadata_check, finishes)
    # A server that an interrupted run has already stopped is not observed, and its change must go on.
    ends_service = finishes and bool(observed)
    findings += _subscription_findings(move, observed or {}, ends_service)
    findings += metadata_findings(metadata_check["different"], metadata_check.get("incompatible", {}), ends_service)
    return findings


def _not_meta_nodes(cluster: Facts) -> set[str]:
    """Return the addresses that were queried as meta nodes, but are none.

    The inventory does not distinguish meta nodes from data nodes. Once every meta node has responded, the addresses
    that did not must be data nodes.
    """
    meta_members = {member["address"] for member in cluster["members"] if member["kind"] != DATA}
    reached = [node for node in cluster["meta_nodes"] if node["reached"]]
    if len(reached) != len(meta_members):
        return set()
    return {f"{node['host']}:{node['port']}" for node in cluster["meta_nodes"] if not node["reached"]}


def directory_findings(server: InfluxNode) -> list[Finding]:
    """Return a finding unless the running server's data is in the configured directories.

    The transfer and the comparison both read those, so an outdated copy there would pass for the server's data.
    """
    if fact(server, "shards.elsewhere") is None:
        question = "whether the configured directories hold the data that the server serves"
        cause = abridged(server.get("folders_error", "they were not inspected"))
        return [
            unknown(
                "shards-unchecked",
                question,
                cause,
                "fix the cause, or check that with ls -l /proc/PID/fd",
                subjects=["directories"],
            )
        ]
    return elsewhere_findings(server)


def late_write_findings(points: int) -> list[Finding]:
    """Return a blocker if clients have written points to the server after the migration retired it."""
    if not points:
        return []
    message = (
        f"The server runs again after its migration finished, and clients have written {plural(points, 'point')} to it"
    )
    remedy = (
        "to migrate again, add late-writes and database-exists to fleet_accept. That also brings back values that were"
        " deleted only in the cluster. To discard these points, switch the clients and stop the server"
    )
    return [finding("late-writes", "blocker", message, remedy, subjects=[])]


def left_database_findings(names: Sequence[str]) -> list[Finding]:
    """Return a blocker for the databases that stay on a server which the run takes out of service."""
    if not names:
        return []
    message = f"These databases are not selected and would no longer be served: {name_list(list(names))}"
    remedy = "add them to influxdb_to_enterprise_databases"
    return [finding("databases-left", "blocker", message, remedy, subjects=names)]


def _database_findings(move: Migration, metadata_check: Facts) -> list[Finding]:
    """Return a finding if no database is selected, or if the cluster has one that this migration did not create, or has finished."""
    selected = databases(move)
    if not selected:
        return [finding("databases-none", "error", "No database is selected", "see influxdb_to_enterprise_databases")]
    in_cluster = [name for name in selected if name in metadata_check["databases"]]
    preexisting = [name for name in in_cluster if name not in created_databases(move)]
    if not preexisting:
        return []
    message = f"These databases already exist in the cluster: {some(preexisting)}"
    remedy = "drop them there, or accept that the data is merged"
    return [finding("database-exists", "blocker", message, remedy, subjects=preexisting)]


def _transfer_findings(move: Migration, transfer: Facts) -> list[Finding]:
    is_planned = "due_bytes" in transfer
    findings = []
    if is_planned:
        findings += _planned_transfer_findings(move, transfer)
    if transfer.get("reason") == "source" and databases(move):
        findings.append(refused("source-unusable", transfer))
    elif "msg" in transfer and not is_planned:  # staging repeats this check before any copy
        findings.append(not_checked("whether the data can be copied", error_in(transfer).problem))
    return findings


def _planned_transfer_findings(move: Migration, transfer: Facts) -> list[Finding]:
    """Return the estimate of the transfer, and the findings about what it would send slowly or not at all."""
    findings = []
    if any(transfer["due_bytes"].values()):
        findings.append(estimates.migration(transfer["due_bytes"], move["copies"], transfer["joins"]))
    if transfer["files_obstacle"] and _accepts_shard_files(move["release"]):
        message = f"Cold shards go by value instead of as files, which is far slower: {transfer['files_obstacle']}"
        remedy = "let the server reach the cluster port of every data node, with TLS if the API has it"
        findings.append(finding("files-unavailable", "warning", message, remedy))
    if files := transfer["set_aside"]:
        message = f"The server set these files aside as corrupt, and their values are not migrated: {some(files)}"
        remedy = "keep them, or check whether they open: stop the server, remove .bad from their names, and start it"
        findings.append(finding("data-set-aside", "warning", message, remedy))
    if shards := transfer["shards_with_deleted_files"]:
        message = (
            f"The server serves values from deleted files, and these would not be migrated. Shards: {some(shards)}"
        )
        remedy = (
            "do not restart the server. Copy each file back from /proc/PID/fd, or save the values by query."
            " To continue without them, add data-damaged to fleet_accept"
        )
        findings.append(finding("data-damaged", "blocker", message, remedy, subjects=map(str, shards)))
    return findings


def _restore_findings(move: Migration, restore: Facts) -> list[Finding]:
    """Return the findings about influxd-ctl restore.

    restore has the databases to restore, the server's version, joins, and dry_run: the result of
    influxdb_cluster_restore in check mode.
    """
    if obstacle := _restore_obstacle(move, restore):
        return [_unavailable_restore(obstacle)]

    dry_run = restore["dry_run"]
    if dry_run.get("reason") == "anti-entropy-enabled":
        return [refused("anti-entropy-enabled", dry_run)]
    if dry_run.get("reason") == "anti-entropy-unchecked":
        error = error_in(dry_run)
        return [
            finding("anti-entropy-unchecked", "blocker", error.description, error.remedy, subjects=["anti-entropy"]),
            _untested_restore(restore),
        ]
    if problem := error_in(dry_run, "").problem:
        return [_unavailable_restore(problem)]
    if not restore["databases"]:
        return []
    return [_untested_restore(restore)]


def _restore_obstacle(move: Migration, restore: Facts) -> str:
    """Return why this method or these versions cannot restore a backup, or ""."""
    known_versions = [version for version in (restore["version"], move["release"]) if version]
    too_old = [version for version in known_versions if release(version) < RESTORE_SINCE]
    if restore["joins"]:
        return "The method join does not restore backups"
    if not _can_restore_backups(move["release"]):
        return f"The target is InfluxDB Cluster {move['release']}, which cannot restore a backup"
    if too_old:
        return f"A restore needs 1.5 or later on the server and in the cluster, not {some(too_old)}"
    return ""


def _unavailable_restore(problem: str) -> Finding:
    remedy = "correct that, or unset influxdb_to_enterprise_influxd_ctl to migrate without a restore"
    return finding("restore-unavailable", "error", problem, remedy)


def _untested_restore(restore: Facts) -> Finding:
    message = f"influxd-ctl will restore {some(restore['databases'])}. This is not tested on InfluxDB Enterprise"
    return finding("restore-untested", "warning", message, "try it on a test cluster first")


def _user_findings(metadata_check: Facts, users: Facts) -> list[Finding]:
    """Return a blocker for the users that have neither a given password nor a hash that can be copied."""
    copied_with_hash = users.get("created", ())
    missing = [name for name in metadata_check["without_password"] if name not in copied_with_hash]
    if not missing:
        return []
    cause = error_in(users, "the cluster does not accept them").problem
    message = f"The cluster lacks the users {some(missing)}, and their password hashes cannot be copied: {cause}"
    remedy = "give their passwords in influxdb_to_enterprise_passwords, or accept to do without these users"
    return [finding("password-missing", "blocker", message, remedy, subjects=missing)]


def _dropped_database_findings(move: Migration, metadata_check: Facts, finishes: bool) -> list[Finding]:
    copied_earlier = set(created_databases(move)).intersection(metadata_check["databases"])
    dropped = sorted(copied_earlier - set(databases(move)))
    if not dropped:
        return []
    message = f"An earlier run copied databases that are now dropped or not selected: {some(dropped)}"
    if finishes:
        remedy = "drop them in the cluster, or add database-dropped to fleet_accept to keep these outdated copies"
        return [finding("database-dropped", "blocker", message, remedy, subjects=dropped)]
    return [finding("database-dropped", "warning", message, "drop them in the cluster if they are unwanted")]


def _subscription_findings(move: Migration, observed: Facts, ends_service: bool) -> list[Finding]:
    """Return a finding for the server's subscriptions that the cluster lacks.

    They are not copied, because a destination such as localhost means something else on the data nodes.
    """
    missing = _subscriptions(move["metadata"])
    for data_node in observed.get("data_nodes", ()):
        missing -= _subscriptions(data_node.get("metadata", {}))
    if not missing:
        return []
    names = sorted(missing)
    message = f"These subscriptions are not copied: {some(names)}"
    if ends_service:
        remedy = "create them in the cluster, or add subscriptions to fleet_accept to leave their destinations without points"
        return [finding("subscriptions", "blocker", message, remedy, subjects=names)]
    return [finding("subscriptions", "warning", message, "create them in the cluster after the migration")]


def _subscriptions(metadata: Facts) -> set[str]:
    labels: set[str] = set()
    for database in metadata.get("databases", ()):
        labels.update(f'"{subscription["name"]}" on {database["name"]}' for subscription in database["subscriptions"])
    return labels


def metadata_findings(different: Sequence[str], incompatible: Mapping[str, str], ends_service: bool) -> list[Finding]:
    """Return the finding for the differences that influxdb_metadata leaves. The first two arguments are its results."""
    if incompatible and ends_service:
        message = f"The cluster's metadata will differ: {some(incompatible.values())}"
        remedy = "make both sides agree, or add metadata-differs to fleet_accept"
        return [finding("metadata-differs", "blocker", message, remedy, subjects=incompatible)]
    if not different:
        return []
    message = f"The cluster's metadata will differ: {some(different)}"
    return [finding("metadata-differs", "warning", message, "change it manually if needed")]
