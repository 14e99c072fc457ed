# -*- coding: utf-8 -*-
# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import os

import pytest

from ansible_collections.dbfleet.upgrade.plugins.module_utils._errors import FleetError
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.conversion import conversion, inspection
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.formats import meta_file, protobuf
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.v2 import store
from ansible_collections.dbfleet.upgrade.tests.unit.plugins.module_utils._influxdb.conversion.servers import (
    LATER_TSM,
    STORED,
    Server,
    simulate,
)
from ansible_collections.dbfleet.upgrade.tests.unit.plugins.module_utils._influxdb.v2 import stores
from ansible_collections.dbfleet.upgrade.tests.unit.plugins.module_utils.interruption import (
    contents,
    each_kill,
    is_killed,
)


@pytest.fixture(autouse=True)
def skeletons(monkeypatch, tmpdir):
    return simulate(monkeypatch, tmpdir)


@pytest.fixture
def server(tmpdir):
    return Server(tmpdir)


def test_the_shards_are_linked_and_the_directories_of_1_x_are_only_read(server, skeletons):
    server.convert().assert_converted()
    assert server.v2.join("engine", server.path_in_v2(STORED[0])).samefile(server.v1 / STORED[0])
    assert not server.v2.join("engine", server.path_in_v2(STORED[2])).samefile(server.v1 / STORED[2])
    assert len(skeletons) == 1 and os.stat(server.new["bolt"]).st_mode & 0o777 == 0o600


def test_each_shard_gets_an_empty_index_for_the_server_to_fill(server):
    server.convert()
    indexes = {
        server.v2.join("engine", server.path_in_v2(name)).dirpath("index")
        for name in STORED
        if name.startswith("data/")
    }
    assert set(server.v2.visit("index")) == indexes
    assert [one.listdir() for one in indexes] == [[]] * len(indexes)


def test_a_repeated_conversion_keeps_what_2_x_has_written(server):
    before = contents(server.convert().write_under_v2().root)
    server.conversion().before_install()
    assert contents(server.convert().root) == before


def test_what_clients_change_before_the_stop_arrives(server):
    change = server.conversion()
    change.before_stop()
    server.v1.join(STORED[2]).write("appended", "a")
    server.v1.join("meta/meta.db").write_binary(
        stores.awkward(stores.group(7, 14, 7)) + protobuf.encode(*stores.user("late", admin=1))
    )
    server.original = contents(server.v1)
    change.perform(None)
    server.assert_converted()
    names = " ".join(dict(store.Store(server.new["bolt"]).items()))
    assert "/autogen/7" in names and '"late"' in names


def test_a_placeholder_keeps_2_x_from_starting_empty(server):
    server.conversion().before_install()
    with pytest.raises(FleetError, match="cannot be read"):
        store.Store(server.new["bolt"])
    assert server.conversion().is_unfinished() and not server.conversion().has_data()


@pytest.mark.slow
def test_a_killed_conversion_is_completed_or_discarded(tmpdir):
    for number, server in enumerate(each_kill(tmpdir, Server, Server.convert)):
        if contents(server.v2 / "engine"):
            assert conversion.is_placeholder(server.new["bolt"])
        if number % 2:
            assert not server.undo()
            server.assert_returned()
        server.convert().assert_converted()


def nearly_converted(root):
    """The shards are in place, but the bolt file is still the placeholder."""
    server = Server(root).convert()
    server.v2.join("influxd.bolt").write_binary(conversion.PLACEHOLDER)
    return server


def test_a_killed_discard_does_not_pass_for_a_conversion(tmpdir):
    for server in each_kill(tmpdir, nearly_converted, Server.undo):
        assert not server.conversion().has_data()
        server.convert().assert_converted()


def test_a_rollback_without_later_writes_changes_nothing_in_1_x(server):
    assert server.convert().undo() and not server.undo()
    server.assert_returned()
    assert contents(server.v1) == server.original and not server.conversion().record["changed"]


def assert_carried_back(server):
    server.assert_returned()
    found = contents(server.v1)
    assert [found["data/süd/autogen/{0}/{1}".format(shard, LATER_TSM)] for shard in (1, 10)] == [b"later"] * 2
    assert all(found[name] == server.original[name] for name in STORED)
    assert ("süd", "autogen", 10) in meta_file.shards_of(meta_file.parse_metastore(found["meta/meta.db"]))
    assert (
        server.conversion().record["changed"]
        and server.v2.join("influxd.bolt.dbfleet-newer-1", "influxd.bolt").exists()
    )


@pytest.mark.slow
def test_a_killed_rollback_is_completed_by_the_next(tmpdir):
    for server in each_kill(tmpdir, lambda root: Server(root).convert().write_under_v2(), Server.undo):
        if os.path.exists(server.new["bolt"]):
            assert server.v2.join("engine", server.path_in_v2(STORED[0])).exists()
        server.undo()
        assert_carried_back(server)


def test_an_upgrade_after_a_killed_rollback_has_the_later_writes(server):
    assert is_killed(server.convert().write_under_v2().undo, 6) and server.conversion().is_unfinished()
    assert server.convert().v2.join("engine", server.path_in_v2("data/süd/autogen/10"), LATER_TSM).read() == "later"


def test_a_discarding_rollback_leaves_1_x_as_it_was_and_keeps_the_later_writes_aside(server):
    assert server.convert().write_under_v2().undo(discards=True)
    assert contents(server.v1) == server.original and server.conversion(discards=True).replaced_data()
    assert b"later" in contents(server.v2 / "engine/data.dbfleet-newer-1").values() and "only there" in server.notes[-1]


def occupy(server, what):
    if what == "inside":
        server.new["bolt"] = str(server.v1 / "data/v2/influxd.bolt")
    elif what == "holds shards":
        server.v2.join("engine/wal/bucket/autogen/1/_00001.wal").write("x", ensure=True)
    elif what == "another installation":
        stores.real(stores.OLD, server.v2 / "influxd.bolt")
    else:
        server.v2.join("influxd.bolt").write("x", ensure=True)


@pytest.mark.parametrize("what", ["inside", "holds shards", "another installation", "cannot be read"])
def test_a_directory_with_other_data_is_refused_untouched(server, what):
    occupy(server, what)
    before = contents(server.root)
    with pytest.raises(FleetError, match=what):
        server.convert()
    assert not server.undo() and contents(server.root) == before


def test_an_installation_that_was_made_by_hand_after_an_interruption_is_not_removed(server):
    server.conversion().before_install()
    occupy(server, "another installation")
    for action in (server.convert, server.undo, server.conversion().discard_preparations):
        with pytest.raises(FleetError, match="another installation"):
            action()
    assert contents(server.v2)["influxd.bolt"] == stores.recorded(stores.OLD)


def test_if_1_x_has_run_since_only_a_discarding_rollback_is_possible(server):
    server.convert().v1.join(STORED[2]).setmtime(server.conversion().record["time"] + 1)
    for action in (server.convert, server.undo):
        with pytest.raises(FleetError, match="the two versions differ"):
            action()
    assert server.undo(discards=True)


def test_a_conversion_is_unfinished_until_it_has_a_snapshot(server):
    assert server.convert().conversion().is_unfinished()
    server.take_snapshot()
    assert not server.conversion().is_unfinished()


def test_a_server_that_was_never_set_up_is_no_obstacle(server):
    empty = stores.real(stores.OLD, server.v2 / "influxd.bolt")
    empty.root[store.ORGANIZATIONS].clear()
    empty.write(empty.path, stores.OWNER)
    server.convert().assert_converted()


def test_too_little_disk_space_is_refused(server, monkeypatch):
    monkeypatch.setattr(conversion, "free_space", lambda path: {"free": 10})
    with pytest.raises(FleetError, match="and 10 are free"):
        server.convert()


def test_a_record_of_a_later_collection_is_refused(server):
    server.backup.join(conversion.RECORD).write('{"format": 2}')
    with pytest.raises(FleetError, match="unknown format"):
        server.undo()


def test_a_rollback_names_the_objects_of_2_x_and_the_logins_that_return(server):
    server.convert()
    params = {
        "{0}_{1}".format(part, "dir" if part in ("data", "wal") else "path"): path for part, path in server.new.items()
    }
    params.update(backup_dir=str(server.backup), restore=False)
    nothing = {"lost": [], "regain_access": [], "edited": [], "subscriptions": []}
    assert inspection.rollback_losses(params) == nothing
    found = store.Store(server.new["bolt"], whole=True)
    stores.change(found, store.TASKS, "02", name="stündlich")
    stores.change(found, store.V1_USERS, min(found.records(store.V1_USERS)), status="inactive")
    found.write(found.path, stores.OWNER)
    login = 'The login of user "jürgen"'
    assert inspection.rollback_losses(params) == dict(
        nothing, lost=['Task "stündlich" (02)', login], regain_access=[login]
    )


def losses(server, backup_dir, restore=False):
    params = {conversion.snapshot.option(part): path for part, path in server.new.items()}
    return inspection.rollback_losses(dict(params, backup_dir=str(backup_dir), restore=restore, token=""))


def test_a_rollback_that_keeps_the_later_points_names_the_subscriptions(server):
    subscription = stores.message((1, b"kap"), (2, b"ANY"), (3, b"http://ann:secret@kapacitor"))
    database = stores.database("fed", "räw", stores.policy("räw") + protobuf.encode(6, subscription))
    server.v1.join("meta/meta.db").write_binary(stores.awkward() + protobuf.encode(*database))
    assert losses(server.convert(), server.backup)["subscriptions"] == ['"kap" on "fed"."räw"']
    assert "subscriptions" not in losses(server, server.backup, restore=True)


def test_a_deleted_bucket_is_named_and_does_not_make_its_users_regain_access(server):
    found = store.Store(server.convert().new["bolt"], whole=True)
    for key in [key for key, one in found.records(store.MAPPINGS).items() if one["database"] == "_own"]:
        del found.root[store.MAPPINGS][key.encode()]
    found.write(found.path, stores.OWNER)
    result = losses(server, server.backup)
    assert result["lost"] and all(name.endswith('"_own", which returns with its data') for name in result["lost"])
    assert result["regain_access"] == []


def test_a_damaged_bolt_file_is_an_error_before_a_rollback(server, tmpdir):
    server.v2.join("influxd.bolt").write_binary(b"\0" * 20000, ensure=True)
    with pytest.raises(FleetError, match="cannot be read"):
        losses(server, tmpdir.mkdir("within-2"))


def test_without_hard_links_a_rollback_needs_space_for_the_later_files(server, monkeypatch):
    change = server.convert().write_under_v2().conversion()
    needed = conversion.RESERVE + 2 * len("later")
    monkeypatch.setattr(conversion.Mounts, "can_link", lambda *_arguments: False)
    monkeypatch.setattr(conversion, "free_space", lambda path: {"free": needed, "device": 1})
    change.refuse_undo()
    monkeypatch.setattr(conversion, "free_space", lambda path: {"free": needed - 1, "device": 1})
    with pytest.raises(FleetError, match="needs {0} free bytes".format(needed)):
        change.refuse_undo()


def test_a_rollback_with_a_damaged_bolt_file_says_that_its_losses_are_unknown(server):
    server.convert().v2.join("influxd.bolt").write("damaged")
    assert server.undo(discards=True)
    assert server.notes[0].startswith("the metadata changes under 2.x are unknown")
