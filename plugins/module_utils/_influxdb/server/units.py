# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Reads sizes and durations as InfluxDB 1.x does (toml/toml.go).

In 1.x, k, m and g are powers of 1024. 1.13 adds the units and fractions of go-humanize, and prints sizes as "2g".
2.x uses only go-humanize, where "2g" is 2,000,000,000, and silently ignores a value that it cannot read. So only a
plain number of bytes means the same to every version.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import re

from ... import _annotations as t  # noqa: F401
from ..api.durations import NANOSECONDS

_DURATION_PART = re.compile(u"(\\d+(?:\\.\\d+)?)(ns|us|\u00b5s|ms|s|m|h)")
_SIZE = re.compile(r"([+-]?(?:\d+\.?\d*|\.\d+))\s*((?:[kmgtpe]i?)?b?)$")
_EXPONENTS = {"k": 1, "m": 2, "g": 3, "t": 4, "p": 5, "e": 6}


def nanoseconds(text):
    # type: (str) -> t.Optional[float]
    """Return the nanoseconds of a duration such as 1m30s or of a plain number, or None."""
    if re.match(r"[0-9]+$", text):
        return int(text)
    parts = _DURATION_PART.findall(text)
    matched_text = "".join(number + unit for number, unit in parts)
    if not parts or matched_text != text:
        return None
    return float(sum(float(number) * NANOSECONDS[unit] for number, unit in parts))


def size_in_bytes(text):
    # type: (str) -> t.Optional[int]
    """Return the bytes of a size such as 25m or 1.5 GiB, or of a plain number, or None."""
    match = _SIZE.match(text.strip().lower().replace(",", ""))
    if not match:
        return None
    number, unit = match.groups()
    if not unit and not text.lstrip("+-").isdigit():  # a ratio or a list, for all that the text shows
        return None
    is_binary = unit in ("k", "m", "g") or "i" in unit
    base = 1024 if is_binary else 1000
    amount = float(number) if "." in number else int(number)
    return int(amount * base ** _EXPONENTS.get(unit[:1], 0))
