# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Shared base of the check before a change and the verification after it: a resumable pass over all shards."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import base64
import collections
import json
import os
import struct
import time
import zlib

from ansible.module_utils.common.text.converters import to_bytes, to_native, to_text

from ansible_collections.dbfleet.upgrade.plugins.module_utils._errors import FleetError, problem_of
from ansible_collections.dbfleet.upgrade.plugins.module_utils._host.command import run_command
from ansible_collections.dbfleet.upgrade.plugins.module_utils._host.paths import os_path, path_text
from ansible_collections.dbfleet.upgrade.plugins.module_utils._host.store import native
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.metadata import INTERNAL, read_shards
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.storage.shards import DIRECTORY_OPTIONS
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb_data import (
    api,
    catalog,
    serving,
    snapshot,
    tag_index,
)
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb_data.probes import Probes
from ansible_collections.dbfleet.upgrade.plugins.module_utils._tsm import keys, tsm_file, wal
from ansible_collections.dbfleet.upgrade.plugins.module_utils._tsm.shard import Shard, names, unless_removed

try:
    from typing import Any, Callable, Dict, Iterable, List, Optional  # noqa: F401 (read by type comments)
except ImportError:  # Python 2.7 on the node has no typing
    pass

ARGUMENTS = {
    "backup_dir": {"type": "path", "required": True},
    "level": {"type": "str", "choices": ["metadata", "series", "points"], "default": "points"},
    "cluster": {"type": "bool", "default": False},
    "interval": {"type": "float", "default": 20},
    "reconnect_timeout": {"type": "int", "default": 300},
    "resume": {"type": "str", "no_log": True},  # too large for the system log
}  # type: Dict[str, Dict[str, Any]]
ARGUMENTS.update(DIRECTORY_OPTIONS, **api.ARGUMENTS)

ROUNDS = 3
PAUSE = 0.5
"""Seconds between rounds: enough for the server to finish a write or a compaction's renames, and for the recorder to catch up."""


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
    """Subclasses implement begin, shard, policy and end. state holds everything that a later call needs to resume."""

    def __init__(self, params):
        # type: (Dict[str, Any]) -> None
        self.params = params
        self.dirs = snapshot.directories(params)
        self.backup_dir = os_path(params["backup_dir"])
        self.whole = params["level"] == "points"
        self.api = api.Api(params)
        self.state = _unpack(params["resume"]) if params["resume"] else {}  # type: Dict[str, Any]
        self.pause = PAUSE

    def begin(self):
        # type: () -> List[str]
        """Set up the state, and return the paths of the shards to process."""
        raise NotImplementedError

    def shard(self, path):
        # type: (str) -> None
        raise NotImplementedError

    def policy(self, path):
        # type: (str) -> None
        """Process a retention policy, DATABASE/POLICY, that has tsi1 shards."""
        raise NotImplementedError

    def end(self):
        # type: () -> Dict[str, Any]
        raise NotImplementedError

    def run(self):
        # type: () -> Dict[str, Any]
        """Work for about params["interval"] seconds, or to the end if that is 0."""
        deadline = time.time() + (self.params["interval"] or float("inf"))
        try:
            if not self.state:
                self._plan()
            while self.state["todo"]:
                self._step(*self.state["todo"].pop())
                if self.state["todo"] and time.time() > deadline:
                    return {"changed": False, "progress": self.state["progress"], "resume": _pack(self.state)}
            return dict(self.end(), changed=False, progress=self.state["progress"])
        except EnvironmentError as error:
            raise FleetError("The data cannot be read: {0}".format(error), remedy="run as root, and check the disk")

    def _plan(self):
        # type: () -> None
        """The newest shards come first, while clients have changed them least."""
        self.state.update(skipped=[], unqueryable=0)
        shards = sorted(self.begin(), key=lambda path: int(os.path.basename(path)))
        indexed = {os.path.dirname(path) for path in shards if self.has_series_ids(os_path(path))}
        sizes = [self._size(os_path(path)) for path in shards]
        self.state["todo"] = [[path, None] for path in sorted(indexed)] + [list(pair) for pair in zip(shards, sizes)]
        self.state["progress"] = {"shards_total": len(shards), "shards_done": 0, "bytes_total": sum(sizes), "bytes_done": 0}

    def has_series_ids(self, path):
        # type: (str) -> bool
        """Return whether a shard has a tsi1 index that refers to a series file, as from version 1.5 on."""
        wanted = (os.path.join(path, "index"), os.path.join(path.split(os.sep)[0], "_series"))
        return all(os.path.isdir(os.path.join(self.dirs["data"], one)) for one in wanted)

    def _size(self, path):
        # type: (str) -> int
        total = 0
        for part, suffix in (("data", tsm_file.SUFFIX), ("wal", wal.SUFFIX)):
            for name in names(os.path.join(self.dirs[part], path), suffix):
                with unless_removed():
                    total += os.path.getsize(os.path.join(self.dirs[part], path, name))
        return total

    def _step(self, path, size):
        # type: (str, Optional[int]) -> None
        if size is None:
            self.policy(path)
            return
        self.shard(path)
        self.state["progress"]["shards_done"] += 1
        self.state["progress"]["bytes_done"] += size

    def listed_shards(self):
        # type: () -> Dict[str, Optional[str]]
        """Return the expiry time of each shard that the server lists, by its path."""
        shards = [one for one in native(read_shards(self.api)) if one["database"] != INTERNAL]
        return {os.path.join(one["database"], one["policy"], str(one["id"])): one["expiry"] for one in shards}

    def uses_meta_db(self):
        # type: () -> bool
        return not self.params["cluster"] and self.api.version >= [0, 12]

    def metadata_disagreements(self):
        # type: () -> List[str]
        def look():
            # type: () -> List[str]
            try:
                return catalog.disagreements(self.api, self.dirs["meta"])
            except FleetError as error:  # meta.db is damaged, or a client has just dropped what a query names
                if error.facts.get("reason") in ("credentials", "unreachable"):
                    raise
                return [problem_of(error)]

        return persistent(look) if self.uses_meta_db() else []

    def queries(self, path):
        # type: (str) -> serving.ShardQueries
        return serving.ShardQueries(self.api, *to_text(path).split(os.sep)[:2])

    def unserved(self, path, live):
        # type: (str, Shard) -> Dict[str, List[serving.Failure]]
        """Return, by measurement, the stored values that the server does not return although no client is changing them."""
        views = [live]

        def look():
            # type: () -> List[Any]
            if views:
                return self._failures(path, views.pop(), True)
            with Shard(self.dirs, os_path(path)) as fresh:
                return self._failures(path, fresh, False)

        found = collections.defaultdict(list)
        for failure, _writes in persistent(look, self.pause):
            found[to_native(failure.measurement)].append(failure)
        return found

    def _failures(self, path, view, is_first):
        # type: (str, Shard, bool) -> List[Any]
        """Pair each failure with how often the WAL mentions its timestamp, so that a point that clients keep rewriting does not persist."""
        queries = self.queries(path).run(Probes(view))
        if is_first:
            self.state["unqueryable"] += queries.unqueryable
            self.state["skipped"] += ["whether the server returns shard {0} ({1})".format(path, error) for error in queries.limited]
        if not queries.failures:
            return []
        failures = {one.series + keys.SEPARATOR + to_bytes(one.field): one for one in queries.failures}
        return [
            (failures[key], sum(part[1].count(struct.pack(">q", failures[key].time)) for part in parts if part[0] is None))
            for key, parts in view.columns()
            if key in failures
        ]

    def wrong_tags(self, path):
        # type: (str) -> Dict[str, str]
        """Return an example for each tag key of a retention policy that selects a foreign series."""
        examples = {}  # type: Dict[str, str]

        def tag_keys():
            # type: () -> List[str]
            try:
                found = tag_index.wrong_selections(self.api, *to_text(path).split(os.sep))
            except api.QueryFailed as failure:
                found = {"": failure.error}
            examples.update(found)
            return list(found)

        wrong = {name: examples[name] for name in persistent(tag_keys)}
        error = wrong.pop("", None)
        if error and os.path.isdir(os.path.join(self.dirs["data"], os_path(path))):
            self.state["skipped"].append("the tag index of {0} ({1})".format(path_text(path), error))
        return wrong
