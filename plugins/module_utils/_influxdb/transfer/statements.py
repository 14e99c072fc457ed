# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Compares two continuous queries by meaning.

A server does not store the text that it was given. It parses the statement and prints it again, with its own quotes,
units and number of decimals, and with the database and the default retention policy before each measurement. Texts that
differ only in that way mean the same. Any other difference counts, also one that happens to give the same results.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import collections
import decimal
import re

from ... import _annotations as t  # noqa: F401
from ..api.durations import NANOSECONDS

Token = collections.namedtuple("Token", ["kind", "value"])
NAME = "name"
DURATION = "duration"
NUMBER = "number"
TEXT = "text"
DOT = Token(TEXT, u".")

DURATION_PART = u"(\\d+)(ns|ms|[u\u00b5smhdw])"
TOKEN = re.compile(
    u"|".join(
        [
            r'"(?P<quoted>(?:[^"\\]|\\.)*)"',
            r"'(?:[^'\\]|\\.)*'",
            u"(?P<duration>(?:{0})+)(?![A-Za-z_])".format(DURATION_PART),
            r"(?P<number>\d+\.?\d*)",
            r"(?P<word>\w+)",
            r"[=!]~\s*/(?:[^/\\]|\\.)*/",
            r"\S",
        ]
    ),
    re.UNICODE | re.DOTALL,
)
KEYWORDS = re.compile(
    u"(and|as|begin|by|continuous|create|end|every|false|for|from|group|into|on|or|query|resample|select|true|where)$"
)
"""The words whose case does not matter. That of a function does not either."""


def same_query(first, second, database, default_policy):
    # type: (str, str, str, str) -> bool
    """Return whether two continuous queries of a database mean the same."""
    first_tokens = _unqualified(_tokens(first), database, default_policy)
    second_tokens = _unqualified(_tokens(second), database, default_policy)
    return first_tokens == second_tokens


def _tokens(statement):
    # type: (str) -> list[Token]
    statement = statement.strip().rstrip(u";")
    tokens = []
    for match in TOKEN.finditer(statement):
        is_called = statement.startswith(u"(", match.end())
        tokens.append(_token(match, is_called))
    return tokens


def _token(match, is_called):
    # type: (t.Any, bool) -> Token
    """Return a token that is equal for all spellings of a match. is_called: a parenthesis follows it."""
    text = match.group()
    if match.group("quoted") is not None:
        return Token(NAME, match.group("quoted"))
    if match.group("duration"):
        parts = re.findall(DURATION_PART, text)
        return Token(DURATION, sum(int(count) * NANOSECONDS[unit] for count, unit in parts))
    if match.group("number"):
        return Token(NUMBER, decimal.Decimal(text))
    if match.group("word"):
        if is_called or KEYWORDS.match(text.lower()):
            return Token(TEXT, text.lower())
        return Token(NAME, text)
    if text.startswith((u"=~", u"!~")):
        operator = text[:2]
        pattern = text[2:].lstrip()
        return Token(TEXT, operator + pattern)
    return Token(TEXT, text)


def _unqualified(tokens, database, default_policy):
    # type: (list[Token], str, str) -> list[Token]
    """Return the tokens without the database and the policy that a measurement has by default."""
    kept = []  # type: list[Token]
    position = 0
    while position < len(tokens):
        is_within_name = bool(kept) and kept[-1] == DOT
        if not is_within_name:
            skipped = _default_prefix_length(tokens[position : position + 4], database, default_policy)
            if skipped:
                position += skipped
                continue
        kept.append(tokens[position])
        position += 1
    return kept


def _default_prefix_length(ahead, database, default_policy):
    # type: (list[Token], str, str) -> int
    """Return how many of the next four tokens only repeat the default database or policy, with their dots."""
    own_database = Token(NAME, database)
    own_policy = Token(NAME, default_policy)
    has_three_parts = ahead[3:] == [DOT]
    if ahead[:3] == [own_database, DOT, DOT]:  # DATABASE..MEASUREMENT
        return 3
    if has_three_parts and ahead[:2] == [own_database, DOT]:  # DATABASE.POLICY.MEASUREMENT
        return 2
    if not has_three_parts and ahead[:2] == [own_policy, DOT]:  # POLICY.MEASUREMENT
        return 2
    return 0
