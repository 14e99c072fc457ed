# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Each kind of change writes only what its plan announces, and keeps what it replaces.

A kind is a generator. It yields its fleets, and then each run with the announcements that this run must make use of.
"""

from __future__ import annotations

import cloudant_local_fleet
import couchdb_fleet as couchdb
import engines
import haproxy_fleet as balancers
import influxdb2_fleet
import influxdb_enterprise_fleet as enterprise
import influxdb_join_fleet as join
import influxdb_legacy_fleet as legacy
import influxdb_to_enterprise_fleet
import new_cluster_fleet as new_cluster
import pytest
from announced_writes import Audit, require_intact_bolt_files
from conftest import BAD
from influxdb2_fleet import NODE
from metastore_fleet import RECORDED, settle

from dbfleet_lab.packaging import vendor_packages

local = cloudant_local_fleet.local
server = influxdb_to_enterprise_fleet.server
move = new_cluster.move


def roll_back(one, **variables):
    return one.run(playbook="rollback", fleet_hosts=one.playbook, **variables)


def influxdb_1(fleet, _request):
    one = fleet("--index", "tsi1", fleet_accept=["index-tsi1"])
    yield [one]
    yield one.run(**BAD), ["Moves index files"]
    yield one.run(), ["Edits /etc/influxdb/influxdb.conf"]
    yield roll_back(one, influxdb_rollback_data="snapshot"), ["with the snapshot"]


def metastore(fleet, _request):
    one = fleet(*RECORDED)
    settle(one)
    yield [one]
    yield one.run(), ["from raft.db to meta.db"]
    yield (
        roll_back(one, fleet_accept=["access-network", "metadata-since", "clients-unchecked"]),
        ["Restores the saved metadata"],
    )


def influxdb_2(fleet, _request):
    one = influxdb2_fleet.start(fleet, influxdb2_fleet.OLD)
    yield [one]
    yield one.run(), []
    yield roll_back(one), ["Rewrites the bolt file"]
    if vendor_packages.versions("influxdb2"):  # the simulator's own files leak pages
        require_intact_bolt_files(one, NODE)


def conversion(fleet, _request):
    one = influxdb2_fleet.start(fleet, influxdb2_fleet.V1)
    yield [one]
    yield one.run(), ["directory node.json"]
    one.client().write("telemetry", "", ["in_a_new_shard value=1 1"])
    yield roll_back(one), ["rewrites meta.db"]
    if vendor_packages.versions("influxdb2"):
        require_intact_bolt_files(one, NODE)


def container(fleet, _request):
    one = engines.influxdb(fleet, "1.8.*", "1.12.*", engines.compose, bind=True)
    yield [one]
    yield one.run(), ["Gives the data to the user"]
    yield roll_back(one), ["Gives the data to the user"]


def influxdb_0_7(fleet, _request):
    one = fleet("--product", "influxdb_legacy", "--data", "none", kind=legacy.Legacy)
    legacy.fill(one.influx())
    [node] = one.hosts
    show_access = "stat -c '%U:%G %a' /opt/influxdb/shared/config.toml"
    access = one.sh(node, show_access)
    yield [one]
    yield one.run(), ["Creates shard spaces"]
    assert one.sh(node, show_access) == access  # the audit allows the chown and chmod that keep these
    yield roll_back(one), ["Restores the data as it was"]


def influxdb_cluster(fleet, _request):
    one = fleet(*enterprise.OPTIONS, kind=enterprise.Cluster, **enterprise.ROLLBACK)
    yield [one]
    yield one.run(), []
    yield roll_back(one), []


def influxdb_migration(_fleet, request):
    one = request.getfixturevalue("server")
    yield [one, one.cluster]
    yield one.move(influxdb_to_enterprise_finish=True).wait(), ["writes the points there"]


def influxdb_join(fleet, _request):
    one = join.simulated(fleet, "debian12")
    join.prepare(one)
    join.add_names(one)
    yield [one, one.cluster]
    yield one.move().wait(), ["DIRECTORY.dbfleet-oss"]
    yield one.move(playbook="rollback").wait(), ["puts back those of OSS"]


def couchdb_cluster(fleet, _request):
    old_package = couchdb.package(couchdb.OLD)
    one = fleet("--product", "couchdb", "--nodes", "3", kind=couchdb.Cluster, fleet_rollback_package=old_package)
    yield [one]
    yield one.run(), ["Sets maintenance mode"]
    yield roll_back(one), ["Sets maintenance mode"]


def couchdb_migration(_fleet, request):
    one = request.getfixturevalue("move")
    yield [one]
    yield one.run(**new_cluster.OFF, **new_cluster.FINISH), ["_replicator documents", "a finish marker"]


def cloudant_local(_fleet, request):
    one = request.getfixturevalue("local")("--nodes", "2")
    yield [one]
    yield one.run(), []


def haproxy(fleet, _request):
    one = balancers.start(fleet)
    one.playbook = "cloudant_lb"
    yield [one]
    yield one.run(), []
    yield roll_back(one), []


KINDS = [
    influxdb_1,
    metastore,
    pytest.param(influxdb_2, marks=[pytest.mark.sample, pytest.mark.vendor]),
    pytest.param(conversion, marks=pytest.mark.vendor),
    pytest.param(container, marks=engines.needs_engines),
    influxdb_0_7,
    influxdb_cluster,
    influxdb_migration,
    influxdb_join,
    couchdb_cluster,
    couchdb_migration,
    cloudant_local,
    haproxy,
]


@pytest.mark.parametrize("kind", KINDS)
def test_a_run_writes_only_what_its_plan_announces(kind, fleet, request, monkeypatch):
    steps = kind(fleet, request)
    audit = Audit(monkeypatch, *next(steps))
    for run, expected in steps:
        assert audit.check(run) >= set(expected)
