# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Refuses a rollback to the snapshot if an earlier rollback has kept the data.

Only a swap restores the snapshot, and such a node gets none. The run would otherwise succeed without doing what it was asked.
"""

from __future__ import annotations

from ....module_utils._host.change_record import CONVERSION
from ..._node.changes import read_note
from ..._node.checks import finding
from ..._records import Finding
from ..._steps.modules import INFLUXDB_SNAPSHOT_INFO
from .footprint import restores_snapshot
from .scope import InfluxServer


def check_kept_data(db: InfluxServer) -> list[Finding]:
    """Return the error for a node that is rolled back, if this run asks for a snapshot that was not restored."""
    if not restores_snapshot(db.variables) or not db.node["settings"]:
        return []
    if not _has_kept_data(db, db.fleet.backup_dir_of(db.fleet.earlier_rollback["change"])):
        return []
    message = f"An earlier rollback to {db.node['version']} has kept the data, so its snapshot cannot be restored"
    remedy = "set influxdb_rollback_data to keep, and copy any lost points out of the snapshot (docs/rollback.md)"
    return [finding("snapshot-unusable", "error", message, remedy)]


def _has_kept_data(db: InfluxServer, backup_dir: str) -> bool:
    if conversion := read_note(db.host.slurp(f"{backup_dir}/{CONVERSION}")):
        return not conversion.get("discarded")
    snapshot = db.host.call(INFLUXDB_SNAPSHOT_INFO, backup_dir=backup_dir, **db.directories, check_restore=True)
    return snapshot["is_due"] or not snapshot["taken"]
