# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Encodes stored values as line protocol, and recognizes those that it cannot carry.

A shard can hold names and values that the server's own parser (models/points.go of InfluxDB) would reject or misread.
A value arrives intact if carries_series(), carries_field() and survives() all hold. If its names are not is_plain(),
the line may also need a request of its own; see line_end(). The encoding functions check none of this.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import collections
import re

from ... import _annotations as t  # noqa: F401
from ..formats import keys

Value = collections.namedtuple("Value", ["series", "field", "time", "literal"])
"""series: the escaped series key. field: the unescaped name. literal: the value as line protocol writes it."""

# In a series key, any character that follows a backslash is text, even if that backslash follows another one.
# A tag value may begin with an unescaped equals sign.
_TAG = br",[^, =](?:[^, =]|(?<=\\)[, =])*(?<!\\)=[^, ](?:[^, =]|(?<=\\)[, =])*(?<!\\)"
SERIES = re.compile(br"(?![#\t\0])(?:[^, ]|(?<=\\)[, ])+(?<!\\)(?:" + _TAG + br")*\Z")
ESCAPED_FIELD = re.compile(br"(?![\t\0])(?:[^\\, =]|\\.)+(?<!\\)\Z", re.DOTALL)
DELIMITERS = re.compile(br'\\.|[ =,"\n]', re.DOTALL)
"""The characters that decide where a line ends, and escape sequences, which hide them."""
NOT_FINITE = (b"nan", b"inf", b"-inf")


class Unsigned(type(1 << 64)):  # type: ignore[misc]
    """An unsigned integer. The base class is long on Python 2.7."""


def literals(values):
    # type: (t.Sequence[t.Any]) -> list[bytes]
    """Encode one or more values of the same type."""
    first = values[0]
    if isinstance(first, float):
        text = " ".join(map(repr, values))  # so that all are encoded in one call
        return text.encode("ascii").split()
    if isinstance(first, bool):
        return [b"true" if value else b"false" for value in values]
    if isinstance(first, bytes):
        return [b'"%s"' % value.replace(b"\\", b"\\\\").replace(b'"', b'\\"') for value in values]
    template = b"%du" if isinstance(first, Unsigned) else b"%di"
    return [template % value for value in values]


def series_key(measurement, tags):
    # type: (bytes, t.Iterable[tuple[bytes, bytes]]) -> bytes
    """Return the key under which both sides of a comparison know a series: sorted tags, without empty ones."""
    pairs = [_escape_tag(name) + b"=" + _escape_tag(value) for name, value in sorted(tags) if value]
    escaped_measurement = measurement.replace(b",", b"\\,").replace(b" ", b"\\ ")
    return b",".join([escaped_measurement] + pairs)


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
    # type: (bytes, t.Sequence[int], t.Sequence[tuple[bytes, list[bytes]]]) -> bytes
    """Return one line per timestamp. fields: the name and the literals of each."""
    # The lines are formatted from one template, in which a percent sign of a name must be doubled.
    assignments = b",".join(_escape_field(name).replace(b"%", b"%%") + b"=%s" for name, _literals in fields)
    template = series.replace(b"%", b"%%") + b" " + assignments + b" %d\n"
    columns = [column for _name, column in fields]  # type: list[t.Any]
    columns.append(times)
    return b"".join([template % row for row in zip(*columns)])


def carries_series(series):
    # type: (bytes) -> bool
    """Return whether line protocol can express a stored series key."""
    return bool(SERIES.match(series))


def carries_field(field):
    # type: (bytes) -> bool
    """Return whether line protocol can express a field name."""
    if field.isalnum():
        return True
    # A second separator makes it ambiguous where the series key ends.
    if keys.SEPARATOR in field:
        return False
    return bool(ESCAPED_FIELD.match(_escape_field(field)))


def is_plain(name):
    # type: (bytes) -> bool
    """Return whether a series key or field name cannot affect where the server ends a line."""
    return b"\n" not in name and b"\\\\" not in name and b'\\"' not in name


def line_end(text):
    # type: (bytes) -> t.Optional[int]
    """Return the offset at which the server ends the first line; None if it would continue into a following line.

    The server splits lines by other escape rules than it parses them with, so a valid line can be cut short or swallow
    the next.
    """
    is_in_fields = False
    is_quoted = False
    open_values = 0  # equals signs minus commas among the fields; only in a value does a quotation mark count
    for match in DELIMITERS.finditer(text):
        mark = match.group()
        if mark == b" ":
            is_in_fields = True
        elif mark == b'"':
            if open_values > 0:
                is_quoted = not is_quoted
        elif is_quoted:
            continue
        elif mark == b"\n":
            return match.end()
        elif is_in_fields and mark == b"=":
            open_values += 1
        elif is_in_fields and mark == b",":
            open_values -= 1
    return None


def survives(value):
    # type: (Value) -> bool
    """Return whether a value with valid names arrives intact, at least in a request of its own."""
    text = line(value)
    if value.literal in NOT_FINITE:
        return False
    end = line_end(text)
    return end is None or end == len(text)
