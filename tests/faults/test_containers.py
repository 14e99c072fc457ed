# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Upgrades, rollbacks and kills of real servers in Docker and Podman."""

from __future__ import annotations

from collections.abc import Callable
from dataclasses import dataclass
from typing import Any

import engines
import pytest
from conftest import Fleet, wait_for_workers
from container_checks import VERSIONS, contents, succeeded
from engines import Define, InfluxHost, compose, docker_run, podman_run, quadlet, unit
from influxdb2_fleet import NODE, verified
from swaps import Freeze, SwapStep, kill_run_and_swap, kill_swap

from dbfleet_lab.clients.couch_load import FAILED, Load
from dbfleet_lab.clients.couchdb_api import Couch
from dbfleet_lab.clients.influxdb2_api import metadata
from dbfleet_lab.datasets.couch_fixture import ADMIN
from dbfleet_lab.shell import LabError

pytestmark = engines.needs_engines


def lasts(one: InfluxHost, version: str) -> None:
    """Require the version and the data, before and after the owner's next action."""
    one.require(version)
    assert not one.sh(NODE, "ls /var/lib/dbfleet/lock 2>/dev/null || true")
    one.owner_acts()
    one.require(version)


@pytest.mark.parametrize(
    ("major", "define", "mount"),
    [
        ("v1", compose, "volume"),
        ("v1", podman_run, "bind"),
        ("v1", unit, "bind"),
        ("v2", docker_run, "bind"),
        ("v2", quadlet, "volume"),
    ],
)
def test_influxdb_up_and_back(fleet: Callable[..., Fleet], major: str, define: Define, mount: str) -> None:
    old, new = VERSIONS[major]
    one = engines.influxdb(fleet, old, new, define, bind=mount == "bind")
    definitions, resources = one.definitions(), major == "v2" and metadata(one.client())
    for run, version in ((one.run, new), (one.roll_back, old)):
        with one.load():
            verified(succeeded(run()))
        lasts(one, version)
        assert not resources or metadata(one.client()) == resources
    assert one.definitions() == definitions


@pytest.mark.parametrize(
    ("step", "major", "define"),
    [
        (SwapStep("snapshot"), "v1", compose),
        (SwapStep("stop"), "v2", quadlet),
        (SwapStep("install"), "v1", docker_run),
        (SwapStep("stop"), "v2", unit),
        (SwapStep("start"), "v1", podman_run),
        (SwapStep("ready"), "v2", compose),
    ],
)
def test_a_run_resumes_its_killed_swap(fleet: Callable[..., Fleet], step: SwapStep, major: str, define: Define) -> None:
    one = engines.influxdb(fleet, *VERSIONS[major], define)
    with one.load():
        succeeded(kill_swap(one, one.start, step).wait())
    lasts(one, one.new)


@pytest.mark.parametrize(
    ("step", "major", "define"),
    [
        (SwapStep("install"), "v1", compose),
        (SwapStep("copy_keep"), "v1", quadlet),
        (SwapStep("start"), "v1", docker_run),
        (SwapStep("stay"), "v2", unit),
    ],
)
def test_recover_after_a_kill(fleet: Callable[..., Fleet], step: SwapStep, major: str, define: Define) -> None:
    """The controller is killed too."""
    one = engines.influxdb(fleet, *VERSIONS[major], define)
    definitions = one.definitions()
    if step == "copy_keep":  # makes the step slow enough to catch
        one.inside(NODE, "sh", "-c", "head -c 50M /dev/zero > /var/lib/influxdb/meta/large")
    with one.load():
        kill_run_and_swap(one, one.start, step)
        verified(succeeded(one.run(playbook="recover")))
    lasts(one, one.server.version)
    assert one.definitions() == definitions


@pytest.mark.parametrize(
    ("step", "major", "define"), [(SwapStep("start"), "v1", compose), (SwapStep("stop"), "v2", quadlet)]
)
def test_the_host_crashes(fleet: Callable[..., Fleet], step: SwapStep, major: str, define: Define) -> None:
    """It crashes during the swap, and again after the run that finishes it."""
    one = engines.influxdb(fleet, *VERSIONS[major], define, "--restartable")
    host = one.host()
    host.pin_address()
    one.sh(NODE, "ip route del default || true")
    freeze, run = Freeze(one, step), one.start()
    freeze.wait(run)
    run.kill()
    host.crash()
    wait_for_workers(one)
    if step == "stop":
        one.variables["fleet_accept"] = ["verification-partial"]
    succeeded(one.run())
    host.crash()
    one.require(one.new)


@dataclass(frozen=True)
class Balanced(Couch):
    """Sends each request to the first node that passes the health check, as a load balancer would."""

    nodes: tuple[Couch, ...] = ()

    def _call(self, *arguments: Any, **options: Any) -> Any:
        for node in self.nodes:
            try:
                healthy = node.up().get("status") == "ok"
            except FAILED:
                continue
            if healthy:
                return node._call(*arguments, **options)
        raise LabError("no node is healthy")


@pytest.mark.parametrize(("step", "playbook"), [(SwapStep("ready"), "recover"), (SwapStep("stop"), "couchdb")])
def test_a_couchdb_swap_is_killed(fleet: Callable[..., Fleet], step: SwapStep, playbook: str) -> None:
    cluster = engines.couchdb(fleet, "3.3.1", "3.5.*", nodes=1)
    cluster.set("db1", "couchdb", "max_dbs_open", "777")
    before = contents(cluster)
    kill_run_and_swap(cluster, cluster.start, step, "db1")
    succeeded(cluster.run(playbook=playbook, fleet_hosts="db1"))
    version = "3.3.1" if playbook == "recover" else cluster.new
    assert (cluster.versions(), cluster.up(), cluster.left_behind()) == ([version], ["ok"], "")
    assert contents(cluster) == before


def test_couchdb_cluster_up_and_back(fleet: Callable[..., Fleet]) -> None:
    cluster = engines.couchdb(fleet, "3.3.1", "3.5.*")
    for node in cluster.hosts:
        cluster.set(node, "couchdb", "max_dbs_open", "777")
    definitions, before, loads = cluster.definitions(), contents(cluster), []
    for run, version in ((cluster.run, cluster.new), (cluster.roll_back, "3.3.1")):
        with Load(Balanced("", ADMIN, nodes=tuple(cluster.couches())), interval=0.5) as load:
            succeeded(run())
        loads.append(load)
        assert load.writes and not load.failures and not load.stale
        assert cluster.versions() == [version] * 3
        cluster.owner_acts()
        cluster.wait()
        assert (cluster.versions(), cluster.up(), cluster.left_behind()) == ([version] * 3, ["ok"] * 3, "")
        assert [lost for one in loads for lost in one.lost(cluster.couches())] == []
        assert contents(cluster) == before
    assert cluster.definitions() == definitions
