# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Checks a server's data, saves its baseline, and compares with that. The data nodes of a cluster use these too.

A change keeps its records in its backup directory. checked.json has what the check found before the change, and
fingerprint.json the baseline by query, which also marks the change as unverified. proved.json or accepted.json is the
verdict that ends this. With a snapshot, the fingerprint covers only the metadata.

A new change is marked as verified only if neither the data nor the service has an objection. The fingerprint of a
change without a verdict is not renewed for its rollback, and a baseline that cannot be read is a gap, never a pass.
"""

from __future__ import annotations

from contextlib import suppress

from .....module_utils._errors import FleetError
from .....module_utils._influxdb.verify import deferral
from .....module_utils._verdict import objection
from ...._node.changes import read_note
from ...._node.gates import require_complete
from ...._node.query_record import query_record
from ...._records import Facts, Finding, Result
from ...._records.change import Verification
from ...._records.influxdb import FingerprintResult, SnapshotInfo
from ...._steps.modules import INFLUXDB_FINGERPRINT, INFLUXDB_SNAPSHOT_INFO
from ..footprint import may_have_continuous_queries
from ..node import has_raft
from ..scope import InfluxDB, InfluxServer
from ..verification import (
    combined,
    data_findings,
    missing,
    not_compared,
    problem_findings,
    snapshot_obstacle,
    stale_baseline,
)

HIDDEN = "data_hidden"
"""Marks the fingerprint of a restart that gives the server other directories, as the operator has accepted."""
STALE = "lacks_later_writes"
"""Marks the fingerprint from before an upgrade that also serves its rollback."""


def _is_cluster_node(db: InfluxServer) -> bool:
    return "kind" in db.node  # only an EnterpriseNode has this key


def _read_options(db: InfluxServer) -> Facts:
    """Return the options that influxdb_data_check and influxdb_data_verify share."""
    fleet = db.fleet
    return {
        **db.data_options,
        "cluster": _is_cluster_node(db),
        "level": fleet.verify_level,
        "workers": fleet.workers,
        "bandwidth": fleet.bandwidth,
        "checkpoint": f"{fleet.cache_dir}/checkpoints",
        "reconnect_timeout": fleet.reconnect_timeout,
    }


def check_data(db: InfluxServer, trial_follows: bool = False) -> None:
    """Check the files, and that the running version serves them. Choose the verification method.

    If a trial follows, the check leaves the most expensive queries to it. query_deferred() makes up for any that it
    does not pass.
    """
    fleet = db.fleet
    query_all = _must_query_all_series(db) or (_converts_to_2x(db) and not trial_follows)
    result = db.host.call(
        "influxdb_data_check",
        backup_dir=f"{fleet.state_dir}/backup",
        **_read_options(db),
        query_all=query_all,
        trial_follows=trial_follows,
        survey=db.survey,
    )
    fleet.usage = result.get("usage", {})
    # The estimate reads these two.
    check = {**result, "full_census": db.trial_full_census, "has_queries": _has_trial_queries(db)}
    if _converts_to_2x(db) and not query_all:
        check["deferred"] = deferral.with_sampled_shards(result.get("deferred", {}), result["baseline"])
    db.data_check = check

    obstacle = snapshot_obstacle(db.node, check["snapshot"], db.verify_method)
    fleet.findings += data_findings(check, obstacle)
    snapshot_bytes = 0 if obstacle else check["snapshot"]["bytes"]
    fleet.node = {**fleet.node, "snapshot_bytes": snapshot_bytes}
    db.uses_snapshot = not obstacle


def look_for_damage(db: InfluxServer, files_only: bool) -> Result:
    """Return the result of the same check, or its error, for a run that needs no baseline and so takes only samples."""
    return db.host.attempt(
        "influxdb_data_check",
        backup_dir=f"{db.fleet.state_dir}/backup",
        **_read_options(db),
        trial_follows=True,
        files_only=files_only,
    )


def _has_trial_queries(db: InfluxServer) -> bool:
    """Return whether a trial would compare the operator's queries or continuous ones."""
    if not isinstance(db, InfluxDB):  # a cluster node has no trial
        return False
    if db.trial_queries:
        return True
    return db.fleet.role == "influxdb" and may_have_continuous_queries(db.node)


def _must_query_all_series(db: InfluxServer) -> bool:
    # What an earlier attempt found unserved must not fail this one again.
    return bool(db.node["state"]["unproved"] or "data-missing" in db.fleet.accept)


def _converts_to_2x(db: InfluxServer) -> bool:
    """A conversion replaces every index, so the verification may query series that a sample of the old one leaves out."""
    return db.fleet.role == "influxdb2" and "bolt_path" not in db.node["settings"]


def query_deferred(db: InfluxServer, were_tried: bool = False) -> list[Finding]:
    """Send the live server the queries that the check has deferred, and that no trial has passed.

    Add what is damaged or unserved to the baseline. Return the findings that are new.
    were_tried: a trial server has failed these queries, so only a query for each series can rule out the same here.
    """
    fleet = db.fleet
    paths = deferral.paths_of(db.data_check.get("deferred", {}))
    if not paths:
        return []
    check = db.host.call(
        "influxdb_data_check",
        backup_dir=f"{fleet.state_dir}/backup",
        **_read_options(db),
        only=paths,
        query_all=were_tried or _converts_to_2x(db),
    )
    baseline = deferral.with_problems(db.data_check["baseline"], check["baseline"])
    db.data_check = {**db.data_check, "baseline": baseline, "deferred": {}}
    return [problem for problem in problem_findings(check) if problem not in fleet.findings]


def inspect_snapshots(db: InfluxServer, backup_dir: str, check_restore: bool = False) -> SnapshotInfo:
    """Return the snapshots of a change, and continue with the verification method that it began with."""
    info = db.host.call(INFLUXDB_SNAPSHOT_INFO, backup_dir=backup_dir, **db.directories, check_restore=check_restore)
    db.uses_snapshot = info["in_use"]
    return info


def _fingerprint(db: InfluxServer, baseline: Facts | None = None) -> FingerprintResult:
    """Take a new fingerprint, or compare with baseline. Beside a snapshot, a new one needs only the metadata."""
    level = "metadata" if db.uses_snapshot and not baseline else db.fleet.verify_level
    return db.api_client.call(
        INFLUXDB_FINGERPRINT, **db.api_options, level=level, values=True, row_budget=db.row_budget, baseline=baseline
    )


def save_baseline(db: InfluxServer) -> None:
    """Take the fingerprint for a change, and write its baseline."""
    write_baseline(db, take_fingerprint(db))


def take_fingerprint(db: InfluxServer) -> Facts:
    """Return the fingerprint for a baseline. Fail if it is incomplete, unless that is accepted."""
    fingerprint = _fingerprint(db)["fingerprint"]
    require_complete(db.fleet, fingerprint)
    return fingerprint


def write_baseline(db: InfluxServer, fingerprint: Facts) -> None:
    directory = db.fleet.backup_dir
    checked = {}
    if db.uses_snapshot:
        checked[f"{directory}/checked.json"] = db.data_check["baseline"]
    # This file marks the change as unverified until it has a verdict, so it is written last.
    db.host.write_json(f"{directory}/fingerprint.json", fingerprint, preceded_by=checked)


def save_rollback_baseline(db: InfluxServer, may_query: bool = True) -> None:
    """Give a rollback a baseline of its own, because it must keep what was written since the upgrade.

    A fingerprint that fails must not prevent the rollback. Without a snapshot, the comparison then has a gap.
    """
    fleet = db.fleet
    directory = fleet.backup_dir
    snapshots = inspect_snapshots(db, directory)
    # 0.10 and 0.11 continue with the metadata from before the upgrade, so the first fingerprint remains their baseline.
    is_renewable = not has_raft(fleet.plan_node["from"])
    if is_renewable and not snapshot_obstacle(db.node, snapshots["next"], db.verify_method):
        db.uses_snapshot = True

    if _is_cluster_node(db):
        needs_fingerprint = db.uses_snapshot  # of its metadata
    elif db.uses_snapshot:
        return  # node_swap takes the snapshot, which is the whole baseline
    else:
        needs_fingerprint = True

    verdicts = db.host.call("ansible.builtin.find", paths=directory, patterns=["proved.json", "accepted.json"])["files"]
    # After an upgrade without a verdict, the first fingerprint stays: a new one would hide what the upgrade lost.
    if needs_fingerprint and verdicts and is_renewable and may_query:
        try:
            db.host.write_json(f"{directory}/fingerprint.json", _fingerprint(db)["fingerprint"])
        except FleetError as error:
            fleet.findings += [stale_baseline(str(error))]
            if not db.uses_snapshot:
                _mark_stale(db, f"{directory}/fingerprint.json")
    if not db.uses_snapshot:  # with snapshots, node_swap sets the verdict aside
        for verdict in verdicts:
            db.host.remove(verdict["path"])


def _mark_stale(db: InfluxServer, path: str) -> None:
    """Note in a fingerprint that it lacks the later writes, so that a repeated run has the same gap."""
    with suppress(FleetError):  # on a full disk, the rollback goes on
        db.host.write_json(path, {**db.host.read_json(path), STALE: True})


def compare(db: InfluxServer, backup_dir: str) -> Verification:
    """Compare the data with the baseline of a change."""
    if db.fleet.direction == "restart" and not db.uses_snapshot and _is_hidden(db, backup_dir):
        difference = "The server now uses other directories, so its data was not compared"
        return {
            "level": "metadata",
            "differences": [difference],
            "sentence": "data not compared",
            "differences_accepted": True,
        }
    verified = db.host.call("influxdb_data_verify", backup_dir=backup_dir, **_read_options(db))
    by_query: Verification = {}
    if verified["needs_fingerprint"]:
        by_query = _compare_by_query(db, backup_dir, has_snapshot=bool(verified["comparison"]))
    return combined(verified["comparison"], by_query, db.fleet.accept)


def _is_hidden(db: InfluxServer, backup_dir: str) -> bool:
    return HIDDEN in read_note(db.host.slurp(f"{backup_dir}/fingerprint.json"))


def _compare_by_query(db: InfluxServer, backup_dir: str, has_snapshot: bool) -> Verification:
    """Compare the server with the saved fingerprint. has_snapshot: the files have been compared with a snapshot."""
    path = f"{backup_dir}/fingerprint.json"
    level = db.fleet.verify_level
    try:
        before = read_note(db.host.slurp(path))
    except ValueError:
        before = {}
    if not before:
        subject = "the metadata" if has_snapshot else "the data"
        return not_compared(level, f"{subject} from before the change, because {path} cannot be read")
    is_stale = before.pop(STALE, False)
    record = query_record(before, _fingerprint(db, before))
    if is_stale:
        gap = "the data written since the upgrade, because the new version could not be queried before its rollback"
        record["skipped"] = [*record["skipped"], gap]
        record["gap_subjects"] = [*record.get("gap_subjects", ()), "rollback-baseline"]
    # The fingerprint of a change with snapshots covers only the metadata, so it cannot stand in for them.
    if not has_snapshot and before["level"] == "metadata" and level != "metadata":
        gap = f"the {level}, because {backup_dir} has neither a snapshot nor a fingerprint of them"
        record["skipped"] = [*record["skipped"], gap]
        record["gap_subjects"] = [*record.get("gap_subjects", ()), level]
    return record


def mark_verified(db: InfluxServer, backup_dir: str, comparison: Verification) -> None:
    """Mark the change as verified on the node, unless the data or the service differs."""
    if not objection(comparison) and not db.fleet.service.get("objection"):
        db.host.write_json(f"{backup_dir}/proved.json", comparison)


def compare_earlier_change(db: InfluxServer) -> None:
    """Compare the data with the baseline of an earlier change that has no verdict, and add the findings."""
    # That change keeps its baseline, because a new one would hide any loss.
    comparison = compare(db, db.fleet.backup_dir_of(db.unverified["id"]))
    db.fleet.findings += missing(db.unverified, comparison)
    db.unverified = {**db.unverified, "comparison": comparison}


def save_earlier_verdict(db: InfluxServer) -> None:
    """Write the verdict of the earlier change that preflight has compared, if there is one."""
    change = db.unverified
    if not change:
        return
    comparison = change["comparison"]
    # A run only gets here if any differences were accepted.
    name = "accepted" if comparison["differences"] else "proved"
    directory = db.fleet.backup_dir_of(change["id"])
    db.host.write_json(f"{directory}/{name}.json", comparison)
