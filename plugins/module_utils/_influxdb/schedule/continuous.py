# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Repeats the executions of continuous queries that a stop of InfluxDB 1.x has skipped, or that lacked resent points.

The server keeps the time of a query's last execution only in memory, so it never computes an interval that has ended
while it was down. Each execution is repeated as SELECT INTO, for the time range that the server would have used. That
overwrites its points. So:

    a query that may read its own output       gets only the executions that were skipped
    clients have deleted from the time range   only a skipped execution runs, and only if no other writes its interval

The ledger records the progress, so that an interrupted catch-up continues. Executions that do not run are named as
missed, and a query whose definition is not understood as not checked. deletes.py says which deletes cannot be seen.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import calendar
import collections
import contextlib
import itertools
import os
import re
import time

from ansible.module_utils.common.text.converters import to_native

from ..._errors import FleetError, problem_of
from ..api.query import QueryFailed
from ..api.timestamps import BILLION
from ..server.settings import query_name
from .deletes import Deletes, Source  # noqa: F401 (read by type comments)
from .outages import MAX_AGE, Account, Gap, Ledger  # noqa: F401 (read by type comments)
from .policy import (  # noqa: F401 (Policy is read by type comments)
    EARLY,
    GIVEN_UP,
    MAX_FAILURES,
    MAY_COUNT_TWICE,
    OUT_OF_TIME,
    PARTIAL,
    REPEATED,
    SOURCE_DELETED,
    Policy,
)
from .timetable import duration

try:
    from typing import Any, Iterator, List, Optional  # noqa: F401 (read by type comments)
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

TimeRange = collections.namedtuple("TimeRange", ["start", "end"])
"""In seconds. The end is not included."""


def _masked(text):
    # type: (str) -> str
    """Replace what is quoted by filler of the same length, so that keywords are found only outside."""
    return QUOTED.sub(lambda match: u"#" * len(match.group()), text)


def _outer_keyword(masked, keyword):
    # type: (str, str) -> Optional[int]
    """Return the position of a keyword outside of any subquery, or None."""
    for match in re.finditer(keyword, masked):
        before = masked[: match.start()]
        if before.count("(") == before.count(")"):
            return match.start()
    return None


class ContinuousQuery(object):
    """A continuous query: when the server executes it, and with which statement. Times are in seconds.

    text: the definition as SHOW CONTINUOUS QUERIES prints it. Raises FleetError if it is not understood.
    """

    def __init__(self, name, database, text):
        # type: (str, str, str) -> None
        self.name = name
        self.database = database
        definition = DEFINITION.search(_masked(text))
        if not definition:
            raise FleetError("its definition is not understood")
        # A position in masked is the same position in select.
        masked = definition.group("select")
        select = _original(text, definition, "select")

        group_by = _outer_keyword(masked, " GROUP BY ")
        interval = INTERVAL.search(masked, group_by) if group_by else None
        if not group_by or not interval:
            raise FleetError("its interval is not understood")
        interval_text, offset_text = interval.groups()
        self.interval = duration(interval_text)
        self._offset = duration(offset_text or "0s")
        # RESAMPLE EVERY is the time between two executions, and RESAMPLE FOR the time that each one reads.
        self._every = duration(definition.group("every") or interval_text)
        if definition.group("span"):
            self._span = duration(definition.group("span"))
        else:
            self._span = max(self.interval, self._every)
        if self.interval < 1:
            raise FleetError("its interval is shorter than a second")
        self._zone = _time_zone(select)

        where = _outer_keyword(masked, " WHERE ")
        if where:
            condition_start = where + len(" WHERE ")
            self._head = select[:where]
            self._condition = _without_time(select[condition_start:group_by], masked[condition_start:group_by])
        else:
            self._head = select[:group_by]
            self._condition = u""
        self._tail = select[group_by:]

        self.may_read_own_output = _may_read_own_output(select, masked)
        self.sources = _sources(select, masked)
        if not self.sources:
            self.sources = [Source(database, measurements=())]
        self.is_resampled = self._span > self._every
        """Whether several executions write the same interval."""

    def executions(self, first, last):
        # type: (float, float) -> List[int]
        """Return the times in a period at which the server computes an interval for the last time."""
        times = []
        with _local_time(self._zone):
            moment = self._floor(int(first), self._every)
            while moment <= last:
                following = self._next_execution(moment)
                own_range = self._range(moment)
                is_empty = own_range.start >= own_range.end
                is_computed_again = self._range(following).start <= own_range.start
                if moment >= first and not is_empty and not is_computed_again:
                    times.append(moment)
                moment = following
        return times

    def time_range(self, moment):
        # type: (int) -> TimeRange
        """Return what the execution at a time reads."""
        with _local_time(self._zone):
            return self._range(moment)

    def statement(self, moment):
        # type: (int) -> str
        """Return the SELECT of the execution at a time."""
        start, end = self.time_range(moment)
        conditions = []
        if self._condition:
            conditions.append(u"({0})".format(self._condition))
        conditions.append(u"time >= {0} AND time < {1}".format(start * BILLION, end * BILLION))
        return u"{0} WHERE {1}{2}".format(self._head, u" AND ".join(conditions), self._tail)

    # The following methods must be called within _local_time().

    def _next_execution(self, moment):
        # type: (int) -> int
        # A day has 23 to 25 hours, so round down from the middle of the next step.
        following = self._floor(moment + self._every + self._every // 2, self._every)
        return max(following, moment + 1)

    def _range(self, moment):
        # type: (int) -> TimeRange
        """Return the whole intervals that the server reads in the execution at a time."""
        start = self._floor(moment + self.interval - self._span - 1, self.interval)
        end = self._floor(moment + self.interval - min(self._every, self.interval), self.interval)
        return TimeRange(start, end)

    def _floor(self, moment, step):
        # type: (int, int) -> int
        """Return the last multiple of a step on the local clock, shifted by the query's offset."""
        shifted = moment - self._offset
        zone_offset = _zone_offset(shifted)
        floor = shifted - (shifted + zone_offset) % step
        # Daylight saving time may have begun or ended between the two times.
        clock_change = zone_offset - _zone_offset(floor)
        if abs(clock_change) < step:
            floor += clock_change
        return floor + self._offset


def _original(text, match, group):
    # type: (str, Any, str) -> str
    """Return the part of a text that a group has matched in its masked copy."""
    return text[match.start(group) : match.end(group)]


def _time_zone(select):
    # type: (str) -> str
    """Return the zone in a statement's TZ clause, or "". Raises FleetError if this host does not know it."""
    match = ZONE.search(select)
    if not match:
        return ""
    zone = match.group(1)  # type: str
    if zone != "UTC" and not os.path.isfile(os.path.join(ZONE_FILES, zone)):
        raise FleetError("its time zone is not in " + ZONE_FILES)
    return zone


def _may_read_own_output(select, masked):
    # type: (str, str) -> bool
    """Return whether a source may include the target. The server prints both as DATABASE.POLICY.MEASUREMENT."""
    into = INTO.search(masked)
    if not into:
        raise FleetError("its INTO clause is not understood")
    policy_prefix = _original(select, into, "policy")  # DATABASE.POLICY.
    measurement = _original(select, into, "measurement")
    after_from = select[into.end() :]
    if measurement == ":MEASUREMENT":  # each source is written under its own name
        return policy_prefix in after_from
    if policy_prefix + "/" in after_from:  # a regular expression may match the target
        return True
    return bool(re.search(re.escape(policy_prefix + measurement) + r"(?!\w)", after_from))


def _sources(select, masked):
    # type: (str, str) -> List[Source]
    """Return what a statement reads, also in its subqueries."""
    sources = []
    for match in SOURCE.finditer(masked, masked.index(" FROM ")):
        database = _unquoted(_original(select, match, "database"))
        measurement = _original(select, match, "measurement")
        if measurement.startswith("/"):  # a regular expression
            sources.append(Source(database, measurements=()))
        else:
            sources.append(Source(database, measurements=(_unquoted(measurement),)))
    return sources


def _unquoted(identifier):
    # type: (str) -> str
    if identifier.startswith('"'):
        identifier = re.sub(r"\\(.)", r"\1", identifier[1:-1])
    return to_native(identifier)


def _without_time(condition, masked):
    # type: (str, str) -> str
    """Replace each comparison of the time by "true", because the server ignores them in a continuous query.

    Raises FleetError if the time or a function is left.
    """
    # From the end, so that the earlier positions stay valid.
    for match in reversed(list(TIME_CONDITION.finditer(masked))):
        condition = condition[: match.start()] + u"true" + condition[match.end() :]
    remainder = TIME_CONDITION.sub(u"true", masked)
    if re.search(r"(?<![\w.])time\b|\w\(", remainder):
        raise FleetError("its condition has a function, or an unusual comparison of the time")
    return condition


def _zone_offset(moment):
    # type: (int) -> int
    """Return the seconds by which the local clock is ahead of UTC at a time."""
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
        """Make up the gap's executions, and account for each of them. Waits for the writers only if any is due."""
        queries = self._queries()
        if not queries:
            return
        long_outages = [outage for outage in self._gap.outages if outage.up - outage.stopped > MAX_AGE]
        if not long_outages and not any(self._due(query) for query in queries):
            return
        if not self._service_runs():
            return
        for outage in long_outages:
            for query in queries:
                self._account.missed_period(query.name, outage.stopped, outage.up - MAX_AGE)
        if not self._policy.enabled:
            for query in queries:
                times = self._due(query)
                self._account.turned_off(query.name, times, self._skipped(times))
            return
        self._policy.wait_for_writers(self._gap.resent)
        self._repeat_all(queries)

    def _repeat_all(self, queries):
        # type: (List[ContinuousQuery]) -> None
        """Make up the queries, the shortest interval first. Among equals, the server's order stays."""
        # A query may read the result of one with a shorter interval.
        by_interval = sorted(queries, key=lambda query: query.interval)
        inputs_complete = 0.0
        for _interval, equals in itertools.groupby(by_interval, lambda query: query.interval):
            for query in equals:
                self._repeat(query, self._due(query, inputs_complete))
            if self._account.changed:
                inputs_complete = self._policy.now()

    def _queries(self):
        # type: () -> List[ContinuousQuery]
        """Return the server's continuous queries. Those that are not understood are listed as not checked instead."""
        queries = []
        for row in self._api.query(u"SHOW CONTINUOUS QUERIES"):
            name = query_name(row["name"], row["_name"])
            try:
                queries.append(ContinuousQuery(name, row["_name"], row["query"]))
            except FleetError as error:
                self._account.not_checked("whether {0} has missed an interval".format(name), problem_of(error))
        return queries

    def _service_runs(self):
        # type: () -> bool
        """Return whether the server is known to execute its continuous queries."""
        # A server on which they are turned off has no statistics for them. Before 1.0, it has none until one has run.
        if self._api.query(u"SHOW STATS FOR 'cq'"):
            return True
        if self._api.version < [1, 0]:
            cause = "this version does not show whether they are enabled"
            self._account.not_checked("whether continuous queries have missed an interval", cause)
        return False

    def _due(self, query, inputs_complete=0):
        # type: (ContinuousQuery, float) -> List[int]
        """Return the times of the executions that were skipped, or that ran before their data was complete.

        inputs_complete: when the queries that may feed this one were made up, if any was.
        """
        times = set()
        for outage in self._gap.outages:
            first = max(outage.stopped, outage.up - MAX_AGE) - RUN_LAG
            times.update(query.executions(first, outage.resent))
        # A later execution may have read results for the gap that were not made up yet.
        for moment in query.executions(self._gap.resent, inputs_complete):
            if query.time_range(moment).start < self._gap.resent:
                times.add(moment)
        return sorted(times)

    def _skipped(self, times):
        # type: (List[int]) -> List[int]
        return [moment for moment in times if self._gap.was_down(moment)]

    def _repeat(self, query, times):
        # type: (ContinuousQuery, List[int]) -> None
        """Execute a query for some times, within the policy's limits, and account for each."""
        if query.may_read_own_output:
            skipped = self._skipped(times)
            early = sorted(set(times).difference(skipped))
            self._account.missed(query.name, early, MAY_COUNT_TWICE.format(EARLY))
            times = skipped
        failures = 0
        for moment in self._policy.select(query.name, times, self._account):
            if moment <= self._ledger.last_execution(query.name):
                self._account.made_up(query.name, [moment], "handled by an interrupted catch-up")
            elif not self._policy.has_time():
                self._account.missed(query.name, [moment], OUT_OF_TIME)
            elif failures >= MAX_FAILURES:
                self._account.missed(query.name, [moment], GIVEN_UP)
            else:
                try:
                    self._execute(query, moment)
                except QueryFailed as failure:
                    failures += 1
                    self._account.missed(query.name, [moment], "failed: " + failure.error)
                    continue
                # The ledger has only the last execution, which stands for all earlier ones.
                if not failures:
                    self._ledger.record_execution(query.name, moment)

    def _execute(self, query, moment):
        # type: (ContinuousQuery, int) -> None
        """Execute a query for a time, unless that could do harm, and account for it. Raises QueryFailed."""
        is_repeat = not self._gap.was_down(moment)
        start, end = query.time_range(moment)
        lacks_points = self._deletes.affect(query.sources, start, end)
        may_overwrite = is_repeat or query.is_resampled
        if lacks_points and may_overwrite:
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
