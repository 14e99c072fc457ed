# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Parses a list of the API of InfluxDB 2 while it arrives. Some lists have no pages, and are larger than the bolt file."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import codecs
import itertools
import json
import re

from ..._host.store import native

try:
    from typing import Any, Dict, Iterable, List  # noqa: F401 (read by type comments)
except ImportError:  # Python 2.7 on the node has no typing
    pass

_NEXT = re.compile(r"[^\s,]|$")


def parse(pieces, key, fields):
    # type: (Iterable[bytes], str, Iterable[str]) -> Any
    """Return a JSON document in which the objects of the list under key have only these fields. Raises ValueError."""
    opening, head, text, due = re.compile(r'"{0}"\s*:\s*\['.format(key)), u"", u"", 0
    objects = []  # type: List[Dict[str, Any]]
    for piece in itertools.chain(codecs.iterdecode(pieces, "utf-8"), [u""]):
        text += piece
        if piece and len(text) < due:
            continue
        match = None if head else opening.search(text)
        if match:
            head, text = text[: match.end()], text[match.end() :]
        text = _take(text, fields, objects) if head else text
        due = 2 * len(text)  # a large object is not parsed again for each piece
    document = native(json.loads(head + text))
    return dict(document, **{key: objects}) if head else document


def _take(text, fields, objects):
    # type: (str, Iterable[str], List[Dict[str, Any]]) -> str
    """Add the complete objects with which a text begins, and return the rest."""
    decoder, at = json.JSONDecoder(), 0
    while True:
        at = next(_NEXT.finditer(text, at)).start()
        try:
            found, at = decoder.raw_decode(text, at)
        except ValueError:
            return text[at:]
        objects.append({name: native(found[name]) for name in fields if name in found})
