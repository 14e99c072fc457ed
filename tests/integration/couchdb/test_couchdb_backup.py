# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""A full backup of a running CouchDB, and its trial."""

import itertools
import os
import shutil
import signal
import threading
from concurrent.futures import ThreadPoolExecutor
from contextlib import contextmanager
from pathlib import Path

import pytest

from ansible_collections.dbfleet.upgrade.plugins.module_utils._backup.meter import Meter
from ansible_collections.dbfleet.upgrade.plugins.module_utils._backup.named_files import with_named_files
from ansible_collections.dbfleet.upgrade.plugins.module_utils._backup.writing import Backup
from ansible_collections.dbfleet.upgrade.plugins.module_utils._couchdb.backup import live_copy, trial, trial_server
from ansible_collections.dbfleet.upgrade.plugins.module_utils._couchdb.backup.locations import (
    Installation,
    named_settings,
)
from ansible_collections.dbfleet.upgrade.plugins.module_utils._errors import FleetError
from ansible_collections.dbfleet.upgrade.plugins.module_utils._host import job, procfs
from dbfleet_lab.couch_binaries import NEW
from dbfleet_lab.shell import wait_until

needs_root = pytest.mark.skipif(os.geteuid() != 0, reason="needs root")
VIEW = {"views": {"ids": {"map": "function (doc) { emit(doc._id, null); }"}}}
NEVER_ENDS = "timer:sleep(infinity)."


@pytest.fixture(autouse=True)
def no_delayed_writes(monkeypatch):
    monkeypatch.setattr(live_copy, "COMMIT_SECONDS", 0)


def locations(server):
    return Installation(str(server.directory), server.version).locations()


def back_up(server, directory, prove=trial.prove, meter=None):
    (directory / "state").mkdir()
    options = {
        **locations(server),
        "directory": str(directory),
        "state_dir": str(directory / "state"),
        "host": "a",
        "name": "first",
        "product": "couchdb",
        "version": server.version,
        "package": [],
        "configuration": [],
        "server": {"node": server.name, "etc_dir": str(server.directory)},
    }
    return Backup(options).copy(live_copy.copy_data, meter or Meter(), prove)


def damage_of(server, directory):
    (found,) = back_up(server, directory)["proof"]["damage"]
    return found["message"]


@contextmanager
def busy(server):
    """Yield the ids of the acknowledged writes to /shop, which is compacted while other databases come and go."""
    acknowledged = []
    stop = threading.Event()

    def write(number):
        server.put(f"/shop/{number}", {"text": os.urandom(500).hex()})
        acknowledged.append(str(number))

    def compact(_number):
        for path in ("/shop/_compact", "/shop/_compact/app"):
            server.request("POST", path, {})
        server.request("GET", "/shop/_design/app/_view/ids?limit=1")

    def recreate(number):
        for method in ("DELETE", "PUT"):
            server.request(method, f"/team%2F{number % 5}")

    def repeat(action):
        for number in itertools.count():
            if stop.wait(0.05):
                return
            action(number)

    server.put("/shop?q=4")
    server.put("/shop/_design/app", VIEW)
    with ThreadPoolExecutor() as pool:
        clients = [pool.submit(repeat, action) for action in (write, compact, recreate)]
        try:
            wait_until("documents are written", lambda: len(acknowledged) > 20)
            yield acknowledged
        finally:
            stop.set()
    for client in clients:
        client.result()


def restore(server, live, copied):
    """Start the server on a backup, and return the ids in /shop, with which its view must agree."""
    server.stop()
    for part, path in live.items():
        shutil.rmtree(path)
        shutil.copytree(copied["data"][part], path)
    server.start()
    ids = {row["id"] for row in server.get("/shop/_all_docs")["rows"]} - {"_design/app"}
    assert {row["id"] for row in server.get("/shop/_design/app/_view/ids")["rows"]} == ids
    return ids


def test_a_copy_under_load_has_every_earlier_write(start_couchdb, tmp_path, tmp_path_factory, monkeypatch):
    monkeypatch.undo()
    server = start_couchdb(NEW, config={"couchdb": {"view_index_dir": tmp_path_factory.mktemp("views")}})
    live = locations(server)["data"]
    with busy(server) as acknowledged:
        server.put("/shop/delayed?batch=ok", {})
        expected = {"delayed", *acknowledged}
        copied = back_up(server, tmp_path, prove=None, meter=Meter(bandwidth=0.5))
    assert list(Path(copied["data"]["index"]).rglob("*.view"))
    assert restore(server, live, copied) >= expected


def test_the_locations_come_from_the_running_server(new):
    found = locations(new)
    assert found["data"] == {"database": str(new.directory / "data")}
    assert found["configuration"][0] == str(new.directory)
    assert found["configuration"][1].endswith("/etc/default.ini")
    assert found["supporting"] == []


def test_the_files_that_the_settings_name(new, tmp_path):
    for name in ("ca.pem", "client.pem", "logs/couch.log"):
        (tmp_path / name).parent.mkdir(exist_ok=True)
        (tmp_path / name).touch()
    settings = {
        "ssl/cacert_file": f"{tmp_path}/ca.pem",
        "ssl/key_file": f"{tmp_path}/gone.key",
        "replicator/unknown_options": f'[{{certfile, "{tmp_path}/client.pem"}}]',
        "log/file": f"{tmp_path}/logs/couch.log",
        "vhosts/example.com": str(tmp_path),
    }
    for place, value in settings.items():
        new.put(f"/_node/_local/_config/{place}", value)
    options = {**locations(new), "directory": "/backups", "state_dir": "/state", "version": new.version}
    found = with_named_files({**options, "server": {"etc_dir": str(new.directory)}}, named_settings)
    outside = [path for path in found["supporting"] if not path.endswith((".ini", "vm.args"))]
    assert sorted(outside) == [f"{tmp_path}/ca.pem", f"{tmp_path}/client.pem"]
    assert f"{tmp_path}/logs/couch.log" in found["placeholders"]
    assert [(file["setting"], file["reason"]) for file in found["left_out"]] == [
        ("[ssl] key_file", "it does not exist")
    ]


def test_the_empty_directory_of_a_search_service_is_saved(new, tmp_path):
    (new.directory / "data/nouveau").mkdir()
    assert Path(back_up(new, tmp_path, prove=None)["data"]["database"], "nouveau").is_dir()


@pytest.mark.parametrize(("setting", "part"), [(".", ".shards"), ("missing", "missing"), ("data/views", None)])
def test_a_restore_replaces_the_views_wherever_they_are(new, setting, part):
    new.configure({"couchdb": {"view_index_dir": new.directory / setting}})
    try:
        assert locations(new)["data"].get("index") == (part and str(new.directory / part))
    finally:
        new.configure({"couchdb": {"view_index_dir": new.directory / "data"}})


def test_a_database_dir_that_is_not_yet_in_use_is_refused(new, tmp_path):
    new.configure({"couchdb": {"database_dir": tmp_path}})
    try:
        with pytest.raises(FleetError, match="does not use"):
            locations(new)
    finally:
        new.configure({"couchdb": {"database_dir": new.directory / "data"}})


@needs_root
def test_a_member_opens_only_its_own_shards(nodes, tmp_path):
    nodes[0].put("/shop?q=6&n=1")
    proof = back_up(nodes[0], tmp_path)["proof"]
    assert proof == {"method": "started", "detail": "CouchDB 3.2.2 opened all 4 shards"}
    assert not (tmp_path / "state" / trial.DIRECTORY).exists()


@needs_root
def test_a_trial_that_opens_none_of_the_shards_proves_nothing(new, tmp_path, monkeypatch):
    monkeypatch.setattr(new, "name", "couchdb@renamed")
    assert back_up(new, tmp_path)["proof"]["method"] == "read"


@needs_root
def test_a_shard_that_does_not_open_fails_the_backup(new, tmp_path):
    new.put("/shop?q=1")
    new.put("/shop/_security", {"members": {"names": ["q7Zx4Lp9"]}})
    (shard,) = new.directory.glob("data/shards/*/shop.*.couch")
    content = shard.read_bytes()
    position = content.index(b"q7Zx4Lp9")
    shard.write_bytes(bytes(position) + content[position:])
    assert "cannot open these shards of the backup: shards/00000000-ffffffff/shop" in damage_of(new, tmp_path)


@needs_root
def test_a_shard_that_the_server_has_lost_fails_the_backup(new, tmp_path):
    new.put("/shop?q=1")
    (shard,) = new.directory.glob("data/shards/*/shop.*.couch")
    shard.unlink()
    assert "have no file" in damage_of(new, tmp_path)


@needs_root
def test_an_omitted_shard_fails_the_backup(new, tmp_path, monkeypatch):
    monkeypatch.setattr(live_copy, "_hold_shards", lambda _held, _top: None)
    assert "lacks these shards: shards/00000000-ffffffff/_replicator" in damage_of(new, tmp_path)


@needs_root
@pytest.mark.parametrize(
    ("module", "name", "value", "reason"),
    [
        (trial, "DISK_RESERVE", 1 << 60, "a trial needs"),
        (trial, "MEMORY_BYTES", 1 << 60, "of memory"),
        (trial, "STALL_SECONDS", 0, "even without data"),
        (trial_server, "CLONE_NEWNET", -1, "network namespace"),
    ],
)
def test_without_a_trial_the_backup_counts_as_read(new, tmp_path, monkeypatch, module, name, value, reason):
    monkeypatch.setattr(trial_server, "OPEN_SHARDS", NEVER_ENDS)
    monkeypatch.setattr(module, name, value)
    proof = back_up(new, tmp_path)["proof"]
    assert proof["method"] == "read"
    assert reason in proof["detail"]


@needs_root
def test_the_trial_server_is_isolated_and_ends_with_its_job(new, tmp_path, monkeypatch):
    monkeypatch.setattr(trial_server, "OPEN_SHARDS", NEVER_ENDS)
    worker = job.fork(lambda: back_up(new, tmp_path))

    def servers():
        pids = [process["pid"] for process in procfs.find("beam.smp")]
        return [pid for pid in pids if f"PPid:\t{worker}\n" in procfs.read_text(f"/proc/{pid}/status")]

    try:
        wait_until("the trial server runs", servers)
        server = procfs.process(servers()[0])
        assert os.readlink(f"/proc/{server.pid}/ns/net") != os.readlink("/proc/self/ns/net")
    finally:
        os.kill(worker, signal.SIGKILL)
        os.waitpid(worker, 0)
    wait_until("the trial server has ended", lambda: not procfs.alive(server))
