# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The values that a string in a Flux script can have, such as a computed bucket, as a regular expression.

It may match too much, but never too little: scopes are ignored, and what is not understood can be anything.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import re

from ... import _annotations as t  # noqa: F401
from .script import Script, arguments_of, key_of, nodes_of  # noqa: F401 (Script is read by type comments)

ANY = ".*"
MAX_DEPTH = 4
"""The most variables that are followed in a row."""


def matches(pattern, text):
    # type: (str, str) -> bool
    return bool(re.match(pattern + "$", text, re.DOTALL))


def pattern_of(script, expression, depth=0):
    # type: (Script, dict[str, t.Any], int) -> str
    """Return the pattern of an expression. depth: the number of variables that have led to it."""
    kind = expression.get("type", "Identifier")
    if kind in ("StringLiteral", "TextPart"):
        return re.escape(str(expression.get("value", "")))
    if kind in ("ParenExpression", "InterpolatedPart"):
        return pattern_of(script, expression["expression"], depth)
    if kind == "StringExpression":
        return "".join(pattern_of(script, part, depth) for part in expression["parts"])
    if kind == "BinaryExpression" and expression["operator"] == "+":
        parts = [pattern_of(script, expression[side], depth) for side in ("left", "right")]
        return "".join(parts)

    choices = []  # type: list[dict[str, t.Any]]
    if kind == "ConditionalExpression":
        choices = [expression["consequent"], expression["alternate"]]
    elif kind == "Identifier" and "name" in expression and depth < MAX_DEPTH:
        depth += 1
        choices = _values(script, expression["name"])
    elif kind == "MemberExpression" and depth < MAX_DEPTH:
        owner = expression["object"].get("name", "")
        depth += 1
        choices = [_member(record, key_of(expression["property"])) for record in _values(script, owner)]
    patterns = {pattern_of(script, choice, depth) for choice in choices}
    if not patterns or ANY in patterns:
        return ANY
    return "(?:{0})".format("|".join(sorted(patterns)))


def _member(record, name):
    # type: (dict[str, t.Any], str) -> dict[str, t.Any]
    """Return a property of a literal record, or {}."""
    return dict(arguments_of({"arguments": [record]}).get(name, {}))


def _values(script, name):
    # type: (Script, str) -> list[dict[str, t.Any]]
    """Return the expressions that any variable or parameter of a name is given. {} stands for an unknown one."""
    assignments = nodes_of(script.statements, "VariableAssignment")
    values = [assignment["init"] for assignment in assignments if assignment["id"]["name"] == name]
    for function in nodes_of(script.statements, "FunctionExpression"):
        for parameter in function.get("params") or ():
            if key_of(parameter["key"]) == name:
                default = parameter.get("value") or {}
                values += [arguments.get(name, default) for arguments in _arguments(script, function)] or [{}]
    return [value for value in values if value.get("name") != name]


def _arguments(script, function):
    # type: (Script, dict[str, t.Any]) -> list[dict[str, t.Any]]
    """Return the arguments of each call of a function, or none if it may also be called in another way."""
    for name, definition in script.definitions.items():
        if definition is function:
            calls = [
                call for call in nodes_of(script.statements, "CallExpression") if call["callee"].get("name") == name
            ]
            mentions = [word for word in nodes_of(script.statements, "Identifier") if word["name"] == name]
            if len(mentions) == len(calls) + 1:
                return [arguments_of(call) for call in calls]
    return []
