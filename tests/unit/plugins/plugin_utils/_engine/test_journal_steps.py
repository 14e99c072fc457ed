# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

import pytest

from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._engine.steps.journal import journal
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._node.fleet import Fleet
from ansible_collections.dbfleet.upgrade.tests.unit.plugins.plugin_utils._steps.scripted import scripted

DAMAGE = {"id": "data-damaged", "severity": "blocker"}


@pytest.mark.parametrize(("findings", "caveat"), [([DAMAGE], ", apart from accepted damage or loss"), ([], "")])
def test_a_progress_line_does_not_call_accepted_damage_verified(findings, caveat):
    fleet, modules = scripted(Fleet, {"node_journal": {}}, fleet_findings=findings, fleet_accept=["data-damaged"])
    fleet.fingerprint = {"before": {"values": 7}, "after": {"values": 7}, "sentence": "7 values are intact"}
    journal(fleet, "finish", "ok", "7 values are intact", {"phase": "compare", "detail": "6 values are intact"})
    [(_module, event)] = modules.calls
    assert (event["detail"], event["former"]["detail"]) == (
        f"7 values are intact{caveat}",
        f"6 values are intact{caveat}",
    )
