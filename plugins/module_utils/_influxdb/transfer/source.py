# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Finds the data to migrate from a server's directories alone, and divides it into spans.

The metastore says which time each shard covers. That time is cut wherever a shard begins or ends, and each part that
reaches into the selected time is a span. The spans of a policy never overlap, so no timestamp belongs to two of them.
A shard's files can also hold values outside its time; include_out_of_range() extends the spans to those.

A wrong data_dir does not pass for a server without data: it is refused if it has no shard of the selected policies.
A single shard without a directory counts as empty. Not seen are _internal, deleted shard groups, and shard directories
that the metastore does not list. The metastore is read once, so later shards are not seen either.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import collections
import hashlib
import json
import os

from ansible.module_utils.common.text.converters import to_bytes

from ... import _annotations as t  # noqa: F401
from ..._errors import FleetError, name_list
from ..._host.paths import os_path, path_text
from ..api.metadata import INTERNAL
from ..api.timestamps import LAST_TIME, parse_time
from ..formats import meta_file, tsm_file
from ..formats.shard import set_aside, storage_files
from .extents import (
    FIRST_TIME,
    HOUR,
    Extent,
    Interval,
    extent,
    intervals,
    joined,
    shard_group_start,
    uncovered,
)
from .out_of_range import OutOfRangeScanner, may_be_between  # noqa: F401 (read by type comments)

CHECKSUM_DIGITS = 32

Place = collections.namedtuple("Place", ["database", "policy"])
FileStatus = collections.namedtuple("FileStatus", ["name", "size", "modified_ms"])


def checksum(value):
    # type: (t.Any) -> str
    """Return a checksum of anything that JSON can represent."""
    text = json.dumps(value, sort_keys=True)
    return hashlib.sha256(to_bytes(text)).hexdigest()[:CHECKSUM_DIGITS]


class Span(object):
    """A time range of a retention policy: the unit of work. Usually it is exactly one shard.

    ids: the shards with values in that time, none if only the target has any. A later one overrides an earlier one.
    paths: DATABASE/POLICY/ID of each of them.
    name: the span in messages.
    key: the span in the state directory.
    bytes: the size of the shards' files.
    """

    def __init__(self, dirs, place, interval):
        # type: (dict[str, str], Place, Interval) -> None
        self.dirs = dirs
        self.place = place
        self.first = interval.first
        self.last = interval.last
        self.ids = interval.ids
        self.paths = [_shard_path(place, shard_id) for shard_id in self.ids]
        shard_names = "+".join(str(shard_id) for shard_id in self.ids)
        self.name = "/".join([place.database, place.policy, shard_names or "-"])
        self.key = checksum([place, self.first, self.last])
        self.bytes = sum(status.size for status in self.files())

    def files(self):
        # type: () -> list[FileStatus]
        """Return the present status of the files with content. Every write and delete changes the result."""
        statuses = []
        for shard_path in self.paths:
            for path, stat in storage_files(self.dirs, shard_path):
                name = path_text(os.path.basename(path))
                statuses.append(FileStatus(name, stat.st_size, int(stat.st_mtime * 1000)))
        return statuses


class Source(object):
    """The part of a server's data that the options select.

    first, last: the selected time, both inclusive.
    databases, policies: the entries of the metastore, by name and by place.
    extents: the shards of each policy.
    spans: in the order in which their shards were created.
    """

    def __init__(self, params):
        # type: (dict[str, t.Any]) -> None
        self.first, self.last = _selected_time(params)
        self.dirs = {part: os_path(params[part + "_dir"]) for part in ("meta", "data", "wal")}
        self._selected_policy = params["retention_policy"]

        metastore = meta_file.load(os.path.join(self.dirs["meta"], "meta.db"))
        user_databases = [database for database in metastore["databases"] if database["name"] != INTERNAL]
        self.databases = {}  # type: dict[str, dict[str, t.Any]]
        for database in user_databases:
            if not params["databases"] or database["name"] in params["databases"]:
                self.databases[database["name"]] = database
        self.policies = self._selected_policies()
        if not self.policies:
            names = [database["name"] for database in user_databases]
            raise FleetError(
                "The server has none of the databases and retention policies to transfer",
                "one of {0}".format(name_list(names)),
                "correct databases, retention_policy and meta_dir",
                reason="source",
            )

        self.extents = {place: _shard_extents(policy) for place, policy in self.policies.items()}
        self._check_directories()
        self._intervals = {place: list(intervals(extents)) for place, extents in self.extents.items()}
        self._out_of_range_shards = set()  # type: set[int]
        self.spans = self._all_spans()

    def selects(self, place):
        # type: (Place) -> bool
        """Return whether the options select a policy of a database that the server has. The policy need not exist."""
        return place.database in self.databases and self._selected_policy in (None, place.policy)

    def include_out_of_range(self, scanner, with_their_shard):
        # type: (OutOfRangeScanner, bool) -> None
        """Extend the spans from the time that the metastore gives each shard to that of all values in its files.

        with_their_shard: put a shard and its out-of-range values in one span, so that the span's queries find them in
        a target with the same files.
        """
        for place, extents in self.extents.items():
            times_by_shard = {}
            for shard in extents:
                times = scanner.times(self.dirs, _shard_path(place, shard.id), shard)
                if times:
                    times_by_shard[shard.id] = times
            self._out_of_range_shards.update(times_by_shard)
            self._intervals[place] = self._extended_intervals(place, times_by_shard)
            if with_their_shard:
                for shard_id in times_by_shard:
                    self._intervals[place] = joined(self._intervals[place], shard_id)
        if self._out_of_range_shards:
            self.spans = self._all_spans()

    def is_cold(self, span):
        # type: (Span) -> bool
        """Return whether a span is one whole shard that is selected in full, and has only TSM files.

        A WAL segment or a tombstone with content rules that out, and so does an out-of-range value.
        """
        if len(span.ids) != 1:
            return False
        shard_id = span.ids[0]
        if Extent(span.first, span.last, shard_id) not in self.extents[span.place]:
            return False
        if shard_id in self._out_of_range_shards:
            return False
        if span.first < self.first or span.last > self.last:
            return False
        return all(status.name.endswith(tsm_file.SUFFIX) for status in span.files())

    def set_aside(self):
        # type: () -> list[str]
        """Return the files that the server renamed because it could not open them.

        They may hold the only copy of their values.
        """
        shard_paths = set()
        for span in self.spans:
            shard_paths.update(span.paths)
        renamed = []
        for shard_path in shard_paths:
            renamed.extend(set_aside(os.path.join(self.dirs["data"], shard_path)))
        return sorted(renamed)

    def gaps(self, place, target_extents):
        # type: (Place, list[Extent]) -> list[Span]
        """Return empty spans for the time in which only the target has shards."""
        covered = self._intervals.get(place, [])
        return self._selected_spans(place, uncovered(target_extents, covered))

    def _selected_policies(self):
        # type: () -> dict[Place, dict[str, t.Any]]
        policies = {}
        for name, database in self.databases.items():
            for policy in database["retention_policies"]:
                place = Place(name, policy["name"])
                if self.selects(place):
                    policies[place] = policy
        return policies

    def _check_directories(self):
        # type: () -> None
        """Fail if the shards have an old format, or if data_dir or wal_dir cannot be this server's."""
        paths = []
        for place, extents in self.extents.items():
            for shard in extents:
                paths.append(os.path.join(self.dirs["data"], _shard_path(place, shard.id)))
        if not paths:
            return

        # In the older formats, a shard is a file instead of a directory.
        old_shards = sorted(path_text(path) for path in paths if os.path.isfile(path))
        if old_shards:
            message = "These shards are not in the format tsm1: {0}".format(name_list(old_shards))
            remedy = "convert them with influx_tsm, or in an upgrade with influxdb_convert_shards: true"
            raise FleetError(message, remedy=remedy, reason="source")
        if not any(os.path.isdir(path) for path in paths):
            message = "None of the server's shards is in {0}".format(path_text(self.dirs["data"]))
            raise FleetError(message, remedy="correct data_dir", reason="source")
        if not os.path.isdir(self.dirs["wal"]):
            message = "{0} is not a directory".format(path_text(self.dirs["wal"]))
            raise FleetError(message, remedy="correct wal_dir", reason="source")

    def _extended_intervals(self, place, times_by_shard):
        # type: (Place, dict[int, list[int]]) -> list[Interval]
        """Return a policy's intervals in time order, each also with the shards that have out-of-range values in it."""
        existing = self._intervals[place]
        # Where no shard covers such a value, add the time of the shard group that a write would create.
        added = uncovered(self._shard_groups_for(place, times_by_shard), existing)

        extended = []
        for first, last, own_ids in existing + added:
            foreign_ids = []
            for shard_id, times in sorted(times_by_shard.items()):
                if shard_id not in own_ids and may_be_between(times, first, last):
                    foreign_ids.append(shard_id)
            # In this order, a value in the right shard overrides an out-of-range one.
            ids = foreign_ids + own_ids
            if ids:
                extended.append(Interval(first, last, ids))
        return sorted(extended)

    def _shard_groups_for(self, place, times_by_shard):
        # type: (Place, dict[int, list[int]]) -> list[Extent]
        """Return the shard groups that writes at these times would create, with arbitrary ids."""
        duration = max(HOUR, self.policies[place]["shard_group_duration_ns"])
        starts = set()  # type: set[int]
        for times in times_by_shard.values():
            starts.update(shard_group_start(time, duration) for time in times)
        return [extent(start, start + duration, number) for number, start in enumerate(starts, 1)]

    def _all_spans(self):
        # type: () -> list[Span]
        """Return the selected spans of all policies, in the order of their own shards' ids."""
        shards = {}
        for extents in self.extents.values():
            for shard in extents:
                shards[shard.id] = shard

        def order(span):
            # type: (Span) -> tuple[bool, list[int], int]
            own_ids = []
            for shard_id in span.ids:
                if shards[shard_id].first <= span.first <= shards[shard_id].last:
                    own_ids.append(shard_id)
            # Time without a shard of its own comes last. The shard group that the target creates for it then cannot
            # take the time of another.
            comes_last = not own_ids
            return comes_last, own_ids, span.first

        spans = []
        for place, policy_intervals in self._intervals.items():
            spans.extend(self._selected_spans(place, policy_intervals))
        return sorted(spans, key=order)

    def _selected_spans(self, place, candidates):
        # type: (Place, t.Iterable[Interval]) -> list[Span]
        """Return a span for each interval that reaches into the selected time. It keeps the interval's bounds."""
        spans = []
        for interval in candidates:
            if interval.first <= self.last and interval.last >= self.first:
                spans.append(Span(self.dirs, place, interval))
        return spans


def _selected_time(params):
    # type: (dict[str, t.Any]) -> tuple[int, int]
    """Return the first and the last timestamp that the options start and end select."""
    first = FIRST_TIME
    if params["start"]:
        first = max(FIRST_TIME, parse_time(params["start"]))
    last = LAST_TIME
    if params["end"]:
        last = min(LAST_TIME, parse_time(params["end"]))
    if first > last:
        raise FleetError("start is later than end", remedy="correct them", reason="source")
    return first, last


def _shard_path(place, shard_id):
    # type: (Place, int) -> str
    return os.path.join(os_path(place.database), os_path(place.policy), str(shard_id))


def _shard_extents(policy):
    # type: (dict[str, t.Any]) -> list[Extent]
    """Return the shards of a policy in the metastore, without those of deleted shard groups."""
    extents = []
    for group in policy["shard_groups"]:
        if group["deleted_ns"] is None:
            for shard_id in group["shards"]:
                extents.append(extent(group["start_ns"], group["end_ns"], shard_id))
    return extents
