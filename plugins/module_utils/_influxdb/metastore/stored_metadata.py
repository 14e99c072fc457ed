# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Converts the content of a metastore file into the metadata that a running server shows."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

from ..api.metadata import WRITE_LIMITS, masked_destinations
from ..api.timestamps import BILLION

try:
    from typing import Any, Dict, List  # noqa: F401 (read by type comments)
except ImportError:  # Python 2.7 on the node has no typing
    pass


def to_api_metadata(stored):
    # type: (Dict[str, Any]) -> Dict[str, Any]
    """Return what metadata.read_metadata would, from the result of metastore.load."""
    return {
        "databases": [_database(database) for database in stored["databases"]],
        "users": [{key: user[key] for key in ("name", "admin", "grants")} for user in stored["users"]],
    }


def _database(database):
    # type: (Dict[str, Any]) -> Dict[str, Any]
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
    # type: (Dict[str, Any]) -> List[Dict[str, Any]]
    """Return the subscriptions of a stored policy without the secrets in their URLs."""
    return [
        dict(stored, destinations=masked_destinations(stored["destinations"])) for stored in policy["subscriptions"]
    ]


def _policy(policy, default):
    # type: (Dict[str, Any], str) -> Dict[str, Any]
    names = [name for name in ["duration", "shard_group_duration"] + list(WRITE_LIMITS) if name + "_ns" in policy]
    durations = {name: _duration(policy[name + "_ns"]) for name in names}
    return dict(durations, name=policy["name"], replica_n=policy["replica_n"], default=policy["name"] == default)


def _duration(nanoseconds):
    # type: (int) -> str
    seconds, fraction = divmod(nanoseconds, BILLION)
    decimals = ".{0:09d}".format(fraction).rstrip("0") if fraction else ""
    return (
        "{0}h{1}m{2}{3}s".format(seconds // 3600, seconds // 60 % 60, seconds % 60, decimals) if nanoseconds else "0s"
    )
