# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Detached signatures, made by gpg."""

from __future__ import annotations

import re
import shutil
import subprocess

import pytest

from ansible_collections.dbfleet.upgrade.plugins.module_utils._errors import FleetError
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._node.checks import blocking_findings, of_signatures
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._sources.signature import verify
from ansible_collections.dbfleet.upgrade.tests.unit.plugins.plugin_utils._engine import test_package_files as task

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
        "not an OpenPGP signature": (REAL, b"<html>404</html>"),
    }
    for problem, (path, signature) in cases.items():
        with pytest.raises(FleetError, match=problem):
            verify(str(path), signature, gpg("--export", "vendor"))


def test_a_subkey_that_has_expired(gpg, tmp_path):
    def on(day):
        return "--faked-system-time", f"{day}T000000!"

    gpg(*on(20200101), "--quick-generate-key", "rotating", "ed25519", "cert", "never")
    primary = re.search("[0-9A-F]{40}", gpg("--list-keys", "rotating").decode())[0]
    for lifetime in ("1d", "1y"):
        gpg(*on(20200101), "--quick-add-key", primary, "ed25519", "sign", lifetime)
    subkey = re.findall("fpr:+([0-9A-F]{40})", gpg("--with-colons", "--list-keys", primary).decode())[-1]
    in_time = signed(gpg, primary, *on(20200601))
    gpg(*on(20200701), "--quick-add-key", primary, "ed25519", "sign", "3y")
    key = gpg("--export", primary)
    (tmp_path / "key").write_bytes(key)
    (tmp_path / "asc").write_bytes(in_time)
    package = {"file": str(REAL), "signing_key": str(tmp_path / "key"), "signature": str(tmp_path / "asc")}
    assert "expired on 2020-12-31" in task.run(package)["msg"]
    found = of_signatures([task.run(package, allows_expired_key=True)])
    assert blocking_findings(found, []) and not blocking_findings(
        found, re.findall(r"add (\S+) to", found[0]["remedy"])
    )

    gpg(*on(20200801), "--quick-set-expire", primary, "never", subkey)
    late = signed(gpg, subkey + "!", *on(20220101))
    for signature in (late, late + in_time):
        with pytest.raises(FleetError, match=r"after its key had expired.*current key file"):
            verify(str(REAL), signature, key)
    assert {verify(str(REAL), one, gpg("--export", primary)) for one in (in_time, late)} == {(primary, "")}
