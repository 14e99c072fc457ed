# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Flux's string literals, and the CSV in which a server returns the result of a query."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import csv
import json

from ansible.module_utils.common.text.converters import to_native, to_text

from ... import _annotations as t  # noqa: F401
from ..api.query import QueryFailed

QUERY = "a Flux query"
TABLE_HEADER = ["", "result", "table"]
ERROR_HEADER = ["error", "reference"]
MAX_CELL = 1 << 30


def literal(text):
    # type: (str) -> str
    """Quote a string. In Flux, ${ would begin an expression."""
    text = to_text(text)
    for special in (u"\\", u'"', u"${"):
        text = text.replace(special, u"\\" + special)
    return u'"' + text + u'"'


def rows_of(pieces):
    # type: (t.Iterable[bytes]) -> t.Iterator[dict[str, str]]
    """Yield the rows of a response without annotations, as they arrive. Raises QueryFailed for any other response."""
    return (row for row, _types in typed_rows_of(pieces))


def typed_rows_of(pieces):
    # type: (t.Iterable[bytes]) -> t.Iterator[tuple[dict[str, str], dict[str, str]]]
    """Like rows_of(), with each row's types by column if the response has the annotation datatype."""
    csv.field_size_limit(MAX_CELL)  # the default is less than a string field can hold
    leading = len(TABLE_HEADER)
    header = []  # type: list[str]
    annotation = []  # type: list[str]
    types = {}  # type: dict[str, str]
    try:
        for record in csv.reader(_lines(pieces)):
            cells = [to_text(cell) for cell in record]
            if not cells:  # a table with other columns may follow
                header = []
            elif cells[0] == "#datatype":
                header = []
                annotation = cells
            elif header[:leading] == TABLE_HEADER and len(cells) == len(header):
                yield dict(zip(header[leading:], cells[leading:])), types
            elif header[-2:] == ERROR_HEADER:
                raise QueryFailed(u" ".join(cells).strip(), QUERY)
            elif cells[:leading] == TABLE_HEADER or cells[-2:] == ERROR_HEADER:
                header = cells
                types = dict(zip(header[leading:], annotation[leading:]))
            else:
                raise QueryFailed("the response is not a table", QUERY)
    except csv.Error as error:
        raise QueryFailed("the response is not a table: {0}".format(error), QUERY)


def _lines(pieces):
    # type: (t.Iterable[bytes]) -> t.Iterator[str]
    """Yield the lines of a response. Raises QueryFailed if it is an error in JSON, or ends inside a line."""
    pieces = iter(pieces)
    rest = b""
    for number, piece in enumerate(pieces):
        if number == 0 and piece.startswith(b"{"):
            raise QueryFailed(_message(piece + b"".join(pieces)), QUERY)
        lines = (rest + piece).split(b"\n")
        rest = lines.pop()
        for line in lines:
            # Before Python 3.11, the csv module refuses NUL.
            text = line.replace(b"\0", b"").decode("utf-8", "replace")
            yield to_native(text) + "\n"
    if rest:
        raise QueryFailed("the response is incomplete", QUERY)


def _message(body):
    # type: (bytes) -> str
    try:
        return to_native(json.loads(body.decode("utf-8"))["message"])
    except (ValueError, KeyError):
        return "the response is not a table"
