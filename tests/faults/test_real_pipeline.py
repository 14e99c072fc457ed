# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""A rollout over real servers is canceled and retried, and then meets a frozen, a slow and a bad host.

The tests share one fleet. Each job is a fixture that records what it saw on the nodes. The last can also run alone.
"""

from __future__ import annotations

import json
import os
import signal
from contextlib import ExitStack, contextmanager
from types import SimpleNamespace

import couchdb_fleet as couchdb
import pytest
import yaml
from conftest import Fleet, packages, wait_for_workers
from host_changes import frozen
from triggers import SOAK, after, has_reached, step, wait_for
from vendor_versions import NEW, OLD, needs_influxdb

from dbfleet_lab.clients.couch_load import Load
from dbfleet_lab.clients.influxdb_load import Writer
from dbfleet_lab.shell import wait_until

pytestmark = needs_influxdb

INFLUX_CANARIES = ("influx1", "influx2")
COUCH_CANARIES = ("db1", "other1")
SLOW = "influx3"
BAD = "influx4"
FROZEN = "influx5"
WRITE_INTERVAL = 1.0
GATE = "/run/slow-start"
GATED_UNIT = f"""[Service]
TimeoutStartSec=infinity
ExecStartPre=/bin/sh -c 'while test -e {GATE}; do sleep 1; done'
"""


class AllProducts(Fleet):
    """The inventory of several lab fleets, in which each host has its own package."""

    playbook = "fleet"
    patience = couchdb.Cluster.patience

    def target(self):
        return {"fleet_hosts": f"all:!{BAD}:!{FROZEN}", "influxdb_trial": "never"}


class Site:
    """Five old InfluxDB servers and a new one, a CouchDB cluster behind HAProxy, and another without."""

    def __init__(self, start):
        self.influx = start("--version", OLD, "--nodes", "5", "--data", "none")
        fresh = start("--version", NEW, "--prefix", "fresh", "--data", "none")
        members = ("--product", "couchdb", "--nodes", "3")
        self.balanced = start(*members, "--cluster", "balanced", "--balancers", "1", kind=couchdb.Cluster)
        self.other = start(*members, "--cluster", "direct", "--prefix", "other", kind=couchdb.Cluster)
        fleets = (fresh, self.influx, self.balanced, self.other)
        self.fleet_of = {node: one for one in fleets for node in one.hosts}

        inventory = self.influx.folder / "site.json"
        inventory.write_text(json.dumps(merged_inventory(fleets)))
        self.jobs = AllProducts("site", inventory, inventory.parent, variables={"fleet_canary": 2})
        self.writers = []
        self.loads = []

    def start_clients(self, stack):
        for node in self.influx.hosts:
            self.influx.sh(node, "curl -sf localhost:8086/query -d 'q=CREATE DATABASE metrics'")
            self.writers.append(stack.enter_context(Writer(self.influx.address(node), interval=WRITE_INTERVAL)))
        # No job gets as far as other3.
        for entrance in (self.balanced.load().balancer, self.other.couch("other3")):
            self.loads.append(stack.enter_context(Load(entrance, interval=WRITE_INTERVAL)))

    @contextmanager
    def job(self, **variables):
        """Yield a run that does not outlive the block."""
        run = self.jobs.start(**variables)
        try:
            yield run
            run.wait()
        finally:
            if run.is_running:
                run.kill()

    def service(self, node):
        return "influxdb" if node in self.influx.hosts else "couchdb"

    def delay_start(self, *nodes):
        """Make the servers' next start last until finish_start()."""
        for node in nodes:
            directory = f"/etc/systemd/system/{self.service(node)}.service.d"
            self.fleet_of[node].sh(node, f"mkdir -p {directory}; cat > {directory}/slow.conf <<END\n{GATED_UNIT}END")
            self.fleet_of[node].sh(node, f"touch {GATE}; systemctl daemon-reload")

    def are_starting(self, *nodes):
        states = {self.fleet_of[node].sh(node, f"systemctl show {self.service(node)} -P SubState") for node in nodes}
        return states == {"start-pre"}

    def finish_start(self, *nodes):
        for node in nodes:
            self.fleet_of[node].sh(node, f"rm {GATE}")

    def modes(self, *nodes):
        """Return the statuses of the members' /_up."""
        return {couchdb.Watch(self.fleet_of[node].couch(node))._status() for node in nodes}

    def upgraded(self):
        return {node for node, one in self.fleet_of.items() if one.version(node) in (NEW, couchdb.NEW)}


def merged_inventory(fleets):
    influx = {"fleet_package": str(min(packages().glob(f"influxdb_{NEW}*.deb")))}
    couch = {"fleet_package": couchdb.package(couchdb.NEW), "fleet_rollback_package": couchdb.package(couchdb.OLD)}
    groups = {"influxdb": {"hosts": {}, "vars": influx}, "cloudant_db": {"hosts": {}, "vars": couch}}
    for one in fleets:
        group = yaml.safe_load(one.inventory.read_text())[one.playbook]
        for node in one.hosts:
            groups[one.playbook]["hosts"][node] = {**group["vars"], **one.portable(node)}
    return groups


def wait_until_past(run, *moments):
    """Like wait_for(), whose quick polls of a long log would take CPU from the servers."""
    run.wait_until(str(moments), lambda: has_reached(run, *moments))


def named_nodes(out_of_service):
    """Return the nodes for which a report or a status gives a recovery command."""
    return {
        node for entry in out_of_service if "dbfleet.upgrade.recover" in entry["command"] for node in entry["nodes"]
    }


@pytest.fixture(scope="module")
def site(lasting_fleet):
    return Site(lasting_fleet)


@pytest.fixture(scope="module")
def clients(site):
    with ExitStack() as stack:
        site.start_clients(stack)
        yield stack


@pytest.fixture(scope="module")
def canceled(site, clients):
    """The job gets SIGTERM when InfluxDB's canaries are upgraded, and CouchDB's are starting."""
    site.delay_start(*COUCH_CANARIES)
    with site.job(fleet_soak_time=60) as run:
        for node in INFLUX_CANARIES:
            wait_until_past(run, after(step("fleet.finish_phases", node)))
        run.wait_until("the members start", lambda: site.are_starting(*COUCH_CANARIES))
        os.killpg(run.process.pid, signal.SIGTERM)
    wait_for_workers(site.jobs)
    site.finish_start(*COUCH_CANARIES)
    wait_until("the members are in maintenance mode", lambda: site.modes(*COUCH_CANARIES) == {couchdb.MAINTENANCE})
    status = site.jobs.run(playbook="status", fleet_hosts="cloudant_db")
    return SimpleNamespace(run=run, status=status, upgraded=site.upgraded())


@pytest.fixture(scope="module")
def retried(site, canceled):
    """A canary of the canceled job crashes during the retry's soak."""
    with site.job(fleet_soak_time=60) as run:
        wait_until_past(run, *SOAK)
        site.influx.sh("influx1", "systemctl kill --signal KILL influxdb")
    return SimpleNamespace(run=run, modes=site.modes(*COUCH_CANARIES), upgraded=site.upgraded())


@pytest.fixture(scope="module")
def troubled(site, clients):
    """A host freezes in preflight. Then one server fails its hook while two others are starting."""
    hook = site.jobs.folder / "after_node.yml"
    hook.write_text(json.dumps([{"ansible.builtin.assert": {"that": f"inventory_hostname != '{BAD}'"}}]))
    settings = {
        "fleet_hosts": ",".join((SLOW, BAD, FROZEN, "db2", "other2")),
        "fleet_canary": 0,
        "fleet_hook_after_node": str(hook),
        "fleet_skip_refused": 1,
        "fleet_reconnect_timeout": 60,
    }
    slow = (SLOW, "other2")
    site.delay_start(*slow)
    with site.job(**settings) as run:
        wait_for(run, step("influxdb.preflight", FROZEN))
        with frozen(site.influx, FROZEN):
            wait_until_past(run, after(step("fleet.record_rollback", BAD)))
            wait_until_past(run, after(step("fleet.record_success", "db2")))
            run.wait_until("the slow servers start", lambda: site.are_starting(*slow))
            meanwhile = (site.influx.version(BAD), site.balanced.version("db2"), site.modes("db2"))
            site.finish_start(*slow)
            run.wait()
    return SimpleNamespace(run=run, meanwhile=meanwhile)


def test_a_new_host_with_the_target_version_is_no_canary(canceled):
    first_wave = {name for name, node in canceled.run.nodes.items() if node["wave"] == 1}
    assert first_wave == {*INFLUX_CANARIES, *COUCH_CANARIES}
    assert canceled.upgraded == {"fresh1", *first_wave}


def test_a_canceled_job_and_the_status_name_the_members_in_maintenance(canceled):
    assert named_nodes(canceled.run.report["run"]["out_of_service"]) >= set(COUCH_CANARIES)
    status = json.loads((canceled.status.reports / "status.json").read_text())
    assert named_nodes(status["out_of_service"]) == set(COUCH_CANARIES)


def test_a_retry_returns_the_members_and_watches_the_canaries(canceled, retried):
    run = retried.run
    assert (retried.modes, run.report["run"]["out_of_service"]) == ({couchdb.OK}, []), run.text
    assert (run.code, run.nodes["influx1"]["status"]) == (2, "relapsed"), run.text
    assert retried.upgraded == canceled.upgraded


def test_a_frozen_host_is_left_out(site, troubled):
    assert troubled.run.nodes[FROZEN]["status"] == "refused", troubled.run.text
    assert site.influx.version(FROZEN) == OLD


def test_a_slow_start_delays_neither_a_rollback_nor_a_return_to_service(troubled):
    assert troubled.meanwhile == (OLD, couchdb.NEW, {couchdb.OK})
    statuses = troubled.run.statuses()
    assert [statuses[node] for node in (SLOW, "other2", "db2", BAD)] == ["done", "done", "done", "rolled_back"]


def test_no_acknowledged_write_is_lost(site, clients, troubled):
    clients.close()
    for writer in site.writers:
        assert writer.acknowledged
        assert writer.lost() == []
    for load, cluster in zip(site.loads, (site.balanced, site.other), strict=True):
        couchdb.noticed_nothing(load, cluster.couches(list(cluster.hosts)))
