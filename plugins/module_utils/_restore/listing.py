# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Applies a backup's list of entries to the node: parents, owners, modes and sizes."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import grp
import os
import pwd
import stat

from .. import _annotations as t  # noqa: F401
from .._backup import manifest
from .._host import files, links
from .._host.paths import os_path, status
from .._runtime.layout import is_below
from .._swap.places import Place  # noqa: F401


def entries(directory):
    # type: (str) -> t.Iterator[tuple[str, dict[str, t.Any]]]
    """Yield each entry of files/ with its path on the host. directory: the backup, or a copy of its list."""
    for entry in manifest.entries(directory):
        if is_below(entry["path"], manifest.FILES):
            yield os_path(entry["path"][len(manifest.FILES) :]), entry


def entries_of(directory, place):
    # type: (str, Place) -> t.Iterator[tuple[str, dict[str, t.Any]]]
    """Yield the entries of a place, each with its live path."""
    for path, entry in entries(directory):
        live = place.live_path(path)
        if live:
            yield live, entry


def is_present(path, entry):
    # type: (str, dict[str, t.Any]) -> bool
    """Return whether a path exists, and has the size of its entry."""
    info = status(path, follow=False)
    return info is not None and entry.get("size") in (None, info.st_size)


def first_missing(directory, places):
    # type: (str, list[Place]) -> str
    """Return a file of the backup's data that is not in place, or ""."""
    for place in places:
        for live, entry in entries_of(directory, place):
            if not is_present(live, entry):
                return live
    return ""


def remove_unchanged(directory, place):
    # type: (str, Place) -> None
    """Remove the files of a place that still have the size and the modification time of their entries."""
    for live, entry in entries_of(directory, place):
        if entry["type"] != "file" or not is_present(live, entry):
            continue
        if abs(os.lstat(live).st_mtime - entry["mtime"]) < files.TIME_SLACK:
            files.remove_file(live)


def make_directories(directory, paths):
    # type: (str, list[str]) -> None
    """Create missing directories and their parents, as they were at the backup."""
    missing = [path for path in paths if not os.path.isdir(path)]
    if not missing:
        return
    for path, entry in entries(directory):
        if any(is_below(wanted, path) for wanted in missing) and not os.path.isdir(path):
            links.make_dirs(path, entry["mode"])
            files.restore_owner(dict(entry, path=path, below=False))
    for path in missing:
        links.make_dirs(path, 0o755)


def make_placeholders(directory, paths, owner_of):
    # type: (str, list[str], t.Callable[[dict[str, t.Any]], tuple[int, int]]) -> None
    """Create the missing ones of these directories and empty files, and of their parents. Each appears with its owner."""
    missing = [path for path in paths if not os.path.lexists(path)]
    if not missing:
        return
    for path, entry in entries(directory):
        if os.path.lexists(path) or not any(is_below(wanted, path) for wanted in missing):
            continue
        partial = path + files.NEW
        if entry["type"] == "directory":
            links.make_dirs(partial, 0o700)
        else:
            links.create(partial).close()
        give(partial, owner_of(entry), entry["mode"])
        links.rename(partial, path)


def is_covered(path, tops):
    # type: (str, list[str]) -> bool
    return any(is_below(path, top) for top in tops)


def owner_of(entry):
    # type: (dict[str, t.Any]) -> tuple[int, int]
    """Return the uid and gid that an entry's owner has on this machine."""
    uid = _number(entry["user"], entry["uid"], pwd.getpwnam, pwd.getpwuid)
    return uid, _number(entry["group"], entry["gid"], grp.getgrnam, grp.getgrgid)


def _number(name, former, by_name, by_number):
    # type: (str, int, t.Callable[[str], t.Any], t.Callable[[int], t.Any]) -> int
    if not name:
        return former
    if exists(by_name, name):
        return int(by_name(name)[2])
    if exists(by_number, former):  # another account must not get the file, so root does
        return 0
    return former


def exists(look_up, key):
    # type: (t.Callable[[t.Any], t.Any], t.Any) -> bool
    try:
        look_up(key)
    except KeyError:
        return False
    return True


def give(path, owner, mode):
    # type: (str, tuple[int, int], int) -> None
    """Set the owner and the mode of a path, unless it has them. A link has only an owner."""
    info = os.lstat(path)
    if (info.st_uid, info.st_gid) == owner and stat.S_IMODE(info.st_mode) == mode:
        return
    with links.inside(path) as safe:
        os.lchown(safe, *owner)
        if not stat.S_ISLNK(info.st_mode):
            with links.held(safe, follow=False) as held:
                os.chmod(held, mode)
