# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""What shortens an installation while the service is stopped."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import os
import subprocess

import pytest

from ansible_collections.dbfleet.upgrade.plugins.module_utils._packages.deb import uncompressed
from ansible_collections.dbfleet.upgrade.plugins.module_utils._swap import sleep


@pytest.mark.skipif(not os.path.exists("/usr/bin/dpkg-deb"), reason="needs dpkg")
@pytest.mark.parametrize("obstacle", ["", "signature", "disk"])
def test_an_uncompressed_copy_has_the_same_content(tmpdir, monkeypatch, obstacle):
    monkeypatch.setattr(uncompressed, "MIN_BYTES", 0)
    monkeypatch.setattr(uncompressed, "FREE_FACTOR", 1e30 if obstacle == "disk" else 1)
    tmpdir.join("tree/DEBIAN/control").write("Package: aa\nVersion: 1\nArchitecture: all\n", ensure=True)
    tmpdir.join("tree/file").write("text")
    package = tmpdir.join("a.deb")
    subprocess.check_call(["dpkg-deb", "--nocheck", "--build", str(tmpdir.join("tree")), str(package)])
    package.write(b"_gpgorigin" if obstacle == "signature" else b"", "ab")
    directory = str(tmpdir.join("copy"))
    copy = uncompressed.prepare(str(package), directory)
    assert (copy == str(package)) is bool(obstacle)
    for option in ("--fsys-tarfile", "--field"):
        assert len({subprocess.check_output(["dpkg-deb", option, path]) for path in (copy, str(package))}) == 1

    monkeypatch.setattr(uncompressed, "FREE_FACTOR", 1e30)  # no further copy can be written
    assert uncompressed.prepare(str(package), directory) == copy
    package.write(b"edited", "ab")
    assert uncompressed.prepare(str(package), directory) == str(package)
    assert not tmpdir.join("copy").exists()


@pytest.mark.parametrize(
    ("package", "script", "seconds", "is_skipped"),
    [
        ("couchdb", "postinst", "5", True),
        ("couchdb", "postinst", "1", False),
        ("couchdb", "prerm", "5", False),
        ("other", "postinst", "5", False),
    ],
)
def test_only_the_fixed_wait_of_couchdb_is_skipped(
    tmpdir, tmpdir_factory, monkeypatch, package, script, seconds, is_skipped
):
    real = tmpdir_factory.mktemp("bin").join("sleep")
    real.write('#!/bin/sh\necho "$1"\n')
    real.chmod(0o700)
    monkeypatch.setattr(sleep, "SLEEP", sleep.SLEEP.replace(sleep.PATH, real.dirname))
    with sleep.without_sleep(str(tmpdir)) as prefix:
        variables = ["DPKG_MAINTSCRIPT_PACKAGE=" + package, "DPKG_MAINTSCRIPT_NAME=" + script]
        slept = subprocess.check_output(prefix + variables + ["sh", "-c", "sleep " + seconds])
    assert slept.decode().split() == ([] if is_skipped else [seconds])
    assert not tmpdir.listdir()
