# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Makes the points on which the trial compares a task with its continuous query, besides the server's own data.

They have values on both sides of each comparison, series with and without each tag, several series for each group, equal
timestamps, an empty interval if the run has several, and points on both sides of the run's bounds. A condition may
still select none of them. That leaves only the server's data as evidence.

Some strings are empty, because the Flux of 2.7.12 loses those in a pivot and misplaces them in a sort (observed).
"""

from __future__ import annotations

import itertools
import math
import re
from collections.abc import Iterator

from .....module_utils._influxdb.api.timestamps import BILLION
from .parse import Comparison, Pattern, PlainQuery, comparisons
from .schema import NUMBERS, Schema, may_match, types_of

YEAR_2100 = 4102444800
"""No retention policy rejects the points there, and they share no shard with the server's data."""
CHAIN_STEP = 10 * 365 * 86400
"""Seconds between the points of a query and those of one that reads its output, whose types may differ."""
MOST_COMBINATIONS = 24
MERGED_TAG = "dbfleet_sample"
MISSING = None

Value = str | bool | int | float | None


def sample_time(query: PlainQuery, depth: int) -> int:
    """Return the time of the run that reads the points. depth: the number of queries before it in its chain."""
    return query.definition.last_execution(YEAR_2100 + depth % 15 * CHAIN_STEP)


def sample_points(query: PlainQuery, schema: Schema, moment: int) -> list[str]:
    """Return line protocol for the run at a time."""
    start, end = (bound * BILLION for bound in query.definition.executed_range(moment))
    interval = query.definition.interval * BILLION
    times = [start, start + interval // 3, start + interval // 2, start + interval - 1, start - 1, end]
    if end - start > 2 * interval:
        times.append(end - 1)

    compared = list(comparisons(query.condition))
    types = _field_types(query, schema, compared)
    choices: dict[str, list[Value]] = {tag: ["a", "b", MISSING] for tag in query.tags or () if tag not in types}
    for name in sorted({comparison.name for comparison in compared}):
        own = [comparison for comparison in compared if comparison.name == name]
        choices[name] = _choices(own, types.get(name, "string"))

    selector = query.measurements[0]
    measurement = selector if isinstance(selector, str) else schema.measurement or _examples(selector)[0]
    lines = []
    for number, chosen in enumerate(_combinations(choices)):
        tags = {name: value for name, value in chosen.items() if name not in types and value}
        tags[MERGED_TAG] = str(number)
        series = _escaped(measurement, ", ") + "".join(f",{_escaped(k)}={_escaped(str(v))}" for k, v in tags.items())
        for index, time in enumerate(times):
            if number and (number + index) % 2:
                continue
            values = {field: chosen.get(field, _varied(kind, number * 7 + index)) for field, kind in types.items()}
            fields = [f"{_escaped(k)}={_field_text(v, types[k])}" for k, v in values.items() if v is not MISSING]
            if fields:
                lines.append(f"{series} {','.join(fields)} {time}")
    return lines


def _field_types(query: PlainQuery, schema: Schema, compared: list[Comparison]) -> dict[str, str]:
    """Return the fields to write. A wildcard gets one of each stored type."""
    types = {}
    for call in query.calls:
        by_type = {min(schema.types[field]): field for field in schema.fields(call.field)}
        if not by_type:
            by_type = {"float": call.field if isinstance(call.field, str) else _examples(call.field)[0]}
        types.update({field: kind for kind, field in by_type.items()})
    for comparison in filter(schema.is_field, compared):
        types[comparison.name] = min(schema.types.get(comparison.name) or types_of(comparison.value))
    return types


def _choices(compared: list[Comparison], kind: str) -> list[Value]:
    """Return the values for one name, those first that are likely to meet its comparisons."""
    likely: list[Value] = []
    others: list[Value] = []
    for comparison in compared:
        value = comparison.value
        is_negative = comparison.operator in ("!=", "!~")
        equal: list[Value]
        unequal: list[Value]
        if isinstance(value, Pattern):
            equal, unequal = [*_examples(value)], ["other", ""]
        elif isinstance(value, bool):
            equal, unequal = [value], [not value]
        elif isinstance(value, str):
            equal, unequal = [value], ["other", ""]
        else:
            whole = math.floor(value)
            step = -1 if "<" in comparison.operator else 1
            equal, unequal = [value if kind == "float" else whole], [whole + step, whole - step]
            is_negative = comparison.operator != "="
        likely += unequal[:1] if is_negative else equal
        others += [*equal, *unequal]
    values = [value for value in likely + others if kind != "unsigned" or not str(value).startswith("-")]
    return [*dict.fromkeys(values), MISSING]


def _combinations(choices: dict[str, list[Value]]) -> Iterator[dict[str, Value]]:
    """Yield the first choices several times, then each change of one name, and then any others."""
    first = {name: choices[name][0] for name in sorted(choices)}
    single_changes = ({**first, name: value} for name in first for value in choices[name][1:])
    lists = [choices[name] for name in first]
    products = (dict(zip(first, values, strict=True)) for values in itertools.product(*lists))
    return itertools.islice(itertools.chain([first] * 3, single_changes, products), MOST_COMBINATIONS)


def _examples(pattern: Pattern) -> list[str]:
    """Return texts that are likely to match: what is left of each alternative without its operators."""
    text = re.sub(r"\(\?\w*:?|\\[bAz]", "", pattern.text)
    text = re.sub(r"\[\^?(.)[^]]*]", r"\1", text).replace("\\d", "1").replace("\\w", "a")
    candidates = []
    for alternative in text.split("|"):
        candidates.append(re.sub(r"\\(.)|\.[*?]|\{.*?}|[$^()*+?]", lambda match: match[1] or "", alternative))
    return [candidate for candidate in candidates if candidate and may_match(pattern, candidate)][:3] or ["sample"]


def _varied(kind: str, seed: int) -> Value:
    number = seed * 37 % 23
    if kind in NUMBERS:
        return number * 1.25 - 7 if kind == "float" else number
    if kind == "boolean":
        return number % 2 == 0
    return f"text {number}" if seed % 3 else ""


def _field_text(value: Value, kind: str) -> str:
    if kind == "string":
        return '"' + _escaped(str(value), '\\"') + '"'
    return str(value) + {"integer": "i", "unsigned": "u"}.get(kind, "")


def _escaped(text: str, special: str = ",= ") -> str:
    return "".join(f"\\{character}" if character in special else character for character in text)
