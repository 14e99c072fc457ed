# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Storage keys: "measurement,tag=value#!~#field", with the escapes of line protocol in the series part."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import re

from ansible.module_utils.common.text.converters import to_native

SEPARATOR = b"#!~#"
UNESCAPED_COMMA = re.compile(br"(?<!\\),")
UNESCAPED_EQUALS = re.compile(br"(?<!\\)=")
PLAIN_VALUE = re.compile(br"=[0-9A-Za-z_.:/-]+")


def parse_series(series):
    # type: (bytes) -> tuple[bytes, list[tuple[bytes, bytes]]]
    """Return the measurement of a series key, and the name and value of each tag, all without escapes."""
    tags = []
    if b"\\" not in series:  # the usual case, which needs no regular expression
        parts = series.split(b",")
        for tag in parts[1:]:
            name, _equals, value = tag.partition(b"=")
            tags.append((name, value))
        return parts[0], tags

    parts = [part.replace(b"\\,", b",").replace(b"\\ ", b" ") for part in UNESCAPED_COMMA.split(series)]
    for tag in parts[1:]:
        sides = UNESCAPED_EQUALS.split(tag, maxsplit=1)
        name = sides[0].replace(b"\\=", b"=")
        value = sides[-1].replace(b"\\=", b"=")
        tags.append((name, value))
    return parts[0], tags


def measurement_of(series):
    # type: (bytes) -> bytes
    """Return the measurement of a series key, with its escapes."""
    before_comma = series.partition(b",")[0]
    if before_comma.endswith(b"\\"):  # that comma is part of the name
        return UNESCAPED_COMMA.split(series, maxsplit=1)[0]
    return before_comma


def shape_of(series):
    # type: (bytes) -> tuple[bytes, bytes]
    """Return what a series has in common with those that differ from it only in plain tag values, such as host names.

    A value keeps everything from its first other character on, because servers differ in how they treat such
    characters.
    """
    return measurement_of(series), PLAIN_VALUE.sub(b"=*", series)


def printable(name):
    # type: (bytes) -> str
    """Return a stored name as text for a message."""
    return to_native(name.decode("utf-8", "replace"))


def describe(key):
    # type: (bytes) -> str
    """Return the series and the field of a key as text for a message."""
    series, _separator, field = key.partition(SEPARATOR)
    return 'series "{0}", field "{1}"'.format(printable(series), printable(field))
