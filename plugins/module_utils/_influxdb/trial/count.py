# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""A query that counts the values of each series and field of a selection."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import collections

from ..api.query import halves, quote
from ..api.selection import thinned
from ..formats import column, keys

try:
    from typing import Any, Dict, List, Tuple  # noqa: F401 (read by type comments)
except ImportError:  # Python 2.7 on the node has no typing
    pass

Key = collections.namedtuple("Key", ["measurement", "tags", "field"])
"""One field of one series. tags: sorted pairs."""
Sample = collections.namedtuple("Sample", ["keys", "weight", "points", "latest"])
"""Evenly spaced keys of a shard, each representing weight keys. points: the mean size of their first blocks. latest: their last time."""

DECODED = 200
"""So many keys of a sample show the size of blocks."""
NUMERIC = ("float", "integer", "unsigned")


class Count(collections.namedtuple("Count", "shard selection fields function sums")):
    """fields: pairs of a measurement and its (field, type) pairs. function: count, or first to read names only. sums: add up numbers."""

    def read(self, api):
        # type: (Any) -> Dict[Key, Tuple[int, Any]]
        """Return the count of each key, and its sum or None. Raises QueryFailed."""
        found, fields = {}, dict(self.fields)  # type: Dict[Key, Tuple[int, Any]], Dict[str, Any]
        database, policy = api.names(*self.selection[:2])
        for series in api.series(self._text(policy, api.version >= [1, 0]), database):
            tags = tuple(sorted(pair for pair in (series.get("tags") or {}).items() if pair[1]))
            own = fields.get(series["name"], ())
            for row in series["values"] if self.selection.matches(tags) else ():  # a damaged index selects others too
                sums = dict(zip(self._summed(own), row[1 + len(own) :]))
                for (field, _type), value in zip(own, row[1:]):
                    count = value if self.function == "count" else int(value is not None)
                    if count:
                        total = sums.get(field)
                        found[Key(series["name"], tags, field)] = count, None if total is None else float(total)
        return found

    def _summed(self, fields):
        # type: (Any) -> List[str]
        return [field for field, kind in fields if self.sums and kind in NUMERIC]

    def _text(self, policy, is_current):
        # type: (str, bool) -> str
        """Measurements with the same fields share a statement."""
        groups = collections.defaultdict(list)  # type: Dict[Any, List[str]]
        for measurement, fields in self.fields:
            # A statement has one type for each field. An unknown type, or one that differs between shards, is None.
            groups[fields, u"" if all(kind for _field, kind in fields) else measurement].append(measurement)
        selection, statements = self.selection._replace(is_exact=is_current, casts=is_current), []
        for (fields, _own), measurements in groups.items():
            calls = [(self.function, field) for field, _type in fields] + [(u"sum", field) for field in self._summed(fields)]
            what = u",".join(u"{0}({1}{2})".format(name, quote(field), u"::field" if is_current else u"") for name, field in calls)
            statements.append(selection.select(what, u",".join(quote(policy, name) for name in measurements)) + u" GROUP BY *")
        return u";".join(statements)

    def split(self, sample):
        # type: (List[Key]) -> List[Count]
        """Return two queries that together equal this one; none if it is for a single key."""
        if len(self.fields) > 1:
            return [self._replace(fields=part) for part in halves(self.fields)]
        measurement, fields = self.fields[0]
        parts = self.of_each(self.selection.by_series([key.tags for key in sample]))
        return parts or [self._replace(fields=((measurement, part),)) for part in halves(fields)]

    def of_each(self, selections):
        # type: (List[Any]) -> List[Count]
        return [self._replace(selection=one._replace(sample=())) for one in selections]

    def share(self, sample):
        # type: (Sample) -> Sample
        """Return the part of a sample that this query reads."""
        names = {(measurement, field) for measurement, fields in self.fields for field, _type in fields}
        return sample._replace(keys=[key for key in sample.keys if key[::2] in names and self.selection.matches(key.tags)])


def sample_of(shard):
    # type: (Any) -> Sample
    stored, weight = thinned(shard.columns())
    blocks = [found for found in (column.blocks(parts) for _key, parts in stored[:: 1 + len(stored) // DECODED]) if found]
    points = sum(found[0].count() for found in blocks) // max(1, len(blocks))
    return Sample([parse_key(key) for key, _parts in stored], weight, points, max([0] + [found[-1].last for found in blocks]))


def parse_key(key):
    # type: (bytes) -> Key
    series, _separator, field = key.partition(keys.SEPARATOR)
    measurement, pairs = keys.parse_series(series)
    tags = tuple((name.decode("utf-8", "replace"), value.decode("utf-8", "replace")) for name, value in pairs)
    return Key(measurement.decode("utf-8", "replace"), tags, field.decode("utf-8", "replace"))
