# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Checks that an operator's InfluxQL statement only reads, and closes its time range."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import re

from ansible.module_utils.common.text.converters import to_native, to_text

from ..._errors import FleetError
from ..api.query import UNQUOTABLE
from ..api.timestamps import format_time

try:
    from typing import Any, List, Tuple  # noqa: F401 (read by type comments)
except ImportError:  # Python 2.7 on the node has no typing
    pass

QUOTED = r"""'(?:\\.|[^\\'])*'|"(?:\\.|[^\\"])*\""""
BLANK = re.compile(r"(?s)(?:\s|--[^\n]*|/\*.*?\*/)+")
TOKEN = re.compile(QUOTED + r"|now\s*\(\s*\)|(?:fill|tz)\s*\(|[a-z_][a-z0-9_]*|.", re.IGNORECASE)
PATTERN = re.compile(r"/(?:\\/|[^/])*/")
BEFORE_PATTERN = ("SELECT", "FROM", "BY", "~", "=", ",", "(", ".")
"""After any other token, a slash divides."""
AFTER_WHERE = ("GROUP", "FILL(", "ORDER", "LIMIT", "OFFSET", "SLIMIT", "SOFFSET", "TZ(")
WRITES = re.compile(r"(?i);|(?<![a-z_])into(?![a-z0-9_])")
INCOMPLETE = {
    "'": "has an unclosed quote",
    '"': "has an unclosed quote",
    "$": "has a dashboard's variable: write its value, such as time > now() - 1h for $timeFilter",
}
KEYS = ("database", "query", "name")
SHAPE = "must be a dictionary with database, query and optionally name"


def validate(queries):
    # type: (Any) -> None
    """Raise FleetError unless each item has a database and a query that cannot write. A refused text may hold a password."""
    if not isinstance(queries, list):
        raise FleetError("The trial queries are not a list. Each " + SHAPE)
    problems = []
    for number, one in enumerate(queries, 1):
        item = one if isinstance(one, dict) else {}
        is_complete = item.get("database") and item.get("query") and set(item) <= set(KEYS)
        problem = _hazard(_tokens(item["query"])) if is_complete else SHAPE
        name = ' ("{0}")'.format(to_native(item["name"])) if item.get("name") else ""
        problems += ["Trial query {0}{1} {2}".format(number, name, problem)] if problem else []
    if problems:
        raise FleetError(". ".join(problems))


def _hazard(tokens):
    # type: (List[Tuple[str, str]]) -> str
    """The server may disagree about where a regular expression is. So after a slash, quotes excuse nothing."""
    texts = [text for _word, text in tokens]
    if not tokens or tokens[0][0] not in ("SELECT", "SHOW"):
        return "could write: it is neither SELECT nor SHOW"
    if UNQUOTABLE.search(u"".join(texts)):
        return "has a character that InfluxQL cannot express"
    slash = next((at for at, (word, _text) in enumerate(tokens) if word.startswith("/")), len(tokens))
    found = WRITES.search(re.sub(QUOTED, u" ", u"".join(texts[:slash])) + u"".join(texts[slash:]))
    if not found:
        return next((INCOMPLETE[word] for word, _text in tokens[:slash] if word in INCOMPLETE), "")
    hint = r" (in a regular expression, write \x3b or [i]nto)" if slash < len(tokens) else ""
    return "could write: it has " + ("a semicolon" if found.group() == u";" else "INTO") + hint


def _tokens(query):
    # type: (Any) -> List[Tuple[str, str]]
    """Return each token in capitals without blanks, and as it is sent. Comments and a last semicolon are left out."""
    found, text, at = [], to_text(query), 0  # type: List[Tuple[str, str]], str, int
    while True:
        blank = BLANK.match(text, at)
        at = blank.end() if blank else at
        match = (PATTERN.match(text, at) if found and found[-1][0] in BEFORE_PATTERN else None) or TOKEN.match(text, at)
        if not match:
            return found[:-1] if found and found[-1][0] == ";" else found
        found.append((u"".join(match.group().upper().split()), (u" " if blank and found else u"") + match.group()))
        at = match.end()


def closed(query, end):
    # type: (Any, int) -> str
    """Return a statement with a time in place of now(). A SELECT also ends there; its subqueries inherit that."""
    tokens, moment = _tokens(query), u"'{0}'".format(format_time(end))
    texts = [u" " + moment if word == "NOW()" else text for word, text in tokens]
    if tokens[0][0] != "SELECT":
        return u"".join(texts)
    depth, where, stop = 0, 0, len(tokens)
    for at, (word, _text) in enumerate(tokens):
        if not depth and word in AFTER_WHERE:
            stop = at
            break
        where = at if not depth and word == "WHERE" else where
        depth += word.endswith("(") - (word == ")")
    condition = u"({0}) AND ".format(u"".join(texts[where + 1 : stop]).strip()) if where else u""
    return u"{0} WHERE {1}time < {2}{3}".format(u"".join(texts[: where or stop]), condition, moment, u"".join(texts[stop:]))
