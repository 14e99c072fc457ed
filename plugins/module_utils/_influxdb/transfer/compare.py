# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Compares the source's files with what each data node returns: by value, or by checksum if they were sent as files."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import functools
import time

from ..._errors import name_list, split_remedy
from ..._verdict import objection
from ..api.query import QueryFailed
from ..api.timestamps import BILLION
from ..formats import keys
from ..formats.errors import Damaged
from . import digests, job, narrowing, tally, unsent
from .content import Content
from .rollups import Rollups
from .source import checksum
from .tally import Tally

try:
    from typing import Any, Dict, Iterable, List, Optional, Tuple  # noqa: F401 (read by type comments)
except ImportError:  # Python 2.7 on the node has no typing
    pass

OPTIONS = dict(
    job.OPTIONS,
    shards={"type": "list", "elements": "dict", "default": []},
    settle={"type": "float", "default": 15},
)

COUNTED = (tally.MISSING, tally.DIFFERENT, tally.EXTRA, tally.UNSENT)


class Comparison(job.Job):
    NAME = RECORD = "comparison"

    @staticmethod
    def results():
        # type: () -> Dict[str, Any]
        return dict({kind + "_values": 0 for kind in COUNTED}, comparison={}, equal=False, behind=False, shards_read=0)

    def __init__(self, params, state):
        # type: (Dict[str, Any], Any) -> None
        super(Comparison, self).__init__(params, state)
        self._began = state.read("began").get("time") or int(time.time() * BILLION)
        self._rollups = Rollups(self.source.databases.values(), self._began)
        self._replicas = {shard.get("id"): shard.get("owners") for shard in params["shards"]}
        self._total = Tally()
        self._skipped = []  # type: List[str]
        self._has_expired = self._has_waited = False
        places = sorted(place for place in self.target.policies if self.source.selects(place))
        spans = self.source.spans + [
            span for place in places for span in self.source.gaps(place, self.target.extents.get(place, []))
        ]
        self.plan(spans, spans)

    def process(self, span):
        # type: (Any) -> None
        times, version = self.times(span, job.EXPIRY_MARGIN), self.version(span)
        self._has_expired = self._has_expired or times[0] > max(span.first, self.source.first)
        if times[0] > times[1]:
            return
        both, verified = self._version_of_both(span, version), self.state.read("verified/" + span.key)
        if (
            both
            and verified.get("version") == both
            and (self.params["method"] == "auto" or "files" not in verified["tally"])
        ):
            self._total.merge(Tally(verified["tally"]))
            return
        try:
            found = self._compare(span, times, version)
            if (found.count(tally.MISSING) or found.count(tally.DIFFERENT)) and not self._has_waited:
                self._has_waited = self.target.nodes.await_handoff()
                found = self._compare(span, times, version) if self._has_waited else found
        except (Damaged, QueryFailed) as error:
            self._skipped.append("shard {0} ({1})".format(span.name, split_remedy(error)[0]))
            return
        self._total.merge(found)
        self.record["shards_read"] += 1
        if found.count(tally.MISSING):
            self.finished.pop(span.key, None)
        if both or verified:
            self.state.write(
                "verified/" + span.key, {} if found.count(tally.MISSING) else {"version": both, "tally": found.data}
            )

    def _version_of_both(self, span, version):
        # type: (Any, str) -> Optional[str]
        """Return a checksum of the source's files and of each replica's size and modification time; None if any is unknown."""
        replicas = []
        for number in self.target.shards(span):
            for owner in self._replicas.get(number) or [{}]:
                if (
                    not owner.get("modified") and owner.get("error") != "not found"
                ):  # a shard that was never written is not found
                    return None
                replicas.append([number] + [owner.get(name) for name in ("id", "size", "error", "modified")])
        is_known = any(replica[-1] for replica in replicas)
        return (
            checksum([version, self.state.baseline(span).version, self.params["data_nodes"], replicas])
            if is_known
            else None
        )

    def _compare(self, span, times, version):
        # type: (Any, Tuple[int, int], str) -> Tally
        baseline = self.state.baseline(span)
        may_be_intact = baseline.files and baseline.version == version and self.params["method"] == "auto"
        if may_be_intact and self.files.is_intact(span, baseline.files) and self.files.is_served(span):
            return Tally.of_files(baseline.files["values"], baseline.files["is_exact"])
        is_as_sent = (baseline.version, baseline.times, baseline.held_back) == (
            version,
            times,
            0,
        ) and not baseline.files
        if is_as_sent and not self._unequal(span, times, baseline.digests):
            return _counted(Tally(), baseline.digests)
        with Content(span, self.advance) as content:
            found = Tally()
            stored = digests.of(
                content.chunks(times[0], times[1], hold_back=functools.partial(_hold_back, found, span))
            )
            _counted(found, stored)
            is_live = bool(span.ids) and self.version(span) != baseline.version
            found.merge(self._narrow(span, content, times, stored, is_live))
        return found

    def _unequal(self, span, times, stored):
        # type: (Any, Tuple[int, int], Dict[bytes, Any]) -> Dict[bytes, int]
        names = set(stored).union(*[reader.measurements(span.place.database) for reader in self.readers])
        return narrowing.unequal(
            stored, self.served(self.readers, span.place, [(name,) + times for name in sorted(names)])
        )

    def _narrow(self, span, content, times, stored, is_live):
        # type: (Any, Content, Tuple[int, int], Dict[bytes, Any], bool) -> Tally
        """If the source was written since the transfer, a client may be about to send the target the same, so wait for that."""
        sizes, pause, deadline = self._unequal(span, times, stored), 1.0, time.time() + self.params["settle"]
        refused = functools.partial(unsent.refused, self.state.unsent_file(span))
        while True:
            is_last = time.time() >= deadline or self.record["behind"]
            found = self._classify(span, narrowing.mismatches(content, self.readers, span.place, times, sizes, refused))
            if not is_live or not (found.count(tally.MISSING) or found.count(tally.DIFFERENT)):
                return found
            if is_last:
                self.record["behind"] = True
                return found
            time.sleep(max(0, min(pause, deadline - time.time())))
            pause *= 4

    def _classify(self, span, mismatches):
        # type: (Any, Iterable[narrowing.Mismatch]) -> Tally
        found, baseline = Tally(), self.state.baseline(span)
        deleted = baseline.deleted if span.ids else {name: digest.last for name, digest in baseline.digests.items()}
        for mismatch in mismatches:
            found.add(
                self._kind(span, mismatch, deleted), _where(span, mismatch.measurement), 1, self._example(mismatch)
            )
        return found

    def _kind(self, span, mismatch, deleted):
        # type: (Any, narrowing.Mismatch, Dict[bytes, int]) -> str
        measurement, value = mismatch.measurement, mismatch.value
        if mismatch.is_refused:
            return tally.UNSENT
        if value.literal is not None and None in mismatch.served:
            return tally.MISSING
        is_computed = self._rollups.computes(span.place, measurement, value.time)
        if value.literal is not None:
            return tally.RECOMPUTED if is_computed else tally.DIFFERENT
        was_deleted = measurement in deleted and value.time <= deleted[measurement]
        return tally.NEWER if (is_computed or value.time >= self._began) and not was_deleted else tally.EXTRA

    def _example(self, mismatch):
        # type: (narrowing.Mismatch) -> str
        value = mismatch.value
        literal, node = min(
            (one or b"", reader.name) for one, reader in zip(mismatch.served, self.readers) if one != value.literal
        )
        if value.literal is None:
            return "{0} on {1}".format(unsent.example(value._replace(literal=literal)), node)
        return "{0} ({1} has {2})".format(
            unsent.example(value), node, keys.printable(literal[: unsent.EXAMPLE_BYTES]) or "none"
        )

    def conclude(self):
        # type: () -> None
        """Spans with missing values are no longer finished, so the next transfer repairs them."""
        if self._total.count(tally.MISSING):
            self.state.save_finished(self.finished)
        record = self._total.record(
            len({number for span in self.due for number in span.ids}), self._skipped, self.accepted
        )
        if self._has_expired:
            record["notes"].append(
                "Values older than the duration of their retention policy are neither copied nor compared"
            )
        set_aside = self.source.set_aside()
        if set_aside:
            record["notes"].append(
                "Not migrated, because the source set them aside as corrupt: " + name_list(set_aside)
            )
        if not all(reader.is_typed for reader in self.readers):
            record["notes"].append(
                "The target responds in JSON, which does not distinguish a whole float from an integer"
            )
        self.record.update({kind + "_values": self._total.count(kind) for kind in COUNTED})
        self.record.update(comparison=record, equal=not objection(record))


def _counted(found, stored):
    # type: (Tally, Dict[bytes, Any]) -> Tally
    found.data["values"] = found.count(tally.UNSENT) + sum(digest.values for digest in stored.values())
    return found


def _hold_back(found, span, reason, values):
    # type: (Tally, Any, str, List[Any]) -> None
    if values:
        where = _where(span, keys.parse_series(values[0].series)[0])
        found.add(tally.UNSENT, where, len(values), "{0} ({1})".format(unsent.example(values[0]), reason))


def _where(span, measurement):
    # type: (Any, bytes) -> str
    return ".".join(span.place + (keys.printable(measurement),))
