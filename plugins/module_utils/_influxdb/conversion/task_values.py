# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Reads the values that a translated task writes, and those that a continuous query has written, in one form."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import collections
import math

from ... import _annotations as t  # noqa: F401
from ..._errors import FleetError
from ..api.timestamps import BILLION, parse_time
from ..schedule.task_runs import POINT_COLUMNS

Value = collections.namedtuple("Value", ["key", "type", "content"])
"""key: the measurement, the sorted tags that are not empty, the field and the time in nanoseconds."""

TYPES = {"double": "float", "long": "integer", "unsignedLong": "unsigned", "boolean": "boolean", "string": "string"}
"""InfluxQL's name of each type of Flux."""


def of_flux(api, organization, script, moment):
    # type: (t.Any, str, str, int) -> t.Iterator[Value]
    """Run a script as a task does at a time in seconds, and yield its rows as to() stores them."""
    times = {}  # type: dict[str, int]
    for row, types in api.typed_flux_rows(organization, script, moment * BILLION):
        if not set(row).issuperset(POINT_COLUMNS) or types.get("_value") not in TYPES:
            raise FleetError("its result lacks a column of a point")
        kind = TYPES[types["_value"]]
        if kind != "string" and not row["_value"]:
            continue
        content = _content(kind, row["_value"])
        if kind == "float" and (math.isnan(content) or math.isinf(content)):
            continue
        if row["_time"] not in times:
            times[row["_time"]] = parse_time(row["_time"])
        names = [name for name in sorted(row) if types[name] == "string" and name not in POINT_COLUMNS]
        tags = tuple((name, row[name]) for name in names if row[name])
        measurement, field = (_content("string", row[name]) for name in ("_measurement", "_field"))
        yield Value((measurement, tags, field, times[row["_time"]]), kind, content)


def of_database(api, database):
    # type: (t.Any, str) -> t.Iterator[Value]
    """Yield all values in a database of a clone of 1.x. JSON alone does not show whether a number is a float."""
    types = collections.defaultdict(dict)  # type: dict[str, dict[str, str]]
    for row in api.stream(u"SHOW FIELD KEYS", database):
        types[row["_name"]][row["fieldKey"]] = row["fieldType"]
    for series in api.series(u"SELECT *::field FROM /.*/ GROUP BY *", database):
        tags = tuple(sorted((name, text) for name, text in (series.get("tags") or {}).items() if text))
        for values in series["values"]:
            for field, content in zip(series["columns"][1:], values[1:]):
                if content is not None:
                    kind = types[series["name"]].get(field, "unknown")
                    yield Value((series["name"], tags, field, values[0]), kind, _content(kind, content))


def _content(kind, value):
    # type: (str, t.Any) -> t.Any
    """Return a value of JSON or a cell of CSV in the type of its field."""
    if kind == "float":
        return float(value)
    if kind in ("integer", "unsigned"):
        return int(value)
    if kind == "boolean":
        return value in (True, "true")
    if kind == "string":  # the CSV changes line ends, and its reader drops NUL
        return value.replace(u"\r", u"").replace(u"\0", u"")
    return value
