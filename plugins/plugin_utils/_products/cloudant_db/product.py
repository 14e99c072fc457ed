# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The record of the database nodes of Apache CouchDB and Cloudant Local."""

from __future__ import annotations

from collections.abc import Iterator

from ....module_utils._version_rules.couchdb import NOUVEAU, READS_BOTH
from ..._node.product import (
    FullBackup,
    Health,
    Installation,
    Product,
    Restarter,
    Routine,
    api_health,
    crosses,
    degraded_by,
    if_rolled_back,
    package_footprint,
    recorded_change,
    summary_of,
    swap_footprint,
)
from ..._node.readiness import PROBE_SECONDS
from ..._records import Facts
from ..._versions import release
from ..cloudant.local import installer_footprint
from . import configuration, full_backup
from .scope import CloudantDb
from .steps import detection, downgrade, maintenance, plain_restart, rejoin, remote, rollback, upgrade
from .steps.preflight import preflight

REMOVES_FORMATS = "Ends the settings of 00-dbfleet-rollback.ini, if it exists and no rollback needs it"
RESPELLS_HASHES = "Edits the prefix of the administrators' new password hashes in the ini files"


def footprint(facts: Facts) -> Iterator[str]:
    """List what a change does to the node besides installing the package."""
    if summary_of(facts).get("product") == "cloudant":
        yield "Sets maintenance mode until the node has caught up"
        yield from installer_footprint()
        return
    yield from package_footprint(facts)
    yield from _change_footprint(facts)
    reads_new_formats = crosses(facts, READS_BOTH.at)
    if reads_new_formats.before:
        yield REMOVES_FORMATS
    elif reads_new_formats.after:
        yield "Installs 00-dbfleet-rollback.ini, which keeps the formats that the old version reads"
        yield from if_rolled_back([RESPELLS_HASHES])


def rollback_footprint(facts: Facts) -> Iterator[str]:
    """List what a rollback does to the node besides installing the old package."""
    if summary_of(facts).get("product") == "cloudant":
        yield "Ends maintenance mode once the node has caught up"
        return
    yield from swap_footprint(facts)
    yield from _change_footprint(facts)
    if facts.get("fleet_is_downgrade"):
        yield Routine("Runs the old version from /usr/lib/dbfleet on a copy of the databases, on loopback")
    change = recorded_change(facts)
    if READS_BOTH.applies_to(release(change["target"])):
        yield REMOVES_FORMATS
    if READS_BOTH.is_crossed(release(change["source"]), release(change["target"])):
        yield RESPELLS_HASHES


def _change_footprint(facts: Facts) -> Iterator[str]:
    """List what a change of CouchDB does in either direction."""
    yield Routine(
        "Keeps your ini files and vm.args in place of the package's, without the lines that an earlier run left there"
    )
    yield from _maintenance_footprint(facts)
    if summary_of(facts).get("package_manager") == "dpkg":
        yield "Sets the debconf answer couchdb/mode to none during the installation"
    if summary_of(facts).get("package_manager") == "rpm" and crosses(facts, NOUVEAU.at).before:
        yield Routine("Runs the rpm's script that restarts couchdb-nouveau, if that service is active")


def restart_footprint(facts: Facts) -> Iterator[str]:
    if summary_of(facts).get("product") == "cloudant":
        yield "Sets maintenance mode with CAST until the node has caught up"
        return
    yield Routine("Starts a test server on loopback ports, on empty directories")
    yield from _maintenance_footprint(facts)


def _maintenance_footprint(facts: Facts) -> Iterator[str]:
    yield "Creates temporary databases named dbfleet_view_check_*, unless cloudant_db_check_views is false"
    node = facts.get("cloudant_db_node") or {}
    if len(node.get("nodes", ())) != 1:
        yield "Sets maintenance mode in the last ini file until the node has caught up"
        yield Routine("Starts internal replication with _sync_shards")
        yield "Copies _security objects that the node missed from its peers"


def health(node: Facts) -> Health:
    """Judge a running node for the playbook status: it must be in service, and connected to every member."""
    server = node["server"]
    if not server:
        return api_health(node)
    if server["up"]["code"] != 200:
        return degraded_by(f"/_up returns {server['up']['code']} {server['up']['status']}")
    members = set(server["membership"]["cluster_nodes"])
    connected = set(server["membership"]["all_nodes"])
    if disconnected := sorted(members - connected):
        return degraded_by(f"Not connected to {', '.join(disconnected)}")
    return Health("ok")


def ready_probe(db: CloudantDb) -> Facts:
    if db.fleet.node["product"] == "cloudant":  # its installer takes the place of the swap
        return {}
    return configuration.ready_probe(db.local_address, "", PROBE_SECONDS)


def can_stay_out(facts: Facts, _direction: str) -> bool:
    """Return whether the node enters maintenance mode. A single CouchDB does not, but is stopped if it fails."""
    node = facts["cloudant_db_node"]
    return node["product"] == "cloudant" or len(node["nodes"]) > 1 or bool(facts.get("fleet_failure"))


PRODUCT = Product(
    name="cloudant_db",
    scope=CloudantDb,
    steps=(
        detection.resolve_address,
        detection.inspect_installation,
        detection.read_vm_args,
        detection.detect,
        detection.predict_restart,
        preflight,
        upgrade.stage,
        upgrade.back_up,
        upgrade.prepare_upgrade,
        upgrade.install,
        upgrade.fail_upgrade,
        upgrade.summarize,
        upgrade.verify,
        maintenance.write_record,
        maintenance.prepare_restart,
        maintenance.disable_debconf,
        maintenance.restore_debconf,
        maintenance.enable_maintenance,
        maintenance.disable_maintenance,
        maintenance.continue_undrained,
        maintenance.await_drain,
        maintenance.await_rotation,
        maintenance.complete_baseline,
        maintenance.cancel_maintenance,
        maintenance.clear_state,
        maintenance.clear_records,
        rejoin.await_cluster,
        rejoin.compare_node,
        rejoin.catch_up,
        rejoin.read_checkpoints,
        rejoin.compare_checkpoints,
        rejoin.apply_missed_security,
        rejoin.compare_service,
        rejoin.verify_cluster,
        plain_restart.record_restart_baseline,
        plain_restart.prepare_plain_restart,
        plain_restart.fail_restart,
        downgrade.stage_downgrade,
        rollback.prepare_rollback,
        rollback.undo,
        rollback.record_failure,
        rollback.add_failure,
        rollback.report_failure,
        remote.find_stranded,
        remote.await_sync,
        remote.release_stranded,
        remote.report_recovery,
        remote.report_failed_recovery,
    ),
    footprint=footprint,
    carries_phase_start=True,
    rollback_footprint=rollback_footprint,
    restart_footprint=restart_footprint,
    restarter=Restarter(plain_restart.stop_for_hook, plain_restart.restart_server),
    can_stay_out=can_stay_out,
    start_needs=lambda db: db.start_needs,
    kept_paths=lambda db: db.kept_paths,
    ready_probe=ready_probe,
    login_variables={"username": "cloudant_db_admin_user", "password": "cloudant_db_admin_password"},
    installations=[
        Installation("couchdb", "couchdb", "beam.smp", "couchdb"),
        Installation("cloudant", "cloudant-dbnode", "beam.smp", "cloudant"),
    ],
    health=health,
    full_backup=FullBackup(full_backup.contents, full_backup.prove),
)
