# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The record of a node's changes: change.json in the state directory. A cleanup keeps it.

    changes   one entry for each change, the most recently active last
      id        PATH-FROM-TO
      phase     begun, applied or undone
      run       that of its latest swap
      stopped   the swap has stopped the service
      adopted   a version that was installed from outside afterwards, and that a later run had as its target
      is_downgrade  the upgrade was made from outside, and a run has begun to undo it (downgrade_record.py)
      moved     if the new version has its own copy of the data: old, new, time and buckets of conversion.json
    open      by role: what it needs to return the node to service, for as long as that is due

The progress of each product's latest swap (latest.py) is always applied on reading, so a failed write here loses nothing.
The releases before 0.3.0 kept no record. Theirs is derived from the backups and the files in MARKERS.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import os

from .. import _annotations as t  # noqa: F401
from .. import _product_names
from .._errors import FleetError
from .._node_state import APPLIED, BEGUN, UNDONE
from . import downgrade_record, latest, restart_record
from .files import remove_file
from .paths import list_dir, os_path, path_text, status
from .store import make_dir, read_json, write_json

NAME = "change.json"
FORMAT = 1
NEVER_RAN = "never-ran"
"""In a swap's backup: the upgrade was rolled back before the new version had started."""
PHASES = {"swapped": APPLIED, "restored": UNDONE}
"""By the outcome of a swap. Any other outcome leaves the change in the phase BEGUN."""
CONVERSION = "conversion.json"
"""In the backup directory of a conversion to InfluxDB 2."""
MOVED_KEYS = ("old", "new", "time", "buckets")
MARKERS = {
    "cloudant_db": "maintenance.json",
    "cloudant_lb": "cloudant_lb_out.json",
    "influxdb_enterprise": "influxdb_enterprise_out.json",
    "influxdb_legacy": "influxdb_legacy.json",
}
"""By role: the file in which the releases before 0.3.0 kept its entry of open."""


def read(state_dir):
    # type: (str) -> dict[str, t.Any]
    """Return the record, brought up to date with MARKERS, swap.json and the conversions.

    A missing or damaged file is derived from the backups. Raises FleetError for another format.
    """
    path = os.path.join(state_dir, NAME)
    record = read_json(path)
    if not record:
        record = {"format": FORMAT, "changes": _changes_from_backups(state_dir), "open": {}}
    if record.get("format") != FORMAT:
        raise FleetError("{0} has an unknown format".format(path_text(path)), remedy="update the collection")
    for role, name in MARKERS.items():
        marker = os.path.join(state_dir, name)
        if os.path.exists(marker):
            record["open"].setdefault(role, read_json(marker))
    for swap_path in _swap_paths(state_dir):
        _apply_swap(record["changes"], read_json(swap_path))
    for change in record["changes"]:
        backup_dir = os.path.join(state_dir, "backup", change["id"])
        if downgrade_record.version_of(backup_dir):
            change["is_downgrade"] = True
        elif os.path.isdir(os.path.join(backup_dir, "swap")):  # an upgrade of ours has the same id now
            change.pop("is_downgrade", None)
        conversion = read_json(os.path.join(backup_dir, CONVERSION))
        if "time" in conversion:
            change["moved"] = {key: conversion[key] for key in MOVED_KEYS if key in conversion}
    return record


def _swap_paths(state_dir):
    # type: (str) -> list[str]
    """Return the files of the products' latest swaps, that of the host last."""
    last = latest.swap(state_dir, "").path()
    paths = [latest.swap(state_dir, product).path() for product in _product_names.ALL]
    return [path for path in paths if path != last] + [last]


def save(state_dir, record=None):
    # type: (str, t.Optional[dict[str, t.Any]]) -> None
    """Write the record, and remove the MARKERS that it replaces.

    Without a record, write the result of read(). That preserves it before swap.json or a backup goes.
    """
    make_dir(state_dir)
    write_json(os.path.join(state_dir, NAME), record or read(state_dir), durable=True)
    for name in MARKERS.values():
        remove_file(os.path.join(state_dir, name))


def was_stopped(backup_dir):
    # type: (str) -> bool
    """Return whether the change of a backup has stopped the service."""
    if restart_record.has_stopped(backup_dir):
        return True
    swap_dir = os.path.join(backup_dir, "swap")
    # keep/ is copied after the stop, also where no record is beside the backup.
    if os.path.isdir(os.path.join(swap_dir, "keep")):
        return True
    # No swap has used this backup, so the record can only describe an earlier attempt.
    if not os.path.isdir(swap_dir):
        return False
    backups_dir, change_id = os.path.split(os.path.normpath(backup_dir))
    changes = read(os.path.dirname(backups_dir))["changes"]
    return any(change["stopped"] for change in changes if change["id"] == change_id)


def has_new_version_never_run(backup_dir):
    # type: (str) -> bool
    """Return whether the change of a backup is known to have restarted only the old version."""
    return os.path.exists(os.path.join(backup_dir, "swap", NEVER_RAN))


def _apply_swap(changes, swap):
    # type: (list[dict[str, t.Any]], dict[str, t.Any]) -> None
    """Update or add the entry of the change that a swap belongs to, and move it to the end of changes."""
    if not swap.get("id"):
        return
    change = _take_change(changes, swap["id"])
    is_from_another_run = "run" in change and change["run"] != swap.get("run")
    if is_from_another_run:
        change.pop("adopted", None)
        # The earlier stop still counts for a swap that resumes the change or rolls it back.
        is_same_attempt = swap.get("resumed") or swap.get("state") == "restored"
        if not is_same_attempt:
            change["stopped"] = False
    has_stopped = any(step["name"].endswith("stop") and step["status"] == "ok" for step in swap.get("steps", ()))
    change["run"] = swap.get("run")
    change["phase"] = PHASES.get(swap.get("outcome", ""), BEGUN)
    change["stopped"] = change["stopped"] or has_stopped
    changes.append(change)


def _take_change(changes, change_id):
    # type: (list[dict[str, t.Any]], str) -> dict[str, t.Any]
    """Remove the entry of a change from the list and return it, or return a new entry."""
    for position, change in enumerate(changes):
        if change["id"] == change_id:
            return changes.pop(position)
    return {"id": change_id, "stopped": False}


def _changes_from_backups(state_dir):
    # type: (str) -> list[dict[str, t.Any]]
    """Return the changes whose swaps have begun according to the backups, the most recently active last."""
    changes = []  # type: list[dict[str, t.Any]]
    last_active = {}
    for name in list_dir(os.path.join(state_dir, "backup")):
        if "~" in name:  # an earlier attempt
            continue
        swap_dir = os.path.join(state_dir, "backup", name, "swap")
        entries = list_dir(swap_dir)
        if "before.json" not in entries:
            continue
        # Without the file started, a change was rolled back.
        phase = APPLIED if "started" in entries else UNDONE
        changes.append({"id": name, "phase": phase, "stopped": "keep" in entries or "served" in entries})
        last_active[name] = os.path.getmtime(swap_dir)
    return sorted(changes, key=lambda change: (last_active[change["id"]], change["id"]))


def history(record):
    # type: (dict[str, t.Any]) -> list[dict[str, t.Any]]
    """Return copies of the changes. Only an applied one has moved, in the form that _describe_move() gives it."""
    changes = [dict(change) for change in record["changes"]]
    for change in changes:
        moved = change.pop("moved", None)
        if moved and change["phase"] == APPLIED:
            change["moved"] = _describe_move(moved)
    return changes


def _describe_move(moved):
    # type: (dict[str, t.Any]) -> dict[str, t.Any]
    """Return the paths of both copies of the data, their present state, and each bucket as ID/DATABASE/POLICY."""
    buckets = sorted(moved.get("buckets", {}).items())
    return {
        "old": moved["old"],
        "new": moved["new"],
        "has_new": has_new_copy(moved),
        "old_written": old_copy_was_written(moved),
        "buckets": ["/".join([bucket_id] + names) for bucket_id, names in buckets],
    }


def has_new_copy(moved):
    # type: (dict[str, t.Any]) -> bool
    """Return whether the bolt file and the data directory of InfluxDB 2 are where a conversion put them."""
    return all(os.path.exists(os_path(moved["new"][part])) for part in ("bolt", "data"))


def old_copy_was_written(moved):
    # type: (dict[str, t.Any]) -> bool
    """Return whether a data file, a WAL file or meta.db of InfluxDB 1.x was modified after a conversion stopped it."""
    old = {part: os_path(path) for part, path in moved["old"].items()}
    paths = []  # type: list[str]
    for part in ("data", "wal"):
        for parent, _directories, names in os.walk(old[part]):
            paths += [os.path.join(parent, name) for name in names]
    paths.append(os.path.join(old["meta"], "meta.db"))
    for path in paths:
        info = status(path, follow=True)
        if info and info.st_mtime > moved["time"]:
            return True
    return False
