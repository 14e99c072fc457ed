# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""rpm packages on the controller: those that rpmbuild has made, and some that went wrong on their way."""

from __future__ import annotations

from pathlib import Path

import pytest

from ansible_collections.dbfleet.upgrade.plugins.module_utils._errors import FleetError
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._sources import compression
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._sources.reading import read_package

PACKAGES = Path(__file__).parents[4] / "fixtures" / "packages"
REAL = PACKAGES / "influxdb-1.4.3-gzip.rpm"


@pytest.mark.parametrize("how", ["gzip", "xz", "zstd"])
def test_a_package_of_rpmbuild(how: str) -> None:
    package = read_package(str(PACKAGES / f"influxdb-1.4.3-{how}.rpm"))
    assert (package.manager, package.name, package.version, package.arch) == ("rpm", "influxdb", "1.4.3", "x86_64")
    assert package.package_version == ("1:1.4.3-1" if how == "zstd" else "0:1.4.3-1")
    assert package.conffiles == {"/etc/influxdb/influxdb.conf": '[meta]\n  dir = "/var/lib/influxdb/meta"\n'}
    assert package.installed_size == 3047
    assert "/usr/bin/influxd" in package.files


def test_a_controller_that_cannot_unpack_it_says_what_it_lacks(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(compression, "HAS_ZSTD", False)
    with pytest.raises(FleetError, match=r"zstd, which the controller's Python cannot read.*requirements.txt"):
        read_package(str(PACKAGES / "influxdb-1.4.3-zstd.rpm"))


@pytest.mark.parametrize("kept", [50, 1000, 6000, -1])
def test_a_package_that_was_cut_off(tmp_path: Path, kept: int) -> None:
    (tmp_path / "cut.rpm").write_bytes(REAL.read_bytes()[:kept])
    with pytest.raises(FleetError, match="is damaged or truncated"):
        read_package(str(tmp_path / "cut.rpm"))


def test_a_package_with_a_wrong_byte(tmp_path: Path) -> None:
    content = bytearray(REAL.read_bytes())
    content[-100] ^= 1
    (tmp_path / "wrong.rpm").write_bytes(content)
    with pytest.raises(FleetError, match="does not match the digest"):
        read_package(str(tmp_path / "wrong.rpm"))
