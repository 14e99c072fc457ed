# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Finds the replications whose unsent writes another version would discard.

Each minute, a server removes the segments of a queue that are older than the replication's maxAgeSeconds. It reads that
number only when it starts, and the versions interpret it differently (replications/internal/queue_management.go).

A shorter limit is a warning. It is a blocker once unsent writes have used up half of it, because the remote is then away
for long. An outage of the remote that begins later cannot be foreseen.
"""

from __future__ import annotations

import math

from ....module_utils._evidence import not_checked, unknown
from ....module_utils._text import plural
from ....module_utils._version_rules.influxdb import BOUNDED_QUEUE_AGE, QUEUE_AGE_IN_SECONDS
from ..._node.checks import finding
from ..._records import Facts, Finding
from ..._versions import release

MINUTE = 60
DAY = 86400
DEFAULT_AGE = 7 * DAY
LONGEST_AGE = 60 * DAY
PURGE_DELAY = 2 * MINUTE
"""A running server leaves an expired segment for less than this."""


def queue_findings(server: Facts | None, source: str, target: str) -> list[Finding]:
    """Return the findings for a change between two versions of 2.x. server is None if it does not respond."""
    question = f"whether {target} discards the unsent writes of replications"
    can_shorten = any(_limit(age, target) < _limit(age, source) for age in (0, DEFAULT_AGE))
    if not server:
        if not can_shorten:
            return []
        return [not_checked(question, "the server could not be queried")]
    if error := server.get("replications_error"):
        if not can_shorten:
            return [not_checked(question, error)]
        remedy = "check that influx replication list shows no unsent bytes, then add metadata-unchecked to fleet_accept"
        return [unknown("metadata-unchecked", question, error, remedy, subjects=["replications"])]
    findings = [_finding(replication, source, target) for replication in server.get("replications", ())]
    return [entry for entry in findings if entry]


def _limit(max_age: int, version: str) -> float:
    """Return the seconds for which a version keeps unsent writes."""
    if max_age < 0:
        return DEFAULT_AGE
    if BOUNDED_QUEUE_AGE.applies_to(release(version)):
        return min(max(max_age or DEFAULT_AGE, MINUTE), LONGEST_AGE)
    if max_age == 0:
        return math.inf
    if QUEUE_AGE_IN_SECONDS.applies_to(release(version)):
        return max_age
    return max_age / 1e9


def _finding(replication: Facts, source: str, target: str) -> Finding | None:
    max_age = replication["max_age"]
    age = replication["age"]
    limit = _limit(max_age, target)
    is_shortened = limit < _limit(max_age, source) - MINUTE
    # Even under the same limit: the running server still has the maxAgeSeconds of its start.
    critical_age = limit // 2 if is_shortened else limit + PURGE_DELAY
    is_critical = age is not None and age >= critical_age
    if not is_shortened and not is_critical:
        return None

    message = (
        f"{replication['name']} has maxAgeSeconds {max_age}, with which {target} discards unsent writes after"
        f" {_duration(limit)}, sooner than the running server"
    )
    best_setting = LONGEST_AGE if BOUNDED_QUEUE_AGE.applies_to(release(target)) else 0
    best_limit = _limit(best_setting, target)
    extend = f'send PATCH /api/v2/replications/ID with {{"maxAgeSeconds": {best_setting}}} before the change'
    if not is_critical:
        remedy = f"if the remote can be away for longer, {extend}" if best_limit > limit else ""
        return finding("replication-expires", "warning", message, remedy)
    remedy = "bring the remote back, and wait until the queue is sent"
    if best_limit > max(limit, age):
        remedy += f"; or {extend}"
    remedy += ". To give those writes up, add replication-expires to fleet_accept"
    return finding(
        "replication-expires",
        "blocker",
        f"{message}. Its queue has waited for {_duration(age)}",
        remedy,
        subjects=[replication["name"]],
    )


def _duration(seconds: float) -> str:
    if seconds >= DAY:
        return plural(int(seconds // DAY), "day")
    return plural(max(1, int(seconds // MINUTE)), "minute")
