# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Work that outlives a module call: detaching it, its lock and log, and waiting for it.

A job holds its lock until its process ends in whatever way, so a free lock and an unfinished record mean that the job
was killed. Each kind of job has its own file names and record, which later versions of the collection must be able to
read.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import errno
import fcntl
import json
import os
import signal
import subprocess
import sys
import time
import traceback

from .. import _annotations as t  # noqa: F401
from .command import PATH
from .files import close_on_exec
from .store import native, read_json

PAUSE = 0.05
PROBE_SECONDS = 0.25
"""Longer than is_free() holds a lock."""
# finish() pauses for the time that it has waited divided by POLL_DIVISOR, within these bounds in seconds.
POLL_DIVISOR = 50
SHORTEST_POLL = 0.002
LONGEST_POLL = 0.1
STDIN, STDOUT, STDERR = 0, 1, 2


def monotonic():
    # type: () -> float
    """Return monotonic seconds, or the wall clock on Python 2.7."""
    return getattr(time, "monotonic", time.time)()


def wait_until(condition, seconds, sleep=time.sleep, pause=PAUSE):
    # type: (t.Callable[[], t.Any], float, t.Callable[[float], t.Any], float) -> t.Any
    """Poll until condition() is true or the time is up, and return its last value."""
    deadline = monotonic() + seconds
    slept = 0.0  # counted too, because the clock of Python 2.7 can be set back
    while True:
        value = condition()
        if value or slept >= seconds or monotonic() >= deadline:
            return value
        sleep(pause)
        slept += pause


def fork(action):
    # type: (t.Callable[[], None]) -> int
    """Run action in a child process, which exits afterwards, and return its pid."""
    child = os.fork()
    if not child:
        try:
            action()
        except Exception:
            traceback.print_exc()
        finally:
            os._exit(0)
    return child


def detach(action, log):
    # type: (t.Callable[[], None], str) -> None
    """Run action in a daemon process, which inherits the caller's locks but not its terminal. It writes to log."""

    def start_session():
        # type: () -> None
        os.setsid()
        is_grandchild = os.fork() == 0
        if is_grandchild:
            _become_daemon(log)
            action()

    os.waitpid(fork(start_session), 0)


def _become_daemon(log):
    # type: (str) -> None
    """Give up the caller's directory, umask and standard streams, and write a first line to log."""
    signal.signal(signal.SIGHUP, signal.SIG_IGN)
    os.chdir("/")
    os.umask(0o022)
    nothing = os.open(os.devnull, os.O_RDONLY)
    output = os.open(log, os.O_WRONLY | os.O_CREAT | os.O_APPEND, 0o600)
    os.dup2(nothing, STDIN)
    os.dup2(output, STDOUT)
    os.dup2(output, STDERR)
    os.write(output, "{0} process {1}\n".format(time.strftime("%Y-%m-%d %H:%M:%S"), os.getpid()).encode("ascii"))


def launch(argv, log, environ=None):
    # type: (list[str], str, t.Optional[dict[str, str]]) -> subprocess.Popen[bytes]
    """Start argv without waiting, with its output in the file log. environ adds to a clean environment."""
    env = {"PATH": PATH, "LC_ALL": "C", "HOME": "/root", "DEBIAN_FRONTEND": "noninteractive"}
    env.update(environ or {})
    # The output goes to a file, because a daemon would keep a pipe open and block its reader.
    with open(os.devnull, "rb") as nothing, open(log, "ab") as output:
        close_on_exec(nothing.fileno())
        close_on_exec(output.fileno())
        is_python3 = sys.version_info[0] >= 3
        # ansible-test prefers AnsibleModule.run_command, but this code also runs without a module.
        return subprocess.Popen(  # pylint: disable=ansible-bad-function
            argv,
            stdin=nothing,
            stdout=output,
            stderr=subprocess.STDOUT,
            cwd="/",
            env=env,
            close_fds=is_python3,  # Python 2.7 would try every possible descriptor; ours are all close-on-exec
            preexec_fn=None if is_python3 else _default_sigpipe,
        )


def _default_sigpipe():
    # type: () -> None
    """Stop ignoring SIGPIPE, as Python 3 does by itself in a child process."""
    signal.signal(signal.SIGPIPE, signal.SIG_DFL)


def finish(process, limit, clock=monotonic, sleep=time.sleep):
    # type: (t.Any, float, t.Any, t.Any) -> t.Optional[int]
    """Wait for a process and return its exit code, or None after limit seconds."""
    begun = clock()
    while process.poll() is None:
        waited = clock() - begun
        if waited >= limit:
            return None
        # The first pauses are short, because the wait may be downtime.
        sleep(min(LONGEST_POLL, max(SHORTEST_POLL, waited / POLL_DIVISOR)))
    return process.returncode


def try_flock(descriptor, mode=fcntl.LOCK_EX):
    # type: (int, int) -> bool
    """Lock an open file without waiting. Return False if another process holds a conflicting lock."""
    try:
        fcntl.flock(descriptor, mode | fcntl.LOCK_NB)
    except EnvironmentError as error:
        if error.errno not in (errno.EWOULDBLOCK, errno.EACCES):
            raise
        return False
    return True


class Lock(object):
    """A lock file that describes its holder."""

    def __init__(self, path):
        # type: (str) -> None
        self.path = path
        self._descriptor = None  # type: t.Optional[int]

    def take(self, holder, seconds=PROBE_SECONDS, sleep=time.sleep):
        # type: (dict[str, t.Any], float, t.Callable[[float], t.Any]) -> bool
        """Take the lock and record its holder, or return False after so many seconds."""
        return wait_until(lambda: self._try_to_take(holder), seconds, sleep)

    def _try_to_take(self, holder):
        # type: (dict[str, t.Any]) -> bool
        descriptor = os.open(self.path, os.O_RDWR | os.O_CREAT, 0o600)
        close_on_exec(descriptor)
        if not try_flock(descriptor):
            os.close(descriptor)
            return False
        os.ftruncate(descriptor, 0)
        os.write(descriptor, json.dumps(holder).encode("utf-8"))
        self._descriptor = descriptor
        return True

    def holder(self):
        # type: () -> dict[str, t.Any]
        """Return what the last holder recorded, also if it has ended, or {}."""
        return read_json(self.path)

    def is_free(self):
        # type: () -> bool
        """Return whether no process holds the lock, without waiting. The file need not exist."""
        try:
            with open(self.path, "rb") as source:
                return try_flock(source.fileno(), fcntl.LOCK_SH)
        except EnvironmentError as error:
            if error.errno != errno.ENOENT and os.path.exists(self.path):
                raise
            return True

    def release(self):
        # type: () -> None
        """Close this descriptor; a child process that inherited the lock still holds it."""
        if self._descriptor is not None:
            os.close(self._descriptor)
            self._descriptor = None


class Log(object):
    """The log file for the output of a job's commands."""

    def __init__(self, path):
        # type: (str) -> None
        self.path = path

    def position(self):
        # type: () -> int
        """Return the present end of the log, for text() and tail()."""
        return os.path.getsize(self.path) if os.path.exists(self.path) else 0

    def text(self, position):
        # type: (int) -> str
        """Return the output since a position."""
        with open(self.path, "rb") as source:
            source.seek(position)
            return native(source.read().decode("utf-8", "replace"))

    def tail(self, position, count=10):
        # type: (int, int) -> list[str]
        """Return the last non-empty lines of the output since a position."""
        if not os.path.exists(self.path):
            return []
        lines = [line for line in self.text(position).splitlines() if line.strip()]
        return lines[-count:]
