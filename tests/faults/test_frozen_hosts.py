# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""A host that freezes with its connections open becomes unreachable. One that only stalls does not."""

from __future__ import annotations

import json
import time
from collections.abc import Callable

import defaults
import pytest
from conftest import Fleet
from host_changes import frozen
from swaps import swap
from triggers import step, wait_for

from dbfleet_lab.shell import wait_until


@pytest.mark.sample
def test_a_host_that_freezes_in_preflight_is_left_out(fleet: Callable[..., Fleet]) -> None:
    pair = fleet("--nodes", "2")
    run = pair.start(fleet_skip_refused=1, fleet_reconnect_timeout=60)
    wait_for(run, step("fleet.finish_preflight", "influx1"))
    with frozen(pair, "influx1"):
        run.wait()
    assert [run.nodes[name]["status"] for name in pair.hosts] == ["refused", "done"], run.text
    assert (pair.version("influx1"), pair.version("influx2")) == ("1.3.9", "1.4.3")


def test_a_host_that_freezes_in_its_swap_is_unreachable_and_finishes_later(fleet: Callable[..., Fleet]) -> None:
    one = fleet("--nodes", "1")
    run = one.start(fleet_reconnect_timeout=60)
    run.wait_until("the swap is at work", lambda: swap(one).get("steps"))
    with frozen(one, "influx1"):
        run.wait()
    assert (run.code != 0, run.statuses()) == (True, {"influx1": "unreachable"}), run.text
    wait_until("the new version serves", lambda: one.version("influx1") == "1.4.3")


def test_a_host_that_freezes_in_a_hook_ends_the_run(fleet: Callable[..., Fleet]) -> None:
    one = fleet("--nodes", "1")
    hook = one.folder / "hook.yml"
    hook.write_text(json.dumps([{"ansible.builtin.raw": "touch /tmp/in-hook; sleep 3600"}]))
    run = one.start(fleet_hook_preflight=str(hook), fleet_reconnect_timeout=60)
    one.act_when(run, "influx1", "test -e /tmp/in-hook")
    with frozen(one, "influx1"):
        run.wait()
    assert run.refusal
    assert run.recap("unreachable") == {"influx1": 1}


def test_status_with_sudo_outlasts_a_stall_and_reports_a_freeze(fleet: Callable[..., Fleet]) -> None:
    one = fleet("--nodes", "1", "--hardened", "077", ansible_pipelining=True)
    run = one.start(playbook="status")
    wait_for(run, step("influxdb.detect"))
    with frozen(one, "influx1"):
        time.sleep(15)  # Ansible waits 12 s for sudo
    assert [node["health"] for node in run.wait().status_nodes] == ["ok"], run.text

    run = one.start(playbook="status", fleet_reconnect_timeout=60)
    wait_for(run, step("influxdb.detect"))
    with frozen(one, "influx1"):
        run.wait()
    assert [node["health"] for node in run.status_nodes] == ["unreachable"], run.text


@pytest.mark.parametrize("core", [defaults.OLDEST_CORE, defaults.CORE])
def test_a_hook_gets_a_new_login_by_resetting_the_connection(fleet: Callable[..., Fleet], core: str) -> None:
    one = fleet("--nodes", "1", core=core)
    note_login = {"ansible.builtin.raw": "echo $SSH_CONNECTION >> /tmp/logins", "become": False}
    hook = one.folder / "hook.yml"
    hook.write_text(json.dumps([note_login, {"ansible.builtin.meta": "reset_connection"}, note_login]))
    run = one.run(fleet_hook_after_node=str(hook))
    assert run.code == 0, run.text
    before, after = one.sh("influx1", "cat /tmp/logins").splitlines()
    assert before != after
