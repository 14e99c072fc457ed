# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Checks before an upgrade of InfluxDB 0.7 or 0.8 is rolled back or resumed.

A cluster cannot run mixed versions, so the run must include every member with which the change began.

A rollback puts back the directories that the swap copied, and so discards what clients have changed since. It is
refused if the shards of 0.7 are gone or the data has moved. Points and metadata created since, and users who would
regain access, are blockers, also if they cannot be determined. Points are counted by their time, so one that was
written with a time before the upgrade is not seen.
"""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from posixpath import normpath

from ....module_utils._evidence import not_checked, unknown
from ....module_utils._influxdb.legacy.fingerprint import metadata_objects, unpack
from ....module_utils._text import plural
from ..._node.checks import finding, some
from ..._records import Facts, Finding
from ..._records.node import Change
from ..._toml import slurp_text
from ..._versions import same
from .config import settings
from .inputs import check_inputs
from .node import LegacyNode, is_migration
from .preflight import RESTORED_BESIDE, check_config, check_free_space


def resume_findings(node: LegacyNode, cluster_record: Facts, config_stats: Sequence[Facts] = ()) -> list[Finding]:
    """Return the findings that keep a change from being resumed or rolled back.

    cluster_record is the change's cluster.json, or {}. While clients are kept out, config_stats has the results of stat
    for the configuration and its staged copy.
    """
    if cluster_record.get("nodes"):
        findings = _check_recorded_members(node, cluster_record["nodes"])
    else:
        findings = _check_member_count(node)
    return findings + _check_temporary_config(node, config_stats)


def _check_recorded_members(node: LegacyNode, members: Sequence[str]) -> list[Finding]:
    missing = [name for name in members if name not in node["hosts"]]
    if not missing:
        return []
    verb = "is" if len(missing) == 1 else "are"
    message = f"The change began on the whole cluster, and {some(missing)} {verb} not in this run"
    remedy = "include every member in --limit and fleet_hosts: they are upgraded and rolled back together"
    return [finding("cluster-members", "error", message, remedy)]


def _check_member_count(node: LegacyNode) -> list[Finding]:
    """Return a blocker unless the server confirms that the cluster has as many members as the run."""
    if node["server"] and node["server"]["metadata"]["servers"] == len(node["hosts"]):
        return []
    return [
        unknown(
            "members-unchecked",
            "whether this run includes every member of the cluster, which cannot run mixed versions",
            "the change's cluster.json is missing or empty, and the server does not confirm the number of members",
            "include every member in --limit and fleet_hosts, then add members-unchecked to fleet_accept",
            subjects=[],
        )
    ]


def _check_temporary_config(node: LegacyNode, config_stats: Sequence[Facts]) -> list[Finding]:
    """Return an error if the temporary configuration and its staged copy both exist, and differ."""
    files = [result["stat"] for result in config_stats]
    checksums = {file.get("checksum") for file in files}
    was_edited = len(checksums) > 1 and all(file["exists"] for file in files)
    if not was_edited:
        return []
    staged_copy = files[-1]["path"]
    message = f"{node['config_path']} was edited while it is the temporary file that keeps clients out, so the edit would be lost"
    remedy = f"copy {staged_copy} over it, run again, and repeat the edit afterwards"
    return [finding("config-temporary", "error", message, remedy)]


def rollback_findings(node: LegacyNode, change: Change, evidence: Facts) -> list[Finding]:
    """Return the findings about what rolling back a change would lose or alter. evidence has these keys:

    first       whether the node reports for its cluster
    closed      whether clients are still kept out
    copied      the swap's record of its copies, or {} if the swap never began
    old_shards  the number of 0.7's shards on disk
    since       the result of counting the points since the change
    before      the fingerprint from before the change, or {}
    config      the slurped configuration from then
    copy_bytes  the size of the swap's copies, and df: the output for the storage directory. Only if the server responds
    """
    if node["config_error"]:
        return list(check_config(node))
    serves_old_version = node["resume"] and node["server"] and same(node["installed"], change["source"])
    if not evidence["copied"] or evidence["closed"] or serves_old_version:  # nothing is left to lose
        return []

    findings = list(_check_moved_data(node, evidence.get("config") or {}))
    findings += check_free_space(node, evidence.get("df", {}), evidence.get("copy_bytes", 0), RESTORED_BESIDE)
    findings += check_inputs(node.get("inputs", ()), change["target"], change["source"])
    if is_migration(change["id"]) and not _has_old_shards(evidence):
        message = f"The shards of {change['source']} were removed without a backup, so a rollback is impossible"
        remedy = "restore your own backup into an installation of the old version"
        findings.append(finding("old-shards-gone", "error", message, remedy))
    if evidence["first"]:
        findings += _check_new_points(change["source"], evidence["since"])
        findings += _check_metadata(node, evidence.get("before") or {}, evidence["since"])
    return findings


def _has_old_shards(evidence: Facts) -> bool:
    """Return whether the shards of 0.7 are on disk or in the backup."""
    if int(evidence["old_shards"]):
        return True
    copied_paths = [entry["path"] for entry in evidence["copied"].get("keep", ()) if entry["existed"]]
    return any(path.endswith("/shard_db") for path in copied_paths)


def _check_moved_data(node: LegacyNode, saved_config: Facts) -> Iterator[Finding]:
    """Yield an error if a directory has moved: its copy would return to a path that the server no longer uses."""
    path = node["config_path"]
    if "content" not in saved_config:
        yield not_checked("whether the data has moved since the upgrade", f"the backup has no copy of {path}")
        return
    before = settings(slurp_text(saved_config, path), path)
    now = node["settings"]
    moves = []
    for key in ("storage_dir", "raft_dir", "wal_dir"):
        if normpath(before[key]) != normpath(now[key]):
            moves.append(f"{before[key]} is now {now[key]}")
    if moves:
        message = f"The data has moved since the upgrade: {', '.join(moves)}"
        yield finding("data-moved", "error", message, "move it back, and restore these paths in the configuration")


def _check_metadata(node: LegacyNode, baseline: Facts, count: Facts) -> Iterator[Finding]:
    """Yield the findings about the databases, users and continuous queries, which return with the restored raft log."""
    if "content" not in baseline or not node["server"]:
        yield unknown(
            "access-unchecked",
            "whether the rollback restores users that were removed since the upgrade",
            "the fingerprint from before the upgrade is missing" if node["server"] else "the server does not respond",
            "add access-unchecked to fleet_accept, and check the users afterwards",
            subjects=["fingerprint" if node["server"] else "server"],
        )
        return
    metadata_before = unpack(dict(baseline))["metadata"]
    # Only the count has the continuous queries. If it has failed, that is a blocker of its own.
    counted_metadata = count.get("fingerprint", {}).get("metadata", {})
    metadata_now = {**node["server"]["metadata"], "continuous_queries": counted_metadata.get("continuous_queries", {})}
    created = sorted(metadata_objects(metadata_now) - metadata_objects(metadata_before))
    removed = sorted(_users(metadata_before) - _users(metadata_now))

    # The API shows no passwords, and 0.7 no permissions, so a change of these cannot be seen.
    message = "The rollback restores the passwords and permissions from before the upgrade"
    yield finding("users-restored", "warning", message, "repeat any such changes afterwards")
    if created:
        message = f"The rollback removes what was created since the upgrade: {some(created)}"
        remedy = "add metadata-since to fleet_accept, and create them again afterwards"
        yield finding("metadata-since", "blocker", message, remedy, subjects=created)
    if removed:
        message = f"The rollback restores users that were removed since the upgrade: {some(removed)}"
        remedy = "add access-users to fleet_accept, and remove them again afterwards"
        yield finding("access-users", "blocker", message, remedy, subjects=removed)


def _users(metadata: Facts) -> set[str]:
    """Return the labels of the database users and the cluster administrators."""
    only_users = {**metadata, "databases": (), "continuous_queries": {}}
    return set(metadata_objects(only_users))


def _check_new_points(source: str, count: Facts) -> Iterator[Finding]:
    """Yield a blocker unless a complete count shows no point since the upgrade."""
    points = None
    databases = []
    if "fingerprint" not in count:
        kind = "uncounted"
        message = "The points written since the upgrade could not be counted"
    elif points := count["fingerprint"]["totals"]["rows"]:
        kind = "counted"
        databases = [name for name, rows in count["fingerprint"].get("rows", {}).items() if any(rows.values())]
        message = f"A rollback to {source} loses {plural(points, 'point')} written since the upgrade"
    elif count.get("not_compared"):
        kind = "partly-counted"
        message = f"Not all points written since the upgrade were counted: {some(count['not_compared'])}"
    else:
        return
    remedy = (
        "export the points that you need, then add writes-since to fleet_accept. The 0.8 shards are kept under another name"
        " (shard_db_v2.dbfleet-aside-1)"
    )
    yield finding("writes-since", "blocker", message, remedy, subjects=databases, kind=kind, amount=points)
