# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Finds data that a server has lost."""

from __future__ import annotations

from collections.abc import Iterator
from typing import Any


def losses(before: Any, now: Any, where: str = "") -> Iterator[str]:
    """Yield missing or changed data. Additions are ignored, because clients write and later versions return more columns."""
    if isinstance(before, dict) and isinstance(now, dict):
        for key, value in before.items():
            place = f"{where}/{key}" if where else key
            yield from losses(value, now[key], place) if key in now else [f"{place} is gone"]
    elif isinstance(before, list) and isinstance(now, list):
        # Rows come in any order.
        yield from (f"{where} has no {one}" for one in before if all(any(losses(one, other)) for other in now))
    elif before != now:
        yield f"{where} is {now}, and was {before}"
