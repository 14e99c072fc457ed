# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Cloudant Local has no rollback, so blockers must be found in advance and interrupted upgrades must resume."""

from __future__ import annotations

from collections.abc import Callable, Iterator
from contextlib import contextmanager

import cloudant_local_fleet
import pytest
import yaml
from cloudant_local_fleet import NEW, OLD, Local, done
from conftest import refused
from runs import phrase
from triggers import kill_at, module, step

from dbfleet_lab.clients.couch_load import Load
from dbfleet_lab.clients.couchdb_api import Couch
from dbfleet_lab.clients.influxdb_load import Prober
from dbfleet_lab.datasets.couch_fixture import ADMIN

local = cloudant_local_fleet.local

KILL = """
import json, os, subprocess, sys, time
state, package = "/var/lib/dbfleet/installer", sys.argv[1:]
while not os.path.exists(state + ".json") or "uninstall" not in open(state + ".json").read():
    time.sleep(0.01)
query = ["dpkg-query", "-W", "-f", "${db:Status-Status}", *package]
while package and subprocess.run(query, capture_output=True).stdout == b"installed":
    time.sleep(0.01)
os.kill(json.load(open(state + ".lock"))["pid"], 9)
"""
"""Kills the process that changes the release, as soon as it uninstalls the old one; with a package, as soon as that is gone."""


@contextmanager
def killed_installation(one: Local, node: str, *package: str) -> Iterator[None]:
    """Simulate a power cut: kill the installation once the old version is being uninstalled or its package is gone."""
    killer = one.spawn(node, "python3", "-c", KILL, *package)
    yield
    assert killer.wait(10) == 0  # the run has ended, so nothing is left to wait for


def test_a_single_node_keeps_its_unreplicated_shards(local: Callable[..., Local]) -> None:
    one = local("--nodes", "1")
    before = one.documents()
    done(one, one.run())
    assert one.documents() == before


def test_traffic_is_seen_before_anything_is_changed(local: Callable[..., Local]) -> None:
    one = local("--nodes", "3", "--balancers", "1")
    inventory = yaml.safe_load(one.inventory.read_text(encoding="utf-8"))
    with Load(Couch(inventory["cloudant_lb"]["hosts"]["lb1"]["ansible_host"], ADMIN, 80)):
        refused(one, "traffic")


def test_host_name_mismatch_stops_the_run_while_the_old_version_serves(
    local: Callable[..., Local],
) -> None:
    one = local("--nodes", "2")
    one.sh("db2", "sed 's/db2[.]/other./' /etc/hosts > /root/hosts && cat /root/hosts > /etc/hosts")
    run = one.run()
    assert run.code != 0
    assert "cloudant@db2." in run.nodes["db2"]["outcome"]["reason"], run.text
    assert one.versions() == [OLD] * 2
    assert one.up() == ["ok"] * 2


MARKS = [
    module("cloudant_maintenance"),
    step("cloudant_db.install"),
    step("cloudant_db.read_checkpoints"),
    step("cloudant_db.clear_records"),
]


def test_a_controller_that_is_killed_in_one_phase_after_the_other(local: Callable[..., Local]) -> None:
    one = local("--nodes", "2")
    before = one.documents()
    for moment in MARKS:
        kill_at(one.start(), moment)
    done(one, one.run())
    assert one.documents() == before


CUT_OFF = [
    pytest.param([], id="before-the-package-goes", marks=pytest.mark.sample),
    pytest.param(["cloudant-dbnode"], id="package-gone"),
]


@pytest.mark.parametrize("package", CUT_OFF)
def test_recover_finishes_what_was_interrupted(local: Callable[..., Local], package: list[str]) -> None:
    one = local("--nodes", "2")
    before = one.documents()
    with killed_installation(one, "db1", *package):
        first = one.run()
    assert first.statuses() == {"db1": "failed", "db2": "held"}
    assert phrase("no rollback") in first.nodes["db1"]["outcome"]["reason"]
    back = one.run(playbook="recover")
    assert back.code == 0, back.text
    assert one.versions() == [NEW, OLD]
    assert one.up() == ["ok"] * 2
    assert one.left_behind() == ""
    done(one, one.run())
    assert one.documents() == before


def test_a_balancer_that_was_interrupted_while_the_other_serves(local: Callable[..., Local]) -> None:
    one = local("--nodes", "1", "--balancers", "2")
    inventory = yaml.safe_load(one.inventory.read_text(encoding="utf-8"))
    address = inventory["cloudant_lb"]["vars"]["cloudant_lb_virtual_address"]
    with Prober(address, 80, "/_up", 200, interval=0.1) as prober:
        with killed_installation(one, "lb1"):
            first = one.run(playbook="cloudant_lb")
        assert first.statuses() == {"lb1": "failed", "lb2": "held"}
        assert phrase("no rollback") in first.nodes["lb1"]["outcome"]["reason"]
        again = one.run(playbook="cloudant_lb")
    assert again.code == 0, again.text
    assert one.sh("lb1", "cat /root/cloudant/version.txt") == NEW
    assert f"inet {address}/" in one.sh("lb1", "ip -o addr show")
    assert prober.downtime < 5, prober.outages
    assert one.left_behind() == ""
