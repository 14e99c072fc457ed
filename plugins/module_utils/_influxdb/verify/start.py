# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Captures the files of a server at the moment when it begins to accept connections after a snapshot.

The verification compares the snapshot with this capture. Neither changes afterwards, so compactions and clients cannot disturb it.
A background process waits for that moment, writes to the snapshot's activity directory, and ends:

    opened.json   the time before which no client acted, the WAL sizes then, and by shard the TSM files that are still the snapshot's
    meta.db       the metadata then; for InfluxDB 2, bolt and sqlite
    data/, wal/   the other TSM files, the tombstones and the WAL
    lock          held while the process runs
    complete      the server never accepted connections
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import io
import os
import socket
import sys
import time

from ..._errors import FleetError
from ..._host.files import remove_entry
from ..._host.job import Lock, detach
from ..._host.paths import os_path, status
from ..._host.store import make_dir, replace, write_json
from ..._runtime.current import runtime
from ..formats import bolt, integrity, tombstones, tsm_file, wal
from ..formats.shard import ATTEMPTS, names, unless_removed
from ..snapshot import mirror
from ..snapshot.snapshot import VERDICTS, Snapshot, is_same_file
from ..v2 import store
from . import catalog

try:
    from typing import Any, Dict, List, Tuple  # noqa: F401 (read by type comments)
except ImportError:  # Python 2.7 on the node has no typing
    pass

PORT_PAUSE = 0.02
CLOCK_SLACK = 0.012
"""Seconds by which a file's modification time may lag behind the clock."""
LIFETIME = 24 * 3600
SQLITE_HEADER = 100
"""Bytes. They include a counter of the commits."""


def watch(snapshot, address):
    # type: (Snapshot, Tuple[str, int]) -> None
    """Start the process for a server that is about to listen at an address."""

    def work():
        # type: () -> None
        _release_inherited_files()
        Lock(os.path.join(snapshot.activity, "lock")).take({"pid": os.getpid()}, LIFETIME)
        _wait_and_capture(snapshot, address, metadata)

    metadata = _read_metadata(snapshot, {})
    detach(work, os.path.join(snapshot.activity, "log"))


def _release_inherited_files():
    # type: () -> None
    """The swap's lock is among them. They are redirected, not closed, because inherited file objects may still close them later."""
    nothing = os.open(os.devnull, os.O_RDONLY)
    for descriptor in [int(name) for name in os.listdir("/proc/self/fd")]:
        if descriptor > 2:
            os.dup2(nothing, descriptor)


def _accepts_connections(address):
    # type: (Tuple[str, int]) -> bool
    try:
        with runtime().network():
            socket.create_connection(address, 1).close()
    except EnvironmentError:
        return False
    return True


def _wait_and_capture(snapshot, address, metadata):
    # type: (Snapshot, Tuple[str, int], Dict[str, Any]) -> None
    """A later attempt renames the backup directory and may create another snapshot at the same path."""
    identity, successor = (
        os.stat(snapshot.activity).st_ino,
        Snapshot(snapshot.backup_dir, snapshot.number + 1).manifest_path,
    )
    opened = snapshot.manifest["taken"]
    while time.time() < snapshot.manifest["taken"] + LIFETIME:
        own = status(snapshot.activity, True)
        if (
            not own
            or own.st_ino != identity
            or any(os.path.exists(os.path.join(snapshot.backup_dir, name)) for name in VERDICTS)
        ):
            return
        if os.path.exists(successor):
            replace(os.path.join(snapshot.activity, "complete"), b"")
            return
        now, current = time.time(), _read_metadata(snapshot, metadata)
        if _accepts_connections(address):
            for name, (_version, content) in metadata.items():
                replace(os.path.join(snapshot.activity, name), content)
            capture(snapshot, opened)
            return
        opened = now - CLOCK_SLACK
        metadata.clear()  # in place, so that the caller does not keep a third copy
        metadata.update(current)
        time.sleep(PORT_PAUSE)


def _read_metadata(snapshot, earlier):
    # type: (Snapshot, Dict[str, Any]) -> Dict[str, Any]
    """Return the version and content of each live file. Without a copy, the verification uses the live metadata."""
    found = {}
    for name, path in catalog.files_of(
        {part: os_path(path) for part, path in snapshot.manifest["dirs"].items()}
    ).items():
        try:
            with unless_removed():
                if os.path.getsize(path):
                    found[name] = _read_committed(name, path, earlier.get(name))
        except (FleetError, ValueError):
            return {}
    return found


def _read_committed(name, path, earlier):
    # type: (str, str, Any) -> Any
    """The server replaces meta.db as a whole. It changes the files of 2.x in place, and they are read again only after a commit."""
    with io.open(path, "rb", buffering=0) as stream:
        if name == "meta.db":
            return None, stream.read()
        info = os.fstat(stream.fileno())
        version = info.st_ino, info.st_mtime, bolt.newest_meta(stream) if name == "bolt" else stream.read(SQLITE_HEADER)
        if earlier and earlier[0] == version:
            return earlier
        return version, bolt.consistent_copy(stream) if name == "bolt" else store.sqlite_content(path)


def capture(snapshot, opened):
    # type: (Snapshot, float) -> None
    """Shards with several files come first, because the server starts to flush and compact them within a second.

    A shard that cannot be captured, for lack of disk space, is compared with its live files instead.
    """
    record = {"time": opened, "wal": {}, "shards": {}}  # type: Dict[str, Any]
    for shard in sorted(snapshot.manifest["shards"], key=lambda one: -len(snapshot.manifest["shards"][one])):
        if not integrity.is_internal(shard):
            try:
                record["wal"][shard] = _capture_wal(snapshot, os_path(shard), opened)
                record["shards"][shard] = _capture_data(snapshot, os_path(shard))
            except (FleetError, EnvironmentError) as error:
                sys.stderr.write("{0}\n".format(error))
    write_json(os.path.join(snapshot.activity, "opened.json"), record)


def _capture_wal(snapshot, shard, opened):
    # type: (Snapshot, str, float) -> Dict[str, int]
    """Return the bytes of each segment that no client wrote."""
    directory, offsets = os.path.join(os_path(snapshot.manifest["dirs"]["wal"]), shard), {}
    for name in names(directory, wal.SUFFIX):
        with unless_removed():
            info = os.stat(os.path.join(directory, name))
            _save(os.path.join(directory, name), os.path.join(snapshot.activity, "wal", shard), info)
            offsets[name] = (
                info.st_size if info.st_mtime < opened else snapshot.files(shard).get(name, {}).get("size", 0)
            )
    return offsets


def _capture_data(snapshot, shard):
    # type: (Snapshot, str) -> List[str]
    """Return the TSM files that need no copy. A compaction may replace files meanwhile, so repeat until the listing is stable."""
    directory, target = os.path.join(os_path(snapshot.manifest["dirs"]["data"]), shard), os.path.join(
        snapshot.activity, "data", shard
    )
    for _attempt in range(ATTEMPTS):
        found, unchanged = names(directory, (tsm_file.SUFFIX, tombstones.SUFFIX)), []
        with unless_removed():
            for name in found:
                info = os.stat(os.path.join(directory, name))
                if name.endswith(tsm_file.SUFFIX) and is_same_file(info, snapshot.files(shard).get(name, {})):
                    unchanged.append(name)
                else:
                    _save(os.path.join(directory, name), target, info)
            if found == names(directory, (tsm_file.SUFFIX, tombstones.SUFFIX)):
                return unchanged
        remove_entry(target)
    raise FleetError("The files in {0} keep changing".format(directory))


def _save(path, directory, info):
    # type: (str, str, os.stat_result) -> None
    if info.st_size:
        make_dir(directory)
        mirror.link_or_copy(path, os.path.join(directory, os.path.basename(path)), info)
