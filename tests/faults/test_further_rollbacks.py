# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""A rollback undoes the latest rollout once, and an earlier upgrade only if the operator names its version."""

from __future__ import annotations

import json
import shlex

import pytest
from conftest import refused
from couchdb_fleet import Cluster, package
from influxdb2_fleet import NODE, V1, needs_real_servers, start, target, verified
from influxdb_fleet import ROLLBACK, measurements, query, write
from manual import blocks
from outcomes import changes_nothing, succeed
from runs import FindingId
from vendor_versions import needs

from dbfleet_lab.datasets.influxdb2_fixture import ORG, TOKEN
from dbfleet_lab.packaging.influxdb2_packages import NEW, OLD

LATER = target("1.8.10", "influxdb_1.8.10_amd64.deb")


def versions(fleet):
    return [fleet.version(host).strip() for host in fleet.hosts]


def choices(run):
    """Return the options that select each rollout of a refused rollback."""
    findings = [one for one in run.report["plan"]["findings"] if one["id"] == FindingId("rollouts-differ")]
    commands = [one["remedy"].splitlines()[-1] for one in findings]
    assert [command for command in commands if command not in run.console] == [], run.text
    return [shlex.split(command)[-4:] for command in commands]


def test_only_a_named_version_goes_back_further(fleet):
    one = fleet("--nodes", "1", "--data", "none")
    query(one, "CREATE DATABASE db")
    write(one, "before")
    succeed(one)
    write(one, "after")
    succeed(one, **LATER)
    refused(one, "rollback-version", fleet_rollback_version="1.3.9", **ROLLBACK)
    succeed(one, **ROLLBACK)

    one.sh(NODE, "systemctl restart influxdb; until curl -s localhost:8086/ping; do sleep 0.2; done")
    changes_nothing(one, **ROLLBACK)
    refused(one, "snapshot-unusable", influxdb_rollback_data="snapshot", **ROLLBACK)
    assert (versions(one), measurements(one)) == (["1.4.3"], ["before", "after"])

    further = {"influxdb_rollback_data": "snapshot", "fleet_rollback_version": "1.3.9", **ROLLBACK}
    succeed(one, **further)
    write(one, "after")
    changes_nothing(one, **further)
    assert (versions(one), measurements(one)) == (["1.3.9"], ["before", "after"])


def test_a_refused_upgrade_does_not_lead_to_the_rollback_of_the_one_before(fleet, tmp_path):
    one = fleet("--nodes", "1", "--data", "none")
    shared = {"fleet_report_dir": str(tmp_path / "pipeline")}
    succeed(one)
    assert one.run(influxdb_service="missing", **LATER, **shared).code == 2
    for _attempt in range(2):
        assert one.run(**ROLLBACK, **shared).code == 2
    assert versions(one) == ["1.4.3"]
    assert one.run(fleet_rollback_version="1.3.9", **ROLLBACK, **shared).code == 0
    assert versions(one) == ["1.3.9"]


def test_a_rollback_fails_while_its_node_rejects_a_client(fleet, tmp_path):
    one = fleet("--nodes", "1", "--data", "none")
    send = "curl -s -A agent/1 localhost:8086/write?db=db -d"
    query(one, "CREATE DATABASE db")
    succeed(one)
    one.sh(NODE, f"{send} 'm v=1'")
    hook = tmp_path / "reject.yml"
    hook.write_text(json.dumps([{"raw": f"{send} malformed"}]))
    run = one.run(fleet_hook_after_node=str(hook), **ROLLBACK)
    assert (run.code, run.statuses()) == (2, {NODE: "relapsed"}), run.text
    run = one.run(**ROLLBACK)
    assert (run.code, run.statuses()) == (2, {NODE: "relapsed"}), run.text
    one.sh(NODE, f"{send} 'm v=2'")
    changes_nothing(one, **ROLLBACK)


def test_a_paused_rollout_is_undone_without_the_one_before(fleet):
    two = fleet("--nodes", "2", "--cluster", "a,b", "--data", "none")
    succeed(two, fleet_canary=0)
    succeed(two, fleet_pause_after=1, **LATER)
    expected = [
        ["-e", "fleet_hosts=influx1", "-e", "fleet_rollback_version=1.4.3"],
        ["-e", "fleet_hosts=influx2", "-e", "fleet_rollback_version=1.3.9"],
    ]
    assert choices(refused(two, **ROLLBACK)) == expected

    two.sh("influx1", "systemctl stop ssh; pkill -x sshd || true")
    assert choices(refused(two, **ROLLBACK)) == expected
    two.sh("influx1", "systemctl start ssh")

    succeed(two, *expected[0], playbook="rollback")
    changes_nothing(two, **ROLLBACK)
    assert versions(two) == ["1.4.3", "1.4.3"]


def test_a_cluster_keeps_its_version_while_its_only_upgraded_member_is_unreachable(fleet):
    two = fleet("--nodes", "2", "--cluster", "a,a", "--data", "none")
    succeed(two)
    for _attempt in range(2):
        run = two.run("--limit", "influx1", **LATER)
        steps = str(run.report["next"])
        assert (run.code, "influx2 (1.4.3)" in steps, "cleanup" in steps) == (0, True, False), run.text

    two.sh("influx1", "systemctl stop ssh; pkill -x sshd || true")
    assert len(choices(refused(two, **ROLLBACK))) == 2
    two.sh("influx1", "systemctl start ssh")
    succeed(two, **ROLLBACK)
    changes_nothing(two, **ROLLBACK)
    assert versions(two) == ["1.4.3", "1.4.3"]


@pytest.mark.vendor
@needs_real_servers
def test_influxdb2_gets_its_points_back_from_the_snapshot_of_an_undone_upgrade(fleet):
    one = start(fleet, V1)
    verified(one.run(influxdb_trial="never", **target(OLD)))
    verified(one.run(influxdb_trial="never"))
    one.client().query("DELETE FROM /.*/", db="telemetry")
    verified(one.roll_back(influxdb_trial="never"))
    with pytest.raises(AssertionError):
        one.require(OLD)

    refused(one, "snapshot-unusable", influxdb_rollback_data="snapshot", **ROLLBACK)
    snapshot = f"/var/lib/dbfleet/backup/influxdb2-{OLD}-{NEW}/snapshots/1"
    _restore, copy = blocks("influxdb2.md", "To an earlier 2.x")
    copy = copy.replace("/var/lib/influxdb/newer/engine", snapshot)
    one.sh(NODE, f"set -e; INFLUX_TOKEN={TOKEN} INFLUX_ORG={ORG}\n{copy}")
    one.require(OLD)


@pytest.mark.vendor
@needs("3.5.2")
def test_members_stay_until_the_last_one_has_rolled_back(fleet):
    three = fleet("--product", "couchdb", "--nodes", "3", kind=Cluster)
    rollback = {"playbook": "rollback", "fleet_hosts": "cloudant_db"}
    succeed(three, fleet_rollback_package=package("3.2.2"))
    succeed(three, fleet_target_version="3.5.2", fleet_package=package("3.5.2"))

    three.sh("db3", "systemctl stop ssh; pkill -x sshd || true")
    for status in ("done", "nothing"):
        run = three.run(**rollback)
        assert [run.statuses()[node] for node in ("db1", "db2")] == [status, status], run.text
        assert run.is_stopped_by("node-unreachable", "db3"), run.text
        assert three.versions() == ["3.3.1", "3.3.1", "3.5.2"]

    three.sh("db3", "systemctl start ssh")
    succeed(three, **rollback)
    changes_nothing(three, **rollback)
    assert three.versions() == ["3.3.1", "3.3.1", "3.3.1"]
