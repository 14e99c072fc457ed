# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The undo of a restore of real files, with a simulated service and package manager."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import errno
import itertools
import json
import os

import pytest

from ansible_collections.dbfleet.upgrade.plugins.module_utils import _node_info
from ansible_collections.dbfleet.upgrade.plugins.module_utils._cleanup import removal
from ansible_collections.dbfleet.upgrade.plugins.module_utils._errors import FleetError
from ansible_collections.dbfleet.upgrade.plugins.module_utils._host import run_state
from ansible_collections.dbfleet.upgrade.plugins.module_utils._packages import staging
from ansible_collections.dbfleet.upgrade.plugins.module_utils._restore import obstacles, preparation
from ansible_collections.dbfleet.upgrade.plugins.module_utils._restore.host import Host
from ansible_collections.dbfleet.upgrade.plugins.module_utils._restore.products.product import Product
from ansible_collections.dbfleet.upgrade.tests.unit.plugins.module_utils._restore import test_node_restore as restores
from ansible_collections.dbfleet.upgrade.tests.unit.plugins.module_utils.interruption import contents, each_kill, lost

quick = restores.quick
LAYOUTS = restores.LAYOUTS
MOUNTS = restores.MOUNTS
NEW = restores.NEW
SINCE = {"data/a/1": b"since 1", "data/since": b"since 2"}
RESTORED = dict(restores.OLD, **SINCE)
CLEANUP = {"data_dirs": [], "accept": [], "remove_newer_data": False}


class Probe(object):
    url = "http://localhost:5984"
    timeout = 600


class Server(restores.Server):
    """Has a package file for each version, which holds its number. Only the installed one can be rebuilt."""

    _binary = None
    keep_package = Host.keep_package
    require_keepable = Host.require_keepable
    can_rebuild = True
    checks_files = True

    def __init__(self, top, **options):
        top.join("db.deb").write("1")
        super(Server, self).__init__(top, **options)
        moments = itertools.count(100)
        self.node.now = lambda: next(moments)
        self.node.probe = Probe()
        self.state_dir = str(self.state)

    def for_manifest(self, manifest, state_dir):
        self._package = manifest["server"]["package"]
        return super(Server, self).for_manifest(manifest, state_dir)

    def _obtain(self, server, check_mode):
        staged = self.state / "stage" / "db_{version}.deb".format(**server)
        if not staged.exists() and not (self.can_rebuild and server["version"] == self.version):
            raise FleetError("The package is not available")
        if not check_mode:
            staged.ensure().write(server["version"])
        return str(staged)

    def _put(self, package):
        with open(package) as stream:
            self.version = stream.read()
        self.write({"etc/local.ini": b"default", "etc/script.ini": b"default"})

    def install(self, workspace, former):
        self._put(self._package_in(workspace))
        if self.fails == "install":
            raise OSError(errno.ENOSPC, "No space left on device")

    def reinstall(self, former):
        self._put(former["package_path"])

    def stop(self, served_until=None):
        super(Server, self).stop()

    def boot(self):
        self.is_running = not os.path.exists(self.start_bar.files()[0])
        if self.is_running and self.checks_files:
            seen = {path: content for path, content in self.files().items() if "unit.d" not in path}
            assert seen in ([restores.OLD, RESTORED] if self.version == "1" else [NEW])

    def start(self, probe, paths, on_progress):
        self.start_bar.open()
        if self.fails == "start " + self.version:
            raise FleetError("the service failed", reason="start")
        self.starts += 1
        self.boot()
        if not self.responds and self.version == "2":
            raise FleetError("no response", reason="start")
        return 0

    def stays_up(self):
        return self.is_running

    def undo(self, state="started", name="undo", **options):
        return self.restore(state, name=name, directory=None, **options)

    def refusal(self, name="undo"):
        """Return the error, which a dry run must have too."""
        before = contents(self.top), self.starts, self.is_running
        with pytest.raises(FleetError) as in_dry_run:
            self.call("prepared", name=name).inspect()
        with pytest.raises(FleetError) as caught:
            self.undo(name=name)
        assert str(caught.value) == str(in_dry_run.value)
        assert (contents(self.top), self.starts, self.is_running) == before
        return caught.value

    def offers(self):
        return [(offer["name"], offer["backup"]) for offer in run_state.state(self.state_dir)["undo"]]

    def clean(self, **options):
        return removal.clean(dict(CLEANUP, state_dir=self.state_dir, **options), False)

    def assert_undone(self):
        self.assert_as_before()
        assert lost(list(SINCE.values()), [self.top]) == []

    def assert_still_restored(self):
        assert (self.version, self.is_running, self.files()) == ("1", True, RESTORED)
        assert not run_state.unfinished_restore(self.state_dir)


@pytest.fixture(autouse=True)
def packages(monkeypatch):
    monkeypatch.setattr(staging, "wanted_here", lambda *_arguments, **_options: (None, None))
    monkeypatch.setattr(staging, "verify", lambda *_arguments: None)
    monkeypatch.setattr(obstacles, "refuse", lambda *_arguments: None)


def restored(top, **options):
    server = Server(top, **options)
    server.restore()
    server.write(SINCE)
    return server


@pytest.mark.parametrize("layout", LAYOUTS, ids=str)
@pytest.mark.parametrize("prefers_inside", [False, True])
def test_the_server_is_as_before_without_the_backups_storage(tmpdir, monkeypatch, layout, prefers_inside):
    monkeypatch.setattr(Server, "prefers_inside", prefers_inside)
    server = restored(tmpdir, **layout)
    assert server.offers() == [("undo", "first")]
    tmpdir.join("backups").remove()
    result = server.undo()
    server.assert_undone()
    assert result["changed"] and result["restored"] and not server.offers()
    assert lost(list(SINCE.values()), result["aside"]) == []
    assert not list(tmpdir.visit("*.dbfleet-newer-1"))


def test_a_second_undo_changes_nothing_even_after_a_stop(tmpdir):
    server = restored(tmpdir)
    server.undo()
    server.is_running = False
    before = contents(tmpdir)
    assert not server.undo(again=True)["changed"]
    assert not server.call("started", name="undo").inspect()["changed"]
    assert (contents(tmpdir), server.is_running) == (before, False)


def test_the_backup_can_be_restored_and_undone_again(tmpdir):
    server = restored(tmpdir)
    server.undo()
    assert server.restore()["changed"]
    assert server.offers() == [("undo", "first")]
    server.undo()
    server.assert_undone()


def test_check_mode_writes_nothing(tmpdir):
    server = restored(tmpdir)
    before = contents(tmpdir)
    assert server.call("started", name="undo").inspect()["changed"]
    assert contents(tmpdir) == before


def test_the_search_services_are_restarted_and_no_retention_is_changed(tmpdir, monkeypatch):
    server = restored(tmpdir)
    monkeypatch.setattr(Product, "restart_companions", lambda _self, note: note("restarted"))
    assert server.undo(keep_expired=True)["notes"] == ["restarted"]
    assert not json.loads(server.state.join("restore.json").read()).get("keeps_expired")


def test_a_key_that_was_renewed_since_the_restore_stays(tmpdir):
    server = restored(tmpdir)
    server.defines_service = lambda _path: False
    tmpdir.join("key.pem").write("renewed")
    server.undo()
    assert tmpdir.join("key.pem").read() == "renewed"


@pytest.mark.parametrize("fails", ["", "start 2"])
def test_a_directory_returns_in_the_place_of_the_backups_link(tmpdir, fails):
    server = Server(tmpdir)
    tmpdir.join("link").remove()
    tmpdir.ensure("link/newer").write("only here")
    server.restore()
    assert tmpdir.join("link").islink()
    if fails:
        server.fails = fails
        assert server.error(name="undo")["returned"]
        assert tmpdir.join("link").islink()
        server.fails = ""
    server.undo()
    assert tmpdir.join("link/newer").read() == "only here"


@pytest.mark.slow
@pytest.mark.parametrize("layout", LAYOUTS, ids=str)
def test_killed_at_each_change_it_resumes_with_nothing_lost(tmpdir, layout):
    for server in each_kill(tmpdir, lambda top: restored(top, **layout), Server.undo):
        server.boot()
        server.undo()
        server.assert_undone()


@pytest.mark.slow
def test_a_restore_that_was_killed_at_any_change_can_be_undone(tmpdir):
    for server in each_kill(tmpdir, Server, Server.restore):
        server.boot()
        server.restore()
        server.clean()
        if len(server.offers()) == 2:  # the kill came after the end, and the boot has led to another restore
            server.undo(name="undo-2")
        else:
            server.undo()
        server.assert_as_before()


@pytest.mark.parametrize("layout", LAYOUTS, ids=str)
@pytest.mark.parametrize("fails", ["install", "start 2"])
def test_after_a_failure_the_restored_server_serves_and_the_undo_can_be_repeated(tmpdir, layout, fails):
    server = restored(tmpdir, **layout)
    server.fails = fails
    assert server.error(name="undo")["returned"]
    server.assert_still_restored()
    server.fails = ""
    server.undo()
    server.assert_undone()


def test_files_that_a_failed_start_has_changed_do_not_prevent_the_next_undo(tmpdir):
    server = restored(tmpdir)
    server.undo("replaced")
    start = server.start

    def compact_and_fail(*arguments):
        server.start = start
        server.root.join("data/c").rename(server.root / "data/compacted")
        raise FleetError("the service failed")

    server.start = compact_and_fail
    assert server.error(name="undo")["returned"]
    server.checks_files = False
    server.undo()
    assert server.files()["data/compacted"] == NEW["data/c"]


@pytest.mark.slow
@pytest.mark.parametrize("layout", LAYOUTS[:2], ids=str)
def test_killed_at_each_change_of_its_return(tmpdir, layout):
    def prepare(top):
        server = restored(top, **layout)
        server.undo("replaced")
        server.fails = "start 2"
        return server

    for server in each_kill(tmpdir, prepare, lambda server: server.error(name="undo")):
        server.boot()
        server.fails = ""
        server.undo()
        server.assert_undone()


@pytest.mark.slow
@pytest.mark.parametrize("layout", LAYOUTS[:2], ids=str)
def test_a_member_that_was_killed_at_any_change_can_cancel_and_try_again(tmpdir, layout):
    def prepare(top):
        server = restored(top, members=["db1", "db2"], **layout)
        server.undo("stopped")
        return server

    for server in each_kill(tmpdir, prepare, lambda server: server.undo("replaced")):
        server.undo("absent")
        server.assert_still_restored()
        server.undo()
        server.assert_undone()


def test_a_member_passes_through_the_states_and_other_playbooks_name_the_undo(tmpdir):
    server = restored(tmpdir, members=["db1", "db2"])
    assert server.undo("prepared")["changed"] and not server.undo("prepared")["changed"]
    server.assert_still_restored()
    for state in ("stopped", "replaced"):
        assert server.undo(state)["unfinished"]["state"] == state
        server.boot()
        assert not server.is_running
        with pytest.raises(FleetError, match=r"dbfleet\.upgrade\.restore with -e fleet_backup_name=undo"):
            _node_info.inspect_node({"state_dir": server.state_dir, "wait": 0}, 0)
        with pytest.raises(FleetError, match="fleet_backup_name=undo"):
            server.clean(remove_newer_data=True)
    assert server.restore()["name"] == "undo"
    server.assert_undone()


def test_a_member_that_cannot_start_its_backup_gets_its_data_back(tmpdir):
    server = Server(tmpdir, members=["db1", "db2"])
    server.fails = "start 1"
    assert not server.error()["returned"]
    server.undo()
    server.assert_as_before()


def test_a_restore_that_has_only_stopped_the_server_must_be_finished(tmpdir):
    server = Server(tmpdir)
    server.restore("stopped")
    assert server.refusal().facts["reason"] == "unfinished"


@pytest.mark.parametrize("state", ["stopped", "replaced"])
def test_a_backup_ends_an_unfinished_undo_and_the_newer_data_can_still_return(tmpdir, state):
    server = restored(tmpdir)
    server.undo(state)
    server.restore(name="first")
    server.undo(name=server.offers()[-1][0])
    server.assert_undone()


def test_a_server_that_was_down_is_started(tmpdir):
    server = Server(tmpdir)
    server.is_running = False
    server.restore()
    server.clean()
    server.undo()
    server.assert_as_before()


def test_a_server_at_another_address_is_not_taken_for_failed(tmpdir):
    server = Server(tmpdir)
    server.responds = False
    server.restore()
    assert "Check that it serves" in server.undo()["notes"][0]
    server.assert_as_before()


@pytest.mark.parametrize("names", [["undo-2"], ["undo", "undo", "undo-2"]])
def test_two_wrong_backups_in_a_row(tmpdir, names):
    server = Server(tmpdir)
    server.write(restores.OLD)
    for path in set(NEW) - set(restores.OLD):
        server.root.join(path).remove()
    server.back_up("second")
    server.root.join("data/b/2").remove()
    server.write(NEW)
    server.restore(name="first")
    server.write(SINCE)
    server.restore(name="second")
    assert server.offers() == [("undo", "second"), ("undo-2", "first")]
    for name in names[:-1]:
        server.undo(name=name)
        server.assert_still_restored()
    server.undo(name=names[-1])
    server.assert_undone()
    assert not server.undo()["changed"] and not server.undo(name="undo-2")["changed"]
    assert server.refusal("undo-3").facts["reason"] == "nothing-to-undo"


@pytest.mark.parametrize("state", ["stopped", "replaced"])
def test_an_unfinished_restore_and_the_next_one_are_undone_together(tmpdir, state):
    server = Server(tmpdir)
    server.back_up("second")
    server.restore(state, name="second")
    server.restore(name="first")
    server.undo()
    server.assert_as_before()


def test_two_restores_that_have_moved_different_data_are_undone_one_by_one(tmpdir, monkeypatch):
    server = Server(tmpdir)
    server.checks_files = False
    backup_class = restores.writing.Backup

    def without_sqlite(options):
        del options["data"]["sqlite"]
        return backup_class(options)

    monkeypatch.setattr(restores.writing, "Backup", without_sqlite)
    server.back_up("second")
    server.restore(name="second")
    server.restore(name="first")
    assert server.refusal("undo-2").remedy.endswith("fleet_backup_name=undo")
    server.undo()
    server.undo(name="undo-2")
    server.assert_as_before()


def test_a_failed_restore_does_not_end_the_undo_of_the_one_before(tmpdir):
    server = restored(tmpdir)
    server.fails = "install"
    assert server.error(again=True)["returned"]
    server.fails = ""
    server.undo()
    server.assert_undone()


def test_an_upgrade_since_the_restore_is_undone_too(tmpdir, monkeypatch):
    server = restored(tmpdir)
    server.version = "3"
    server.state.ensure("backup/couchdb-1-3/swap/started")
    converted = tmpdir.ensure("converted/1")
    converted.write("only in 3")
    assert server.call("inspected", name="undo").inspect()["current"]["has_rollback"]
    monkeypatch.setattr(Product, "superseded_data", lambda _self: [converted.dirname])
    server.restore(name="undo")
    server.assert_undone()
    assert not converted.exists() and lost([b"only in 3"], [tmpdir]) == []
    assert run_state.state(server.state_dir)["backups"] == []


def test_each_product_has_its_own_undo(tmpdir):
    server = restored(tmpdir)
    server.checks_files = False
    server.back_up("second", product="influxdb")
    server.restore(name="second")
    assert server.refusal().facts["reason"] == "other-server"
    assert server.undo(product="influxdb")["manifest"]["undo"]["backups"] == ["second"]
    assert server.offers() == [("undo", "first")]
    server.undo(product="couchdb")
    server.assert_undone()


def as_left_by_0_6_0(server, package_path):
    """That release kept no point, no list and no package of its own."""
    server.state.join("undo-couchdb.json").remove()
    server.state.join("configuration.dbfleet-newer-1/undo").remove()
    record = json.loads(server.state.join("restore.json").read())
    record["former"]["package_path"] = package_path
    server.state.join("restore.json").write(json.dumps(record))


def test_a_restore_of_0_6_0(tmpdir):
    server = restored(tmpdir)
    as_left_by_0_6_0(server, str(server.state / "stage/db_2.deb"))
    assert server.offers() == [("undo", "first")]
    server.undo()
    server.assert_undone()


def test_a_missing_package_can_be_supplied(tmpdir):
    server = restored(tmpdir)
    as_left_by_0_6_0(server, "")
    server.clean()
    error = server.refusal()
    directory = server.state / "configuration.dbfleet-newer-1/undo/package"
    assert error.facts["reason"] == "package" and str(directory) in error.remedy
    directory.ensure("downloaded.deb").write("2")
    server.undo()
    server.assert_undone()


def test_without_a_restore_there_is_nothing_to_undo(tmpdir):
    assert Server(tmpdir).refusal().facts["reason"] == "nothing-to-undo"


@pytest.mark.parametrize(
    "path",
    [
        "root/data.dbfleet-newer-1",
        "root/data.dbfleet-newer-1/b/3",
        "root/db.sqlite.dbfleet-newer-1/db.sqlite-journal",
        "state/configuration.dbfleet-newer-1",
        "state/configuration.dbfleet-newer-1/{root}/etc/added.ini",
    ],
)
def test_files_that_were_removed_by_hand(tmpdir, path):
    server = restored(tmpdir)
    removed = tmpdir / path.format(root=server.root)
    removed.remove()
    assert "{0} was removed".format(removed) in server.refusal().problem


def test_a_file_that_is_removed_during_an_interruption(tmpdir):
    server = restored(tmpdir)
    server.undo("stopped")
    server.root.join("data.dbfleet-newer-1/c").remove()
    assert server.error(name="undo")["returned"]
    server.assert_still_restored()


def test_only_the_removal_of_newer_data_ends_the_undo(tmpdir):
    server = restored(tmpdir)
    result = server.clean()
    assert (result["undo_kept"], result["undo_removed"]) == (["first"], [])
    assert server.call("prepared", name="undo").inspect()["changed"]
    result = server.clean(remove_newer_data=True)
    assert (result["undo_kept"], result["undo_removed"], server.offers()) == ([], ["first"], [])
    assert server.refusal().facts["reason"] == "altered"
    server.restore(again=True)  # with the same suffix
    assert server.refusal("undo-2").facts["reason"] == "not-undoable"


def test_a_machine_that_was_empty(tmpdir):
    server = Server(tmpdir)
    server.root.remove()
    server.is_running = False
    assert server.call("inspected").inspect()["undo_obstacle"] == "there is no former data"
    assert server.restore()["undo"] == []
    assert "there is no former data" in server.refusal().problem


@pytest.mark.parametrize("can_rebuild, obstacle", [(True, ""), (False, "The package is not available")])
def test_a_restore_says_beforehand_that_it_cannot_keep_the_package(tmpdir, can_rebuild, obstacle):
    server = Server(tmpdir)
    server.can_rebuild = can_rebuild
    assert server.call("inspected").inspect()["undo_obstacle"] == obstacle
    assert bool(server.restore()["notes"]) != can_rebuild


def test_a_member_saves_its_package_before_any_is_stopped(tmpdir):
    server = Server(tmpdir, members=["db1", "db2"])
    server.restore("prepared")
    assert server.state.join("stage/db_2.deb").exists()


def test_a_disk_that_is_missing_or_full(tmpdir, monkeypatch):
    server = restored(tmpdir, mounts=["data"])
    monkeypatch.setattr(preparation, "free_space", lambda _path: {"free": 0, "device": 1})
    assert server.refusal().facts["reason"] == "space"
    MOUNTS.clear()
    assert server.refusal().facts["reason"] == "directory"


def test_nothing_is_moved_into_a_directory_in_which_the_server_allows_no_strangers(tmpdir, monkeypatch):
    monkeypatch.setattr(Server, "prefers_inside", True)
    server = Server(tmpdir, mounts=["data"])
    data = server.root / "data"
    monkeypatch.setattr(Product, "ignores_strangers", lambda _self, directory: directory != str(data))
    data.remove()
    data.ensure_dir()
    server.is_running = server.checks_files = False
    server.restore()
    server.undo()
    assert data.listdir() == []
