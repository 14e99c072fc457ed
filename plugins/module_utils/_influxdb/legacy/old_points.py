# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Reads from the files of a 0.7 shard when each series has points. 0.8 cannot query them.

The key of a value is its column's id, its time and its sequence number (datastore/leveldb_shard.go in v0.7.3). So one
lookup for each column finds its first point, however many there are.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import struct

from ansible.module_utils.common.text.converters import to_text

from ..._host.paths import os_path
from . import leveldb
from .fingerprint_counts import SECOND
from .forecast import COLUMN_PREFIX, SERIES_PREFIX, UNMIGRATABLE, Series

try:
    from typing import Any, Callable, Dict, List, Optional, Tuple  # noqa: F401 (read by type comments)
except ImportError:  # Python 2.7 on the node has no typing
    pass

TIME = struct.Struct(">Q")
EPOCH = 1 << 63
"""What 0.7 adds to a time in microseconds, so that negative ones sort first."""
END_OF_TIME = b"\xff" * TIME.size


def first_times(shard, databases, since=None, select=list):
    # type: (Dict[str, Any], List[str], Optional[float], Callable[[List[Series]], List[Series]]) -> Dict[Series, float]
    """Return the Unix time of the first point, or the first since a time, of each migratable series that has one.

    select returns those of the shard's series that are wanted. Each of their columns costs milliseconds.
    """
    start = b""
    if since is not None:
        start = TIME.pack(EPOCH + int(since * SECOND))
    times = {}  # type: Dict[Series, float]

    def collect(reader):
        # type: (leveldb.Reader) -> None
        columns = _columns(reader, databases)
        listed = sorted({series for _column_id, series in columns})
        wanted = set(select(listed))
        for column_id, series in columns:
            if series not in wanted:
                continue
            entry = next(reader.between(column_id + start, column_id + END_OF_TIME), None)
            if entry:
                (stored,) = TIME.unpack_from(entry.key, len(column_id))
                moment = (stored - EPOCH) / SECOND
                times[series] = min(moment, times.get(series, moment))

    leveldb.read(os_path(shard["path"]), collect)
    return times


def _columns(reader, databases):
    # type: (leveldb.Reader, List[str]) -> List[Tuple[bytes, Series]]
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
