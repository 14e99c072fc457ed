# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Encodes stored values as line protocol, and recognizes those that it cannot carry (models/points.go of InfluxDB)."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import collections
import re

from ..formats import keys

try:
    from typing import Any, Iterable, List, Optional, Sequence, Tuple  # noqa: F401 (read by type comments)
except ImportError:  # Python 2.7 on the node has no typing
    pass

Value = collections.namedtuple("Value", ["series", "field", "time", "literal"])

# In a series key, any character that follows a backslash is text, even if that backslash follows another one.
# A tag value may begin with an unescaped equals sign.
_TAG = br",[^, =](?:[^, =]|(?<=\\)[, =])*(?<!\\)=[^, ](?:[^, =]|(?<=\\)[, =])*(?<!\\)"
SERIES = re.compile(br"(?![#\t\0])(?:[^, ]|(?<=\\)[, ])+(?<!\\)(?:" + _TAG + br")*\Z")
ESCAPED_FIELD = re.compile(br"(?![\t\0])(?:[^\\, =]|\\.)+(?<!\\)\Z", re.DOTALL)
DELIMITERS = re.compile(br'\\.|[ =,"\n]', re.DOTALL)
NOT_FINITE = (b"nan", b"inf", b"-inf")


class Unsigned(type(1 << 64)):  # type: ignore[misc]
    """An unsigned integer. The base class is long on Python 2.7."""


def literals(values):
    # type: (Sequence[Any]) -> List[bytes]
    """Encode one or more values of the same type."""
    first = values[0]
    if isinstance(first, float):
        return " ".join(map(repr, values)).encode("ascii").split()
    if isinstance(first, bool):
        return [b"true" if value else b"false" for value in values]
    if isinstance(first, bytes):
        return [b'"%s"' % value.replace(b"\\", b"\\\\").replace(b'"', b'\\"') for value in values]
    template = b"%du" if isinstance(first, Unsigned) else b"%di"
    return [template % value for value in values]


def series_key(measurement, tags):
    # type: (bytes, Iterable[Tuple[bytes, bytes]]) -> bytes
    """Return the key under which both sides of a comparison know a series."""
    pairs = [_escape_tag(name) + b"=" + _escape_tag(value) for name, value in sorted(tags) if value]
    return b",".join([measurement.replace(b",", b"\\,").replace(b" ", b"\\ ")] + pairs)


def _escape_tag(name):
    # type: (bytes) -> bytes
    return name.replace(b",", b"\\,").replace(b" ", b"\\ ").replace(b"=", b"\\=")


def _escape_field(name):
    # type: (bytes) -> bytes
    return _escape_tag(name).replace(b'"', b'\\"')


def line(value):
    # type: (Value) -> bytes
    return b"%s %s=%s %d\n" % (value.series, _escape_field(value.field), value.literal, value.time)


def lines(series, times, fields):
    # type: (bytes, Sequence[int], Sequence[Tuple[bytes, List[bytes]]]) -> bytes
    """Return one line per timestamp. fields: the name and the literals of each."""
    assignments = b",".join(_escape_field(name).replace(b"%", b"%%") + b"=%s" for name, _literals in fields)
    template = series.replace(b"%", b"%%") + b" " + assignments + b" %d\n"
    columns = [column for _name, column in fields]  # type: List[Any]
    return b"".join([template % row for row in zip(*(columns + [times]))])


def carries_series(series):
    # type: (bytes) -> bool
    return bool(SERIES.match(series))


def carries_field(field):
    # type: (bytes) -> bool
    """A second separator makes it ambiguous where the series key ends."""
    return field.isalnum() or (keys.SEPARATOR not in field and bool(ESCAPED_FIELD.match(_escape_field(field))))


def is_plain(name):
    # type: (bytes) -> bool
    """Return whether a series key or field name cannot affect where the server ends a line."""
    return b"\n" not in name and b"\\\\" not in name and b'\\"' not in name


def line_end(text):
    # type: (bytes) -> Optional[int]
    """Return the offset at which the server ends the first line; None if it would continue into a following line.

    The server splits lines by other escape rules than it parses them with, so a valid line can be cut short or swallow the next.
    """
    in_fields = quoted = False
    open_values = 0
    for match in DELIMITERS.finditer(text):
        mark = match.group()
        in_fields = in_fields or mark == b" "
        if mark == b"\n" and not quoted:
            return match.end()
        if in_fields and not quoted and mark in (b"=", b","):
            open_values += 1 if mark == b"=" else -1
        elif mark == b'"' and open_values > 0:
            quoted = not quoted
    return None


def survives(value):
    # type: (Value) -> bool
    """Return whether a value with valid names arrives intact, at least in a request of its own."""
    text = line(value)
    return value.literal not in NOT_FINITE and line_end(text) in (None, len(text))
