# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Find and remove the marked blocks that earlier releases of this collection put into ini files."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import re

from ... import _annotations as t  # noqa: F401
from . import config, ini

MARKER = re.compile(
    r"; (BEGIN|END) (what the former release can read|maintenance mode|out of service), by dbfleet\.upgrade\s*$"
)
FORMATS = (("couchdb", "write_xxhash_checksums"), ("chttpd_auth", "upgrade_hash_on_auth"))
"""The keys that a block sets to false, to keep checksums and password hashes readable by CouchDB 3.3."""
KEYS = FORMATS + (config.IN_MAINTENANCE,)
"""All keys that the blocks were written with."""


def _lines_without_markers(text):
    # type: (str) -> t.Iterator[tuple[ini.Line, bool]]
    """Yield each line except the markers, and whether it is in a block."""
    is_in_block = False
    for line in ini.scan(text):
        marker = MARKER.match(line.text)
        if marker:
            is_in_block = marker.group(1) == "BEGIN"
        else:
            yield line, is_in_block


def _keeps_a_format(line):
    # type: (ini.Line) -> bool
    # The API changes a key where it stands, so another value in a block is the operator's.
    return ini.name_of(line) in FORMATS and line.value == "false"


def _is_ours(line):
    # type: (ini.Line) -> bool
    """Return whether a line of a block is one that the collection wrote."""
    return ini.name_of(line) == config.IN_MAINTENANCE or _keeps_a_format(line)


def keeps_formats(text):
    # type: (str) -> bool
    """Return whether a block sets one of FORMATS to false."""
    return any(is_in_block and _keeps_a_format(line) for line, is_in_block in _lines_without_markers(text))


def without_blocks(text):
    # type: (str) -> str
    """Remove the markers, our keys, and a block's headers that are left without settings.

    Whatever CouchDB wrote into or after a block stays in its section.
    """
    lines = []  # type: list[ini.Line]
    block_headers = []
    for line, is_in_block in _lines_without_markers(text):
        if is_in_block and _is_ours(line):
            continue
        if is_in_block and line.is_header:
            block_headers.append(len(lines))
        lines.append(line)
    return ini.without_headers(lines, block_headers)


def cut_out(text):
    # type: (str) -> str
    """Return what earlier releases made of a file when they removed their blocks as ranges of lines."""
    return "".join(line.text for line, is_in_block in _lines_without_markers(text) if not is_in_block)
