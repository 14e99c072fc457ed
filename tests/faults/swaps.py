# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Watches, suspends and kills the swap on a node, by its state in swap.json."""

from __future__ import annotations

import json
from collections.abc import Callable
from typing import NewType

from conftest import Fleet, wait_for_workers
from runs import Json, Run
from triggers import Moment, wait_for

SwapStep = NewType("SwapStep", str)
"""Marks the name of a step, so that tests/unit/test_fault_tests.py can check it."""

FREEZE = """
import json, os, signal, sys, time
record = {}
while record.get("step") != sys.argv[1] and not record.get("finished"):
    try:
        record = json.load(open("/var/lib/dbfleet/swap.json"))
    except (EnvironmentError, ValueError):
        time.sleep(0.002)
if not record.get("finished"):
    os.kill(record["pid"], signal.SIGSTOP)
    print(record["pid"])
"""
"""Suspends the swap's process in a step and prints its PID."""


def swap(one: Fleet, node: str = "influx1") -> Json:
    """Return the state of the node's latest swap, or {}."""
    return json.loads(one.sh(node, "cat /var/lib/dbfleet/swap.json 2>/dev/null || echo {}"))


class Freeze:
    """Suspends a node's next swap in a step. Create it before the run gets there."""

    def __init__(self, one: Fleet, step: SwapStep, node: str = "influx1") -> None:
        self._fleet, self._step, self._node = one, step, node
        python = one.sh(node, "command -v python3 || command -v python2.7")
        self._watcher = one.spawn(node, python, "-c", FREEZE, step)
        self._pid = ""

    def wait(self, run: Run) -> None:
        self._pid = run.wait_for_watcher(f"the swap's step {self._step}", self._watcher)
        assert self._pid, f"the swap has ended, and its step {self._step} was not seen"

    def kill(self) -> None:
        """Kill the swap that wait() has seen suspended."""
        assert swap(self._fleet, self._node)["step"] == self._step, "the step was over too soon"
        self._fleet.sh(self._node, f"kill -KILL {self._pid}")


def kill_swap(one: Fleet, start: Callable[[], Run], step: SwapStep, node: str = "influx1") -> Run:
    """Start a run, and kill its swap in a step. The run goes on."""
    freeze = Freeze(one, step, node)
    run = start()
    freeze.wait(run)
    freeze.kill()
    return run


def kill_run_and_swap(one: Fleet, start: Callable[[], Run], step: SwapStep, node: str = "influx1") -> None:
    """Start a run, and kill both it and its swap in a step."""
    freeze = Freeze(one, step, node)
    run = start()
    freeze.wait(run)
    run.kill()
    freeze.kill()
    wait_for_workers(one)


def kill_run_in_swap(one: Fleet, run: Run, task: Moment) -> None:
    """Kill a run once a task has begun the first swap of its node. The swap goes on."""
    wait_for(run, task)
    run.wait_until("the swap is at work", lambda: swap(one, task.node).get("steps"))
    run.kill()


def act_in_swap(one: Fleet, run: Run, step: SwapStep, script: str) -> None:
    """Run a script on influx1 as soon as its swap is in a step."""
    one.act_when(run, "influx1", f"""grep -qs '"step": "{step}"' /var/lib/dbfleet/swap.json""", script)
