# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Repeats the executions of continuous queries that a stop of InfluxDB 1.x has skipped, or that lacked the points resent later.

The server keeps the time of a query's last execution only in memory, so it never computes an interval that has ended while it was
down. Each execution is repeated as SELECT INTO, for the time range that the server would have used. That overwrites its points.
A query that may read its own output gets only the executions that were skipped. None overwrites a result once clients have deleted
from its source.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import calendar
import contextlib
import itertools
import os
import re
import time

from ansible.module_utils.common.text.converters import to_native

from ..._errors import FleetError, problem_of
from ..._evidence import not_checked
from ..api.query import QueryFailed
from ..api.timestamps import BILLION
from ..server.settings import query_name
from .deletes import Deletes, Source  # noqa: F401 (read by type comments)
from .outages import MAX_AGE, Account, Gap, Ledger  # noqa: F401 (read by type comments)
from .policy import (  # noqa: F401 (Policy is read by type comments)
    EARLY,
    FAILURES,
    MAY_COUNT_TWICE,
    OUT_OF_TIME,
    PARTIAL,
    REPEATED,
    SOURCE_DELETED,
    Policy,
)
from .timetable import duration

try:
    from typing import Any, Iterator, List, Optional, Tuple  # noqa: F401 (read by type comments)
except ImportError:  # Python 2.7 on the node has no typing
    pass

QUOTED = re.compile(
    r"""(?<!\\)"(?:[^"\\]|\\.)*"|'(?:[^'\\]|\\.)*'|/(?! )(?:[^/\\]|\\.)*/|(?<=~ )/(?:[^/\\]|\\.)*/""", re.DOTALL
)
"""Identifiers, strings and regular expressions. The server prints a division with a space after the slash."""
DEFINITION = re.compile(
    r"(?: RESAMPLE(?: EVERY (?P<every>\w+))?(?: FOR (?P<span>\w+))?)? BEGIN (?P<select>SELECT .*) END$", re.DOTALL
)
INTO = re.compile(r" INTO (?P<policy>(?:[^ .]*\.)*)(?P<measurement>[^ .]+) FROM ")
SOURCE = re.compile(r"(?P<database>[^ .(),]+)\.[^ .(),]*\.(?P<measurement>[^ .(),]+)")
INTERVAL = re.compile(r"\btime\((\w+)(?:, (-?\w+))?\)")
ZONE = re.compile(r" TZ\('([^']+)'\)$", re.IGNORECASE)
TIME_CONDITION = re.compile(r"(?<![\w.])time [<>=!]+ (?:now\(\)|[^ ()]+)(?: [+-] (?:now\(\)|[^ ()]+))*")
ZONE_FILES = "/usr/share/zoneinfo"
RUN_LAG = 2
"""Seconds by which an execution may be late, so that the stop still cancels it."""


def _masked(text):
    # type: (str) -> str
    """Replace what is quoted by filler of the same length, so that keywords are found only outside."""
    return QUOTED.sub(lambda match: u"#" * len(match.group()), text)


def _outer_keyword(masked, keyword):
    # type: (str, str) -> Optional[int]
    """Return the position of a keyword outside of any subquery."""
    for match in re.finditer(keyword, masked):
        before = masked[: match.start()]
        if before.count("(") == before.count(")"):
            return match.start()
    return None


class ContinuousQuery(object):
    """text: the definition as SHOW CONTINUOUS QUERIES prints it. Raises FleetError if it is not understood."""

    def __init__(self, name, database, text):
        # type: (str, str, str) -> None
        self.name = name
        self.database = database
        definition = DEFINITION.search(_masked(text))
        if not definition:
            raise FleetError("its definition is not understood")
        select, masked = text[definition.start("select") : definition.end("select")], definition.group("select")
        group_by = _outer_keyword(masked, " GROUP BY ")
        interval = INTERVAL.search(masked, group_by) if group_by else None
        if not group_by or not interval:
            raise FleetError("its interval is not understood")
        self.interval = duration(interval.group(1))
        self._offset = duration(interval.group(2) or "0s")
        self._every = duration(definition.group("every") or interval.group(1))
        self._span = duration(definition.group("span")) if definition.group("span") else max(self.interval, self._every)
        if self.interval < 1:
            raise FleetError("its interval is shorter than a second")
        zone = ZONE.search(select)
        self._zone = zone.group(1) if zone else ""
        if self._zone not in ("", "UTC") and not os.path.isfile(os.path.join(ZONE_FILES, self._zone)):
            raise FleetError("its time zone is not in " + ZONE_FILES)
        where = _outer_keyword(masked, " WHERE ") or group_by
        condition = slice(min(where + len(" WHERE "), group_by), group_by)
        self._head, self._tail = select[:where], select[group_by:]
        self._condition = _without_time(select[condition], masked[condition])
        self.may_read_own_output = _may_read_own_output(select, masked)
        self.sources = _sources(select, masked) or [Source(database, ())]
        self.is_resampled = self._span > self._every
        """Whether several executions write the same interval."""

    def executions(self, first, last):
        # type: (float, float) -> List[int]
        """Return the times in a period at which the server computes an interval for the last time."""
        times = []
        with _local_time(self._zone):
            moment = self._floor(int(first), self._every)
            while moment <= last:
                following = self._floor(
                    moment + self._every + self._every // 2, self._every
                )  # a day has 23 to 25 hours
                following = max(following, moment + 1)
                start, end = self._range(moment)
                if moment >= first and start < min(end, self._range(following)[0]):
                    times.append(moment)
                moment = following
        return times

    def time_range(self, moment):
        # type: (int) -> Tuple[int, int]
        """Return the start and the end of what the execution at a time reads."""
        with _local_time(self._zone):
            return self._range(moment)

    def statement(self, moment):
        # type: (int) -> str
        """Return the SELECT of the execution at a time."""
        start, end = self.time_range(moment)
        conditions = [u"time >= {0} AND time < {1}".format(start * BILLION, end * BILLION)]
        if self._condition:
            conditions.insert(0, u"({0})".format(self._condition))
        return u"{0} WHERE {1}{2}".format(self._head, u" AND ".join(conditions), self._tail)

    def _range(self, moment):
        # type: (int) -> Tuple[int, int]
        start = self._floor(moment + self.interval - self._span - 1, self.interval)
        end = self._floor(moment + self.interval - min(self._every, self.interval), self.interval)
        return start, end

    def _floor(self, moment, step):
        # type: (int, int) -> int
        """Return the last multiple of a step on the local clock, shifted by the query's offset."""
        shifted = moment - self._offset
        zone_offset = _zone_offset(shifted)
        floor = shifted - (shifted + zone_offset) % step
        clock_change = zone_offset - _zone_offset(floor)
        if abs(clock_change) < step:
            floor += clock_change
        return floor + self._offset


def _may_read_own_output(select, masked):
    # type: (str, str) -> bool
    """Return whether a source may include the target. The server prints both as DATABASE.POLICY.MEASUREMENT."""
    into = INTO.search(masked)
    if not into:
        raise FleetError("its INTO clause is not understood")
    policy = select[into.start("policy") : into.end("policy")]
    measurement = select[into.start("measurement") : into.end("measurement")]
    sources = select[into.end() :]
    if measurement == ":MEASUREMENT":
        return policy in sources
    has_pattern = policy + "/" in sources
    return has_pattern or bool(re.search(re.escape(policy + measurement) + r"(?!\w)", sources))


def _sources(select, masked):
    # type: (str, str) -> List[Source]
    """Return what a statement reads, also in its subqueries."""
    sources = []
    for match in SOURCE.finditer(masked, masked.index(" FROM ")):
        database = _unquoted(select[match.start("database") : match.end("database")])
        measurement = select[match.start("measurement") : match.end("measurement")]
        if measurement.startswith("/"):
            sources.append(Source(database, ()))
        else:
            sources.append(Source(database, (_unquoted(measurement),)))
    return sources


def _unquoted(identifier):
    # type: (str) -> str
    if identifier.startswith('"'):
        identifier = re.sub(r"\\(.)", r"\1", identifier[1:-1])
    return to_native(identifier)


def _without_time(condition, masked):
    # type: (str, str) -> str
    """Take out the conditions on the time, which the server ignores in a continuous query."""
    for match in reversed(list(TIME_CONDITION.finditer(masked))):
        condition = condition[: match.start()] + u"true" + condition[match.end() :]
    if re.search(r"(?<![\w.])time\b|\w\(", TIME_CONDITION.sub(u"true", masked)):
        raise FleetError("its condition has a function, or an unusual comparison of the time")
    return condition


def _zone_offset(moment):
    # type: (int) -> int
    return calendar.timegm(time.localtime(moment)) - moment


@contextlib.contextmanager
def _local_time(zone):
    # type: (str) -> Iterator[None]
    """Let the process use a time zone. Python has no other access to zones before 3.9."""
    former = os.environ.get("TZ")
    os.environ["TZ"] = str(zone or "UTC")
    time.tzset()
    try:
        yield
    finally:
        del os.environ["TZ"]
        if former is not None:
            os.environ["TZ"] = former
        time.tzset()


class QueryCatchUp(object):
    """The catch-up for one gap. api: a client of the server."""

    def __init__(self, api, gap, policy, account, deletes, ledger):
        # type: (Any, Gap, Policy, Account, Deletes, Ledger) -> None
        self._api = api
        self._gap = gap
        self._policy = policy
        self._account = account
        self._deletes = deletes
        self._ledger = ledger

    def run(self):
        # type: () -> None
        queries = self._queries()
        long_outages = [outage for outage in self._gap.outages if outage.up - outage.stopped > MAX_AGE]
        is_due = any(long_outages or self._due(query, 0) for query in queries)
        if not is_due or not self._service_runs():
            return
        for outage, query in itertools.product(long_outages, queries):
            self._account.missed_period(query.name, outage.stopped, outage.up - MAX_AGE)
        if not self._policy.enabled:
            for query in queries:
                times = self._due(query, 0)
                self._account.turned_off(query.name, times, self._skipped(times))
            return
        self._policy.wait_for_writers(self._gap.resent)
        # A query may read the result of one with a shorter interval. Among equals, the server's order stays.
        inputs_complete = 0.0
        queries.sort(key=lambda query: query.interval)
        for _interval, equals in itertools.groupby(queries, lambda query: query.interval):
            for query in equals:
                self._repeat(query, self._due(query, inputs_complete))
            if self._account.changed:
                inputs_complete = self._policy.now()

    def _queries(self):
        # type: () -> List[ContinuousQuery]
        queries = []
        for row in self._api.query(u"SHOW CONTINUOUS QUERIES"):
            name = query_name(row["name"], row["_name"])
            try:
                queries.append(ContinuousQuery(name, row["_name"], row["query"]))
            except FleetError as error:
                self._account.unchecked.append(
                    not_checked("whether {0} has missed an interval".format(name), problem_of(error))
                )
        return queries

    def _service_runs(self):
        # type: () -> bool
        """A server whose continuous queries are turned off has no statistics for them. Before 1.0, it has none until one has run."""
        if self._api.query(u"SHOW STATS FOR 'cq'"):
            return True
        if self._api.version < [1, 0]:
            cause = "this version does not show whether they are enabled"
            self._account.unchecked.append(not_checked("whether continuous queries have missed an interval", cause))
        return False

    def _due(self, query, inputs_complete):
        # type: (ContinuousQuery, float) -> List[int]
        """Return the executions that were skipped or early. inputs_complete: when the queries that may feed this one were made up."""
        times = set()
        for outage in self._gap.outages:
            times.update(query.executions(max(outage.stopped, outage.up - MAX_AGE) - RUN_LAG, outage.resent))
        for moment in query.executions(self._gap.resent, inputs_complete):
            start, _end = query.time_range(moment)
            if start < self._gap.resent:
                times.add(moment)
        return sorted(times)

    def _skipped(self, times):
        # type: (List[int]) -> List[int]
        return [moment for moment in times if self._gap.was_down(moment)]

    def _repeat(self, query, times):
        # type: (ContinuousQuery, List[int]) -> None
        if query.may_read_own_output:
            skipped = self._skipped(times)
            self._account.missed(query.name, sorted(set(times).difference(skipped)), MAY_COUNT_TWICE.format(EARLY))
            times = skipped
        failures = 0
        for moment in self._policy.select(query.name, times, self._account):
            if moment <= self._ledger.last_execution(query.name):
                self._account.made_up(query.name, [moment], "handled by an interrupted catch-up")
            elif not self._policy.has_time():
                self._account.missed(query.name, [moment], OUT_OF_TIME)
            elif failures >= FAILURES:
                self._account.missed(query.name, [moment], "not tried after {0} failures".format(FAILURES))
            else:
                try:
                    self._execute(query, moment)
                except QueryFailed as failure:
                    failures += 1
                    self._account.missed(query.name, [moment], "failed: " + failure.error)
                    continue
                if not failures:
                    self._ledger.record_execution(query.name, moment)

    def _execute(self, query, moment):
        # type: (ContinuousQuery, int) -> None
        """Execute a query for a time, unless that could do harm, and account for it. Raises QueryFailed."""
        is_repeat = not self._gap.was_down(moment)
        lacks_points = self._deletes.affect(query.sources, *query.time_range(moment))
        if lacks_points and (is_repeat or query.is_resampled):
            self._account.missed(query.name, [moment], SOURCE_DELETED)
            return
        rows = self._api.query(query.statement(moment), query.database)
        if not any(row.get("written") for row in rows):
            self._account.missed(query.name, [moment], "wrote nothing, because its source has no points for that time")
            return
        self._account.changed = True
        if lacks_points:
            self._account.made_up(query.name, [moment], PARTIAL)
        elif is_repeat:
            self._account.made_up(query.name, [moment], REPEATED)
        else:
            self._account.made_up(query.name, [moment])
