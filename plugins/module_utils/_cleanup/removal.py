# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Measures and removes what verified changes left on a node.

leftovers.py lists the items. Nothing is removed while blockers.py or drift.py finds that the node needs its backups.
An item stays if a product that is not selected may need it (ownership.py), if something at or below its path
is in use, if it is newer data whose removal was not requested, or if the state directory has no record of a change.
Check mode returns the same result, and removes nothing.

Every backup is marked as cleaned before the first item goes. An interrupted cleanup thus offers no rollback from half a
backup, and is safe to repeat. One exception: a trial that a killed run left running is stopped and removed first, if
blockers.py finds nothing. This file sees one node, not the other members of its cluster.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import contextlib
import fcntl
import os
import stat
from collections import Counter

from .. import _annotations as t  # noqa: F401
from .. import _product_names
from .._backup.location import JOB
from .._errors import FleetError
from .._host import change_record, journal, run_state
from .._host.command import run_command
from .._host.copies import CLEANED
from .._host.files import remove_entry
from .._host.job import try_flock
from .._host.paths import list_dir, os_path, path_text
from .._host.store import make_dir, read_json, write_json
from .._influxdb.trial.workspace import Workspace
from .._node_state import UNDONE
from .._product_names import product_of
from . import blockers, drift, former_formats, in_use, leftovers, ownership
from .container import remove_view
from .leftovers import RECORD

CHANGE_RECORDS = (journal.NAME, "swap.json", JOB + ".json", "influxdb_to_enterprise.json", RECORD)
"""Any of these files shows that a directory is a state directory, and not one that was named by mistake."""
BLOCK_BYTES = 512
"""The unit of st_blocks."""


def clean(params, check_mode):
    # type: (dict[str, t.Any], bool) -> dict[str, t.Any]
    """Return the result of node_cleanup. Raises FleetError, with that result, if the node still needs its backups."""
    for path in [params["state_dir"]] + params["data_dirs"]:
        if not os.path.isabs(path) or os.path.realpath(os_path(path)) == os.sep:
            raise FleetError(
                "'{0}' is not a valid directory".format(path), "an absolute path other than /", reason="path"
            )
    state_dir = os.path.realpath(os_path(params["state_dir"]))
    if not os.path.isdir(state_dir):
        return dict(_result(removable=[], kept=[], changes=[]), **_couchdb_versions(state_dir, params))
    # Several members may check one peer at the same time.
    lock_mode = fcntl.LOCK_SH if check_mode else fcntl.LOCK_EX
    try:
        with _locked(state_dir, lock_mode):
            return _clean(state_dir, params, check_mode)
    except EnvironmentError as error:
        raise FleetError("Cleanup failed: {0}".format(error), remedy="fix the cause and run cleanup again", reason="io")


def usage(state_dir, product=""):
    # type: (str, str) -> dict[str, int]
    """Return the size of a product's leftovers or of all, and the disk space that only they occupy. Takes no lock."""
    items = leftovers.find(state_dir, _service_directories(state_dir, []))
    if product:
        items, _foreign = ownership.split(items, state_dir, [product])
    result = _result(removable=items, kept=[], changes=[])
    return {"bytes": result["bytes"], "exclusive_bytes": result["freed_bytes"]}


@contextlib.contextmanager
def _locked(state_dir, mode):
    # type: (str, int) -> t.Iterator[None]
    """Hold the flock that a run needs to take the node's lock. Unlike that lock, it ends with this process."""
    descriptor = os.open(state_dir, os.O_RDONLY)
    try:
        if not try_flock(descriptor, mode):
            raise FleetError(
                "Another run is using {0}".format(path_text(state_dir)), remedy="wait for it to end", reason="blocked"
            )
        yield
    finally:
        os.close(descriptor)


def _clean(state_dir, params, check_mode):
    # type: (str, dict[str, t.Any], bool) -> dict[str, t.Any]
    products = params.get("products") or _product_names.ALL
    if _product_names.INFLUXDB in products and not check_mode:
        _cancel_abandoned_trial(state_dir, params["accept"], products)

    directories = _service_directories(state_dir, params["data_dirs"])
    items, foreign = ownership.split(leftovers.find(state_dir, directories), state_dir, products)
    used = in_use.used_paths(_live_directories(state_dir, directories))
    _mark_items_to_keep(items, state_dir, used, params["remove_newer_data"])
    if _product_names.COUCHDB in products:
        items += former_formats.items(state_dir, params.get("former_formats_needed_by") or [])
    removable = [item for item in items if not item.kept]
    kept = [item for item in items if item.kept] + foreign

    # A rollback needs the backup, the snapshot and the staged package. So the removal of any item ends all
    # rollbacks of the selected products.
    backups = []  # type: list[str]
    if removable:
        backups = [path for path in leftovers.backups(state_dir) if product_of(os.path.basename(path)) in products]
    intact_backups = [backup for backup in backups if not os.path.exists(os.path.join(backup, CLEANED))]
    names = [os.path.basename(backup) for backup in intact_backups]
    changes = [path_text(name) for name in names if leftovers.RETIRED_MARK not in name]

    result = _result(removable, kept, _with_rollback(state_dir, changes))
    result.update(_couchdb_versions(state_dir, params))
    if changes:
        result["upgrades"] = drift.standing_upgrades(state_dir, products)
    result["undo_removed"] = _restores_that_need(removable, state_dir, products)
    result["undo_kept"] = _restores_that_need(kept, state_dir, products)
    _refuse_if_backups_are_needed(state_dir, params["accept"], products, result)
    if removable and not check_mode:
        _withdraw_backups(state_dir, changes, directories, intact_backups)
        _remove_items(removable)
        former_formats.empty(removable)
        _remove_emptied_backups(backups)
        for product in products:
            remove_view(state_dir, product)
    return result


def _with_rollback(state_dir, changes):
    # type: (str, list[str]) -> list[str]
    """Return the ids without those that offer no rollback: of downgrades, and of upgrades that are undone."""
    if not changes:
        return []
    state = run_state.state(state_dir)
    undone = [change["id"] for change in state["changes"] if change["phase"] == UNDONE]
    return [change_id for change_id in changes if change_id not in undone + state["downgrades"]]


def _couchdb_versions(state_dir, params):
    # type: (str, dict[str, t.Any]) -> dict[str, t.Any]
    """Return the part of the result from which the controller decides on the other members' former formats."""
    if _product_names.COUCHDB not in (params.get("products") or _product_names.ALL):
        return {}
    return {"couchdb": former_formats.readers(state_dir, run_command)}


def _restores_that_need(items, state_dir, products):
    # type: (list[leftovers.Item], str, list[str]) -> list[str]
    """Return the backups whose restores can be undone only with some of these items."""
    paths = {item.path for item in items}
    backups = []
    for product in products:
        for offer in run_state.undoable_restores(state_dir, product):
            if any(os.path.realpath(os_path(path)) in paths for path in offer["aside"]):
                backups.append(offer["backup"])
    return backups


def _cancel_abandoned_trial(state_dir, accept, products):
    # type: (str, list[str], list[str]) -> None
    """Stop and remove a trial that a killed run has left running."""
    trial = Workspace(state_dir)
    if trial.lock.is_free():
        return
    # A cleanup that is refused removes nothing. A run that is alive holds the node's lock, which is a blocker.
    if not blockers.find(state_dir, accept, products) and not _unaccepted_drift(state_dir, accept, products):
        trial.cancel()


def _unaccepted_drift(state_dir, accept, products):
    # type: (str, list[str], list[str]) -> list[drift.Finding]
    return [finding for finding in drift.find(state_dir, run_command, products) if finding.id not in accept]


def _service_directories(state_dir, data_dirs):
    # type: (str, list[str]) -> list[str]
    """Return the service's directories: data_dirs, and those that the backups or an earlier cleanup recorded.

    One that is a symbolic link appears twice, because leftovers may be beside the link or beside its target.
    """
    paths = leftovers.recorded_directories(state_dir)
    paths.update(os_path(path) for path in data_dirs)

    directories = set()
    for path in paths:
        if not os.path.isabs(path):
            continue
        parent, name = os.path.split(os.path.normpath(path))
        if not name:  # the root directory
            continue
        directory = os.path.join(os.path.realpath(parent), name)
        directories.add(directory)
        directories.add(os.path.realpath(directory))
    return sorted(directories)


def _live_directories(state_dir, directories):
    # type: (str, list[str]) -> list[str]
    """Return the service's directories, without those that a conversion has replaced or a rollback has moved aside."""
    replaced = set()
    for item in leftovers.converted_items(state_dir):
        replaced.add(item.path)
        replaced.add(os.path.dirname(item.path))  # of a mount point, the items are its entries
    not_replaced = [path for path in directories if os.path.realpath(path) not in replaced]
    return [path for path in not_replaced if not leftovers.MOVED_BY_ROLLBACK.search(path)]


def _mark_items_to_keep(items, state_dir, used, remove_newer_data):
    # type: (list[leftovers.Item], str, dict[str, str], bool) -> None
    """Give each item that must stay its reason. used is the result of in_use.used_paths()."""
    is_state_dir = any(os.path.exists(os.path.join(state_dir, name)) for name in CHANGE_RECORDS)
    for item in items:
        if not is_state_dir:
            item.kept = "no change is recorded in {0}".format(path_text(state_dir))
        if not item.kept:
            item.kept = in_use.reason(item.path, used)
        if not item.kept and item.kind == leftovers.NEWER_DATA and not remove_newer_data:
            item.kept = (
                "it may be the last copy of data that a rollback or a restore moved aside, or that a change lost"
            )


def _refuse_if_backups_are_needed(state_dir, accept, products, result):
    # type: (str, list[str], list[str], dict[str, t.Any]) -> None
    """Raise FleetError with the result: for all blockers, or else for the first drift that is not accepted."""
    reasons = blockers.find(state_dir, accept, products)
    if reasons:
        remedy = "finish and verify the change with its playbook or dbfleet.upgrade.recover, then run cleanup again"
        restore = run_state.unfinished_restore(state_dir)
        if restore:
            _subject, how_to_finish = run_state.describe_restore(restore)
            remedy = how_to_finish + ", then run cleanup again"
        raise _refusal(reasons, remedy, result)
    findings = _unaccepted_drift(state_dir, accept, products)
    if findings:
        first = findings[0]
        remedy = "{0}. To remove the backups anyway, add {1} to fleet_accept".format(first.remedy, first.id)
        raise _refusal([first.problem], remedy, result)


def _refusal(reasons, remedy, result):
    # type: (list[str], str, dict[str, t.Any]) -> FleetError
    facts = dict(result, changed=False, reason="blocked", blockers=reasons)  # type: dict[str, t.Any]
    return FleetError("Nothing was removed: " + "; ".join(reasons), remedy=remedy, **facts)


def _result(removable, kept, changes):
    # type: (list[leftovers.Item], list[leftovers.Item], list[str]) -> dict[str, t.Any]
    """Measure the items, and return the module's result. changes: the ids of those that lose their rollback."""
    # The removable items are measured first, so that a file with a hard link in a kept item frees nothing.
    links_seen = Counter()  # type: Counter[tuple[int, int]]
    removed = [_measure(item, links_seen) for item in removable]
    remaining = [dict(_measure(item, links_seen), reason=item.kept) for item in kept]
    return {
        "changed": bool(removed),
        "removed": removed,
        "kept": remaining,
        "bytes": sum(entry["bytes"] for entry in removed),
        "freed_bytes": sum(entry["freed_bytes"] for entry in removed),
        "rollback_removed": changes,
        "undo_removed": [],
        "undo_kept": [],
    }


def _measure(item, links_seen):
    # type: (leftovers.Item, Counter[tuple[int, int]]) -> dict[str, t.Any]
    """Return an item's entry in the result, with the size of its files and the disk space that their removal frees.

    A file's blocks are freed with its last hard link. links_seen counts the links met so far, by device and inode.
    """
    size = 0
    freed_bytes = 0
    for part in item.parts:
        for path in leftovers.walk(part):
            info = os.lstat(path)
            if not stat.S_ISREG(info.st_mode):
                continue
            # InfluxDB's series files are sparse, and 32 MB long for each database.
            size += min(info.st_size, info.st_blocks * BLOCK_BYTES)
            inode = (info.st_dev, info.st_ino)
            if info.st_nlink > 1:
                links_seen[inode] += 1
            is_last_link = info.st_nlink == 1 or links_seen[inode] == info.st_nlink
            if is_last_link:
                freed_bytes += info.st_blocks * BLOCK_BYTES
    return {"kind": item.kind, "path": path_text(item.path), "bytes": size, "freed_bytes": freed_bytes}


def _withdraw_backups(state_dir, changes, directories, backups):
    # type: (str, list[str], list[str], list[str]) -> None
    """Save what only the backups record, and mark them as cleaned, so that no rollback starts on half of one."""
    change_record.save(state_dir)
    path = os.path.join(state_dir, RECORD)
    earlier_changes = read_json(path).get("changes", [])
    record = {
        "changes": sorted(set(earlier_changes + changes)),
        "directories": [path_text(directory) for directory in directories],
        ownership.DIRECTORIES: ownership.directories_by_product(state_dir),
        "former_formats": [path_text(ini_file) for ini_file in former_formats.paths(state_dir)],
    }
    write_json(path, record, durable=True)
    for backup in backups:
        write_json(os.path.join(backup, CLEANED), {}, durable=True)


def _remove_items(items):
    # type: (list[leftovers.Item]) -> None
    """Remove the parts of each item, and the directories that this empties. Only the staging directory stays."""
    for item in items:
        for part in item.parts:
            remove_entry(part)
            if item.kind != leftovers.STAGED:
                _remove_empty_parents(part, item.path)


def _remove_empty_parents(path, root):
    # type: (str, str) -> None
    """Remove the empty directories above a removed path, up to and including root."""
    while path != root and not list_dir(os.path.dirname(path)):
        path = os.path.dirname(path)
        os.rmdir(path)


def _remove_emptied_backups(backups):
    # type: (list[str]) -> None
    """Remove the backup directories in which nothing was kept, and protect the others from the next attempt."""
    for backup in backups:
        entries = [path for path in leftovers.children(backup) if os.path.basename(path) != CLEANED]
        if any(_has_content(path) for path in entries):
            # The next attempt renames a backup that has this directory, and deletes any other (copies.retire_attempt).
            make_dir(os.path.join(backup, "swap"))
        else:
            remove_entry(backup)


def _has_content(path):
    # type: (str) -> bool
    """Return whether a path is anything but an empty directory."""
    return not os.path.isdir(path) or bool(list_dir(path))
