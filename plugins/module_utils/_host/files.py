# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Files and directories of a node: copied with owner and mode, compared, and replaced atomically."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import errno
import hashlib
import os
import shutil
import stat

try:
    from typing import Any, Dict, List, Optional, Set, Tuple  # noqa: F401 (read by type comments)
except ImportError:  # Python 2.7 on the node has no typing
    pass

NEW = ".dbfleet-new"
"""Suffix of the temporary file in an atomic replacement."""

TIME_SLACK = 0.001
"""Tolerance in seconds for a copy's mtime, because Python 2.7 lacks nanosecond precision."""


def digest_of(path):
    # type: (str) -> str
    """Return the SHA-256 of a file in hexadecimal."""
    found = hashlib.sha256()
    with open(path, "rb") as source:
        for piece in iter(lambda: source.read(1 << 20), b""):
            found.update(piece)
    return found.hexdigest()


def properties(path):
    # type: (str) -> Dict[str, Any]
    """Return a file's digest, owner and mode."""
    info = os.stat(path)
    return {"sha256": digest_of(path), "uid": info.st_uid, "gid": info.st_gid, "mode": stat.S_IMODE(info.st_mode)}


def ownership(path):
    # type: (str) -> Dict[str, Any]
    info = os.stat(path)
    return {"path": path, "uid": info.st_uid, "gid": info.st_gid, "mode": stat.S_IMODE(info.st_mode)}


def restore_owner(wanted):
    # type: (Dict[str, Any]) -> bool
    """Restore a directory's recorded owner and mode; return whether they had changed.

    With below, its content is restored too. Links to directories are followed, as by chown -R -L.
    """
    now = ownership(wanted["path"]) if os.path.isdir(wanted["path"]) else wanted
    changed = [name for name in ("uid", "gid", "mode") if now[name] != wanted[name]]
    if not changed:
        return False
    if wanted["below"] and changed != ["mode"]:
        _chown_tree(wanted["path"], (now["uid"], now["gid"]), (wanted["uid"], wanted["gid"]), set())
    os.chown(wanted["path"], wanted["uid"], wanted["gid"])
    os.chmod(wanted["path"], wanted["mode"])
    return True


def _chown_tree(directory, old_owner, new_owner, seen):
    # type: (str, Tuple[int, int], Tuple[int, int], Set[Tuple[int, int]]) -> None
    """Change the owner of old_owner's files to new_owner, recursively. A running server may add and remove files meanwhile."""
    for name in os.listdir(directory):
        path = os.path.join(directory, name)
        try:
            info = os.stat(path)
            if (info.st_uid, info.st_gid) == old_owner:
                os.chown(path, new_owner[0], new_owner[1])
            if stat.S_ISDIR(info.st_mode) and (info.st_dev, info.st_ino) not in seen:
                seen.add((info.st_dev, info.st_ino))
                _chown_tree(path, old_owner, new_owner, seen)
        except OSError as error:
            if error.errno != errno.ENOENT:
                raise


def replace_file(source, dest, uid, gid, mode, mtime=None):
    # type: (str, str, int, int, int, Optional[float]) -> None
    """Atomically replace dest, or the target of that link, with a copy of source.

    Only root can read the copy until it has its owner and mode. mtime defaults to now.
    """
    discard_new(dest)
    dest = os.path.realpath(dest)
    descriptor = os.open(dest + NEW, os.O_WRONLY | os.O_CREAT | os.O_EXCL, 0o600)
    with os.fdopen(descriptor, "wb") as target, open(source, "rb") as origin:
        shutil.copyfileobj(origin, target)
        target.flush()
        os.fchown(target.fileno(), uid, gid)
        os.fchmod(target.fileno(), mode)
        os.fsync(target.fileno())
    if mtime is not None:
        os.utime(dest + NEW, (mtime, mtime))
    os.rename(dest + NEW, dest)


def discard_new(dest):
    # type: (str) -> None
    """Remove the temporary file of an interrupted replace_file()."""
    _discard(os.path.realpath(dest) + NEW)


def remove_file(dest):
    # type: (str) -> None
    _discard(dest)


def _discard(path):
    # type: (str) -> None
    try:
        os.unlink(path)
    except OSError as error:
        if error.errno != errno.ENOENT:
            raise


def copy_entry(source, target):
    # type: (str, str) -> None
    """Copy a file, link or directory with owners, modes and times. Sockets and pipes are skipped."""
    info = os.lstat(source)
    if stat.S_ISLNK(info.st_mode):
        os.symlink(os.readlink(source), target)
    elif stat.S_ISDIR(info.st_mode):
        os.mkdir(target, 0o700)
        for name in os.listdir(source):
            copy_entry(os.path.join(source, name), os.path.join(target, name))
    elif stat.S_ISREG(info.st_mode):
        shutil.copyfile(source, target)
    else:
        return
    _copy_metadata(target, info)


def _copy_metadata(target, info):
    # type: (str, os.stat_result) -> None
    os.lchown(target, info.st_uid, info.st_gid)
    if not stat.S_ISLNK(info.st_mode):
        os.chmod(target, stat.S_IMODE(info.st_mode))
        os.utime(target, (info.st_atime, info.st_mtime))


def copy_settled(source, target, before):
    # type: (str, str, float) -> None
    """Copy the files last modified before a Unix time. The directory is in use, so files may disappear."""
    try:
        info = os.lstat(source)
        if stat.S_ISDIR(info.st_mode):
            os.mkdir(target, 0o700)
            for name in os.listdir(source):
                copy_settled(os.path.join(source, name), os.path.join(target, name), before)
        elif stat.S_ISREG(info.st_mode) and info.st_mtime < before:
            shutil.copyfile(source, target)
            _copy_metadata(target, info)
    except EnvironmentError as error:
        if error.errno != errno.ENOENT:
            raise


def mirror_entry(source, target, settled=None):
    # type: (str, str, Optional[float]) -> None
    """Make target identical to source. A directory is updated in place, because it may be a mount point.

    Files last modified before the Unix time settled are skipped if their size and mtime match.
    """
    info = os.lstat(source)
    if not stat.S_ISDIR(info.st_mode):
        if (stat.S_ISREG(info.st_mode) or stat.S_ISLNK(info.st_mode)) and not _is_settled(info, target, settled):
            _replace_entry(source, target)
        return
    if os.path.islink(target) or not os.path.isdir(target):
        remove_entry(target)
        os.mkdir(target, 0o700)
    wanted = set(os.listdir(source))
    for name in set(os.listdir(target)) - wanted:
        remove_entry(os.path.join(target, name))
    for name in sorted(wanted):
        mirror_entry(os.path.join(source, name), os.path.join(target, name), settled)
    _copy_metadata(target, info)


def _is_settled(info, target, settled):
    # type: (os.stat_result, str, Optional[float]) -> bool
    if settled is None or not stat.S_ISREG(info.st_mode) or info.st_mtime >= settled or not os.path.isfile(target):
        return False
    copy = os.stat(target)
    same = all(getattr(copy, name) == getattr(info, name) for name in ("st_size", "st_mode", "st_uid", "st_gid"))
    return same and abs(copy.st_mtime - info.st_mtime) < TIME_SLACK


def _replace_entry(source, target):
    # type: (str, str) -> None
    remove_entry(target + NEW)
    copy_entry(source, target + NEW)
    if os.path.isdir(target) and not os.path.islink(target):
        shutil.rmtree(target)
    os.rename(target + NEW, target)


def remove_entry(path):
    # type: (str) -> None
    if os.path.isdir(path) and not os.path.islink(path):
        shutil.rmtree(path)
    else:
        _discard(path)


def tree_listing(path):
    # type: (str) -> List[List[Any]]
    """Return a sorted listing with types, digests, owners and modes; [] if the path does not exist."""
    return sorted(_listing(path, "")) if os.path.lexists(path) else []


def _listing(path, name):
    # type: (str, str) -> List[List[Any]]
    info = os.lstat(path)
    owner = [info.st_uid, info.st_gid, stat.S_IMODE(info.st_mode)]
    if stat.S_ISLNK(info.st_mode):
        return [[name, "link", os.readlink(path)] + owner[:2]]
    if stat.S_ISREG(info.st_mode):
        return [[name, "file", digest_of(path)] + owner]
    if not stat.S_ISDIR(info.st_mode):
        return []
    children = [_listing(os.path.join(path, child), os.path.join(name, child)) for child in os.listdir(path)]
    return [[name, "folder", ""] + owner] + [found for child in children for found in child]


def size_of(path):
    # type: (str) -> int
    """Return the total size of the files below path."""
    if not os.path.isdir(path) or os.path.islink(path):
        return os.lstat(path).st_size
    return sum(size_of(os.path.join(path, name)) for name in os.listdir(path))


def sync_tree(path):
    # type: (str) -> None
    """Flush everything below path to disk."""
    if os.path.islink(path):
        return
    for name in os.listdir(path) if os.path.isdir(path) else []:
        sync_tree(os.path.join(path, name))
    sync_path(path)


def sync_path(path):
    # type: (str) -> None
    """Flush a file or a directory to disk."""
    descriptor = os.open(path, os.O_RDONLY)
    try:
        os.fsync(descriptor)
    finally:
        os.close(descriptor)
