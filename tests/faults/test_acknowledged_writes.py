# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Clients write as fast as they can up to the stop, and every acknowledged write must survive.

test_rollback.py, test_real_legacy.py and test_secured_cluster.py do the same for InfluxDB 1.x, 0.7, 0.8 and a real cluster.
"""

from __future__ import annotations

from collections.abc import Callable
from dataclasses import replace
from typing import Any

import couchdb_fleet as couchdb
import influxdb_enterprise_fleet as enterprise
import influxdb_join_fleet as join
import influxdb_to_enterprise_fleet as migration
import new_cluster_fleet as new_cluster
import pytest
from triggers import SWAP, is_in, step, wait_for
from write_flood import flood, survived

from dbfleet_lab.clients.couch_load import Load

Start = Callable[..., Any]
server, move = migration.server, new_cluster.move


def test_influxdb_0_11(fleet: Start) -> None:
    one = fleet("--nodes", "1", "--version", "0.11.1")
    with flood(one, "influx1", SWAP) as writers:
        run = one.run()
    survived(run, writers, one.address("influx1"))


def test_influxdb_cluster(fleet: Start) -> None:
    one = fleet(*enterprise.OPTIONS, kind=enterprise.Cluster, **enterprise.ROLLBACK)
    with flood(one, "data1", step("influxdb_enterprise.swap")) as writers:
        run = one.run()
    survived(run, writers, *map(one.address, enterprise.DATA))


def test_influxdb_into_a_cluster(server: migration.Server) -> None:
    run = server.move(influxdb_to_enterprise_finish=True)
    wait_for(run, step("influxdb_to_enterprise.record_stop"))
    with flood(server, "old1", user=migration.ADMIN[0], password=migration.ADMIN[1]) as writers:
        run.wait()
    survived(run, writers, *(node.address for node in server.data_nodes()))


def test_influxdb_join(fleet: Start) -> None:
    one = join.simulated(fleet, "debian12")
    join.prepare(one)
    join.add_names(one)
    with flood(one, "old1", step("influxdb_to_enterprise.become_data_node")) as writers:
        run = one.move(fleet_accept=["clients-writing"])
        wait_for(run, step("influxdb_to_enterprise.locate_directories"))
    survived(run.wait(), writers, one.address("old1"), *(node.address for node in one.data_nodes()))


@pytest.mark.parametrize("nodes", [1, 3])
def test_couchdb(fleet: Start, nodes: int) -> None:
    one = fleet("--product", "couchdb", "--nodes", str(nodes), "--balancers", "1", kind=couchdb.Cluster)
    swap = step("cloudant_db.install")
    with replace(one.load(), writers=4, interval=0.3, hurries=lambda: is_in(one.latest, swap)) as load:
        run = one.run(fleet_accept=["balancer-last-server"] if nodes == 1 else [])
    assert run.code == 0, run.text[-6000:]
    assert (load.writes > 100, load.lost(one.couches(list(one.hosts)), 60)) == (True, [])


def test_couchdb_into_a_new_cluster(move: new_cluster.Move) -> None:
    with Load(move.old, writers=4, hurries=lambda: True) as load:
        assert move.run().code == 0
    assert [move.run(**step).code for step in (new_cluster.OFF, new_cluster.FINISH)] == [0, 0]
    assert (load.writes > 100, load.lost([move.new], 0)) == (True, [])
