# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Runs a query on the live server and on a trial server, and compares their rows.

The live server is read before the clone. If the trial server returns something else, the live server is read again:
clients may have changed the data, so rows count as different only if both of its readings agree. An error of the trial
server counts unless the live server had one before, or no longer finds the database or policy.

Not seen: the order of rows, the last digits of floats, and all rows after the first MAX_ROWS.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import collections
import itertools
import json
import re
from numbers import Number

from ansible.module_utils.common.text.converters import to_native, to_text

from ..._errors import FleetError, problem_of
from ..._host.job import monotonic
from ..api.timestamps import BILLION
from .statements import closed

try:
    from typing import Any, Dict, List, Tuple  # noqa: F401 (read by type comments)
except ImportError:  # Python 2.7 on the node has no typing
    pass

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
FAILS = "fails"  # only the trial server rejects the query
INVALID = "invalid"  # the live server rejects it
CHANGING = "changing"  # clients change what it reads

Row = collections.namedtuple("Row", ["exact", "numbers", "rounded", "shown"])
"""exact: a hash of all but its numbers. rounded: a hash of all of it, with floats to ten digits.

shown: the beginning of its text.
"""
Query = collections.namedtuple("Query", ["name", "text", "database"])
Summary = collections.namedtuple("Summary", ["facts", "digest"])
"""What is kept of a Reading while the clone is made."""


class Reading(object):
    """One run of a query. Its rows have no order, because that of equal timestamps is not defined.

    error: why the server rejected the query, or "". An unreachable server raises FleetError instead.
    """

    def __init__(self, api, query):
        # type: (Any, Query) -> None
        self.rows = []  # type: List[Row]
        self.error = ""
        begun = monotonic()
        try:
            for row in itertools.islice(api.stream(query.text, query.database), MAX_ROWS):
                self.rows.append(_row(row))
        except FleetError as error:
            if error.facts.get("reason") == "unreachable":
                raise
            self.error = getattr(error, "error", None) or problem_of(error)
        self.rows.sort()
        self.facts = {"rows": len(self.rows), "seconds": round(monotonic() - begun, 3), "error": self.error}
        self.digest = hash((self.error, tuple(row.rounded for row in self.rows)))


def _row(row):
    # type: (Dict[str, Any]) -> Row
    """Return the comparable form of a row of a response, which loses its _name and _tags."""
    measurement = row.pop("_name") or u""
    tags = row.pop("_tags") or {}
    tag_texts = sorted(u"{0}={1}".format(name, value) for name, value in tags.items() if value)
    series = u",".join([measurement] + tag_texts)
    exact = []
    numbers = []
    columns = []
    for name, value in sorted(row.items()):
        is_number = isinstance(value, Number) and not isinstance(value, bool) and name != "time"
        if is_number:
            numbers.append(value)
            exact.append((name, u"a number"))
        else:
            exact.append((name, json.dumps(value)))
        columns.append(u"{0}={1}".format(name, _rounded_text(value)))
    text = u"{0} {1}".format(series, u",".join(columns))
    shown = CONTROL.sub(u"?", text[:SHOWN])
    return Row(exact=hash((series, tuple(exact))), numbers=tuple(numbers), rounded=hash(text), shown=shown)


def _rounded_text(value):
    # type: (Any) -> str
    return "{0:.10g}".format(value) if isinstance(value, float) else json.dumps(value)


def _is_close(left, right):
    # type: (Any, Any) -> bool
    """Return whether two numbers are equal, but for the last digits of a float.

    These depend on the order in which the server adds.
    """
    if not isinstance(left, float) and not isinstance(right, float):
        return bool(left == right)
    return bool(abs(left - right) <= TOLERANCE * max(abs(left), abs(right)) + NEARLY_ZERO)


def unmatched(left, right):
    # type: (List[Row], List[Row]) -> Tuple[List[Row], List[Row]]
    """Return the rows of two sorted lists that have no counterpart in the other."""
    only_left = []
    only_right = []
    lefts = collections.deque(left)
    rights = collections.deque(right)
    while lefts and rights:
        # Rows with the same "exact" have their numbers in the same columns.
        if lefts[0].exact == rights[0].exact and all(map(_is_close, lefts[0].numbers, rights[0].numbers)):
            lefts.popleft()
            rights.popleft()
        elif lefts[0] < rights[0]:
            only_left.append(lefts.popleft())
        else:
            only_right.append(rights.popleft())
    return only_left + list(lefts), only_right + list(rights)


def of_operator(entries, now):
    # type: (List[Dict[str, Any]], float) -> List[Query]
    """Return the queries for the module's option, with time ranges that end shortly before now."""
    end = int(now - LATENESS) * BILLION
    queries = []
    for entry in entries:
        name = entry.get("name")
        if not name:
            one_line = u" ".join(to_text(entry["query"]).split())
            name = one_line[:SHOWN]
        queries.append(Query(to_native(name), closed(entry["query"], end), to_text(entry["database"])))
    return queries


class Comparison(object):
    """Runs a query on the live server when it is created, which must be before the clone.

    Call finish() when the trial server runs.
    """

    def __init__(self, live, query):
        # type: (Any, Query) -> None
        self.query = query
        self._live = live
        reading = Reading(live, query)
        self.before = Summary(reading.facts, reading.digest)

    def finish(self, trial):
        # type: (Any) -> Dict[str, Any]
        """Return an item of the result queries of influxdb_trial."""
        in_trial = Reading(trial, self.query)
        record = {"name": self.query.name, "live": self.before.facts, "trial": in_trial.facts}
        if self.before.facts["error"]:
            return dict(record, result=INVALID)
        if in_trial.digest == self.before.digest:
            return dict(record, result=SAME)

        # The trial server does worse only if the live server returns the same before and after the clone.
        after = Reading(self._live, self.query)
        if in_trial.error:
            is_dropped = "not found" in after.error  # a client has removed the database or policy
            return dict(record, result=CHANGING if is_dropped else FAILS)
        only_live, only_trial = unmatched(after.rows, in_trial.rows)
        if not after.error and not only_live and not only_trial:
            return dict(record, result=SAME)
        if after.digest != self.before.digest:
            return dict(record, result=CHANGING)
        different_rows = max(len(only_live), len(only_trial))
        examples = [_example(only_live), _example(only_trial)]
        return dict(record, result=DIFFERS, different_rows=different_rows, examples=examples)


def _example(rows):
    # type: (List[Row]) -> str
    """Return the text of the row that is first in the alphabet, or ""."""
    if not rows:
        return ""
    return str(to_native(min(row.shown for row in rows)))
