# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Works out when the shard spaces of InfluxDB 0.8 expire the data of a fingerprint."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

from ansible.module_utils.common.text.converters import container_to_text

from .client import HAS_SPACES, parse_version
from .fingerprint_counts import SECOND, space_of_series
from .info import shards_of
from .shard_space import duration, ordered

try:
    from typing import Any, Dict, List  # noqa: F401 (read by type comments)
except ImportError:  # Python 2.7 on the node has no typing
    pass


def add_expiry(client, buckets):
    # type: (Any, List[Dict[str, Any]]) -> None
    """Give buckets an expiry: {series: when its first and its last shard in the bucket expire, in microseconds}.

    Only a baseline gets it. Data that 0.7 kept forever and a new shard space removes is a loss.
    """
    spaces = container_to_text(ordered(client.spaces())) if parse_version(client.version()) >= HAS_SPACES else []
    finite = [space for space in spaces if space["retention_policy"] not in ("", "inf")]
    shards = container_to_text(shards_of(client.shards())) if finite else []
    for space in finite:
        database, kept = space["database"], int(duration(space["retention_policy"], "retention_policy"))
        series_spaces = space_of_series(client, database, [one for one in spaces if one["database"] == database])
        mine = [shard for shard in shards if (shard["database"], shard["space"]) == (database, space["name"])]
        for bucket in (one for one in buckets if one["database"] == database):
            ends = [shard["end"] * SECOND + kept for shard in mine if _overlap(shard, bucket)]
            for series in bucket["counts"]:
                if ends and series_spaces.get(series) == space["name"]:
                    bucket.setdefault("expiry", {})[series] = [min(ends), max(ends)]


def _overlap(shard, bucket):
    # type: (Dict[str, Any], Dict[str, Any]) -> bool
    return bool(
        shard["start"] * SECOND < bucket["end"] and (bucket["start"] is None or bucket["start"] < shard["end"] * SECOND)
    )
