# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Verifies the version, the data and the service, and removes the shards of 0.7."""

from __future__ import annotations

from ansible.module_utils.common.text.formatters import bytes_to_human

from .....module_utils._errors import FleetError
from .....module_utils._verdict import objection
from ...._node.gates import behind, fail_on, require_together
from ..scope import InfluxLegacy
from ..verification import comparison, has_verified_migration, not_all_migrated, valid_records
from .server import fingerprint, observe_service, require_version


def verify_version(db: InfluxLegacy) -> None:
    require_version(db, db.fleet.plan_node["to"])
    fail_on(not_all_migrated(db.node))
    if db.fleet.plan_node["state"] == "upgrade":
        require_together(db.fleet, "upgraded")


def compare_data(db: InfluxLegacy) -> None:
    """A difference fails the next step, because the other members cannot read the facts of a failed one."""
    if db.is_first:
        baseline = db.host.read_json(f"{db.fleet.backup_dir}/fingerprint.json")
        db.fleet.fingerprint = comparison(baseline, fingerprint(db, baseline=baseline))


def require_same_data(db: InfluxLegacy) -> None:
    fleet, first = db.fleet, db.members[0]
    fleet.fingerprint = record = db.host.hostvars[first]["fleet_fingerprint"]
    if db.is_first and record["differences"]:
        raise FleetError(f"{record['sentence']}: {'; '.join(record['differences'])}")
    if not record or record["differences"]:
        raise FleetError(
            f"The data of the cluster is not verified. Result on {first}: {record.get('sentence', 'none')}"
        )
    fail_on(objection(record, fleet.accept))


def compare_service(db: InfluxLegacy) -> None:
    observe_service(db, "compared")
    db.fleet.steps += ["service compared"]


def record_verified(db: InfluxLegacy) -> None:
    """Until enable_rollback, a failure must not roll back, which would discard acknowledged writes."""
    require_together(db.fleet, "service compared")
    db.fleet.safe_state = (
        db.fleet.safe_state or f"The node stays on {db.fleet.plan_node['to']}, and its data is verified."
    )
    db.host.write_json(f"{db.fleet.backup_dir}/proved.json", db.fleet.fingerprint)
    db.fleet.record_open("influxdb_legacy", {})


def read_records(db: InfluxLegacy) -> list[str]:
    """Return the paths of the verification records that are complete or accepted."""
    if not db.node["state"]["exists"] and not db.cleanup:
        return []
    backups = f"{db.fleet.state_dir}/backup"
    files = db.host.call("ansible.builtin.find", paths=backups, patterns="proved.json", recurse=True, depth=2)["files"]
    return valid_records([db.host.read(one["path"]) for one in files], db.fleet.accept)


def clean_up(db: InfluxLegacy) -> None:
    fleet = db.fleet
    old_shards = _remove_or_measure(db) if db.node["server"]["storage"]["old_shards"] else ""
    parts = [f"{fleet.plan_node['to']} responds", fleet.fingerprint.get("sentence"), old_shards]
    fleet.phase_detail = ", ".join(filter(None, parts))
    fleet.steps += ["cleaned up"]


def enable_rollback(db: InfluxLegacy) -> None:
    """A failed after_node hook rolls back the whole cluster, or no member."""
    if not behind(db.members, db.host.hostvars, "cleaned up"):
        db.fleet.safe_state = ""


def _remove_or_measure(db: InfluxLegacy) -> str:
    if db.cleanup and not has_verified_migration(read_records(db)):
        raise FleetError(
            f"The old shards were not removed: {db.fleet.state_dir}/backup has no record of a complete verification of their migration",
            remedy="if the verification was partial, add verification-partial to fleet_accept. Otherwise compare the data with that"
            " of 0.7, and remove the shards with the module influxdb_migrated_shards",
        )
    paths = {name: db.node["settings"][name] for name in ("data_dir", "log_file")}
    old = db.host.call("influxdb_migrated_shards", **paths, state="absent" if db.cleanup else "present")
    action = "removed, which freed" if db.cleanup else "can be removed (influxdb_legacy_cleanup), which frees"
    return f"old shards {action} {bytes_to_human(old.get('bytes', 0))}"
