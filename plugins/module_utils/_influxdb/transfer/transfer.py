# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Sends the target the values that it lacks.

A value that the target already has is replaced only if the target's measurement still has the digest of the previous transfer. That
shows that no client has changed it there, so the difference is a correction on the source.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import bisect
import time

from ..._errors import FleetError, name_list, split_remedy
from ..._host.paths import path_text
from ..._text import plural
from ..._verdict import ACCEPT_PARTIAL
from ..api.query import QueryFailed
from ..api.timestamps import BILLION
from ..formats import integrity
from ..formats.errors import Damaged
from ..verify.job import persistent
from . import digests, job, line_protocol, narrowing, unsent
from .content import Content
from .source import YEAR_ONE, Place
from .state import Baseline
from .strays import HOUR
from .writer import Writer

try:
    from typing import Any, Dict, Iterable, List, Optional, Set, Tuple  # noqa: F401 (read by type comments)
except ImportError:  # Python 2.7 on the node has no typing
    pass

OPTIONS = dict(
    job.OPTIONS,
    program={"type": "path", "default": "/usr/bin/influx_inspect"},
    connections={"type": "int", "default": 4},
    conflicts={"type": "str", "choices": ["keep", "overwrite"], "default": "keep"},
)

SHOWN = 5
CHECKPOINT_INTERVAL = 30
"""Seconds. A checkpoint lists all shards of the target, so one per span would take quadratic time."""
SMALL_SPAN, SPANS_IN_FLIGHT = 1 << 18, 32
"""Spans of at most so many bytes overlap, because their cost is the wait for the target to create a shard."""


class Transfer(job.Job):
    NAME, RECORD, WRITES = "transfer", "record", True

    @staticmethod
    def results():
        # type: () -> Dict[str, Any]
        counts = ["stored_values", "expired_values", "refused_values", "conflicting_values", "shards_as_files"]
        forecast = {
            "files_obstacle": "",
            "due_bytes": {},
            "set_aside": [],
            "shards_with_deleted_files": [],
        }  # type: Dict[str, Any]
        return dict(dict.fromkeys(counts, 0), refused=[], deleted=[], unread=[], **forecast)

    def __init__(self, params, state):
        # type: (Dict[str, Any], Any) -> None
        if params["connections"] < 1:
            raise FleetError("connections is {0}".format(params["connections"]), "at least 1", reason="source")
        try:
            super(Transfer, self).__init__(params, state)
        except FleetError as error:
            if error.facts.get("reason") == "policies":  # a plan is made before they exist
                error.facts.update(self._forecast(self.source.spans))
            raise
        self._overwrites = params["conflicts"] == "overwrite"
        self._writer = None  # type: Any
        self._expired = self._in_files = 0
        self._in_flight = []  # type: List[Tuple[Any, Baseline, unsent.Unsent]]
        self._unsaved = []  # type: List[Tuple[Any, Dict[str, Any]]]
        self._saved_at = time.time()
        self.plan(self.source.spans, [span for span in self.source.spans if self._is_due(span)])
        self.record.update(self._forecast(self.due))

    def _forecast(self, spans):
        # type: (List[Any]) -> Dict[str, Any]
        cold = [
            span
            for span in spans
            if self._may_use_files(span) and (not self.target.shards(span) or self.state.baseline(span).files)
        ]
        obstacle = self.files.replicas(cold[0]).obstacle if cold else ""
        as_files = 0 if obstacle else sum(span.bytes for span in cold)
        due_bytes = {"files": as_files, "values": sum(span.bytes for span in spans) - as_files}
        return {
            "files_obstacle": obstacle,
            "due_bytes": due_bytes,
            "set_aside": self.source.set_aside(),
            "shards_with_deleted_files": self._shards_with_deleted_files(),
        }

    def _shards_with_deleted_files(self):
        # type: () -> List[str]
        """Return the selected shards that the running server serves in part from deleted files, which no job can read."""
        selected = {path_text(path) for span in self.source.spans for path in span.paths}
        return persistent(lambda: sorted(selected.intersection(integrity.shards_with_removed_files(self.source.dirs))))

    def _may_use_files(self, span):
        # type: (Any) -> bool
        """A small shard is faster by value."""
        is_expired = span.place in self.target.policies and self.times(span, job.EXPIRY_MARGIN)[0] > span.last
        return (
            self.params["method"] == "auto" and span.bytes > SMALL_SPAN and not is_expired and self.source.is_cold(span)
        )

    def _is_due(self, span):
        # type: (Any) -> bool
        """A database that was dropped and created again has other shard ids."""
        entry = self.finished.get(span.key)
        if not entry or self._overwrites or (entry["unsent"] and unsent.ACCEPT not in self.accepted):
            return True
        return entry["version"] != self.version(span) or not set(entry["shards"]) <= set(self.target.shards(span))

    def work(self):
        # type: () -> None
        if not self.state.read("began"):
            self.state.write("began", {"time": int(time.time() * BILLION)}, durable=True)
        self._restore_shard_duration()
        self._writer = Writer(
            self.servers, self.params["connections"], self.params["patience"], time.time, time.sleep, self.throttle.add
        )
        try:
            super(Transfer, self).work()
            self._settle()
        finally:
            self._writer.close()
            self._count()
            self._restore_shard_duration()
        self._checkpoint()
        if self._writer.used_handoff:
            self.target.nodes.await_handoff()

    def process(self, span):
        # type: (Any) -> None
        version, left_out = self.version(span), unsent.Unsent(span.place, self.state.unsent_file(span))
        self._writer.begin(span.place, left_out.add)
        try:
            baseline = self._transfer_files(span, version) if self._may_use_files(span) else None
            if not baseline:
                with Content(span, self.advance) as content:
                    baseline = self._transfer(span, content, left_out)
            self._in_flight.append((span, baseline._replace(version=version, held_back=left_out.held_back), left_out))
        except (Damaged, QueryFailed) as error:
            self.record["unread"].append("Shard {0}: {1}.".format(span.name, split_remedy(error)[0]))
        if span.bytes > SMALL_SPAN or len(self._in_flight) >= SPANS_IN_FLIGHT or self.state.read("altered"):
            self._settle()
            self._restore_shard_duration()
        if time.time() - self._saved_at >= CHECKPOINT_INTERVAL:
            self._checkpoint()

    def _settle(self):
        # type: () -> None
        """Wait for the target's responses, and only then record the spans as sent."""
        self._writer.settle()
        for span, baseline, left_out in self._in_flight:
            left_out.save()
            self.state.save_baseline(span, baseline)
            self.record["refused_values"] += left_out.count
            for reason in left_out.reasons:
                unsent.add_reason(self.record["refused"], reason)
            self._unsaved.append((span, {"version": baseline.version, "unsent": left_out.count}))
        self._in_flight = []
        self._count()

    def _transfer_files(self, span, version):
        # type: (Any, str) -> Optional[Baseline]
        def prepare():
            # type: () -> bool
            self._use_shard_duration(span)
            length = span.last + 1 - span.first
            return length == self.target.policies[span.place].shard_duration and (span.first - YEAR_ONE) % length == 0

        self._settle()
        baseline = self.files.transfer(span, version, prepare)
        self._writer.ignore_failures(self.target.nodes)
        return baseline

    def count_files(self, values):
        # type: (int) -> None
        self._in_files += values
        self.record["shards_as_files"] += 1

    def _transfer(self, span, content, left_out):
        # type: (Any, Content, unsent.Unsent) -> Baseline
        first, last = self.times(span)
        if first > max(span.first, self.source.first):
            self._expired += content.count(max(span.first, self.source.first), min(first - 1, last))
        if first > last:
            return Baseline(None, (first, last), 0, {}, {}, {})
        chunks = content.chunks(first, last, hold_back=left_out.add)
        if not self.target.shards(span) and self.target.is_empty(span.place, first, last):
            self._use_shard_duration(span)
            return Baseline(None, (first, last), 0, digests.of(self._send(chunk) for chunk in chunks), {}, {})
        stored = digests.of(chunks)
        readers = [reader for reader in self.readers if reader.is_up()] or self.readers
        return Baseline(
            None, (first, last), 0, stored, self._complete(span, content, readers, (first, last), stored), {}
        )

    def _send(self, chunk):
        # type: (Any) -> Any
        self._writer.add(chunk.series, chunk.field, chunk.times, line_protocol.literals(chunk.values))
        return chunk

    def _complete(self, span, content, readers, times, stored):
        # type: (Any, Content, List[Any], Tuple[int, int], Dict[bytes, Any]) -> Dict[bytes, int]
        """Send what any node lacks. Return Baseline.deleted."""
        previous = self._previous(span, readers[0])
        served = self.served(
            readers, span.place, [(name,) + times for name in sorted(set(stored) | set(previous.digests))]
        )
        sizes = narrowing.unequal(stored, served)
        absent = {name for name in sizes if _all_have(served, name, digests.EMPTY)}
        if absent:
            for chunk in content.chunks(times[0], times[1], absent):
                self._send(chunk)
        sizes = {name: size for name, size in sizes.items() if name not in absent}
        untouched, deleted = self._untouched(span, readers, previous, sizes), dict(previous.deleted)
        surplus = {}  # type: Dict[bytes, int]
        for measurement, value, _is_refused, literals in narrowing.mismatches(
            content, readers, span.place, times, sizes
        ):
            was_covered = (
                measurement in previous.digests
                and previous.times[0] <= value.time <= previous.digests[measurement].last
            )
            if value.literal is None:
                if was_covered:
                    surplus[measurement] = max(value.time, surplus.get(measurement, value.time))
            elif (
                (was_covered and measurement in untouched) or self._overwrites or set(literals) <= {None, value.literal}
            ):
                self._writer.add(value.series, value.field, [value.time], [value.literal])
            else:
                self.record["conflicting_values"] += 1
        for name in untouched.intersection(surplus) | _shrunk(content, previous, set(surplus) - untouched):
            deleted[name] = max(surplus[name], deleted.get(name, surplus[name]))
        if deleted != previous.deleted:
            self.record["deleted"].append(span.name)
        return deleted

    def _previous(self, span, reader):
        # type: (Any, Any) -> Baseline
        """Files have no digests. As long as the target has exactly those files, it returns what they hold."""
        previous = self.state.baseline(span)
        if not (previous.files and previous.version and self.files.is_intact(span, previous.files)):
            return previous
        found = reader.digests(
            span.place, [(name,) + previous.times for name in sorted(reader.measurements(span.place.database))]
        )
        return previous._replace(digests={name: digest for name, digest in found.items() if digest and digest.values})

    def _untouched(self, span, readers, previous, names):
        # type: (Any, List[Any], Baseline, Iterable[bytes]) -> Set[bytes]
        """Return the measurements that hold exactly what was last transferred, apart from later timestamps."""
        known = sorted(name for name in names if name in previous.digests)
        served = self.served(
            readers, span.place, [(name, previous.times[0], previous.digests[name].last) for name in known]
        )
        return {name for name in known if _all_have(served, name, previous.digests[name])}

    def _use_shard_duration(self, span):
        # type: (Any) -> None
        """Give a shard from before an increase of the shard duration its own bounds, because field types are per shard."""
        length, current = span.last + 1 - span.first, self.target.policies[span.place].shard_duration
        is_as_on_source = current == self.source.policies[span.place]["shard_group_duration_ns"]
        if is_as_on_source and HOUR <= length < current and (span.first - YEAR_ONE) % length == 0:
            self._settle()
            self.state.write("altered", {"place": span.place, "duration": current}, durable=True)
            self.target.set_shard_duration(span.place, length)

    def _restore_shard_duration(self):
        # type: () -> None
        altered = self.state.read("altered")
        if altered:
            place = Place(*altered["place"])
            if place in self.target.policies:
                self.target.set_shard_duration(place, altered["duration"])
            self.state.write("altered", {}, durable=True)

    def _count(self):
        # type: () -> None
        self.record.update(
            stored_values=self._writer.stored + self._in_files, expired_values=self._expired + self._writer.expired
        )

    def _checkpoint(self):
        # type: () -> None
        if self._unsaved:
            self.target.list_shards()
            self.finished.update(
                (span.key, dict(entry, shards=self.target.shards(span))) for span, entry in self._unsaved
            )
            self.state.save_finished(self.finished)
        self._unsaved, self._saved_at = [], time.time()

    def conclude(self):
        # type: () -> None
        if self.record["unread"] and ACCEPT_PARTIAL not in self.accepted:
            remedy = "fix the cause and run again, or accept {0} to continue without the rest of these shards".format(
                ACCEPT_PARTIAL
            )
            raise FleetError(" ".join(self.record["unread"][:SHOWN]), remedy=remedy, reason="unread")
        if self.record["refused_values"] and unsent.ACCEPT not in self.accepted:
            reasons = name_list(
                ["{reason} ({count} in {database}, such as {example})".format(**one) for one in self.record["refused"]],
                SHOWN,
            )
            raise FleetError(
                "{0} could not be transferred (saved in {1}): {2}".format(
                    plural(self.record["refused_values"], "value"), path_text(self.state.unsent_dir), reasons
                ),
                remedy="remove the cause and run again, or add {0} to fleet_accept to continue without them".format(
                    unsent.ACCEPT
                ),
                reason="refused",
            )


def _all_have(served, measurement, digest):
    # type: (List[Dict[bytes, Any]], bytes, Any) -> bool
    """Return whether every node serves a measurement with this digest."""
    return all(node[measurement] == digest for node in served)


def _shrunk(content, previous, names):
    # type: (Content, Baseline, Set[bytes]) -> Set[bytes]
    """Return the measurements that now have fewer values, or end earlier, in the time range of their last transfer.

    Where clients have written to the target too, this distinguishes a deletion on the source from their writes.
    """
    if not names:
        return set()
    counts, ends_as_before = dict.fromkeys(names, 0), set()
    for chunk in content.chunks(previous.times[0], previous.times[1], names):
        last = previous.digests[chunk.measurement].last
        counts[chunk.measurement] += bisect.bisect(chunk.times, last)
        if last in chunk.times:
            ends_as_before.add(chunk.measurement)
    return {name for name in names if counts[name] < previous.digests[name].values or name not in ends_as_before}
