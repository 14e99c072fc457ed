# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Finds the paths that must survive a cleanup because something uses them.

A path is used if it is a mount point, a live directory of the service or the target of a symbolic link below one, or if
a process runs it, has it open or mapped, works in it, or names it on its command line. A used path protects itself and
the directories above it, not the entries below it.

This is the state of one moment. Of a process that cannot be inspected, only the command line counts.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import os

from .._host import procfs
from .._host.paths import path_text
from .leftovers import walk


def used_paths(directories, proc="/proc"):
    # type: (list[str], str) -> dict[str, str]
    """Return how each path is used, as the end of a sentence. directories are the live directories of the service."""
    # Of several uses of a path, the last one is reported.
    used = {}  # type: dict[str, str]
    for pid in procfs.pids(proc):
        use = "is in use by process {0}".format(pid)
        for path in _paths_of_process(pid, proc):
            used[path] = use
    for mount_point in procfs.mounts(os.path.join(proc, "self", "mountinfo")):
        used[mount_point] = "is a mount point"
    for directory in directories:
        real_directory = os.path.realpath(directory)
        link_targets = [os.path.realpath(path) for path in walk(real_directory) if os.path.islink(path)]
        for path in [real_directory] + link_targets:
            used[path] = "is live data of the service"
    return used


def reason(root, used):
    # type: (str, dict[str, str]) -> str
    """Return why root must stay, which is the use of the first path at or below it, or ""."""
    used_below = [path for path in used if (path + os.sep).startswith(root + os.sep)]
    if not used_below:
        return ""
    first = min(used_below)
    return "{0} {1}".format(path_text(first), used[first])


def _paths_of_process(pid, proc):
    # type: (int, str) -> list[str]
    """Return the paths that a process runs, works in, has open or mapped, or names on its command line."""
    # Any argument may be a path, also in the form --flag=PATH.
    paths = [argument.rpartition("=")[2] for argument in procfs.command_line(pid, proc)]
    for link in ("exe", "cwd"):
        paths.append(procfs.try_inspect(pid, link, os.readlink, proc) or "")
    try:
        return paths + procfs.open_files(pid, proc)
    except EnvironmentError:  # it has exited, or access is denied
        return paths
