# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Compares two continuous queries by meaning.

A server does not store the text that it was given. It parses the statement and prints it again, with its own quotes, units and
number of decimals, and with the database and the default retention policy before each measurement. Texts that differ only in that
way mean the same. Any other difference counts, also one that happens to give the same results.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import collections
import decimal
import re

try:
    from typing import Any, List  # noqa: F401 (read by type comments)
except ImportError:  # Python 2.7 on the node has no typing
    pass

Token = collections.namedtuple("Token", ["kind", "value"])
NAME, DURATION, NUMBER, TEXT = "name", "duration", "number", "text"
DOT = Token(TEXT, u".")

NANOSECONDS = {u"ns": 1, u"u": 10**3, u"\u00b5": 10**3, u"ms": 10**6, u"s": 10**9, u"m": 60 * 10**9, u"h": 3600 * 10**9}
NANOSECONDS.update({u"d": 24 * NANOSECONDS[u"h"], u"w": 168 * NANOSECONDS[u"h"]})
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
    return _unqualified(_tokens(first), database, default_policy) == _unqualified(
        _tokens(second), database, default_policy
    )


def _tokens(statement):
    # type: (str) -> List[Token]
    statement = statement.strip().rstrip(u";")
    tokens = []
    for match in TOKEN.finditer(statement):
        tokens.append(_token(match, is_called=statement[match.end() : match.end() + 1] == u"("))
    return tokens


def _token(match, is_called):
    # type: (Any, bool) -> Token
    text = match.group()
    if match.group("quoted") is not None:
        return Token(NAME, match.group("quoted"))
    if match.group("duration"):
        return Token(DURATION, sum(int(count) * NANOSECONDS[unit] for count, unit in re.findall(DURATION_PART, text)))
    if match.group("number"):
        return Token(NUMBER, decimal.Decimal(text))
    if match.group("word"):
        if is_called or KEYWORDS.match(text.lower()):
            return Token(TEXT, text.lower())
        return Token(NAME, text)
    if text.startswith((u"=~", u"!~")):
        return Token(TEXT, text[:2] + text[2:].lstrip())
    return Token(TEXT, text)


def _unqualified(tokens, database, default_policy):
    # type: (List[Token], str, str) -> List[Token]
    """Return the tokens without the database and the policy that a measurement has by default."""
    own_database, own_policy = Token(NAME, database), Token(NAME, default_policy)
    kept = []  # type: List[Token]
    position = 0
    while position < len(tokens):
        ahead = tokens[position : position + 4]
        has_database = ahead[:2] == [own_database, DOT] and ahead[3:] == [DOT]
        has_policy = ahead[:2] == [own_policy, DOT] and ahead[3:] != [DOT]
        starts_name = kept[-1:] != [DOT]
        if starts_name and ahead[:3] == [own_database, DOT, DOT]:
            position += 3
        elif starts_name and (has_database or has_policy):
            position += 2
        else:
            kept.append(tokens[position])
            position += 1
    return kept
