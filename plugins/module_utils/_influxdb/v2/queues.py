# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The replication queues of InfluxDB 2.

Each replication in the SQLite file has a directory with the writes that its remote lacks. A start deletes every queue
without a replication. Before 2.7, it fails on a replication without a queue.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import io
import os
import re
import struct

from ... import _annotations as t  # noqa: F401
from ..._errors import name_list
from ..._host import files, links
from ..._host.paths import list_dir, move_aside, unless_removed
from . import store

PART = "replicationq"
"""The directory of all queues, and its key among a server's parts."""
REPLICATION_ID = re.compile(r"[0-9a-f]{16}$")
FOOTER = struct.Struct(">Q")
"""Ends each segment of a queue: the position of its first unsent write (pkg/durablequeue/queue.go)."""


def with_queues(dirs):
    # type: (dict[str, str]) -> dict[str, str]
    """Return the parts of a server, including its queues if it is 2.x."""
    if "bolt" not in dirs:
        return dirs
    # No setting moves the queues out of the engine's directory.
    engine_dir = os.path.dirname(dirs["data"])
    parts = {PART: os.path.join(engine_dir, PART)}
    parts.update(dirs)
    return parts


def backlogs(sqlite_path, engine_dir, now):
    # type: (str, str, float) -> list[dict[str, t.Any]]
    """Return each replication's name, its max_age as stored, and the age in seconds of its unsent writes, or None."""
    replications = []
    for row in store.tables(sqlite_path).get("replications", []):
        modified = _unsent_segment_times(os.path.join(engine_dir, PART, row["id"]))
        age = max(0, int(now - min(modified))) if modified else None
        name = store.name_of("Replication", row["id"], row)
        replications.append({"name": name, "max_age": row.get("max_age_seconds") or 0, "age": age})
    return replications


def _unsent_segment_times(queue_dir):
    # type: (str) -> list[float]
    """Return when each segment with unsent writes was modified. The server expires whole segments by that time."""
    times = []
    for name in list_dir(queue_dir):
        if not name.isdigit():
            continue
        with unless_removed(), io.open(os.path.join(queue_dir, name), "rb") as segment:
            status = os.fstat(segment.fileno())
            end = status.st_size - FOOTER.size
            if end <= 0:
                continue
            segment.seek(end)
            if segment.read(FOOTER.size) != FOOTER.pack(end):
                times.append(status.st_mtime)
    return times


def align(dirs, sqlite_path, note):
    # type: (dict[str, str], t.Optional[str], t.Callable[[str], None]) -> None
    """Prepare a stopped server for another SQLite file, or for none if sqlite_path is None.

    The queues that the server would delete are moved aside, and missing ones are created empty.
    """
    queues_dir = os.path.realpath(with_queues(dirs)[PART])
    replication_ids = _replication_ids(sqlite_path)

    moved = []
    for name in list_dir(queues_dir):
        if REPLICATION_ID.match(name) and name not in replication_ids:
            moved.append(move_aside(os.path.join(queues_dir, name), queues_dir))
    if moved:
        note("the queues of replications that no longer exist are not sent, and were moved to " + name_list(moved, 5))

    for replication_id in replication_ids:
        _ensure_directory(queues_dir, owned_like=dirs["data"])
        _ensure_directory(os.path.join(queues_dir, replication_id), owned_like=dirs["data"])


def _replication_ids(sqlite_path):
    # type: (t.Optional[str]) -> list[str]
    if not sqlite_path:
        return []
    rows = store.tables(sqlite_path).get("replications", [])
    return [row["id"] for row in rows if REPLICATION_ID.match(row["id"])]


def _ensure_directory(path, owned_like):
    # type: (str, str) -> None
    """Create a missing directory with the owner and mode of another."""
    if os.path.isdir(path):
        return
    partial = path + ".tmp"  # the service must never find a queue that it cannot write to
    links.make_dirs(partial, 0o700)
    files.restore_owner(dict(files.ownership(owned_like), path=partial, below=False))
    links.rename(partial, path)
