# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""A shard's field index, fields.idx, and its change log. Only the server writes them.

From 1.11 and 2.5, a server logs new fields, and merges the log when it starts or stops cleanly (MeasurementFieldSet in
tsdb/shard.go). Any version rebuilds a missing index from the data, but fails if a field is stored in two types.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import io
import os
import struct

from ..._errors import FleetError
from ..._host.paths import list_dir, move_aside, path_text, unless_removed
from ..formats.shard import find

INDEX = "fields.idx"
LOG = "fields.idxl"
ENTRY_LENGTH = struct.Struct("<Q")
MAGIC = b"\0\6\1\3"

# The protobuf field numbers (tsdb/internal/fieldsindex.proto)
MEASUREMENTS = 1  # of the index
NAME = 1  # of a measurement and of a field. In a change, that of the measurement.
FIELD = 2  # of a measurement and of a change
TYPE = 2  # of a field
CHANGE_TYPE = 3


def remove(shard_dir, data_dir):
    # type: (str, str) -> None
    """Move aside the index, and then the files whose names begin like it, such as its log."""
    for name in sorted(list_dir(shard_dir)):
        if name.startswith(INDEX):
            move_aside(os.path.join(shard_dir, name), data_dir)


def remove_if_unmerged(shard_dir, data_dir):
    # type: (str, str) -> bool
    """Have the index rebuilt if a crash has left a log, which an earlier version would ignore. Return whether it has."""
    if not os.path.exists(os.path.join(shard_dir, LOG)):
        return False
    remove(shard_dir, data_dir)
    return True


def has_deletion(shard_dir):
    # type: (str) -> bool
    """Return whether a shard's log has the deletion of a measurement."""
    return b"" in log_entries(shard_dir)


def may_have_deletion(data_dir):
    # type: (str) -> bool
    """Return whether any shard's log has a deletion, or cannot be read."""
    try:
        return any(has_deletion(os.path.join(data_dir, path)) for path in find(data_dir))
    except (FleetError, EnvironmentError):
        return True


def log_entries(shard_dir):
    # type: (str) -> list[bytes]
    """Return the complete entries of a shard's log. Each is preceded by its length."""
    log = io.BytesIO(content(os.path.join(shard_dir, LOG)))
    size = len(log.getvalue())
    entries = []
    while log.tell() + ENTRY_LENGTH.size <= size:
        (length,) = ENTRY_LENGTH.unpack(log.read(ENTRY_LENGTH.size))
        if log.tell() + length > size:
            break
        entries.append(log.read(length))
    return entries


def content(path):
    # type: (str) -> bytes
    """Return the bytes of a file, or none if it does not exist."""
    try:
        with unless_removed(), io.open(path, "rb") as stream:
            return stream.read()
    except EnvironmentError as error:
        raise FleetError("{0} cannot be read: {1}".format(path_text(path), error.strerror))
    return b""
