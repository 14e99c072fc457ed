# -*- coding: utf-8 -*-
# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The directories of a server of 1.x that is converted. The files are not valid, because a conversion does not parse them."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import os

from ansible.module_utils.common.text.converters import to_bytes

from ansible_collections.dbfleet.upgrade.plugins.module_utils._host.store import write_json
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.conversion import conversion, upgrade_command
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.v2 import metastore, store
from ansible_collections.dbfleet.upgrade.tests.unit.plugins.module_utils._influxdb.v2 import stores
from ansible_collections.dbfleet.upgrade.tests.unit.plugins.module_utils.interruption import contents

TSM, LATER_TSM, WAL = "000000001-000000001.tsm", "000000002-000000001.tsm", "_00001.wal"
STORED = ("data/süd/autogen/1/" + TSM, 'data/_own/a"b/5/' + TSM, "wal/süd/autogen/1/" + WAL)
LEFT_BEHIND = (
    "data/süd/autogen/1/fields.idx",
    "data/süd/_series/00/0000",
    "data/_internal/monitor/6/" + TSM,
    "data/süd/autogen/4/" + TSM,
)


def simulate(monkeypatch, tmpdir):
    """Replace influxd upgrade and the syncs. Return the list of the skeletons that the command gets."""
    skeletons, results = [], {}

    def run_upgrade(_program, skeleton, _params):
        skeletons.append(skeleton)
        return store.Store(results[skeleton], whole=True) if skeleton in results else first(skeleton)

    def first(skeleton):
        found = stores.upgraded(skeleton, tmpdir / "upgraded-{0}".format(len(results)))
        found.root = type(found.root)(
            (name, bucket) for name, bucket in found.root.items() if bucket and name != store.MIGRATIONS
        )
        with open(found.path, "wb") as target:
            target.write(store.bolt.encode(found.root, 1))
        results[skeleton] = found.path
        return found

    monkeypatch.setattr(upgrade_command, "run_upgrade", run_upgrade)
    monkeypatch.setattr(os, "fsync", lambda descriptor: None)
    monkeypatch.setattr(conversion.files, "sync_tree", lambda path: None)
    return skeletons


class Server(object):
    def __init__(self, root):
        self.root, self.notes = root, []
        self.v1, self.v2, self.backup = root / "v1", root / "v2-ü", root.mkdir("backup")
        self.v1.join("meta/meta.db").write_binary(stores.awkward(), ensure=True)
        for name in STORED + LEFT_BEHIND:
            self.v1.join(name).write_binary(to_bytes(name), ensure=True)
            self.v1.join(name).setmtime(1000)
        self.original = contents(self.v1)
        parts = {"bolt": "influxd.bolt", "sqlite": "influxd.sqlite", "data": "engine/data", "wal": "engine/wal"}
        self.new = {part: str(self.v2 / name) for part, name in parts.items()}

    def conversion(self, discards=False):
        """Each is that of a new process."""
        params = {part + "_dir": str(self.v1 / part) for part in ("meta", "data", "wal")}
        return conversion.Conversion(
            self.new, dict(params, program="influxd", index_version="inmem"), str(self.backup), discards
        )

    def convert(self):
        change = self.conversion()
        change.refuse()
        change.before_stop()
        change.perform(self.notes.append)
        return self

    def take_snapshot(self):
        self.backup.ensure_dir("snapshots", "1")
        write_json(conversion.snapshot.Snapshot(str(self.backup), 1).manifest_path, {"format": 1, "dirs": self.new})

    def undo(self, discards=False):
        change = self.conversion(discards)
        change.refuse_undo()
        return change.undo(self.notes.append)

    def path_in_v2(self, name):
        part, database, policy, rest = name.split("/", 3)
        return "/".join([part, self.conversion().names()[database + "/" + policy], rest])

    def write_under_v2(self):
        """Add a file to shard 1, and the new shard 10."""
        for shard in ("1", "10"):
            self.v2.join("engine", self.path_in_v2("data/süd/autogen/" + shard), LATER_TSM).write("later", ensure=True)
        found, bucket = (
            store.Store(self.new["bolt"], whole=True),
            self.conversion().names()["süd/autogen"].split("/")[0],
        )
        groups = stores.policy("autogen", stores.group(1, 10, 1), stores.group(2, 11, 1), stores.group(10, 14, 7))
        found.root[store.METASTORE][store.META_DB] = stores.meta_db(
            stores.database(bucket, "autogen", groups), highest=10
        )
        found.write(found.path, stores.OWNER)
        return self

    def assert_converted(self):
        assert contents(self.v2 / "engine") == {self.path_in_v2(name): self.original[name] for name in STORED}
        assert set(dict(metastore.portable_v1(stores.awkward()))) <= set(
            dict(metastore.portable_v2(store.Store(self.new["bolt"])))
        )
        guarded = contents(self.v1)
        assert guarded.pop("meta/node.json/README") and guarded == self.original and self.conversion().has_data()

    def assert_returned(self):
        assert not any(map(os.path.exists, self.new.values())) and not self.conversion().needs_undo()
        assert not self.v1.join("meta", "node.json").isdir()
