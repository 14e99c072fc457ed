# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Verifies that the server returns what the files of a shard hold, by querying its probes within the server's limits.

One request asks for thousands of probes, with statements that select a few more series than needed. A probe passes if
a returned row has its measurement, tags, timestamp and values. Otherwise it is queried alone, and is a Failure only
then; CONFIRMED_ALONE has the exception. A request that the server rejects is halved. If a single probe exceeds one of
the server's limits, the error is kept in limited, and no further probes are queried.

A Failure here can still be a client's delete or overwrite. unserved.py rules that out.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import collections
import hashlib
import itertools
import operator
import re

from ansible.module_utils.common.text.converters import to_bytes, to_native

from ... import _annotations as t  # noqa: F401
from ..._version_rules.influxdb import CASTS, RESTART_HIDES_NAMES, SHORT_QUERIES
from ..api.query import QueryFailed, halves, literal, quote
from ..api.selection import MICROSECOND, Selection
from ..api.timestamps import format_time
from ..formats import keys
from .probes import Probe  # noqa: F401 (read by type comments)

Failure = collections.namedtuple(
    "Failure", ["series", "measurement", "field", "time", "value", "problem", "is_series", "is_field"]
)
"""A stored value that the server does not return. problem: what it does instead.

is_series, is_field: the server returned nothing of this series, or of this field in the whole measurement.
"""
_Digests = collections.namedtuple("_Digests", ["key", "series", "field"])

PROBES_PER_REQUEST = 8000
LIVE_PROBES_PER_REQUEST = 2000
"""The server decodes a block of up to 16 kB for each. A clone may take more memory, and so needs fewer scans of tags."""
CHARACTERS_PER_URL = 32000
"""Before 1.0, a query may have to fit into a URL, of which Go reads 1 MiB. An encoded character has up to 12 bytes."""
NAMED_VALUES = 8
"""A condition names at most so many values of a tag, because the server logs each query."""
PREFIXES = 64
"""More values are selected by at most so many prefixes."""
FEW_PROBES = 8
POOL_SIZE = 200
"""So many measurements with few probes share a statement, which costs a server much more than a series does."""
CONFIRMED_ALONE = 100
"""After so many failures, a measurement gets its own statements, and a series that they lack is not queried again."""
SHARDS_PER_TIME = 10
"""So many shards may each return a row for one series and timestamp."""
DIGEST_LENGTH = 12
MEASUREMENT_NAME = u"_name"
"""In a condition, this stands for the measurement, even if a tag has that key."""
ANOTHER_VALUE = "the server returns another value"
TEXT = type(u"")

# With map and filter, these split the tags of each series without a loop in Python.
TAG_NAME = operator.itemgetter(0)
TAG_VALUE = operator.itemgetter(1)


def describe(failure):
    # type: (Failure) -> str
    return 'series "{0}", field "{1}" at {2}: {3}'.format(
        keys.printable(failure.series), to_native(failure.field), format_time(failure.time), failure.problem
    )


def pack_names(failures):
    # type: (list[Failure]) -> str
    """Return the digests of what is not served, concatenated.

    A whole series or field is named as such, because a later check may query another of its keys.
    """
    packed = set()
    for failure in failures:
        digests = _digests(failure)
        packed.add(digests.series if failure.is_series else digests.key)
        if failure.is_field:
            packed.add(digests.field)
    return "".join(sorted(packed))


def newly_unserved(packed):
    # type: (str) -> t.Callable[[list[Failure]], list[Failure]]
    """Return a function that leaves out the failures that results of pack_names cover."""
    known = {packed[start : start + DIGEST_LENGTH] for start in range(0, len(packed), DIGEST_LENGTH)}

    def without_known(failures):
        # type: (list[Failure]) -> list[Failure]
        return [failure for failure in failures if known.isdisjoint(_digests(failure))]

    return without_known


def _digests(failure):
    # type: (Failure) -> _Digests
    field = to_bytes(failure.field)
    return _Digests(
        key=_digest(failure.series + keys.SEPARATOR + field),
        series=_digest(failure.series),
        field=_digest(to_bytes(failure.measurement) + b"\n" + field),
    )


def _digest(name):
    # type: (bytes) -> str
    return hashlib.sha256(name).hexdigest()[:DIGEST_LENGTH]


class ShardQueries(object):
    """Queries one shard.

    failures: those since the last take_failures().
    limited: the errors of queries that no split brought within the limits.
    errors: those of other queries, which are also failures.
    """

    def __init__(self, api, database, policy, bounds):
        # type: (t.Any, str, str, t.Callable[[], t.Optional[tuple[int, int]]]) -> None
        """bounds() returns the first and the last timestamp that the server looks for in the shard, or None."""
        self.failures = []  # type: list[Failure]
        self.limited = set()  # type: set[str]
        self.errors = set()  # type: set[str]
        self._api = api
        self._database = database
        self._policy = policy
        self._bounds = bounds
        self._batch_size = PROBES_PER_REQUEST if api.is_clone else LIVE_PROBES_PER_REQUEST
        self._is_chunked = False
        self._failure_counts = collections.Counter()  # type: dict[str, int]  # by measurement
        self._served_fields = set()  # type: set[tuple[str, str]]  # each with its measurement
        self._has_casts = CASTS.applies_to(api.version)
        self._needs_short_queries = SHORT_QUERIES.applies_to(api.version)
        self._tag_cast = u"::tag" if self._has_casts else u""
        self._field_cast = u"::field" if self._has_casts else u""

    def query(self, probes):
        # type: (list[Probe]) -> None
        """Query the probes, and add what the server does not return to failures."""
        # Each batch may lower the batch size or reach a limit, so the next one is taken only afterwards.
        wanted = (probe for probe in probes if self._is_wanted(probe.measurement))
        while True:
            batch = list(itertools.islice(wanted, self._batch_size))
            if not batch:
                return
            self._query_batch(batch)

    def take_failures(self):
        # type: () -> list[Failure]
        """Return the failures, now with is_field, and forget them."""
        failures = []
        for failure in self.failures:
            is_field_served = (failure.measurement, failure.field) in self._served_fields
            failures.append(failure._replace(is_field=not is_field_served))
        self.failures = []
        self._failure_counts = collections.Counter()
        return failures

    def _is_wanted(self, measurement):
        # type: (str) -> bool
        """Return whether the probes of a measurement are to be queried."""
        if self.limited:
            return False
        if u" " in measurement or u"," in measurement:
            return not RESTART_HIDES_NAMES.applies_to(self._api.version)
        return True

    def _query_batch(self, batch):
        # type: (list[Probe]) -> None
        """Query some probes in one request, or in several if that is too large."""
        failing = {name for name, count in self._failure_counts.items() if count >= CONFIRMED_ALONE}
        statements = self._statements(batch, separate=failing)
        can_split = len(batch) > 1
        if can_split and self._needs_short_queries and sum(len(text) for text in statements) > CHARACTERS_PER_URL:
            self._query_halves(batch)
            return
        try:
            rows = self._rows(statements)
        except QueryFailed as error:
            if can_split:
                if error.is_limit:
                    self._batch_size = max(1, min(self._batch_size, len(batch) // 2))
                self._query_halves(batch)
                return
            # Without rows, the probe goes on to _query_alone(), which records the error.
            rows = {}
            failing = set()

        mismatches_by_probe = [_mismatches(probe, rows) for probe in batch]
        if not self._is_chunked and any(mismatches_by_probe):
            self._is_chunked = True  # the response may have been cut off
            self._query_batch(batch)
            return

        returned_series = set()  # type: set[t.Any]
        if failing:
            returned_series = {(measurement, tags) for measurement, tags, _time in rows}
        for probe, mismatches in zip(batch, mismatches_by_probe):
            if not mismatches:
                self._served_fields.update((probe.measurement, field) for field in probe.values)
            elif probe.measurement in failing and self._is_surely_absent(probe, returned_series):
                self._record(probe, mismatches)
            elif self._is_wanted(probe.measurement):
                # A shared statement may return an earlier point, written just now or from an overlapping shard.
                self._query_alone(probe)

    def _is_surely_absent(self, probe, returned_series):
        # type: (Probe, set[t.Any]) -> bool
        """Return whether a response has no row of a probe's series, although its statement has reached the shard."""
        if (probe.measurement, probe.tags) in returned_series:
            return False
        return self._nearest_time_in_shard(probe) == probe.time

    def _query_halves(self, batch):
        # type: (list[Probe]) -> None
        for half in halves(batch):
            self._query_batch([probe for probe in half if self._is_wanted(probe.measurement)])

    def _query_alone(self, probe):
        # type: (Probe) -> None
        """Query one probe, and record the result. An error is a failure of each field, unless a limit is its cause."""
        try:
            mismatches = _mismatches(probe, self._rows_alone(probe))
        except QueryFailed as error:
            if error.is_limit:
                self.limited.add(error.error)
                return
            self.errors.add(error.error)
            mismatches = [(field, "the query fails with " + error.error) for field in sorted(probe.values)]
        self._record(probe, mismatches)

    def _record(self, probe, mismatches):
        # type: (Probe, list[tuple[str, str]]) -> None
        """Note a failure for each mismatch, and the other fields of the probe as served."""
        failed_fields = {field for field, _problem in mismatches}
        self._served_fields.update((probe.measurement, field) for field in probe.values if field not in failed_fields)
        for field, problem in mismatches:
            failure = Failure(
                series=probe.series,
                measurement=probe.measurement,
                field=field,
                time=probe.time,
                value=probe.values[field],
                problem=problem,
                is_series=len(failed_fields) == len(probe.values),
                is_field=False,  # known only in take_failures()
            )
            self.failures.append(failure)
            self._failure_counts[probe.measurement] += 1

    def _nearest_time_in_shard(self, probe):
        # type: (Probe) -> int
        """Return the time within the shard's bounds that is nearest to a probe. Without bounds, that is its own."""
        bounds = self._bounds()
        if not bounds:
            return int(probe.time)
        first, last = bounds
        return int(min(max(probe.time, first), last))

    def _rows_alone(self, probe):
        # type: (Probe) -> dict[t.Any, list[dict[str, t.Any]]]
        """Query the series of one probe, and return the rows."""
        values_by_tag = {name: [value] for name, value in probe.tags}
        try:
            return self._rows([self._select_alone(probe, sorted(probe.values), values_by_tag)])
        except QueryFailed as error:
            if not error.is_limit:
                raise
        # A series' tags also select every series that has further tags. Those are too many, so exclude them by name.
        for row in self._api.query(u"SHOW TAG KEYS FROM " + self._source(probe.measurement), self._database):
            values_by_tag.setdefault(row["tagKey"], [u""])
        return self._rows([self._select_alone(probe, [field], values_by_tag) for field in probe.values])

    def _select_alone(self, probe, fields, values_by_tag):
        # type: (Probe, list[str], dict[str, list[str]]) -> str
        """Return the statement for some fields of one probe."""
        # A value outside its shard's range needs a query that reaches the shard. The order puts the value first.
        shard_time = self._nearest_time_in_shard(probe)
        order = u" ORDER BY time DESC" if shard_time < probe.time else u""
        limit = u"{0} LIMIT {1}".format(order, SHARDS_PER_TIME)
        return self._select(fields, [probe.measurement], self._where(values_by_tag), [probe.time, shard_time], limit)

    def _statements(self, batch, separate):
        # type: (list[Probe], set[str]) -> list[str]
        """Return few statements that cover a batch. separate: the measurements that share a statement with no other."""
        # Series of a pool with the same fields and tag keys share a statement. With LIMIT 1 it returns the first point
        # of each, whenever that is. Other points can share a statement only if they have the same time.
        pools = _pools(batch, separate)
        alike = collections.defaultdict(list)  # type: dict[t.Any, list[Probe]]
        for probe in batch:
            # A statement has one type for each field, and returns nothing for a measurement that has another.
            typed_fields = frozenset(zip(probe.values, map(type, probe.values.values())))
            fixed_time = None if probe.is_first else probe.time
            tag_keys = tuple(map(TAG_NAME, probe.tags))
            alike[typed_fields, fixed_time, pools[probe.measurement], tag_keys].append(probe)

        # Pools share one too if their series give the same condition.
        shared = collections.defaultdict(list)  # type: dict[t.Any, list[Probe]]
        for (typed_fields, fixed_time, pool, tag_keys), probes in alike.items():
            where = self._where(_values_by_tag(tag_keys, probes))
            only_for = pool if pool in separate else None
            shared[typed_fields, fixed_time, where, only_for] += probes

        statements = []
        for (_typed_fields, _fixed_time, where, _only_for), probes in shared.items():
            fields = sorted(probes[0].values)
            measurements = sorted({probe.measurement for probe in probes})
            times = [probe.time for probe in probes]
            statements.append(self._select(fields, measurements, where, times))
        return statements

    def _where(self, values_by_tag):
        # type: (dict[str, list[str]]) -> str
        """Return a condition for each tag that a query can name, each after AND."""
        names = [name for name in sorted(values_by_tag) if name != MEASUREMENT_NAME]
        conditions = [_any_of(quote(name) + self._tag_cast, values_by_tag[name]) for name in names]
        return u"".join(u" AND " + condition for condition in conditions)

    def _source(self, measurement):
        # type: (str) -> str
        return quote(self._database, self._policy, measurement)

    def _select(self, fields, measurements, where, times, limit=u" LIMIT 1"):
        # type: (t.Sequence[str], list[str], str, list[int], str) -> str
        """Return a statement from the least to the greatest of some times. The limit applies only if those differ."""
        first = min(times)
        last = max(times)
        # The end is exclusive, and a Selection for a version before 1.0 has whole microseconds.
        end = last + (1 if self._has_casts else MICROSECOND)
        selection = Selection.of((self._database, self._policy), None, first, end, self._has_casts)
        columns = u",".join(quote(field) + self._field_cast for field in fields)
        sources = u",".join(self._source(measurement) for measurement in measurements)
        if first == last:
            limit = u""
        return u"{0}{1} GROUP BY *{2}".format(selection.select(columns, sources), where, limit)

    def _rows(self, statements):
        # type: (list[str]) -> dict[t.Any, list[dict[str, t.Any]]]
        """Send statements, and return the rows by (measurement, tags, time). Overlapping shards may each return one."""
        rows = collections.defaultdict(list)  # type: dict[t.Any, list[dict[str, t.Any]]]
        if not statements:
            return rows
        for series in self._api.series(u";".join(statements), self._database, self._is_chunked):
            # GROUP BY * gives an empty value for each tag that a series lacks.
            all_tags = series.get("tags") or {}
            tags = tuple(sorted(filter(TAG_VALUE, all_tags.items())))
            for values in series["values"]:
                time = values[0]
                rows[series.get("name"), tags, time].append(dict(zip(series["columns"], values)))
        return rows


def _pools(batch, separate):
    # type: (list[Probe], set[str]) -> dict[str, str]
    """Return for each measurement the first one of its pool. The measurements of a pool share their conditions.

    Only those with few probes are pooled. In a large one, the tag values of the others could select many more series.
    """
    probe_counts = collections.Counter(probe.measurement for probe in batch)
    pools = {name: name for name in probe_counts}
    small = sorted(name for name, count in probe_counts.items() if count <= FEW_PROBES and name not in separate)
    for start in range(0, len(small), POOL_SIZE):
        for name in small[start : start + POOL_SIZE]:
            pools[name] = small[start]
    return pools


def _values_by_tag(tag_keys, probes):
    # type: (t.Sequence[str], list[Probe]) -> dict[str, list[str]]
    """Return the sorted values of each tag, for probes that all have exactly these tag keys in this order."""
    values_by_tag = {}
    for position, tag_key in enumerate(tag_keys):
        values_by_tag[tag_key] = sorted({probe.tags[position][1] for probe in probes})
    return values_by_tag


def _common_prefix(first, second):
    # type: (str, str) -> str
    for position, (one, other) in enumerate(zip(first, second)):
        if one != other:
            return first[:position]
    return min(first, second)


def _any_of(tag, values):
    # type: (str, list[str]) -> str
    """Return a condition that sorted values meet, and few others."""
    if len(values) <= NAMED_VALUES:
        comparisons = [u"{0}={1}".format(tag, literal(value)) for value in values]
        return u"({0})".format(u" OR ".join(comparisons))

    common = _common_prefix(values[0], values[-1])
    rests = [value[len(common) :] for value in values]
    length = _prefix_length(rests)
    prefixes = {rest[:length] for rest in rests if len(rest) > length}
    # As a prefix, a whole value such as "1" would also select a ninth of all numbers.
    whole_rests = {rest for rest in rests if len(rest) <= length} - prefixes
    patterns = [_escape(prefix) for prefix in prefixes]
    patterns += [_escape(rest) + u"$" for rest in whole_rests]
    alternatives = u"|".join(sorted(patterns))
    if not common and not alternatives:  # an empty pattern would select the series without this tag too
        alternatives = u"."
    # 0.11 needs the space before a regular expression.
    return u"{0}=~ /(?s)^{1}({2})/".format(tag, _escape(common), alternatives)


def _prefix_length(values):
    # type: (list[str]) -> int
    """Return the least length at which prefixes tell apart as many values as PREFIXES allows."""
    best_length = 0
    best_count = 1
    longest = max(map(len, values))
    for length in range(1, longest + 1):
        count = len({value[:length] for value in values})
        if count > PREFIXES:
            break
        if count > best_count:
            best_length = length
            best_count = count
        if count == len(values):
            break
    return best_length


def _escape(text):
    # type: (str) -> str
    """Return the server's regular expression for a text, with all but letters, digits and _ as code points."""
    return re.sub(u"[^0-9A-Za-z_]", lambda match: u"\\x{{{0:x}}}".format(ord(match.group())), text)


def _mismatches(probe, rows):
    # type: (Probe, dict[t.Any, list[dict[str, t.Any]]]) -> list[tuple[str, str]]
    """Return each field of a probe whose value no row has, with what the server does instead."""
    probe_rows = rows.get((probe.measurement, probe.tags, probe.time), [])
    mismatches = []
    for field, value in probe.values.items():
        # This runs for every probe, and for-else is faster than any().
        for row in probe_rows:
            if _is_served_as(value, row.get(field)):
                break
        else:
            if all(row.get(field) is None for row in probe_rows):
                mismatches.append((field, "the server returns nothing"))
            else:
                mismatches.append((field, ANOTHER_VALUE))
    return sorted(mismatches)


def _is_served_as(stored, served):
    # type: (t.Any, t.Any) -> bool
    """Return whether a value from a JSON response is the stored one."""
    if served is None:
        return False
    if isinstance(served, TEXT):
        if not isinstance(stored, bytes):
            return False
        # JSON replaces invalid UTF-8, so the replacement characters are left out on both sides.
        stored_text = stored.decode("utf-8", "replace")
        return stored_text.replace(u"\ufffd", u"") == served.replace(u"\ufffd", u"")
    if isinstance(stored, float):
        return stored == float(served)  # JSON writes a large float as an integer with its shortest digits
    return stored == served
