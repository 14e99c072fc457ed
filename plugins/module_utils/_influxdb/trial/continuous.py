# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Runs the SELECT of each continuous query with both versions, on clones (see queries.py).

The INTO clause is removed, so nothing is written. The time range is the last complete interval, if that has rows.
It is a finding if only the new version cannot parse the stored text or rejects the SELECT, or if it has other rows.

A query passes only with equal rows. It is reported as not checked if it has no rows, and so has shown only that it
runs; if its rows change between runs; if the running version rejects it; or if it does not finish.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

from ... import _annotations as t  # noqa: F401
from ..._errors import name_list
from ..._host.job import monotonic
from ..._text import plural
from ..api.query import QueryFailed
from ..api.timestamps import BILLION
from ..server.settings import query_name
from . import statements, wide_queries
from .queries import CHANGING, DIFFERS, FAILS, INVALID, LATENESS, UNFINISHED, Comparison, Query, why_unfinished

ID = "trial-continuous-queries"
MINUTE = 60 * BILLION
DAY = 86400 * BILLION
RANGES = ((3, DAY), (1000, 7 * DAY))
"""The number of intervals in a time range, and its greatest length. Each is used if the shorter ones have no rows."""
BUDGET = 3
"""No further query starts when they have together taken so many times the limit of one."""


class ContinuousQueries(object):
    """Lists the live server's queries. Call parse(), begin() and queries.compare(), in this order.

    seconds: how long one may take. selects: the queries to run. earliest: the first time that any of them can read.
    """

    def __init__(self, live, now, seconds):
        # type: (t.Any, float, float) -> None
        self._live = live
        self._end = int(now - LATENESS) * BILLION
        self._seconds_left = BUDGET * seconds
        self._stored = {}  # type: dict[str, str]  # the text by name
        self._problems = []  # type: list[str]
        # The names of the queries that are not checked, by cause
        self._gaps = {}  # type: dict[str, list[str]]
        self.selects = []  # type: list[Query]
        # A range begins up to one interval early.
        self.earliest = self._end - 2 * max(longest for _intervals, longest in RANGES)
        try:
            rows = live.query(u"SHOW CONTINUOUS QUERIES")
        except QueryFailed as failure:
            rows = []
            self._leave_out("the continuous queries", failure.error)

        for row in rows:
            name = query_name(row["name"], row["_name"])
            select = statements.continuous_select(row["query"])
            if select:
                self._stored[name] = row["query"]
                self.selects.append(Query(name, select, row["_name"], seconds))
            else:
                self._leave_out(name, "the SELECT cannot be separated from its INTO clause")

    def parse(self, trial):
        # type: (t.Any) -> None
        """Note the queries whose stored text only the trial server cannot parse. These are not run."""
        # The server parses the whole text before each run. A name in the INTO clause may have become a keyword.
        for query in list(self.selects):
            stored = self._stored[query.name]
            error = trial.parse_error(stored)
            if error and not self._live.parse_error(stored):
                self._problems.append("{0} does not parse: {1}".format(query.name, error))
                self.selects.remove(query)

    def question(self, finished, version):
        # type: (list[Comparison], str) -> str
        """Return what stays unknown if no further comparison finishes, or ""."""
        settled = {comparison.query.name for comparison in finished}.union(*self._gaps.values())
        names = [query.name for query in self.selects if query.name not in settled]
        return _question(names, version) if names else ""

    def begin(self, running):
        # type: (t.Any) -> list[Comparison]
        """Run the queries on the QueryServer of the running version."""
        comparisons = []
        for query in self.selects:
            if self._seconds_left > 0:
                comparisons.append(self._begin_one(running, query))
            else:
                self._leave_out(
                    query.name, "the other queries took more than {0} seconds".format(BUDGET * query.seconds)
                )
        return comparisons

    def _begin_one(self, running, query):
        # type: (t.Any, Query) -> Comparison
        """Begin the comparison for the first range that gives rows or an error, or else for the last."""
        running.open()  # its start does not count
        begun = monotonic()
        parts = wide_queries.parts(running, query, self._stored[query.name])
        self._seconds_left -= monotonic() - begun
        for start, end in self._ranges(statements.interval_of(query.text) or MINUTE):
            text = u"; ".join(statements.closed(part, end, start) for part in parts)
            in_range = query._replace(text=text)
            reading = running.read(in_range)
            self._seconds_left -= reading.facts["seconds"]
            if reading.rows or reading.error:
                break
        return Comparison(in_range, reading)

    def _ranges(self, interval):
        # type: (int) -> t.Iterator[tuple[int, int]]
        """Yield the start and the end of ever longer time ranges."""
        if interval <= DAY:  # this one costs as much as a run, which the node is known to afford
            last_end = self._end - self._end % interval
            yield last_end - interval, last_end
        for intervals, longest in RANGES:
            start = self._end - min(intervals * interval, longest)
            if interval <= longest:  # as in a real run, the first interval is complete
                start -= start % interval
            yield start, self._end

    def _leave_out(self, name, cause):
        # type: (str, str) -> None
        self._gaps.setdefault(cause, []).append(name)

    def report(self, comparisons, version, outcome):
        # type: (list[Comparison], str, t.Any) -> None
        """Add the results to an Outcome. Without comparisons, these are what is known before any query runs."""
        problems = list(self._problems)
        gaps = {cause: list(names) for cause, names in self._gaps.items()}
        passed = 0
        for comparison in comparisons:
            name = comparison.query.name
            problem = _problem(comparison.record, comparison.query)
            gap = _gap(comparison.record, comparison.query)
            if problem:
                problems.append("{0} {1}".format(name, problem))
            elif gap:
                gaps.setdefault(gap, []).append(name)
            else:
                passed += 1

        if passed:
            outcome.holds(plural(passed, "continuous query", "continuous queries"))
        if problems:
            remedy = "drop each of these and create it in a form that gives the same rows on both versions"
            outcome.differs(ID, "On {0}, {1}".format(version, name_list(problems, 5)), remedy)
        for cause, names in sorted(gaps.items()):
            outcome.not_checked(_question(names, version), cause)


def _question(names, version):
    # type: (list[str], str) -> str
    return "the results of {0} on {1}".format(_listing(names), version)


def _listing(names):
    # type: (list[str]) -> str
    """Return the names of some queries, with the words "continuous query" only once."""
    if len(names) == 1:
        return names[0]
    short_names = [name.replace("continuous query ", "", 1) for name in names]
    return "{0} continuous queries ({1})".format(len(names), name_list(short_names, 3))


def _problem(record, query):
    # type: (dict[str, t.Any], Query) -> str
    """Return how the new version does worse than the running one, or ""."""
    if record["result"] == FAILS:
        return "fails: " + str(record["trial"]["error"])
    if record["result"] == DIFFERS and not statements.is_random(query.text):
        live_row, trial_row = record["examples"]
        rows = plural(record["different_rows"], "row")
        return "differs in {0}, such as {1} -> {2}".format(rows, live_row or "nothing", trial_row or "nothing")
    return ""


def _gap(record, query):
    # type: (dict[str, t.Any], Query) -> str
    """Return why a query without a problem has not passed either, or ""."""
    if record["result"] == INVALID:
        return "the running version does not answer it either: " + str(record["live"]["error"])
    if record["result"] == UNFINISHED:
        return why_unfinished(record)
    if record["result"] == CHANGING or statements.is_random(query.text):
        return "the rows change from one run to the next"
    if not record["live"]["rows"]:
        return "there is no error, but no recent source data to compare"
    return ""
