# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The check before a change: are the files intact, and does the running version serve them?

A server reads most files only when it starts, so it can serve data for months that a restart would lose. The check
reads the files of every shard that the server lists, compares them with what the process has open and has written, and
queries them.

A problem counts only if repeated reads find it, because the server keeps writing. The check cannot see how another
version reads the files: that is the trial's job.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import contextlib
import functools
import os

from ... import _annotations as t  # noqa: F401
from ..._evidence import Remark, sentences_of, subjects_of
from ..._host.paths import list_dir, os_path, path_text, unless_removed
from ..formats import integrity, tsm_file
from ..formats import shard as shards
from ..formats.errors import Damaged
from ..formats.outline import Outline
from ..snapshot import placement
from ..storage import field_index
from ..v2.api2 import Api2
from . import job, memory, rounds
from .sampling import Sampling, is_served
from .task import Task  # noqa: F401 (read by type comments)

SIZES = ("index_bytes", "inmem_index_bytes", "wal_values", "series", "cold_series")


class Check(job.Job):
    """Implements influxdb_data_check. Its baseline lets the verification recognize problems that predate the change."""

    def __init__(self, params):
        # type: (dict[str, t.Any]) -> None
        super(Check, self).__init__(params)
        self._sampling = Sampling(
            self, notes={}, trial_follows=bool(params.get("trial_follows")), query_all=bool(params.get("query_all"))
        )
        self._only = frozenset(params.get("only") or ())

    def shards(self):
        # type: () -> list[str]
        listed = self.listed_shards()
        stored = [path_text(path) for path in shards.find(self.dirs["data"])]
        return [path for path in stored if path in listed]

    def shard(self, task):
        # type: (Task) -> dict[str, t.Any]
        """Check a shard. If it is damaged, the result has only what was learned until then. Its items:

        damage, unserved, skipped: sentences.
        subjects: those of the damage.
        files: the manifest entry of each TSM file.
        size: the SIZES.
        long_strings: the fields that may have one.
        conflict: a sentence if a field has two types.
        note: for later passes (sampling.py).
        counts, names, unqueried, is_deferred: those of the search (unserved.py).
        """
        result = {}  # type: dict[str, t.Any]
        if self._is_left_out(task):
            return result
        truncations = set()  # type: set[str]
        damage = rounds.lasting_damage(lambda: self._check_shard(task, result, truncations), self.pause)
        result.update(damage=sentences_of(damage), subjects=subjects_of(damage))
        return result

    def _is_left_out(self, task):
        # type: (Task) -> bool
        return bool(self._only) and task.path not in self._only

    def _check_shard(self, task, result, truncations):
        # type: (Task, dict[str, t.Any], set[str]) -> None
        """Read and query a shard, and fill its result. Raises Damaged.

        truncations collects where each round has found the WAL to end inside an entry.
        """
        directory = self.live_directory(task.path)
        self._examine_files(task)

        search = {}  # type: dict[str, t.Any]
        with Outline(self.dirs, os_path(task.path)) as outline:
            result["files"] = {source.name: task.examine(source, self.whole) for source in outline.files}
            integrity.check_index(directory)
            if outline.incomplete:
                truncations.add(outline.incomplete[0].sentence)
                if len(truncations) == 1:  # otherwise the end moves, because the server is writing there
                    raise outline.incomplete[0]
            if self.params["level"] != "metadata":
                self._sampling.begin_note(task, outline)
                search = self._sampling.search(task, outline, self.pause)
            outline.count_series()  # reads what the search has left out, which may hold a field in two types
            result["conflict"] = self._type_conflict(task.path, outline)
            result["size"] = _sizes_of(outline, self._sampling.is_large(outline))
            result["long_strings"] = _long_strings(task, outline)
            if search and is_served(search) and not self.params["cluster"]:
                result["note"] = self._sampling.note(task, outline)

        unserved = ["The server set {0} aside as corrupt".format(path) for path in shards.set_aside(directory)]
        result["unserved"] = unserved
        if search.get("counts"):
            first_measurement = min(search["examples"])
            unserved.append("Shard {0}, {1}".format(task.path, search["examples"][first_measurement]))
            result["counts"] = search["counts"]
            result["names"] = search["names"]
        for name in ("skipped", "unqueried", "is_deferred"):
            result[name] = search.get(name)

    def _examine_files(self, task):
        # type: (Task) -> None
        """Read a shard's TSM files. They come first, because a task that pauses remembers them, but not the WAL."""
        directory = self.live_directory(task.path)
        for name in shards.names(directory, tsm_file.SUFFIX):
            with unless_removed(), contextlib.closing(tsm_file.TsmFile(os.path.join(directory, name))) as source:
                task.examine(source, self.whole)

    def _type_conflict(self, path, outline):
        # type: (str, Outline) -> str
        """Return a sentence about a field that an open shard stores in two types, or "".

        Raise Damaged instead if the next start would rebuild the shard's field index, which fails for such a field.
        """

        def look():
            # type: () -> list[str]
            with shards.Shard(self.dirs, os_path(path)) as shard:
                return integrity.type_conflicts(shard, outline.mixed)

        if not outline.mixed:
            return ""
        conflicts = rounds.persistent(look, self.pause)
        if not conflicts:
            return ""
        # A shard that is closed already has nothing to lose. It counts as open unless the server says otherwise.
        open_shards = memory.Statistics(self.api).open_shards()
        if open_shards is not None and path not in open_shards:
            return ""
        if not _keeps_field_index(outline.data_dir):
            raise Damaged(
                outline.data_dir, "a restart does not open it, because " + conflicts[0], kind="field-conflict"
            )
        return str(conflicts[0])

    def policy(self, task):
        # type: (Task) -> dict[str, t.Any]
        """Query the tags of a retention policy, or defer that to the trial.

        The result has the digests of the series file: as series_file if the tags are right, and as deferred_series_file
        if they were not queried. Wrong tags are counts and unserved, as in the result of a shard.
        """
        if self.params["level"] == "metadata" or self._is_left_out(task):
            return {}
        if "series_file" not in task.memo:  # before the queries, so that their result vouches for no later content
            task.memo["series_file"] = self.index_files.series_digests(task.path)
        digests = task.memo["series_file"]
        if digests and self._sampling.defers_tags(self.shards_of(task.path)):
            return {"deferred_series_file": digests}

        result = self.wrong_tags(task)
        example_by_tag = result["tags"]
        if example_by_tag:
            result["counts"] = dict.fromkeys(example_by_tag, 1)
            result["unserved"] = ["In {0}, {1}".format(task.path, example_by_tag[min(example_by_tag)])]
        elif not result["skipped"]:
            result["series_file"] = digests
        return result

    def end(self):
        # type: () -> dict[str, t.Any]
        """Check what belongs to no single task, and return the result of influxdb_data_check."""
        expiry_by_path = self.listed_shards()
        paths = [path for path in self.planned_shards() if path in expiry_by_path]
        removed = rounds.persistent(lambda: integrity.removed_while_open(self.dirs))
        statistics = memory.Statistics(self.api)
        memory_problems = rounds.persistent(lambda: memory.problems(statistics, self.dirs, paths))
        metadata_damage, unlisted = self._check_metadata()

        damage = metadata_damage + removed
        damage += sorted({Remark(problem.sentence, (problem.subject,)) for problem in memory_problems})
        damage += self._damaged_series_files()
        for path in sorted(self.results("damage")):
            damage += self.remarks("damage", path)

        damaged_shards = set(self.results("damage"))
        damaged_shards.update(problem.shard for problem in memory_problems)
        for subject in subjects_of(removed):  # each has the full path of a file
            damaged_shards.update(path for path in paths if os.sep + path + os.sep in subject)

        files = {path: result["files"] for path, result in self.state["results"].items() if "files" in result}
        baseline = {
            "level": self.params["level"],
            "expiry": {path: expiry_by_path[path] for path in paths},
            "removed": sentences_of(removed),
            "files": files,
            "damaged": sorted(damaged_shards),
            "unserved": self.results("counts"),
            "unserved_names": self.results("names"),
            "unlisted": unlisted,
            "series_files": self.results("series_file"),
            "served_shards": self.results("note"),
        }
        return {
            "damage": sentences_of(damage),
            "damage_subjects": subjects_of(damage),
            "gap_subjects": subjects_of(self.gaps()),
            "unserved": self.sentences("unserved"),
            "conflicts": self.results("conflict"),
            "not_compared": self.sentences("skipped"),
            "unqueried": self.unqueried_buckets(),
            "unseen": self._unseen(paths, statistics),
            "affected": self._affected(),
            "snapshot": placement.plan(self.dirs, self.backup_dir),
            "size": self._total_sizes(),
            "baseline": baseline,
            "deferred": {
                "shards": sorted(self.results("is_deferred")),
                "policies": self.results("deferred_series_file"),
            },
        }

    def _affected(self):
        # type: () -> dict[str, list[str]]
        """Return the objects that differences between versions can affect, by their row in clients/behavior.py."""
        if isinstance(self.api, Api2):
            return {"drop-measurement-policies": self.api.databases_with_several_policies()}
        if not self.whole:
            return {}
        fields = sorted(set(self.sentences("long_strings")))
        if not fields and self.sentences("damage"):  # a damaged shard was not read to its end
            return {}
        return {"long-strings": fields}

    def _check_metadata(self):
        # type: () -> tuple[list[Remark], list[str]]
        """Return the damage to the metadata, and the names of what 2.x stores and does not list."""
        damage = []
        unlisted = []
        for disagreement in self.metadata_disagreements():
            # What 2.x stores and does not list is no loss, and stays as it is.
            if disagreement.unlisted_name and "bolt" in self.dirs:
                unlisted.append(disagreement.unlisted_name)
            else:
                damage.append(Remark(disagreement.sentence, [disagreement.subject]))
        return damage, unlisted

    def _damaged_series_files(self):
        # type: () -> list[Remark]
        """Return a remark for each database whose series file is damaged."""
        damage = []
        # A start opens the series file of every directory, also those of _internal and of dropped databases.
        for name in list_dir(self.dirs["data"]):
            database = os.path.join(self.dirs["data"], name)
            if os.path.isdir(database):
                damage += rounds.lasting_damage(functools.partial(integrity.check_series_file, database), self.pause)
        return damage

    def _unseen(self, paths, statistics):
        # type: (list[str], memory.Statistics) -> list[str]
        """Return what the server did not reveal, so that the files of these shards could not be compared with it."""
        if not paths:
            return []
        unseen = []
        if not integrity.sees_open_files():
            unseen.append("open_files")
        # 2.x never reports its segments. The trial finds a missing one, and the report names a change without a trial.
        if "bolt" not in self.dirs and statistics.were_missing:
            unseen.append("wal_segments")
        return unseen

    def _total_sizes(self):
        # type: () -> dict[str, t.Any]
        """Return the SIZES of all shards together, with the work of this check and of later passes."""
        shard_sizes = list(self.results("size").values())
        total = {}  # type: dict[str, t.Any]
        for name in SIZES:
            total[name] = sum(sizes[name] for sizes in shard_sizes)
        total.update(self._later_work())
        total["seconds"] = round(self.state["seconds"], 1)
        total["is_reported"] = bool(self.api.shard_sizes("files"))
        return total

    def _later_work(self):
        # type: () -> dict[str, int]
        """Return how many series a later pass samples, without and with a trial, and the bytes of indexes it reads."""
        work = {"sampled_series": 0, "sampled_after_trial": 0, "listed_bytes": 0}
        sizes = self.results("size")
        for path, note in self.results("note").items():
            work["sampled_after_trial"] += note["series"]
            if "index_files" not in note:  # inmem needs no trial to be sampled
                work["sampled_series"] += note["series"]
            if "ranges" not in note:  # without an excerpt, the whole index is read
                work["listed_bytes"] += sizes[path]["index_bytes"]
        return work


def _keeps_field_index(shard_dir):
    # type: (str) -> bool
    """Return whether a start uses the field index that a shard has on disk. It rebuilds that of every inmem shard."""
    names = set(list_dir(shard_dir))
    has_field_index = field_index.INDEX in names or field_index.LOG in names
    return shards.INDEX_DIRECTORY in names and has_field_index


def _long_strings(task, outline):
    # type: (Task, Outline) -> list[str]
    fields = set(outline.long_strings)
    for source in outline.files:
        fields.update(task.long_strings(source))
    database = task.path.partition(os.sep)[0]
    return ['{0} in "{1}"'.format(field, database) for field in sorted(fields)]


def _sizes_of(outline, is_large):
    # type: (Outline, bool) -> dict[str, int]
    """Return the SIZES of a shard, on which the time of a start and of the queries depends.

    cold_series are those that need no query each, even in a tsi1 index that no trial has seen (index_coverage.py).
    """
    index_bytes = sum(source.index_bytes() for source in outline.files)
    return {
        "index_bytes": index_bytes,
        "inmem_index_bytes": 0 if shards.is_tsi1(outline.data_dir) else index_bytes,
        "wal_values": outline.logged,
        "series": outline.count_series(),
        "cold_series": outline.count_series() if is_large and outline.is_immutable() else 0,
    }
