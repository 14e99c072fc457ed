# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Whole rollouts on simulated nodes, in which random SSH calls are slow, freeze their host, or cancel the job.

A hook drains each node. DBFLEET_SEEDS="7 8 9" tries other seeds.
"""

import json
import os
import random
import shutil
from pathlib import Path

import pytest
from conftest import wait_for_workers
from simulated_fleet import Simulation

SEEDS = os.environ.get("DBFLEET_SEEDS", "0 1 2 3 4 5").split()
HOSTS = ("a1", "a2", "b1", "c1")
CALLS = 20
"""A node's upgrade takes at least so many."""
SETTINGS = {
    "fleet_hook_before_node": "drain.yml",
    "fleet_hook_always": "return.yml",
    "fleet_reconnect_timeout": 30,
    "fleet_skip_refused": 1,
}


def simulation(directory):
    connection = {
        "ansible_connection": "ssh",
        "ansible_ssh_executable": shutil.copy(Path(__file__).with_name("faulty-ssh"), directory),
        "ansible_ssh_transfer_method": "piped",
    }
    (directory / "drain.yml").write_text(json.dumps([{"raw": "touch {{ fleet_state_dir }}/drained"}]))
    (directory / "return.yml").write_text(json.dumps([{"raw": "rm -f {{ fleet_state_dir }}/drained"}]))
    return Simulation(directory, **{host: {**connection, "fleet_cluster": host[0]} for host in HOSTS})


def hosts_with(directory, name):
    return {file.parent.name for file in directory.glob(f"*/{name}")}


@pytest.mark.parametrize("seed", [int(seed) for seed in SEEDS])
def test_every_run_ends_and_names_the_drained_nodes_and_retries_finish(tmp_path, seed):
    generator = random.Random(seed)
    fleet = simulation(tmp_path)
    faults = ["slow", "frozen", generator.choice(["TERM", "KILL"])]
    for host, fault in zip(generator.sample(HOSTS, len(faults)), faults, strict=True):
        (tmp_path / host / "fault").write_text(f"{generator.randint(1, CALLS)} {fault}\n")
    forks = str(generator.choice([2, 5]))

    for _attempt in range(3):  # the freeze and the cancel may each cost one
        run = fleet.start("--forks", forks, **SETTINGS)
        (tmp_path / "pid").write_text(str(run.process.pid))
        run.wait()
        wait_for_workers(fleet)
        named = {host for entry in run.report["run"].get("out_of_service", ()) for host in entry["nodes"]}
        drained = hosts_with(tmp_path, "drained")
        assert drained <= named, run.text
        assert not {"a1", "a2"} <= drained, run.text
        for host in hosts_with(tmp_path, "frozen"):
            (tmp_path / host / "frozen").unlink()
        if run.code == 0:
            break

    assert (run.code, run.report["outcome"], named) == (0, "complete", set()), run.text
    assert {(tmp_path / host / "version").read_text().strip() for host in HOSTS} == {"1.4.3"}
    assert not hosts_with(tmp_path, "fault")

    again = fleet.run("--forks", forks, **SETTINGS)
    assert (again.code, fleet.events) == (0, []), again.text
    for expected in (sorted(f"rollback {host}" for host in HOSTS), []):
        undo = fleet.run(playbook="rollback", fleet_path="influxdb", fleet_rollback_run=str(tmp_path / "report"))
        assert (undo.code, sorted(fleet.events)) == (0, expected), undo.text
