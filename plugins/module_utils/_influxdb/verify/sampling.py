# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Decides whether a sample of queries shows that the server serves a shard, or every series must be queried.

A server that has opened a shard's files fails to return one of their series for one of three reasons. A sample counts
only with evidence against each:

    its name             the sample has every field and file, and every shape of a series (probes.py)
    the index lacks it   the server reports at least as many series in the shard as the files have
    the index misleads   it is inmem, which each start builds from the files; or it is tsi1, a trial server has returned
                         every one of these series, and nothing has damaged the index since (index_files.py)

The live server cannot vouch for a tsi1 index, because it also serves from files that were deleted under it. If a trial
follows, the check therefore takes only a sample there, and defers the other series to the trial server.

Every series is queried without that evidence, after any failure in the sample, in a small shard, on a data node, and
where a field has two types. A sample cannot see that an index lacks a series if clients have added another one since
the files were read. It also trusts the server's own compaction of a tsi1 index.

The check leaves a note for each large shard that it found fully served, from which later passes take what they would
read again:

    series        the number of series in the files
    file, ranges  the only TSM file, and its excerpt
    index_files   for tsi1, the digests of the index
    indexed       for tsi1, the number of series that the server reported
    is_tried      added by the caller if a trial server has served the shard too
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import os

from ..._host.paths import os_path
from ..._version_rules.influxdb import CURRENT_SERIES_COUNTS, SERIES_FILES
from ..formats.errors import Damaged
from ..formats.outline import Outline
from ..formats.shard import is_tsi1
from ..snapshot.snapshot import is_same_file
from .index_files import IndexFiles  # noqa: F401 (read by type comments)
from .probes import Probes, SampleProbes
from .task import Task  # noqa: F401 (read by type comments)
from .unserved import Search, every_failure

try:
    from typing import Any, Callable, Dict, Iterable, Optional  # noqa: F401 (read by type comments)
except ImportError:  # Python 2.7 on the node has no typing
    pass

# Up to these bytes of TSM indexes and values in the WAL, querying every series of a shard takes less than a second.
SMALL_INDEX = 1 << 20
SMALL_WAL = 20000


class Sampling(object):
    """Searches the shards of one server for unserved data.

    notes: those of the check, by shard. query_all: take no sample, and defer nothing to a trial.
    """

    def __init__(self, api, dirs, index_files, notes, trial_follows=False, query_all=False, is_data_node=False):
        # type: (Any, Dict[str, str], IndexFiles, Dict[str, Dict[str, Any]], bool, bool, bool) -> None
        self._queries_all = query_all or is_data_node  # a data node may answer from another replica
        self._trial_follows = trial_follows and not self._queries_all
        self._api = api
        self._dirs = dirs
        self._notes = notes
        self._index_files = index_files
        self._reported_by_id = {}  # type: Dict[str, int]

    def search(self, task, outline, pause, relevant=every_failure):
        # type: (Task, Any, float, Callable[[Any], Any]) -> Dict[str, Any]
        """Return the result of a Search: for a sample if that suffices, otherwise for every series.

        is_deferred is added if the sample suffices only because a trial follows.
        """
        has_begun_in_full = "search" in task.memo
        if not has_begun_in_full and self._may_sample(task.path, outline):
            outline.excerpt = self._excerpt(task, outline)
            result = Search(self._api, self._dirs, task, pause, "sample").run(SampleProbes(outline))
            stored_series = outline.count_series()
            if is_served(result) and not outline.mixed and self._index_has_all(task.path, stored_series):
                is_deferred = self._trial_follows and self._is_tsi1(task.path)
                return dict(result, is_deferred=is_deferred)
            outline.excerpt = None
        return Search(self._api, self._dirs, task, pause).run(Probes(outline), relevant)

    def defers_tags(self, shards):
        # type: (Iterable[str]) -> bool
        """Return whether the trial server is to get the tag queries of a retention policy with these shards."""
        if not self._trial_follows or not self._has_counts():
            return False
        for path in shards:
            try:
                with Outline(self._dirs, os_path(path), reads_wal=False) as outline:
                    if _is_large(outline):
                        return True
            except Damaged:  # the check of that shard reports it
                return False
        return False

    def begin_note(self, task, outline):
        # type: (Task, Any) -> None
        """Record a tsi1 index before the check queries it, so that the note vouches for no later content."""
        if self._is_tsi1(task.path) and self._has_counts() and _is_large(outline) and "index_files" not in task.memo:
            task.memo["index_files"] = self._index_files.digests(task.path)

    def note(self, task, outline):
        # type: (Task, Any) -> Dict[str, Any]
        """Return the note for a shard that the check found fully served; empty if later passes cannot sample it."""
        if not _is_large(outline):
            return {}
        note = {"series": outline.count_series()}  # type: Dict[str, Any]
        if self._is_tsi1(task.path):
            if "index_files" not in task.memo:
                return {}
            note["index_files"] = task.memo["index_files"]
            note["indexed"] = self._reported_series(task.path, note["series"])
            # The server did not say, so later passes have no number to compare with.
            if note["indexed"] < note["series"]:
                return {}
        excerpt = self._excerpt(task, outline)
        if excerpt:
            source = outline.files[0]
            note["file"] = {"name": source.name, "size": source.status.st_size, "mtime": source.status.st_mtime}
            note["ranges"] = excerpt["ranges"]
        return note

    def _may_sample(self, path, outline):
        # type: (str, Any) -> bool
        """Return whether a sample of a shard can suffice, as far as that is known before it is taken."""
        if self._queries_all or not _is_large(outline):
            return False
        if not self._is_tsi1(path):
            return self._has_counts() or not SERIES_FILES.applies_to(self._api.version)
        if not self._has_counts():
            return False
        if self._trial_follows:
            return True
        note = self._notes.get(path, {})
        if not note.get("is_tried") or "index_files" not in note:
            return False
        return self._index_files.are_unchanged(path, note["index_files"])

    def _index_has_all(self, path, stored_series):
        # type: (str, int) -> bool
        """Return whether there is evidence that a shard's index has all of its stored series."""
        if not SERIES_FILES.applies_to(self._api.version):
            return True
        expected = stored_series
        if self._is_tsi1(path) and not self._trial_follows:
            note = self._notes[path]
            if stored_series > note["series"]:  # nothing has queried the new ones
                return False
            # A rejected write leaves a series without values in the index, which must not make up for a lost one.
            expected = max(stored_series, note["indexed"])
        return self._reported_series(path, expected) >= expected

    def _reported_series(self, path, expected):
        # type: (str, int) -> int
        """Return the number of series that the server reports for a shard, or 0."""
        shard_id = os.path.basename(path)
        # One response has all shards. It is requested again only if the last one had fewer series than expected.
        if self._reported_by_id.get(shard_id, 0) < expected:
            self._reported_by_id = self._api.shard_sizes("series")
        return self._reported_by_id.get(shard_id, 0)

    def _excerpt(self, task, outline):
        # type: (Task, Any) -> Optional[Dict[str, Any]]
        """Return the excerpt of a shard that is a single file, if this task or the check has examined that file."""
        if len(outline.files) != 1 or not outline.is_immutable():
            return None
        source = outline.files[0]
        note = self._notes.get(task.path, {})
        noted_file = note.get("file", {})
        if noted_file.get("name") == source.name and is_same_file(source.status, noted_file):
            return {"series": note["series"], "ranges": note["ranges"]}
        return task.excerpt(source)

    def _has_counts(self):
        # type: () -> bool
        """Return whether the server's version reports the current number of series in each shard."""
        return SERIES_FILES.applies_to(self._api.version) and CURRENT_SERIES_COUNTS.applies_to(self._api.version)

    def _is_tsi1(self, path):
        # type: (str) -> bool
        return is_tsi1(os.path.join(self._dirs["data"], os_path(path)))


def is_served(result):
    # type: (Dict[str, Any]) -> bool
    """Return whether every query of a Search was sent and returned the stored value."""
    has_failures = result["counts"] or result["deleted"]
    is_incomplete = result["skipped"] or result.get("unqueried")
    return not has_failures and not is_incomplete


def _is_large(outline):
    # type: (Any) -> bool
    index_bytes = sum(source.index_bytes() for source in outline.files)
    return bool(index_bytes > SMALL_INDEX or outline.logged > SMALL_WAL)
