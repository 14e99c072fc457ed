# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Decides whether the old version can still read the data, and so whether a rollback is possible.

There are two obstacles. Some versions convert the database files to a new disk format. And from 3.4 (READS_BOTH),
CouchDB can write checksums and password hashes that earlier versions cannot read, unless its settings turn that off.

The first shows in the versions, and in the disk formats that the node reports now, compared with those that were
recorded before the upgrade. A missing record is an error. The second is inferred from the ini files as they are now,
so a setting that was on only for a while is not seen. No database file is read.
"""

from __future__ import annotations

import re
from collections.abc import Sequence

from ....module_utils._couchdb.config.marked import FORMATS
from ....module_utils._evidence import not_checked, unknown
from ....module_utils._version_rules.couchdb import READS_BOTH, TABLE
from ..._node.checks import finding, some
from ..._records import Facts, Finding, Result
from ..._records.node import NodeState
from ..._versions import parse, release
from ..cloudant.copies import formats
from .configuration import setting
from .detection import SWAP_ID
from .health import of_cluster

RESTORE = "return to a full backup, with dbfleet.upgrade.restore if this collection took it"
REPLICATE_BACK = "replicate the data into a new cluster of the old version"
AS_THE_MANUAL_SHOWS = 'as "Downgrading CouchDB" in docs/rollback.md shows'
SHARD_NAME = re.compile(r"^shards/[^/]+/(?P<database>.+)\.\d+$")


def converts_data(former: str, target: str) -> bool:
    """Return whether the target converts the database files to a disk format that the former version cannot read."""
    return TABLE.is_crossed("new_disk_format", release(former), release(target))


def conversion_findings(former: str, target: str) -> list[Finding]:
    """Return a warning if the upgrade cannot be rolled back, because it converts the data."""
    if not converts_data(former, target):
        return []
    message = f"CouchDB {target} converts the data to a format that {former} cannot read. Once it has started, rollback is refused"
    remedy = "set fleet_backup_dir for a full backup first, or use cloudant_to_new_cluster"
    return [finding("format-one-way", "warning", message, remedy)]


def is_unreadable(former: str, target: str) -> bool:
    """Return whether the target can write files that the former version misreads, or False if a version is invalid.

    The former version silently shows such a database as empty, or as it was before the upgrade.
    """
    old = parse(former)
    new = parse(target)
    if old is None or new is None:
        return False
    return READS_BOTH.is_crossed(old.release, new.release)


def with_lost_passwords(state: NodeState, etc: str) -> NodeState:
    """Return a node's state, with advice on administrators' passwords if it was downgraded from 3.4 or later."""
    change = SWAP_ID.match(state["latest"])
    if state["name"] not in ("downgraded", "stranded") or not change:
        return state
    if not is_unreadable(state["installed"], change["target"]):
        return state
    # Before 3.4, CouchDB takes a later version's hash for a password, and replaces it with the hash of that text.
    # No installation undoes that.
    advice = (
        f"An administrator whose password was set under {change['target']} is locked out, until you write it in plain text to"
        f" [admins] in {etc}/local.ini or local.d, and restart the service"
    )
    return {**state, "message": f"{state['message']}. {advice}"}


def _missing_settings(files: Sequence[Facts], former: str, running: str) -> list[str]:
    """Return the settings without which the running version writes formats that the former one cannot read."""
    if not is_unreadable(former, running):
        return []
    return [f"{key} = false" for section, key in FORMATS if setting(files, section, key) != "false"]


def downgrade_setting_findings(files: Sequence[Facts], former: str, running: str) -> list[Finding]:
    """Return an error if the running version could write such formats between the checks and its stop."""
    missing = _missing_settings(files, former, running)
    if not missing:
        return []
    message = f"Without {' and '.join(missing)}, CouchDB {running} can go on writing what {former} cannot read"
    return [finding("downgrade-settings", "error", message, f"set that on every member, {AS_THE_MANUAL_SHOWS}")]


def unreadable_finding(files: Sequence[str], former: str) -> Finding:
    """Return the error for the shards and node-local databases that the former version would lose."""
    names = {SHARD_NAME.sub(r"\g<database>", name) for name in files}
    databases = sorted(names, key=lambda name: (name.startswith("_"), name))  # the message has only the first few
    message = (
        f"CouchDB {former} cannot read these databases, and could show them as empty or outdated: {some(databases)}"
    )
    remedy = f"set write_xxhash_checksums = false and compact them, {AS_THE_MANUAL_SHOWS}"
    return finding("downgrade-unreadable", "error", message, remedy, subjects=databases)


def written_format_findings(files: Sequence[Facts], former: str, running: str) -> list[Finding]:
    """Return an error if the ini files let the running version write formats that the former one cannot read."""
    missing = _missing_settings(files, former, running)
    if not missing:
        return []
    message = f"Without {' and '.join(missing)}, CouchDB {running} may have written what {former} cannot read"
    return [finding("data-format", "error", message, REPLICATE_BACK)]


def rollback_findings(files: Sequence[Facts], former: str, running: str) -> list[Finding]:
    """Return an error if the versions or the ini files rule out a rollback. This needs no running server."""
    if converts_data(former, running):
        message = f"CouchDB {running} has converted the data to a format that {former} cannot read"
        return [finding("data-format", "error", message, f"stay on {running}, or {RESTORE}")]
    return written_format_findings(files, former, running)


def record(cluster: Facts) -> Result:
    """Return the content of cluster.json: the members, and each database's _security and disk format."""
    databases = cluster.get("databases") or ()
    return {
        "names": list(cluster["names"]),
        "security": {database["name"]: database["security"] for database in databases},
        "formats": _database_formats(cluster),
    }


def _database_formats(cluster: Facts) -> Result:
    return {database["name"]: database["disk_format"] for database in cluster.get("databases") or ()}


def format_findings(recorded: Facts, current: Facts) -> list[Finding]:
    """Return an error if a database has a newer disk format than before the upgrade, or if none was recorded.

    recorded is cluster.json; current is a result of cloudant_copies_info or cloudant_cluster_info.
    A database created since is compared with the newest format recorded.
    """
    if "databases" not in current and "copies" not in current:  # the query failed
        return of_cluster(current)
    recorded_formats = recorded.get("formats") or {}
    old_formats = {database: number for database, number in recorded_formats.items() if number}
    if not old_formats:
        message = "The disk formats were not recorded before the upgrade"
        return [finding("data-format", "error", message, REPLICATE_BACK)]
    newest_recorded = max(old_formats.values())
    new_formats = formats(current) if "copies" in current else _database_formats(current)
    converted = []
    for database, number in sorted(new_formats.items()):
        if number and number > old_formats.get(database, newest_recorded):
            converted.append(database)
    if not converted:
        return []
    new_format = new_formats[converted[0]]
    old_format = old_formats.get(converted[0], newest_recorded)
    message = f"{some(converted)} has files of format {new_format}, which the old version did not write ({old_format})"
    return [finding("data-format", "error", message, REPLICATE_BACK)]


def are_reported(shards: Facts) -> bool:
    """Return whether a result of cloudant_copies_info has shards, and the disk format of each."""
    replicas = shards.get("copies", {}).get("shards")
    if not replicas:
        return False
    return all(replica.get("disk_format") for replica in replicas.values())


def format_gaps(shards: Facts, former: str, running: str) -> list[Finding]:
    """Return a finding if the node does not report its disk formats. Across a known conversion, it is a blocker."""
    if are_reported(shards):
        return []
    question = f"whether CouchDB {former} can read the database files"
    cause = "the node does not report the disk format of each shard"
    if not converts_data(former, running):
        return [not_checked(question, cause)]
    remedy = f"{RESTORE}; or add data-format-unchecked to fleet_accept if the node holds no data"
    return [unknown("data-format-unchecked", question, cause, remedy, subjects=[])]
