# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Gives a clone the field indexes that a clean stop of the live server would write. It never touches the live files.

A clone of a running server has the change logs that a crash would leave. Earlier versions ignore such a log. Later ones
misread it, because a deletion is an empty entry without the measurement's name. Either would fail a trial that the real
restart passes. A rebuild by the trial server is no way out: it would also repair a damaged tsi1 index, and hide that.

A measurement that has gained a field after a deletion keeps only the fields that have values.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import collections
import io
import os

from ... import _annotations as t
from ..._errors import FleetError
from ..._host import files
from ..formats import column, encoding, keys
from ..formats import shard as shards
from ..formats.errors import parsing
from ..formats.meta_file import content_of
from ..formats.outline import Outline
from ..formats.protobuf import encode, encode_bytes, fields, last_values, values_of
from ..storage.field_index import CHANGE_TYPE, FIELD, INDEX, LOG, MAGIC, MEASUREMENTS, NAME, TYPE, log_entries

Fields = t.Dict[bytes, t.List[bytes]]  # the encoded fields by measurement, oldest first. A name can recur.

DELETE_MEASUREMENT = 1
"""A type of change. The other one adds a field."""

VALUE_TYPES = {1: encoding.FLOAT, 2: encoding.INTEGER, 3: encoding.STRING, 4: encoding.BOOLEAN, 9: encoding.UNSIGNED}
"""The type of the stored values, by the number that the index has for it (influxql.DataType)."""


def merge_logs(dirs, adds_unlogged=False, on_progress=lambda: None):
    # type: (dict[str, str], bool, t.Callable[[], None]) -> None
    """Merge each shard's log into its index. dirs: the clone's "data" and "wal".

    adds_unlogged: also add the stored fields that neither file has. That reads every key of these shards.
    """
    for path in shards.find(dirs["data"]):
        on_progress()
        index_path = os.path.join(dirs["data"], path, INDEX)
        log_path = os.path.join(dirs["data"], path, LOG)
        if not os.path.exists(log_path):
            continue
        try:
            measurements = _read_index(index_path)
            possibly_deleted = _replay(log_entries(os.path.dirname(log_path)), measurements)
            if possibly_deleted:
                _remove_empty_fields(measurements, possibly_deleted, dirs, path, on_progress)
            if adds_unlogged:
                _add_unlogged_fields(measurements, dirs, path, on_progress)
            _write_index(index_path, measurements, files.ownership(log_path))
        except (ValueError, LookupError, TypeError):
            # The live server will replace the damaged files from its memory. The trial server has to rebuild them.
            files.remove_file(index_path)
        files.remove_file(log_path)


def _replay(entries, measurements):
    # type: (list[bytes], Fields) -> set[bytes]
    """Apply a log to the fields of an index. Return the measurements that gain a field after an unnamed deletion."""
    possibly_deleted = set()
    has_deletion = False
    for entry in entries:
        if not entry:
            has_deletion = True
        for _number, _kind, encoded_change in fields(entry):
            change = last_values(encoded_change)
            if change.get(CHANGE_TYPE) == DELETE_MEASUREMENT:
                measurements.pop(change[NAME], None)
                continue
            measurements.setdefault(change[NAME], []).append(change[FIELD])
            if has_deletion:
                possibly_deleted.add(change[NAME])
    return possibly_deleted.intersection(measurements)


def _remove_empty_fields(measurements, names, dirs, path, on_progress):
    # type: (Fields, set[bytes], dict[str, str], str, t.Callable[[], None]) -> None
    """Leave some measurements only the fields of which the shard stores values of the defined type."""
    try:
        stored = _stored_types(names, dirs, path, on_progress)
    except (FleetError, EnvironmentError):  # all fields stay, and the trial's comparison shows what that costs
        return
    for name in names:
        kept = {}  # type: dict[bytes, bytes]
        for encoded_field in measurements[name]:
            field = last_values(encoded_field)
            if VALUE_TYPES[field[TYPE]] in stored[_without_escapes(name), field[NAME]]:
                # If both types have values, the live server has misread this log at its start, and uses the first.
                kept.setdefault(field[NAME], encoded_field)
        measurements[name] = list(kept.values())


def _add_unlogged_fields(measurements, dirs, path, on_progress):
    # type: (Fields, dict[str, str], str, t.Callable[[], None]) -> None
    """Add the fields that have values but no definition.

    A server that has misread its log at its start truncates it at the next change, and keeps those fields only in memory.
    """
    type_numbers = {value_type: number for number, value_type in VALUE_TYPES.items()}
    known = set()  # type: set[tuple[bytes, bytes]]
    for measurement, encoded_fields in measurements.items():
        known.update((measurement, last_values(field)[NAME]) for field in encoded_fields)
    try:
        # Nearly always nothing is missing, which the outline shows much sooner.
        if _has_only_known_fields(known, dirs, path, on_progress):
            return
        with parsing(path), shards.Shard(dirs, path) as shard:
            for key, parts in shard.columns():
                on_progress()
                measurement, field = _measurement_and_field(key)
                if (measurement, field) in known:
                    continue
                for value_type in column.value_types(parts):
                    encoded_type = encode(TYPE, type_numbers[value_type])
                    measurements.setdefault(measurement, []).append(encode_bytes(NAME, field) + encoded_type)
                    known.add((measurement, field))
    except (FleetError, EnvironmentError):  # the trial then reports the other fields as lost
        return


def _has_only_known_fields(known, dirs, path, on_progress):
    # type: (set[tuple[bytes, bytes]], dict[str, str], str, t.Callable[[], None]) -> bool
    with parsing(path), Outline(dirs, path) as outline:
        for key, _parts in outline.columns():
            on_progress()
            if _measurement_and_field(key) not in known:
                return False
    return True


def _measurement_and_field(key):
    # type: (bytes) -> tuple[bytes, bytes]
    series, _separator, field = key.partition(keys.SEPARATOR)
    measurement, _tags = keys.parse_series(keys.measurement_of(series))
    return measurement, field


def _stored_types(names, dirs, path, on_progress):
    # type: (set[bytes], dict[str, str], str, t.Callable[[], None]) -> dict[tuple[bytes, bytes], set[int]]
    """Return the types of the values that some measurements have in a shard, by measurement and field."""
    wanted = {_without_escapes(name) for name in names}
    types = collections.defaultdict(set)  # type: dict[tuple[bytes, bytes], set[int]]
    with parsing(path), shards.Shard(dirs, path) as shard:
        for key, parts in shard.columns():
            on_progress()
            series, _separator, field = key.partition(keys.SEPARATOR)
            measurement = _without_escapes(keys.measurement_of(series))
            if measurement in wanted:
                types[measurement, field].update(column.value_types(parts))
    return types


def _without_escapes(measurement):
    # type: (bytes) -> bytes
    """Return a name that is the same in a key and in the index. If two measurements share it, both have its values."""
    return measurement.replace(b"\\", b"")


def _read_index(path):
    # type: (str) -> Fields
    """Return the encoded fields by measurement. A missing index has none."""
    if not os.path.exists(path):
        return {}
    content = content_of(path)
    if not content.startswith(MAGIC):
        raise ValueError("it is not a field index")
    measurements = {}
    for _number, _kind, measurement in fields(content[len(MAGIC) :]):
        encoded_fields = values_of(measurement, FIELD)
        measurements[last_values(measurement)[NAME]] = encoded_fields
    return measurements


def _write_index(path, measurements, owner):
    # type: (str, Fields, dict[str, t.Any]) -> None
    parts = [MAGIC]
    for name, known_fields in sorted(measurements.items()):
        latest = {last_values(field)[NAME]: field for field in known_fields}
        encoded_fields = [encode_bytes(FIELD, latest[field_name]) for field_name in sorted(latest)]
        parts.append(encode_bytes(MEASUREMENTS, encode_bytes(NAME, name) + b"".join(encoded_fields)))
    files.write_file(io.BytesIO(b"".join(parts)), path, (owner["uid"], owner["gid"], owner["mode"]))
