# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Says which clients a plan could not see, and decides whether the operator must answer for them.

A usage is complete if it has a source, no gap, and no horizon within the period. A rollback needs only the time since
its upgrade, because earlier clients worked with the old version. An incomplete usage is:

    a decision      if the change is known to break some clients
    "not checked"   if it is not, or if the product calls it exempt: the change stays within a major version, or the
                    server serves no client now

A difference that no log or counter ever shows is a release note. If it can lose data or widen access, it is
"not checked" instead, unless the server is known to have nothing that it affects.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import collections

from .. import _annotations as t  # noqa: F401
from .._evidence import not_checked, release_note, unknown
from .behavior import Row  # noqa: F401
from .usage import client_listing, endpoints_of, listing, rounded_down, served, span

Change = collections.namedtuple("Change", ["target", "breaks", "is_exempt", "unseen"])
"""What a change to the target version puts at stake.

breaks: the endpoints on which it is known to break some clients.
is_exempt: whether clients that were not seen need no decision even so.
unseen: an Unseen for each difference that no log shows.
"""
Unseen = collections.namedtuple("Unseen", ["effect", "endpoints", "remedy", "objects"])
"""A difference that no log shows. effect follows the target's version. Without endpoints, it is always noted.

objects: a text that names what it can harm on this server; "" for nothing, and None if that is unknown.
"""

DAY = 86400
PERIOD_MARGIN = 0.8
"""The share of the complete time that is advised as a period. The next reading of a large log may end sooner."""


def is_routine(source, target):
    # type: (t.Sequence[int], t.Sequence[int]) -> bool
    """Return whether a change stays within a major version, where only rare requests break."""
    return source[0] == target[0]


def with_rows(change, rows, affected=None):
    # type: (Change, t.Iterable[Row], t.Optional[t.Mapping[str, t.Sequence[str]]]) -> Change
    """Return a change with what the rows of a behavior table that apply to it put at stake.

    affected: the server's objects that a row can harm, by its name, as far as they are known.
    """
    breaks = set(change.breaks)
    unseen = list(change.unseen)
    for row in rows:
        if not row.sign:
            unseen.append(Unseen(row.effect, row.endpoints, row.remedy, _objects(row, affected or {})))
        elif row.severity == "blocker":  # the others block only on the evidence of a log
            breaks.update(row.endpoints)
    return change._replace(breaks=sorted(breaks), unseen=unseen)


def _objects(row, affected):
    # type: (Row, t.Mapping[str, t.Sequence[str]]) -> t.Optional[str]
    if not row.is_harmful:
        return ""
    if row.name not in affected:
        return None
    return listing(affected[row.name], limit=5)


def findings(usage, change, advice=""):
    # type: (dict[str, t.Any], Change, str) -> list[dict[str, str]]
    """Return the findings on what could not be seen, and last the one on what was seen.

    advice: all that a client must do to keep working, if that is short enough to replace the manual.
    """
    incomplete = _incomplete(usage, change, advice)
    if incomplete:
        results = [incomplete]
    else:
        results = _short_period(usage, change)
    results += _unseen(usage, change, is_complete=not incomplete)
    if usage["sources"]:
        results.append(_seen(usage))
    return results


def _incomplete(usage, change, advice):
    # type: (dict[str, t.Any], Change, str) -> t.Optional[dict[str, str]]
    """Return the finding for a usage that may lack clients, or None for a complete one."""
    horizons = _horizons(usage, change)
    if usage["gaps"] or not usage["sources"]:
        clients = "clients"
        cause = "; ".join(usage["gaps"]) or "neither a log nor counters were read"
        remedy = "correct that, and plan again when every client has connected"
    elif horizons:
        complete_seconds = usage["time"] - max(horizon["time"] for horizon in horizons)
        clients = "clients that last connected more than {0} ago".format(span(complete_seconds))
        cause = "; ".join(horizon["cause"] for horizon in horizons)
        remedy = _horizon_remedy(usage, horizons, complete_seconds)
    else:
        return None

    question = "whether {0} breaks {1}".format(change.target, clients)
    if not change.breaks:
        return _note(question, cause)
    if change.is_exempt and advice:
        return _note(question, cause, "check your clients: " + advice)
    if change.is_exempt:
        remedy = "check the clients of {0} against docs/clients.md".format(listing(change.breaks, limit=5))
        return _note(question, cause, remedy)
    remedy += "; or check your clients against docs/clients.md, and add clients-unchecked to fleet_accept"
    return dict(unknown("clients-unchecked", question, cause, remedy, subjects=[]))


def _needed_since(usage):
    # type: (dict[str, t.Any]) -> float
    """Return the time from which all clients must be known: the start of the period, or the end of a later upgrade."""
    period_start = usage.get("since", 0)
    upgrade_end = usage.get("before_upgrade", {}).get("time", 0)
    return float(max(period_start, upgrade_end))


def _horizons(usage, change):
    # type: (dict[str, t.Any], Change) -> list[dict[str, t.Any]]
    """Return the horizons that can hide clients from this change."""
    relevant = []
    for horizon in usage.get("horizons", ()):
        # A horizon without endpoints concerns all of them.
        if horizon["endpoints"] and set(horizon["endpoints"]).isdisjoint(change.breaks):
            continue
        if horizon["time"] > _needed_since(usage):
            relevant.append(horizon)
    return relevant


def _horizon_remedy(usage, horizons, complete_seconds):
    # type: (dict[str, t.Any], list[dict[str, t.Any]], float) -> str
    """Return how to move the horizons out of the period: by reading for longer, or by a shorter period."""
    period = max(1, rounded_down(PERIOD_MARGIN * complete_seconds))
    shorten = "if every client connects at least once in {0}, set fleet_clients_period={1}".format(span(period), period)
    for horizon in horizons:
        if horizon["read_time"]:
            seconds_covered = max(1, usage["time"] - horizon["time"])
            seconds_needed = usage["time"] - _needed_since(usage)
            share_read = seconds_covered / seconds_needed
            read_time = int(2 * horizon["read_time"] / share_read) + 1  # twice the estimate
            return "set fleet_clients_read_time={0} to read all of it; or, {1}".format(read_time, shorten)
    return shorten


def _short_period(usage, change):
    # type: (dict[str, t.Any], Change) -> list[dict[str, str]]
    """Return a note if the operator's period leaves out even daily jobs."""
    since = usage.get("since")
    if not change.breaks or since is None:
        return []
    if since < _needed_since(usage):  # the period reaches back to before the upgrade that is rolled back
        return []
    period = usage["time"] - since
    if period >= DAY:
        return []
    question = "whether {0} breaks clients that last connected more than {1} ago".format(change.target, span(period))
    return [_note(question, "fleet_clients_period leaves them out")]


def _unseen(usage, change, is_complete):
    # type: (dict[str, t.Any], Change, bool) -> list[dict[str, str]]
    """Return a finding for each difference that no log shows, unless no client uses its endpoints."""
    used_endpoints = set()  # type: set[str]
    for use in served(usage):
        used_endpoints.update(endpoints_of(use))
    notes = []
    for difference in change.unseen:
        if is_complete and difference.endpoints and used_endpoints.isdisjoint(difference.endpoints):
            continue
        effect = "{0} {1}".format(change.target, difference.effect)
        if difference.objects is None:
            notes.append(_note("which clients this affects", effect, difference.remedy))
        elif difference.objects:
            message = "{0} (may affect {1})".format(effect, difference.objects)
            notes.append(
                {"id": "clients-unknown", "severity": "warning", "message": message, "remedy": difference.remedy}
            )
        else:
            notes.append(release_note("clients-unknown", effect, difference.remedy))
    return notes


def _note(question, cause, remedy=""):
    # type: (str, str, str) -> dict[str, str]
    """Return a line for "Not checked"."""
    return dict(not_checked(question, cause), id="clients-unknown", remedy=remedy)


def _seen(usage):
    # type: (dict[str, t.Any]) -> dict[str, str]
    """Return the finding that lists the clients that are served."""
    clients = client_listing(served(usage))
    message = "Clients in {0}: {1}".format(" and ".join(usage["sources"]), clients or "none")
    return {"id": "clients-seen", "severity": "info", "message": message, "remedy": ""}
