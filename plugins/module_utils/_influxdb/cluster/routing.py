# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Finds the shard that holds a point. A query cannot select a shard, and one node may own several shards of a group.

This repeats the server's choice: the point's time selects a shard group, and the hash of its series key selects a shard
within that group. After a truncation, several groups overlap. Each then takes the times before its own truncation, and
only a point that none of those takes on this node is looked for after a truncation. So a node that owns both the old
shard and the new one cannot show where a future-dated point is; an owner of only the old one can.

A JSON response does not show the bytes of a key that is not UTF-8, so such a series can be routed only in a group of
one shard.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import collections
import re

from ... import _annotations as t
from ..api.timestamps import parse_time
from .local_reader import bounds

Shard = t.Dict[str, t.Any]

FNV_OFFSET = 0xCBF29CE484222325
FNV_PRIME = 0x100000001B3
REPLACEMENT = u"\ufffd"
"""What a JSON response shows for bytes that are not UTF-8."""
ESCAPED_IN_MEASUREMENT = re.compile(r"([, ])")
ESCAPED_IN_TAG = re.compile(r"([, =])")
WITH_BACKSLASH = r"\\\1"

_GroupSpan = collections.namedtuple("_GroupSpan", ["start", "end", "group"])
"""A time range in nanoseconds, and the shards of a group that may hold its points."""


def series_key(measurement, tags):
    # type: (str, dict[str, str]) -> str
    """Return a series key as in line protocol: escaped, with sorted tags, and without empty ones."""
    escaped_tags = []
    for name, value in tags.items():
        if value:
            escaped_tags.append((ESCAPED_IN_TAG.sub(WITH_BACKSLASH, name), ESCAPED_IN_TAG.sub(WITH_BACKSLASH, value)))

    parts = [ESCAPED_IN_MEASUREMENT.sub(WITH_BACKSLASH, measurement)]
    parts += [u"=".join(tag) for tag in sorted(escaped_tags)]
    return u",".join(parts)


def series_hash(key):
    # type: (str) -> t.Optional[int]
    """Return the 64-bit FNV-1a hash by which a server chooses a shard, or None if the key's bytes are unknown."""
    if REPLACEMENT in key:
        return None
    hashed = FNV_OFFSET
    for byte in bytearray(key.encode("utf-8")):
        hashed = (hashed ^ byte) * FNV_PRIME % 2**64
    return hashed


def groups_of(shards):
    # type: (list[Shard]) -> list[list[Shard]]
    """Split shards into shard groups, both in order of id."""
    groups = {}  # type: dict[int, list[Shard]]
    for shard in sorted(shards, key=lambda shard: shard["id"]):
        groups.setdefault(shard["group"], []).append(shard)
    return [groups[group_id] for group_id in sorted(groups)]


class Routing(object):
    """Routes the points in the time range of one shard. groups: all shard groups, from groups_of()."""

    def __init__(self, shard, groups):
        # type: (Shard, list[list[Shard]]) -> None
        before_truncation = []
        after_truncation = []
        for group in groups:
            # The shards of a group have the same times.
            first = group[0]
            if not _overlap(shard, first):
                continue
            start, end = bounds(first)
            cut = parse_time(first["truncated"]) if first["truncated"] else end
            before_truncation.append(_GroupSpan(start, cut, group))
            # A truncated group keeps the future-dated points that it had.
            after_truncation.append(_GroupSpan(cut, end, group))
        self._spans = before_truncation + after_truncation
        self._has_truncation = any(span.group[0]["truncated"] for span in self._spans)

    def spans(self, key, address):
        # type: (str, str) -> list[tuple[int, int, int]]
        """Return start, end and id of a node's shards for a series. A point belongs to the first that has its time."""
        hashed = series_hash(key)
        spans = []
        for start, end, group in self._spans:
            shard = _shard_of(hashed, group)
            if shard and any(owner["address"] == address for owner in shard["owners"]):
                spans.append((start, end, shard["id"]))
        return spans

    def owners_before_truncation(self, key, moment, address, shard_id):
        # type: (str, int, str, int) -> set[str]
        """Return the other nodes that have a node's point only if it is in a truncated shard, and not in shard_id."""
        if not self._has_truncation:  # saves the hash, which is slow
            return set()
        old_owners = set()  # type: set[str]
        new_owners = {address}
        hashed = series_hash(key)
        for start, end, group in self._spans:
            shard = _shard_of(hashed, group)
            if not shard or not start <= moment < end:
                continue
            owners = {owner["address"] for owner in shard["owners"]}
            if shard["id"] == shard_id:
                new_owners |= owners
            elif shard["truncated"] and address in owners:
                old_owners |= owners
        return old_owners - new_owners


def _shard_of(hashed, group):
    # type: (t.Optional[int], list[Shard]) -> t.Optional[Shard]
    """Return a group's shard for the hash of a series, or None if that is unknown."""
    if hashed is not None:
        return group[hashed % len(group)]
    if len(group) == 1:
        return group[0]
    return None


def _overlap(shard, other):
    # type: (Shard, Shard) -> bool
    """Return whether two shards are in one group, or share some time in one retention policy."""
    if shard["group"] == other["group"]:
        return True
    is_same_policy = shard["database"] == other["database"] and shard["retention_policy"] == other["retention_policy"]
    return is_same_policy and shard["start"] < other["end"] and other["start"] < shard["end"]
