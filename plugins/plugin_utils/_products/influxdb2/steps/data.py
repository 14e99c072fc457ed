# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Adapts the data check of the role influxdb to a change to 2.x, or its rollback."""

from __future__ import annotations

from ...influxdb.estimates import upgrade as upgrade_estimate
from ...influxdb.steps import data as v1_data
from .. import checks, estimates
from ..scope import InfluxDB2

SPACE_REMEDY = (
    "free disk space; or add snapshot-space to fleet_accept and run dbfleet.upgrade.cleanup right after the change"
)
"""2.x cannot be verified by query instead."""


def check_data(db: InfluxDB2, trial_follows: bool) -> None:
    """Check the data. An upgrade requires a snapshot, and a conversion also shards without a field conflict."""
    fleet = db.fleet
    v1_data.check_data(db, trial_follows)
    _adapt_findings(db)
    if not db.is_v2:
        _estimate_conversion(db)
        make_error(db, "field-conflict")  # every index is rebuilt
    snapshot = db.data_check["snapshot"]
    if not snapshot["fits"] and fleet.is_forward:
        cause = f"{snapshot['path']} has too little disk space for it"
        fleet.findings += [checks.snapshot_required(cause, "free some")]


def _adapt_findings(db: InfluxDB2) -> None:
    """Remove or reword the findings that hold only for a change within 1.x."""
    dropped_ids = ["snapshot-none"]
    if db.converts:  # a conversion and its rollback have estimates of their own
        dropped_ids.append("estimate")
    findings = []
    for entry in db.fleet.findings:
        if entry["id"] in dropped_ids:
            continue
        if entry["id"] == "snapshot-space":
            entry = {**entry, "remedy": SPACE_REMEDY}
        findings.append(entry)
    db.fleet.findings = findings


def _estimate_conversion(db: InfluxDB2) -> None:
    """Add the estimate of the conversion, and save the size for a rollback that does not check the data."""
    database_count = len(db.node["server"]["metadata"]["databases"])
    size = estimates.size_of(db.data_check, database_count)
    if not size:
        return
    db.servers = {**db.servers, "old": {**db.servers["old"], "size": size}}
    db.fleet.findings += upgrade_estimate(db.data_check, estimates.conversion_seconds(size))


def make_error(db: InfluxDB2, finding_id: str) -> None:
    """Turn the findings with an id into errors, which cannot be accepted."""
    findings = []
    for entry in db.fleet.findings:
        if entry["id"] == finding_id:
            entry = {**entry, "severity": "error"}
        findings.append(entry)
    db.fleet.findings = findings
