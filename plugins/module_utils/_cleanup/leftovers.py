# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Lists what changes left in the state directory and beside the service's directories. Read-only.

Leftovers are recognized by place and name: the directories in backup/ that are named like a change, all content of
stage/ and of the trial's directory, the directories DIR.dbfleet-* with a known suffix, and the data of InfluxDB 1.x
that a conversion's record names. So are the full backups in the state directory, and the work files of a killed one.
Nothing else is listed, and no symbolic link inside an item is followed.

Data that a rollback moved aside may exist nowhere else, so it has a kind of its own, NEWER_DATA. So have the snapshots
and the originals of a change whose loss was accepted. Originals whose conversion is in doubt are listed with a reason
to keep them. This file does not know whether an item is in use, or whether the node still needs its backups:
removal.py decides that.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

# pylint: disable=unknown-option-value,use-yield-from  # Python 2.7 has no yield from, and older pylint lacks the rule

import os
import re

from .. import _annotations as t  # noqa: F401
from .._backup import location, manifest
from .._host import procfs
from .._host.change_record import has_new_copy, old_copy_was_written
from .._host.copies import CLEANED
from .._host.paths import list_dir, os_path
from .._host.store import read_json
from .._influxdb.conversion import conversion
from .._influxdb.join.directories import SAVED
from .._influxdb.snapshot.placement import SNAPSHOTS_SUFFIX
from .._influxdb.snapshot.snapshot import UPGRADE_VERDICT
from .._influxdb.storage.shard_conversion import KEPT, Conversion
from .._influxdb.trial.workspace import Workspace
from .._product_names import COUCHDB, product_of
from .._swap.places import RESTORE_SUFFIX

# The kinds of item, as node_cleanup reports them.
BACKUP = "backup"
SNAPSHOT = "snapshot"
STAGED = "staged"
CONVERTED_SHARDS = "converted-shards"
DERIVED = "derived"
NEWER_DATA = "newer-data"

RECORD = "cleanup.json"
"""In the state directory: the changes whose backups were removed, and the paths that only those named."""
RETIRED_MARK = "~"
"""In the name of an earlier attempt's backup: CHANGE~RUN."""
MOVED_BY_ROLLBACK = re.compile(r"\.dbfleet-(?:newer|aside)-\d+(?:-\d+)?$")
ASIDE_SUFFIX = ".dbfleet-aside"
"""Of the directory into which paths.move_aside() moves single entries of a data directory."""
LOSS_RECORDS = ("accepted.json", UPGRADE_VERDICT)
"""In a backup: the comparisons that may have found a loss."""

_BACKUP_NAME = re.compile(r"(?:(?:influxdb|couchdb|cloudant|haproxy)\w*-\d[^-~]*|revive)-\d[^-~]*(?:~.+)?$")
"""PATH-FROM-TO or revive-VERSION, and either with ~RUN."""
_SWAP_NAME = r"swap(\.\d+)?$"
# move_aside() appends -N to a name that is taken.
_SHARD_INDEX_NAME = re.compile(r"(?:index|fields\.idx.*?)(?:-\d+)?$")
_SERIES_FILE_NAME = re.compile(r"_series(?:-\d+)?$")
# The depths of DATABASE/POLICY/SHARD below a data directory.
_POLICY_DEPTH = 2
_SHARD_DEPTH = 3


class Item(object):
    """One line of the listing.

    parts: the entries at or below path that belong to it, by default path itself. kept: why it must stay, or "".
    """

    def __init__(self, kind, path, parts=None, kept=""):
        # type: (str, str, t.Optional[list[str]], str) -> None
        self.kind = kind
        self.path = path
        self.parts = [path] if parts is None else parts
        self.kept = kept


def find(state_dir, directories):
    # type: (str, list[str]) -> list[Item]
    """Return all items that have parts, in the order of their removal. directories are those of the service."""
    # These go first, because only the backup says what they are.
    items = converted_items(state_dir)
    for backup in backups(state_dir):
        items += _items_in_backup(backup)
    stage = os.path.realpath(os.path.join(state_dir, "stage"))
    items.append(Item(STAGED, stage, children(stage)))
    trial = Workspace(state_dir).path
    items.append(Item(SNAPSHOT, trial, children(trial)))
    items += _full_backups(state_dir)
    for directory in directories:
        items.extend(_items_beside(directory))
    for backup in filter(_has_accepted_loss, backups(state_dir)):
        _mark_last_copies(items, backup, state_dir)
        items += [Item(NEWER_DATA, path) for path in _loss_records(backup)]
    return [item for item in items if item.parts]


def _has_accepted_loss(backup):
    # type: (str) -> bool
    return any(read_json(os.path.join(backup, name)).get("differences") for name in LOSS_RECORDS)


def _loss_records(backup):
    # type: (str) -> list[str]
    """Return the files that tell a later cleanup which items are last copies."""
    if not _has_accepted_loss(backup):
        return []
    return [path for path in children(backup) if os.path.basename(path) in LOSS_RECORDS + (conversion.RECORD,)]


def _mark_last_copies(items, backup, state_dir):
    # type: (list[Item], str, str) -> None
    """Give the kind NEWER_DATA to the items that hold a change's data as it was before."""
    snapshots = os.path.join(backup, "snapshots")
    paths = {snapshots}
    # All changes share these directories, so they stay as a whole.
    paths.update(item.path for item in items if item.path.endswith((SNAPSHOTS_SUFFIX, KEPT, SAVED)))
    if product_of(os.path.basename(backup)) == COUCHDB:  # it has no snapshots
        paths = {os.path.join(state_dir, location.IN_STATE_DIR)}
    record = read_json(os.path.join(backup, conversion.RECORD))
    if record.get("phase") == conversion.CONVERTED:
        paths.update(item.path for item in _items_of_conversion(record))
    for item in items:
        if item.path in paths:
            item.kind = NEWER_DATA


def _full_backups(state_dir):
    # type: (str) -> list[Item]
    """Return the backups that one-way upgrades took by default, and what a killed backup has left."""
    top = os.path.join(state_dir, location.IN_STATE_DIR)
    parts = []  # type: list[str]
    for host in _subdirectories(top):
        for backup in _subdirectories(host):
            parts += children(backup)
    # Without its manifest, the rest of a backup does not count as one.
    parts.sort(key=lambda path: os.path.basename(path) != manifest.FINISHED)
    items = [Item(BACKUP, top, parts)]
    for name in (location.PACKAGE_STAGE, location.TRIAL_CLONE):
        path = os.path.join(state_dir, name)
        if _is_directory(path):
            items.append(Item(DERIVED, path))
    return items


def _subdirectories(directory):
    # type: (str) -> list[str]
    """Follow no link, which may lead to the backups of other nodes."""
    return [path for path in children(directory) if _is_directory(path)]


def backups(state_dir):
    # type: (str) -> list[str]
    """Return the backup directories that the collection created."""
    entries = children(os.path.realpath(os.path.join(state_dir, "backup")))
    return [path for path in entries if _BACKUP_NAME.match(os.path.basename(path)) and _is_directory(path)]


def recorded_directories(state_dir):
    # type: (str) -> set[str]
    """Return the directories of the service that the backups, a cleanup or a restore have recorded."""
    recorded = read_json(os.path.join(state_dir, RECORD)).get("directories", [])
    directories = {os_path(path) for path in recorded}
    for backup in backups(state_dir):
        directories.update(service_directories(backup))
    return directories


def service_directories(backup):
    # type: (str) -> set[str]
    """Return the directories of the service, as a change's swaps, snapshots, join and conversion recorded them."""
    paths = []  # type: list[str]
    for swap in _children_named(backup, _SWAP_NAME):
        before = read_json(os.path.join(swap, "before.json"))
        entries = before.get("keep", []) + before.get("folders", [])
        paths += [entry["path"] for entry in entries if entry.get("below", True)]

    for snapshot in children(os.path.join(backup, "snapshots")):
        manifest = read_json(os.path.join(snapshot, "manifest.json"))
        paths += manifest.get("dirs", {}).values()
        # On another file system than the state directory, the files are in DIR.dbfleet-snapshots, behind a link.
        storage = os.path.dirname(os.path.realpath(os.path.join(snapshot, "data")))
        if storage.endswith(SNAPSHOTS_SUFFIX):
            paths.append(storage[: -len(SNAPSHOTS_SUFFIX)])

    join_record = read_json(os.path.join(backup, "join.json"))
    paths += [directory["path"] for directory in join_record.get("directories", {}).values()]
    conversion_record = read_json(os.path.join(backup, conversion.RECORD))
    paths += conversion_record.get("new", {}).values()
    return {os_path(path) for path in paths}


def converted_items(state_dir):
    # type: (str) -> list[Item]
    """Return the data and metadata of InfluxDB 1.x that 2.x has replaced."""
    items = []  # type: list[Item]
    for backup in backups(state_dir):
        if RETIRED_MARK in os.path.basename(backup):
            continue
        record = read_json(os.path.join(backup, conversion.RECORD))
        if record.get("phase") == conversion.CONVERTED:
            items += _items_of_conversion(record)
    return items


def _items_of_conversion(record):
    # type: (dict[str, t.Any]) -> list[Item]
    """Return the items in the directories of 1.x: "data", "meta" and "wal"."""
    kept = _reason_to_keep_old_copy(record)
    items = []  # type: list[Item]
    for part, recorded_path in sorted(record["old"].items()):
        directory = os.path.realpath(os_path(recorded_path))
        entries = [path for path in children(directory) if _belongs_to_old_copy(path, part)]
        if directory in procfs.mounts():
            # A mount point stays, so each entry is an item of its own.
            items += [Item(BACKUP, path, kept=kept) for path in entries]
        else:
            items.append(Item(BACKUP, directory, entries, kept))
    return items


def _reason_to_keep_old_copy(record):
    # type: (dict[str, t.Any]) -> str
    """Return why the data of 1.x must stay after a conversion, or ""."""
    if old_copy_was_written(record):
        return "1.x has written to it since the upgrade to 2.x"
    if not has_new_copy(record):
        return "the files of 2.x are no longer where the conversion put them"
    return ""


def _belongs_to_old_copy(path, part):
    # type: (str, str) -> bool
    """Return whether an entry in a directory of 1.x is meta.db or a database."""
    name = os.path.basename(path)
    if name == "meta.db":
        return True
    if part == "meta":  # the files of 2.x may be beside meta.db
        return False
    return os.path.isdir(path) and name != "lost+found"


def _items_in_backup(backup):
    # type: (str) -> list[Item]
    """Split a backup directory into the backup proper, its snapshots, and the data that rollbacks moved aside."""
    snapshots = os.path.join(backup, "snapshots")
    # InfluxDB 2's replaced metadata files have the tokens and notebooks that its rollback could not keep.
    holders = _children_named(backup, _SWAP_NAME) + _children_named(backup, "metadata$")
    newer_data = []  # type: list[str]
    for holder in holders:
        newer_data += _children_named(holder, r"(aside|influxd\.\w+\.newer)-\d+$")

    excluded = [snapshots, os.path.join(backup, CLEANED)] + holders + newer_data
    if re.match(r"influxdb_legacy-[^~]+$", os.path.basename(backup)):
        # Migration state: it permits the removal of the 0.7 shards and the next upgrade.
        excluded.append(os.path.join(backup, "proved.json"))
    excluded += _loss_records(backup)
    parts = []  # type: list[str]
    for directory in [backup] + holders:
        parts += [path for path in children(directory) if path not in excluded]

    items = [Item(BACKUP, backup, parts), Item(SNAPSHOT, snapshots, children(snapshots))]
    items += [Item(NEWER_DATA, path) for path in newer_data]
    return items


def _items_beside(directory):
    # type: (str) -> t.Iterator[Item]
    """Yield the items in the directories that have the name of a service's directory with one of our suffixes."""
    for path in children(os.path.dirname(directory)):
        if not path.startswith(directory) or not _is_directory(path):
            continue
        suffix = path[len(directory) :]
        if suffix in (SNAPSHOTS_SUFFIX, RESTORE_SUFFIX):
            yield Item(SNAPSHOT, path)
        elif suffix == SAVED:  # the original data of a joined server
            yield Item(BACKUP, path)
        elif suffix == KEPT:  # the original b1 and bz1 shards
            yield Item(CONVERTED_SHARDS, path, kept=_reason_to_keep_original_shards(directory))
        elif MOVED_BY_ROLLBACK.match(suffix):
            yield Item(NEWER_DATA, path)
        elif suffix == ASIDE_SUFFIX:
            parts = list(_indivisible_parts(path))
            yield Item(DERIVED, path, [part for part in parts if _holds_only_indexes(part)])
            yield Item(NEWER_DATA, path, [part for part in parts if not _holds_only_indexes(part)])


def _reason_to_keep_original_shards(data_dir):
    # type: (str) -> str
    """Return why the originals of a shard conversion must stay, or ""."""
    # The inspection needs no WAL, and runs no program.
    shard_conversion = Conversion({"data_dir": data_dir, "wal_dir": data_dir, "program": None}, lambda *_args: None)
    return "the shard conversion is not verified" if shard_conversion.is_unverified() else ""


def _indivisible_parts(directory, depth=1):
    # type: (str, int) -> t.Iterator[str]
    """Yield what stays or goes as a whole: DATABASE/POLICY/SHARD, DATABASE/_series and stray files.

    depth is that of the directory's entries.
    """
    for child in children(directory):
        is_series_file = depth == _POLICY_DEPTH and _SERIES_FILE_NAME.match(os.path.basename(child))
        if depth == _SHARD_DEPTH or is_series_file or not _is_directory(child):
            yield child
        else:
            for part in _indivisible_parts(child, depth + 1):
                yield part


def _holds_only_indexes(part):
    # type: (str) -> bool
    """Return whether a part is a directory with nothing but indexes, which the server rebuilds from its data."""
    if not _is_directory(part):
        return False
    has_data = any(path.endswith((".tsm", ".wal")) and os.path.getsize(path) for path in walk(part))
    if has_data:
        return False
    if _SERIES_FILE_NAME.match(os.path.basename(part)):
        return True
    return all(_SHARD_INDEX_NAME.match(name) for name in list_dir(part))


def children(path):
    # type: (str) -> list[str]
    """Return the sorted entries of a directory; none for a file or a symbolic link."""
    if not _is_directory(path):
        return []
    return [os.path.join(path, name) for name in list_dir(path)]


def walk(path):
    # type: (str) -> t.Iterator[str]
    """Yield path and everything below it, without following symbolic links."""
    yield path
    for child in children(path):
        for entry in walk(child):
            yield entry


def _children_named(directory, pattern):
    # type: (str, str) -> list[str]
    return [path for path in children(directory) if re.match(pattern, os.path.basename(path))]


def _is_directory(path):
    # type: (str) -> bool
    """Return whether a path is a directory itself, and not a link to one."""
    return os.path.isdir(path) and not os.path.islink(path)
