# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Lists what changes left in the state directory and beside the data directories."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

# pylint: disable=unknown-option-value,use-yield-from  # Python 2.7 has no yield from, and older pylint lacks the rule

import os
import re

from .._host import procfs
from .._host.change_record import has_new_copy, old_copy_was_written
from .._host.copies import CLEANED
from .._host.paths import list_dir, os_path
from .._host.store import read_json
from .._influxdb.conversion import conversion
from .._influxdb.join.directories import SAVED
from .._influxdb.snapshot.placement import SNAPSHOTS_SUFFIX
from .._influxdb.storage.shard_conversion import KEPT, Conversion
from .._influxdb.trial.workspace import Workspace

try:
    from typing import Iterator, List, Optional, Set  # noqa: F401 (read by type comments)
except ImportError:  # Python 2.7 on the node has no typing
    pass

NEWER_DATA = "newer-data"

_CHANGE = re.compile(r"(?:(?:influxdb|couchdb|cloudant|haproxy)\w*-\d[^-~]*|revive)-\d[^-~]*(?:~.+)?$")
MOVED_BY_ROLLBACK = re.compile(r"\.dbfleet-(?:newer|aside)-\d+$")
_DERIVED = re.compile(r"(?:index|fields\.idx.*?)(?:-\d+)?$")
_SERIES = re.compile(r"_series(?:-\d+)?$")


class Item(object):
    """One line of the listing. parts are the entries at or below path that belong to it; kept says why it must stay."""

    def __init__(self, kind, path, parts=None, kept=""):
        # type: (str, str, Optional[List[str]], str) -> None
        self.kind = kind
        self.path = path
        self.parts = [path] if parts is None else parts
        self.kept = kept


def children(path):
    # type: (str) -> List[str]
    """Return the entries of a directory; none for a file or a symbolic link."""
    return [os.path.join(path, name) for name in list_dir(path)] if _is_directory(path) else []


def walk(path):
    # type: (str) -> Iterator[str]
    """Yield path and everything below it, without following symbolic links."""
    yield path
    for child in children(path):
        for entry in walk(child):
            yield entry


def backups(state_dir):
    # type: (str) -> List[str]
    """Return the backup directories that the collection created."""
    entries = children(os.path.realpath(os.path.join(state_dir, "backup")))
    return [path for path in entries if _CHANGE.match(os.path.basename(path)) and _is_directory(path)]


def service_directories(backup):
    # type: (str) -> Set[str]
    """Return the live directories of the service, as a change recorded them."""
    found = []  # type: List[str]
    for swap in _named(backup, r"swap(\.\d+)?$"):
        before = read_json(os.path.join(swap, "before.json"))
        found += [
            entry["path"] for entry in before.get("keep", []) + before.get("folders", []) if entry.get("below", True)
        ]
    for snapshot in children(os.path.join(backup, "snapshots")):
        found += read_json(os.path.join(snapshot, "manifest.json")).get("dirs", {}).values()
        parent = os.path.dirname(os.path.realpath(os.path.join(snapshot, "data")))
        if parent.endswith(SNAPSHOTS_SUFFIX):
            found.append(parent[: -len(SNAPSHOTS_SUFFIX)])
    found += [one["path"] for one in read_json(os.path.join(backup, "join.json")).get("directories", {}).values()]
    found += read_json(os.path.join(backup, conversion.RECORD)).get("new", {}).values()
    return {os_path(path) for path in found}


def converted_items(state_dir):
    # type: (str) -> List[Item]
    """Return the data and metadata of InfluxDB 1.x that 2.x has replaced. A mount point stays, and so do other files beside meta.db."""
    items = []
    for record in [
        read_json(os.path.join(backup, conversion.RECORD)) for backup in backups(state_dir) if "~" not in backup
    ]:
        if record.get("phase") == conversion.CONVERTED:
            kept = "1.x has written to it since the upgrade to 2.x" if old_copy_was_written(record) else ""
            kept = kept or (
                "" if has_new_copy(record) else "the files of 2.x are no longer where the conversion put them"
            )
            for part, path in sorted((part, os.path.realpath(os_path(path))) for part, path in record["old"].items()):
                own = [
                    one
                    for one in children(path)
                    if os.path.basename(one) == "meta.db" or (part != "meta" and _is_database(one))
                ]
                items += (
                    [Item("backup", one, kept=kept) for one in own]
                    if path in procfs.mounts()
                    else [Item("backup", path, own, kept)]
                )
    return items


def _is_database(path):
    # type: (str) -> bool
    return os.path.isdir(path) and os.path.basename(path) != "lost+found"


def find(state_dir, directories):
    # type: (str, List[str]) -> List[Item]
    """Return all items; directories are the live directories of the service."""
    stage = os.path.realpath(os.path.join(state_dir, "stage"))
    # First, because only the backup says what they are.
    items = converted_items(state_dir)
    items += [item for backup in backups(state_dir) for item in _in_backup(backup)]
    items.append(Item("staged", stage, children(stage)))
    trial = Workspace(state_dir).path
    items.append(Item("snapshot", trial, children(trial)))
    items += [item for directory in directories for item in _beside(directory)]
    return [item for item in items if item.parts]


def _in_backup(backup):
    # type: (str) -> List[Item]
    snapshots = os.path.join(backup, "snapshots")
    swaps = _named(backup, r"swap(\.\d+)?$")
    newer = [path for swap in swaps for path in _named(swap, r"aside-\d+$")]
    others = [snapshots, os.path.join(backup, CLEANED)] + swaps + newer
    if re.match(r"influxdb_legacy-[^~]+$", os.path.basename(backup)):
        # Migration state: it permits the removal of the 0.7 shards and the next upgrade.
        others.append(os.path.join(backup, "proved.json"))
    parts = [path for directory in [backup] + swaps for path in children(directory) if path not in others]
    return [Item("backup", backup, parts), Item("snapshot", snapshots, children(snapshots))] + [
        Item(NEWER_DATA, path) for path in newer
    ]


def _beside(directory):
    # type: (str) -> Iterator[Item]
    for path in children(os.path.dirname(directory)):
        suffix = path[len(directory) :] if path.startswith(directory) and _is_directory(path) else ""
        if suffix == SNAPSHOTS_SUFFIX:
            yield Item("snapshot", path)
        elif suffix == SAVED:
            yield Item("backup", path)
        elif suffix == KEPT:
            shards = Conversion({"data_dir": directory, "wal_dir": directory, "program": None}, lambda *_: None)
            yield Item(
                "converted-shards", path, kept="the shard conversion is not verified" if shards.is_unverified() else ""
            )
        elif MOVED_BY_ROLLBACK.match(suffix):
            yield Item(NEWER_DATA, path)
        elif suffix == ".dbfleet-aside":
            units = list(_units(path, 3))
            yield Item("derived", path, [unit for unit in units if _is_derived(unit)])
            yield Item(NEWER_DATA, path, [unit for unit in units if not _is_derived(unit)])


def _units(path, levels):
    # type: (str, int) -> Iterator[str]
    """Split a directory into what stays or goes as a whole: DATABASE/POLICY/SHARD, DATABASE/_series and stray files."""
    for child in children(path):
        whole = levels == 1 or not _is_directory(child) or (levels == 2 and _SERIES.match(os.path.basename(child)))
        for unit in [child] if whole else list(_units(child, levels - 1)):
            yield unit


def _is_derived(unit):
    # type: (str) -> bool
    """Return whether a unit holds only indexes, which the server rebuilds from its data."""
    if not _is_directory(unit) or any(path.endswith((".tsm", ".wal")) and os.path.getsize(path) for path in walk(unit)):
        return False
    return bool(_SERIES.match(os.path.basename(unit))) or all(_DERIVED.match(name) for name in list_dir(unit))


def _named(directory, pattern):
    # type: (str, str) -> List[str]
    return [path for path in children(directory) if re.match(pattern, os.path.basename(path))]


def _is_directory(path):
    # type: (str) -> bool
    return os.path.isdir(path) and not os.path.islink(path)
