# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Polls the migration until it ends, displays its progress, and reconnects if the connection is lost."""

from __future__ import annotations

import time
from collections.abc import Callable
from typing import Any

from ansible.utils.display import Display

from ansible_collections.dbfleet.upgrade.plugins.action.cloudant_sync import duration
from ansible_collections.dbfleet.upgrade.plugins.module_utils._errors import FleetError
from ansible_collections.dbfleet.upgrade.plugins.module_utils._host.progress import Deadline, speed
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb_legacy.migration import OPTIONS, timeout_error
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._follower import (
    BROKEN_LIMIT,
    PAUSES,
    Answer,
    FollowingAction,
    Reconnecting,
    playbook_alive,
)

WAIT = 20.0
"""Seconds that one call waits on the node, at most. The first call needs START_LIMIT to notice a migration that never began."""

UNITS = ("B", "KiB", "MiB", "GiB", "TiB")


class Follower(Reconnecting):
    """Polls until the migration ends, the deadline expires, or ansible-playbook is killed.

    Only the first call may start the migration, so that an interrupted one is reported instead of restarted.
    """

    disconnect_note = "a started migration continues on the server"
    wait = WAIT

    def __init__(
        self,
        ask: Callable[[float, bool], Answer],
        reset: Callable[[], None],
        say: Callable[[str], None],
        driven: Callable[[], bool],
        start: bool,
        deadline: Deadline,
        reconnect_timeout: float,
        clock: Callable[[], float] = time.monotonic,
        sleep: Callable[[float], None] = time.sleep,
    ) -> None:
        super().__init__(reset, say, driven, reconnect_timeout, clock, sleep)
        self.ask = ask
        self.start = start
        self.deadline = deadline
        self.begun = clock()
        self.first: Answer | None = None
        self.shown = (-1, -1)

    def follow(self) -> Answer:
        """Return the module's last result, with the totals of all calls."""
        broken = 0
        while True:
            asked = self.clock()
            result = self._call_with_reconnect()
            broken = broken + 1 if "module_stdout" in result else 0
            if "progress" in result:
                self.deadline.observe(result["progress"]["shards_done"], result["progress"]["bytes_done"])
                result = self._combined(result)
                self._show(result["progress"])
            is_running = result.get("reason") == "limit" or 0 < broken < BROKEN_LIMIT
            if not is_running or not self.deadline.left():
                return result
            # Avoid a busy loop if the module returns early.
            self.sleep(max(0.0, PAUSES[0] - (self.clock() - asked)))

    def _combined(self, result: Answer) -> Answer:
        """Return the result as if a single call had waited."""
        self.first = first = self.first or result
        seconds = self.clock() - self.begun
        progress = overall(first["progress"], result["progress"], seconds)
        whole = dict(
            result, changed=first["changed"], started=first["started"], seconds=round(seconds, 3), progress=progress
        )
        if result.get("reason") == "limit":
            whole["msg"] = str(self._timed_out(progress))
            # ansible-core 2.19 shows this instead of msg.
            whole.pop("exception", None)
        return whole

    def _timed_out(self, progress: Answer) -> FleetError:
        return timeout_error(self.deadline.describe("s"), progress["shards_done"], progress["shards_total"])

    def _show(self, progress: Answer) -> None:
        done = progress["shards_done"], progress["bytes_done"]
        if progress["shards_total"] and done != self.shown:
            self.shown = done
            self.show(format_progress(progress))

    def _call_module(self, _was_lost: bool) -> Answer:
        return self.ask(min(self.wait, self.deadline.left()), self.start and self.first is None)


class ActionModule(FollowingAction):
    """Also the base class for other modules that start a background job and wait for it up to a limit."""

    module = "dbfleet.upgrade.influxdb_migrate_data"
    label = "migrate"
    spec = OPTIONS
    start_option = "start"
    follower = Follower

    def run(self, tmp: str | None = None, task_vars: dict[str, Any] | None = None) -> Answer:
        result: Answer = super().run(tmp, task_vars)
        _validation, options = self.validate_argument_spec(argument_spec=self.spec)

        def ask(limit: float, start: bool) -> Answer:
            # Pass the raw arguments: validation expanded the paths for the controller.
            args = {**self._task.args, "limit": limit, self.start_option: start}
            answer: Answer = self._execute_module(module_name=self.module, module_args=args, task_vars=task_vars)
            return answer

        name = (task_vars or {}).get("inventory_hostname", "")
        total = None if self._task.args.get("limit") is None else options["limit"]
        follower = self.follower(
            ask=ask,
            reset=self._reset,
            say=lambda text: self._display_progress(f"{name}  {self.label}: {text}"),
            driven=playbook_alive,
            start=options[self.start_option],
            deadline=Deadline(options.get("stall_timeout", options["limit"]), time.monotonic, total),
            reconnect_timeout=options["reconnect_timeout"],
        )
        result.update(follower.follow())
        return result

    def _display_progress(self, line: str) -> None:
        Display().display(line)


def overall(first: Answer, last: Answer, seconds: float) -> Answer:
    """Return the last progress with the average speed since the first."""
    before = first["bytes_before"]
    return dict(last, bytes_before=before, **speed(before, last["bytes_done"], last["bytes_total"], seconds))


def format_progress(progress: Answer) -> str:
    """Format shards, bytes, speed and time left."""
    unit = scale(progress["bytes_total"])
    done, total = (amount(progress[name], unit) for name in ("bytes_done", "bytes_total"))
    parts = [f"{progress['shards_done']}/{progress['shards_total']} shards", f"{done} of {total} {UNITS[unit]}"]
    rate = progress["bytes_per_second"]
    if rate and progress["seconds_left"]:
        parts += [
            f"{rate / 1024 ** scale(rate):.0f} {UNITS[scale(rate)]}/s",
            f"about {duration(progress['seconds_left'])} left",
        ]
    return ", ".join(parts)


def scale(size: int) -> int:
    """Return the index of the largest unit in which a size is at least 1."""
    return max(power for power in range(len(UNITS)) if power == 0 or size >= 1024**power)


def amount(size: int, unit: int) -> str:
    """Format a size in a unit, with one decimal except for bytes."""
    return f"{size / 1024**unit:.1f}" if unit else str(size)
