# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Copies files into a backup, and lists them as it goes. The product chooses the files and their order.

A copy gets its original's owner, mode and time where the storage allows, for a restore by hand. The list always has them.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import errno
import grp
import io
import json
import os
import pwd
import stat

from ansible.module_utils.common.text.converters import to_bytes

from .. import _annotations as t  # noqa: F401
from .._errors import FleetError
from .._host import links
from .._host.paths import list_dir, path_text, status, unless_removed
from . import manifest, streams

NOT_STORED = (errno.EPERM, errno.EACCES, errno.EINVAL, errno.EOPNOTSUPP, errno.ENOSYS)
"""How a storage refuses owners, modes or links."""
PERMISSIONS = 0o777
STAT_BLOCK_BYTES = 512
SEEK_DATA = 3
SEEK_HOLE = 4


def allocated(path, info):
    # type: (str, os.stat_result) -> int
    """Return the bytes of a file without its holes. Few blocks can also mean that its file system compresses it."""
    if not stat.S_ISREG(info.st_mode) or STAT_BLOCK_BYTES * info.st_blocks >= info.st_size:
        return info.st_size
    descriptor = os.open(path, os.O_RDONLY | os.O_NONBLOCK)
    total = 0
    end = 0
    try:
        while end < info.st_size:
            start = os.lseek(descriptor, end, SEEK_DATA)
            end = os.lseek(descriptor, start, SEEK_HOLE)
            total += end - start
    except OSError as error:
        if error.errno != errno.ENXIO:  # which means that only a hole is left
            return info.st_size
    finally:
        os.close(descriptor)
    return min(total, info.st_size)


class Writer(object):
    """Fills an empty backup, as a context manager.

    A path is the real one on the host. A source is where to read it instead, such as in a clone.
    """

    def __init__(self, backup, meter):
        # type: (str, t.Any) -> None
        self.backup = backup
        self.meter = meter
        self.totals = {"files": 0, "bytes": 0, "allocated_bytes": 0}
        self._names = {}  # type: dict[tuple[int, int], tuple[str, str]]
        os.mkdir(os.path.join(backup, manifest.FILES), 0o700)
        os.mkdir(os.path.join(backup, manifest.PACKAGE), 0o700)
        self._entries = io.open(os.path.join(backup, manifest.ENTRIES), "wb")  # noqa: SIM115 (closed on exit)
        self._sums = io.open(os.path.join(backup, manifest.SUMS), "wb")  # noqa: SIM115

    def __enter__(self):
        # type: () -> Writer
        return self

    def __exit__(self, *_error):
        # type: (t.Any) -> None
        with self._entries, self._sums:
            for listing in (self._entries, self._sums):
                listing.flush()
                os.fsync(listing.fileno())

    def has(self, path):
        # type: (str) -> bool
        """Return whether a path has been added."""
        return os.path.lexists(self.copy_of(path))

    def copy_of(self, path):
        # type: (str) -> str
        """Return where a path is in the backup."""
        return os.path.join(self.backup, manifest.FILES + path)

    def add_configuration(self, path, omit):
        # type: (str, t.Iterable[str]) -> list[str]
        """Add a file, or a directory with all below it except the paths in omit. Links stay links, and are returned."""
        if path in omit:
            return []
        info = status(path, follow=False)
        found = []
        if info and stat.S_ISLNK(info.st_mode):
            self._add_link(path, info)
            found.append(path)
        elif info and stat.S_ISREG(info.st_mode):
            self.add_file(path)
        elif info and stat.S_ISDIR(info.st_mode) and self.add_directory(path):
            for name in list_dir(path):
                found += self.add_configuration(os.path.join(path, name), omit)
        return found

    def add_directory(self, path, source=None):
        # type: (str, t.Optional[str]) -> bool
        """Add a directory and its parents, without content. Return False if it has gone."""
        if self.has(path):
            return True
        info = status(source or path, follow=True)
        if info is None or not self.add_directory(os.path.dirname(path)):
            return False
        os.mkdir(self.copy_of(path), 0o700)
        _imitate(self.copy_of(path), info, stat.S_IRWXU)
        self._list(manifest.FILES + path, "directory", info)
        return True

    def add_file(self, path):
        # type: (str) -> bool
        """Add a file as it is when it is opened, even if it then grows or is replaced. Return False if it has gone."""
        if self.has(path):
            return True
        try:
            with links.held(path) as origin:
                reader = io.open(origin, "rb")  # noqa: SIM115 (closed below)
        except EnvironmentError as error:
            if error.errno != errno.ENOENT:
                raise
            return False
        with reader:
            return self.add_open_file(path, reader)

    def add_open_file(self, path, reader, length=None):
        # type: (str, t.Any, t.Optional[int]) -> bool
        """Add an open file, or only so many bytes of it. Return False if its directory has gone."""
        if not self.add_directory(os.path.dirname(path)):
            return False
        self._store(reader, manifest.FILES + path, length)
        return True

    def add_placeholder(self, path):
        # type: (str) -> None
        """Add a directory or a file without its content."""
        if os.path.isdir(path):
            self.add_directory(path)
        elif not self.has(path):
            with unless_removed(), links.held(path) as origin, io.open(origin, "rb") as reader:
                self.add_open_file(path, reader, length=0)

    def add_package(self, path):
        # type: (str) -> None
        """Add a file to package/."""
        with io.open(path, "rb") as reader:
            self._store(reader, os.path.join(manifest.PACKAGE, os.path.basename(path)))

    def _store(self, reader, name, length=None):
        # type: (t.Any, str, t.Optional[int]) -> None
        info = os.fstat(reader.fileno())
        if length is None:
            length = info.st_size
        target = os.path.join(self.backup, name)
        with io.open(target, "wb") as writer:
            size, digest = streams.copy(reader, writer, length, self.meter)
            streams.drop_cache(writer.fileno())
        if size != length:
            problem = "The original of {0} was truncated while it was copied".format(path_text(name))
            raise FleetError(problem, remedy="repeat the backup", reason="source")
        _imitate(target, info, stat.S_IRUSR)
        self._list(name, "file", info, size=size, sha256=digest)
        self._sums.write(_sum_line(digest, name))
        self.totals["files"] += 1
        self.totals["bytes"] += size
        self.totals["allocated_bytes"] += min(size, allocated("/proc/self/fd/{0}".format(reader.fileno()), info))

    def _add_link(self, path, info):
        # type: (str, os.stat_result) -> None
        if self.has(path):
            return
        target = os.readlink(path)
        _if_stored(os.symlink, target, self.copy_of(path))
        self._list(manifest.FILES + path, "link", info, target=path_text(target))

    def _list(self, name, kind, info, **details):
        # type: (str, str, os.stat_result, t.Any) -> None
        owner = (info.st_uid, info.st_gid)
        if owner not in self._names:
            self._names[owner] = (_name_of(pwd.getpwuid, info.st_uid), _name_of(grp.getgrgid, info.st_gid))
        user, group = self._names[owner]
        entry = {
            "path": path_text(name),
            "type": kind,
            "uid": info.st_uid,
            "gid": info.st_gid,
            "user": user,
            "group": group,
            "mode": stat.S_IMODE(info.st_mode),
            "mtime": info.st_mtime,
        }
        entry.update(details)
        self._entries.write(json.dumps(entry, sort_keys=True).encode("ascii") + b"\n")
        self.meter.add()


def _name_of(look_up, number):
    # type: (t.Callable[[int], t.Any], int) -> str
    """Return the name of a user or group, or "" if the host has none for that number."""
    try:
        return str(look_up(number)[0])
    except KeyError:
        return ""


def _imitate(path, info, needed):
    # type: (str, os.stat_result, int) -> None
    """Give a copy its original's time, mode and owner. needed: permissions for a root that NFS takes for nobody."""
    _if_stored(os.utime, path, (info.st_atime, info.st_mtime))
    _if_stored(os.chmod, path, info.st_mode & PERMISSIONS | needed)
    _if_stored(os.chown, path, info.st_uid, info.st_gid)


def _if_stored(operation, *arguments):
    # type: (t.Callable[..., None], t.Any) -> None
    """Do what the storage may not support."""
    try:
        operation(*arguments)
    except OSError as error:
        if error.errno not in NOT_STORED:
            raise


def _sum_line(digest, name):
    # type: (str, str) -> bytes
    """Return a line as sha256sum writes it."""
    plain = to_bytes(name)
    escaped = plain.replace(b"\\", b"\\\\").replace(b"\n", b"\\n")
    marker = b"" if escaped == plain else b"\\"
    return marker + to_bytes(digest) + b"  " + escaped + b"\n"
