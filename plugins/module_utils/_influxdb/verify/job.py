# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Shared base of the check before a change and the verification after it: a resumable pass over all shards."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import base64
import gc
import json
import os
import time
import zlib

from ansible.module_utils.common.text.converters import to_bytes, to_native, to_text

from ..._errors import FleetError, problem_of
from ..._host import workers
from ..._host.command import run_command
from ..._host.paths import os_path
from ..._host.store import native
from ..api import node_client
from ..api.metadata import INTERNAL
from ..api.query import QueryFailed
from ..formats.shard import storage_files
from ..formats.shards import DIRECTORY_OPTIONS
from ..snapshot import snapshot
from ..v2 import api2, store
from . import catalog, tag_index
from .index_files import IndexFiles
from .task import Paused, Task

try:
    from typing import Any, Callable, Dict, Iterable, List, Optional, Tuple  # noqa: F401 (read by type comments)
except ImportError:  # Python 2.7 on the node has no typing
    pass

ARGUMENTS = {
    "backup_dir": {"type": "path", "required": True},
    "level": {"type": "str", "choices": ["metadata", "series", "points"], "default": "points"},
    "cluster": {"type": "bool", "default": False},
    "interval": {"type": "float", "default": 6},
    "reconnect_timeout": {"type": "int", "default": 300},
    "resume": {"type": "str", "no_log": True},  # too large for the system log
    "checkpoint": {"type": "str"},
}  # type: Dict[str, Dict[str, Any]]
ARGUMENTS.update(DIRECTORY_OPTIONS, **dict(node_client.ARGUMENTS, **workers.ARGUMENTS))
ARGUMENTS.update(snapshot.FILE_OPTIONS)

ROUNDS = 3
PAUSE = 0.5
"""Seconds between rounds: enough for the server to finish a write or a compaction's renames."""
EARLIER_RUN = "checkpoint:"
"""Begins the option resume if an interrupted run left that state."""
STATE_FORMAT = 2
"""Raise it when the memos or results change, so that the checkpoint of an earlier release is not continued."""
CHECKPOINT_LIFETIME = 24 * 3600
ALLOCATIONS_PER_COLLECTION = 200000
"""A batch of probes is many objects without cycles, which the garbage collector would visit again and again."""
PARALLEL_BYTES = 4 << 20
"""Less is not worth a second process."""


def lower_io_priority():
    # type: () -> None
    """Take the lowest best-effort priority. The idle class could starve on a busy disk."""
    run_command(["ionice", "-c", "2", "-n", "7", "-p", str(os.getpid())])


def persistent(look, pause=PAUSE):
    # type: (Callable[[], Iterable[Any]], float) -> List[Any]
    """Return the problems that every round finds. On a live server, one look can catch a change halfway."""
    found = list(look())
    for _round in range(ROUNDS - 1):
        if found:
            time.sleep(pause)
            again = set(look())
            found = [problem for problem in found if problem in again]
    return found


def _pack(state):
    # type: (Dict[str, Any]) -> str
    return to_native(base64.b64encode(zlib.compress(to_bytes(json.dumps(state)))))


def _unpack(text):
    # type: (str) -> Dict[str, Any]
    return native(json.loads(to_text(zlib.decompress(base64.b64decode(text)))))


class Job(object):
    """Subclasses implement shards, shard, policy and end. state holds everything that a later call needs to resume.

    shard() and policy() may run in another process, so they only return their results. These are in state["results"], by path.
    """

    def __init__(self, params):
        # type: (Dict[str, Any]) -> None
        if params["workers"] < 0:
            raise FleetError("workers is {0}".format(params["workers"]), "a number of processes, or 0 for no limit")
        self.params = params
        self.dirs = snapshot.directories(params)
        self.backup_dir = os_path(params["backup_dir"])
        self.whole = params["level"] == "points"
        self.api = api2.connect(params)
        self.index_files = IndexFiles(self.dirs["data"])
        self.state = {}  # type: Dict[str, Any]
        self.pause = PAUSE

    def shards(self):
        # type: () -> List[str]
        """Return the paths of the shards to process."""
        raise NotImplementedError

    def shard(self, task):
        # type: (Task) -> Dict[str, Any]
        raise NotImplementedError

    def policy(self, task):
        # type: (Task) -> Dict[str, Any]
        """Process a retention policy, DATABASE/POLICY, that has tsi1 shards."""
        raise NotImplementedError

    def end(self):
        # type: () -> Dict[str, Any]
        raise NotImplementedError

    def subject(self):
        # type: () -> List[Any]
        """Return what must be the same for an interrupted run's results to hold."""
        options = [
            self.params.get(name)
            for name in ("level", "timeout", "backup_dir", "data_dir", "wal_dir", "query_all", "trial_follows")
        ]
        return native([STATE_FORMAT, self.api.started() or time.time()] + options)

    def run(self):
        # type: () -> Dict[str, Any]
        """Work for about params["interval"] seconds, or to the end if that is 0."""
        begun = time.time()
        gc.set_threshold(ALLOCATIONS_PER_COLLECTION)
        try:
            self._load()
            self._work(begun + (self.params["interval"] or float("inf")))
            self.state["seconds"] += time.time() - begun
            if len(self.state["results"]) < len(self.state["tasks"]):
                self.state["subject"] = self.state.get("subject") or self.subject()
                return {"changed": False, "progress": self._progress(), "resume": _pack(self.state)}
            return dict(self.end(), changed=False, progress=self._progress())
        except EnvironmentError as error:
            raise _unreadable(error)

    def _load(self):
        # type: () -> None
        resume = self.params["resume"] or ""
        if resume.startswith(EARLIER_RUN) and not self.state:
            self._plan()
            self._adopt(resume[len(EARLIER_RUN) :])
        elif not self.state:
            self.state = _unpack(resume) if resume else self._plan()

    def _plan(self):
        # type: () -> Dict[str, Any]
        """A task is a path, its bytes and a checksum of its files' status. The largest come first, so that workers end together."""
        files = {path: [info for _path, info in storage_files(self.dirs, os_path(path))] for path in self.shards()}
        tasks = [
            [
                path,
                sum(one.st_size for one in found),
                zlib.crc32(to_bytes(repr([(one.st_ino, one.st_ctime) for one in found]))),
            ]
            for path, found in files.items()
        ]  # type: List[List[Any]]
        tasks.sort(key=lambda task: (-task[1], task[0]))
        # A retention policy's queries visit all of its shards, so they are the longest task.
        policies = {os.path.dirname(path) for path in files if self.has_series_ids(os_path(path))}
        policy_tasks = [[path, None, 0] for path in sorted(policies)]  # type: List[List[Any]]
        self.state = {
            "tasks": policy_tasks + tasks,
            "memos": {},
            "results": {},
            "since": time.time(),
            "seconds": 0,
            "bytes_before": 0,
        }
        return self.state

    def _adopt(self, packed):
        # type: (str) -> None
        """Keep an interrupted run's work on the shards that are unchanged since, and on the unchanged files of the others."""
        try:
            earlier = _unpack(packed)
            if earlier["subject"] != self.subject() or not 0 <= time.time() - earlier["since"] < CHECKPOINT_LIFETIME:
                return
            unchanged = {tuple(task) for task in earlier["tasks"]}
            for task in [one for one in self.state["tasks"] if one[0] in earlier["memos"]]:
                path, memo = task[0], earlier["memos"][task[0]]
                self.state["memos"][path] = memo if tuple(task) in unchanged else _only(memo, "files", "bytes")
                if tuple(task) in unchanged and path in earlier["results"]:
                    self.state["results"][path] = earlier["results"][path]
        except (ValueError, TypeError, KeyError, zlib.error):  # damaged, or from another version of the collection
            return
        self.state.update(
            since=earlier["since"], seconds=earlier["seconds"], bytes_before=self._progress()["bytes_done"]
        )

    def _work(self, deadline):
        # type: (float) -> None
        todo = [task for task in self.state["tasks"] if task[0] not in self.state["results"]]
        is_large = len(todo) > 1 and sum(task[1] or 0 for task in todo) > PARALLEL_BYTES
        count = min(len(todo), self.params["workers"] or workers.MOST, workers.idle_cores()) if is_large else 1
        throttle = workers.Throttle(self.params["bandwidth"], count)

        def work(item):
            # type: (List[Any]) -> Tuple[str, Dict[str, Any], Any]
            task = Task(item[0], self.state["memos"].get(item[0], {}), deadline, throttle)
            try:
                return task.path, task.memo, self.policy(task) if item[1] is None else self.shard(task)
            except Paused:
                return task.path, task.memo, None
            except EnvironmentError as error:
                raise _unreadable(error)

        due = (task for number, task in enumerate(todo) if not number or time.time() < deadline)
        for path, memo, result in workers.results(work, due, count):
            self.state["memos"][path] = memo if result is None else _only(memo, "files", "bytes", "series")
            if result is not None:
                self.state["results"][path] = result

    def _progress(self):
        # type: () -> Dict[str, int]
        sizes, memos = {path: size for path, size, _files in self.state["tasks"] if size is not None}, self.state[
            "memos"
        ]
        done = set(sizes).intersection(self.state["results"])
        return {
            "shards_total": len(sizes),
            "shards_done": len(done),
            "bytes_total": sum(sizes.values()),
            "bytes_done": sum(
                size if path in done else min(size, memos.get(path, {}).get("bytes", 0)) for path, size in sizes.items()
            ),
            "bytes_before": self.state["bytes_before"],
            "series_done": sum(memo.get("series", 0) for memo in memos.values()),
        }

    def results(self, name):
        # type: (str) -> Dict[str, Any]
        """Return one item of the results by path, where it is not empty."""
        return {path: result[name] for path, result in self.state["results"].items() if result.get(name)}

    def sentences(self, name):
        # type: (str) -> List[str]
        return [sentence for _path, found in sorted(self.results(name).items()) for sentence in found]

    def unqueried_buckets(self):
        # type: () -> List[str]
        """Return the buckets with shards that no query reaches."""
        keys = sorted({path.split(os.sep)[0] for path in self.results("unqueried")})
        buckets = store.Store(self.dirs["bolt"], only=[store.BUCKETS]).records(store.BUCKETS) if keys else {}
        return [store.name_of("bucket", key, buckets.get(key, {})) for key in keys]

    def has_series_ids(self, path):
        # type: (str) -> bool
        """Return whether a shard has a tsi1 index that refers to a series file, as from version 1.5 on."""
        wanted = (os.path.join(path, "index"), os.path.join(path.split(os.sep)[0], "_series"))
        return all(os.path.isdir(os.path.join(self.dirs["data"], one)) for one in wanted)

    def listed_shards(self):
        # type: () -> Dict[str, Optional[str]]
        """Return the expiry time of each shard that the server lists, by its path."""
        shards = [one for one in native(self.api.shards()) if one["database"] != INTERNAL]
        return {os.path.join(one["database"], one["policy"], str(one["id"])): one["expiry"] for one in shards}

    def uses_meta_db(self):
        # type: () -> bool
        return not self.params["cluster"] and self.api.version >= [0, 12]

    def metadata_disagreements(self):
        # type: () -> List[Tuple[str, str]]
        """Return the result of catalog.disagreements."""

        def look():
            # type: () -> List[Tuple[str, str]]
            try:
                return catalog.disagreements(self.api, self.dirs)
            except FleetError as error:  # meta.db is damaged, or a client has just dropped what a query names
                if error.facts.get("reason") in ("credentials", "unreachable"):
                    raise
                return [("", problem_of(error))]

        return persistent(look) if self.uses_meta_db() else []

    def wrong_tags(self, task):
        # type: (Task) -> Dict[str, Any]
        """Return as "tags" an example for each tag key of a retention policy that selects a foreign series."""
        examples = {}  # type: Dict[str, str]

        def tag_keys():
            # type: () -> List[str]
            try:
                found = tag_index.wrong_selections(self.api, task)
            except QueryFailed as failure:
                found = {"": failure.error}
            examples.update(found)
            return list(found)

        wrong = {name: examples[name] for name in persistent(tag_keys)}
        error = wrong.pop("", None)
        is_skipped = error and os.path.isdir(os.path.join(self.dirs["data"], os_path(task.path)))
        return {"tags": wrong, "skipped": ["the tag index of {0} ({1})".format(task.path, error)] if is_skipped else []}


def _only(memo, *names):
    # type: (Dict[str, Any], *str) -> Dict[str, Any]
    return {name: memo[name] for name in names if name in memo}


def _unreadable(error):
    # type: (EnvironmentError) -> FleetError
    return FleetError("The data cannot be read: {0}".format(error), remedy="run as root, and check the disk")
