# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Turns a server's usage and a product's tables into the findings of a plan.

A client that the change breaks is named if it was served at any time in the period. Silence does not show that it has
gone, because a job may return at night; nor does a similar client with a better login, because two scripts can share a
proxy and a library. Only the operator knows, and says so with a shorter period or by accepting the finding.

Requests that are refused today are not judged. coverage.py reports what was not seen.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import collections

from .. import _annotations as t  # noqa: F401
from .._evidence import finding
from . import coverage
from .usage import client_name, is_served, listing, span


class Break(object):
    """What a version does with a use, and the settings that the client needs instead.

    Uses whose Break differs only in the settings share a finding. objects: the databases or users that the effect names.
    """

    def __init__(self, id_, severity, effect, settings, objects=()):
        # type: (str, str, str, str, t.Iterable[str]) -> None
        self.id = id_
        self.severity = severity
        self.effect = effect
        self.settings = settings
        self.objects = objects


Affected = collections.namedtuple("Affected", ["use", "broken"])
GroupKey = collections.namedtuple("GroupKey", ["is_minor", "id", "effect"])
"""What the uses of one finding have in common. is_minor, which is false for a blocker, sorts blockers first."""

MAX_CLIENTS = 20
MAX_SETTINGS = 10
CLEARING = (
    ". To continue, add {0} to fleet_accept; or, if the clients have moved, set fleet_clients_period=60 a minute later"
)


def findings(usage, judge, change, advice=""):
    # type: (dict[str, t.Any], t.Callable[[dict[str, t.Any]], t.Optional[Break]], coverage.Change, str) -> list[dict[str, str]]
    """Return a finding for each way in which clients break, blockers first, and then those of coverage.py.

    judge returns None for a use that keeps working. advice: see coverage.findings().
    """
    groups = collections.defaultdict(list)  # type: dict[GroupKey, list[Affected]]
    for use in usage["uses"]:
        if not is_served(use):
            continue
        broken = judge(use)
        if broken:
            key = GroupKey(is_minor=broken.severity != "blocker", id=broken.id, effect=broken.effect)
            groups[key].append(Affected(use, broken))
    breaking = [_breaking(groups[key], usage["time"]) for key in sorted(groups)]
    return breaking + coverage.findings(usage, change, advice)


def _seen(use, now):
    # type: (dict[str, t.Any], float) -> str
    """Return the client's name, and when it was last seen."""
    if use["last"] is None:
        return "{0} (counted since the server's start)".format(client_name(use))
    return "{0} ({1} ago)".format(client_name(use), span(now - use["last"]))


def _breaking(affected, now):
    # type: (list[Affected], float) -> dict[str, str]
    """Return the finding for the uses that break in the same way."""
    broken = affected[0].broken
    uses = [entry.use for entry in affected]
    # A client with several uses is named once, with the latest of them.
    last_seen = {}
    for use in sorted(uses, key=lambda use: use["last"] or 0):
        last_seen[client_name(use)] = _seen(use, now)
    message = "{0}: {1}".format(broken.effect, listing(last_seen.values(), MAX_CLIENTS))
    remedy = _new_settings(affected)
    if broken.severity == "blocker":
        remedy += CLEARING.format(broken.id)
    subjects = [subject_of(use) for use in uses] + list(broken.objects)
    return dict(finding(broken.id, broken.severity, message, remedy, subjects=subjects))


def subject_of(use):
    # type: (dict[str, t.Any]) -> str
    """Identify a client and what it uses."""
    return "|".join(use[key] or "" for key in ("program", "address", "user", "endpoint", "login"))


def _new_settings(affected):
    # type: (list[Affected]) -> str
    """Return what the clients need instead. They are named if their needs differ."""
    clients_by_settings = collections.defaultdict(list)
    for use, broken in affected:
        clients_by_settings[broken.settings].append(client_name(use))
    settings_by_clients = collections.defaultdict(list)
    for settings in sorted(clients_by_settings):
        names = listing(clients_by_settings[settings], limit=3)
        settings_by_clients[names].append(settings)
    if len(settings_by_clients) == 1:
        return "; ".join(sorted(clients_by_settings))
    steps = ["for {0}: {1}".format(names, "; ".join(needed)) for names, needed in sorted(settings_by_clients.items())]
    if len(steps) > MAX_SETTINGS:
        steps = steps[:MAX_SETTINGS] + ["likewise for the others"]
    return "; ".join(steps)
