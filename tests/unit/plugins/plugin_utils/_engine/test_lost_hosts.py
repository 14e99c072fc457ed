# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""What the plan, the report and the status say about a host that is lost before its change."""

from __future__ import annotations

from unittest.mock import Mock

import pytest
from ansible.errors import AnsibleConnectionFailure

from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._engine import detection, results
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._engine.steps import inspection
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._node.fleet import Fleet
from ansible_collections.dbfleet.upgrade.tests.unit.plugins.plugin_utils._steps.scripted import scripted


@pytest.mark.parametrize(("status", "is_reachable"), [("started", False), ("ok", True), ("failed", True)])
def test_a_preflight_that_has_not_ended_is_no_pass(status, is_reachable):
    facts = {
        "fleet_request": {"accept": [], "target_version": "1.4.3", "cluster": "a", "rank": 0},
        "fleet_node": {"product": "influxdb", "version": "1.3.9"},
        "fleet_timeline": [{"phase": "preflight", "status": status}],
    }
    assert detection.plan_nodes(["a"], {"a": facts})[0]["reachable"] == is_reachable


def test_a_host_that_is_lost_in_staging_is_refused():
    hostvars = {"lost": {}, "staged": {"fleet_ready": True}, "unplanned": {}}
    nodes = [{"name": name} for name in hostvars]
    results.refuse_lost_in_stage(nodes, ["lost", "staged"], hostvars)
    assert [node.get("outcome", {}).get("status") for node in nodes] == ["refused", None, None]


def test_a_host_that_is_lost_during_its_status_is_unreachable():
    shell = Mock(side_effect=AnsibleConnectionFailure("silent"))
    fleet, _modules = scripted(Fleet, {"shell": shell}, direction="status", ansible_failed_result={"msg": "closed"})
    inspection.record_inspection_failure(fleet)
    assert fleet.state_info["unreachable"]
