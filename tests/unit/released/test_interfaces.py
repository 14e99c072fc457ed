# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Every name in tests/fixtures/released/*/interface.txt still exists. Never edit those files to make this pass."""

from __future__ import annotations

from importlib import import_module
from pathlib import Path

import pytest

from ansible_collections.dbfleet.upgrade.tests.tools import finding_ids, interfaces

ROOT = Path(__file__).resolve().parents[3]
RELEASED = {
    line for file in ROOT.glob("tests/fixtures/released/*/interface.txt") for line in file.read_text().splitlines()
}
FINDINGS = {line for line in RELEASED if line.startswith("finding ")}


def test_no_released_name_is_lost():
    assert "module influxdb_config option validate_with" in RELEASED
    lost = sorted(RELEASED - FINDINGS - interfaces.names(ROOT))
    assert not lost, "\n".join(lost)


@pytest.mark.slow
def test_no_released_finding_id_is_lost():
    """If its condition can no longer occur, explain that in meta/findings/retired.yml."""
    source = finding_ids.Source(ROOT)
    ids = {line.split()[1] for line in FINDINGS} - set(finding_ids.catalogue(ROOT)["retired"])
    assert "api-unreachable" in ids
    lost = sorted(id_ for id_ in ids if id_ not in source)
    assert not lost, "\n".join(lost)


def test_every_listed_filter_function_exists():
    for name, constants in interfaces.plugins(ROOT, "filter").items():
        for module, functions in constants.get("FUNCTIONS", {}).items():
            home = import_module(f"ansible_collections.dbfleet.upgrade.plugins.plugin_utils.{module}")
            assert [function for function in functions if not hasattr(home, function.rpartition("=")[2])] == [], (
                f"{name}: {module}"
            )
