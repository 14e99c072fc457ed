# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""What a task's Flux script reads, writes and sends, and a version of it without effects.

The server parses the script, and this file inspects the syntax tree. A package that is not listed as QUIET counts as
one that sends, so an unknown package is never called. The dry run imports no such package and mentions no function that
writes: a call that is overlooked fails to compile, and has no effect.

Bucket names that a script computes are not seen. They do not decide the order in which tasks are made up, and such a
task counts as one that may read its own output.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import collections
import copy
import itertools

from .deletes import Source
from .timetable import SECONDS

try:
    from typing import Any, Dict, List, Optional, Sequence, Set  # noqa: F401 (read by type comments)
except ImportError:  # Python 2.7 on the node has no typing
    pass

MONITOR = "influxdata/influxdb/monitor"
QUIET = frozenset(
    (
        "array",
        "bitwise",
        "contrib/tomhollingworth/events",
        "csv",
        "date",
        "date/boundaries",
        "dict",
        "experimental",
        "experimental/aggregate",
        "experimental/array",
        "experimental/bitwise",
        "experimental/date/boundaries",
        "experimental/dynamic",
        "experimental/geo",
        "experimental/json",
        "experimental/query",
        "experimental/record",
        "experimental/table",
        "generate",
        "influxdata/influxdb",
        "influxdata/influxdb/schema",
        "influxdata/influxdb/secrets",
        "influxdata/influxdb/tasks",
        "influxdata/influxdb/v1",
        MONITOR,
        "interpolate",
        "join",
        "json",
        "math",
        "regexp",
        "runtime",
        "sampledata",
        "strings",
        "timezone",
        "types",
    )
)
"""Packages that compute, or that read and write buckets. A second run for a time overwrites the first one's points."""
WRITERS = ("to", "wideTo")
MONITOR_WRITERS = ("check", "notify", "write", "log")
MONITOR_READERS = ("from", "logs")
MONITORING = "_monitoring"
"""The bucket that the package MONITOR reads and writes."""
LONGEST_UNITS = dict(SECONDS, mo=31 * SECONDS["d"], y=366 * SECONDS["d"])

Bucket = collections.namedtuple("Bucket", ["key", "text"])
"""An argument bucket or bucketID. text is empty if the script computes it."""


class Script(object):
    """tree: the package that POST /api/v2/query/ast returns."""

    def __init__(self, tree):
        # type: (Dict[str, Any]) -> None
        self._file = tree["files"][0]
        self._import_declarations = self._file.get("imports") or []
        self._imports = {}  # type: Dict[str, str]
        """The path of each package, by its name in the script."""
        for declaration in self._import_declarations:
            self._imports[_local_name(declaration)] = declaration["path"]["value"]
        self._senders = {name for name, path in self._imports.items() if path not in QUIET}
        self._constants = {}  # type: Dict[str, str]
        """The variables at the top level that hold a literal string."""
        for statement in self._file["body"]:
            if statement["type"] == "VariableAssignment" and statement["init"]["type"] == "StringLiteral":
                self._constants[statement["id"]["name"]] = statement["init"]["value"]
        self.reads = self._buckets(("from",), monitor_function="from")
        self.writes = self._buckets(WRITERS, monitor_function="check")

    @property
    def sends(self):
        # type: () -> bool
        """Whether a second run could repeat an effect, such as a webhook, or write at another time than the first."""
        return bool(self._senders)

    @property
    def may_read_own_output(self):
        # type: () -> bool
        """Whether a second run could build on the first, as that of a counter does, instead of overwriting it."""
        sources = set()
        targets = set()
        for call in _nodes(self._file, "CallExpression"):
            arguments = _arguments(call)
            for key in ("bucket", "bucketID"):
                if key not in arguments:
                    continue
                bucket = Bucket(key, self._text(arguments[key]))
                if _called(call) in WRITERS:
                    targets.add(bucket)
                else:
                    sources.add(bucket)
        return any(_may_be_same(source, target) for source, target in itertools.product(sources, targets))

    def sources(self):
        # type: () -> List[Source]
        """Return the buckets that the script reads, by name or id, with the measurements that its filters select."""
        measurements_by_call = self._measurements_by_pipeline()
        sources = []
        for call in _nodes(self._file, "CallExpression"):
            bucket = _bucket_argument(call)
            if bucket and _called(call) not in WRITERS:
                sources.append(Source(self._text(bucket), measurements_by_call.get(id(call), set())))
            elif _called(call) in MONITOR_READERS and self._package(call["callee"]) == MONITOR:
                sources.append(Source(MONITORING, set()))
        return sources

    def _measurements_by_pipeline(self):
        # type: () -> Dict[int, Set[str]]
        """Return the measurements to which a filter limits a pipeline, by the id() of the node that begins it."""
        selected = {}
        for pipe in _nodes(self._file, "PipeExpression"):
            if _called(pipe["call"]) != "filter":
                continue
            predicate = _arguments(pipe["call"]).get("fn", {})
            measurements = self._selected(predicate.get("body", {}))
            if measurements:
                selected[id(_pipeline_start(pipe))] = measurements
        return selected

    def _selected(self, condition):
        # type: (Dict[str, Any]) -> Set[str]
        """Return the only measurements that can meet a filter's condition, or none if any could."""
        if condition.get("type") == "ParenExpression":
            return self._selected(condition["expression"])
        operator = condition.get("operator")
        if operator == "==" and _key(condition["left"].get("property", {})) == "_measurement":
            measurement = self._text(condition["right"])
            if not measurement:  # the script computes it
                return set()
            return {measurement}
        if operator not in ("and", "or"):
            return set()
        left = self._selected(condition["left"])
        right = self._selected(condition["right"])
        if operator == "or" and not (left and right):  # one side lets any measurement pass
            return set()
        return left | right

    def longest_duration(self):
        # type: () -> int
        """Return the seconds of the longest duration outside the options, which estimates how far back a run reads."""
        statements = [statement for statement in self._file["body"] if statement["type"] != "OptionStatement"]
        longest = 0
        for literal in _nodes(statements, "DurationLiteral"):
            # Units below a second count as nothing.
            seconds = sum(part["magnitude"] * LONGEST_UNITS.get(part["unit"], 0) for part in literal["values"])
            longest = max(longest, seconds)
        return longest

    def _buckets(self, functions, monitor_function):
        # type: (Sequence[str], str) -> Set[str]
        """Return the names and ids of the buckets that are passed to some functions, without computed ones.

        monitor_function: the function of the package MONITOR that does the same with the bucket MONITORING.
        """
        buckets = set()
        for call in _nodes(self._file, "CallExpression"):
            bucket = _bucket_argument(call)
            if _called(call) in functions:
                buckets.add(self._text(bucket))
            if _called(call) == monitor_function and self._package(call["callee"]) == MONITOR:
                buckets.add(MONITORING)
        return buckets - {""}

    def _text(self, expression):
        # type: (Any) -> str
        """Return the value of a literal string or of a variable that holds one, or "" for anything else."""
        if not expression:
            return ""
        if expression["type"] == "StringLiteral":
            return str(expression["value"])
        return self._constants.get(expression.get("name"), "")

    def _package(self, expression):
        # type: (Dict[str, Any]) -> str
        """Return the path of the package of which an expression is a member, or ""."""
        owner = expression.get("object", {})
        return self._imports.get(owner.get("name"), "")

    def rule_id(self):
        # type: () -> str
        """Return the id under which a notification rule logs what it sends, or ""."""
        for record in _nodes(self._file, "ObjectExpression"):
            for field in record.get("properties") or ():
                if _key(field["key"]) == "_notification_rule_id":
                    return self._text(field["value"])
        return ""

    def dry_run(self):
        # type: () -> Optional[Dict[str, Any]]
        """Return the tree of a query that does the script's work up to each effect, or None if none of it can run."""
        unsafe = self._senders.union(WRITERS)  # the names that the query must not mention
        definitions = []  # the assignments and options that stay
        streams = []  # the expressions that the server must evaluate
        for original in self._file["body"]:
            statement = _without_writes(copy.deepcopy(original))
            assignment = statement.get("assignment", statement)  # an option has one
            expression = assignment.get("init") or statement.get("expression")
            if not expression:  # a kind of statement that is not understood
                return None
            if self._has_effect(expression, unsafe):
                # The statement is left out, and so is whatever uses its variable.
                unsafe.add(assignment.get("id", {}).get("name"))
                beginning = self._before_effect(expression, unsafe)
                if beginning:
                    streams.append(beginning)
            elif statement["type"] == "ExpressionStatement":
                streams.append(expression)
            else:
                definitions.append(statement)
                had_write = statement != original
                if had_write and original.get("init", {}).get("type") == "PipeExpression":
                    streams.append(statement["id"])  # its write made the server evaluate it
        if not streams:
            return None
        yields = [_yielded(stream, number) for number, stream in enumerate(streams)]
        query_file = dict(self._file, imports=self._quiet_imports(), body=definitions + yields)
        return {"type": "Package", "package": "main", "files": [query_file]}

    def _quiet_imports(self):
        # type: () -> List[Dict[str, Any]]
        """Return the declarations of the packages that do not send."""
        declarations = self._import_declarations
        return [declaration for declaration in declarations if _local_name(declaration) not in self._senders]

    def _before_effect(self, expression, unsafe):
        # type: (Dict[str, Any], Set[str]) -> Optional[Dict[str, Any]]
        """Return the longest beginning of a pipeline that has no effect, or None."""
        while expression["type"] == "PipeExpression":
            expression = expression["argument"]
            if not self._has_effect(expression, unsafe):
                return expression
        return None

    def _has_effect(self, expression, unsafe):
        # type: (Dict[str, Any], Set[str]) -> bool
        """Return whether an expression mentions an unsafe name, a function that writes, or another server."""
        if unsafe.intersection(_references(expression)):
            return True
        writers = list(WRITERS)
        if MONITOR in self._imports.values():
            writers.extend(MONITOR_WRITERS)
        for member in _nodes(expression, "MemberExpression"):
            # math.log is not monitor.log.
            if _key(member["property"]) in writers and self._package(member) != "math":
                return True
        # Any call can pass a host on to from().
        return any("host" in _arguments(call) for call in _nodes(expression, "CallExpression"))


def _may_be_same(first, second):
    # type: (Bucket, Bucket) -> bool
    """Return whether two arguments can mean one bucket."""
    is_computed = not first.text or not second.text
    if is_computed:
        return True
    if first.key != second.key:  # a name cannot be compared with an id
        return True
    return bool(first.text == second.text)


def _pipeline_start(expression):
    # type: (Dict[str, Any]) -> Dict[str, Any]
    while expression["type"] == "PipeExpression":
        expression = expression["argument"]
    return expression


def _local_name(declaration):
    # type: (Dict[str, Any]) -> str
    """Return the name under which a script imports a package: its alias, or the last part of its path."""
    if declaration.get("as"):
        return str(declaration["as"]["name"])
    return str(declaration["path"]["value"].rpartition("/")[2])


def _key(node):
    # type: (Dict[str, Any]) -> Any
    """Return the name in r.name or in r["name"]."""
    return node.get("name") or node.get("value")


def _called(call):
    # type: (Dict[str, Any]) -> Any
    """Return the name of a called function, without its package."""
    callee = call["callee"]
    if "property" in callee:
        return _key(callee["property"])
    return _key(callee)


def _arguments(call):
    # type: (Dict[str, Any]) -> Dict[str, Any]
    """Return the arguments by name. f(bucket) stands for f(bucket: bucket)."""
    arguments = {}
    for record in call.get("arguments") or ():
        for field in record.get("properties") or ():
            arguments[_key(field["key"])] = field.get("value") or field["key"]
    return arguments


def _bucket_argument(call):
    # type: (Dict[str, Any]) -> Optional[Dict[str, Any]]
    arguments = _arguments(call)
    return arguments.get("bucket") or arguments.get("bucketID")


def _children(node):
    # type: (Any) -> List[Any]
    values = node.values() if isinstance(node, dict) else node
    return [value for value in values if isinstance(value, (dict, list))]


def _nodes(node, kind):
    # type: (Any, str) -> List[Dict[str, Any]]
    """Return all nodes of a type in a tree, each before those below it."""
    nodes = []
    if isinstance(node, dict) and node.get("type") == kind:
        nodes.append(node)
    for child in _children(node):
        nodes.extend(_nodes(child, kind))
    return nodes


def _references(node):
    # type: (Any) -> Set[str]
    """Return the variables that a tree mentions. The name of a member, or of an argument with a value, is none."""
    if isinstance(node, dict):
        if node.get("type") == "MemberExpression":
            return _references(node["object"])
        if "key" in node:
            return _references(node.get("value") or node["key"])
        if node.get("type") in (None, "Identifier") and "name" in node:
            return {node["name"]}
    names = set()  # type: Set[str]
    for child in _children(node):
        names.update(_references(child))
    return names


def _without_writes(node):
    # type: (Any) -> Any
    """Take each to() out of its pipeline. It passes its input on, so the rest works as before."""
    if isinstance(node, list):
        return [_without_writes(child) for child in node]
    if not isinstance(node, dict):
        return node
    if node.get("type") == "PipeExpression" and _called(node["call"]) in WRITERS:
        return _without_writes(node["argument"])
    return {key: _without_writes(child) for key, child in node.items()}


def _yielded(stream, number):
    # type: (Dict[str, Any], int) -> Dict[str, Any]
    """Return the statement that makes the server evaluate a stream."""
    if stream.get("type") == "PipeExpression" and _called(stream["call"]) == "yield":
        return {"type": "ExpressionStatement", "expression": stream}
    name = {"type": "StringLiteral", "value": "dbfleet-{0}".format(number)}
    argument = {"type": "Property", "key": {"type": "Identifier", "name": "name"}, "value": name}
    call = {
        "type": "CallExpression",
        "callee": {"type": "Identifier", "name": "yield"},
        "arguments": [{"type": "ObjectExpression", "properties": [argument]}],
    }
    # A stream without a type is the id of an assignment, which needs one as an expression.
    source = dict({"type": "Identifier"}, **stream)
    pipe = {"type": "PipeExpression", "argument": source, "call": call}
    return {"type": "ExpressionStatement", "expression": pipe}
