# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The engine under real Ansible, on simulated nodes: limits, waves, lost hosts, hooks and artifacts."""

import json
import re

import defaults
import pytest
import simulated
from conftest import WORKER
from runs import launch, phrase
from simulated_fleet import A, B, Simulation, installation, statuses


@pytest.mark.sample
def test_waves_keep_their_order_under_a_limit_and_survive_a_lost_wave(tmp_path, monkeypatch):
    monkeypatch.setenv("ANSIBLE_STRATEGY", "free")
    monkeypatch.setenv("ANSIBLE_ANY_ERRORS_FATAL", "1")
    fleet = Simulation(tmp_path, c1={}, a1={**A, "lost": True}, a2=A, b1=B, b2=B, out={})
    run = fleet.run("--limit", "!out", fleet_canary=0, fleet_wave_limit=1)
    assert fleet.events == ["upgrade b1", "upgrade c1", "upgrade b2"], run.text
    assert statuses(run) == {"a1": "unreachable", "a2": "held", "b1": "done", "b2": "done", "c1": "done"}
    assert run.code != 0
    assert [lock.parent.name for lock in tmp_path.glob("*/lock")] == ["a1"]


def test_a_failed_canary_holds_back_every_cluster(tmp_path):
    fleet = Simulation(tmp_path, a1={"failing": "after_node"}, b1={})
    run = fleet.run(**fleet.hooks())
    assert statuses(run) == {"a1": "rolled_back", "b1": "held"}, run.text


def test_a_cluster_changes_serially_past_an_unreachable_node(tmp_path):
    gone = {"ansible_connection": "ssh", "ansible_ssh_common_args": "-o ProxyCommand=false"}
    fleet = Simulation(tmp_path, a1=A, a2={**A, **gone}, a3=A)
    run = fleet.run(fleet_accept=["node-unreachable"])
    assert fleet.events == ["upgrade a1", "upgrade a3"], run.text
    back = fleet.run(playbook="rollback", fleet_hosts="influxdb", fleet_path="influxdb")
    assert (back.code != 0, statuses(back)) == (True, {"a1": "done", "a2": "refused", "a3": "done"}), back.text
    assert fleet.events == ["rollback a1", "rollback a3"]
    assert back.plan["waves"] == [["a1"], ["a3"]]


def test_a_rollback_needs_a_selection_of_hosts(tmp_path):
    run = Simulation(tmp_path, a1={}).run(playbook="rollback")
    assert run.code != 0
    assert "fleet_hosts=" in run.refusal


def test_the_nodes_of_a_wave_run_in_parallel(tmp_path):
    fleet = Simulation(tmp_path, a1={}, b1={})
    meet = "cd {{ fleet_state_dir }}; touch here; timeout 60 sh -c 'until ls ../a1/here ../b1/here; do sleep 0.1; done'"
    (tmp_path / "meet.yml").write_text(json.dumps([{"raw": meet}]))
    run = fleet.run(fleet_canary=0, fleet_hook_before_node="meet.yml")
    assert run.code == 0, run.text


@pytest.mark.parametrize(("options", "status"), [(("--limit", "a1"), "unknown"), ((), "unreachable")])
def test_losing_every_host_replaces_a_successful_report(tmp_path, options, status):
    fleet = Simulation(tmp_path, a1={"lost": True})
    assert fleet.run(fleet_plan_only=True).report["ok"]
    run = fleet.run(*options)
    assert (run.code != 0, run.report["ok"], statuses(run)) == (True, False, {"a1": status})
    assert run.report["outcome"] == ("unfinished" if status == "unknown" else "failed")
    assert phrase("nothing was changed") not in run.report["verdict"].lower()


@pytest.mark.sample
def test_each_hook_runs_in_order_and_its_failure_counts(tmp_path):
    fleet = Simulation(
        tmp_path, good={}, early={"failing": "before_node"}, late={"failing": "after_node"}, last={"failing": "always"}
    )
    run = fleet.run(fleet_canary=0, **fleet.hooks())
    assert {host: " ".join(line.split()[0] for line in fleet.events if line.endswith(host)) for host in run.nodes} == {
        "good": "before_node upgrade after_node always",
        "early": "before_node on_failure always",
        "late": "before_node upgrade after_node rollback on_failure always",
        "last": "before_node upgrade after_node always",
    }, run.text
    assert statuses(run) == {"good": "done", "early": "failed", "late": "rolled_back", "last": "failed"}
    assert "after_node" in run.nodes["late"]["reason"] and "Smoke" in run.nodes["late"]["reason"]
    assert "s3cr3t" not in json.dumps(run.report)
    assert any(re.search("always .*good, early, late, last.*hook.yml", note) for note in run.report["plan"]["notes"])

    assert [entry["nodes"] for entry in run.report["run"]["out_of_service"]] == [["last"]]

    retry = fleet.run("--limit", "good,last", **fleet.hooks())
    assert retry.code != 0
    assert len([note for note in retry.plan["notes"] if " on last" in note]) == 4  # three hooks, and why they run
    assert fleet.run("--limit", "good,last", failing="", **fleet.hooks()).code == 0
    assert fleet.events == ["after_node last", "always last"]
    assert (
        fleet.run("--limit", "last", playbook="rollback", fleet_path="influxdb", failing="", **fleet.hooks()).code == 0
    )
    assert fleet.events == ["before_node last", "rollback last", "after_node last", "always last"]


@pytest.mark.parametrize("content", [None, "- no_such_module: {}", "- [", "key: value"])
def test_a_broken_hook_stops_the_run_before_any_change(tmp_path, content):
    fleet = Simulation(tmp_path, a1={})
    if content:
        (tmp_path / "bad.yml").write_text(content)
    run = fleet.run(fleet_hook_after_node="bad.yml")
    assert (run.code != 0, fleet.events) == (True, [])


def test_a_wave_that_would_start_after_the_deadline_is_left_for_later(tmp_path):
    fleet = Simulation(tmp_path, a1=A, a2=A, a3=A)
    run = fleet.run(fleet_deadline="1h", fleet_soak_time="2h")
    assert (run.code, statuses(run)) == (0, {"a1": "done", "a2": "later", "a3": "later"}), run.text
    assert not list(tmp_path.glob("*/lock"))


def test_a_cluster_continues_after_a_member_that_an_earlier_run_upgraded(tmp_path):
    fleet = Simulation(tmp_path, a1=A, a2=A)
    assert statuses(fleet.run(fleet_pause_after=1)) == {"a1": "done", "a2": "later"}
    run = fleet.run()
    assert (run.code, statuses(run), fleet.events) == (0, {"a1": "nothing", "a2": "done"}, ["upgrade a2"]), run.text


def test_task_timeout_does_not_interrupt_a_change(tmp_path, monkeypatch):
    monkeypatch.setenv("ANSIBLE_TASK_TIMEOUT", "15")
    run = Simulation(tmp_path, a1={"delay": 17}).run()
    assert (run.code, statuses(run)) == (0, {"a1": "done"}), run.text


def test_reports_of_slices_merge_only_when_all_are_there(tmp_path):
    fleet = Simulation(tmp_path, a1=A, b1={}, a2=A)
    merge = {"playbook": "report", "fleet_report_sources": [str(tmp_path / "slice-*")]}
    assert set(fleet.run(fleet_slice="1/2", reports="slice-1").nodes) == {"a1", "a2"}
    assert "2/2" in fleet.run(**merge).error_of("fleet.render_report")
    fleet.run(fleet_slice="2/2", reports="slice-2", fleet_plan_only=True)
    assert fleet.run(**merge).code != 0
    fleet.run(fleet_slice="2/2", reports="slice-2")
    run = fleet.run("--limit", "b1", **merge)
    assert (run.code, statuses(run)) == (0, dict.fromkeys(["a1", "a2", "b1"], "done"))


def test_preflight_is_shown_as_failed_until_the_blocker_is_accepted(tmp_path):
    blocked = {"findings": [{"id": "risk", "severity": "blocker", "message": "A risk", "remedy": "Accept it"}]}
    run = Simulation(tmp_path, a1=blocked, b1={**blocked, "fleet_accept": "risk"}).run()
    assert {name: node["timeline"][0]["status"] for name, node in run.nodes.items()} == {"a1": "failed", "b1": "ok"}


def test_a_pattern_without_hosts_is_refused(tmp_path):
    run = Simulation(tmp_path, a1={}).run(fleet_hosts="typo")
    assert run.code != 0
    assert run.console.count(phrase("matches no host")) == 1


@pytest.mark.parametrize("failing", [["a1"], ["a1", "b1"]])
def test_the_callback_prints_a_failure_once(tmp_path, monkeypatch, failing):
    monkeypatch.setitem(installation().settings, "ANSIBLE_STDOUT_CALLBACK", "dbfleet.upgrade.fleet")
    fleet = Simulation(tmp_path, **{host: {} for host in failing})
    (tmp_path / "hook.yml").write_text(
        json.dumps([{"fail": {"msg": "smoke on {{ inventory_hostname }}"}, "loop": [1]}])
    )
    run = fleet.run(fleet_canary=0, fleet_hook_after_node="hook.yml")
    output = run.console
    assert statuses(run) == dict.fromkeys(failing, "rolled_back")
    assert [output.count(f"smoke on {host}") for host in failing] == [1] * len(failing)
    assert "One or more items failed" not in output


@pytest.mark.parametrize(
    ("settings", "error"),
    [
        ({"fleet_soak_time": "soon"}, "fleet_soak_time is"),
        ({"fleet_package": "absent.deb"}, "absent.deb"),
        ({"fleet_target_version": "1.2.4"}, phrase("an upgrade never downgrades")),
    ],
)
def test_the_default_callback_prints_a_refusal_once(tmp_path, settings, error):
    run = Simulation(tmp_path, a1={}, b1={}).run(**settings)
    output = run.console
    assert run.code != 0
    assert sum(error in line for line in output.splitlines()) == 1, output
    assert not re.search("One or more items failed|The filter plugin", output)


def test_the_default_callback_fails_one_task_with_a_hook_error(tmp_path):
    (tmp_path / "hook.yml").write_text(json.dumps([{"fail": {"msg": "smoke on {{ inventory_hostname }}"}}]))
    run = Simulation(tmp_path, a1={}).run(fleet_hook_after_node="hook.yml")
    tasks = run.console.split("\nTASK [")
    assert ["fatal:" in task for task in tasks if "smoke on a1" in task] == [True, False]  # the hook, then the summary
    assert "smoke on a1" in run.nodes["a1"]["reason"]


STEP_PLAY = """
- hosts: a1
  gather_facts: false
  vars: {fleet_role: a play variable, ansible_python_interpreter: "{{ ansible_playbook_python }}"}
  module_defaults:
    group/dbfleet.upgrade.all: {}
  tasks:
    - import_role: {name: dbfleet.upgrade.fleet, tasks_from: settings}
      vars: {fleet_path: influxdb, fleet_hook_always: !unsafe "{{ 6 * 7 }}"}
    - assert: {that: [fleet_role == 'influxdb', "'*' in fleet_request.hooks.always", "'fleet_role' not in ansible_facts"]}
    - set_fact:
        fleet_run: {id: r, direction: upgrade}
        fleet_planning: {plan: {nodes: [{name: a1, state: upgrade, to: "1.4.3"}]}}
      delegate_to: localhost
      delegate_facts: true
    - import_role: {name: dbfleet.upgrade.fleet, tasks_from: stage}
      vars: {fleet_state_dir: /dev/null/state}
    - assert: {that: [fleet_plan_node.to == '1.4.3', "'/dev/null' in fleet_outcome.reason"]}
    - import_role: {name: dbfleet.upgrade.fleet, tasks_from: stage}
      ignore_unreachable: true
      vars: {ansible_connection: ssh, ansible_ssh_common_args: -o ProxyCommand=false}
    - assert: {that: "fleet_outcome.reason is search('(via|over) ssh')"}
"""


@pytest.mark.sample
@pytest.mark.smoke
@pytest.mark.parametrize("core", [defaults.OLDEST_CORE, "2.19", defaults.CORE])
def test_a_step_sets_facts_as_set_fact_does_and_a_rescue_gets_those_of_a_failed_one(tmp_path, core):
    """How it does so differs between these versions.

    The lock fails after the step has set a fact: first on its directory, then on a lost connection that is ignored.
    ssh reports a closed connection or a broken pipe, depending on how soon its proxy command exits.
    """
    there, output = simulated.install(core, f"steps-{WORKER}"), tmp_path / "output.txt"
    (tmp_path / "play.yml").write_text(STEP_PLAY)
    command = there.command(str(tmp_path / "play.yml"), simulated.inventory(tmp_path, {"a1": {}}), {})
    run = launch(there, command, output, tmp_path).wait()
    assert run.code == 0, run.text
    assert run.recap("rescued") == {"a1": 2}
    assert "fleet_plan_node" not in run.console
