# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import os

import pytest

from ansible_collections.dbfleet.upgrade.plugins.module_utils._errors import FleetError
from ansible_collections.dbfleet.upgrade.plugins.module_utils._host.command import Result
from ansible_collections.dbfleet.upgrade.plugins.module_utils._packages.rpm.policy import Policy

UNSIGNED = os.path.join(os.path.dirname(__file__), "../../../../fixtures/packages/influxdb-1.4.3-xz.rpm")
DIGESTS = Result(0, "    Header SHA256 digest: OK\n", "")
SIGNED = Result(0, "    Header V4 RSA/SHA256 Signature, key ID 1: OK\n", "")
NO_KEY = Result(1, "    Header V4 RSA/SHA256 Signature, key ID 1: NOKEY\n", "")


def policy(tmpdir, files, checked=DIGESTS, level=""):
    for path, text in files.items():
        tmpdir.ensure(path).write(text)
    return Policy(lambda argv: checked if "-Kv" in argv else Result(0, level, ""), str(tmpdir))


@pytest.mark.parametrize(
    "main, repository, checked, problem",
    [
        ("", "gpgcheck=1", DIGESTS, "no valid signature"),
        ("gpgcheck = True", "", DIGESTS, "no valid signature"),
        ("", "gpgcheck=1 # always", NO_KEY, "a key that rpm lacks"),
        ("", "gpgcheck=1", SIGNED, None),
        ("gpgcheck=1", "gpgcheck=0", DIGESTS, None),
        ("", "", DIGESTS, None),
    ],
)
def test_a_download_follows_its_repositorys_gpgcheck(tmpdir, main, repository, checked, problem):
    rules = policy(
        tmpdir, {"etc/dnf/dnf.conf": "[main]\n" + main, "etc/yum.repos.d/a.repo": "[own]\n" + repository}, checked
    )
    rules.require_file(UNSIGNED)
    if problem:
        with pytest.raises(FleetError, match=problem):
            rules.require_download(UNSIGNED, ["own"])
    else:
        rules.require_download(UNSIGNED, ["own"])


@pytest.mark.parametrize(
    "files, level, rule",
    [
        ({"etc/yum.conf": "[main]\nlocalpkg_gpgcheck=1"}, "", "localpkg_gpgcheck is on in /etc/yum.conf"),
        ({"etc/zypp/zypp.conf": "[main]\npkg_gpgcheck = on"}, "", "zypp.conf"),
        ({}, "all", "_pkgverify_level is all"),
    ],
)
def test_an_unsigned_file_is_refused_by(tmpdir, files, level, rule):
    with pytest.raises(FleetError, match=rule):
        policy(tmpdir, files, level=level).require_file(UNSIGNED)


def test_fips_mode_refuses_md5(tmpdir):
    assert policy(tmpdir, {"proc/sys/crypto/fips_enabled": "1\n"}).refused() == {"md5": "the node is in FIPS mode"}


@pytest.mark.parametrize(
    "entries, enabled, is_locked",
    [
        ("influxdb-0:1.8.10-1.*", 1, True),
        ("0:influxdb-1.8.10-1.*", 1, True),
        ("!influxdb-0:1.12.4-1.*", 1, True),
        ("influxdb-0:1.8.10-1.*", 0, False),
        ("influxdb-0:1.8.10-1.*\ninfluxdb-0:1.12.*", 1, False),
        ("influxdb-meta-0:1.8.10-1.*\n# influxdb-0:1.8.10-1.*", 1, False),
    ],
)
def test_version_locks(tmpdir, entries, enabled, is_locked):
    files = {
        "etc/dnf/plugins/versionlock.conf": "[main]\nenabled={0}".format(enabled),
        "etc/dnf/plugins/versionlock.list": entries,
    }
    assert len(policy(tmpdir, files).locks("influxdb", "1.12.4-1", "x86_64")) == is_locked
