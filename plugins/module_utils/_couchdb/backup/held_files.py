# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Keeps many files open, so that their content outlasts a deletion or a replacement.

Unlike hard links, descriptors need no write to the server's directories, and a killed process leaves none behind.
Those beyond the limit of one process are left with child processes, which end with their parent.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import collections
import errno
import fcntl
import io
import os
import resource
import stat

from ... import _annotations as t  # noqa: F401
from ..._errors import FleetError
from ..._host import job, links, procfs
from ..._host.paths import status, unreadable

SPARE_DESCRIPTORS = 100

HeldFile = collections.namedtuple("HeldFile", ["batch", "descriptor", "inode", "size"])
"""batch: the number of the child process that has the descriptor, or that would get it."""


class HeldFiles(object):
    """files: by path. on_file: a sign of progress. Call close() at the end."""

    def __init__(self, batch_size=None, on_file=lambda: None):
        # type: (t.Optional[int], t.Callable[[], None]) -> None
        self.on_file = on_file
        self.files = {}  # type: dict[str, HeldFile]
        self._former_limits = resource.getrlimit(resource.RLIMIT_NOFILE)
        _soft, hard = self._former_limits
        resource.setrlimit(resource.RLIMIT_NOFILE, (hard, hard))
        self._batch_size = batch_size or hard - SPARE_DESCRIPTORS
        self._most_files = _free_file_handles() / 2  # the server needs its share
        self._descriptors = set()  # type: set[int]
        self._children = []  # type: list[int]
        self._reader = None  # type: t.Any
        self._is_closed = False
        self._pipe_out, self._pipe_in = os.pipe()

    def hold(self, path, source):
        # type: (str, str) -> bool
        """Hold the present content of source under a path. Return False, and keep what was held, if it is missing."""
        self.on_file()
        info = status(source, follow=True)
        if not info or not stat.S_ISREG(info.st_mode):
            return False
        known = self.files.get(path)
        if known and known.inode == info.st_ino:
            self.files[path] = known._replace(size=info.st_size)
            return True
        self._make_room()
        try:
            with links.held(source) as pinned:
                descriptor = os.open(pinned, os.O_RDONLY | os.O_NONBLOCK)
        except OSError as error:
            if error.errno == errno.ENOENT:
                return False
            raise unreadable(source, error)
        self.release(path)
        self._descriptors.add(descriptor)
        info = os.fstat(descriptor)
        self.files[path] = HeldFile(len(self._children), descriptor, info.st_ino, info.st_size)
        return True

    def open(self, path):
        # type: (str) -> t.Any
        """Return a reader of a held file. Only one may be open at a time."""
        held = self.files[path]
        holders = self._children + [os.getpid()]
        source = "/proc/{0}/fd/{1}".format(holders[held.batch], held.descriptor)
        self._reader = io.open(source, "rb")  # noqa: SIM115 (the caller closes it)
        return self._reader

    def release(self, path):
        # type: (str) -> None
        """Forget a file, if it is held. A child process keeps it open until close()."""
        held = self.files.pop(path, None)
        if held and held.batch == len(self._children):
            self._descriptors.remove(held.descriptor)
            os.close(held.descriptor)

    def close(self):
        # type: () -> None
        """Let go of all files, even of one that another thread is reading."""
        if self._is_closed:
            return
        self._is_closed = True
        self.files = {}
        self._close_descriptors()
        if self._reader:
            self._reader.close()
        os.close(self._pipe_in)
        os.close(self._pipe_out)
        for child in self._children:
            os.waitpid(child, 0)
        resource.setrlimit(resource.RLIMIT_NOFILE, self._former_limits)

    def _make_room(self):
        # type: () -> None
        if len(self.files) >= self._most_files:
            problem = "The backup must keep over {0} files open, which would leave too few file handles for the server"
            raise FleetError(problem.format(len(self.files)), remedy="raise the sysctl fs.file-max")
        if len(self._descriptors) >= self._batch_size:
            self._children.append(job.fork(self._await_parent))
            self._close_descriptors()

    def _await_parent(self):
        # type: () -> None
        """Become a program that waits for the end of the pipe. A fork of Python would take far more memory."""
        for descriptor in self._descriptors:
            fcntl.fcntl(descriptor, fcntl.F_SETFD, 0)
        os.close(self._pipe_in)
        os.dup2(self._pipe_out, job.STDIN)
        os.execvp("cat", ["cat"])

    def _close_descriptors(self):
        # type: () -> None
        while self._descriptors:
            os.close(self._descriptors.pop())


def _free_file_handles():
    # type: () -> float
    """Return how many more files the kernel lets all processes open."""
    numbers = procfs.read_text("/proc/sys/fs/file-nr").split()
    if not numbers:
        return float("inf")
    allocated, _unused, most = numbers
    return int(most) - int(allocated)
