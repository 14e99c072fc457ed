# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The record of changes is derived from the state directories of the releases that had none."""

from __future__ import annotations

import tarfile
from pathlib import Path

import pytest

from ansible_collections.dbfleet.upgrade.plugins.module_utils._host import change_record

ARCHIVES = sorted((Path(__file__).parents[2] / "fixtures" / "released").glob("*/node-*.tar.gz"))


@pytest.mark.parametrize("archive", ARCHIVES, ids=lambda path: f"{path.parent.name}-{path.name}")
def test_the_phase_of_a_released_change(archive, tmp_path):
    with tarfile.open(archive) as stored:
        stored.extractall(tmp_path)
    [swap] = tmp_path.rglob("swap.json")
    [change] = change_record.read(str(swap.parent))["changes"]
    assert change["phase"] == ("applied" if "finished" in archive.name else "begun")
    assert (swap.parent / "backup" / change["id"]).is_dir()
