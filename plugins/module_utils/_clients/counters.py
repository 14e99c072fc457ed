# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Gives times to uses that are known only from counters, by watching them rise."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import time

from .comparison import MAX_PAUSE, POLL
from .usage import identity, timing

try:
    from typing import Any, Callable, Dict, List  # noqa: F401 (read by type comments)
except ImportError:  # Python 2.7 on the node has no typing
    pass

MAX_PERIOD = 300
"""The longest period for which counters are watched. With a longer one, they count from the server's start."""
BURST = 3
"""Requests within fewer seconds are no stream."""


def within(uses, read, period, clock=time):
    # type: (List[Dict[str, Any]], Callable[[], List[Dict[str, Any]]], float, Any) -> List[Dict[str, Any]]
    """Return the uses without the counters that stand still for a period. read returns the counters."""
    watched = _watch(uses, [use for use in uses if "volume" in use and not use["refusal"]], read, period, clock)
    return [use for use in watched if use["last"] is not None or use["refusal"]]


def with_streams(uses, read, earlier, clock=time):
    # type: (List[Dict[str, Any]], Callable[[], List[Dict[str, Any]]], List[Dict[str, Any]], Any) -> List[Dict[str, Any]]
    """Return the uses with the pauses of the writers that have been active since an earlier reading.

    An average would not do: a hundred agents that write once a minute look like a steady stream.
    """
    volumes = {identity(use): use.get("volume") for use in earlier}
    writers = [use for use in uses if use["writes"] and use["last"] is None and not use["refusal"]]
    return _watch(uses, [use for use in writers if use["volume"] != volumes.get(identity(use))], read, MAX_PAUSE, clock)


def _watch(uses, chosen, read, patience, clock):
    # type: (List[Dict[str, Any]], List[Dict[str, Any]], Callable[[], List[Dict[str, Any]]], float, Any) -> List[Dict[str, Any]]
    volumes = {identity(use): use["volume"] for use in chosen}
    rises = {key: [] for key in volumes}  # type: Dict[Any, List[float]]
    begun = clock.time()

    def is_open(times):
        # type: (List[float]) -> bool
        return bool(
            times[-1] - times[0] < BURST and clock.time() - times[-1] < MAX_PAUSE
            if times
            else clock.time() - begun < patience
        )

    while any(is_open(times) for times in rises.values()):
        clock.sleep(POLL)
        for use in read():
            key = identity(use)
            if use["volume"] > volumes.get(key, use["volume"]):
                volumes[key] = use["volume"]
                rises[key].append(int(clock.time()))
    return [dict(use, **timing(rises[identity(use)], 2)) if rises.get(identity(use)) else use for use in uses]
