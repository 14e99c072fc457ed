# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Backs up a server, changes its version, and verifies it."""

from __future__ import annotations

from .....module_utils._runtime.current import encode
from .....module_utils._verdict import objection
from ...._node import outage, packages
from ...._node.gates import fail_on
from ...._records import Facts
from .. import arguments
from ..indexes import storage
from ..node import has_raft, version_mismatch
from ..scope import InfluxDB
from ..verification import (
    snapshot_option,
)
from . import data
from .service import observe_service

RETRIED = ("metastore-stale", "shards-unflushed")
"""The swap rolls back if the metadata changed after its backup, or if a b1 or bz1 shard has unflushed points.

The restart of the old version flushes them.
"""


def back_up_files(db: InfluxDB) -> None:
    """Also decides which other backups are due. An interrupted change keeps those that it has."""
    fleet, is_fresh = db.fleet, not db.node["resume"]
    if is_fresh and "version" in (server := db.query_server()):  # in a large fleet, detection may have run hours ago
        db.node = {**db.node, "server": server}
    fleet.back_up_files(arguments.files_of_service(db.node), f"{fleet.run.id}-{db.attempt}" if is_fresh else None)
    is_raft = has_raft(fleet.plan_node["from"])
    has_data = is_fresh and db.backup != "none-acknowledged" and not (db.backup == "metadata" and is_raft)
    db.backup_plan = {
        "directory": fleet.backup_dir,
        "binary": db.binary,
        "container": encode(fleet.runtime.get("selection")),
        "metastore": is_fresh and is_raft,
        "data": has_data,
        "databases": arguments.databases(db.node) if has_data else [],
        "shards": arguments.expected_shards(db.node) if has_data else [],
    }


def record_baseline(db: InfluxDB) -> None:
    fleet, dumped = db.fleet, db.variables["__influxdb_backup"]
    if db.node["resume"]:
        snapshot = data.inspect_snapshots(db, fleet.backup_dir)["next"]
    else:
        observe_service(db, "recorded", fleet.backup_dir)
        data.save_baseline(db)
        snapshot = db.data_check.get("snapshot")
    snapshot = snapshot if db.uses_snapshot else {}
    fleet.record_backup(db.backup, dumped.get("bytes", 0), dumped.get("files", 0), snapshot=snapshot)
    fleet.phase_detail = f"{db.backup} backup verified, files copied: {len(fleet.copies['files'])}"


def locate_metastore_backup(db: InfluxDB) -> None:
    if has_raft(db.fleet.plan_node["from"]):
        directory = f"{db.fleet.backup_dir}/metastore"
        db.metastore = arguments.metastore(
            db.node, db.host.read_json(f"{directory}/verified.json"), directory, db.binary
        )


def swap_options(db: InfluxDB) -> Facts:
    """Return the options of node_swap that an upgrade and its rollback share."""
    node, old, new = db.node, db.fleet.plan_node["from"], db.fleet.plan_node["to"]
    return {
        "service": db.service,
        "keep": [node["settings"]["meta_dir"]],
        "folders": arguments.folders(node),
        "storage": storage(node, old, new, db.compaction_guard),
        "left_by_new": arguments.left_by_new(node, old, new),
        "metastore": db.metastore,
        "snapshot": snapshot_option(node, db.restores) if db.uses_snapshot else None,
        "ready": arguments.ready(node, new, db.ready_timeout),
        "rollback_ready": arguments.ready(node, old, db.ready_timeout),
    }


def swap(db: InfluxDB) -> None:
    fleet = db.fleet
    locate_metastore_backup(db)
    packages.swap_to_new(
        fleet,
        **swap_options(db),
        files=[{"src": db.staged_config, "dest": db.node["config_path"], "replaces": db.merge.get("sha256")}],
        keep_unit=db.node["keeps_unit"],
        shards=arguments.conversion(db.node, db.staged_converter) if db.convert_shards else None,
    )
    fleet.phase_detail = f"{fleet.plan_node['to']} serves, down for {outage.describe(fleet)}"
    db.retries = fleet.swap["reason"] in RETRIED and db.attempt < db.metastore_attempts
    db.attempt += 1


def verify_service(db: InfluxDB) -> None:
    """Require the expected version, and compare the service of a node that has changed. Also concludes a rollback."""
    fleet = db.fleet
    has_changed = fleet.plan_node["state"] == "upgrade"
    server = db.query_server() if has_changed else db.node["server"] or {"msg": db.node["api"]["message"]}
    fail_on(version_mismatch(server, fleet.serving or fleet.plan_node["to"]))
    if has_changed:
        observe_service(db, "compared", fleet.backup_dir)


def verify_data(db: InfluxDB) -> None:
    fleet = db.fleet
    if fleet.plan_node["state"] == "upgrade":
        comparison = data.compare(db, fleet.backup_dir)
        data.mark_verified(db, fleet.backup_dir, comparison)
        fleet.fingerprint = comparison
    else:
        data.save_earlier_verdict(db)
        fleet.fingerprint = db.unverified.get("comparison", {})
    fleet.phase_detail = ", ".join(
        filter(None, [f"{fleet.plan_node['to']} responds", fleet.fingerprint.get("sentence")])
    )


def require_verified(db: InfluxDB) -> None:
    fail_on(objection(db.fleet.fingerprint))
