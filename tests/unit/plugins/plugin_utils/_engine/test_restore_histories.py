# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Plays generated histories of restores, with the node's code on real files and the controller's decision.

The service and the packages are simulated. The model knows only which points the server must have.
"""

import itertools
import tempfile
from types import SimpleNamespace

import py
import pytest
from hypothesis import HealthCheck, example, given, settings
from hypothesis import strategies as st

from ansible_collections.dbfleet.upgrade.plugins.module_utils._backup import writing
from ansible_collections.dbfleet.upgrade.plugins.module_utils._backup.meter import Meter
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.formats import meta_file
from ansible_collections.dbfleet.upgrade.plugins.module_utils._restore import choice
from ansible_collections.dbfleet.upgrade.plugins.module_utils._restore.products.couchdb import CouchDB
from ansible_collections.dbfleet.upgrade.plugins.module_utils._restore.products.influxdb.product import InfluxDB
from ansible_collections.dbfleet.upgrade.plugins.module_utils._restore.products.influxdb1 import InfluxDB1
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._engine.restore import repetition
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._inputs.accept import entry_error
from ansible_collections.dbfleet.upgrade.tests.unit.plugins.module_utils._couchdb.backup import test_header as headers
from ansible_collections.dbfleet.upgrade.tests.unit.plugins.module_utils._influxdb.metastore.test_replacement import (
    metastore,
)
from ansible_collections.dbfleet.upgrade.tests.unit.plugins.module_utils._restore import test_node_restore, test_undo

quick = test_node_restore.quick
packages = test_undo.packages
MOVES = ["restore", "decide", "undo", "repeat", "write", "restart", "stop", "upgrade", "wipe", "lose_shard"]


class WithShardMap(test_node_restore.Plain):
    identity = CouchDB.identity


class WithMetastore(InfluxDB):
    has_retention = False
    metadata_file = InfluxDB1.metadata_file
    read_metastore = InfluxDB1.read_metastore


IDENTIFYING = {"couchdb": WithShardMap, "influxdb": WithMetastore}


class Server(test_undo.Server):
    """Has two shards and a file for each point."""

    checks_files = False

    def __init__(self, top, product):
        self.is_couchdb = product == "couchdb"
        self.product_class = IDENTIFYING[product]
        self.serials = itertools.count(1)
        super().__init__(top)

    @property
    def data(self):
        return self.root / "data"

    @property
    def metadata(self):
        return self.data / ("_dbs.couch" if self.is_couchdb else "meta/meta.db")

    def create(self, path):
        serial = next(self.serials)
        content = metastore(shards=(1, 2), cluster=serial)
        if self.is_couchdb:
            content = headers.block(headers.NEW_ATOM, b"a\1").replace(headers.UUID, b"%032d" % serial)
        path.ensure().write_binary(content)

    def shard(self, number):
        return self.data / (f"shards/0000000{number}-ffffffff/db.1.couch" if self.is_couchdb else f"db/rp/{number}")

    def back_up(self, name, product="couchdb"):
        for path in (self.metadata, self.shard(1), self.shard(2)):
            self.create(path if path == self.metadata or self.is_couchdb else path / "1.tsm")
        data = {"database": self.data} if self.is_couchdb else {"data": self.data, "meta": self.data / "meta"}
        options = {"state_dir": str(self.state), "directory": str(self.top.ensure_dir("backups")), "host": "db1"}
        options.update(name=name, product=product, version="1", proof={}, supporting=[])
        options.update(data={part: str(path) for part, path in data.items()}, configuration=[str(self.root / "etc")])
        options["server"] = {"members": self.members, "package": {"name": "db", "version": "1"}, "ready": {}}
        backup = writing.Backup(dict(options, package=[str(self.top / "db.deb")]))
        backup.copy(test_node_restore.copy_data, Meter())
        backup.finish(False)

    def points(self):
        return {path.basename for path in self.data.listdir("point-*")}

    def run(self, name, accept):
        """Do what the playbook does, and return the status."""
        found = self.call("inspected", name=name, accept=accept).inspect()
        if found["restored"]:
            return "nothing"
        if repetition.blockers(SimpleNamespace(found=found, is_rebuild=False, full_backup_name=name)):
            return "refused"
        self.restore("prepared", name=name, accept=accept, again=True)
        self.restore(name=name, accept=accept)
        return "done"


class History:
    """Has a method for each move. standing: the server has data, and a restore has finished on it."""

    def __init__(self, server):
        self.server = server
        self.points = set()
        self.standing = False
        self.is_whole = True
        self.is_wiped = False
        self.is_undone = False
        self.before_restore = None
        self.last = None

    def _restore(self, accept, replaces):
        server = self.server
        self.last = (None, accept)
        starts = server.starts
        expected = "nothing" if server.is_running and self.is_whole and not self.is_undone else "refused"
        assert server.run(None, accept) == ("done" if replaces else expected)
        assert (server.starts != starts) == replaces
        if replaces:
            self.before_restore = (self.points, self.is_wiped)
            self.is_wiped = self.is_undone = False
            self.points = set()
            self.standing = self.is_whole = True

    def restore(self):
        self._restore([], replaces=not self.standing)

    def decide(self):
        if self.standing:
            decision = self.server.call("inspected").inspect()["earlier"]["decision"]
            assert not entry_error([decision], None)
            self._restore([decision], replaces=True)

    def undo(self):
        if self.before_restore is not None:
            self.last = ("undo", [])
            assert self.server.run(*self.last) == "done"
            self.points, self.is_wiped = self.before_restore
            self.before_restore = None
            self.is_undone = True
            self.standing = not self.is_wiped

    def repeat(self):
        if not self.last:
            return
        name, accept = self.last
        if name == "undo":
            starts = self.server.starts
            assert (self.server.run(name, accept), self.server.starts) == ("nothing", starts)
        else:
            self._restore(accept, replaces=not self.standing)

    def write(self):
        if self.server.is_running:
            self.points = self.points | {self.server.data.ensure(f"point-{next(self.server.serials)}").basename}

    def restart(self):
        self.server.is_running = True
        self.server.starts += 1
        if not self.server.metadata.exists():
            self.server.create(self.server.metadata)

    def stop(self):
        self.server.is_running = False

    def upgrade(self):
        self.server.version = "2"
        self.restart()

    def wipe(self):
        self.server.data.remove()
        self.restart()
        self.points = set()
        self.is_wiped = True
        self.standing = False

    def lose_shard(self):
        shard = self.server.shard(2)
        if not shard.exists():
            return
        shard.remove()
        if self.server.is_couchdb:  # it creates the file again
            self.server.create(shard)
        self.is_whole = False


@pytest.mark.slow
@pytest.mark.parametrize("product", ["influxdb", "couchdb"])
@settings(max_examples=15, suppress_health_check=list(HealthCheck))
@given(moves=st.lists(st.sampled_from(MOVES), min_size=4, max_size=10))
@example(moves=["write", "restart", "repeat", "upgrade", "repeat", "stop", "repeat", "decide", "write", "repeat"])
@example(moves=["write", "wipe", "repeat", "write", "lose_shard", "repeat", "undo", "write", "restart", "repeat"])
@example(moves=["undo", "write", "restore", "decide", "write", "repeat", "undo", "restore"])
def test_a_repeated_command_loses_no_point(monkeypatch, product, moves):
    monkeypatch.setattr(choice, "FIND_LOSSES", {})
    with tempfile.TemporaryDirectory() as directory:
        history = History(Server(py.path.local(directory), product))
        for move in ["write", "restore", *moves, "repeat"]:
            getattr(history, move)()
            assert history.server.points() == history.points, move


@pytest.mark.parametrize(("duration", "status"), [(0, "done"), (3600 * 10**9, "nothing")], ids=["lost", "expired"])
def test_shards_that_have_expired_are_not_gone(monkeypatch, tmpdir, duration, status):
    parse = meta_file.parse_metastore

    def with_retention(*arguments):
        parsed = parse(*arguments)
        parsed["databases"][0]["retention_policies"][0]["duration_ns"] = duration
        return parsed

    monkeypatch.setattr(choice, "FIND_LOSSES", {})
    monkeypatch.setattr(meta_file, "parse_metastore", with_retention)
    server = Server(tmpdir, "influxdb")
    assert server.run(None, []) == "done"
    server.data.join("db").remove()
    assert server.run(None, []) == status


def test_the_decision_must_name_its_restore():
    assert "restore-repeated:TIME" in entry_error(["restore-repeated@db1"], None)
