# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Selection of upgrades to rehearse from the available packages."""

from __future__ import annotations

import os
import subprocess
import sys
from pathlib import Path

import pytest
from dbfleet_real.matrix import Setting, Upgrade, chain_packages, chosen, neighbours, possible

from dbfleet_lab.packaging.vendor_packages import VendorPackage, choose
from dbfleet_lab.shell import LabError

FILES = {
    "new.deb": ("influxdb", "1.8.10-1", "amd64", ""),
    "renamed": ("influxdb", "1.3.9-1", "amd64", ""),
    "of Debian": ("influxdb", "1:1.6.7~rc0-1+b5", "amd64", ""),
    "old.deb": ("influxdb", "0.11.1-1", "amd64", ""),
    "oldest.deb": ("influxdb", "0.8.3", "amd64", ""),
    "for a small computer": ("influxdb", "1.3.9-1", "armhf", ""),
    "another product": ("telegraf", "1.3.9-1", "amd64", ""),
    "couch 3.4": ("couchdb", "3.4.3~bookworm", "amd64", ""),
    "couch 3.10": ("couchdb", "3.3.10~bookworm", "amd64", ""),
}


@pytest.fixture
def packages() -> tuple[VendorPackage, ...]:
    return choose({Path(name): fields for name, fields in FILES.items()})


def shown(upgrades: list[Upgrade]) -> list[str]:
    return [str(one) for one in upgrades]


def test_the_table_of_paths_is_read_without_ansible() -> None:
    """The Python that starts a rehearsal need not have it."""
    code = "import sys; sys.modules['ansible'] = None; import dbfleet_real.matrix"
    subprocess.run(
        [sys.executable, "-c", code], env={**os.environ, "PYTHONPATH": os.pathsep.join(sys.path)}, check=True
    )


def test_packages_are_identified_by_their_control_fields(packages: tuple[VendorPackage, ...]) -> None:
    assert [(one.product, one.version, one.file.name) for one in packages] == [
        ("couchdb", "3.3.10", "couch 3.10"),
        ("couchdb", "3.4.3", "couch 3.4"),
        ("influxdb_legacy", "0.8.3", "oldest.deb"),
        ("influxdb", "0.11.1", "old.deb"),
        ("influxdb", "1.3.9", "renamed"),
        ("influxdb", "1.6.7", "of Debian"),
        ("influxdb", "1.8.10", "new.deb"),
    ]


def test_two_packages_of_one_version_are_refused() -> None:
    twice = {Path(name): ("influxdb", version, "amd64", "") for name, version in (("a", "1.3.9-1"), ("b", "1.3.9"))}
    with pytest.raises(LabError, match="a and b are both influxdb"):
        choose(twice)


def test_every_path_of_the_table_is_found(packages: tuple[VendorPackage, ...]) -> None:
    assert shown(list(possible(packages))) == [
        "couchdb 3.3.10 to 3.4.3, 1 node",
        "couchdb 3.3.10 to 3.4.3, 3 nodes",
        "influxdb_metastore 0.11.1 to 1.3.9, 1 node",
        "influxdb_metastore 0.11.1 to 1.3.9, 1 node, recorded data",
        "influxdb_metastore 0.11.1 to 1.6.7, 1 node",
        "influxdb_metastore 0.11.1 to 1.6.7, 1 node, recorded data",
        "influxdb_metastore 0.11.1 to 1.8.10, 1 node",
        "influxdb_metastore 0.11.1 to 1.8.10, 1 node, recorded data",
        "influxdb 1.3.9 to 1.6.7, 1 node",
        "influxdb 1.3.9 to 1.8.10, 1 node",
        "influxdb 1.6.7 to 1.8.10, 1 node",
    ]


def test_the_default_target_is_the_next_version(packages: tuple[VendorPackage, ...]) -> None:
    assert shown(neighbours(possible(packages[3:]))) == [
        "influxdb_metastore 0.11.1 to 1.3.9, 1 node",
        "influxdb_metastore 0.11.1 to 1.3.9, 1 node, recorded data",
        "influxdb 1.3.9 to 1.6.7, 1 node",
        "influxdb 1.6.7 to 1.8.10, 1 node",
    ]


def test_versions_can_be_selected(packages: tuple[VendorPackage, ...]) -> None:
    found = chosen(possible(packages), ["influxdb"], ["0.11.1", "1.3.9"], ["1.8.10"])
    assert [(one.start.version, one.target.version, one.setting) for one in found] == [("1.3.9", "1.8.10", Setting())]


def test_old_shards_need_a_target_that_can_convert_them() -> None:
    files = {Path(version): ("influxdb", version, "amd64", "") for version in ("0.10.3", "1.4.3", "1.8.10")}
    recorded = [one for one in possible(choose(files)) if one.setting.data == "recorded"]
    assert shown(recorded) == ["influxdb_metastore 0.10.3 to 1.4.3, 1 node, recorded data"]


def test_chain_finds_the_package_of_each_version(packages):
    assert [one.file.name for one in chain_packages(packages, ["1.6.7", "1.8.10"])] == ["of Debian", "new.deb"]


@pytest.mark.parametrize(
    ("versions", "message"),
    [("1.8.10", "at least two"), ("1.8.10 1.6.7", "ascending"), ("1.8.10 3.4.3", "no influxdb 3.4.3")],
)
def test_impossible_chain_is_refused(packages, versions, message):
    with pytest.raises(LabError, match=message):
        chain_packages(packages, versions.split())
