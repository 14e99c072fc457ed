# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Runs binaries on a hardened host: with noexec on the state directory, or a TMPDIR that only root can enter."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import contextlib
import os
import stat
import tempfile

from .. import _annotations as t  # noqa: F401
from .._errors import FleetError
from . import files, links
from .paths import free_space, list_dir

NOEXEC = 8  # ST_NOEXEC of statvfs(3)
TEMPORARY = "/tmp"
KEEP_OWNER = -1  # as uid or gid of chown(2)
COPIES = "/usr/lib/dbfleet"
"""On the file system that the package is installed to. It has one directory for each process that uses it."""


def is_noexec(path):
    # type: (str) -> bool
    """Return whether the file system for a path, which need not exist, forbids execution."""
    while not os.path.exists(path):
        path = os.path.dirname(path) or os.curdir
    return bool(os.statvfs(path).f_flag & NOEXEC)


def is_executable(path):
    # type: (str) -> bool
    """Return whether a path is a file with any execute bit. Unlike os.access, this ignores noexec."""
    return os.path.isfile(path) and bool(os.stat(path).st_mode & 0o111)


@contextlib.contextmanager
def runnable(path):
    # type: (str) -> t.Iterator[str]
    """Yield the path of a binary, or of a temporary copy if its file system is mounted noexec."""
    if not (os.path.isfile(path) and is_noexec(path)):
        yield path
        return
    copy = os.path.join(COPIES, str(os.getpid()), os.path.basename(path))
    try:
        _copy(path, copy)
        yield copy
    finally:
        _remove_own(copy)


def _copy(path, copy):
    # type: (str, str) -> None
    require_space(path)
    links.make_dirs(os.path.dirname(copy), 0o755)
    mode = stat.S_IMODE(os.stat(path).st_mode) & 0o755
    files.replace_file(path, copy, KEEP_OWNER, KEEP_OWNER, mode)


@contextlib.contextmanager
def self_extracting(argv):
    # type: (list[str]) -> t.Iterator[list[str]]
    """Yield a command that works although it runs what it unpacks in the temporary directory."""
    if not is_noexec(TEMPORARY):
        yield argv
        return
    directory = os.path.join(COPIES, str(os.getpid()), "tmp")
    links.make_dirs(directory, 0o755)
    yield ["env", "TMPDIR=" + directory] + argv
    # After an error the command may still be running. remove_abandoned() then cleans up.
    _remove_own(directory)


@contextlib.contextmanager
def program_directory(needed_bytes):
    # type: (int) -> t.Iterator[str]
    """Yield the path for a temporary directory from which any user can run programs."""
    problem = _problem_of_copies(needed_bytes)
    if problem:
        raise FleetError("no program can run from {0}: {1}".format(COPIES, problem))
    directory = os.path.join(COPIES, str(os.getpid()), "unpacked")
    links.make_dirs(os.path.dirname(directory), 0o755)
    try:
        yield directory
    finally:
        _remove_own(directory)


def _remove_own(path):
    # type: (str) -> None
    """Remove an entry of this process in COPIES, and the directories that this leaves empty."""
    files.remove_entry(path)
    directory = os.path.dirname(path)
    if not list_dir(directory):
        files.remove_entry(directory)
    remove_abandoned()


def require_space(path, copies=1):
    # type: (str, int) -> None
    """Raise FleetError unless COPIES can hold and run so many copies of a file."""
    problem = _problem_of_copies(copies * os.path.getsize(path))
    if problem:
        message = "{0} needs a file system that is not mounted noexec, and cannot run from {1}: {2}"
        raise FleetError(
            message.format(path, COPIES, problem),
            remedy="allow programs in fleet_state_dir and {0} for the run".format(TEMPORARY),
            reason="installer",
        )


def _problem_of_copies(needed_bytes):
    # type: (int) -> str
    """Return why binaries of this size cannot run from COPIES, or ""."""
    directory = COPIES if os.path.isdir(COPIES) else os.path.dirname(COPIES)
    if is_noexec(directory):
        return "it is mounted noexec too"
    if not os.access(directory, os.W_OK):
        return "it cannot be written"
    if free_space(directory)["free"] < needed_bytes:
        return "it is full"
    return ""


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
    for parent in (tempfile.gettempdir(), TEMPORARY, "/var/tmp"):
        if os.path.isdir(parent) and _is_public(os.path.realpath(parent)):
            return tempfile.mkdtemp(prefix=prefix, dir=parent)
    return tempfile.mkdtemp(prefix=prefix)


def _is_public(path):
    # type: (str) -> bool
    """Return whether every user may enter a directory and all its parents."""
    if not os.stat(path).st_mode & stat.S_IXOTH:
        return False
    return path == os.sep or _is_public(os.path.dirname(path))
