# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Verifies that the server returns what the files of a shard hold, by querying its probes within the server's limits."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import collections
import hashlib
import itertools
import operator
import os
import re

from ansible.module_utils.common.text.converters import to_bytes, to_native

from ..api.metadata import NAMES_KEPT_SINCE
from ..api.query import QueryFailed, halves, literal, quote
from ..api.selection import Selection
from ..api.timestamps import format_time
from ..formats import keys
from .probes import Probe  # noqa: F401 (read by type comments)

try:
    from typing import Any, Callable, Dict, List, Optional, Sequence, Set, Tuple  # noqa: F401 (read by type comments)
except ImportError:  # Python 2.7 on the node has no typing
    pass

Failure = collections.namedtuple(
    "Failure", ["series", "measurement", "field", "time", "value", "problem", "is_series", "is_field"]
)
"""A stored value that the server does not return. problem: what it does instead.

is_series, is_field: the server returned nothing of this series, or of this field in the whole measurement.
"""

PROBES_PER_REQUEST = 8000
CHARACTERS_PER_URL = 32000
"""Before 1.0, a query may have to fit into a URL, of which Go reads 1 MiB. An encoded character takes up to 12 bytes."""
NAMED_VALUES, PREFIXES = 8, 64
"""A condition names so many tag values. More are selected by at most so many prefixes, because the server logs each query."""
CONFIRMED_ALONE = 100
"""After so many failures, a measurement gets statements of its own, and a series that they do not return is not queried again."""
SHARDS_PER_TIME = 10
"""So many shards may each return a row for one series and timestamp."""
DIGEST = 12
FIRST, SECOND = operator.itemgetter(0), operator.itemgetter(1)


def describe(failure):
    # type: (Failure) -> str
    return 'series "{0}", field "{1}" at {2}: {3}'.format(
        keys.printable(failure.series), to_native(failure.field), format_time(failure.time), failure.problem
    )


def pack_names(failures):
    # type: (List[Failure]) -> str
    """Return the digests of what is not served. A later check may query another field of such a series, or another series of a field."""
    digests = set()
    for failure in failures:
        key, series, field = _digests(failure)
        digests.add(series if failure.is_series else key)
        if failure.is_field:
            digests.add(field)
    return "".join(sorted(digests))


def newly_unserved(packed):
    # type: (str) -> Callable[[List[Failure]], List[Failure]]
    """Return a function that leaves out the failures that results of pack_names cover."""
    known = {packed[at : at + DIGEST] for at in range(0, len(packed), DIGEST)}
    return lambda failures: [one for one in failures if known.isdisjoint(_digests(one))]


def _digests(failure):
    # type: (Failure) -> List[str]
    field = to_bytes(failure.field)
    names = (failure.series + keys.SEPARATOR + field, failure.series, to_bytes(failure.measurement) + b"\n" + field)
    return [hashlib.sha256(name).hexdigest()[:DIGEST] for name in names]


class ShardQueries(object):
    """Queries one shard. limited: the errors of queries that no split brought within the limits."""

    def __init__(self, api, database, policy, bounds):
        # type: (Any, str, str, Callable[[], Optional[Tuple[int, int]]]) -> None
        """bounds() returns the first and the last timestamp that the server looks for in the shard, if they are known."""
        self._bounds = bounds
        self.failures = []  # type: List[Failure]
        self.limited = set()  # type: Set[str]
        self._api = api
        self._is_chunked = False
        self._database = database
        self._policy = policy
        self._size = PROBES_PER_REQUEST
        self._failed = collections.Counter()  # type: Dict[str, int]
        self._served = set()  # type: Set[Tuple[str, str]]
        self._tag, self._field = (u"::tag", u"::field") if api.version >= [1, 0] else (u"", u"")

    def query(self, probes):
        # type: (List[Probe]) -> None
        wanted = (probe for probe in probes if self._is_wanted(probe.measurement))
        for batch in iter(lambda: list(itertools.islice(wanted, self._size)), []):
            self._query(batch)

    def take_failures(self):
        # type: () -> List[Failure]
        found = [one._replace(is_field=(one.measurement, one.field) not in self._served) for one in self.failures]
        self.failures, self._failed = [], collections.Counter()
        return found

    def _is_wanted(self, measurement):
        # type: (str) -> bool
        """Versions before 0.13 do not find a measurement with a space or comma in its name after a restart."""
        is_hidden = tuple(self._api.version) < NAMES_KEPT_SINCE and (u" " in measurement or u"," in measurement)
        return not is_hidden and not self.limited

    def _query(self, batch):
        # type: (List[Probe]) -> None
        """A shared statement may return an earlier point, written just now or from an overlapping shard. Such a probe is repeated alone."""
        failing = {name for name, count in self._failed.items() if count >= CONFIRMED_ALONE}
        statements = self._statements(batch, failing)
        if len(batch) > 1 and self._api.version < [1, 0] and sum(map(len, statements)) > CHARACTERS_PER_URL:
            self._query_halves(batch)
            return
        try:
            rows = self._rows(statements)
        except QueryFailed as failure:
            if len(batch) > 1:
                if failure.is_limit:
                    self._size = max(1, min(self._size, len(batch) // 2))
                self._query_halves(batch)
                return
            rows, failing = {}, set()
        mismatched = [(probe, _mismatches(probe, rows)) for probe in batch]
        if not self._is_chunked and any(found for _probe, found in mismatched):
            self._is_chunked = True  # the response may have been cut off
            self._query(batch)
            return
        returned = set()  # type: Set[Any]
        if failing:
            returned = {(measurement, tags) for measurement, tags, _time in rows}
        for probe, mismatches in mismatched:
            if not mismatches:
                self._served.update((probe.measurement, field) for field in probe.values)
            elif (
                probe.measurement in failing
                and (probe.measurement, probe.tags) not in returned
                and self._reach(probe) == probe.time
            ):
                self._record(probe, mismatches)
            elif self._is_wanted(probe.measurement):
                self._query_alone(probe)

    def _query_halves(self, batch):
        # type: (List[Probe]) -> None
        for part in halves(batch):
            self._query([probe for probe in part if self._is_wanted(probe.measurement)])

    def _query_alone(self, probe):
        # type: (Probe) -> None
        try:
            found = _mismatches(probe, self._rows_of(probe))
        except QueryFailed as failure:
            if failure.is_limit:
                self.limited.add(failure.error)
                return
            found = [(field, "the query fails with " + failure.error) for field in sorted(probe.values)]
        self._record(probe, found)

    def _record(self, probe, mismatches):
        # type: (Probe, List[Tuple[str, str]]) -> None
        failed = dict(mismatches)
        self._served.update((probe.measurement, field) for field in probe.values if field not in failed)
        for field, why in mismatches:
            is_series = len(failed) == len(probe.values)
            self._failed[probe.measurement] += 1
            self.failures.append(
                Failure(probe.series, probe.measurement, field, probe.time, probe.values[field], why, is_series, False)
            )

    def _reach(self, probe):
        # type: (Probe) -> int
        """Return the shard's time that is nearest to a probe. A value outside its shard's range needs a query that reaches the shard."""
        first, last = self._bounds() or (probe.time, probe.time)
        return int(min(max(probe.time, first), last))

    def _select_alone(self, probe, fields, tags):
        # type: (Probe, List[str], Dict[str, List[str]]) -> str
        reach = self._reach(probe)
        limit = u"{0} LIMIT {1}".format(u" ORDER BY time DESC" if reach < probe.time else u"", SHARDS_PER_TIME)
        return self._select(fields, [probe.measurement], self._where(tags), [probe.time, reach], limit)

    def _rows_of(self, probe):
        # type: (Probe) -> Dict[Any, List[Dict[str, Any]]]
        """A series' tags also select every series that has further tags. If those are too many, they are excluded by name."""
        tags = {name: [value] for name, value in probe.tags}
        try:
            return self._rows([self._select_alone(probe, sorted(probe.values), tags)])
        except QueryFailed as failure:
            if not failure.is_limit:
                raise
        for row in self._api.query(u"SHOW TAG KEYS FROM " + self._source(probe.measurement), self._database):
            tags.setdefault(row["tagKey"], [u""])
        return self._rows([self._select_alone(probe, [field], tags) for field in probe.values])

    def _statements(self, batch, separate):
        # type: (List[Probe], Set[str]) -> List[str]
        """Series with the same fields and tag keys share a statement, and so do measurements with the same series, unless separate."""
        groups = collections.defaultdict(list)  # type: Dict[Any, List[Probe]]
        shared = collections.defaultdict(list)  # type: Dict[Any, List[Probe]]
        for probe in batch:
            shape = tuple(sorted(probe.values)), None if probe.is_first else probe.time
            groups[shape, probe.measurement, tuple(map(FIRST, probe.tags))].append(probe)
        for (shape, measurement, names), members in groups.items():
            tags = {name: sorted({probe.tags[index][1] for probe in members}) for index, name in enumerate(names)}
            shared[shape, self._where(tags), measurement in separate and measurement] += members
        return [
            self._select(
                shape[0], sorted({probe.measurement for probe in members}), where, [probe.time for probe in members]
            )
            for (shape, where, _own), members in shared.items()
        ]

    def _where(self, tags):
        # type: (Dict[str, List[str]]) -> str
        return u"".join(u" AND " + _any_of(quote(name) + self._tag, tags[name]) for name in sorted(tags))

    def _source(self, measurement):
        # type: (str) -> str
        return quote(self._database, self._policy, measurement)

    def _select(self, fields, measurements, where, times, limit=u" LIMIT 1"):
        # type: (Sequence[str], List[str], str, List[int], str) -> str
        first, last, is_current = min(times), max(times), self._api.version >= [1, 0]
        period = Selection.of(
            (self._database, self._policy), None, first, last + (1 if is_current else 1000), is_current
        )
        text = period.select(
            u",".join(quote(field) + self._field for field in fields), u",".join(map(self._source, measurements))
        )
        return u"{0}{1} GROUP BY *{2}".format(text, where, u"" if first == last else limit)

    def _rows(self, statements):
        # type: (List[str]) -> Dict[Any, List[Dict[str, Any]]]
        """Return the rows by (measurement, tags, time). Shards that overlap in time may each return one."""
        rows = collections.defaultdict(list)  # type: Dict[Any, List[Dict[str, Any]]]
        if not statements:
            return rows
        for series in self._api.series(u";".join(statements), self._database, self._is_chunked):
            tags = tuple(sorted(filter(SECOND, (series.get("tags") or {}).items())))
            for values in series["values"]:
                rows[series.get("name"), tags, values[0]].append(dict(zip(series["columns"], values)))
        return rows


def _any_of(tag, values):
    # type: (str, List[str]) -> str
    """Return a condition that sorted values meet, and few others. 0.11 needs the space before a regular expression."""
    if len(values) <= NAMED_VALUES:
        return u"({0})".format(u" OR ".join(u"{0}={1}".format(tag, literal(value)) for value in values))
    common = os.path.commonprefix([values[0], values[-1]])  # noqa: RUF071 (not paths)
    rests = [value[len(common) :] for value in values]
    length = _prefix_length(rests)
    prefixes = {rest[:length] for rest in rests if len(rest) > length}
    # As a prefix, a whole value such as "1" would also select a ninth of all numbers.
    whole = {rest for rest in rests if len(rest) <= length} - prefixes
    patterns = [_escape(prefix) for prefix in prefixes] + [_escape(rest) + u"$" for rest in whole]
    alternatives = u"|".join(sorted(patterns))
    if not common and not alternatives:  # an empty pattern would select the series without this tag too
        alternatives = u"."
    return u"{0}=~ /(?s)^{1}({2})/".format(tag, _escape(common), alternatives)


def _prefix_length(values):
    # type: (List[str]) -> int
    """Return the least length at which prefixes tell apart as many values as PREFIXES allows."""
    best_length, best_count = 0, 1
    for length in range(1, max(map(len, values)) + 1):
        count = len({value[:length] for value in values})
        if count > PREFIXES:
            break
        if count > best_count:
            best_length, best_count = length, count
        if count == len(values):
            break
    return best_length


def _escape(text):
    # type: (str) -> str
    return re.sub(u"[^0-9A-Za-z_]", lambda match: u"\\x{{{0:x}}}".format(ord(match.group())), text)


def _mismatches(probe, rows):
    # type: (Probe, Dict[Any, List[Dict[str, Any]]]) -> List[Tuple[str, str]]
    found, mismatches = rows.get((probe.measurement, probe.tags, probe.time), []), []
    for field, value in probe.values.items():
        for row in found:
            if _is_served_as(value, row.get(field)):
                break
        else:
            is_absent = all(row.get(field) is None for row in found)
            mismatches.append(
                (field, "the server returns nothing" if is_absent else "the server returns another value")
            )
    return sorted(mismatches)


def _is_served_as(stored, served):
    # type: (Any, Any) -> bool
    """JSON replaces invalid UTF-8, and writes a large float as an integer with its shortest digits."""
    if isinstance(served, type(u"")):
        return isinstance(stored, bytes) and stored.decode("utf-8", "replace").replace(
            u"\ufffd", u""
        ) == served.replace(u"\ufffd", u"")
    return served is not None and stored == (float(served) if isinstance(stored, float) else served)
