# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Compares the source's files with what each data node returns: by value, or by checksum if they were sent as files.

Each span takes the cheapest check that applies: the saved result, if neither side has changed since; the checksums of
its files; the digests of the last transfer; or fresh digests, narrowed down to the values that differ. Each such
value gets a kind (see tally.py). Time in which only the target has shards is compared too, to find extra values.

A span that cannot be read is listed as skipped, and never passes for equal. One with missing values is due again for
the next transfer. No value is written. Expired values are not compared. A recent value that was deleted on the
source alone can pass for one that a client has written to the target.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import functools
import time

from ... import _annotations as t  # noqa: F401
from ..._errors import name_list, problem_of
from ..._verdict import objection
from ..api.query import QueryFailed
from ..api.timestamps import BILLION
from ..formats import keys
from ..formats.errors import Damaged
from . import digests, job, narrowing, tally, unsent
from .content import Content
from .rollups import Rollups
from .source import Span, checksum  # noqa: F401 (read by type comments)
from .state import BEGAN, VERIFIED, Baseline, State, TimeRange  # noqa: F401 (read by type comments)
from .tally import Tally

OPTIONS = dict(
    job.OPTIONS,
    shards={"type": "list", "elements": "dict", "default": []},
    settle={"type": "float", "default": 15},
)

COUNTED = (tally.MISSING, tally.DIFFERENT, tally.EXTRA, tally.UNSENT)
"""The kinds that have a result KIND_values."""
FIRST_PAUSE = 1.0
"""Seconds until a span that clients write to is compared again."""
PAUSE_FACTOR = 4


class Comparison(job.Job):
    NAME = "comparison"
    RECORD = "comparison"

    @staticmethod
    def results():
        # type: () -> dict[str, t.Any]
        counts = {kind + "_values": 0 for kind in COUNTED}
        return dict(counts, comparison={}, equal=False, behind=False, shards_read=0)

    def __init__(self, params, state):
        # type: (dict[str, t.Any], State) -> None
        super(Comparison, self).__init__(params, state)
        self._migration_began = state.read(BEGAN).get("time") or int(time.time() * BILLION)
        self._rollups = Rollups(self.source.databases.values(), self._migration_began)
        self._owners_by_shard = {shard.get("id"): shard.get("owners") for shard in params["shards"]}
        self._total = Tally()
        self._skipped = []  # type: list[str]
        self._has_expired_time = False
        self._has_awaited_handoff = False
        spans = list(self.source.spans)
        for place in sorted(self.target.policies):
            if self.source.selects(place):
                spans.extend(self.source.gaps(place, self.target.extents.get(place, [])))
        self.plan(spans, spans)

    def process(self, span):
        # type: (Span) -> None
        times = self.retained_times(span, job.EXPIRY_MARGIN)
        version = self.version(span)
        if times.first > self.selected_times(span).first:
            self._has_expired_time = True
        if times.first > times.last:
            return

        joint_version = self._joint_version(span, version)
        saved = self.state.read(VERIFIED + span.key)
        if self._can_reuse(saved, joint_version):
            self._total.merge(Tally(saved["tally"]))
            return

        try:
            result = self._compare(span, times, version)
            if _target_may_lag(result) and not self._has_awaited_handoff:
                self._has_awaited_handoff = self.target.nodes.await_handoff()
                if self._has_awaited_handoff:
                    result = self._compare(span, times, version)
        except (Damaged, QueryFailed) as error:
            self._skipped.append("shard {0} ({1})".format(span.name, problem_of(error)))
            return
        self._total.merge(result)
        self.record["shards_read"] += 1

        if result.count(tally.MISSING):
            self.finished.pop(span.key, None)
            to_save = {}
        else:
            to_save = {"version": joint_version, "tally": result.data}
        # Without a joint version the result cannot be reused, but it must still replace an earlier one.
        if joint_version or saved:
            self.state.write(VERIFIED + span.key, to_save)

    def _joint_version(self, span, version):
        # type: (Span, str) -> t.Optional[str]
        """Return a checksum of the source's files and of each replica's size and modification time.

        Return None if the option shards does not have that time for every replica, or if no replica was written.
        """
        replicas = []
        is_any_written = False
        for shard_id in self.target.shards(span):
            owners = self._owners_by_shard.get(shard_id)
            if not owners:
                return None
            for owner in owners:
                if owner.get("modified"):
                    is_any_written = True
                elif owner.get("error") != "not found":  # a shard that was never written is not found
                    return None
                status = [owner.get(name) for name in ("id", "size", "error", "modified")]
                replicas.append([shard_id] + status)
        if not is_any_written:
            return None
        return checksum([version, self.state.baseline(span).version, self.params["data_nodes"], replicas])

    def _can_reuse(self, saved, joint_version):
        # type: (dict[str, t.Any], t.Optional[str]) -> bool
        """Return whether the saved result of a span still holds, and was obtained by a method that is allowed now."""
        if not joint_version or saved.get("version") != joint_version:
            return False
        return self.params["method"] == "auto" or tally.SHARDS_BY_CHECKSUM not in saved["tally"]

    def _compare(self, span, times, version):
        # type: (Span, TimeRange, str) -> Tally
        """Compare one span. The source's values are read only if the baseline does not show that both are equal."""
        baseline = self.state.baseline(span)
        if self._matches_by_checksum(span, baseline, version):
            return Tally.of_files(baseline.files["values"], baseline.files["is_exact"])

        result = Tally()
        if _has_current_digests(baseline, version, times) and not self._unequal(span, times, baseline.digests):
            _count_source_values(result, baseline.digests)
            return result

        with Content(span, self.advance) as content:
            count_held_back = functools.partial(_count_held_back, result, span)
            stored = digests.of(content.chunks(times.first, times.last, hold_back=count_held_back))
            _count_source_values(result, stored)
            is_live = bool(span.ids) and self.version(span) != baseline.version
            result.merge(self._narrow(span, content, times, stored, is_live))
        return result

    def _matches_by_checksum(self, span, baseline, version):
        # type: (Span, Baseline, str) -> bool
        """Return whether the span's present files were sent, and the target still has them and serves them."""
        if self.params["method"] != "auto":
            return False
        if not baseline.files or baseline.version != version:
            return False
        return self.files.is_intact(span, baseline.files) and self.files.is_served(span)

    def _unequal(self, span, times, stored):
        # type: (Span, TimeRange, dict[bytes, digests.Digest]) -> dict[bytes, int]
        """Return narrowing.unequal() for the measurements of the source and of every node."""
        names = set(stored)
        for reader in self.readers:
            names.update(reader.measurements(span.place.database))
        selections = [(name, times.first, times.last) for name in sorted(names)]
        return narrowing.unequal(stored, self.served(self.readers, span.place, selections))

    def _narrow(self, span, content, times, stored, is_live):
        # type: (Span, Content, TimeRange, dict[bytes, digests.Digest], bool) -> Tally
        """Return the tally of the values that differ.

        is_live: the source was written since the transfer. A client may then be about to send the target the same, so
        the comparison is repeated for the seconds of settle. Once that has not helped, later spans do not wait.
        """
        unequal = self._unequal(span, times, stored)
        refused = functools.partial(unsent.refused, self.state.unsent_file(span))
        deadline = time.time() + self.params["settle"]
        pause = FIRST_PAUSE
        while True:
            is_last_attempt = time.time() >= deadline or self.record["behind"]
            mismatches = narrowing.mismatches(content, self.readers, span.place, times, unequal, refused)
            result = self._classify(span, mismatches)
            if not is_live or not _target_may_lag(result):
                return result
            if is_last_attempt:
                self.record["behind"] = True
                return result
            seconds_left = max(0, deadline - time.time())
            time.sleep(min(pause, seconds_left))
            pause *= PAUSE_FACTOR

    def _classify(self, span, mismatches):
        # type: (Span, t.Iterable[narrowing.Mismatch]) -> Tally
        baseline = self.state.baseline(span)
        if span.ids:
            deleted = baseline.deleted
        else:
            # The source has no shard here, so whatever was transferred has been deleted.
            deleted = {name: digest.last for name, digest in baseline.digests.items()}
        result = Tally()
        for mismatch in mismatches:
            kind = self._kind(span, mismatch, deleted)
            result.add(kind, _qualified_name(span, mismatch.measurement), 1, self._example(mismatch))
        return result

    def _kind(self, span, mismatch, deleted):
        # type: (Span, narrowing.Mismatch, dict[bytes, int]) -> str
        """Return the kind of a mismatch. deleted: as in Baseline."""
        measurement = mismatch.measurement
        value = mismatch.value
        is_on_source = value.literal is not None
        if mismatch.is_refused:
            return tally.UNSENT
        if is_on_source and None in mismatch.served:
            return tally.MISSING

        is_computed = self._rollups.computes(span.place, measurement, value.time)
        if is_on_source:
            return tally.RECOMPUTED if is_computed else tally.DIFFERENT

        was_deleted = measurement in deleted and value.time <= deleted[measurement]
        if was_deleted:
            return tally.EXTRA
        if is_computed or value.time >= self._migration_began:
            return tally.NEWER
        return tally.EXTRA

    def _example(self, mismatch):
        # type: (narrowing.Mismatch) -> str
        """Describe a mismatch by the source's value and one node that disagrees, preferably one without a value."""
        value = mismatch.value
        disagreeing = []
        for served, reader in zip(mismatch.served, self.readers):
            if served != value.literal:
                disagreeing.append((served or b"", reader.name))
        literal, node = min(disagreeing)
        if value.literal is None:
            return "{0} on {1}".format(unsent.example(value._replace(literal=literal)), node)
        shown = keys.printable(literal[: unsent.EXAMPLE_BYTES]) or "none"
        return "{0} ({1} has {2})".format(unsent.example(value), node, shown)

    def conclude(self):
        # type: () -> None
        """Put the totals and the verdict into the record."""
        # Spans with missing values are no longer finished, so the next transfer repairs them.
        if self._total.count(tally.MISSING):
            self.state.save_finished(self.finished)

        shard_ids = set()  # type: set[int]
        for span in self.due:
            shard_ids.update(span.ids)
        comparison = self._total.record(len(shard_ids), self._skipped, self.accepted)
        comparison["notes"].extend(self._notes())
        for kind in COUNTED:
            self.record[kind + "_values"] = self._total.count(kind)
        self.record.update(comparison=comparison, equal=not objection(comparison))

    def _notes(self):
        # type: () -> list[str]
        """Return what the comparison has left out or could not distinguish."""
        notes = []
        if self._has_expired_time:
            notes.append("Values older than the duration of their retention policy are neither copied nor compared")
        set_aside = self.source.set_aside()
        if set_aside:
            notes.append("Not migrated, because the source set them aside as corrupt: " + name_list(set_aside))
        if not all(reader.is_typed for reader in self.readers):
            notes.append("The target responds in JSON, which does not distinguish a whole float from an integer")
        return notes


def _target_may_lag(result):
    # type: (Tally) -> bool
    """Return whether a result has mismatches that writes on their way to the target would explain."""
    return bool(result.count(tally.MISSING) or result.count(tally.DIFFERENT))


def _has_current_digests(baseline, version, times):
    # type: (Baseline, str, TimeRange) -> bool
    """Return whether a baseline's digests cover exactly the values that the source has now."""
    if baseline.files or baseline.held_back:
        return False
    return baseline.version == version and baseline.times == times


def _count_source_values(result, stored):
    # type: (Tally, dict[bytes, digests.Digest]) -> None
    """Set a tally's total: the values in the digests, and those that were held back from them."""
    digested = sum(digest.values for digest in stored.values())
    result.data[tally.SOURCE_VALUES] = result.count(tally.UNSENT) + digested


def _count_held_back(result, span, reason, values):
    # type: (Tally, Span, str, list[t.Any]) -> None
    if not values:
        return
    measurement, _tags = keys.parse_series(values[0].series)
    example = "{0} ({1})".format(unsent.example(values[0]), reason)
    result.add(tally.UNSENT, _qualified_name(span, measurement), len(values), example)


def _qualified_name(span, measurement):
    # type: (Span, bytes) -> str
    return ".".join([span.place.database, span.place.policy, keys.printable(measurement)])
