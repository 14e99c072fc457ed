# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A run waits for the package manager before it drains or stops a node."""

import pytest

from ansible_collections.dbfleet.upgrade.plugins.module_utils._errors import FleetError
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._engine.steps import change
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._node.fleet import Fleet
from ansible_collections.dbfleet.upgrade.tests.unit.plugins.plugin_utils._steps.scripted import scripted

RESULTS = {"node_journal": {"package_lock": "apt-get"}, "node_hold": {"failed": True, "msg": "still locked"}}
NODE = {"fleet_plan_node": {"from": "1", "to": "2", "one_way": False}, "fleet_request": {"hooks": {"before_node": "f"}}}


@pytest.mark.parametrize(
    ("step", "variables"),
    [
        (change.enter_phase, {"fleet_phase": "backup"}),
        (change.enter_phase, {"fleet_phase": "upgrade"}),
        (change.enter_hook, {"fleet_hook": "before_node"}),
        (change.enter_rollback, {"direction": "rollback"}),
    ],
)
def test_a_timeout_holds_back_the_node_and_its_cluster(step, variables):
    fleet, modules = scripted(Fleet, RESULTS, **NODE, **variables)
    with pytest.raises(FleetError, match="still locked"):
        step(fleet)
    assert "apt-get" in modules.arguments("node_journal")[-1]["detail"] and not fleet.steps and not fleet.swap


@pytest.mark.parametrize(
    ("step", "variables"),
    [
        (change.enter_phase, {"fleet_phase": "verify"}),
        (change.enter_phase, {"fleet_phase": "upgrade", "fleet_node": {"binary": "/opt/influxd"}}),
        (change.enter_rollback, {}),
    ],
)
def test_what_may_not_need_the_package_manager_does_not_wait(step, variables):
    fleet, modules = scripted(Fleet, RESULTS, **NODE, **variables)
    step(fleet)
    assert set(modules.names) == {"node_journal"}
    assert "note" not in [one["state"] for one in modules.arguments("node_journal")]
