# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Counts what the live server serves of some shards, in responses that are small enough for its limits and its memory."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

# pylint: disable=unknown-option-value,use-yield-from  # Python 2.7 has no yield from, and older pylint lacks the rule

import collections
import itertools
import os
import time

from ansible.module_utils.common.text.converters import to_native, to_text

from ..._host.paths import os_path
from ..api.metadata import INTERNAL
from ..api.query import UNQUOTABLE, QueryFailed, quote, repeated
from ..api.selection import Selection
from ..api.timestamps import BILLION, parse_time
from ..formats.errors import Damaged
from ..formats.shard import Shard, wal_bytes
from ..verify import catalog
from .count import COUNT, FIRST, VALUES, Count, Sample, Tally, place_of, sample_of
from .shards_to_count import index_bytes

try:
    from typing import (  # noqa: F401 (read by type comments)
        Any,
        Callable,
        Dict,
        Iterable,
        Iterator,
        List,
        Optional,
        Set,
        Tuple,
    )
except ImportError:  # Python 2.7 on the node has no typing
    pass

KEYS_PER_QUERY, QUERY_MEMORY = 40000, 128 << 20
KEY_BYTES, POINT_BYTES = 2500, 16
"""The server opens a cursor and decodes a block for each key and function, before it returns the first row."""
SMALL_INDEX, SMALL_WAL = 200 << 10, 2 << 20
"""Bytes up to which a shard is queried without counting its keys first."""
MAX_VALUES = 200000
"""So many strings and booleans are read one by one in a round."""
SYSTEM_SOURCES = ("_fieldKeys", "_measurements", "_name", "_series", "_tagKey", "_tagKeys", "_tags")
"""A client can write to these measurements, but a query that names one fails."""
LATEST = 2**63 - 3


class Metadata(object):
    """The query for the databases, policies, shards, users and the like, in the form of a Count."""

    shard = ""

    def __init__(self, excluded=()):
        # type: (Any) -> None
        self._excluded = excluded

    def read(self, api):
        # type: (Any) -> Dict[Any, Tally]
        """Return a tally of one for each object."""
        # A query fails if a client has just dropped what it names.
        shown = repeated(lambda: catalog.shown(api))
        return dict.fromkeys(shown.difference(self._excluded), Tally(1, None))


def listed_shards(api):
    # type: (Any) -> Dict[str, Selection]
    """Return the time range of each shard that queries reach, by its path."""
    selections = {}
    for shard in api.shards():
        database, policy = to_text(shard["database"]), to_text(shard["policy"])
        if database == INTERNAL or not api.names(database, policy):
            continue
        start = max(-LATEST, parse_time(shard["start"]))
        end = min(LATEST + 1, parse_time(shard["end"]))
        path = to_native(u"{0}/{1}/{2}".format(database, policy, shard["id"]))
        selections[path] = Selection.of((database, policy), None, start, end)
    return selections


def overlaps_any(selection, others):
    # type: (Selection, Iterable[Selection]) -> bool
    """Return whether a query for a selection also reads any of the others. It names a time range, not a shard."""
    same_policy = (other for other in others if place_of(other) == place_of(selection))
    return any(selection.start < other.end and other.start < selection.end for other in same_policy)


class ValueCounter(object):
    """shards: a result of listed_shards. skipped: what could not be counted, by shard or policy.

    without_checksums: the shards whose strings and booleans were only counted. unnameable: the policies with fields that no query can name.
    """

    def __init__(self, api, dirs, level, shards):
        # type: (Any, Dict[str, str], str, Dict[str, Selection]) -> None
        self.skipped = {}  # type: Dict[str, str]
        self.without_checksums = set()  # type: Set[str]
        self.unnameable = set()  # type: Set[str]
        self._values_left = MAX_VALUES
        self._cache_sizes = None  # type: Optional[Dict[str, int]]
        self._shards = shards
        self._api = api
        self._dirs = dirs
        self._level = level
        self._field_types = {}  # type: Dict[Tuple[Any, Any], Dict[Tuple[str, str], Optional[str]]]

    def take(self, plan, report):
        # type: (Any, Callable[[int, int], None]) -> Iterator[Tuple[Count, Dict[Any, Tally]]]
        """Yield each query of a CountPlan with its result."""
        # The shards that clients are writing to come last, close to the snapshot.
        shards = sorted(plan.shards(), key=lambda shard: (self._has_wal(shard), self._shards[shard].start))
        self._values_left = MAX_VALUES
        for number, shard in enumerate(shards):
            report(number, len(shards))
            query = self._query(shard, plan, self._fields_of(self._api, shard))
            for reading in self._count_shard(query):
                yield reading

    def unlisted(self, plan, trial):
        # type: (Any, Any) -> Iterator[Count]
        """Yield the queries for the fields that only a trial server lists."""
        for shard in sorted(plan.shards()):
            if not trial.names(*place_of(self._shards[shard])):
                continue
            known = self._fields_of(self._api, shard)
            added = {name: kind for name, kind in self._fields_of(trial, shard).items() if name not in known}
            query = self._query(shard, plan, added)
            if query.fields and os.path.dirname(shard) not in self.skipped:
                yield query

    def read(self, query):
        # type: (Any) -> Optional[Dict[Any, Tally]]
        """Return the live server's result of a query, or None if it rejects the query."""
        try:
            result = query.read(self._api)  # type: Dict[Any, Tally]
        except QueryFailed as failure:
            self.skip(query.shard, failure)
            return None
        return result

    def skip(self, scope, failure):
        # type: (str, QueryFailed) -> None
        """Record that a shard, a policy or (for "") the metadata is not compared, unless a client has dropped it."""
        if not self._was_dropped(scope, failure):
            self.skipped[scope] = "{0} ({1})".format(scope or "the metadata", failure.error)

    def _was_dropped(self, scope, failure):
        # type: (str, QueryFailed) -> bool
        """Return whether the server no longer lists the shards that it did not find. Damage can cause the same error."""
        if not scope or "not found" not in failure.error:
            return False
        shards = [shard for shard in self._shards if scope in (shard, os.path.dirname(shard))]
        return set(listed_shards(self._api)).isdisjoint(shards)

    def _has_wal(self, shard):
        # type: (str) -> bool
        return wal_bytes(self._dirs, os_path(shard)) > 0

    def _query(self, shard, plan, types):
        # type: (str, Any, Dict[Tuple[str, str], Optional[str]]) -> Count
        """Return the query for those of some fields that the plan includes."""
        by_measurement = collections.defaultdict(list)
        for measurement, field in sorted(types):
            if plan.includes(shard, measurement, field):
                by_measurement[measurement].append((field, types[measurement, field]))
        fields = tuple((measurement, tuple(by_measurement[measurement])) for measurement in sorted(by_measurement))
        if self._level == "points":
            return Count(shard, self._shards[shard], fields, COUNT, True)
        return Count(shard, self._shards[shard], fields, FIRST, False)

    def _count_shard(self, whole):
        # type: (Count) -> Iterator[Tuple[Count, Any]]
        """Yield the readings of a shard. Only a sum or a checksum shows an overwrite that the files lack."""
        if not whole.fields:
            return
        sample = None if self._is_small(whole.shard) else self._sample(whole.shard)
        # Cut at the present, so that points that arrive before the snapshot cannot make up for lost ones.
        for part in whole.of_each(whole.selection.cut(int(time.time()) * BILLION)) or [whole]:
            if part.function == FIRST or self._has_empty_cache(part.shard):
                readings = self._count(part, sample)
            else:
                numbers, others = part.by_type()
                readings = itertools.chain(self._count(numbers, sample), self._read_values(others, sample))
            for reading in readings:
                yield reading

    def _has_empty_cache(self, shard):
        # type: (str) -> bool
        """Return whether the live server reports that it has no value of a shard in memory."""
        if self._cache_sizes is None:
            self._cache_sizes = self._api.shard_sizes("cache")
        return self._cache_sizes.get(os.path.basename(shard)) == 0

    def _read_values(self, whole, sample):
        # type: (Count, Optional[Sample]) -> Iterator[Tuple[Count, Any]]
        """Like _count, but with checksums of the values as far as MAX_VALUES allows."""
        for query, counts in self._count(whole, sample):
            number = sum(tally.values for tally in counts.values())
            reading = (query, counts)
            if number > self._values_left:
                self.without_checksums.add(query.shard)
            elif number:
                self._values_left -= number
                by_value = query._replace(function=VALUES, sums=False)
                try:
                    reading = (by_value, by_value.read(self._api))
                except QueryFailed:
                    self.without_checksums.add(query.shard)
            yield reading

    def _count(self, query, sample):
        # type: (Count, Optional[Sample]) -> Iterator[Tuple[Count, Any]]
        """Yield the query with its result. If it is too large or fails, yield its parts with theirs."""
        if not query.fields or query.shard in self.skipped:
            return
        parts = []  # type: List[Count]
        if sample:
            sample = query.share(sample)
            if _is_large(query, sample):
                parts = query.split(sample.keys)
        if not parts:
            try:
                yield query, query.read(self._api)
                return
            except QueryFailed as failure:
                sample = sample or query.share(self._sample(query.shard))
                parts = self._smaller(query, sample.keys, failure)
        for part in parts:
            for reading in self._count(part, sample):
                yield reading

    def _smaller(self, query, sample, failure):
        # type: (Count, List[Any], QueryFailed) -> List[Count]
        """Return what to try instead of a query that failed."""
        parts = []  # type: List[Count]
        if failure.is_limit:
            parts = query.split(sample) or query.of_each(query.selection.by_time())
        elif len(query.fields) > 1 and not self._was_dropped(query.shard, failure):
            parts = query.split(sample)
        elif query.sums:  # JSON cannot express a sum that overflows
            parts = [query._replace(sums=False)]
        if not parts:
            self.skip(query.shard, failure)
        return parts

    def _fields_of(self, api, shard):
        # type: (Any, str) -> Dict[Tuple[str, str], Optional[str]]
        """Return the type of each measurement and field that a server lists in a shard's policy."""
        place = place_of(self._shards[shard])
        if (api, place) not in self._field_types:
            try:
                listed = _show_fields(api, *api.names(*place))
            except QueryFailed as failure:
                listed = {}
                self.skip(os.path.dirname(shard), failure)
            self._field_types[api, place] = {name: kind for name, kind in listed.items() if _can_select(*name)}
            if len(self._field_types[api, place]) < len(listed):
                self.unnameable.add(os.path.dirname(shard))
        return self._field_types[api, place]

    def _is_small(self, shard):
        # type: (str) -> bool
        indexes = index_bytes(self._dirs, shard)
        return indexes is not None and indexes <= SMALL_INDEX and wal_bytes(self._dirs, os_path(shard)) <= SMALL_WAL

    def _sample(self, shard):
        # type: (str) -> Sample
        """The files only suggest where to split, so damage to them does not matter here."""
        try:
            with Shard(self._dirs, os_path(shard)) as files:
                return sample_of(files)
        except Damaged:
            return Sample([], 1, 0, 0)


def _show_fields(api, database, policy):
    # type: (Any, str, str) -> Dict[Tuple[str, str], Optional[str]]
    """Return the type of each measurement and field; None if it is unknown or differs between shards."""
    # From 1.5 the empty name stands for all measurements. With /.*/ the server scans all of them for each.
    measurements = u'""' if api.version >= [1, 5] else u"/.*/"
    types = {}  # type: Dict[Tuple[str, str], Optional[str]]
    for row in api.query(u"SHOW FIELD KEYS FROM {0}.{1}".format(quote(policy), measurements), database):
        name = (row["_name"], row["fieldKey"])
        kind = row.get("fieldType")
        # To clients, "time" is the timestamp. 1.12 stores a field of that name, which only 2.x then counts.
        if row["fieldKey"] == u"time":
            continue
        types[name] = kind if types.get(name, kind) == kind else None
    return types


def _can_select(measurement, field):
    # type: (str, str) -> bool
    """Return whether a query can name a field."""
    return measurement not in SYSTEM_SOURCES and not UNQUOTABLE.search(measurement + field)


def _is_large(query, sample):
    # type: (Count, Sample) -> bool
    """Return whether a query would take too much of the server's memory."""
    key_count = len(sample.keys) * sample.weight
    points = sample.points if sample.latest >= query.selection.start else 0
    functions = 2 if query.sums else 1
    memory = key_count * functions * (KEY_BYTES + POINT_BYTES * points)
    return key_count > KEYS_PER_QUERY or memory > QUERY_MEMORY
