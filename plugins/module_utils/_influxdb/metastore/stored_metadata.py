# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Converts the content of a metastore file into the metadata that a running server shows."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

from ... import _annotations as t  # noqa: F401
from ..api.metadata import WRITE_LIMITS, masked_destinations
from ..api.timestamps import BILLION


def to_api_metadata(stored):
    # type: (dict[str, t.Any]) -> dict[str, t.Any]
    """Return what api.metadata.read_metadata() would, from the result of meta_file.load()."""
    return {
        "databases": [_database(database) for database in stored["databases"]],
        "users": [{"name": user["name"], "admin": user["admin"], "grants": user["grants"]} for user in stored["users"]],
    }


def _database(database):
    # type: (dict[str, t.Any]) -> dict[str, t.Any]
    policies = database["retention_policies"]
    subscriptions = []
    for policy in policies:
        subscriptions += [dict(subscription, policy=policy["name"]) for subscription in masked_subscriptions(policy)]
    return {
        "name": database["name"],
        "retention_policies": [_policy(policy, database["default_policy"]) for policy in policies],
        "continuous_queries": database["continuous_queries"],
        "subscriptions": subscriptions,
    }


def masked_subscriptions(policy):
    # type: (dict[str, t.Any]) -> list[dict[str, t.Any]]
    """Return the subscriptions of a stored policy without the secrets in their URLs."""
    return [
        dict(stored, destinations=masked_destinations(stored["destinations"])) for stored in policy["subscriptions"]
    ]


def _policy(policy, default_name):
    # type: (dict[str, t.Any], str) -> dict[str, t.Any]
    durations = {}
    for name in ["duration", "shard_group_duration"] + list(WRITE_LIMITS):
        if name + "_ns" in policy:  # a write limit is there only if it is set
            durations[name] = _duration(policy[name + "_ns"])
    is_default = policy["name"] == default_name
    return dict(durations, name=policy["name"], replica_n=policy["replica_n"], default=is_default)


def _duration(nanoseconds):
    # type: (int) -> str
    """Format a duration such as 168h0m0s, or 0s."""
    if not nanoseconds:
        return "0s"
    seconds, fraction = divmod(nanoseconds, BILLION)
    minutes, seconds = divmod(seconds, 60)
    hours, minutes = divmod(minutes, 60)
    decimals = ".{0:09d}".format(fraction).rstrip("0") if fraction else ""
    return "{0}h{1}m{2}{3}s".format(hours, minutes, seconds, decimals)
