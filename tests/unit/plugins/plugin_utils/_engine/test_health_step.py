# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

import pytest
from ansible.errors import AnsibleConnectionFailure

from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._engine.steps import health
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._node.fleet import Fleet
from ansible_collections.dbfleet.upgrade.tests.unit.plugins.plugin_utils._steps.scripted import scripted

LOST = None


@pytest.mark.parametrize(
    ("before", "answers", "after"),
    [
        ("done", [{"problem": ""}], "done"),
        ("done", [LOST, {"problem": ""}], "done"),
        ("done", [{"problem": "It has crashed."}], "relapsed"),
        ("done", [LOST] * 3, "unknown"),
        ("done", [{"failed": True, "msg": "No space"}], "unknown"),
        ("rolled_back", [], "rolled_back"),
    ],
)
def test_a_done_node_stays_done_only_with_evidence(monkeypatch, before, answers, after):
    remaining = iter(answers)

    def answer(_arguments):
        if result := next(remaining):
            return result
        raise AnsibleConnectionFailure("No route")

    monkeypatch.setattr(health, "RETRY_SECONDS", 0)
    facts = {"fleet_outcome": {"status": before, "downtime": 2}, "fleet_health_options": {"service": "db"}}
    fleet, modules = scripted(Fleet, {"node_health_info": answer, "node_journal": {}}, **facts)
    health.check_health(fleet)
    assert (fleet.outcome["status"], fleet.outcome["downtime"]) == (after, 2)
    assert ("node_journal" in modules.names) == (after != before)
