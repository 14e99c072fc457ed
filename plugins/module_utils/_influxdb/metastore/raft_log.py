# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Checks that a backup of 0.10 or 0.11 is current, where no checksum of raft.db was recorded with it.

raft.db is a log of commands, and a metastore has the index of the last one that was applied (services/meta/store_fsm.go).
A start of the server logs a command too, so it outdates a backup.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import io
import os
import struct

from ... import _annotations as t  # noqa: F401
from ..._errors import FleetError
from ..._host.paths import matches, path_text
from ..formats import bolt
from ..formats.meta_file import content_of
from ..formats.protobuf import encode

LOGS = b"logs"
INDEX = struct.Struct(">Q")
COMMAND_END = b"\xa4Type\x00"
"""An entry is a MessagePack map whose last key is its type. The other types do not change the metastore."""
CLUSTER_ID_FIELD = 3
"""In the metastore, and in the command that registers the first meta node."""
TAKE_ANOTHER = "start the old version and take a new backup. Restoring a stale one mixes up databases"


def refuse_other_state(raft, metastore):
    # type: (str, dict[str, t.Any]) -> None
    """Fail unless a metastore is the state of the log in the file raft."""
    if not _has_cluster_id(raft, metastore["cluster_id"]):
        raise FleetError(
            "The backup is of another server than {0}".format(path_text(raft)),
            remedy="correct backup or meta_dir",
        )
    last = _last_command(raft)
    if last != metastore["index"]:
        problem = "The metadata has changed since the backup was taken: {0} is at change {1}, and the backup at {2}"
        raise FleetError(
            problem.format(path_text(raft), last, metastore["index"]), remedy=TAKE_ANOTHER, reason="metastore-stale"
        )


def _has_cluster_id(raft, cluster_id):
    # type: (str, int) -> bool
    """Return whether that random number is in the log, or in a snapshot that has replaced the log's beginning."""
    paths = [raft] + matches(os.path.dirname(raft), "snapshots/*/state.bin")
    field = encode(CLUSTER_ID_FIELD, cluster_id)
    return any(field in content_of(path) for path in paths)


def _last_command(raft):
    # type: (str) -> int
    try:
        with io.open(raft, "rb", buffering=0) as stream:
            root, _transaction = bolt.read(stream, [LOGS])
    except ValueError as error:
        raise FleetError(
            "{0} cannot be read, so the backup may be stale: {1}".format(path_text(raft), error),
            remedy="if the old version no longer starts, move that file away and run again",
        )
    indexes = [INDEX.unpack(key)[0] for key, entry in root.get(LOGS, {}).items() if entry.endswith(COMMAND_END)]
    return int(max(indexes or [0]))
