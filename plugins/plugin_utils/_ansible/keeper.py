# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The keeper: one background process that renews the locks that a task has taken, on all of the task's hosts.

Each lock is a file in a directory below Ansible's local temporary directory. The worker that creates the directory
forks the keeper, which ends when the directory is empty or ansible-playbook has ended.

Renewals are spread evenly over INTERVAL, and none waits for another, so dead hosts delay nobody. Each runs in a
short-lived process, because a connection plugin cannot be interrupted otherwise. The keeper has no output, so it saves
the error of a renewal for the task that releases the lock.

The few locks that hurry() names are also renewed every PULSE seconds.
"""

from __future__ import annotations

import hashlib
import json
import os
import signal
import time
from collections.abc import Callable
from contextlib import suppress
from functools import partial
from pathlib import Path

from ansible.utils.display import Display

from ...module_utils._host.job import fork
from .action import Base
from .other_hosts import run_on
from .processes import temporary_directory

INTERVAL = 240
"""Seconds between the renewals of a lock, and before the first round. A lock outlasts two failures in a row."""
PULSE = 10
TIMEOUT = 45
"""Seconds after which a renewal is killed."""
POLL_SECONDS = 1
PREFIX = "dbfleet-locks-"


def keep(action: Base, host: str, command: str, is_run_alive: Callable[[], bool]) -> None:
    """Have a command repeated on a host of the action's task, until forget() or the end of the run."""
    directory = temporary_directory() / f"{PREFIX}{action._task._uuid}"
    is_first = _register(directory, host, command)
    if is_first:
        keeper = Keeper(directory, Renewals(partial(run_on, action)), is_run_alive)
        _detach(keeper.run)


def forget(host: str, command: str) -> str:
    """Stop repeating a command on a host. Return its last error, or "" if it has succeeded since."""
    error = ""
    for directory in temporary_directory().glob(f"{PREFIX}*"):
        entry = _entry(directory, host, command)
        with suppress(FileNotFoundError):
            entry.unlink()
            error = _error_file(entry).read_text(encoding="utf-8")
        # If the keeper removed it later, it could race with Ansible's cleanup, which then prints an error.
        with suppress(OSError):  # it has other locks
            directory.rmdir()
    return error


def has_locks() -> bool:
    """Return whether the run holds the lock of any host."""
    return any(temporary_directory().glob(f"{PREFIX}*/*"))


def hurry(host: str, command: str) -> None:
    """Have a command that is kept repeated every PULSE seconds, until relax() or forget()."""
    _hurried().mkdir(exist_ok=True)
    _entry(_hurried(), host, command).touch()


def relax(host: str, command: str) -> None:
    _entry(_hurried(), host, command).unlink(missing_ok=True)


def _hurried() -> Path:
    """Return the directory that has an empty namesake of each hurried entry."""
    return temporary_directory() / "dbfleet-hurried"


def _error_file(entry: Path) -> Path:
    return temporary_directory() / f"dbfleet-renewal-{entry.name}"


def _entry(directory: Path, host: str, command: str) -> Path:
    return directory / hashlib.sha256(f"{host}\n{command}".encode()).hexdigest()


def _register(directory: Path, host: str, command: str) -> bool:
    """Add an entry, and return whether this call has created the directory."""
    while True:
        try:
            directory.mkdir()
            is_first = True
        except FileExistsError:
            is_first = False
        with suppress(FileNotFoundError):  # its keeper has just ended
            _entry(directory, host, command).write_text(json.dumps([host, command]), encoding="utf-8")
            return is_first


class Renewals:
    """The renewals that are running. run(host, command) performs one."""

    def __init__(self, run: Callable[[str, str], None]) -> None:
        self._run = run
        self._started_by_pid: dict[int, float] = {}

    def start(self, entry: Path) -> None:
        def renew() -> None:
            os.setsid()
            host, command = json.loads(entry.read_bytes())
            try:
                self._run(host, command)
            except Exception as error:  # any plugin can be involved
                _error_file(entry).write_text(str(error), encoding="utf-8")
            else:
                _error_file(entry).unlink(missing_ok=True)

        with suppress(OSError):  # a shortage of memory or processes must not end the keeper
            self._started_by_pid[fork(renew)] = time.monotonic()

    def reap(self, timeout: float) -> None:
        """Collect the renewals that have ended, and kill those that are older than timeout, with their commands."""
        for pid, started in list(self._started_by_pid.items()):
            has_ended, _status = os.waitpid(pid, os.WNOHANG)
            if has_ended:
                del self._started_by_pid[pid]
            elif time.monotonic() - started >= timeout:
                with suppress(OSError):  # it has no process group yet
                    os.kill(pid, signal.SIGKILL)
                    os.killpg(pid, signal.SIGKILL)


class Keeper:
    """Decides when each entry of a directory is renewed."""

    def __init__(
        self,
        directory: Path,
        renewals: Renewals,
        is_run_alive: Callable[[], bool],
        sleep: Callable[[float], None] = time.sleep,
    ) -> None:
        self._directory = directory
        self._renewals = renewals
        self._is_run_alive = is_run_alive
        self._sleep = sleep
        self._since_pulse = 0.0

    def run(self) -> None:
        try:
            is_needed = self._wait(INTERVAL)
            while is_needed:
                is_needed = self._renew_all()
        finally:
            self._renewals.reap(timeout=0)

    def _renew_all(self) -> bool:
        """Run one round, and return whether the keeper is still needed."""
        entries = sorted(self._directory.iterdir())
        for entry in entries:
            self._renewals.start(entry)
            if not self._wait(INTERVAL / len(entries)):
                return False
        return self._is_needed()

    def _wait(self, seconds: float) -> bool:
        """Sleep, but return False as soon as the keeper is no longer needed."""
        while seconds > 0:
            pause = min(seconds, POLL_SECONDS)
            self._sleep(pause)
            seconds -= POLL_SECONDS
            self._renewals.reap(TIMEOUT)
            if not self._is_needed():
                return False
            self._since_pulse += pause
            if self._since_pulse >= PULSE:
                self._renew_hurried()
        return True

    def _renew_hurried(self) -> None:
        self._since_pulse = 0.0
        for namesake in _hurried().glob("*"):
            entry = self._directory / namesake.name
            if entry.exists():  # otherwise it is released, or another keeper's
                self._renewals.start(entry)

    def _is_needed(self) -> bool:
        try:
            # Atomic: a lock that is added later creates the directory again, and gets a new keeper.
            self._directory.rmdir()
        except OSError:
            return self._directory.exists() and self._is_run_alive()
        return False


class _NoOutput:
    """Replaces a worker's queue to ansible-playbook. It cannot send a prompt, so prompting fails."""

    def send_display(self, *args: object, **kwargs: object) -> None:
        pass


def _detach(work: Callable[[], None]) -> None:
    """Run work in a daemon that has no terminal, and none of the worker's files, pipes or signal handlers."""

    def start_session() -> None:
        os.setsid()
        for number in (signal.SIGTERM, signal.SIGINT):
            signal.signal(number, signal.SIG_DFL)
        Display().set_queue(_NoOutput())
        os.environ["SSH_ASKPASS_REQUIRE"] = "never"
        # Not closed: inherited objects still use these numbers, which new files would get.
        nothing = os.open(os.devnull, os.O_RDWR)
        for name in os.listdir("/dev/fd"):
            os.dup2(nothing, int(name))
        fork(work)

    os.waitpid(fork(start_session), 0)
