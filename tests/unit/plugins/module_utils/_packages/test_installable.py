# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import absolute_import, division, print_function

__metaclass__ = type

from ansible_collections.dbfleet.upgrade.plugins.module_utils._packages import installable

MOUNTS = u"""22 1 0:21 / / rw,relatime - overlay overlay rw
30 22 254:1 /srv/influxdb.conf {0}/etc/influxdb.conf rw,relatime - ext4 /dev/vda1 rw
31 22 254:1 /x {0}/with\\040blank rw,relatime - ext4 /dev/vda1 rw
"""


def test_a_file_that_is_a_mount_cannot_be_replaced(tmp_path):
    (tmp_path / "etc").mkdir()
    for name in ("etc/influxdb.conf", "with blank", "plain"):
        (tmp_path / name).write_bytes(b"")
    (tmp_path / "link").symlink_to(tmp_path / "etc" / "influxdb.conf")
    mounts = tmp_path / "mountinfo"
    mounts.write_text(MOUNTS.format(tmp_path))
    for name, expected in [
        ("etc/influxdb.conf", True),
        ("with blank", True),
        ("link", True),
        ("plain", False),
        ("missing", False),
    ]:
        found = installable.unreplaceable([str(tmp_path / name)], [], str(mounts))
        assert [one["why"] for one in found] == ["mounted"] * expected, name
