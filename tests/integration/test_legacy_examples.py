# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The printed examples for InfluxDB 0.7 to 0.8, on the vendor's packages if there are any, or else on the simulator."""

from __future__ import annotations

import subprocess
import time

import pytest
from printed_examples import PrintedExamples

from ansible_collections.dbfleet.upgrade.tests.unit.lab.influxdb_legacy.conftest import Server
from dbfleet_lab.packaging import vendor_packages

OLD, NEW = "0.7.3", "0.8.3"
IS_REAL = {OLD, NEW} <= set(vendor_packages.versions("influxdb_legacy"))
real = pytest.mark.skipif(not IS_REAL, reason=f"needs real packages of {OLD} and {NEW} in DBFLEET_LAB_PACKAGES")
"""The simulator's shards are not in LevelDB's format."""
NINETY_DAYS = 1
"""The number of the example with a limited retention."""
DAY = 86400
SHARDING = "[sharding]\nreplication-factor = 1\n"
"""Without it, a real 0.7 stores nothing."""


class RealServer(Server):
    def command(self, release, *options):
        [package] = [package for package in vendor_packages.packages() if package.version == release]
        subprocess.run(["dpkg-deb", "--extract", package.file, self.folder], check=True)
        return [self.folder / "opt/influxdb/versions" / release / "influxdb", "-config", self.config, *options]


@pytest.fixture
def node(tmp_path):
    """A running 0.7 with the databases of the examples."""
    kind = RealServer if IS_REAL else Server
    server = kind(tmp_path / "server", storage='retention-sweep-period = "1s"')
    server.config.write_text("reporting-disabled = true\n" + server.config.read_text() + SHARDING)
    try:
        server.start(OLD)
        for database in ("metrics", "north", "south", "west"):
            server.post("/db", {"name": database})
        yield server
    finally:
        server.kill()


def printed(module, directory, **defaults):
    return PrintedExamples(module, directory, defaults={module: defaults}, environment={"INFLUXDB_PASSWORD": "root"})


@pytest.fixture
def spaces(node, tmp_path):
    return printed("influxdb_shard_space", tmp_path, port=node.api)


@pytest.fixture
def migration(node, tmp_path):
    log_file = node.folder / "influxdb.log"
    return printed("influxdb_migrate_data", tmp_path, port=node.api, data_dir=node.folder, log_file=log_file)


def write(node, series, *days_ago):
    points = [[int(time.time()) - days * DAY, days] for days in days_ago]
    node.write("north", series, ["time", "age"], points, time_precision="s")
    if IS_REAL:
        node.wait(lambda: node.get("/sync").status == 200, "the points are not written")


def ages(node, series):
    return [point[-1] for point in node.points("north", f"select age from {series}")]


def upgrade(node):
    node.stop()
    node.start(NEW)


def refusal(examples, *numbers, check=False):
    results = examples.run(*numbers, check=check, fails=True)
    return next(result["reason"] for result in results if "reason" in result)


def keep_forever(node):
    [space] = [space for space in spaces_of(node) if (space["database"], space["name"]) == ("north", "measured")]
    node.post("/cluster/shard_spaces/north/measured", {**space, "retentionPolicy": "inf"})


def spaces_of(node):
    return sorted(node.get("/cluster/shard_spaces").json, key=lambda space: space["database"])


def unmark(node):
    for marker in node.folder.glob("db/shard_db/*/MIGRATED"):
        marker.unlink()


def test_the_examples_run_as_printed(node, spaces, migration):
    write(node, "cpu", 1, 400)
    write(node, "measured.rain", 1, 80, 400)
    node.query("north", f"delete from measured.rain where time < {int(time.time()) - 90 * DAY}s")
    upgrade(node)
    node.post("/cluster/shard_spaces/metrics", {"name": "scratch", "regex": "/^scratch/", "shardDuration": "30d"})
    spaces.converge(state=lambda: spaces_of(node))
    migration.converge(state=node.marked)
    assert (ages(node, "cpu"), ages(node, "measured.rain")) == ([1, 400], [1, 80])
    assert not spaces.not_run and not migration.not_run


def test_a_space_after_the_migration_hides_nothing(node, spaces):
    write(node, "measured.rain", 1, 400)
    upgrade(node)
    node.migrate()
    assert [result["reason"] for result in spaces.run(NINETY_DAYS, fails=True)] == ["data", "data"]
    assert ages(node, "measured.rain") == [1, 400]


@real
def test_old_points_are_not_migrated_into_a_short_retention(node, spaces, migration):
    write(node, "measured.rain", 1, 400)
    upgrade(node)
    spaces.run(NINETY_DAYS)
    assert (refusal(migration), node.marked()) == ("shard-spaces", [])
    keep_forever(node)
    migration.run()
    assert ages(node, "measured.rain") == [1, 400]
    spaces.run(NINETY_DAYS)
    node.wait(lambda: len(node.get("/cluster/shards").json) == 1, "nothing expires")
    for confirmation in node.folder.glob("db/shard_db/*/VERIFIED-*"):
        confirmation.unlink()
    migration.run()


@real
def test_points_that_expired_in_an_unwatched_migration_are_missed(node, spaces, migration):
    write(node, "measured.rain", 1, 400)
    upgrade(node)
    spaces.run(NINETY_DAYS)
    node.migrate()
    node.wait(lambda: len(node.get("/cluster/shards").json) == 1, "nothing expires")
    keep_forever(node)
    assert refusal(migration) == "shard-spaces"
    unmark(node)
    migration.run()
    assert ages(node, "measured.rain") == [1, 400]


@real
def test_a_series_without_a_space_does_not_hide_the_others(node, migration):
    write(node, "cpu", 1)
    write(node, "Total", 1)
    upgrade(node)
    node.post("/cluster/shard_spaces/north", {"name": "long_term", "regex": "/^[A-Z].*/"})
    assert (refusal(migration), node.marked()) == ("shard-spaces", [])
    node.migrate()
    assert (refusal(migration), ages(node, "Total")) == ("shard-spaces", [])
    unmark(node)
    migration.run()
    assert ages(node, "Total") == [1]


@real
def test_a_space_that_is_created_in_a_cut_off_migration_expires_nothing(node, spaces, migration):
    write(node, "measured.rain", 400)
    write(node, "cpu", *[30] * 15000)
    write(node, "cpu", 1)
    upgrade(node)
    node.post("/cluster/shard_spaces/north", {"name": "short_term", "regex": "/.*/", "shardDuration": "30d"})
    node.post("/cluster/migrate_data", pause="1h")
    node.wait(node.marked, "no shard is migrated")
    spaces.run(NINETY_DAYS)
    assert refusal(migration) == "shard-spaces"
    node.kill()
    node.start(NEW)
    assert refusal(migration) == "shard-spaces"
    keep_forever(node)
    migration.run()
    assert (len(ages(node, "cpu")), ages(node, "measured.rain")) == (15001, [400])


@real
def test_future_points_are_refused_while_0_7_can_still_export_them(node, migration):
    write(node, "forecast", 1, -1)
    assert refusal(migration, check=True) == "future-points"


@real
def test_points_behind_a_narrower_space_are_missed(node, migration):
    for series in ("cpu", "mx"):
        write(node, series, 40)
    upgrade(node)
    node.post("/cluster/shard_spaces/north", {"name": "all", "regex": "/.*/"})
    node.post("/cluster/shard_spaces/north", {"name": "upper", "regex": "/^[[:upper:]]/", "retentionPolicy": "7d"})
    node.migrate()
    node.post("/cluster/shard_spaces/north", {"name": "m", "regex": "/^m/"})
    write(node, "my", 40)
    assert (refusal(migration), ages(node, "mx")) == ("shard-spaces", [])
    unmark(node)
    node.migrate()
    migration.run()
    assert ages(node, "mx") == [40]


@real
def test_a_client_may_delete_migrated_points(node, migration):
    for series in ("cpu", "mx", "my"):
        write(node, series, 40)
    upgrade(node)
    node.post("/cluster/shard_spaces/north", {"name": "all", "regex": "/.*/"})
    node.post("/cluster/shard_spaces/north", {"name": "m", "regex": "/^m/"})
    node.migrate()
    node.wait(lambda: ages(node, "my"), "the points are not written")
    node.query("north", "delete from mx")
    node.query("north", "drop series my")
    assert ages(node, "mx") == []
    migration.run()
