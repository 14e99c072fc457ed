# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Compares the results of every index of the source database with those in the target.

The rows of documents that differ or are being written are left out, so a difference here lies in the index itself.
An index that could not be compared is listed as skipped, and one that the source cannot query as broken.

It cannot see an index that only the target has. Once any document is left out, it no longer compares reduce results
and the counts of search indexes.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import struct
import tempfile

from ... import _annotations as t  # noqa: F401
from ..._errors import FleetError, problem_of
from ..api.pair import Clock, Sleep  # noqa: F401
from .compare_revisions import Side  # noqa: F401
from .index_reader import IndexReader
from .view_digest import VIEW, Digest, Index, difference, failure, hashed, is_timeout, summarize  # noqa: F401
from .views import Views

STALL_SECONDS = 120
"""How long the build of a view may make no progress."""
ROW = struct.Struct(">QQQ")
"""A row in a spool file: the hashes of its document id, of its key, and of the whole row."""


def compare_views(sides, excluded, directory, is_target_in_use, clock, sleep):
    # type: (list[Side], t.Optional[set[int]], str, bool, Clock, Sleep) -> dict[str, t.Any]
    """Return the number of indexes, and by name those that differ, were skipped, or are broken in the source.

    excluded holds the hashed ids of differing documents, or is None if there are too many. The documents that are
    written meanwhile are added to it.
    """
    comparison = _IndexComparison(sides, directory, clock, sleep)
    indexes = comparison.source_indexes()
    result = {"indexes": len(indexes), "different": {}, "skipped": {}, "broken": {}}  # type: dict[str, t.Any]
    for name, index in sorted(indexes.items()):
        if excluded is None:
            result["skipped"][name] = "too many documents differ"
            continue
        try:
            in_source, in_target = comparison.digests(index, excluded)
        except FleetError as error:
            result["skipped"][name] = problem_of(error)
            continue
        if "error" in in_source:
            result["broken"][name] = in_source["error"]
            continue
        # Applications that use the target may have replaced design documents there.
        if is_target_in_use and hashed(index.design) in excluded:
            continue
        description = difference(in_source, in_target)
        if description:
            result["different"][name] = description
    return result


class _IndexComparison(object):
    """Reads indexes on both sides. directory takes the spool files."""

    def __init__(self, sides, directory, clock, sleep):
        # type: (list[Side], str, Clock, Sleep) -> None
        source, target = sides
        self._sides = sides
        self._source_reader = IndexReader(source.client, source.database)
        self._target_reader = IndexReader(target.client, target.database)
        self._directory = directory
        self._clock = clock
        self._sleep = sleep
        self._timeouts = {}  # type: dict[str, FleetError]  # by the design document or search endpoint that is busy

    def source_indexes(self):
        # type: () -> dict[str, Index]
        return self._source_reader.indexes()

    def digests(self, index, excluded):
        # type: (Index, set[int]) -> tuple[Digest, Digest]
        """Return an index's digests in source and target. The documents written meanwhile are added to excluded."""
        # The server goes on building after a timeout, so moving on would start one build after the other.
        builder = index.design if index.endpoint == VIEW else index.endpoint
        if builder in self._timeouts:
            raise self._timeouts[builder]
        try:
            return self._read_digests(index, excluded)
        except FleetError as error:
            if not is_timeout(error):
                raise
            self._timeouts[builder] = error
            if index.endpoint != VIEW:
                raise
        self._wait_until_built(index)
        del self._timeouts[builder]
        return self._read_digests(index, excluded)

    def _wait_until_built(self, view):
        # type: (Index) -> None
        for side in self._sides:
            views = Views(side.client, side.database, STALL_SECONDS, self._clock, self._sleep, lambda _progress: None)
            try:
                views.wait_until_built(view)
            except FleetError as error:
                if is_timeout(error):  # any other error becomes a part of the digest
                    raise

    def _read_digests(self, index, excluded):
        # type: (Index, set[int]) -> tuple[Digest, Digest]
        # The rows go to disk first, because only afterwards is it known which documents were written meanwhile.
        with self._new_spool() as source_spool, self._new_spool() as target_spool:
            source_totals = _spool_rows(self._source_reader, index, source_spool)
            target_totals = _spool_rows(self._target_reader, index, target_spool)
            for side in self._sides:
                excluded.update(hashed(name) for name in side.written_ids())
            return _digest(source_spool, source_totals, excluded), _digest(target_spool, target_totals, excluded)

    def _new_spool(self):
        # type: () -> t.IO[bytes]
        return tempfile.TemporaryFile(dir=self._directory)


def _spool_rows(reader, index, spool):
    # type: (IndexReader, Index, t.IO[bytes]) -> Digest
    """Write an index's rows to a file. Return its totals, or its error if the server cannot query it."""
    try:
        for row in reader.rows(index):
            spool.write(ROW.pack(*row))
        return reader.totals(index)
    except FleetError as error:
        return failure(error)


def _digest(spool, totals, excluded):
    # type: (t.IO[bytes], Digest, set[int]) -> Digest
    """Return the digest of the spooled rows, completed by the result of _spool_rows()."""
    digest = summarize(_spooled_rows(spool, excluded))
    # Totals cannot leave out single documents.
    if "error" in totals or not excluded:
        digest.update(totals)
    return digest


def _spooled_rows(spool, excluded):
    # type: (t.IO[bytes], set[int]) -> t.Iterator[tuple[int, int, int]]
    """Yield the rows in a spool file, except those of the excluded documents."""
    spool.seek(0)
    record = spool.read(ROW.size)
    while record:
        row = ROW.unpack(record)
        id_hash, _key_hash, _row_hash = row
        if id_hash not in excluded:
            yield row
        record = spool.read(ROW.size)
