# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Transfers a cold shard as files, and verifies it by checksum and by queries.

The source's TSM files are cut into pieces for the target's shards, and restored there in rounds. Files only go to
shards that have exactly the span's bounds, and that hold nothing but an earlier attempt. A transfer counts only after
every replica was read back with the right checksums. Otherwise the caller sends the span by value.

The files get generation 0. The server never uses that, so they replace no file of its own and whatever clients write
overrides them. With a single generation it has nothing to compact, so the checksums hold until a client changes the
shard. Checksums do not show that the server serves a file; is_served() queries a sample of the values for that.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

from ... import _annotations as t  # noqa: F401
from ..._host.paths import path_text
from ..._host.workers import Throttle
from ..formats.outline import Outline
from ..formats.pieces import Cutter
from ..verify.probes import Probes
from ..verify.task import Task
from ..verify.unserved import Search
from .nodes import NodeApi
from .replicas import Replicas, Shard  # noqa: F401 (read by type comments)
from .source import Span  # noqa: F401 (read by type comments)
from .state import Baseline, TimeRange, empty_baseline  # noqa: F401 (read by type comments)

PREFIX = "000000000-"
"""Generation 0, with which the name of each sent file begins."""
FIRST_SEQUENCE = 4
"""Lower numbers mark files that are due for a compaction."""

# The limits of one round. The server locks the shard during a restore, and an interruption repeats the round.
ROUND_BYTES = 256 << 20
ROUND_INDEX_BYTES = 24 << 20


class Files(object):
    """What was sent for a span is saved in Baseline.files, here called sent. Its keys:

    source: the span's version.
    shards: by the id of the target's shard and by file name, the size and CRC-32.
    rounds: how many are finished.
    by_file: the number of values in each source file.
    values, is_exact: their total, as Outline.count() returns it. Both are set after the last round.
    """

    def __init__(self, job):
        # type: (t.Any) -> None
        self._job = job
        self._replicas = None  # type: t.Optional[Replicas]

    def replicas(self, span):
        # type: (Span) -> Replicas
        """Return the target's replicas. The first call tests the connections, with the database of its span."""
        if self._replicas is None:
            job = self._job
            has_database = span.place in job.target.policies
            self._replicas = Replicas(job.params, job.target.nodes, span.place.database, job.throttle.add, has_database)
        return self._replicas

    def transfer(self, span, version, prepare_bounds):
        # type: (Span, str, t.Callable[[], bool]) -> t.Optional[Baseline]
        """Send a span's files and return its baseline, or None if the span must be sent by value.

        prepare_bounds() makes the target give new shards the span's bounds, and returns whether it will.
        """
        replicas = self.replicas(span)
        previous = self._job.state.baseline(span)
        shards = replicas.shards(span)
        if shards is None:
            return None

        was_sent = bool(previous.files) and _went_to(previous.files, shards)
        was_completed = was_sent and bool(previous.version)
        if was_sent and previous.files["source"] != version:
            return None
        if was_completed and self.is_intact(span, previous.files):
            return previous

        with Outline(span.dirs, span.paths[0]) as source:
            if not _can_be_restored(source):
                return None
            if not shards and not prepare_bounds():
                return None
            shards = self._job.retried(replicas.create, span)
            if not shards:
                return None
            if was_sent and not was_completed and previous.files["rounds"]:
                sent = previous.files  # resume with the next round
            elif self._are_unused(replicas, shards, was_sent):
                no_files = {str(shard.id): {} for shard in shards}  # type: dict[str, t.Any]
                sent = {"source": version, "shards": no_files, "rounds": 0, "by_file": {}}
            else:
                return None
            self._send(span, source, shards, sent)

        if not self.is_intact(span, sent):
            return None
        self._job.count_files(sent["values"])
        return _baseline(span, version, sent)

    def _are_unused(self, replicas, shards, was_sent):
        # type: (Replicas, list[Shard], bool) -> bool
        """Return whether no replica has a file, apart from those of an earlier attempt if there was one."""

        def is_own(name):
            # type: (str) -> bool
            return was_sent and name.startswith(PREFIX)

        for shard in shards:
            for owner in shard.owners:
                if not self._job.retried(replicas.has_only, shard, owner, is_own):
                    return False
        return True

    def _send(self, span, source, shards, sent):
        # type: (Span, Outline, list[Shard], dict[str, t.Any]) -> None
        """Send the rounds that are not finished. Update sent, and save it after each."""
        self._job.state.save_baseline(span, _baseline(span, None, sent))
        bytes_done = 0
        for number, pieces_by_shard in enumerate(self._rounds(span, source, len(shards), sent["by_file"])):
            for pieces in pieces_by_shard:
                bytes_done += sum(piece.size() for piece in pieces)
            if number >= sent["rounds"]:
                self._send_round(self.replicas(span), shards, pieces_by_shard, sent["shards"])
                sent["rounds"] = number + 1
                self._job.state.save_baseline(span, _baseline(span, None, sent))
            self._job.advance(bytes_done)
        values_by_file = [sent["by_file"][tsm.name] for tsm in source.files]
        sent["values"], sent["is_exact"] = source.count(values_by_file)

    def _send_round(self, replicas, shards, pieces_by_shard, checksums_by_shard):
        # type: (Replicas, list[Shard], list[list[t.Any]], dict[str, dict[str, list[int]]]) -> None
        """Restore the pieces of each shard. Add their checksums only when all shards have theirs."""
        added = {}
        for shard, pieces in zip(shards, pieces_by_shard):
            shard_id = str(shard.id)
            next_sequence = FIRST_SEQUENCE + len(checksums_by_shard[shard_id])
            named_pieces = []
            for sequence, piece in enumerate(pieces, next_sequence):
                named_pieces.append(("{0}{1:09d}.tsm".format(PREFIX, sequence), piece))
            if named_pieces:
                added[shard_id] = self._job.retried(replicas.send, shard, named_pieces)
        for shard_id, checksums in added.items():
            checksums_by_shard[shard_id].update(checksums)

    def _rounds(self, span, source, shard_count, values_by_file):
        # type: (Span, Outline, int, dict[str, t.Any]) -> t.Iterator[list[list[t.Any]]]
        """Yield the pieces of each round by shard, and fill values_by_file.

        All files are checked before the first round, and Damaged is raised if one is damaged.
        """
        for tsm in source.files:
            if tsm.name not in values_by_file:
                values_by_file[tsm.name] = tsm.check(None, lambda _size: self._job.advance(0))

        cutter = Cutter(shard_count)
        if span.bytes >= ROUND_BYTES or sum(tsm.index_bytes() for tsm in source.files) >= ROUND_INDEX_BYTES:
            # A shard with tsi1 learns its fields only from its first restore, so the first of several has every field.
            for tsm in source.files:
                cutter.add_fields(tsm)
            yield cutter.take()
        for tsm in source.files:
            for keys, records in tsm.batches():
                size, index_size = cutter.sizes()
                if size >= ROUND_BYTES or index_size >= ROUND_INDEX_BYTES:
                    yield cutter.take()
                cutter.add(tsm, keys, records)
        yield cutter.take()

    def is_intact(self, span, sent):
        # type: (Span, dict[str, t.Any]) -> bool
        """Return whether every replica has the files that were sent, and no others."""
        replicas = self.replicas(span)
        shards = replicas.shards(span)
        if shards is None or not _went_to(sent, shards):
            return False

        def has_sent_files(replica):
            # type: (tuple[Shard, int]) -> bool
            shard, owner = replica
            return self._job.retried(replicas.has_exactly, shard, owner, sent["shards"][str(shard.id)])

        every_replica = []
        for shard in shards:
            for owner in shard.owners:
                every_replica.append((shard, owner))
        return all(self._job.parallel(has_sent_files, every_replica))

    def is_served(self, span):
        # type: (Span) -> bool
        """Return whether each data node returns a value of every series and of every field."""
        with Outline(span.dirs, span.paths[0]) as source:
            return all(self._job.retried(_serves, server, span, source) for server in self._job.servers)


def _serves(server, span, source):
    # type: (dict[str, t.Any], Span, Outline) -> bool
    no_deadline = float("inf")
    task = Task(path_text(span.paths[0]), {"bounds": (span.first, span.last)}, no_deadline, Throttle(0))
    unserved = Search(NodeApi(server), span.dirs, task, 0.0).run(Probes(source))
    return not unserved["counts"] and not unserved["skipped"]


def _can_be_restored(source):
    # type: (Outline) -> bool
    """Return whether a shard has values, all of them in TSM files, and each field in only one type."""
    if not source.is_immutable():
        return False
    # Reading all columns completes source.mixed. A field in two types would keep the target's shard from opening.
    column_count = sum(1 for _column in source.columns())
    return column_count > 0 and not source.mixed


def _went_to(sent, shards):
    # type: (dict[str, t.Any], list[Shard]) -> bool
    """Return whether the files were sent to these very shards."""
    if not shards:
        return False
    # A database that was dropped and created again has other shard ids.
    return set(sent["shards"]) == {str(shard.id) for shard in shards}


def _baseline(span, version, sent):
    # type: (Span, t.Optional[str], dict[str, t.Any]) -> Baseline
    """Return the baseline for a span's files. Its version is None until they are complete and verified."""
    return empty_baseline(TimeRange(span.first, span.last))._replace(version=version, files=sent)
