# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Checks that an InfluxQL statement only reads, and closes its time range.

A write to a clone could reach a subscriber, so the check refuses what it cannot be sure of. A statement must begin
with SELECT or SHOW, and have no INTO and no semicolon outside quotes. From its first slash on, it must not have them
inside quotes either. Comments and a last semicolon are dropped, and what is sent is rebuilt from the checked tokens.

This is a tokenizer and no parser: a statement that passes may still be invalid, or expensive.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import collections
import re

from ansible.module_utils.common.text.converters import to_native, to_text

from ... import _annotations as t  # noqa: F401
from ..._errors import FleetError
from ..api.query import UNQUOTABLE
from ..api.timestamps import BILLION, format_time

QUOTED = r"""'(?:\\.|[^\\'])*'|"(?:\\.|[^\\"])*\""""
BLANK = re.compile(r"(?s)(?:\s|--[^\n]*|/\*.*?\*/)+")
TOKEN = re.compile(QUOTED + r"|now\s*\(\s*\)|(?:fill|tz)\s*\(|[a-z_][a-z0-9_]*|.", re.IGNORECASE)
PATTERN = re.compile(r"/(?:\\/|[^/])*/")
BEFORE_PATTERN = ("SELECT", "FROM", "BY", "~", "=", ",", "(", ".")
"""After any other token, a slash divides."""
AFTER_WHERE = ("GROUP", "FILL(", "ORDER", "LIMIT", "OFFSET", "SLIMIT", "SOFFSET", "TZ(")
"""The clauses that can follow the conditions of a SELECT."""
WRITES = re.compile(r"(?i);|(?<![a-z_])into(?![a-z0-9_])")
INCOMPLETE = {
    "'": "has an unclosed quote",
    '"': "has an unclosed quote",
    "$": "has a dashboard's variable: write its value, such as time > now() - 1h for $timeFilter",
}
"""The tokens that show an unfinished statement, each with its message."""
UNITS = {"NS": 1, "U": 10**3, "MS": 10**6, "S": BILLION, "M": 60 * BILLION, "H": 3600 * BILLION}
UNITS.update(D=24 * UNITS["H"], W=7 * 24 * UNITS["H"])
INTERVAL = re.compile(r"TIME\((\d+)(NS|MS|[USMHDW])")
KEYS = ("database", "query", "name", "org")
SHAPE = "must be a dictionary with database, query and optionally name"
FLUX_NEEDS_V2 = "is neither SELECT nor SHOW, and Flux runs only between two versions of 2.x"

Token = collections.namedtuple("Token", ["word", "text"])
"""word: in capitals and without blanks. text: as it is sent, with one blank before it if it had any."""


def is_flux(entry):
    # type: (dict[str, t.Any]) -> bool
    """Return whether an item of the trial queries is meant as Flux. Whether it only reads is up to flux_guard.py."""
    tokens = _tokens(entry["query"])
    if not tokens or tokens[0].word in ("SELECT", "SHOW"):
        return False
    return not entry.get("database") or u"|>" in to_text(entry["query"])


def validate(queries, allows_flux=False):
    # type: (t.Any, bool) -> None
    """Raise FleetError unless each item has a database and a query that cannot write, or is Flux where that runs."""
    if not isinstance(queries, list):
        raise FleetError("The trial queries are not a list. Each " + SHAPE)
    problems = []
    for number, entry in enumerate(queries, 1):
        problem = _entry_problem(entry, allows_flux)
        if problem:
            problems.append("{0} {1}".format(entry_label(number, entry), problem))
    if problems:
        raise FleetError(". ".join(problems))


def _entry_problem(entry, allows_flux):
    # type: (t.Any, bool) -> str
    """Return what is wrong with an item of the trial queries, or ""."""
    if not isinstance(entry, dict):
        return SHAPE
    has_unknown_keys = not set(entry) <= set(KEYS)
    if not entry.get("query") or has_unknown_keys:
        return SHAPE
    if is_flux(entry):
        return "" if allows_flux else FLUX_NEEDS_V2
    if not entry.get("database") or "org" in entry:
        return SHAPE
    return _hazard(_tokens(entry["query"]))


def entry_label(number, entry):
    # type: (int, t.Any) -> str
    """Return how a message refers to an item. Its text is not quoted: a refused one may hold a password."""
    if isinstance(entry, dict) and entry.get("name"):
        return 'Trial query {0} ("{1}")'.format(number, to_native(entry["name"]))
    return "Trial query {0}".format(number)


def _hazard(tokens):
    # type: (list[Token]) -> str
    """Return why a statement must not be sent, or ""."""
    if not tokens or tokens[0].word not in ("SELECT", "SHOW"):
        return "could write: it is neither SELECT nor SHOW"
    if UNQUOTABLE.search(_text(tokens)):
        return "has a character that InfluxQL cannot express"

    # The server may disagree about where a regular expression is. So after a slash, quotes excuse nothing.
    slash = _first_slash(tokens)
    before_slash = tokens[:slash]
    after_slash = tokens[slash:]
    unquoted = re.sub(QUOTED, u" ", _text(before_slash))
    write = WRITES.search(unquoted + _text(after_slash))
    if write:
        cause = "a semicolon" if write.group() == u";" else "INTO"
        hint = r" (in a regular expression, write \x3b or [i]nto)" if after_slash else ""
        return "could write: it has " + cause + hint
    for token in before_slash:
        if token.word in INCOMPLETE:
            return INCOMPLETE[token.word]
    return ""


def _first_slash(tokens):
    # type: (list[Token]) -> int
    """Return the index of the first division or regular expression, or the number of tokens."""
    for index, token in enumerate(tokens):
        if token.word.startswith("/"):
            return index
    return len(tokens)


def _tokens(query):
    # type: (t.Any) -> list[Token]
    """Split a statement. Comments and a last semicolon are left out."""
    text = to_text(query)
    tokens = []  # type: list[Token]
    position = 0
    while True:
        blank = BLANK.match(text, position)
        if blank:
            position = blank.end()
        match = None
        if tokens and tokens[-1].word in BEFORE_PATTERN:
            match = PATTERN.match(text, position)
        if not match:
            match = TOKEN.match(text, position)
        if not match:  # the end of the text
            break
        word = u"".join(match.group().upper().split())
        space = u" " if blank and tokens else u""
        tokens.append(Token(word, space + match.group()))
        position = match.end()
    if tokens and tokens[-1].word == ";":
        tokens.pop()
    return tokens


def _text(tokens):
    # type: (list[Token]) -> str
    return u"".join(token.text for token in tokens)


def _position(tokens, words):
    # type: (list[Token], t.Sequence[str]) -> int
    """Return the index of the first of some words outside parentheses, or the number of tokens."""
    depth = 0
    for index, token in enumerate(tokens):
        if not depth and token.word in words:
            return index
        if token.word.endswith("("):
            depth += 1
        elif token.word == ")":
            depth -= 1
    return len(tokens)


def continuous_select(stored):
    # type: (str) -> str
    """Return the SELECT of a continuous query without its INTO clause, or "" if the result could still write."""
    tokens = _tokens(stored)
    # The text is CREATE CONTINUOUS QUERY ... BEGIN SELECT ... INTO ... FROM ... END.
    begin = _position(tokens, ["BEGIN"])
    body = tokens[begin + 1 : -1]
    before_into = body[: _position(body, ["INTO"])]
    after_into = body[_position(body, ["FROM"]) :]
    select = before_into + after_into
    if _hazard(select) or tokens[-1].word != "END" or select[0].word != "SELECT":
        return ""
    return _text(select).strip()


def with_source(select, source):
    # type: (str, str) -> str
    """Return a SELECT with a quoted name in place of all its sources."""
    tokens = _tokens(select)
    before = tokens[: _position(tokens, ["FROM"])]
    after = tokens[_position(tokens, ("WHERE",) + AFTER_WHERE) :]
    return u"{0} FROM {1}{2}".format(_text(before), source, _text(after))


def interval_of(select):
    # type: (str) -> t.Optional[int]
    """Return the nanoseconds of GROUP BY time(), or None."""
    tokens = _tokens(select)
    grouping = tokens[_position(tokens, ["GROUP"]) :]
    interval = INTERVAL.search(u"".join(token.word for token in grouping))
    if not interval:
        return None
    number, unit = interval.groups()
    return int(number) * UNITS[unit]


def is_random(select):
    # type: (str) -> bool
    """Return whether a statement calls sample(), whose rows differ in every run."""
    words = [token.word for token in _tokens(select)]
    neighbors = zip(words, words[1:])
    return ("SAMPLE", "(") in neighbors


def closed(query, end, start=None):
    # type: (t.Any, int, t.Optional[int]) -> str
    """Return a statement with the time end in place of now(). Times are in nanoseconds.

    A SELECT also gets conditions that end it there, and begin it at any start. Its subqueries inherit these.
    """
    end_text = u"'{0}'".format(format_time(end))
    tokens = [Token(end_text, u" " + end_text) if token.word == "NOW()" else token for token in _tokens(query)]
    if tokens[0].word != "SELECT":
        return _text(tokens)

    after_where = _position(tokens, AFTER_WHERE)
    where = _position(tokens[:after_where], ["WHERE"])
    conditions = []
    if where < after_where:  # the statement has conditions of its own
        own_conditions = _text(tokens[where + 1 : after_where]).strip()
        conditions.append(u"({0})".format(own_conditions))
    if start is not None:
        conditions.append(u"time >= '{0}'".format(format_time(start)))
    conditions.append(u"time < " + end_text)
    return u"{0} WHERE {1}{2}".format(_text(tokens[:where]), u" AND ".join(conditions), _text(tokens[after_where:]))
