# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Adds up the time in which a node refused its clients or was out of rotation, over an upgrade, its retries and its rollback.

Every swap counts by itself. A product that keeps clients away for longer calls begin() and end() around that time.
"""

from __future__ import annotations

import time

from .._records import Facts, Outcome
from .fleet import Fleet


def begin(fleet: Fleet, is_exact: bool = True, ends_with_swap: bool = False) -> None:
    """Begin an outage, unless one is open. is_exact is false if the node was found out of service."""
    _open(fleet, time.time(), is_exact)
    if not ends_with_swap:
        fleet.outage = {**fleet.outage, "is_held": True}


def resume(fleet: Fleet, since: float) -> None:
    """Continue an outage that an earlier run left open, unless this run already counts one."""
    if not fleet.outage:
        _open(fleet, min(since, time.time()), is_exact=False)


def _open(fleet: Fleet, since: float, is_exact: bool) -> None:
    known = fleet.outage
    at_least = bool(known.get("at_least") or not (is_exact or known.get("since")))
    fleet.outage = {**known, "since": min(since, known.get("since") or since), "at_least": at_least}


def end(fleet: Fleet, seconds: float | None = None) -> None:
    """End the open outage, if there is one. seconds is its length, if the node has measured it."""
    if since := fleet.outage.get("since"):
        total = fleet.outage.get("seconds", 0.0) + (time.time() - since if seconds is None else seconds)
        fleet.outage = {**fleet.outage, "seconds": total, "since": 0.0, "is_held": False}


def add_swap(fleet: Fleet, swap: Facts) -> None:
    """Count a result of node_swap or cloudant_install. An unchanged node repeats the figure of its last swap."""
    seconds = 0.0 if fleet.outage and swap.get("outcome") == "unchanged" else swap.get("downtime")
    until = time.time() - (0.0 if swap.get("is_down") else _seconds_since_ready(swap))
    _open(fleet, until - (seconds or 0.0), is_exact=seconds is not None and not swap.get("was_down"))
    if not swap.get("is_down") and not fleet.outage.get("is_held"):
        end(fleet, until - fleet.outage["since"])


def _seconds_since_ready(swap: Facts) -> float:
    return float(sum(step["seconds"] for step in swap.get("steps", [])[-1:] if step["name"].endswith("stay")))


def add_watch(fleet: Fleet, watch: Facts) -> None:
    """Count a result of http_watch for the address that clients use. It takes the place of the node's own outages."""
    if "requests" in watch:
        is_open = not watch["finished"] or any(one["seconds"] is None for one in watch["outages"])
        known = fleet.outage.get("watched", {"seconds": 0.0, "at_least": False})
        watched = {"seconds": known["seconds"] + watch["away"], "at_least": known["at_least"] or is_open}
        fleet.outage = {**fleet.outage, "watched": watched}


def total(fleet: Fleet) -> Outcome:
    """Return the outcome's downtime so far. It is None if nothing is known, or the service was not touched."""
    known = fleet.outage.get("watched", fleet.outage)
    seconds = known.get("seconds", 0.0) + (time.time() - known["since"] if known.get("since") else 0.0)
    at_least = known.get("at_least") or known.get("since")
    if not known or (at_least and not seconds):
        return {"downtime": None}
    return {"downtime": round(seconds, 4), "downtime_at_least": True} if at_least else {"downtime": round(seconds, 4)}


def describe(fleet: Fleet) -> str:
    found = total(fleet)
    if found["downtime"] is None:
        return "an unknown time"
    return f"{'at least ' if found.get('downtime_at_least') else ''}{found['downtime']:.2f} s"
