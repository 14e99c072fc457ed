# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The rate, remaining time and deadline of a long operation."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

from .. import _annotations as t  # noqa: F401


def speed(before, done, total, seconds):
    # type: (int, int, int, float) -> dict[str, t.Optional[int]]
    """Return bytes per second and seconds left, which are None while nothing moves.

    before and done are the bytes that were done at the start and are done now, so many seconds later.
    """
    rate = max(0, done - before) / seconds if seconds > 0 else 0.0
    bytes_left = total - done
    seconds_left = None  # type: t.Optional[int]
    if not bytes_left:
        seconds_left = 0
    elif rate:
        seconds_left = int(bytes_left / rate)
    return {"bytes_per_second": int(rate), "seconds_left": seconds_left}


class Deadline(object):
    """Expires after stall_timeout seconds without progress, or, if there is a limit, after so many seconds in total."""

    def __init__(self, stall_timeout, clock, limit=None):
        # type: (float, t.Callable[[], float], t.Optional[float]) -> None
        self.seconds = stall_timeout if limit is None else limit
        self.is_total = limit is not None
        self._clock = clock
        self._end = clock() + self.seconds
        self._maxima = ()  # type: tuple[float, ...]

    def observe(self, *counters):
        # type: (*float) -> None
        """Record counters of work done; negate those of work left.

        The first values and each new maximum are progress; fluctuation is not.
        """
        earlier_maxima = self._maxima or counters
        maxima = tuple(max(counter, earlier) for counter, earlier in zip(counters, earlier_maxima))
        if maxima != self._maxima and not self.is_total:
            self._end = self._clock() + self.seconds
        self._maxima = maxima

    def reset_counters(self):
        # type: () -> None
        """Treat the next counters as the first ones, because they measure new work."""
        self._maxima = ()

    def left(self):
        # type: () -> float
        """Return the seconds until the deadline, or 0 once it has expired."""
        return max(0.0, self._end - self._clock())

    def describe(self, unit="seconds"):
        # type: (str) -> str
        """Describe the timeout for a message, such as "600 seconds without progress"."""
        return "{0:.0f} {1}{2}".format(self.seconds, unit, "" if self.is_total else " without progress")
