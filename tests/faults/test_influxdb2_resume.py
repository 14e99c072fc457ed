# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""An interrupted change to InfluxDB 2, from it or within it is completed or undone without data loss.

Each node of a fleet is interrupted at another moment, so that one run covers them all. These are the moments that
depend on dpkg or the server; the unit tests of the swap kill it at every other one.
"""

from __future__ import annotations

from collections.abc import Callable, Sequence
from functools import partial

import pytest
from conftest import Fleet, wait_for_workers
from histories.interruption import Interruption
from influxdb2_fleet import NODE, V1, Fleet2, start, verified
from runs import Run
from swaps import SwapStep, swap
from triggers import kill_at, step

from dbfleet_lab.clients.influxdb2_api import metadata
from dbfleet_lab.packaging.influxdb2_packages import NEW, OLD
from dbfleet_lab.shell import wait_until

NO_PACKAGE = "no package"
"""The moment after the removal of one package and before the installation of the other."""
UPGRADE = (NO_PACKAGE, SwapStep("conversion"))
ROLLBACK = (SwapStep("undo_conversion"), NO_PACKAGE)

SUSPEND = """
import json, os, signal, sys, time
def swap():
    try:
        return json.load(open("/var/lib/dbfleet/swap.json"))
    except OSError:
        return {}
record = swap()
while len(sys.argv) > 1 and record.get("step") != sys.argv[1]:
    time.sleep(0.2 if record.get("finished", True) else 0.001)
    record = swap()
os.kill(record["pid"], signal.SIGSTOP)
open("/root/suspended", "w").close()
"""
"""Suspends the swap in the step of its argument, or at once."""
DPKG_HOOK = "post-invoke=test -e /usr/bin/influxd -o -e /root/suspended || python3 /root/suspend.py\n"


def interrupt(one: Fleet2, moments: Sequence[str], begin: Callable[[], Run]) -> None:
    """Kill a run's controller, and each node's swap at its moment."""
    nodes = dict(zip(one.hosts, moments, strict=True))
    for node, moment in nodes.items():
        host = one.host(node)
        host.sh("rm -f /root/suspended /etc/dpkg/dpkg.cfg.d/suspend")
        host.podman.write(host.container, "/root/suspend.py", SUSPEND)
        if moment == NO_PACKAGE:
            host.podman.write(host.container, "/etc/dpkg/dpkg.cfg.d/suspend", DPKG_HOOK)
        else:
            host.sh(f"systemd-run python3 /root/suspend.py {moment}")
    run = begin()
    for node in nodes:
        run.wait_until(f"the swap on {node} is suspended", partial(one.host(node).sh, "ls /root/suspended"))
    run.kill()
    for node, moment in nodes.items():
        record = swap(one, node)
        assert record["step"] in (("install", "undo_remove") if moment == NO_PACKAGE else (moment,))
        one.sh(node, f"kill -KILL {record['pid']}")
    wait_for_workers(one)


def require_only_package(one: Fleet2, name: str) -> None:
    for node in one.hosts:
        assert one.sh(node, "dpkg -l 'influxdb*' | awk '/^[ih]/ { print $1, $2 }'") == f"ii {name}", node


def test_a_killed_conversion_is_recovered(fleet: Callable[..., Fleet]) -> None:
    one = start(fleet, V1, "--nodes", str(len(UPGRADE)))
    with one.load():
        interrupt(one, UPGRADE, lambda: one.start(fleet_canary=0, influxdb_trial="never"))
        verified(one.run(playbook="recover", influxdb_trial="never"))
    one.require(V1)
    require_only_package(one, "influxdb")


def test_a_killed_conversion_and_its_killed_rollback_resume(fleet: Callable[..., Fleet]) -> None:
    one = start(fleet, V1, "--nodes", str(len(UPGRADE)))
    with one.load():
        interrupt(one, UPGRADE, lambda: one.start(fleet_canary=0, influxdb_trial="never"))
        verified(one.run(influxdb_trial="never"))
    one.require(NEW)
    require_only_package(one, "influxdb2")

    with one.load():
        interrupt(one, ROLLBACK, lambda: one.start(playbook="rollback", fleet_hosts="influxdb"))
        verified(one.roll_back())
    one.require(V1)
    require_only_package(one, "influxdb")


def test_killed_changes_within_2_are_recovered_or_resumed(fleet: Callable[..., Fleet]) -> None:
    one = start(fleet, OLD)
    one.variables.update(influxdb_trial="never", fleet_hosts="influxdb")
    before = metadata(one.client())
    for killed, moment, sequel, version in (
        ("influxdb", SwapStep("ready"), "recover", OLD),
        ("influxdb", SwapStep("ready"), "influxdb", NEW),
        ("rollback", SwapStep("undo_metadata"), "rollback", OLD),
    ):
        with one.load():
            interrupt(one, [moment], partial(one.start, playbook=killed))
            verified(one.run(playbook=sequel))
        one.require(version)
        assert metadata(one.client()) == before, sequel


@pytest.mark.sample
def test_a_host_that_crashes_before_the_conversion_does_not_start_empty(fleet: Callable[..., Fleet]) -> None:
    one = start(fleet, V1, "--restartable")
    host = one.host()
    host.pin_address()
    with one.load():
        _run, reached = Interruption("outage", SwapStep("stop"), host).run(one.start)
        assert reached
        wait_until("the service has tried to start", lambda: bool(host.sh("journalctl -u influxdb | grep -c .")))
        assert one.version(NODE) == ""
        verified(one.run())
    one.require(NEW)


def test_a_controller_that_is_killed_in_one_phase_after_the_other(fleet: Callable[..., Fleet]) -> None:
    one = start(fleet, V1)
    with one.load():
        for moment in (step("influxdb2.try_restart"), step("influxdb2.back_up"), step("influxdb2.verify_data")):
            kill_at(one.start(), moment)
        again = one.run()
    assert again.code == 0, again.text
    assert again.nodes[NODE]["data"] == "same"
    one.require(NEW)
    assert one.sh(NODE, "grep -c ' install influxdb2:' /var/log/dpkg.log") == "1"
