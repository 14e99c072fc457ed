# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Identifies ansible-playbook from its workers, and forks processes that outlive their task but not their run."""

from __future__ import annotations

import multiprocessing
import os
import signal
import subprocess
import threading
import time
from collections.abc import Callable
from pathlib import Path

from ansible import constants as C

from ...module_utils._host import procfs
from ...module_utils._host.job import fork

PROC = Path("/proc")
WATCH_SECONDS = 0.5


class _Background:
    """Set only in a process that fork_background() has started."""

    is_active = False
    playbook_started: str | None = None


def playbook_pid() -> int:
    """Return the PID of ansible-playbook, which forks a worker for every task."""
    parent = multiprocessing.parent_process()
    if parent and parent.pid:
        return parent.pid
    return os.getpid()


def playbook_alive() -> bool:
    """Return whether ansible-playbook, which forked this worker, is alive."""
    if _Background.is_active:
        started = start_of(playbook_pid())
        return started is not None and started == _Background.playbook_started
    # An orphan gets a new parent at once. multiprocessing's is_alive() is unreliable here: later workers inherit the
    # pipe that it checks.
    return playbook_pid() in (os.getpid(), os.getppid())


def start_of(pid: int, proc: Path = PROC) -> str | None:
    """Return a process's start time as an opaque value, or None if it is dead or a zombie."""
    has_procfs = (proc / "self").exists()
    if not has_procfs:
        ps = subprocess.run(["ps", "-o", "lstart=", "-p", str(pid)], capture_output=True, text=True, check=False)
        return ps.stdout.strip() or None
    process = procfs.stat(pid, str(proc))
    if not process or not process.is_alive:
        return None
    return str(process.ticks)


def temporary_directory() -> Path:
    """Return the private directory that ansible-playbook removes when it exits."""
    return Path(C.DEFAULT_LOCAL_TMP)


def is_background() -> bool:
    return _Background.is_active


def fork_background(work: Callable[[], None]) -> int:
    """Run work in a child of this worker, and return its PID. The child keeps the worker's connection and output."""
    playbook_started = start_of(playbook_pid())

    def run() -> None:
        _Background.is_active = True
        _Background.playbook_started = playbook_started
        for number in (signal.SIGTERM, signal.SIGINT):
            signal.signal(number, signal.SIG_DFL)
        threading.Thread(target=_exit_with_playbook, daemon=True).start()
        work()

    return fork(run)


def _exit_with_playbook() -> None:
    while playbook_alive():
        time.sleep(WATCH_SECONDS)
    os.kill(os.getpid(), signal.SIGKILL)
