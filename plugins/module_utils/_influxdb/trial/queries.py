# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Runs the operator's queries on the live server and on a trial server, and compares their rows."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import collections
import itertools
import json
import re

from ansible.module_utils.common.text.converters import to_native, to_text

from ..._errors import FleetError, problem_of
from ..._host.job import monotonic
from ..api.timestamps import BILLION
from .statements import closed

try:
    from typing import Any, Dict, List  # noqa: F401 (read by type comments)
except ImportError:  # Python 2.7 on the node has no typing
    pass

LATENESS = 15
"""Seconds before the trial at which the time range ends, because clients buffer their points."""
MAX_ROWS, SHOWN = 100000, 200
CONTROL = re.compile(u"[\0-\x1f\x7f-\x9f]")


class Reading(object):
    """One run of a query. Its rows have no order, because that of equal timestamps is not defined."""

    def __init__(self, api, text, database):
        # type: (Any, str, str) -> None
        self.rows = collections.Counter()  # type: collections.Counter[Any]
        self.error, begun = "", monotonic()
        try:
            self.rows.update(_row(one) for one in itertools.islice(api.stream(text, database), MAX_ROWS))
        except FleetError as error:
            if error.facts.get("reason") == "unreachable":
                raise
            self.error = getattr(error, "error", None) or problem_of(error)
        self.facts = {"rows": sum(self.rows.values()), "seconds": round(monotonic() - begun, 3), "error": self.error}
        self.digest = hash((self.error, frozenset(self.rows.items())))


def _row(row):
    # type: (Dict[str, Any]) -> Any
    """The last digits of a float depend on the order in which the server adds."""
    series = u",".join([row.pop("_name") or u""] + sorted(u"=".join(pair) for pair in (row.pop("_tags") or {}).items() if pair[1]))
    text = u"{0} {1}".format(series, u",".join(u"{0}={1}".format(name, _value(row[name])) for name in sorted(row)))
    return CONTROL.sub(u"?", text[:SHOWN]), hash(text)


def _value(value):
    # type: (Any) -> str
    return "{0:.10g}".format(value) if isinstance(value, float) else json.dumps(value)


class Queries(object):
    """Call read_live() before the clone, and compare() when the trial server runs."""

    def __init__(self, queries, now):
        # type: (List[Dict[str, Any]], float) -> None
        self._names = [to_native(one.get("name") or u" ".join(to_text(one["query"]).split())[:SHOWN]) for one in queries]
        self._queries = [(closed(one["query"], int(now - LATENESS) * BILLION), to_text(one["database"])) for one in queries]
        self._before = []  # type: List[Any]

    def read_live(self, live):
        # type: (Any) -> None
        self._before = [(one.facts, one.digest) for one in (Reading(live, *query) for query in self._queries)]

    def compare(self, live, trial):
        # type: (Any, Any) -> List[Dict[str, Any]]
        """Return the result queries of influxdb_trial."""
        found = []
        for name, query, (facts, digest) in zip(self._names, self._queries, self._before):
            tried = Reading(trial, *query)
            record = {"name": name, "live": facts, "trial": tried.facts, "result": "same"}
            if facts["error"] or tried.error:
                record["result"] = "invalid" if facts["error"] else "fails"
            elif tried.digest != digest:
                record.update(_difference(Reading(live, *query), tried, digest))
            found.append(record)
        return found


def _difference(after, tried, digest_before):
    # type: (Reading, Reading, int) -> Dict[str, Any]
    """Rows differ only if the live server returns the same before and after the clone."""
    if after.digest != digest_before:
        return {"result": "same" if after.digest == tried.digest else "changing"}
    sides = after.rows - tried.rows, tried.rows - after.rows
    examples = [to_native(min(side)[0]) if side else "" for side in sides]
    return {"result": "differs", "different_rows": max(sum(side.values()) for side in sides), "examples": examples}
