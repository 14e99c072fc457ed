# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Decides whether a sample of queries shows that the server serves a shard, or every series must be queried.

A server that has opened a shard's files fails to return one of their series because of its name, or because of the
index. The sample has every field and file, and every shape of a series (probes.py). It counts only with evidence for
the index:

    inmem   Each start builds it from the files, and the server reports at least as many series as those have.
    tsi1    A trial server has found every series in it, and nothing has damaged it since (index_files.py). If it was
            compacted, the server must also report as many series as before.
    tsi1    Or it leads to the blocks of every series (index_coverage.py).

The live server cannot vouch for a tsi1 index, because it also serves from files that were deleted under it. If a trial
follows, the check therefore takes only the sample there, and defers the rest to the trial server.

Every series is queried without that evidence, after any failure in the sample, in a small shard, on a data node, and
where a field has two types. What counts as small, and how dense a sample is, depends on the number of shards, so that
their queries together stay within a budget. A reported number cannot show that an index lacks a series if clients have
added another one since the files were read. It also trusts the server's own compaction of a tsi1 index.

The live server gets the lookups of index_coverage.py if no trial vouches for the index: without a trial, after a
conversion to 2.x, and if a client has deleted series since the trial. They add to its memory for a while. They cannot
be used for a shard with points in its WAL or with uncompacted deletes, whose series are then queried one by one.

The check leaves a note for each large shard that it found fully served, from which later passes take what they would
read again:

    series        the number of series in the files
    file, ranges  the only TSM file, and its excerpt
    index_files   for tsi1, the digests of the index
    indexed       for tsi1, the number of series that the server reported, if it did
    is_tried      added by the caller if a trial server has served the shard too
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import os

from ... import _annotations as t  # noqa: F401
from ..._host.paths import os_path
from ..._version_rules.influxdb import SERIES_FILES
from ..formats.errors import Damaged
from ..formats.outline import Outline
from ..formats.shard import is_tsi1
from ..snapshot.snapshot import is_same_file
from .index_coverage import IndexCoverage
from .index_files import IndexFiles  # noqa: F401 (read by type comments)
from .probes import MeasurementProbes, Probes, SampleProbes
from .series_counts import SeriesCounts
from .task import Task  # noqa: F401 (read by type comments)
from .unserved import Search, every_failure

# Up to these bytes of TSM indexes and values in the WAL, querying every series of a shard takes less than a second.
SMALL_INDEX = 1 << 20
SMALL_WAL = 20000
SHARES = 4
"""The budget of a server is about so many small shards, and so many full samples."""
TINY_INDEX = 8000
"""Up to these bytes, a sample would save nothing."""


class Sampling(object):
    """Searches the shards of one server for unserved data.

    job: has the server's api, dirs and index_files, and the planned shards. notes: those of the check, by shard.
    query_all: take no sample, and defer nothing to a trial.
    """

    def __init__(self, job, notes, trial_follows=False, query_all=False):
        # type: (t.Any, dict[str, dict[str, t.Any]], bool, bool) -> None
        self._queries_all = query_all or job.params["cluster"]  # a data node may answer from another replica
        self._trial_follows = trial_follows and not self._queries_all
        self._job = job
        self._api = job.api
        self._dirs = job.dirs
        self._notes = notes
        self._index_files = job.index_files  # type: IndexFiles
        self._counts = SeriesCounts(job.api, job.index_files)
        self._shard_count = None  # type: t.Optional[int]

    def search(self, task, outline, pause, relevant=every_failure):
        # type: (Task, t.Any, float, t.Callable[[t.Any], t.Any]) -> dict[str, t.Any]
        """Return the result of a Search: for a sample if that suffices, otherwise for every series.

        For a sample, is_sampled is added; and is_deferred, if it suffices only because a trial follows.
        """
        has_begun_in_full = "search" in task.memo
        if not has_begun_in_full and self._may_sample(task.path, outline):
            result = self._search_sample(task, outline, pause, relevant)
            if result:
                return dict(result, is_sampled=True)
        return Search(self._api, self._dirs, task, pause).run(Probes(outline), relevant)

    def _search_sample(self, task, outline, pause, relevant):
        # type: (Task, t.Any, float, t.Callable[[t.Any], t.Any]) -> t.Optional[dict[str, t.Any]]
        """Query a sample, and seek evidence for the index. Return None if every series must be queried after all."""
        outline.excerpt = self._excerpt(task, outline)
        sample = Search(self._api, self._dirs, task, pause, "sample")
        result = sample.run(SampleProbes(outline, self._thinning()))
        stored_series = outline.count_series()
        outline.excerpt = None
        if not is_served(result) or outline.mixed:
            return None

        if not self._is_tsi1(task.path):
            return result if self._inmem_has_all(task.path, stored_series) else None
        if self._trial_follows and not self._reports_fewer(task.path, stored_series):
            return dict(result, is_deferred=True)
        if self._trial_vouches(task.path, stored_series):
            return result

        bounds = sample.shard_bounds()
        if not bounds or not outline.is_immutable():
            return None
        unconfirmed = IndexCoverage(self._api, task, bounds).unconfirmed(outline)
        if not unconfirmed:
            return result
        rest = Search(self._api, self._dirs, task, pause, "rest").run(MeasurementProbes(outline, unconfirmed), relevant)
        return dict(rest, unqueryable=rest["unqueryable"] or result["unqueryable"])

    def defers_tags(self, shards):
        # type: (t.Iterable[str]) -> bool
        """Return whether the trial server is to get the tag queries of a retention policy with these shards."""
        if not self._trial_follows:
            return False
        for path in shards:
            try:
                with Outline(self._dirs, os_path(path), reads_wal=False) as outline:
                    if self.is_large(outline):
                        return True
            except Damaged:  # the check of that shard reports it
                return False
        return False

    def begin_note(self, task, outline):
        # type: (Task, t.Any) -> None
        """Record a tsi1 index before the check queries it, so that the note vouches for no later content."""
        if "index_files" in task.memo or not self._has_series_files():
            return
        if self._is_tsi1(task.path) and self.is_large(outline):
            task.memo["index_files"] = self._index_files.digests(task.path)

    def note(self, task, outline):
        # type: (Task, t.Any) -> dict[str, t.Any]
        """Return the note for a shard that the check found fully served; empty if later passes cannot sample it."""
        if not self.is_large(outline):
            return {}
        note = {"series": outline.count_series()}  # type: dict[str, t.Any]
        if self._is_tsi1(task.path):
            if "index_files" not in task.memo:
                return {}
            note["index_files"] = task.memo["index_files"]
            indexed = self._counts.of(task.path, note["series"])
            if indexed is not None and indexed >= note["series"]:
                note["indexed"] = indexed
        excerpt = self._excerpt(task, outline)
        if excerpt:
            source = outline.files[0]
            note["file"] = {"name": source.name, "size": source.status.st_size, "mtime": source.status.st_mtime}
            note["ranges"] = excerpt["ranges"]
        return note

    def is_large(self, outline):
        # type: (t.Any) -> bool
        """Return whether querying every series of a shard would exceed its share of the budget."""
        index_bytes = sum(source.index_bytes() for source in outline.files)
        small_index = max(SMALL_INDEX // self._thinning(), min(SMALL_INDEX, TINY_INDEX))
        return bool(index_bytes > small_index or outline.logged > SMALL_WAL)

    def _thinning(self):
        # type: () -> int
        """Return how many shards divide one share of the budget among them."""
        if self._shard_count is None:  # the job plans its tasks after it has created this object
            self._shard_count = len(self._job.planned_shards())
        return max(1, self._shard_count // SHARES)

    def _may_sample(self, path, outline):
        # type: (str, t.Any) -> bool
        """Return whether a sample of a shard can suffice, as far as that is known before it is taken."""
        if self._queries_all or not self.is_large(outline):
            return False
        if not self._is_tsi1(path):
            return True
        if not self._has_series_files():
            return False
        # Only a query for each series shows every kind of damage to an index that has changed.
        digests = self._notes.get(path, {}).get("index_files")
        return not digests or self._index_files.is_index_unchanged(path, digests["index"])

    def _inmem_has_all(self, path, stored_series):
        # type: (str, int) -> bool
        if not self._has_series_files():
            return True
        return (self._counts.of(path, stored_series) or 0) >= stored_series

    def _reports_fewer(self, path, expected):
        # type: (str, int) -> bool
        reported = self._counts.of(path, expected)
        return reported is not None and reported < expected

    def _trial_vouches(self, path, stored_series):
        # type: (str, int) -> bool
        """Return whether a shard's tsi1 index still has the series that a trial server has found in it."""
        note = self._notes.get(path, {})
        if not note.get("is_tried") or "index_files" not in note:
            return False
        if stored_series > note["series"]:  # nothing has queried the new ones
            return False
        if not self._index_files.is_series_file_unchanged(path, note["index_files"]["series"]):
            return False

        # A rejected write leaves a series without values in the index, which must not make up for a lost one.
        expected = max(stored_series, note.get("indexed", 0))
        reported = self._counts.of(path, expected)
        if reported is not None and reported < expected:
            return False
        if reported is not None and "indexed" in note:
            return True
        return self._index_files.is_index_identical(path, note["index_files"]["index"])

    def _excerpt(self, task, outline):
        # type: (Task, t.Any) -> t.Optional[dict[str, t.Any]]
        """Return the excerpt of a shard that is a single file, if this task or the check has examined that file."""
        if len(outline.files) != 1 or not outline.is_immutable():
            return None
        source = outline.files[0]
        note = self._notes.get(task.path, {})
        noted_file = note.get("file", {})
        if noted_file.get("name") == source.name and is_same_file(source.status, noted_file):
            return {"series": note["series"], "ranges": note["ranges"]}
        return task.excerpt(source)

    def _has_series_files(self):
        # type: () -> bool
        return SERIES_FILES.applies_to(self._api.version)

    def _is_tsi1(self, path):
        # type: (str) -> bool
        return is_tsi1(os.path.join(self._dirs["data"], os_path(path)))


def is_served(result):
    # type: (dict[str, t.Any]) -> bool
    """Return whether every query of a Search was sent and returned the stored value."""
    has_failures = result["counts"] or result["deleted"]
    is_incomplete = result["skipped"] or result.get("unqueried")
    return not has_failures and not is_incomplete
