# -*- coding: utf-8 -*-
# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import os

import pytest

from ansible_collections.dbfleet.upgrade.plugins.module_utils._errors import FleetError
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.formats import bolt
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.v2 import downgrade, store
from ansible_collections.dbfleet.upgrade.tests.unit.plugins.module_utils._influxdb.v2 import stores
from ansible_collections.dbfleet.upgrade.tests.unit.plugins.module_utils._influxdb.v2.stores import (
    DASHBOARD,
    NEW,
    OLD,
    OPERATOR,
    SENSORS_TOKEN,
    add_token,
    change,
)
from ansible_collections.dbfleet.upgrade.tests.unit.plugins.module_utils._influxdb.v2.upgraded_server import (
    LATER,
    Server,
)
from ansible_collections.dbfleet.upgrade.tests.unit.plugins.module_utils.interruption import contents, each_kill

LATER_NAME = 'Token "später" ({0})'.format(LATER)


@pytest.fixture(autouse=True)
def _without_syncs(monkeypatch):
    monkeypatch.setattr(os, "fsync", lambda descriptor: None)


@pytest.fixture
def saved(tmpdir):
    return stores.real(OLD, tmpdir / "saved")


@pytest.fixture
def current(tmpdir):
    return stores.real(NEW, tmpdir / "current")


def test_a_reverted_store_has_the_buckets_and_tokens_of_the_real_earlier_one(current, saved):
    assert downgrade.revert(current, saved, "") == []
    assert set(current.root) == set(saved.root)
    assert current.records(store.TOKENS) == saved.records(store.TOKENS)
    assert all(current.root[name] == saved.root[name] for name in (downgrade.TOKEN_INDEX, store.MIGRATIONS))


def test_a_revoked_token_stays_revoked(current, saved):
    del current.root[store.TOKENS][SENSORS_TOKEN.encode()]
    change(current, store.TOKENS, stores.ADMIN_TOKEN, status="inactive")
    assert downgrade.revert(current, saved, OPERATOR) == []
    assert current.authorization(saved.records(store.TOKENS)[SENSORS_TOKEN]["token"]) == {}
    assert SENSORS_TOKEN.encode() not in current.root[downgrade.TOKEN_INDEX].values()
    assert current.authorization(OPERATOR)["status"] == "inactive"


@pytest.mark.parametrize(
    "secret,token,lost",
    [
        ({"hashedToken": store.hashed("t")}, OPERATOR, [LATER_NAME]),
        ({"hashedToken": store.hashed("t")}, "t", []),
        ({"token": "t"}, "", []),
    ],
)
def test_a_new_token_is_named_and_removed_if_only_its_hash_is_known(current, saved, secret, token, lost):
    add_token(current, LATER, "später", **secret)
    assert downgrade.revert(current, saved, token) == lost
    assert current.records(store.TOKENS).get(LATER, {}).get("token") == (None if lost else "t")
    assert current.root[downgrade.TOKEN_INDEX].get(b"t") == (None if lost else LATER.encode())


def test_tokens_stay_hashed_for_a_version_that_reads_hashes(current, tmpdir):
    saved = stores.real(NEW, tmpdir / "saved")
    current.root[store.MIGRATIONS][b"next"] = b"{}"
    assert (downgrade.revert(current, saved, ""), current.root) == ([], saved.root)


def test_a_rollback_keeps_later_changes_names_its_losses_and_happens_once(tmpdir):
    server = Server(tmpdir).migrate()
    newer = contents(tmpdir / "süd")["bolt"]
    assert server.change.needs_undo() and server.change.losses() == [LATER_NAME]
    assert server.undo() and LATER_NAME in server.notes[0]
    assert (server.store().migrations(), server.store().records(store.DASHBOARDS)[DASHBOARD]["name"]) == (20, "Renamed")
    assert server.notebooks() == ["01", "02"] and os.stat(server.dirs["bolt"]).st_mode & 0o777 == 0o640
    after = contents(tmpdir)
    assert after["backup/metadata/influxd.bolt.newer-1"] == newer
    assert not server.undo() and contents(tmpdir) == after


def test_a_migrated_sqlite_file_returns_whole_and_without_its_journal(tmpdir):
    server = Server(tmpdir, 7).migrate()
    tmpdir.join("süd", "sqlite-journal").write("")
    assert server.change.losses() == [LATER_NAME, 'Notebook "später" (02)']
    assert server.undo() and server.notebooks() == ["01"] and not tmpdir.join("süd", "sqlite-journal").exists()


def test_a_version_without_sqlite_gets_none(tmpdir):
    server = Server(tmpdir).migrate()
    tmpdir.join("backup/metadata/influxd.sqlite").remove()
    assert 'Notebook "früher" (01)' in server.change.losses()
    assert server.undo() and not os.path.exists(server.dirs["sqlite"]) and not server.change.needs_undo()


def test_the_copy_is_private_and_renewed_only_before_the_migration(tmpdir):
    server = Server(tmpdir)
    assert not server.change.needs_undo() and server.change.perform(None)
    before = contents(tmpdir / "backup")
    assert not server.migrate().change.perform(None) and contents(tmpdir / "backup") == before
    assert {one.stat().mode & 0o777 for one in tmpdir.join("backup", "metadata").listdir()} == {0o600}


def test_a_killed_rollback_is_completed_by_the_next(tmpdir):
    for server in each_kill(tmpdir, lambda root: Server(root, 7).migrate(), Server.undo):
        server.undo()
        assert (server.store().authorization(OPERATOR)["token"], server.notebooks()) == (OPERATOR, ["01"])
        assert (
            len(store.tables(str(min(server.root.join("backup/metadata").listdir("*.sqlite.newer-?"))))["notebooks"])
            == 2
        )


def test_an_object_that_the_earlier_schema_cannot_hold_stops_the_rollback(tmpdir):
    server = Server(tmpdir).migrate()
    saved, current = store.Store(str(tmpdir / "backup/metadata/influxd.bolt"), whole=True), server.store()
    del saved.root[b"labelsv1"]
    current.root[b"labelsv1"] = bolt.Bucket({b"01": b'{"name": "red"}'})
    for one in (saved, current):
        one.write(one.path, stores.OWNER)
    with pytest.raises(FleetError, match='cannot hold Label "red"'):
        server.undo()
    assert server.store().root == current.root


def test_damaged_metadata_is_left_to_the_snapshot(tmpdir):
    server = Server(tmpdir).migrate()
    tmpdir.join("süd", "bolt").write("damaged")
    assert not server.undo()


def test_a_token_that_was_unusable_before_the_upgrade_is_no_loss(current, saved):
    for one in (current, saved):
        add_token(one, LATER, "später", hashedToken=store.hashed("t"))
    assert downgrade.revert(current, saved, "") == []
    assert LATER in current.records(store.TOKENS)


def test_a_file_that_changes_just_before_the_stop_is_saved_again(tmpdir):
    server = Server(tmpdir)
    server.change.before_stop()
    assert not server.change.perform(None)
    stores.write_sqlite(server.dirs["sqlite"], 8, [("02", u"später")])
    os.utime(server.dirs["sqlite"], (1000, 1000))
    assert server.change.perform(None)
    assert contents(tmpdir / "backup")["metadata/influxd.sqlite"] == contents(tmpdir / "süd")["sqlite"]


@pytest.mark.parametrize("sqlite_migrations,stays", [(7, False), (8, True)])
def test_a_field_index_is_moved_aside_only_for_a_version_that_ignores_its_log(tmpdir, sqlite_migrations, stays):
    server = Server(tmpdir, sqlite_migrations)
    paths = [
        tmpdir.ensure("süd/data/bucket/autogen", name) for name in ("1/fields.idx", "1/fields.idxl", "2/fields.idx")
    ]
    server.undo()
    assert [path.exists() for path in paths] == [stays, stays, True]


def upgraded_from_outside(tmpdir, version, has_backup=True):
    server = Server(tmpdir).migrate()
    tmpdir.join("backup").remove()
    tmpdir.join("süd", "bolt.pre-v2.8.0-upgrade.backup").write("damaged")
    if has_backup:
        stores.real(OLD, tmpdir / "süd" / "bolt.pre-v2.9.1-upgrade.backup")
    tmpdir.join("backup", "downgrade.json").write('{"version": "%s"}' % version, ensure=True)
    server.change = downgrade.Downgrade(server.dirs, str(tmpdir / "backup"), OPERATOR)
    return server


def test_without_our_copy_the_schema_is_derived_and_the_tokens_come_from_the_backup_of_influxd(tmpdir, saved):
    server = upgraded_from_outside(tmpdir, OLD)
    assert server.change.losses() == [LATER_NAME]
    assert server.undo() and not server.change.needs_undo()
    assert set(server.store().root) == set(saved.root)
    assert server.store().records(store.TOKENS) == saved.records(store.TOKENS)
    assert (server.store().migrations(), server.notebooks()) == (saved.migrations(), ["01", "02"])


def test_without_any_copy_only_the_operator_token_stays(tmpdir):
    server = upgraded_from_outside(tmpdir, OLD, has_backup=False)
    tokens = len(server.store().records(store.TOKENS))
    assert len(server.change.losses()) == tokens - 1
    assert server.undo() and [one["token"] for one in server.store().records(store.TOKENS).values()] == [OPERATOR]


def test_a_version_that_reads_hashes_keeps_the_metadata(tmpdir):
    server = upgraded_from_outside(tmpdir, "2.8.0")
    assert server.change.losses() == [] and not server.undo()
