# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The listing for the status shows every backup with its state, and never calls a doubtful one whole."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import socket
import time

import pytest

from ansible_collections.dbfleet.upgrade.plugins.module_utils._backup import damage, location, manifest, overview
from ansible_collections.dbfleet.upgrade.plugins.module_utils._errors import FleetError
from ansible_collections.dbfleet.upgrade.plugins.module_utils._host import declared_mounts
from ansible_collections.dbfleet.upgrade.plugins.module_utils._operations import node_backup
from ansible_collections.dbfleet.upgrade.tests.unit.plugins.module_utils._backup.test_full_backup import Site

WHOLE = {"method": "started", "damage": []}
DAMAGED = {"method": "read", "damage": [{"id": "data-damaged", "message": "A shard is gone", "accepted": True}]}


@pytest.fixture
def site(tmpdir):
    found = Site(tmpdir)
    found.options["proof"] = WHOLE
    return found


def listing(site, host="db1", source=None):
    options = {"state": "listed", "directory": site.options["directory"], "host": host, "source": source}
    return node_backup.execute(options, True)


def states(site):
    return [(backup["name"], backup["state"]) for backup in listing(site)["listed"]]


def test_every_backup_is_listed_newest_first(site):
    site.write(name="whole")
    site.write(name="damaged", proof=DAMAGED)
    site.top.ensure("backups/db1/20990101T000000Z-1-couchdb/files", dir=True)
    site.top.ensure("backups/db1/20010101T000000Z-1/files", dir=True)
    newest, damaged, whole, oldest = listing(site)["listed"]
    assert (newest["state"], newest["product"], newest["is_own"]) == ("unfinished", "couchdb", None)
    assert (damaged["state"], damaged["causes"]) == ("damaged", ["A shard is gone"])
    assert (whole["state"], whole["product"], whole["is_own"]) == ("whole", "influxdb", True)
    assert (oldest["state"], oldest["product"], oldest["began"]) == ("unfinished", "", 978307200)


@pytest.mark.parametrize("offsets", [(0, -3600, -7200), (3600, 0, 0)], ids=["behind", "was ahead"])
def test_the_order_does_not_depend_on_the_clock(site, monkeypatch, offsets):
    now = time.time()
    for name, offset in zip(("c", "b", "a"), offsets):
        monkeypatch.setattr(time, "time", lambda offset=offset: now + offset)
        site.write(name=name)
    assert [name for name, _state in states(site)] == ["a", "b", "c"]
    assert [one.manifest["name"] for one in damage.finished(site.options["directory"], "db1")] == ["c", "b", "a"]


def test_the_name_places_a_backup_of_an_earlier_release_whose_clock_was_behind(site):
    names = ["20200101T120000Z-1", "20200101T121000Z-1"]
    noon = 1577880000
    for name, began in zip(names, (noon + 5, noon - 3000)):
        path = site.write(name=name)["path"]
        written = dict(manifest.read(path), began=began)
        del written["rank"]
        manifest.write(path, written, manifest.FINISHED)
    assert [name for name, _state in states(site)] == names[::-1]


@pytest.mark.parametrize("name", ["manifest.json", "entries.jsonl"])
def test_an_altered_backup_is_damaged(site, name):
    site.write()
    site.backup.join(name).write("{}")
    [backup] = listing(site)["listed"]
    assert backup["state"] == "damaged"
    assert name in backup["causes"][0]


@pytest.mark.parametrize("name", ["files", "package"])
def test_a_half_removed_backup_is_damaged(site, name):
    site.write()
    site.backup.join(name).remove()
    assert states(site) == [("first", "damaged")]


def test_a_backup_that_was_moved_to_another_host_does_not_count(site):
    site.write(host="db2")
    site.top.join("backups/db2").move(site.top / "backups/db1")
    assert states(site) == [("first", "damaged")]


def test_a_part_that_the_server_never_had_is_no_damage(site):
    def copy_existing(data, writer, _state_dir):
        writer.add_configuration(data["data"], omit=())

    site.write(copy_existing, data={"data": str(site.top / "data"), "wal": str(site.top / "no-wal")})
    assert states(site) == [("first", "whole")]


def test_only_backups_behind_a_whole_one_are_left_unchecked(site, monkeypatch):
    site.write(name="a")
    site.write(name="b", product="couchdb")
    site.write(name="c")
    site.write(name="d", proof=DAMAGED)
    monkeypatch.setattr(overview, "EXAMINE_SECONDS", -1)
    assert states(site) == [("d", "damaged"), ("c", "whole"), ("b", "whole"), ("a", "unchecked")]


def test_another_machine_lists_the_backups_as_not_its_own(site, monkeypatch):
    site.write()
    original = socket.gethostname()
    monkeypatch.setattr(socket, "gethostname", lambda: "replacement")
    for found in (listing(site), listing(site, "new", source="db1")):
        [backup] = found["listed"]
        assert (backup["state"], backup["is_own"], backup["hostname"]) == ("whole", False, original)


def test_a_host_without_backups_learns_who_has_some(site):
    site.write()
    site.top.ensure("backups/lost+found", dir=True)
    site.top.ensure("backups/.DS_Store")
    found = listing(site, "new")
    assert (found["listed"], found["hosts"]) == ([], ["db1"])


def test_the_other_members_are_seen_in_a_shared_directory(site):
    server = {"members": ["db1", "db2", "db3", "db4"]}
    site.write(server=server)
    site.write(server=server, host="db2")
    site.write(server=server, host="db3", proof=DAMAGED)
    assert listing(site)["listed"][0]["state_of_members"] == {"db2": "whole", "db3": "damaged"}


def test_a_missing_directory_is_an_error(site):
    site.top.join("backups").remove()
    with pytest.raises(FleetError, match="There is no directory"):
        listing(site)


def test_backups_below_a_bare_mount_point_do_not_count(site, monkeypatch):
    site.write()
    site.top.ensure("host/etc/fstab").write("nas:/backups {0} nfs defaults\n".format(site.options["directory"]))
    monkeypatch.setattr(declared_mounts, "ROOT", str(site.top / "host"))
    with pytest.raises(FleetError, match="is not mounted"):
        listing(site)


def test_a_directory_that_hangs_is_given_up(site, monkeypatch):
    monkeypatch.setattr(location, "require_mounted", lambda directory: time.sleep(60))
    monkeypatch.setattr(overview, "RESPONSE_SECONDS", 0.1)
    with pytest.raises(FleetError, match=r"did not respond within 0\.1 seconds"):
        listing(site)
