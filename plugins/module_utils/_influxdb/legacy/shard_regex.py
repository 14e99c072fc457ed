# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Validates and compares the regular expressions of shard spaces.

The server accepts /text/, /text/i and text, and matches anywhere in a series name. Only expressions of literals, dots, simple classes
and anchors can be compared.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import collections
import re

from ansible.module_utils.common.text.converters import to_native, to_text

from ..._errors import FleetError

try:
    from typing import Any, FrozenSet, List, Optional, Set, Tuple  # noqa: F401 (read by type comments)
except ImportError:  # Python 2.7 on the node has no typing
    pass

UNSUPPORTED_IN_GO = re.compile(r"\(\?(?:[=!(#]|<[=!]|P=)|\\[1-9Z]")
"""Look-arounds, conditionals, comments and backreferences, which Python supports and Go does not."""
GO_ONLY = re.compile(r"\\[pPQECz]|\[\[:|\(\?[a-zA-Z]*[U-]|.\(\?[a-zA-Z]+\)")
"""Go syntax that Python cannot validate."""

TOKEN = re.compile(
    r"(?P<gap>\.\*)|(?P<any>\.)|(?P<start>\^)|(?P<end>\$)|\\(?P<escaped>[^\w\s])|(?P<plain>[^\\.*+?^$()\[\]{}|])"
    r"|\[(?P<class>[^\]\\^\[][^\]\\\[]*)\]",
    re.UNICODE,
)
ALL = re.compile(r"^\^?\.[*+]\$?$|^\^?\.$")

Shape = collections.namedtuple("Shape", ["start", "sets", "end"])
"""A sequence of code point sets (None: any), optionally anchored at either end."""

EVERYTHING = Shape(False, (), False)


def parts_of(regex):
    # type: (str) -> Tuple[str, bool]
    """Return the pattern that the server compiles, and whether it ignores case."""
    text = to_text(regex)
    if not text.startswith(u"/"):
        return text, False
    return (text[1:-2], True) if text.endswith(u"/i") else (text[1:-1], False)


def query_regex(regex):
    # type: (str) -> str
    """Return the expression between slashes, for a query."""
    pattern, ignores_case = parts_of(regex)
    return u"/{0}/{1}".format(re.sub(r"\\?/", r"\\/", pattern), u"i" * ignores_case)


def check_regex(regex):
    # type: (str) -> None
    """Reject an expression that is invalid or that the server would misread."""
    text = to_text(regex)
    if text.startswith(u"/") and (len(text) < 2 or text == u"/i" or not text.endswith((u"/", u"/i"))):
        raise _bad(
            regex, "it begins with a slash and does not end with / or /i, so that the server would cut off its end"
        )
    pattern = parts_of(regex)[0]
    if not pattern:
        raise _bad(regex, "it is empty")
    if UNSUPPORTED_IN_GO.search(pattern):
        raise _bad(regex, "Go does not support look-arounds, conditionals, comments or backreferences")
    if not GO_ONLY.search(pattern):
        try:
            re.compile(pattern)
        except re.error as error:
            raise _bad(regex, str(error))


def _bad(regex, why):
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
    left, right = shape(first), shape(second)
    if EVERYTHING in (left, right):
        return "same" if left == right else "covers" if left == EVERYTHING else "within"
    if left is None or right is None:
        return "unknown"
    if not _intersect(left, right):
        return "disjoint"
    covers, within = _covers(left, right), _covers(right, left)
    if covers:
        return "same" if within else "covers"
    if within:
        return "within"
    return "unknown" if None in (covers, within) else "overlaps"


def shape(regex):
    # type: (str) -> Optional[Shape]
    """Parse an expression. Return None if it cannot be compared."""
    pattern, ignore_case = parts_of(regex)
    if ALL.match(pattern):
        return EVERYTHING
    if ignore_case and re.search(u"[^\\x00-\\x7f]", pattern):
        return None
    kinds, sets = _tokens(pattern, ignore_case)
    start, end = kinds[:1] == ["start"], kinds[-1:] == ["end"]
    kinds, sets = kinds[start : len(kinds) - end], sets[start : len(sets) - end]
    opened, closed = kinds[:1] == ["gap"], kinds[-1:] == ["gap"]
    kinds, sets = kinds[opened : len(kinds) - closed], sets[opened : len(sets) - closed]
    if not any(sets) or set(kinds) - {"set"}:
        return None
    return Shape(start and not opened, tuple(sets), end and not closed)


def _tokens(pattern, ignore_case):
    # type: (str, bool) -> Tuple[List[str], List[Any]]
    """Return the token types (set, gap, start, end), and the code points of the sets."""
    kinds = []  # type: List[str]
    sets = []  # type: List[Any]
    position = 0
    while position < len(pattern):
        found = TOKEN.match(pattern, position)
        if not found:
            return ["other"], [None]
        position = found.end()
        kind = str(found.lastgroup)
        kinds.append(kind if kind in ("gap", "start", "end") else "set")
        sets.append(_points(kind, found.group(kind), ignore_case) if kinds[-1] == "set" else None)
    return kinds, sets


def _points(kind, text, ignore_case):
    # type: (str, str, bool) -> Optional[FrozenSet[int]]
    if kind == "any":
        return None
    points = set()  # type: Set[int]
    for found in re.finditer(u"(.)-(.)|(.)", text if kind == "class" else u"", re.DOTALL):
        first, last = found.group(1) or found.group(3), found.group(2) or found.group(3)
        points.update(range(ord(first), ord(last) + 1))
    if kind != "class":
        points.add(ord(text))
    if ignore_case:
        points.update([point ^ 32 for point in points if chr(point).isalpha()])
    return frozenset(points)


def _covers(one, two):
    # type: (Shape, Shape) -> Optional[bool]
    """Return whether the first matches everything that the second does; None if unknown."""
    if (one.start and not two.start) or (one.end and not two.end):
        return False
    if any(_fits(one, two, place, _within) for place in _offsets(one, len(two.sets))):
        return True
    # An unanchored expression might still match every name, at different offsets.
    is_plain = all(two.sets) and all(len(points) == 1 for points in two.sets) and all(one.sets)
    return False if one.start or one.end or is_plain else None


def _intersect(one, two):
    # type: (Shape, Shape) -> bool
    """Return whether some name matches both."""
    for bound, other in ((one, two), (two, one)):
        if bound.start and bound.end:
            return any(_fits(other, bound, place, _share) for place in _offsets(other, len(bound.sets)))
    starts = zip(one.sets, two.sets) if one.start and two.start else ()
    ends = zip(reversed(one.sets), reversed(two.sets)) if one.end and two.end else ()
    return all(_share(points, other) for pairs in (starts, ends) for points, other in pairs)


def _offsets(inner, length):
    # type: (Shape, int) -> List[int]
    """Return the offsets that a shape's anchors allow in a sequence of this length."""
    last = length - len(inner.sets)
    return [place for place in range(last + 1) if not (inner.start and place) and not (inner.end and place != last)]


def _fits(inner, outer, place, agree):
    # type: (Shape, Shape, int, Any) -> bool
    return all(agree(outer.sets[place + index], points) for index, points in enumerate(inner.sets))


def _within(points, other):
    # type: (Optional[FrozenSet[int]], Optional[FrozenSet[int]]) -> bool
    return other is None or (points is not None and points <= other)


def _share(points, other):
    # type: (Optional[FrozenSet[int]], Optional[FrozenSet[int]]) -> bool
    return points is None or other is None or bool(points & other)
