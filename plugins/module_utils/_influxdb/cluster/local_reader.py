# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Reads the values that one data node stores itself, without those that it would fetch from other nodes."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

from ..api.query import quote
from ..api.selection import Selection
from ..api.timestamps import parse_time
from ..fingerprint.buckets import FIRST_TIME, LAST_TIME

try:
    from typing import Any, Dict, Iterator, List, Set, Tuple  # noqa: F401 (read by type comments)

    Found = Dict[str, Any]
except ImportError:  # Python 2.7 on the node has no typing
    pass


def whole_shard(shard, measurement):
    # type: (Found, str) -> Selection
    start, end = bounds(shard)
    return Selection.of((shard["database"], shard["retention_policy"]), measurement, start, end)


def bounds(shard):
    # type: (Found) -> Tuple[int, int]
    """Return a shard's start and exclusive end. The start of the earliest possible shard overflows in the metadata."""
    start, end = parse_time(shard["start"]), min(parse_time(shard["end"]), LAST_TIME + 1)
    return start if FIRST_TIME + 2 < start < end else FIRST_TIME + 2, end


class LocalReader(object):
    """The query parameter node_id restricts a query to the node's own shards. A server without it still prefers its own replicas."""

    def __init__(self, client, node_id):
        # type: (Any, int) -> None
        self.client = client
        self._node_id = str(node_id)
        self._columns = {}  # type: Dict[Tuple[str, str], Dict[str, Set[str]]]

    def columns(self, shard):
        # type: (Found) -> Dict[str, Set[str]]
        """Return the fields in a shard's retention policy by measurement, once per type: SELECT * would show only one type."""
        key = shard["database"], shard["retention_policy"]
        if key not in self._columns:
            found = {}  # type: Dict[str, Set[str]]
            for table in self._tables(u"SHOW FIELD KEYS FROM {0}./.*/".format(quote(key[1])), key[0]):
                found.setdefault(table["name"], set()).update(
                    quote(name) + u"::" + kind for name, kind in table["values"]
                )
            self._columns[key] = found
        return self._columns[key]

    def series(self, part, columns):
        # type: (Selection, List[str]) -> Iterator[Found]
        """Stream the rows of a selection in chunks, each of one series."""
        return self._tables(part.select(u",".join(columns)) + u" GROUP BY *", part.database)

    def has_points(self, part):
        # type: (Selection) -> bool
        return bool(list(self._tables(part.select(u"*") + u" LIMIT 1", part.database)))

    def _tables(self, text, database):
        # type: (str, str) -> Any
        return self.client.tables(text, database, node_id=self._node_id)
