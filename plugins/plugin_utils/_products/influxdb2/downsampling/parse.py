# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Reads the functions, the condition and the grouping of a plain continuous query.

The backfill's parser has split the statement and read its times. The text is as the server prints it, so its keywords
and spaces are regular. Anything that is not plain raises FleetError, whose message is the reason for the operator.
"""

from __future__ import annotations

import re
from collections.abc import Iterator
from dataclasses import dataclass
from typing import NamedTuple

from .....module_utils._errors import FleetError
from .....module_utils._influxdb.api.live import QUOTED
from .....module_utils._influxdb.schedule.continuous import ContinuousQuery, unquoted

FUNCTIONS = ("count", "first", "last", "max", "mean", "median", "min", "percentile", "spread", "stddev", "sum")
TOKEN = re.compile(rf"{QUOTED.pattern}|-?\d[\w.]*|\w+|::|[=!]~|[<>!]=|\S", re.DOTALL)
NAME = re.compile(r'".*"|[A-Za-z_]\w*', re.DOTALL)
NUMBER = re.compile(r"-?\d+(\.\d+)?")
MIRRORED = {"=": "=", "!=": "!=", "<": ">", "<=": ">=", ">": "<", ">=": "<="}
"""Each operator for the exchanged operands."""
CONSTANTS = ("true", "false")


class Pattern(NamedTuple):
    """A regular expression of Go. A wildcard is the empty one."""

    text: str


class Call(NamedTuple):
    """A function of a field, or of each field that matches."""

    function: str
    field: str | Pattern
    output: str  # the resulting field; for a pattern, the prefix of each
    percentile: float = 0


class Comparison(NamedTuple):
    name: str
    cast: str  # "field", "tag" or ""
    operator: str
    value: str | Pattern | bool | int | float


@dataclass(frozen=True)
class Junction:
    operator: str  # "and" or "or"
    operands: tuple[Condition, ...]


Condition = Comparison | Junction | bool


@dataclass(frozen=True)
class PlainQuery:
    definition: ContinuousQuery  # with the times and the target
    calls: list[Call]
    measurements: list[str | Pattern]
    condition: Condition
    tags: list[str] | None  # None for GROUP BY *
    fill: str  # "" if empty intervals get no value


def parse(name: str, database: str, text: str) -> PlainQuery:
    """Return the parts of a definition. name: the query's name in messages."""
    definition = ContinuousQuery(None, name, database, text)
    if definition.zone not in ("", "UTC"):
        raise FleetError("it uses tz(), and 2.x schedules tasks only in UTC")
    # The backfill also refuses fill() over several intervals, which some translations have.
    if definition.obstacle and "fill()" not in definition.obstacle:
        raise FleetError(definition.obstacle)
    if len({(source.database, source.policy) for source in definition.sources}) != 1:
        raise FleetError("it reads several retention policies")
    tags, fill = _grouping(_Tokens(definition.tail, "its GROUP BY clause is not plain"))
    return PlainQuery(
        definition,
        calls=_calls(_Tokens(definition.selection, "it computes more than one function of a field")),
        measurements=[_measurement(source) for source in definition.source_texts],
        condition=_whole_condition(definition.condition),
        tags=tags,
        fill=fill,
    )


def comparisons(condition: Condition) -> Iterator[Comparison]:
    """Yield the comparisons in a condition."""
    if isinstance(condition, Comparison):
        yield condition
    elif isinstance(condition, Junction):
        for operand in condition.operands:
            yield from comparisons(operand)


class _Tokens:
    """The rest of a clause. reason: the message for a token that does not fit."""

    def __init__(self, text: str, reason: str) -> None:
        self._rest = TOKEN.findall(text)[::-1]
        self.error = FleetError(reason)

    def peek(self) -> str:
        return str(self._rest[-1]) if self._rest else ""

    def take(self) -> str:
        if not self._rest:
            raise self.error
        return str(self._rest.pop())

    def accept(self, token: str) -> bool:
        if self.peek() != token:
            return False
        self.take()
        return True

    def expect(self, *tokens: str) -> None:
        if not all(self.accept(token) for token in tokens):
            raise self.error

    def end(self) -> None:
        if self._rest:
            raise self.error

    def name(self) -> str:
        token = self.take()
        if not NAME.fullmatch(token):
            raise self.error
        return unquoted(token)

    def cast(self, *allowed: str) -> str:
        """Return the word after any "::"."""
        if not self.accept("::"):
            return ""
        if self.peek() not in allowed:
            raise FleetError(f"it uses ::{self.peek()}")
        return self.take()


def _pattern(token: str) -> Pattern:
    return Pattern(token[1:-1].replace("\\/", "/"))


def _is_pattern(token: str) -> bool:
    return len(token) > 1 and token.startswith("/")


def _measurement(source: str) -> str | Pattern:
    last = TOKEN.findall(source)[-1]
    return _pattern(last) if _is_pattern(last) else unquoted(last)


def _calls(tokens: _Tokens) -> list[Call]:
    tokens.expect("SELECT")
    calls = [_call(tokens)]
    while tokens.accept(","):
        calls.append(_call(tokens))
    tokens.end()
    return _named(calls)


def _call(tokens: _Tokens) -> Call:
    """Return a call whose output is its alias, or empty."""
    function = tokens.take()
    tokens.expect("(")
    if function not in FUNCTIONS:
        raise FleetError(f"it uses {function}()")
    if tokens.peek().lower() == "distinct":
        raise FleetError("it uses distinct()")
    field: str | Pattern
    if tokens.accept("*"):
        field = Pattern("")
    elif _is_pattern(tokens.peek()):
        field = _pattern(tokens.take())
    else:
        field = tokens.name()
    tokens.cast("field")
    percentile = 0.0
    if function == "percentile":
        tokens.expect(",")
        if not NUMBER.fullmatch(tokens.peek()):
            raise tokens.error
        percentile = float(tokens.take())
    tokens.expect(")")
    return Call(function, field, tokens.name() if tokens.accept("AS") else "", percentile)


def _named(calls: list[Call]) -> list[Call]:
    """Give each call its output, as RewriteFields and ColumnNames in influxql do."""
    taken = {call.output for call in calls if isinstance(call.field, str)}
    named = []
    for call in calls:
        output = call.output or call.function
        if isinstance(call.field, Pattern):
            output += "_"
        elif not call.output:
            number = 0
            while output in taken:
                number += 1
                output = f"{call.function}_{number}"
            taken.add(output)
        named.append(call._replace(output=output))
    if len({call.output for call in named}) < len(named):
        raise FleetError("several of its results have the same name")
    return named


def _grouping(tokens: _Tokens) -> tuple[list[str] | None, str]:
    """Return the tags and the fill of the clauses from GROUP BY on."""
    tokens.expect("GROUP", "BY")
    tags = []
    has_wildcard = False
    while True:
        if tokens.accept("time"):  # the definition has its arguments
            while tokens.take() != ")":
                pass
        elif tokens.accept("*"):
            has_wildcard = True
        else:
            tags.append(tokens.name())
        tokens.cast("tag")
        if not tokens.accept(","):
            break
    fill = ""
    if tokens.accept("fill"):
        tokens.expect("(")
        fill = tokens.take()
        tokens.expect(")")
    if tokens.accept("TZ"):
        tokens.expect("(", "'UTC'", ")")
    tokens.end()
    # INTO turns fill(null) into fill(none).
    return None if has_wildcard else sorted(set(tags)), "" if fill in ("none", "null") else fill


def _whole_condition(text: str) -> Condition:
    if not text:
        return True
    tokens = _Tokens(text, "its condition does more than compare tags and fields with constants")
    condition = _junction(tokens, "OR")
    tokens.end()
    return condition


def _junction(tokens: _Tokens, keyword: str) -> Condition:
    """Read the operands of OR, or those of AND, which binds more tightly."""
    operands: list[Condition] = []
    while not operands or tokens.accept(keyword):
        operands.append(_junction(tokens, "AND") if keyword == "OR" else _operand(tokens))
    return operands[0] if len(operands) == 1 else Junction(keyword.lower(), tuple(operands))


def _operand(tokens: _Tokens) -> Condition:
    if tokens.accept("("):
        condition = _junction(tokens, "OR")
        tokens.expect(")")
        return condition
    if tokens.peek() in CONSTANTS:  # also what is left of a comparison of the time
        return tokens.take() == "true"
    if not NAME.fullmatch(tokens.peek()):
        value = _value(tokens)
        operator = MIRRORED.get(tokens.take())
        if not operator or isinstance(value, Pattern):
            raise tokens.error
        return Comparison(tokens.name(), tokens.cast("field", "tag"), operator, value)
    comparison = Comparison(tokens.name(), tokens.cast("field", "tag"), tokens.take(), _value(tokens))
    if comparison.operator not in _operators_for(comparison.value):
        raise tokens.error
    return comparison


def _operators_for(value: object) -> tuple[str, ...]:
    if isinstance(value, Pattern):
        return ("=~", "!~")
    if isinstance(value, (str, bool)):
        return ("=", "!=")
    return tuple(MIRRORED)


def _value(tokens: _Tokens) -> str | Pattern | bool | int | float:
    token = tokens.take()
    if token.startswith("'"):
        return unquoted(token)
    if _is_pattern(token):
        return _pattern(token)
    if token in CONSTANTS:
        return token == "true"
    if not NUMBER.fullmatch(token):
        raise tokens.error
    return float(token) if "." in token else int(token)
