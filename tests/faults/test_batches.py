# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""No node at risk waits for another cluster. The slow nodes here go on only after the others have got somewhere."""

import json

import pytest
from simulated_fleet import Simulation, statuses
from triggers import after, has_reached, step

HANG_SECONDS = 240


def until(*events):
    """Return a command that waits for events, and fails if that takes too long.

    A busy controller can set any node aside. So name every event that a test expects before the node goes on.
    """
    have_happened = " && ".join(f'grep -qx "{event}" ../events' for event in events)
    return f"timeout {HANG_SECONDS} sh -c 'until {have_happened}; do sleep 0.2; done' || exit 1"


def events_of(fleet, host):
    return " ".join(line.split()[0] for line in fleet.events if line.endswith(f" {host}"))


@pytest.mark.sample
def test_a_slow_node_delays_neither_a_rollback_nor_a_return_to_service(tmp_path):
    fleet = Simulation(
        tmp_path,
        slow={"afterwards": until("on_failure early", "always good")},
        early={"failing": "after_node"},
        late={"failing": "after_node", "before_rollback": until("always slow")},
        broken={"afterwards": until("always late") + "; false"},
        good={},
    )
    run = fleet.run(fleet_canary=0, **fleet.hooks())
    assert {host: events_of(fleet, host) for host in run.nodes} == {
        "slow": "before_node upgrade after_node always",
        "early": "before_node upgrade after_node rollback on_failure always",
        "late": "before_node upgrade after_node rollback on_failure always",
        "broken": "before_node upgrade rollback on_failure always",
        "good": "before_node upgrade after_node always",
    }, run.text
    rolled_back = dict.fromkeys(("early", "late", "broken"), "rolled_back")
    assert statuses(run) == {"slow": "done", "good": "done", **rolled_back}
    assert fleet.events.index("always good") < fleet.events.index("after_node slow")
    assert not list(tmp_path.glob("*/lock"))


@pytest.mark.parametrize("forks", [1, 2])
def test_no_more_nodes_are_at_risk_than_there_are_forks(tmp_path, forks):
    fleet = Simulation(tmp_path, a={}, b={}, c={})
    run = fleet.run("--forks", str(forks), fleet_canary=0, **fleet.hooks())
    assert run.code == 0, run.text
    at_risk = [0]
    for event in fleet.events:
        at_risk.append(at_risk[-1] + event.startswith("before_node") - event.startswith("always"))
    assert max(at_risk) == forks


def test_hooks_can_pause_and_run_once_beside_a_slow_node(tmp_path):
    fleet = Simulation(tmp_path, a={"afterwards": until("seen b", "seen c")}, b={}, c={})
    tasks = [
        {"pause": {"seconds": 1}},
        {"raw": "echo once >> {{ inventory_dir }}/events; echo seen", "run_once": True, "register": "shared"},
        {"raw": "echo {{ shared.stdout | trim }} {{ inventory_hostname }} >> {{ inventory_dir }}/events"},
    ]
    (tmp_path / "hook.yml").write_text(json.dumps(tasks))
    run = fleet.run(fleet_canary=0, fleet_hook_after_node="hook.yml")
    assert run.code == 0, run.text
    assert [events_of(fleet, host) for host in "abc"] == ["upgrade seen"] * 3
    assert fleet.events[-2:] == ["once", "seen a"]


def test_a_failed_run_once_task_does_not_abandon_a_node_that_is_set_aside(tmp_path):
    fleet = Simulation(tmp_path, a={}, b={"afterwards": until("hook a")}, c={"afterwards": until("hook b")})
    command = "echo hook {{ inventory_hostname }} >> {{ inventory_dir }}/events; test {{ inventory_hostname }} != b"
    (tmp_path / "hook.yml").write_text(json.dumps([{"raw": command, "run_once": True}]))
    run = fleet.run(fleet_canary=0, fleet_hook_after_node="hook.yml")
    assert statuses(run) == {"a": "done", "b": "rolled_back", "c": "done"}, run.text


def test_a_failed_node_is_rolled_back_before_the_hooks_of_others(tmp_path):
    fleet = Simulation(tmp_path, a={"afterwards": until("upgrade b")}, b={"afterwards": "false"})
    run = fleet.run(fleet_canary=0, fleet_hook_after_node=fleet.hooks()["fleet_hook_after_node"])
    assert statuses(run) == {"a": "done", "b": "rolled_back"}, run.text
    assert has_reached(run, step("fleet.enter_rollback", "b"), after(step("fleet.enter_hook", "a")))
