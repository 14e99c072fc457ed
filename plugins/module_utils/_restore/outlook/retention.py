# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Predicts what InfluxDB's retention deletes of restored data, and chooses the durations that prevent it.

A check deletes each shard whose end is older than its policy's duration. The first check comes one interval after the
start (services/retention/service.go). Times and durations are in seconds, and a duration of 0 is infinite.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

try:
    from typing import Any, Dict, List, Optional  # noqa: F401 (read by type comments)
except ImportError:  # Python 2.7 on the node has no typing
    pass

INFINITE = 0
SOON = 86400
IDENTITY = ("name", "database", "policy")


def is_longer(duration, other):
    # type: (Optional[int], int) -> bool
    """Return whether a duration, which may be unknown, is longer than another."""
    if duration is None or other == INFINITE:
        return False
    return duration == INFINITE or duration > other


def is_disabled(state):
    # type: (Optional[Dict[str, Any]]) -> bool
    """Return whether a state, which may be unknown, has no retention checks."""
    return bool(state and state["check_interval"] is None)


def _expired(shards, duration, moment):
    # type: (List[Dict[str, Any]], int, float) -> List[Dict[str, Any]]
    if duration == INFINITE:
        return []
    return [shard for shard in shards if shard["end"] + duration < moment]


def _span(shards):
    # type: (List[Dict[str, Any]]) -> Optional[Dict[str, int]]
    """Return the time range of some shards, and the end of the oldest."""
    if not shards:
        return None
    ends = [shard["end"] for shard in shards]
    return {"start": min(shard["start"] for shard in shards), "end": max(ends), "first_end": min(ends)}


def _counterpart(policy, state, product):
    # type: (Dict[str, Any], Optional[Dict[str, Any]], str) -> Optional[Dict[str, Any]]
    """Return the same policy in another state. A conversion to 2.x names its bucket DATABASE/POLICY."""
    if not state:
        return None
    keys = ("database", "policy") if state["product"] == product else ("name",)
    for other in state["policies"]:
        if all(other[key] == policy[key] for key in keys):
            return dict(other)
    return None


def _identity(policy):
    # type: (Dict[str, Any]) -> Dict[str, Any]
    return {key: policy[key] for key in IDENTITY}


def _former_duration(policy, restored, former):
    # type: (Dict[str, Any], Dict[str, Any], Optional[Dict[str, Any]]) -> Optional[int]
    replaced = _counterpart(policy, former, restored["product"])
    return replaced["duration"] if replaced else None


def threats(restored, former, now):
    # type: (Dict[str, Any], Optional[Dict[str, Any]], float) -> List[Dict[str, Any]]
    """Describe each policy that deletes restored shards at once, or sooner than before the restore.

    Without a former duration, a day counts as at once.

    expired: the span that the first check deletes. expiring: the span that follows. keeping: a duration that keeps both.
    """
    interval = restored["check_interval"]
    if interval is None:
        return []
    found = []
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
        threat = _identity(policy)
        threat.update(duration=duration, former_duration=former_duration, keeping=keeping)
        threat.update(expired=_span(expired), expiring=_span(expiring))
        found.append(threat)
    return found


def remaining(restored, current):
    # type: (Dict[str, Any], Dict[str, Any]) -> Dict[str, Any]
    """Return the restored state with the current durations, and with only the shards that still exist."""
    policies = []
    for policy in restored["policies"]:
        present = _counterpart(policy, current, restored["product"])
        if present:
            ids = {shard["id"] for shard in present["shards"]}
            shards = [shard for shard in policy["shards"] if shard["id"] in ids]
            policies.append(dict(policy, duration=present["duration"], shards=shards))
    return dict(restored, policies=policies)


def outcomes(restored, former, current, now):
    # type: (Dict[str, Any], Optional[Dict[str, Any]], Dict[str, Any], float) -> List[Dict[str, Any]]
    """Describe each policy that is longer than in the backup, or whose expired shards are gone.

    deleted: the span of those shards. usual: the duration from before the restore, or else the backup's.
    """
    left = remaining(restored, current)
    found = []
    for policy in restored["policies"]:
        present = _counterpart(policy, left, restored["product"])
        if not present:
            continue
        ids = {shard["id"] for shard in present["shards"]}
        expired = _expired(policy["shards"], policy["duration"], now)
        deleted = [shard for shard in expired if shard["id"] not in ids]
        is_lengthened = is_longer(present["duration"], policy["duration"])
        if not deleted and not is_lengthened:
            continue
        usual = policy["duration"]
        former_duration = _former_duration(policy, restored, former)
        if is_longer(former_duration, usual):
            usual = former_duration
        outcome = _identity(policy)
        outcome.update(duration=present["duration"], usual=usual, is_lengthened=is_lengthened, deleted=_span(deleted))
        found.append(outcome)
    return found
