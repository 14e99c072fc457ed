# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import hashlib
import os
import shutil

import pytest

from ansible_collections.dbfleet.upgrade.plugins.module_utils._errors import FleetError
from ansible_collections.dbfleet.upgrade.plugins.module_utils._host.command import Result
from ansible_collections.dbfleet.upgrade.plugins.module_utils._packages import repository, staging
from ansible_collections.dbfleet.upgrade.plugins.module_utils._packages.rpm import rebuild as rpm_rebuild
from ansible_collections.dbfleet.upgrade.plugins.module_utils._packages.rpm import rpm_file
from ansible_collections.dbfleet.upgrade.tests.unit.plugins.module_utils._packages.rpm_node import REAL, Node, header_of

WANTED = staging.Wanted("influxdb", "1.4.3", "x86_64", None, False)
ZEROS = hashlib.sha256(bytes(bytearray(3000))).hexdigest()


@pytest.fixture
def node(tmp_path, monkeypatch):
    return Node(tmp_path / "root", monkeypatch)


def test_package_contents(node):
    packages = node.packages()
    assert packages.fields(REAL) == {"name": "influxdb", "version": "0:1.4.3-1", "arch": "x86_64"}
    assert packages.file_name(packages.fields(REAL)) == "influxdb-1.4.3-1.x86_64.rpm"
    found = packages.members(REAL)
    assert sorted(found) == ["/etc/influxdb/influxdb.conf", "/usr/bin/influxd", "/usr/bin/same"]
    assert found["/usr/bin/influxd"] == found["/usr/bin/same"] == ZEROS


def test_a_package_is_unpacked(node, tmp_path):
    node.packages().unpack(REAL, str(tmp_path / "out"))
    assert os.readlink(str(tmp_path / "out/usr/bin/alias")) == "influxd"
    assert (tmp_path / "out/etc/influxdb/influxdb.conf").read_bytes().startswith(b"[meta]")
    assert (
        os.stat(str(tmp_path / "out/usr/bin/influxd")).st_mode & 0o777
        == os.stat(node.root + "/usr/bin/influxd").st_mode & 0o777
    )
    assert os.path.isdir(str(tmp_path / "out/var/lib/influxdb"))


def test_the_installed_files_become_a_package_again(node, tmp_path):
    """With the configuration as it is now, and the package's own scripts and relations."""
    with open(node.root + "/etc/influxdb/influxdb.conf", "w") as config:
        config.write("mine")
    source = staging.Installed(node.packages())
    predicted = staging.obtain([source], WANTED, str(tmp_path / "d"), node.packages(), check_mode=True)
    result = staging.obtain([source], WANTED, str(tmp_path / "d"), node.packages())
    assert result["path"] == predicted["path"] == str(tmp_path / "d/influxdb-1.4.3-1.x86_64.rpm")
    made, real = header_of(result["path"]), header_of(REAL)
    for tag in ("NAME", "EPOCH", "VERSION", "RELEASE", "ARCH", "POSTIN", "POSTINPROG", "LICENSE", "SUMMARY"):
        assert made[tag] == real[tag], tag
    assert rpm_file.Metadata(made).relations == rpm_file.Metadata(real).relations
    assert (
        node.packages().members(result["path"])["/etc/influxdb/influxdb.conf"] == hashlib.sha256(b"mine\n").hexdigest()
    )
    assert staging.obtain([source], WANTED, str(tmp_path / "d"), node.packages()) == dict(result, changed=False)


@pytest.mark.parametrize(
    "lost, why", [("/usr/bin/influxd", "missing: /usr/bin/influxd"), ("/etc/influxdb/influxdb.conf", None)]
)
def test_only_configuration_may_be_missing(node, tmp_path, lost, why):
    os.unlink(node.root + lost)

    def obtain():
        return staging.obtain([staging.Installed(node.packages())], WANTED, str(tmp_path / "d"), node.packages())

    if why is None:
        assert node.packages().members(obtain()["path"])[lost] == hashlib.sha256(b"\n").hexdigest()
    else:
        with pytest.raises(FleetError, match=why):
            obtain()


def test_a_package_is_rebuilt_without_a_hidden_placeholder(node, tmp_path):
    names = node.header["BASENAMES"]
    names[names.index("same")] = ".keepdir"
    result = staging.obtain([staging.Installed(node.packages())], WANTED, str(tmp_path / "d"), node.packages())
    assert sorted(node.packages().members(result["path"])) == ["/etc/influxdb/influxdb.conf", "/usr/bin/influxd"]


def test_a_missing_package_cannot_be_rebuilt(node, tmp_path):
    node.answers["rpm"] = Result(1, "package influxdb is not installed\n", "")
    with pytest.raises(FleetError, match="not installed"):
        staging.obtain([staging.Installed(node.packages())], WANTED, str(tmp_path / "d"), node.packages())


def test_a_damaged_package_is_found(node, tmp_path):
    with open(REAL, "rb") as whole:
        (tmp_path / "cut.rpm").write_bytes(whole.read()[:-60])
    with pytest.raises(FleetError, match="cannot be read completely"):
        staging.verify(str(tmp_path / "cut.rpm"), WANTED, node.packages())


def test_cached_downloads(node, tmp_path):
    folder = node.root + "/var/cache/yum/x86_64/6/influxdb/packages"
    os.makedirs(folder)
    for name in ("influxdb-1.4.3-1.x86_64.rpm", "influxdb-data-1.4.3-1.x86_64.rpm"):
        shutil.copy(REAL, os.path.join(folder, name))
    assert [os.path.basename(path) for path in node.packages().cached("influxdb")] == ["influxdb-1.4.3-1.x86_64.rpm"]
    result = staging.obtain([staging.Cache(node.packages())], WANTED, str(tmp_path / "d"), node.packages())
    assert result["source"] == "cache"


YUM = """Available Packages
influxdb.x86_64                      1.4.2-1                       influxdb
influxdb.x86_64                      1:1.4.3-1                     influxdb
"""
ZYPPER = """S | Name     | Type    | Version | Arch   | Repository
--+----------+---------+---------+--------+-----------
v | influxdb | package | 1.4.3-1 | x86_64 | influxdb
"""


@pytest.mark.parametrize("text, older", [(YUM, ["1.4.2-1"]), (ZYPPER, [])])
def test_repository_versions(text, older):
    assert rpm_rebuild.versions(text, "influxdb") == [(one, "influxdb" if older else "") for one in older + ["1.4.3-1"]]


def test_download_uses_the_available_tool(node):
    asked = []

    def run(argv):
        asked.append(argv[0])
        if argv[0] == "repoquery":
            return Result(0, "influxdb.x86_64 1.4.3-0.rc1 own\ninfluxdb.x86_64 1.4.3-1 own\n", "")
        if argv[0] == "yumdownloader":
            assert argv[-1] == "influxdb-1.4.3-1"
            shutil.copy(REAL, os.path.join(argv[2].partition("=")[2], "influxdb-1.4.3-1.x86_64.rpm"))
            return Result(0, "", "")
        return node(argv)

    found = repository.describe_candidate(WANTED, rpm_rebuild.Rpms(run))
    assert (found["version"], found["package_version"], found["installed_size"]) == ("1.4.3", "0:1.4.3-1", 3047)
    assert found["conffiles"] == {"/etc/influxdb/influxdb.conf": '[meta]\n  dir = "/var/lib/influxdb/meta"\n'}
    assert "zypper" not in asked


def test_a_node_without_a_way_to_download(node):
    with pytest.raises(FleetError, match="dnf, yum and zypper are all missing"):
        node.packages().download("influxdb", "1.4.3-1", node.root)
