# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""A restore of real files, with a simulated service and package manager."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import collections
import errno
import os
import pwd
import time

import pytest

from ansible_collections.dbfleet.upgrade.plugins.module_utils import _node_info
from ansible_collections.dbfleet.upgrade.plugins.module_utils._backup import writing
from ansible_collections.dbfleet.upgrade.plugins.module_utils._backup.meter import Meter
from ansible_collections.dbfleet.upgrade.plugins.module_utils._cleanup import blockers, footprint, removal
from ansible_collections.dbfleet.upgrade.plugins.module_utils._errors import FleetError
from ansible_collections.dbfleet.upgrade.plugins.module_utils._host import change_record, duplicates, procfs, run_state
from ansible_collections.dbfleet.upgrade.plugins.module_utils._host.job import Lock
from ansible_collections.dbfleet.upgrade.plugins.module_utils._host.store import write_json
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.conversion import conversion
from ansible_collections.dbfleet.upgrade.plugins.module_utils._restore import (
    choice,
    host,
    obstacles,
    preparation,
    record,
)
from ansible_collections.dbfleet.upgrade.plugins.module_utils._restore.call import Call
from ansible_collections.dbfleet.upgrade.plugins.module_utils._restore.products.couchdb import CouchDB
from ansible_collections.dbfleet.upgrade.plugins.module_utils._restore.products.influxdb1 import InfluxDB1
from ansible_collections.dbfleet.upgrade.plugins.module_utils._restore.products.product import Product
from ansible_collections.dbfleet.upgrade.plugins.module_utils._restore.start_bar import ScriptBar, UnitBar
from ansible_collections.dbfleet.upgrade.tests.unit.plugins.module_utils.interruption import (
    contents,
    each_kill,
    lost,
    write_as_stray,
)

OLD = {"data/a/1": b"old 1", "data/b/2": b"old 2", "db.sqlite": b"old", "etc/local.ini": b"old"}
NEW = {
    "data/a/1": b"new 1",
    "data/b/3": b"new 3",
    "data/c": b"new 4",
    "db.sqlite": b"new 5",
    "db.sqlite-journal": b"new 6",
    "etc/local.ini": b"new 7",
    "etc/added.ini": b"new 8",
}
MOUNTS = {}


def copy_data(data, writer, _state_dir):
    for top in data.values():
        if os.path.isfile(top):
            writer.add_file(top)
        for directory, _directories, names in os.walk(top, followlinks=True):
            writer.add_directory(directory)
            for name in names:
                writer.add_file(os.path.join(directory, name))


class Anything(object):
    def __getattr__(self, _name):
        return self

    def __call__(self, *_arguments):
        return 0


class Plain(Product):
    """Leaves the records in the state directory as CouchDB does."""

    end_changes = vars(CouchDB)["end_changes"]


class Server(host.Host):
    """Has taken the backup "first" of version 1 with OLD, and serves version 2 with NEW."""

    prefers_inside = False
    responds = True
    product_class = Plain

    def __init__(self, top, members=("db1",), mounts=(), linked=False):  # pylint: disable=super-init-not-called
        self.top = top
        self.root = top.mkdir("root")
        self.state = top.mkdir("state")
        self.node = Anything()
        self.start_bar = UnitBar(str(self.root / "etc/unit.d"))
        self._drop_ins = str(self.root / "etc/unit.d")
        self.members = list(members)
        self.fails = ""
        self.starts = 0
        self._owners = {}
        MOUNTS.clear()
        MOUNTS.update({str(self.root.ensure_dir(path)): "ext4" for path in mounts})
        if linked:
            self.root.ensure_dir("data").join("b").mksymlinkto(top.mkdir("disk"))
        self.write(OLD)
        top.join("key.pem").write("old key")
        top.join("link").mksymlinkto(self.root / "data")
        self.back_up("first")
        self.root.join("data/b/2").remove()
        self.write(NEW)
        self.version = "2"
        self.is_running = True

    def write(self, wanted):
        for path, content in wanted.items():
            self.root.ensure(path).write_binary(content)

    def files(self):
        found = contents(self.root)
        found.update(("data/b/" + name, content) for name, content in contents(self.top / "disk").items())
        return {
            path: content
            for path, content in found.items()
            if ".dbfleet-newer" not in path and ".dbfleet-restore" not in path
        }

    def back_up(self, name, product="couchdb"):
        options = {
            "state_dir": str(self.state),
            "directory": str(self.top.ensure_dir("backups")),
            "host": "db1",
            "name": name,
            "product": product,
            "version": "1",
            "data": {
                "data": str(self.top / "link"),
                "wal": str(self.root / "data/a"),
                "sqlite": str(self.root / "db.sqlite"),
            },
            "configuration": [str(self.root / "etc")],
            "supporting": [str(self.top / "key.pem")],
            "package": [str(self.top.ensure("db.deb"))],
            "server": {"members": self.members, "package": {"name": "db", "version": "1"}, "ready": {}},
            "proof": {},
        }
        backup = writing.Backup(options)
        backup.copy(copy_data, Meter())
        backup.finish(False)

    def call(self, state, **options):
        defaults = {
            "state_dir": str(self.state),
            "directory": str(self.top / "backups"),
            "host": "db1",
            "name": None,
            "again": False,
        }
        return Call(dict(defaults, state=state, **options), self.for_manifest)

    def for_manifest(self, manifest, _state_dir):
        self.manifest = manifest
        self.product = self.product_class(manifest, self.node, str(self.state))
        return self

    def restore(self, state="started", **options):
        return self.call(state, **options).work(Meter())

    def error(self, state="started", **options):
        with pytest.raises(FleetError) as caught:
            self.restore(state, **options)
        return caught.value.facts

    def boot(self):
        """Start unless barred. No version may ever see anything but all of its own files."""
        self.is_running = not os.path.exists(self.start_bar.files()[0])
        if self.is_running:
            seen = {path: content for path, content in self.files().items() if "unit.d" not in path}
            assert seen == (OLD if self.version == "1" else NEW)

    def assert_restored(self):
        assert (self.version, self.is_running, self.files()) == ("1", True, OLD)
        everything = contents(self.top)
        assert set(NEW.values()) <= {content for path, content in everything.items() if ".dbfleet-newer-" in path}
        assert not [path for path in everything if ".dbfleet-restore" in path]
        assert not blockers.find(str(self.state), [])

    def assert_as_before(self):
        assert (self.version, self.is_running, self.files()) == ("2", True, NEW)
        assert not [path for path in contents(self.top) if ".dbfleet-restore" in path]
        assert not run_state.unfinished_restore(str(self.state))

    # In place of the service and the package manager

    def current(self):
        serves = self.is_running and self.responds
        version = {"version": self.version, "served_version": self.version if serves else ""}
        return dict(version, package="db", running=self.is_running, serves=serves)

    def process(self):
        return [self.starts]

    def observe(self, directories):
        return dict(self.current(), owners=[], answers={}, enabled=self.version == "1")

    def service_files(self):
        return []

    added_files = service_files
    defines_service = require_installable = require_keepable = restore_service = Anything()

    def keep_package(self, former, workspace, note):
        return "db.deb"

    def install(self, workspace, former):
        self.version = "1"
        self.write({"etc/local.ini": b"default", "etc/script.ini": b"default"})
        self.boot()
        if self.fails == "install":
            raise OSError(errno.ENOSPC, "No space left on device")

    def reinstall(self, former):
        self.version = former["version"]
        self.write({"etc/local.ini": b"default"})

    def stop(self, served_until=lambda _moment: None):
        if self.is_running:
            served_until(-3)
        self.is_running = False
        self.start_bar.close()

    def resume(self, former):
        self.start_bar.open()
        self.boot()

    def start(self, probe, paths, on_progress):
        self.start_bar.open()
        if self.fails == "start" and self.version == "1":
            raise FleetError("the service failed", reason="start")
        self.starts += 1
        self.boot()
        return 0


@pytest.fixture(autouse=True)
def quick(monkeypatch):
    monkeypatch.setattr(procfs, "mounts", lambda *_path: MOUNTS)
    monkeypatch.setattr(os, "fsync", lambda _descriptor: None)
    monkeypatch.setattr(choice, "bounded", lambda work, _directory: work())
    monkeypatch.setattr(record, "BALLAST_BYTES", 1)


LAYOUTS = [{}, {"mounts": ["data"]}, {"mounts": ["data/a"], "linked": True}]


@pytest.mark.slow
@pytest.mark.parametrize("layout", LAYOUTS[1:], ids=str)
def test_killed_at_each_change_it_resumes_with_nothing_lost(tmpdir, layout):
    for server in each_kill(tmpdir, lambda top: Server(top, **layout), Server.restore):
        server.boot()
        server.restore()
        server.assert_restored()


@pytest.mark.slow
@pytest.mark.parametrize("layout", LAYOUTS[:2], ids=str)
@pytest.mark.parametrize("fails", ["", "install"])
def test_a_server_that_is_run_by_hand_after_a_kill_loses_no_file(tmpdir, layout, fails):
    def prepare(top):
        server = Server(top, **layout)
        server.restore("stopped")
        server.boot = lambda: None
        return server

    for server in each_kill(tmpdir, prepare, lambda server: server.restore("replaced")):
        written = write_as_stray([server.root / "data/a/stray", server.root / "data/b/stray"])
        server.fails = fails
        try:
            server.restore("replaced")
        except FleetError as error:
            assert error.facts.get("returned")
        assert lost(list(NEW.values()) + written, [server.top]) == []
        assert not server.root.join("data").listdir("*.dbfleet-*")


def test_a_file_that_is_a_mount_point_is_refused_before_the_stop(tmpdir):
    server = Server(tmpdir)
    MOUNTS[str(server.root / "db.sqlite")] = "ext4"
    assert server.error()["reason"] == "directory"
    server.assert_as_before()


@pytest.mark.parametrize("path, is_refused", [("/d/db/rp/7", True), ("/d/db", False), ("/wal/db/7", False)])
def test_influxdb_cannot_keep_the_empty_mount_point_of_a_shard(path, is_refused):
    product = InfluxDB1({"data": {"data": "/d"}, "server": {}}, Anything(), "")
    if is_refused:
        with pytest.raises(FleetError, match="unmount the shard"):
            product.refuse_empty_mount(path)
    else:
        product.refuse_empty_mount(path)


@pytest.mark.slow
def test_killed_at_each_change_of_a_return(tmpdir):
    def prepare(top):
        server = Server(top, mounts=["data/a"])
        server.restore("replaced")
        server.fails = "start"
        return server

    for server in each_kill(tmpdir, prepare, Server.error):
        server.boot()
        assert server.error()["returned"]
        server.assert_as_before()


@pytest.mark.parametrize("layout", LAYOUTS, ids=str)
@pytest.mark.parametrize("step, reason", [("install", "space"), ("start", "start")])
def test_a_single_node_returns_after_a_failure(tmpdir, layout, step, reason):
    server = Server(tmpdir, **layout)
    server.fails = step
    facts = server.error()
    assert (facts["returned"], facts["reason"]) == (True, reason)
    server.assert_as_before()
    assert not list(tmpdir.visit("*.dbfleet-newer-1"))
    server.fails = ""
    server.restore()
    server.assert_restored()
    assert server.root.join("data/b").islink() == ("linked" in layout)


def test_the_module_repeats_it_for_a_stopped_server(tmpdir):
    server = Server(tmpdir)
    tmpdir.join("key.pem").write("renewed")
    assert server.restore()["changed"]
    assert tmpdir.join("key.pem").read() == "renewed"
    assert not server.restore()["changed"]
    server.is_running = False
    assert str(server.root / "data.dbfleet-newer-2") in server.restore()["aside"]


def test_the_downtime_counts_from_the_last_response(tmpdir):
    assert Server(tmpdir).restore()["downtime"] == 3


def test_a_dangling_link_and_a_pipe_in_the_configuration_outlast_a_backup_and_its_restore(tmpdir):
    server = Server(tmpdir)
    server.boot = lambda: None
    link, pipe = str(server.root / "etc/.#local.ini"), str(server.root / "etc/pipe")
    os.symlink("ann@db1.4711", link)
    os.mkfifo(pipe)
    server.back_up("second")
    os.unlink(link)
    server.restore(name="second")
    assert (os.readlink(link), os.path.exists(pipe)) == ("ann@db1.4711", True)


def test_couchdb_is_restored_without_the_links_that_would_prevent_its_start(tmpdir):
    tmpdir.ensure("local.d/a.ini")
    for name in (".#local.ini", "local.d/.#a.ini"):
        os.symlink("ann@db1.4711", str(tmpdir / name))
    notes = []
    manifest = {"data": {}, "configuration": [str(tmpdir)], "server": {}}
    CouchDB(manifest, Anything(), "").configure_service(notes.append)
    assert (os.listdir(str(tmpdir / "local.d")), tmpdir.join(".#local.ini").islink()) == (["a.ini"], True)
    assert "local.d/.#a.ini" in notes[0]


def test_everything_is_gone(tmpdir):
    server = Server(tmpdir)
    for name in ("root", "key.pem", "link"):
        tmpdir.join(name).remove()
    server.is_running = False
    assert server.restore()["downtime"] is None
    assert (tmpdir.join("key.pem").read(), tmpdir.join("link/a/1").read()) == ("old key", "old 1")


@pytest.mark.parametrize("state", ["prepared", "stopped", "replaced"])
def test_copies_that_have_gone_are_taken_again(tmpdir, state):
    server = Server(tmpdir)
    server.restore(state)
    server.root.remove()
    server.restore()
    assert server.files() == OLD


def test_a_member_needs_no_storage_after_the_preparation_and_never_returns(tmpdir):
    server = Server(tmpdir, members=["db1", "db2"])
    server.restore("prepared")
    assert server.files() == NEW
    tmpdir.join("backups").remove()
    for state in ("stopped", "replaced"):
        assert server.restore(state, name="first")["unfinished"]["state"] == state
        assert not server.restore("prepared")["changed"]
        server.boot()
        assert not server.is_running
    assert server.error("absent")["reason"] == "busy"
    server.fails = "start"
    assert not server.error()["returned"]
    server.fails = ""
    server.restore()
    server.assert_restored()


@pytest.mark.parametrize("state", ["prepared", "stopped"])
def test_it_can_be_abandoned(tmpdir, state):
    server = Server(tmpdir)
    server.restore(state)
    assert server.restore("absent")["changed"]
    server.assert_as_before()
    assert not server.restore("absent")["changed"]


def test_another_backup_ends_an_unfinished_restore(tmpdir):
    server = Server(tmpdir)
    server.back_up("a-later-one")
    assert server.restore("replaced")["name"] == "a-later-one"
    server.restore(name="first")
    server.assert_restored()


def test_another_backup_remembers_what_the_node_had(tmpdir):
    server = Server(tmpdir)
    server.back_up("a-later-one")
    aside = server.restore("replaced")["aside"]
    enabled = []
    server.restore_service = lambda former: enabled.append(former["enabled"])
    assert set(aside) < set(server.restore(name="first")["aside"])
    assert enabled == [False]


def test_a_member_that_came_up_late_starts_over_with_the_others(tmpdir):
    server = Server(tmpdir, members=["db1", "db2"])
    server.fails = "start"
    server.error()
    server.fails = ""
    server.boot()
    server.write({"data/late": b"late"})
    server.restore("prepared", again=True)
    server.restore("stopped")
    assert not server.is_running
    server.restore()
    server.assert_restored()
    assert b"late" in contents(tmpdir).values()


@pytest.mark.parametrize("damage, condition", [("emptied", None), ("hung", "down")])
def test_a_damaged_server_is_not_restored_already(tmpdir, damage, condition):
    server = Server(tmpdir)
    assert server.restore()["restored"]
    if damage == "hung":
        server.responds = False
    else:
        server.root.join("data/a/1").rename(server.root / "data/a/.delete")
    found = server.call("inspected").inspect()
    assert (found["restored"], found["earlier"].get("condition")) == (False, condition)


def test_a_record_without_an_identity_leaves_a_restarted_server_to_the_operator(tmpdir):
    server = Server(tmpdir)
    server.restore()
    server.starts += 1
    found = server.call("inspected").inspect()
    assert (found["restored"], found["earlier"]["condition"]) == (False, "unknown")


@pytest.mark.parametrize("since", ["restored", "failed"])
def test_a_restore_stays_finished_when_another_has_followed_it(tmpdir, since):
    server = Server(tmpdir)
    server.boot = lambda: setattr(server, "is_running", True)
    server.back_up("second")
    server.restore(name="first")
    if since == "restored":
        inspected = server.call("inspected", name="second").inspect()
        assert inspected["earlier"]["is_same"] is False
        assert inspected["earlier"]["host"] == inspected["manifest"]["host"]
        server.restore(name="second")
    else:
        server.restore("prepared", name="second")
        server.restore("absent")

    earlier = server.call("inspected", name="first").inspect()["earlier"]
    assert (earlier["is_same"], earlier["condition"]) == (True, "superseded")
    assert server.call("inspected", name="first", accept=[earlier["decision"]]).inspect()["earlier"] == {}
    assert server.call("inspected", name="first", drill=True).inspect()["earlier"] == {}


def test_a_server_at_another_address_returns_too(tmpdir):
    server = Server(tmpdir)
    server.responds = False
    server.fails = "start"
    assert server.error()["returned"]
    server.assert_as_before()


def test_a_return_keeps_what_it_has_not_put_back(tmpdir):
    server = Server(tmpdir)
    server.restore("stopped")
    only_copy = server.root.ensure("data.dbfleet-newer-1/moved by hand")
    server.restore("absent")
    assert only_copy.exists()


@pytest.mark.parametrize("content, stays", [("whole", False), ("who", False), ("other", True), ("wholesome", True)])
def test_only_duplicates_are_removed(tmpdir, content, stays):
    tmpdir.ensure("live/a/1").write("whole")
    tmpdir.ensure("aside/a/1").write(content)
    duplicates.remove(str(tmpdir / "aside"), str(tmpdir / "live"))
    assert tmpdir.join("aside").exists() == stays


@pytest.mark.parametrize("before, at_backup, enables", [(None, True, 1), (None, False, 0), (False, True, 0)])
def test_a_rebuilt_host_is_enabled_as_at_the_backup(tmpdir, before, at_backup, enables):
    server = Server(tmpdir)
    server.manifest = {"server": {"enabled": at_backup}}
    calls = []
    server.node.service.enabled = lambda: False
    server.node.service.enable = lambda: calls.append("enable")
    host.Host.restore_service(server, {"enabled": before, "runtime": [], "logs": []})
    assert len(calls) == enables


def test_the_data_of_a_roomy_mount_is_only_renamed(tmpdir, monkeypatch):
    monkeypatch.delattr(Server, "prefers_inside")
    server = Server(tmpdir, mounts=["data"])
    inode = server.root.join("data/c").stat().ino
    server.restore()
    server.assert_restored()
    assert server.root.join("data/lost+found/data.dbfleet-newer-1/c").stat().ino == inode


def test_an_empty_mount_in_which_the_server_allows_no_strangers(tmpdir, monkeypatch):
    server = Server(tmpdir, mounts=["data"])
    data = server.root / "data"

    def free_space(path):
        return {"free": 0, "device": 1} if path.startswith(str(data) + ".") else {"free": 1 << 40, "device": 2}

    monkeypatch.setattr(preparation, "free_space", free_space)
    monkeypatch.setattr(Product, "ignores_strangers", lambda _self, directory: directory != str(data))
    server.is_running = False
    assert server.error()["reason"] == "space"
    data.remove()
    data.ensure_dir("lost+found")
    server.is_running = True
    assert server.error()["reason"] == "space"
    server.is_running = False
    server.fails = "start"
    assert server.error()["reason"] == "start"
    assert sorted(os.listdir(str(data))) == ["a", "b"]


def test_the_files_of_2x_do_not_block_another_conversion(tmpdir, monkeypatch):
    server = Server(tmpdir)
    old = {part: str(server.root / part) for part in ("data", "wal")}
    new = {part: str(tmpdir / "v2" / part) for part in ("bolt", "sqlite", "data", "wal")}
    for path in ("bolt", "sqlite", "data/bucket/autogen/1/1.tsm", "wal/bucket/autogen/1/1.wal"):
        tmpdir.ensure("v2", path)
    monkeypatch.setattr(change_record, "read", lambda _state_dir: {"changes": [{"moved": {"new": new}}]})
    monkeypatch.setattr(InfluxDB1, "_has_2x", lambda _self: False)
    influxdb = InfluxDB1({"data": old, "server": {}}, server.node, "")
    monkeypatch.setattr(Plain, "superseded_data", influxdb.superseded_data)
    server.restore("replaced")
    assert conversion.obstacle(old, new) == ""


def test_a_disk_that_is_missing_after_a_reboot(tmpdir):
    server = Server(tmpdir, mounts=["data"])
    server.restore("stopped")
    MOUNTS.clear()
    assert server.error()["reason"] == "directory"


def test_refusals_change_nothing(tmpdir):
    server = Server(tmpdir)
    assert server.error(host="db2")["reason"] == "directory"
    swap = Lock(str(server.state / "swap.lock"))
    swap.take({"id": "couchdb-1-2"})
    assert server.error()["reason"] == "busy"
    swap.release()
    tmpdir.join("backups/db1/first/files", str(server.root), "data/b/2").write("odd 2")
    assert server.error()["reason"] == "altered"
    server.assert_as_before()
    assert not server.starts


@pytest.mark.parametrize(
    ("options", "remedy"),
    [({"directory": None}, "pass -e fleet_backup_dir="), ({"name": "frist"}, "newest first: first")],
    ids=["no-directory", "mistyped-name"],
)
def test_a_backup_that_is_not_found_has_a_remedy_that_finds_it(tmpdir, options, remedy):
    with pytest.raises(FleetError) as caught:
        Server(tmpdir).restore(**options)
    assert remedy in caught.value.remedy


def test_the_newest_backup_is_chosen_although_the_clock_was_behind(tmpdir, monkeypatch):
    server = Server(tmpdir)
    an_hour_ago = time.time() - 3600
    with monkeypatch.context() as patch:
        patch.setattr(time, "time", lambda: an_hour_ago)
        server.back_up("a-later-one")
    assert server.call("inspected").inspect()["name"] == "a-later-one"


@pytest.mark.parametrize(
    ("module", "function"),
    [(choice, "_damaged"), (choice, "_require_one_product"), (preparation, "_bytes"), (preparation, "_stage")],
)
def test_a_share_that_vanishes_is_not_a_damaged_backup(tmpdir, monkeypatch, module, function):
    server = Server(tmpdir)
    original = getattr(module, function)

    def without_the_share(*arguments):
        if tmpdir.join("backups").exists():
            tmpdir.join("backups").rename(tmpdir / "unmounted")
        return original(*arguments)

    monkeypatch.setattr(module, function, without_the_share)
    with pytest.raises(FleetError, match="check the mount") as caught:
        server.restore()
    assert "another" not in str(caught.value)
    server.assert_as_before()


def test_reading_the_storage_does_not_block_a_swap(tmpdir, monkeypatch):
    server = Server(tmpdir)
    seen = []
    swap = Lock(str(server.state / "swap.lock"))
    monkeypatch.setattr(preparation, "verify_listing", lambda *_arguments: seen.append(swap.is_free()))
    server.restore_service = lambda _former: seen.append(swap.is_free())
    server.restore()
    assert seen == [True, False]


def test_check_mode_writes_nothing(tmpdir):
    server = Server(tmpdir)
    before = contents(tmpdir)
    assert server.call("started").inspect()["changed"]
    assert contents(tmpdir) == before


def test_a_mount_point_without_room_beside_it(tmpdir, monkeypatch):
    server = Server(tmpdir, mounts=["data"])
    full = [str(server.root / "data")]

    def free_space(path):
        return {"free": 0, "device": 1} if path.startswith(full[0]) else {"free": 1 << 40, "device": 2}

    monkeypatch.setattr(preparation, "free_space", free_space)
    assert server.error()["reason"] == "space"
    server.assert_as_before()
    full[0] += "."
    assert str(server.root / "data/lost+found/data.dbfleet-newer-1") in server.restore()["aside"]
    server.assert_restored()


def test_the_ballast_lets_a_step_be_recorded_on_a_full_disk(tmpdir, monkeypatch):
    server = Server(tmpdir)
    refused = []

    def write(path, value, durable):
        if path.endswith("restore.json") and server.state.join("configuration.dbfleet-restore/ballast").exists():
            refused.append(path)
            raise OSError(errno.ENOSPC, "No space left on device")
        write_json(path, value)

    monkeypatch.setattr(record.latest, "write_json", write)
    server.restore()
    server.assert_restored()
    assert refused


def test_the_state_during_and_after_a_restore(tmpdir):
    server = Server(tmpdir)
    state_dir = str(server.state)
    for change in ("couchdb-1-2", "haproxy-1-2"):
        server.state.ensure("backup", change, "swap", "before.json")
    server.state.join("swap.json").write('{"id": "couchdb-1-2", "finished": false}')
    server.state.join("maintenance.json").write('{"to": "2"}')
    cleanup = {"state_dir": state_dir, "data_dirs": [], "accept": [], "remove_newer_data": False}

    server.restore("stopped")
    with pytest.raises(FleetError, match=r"dbfleet\.upgrade\.restore"):
        _node_info.inspect_node({"state_dir": state_dir, "wait": 0}, 0)
    with pytest.raises(FleetError, match=r"dbfleet\.upgrade\.restore"):
        removal.clean(cleanup, False)

    aside = server.restore()["aside"]
    state = run_state.state(state_dir)
    assert (state["swap"], state["open"], state["backups"]) == (None, {}, ["haproxy-1-2"])
    assert [change["id"] for change in state["changes"]] == ["haproxy-1-2"]
    assert {item["path"] for item in removal.clean(cleanup, False)["kept"]} == set(aside)

    server.restore("prepared", again=True)
    removal.clean(dict(cleanup, remove_newer_data=True), False)
    assert not [path for path in contents(tmpdir) if ".dbfleet-" in path or "couchdb-1-2" in path]
    assert server.files() == OLD


def test_owners_follow_their_names(tmpdir):
    entry = {"uid": 4242, "user": pwd.getpwuid(0).pw_name, "gid": 4243, "group": "no such group"}
    assert Server(tmpdir).owner_of(entry) == (0, 4243)


def test_an_init_script_is_barred(tmpdir):
    script = tmpdir.ensure("db")
    script.chmod(0o750)
    ScriptBar(str(script)).close()
    assert not os.access(str(script), os.X_OK)
    ScriptBar(str(script)).open()
    assert script.stat().mode & 0o777 == 0o750


@pytest.mark.parametrize(
    "relation, blocks",
    [
        ("conflicts with influxdb2", False),
        ("conflicts with influxdb2-2.7.12-1.x86_64", False),
        ("conflicts with influxdb2-cli", True),
        ("depends on curl", True),
    ],
)
def test_only_the_products_other_package_may_conflict(relation, blocks):
    survey = collections.defaultdict(list, unmet=[{"relation": relation, "found": ""}])
    assert bool(list(obstacles._problems(survey, ["influxdb2"]))) == blocks


def test_status_lists_a_restore_that_is_still_at_work(tmpdir):
    job = Lock(str(tmpdir / "restore-job.lock"))
    job.take({"id": "interrupted"})
    no_packages = collections.namedtuple("Done", ["out"])("")
    listed = footprint.find(str(tmpdir), lambda _argv: no_packages, root=str(tmpdir))
    job.release()
    assert [item["kind"] for item in listed] == ["process"]


def test_status_lists_what_was_moved_aside_without_any_upgrade(tmpdir):
    server = Server(tmpdir)
    aside = server.restore()["aside"]
    no_packages = collections.namedtuple("Done", ["out"])("")
    listed = footprint.find(str(server.state), lambda _argv: no_packages, root=str(tmpdir))
    assert aside
    assert {item["name"] for item in listed} == set(aside)


def test_each_product_of_a_host_has_its_own_newest_backup(tmpdir):
    server = Server(tmpdir)
    assert server.error(product="influxdb")["reason"] == "directory"
    server.back_up("second", product="influxdb2")

    assert server.error()["reason"] == "other-server"
    assert server.error(product="couchdb", name="second")["reason"] == "directory"
    assert server.call("inspected", product="couchdb").inspect()["backups"] == ["first"]
    assert server.call("inspected", name="second").inspect()["backups"] == ["second"]


def test_the_restore_of_one_product_leaves_the_record_of_another(tmpdir):
    server = Server(tmpdir)
    server.version = "1"
    server.back_up("second", product="influxdb")
    server.restore("stopped", product="couchdb")
    assert server.error(name="second")["reason"] == "unfinished"
    server.restore(product="couchdb")

    server.restore("prepared", product="influxdb")
    assert server.call("inspected", product="influxdb").inspect()["name"] == "second"
    server.restore("absent")
    assert server.call("inspected", product="couchdb").inspect()["restored"]


@pytest.mark.parametrize(
    ("change_id", "marker", "has_rollback"),
    [("couchdb-1-2", "started", True), ("couchdb-1-2", "before.json", False), ("influxdb-1-2", "started", False)],
)
def test_the_result_says_whether_a_restore_ends_a_rollback(tmpdir, change_id, marker, has_rollback):
    server = Server(tmpdir)
    server.state.ensure("backup", change_id, "swap", marker)
    assert server.call("inspected").inspect()["current"]["has_rollback"] is has_rollback
