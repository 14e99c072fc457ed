# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Predicts what InfluxDB's retention deletes of restored data, and chooses the durations that prevent it.

A check deletes each shard whose end is older than its policy's duration. The first check comes one interval after the
start (services/retention/service.go). Times and durations are in seconds, and a duration of 0 is infinite.
"""

from __future__ import absolute_import, division, print_function

try:
    from typing import List, Optional  # noqa: F401 (read by type comments)

    from .records import Outcome, Policy, ServerState, Shard, Span, Threat  # noqa: F401
except ImportError:  # Python 2.7 on the node has no typing
    pass

__metaclass__ = type

INFINITE = 0
SOON = 86400


def is_longer(duration, other):
    # type: (Optional[int], int) -> bool
    """Return whether a duration, which may be unknown, is longer than another."""
    if duration is None or other == INFINITE:
        return False
    return duration == INFINITE or duration > other


def is_disabled(state):
    # type: (Optional[ServerState]) -> bool
    """Return whether a state, which may be unknown, has no retention checks."""
    return bool(state and state["check_interval"] is None)


def _expired(shards, duration, moment):
    # type: (List[Shard], int, float) -> List[Shard]
    if duration == INFINITE:
        return []
    return [shard for shard in shards if shard["end"] + duration < moment]


def _span(shards):
    # type: (List[Shard]) -> Optional[Span]
    if not shards:
        return None
    ends = [shard["end"] for shard in shards]
    return {"start": min(shard["start"] for shard in shards), "end": max(ends), "first_end": min(ends)}


def _counterpart(policy, restored, state):
    # type: (Policy, ServerState, Optional[ServerState]) -> Optional[Policy]
    """Return a restored policy as another state has it. A conversion to 2.x names its bucket DATABASE/POLICY."""
    if not state:
        return None
    for other in state["policies"]:
        if state["product"] != restored["product"] and other["name"] == policy["name"]:
            return other
        if (other["database"], other["policy"]) == (policy["database"], policy["policy"]):
            return other
    return None


def _without_shards(policy):
    # type: (Policy) -> Policy
    short = policy.copy()
    short["shards"] = []
    return short


def _former_duration(policy, restored, former):
    # type: (Policy, ServerState, Optional[ServerState]) -> Optional[int]
    replaced = _counterpart(policy, restored, former)
    return replaced["duration"] if replaced else None


def threats(restored, former, now):
    # type: (ServerState, Optional[ServerState], float) -> List[Threat]
    """Describe each policy that deletes restored shards at once, or sooner than before the restore.

    Without a former duration, a day counts as at once.
    """
    interval = restored["check_interval"]
    if interval is None:
        return []
    found = []  # type: List[Threat]
    for policy in restored["policies"]:
        duration = policy["duration"]
        if duration == INFINITE:
            continue
        shards = policy["shards"]
        former_duration = _former_duration(policy, restored, former)
        was_longer = is_longer(former_duration, duration)
        if was_longer or is_disabled(former):
            endangered = shards
        elif former_duration is None:
            endangered = _expired(shards, duration, now + SOON)
        else:  # what expires after the first check does so with or without the restore
            endangered = _expired(shards, duration, now + interval)
        if not endangered and not was_longer:
            continue
        expired = _expired(endangered, duration, now + interval)
        expired_ids = {shard["id"] for shard in expired}
        expiring = [shard for shard in endangered if shard["id"] not in expired_ids]

        keeping = INFINITE
        if was_longer and former_duration and not _expired(shards, former_duration, now + SOON):
            keeping = former_duration
        found.append(
            {
                "policy": _without_shards(policy),
                "former_duration": former_duration,
                "expired": _span(expired),
                "expiring": _span(expiring),
                "keeping": keeping,
            }
        )
    return found


def remaining(restored, current):
    # type: (ServerState, ServerState) -> ServerState
    """Return the restored state with the current durations, and with only the shards that still exist."""
    left = restored.copy()
    left["policies"] = []
    for policy in restored["policies"]:
        present = _counterpart(policy, restored, current)
        if present:
            ids = {shard["id"] for shard in present["shards"]}
            kept = present.copy()
            kept["shards"] = [shard for shard in policy["shards"] if shard["id"] in ids]
            left["policies"].append(kept)
    return left


def outcomes(restored, former, current, now):
    # type: (ServerState, Optional[ServerState], ServerState, float) -> List[Outcome]
    """Describe each policy that is longer than in the backup, or whose expired shards are gone."""
    found = []  # type: List[Outcome]
    for policy in restored["policies"]:
        present = _counterpart(policy, restored, current)
        if not present:
            continue
        ids = {shard["id"] for shard in present["shards"]}
        expired = _expired(policy["shards"], policy["duration"], now)
        deleted = _span([shard for shard in expired if shard["id"] not in ids])
        is_lengthened = is_longer(present["duration"], policy["duration"])
        if not deleted and not is_lengthened:
            continue
        usual = policy["duration"]
        former_duration = _former_duration(policy, restored, former)
        if former_duration is not None and is_longer(former_duration, usual):
            usual = former_duration
        short = _without_shards(present)
        found.append({"policy": short, "usual": usual, "is_lengthened": is_lengthened, "deleted": deleted})
    return found
