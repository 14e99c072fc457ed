# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Shared base of the check before a change and the verification after it: a resumable pass over all shards.

Each shard is a task, and so is each retention policy with tsi1 shards. One call of run() works on them for a few
seconds, in several processes if there is enough to do. It returns the job's state, from which the next call continues.
A job has a result only when every task has one.

The state of an interrupted run is a checkpoint. A later run uses it only for the same options and the same start of the
server, and keeps a shard's result only if the shard's files are unchanged.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import base64
import collections
import gc
import json
import os
import time
import zlib

from ansible.module_utils.common.text.converters import to_bytes, to_native, to_text

from ... import _annotations as t  # noqa: F401
from ..._errors import FleetError, problem_of
from ..._evidence import Remark
from ..._host import workers
from ..._host.command import run_command
from ..._host.paths import os_path
from ..._host.store import native
from ..._version_rules.influxdb import META_DB
from ..api import node_client
from ..api.metadata import INTERNAL
from ..api.query import QueryFailed
from ..formats.series_file import SERIES
from ..formats.shard import is_tsi1, storage_files
from ..formats.shards import DIRECTORY_OPTIONS
from ..snapshot import snapshot
from ..snapshot.options import FILE_OPTIONS
from ..v2 import api2, store
from . import catalog, rounds, tag_control, tag_index
from .checkpoint import EARLIER_RUN
from .index_files import IndexFiles
from .task import Paused, Task

ARGUMENTS = {
    "backup_dir": {"type": "path", "required": True},
    "level": {"type": "str", "choices": ["metadata", "series", "points"], "default": "points"},
    "cluster": {"type": "bool", "default": False},
    "interval": {"type": "float", "default": 6},
    "reconnect_timeout": {"type": "int", "default": 300},
    "resume": {"type": "str", "no_log": True},  # too large for the system log
    "checkpoint": {"type": "str"},
}  # type: dict[str, dict[str, t.Any]]
ARGUMENTS.update(DIRECTORY_OPTIONS)
ARGUMENTS.update(node_client.ARGUMENTS)
ARGUMENTS.update(workers.ARGUMENTS)
ARGUMENTS.update(FILE_OPTIONS)

STATE_FORMAT = 4
"""Raise it when the memos or results change, so that the checkpoint of an earlier release is not continued."""
SUBJECT_OPTIONS = ("level", "timeout", "backup_dir", "data_dir", "wal_dir", "query_all", "trial_follows", "only")
CHECKPOINT_LIFETIME = 24 * 3600
ALLOCATIONS_PER_COLLECTION = 200000
"""A batch of probes is many objects without cycles, which the garbage collector would visit again and again."""
PARALLEL_BYTES = 4 << 20
"""Less is not worth a second process."""

PlannedTask = collections.namedtuple("PlannedTask", ["path", "size", "checksum"])
"""A shard, with its bytes and a checksum of its files' status; or a retention policy, with None and 0."""


def lower_io_priority():
    # type: () -> None
    """Take the lowest best-effort priority. The idle class could starve on a busy disk."""
    run_command(["ionice", "-c", "2", "-n", "7", "-p", str(os.getpid())])


def _pack(state):
    # type: (dict[str, t.Any]) -> str
    compressed = zlib.compress(to_bytes(json.dumps(state)))
    return to_native(base64.b64encode(compressed))


def _unpack(text):
    # type: (str) -> dict[str, t.Any]
    content = zlib.decompress(base64.b64decode(text))
    return native(json.loads(to_text(content)))


class Job(object):
    """Subclasses implement shards, shard, policy and end.

    shard() and policy() may run in another process, so they only return their results.

    whole: whether the level asks for every value to be read.
    pause: the seconds between the rounds that confirm a problem.
    state: everything that a later call needs to resume, as JSON:

        tasks            each PlannedTask as a list, in the order of work
        memos, results   those of the tasks, by path
        since, seconds   when the work began, and how long the calls have taken
        bytes_before     how much a checkpoint had already done
        subject          the result of subject(), from the first pause on
    """

    def __init__(self, params):
        # type: (dict[str, t.Any]) -> None
        if params["workers"] < 0:
            raise FleetError("workers is {0}".format(params["workers"]), "a number of processes, or 0 for no limit")
        self.params = params
        self.dirs = snapshot.directories(params)
        self.backup_dir = os_path(params["backup_dir"])
        self.whole = params["level"] == "points"
        self.api = self.connect()
        self.index_files = IndexFiles(self.dirs["data"])
        self.state = {}  # type: dict[str, t.Any]
        self.pause = rounds.PAUSE

    def connect(self):
        # type: () -> t.Any
        """Return the server's client."""
        return api2.connect(self.params)

    def shards(self):
        # type: () -> list[str]
        """Return the paths of the shards to process."""
        raise NotImplementedError

    def shard(self, task):
        # type: (Task) -> dict[str, t.Any]
        """Process a shard, DATABASE/POLICY/ID, and return its result."""
        raise NotImplementedError

    def policy(self, task):
        # type: (Task) -> dict[str, t.Any]
        """Process a retention policy, DATABASE/POLICY, that has tsi1 shards, and return its result."""
        raise NotImplementedError

    def end(self):
        # type: () -> dict[str, t.Any]
        """Return the result of the job, after every task has returned its own."""
        raise NotImplementedError

    def subject(self):
        # type: () -> list[t.Any]
        """Return what must be the same for an interrupted run's results to hold."""
        options = [self.params.get(name) for name in SUBJECT_OPTIONS]
        # If the server does not say when it started, the current time keeps any checkpoint from matching.
        started = self.api.started() or time.time()
        return native([STATE_FORMAT, started] + options)

    def run(self):
        # type: () -> dict[str, t.Any]
        """Work for about params["interval"] seconds, or to the end if that is 0.

        Return the progress, and either the result of end() or "resume", which the next call takes as that option.
        """
        begun = time.time()
        gc.set_threshold(ALLOCATIONS_PER_COLLECTION)
        try:
            if not self.state:
                self._load_state()
            interval = self.params["interval"] or float("inf")
            self._work(deadline=begun + interval)
            self.state["seconds"] += time.time() - begun
            if len(self.state["results"]) >= len(self.state["tasks"]):
                return dict(self.end(), changed=False, progress=self._progress())
            if not self.state.get("subject"):
                self.state["subject"] = self.subject()
            return {"changed": False, "progress": self._progress(), "resume": _pack(self.state)}
        except EnvironmentError as error:
            raise _unreadable(error)

    def _load_state(self):
        # type: () -> None
        resume = self.params["resume"]
        if not resume:
            self.state = self._new_state()
        elif resume.startswith(EARLIER_RUN):
            self.state = self._new_state()
            self._adopt_checkpoint(resume[len(EARLIER_RUN) :])
        else:
            self.state = _unpack(resume)

    def _new_state(self):
        # type: () -> dict[str, t.Any]
        """Plan the tasks, and return a state in which none has begun."""
        task_by_shard = {path: self._plan_shard(path) for path in self.shards()}
        # The largest come first, so that the workers end together.
        shard_tasks = sorted(task_by_shard.values(), key=lambda task: (-task.size, task.path))
        # A retention policy's queries visit all of its shards, so they are the longest task.
        policies = {os.path.dirname(path) for path in task_by_shard if self.has_series_ids(os_path(path))}
        policy_tasks = [PlannedTask(path, size=None, checksum=0) for path in sorted(policies)]
        return {
            "tasks": [list(task) for task in policy_tasks + shard_tasks],
            "memos": {},
            "results": {},
            "since": time.time(),
            "seconds": 0,
            "bytes_before": 0,
        }

    def _plan_shard(self, path):
        # type: (str) -> PlannedTask
        statuses = [info for _file_path, info in storage_files(self.dirs, os_path(path))]
        versions = [(info.st_ino, info.st_ctime) for info in statuses]
        size = sum(info.st_size for info in statuses)
        return PlannedTask(path, size, checksum=zlib.crc32(to_bytes(repr(versions))))

    def _planned_tasks(self):
        # type: () -> list[PlannedTask]
        return [PlannedTask(*task) for task in self.state["tasks"]]

    def planned_shards(self):
        # type: () -> list[str]
        """Return the paths of the shards that are tasks, in the order of work."""
        return [task.path for task in self._planned_tasks() if task.size is not None]

    def planned_policies(self):
        # type: () -> list[str]
        """Return the paths of the retention policies that are tasks."""
        return [task.path for task in self._planned_tasks() if task.size is None]

    def _adopt_checkpoint(self, packed):
        # type: (str) -> None
        """Take over what still holds of an interrupted run's work. A checkpoint that cannot be used is no error."""
        try:
            earlier = _unpack(packed)
            if earlier["subject"] != self.subject():
                return
            age = time.time() - earlier["since"]
            if not 0 <= age < CHECKPOINT_LIFETIME:
                return
            self._adopt_tasks(earlier)
        except (ValueError, TypeError, KeyError, zlib.error):  # damaged, or from another version of the collection
            return
        self.state.update(
            since=earlier["since"],
            seconds=earlier["seconds"],
            bytes_before=self._progress()["bytes_done"],
        )

    def _adopt_tasks(self, earlier):
        # type: (dict[str, t.Any]) -> None
        """Keep an earlier state's work on the tasks that are unchanged, and on the unchanged files of the others."""
        earlier_tasks = {tuple(task) for task in earlier["tasks"]}
        for task in self._planned_tasks():
            if task.path not in earlier["memos"]:
                continue
            memo = earlier["memos"][task.path]
            if task in earlier_tasks:
                self.state["memos"][task.path] = memo
                if task.path in earlier["results"]:
                    self.state["results"][task.path] = earlier["results"][task.path]
            else:
                # What the memo has for a file is bound to that file's status.
                self.state["memos"][task.path] = _only(memo, "files", "bytes")

    def _work(self, deadline):
        # type: (float) -> None
        """Run the unfinished tasks until they pause or end, and store their memos and results."""
        unfinished = [task for task in self._planned_tasks() if task.path not in self.state["results"]]
        policies = {task.path for task in unfinished if task.size is None}
        process_count = self._process_count(unfinished)
        throttle = workers.Throttle(self.params["bandwidth"], process_count)

        def run_task(path):
            # type: (str) -> tuple[str, dict[str, t.Any], t.Optional[dict[str, t.Any]]]
            """Return the path, the memo, and the result, which is None if the task has paused."""
            task = Task(path, self.state["memos"].get(path, {}), deadline, throttle)
            try:
                result = self.policy(task) if path in policies else self.shard(task)
            except Paused:
                return path, task.memo, None
            except EnvironmentError as error:
                raise _unreadable(error)
            return path, task.memo, result

        for path, memo, result in workers.results(run_task, _paths_until(deadline, unfinished), process_count):
            if result is None:
                self.state["memos"][path] = memo
            else:
                self.state["memos"][path] = _only(memo, "files", "bytes", "series")
                self.state["results"][path] = result

    def _process_count(self, tasks):
        # type: (list[PlannedTask]) -> int
        total_bytes = sum(task.size or 0 for task in tasks)
        if len(tasks) <= 1 or total_bytes <= PARALLEL_BYTES:
            return 1
        limit = self.params["workers"] or workers.MOST
        return min(len(tasks), limit, workers.idle_cores())

    def _progress(self):
        # type: () -> dict[str, int]
        memos = self.state["memos"]
        shard_tasks = [task for task in self._planned_tasks() if task.size is not None]
        shards_done = 0
        bytes_done = 0
        for task in shard_tasks:
            if task.path in self.state["results"]:
                shards_done += 1
                bytes_done += task.size
            else:
                bytes_read = memos.get(task.path, {}).get("bytes", 0)
                bytes_done += min(task.size, bytes_read)
        return {
            "shards_total": len(shard_tasks),
            "shards_done": shards_done,
            "bytes_total": sum(task.size for task in shard_tasks),
            "bytes_done": bytes_done,
            "bytes_before": self.state["bytes_before"],
            "series_done": sum(memo.get("series", 0) for memo in memos.values()),
        }

    def remarks(self, name, path):
        # type: (str, str) -> list[Remark]
        """Return the damage or the differences of one task, each with all of the task's subjects."""
        result = self.state["results"][path]
        subjects = result.get("subjects") or result[name]  # the checkpoint of an earlier release has none
        return [Remark(sentence, subjects) for sentence in result[name]]

    def gaps(self):
        # type: () -> list[Remark]
        """Return what the tasks could not query."""
        gaps = []  # type: list[Remark]
        for path, sentences in sorted(self.results("skipped").items()):
            gaps += [Remark(sentence, ["unqueried|" + path]) for sentence in sentences]
        return gaps

    def results(self, name):
        # type: (str) -> dict[str, t.Any]
        """Return one item of the tasks' results by path, where it is not empty."""
        return {path: result[name] for path, result in self.state["results"].items() if result.get(name)}

    def sentences(self, name):
        # type: (str) -> list[str]
        """Return the sentences that one item of the tasks' results lists, in the order of their paths."""
        sentences = []  # type: list[str]
        for _path, task_sentences in sorted(self.results(name).items()):
            sentences += task_sentences
        return sentences

    def unqueried_buckets(self):
        # type: () -> list[str]
        """Return the names of the buckets with shards that no query reaches."""
        bucket_ids = sorted({path.split(os.sep)[0] for path in self.results("unqueried")})
        if not bucket_ids:
            return []
        buckets = store.Store(self.dirs["bolt"], only=[store.BUCKETS]).records(store.BUCKETS)
        return [store.name_of("bucket", bucket_id, buckets.get(bucket_id, {})) for bucket_id in bucket_ids]

    def has_series_ids(self, path):
        # type: (str) -> bool
        """Return whether a shard has a tsi1 index that refers to a series file, as from version 1.5 on."""
        if not is_tsi1(os.path.join(self.dirs["data"], path)):
            return False
        database = path.split(os.sep)[0]
        return os.path.isdir(os.path.join(self.dirs["data"], database, SERIES))

    def live_directory(self, path):
        # type: (str) -> str
        """Return the server's data directory of a shard or a retention policy."""
        return os.path.join(self.dirs["data"], os_path(path))

    def listed_shards(self):
        # type: () -> dict[str, t.Optional[str]]
        """Return the expiry time of each shard that the server lists outside _internal, by its path."""
        expiry_by_path = {}
        for shard in native(self.api.shards()):
            if shard["database"] != INTERNAL:
                path = os.path.join(shard["database"], shard["policy"], str(shard["id"]))
                expiry_by_path[path] = shard["expiry"]
        return expiry_by_path

    def uses_meta_db(self):
        # type: () -> bool
        """Return whether the server's metadata is in files that catalog.py reads. That includes 2.x."""
        return not self.params["cluster"] and META_DB.applies_to(self.api.version)

    def metadata_disagreements(self):
        # type: () -> list[catalog.Disagreement]
        """Return the lasting differences between the metadata in the server's files and what the server lists."""
        if not self.uses_meta_db():
            return []
        try:
            return rounds.persistent(lambda: rounds.despite_errors(lambda: catalog.disagreements(self.api, self.dirs)))
        except FleetError as error:  # meta.db is damaged, or clients keep dropping what a query names
            if rounds.has_no_access(error):
                raise
            return [catalog.Disagreement(unlisted_name="", sentence=problem_of(error), subject="metadata")]

    def shards_of(self, policy):
        # type: (str) -> list[str]
        """Return the planned shards of a retention policy."""
        return [path for path in self.planned_shards() if os.path.dirname(path) == policy]

    def wrong_tags(self, task):
        # type: (Task) -> dict[str, t.Any]
        """Query the tags of a retention policy, and return these items:

        tags: an example for each tag key that selects a foreign series in every round.
        skipped: a sentence if the queries keep failing or selecting nothing, and the policy's directory still exists.
        """
        shards = self.shards_of(task.path)
        examples = {}  # type: dict[str, str]

        def wrong_tag_keys():
            # type: () -> list[str]
            example_by_key = rounds.despite_errors(
                lambda: tag_index.wrong_selections(self.api, task, self.dirs, shards)
            )
            examples.update(example_by_key)
            return list(example_by_key)

        try:
            wrong = {tag_key: examples[tag_key] for tag_key in rounds.persistent(wrong_tag_keys)}
            return {"tags": wrong, "skipped": []}
        except QueryFailed as failure:
            cause = failure.error
        except tag_control.NothingSelected as failure:
            cause = problem_of(failure)
        skipped = []
        if os.path.isdir(self.live_directory(task.path)):
            skipped.append("the tag index of {0} ({1})".format(task.path, cause))
        return {"tags": {}, "skipped": skipped}


def _paths_until(deadline, tasks):
    # type: (float, list[PlannedTask]) -> t.Iterator[str]
    """Yield the paths of tasks while there is time. The first always comes, so that every call makes progress."""
    for position, task in enumerate(tasks):
        if position == 0 or time.time() < deadline:
            yield task.path


def _only(memo, *names):
    # type: (dict[str, t.Any], *str) -> dict[str, t.Any]
    return {name: memo[name] for name in names if name in memo}


def _unreadable(error):
    # type: (EnvironmentError) -> FleetError
    return FleetError("The data cannot be read: {0}".format(error), remedy="run as root, and check the disk")
