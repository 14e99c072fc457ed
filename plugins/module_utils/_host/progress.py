# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The rate, remaining time and deadline of a long operation."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

try:
    from typing import Callable, Dict, Optional, Tuple  # noqa: F401 (read by type comments)
except ImportError:  # Python 2.7 on the node has no typing
    pass


def speed(before, done, total, seconds):
    # type: (int, int, int, float) -> Dict[str, Optional[int]]
    """Return bytes per second and seconds left. before is the number of bytes done at the start."""
    rate = max(0, done - before) / seconds if seconds > 0 else 0.0
    left = total - done
    return {"bytes_per_second": int(rate), "seconds_left": 0 if not left else int(left / rate) if rate else None}


class Deadline(object):
    """Expires after stall_timeout seconds without progress. With a limit, it expires after that many seconds in total instead."""

    def __init__(self, stall_timeout, clock, limit=None):
        # type: (float, Callable[[], float], Optional[float]) -> None
        self.seconds = stall_timeout if limit is None else limit
        self.is_total = limit is not None
        self._clock = clock
        self._end = clock() + self.seconds
        self._best = ()  # type: Tuple[float, ...]

    def observe(self, *counters):
        # type: (*float) -> None
        """Record counters of work done; negate those of work left.

        The first values and each new maximum are progress; fluctuation is not.
        """
        best = tuple(map(max, counters, self._best or counters))
        if best != self._best and not self.is_total:
            self._end = self._clock() + self.seconds
        self._best = best

    def left(self):
        # type: () -> float
        return max(0.0, self._end - self._clock())

    def describe(self, unit="seconds"):
        # type: (str) -> str
        return "{0:.0f} {1}{2}".format(self.seconds, unit, "" if self.is_total else " without progress")
