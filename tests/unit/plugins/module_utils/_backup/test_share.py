# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""A share for the backups that is not mounted, or that vanishes."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import pytest

from ansible_collections.dbfleet.upgrade.plugins.module_utils._backup import (
    extract,
    location,
    manifest,
    verify,
    writing,
)
from ansible_collections.dbfleet.upgrade.plugins.module_utils._backup.meter import Meter
from ansible_collections.dbfleet.upgrade.plugins.module_utils._errors import FleetError
from ansible_collections.dbfleet.upgrade.plugins.module_utils._host import declared_mounts, procfs
from ansible_collections.dbfleet.upgrade.tests.unit.plugins.module_utils._backup.test_full_backup import (
    Site,
    copy_trees,
)

POINT = "/dbfleet-test/db-backups"
UNIT = "dbfleet\\x2dtest-db\\x2dbackups"
ROOT_MOUNT = "1 0 8:1 / / rw - ext4 /dev/sda1 rw\n"


@pytest.fixture
def host(tmpdir, monkeypatch):
    root = tmpdir.mkdir("host")
    root.join("mountinfo").write(ROOT_MOUNT)
    monkeypatch.setattr(declared_mounts, "ROOT", str(root))
    monkeypatch.setattr(procfs, "MOUNT_TABLE", str(root / "mountinfo"))
    return root


def mount(host, point):
    host.join("mountinfo").write("{0}2 1 0:50 / {1} rw shared:1 - nfs4 nas:/b rw\n".format(ROOT_MOUNT, point))


def test_the_mount_table_has_escapes_and_empty_fields(host):
    line = b"2 1 0:50 / /a\\040b\\011c\\134040\xc2\xa0d ro shared:1 master:2 - overlay  upperdir=/x\\054y\n"
    host.join("mountinfo").write_binary(line)
    [entry] = procfs.mount_entries()
    assert entry.point.startswith("/a b\tc\\040")
    assert entry[1:] == ("0:50", "overlay", "", ["ro", "upperdir=/x,y"])


@pytest.mark.parametrize(
    "declaration",
    [
        {"etc/fstab": "/swap none swap\r\n nas:/b\t/dbfleet-test/db\\055backups/ nfs\r\n"},
        {"etc/systemd/system/" + UNIT + ".mount": ""},
        {"etc/systemd/system/" + UNIT + ".automount": ""},
        {"etc/systemd/system/remote-fs.target.wants/" + UNIT + ".mount": ""},
        {"etc/auto.master": "+auto.master\n" + POINT + " /etc/auto.backups --timeout 60\n"},
        {"etc/auto.master.d/b.autofs": "/- file:auto.direct\n", "etc/auto.direct": POINT + " -rw nas:/b\n"},
    ],
)
def test_a_declared_share_must_be_mounted(host, declaration):
    for path, content in declaration.items():
        host.ensure(path).write(content)
    with pytest.raises(FleetError, match=POINT + " is in .*, but is not mounted"):
        location.require_mounted(POINT + "/daily")
    location.require_mounted(POINT + "-local")
    mount(host, POINT)
    location.require_mounted(POINT + "/daily")


def test_a_mount_point_may_be_declared_through_a_link(host):
    host.join("link").mksymlinkto(host.mkdir("share"))
    host.ensure("etc/fstab").write("nas:/b {0} nfs\n".format(host / "link"))
    with pytest.raises(FleetError, match="not mounted"):
        location.require_mounted(str(host / "link"))
    mount(host, host / "share")
    location.require_mounted(str(host / "link"))


def test_unused_masked_and_commented_declarations_do_not_count(host):
    host.ensure("usr/lib/systemd/system", UNIT + ".automount")
    host.ensure("etc/systemd/system/remote-fs.target.wants", UNIT + ".mount")
    host.join("etc/systemd/system", UNIT + ".mount").mksymlinkto("/dev/null")
    host.ensure("etc/fstab").write("  #nas:/b {0} nfs\n/dev/sda1 / ext4\n".format(POINT))
    location.require_mounted(POINT)


class Share(object):
    """The site's backup directory, as a mount that no file declares."""

    def __init__(self, host, site):
        self._host = host
        self._point = site.top / "backups"
        self._away = site.top / "away"
        mount(host, self._point)

    def vanish(self):
        self._point.move(self._away)
        self._point.mkdir()
        self._host.join("mountinfo").write(ROOT_MOUNT)

    def come_back(self):
        self._point.remove()
        self._away.move(self._point)
        mount(self._host, self._point)


class VanishingMeter(Meter):
    def __init__(self, share, steps):
        Meter.__init__(self)
        self._share = share
        self._steps_left = steps

    def add(self, *arguments):
        self._steps_left -= 1
        if self._steps_left == 0:
            self._share.vanish()


@pytest.fixture
def site(tmpdir):
    return Site(tmpdir)


@pytest.fixture
def share(host, site):
    return Share(host, site)


def interrupt(site, share):
    def vanish_and_copy(*arguments):
        share.vanish()
        copy_trees(*arguments)

    with pytest.raises(FleetError, match="check the mount"):
        site.write(vanish_and_copy)


def test_the_partial_backup_is_removed_once_the_share_is_back(site, share):
    interrupt(site, share)
    writing.discard(site.options["state_dir"], Meter())
    with pytest.raises(FleetError, match="was mounted when the last backup began"):
        site.write(name="on-the-local-disk")
    share.come_back()
    assert site.names() == ["first"]
    site.write(name="second")
    assert site.names() == ["second"]


def test_a_share_that_is_gone_for_good_can_be_given_up(site, share):
    interrupt(site, share)
    site.top.mkdir("backups", "db1").chmod(0o700)
    assert site.write(name="second")["changed"]


def test_a_share_that_vanishes_before_the_manifest(site, share):
    backup = writing.Backup(site.options)
    backup.copy(copy_trees, Meter())
    share.vanish()
    with pytest.raises(FleetError, match="check the mount"):
        backup.finish(check_mode=False)


@pytest.mark.parametrize("reader", ["extract", "list", "entries"])
def test_an_intact_backup_is_not_called_damaged(site, share, reader):
    site.write()
    written = manifest.read(site.path)
    meter = VanishingMeter(share, steps=1)
    with pytest.raises(FleetError, match="check the mount") as caught:
        if reader == "extract":
            extract.extract(site.path, str(site.top / "data"), str(site.top / "copy"), meter)
        elif reader == "list":
            verify.verify_listing(site.path, written, meter)
        else:
            share.vanish()
            manifest.require_entries(site.path, written)
    assert caught.value.facts["reason"] == location.VANISHED
