# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Finds what the collection still has on a node outside the state directory.

docs/security.md says how to remove each item.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import glob
import os

from .. import _annotations as t  # noqa: F401
from .._backup.location import JOB, RESTORE_JOB
from .._host import execution, own_files
from .._host.job import Lock
from .._host.paths import matches, path_text
from .._host.store import read_json
from .._packages.deb.conffiles import REBUILT
from .._packages.rpm.rpm_file import BUILD_HOST
from . import former_formats, leftovers

DROP_INS = ("/etc/systemd/system/*.service.d/dbfleet-*.conf", "/run/systemd/system/*.service.d/dbfleet-*.conf")
FILES = (
    "/etc/default/*.dbfleet",
    "/etc/haproxy/haproxy.cfg.cast-*",
    "/tmp/dbfleet-rehearsal-*",
    execution.COPIES,
)
LOCKS = (
    ("swap", "swap.lock"),
    ("trial", "trial/lock"),
    ("the process of an unfinished full backup", JOB + ".lock"),
    ("the process of an unfinished restore", RESTORE_JOB + ".lock"),
    ("transfer", "transfer/lock"),
    ("backfill", "catch_up.lock"),
    ("snapshot", "*/*/snapshots/*/activity/lock"),
)
"""The name of each background process, and the pattern of its lock file in the state directory."""


def find(state_dir, run, root=""):
    # type: (str, t.Callable[[list[str]], t.Any], str) -> list[dict[str, str]]
    """Return kind (file, process or package) and name of each item. root prefixes the fixed paths in tests."""
    items = [{"kind": "file", "name": path_text(path)} for path in _files(state_dir, root)]
    items += [{"kind": "process", "name": name} for name in _running_processes(state_dir)]
    items += [{"kind": "package", "name": name + " (rebuilt on this node)"} for name in _rebuilt_packages(run)]
    return items


def _files(state_dir, root):
    # type: (str, str) -> list[str]
    """Return the file of CouchDB's former formats, our drop-ins, the matches of FILES, and our entries beside the data."""
    paths = former_formats.find(state_dir, root)
    for pattern in DROP_INS:
        paths += [path for path in sorted(glob.glob(root + pattern)) if own_files.is_own(path)]
    for pattern in FILES:
        paths += sorted(glob.glob(root + pattern))
    for directory in sorted(leftovers.recorded_directories(state_dir)):
        paths += matches(os.path.dirname(directory), os.path.basename(directory) + ".dbfleet-*")
    return paths


def _running_processes(state_dir):
    # type: (str) -> list[str]
    """Name the background processes that hold their locks."""
    names = []
    for name, pattern in LOCKS:
        for lock_file in matches(state_dir, pattern):
            if Lock(lock_file).is_free():
                continue
            if name == "snapshot":
                names.append("{0} (pid {1})".format(name, read_json(lock_file).get("pid")))
            else:
                names.append(name)
    return names


def _rebuilt_packages(run):
    # type: (t.Callable[[list[str]], t.Any]) -> list[str]
    """Return the names of the installed packages that the collection has rebuilt."""
    debs = run(["dpkg-query", "-W", "-f", "${Package} ${Status} ${" + REBUILT + "}\n"]).out
    rpms = run(["rpm", "-qa", "--nodigest", "--nosignature", "--qf", "%{NAME} %{BUILDHOST}\n"]).out
    marks = (" installed dbfleet.upgrade", " " + BUILD_HOST)
    return sorted(line.split()[0] for line in (debs + rpms).splitlines() if line.endswith(marks))
