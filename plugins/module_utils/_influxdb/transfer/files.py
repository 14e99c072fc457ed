# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Transfers a cold shard as files, and verifies it by checksum and by queries.

The files get generation 0. The server never uses that, so they replace no file of its own and whatever clients write overrides them.
With a single generation it has nothing to compact, so the checksums hold until a client changes the shard.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

from ..._host.paths import path_text
from ..._host.workers import Throttle
from ..formats.outline import Outline
from ..formats.pieces import Cutter
from ..verify.probes import Probes
from ..verify.task import Task
from ..verify.unserved import Search
from .nodes import NodeApi
from .replicas import Replicas
from .state import Baseline

try:
    from typing import Any, Callable, Dict, Iterator, List, Optional  # noqa: F401 (read by type comments)
except ImportError:  # Python 2.7 on the node has no typing
    pass

PREFIX = "000000000-"
FIRST_SEQUENCE = 4
"""Lower numbers mark files that are due for a compaction."""
ROUND_BYTES, ROUND_INDEX_BYTES = 256 << 20, 24 << 20
"""Limits of one restore. The server locks the shard meanwhile, and an interruption repeats it."""


class Files(object):
    """What was sent is in Baseline.files: source, the span's version; shards, the checksums by file name by target shard id;
    rounds, how many are finished; by_file, the values of each source file; values and is_exact, their total.
    """

    def __init__(self, job):
        # type: (Any) -> None
        self._job = job
        self._replicas = None  # type: Any

    def replicas(self, span):
        # type: (Any) -> Any
        if not self._replicas:
            job, exists = self._job, span.place in self._job.target.policies
            self._replicas = Replicas(job.params, job.target.nodes, span.place.database, job.throttle.add, exists)
        return self._replicas

    def transfer(self, span, version, prepare):
        # type: (Any, str, Callable[[], bool]) -> Optional[Baseline]
        """Return None if the span must be sent by value. prepare() makes the target create shards with the span's bounds, if it can."""
        replicas, previous = self.replicas(span), self._job.state.baseline(span)
        shards = replicas.shards(span)
        sent = previous.files if previous.files and _went_to(previous.files, shards) else {}
        if shards is None or (sent and sent["source"] != version):
            return None
        if sent and previous.version and self.is_intact(span, sent):
            return previous
        with Outline(span.dirs, span.paths[0]) as source:
            # A field in two types would keep the shard from opening.
            if (
                not source.is_immutable()
                or not sum(1 for _column in source.columns())
                or source.mixed
                or not (shards or prepare())
            ):
                return None
            shards = self._job.retried(replicas.create, span)
            if not shards:
                return None
            if not sent or previous.version or not sent["rounds"]:
                is_own = (lambda name: name.startswith(PREFIX)) if sent else (lambda name: False)
                if not all(
                    self._job.retried(replicas.has_only, shard, owner, is_own)
                    for shard in shards
                    for owner in shard.owners
                ):
                    return None
                sent = {"source": version, "shards": {str(one.id): {} for one in shards}, "rounds": 0, "by_file": {}}
            self._send(span, source, shards, sent)
        if not self.is_intact(span, sent):
            return None
        self._job.count_files(sent["values"])
        return Baseline(version, (span.first, span.last), 0, {}, {}, sent)

    def _send(self, span, source, shards, sent):
        # type: (Any, Outline, List[Any], Dict[str, Any]) -> None
        unfinished, done = Baseline(None, (span.first, span.last), 0, {}, {}, sent), 0
        self._job.state.save_baseline(span, unfinished)
        for number, taken in enumerate(self._rounds(span, source, len(shards), sent["by_file"])):
            done += sum(piece.size() for pieces in taken for piece in pieces)
            if number >= sent["rounds"]:
                checksums = {}
                for shard, pieces in zip(shards, taken):
                    first = FIRST_SEQUENCE + len(sent["shards"][str(shard.id)])
                    named = [
                        ("{0}{1:09d}.tsm".format(PREFIX, first + position), piece)
                        for position, piece in enumerate(pieces)
                    ]
                    checksums[str(shard.id)] = self._job.retried(self._replicas.send, shard, named) if named else {}
                for name, added in checksums.items():
                    sent["shards"][name].update(added)
                sent["rounds"] = number + 1
                self._job.state.save_baseline(span, unfinished)
            self._job.advance(done)
        sent["values"], sent["is_exact"] = source.count([sent["by_file"][one.name] for one in source.files])

    def _rounds(self, span, source, shards, by_file):
        # type: (Any, Outline, int, Dict[str, Any]) -> Iterator[List[List[Any]]]
        """Yield the pieces of each restore by shard. Raises Damaged before it yields any part of a damaged file.

        A shard with tsi1 learns its fields only from its first restore, so that one has every field.
        """
        cutter = Cutter(shards)
        if span.bytes >= ROUND_BYTES or sum(one.index_bytes() for one in source.files) >= ROUND_INDEX_BYTES:
            for one in source.files:
                cutter.add_fields(one)
            yield cutter.take()
        for one in source.files:
            if one.name not in by_file:
                by_file[one.name] = one.check(None, lambda _size: self._job.advance(0))
            for names, records in one.batches():
                size, index_size = cutter.sizes()
                if size >= ROUND_BYTES or index_size >= ROUND_INDEX_BYTES:
                    yield cutter.take()
                cutter.add(one, names, records)
        yield cutter.take()

    def is_intact(self, span, sent):
        # type: (Any, Dict[str, Any]) -> bool
        """Return whether every replica has the files that were sent, and no others."""
        replicas = self.replicas(span)
        shards = replicas.shards(span)
        if not _went_to(sent, shards):
            return False
        copies = [(shard, owner, sent["shards"][str(shard.id)]) for shard in shards for owner in shard.owners]
        return all(self._job.parallel(lambda copy: self._job.retried(replicas.has_exactly, *copy), copies))

    def is_served(self, span):
        # type: (Any) -> bool
        """Return whether each data node returns a value of every series and of every field."""
        with Outline(span.dirs, span.paths[0]) as source:
            return all(self._job.retried(self._serves, server, span, source) for server in self._job.servers)

    def _serves(self, server, span, source):
        # type: (Dict[str, Any], Any, Outline) -> bool
        task = Task(path_text(span.paths[0]), {"bounds": (span.first, span.last)}, float("inf"), Throttle(0))
        found = Search(NodeApi(server), span.dirs, task, 0.0).run(Probes(source))
        return not found["counts"] and not found["skipped"]


def _went_to(sent, shards):
    # type: (Dict[str, Any], Optional[List[Any]]) -> bool
    """A database that was dropped and created again has other shard ids."""
    return bool(shards) and set(sent["shards"]) == {str(one.id) for one in shards or ()}
