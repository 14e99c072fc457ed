# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Chooses how a node's data is verified, and turns the results into findings.

A node is verified against a snapshot of its files, unless the operator chooses queries, it has b1 or bz1 shards, or the
snapshot does not fit on the disk. Damage that a restart would expose is a blocker, and so is data that could not be
compared. What the running version already fails to serve is only a warning.

Nothing here reads data: the functions judge the results of influxdb_data_check, influxdb_snapshot_info and the two
kinds of comparison. module_utils/_verdict.py decides what a comparison permits.
"""

from __future__ import annotations

from collections.abc import Sequence
from datetime import datetime, timezone
from typing import Any

from ....module_utils._evidence import not_checked, unknown
from ....module_utils._text import byte_size, plural
from ....module_utils._verdict import ACCEPT_PARTIAL, gaps, objection
from ..._node.checks import finding
from ..._records import Facts, Finding, Severity
from ..._records.change import Verification
from . import estimates, restored_users
from .records import InfluxNode, Server

SHOWN = 5
"""How many problems a finding lists."""
DIFFERENCES_SHOWN = 3
DAMAGE_REMEDY = (
    "do not restart the server. Save the data by query while it is still served, or restore the file from a backup."
    " To continue without the damaged data, add data-damaged to fleet_accept"
)


def current_http(node: Server) -> Facts:
    """Return host, port, address, https and certificate of the API that the server has now."""
    return node.get("running_http") or node["settings"]["http"]


def local_url(node: Server) -> str:
    """Return the URL of the server as seen from its own node."""
    http = current_http(node)
    scheme = "https" if http["https"] else "http"
    return f"{scheme}://{http['address']}"


def paths_of(settings: Facts) -> dict[str, str]:
    """Return the options that name a server's data and metadata."""
    is_v2 = "bolt_path" in settings
    metadata = ("bolt_path", "sqlite_path") if is_v2 else ("meta_dir",)
    return {name: settings[name] for name in (*metadata, "data_dir", "wal_dir")}


def snapshot_option(node: Server, restore: bool = False) -> dict[str, Any]:
    """Return the option snapshot of node_swap."""
    return {**paths_of(node["settings"]), "restore": restore}


def snapshot_obstacle(node: InfluxNode, snapshot: Facts, method: str) -> str:
    """Return why the node is verified by query instead of with a snapshot, or an empty string."""
    shards = node.get("shards") or {}
    if method == "query":
        return "influxdb_verify_method is query"
    may_resume_conversion = shards.get("others") and node.get("convert_shards")
    if shards.get("b1") or may_resume_conversion:
        return "it has b1 or bz1 shards"
    if not snapshot["fits"]:
        needed = byte_size(snapshot["copied_bytes"])
        free = byte_size(snapshot["free_bytes"])
        return f"a snapshot needs {needed} and a reserve in {snapshot['path']}, where {free} are free"
    return ""


def data_findings(check: Facts, obstacle: str) -> list[Finding]:
    """Return the findings for a result of influxdb_data_check. obstacle is the result of snapshot_obstacle()."""
    findings = problem_findings(check)
    findings += _unseen_findings(check.get("unseen", ()))
    findings += _method_findings(check["snapshot"], obstacle)
    if not obstacle:
        findings += _space_findings(check["snapshot"])
        findings += estimates.upgrade(check)
    return findings


def damage_findings(check: Facts, remedy: str = DAMAGE_REMEDY) -> list[Finding]:
    """Return the finding for what influxdb_data_check found damaged, if anything."""
    damage = check["damage"]
    if not damage:
        return []
    message = f"A restart would expose damage: {first_few(damage)}"
    # The reviewer of a plan must see every shard that it approves.
    if len(damage) > SHOWN and (damaged_shards := check.get("baseline", {}).get("damaged")):
        message += f". All damaged shards: {', '.join(damaged_shards)}"
    return [finding("data-damaged", "blocker", message, remedy, subjects=check.get("damage_subjects"))]


def problem_findings(check: Facts) -> list[Finding]:
    """Return the findings for what influxdb_data_check found damaged, unserved or out of its reach."""
    findings = damage_findings(check)
    if unserved := check["unserved"]:
        message = f"The running version does not serve all stored data correctly: {first_few(unserved)}"
        remedy = "check the server's log, and rebuild the index of these shards if the data is wanted (docs/influxdb_indexes.md)"
        findings.append(finding("data-unserved", "warning", message, remedy))

    if buckets := check.get("unqueried"):
        message = (
            "No DBRP mapping in the organization of influxdb_token reaches these buckets, so they are verified in their"
            f" files, and queried only by sample: {first_few(buckets)}"
        )
        remedy = "for a bucket of that organization, create a mapping (POST /api/v2/dbrps)"
        findings.append(finding("bucket-unqueried", "warning", message, remedy))

    if conflicts := check.get("conflicts"):
        shards = [f"{shard} ({conflict})" for shard, conflict in sorted(conflicts.items())]
        message = (
            f"These shards store a field in two types, and stop opening if their index is rebuilt: {first_few(shards)}"
        )
        findings.append(finding("field-conflict", "warning", message, "drop the series that have the wrong type"))

    if skipped := check["not_compared"]:
        message = f"The verification would have to skip: {first_few(skipped)}"
        remedy = (
            "if a query exceeds a limit, raise the server's limit or influxdb_timeout; if a tag selects nothing, "
            f"rebuild the index; or add {ACCEPT_PARTIAL} to fleet_accept"
        )
        findings.append(finding(ACCEPT_PARTIAL, "blocker", message, remedy, subjects=check.get("gap_subjects")))
    return findings


def _unseen_findings(unseen: Sequence[str]) -> list[Finding]:
    """Return the findings for the evidence that influxdb_data_check lacked."""
    findings = []
    if "open_files" in unseen:
        findings.append(
            unknown(
                "data-unchecked",
                "whether the server has deleted data files open, which a restart loses",
                "the open files of no process named influxd are visible",
                "look for deleted .tsm and .wal files in ls -l /proc/PID/fd. If there are none, add data-unchecked to fleet_accept",
                subjects=[],
            )
        )
    if "wal_segments" in unseen:
        findings.append(
            not_checked("whether a closed WAL segment was deleted", "the server does not report the size of its WAL")
        )
    return findings


def _space_findings(snapshot: Facts) -> list[Finding]:
    """Return a blocker if the snapshot's hard links can hold more disk space than is spare."""
    if snapshot.get("linked_bytes", 0) <= snapshot.get("spare_bytes", 0):
        return []
    pinned = byte_size(snapshot["linked_bytes"])
    spare = byte_size(snapshot["spare_bytes"])
    message = (
        f"The snapshot can pin {pinned}, and only {spare} are spare on the data's disk. Until it is removed, expiry and compaction"
        " free no space, so the disk can fill up and writes fail"
    )
    remedy = (
        "free disk space, or set influxdb_verify_method to query, which takes no snapshot;"
        " or add snapshot-space to fleet_accept and run dbfleet.upgrade.cleanup right after the change"
    )
    return [finding("snapshot-space", "blocker", message, remedy, subjects=[])]


def _method_findings(snapshot: Facts, obstacle: str) -> list[Finding]:
    """Return a warning unless the node gets a snapshot of hard links."""
    if obstacle:
        message = f"This node gets no snapshot, because {obstacle}. Its values are compared by query, which is slower"
        remedy = "pause clients that overwrite or delete older points, because queries cannot tell that from a loss"
        return [finding("snapshot-none", "warning", message, remedy)]
    if snapshot["mode"] == "link":
        return []
    message = (
        "Hard links to the data files are not possible, so the snapshot is a copy:"
        f" {byte_size(snapshot['copied_bytes'])} go to {snapshot['path']} while the server still runs"
    )
    return [finding("snapshot-copy", "warning", message, "allow time for the copy")]


def restore_findings(snapshots: Facts, node: InfluxNode) -> list[Finding]:
    """Return the findings for a rollback that restores the snapshot, given a result of influxdb_snapshot_info."""
    if snapshots["restore_problem"]:
        message = f"The snapshot cannot be restored: {snapshots['restore_problem'].rstrip('.')}"
        return [finding("snapshot-unusable", "error", message, "fix the cause, or set influxdb_rollback_data to keep")]
    message = (
        f"The snapshot of {snapshots['taken']} will be restored. That leaves out every later write, delete and metadata"
        f" change; the current data is moved to {node['settings']['data_dir']}.dbfleet-newer-N, and WAL and metadata likewise"
    )
    tool = "influxd inspect export-lp" if "bolt_path" in node["settings"] else "influx_inspect export -start"
    remedy = f"to get the later points back, export them from there with {tool}"
    findings = [finding("snapshot-restore", "warning", message, remedy)]
    # Once the restore has happened, the module reads no users, and a repeated run only verifies it.
    if node["settings"].get("requires_login") and snapshots.get("is_due", True):
        findings += _restored_access(snapshots.get("users", {}))
    return findings


def _restored_access(users: Facts) -> list[Finding]:
    """Return the findings for the users that a restore brings back. users has the metadata "snapshot" and "current"."""
    restored = users.get("snapshot")
    current = users.get("current")
    if not restored:
        return [restored_users.unchecked("the snapshot's meta.db cannot be read")]
    findings = list(restored_users.missing_administrator(restored))
    if not current:
        findings.append(restored_users.unchecked("the current meta.db cannot be read"))
        return findings
    findings += restored_users.wider_access(restored, current)
    findings += restored_users.lost_logins(restored, current)
    return findings


def stale_baseline(reason: str) -> Finding:
    """Return the finding for a rollback whose new version could not be queried."""
    message = f"The rollback is compared with the fingerprint from before the upgrade. A new one failed: {reason}"
    return finding("rollback-baseline", "warning", message, "check the data that was written since the upgrade")


def not_compared(level: str, gap: str) -> Verification:
    """Return the record of a comparison by query that lacks its baseline."""
    return {
        "level": level,
        "method": "query",
        "before": {},
        "after": {},
        "differences": [],
        "skipped": [gap],
        "gap_subjects": ["fingerprint"],
        "notes": [],
        "sentence": "the data was not compared",
    }


def combined(by_snapshot: Verification, by_query: Verification, accept: Any) -> Verification:
    """Return one comparison record from those of both methods. One of them may be empty. accept is fleet_accept."""
    comparisons = [comparison for comparison in (by_query, by_snapshot) if comparison]
    if by_snapshot and by_query:
        record = _merged(by_snapshot, by_query)
    else:
        record = comparisons[0].copy()
    if gaps(record):
        partial = [comparison for comparison in comparisons if gaps(comparison)]
        record["partial_accepted"] = all(_are_gaps_accepted(comparison, accept) for comparison in partial)
    return record


def _merged(by_snapshot: Verification, by_query: Verification) -> Verification:
    """Return the record of the snapshot, extended by what the queries found."""
    record = by_snapshot.copy()
    record["before"] = {**by_query["before"], **by_snapshot["before"]}
    record["after"] = {**by_query["after"], **by_snapshot["after"]}
    record["differences"] = [*by_snapshot["differences"], *by_query["differences"]]
    record["notes"] = [*by_snapshot["notes"], *by_query.get("notes", ())]
    record["skipped"] = gaps(by_snapshot) + gaps(by_query)
    record["difference_subjects"] = _difference_subjects(by_snapshot) + _difference_subjects(by_query)
    record["gap_subjects"] = _gap_subjects(by_snapshot) + _gap_subjects(by_query)
    if by_query["differences"]:
        record["sentence"] = plural(len(record["differences"]), "difference")
    elif gaps(by_query):
        record["sentence"] = record["sentence"].removeprefix("all ")
    return record


def _difference_subjects(comparison: Verification) -> list[str]:
    return comparison.get("difference_subjects") or comparison["differences"]


def _gap_subjects(comparison: Verification) -> list[str]:
    return comparison.get("gap_subjects") or gaps(comparison)


def _are_gaps_accepted(comparison: Verification, accept: Any) -> bool:
    """Return whether a partial comparison would pass if it had no differences. One that compared nothing does not."""
    return not objection({**comparison, "differences": []}, accept)


def missing(change: Facts, comparison: Verification) -> list[Finding]:
    """Return a finding if the comparison for an earlier, unverified change has differences or gaps."""
    since = datetime.fromtimestamp(change["since"], tz=timezone.utc).strftime("%Y-%m-%d %H:%M UTC")
    name = f"change from {change['source']} to {change['target']} of {since}"
    if comparison["differences"]:
        examples = "; ".join(comparison["differences"][:DIFFERENCES_SHOWN])
        message = f"Since the {name}, {comparison['sentence']} from what the node held: {examples}"
        remedy = (
            f"investigate before anything else is changed; the backup is in backup/{change['id']} of the state directory."
            " If the difference is known and is not a loss, add data-missing to fleet_accept"
        )
        return [
            finding(
                "data-missing", "blocker", message, remedy, subjects=[change["id"], *_difference_subjects(comparison)]
            )
        ]
    if gaps(comparison):
        message = f"The {name} is only partly verified. Not compared: {first_few(gaps(comparison))}"
        severity: Severity = "warning" if comparison.get("partial_accepted") else "blocker"
        remedy = f"fix the cause, or add {ACCEPT_PARTIAL} to fleet_accept"
        if "snapshot" in _gap_subjects(comparison):
            remedy = f"that snapshot cannot be taken any more: check the data, and add {ACCEPT_PARTIAL} to fleet_accept"
        return [
            finding(
                ACCEPT_PARTIAL,
                severity,
                message,
                remedy,
                subjects=[change["id"], *_gap_subjects(comparison)],
                kind="earlier-change",
            )
        ]
    return []


def first_few(sentences: list[str]) -> str:
    """Join the first sentences, and count the rest."""
    text = "; ".join(sentences[:SHOWN])
    if len(sentences) > SHOWN:
        text += f"; and {len(sentences) - SHOWN} more"
    return text
