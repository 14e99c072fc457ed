# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Merges a shard's change log fields.idxl into its field index fields.idx, as a clean stop of the server would.

From 1.11 and 2.5, a server logs new fields, and merges the log when it starts or stops cleanly (MeasurementFieldSet in
tsdb/shard.go). 2.x never stops cleanly on SIGTERM. A log that is left causes two problems:

- Earlier versions ignore it.
- The deletion of a measurement is logged as an empty entry, without the name, so its fields return at the next start.
  One that is named like a tag hides that tag from queries. One whose type has changed hides all later fields.

The merge removes a field only if its measurement has gained another one since a deletion, and the shard stores no value
of it. A shard that cannot be read completely keeps every field. So does a deleted measurement that was not written again,
because finding it would mean reading every shard during the downtime. A deletion that shares its entry with another
client's new field is not seen. A field keeps its type if the shard stores a value of that type.

The index is not left to the server to rebuild: that takes longer, and fails if a field is stored in two types.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import collections
import io
import os
import struct

from ..._errors import FleetError
from ..._host import files
from ..._host.paths import move_aside
from ..formats import encoding
from ..formats import shard as shards
from ..formats.meta_file import content_of, fields
from . import stored_fields
from .stored_fields import FieldName

try:
    from typing import Any, Callable, Dict, Iterator, List  # noqa: F401 (read by type comments)

    Fields = Dict[bytes, Dict[bytes, bytes]]  # the encoded definitions, by measurement and name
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
TYPE = 2  # of a field
CHANGE_TYPE = 3

DELETE_MEASUREMENT = 1
"""A type of change. The other one adds a field."""
LENGTH_DELIMITED = 2
"""The protobuf wire type of bytes and messages."""

VALUE_TYPES = {1: encoding.FLOAT, 2: encoding.INTEGER, 3: encoding.STRING, 4: encoding.BOOLEAN, 9: encoding.UNSIGNED}
"""The type of the stored values, by the number that the index has for it (influxql.DataType)."""

History = collections.namedtuple("History", ["deletions_before", "first_definitions"])
"""What a log says beyond the resulting fields. Both are by FieldName.

deletions_before: how many unnamed deletions precede a field's last addition; 0 for a field that only the index has.
first_definitions: for a field that was added while it was still known, its first encoded definition.
"""


def _has_fields_after_deletion(shard_dir):
    # type: (str) -> bool
    """Return whether a shard's log adds fields after the deletion of a measurement."""
    log_path = os.path.join(shard_dir, LOG)
    if not os.path.exists(log_path):
        return False
    has_deletion = False
    for entry in _entries(content_of(log_path)):
        if not entry:
            has_deletion = True
        elif has_deletion:
            return True
    return False


def remove_deleted_fields(dirs, on_error):
    # type: (Dict[str, str], Callable[[str, Exception], None]) -> List[str]
    """Merge the logs that a stopped server would misread, and return the paths of their shards.

    dirs: the server's "data" and "wal". on_error receives the path of a shard or directory in which deleted fields may
    return, and the reason.
    """
    try:
        paths = shards.find(dirs["data"])
    except FleetError as error:
        on_error(dirs["data"], error)
        return []
    merged = []
    for path in paths:
        try:
            if _has_fields_after_deletion(os.path.join(dirs["data"], path)):
                apply_log(dirs, path, on_error)
                merged.append(path)
        except (FleetError, EnvironmentError) as error:
            on_error(path, error)
    return merged


def apply_log(dirs, path, on_unreadable=lambda _path, _error: None):
    # type: (Dict[str, str], str, Callable[[str, Exception], None]) -> bool
    """Merge a shard's log into its index, and move the log aside. Return whether it had one. Safe to repeat.

    path: DATABASE/POLICY/ID. If either file cannot be parsed, both are moved aside.
    on_unreadable receives the path and the reason if every field stays because the shard's values cannot be read.
    """
    index_path = os.path.join(dirs["data"], path, INDEX)
    log_path = os.path.join(dirs["data"], path, LOG)
    if not os.path.exists(log_path):
        return False
    try:
        measurements = _read_index(index_path)
        history = _replay(content_of(log_path), measurements)
        possibly_deleted = _possibly_deleted(measurements, history.deletions_before)
        try:
            _keep_types_in_use(measurements, history.first_definitions, dirs, path)
            for measurement, field in stored_fields.without_values(possibly_deleted, dirs, path):
                del measurements[measurement][field]
        except (FleetError, EnvironmentError) as error:
            on_unreadable(path, error)
        _write_index(index_path, measurements, files.ownership(log_path))
    except (ValueError, LookupError, TypeError):
        if os.path.exists(index_path):
            move_aside(index_path, dirs["data"])
    # The log goes last. A server that finds it beside the merged index still has every field.
    move_aside(log_path, dirs["data"])
    return True


def _replay(log, measurements):
    # type: (bytes, Fields) -> History
    """Apply a log to the fields of an index. A field that is added again gets its later type."""
    deletions = 0
    history = History(deletions_before=collections.Counter(), first_definitions={})
    for entry in _entries(log):
        if not entry:
            deletions += 1
        for _number, _kind, encoded_change in fields(entry):
            change = _decoded(encoded_change)
            if change.get(CHANGE_TYPE) == DELETE_MEASUREMENT:
                for field in measurements.pop(change[NAME], {}):
                    history.first_definitions.pop(FieldName(change[NAME], field), None)
                continue
            name = FieldName(change[NAME], _decoded(change[FIELD])[NAME])
            known_fields = measurements.setdefault(name.measurement, {})
            if name.field in known_fields:
                history.first_definitions.setdefault(name, known_fields[name.field])
            known_fields[name.field] = change[FIELD]
            history.deletions_before[name] = deletions
    return history


def _possibly_deleted(measurements, deletions_before):
    # type: (Fields, Dict[FieldName, int]) -> List[FieldName]
    """Return the fields that a deletion separates from the newest field of their measurement."""
    possibly_deleted = []  # type: List[FieldName]
    for measurement, known_fields in measurements.items():
        if not known_fields:
            continue
        names = [FieldName(measurement, field) for field in known_fields]
        before_newest = max(deletions_before[name] for name in names)
        possibly_deleted += [name for name in names if deletions_before[name] < before_newest]
    return possibly_deleted


def _keep_types_in_use(measurements, first_definitions, dirs, path):
    # type: (Fields, Dict[FieldName, bytes], Dict[str, str], str) -> None
    """Give a field its first type again if the shard stores values of that type.

    A server that has misread the log at an earlier start leaves it in place, and goes on accepting only the first type.
    """
    retyped = [name for name, first in first_definitions.items() if first != measurements[name.measurement][name.field]]
    for name, stored_types in stored_fields.value_types(retyped, dirs, path).items():
        first = first_definitions[name]
        first_type = VALUE_TYPES[_decoded(first)[TYPE]]
        if first_type in stored_types:
            measurements[name.measurement][name.field] = first


def _decoded(message):
    # type: (bytes) -> Dict[int, Any]
    """Return the last value of each protobuf field, by number."""
    return {number: value for number, _kind, value in fields(message)}


def _read_index(path):
    # type: (str) -> Fields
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
    # type: (str, Fields, Dict[str, Any]) -> None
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
