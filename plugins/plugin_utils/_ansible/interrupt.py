# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Prints the next step after Ctrl-C. Ansible tells neither tasks nor callbacks of it, so this observes the signal."""

from __future__ import annotations

import atexit
import multiprocessing
import signal
import threading
from collections.abc import Callable
from types import FrameType

from . import console, keeper

INTERRUPTED = "The run was interrupted."
NODES_CONTINUE = "A node that has begun to install and restart finishes that by itself, but is not verified yet."
RUN_AGAIN = "What to do: run the same command again."
RECOVER = "To stop here instead, run dbfleet.upgrade.recover on the same hosts. It returns them to service."


class _Handler:
    """Runs before the handler that it has replaced."""

    def __init__(self, replaced: Callable[[int, FrameType | None], object]) -> None:
        self.can_recover = False
        self._replaced = replaced
        self._has_fired = False

    def __call__(self, number: int, frame: FrameType | None) -> None:
        is_worker = multiprocessing.parent_process() is not None
        if not is_worker and not self._has_fired:
            self._has_fired = True
            # At the exit, so that it follows Ansible's own message and the workers' last output.
            atexit.register(console.show, next_step(keeper.has_locks(), self.can_recover))
        self._replaced(number, frame)


def advise_on_interrupt(can_recover: bool) -> None:
    """Have ansible-playbook print the next step if it gets SIGINT. can_recover: the playbook recover ends this run."""
    handler = signal.getsignal(signal.SIGINT)
    # A shell starts a background job with the signal ignored.
    if not callable(handler) or threading.current_thread() is not threading.main_thread():
        return
    if not isinstance(handler, _Handler):
        handler = _Handler(handler)
        signal.signal(signal.SIGINT, handler)
    handler.can_recover = can_recover


def next_step(has_locks: bool, can_recover: bool) -> str:
    """Return the message. A run changes a node only while it has that node's lock."""
    if has_locks and can_recover:
        return f"{INTERRUPTED} {NODES_CONTINUE}\n{RUN_AGAIN}\n{RECOVER}"
    return f"{INTERRUPTED}\n{RUN_AGAIN}"
