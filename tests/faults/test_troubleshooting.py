# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The ways to get data back that docs/troubleshooting.md offers after an upgrade of InfluxDB 1.x, on real servers."""

from __future__ import annotations

import pytest
from conftest import TESTS
from influxdb2_fleet import target
from influxdb_fleet import NODE, RESTART, ROLLBACK, measurements, query, write
from manual import blocks
from vendor_versions import NEW, OLD

from dbfleet_lab.clients.influxdb_api import Influx
from dbfleet_lab.packaging import vendor_packages

BACKUP = f"/var/lib/dbfleet/backup/influxdb-{OLD}-{NEW}"

pytestmark = [
    pytest.mark.vendor,
    pytest.mark.skipif(
        not {OLD, NEW} <= set(vendor_packages.versions("influxdb")),
        reason=f"needs the real packages of {OLD} and {NEW} in DBFLEET_LAB_PACKAGES",
    ),
]


@pytest.fixture
def upgraded(fleet):
    """A node with one point from before its upgrade, and one from after it."""
    one = fleet("--nodes", "1", "--version", OLD, "--data", "none")
    query(one, "CREATE DATABASE db")
    write(one, "before")
    run = one.run(**target(NEW, f"influxdb_{NEW}_amd64.deb"))
    assert run.code == 0, run.text
    write(one, "after")
    return one


def test_points_are_copied_from_the_snapshot_and_from_the_files_that_it_replaced(upgraded):
    from_snapshot, from_newer_files, copy = blocks("rollback.md", "Copying points from old files")
    copy = copy.replace("DATABASE", "db")
    query(upgraded, "DROP MEASUREMENT before")
    assert measurements(upgraded) == ["after"]
    upgraded.sh(NODE, "set -e\n" + from_snapshot.replace("FROM-TO", f"{OLD}-{NEW}") + copy)
    assert measurements(upgraded) == ["before", "after"]

    run = upgraded.run(influxdb_rollback_data="snapshot", **ROLLBACK)
    assert run.code == 0, run.text
    assert measurements(upgraded) == ["before"]
    upgraded.sh(NODE, "set -e\n" + from_newer_files + copy)
    assert measurements(upgraded) == ["before", "after"]


def test_the_snapshot_outlasts_a_plain_rollback(upgraded):
    from_snapshot, _from_newer_files, copy = blocks("rollback.md", "Copying points from old files")
    query(upgraded, "DROP MEASUREMENT before")
    run = upgraded.run(**ROLLBACK)
    assert (run.code, measurements(upgraded)) == (0, ["after"]), run.text
    upgraded.sh(NODE, "set -e\n" + from_snapshot.replace("FROM-TO", f"{OLD}-{NEW}") + copy.replace("DATABASE", "db"))
    assert measurements(upgraded) == ["before", "after"]


def test_a_lost_metastore_is_restored_from_the_upgrades_backup(upgraded):
    upgraded.sh(NODE, f"systemctl stop influxdb; rm /var/lib/influxdb/meta/meta.db; {RESTART}")
    assert "db" not in upgraded.sh(NODE, "influx -execute 'SHOW DATABASES'").split()
    playbook = TESTS.parent / "docs" / "examples" / "metastore_restore.yml"
    run = upgraded.run(playbook=str(playbook), backup=f"{BACKUP}/data")
    assert run.code == 0, run.text
    Influx(upgraded.address(NODE)).wait()
    assert measurements(upgraded) == ["before", "after"]
