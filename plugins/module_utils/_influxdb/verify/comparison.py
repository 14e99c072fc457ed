# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Accounts for every value of a shard in a snapshot: the server started with the same files, or the values that differ are compared."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import binascii
import contextlib
import io
import itertools
import os

from ansible.module_utils.common.text.converters import to_native

from ..._host.paths import os_path, path_text, status
from ..api.timestamps import format_time
from ..formats import column, integrity, keys, tsm_file, wal
from ..formats.errors import Damaged
from ..formats.shard import Shard, storage_files, unless_removed
from ..formats.sorting import Cursor
from ..snapshot.snapshot import file_path, is_same_file
from .activity import Activity

try:
    from typing import Any, Dict, List, Optional, Sequence, Set  # noqa: F401 (read by type comments)
except ImportError:  # Python 2.7 on the node has no typing
    pass

LOSSES = (("missing", "missing"), ("changed", "changed"), ("undeleted", "back after being deleted"))


class Comparison(object):
    """Compares one shard in the snapshot of the first period with the next capture of a start, or without one with the live files.

    state, for the task's memo: counts of the LOSSES and of what clients deleted or overwrote, with by_value 1 if files changed; their
    examples; and the next key. Unless whole, only fields that are gone from a series altogether are examined.
    """

    def __init__(self, periods, task, dirs, whole, state):
        # type: (Sequence[Any], Any, Dict[str, str], bool, Dict[str, Any]) -> None
        self._task, self._dirs, self._whole, self._state = task, dirs, whole, state
        self._shard = os_path(task.path)
        self._snapshot = periods[0].snapshot
        self._expected = self._snapshot.files(self._shard)
        self._periods = periods
        self._captured = None  # type: Any
        self._live = None  # type: Optional[Shard]
        self._current = None  # type: Optional[Cursor]
        self.counts = state.setdefault("counts", {})

    def use_capture(self):
        # type: () -> bool
        for position, period in enumerate(self._periods):
            if period.unchanged(self._shard) is not None:
                self._captured, self._periods = period, self._periods[: position + 1]
                return True
        return False

    def run(self):
        # type: () -> List[str]
        """Return a sentence for each kind of loss. Raises Damaged."""
        try:
            if (
                self._captured and self._has_all_files(self._captured_files(), self._captured)
            ) or self._is_live_the_same():
                return []
        except Damaged:
            if not self._is_live_the_same():  # the operator may have restored the file
                raise
            return []
        self.counts["by_value"] = 1
        later = (
            Shard(self._captured.dirs, self._shard, self._borrowed())
            if self._captured
            else Shard(self._dirs, self._shard)
        )
        activity = Activity(self._periods, self._shard, later)
        try:
            with contextlib.closing(activity), later, Shard(self._snapshot.dirs, self._shard) as before:
                self._compare_shards(before, later, activity)
        finally:
            if self._live:
                self._live.__exit__()
        return [self._describe(kind, words) for kind, words in LOSSES if self.counts.get(kind)]

    def _borrowed(self):
        # type: () -> Dict[str, str]
        return {
            name: file_path(self._captured.snapshot.dirs, self._shard, name)
            for name in self._captured.unchanged(self._shard)
        }

    def _captured_files(self):
        # type: () -> Dict[str, str]
        """The snapshot may have copies, so the checksum is taken of the live file as long as that exists."""
        paths = _by_name(self._captured.dirs, self._shard)
        for name, in_snapshot in self._borrowed().items():
            live = file_path(self._dirs, self._shard, name)
            info = status(live, True)
            paths[name] = (
                live if info and is_same_file(info, self._captured.snapshot.files(self._shard)[name]) else in_snapshot
            )
        return paths

    def _is_live_the_same(self):
        # type: () -> bool
        return self._has_all_files(_by_name(self._dirs, self._shard), None)

    def _has_all_files(self, paths, period):
        # type: (Dict[str, str], Any) -> bool
        """Return whether some files are those of the snapshot, apart from what the clients of a period have added."""
        with unless_removed():
            return set(self._expected) <= set(paths) and all(
                self._is_expected(name, paths[name], period) for name in sorted(paths)[::-1]
            )
        return False

    def _is_expected(self, name, path, period):
        # type: (str, str, Any) -> bool
        size = self._expected.get(name, {}).get("size", 0)
        if name.endswith(wal.SUFFIX):
            before_clients = period.wal_offset(self._shard, name) if period else os.path.getsize(path)
            return before_clients == size and (not size or _starts_with(path, self._in_snapshot(name), size))
        if not size:
            return bool(period) and os.path.getmtime(path) >= period.start
        if name.endswith(tsm_file.SUFFIX):
            with contextlib.closing(tsm_file.TsmFile(path)) as source:
                return self._is_unchanged(source)
        return os.path.getsize(path) == size and _starts_with(path, self._in_snapshot(name), size)

    def _in_snapshot(self, name):
        # type: (str) -> str
        return file_path(self._snapshot.dirs, self._shard, name)

    def _is_unchanged(self, source):
        # type: (tsm_file.TsmFile) -> bool
        """A hard link shares damage with the live file, so the reference is the checksum in the manifest.

        A file that was written just before the stop has none; its modification time and block checksums stand in.
        """
        expected, whole = self._expected.get(source.name, {}), self._snapshot.manifest["whole_digests"]
        if source.status.st_size != expected.get("size"):
            return False
        if "digest" not in expected:
            with contextlib.closing(tsm_file.TsmFile(self._in_snapshot(source.name))) as stored:
                if not is_same_file(stored.status, expected):
                    return False
                expected.update(self._task.examine(stored, whole))
        return bool(self._task.digest(source, whole) == expected["digest"])

    def _compare_shards(self, before, later, activity):
        # type: (Shard, Shard, Activity) -> None
        for name, expected in self._expected.items():
            integrity.check_size(self._in_snapshot(name), expected)
        for source in before.files:
            if not self._is_unchanged(source):
                raise Damaged(source.path, "its content was modified after the snapshot")
        unchanged = {source.name for source in later.files if self._is_unchanged(source)}
        first, columns = binascii.unhexlify(self._state.get("next", "")), Cursor(later.columns())
        for key, old in itertools.dropwhile(lambda item: item[0] <= first, before.columns()):
            new = columns.get(key, [])
            if self._whole or not new:
                self._compare(key, _differing_parts(old, new, unchanged), activity)
            self._state["next"] = to_native(binascii.hexlify(key))
            self._task.step()

    def _compare(self, key, columns, activity):
        # type: (bytes, List[List[Any]], Activity) -> None
        changes = None
        for start, end, (before, after) in column.windows(*columns):
            if not before or _are_identical(before, after):
                continue
            was, now = column.points(before, start, end), column.points(after, start, end)
            times = _differing(before, was, now)
            if times:
                changes = changes or activity.of(key)
                flushed = self._flushed_since(columns[1], start, end) if activity.has_gaps else {}
                kinds = [(time, _classify(time, was, now, changes, flushed)) for time in times]
                current = self._current_points(key, start, end) if self._captured else now
                for time, kind in kinds:
                    if _is_same(now.get(time), current.get(time)):  # otherwise it was repaired or written since
                        self._count(kind, key, time)

    def _current_points(self, key, start, end):
        # type: (bytes, int, int) -> Dict[int, Any]
        if self._current is None:
            self._live = Shard(self._dirs, self._shard).__enter__()  # pylint: disable=unnecessary-dunder-call
            self._current = Cursor(self._live.columns())
        return column.points_between(self._current.get(key, []), start, end)

    def _flushed_since(self, new, start, end):
        # type: (List[Any], int, int) -> Dict[int, Any]
        """Return the points that were flushed after clients could connect. They count as theirs, because the WAL no longer shows."""
        latest = max([0] + [tsm_file.generation(name) for name in self._expected])
        files = [part for part in new if part[0] and tsm_file.generation(part[0].name) > latest]
        return column.points_between(
            [part for part in files if part[0].status.st_mtime >= self._periods[0].start], start, end
        )

    def _count(self, kind, key, time):
        # type: (str, bytes, int) -> None
        self.counts[kind] = self.counts.get(kind, 0) + 1
        if kind not in self._state:
            self._state[kind] = "{0} at {1}".format(keys.describe(key), format_time(time))

    def _describe(self, kind, words):
        # type: (str, str) -> str
        subject = "1 value is" if self.counts[kind] == 1 else "{0} values are".format(self.counts[kind])
        sentence = "{0} {1}, first in {2}".format(subject, words, self._state[kind])
        gone = sorted(
            set(self._expected).difference(
                self._captured_files() if self._captured else _by_name(self._dirs, self._shard)
            )
        )
        if gone:
            sentence += " (gone from the shard, kept in {0}: {1})".format(
                path_text(self._snapshot.path), ", ".join(gone[:5])
            )
        if kind == "missing" and not self._captured and not all(period.is_recorded() for period in self._periods):
            sentence += "; this compares with the current files, so a later delete by a client looks the same"
        return sentence


def _by_name(dirs, shard):
    # type: (Dict[str, str], str) -> Dict[str, str]
    return {os.path.basename(path): path for path, _info in storage_files(dirs, shard)}


def _starts_with(path, other, size):
    # type: (str, str, int) -> bool
    """Return whether a file begins with the whole of another, which has that size."""
    with io.open(path, "rb") as stream, io.open(other, "rb") as prefix:
        return (
            all(stream.read(len(chunk)) == chunk for chunk in iter(lambda: prefix.read(tsm_file.CHUNK), b""))
            and prefix.tell() == size
        )


def _differing_parts(old, new, unchanged):
    # type: (List[Any], List[Any], Set[str]) -> List[List[Any]]
    """Leave out what both columns have from the same file, unless it overlaps in time with a part that differs."""

    def identity(part):
        # type: (Any) -> Any
        return part[1] if part[0] is None else (part[0].name if part[0].name in unchanged else part[0], part[2])

    common = set(map(identity, old)).intersection(map(identity, new))
    others = column.blocks([part for part in old + new if identity(part) not in common])
    if not others:
        return [[], []]
    first, last = min(block.first for block in others), max(block.last for block in others)
    return [
        [part for part in parts if identity(part) not in common or column.reaches(part, first, last)]
        for parts in (old, new)
    ]


def _are_identical(before, after):
    # type: (List[column.Block], List[column.Block]) -> bool
    return len(before) == len(after) and all(
        (old.first, old.last, old.deleted) == (new.first, new.last, new.deleted) and old.content() == new.content()
        for old, new in zip(before, after)
    )


def _differing(before, was, now):
    # type: (List[column.Block], Dict[int, Any], Dict[int, Any]) -> List[int]
    """Return the timestamps that are missing, have another value or type, or were deleted and are back. Additions are not differences."""
    found = {time for time, value in was.items() if not _is_same(value, now.get(time))}
    for block in before:
        if block.deleted:
            found.update(time for time in block.decode()[0] if time in now and time not in was)
    return sorted(found)


def _is_same(old, new):
    # type: (Any, Any) -> bool
    """In Python 1, 1.0 and True are equal."""
    return old == new and (
        type(old) is type(new) or not (isinstance(old, (bool, float)) or isinstance(new, (bool, float)))
    )


def _classify(time, was, now, changes, flushed):
    # type: (int, Dict[int, Any], Dict[int, Any], Any, Dict[int, Any]) -> str
    if time not in now:
        return "deleted" if changes.deleted(time) else "missing"
    by_client = (time, now[time]) in changes.written or time in flushed
    if time in was:
        return "overwritten" if by_client else "changed"
    return "rewritten" if by_client else "undeleted"
