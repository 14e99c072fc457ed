# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Gives times to uses that are known only from counters, by watching them rise."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import time

from .. import _annotations as t
from .comparison import MAX_PAUSE, POLL
from .usage import identity, is_counter, timing

Uses = t.List[t.Dict[str, t.Any]]

MAX_PERIOD = 300
"""The longest period for which counters are watched. With a longer one, they count from the server's start."""
BURST = 3
"""Requests within fewer seconds are no stream."""


def within(uses, read, period, clock=time):
    # type: (Uses, t.Callable[[], Uses], float, t.Any) -> Uses
    """Return the uses without the counters of successes that stand still for a period. read returns the counters."""
    counted = [use for use in uses if is_counter(use) and not use["refusal"]]
    watched = _watch(uses, counted, read, period, clock)
    return [use for use in watched if use["last"] is not None or use["refusal"]]


def with_streams(uses, read, earlier, clock=time):
    # type: (Uses, t.Callable[[], Uses], Uses, t.Any) -> Uses
    """Return the uses with the pauses of the writers that have been active since an earlier reading.

    An average would not do: a hundred agents that write once a minute look like a steady stream.
    """
    earlier_volumes = {identity(use): use.get("volume") for use in earlier}
    counted_writers = [use for use in uses if use["writes"] and use["last"] is None and not use["refusal"]]
    active = [use for use in counted_writers if use["volume"] != earlier_volumes.get(identity(use))]
    return _watch(uses, active, read, MAX_PAUSE, clock)


def _watch(uses, chosen, read, patience, clock):
    # type: (Uses, Uses, t.Callable[[], Uses], float, t.Any) -> Uses
    """Return the uses, with times for the chosen counters that rise. patience: the seconds to wait for a first rise."""
    volumes = {identity(use): use["volume"] for use in chosen}
    rise_times = {key: [] for key in volumes}  # type: dict[t.Any, list[float]]
    begun = clock.time()

    def is_undecided(times):
        # type: (list[float]) -> bool
        """Return whether a counter may still rise for the first time, or turn out to be a stream."""
        if not times:
            return bool(clock.time() - begun < patience)
        is_stream = times[-1] - times[0] >= BURST
        if is_stream:
            return False
        return bool(clock.time() - times[-1] < MAX_PAUSE)

    while any(is_undecided(times) for times in rise_times.values()):
        clock.sleep(POLL)
        for use in read():
            key = identity(use)
            if key in volumes and use["volume"] > volumes[key]:
                volumes[key] = use["volume"]
                rise_times[key].append(int(clock.time()))

    timed = []
    for use in uses:
        times = rise_times.get(identity(use))
        if times:
            timed.append(dict(use, **timing(times, least=2)))
        else:
            timed.append(use)
    return timed
