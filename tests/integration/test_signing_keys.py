# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The remedies for a replaced signing subkey, with rpm and apt on databases of their own."""

import hashlib
import re
import shutil
import subprocess
from functools import partial
from pathlib import Path

import pytest

from ansible_collections.dbfleet.upgrade.plugins.module_utils._host.command import run_command
from ansible_collections.dbfleet.upgrade.plugins.module_utils._packages import signing_keys


@pytest.fixture(scope="module")
def vendor(tmp_path_factory):
    """A GnuPG home with old.asc and new.asc, and the id of the subkey that only the second has."""
    home = tmp_path_factory.mktemp("g")

    def gpg(*words):
        return subprocess.check_output(["gpg", "--homedir", home, "--batch", "--passphrase", "", *words], text=True)

    def fingerprints():
        return re.findall(r"fpr:+(\w+)", gpg("--with-colons", "--list-keys"))

    gpg("--quick-generate-key", "Vendor", "rsa2048", "cert")
    for name in ("old.asc", "new.asc"):
        gpg("--quick-add-key", fingerprints()[0], "rsa2048", "sign")
        (home / name).write_text(gpg("--armor", "--export"))
    yield home, fingerprints()[-1][-16:]
    subprocess.run(["gpgconf", "--homedir", home, "--kill", "all"], check=True)


def test_rpm(vendor, tmp_path):
    def run(argv):
        return run_command([argv[0], "--dbpath", str(tmp_path / "db"), *argv[1:]])

    home, subkey = vendor
    package = shutil.copy(Path(__file__).parents[1] / "fixtures/packages/influxdb-1.4.3-xz.rpm", tmp_path)
    macros = [f"-D_gpg_path {home}", f"-D_gpg_name {subkey}!", f"-D__gpg {shutil.which('gpg')}"]
    subprocess.run(["rpmsign", *macros, "--addsign", package], check=True)
    run(["rpm", "--import", f"{home}/old.asc"])
    remedy = signing_keys.rpm_remedy(run(["rpm", "-Kv", package]).out, run)
    assert subkey[-8:].lower() in remedy
    run(re.search(r"(rpm -e \S+) for \S*Vendor", remedy)[1].split())
    run(re.search("rpm --import FILE", remedy)[0].replace("FILE", f"{home}/new.asc").split())
    assert run(["rpm", "-Kv", package]).rc == 0


def test_apt(vendor, tmp_path):
    home, subkey = vendor
    for name in ("repo", "etc/apt/apt.conf.d", "var/lib/apt/lists/partial", "var/cache/apt"):
        (tmp_path / name).mkdir(parents=True)
    files = {
        "repo/Packages": "",
        "repo/Release": f"Date: Wed, 01 Jan 2020 00:00:00 UTC\nSHA256:\n {hashlib.sha256().hexdigest()} 0 Packages\n",
        "etc/apt/sources.list": f"deb [signed-by={tmp_path}/key.asc] file:{tmp_path}/repo ./\n",
        "apt.conf": f'Dir "{tmp_path}"; APT::Sandbox::User "root"; APT::Update::Pre-Invoke {{"touch {tmp_path}/hook";}};',
        "key.asc": (home / "old.asc").read_text(),
    }
    for name, text in files.items():
        (tmp_path / name).write_text(text)
    sign = ["gpg", "--homedir", home, "-u", f"{subkey}!", "-o", "InRelease", "--clearsign", "Release"]
    subprocess.run(sign, cwd=tmp_path / "repo", check=True)
    run = partial(run_command, environ={"APT_CONFIG": f"{tmp_path}/apt.conf"})
    before = set(tmp_path.rglob("*"))
    assert f"{subkey} of file:{tmp_path}/repo" in signing_keys.apt_remedy(run)
    shutil.copy(home / "new.asc", tmp_path / "key.asc")
    assert signing_keys.apt_remedy(run) == ""
    assert set(tmp_path.rglob("*")) == before
    assert run(["apt-get", "update"]).rc == 0
