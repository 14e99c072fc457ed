# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The locks of dpkg and rpm: who holds them, and holding them through a change.

They are POSIX record locks, which end with their process and which no child inherits. Each is taken exclusively and then kept as a shared
lock. That excludes every package manager, and lets a second process of ours take over without a gap.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import contextlib
import errno
import fcntl
import os
import struct
import time

from .._errors import FleetError
from .._host import procfs
from .._host.command import run_command
from .._host.files import close_on_exec
from .._host.job import wait_until

try:
    from typing import Any, Callable, Dict, Iterator, Sequence  # noqa: F401 (read by type comments)
except ImportError:  # Python 2.7 on the node has no typing
    pass

LIMIT = 300.0
PAUSE = 0.5
FLOCK = struct.Struct("hhqqi4x")
"""struct flock: type, whence, start, length, pid."""

RPM_FRONTENDS = ("/var/run/yum.pid", "/var/lib/dnf/rpmdb_lock.pid", "/var/run/zypp.pid")
CLOCK_SLACK = 2.0


class PackageLock(object):
    """frontend stays locked throughout, database except for our own commands. pid_files are only waited for. Missing files are ignored."""

    def __init__(self, frontend="", database="", pid_files=()):
        # type: (str, str, Sequence[str]) -> None
        self._frontend, self._database, self._pid_files = frontend, database, pid_files
        self._held = {}  # type: Dict[str, int]

    def holder(self):
        # type: () -> str
        """Describe another process that holds a lock, or return ""."""
        found = [
            _lock_holder(path) for path in (self._frontend, self._database) if path not in self._held
        ]  # closing would unlock it
        return next((one for one in found + [_pid_file_holder(path) for path in self._pid_files] if one), "")

    def acquire(self, sleep=time.sleep):
        # type: (Callable[[float], Any]) -> str
        """Take the locks, and return the holder that had to be waited for, or "". Raises FleetError after LIMIT."""
        if self._try():
            return ""
        holder = self.holder() or "another process"
        self._wait(self._try, sleep)
        return holder

    def wait(self):
        # type: () -> None
        """Wait like acquire(), but take nothing."""
        self._wait(lambda: not self.holder(), time.sleep)

    def _wait(self, condition, sleep):
        # type: (Callable[[], bool], Callable[[float], Any]) -> None
        if not wait_until(condition, LIMIT, sleep, PAUSE):
            raise FleetError(
                "The package manager is still locked by {0} after {1:.0f} seconds".format(
                    self.holder() or "another process", LIMIT
                ),
                remedy="run again when that process has ended",
                reason="package-locked",
            )

    def _try(self):
        # type: () -> bool
        if not any(map(_pid_file_holder, self._pid_files)) and self._lock(fcntl.LOCK_EX):
            return self.share()
        self.release()  # the holder of one lock may need the other
        return False

    def share(self):
        # type: () -> bool
        """Hold the locks together with the process of ours that has acquired them."""
        return self._lock(fcntl.LOCK_SH)

    def _lock(self, mode):
        # type: (int) -> bool
        for path in filter(os.path.exists, (self._frontend, self._database)):
            if path not in self._held:
                self._held[path] = os.open(path, os.O_RDWR)
                close_on_exec(self._held[path])
            try:
                fcntl.lockf(self._held[path], mode | fcntl.LOCK_NB)
            except EnvironmentError as error:
                os.close(self._held.pop(path))
                if error.errno not in (errno.EAGAIN, errno.EACCES):
                    raise
                return False
        return True

    def release(self):
        # type: () -> None
        while self._held:
            os.close(self._held.popitem()[1])

    def has_frontend(self):
        # type: () -> bool
        return self._frontend in self._held

    @contextlib.contextmanager
    def lent(self):
        # type: () -> Iterator[None]
        """Leave the database to a command of ours."""
        was_held = bool(self._held)
        if self._database in self._held:
            os.close(self._held.pop(self._database))
        try:
            yield
        finally:
            if was_held:
                self.share()

    def hand_over(self, spawn, prepare, work):
        # type: (Callable[[Callable[[], None]], None], Callable[[], None], Callable[[], None]) -> None
        """Spawn a process that takes over the locks, prepares and works. Return when it has prepared."""
        reader, writer = os.pipe()
        close_on_exec(reader)
        close_on_exec(writer)

        def child():
            # type: () -> None
            if self._held:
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
    """dpkg before 1.19.1 has no frontend lock."""
    return PackageLock(os.path.join(directory, "lock-frontend"), os.path.join(directory, "lock"))


def of_rpm(run):
    # type: (Callable[..., Any]) -> PackageLock
    return PackageLock("", run(["rpm", "--eval", "%{?_rpmlock_path}"]).out.strip(), RPM_FRONTENDS)


def of_host(run=run_command):
    # type: (Callable[..., Any]) -> PackageLock
    """Return the lock of the package manager that installed the system."""
    return of_dpkg() if run(["dpkg-query", "-W", "dpkg"]).rc == 0 else of_rpm(run)


def _lock_holder(path):
    # type: (str) -> str
    try:
        with open(path, "rb") as stream:
            found = FLOCK.unpack(fcntl.fcntl(stream, fcntl.F_GETLK, FLOCK.pack(fcntl.F_WRLCK, 0, 0, 0, 0)))
    except EnvironmentError:
        return ""
    return "" if found[0] == fcntl.F_UNLCK else _describe(found[4], path)


def _pid_file_holder(path):
    # type: (str) -> str
    """A process that is younger than the file has only reused the pid."""
    text = procfs.read_text(path).strip()
    process = procfs.process(int(text)) if text.isdigit() else None
    try:
        is_held = process and procfs.alive(process) and process.started <= os.path.getmtime(path) + CLOCK_SLACK
    except OSError:
        return ""
    return _describe(int(text), path) if is_held else ""


def _describe(pid, path):
    # type: (int, str) -> str
    """Arguments are left out, because they can hold a proxy's password."""
    name = procfs.read_text("/proc/{0}/comm".format(pid)).strip()
    return "{0} (process {1}, {2})".format(name, pid, path) if name else "another process ({0})".format(path)
