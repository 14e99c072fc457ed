# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Packages of rpmbuild are read, and what is written reads the same. That rpm installs these is seen on the lab's nodes."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import io
import os

import pytest

from ansible_collections.dbfleet.upgrade.plugins.module_utils._errors import FleetError
from ansible_collections.dbfleet.upgrade.plugins.module_utils._packages.rpm import rpm_file
from ansible_collections.dbfleet.upgrade.tests.unit.plugins.module_utils._packages.rpm_node import (
    REAL,
    archive_of,
    header_of,
)


def test_a_package_of_rpmbuild():
    about = rpm_file.read_metadata(REAL)
    assert (about.name, about.version, about.arch, about.installed_size) == ("influxdb", "0:1.4.3-1", "x86_64", 3047)
    assert about.relations == {
        "Requires": "/bin/sh, coreutils, shadow-utils >= 4.1",
        "Provides": "influxdb = 0:1.4.3-1, influxdb(x86-64) = 0:1.4.3-1",
        "Conflicts": "influxdb-data",
    }
    assert about.files[0] == "/etc/influxdb/ghost.conf" and "/var/lib/influxdb" not in about.files
    assert about.conffiles == ["/etc/influxdb/influxdb.conf"]


def test_archive_entries():
    found = {entry.path: entry.content.read() for entry in rpm_file.entries(archive_of(REAL))}
    assert found["/usr/bin/alias"] == b"influxd" and found["/etc/influxdb/influxdb.conf"].startswith(b"[meta]")
    assert sorted([found["/usr/bin/influxd"], found["/usr/bin/same"]]) == [b"", bytes(bytearray(3000))]


def test_unread_content_is_skipped():
    assert len(list(rpm_file.entries(archive_of(REAL)))) == 5


@pytest.mark.parametrize("length", [0, 95, 100, 200, 2000])
def test_a_truncated_package_is_refused(tmp_path, length):
    with io.open(REAL, "rb") as whole:
        (tmp_path / "cut.rpm").write_bytes(whole.read(length))
    with pytest.raises(FleetError, match="is not a readable rpm package"):
        rpm_file.read_metadata(str(tmp_path / "cut.rpm"))


# One file of 255 bytes, of which none is there.
SHORT = b"070701" + b"0" * 48 + b"000000ff" + b"0" * 32 + b"00000002" + b"0" * 8 + b"a\0"


@pytest.mark.parametrize("archive, why", [(b"07070X" + b"0" * 104, "4 GiB"), (b"", "no end"), (SHORT, "within a file")])
def test_malformed_archives(archive, why):
    with pytest.raises(ValueError, match=why):
        list(rpm_file.entries(io.BytesIO(archive)))


def test_write_and_read_round_trip(tmp_path):
    files = []
    for path, mode in [("/etc/a.conf", 0o640), ("/usr/bin/program", 0o755), ("/usr/lib/ghost", 0o600)]:
        source = tmp_path / os.path.basename(path)
        source.write_bytes(path.encode("ascii"))
        source.chmod(mode)
        flags = {"/etc/a.conf": rpm_file.CONFIG, "/usr/lib/ghost": rpm_file.GHOST}.get(path, 0)
        files.append(rpm_file.File(path, str(source), flags, 0, "root", "influxdb", ""))
    os.symlink("program", str(tmp_path / "link"))
    files.append(rpm_file.File("/usr/bin/link", str(tmp_path / "link"), 0, 0, "root", "root", ""))
    relations = {"Requires": "coreutils, shadow-utils >= 4.1", "Conflicts": "other < 2"}
    header = dict(
        rpm_file.relation_tags(relations),
        NAME="influxdb",
        VERSION="1.3.9",
        RELEASE="1",
        ARCH="x86_64",
        POSTIN=u"echo \xe4\n",
    )
    package = str(tmp_path / "made.rpm")
    rpm_file.write(package, header, files)
    about = rpm_file.read_metadata(package)
    assert (about.version, about.relations, about.conffiles) == ("1.3.9-1", relations, ["/etc/a.conf"])
    assert about.files == ["/etc/a.conf", "/usr/bin/link", "/usr/bin/program", "/usr/lib/ghost"]
    assert header_of(package)["FILEGROUPNAME"] == ["influxdb", "root", "influxdb", "influxdb"]
    found = {entry.path: (entry.mode & 0o777, entry.content.read()) for entry in rpm_file.entries(archive_of(package))}
    assert (
        found["/etc/a.conf"] == (0o640, b"/etc/a.conf")
        and found["/usr/bin/link"][1] == b"program"
        and "/usr/lib/ghost" not in found
    )
    assert sorted(os.listdir(str(tmp_path))) == ["a.conf", "ghost", "link", "made.rpm", "program"]


def test_a_file_that_becomes_shorter_is_detected(tmp_path, monkeypatch):
    (tmp_path / "log").write_bytes(b"x" * 10)
    really = os.lstat

    def longer(path):
        found = really(path)
        return os.stat_result([20 if number == 6 else value for number, value in enumerate(found[:10])])

    monkeypatch.setattr(os, "lstat", longer)
    header = {"NAME": "a", "VERSION": "1", "RELEASE": "1", "ARCH": "noarch"}
    with pytest.raises(ValueError, match="became shorter"):
        rpm_file.write(
            str(tmp_path / "made.rpm"), header, [rpm_file.File("/log", str(tmp_path / "log"), 0, 0, "root", "root", "")]
        )
    assert os.listdir(str(tmp_path)) == ["log"]
