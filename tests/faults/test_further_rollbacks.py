# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""A rollback that follows another one does not undo the upgrade before by accident, on real servers."""

from __future__ import annotations

import pytest
from conftest import refused
from influxdb2_fleet import NODE, V1, needs_real_servers, start, target, verified
from test_cloudant_db import Cluster, package
from test_couchdb_lockout import needs
from test_manual_rollbacks import blocks
from test_troubleshooting import measurements, write
from test_undo import succeed
from test_verification import ROLLBACK, query

from dbfleet_lab.datasets.influxdb2_fixture import ORG, TOKEN
from dbfleet_lab.packaging.influxdb2_packages import NEW, OLD


def test_the_older_snapshot_is_restored_only_with_consent(fleet):
    one = fleet("--nodes", "1", "--data", "none")
    query(one, "CREATE DATABASE db")
    write(one, "before")
    succeed(one)
    write(one, "after")
    succeed(one, **target("1.8.10", "influxdb_1.8.10_amd64.deb"))
    succeed(one, **ROLLBACK)

    run = refused(one, "snapshot-restore", influxdb_rollback_data="snapshot", **ROLLBACK)
    assert "from 1.3.9 to 1.4.3" in run.message("snapshot-restore")
    assert measurements(one) == ["before", "after"]

    succeed(one, influxdb_rollback_data="snapshot", fleet_accept=["snapshot-restore"], **ROLLBACK)
    assert (one.version(NODE).strip(), measurements(one)) == ("1.3.9", ["before"])


@pytest.mark.vendor
@needs_real_servers
def test_influxdb2_gets_its_points_back_as_the_blocker_says(fleet):
    one = start(fleet, V1)
    verified(one.run(influxdb_trial="never", **target(OLD)))
    verified(one.run(influxdb_trial="never"))
    one.client().query("DELETE FROM /.*/", db="telemetry")
    verified(one.roll_back(influxdb_trial="never"))
    with pytest.raises(AssertionError):
        one.require(OLD)

    run = refused(one, "snapshot-restore", influxdb_rollback_data="snapshot", **ROLLBACK)
    snapshot = f"/var/lib/dbfleet/backup/influxdb2-{OLD}-{NEW}/snapshots/1"
    assert snapshot in run.remedy("snapshot-restore")
    _restore, copy = blocks("influxdb2.md", "To an earlier 2.x")
    copy = copy.replace("/var/lib/influxdb/newer/engine", snapshot)
    one.sh(NODE, f"set -e; INFLUX_TOKEN={TOKEN} INFLUX_ORG={ORG}\n{copy}")
    one.require(OLD)


@pytest.mark.vendor
@needs("3.5.2")
def test_members_stay_until_the_last_one_has_rolled_back(fleet):
    three = fleet("--product", "couchdb", "--nodes", "3", kind=Cluster)
    succeed(three, fleet_rollback_package=package("3.2.2"))
    succeed(three, fleet_target_version="3.5.2", fleet_package=package("3.5.2"))
    succeed(three, "--limit", "db1,db2", playbook="rollback")

    three.sh("db3", "systemctl stop ssh; pkill -x sshd || true")
    run = three.run(playbook="rollback", fleet_hosts="cloudant_db")
    assert [node for node in three.hosts if run.is_stopped_by("cluster-incomplete", node)] == ["db1", "db2"], run.text
    assert three.versions() == ["3.3.1", "3.3.1", "3.5.2"]

    three.sh("db3", "systemctl start ssh")
    succeed(three, playbook="rollback", fleet_hosts="cloudant_db")
    assert three.versions() == ["3.3.1", "3.3.1", "3.3.1"]
