# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Only a task that the trial has verified reaches the node, and the operator hears of every other query."""

import json

import pytest

from ansible_collections.dbfleet.upgrade.plugins.module_utils._errors import FleetError
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.schedule.replacements import UNFORESEEN
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._products.influxdb2.steps import change, tasks
from ansible_collections.dbfleet.upgrade.tests.unit.plugins.plugin_utils._products.influxdb2.test_conversion import (
    FOUND,
    with_settings,
)
from ansible_collections.dbfleet.upgrade.tests.unit.plugins.plugin_utils._products.influxdb2.test_downsampling import (
    BUCKETS,
    MEAN,
    entry,
)
from ansible_collections.dbfleet.upgrade.tests.unit.plugins.plugin_utils._products.influxdb2.test_steps import (
    CONVERSION,
    DIFFERS,
    SWAPPED,
    WORK,
    checked,
    detected,
    inspected,
    refusals,
)

PLAIN, OTHER = entry(name="plain"), entry(MEAN.replace("out", "other"), "other")
ODD = entry(MEAN.replace("mean", "mode"), "odd")
READY = {"memory_limit_bytes": 1}
SERVED = {"differences": [], "skipped": [], "lost_shards": [], "sentence": "same"}
FINISHED = {**READY, "problem": "", "comparison": SERVED, "served": SERVED, "version": "2.9.1", "seconds": 1.0}
CREATED = {"created": ["plain"], "stopped": [], "made_up": ["plain: 1 run"], "missed": []}


def planned(entries, trial=READY, found=FOUND, plan_only=False, **variables):
    variables["run"] = {"fleet_settings": {"plan_only": plan_only}}
    results = {"influxdb2_change_info": {**found, "queries": entries, "buckets": BUCKETS}, "influxdb_trial": trial}
    return checked(inspected("1.8.10"), results, **{"influxdb_trial": "auto", **variables})


def blocked(db):
    blockers = [one for one in db.fleet.findings if (one["id"], one["severity"]) == ("continuous-queries", "blocker")]
    return [subject.split('"')[1] for one in blockers for subject in one["subjects"]]


def saved(db, modules):
    change.back_up(db)
    [text] = [text for path, text in modules.arguments("node_note")[-1]["preceded_by"].items() if "tasks" in path]
    record = json.loads(text)
    return [task["name"] for task in record["tasks"]], [one["query"].split('"')[1] for one in record["stopped"]]


def test_only_the_rest_blocks_with_its_reason_and_the_report_has_its_text():
    assert refusals(planned([PLAIN])[0]) == []
    db, _modules = planned([PLAIN, ODD])
    blocker, note = (one for one in db.fleet.findings if one["id"] == "continuous-queries")
    assert (blocked(db), "mode()" in blocker["message"], ODD["text"] in note["message"]) == (["odd"], True, True)


def test_the_blocker_names_the_tasks_that_lose_their_input():
    reader = entry("SELECT max(mode) INTO db.year.b FROM db.year.out GROUP BY time(1d)", "reader")
    db, _modules = planned([ODD, reader, entry(MEAN.replace("out", "other"), "unrelated")])
    [message] = [one["message"] for one in db.fleet.findings if one["severity"] == "blocker"]
    assert ('read by 1 continuous query ("reader")' in message, blocked(db)) == (True, ["odd"])


@pytest.mark.parametrize(
    "options",
    [
        {"influxdb_trial": "never"},
        {"trial": {"failed": True, "msg": "Too little memory", "reason": "memory"}},
        {"influxdb_translate_queries": False},
        {"found": {**FOUND, **with_settings({"[continuous_queries] enabled": "false"})}},
    ],
)
def test_without_a_trial_or_with_the_translation_off_every_query_blocks_and_gets_none(options):
    db, modules = planned([PLAIN], **options)
    assert (blocked(db), saved(db, modules)) == (["plain"], ([], ["plain"]))


@pytest.mark.parametrize(("plan_only", "expected"), [(True, ["not-checked"]), (False, [])])
def test_a_dry_run_says_that_it_has_not_verified_the_tasks(plan_only, expected):
    db, _modules = planned([PLAIN], plan_only=plan_only)
    assert [one["id"] for one in db.fleet.findings if '"plain"' in one["message"]] == expected


VERIFIED = {"query": PLAIN["query"], "reason": ""}


@pytest.mark.parametrize(
    ("result", "verified"),
    [
        ({**FINISHED, "tasks": [VERIFIED, {"query": OTHER["query"], "reason": "it differs"}]}, ["plain"]),
        ({**FINISHED, "tasks": [VERIFIED]}, ["plain"]),
        (FINISHED, []),
        ({**FINISHED, "tasks": [VERIFIED], "version": "2.7.12"}, []),
        ({"failed": True, "msg": "Too little memory", "reason": "memory"}, []),
    ],
)
def test_a_task_without_a_good_result_of_the_trial_blocks_and_is_not_saved(result, verified):
    db, modules = planned([PLAIN, OTHER])
    modules.results["influxdb_trial"] = lambda arguments: {} if arguments.get("state") == "absent" else result
    modules.results["shell"] = {"rc": 0}
    tasks.try_restart(db)
    others = [name for name in ("plain", "other") if name not in verified]
    assert (sorted(blocked(db)), saved(db, modules)) == (sorted(others), (verified, others))


def resumed(result, version="2.9.1", **variables):
    results = {"influxdb2_tasks": result, "influxdb_catch_up": WORK}
    db, modules = detected(inspected("2.9.1", [CONVERSION]), results, **variables)
    db.fleet.plan_node = {**db.fleet.plan_node, "state": "nothing", "to": version}
    change.make_up_tasks(db)
    return db, modules


def test_a_later_run_creates_the_tasks_and_reports_the_stopped_queries():
    db, modules = resumed({**CREATED, "stopped": [{"query": "odd", "text": "SELECT mode(v)", "reason": "it is odd"}]})
    assert modules.arguments("influxdb2_tasks")[0]["backup_dir"].endswith(CONVERSION["id"])
    assert [(one["id"], one["subjects"]) for one in db.fleet.findings] == [
        ("tasks-created", ["plain"]),
        ("continuous-queries", ["odd"]),
    ]
    assert db.fleet.scheduled_work["made_up"] == CREATED["made_up"] + WORK["made_up"]


@pytest.mark.parametrize(("version", "expected"), [(CONVERSION["id"].rpartition("-")[2], [["odd"]]), ("2.9.9", [])])
def test_a_retry_of_a_finished_conversion_reports_the_stopped_queries_again(version, expected):
    stopped = [{"query": "odd", "text": "SELECT mode(v)", "reason": "it is odd"}]
    db, _modules = resumed({**CREATED, "created": [], "stopped": stopped}, version)
    assert [one["subjects"] for one in db.fleet.findings] == expected


def test_a_query_that_was_changed_during_the_run_fails_the_node_unless_it_is_accepted():
    result = {**CREATED, "stopped": [{"query": "late", "text": "SELECT max(v)", "reason": UNFORESEEN}]}
    with pytest.raises(FleetError, match="have no task: late"):
        resumed(result)
    db, _modules = resumed(result, fleet_accept=["continuous-queries"])
    assert db.fleet.findings[-1]["subjects"] == ["late"]


def test_tasks_that_cannot_be_created_fail_the_node():
    with pytest.raises(FleetError, match="status 500"):
        resumed({"failed": True, "msg": "The server responded with status 500"})


def test_a_node_that_is_about_to_be_rolled_back_gets_no_tasks():
    _db, modules = resumed(CREATED, fleet_service=DIFFERS, fleet_swap=SWAPPED)
    assert "influxdb2_tasks" not in modules.names


@pytest.mark.parametrize(("version", "expected"), [("1.8.10", ["trial-queries"]), ("2.7.12", [])])
def test_flux_is_a_trial_query_only_between_two_versions_of_2_x(version, expected):
    entries = [{"query": 'from(bucket: "b") |> range(start: -1h)'}]
    db, _modules = checked(
        inspected(version), {"influxdb_trial": READY}, influxdb_trial="auto", influxdb_trial_queries=entries
    )
    assert refusals(db) == expected


def test_flux_that_could_write_is_an_error_that_cannot_be_accepted():
    refusal = {"failed": True, "msg": "Trial query 1 could write or send: it uses to", "reason": "query"}
    entries = [{"query": 'from(bucket: "b") |> to(bucket: "c")'}]
    db, _modules = checked(
        inspected("2.7.12"), {"influxdb_trial": refusal}, influxdb_trial="auto", influxdb_trial_queries=entries
    )
    assert [one["severity"] for one in db.fleet.findings if one["id"] == "trial-queries"] == ["error"]
