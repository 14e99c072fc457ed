# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Kills a run, crashes a node, does both, or takes dpkg's lock at a given moment."""

from __future__ import annotations

import select
import time
from collections.abc import Callable
from dataclasses import dataclass

from runs import Run

from dbfleet_lab.shell import PATIENCE
from histories.host import Host
from histories.owner import package_lock

STALLED = 15
"""Seconds in one task after which a run is taken to wait for the lock."""


@dataclass(frozen=True)
class Interruption:
    how: str
    moment: str
    host: Host
    while_locked: Callable[[], object] = lambda: None
    """Called before dpkg's lock is released."""

    def run(self, start: Callable[[], Run]) -> tuple[Run, bool]:
        """Return the ended run, and whether it was hit at the moment. A run may survive a crash."""
        with self.host.watch(self.moment) as watcher:
            run = start()
            _wait(run, lambda: bool(select.select([watcher.stdout], [], [], 0)[0]))
            tasks = _tasks_started(run) + int(self.moment.partition("+")[2] or 0)
            reached = _wait(run, lambda: _tasks_started(run) >= tasks)
            if reached and self.how in ("kill", "outage"):
                run.kill()
            if reached and self.how in ("crash", "outage"):
                self.host.crash()
        if reached and self.how == "lock":
            self._hold_lock(run)
        return run.wait(), reached and self.how != "lock"

    def _hold_lock(self, run: Run) -> None:
        began: dict[int, float] = {}

        def is_stalled() -> bool:
            now = time.monotonic()
            return now - began.setdefault(_tasks_started(run), now) > STALLED

        with package_lock(self.host):
            _wait(run, is_stalled)
            self.while_locked()


def _tasks_started(run: Run) -> int:
    return len(run.log.events("task"))


def _wait(run: Run, condition: Callable[[], bool]) -> bool:
    """Return True when the condition holds, or False when the run ends first."""
    end = time.monotonic() + PATIENCE
    while run.is_running:
        if condition():
            return True
        if time.monotonic() > end:
            run.kill()
            raise TimeoutError(f"the run hangs: {run.output}")
        time.sleep(0.02)
    return False
