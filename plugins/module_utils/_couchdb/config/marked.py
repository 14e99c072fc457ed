# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The marked blocks that earlier releases of this collection put into ini files."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import re

from . import config, ini

try:
    from typing import Iterator, Tuple  # noqa: F401 (read by type comments)
except ImportError:  # Python 2.7 on the node has no typing
    pass

MARKER = re.compile(
    r"; (BEGIN|END) (what the former release can read|maintenance mode|out of service), by dbfleet\.upgrade\s*$"
)
FORMATS = (("couchdb", "write_xxhash_checksums"), ("chttpd_auth", "upgrade_hash_on_auth"))
KEYS = FORMATS + (config.IN_MAINTENANCE,)


def _blocks(text):
    # type: (str) -> Iterator[Tuple[ini.Line, bool]]
    """Yield each line except the markers, and whether it is between two of them."""
    inside = False
    for line in ini.scan(text):
        marker = MARKER.match(line.text)
        if marker:
            inside = marker.group(1) == "BEGIN"
        else:
            yield line, inside


def _is_ours(line):
    # type: (ini.Line) -> bool
    """The API changes a key where it stands, so another value in a block is the operator's."""
    name = (line.section, line.key)
    return name == config.IN_MAINTENANCE or (name in FORMATS and line.value == "false")


def keeps_formats(text):
    # type: (str) -> bool
    return any(inside and _is_ours(line) and (line.section, line.key) in FORMATS for line, inside in _blocks(text))


def without_blocks(text):
    # type: (str) -> str
    """Remove the markers and our keys. Whatever CouchDB wrote into or after a block stays in its section."""
    kept = [(line, inside) for line, inside in _blocks(text) if not (inside and _is_ours(line))]
    headers = [number for number, (line, inside) in enumerate(kept) if inside and line.is_header]
    return ini.without_headers([line for line, _inside in kept], headers)


def cut_out(text):
    # type: (str) -> str
    """Return what earlier releases made of a file when they removed their blocks as ranges of lines."""
    return "".join(line.text for line, inside in _blocks(text) if not inside)
