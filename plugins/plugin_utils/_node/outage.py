# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Adds up the time in which a node refused its clients or was out of rotation, over an upgrade, retries and a rollback.

Every swap counts by itself. A product that keeps clients away for longer calls begin() and end() around that time, and
a swap within it is not counted twice. The total is marked as a lower bound if the start of an outage is unknown, or if
one has not ended. The fact fleet_outage is {} until something is counted.

A killed run cannot report its outage. So a product stores the start on the node before it keeps clients away, and the
run that finds the node still out of service calls resume().
"""

from __future__ import annotations

import time

from .._records.balancer import HttpWatch
from .._records.change import Outage, Outcome, Swap
from .fleet import Fleet

_CHECK_STABLE = "stay"
"""How the name of a swap's step ends if it waits to see that the server stays up."""


def begin(fleet: Fleet, is_exact: bool = True, ends_with_swap: bool = False, since: float | None = None) -> None:
    """Begin an outage, by default now, unless one is open. is_exact is false if the node was found out of service."""
    _open(fleet, since or time.time(), is_exact)
    if not ends_with_swap:
        fleet.outage = {**fleet.outage, "is_held": True}


def resume(fleet: Fleet, since: float | None) -> None:
    """Continue an outage whose start an earlier run has recorded on the node, unless this run already counts one."""
    if since and not fleet.outage:
        _open(fleet, min(since, time.time()), is_exact=False)


def _open(fleet: Fleet, since: float, is_exact: bool) -> None:
    """Open an outage. If one is open already, the earlier start counts."""
    outage = fleet.outage
    is_lower_bound = bool(outage.get("at_least"))
    if outage.get("since"):
        since = min(since, outage["since"])
    elif not is_exact:
        is_lower_bound = True
    fleet.outage = {**outage, "since": since, "at_least": is_lower_bound}


def end(fleet: Fleet, seconds: float | None = None) -> None:
    """End the open outage, if there is one. seconds is its length, if the node has measured it."""
    outage = fleet.outage
    if not outage.get("since"):
        return
    if seconds is None:
        seconds = time.time() - outage["since"]
    fleet.outage = {**outage, "seconds": outage.get("seconds", 0.0) + seconds, "since": 0.0, "is_held": False}


def add_swap(fleet: Fleet, swap: Swap) -> None:
    """Count a result of node_swap or cloudant_install. If it leaves the server down, the outage stays open."""
    downtime = swap.get("downtime")  # None if unknown
    if fleet.outage and swap.get("outcome") == "unchanged":  # it repeats the figure of the last swap
        downtime = 0.0
    ended = time.time()
    if not swap.get("is_down"):
        ended -= _seconds_since_ready(swap)
    began = ended - (downtime or 0.0)

    is_exact = downtime is not None and not swap.get("was_down")
    _open(fleet, began, is_exact)
    if not swap.get("is_down") and not fleet.outage.get("is_held"):
        end(fleet, ended - fleet.outage["since"])


def _seconds_since_ready(swap: Swap) -> float:
    """Return how long the swap went on after the server responded, to check that it stays up."""
    steps = swap.get("steps", [])
    if steps and steps[-1]["name"].endswith(_CHECK_STABLE):
        return float(steps[-1]["seconds"])
    return 0.0


def add_watch(fleet: Fleet, watch: HttpWatch) -> None:
    """Count a result of http_watch for the address that clients use. It takes the place of the node's own outages."""
    if "requests" not in watch:
        return
    is_open = not watch["finished"] or any(outage["seconds"] is None for outage in watch["outages"])
    earlier = fleet.outage.get("watched", Outage(seconds=0.0, at_least=False))
    watched: Outage = {"seconds": earlier["seconds"] + watch["away"], "at_least": earlier["at_least"] or is_open}
    fleet.outage = {**fleet.outage, "watched": watched}


def total(fleet: Fleet) -> Outcome:
    """Return the outcome's downtime so far. It is None if nothing is known, or the service was not touched."""
    outage = fleet.outage.get("watched", fleet.outage)
    if not outage:
        return {"downtime": None}
    seconds = outage.get("seconds", 0.0)
    is_lower_bound = bool(outage.get("at_least"))
    if outage.get("since"):
        seconds += time.time() - outage["since"]
        is_lower_bound = True

    if not is_lower_bound:
        return {"downtime": round(seconds, 4)}
    if not seconds:
        return {"downtime": None}
    return {"downtime": round(seconds, 4), "downtime_at_least": True}


def describe(fleet: Fleet) -> str:
    """Return the downtime so far as text."""
    outcome = total(fleet)
    if outcome["downtime"] is None:
        return "an unknown time"
    prefix = "at least " if outcome.get("downtime_at_least") else ""
    return f"{prefix}{outcome['downtime']:.2f} s"
