# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Validates and compares the regular expressions of shard spaces.

The server accepts /text/, /text/i and text, and matches anywhere in a series name. It compiles with Go, for which
Python's compiler stands in here: syntax that only Python has is rejected, and an expression with syntax that only Go
has is not compiled at all.

Two expressions are compared by their shapes: a fixed sequence of characters, each from a set, and optional anchors. So
only literals, dots, simple classes, anchors, and .* at either end can be compared. For anything else the relation is
"unknown", unless the two are written alike or one of them matches everything.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import collections
import re

from ansible.module_utils.common.text.converters import to_native, to_text

from ... import _annotations as t
from ..._errors import FleetError

Characters = t.Optional[t.FrozenSet[int]]  # code points, or None for any character

UNSUPPORTED_IN_GO = re.compile(r"\(\?(?:[=!(#]|<[=!]|P=)|\\[1-9Z]")
"""Look-arounds, conditionals, comments and backreferences, which Python supports and Go does not."""
GO_ONLY = re.compile(r"\\[pPQECz]|\[:\^?[a-z]+:\]|\(\?[a-zA-Z]*[U-]|.\(\?[a-zA-Z]+\)")
"""Go syntax that Python cannot validate."""

POSIX_CLASSES = {
    "[:alnum:]": "0-9A-Za-z",
    "[:alpha:]": "A-Za-z",
    "[:ascii:]": r"\x00-\x7f",
    "[:blank:]": r"\t-\t\x20-\x20",
    "[:cntrl:]": r"\x7f\x00-\x1f",
    "[:digit:]": "0-9",
    "[:graph:]": "!-~",
    "[:lower:]": "a-z",
    "[:print:]": " -~",
    "[:punct:]": r"!-/:-@\[-`{-~",
    "[:space:]": r" \t-\r",
    "[:upper:]": "A-Z",
    "[:word:]": "_0-9A-Za-z",
    "[:xdigit:]": "0-9A-Fa-f",
}
"""Each ends with a range, so that a hyphen after it stays a hyphen."""
ESCAPE_OR_CLASS = re.compile(r"\\.|\[\^?\]?(?:\[:[a-z]+:\]|\\.|[^\]\\])*\]")
ESCAPE_OR_POSIX_CLASS = re.compile(r"\\.|(?!^)\[:[a-z]+:\]")

TOKEN = re.compile(
    r"(?P<gap>\.\*)|(?P<any>\.)|(?P<start>\^)|(?P<end>\$)|\\(?P<escaped>[^\w\s])|(?P<plain>[^\\.*+?^$()\[\]{}|])"
    r"|\[(?P<class>[^\]\\^\[][^\]\\\[]*)\]",
    re.UNICODE,
)
CLASS_ITEM = re.compile(u"(?P<first>.)-(?P<last>.)|(?P<single>.)", re.DOTALL)
MATCHES_EVERYTHING = re.compile(r"^\^?\.[*+]\$?$|^\^?\.$")
NON_ASCII = re.compile(u"[^\\x00-\\x7f]")
CASE_BIT = 32
"""The bit in which an ASCII letter differs from its other case."""

Pattern = collections.namedtuple("Pattern", ["text", "ignores_case"])
"""What the server compiles of an expression."""
Shape = collections.namedtuple("Shape", ["start", "sets", "end"])
"""sets: the Characters at each position. start and end: whether the sequence is anchored there."""
_Token = collections.namedtuple("_Token", ["kind", "characters"])
"""kind: "start" (^), "end" ($), "gap" (.*), or "set" for one position. Only a set has characters."""

EVERYTHING = Shape(start=False, sets=(), end=False)


def parts_of(regex):
    # type: (str) -> Pattern
    """Return the pattern that the server compiles, and whether it ignores case."""
    text = to_text(regex)
    if not text.startswith(u"/"):
        return Pattern(text, ignores_case=False)
    if text.endswith(u"/i"):
        return Pattern(text[1:-2], ignores_case=True)
    return Pattern(text[1:-1], ignores_case=False)


def query_regex(regex):
    # type: (str) -> str
    """Return the expression between slashes, for a query."""
    pattern = parts_of(regex)
    # The query parser takes any backslash before a slash for its escape.
    text = pattern.text.replace(u"\\\\", u"\\x5c")
    with_escaped_slashes = re.sub(r"\\?/", r"\\/", text)
    flags = u"i" if pattern.ignores_case else u""
    return u"/{0}/{1}".format(with_escaped_slashes, flags)


def matches(regex, name):
    # type: (str, str) -> t.Optional[bool]
    """Return whether the server would match a series name, or None if Python may read the expression differently."""
    pattern = parts_of(regex)
    folds_unicode = pattern.ignores_case and NON_ASCII.search(pattern.text)
    text = ESCAPE_OR_CLASS.sub(lambda match: _without_posix_classes(match.group()), pattern.text)
    if folds_unicode or GO_ONLY.search(text):
        return None
    # Go's classes, such as \w, are ASCII. So are those of Python 2.7, which lacks the flag.
    flags = getattr(re, "ASCII", 0)
    if pattern.ignores_case:
        flags |= re.IGNORECASE
    try:
        return bool(re.search(text, name, flags))
    except re.error:
        return None


def _without_posix_classes(text):
    # type: (str) -> str
    """Spell out the POSIX classes within a pair of brackets. Python would read their names as characters."""
    return ESCAPE_OR_POSIX_CLASS.sub(lambda match: POSIX_CLASSES.get(match.group(), match.group()), text)


def check_regex(regex):
    # type: (str) -> None
    """Reject an expression that is invalid or that the server would misread."""
    text = to_text(regex)
    if text.startswith(u"/") and not text[1:].endswith((u"/", u"/i")):
        why = "it begins with a slash and does not end with / or /i, so that the server would cut off its end"
        raise _invalid_regex(regex, why)
    pattern = parts_of(regex).text
    if not pattern:
        raise _invalid_regex(regex, "it is empty")
    if UNSUPPORTED_IN_GO.search(pattern):
        raise _invalid_regex(regex, "Go does not support look-arounds, conditionals, comments or backreferences")
    if not GO_ONLY.search(pattern):
        try:
            re.compile(pattern)
        except re.error as error:
            raise _invalid_regex(regex, str(error))


def _invalid_regex(regex, why):
    # type: (str, str) -> FleetError
    return FleetError(
        "The regex {0!r} is invalid: {1}".format(to_native(regex), why),
        "a regular expression of Go (RE2), such as /^[A-Z].*/, or /.*/ for every series",
        "correct regex",
        reason="regex",
    )


def relation(first, second):
    # type: (str, str) -> str
    """Return how the first expression relates to the second: same, covers, within, overlaps, disjoint or unknown."""
    if parts_of(first) == parts_of(second):
        return "same"
    left = shape(first)
    right = shape(second)
    if left == EVERYTHING:
        return "same" if right == EVERYTHING else "covers"
    if right == EVERYTHING:
        return "within"
    if left is None or right is None:
        return "unknown"
    if not _intersect(left, right):
        return "disjoint"

    covers = _covers(left, right)
    is_within = _covers(right, left)
    if covers and is_within:
        return "same"
    if covers:
        return "covers"
    if is_within:
        return "within"
    if covers is None or is_within is None:
        return "unknown"
    return "overlaps"


def shape(regex):
    # type: (str) -> t.Optional[Shape]
    """Parse an expression. Return None if it cannot be compared."""
    pattern = parts_of(regex)
    if MATCHES_EVERYTHING.match(pattern.text):
        return EVERYTHING
    if pattern.ignores_case and NON_ASCII.search(pattern.text):
        return None
    tokens = _tokenize(pattern)
    if tokens is None:
        return None

    is_start_anchored = _strip(tokens, 0, "start")
    is_end_anchored = _strip(tokens, -1, "end")
    # .* at either end cancels the anchor there.
    if _strip(tokens, 0, "gap"):
        is_start_anchored = False
    if _strip(tokens, -1, "gap"):
        is_end_anchored = False

    if any(token.kind != "set" for token in tokens):
        return None
    sets = tuple(token.characters for token in tokens)
    names_a_character = any(sets)
    if not names_a_character:
        return None
    return Shape(is_start_anchored, sets, is_end_anchored)


def _strip(tokens, index, kind):
    # type: (list[_Token], int, str) -> bool
    """Remove the first (index 0) or last (-1) token if it is of a kind, and return whether it was."""
    if tokens and tokens[index].kind == kind:
        del tokens[index]
        return True
    return False


def _tokenize(pattern):
    # type: (Pattern) -> t.Optional[list[_Token]]
    """Return the tokens of a pattern, or None if it has any other syntax."""
    tokens = []
    position = 0
    while position < len(pattern.text):
        match = TOKEN.match(pattern.text, position)
        if not match:
            return None
        position = match.end()
        syntax = str(match.lastgroup)
        if syntax in ("gap", "start", "end"):
            tokens.append(_Token(syntax, None))
        else:
            tokens.append(_Token("set", _characters(syntax, match.group(syntax), pattern.ignores_case)))
    return tokens


def _characters(syntax, text, ignores_case):
    # type: (str, str, bool) -> Characters
    """Return what one position matches. syntax: the name of its group in TOKEN."""
    if syntax == "any":
        return None
    code_points = _class_code_points(text) if syntax == "class" else {ord(text)}
    if ignores_case:
        letters = [point for point in code_points if chr(point).isalpha()]
        code_points.update(letter ^ CASE_BIT for letter in letters)
    return frozenset(code_points)


def _class_code_points(text):
    # type: (str) -> set[int]
    """Return the code points of a class, given without its brackets."""
    code_points = set()
    for match in CLASS_ITEM.finditer(text):
        if match.group("single"):
            code_points.add(ord(match.group("single")))
        else:
            code_points.update(range(ord(match.group("first")), ord(match.group("last")) + 1))
    return code_points


def _covers(general, specific):
    # type: (Shape, Shape) -> t.Optional[bool]
    """Return whether the first shape matches every name that the second does; None if that is unknown."""
    if general.start and not specific.start:
        return False
    if general.end and not specific.end:
        return False
    if _fits_somewhere(general, specific, _is_subset):
        return True
    if general.start or general.end:
        return False

    is_literal = all(characters and len(characters) == 1 for characters in specific.sets)
    has_no_dot = all(general.sets)
    if is_literal and has_no_dot:
        return False
    # An unanchored expression might still match every name, at different offsets.
    return None


def _intersect(first, second):
    # type: (Shape, Shape) -> bool
    """Return whether some name matches both shapes."""
    # A shape with both anchors is the whole name, so the other one has to fit into it.
    if first.start and first.end:
        return _fits_somewhere(second, first, _share_a_character)
    if second.start and second.end:
        return _fits_somewhere(first, second, _share_a_character)

    # Otherwise a name can be long enough for both, and only the positions that both anchor can conflict.
    aligned = []
    if first.start and second.start:
        aligned += list(zip(first.sets, second.sets))
    if first.end and second.end:
        aligned += list(zip(reversed(first.sets), reversed(second.sets)))
    return all(_share_a_character(characters, others) for characters, others in aligned)


def _fits_somewhere(inner, outer, agree):
    # type: (Shape, Shape, t.Callable[[Characters, Characters], bool]) -> bool
    """Return whether inner can be laid over outer so that agree(outer's set, inner's set) holds at each position.

    Only the offsets that inner's anchors allow are tried.
    """
    last_offset = len(outer.sets) - len(inner.sets)
    for offset in range(last_offset + 1):
        if inner.start and offset != 0:
            continue
        if inner.end and offset != last_offset:
            continue
        if all(agree(outer_set, inner_set) for outer_set, inner_set in zip(outer.sets[offset:], inner.sets)):
            return True
    return False


def _is_subset(characters, others):
    # type: (Characters, Characters) -> bool
    if others is None:
        return True
    return characters is not None and characters <= others


def _share_a_character(characters, others):
    # type: (Characters, Characters) -> bool
    if characters is None or others is None:
        return True
    return bool(characters & others)
