# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import hashlib
import shutil

import pytest

from ansible_collections.dbfleet.upgrade.plugins.module_utils._errors import FleetError
from ansible_collections.dbfleet.upgrade.plugins.module_utils._host.command import Result
from ansible_collections.dbfleet.upgrade.plugins.module_utils._host.store import write_json
from ansible_collections.dbfleet.upgrade.plugins.module_utils._packages.package_manager import Fields, Installed
from ansible_collections.dbfleet.upgrade.plugins.module_utils._packages.rpm.manager import INSTALL, Rpm
from ansible_collections.dbfleet.upgrade.tests.unit.plugins.module_utils._packages.rpm_node import REAL

BUSY = "error: can't create transaction lock on /var/lib/rpm/.rpm.lock (Resource temporarily unavailable)\n"
# rpm 4.8, 4.11 and 4.18 alike, with exit code 0.
SCRIPT = "warning: %post(influxdb-1.4.3-1.x86_64) scriptlet failed, exit status 1\n"


class Node(object):
    """rpm with these versions of influxdb on record, oldest first."""

    def __init__(self, versions=("1.3.9-1",), said=((0, ""),)):
        self.versions, self.said, self.asked, self.slept = list(versions), list(said), [], []
        self.other = {}

    def install(self, argv):
        self.asked.append(argv)
        return self.said.pop(0) if len(self.said) > 1 else self.said[0]

    def run(self, argv):
        for part, out in self.other.items():
            if part in argv[3]:
                return Result(0, out, "")
        if argv[-1] != "influxdb" or not self.versions:
            return Result(1, "package {0} is not installed\n".format(argv[-1]), "")
        # rpm lists them in no order that means anything
        rows = ["{0}\t{1}\n".format(1510000000 + number, version) for number, version in enumerate(self.versions)]
        return Result(0, "".join(reversed(rows)), "")

    def rpm(self):
        return Rpm(self.install, self.slept.append, self.run)


@pytest.mark.parametrize(
    "versions, installed",
    [
        ([], Installed("", True)),
        (["1.3.9-1"], Installed("1.3.9-1", True)),
        (["1.4.3-1", "1.3.9-1"], Installed("1.3.9-1", False)),
    ],
)
def test_installed(versions, installed):
    assert Node(versions).rpm().installed("influxdb") == installed


def test_fields():
    assert Node().rpm().fields(REAL) == Fields("influxdb", "0:1.4.3-1")


@pytest.mark.parametrize("source", ["file", "repository", "cache", "rebuilt"])
def test_only_a_rebuilt_package_is_exempt_from_the_checks_of_rpm(tmp_path, source):
    node, path = Node(), str(tmp_path / "influxdb.rpm")
    shutil.copy(REAL, path)
    write_json(path + ".json", {"source": source})
    node.rpm().install(path)
    assert node.asked == [INSTALL + ["--nodigest", "--nosignature"] * (source == "rebuilt") + [path]]
    assert INSTALL == ["rpm", "-U", "--oldpackage", "--replacepkgs", "--nodeps"]


def test_another_rpm_is_waited_for():
    node = Node(said=[(1, BUSY), (0, "")])
    node.rpm().install(REAL)
    assert len(node.asked) == 2 and len(node.slept) == 1


def test_a_script_that_fails_is_a_failure_although_rpm_says_nothing():
    with pytest.raises(FleetError, match="scriptlet failed, exit status 1") as caught:
        Node(said=[(0, SCRIPT)]).rpm().install(REAL)
    assert caught.value.facts["log_tail"] == [SCRIPT.strip()]


def test_a_version_that_a_failed_script_left_on_record_is_forgotten():
    node = Node(["1.3.9-1", "1.4.3-1"])
    node.rpm().install(REAL)
    assert node.asked[0] == ["rpm", "-e", "--justdb", "--noscripts", "--nodeps", "influxdb-1.3.9-1"]


def test_only_installed_packages_are_removed():
    node = Node()
    node.rpm().remove(["influxdb", "other"])
    assert node.asked == [["rpm", "-e", "influxdb"]]


def test_installation_time():
    node = Node()
    node.other["%{INSTALLTIME}\n"] = "1510000000\n"
    assert node.rpm().changed_at("influxdb") == 1510000000.0


@pytest.mark.parametrize("digest", [hashlib.md5, hashlib.sha256])
def test_a_file_of_the_package(tmp_path, digest):
    (tmp_path / "influxdb.service").write_bytes(b"[Unit]")
    (tmp_path / "changed.service").write_bytes(b"[Unit]\n# mine")
    node = Node()
    node.other["FILEDIGESTS"] = "\n{0}\n".format(digest(b"[Unit]").hexdigest())
    assert node.rpm().brought("influxdb", str(tmp_path / "influxdb.service"))
    assert not node.rpm().brought("influxdb", str(tmp_path / "changed.service"))
