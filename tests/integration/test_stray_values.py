# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Values outside the time range of the shard that stores them are transferred, compared and verified like any other."""

from __future__ import annotations

import pytest
from migration import Migration, rows

from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.transfer import transfer
from dbfleet_lab.datasets.production_model import SECOND, WEEK

MONDAY = 1_699_833_600 * SECOND


def week(number, count, series="m"):
    return [f"{series} v={n} {MONDAY + number * WEEK + n * SECOND}" for n in range(count)]


def misplace(server, strays, in_wal=False, drop=False):
    """Give the shard of week 0 its own 100 points, and the files of other shards."""
    server.query("CREATE DATABASE db")
    server.write("db", week(0, 100))
    server.flush()
    server.write("db", strays)
    if not in_wal:
        server.flush()
    server.stop()
    top, name = (server.wal_dir, "_{:05}.wal") if in_wal else (server.data_dir, "{:09}-000000001.tsm")
    first, *others = sorted(top.glob("db/autogen/*"), key=lambda path: int(path.name))
    for number, file in enumerate([one for shard in others for one in shard.glob("*" + name[-4:])], 10):
        file.rename(first / name.format(number))
    server.start()
    for shard in others if drop else ():
        server.query(f"DROP SHARD {shard.name}")
    assert len(rows(server)) == 100 + len(strays)


@pytest.mark.parametrize(("in_wal", "drop"), [(False, False), (False, True), (True, True)])
def test_they_arrive_in_the_right_shards_and_their_loss_is_found(migration, server, monkeypatch, in_wal, drop):
    monkeypatch.setattr(transfer, "SMALL_SPAN", 0)
    misplace(server, week(1, 30) + week(-3000, 10), in_wal, drop)
    server.write("db", week(-1, 5))
    if not in_wal:
        server.flush()
    assert migration.counts() == (145, 0, 0)
    sent = migration.transfer()
    assert (sent["stored_values"], sent["shards_as_files"]) == (145, 0 if in_wal else 1)
    assert rows(migration.target) == rows(server)
    assert len(rows(migration.target, f"SELECT * FROM m WHERE time >= {MONDAY + WEEK}")) == 30
    result = migration.compare()
    assert (result["equal"], result["comparison"]["after"]["values"]) == (True, 145)
    assert not migration.transfer(check_mode=True)["changed"]
    migration.target.query(f"DELETE FROM m WHERE time >= {MONDAY + WEEK}", "db")
    assert migration.counts() == (30, 0, 0)
    assert migration.transfer()["stored_values"] == 30


def test_a_selected_time_includes_them_and_the_value_in_the_right_shard_wins(migration, server):
    misplace(server, week(1, 40))
    server.write("db", f"m v=-1 {MONDAY + WEEK}")
    failure = migration.failure(start="2023-11-20T00:00:00Z")
    assert (failure["stored_values"], [one["value"] for one in migration.unsent()]) == (40, ["0.0"])
    assert min(rows(migration.target).values()) == -1


def test_the_server_that_has_them_passes_every_verification(server, change, tmp_path):
    misplace(server, week(1, 30) + week(-2, 10))
    assert change.check()["unserved"] == []
    change.restart()
    record = change.verify()
    assert (record["differences"], record["skipped"], record["after"]["values"]) == ([], [], 140)
    with_itself = Migration(server, [server], tmp_path / "state").compare()  # as after the rollback of a join
    assert (with_itself["equal"], with_itself["comparison"]["after"]["values"]) == (True, 140)
