# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Runs users' queries with the running version and with the new one, and compares their rows.

The live server gets none of them: nothing bounds their cost, and some versions crash if such a query is cut off (see
api/live.py). Each version answers on its own clone of one snapshot, so clients cannot cause a difference. Only one of
the two servers runs at a time.

Rows count as different only if the running version returns the same ones twice. A query that needs more time or memory
than the trial has is unfinished, which says nothing against either version.

Not seen: the order of rows, the last digits of floats, and all rows after the first MAX_ROWS.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import collections
import contextlib
import itertools
import json
import math
import re
from numbers import Number

from ansible.module_utils.common.text.converters import to_native, to_text

from ... import _annotations as t  # noqa: F401
from ..._errors import FleetError, problem_of
from ..._host.job import monotonic
from ..api.query import TimedOut
from ..api.timestamps import BILLION
from ..schedule.tasks import TaskServer
from .flux_guard import require_read_only
from .spool import Spool
from .statements import closed, entry_label, is_flux

LATENESS = 15
"""Seconds before the trial at which the time range ends, because clients buffer their points."""
MAX_ROWS = 100000
SHOWN = 200
"""So many characters of a row or a query appear in a message."""
CONTROL = re.compile(u"[\0-\x1f\x7f-\x9f]")
TOLERANCE = 1e-10
NEARLY_ZERO = 1e-12
"""The relative and the absolute amount by which two floats may differ."""

# The results of a comparison
SAME = "same"
DIFFERS = "differs"
FAILS = "fails"  # only the new version rejects the query
INVALID = "invalid"  # the running version rejects it
CHANGING = "changing"  # its rows differ in each run
UNFINISHED = "unfinished"  # a version has given no answer
NOT_RUN = {"rows": None, "seconds": None, "error": ""}

Row = collections.namedtuple("Row", ["exact", "numbers", "rounded", "shown"])
"""exact: a hash of all but its numbers. rounded: a hash of all of it, with floats to ten digits.

shown: the beginning of its text.
"""
Query = collections.namedtuple("Query", ["name", "text", "database", "seconds"])
"""seconds: how long it may take."""
FluxQuery = collections.namedtuple("FluxQuery", ["name", "text", "organization", "now", "seconds"])
"""organization: its name, or "" for that of the token. now: the time of now(), in nanoseconds."""


class Reading(object):
    """One run of a query. Its rows have no order, because that of equal timestamps is not defined.

    error: why there are no rows, or "". is_unfinished: that is no verdict of the server on the query.
    """

    def __init__(self, rows=(), seconds=0.0, error="", is_unfinished=False):
        # type: (t.Iterable[Row], float, str, bool) -> None
        self.rows = sorted(rows)
        self.error = error
        self.is_unfinished = is_unfinished
        self.facts = {"rows": len(self.rows), "seconds": round(seconds, 3), "error": error}
        self.digest = hash((error, tuple(row.rounded for row in self.rows)))


def read(api, query):
    # type: (t.Any, Query) -> Reading
    """Run a query on a clone. Raises FleetError."""
    begun = monotonic()
    return _reading(_rows(api.series(query.text, query.database)), query, begun)


def read_flux(server, query):
    # type: (TaskServer, FluxQuery) -> Reading
    """Run a query on a clone of 2.x, if that version's own parser shows that it only reads. Raises FleetError."""
    require_read_only(server.syntax_tree(query.text))
    organization = server.own_organization()
    if query.organization:
        ids = [key for key, each in server.organizations().items() if query.organization in each.names]
        if not ids:
            raise FleetError("there is no organization " + query.organization)
        organization = ids[0]
    begun = monotonic()
    rows = server.typed_flux_rows(organization, query.text, query.now)
    return _reading((_flux_row(row, types) for row, types in rows), query, begun)


def _flux_row(row, types):
    # type: (dict[str, str], dict[str, str]) -> Row
    """Return the comparable form of a row. The numbers of the tables are left out, because their order is not defined."""
    cells = {}  # type: dict[str, t.Any]
    for name, text in row.items():
        is_float = text and types.get(name) == "double"
        if is_float and not math.isnan(float(text)) and not math.isinf(float(text)):
            cells[name] = float(text)
        elif text:
            cells[name] = text
    series = u" ".join(
        cells.pop(name) for name in ("_measurement", "_field") if types.get(name) == "string" and row[name]
    )
    # The bounds are compared too, but would fill a message.
    bounds = tuple(cells.pop(name, None) for name in ("_start", "_stop"))
    return _row(series, (frozenset(types.items()), bounds), cells)


def _reading(all_rows, query, begun):
    # type: (t.Iterable[Row], t.Any, float) -> Reading
    rows = []
    for row in itertools.islice(all_rows, MAX_ROWS):
        rows.append(row)
        if monotonic() - begun > query.seconds:
            raise TimedOut(query.seconds)
    return Reading(rows, monotonic() - begun)


def _rows(tables):
    # type: (t.Iterable[dict[str, t.Any]]) -> t.Iterator[Row]
    """Yield the comparable form of each row of a response."""
    for table in tables:
        tags = table.get("tags") or {}
        tag_texts = sorted(u"{0}={1}".format(name, value) for name, value in tags.items() if value)
        series = u",".join([table.get("name") or u""] + tag_texts)
        column_names = frozenset(table["columns"])
        for values in table["values"]:
            # A query over all measurements has the columns of all, so most cells of a row are empty.
            cells = {name: value for name, value in zip(table["columns"], values) if value is not None}
            yield _row(series, column_names, cells)


def _row(series, column_names, cells):
    # type: (str, t.Any, dict[str, t.Any]) -> Row
    exact = []
    numbers = []
    columns = []
    for name, value in sorted(cells.items()):
        is_number = isinstance(value, Number) and not isinstance(value, bool) and name != "time"
        if is_number:
            numbers.append(value)
            exact.append((name, u"a number"))
        else:
            exact.append((name, json.dumps(value)))
        columns.append(u"{0}={1}".format(name, _rounded_text(value)))
    text = u"{0} {1}".format(series, u",".join(columns))
    return Row(
        exact=hash((series, column_names, tuple(exact))),
        numbers=tuple(numbers),
        rounded=hash((column_names, text)),
        shown=CONTROL.sub(u"?", text[:SHOWN]),
    )


def _rounded_text(value):
    # type: (t.Any) -> str
    return "{0:.10g}".format(value) if isinstance(value, float) else json.dumps(value)


def is_close(left, right):
    # type: (t.Any, t.Any) -> bool
    """Return whether two numbers are equal, but for the last digits of a float.

    These depend on the order in which the server adds.
    """
    if not isinstance(left, float) and not isinstance(right, float):
        return bool(left == right)
    return bool(abs(left - right) <= TOLERANCE * max(abs(left), abs(right)) + NEARLY_ZERO)


def unmatched(left, right):
    # type: (list[Row], list[Row]) -> tuple[list[Row], list[Row]]
    """Return the rows of two sorted lists that have no counterpart in the other."""
    only_left = []
    only_right = []
    lefts = collections.deque(left)
    rights = collections.deque(right)
    while lefts and rights:
        # Rows with the same "exact" have their numbers in the same columns.
        if lefts[0].exact == rights[0].exact and all(map(is_close, lefts[0].numbers, rights[0].numbers)):
            lefts.popleft()
            rights.popleft()
        elif lefts[0] < rights[0]:
            only_left.append(lefts.popleft())
        else:
            only_right.append(rights.popleft())
    return only_left + list(lefts), only_right + list(rights)


def of_operator(entries, now, seconds):
    # type: (list[dict[str, t.Any]], float, float) -> list[t.Any]
    """Return the queries for the module's option, with time ranges that end shortly before now."""
    end = int(now - LATENESS) * BILLION
    queries = []  # type: list[t.Any]
    for entry in entries:
        name = entry.get("name")
        if not name:
            one_line = u" ".join(to_text(entry["query"]).split())
            name = one_line[:SHOWN]
        if is_flux(entry):
            organization = to_native(entry.get("org") or "")
            queries.append(FluxQuery(to_native(name), to_text(entry["query"]), organization, end, seconds))
        else:
            queries.append(Query(to_native(name), closed(entry["query"], end), to_text(entry["database"]), seconds))
    return queries


def require_reading_flux(params):
    # type: (dict[str, t.Any]) -> None
    """Raise FleetError if the live server's parser shows that a Flux query of the operator could write or send."""
    problems = []
    for number, entry in enumerate(params["queries"], 1):
        if not is_flux(entry):
            continue
        server = TaskServer(params)
        try:
            require_read_only(server.syntax_tree(to_text(entry["query"])))
        except FleetError as error:
            if error.facts.get("reason") == "unreachable":
                raise
            is_refused = error.facts.get("reason") == "query"
            problem = problem_of(error) if is_refused else "is not valid Flux: " + problem_of(error)
            problems.append("{0} {1}".format(entry_label(number, entry), problem))
    if problems:
        raise FleetError(". ".join(problems), reason="query")


class Comparison(object):
    """The comparison of one query, which begins with the running version's reading. compare() does the rest.

    record: an item of the result queries of influxdb_trial. It has a "result" as soon as that is known.
    """

    def __init__(self, query, reading):
        # type: (Query, Reading) -> None
        self.query = query
        self.record = {"name": query.name, "live": reading.facts, "trial": NOT_RUN}  # type: dict[str, t.Any]
        self._digest = reading.digest
        if reading.is_unfinished:
            self.record["result"] = UNFINISHED

    def is_open(self):
        # type: () -> bool
        return "result" not in self.record

    def add_new(self, reading):
        # type: (Reading) -> None
        """Take the new version's reading. The comparison stays open if the rows seem to differ."""
        self.record["trial"] = reading.facts
        if self.record["live"]["error"]:
            self.record["result"] = INVALID
        elif reading.is_unfinished:
            self.record["result"] = UNFINISHED
        elif reading.error:
            self.record["result"] = FAILS
        elif reading.digest == self._digest:
            self.record["result"] = SAME

    def confirm(self, again, new_rows):
        # type: (Reading, list[Row]) -> None
        """Decide with a second reading of the running version."""
        only_running, only_new = unmatched(again.rows, new_rows)
        if again.error:
            self.record.update(result=UNFINISHED, live=again.facts)
        elif not only_running and not only_new:
            self.record["result"] = SAME
        elif again.digest != self._digest:
            self.record["result"] = CHANGING
        else:
            self.record["result"] = DIFFERS
            self.record["different_rows"] = max(len(only_running), len(only_new))
            self.record["examples"] = [_example(only_running), _example(only_new)]


def compare(comparisons, running, new, directory, on_result):
    # type: (list[Comparison], t.Any, t.Any, str, t.Callable[[], None]) -> None
    """Give each comparison its result, and call on_result after each.

    running, new: a closed QueryServer each. directory: for temporary files.
    """
    with contextlib.closing(new):
        differing_rows = Spool(directory, _read_new(comparisons, new, on_result))
    with contextlib.closing(running):
        for number, new_rows in differing_rows:
            comparison = comparisons[number]
            comparison.confirm(running.read(comparison.query), new_rows)
            on_result()


def _read_new(comparisons, new, on_result):
    # type: (list[Comparison], t.Any, t.Callable[[], None]) -> t.Iterator[tuple[int, list[Row]]]
    """Run the queries with the new version, and yield the number and the rows of each that seems to differ."""
    for number, comparison in enumerate(comparisons):
        if not comparison.is_open():
            continue
        reading = new.read(comparison.query)
        comparison.add_new(reading)
        if comparison.is_open():
            yield number, reading.rows
        else:
            on_result()


def give_up(pending, cause, outcome):
    # type: (t.Mapping[str, t.Any], str, t.Any) -> None
    """Add to an Outcome that queries could not run. Those that the operator has asked for then block the change.

    pending: of_operator says whether there are such, and continuous is the question that the others leave open.
    """
    cause = cause.rstrip(".")
    if pending.get("of_operator"):
        outcome.unknown("trial-queries", "the results of influxdb_trial_queries", cause, "fix the cause")
    if pending.get("continuous"):
        outcome.not_checked(pending["continuous"], cause)


def why_unfinished(record):
    # type: (t.Mapping[str, t.Any]) -> str
    """Return the cause of the result UNFINISHED."""
    if record["live"]["error"]:
        return "no result from the running version on a clone: {0}".format(record["live"]["error"])
    template = "no result on a clone, where the running version takes {0:.1f} s: {1}"
    return template.format(record["live"]["seconds"], record["trial"]["error"])


def _example(rows):
    # type: (list[Row]) -> str
    """Return the text of the row that is first in the alphabet, or ""."""
    if not rows:
        return ""
    return str(to_native(min(row.shown for row in rows)))
