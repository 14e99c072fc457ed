# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Proves a backup: the running version must open, in a local clone, every shard that the backup's _dbs gives this node.

The clone has no indexes, and no document is read. The backup only counts as read if the node lacks the resources for a
trial, or if the trial server does not work on an empty directory either.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import collections
import os
import re
import signal

from ... import _annotations as t  # noqa: F401
from ..._backup import damage, location, manifest
from ..._backup.extract import extract
from ..._backup.job import is_full
from ..._backup.records import Manifest  # noqa: F401
from ..._errors import FleetError, name_list
from ..._host import job, procfs
from ..._host.files import remove_entry
from ..._host.memory import node_memory
from ..._host.paths import free_space, os_path, path_text
from ..._host.progress import Deadline
from ..._host.store import make_dir
from ..._text import all_of, byte_size
from . import losses, trial_server
from .live_copy import DISK_RESERVE, is_database
from .locations import Installation

DIRECTORY = location.TRIAL_CLONE
"""In the state directory."""
MEMORY_BYTES = 256 << 20
STALL_SECONDS = 300
"""For the start, and then for each shard."""
QUOTED_CHARACTERS = 300
REPORT = re.compile(trial_server.MARK + r" (\w+) (\S+)")
HEADROOM = 0.1
"""The share of the clone's size that must stay free for the live server, beyond DISK_RESERVE."""


class NoTrial(Exception):
    """Why no trial is possible. It says nothing about the backup."""


class _DoesNotStart(Exception):
    """The backup is why the trial server has not finished."""


def prove(backup, written, state_dir, meter):
    # type: (str, Manifest, str, t.Any) -> dict[str, t.Any]
    """Return the proof for a backup and its manifest. It has a finding in "damage" if the backup does not serve."""
    directory = os.path.join(state_dir, DIRECTORY)
    remove_entry(directory)
    try:
        shards = _Trial(backup, written, directory, meter).run()
    except NoTrial as obstacle:
        return {"method": "read", "detail": str(obstacle)}
    except _DoesNotStart as failure:
        return _failed(str(failure), "check the live server's log, and repeat the backup")
    finally:
        remove_entry(directory)
    return judge(shards, written)


def judge(shards, written):
    # type: (dict[str, list[str]], Manifest) -> dict[str, t.Any]
    """Return the proof. shards: their names, by outcome."""
    server = "CouchDB " + written["version"]
    if shards["unreadable"]:
        problem = "{0} cannot open these shards of the backup: {1}".format(server, name_list(shards["unreadable"]))
        return _failed(problem, "repeat the backup if the live server can open them. Otherwise " + damage.RESTORE)
    live_dir = written["data"]["database"]
    missing = [name for name in shards["missing"] if not losses.is_newer(name + ".couch", written["began"])]
    omitted = [name for name in missing if os.path.exists(os_path(os.path.join(live_dir, name + ".couch")))]
    if omitted:
        return _failed("The backup lacks these shards: {0}".format(name_list(omitted)), "repeat the backup")
    if missing:
        return _failed("These shards have no file in {0}: {1}".format(live_dir, name_list(missing)), damage.RESTORE)
    return {"method": "started", "detail": "{0} opened {1}".format(server, all_of(len(shards["opened"]), "shard"))}


def _failed(problem, remedy):
    # type: (str, str) -> dict[str, t.Any]
    return {"method": "read", "detail": "its trial failed", "damage": [damage.loss(problem, remedy)]}


class TrialRun(object):
    """Runs trial servers in a directory, and watches the node's resources. meter: shows the progress."""

    def __init__(self, directory, meter):
        # type: (str, t.Any) -> None
        self._home = os.path.join(directory, "server")
        self._log = os.path.join(directory, "log")
        self._meter = meter

    def _server(self):
        # type: () -> t.Any
        """Return the context manager that runs the server."""
        raise NotImplementedError

    def _require_resources(self, disk_bytes, memory_bytes):
        # type: (int, int) -> None
        free = free_space(self._home)["free"]
        if free < disk_bytes:
            problem = "a trial needs {0} in {1}, which has {2} free"
            raise NoTrial(problem.format(byte_size(disk_bytes), path_text(self._home), byte_size(free)))
        memory = node_memory()
        if memory.available < memory.reserve + memory_bytes:
            raise NoTrial("the node has only {0} of memory available".format(byte_size(memory.available)))

    def _serve(self):
        # type: () -> dict[str, list[str]]
        """Run the server until it exits or stalls, and return the subjects of its reports by outcome."""
        deadline = Deadline(STALL_SECONDS, job.monotonic)
        with self._server() as process:
            while job.finish(process, 1) is None and deadline.left():
                self._meter.add()  # raises if the run has gone
                self._require_resources(DISK_RESERVE // 2, 0)
                deadline.observe(procfs.read_text(self._log).count(trial_server.MARK))
            if process.poll() == -signal.SIGKILL:
                raise NoTrial("the trial server was killed, possibly by the kernel's OOM killer")
        reports = collections.defaultdict(list)  # type: dict[str, list[str]]
        for outcome, subject in REPORT.findall(procfs.read_text(self._log)):
            reports[outcome].append(subject)
        return reports

    def _last_output(self):
        # type: () -> str
        lines = job.Log(self._log).tail(0, count=1) or ["no output"]
        return procfs.mask_logins(lines[0])[:QUOTED_CHARACTERS]


class _Trial(TrialRun):
    def __init__(self, backup, written, directory, meter):
        # type: (str, Manifest, str, t.Any) -> None
        super(_Trial, self).__init__(directory, meter)
        self._backup = backup
        self._database_dir = written["data"]["database"]
        self._node = written["server"].get("node")  # type: t.Any
        if not self._node:
            raise NoTrial("the node's Erlang name is unknown")
        try:
            self._installation = Installation(written["server"]["etc_dir"], written["version"])
        except FleetError as error:
            raise NoTrial(error.problem)

    def run(self):
        # type: () -> dict[str, list[str]]
        """Return the names of the node's shards, by outcome."""
        if not trial_server.can_isolate():
            raise NoTrial("the node cannot create a network namespace")
        self._clone()
        self._meter.begin("starting a clone")
        shards = self._serve()
        if list(shards) == ["finished"] and os.path.isdir(os.path.join(self._home, trial_server.DATA, "shards")):
            raise NoTrial("the backup has shards, but its _dbs gives none to {0}".format(self._node))
        if shards["finished"]:
            return shards
        last_output = self._last_output()
        remove_entry(self._home)
        make_dir(self._home)
        if not self._serve()["finished"]:
            raise NoTrial("a trial server does not start here even without data: " + self._last_output())
        raise _DoesNotStart("CouchDB does not start on a clone of the backup: " + last_output)

    def _server(self):
        # type: () -> t.Any
        return trial_server.running(self._installation, self._node, self._home, self._log)

    def _clone(self):
        # type: () -> None
        size = 0
        needed = {self._database_dir}
        for entry in manifest.entries(self._backup):
            path = entry["path"][len(manifest.FILES) :]
            if path.startswith(self._database_dir + os.sep) and is_database(path):
                size += entry.get("size", 0)
                while os.path.dirname(path) not in needed:
                    path = os.path.dirname(path)
                    needed.add(path)

        def is_omitted(path):
            # type: (str) -> bool
            return path not in needed and not is_database(path)

        self._require_resources(int(size * (1 + HEADROOM)) + DISK_RESERVE, MEMORY_BYTES)
        make_dir(self._home)
        self._meter.begin("cloning for a trial", size)
        clone = os.path.join(self._home, trial_server.DATA)
        try:
            extract(self._backup, self._database_dir, clone, self._meter, is_omitted)
        except EnvironmentError as error:
            if is_full(error):
                raise NoTrial("the disk space for a clone ran out")
            raise
