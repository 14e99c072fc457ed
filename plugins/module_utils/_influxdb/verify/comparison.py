# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Accounts for every value of a shard in a snapshot.

Usually the server started with the same files, and checksums show that. Otherwise the values are compared, and only
blocks that differ are decoded. Additions are no difference. Every other difference is counted under one of these kinds:

    the value                       a client did that (activity.py)    otherwise, a loss
    is gone                         deleted                            missing
    has another value or type       overwritten                        changed
    was deleted, and is back        rewritten                          undeleted

A difference in a capture does not count if the live files no longer have it. This file does not show that the server
serves the values. Without a capture, it cannot tell a loss from a client's delete that has been compacted since.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import binascii
import contextlib
import io
import os

from ansible.module_utils.common.text.converters import to_native

from ... import _annotations as t  # noqa: F401
from ..._host.paths import os_path, path_text, status, unless_removed
from ..api.timestamps import format_time
from ..formats import column, integrity, keys, tsm_file, wal
from ..formats.errors import Damaged
from ..formats.shard import Shard, storage_files
from ..formats.sorting import Cursor
from ..snapshot.snapshot import file_path, is_same_file
from .activity import Activity, Changes, Period  # noqa: F401 (read by type comments)
from .task import Task  # noqa: F401 (read by type comments)

LOSSES = (("missing", "missing"), ("changed", "changed"), ("undeleted", "back after being deleted"))
"""The kinds of difference that are losses, each with its words in a message."""
FILES_IN_MESSAGE = 5


class Comparison(object):
    """Compares one shard in the first period's snapshot with the live files, or after use_capture() with a capture.

    Unless whole, only fields that are gone from a series altogether are examined. state is part of the task's memo:

        counts      the number of values of each kind of difference; and by_value, which is 1 if the files differ
        each kind   its first example
        next        the last key that was compared, in hex
    """

    def __init__(self, periods, task, dirs, whole, state):
        # type: (t.Sequence[Period], Task, dict[str, str], bool, dict[str, t.Any]) -> None
        self._periods = periods
        self._task = task
        self._live_dirs = dirs
        self._whole = whole
        self._state = state
        self._shard = os_path(task.path)
        self._snapshot = periods[0].snapshot
        self._manifest = self._snapshot.files(self._shard)
        self._capture = None  # type: t.Any  # the Period whose capture is compared
        self._live = None  # type: t.Optional[Shard]
        self._live_columns = None  # type: t.Optional[Cursor]
        self.counts = state.setdefault("counts", {})

    def use_capture(self):
        # type: () -> bool
        """Compare with the first capture of the shard since the snapshot. Return whether there is one."""
        for position, period in enumerate(self._periods):
            if period.unchanged_files(self._shard) is not None:
                self._capture = period
                self._periods = self._periods[: position + 1]
                return True
        return False

    def run(self):
        # type: () -> list[str]
        """Return a sentence for each kind of loss. Raises Damaged."""
        if self._are_files_unchanged():
            return []
        self.counts["by_value"] = 1
        if self._capture:
            after = Shard(self._capture.dirs, self._shard, borrowed=self._files_left_in_snapshot())
        else:
            after = Shard(self._live_dirs, self._shard)
        activity = Activity(self._periods, self._shard, after)
        try:
            with contextlib.closing(activity), after, Shard(self._snapshot.dirs, self._shard) as before:
                self._compare_shards(before, after, activity)
        finally:
            if self._live:
                self._live.__exit__()
        return [self._describe(kind, words) for kind, words in LOSSES if self.counts.get(kind)]

    # The comparison of files

    def _are_files_unchanged(self):
        # type: () -> bool
        """Return whether the capture or the live shard has the files of the snapshot. Raises Damaged."""
        try:
            if self._capture and self._match_snapshot(self._captured_files(), self._capture):
                return True
            return self._live_files_match_snapshot()
        except Damaged:
            if self._live_files_match_snapshot():  # the operator may have restored the file
                return True
            raise

    def _live_files_match_snapshot(self):
        # type: () -> bool
        return self._match_snapshot(_files_by_name(self._live_dirs, self._shard), period=None)

    def _files_left_in_snapshot(self):
        # type: () -> dict[str, str]
        """Return by name the paths of the TSM files that the capture left out, because its snapshot has them."""
        snapshot_dirs = self._capture.snapshot.dirs
        names = self._capture.unchanged_files(self._shard)
        return {name: file_path(snapshot_dirs, self._shard, name) for name in names}

    def _captured_files(self):
        # type: () -> dict[str, str]
        """Return by name a path for each file that the shard had at the capture."""
        paths = _files_by_name(self._capture.dirs, self._shard)
        manifest = self._capture.snapshot.files(self._shard)
        for name, snapshot_path in self._files_left_in_snapshot().items():
            # The snapshot may have copies, so the checksum is taken of the live file as long as that exists.
            live_path = file_path(self._live_dirs, self._shard, name)
            live_status = status(live_path, True)
            if live_status and is_same_file(live_status, manifest[name]):
                paths[name] = live_path
            else:
                paths[name] = snapshot_path
        return paths

    def _match_snapshot(self, path_by_name, period):
        # type: (dict[str, str], t.Optional[Period]) -> bool
        """Return whether some files are those of the snapshot, apart from what the clients of a period have added."""
        if not set(self._manifest).issubset(path_by_name):
            return False
        with unless_removed():
            # In reverse order, the WAL comes first, and the oldest TSM files last.
            for name in sorted(path_by_name, reverse=True):
                if not self._is_expected_file(name, path_by_name[name], period):
                    return False
            return True
        return False  # a file was removed meanwhile

    def _is_expected_file(self, name, path, period):
        # type: (str, str, t.Optional[Period]) -> bool
        """Return whether a file is as in the snapshot, apart from what the clients of a period have added."""
        expected_size = self._manifest.get(name, {}).get("size", 0)
        is_new = expected_size == 0  # the manifest has no empty files

        if name.endswith(wal.SUFFIX):
            size_before_clients = period.wal_offset(self._shard, name) if period else os.path.getsize(path)
            if size_before_clients != expected_size:
                return False
            return is_new or _starts_with(path, self._snapshot_path(name), expected_size)
        if is_new:
            return period is not None and os.path.getmtime(path) >= period.start
        if name.endswith(tsm_file.SUFFIX):
            with contextlib.closing(tsm_file.TsmFile(path)) as source:
                return self._matches_manifest(source)
        return os.path.getsize(path) == expected_size and _starts_with(path, self._snapshot_path(name), expected_size)

    def _snapshot_path(self, name):
        # type: (str) -> str
        return file_path(self._snapshot.dirs, self._shard, name)

    def _matches_manifest(self, source):
        # type: (tsm_file.TsmFile) -> bool
        """Return whether a TSM file has the size and the checksum that the snapshot's manifest has for its name.

        The snapshot's own file is no reference, because a hard link shares damage with the live file.
        """
        entry = self._manifest.get(source.name, {})
        is_digest_whole = self._snapshot.manifest["whole_digests"]
        if source.status.st_size != entry.get("size"):
            return False
        # A file that was written just before the stop has no checksum. Its modification time and the checksums of its
        # blocks stand in.
        if "digest" not in entry:
            with contextlib.closing(tsm_file.TsmFile(self._snapshot_path(source.name))) as stored:
                if not is_same_file(stored.status, entry):
                    return False
                entry.update(self._task.examine(stored, is_digest_whole))
        return bool(self._task.digest(source, is_digest_whole) == entry["digest"])

    # The comparison of values

    def _compare_shards(self, before, after, activity):
        # type: (Shard, Shard, Activity) -> None
        """Count the differences in every key of the snapshot. Raises Damaged if the snapshot itself has changed."""
        for name, entry in self._manifest.items():
            integrity.check_size(self._snapshot_path(name), entry)
        for source in before.files:
            if not self._matches_manifest(source):
                raise Damaged(source.path, "its content was modified after the snapshot", kind="modified")
        unchanged_files = {source.name for source in after.files if self._matches_manifest(source)}

        compared_until = binascii.unhexlify(self._state.get("next", ""))
        new_columns = Cursor(after.columns())
        for key, old_column in before.columns():
            if key <= compared_until:
                continue
            new_column = new_columns.get(key, [])
            if self._whole or not new_column:
                old_parts, new_parts = _differing_parts(old_column, new_column, unchanged_files)
                self._compare_columns(key, old_parts, new_parts, activity)
            self._state["next"] = to_native(binascii.hexlify(key))
            self._task.step()

    def _compare_columns(self, key, old_column, new_column, activity):
        # type: (bytes, list[t.Any], list[t.Any], Activity) -> None
        """Count the differences in one key, window by window. Each test rules out a window before a costlier one."""
        changes = None
        for start, end, (old_blocks, new_blocks) in column.windows(old_column, new_column):
            if not old_blocks or _are_identical(old_blocks, new_blocks):
                continue
            old_values = column.points(old_blocks, start, end)
            new_values = column.points(new_blocks, start, end)
            times = _differing_times(old_blocks, old_values, new_values)
            if not times:
                continue

            if changes is None:
                changes = activity.changes_of(key)
            # Where the WAL no longer shows what clients wrote, a point that was flushed in their time counts as theirs.
            flushed = {}  # type: dict[int, t.Any]
            if activity.has_gaps:
                flushed = self._points_flushed_since_start(new_column, start, end)
            live_values = self._live_points(key, start, end) if self._capture else new_values
            for time in times:
                if _is_same(new_values.get(time), live_values.get(time)):  # otherwise it was repaired or written since
                    self._count(_classify(time, old_values, new_values, changes, flushed), key, time)

    def _live_points(self, key, start, end):
        # type: (bytes, int, int) -> dict[int, t.Any]
        """Return the values that the live files have in a window. The first call opens them, and run() closes them."""
        if self._live_columns is None:
            self._live = Shard(self._live_dirs, self._shard).__enter__()  # pylint: disable=unnecessary-dunder-call
            self._live_columns = Cursor(self._live.columns())
        return column.points_between(self._live_columns.get(key, []), start, end)

    def _points_flushed_since_start(self, new_column, start, end):
        # type: (list[t.Any], int, int) -> dict[int, t.Any]
        """Return a window's values in the files of new generations that were written after clients could connect."""
        last_generation = max([0] + [tsm_file.generation(name) for name in self._manifest])
        flushed_parts = []
        for part in new_column:
            source, _entries, _tombstones = part
            if source is None or tsm_file.generation(source.name) <= last_generation:
                continue
            if source.status.st_mtime >= self._periods[0].start:
                flushed_parts.append(part)
        return column.points_between(flushed_parts, start, end)

    def _count(self, kind, key, time):
        # type: (str, bytes, int) -> None
        """Count one difference, and keep the first of its kind as the example."""
        self.counts[kind] = self.counts.get(kind, 0) + 1
        if kind not in self._state:
            self._state[kind] = "{0} at {1}".format(keys.describe(key), format_time(time))

    def _describe(self, kind, words):
        # type: (str, str) -> str
        """Return the sentence for a kind of loss, with the files that are gone."""
        count = self.counts[kind]
        subject = "1 value is" if count == 1 else "{0} values are".format(count)
        sentence = "{0} {1}, first in {2}".format(subject, words, self._state[kind])

        later_files = self._captured_files() if self._capture else _files_by_name(self._live_dirs, self._shard)
        gone = sorted(name for name in self._manifest if name not in later_files)
        if gone:
            names = ", ".join(gone[:FILES_IN_MESSAGE])
            sentence += " (gone from the shard, kept in {0}: {1})".format(path_text(self._snapshot.path), names)
        if kind == "missing" and not self._capture and not all(period.is_recorded() for period in self._periods):
            sentence += "; this compares with the current files, so a later delete by a client looks the same"
        return sentence


def _files_by_name(dirs, shard):
    # type: (dict[str, str], str) -> dict[str, str]
    return {os.path.basename(path): path for path, _info in storage_files(dirs, shard)}


def _starts_with(path, prefix_path, prefix_size):
    # type: (str, str, int) -> bool
    """Return whether a file begins with the whole of another, and that one has the given size."""
    with io.open(path, "rb") as stream, io.open(prefix_path, "rb") as prefix:
        for chunk in tsm_file.chunks(prefix):
            if stream.read(len(chunk)) != chunk:
                return False
        return prefix.tell() == prefix_size


def _differing_parts(old_column, new_column, unchanged_files):
    # type: (list[t.Any], list[t.Any], set[str]) -> tuple[list[t.Any], list[t.Any]]
    """Return the parts of two columns that must be compared.

    A part that both have is left out, unless it overlaps in time with the others, which it may override or uncover.
    """

    def identity(part):
        # type: (t.Any) -> t.Any
        """Return what is equal for two parts only if they have the same content."""
        source, data, tombstones = part
        if source is None:
            return data
        if source.name in unchanged_files:
            return source.name, tombstones
        return source, tombstones  # the two shards have different objects for their files

    common = {identity(part) for part in old_column}
    common &= {identity(part) for part in new_column}
    other_blocks = column.blocks([part for part in old_column + new_column if identity(part) not in common])
    if not other_blocks:
        return [], []
    first = min(block.first for block in other_blocks)
    last = max(block.last for block in other_blocks)
    old_parts = [part for part in old_column if identity(part) not in common or column.reaches(part, first, last)]
    new_parts = [part for part in new_column if identity(part) not in common or column.reaches(part, first, last)]
    return old_parts, new_parts


def _are_identical(old_blocks, new_blocks):
    # type: (list[column.Block], list[column.Block]) -> bool
    """Return whether two lists have the same blocks with the same deletes, without decoding those of a file."""
    if len(old_blocks) != len(new_blocks):
        return False
    for old, new in zip(old_blocks, new_blocks):
        if old.first != new.first or old.last != new.last or old.deleted != new.deleted:
            return False
        if old.content() != new.content():
            return False
    return True


def _differing_times(old_blocks, old_values, new_values):
    # type: (list[column.Block], dict[int, t.Any], dict[int, t.Any]) -> list[int]
    """Return the timestamps whose values are missing, have another value or type, or were deleted and are back."""
    differing = {time for time, value in old_values.items() if not _is_same(value, new_values.get(time))}
    for block in old_blocks:
        if block.deleted:
            stored_times, _values = block.decode()
            differing.update(time for time in stored_times if time in new_values and time not in old_values)
    return sorted(differing)


def _is_same(old, new):
    # type: (t.Any, t.Any) -> bool
    """Return whether two values are equal and of the same type in InfluxDB. In Python, 1, 1.0 and True are equal."""
    if old != new:
        return False
    if type(old) is type(new):
        return True
    # Python 2.7 has two types for integers.
    return not isinstance(old, (bool, float)) and not isinstance(new, (bool, float))


def _classify(time, old_values, new_values, changes, flushed):
    # type: (int, dict[int, t.Any], dict[int, t.Any], Changes, dict[int, t.Any]) -> str
    """Return the kind of the difference at a timestamp; see the table at the top."""
    if time not in new_values:
        return "deleted" if changes.is_deleted(time) else "missing"
    is_by_client = (time, new_values[time]) in changes.written or time in flushed
    if time in old_values:
        return "overwritten" if is_by_client else "changed"
    return "rewritten" if is_by_client else "undeleted"
