# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Orders package versions as dpkg and rpm do. The controller has neither, and compares them too."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import functools
import re

try:
    from typing import Any, List, Tuple  # noqa: F401 (read by type comments)
except ImportError:  # Python 2.7 on the node has no typing
    pass

END = (0, 0)
"""Ends every sequence. Only ~ sorts before it."""


def is_newer(first, second, manager):
    # type: (str, str, str) -> bool
    """Return whether the first version would be an update of the second. manager: dpkg or rpm."""
    return sort_key(first, manager) > sort_key(second, manager)


def newest_first(versions, manager):
    # type: (List[str], str) -> List[str]
    return sorted(versions, key=functools.partial(sort_key, manager=manager), reverse=True)


def sort_key(version, manager):
    # type: (str, str) -> Any
    """Return the key of EPOCH:VERSION-REVISION."""
    epoch, _colon, rest = version.rpartition(":")
    upstream, _dash, revision = rest.rpartition("-") if "-" in rest else (rest, "", "")
    key = _rpm_key if manager == "rpm" else _dpkg_key
    return int(epoch or 0), key(upstream), key(revision)


def _dpkg_key(text):
    # type: (str) -> List[Any]
    """deb-version(7): text and numbers alternate, and letters sort before other characters."""
    parts = [part for part in re.findall(r"([^0-9]*)([0-9]*)", text) if any(part)] or [("", "")]
    ranks = [
        [-1 if sign == "~" else ord(sign) + 256 * (not sign.isalpha()) for sign in words] for words, _number in parts
    ]
    return [(rank + [0], int(number or 0)) for rank, (_words, number) in zip(ranks, parts)] + [([0], 0)]


def _rpm_key(text):
    # type: (str) -> List[Tuple[int, Any]]
    """rpm-version(7): separators do not count, and a number is newer than letters."""
    signs = {"~": (-1, 0), "^": (1, 0)}
    parts = re.findall(r"[0-9]+|[A-Za-z]+|[~^]", text)
    return [signs.get(part) or ((3, int(part)) if part.isdigit() else (2, part)) for part in parts] + [END]
