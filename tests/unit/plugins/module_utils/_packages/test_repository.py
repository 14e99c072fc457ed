# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import os
import shutil
import subprocess

import pytest

from ansible_collections.dbfleet.upgrade.plugins.module_utils._errors import FleetError
from ansible_collections.dbfleet.upgrade.plugins.module_utils._host.command import Result, run_command
from ansible_collections.dbfleet.upgrade.plugins.module_utils._operations import node_package_info
from ansible_collections.dbfleet.upgrade.plugins.module_utils._packages import repository, staging
from ansible_collections.dbfleet.upgrade.plugins.module_utils._packages.deb.rebuild import Debs
from ansible_collections.dbfleet.upgrade.plugins.module_utils._packages.rpm.rebuild import Rpms

WANTED = staging.Wanted("influxdb", "1.4.3", "amd64", None, False)
MADISON = "  influxdb |    1.4.3-1 | http://mirror.example/influx stable/main amd64 Packages\n"
CONTROL = (
    "Package: influxdb\nVersion: 1.4.3-1\nArchitecture: amd64\nMaintainer: nobody <n@localhost>\nDescription: test\n"
)

pytestmark = pytest.mark.skipif(run_command(["dpkg-deb", "--version"]).rc != 0, reason="needs dpkg-deb")


class Apt(object):
    """The node's apt, which offers one package; everything else is done by the real programs."""

    def __init__(self, package, madison=MADISON):
        self.package = package
        self.madison = madison
        self.folder = ""

    def __call__(self, argv):
        if argv[:2] == ["apt-cache", "madison"]:
            return Result(0, self.madison, "")
        if argv[0] != "sh":
            return run_command(argv)
        self.folder = argv[3]
        shutil.copy(self.package, os.path.join(self.folder, "influxdb_1.4.3-1_amd64.deb"))
        return Result(0, "", "")


def build(folder, control=CONTROL, conffiles=u"/etc/influxdb/influxdb.conf\n"):
    tree = os.path.join(str(folder), "tree")
    for path, text in [
        ("DEBIAN/control", control),
        ("DEBIAN/conffiles", conffiles),
        ("etc/influxdb/influxdb.conf", "[meta]\n"),
    ]:
        if text:
            full = os.path.join(tree, path)
            if not os.path.isdir(os.path.dirname(full)):
                os.makedirs(os.path.dirname(full))
            with open(full, "w") as stream:
                stream.write(text)
    os.chmod(os.path.join(tree, "DEBIAN"), 0o755)
    package = os.path.join(str(folder), "p.deb")
    subprocess.check_output(["dpkg-deb", "-b", tree, package])
    return package


@pytest.mark.parametrize(
    "extra, conffiles, expected",
    [
        ("Installed-Size: 7\n", "/etc/influxdb/influxdb.conf\n", (7168, {"/etc/influxdb/influxdb.conf": "[meta]\n"})),
        ("", "", (7, {})),
    ],
)
def test_a_package_that_is_offered_is_read_and_not_kept(tmp_path, extra, conffiles, expected):
    apt = Apt(build(tmp_path, CONTROL + extra, conffiles))
    facts = repository.describe_candidate(WANTED, Debs(apt))
    assert (facts["name"], facts["version"], facts["package_version"], facts["arch"]) == (
        "influxdb",
        "1.4.3",
        "1.4.3-1",
        "amd64",
    )
    assert (facts["installed_size"], facts["conffiles"]) == expected
    assert facts["size"] == os.path.getsize(apt.package)
    assert facts["sha256"] == staging.digest_of(apt.package)
    assert not os.path.exists(apt.folder)


@pytest.mark.parametrize(
    "control, madison, expected",
    [
        (CONTROL, "", "offer no version of it"),
        (CONTROL.replace("1.4.3", "1.4.2"), MADISON, "is influxdb 1.4.2-1 for amd64"),
    ],
)
@pytest.mark.slow
def test_a_package_that_is_not_the_wanted_one_is_refused(tmp_path, control, madison, expected):
    apt = Apt(build(tmp_path, control), madison)
    with pytest.raises(FleetError) as caught:
        repository.describe_candidate(WANTED, Debs(apt))
    assert expected in str(caught.value)
    assert "What to do: " in str(caught.value)
    assert caught.value.facts["reason"] == "package-repository"
    assert not os.path.exists(apt.folder)


def only_tool(tool, result):
    """Return the package format of a node that has one package manager, which always gives this result."""
    package_format = Debs if tool == "apt-cache" else Rpms
    return package_format(lambda argv: result if argv[0] == tool else Result(127, "", ""))


@pytest.mark.parametrize(
    "tool, result, expected",
    [
        ("apt-cache", Result(100, "", "E: Malformed line 1\n"), "apt-cache failed with exit code 100: E: Malformed"),
        ("dnf", Result(1, "", "Error:\n  https://u:secret@h/r?secret"), "1: Error: https://u:********@h/r?********"),
        ("repoquery", Result(1, "", u"D\xe9p\xf4t " * 500 + "is gone"), "is gone"),
        ("yum", Result(124, "", "Existing lock"), "yum was stopped for lack of progress: Existing lock"),
        ("zypper", Result(7, "System management is locked", ""), "7: System management is locked"),
        ("none", None, "dnf, yum and zypper are all missing"),
    ],
)
def test_a_package_manager_that_fails_is_quoted(tool, result, expected):
    with pytest.raises(FleetError, match="fix what the package manager reports") as caught:
        repository.describe_candidate(WANTED, only_tool(tool, result))
    why = caught.value.facts["why"]
    assert expected in why
    assert "no version" not in why
    assert len(why) < 1000


@pytest.mark.parametrize("tool, result", [("dnf", Result(0, "", "")), ("zypper", Result(104, "No matching items", ""))])
def test_an_unknown_package_is_no_failure_of_the_package_manager(tool, result):
    with pytest.raises(FleetError, match="offer no version of it"):
        repository.describe_candidate(WANTED, only_tool(tool, result))


def test_a_warning_is_quoted_beside_the_offer():
    packages = only_tool("dnf", Result(0, "influxdb.x86_64 1.2-1 own", "Ignoring repositories: lab"))
    with pytest.raises(FleetError, match=r"offer 1\.2-1; dnf reported: Ignoring repositories: lab.*yum makecache"):
        repository.describe_candidate(WANTED, packages)


def test_a_failed_download_quotes_every_tool(tmp_path):
    packages = Rpms(lambda argv: Result(1, "", "error of " + argv[0]))
    with pytest.raises(FleetError, match=r"error of dnf; .*error of yum;"):
        packages.download("influxdb", "1.4.3-1", str(tmp_path))


def test_a_download_from_an_unknown_repository_does_not_escape_its_gpgcheck(tmp_path):
    (tmp_path / "influxdb-1.4.3-1.x86_64.rpm").touch()
    packages = Rpms(lambda argv: Result(1 if "repoquery" in argv else 0, "", ""), str(tmp_path))
    with pytest.raises(FleetError, match="is unknown: dnf failed"):
        packages.download("influxdb", "1.4.3-1", str(tmp_path))


def test_a_node_at_its_target_says_why_newer_revisions_are_unknown(monkeypatch):
    packages = only_tool("dnf", Result(1, "", "Error"))
    monkeypatch.setattr(packages, "installed", lambda _name: {"version": "1.4.3-1"})
    monkeypatch.setattr(staging, "wanted_here", lambda *_arguments: (packages, WANTED))
    result = node_package_info.describe({"name": "influxdb", "version": "1.4.3", "arch": None, "only_newer": True})
    assert result["why"] == "dnf failed with exit code 1: Error"
