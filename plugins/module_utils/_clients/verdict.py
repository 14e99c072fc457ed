# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Turns a server's usage and a product's table into the findings of a plan."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import collections

from .usage import client_name, listing, span

try:
    from typing import Any, Callable, Dict, List, Optional  # noqa: F401 (read by type comments)
except ImportError:  # Python 2.7 on the node has no typing
    pass

Break = collections.namedtuple("Break", ["id", "severity", "effect", "settings"])
"""What a version does with a use, and what the client needs instead. Uses that differ only in settings share a finding."""

LONG = 600
"""Seconds that a stream must have run, and then have been silent, to count as ended."""
MAX_SETTINGS = 10
CLEARING = ". To continue, add {0} to fleet_accept; or, if the clients have moved, set fleet_clients_period=60 a minute later"


def findings(usage, judge, matters=True):
    # type: (Dict[str, Any], Callable[[Dict[str, Any]], Optional[Break]], bool) -> List[Dict[str, str]]
    """Return a finding for each way in which clients break, and one that says what was seen.

    judge returns None for a use that keeps working. matters: whether the change can break any client, so that a gap deserves a warning.
    """
    served = [use for use in usage["uses"] if not use["refusal"]]
    groups = collections.defaultdict(list)  # type: Dict[Any, List[Any]]
    ended = []
    for use in served:
        broken = judge(use)
        if broken and _has_ended(use, served, usage["time"]):
            ended.append("{0} on {1}".format(_seen(use, usage["time"]), use["endpoint"]))
        elif broken:
            groups[broken[:3]].append((use, broken.settings))
    found = [_breaking(key, groups[key], usage["time"]) for key in sorted(groups)]
    if ended:
        message = "These clients would break, but have stopped or changed their login: " + listing(ended)
        found.append(
            _finding("clients-ended", "warning", message, "check that they do not return with their old settings")
        )
    return found + [_coverage(usage, served, matters)]


def _has_ended(use, served, now):
    # type: (Dict[str, Any], List[Dict[str, Any]], float) -> bool
    if use["last"] is None:
        return False
    if use["pause"] and use["last"] - use["first"] >= LONG and now - use["last"] > max(LONG, 10 * use["pause"]):
        return True
    same = ("endpoint", "address", "program", "resource")
    later = (one for one in served if one["last"] and one["first"] >= use["last"] and one["last"] > use["last"])
    successors = (one for one in later if all(one[name] == use[name] for name in same))
    return now - use["last"] > 2 * (use["pause"] or 0) and any(successors)


def _seen(use, now):
    # type: (Dict[str, Any], float) -> str
    when = "counted since the server's start" if use["last"] is None else span(now - use["last"]) + " ago"
    return "{0} ({1})".format(client_name(use), when)


def _breaking(key, members, now):
    # type: (Any, List[Any], float) -> Dict[str, str]
    id_, severity, effect = key
    clients = collections.defaultdict(list)
    for use, settings in members:
        clients[settings].append(client_name(use))
    steps = [
        "for {0}: {1}".format(listing(clients[one], 3), one) if len(clients) > 1 else one for one in sorted(clients)
    ]
    steps = steps[:MAX_SETTINGS] + (["likewise for the others"] if len(steps) > MAX_SETTINGS else [])
    remedy = "; ".join(steps) + (CLEARING.format(id_) if severity == "blocker" else "")
    latest = {client_name(use): use for use, _settings in sorted(members, key=lambda member: member[0]["last"] or 0)}
    return _finding(
        id_,
        severity,
        "{0}: {1}".format(effect, listing((_seen(use, now) for use in latest.values()), 20)),
        remedy,
    )


def _coverage(usage, served, matters):
    # type: (Dict[str, Any], List[Dict[str, Any]], bool) -> Dict[str, str]
    endpoints = collections.defaultdict(list)
    for use in served:
        endpoints[client_name(use)].append(use["endpoint"])
    clients = listing("{0} ({1})".format(name, listing(used, 3)) for name, used in endpoints.items())
    seen = "Clients in {0}: {1}".format(" and ".join(usage["sources"]), clients or "none")
    if not usage["gaps"]:
        return _finding("clients-seen", "info", seen, "")
    lead = "Not all clients could be seen: " if usage["sources"] else "The clients could not be seen: "
    message = ". ".join([lead + "; ".join(usage["gaps"])] + ([seen] if usage["sources"] else []))
    remedy = "check your clients against docs/clients.md" if matters else ""
    return _finding("clients-unknown", "warning" if matters else "info", message, remedy)


def _finding(id_, severity, message, remedy):
    # type: (str, str, str, str) -> Dict[str, str]
    return {"id": id_, "severity": severity, "message": message, "remedy": remedy}
