# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Storage keys: "measurement,tag=value#!~#field", with the escapes of line protocol in the series part."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import re

from ansible.module_utils.common.text.converters import to_native

try:
    from typing import List, Tuple  # noqa: F401 (read by type comments)
except ImportError:  # Python 2.7 on the node has no typing
    pass

SEPARATOR = b"#!~#"
COMMA = re.compile(br"(?<!\\),")
EQUALS = re.compile(br"(?<!\\)=")
PLAIN_VALUE = re.compile(br"=[0-9A-Za-z_.:/-]+")


def parse_series(series):
    # type: (bytes) -> Tuple[bytes, List[Tuple[bytes, bytes]]]
    """Return the measurement and the tags of a series key."""
    if b"\\" not in series:
        parts = series.split(b",")
        return parts[0], [part.partition(b"=")[::2] for part in parts[1:]]
    parts = [part.replace(b"\\,", b",").replace(b"\\ ", b" ") for part in COMMA.split(series)]
    pairs = [EQUALS.split(part, maxsplit=1) for part in parts[1:]]
    return parts[0], [(pair[0].replace(b"\\=", b"="), pair[-1].replace(b"\\=", b"=")) for pair in pairs]


def measurement_of(series):
    # type: (bytes) -> bytes
    """Return the measurement of a series key, with its escapes."""
    name = series.partition(b",")[0]
    return name if not name.endswith(b"\\") else COMMA.split(series, maxsplit=1)[0]


def shape_of(series):
    # type: (bytes) -> Tuple[bytes, bytes]
    """Return what a series has in common with those that differ from it only in plain tag values, such as host names.

    A value keeps everything from its first other character on, because servers differ in how they treat such characters.
    """
    return measurement_of(series), PLAIN_VALUE.sub(b"=*", series)


def printable(name):
    # type: (bytes) -> str
    """Return a stored name as text for a message."""
    return to_native(name.decode("utf-8", "replace"))


def describe(key):
    # type: (bytes) -> str
    series, _separator, field = key.partition(SEPARATOR)
    return 'series "{0}", field "{1}"'.format(printable(series), printable(field))
