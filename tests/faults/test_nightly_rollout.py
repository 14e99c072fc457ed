# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The nightly rollout of docs/pipelines.md, with its commands, over twelve InfluxDB servers and a CouchDB cluster."""

from __future__ import annotations

import json
import os
import re
import shlex
import signal
from collections import Counter

import couchdb_fleet as couchdb
import yaml
from conftest import CORE, TESTS, installation, packages, succeed
from manual import example
from runs import launch
from triggers import NODE_FINISHED, SOAK, after, step, wait_for
from vendor_versions import FIRST, LAST, NEW, OLD, needs, needs_influxdb

pytestmark = [needs_influxdb, needs(LAST)]
PAGE = (TESTS.parent / "docs" / "pipelines.md").read_text(encoding="utf-8")
[SETTINGS] = re.findall(r"(?s)```yaml\n(.*?)```", PAGE)
LONGEST_RUN = 3600


class Pipeline:
    def __init__(self, directory, influx, couch):
        self.directory = directory
        self.count = 0
        self.groups = {one.playbook: yaml.safe_load(one.inventory.read_text())[one.playbook] for one in (influx, couch)}
        for one in (influx, couch):
            self.groups[one.playbook]["hosts"] = {node: one.portable(node) for node in one.hosts}
        self.groups["cloudant_db"].setdefault("vars", {})["fleet_package"] = couchdb.package(LAST)
        (directory / "rollout.yml").write_text(SETTINGS)

    def release(self, package):
        self.groups["influxdb"].setdefault("vars", {})["fleet_package"] = str(package)

    def start(self, job="nightly", run_id="", **overrides):
        self.count += 1
        (self.directory / "inventory.yml").write_text(json.dumps({"databases": {"children": self.groups}}))
        [command] = example("gitlab_nightly")[job]["script"]
        extra = {"fleet_soak_time": 1, "fleet_cache_dir": str(self.directory / "cache"), **overrides}
        environment = f"RUN_ID={run_id} ANSIBLE_STDOUT_CALLBACK=dbfleet.upgrade.fleet"
        script = f"cd {self.directory}; export {environment}; exec {command} -e {shlex.quote(json.dumps(extra))}"
        output = self.directory / f"job-{self.count}.txt"
        return launch(installation(CORE), ["sh", "-c", script], output, self.directory / "fleet-report")


def ends(run, outcome):
    """Require a run's outcome, and return its nodes' statuses."""
    run.process.wait(LONGEST_RUN)
    assert (run.report["outcome"], run.code == 0) == (outcome, outcome in ("paused", "complete")), run.text
    return {name: node["status"] for name, node in run.nodes.items()}


def done(statuses):
    return {name for name, status in statuses.items() if status == "done"}


def that_starts_nowhere(package, directory):
    succeed(["dpkg-deb", "--raw-extract", str(package), str(directory / "bad")])
    [unit] = (directory / "bad").rglob("influxdb.service")
    unit.write_text(unit.read_text().replace("[Service]", "[Service]\nExecStartPre=/bin/false"))
    succeed(["dpkg-deb", "-Zgzip", "-z1", "--build", str(directory / "bad"), str(directory / "bad.deb")])
    return directory / "bad.deb"


def test_a_nightly_rollout(fleet, tmp_path):
    influx = fleet("--version", OLD, "--nodes", "12")
    couch = fleet("--product", "couchdb", "--version", FIRST, "--nodes", "3", "--balancers", "0", kind=couchdb.Cluster)
    pipeline = Pipeline(tmp_path, influx, couch)
    package = min(packages().glob(f"influxdb_{NEW}*.deb"))
    for node in influx.hosts:
        influx.sh(node, "curl -sf localhost:8086/query -d 'q=CREATE DATABASE kept'")
        influx.sh(node, "curl -sf localhost:8086/write?db=kept -d 'm v=4711 1'")

    # A bad release stops itself, even without a canary and a pause.
    pipeline.release(that_starts_nowhere(package, tmp_path))
    run = pipeline.start(fleet_hosts="influxdb", fleet_canary=0, fleet_pause_after=0, fleet_wave_limit=1)
    assert Counter(ends(run, "failed").values()) == {"rolled_back": 2, "held": 10}

    # The canary crashes, and systemd restarts it. That also holds the next night.
    pipeline.release(package)
    run = pipeline.start(fleet_soak_time=15)
    wait_for(run, *SOAK)
    influx.sh("influx1", "pkill -9 -x influxd")
    statuses = ends(run, "failed")
    assert (statuses["influx1"], done(statuses)) == ("relapsed", {"db1"})
    run = pipeline.start(fleet_hosts="influx1,influx2")
    ends(run, "refused")
    assert run.is_stopped_by("node-relapsed", "influx1"), run.text
    pipeline.groups["influxdb"]["vars"]["fleet_accept"] = ["node-relapsed@influx1"]

    # A host is off, and a changed node is restarted by hand.
    last_host = pipeline.groups["influxdb"]["hosts"]["influx12"]
    last_host["ansible_port"] = 1
    run = pipeline.start(fleet_soak_time=15)
    wait_for(run, *SOAK)
    influx.sh("influx2", "systemctl restart influxdb")
    statuses = ends(run, "partial")
    assert (statuses["influx12"], statuses["influx2"], len(done(statuses))) == ("refused", "done", 4)
    del last_host["ansible_port"]

    # The job is canceled in its second wave.
    run = pipeline.start()
    wait_for(run, NODE_FINISHED, after(step("fleet.start_wave")))
    os.killpg(run.process.pid, signal.SIGTERM)
    finished = done(ends(run, "unfinished"))
    assert finished == {"db3", "influx5"}
    run_id = run.report["run"]["id"]

    ends(pipeline.start(fleet_pause_after=0), "complete")
    couchdb.is_whole(couch, LAST)

    assert done(ends(pipeline.start("undo", run_id), "complete")) == finished
    assert done(ends(pipeline.start("undo", run_id), "complete")) == set()
    assert couch.versions() == [LAST, LAST, FIRST]
    for node in influx.hosts:
        assert influx.version(node).lstrip("v") == (OLD if node in finished else NEW)
        assert "4711" in influx.sh(node, "curl -sf localhost:8086/query?db=kept -d 'q=SELECT v FROM m'")
