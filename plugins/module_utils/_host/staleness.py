# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Finds what a running server has loaded, and what has changed on disk since. Read-only."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import os
import re
import time

from .. import _annotations as t  # noqa: F401
from . import procfs

CLOCK_SLACK = 0.02
"""Seconds. A process's start is known to one clock tick."""

TEMPORARY = ("/memfd:", "/dev/", "/tmp/", "/var/tmp/", "/run/")
"""A runtime that compiles code maps such files, and deletes them at once."""

_DELETED_CODE = re.compile(r"(?m)^\S+ ..xp \S+ \S+ \d+ +(/.*) \(deleted\)$")
"""A line of /proc/PID/maps: a private, executable mapping of a file that is no longer at its path."""


def replaced_files(pids):
    # type: (t.Sequence[int]) -> list[str]
    """Return the programs and libraries that some processes run, and that were replaced or removed."""
    paths = set()
    for pid in pids:
        maps = procfs.try_inspect(pid, "maps", procfs.read) or ""
        for path in _DELETED_CODE.findall(maps):
            if not path.startswith(TEMPORARY):
                paths.add(re.sub(r"(;[0-9a-f]{8}|\.dpkg-new)$", "", path))  # the temporary names of rpm and dpkg
    return sorted(paths)


def changed_files(paths, pid):
    # type: (t.Sequence[str], int) -> list[str]
    """Return the files that were written or replaced after a process started."""
    process = procfs.process(pid)
    if not process:
        return []
    changed = []
    for path in sorted(set(paths)):
        if not os.path.isfile(path):
            continue
        # A copy keeps its modification time, and a renewed certificate may only get a new link.
        changed_at = max(os.stat(path).st_ctime, os.lstat(path).st_ctime)
        if process.started + CLOCK_SLACK < changed_at <= time.time():
            changed.append(path)
    return changed
