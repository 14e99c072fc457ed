# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Works out when the shard spaces of InfluxDB 0.8 expire the data of a fingerprint."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

from ansible.module_utils.common.text.converters import container_to_text

from ... import _annotations as t
from .fingerprint_counts import SECOND, shard_spaces
from .info import shards_of
from .shard_space import FOREVER, duration, space_of_series

Bucket = t.Dict[str, t.Any]
Shard = t.Dict[str, t.Any]


def add_expiry(client, buckets):
    # type: (t.Any, list[Bucket]) -> None
    """Give buckets an expiry: {series: when its first and its last shard in the bucket expire, in microseconds}.

    Only a baseline gets it. Data that 0.7 kept forever and a new shard space removes is a loss.
    """
    spaces = container_to_text(shard_spaces(client))
    expiring_spaces = [space for space in spaces if space["retention_policy"] not in FOREVER]
    if not expiring_spaces:
        return

    shards = container_to_text(shards_of(client.shards()))
    for space in expiring_spaces:
        database = space["database"]
        retention = int(duration(space["retention_policy"], "retention_policy"))
        database_spaces = [other for other in spaces if other["database"] == database]
        space_by_series = space_of_series(client, database, database_spaces)
        space_shards = [shard for shard in shards if shard["database"] == database and shard["space"] == space["name"]]
        for bucket in buckets:
            if bucket["database"] != database:
                continue
            expiries = [shard["end"] * SECOND + retention for shard in space_shards if _overlap(shard, bucket)]
            for series in bucket["counts"]:
                if expiries and space_by_series.get(series) == space["name"]:
                    bucket.setdefault("expiry", {})[series] = [min(expiries), max(expiries)]


def _overlap(shard, bucket):
    # type: (Shard, Bucket) -> bool
    """Return whether a shard and a bucket share some time. The first bucket may have no start."""
    if shard["start"] * SECOND >= bucket["end"]:
        return False
    return bucket["start"] is None or bucket["start"] < shard["end"] * SECOND
