# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Measures and removes what verified changes left on a node. Safe to repeat after an interruption."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import contextlib
import fcntl
import os
import stat
from collections import Counter

from .._errors import FleetError
from .._host import change_record, journal
from .._host.command import run_command
from .._host.copies import CLEANED
from .._host.files import remove_entry
from .._host.job import try_flock
from .._host.paths import list_dir, os_path, path_text
from .._host.store import make_dir, read_json, write_json
from .._influxdb.trial.workspace import Workspace
from . import blockers, drift, in_use, leftovers
from .container import remove_view

try:
    from typing import Any, Dict, Iterator, List, Tuple  # noqa: F401 (read by type comments)
except ImportError:  # Python 2.7 on the node has no typing
    pass

RECORD = "cleanup.json"
"""In the state directory: the changes whose backups were removed, and the service directories that those backups named."""


def clean(params, check_mode):
    # type: (Dict[str, Any], bool) -> Dict[str, Any]
    """Return the result of node_cleanup. Raises FleetError, with that result, if the node still needs its backups."""
    for path in [params["state_dir"]] + params["data_dirs"]:
        if not os.path.isabs(path) or os.path.realpath(os_path(path)) == os.sep:
            raise FleetError(
                "'{0}' is not a valid directory".format(path), "an absolute path other than /", reason="path"
            )
    state_dir = os.path.realpath(os_path(params["state_dir"]))
    if not os.path.isdir(state_dir):
        return _result([], [], [])
    try:
        with _locked(state_dir, fcntl.LOCK_SH if check_mode else fcntl.LOCK_EX):  # several members may check one peer
            return _clean(state_dir, params, check_mode)
    except EnvironmentError as error:
        raise FleetError("Cleanup failed: {0}".format(error), remedy="fix the cause and run cleanup again", reason="io")


def usage(state_dir):
    # type: (str) -> Dict[str, int]
    """Return the size of all leftovers, and the disk space that only they occupy. Takes no lock."""
    result = _result(leftovers.find(state_dir, _service_directories(state_dir, [])), [], [])
    return {"bytes": result["bytes"], "exclusive_bytes": result["freed_bytes"]}


@contextlib.contextmanager
def _locked(state_dir, mode):
    # type: (str, int) -> Iterator[None]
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
    # type: (str, Dict[str, Any], bool) -> Dict[str, Any]
    trial = Workspace(state_dir)
    if not check_mode and not trial.lock.is_free() and not blockers.find(state_dir, params["accept"]):
        trial.cancel()  # a killed run left it, because no run holds the node
    directories = _service_directories(state_dir, params["data_dirs"])
    items = leftovers.find(state_dir, directories)
    converted = {
        path for item in leftovers.converted_items(state_dir) for path in (item.path, os.path.dirname(item.path))
    }
    live = [
        path
        for path in directories
        if os.path.realpath(path) not in converted and not leftovers.MOVED_BY_ROLLBACK.search(path)
    ]
    _decide(items, state_dir, in_use.used_paths(live), params["remove_newer_data"])
    removable = [item for item in items if not item.kept]
    # A rollback needs the backup, the snapshot and the staged package; losing any of them ends it.
    backups = leftovers.backups(state_dir) if removable else []
    intact = [backup for backup in backups if not os.path.exists(os.path.join(backup, CLEANED))]
    changes = [path_text(os.path.basename(backup)) for backup in intact if "~" not in os.path.basename(backup)]
    result = _result(removable, [item for item in items if item.kept], changes)
    reasons = blockers.find(state_dir, params["accept"])
    remedy = "finish and verify the change with its playbook or dbfleet.upgrade.recover, then run cleanup again"
    drifted = [] if reasons else [one for one in drift.find(state_dir, run_command) if one[0] not in params["accept"]]
    if drifted:
        reasons, remedy = [drifted[0][1]], "{2}. To remove the backups anyway, add {0} to fleet_accept".format(
            *drifted[0]
        )
    if reasons:
        result.update(changed=False, reason="blocked", blockers=reasons)
        raise FleetError("Nothing was removed: " + "; ".join(reasons), None, remedy, **result)
    if removable and not check_mode:
        _record(state_dir, changes, directories, intact)
        _remove(removable, backups)
        remove_view(state_dir)
    return result


def _service_directories(state_dir, given):
    # type: (str, List[str]) -> List[str]
    """Return the live directories. One that is a symbolic link appears twice: leftovers may be beside the link or its target."""
    paths = {os_path(path) for path in given + read_json(os.path.join(state_dir, RECORD)).get("directories", [])}
    paths = paths.union(*map(leftovers.service_directories, leftovers.backups(state_dir)))
    split = [os.path.split(os.path.normpath(path)) for path in paths if os.path.isabs(path)]
    paths = {os.path.join(os.path.realpath(parent), name) for parent, name in split if name}
    return sorted(paths.union(map(os.path.realpath, paths)))


def _decide(items, state_dir, used, remove_newer_data):
    # type: (List[leftovers.Item], str, Dict[str, str], bool) -> None
    """Give each item that must stay its reason."""
    records = (journal.NAME, "swap.json", "influxdb_to_enterprise.json", RECORD)
    is_state_dir = any(os.path.exists(os.path.join(state_dir, name)) for name in records)
    for item in items:
        if not is_state_dir:
            item.kept = "no change is recorded in {0}".format(path_text(state_dir))
        item.kept = item.kept or in_use.reason(item.path, used)
        if item.kind == leftovers.NEWER_DATA and not remove_newer_data:
            item.kept = item.kept or "a rollback moved this data aside, and it may exist nowhere else"


def _result(removable, kept, changes):
    # type: (List[leftovers.Item], List[leftovers.Item], List[str]) -> Dict[str, Any]
    links = Counter()  # type: Counter[Tuple[int, int]]
    removed = [_measure(item, links) for item in removable]
    return {
        "changed": bool(removed),
        "removed": removed,
        "kept": [dict(_measure(item, links), reason=item.kept) for item in kept],
        "bytes": sum(item["bytes"] for item in removed),
        "freed_bytes": sum(item["freed_bytes"] for item in removed),
        "rollback_removed": changes,
    }


def _measure(item, links):
    # type: (leftovers.Item, Counter[Tuple[int, int]]) -> Dict[str, Any]
    """Return the sizes of an item. A file's blocks are freed with its last hard link; links counts those seen so far."""
    apparent = freed = 0
    for path in (path for part in item.parts for path in leftovers.walk(part)):
        info = os.lstat(path)
        if not stat.S_ISREG(info.st_mode):
            continue
        apparent += info.st_size
        if info.st_nlink > 1:
            links[info.st_dev, info.st_ino] += 1
        if info.st_nlink in (1, links[info.st_dev, info.st_ino]):
            freed += info.st_blocks * 512
    return {"kind": item.kind, "path": path_text(item.path), "bytes": apparent, "freed_bytes": freed}


def _record(state_dir, changes, directories, backups):
    # type: (str, List[str], List[str], List[str]) -> None
    """Withdraw the backups before the first file goes, so that no rollback starts on half of one."""
    change_record.save(state_dir)
    path = os.path.join(state_dir, RECORD)
    known = read_json(path).get("changes", [])
    write_json(
        path,
        {"changes": sorted(set(known + changes)), "directories": [path_text(one) for one in directories]},
        durable=True,
    )
    for backup in backups:
        write_json(os.path.join(backup, CLEANED), {}, durable=True)


def _remove(items, backups):
    # type: (List[leftovers.Item], List[str]) -> None
    for item in items:
        for part in item.parts:
            remove_entry(part)
            if item.kind != "staged":
                _remove_empty_parents(part, item.path)
    for backup in backups:
        if not any(
            map(_has_content, (path for path in leftovers.children(backup) if os.path.basename(path) != CLEANED))
        ):
            remove_entry(backup)
        else:
            # The next attempt renames a backup that has this directory, and deletes any other (copies.retire_attempt).
            make_dir(os.path.join(backup, "swap"))


def _has_content(path):
    # type: (str) -> bool
    return not os.path.isdir(path) or bool(list_dir(path))


def _remove_empty_parents(path, root):
    # type: (str, str) -> None
    while path != root and not list_dir(os.path.dirname(path)):
        path = os.path.dirname(path)
        os.rmdir(path)
