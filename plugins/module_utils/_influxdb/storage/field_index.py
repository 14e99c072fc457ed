# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Prepares a shard's field index, fields.idx, for the next start.

From 1.11 and 2.5, a server appends changes to the log fields.idxl, and merges them when it starts or stops cleanly
(MeasurementFieldSet in tsdb/shard.go). 2.x never stops cleanly on SIGTERM. A log that is left causes two problems:

- Earlier versions ignore it. apply_log() merges it for them.
- The server logs the deletion of a measurement as an empty entry, without the name. At the next start, the deleted
  fields return. One that is named like a tag hides that tag from queries. One whose type has changed ends the replay,
  so that all later fields are missing. If fields were added after a deletion, discard_stale() has the index rebuilt.

A rebuild reads every key and fails if a field is stored in two types, so other shards keep their index. A deletion is
not seen if the server logs it in one entry with another client's new field.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import io
import os
import struct

from ..._host import files
from ..._host.paths import list_dir, matches, move_aside
from ..formats.meta_file import content_of, fields
from ..formats.shard import unless_removed

try:
    from typing import Any, Dict, Iterator, List  # noqa: F401 (read by type comments)
except ImportError:  # Python 2.7 on the node has no typing
    pass

INDEX = "fields.idx"
LOG = "fields.idxl"
MAGIC = b"\0\6\1\3"
ENTRY_LENGTH = struct.Struct("<Q")

# The protobuf field numbers (tsdb/internal/fieldsindex.proto)
MEASUREMENTS = 1  # of the index
NAME = 1  # of a measurement and of a field. In a change, that of the measurement.
FIELD = 2  # of a measurement and of a change
CHANGE_TYPE = 3

DELETE_MEASUREMENT = 1
"""A type of change. The other one adds a field."""
LENGTH_DELIMITED = 2
"""The protobuf wire type of bytes and messages."""


def is_stale(shard):
    # type: (str) -> bool
    """Return whether a shard's log adds fields after the deletion of a measurement, which it does not name."""
    content = b""
    with unless_removed(), io.open(os.path.join(shard, LOG), "rb") as stream:
        content = stream.read()
    has_deletion = False
    for entry in _entries(content):
        if not entry:
            has_deletion = True
        elif has_deletion:
            return True
    return False


def discard_stale(data_dir):
    # type: (str) -> List[str]
    """Move aside the stale field indexes of a stopped server, and return the paths of their shards. Safe to repeat."""
    discarded = []
    for log_path in matches(data_dir, os.path.join("*", "*", "*", LOG)):
        shard = os.path.dirname(log_path)
        if is_stale(shard):
            discard(shard, data_dir)
            discarded.append(os.path.relpath(shard, data_dir))
    return discarded


def discard(shard, data_dir):
    # type: (str, str) -> None
    """Move aside a shard's field index with its log and temporary file, so that the next start rebuilds it."""
    # The log goes last, because it tells a resumed swap that the index is stale.
    for name in list_dir(shard):
        if name.startswith(INDEX):
            move_aside(os.path.join(shard, name), data_dir)


def apply_log(shard, data_dir):
    # type: (str, str) -> bool
    """Merge a shard's log into its index, and move the log aside. Return whether it had one. Safe to repeat.

    If they are stale, or either file cannot be parsed, both are moved aside.
    """
    index_path = os.path.join(shard, INDEX)
    log_path = os.path.join(shard, LOG)
    if not os.path.exists(log_path):
        return False
    if is_stale(shard):
        discard(shard, data_dir)
        return True
    try:
        measurements = _read_index(index_path)
        for change in _changes(content_of(log_path)):
            _apply_change(change, measurements)
        _write_index(index_path, measurements, files.ownership(log_path))
    except (ValueError, LookupError, TypeError):
        discard(shard, data_dir)
        return True
    move_aside(log_path, data_dir)
    return True


def _apply_change(change, measurements):
    # type: (Dict[int, Any], Dict[bytes, Dict[bytes, bytes]]) -> None
    """Delete a measurement, or add a field. One that exists gets the new type, which the server has accepted."""
    if change.get(CHANGE_TYPE) == DELETE_MEASUREMENT:
        measurements.pop(change[NAME], None)
        return
    known_fields = measurements.setdefault(change[NAME], {})
    field = change[FIELD]
    known_fields[_decoded(field)[NAME]] = field


def _decoded(message):
    # type: (bytes) -> Dict[int, Any]
    """Return the last value of each protobuf field, by number."""
    return {number: value for number, _kind, value in fields(message)}


def _read_index(path):
    # type: (str) -> Dict[bytes, Dict[bytes, bytes]]
    """Return the encoded fields by measurement and name. A missing index has none."""
    if not os.path.exists(path):
        return {}
    content = content_of(path)
    if not content.startswith(MAGIC):
        raise ValueError("it is not a field index")
    measurements = {}
    for _number, _kind, measurement in fields(content[len(MAGIC) :]):
        encoded_fields = [value for number, _wire_type, value in fields(measurement) if number == FIELD]
        measurements[_decoded(measurement)[NAME]] = {_decoded(field)[NAME]: field for field in encoded_fields}
    return measurements


def _changes(content):
    # type: (bytes) -> Iterator[Dict[int, Any]]
    """Yield the decoded changes of a log."""
    for entry in _entries(content):
        for _number, _kind, change in fields(entry):
            yield _decoded(change)


def _entries(content):
    # type: (bytes) -> Iterator[bytes]
    """Yield the entries of a log without the length that precedes each. An entry is an encoded list of changes."""
    position = 0
    while position + ENTRY_LENGTH.size <= len(content):
        (length,) = ENTRY_LENGTH.unpack_from(content, position)
        start = position + ENTRY_LENGTH.size
        end = start + length
        if end > len(content):  # like the server, ignore an incomplete last entry
            return
        yield content[start:end]
        position = end


def _write_index(path, measurements, owner):
    # type: (str, Dict[bytes, Dict[bytes, bytes]], Dict[str, Any]) -> None
    parts = [MAGIC]
    for name, known_fields in sorted(measurements.items()):
        encoded_fields = [_encoded(FIELD, known_fields[field_name]) for field_name in sorted(known_fields)]
        parts.append(_encoded(MEASUREMENTS, _encoded(NAME, name) + b"".join(encoded_fields)))
    files.write_file(io.BytesIO(b"".join(parts)), path, (owner["uid"], owner["gid"], owner["mode"]))


def _encoded(number, value):
    # type: (int, bytes) -> bytes
    """Encode a protobuf field that holds bytes. Raises TypeError for a number, which a damaged file can have there."""
    header = bytearray([number << 3 | LENGTH_DELIMITED])
    # The length is a varint: seven bits a byte, the lowest first. The eighth bit says that more follow.
    length = len(value)
    while length > 127:
        header.append(length & 127 | 128)
        length >>= 7
    header.append(length)
    return bytes(header) + value
