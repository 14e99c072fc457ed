# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Parses a list from InfluxDB 2's API while it arrives. Some lists have no pages, and are larger than the bolt file."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import codecs
import itertools
import json
import re

from ... import _annotations as t  # noqa: F401
from ..._host.store import native

_AFTER_SEPARATORS = re.compile(r"[^\s,]|$")
"""Finds the next character that is neither white space nor a comma, or else the end."""


def parse(pieces, key, fields):
    # type: (t.Iterable[bytes], str, t.Iterable[str]) -> t.Any
    """Return a JSON document in which the objects of the list under key have only these fields. Raises ValueError."""
    list_opening = re.compile(r'"{0}"\s*:\s*\['.format(key))
    head = u""  # the document up to the bracket that opens the list, once that has arrived
    unparsed = u""
    retry_length = 0
    objects = []  # type: list[dict[str, t.Any]]

    # Only the last piece is empty.
    for piece in itertools.chain(codecs.iterdecode(pieces, "utf-8"), [u""]):
        unparsed += piece
        if piece and len(unparsed) < retry_length:
            continue
        if not head:
            opening = list_opening.search(unparsed)
            if opening:
                head = unparsed[: opening.end()]
                unparsed = unparsed[opening.end() :]
        if head:
            unparsed = _take_objects(unparsed, fields, objects)
        retry_length = 2 * len(unparsed)  # a large object is not parsed again for each piece

    # What is left is the document with an empty list.
    document = native(json.loads(head + unparsed))
    if not head:
        return document
    return dict(document, **{key: objects})


def _take_objects(text, fields, objects):
    # type: (str, t.Iterable[str], list[dict[str, t.Any]]) -> str
    """Append to objects the complete objects with which a text begins, and return the rest of the text."""
    decoder = json.JSONDecoder()
    position = 0
    while True:
        position = next(_AFTER_SEPARATORS.finditer(text, position)).start()
        try:
            record, position = decoder.raw_decode(text, position)
        except ValueError:  # the end of the list, or an incomplete object
            return text[position:]
        objects.append({name: native(record[name]) for name in fields if name in record})
