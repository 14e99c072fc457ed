# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Finds what a running server has loaded, and what has changed on disk since. Read-only.

What cannot be read raises FleetError, and never counts as unchanged.

After the clock was set back, a file's change time can be in the future, and does not show whether it precedes a start.
Such a file counts as changed. A sighting records which processes ran while the file already had that change time: any
other process has started later, and has read it.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import errno
import os
import re
import time

from .. import _annotations as t  # noqa: F401
from .._errors import FleetError
from . import procfs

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


def changed_files(paths, pid, sightings=None):
    # type: (t.Sequence[str], int, t.Optional[dict[str, t.Any]]) -> list[str]
    """Return the files that may have been written or replaced after a process started. sightings: see new_sightings()."""
    process = _process(pid)
    changed = []
    for path, changed_at in sorted(_change_times(paths).items()):
        is_later = changed_at > process.started + CLOCK_SLACK
        if is_later and not _has_read(process, changed_at, (sightings or {}).get(path)):
            changed.append(path)
    return changed


def new_sightings(paths, pids, earlier):
    # type: (t.Sequence[str], t.Sequence[int], dict[str, t.Any]) -> dict[str, t.Any]
    """Return by path the sightings to keep for the next run. pids: the server's processes, oldest first."""
    processes = [_process(pid) for pid in pids]
    sightings = {}
    for path, changed_at in _change_times(paths).items():
        if _has_read(processes[-1], changed_at, earlier.get(path)):
            sightings[path] = earlier[path]
        elif changed_at > time.time():
            sightings[path] = {"changed_at": changed_at, "running": [_identity(process) for process in processes]}
    return sightings


def _has_read(process, changed_at, sighting):
    # type: (procfs.Process, float, t.Optional[dict[str, t.Any]]) -> bool
    if not sighting or sighting["changed_at"] != changed_at:
        return False
    return _identity(process) not in sighting["running"]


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
    # type: (t.Sequence[str]) -> dict[str, float]
    """Return when each regular file was last changed. An optional file may be absent."""
    times = {}
    for path in set(paths):
        try:
            # A copy keeps its modification time, and a renewed certificate may only get a new link.
            changed_at = max(os.stat(path).st_ctime, os.lstat(path).st_ctime)
        except OSError as error:
            if error.errno in _ABSENT:
                continue
            raise FleetError("The change time of {0} cannot be read: {1}".format(path, error.strerror))
        if os.path.isfile(path):
            times[path] = changed_at
    return times
