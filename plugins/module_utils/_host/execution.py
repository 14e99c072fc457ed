# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Finds places to run programs on a hardened host: with noexec on the state directory, or a TMPDIR that only root can enter."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import contextlib
import os
import stat
import tempfile

from ansible_collections.dbfleet.upgrade.plugins.module_utils._errors import FleetError
from ansible_collections.dbfleet.upgrade.plugins.module_utils._host import files, links
from ansible_collections.dbfleet.upgrade.plugins.module_utils._host.paths import list_dir

try:
    from typing import Iterator  # noqa: F401 (read by type comments)
except ImportError:  # Python 2.7 on the node has no typing
    pass

NOEXEC = 8  # ST_NOEXEC of statvfs(3)
COPIES = "/usr/lib/dbfleet"
"""On the file system that the package is installed to. It has one directory for each process that uses it."""


def is_noexec(path):
    # type: (str) -> bool
    """Return whether the file system for a path, which need not exist, forbids running programs."""
    while not os.path.exists(path):
        path = os.path.dirname(path) or os.curdir
    return bool(os.statvfs(path).f_flag & NOEXEC)


def is_program(path):
    # type: (str) -> bool
    """Unlike os.access, this ignores noexec."""
    return os.path.isfile(path) and bool(os.stat(path).st_mode & 0o111)


@contextlib.contextmanager
def runnable(path):
    # type: (str) -> Iterator[str]
    """Yield the path of a program, or of a temporary copy if its file system is mounted noexec."""
    if not (os.path.isfile(path) and is_noexec(path)):
        yield path
        return
    copy = os.path.join(COPIES, str(os.getpid()), os.path.basename(path))
    try:
        _copy(path, copy)
        yield copy
    finally:
        files.remove_entry(os.path.dirname(copy))
        remove_abandoned()


def _copy(path, copy):
    # type: (str, str) -> None
    problem = "it is mounted noexec too" if is_noexec(COPIES) else ""
    try:
        links.make_dirs(os.path.dirname(copy), 0o755)
        files.replace_file(path, copy, -1, -1, stat.S_IMODE(os.stat(path).st_mode) & 0o755)
    except EnvironmentError as error:
        problem = str(error)
    if problem:
        raise FleetError(
            "{0} is on a file system that is mounted noexec, and cannot run from {1}: {2}".format(path, COPIES, problem),
            remedy="set fleet_state_dir to a directory from which programs may run",
        )


def remove_abandoned():
    # type: () -> None
    """Remove the copies of processes that were killed."""
    for name in list_dir(COPIES):
        if name.isdigit() and not os.path.exists("/proc/" + name):
            files.remove_entry(os.path.join(COPIES, name))
    if os.path.isdir(COPIES) and not list_dir(COPIES):
        os.rmdir(COPIES)


def shared_temporary_directory(prefix):
    # type: (str) -> str
    """Create a directory that can be handed to another user, who must be able to enter its parents."""
    usable = [path for path in (tempfile.gettempdir(), "/tmp", "/var/tmp") if os.path.isdir(path) and _is_public(os.path.realpath(path))]
    return tempfile.mkdtemp(prefix=prefix, dir=usable[0] if usable else None)


def _is_public(path):
    # type: (str) -> bool
    return bool(os.stat(path).st_mode & stat.S_IXOTH) and (path == os.sep or _is_public(os.path.dirname(path)))
