# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Captures the files of a server at the moment when it begins to accept connections after a snapshot.

The verification compares the snapshot with this capture. Neither changes afterwards, so compactions and clients cannot
disturb it. A background process waits for that moment, writes to the snapshot's activity directory, and ends:

    opened.json   time: no client acted before it. wal: by shard, the bytes of each segment that no client wrote.
                  shards: by shard, the TSM files that are still the snapshot's.
    meta.db       the metadata then; for InfluxDB 2, bolt and sqlite
    data/, wal/   the other TSM files, the tombstones and the WAL
    lock          held while the process runs
    deletes.jsonl for the backfill, by a second process (storage/delete_log.py)
    complete      the server never accepted connections

The process polls the port, so the capture is a little late and may have what the first clients did. activity.py tells
that apart. The polling can also excuse a loss as a client's delete, if it came up to 50 ms before the port opened, or
more on an overloaded node.

If the process dies, as in a reboot, there is no capture, and the verification uses the live files. A client's later
delete can then count as a difference.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import collections
import io
import os
import socket
import sys
import time

from ... import _annotations as t  # noqa: F401
from ..._errors import FleetError
from ..._host.files import remove_entry
from ..._host.job import Lock, detach
from ..._host.paths import os_path, status, unless_removed
from ..._host.store import make_dir, replace, write_json
from ..._http.ready import STARTING
from ..._runtime.current import runtime
from ..formats import bolt, integrity, meta_file, tombstones, tsm_file, wal
from ..formats.shard import ATTEMPTS, names
from ..formats.shards import CLIENT_FILE
from ..snapshot import mirror
from ..snapshot.snapshot import VERDICTS, Snapshot, is_same_file
from ..storage import delete_log
from ..v2 import store
from . import catalog

PORT_PAUSE = 0.05
CONNECT_TIMEOUT = 1
CLOCK_SLACK = 0.012
"""Seconds by which a file's modification time may lag behind the clock."""
LIFETIME = 24 * 3600
SQLITE_HEADER = 100
"""Bytes. They include a counter of the commits."""
STDERR = 2
DATA_SUFFIXES = (tsm_file.SUFFIX, tombstones.SUFFIX)

MetadataCopy = collections.namedtuple("MetadataCopy", ["version", "content"])
"""version: a value that changes with each commit; None for meta.db, which is read every time."""


def watch(snapshot, probe):
    # type: (Snapshot, t.Any) -> None
    """Start the process for a server that is about to answer a Probe."""
    metadata = _read_metadata(snapshot, {})

    def work():
        # type: () -> None
        _release_inherited_files()
        Lock(os.path.join(snapshot.activity, "lock")).take({"pid": os.getpid()}, LIFETIME)
        detach(lambda: _log_deletes(snapshot), os.devnull)
        _wait_and_capture(snapshot, probe, metadata)

    detach(work, os.path.join(snapshot.activity, "log"))


def _log_deletes(snapshot):
    # type: (Snapshot) -> None
    """Log the deletes of clients, if the server has scheduled work that may be backfilled."""
    _release_inherited_files()
    if "bolt" in snapshot.manifest["dirs"]:
        has_work = any(store.Store(snapshot.dirs["bolt"], only=[store.TASKS]).each(store.TASKS))
    elif os.path.exists(os.path.join(snapshot.dirs["meta"], CLIENT_FILE)):
        has_work = False  # a data node of a cluster gets no backfill, which would end the log
    else:
        databases = meta_file.load(os.path.join(snapshot.dirs["meta"], "meta.db"))["databases"]
        has_work = any(database["continuous_queries"] for database in databases)
    if has_work:
        delete_log.Recorder(os.path.join(snapshot.activity, delete_log.NAME), snapshot.manifest).run()


def _release_inherited_files():
    # type: () -> None
    """Let go of every file but the standard streams. The swap's lock is among them."""
    # They are redirected, not closed, because inherited file objects may still close them later.
    null_device = os.open(os.devnull, os.O_RDONLY)
    for name in os.listdir("/proc/self/fd"):
        descriptor = int(name)
        if descriptor > STDERR:
            os.dup2(null_device, descriptor)


def _accepts_connections(address):
    # type: (tuple[str, int]) -> bool
    try:
        with runtime().network():
            socket.create_connection(address, CONNECT_TIMEOUT).close()
    except EnvironmentError:
        return False
    return True


def _serves_clients(probe, is_v2):
    # type: (t.Any, bool) -> bool
    """Return whether a client may have reached the data. 2.x can open its port before its shards."""
    if not _accepts_connections((probe.host, probe.port)):
        return False
    return not is_v2 or bool(probe.request(CONNECT_TIMEOUT).status != STARTING)


def _wait_and_capture(snapshot, probe, metadata):
    # type: (Snapshot, t.Any, dict[str, MetadataCopy]) -> None
    """Poll the port, and capture the server when it accepts a connection. Give up if the snapshot is no longer current.

    The time and the metadata that are saved are those from before the last connection that failed, so no client can
    have acted by then.
    """
    activity_inode = os.stat(snapshot.activity).st_ino
    next_manifest = Snapshot(snapshot.backup_dir, snapshot.number + 1).manifest_path
    closed_until = snapshot.manifest["taken"]
    while time.time() < snapshot.manifest["taken"] + LIFETIME:
        if _is_obsolete(snapshot, activity_inode):
            return
        if os.path.exists(next_manifest):  # the server has stopped again
            replace(os.path.join(snapshot.activity, "complete"), b"")
            return

        now = time.time()
        current_metadata = _read_metadata(snapshot, metadata)
        if _serves_clients(probe, is_v2="bolt" in snapshot.manifest["dirs"]):
            for name, copy in metadata.items():
                replace(os.path.join(snapshot.activity, name), copy.content)
            capture(snapshot, closed_until)
            return
        closed_until = now - CLOCK_SLACK
        metadata.clear()  # in place, so that the caller does not keep a third copy
        metadata.update(current_metadata)
        time.sleep(PORT_PAUSE)


def _is_obsolete(snapshot, activity_inode):
    # type: (Snapshot, int) -> bool
    """Return whether the snapshot is gone from its path, or its change has a verdict."""
    # A later attempt renames the backup directory and may create another snapshot at the same path.
    info = status(snapshot.activity, True)
    if not info or info.st_ino != activity_inode:
        return True
    return any(os.path.exists(os.path.join(snapshot.backup_dir, name)) for name in VERDICTS)


def _read_metadata(snapshot, earlier):
    # type: (Snapshot, dict[str, MetadataCopy]) -> dict[str, MetadataCopy]
    """Return a copy of each live metadata file that has content, by name. earlier: copies that may still be current.

    If one file is damaged, there are no copies, and the verification uses the live metadata.
    """
    live_dirs = {part: os_path(path) for part, path in snapshot.manifest["dirs"].items()}
    copies = {}
    for name, path in catalog.files_of(live_dirs).items():
        try:
            with unless_removed():
                if os.path.getsize(path):
                    copies[name] = _read_committed(name, path, earlier.get(name))
        except (FleetError, ValueError):
            return {}
    return copies


def _read_committed(name, path, earlier):
    # type: (str, str, t.Optional[MetadataCopy]) -> MetadataCopy
    """Return a copy of meta.db, bolt or sqlite that is not in the middle of a change."""
    with io.open(path, "rb", buffering=0) as stream:
        if name == "meta.db":  # the server replaces it as a whole
            return MetadataCopy(version=None, content=stream.read())

        # The server changes the files of 2.x in place. They are read again only after a commit.
        info = os.fstat(stream.fileno())
        last_commit = bolt.newest_meta(stream) if name == "bolt" else stream.read(SQLITE_HEADER)
        version = (info.st_ino, info.st_mtime, last_commit)
        if earlier and earlier.version == version:
            return earlier
        content = bolt.consistent_copy(stream) if name == "bolt" else store.sqlite_content(path)
        return MetadataCopy(version, content)


def capture(snapshot, opened):
    # type: (Snapshot, float) -> None
    """Capture the live files of a snapshot's shards, and write opened.json. opened: no client acted before this time.

    A shard that cannot be captured, for lack of disk space, is compared with its live files instead.
    """
    record = {"time": opened, "wal": {}, "shards": {}}  # type: dict[str, t.Any]
    files_by_shard = snapshot.manifest["shards"]
    # Shards with several files come first, because the server starts to flush and compact them within a second.
    for shard in sorted(files_by_shard, key=lambda path: len(files_by_shard[path]), reverse=True):
        if integrity.is_internal(shard):
            continue
        try:
            record["wal"][shard] = _capture_wal(snapshot, os_path(shard), opened)
            record["shards"][shard] = _capture_data(snapshot, os_path(shard))
        except (FleetError, EnvironmentError) as error:
            sys.stderr.write("{0}\n".format(error))
    write_json(os.path.join(snapshot.activity, "opened.json"), record)


def _capture_wal(snapshot, shard, opened):
    # type: (Snapshot, str, float) -> dict[str, int]
    """Save the WAL of a shard, and return the bytes of each segment that no client wrote."""
    live_dir = os.path.join(os_path(snapshot.manifest["dirs"]["wal"]), shard)
    target_dir = os.path.join(snapshot.activity, "wal", shard)
    sizes_before_clients = {}
    for name in names(live_dir, wal.SUFFIX):
        path = os.path.join(live_dir, name)
        with unless_removed():
            info = os.stat(path)
            _save(path, target_dir, info)
            if info.st_mtime < opened:
                sizes_before_clients[name] = info.st_size
            else:  # all that was added since the snapshot counts as the clients'
                sizes_before_clients[name] = snapshot.files(shard).get(name, {}).get("size", 0)
    return sizes_before_clients


def _capture_data(snapshot, shard):
    # type: (Snapshot, str) -> list[str]
    """Save the tombstones of a shard and the TSM files that its snapshot lacks. Return the names of the others."""
    live_dir = os.path.join(os_path(snapshot.manifest["dirs"]["data"]), shard)
    target_dir = os.path.join(snapshot.activity, "data", shard)
    # A compaction may replace files meanwhile, so repeat until the listing is stable.
    for _attempt in range(ATTEMPTS):
        listed = names(live_dir, DATA_SUFFIXES)
        unchanged = []
        with unless_removed():
            for name in listed:
                path = os.path.join(live_dir, name)
                info = os.stat(path)
                if name.endswith(tsm_file.SUFFIX) and is_same_file(info, snapshot.files(shard).get(name, {})):
                    unchanged.append(name)
                else:
                    _save(path, target_dir, info)
            if listed == names(live_dir, DATA_SUFFIXES):
                return unchanged
        remove_entry(target_dir)
    raise FleetError("The files in {0} keep changing".format(live_dir))


def _save(path, directory, info):
    # type: (str, str, os.stat_result) -> None
    """Link or copy a file into a directory, unless the file is empty."""
    if info.st_size:
        make_dir(directory)
        mirror.link_or_copy(path, os.path.join(directory, os.path.basename(path)), info)
