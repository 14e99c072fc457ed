# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Compares every value of the replicas of shards.

Each node streams its own values once, into one digest per shard and measurement. Where the digests differ, the values are compared
one by one in time windows of bounded size. That shows which replica lacks what, so a surplus cannot hide a lack.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import collections
import hashlib
import time

from ansible.module_utils.common.text.converters import to_native

from ..._errors import FleetError
from ..._text import plural
from ..._verdict import objection
from ..api.selection import SHORTEST, within_limits
from ..api.timestamps import BILLION, format_time, parse_time
from ..fingerprint.buckets import QUERY_LENGTH, batches
from .hinted_handoff import await_delivery
from .local_reader import bounds, whole_shard
from .routing import Routing, groups_of, series_key

try:
    from typing import Any, Callable, Dict, Iterator, List, Optional, Set, Tuple  # noqa: F401 (read by type comments)

    Found = Dict[str, Any]
except ImportError:  # Python 2.7 on the node has no typing
    pass

WINDOW = 100000
"""Values per node that are held in memory at once."""
RECHECKS = (0.5, 2.0)
"""Seconds before a difference is read again: a write does not reach all replicas at the same moment."""

ACCEPT_DIFFERENT = "replica-differs"
MISSED_DELETION = (
    "if the values were deleted while the node that has them was down, repeat the DELETE or DROP statement"
)
REPAIR = MISSED_DELETION + (
    ". Otherwise wait for hinted handoff; if the difference stays, remove the incomplete replica (influxdb_cluster_shard, state absent) "
    "and run the playbook dbfleet.upgrade.influxdb_rebalance"
)
LATENESS = 600
"""Seconds by which a point's timestamp may precede its write, because clients buffer."""

Pair = collections.namedtuple("Pair", ["shard", "holder", "other"])
"""The question whether the node other has every value that the node holder has in the shard with this id."""


class _WindowFullError(Exception):
    """A window holds too many values."""


class Comparison(object):
    """Compares pairs of replicas. nodes: DataNodes. shards: all shards of the cluster.

    lacks describes the first missing or different value of each pair that has one. unread has the error of each node that could
    not be read; its pairs are undecided. values counts what was read, by shard id and node.
    """

    def __init__(self, nodes, shards, sleep=time.sleep, period=None):
        # type: (Any, List[Found], Callable[[float], Any], Optional[Tuple[int, int]]) -> None
        """period: in nanoseconds. It narrows the comparison of the shards that overlap it."""
        self._period = period
        self.lacks = {}  # type: Dict[Pair, str]
        self.unread = {}  # type: Dict[str, str]
        self.values = collections.Counter()  # type: collections.Counter[Tuple[int, str]]
        self._nodes, self._groups, self._sleep = nodes, groups_of(shards), sleep
        self._readers = {}  # type: Found

    def run(self, pairs):
        # type: (List[Pair]) -> Comparison
        by_shard = collections.defaultdict(list)
        for pair in pairs:
            by_shard[pair.shard].append(pair)
        for group in self._groups:
            wanted = [pair for shard in group for pair in by_shard[shard["id"]]]
            if wanted:
                self._compare_group(group[0], wanted)
        return self

    def _compare_group(self, shard, pairs):
        # type: (Found, List[Pair]) -> None
        routing = Routing(shard, self._groups)
        fields = collections.defaultdict(set)  # type: Dict[str, Set[str]]
        for found in self._read(pairs, lambda _address, reader: reader.columns(shard)).values():
            for measurement in found:
                fields[measurement] |= found[measurement]
        for measurement in sorted(fields):
            part = whole_shard(shard, measurement)
            if self._period and _overlaps(shard, self._period):
                part = part._replace(start=max(part.start, self._period[0]), end=min(part.end, self._period[1]))
            for columns in batches(sorted(fields[measurement]), len, QUERY_LENGTH):
                self._compare_scan(_Scan(part, columns, routing), pairs)

    def _compare_scan(self, scan, pairs):
        # type: (_Scan, List[Pair]) -> None
        digests = self._read(pairs, scan.digests)
        for number, address in {(pair.shard, address) for pair in pairs for address in pair[1:] if address in digests}:
            self.values[number, address] += digests[address][number, "values"]
        suspect = [
            pair for pair in self._undecided(pairs) if not _same(digests[pair.holder], digests[pair.other], pair.shard)
        ]
        windows = [scan]
        while windows and self._undecided(suspect):
            window = windows.pop()
            try:
                self._compare_window(window, self._undecided(suspect))
            except _WindowFullError:
                windows += window.split()

    def _compare_window(self, window, pairs):
        # type: (_Scan, List[Pair]) -> None
        missing = self._missing(window, pairs)
        for pause in RECHECKS:
            if any(missing.values()):
                self._sleep(pause)
                missing = {pair: values & missing[pair] for pair, values in self._missing(window, pairs).items()}
        for pair, values in missing.items():
            if values:
                moment, key, column = min(values)[:3]
                text = u"Shard {0.shard} of {1}: {0.other} lacks values that {0.holder} has, such as {2} {3} at {4}"
                self.lacks[pair] = to_native(text.format(pair, window.part.database, key, column, format_time(moment)))

    def _missing(self, window, pairs):
        # type: (_Scan, List[Pair]) -> Dict[Pair, Set[Any]]
        """A value whose shard is unknown is missing if no other node has it."""
        held = self._read(pairs, window.points)
        return {
            pair: {
                value
                for value, number in held[pair.holder].items()
                if value not in held[pair.other]
                and (number == pair.shard or (number is None and sum(value in values for values in held.values()) == 1))
            }
            for pair in self._undecided(pairs)
        }

    def _undecided(self, pairs):
        # type: (List[Pair]) -> List[Pair]
        return [
            pair
            for pair in pairs
            if pair not in self.lacks and pair.holder not in self.unread and pair.other not in self.unread
        ]

    def _read(self, pairs, read):
        # type: (List[Pair], Callable[[str, Any], Any]) -> Found
        """Return read(address, reader) for each node of the pairs that can be read."""
        found = {}
        for address in sorted({address for pair in pairs for address in pair[1:]}.difference(self.unread)):
            try:
                if address not in self._readers:
                    self._readers[address] = self._nodes.reader(address)
                found[address] = read(address, self._readers[address])
            except FleetError as error:
                self.unread[address] = "{0} cannot be read: {1}".format(address, error)
        return found


def _same(holder, other, number):
    # type: (Any, Any, int) -> bool
    return all(holder[shard, "digest"] in (0, other[shard, "digest"]) for shard in (number, None))


class _Scan(collections.namedtuple("_Scan", ["part", "columns", "routing"])):
    """Some fields of one measurement in a time range."""

    def digests(self, address, reader):
        # type: (str, Any) -> Any
        """Return a counter with the keys (shard id, "digest") and (shard id, "values")."""

        def read(part):
            # type: (Any) -> Any
            found = collections.Counter()  # type: Any
            for number, key, row in self._rows(address, reader, part):
                found[number, "digest"] += int(hashlib.sha256(repr((key, row)).encode("utf-8")).hexdigest(), 16)
                found[number, "values"] += len(row) - 1 - row.count(None)
            return found

        return sum(within_limits(reader.client, self.part, read), collections.Counter())

    def points(self, address, reader):
        # type: (str, Any) -> Dict[Any, Any]
        """Return the shard id of each (time, series, field, value)."""
        found = {}  # type: Dict[Any, Any]

        def read(part):
            # type: (Any) -> None
            for number, key, row in self._rows(address, reader, part):
                found.update(
                    ((row[0], key, column, value), number)
                    for column, value in zip(self.columns, row[1:])
                    if value is not None
                )
                if len(found) > WINDOW and self.part.end - self.part.start > SHORTEST:
                    raise _WindowFullError()

        list(within_limits(reader.client, self.part, read))
        return found

    def split(self):
        # type: () -> List[_Scan]
        """Return up to eight windows, the earliest last."""
        parts = [self.part]
        for _halving in range(3):
            parts = [half for part in parts for half in part.by_time() or [part]]
        return [self._replace(part=part) for part in reversed(parts)]

    def _rows(self, address, reader, part):
        # type: (str, Any, Any) -> Iterator[Tuple[Any, str, List[Any]]]
        for table in reader.series(part, self.columns):
            key = series_key(part.measurement, table.get("tags") or {})
            spans = self.routing.spans(key, address)
            for row in table["values"]:
                yield next((number for start, end, number in spans if start <= row[0] < end), None), key, row


def _overlaps(shard, period):
    # type: (Found, Tuple[int, int]) -> bool
    start, end = bounds(shard)
    return start < period[1] and period[0] < end


def _is_written(shard, period):
    # type: (Found, Tuple[int, int]) -> bool
    """Return whether a shard takes the points of a period, or was backfilled during it."""
    changes = [parse_time(owner["modified"]) for owner in shard["owners"] if owner["modified"]]
    return _overlaps(shard, period) or any(change >= period[0] + LATENESS * BILLION for change in changes)


def require_equal(nodes, shards, accept, sleep, since=None):
    # type: (Any, List[Found], List[str], Callable[[float], Any], Optional[float]) -> Found
    """Compare the replicas after hinted handoff, and return the record. since: only what was written from this time (epoch) on."""
    if since is not None and since - LATENESS > time.time():
        raise FleetError(
            "compare_since is in the future, so nothing would be compared",
            "seconds since 1970",
            "correct it, or the clocks",
        )
    await_delivery(nodes, shards, sleep)
    period = None if since is None else (int(since - LATENESS) * BILLION, int(time.time() + 1) * BILLION)
    record = compare_all(nodes, shards, sleep, period)
    why = objection(dict(record, differences_accepted=ACCEPT_DIFFERENT in accept), accept)
    if why:
        is_different = record["differences"] and ACCEPT_DIFFERENT not in accept
        reason, remedy = (ACCEPT_DIFFERENT, REPAIR) if is_different else ("replica-unread", None)
        raise FleetError(why, remedy=remedy, reason=reason, comparison=record)
    return record


def compare_all(nodes, shards, sleep=time.sleep, period=None):
    # type: (Any, List[Found], Callable[[float], Any], Optional[Tuple[int, int]]) -> Found
    """Compare all replicas of each shard with each other, and return a comparison record (see _verdict)."""
    pairs = [
        Pair(shard["id"], holder["address"], other["address"])
        for shard in shards
        if not period or _is_written(shard, period)
        for holder in shard["owners"]
        for other in shard["owners"]
        if holder is not other
    ]
    found = Comparison(nodes, shards, sleep, period).run(pairs)
    counts = {"shards": len({pair.shard for pair in pairs}), "values": sum(found.values.values())}
    return {
        "level": "points",
        "method": "query",
        "before": counts,
        "after": dict(counts),
        "differences": [found.lacks[pair] for pair in sorted(found.lacks)],
        "skipped": sorted(found.unread.values()),
        "sentence": "Compared {0} in the replicas of {1}".format(
            plural(counts["values"], "value"), plural(counts["shards"], "shard")
        ),
    }
