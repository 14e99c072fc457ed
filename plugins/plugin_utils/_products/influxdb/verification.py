# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Chooses how a node's data is verified, and turns the results into findings."""

from __future__ import annotations

from collections.abc import Sequence
from datetime import datetime, timezone
from typing import Any

from ansible.module_utils.common.text.formatters import bytes_to_human

from ....module_utils._evidence import not_checked, unknown
from ....module_utils._text import plural
from ....module_utils._verdict import ACCEPT_PARTIAL, gaps, objection
from ..._node.checks import finding
from ..._records import Facts, Finding, Severity, Verification
from . import estimates, restored_users
from .records import InfluxNode, Server

SHOWN = 5


def local_url(node: Server) -> str:
    """Return the URL of the server as seen from its own node."""
    http = node["settings"]["http"]
    return f"{'https' if http['https'] else 'http'}://{http['address']}"


def paths_of(settings: Facts) -> dict[str, str]:
    """Return the options that name a server's data and metadata."""
    metadata = ("bolt_path", "sqlite_path") if "bolt_path" in settings else ("meta_dir",)
    return {name: settings[name] for name in (*metadata, "data_dir", "wal_dir")}


def snapshot_option(node: Server, restore: bool = False) -> dict[str, Any]:
    """Return the option snapshot of node_swap."""
    return {**paths_of(node["settings"]), "restore": restore}


def snapshot_obstacle(node: InfluxNode, snapshot: Facts, method: str) -> str:
    """Return why the node is verified by query instead of with a snapshot, or an empty string."""
    shards = node.get("shards") or {}
    if method == "query":
        return "influxdb_verify_method is query"
    if shards.get("b1") or (shards.get("others") and node.get("convert_shards")):
        return "it has b1 or bz1 shards"
    if not snapshot["fits"]:
        needed, free = (bytes_to_human(snapshot[name]) for name in ("copied_bytes", "free_bytes"))
        return f"a snapshot needs {needed} and a reserve in {snapshot['path']}, where {free} are free"
    return ""


def data_findings(check: Facts, obstacle: str) -> list[Finding]:
    """Return the findings for a result of influxdb_data_check."""
    findings = problem_findings(check)
    findings += _unseen_findings(check.get("unseen", ()))
    findings += _method_findings(check["snapshot"], obstacle)
    if not obstacle:
        findings += _space_findings(check["snapshot"])
        findings += estimates.upgrade(check)
    return findings


def problem_findings(check: Facts) -> list[Finding]:
    """Return the findings for what influxdb_data_check found damaged, unserved or out of its reach."""
    kinds: tuple[tuple[str, Severity, str, list[str], str], ...] = (
        (
            "data-damaged",
            "blocker",
            "A restart would expose damage",
            check["damage"],
            "do not restart the server. Save the data by query while it is still served, or restore the file from a backup."
            " To continue without the damaged data, add data-damaged to fleet_accept",
        ),
        (
            "data-unserved",
            "warning",
            "The running version does not serve all stored data correctly",
            check["unserved"],
            "check the server's log, and rebuild the index of these shards if the data is wanted",
        ),
        (
            "bucket-unqueried",
            "warning",
            "No DBRP mapping in the organization of influxdb_token reaches these buckets, so only their files can be verified",
            check.get("unqueried", []),
            "for a bucket of that organization, create a mapping (POST /api/v2/dbrps)",
        ),
        (
            "field-conflict",
            "warning",
            "These shards store a field in two types, and stop opening if their index is rebuilt",
            [f"{shard} ({why})" for shard, why in sorted(check.get("conflicts", {}).items())],
            "drop the series that have the wrong type",
        ),
        (
            ACCEPT_PARTIAL,
            "blocker",
            "Even the smallest query exceeds a limit, so the verification would have to skip",
            check["not_compared"],
            f"raise the server's limit or influxdb_timeout, or add {ACCEPT_PARTIAL} to fleet_accept",
        ),
    )
    return [finding(id_, level, f"{lead}: {first_few(items)}", fix) for id_, level, lead, items, fix in kinds if items]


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
            )
        )
    if "wal_segments" in unseen:
        findings.append(
            not_checked("whether a closed WAL segment was deleted", "the server does not report the size of its WAL")
        )
    return findings


def _space_findings(snapshot: Facts) -> list[Finding]:
    if snapshot.get("linked_bytes", 0) <= snapshot.get("spare_bytes", 0):
        return []
    pinned, spare = (bytes_to_human(snapshot[name]) for name in ("linked_bytes", "spare_bytes"))
    message = (
        f"The snapshot can pin {pinned}, and only {spare} are spare on the data's disk. Until it is removed, expiry and compaction"
        " free no space, so the disk can fill up and writes fail"
    )
    remedy = (
        "free disk space, or set influxdb_verify_method to query, which takes no snapshot;"
        " or add snapshot-space to fleet_accept and run dbfleet.upgrade.cleanup right after the change"
    )
    return [finding("snapshot-space", "blocker", message, remedy)]


def _method_findings(snapshot: Facts, obstacle: str) -> list[Finding]:
    if obstacle:
        message = f"This node gets no snapshot, because {obstacle}. Its values are compared by query, which is slower"
        remedy = "pause clients that overwrite or delete older points, because queries cannot tell that from a loss"
        return [finding("snapshot-none", "warning", message, remedy)]
    if snapshot["mode"] == "link":
        return []
    message = (
        "Hard links to the data files are not possible, so the snapshot is a copy:"
        f" {bytes_to_human(snapshot['copied_bytes'])} go to {snapshot['path']} while the server still runs"
    )
    return [finding("snapshot-copy", "warning", message, "allow time for the copy")]


def restore_findings(snapshots: Facts, node: InfluxNode) -> list[Finding]:
    """Return the findings for a rollback that restores the snapshot. snapshots is a result of influxdb_snapshot_info."""
    if snapshots["restore_problem"]:
        message = f"The snapshot cannot be restored: {snapshots['restore_problem'].rstrip('.')}"
        return [finding("snapshot-unusable", "error", message, "fix the cause, or set influxdb_rollback_data to keep")]
    message = (
        f"The snapshot of {snapshots['taken']} will be restored. That leaves out every later write, delete and metadata"
        f" change; the current data is moved to {node['settings']['data_dir']}.dbfleet-newer-N, and WAL and metadata likewise"
    )
    tool = "influxd inspect export-lp" if "bolt_path" in node["settings"] else "influx_inspect export -start"
    remedy = f"to get the later points back, export them from there with {tool}"
    found = [finding("snapshot-restore", "warning", message, remedy)]
    # Once the restore has happened, the module reads no users, and a repeated run only verifies it.
    if node["settings"].get("requires_login") and snapshots.get("is_due", True):
        found += _restored_access(snapshots.get("users", {}))
    return found


def _restored_access(users: Facts) -> list[Finding]:
    """Return the findings for the users that a restore brings back. users holds the metadata "snapshot" and "current"."""
    then, now = users.get("snapshot"), users.get("current")
    if not then:
        return [restored_users.unchecked("the snapshot's meta.db cannot be read")]
    findings = list(restored_users.missing_administrator(then))
    if not now:
        return [*findings, restored_users.unchecked("the current meta.db cannot be read")]
    findings += restored_users.wider_access(then, now)
    findings += restored_users.lost_logins(then, now)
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
        "notes": [],
        "sentence": "the data was not compared",
    }


def combined(by_snapshot: Verification, by_query: Verification, accept: Any) -> Verification:
    """Return one comparison record from those of both methods, either of which may be empty."""
    parts = [part for part in (by_query, by_snapshot) if part]
    record = parts[-1].copy()
    if len(parts) > 1:
        record["before"] = {**by_query["before"], **by_snapshot["before"]}
        record["after"] = {**by_query["after"], **by_snapshot["after"]}
        record["differences"] = [*by_snapshot["differences"], *by_query["differences"]]
        record["notes"] = [*by_snapshot["notes"], *by_query.get("notes", ())]
        record["skipped"] = gaps(by_snapshot) + gaps(by_query)
        if by_query["differences"]:
            record["sentence"] = plural(len(record["differences"]), "difference")
        elif gaps(by_query):
            record["sentence"] = record["sentence"].removeprefix("all ")
    if gaps(record):
        record["partial_accepted"] = not any(
            objection({**part, "differences": []}, accept) for part in parts if gaps(part)
        )
    return record


def missing(change: Facts, comparison: Verification) -> list[Finding]:
    """Return the finding for an earlier change that still cannot be verified."""
    since = datetime.fromtimestamp(change["since"], tz=timezone.utc).strftime("%Y-%m-%d %H:%M UTC")
    name = f"change from {change['source']} to {change['target']} of {since}"
    if comparison["differences"]:
        message = f"Since the {name}, {comparison['sentence']} from what the node held: {'; '.join(comparison['differences'][:3])}"
        remedy = (
            f"investigate before anything else is changed; the backup is in backup/{change['id']} of the state directory."
            " If the difference is known and is not a loss, add data-missing to fleet_accept"
        )
        return [finding("data-missing", "blocker", message, remedy)]
    if gaps(comparison):
        message = f"The {name} is only partly verified. Not compared: {first_few(gaps(comparison))}"
        severity: Severity = "warning" if comparison.get("partial_accepted") else "blocker"
        return [finding(ACCEPT_PARTIAL, severity, message, f"fix the cause, or add {ACCEPT_PARTIAL} to fleet_accept")]
    return []


def first_few(sentences: list[str]) -> str:
    """Join the first sentences, and count the rest."""
    more = f"; and {len(sentences) - SHOWN} more" if len(sentences) > SHOWN else ""
    return "; ".join(sentences[:SHOWN]) + more
