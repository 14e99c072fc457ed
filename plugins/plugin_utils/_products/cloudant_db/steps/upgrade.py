# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Stages, backs up, upgrades and verifies a database node."""

from __future__ import annotations

from .....module_utils._errors import FleetError
from .....module_utils._runtime.layout import is_below
from ...._node import live_process, outage
from ...._node.gates import fail_on, require_no_blockers, require_swapped
from ...._records import Result
from ...._steps.errors import reason
from ...cloudant.local import traffic_findings
from ..formats import record
from ..health import not_serving, of_cluster, own_name
from ..scope import CloudantDb
from ..verification import verified_summary
from .couchdb import is_unusable, prepare_swap
from .flavours import FLAVOURS
from .maintenance import record_outage


def stage(db: CloudantDb) -> None:
    FLAVOURS[db.flavour].stage(db)


def back_up(db: CloudantDb) -> None:
    """Require a healthy cluster, and back up the node's files and the cluster's state. The data is not copied."""
    fleet = db.fleet
    is_resumed = bool(db.node["resume"])
    db.host.flush()  # the start of the phase may wait for the package manager
    cluster = require_healthy_cluster(db)
    if not db.is_couchdb and not is_resumed:
        require_no_blockers(fleet, traffic_findings(db.balancer_pages, db.query_balancers(), is_off=True))

    mounted = [mount["source"] for mount in fleet.layout.mounts if is_below(mount["target"], db.server_etc_dir)]
    paths = [db.etc_dir, *mounted, *db.node["service"]["unit_files"]]
    # A resumed change keeps the copies and the record from before its interruption.
    fleet.back_up_files_later(paths, attempt=None if is_resumed else fleet.run.id)
    record_cluster(db, cluster)
    db.host.flush()
    fleet.record_backup("configuration")
    fleet.phase_detail = f"files copied: {fleet.backup['files']}; members, _security and disk formats recorded"


def require_healthy_cluster(db: CloudantDb) -> Result:
    """Repeat the checks of preflight, which in a large fleet may have run hours ago. Return the cluster's state."""
    cluster = db.query_cluster(security=True)
    require_no_blockers(db.fleet, of_cluster(cluster, excused=own_name(db.node)))
    return cluster


def record_cluster(db: CloudantDb, cluster: Result) -> None:
    if db.node["resume"]:
        db.record = {}
    else:
        db.record = record(cluster)
        db.host.write_json(f"{db.fleet.backup_dir}/cluster.json", db.record)


def load_state(db: CloudantDb) -> None:
    """Read the cluster's state from before the upgrade, CouchDB's configuration, and whether its swap has begun."""
    db.record = db.host.read_json(f"{db.fleet.backup_dir}/cluster.json")
    if db.is_couchdb:
        db.read_config()
    if db.is_couchdb or db.fleet.direction == "restart":
        db.swap_begun = db.host.exists(f"{db.fleet.backup_dir}/swap/before.json")


def prepare_upgrade(db: CloudantDb) -> None:
    db.upgrading = True
    db.fleet.expects_restart = False  # the baseline is part of this phase
    db.next_version = db.fleet.plan_node["to"]
    load_state(db)
    if db.is_couchdb:
        prepare_swap(db)
        db.fleet.swap = {"outcome": "begun"}  # enables the automatic rollback


def install(db: CloudantDb) -> None:
    live_process.expect_restart(db.fleet)
    FLAVOURS[db.flavour].install(db)
    require_swapped(db.fleet.swap)


def fail_upgrade(db: CloudantDb) -> None:
    """Decide whether a rollback follows, and fail with the failed task's reason."""
    fleet = db.fleet
    if fleet.safe_state and db.is_couchdb and fleet.rollback == "auto" and is_unusable(db):
        fleet.safe_state = ""  # lets the engine roll back
    if fleet.safe_state:  # no rollback follows
        record_outage(db)
    raise FleetError(reason(db.variables["ansible_failed_result"]))


def summarize(db: CloudantDb) -> None:
    """End a successful upgrade phase, and describe it for the report."""
    fleet = db.fleet
    verified = verified_summary(fleet.fingerprint["after"])
    fleet.safe_state = ""
    fleet.phase_detail = f"{fleet.plan_node['to']} serves; {verified}; out of service for {outage.describe(fleet)}"


def verify(db: CloudantDb) -> None:
    """Require that the node is in service with the target version."""
    version = db.fleet.plan_node["to"]
    fail_on(not_serving(db.query_node(), version))
    db.fleet.phase_detail = f"{version} serves, and the cluster is healthy"
