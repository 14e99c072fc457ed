# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Records what clients write and delete after a start, so that verification can tell their changes from losses.

The server keeps that evidence only briefly: a compaction removes a tombstone about a second after the delete. So a background process
copies it into the snapshot's activity directory until the change has a verdict:

    opened.json, meta.db   the time, WAL sizes and metadata when the server began to accept connections; no client acted before that
    ID/log.wal             the WAL entries that shard ID received since
    ID/*.tombstone         its tombstone files that changed since
    ID/gaps                some writes were not recorded
    lock, complete         the recorder runs, or it ran until the next snapshot took over
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import io
import os
import resource
import socket
import time

from ansible_collections.dbfleet.upgrade.plugins.module_utils._host.paths import os_path, path_text, status
from ansible_collections.dbfleet.upgrade.plugins.module_utils._host.store import Lock, make_dir, replace, write_json
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb_data import integrity
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb_data.snapshot import VERDICTS, Snapshot
from ansible_collections.dbfleet.upgrade.plugins.module_utils._swap.run import detach
from ansible_collections.dbfleet.upgrade.plugins.module_utils._tsm import tombstones, wal
from ansible_collections.dbfleet.upgrade.plugins.module_utils._tsm.shard import names, unless_removed

try:
    from typing import Any, Dict, List, Tuple  # noqa: F401 (read by type comments)
except ImportError:  # Python 2.7 on the node has no typing
    pass

PAUSE = 0.2
PORT_PAUSE = 0.02
CLOCK_SLACK = 0.012
"""Seconds by which a file's modification time may lag behind the clock."""
LIFETIME = 24 * 3600
WRITE_BUDGET = 256 << 20
"""Bytes of writes that are recorded at most. Deletes are always recorded."""


def start(snapshot, address):
    # type: (Snapshot, Tuple[str, int]) -> None
    """Start the recorder for a server that is about to listen at an address."""

    def work():
        # type: () -> None
        _release_inherited_files()
        lock = Lock(os.path.join(snapshot.activity, "lock"))
        while not lock.take({"pid": os.getpid()}):  # a reader holds it for a moment
            time.sleep(PORT_PAUSE)
        Recorder(snapshot).run(address)

    detach(work, os.path.join(snapshot.activity, "recorder.log"))


def _release_inherited_files():
    # type: () -> None
    """The swap's lock is among them. They are redirected, not closed, because inherited file objects may still close them later."""
    nothing = os.open(os.devnull, os.O_RDONLY)
    for descriptor in [int(name) for name in os.listdir("/proc/self/fd")]:
        if descriptor > 2:
            os.dup2(nothing, descriptor)
    most = resource.getrlimit(resource.RLIMIT_NOFILE)[1]
    resource.setrlimit(resource.RLIMIT_NOFILE, (most, most))


def _accepts_connections(address):
    # type: (Tuple[str, int]) -> bool
    try:
        socket.create_connection(address, 1).close()
    except EnvironmentError:
        return False
    return True


class Recorder(object):
    """Follows the shards of one snapshot."""

    def __init__(self, snapshot):
        # type: (Snapshot) -> None
        self.snapshot = snapshot
        self.dirs = {part: os_path(path) for part, path in snapshot.manifest["dirs"].items()}
        self.budget = WRITE_BUDGET
        self.opened = snapshot.manifest["taken"]
        self._identity = os.stat(snapshot.activity).st_ino
        self._successor = Snapshot(snapshot.backup_dir, snapshot.number + 1).manifest_path

    def run(self, address):
        # type: (Tuple[str, int]) -> None
        if self._wait_for_clients(address):
            shards = [ShardRecorder(self, os_path(one)) for one in self.snapshot.manifest["shards"] if not integrity.is_internal(one)]
            opened = {"time": self.opened, "wal": {path_text(shard.path): shard.offsets for shard in shards}}
            write_json(os.path.join(self.snapshot.activity, "opened.json"), opened)
            is_last = False
            while self._is_wanted() and not is_last:
                is_last = os.path.exists(self._successor)
                for shard in shards:
                    shard.poll()
                time.sleep(PAUSE)
        if self._is_wanted():
            replace(os.path.join(self.snapshot.activity, "complete"), b"")

    def _is_wanted(self):
        # type: () -> bool
        """A later attempt renames the backup directory and may create another snapshot at the same path."""
        own = status(self.snapshot.activity, True)
        has_verdict = any(os.path.exists(os.path.join(self.snapshot.backup_dir, name)) for name in VERDICTS)
        return bool(own and own.st_ino == self._identity) and not has_verdict and time.time() < self.snapshot.manifest["taken"] + LIFETIME

    def _wait_for_clients(self, address):
        # type: (Tuple[str, int]) -> bool
        """Wait until the server listens, and keep the last metadata that was seen before. False if it never does."""
        metadata = _read(os.path.join(self.snapshot.dirs["meta"], "meta.db"))
        while self._is_wanted() and not os.path.exists(self._successor):
            now, current = time.time(), _read(os.path.join(self.dirs["meta"], "meta.db"))
            if _accepts_connections(address):
                if metadata:
                    replace(os.path.join(self.snapshot.activity, "meta.db"), metadata)
                return True
            self.opened, metadata = now - CLOCK_SLACK, current
            time.sleep(PORT_PAUSE)
        return False


def _read(path):
    # type: (str) -> bytes
    with unless_removed(), io.open(path, "rb") as stream:
        return stream.read()
    return b""


def _segment_number(name):
    # type: (str) -> int
    return int("0" + "".join(character for character in name if character.isdigit()))


class ShardRecorder(object):
    """offsets: the size of each WAL segment before clients could connect."""

    def __init__(self, recorder, path):
        # type: (Recorder, str) -> None
        self.path = path
        self.offsets = {}  # type: Dict[str, int]
        self._recorder = recorder
        self._data_dir, self._wal_dir = (os.path.join(recorder.dirs[part], path) for part in ("data", "wal"))
        self._target = os.path.join(recorder.snapshot.activity, os.path.basename(path))
        self._tombstones = {}  # type: Dict[str, Tuple[int, float]]
        self._segments = {}  # type: Dict[str, List[Any]]
        earlier = names(os.path.join(recorder.snapshot.dirs["wal"], path), wal.SUFFIX)
        self._last_segment = max([0] + [_segment_number(name) for name in earlier])
        for name in names(self._wal_dir, wal.SUFFIX):
            with unless_removed():
                info = os.stat(os.path.join(self._wal_dir, name))
                at_stop = recorder.snapshot.files(path).get(name, {}).get("size", 0)
                self.offsets[name] = info.st_size if info.st_mtime < recorder.opened else at_stop

    def poll(self):
        # type: () -> None
        for name in names(self._data_dir, tombstones.SUFFIX):
            with unless_removed():
                self._copy_tombstones(name)
        for name in sorted(self._segments):
            self._follow(name)
        for name in names(self._wal_dir, wal.SUFFIX):
            if name not in self._segments:
                with unless_removed():
                    self._open_segment(name)
                    self._follow(name)

    def _copy_tombstones(self, name):
        # type: (str) -> None
        """A tombstone file only grows, so its latest version is enough."""
        with io.open(os.path.join(self._data_dir, name), "rb") as stream:
            info = os.fstat(stream.fileno())
            if info.st_mtime >= self._recorder.opened and self._tombstones.get(name) != (info.st_size, info.st_mtime):
                replace(self._file(name), stream.read())
                self._tombstones[name] = (info.st_size, info.st_mtime)

    def _open_segment(self, name):
        # type: (str) -> None
        """A segment is held open, so that its last entries can be read after the server has removed it."""
        stream = io.open(os.path.join(self._wal_dir, name), "rb", 0)  # noqa: SIM115 (open until the server removes the file)
        self._segments[name] = [stream, 0, self.offsets.pop(name, 0)]
        if _segment_number(name) > self._last_segment + 1 and not self._segments[name][2]:
            self._mark_gap()
        self._last_segment = _segment_number(name)

    def _follow(self, name):
        # type: (str) -> None
        stream, position, offset = self._segments[name]
        info = os.fstat(stream.fileno())
        try:
            for kind, content, end in wal.entries(stream, position) if info.st_size > max(position, offset) else ():
                self._segments[name][1] = end
                if end > offset:
                    self._record(kind, content)
        except ValueError:  # verification reports the damage
            self._mark_gap()
        if not info.st_nlink:
            self._segments.pop(name)[0].close()

    def _record(self, kind, content):
        # type: (int, bytes) -> None
        self._recorder.budget -= len(content)
        if kind == wal.WRITE and self._recorder.budget < 0:
            self._mark_gap()
            return
        with io.open(self._file("log.wal"), "ab") as log:
            log.write(wal.HEADER.pack(kind, len(content)) + content)

    def _mark_gap(self):
        # type: () -> None
        if not os.path.exists(self._file("gaps")):
            replace(self._file("gaps"), b"")

    def _file(self, name):
        # type: (str) -> str
        make_dir(self._target)
        return os.path.join(self._target, name)
