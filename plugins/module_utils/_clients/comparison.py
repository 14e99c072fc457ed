# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Compares the usage after a change with that before it: which clients are rejected now, and which writers have stopped."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import collections
import time

from .usage import client_name, listing, span

try:
    from typing import Any, Callable, Dict, List  # noqa: F401 (read by type comments)
except ImportError:  # Python 2.7 on the node has no typing
    pass

MAX_PAUSE = 11
"""The longest pause of a writer that is waited for. Most agents write every ten seconds."""
RECONNECT = 10
"""Seconds that a client may back off after the downtime."""
POLL = 1.0


def look_again(before, read, since, has_traffic=True, clock=time):
    # type: (Dict[str, Any], Callable[[], Dict[str, Any]], float, bool, Any) -> Dict[str, List[str]]
    """Return problems and notes. Waits only while a frequent writer is neither back nor overdue.

    read returns the usage since the start. since: a time at which the server already responded.
    has_traffic is false for a node that a load balancer may have drained, where silence means nothing.
    """
    served = [use for use in before["uses"] if not use["refusal"]]
    streams = [use for use in served if has_traffic and _is_stream(use, before["time"])]
    while True:
        after = read()
        silence = clock.time() - since
        missing = [
            use for use in streams if _shows_writes(after) and not any(_matches(use, one) for one in after["uses"])
        ]
        if all(silence > 2 * use["pause"] + RECONNECT for use in missing):
            break
        clock.sleep(POLL)
    problems = collections.defaultdict(list)
    states = collections.defaultdict(list)  # type: Dict[str, List[str]]
    for use in served:
        now = [one for one in after["uses"] if _matches(use, one)]
        refused = [
            one for one in now if one["refusal"] and _is_new(one, before["uses"]) and not _has_recovered(one, now)
        ]
        for one in refused:
            problem = "Requests to {0} succeeded before, and now get {1}".format(use["endpoint"], one["refusal"])
            problems[problem].append(client_name(_named(use, one)))
        if use in missing:
            problems["Steady writes to {0} have stopped (none in {1})".format(use["endpoint"], span(silence))].append(
                client_name(use)
            )
        elif not refused:
            again = [one for one in now if not one["refusal"]]  # a counter does not show which client of a program it was
            states["Served again" if again else "Not seen yet"] += [client_name(one) + " on " + use["endpoint"] for one in again or [use]]
    return {"problems": _lines(problems), "notes": _lines(states) + ["Not visible: " + gap for gap in after["gaps"]]}


def _named(before, now):
    # type: (Dict[str, Any], Dict[str, Any]) -> Dict[str, Any]
    """A refused request may have lost its user."""
    return dict(now, user=now["user"] or before["user"]) if now["address"] or not before["program"] else before


def _lines(groups):
    # type: (Dict[str, List[str]]) -> List[str]
    return ["{0}: {1}".format(text, listing(groups[text])) for text in sorted(groups)]


def _is_stream(use, now):
    # type: (Dict[str, Any], float) -> bool
    return bool(use["writes"] and use["pause"] and use["pause"] <= MAX_PAUSE and now - use["last"] <= use["pause"] + 2)


def _shows_writes(usage):
    # type: (Dict[str, Any]) -> bool
    """Silence means nothing in a usage with gaps, unless its counters cover every write."""
    return bool(not usage["gaps"] or usage.get("counts_writes"))


def _matches(one, other):
    # type: (Dict[str, Any], Dict[str, Any]) -> bool
    """Return whether two uses can be of one client. A counter knows fewer names, shortens that of the program, and may join endpoints."""
    if any(one[name] and other[name] and one[name] != other[name] for name in ("address", "user", "login", "resource")):
        return False
    if not set(one.get("covers") or [one["endpoint"]]).intersection(other.get("covers") or [other["endpoint"]]):
        return False
    if one["address"] and other["address"]:
        return bool(one["program"].partition("/")[0] == other["program"].partition("/")[0])
    short, full = sorted((one["program"], other["program"]), key=len)
    return bool(short.lower() in full.lower() or full.startswith("Mozilla/"))


def _is_new(refused, earlier):
    # type: (Dict[str, Any], List[Dict[str, Any]]) -> bool
    """A refusal is old if the client got it until the change, or time and again between its successes."""
    own = [one for one in earlier if _matches(one, refused)]
    latest = max([one["last"] or 0 for one in own if not one["refusal"]] or [0])
    same = [one for one in own if one["refusal"] == refused["refusal"]]
    return not any(
        one["last"] is None or latest - one["last"] <= 2 * (one["pause"] or one["last"] - one["first"]) for one in same
    )


def _has_recovered(refused, uses):
    # type: (Dict[str, Any], List[Dict[str, Any]]) -> bool
    served = [one for one in uses if not one["refusal"] and _matches(one, refused)]
    return any(refused["first"] is None or (one["last"] or 0) >= refused["first"] - MAX_PAUSE for one in served)
