# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The allow-list of Flux tasks: those whose result for a window depends only on the points in that window.

Each statement must define a name, or be such a pipeline:

    from |> range, relative to the scheduled time |> ROW_STEPS, keep, and at most one aggregateWindow |> to

A row step may not mention a time, or call anything but a pure function. Only the calls that were checked here are ever
sent to the server. For other scripts, this file only estimates what they write.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import collections

from ... import _annotations as t  # noqa: F401
from ..._errors import FleetError
from .script import WRITERS, Script, arguments_of, called, key_of, nodes_of  # noqa: F401 (read by type comments)
from .strings import pattern_of
from .timetable import duration

ROW_STEPS = ("drop", "filter", "group", "map", "set", "toBool", "toFloat", "toInt", "toString", "toUInt")
AGGREGATES = ("count", "first", "last", "max", "mean", "median", "min", "spread", "stddev", "sum")
PURE_FUNCTIONS = ("bool", "contains", "float", "int", "string", "uint")
PURE_PACKAGES = ("math", "regexp", "strings", "types")
TIMES = ("_time", "_start", "_stop", "now")
PARAMETERS = {
    "from": ("bucket", "bucketID"),
    "range": ("start", "stop"),
    "aggregateWindow": ("every", "fn", "offset", "createEmpty", "timeSrc"),
    "to": ("bucket", "bucketID", "org", "orgID"),
}
LONGEST_RANGE = 31 * 86400
"""Seconds. The check for overlaps lists all runs within this time."""
NOT_DOWNSAMPLING = "it is not a plain downsampling task"
EXPORTERS = ("experimental/mqtt", "kafka", "sql")
"""The packages whose to() writes to no bucket."""
KEEP_MEASUREMENT = ("group", "keep", "pivot", "sort")
"""The steps that can mention _measurement without changing it."""

Target = collections.namedtuple("Target", ["organization", "bucket", "measurements"])
"""The first two are patterns (strings.py) for a name or an id; "" is the task's own organization, and no bucket."""


class Pipeline(object):
    """A statement on the allow-list. Raises FleetError with the reason for any other. Times are in seconds."""

    def __init__(self, script, expression):
        # type: (Script, dict[str, t.Any]) -> None
        self._script = script
        self.calls = _calls(script, expression)
        names = [called(call) for call in self.calls]
        outline = [name for name in names if name in PARAMETERS]
        if names[:2] != ["from", "range"] or names[-1] != "to" or outline[2:-1] not in ([], ["aggregateWindow"]):
            raise FleetError(NOT_DOWNSAMPLING)
        self.window = 0
        self.window_offset = 0
        for call in self.calls:
            self._admit(call)
        bounds = arguments_of(self.calls[1])
        self.start = self._seconds(bounds["start"])
        self.stop = self._seconds(bounds.get("stop"))
        if not -LONGEST_RANGE <= self.start < self.stop <= 0:
            raise FleetError("its range is not within the last 31 days")
        self.source = script.bucket(self.calls[0])
        self.target = script.bucket(self.calls[-1])
        self.measurements = _measurements(script, self.calls)[0]
        destination = arguments_of(self.calls[-1])
        self.organizations = {script.text(destination[key]) for key in ("org", "orgID") if key in destination}

    def cuts_window(self, moment):
        # type: (int) -> bool
        """Return whether the range of a run begins or ends within a window."""
        if not self.window:
            return False
        return any((moment + bound - self.window_offset) % self.window for bound in (self.start, self.stop))

    def _admit(self, call):
        # type: (dict[str, t.Any]) -> None
        name = self._built_in(call["callee"])
        arguments = arguments_of(call)
        if name in ROW_STEPS:
            self._require_pure(list(arguments.values()))
        elif name == "keep" and "fn" not in arguments:  # its list names the times, but computes nothing
            self._require_constant(arguments["columns"])
        elif name not in PARAMETERS:
            raise FleetError("it has a step {0}()".format(called(call)))
        elif not set(arguments).issubset(PARAMETERS[name]):
            raise FleetError("it uses further parameters of {0}()".format(name))
        if name == "aggregateWindow":
            if self._built_in(arguments["fn"]) not in AGGREGATES:
                raise FleetError("it uses a custom aggregate")
            self._require_pure([arguments.get("createEmpty", {})])
            if "timeSrc" in arguments and self._script.text(arguments["timeSrc"]) not in TIMES:
                raise FleetError(NOT_DOWNSAMPLING)
            self.window = self._seconds(arguments["every"])
            self.window_offset = self._seconds(arguments.get("offset"))

    def _built_in(self, expression):
        # type: (dict[str, t.Any]) -> str
        """Return the name of an identifier that the script does not define, or ""."""
        name = str(expression.get("name", ""))
        return "" if name in self._script.definitions else name

    def _require_pure(self, expressions):
        # type: (list[t.Any]) -> None
        trees = [expressions, self._script.dependencies(expressions)]
        for call in nodes_of(trees, "CallExpression"):
            callee = call["callee"]
            if self._built_in(callee) not in PURE_FUNCTIONS and self._script.package(callee) not in PURE_PACKAGES:
                raise FleetError("it uses {0}()".format(called(call)))
        if _words(trees).intersection(TIMES):
            raise FleetError("it computes with timestamps")

    def _require_constant(self, expression):
        # type: (dict[str, t.Any]) -> None
        elements = self._script.resolved(expression).get("elements")
        if not elements or not all(self._script.text(element) for element in elements):
            raise FleetError("it computes the names of its columns")

    def _seconds(self, expression):
        # type: (t.Any) -> int
        """Return a fixed duration. None and now() are 0."""
        if not expression:
            return 0
        value = self._script.resolved(expression)
        if self._built_in(value.get("callee", {})) == "now":
            return 0
        if value.get("type") == "UnaryExpression" and value["operator"] == "-":
            return -self._seconds(value["argument"])
        if value.get("type") != "DurationLiteral":
            raise FleetError("its range or window is not a fixed duration")
        return duration("".join("{magnitude}{unit}".format(**part) for part in value["values"]))


def pipelines_of(script):
    # type: (Script) -> list[Pipeline]
    """Return the pipelines of a script on the allow-list. Raises FleetError with the reason for any other."""
    if script.sends:
        raise FleetError("it may send data or notifications")
    if {"now", "location"}.intersection(script.definitions) or nodes_of(script.statements, "MemberAssignment"):
        raise FleetError("it sets an option such as now or location")
    expressions = [statement["expression"] for statement in script.statements if "expression" in statement]
    if not expressions or len(expressions) != len(_writes(script)):
        raise FleetError(NOT_DOWNSAMPLING)
    return [Pipeline(script, expression) for expression in expressions]


def targets_of(script):
    # type: (Script) -> list[Target]
    """Return what each write may reach. Its measurements are empty if they could be any."""
    pipes = {id(pipe["call"]): pipe for pipe in nodes_of(script.statements, "PipeExpression")}
    targets = []
    for call in _writes(script):
        if script.package(call["callee"]) in EXPORTERS:
            targets.append(Target("", "", set()))
            continue
        arguments = arguments_of(call)
        bucket = pattern_of(script, arguments.get("bucket") or arguments.get("bucketID") or {})
        organization = arguments.get("org") or arguments.get("orgID")
        written = set()  # type: set[str]
        if id(call) in pipes and called(call) in WRITERS and "measurementColumn" not in arguments:
            _read, written = _measurements(script, _calls(script, pipes[id(call)]))
        targets.append(Target(pattern_of(script, organization) if organization else "", bucket, written))
    return targets


def _writes(script):
    # type: (Script) -> list[dict[str, t.Any]]
    """Return the calls of to(), and those that may be to() under another name."""
    writes = []
    for call in nodes_of(script.statements, "CallExpression"):
        is_own_function = script.resolved(call["callee"]).get("type") == "FunctionExpression"
        is_known = called(call) == "from" or script.package(call["callee"]) or is_own_function
        has_bucket = {"bucket", "bucketID"}.intersection(arguments_of(call))
        if called(call) in WRITERS or (has_bucket and not is_known):
            writes.append(call)
    return writes


def fills_own_gaps(script):
    # type: (Script) -> bool
    """Return whether a range starts at the task's last success or output, so that its next run covers an outage."""
    targets = {script.bucket(call) for call in _writes(script)}
    ranges = [call for call in nodes_of(script.statements, "CallExpression") if called(call) == "range"]
    starts = [arguments_of(call).get("start", {}) for call in ranges]
    for call in nodes_of([starts, script.dependencies(starts)], "CallExpression"):
        if called(call) == "lastSuccess":
            return True
        if called(call) == "from" and script.bucket(call) in targets:
            return True
    return False


def _calls(script, expression):
    # type: (Script, dict[str, t.Any]) -> list[dict[str, t.Any]]
    """Return the calls of a pipeline in order, through variables and without yield()."""
    stream = script.resolved(expression)
    if stream.get("type") == "CallExpression":
        return [stream]
    if stream.get("type") != "PipeExpression":
        return []
    calls = _calls(script, stream["argument"])
    if called(stream["call"]) != "yield":
        calls.append(stream["call"])
    return calls


def _words(node):
    # type: (t.Any) -> set[str]
    return {key_of(word) for word in nodes_of(node, "Identifier") + nodes_of(node, "StringLiteral")}


def _measurements(script, calls):
    # type: (Script, list[dict[str, t.Any]]) -> tuple[set[str], set[str]]
    """Return the measurements that a pipeline reads, and those that it writes. Each is empty if it could be any."""
    read = set()  # type: set[str]
    renamed = None
    for call in calls:
        arguments = arguments_of(call)
        if called(call) == "filter":
            if renamed is None and not read:
                read = _selected(script, arguments.get("fn", {}).get("body", {}))
        elif called(call) == "set" and script.text(arguments["key"]) == "_measurement":
            renamed = {script.text(arguments["value"])} - {""}
        elif called(call) not in KEEP_MEASUREMENT and "_measurement" in _words([call, script.dependencies(call)]):
            fields = [field for field in nodes_of(call, "Property") if key_of(field["key"]) == "_measurement"]
            names = {script.text(field.get("value") or {}) for field in fields}
            renamed = names if all(names) else set()
    return read, read if renamed is None else renamed


def _selected(script, condition):
    # type: (Script, dict[str, t.Any]) -> set[str]
    """Return the only measurements that can meet a filter's condition, or none if any could."""
    condition = script.resolved(condition)
    operator = condition.get("operator")
    if operator == "==" and key_of(condition["left"].get("property", {})) == "_measurement":
        return {script.text(condition["right"])} - {""}
    if operator not in ("and", "or"):
        return set()
    left = _selected(script, condition["left"])
    right = _selected(script, condition["right"])
    if operator == "or" and not (left and right):  # one side lets any measurement pass
        return set()
    return left | right
