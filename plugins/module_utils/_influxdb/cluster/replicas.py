# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Compares every value of the replicas of shards.

Each node streams its own values once, into one digest per shard and measurement. Where the digests differ, the values
are compared one by one in time windows of bounded size. That shows which replica lacks what, so a surplus cannot hide a
lack. A value counts as missing only if it is still missing when it is read again. A node that cannot be read is
reported as unread, and its remaining pairs stay undecided.

The comparison cannot tell a missed write from a deletion that the other node has missed. It cannot see what every
replica lacks, and does not read a shard that has only one owner. The shard of a series whose key is not UTF-8 may be
unknown (routing.py); its values count as missing only if no other node that is being compared has them.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import collections
import hashlib
import itertools
import time

from ansible.module_utils.common.text.converters import to_native

from ... import _annotations as t
from ..._errors import FleetError
from ..._text import plural
from ..._verdict import objection
from ..api.selection import SHORTEST, Selection, within_limits  # noqa: F401 (read by type comments)
from ..api.timestamps import BILLION, format_time, parse_time
from ..fingerprint.buckets import QUERY_LENGTH, batches
from .data_nodes import DataNodes  # noqa: F401 (read by type comments)
from .hinted_handoff import await_delivery
from .local_reader import LocalReader, bounds, whole_shard  # noqa: F401 (read by type comments)
from .routing import Routing, groups_of, series_key

Shard = t.Dict[str, t.Any]
Sleep = t.Callable[[float], t.Any]
Period = t.Tuple[int, int]  # start and exclusive end, in nanoseconds
Value = t.Tuple[int, str, str, t.Any]  # time, series key, column and value; a plain tuple, because there are many

WINDOW = 100000
"""Values per node that are held in memory at once."""
HALVINGS = 3
"""How often a window with too many values is halved before it is read again."""
RECHECKS = (0.5, 2.0)
"""Seconds before a difference is read again: a write does not reach all replicas at the same moment."""
LATENESS = 600
"""Seconds by which a point's timestamp may precede its write, because clients buffer."""
UNKNOWN_SHARD = None
"""Stands for the shard id of a value that cannot be routed to one of its node's shards."""

ACCEPT_DIFFERENT = "replica-differs"
MISSED_DELETION = (
    "if the values were deleted while the node that has them was down, repeat the DELETE or DROP statement"
)
REPAIR = MISSED_DELETION + (
    ". Otherwise wait for hinted handoff; if the difference stays, remove the incomplete replica (influxdb_cluster_shard, state absent) "
    "and run the playbook dbfleet.upgrade.influxdb_rebalance"
)

Pair = collections.namedtuple("Pair", ["shard", "holder", "other"])
"""The question whether the node other has every value that the node holder has in the shard with this id."""

_Summary = collections.namedtuple("_Summary", ["digests", "value_counts"])
"""What one node has of a scan: two counters by shard id. A digest is the sum of the rows' hashes, so 0 without rows."""


class _WindowFullError(Exception):
    """A window holds too many values."""


class Comparison(object):
    """Compares pairs of replicas. The results are there after run():

    lacks: for each pair that has one, a sentence about the first missing or different value.
    unread: by address, the error of each node that could not be read.
    values: how many values were read, by shard id and address.
    """

    def __init__(self, nodes, shards, sleep=time.sleep, period=None):
        # type: (DataNodes, list[Shard], Sleep, t.Optional[Period]) -> None
        """shards: all shards of the cluster. period narrows the comparison of the shards that overlap it."""
        self.lacks = {}  # type: dict[Pair, str]
        self.unread = {}  # type: dict[str, str]
        self.values = collections.Counter()  # type: collections.Counter[tuple[int, str]]
        self._nodes = nodes
        self._groups = groups_of(shards)
        self._sleep = sleep
        self._period = period
        self._readers = {}  # type: dict[str, LocalReader]
        self._failed_old_owners = set()  # type: set[str]

    def run(self, pairs):
        # type: (list[Pair]) -> Comparison
        """Compare the pairs, one shard group at a time, and return this object."""
        pairs_by_shard = collections.defaultdict(list)
        for pair in pairs:
            pairs_by_shard[pair.shard].append(pair)
        for group in self._groups:
            group_pairs = [pair for shard in group for pair in pairs_by_shard[shard["id"]]]
            if group_pairs:
                self._compare_group(group[0], group_pairs)
        return self

    def _compare_group(self, shard, pairs):
        # type: (Shard, list[Pair]) -> None
        """Compare every column that any of the nodes has. shard stands for its group: all have its time range."""
        routing = Routing(shard, self._groups)
        columns_by_node = self._read_nodes(pairs, lambda _address, reader: reader.columns(shard))
        all_columns = collections.defaultdict(set)  # type: dict[str, set[str]]
        for node_columns in columns_by_node.values():
            for measurement, columns in node_columns.items():
                all_columns[measurement] |= columns

        for measurement in sorted(all_columns):
            selection = whole_shard(shard, measurement)
            if self._period and _overlaps(shard, self._period):
                start, end = self._period
                selection = selection._replace(start=max(selection.start, start), end=min(selection.end, end))
            for part in self._parts(selection, pairs):
                for batch in batches(sorted(all_columns[measurement]), len, QUERY_LENGTH):
                    self._compare_scan(_Scan(part, batch, routing), pairs)

    def _parts(self, selection, pairs):
        # type: (Selection, list[Pair]) -> list[Selection]
        """Return the finest division that any of the nodes needs. Each one covers the series of all nodes."""
        parts_by_node = self._read_nodes(pairs, lambda _address, reader: reader.parts(selection))
        return max([[selection]] + list(parts_by_node.values()), key=len)

    def _compare_scan(self, scan, pairs):
        # type: (_Scan, list[Pair]) -> None
        """Compare the digests of a scan, and then the values of the pairs whose digests differ."""
        summaries = self._read_nodes(pairs, scan.summarize)
        replicas = {(pair.shard, address) for pair in pairs for address in (pair.holder, pair.other)}
        for shard_id, address in replicas:
            if address in summaries:
                self.values[shard_id, address] += summaries[address].value_counts[shard_id]

        suspects = [pair for pair in self._undecided(pairs) if _digests_differ(pair, summaries)]
        witnesses = []  # type: list[Pair]
        if any(summary.digests[UNKNOWN_SHARD] for summary in summaries.values()):
            # A value of an unknown shard may belong on any node of the group, also on one that has no difference.
            witnesses = pairs
        windows = [scan]
        while windows and self._undecided(suspects):
            window = windows.pop()
            try:
                self._compare_window(window, self._undecided(suspects), witnesses)
            except _WindowFullError:
                windows += window.split()

    def _compare_window(self, window, pairs, witnesses):
        # type: (_Scan, list[Pair], list[Pair]) -> None
        """Record the earliest value that each pair lacks in every read of a window. The witnesses are only read."""
        missing = self._read_missing(window, pairs, witnesses)
        for pause in RECHECKS:
            if not any(missing.values()):
                break
            self._sleep(pause)
            missing_again = self._read_missing(window, pairs, witnesses)
            missing = {pair: values & missing[pair] for pair, values in missing_again.items()}

        template = u"Shard {0.shard} of {1}: {0.other} lacks values that {0.holder} has, such as {2} {3} at {4}"
        in_truncated_shards = self._in_truncated_shards(window, missing)
        for pair, candidates in missing.items():
            values = candidates - in_truncated_shards[pair]
            if values:
                moment, key, column, _value = min(values)
                sentence = template.format(pair, window.selection.database, key, column, format_time(moment))
                self.lacks[pair] = to_native(sentence)

    def _in_truncated_shards(self, window, missing):
        # type: (_Scan, dict[Pair, set[Value]]) -> dict[Pair, set[Value]]
        """Return the missing values that are in another shard of their holder: they were written before its truncation."""
        questions_by_owner = collections.defaultdict(list)  # type: dict[str, list[tuple[Pair, Value]]]
        for pair, values in missing.items():
            for value in values:
                moment, key, _column, _content = value
                for address in window.routing.owners_before_truncation(key, moment, pair.holder, pair.shard):
                    questions_by_owner[address].append((pair, value))

        found = collections.defaultdict(set)  # type: dict[Pair, set[Value]]
        for address, questions in questions_by_owner.items():
            on_owner = self._read_old_owner(window, address)
            for pair, value in questions:
                if value in on_owner:
                    found[pair].add(value)
        return found

    def _read_old_owner(self, window, address):
        # type: (_Scan, str) -> dict[Value, t.Optional[int]]
        """Return the values of an owner of a truncated shard, or none once it has failed.

        Its failure is not reported as unread, because the node may belong to no pair. The values stay missing.
        """
        if address in self.unread or address in self._failed_old_owners:
            return {}
        try:
            return window.read_values(address, self._reader(address))
        except FleetError:
            self._failed_old_owners.add(address)
            return {}

    def _read_missing(self, window, pairs, witnesses):
        # type: (_Scan, list[Pair], list[Pair]) -> dict[Pair, set[Value]]
        """Read a window from the nodes, and return the values that each undecided pair lacks."""
        values_by_node = self._read_nodes(pairs + witnesses, window.read_values)
        return {pair: _missing_values(pair, values_by_node) for pair in self._undecided(pairs)}

    def _undecided(self, pairs):
        # type: (list[Pair]) -> list[Pair]
        """Return the pairs that have shown no lack so far, and whose nodes can both be read."""
        return [
            pair
            for pair in pairs
            if pair not in self.lacks and pair.holder not in self.unread and pair.other not in self.unread
        ]

    def _read_nodes(self, pairs, read):
        # type: (list[Pair], t.Callable[[str, LocalReader], t.Any]) -> dict[str, t.Any]
        """Return read(address, reader) by address, for the nodes of the pairs. A node that fails is not read again."""
        addresses = {address for pair in pairs for address in (pair.holder, pair.other)}
        results = {}
        for address in sorted(addresses.difference(self.unread)):
            try:
                results[address] = read(address, self._reader(address))
            except FleetError as error:
                self.unread[address] = "{0} cannot be read: {1}".format(address, error)
        return results

    def _reader(self, address):
        # type: (str) -> LocalReader
        if address not in self._readers:
            self._readers[address] = self._nodes.reader(address)
        return self._readers[address]


def _digests_differ(pair, summaries):
    # type: (Pair, dict[str, _Summary]) -> bool
    """Return whether the holder has rows, in the pair's shard or an unknown one, that the other node may lack."""
    for shard_id in (pair.shard, UNKNOWN_SHARD):
        digest = summaries[pair.holder].digests[shard_id]
        if digest and digest != summaries[pair.other].digests[shard_id]:
            return True
    return False


def _missing_values(pair, values_by_node):
    # type: (Pair, dict[str, dict[Value, t.Optional[int]]]) -> set[Value]
    """Return the values that the holder has in the pair's shard, and the other node lacks."""
    missing = set()
    on_other = values_by_node[pair.other]
    for value, shard_id in values_by_node[pair.holder].items():
        if value in on_other:
            continue
        if shard_id == pair.shard:
            missing.add(value)
        elif shard_id is UNKNOWN_SHARD:
            # It may belong to another shard of the group, so it is missing only if no other node has it.
            addresses = [address for address, values in values_by_node.items() if value in values]
            if addresses == [pair.holder]:
                missing.add(value)
    return missing


class _Scan(collections.namedtuple("_Scan", ["selection", "columns", "routing"])):
    """Some columns and series of one measurement in a time range."""

    def summarize(self, address, reader):
        # type: (str, LocalReader) -> _Summary
        """Stream a node's rows into a digest and a count of values for each shard."""

        def summarize_part(part):
            # type: (Selection) -> _Summary
            digests = collections.Counter()  # type: collections.Counter[t.Optional[int]]
            value_counts = collections.Counter()  # type: collections.Counter[t.Optional[int]]
            for shard_id, key, row in self._rows(address, reader, part):
                row_hash = hashlib.sha256(repr((key, row)).encode("utf-8"))
                digests[shard_id] += int(row_hash.hexdigest(), 16)
                # The first column is the time.
                value_counts[shard_id] += len(row) - 1 - row.count(None)
            return _Summary(digests, value_counts)

        # A part is added only when it is complete, because one that exceeds a limit is read again in pieces.
        total = _Summary(collections.Counter(), collections.Counter())
        for summary in within_limits(reader.client, self.selection, summarize_part):
            total.digests.update(summary.digests)
            total.value_counts.update(summary.value_counts)
        return total

    def read_values(self, address, reader):
        # type: (str, LocalReader) -> dict[Value, t.Optional[int]]
        """Return a node's values, each with its shard id. Raise _WindowFullError if split() is needed and possible."""
        shard_ids = {}  # type: dict[Value, t.Optional[int]]
        can_split = self.selection.end - self.selection.start > SHORTEST

        def read_part(part):
            # type: (Selection) -> None
            for shard_id, key, row in self._rows(address, reader, part):
                moment = row[0]
                for column, value in zip(self.columns, row[1:]):
                    if value is not None:
                        shard_ids[moment, key, column, value] = shard_id
                if can_split and len(shard_ids) > WINDOW:
                    raise _WindowFullError()

        # The generator reads only while it is consumed.
        list(within_limits(reader.client, self.selection, read_part))
        return shard_ids

    def split(self):
        # type: () -> list[_Scan]
        """Return up to eight windows that cover this one, the earliest last."""
        parts = [self.selection]
        for _halving in range(HALVINGS):
            halves = []  # type: list[Selection]
            for part in parts:
                # A range that is too short has no halves.
                halves += part.by_time() or [part]
            parts = halves
        return [self._replace(selection=part) for part in reversed(parts)]

    def _rows(self, address, reader, part):
        # type: (str, LocalReader, Selection) -> t.Iterator[tuple[t.Optional[int], str, list[t.Any]]]
        """Yield the shard id, the series key and the row itself for each of a node's rows."""
        for table in reader.series(part, self.columns):
            key = series_key(part.measurement, table.get("tags") or {})
            spans = self.routing.spans(key, address)
            for row in table["values"]:
                moment = row[0]
                for start, end, shard_id in spans:
                    if start <= moment < end:
                        yield shard_id, key, row
                        break
                else:
                    yield UNKNOWN_SHARD, key, row


def _overlaps(shard, period):
    # type: (Shard, Period) -> bool
    shard_start, shard_end = bounds(shard)
    period_start, period_end = period
    return shard_start < period_end and period_start < shard_end


def _was_written_during(shard, period):
    # type: (Shard, Period) -> bool
    """Return whether a shard takes the points of a period, or was backfilled during it."""
    if _overlaps(shard, period):
        return True
    # The period begins LATENESS before the first write that matters.
    period_start, _period_end = period
    first_write = period_start + LATENESS * BILLION
    modified = [parse_time(owner["modified"]) for owner in shard["owners"] if owner["modified"]]
    return any(moment >= first_write for moment in modified)


def require_equal(nodes, shards, accept, sleep, since=None):
    # type: (DataNodes, list[Shard], list[str], Sleep, t.Optional[float]) -> dict[str, t.Any]
    """Wait for hinted handoff, compare the replicas, and return the record.

    Fail on a difference or an unread node, unless accept waives it. since: compare only what was written from this time
    on, in seconds since 1970.
    """
    if since is not None and since - LATENESS > time.time():
        raise FleetError(
            "compare_since is in the future, so nothing would be compared",
            "seconds since 1970",
            "correct it, or the clocks",
        )
    await_delivery(nodes, shards, sleep)
    period = None
    if since is not None:
        period = (int(since - LATENESS) * BILLION, int(time.time() + 1) * BILLION)
    record = compare_all(nodes, shards, sleep, period)

    accepts_differences = ACCEPT_DIFFERENT in accept
    refusal = objection(dict(record, differences_accepted=accepts_differences), accept)
    if not refusal:
        return record
    if record["differences"] and not accepts_differences:
        raise FleetError(refusal, remedy=REPAIR, reason=ACCEPT_DIFFERENT, comparison=record)
    raise FleetError(refusal, reason="replica-unread", comparison=record)


def compare_all(nodes, shards, sleep=time.sleep, period=None):
    # type: (DataNodes, list[Shard], Sleep, t.Optional[Period]) -> dict[str, t.Any]
    """Compare all replicas of each shard with each other, and return a comparison record (see _verdict)."""
    pairs = []
    for shard in shards:
        if period and not _was_written_during(shard, period):
            continue
        for holder, other in itertools.permutations(shard["owners"], 2):
            pairs.append(Pair(shard["id"], holder["address"], other["address"]))
    comparison = Comparison(nodes, shards, sleep, period).run(pairs)

    shard_count = len({pair.shard for pair in pairs})
    value_count = sum(comparison.values.values())
    sentence = "Compared {0} in the replicas of {1}".format(plural(value_count, "value"), plural(shard_count, "shard"))
    return {
        "level": "points",
        "method": "query",
        "before": {"shards": shard_count, "values": value_count},
        "after": {"shards": shard_count, "values": value_count},
        "differences": [comparison.lacks[pair] for pair in sorted(comparison.lacks)],
        "skipped": sorted(comparison.unread.values()),
        "sentence": sentence,
    }
