# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Files and directories of a node: copied with owner and mode, compared, and replaced atomically.

A replaced file has its old or its new content, never a part of either, because it is written under another name and
then renamed. The copy, mirror or removal of a directory is not atomic, and reaches the disk only with sync_tree().

Whatever changes files here goes through links.py, so that a service's user cannot redirect root with a symbolic link.
Only replacing() and discard_new() take a path as it is. Copies keep owners, modes and times, but neither extended
attributes nor hard links, and skip sockets, pipes and devices. A mirror leaves those where they are.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import contextlib
import errno
import fcntl
import hashlib
import os
import shutil
import stat

from .. import _annotations as t  # noqa: F401
from .._errors import FleetError
from . import links

NEW = ".dbfleet-new"
"""Suffix of the temporary file in an atomic replacement."""

TIME_SLACK = 0.001
"""Tolerance in seconds for a copy's mtime, because Python 2.7 lacks nanosecond precision."""

CHUNK_BYTES = 1 << 20


def digest_of(path):
    # type: (str) -> str
    """Return the SHA-256 of a file in hexadecimal."""
    digest = hashlib.sha256()
    with open(path, "rb") as source:
        while True:
            chunk = source.read(CHUNK_BYTES)
            if not chunk:
                return digest.hexdigest()
            digest.update(chunk)


def properties(path):
    # type: (str) -> dict[str, t.Any]
    """Return a file's digest, owner and mode."""
    info = os.stat(path)
    return {"sha256": digest_of(path), "uid": info.st_uid, "gid": info.st_gid, "mode": stat.S_IMODE(info.st_mode)}


def ownership(path):
    # type: (str) -> dict[str, t.Any]
    """Return a path with its owner and mode, for restore_owner()."""
    info = os.stat(path)
    return {"path": path, "uid": info.st_uid, "gid": info.st_gid, "mode": stat.S_IMODE(info.st_mode)}


def restore_owner(wanted):
    # type: (dict[str, t.Any]) -> bool
    """Restore a directory's recorded owner and mode; return whether they had changed.

    wanted is a result of ownership() with the key below. If that is true, the entries below the directory that have its
    present owner get the recorded one too. Safe links are followed, as by chown -R -L.
    """
    if not os.path.isdir(wanted["path"]):
        return False
    present = ownership(wanted["path"])
    present_owner = (present["uid"], present["gid"])
    wanted_owner = (wanted["uid"], wanted["gid"])
    if present_owner == wanted_owner and present["mode"] == wanted["mode"]:
        return False
    with links.held(wanted["path"]) as directory:
        if wanted["below"] and present_owner != wanted_owner:
            _chown_tree(directory, present_owner, wanted_owner, set())
        os.chown(directory, wanted["uid"], wanted["gid"])
        os.chmod(directory, wanted["mode"])
    return True


def _chown_tree(directory, old_owner, new_owner, seen):
    # type: (str, tuple[int, int], tuple[int, int], set[tuple[int, int]]) -> None
    """Give old_owner's entries below a directory to new_owner. seen: device and inode of the directories visited."""
    new_uid, new_gid = new_owner
    for name in os.listdir(directory):
        path = os.path.join(directory, name)
        try:
            with links.held(path, follow=os.path.islink(path)) as entry:
                info = os.stat(entry)
                if (info.st_uid, info.st_gid) == old_owner:
                    os.chown(entry, new_uid, new_gid)
                inode = (info.st_dev, info.st_ino)
                if stat.S_ISDIR(info.st_mode) and inode not in seen:
                    seen.add(inode)
                    _chown_tree(entry, old_owner, new_owner, seen)
        except FleetError:  # an unsafe link
            continue
        except OSError as error:
            # A running server may remove files meanwhile (ENOENT), and a socket cannot be opened (ENXIO).
            if error.errno not in (errno.ENOENT, errno.ENXIO):
                raise


def close_on_exec(descriptor):
    # type: (int) -> None
    """Keep child processes from inheriting a descriptor: a daemon would hold an inherited lock forever."""
    fcntl.fcntl(descriptor, fcntl.F_SETFD, fcntl.fcntl(descriptor, fcntl.F_GETFD) | fcntl.FD_CLOEXEC)


@contextlib.contextmanager
def replacing(path, suffix=NEW, mode=0o600, durable=True):
    # type: (str, str, int, bool) -> t.Iterator[t.Any]
    """Yield a new file, path + suffix, that atomically replaces path unless the block fails.

    durable flushes it to disk first. The umask applies to mode. In a directory that a service can write to, use
    write_file(), which also holds the directory.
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
    # type: (str, str, int, int, int, t.Optional[float]) -> None
    """Atomically replace dest, or the target of that link, with a copy of source.

    Only root can read the copy until it has its owner and mode. mtime defaults to now.
    """
    with links.held(source) as origin, open(origin, "rb") as stream:
        write_file(stream, dest, (uid, gid, mode), mtime)


def write_file(stream, dest, owner, mtime=None):
    # type: (t.Any, str, tuple[int, int, int], t.Optional[float]) -> None
    """Like replace_file(), with the content of a stream. owner: uid, gid and mode."""
    uid, gid, mode = owner
    with links.inside(links.resolve(dest)) as safe, replacing(safe) as target:
        shutil.copyfileobj(stream, target)
        target.flush()
        os.fchown(target.fileno(), uid, gid)
        os.fchmod(target.fileno(), mode)
        if mtime is not None:
            with links.held(safe + NEW, follow=False) as written:
                os.utime(written, (mtime, mtime))


def replace_with_link(dest, target, uid, gid):
    # type: (str, str, int, int) -> None
    """Atomically make dest a symbolic link, in place of any file or link."""
    with links.inside(dest) as safe:
        _discard(safe + NEW)
        os.symlink(target, safe + NEW)
        os.lchown(safe + NEW, uid, gid)
        os.rename(safe + NEW, safe)


def discard_new(dest):
    # type: (str) -> None
    """Remove the temporary file of an interrupted replace_file()."""
    partial = os.path.realpath(dest) + NEW
    if os.path.lexists(partial):  # a link can lead to a path that is not valid
        _discard(partial)


def remove_file(dest):
    # type: (str) -> None
    """Remove a file or a link, if it exists."""
    if os.path.lexists(dest):
        with links.inside(dest) as safe:
            _discard(safe)


def _discard(path):
    # type: (str) -> None
    """Unlink a path, if it exists."""
    try:
        os.unlink(path)
    except OSError as error:
        if error.errno != errno.ENOENT:
            raise


def copy_entry(source, target):
    # type: (str, str) -> None
    """Copy a file, link or directory with owners, modes and times. Sockets and pipes are skipped."""
    with links.inside(source) as origin, links.inside(target) as copy:
        _copy(origin, copy, before=None)


def copy_settled(source, target, before):
    # type: (str, str, float) -> None
    """Copy the directories, and the files last modified before a Unix time, but no links.

    The source is in use, so files that disappear meanwhile are skipped.
    """
    if os.path.lexists(source):
        with links.inside(source) as origin, links.inside(target) as copy:
            _copy(origin, copy, before)


def _copy(source, target, before):
    # type: (str, str, t.Optional[float]) -> None
    """Copy as copy_settled() does, or as copy_entry() if before is None. Both paths are in held directories."""
    copies_everything = before is None
    try:
        info = os.lstat(source)
        if stat.S_ISLNK(info.st_mode):
            if copies_everything:
                os.symlink(os.readlink(source), target)
                os.lchown(target, info.st_uid, info.st_gid)
            return
        is_due_file = stat.S_ISREG(info.st_mode) and (before is None or info.st_mtime < before)
        if is_due_file or stat.S_ISDIR(info.st_mode):
            with links.held(source, follow=False) as origin:
                _copy_content(origin, target, before)
    except EnvironmentError as error:
        if copies_everything or error.errno != errno.ENOENT:
            raise


def _copy_content(origin, target, before):
    # type: (str, str, t.Optional[float]) -> None
    """Copy a held file or directory. Only root can read the copy until it is complete."""
    info = os.stat(origin)
    if stat.S_ISDIR(info.st_mode):
        os.mkdir(target, 0o700)
    else:
        _discard(target)
        os.close(os.open(target, os.O_WRONLY | os.O_CREAT | os.O_EXCL, 0o600))
    with links.held(target, follow=False) as copy:
        if stat.S_ISDIR(info.st_mode):
            for name in os.listdir(origin):
                _copy(os.path.join(origin, name), os.path.join(copy, name), before)
        elif stat.S_ISREG(info.st_mode):
            shutil.copyfile(origin, copy)
        _copy_metadata(copy, info)


def _copy_metadata(held, info):
    # type: (str, os.stat_result) -> None
    os.chown(held, info.st_uid, info.st_gid)
    os.chmod(held, stat.S_IMODE(info.st_mode))
    os.utime(held, (info.st_atime, info.st_mtime))


def mirror_entry(source, target, settled=None):
    # type: (str, str, t.Optional[float]) -> None
    """Make target identical to source. A directory is updated in place, because it may be a mount point.

    Files last modified before the Unix time settled are skipped if their size and mtime match.
    """
    with links.inside(source) as origin, links.inside(target) as copy:
        _mirror(origin, copy, settled)


def _mirror(source, target, settled):
    # type: (str, str, t.Optional[float]) -> None
    """Mirror one entry. Both paths are in held directories."""
    info = os.lstat(source)
    if stat.S_ISDIR(info.st_mode):
        _mirror_directory(source, target, settled, info)
        return
    is_file_or_link = stat.S_ISREG(info.st_mode) or stat.S_ISLNK(info.st_mode)
    if not is_file_or_link or _has_settled_copy(info, target, settled):
        return
    _remove(target + NEW)
    _copy(source, target + NEW, before=None)
    if is_directory(target):  # a rename cannot replace it
        _remove(target)
    os.rename(target + NEW, target)


def _mirror_directory(source, target, settled, info):
    # type: (str, str, t.Optional[float], os.stat_result) -> None
    if not is_directory(target):
        _remove(target)
        os.mkdir(target, 0o700)
    with links.held(source, follow=False) as origin, links.held(target, follow=False) as copy:
        wanted = set(os.listdir(origin))
        for name in set(os.listdir(copy)) - wanted:
            if not is_special(os.path.join(copy, name)):
                _remove(os.path.join(copy, name))
        for name in sorted(wanted):
            _mirror(os.path.join(origin, name), os.path.join(copy, name), settled)
        _copy_metadata(copy, info)


def _has_settled_copy(info, target, settled):
    # type: (os.stat_result, str, t.Optional[float]) -> bool
    """Return whether a file was last modified before settled, and target has its size, mode, owner and mtime."""
    if settled is None or info.st_mtime >= settled:
        return False
    if not stat.S_ISREG(info.st_mode) or not os.path.isfile(target):
        return False
    copy = os.stat(target)
    if copy.st_size != info.st_size or copy.st_mode != info.st_mode:
        return False
    if copy.st_uid != info.st_uid or copy.st_gid != info.st_gid:
        return False
    return abs(copy.st_mtime - info.st_mtime) < TIME_SLACK


def is_directory(path):
    # type: (str) -> bool
    """Return whether a path is a directory itself, and not a link to one."""
    return os.path.isdir(path) and not os.path.islink(path)


def is_special(path):
    # type: (str) -> bool
    """Return whether a path is itself a socket, a pipe or a device, which no copy has."""
    if os.path.islink(path) or not os.path.exists(path):
        return False
    return not os.path.isfile(path) and not os.path.isdir(path)


def remove_entry(path):
    # type: (str) -> None
    """Remove a file, a link, or a directory with all below it, if it exists. A link's target stays."""
    if os.path.lexists(path):
        with links.inside(path) as safe:
            _remove(safe)


def _remove(path):
    # type: (str) -> None
    """Like remove_entry(), for a path in a held directory."""
    if not os.path.lexists(path):
        return
    for entry in links.tree(path):
        if is_directory(entry):
            os.rmdir(entry)
        else:
            _discard(entry)


def tree_listing(path):
    # type: (str) -> list[list[t.Any]]
    """Return a sorted listing of path and all below it, or [] if it does not exist. Backups store these rows:

    [NAME, "file", DIGEST, UID, GID, MODE], [NAME, "folder", "", UID, GID, MODE] or [NAME, "link", TARGET, UID, GID]
    """
    if not os.path.lexists(path):
        return []
    return sorted(_listing(path, ""))


def _listing(path, name):
    # type: (str, str) -> list[list[t.Any]]
    """Return the rows of path and all below it. name is its path relative to the top of the listing."""
    info = os.lstat(path)
    mode = stat.S_IMODE(info.st_mode)
    if stat.S_ISLNK(info.st_mode):
        return [[name, "link", os.readlink(path), info.st_uid, info.st_gid]]
    if stat.S_ISREG(info.st_mode):
        return [[name, "file", digest_of(path), info.st_uid, info.st_gid, mode]]
    if not stat.S_ISDIR(info.st_mode):
        return []
    rows = [[name, "folder", "", info.st_uid, info.st_gid, mode]]
    for child in os.listdir(path):
        rows += _listing(os.path.join(path, child), os.path.join(name, child))
    return rows


def size_of(path):
    # type: (str) -> int
    """Return the total size of the files below path."""
    if not is_directory(path):
        return os.lstat(path).st_size
    return sum(size_of(os.path.join(path, name)) for name in os.listdir(path))


def sync_tree(path):
    # type: (str) -> None
    """Flush everything below path to disk."""
    if os.path.islink(path) or is_special(path):  # opening a pipe would wait for its writer
        return
    if os.path.isdir(path):
        for name in os.listdir(path):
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
