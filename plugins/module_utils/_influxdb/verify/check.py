# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The check before a change: are the files intact, and does the running version serve them?

A server reads most files only when it starts, so it can serve data for months that a restart would lose. The check reads the files of
every shard that the server lists, compares them with what the process has open and has written, and queries them.

A problem counts only if repeated reads find it, because the server keeps writing. The check cannot see how another version reads the
files: that is the trial's job.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import contextlib
import functools
import os

from ..._host.paths import list_dir, os_path, path_text
from ..formats import integrity, tsm_file
from ..formats import shard as shards
from ..formats.errors import Damaged
from ..formats.outline import Outline
from ..snapshot import placement
from ..storage import field_index
from . import job, memory
from .probes import Probes
from .sampling import Sampling, is_served
from .unserved import Search

try:
    from typing import Any, Callable, Dict, List  # noqa: F401 (read by type comments)
except ImportError:  # Python 2.7 on the node has no typing
    pass

SIZES = ("index_bytes", "inmem_index_bytes", "wal_values", "series")


class Check(job.Job):
    """Implements influxdb_data_check. Its baseline lets the verification recognize problems that predate the change."""

    def __init__(self, params):
        # type: (Dict[str, Any]) -> None
        super(Check, self).__init__(params)
        self._queries_all = bool(
            params.get("query_all") or params["cluster"]
        )  # a data node may answer from another replica
        trial_follows = bool(params.get("trial_follows")) and not self._queries_all
        self._sampling = Sampling(self.api, self.dirs, self.index_files, {}, trial_follows)

    def shards(self):
        # type: () -> List[str]
        listed = self.listed_shards()
        return [path for path in map(path_text, shards.find(self.dirs["data"]).values()) if path in listed]

    def _damage(self, check):
        # type: (Callable[[], None]) -> List[str]
        def look():
            # type: () -> List[str]
            try:
                check()
            except Damaged as error:
                return [error.sentence]
            return []

        return job.persistent(look, self.pause)

    def shard(self, task):
        # type: (Any) -> Dict[str, Any]
        result = {}  # type: Dict[str, Any]
        result["damage"] = self._damage(lambda: self._check_shard(task, result))
        return result

    def _check_shard(self, task, result):
        # type: (Any, Dict[str, Any]) -> None
        """The TSM files come first, because a task that pauses reads the WAL again."""
        directory = os.path.join(self.dirs["data"], os_path(task.path))
        for name in shards.names(directory, tsm_file.SUFFIX):
            with shards.unless_removed(), contextlib.closing(tsm_file.TsmFile(os.path.join(directory, name))) as source:
                task.examine(source, self.whole)
        with Outline(self.dirs, os_path(task.path)) as live:
            result["files"] = {source.name: task.examine(source, self.whole) for source in live.files}
            integrity.check_index(directory)
            if live.incomplete:
                raise live.incomplete[0]
            found = {}  # type: Dict[str, Any]
            if self.params["level"] != "metadata":
                found = self._search(task, live)
            live.count_series()  # reads what the search has left out, which may hold a field in two types
            result.update(conflict=self._conflict(task.path, live), size=_size(live))
            if found and is_served(found) and not self.params["cluster"]:
                result["note"] = self._sampling.note(task, live)
        result["unserved"] = [
            "The server set {0} aside as corrupt".format(path) for path in shards.set_aside(directory)
        ]
        if found.get("counts"):
            result["unserved"].append("Shard {0}, {1}".format(task.path, found["examples"][min(found["examples"])]))
            result.update(counts=found["counts"], names=found["names"])
        result.update(skipped=found.get("skipped"), unqueried=found.get("unqueried"))
        result["is_deferred"] = found.get("is_deferred")

    def _search(self, task, live):
        # type: (Any, Outline) -> Dict[str, Any]
        self._sampling.begin_note(task, live)
        if self._queries_all:
            return Search(self.api, self.dirs, task, self.pause).run(Probes(live))
        return self._sampling.search(task, live, self.pause)

    def _conflict(self, path, live):
        # type: (str, Outline) -> str
        """Every start rebuilds the field index of an inmem shard. A shard that is closed already has nothing to lose."""

        def look():
            # type: () -> List[str]
            with shards.Shard(self.dirs, os_path(path)) as fresh:
                return integrity.type_conflicts(fresh, live.mixed)

        if not live.mixed:
            return ""
        conflicts = job.persistent(look, self.pause)
        if not conflicts:
            return ""
        open_shards = memory.open_shards(self.api)
        if (
            open_shards is not None and path not in open_shards
        ):  # a shard counts as open unless the server says otherwise
            return ""
        present = set(list_dir(live.data_dir))
        if "index" not in present or not present & {field_index.INDEX, field_index.LOG}:
            raise Damaged(live.data_dir, "a restart does not open it, because " + conflicts[0])
        return str(conflicts[0])

    def policy(self, task):
        # type: (Any) -> Dict[str, Any]
        if self.params["level"] == "metadata":
            return {}
        if "series_file" not in task.memo:  # before the queries, so that their result vouches for no later content
            task.memo["series_file"] = self.index_files.series_digests(task.path)
        its_shards = [path for path, _size, _files in self.state["tasks"] if os.path.dirname(path) == task.path]
        if task.memo["series_file"] and self._sampling.defers_tags(its_shards):
            return {"deferred_series_file": task.memo["series_file"]}
        found = self.wrong_tags(task)
        if not found["tags"] and not found["skipped"]:
            found["series_file"] = task.memo["series_file"]
        if found["tags"]:
            example = found["tags"][min(found["tags"])]
            found.update(counts=dict.fromkeys(found["tags"], 1), unserved=["In {0}, {1}".format(task.path, example)])
        return found

    def end(self):
        # type: () -> Dict[str, Any]
        listed = self.listed_shards()
        paths = [path for path, size, _files in self.state["tasks"] if size is not None and path in listed]
        removed = job.persistent(lambda: integrity.removed_while_open(self.dirs))
        in_memory = job.persistent(lambda: memory.problems(self.api, self.dirs, paths))
        damaged = {path for path, _sentence in in_memory}.union(self.results("damage"))
        for sentence in removed:
            damaged.update(path for path in paths if os.sep + path + os.sep in sentence)
        disagreements = self.metadata_disagreements()
        # What 2.x stores and does not list is no loss, and stays as it is.
        unlisted = [name for name, _sentence in disagreements if name and "bolt" in self.dirs]
        damage = [sentence for name, sentence in disagreements if name not in unlisted]
        damage += removed + sorted({sentence for _path, sentence in in_memory})
        damage += self._damaged_series_files()
        sizes = {}
        for name in SIZES:
            sizes[name] = sum(size[name] for size in self.results("size").values())
        sizes.update(self._later_work())
        return {
            "damage": damage + self.sentences("damage"),
            "unserved": self.sentences("unserved"),
            "conflicts": self.results("conflict"),
            "not_compared": self.sentences("skipped"),
            "unqueried": self.unqueried_buckets(),
            "unseen": self._unseen(paths),
            "snapshot": placement.plan(self.dirs, self.backup_dir),
            "size": dict(
                sizes, seconds=round(self.state["seconds"], 1), is_reported=bool(self.api.shard_sizes("files"))
            ),
            "baseline": {
                "level": self.params["level"],
                "expiry": {path: listed[path] for path in paths},
                "removed": removed,
                "files": {path: result["files"] for path, result in self.state["results"].items() if "files" in result},
                "damaged": sorted(damaged),
                "unserved": self.results("counts"),
                "unserved_names": self.results("names"),
                "unlisted": unlisted,
                "series_files": self.results("series_file"),
                "served_shards": self.results("note"),
            },
            "deferred": {
                "shards": sorted(self.results("is_deferred")),
                "policies": self.results("deferred_series_file"),
            },
        }

    def _later_work(self):
        # type: () -> Dict[str, int]
        """Return how many series a later pass samples, without and with a trial, and the bytes of indexes that it still reads."""
        work = {"sampled_series": 0, "sampled_after_trial": 0, "listed_bytes": 0}
        sizes = self.results("size")
        for path, note in self.results("note").items():
            work["sampled_after_trial"] += note["series"]
            if "index_files" not in note:
                work["sampled_series"] += note["series"]
            if "ranges" not in note:
                work["listed_bytes"] += sizes[path]["index_bytes"]
        return work

    def _unseen(self, paths):
        # type: (List[str]) -> List[str]
        """Return what the server did not reveal, and the files of these shards could therefore not be compared with."""
        unseen = []  # type: List[str]
        if paths and not integrity.sees_open_files():
            unseen.append("open_files")
        # 2.x never reports its segments. The trial finds a missing one, and the report names a change without a trial.
        if paths and "bolt" not in self.dirs and memory.open_shards(self.api) is None:
            unseen.append("wal_segments")
        return unseen

    def _damaged_series_files(self):
        # type: () -> List[str]
        """A start opens the series file of every directory, also those of _internal and of dropped databases."""
        damage = []
        for name in list_dir(self.dirs["data"]):
            database = os.path.join(self.dirs["data"], name)
            if os.path.isdir(database):
                damage += self._damage(functools.partial(integrity.check_series_file, database))
        return damage


def _size(shard):
    # type: (Outline) -> Dict[str, int]
    """Return what the time of a start and of the queries depends on."""
    index = sum(source.index_bytes() for source in shard.files)
    is_tsi1 = os.path.isdir(os.path.join(shard.data_dir, "index"))
    return dict(zip(SIZES, (index, 0 if is_tsi1 else index, shard.logged, shard.count_series())))
