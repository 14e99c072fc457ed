# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Mirrors a directory or file of InfluxDB: immutable files as hard links, everything else as copies.

The server appends to WAL segments, series files and index logs in place, so a link to one of them would change with it.
Immutable files are copied too where a link is impossible. The source is only read, and temporary files are left out.

A pass over a running server is not atomic: a file that disappears halfway is skipped. A later pass recognizes a changed
file by its inode, size and modification time, not by its content, and takes a WAL segment to grow only at its end.

Within a Mirror, a path is relative to its top and begins with a slash, as in /DATABASE/POLICY/ID. The top itself is "".
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import collections
import errno
import io
import os
import stat
import time

from ... import _annotations as t  # noqa: F401
from ..._errors import FleetError
from ..._host import links
from ..._host.files import remove_entry
from ..._host.paths import free_space, list_dir, path_text, unless_removed
from ..formats import tombstones, tsm_file, wal

IMMUTABLE = (tsm_file.SUFFIX, ".tsi")
IGNORED = (".tmp", ".compacting", ".initializing", "lost+found")
CANNOT_LINK = (errno.EXDEV, errno.EPERM, errno.EMLINK, errno.EOPNOTSUPP, errno.ENOSYS)
FIRST_SEQUENCE = "-000000001.tsm"
"""Ends the name of a TSM file that was flushed from the cache. A compaction writes a higher sequence number."""
SHARD_DEPTH = 3
"""The number of names in the path of a shard."""
MAX_LISTINGS = 10
"""How often a pass reads a directory whose entries keep changing."""

CHUNK_BYTES = 1 << 16
ZEROS = b"\0" * CHUNK_BYTES
STAT_BLOCK_BYTES = 512
"""The unit of st_blocks."""
RESERVE = 64 << 20
"""Bytes that a copy leaves free, so that the server can still write."""

MTIME_TOLERANCE = 0.001
"""Seconds by which the modification time of a copy may differ from that of its original."""
SETTLE_SECONDS = 0.05
COARSE_SETTLE_SECONDS = 2.0
"""The age from which a write changes a modification time for certain: normally, and if it is kept in whole seconds."""

FileState = collections.namedtuple("FileState", ["inode", "size", "mtime", "is_settled"])
"""A source file when it was last transferred. Unless is_settled, it may since have changed without a sign of it."""
DIRECTORY = object()
"""Stands in place of a FileState for an entry that is a directory."""
ShardFile = collections.namedtuple("ShardFile", ["shard", "name", "size", "mtime"])


class Mirror(object):
    """A target that follows a source. Each sync() transfers only what changed since the one before.

    reuse: an earlier mirror whose copies of immutable files may be linked.
    omit: says whether to leave out a path, which it gets without the leading slash.
    copied_immutable: whether an immutable file could not be linked to the source.
    """

    def __init__(self, source, target, reuse=None, omit=lambda _path: False):
        # type: (str, str, t.Optional[str], t.Callable[[str], bool]) -> None
        self.source = source
        self.target = target
        self.copied_immutable = False
        self._reuse = reuse
        self._omit = omit
        # For each directory of the target, the FileState or DIRECTORY of each entry by name
        self._mirrored = {}  # type: dict[str, dict[str, t.Any]]
        self._is_live = False
        self._keeps_lost = False

    def sync(self, live=False, keep_lost=False):
        # type: (bool, bool) -> None
        """Bring the target up to date. Nothing happens if the source does not exist.

        live: the server is running.
        keep_lost: keep the TSM files and shards that disappeared although the server had no reason to remove them.
        """
        self._is_live = live
        self._keeps_lost = keep_lost
        if os.path.isdir(self.source):
            self._sync_directory("", os.stat(self.source))
        elif os.path.isfile(self.source):
            _copy(self.source, self.target, os.stat(self.source))

    def shard_files(self):
        # type: () -> t.Iterator[ShardFile]
        """Yield the mirrored files that are directly in a shard's directory."""
        for directory, entries in self._mirrored.items():
            # The partitions of a series file are as deep as shards.
            if directory.count(os.sep) != SHARD_DEPTH or "/_series/" in directory:
                continue
            shard = directory[1:]
            for name, entry in entries.items():
                if entry is not DIRECTORY:
                    yield ShardFile(shard, name, entry.size, entry.mtime)

    def _sync_directory(self, directory, info):
        # type: (str, os.stat_result) -> None
        if directory not in self._mirrored:
            links.make_dirs(self.target + directory, 0o700)
            _set_ownership(self.target + directory, info)
            self._mirrored[directory] = {}

        # A compaction replaces files during the pass, so a live directory is read until its listing is stable.
        for _attempt in range(MAX_LISTINGS):
            names = self._source_names(directory)
            self._remove_gone(directory, names)
            for name in names:
                self._sync_entry(directory, name)
            if not self._is_live or names == self._source_names(directory):
                return

    def _source_names(self, directory):
        # type: (str) -> list[str]
        """Return the entries of a source directory that belong in the target, in the order of their transfer."""
        names = []
        for name in list_dir(self.source + directory):
            if not _is_ignored(directory, name) and not self._omit(os.path.join(directory[1:], name)):
                names.append(name)
        # The series file comes last, because it must know every series that the indexes refer to.
        if "_series" in names:
            names.remove("_series")
            names.append("_series")
        return names

    def _remove_gone(self, directory, source_names):
        # type: (str, list[str]) -> None
        """Remove the entries of a target directory that the source no longer has, except lost ones that are kept."""
        entries = self._mirrored[directory]
        gone = list(set(entries).difference(source_names))
        # Decide on all before removing any: the tombstone that explains a missing TSM file may be gone too.
        if self._keeps_lost:
            gone = [name for name in gone if not _is_lost(directory, name, entries, source_names)]

        for name in gone:
            path = directory + os.sep + name
            remove_entry(self.target + path)
            entry = entries.pop(name)
            if entry is DIRECTORY:
                self._forget_tree(path)

    def _forget_tree(self, top):
        # type: (str) -> None
        """Drop the records of a removed directory, and of the directories below it."""
        prefix = top + os.sep
        for directory in list(self._mirrored):
            if directory == top or directory.startswith(prefix):
                del self._mirrored[directory]

    def _sync_entry(self, directory, name):
        # type: (str, str) -> None
        """Mirror a directory or a regular file. Anything else is skipped, and so is an entry that has just gone."""
        path = directory + os.sep + name
        entries = self._mirrored[directory]
        try:
            info = os.stat(self.source + path)
            if stat.S_ISDIR(info.st_mode):
                entries[name] = DIRECTORY
                self._sync_directory(path, info)
            elif stat.S_ISREG(info.st_mode) and not _is_unchanged(entries.get(name), info):
                # An immutable file never changes, and each write to a WAL segment changes its size.
                is_settled = name.endswith(IMMUTABLE) or name.endswith(wal.SUFFIX) or _has_settled_mtime(info)
                self._transfer(path, info, entries.get(name))
                entries[name] = FileState(info.st_ino, info.st_size, info.st_mtime, is_settled)
        except EnvironmentError as error:
            if error.errno != errno.ENOENT:
                raise

    def _transfer(self, path, info, previous):
        # type: (str, os.stat_result, t.Any) -> None
        """Link, copy or extend a file. previous: the record of its path so far, if there is one."""
        source = self.source + path
        target = self.target + path
        if path.endswith(wal.SUFFIX) and _has_grown(previous, info):
            _copy(source, target, info, previous.size)
            return

        remove_entry(target)
        if path.endswith(IMMUTABLE):
            if hard_link(source, target):
                return
            self.copied_immutable = True
            if self._link_earlier_copy(path, info):
                return
        _copy(source, target, info)

    def _link_earlier_copy(self, path, info):
        # type: (str, os.stat_result) -> bool
        """Link a file from the earlier mirror if that has a copy of it, and return whether this succeeded."""
        if not self._reuse or not _is_copy(self._reuse + path, info):
            return False
        return hard_link(self._reuse + path, self.target + path)


def _is_ignored(directory, name):
    # type: (str, str) -> bool
    """Return whether an entry is a temporary file of the server, or the lost+found of a file system."""
    if directory.count(os.sep) >= SHARD_DEPTH:
        return name.endswith(IGNORED)
    # Databases and retention policies may have any name.
    return directory == "" and name == "lost+found"


def _is_lost(directory, name, entries, source_names):
    # type: (str, str, dict[str, t.Any], list[str]) -> bool
    """Return whether an entry that is gone from the source held data that the server had no reason to remove.

    entries: the records of what the directory had. source_names: what it has now.
    """
    if name.endswith(tsm_file.SUFFIX):
        return not _may_have_been_compacted(name, entries, source_names)

    # A database, policy or shard counts as lost. Whether it was dropped on purpose is decided later, from the metadata.
    is_above_shard_files = directory.count(os.sep) < SHARD_DEPTH
    is_series_file = "/_series" in directory + os.sep + name
    return entries[name] is DIRECTORY and is_above_shard_files and not is_series_file


def _may_have_been_compacted(name, entries, source_names):
    # type: (str, dict[str, t.Any], list[str]) -> bool
    """Return whether a compaction explains why a TSM file is gone."""
    # A compaction leaves no new file if tombstones covered everything.
    if os.path.splitext(name)[0] + tombstones.SUFFIX in entries:
        return True
    # Otherwise it leaves a file of at least the same generation. Names are GENERATION-SEQUENCE.tsm, and sort by both.
    later_files = [other for other in source_names if other.endswith(tsm_file.SUFFIX) and other > name]
    return any(not other.endswith(FIRST_SEQUENCE) for other in later_files)


def _is_unchanged(previous, info):
    # type: (t.Any, os.stat_result) -> bool
    """Return whether a file is certainly as it was at its last transfer."""
    if not isinstance(previous, FileState) or not previous.is_settled:
        return False
    return bool(previous.inode == info.st_ino and previous.size == info.st_size and previous.mtime == info.st_mtime)


def _has_grown(previous, info):
    # type: (t.Any, os.stat_result) -> bool
    """Return whether a file is the one that was last transferred, but longer."""
    return isinstance(previous, FileState) and previous.inode == info.st_ino and previous.size < info.st_size


def _has_settled_mtime(info):
    # type: (os.stat_result) -> bool
    """Return whether a further write would change the modification time."""
    age = time.time() - info.st_mtime
    if info.st_mtime % 1 == 0:  # some file systems store whole seconds
        return age > COARSE_SETTLE_SECONDS
    return age > SETTLE_SECONDS


def _is_copy(path, info):
    # type: (str, os.stat_result) -> bool
    """Return whether a path exists with the size and modification time of a file."""
    with unless_removed():
        copy = os.stat(path)
        return copy.st_size == info.st_size and abs(copy.st_mtime - info.st_mtime) < MTIME_TOLERANCE
    return False


def link_or_copy(source, target, info):
    # type: (str, str, os.stat_result) -> None
    """Link a file if it is immutable and that is possible, or else copy it. info: the source's status."""
    if source.endswith(IMMUTABLE) and hard_link(source, target):
        return
    _copy(source, target, info)


def hard_link(source, target):
    # type: (str, str) -> bool
    """Create a hard link, and return True; or return False if the file system does not allow it."""
    try:
        with links.inside(target) as safe_target:
            original = links.resolve(source) if os.path.islink(source) else source
            os.link(original, safe_target)
    except OSError as error:
        if error.errno not in CANNOT_LINK:
            raise
        return False
    return True


def _copy(source, target, info, offset=0):
    # type: (str, str, os.stat_result, int) -> None
    """Copy a file with its times, owner and mode. With an offset, the target has the bytes before that already."""
    length = info.st_size - offset
    needed = min(length, STAT_BLOCK_BYTES * info.st_blocks)
    if length > CHUNK_BYTES and free_space(target)["free"] < needed + RESERVE:
        raise FleetError(
            "There is not enough disk space to copy {0} to {1}".format(path_text(source), path_text(target)),
            remedy="free some",
        )

    if offset == 0:
        links.create(target).close()
    with links.held(source) as safe_source, links.held(target) as safe_target:
        with io.open(safe_source, "rb") as reader, io.open(safe_target, "r+b") as writer:
            reader.seek(offset)
            writer.seek(offset)
            copy_sparsely(reader, writer, length)
            os.utime(safe_target, (info.st_atime, info.st_mtime))
    _set_ownership(target, info)


def copy_sparsely(reader, writer, length):
    # type: (t.Any, t.Any, int) -> None
    """Copy at most a number of bytes, and end the target there. Zeros become holes, because series files are sparse."""
    remaining = length
    while remaining > 0:
        chunk = reader.read(min(remaining, CHUNK_BYTES))
        remaining -= CHUNK_BYTES
        if chunk == ZEROS:
            writer.seek(len(chunk), os.SEEK_CUR)
        else:
            writer.write(chunk)
    writer.truncate()


def _set_ownership(path, info):
    # type: (str, os.stat_result) -> None
    with links.held(path) as safe_path:
        os.chown(safe_path, info.st_uid, info.st_gid)
        os.chmod(safe_path, stat.S_IMODE(info.st_mode))
