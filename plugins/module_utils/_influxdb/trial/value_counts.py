# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Counts what the live server serves of some shards, in responses that are small enough for its limits and its memory.

The fields of a shard are those that the server lists. A query that would be large, judging by a sample of the shard's
files, is split before it is sent. One that the server rejects is split afterwards, or loses its sums. If that does not
help, the rest of the shard is skipped and recorded as such, unless a client has dropped it.

At the level "points", numbers are counted and added up. Strings and booleans are counted, and in a shard with a cache
also read for checksums, up to MAX_VALUES in a round. Another level reads only which fields each series has.
Not counted: _internal, policies that InfluxQL does not reach, and names that it cannot express.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

# pylint: disable=unknown-option-value,use-yield-from  # Python 2.7 has no yield from, and older pylint lacks the rule

import collections
import itertools
import os
import time

from ansible.module_utils.common.text.converters import to_native, to_text

from ... import _annotations as t  # noqa: F401
from ..._host.paths import os_path
from ..._version_rules.influxdb import EMPTY_NAME_MEANS_ALL
from ..api.metadata import INTERNAL
from ..api.query import UNQUOTABLE, QueryFailed, quote, repeated
from ..api.selection import Selection
from ..api.timestamps import BILLION, parse_time
from ..formats.errors import Damaged
from ..formats.shard import Shard, wal_bytes
from ..verify import catalog
from .count import COUNT, FIRST, VALUES, Count, Sample, Tally, place_of, sample_of
from .count_cost import is_large, sparse_measurements
from .twin_fields import TwinFields

MAX_VALUES = 200000
"""So many strings and booleans are read one by one in a round."""
SYSTEM_SOURCES = ("_fieldKeys", "_measurements", "_name", "_series", "_tagKey", "_tagKeys", "_tags")
"""A client can write to these measurements, but a query that names one fails."""
LATEST = 2**63 - 3
"""The time ranges of shards are clipped to this many nanoseconds around the epoch, which InfluxQL can express."""

Reading = collections.namedtuple("Reading", ["query", "result"])
"""A Count, and the live server's Tally of each key."""


class Metadata(object):
    """The query for the databases, policies, shards, users and the like, in the form of a Count."""

    is_metadata = True
    shard = ""

    def __init__(self, excluded=()):
        # type: (t.Any) -> None
        self._excluded = excluded

    def read(self, api):
        # type: (t.Any) -> dict[t.Any, Tally]
        """Return a tally of one for each object."""
        # A query fails if a client has just dropped what it names.
        shown = repeated(lambda: catalog.shown(api))
        return dict.fromkeys(shown.difference(self._excluded), Tally(1, None))


def listed_shards(api):
    # type: (t.Any) -> dict[str, Selection]
    """Return the time range of each shard that queries reach, by its path."""
    selections = {}
    for shard in api.shards():
        database = to_text(shard["database"])
        policy = to_text(shard["policy"])
        if database == INTERNAL or not api.names(database, policy):
            continue
        start = max(-LATEST, parse_time(shard["start"]))
        end = min(LATEST + 1, parse_time(shard["end"]))
        path = to_native(u"{0}/{1}/{2}".format(database, policy, shard["id"]))
        selections[path] = Selection.of((database, policy), None, start, end)
    return selections


def overlaps_any(selection, others):
    # type: (Selection, t.Iterable[Selection]) -> bool
    """Return whether a query for a selection also reads any of the others. It names a time range, not a shard."""
    same_policy = (other for other in others if place_of(other) == place_of(selection))
    return any(selection.start < other.end and other.start < selection.end for other in same_policy)


class ValueCounter(object):
    """Counts on the live server, and records what it has to leave out. shards: a result of listed_shards.

    skipped: what could not be counted and why, by shard or policy.
    without_checksums: the shards whose strings and booleans were only counted.
    sparse: the shards with a measurement that was too costly for a routine count, in the last round.
    partial: those, and the shards in which twin fields were left out.
    unnameable: the policies with fields that no query can name.
    """

    def __init__(self, api, dirs, level, shards):
        # type: (t.Any, dict[str, str], str, dict[str, Selection]) -> None
        self.skipped = {}  # type: dict[str, str]
        self.without_checksums = set()  # type: set[str]
        self.sparse = set()  # type: set[str]
        self.partial = set()  # type: set[str]
        self.unnameable = set()  # type: set[str]
        self._values_left = MAX_VALUES
        self._cache_sizes = None  # type: t.Optional[dict[str, int]]
        self._shards = shards
        self._api = api
        self._dirs = dirs
        self._level = level
        self._field_types = {}  # type: dict[tuple[t.Any, t.Any], dict[tuple[str, str], t.Optional[str]]]

    def take(self, plan, report):
        # type: (t.Any, t.Callable[[int, int], None]) -> t.Iterator[Reading]
        """Yield the readings for a CountPlan. report: receives the number of shards so far, and that of all."""
        # The shards that clients are writing to come last, close to the snapshot.
        shards = sorted(plan.shards(), key=lambda shard: (self._has_wal(shard), self._shards[shard].start))
        self._values_left = MAX_VALUES
        self.sparse = set()
        self.partial = set()
        for number, shard in enumerate(shards):
            report(number, len(shards))
            query = self._query(shard, plan, self._fields_of(self._api, shard))
            for reading in self._count_shard(query, plan):
                yield reading

    def unlisted(self, plan, trial):
        # type: (t.Any, t.Any) -> t.Iterator[Count]
        """Yield the queries for the fields that only a trial server lists."""
        for shard in sorted(plan.shards()):
            if not trial.names(*place_of(self._shards[shard])):
                continue
            known = self._fields_of(self._api, shard)
            added = {name: kind for name, kind in self._fields_of(trial, shard).items() if name not in known}
            query = self._query(shard, plan, added)
            # If the live server has failed to list the policy's fields, all of them would seem to be new.
            if query.fields and os.path.dirname(shard) not in self.skipped:
                yield query

    def read(self, query):
        # type: (t.Any) -> t.Optional[dict[t.Any, Tally]]
        """Return the live server's result of a query, or None if it rejects the query."""
        try:
            result = query.read(self._api)  # type: dict[t.Any, Tally]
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
        """Return whether a query has failed because its shard or policy no longer exists."""
        if not scope or "not found" not in failure.error:
            return False
        # Damage can cause the same error, but then the server still lists the shards.
        shards = [shard for shard in self._shards if scope in (shard, os.path.dirname(shard))]
        return set(listed_shards(self._api)).isdisjoint(shards)

    def _has_wal(self, shard):
        # type: (str) -> bool
        return wal_bytes(self._dirs, os_path(shard)) > 0

    def _query(self, shard, plan, types):
        # type: (str, t.Any, dict[tuple[str, str], t.Optional[str]]) -> Count
        """Return the query for those of some fields that the plan includes."""
        by_measurement = collections.defaultdict(list)
        for measurement, field in sorted(types):
            if plan.includes(shard, measurement, field):
                by_measurement[measurement].append((field, types[measurement, field]))
        fields = tuple((measurement, tuple(by_measurement[measurement])) for measurement in sorted(by_measurement))
        if self._level == "points":
            return Count(shard, self._shards[shard], fields, COUNT, sums=True)
        return Count(shard, self._shards[shard], fields, FIRST, sums=False)

    def _count_shard(self, planned, plan):
        # type: (Count, t.Any) -> t.Iterator[Reading]
        """Yield the readings of the query for a shard. A routine count leaves out the sparse measurements."""
        if not planned.fields:
            return
        whole, sample = self._read_files(planned, omits_twins=planned.shard in plan.without_twins)
        sparse = sparse_measurements(whole, sample)
        if whole.shard in plan.routine and sparse:
            self.sparse.add(whole.shard)
            whole = whole._replace(fields=tuple(entry for entry in whole.fields if entry[0] not in sparse))
        if whole.fields != planned.fields:
            self.partial.add(whole.shard)
        # Cut at the present, so that points that arrive before the snapshot cannot make up for lost ones.
        now = int(time.time()) * BILLION
        parts = whole.of_each(whole.selection.cut(now))
        if not parts:
            parts = [whole]
        for part in parts:
            if part.function == FIRST or self._has_empty_cache(part.shard):
                readings = self._count(part, sample)
            else:
                # The cache may hold an overwrite that the files lack, and only a sum or a checksum shows that.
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
        # type: (Count, Sample) -> t.Iterator[Reading]
        """Like _count, but with checksums of the values as far as MAX_VALUES allows."""
        for counted in self._count(whole, sample):
            yield self._with_checksums(counted)

    def _with_checksums(self, counted):
        # type: (Reading) -> Reading
        """Return a reading of the values that another one has counted; or that one, if they cannot be read."""
        number = sum(tally.values for tally in counted.result.values())
        if number == 0:
            return counted
        if number > self._values_left:
            self.without_checksums.add(counted.query.shard)
            return counted

        self._values_left -= number
        by_value = counted.query._replace(function=VALUES, sums=False)
        try:
            return Reading(by_value, by_value.read(self._api))
        except QueryFailed:
            self.without_checksums.add(counted.query.shard)
            return counted

    def _count(self, query, sample):
        # type: (Count, Sample) -> t.Iterator[Reading]
        """Yield the reading of a query. If it is too large or fails, yield those of its parts."""
        if not query.fields or query.shard in self.skipped:
            return
        parts = []  # type: list[Count]
        sample = query.share(sample)
        if is_large(query, sample):
            parts = query.split(sample.keys)
        if not parts:
            try:
                yield Reading(query, query.read(self._api))
                return
            except QueryFailed as failure:
                parts = self._smaller(query, sample.keys, failure)
                if not parts:
                    self.skip(query.shard, failure)
        for part in parts:
            for reading in self._count(part, sample):
                yield reading

    def _smaller(self, query, sample_keys, failure):
        # type: (Count, list[t.Any], QueryFailed) -> list[Count]
        """Return the queries to try instead of one that failed; none if nothing can help."""
        if failure.is_limit:
            return query.split(sample_keys) or query.of_each(query.selection.by_time())
        has_several_measurements = len(query.fields) > 1
        if has_several_measurements and not self._was_dropped(query.shard, failure):
            return query.split(sample_keys)
        if query.sums:  # JSON cannot express a sum that overflows
            return [query._replace(sums=False)]
        return []

    def _fields_of(self, api, shard):
        # type: (t.Any, str) -> dict[tuple[str, str], t.Optional[str]]
        """Return the type of each measurement and field that a server lists in a shard's policy. It is asked once."""
        place = place_of(self._shards[shard])
        if (api, place) not in self._field_types:
            self._field_types[api, place] = self._selectable_fields(api, place, os.path.dirname(shard))
        return self._field_types[api, place]

    def _selectable_fields(self, api, place, policy_path):
        # type: (t.Any, tuple[str, str], str) -> dict[tuple[str, str], t.Optional[str]]
        """Return the types of a policy's fields that a query can name, and record what is left out."""
        try:
            listed = _show_fields(api, *api.names(*place))
        except QueryFailed as failure:
            self.skip(policy_path, failure)
            return {}
        selectable = {name: kind for name, kind in listed.items() if _can_select(*name)}
        if len(selectable) < len(listed):
            self.unnameable.add(policy_path)
        return selectable

    def _read_files(self, query, omits_twins):
        # type: (Count, bool) -> tuple[Count, Sample]
        """Return the query to send for a shard, and a sample of its keys; an empty one if its files are damaged."""
        path = os_path(query.shard)
        try:
            if omits_twins:
                with TwinFields(self._dirs, path) as twins:
                    sample = sample_of(twins)
                    return twins.without_twins(query), sample
            with Shard(self._dirs, path) as files:
                return query, sample_of(files)
        except Damaged:  # the files only make the count cheaper, so that does not matter here
            return query, Sample(keys=[], weight=1, points=0, latest=0, sizes={})


def _show_fields(api, database, policy):
    # type: (t.Any, str, str) -> dict[tuple[str, str], t.Optional[str]]
    """Return the type of each measurement and field; None if it is unknown or differs between shards."""
    # With /.*/ the server scans all measurements for each of them.
    measurements = u'""' if EMPTY_NAME_MEANS_ALL.applies_to(api.version) else u"/.*/"
    types = {}  # type: dict[tuple[str, str], t.Optional[str]]
    for row in api.query(u"SHOW FIELD KEYS FROM {0}.{1}".format(quote(policy), measurements), database):
        name = (row["_name"], row["fieldKey"])
        kind = row.get("fieldType")
        # To clients, "time" is the timestamp. 1.12 stores a field of that name, which only 2.x then counts.
        if row["fieldKey"] == u"time":
            continue
        if name in types and types[name] != kind:
            kind = None
        types[name] = kind
    return types


def _can_select(measurement, field):
    # type: (str, str) -> bool
    """Return whether a query can name a field."""
    return measurement not in SYSTEM_SOURCES and not UNQUOTABLE.search(measurement + field)
