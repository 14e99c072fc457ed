# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""No rollback and no cleanup loses a queued write."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import contextlib
import os
import sqlite3

import pytest

from ansible_collections.dbfleet.upgrade.plugins.module_utils._cleanup import removal
from ansible_collections.dbfleet.upgrade.plugins.module_utils._host.store import write_json
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.snapshot import restore, snapshot
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.v2 import downgrade, queues
from ansible_collections.dbfleet.upgrade.tests.unit.plugins.module_utils._influxdb.conversion import servers
from ansible_collections.dbfleet.upgrade.tests.unit.plugins.module_utils._influxdb.v2 import stores
from ansible_collections.dbfleet.upgrade.tests.unit.plugins.module_utils.interruption import contents, each_kill

KEPT, DELETED, CREATED = "a" * 16, "b" * 16, "c" * 16


@pytest.fixture(autouse=True)
def _simulated(monkeypatch, tmpdir):
    servers.simulate(monkeypatch, tmpdir)


class Upgraded(object):
    """A server whose clients have deleted one replication since the upgrade, and created another."""

    def __init__(self, root, snapshot_has_queues=True):
        self.root, self.queues, self.notes = root, root / queues.PART, []
        self.backup = str(root.ensure_dir("state", "backup", "influxdb2-2.4.0-2.9.1"))
        self.dirs = {part: str(root / part) for part in ("bolt", "sqlite", "data", "wal")}
        root.ensure_dir("data").chmod(0o750)
        root.join("bolt").write_binary(stores.bolt.encode(stores.bolt.Bucket(), 1))
        self.replicate(7, {KEPT: "early", DELETED: "deleted"})
        self.downgrade = downgrade.Downgrade(self.dirs, self.backup, "")
        self.downgrade.before_install()
        taken = snapshot.Builder(self.dirs, self.backup).finish(snapshot.UPGRADE)
        if not snapshot_has_queues:
            del taken.manifest["dirs"][queues.PART]
            write_json(taken.manifest_path, taken.manifest)
        self.queues.remove()
        self.replicate(8, {KEPT: "late", CREATED: "created"})

    def replicate(self, migrations, queued):
        stores.write_sqlite(self.dirs["sqlite"], migrations)
        with contextlib.closing(sqlite3.connect(self.dirs["sqlite"])) as database:
            database.executescript("PRAGMA synchronous = OFF; CREATE TABLE replications (id)")
            database.executemany("INSERT INTO replications VALUES (?)", [(name,) for name in queued])
            database.commit()
        for name, writes in queued.items():
            self.queues.join(name, "1").write(writes, ensure=True)

    def restore(self):
        restore.Restore(self.dirs, self.backup, True).undo(self.notes.append)

    def revert(self):
        self.downgrade.undo(self.notes.append)

    def aside(self):
        return sorted(writes for one in self.root.listdir(queues.PART + ".*") for writes in contents(one).values())


@pytest.mark.parametrize(
    "roll_back,snapshot_has_queues,live,aside",
    [
        (Upgraded.restore, True, [b"deleted", b"early"], [b"created", b"late"]),
        (Upgraded.restore, False, [b"late"], [b"created"]),
        (Upgraded.revert, True, [b"late"], [b"created"]),
    ],
)
def test_each_replication_gets_a_queue_and_the_rest_is_kept_despite_a_kill(
    tmpdir, roll_back, snapshot_has_queues, live, aside
):
    for server in each_kill(tmpdir, lambda root: Upgraded(root, snapshot_has_queues), roll_back):
        roll_back(server)
        assert sorted(os.listdir(str(server.queues))) == [KEPT, DELETED]
        assert (sorted(contents(server.queues).values()), server.aside()) == (live, aside)
        assert server.queues.join(DELETED).stat().mode & 0o050


@pytest.mark.parametrize("roll_back", [Upgraded.restore, Upgraded.revert])
def test_a_cleanup_removes_the_queues_that_were_moved_aside_only_on_request(tmpdir, roll_back):
    server = Upgraded(tmpdir)
    roll_back(server)
    assert queues.PART + ".dbfleet-" in server.notes[0]
    tmpdir.join("state", removal.RECORD).write("{}")
    live, params = contents(server.queues), {"state_dir": str(tmpdir / "state"), "data_dirs": [], "accept": []}
    for is_requested in (False, True):
        assert b"created" in server.aside()
        assert removal.clean(dict(params, remove_newer_data=is_requested), False)["changed"]
    assert (server.aside(), contents(server.queues)) == ([], live)


@pytest.mark.parametrize("discards", [False, True])
def test_a_conversion_and_its_rollback_move_all_queues_aside(tmpdir, discards):
    server = servers.Server(tmpdir)
    segment = server.v2.join("engine", queues.PART, KEPT, "1")
    segment.write("left by an earlier 2.x", ensure=True)
    server.convert()
    segment.write("queued", ensure=True)
    server.undo(discards)
    assert not segment.exists() and queues.PART in server.conversion().record["new"]
    assert sorted(contents(server.v2 / "engine/replicationq.dbfleet-aside").values()) == [
        b"left by an earlier 2.x",
        b"queued",
    ]


@pytest.mark.parametrize(("positions", "age"), [([0, 0], 100), ([5, 0], 99), ([5, 5], None), ([], None)])
def test_the_age_of_a_queue_is_that_of_its_oldest_unsent_segment(tmpdir, monkeypatch, positions, age):
    rows = [{"id": KEPT, "name": "edge", "max_age_seconds": 60}]
    monkeypatch.setattr(queues.store, "tables", lambda _path: {"replications": rows})
    for number, position in enumerate(positions):
        segment = tmpdir.ensure(queues.PART, KEPT, str(number))
        segment.write_binary(b"write" + queues.FOOTER.pack(position))
        segment.setmtime(number)
    [replication] = queues.backlogs("", str(tmpdir), now=100)
    assert replication == {"name": 'Replication "edge" ({0})'.format(KEPT), "max_age": 60, "age": age}
