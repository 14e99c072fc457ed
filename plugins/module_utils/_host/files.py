# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Files and directories of a node: copied with owner and mode, compared, and replaced atomically."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import contextlib
import errno
import fcntl
import hashlib
import os
import shutil
import stat

from .._errors import FleetError
from . import links

try:
    from typing import Any, Dict, Iterator, List, Optional, Set, Tuple  # noqa: F401 (read by type comments)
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

    With below, its content is restored too. Safe links are followed, as by chown -R -L.
    """
    now = ownership(wanted["path"]) if os.path.isdir(wanted["path"]) else wanted
    changed = [name for name in ("uid", "gid", "mode") if now[name] != wanted[name]]
    if not changed:
        return False
    with links.held(wanted["path"]) as directory:
        if wanted["below"] and changed != ["mode"]:
            _chown_tree(directory, (now["uid"], now["gid"]), (wanted["uid"], wanted["gid"]), set())
        os.chown(directory, wanted["uid"], wanted["gid"])
        os.chmod(directory, wanted["mode"])
    return True


def _chown_tree(directory, old_owner, new_owner, seen):
    # type: (str, Tuple[int, int], Tuple[int, int], Set[Tuple[int, int]]) -> None
    """Change the owner of old_owner's files to new_owner, recursively. A running server may add and remove files meanwhile."""
    for name in os.listdir(directory):
        path = os.path.join(directory, name)
        try:
            with links.held(path, follow=os.path.islink(path)) as entry:
                info = os.stat(entry)
                if (info.st_uid, info.st_gid) == old_owner:
                    os.chown(entry, new_owner[0], new_owner[1])
                if stat.S_ISDIR(info.st_mode) and (info.st_dev, info.st_ino) not in seen:
                    seen.add((info.st_dev, info.st_ino))
                    _chown_tree(entry, old_owner, new_owner, seen)
        except FleetError:  # an unsafe link
            continue
        except OSError as error:
            if error.errno not in (errno.ENOENT, errno.ENXIO):  # the second for a socket
                raise


def close_on_exec(descriptor):
    # type: (int) -> None
    """Keep child processes from inheriting a descriptor: a daemon would hold an inherited lock forever."""
    fcntl.fcntl(descriptor, fcntl.F_SETFD, fcntl.fcntl(descriptor, fcntl.F_GETFD) | fcntl.FD_CLOEXEC)


@contextlib.contextmanager
def replacing(path, suffix=NEW, mode=0o600, durable=True):
    # type: (str, str, int, bool) -> Iterator[Any]
    """Yield a new file, path + suffix, that atomically replaces path unless the block fails. durable flushes it to disk first.

    The umask applies to mode. In a directory that a service can write to, use write_file(), which also holds the directory.
    """
    partial = path + suffix
    _discard(partial)
    descriptor = os.open(partial, os.O_WRONLY | os.O_CREAT | os.O_EXCL, mode)
    try:
        with os.fdopen(descriptor, "wb") as target:
            close_on_exec(descriptor)
            yield target
            if durable:
                target.flush()
                os.fsync(descriptor)
        os.rename(partial, path)
    except Exception:
        _discard(partial)
        raise


def replace_file(source, dest, uid, gid, mode, mtime=None):
    # type: (str, str, int, int, int, Optional[float]) -> None
    """Atomically replace dest, or the target of that link, with a copy of source.

    Only root can read the copy until it has its owner and mode. mtime defaults to now.
    """
    with links.held(source) as origin, open(origin, "rb") as stream:
        write_file(stream, dest, (uid, gid, mode), mtime)


def write_file(stream, dest, owner, mtime=None):
    # type: (Any, str, Tuple[int, int, int], Optional[float]) -> None
    """The same with the content of a stream. owner: uid, gid and mode."""
    with links.inside(links.resolve(dest)) as safe, replacing(safe) as target:
        shutil.copyfileobj(stream, target)
        target.flush()
        os.fchown(target.fileno(), owner[0], owner[1])
        os.fchmod(target.fileno(), owner[2])
        if mtime is not None:
            with links.held(safe + NEW, follow=False) as written:
                os.utime(written, (mtime, mtime))


def discard_new(dest):
    # type: (str) -> None
    """Remove the temporary file of an interrupted replace_file()."""
    _discard(os.path.realpath(dest) + NEW)


def remove_file(dest):
    # type: (str) -> None
    if os.path.lexists(dest):
        with links.inside(dest) as safe:
            _discard(safe)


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
    with links.inside(source) as origin, links.inside(target) as copy:
        _copy(origin, copy, None)


def copy_settled(source, target, before):
    # type: (str, str, float) -> None
    """Copy the files last modified before a Unix time. The directory is in use, so files may disappear."""
    if os.path.lexists(source):
        with links.inside(source) as origin, links.inside(target) as copy:
            _copy(origin, copy, before)


def _copy(source, target, before):
    # type: (str, str, Optional[float]) -> None
    """Both paths are in held directories."""
    try:
        info = os.lstat(source)
        if stat.S_ISLNK(info.st_mode) and before is None:
            os.symlink(os.readlink(source), target)
            os.lchown(target, info.st_uid, info.st_gid)
        elif stat.S_ISDIR(info.st_mode) or (stat.S_ISREG(info.st_mode) and (before is None or info.st_mtime < before)):
            with links.held(source, follow=False) as origin:
                _copy_content(origin, target, before)
    except EnvironmentError as error:
        if error.errno != errno.ENOENT or before is None:
            raise


def _copy_content(origin, target, before):
    # type: (str, str, Optional[float]) -> None
    info = os.stat(origin)
    if stat.S_ISDIR(info.st_mode):
        os.mkdir(target, 0o700)
    else:
        _discard(target)
        os.close(os.open(target, os.O_WRONLY | os.O_CREAT | os.O_EXCL, 0o600))
    with links.held(target, follow=False) as copy:
        for name in os.listdir(origin) if stat.S_ISDIR(info.st_mode) else ():
            _copy(os.path.join(origin, name), os.path.join(copy, name), before)
        if stat.S_ISREG(info.st_mode):
            shutil.copyfile(origin, copy)
        _copy_metadata(copy, info)


def _copy_metadata(held, info):
    # type: (str, os.stat_result) -> None
    os.chown(held, info.st_uid, info.st_gid)
    os.chmod(held, stat.S_IMODE(info.st_mode))
    os.utime(held, (info.st_atime, info.st_mtime))


def mirror_entry(source, target, settled=None):
    # type: (str, str, Optional[float]) -> None
    """Make target identical to source. A directory is updated in place, because it may be a mount point.

    Files last modified before the Unix time settled are skipped if their size and mtime match.
    """
    with links.inside(source) as origin, links.inside(target) as copy:
        _mirror(origin, copy, settled)


def _mirror(source, target, settled):
    # type: (str, str, Optional[float]) -> None
    info = os.lstat(source)
    if not stat.S_ISDIR(info.st_mode):
        if (stat.S_ISREG(info.st_mode) or stat.S_ISLNK(info.st_mode)) and not _is_settled(info, target, settled):
            _remove(target + NEW)
            _copy(source, target + NEW, None)
            if os.path.isdir(target) and not os.path.islink(target):
                _remove(target)
            os.rename(target + NEW, target)
        return
    if os.path.islink(target) or not os.path.isdir(target):
        _remove(target)
        os.mkdir(target, 0o700)
    with links.held(source, follow=False) as origin, links.held(target, follow=False) as copy:
        wanted = set(os.listdir(origin))
        for name in set(os.listdir(copy)) - wanted:
            _remove(os.path.join(copy, name))
        for name in sorted(wanted):
            _mirror(os.path.join(origin, name), os.path.join(copy, name), settled)
        _copy_metadata(copy, info)


def _is_settled(info, target, settled):
    # type: (os.stat_result, str, Optional[float]) -> bool
    if settled is None or not stat.S_ISREG(info.st_mode) or info.st_mtime >= settled or not os.path.isfile(target):
        return False
    copy = os.stat(target)
    same = all(getattr(copy, name) == getattr(info, name) for name in ("st_size", "st_mode", "st_uid", "st_gid"))
    return same and abs(copy.st_mtime - info.st_mtime) < TIME_SLACK


def remove_entry(path):
    # type: (str) -> None
    if os.path.lexists(path):
        with links.inside(path) as safe:
            _remove(safe)


def _remove(path):
    # type: (str) -> None
    for entry in links.tree(path) if os.path.lexists(path) else ():
        (os.rmdir if os.path.isdir(entry) and not os.path.islink(entry) else _discard)(entry)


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
