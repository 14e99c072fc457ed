# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The second comparison of the service, after the catch-up."""

import pytest

from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._products.influxdb2.steps import change
from ansible_collections.dbfleet.upgrade.tests.unit.plugins.plugin_utils._products.influxdb2.test_steps import (
    WORK,
    detected,
    inspected,
)

TASK = "Could not check task a"
CLIENTS = "Could not check whether clients are served"


@pytest.mark.parametrize(
    ("not_checked", "work", "expected"),
    [
        ([TASK, CLIENTS], WORK, [CLIENTS, "new"]),
        ([TASK], {**WORK, "made_up": []}, [TASK]),
        ([CLIENTS], WORK, [CLIENTS]),
        ([CLIENTS], {**WORK, "has_failures": True}, [CLIENTS, "new"]),
    ],
)
def test_a_task_that_has_run_meanwhile_is_checked_and_other_notes_stay(not_checked, work, expected):
    results = {"influxdb_catch_up": work, "node_service": {"not_checked": ["new"]}}
    db, _modules = detected(
        inspected("2.9.1"),
        results,
        fleet_service={"not_checked": not_checked, "awaiting_run": [TASK] if TASK in not_checked else []},
    )
    change.make_up_tasks(db)
    assert db.fleet.service["not_checked"] == expected
