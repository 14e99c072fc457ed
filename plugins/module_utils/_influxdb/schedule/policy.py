# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The bounds of a catch-up, which tasks and continuous queries share."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import time

from .outages import MAX_AGE, Account  # noqa: F401 (read by type comments)

try:
    from typing import Callable, List  # noqa: F401 (read by type comments)
except ImportError:  # Python 2.7 on the node has no typing
    pass

TIME_LIMIT = 600
"""Seconds for the runs of one node, after the wait for its writers."""
OUT_OF_TIME = "the catch-up reached its limit of {0} seconds".format(TIME_LIMIT)
EARLY = "ran, but perhaps before writers had resent"
MAY_COUNT_TWICE = "{0}; not repeated, because it may read its own output and count points twice"
SOURCE_DELETED = "not run, because clients have deleted points that it reads, and it could overwrite a complete result"
REPEATED = "repeated after writers had resent"
PARTIAL = "without the points that clients had deleted"
MAX_FAILURES = 3
"""After this many failures, the other runs of a task or query are only named."""
GIVEN_UP = "not tried after {0} failures".format(MAX_FAILURES)


class Policy(object):
    """The clock and the limits of a catch-up. limit: the most runs of one task or query."""

    def __init__(self, enabled, limit, now=time.time, sleep=time.sleep):
        # type: (bool, int, Callable[[], float], Callable[[float], None]) -> None
        self.enabled = enabled
        self.now = now
        self.sleep = sleep
        self._limit = limit
        self.deadline = now() + TIME_LIMIT

    def sleep_until(self, moment):
        # type: (float) -> None
        self.sleep(max(0.0, moment - self.now()))

    def wait_for_writers(self, moment):
        # type: (float) -> None
        """Sleep until a time, from which the time limit counts."""
        self.sleep_until(moment)
        self.deadline = self.now() + TIME_LIMIT

    def has_time(self):
        # type: () -> bool
        return self.now() < self.deadline

    def select(self, name, times, account):
        # type: (str, List[int], Account) -> List[int]
        """Return the scheduled times to make up, in order, and account for the others as missed."""
        oldest = self.now() - MAX_AGE
        too_old = [moment for moment in times if moment < oldest]
        account.missed(name, too_old, "more than a day ago")
        recent = sorted(moment for moment in times if moment >= oldest)
        # The latest ones matter most to alerts.
        account.missed(name, recent[: -self._limit], "beyond influxdb_catch_up_limit")
        return recent[-self._limit :]
