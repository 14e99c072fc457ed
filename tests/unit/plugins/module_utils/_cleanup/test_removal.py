# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import fcntl
import json
import os

import pytest

from ansible_collections.dbfleet.upgrade.plugins.module_utils._cleanup import in_use, leftovers, ownership, removal
from ansible_collections.dbfleet.upgrade.plugins.module_utils._cleanup.summary import summarize
from ansible_collections.dbfleet.upgrade.plugins.module_utils._errors import FleetError
from ansible_collections.dbfleet.upgrade.plugins.module_utils._host import run_state
from ansible_collections.dbfleet.upgrade.plugins.module_utils._host.copies import keep, retire_attempt

CHANGE = "influxdb-1.8.10-1.12.4"
BACKUP = "state/backup/" + CHANGE
LEGACY = "state/backup/influxdb_legacy-0.7.3-0.8.3"
SAME = {"level": "points", "before": {"values": 1}, "after": {"values": 1}, "differences": []}
LIVE = "data/db/rp/1/1.tsm"
DISPOSABLE = [
    BACKUP + "~run-1/files/influxdb.conf",
    BACKUP + "/metadata/influxd.bolt",
    BACKUP + "/snapshots/1/meta/meta.db",
    "state/backup/influxdb_enterprise_1_2-1.2.2-1.2.5~run-1/files/x",
    "state/stage/influxdb.deb",
    "state/full-backup/db1/run-1/manifest.json",
    "state/full-backup/db1/run-1/files/data/_dbs.couch",
    "state/full-backup-package/couchdb.deb",
    "state/full-backup-clone/data/_dbs.couch",
    "state/trial/storage/server/DATA/db/rp/1/1.tsm",
    "data.dbfleet-snapshots/x/db/rp/1/1.tsm",
    "data.dbfleet-aside/db/_series-2/00/0000",
    "data.dbfleet-aside/db/rp/1/index/0/L0.tsl",
    "data.dbfleet-aside/db/rp/1/fields.idxl",
]
NEWER = [
    BACKUP + "/swap.1/aside-1/0/meta.db",
    BACKUP + "/metadata/influxd.bolt.newer-1",
    "data.dbfleet-newer-1/db/rp/2/1.tsm",
    "data.dbfleet-aside-1/00001/CURRENT",
    "data.dbfleet-aside/db/rp/9/1.tsm",
    "data.dbfleet-aside/db/rp/9/fields.idx",
    "data.dbfleet-aside/db/rp/10",
    "data.dbfleet-aside/db/_series-3/4/1.tsm",
]
FOREIGN = [
    "state/transfer/finished.json",
    "state/influxdb_to_enterprise.json",
    "state/backup/mine-2024-01/x",
    "data2.dbfleet-newer-1/x",
]


class Node(object):
    """A node after a verified upgrade."""

    def __init__(self, root):
        self.root = root
        self.write(LIVE, "x" * 50000)
        self.write("state/swap.json", {"id": CHANGE, "finished": True, "outcome": "swapped"})
        self.write(BACKUP + "/swap/before.json", {"folders": [{"path": self.path("data"), "below": True}]})
        self.write(BACKUP + "/fingerprint.json")
        self.write(BACKUP + "/proved.json", SAME)

    def path(self, name):
        return str(self.root.join(name))

    def write(self, name, content="x"):
        self.root.join(name).write(json.dumps(content), ensure=True)

    def files(self):
        return {path.relto(self.root) for path in self.root.visit() if path.isfile()}

    def clean(self, check_mode=False, **options):
        usual = {"state_dir": self.path("state"), "data_dirs": [], "remove_newer_data": False, "accept": []}
        return removal.clean(dict(usual, **options), check_mode)


@pytest.fixture
def node(tmpdir):
    return Node(tmpdir)


def test_removes_leftovers_and_newer_data_only_on_request(node):
    for name in DISPOSABLE + NEWER + FOREIGN:
        node.write(name)
    before = node.files()
    listing = node.clean(check_mode=True)
    assert (node.files(), listing["rollback_removed"]) == (before, [CHANGE])
    assert node.clean() == listing
    permanent = set(FOREIGN + [LIVE, "state/swap.json", "state/cleanup.json", "state/change.json"])
    assert node.files() == permanent.union(NEWER, [BACKUP + "/cleaned.json"])
    assert not node.clean()["changed"]
    assert node.clean(remove_newer_data=True)["kept"] == []
    assert node.files() == permanent
    assert sorted(os.listdir(node.path(""))) == ["data", "data2.dbfleet-newer-1", "state"]


def test_the_backup_of_a_migration_that_was_killed_while_staging_is_removed(node):
    """Such a node has no journal yet."""
    node.root.join("state").remove()
    node.write("state/influxdb_to_enterprise.json", {"made": ["db"]})
    node.write("state/stage/restore/run-1/s1.tar.gz")
    assert [item["kind"] for item in node.clean()["removed"]] == ["staged"]


def test_newer_metadata_survives_the_next_attempt(node):
    node.write(NEWER[0])
    node.clean()
    retire_attempt(node.path(BACKUP), "run-2")
    assert NEWER[0].replace(CHANGE, CHANGE + "~run-2") in node.files()


def test_new_backup_in_a_cleaned_directory_offers_a_rollback_again(node):
    node.write(NEWER[0])
    node.clean()
    keep([], node.path(BACKUP + "/files"))
    assert run_state.backups(node.path("state/backup")) == [CHANGE]


def test_space_is_freed_only_with_the_last_hard_link(node):
    for number in "12":
        os.makedirs(node.path(BACKUP + "/snapshots/" + number))
        os.link(node.path(LIVE), node.path(BACKUP + "/snapshots/" + number + "/1.tsm"))
    info = os.stat(node.path(LIVE))
    snapshot = node.clean(check_mode=True)["removed"][1]
    assert (snapshot["bytes"], snapshot["freed_bytes"]) == (2 * info.st_size, 0)
    os.remove(node.path(LIVE))
    assert node.clean()["removed"][1]["freed_bytes"] == info.st_blocks * 512


@pytest.mark.parametrize(
    ("name", "content", "message"),
    [
        ("state/lock", {"run_id": "r1"}, "locked by run r1"),
        ("state/swap.json", {"id": CHANGE, "finished": False}, "is unfinished"),
        ("state/swap.json", {"id": CHANGE, "finished": True, "outcome": "failed"}, "is unfinished"),
        ("state/installer.json", {"id": "c", "steps": {"uninstall": "ended"}}, "is unfinished"),
        ("state/maintenance.json", {}, "unfinished or unverified"),
        ("state/influxdb_legacy.json", {}, "is unfinished"),
        ("state/cloudant_lb_out.json", {}, "out of service"),
        ("state/influxdb_enterprise_out.json", {}, "drained"),
        (BACKUP + "/proved.json", None, "is not verified"),
        (BACKUP + "/proved.json", "damaged", "is not verified"),
        (BACKUP + "/proved.json", dict(SAME, skipped=["shard 7"]), "Not compared: shard 7"),
        (LEGACY + "/swap/before.json", {}, "rollback of influxdb_legacy-0.7.3-0.8.3 is not verified"),
    ],
)
def test_refuses_while_the_backups_are_needed(node, name, content, message):
    node.write(name, content)
    if content is None:
        os.remove(node.path(name))
    before = node.files()
    with pytest.raises(FleetError, match=message):
        node.clean(remove_newer_data=True)
    assert node.files() == before


def test_partial_comparison_can_be_accepted(node):
    node.write(BACKUP + "/proved.json", dict(SAME, skipped=["shard 7"]))
    assert node.clean(accept=["verification-partial"])["changed"]


def test_verified_legacy_rollback_is_removed(node):
    node.write(LEGACY + "/swap/before.json", {})
    node.write(LEGACY + "/fingerprint.json")
    node.write("state/journal.jsonl", {"phase": "rollback", "status": "ok"})
    node.clean()
    assert os.listdir(node.path("state/backup")) == []


def test_legacy_migration_keeps_its_verification_but_offers_no_rollback(node):
    node.write(LEGACY + "/proved.json", SAME)
    node.clean()
    assert LEGACY + "/proved.json" in node.files()
    assert run_state.backups(node.path("state/backup")) == []


def test_original_shards_stay_until_their_conversion_is_verified(node):
    node.write("data.dbfleet-b1/db/rp/1")
    assert node.clean()["kept"][0]["reason"] == "the shard conversion is not verified"
    node.write("data.dbfleet-b1/converted.json", {"shards": {"db/rp/1": []}})
    node.clean()
    assert not os.path.exists(node.path("data.dbfleet-b1"))


def test_snapshot_links_lead_only_to_snapshot_directories(node):
    node.write("other.dbfleet-snapshots/x/1.tsm")
    for number, target in enumerate(["data", "other.dbfleet-snapshots/x"]):
        node.root.ensure_dir(BACKUP, "snapshots", str(number)).join("data").mksymlinkto(node.path(target))
    node.clean()
    assert node.files() == {LIVE, "state/swap.json", "state/cleanup.json", "state/change.json"}


def test_open_files_and_targets_of_live_links_stay(node):
    used = ["state/stage/influxdb.conf", "data.dbfleet-newer-1/db/rp/2/1.tsm"]
    for name in used:
        node.write(name)
    os.symlink(node.path("data.dbfleet-newer-1/db/rp/2"), node.path("data/db/rp/2"))
    with open(node.path(used[0]), "rb"):
        node.clean(remove_newer_data=True)
    assert node.files().issuperset(used)


def test_mount_points_are_in_use(tmpdir):
    tmpdir.ensure("self/mountinfo").write("2 1 8:16 / /state/my\\040backup/data rw - ext4 /dev/sdb rw\n")
    used = in_use.used_paths([], str(tmpdir))
    assert in_use.reason("/state/my backup", used) == "/state/my backup/data is a mount point"
    assert in_use.reason("/state/my", used) == ""


def test_interrupted_cleanup_offers_no_rollback_and_resumes(node, monkeypatch):
    node.write("data.dbfleet-snapshots/x/1.tsm")
    monkeypatch.setattr(removal, "remove_entry", os.unlink)  # fails at the first directory
    with pytest.raises(FleetError, match="Cleanup failed"):
        node.clean()
    assert run_state.backups(node.path("state/backup")) == []
    monkeypatch.undo()
    node.clean()
    assert node.files() == {LIVE, "state/swap.json", "state/cleanup.json", "state/change.json"}


def test_wrong_state_directory_loses_nothing(node):
    node.write("srv/stage/site.html")
    assert not node.clean(state_dir=node.path("srv"))["changed"]
    assert not node.clean(state_dir=node.path("absent"))["changed"]
    with pytest.raises(FleetError, match="absolute path"):
        node.clean(state_dir="state")


def test_the_summary_needs_no_lock_and_counts_shared_blocks_apart(tmpdir):
    node = Node(tmpdir)
    node.write("state/lock", {"run_id": "r", "target": "1.13.0"})
    node.write("state/stage/old.deb")
    node.write("state/stage/old.deb.json", {"name": "influxdb", "version": "1.8.10-1"})
    node.write("state/stage/deleted.deb.json", {"name": "influxdb", "version": "1.3.9-1"})
    os.link(node.path(LIVE), node.path(BACKUP + "/1.tsm"))
    with removal._locked(node.path("state"), fcntl.LOCK_EX):
        found = summarize(node.path("state"), [])
    assert (found["lock_target"], len(found["unfinished"])) == ("1.13.0", 1)
    assert found["staged"] == [{"name": "influxdb", "version": "1.8.10-1"}]
    assert found["space"]["exclusive_bytes"] < 50000 < found["space"]["bytes"]


def test_a_dry_run_blocks_a_cleanup_but_not_another_dry_run(node):
    with removal._locked(node.path("state"), fcntl.LOCK_SH):
        assert node.clean(check_mode=True)["removed"]
        with pytest.raises(FleetError, match="Another run is using"):
            node.clean()


@pytest.mark.parametrize("link", ["full-backup", "full-backup/db1", "full-backup/db1/run-1"])
def test_a_full_backup_behind_a_link_stays(node, link):
    node.write("mount/full-backup/db1/run-1/manifest.json")
    node.root.join("state", link).dirpath().ensure(dir=True)
    node.root.join("state", link).mksymlinkto(node.root.join("mount", link))
    node.clean()
    assert "mount/full-backup/db1/run-1/manifest.json" in node.files()


COUCH_CHANGE = "couchdb-3.3.1-3.5.2"
OF_COUCHDB = [
    "state/backup/" + COUCH_CHANGE + "/files/local.ini",
    "state/stage/my-couch.deb",
    "state/full-backup/db1/run-1/manifest.json",
    "couch.dbfleet-newer-1/shards/x.couch",
]
OF_INFLUXDB = [
    BACKUP + "/files/influxdb.conf",
    "state/stage/influxdb_1.8.10.deb",
    "state/trial/storage/x",
    "data.dbfleet-snapshots/x/1.tsm",
    "data.dbfleet-newer-1/1.tsm",
]


@pytest.fixture
def shared(node):
    """The node after an upgrade of CouchDB too."""
    for name in OF_COUCHDB + OF_INFLUXDB + ["state/stage/unknown"]:
        node.write(name)
    node.write("state/stage/my-couch.deb.json", {"name": "my-couch"})
    before = {"package": {"name": "my-couch"}, "folders": [{"path": node.path("couch")}]}
    node.write("state/backup/" + COUCH_CHANGE + "/swap/before.json", before)
    node.write("state/backup/" + COUCH_CHANGE + "/swap/started", {"started": True})
    return node


@pytest.mark.parametrize(
    ("product", "change", "own", "foreign"),
    [("couchdb", COUCH_CHANGE, OF_COUCHDB, OF_INFLUXDB), ("influxdb", CHANGE, OF_INFLUXDB, OF_COUCHDB)],
)
def test_the_cleanup_of_one_product_leaves_the_other_its_rollback(shared, product, change, own, foreign):
    assert shared.clean(products=[product])["rollback_removed"] == [change]
    shared.clean(products=[product], remove_newer_data=True)
    assert not shared.files().intersection(own)
    assert shared.files().issuperset(foreign + ["state/stage/unknown"])
    assert run_state.backups(shared.path("state/backup")) == list({CHANGE, COUCH_CHANGE} - {change})


def test_the_saved_settings_of_a_container_go_with_its_product(shared):
    selection = {"name": "db", "engine": "docker", "root": "/run/view", "mounts": []}
    shared.write("state/container.json", dict(selection, program="influxd"))
    shared.write("state/container-couchdb.json", dict(selection, program="beam.smp"))
    of_influxdb = ["container.json", "view/etc/a", "variables.json", "edits.json", "1.start"]
    of_couchdb = ["container-couchdb.json", "view-couchdb/etc/a", "edits-couchdb.json", "2.start", "2.start.d/a"]
    for name in of_influxdb + of_couchdb:
        shared.write("state/stage/" + name)
    shared.write("state/stage/influxdb_1.8.10.image", {"id": "sha256:1"})
    shared.write("state/stage/couchdb_3.3.1.image", {"id": "sha256:2"})
    own, _foreign = ownership.split(leftovers.find(shared.path("state"), []), shared.path("state"), ["couchdb"])
    [staged] = [item for item in own if item.kind == leftovers.STAGED]
    names = {os.path.basename(part) for part in staged.parts}
    assert names.issuperset(name.partition("/")[0] for name in of_couchdb)
    assert names.isdisjoint(name.partition("/")[0] for name in of_influxdb)


def test_the_cleanups_of_both_products_leave_nothing_staged(shared):
    shared.clean(products=["couchdb"])
    shared.clean(products=["influxdb"])
    assert os.listdir(shared.path("state/stage")) == []


def test_only_the_selected_product_blocks_a_cleanup(shared):
    shared.write("state/swap.json", {"id": CHANGE, "finished": True, "outcome": "failed"})
    with pytest.raises(FleetError, match="unfinished"):
        shared.clean()
    assert summarize(shared.path("state"), [], "couchdb")["unfinished"] == []
    assert shared.clean(products=["couchdb"])["changed"]


@pytest.mark.parametrize(
    ("name", "content"),
    [
        (BACKUP + "/downgrade.json", {"version": "1.8.10"}),
        ("state/swap.json", {"id": CHANGE, "finished": True, "outcome": "restored"}),
    ],
)
def test_no_rollback_is_lost_after_a_downgrade_or_a_rollback(node, name, content):
    node.write(name, content)
    result = node.clean()
    assert (result["changed"], result["rollback_removed"]) == (True, [])
