# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Backs up a server, changes its version, and verifies it.

The role runs these steps in this order, and the last one also after a rollback. An interrupted change keeps the
backups and the baseline that it has, because its node may be half changed.

A node whose state in the plan is not "upgrade" does not change in this run. It only has to report the expected version,
and gets the verdict of an earlier change that preflight has compared.
"""

from __future__ import annotations

from collections.abc import Callable
from functools import partial

from .....module_utils._errors import FleetError, split_remedy
from .....module_utils._runtime.current import encode
from .....module_utils._verdict import ACCEPT_PARTIAL, objection
from ...._node import downgrade, outage, packages, restart
from ...._node.gates import fail_on
from ...._records import Facts
from ...._records.change import SnapshotPlan
from .. import arguments
from ..indexes import storage
from ..node import has_raft, version_mismatch
from ..scope import InfluxDB
from ..verification import snapshot_option
from . import data
from .service import observe_service, observe_service_later

RETRIED_REASONS = ("metastore-stale", "shards-unflushed")
"""The swap rolls back if the metadata changed after its backup, or if a b1 or bz1 shard has unflushed points.

The restart of the old version flushes them.
"""


def back_up_files(db: InfluxDB) -> None:
    """Copy the configuration, service files and meta directory, and decide which other backups are due."""
    fleet = db.fleet
    is_fresh = not db.node["resume"]  # an interrupted change keeps the backups that it has
    attempt_id = f"{fleet.run.id}-{db.attempt}" if is_fresh else None
    fleet.back_up_files(arguments.files_of_service(db.node), attempt_id)
    if is_fresh:
        server = db.query_server()  # in a large fleet, detection may have run hours ago
        if "version" in server:
            db.node = {**db.node, "server": server}

    is_raft = has_raft(fleet.plan_node["from"])
    runs_influxd_backup = is_fresh and _needs_influxd_backup(db.backup, is_raft)
    databases = []
    shards = []
    if runs_influxd_backup:
        databases = arguments.databases(db.node)
        shards = arguments.expected_shards(db.node)
    db.backup_plan = {
        "directory": fleet.backup_dir,
        "binary": db.binary,
        "container": encode(fleet.runtime.get("selection")),
        "metastore": is_fresh and is_raft,
        "data": runs_influxd_backup,
        "databases": databases,
        "shards": shards,
    }


def _needs_influxd_backup(kind: str, is_raft: bool) -> bool:
    if kind == "metadata":
        return not is_raft  # the backup of a Raft metastore has a task of its own
    return kind != "none-acknowledged"


def record_baseline(db: InfluxDB) -> None:
    """Record the service and the data for the verification, and report the backup."""
    fleet = db.fleet
    influxd_backup = db.variables["__influxdb_backup"]  # the result of a task of backup.yml, which may be skipped
    snapshot: SnapshotPlan | None
    if db.node["resume"]:
        snapshot = data.inspect_snapshots(db, fleet.backup_dir)["next"]
    else:
        _save_baselines(db)
        snapshot = db.data_check.get("snapshot")
    if not db.uses_snapshot:
        snapshot = {}
    fleet.record_backup(db.backup, influxd_backup.get("bytes", 0), influxd_backup.get("files", 0), snapshot=snapshot)
    fleet.phase_detail = f"{db.backup} backup verified, files copied: {len(fleet.copies['files'])}"


def _save_baselines(db: InfluxDB) -> None:
    directory = db.fleet.backup_dir
    if db.uses_snapshot:
        fingerprint = data.take_fingerprint(db)
        observe_service_later(db, "recorded", directory)
    else:  # the queries for all data would fill the request log, in which the service's clients are found
        observe_service(db, "recorded", directory)
        fingerprint = data.take_fingerprint(db)
    data.write_baseline(db, fingerprint)


def locate_metastore_backup(db: InfluxDB) -> None:
    """Set the metastore option of node_swap from the verified backup, if the old version has raft.db."""
    if has_raft(db.fleet.plan_node["from"]):
        directory = f"{db.fleet.backup_dir}/metastore"
        note = db.host.read_json(f"{directory}/verified.json")
        db.metastore = arguments.metastore(db.node, note, directory, db.binary)


def staged_config_file(db: InfluxDB) -> Facts:
    """Return the entry with which node_swap puts the staged configuration in place of the one that staging has read."""
    return {"src": db.staged_config, "dest": db.node["config_path"], "replaces": db.merge.get("sha256")}


def swap_options(db: InfluxDB) -> Facts:
    """Return the options of node_swap that an upgrade and its rollback share."""
    node = db.node
    old, new = db.fleet.plan_node["from"], db.fleet.plan_node["to"]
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
    """Swap to the new version, and decide whether the role repeats the backup and the swap."""
    fleet = db.fleet
    locate_metastore_backup(db)
    packages.swap_to_new(
        fleet,
        **swap_options(db),
        files=[staged_config_file(db)],
        keep_unit=db.node["keeps_unit"],
        shards=arguments.conversion(db.node, db.staged_converter) if db.convert_shards else None,
    )
    fleet.phase_detail = f"{fleet.plan_node['to']} serves, down for {outage.describe(fleet)}"
    db.retries = fleet.swap["reason"] in RETRIED_REASONS and db.attempt < db.metastore_attempts
    db.attempt += 1


def detected_server(db: InfluxDB) -> Facts:
    """Return the server's response during detection, or its error, as version_mismatch() expects them."""
    return db.node["server"] or {"msg": db.node["api"]["message"]}


def verify(db: InfluxDB) -> None:
    """Require the expected version. Compare the service and the data of a changed node. Also concludes a rollback."""
    fleet = db.fleet
    has_changed = fleet.plan_node["state"] == "upgrade"
    server = db.query_server() if has_changed else detected_server(db)
    expected_version = fleet.serving or fleet.plan_node["to"]  # a rollback sets serving
    fail_on(version_mismatch(server, expected_version))
    if has_changed:
        observe_service_later(db, "compared", fleet.backup_dir)
    verify_data(db)


def verify_data(db: InfluxDB, options_of_swap: Callable[[], Facts] | None = None) -> None:
    """Compare the data of a node that has changed, and set fleet_fingerprint. Fail on a difference or an unaccepted gap.

    options_of_swap replaces swap_options() for the reversal of a downgrade.
    """
    fleet = db.fleet
    if fleet.plan_node["state"] == "upgrade":
        comparison = restart.with_accepted_loss(fleet, data.compare(db, fleet.backup_dir))
        data.mark_verified(db, fleet.backup_dir, comparison)
        fleet.fingerprint = comparison
    else:
        data.save_earlier_verdict(db)
        fleet.fingerprint = db.unverified.get("comparison", {})
    detail = f"{fleet.plan_node['to']} responds"
    if sentence := fleet.fingerprint.get("sentence"):
        detail += f", {sentence}"
    fleet.phase_detail = detail
    if fleet.plan_node["state"] == "upgrade":
        if downgrade.can_reverse(fleet):
            _reverse_on_difference(db, options_of_swap or partial(swap_options, db))
        fail_on(objection(fleet.fingerprint))


def _reverse_on_difference(db: InfluxDB, options_of_swap: Callable[[], Facts]) -> None:
    """Return to the newer version and fail, if the data or the service differs. A gap is no reason for that."""
    fleet = db.fleet
    problems = []
    if fleet.fingerprint.get("differences"):
        problems.append(objection(fleet.fingerprint))
    if any(entry["id"] != ACCEPT_PARTIAL for entry in fleet.service.get("findings", ())):
        problems.append(fleet.service.get("objection") or "")
    failure = " ".join(split_remedy(problem)[0] for problem in problems if problem).rstrip(".")
    if not failure:
        return
    try:
        downgrade.reverse(fleet, **options_of_swap())
    except FleetError as error:
        fleet.out_of_service = True
        raise FleetError(f"{failure}. The new version failed too: {error.description}", remedy=error.remedy) from error
    observe_service(db, "compared", fleet.backup_dir)
    fleet.fingerprint = data.compare(db, fleet.backup_dir)
    data.mark_verified(db, fleet.backup_dir, fleet.fingerprint)
    problem = f"The downgrade failed its verification: {failure}. The new version serves again"
    raise FleetError(problem, remedy="remove the cause, and repeat the rollback")
