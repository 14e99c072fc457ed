# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Polls background work on a node, and reconnects when the connection is lost."""

from __future__ import annotations

import contextlib
import multiprocessing
import os
import threading
import time
from collections.abc import Callable, Iterator
from datetime import timedelta
from typing import Any, ClassVar

from ansible.errors import AnsibleActionFail, AnsibleConnectionFailure
from ansible.plugins.action import ActionBase

Answer = dict[str, Any]

PAUSES = (1.0, 2.0, 4.0, 8.0, 15.0)
"""Seconds between reconnection attempts; the last value repeats."""

BROKEN_LIMIT = 3
"""Consecutive module crashes (killed, or no Python) after which polling fails."""

HEARTBEAT = 9.0
"""Seconds of silence after which the elapsed time is displayed. With a pause between two calls, lines are at most 10 seconds apart."""


class FollowingAction(ActionBase):
    """An action that survives a lost connection."""

    def _reset(self) -> None:
        """Close a stale connection, such as ssh's control master."""
        if hasattr(self._connection, "reset"):
            self._connection.reset()


def playbook_alive() -> bool:
    """Return whether ansible-playbook, which forked this worker, is alive.

    An orphan gets a new parent at once. multiprocessing's is_alive() is unreliable here: later workers inherit the pipe that it
    checks.
    """
    parent = multiprocessing.parent_process()
    return parent is None or os.getppid() == parent.pid


class Reconnecting:
    """Calls a module and reconnects as needed, until ansible-playbook is killed. say reports disconnects and reconnects."""

    disconnect_note: ClassVar[str]
    """A lowercase clause that says what happens to the work during a disconnect."""

    def __init__(
        self,
        reset: Callable[[], None],
        say: Callable[[str], None],
        driven: Callable[[], bool],
        reconnect_timeout: float,
        clock: Callable[[], float],
        sleep: Callable[[float], None],
    ) -> None:
        self.reset = reset
        self._display = say
        self.driven = driven
        self.reconnect_timeout = reconnect_timeout
        self.clock = clock
        self.sleep = sleep
        self.disconnected = 0.0
        self._status = ""
        self._created = self._said = time.monotonic()

    def say(self, text: str) -> None:
        self._said = time.monotonic()
        self._display(text)

    def show(self, status: str) -> None:
        """Display the state of the work, which the heartbeat repeats."""
        self._status = status
        self.say(status)

    @contextlib.contextmanager
    def _heartbeat(self) -> Iterator[None]:
        """Display the elapsed time during a long call. Polling more often would take CPU time from a starting server."""
        done = threading.Event()

        def beat() -> None:
            while not done.wait(self._said + HEARTBEAT - time.monotonic()):
                elapsed = timedelta(seconds=round(time.monotonic() - self._created))
                self.say(f"{elapsed} elapsed" + (f"; last status: {self._status}" if self._status else ""))

        thread = threading.Thread(target=beat, daemon=True)
        thread.start()
        try:
            yield
        finally:
            done.set()
            thread.join()

    def _call_module(self, was_lost: bool) -> Answer:
        """Call the module. was_lost: the connection broke, so it should return immediately."""
        raise NotImplementedError

    def _call_with_reconnect(self) -> Answer:
        """Return the module's result. Raises AnsibleConnectionFailure after reconnect_timeout."""
        lost_at: float | None = None
        attempt = 0
        while True:
            begun = self.clock()
            if not self.driven():
                raise AnsibleActionFail(
                    f"ansible-playbook has exited. {self.disconnect_note[0].upper()}{self.disconnect_note[1:]}"
                )
            try:
                with self._heartbeat():
                    result = self._call_module(lost_at is not None)
            except AnsibleConnectionFailure:
                lost_at = self.clock() if lost_at is None else lost_at
                if self.clock() - lost_at >= self.reconnect_timeout:
                    raise
                self._pause(attempt, lost_at)
                attempt += 1
                continue
            if lost_at is not None:
                self.disconnected += begun - lost_at
                self.say("the node can be reached again")
            return result

    def _pause(self, attempt: int, lost_at: float) -> None:
        if attempt == 0:
            self.say(f"the connection is lost; {self.disconnect_note}; trying to reach the node again")
        left = self.reconnect_timeout - (self.clock() - lost_at)
        self.sleep(min(PAUSES[min(attempt, len(PAUSES) - 1)], max(0.0, left)))
        try:
            self.reset()
        except AnsibleConnectionFailure:
            return
