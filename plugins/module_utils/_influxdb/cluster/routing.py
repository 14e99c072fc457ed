# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Finds the shard that holds a point. A query cannot select a shard, and one node may own several shards of a group."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import re

from ..api.timestamps import parse_time
from .local_reader import bounds

try:
    from typing import Any, Dict, List, Optional, Tuple  # noqa: F401 (read by type comments)

    Found = Dict[str, Any]
except ImportError:  # Python 2.7 on the node has no typing
    pass

FNV_OFFSET, FNV_PRIME = 0xCBF29CE484222325, 0x100000001B3
REPLACEMENT = u"\ufffd"
"""What a JSON response shows for bytes that are not UTF-8."""


def series_key(measurement, tags):
    # type: (str, Dict[str, str]) -> str
    """Return a series key as in line protocol."""
    pairs = sorted([re.sub(r"([, =])", r"\\\1", text) for text in pair] for pair in tags.items() if pair[1])
    return u",".join([re.sub(r"([, ])", r"\\\1", measurement)] + [u"=".join(pair) for pair in pairs])


def series_hash(key):
    # type: (str) -> Optional[int]
    """Return the FNV-1a hash by which a server chooses the shard within a group, or None if the key's bytes are unknown."""
    if REPLACEMENT in key:
        return None
    found = FNV_OFFSET
    for byte in bytearray(key.encode("utf-8")):
        found = (found ^ byte) * FNV_PRIME % 2**64
    return found


def groups_of(shards):
    # type: (List[Found]) -> List[List[Found]]
    """Split shards into shard groups, both in order of id."""
    groups = {}  # type: Dict[int, List[Found]]
    for shard in sorted(shards, key=lambda shard: shard["id"]):
        groups.setdefault(shard["group"], []).append(shard)
    return [groups[number] for number in sorted(groups)]


class Routing(object):
    """Routes the points in the time range of one shard. After a truncation, several groups overlap there."""

    def __init__(self, shard, groups):
        # type: (Found, List[List[Found]]) -> None
        self._spans = []  # type: List[Tuple[int, int, List[Found]]]
        closed = []
        for group in groups:
            if _overlap(shard, group[0]):
                start, end = bounds(group[0])
                cut = parse_time(group[0]["truncated"]) if group[0]["truncated"] else end
                self._spans.append((start, cut, group))
                closed.append((cut, end, group))
        # A truncated group keeps the future-dated points that it had.
        self._spans += closed

    def spans(self, key, address):
        # type: (str, str) -> List[Tuple[int, int, int]]
        """Return start, end and id of a node's shards for a series. A point belongs to the first that includes its time."""
        hashed = series_hash(key)
        found = []
        for start, end, group in self._spans:
            shard = group[(hashed or 0) % len(group)]
            if (hashed is not None or len(group) == 1) and any(
                owner["address"] == address for owner in shard["owners"]
            ):
                found.append((start, end, shard["id"]))
        return found


def _overlap(one, other):
    # type: (Found, Found) -> bool
    same_policy = (one["database"], one["retention_policy"]) == (other["database"], other["retention_policy"])
    return one["group"] == other["group"] or (
        same_policy and one["start"] < other["end"] and other["start"] < one["end"]
    )
