# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

import shutil
from pathlib import Path

import pytest

from ansible_collections.dbfleet.upgrade.plugins.module_utils._errors import FleetError
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._sources import metadata_cache, reading
from ansible_collections.dbfleet.upgrade.tests.unit.plugins.plugin_utils._sources.test_debian import REAL


@pytest.fixture
def cache(tmp_path: Path) -> Path:
    """A directory that knows the package."""
    reading.read_package(str(REAL), str(tmp_path / "cache"))
    return tmp_path / "cache"


def test_a_package_is_unpacked_once(tmp_path: Path, cache: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    read = reading.read_package(str(REAL))
    monkeypatch.setattr(reading, "_read", None)
    assert reading.read_package(str(REAL), str(cache)) == read
    copy = shutil.copy(REAL, tmp_path / "copy.deb")
    assert reading.read_package(str(copy), str(cache)).path == str(copy)


def test_another_content_is_another_package(tmp_path: Path, cache: Path) -> None:
    damaged = tmp_path / REAL.name
    damaged.write_bytes(REAL.read_bytes()[:-9])
    for _time in range(2):
        with pytest.raises(FleetError, match="damaged or truncated"):
            reading.read_package(str(damaged), str(cache))


def test_a_changed_reader_invalidates_the_cache(cache: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    digest = reading.digest_of(str(REAL))
    assert metadata_cache.load(str(cache), digest)
    monkeypatch.setattr(metadata_cache, "_readers", lambda: "others")
    assert metadata_cache.load(str(cache), digest) is None


def test_a_directory_that_cannot_be_written_is_no_reason_to_fail(tmp_path: Path) -> None:
    (tmp_path / "file").write_text("")
    assert reading.read_package(str(REAL), str(tmp_path / "file")).name == "influxdb"
