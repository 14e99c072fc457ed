# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Logs the deletes in a server's WAL from its start until the backfill, because a flush of the cache erases their trace.

A background process keeps each shard's current segment open, and so can read it to its end after the server has removed
it. Segments are numbered, so one that was missed is noticed. Each pass appends a line of JSON:

    until     all earlier deletes are logged
    deletes   by shard, the new ones
    lost      the shards that are no longer followed

The process sends no request. It ends when its file is removed, or after LIFETIME.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import collections
import io
import json
import os
import resource
import time

from ... import _annotations as t  # noqa: F401
from ..._errors import FleetError
from ..._host.job import wait_until
from ..._host.paths import os_path, path_text, status, unless_removed
from ..._host.store import native
from ..formats import keys, shard, tombstones, wal
from ..formats.errors import parsing
from ..formats.snappy import decompress

NAME = "deletes.jsonl"
LIFETIME = 3600
PAUSE = 0.25
PAUSE_FACTOR = 20
"""With many shards, a pause is so many times as long as a pass."""
PATIENCE = 10
"""Seconds without a new line after which the process is taken to have ended."""
SEGMENT = "_{0:05d}" + wal.SUFFIX

Delete = collections.namedtuple("Delete", ["measurement", "first", "last"])
"""The times are nanoseconds, and inclusive."""


def delete_of(key, packed_range):
    # type: (bytes, bytes) -> Delete
    """Return the delete for an entry of a tombstone file or of the WAL."""
    series = key.partition(keys.SEPARATOR)[0]
    measurement, _tags = keys.parse_series(series)
    first, last = tombstones.RANGE.unpack(packed_range)
    return Delete(keys.printable(measurement), first, last)


def read_segment(stream, position, size_at_stop, deletes):
    # type: (t.Any, int, int, set[Delete]) -> int
    """Add a WAL segment's deletes since the stop to a set, from a position on. Return the next position."""

    def add(key, operation):
        # type: (bytes, bytes) -> None
        deletes.add(delete_of(key, operation[len(wal.DELETION) :]))

    with parsing(stream.name):
        for kind, content, end in wal.entries(stream, position):
            # After a start, the server appends to the last segment.
            if kind != wal.WRITE and end > size_at_stop:
                parse = wal.PARSERS[kind]
                parse(decompress(bytearray(content)), add)
            position = end
    return position


def _number(name):
    # type: (str) -> int
    return int(name[1 : -len(wal.SUFFIX)])


class Follower(object):
    """Reads the WAL of one shard. files_at_stop: the shard's entry in the manifest of the snapshot."""

    def __init__(self, directory, files_at_stop):
        # type: (str, dict[str, t.Any]) -> None
        self._directory = directory
        self._sizes = {_number(name): file["size"] for name, file in files_at_stop.items() if name.endswith(wal.SUFFIX)}
        self._number = max(self._sizes) if self._sizes else 1
        if self._sizes.get(self._number) == 0:  # a start removes it (WAL.Open in tsm1/wal.go)
            self._number += 1
        self._stream = None  # type: t.Any
        self._position = 0

    def new_deletes(self):
        # type: () -> set[Delete]
        """Return the deletes since the last call. Raises FleetError or EnvironmentError if any may have been missed."""
        deletes = set()  # type: set[Delete]
        numbers = [_number(name) for name in shard.names(self._directory, wal.SUFFIX)]
        newest = max(numbers or [0])
        if newest < self._number and not self._stream and not self._sizes.get(self._number):
            if newest and newest not in self._sizes:
                raise FleetError("the segments were renumbered")
            return deletes
        while self._number < newest:
            self._read(deletes)
            self.close()
            self._number += 1
        self._read(deletes)
        current = status(self._stream.name, follow=True)
        is_replaced = current and current.st_ino != os.fstat(self._stream.fileno()).st_ino
        if is_replaced or newest < self._number:
            raise FleetError("the WAL was replaced")
        return deletes

    def _read(self, deletes):
        # type: (set[Delete]) -> None
        if not self._stream:
            path = os.path.join(self._directory, SEGMENT.format(self._number))
            self._stream = io.open(path, "rb", buffering=0)  # noqa: SIM115 (it must outlast the file's removal)
            self._position = 0
        size_at_stop = self._sizes.get(self._number, 0)
        if os.fstat(self._stream.fileno()).st_size != size_at_stop:
            self._position = read_segment(self._stream, self._position, size_at_stop, deletes)

    def close(self):
        # type: () -> None
        if self._stream:
            self._stream.close()
        self._stream = None


class Recorder(object):
    """Writes the log at a path, for the server that starts after the snapshot of a manifest."""

    def __init__(self, path, manifest):
        # type: (str, dict[str, t.Any]) -> None
        self._path = path
        self._manifest = manifest
        self._wal_dir = os_path(manifest["dirs"]["wal"])
        self._followers = {}  # type: dict[str, Follower]
        self._lost = set()  # type: set[str]
        self._size = 0
        os.close(os.open(path, os.O_CREAT | os.O_EXCL, 0o600))

    def run(self):
        # type: () -> None
        _soft, hard = resource.getrlimit(resource.RLIMIT_NOFILE)
        resource.setrlimit(resource.RLIMIT_NOFILE, (hard, hard))
        with unless_removed():
            # A later attempt may have put its own log at the path.
            while os.path.getsize(self._path) == self._size and time.time() < self._manifest["taken"] + LIFETIME:
                begun = time.time()
                self.record()
                pause = max(PAUSE, PAUSE_FACTOR * (time.time() - begun))
                time.sleep(min(pause, PATIENCE / 2))

    def record(self):
        # type: () -> None
        """Make one pass."""
        entry = {"until": time.time(), "deletes": {}, "lost": []}  # type: dict[str, t.Any]
        for path in shard.find(self._wal_dir):
            name = path_text(path)
            if name not in self._followers:
                files_at_stop = self._manifest["shards"].get(name, {})
                self._followers[name] = Follower(os.path.join(self._wal_dir, path), files_at_stop)
        for name in set(self._followers) - self._lost:
            try:
                deletes = self._followers[name].new_deletes()
            except (FleetError, EnvironmentError):
                self._followers[name].close()
                entry["lost"].append(name)
                continue
            if deletes:
                entry["deletes"][name] = sorted(deletes)
        self._lost.update(entry["lost"])
        # The file is not kept open, because a cleanup leaves open files alone.
        with io.open(os.open(self._path, os.O_WRONLY | os.O_APPEND), "ab") as log:
            self._size += log.write(json.dumps(entry).encode("ascii") + b"\n")


class DeleteLog(object):
    """Reads the log at a path, which need not exist. deletes: by shard, those that were read so far."""

    def __init__(self, path):
        # type: (str) -> None
        self._path = path
        self._position = 0
        self._until = 0.0
        self._lost = set()  # type: set[str]
        self.deletes = collections.defaultdict(set)  # type: dict[str, set[Delete]]

    def covers(self, name, moment):
        # type: (str, float) -> bool
        """Return whether the log has all deletes in a shard's WAL up to a time. Waits for the next pass if needed."""

        def is_decided():
            # type: () -> bool
            self._read()
            return self._until > moment or self._until < time.time() - PATIENCE

        wait_until(is_decided, PATIENCE)
        return self._until > moment and name not in self._lost

    def _read(self):
        # type: () -> None
        with unless_removed(), io.open(self._path, "rb") as log:
            log.seek(self._position)
            for line in log:
                if not line.endswith(b"\n"):
                    return
                with parsing(self._path):
                    entry = native(json.loads(line.decode("ascii")))
                self._position += len(line)
                self._until = entry["until"]
                self._lost.update(entry["lost"])
                for name, deletes in entry["deletes"].items():
                    self.deletes[name].update(Delete(*delete) for delete in deletes)
