# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Saved plans, fleet_accept and architectures under real Ansible, on simulated nodes."""

import pytest
from simulated_fleet import Simulation, statuses
from triggers import has_reached, module, step

HOST = {
    "findings": "{{ found[inventory_hostname] | default([]) }}",
    "ansible_connection": "{{ 'ssh' if inventory_hostname == gone | default('') else 'local' }}",
    "ansible_ssh_common_args": "-o ProxyCommand=false",
}


def damage(points):
    return [
        {
            "id": "data-damaged",
            "severity": "blocker",
            "message": f"Shard 1 lost {points} points",
            "remedy": "fix",
            "subjects": ["1"],
            "amount": points,
        }
    ]


def save(fleet, **extra):
    run = fleet.run(reports="saved", fleet_plan_only=True, **extra)
    assert run.report["plan"]["verdict"] == "go", run.text
    return str(run.reports / "plan.json")


def test_a_saved_plan_accepts_only_what_it_showed(tmp_path):
    fleet = Simulation(tmp_path, a=HOST, b=HOST)
    plan = save(fleet, found={"a": damage(5)}, fleet_accept="data-damaged@a")
    now = {"fleet_plan": plan, "found": {"a": damage(9), "b": damage(5)}, "fleet_accept": "data-damaged"}
    run = fleet.run(**now)
    assert (run.code != 0, fleet.events) == (True, []), run.text
    assert [node for node in "ab" if run.is_stopped_by("data-damaged", node)] == ["b"]
    assert (run.offered("fleet_plan_only"), run.offered("fleet_skip_refused")) == ("true", "1")

    part = fleet.run("--limit", "a", **now)
    assert (part.code, fleet.events) == (0, ["upgrade a"]), part.text


def test_a_saved_plan_runs_without_a_lost_host_and_one_that_is_back(tmp_path):
    fleet = Simulation(tmp_path, a=HOST, b=HOST, c=HOST)
    plan = save(fleet, gone="a", fleet_accept="node-unreachable")
    run = fleet.run(fleet_plan=plan, gone="b", fleet_accept="node-unreachable")
    assert statuses(run) == {"a": "refused", "b": "refused", "c": "done"}, run.text
    assert fleet.events == ["upgrade c"]


@pytest.mark.parametrize("playbook", ["influxdb", "rehearse", "status", "cleanup", "influxdb_rebalance"])
def test_an_unknown_host_stops_every_playbook(tmp_path, playbook):
    fleet = Simulation(tmp_path, a=HOST, b={"fleet_accept": ["one-way@typo"]})
    run = fleet.run(playbook=playbook, fleet_hosts="influxdb", gone="a")
    assert run.code != 0
    errors = [entry["msg"] for entry in run.log.events("failed")]
    assert "one-way@typo" in (run.refusal if playbook == "influxdb" else str(errors)), run.text
    last_started = run.log.events("started")[-1]
    assert step("fleet.check_accept").matches(last_started) or module("fail").matches(last_started)
    assert not has_reached(run, step("fleet.connect")) and not has_reached(
        run, step("influxdb_rehearse.select_package")
    )


def test_a_node_without_a_package_for_its_architecture_is_refused(tmp_path):
    source = {"repository": "influxdb"}
    fleet = Simulation(tmp_path, a={"package": {"amd64": source, "arm64": source}}, b={"package": {"s390x": source}})
    run = fleet.run(fleet_package="{{ package | default({}) }}")
    assert [node for node in "ab" if run.is_stopped_by("package-arch", node)] == ["b"], run.text
