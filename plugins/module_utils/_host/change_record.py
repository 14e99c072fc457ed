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
      moved     if the new version has its own copy of the data: old, new, time and buckets of conversion.json
    open      by role: what it needs to return the node to service, for as long as that is due

swap.json, the progress of the latest swap, is always applied on reading, so a write that failed here loses nothing.
The releases before 0.3.0 kept no record. Theirs is derived from the backups and the files in MARKERS.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import os

from .._errors import FleetError
from .._node_state import APPLIED, BEGUN, UNDONE
from .files import remove_file
from .paths import list_dir, os_path, path_text, status
from .store import make_dir, read_json, write_json

try:
    from typing import Any, Dict, List, Optional  # noqa: F401 (read by type comments)
except ImportError:  # Python 2.7 on the node has no typing
    pass

NAME = "change.json"
FORMAT = 1
PHASES = {"swapped": APPLIED, "restored": UNDONE}
MARKERS = {
    "cloudant_db": "maintenance.json",
    "cloudant_lb": "cloudant_lb_out.json",
    "influxdb_enterprise": "influxdb_enterprise_out.json",
    "influxdb_legacy": "influxdb_legacy.json",
}


def read(state_dir):
    # type: (str) -> Dict[str, Any]
    path = os.path.join(state_dir, NAME)
    record = read_json(path) or {"format": FORMAT, "changes": _from_backups(state_dir), "open": {}}
    if record.get("format") != FORMAT:
        raise FleetError("{0} has an unknown format".format(path_text(path)), remedy="update the collection")
    for role, name in MARKERS.items():
        if os.path.exists(os.path.join(state_dir, name)):
            record["open"].setdefault(role, read_json(os.path.join(state_dir, name)))
    _apply_swap(record["changes"], read_json(os.path.join(state_dir, "swap.json")))
    for change in record["changes"]:
        conversion = read_json(os.path.join(state_dir, "backup", change["id"], "conversion.json"))
        if "time" in conversion:
            change["moved"] = {key: conversion[key] for key in ("old", "new", "time", "buckets") if key in conversion}
    return record


def save(state_dir, record=None):
    # type: (str, Optional[Dict[str, Any]]) -> None
    """Without a record, preserve the current one before swap.json or a backup goes."""
    make_dir(state_dir)
    write_json(os.path.join(state_dir, NAME), record or read(state_dir), durable=True)
    for name in MARKERS.values():
        remove_file(os.path.join(state_dir, name))


def was_stopped(backup_dir):
    # type: (str) -> bool
    """Return whether the change of a backup has stopped the service. The record may still describe an earlier attempt."""
    if os.path.isdir(
        os.path.join(backup_dir, "swap", "keep")
    ):  # copied after the stop, also where no record is beside the backup
        return True
    parent, name = os.path.split(os.path.normpath(backup_dir))
    changes = read(os.path.dirname(parent))["changes"] if os.path.isdir(os.path.join(backup_dir, "swap")) else []
    return any(change["stopped"] for change in changes if change["id"] == name)


def _apply_swap(changes, swap):
    # type: (List[Dict[str, Any]], Dict[str, Any]) -> None
    if not swap.get("id"):
        return
    change = next((one for one in changes if one["id"] == swap["id"]), {"id": swap["id"], "stopped": False})
    if change.get("run", swap.get("run")) != swap.get("run"):
        change.pop("adopted", None)
        change["stopped"] = change["stopped"] and bool(swap.get("resumed") or swap.get("state") == "restored")
    has_stopped = any(step["name"].endswith("stop") and step["status"] == "ok" for step in swap.get("steps", ()))
    change.update(
        run=swap.get("run"), phase=PHASES.get(swap.get("outcome", ""), BEGUN), stopped=change["stopped"] or has_stopped
    )
    changes[:] = [one for one in changes if one is not change] + [change]


def _from_backups(state_dir):
    # type: (str) -> List[Dict[str, Any]]
    """Without the file started, a change was rolled back."""
    found = []
    for name in [one for one in list_dir(os.path.join(state_dir, "backup")) if "~" not in one]:
        swap = os.path.join(state_dir, "backup", name, "swap")
        entries = list_dir(swap)
        if "before.json" in entries:
            change = {
                "id": name,
                "phase": APPLIED if "started" in entries else UNDONE,
                "stopped": "keep" in entries or "served" in entries,
            }
            found.append((os.path.getmtime(swap), name, change))
    return [entry[2] for entry in sorted(found)]


def history(record):
    # type: (Dict[str, Any]) -> List[Dict[str, Any]]
    """Return the changes. moved also says whether the new copy exists, and whether the old one was written to."""
    changes = [dict(change) for change in record["changes"]]
    for change in changes:
        moved = change.pop("moved", None)
        if moved and change["phase"] == APPLIED:
            change["moved"] = {
                "old": moved["old"],
                "new": moved["new"],
                "has_new": has_new_copy(moved),
                "old_written": old_copy_was_written(moved),
                "buckets": ["/".join([key] + names) for key, names in sorted(moved.get("buckets", {}).items())],
            }
    return changes


def has_new_copy(moved):
    # type: (Dict[str, Any]) -> bool
    return all(os.path.exists(os_path(moved["new"][part])) for part in ("bolt", "data"))


def old_copy_was_written(moved):
    # type: (Dict[str, Any]) -> bool
    old = {part: os_path(path) for part, path in moved["old"].items()}
    paths = [
        os.path.join(top, name)
        for part in ("data", "wal")
        for top, _directories, names in os.walk(old[part])
        for name in names
    ]
    found = (status(path, True) for path in paths + [os.path.join(old["meta"], "meta.db")])
    return any(info and info.st_mtime > moved["time"] for info in found)
