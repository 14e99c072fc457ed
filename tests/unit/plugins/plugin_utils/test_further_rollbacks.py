# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""A rollback undoes the latest rollout once, and an earlier upgrade only if the operator names its version."""

import base64
import json
import time

import pytest

from ansible_collections.dbfleet.upgrade.plugins.module_utils._host import journal
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._engine import awaited, detection, refused_upgrades, undo
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._engine.playbook_command import PlaybookCommand
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._engine.steps import earlier_runs
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._node.fleet import Fleet
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._node.state import record_state
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._plan.table import table
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._products.registry import BY_ROLE
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._report.model import build
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._report.next_steps import next_steps
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._versions import is_later
from ansible_collections.dbfleet.upgrade.tests.unit.plugins.plugin_utils._engine.test_earlier_runs import (
    attempt,
    checked,
    shell,
)
from ansible_collections.dbfleet.upgrade.tests.unit.plugins.plugin_utils._engine.test_run_start import started
from ansible_collections.dbfleet.upgrade.tests.unit.plugins.plugin_utils._plan import test_planner as planner
from ansible_collections.dbfleet.upgrade.tests.unit.plugins.plugin_utils._steps.scripted import scripted

EARLIER = {"id": "influxdb-1.2.4-1.3.9", "source": "1.2.4", "target": "1.3.9"}
LATER = {"id": "influxdb-1.3.9-1.4.3", "source": "1.3.9", "target": "1.4.3"}
REVISION = {"id": "influxdb-1.3.9_1-1.3.9_2", "source": "1.3.9", "target": "1.3.9"}
COUCHDB = {"id": "couchdb-3.2.2-3.3.1", "source": "3.2.2", "target": "3.3.1"}
COMMAND = "ansible-playbook dbfleet.upgrade.rollback -i INVENTORY"


def record(directory, run_id, phase, change=None, state="started", age=0):
    data = {**change, "change": change["id"], "package": ""} if change else {}
    journal.append(str(directory / journal.NAME), journal.entry(run_id, phase, state, "", data, time.time() - age))


def detected(directory, version, last, recorded="", unfinished=None, undo_change=None, **run):
    """Return a node after the detection of a rollback."""
    fleet, _modules = scripted(
        Fleet,
        {"shell": shell},
        fleet_state_dir=str(directory),
        fleet_journal_size=1,
        fleet_role="influxdb",
        fleet_target_version="",
        fleet_node={"version": version},
        fleet_recovery={"unfinished": unfinished, "last": last},
        run={"fleet_run": {"direction": "rollback", **run}, "fleet_settings": {"report_dir": str(directory / "out")}},
    )
    earlier_runs.read_latest_upgrade(fleet)
    name = "downgraded" if undo_change else "consistent"
    record_state(fleet, {"name": name, "is_sound": True, "undo": undo_change, "latest": recorded})
    return fleet


@pytest.mark.parametrize(
    ("phases", "change", "version", "last", "is_rolled_back"),
    [
        pytest.param(["upgrade"], LATER, "1.4.3", LATER, False, id="first rollback"),
        pytest.param(["upgrade", "rollback"], LATER, "1.3.9", EARLIER, True, id="second rollback"),
        pytest.param(["upgrade", "rollback"], LATER, "1.3.9", None, True, id="earlier backup removed"),
        pytest.param(["upgrade", "rollback"], LATER, "1.2.4", None, True, id="gone back further"),
        pytest.param(["upgrade", "rollback"], LATER, "1.4.3", LATER, False, id="rollback failed"),
        pytest.param(["backup"], LATER, "1.3.9", EARLIER, True, id="ended before the swap"),
        pytest.param(["upgrade"], LATER, "1.4.3", None, False, id="backup removed"),
        pytest.param(["upgrade"], REVISION, "1.3.9", REVISION, False, id="revision"),
        pytest.param(["upgrade"], REVISION, "1.3.9", None, False, id="backup of the revision removed"),
        pytest.param(["upgrade", "rollback"], REVISION, "1.3.9", EARLIER, True, id="revision undone"),
    ],
)
def test_only_the_latest_upgrade_is_undone(tmp_path, phases, change, version, last, is_rolled_back):
    record(tmp_path, "r1", "upgrade", EARLIER)
    for phase in phases:
        record(tmp_path, "r2", phase, change)
    fleet = detected(tmp_path, version, last)
    assert (fleet.is_rolled_back, fleet.recovery["last"]) == (is_rolled_back, None if is_rolled_back else last)


@pytest.mark.parametrize(("recorded", "last"), [(LATER["id"], None), (EARLIER["id"], EARLIER), ("", EARLIER)])
def test_without_a_journal_the_record_of_changes_decides(tmp_path, recorded, last):
    assert detected(tmp_path, "1.3.9", EARLIER, recorded).recovery["last"] == last


@pytest.mark.parametrize(
    "case",
    [{"returns_to": "1.2.4"}, {"undoes": ["r1"]}, {"undo_change": EARLIER}, {"unfinished": EARLIER}],
    ids=["named version", "named run", "downgraded from outside", "interrupted"],
)
def test_an_earlier_upgrade_can_still_be_undone(tmp_path, case):
    record(tmp_path, "r2", "upgrade", LATER)
    record(tmp_path, "r3", "rollback")
    assert detected(tmp_path, "1.3.9", EARLIER, **case).recovery["last"] == EARLIER


def test_a_node_at_the_named_version_stays(tmp_path):
    fleet = detected(tmp_path, "1.3.9", EARLIER, returns_to="1.3.9")
    assert (fleet.is_rolled_back, fleet.recovery["last"]) == (True, None)


@pytest.mark.parametrize("is_rolled_back", [True, False])
def test_a_node_that_is_rolled_back_needs_no_backup(is_rolled_back, monkeypatch):
    monkeypatch.setattr(detection, "read_note", lambda _result: {"changes": [EARLIER["id"]]})
    facts = {
        "fleet_request": {"accept": [], "target_version": "", "cluster": "a", "rank": 0},
        "fleet_node": {"version": "1.3.9", "cluster": "a"},
        "fleet_is_rolled_back": is_rolled_back,
    }
    [node] = detection.plan_nodes(["a"], {"a": facts}, "rollback")
    assert (node["rolled_back"], node["rollback_removed"]) == (is_rolled_back, not is_rolled_back)


def test_a_rollout_is_awaited_until_the_next_upgrade_of_the_node(tmp_path):
    command = {"command": awaited.write_command(str(tmp_path), "influxdb", "1.4.3")}
    shell(command)
    assert list(tmp_path.iterdir()) == []

    record(tmp_path, "r1", "upgrade", EARLIER, age=60)
    shell(command)
    assert detected(tmp_path, "1.3.9", EARLIER).latest_upgrade["awaited"] == "1.4.3"
    record(tmp_path, "r2", "upgrade", LATER)
    assert detected(tmp_path, "1.4.3", LATER).latest_upgrade["awaited"] == ""


def test_an_upgrade_that_preflight_has_refused_is_awaited_too(tmp_path):
    record(tmp_path, "r1", "upgrade", EARLIER, age=60)
    refused_upgrades.add(str(tmp_path / "out"), {("influxdb", "rack/other"): "1.4.3"})
    [of_other_host] = (tmp_path / "out/refused").iterdir()
    of_other_host.write_text("never read")
    assert detected(tmp_path, "1.3.9", EARLIER).latest_upgrade["awaited"] == ""

    host = detected(tmp_path, "1.3.9", EARLIER).host.name
    refused_upgrades.add(str(tmp_path / "out"), {("influxdb", host): "1.4.3"})
    refused_upgrades.add(str(tmp_path / "out"), {("couchdb", host): "3.3.1"})
    assert detected(tmp_path, "1.3.9", EARLIER).latest_upgrade["awaited"] == "1.4.3"
    record(tmp_path, "r2", "upgrade", LATER, age=-5)
    assert detected(tmp_path, "1.4.3", LATER).latest_upgrade["awaited"] == ""


def test_a_postponed_node_is_refused_if_the_rollout_cannot_be_noted():
    plan = {"nodes": [{"name": "a", "to": "1.4.3"}]}
    full_disk = {"rc": 1, "stdout": "", "stderr": "No space left on device"}
    fleet, _modules = scripted(Fleet, {"shell": full_disk}, run={"fleet_planning": {"plan": plan}})
    earlier_runs.postpone(fleet)
    assert (fleet.outcome["status"], "No space left" in fleet.outcome["reason"]) == ("refused", True)


@pytest.mark.parametrize(
    ("requested", "conversion", "snapshot", "is_refused"),
    [
        ("snapshot", None, {"is_due": True, "taken": "today"}, True),
        ("snapshot", None, {"is_due": False, "taken": ""}, True),
        ("snapshot", None, {"is_due": False, "taken": "today"}, False),
        ("snapshot", {"discarded": False}, None, True),
        ("snapshot", {"discarded": True}, None, False),
        ("keep", None, None, False),
    ],
)
@pytest.mark.parametrize("role", ["influxdb", "influxdb2"])
def test_the_snapshot_is_refused_after_a_rollback_that_kept_the_data(role, requested, conversion, snapshot, is_refused):
    record = {"msg": "file not found"}
    if conversion:
        record = {"content": base64.b64encode(json.dumps(conversion).encode()).decode()}
    settings = {"data_dir": "/d", "wal_dir": "/w", "meta_dir": "/m"}
    product = BY_ROLE[role]
    db, _modules = scripted(
        product.scope,
        {"slurp": record, "influxdb_snapshot_info": snapshot},
        influxdb_rollback_data=requested,
        fleet_earlier_rollback={"change": LATER["id"]},
        **{f"{role}_node": {"version": "1.3.9", "settings": settings}},
    )
    assert [finding["id"] for finding in product.check_rolled_back(db)] == ["snapshot-unusable"] * is_refused


@pytest.mark.parametrize(
    ("version", "other", "expected"),
    [("1.10.0", "1.9.9", True), ("2.0.0", "1.12.4", True), ("1.4.3-1", "1.4.3", False), ("1.3.9", "1.4.3", False)],
)
def test_versions_are_ordered_by_their_numbers(version, other, expected):
    assert is_later(version, other) is expected


@pytest.mark.parametrize(
    ("settings", "error"),
    [
        ({"rollback_version": "v1.3.9"}, ""),
        ({"rollback_version": " "}, "fleet_rollback_version is empty"),
        ({"rollback_version": 1.1}, "fleet_rollback_version is the number 1.1"),
        ({"rollback_version": "1.1"}, "fleet_rollback_version is '1.1'"),
        ({"rollback_run": []}, "fleet_rollback_run is empty"),
        ({"rollback_run": " , "}, "fleet_rollback_run is empty"),
        ({"rollback_run": [""]}, "fleet_rollback_run is empty"),
        ({"rollback_run": [None]}, "fleet_rollback_run is empty"),
        ({"rollback_version": "1.3.9", "rollback_run": "20300131T020000Z-7"}, "are both set"),
    ],
)
def test_an_unclear_goal_is_bad_input(settings, error):
    result = started("rollback", settings=settings)
    assert (error in result["error"], bool(result["error"])) == (True, bool(error))


def upgraded(name, change, cluster="", run=None, began=None, awaited_target="", **facts):
    """Return a planner's node whose latest upgrade is a change. LATER came after the others."""
    began = began or (200 if change is LATER else 100)
    latest = {**change, "runs": [run or f"run of {name}"], "began": began, "awaited": awaited_target}
    product = change["id"].partition("-")[0]
    defaults = {"product": product, "version": change["target"], "last": change, "latest_upgrade": latest}
    return planner.node(name, cluster, **{**defaults, **facts})


def undone(name, change, cluster="", **facts):
    return upgraded(name, change, cluster, version=change["source"], last=None, rolled_back=True, **facts)


def cleaned(name, change, cluster=""):
    return upgraded(name, change, cluster, last=None, rollback_removed=True)


def dead(name, cluster=""):
    return planner.node(name, cluster, version="", reachable=False)


def rolled_back(plan):
    return sorted(name for wave in plan.waves for name in wave)


def commands(plan):
    remedies = [finding.remedy for finding in plan.findings if finding.id == "rollouts-differ"]
    return [remedy.partition(f"\n{COMMAND} ")[2] for remedy in remedies]


@pytest.mark.parametrize(
    ("nodes", "expected"),
    [
        pytest.param([upgraded("a", LATER), upgraded("b", LATER, began=900)], ["a", "b"], id="several runs"),
        pytest.param([upgraded("a", LATER, run="r"), upgraded("b", COUCHDB, run="r")], ["a", "b"], id="two products"),
        pytest.param(
            [upgraded("a", LATER), upgraded("b", COUCHDB, run="r"), upgraded("c", LATER, run="r")],
            ["a", "b", "c"],
            id="two products in several runs",
        ),
        pytest.param([upgraded("a1", LATER, "a"), upgraded("a2", EARLIER, "a")], ["a1"], id="part of a cluster"),
        pytest.param([undone("a1", LATER, "a"), upgraded("a2", EARLIER, "a")], [], id="that again"),
        pytest.param([undone("a1", LATER, "a"), cleaned("a2", EARLIER, "a")], [], id="that after a cleanup"),
        pytest.param([upgraded("a", LATER), cleaned("b", EARLIER)], ["a"], id="canary after a cleanup"),
        pytest.param([undone("a", LATER), upgraded("b", EARLIER)], [], id="canary rolled back automatically"),
        pytest.param([undone("a", LATER), upgraded("b", LATER)], ["b"], id="retry"),
        pytest.param([undone("a", LATER), upgraded("b", EARLIER, began=900)], ["b"], id="upgraded since"),
    ],
)
def test_one_rollout_is_undone_without_a_finding(nodes, expected):
    plan = planner.back(*nodes)
    assert (rolled_back(plan), planner.ids(plan)) == (expected, [])


@pytest.mark.parametrize(
    ("nodes", "expected"),
    [
        pytest.param(
            [upgraded("b", EARLIER), upgraded("a", LATER), upgraded("c", EARLIER)],
            ["-e fleet_hosts=a -e fleet_rollback_version=1.3.9", "-e fleet_hosts=b,c -e fleet_rollback_version=1.2.4"],
            id="paused after the canary",
        ),
        pytest.param(
            [upgraded("a", REVISION, began=300), upgraded("b", EARLIER)],
            ["-e fleet_hosts=a", "-e fleet_hosts=b -e fleet_rollback_version=1.2.4"],
            id="revision",
        ),
        pytest.param(
            [undone("a", LATER), upgraded("b", COUCHDB)],
            ["-e fleet_hosts=b -e fleet_rollback_version=3.2.2"],
            id="earlier rollout of another product",
        ),
        pytest.param(
            [dead("a1", "a"), upgraded("a2", EARLIER, "a", awaited_target="1.4.3")],
            ["-e fleet_hosts=a1 -e fleet_rollback_version=1.3.9", "-e fleet_hosts=a2 -e fleet_rollback_version=1.2.4"],
            id="only upgraded member unreachable",
        ),
        pytest.param(
            [upgraded("a2", EARLIER, "a", awaited_target="1.4.3", has_outside_peers=True)],
            ["", "-e fleet_hosts=a2 -e fleet_rollback_version=1.2.4"],
            id="only upgraded member excluded",
        ),
        pytest.param(
            [upgraded("a", EARLIER, awaited_target="1.4.3")],
            ["-e fleet_hosts=a -e fleet_rollback_version=1.2.4"],
            id="later upgrade refused",
        ),
        pytest.param(
            [upgraded("a", REVISION, run="r1", awaited_target="1.4.3")],
            ["-e fleet_hosts=a -e fleet_rollback_run=r1"],
            id="that after a revision",
        ),
    ],
)
def test_different_rollouts_are_refused_with_a_command_for_each(nodes, expected):
    plan = planner.back(*nodes)
    assert (plan.verdict, plan.waves, commands(plan)) == ("refused", (), expected)


@pytest.mark.parametrize("follows_plan", [True, False])
def test_the_next_steps_are_the_commands_of_this_run_for_each_rollout(follows_plan):
    given = {"inventory": ["hosts.yml"], "extra_vars": ["fleet_product=influxdb influxdb_password=s3cr3t"]}
    command = PlaybookCommand(given, {})
    options = {"rollback_command": command.rollback(), "omitted_options": list(command.omitted())}
    nodes = [upgraded("a", LATER), upgraded("b", EARLIER)]
    plan = planner.plan(*nodes, direction="rollback", path="influxdb", target_version="", **options)
    report = build({"id": "r1"}, plan.to_dict(), [{"name": name, "status": "refused"} for name in "ab"])

    first, second = next_steps(report, follows_plan)
    assert first.splitlines() == [
        "To undo the upgrade of a to 1.4.3 (add -e influxdb_password as in this run):",
        "ansible-playbook dbfleet.upgrade.rollback -i hosts.yml -e fleet_product=influxdb"
        " -e fleet_hosts=a -e fleet_rollback_version=1.3.9",
    ]
    assert [entry["steps"] for entry in report["next"]] == [[first, second]]
    assert "rollouts-differ" in table(plan)


def test_a_dead_member_does_not_stop_a_fully_upgraded_cluster():
    plan = planner.back(dead("a1", "a"), upgraded("a2", LATER, "a"), upgraded("a3", LATER, "a"))
    assert (rolled_back(plan), commands(plan)) == (["a2", "a3"], [])


def test_a_member_waits_for_one_whose_rollback_is_refused():
    locked = upgraded("a2", LATER, "a", findings=[planner.found("lock-held", "error")])
    plan = planner.back(upgraded("a1", EARLIER, "a"), locked)
    assert [node.state for node in plan.nodes] == ["nothing", "refused"]


@pytest.mark.parametrize(
    ("nodes", "version", "expected", "problem"),
    [
        ([upgraded("a", EARLIER), undone("b", EARLIER)], "1.2.4", ["a"], ""),
        ([upgraded("a", LATER), undone("b", EARLIER)], "1.3.9", ["a"], ""),
        ([upgraded("a", LATER)], "1.2.4", [], "returns it to 1.3.9 and not to 1.2.4"),
        ([upgraded("a", LATER)], "1.4.0", [], "cannot return to 1.4.0"),
        ([upgraded("a", LATER, last=None)], "1.3.9", [], "has no upgrade to undo"),
        ([undone("a", LATER)], "1.30.9", [], "older than 1.30.9"),
        ([upgraded("a", LATER, unfinished={**LATER, "one_way": True})], "1.3.9", [], "cannot be undone"),
    ],
)
def test_a_named_version_is_reached_or_refused(nodes, version, expected, problem):
    plan = planner.plan(*nodes, direction="rollback", path="influxdb", target_version="", rollback_version=version)
    assert rolled_back(plan) == expected
    assert [problem in finding.message for finding in plan.findings] == ([True] if problem else [])


def test_an_upgrade_continues_the_runs_that_installed_its_target_or_failed_to(tmp_path):
    attempt(tmp_path, "r1", "1.2.4", "1.3.9")
    assert checked(tmp_path, "1.3.9", "1.2.4").earlier_runs == []
    attempt(tmp_path, "r2", "1.3.9", "1.4.3", error="It broke")
    assert checked(tmp_path, "1.3.9", "1.2.4").earlier_runs == ["r2"]
    attempt(tmp_path, "r3", "1.3.9", "1.4.3")
    assert checked(tmp_path, "1.4.3", "1.3.9").earlier_runs == ["r2", "r3"]
    assert checked(tmp_path, "1.4.3").earlier_runs == []  # after a cleanup
    record(tmp_path, "r4", "rollback")
    assert checked(tmp_path, "1.3.9", "1.2.4").earlier_runs == []


def test_a_report_names_its_whole_rollout(tmp_path):
    first, retry = "20300131T020000Z-7", "20300131T030000Z-8"
    continues = undo.continued_runs(["a", "b"], {"a": {"fleet_earlier_runs": [first]}, "b": {}})
    (tmp_path / "report.json").write_text(json.dumps({"schema": 1, "run": {"id": retry, "continues": continues}}))
    assert undo.run_ids(str(tmp_path)) == [first, retry]
