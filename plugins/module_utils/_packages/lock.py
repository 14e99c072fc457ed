# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The locks of dpkg and rpm: who holds them, and holding them through a change.

They are POSIX record locks, which end with their process and which no child inherits. Each is taken exclusively and
then kept as a shared lock. That excludes every package manager, and lets a second process of ours take over without a
gap. Either all locks are acquired or none.

yum, dnf and zypper also announce themselves by PID files. Those are waited for, but not taken. A lock file that does
not exist is ignored. While the database is lent to a command of ours, only the frontend lock, if any, keeps others out.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import contextlib
import errno
import fcntl
import os
import struct
import time

from .. import _annotations as t  # noqa: F401
from .._errors import FleetError
from .._host import procfs
from .._host.command import run_command
from .._host.files import close_on_exec
from .._host.job import wait_until

LIMIT = 300.0
"""Seconds to wait for another package manager."""
PAUSE = 0.5
FLOCK = struct.Struct("hhqqi4x")
"""struct flock: type, whence, start, length, pid."""

RPM_FRONTENDS = ("/var/run/yum.pid", "/var/lib/dnf/rpmdb_lock.pid", "/var/run/zypp.pid")
CLOCK_SLACK = 2.0
"""Seconds by which a process may seem younger than the PID file that it wrote."""


class PackageLock(object):
    """frontend stays locked throughout, and database except for our own commands. pid_files are only waited for."""

    def __init__(self, frontend="", database="", pid_files=()):
        # type: (str, str, t.Sequence[str]) -> None
        self._frontend = frontend
        self._database = database
        self._pid_files = pid_files
        self._descriptors = {}  # type: dict[str, int]  # of the locks that are held, by path

    def holder(self):
        # type: () -> str
        """Describe another process that holds a lock, or return ""."""
        for path in (self._frontend, self._database):
            if path in self._descriptors:  # closing the file after the query would unlock it
                continue
            holder = _lock_holder(path)
            if holder:
                return holder
        return self._pid_file_holder()

    def _pid_file_holder(self):
        # type: () -> str
        for path in self._pid_files:
            holder = _holder_of_pid_file(path)
            if holder:
                return holder
        return ""

    def acquire(self, sleep=time.sleep):
        # type: (t.Callable[[float], t.Any]) -> str
        """Take the locks, and return the holder that had to be waited for, or "". Raises FleetError after LIMIT."""
        if self._try_acquire():
            return ""
        holder = self.holder() or "another process"
        self._wait_until(self._try_acquire, sleep)
        return holder

    def wait(self, sleep=time.sleep):
        # type: (t.Callable[[float], t.Any]) -> None
        """Wait like acquire(), but take nothing."""
        self._wait_until(lambda: not self.holder(), sleep)

    def _wait_until(self, condition, sleep):
        # type: (t.Callable[[], bool], t.Callable[[float], t.Any]) -> None
        if wait_until(condition, LIMIT, sleep, PAUSE):
            return
        holder = self.holder() or "another process"
        raise FleetError(
            "The package manager is still locked by {0} after {1:.0f} seconds".format(holder, LIMIT),
            remedy="run again when that process has ended",
            reason="package-locked",
        )

    def _try_acquire(self):
        # type: () -> bool
        if not self._pid_file_holder() and self._try_lock(fcntl.LOCK_EX):
            return self.share()
        self.release()  # the holder of one lock may need the other
        return False

    def share(self):
        # type: () -> bool
        """Hold the locks together with the process of ours that has acquired them. Return whether that worked."""
        return self._try_lock(fcntl.LOCK_SH)

    def _try_lock(self, mode):
        # type: (int) -> bool
        """Lock the frontend and then the database, without waiting. Return False at the first one that is taken."""
        for path in (self._frontend, self._database):
            if not os.path.exists(path):
                continue
            if path not in self._descriptors:
                self._descriptors[path] = os.open(path, os.O_RDWR)
                close_on_exec(self._descriptors[path])
            try:
                fcntl.lockf(self._descriptors[path], mode | fcntl.LOCK_NB)
            except EnvironmentError as error:
                os.close(self._descriptors.pop(path))
                if error.errno not in (errno.EAGAIN, errno.EACCES):
                    raise
                return False
        return True

    def release(self):
        # type: () -> None
        while self._descriptors:
            _path, descriptor = self._descriptors.popitem()
            os.close(descriptor)

    def has_frontend(self):
        # type: () -> bool
        """Return whether this process holds the frontend lock."""
        return self._frontend in self._descriptors

    @contextlib.contextmanager
    def lent(self):
        # type: () -> t.Iterator[None]
        """Leave the database to a command of ours while the block runs."""
        was_held = bool(self._descriptors)
        if self._database in self._descriptors:
            os.close(self._descriptors.pop(self._database))
        try:
            yield
        finally:
            if was_held:
                self.share()

    def hand_over(self, spawn, prepare, work):
        # type: (t.Callable[[t.Callable[[], None]], None], t.Callable[[], None], t.Callable[[], None]) -> None
        """Spawn a process that takes over the locks, prepares and works. Return when it has prepared, or has exited."""
        reader, writer = os.pipe()
        close_on_exec(reader)
        close_on_exec(writer)

        def child():
            # type: () -> None
            if self._descriptors:
                self.share()
            prepare()
            os.write(writer, b".")
            work()

        try:
            spawn(child)
        finally:
            os.close(writer)
            os.read(reader, 1)
            os.close(reader)
            self.release()


def of_dpkg(directory="/var/lib/dpkg"):
    # type: (str) -> PackageLock
    """Return dpkg's lock. Before 1.19.1, dpkg has no frontend lock."""
    return PackageLock(frontend=os.path.join(directory, "lock-frontend"), database=os.path.join(directory, "lock"))


def of_rpm(run):
    # type: (t.Callable[..., t.Any]) -> PackageLock
    """Return the lock of rpm and its frontends."""
    database = run(["rpm", "--eval", "%{?_rpmlock_path}"]).out.strip()
    return PackageLock(database=database, pid_files=RPM_FRONTENDS)


def of_host(run=run_command):
    # type: (t.Callable[..., t.Any]) -> PackageLock
    """Return the lock of the package manager that installed the system."""
    if run(["dpkg-query", "-W", "dpkg"]).rc == 0:
        return of_dpkg()
    return of_rpm(run)


def _lock_holder(path):
    # type: (str) -> str
    """Describe the process that has locked a file, or return ""."""
    whole_file = FLOCK.pack(fcntl.F_WRLCK, 0, 0, 0, 0)
    try:
        with open(path, "rb") as stream:
            conflicting = fcntl.fcntl(stream, fcntl.F_GETLK, whole_file)
    except EnvironmentError:
        return ""
    lock_type, _whence, _start, _length, pid = FLOCK.unpack(conflicting)
    if lock_type == fcntl.F_UNLCK:
        return ""
    return _describe(pid, path)


def _holder_of_pid_file(path):
    # type: (str) -> str
    """Describe the running process that wrote a PID file, or return ""."""
    text = procfs.read_text(path).strip()
    if not text.isdigit():
        return ""
    pid = int(text)
    process = procfs.process(pid)
    if not process:
        return ""
    try:
        # A process that is younger than the file has only reused the pid.
        is_held = procfs.alive(process) and process.started <= os.path.getmtime(path) + CLOCK_SLACK
    except OSError:
        return ""
    return _describe(pid, path) if is_held else ""


def _describe(pid, path):
    # type: (int, str) -> str
    """Name a lock's holder for a message."""
    # Its arguments are left out, because they can hold a proxy's password.
    name = procfs.read_text("/proc/{0}/comm".format(pid)).strip()
    if not name:
        return "another process ({0})".format(path)
    return "{0} (process {1}, {2})".format(name, pid, path)
