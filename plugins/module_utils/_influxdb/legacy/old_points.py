# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Reads from the files of a 0.7 shard when each series has points. 0.8 cannot query them.

The key of a value is its column's id, its time and its sequence number (datastore/leveldb_shard.go in v0.7.3). So one
lookup for each column finds its first point, however many there are.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import collections
import struct

from ansible.module_utils.common.text.converters import to_text

from ... import _annotations as t  # noqa: F401
from ..._host.paths import os_path
from . import leveldb
from .fingerprint_counts import SECOND
from .forecast import COLUMN_PREFIX, SERIES_PREFIX, UNMIGRATABLE, Series

TIME = struct.Struct(">Q")
EPOCH = 1 << 63
"""What 0.7 adds to a time in microseconds, so that negative ones sort first."""
END_OF_TIME = b"\xff" * TIME.size
USUAL_SPAN = 366 * 86400
"""The seconds that a shard is taken to span, unless a sample shows more. Neither its files nor 0.8 know its range."""
SAMPLE = 100
"""How many columns are sampled at least. Reading each column of each past shard can take hours."""

OldPoints = collections.namedtuple("OldPoints", ["first_times", "future"])
"""first_times: the Unix time of the first point, by Series. future: the Series that have future points."""


def read_points(shard, databases, select, future_from):
    # type: (dict[str, t.Any], list[str], t.Optional[t.Callable[[list[Series]], list[Series]]], t.Optional[float]) -> OldPoints
    """Read the migratable series of a shard in one pass. Its log costs up to a second, and a column milliseconds.

    select returns the series whose first times are wanted. future_from is a Unix time. None skips either part.
    """

    def collect(reader):
        # type: (leveldb.Reader) -> OldPoints
        columns = _columns(reader, databases)
        wanted = set()  # type: set[Series]
        if select:
            listed = sorted({series for _column_id, series in columns})
            wanted.update(select(listed))
        may_have_future = future_from is not None and not _ends_before(reader, columns, future_from)

        points = OldPoints({}, set())
        for column_id, series in columns:
            moment = _first_time(reader, column_id) if series in wanted else None
            if moment is not None:
                points.first_times[series] = min(moment, points.first_times.get(series, moment))
            if may_have_future and _first_time(reader, column_id, future_from) is not None:
                points.future.add(series)
        return points

    if select is None and future_from is None:
        return OldPoints({}, set())
    result = leveldb.read(os_path(shard["path"]), collect)  # type: OldPoints
    return result


def _ends_before(reader, columns, moment):
    # type: (leveldb.Reader, list[tuple[bytes, Series]], float) -> bool
    """Return whether a sample of the columns shows a shard of a usual span that ends before a time."""
    step = max(1, len(columns) // SAMPLE)
    end = None
    for column_id, _series in columns[::step]:
        if end is None:
            first = _first_time(reader, column_id)
            if first is None:
                continue
            end = first + USUAL_SPAN
        if end >= moment or _first_time(reader, column_id, end) is not None:
            return False
    return end is not None


def _first_time(reader, column_id, since=None):
    # type: (leveldb.Reader, bytes, t.Optional[float]) -> t.Optional[float]
    """Return the Unix time of a column's first point, or of its first since a time."""
    start = b"" if since is None else TIME.pack(EPOCH + int(since * SECOND))
    entry = next(reader.between(column_id + start, column_id + END_OF_TIME), None)
    if entry is None:
        return None
    (stored,) = TIME.unpack_from(entry.key, len(column_id))
    return float(stored - EPOCH) / SECOND


def _columns(reader, databases):
    # type: (leveldb.Reader, list[str]) -> list[tuple[bytes, Series]]
    """Return id and series of each column, in the order of their keys."""
    columns = []
    unmigratable = set()
    for entry in reader.between(COLUMN_PREFIX, SERIES_PREFIX):
        text = to_text(entry.key[len(COLUMN_PREFIX) :], errors="replace")
        database, name, column = text.split(u"~", 2)
        series = Series(database, name)
        if u"~" in column or UNMIGRATABLE.search(name):
            unmigratable.add(series)
        elif database in databases:
            columns.append((bytes(entry.value), series))
    return sorted((column_id, series) for column_id, series in columns if series not in unmigratable)
