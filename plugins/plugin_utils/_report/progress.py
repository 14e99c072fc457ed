# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Formats the progress lines of long operations."""

from __future__ import annotations

from .._records import Facts

UNITS = ("B", "KiB", "MiB", "GiB", "TiB")


def duration(seconds: float) -> str:
    """Format a duration."""
    if seconds < 90:
        return f"{max(1, round(seconds))} s"
    return f"{round(seconds / 60)} min" if seconds < 5400 else f"{seconds / 3600:.1f} h"


def format_progress(progress: Facts) -> str:
    """Format shards, bytes, speed and time left."""
    unit = _scale(progress["bytes_total"])
    done, total = (_amount(progress[name], unit) for name in ("bytes_done", "bytes_total"))
    parts = [f"{progress['shards_done']}/{progress['shards_total']} shards", f"{done} of {total} {UNITS[unit]}"]
    rate = progress["bytes_per_second"]
    if rate and progress["seconds_left"]:
        parts += [
            f"{rate / 1024 ** _scale(rate):.0f} {UNITS[_scale(rate)]}/s",
            f"about {duration(progress['seconds_left'])} left",
        ]
    return ", ".join(parts)


def _scale(size: int) -> int:
    """Return the index of the largest unit in which a size is at least 1."""
    return max(power for power in range(len(UNITS)) if power == 0 or size >= 1024**power)


def _amount(size: int, unit: int) -> str:
    """Format a size in a unit, with one decimal except for bytes."""
    return f"{size / 1024**unit:.1f}" if unit else str(size)
