# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Mirrors a directory or file of InfluxDB: immutable files as hard links, everything else as copies.

The server appends to WAL segments, series files and index logs in place, so a link to one of them would change with it.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import errno
import io
import os
import stat
import time

from ..._errors import FleetError
from ..._host import links
from ..._host.files import remove_entry
from ..._host.paths import free_space, list_dir, path_text
from ..formats import tombstones, tsm_file, wal
from ..formats.shard import unless_removed

try:
    from typing import Any, Callable, Dict, Iterator, List, Optional, Tuple  # noqa: F401 (read by type comments)
except ImportError:  # Python 2.7 on the node has no typing
    pass

IMMUTABLE = (tsm_file.SUFFIX, ".tsi")
IGNORED = (".tmp", ".compacting", ".initializing", "lost+found")
CANNOT_LINK = (errno.EXDEV, errno.EPERM, errno.EMLINK, errno.EOPNOTSUPP, errno.ENOSYS)
ZEROS = b"\0" * (1 << 16)
RESERVE = 64 << 20
"""Bytes that a copy leaves free, so that the server can still write."""
SHARD_DEPTH = 3
DIRECTORY = ()


class Mirror(object):
    """Each sync() transfers only what changed since the one before. reuse: an earlier mirror whose copies may be linked.

    omit says whether to leave out a relative path.
    """

    def __init__(self, source, target, reuse=None, omit=lambda _path: False):
        # type: (str, str, Optional[str], Callable[[str], bool]) -> None
        self.source = source
        self.target = target
        self.copied_immutable = False
        self._reuse = reuse
        self._omit = omit
        self._seen = {}  # type: Dict[str, Dict[str, Tuple[Any, ...]]]
        self._live = self._keep_lost = False

    def sync(self, live=False, keep_lost=False):
        # type: (bool, bool) -> None
        """live: the server is running. keep_lost: keep TSM files that disappeared although the server had no reason to remove them."""
        self._live, self._keep_lost = live, keep_lost
        if os.path.isdir(self.source):
            self._sync_directory("", os.stat(self.source))
        elif os.path.isfile(self.source):
            _copy(self.source, self.target, os.stat(self.source), 0)

    def shard_files(self):
        # type: () -> Iterator[Tuple[str, str, int, float]]
        """Yield shard, name, size and modification time of the files directly in each shard's directory."""
        for directory, entries in self._seen.items():
            if directory.count(os.sep) == SHARD_DEPTH and "/_series/" not in directory:
                for name, entry in entries.items():
                    if entry != DIRECTORY:
                        yield directory[1:], name, entry[1], entry[2]

    def _sync_directory(self, directory, info):
        # type: (str, os.stat_result) -> None
        """A compaction replaces files during the pass, so a live directory is read until its listing is stable."""
        if directory not in self._seen:
            links.make_dirs(self.target + directory, 0o700)
            _set_ownership(self.target + directory, info)
            self._seen[directory] = {}
        for _attempt in range(10):
            names = self._names(directory)
            self._remove_gone(directory, names)
            for name in names:
                self._sync_entry(directory, name)
            if not self._live or names == self._names(directory):
                return

    def _names(self, directory):
        # type: (str) -> List[str]
        """The series file comes last, because it must know every series that the indexes refer to."""
        names = [name for name in list_dir(self.source + directory) if not _is_ignored(directory, name)]
        return sorted(
            (name for name in names if not self._omit(os.path.join(directory[1:], name))), key="_series".__eq__
        )

    def _remove_gone(self, directory, names):
        # type: (str, List[str]) -> None
        seen = self._seen[directory]
        for name in [
            one
            for one in set(seen).difference(names)
            if not (self._keep_lost and _is_lost(directory, one, seen, names))
        ]:
            path = directory + os.sep + name
            remove_entry(self.target + path)
            if seen.pop(name) == DIRECTORY:
                self._seen = {
                    one: entries for one, entries in self._seen.items() if not (one + os.sep).startswith(path + os.sep)
                }

    def _sync_entry(self, directory, name):
        # type: (str, str) -> None
        path, seen = directory + os.sep + name, self._seen[directory]
        try:
            info = os.stat(self.source + path)
            if stat.S_ISDIR(info.st_mode):
                seen[name] = DIRECTORY
                self._sync_directory(path, info)
            elif stat.S_ISREG(info.st_mode) and seen.get(name) != (info.st_ino, info.st_size, info.st_mtime, True):
                is_settled = name.endswith(IMMUTABLE + (wal.SUFFIX,)) or _is_settled(info)
                self._transfer(path, info, seen.get(name))
                seen[name] = (info.st_ino, info.st_size, info.st_mtime, is_settled)
        except EnvironmentError as error:
            if error.errno != errno.ENOENT:
                raise

    def _transfer(self, path, info, before):
        # type: (str, os.stat_result, Optional[Tuple[Any, ...]]) -> None
        source, target = self.source + path, self.target + path
        if before and path.endswith(wal.SUFFIX) and before[0] == info.st_ino and before[1] < info.st_size:
            _copy(source, target, info, before[1])
            return
        remove_entry(target)
        if path.endswith(IMMUTABLE):
            if _link(source, target):
                return
            self.copied_immutable = True
            if self._reuse and _is_copy(self._reuse + path, info) and _link(self._reuse + path, target):
                return
        _copy(source, target, info, 0)


def _is_ignored(directory, name):
    # type: (str, str) -> bool
    """Databases and retention policies may have any name, so temporary files are recognized only below them."""
    return name.endswith(IGNORED) if directory.count(os.sep) >= SHARD_DEPTH else (directory, name) == ("", "lost+found")


def _is_lost(directory, name, before, names):
    # type: (str, str, Dict[str, Any], List[str]) -> bool
    """A compaction leaves a new file of at least the same generation, unless tombstones covered everything.

    Whether a whole shard was dropped on purpose is decided later, from the metadata.
    """
    if not name.endswith(tsm_file.SUFFIX):
        return (
            directory.count(os.sep) < SHARD_DEPTH
            and before[name] == DIRECTORY
            and "/_series" not in directory + os.sep + name
        )
    if os.path.splitext(name)[0] + tombstones.SUFFIX in before:
        return False
    compacted = [
        one for one in names if one.endswith(tsm_file.SUFFIX) and one > name and not one.endswith("-000000001.tsm")
    ]
    return not compacted


def _is_settled(info):
    # type: (os.stat_result) -> bool
    """Return whether a further write would change the modification time. Some file systems store whole seconds."""
    return time.time() - info.st_mtime > (0.05 if info.st_mtime % 1 else 2.0)


def _is_copy(path, info):
    # type: (str, os.stat_result) -> bool
    with unless_removed():
        copy = os.stat(path)
        return copy.st_size == info.st_size and abs(copy.st_mtime - info.st_mtime) < 0.001
    return False


def link_or_copy(source, target, info):
    # type: (str, str, os.stat_result) -> None
    if not (source.endswith(IMMUTABLE) and _link(source, target)):
        _copy(source, target, info, 0)


def _link(source, target):
    # type: (str, str) -> bool
    try:
        with links.inside(target) as safe:
            os.link(links.resolve(source) if os.path.islink(source) else source, safe)
    except OSError as error:
        if error.errno not in CANNOT_LINK:
            raise
        return False
    return True


def _copy(source, target, info, start):
    # type: (str, str, os.stat_result, int) -> None
    """Copy from an offset up to the size in info. Zeros become holes, because series files are sparse."""
    left = info.st_size - start
    if left > len(ZEROS) and free_space(target)["free"] < min(left, 512 * info.st_blocks) + RESERVE:
        raise FleetError(
            "There is not enough disk space to copy {0} to {1}".format(path_text(source), path_text(target)),
            remedy="free some",
        )
    if not start:
        links.create(target).close()
    with links.held(source) as origin, links.held(target) as copy, io.open(origin, "rb") as reader, io.open(
        copy, "r+b"
    ) as writer:
        reader.seek(start)
        writer.seek(start)
        while left > 0:
            chunk = reader.read(min(left, len(ZEROS)))
            left -= len(ZEROS)
            if chunk == ZEROS:
                writer.seek(len(chunk), os.SEEK_CUR)
            else:
                writer.write(chunk)
        writer.truncate()
        os.utime(copy, (info.st_atime, info.st_mtime))
    _set_ownership(target, info)


def _set_ownership(path, info):
    # type: (str, os.stat_result) -> None
    with links.held(path) as safe:
        os.chown(safe, info.st_uid, info.st_gid)
        os.chmod(safe, stat.S_IMODE(info.st_mode))
