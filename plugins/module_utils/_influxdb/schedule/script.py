# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""What a task's Flux script reads and sends, and a version of it without effects.

The server parses the script, and this file inspects the syntax tree. A package that is not listed as QUIET counts as
one that sends, so an unknown package is never called. The dry run imports no such package and mentions no function that
writes: a call that is overlooked fails to compile, and has no effect.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import copy

from ... import _annotations as t  # noqa: F401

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
"""Packages that compute, or that read and write buckets."""
WRITERS = ("to", "wideTo")
MONITOR_WRITERS = ("check", "notify", "write", "log")
MONITORING = "_monitoring"
"""The bucket that the package MONITOR reads and writes."""


class Script(object):
    """tree: the package that POST /api/v2/query/ast returns."""

    def __init__(self, tree):
        # type: (dict[str, t.Any]) -> None
        self._file = tree["files"][0]
        self._import_declarations = self._file.get("imports") or []
        self._imports = {}  # type: dict[str, str]
        """The path of each package, by its name in the script."""
        for declaration in self._import_declarations:
            self._imports[_local_name(declaration)] = declaration["path"]["value"]
        self._senders = {name for name, path in self._imports.items() if path not in QUIET}
        self.statements = self._file["body"]
        self.definitions = {}  # type: dict[str, t.Any]
        """The expression of each variable and option at the top level."""
        for statement in self.statements:
            if _defined(statement):
                self.definitions[_defined(statement)] = statement.get("assignment", statement)["init"]

    @property
    def sends(self):
        # type: () -> bool
        """Whether a run may have an effect other than writing points, such as a webhook."""
        return bool(self._senders)

    @property
    def reads(self):
        # type: () -> set[str]
        """The names and ids of the buckets that are read, without computed ones."""
        calls = nodes_of(self._file, "CallExpression")
        return {self.bucket(call) for call in calls if called(call) == "from"} - {""}

    def bucket(self, call):
        # type: (dict[str, t.Any]) -> str
        """Return the name or id of the bucket that a call reads or writes, or "" if it is computed."""
        if self.package(call["callee"]) == MONITOR:
            return MONITORING
        arguments = arguments_of(call)
        return self.text(arguments.get("bucket") or arguments.get("bucketID") or {})

    def resolved(self, expression):
        # type: (dict[str, t.Any]) -> dict[str, t.Any]
        """Return what a variable, a member such as task.every, or parentheses stand for. Otherwise the expression."""
        if expression.get("type") == "ParenExpression":
            return self.resolved(expression["expression"])
        if expression.get("type") == "MemberExpression":
            for field in self.resolved(expression["object"]).get("properties") or ():
                if key_of(field["key"]) == key_of(expression["property"]):
                    return self.resolved(field.get("value") or field["key"])
        definition = self.definitions.get(expression.get("name", ""))
        # A script can redefine a built-in name by means of that name.
        if definition and expression["name"] not in self.dependencies(definition):
            return self.resolved(definition)
        return expression

    def dependencies(self, node):
        # type: (t.Any) -> dict[str, t.Any]
        """Return the definitions that a tree uses, directly or through others."""
        used = {}  # type: dict[str, t.Any]
        pending = _references(node)
        while pending:
            name = pending.pop()
            if name in self.definitions and name not in used:
                used[name] = self.definitions[name]
                pending.update(_references(used[name]))
        return used

    def text(self, expression):
        # type: (dict[str, t.Any]) -> str
        """Return the value of a literal string or of a variable that holds one, or "" for anything else."""
        literal = self.resolved(expression)
        if literal.get("type") == "StringLiteral":
            return str(literal.get("value", ""))
        return ""

    def package(self, expression):
        # type: (dict[str, t.Any]) -> str
        """Return the path of the package of which an expression is a member, or ""."""
        owner = expression.get("object", {})
        return self._imports.get(owner.get("name"), "")

    def query_of(self, calls):
        # type: (list[dict[str, t.Any]]) -> dict[str, t.Any]
        """Return the tree of a query that has only a pipeline of some calls, and the definitions that they use."""
        stream = calls[0]
        for call in calls[1:]:
            stream = {"type": "PipeExpression", "argument": stream, "call": call}
        used = self.dependencies(calls)
        return self._query([statement for statement in self.statements if _defined(statement) in used], [stream])

    def dry_run(self):
        # type: () -> t.Optional[dict[str, t.Any]]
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
        return self._query(definitions, streams)

    def _query(self, definitions, streams):
        # type: (list[t.Any], list[t.Any]) -> dict[str, t.Any]
        yields = [_yielded(stream, number) for number, stream in enumerate(streams)]
        query_file = dict(self._file, imports=self._quiet_imports(), body=definitions + yields)
        return {"type": "Package", "package": "main", "files": [query_file]}

    def _quiet_imports(self):
        # type: () -> list[dict[str, t.Any]]
        """Return the declarations of the packages that do not send."""
        declarations = self._import_declarations
        return [declaration for declaration in declarations if _local_name(declaration) not in self._senders]

    def _before_effect(self, expression, unsafe):
        # type: (dict[str, t.Any], set[str]) -> t.Optional[dict[str, t.Any]]
        """Return the longest beginning of a pipeline that has no effect, or None."""
        while expression["type"] == "PipeExpression":
            expression = expression["argument"]
            if not self._has_effect(expression, unsafe):
                return expression
        return None

    def _has_effect(self, expression, unsafe):
        # type: (dict[str, t.Any], set[str]) -> bool
        """Return whether an expression mentions an unsafe name, a function that writes, or another server."""
        if unsafe.intersection(_references(expression)):
            return True
        writers = list(WRITERS)
        if MONITOR in self._imports.values():
            writers.extend(MONITOR_WRITERS)
        for member in nodes_of(expression, "MemberExpression"):
            # math.log is not monitor.log.
            if key_of(member["property"]) in writers and self.package(member) != "math":
                return True
        # Any call can pass a host on to from().
        return any("host" in arguments_of(call) for call in nodes_of(expression, "CallExpression"))


def _defined(statement):
    # type: (dict[str, t.Any]) -> str
    """Return the name of the variable or option that a statement defines, or ""."""
    assignment = statement.get("assignment", statement)
    return str(assignment.get("id", {}).get("name", ""))


def _local_name(declaration):
    # type: (dict[str, t.Any]) -> str
    """Return the name under which a script imports a package: its alias, or the last part of its path."""
    if declaration.get("as"):
        return str(declaration["as"]["name"])
    return str(declaration["path"]["value"].rpartition("/")[2])


def key_of(node):
    # type: (dict[str, t.Any]) -> t.Any
    """Return the name in r.name or in r["name"]."""
    return node.get("name") or node.get("value")


def called(call):
    # type: (dict[str, t.Any]) -> t.Any
    """Return the name of a called function, without its package."""
    callee = call["callee"]
    if "property" in callee:
        return key_of(callee["property"])
    return key_of(callee)


def arguments_of(call):
    # type: (dict[str, t.Any]) -> dict[str, t.Any]
    """Return the arguments by name. f(bucket) stands for f(bucket: bucket)."""
    arguments = {}
    for record in call.get("arguments") or ():
        for field in record.get("properties") or ():
            arguments[key_of(field["key"])] = field.get("value") or field["key"]
    return arguments


def _children(node):
    # type: (t.Any) -> list[t.Any]
    values = node.values() if isinstance(node, dict) else node
    return [value for value in values if isinstance(value, (dict, list))]


def nodes_of(node, kind):
    # type: (t.Any, str) -> list[dict[str, t.Any]]
    """Return all nodes of a type in a tree, each before those below it."""
    nodes = []
    if isinstance(node, dict) and node.get("type") == kind:
        nodes.append(node)
    for child in _children(node):
        nodes.extend(nodes_of(child, kind))
    return nodes


def _references(node):
    # type: (t.Any) -> set[str]
    """Return the variables that a tree mentions. The name of a member, or of an argument with a value, is none."""
    if isinstance(node, dict):
        if node.get("type") == "MemberExpression":
            return _references(node["object"])
        if "key" in node:
            return _references(node.get("value") or node["key"])
        if node.get("type") in (None, "Identifier") and "name" in node:
            return {node["name"]}
    names = set()  # type: set[str]
    for child in _children(node):
        names.update(_references(child))
    return names


def _without_writes(node):
    # type: (t.Any) -> t.Any
    """Take each to() out of its pipeline. It passes its input on, so the rest works as before."""
    if isinstance(node, list):
        return [_without_writes(child) for child in node]
    if not isinstance(node, dict):
        return node
    if node.get("type") == "PipeExpression" and called(node["call"]) in WRITERS:
        return _without_writes(node["argument"])
    return {key: _without_writes(child) for key, child in node.items()}


def _yielded(stream, number):
    # type: (dict[str, t.Any], int) -> dict[str, t.Any]
    """Return the statement that makes the server evaluate a stream."""
    if stream.get("type") == "PipeExpression" and called(stream["call"]) == "yield":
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
