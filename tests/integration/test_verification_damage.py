# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Mutation tests: each kind of damage during a restart is found and named. DBFLEET_SEED chooses other victims."""

from __future__ import annotations

import os
import random
import shutil
import time

import pytest

from ansible_collections.dbfleet.upgrade.plugins.module_utils._errors import FleetError
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.verify import start
from ansible_collections.dbfleet.upgrade.plugins.module_utils._swap.backup import Backup
from ansible_collections.dbfleet.upgrade.plugins.module_utils._verdict import coverage, objection
from dbfleet_lab.loopback.influxd import Influxd
from dbfleet_lab.shell import wait_until

SEED = os.environ.get("DBFLEET_SEED", "1")
WEEK = 7 * 86400 * 10**9


class Victim:
    """A seeded choice of shard, series and point in the production data, and the ways to damage them.

    Each method returns the text that a difference must contain.
    """

    def __init__(self, server, model, name):
        self.server, self.rng = server, random.Random(f"{SEED} {name}")
        self.measurement, tags = self.rng.choice(model.series)
        self.series_key = ",".join([self.measurement, *(f"{key}={value}" for key, value in tags.items())])
        self.host = tags["host"]
        self.time = self.rng.choice(model.times(self.rng.randrange(model.shape.weeks - 1)))
        server.write("telemetry", f"{self.series_key} zz_marked=1 {self.time}")
        server.flush()
        self.locate()
        self.directory = self.tsm.parent
        server.write("telemetry", f"unflushed value=1 {self.time - 500 * WEEK}")
        [self.segment] = [file for file in server.wal_dir.glob("telemetry/autogen/*/*.wal") if file.stat().st_size]

    def locate(self):
        """The running server can compact the file into another."""
        [self.tsm] = [
            file for file in self.server.data_dir.glob("telemetry/*/*/*.tsm") if b"zz_marked" in file.read_bytes()
        ]
        return self

    def offline(self, statement="", line=""):
        """Let another server process make the change, so that the files stay valid."""
        with Influxd(self.server.directory, self.server.binary, self.server.config) as other:
            other.query(statement, "telemetry") if statement else other.write("telemetry", line)

    def rewrite(self, old, new):
        content = self.tsm.read_bytes()
        self.tsm.unlink()
        self.tsm.write_bytes(content.replace(old.encode(), new.encode()))

    def patch(self, file, offset):
        """Damage in place, which a hard link shares, and with the modification time kept."""
        before, content = file.stat(), bytearray(file.read_bytes())
        content[offset] ^= 1 << self.rng.randrange(3, 8)
        with file.open("r+b") as stream:
            stream.write(content)
        os.utime(file, ns=(before.st_atime_ns, before.st_mtime_ns))
        return file.name

    def file(self):
        self.tsm.unlink()
        return self.tsm.name

    def header(self):
        return self.patch(self.tsm, 0)

    def block(self):
        return self.patch(self.tsm, self.rng.randrange(5, 20))

    def wal(self):
        self.segment.unlink()
        return "unflushed"

    def wal_entry(self):
        return self.patch(self.segment, 0)

    def shard(self):
        shutil.rmtree(self.directory)
        return f"telemetry/autogen/{self.directory.name}"

    def shard_group(self):
        self.offline(f"DROP SHARD {self.directory.name}")
        return f"Shard telemetry/autogen/{self.directory.name} is gone"

    def series(self):
        self.offline(f"DROP SERIES FROM {self.measurement} WHERE host = '{self.host}'")
        return self.series_key

    def field(self):
        self.rewrite("zz_marked", "zz_markee")
        return 'field "zz_marked"'

    def tag(self):
        self.rewrite(self.series_key + "#!~#zz", self.series_key[:-1] + "z#!~#zz")
        return self.tsm.parent.name

    def value(self):
        self.offline(line=f"{self.series_key} zz_marked=2 {self.time}")
        return f'1 value is changed, first in series "{self.series_key}", field "zz_marked"'

    def point(self):
        self.offline(f"DELETE FROM {self.measurement} WHERE host = '{self.host}' AND time = {self.time}")
        return f'missing, first in series "{self.series_key}"'

    def user(self):
        self.offline("DROP USER grafana")
        return 'User "grafana" is gone'

    def password(self):
        self.offline("SET PASSWORD FOR grafana = 'other'")
        return 'The password of user "grafana" has changed'

    def grant(self):
        self.offline("REVOKE ALL ON telemetry FROM grafana")
        return 'Grant READ on "telemetry" to user "grafana" is gone'

    def policy(self):
        self.offline('ALTER RETENTION POLICY "30 days" ON telemetry DURATION 29d')
        return 'Retention policy "30 days" of database "telemetry" has changed'

    def field_index(self):
        index = self.directory / "fields.idx"
        index.write_bytes(index.read_bytes().replace(b"zz_marked", b"zz_markee"))
        return 'field "zz_marked"'

    def wal_directory(self):
        self.server.config["data"]["wal-dir"] = str(self.server.directory / "elsewhere")
        return 'not served, first in series "unflushed"'

    def series_index(self):
        for log in self.directory.glob("index/*/*.tsl"):
            log.write_bytes(b"")
        return f"{self.directory.name}: stored data of"

    def meta_db(self):
        file = self.server.meta_dir / "meta.db"
        file.write_bytes(file.read_bytes()[:40])
        return "meta.db"

    def manifest(self):
        return self.patch(self.directory / "index/0/MANIFEST", 0)

    def series_file(self):
        return self.patch(self.server.data_dir / "telemetry/_series/00/0000", 0)


STORED = ["file", "header", "block", "wal", "shard", "series", "field", "tag", "value", "point"]
METADATA = ["shard_group", "user", "password", "grant", "policy"]
SERVED = [("wal_directory", "inmem"), ("field_index", "tsi1"), ("series_index", "tsi1")]


@pytest.mark.parametrize(("kind", "index"), [(kind, "inmem") for kind in STORED + METADATA] + SERVED)
def test_damage_during_the_restart_is_named(server, model, change, kind, index):
    victim, expected = Victim(server, model, kind), []
    assert change.check()["damage"] == []
    change.restart(lambda: expected.append(getattr(victim.locate(), kind)()))
    server.query("CREATE DATABASE later")
    record = change.verify()
    assert expected[0] in "\n".join(record["differences"])
    assert objection(record, ["verification-partial"])


@pytest.mark.parametrize("kind", ["shard_group", "point"])
def test_damage_is_named_although_the_port_is_polled_slowly(server, model, change, kind, monkeypatch):
    monkeypatch.setattr(start, "PORT_PAUSE", 1)
    victim, expected = Victim(server, model, kind), []
    change.check()
    change.restart(lambda: expected.append(getattr(victim, kind)()))
    assert expected[0] in "\n".join(change.verify()["differences"])


def test_damage_is_named_although_the_start_is_captured_late(server, model, change):
    victim, expected = Victim(server, model, "value"), []
    change.check()
    with change.late_capture(lambda: expected.append(victim.value())):
        time.sleep(0.5)
    assert expected[0] in "\n".join(change.verify()["differences"])


@pytest.mark.parametrize("index", ["tsi1"])
@pytest.mark.parametrize(
    "kind", ["file", "shard", "header", "block", "wal_entry", "meta_db", "manifest", "series_file"]
)
def test_damage_under_a_running_server_is_found_before_the_restart(server, model, change, kind):
    server.query('DROP CONTINUOUS QUERY "live 5s" ON telemetry')  # a new shard group would rewrite meta.db
    expected = getattr(Victim(server, model, kind), kind)()
    assert expected in "\n".join(change.check()["damage"])


@pytest.fixture
def corrections(server):
    """The file that corrects 1,000 values from 1 to 2."""
    server.query("CREATE DATABASE db")
    for value in (1, 2):
        server.write("db", [f"m v={value} {moment}" for moment in range(1000)])
        server.flush()
    return max(server.data_dir.glob("db/*/*/*.tsm"))


@pytest.mark.parametrize("moment", ["at_stop", "damage"])
def test_lost_corrections_differ_although_clients_write_to_the_shard(server, change, corrections, moment):
    change.check()
    change.restart(**{moment: corrections.unlink})
    server.write("db", "m v=3 5")
    [difference] = change.verify()["differences"]
    assert "999 values are changed" in difference
    assert corrections.name in difference


def test_lost_corrections_differ_after_they_were_compacted_with_new_writes(server, change, corrections):
    change.check()
    change.restart(corrections.unlink)
    change.await_capture()
    for moment in range(8):
        server.write("db", f"m v=3 {moment}")
        server.flush()
    wait_until("the files are compacted", lambda: list(corrections.parent.glob("*-000000002.tsm")))
    assert "992 values are changed" in change.verify()["differences"][0]


def test_a_loss_stays_after_the_rollback_until_the_file_is_back(change, corrections):
    content = corrections.read_bytes()
    change.check()
    change.restart(corrections.unlink)
    change.restart(rollback=True)
    assert coverage(change.verify()) == "differs"
    corrections.write_bytes(content)
    change.server.restart()
    assert change.verify()["differences"] == []


def test_a_file_that_is_deleted_after_the_start_differs_even_after_the_rollback(change, corrections):
    change.check()
    change.restart()
    change.await_capture()
    corrections.unlink()
    assert "1000 values are changed" in change.verify()["differences"][0]
    change.restart(rollback=True)
    assert "1000 values are changed" in change.verify()["differences"][0]


def test_a_shard_that_is_lost_between_two_runs_differs(server, change, corrections):
    change.check()
    change.restart()
    change.await_capture()
    server.stop()
    shutil.rmtree(corrections.parent)
    server.start()
    assert "1000 values are missing" in change.verify()["differences"][0]


def test_a_loss_is_found_without_a_capture(change, corrections):
    change.check()
    change.restart(corrections.unlink)
    change.await_capture()
    (change.backup_dir / "snapshots/1/activity/opened.json").unlink()
    assert "1000 values are changed" in change.verify()["differences"][0]


def test_deleted_values_that_come_back_differ(server, change, corrections):
    def hide_and_reveal():
        for file in corrections.parent.glob("*.tombstone"):
            file.unlink()

    def delete_everything():
        for file in corrections.parent.glob("*.tsm"):
            file.with_suffix(".tombstone").write_bytes(b"m#!~#v\n")

    change.check()
    change.restart(hide_and_reveal, at_stop=delete_everything)
    assert "1000 values are back after being deleted" in change.verify()["differences"][0]


@pytest.mark.parametrize("how", ["unlink", "overwrite"])
def test_damage_after_the_check_prevents_the_stop(server, change, corrections, how):
    change.check()
    process = server.process
    if how == "unlink":
        corrections.unlink()
    else:
        time.sleep(0.02)
        with corrections.open("r+b") as stream:
            stream.write(b"XXXX")
    with pytest.raises(FleetError, match=corrections.name):
        change.restart()
    assert server.process is process
    assert not list(change.backup_dir.glob("snapshots/*"))


def test_accepted_damage_makes_the_comparison_partial(change, corrections):
    with corrections.open("r+b") as stream:
        stream.write(b"XXXX")
    assert change.check()["damage"]
    change.restart()
    record = change.verify()
    assert (coverage(record), objection(record)) == ("partly", "")
    assert "all" not in record["sentence"]


def test_a_missing_snapshot_is_not_a_verification(change, corrections):
    change.check()
    change.restart()
    (change.backup_dir / "swap" / "keep").mkdir(parents=True)
    (change.backup_dir / "snapshots").rename(change.backup_dir / "gone")
    assert "has no snapshot" in objection(change.verify())


def test_no_snapshot_is_needed_if_the_new_version_never_ran(change, corrections):
    change.check()
    (change.backup_dir / "swap" / "keep").mkdir(parents=True)
    Backup(str(change.backup_dir / "swap")).mark_never_ran()
    record = change.verify()
    assert (record["skipped"], record["differences"]) == ([], [])


@pytest.mark.parametrize(
    ("others", "expected"),
    [
        ("", """"env"='aaaa' selects the series "m,env=bbbb"""),
        ("cdefghijk", """^.{0}[bj]/ selects the series "m,env=aaaa"""),
    ],
)
def test_a_tag_that_selects_foreign_series_differs(server, change, others, expected):
    """The series file is changed under an index that has reached .tsi files, so ids and tags no longer match."""

    def swap_ids():
        for segment in server.data_dir.glob("db/_series/*/0000"):
            segment.write_bytes(
                segment.read_bytes()
                .replace(b"aaaa", b"\1\1\1\1")
                .replace(b"bbbb", b"aaaa")
                .replace(b"\1\1\1\1", b"bbbb")
            )

    server.config["data"].update({"index-version": "tsi1", "max-index-log-file-size": 1})
    server.restart()
    server.query("CREATE DATABASE db")
    server.write("db", [f"m,env={env},n={number} v=1 1" for env in ("aaaa", "bbbb", *others) for number in range(50)])
    server.flush()
    assert change.check()["unserved"] == []
    change.restart(swap_ids)
    assert expected in "\n".join(change.verify()["differences"])
