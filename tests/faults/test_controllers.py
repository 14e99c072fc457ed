# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Runs that a program controls: jobs on ansible-runner workers that share no directory, as in AWX, and the JSON callback."""

import json
import os
import subprocess
import sys
from pathlib import Path

import pytest
import venvs
import yaml
from conftest import CORE, installation, packages
from runs import FindingId, phrase, unpacked

from dbfleet_lab.shell import PATIENCE

STREAM = '"$0" transmit job -p site.yml --ident job "$@" | "$0" worker --private-data-dir worker | "$0" process results'
SITE = [
    {"hosts": "influxdb", "gather_facts": False, "tasks": [{"name": "Before", "debug": {"msg": "before"}}]},
    {"import_playbook": "dbfleet.upgrade.influxdb", "when": "upgrades | bool"},
    {"hosts": "influxdb", "gather_facts": False, "tasks": [{"name": "After", "debug": {"msg": "after"}}]},
]


class Job:
    def __init__(self, nodes, name, *options, playbook="influxdb", inventory=None, site=None, **extra):
        self.directory = nodes.folder / name
        version, package = nodes.release
        files = {
            "project/site.yml": site or [{"import_playbook": f"dbfleet.upgrade.{playbook}"}],
            "inventory/hosts.yml": inventory or yaml.safe_load(nodes.inventory.read_text()),
            "env/extravars": {
                "fleet_target_version": version,
                "fleet_package": {"file": str(packages() / package)},
                **extra,
            },
        }
        for path, content in files.items():
            (self.directory / "job" / path).parent.mkdir(parents=True)
            (self.directory / "job" / path).write_text(json.dumps(content))
        with open(self.directory / "output.txt", "wb") as output:
            self.process = subprocess.Popen(
                ["sh", "-c", STREAM, Path(sys.executable).parent / "ansible-runner", *options],
                cwd=self.directory,
                env={**os.environ, **installation(nodes.core).settings},
                stdout=output,
                stderr=output,
            )

    def events(self):
        self.process.wait(PATIENCE)
        return [json.loads(file.read_text()) for file in (self.directory / "results").glob("**/job_events/*.json")]

    def artifacts(self):
        stats = [event["event_data"] for event in self.events() if event["event"] == "playbook_on_stats"]
        assert stats, (self.directory / "output.txt").read_text()
        return stats[0]["artifact_data"]


def artifacts(jobs):
    return {name: value for job in jobs for name, value in job.artifacts().items()}


def test_slices_are_planned_upgraded_and_merged_through_artifacts(fleet):
    two = fleet("--nodes", "2")
    plans = artifacts([Job(two, f"plan{k}", fleet_slice=f"{k}/2", fleet_plan_only=True) for k in (1, 2)])
    assert [plan["ok"] for plan in plans.values()] == [True, True]
    [changed] = (
        Job(two, "changed", fleet_slice="1/2", fleet_plan="artifact", fleet_canary=2, **plans).artifacts().values()
    )
    assert changed["outcome"] == "refused" and "canar" in unpacked(changed, "plan")["verdict_reason"]

    results = artifacts([Job(two, f"run{k}", fleet_slice=f"{k}/2", fleet_plan="artifact", **plans) for k in (1, 2)])
    merged = Job(two, "merge", playbook="report", **results).artifacts()["fleet_merged"]
    assert merged["ok"] and unpacked(merged, "report")["totals"]["status"] == {"done": 2}
    assert {two.version(node) for node in two.hosts} == {"1.4.3"}


def sliced(nodes, host):
    """Return an inventory with one host, named by its address, as job slicing leaves it."""
    whole = yaml.safe_load(nodes.inventory.read_text())
    variables = {**whole.get("all", {}).get("vars", {}), **whole["influxdb"].get("vars", {}), **nodes.portable(host)}
    address = variables.pop("ansible_host")
    variables["fleet_cluster_members"] = [nodes.address(name) for name in nodes.hosts]
    return {"all": {"vars": variables}, "influxdb": {"hosts": {address: {}}}}


@pytest.mark.parametrize("split", ["limit", "inventory"])
def test_of_two_jobs_on_one_cluster_only_one_changes_a_node(fleet, split):
    if split == "limit":
        two = fleet("--nodes", "2")
        jobs = [Job(two, host, "--limit", host, fleet_cluster="east") for host in two.hosts]
    else:
        # A member that a job's inventory lacks is reached with the login of the group all.
        two = fleet("--nodes", "2", "--untidy", "warnings,hosts,products")
        jobs = [Job(two, host, inventory=sliced(two, host), fleet_cluster="east") for host in two.hosts]
    loser, winner = sorted(artifacts(jobs).values(), key=lambda artifact: artifact["ok"])
    assert winner["ok"], winner["verdict"]
    assert FindingId("cluster-busy") in loser["verdict"]
    assert sorted(two.version(node) for node in two.hosts) == ["1.3.9", "1.4.3"]


def test_a_conditional_import_under_ansible_runner(fleet):
    one = fleet()
    for upgrades, version in ((False, "1.3.9"), (True, "1.4.3")):
        job = Job(one, f"site-{upgrades}", site=SITE, upgrades=upgrades)
        events = job.events()
        succeeded = [event["event_data"]["task"] for event in events if event["event"] == "runner_on_ok"]
        assert {"Before", "After"} <= set(succeeded)
        assert not [event for event in events if event["event"] == "runner_on_failed"]
        assert [result["ok"] for result in job.artifacts().values()] == [True] * upgrades
        assert one.version("influx1") == version


def test_a_conditional_import_with_the_json_callback(fleet):
    one, there = fleet(), installation(CORE)
    [community] = venvs.environment("community").glob("lib/*/site-packages/ansible_collections")
    environment = {**os.environ, **there.settings, "ANSIBLE_STDOUT_CALLBACK": "ansible.posix.json"}
    environment["ANSIBLE_COLLECTIONS_PATH"] += f":{community}"
    site = one.folder / "site.yml"
    site.write_text(json.dumps(SITE))
    for upgrades, version in ((False, "1.3.9"), (True, "1.4.3")):
        settings = {**one.target(), "fleet_report_dir": str(one.folder / "reports"), "upgrades": upgrades}
        command = there.command(str(site), one.inventory, settings)
        done = subprocess.run(command, env=environment, capture_output=True, text=True, check=False, timeout=PATIENCE)
        assert done.returncode == 0, done.stderr
        document = json.loads(done.stdout)
        assert document["plays"][-1]["tasks"][0]["hosts"]["influx1"]["msg"] == "after"
        assert document["stats"]["influx1"]["failures"] == 0
        assert (phrase("passed data verification") in done.stderr) == upgrades
        assert one.version("influx1") == version
