# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import absolute_import, division, print_function

__metaclass__ = type

from ansible_collections.dbfleet.upgrade.plugins.module_utils._cleanup import footprint
from ansible_collections.dbfleet.upgrade.plugins.module_utils._host.command import Result
from ansible_collections.dbfleet.upgrade.plugins.module_utils._packages.rpm.rpm_file import BUILD_HOST


def test_files_and_rebuilt_packages_are_listed(tmpdir):
    guard = tmpdir.ensure("etc/default/influxdb.dbfleet")
    tmpdir.ensure("etc/default/influxdb")
    listed = {
        "dpkg-query": "curl install ok installed \ninfluxdb install ok installed dbfleet.upgrade\n"
        "x deinstall ok config-files dbfleet.upgrade\n",
        "rpm": "bash builder\nhaproxy {0}\n".format(BUILD_HOST),
    }
    found = footprint.find(str(tmpdir.join("state")), lambda argv: Result(0, listed[argv[0]], ""), str(tmpdir))
    assert [(one["kind"], one["name"].split()[0]) for one in found] == [
        ("file", guard),
        ("package", "haproxy"),
        ("package", "influxdb"),
    ]


def test_only_our_own_drop_ins_are_listed(tmpdir):
    own = [
        "etc/systemd/system/haproxy.service.d/dbfleet-start.conf",
        "etc/systemd/system/influxdb.service.d/dbfleet-restore.conf",
        "etc/systemd/system/influxdb.service.d/dbfleet-series.conf",
        "etc/systemd/system/keepalived.service.d/dbfleet-deferred.conf",
        "run/systemd/system/influxdb.service.d/dbfleet-held-71.stop.conf",
    ]
    for path in own + ["etc/systemd/system/haproxy.service.d/dbfleet-lab.conf"]:
        tmpdir.ensure(path)
    found = footprint.find(str(tmpdir.join("state")), lambda _argv: Result(0, "", ""), str(tmpdir))
    assert [one["name"] for one in found] == [str(tmpdir.join(path)) for path in own]
