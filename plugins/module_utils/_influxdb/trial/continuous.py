# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Runs the SELECT of each continuous query on the live server and on a trial server.

The INTO clause is removed, so nothing is written. The time range is closed, and a few of the query's intervals long. A query that
returns no rows there has shown only that it runs, which is reported as not checked.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

from ..._errors import name_list
from ..._host.job import monotonic
from ..._text import plural
from ..api.query import LIMIT, QueryFailed
from ..api.timestamps import BILLION
from ..server.settings import query_name
from . import statements
from .queries import LATENESS, Comparison, Query

try:
    from typing import Any, Dict, List, Tuple  # noqa: F401 (read by type comments)
except ImportError:  # Python 2.7 on the node has no typing
    pass

ID = "trial-continuous-queries"
MINUTE, DAY = 60 * BILLION, 86400 * BILLION
RANGES = ((3, DAY), (1000, 7 * DAY))
"""The number of intervals in a time range, and its greatest length. The second is for a query that finds no rows in the first."""
LIVE_SECONDS = 60
"""After this time, the live server gets no further query."""


class ContinuousQueries(object):
    """Reads the live server when it is created, which must be before the clone. Call check() when the trial server runs."""

    def __init__(self, live, now):
        # type: (Any, float) -> None
        self._live = live
        self._end = int(now - LATENESS) * BILLION
        self._comparisons = []  # type: List[Tuple[str, Comparison]]
        self._gaps = {}  # type: Dict[str, List[str]]
        try:
            rows = live.query(u"SHOW CONTINUOUS QUERIES")
        except QueryFailed as failure:
            rows = []
            self._leave_out("the continuous queries", failure.error)

        deadline = monotonic() + LIVE_SECONDS
        for row in rows:
            name = query_name(row["name"], row["_name"])
            select = statements.continuous_select(row["query"])
            if not select:
                self._leave_out(name, "the SELECT cannot be separated from its INTO clause")
            elif monotonic() > deadline:
                self._leave_out(name, "the other queries took more than {0} seconds".format(LIVE_SECONDS))
            else:
                self._comparisons.append((row["query"], self._read_live(Query(name, select, row["_name"]))))

    def _read_live(self, query):
        # type: (Query) -> Comparison
        interval = statements.interval_of(query.text) or MINUTE
        for intervals, longest in RANGES:
            start = self._end - min(intervals * interval, longest)
            if interval <= longest:  # as in a real run, the first interval is complete
                start -= start % interval
            comparison = Comparison(self._live, query._replace(text=statements.closed(query.text, self._end, start)))
            if comparison.before.facts["rows"] or comparison.before.facts["error"]:
                break
        return comparison

    def _leave_out(self, name, cause):
        # type: (str, str) -> None
        self._gaps.setdefault(cause, []).append(name)

    def check(self, trial, version, outcome):
        # type: (Any, str, Any) -> None
        problems = []
        passed = 0
        for stored, comparison in self._comparisons:
            name = comparison.query.name
            record = comparison.finish(trial)
            problem = self._parse_problem(trial, stored) or _problem(record, comparison.query)
            gap = _gap(record, comparison.query)
            if problem:
                problems.append("{0} {1}".format(name, problem))
            elif gap:
                self._leave_out(name, gap)
            else:
                passed += 1

        if passed:
            outcome.holds(plural(passed, "continuous query", "continuous queries"))
        if problems:
            remedy = "drop each of these and create it in a form that gives the same rows on both versions"
            outcome.differs(ID, "On {0}, {1}".format(version, name_list(problems, 5)), remedy)
        for cause, names in sorted(self._gaps.items()):
            outcome.not_checked("the results of {0} on {1}".format(name_list(names, 3), version), cause)

    def _parse_problem(self, trial, stored):
        # type: (Any, str) -> str
        """The server parses the whole text before each run. A name in the INTO clause may have become a keyword."""
        error = trial.parse_error(stored)
        if error and not self._live.parse_error(stored):
            return "does not parse: " + str(error)
        return ""


def _problem(record, query):
    # type: (Dict[str, Any], Query) -> str
    """Return how the trial server does worse than the live server, or ""."""
    error = record["trial"]["error"]
    if record["result"] == "fails" and not _is_timeout(error):
        return "fails: " + str(error)
    if record["result"] == "differs" and not statements.is_random(query.text):
        live, trial = (row or "nothing" for row in record["examples"])
        return "differs in {0}, such as {1} -> {2}".format(plural(record["different_rows"], "row"), live, trial)
    return ""


def _gap(record, query):
    # type: (Dict[str, Any], Query) -> str
    """Return why a query without a problem has not passed either, or ""."""
    if record["result"] == "invalid":
        return "the running server does not answer it either: " + str(record["live"]["error"])
    if record["result"] == "fails":
        return "the trial server did not finish it: " + str(record["trial"]["error"])
    if record["result"] == "changing" or statements.is_random(query.text):
        return "the rows change from one run to the next"
    if not record["live"]["rows"]:
        return "it runs, but there is no recent data to compare"
    return ""


def _is_timeout(error):
    # type: (str) -> bool
    """A limit on buckets is the server's own verdict. Other limits depend on the load of the node."""
    return bool(LIMIT.search(error)) and "max-select-buckets" not in error
