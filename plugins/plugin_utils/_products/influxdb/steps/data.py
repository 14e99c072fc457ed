# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Checks a server's data, saves its baseline, and compares with that. The data nodes of a cluster use these too."""

from __future__ import annotations

from .....module_utils._errors import FleetError
from .....module_utils._verdict import objection
from ...._node.changes import read_note
from ...._node.gates import require_complete
from ...._node.query_record import query_record
from ...._records import Facts, Finding, Result, Verification
from ..node import has_raft
from ..scope import InfluxServer
from ..verification import (
    combined,
    data_findings,
    missing,
    not_compared,
    problem_findings,
    snapshot_obstacle,
    stale_baseline,
)


def _read_options(db: InfluxServer) -> Facts:
    fleet = db.fleet
    return {
        **db.data_options,
        "cluster": "kind" in db.node,
        "level": fleet.verify_level,
        "workers": fleet.workers,
        "bandwidth": fleet.bandwidth,
        "checkpoint": f"{fleet.cache_dir}/checkpoints",
        "reconnect_timeout": fleet.reconnect_timeout,
    }


def check_data(db: InfluxServer, trial_follows: bool = False) -> None:
    """Check the files, and that the running version serves them. Choose the verification method.

    If a trial follows, the check leaves the most expensive queries to it. query_deferred() makes up for any that it does not pass.
    """
    fleet = db.fleet
    # What an earlier attempt found unserved must not fail this one again.
    query_all = bool(db.node["state"]["unproved"]) or "data-missing" in fleet.accept
    # InfluxDB 2 is asked for every series, so its baseline needs them all.
    query_all = query_all or fleet.role == "influxdb2"
    check = db.host.call(
        "influxdb_data_check",
        backup_dir=f"{fleet.state_dir}/backup",
        **_read_options(db),
        query_all=query_all,
        trial_follows=trial_follows,
        survey=db.survey,
    )
    fleet.usage = check.get("usage", {})
    db.data_check = check = {**check, "full_census": db.trial_full_census}
    obstacle = snapshot_obstacle(db.node, check["snapshot"], db.verify_method)
    fleet.findings += data_findings(check, obstacle)
    fleet.node = {**fleet.node, "snapshot_bytes": 0 if obstacle else check["snapshot"]["bytes"]}
    db.uses_snapshot = not obstacle


def query_deferred(db: InfluxServer) -> list[Finding]:
    """Query every series of the live server if the check has deferred some that no trial has passed. Return the new findings.

    The baseline must know what was unserved before the change. The second check vouches for nothing: where a trial has failed,
    the verification still queries every series and tag.
    """
    fleet = db.fleet
    if not any(db.data_check.get("deferred", {}).values()):
        return []
    check = db.host.call(
        "influxdb_data_check", backup_dir=f"{fleet.state_dir}/backup", **_read_options(db), query_all=True
    )
    baseline = {
        **db.data_check["baseline"],
        "damaged": sorted({*db.data_check["baseline"]["damaged"], *check["baseline"]["damaged"]}),
        "unserved": check["baseline"]["unserved"],
        "unserved_names": check["baseline"]["unserved_names"],
    }
    db.data_check = {**db.data_check, "baseline": baseline, "deferred": {}}
    return [problem for problem in problem_findings(check) if problem not in fleet.findings]


def inspect_snapshots(db: InfluxServer, backup_dir: str, check_restore: bool = False) -> Result:
    """Return the snapshots of a change, and continue with the verification method that it began with."""
    found = db.host.call("influxdb_snapshot_info", backup_dir=backup_dir, **db.directories, check_restore=check_restore)
    db.uses_snapshot = found["in_use"]
    return found


def _fingerprint(db: InfluxServer, baseline: Facts | None = None) -> Result:
    level = "metadata" if db.uses_snapshot and not baseline else db.fleet.verify_level
    return db.api_client.call(
        "influxdb_fingerprint", **db.api_options, level=level, values=True, row_budget=db.row_budget, baseline=baseline
    )


def save_baseline(db: InfluxServer) -> None:
    """fingerprint.json marks a change as unverified until it has a verdict, so it is written last."""
    directory = db.fleet.backup_dir
    if db.uses_snapshot:
        db.host.write_json(f"{directory}/checked.json", db.data_check["baseline"])
    fingerprint = _fingerprint(db)["fingerprint"]
    require_complete(db.fleet, fingerprint)
    db.host.write_json(f"{directory}/fingerprint.json", fingerprint)


def save_rollback_baseline(db: InfluxServer, may_query: bool = True) -> None:
    """A rollback must keep what was written since the upgrade, so it gets a baseline of its own. Nothing here may prevent it."""
    fleet, directory = db.fleet, db.fleet.backup_dir
    snapshots = inspect_snapshots(db, directory)
    # 0.10 and 0.11 continue with the metadata from before the upgrade, so the first fingerprint remains their baseline.
    is_renewable = not has_raft(fleet.plan_node["from"])
    if is_renewable and not snapshot_obstacle(db.node, snapshots["next"], db.verify_method):
        db.uses_snapshot = True
    if db.uses_snapshot and "kind" not in db.node:
        return
    verdicts = db.host.call("ansible.builtin.find", paths=directory, patterns=["proved.json", "accepted.json"])["files"]
    # After an upgrade without a verdict, the first fingerprint stays: a new one would hide what the upgrade lost.
    if verdicts and is_renewable and may_query and (db.uses_snapshot or "kind" not in db.node):
        try:
            db.host.write_json(f"{directory}/fingerprint.json", _fingerprint(db)["fingerprint"])
        except FleetError as error:
            fleet.findings += [stale_baseline(str(error))]
    if not db.uses_snapshot:  # with snapshots, node_swap sets the verdict aside
        for verdict in verdicts:
            db.host.remove(verdict["path"])


def compare(db: InfluxServer, backup_dir: str) -> Verification:
    """Compare the data with the baseline of a change."""
    verified = db.host.call("influxdb_data_verify", backup_dir=backup_dir, **_read_options(db))
    by_query: Verification = {}
    if verified["needs_fingerprint"]:
        by_query = _compare_by_query(db, backup_dir, has_snapshot=bool(verified["comparison"]))
    return combined(verified["comparison"], by_query, db.fleet.accept)


def _compare_by_query(db: InfluxServer, backup_dir: str, has_snapshot: bool) -> Verification:
    path, level = f"{backup_dir}/fingerprint.json", db.fleet.verify_level
    try:
        before = read_note(db.host.slurp(path))
    except ValueError:
        before = {}
    if not before:
        subject = "the metadata" if has_snapshot else "the data"
        return not_compared(level, f"{subject} from before the change, because {path} cannot be read")
    record = query_record(before, _fingerprint(db, before))
    # The fingerprint of a change with snapshots covers only the metadata, so it cannot stand in for them.
    if not has_snapshot and before["level"] == "metadata" and level != "metadata":
        gap = f"the {level}, because {backup_dir} has neither a snapshot nor a fingerprint of them"
        record["skipped"] = [*record["skipped"], gap]
    return record


def mark_verified(db: InfluxServer, backup_dir: str, comparison: Verification) -> None:
    """Mark the change as verified on the node, unless the data or the service differs."""
    if not objection(comparison) and not db.fleet.service.get("objection"):
        db.host.write_json(f"{backup_dir}/proved.json", comparison)


def compare_earlier_change(db: InfluxServer) -> None:
    """An unverified change keeps its baseline, because a new one would hide any loss."""
    comparison = compare(db, db.fleet.backup_dir_of(db.unverified["id"]))
    db.fleet.findings += missing(db.unverified, comparison)
    db.unverified = {**db.unverified, "comparison": comparison}


def save_earlier_verdict(db: InfluxServer) -> None:
    """A run only gets here if any differences of the earlier change were accepted."""
    if change := db.unverified:
        name = "accepted" if change["comparison"]["differences"] else "proved"
        db.host.write_json(f"{db.fleet.backup_dir_of(change['id'])}/{name}.json", change["comparison"])
