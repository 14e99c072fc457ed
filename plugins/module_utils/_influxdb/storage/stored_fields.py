# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Asks a shard's TSM files and WAL whether they store values of some fields, whatever its field index says.

Deleted values do not count. Each question may read all keys of the shard. dirs and path are those of formats/shard.py.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import collections
import os

from ..._errors import FleetError
from ..._host.paths import path_text
from ..formats import column, keys
from ..formats import shard as shards
from ..formats.errors import parsing

try:
    from typing import Any, Dict, Iterator, List, Set, Tuple  # noqa: F401 (read by type comments)
except ImportError:  # Python 2.7 on the node has no typing
    pass

FieldName = collections.namedtuple("FieldName", ["measurement", "field"])


def without_values(names, dirs, path):
    # type: (List[FieldName], Dict[str, str], str) -> List[FieldName]
    """Return those of some fields of which a shard stores no value. Raises FleetError if that cannot be known."""
    if not names:
        return []
    unseen = {_without_escapes(name) for name in names}
    with parsing(path), shards.Shard(dirs, path) as shard:
        for stored, parts in _columns_named_like(names, shard):
            if stored in unseen and column.first_point(parts):
                unseen.remove(stored)
            if not unseen:
                return []
        _require_all_files(shard)
    return [name for name in names if _without_escapes(name) in unseen]


def value_types(names, dirs, path):
    # type: (List[FieldName], Dict[str, str], str) -> Dict[FieldName, Set[int]]
    """Return the types (encoding.py) in which a shard stores each of some fields. Raises FleetError."""
    if not names:
        return {}
    types = {_without_escapes(name): set() for name in names}  # type: Dict[FieldName, Set[int]]
    with parsing(path), shards.Shard(dirs, path) as shard:
        for stored, parts in _columns_named_like(names, shard):
            if stored in types:
                types[stored].update(column.value_types(parts))
    return {name: types[_without_escapes(name)] for name in names}


def _columns_named_like(names, shard):
    # type: (List[FieldName], shards.Shard) -> Iterator[Tuple[FieldName, List[Any]]]
    """Yield the columns of some fields, and of their namesakes in other measurements. The names have no escapes."""
    field_names = {name.field for name in names}
    for key, parts in shard.columns():
        series, _separator, field = key.partition(keys.SEPARATOR)
        if field in field_names:
            yield _without_escapes(FieldName(keys.measurement_of(series), field)), parts


def _require_all_files(shard):
    # type: (shards.Shard) -> None
    """Raise FleetError if a part of a shard is lost. It may hold values, which an operator can still restore."""
    if not os.path.isdir(shard.wal_dir):
        raise FleetError("{0} is missing".format(path_text(shard.wal_dir)))
    if shard.incomplete:
        raise shard.incomplete[0]
    set_aside = shards.set_aside(shard.data_dir)
    if set_aside:
        raise FleetError("the server could not open {0}".format(set_aside[0]))


def _without_escapes(name):
    # type: (FieldName) -> FieldName
    """Return a name that is the same in a key and in the index. If two measurements share it, both have its values."""
    return FieldName(name.measurement.replace(b"\\", b""), name.field)
