# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The plan names the nodes on which it finishes an earlier run's work."""

import pytest

from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._engine import detection
from ansible_collections.dbfleet.upgrade.tests.unit.plugins.plugin_utils._plan.test_planner import plan

NOTE = "An earlier run has left work to finish on a."
UPGRADED = {"fleet_earlier_upgrade": {"run_id": "r1", "has_succeeded": True}}
CHANGE = {"id": "influxdb-1.3.9-1.4.3", "since": 1}


@pytest.mark.parametrize(
    ("unverified_changes", "past", "is_named"),
    [
        ([CHANGE], UPGRADED, True),
        ([], UPGRADED, False),
        ([CHANGE], {}, False),
        ([], {"fleet_hooks_pending": True}, True),
    ],
)
def test_a_node_that_already_runs_its_target(unverified_changes, past, is_named):
    facts = {
        "fleet_request": {"accept": [], "target_version": "1.4.3", "cluster": "a", "rank": 0},
        "fleet_role": "influxdb",
        "fleet_node": {"product": "influxdb", "version": "1.4.3"},
        "influxdb_node": {"state": {"unproved": unverified_changes}},
        **past,
    }
    made = plan(*detection.plan_nodes(["a"], {"a": facts}))
    assert made.verdict == "nothing"
    assert (NOTE in made.notes) == is_named
