# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""A rollback that follows another one does not undo the upgrade before by accident."""

import pytest

from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._engine import detection
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._products.influxdb.steps import preflight
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._products.influxdb.verification import (
    older_snapshot_findings,
)
from ansible_collections.dbfleet.upgrade.tests.unit.plugins.plugin_utils._plan import test_planner as planner
from ansible_collections.dbfleet.upgrade.tests.unit.plugins.plugin_utils._products.influxdb import (
    test_step_conditions as influxdb,
)
from ansible_collections.dbfleet.upgrade.tests.unit.plugins.plugin_utils._products.influxdb2 import (
    test_steps as influxdb2,
)
from ansible_collections.dbfleet.upgrade.tests.unit.plugins.plugin_utils._steps.scripted import RUN

EARLIER = {"id": "influxdb-1.3.9-1.4.3", "source": "1.3.9", "target": "1.4.3"}
LATER = {"id": "influxdb-1.4.3-1.8.10", "source": "1.4.3", "target": "1.8.10"}
EARLIER_APPLIED = {"id": EARLIER["id"], "phase": "applied", "stopped": True}
LATER_UNDONE = {"id": LATER["id"], "phase": "undone", "stopped": True}
COUCHDB_APPLIED = {"id": "cloudant_db-3.2.2-3.3.1", "phase": "applied", "stopped": True}
SNAPSHOT = {"influxdb_snapshot_info": {"in_use": True, "restore_problem": "", "taken": "noon"}}


def influxdb_node(changes, unfinished=None, **variables):
    record = {**influxdb.NODE, "state": {**influxdb.NODE["state"], "changes": changes}}
    db, _modules = influxdb.node(
        SNAPSHOT,
        direction="rollback",
        influxdb_node=record,
        fleet_node={"stages_rollback": True},
        fleet_kept={"unfinished": unfinished, "last": EARLIER},
        **{"influxdb_rollback_data": "snapshot", **variables},
    )
    return db


def severities(db):
    return [finding["severity"] for finding in db.fleet.findings if finding["id"] == "snapshot-restore"]


@pytest.mark.parametrize(
    ("changes", "expected"),
    [
        ([EARLIER_APPLIED, LATER_UNDONE], ["blocker", "warning"]),
        ([EARLIER_APPLIED, LATER_UNDONE, COUCHDB_APPLIED], ["blocker", "warning"]),
        ([EARLIER_APPLIED], ["warning"]),
        ([LATER_UNDONE, EARLIER_APPLIED], ["warning"]),
        ([EARLIER_APPLIED, {**LATER_UNDONE, "stopped": False}], ["warning"]),
        ([EARLIER_APPLIED, {**COUCHDB_APPLIED, "phase": "undone"}], ["warning"]),
        # Someone has installed the node's version by hand.
        ([{**EARLIER_APPLIED, "phase": "undone"}], ["warning"]),
        ([EARLIER_APPLIED, {**LATER_UNDONE, "phase": "applied"}], ["warning"]),
        ([], ["warning"]),
    ],
)
def test_the_snapshot_of_the_upgrade_before_needs_consent(changes, expected):
    db = influxdb_node(changes)
    preflight.preflight(db)
    assert severities(db) == expected


def test_a_plain_rollback_still_goes_back_a_further_upgrade():
    db = influxdb_node([EARLIER_APPLIED, LATER_UNDONE], influxdb_rollback_data="keep")
    preflight.preflight(db)
    assert severities(db) == []


@pytest.mark.parametrize(
    "case",
    [{"unfinished": LATER}, {"run": {"fleet_run": {**RUN, "direction": "rollback", "undoes": ["r0"]}}}],
    ids=["unverified rollback", "named run"],
)
def test_no_consent_is_needed_if_the_upgrade_is_clear(case):
    db = influxdb_node([EARLIER_APPLIED, LATER_UNDONE], **case)
    assert older_snapshot_findings(db.fleet, db.node) == []


def test_the_data_from_before_a_conversion_needs_consent_too():
    found = influxdb2.inspected("2.9.1", [influxdb2.CONVERSION])
    found["node"]["state"]["changes"] = [
        {"id": influxdb2.CONVERSION["id"], "phase": "applied", "stopped": True},
        {"id": "influxdb2-2.9.1-2.9.2", "phase": "undone", "stopped": True},
    ]
    db, _modules = influxdb2.checked(found, direction="rollback", influxdb_rollback_data="snapshot")
    assert severities(db) == ["blocker", "warning"]


@pytest.mark.parametrize(("changes", "expected"), [([EARLIER_APPLIED, LATER_UNDONE], True), ([EARLIER_APPLIED], False)])
def test_the_planner_learns_that_a_node_is_rolled_back(changes, expected):
    facts = {
        "fleet_wish": {"accept": [], "target_version": "", "cluster": "a", "rank": 0},
        "fleet_role": "influxdb",
        "fleet_kept": {"unfinished": None, "last": EARLIER},
        "influxdb_node": {"state": {"changes": changes}},
    }
    [node] = detection.plan_nodes(["a"], {"a": facts}, "rollback")
    assert node["rolled_back"] is expected


@pytest.mark.parametrize(("unverified", "state"), [([{"id": LATER["id"], "since": 1}], "nothing"), ([], "upgrade")])
def test_a_member_waits_for_one_whose_rollback_is_unverified(unverified, state):
    facts = {
        "fleet_wish": {"accept": [], "target_version": "", "cluster": "a", "rank": 0},
        "fleet_role": "influxdb",
        "fleet_node": {"product": "influxdb", "version": "1.4.3", "cluster": "a"},
        "influxdb_node": {"state": {"unproved": unverified}},
    }
    [other] = detection.plan_nodes(["a2"], {"a2": facts}, "rollback")
    assert states(planner.back(member("a1"), other)) == {"a1": state, "a2": "nothing"}


def member(name, cluster="a", **facts):
    return planner.node(name, cluster, **{"version": "1.4.3", "last": EARLIER, **facts})


def states(plan):
    return {node.name: node.state for node in plan.nodes}


def test_a_member_waits_for_one_whose_rollback_is_refused():
    locked = member("a2", version="1.8.10", last=LATER, findings=[planner.found("lock-held", "error")])
    assert states(planner.back(member("a1"), locked)) == {"a1": "nothing", "a2": "refused"}


@pytest.mark.parametrize(
    "unknown",
    [{"reachable": False}, {"version": "", "findings": [planner.found("detection-failed", "error")]}],
    ids=["unreachable", "undetected"],
)
def test_a_member_is_not_rolled_back_again_while_another_is_unknown(unknown):
    plan = planner.back(
        member("a1", rolled_back=True),
        member("a2", last=None, **unknown),
        member("b1", "b", rolled_back=True),
    )
    assert states(plan) == {"a1": "refused", "a2": "refused", "b1": "upgrade"}
    [error] = [finding for finding in plan.findings if finding.node == "a1"]
    assert error.id == "cluster-incomplete"
    assert (
        error.remedy == "Fix a2 first. To undo the previous upgrade too, and return to 1.3.9, exclude a2 with --limit"
    )


@pytest.mark.parametrize(
    ("facts", "options"),
    [({}, {}), ({"rolled_back": True, "unfinished": EARLIER}, {}), ({"rolled_back": True}, {"rollback_run": ["r0"]})],
    ids=["first rollback", "interrupted", "named run"],
)
def test_an_unreachable_member_stops_no_other_rollback(facts, options):
    nodes = [member("a1", **facts), member("a2", last=None, reachable=False)]
    plan = planner.plan(*nodes, direction="rollback", path="influxdb", target_version="", **options)
    assert states(plan) == {"a1": "upgrade", "a2": "refused"}
