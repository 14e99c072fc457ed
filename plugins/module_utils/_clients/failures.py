# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Tells a steady writer that is rejected from one that pauses, on a server that does not name its failed requests.

A rejected writer keeps sending, so requests fail in every window of MAX_PAUSE seconds. Whose they are is unknown.
They count only if there are clearly more than before the change, and for longer than a monitor's usual interval.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import collections

from .. import _annotations as t  # noqa: F401
from .._errors import FleetError
from .comparison import MAX_PAUSE, RECONNECT

WINDOWS = 5
"""A monitor that fails every 15 seconds misses one of so many windows."""

Totals = collections.namedtuple("Totals", ["errors", "possible_writes", "unread"])
"""Counters of requests.

errors: those of any kind that have failed. possible_writes: those of any result that may be writes.
unread: the possible writes whose points the server has not even read.
"""


def between(first, last):
    # type: (Totals, Totals) -> dict[str, int]
    """Return how many writes can have failed between two readings, and how many of them were not read.

    An error alone can mislead: InfluxDB 1.8 answers an unknown precision with HTTP 400, and then stores the points.
    """
    errors = last.errors - first.errors
    if errors < 0:
        raise FleetError("the server's counters were reset while they were read")
    possible_writes = max(0, last.possible_writes - first.possible_writes)
    unread = max(0, last.unread - first.unread)
    return {"failed": min(errors, possible_writes), "unread": min(errors, unread)}


def fit_a_steady_writer(totals, uptime):
    # type: (Totals, float) -> bool
    """Return whether enough requests have failed for a writer that was rejected during much of the uptime."""
    return bool(totals.errors >= (uptime - RECONNECT) / (2 * MAX_PAUSE))


def are_steady(reader, usual, clock, earlier=None):
    # type: (t.Any, dict[str, int], t.Any, t.Optional[dict[str, t.Any]]) -> bool
    """Return whether writes keep failing. usual: between() for a window before the change, or {}.

    earlier: the time and the totals of a reading of the same process. Without failures since, that begins the window.
    """
    previous = reader.failure_totals()
    if earlier and _are_usual(Totals(*earlier["totals"]), previous, usual):
        begun = max(earlier["time"], reader.started + RECONNECT)
        reader.await_failures(max(0, min(MAX_PAUSE, begun + MAX_PAUSE - clock.time())), clock)
        previous = reader.failure_totals()
        if _are_usual(Totals(*earlier["totals"]), previous, usual):
            return False
    for _window in range(WINDOWS):
        reader.await_failures(MAX_PAUSE, clock)
        current = reader.failure_totals()
        if _are_usual(previous, current, usual):
            return False
        previous = current
    return True


def _are_usual(first, last, usual):
    # type: (Totals, Totals, dict[str, int]) -> bool
    # The same client can fall into a window once or twice.
    return all(count <= 2 * usual.get(kind, 0) for kind, count in between(first, last).items())
