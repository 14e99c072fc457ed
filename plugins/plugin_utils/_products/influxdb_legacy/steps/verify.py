# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Verifies the version, the data and the service, and removes the shards of 0.7.

The cluster's first node compares the data for all members, and each member fails if that comparison does. The
verification record (proved.json) is written only after the data and every member's service have passed. The shards of
0.7 are removed only on request, and only if the node has such a record of a migration.
"""

from __future__ import annotations

from .....module_utils._errors import FleetError
from .....module_utils._text import byte_size
from .....module_utils._verdict import ACCEPT_PARTIAL, objection
from ...._node.gates import fail_on, require_together
from ...._records.change import Verification
from ...._steps.modules import INFLUXDB_MIGRATED_SHARDS
from ..scope import InfluxLegacy
from ..verification import comparison, has_verified_migration, not_all_migrated, valid_records
from .server import fingerprint, observe_service, require_version


def verify_version(db: InfluxLegacy) -> None:
    """Require that the target version responds, that no shard of 0.7 is unmigrated, and that all members got here."""
    require_version(db, db.fleet.plan_node["to"])
    fail_on(not_all_migrated(db.node))
    if db.fleet.plan_node["state"] == "upgrade":
        require_together(db.fleet, "upgraded")


def compare_data(db: InfluxLegacy) -> None:
    """Compare the cluster's data with the baseline, on the first node."""
    # A difference fails only the next step, because the other members cannot read the facts of a failed one.
    if db.is_first:
        baseline = db.host.read_json(f"{db.fleet.backup_dir}/fingerprint.json")
        result = fingerprint(db, baseline=baseline)
        db.fleet.fingerprint = comparison(baseline, result)


def require_same_data(db: InfluxLegacy) -> None:
    """Adopt the first node's comparison, and fail if it is missing, differs, or is partial without acceptance."""
    fleet = db.fleet
    first_node = db.members[0]
    record: Verification = db.host.hostvars[first_node]["fleet_fingerprint"]
    fleet.fingerprint = record
    if db.is_first and record["differences"]:
        raise FleetError(f"{record['sentence']}: {'; '.join(record['differences'])}")
    if not record or record["differences"]:
        result = record.get("sentence", "none")
        raise FleetError(f"The data of the cluster is not verified. Result on {first_node}: {result}")
    fail_on(objection(record, fleet.accept))


def compare_service(db: InfluxLegacy) -> None:
    observe_service(db, "compared")
    db.fleet.steps += ["service compared"]


def record_verified(db: InfluxLegacy) -> None:
    """Store the verification record, and remove the upgrade marker."""
    fleet = db.fleet
    require_together(fleet, "service compared")
    db.host.write_json(f"{fleet.backup_dir}/proved.json", fleet.fingerprint)
    fleet.record_open("influxdb_legacy", {})


def read_records(db: InfluxLegacy) -> list[str]:
    """Return the paths of the verification records that are complete or accepted."""
    if not db.node["state"]["exists"] and not db.cleanup:
        return []
    backups = f"{db.fleet.state_dir}/backup"
    files = db.host.call("ansible.builtin.find", paths=backups, patterns="proved.json", recurse=True, depth=2)["files"]
    contents = [db.host.read(file["path"]) for file in files]
    return valid_records(contents, db.fleet.accept)


def clean_up(db: InfluxLegacy) -> None:
    """Remove or measure the shards of 0.7, and summarize the verification."""
    fleet = db.fleet
    details = [f"{fleet.plan_node['to']} responds"]
    if fleet.fingerprint.get("sentence"):
        details.append(fleet.fingerprint["sentence"])
    if db.node["server"]["storage"]["old_shards"]:
        details.append(_remove_or_measure(db))
    fleet.phase_detail = ", ".join(details)


def _remove_or_measure(db: InfluxLegacy) -> str:
    """Remove the shards of 0.7 if influxdb_legacy_cleanup is set, and return a text about their size."""
    if db.cleanup and not has_verified_migration(read_records(db)):
        raise FleetError(
            f"The old shards were not removed: {db.fleet.state_dir}/backup has no record of a complete verification of their migration",
            remedy="if the verification was partial, add verification-partial to fleet_accept. Otherwise compare the data with that"
            " of 0.7, and manually remove the shards in db/shard_db of the data directory that have a MIGRATED file",
            acceptable=[ACCEPT_PARTIAL],
        )
    result = db.host.call(
        INFLUXDB_MIGRATED_SHARDS,
        data_dir=db.node["settings"]["data_dir"],
        log_file=db.node["settings"]["log_file"],
        state="absent" if db.cleanup else "present",
    )
    size = byte_size(result.get("bytes", 0))
    if db.cleanup:
        return f"old shards removed, which freed {size}"
    return f"old shards can be removed (influxdb_legacy_cleanup), which frees {size}"
