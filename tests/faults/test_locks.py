# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Locks under real Ansible: their renewal, their loss, and a second runner in another PID namespace."""

import json
import os
import re
import signal
import subprocess
from contextlib import suppress

import pytest
import simulated
import user
from conftest import CORE, WORKER
from lock_runners import NEW_CONTAINER, installation, with_quick_renewals
from runs import launch, phrase
from triggers import SOAK, wait_for

from dbfleet_lab.shell import wait_until


class Runners:
    """Runs on the nodes a, b and c, in waves of one."""

    def __init__(self, directory):
        self.directory = directory
        self.inventory = simulated.inventory(directory, {"a": {}, "b": {}, "c": {}})
        self.runs = []

    def start(self, *options, playbook="influxdb", prefix=(), **extra):
        reports = self.directory / f"run{len(self.runs)}"
        settings = {
            "fleet_report_dir": str(reports),
            "fleet_canary": 0,
            "fleet_wave_limit": 1,
            "fleet_path": "influxdb",
        }
        if playbook == "influxdb":
            settings.update(fleet_target_version="1.4.3", fleet_package={"repository": "influxdb"})
        command = installation().command(playbook, self.inventory, {**settings, **extra}, *options)
        output = reports.with_suffix(".txt")
        self.runs.append(launch(installation(), [*prefix, *command], output, reports))
        return self.runs[-1]

    def elsewhere(self, *options, **extra):
        return self.start(*options, prefix=NEW_CONTAINER, **extra).wait()

    def soaking(self):
        """Return a run that has upgraded a, and waits before b."""
        run = self.start(fleet_soak_time=1140)
        wait_for(run, *SOAK)
        assert self.events == ["upgrade a"], run.text
        return run

    def hook(self, name, command):
        path = self.directory / f"{name}.yml"
        path.write_text(json.dumps([{"raw": f"cd {self.directory}; {command}"}]))
        return {f"fleet_hook_{name}": str(path)}

    def expire_locks(self):
        """Date every heartbeat back to 1970."""
        for lock in self.directory.glob("*/lock"):
            lock.write_text(json.dumps({**json.loads(lock.read_text()), "renewed": 0}))
            journal = lock.with_name("journal.jsonl")
            journal.touch()
            os.utime(journal, (0, 0))

    @property
    def events(self):
        return (self.directory / "events").read_text().splitlines()


@pytest.fixture
def runners(tmp_path):
    runners = Runners(tmp_path)
    yield runners
    for run in runners.runs:
        with suppress(ProcessLookupError):
            run.kill()


def processes(inventory):
    """Return the ids of ansible-playbook and its forks."""
    return subprocess.run(["pgrep", "-f", str(inventory)], capture_output=True, check=False).stdout.split()


@pytest.mark.sample
def test_locks_hold_through_a_soak_and_expire_after_the_run(runners, tmp_path):
    first = runners.soaking()
    runners.expire_locks()
    first.wait_until(
        "the locks are renewed", lambda: all(journal.stat().st_mtime for journal in tmp_path.glob("*/journal.jsonl"))
    )
    second = runners.elsewhere()
    assert (second.code != 0, runners.events) == (True, ["upgrade a"]), second.text
    assert second.is_stopped_by("lock-held")

    os.killpg(first.process.pid, signal.SIGTERM)
    wait_until("the run has ended", lambda: not processes(runners.inventory))
    runners.expire_locks()
    third = runners.elsewhere(fleet_target_version="1.4.2", fleet_hosts="b,c")
    assert (third.code, runners.events) == (0, ["upgrade a", "upgrade b", "upgrade c"]), third.text


def test_the_advice_after_a_killed_job_works(runners, tmp_path):
    first = runners.start(**runners.hook("before_node", "touch waits; while test -e waits; do sleep 0.2; done"))
    first.wait_until("the hook waits", (tmp_path / "waits").exists)
    first.kill()
    (tmp_path / "waits").unlink()

    refused = runners.elsewhere("--check")
    assert re.search(phrase("lock expires in") + r" \d+ s", refused.message("lock-held")), refused.text
    advice = re.search(r"(-e) (\w+=true)", refused.remedy("lock-held")).groups()
    for options in (["--check"], []):
        run = runners.elsewhere(*advice, *options, playbook="recover")
        assert run.code == 0, run.text
    assert list(tmp_path.glob("*/lock")) == []


def test_a_run_leaves_the_nodes_alone_whose_locks_it_has_lost(runners, tmp_path):
    run = runners.start(
        **runners.hook("before_node", """rm a/lock b/lock; echo '{"run_id": "other"}' > c/lock"""),
        **runners.hook("always", "echo always >> events"),
    ).wait()
    assert run.statuses() == {"a": "failed", "b": "held", "c": "held"}, run.text
    assert all(phrase("lock of the node was") in node["outcome"]["reason"] for node in run.nodes.values())
    assert (run.code != 0, runners.events) == (True, [])
    assert [lock.parent.name for lock in tmp_path.glob("*/lock")] == ["c"]


def test_a_lock_is_renewed_over_ssh_with_the_host_s_own_become_password(fleet, tmp_path):
    """The keeper is forked for a host that has neither SSH nor become, and ends while the playbook goes on."""
    one = fleet("--nodes", "1", "--hardened", "077", "--untidy", "warnings")
    one.sh("influx1", "echo deploy:s3cr3t | chpasswd; sed -i 's/NOPASSWD: *//' /etc/sudoers.d/*")
    one.sh("influx1", "echo 'Defaults requiretty,timestamp_timeout=0' >> /etc/sudoers.d/lab")
    one.sh("influx1", "! su deploy -c 'sudo -n true'")
    (tmp_path / "host_vars").mkdir()
    variables = {
        "influx1": {"ansible_become_password": "{{ secret }}", "secret": "s3cr3t", "state": "/var/lib/dbfleet"},
        "localhost": {"ansible_become": False, "state": str(tmp_path / "state")},
    }
    for host, values in variables.items():
        (tmp_path / "host_vars" / host).write_text(json.dumps(values))
    lock = {"run_id": "r1", "state_dir": "{{ state }}"}
    keepers = f"pgrep -f {one.inventory.parent}/[p]lay.yml | wc -l"
    tasks = [
        {"operation": {"name": "node_lock", "options": lock}, "throttle": 1},
        {"wait_for": {"path": "{{ state }}/journal.jsonl", "timeout": 90}},
        {"operation": {"name": "node_lock", "options": {**lock, "state": "free"}}},
        # Only ansible-playbook and this task's worker remain.
        {"raw": f"until test $({keepers}) = 2; do sleep 0.2; done", "run_once": True, "timeout": 90},
    ]
    playbook = tmp_path / "play.yml"
    playbook.write_text(
        json.dumps([{"hosts": "localhost,influx1", "become": True, "gather_facts": False, "tasks": tasks}])
    )
    installed = with_quick_renewals(user.install(CORE, f"locks-{WORKER}"))
    output = tmp_path / "output.txt"
    run = launch(installed, installed.command(str(playbook), one.inventory, {}), output, tmp_path).wait()
    assert run.code == 0, run.text
