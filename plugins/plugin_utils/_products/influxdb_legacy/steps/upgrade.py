# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Changes the version of all members, creates the shard spaces, and admits clients.

A cluster cannot run mixed versions, so its members wait for each other through fleet_steps. A step sees what the other
members have added there only if they did so in an earlier task.

A migration from 0.7 keeps clients out with a temporary configuration. 0.7 restarts with it to apply its WAL, which 0.8
never would. 0.8 starts with it, because no write may arrive before the shard spaces exist. Once clients are admitted,
there is no automatic rollback, which would discard their writes. The old shards are migrated after that.
Within 0.8, each member admits clients as it starts, so the first one ends the automatic rollback of all.
"""

from __future__ import annotations

from .....module_utils._errors import FleetError
from .....module_utils._text import plural
from ...._node import outage, packages
from ...._node.changes import open_entry
from ...._node.gates import behind, require_swapped, require_together
from ...._steps.modules import NODE_HOLD
from ..node import backup_paths, ready, swap_due
from ..scope import InfluxLegacy
from ..spaces import Space, in_order_of_creation, planned_spaces, space_differences
from . import server


def begin(db: InfluxLegacy) -> None:
    """Mark the change as unfinished, enable its rollback, and set the conditions of the following tasks."""
    fleet = db.fleet
    require_together(fleet, "backed up")
    require_together(fleet, "package manager idle")
    server.read_addresses(db)
    note_earlier_outage(db)
    fleet.swap = {"outcome": "begun", "downtime": 0.0, "steps": [], "notes": [], "error": ""}

    if _has_served_earlier(db):
        _keep_writes(db)

    is_swap_due = swap_due(db.node, fleet.plan_node)
    is_running = db.node["service"]["active"]
    applies_wal = db.migrates and all(node["may_have_served"] for node in db.member_nodes)
    db.procedure = {
        "members": db.members,
        "migrates": db.migrates,
        "applies_wal": applies_wal,
        "stops": db.is_cluster and is_swap_due,
    }
    runs_old_version = is_running and db.node["may_have_served"]
    if db.migrates and runs_old_version and not applies_wal:
        raise FleetError(
            "0.7 was started again after another member's swap, and 0.8 would not apply the writes in its WAL"
        )

    # The swap counts its own downtime. If the WAL is applied, turn_clients_away() begins the outage.
    is_down_beyond_swap = db.is_cluster or db.migrates
    if is_swap_due and is_down_beyond_swap and not applies_wal:
        outage.begin(fleet)
    server.write_marker(db)
    # The others swap beside a member that runs the new version. One that is down may be part of an unfinished rollback.
    if not is_swap_due and is_running:
        fleet.steps += ["stopped"]


def _has_served_earlier(db: InfluxLegacy) -> bool:
    """Return whether the new version has admitted clients in an earlier run."""
    planned = db.fleet.plan_node
    if db.migrates:
        return not swap_due(db.node, planned) and not db.is_closed
    return not all(swap_due(node, planned) for node in db.member_nodes)


def note_earlier_outage(db: InfluxLegacy) -> None:
    """Begin an outage if the run found the node down, or closed to clients."""
    if not db.is_closed and db.node["service"]["active"]:
        return
    marker = open_entry(db.node, "influxdb_legacy")
    # Otherwise another version may have served since that outage, as it does during the migration.
    if db.is_closed or marker.get("out_version") == db.node["installed"]:
        outage.resume(db.fleet, marker.get("out_since"))
    outage.begin(db.fleet, is_exact=False)


def precopy(db: InfluxLegacy) -> None:
    """Copy a single server's unchanging files while it still serves clients."""
    fleet = db.fleet
    if not db.is_cluster and db.is_first_attempt:
        packages.call_swap(
            fleet,
            state="prepared",
            service=db.service,
            keep=backup_paths(db.node, fleet.plan_node["path"], db.backup),
            ready=ready(db.own_address, version="", timeout=0, ca_path=""),
        )


def turn_clients_away(db: InfluxLegacy) -> None:
    """Place the temporary configuration, which takes effect with the restart in the next task."""
    server.place_config(db, db.staged_config)
    if db.is_cluster:  # an interrupted run may have stopped this member
        db.host.call(NODE_HOLD, state="released", state_dir=db.fleet.state_dir)
        db.host.call("ansible.builtin.service", name=db.service, state="started")
    outage.begin(db.fleet)
    server.write_marker(db)


def record_wal_applied(db: InfluxLegacy) -> None:
    db.fleet.steps += ["WAL applied"]


def swap(db: InfluxLegacy) -> None:
    """Change the version, unless an earlier run has done so.

    A failure is left to require_new_version(), because the other members cannot see the facts of a failed task.
    """
    fleet = db.fleet
    if swap_due(db.node, fleet.plan_node):
        _swap(db)
        if fleet.swap["outcome"] not in ("swapped", "unchanged"):
            return
    fleet.steps += ["changed"]


def require_new_version(db: InfluxLegacy) -> None:
    if "changed" not in db.fleet.steps:
        require_swapped(db.fleet.swap)


def _swap(db: InfluxLegacy) -> None:
    fleet = db.fleet
    if db.is_cluster:
        require_together(fleet, "stopped")
    if db.migrates:  # the new version starts with the temporary configuration
        new_address = {**db.address, "port": db.quiet_port}
        files = [{"src": db.staged_config, "dest": db.config_path, "replaces": _expected_config_checksum(db)}]
        preserve = []
    else:
        new_address = db.own_address
        files = []
        preserve = [db.config_path]
    # A member must not roll back alone. Within 0.8, a version that fails after its start may have acknowledged writes.
    rollback = "manual"
    if db.migrates and not db.is_cluster:
        rollback = fleet.rollback
    fleet.swap = packages.swap_to_new(
        fleet,
        **db.swap_options(new_address),
        files=files,
        preserve=preserve,
        keep=backup_paths(db.node, fleet.plan_node["path"], db.backup),
        put_back="always",
        serving=not db.is_cluster and not db.migrates,
        rollback=rollback,
    )
    # After a migration, the server returns from its temporary port.
    fleet.health_options = {"service": db.service, "ready": db.swap_options(db.own_address)["ready"]}


def _expected_config_checksum(db: InfluxLegacy) -> str:
    """Return the checksum that the configuration must have when the swap replaces it, or "" if any will do."""
    if db.is_closed:
        return ""
    # The backup's copy comes back later, so it must be the current file.
    for file in db.fleet.copies["files"]:
        if file["path"] == db.config_path:
            return file["sha256"]
    return ""


def _spaces(db: InfluxLegacy) -> dict[str, list[Space]]:
    metadata = db.node["server"]["metadata"]
    return planned_spaces(metadata["databases"], db.shard_spaces, db.node["settings"], metadata["servers"])


def plan_spaces(db: InfluxLegacy) -> None:
    """List the shard spaces to create: on the first node, and only if no earlier run has admitted clients."""
    db.address = server.read_address(db, db.config_path)
    if db.is_closed and db.is_first:
        server.require_version(db, db.fleet.plan_node["to"])
        db.spaces_to_create = in_order_of_creation(_spaces(db))


def verify_spaces(db: InfluxLegacy) -> None:
    """Require, on the node that created them, that the server has the planned spaces in the planned order."""
    if db.is_closed and db.is_first:
        shown = db.host.call("influxdb_shard_space_info", **db.connection)["spaces"]
        if differences := space_differences(_spaces(db), shown):
            raise FleetError(f"{'; '.join(differences)}. No point was migrated")
    db.fleet.steps += ["shard spaces"]


def disable_rollback(db: InfluxLegacy) -> None:
    """End the automatic rollback of a migration, before it admits clients."""
    require_together(db.fleet, "shard spaces")
    _keep_writes(db)


def disable_rollback_if_served(db: InfluxLegacy) -> None:
    """End the automatic rollback within 0.8 if any member has served. This also runs after a failed swap."""
    hostvars = db.host.hostvars
    has_any_changed = len(behind(db.members, hostvars, "changed")) < len(db.members)
    swaps = [hostvars[name].get("fleet_swap", {}) for name in db.members]
    if has_any_changed or any(swap.get("served_by_new") for swap in swaps):
        _keep_writes(db)


def _keep_writes(db: InfluxLegacy) -> None:
    """Disable the automatic rollback, which would discard the writes that the new version acknowledges."""
    sentences = [f"There is no automatic rollback, because {db.fleet.plan_node['to']} may have acknowledged writes."]
    if db.migrates and not db.cleanup:
        sentences.append("The 0.7 data is still in the old shards, so nothing is lost.")
    sentences.append(
        "Fix the cause and run again to resume, or run dbfleet.upgrade.rollback, which discards the writes since the upgrade."
    )
    db.fleet.safe_state = " ".join(sentences)


def admit_clients(db: InfluxLegacy) -> None:
    """Restore the server's own configuration, and request a restart unless the server responds at that address."""
    if db.is_closed:
        server.restore_config(db)
    info = server.query_server(db)
    db.restarts = "version" not in info


def record_downtime(db: InfluxLegacy) -> None:
    """End the outage, and list the databases that the migration must find."""
    outage.end(db.fleet)
    if db.migrates:
        baseline = db.host.read_json(f"{db.fleet.backup_dir}/fingerprint.json")
        db.old_databases = baseline["metadata"]["databases"]


def record_upgraded(db: InfluxLegacy) -> None:
    fleet = db.fleet
    fleet.phase_detail = f"{fleet.plan_node['to']} serves, down for {outage.describe(fleet)}"
    if db.migrates:
        shards = db.variables["__influxdb_legacy_migration"]["progress"]["shards_done"]
        fleet.phase_detail += f", {plural(shards, 'shard')} migrated"
    fleet.steps += ["upgraded"]
