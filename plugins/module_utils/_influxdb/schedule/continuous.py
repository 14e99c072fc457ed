# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The continuous queries of InfluxDB 1.x, as jobs for the backfill.

The server keeps the time of a query's last execution only in memory, so it never computes an interval that has ended
while it was down. A run is the SELECT INTO for the intervals that no later execution computes again. A query is on the
allow-list if the result for an interval depends only on the points in that interval. It is sent for one
measurement at a time (measurements.py). Any other query is never sent.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import calendar
import collections
import contextlib
import itertools
import math
import os
import re
import time

from ansible.module_utils.common.text.converters import to_native

from ... import _annotations as t  # noqa: F401
from ..._errors import FleetError, problem_of
from ..._version_rules.influxdb import IDLE_CQ_STATISTICS
from ..api.live import QUOTED
from ..api.query import quote
from ..api.timestamps import BILLION
from ..server.settings import query_name
from . import measurements
from .job import Job, Key, Place, TimeRange, collect
from .outages import Account  # noqa: F401 (read by type comments)
from .timetable import duration

DEFINITION = re.compile(
    r"(?: RESAMPLE(?: EVERY (?P<every>\w+))?(?: FOR (?P<span>\w+))?)? BEGIN (?P<select>SELECT .*) END$", re.DOTALL
)
PLACE = re.compile(r"(?P<database>[^ .(),]+)\.(?P<policy>[^ .(),]*)\.(?P<measurement>[^ .(),]+)")
INTO = re.compile(" INTO " + PLACE.pattern + "(?= FROM )")
INTERVAL = re.compile(r"\btime\((\w+)(?:, (-?\w+))?\)")
ZONE = re.compile(r" TZ\('([^']+)'\)$", re.IGNORECASE)
TIME_CONDITION = re.compile(r"(?<![\w.])time [<>=!]+ (?:now\(\)|[^ ()]+)(?: [+-] (?:now\(\)|[^ ()]+))*")
PLAIN_PATTERN = re.compile(r"/((?:[\w ^$|().*+?-]|\\\.)*)/$")
"""Matches the regular expressions that Python reads as the server does, unless they have flags."""
WILDCARD = re.compile(r"(?:\(|SELECT |, )[*/]")
ZONE_FILES = "/usr/share/zoneinfo"
AGGREGATES = ("count", "first", "last", "max", "mean", "median", "min", "mode", "percentile", "spread", "stddev", "sum")
ARITHMETIC = ("abs", "ceil", "exp", "floor", "ln", "log", "log2", "log10", "pow", "round", "sqrt")


def _masked(text):
    # type: (str) -> str
    """Replace what is quoted by filler of the same length, so that keywords are found only outside."""
    return QUOTED.sub(lambda match: u"#" * len(match.group()), text)


def _outer_keyword(masked, keyword):
    # type: (str, str) -> t.Optional[int]
    """Return the position of a keyword outside of any subquery, or None."""
    for match in re.finditer(keyword, masked):
        before = masked[: match.start()]
        if before.count("(") == before.count(")"):
            return match.start()
    return None


class ContinuousQuery(Job):
    """A continuous query: when the server executes it, and with which statement. Times are in seconds.

    text: the definition as SHOW CONTINUOUS QUERIES prints it. Raises FleetError if it is not understood.
    Its parts are selection (up to INTO), source_texts, condition (without times) and tail (from GROUP BY).
    """

    def __init__(self, api, name, database, text):
        # type: (t.Any, str, str, str) -> None
        super(ContinuousQuery, self).__init__(name)
        self._api = api
        self._database = database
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
        # RESAMPLE EVERY is the time between two executions, and RESAMPLE FOR the time that each one reads.
        self.every = duration(definition.group("every") or interval_text)
        if definition.group("span"):
            self.span = duration(definition.group("span"))
        else:
            self.span = max(self.interval, self.every)
        if self.interval < 1:
            raise FleetError("its interval is shorter than a second")
        # The server takes the remainder, which has the sign of the offset (GroupByOffset in influxql).
        self.shift = int(math.fmod(duration(offset_text or "0s"), self.interval))
        self.zone = _time_zone(select)

        where = _outer_keyword(masked, " WHERE ")
        if where:
            condition_start = where + len(" WHERE ")
            head = select[:where]
            self.condition = _without_time(select[condition_start:group_by], masked[condition_start:group_by])
        else:
            head = select[:group_by]
            self.condition = u""
        self.tail = select[group_by:]

        into = INTO.search(masked)
        if not into:
            raise FleetError("its INTO clause is not understood")
        self.selection = select[: into.start()]
        self._into = select[into.start() : into.end()]
        self._has_fill = " fill(" in masked[group_by:]
        self.sources, self.targets = _places(select, into)
        self.target = _place(select, into)
        matches = PLACE.finditer(masked, into.end(), len(head))
        self.source_texts = [select[match.start() : match.end()] for match in matches]
        self._has_subquery = "(SELECT " in masked
        self._usage = measurements.Usage(
            selection=head if self._has_subquery else self.selection,
            condition=self.condition,
            has_wildcard=bool(WILDCARD.search(head)),
            functions=set(re.findall(r"(\w+)\(", masked[: into.start()])) - set(ARITHMETIC),
            fills=self._has_fill and " fill(none)" not in masked[group_by:],
        )
        self._found = []  # type: list[measurements.Measurement]
        self.obstacle = _obstacle(masked, has_overlap=self.span > max(self.every, self.interval))

    def times(self, first, last):
        # type: (float, float) -> list[int]
        """Return the times in a period at which the server computes an interval for the last time."""
        times = []
        with _local_time(self.zone):
            moment = self._floor(int(first), self.every)
            while moment <= last:
                following = self._next_execution(moment)
                own_range = self._range(moment)
                is_empty = own_range.start >= own_range.end
                is_computed_again = self._range(following).start <= own_range.start
                if moment >= first and not is_empty and not is_computed_again:
                    times.append(moment)
                moment = following
        return times

    def may_run(self, first, last):
        # type: (float, float) -> bool
        with _local_time(self.zone):
            return self._floor(int(last), self.every) >= first

    def recomputed_range(self, first, last):
        # type: (int, int) -> t.Optional[TimeRange]
        start = self.time_range(first).start
        return TimeRange(start, max(self.time_range(last).end, start + self.interval))

    def time_range(self, moment):
        # type: (int) -> TimeRange
        with _local_time(self.zone):
            start, end = self._range(moment)
            following = self._range(self._next_execution(moment))
        return TimeRange(start, min(end, following.start))

    def last_execution(self, moment):
        # type: (float) -> int
        """Return the time of the latest execution up to a time."""
        with _local_time(self.zone):
            return self._floor(int(moment), self.every)

    def executed_range(self, moment):
        # type: (int) -> TimeRange
        """Return all intervals that an execution computes, including those that the next one computes again."""
        with _local_time(self.zone):
            return self._range(moment)

    def statement_into(self, database, moment):
        # type: (str, int) -> str
        """Return the whole statement of an execution, with the default policy of another database as its target."""
        measurement = quote(self.target.measurements[0]) if self.target.measurements else u":MEASUREMENT"
        into = u" INTO {0}.{1}".format(quote(database, u"autogen"), measurement)
        where = _where(self.executed_range(moment), self.condition)
        return self.selection + into + u" FROM " + u", ".join(self.source_texts) + where + self.tail

    def may_have_input(self, moment):
        # type: (int) -> bool
        with _local_time(self.zone):
            period = self._range(moment)
        where = _where(period, u"" if self._has_subquery else self.condition)
        for each in self._measurements():
            if self._api.query(_select(each.fields, each.source) + where + u" LIMIT 1", self._database):
                return True
        return False

    def preview(self, moment):
        # type: (int) -> dict[Key, t.Any]
        return self._preview(moment, self.parts())

    def possible_keys(self, moment):
        # type: (int) -> set[Key]
        return set(self._preview(moment, self.parts(keeps_types=False)))

    def _preview(self, moment, sources):
        # type: (int, list[str]) -> dict[Key, t.Any]
        tail = self.tail
        if not self._has_fill:
            # INTO implies it (query/iterator.go). Otherwise count() would return 0 for an empty interval.
            zone = ZONE.search(tail)
            position = zone.start() if zone else len(tail)
            tail = tail[:position] + u" fill(none)" + tail[position:]
        return self._collect(self._statements(self.selection, sources, moment, tail))

    def stored(self, moment, keys):
        # type: (int, set[Key]) -> dict[Key, t.Any]
        fields_by_name = collections.defaultdict(set)  # type: dict[str, set[str]]
        for key in keys:
            fields_by_name[key.measurement].add(key.field)
        where = _where(self.time_range(moment))
        statements = []
        for name, fields in fields_by_name.items():
            target = quote(self.target.database, self.target.policy, name)
            statements.append(_select(fields, target) + where + u" GROUP BY *")
        return self._collect(statements)

    def execute(self, moment):
        # type: (int) -> None
        for statement in self._statements(self.selection + self._into, self.parts(), moment, self.tail):
            self._api.query(statement, self._database)

    def has_one_measurement(self):
        # type: () -> bool
        return len(self.source_texts) == 1 and bool(self.sources[0].measurements)

    def fields(self):
        # type: () -> set[str]
        """Return the fields that the query may read, in any of its measurements."""
        return {field for each in self._measurements() for field in each.fields}

    def parts(self, keeps_types=True):
        # type: (bool) -> list[str]
        """Return each measurement as a source, as measurements.parts() does."""
        if self.has_one_measurement():
            return self.source_texts
        return measurements.parts(self._measurements(), self._usage, keeps_types)

    def _measurements(self):
        # type: () -> list[measurements.Measurement]
        if not self._found:
            self._found = measurements.find(self._api, list(zip(self.source_texts, self.sources)), self._usage)
        return self._found

    def _statements(self, head, sources, moment, tail):
        # type: (str, list[str], int, str) -> list[str]
        """Return the statements of a run, one for each measurement."""
        where = _where(self.time_range(moment), self.condition)
        return [head + u" FROM " + source + where + tail for source in sources]

    def _collect(self, statements):
        # type: (list[str]) -> dict[Key, t.Any]
        return collect(itertools.chain.from_iterable(self._values(statement) for statement in statements))

    def _values(self, statement):
        # type: (str) -> t.Iterator[tuple[Key, t.Any]]
        """Yield the values that a SELECT returns, under the keys that they have in the target."""
        bucket = (self.target.database, self.target.policy)
        for series in self._api.series(statement, self._database):
            [measurement] = self.target.measurements or [to_native(series["name"])]
            all_tags = series.get("tags") or {}
            tags = tuple(sorted((name, text) for name, text in all_tags.items() if text))
            for row in series["values"]:
                for field, value in zip(series["columns"][1:], row[1:]):
                    if value is not None:
                        yield Key(bucket, measurement, tags, field, row[0]), value

    # The following methods must be called within _local_time().

    def _next_execution(self, moment):
        # type: (int) -> int
        # A day has 23 to 25 hours, so round down from the middle of the next step.
        following = self._floor(moment + self.every + self.every // 2, self.every)
        return max(following, moment + 1)

    def _range(self, moment):
        # type: (int) -> TimeRange
        """Return the whole intervals that the server reads in the execution at a time."""
        start = self._floor(moment + self.interval - self.span - 1, self.interval)
        end = self._floor(moment + self.interval - min(self.every, self.interval), self.interval)
        return TimeRange(start, end)

    def _floor(self, moment, step):
        # type: (int, int) -> int
        """Return the last multiple of a step on the local clock, shifted by the query's offset."""
        shifted = moment - self.shift
        zone_offset = _zone_offset(shifted)
        floor = shifted - (shifted + zone_offset) % step
        # Daylight saving time may have begun or ended between the two times.
        clock_change = zone_offset - _zone_offset(floor)
        if abs(clock_change) < step:
            floor += clock_change
        return floor + self.shift


def _select(fields, source):
    # type: (t.Iterable[str], str) -> str
    return u"SELECT {0} FROM {1}".format(u", ".join(quote(field) for field in sorted(fields)), source)


def _where(period, condition=u""):
    # type: (TimeRange, str) -> str
    times = u"time >= {0} AND time < {1}".format(period.start * BILLION, period.end * BILLION)
    if condition:
        return u" WHERE ({0}) AND {1}".format(condition, times)
    return u" WHERE " + times


def _original(text, match, group):
    # type: (str, t.Any, str) -> str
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


def _obstacle(masked, has_overlap):
    # type: (str, bool) -> str
    """Return why a statement is not on the allow-list, or ""."""
    for function in re.findall(r"(\w+)\(", masked.replace("count(distinct(", "count((")):
        # now() can only stand in a condition on the time, which the server ignores.
        if function.lower() not in AGGREGATES + ARITHMETIC + ("time", "fill", "tz", "now"):
            return "it uses {0}()".format(function)
    if re.search(r"\(SELECT | S?LIMIT | S?OFFSET ", masked):
        return "it has a subquery or a limit"
    if has_overlap and re.search(r" fill\((?!none)", masked):
        return "its fill() depends on other intervals"
    return ""


def _places(select, into):
    # type: (str, t.Any) -> tuple[list[Place], list[Place]]
    """Return the sources and the targets of a statement. into: the match of INTO in its masked copy."""
    masked = _masked(select)
    end = _outer_keyword(masked, " WHERE | GROUP BY ") or len(masked)
    sources = [_place(select, match) for match in PLACE.finditer(masked, into.end(), end)]
    target = _place(select, into)
    if target.measurements or not sources:
        return sources, [target]
    # Each source is written under its own name.
    return sources, [source._replace(database=target.database, policy=target.policy) for source in sources]


def _pattern(measurement):
    # type: (str) -> str
    """Return the regular expression in a source, or "" if it is not a plain one."""
    match = PLAIN_PATTERN.match(measurement)
    if not match or "(?" in measurement:
        return ""
    try:
        return re.compile(match.group(1)).pattern
    except re.error:
        return ""


def _place(select, match):
    # type: (str, t.Any) -> Place
    """Return the place that PLACE has matched in a statement's masked copy."""
    database = unquoted(_original(select, match, "database"))
    policy = unquoted(_original(select, match, "policy"))
    measurement = _original(select, match, "measurement")
    if measurement.startswith(("/", ":")):  # a regular expression, or :MEASUREMENT
        return Place(database, policy, (), _pattern(measurement))
    return Place(database, policy, (unquoted(measurement),), "")


def unquoted(identifier):
    # type: (str) -> str
    """Return the text of a name or a string, as the server has printed it."""
    if identifier.startswith(('"', "'")):
        identifier = re.sub(r"\\(.)", lambda escape: escape.group(1).replace("n", "\n"), identifier[1:-1])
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
    if set(re.findall(r"[^ ()]+", remainder)) <= {"true", "AND", "OR"}:  # in 1.4, WHERE true selects nothing
        return u""
    return condition


def _zone_offset(moment):
    # type: (int) -> int
    """Return the seconds by which the local clock is ahead of UTC at a time."""
    return calendar.timegm(time.localtime(moment)) - moment


@contextlib.contextmanager
def _local_time(zone):
    # type: (str) -> t.Iterator[None]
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


def query_jobs(api, account):
    # type: (t.Any, Account) -> list[Job]
    """Return the continuous queries that the server executes. One that is not understood is listed as not checked."""
    rows = api.query(u"SHOW CONTINUOUS QUERIES")
    # A server on which they are turned off has no statistics for them. Before 1.0, it has none until one has run.
    if rows and not api.query(u"SHOW STATS FOR 'cq'"):
        if not IDLE_CQ_STATISTICS.applies_to(api.version):
            cause = "this version does not show whether they are enabled"
            account.not_checked("whether continuous queries have missed an interval", cause)
        return []
    jobs = []  # type: list[Job]
    for row in rows:
        name = query_name(row["name"], row["_name"])
        try:
            jobs.append(ContinuousQuery(api, name, row["_name"], row["query"]))
        except FleetError as error:
            account.not_checked("whether {0} has missed an interval".format(name), problem_of(error))
            # It can still feed the others.
            unknown = Job(name)
            into = INTO.search(_masked(row["query"]))
            if into:
                _sources, unknown.targets = _places(row["query"], into)
            jobs.append(unknown)
    return jobs
