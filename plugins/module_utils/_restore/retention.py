# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Predicts what InfluxDB's retention deletes of restored data, and chooses the durations that prevent it.

A check deletes each shard whose end is older than its policy's duration. The first check comes one interval after the
start (services/retention/service.go). A policy keeps the duration that the replaced server had, if that is longer.
"""

from __future__ import absolute_import, division, print_function

from .. import _annotations as t  # noqa: F401
from .._influxdb.api.query import quote
from .records import Forecast, Policy, ServerState, Shard  # noqa: F401

__metaclass__ = type

INFINITE = 0
SOON = 86400
"""Without a former duration to compare with, points that expire within this time count as expired."""


def forecasts(restored, former, now, keeps_expired):
    # type: (ServerState, t.Optional[ServerState], float, bool) -> list[Forecast]
    """Describe each policy that needs a longer duration, or that loses shards at the first check."""
    interval = restored["check_interval"]
    if interval is None:
        return []
    found = []  # type: list[Forecast]
    for policy in restored["policies"]:
        if policy["duration"] == INFINITE:
            continue
        former_duration = _former_duration(policy, restored, former)
        usual = policy["duration"]
        if former_duration is not None and (former_duration == INFINITE or former_duration > usual):
            usual = former_duration
        duration = usual
        if keeps_expired and _expired(policy, usual, now + (interval if former_duration is not None else SOON)):
            duration = INFINITE
        expired = _expired(policy, duration, now + interval)
        if duration != policy["duration"] or expired:
            short = policy.copy()
            short["shards"] = expired
            found.append({"policy": short, "usual": usual, "duration": duration})
    return found


def lengthened(found):
    # type: (list[Forecast]) -> list[Forecast]
    return [forecast for forecast in found if forecast["duration"] != forecast["policy"]["duration"]]


def statement(policy, duration):
    # type: (Policy, int) -> str
    """Return the InfluxQL that gives a policy a duration. The node sends it, and the controller prints it."""
    length = "INF" if duration == INFINITE else "{0}s".format(duration)
    names = (quote(policy["policy"]), quote(policy["database"]))
    return u"ALTER RETENTION POLICY {0} ON {1} DURATION ".format(*names) + length


def _expired(policy, duration, moment):
    # type: (Policy, int, float) -> list[Shard]
    return [shard for shard in policy["shards"] if duration != INFINITE and shard["end"] + duration < moment]


def _former_duration(policy, restored, former):
    # type: (Policy, ServerState, t.Optional[ServerState]) -> t.Optional[int]
    """Return how long the replaced server has kept a policy's points, or None if it lacked that policy."""
    if not former:
        return None
    for other in former["policies"]:
        # A conversion to 2.x names its bucket DATABASE/POLICY.
        is_converted = former["product"] != restored["product"] and other["name"] == policy["name"]
        if is_converted or (other["database"], other["policy"]) == (policy["database"], policy["policy"]):
            return INFINITE if former["check_interval"] is None else other["duration"]
    return None
