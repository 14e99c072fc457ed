# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Sends the target the values that it lacks: a cold shard as files, and any other span by value.

A value that the target already has is replaced only if the target's measurement still has the digest of the previous
transfer. That shows that no client has changed it there, so the difference is a correction on the source. Any other
difference is a conflict, which is counted and kept unless the option conflicts is overwrite. No value is ever deleted.

A span is recorded as finished only after the target has responded to all of its writes, so an interrupted transfer can
be repeated. Values that cannot be read or stored fail the job at its end, unless the operator has accepted that.
It cannot see a client that writes to the target between the check of a span and its writes.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import bisect
import collections
import time

from ... import _annotations as t  # noqa: F401
from ..._errors import FleetError, name_list, problem_of
from ..._host.paths import path_text
from ..._text import plural
from ..._verdict import ACCEPT_PARTIAL
from ..api.query import QueryFailed
from ..api.timestamps import BILLION
from ..formats import integrity
from ..formats.errors import Damaged
from ..verify.rounds import persistent
from . import digests, job, line_protocol, narrowing, unsent
from .content import Chunk, Content  # noqa: F401 (read by type comments)
from .extents import HOUR, shard_group_start
from .reader import Reader  # noqa: F401 (read by type comments)
from .source import Place, Span  # noqa: F401 (read by type comments)
from .state import (  # noqa: F401 (read by type comments)
    ALTERED_DURATION,
    BEGAN,
    Baseline,
    State,
    TimeRange,
    empty_baseline,
)
from .writer import Writer

OPTIONS = dict(
    job.OPTIONS,
    program={"type": "path", "default": "/usr/bin/influx_inspect"},
    connections={"type": "int", "default": 4},
    conflicts={"type": "str", "choices": ["keep", "overwrite"], "default": "keep"},
)

SHOWN = 5
"""How many unread shards, or reasons for refused values, an error names."""
CHECKPOINT_INTERVAL = 30
"""Seconds. A checkpoint lists all shards of the target, so one per span would take quadratic time."""
SMALL_SPAN = 1 << 18
"""Spans of at most so many bytes overlap, because their cost is the wait for the target to create a shard."""
SPANS_IN_FLIGHT = 32

SentSpan = collections.namedtuple("SentSpan", ["span", "baseline", "left_out"])
"""A span whose values are all with the writer. left_out: its Unsent, which is complete once the writer has settled."""
SettledSpan = collections.namedtuple("SettledSpan", ["span", "version", "unsent_values"])
"""A span for which the target has responded to every write."""


class Transfer(job.Job):
    """A span is first in flight, then settled when the target has responded, and finished at the next checkpoint."""

    NAME = "transfer"
    RECORD = "record"
    WRITES = True

    @staticmethod
    def results():
        # type: () -> dict[str, t.Any]
        return {
            "stored_values": 0,
            "expired_values": 0,
            "refused_values": 0,
            "conflicting_values": 0,
            "shards_as_files": 0,
            "refused": [],
            "deleted": [],
            "unread": [],
            "files_obstacle": "",
            "due_bytes": {},
            "set_aside": [],
            "shards_with_deleted_files": [],
        }

    def __init__(self, params, state):
        # type: (dict[str, t.Any], State) -> None
        if params["connections"] < 1:
            raise FleetError("connections is {0}".format(params["connections"]), "at least 1", reason="source")
        try:
            super(Transfer, self).__init__(params, state)
        except FleetError as error:
            # A plan needs the forecast before the target has the policies.
            if error.facts.get("reason") == "policies":
                error.facts.update(self._forecast(self.source.spans))
            raise
        self._overwrites = params["conflicts"] == "overwrite"
        self._writer = None  # type: t.Any
        self._expired_values = 0
        self._values_in_files = 0
        self._in_flight = []  # type: list[SentSpan]
        self._settled = []  # type: list[SettledSpan]
        self._checkpoint_at = time.time()
        due = [span for span in self.source.spans if self._is_due(span)]
        self.plan(self.source.spans, due)
        self.record.update(self._forecast(due))

    def _is_due(self, span):
        # type: (Span) -> bool
        """Return whether a span has to be processed, or an earlier transfer of it still holds."""
        earlier = self.finished.get(span.key)
        if not earlier or self._overwrites:
            return True
        if earlier["unsent"] and unsent.ACCEPT not in self.accepted:
            return True
        if earlier["version"] != self.version(span):
            return True
        # A database that was dropped and created again has other shard ids.
        lost_shards = set(earlier["shards"]) - set(self.target.shards(span))
        return bool(lost_shards)

    def _forecast(self, spans):
        # type: (list[Span]) -> dict[str, t.Any]
        """Return the results that say how these spans will be sent, and what the transfer cannot read."""
        candidates = [span for span in spans if self._expects_files(span)]
        obstacle = ""
        if candidates:
            obstacle = self.files.replicas(candidates[0]).obstacle
        file_bytes = 0
        if not obstacle:
            file_bytes = sum(span.bytes for span in candidates)
        total_bytes = sum(span.bytes for span in spans)
        return {
            "files_obstacle": obstacle,
            "due_bytes": {"files": file_bytes, "values": total_bytes - file_bytes},
            "set_aside": self.source.set_aside(),
            "shards_with_deleted_files": self._shards_with_deleted_files(),
        }

    def _expects_files(self, span):
        # type: (Span) -> bool
        """Return whether a span may go as files, and the target has no shard for it or got its files before."""
        if not self._may_use_files(span):
            return False
        return not self.target.shards(span) or bool(self.state.baseline(span).files)

    def _may_use_files(self, span):
        # type: (Span) -> bool
        """Return whether the options and the source allow to send a span as files."""
        if self.params["method"] != "auto":
            return False
        # A small shard is faster by value.
        if span.bytes <= SMALL_SPAN:
            return False
        if span.place in self.target.policies:
            is_expired = self.retained_times(span, job.EXPIRY_MARGIN).first > span.last
            if is_expired:
                return False
        return self.source.is_cold(span)

    def _shards_with_deleted_files(self):
        # type: () -> list[str]
        """Return the selected shards that the server serves in part from deleted files, which no job can read."""
        selected = set()  # type: set[str]
        for span in self.source.spans:
            selected.update(path_text(path) for path in span.paths)

        def affected_shards():
            # type: () -> list[str]
            return sorted(selected.intersection(integrity.shards_with_removed_files(self.source.dirs)))

        return persistent(affected_shards)

    def work(self):
        # type: () -> None
        if not self.state.read(BEGAN):
            self.state.write(BEGAN, {"time": int(time.time() * BILLION)}, durable=True)
        self._restore_shard_duration()  # after a transfer that was killed
        self._writer = Writer(
            self.servers, self.params["connections"], self.params["patience"], time.time, time.sleep, self.throttle.add
        )
        try:
            super(Transfer, self).work()
            self._settle()
        finally:
            self._writer.close()
            self._update_counts()
            self._restore_shard_duration()
        self._checkpoint()
        if self._writer.used_handoff:
            self.target.nodes.await_handoff()

    def process(self, span):
        # type: (Span) -> None
        version = self.version(span)
        left_out = unsent.Unsent(span.place, self.state.unsent_file(span))
        self._writer.begin(span.place, left_out.add)
        try:
            baseline = None
            if self._may_use_files(span):
                baseline = self._transfer_files(span, version)
            if baseline is None:
                with Content(span, self.advance) as content:
                    baseline = self._transfer_values(span, content, left_out)
            baseline = baseline._replace(version=version, held_back=left_out.held_back)
            self._in_flight.append(SentSpan(span, baseline, left_out))
        except (Damaged, QueryFailed) as error:
            self.record["unread"].append("Shard {0}: {1}.".format(span.name, problem_of(error)))

        may_overlap_next = span.bytes <= SMALL_SPAN and len(self._in_flight) < SPANS_IN_FLIGHT
        if not may_overlap_next or self.state.read(ALTERED_DURATION):
            self._settle()
            self._restore_shard_duration()
        if time.time() - self._checkpoint_at >= CHECKPOINT_INTERVAL:
            self._checkpoint()

    def _transfer_files(self, span, version):
        # type: (Span, str) -> t.Optional[Baseline]
        """Send a span as files. Return None if it must be sent by value after all."""

        def prepare_bounds():
            # type: () -> bool
            self._shorten_shard_duration(span)
            return _length(span) == self.target.policies[span.place].shard_duration and _is_aligned(span)

        self._settle()
        baseline = self.files.transfer(span, version, prepare_bounds)
        self._writer.ignore_failures(self.target.nodes)
        return baseline

    def count_files(self, values):
        # type: (int) -> None
        """Count a shard with so many values that has arrived as files."""
        self._values_in_files += values
        self.record["shards_as_files"] += 1

    def _transfer_values(self, span, content, left_out):
        # type: (Span, Content, unsent.Unsent) -> Baseline
        """Give the writer a span's values, except those that have expired or that the target has."""
        selected = self.selected_times(span)
        times = self.retained_times(span)
        if times.first > selected.first:
            last_expired = min(times.first - 1, times.last)
            self._expired_values += content.count(selected.first, last_expired)
        if times.first > times.last:
            return empty_baseline(times)

        chunks = content.chunks(times.first, times.last, hold_back=left_out.add)
        if not self.target.shards(span) and not self.target.has_new_shard(span.place, times.first, times.last):
            self._shorten_shard_duration(span)
            # One pass both sends the values and digests them.
            stored = digests.of(self._send(chunk) for chunk in chunks)
            return empty_baseline(times)._replace(digests=stored)

        stored = digests.of(chunks)
        deleted = self._reconcile(span, content, times, stored)
        return empty_baseline(times)._replace(digests=stored, deleted=deleted)

    def _send(self, chunk):
        # type: (Chunk) -> Chunk
        """Give the writer a chunk, and return the same chunk."""
        self._writer.add(chunk.series, chunk.field, chunk.times, line_protocol.literals(chunk.values))
        return chunk

    def _reconcile(self, span, content, times, stored):
        # type: (Span, Content, TimeRange, dict[bytes, digests.Digest]) -> dict[bytes, int]
        """Send what any node lacks, in a span where the target may have values. Return the new Baseline.deleted."""
        readers = [reader for reader in self.readers if reader.is_up()]
        if not readers:
            readers = self.readers
        previous = self._previous_baseline(span, readers[0])
        names = sorted(set(stored) | set(previous.digests))
        served = self.served(readers, span.place, [(name, times.first, times.last) for name in names])
        unequal = narrowing.unequal(stored, served)

        absent = {name for name in unequal if _all_have(served, name, digests.EMPTY)}
        if absent:
            for chunk in content.chunks(times.first, times.last, absent):
                self._send(chunk)

        differing = {name: size for name, size in unequal.items() if name not in absent}
        untouched = self._untouched(span, readers, previous, differing)
        mismatches = narrowing.mismatches(content, readers, span.place, times, differing)
        surplus = self._send_mismatches(mismatches, previous, untouched)

        deleted = _deleted_on_source(content, previous, surplus, untouched)
        if deleted != previous.deleted:
            self.record["deleted"].append(span.name)
        return deleted

    def _previous_baseline(self, span, reader):
        # type: (Span, Reader) -> Baseline
        """Return the baseline of the last transfer. One of files gets its digests from the target, if possible."""
        previous = self.state.baseline(span)
        was_sent_as_files = previous.files and previous.version
        if not was_sent_as_files or not self.files.is_intact(span, previous.files):
            return previous
        # As long as the target has exactly those files, it returns what they hold.
        names = sorted(reader.measurements(span.place.database))
        served = reader.digests(span.place, [(name, previous.times.first, previous.times.last) for name in names])
        with_values = {name: digest for name, digest in served.items() if digest and digest.values}
        return previous._replace(digests=with_values)

    def _untouched(self, span, readers, previous, names):
        # type: (Span, list[Reader], Baseline, t.Iterable[bytes]) -> set[bytes]
        """Return the measurements in which every node has exactly what was last transferred, apart from later times."""
        transferred = sorted(name for name in names if name in previous.digests)
        selections = [(name, previous.times.first, previous.digests[name].last) for name in transferred]
        served = self.served(readers, span.place, selections)
        return {name for name in transferred if _all_have(served, name, previous.digests[name])}

    def _send_mismatches(self, mismatches, previous, untouched):
        # type: (t.Iterable[narrowing.Mismatch], Baseline, set[bytes]) -> dict[bytes, int]
        """Send the missing and the corrected values, and count the conflicts.

        Return the surplus: by measurement, the latest time within the previous transfer of a value that only the
        target has.
        """
        surplus = {}  # type: dict[bytes, int]
        for measurement, value, _is_refused, served in mismatches:
            digest = previous.digests.get(measurement)
            is_within_previous = digest is not None and previous.times.first <= value.time <= digest.last
            if value.literal is None:
                if is_within_previous:
                    surplus[measurement] = max(value.time, surplus.get(measurement, value.time))
                continue
            is_correction = is_within_previous and measurement in untouched
            may_replace = is_correction or self._overwrites
            # Otherwise, each node must either lack the value or have the same one.
            if may_replace or set(served) <= {None, value.literal}:
                self._writer.add(value.series, value.field, [value.time], [value.literal])
            else:
                self.record["conflicting_values"] += 1
        return surplus

    def _shorten_shard_duration(self, span):
        # type: (Span) -> None
        """Make the target give a shard from before an increase of the shard duration its own bounds.

        Field types are per shard, so two such shards could conflict in a longer one.
        """
        length = _length(span)
        current = self.target.policies[span.place].shard_duration
        if current != self.source.policies[span.place]["shard_group_duration_ns"]:
            return
        if HOUR <= length < current and _is_aligned(span):
            self._settle()
            self.state.write(ALTERED_DURATION, {"place": span.place, "duration": current}, durable=True)
            self.target.set_shard_duration(span.place, length)

    def _restore_shard_duration(self):
        # type: () -> None
        altered = self.state.read(ALTERED_DURATION)
        if not altered:
            return
        place = Place(*altered["place"])
        if place in self.target.policies:
            self.target.set_shard_duration(place, altered["duration"])
        self.state.write(ALTERED_DURATION, {}, durable=True)

    def _settle(self):
        # type: () -> None
        """Wait for the target's responses, and only then record the spans in flight as sent."""
        self._writer.settle()
        for span, baseline, left_out in self._in_flight:
            left_out.save()
            self.state.save_baseline(span, baseline)
            self.record["refused_values"] += left_out.count
            for reason in left_out.reasons:
                unsent.add_reason(self.record["refused"], reason)
            self._settled.append(SettledSpan(span, baseline.version, left_out.count))
        self._in_flight = []
        self._update_counts()

    def _update_counts(self):
        # type: () -> None
        self.record["stored_values"] = self._writer.stored + self._values_in_files
        self.record["expired_values"] = self._expired_values + self._writer.expired

    def _checkpoint(self):
        # type: () -> None
        """Record the settled spans as finished, each with the target's shards that now hold it."""
        if self._settled:
            self.target.list_shards()
            for span, version, unsent_values in self._settled:
                shard_ids = self.target.shards(span)
                self.finished[span.key] = {"version": version, "unsent": unsent_values, "shards": shard_ids}
            self.state.save_finished(self.finished)
        self._settled = []
        self._checkpoint_at = time.time()

    def conclude(self):
        # type: () -> None
        """Fail if shards were not read or values were refused, unless that is accepted."""
        if self.record["unread"] and ACCEPT_PARTIAL not in self.accepted:
            remedy = "fix the cause and run again, or accept {0} to continue without the rest of these shards"
            message = " ".join(self.record["unread"][:SHOWN])
            raise FleetError(
                message, remedy=remedy.format(ACCEPT_PARTIAL), reason="unread", acceptable=[ACCEPT_PARTIAL]
            )
        if self.record["refused_values"] and unsent.ACCEPT not in self.accepted:
            template = "{reason} ({count} in {database}, such as {example})"
            reasons = [template.format(**refusal) for refusal in self.record["refused"]]
            message = "{0} could not be transferred (saved in {1}): {2}".format(
                plural(self.record["refused_values"], "value"),
                path_text(self.state.unsent_dir),
                name_list(reasons, SHOWN),
            )
            remedy = "remove the cause and run again, or add {0} to fleet_accept to continue without them"
            raise FleetError(message, remedy=remedy.format(unsent.ACCEPT), reason="refused", acceptable=[unsent.ACCEPT])


def _length(span):
    # type: (Span) -> int
    return span.last + 1 - span.first


def _is_aligned(span):
    # type: (Span) -> bool
    """Return whether a shard group as long as the span would have the span's bounds."""
    return shard_group_start(span.first, _length(span)) == span.first


def _all_have(served, measurement, digest):
    # type: (list[dict[bytes, t.Any]], bytes, digests.Digest) -> bool
    """Return whether every node serves a measurement with this digest."""
    return all(node[measurement] == digest for node in served)


def _deleted_on_source(content, previous, surplus, untouched):
    # type: (Content, Baseline, dict[bytes, int], set[bytes]) -> dict[bytes, int]
    """Return the previous Baseline.deleted, with the surplus that a delete on the source explains."""
    # Where clients have written to the target too, the surplus may be theirs. Only the source can show a delete then.
    touched = set(surplus) - untouched
    with_deletes = untouched.intersection(surplus) | _shrunk(content, previous, touched)
    deleted = dict(previous.deleted)
    for name in with_deletes:
        latest = surplus[name]
        deleted[name] = max(latest, deleted.get(name, latest))
    return deleted


def _shrunk(content, previous, names):
    # type: (Content, Baseline, set[bytes]) -> set[bytes]
    """Return the measurements that now have fewer values, or end earlier, in the time range of their last transfer."""
    if not names:
        return set()
    counts = dict.fromkeys(names, 0)
    ends_as_before = set()
    for chunk in content.chunks(previous.times.first, previous.times.last, names):
        previous_last = previous.digests[chunk.measurement].last
        counts[chunk.measurement] += bisect.bisect(chunk.times, previous_last)  # the values up to that time
        if previous_last in chunk.times:
            ends_as_before.add(chunk.measurement)

    shrunk = set()
    for name in names:
        if counts[name] < previous.digests[name].values or name not in ends_as_before:
            shrunk.add(name)
    return shrunk
