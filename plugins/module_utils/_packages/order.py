# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Orders package versions as dpkg and rpm do. The controller has neither, and compares them too."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import functools
import re

from .. import _annotations as t  # noqa: F401

# How dpkg ranks the characters between numbers. A letter has its code, and any other character follows all letters.
DPKG_TILDE = -1
DPKG_END = 0
DPKG_AFTER_LETTERS = 256

# How rpm ranks the kinds of segments. Only ~ sorts before the end of a version.
RPM_TILDE = -1
RPM_END = 0
RPM_CARET = 1
RPM_LETTERS = 2
RPM_NUMBER = 3


def is_newer(first, second, manager):
    # type: (str, str, str) -> bool
    """Return whether the first version would be an update of the second. manager: dpkg or rpm."""
    return sort_key(first, manager) > sort_key(second, manager)


def newest_first(versions, manager):
    # type: (list[str], str) -> list[str]
    return sorted(versions, key=functools.partial(sort_key, manager=manager), reverse=True)


def without_epoch(version):
    # type: (str) -> str
    _epoch, _colon, rest = version.rpartition(":")
    return rest


def sort_key(version, manager):
    # type: (str, str) -> t.Any
    """Return the key of EPOCH:VERSION-REVISION, in which epoch and revision are optional."""
    epoch, _colon, upstream = version.rpartition(":")
    revision = ""
    if "-" in upstream:
        upstream, _dash, revision = upstream.rpartition("-")
    key = _rpm_key if manager == "rpm" else _dpkg_key
    return int(epoch or 0), key(upstream), key(revision)


def _dpkg_key(text):
    # type: (str) -> list[tuple[list[int], int]]
    """Return the key of a version or revision by deb-version(7), in which text and numbers alternate."""
    key = []
    # An empty text equals "0".
    for characters, number in re.findall(r"([^0-9]*)([0-9]*)", text or "0"):
        if characters or number:
            ranks = [_dpkg_rank(character) for character in characters]
            key.append((ranks + [DPKG_END], int(number or 0)))
    key.append(([DPKG_END], 0))
    return key


def _dpkg_rank(character):
    # type: (str) -> int
    if character == "~":
        return DPKG_TILDE
    if character.isalpha():
        return ord(character)
    return DPKG_AFTER_LETTERS + ord(character)


def _rpm_key(text):
    # type: (str) -> list[tuple[int, t.Any]]
    """Return the key of a version or release by rpm-version(7), in which separators do not count."""
    key = []  # type: list[tuple[int, t.Any]]
    for segment in re.findall(r"[0-9]+|[A-Za-z]+|[~^]", text):
        if segment == "~":
            key.append((RPM_TILDE, 0))
        elif segment == "^":
            key.append((RPM_CARET, 0))
        elif segment.isdigit():
            key.append((RPM_NUMBER, int(segment)))
        else:
            key.append((RPM_LETTERS, segment))
    key.append((RPM_END, 0))
    return key
