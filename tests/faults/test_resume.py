# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Repeating the command completes a killed run, without repeating a step or losing data."""

from __future__ import annotations

from collections.abc import Callable

import pytest
from conftest import Fleet
from host_changes import beside_configuration, with_much_to_copy
from runs import Run
from swaps import SwapStep, kill_run_and_swap, kill_swap, swap
from triggers import SWAP, Moment, kill_at, step

OTHER_PHASES = [
    step("influxdb.test_start"),
    step("influxdb.record_baseline"),
    step("influxdb.verify"),
    step("fleet.report_results"),
]
"""A task of each other phase after the plan. Before the plan, a run changes nothing."""


def done_and_whole(one: Fleet, run: Run, swaps: int) -> None:
    assert run.code == 0, run.text
    assert one.version("influx1") == "1.4.3"
    assert set(run.statuses().values()) <= {"done", "nothing"}
    lines = one.sh("influx1", "cat /var/lib/dbfleet/swap.log 2>/dev/null; grep -c . /var/log/dpkg.log || true")
    assert one.sh("influx1", "grep -c ' upgrade influxdb:amd64 1.3.9-1 1.4.3-1' /var/log/dpkg.log") == str(swaps), lines
    assert not one.sh("influx1", "ls /var/lib/dbfleet/lock 2>/dev/null || true")


@pytest.mark.parametrize(
    "moments",
    [pytest.param([SWAP], id="upgrade", marks=pytest.mark.sample), pytest.param(OTHER_PHASES, id="other-phases")],
)
def test_a_killed_controller(fleet: Callable[..., Fleet], moments: list[Moment]) -> None:
    one = fleet("--nodes", "1")
    with one.writer("influx1") as writer:
        for moment in moments:
            kill_at(one.start(), moment)
        again = one.run()
    done_and_whole(one, again, swaps=1)
    assert writer.lost() == []


def test_the_plan_names_a_node_that_was_left_unverified(fleet: Callable[..., Fleet]) -> None:
    one = fleet("--nodes", "1")
    kill_at(one.start(), step("influxdb.verify"))
    again = one.run()
    done_and_whole(one, again, swaps=1)
    assert "An earlier run has left work to finish on influx1." in again.report["plan"]["notes"]


@pytest.mark.parametrize("swap_step", [SwapStep("install"), SwapStep("stop")])
def test_a_run_resumes_its_killed_swap(fleet: Callable[..., Fleet], swap_step: SwapStep) -> None:
    one = fleet("--nodes", "1")
    before = with_much_to_copy(one)
    with one.writer("influx1") as writer:
        run = kill_swap(one, one.start, swap_step).wait()
    done_and_whole(one, run, swaps=1)
    assert writer.lost() == []
    assert beside_configuration(one) == before


@pytest.mark.parametrize(
    "swap_step", [SwapStep("install"), pytest.param(SwapStep("copy_keep"), marks=pytest.mark.sample)]
)
def test_recover_after_controller_and_swap_were_killed(fleet: Callable[..., Fleet], swap_step: SwapStep) -> None:
    """No orphaned worker of the killed controller resumes the swap."""
    one = fleet("--nodes", "1")
    before = with_much_to_copy(one)
    with one.writer("influx1") as writer:
        kill_run_and_swap(one, one.start, swap_step)
        assert swap(one)["step"] == swap_step
        back = one.run(playbook="recover")
    assert back.code == 0, back.text
    assert back.statuses() == {"influx1": "done"}
    assert one.version("influx1") == "1.3.9"
    assert one.sh("influx1", "dpkg-query -W -f '${Status} ${Version}' influxdb") == "install ok installed 1.3.9-1"
    assert back.nodes["influx1"]["data"] == "same"
    assert writer.lost() == []
    assert beside_configuration(one) == before
    assert not one.sh("influx1", "ls /var/lib/dbfleet/lock 2>/dev/null || true")
