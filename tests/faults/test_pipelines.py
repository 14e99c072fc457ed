# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Runs the commands of docs/examples/pipelines on simulated nodes, as the runners of GitLab and GitHub do."""

from __future__ import annotations

import json
import os
import re
import select
import shutil
import signal
import subprocess
import sys
from pathlib import Path
from string import Template

import pexpect
import pytest
import yaml
from lock_runners import NEW_CONTAINER
from lock_runners import installation as quick_installation
from manual import example
from simulated_fleet import Simulation, installation

from dbfleet_lab.shell import PATIENCE, wait_until

TARGET = {"fleet_target_version": "1.4.3", "fleet_package": {"repository": "influxdb"}}
UPGRADES = ["upgrade a1", "upgrade b1"]
GO = "Verdict: go. 2 nodes"


class Project:
    """A user's repository with two nodes, on a runner that has only Python."""

    def __init__(self, directory):
        self.directory = directory
        self.nodes = Simulation(directory, a1={}, b1={})
        inventory = yaml.safe_load(self.nodes.inventory.read_text())
        inventory["influxdb"]["vars"].update(TARGET, fleet_canary=1)
        collection = next(installation().folder.glob("**/dbfleet/upgrade"))
        files = {
            "inventory.yml": json.dumps({"databases": {"children": inventory}}),
            "requirements.txt": (collection / "requirements.txt").read_text() + "ansible-core\n",
            "requirements.yml": json.dumps({"collections": [{"source": str(collection), "type": "dir"}]}),
            "ansible.cfg": "[defaults]\nlog_path = ansible.log\n",
            "rollout.yml": "fleet_pause_after: 1",
            "secret": "secret",
            "path": "",
        }
        for name, text in files.items():
            (directory / name).write_text(text)
        self.secret = str(directory / "secret")
        self.environment = {name: value for name, value in os.environ.items() if not name.startswith("ANSIBLE_")}
        self.environment["ANSIBLE_HOME"] = str(directory / "home")
        self.environment["PATH"] = f"{Path(sys.base_prefix, 'bin')}:{os.defpath}"
        self.environment["PIP_REQUIRE_VIRTUALENV"] = "1"

    def start(self, script, prefix=(), **variables):
        file = self.directory / "step.sh"
        file.write_text(script + "\n")
        environment = {**self.environment, **variables}
        streams = {"stdin": subprocess.DEVNULL, "stdout": subprocess.PIPE, "stderr": subprocess.STDOUT}
        return subprocess.Popen(
            [*prefix, "bash", "-e", file], cwd=self.directory, env=environment, text=True, **streams
        )

    def run(self, script, succeeds=True, **variables):
        process = self.start(script, **variables)
        output, _errors = process.communicate(timeout=PATIENCE)
        assert (process.returncode == 0) == succeeds, output
        return output

    @property
    def report(self):
        return json.loads((self.directory / "fleet-report" / "report.json").read_text())


@pytest.fixture
def project(tmp_path):
    return Project(tmp_path)


def test_gitlab_saves_a_plan_and_runs_it(project):
    pipeline = example("gitlab")
    project.directory.chmod(0o777)
    given = {"CI_PROJECT_DIR": str(project.directory), "SSH_KEY": project.secret, "VAULT_PASSWORD_FILE": project.secret}
    variables = {name: Template(value).substitute(given) for name, value in pipeline["variables"].items()}
    for job, events in (("plan", []), ("upgrade", UPGRADES)):
        script = "\n".join(pipeline["default"]["before_script"] + pipeline[job]["script"])
        output = project.run(script, **given, **variables)
        assert "TASK [" not in output
        assert GO in output
        assert project.nodes.events == events
        assert (project.directory / pipeline["default"]["artifacts"]["reports"]["junit"]).exists()
    assert project.report["outcome"] == "complete"
    assert (project.directory / "ansible.log").exists()
    assert pipeline["upgrade"]["allow_failure"] is False


def test_github_saves_a_plan_and_runs_it(project):
    pipeline = example("github")
    added_path = project.directory / "path"
    variables = {name: re.sub("/run/secrets/.*", project.secret, value) for name, value in pipeline["env"].items()}
    variables.update(GITHUB_PATH=str(added_path), GITHUB_STEP_SUMMARY="summary")
    for job, events in (("plan", []), ("upgrade", UPGRADES)):
        added_path.write_text("")
        output = ""
        for step in pipeline["jobs"][job]["steps"]:
            path = ":".join([*added_path.read_text().splitlines(), project.environment["PATH"]])
            output += project.run(step.get("run", ""), PATH=path, **variables)
        assert "TASK [" not in output
        assert GO in output
        (project.directory / "fleet-report" / "junit.xml").unlink()  # each job must write it
        assert project.nodes.events == events
    assert project.report["outcome"] == "complete"
    assert project.report["run"]["id"] in (project.directory / "summary").read_text()


def test_githubs_cancel_reaches_ansible(project):
    steps = example("github")["jobs"]["upgrade"]["steps"]
    [command] = [step["run"] for step in steps if "ansible-playbook" in step.get("run", "")]
    process = project.start(command + " -e fleet_plan=", **installation().settings)
    wait_until("the run has started", (project.directory / "fleet-report" / "report.json").exists)
    process.send_signal(signal.SIGTERM)
    process.communicate(timeout=PATIENCE)
    assert project.nodes.events == []


class Drain:
    """A job in a container of its own that has drained a1 in a hook, and waits."""

    def __init__(self, project):
        self.marker = project.directory / "a1" / "drained"
        hooks = {"before_node": "touch drained; sleep 600", "always": "rm drained"}
        variables = {}
        for name, command in hooks.items():
            (project.directory / f"{name}.yml").write_text(
                json.dumps([{"raw": "cd {{ fleet_state_dir }}; " + command}])
            )
            variables[f"fleet_hook_{name}"] = f"{name}.yml"
        (project.directory / "group_vars").mkdir()
        (project.directory / "group_vars" / "all.yml").write_text(json.dumps(variables))
        project.environment.update(quick_installation().settings, ANSIBLE_STDOUT_CALLBACK="dbfleet.upgrade.fleet")
        self.command = "ansible-playbook dbfleet.upgrade.influxdb -i inventory.yml"
        self.job = project.start(self.command, prefix=[*NEW_CONTAINER, "--kill-child"])

    def cancel(self):
        self.job.kill()
        return self.job.communicate(timeout=PATIENCE)[0]


@pytest.fixture
def drain(project):
    drain = Drain(project)
    try:
        wait_until("a1 is drained", lambda: drain.marker.exists() or drain.job.poll() is not None)
        assert drain.marker.exists(), drain.cancel()
        yield drain
    finally:
        drain.job.kill()


def test_the_printed_command_returns_a_node_only_once_its_run_is_dead(project, drain):
    [entry] = project.report["run"]["out_of_service"]
    assert entry["nodes"] == ["a1"]
    assert "lock-held" in project.run(entry["command"], succeeds=False)
    project.run(f"{entry['command']} -e fleet_hosts=b1")  # which the run has only locked
    assert (project.report["outcome"], (project.directory / "b1" / "lock").exists()) == ("paused", True)
    assert entry["command"] in drain.cancel()

    for refused_retry in (drain.command, f"{drain.command} -e fleet_canary=-1"):
        assert entry["command"] in project.run(refused_retry, succeeds=False)
        assert project.report["run"]["out_of_service"] == [entry]
    assert drain.marker.exists()

    project.run(entry["command"])
    assert (drain.marker.exists(), project.nodes.events) == (False, [])
    assert project.report["run"]["out_of_service"] == []


@pytest.mark.parametrize("name", ["gitlab", "gitlab_nightly", "github_recover"])
def test_a_job_returns_the_node_when_nobody_retries(project, drain, name):
    pipeline = example(name)
    if "jobs" in pipeline:
        assert pipeline["on"]["workflow_run"]["workflows"] == [example("github")["name"]]
        assert pipeline["env"] == example("github")["env"]
        *setup, step, _summary = pipeline["jobs"]["recover"]["steps"]
        assert setup == example("github")["jobs"]["plan"]["steps"][: len(setup)]
        command = step["run"]
    else:
        [command] = pipeline["recover"]["script"]
    drain.cancel()
    shutil.rmtree(project.directory / "fleet-report")  # a job that is killed uploads nothing

    output = project.run(command)
    assert (drain.marker.exists(), project.nodes.events) == (False, []), output
    assert project.report["run"]["out_of_service"] == []
    assert [lock.parent.name for lock in project.directory.glob("*/lock")] == ["b1"]


def test_a_night_is_undone_only_with_its_id(project):
    pipeline = example("gitlab_nightly")
    assert pipeline["default"] == example("gitlab")["default"]
    assert pipeline["variables"].items() >= example("gitlab")["variables"].items()
    project.environment.update(installation().settings)
    # A simulated node has no package from which to detect its path.
    nightly, undo = (pipeline[job]["script"][0] + " -e fleet_path=influxdb" for job in ("nightly", "undo"))

    project.run(nightly)
    output = project.run(nightly)
    run_id = project.report["run"]["id"]
    assert f"Run {run_id}" in output.splitlines()

    for option in ("", """ -e '{"fleet_rollback_run": null}'"""):
        project.run(undo + option, succeeds=False, RUN_ID="")
        assert (project.report["outcome"], project.nodes.events) == ("refused", UPGRADES)
    assert (project.directory / "fleet-report" / "earlier" / f"{run_id}.html").exists()

    project.run(undo, RUN_ID=run_id)
    assert project.nodes.events == [*UPGRADES, "rollback b1"]


def test_a_soak_is_not_silent_and_can_be_cut_short(tmp_path):
    nodes = Simulation(tmp_path, a1={}, b1={}, c1={})
    settings = {**TARGET, "fleet_canary": 0, "fleet_wave_limit": 1, "fleet_soak_time": "9h"}
    program, *arguments = installation().command("influxdb", nodes.inventory, settings)
    environment = {**os.environ, **installation().settings, "ANSIBLE_STDOUT_CALLBACK": "dbfleet.upgrade.fleet"}
    with pexpect.spawn(program, arguments, cwd=tmp_path, env=environment, timeout=PATIENCE) as terminal:
        terminal.expect("Pausing for 60 seconds")
        for upgraded in (1, 2):
            terminal.expect("Pausing for 60 seconds")
            assert len(nodes.events) == upgraded
            terminal.expect("continue early")
            press(terminal, "\x03")
            terminal.expect("to continue the play")
            press(terminal, "c")
        terminal.expect(pexpect.EOF)
    assert (terminal.exitstatus, len(nodes.events)) == (0, 3)


def press(terminal, key):
    """Send a key once Ansible reads the terminal. It discards the input that precedes its read."""
    with open(f"/proc/{terminal.pid}/fd/0", "rb", buffering=0, opener=open_without_control) as keyboard:
        terminal.waitnoecho()
        # This space is read or discarded, and either shows that the discarding is over.
        terminal.send(" ")
        wait_until("the input is taken", lambda: not select.select([keyboard], [], [], 0)[0])
    terminal.send(key)


def open_without_control(path, flags):
    return os.open(path, flags | os.O_NOCTTY)


@pytest.mark.parametrize(
    "blank", [{"fleet_wave_limit": None, "fleet_canary": None}, {"fleet_waves": " "}, {"fleet_waves": "[]"}]
)
def test_a_blank_value_does_not_lift_the_wave_limit(tmp_path, blank):
    run = Simulation(tmp_path, a1={}).run(fleet_plan_only=True, **blank)
    plan = json.loads((tmp_path / "report" / "plan.json").read_text())
    assert (plan["wave_limit"], plan["canaries"]) == (10, ["a1"]), run.text
