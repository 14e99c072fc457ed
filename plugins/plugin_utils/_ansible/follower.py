# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Polls background work on a node, and reconnects when the connection is lost.

Polling ends when the work does, when the module has crashed too often in a row, at a deadline, or when the connection
stays lost. Giving up does not stop the work on the node. No call starts once ansible-playbook has exited: a worker can
outlive a killed one, and must not resume a swap during a recovery.
"""

from __future__ import annotations

import contextlib
import time
from collections.abc import Iterable, Iterator, Mapping
from typing import Any, ClassVar

from ansible.errors import AnsibleActionFail, AnsibleConnectionFailure

from ...module_utils._host.progress import Deadline
from .._records import Result
from . import console
from .action import Action
from .bundles import PREFIX
from .heartbeat import WORKER
from .keepalive import RECONNECT_TIMEOUT
from .processes import playbook_alive
from .silence import SilentHostError

PAUSES = (1.0, 2.0, 4.0, 8.0, 15.0)
"""Seconds between reconnection attempts; the last value repeats."""

HEARTBEAT = 9.0
"""Seconds of silence before the elapsed time is shown, while no status says what the node is doing."""

STATUS_REPEAT = 30.0
"""Seconds before an unchanged status is shown again. A poll takes less, so work that advances never repeats a line."""


def crashed(result: Result) -> bool:
    """Return whether the module ended without a result: it was killed, or found no Python."""
    return "module_stdout" in result


def _secrets_in(arguments: Mapping[str, Any]) -> Iterator[str]:
    for name, value in arguments.items():
        if isinstance(value, Mapping):
            yield from _secrets_in(value)
        elif value and name in ("password", "token"):
            yield str(value)


class FollowingAction(Action):
    """Polls a module until its work ends, displays the progress, and survives a lost connection."""

    module: ClassVar[str]
    label: str
    """The label of the progress lines."""
    disconnect_note: ClassVar[str]
    """A lowercase clause that says what happens to the work during a disconnect."""
    crash_limit = 3
    """Consecutive module crashes after which polling fails."""
    interval = 1.0
    """Minimum seconds between calls. An early response can mean a killed process; do not race with its killer."""
    has_heartbeat = True
    clock = staticmethod(time.monotonic)
    sleep = staticmethod(time.sleep)

    def _poll(self, reconnecting: bool) -> Result:
        """Call the module once. While reconnecting, it need not wait for the work."""
        raise NotImplementedError

    def _observe(self, result: Result) -> bool:
        """Record and display the progress, and return whether the work continues."""
        raise NotImplementedError

    def _call_poll(self, operation: str, arguments: Result, options: Iterable[str]) -> Result:
        """Poll through the small bundle, with some of the module's arguments. Requires bundled_call."""
        selected = {name: arguments[name] for name in options if name in arguments}
        return self._call(PREFIX + operation, {**selected, "secrets": list(_secrets_in(arguments))})

    def _timed_out(self, result: Result) -> Result:
        """Return the task's result at the deadline, given the module's last one."""
        return result

    def _follow(self, reconnect_timeout: float, deadline: Deadline | None = None) -> Result:
        """Poll until the work ends, and return the module's last result."""
        self.disconnected = 0.0
        self.status = ""
        self._started_at = time.monotonic()
        crashes = 0
        while True:
            begun = self.clock()
            result = self._poll_with_reconnect(reconnect_timeout)
            crashes = crashes + 1 if crashed(result) else 0
            is_running = self._observe(result)
            retries_crash = 0 < crashes < self.crash_limit
            if not is_running and not retries_crash:
                return result
            if deadline and not deadline.left():
                return self._timed_out(result)
            elapsed = self.clock() - begun
            self.sleep(max(0.0, self.interval - elapsed))

    def _poll_with_reconnect(self, timeout: float) -> Result:
        """Return the module's result. Raises AnsibleConnectionFailure after the timeout."""
        lost_at: float | None = None
        attempt = 0
        while True:
            begun = self.clock()
            if not playbook_alive():
                raise AnsibleActionFail(self._exit_message())
            try:
                with self._heartbeat():
                    is_reconnecting = lost_at is not None
                    result = self._poll(is_reconnecting)
            except SilentHostError:  # this also counts the time until the loss was noticed
                raise
            except AnsibleConnectionFailure:
                if lost_at is None:
                    lost_at = self.clock()
                seconds_left = timeout - (self.clock() - lost_at)
                if seconds_left <= 0:
                    raise
                self._prepare_reconnect(attempt, seconds_left)
                attempt += 1
                continue
            if lost_at is not None:
                self.disconnected += begun - lost_at
                self._print("the node can be reached again")
            return result

    def _prepare_reconnect(self, attempt: int, seconds_left: float) -> None:
        """Pause, and close a stale connection, such as ssh's control master."""
        if attempt == 0:
            self._print(f"the connection is lost; {self.disconnect_note}; trying to reach the node again")
        pause = PAUSES[attempt] if attempt < len(PAUSES) else PAUSES[-1]
        self.sleep(min(pause, seconds_left))
        if hasattr(self._connection, "reset"):
            with contextlib.suppress(AnsibleConnectionFailure):
                self._connection.reset()

    def _exit_message(self) -> str:
        sentence = self.disconnect_note[0].upper() + self.disconnect_note[1:]
        return f"ansible-playbook has exited. {sentence}"

    def _host(self) -> str:
        return str(self.task_vars.get("inventory_hostname", ""))

    def _print(self, text: str) -> None:
        WORKER.reset()
        console.show(f"{self._host()}  {self.label}: {text}")

    def _show(self, status: str) -> None:
        """Display the state of the work if it has changed."""
        if status == self.status:
            return
        self.status = status
        self._print(status)
        self._postpone_heartbeat()

    def _postpone_heartbeat(self) -> None:
        if self.has_heartbeat:
            WORKER.reset(announced=STATUS_REPEAT - HEARTBEAT)

    def _heartbeat(self) -> contextlib.AbstractContextManager[None]:
        """Display the elapsed time during a long call. More polls would take CPU time from a starting server."""
        if not self.has_heartbeat:
            return contextlib.nullcontext()
        return WORKER.every(HEARTBEAT, self._started_at, self._show_elapsed)

    def _show_elapsed(self, elapsed: str) -> None:
        if not self.status:
            self._print(elapsed)
            return
        self._print(f"{self.status} ({elapsed})")
        self._postpone_heartbeat()


class ResumingAction(FollowingAction):
    """Follows a module that works only while it is called.

    Each call passes its state to the next. A call that loses its connection is repeated.
    """

    crash_limit = 1
    interval = 0.0

    def _resume(self, state: Result) -> Result:
        """Return the result of the last call. state holds additional arguments of the first."""
        self._state = state
        reconnect_timeout = float(self._task.args.get("reconnect_timeout", RECONNECT_TIMEOUT))
        return self._follow(reconnect_timeout)

    @property
    def is_resuming(self) -> bool:
        """Whether an earlier call has begun the work."""
        return bool(self._state.get("resume"))

    def _poll(self, reconnecting: bool) -> Result:
        result = self._call(self.module, {**self._task.args, **self._state})
        self._state = {"resume": result.get("resume")}
        return result
