# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Finds the paths that must survive a cleanup because something uses them."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import os

from .._host import procfs
from .._host.paths import path_text
from .leftovers import walk

try:
    from typing import Dict, List  # noqa: F401 (read by type comments)
except ImportError:  # Python 2.7 on the node has no typing
    pass


def used_paths(directories, proc="/proc"):
    # type: (List[str], str) -> Dict[str, str]
    """Return how each path is used: by a process, as a mount point, or as live data of the service."""
    used = {}  # type: Dict[str, str]
    for pid in procfs.pids(proc):
        used.update(dict.fromkeys(_of_process(pid, proc), "is in use by process {0}".format(pid)))
    used.update(dict.fromkeys(procfs.mounts(os.path.join(proc, "mounts")), "is a mount point"))
    for directory in map(os.path.realpath, directories):
        targets = [os.path.realpath(path) for path in walk(directory) if os.path.islink(path)]
        used.update(dict.fromkeys([directory] + targets, "is live data of the service"))
    return used


def reason(root, used):
    # type: (str, Dict[str, str]) -> str
    """Return why nothing at or below root may be removed, or ""."""
    below = [path for path in used if (path + os.sep).startswith(root + os.sep)]
    return "{0} {1}".format(path_text(min(below)), used[min(below)]) if below else ""


def _of_process(pid, proc):
    # type: (int, str) -> List[str]
    """Return the files that a process runs, has open or mapped, or names on its command line."""
    found = [argument.rpartition("=")[2] for argument in procfs.command_line(pid, proc)]
    found += [procfs.try_inspect(pid, link, os.readlink, proc) or "" for link in ("exe", "cwd")]
    try:
        return found + procfs.open_files(pid, proc)
    except EnvironmentError:  # it has exited, or access is denied
        return found
