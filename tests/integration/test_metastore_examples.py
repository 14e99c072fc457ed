# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The EXAMPLES of the metastore modules, on the lab's servers and on the real ones in DBFLEET_BINARIES."""

from __future__ import annotations

import os
import shutil
import subprocess
from pathlib import Path

import pytest
import yaml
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

    def export(self, shard, meant_for):
        """Follow the module's notes for a directory DATABASE/POLICY/ID, and return the file."""
        self.server.stop()
        copy = self.dest.with_name("copy")
        for name in ("data", "wal"):
            shutil.copytree(self.server.directory / name / shard, copy / name / meant_for)
        options = ["-datadir", copy / "data", "-waldir", copy / "wal", "-out", copy / "points"]
        subprocess.run([self.server.binary.with_name("influx_inspect"), "export", *options], check=True)
        return copy / "points"

    def import_points(self, path):
        options = ["-host", self.server.host, "-port", str(self.server.port), "-import", "-path", path]
        login = {"INFLUX_USERNAME": ADMIN[0], "INFLUX_PASSWORD": ADMIN[1]}
        subprocess.run([self.server.binary.with_name("influx"), *options], env=login, check=True)

    def replace_with(self, **options):
        self.restore.examples[REPLACE][self.restore.module].update(options)
        self.server.stop()
        [result] = self.restore.run(REPLACE)
        self.server.start()
        return result


UPGRADES = pytest.mark.parametrize(("old", "new"), [("lab-0.11.1", "lab-1.8.10"), ("0.11.1", "1.4.3")])
VERSIONS = pytest.mark.parametrize("version", ["lab-1.8.10", "1.4.3", "1.8.10", "1.12.4"])
WITH_TOOLS = pytest.mark.parametrize("version", ["1.4.3", "1.8.10", "1.12.4"])


@UPGRADES
def test_a_migration(request, tmp_path, old, new):
    node = Node(request, tmp_path, old, new)
    node.backup.converge(MIGRATE, state=node.files)
    node.server.stop()
    node.restore.converge(MIGRATE, state=node.files)
    node.server.binary = influxd(new)
    node.server.start()
    assert node.values() == [7]

    assert "any_version" in node.backup.run(MIGRATE, fails=True)[0]["msg"]
    assert node.backup.run(REPLACE, check=True)[0]["changed"]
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


@VERSIONS
def test_a_deleted_metastore_is_saved_from_memory(request, tmp_path, version):
    node = Node(request, tmp_path, version)
    before = node.definitions()
    (node.server.meta_dir / "meta.db").unlink()
    [result] = node.backup.run(REPLACE, fails=True)
    assert (result["changed"], result["reason"]) == (True, "metastore-gone")
    node.backup.examples[REPLACE][node.backup.module]["force"] = True
    assert not node.backup.run(REPLACE)[0]["changed"]
    assert "memory" in node.backup.output
    node.replace_with(force=False)
    assert (node.definitions(), node.values()) == (before, [7])


@WITH_TOOLS
def test_an_undo_can_keep_the_points_of_both_metastores(request, tmp_path, version):
    node = Node(request, tmp_path, version)
    node.back_up_by_hand()
    node.server.write("db", f"cpu value=8 {NEXT_YEAR}")
    kept = Path(node.replace_with(drop_shards=[2])["kept"])
    node.server.write("db", f"cpu value=9 {NEXT_YEAR + 1}")
    points = node.export("db/autogen/3", "db/autogen/3")
    node.replace_with(backup=kept.parent, drop_shards=[3])
    # The file's CREATE DATABASE must neither stop the import nor change the default policy.
    node.server.query("ALTER RETENTION POLICY year ON db DEFAULT")
    before = node.definitions()
    node.import_points(points)
    assert node.definitions() == before
    node.server.query("ALTER RETENTION POLICY autogen ON db DEFAULT")
    assert node.values() == [7, 8, 9]


@WITH_TOOLS
@pytest.mark.parametrize("other", ["_internal", "iot"])
def test_points_in_a_reused_shard_can_be_separated(request, tmp_path, version, other):
    node = Node(request, tmp_path, version)
    server = node.server
    server.query(f"CREATE DATABASE {other}")
    server.write(other, "own value=1 1")
    node.back_up_by_hand()
    server.stop()
    (server.meta_dir / "meta.db").unlink()
    server.start()
    server.query(f"CREATE USER admin WITH PASSWORD '{ADMIN[1]}' WITH ALL PRIVILEGES")
    server.query("CREATE DATABASE db")
    server.write("db", "cpu value=8 2")
    server.write("db", f"cpu value=9 {NEXT_YEAR}")
    [refusal] = node.restore.run(REPLACE, check=True, fails=True)
    assert f"are in {server.data_dir}/{other}/autogen/2" in refusal["msg"]

    points = node.export(f"{other}/autogen/2", "db/autogen/2")
    points.write_text(points.read_text().replace("own value=1 1\n", ""))
    node.replace_with(drop_shards=[2])
    node.import_points(points)
    assert server.query("SHOW MEASUREMENTS", other)[0]["values"] == [["cpu"], ["own"]]
    server.query("DROP MEASUREMENT cpu", other)
    assert server.query("SHOW MEASUREMENTS", other)[0]["values"] == [["own"]]
    assert node.values() == [7, 8, 9]


@pytest.mark.parametrize("drop_shards", ["[2,3]", [2, 3]], ids=["text", "list"])
def test_the_playbook_shows_one_diff_and_the_kept_metastore(request, tmp_path, drop_shards):
    node = Node(request, tmp_path, "lab-1.8.10")
    node.back_up_by_hand()
    node.server.write("db", f"cpu value=8 {NEXT_YEAR}")
    node.server.stop()
    text = (Path(__file__).parents[2] / "docs/examples/metastore_restore.yml").read_text()
    text = text.replace("/var/lib/influxdb", str(node.server.directory))
    # This server is no service.
    [play] = yaml.safe_load(text.replace("builtin.service", "builtin.set_fact"))
    play.update(hosts="all", vars={"backup": node.dest, "drop_shards": drop_shards})
    play["module_defaults"][node.restore.module]["program"] = node.server.binary
    node.restore.examples = [{**play, "vars": {"backup": node.dest}}]
    [refusal] = node.restore.run(check=True, fails=True)
    assert (refusal["reason"], refusal["changed"]) == ("drops-shards", False)
    # A condition that cannot be evaluated leaves its error in one of these, depending on the version of ansible-core.
    assert refusal.get("changed_when_result", False) is False
    assert "changed_when_suppressed_exception" not in refusal

    node.restore.examples = [play]
    assert node.restore.run(check=True)[0]["changed"]
    _preview, result = node.restore.run()
    assert node.restore.output.count("--- before") == 1
    assert f"backup={result['kept']}" in node.restore.output
