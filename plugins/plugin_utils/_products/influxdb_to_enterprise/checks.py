# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The preflight findings that the methods copy and join share."""

from __future__ import annotations

from collections.abc import Sequence

from ....module_utils._errors import problem_of, split_remedy
from ....module_utils._evidence import not_checked, unknown
from ....module_utils._release import is_open_cluster
from ..._node.checks import finding, some
from ..._records import Facts, Finding
from ..._versions import release
from ..influxdb import estimates
from ..influxdb.check_runner import fact
from ..influxdb.checks import BACKUP_KINDS, elsewhere_findings
from ..influxdb.records import InfluxNode
from ..influxdb_enterprise.checks import of_cluster, refused
from ..influxdb_enterprise.node import DATA
from . import service
from .migration import Migration, databases


def migration_findings(
    move: Migration,
    cluster: Facts,
    dry_run: Facts,
    users: Facts | None = None,
    down: Sequence[str] = (),
    observed: Facts | None = None,
    restore: Facts | None = None,
    transfer: Facts | None = None,
) -> list[Finding]:
    """Return the preflight findings that both methods share.

    cluster is the result of influxdb_cluster_info, dry_run that of influxdb_metadata and users that of influxdb_cluster_users in
    check mode, each failed or not. down lists the members that may be down. For observed, see service.cluster_findings,
    and for restore _restore_findings. transfer is the result of influxdb_transfer in check mode, with joins.
    """
    if move["error"]:
        return [refused("api-unreachable", {"msg": move["error"]})]
    if "problems" not in cluster:
        return [refused("cluster-unchecked", cluster)]
    found = of_cluster(cluster, _not_meta_nodes(cluster).union(down))
    if not move["data_nodes"]:
        return [finding("cluster-empty", "error", "The cluster has no data node", "add one first")]
    if not move["release"]:
        versions = some(sorted(cluster["versions"])) or "none"
        message = f"The cluster members do not run one version: {versions}"
        found.append(finding("cluster-mixed", "error", message, "finish the cluster's upgrade first"))
    if "made" not in dry_run:
        return [*found, refused("cluster-unchecked", dry_run)]

    users = users or {}
    found += _database_findings(move, dry_run)
    if restore:
        found += _restore_findings(move, restore)
    if transfer and "due_bytes" in transfer:
        found += _transfer_findings(move, transfer)
    if transfer and transfer.get("reason") == "source" and databases(move):
        found.append(refused("source-unusable", transfer))
    elif transfer and "msg" in transfer and "due_bytes" not in transfer:  # staging repeats this check before any copy
        found.append(not_checked("whether the data can be copied", problem_of(transfer["msg"])))
    found += _user_findings(dry_run, users)
    if observed:
        found += service.cluster_findings(move, dry_run["databases"], observed)
        found += service.namesake_findings(dry_run.get("namesakes", {}), users.get("identical", ()), observed)
    return found + _warnings(move, dry_run)


def directory_findings(server: InfluxNode) -> list[Finding]:
    """Return a finding unless the running server's data is in the configured directories.

    The transfer and the comparison both read those, so an outdated copy there would pass for the server's data.
    """
    if fact(server, "shards.elsewhere") is None:
        question = "whether the configured directories hold the data that the server serves"
        cause = problem_of(server.get("folders_error", "they were not inspected"))
        return [unknown("shards-unchecked", question, cause, "fix the cause, or check that with ls -l /proc/PID/fd")]
    return elsewhere_findings(server)


def _database_findings(move: Migration, dry_run: Facts) -> list[Finding]:
    names = databases(move)
    if not names:
        return [finding("databases-none", "error", "No database is selected", "see influxdb_to_enterprise_databases")]
    others = [name for name in names if name in dry_run["databases"] and name not in move["note"].get("made", ())]
    if not others:
        return []
    message = f"These databases already exist in the cluster: {some(others)}"
    remedy = "drop them there, or accept that the data is merged"
    return [finding("database-exists", "blocker", message, remedy)]


def _transfer_findings(move: Migration, transfer: Facts) -> list[Finding]:
    found = []
    if any(transfer["due_bytes"].values()):
        found.append(estimates.migration(transfer["due_bytes"], move["copies"], transfer["joins"]))
    if transfer["files_obstacle"] and is_open_cluster(move["release"]):
        message = f"Cold shards go by value instead of as files, which is far slower: {transfer['files_obstacle']}"
        remedy = "let the server reach the cluster port of every data node, with TLS if the API has it"
        found.append(finding("files-unavailable", "warning", message, remedy))
    if transfer["set_aside"]:
        message = f"The server set these files aside as corrupt, and their values are not migrated: {some(transfer['set_aside'])}"
        remedy = "keep them, or check whether they open: stop the server, remove .bad from their names, and start it"
        found.append(finding("data-set-aside", "warning", message, remedy))
    if shards := transfer["shards_with_deleted_files"]:
        message = (
            f"The server serves values from deleted files, and these would not be migrated. Shards: {some(shards)}"
        )
        remedy = (
            "do not restart the server. Copy each file back from /proc/PID/fd, or save the values by query."
            " To continue without them, add data-damaged to fleet_accept"
        )
        found.append(finding("data-damaged", "blocker", message, remedy))
    return found


def _restore_findings(move: Migration, restore: Facts) -> list[Finding]:
    """Return the findings about influxd-ctl restore.

    restore has the databases to restore, the server's version, joins, and dry_run: influxdb_cluster_restore in check mode.
    """
    versions = [version for version in (restore["version"], move["release"]) if version]
    too_old = [version for version in versions if release(version) < BACKUP_KINDS["portable"]]
    problem = ""
    if restore["joins"]:
        problem = "The method join does not restore backups"
    elif is_open_cluster(move["release"]):
        problem = f"The target is InfluxDB Cluster {move['release']}, which cannot restore a backup"
    elif too_old:
        problem = f"A restore needs 1.5 or later on the server and in the cluster, not {some(too_old)}"
    elif restore["dry_run"].get("reason") == "anti-entropy-enabled":
        return [refused("anti-entropy-enabled", restore["dry_run"])]
    elif restore["dry_run"].get("reason") == "anti-entropy-unchecked":
        message, remedy = split_remedy(restore["dry_run"]["msg"])
        return [finding("anti-entropy-unchecked", "blocker", message, remedy), _untested_restore(restore)]
    elif "msg" in restore["dry_run"]:
        problem = problem_of(restore["dry_run"]["msg"])
    if problem:
        remedy = "correct that, or unset influxdb_to_enterprise_influxd_ctl to migrate without a restore"
        return [finding("restore-unavailable", "error", problem, remedy)]
    if not restore["databases"]:
        return []
    return [_untested_restore(restore)]


def _untested_restore(restore: Facts) -> Finding:
    message = f"influxd-ctl will restore {some(restore['databases'])}. This is not tested on InfluxDB Enterprise"
    return finding("restore-untested", "warning", message, "try it on a test cluster first")


def _user_findings(dry_run: Facts, users: Facts) -> list[Finding]:
    missing = [name for name in dry_run["without_password"] if name not in users.get("created", ())]
    if not missing:
        return []
    why = problem_of(users.get("msg") or "the cluster does not accept them")
    message = f"The cluster lacks the users {some(missing)}, and their password hashes cannot be copied: {why}"
    remedy = "give their passwords in influxdb_to_enterprise_passwords, or accept to do without these users"
    return [finding("password-missing", "blocker", message, remedy)]


def _warnings(move: Migration, dry_run: Facts) -> list[Finding]:
    """Return the findings about dropped databases and subscriptions, and differing metadata."""
    found = []
    dropped = sorted(set(move["note"].get("made", ())).intersection(dry_run["databases"]) - set(databases(move)))
    if dropped:
        message = f"An earlier run copied databases that are now dropped or not selected: {some(dropped)}"
        found.append(finding("database-dropped", "warning", message, "drop them in the cluster if they are unwanted"))
    subscriptions = [one["name"] for database in move["metadata"]["databases"] for one in database["subscriptions"]]
    if subscriptions:
        message = f"Subscriptions are not copied: {some(subscriptions)}"
        remedy = "create them in the cluster after the migration"
        found.append(finding("subscriptions", "warning", message, remedy))
    return found + metadata_findings(dry_run["different"])


def metadata_findings(different: Sequence[str]) -> list[Finding]:
    """Return the warning for the differences that influxdb_metadata leaves."""
    if not different:
        return []
    message = f"The cluster's metadata will differ: {some(different)}"
    return [finding("metadata-differs", "warning", message, "change it manually if needed")]


def _not_meta_nodes(cluster: Facts) -> set[str]:
    """Return the data nodes that were queried as meta nodes: the inventory does not distinguish them."""
    meta = {member["address"] for member in cluster["members"] if member["kind"] != DATA}
    reached = sum(node["reached"] for node in cluster["meta_nodes"])
    unreached = {f"{node['host']}:{node['port']}" for node in cluster["meta_nodes"] if not node["reached"]}
    return unreached if reached == len(meta) else set()
