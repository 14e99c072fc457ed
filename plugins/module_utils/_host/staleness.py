# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Finds what a running server has loaded, and what has changed on disk since. Read-only.

What cannot be read raises FleetError, and never counts as unchanged.

A file counts as changed if its change time is later than the server's start. Two cases would then never end: after the
clock was set back, that time is in the future; and a container's entry point, or the server itself, may write a file again
after each start. So a restart keeps a sighting of each file: its change time, its digest, and the processes that ran then.
Any other process has started later. It has read a file that still has that change time. If it is the one that the restart
has started, it has also read a file that still has that digest.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import errno
import os
import re

from .. import _annotations as t  # noqa: F401
from .._errors import FleetError
from . import files, procfs

CLOCK_SLACK = 0.02
"""Seconds. A process's start is known to one clock tick."""

TEMPORARY = ("/memfd:", "/dev/", "/tmp/", "/var/tmp/", "/run/")
"""A runtime that compiles code maps such files, and deletes them at once."""

_DELETED_CODE = re.compile(r"(?m)^\S+ ..xp \S+ \S+ \d+ +(/.*) \(deleted\)$")
"""A line of /proc/PID/maps: a private, executable mapping of a file that is no longer at its path."""
_ABSENT = (errno.ENOENT, errno.ENOTDIR)


def replaced_files(pids):
    # type: (t.Sequence[int]) -> list[str]
    """Return the programs and libraries that some processes run, and that were replaced or removed."""
    paths = set()
    for pid in pids:
        for path in _DELETED_CODE.findall(_maps(pid)):
            if not path.startswith(TEMPORARY):
                paths.add(re.sub(r"(;[0-9a-f]{8}|\.dpkg-new)$", "", path))  # the temporary names of rpm and dpkg
    return sorted(paths)


def _maps(pid):
    # type: (int) -> str
    problem = "The libraries of process {0} cannot be read: {1}"
    try:
        maps = procfs.inspect(pid, "maps", procfs.read)
    except EnvironmentError as error:
        raise FleetError(problem.format(pid, error))
    if not maps:
        raise FleetError(problem.format(pid, "it has exited"))
    return str(maps)


def file_digests(path):
    # type: (str) -> list[str]
    return [files.digest_of(path)]


class StartFiles(object):
    """The files that a server reads at its start.

    paths: where each is, by its name. pids: the server's processes, oldest first. sightings: those of the last restart.
    restarted_at: when that restart had started the server, or 0.
    digests_of: returns a file's digest for a sighting, and then any others that count as the same content.
    """

    def __init__(self, paths, pids, sightings, restarted_at, digests_of=file_digests):
        # type: (dict[str, str], t.Sequence[int], dict[str, t.Any], float, t.Callable[[str], list[str]]) -> None
        self._paths = paths
        self._processes = [_process(pid) for pid in pids]
        self._newest = self._processes[-1]  # a reload replaces some processes, and those have read the files again
        self._sightings = sightings
        self._restarted_at = restarted_at
        self._digests_of = digests_of
        self._change_times = _change_times(paths)

    def changed(self):
        # type: () -> list[str]
        """Return the names of those that the server may not have read as they are now."""
        start = self._newest.started + CLOCK_SLACK
        later = [name for name, changed_at in sorted(self._change_times.items()) if changed_at > start]
        return [name for name in later if not self._was_sighted(name)]

    def new_sightings(self):
        # type: () -> dict[str, t.Any]
        """Return by name what a restart has to keep for later runs."""
        running = [_identity(process) for process in self._processes]
        sightings = {}
        for name, changed_at in self._change_times.items():
            if self._was_sighted(name):  # this run may end before its stop
                running_then = self._sightings[name]["running"]
            else:
                running_then = running
            sightings[name] = {"changed_at": changed_at, "digest": self._digests(name)[0], "running": running_then}
        return sightings

    def _was_sighted(self, name):
        # type: (str) -> bool
        """Return whether a file was the same before the newest process started."""
        sighting = self._sightings.get(name)
        if not sighting or _identity(self._newest) in sighting["running"]:
            return False
        if sighting["changed_at"] == self._change_times[name]:
            return True
        return self._newest.started <= self._restarted_at and sighting["digest"] in self._digests(name)

    def _digests(self, name):
        # type: (str) -> list[str]
        try:
            return self._digests_of(self._paths[name])
        except EnvironmentError as error:
            raise FleetError("{0} cannot be read: {1}".format(name, error.strerror))


def _identity(process):
    # type: (procfs.Process) -> list[int]
    return [process.pid, process.ticks]


def _process(pid):
    # type: (int) -> procfs.Process
    process = procfs.process(pid)
    if not process:
        raise FleetError("The start time of process {0} cannot be read: it has exited".format(pid))
    return process


def _change_times(paths):
    # type: (dict[str, str]) -> dict[str, float]
    """Return by name when each regular file was last changed. An optional file may be absent."""
    times = {}
    for name, path in paths.items():
        try:
            # A copy keeps its modification time, and a renewed certificate may only get a new link.
            changed_at = max(os.stat(path).st_ctime, os.lstat(path).st_ctime)
        except OSError as error:
            if error.errno in _ABSENT:
                continue
            raise FleetError("The change time of {0} cannot be read: {1}".format(name, error.strerror))
        if os.path.isfile(path):
            times[name] = changed_at
    return times
