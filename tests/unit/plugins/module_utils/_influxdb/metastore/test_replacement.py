# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Restores in place of a meta.db. The backup has the user ann and shard 1 of db.rp, which ended in 1970."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import json
import os
import stat

import pytest

from ansible_collections.dbfleet.upgrade.plugins.module_utils._errors import FleetError
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.formats.meta_file import content_of, load
from ansible_collections.dbfleet.upgrade.tests.unit.plugins.module_utils._influxdb import metastore_files as files
from ansible_collections.dbfleet.upgrade.tests.unit.plugins.module_utils._influxdb.metastore.test_metastore_restore import (
    DEFAULTS,
    Killed,
    Program,
    fail,
    kill,
    never,
    picture,
    process,
    refused,
    restore_nothing,
    run,
    write,
)

NAME = u"zo\xeb".encode("utf-8")


def metastore(users=(b"ann",), shards=(1,), password=b"hash-1", duration=0, start=-1, cluster=3, url=b"udp://a:1"):
    groups = [(5, files.group(shard, [shard], start=start)) for shard in shards]
    subscription = files.message((1, b"sub"), (2, b"ALL"), (3, url))
    policy = files.message((1, b"rp"), (2, duration), (3, 7), (4, 1), (6, subscription), *groups)
    stored_users = [(6, files.message((1, name), (2, password), (3, 0))) for name in users]
    highest = max(shards)
    return files.message(
        (2, 9), (3, cluster), (8, highest), (9, highest), (5, files.database(b"db", policy)), *stored_users
    )


@pytest.fixture
def site(tmp_path):
    for name in ("influxdb/meta", "influxdb/data/db/rp/1", "influxdb/data/db/_series/07", "backup", "proc"):
        (tmp_path / name).mkdir(parents=True)
    (tmp_path / "proc" / "stat").write_bytes(b"btime 1700000000\n")
    (tmp_path / "backup" / "meta.00").write_bytes(files.backup(metastore()))
    return dict(
        DEFAULTS,
        backup=str(tmp_path / "backup" / "meta.00"),
        meta_dir=str(tmp_path / "influxdb" / "meta"),
        data_dir=None,
        wal_dir=None,
        force=False,
        drop_shards=[],
        program="influxd",
        timeout=60,
    )


def meta_db(site):
    return os.path.join(site["meta_dir"], "meta.db")


def add_files(site, path):
    os.makedirs(os.path.join(os.path.dirname(site["meta_dir"]), path))


def test_a_live_metastore_is_replaced_only_on_request_and_kept(site):
    live = metastore(users=[NAME])
    write(meta_db(site), live)
    os.chmod(meta_db(site), 0o640)
    message = refused(site)
    assert 'drops user "zo' in message
    assert "set force: true." in message

    result = run(site, Program(), force=True)
    assert json.dumps(result["dropped"]["users"]) == '["zo\\u00eb"]'
    assert [user["name"] for user in load(meta_db(site))["users"]] == ["ann"]
    assert stat.S_IMODE(os.stat(meta_db(site)).st_mode) == 0o640
    assert not run(site, never)["changed"]

    undone = run(site, Program(), force=True, backup=result["kept"])
    assert undone["dropped"]["users"] == ["ann"]
    assert undone["kept"] != result["kept"]
    assert content_of(os.path.join(result["kept"], "meta.db")) == live


@pytest.mark.skipif(os.geteuid() != 0, reason="needs root")
def test_the_owner_stays(site):
    write(meta_db(site), metastore(users=[]))
    os.chown(meta_db(site), 12, 34)
    run(site, Program(), force=True)
    assert (os.stat(meta_db(site)).st_uid, os.stat(meta_db(site)).st_gid) == (12, 34)


@pytest.mark.parametrize("live", [None, metastore(shards=[1, 2])], ids=["lost", "live"])
@pytest.mark.parametrize("directory", ["data", "wal"])
def test_a_newer_shard_is_dropped_only_by_its_id_which_is_not_reused(site, live, directory):
    if live:
        write(meta_db(site), live)
    add_files(site, directory + "/db/rp/2")
    add_files(site, "data/_internal/monitor/3")
    assert "drop_shards: [2]" in refused(site, force=True, drop_shards=[1])
    result = run(site, Program(), force=True, drop_shards=[2])
    assert result["dropped"]["shards"] == [{"database": "db", "policy": "rp", "id": 2}]
    assert load(meta_db(site))["max_shard_id"] == 3
    assert not run(site, never)["changed"]


def test_a_shard_without_files_is_no_loss_unless_the_data_is_elsewhere(site, tmp_path):
    write(meta_db(site), metastore(shards=[1, 2]))
    assert not run(site, never, data_dir=str(tmp_path / "influxdb" / "data"))["changed"]
    assert "set data_dir" in refused(site, force=True)
    add_files(site, "data/_internal/monitor/3")
    assert not run(site, never)["changed"]
    assert "drop_shards: [2]" in refused(site, force=True, data_dir="/nosuch")


def test_the_remedy_has_a_list_that_can_be_pasted_as_an_extra_variable(site):
    write(meta_db(site), metastore(shards=[1, 2, 3]))
    add_files(site, "data/db/rp/2")
    add_files(site, "data/db/rp/3")
    assert "drop_shards: [2,3]." in refused(site, force=True)


def test_a_shard_that_returns_without_its_files_is_warned_of(site):
    write(site["backup"], files.backup(metastore(shards=[1, 2, 3])))
    write(meta_db(site), metastore())
    add_files(site, "data/db/rp/3")
    [warning] = run(site, Program(), force=True)["warnings"]
    assert 'has no files for shard 2 of "db"."rp". ' in warning


def test_a_shard_that_is_listed_ahead_of_its_time_needs_no_files(site):
    write(site["backup"], files.backup(metastore(shards=[1, 2], start=2**62)))
    write(meta_db(site), metastore(start=2**62))
    assert run(site, Program(), force=True)["warnings"] == []


def test_a_shard_with_another_time_range_is_hidden(site):
    write(meta_db(site), metastore(start=2, cluster=4))
    message = refused(site)
    assert "the backup is of another one" in message
    assert "force: true and drop_shards: [1]" in message


def test_a_shorter_retention_is_a_loss_unless_the_shard_has_expired_anyway(site):
    write(site["backup"], files.backup(metastore(duration=10**13)))
    write(meta_db(site), metastore())
    assert 'make the server delete shard 1 of "db"."rp"' in refused(site, force=True)
    write(meta_db(site), metastore(duration=10**14))
    assert run(site, Program(), force=True)["dropped"]["shards"] == []


def test_an_id_that_another_database_has_on_disk_is_refused(site):
    add_files(site, "data/_internal/monitor/1")
    assert "data/_internal/monitor/1" in refused(site, force=True, drop_shards=[1])


@pytest.mark.parametrize("secret", [{"password": b"hash-2"}, {"url": b"http://u:hash-2@a:1"}], ids=["user", "url"])
def test_a_changed_secret_is_restored_and_not_shown(site, secret):
    stored = {"url": b"http://u:hash-1@a:1"}
    write(site["backup"], files.backup(metastore(**stored)))
    write(meta_db(site), metastore(**dict(stored, **secret)))
    result = run(site, Program(), force=True)
    assert result["diff"]["before"] != result["diff"]["after"]
    assert "hash-" not in json.dumps(result)
    assert b"hash-2" not in content_of(meta_db(site))


@pytest.mark.parametrize(
    "found", [None, b"", files.message((2, 1), (3, 4), (8, 0), (9, 0))], ids=["gone", "empty", "blank"]
)
def test_a_lost_metastore_is_restored_without_force(site, found):
    if found is not None:
        write(meta_db(site), found)
    refused(site, backup="/nosuch")
    assert run(site, Program())["changed"]
    assert load(meta_db(site))["users"]


def test_a_damaged_metastore_needs_force(site):
    write(meta_db(site), metastore()[:-3])
    assert "is damaged" in refused(site)
    assert "no user" not in refused(site)
    assert run(site, Program(), force=True)["changed"]


def test_a_data_node_has_no_metastore_to_restore(site):
    write(os.path.join(site["meta_dir"], "client.json"), b"{}")
    assert "data node" in refused(site, force=True)


@pytest.mark.parametrize("fault", [kill, fail, restore_nothing])
def test_a_failed_or_killed_restore_leaves_the_old_metastore(site, fault):
    write(meta_db(site), metastore(users=[]))
    before = picture(site["meta_dir"])
    with pytest.raises((Killed, FleetError)):
        run(site, Program(fault), force=True)
    assert picture(site["meta_dir"]) == before
    assert run(site, Program(), force=True)["changed"]


def test_a_server_that_starts_during_the_restore_keeps_its_metastore(site):
    write(meta_db(site), metastore(users=[]))
    with pytest.raises(FleetError, match="changed during the restore"):
        run(site, Program(lambda _meta: write(meta_db(site), metastore(users=[b"bob"]))), force=True)
    with pytest.raises(FleetError, match="is running"):
        run(site, Program(lambda _meta: process(site, [b"/usr/bin/influxd"])), force=True)
    assert content_of(meta_db(site)) == metastore(users=[b"bob"])
    assert "is running" in refused(site, force=True)


def test_the_last_complete_backup_of_a_directory_is_used(site, tmp_path):
    directory = tmp_path / "backup"
    for name in ("meta.99", "meta.100"):
        (directory / name).write_bytes(files.backup(metastore()))
    (directory / "meta.101.pending").write_bytes(b"")
    assert run(site, never, True, backup=str(directory))["diff"]["after_header"].endswith("meta.100")
    (directory / "20260101T000000Z.meta").write_bytes(b"")
    assert "several formats" in refused(site, backup=str(directory))


def test_a_lost_metastore_needs_its_data_directory_even_with_force(site, tmp_path):
    data_dir = tmp_path / "influxdb" / "data"
    (data_dir / "db" / "rp" / "1").rmdir()
    assert "set data_dir" in refused(site, force=True)
    assert run(site, Program(), data_dir=str(data_dir))["changed"]


def test_a_recreated_metastore_does_not_excuse_the_shards_of_the_lost_one(site):
    write(meta_db(site), metastore(cluster=4))
    add_files(site, "data/db/rp/9")
    assert "drop_shards: [9]" in refused(site, force=True)


def test_an_expired_shard_that_is_still_served_is_named(site):
    write(meta_db(site), metastore(shards=[1, 2], duration=10**13))
    add_files(site, "data/db/rp/2")
    assert "drop_shards: [2]" in refused(site, force=True)


def test_a_shard_that_will_be_deleted_is_not_called_hidden(site):
    write(site["backup"], files.backup(metastore(duration=10**13)))
    write(meta_db(site), metastore(start=2))
    assert "server delete shard 1" in refused(site, force=True)


def test_a_shard_that_a_blank_server_has_written_to_is_named(site):
    internal = files.database(b"_internal", files.policy(b"monitor", files.group(1, [1])))
    write(meta_db(site), files.message((2, 4), (3, 4), (8, 1), (9, 1), (5, internal)))
    assert "data/db/rp/1" in run(site, Program())["warnings"][0]


def test_points_in_the_files_of_another_shard_are_named_in_the_refusal(site, tmp_path):
    write(meta_db(site), metastore(shards=[1, 2], cluster=4))
    add_files(site, "data/_internal/monitor/2")
    message = refused(site, force=True)
    assert 'shard 2 of "db"."rp" are in {0}/influxdb/data/_internal/monitor/2'.format(tmp_path) in message
    assert "drop_shards: [2]" in message
    assert "influx_inspect export" in message
    assert "stay on disk" not in message


def test_a_hidden_shard_is_accepted_once_unless_it_has_returned(site):
    write(meta_db(site), metastore(shards=[1, 2]))
    add_files(site, "data/db/rp/2")
    kept = run(site, Program(), force=True, drop_shards=[2])["kept"]
    os.remove(meta_db(site))
    assert run(site, Program())["dropped"]["shards"] == []

    run(site, Program(), force=True, backup=kept)
    os.remove(meta_db(site))
    assert "drop_shards: [2]" in refused(site)


def test_the_directories_above_a_kept_metastore_lead_to_it(site):
    write(meta_db(site), metastore(users=[]))
    parent = os.path.dirname(run(site, Program(), force=True)["kept"])
    assert run(site, Program(), force=True, backup=parent)["dropped"]["users"] == ["ann"]
    assert "replaced-2, replaced-1" in refused(site, force=True, backup=os.path.dirname(parent))


@pytest.mark.parametrize("force", [False, True])
def test_a_finished_restore_keeps_what_the_server_has_added(site, force):
    run(site, Program(), force=force)
    write(meta_db(site), metastore(users=[b"ann", b"bob"], shards=[1, 2]))
    add_files(site, "data/db/rp/2")
    again = run(site, never, force=force)
    assert (again["changed"], again["kept"]) == (False, None)

    os.remove(again["warnings"][0].rpartition(" ")[2])
    assert run(site, Program(), force=True, drop_shards=[2])["dropped"]["users"] == ["bob"]


@pytest.mark.parametrize("later", [b"", b"damaged", metastore(users=[b"bob"], cluster=4)], ids=["lost", "bad", "other"])
def test_a_restore_is_repeated_once_its_metastore_is_gone(site, later):
    run(site, Program())
    write(meta_db(site), later)
    assert run(site, Program(), force=True)["changed"]
