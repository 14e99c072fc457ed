# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""A backup is written, killed, altered and extracted."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import errno
import itertools
import json
import os
import socket
import subprocess

import pytest

from ansible_collections.dbfleet.upgrade.plugins.module_utils._backup import (
    extract,
    listing,
    location,
    manifest,
    streams,
    verify,
    writing,
)
from ansible_collections.dbfleet.upgrade.plugins.module_utils._backup.contents import Contents, Size, measure
from ansible_collections.dbfleet.upgrade.plugins.module_utils._backup.meter import Meter
from ansible_collections.dbfleet.upgrade.plugins.module_utils._errors import FleetError
from ansible_collections.dbfleet.upgrade.plugins.module_utils._host import declared_mounts, files, procfs, workers

SHARD = "data/db/1/000001.tsm"
SPARSE_BYTES = 4 << 20


class Site(object):
    def __init__(self, top):
        self.top = top
        top.ensure(SHARD).write("points")
        top.join(SHARD).chmod(0o640)
        top.ensure("data/empty", dir=True).chmod(0o750)
        top.ensure("data/a\\b\nc").write("an odd name")
        with open(str(top / "data/series"), "wb") as sparse:
            sparse.truncate(SPARSE_BYTES)
        top.join("linked").mksymlinkto("data")
        top.ensure("etc/server.conf").write("settings")
        top.ensure("tls/key").write("key")
        top.join("etc/key").mksymlinkto("../tls/key")
        top.ensure("state/server.deb").write("package")
        self.options = {
            "directory": str(top.mkdir("backups")),
            "state_dir": str(top / "state"),
            "host": "db1",
            "name": "first",
            "product": "influxdb",
            "version": "1.8.10",
            "data": {"data": str(top / "linked")},
            "configuration": [str(top / "etc"), str(top / "missing")],
            "supporting": [],
            "package": [str(top / "state/server.deb")],
            "server": {"service": "influxdb"},
            "proof": {"method": "read"},
        }
        self.backup = top / "backups/db1/first"
        self.path = str(self.backup)

    def write(self, copy_data=None, meter=None, **options):
        backup = writing.Backup(dict(self.options, **options))
        backup.copy(copy_data or copy_trees, meter or Meter())
        return backup.finish(check_mode=False)

    def stored(self, name):
        return self.backup.join("files", str(self.top / name))

    def verify(self):
        written = manifest.read(self.path)
        verify.verify_listing(self.path, written, Meter())
        verify.read_back(self.path, written, Meter())

    def names(self):
        return location.backups(self.options["directory"], "db1")


def copy_trees(data, writer, _state_dir):
    for path in data.values():
        writer.add_configuration(path, omit=())


def reason_of(function, *arguments, **options):
    with pytest.raises(FleetError) as caught:
        function(*arguments, **options)
    return caught.value.facts["reason"]


@pytest.fixture
def site(tmpdir):
    return Site(tmpdir)


def test_a_backup_stands_alone(site):
    site.write()
    assert site.backup.stat().mode & 0o777 == 0o700
    assert site.stored(SHARD).stat().nlink == 1
    assert site.stored("data/series").stat().blocks * 512 < SPARSE_BYTES / 2
    assert site.stored("tls/key").read() == "key"
    checked = subprocess.check_output(["sha256sum", "--strict", "-c", "SHA256SUMS"], cwd=site.path)
    assert checked.count(b": OK") == 6
    written = manifest.read(site.path)
    assert written["data"] == {"data": str(site.top / "data")}
    assert written["links"][str(site.top / "linked")] == "data"
    assert written["supporting"] == [str(site.top / "tls/key")]
    assert written["absent"] == [str(site.top / "missing")]


@pytest.mark.parametrize("name", ["data", "etc"])
def test_extraction_needs_no_owners_modes_or_links_from_the_storage(site, monkeypatch, name):
    def refuse(*_arguments):
        raise OSError(errno.EPERM, "Operation not permitted")

    if os.geteuid() == 0:
        site.top.join(SHARD).chown(123, 456)
    with monkeypatch.context() as storage:
        for function in ("chown", "chmod", "symlink"):
            storage.setattr(os, function, refuse)
        site.write()
    site.verify()
    extract.extract(site.path, str(site.top / name), str(site.top / "copy"), Meter())
    assert files.tree_listing(str(site.top / "copy")) == files.tree_listing(str(site.top / name))


def test_a_finished_backup_is_not_written_again(site):
    assert site.write()["changed"]
    site.top.join(SHARD).write("later")
    assert not site.write()["changed"]
    assert site.stored(SHARD).read() == "points"


def test_a_backup_counts_only_once_it_is_proved(site):
    writing.Backup(site.options).copy(copy_trees, Meter())
    assert reason_of(site.verify) == "unfinished"


def edit_manifest(site, **fields):
    path = site.backup / manifest.FINISHED
    path.write(json.dumps(dict(json.loads(path.read()), **fields)))


CHANGES = {
    "flipped": (lambda site: site.stored(SHARD).write("Points"), "altered"),
    "truncated": (lambda site: site.stored(SHARD).write("poi"), "altered"),
    "removed": (lambda site: site.stored(SHARD).remove(), "altered"),
    "package": (lambda site: site.backup.join("package/server.deb").write("Package"), "altered"),
    "entries": (lambda site: site.backup.join(manifest.ENTRIES).write(""), "altered"),
    "manifest": (lambda site: edit_manifest(site, version="1.8.9"), "altered"),
    "cut manifest": (lambda site: site.backup.join(manifest.FINISHED).write("{"), "altered"),
    "later format": (lambda site: edit_manifest(site, format=2), "format"),
    "open to others": (lambda site: site.backup.chmod(0o777), "directory"),
}


@pytest.mark.parametrize("name", sorted(CHANGES))
def test_a_changed_backup_is_refused(site, name):
    change, reason = CHANGES[name]
    site.write()
    site.verify()
    change(site)
    assert reason_of(site.verify) == reason


def test_what_a_file_server_adds_is_named_and_not_extracted(site):
    site.write()
    assert verify.verify_listing(site.path, manifest.read(site.path), Meter()) == []
    site.stored("data/@eaDir/db@SynoEAStream").ensure()
    site.stored("data/db/unknown").ensure()
    for name in (".DS_Store", "package/._server.deb", "../Thumbs.db", "../notes.txt"):
        site.backup.join(name).ensure()
    data = "files" + str(site.top / "data")
    strays = verify.verify_listing(site.path, manifest.read(site.path), Meter())
    assert strays == ["../Thumbs.db", ".DS_Store", data + "/@eaDir", data + "/db/unknown", "package/._server.deb"]
    extract.extract(site.path, str(site.top / "data"), str(site.top / "copy"), Meter())
    assert files.tree_listing(str(site.top / "copy")) == files.tree_listing(str(site.top / "data"))


def test_extraction_checks_each_file(site):
    site.write()
    site.stored(SHARD).write("Points")
    assert reason_of(extract.extract, site.path, str(site.top / "data"), str(site.top / "copy"), Meter()) == "altered"


def test_a_backup_belongs_to_its_inventory_name_and_host_name(site, monkeypatch):
    monkeypatch.setattr(socket, "gethostname", lambda: "db1.production.example")
    site.write()
    written = manifest.read(site.path)
    assert reason_of(manifest.require_own, site.path, written, "db2") == "foreign"
    monkeypatch.setattr(socket, "gethostname", lambda: "db1.staging.example")
    assert reason_of(manifest.require_own, site.path, written, "db1") == "foreign"
    monkeypatch.setattr(socket, "gethostname", lambda: "db1")
    manifest.require_own(site.path, written, "db1")


def test_names_stay_within_the_directory():
    assert location.host_directory("/backups", "../a b") == "/backups/%2E.%2Fa%20b"
    assert reason_of(location.path_of, "/backups", "db1", "../db2/first") == "directory"


@pytest.mark.parametrize("name", ["nowhere", "linked/db", "etc", "backups"])
def test_a_wrong_directory_changes_nothing(site, monkeypatch, name):
    fstab = "# a comment\nfiles:/export {0}/ nfs defaults 0 0\n".format(site.top / "backups")
    site.top.ensure("host/etc/fstab").write(fstab)
    monkeypatch.setattr(declared_mounts, "ROOT", str(site.top / "host"))
    before = files.tree_listing(str(site.top))
    assert reason_of(site.write, directory=str(site.top / name)) == "directory"
    assert files.tree_listing(str(site.top)) == before


def test_a_backup_that_would_not_fit_is_refused(site):
    assert reason_of(writing.Backup(site.options).check, Contents(site.options), Size(1 << 60, 1 << 60, 0)) == "space"


def test_a_disk_that_fills_meanwhile_gets_its_space_back(site, monkeypatch):
    def fill_disk(*arguments):
        copy_trees(*arguments)
        monkeypatch.setattr(streams, "RESERVE", 1 << 60)

    site.write()
    assert reason_of(site.write, fill_disk, name="second") == "space"
    assert site.names() == ["first"]


def test_what_the_storage_garbles_is_found_by_reading_back(site):
    def garble(*arguments):
        copy_trees(*arguments)
        site.stored(SHARD).write("Points")

    assert reason_of(site.write, garble) == "altered"
    assert site.names() == []


def test_missing_data_is_no_backup(site):
    site.top.join("data").remove()
    site.top.mkdir("data")
    assert reason_of(site.write) == "source"


def test_the_bandwidth_covers_copying_and_reading_back(site, monkeypatch):
    counted = []
    monkeypatch.setattr(workers.Throttle, "add", lambda _self, size: counted.append(size))
    site.write()
    assert sum(counted) == 2 * manifest.read(site.path)["bytes"]


def is_killed_at(step, action):
    """Run action in a process that dies before its so-manyth change of the disk."""
    child = os.fork()
    if child:
        code = os.WEXITSTATUS(os.waitpid(child, 0)[1])
        assert code in (0, 9)
        return code == 9
    steps = itertools.count()

    def mortal(function):
        return lambda *arguments: os._exit(9) if next(steps) == step else function(*arguments)

    for name in ("mkdir", "rename", "unlink", "chown", "fsync"):
        setattr(os, name, mortal(getattr(os, name)))
    try:
        action()
        os._exit(0)
    finally:
        os._exit(1)


@pytest.mark.slow
def test_a_killed_backup_is_whole_or_does_not_count_and_is_removed_by_the_next(site):
    site.top.join("data/series").remove()
    for step in itertools.count():
        if not is_killed_at(step, site.write):
            break
        was_finished = manifest.is_finished(site.path)
        site.write(name="second")
        assert site.names() == (["first", "second"] if was_finished else ["second"])
        if was_finished:
            site.verify()
            assert manifest.read(site.path)["files"] == 5
        site.backup.dirpath().remove()
    assert step > 30


@pytest.mark.parametrize("name", ["state/stage", "data.dbfleet-snapshots/mine", "etc/backups"])
def test_a_directory_that_a_cleanup_or_a_restore_would_touch_is_refused(site, name):
    site.top.join("link").mksymlinkto(site.top.ensure(name, dir=True))
    assert reason_of(site.write, directory=str(site.top / "link")) == "directory"


def test_the_directory_of_a_host_must_not_be_its_data(site):
    assert reason_of(site.write, directory=str(site.top), host="data") == "directory"


def test_only_finished_backups_are_listed(site):
    site.write()
    site.write(name="a-later-one")
    site.top.ensure("backups/db1/unfinished", dir=True)
    found = listing.inspect(site.options["directory"], "db1", site.options["state_dir"], {})
    assert [backup["name"] for backup in found["backups"]] == ["first", "a-later-one"]


@pytest.mark.parametrize(
    ("mount", "name"), [("nfs4 nas:/b", "nas:/b"), ("nfs4 127.0.0.1:/", "boot 0:50"), ("ext4 /dev/sdb", "boot 0:50")]
)
def test_only_a_remote_file_system_has_the_same_name_on_other_machines(tmpdir, mount, name):
    tmpdir.ensure("self/mountinfo").write("36 35 0:50 / /mnt rw shared:1 - " + mount + " rw\n")
    tmpdir.ensure("sys/kernel/random/boot_id").write("boot\n")
    assert listing.file_system(os.makedev(0, 50), str(tmpdir)) == name


def test_a_default_backup_leaves_room_to_compact_the_largest_file(site):
    size = measure([str(site.top / "data")], Meter())
    assert size.largest_file == len("an odd name")
    default = writing.Backup(dict(site.options, directory=str(site.top / "state/full-backup")))
    assert reason_of(default.check, Contents(site.options), size._replace(largest_file=1 << 60)) == "space"


def test_a_compressed_file_counts_in_full_but_its_holes_do_not(site, monkeypatch):
    with open(str(site.top / "data/series"), "r+b") as sparse:
        sparse.seek(1 << 20)
        sparse.write(b"x" * (1 << 20))
    monkeypatch.setattr(writing.Writer.__module__ + ".STAT_BLOCK_BYTES", 1)
    assert measure([str(site.top / "data")], Meter()).on_disk >> 20 == 1
    assert site.write()["bytes"] >> 20 == 1


def mount(site, monkeypatch, description):
    kind, options = description.split()
    table = "1 0 0:1 / {0} rw - autofs auto rw\n2 1 0:2 / {0} rw - {1} nas {2}\n"
    site.top.join("mounts").write(table.format(site.top / "backups", kind, options))
    monkeypatch.setattr(procfs, "MOUNT_TABLE", str(site.top / "mounts"))


@pytest.mark.parametrize("options", ["uid=0,dir_mode=0755", "uid=4321,dir_mode=0700"])
def test_an_open_smb_mount_is_refused_by_the_dry_run(site, monkeypatch, options):
    mount(site, monkeypatch, "cifs rw," + options)
    with pytest.raises(FleetError, match="uid=0,dir_mode=0700"):
        writing.Backup(site.options).check(Contents(site.options), Size(0, 0, 0))


@pytest.mark.parametrize("options", ["uid=0,dir_mode=0700", "dir_mode=0755,modefromsid"])
def test_a_private_smb_mount_is_accepted(site, monkeypatch, options):
    mount(site, monkeypatch, "cifs rw," + options)
    assert site.write()["changed"]


def test_another_owner_on_nfs_is_corrected_on_the_server(site, monkeypatch):
    mount(site, monkeypatch, "nfs4 rw")
    with pytest.raises(FleetError, match="anonuid=65534"):
        location._require_private(site.path, uid=4321, mode=0o700, forbidden=0o077)


def test_only_the_package_of_a_killed_run_is_removed_from_beside_the_backups(site):
    staged = site.top.ensure("backups", "db1", location.PACKAGE_BESIDE_BACKUPS, "server.deb")
    site.write(package=[str(staged)])
    assert staged.exists()
    site.write(name="second")
    assert not staged.dirpath().exists()
