# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Turns a server's usage and a product's tables into the findings of a plan.

A client that the change breaks is named if it was seen at any time in the period. Silence does not show that it has gone, because
a job may return at night; nor does a similar client with a better login, because two scripts can share a proxy and a library.
Only the operator knows, and says so with a shorter period or by accepting the finding. coverage.py reports what was not seen.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import collections

from . import coverage
from .usage import client_name, is_served, listing, span

try:
    from typing import Any, Callable, Dict, List, Optional  # noqa: F401 (read by type comments)
except ImportError:  # Python 2.7 on the node has no typing
    pass

Break = collections.namedtuple("Break", ["id", "severity", "effect", "settings"])
"""What a version does with a use, and what the client needs instead. Uses that differ only in settings share a finding."""
Affected = collections.namedtuple("Affected", ["use", "broken"])

MAX_SETTINGS = 10
CLEARING = (
    ". To continue, add {0} to fleet_accept; or, if the clients have moved, set fleet_clients_period=60 a minute later"
)


def findings(usage, judge, change):
    # type: (Dict[str, Any], Callable[[Dict[str, Any]], Optional[Break]], coverage.Change) -> List[Dict[str, str]]
    """Return a finding for each way in which clients break, blockers first, and then those on what was and was not seen.

    judge returns None for a use that keeps working.
    """
    groups = collections.defaultdict(list)  # type: Dict[Any, List[Affected]]
    for use in usage["uses"]:
        broken = judge(use) if is_served(use) else None
        if broken:
            groups[broken.severity != "blocker", broken.id, broken.effect].append(Affected(use, broken))
    return [_breaking(groups[key], usage["time"]) for key in sorted(groups)] + coverage.findings(usage, change)


def _seen(use, now):
    # type: (Dict[str, Any], float) -> str
    """Return the client's name, and when it was last seen."""
    if use["last"] is None:
        return "{0} (counted since the server's start)".format(client_name(use))
    return "{0} ({1} ago)".format(client_name(use), span(now - use["last"]))


def _breaking(affected, now):
    # type: (List[Affected], float) -> Dict[str, str]
    """Return the finding for the uses that break in the same way."""
    broken = affected[0].broken
    latest = {}
    for use in sorted((entry.use for entry in affected), key=lambda use: use["last"] or 0):
        latest[client_name(use)] = _seen(use, now)
    message = "{0}: {1}".format(broken.effect, listing(latest.values(), 20))
    remedy = _new_settings(affected)
    if broken.severity == "blocker":
        remedy += CLEARING.format(broken.id)
    return {"id": broken.id, "severity": broken.severity, "message": message, "remedy": remedy}


def _new_settings(affected):
    # type: (List[Affected]) -> str
    """Return what the clients need instead. They are named if their needs differ."""
    clients = collections.defaultdict(list)
    for use, broken in affected:
        clients[broken.settings].append(client_name(use))
    needs = collections.defaultdict(list)
    for settings in sorted(clients):
        needs[listing(clients[settings], 3)].append(settings)
    if len(needs) == 1:
        return "; ".join(sorted(clients))
    steps = ["for {0}: {1}".format(names, "; ".join(needs[names])) for names in sorted(needs)]
    if len(steps) > MAX_SETTINGS:
        steps = steps[:MAX_SETTINGS] + ["likewise for the others"]
    return "; ".join(steps)
