# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Writes the Flux script of a plain continuous query: one pipeline for each of its functions.

Every name and constant of the query becomes a literal, and never code. Where the languages differ, the script does what
InfluxQL does:

    an interval is stamped with its start, also for a selector, and an empty one gets no value
    series are merged unless the query groups by their tags, and a missing tag equals ""
    of merged points with the same time, first() and last() take the greater value
    a wildcard leaves out the types that its function does not take

The usual script has the form that schedule/pipelines.py admits, so that later restarts backfill its runs.
"""

from __future__ import annotations

import re
from collections.abc import Callable, Iterable, Iterator

from .....module_utils._errors import FleetError
from .....module_utils._influxdb.schedule.replacements import RANGE
from .....module_utils._influxdb.v2 import flux
from .parse import Call, Comparison, Condition, Junction, Pattern, PlainQuery, comparisons
from .schema import Schema
from .timing import Timing

KEEP_ROWS = ("first", "last", "max", "median", "min", "percentile")
"""Their steps pass whole rows on. After group(), those would have the other tags, and nulls that 2.7.12 mishandles."""
ANY_TYPE = ("count", "first", "last")
PACKAGES = ("experimental", "math", "regexp", "strings", "types")
SIMPLE_PATTERN = re.compile(r"(?:[\w ^$|()\[\].*+?:-]|\\[.dsw])+", re.ASCII)
"""What Flux's own parser, which is not Go's, is known to take as a literal."""
IDENTIFIER = re.compile(r"_measurement|_field|_value")
IS_BOOLEAN = 'types.isType(v: r._value, type: "bool")'


def literal(text: str) -> str:
    """Quote a string on one line."""
    return flux.literal(text).replace("\n", "\\n").replace("\r", "\\r")


class Script:
    """Raises FleetError with the reason if Flux cannot do the same.

    source, target: the names of the buckets. wait: the seconds by which each run is later than the query's.
    """

    def __init__(self, query: PlainQuery, schema: Schema, source: str, target: str, wait: int) -> None:
        self._query = query
        self._schema = schema
        self._source = source
        self._target = target
        self._timing = Timing(query.definition, wait)
        self._renames: tuple[str, ...] = query.definition.target.measurements
        if self._renames and (len(query.measurements) > 1 or isinstance(query.measurements[0], Pattern)):
            raise FleetError("it writes several measurements into one")
        self._fill = self._fill_value()

    def task(self, name: str) -> str:
        """Return the script."""
        pipelines = [steps for call in self._query.calls for steps in self._pipelines(call)]
        if len(pipelines) > 1:
            pipelines = [[*steps, f'yield(name: "{number}")'] for number, steps in enumerate(pipelines, 1)]
        options = f"name: {literal(name)}, {self._timing.option}"
        paragraphs = ["option task = {" + options + "}", "\n".join(self._timing.definitions)]
        return _with_imports([*paragraphs, *map(_piped, pipelines)])

    def stored(self) -> str:
        """Return a query for the measurements and fields that the task writes, with RANGE for its time range."""
        fields = []
        for call in self._query.calls:
            if isinstance(call.field, Pattern):
                fields.append(f"strings.hasPrefix(v: r._field, prefix: {literal(call.output)})")
            else:
                fields.append(_selects("_field", call.output))
        measurements = _selects_any("_measurement", self._renames or self._query.measurements)
        steps = [f"from(bucket: {literal(self._target)})", RANGE, _filter(measurements), _filter(" or ".join(fields))]
        return _with_imports([_piped(steps)])

    def _fill_value(self) -> str:
        """Return the literal for the empty intervals of a series that has points in a run, or ""."""
        query = self._query
        [call, *other_calls] = query.calls
        has_one_field = not other_calls and isinstance(call.field, str)
        if not query.fill or (has_one_field and self._timing.has_one_interval):
            return ""
        if has_one_field and call.function == "mean" and re.fullmatch(r"-?[\d.]+", query.fill):
            return _number(float(query.fill))
        if has_one_field and call.function == "count" and query.fill == "0":
            return "0"
        raise FleetError(f"its fill({query.fill}) depends on other fields or intervals")

    def _pipelines(self, call: Call) -> Iterator[list[str]]:
        """Yield the steps for a call. Flux cannot order booleans, so those may need a pipeline of their own."""
        orders_values = call.function in ("max", "min") or (call.function in ("first", "last") and self._merges)
        if isinstance(call.field, str):
            is_boolean = orders_values and self._schema.types.get(call.field) == {"boolean"}
            yield self._pipeline(call, "", is_boolean)
            return
        if call.function not in ANY_TYPE:
            yield self._pipeline(call, "types.isNumeric(v: r._value)", is_boolean=False)
        else:
            yield self._pipeline(call, f"not {IS_BOOLEAN}" if orders_values else "", is_boolean=False)
        if orders_values:
            yield self._pipeline(call, IS_BOOLEAN, is_boolean=True)

    @property
    def _merges(self) -> bool:
        return self._query.tags is not None

    def _pipeline(self, call: Call, type_filter: str, is_boolean: bool) -> list[str]:
        steps = [f"from(bucket: {literal(self._source)})", f"range({self._timing.bounds})", *self._selection(call)]
        if type_filter:
            steps.append(_filter(type_filter))
        if is_boolean:
            steps.append("toInt()")
        key = ["_measurement", "_field", *(self._query.tags or ())]
        if self._merges and call.function in KEEP_ROWS:
            steps.append(f"keep(columns: {_array([*key, '_start', '_stop', '_time', '_value'])})")
        elif self._merges:
            steps.append(f"group(columns: {_array(key)})")
        steps += self._aggregation(call, is_boolean)
        if is_boolean:
            steps.append("toBool()")
        if isinstance(call.field, Pattern):
            steps.append(f"map(fn: (r) => ({{r with _field: {literal(call.output)} + r._field}}))")
        else:
            steps.append(f'set(key: "_field", value: {literal(call.output)})')
        steps += [f'set(key: "_measurement", value: {literal(name)})' for name in self._renames]
        return [*steps, f"to(bucket: {literal(self._target)})"]

    def _selection(self, call: Call) -> list[str]:
        """Return the steps that leave the points of a call's fields which meet the condition."""
        condition = self._query.condition
        parts = [condition]
        if isinstance(condition, Junction) and condition.operator == "and":
            parts = list(condition.operands)
        on_fields = [part for part in parts if any(map(self._schema.may_be_field, comparisons(part)))]
        on_tags = [part for part in parts if part not in on_fields and part is not True]
        compared = {each.name for each in comparisons(condition) if self._schema.may_be_field(each)}

        measurements = [_selects_any("_measurement", self._query.measurements)]
        tags = [self._predicate(part, _column) for part in on_tags]
        own_fields = _selects("_field", call.field)
        if compared <= {call.field}:

            def column(name: str) -> str:
                return _column("_value" if name == call.field else name)

            values = [self._predicate(part, column) for part in on_fields]
            return _filters([*measurements, own_fields, *tags, *values])
        # The other fields of a point are in other rows.
        steps = [
            *_filters([*measurements, _selects_any("_field", [call.field, *sorted(compared - {call.field})]), *tags]),
            'pivot(rowKey: ["_time"], columnKey: ["_field"], valueColumn: "_value")',
            *_filters(self._predicate(part, _column) for part in on_fields),
            "experimental.unpivot()",
            *_filters([own_fields]),
        ]
        if call.function in ("first", "last") and not self._merges:  # a pivot does not keep the order of time
            steps.append('sort(columns: ["_time"])')
        return steps

    def _predicate(self, condition: Condition, column: Callable[[str], str]) -> str:
        if isinstance(condition, bool):
            return str(condition).lower()
        if isinstance(condition, Comparison):
            return self._comparison(condition, column(condition.name))
        texts = []
        for operand in condition.operands:
            text = self._predicate(operand, column)
            texts.append(f"({text})" if isinstance(operand, Junction) else text)
        return f" {condition.operator} ".join(texts)

    def _comparison(self, comparison: Comparison, column: str) -> str:
        value = comparison.value
        operator = "==" if comparison.operator == "=" else comparison.operator
        # Flux leaves a plain comparison to the storage engine, for which the name $ stands for the value.
        is_plain = operator == "==" and value != "" and comparison.name != "$"
        if not self._schema.is_field(comparison) and not is_plain:
            column = f'(if exists {column} then {column} else "")'
        if isinstance(value, Pattern):
            return f"{column} {operator} {_regexp(value)}"
        if isinstance(value, str):
            return f"{column} {operator} {literal(value)}"
        if isinstance(value, bool):
            return f"{column} {operator} {str(value).lower()}"
        return f"{column} {operator} {_number(value)}"

    def _aggregation(self, call: Call, is_boolean: bool) -> list[str]:
        """Return the steps that leave one row for each interval, with the interval's start as its time."""
        windows = self._timing.windows
        if within_window := self._custom_selector(call, is_boolean):
            return [f"window({windows})", *within_window, 'duplicate(column: "_start", as: "_time")']
        function = call.function
        steps = []
        if function == "median":
            steps.append("toFloat()")
            function = '(column, tables=<-) => tables |> median(column: column, method: "exact_mean")'
        creates_empty = str(bool(self._fill)).lower()
        steps.append(f'aggregateWindow({windows}, fn: {function}, timeSrc: "_start", createEmpty: {creates_empty})')
        if self._fill and call.function != "count":
            steps.append(f"fill(value: {self._fill})")
        return steps

    def _custom_selector(self, call: Call, is_boolean: bool) -> list[str]:
        """Return the steps that select a row of a window, or none if a function of Flux does the same."""
        if call.function == "percentile":
            # InfluxQL rounds to the nearest rank, and Flux's quantile() rounds up.
            rank = f"math.floor(x: (r._rank + r._rest - 1.0) * {_number(call.percentile)} / 100.0 + 0.5)"
            return [
                'sort(columns: ["_value"])',
                "map(fn: (r) => ({r with _rank: 1.0, _rest: 1.0}))",
                'cumulativeSum(columns: ["_rank"])',
                'sort(columns: ["_rank"], desc: true)',
                'cumulativeSum(columns: ["_rest"])',
                _filter(f"r._rank == {rank}"),
                'drop(columns: ["_rank", "_rest"])',
            ]
        # Merged series are not in the order of time. Only first() of booleans prefers the lesser value.
        if call.function == "first" and self._merges:
            return [f'sort(columns: ["_value"], desc: {str(not is_boolean).lower()})', 'min(column: "_time")']
        if call.function == "last" and self._merges:
            return ['sort(columns: ["_value"], desc: true)', 'max(column: "_time")']
        return []


def _with_imports(paragraphs: list[str]) -> str:
    body = "\n\n".join(paragraph for paragraph in paragraphs if paragraph)
    code = re.sub(r'"(?:[^"\\]|\\.)*"', "", body)
    imports = "".join(f'import "{package}"\n' for package in PACKAGES if f"{package}." in code)
    return f"{imports}\n{body}\n".lstrip()


def _piped(steps: list[str]) -> str:
    return "\n    |> ".join(steps)


def _filter(predicate: str) -> str:
    return f"filter(fn: (r) => {predicate})"


def _filters(predicates: Iterable[str]) -> list[str]:
    return [_filter(predicate) for predicate in predicates if predicate != "true"]


def _column(name: str) -> str:
    return f"r.{name}" if IDENTIFIER.fullmatch(name) else f"r[{literal(name)}]"


def _selects(column: str, selector: str | Pattern) -> str:
    if isinstance(selector, str):
        return f"r.{column} == {literal(selector)}"
    if selector.text in ("", ".*"):
        return "true"
    return f"r.{column} =~ {_regexp(selector)}"


def _selects_any(column: str, selectors: Iterable[str | Pattern]) -> str:
    predicates = [_selects(column, selector) for selector in selectors]
    return "true" if "true" in predicates else " or ".join(predicates)


def _regexp(pattern: Pattern) -> str:
    if SIMPLE_PATTERN.fullmatch(pattern.text):
        return f"/{pattern.text}/"
    return f"regexp.compile(v: {literal(pattern.text)})"


def _number(value: float) -> str:
    """Return a literal of the same type. Flux has no exponents."""
    text = repr(value)
    return f'float(v: "{text}")' if "e" in text else text


def _array(names: Iterable[str]) -> str:
    return "[" + ", ".join(map(literal, names)) + "]"
