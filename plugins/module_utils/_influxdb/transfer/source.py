# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The data to migrate, found from a server's directories alone and divided into spans."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import collections
import hashlib
import json
import os

from ansible.module_utils.common.text.converters import to_bytes

from ..._errors import FleetError, name_list
from ..._host.paths import os_path, path_text
from ..api.metadata import INTERNAL
from ..api.timestamps import BILLION, parse_time
from ..formats import meta_file as metastore
from ..formats import tsm_file
from ..formats.shard import set_aside, storage_files
from .strays import HOUR, may_be_between

try:
    from typing import Any, Dict, Iterable, Iterator, List, Set, Tuple  # noqa: F401 (read by type comments)
except ImportError:  # Python 2.7 on the node has no typing
    pass

FIRST_TIME, LAST_TIME = -(2**63) + 2, 2**63 - 2
YEAR_ONE = -62135596800 * BILLION
"""Shard groups start at multiples of their duration, counted from this time."""

Place = collections.namedtuple("Place", ["database", "policy"])
Extent = collections.namedtuple("Extent", ["first", "last", "id"])
"""A shard and the timestamps that it covers, both inclusive."""


def extent(start, end, number):
    # type: (int, int, int) -> Extent
    """The start of the earliest possible shard group overflows in the metastore."""
    return Extent(max(start, FIRST_TIME) if start < end else FIRST_TIME, min(end - 1, LAST_TIME), number)


def intervals(extents):
    # type: (Iterable[Extent]) -> Iterator[Tuple[int, int, List[int]]]
    """Cut the time that shards cover at each of their bounds. Yield first, last and the ids of the covering shards."""
    edges = sorted(edge for one in extents for edge in ((one.first, one.id), (one.last + 1, one.id)))
    active = set()  # type: Set[int]
    for (time, number), (following, _number) in zip(edges, edges[1:]):
        active ^= {number}
        if active and time < following:
            yield time, following - 1, sorted(active)


def checksum(value):
    # type: (Any) -> str
    return hashlib.sha256(to_bytes(json.dumps(value, sort_keys=True))).hexdigest()[:32]


class Span(object):
    """A time range of a retention policy: the unit of work. It is one shard, unless shards overlap or only the target has any.

    ids: the shards with values in that time. A later one overrides an earlier one.
    """

    def __init__(self, dirs, place, first, last, ids):
        # type: (Dict[str, str], Place, int, int, List[int]) -> None
        self.dirs, self.place, self.first, self.last, self.ids = dirs, place, first, last, ids
        self.paths = [_path(place, number) for number in ids]
        self.name = "/".join(place + ("+".join(map(str, ids)) or "-",))
        self.key = checksum([place, first, last])
        self.bytes = sum(one[1] for one in self.files())

    def files(self):
        # type: () -> List[Tuple[str, int, int]]
        """Return name, size and modification time of the files with content. Every write and delete changes the result."""
        found = [pair for path in self.paths for pair in storage_files(self.dirs, path)]
        return [(path_text(os.path.basename(path)), info.st_size, int(info.st_mtime * 1000)) for path, info in found]


class Source(object):
    """The selected databases, their policies by place, and their spans in the order in which the shards were created."""

    def __init__(self, params):
        # type: (Dict[str, Any]) -> None
        self.first = max(FIRST_TIME, parse_time(params["start"])) if params["start"] else FIRST_TIME
        self.last = min(LAST_TIME, parse_time(params["end"])) if params["end"] else LAST_TIME
        if self.first > self.last:
            raise FleetError("start is later than end", remedy="correct them", reason="source")
        self.dirs = {part: os_path(params[part + "_dir"]) for part in ("meta", "data", "wal")}
        self._policy = params["retention_policy"]
        stored = [
            one
            for one in metastore.load(os.path.join(self.dirs["meta"], "meta.db"))["databases"]
            if one["name"] != INTERNAL
        ]
        self.databases = {
            one["name"]: one for one in stored if not params["databases"] or one["name"] in params["databases"]
        }
        policies = {
            Place(name, policy["name"]): policy
            for name, one in self.databases.items()
            for policy in one["retention_policies"]
        }
        self.policies = {place: policy for place, policy in policies.items() if self.selects(place)}
        if not self.policies:
            raise FleetError(
                "The server has none of the databases and retention policies to transfer",
                "one of {0}".format(name_list([one["name"] for one in stored])),
                "correct databases, retention_policy and meta_dir",
                reason="source",
            )
        self.extents = {place: _extents(policy) for place, policy in self.policies.items()}
        self._check_directories()
        self._ranges = {place: list(intervals(extents)) for place, extents in self.extents.items()}
        self._with_strays = set()  # type: Set[int]
        self.spans = self._all_spans()

    def include_strays(self, survey, with_their_shard):
        # type: (Any, bool) -> None
        """Extend the spans from the time that the metadata gives each shard to that of all values in its files.

        with_their_shard: put a shard and its stray values in one span, so that its queries find them in a target with the same files.
        """
        for place, extents in self.extents.items():
            found = [(one.id, survey.times(self.dirs, _path(place, one.id), one)) for one in extents]
            strays = {number: times for number, times in found if times}
            self._with_strays.update(strays)
            self._ranges[place] = self._ranges_with(place, strays)
            for number in strays if with_their_shard else ():
                self._ranges[place] = _joined(self._ranges[place], number)
        if self._with_strays:
            self.spans = self._all_spans()

    def _ranges_with(self, place, strays):
        # type: (Place, Dict[int, List[int]]) -> List[Tuple[int, int, List[int]]]
        """Where no shard covers a stray value, add the time of the shard group that a write would create."""
        length = max(HOUR, self.policies[place]["shard_group_duration_ns"])
        starts = {time - (time - YEAR_ONE) % length for times in strays.values() for time in times}
        groups = [extent(start, start + length, number) for number, start in enumerate(starts, 1)]
        ranges = [
            (
                first,
                last,
                [one for one in sorted(strays) if one not in ids and may_be_between(strays[one], first, last)] + ids,
            )
            for first, last, ids in self._ranges[place] + self._uncovered(place, groups)
        ]
        return sorted(one for one in ranges if one[2])

    def _all_spans(self):
        # type: () -> List[Span]
        """Time without a shard of its own comes last, so that the shard group that the target creates for it takes no other's time."""
        extents = {one.id: one for found in self.extents.values() for one in found}

        def order(span):
            # type: (Span) -> Any
            own = [number for number in span.ids if extents[number].first <= span.first <= extents[number].last]
            return not own, own, span.first

        return sorted(
            (span for place, ranges in self._ranges.items() for span in self._spans(place, ranges)), key=order
        )

    def selects(self, place):
        # type: (Place) -> bool
        return place.database in self.databases and self._policy in (None, place.policy)

    def is_cold(self, span):
        # type: (Span) -> bool
        """Return whether a span is one whole shard, which is selected in full and has all its values in TSM files."""
        is_whole = len(span.ids) == 1 and Extent(span.first, span.last, span.ids[0]) in self.extents[span.place]
        is_whole = is_whole and span.ids[0] not in self._with_strays
        is_selected = self.first <= span.first and span.last <= self.last
        return is_whole and is_selected and all(name.endswith(tsm_file.SUFFIX) for name, _size, _time in span.files())

    def set_aside(self):
        # type: () -> List[str]
        """Return the files that the server renamed because it could not open them. They may hold the only copy of their values."""
        directories = {os.path.join(self.dirs["data"], path) for span in self.spans for path in span.paths}
        return sorted(path for one in directories for path in set_aside(one))

    def gaps(self, place, others):
        # type: (Place, List[Extent]) -> List[Span]
        """Return empty spans for the time in which only the target has shards."""
        return self._spans(place, self._uncovered(place, others))

    def _uncovered(self, place, others):
        # type: (Place, List[Extent]) -> List[Tuple[int, int, List[int]]]
        covered = [
            Extent(first, last, number) for number, (first, last, _ids) in enumerate(self._ranges.get(place, []), 1)
        ]
        return [
            (first, last, [])
            for first, last, ids in intervals(covered + [one._replace(id=-one.id) for one in others])
            if ids[-1] < 0
        ]

    def _spans(self, place, ranges):
        # type: (Place, Iterable[Tuple[int, int, List[int]]]) -> List[Span]
        return [
            Span(self.dirs, place, first, last, ids)
            for first, last, ids in ranges
            if first <= self.last and last >= self.first
        ]

    def _check_directories(self):
        # type: () -> None
        """A wrong directory must not pass for a server without data."""
        paths = [
            os.path.join(self.dirs["data"], _path(place, one.id))
            for place, extents in self.extents.items()
            for one in extents
        ]
        files = sorted(path_text(path) for path in paths if os.path.isfile(path))
        if files:
            found = "These shards are not in the format tsm1: {0}".format(name_list(files))
            raise FleetError(found, remedy="convert them with influxdb_convert_shards", reason="source")
        if paths and not any(os.path.isdir(path) for path in paths):
            found = "None of the server's shards is in {0}".format(path_text(self.dirs["data"]))
            raise FleetError(found, remedy="correct data_dir", reason="source")
        if paths and not os.path.isdir(self.dirs["wal"]):
            raise FleetError(
                "{0} is not a directory".format(path_text(self.dirs["wal"])), remedy="correct wal_dir", reason="source"
            )


def _path(place, number):
    # type: (Place, int) -> str
    return os.path.join(os_path(place.database), os_path(place.policy), str(number))


def _joined(ranges, number):
    # type: (List[Tuple[int, int, List[int]]], int) -> List[Tuple[int, int, List[int]]]
    """Merge the sorted ranges from the first to the last that has a shard."""
    positions = [at for at, one in enumerate(ranges) if number in one[2]]
    start, end = positions[0], positions[-1] + 1
    ids = sorted({shard for one in ranges[start:end] for shard in one[2]})
    return ranges[:start] + [(ranges[start][0], ranges[end - 1][1], ids)] + ranges[end:]


def _extents(policy):
    # type: (Dict[str, Any]) -> List[Extent]
    groups = [group for group in policy["shard_groups"] if group["deleted_ns"] is None]
    return [extent(group["start_ns"], group["end_ns"], number) for group in groups for number in group["shards"]]
