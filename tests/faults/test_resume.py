# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Repeating the command completes a killed run, without repeating a step or losing data."""

from __future__ import annotations

import json
import subprocess
import time
from collections.abc import Callable
from typing import Any

import pytest
from conftest import LAB, Fleet, Run, task

from dbfleet_lab.shell import PATIENCE

SWAP = task("influxdb", "Swap to the target version, with the metastore restore if needed")
OTHER_PHASES = [
    task("influxdb", "Test that the version starts with the configuration"),
    task("influxdb", "Record the service and the data for the verification"),
    task("influxdb", "Verify the data against the snapshot"),
    task("fleet", "Report"),
]
"""A task of each other phase after the plan. Before the plan, a run changes nothing."""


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


def kill_at(run: Run, words: str) -> None:
    """Kill the controller as soon as its output contains the text."""
    wait_for_output(run, words)
    run.kill()


def wait_for_output(run: Run, words: str) -> None:
    end = time.monotonic() + PATIENCE
    while words not in run.text:
        assert run.process.poll() is None, f"the run ended before it said {words!r}:\n{run.text}"
        assert time.monotonic() < end, f"no {words!r} in:\n{run.text}"
        time.sleep(0.01)


def frozen_swap(one: Fleet, step: str, node: str = "influx1") -> subprocess.Popen[str]:
    """Start a watcher that suspends the next swap in the given step."""
    python = one.sh(node, "command -v python3 || command -v python2.7")
    command = [str(LAB), "exec", one.name, node, "--", "timeout", str(PATIENCE), python, "-c", FREEZE, step]
    return subprocess.Popen(command, stdout=subprocess.PIPE, text=True)


def kill_swap(one: Fleet, frozen: subprocess.Popen[str], step: str, node: str = "influx1") -> None:
    """Check that the suspended swap is in the given step, then kill it."""
    process = frozen.communicate()[0].strip()
    assert process and swap(one, node)["step"] == step, "the step was over too soon"
    one.sh(node, f"kill -KILL {process}")


def swap(one: Fleet, node: str = "influx1") -> dict[str, Any]:
    """Return the swap's state on the node."""
    return json.loads(one.sh(node, "cat /var/lib/dbfleet/swap.json"))


def wait_for_workers(one: Fleet) -> None:
    """Wait until all controller processes for this fleet have exited."""
    end = time.monotonic() + PATIENCE
    while subprocess.run(["pgrep", "-f", f"ansible-playbook.* {one.inventory} "], check=False).returncode == 0:
        assert time.monotonic() < end, "a worker outlives its controller"
        time.sleep(0.1)


def with_much_to_copy(one: Fleet) -> list[str]:
    """Edit the configuration, so that dpkg saves the packaged one next to it, and return the directory's contents.

    Large files make the copy steps slow enough to catch.
    """
    one.sh(
        "influx1",
        "echo '# ours' >> /etc/influxdb/influxdb.conf;"
        " head -c 50M /dev/zero | tee /etc/influxdb/influxdb.conf.dpkg-old > /var/lib/influxdb/meta/large;"
        " chown influxdb: /var/lib/influxdb/meta/large; systemctl restart influxdb;"
        " until curl -sf -o /dev/null http://127.0.0.1:8086/ping; do sleep 0.2; done",
    )
    return beside_configuration(one)


def beside_configuration(one: Fleet) -> list[str]:
    return one.sh("influx1", "cd /etc/influxdb && ls && sha256sum *.dpkg-*").splitlines()


def done_and_whole(one: Fleet, run: Run, swaps: int) -> None:
    assert run.code == 0, run.text
    assert one.version("influx1") == "1.4.3"
    assert set(run.statuses().values()) <= {"done", "nothing"}
    lines = one.sh("influx1", "cat /var/lib/dbfleet/swap.log 2>/dev/null; grep -c . /var/log/dpkg.log || true")
    assert one.sh("influx1", "grep -c ' upgrade influxdb:amd64 1.3.9-1 1.4.3-1' /var/log/dpkg.log") == str(swaps), lines
    assert not one.sh("influx1", "ls /var/lib/dbfleet/lock 2>/dev/null || true")


@pytest.mark.parametrize(
    "titles",
    [pytest.param([SWAP], id="upgrade", marks=pytest.mark.sample), pytest.param(OTHER_PHASES, id="other-phases")],
)
def test_a_killed_controller(fleet: Callable[..., Fleet], titles: list[str]) -> None:
    one = fleet("--nodes", "1")
    with one.writer("influx1") as writer:
        for title in titles:
            kill_at(one.start(), title)
        again = one.run()
    done_and_whole(one, again, swaps=1)
    assert writer.lost() == []


@pytest.mark.parametrize("step", ["install", "stop"])
def test_a_run_resumes_its_killed_swap(fleet: Callable[..., Fleet], step: str) -> None:
    one = fleet("--nodes", "1")
    before = with_much_to_copy(one)
    frozen = frozen_swap(one, step)
    with one.writer("influx1") as writer:
        run = one.start()
        kill_swap(one, frozen, step)
        run.wait()
    done_and_whole(one, run, swaps=1)
    assert writer.lost() == []
    assert beside_configuration(one) == before


@pytest.mark.parametrize("step", ["install", pytest.param("copy_keep", marks=pytest.mark.sample)])
def test_recover_after_controller_and_swap_were_killed(fleet: Callable[..., Fleet], step: str) -> None:
    """No orphaned worker of the killed controller resumes the swap."""
    one = fleet("--nodes", "1")
    before = with_much_to_copy(one)
    frozen = frozen_swap(one, step)
    with one.writer("influx1") as writer:
        run = one.start()
        frozen.wait()
        run.kill()
        kill_swap(one, frozen, step)
        wait_for_workers(one)
        assert swap(one)["step"] == step
        back = one.run(playbook="recover")
    assert back.code == 0, back.text
    assert back.statuses() == {"influx1": "done"}
    assert one.version("influx1") == "1.3.9"
    assert one.sh("influx1", "dpkg-query -W -f '${Status} ${Version}' influxdb") == "install ok installed 1.3.9-1"
    assert back.nodes["influx1"]["data"] == "same"
    assert writer.lost() == []
    assert beside_configuration(one) == before
    assert not one.sh("influx1", "ls /var/lib/dbfleet/lock 2>/dev/null || true")
