# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""A share for the backups that is not mounted, or that vanishes."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import pytest

from ansible_collections.dbfleet.upgrade.plugins.module_utils._backup import location
from ansible_collections.dbfleet.upgrade.plugins.module_utils._errors import FleetError
from ansible_collections.dbfleet.upgrade.plugins.module_utils._host import declared_mounts, procfs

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
