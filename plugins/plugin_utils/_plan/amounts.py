# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Numbers of nodes that are given as a count or as a percentage. Plans keep them as text, such as "5" or "25%"."""

from __future__ import annotations

import re
from collections.abc import Sequence
from fractions import Fraction

from ...module_utils._errors import FleetError

_COUNT = re.compile(r"[0-9]{1,9}")
_PERCENTAGE = re.compile(r"([0-9]{1,3}(?:\.[0-9]{1,6})?) ?%")


def read_amount(value: object, name: str) -> str:
    """Return a setting's amount, or "" if it is unset. Raises FleetError for any other value."""
    text = "" if value is None else str(value).strip()
    if not text:
        return ""
    if _COUNT.fullmatch(text):
        return str(int(text))
    percentage = _PERCENTAGE.fullmatch(text)
    if percentage and Fraction(percentage[1]) <= 100:
        return f"{percentage[1]}%"
    raise FleetError(f"{name} is {text!r}", "a number of nodes such as 3, or a percentage up to 100%")


def read_wave_sizes(values: Sequence[object], name: str) -> tuple[str, ...]:
    """Return a list of amounts, none of which may be zero."""
    sizes = tuple(read_amount(value, f"An item of {name}") for value in values)
    for size in sizes:
        if not size or not Fraction(size.rstrip("%")):
            raise FleetError(f"{name} has a wave without nodes", 'sizes such as [1, 5, "25%"]')
    return sizes


def count_of(amount: str, total: int) -> int:
    """Return an amount as a number of nodes. A percentage is rounded down, as Ansible's serial does."""
    if amount.endswith("%"):
        return Fraction(amount.rstrip("%")) * total // 100
    return int(amount or 0)


def wave_counts(sizes: Sequence[str], total: int) -> list[int]:
    """Return the sizes of waves as numbers of nodes, each at least 1."""
    return [max(1, count_of(size, total)) for size in sizes]
