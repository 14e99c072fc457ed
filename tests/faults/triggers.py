# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The moments of a playbook at which a test acts. swaps.py has those of a node's swap.

Give step() and module() a literal name, so that tests/unit/test_fault_tests.py can check it.
"""

from __future__ import annotations

import os
import signal
import time
from collections.abc import Iterator
from contextlib import contextmanager
from dataclasses import dataclass, replace

from runs import Json, Run


@dataclass(frozen=True)
class Moment:
    name: str
    node: str
    event: str = "started"

    def matches(self, entry: Json) -> bool:
        return entry["event"] == self.event and entry["name"] == self.name and self.node in ("", entry["node"])


def step(name: str, node: str = "") -> Moment:
    """Return the start of a step's task, on one node or on any. A task also starts if its condition then skips it."""
    return Moment(name, node)


def module(name: str, node: str = "") -> Moment:
    """Return the start of a task that is this module. The modules that a step calls are no tasks."""
    return Moment(name, node)


def after(start: Moment) -> Moment:
    """Return the successful end of the same task."""
    return replace(start, event="ok")


SWAP = step("influxdb.swap")
NODE_FINISHED = after(step("fleet.finish_phases"))
"""Any hooks follow it."""
SOAK = (NODE_FINISHED, step("fleet.wait_for_soak"))


def has_reached(run: Run, *moments: Moment) -> bool:
    """Return whether the run has passed the moments, in this order."""
    remaining = iter(run.log.entries())
    return all(any(map(moment.matches, remaining)) for moment in moments)


def is_in(run: Run | None, *starts: Moment) -> bool:
    """Return whether one of these tasks is the last that has started. Including a file does not count."""
    if run is None:
        return False
    for entry in reversed(run.log.entries()):
        if entry["event"] == "started" and entry["name"] != "include_tasks":
            return any(start.matches(entry) for start in starts)
    return False


def wait_for(run: Run, *moments: Moment) -> None:
    """Wait until the run has passed the moments. Run.wait_until() polls too seldom to meet a short task."""
    deadline = time.monotonic() + run.patience
    while not has_reached(run, *moments):
        assert run.is_running, f"the run ended before {moments}:\n{run.text}"
        if time.monotonic() > deadline:
            run.kill()
            raise TimeoutError(f"the run hangs before {moments}: {run.output}")
        time.sleep(0.01)


def kill_at(run: Run, *moments: Moment) -> None:
    wait_for(run, *moments)
    run.kill()


@contextmanager
def paused_at(run: Run, *moments: Moment) -> Iterator[None]:
    """Suspend the run's controller for the block. It keeps its locks."""
    wait_for(run, *moments)
    os.killpg(run.process.pid, signal.SIGSTOP)
    try:
        yield
    finally:
        os.killpg(run.process.pid, signal.SIGCONT)
