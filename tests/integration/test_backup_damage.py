# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""What a full backup says about an InfluxDB that has lost files, and about one that has only been used."""

from __future__ import annotations

import shutil
from contextlib import closing
from pathlib import Path

import pytest
from backup_node import WEEK, Node
from real_binaries import BINARIES, needs
from trial import until

from ansible_collections.dbfleet.upgrade.plugins.module_utils._backup import damage
from ansible_collections.dbfleet.upgrade.plugins.module_utils._backup.meter import Meter
from ansible_collections.dbfleet.upgrade.plugins.module_utils._backup.writing import Backup
from ansible_collections.dbfleet.upgrade.plugins.module_utils._host import latest
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.backup.copying import copy_data
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.trial.server_factory import options_of
from ansible_collections.dbfleet.upgrade.plugins.module_utils._operations import influxdb_data_check
from ansible_collections.dbfleet.upgrade.plugins.module_utils._restore.losses import FIND_LOSSES
from dbfleet_lab.clients import influxdb2_api
from dbfleet_lab.loopback.influxd import Influxd
from dbfleet_lab.loopback.influxd2 import Influxd2

SERVERS = [
    "inmem",
    pytest.param("1.12.4", marks=needs("1.12.4")),
    pytest.param("2.7.12", marks=needs("2.7.12")),
]


class Site(Node):
    """A server with three weekly shards. The last has its values only in the WAL."""

    def fill(self):
        self.server.write("db", ["a v=1 1", f"b v=1 {WEEK}"])
        self.server.flush()
        self.server.write("db", f"c v=1 {2 * WEEK}")

    def losses(self, accepts=False, as_of_0_6=False):
        """Finish a backup, and return its findings' messages as one text."""
        product = "influxdb2" if self.major == 2 else "influxdb"
        options = {"directory": str(self.directory / "backups"), "state_dir": str(self.directory / "state")}
        options |= {"host": "a", "name": f"run{next(self.names)}", "product": product, "server": {}}
        options["version"] = "2.7.12" if self.major == 2 else "1.12.4"
        options |= {"data": self.parts, "configuration": [], "supporting": [], "package": []}
        copied = Backup(options).copy(copy_data, Meter(), find_losses=FIND_LOSSES[product])
        self.unchecked = copied["proof"].get("unchecked", "")
        findings = [{**found, "accepted": accepts} for found in copied["proof"].get("damage", ())]
        proof = {"method": "read"} if as_of_0_6 else {"method": "read", "damage": findings}
        Backup({**options, "proof": proof}).finish(check_mode=False)
        return " ".join(found["message"] for found in findings)

    def check(self, files_only):
        params = {name: spec.get("default") for name, spec in influxdb_data_check.ARGUMENTS.items()}
        params |= options_of(self.parts) | {"url": self.server.url, "backup_dir": str(self.directory / "state")}
        params |= {"interval": 0, "files_only": files_only, "token": getattr(self.server, "token", None)}
        return " ".join(influxdb_data_check.execute(params, False)["damage"])

    def metadata_file(self):
        return self.server.bolt_file if self.major == 2 else self.server.meta_dir / "meta.db"

    def first(self, pattern):
        return min(path for path in self.server.directory.rglob(pattern) if path.stat().st_size)

    def while_stopped(self, harm):
        self.server.stop()
        harm(self)
        self.server.start()


@pytest.fixture(params=SERVERS)
def site(request, tmp_path):
    if request.param == "inmem":
        server = Influxd(tmp_path / "live")
    elif request.param == "1.12.4":
        server = Influxd(tmp_path / "live", BINARIES / "1.12.4/influxd", {"data": {"index-version": "tsi1"}})
    else:
        server = Influxd2(tmp_path / "live", request.param)
    with server:
        yield Site(2 if isinstance(server, Influxd2) else 1, server, tmp_path)


def lose_metadata(site):
    site.metadata_file().unlink()


def lose_shard(site):
    shutil.rmtree(site.first("*.tsm").parent)


def lose_later_shard(site):
    shutil.rmtree(max(site.server.data_dir.rglob("*.tsm")).parent)


def empty_tsm(site):
    site.first("*.tsm").write_bytes(b"")


def empty_wal(site):
    site.first("*.wal").write_bytes(b"")


def unmount(site):
    lose_metadata(site)
    for directory in (site.server.data_dir, site.server.wal_dir):
        shutil.rmtree(directory)


@pytest.mark.parametrize(
    ("harm", "cause"),
    [
        (lose_metadata, "does not know these shards"),
        (empty_tsm, "-000000001.tsm"),
        (lose_shard, "lost their directory"),
        (lose_shard, "T00:00:00Z to "),
    ],
)
def test_a_loss_that_the_first_backup_shows(site, harm, cause):
    site.fill()
    site.while_stopped(harm)
    assert cause in site.losses()


@pytest.mark.parametrize(
    ("harm", "cause"), [(unmount, "a new server"), (lose_later_shard, "/autogen/2"), (empty_wal, "/autogen/3")]
)
def test_a_loss_since_an_earlier_backup_is_reported_until_it_is_accepted(site, harm, cause):
    site.fill()
    assert site.losses(as_of_0_6=True) == ""
    site.while_stopped(harm)
    assert cause in site.losses()
    assert cause in site.losses(accepts=True)
    assert site.losses() == ""


@pytest.mark.parametrize("content", [None, b"", b"garbage" * 2000], ids=["removed", "empty", "garbage"])
def test_the_shards_are_saved_without_their_metadata(site, content):
    site.fill()
    site.server.stop()
    lose_metadata(site)
    if content is not None:
        site.metadata_file().write_bytes(content)
    assert site.metadata_file().name in site.losses()
    assert len(list((site.directory / "backups").rglob("*.tsm"))) == 2


@pytest.mark.parametrize("site", SERVERS[:1], indirect=True)
def test_a_shard_that_may_have_been_emptied_by_a_deletion_is_named(site):
    site.fill()
    assert (site.losses(), site.unchecked) == ("", "")
    site.while_stopped(lambda site: site.first("*.tsm").unlink())
    assert site.losses() == ""
    assert "db/autogen/1 (" in site.unchecked


@pytest.mark.parametrize("site", SERVERS[-1:], indirect=True)
def test_a_lost_sqlite_file_is_told_from_deleted_objects(site):
    remote = site.add_remote("deleted", "http://127.0.0.1:1")
    assert site.losses() == ""
    with closing(site.server.client()) as client:
        influxdb2_api.call(client, "DELETE", f"remotes/{remote}")
    assert site.losses() == ""

    site.add_remote("wanted", "http://127.0.0.1:1")
    assert site.losses() == ""
    site.server.sqlite_file.unlink()
    assert "influxd.sqlite is missing" in site.losses()
    site.server.restart()
    assert "wanted" in site.losses(accepts=True)
    assert site.losses() == ""


def test_a_backup_of_0_6_without_its_metadata_is_recognized(site):
    site.fill()
    site.losses(as_of_0_6=True)
    site.while_stopped(lose_metadata)
    site.losses(as_of_0_6=True)
    backups = damage.finished(str(site.directory / "backups"), "a")
    assert list(damage.of_newest(backups, FIND_LOSSES)) == ["run1"]


def test_deletions_and_drops_are_no_damage(site):
    assert site.losses() == ""
    site.fill()
    assert site.losses() == ""
    leftover = site.first("*.tsm").parent
    shutil.copytree(leftover, site.directory / "leftover")
    site.server.query("DROP MEASUREMENT a; DELETE FROM b", "db")
    until(lambda: not list(site.server.data_dir.rglob("*.tsm")))
    assert site.losses(as_of_0_6=True) == ""
    shutil.rmtree(site.directory / "backups/a/run2")
    site.server.restart()
    assert site.losses() == ""

    if site.major == 1:
        site.server.query("DROP DATABASE db")
    else:
        with closing(site.server.client()) as client:
            influxdb2_api.call(client, "DELETE", f"buckets/{site.bucket}")
    shutil.copytree(site.directory / "leftover", leftover)
    assert site.losses() == ""


def test_shards_in_advance_and_expired_ones_are_no_damage(tmp_path):
    config = {"shard-precreation": {"check-interval": "100ms", "advance-period": "2h"}}
    config["retention"] = {"check-interval": "100ms"}
    with Influxd(tmp_path / "live", config=config) as server:
        site = Site(1, server, tmp_path)
        server.query("ALTER RETENTION POLICY autogen ON db SHARD DURATION 1h")
        server.write("db", ["a v=1 1", "a v=1"])
        until(lambda: len(server.query("SHOW SHARDS")[0]["values"]) > 2)
        assert site.losses() == ""
        server.query("ALTER RETENTION POLICY autogen ON db DURATION 2h")
        until(lambda: not (server.data_dir / "db/autogen/1").exists())
        assert site.losses() == ""


def test_a_shard_in_advance_may_overlap_after_the_duration_was_lengthened(tmp_path):
    config = {"shard-precreation": {"check-interval": "3s", "advance-period": "90m"}}
    with Influxd(tmp_path / "live", config=config) as server:
        site = Site(1, server, tmp_path)
        server.query("ALTER RETENTION POLICY autogen ON db SHARD DURATION 1h")
        server.write("db", ["a v=1"])
        server.query("ALTER RETENTION POLICY autogen ON db SHARD DURATION 52w")
        until(lambda: len(server.query("SHOW SHARDS")[0]["values"]) > 1)
        assert site.losses() == ""


def test_a_restored_server_is_compared_with_the_backup_that_it_has(site):
    site.fill()
    site.losses()
    site.while_stopped(unmount)
    site.losses()
    restored = damage.finished(str(site.directory / "backups"), "a")[-1].manifest
    record = {"done": ["started"], "stopped_at": restored["ended"] + 1, "manifest": restored}
    latest.restore(str(site.directory / "state"), "influxdb").write(record)
    assert site.losses() == ""


@pytest.mark.parametrize("files_only", [False, True])
def test_a_wal_that_is_emptied_under_the_server_is_damage(site, files_only):
    site.fill()
    assert site.check(files_only) == ""
    empty_wal(site)
    assert ".wal lacks points" in site.check(files_only)


def test_the_files_of_a_server_that_is_down_are_checked(site):
    site.fill()
    site.server.stop(kill=True)
    with site.first("*.wal").open("ab") as segment:
        segment.write(b"\1\0\0")  # a write that the kill has cut short
    assert site.check(files_only=True) == ""
    with site.first("*.tsm").open("r+b") as tsm:
        tsm.seek(10)
        tsm.write(b"\xff" * 4)
    assert "-000000001.tsm is damaged" in site.check(files_only=True)


@pytest.mark.parametrize("site", SERVERS[-1:], indirect=True)
def test_the_remedy_for_a_deleted_bolt_file_works(site):
    site.fill()
    descriptors = Path(f"/proc/{site.server.process.pid}/fd").iterdir()
    (descriptor,) = [link for link in descriptors if link.resolve() == site.metadata_file()]
    lose_metadata(site)
    assert "does not exist" in site.losses()
    shutil.copyfile(descriptor, site.metadata_file())
    site.server.restart()
    assert (len(site.server.query("SELECT * FROM a, b, c", "db")), site.losses()) == (3, "")
