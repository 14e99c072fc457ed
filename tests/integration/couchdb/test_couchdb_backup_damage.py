# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""What a full backup says about a CouchDB that has lost files, and about one that has only been used."""

import itertools
import shutil

import pytest

from ansible_collections.dbfleet.upgrade.plugins.module_utils._backup import damage
from ansible_collections.dbfleet.upgrade.plugins.module_utils._backup.meter import Meter
from ansible_collections.dbfleet.upgrade.plugins.module_utils._backup.writing import Backup
from ansible_collections.dbfleet.upgrade.plugins.module_utils._couchdb.backup import header, live_copy, losses
from ansible_collections.dbfleet.upgrade.plugins.module_utils._couchdb.backup.locations import Installation
from dbfleet_lab.couch_binaries import NEW
from dbfleet_lab.shell import wait_until


class Site:
    def __init__(self, server, directory):
        self.server = server
        self.directory = directory
        self.data = server.directory / "data"
        self.names = itertools.count()
        for name in ("backups", "state"):
            (directory / name).mkdir()
        server.put("/shop?q=1")
        server.post("/shop/_bulk_docs", {"docs": [{"_id": str(number)} for number in range(300)]})

    def losses(self, members="a"):
        """Finish a backup, and return its findings' messages as one text."""
        locations = Installation(str(self.server.directory), NEW).locations()
        options = {**locations, "package": [], "configuration": [], "server": {"members": list(members)}}
        options |= {"directory": str(self.directory / "backups"), "state_dir": str(self.directory / "state")}
        options |= {"host": "a", "name": f"run{next(self.names)}", "product": "couchdb", "version": NEW}
        copied = Backup(options).copy(live_copy.copy_data, Meter(), find_losses=losses.find)
        findings = [{**found, "accepted": False} for found in copied["proof"].get("damage", ())]
        Backup({**options, "proof": {"damage": findings}}).finish(check_mode=False)
        return " ".join(found["message"] for found in findings)

    def shard(self):
        return next(self.data.glob("shards/*/shop.*.couch"))


@pytest.fixture
def site(start_couchdb, tmp_path, monkeypatch):
    monkeypatch.setattr(live_copy, "COMMIT_SECONDS", 0)
    return Site(start_couchdb(NEW), tmp_path)


def test_a_lost_shard_map_is_seen_without_an_earlier_backup(site):
    site.server.stop()
    (site.data / "_dbs.couch").unlink()
    site.server.start()
    assert "_dbs.couch was lost or replaced" in site.losses()
    (stored,) = damage.finished(str(site.directory / "backups"), "a")
    del stored.manifest["proof"]["damage"]  # as 0.6.0 wrote it
    assert "_dbs.couch was lost or replaced" in damage.causes(stored, losses.find)[0]


def test_files_that_are_lost_under_the_server(site):
    site.shard().write_bytes(b"")
    assert "empty or have no header: shards/00000000-ffffffff/shop." in site.losses()
    (site.data / "_dbs.couch").rename(site.data / "moved")
    assert "_dbs.couch does not exist" in site.losses()


def test_a_disk_that_is_not_mounted(site):
    assert site.losses() == ""
    site.server.stop()
    shutil.rmtree(site.data)
    site.server.start()
    assert "without their documents: _dbs.couch" in site.losses()


def test_a_shard_that_was_created_again_is_whole_only_after_its_peers_have_filled_it(site):
    assert site.losses() == ""
    site.server.stop()
    site.shard().write_bytes(b"")
    site.server.start()
    assert site.server.get("/shop")["doc_count"] == 0
    assert "without their documents: shards/00000000-ffffffff/shop." in site.losses(members="ab")
    site.server.post("/shop/_bulk_docs", {"docs": [{"_id": str(number)} for number in range(300)]})
    assert "without their documents" in site.losses()
    assert site.losses(members="ab") == ""


def test_compactions_and_deleted_databases_are_no_damage(site):
    assert site.losses() == ""
    site.server.delete("/shop/0?rev=" + site.server.get("/shop/0")["_rev"])
    inode = site.shard().stat().st_ino
    site.server.post("/shop/_compact", {})
    wait_until("it is compacted", lambda: not site.server.get("/shop")["compact_running"])
    wait_until("the file is replaced", lambda: site.shard().stat().st_ino != inode)
    assert header.read(str(site.shard()))[1:] == (301, 300)
    assert site.losses() == ""

    leftover = site.shard()
    content = leftover.read_bytes()
    site.server.delete("/shop")
    wait_until("the shard is deleted", lambda: not leftover.exists())
    leftover.write_bytes(content)  # as on a member that was down
    assert site.losses() == ""
