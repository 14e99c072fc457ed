# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Shows that a shard's tsi1 index leads to every stored series, without reading a value.

EXPLAIN looks up the series of a statement in the index, as SELECT would, and adds up the blocks that the TSM files have
for their keys. Every stored key has a block. So if that sum equals the one in the files, the index has led to them all.
That costs the server a tenth of a query for each series, and the response is a few lines.

A statement names every tag key of its series, so each tag must select them too. Only the tag with the fewest values is
matched by pattern. That looks up each value, which is slow, but it alone heeds the index's tombstones. For the other
tags, damage to the table that finds one value goes unnoticed.

A measurement whose sums differ is only unconfirmed, and its series must be queried one by one. The cause may be
harmless: a flush, a compaction, an overlapping shard, a value outside the shard's range, or one of the server's limits.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import collections
import os
import re
import zlib

from ansible.module_utils.common.text.converters import to_text

from ... import _annotations as t  # noqa: F401
from ..api.query import UNQUOTABLE, QueryFailed, TimedOut, halves, quote
from ..formats import index, keys
from .probes import STORED_SYSTEM_FIELDS
from .serving import MEASUREMENT_NAME
from .task import Task  # noqa: F401 (read by type comments)

FEW_SERIES = 8
"""So few series of a measurement are cheaper to query."""
MOST_SERIES = 200000
LIVE_MOST_SERIES = 25000
"""A statement holds up to 4 kB for each series of its measurement, and cannot be cut off."""
SERIES_PER_REQUEST = 50000
STATEMENTS_PER_REQUEST = 200
MOST_LOOKUPS = 16
"""The pairs of a set of tag keys and a field in one measurement. Each can look up all of its series."""
REMEMBERED_VALUES = 20
BLOCKS = re.compile(r"NUMBER OF BLOCKS: (\d+)")

Lookup = collections.namedtuple("Lookup", ["measurement", "columns", "condition", "blocks"])
"""One statement, without its time range. blocks: the sum that it must return."""


class _Measurement(object):
    """What the files have of one measurement.

    series: the sum of their numbers in the files. first_block_end: the earliest that was seen, or None.
    """

    def __init__(self, name):
        # type: (bytes) -> None
        self.name = name
        self.series = 0
        self.first_block_end = None  # type: t.Optional[int]
        self._blocks = collections.Counter()  # type: dict[tuple[frozenset[bytes], bytes], int]
        # Of the series with some tag keys, each has one of these fields.
        self._fields_by_tag_keys = {}  # type: dict[frozenset[bytes], set[bytes]]
        self._values_by_tag_key = collections.defaultdict(set)  # type: dict[bytes, set[bytes]]

    def add(self, example, layout, count):
        # type: (bytes, index.Layout, int) -> None
        """Take some series that have the tag keys of an example, and the same fields and numbers of blocks."""
        self.series += count
        _name, tags = keys.parse_series(example)
        for tag_key, value in tags:
            if len(self._values_by_tag_key[tag_key]) < REMEMBERED_VALUES:
                self._values_by_tag_key[tag_key].add(value)
        tag_keys = frozenset(tag_key for tag_key, value in tags if value)
        for field, blocks in zip(layout.fields, layout.block_counts):
            self._blocks[tag_keys, field] += blocks * count
        fields = self._fields_by_tag_keys.setdefault(tag_keys, set())
        if fields.isdisjoint(layout.fields):
            fields.add(layout.fields[0])

    def note_block_end(self, time):
        # type: (int) -> None
        if self.first_block_end is None or time < self.first_block_end:
            self.first_block_end = time

    def lookups(self):
        # type: () -> list[Lookup]
        """Return a statement for each set of tag keys; none if they would be too many, or cannot name something."""
        if sum(map(len, self._fields_by_tag_keys.values())) > MOST_LOOKUPS or not self._can_be_named():
            return []
        lookups = []
        for tag_keys, fields in self._fields_by_tag_keys.items():
            # The condition also selects the series that have further tags.
            selected = [other for other in self._fields_by_tag_keys if other >= tag_keys]
            blocks = sum(self._blocks[other, field] for other in selected for field in fields)
            columns = u",".join(quote(_text(field)) + u"::field" for field in sorted(fields))
            lookups.append(Lookup(self.name, columns, self._condition(tag_keys), blocks))
        return lookups

    def _can_be_named(self):
        # type: () -> bool
        fields = set().union(*self._fields_by_tag_keys.values())  # type: set[bytes]
        tag_keys = {_text(tag_key) for tag_key in self._values_by_tag_key}
        if fields & STORED_SYSTEM_FIELDS or MEASUREMENT_NAME in tag_keys:
            return False
        names = [_text(self.name)] + [_text(field) for field in fields] + list(tag_keys)
        return not any(UNQUOTABLE.search(name) for name in names)

    def _condition(self, tag_keys):
        # type: (frozenset[bytes]) -> str
        """Return a condition for each tag key, each after AND."""
        by_values = sorted(tag_keys, key=lambda tag_key: (len(self._values_by_tag_key[tag_key]), tag_key))
        conditions = []
        for position, tag_key in enumerate(by_values):
            comparison = u"=~ /./" if position == 0 else u"!=''"
            conditions.append(u" AND {0}::tag{1}".format(quote(_text(tag_key)), comparison))
        return u"".join(conditions)


def _text(name):
    # type: (bytes) -> str
    return name.decode("utf-8", "replace")


def _read(outline):
    # type: (t.Any) -> list[_Measurement]
    """Return the measurements in the TSM files of a shard, by name."""
    by_name = {}  # type: dict[bytes, _Measurement]
    for source in outline.files:
        for piece, series, _position in source.series():
            # This loop runs for every series, so it only groups those that are alike.
            alike = collections.defaultdict(list)  # type: dict[t.Any, list[tuple[int, bytes]]]
            for offset, prefix, layout in series:
                alike[keys.shape_of(prefix), layout].append((offset, prefix))

            for (_shape, layout), members in alike.items():
                offset, prefix = members[0]
                example = prefix[: -index.SEPARATOR_BYTES]
                name = keys.measurement_of(example)
                if name not in by_name:
                    by_name[name] = _Measurement(name)
                by_name[name].add(example, layout, len(members))
                _key, entries = layout.first.unpack_from(piece, offset)
                _first_time, last_time, _offset, _size = index.ENTRY.unpack_from(entries)
                by_name[name].note_block_end(last_time)
    return [by_name[name] for name in sorted(by_name)]


class IndexCoverage(object):
    """Examines one shard that has neither tombstones nor values in its WAL. bounds: its first and last timestamp."""

    def __init__(self, api, task, bounds):
        # type: (t.Any, Task, list[int]) -> None
        self._api = api
        self._task = task
        self._database, self._policy = api.names(*to_text(task.path).split(os.sep)[:2])
        self._start, self._end = bounds
        self._most_series = MOST_SERIES if api.is_clone else LIVE_MOST_SERIES

    def unconfirmed(self, outline):
        # type: (t.Any) -> set[bytes]
        """Return the measurements, with their escapes, of which the index may not lead to every series."""
        measurements = _read(outline)
        # The memo is JSON, so it has the places of the measurements, which hold as long as their names are the same.
        names = zlib.crc32(b"\n".join(measurement.name for measurement in measurements))
        state = self._task.memo.setdefault("coverage", {})
        if state.get("names") != names:
            state.update(names=names, next=0, confirmed=[])

        while state["next"] < len(measurements):
            batch = _next_batch(measurements, state["next"])
            confirmed = self._confirmed(batch)
            for place, measurement in enumerate(batch, start=state["next"]):
                if measurement.name in confirmed:
                    state["confirmed"].append(place)
            state["next"] += len(batch)
            if state["next"] < len(measurements):
                self._task.step()
        confirmed_places = set(state["confirmed"])
        return {one.name for place, one in enumerate(measurements) if place not in confirmed_places}

    def _confirmed(self, measurements):
        # type: (list[_Measurement]) -> set[bytes]
        """Return the names of those measurements for which every statement returns its sum."""
        from_start = []  # type: list[Lookup]
        from_before = []  # type: list[Lookup]
        for measurement in measurements:
            if not FEW_SERIES < measurement.series <= self._most_series:
                continue
            # The server leaves out a block that ends at the first timestamp of a statement. An earlier one is only the
            # second choice, because it makes the server look up the series of the previous shard too.
            if measurement.first_block_end == self._start:
                from_before += measurement.lookups()
            else:
                from_start += measurement.lookups()
        names = {lookup.measurement for lookup in from_start + from_before}
        from_before += self._differing(from_start, self._start)
        return names - {lookup.measurement for lookup in self._differing(from_before, self._start - 1)}

    def _differing(self, lookups, start):
        # type: (list[Lookup], int) -> list[Lookup]
        """Send some statements in one request, and return those that fail or return another sum."""
        if not lookups or self._task.memo.get("has_timed_out"):
            return lookups
        statements = u";".join(self._statement(lookup, start) for lookup in lookups)
        try:
            sums = list(_sums(self._api.series(statements, self._database)))
        except TimedOut:
            # The server still works on that request, so further lookups would pile up. A query can be cut off.
            self._task.memo["has_timed_out"] = True
            return lookups
        except QueryFailed:
            sums = []
        if len(sums) == len(lookups):
            return [lookup for lookup, blocks in zip(lookups, sums) if blocks != lookup.blocks]
        if len(lookups) == 1:
            return lookups
        first_half, second_half = halves(lookups)
        return self._differing(first_half, start) + self._differing(second_half, start)

    def _statement(self, lookup, start):
        # type: (Lookup, int) -> str
        name, _tags = keys.parse_series(lookup.measurement)
        source = quote(self._database, self._policy, _text(name))
        text = u"EXPLAIN SELECT {0} FROM {1} WHERE time >= {2} AND time <= {3}{4}"
        return text.format(lookup.columns, source, start, self._end, lookup.condition)


def _next_batch(measurements, first):
    # type: (list[_Measurement], int) -> list[_Measurement]
    """Return the measurements for one request, from a place on."""
    batch = []  # type: list[_Measurement]
    series = 0
    for measurement in measurements[first : first + STATEMENTS_PER_REQUEST]:
        series += measurement.series
        if batch and series > SERIES_PER_REQUEST:
            break
        batch.append(measurement)
    return batch


def _sums(tables):
    # type: (t.Any) -> t.Iterator[int]
    """Yield the number of blocks in each plan."""
    for table in tables:
        for row in table.get("values") or ():
            found = BLOCKS.match(row[0])
            if found:
                yield int(found.group(1))
