# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Every name in tests/fixtures/released/*/interface.txt still exists.

Delete a line of those files only as "Compatibility" in CONTRIBUTING.md allows.
"""

from __future__ import annotations

from pathlib import Path

import pytest

from ansible_collections.dbfleet.upgrade.tests.tools import finding_ids, interfaces

ROOT = Path(__file__).resolve().parents[3]
RELEASED = {
    line for file in ROOT.glob("tests/fixtures/released/*/interface.txt") for line in file.read_text().splitlines()
}
FINDINGS = {line for line in RELEASED if line.startswith("finding ")}


def test_no_public_name_is_lost():
    assert {"playbook rollback", "role fleet variable fleet_accept", "module influxdb_trial"} <= RELEASED
    lost = sorted(RELEASED - FINDINGS - interfaces.names(ROOT))
    assert not lost, "\n".join(lost)


@pytest.mark.slow
def test_no_released_finding_id_is_lost():
    source = finding_ids.Source(ROOT)
    ids = {line.split()[1] for line in FINDINGS}
    assert "api-unreachable" in ids
    lost = sorted(id_ for id_ in ids if id_ not in source)
    assert not lost, "\n".join(lost)
