# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Chooses the fields that are worth reading, from the field indexes of a bucket's shards.

A shard lists its fields in fields.idx, and later changes in fields.idxl. The deletion of a measurement is logged as an
empty entry, without the name (marshalFieldChanges in tsdb/shard.go). Unless the server stops cleanly, those fields
therefore return at its next start. If one has another type by then, Flux ends its result at that shard, and the shard
ignores the rest of its log.

The files only guide the choice. A deletion that shares its entry with another client's new field is not seen.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import collections
import os

from ... import _annotations as t  # noqa: F401
from ..._errors import FleetError
from ..._host.paths import path_text
from ..formats.protobuf import fields, last_values
from ..storage.field_index import FIELD, INDEX, MAGIC, NAME, TYPE, content, log_entries

Field = collections.namedtuple("Field", ["measurement", "name"])


def types_by_field(shard_dirs):
    # type: (list[str]) -> dict[Field, set[int]]
    """Return every field that the indexes and logs of some shards name, with all types that they give it."""
    types = collections.defaultdict(set)
    seen = set()  # type: set[bytes]
    for directory in shard_dirs:
        index = content(os.path.join(directory, INDEX))[len(MAGIC) :]
        for field, value_type in _definitions([index] + log_entries(directory), directory, seen):
            types[field].add(value_type)
    return types


def added_after_deletion(shard_dir):
    # type: (str) -> list[Field]
    """Return the fields that a shard's log adds after its first deletion, in that order."""
    entries = log_entries(shard_dir)
    if b"" not in entries:
        return []
    later_entries = entries[entries.index(b"") :]
    return [field for field, _type in _definitions(later_entries, shard_dir, set())]


def _definitions(messages, directory, seen):
    # type: (list[bytes], str, set[bytes]) -> t.Iterator[tuple[Field, int]]
    """Yield each field and its type from an index or log entries. seen collects the measurements that were decoded."""
    try:
        for _number, _kind, measurement in fields(b"".join(messages)):
            if measurement in seen:  # most shards of a bucket have the same
                continue
            seen.add(measurement)
            measurement_name = u""
            for number, _wire_type, value in fields(measurement):
                if number == NAME:
                    measurement_name = value.decode("utf-8", "replace")
                elif number == FIELD:
                    parts = last_values(value)
                    yield Field(measurement_name, parts[NAME].decode("utf-8", "replace")), parts[TYPE]
    except (ValueError, LookupError, TypeError, AttributeError):
        raise FleetError("the field index in {0} is damaged".format(path_text(directory)))
