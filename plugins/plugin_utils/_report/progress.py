# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Formats the progress lines of long operations."""

from __future__ import annotations

from .._records import Facts

UNITS = ("B", "KiB", "MiB", "GiB", "TiB")

# The durations in seconds from which minutes, and hours, are shown.
_MINUTES_FROM = 90
_HOURS_FROM = 90 * 60


def duration(seconds: float) -> str:
    """Format a duration in one unit, as at least 1 s."""
    if seconds < _MINUTES_FROM:
        return f"{max(1, round(seconds))} s"
    if seconds < _HOURS_FROM:
        return f"{round(seconds / 60)} min"
    return f"{seconds / 3600:.1f} h"


def format_progress(progress: Facts) -> str:
    """Format shards, bytes, speed and time left."""
    power = _power_of(progress["bytes_total"])
    done = _amount(progress["bytes_done"], power)
    total = _amount(progress["bytes_total"], power)
    parts = [f"{progress['shards_done']}/{progress['shards_total']} shards", f"{done} of {total} {UNITS[power]}"]
    rate = progress["bytes_per_second"]
    if rate and progress["seconds_left"]:
        rate_power = _power_of(rate)
        parts.append(f"{rate / 1024**rate_power:.0f} {UNITS[rate_power]}/s")
        parts.append(f"about {duration(progress['seconds_left'])} left")
    return ", ".join(parts)


def _power_of(size: int) -> int:
    """Return the index of the largest unit in which a size is at least 1, which is also its power of 1,024."""
    power = len(UNITS) - 1
    while power > 0 and size < 1024**power:
        power -= 1
    return power


def _amount(size: int, power: int) -> str:
    """Format a size in a unit, with one decimal except for bytes."""
    if power == 0:
        return str(size)
    return f"{size / 1024**power:.1f}"
