# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""A full backup of a running InfluxDB, judged by a server that starts on it, and its trial.

DBFLEET_BACKUP_ROUNDS sets the number of backups under load.
"""

from __future__ import annotations

import itertools
import os
import socket
import threading
from concurrent.futures import ThreadPoolExecutor
from contextlib import contextmanager
from pathlib import Path

import pytest
from backup_node import WEEK, Node, new_server
from real_binaries import needs
from rewritten_fields import FIRST, SECOND, answers
from trial import until

from ansible_collections.dbfleet.upgrade.plugins.module_utils._backup.named_files import with_named_files
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.backup.named_files import of_version_1
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.snapshot import mirror
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.trial import backup_worker

ROUNDS = int(os.environ.get("DBFLEET_BACKUP_ROUNDS", "2"))
SMALL_CACHE = {"cache-snapshot-memory-size": 2000}
SMALL_INDEX_LOG = {**SMALL_CACHE, "max-index-log-file-size": 500}
BATCH = 20
VERSION_2 = pytest.param(2, marks=needs("2.7.12"))


@pytest.fixture
def major():
    return 1


@pytest.fixture
def settings():
    return {}


@pytest.fixture
def node(major, settings, tmp_path):
    with new_server(major, tmp_path / "live", settings) as server:
        yield Node(major, server, tmp_path)


class Load:
    """Clients whose steps are numbered. done: how many of each kind the server has acknowledged."""

    def __init__(self, node):
        self.node = node
        self.server = node.server
        self.done = {"write": 0, "delete": 0, "define": 0}
        self.stopped = threading.Event()

    def write(self, step):
        moment = step // 100 * WEEK + step
        self.server.write("db", [f"kept,step={step},n={n} v=1,f{step % 50}=1 {moment}" for n in range(BATCH)])

    def delete(self, step):
        self.server.write("db", f"doomed,step={step + 10} v={step + 10} 1")
        self.server.query(f"DELETE FROM doomed WHERE step = '{step}'", "db")
        self.stopped.wait(1.2 if step % 5 == 4 else 0)  # each delete postpones the compactions

    def define(self, step):
        if self.node.major == 1:
            self.server.query(f"CREATE DATABASE other{step}")
        else:
            self.node.create("labels", name=f"label{step}")
            self.node.add_remote(f"remote{step}", self.server.url)
        self.stopped.wait(0.1)

    def repeat(self, kind):
        while not self.stopped.wait(0.01):
            getattr(self, kind)(self.done[kind])
            self.done[kind] += 1

    @contextmanager
    def running(self, kinds):
        self.stopped.clear()
        with ThreadPoolExecutor(len(self.done)) as pool:
            clients = [pool.submit(self.repeat, kind) for kind in kinds]
            wanted = self.done["write"] + 60
            try:
                until(lambda: self.done["write"] > wanted or any(client.done() for client in clients))
                yield
            finally:
                self.stopped.set()
        for client in clients:
            client.result()


def counts_by_step(server, measurement):
    series = server.query(f"SELECT count(v) FROM {measurement} GROUP BY step", "db")
    return {int(one["tags"]["step"]): one["values"][0][1] for one in series}


def require_passed(result):
    assert result["problem"] == ""
    assert (result["comparison"]["differences"], result["comparison"]["skipped"], result["findings"]) == ([], [], [])


@pytest.mark.parametrize("major", [1, VERSION_2])
# The server can deadlock if a delete meets a compaction of its index log.
@pytest.mark.parametrize(("settings", "other_work"), [(SMALL_CACHE, "delete"), (SMALL_INDEX_LOG, "define")])
def test_a_backup_under_load_has_all_that_was_acknowledged(node, other_work, monkeypatch):
    if node.major == 2:
        node.replicate(node.server.url)  # which refuses the token, so that the queue grows
    load = Load(node)
    ways_to_link = itertools.cycle([mirror.hard_link, lambda *_paths: False])
    for _round in range(ROUNDS):
        with load.running(["write", other_work]), monkeypatch.context() as patch:
            patch.setattr(mirror, "hard_link", next(ways_to_link))
            before = dict(load.done)
            backup = node.back_up()
        require_passed(node.try_out(backup, verify_files=False))
        with node.restored(backup) as restored:
            kept = counts_by_step(restored, "kept")
            assert [step for step in range(before["write"]) if kept.get(step) != BATCH] == []
            doomed = set(counts_by_step(restored, "doomed"))
            assert doomed >= set(range(max(10, load.done["delete"]), before["delete"] + 10))
            assert doomed.intersection(range(before["delete"])) <= set(counts_by_step(node.server, "doomed"))
            restored.write("db", f"later,step=0 v=1 {-WEEK}")  # takes the next ids of a shard and a series
            assert (counts_by_step(restored, "later"), counts_by_step(restored, "kept")) == ({0: 1}, kept)


@pytest.mark.parametrize("major", [VERSION_2])
@pytest.mark.parametrize("is_killed", [False, True])
def test_fields_that_were_written_after_a_deletion_are_served(node, is_killed):
    node.server.write("db", FIRST)
    node.server.flush()
    node.server.query("DROP MEASUREMENT meter; DROP MEASUREMENT gone; DELETE FROM retyped", "db")
    node.server.write("db", SECOND)
    expected = answers(node.server, "db")
    if is_killed:
        node.server.stop(kill=True)
    backup = node.back_up()
    require_passed(node.try_out(backup, verify_files=False))
    with node.restored(backup) as restored:
        assert answers(restored, "db") == expected


@pytest.mark.parametrize("major", [1, VERSION_2])
def test_the_trial_reaches_nobody_and_leaves_the_backup_alone(node):
    with socket.create_server(("127.0.0.1", 0)) as listener:
        port = listener.getsockname()[1]
    url = f"http://127.0.0.1:{port}"
    if node.major == 1:
        node.server.query(f"CREATE SUBSCRIPTION s ON db.autogen DESTINATIONS ALL '{url}'")
    else:
        node.replicate(url)
        node.create("scrapers", name="s", type="prometheus", url=url, bucketID=node.bucket)
    node.server.write("db", "m v=1 1")
    node.server.flush()
    backup = node.back_up()
    node.server.stop(kill=True)
    before = {path: path.stat().st_ctime_ns for path in backup.rglob("*")}
    with socket.create_server(("127.0.0.1", port)) as listener:
        require_passed(node.try_out(backup, verify_files=False))
        listener.setblocking(False)
        with pytest.raises(BlockingIOError):
            listener.accept()
    assert {path: path.stat().st_ctime_ns for path in backup.rglob("*")} == before
    for live in [*node.server.directory.glob("engine/replicationq/*/*"), *node.server.directory.glob("*.bolt")]:
        assert Path(f"{backup}/files{live}").read_bytes() == live.read_bytes()


@contextmanager
def overwritten(path, position):
    content = path.read_bytes()
    with path.open("r+b", buffering=0) as stream:
        os.pwrite(stream.fileno(), b"\xff" * 4, position)
        yield
        stream.write(content)


@pytest.mark.parametrize(("pattern", "position"), [("*.tsm", 5), ("*.wal", 5), ("*.tsl", 0), ("MANIFEST", 0)])
def test_a_fault_that_only_the_backup_has_is_a_difference(node, pattern, position):
    node.server.write("db", "m v=1 1")
    node.server.flush()
    node.server.write("db", "m v=2 2")
    largest = max(node.server.directory.rglob(pattern), key=lambda path: path.stat().st_size)
    with overwritten(largest, position):
        backup = node.back_up()
    assert node.try_out(backup, accept_damage=True)["comparison"]["differences"]


def test_damage_of_the_live_server_must_be_accepted(node):
    node.server.write("db", ["m v=1 1", f"m v=2 {WEEK}"])
    node.server.flush()
    with overwritten(next(node.server.data_dir.rglob("*.tsm")), 5):
        backup = node.back_up()
        assert node.try_out(backup)["reason"] == "damaged"
        comparison = node.try_out(backup, accept_damage=True)["comparison"]
    assert (comparison["differences"], len(comparison["skipped"])) == ([], 1)


def test_points_that_are_only_in_memory_are_missed_aloud(node):
    node.server.write("db", "m v=1 1")
    next(node.server.wal_dir.rglob("*.wal")).unlink()
    assert node.try_out(node.back_up())["reason"] == "damaged"


@pytest.mark.parametrize("major", [1, VERSION_2])
def test_a_server_without_points_is_backed_up(node):
    require_passed(node.try_out(node.back_up()))


@pytest.mark.parametrize("major", [VERSION_2])
@pytest.mark.parametrize("token", [None, "wrong"])
def test_a_refused_login_is_told_from_a_bad_backup(node, token):
    assert node.try_out(node.back_up(), token=token)["reason"] == "credentials"


def test_a_mount_that_hangs_ends_the_trial(node, monkeypatch):
    monkeypatch.setattr(backup_worker, "STALL_SECONDS", 1)
    monkeypatch.setattr(backup_worker, "extract", lambda *_args, **_options: threading.Event().wait())
    assert "could not be read" in node.try_out(node.back_up())["problem"]


@pytest.mark.parametrize("has_ca", [True, False])
def test_the_files_that_the_settings_name(node, tmp_path, has_ca):
    """Without its CA file, influxd cannot even print its settings."""
    for name in ("types.db", "unused", "ca.pem" if has_ca else "other"):
        (tmp_path / name).touch()
    config = tmp_path / "influxdb.conf"
    config.write_text(f"""
[subscriber]
ca-certs = "{tmp_path}/ca.pem"  # of the subscribers
[[collectd]]
enabled = true
typesdb = '{tmp_path}/types.db'
auth-file = "{tmp_path}/unused"
[[opentsdb]]
enabled = false
tls-enabled = true
certificate = "{tmp_path}/unused"
[meta]
dir = "{node.parts["meta"]}"
[data]
dir = "{node.parts["data"]}"
wal-dir = "{node.parts["wal"]}"
""")
    installation = {"program": str(node.server.binary), "config": str(config), "service": "dbfleet-test"}
    options = {
        "data": node.parts,
        "configuration": [],
        "supporting": [],
        "directory": "/backups",
        "state_dir": "/state",
    }
    found = with_named_files({**options, "installation": {**installation, "environment_files": []}}, of_version_1)
    ca = [f"{tmp_path}/ca.pem"]
    assert sorted(found["supporting"]) == [*(ca if has_ca else []), f"{tmp_path}/types.db"]
    assert [file["path"] for file in found["left_out"]] == ([] if has_ca else ca)
