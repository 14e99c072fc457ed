# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Detached signatures, made by gpg."""

from __future__ import annotations

import shutil
import subprocess

import pytest

from ansible_collections.dbfleet.upgrade.plugins.module_utils._errors import FleetError
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._package.signature import verify
from ansible_collections.dbfleet.upgrade.tests.unit.plugins.action import test_fleet_package as task

REAL, home = task.REAL, task.home
pytestmark = pytest.mark.skipif(not shutil.which("gpg"), reason="needs gpg")


@pytest.fixture(scope="module")
def gpg(tmp_path_factory):
    directory = tmp_path_factory.mktemp("g")

    def call(*words):
        argv = ["gpg", "--homedir", directory, "--batch", "--passphrase", "", *words]
        return subprocess.run(argv, capture_output=True, check=True).stdout

    for name in ("vendor", "stranger"):
        call("--quick-generate-key", name, "ed25519", "sign")
    call("--faked-system-time", "20200101T000000!", "--quick-generate-key", "expired", "ed25519", "sign", "1y")
    yield call
    subprocess.run(["gpgconf", "--homedir", directory, "--kill", "all"], check=True)


def signed(gpg, name, *options):
    return gpg(*options, "--local-user", name, "--armor", "--output", "-", "--detach-sign", REAL)


@pytest.mark.parametrize("armor", [["--armor"], []])
def test_a_signed_package_names_its_key(gpg, tmp_path, armor):
    package = shutil.copy(REAL, tmp_path / "x.deb")
    (tmp_path / "x.deb.asc").write_bytes(signed(gpg, "vendor"))
    (tmp_path / "key").write_bytes(gpg(*armor, "--export", "stranger", "vendor"))
    found = task.run({"file": str(package), "signing_key": str(tmp_path / "key")})["signed_by"]
    assert len(found) == 40 and found in gpg("--list-keys", "vendor").decode()


def test_what_is_refused(gpg, tmp_path):
    (tmp_path / "changed").write_bytes(REAL.read_bytes() + b"x")
    cases = {
        "was changed": (tmp_path / "changed", signed(gpg, "vendor")),
        "another key": (REAL, signed(gpg, "stranger")),
        "has expired": (REAL, signed(gpg, "expired", "--faked-system-time", "20200102T000000!")),
        "not an OpenPGP signature": (REAL, b"<html>404</html>"),
    }
    for problem, (path, signature) in cases.items():
        with pytest.raises(FleetError, match=problem):
            verify(str(path), signature, gpg("--export", "vendor", "expired"))
