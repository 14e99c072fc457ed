# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The EXAMPLES of the metastore modules, on the lab's servers and on the real ones in DBFLEET_BINARIES."""

from __future__ import annotations

import os
import subprocess
from pathlib import Path

import pytest
from printed_examples import PrintedExamples

from dbfleet_lab.cache import Cache
from dbfleet_lab.loopback.influxd import Influxd
from dbfleet_lab.loopback.processes import ports
from dbfleet_lab.packaging import influx_packages

MIGRATE, REPLACE = 0, 1
"""The examples of both modules. Here they share one directory, so that they can be combined."""
ADMIN = ("admin", "first-secret")
READER = ("reader", "second-secret")
DEFINITIONS = [
    "CREATE DATABASE db",
    "CREATE RETENTION POLICY year ON db DURATION 52w REPLICATION 1",
    f"CREATE USER reader WITH PASSWORD '{READER[1]}'",
    "GRANT READ ON db TO reader",
    "CREATE CONTINUOUS QUERY hourly ON db BEGIN SELECT mean(value) INTO db.year.mean FROM cpu GROUP BY time(1h) END",
    "CREATE SUBSCRIPTION copy ON db.year DESTINATIONS ALL 'udp://127.0.0.1:9'",
]
SHOWS = ["USERS", "GRANTS FOR reader", "RETENTION POLICIES ON db", "CONTINUOUS QUERIES", "SUBSCRIPTIONS"]
NEXT_YEAR = 365 * 86400 * 10**9


def influxd(version):
    """Return a real binary, or for "lab-VERSION" the lab's."""
    if version.startswith("lab-"):
        cache = Cache.of_user()
        with cache.lock("build"):
            return influx_packages.RELEASES[version.removeprefix("lab-")].build(cache) / "influxd"
    path = Path(os.environ.get("DBFLEET_BINARIES", "/nonexistent"), version, "influxd")
    if not path.exists():
        pytest.skip(f"needs {version} in DBFLEET_BINARIES")
    return path


class Node:
    """A server with one of each kind of definition and one point, and the examples for it."""

    def __init__(self, request, directory, version, restoring_version=None):
        restoring = influxd(restoring_version or version)
        self.server = server = Influxd(directory / "server", influxd(version), {"http": {"auth-enabled": True}}, ADMIN)
        self.rpc = f"{server.host}:{server.rpc_port}"
        if restoring_version:
            server.config["meta"] = {"bind-address": self.rpc, "http-bind-address": f"{server.host}:{ports(1)[0]}"}
            server.config["hinted-handoff"] = {"dir": str(directory / "hh")}
        request.addfinalizer(server.stop)
        server.start()
        server.query(f"CREATE USER admin WITH PASSWORD '{ADMIN[1]}' WITH ALL PRIVILEGES")
        for statement in DEFINITIONS:
            server.query(statement)
        server.write("db", "cpu value=7 1")

        self.dest = directory / "backup"
        replaced = {"/var/backups/influxdb-metastore": self.dest, "/var/backups/influxdb-1-metastore": self.dest}
        directories = {name: getattr(server, name) for name in ("meta_dir", "data_dir", "wal_dir")}
        defaults = {
            "influxdb_metastore_backup": {"host": self.rpc, "program": server.binary, **directories},
            "influxdb_metastore_restore": {"meta_dir": server.meta_dir, "program": restoring},
        }
        self.backup = PrintedExamples("influxdb_metastore_backup", directory, replaced, defaults)
        self.restore = PrintedExamples("influxdb_metastore_restore", directory, replaced, defaults)

    def files(self):
        paths = [*self.dest.rglob("*"), *self.server.meta_dir.rglob("*")]
        return {path: path.read_bytes() for path in paths if path.is_file()}

    def definitions(self):
        return [self.server.query(f"SHOW {what}") for what in SHOWS]

    def values(self, database="db", login=READER):
        self.server.credentials = login
        [series] = self.server.query("SELECT value FROM cpu", database)
        self.server.credentials = ADMIN
        return [value for _time, value in series["values"]]

    def back_up_by_hand(self, *options):
        subprocess.run([self.server.binary, "backup", *options, "-host", self.rpc, self.dest], check=True)

    def replace_with(self, **options):
        self.restore.examples[REPLACE][self.restore.module].update(options)
        self.server.stop()
        [result] = self.restore.run(REPLACE)
        self.server.start()
        return result


UPGRADES = pytest.mark.parametrize(("old", "new"), [("lab-0.11.1", "lab-1.8.10"), ("0.11.1", "1.4.3")])
VERSIONS = pytest.mark.parametrize("version", ["lab-1.8.10", "1.4.3", "1.8.10", "1.12.4"])


@UPGRADES
def test_a_migration(request, tmp_path, old, new):
    node = Node(request, tmp_path, old, new)
    node.backup.converge(MIGRATE, state=node.files)
    node.server.stop()
    node.restore.converge(MIGRATE, state=node.files)
    node.server.binary = influxd(new)
    node.server.start()
    assert node.values() == [7]

    assert [result["changed"] for result in node.backup.run(check=True)] == [False, True]
    node.server.write("db", f"cpu value=8 {NEXT_YEAR}")
    node.server.stop()
    migration, replacement = node.restore.run(fails=True)
    assert not migration["changed"]
    assert replacement["reason"] == "drops-shards"
    assert not node.backup.not_run | node.restore.not_run


@UPGRADES
def test_a_migration_from_the_vendors_backup(request, tmp_path, old, new):
    node = Node(request, tmp_path, old, new)
    node.back_up_by_hand()
    node.server.query("CREATE DATABASE later")
    node.server.stop()
    assert node.restore.run(MIGRATE, fails=True)[0]["reason"] == "metastore-stale"
    node.server.start()
    node.back_up_by_hand()
    node.server.stop()
    node.restore.run(MIGRATE)
    node.server.binary = influxd(new)
    node.server.start()
    assert node.values() == [7]
    assert ["later"] in node.server.query("SHOW DATABASES")[0]["values"]


@VERSIONS
def test_dropped_definitions_return(request, tmp_path, version):
    node = Node(request, tmp_path, version)
    before = node.definitions()
    node.backup.converge(REPLACE, state=node.files)
    for what in ("USER reader", "CONTINUOUS QUERY hourly ON db", "RETENTION POLICY year ON db"):
        node.server.query(f"DROP {what}")
    node.server.query("CREATE USER later WITH PASSWORD 'third-secret'")
    node.server.stop()

    [refusal] = node.restore.run(MIGRATE, fails=True)
    assert (refusal["reason"], refusal["dropped"]) == ("needs-force", {"users": ["later"], "shards": []})
    node.restore.converge(REPLACE, state=node.files)
    node.server.start()
    assert node.definitions() == before
    assert node.values() == [7]


@VERSIONS
def test_a_dropped_shard_stays_apart_and_can_return(request, tmp_path, version):
    node = Node(request, tmp_path, version)
    node.back_up_by_hand()
    node.server.write("db", f"cpu value=8 {NEXT_YEAR}")
    assert "drop_shards: [2]" in node.restore.run(REPLACE, fails=True)[0]["msg"]

    result = node.replace_with(drop_shards=[2])
    node.server.query("CREATE DATABASE other")
    node.server.write("other", f"cpu value=9 {NEXT_YEAR + 1}")
    assert (node.values(), node.values("other", ADMIN)) == ([7], [9])
    assert node.backup.run(REPLACE)[0]["changed"]

    node.replace_with(backup=result["kept"], drop_shards=[3])
    assert node.values() == [7, 8]


@pytest.mark.parametrize("version", ["lab-1.8.10", "1.12.4"])
def test_a_lost_metastore_returns_from_a_portable_backup(request, tmp_path, version):
    node = Node(request, tmp_path, version)
    node.back_up_by_hand("-portable")
    node.server.stop()
    (node.server.meta_dir / "meta.db").unlink()
    node.server.start()
    assert "influxdb_metastore_restore" in node.backup.run(REPLACE, fails=True)[0]["msg"]
    node.server.stop()
    node.restore.run(MIGRATE)
    node.server.start()
    assert node.values() == [7]
