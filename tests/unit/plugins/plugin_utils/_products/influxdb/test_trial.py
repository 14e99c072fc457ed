# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Refusals and verdicts of a rehearsal."""

from __future__ import annotations

from types import SimpleNamespace

import pytest

from ansible_collections.dbfleet.upgrade.plugins.module_utils._evidence import not_checked
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._products.influxdb import trial
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._products.influxdb.steps.trial import note_missing_trial
from ansible_collections.dbfleet.upgrade.tests.unit.plugins.module_utils import evidence

NODE = {"version": "1.8.10", "peers": [], "resume": None, "config_error": None, "server": {"version": "1.8.10"}}
SAME = {"before": {"values": 2}, "after": {"values": 2}, "sentence": "2 values verified"}
PARTLY = {**SAME, "skipped": ["shard 3"]}
RESULT = {"problem": "", "comparison": SAME, "version": "1.12.4", "startup_seconds": 1.5, "peak_memory_bytes": 9 << 20}


@pytest.mark.parametrize(
    ("facts", "reason"),
    [
        ({}, ""),
        ({"version": "0.11.1"}, "Raft store"),
        ({"shards": {"b1": ["db/default/1"]}}, "b1 or bz1"),
        ({"version": "1.8.10-c1.1.2"}, "production cluster"),
        ({"version": ""}, "No standalone InfluxDB"),
        ({"version": "1.12.5"}, "a later 1.x"),
        ({"resume": {"target": "1.12.4"}}, "unfinished"),
        ({"server": None, "api": {"message": "Wrong password."}}, "Wrong password"),
    ],
)
def test_refusals(facts, reason):
    found = trial.trial_refusal(NODE | facts, "1.12.4", {"conffiles": {}})
    assert reason in found
    assert bool(found) == bool(reason)


@pytest.mark.parametrize(
    ("result", "accept", "line"),
    [
        ({}, [], "passed: 2 values verified; start-up 1.5 s; peak memory 9 MiB"),
        ({"comparison": PARTLY}, [], "failed: The data was only partly compared"),
        ({"comparison": PARTLY}, ["verification-partial"], "partial: 2 values verified; not compared: shard 3"),
        ({"comparison": {**SAME, "differences": ["x"]}}, ["verification-partial"], "failed: The data comparison found"),
        ({"comparison": {}}, [], "failed: The data was not compared"),
        ({"version": "1.8.10"}, [], "failed: The trial server reports version 1.8.10"),
        (None, [], "failed: The node became unreachable"),
    ],
)
def test_verdicts(result, accept, line):
    outcome = {} if result is None else trial.trial_outcome(RESULT | result, "1.12.4", accept)
    facts = {"fleet_node": NODE, "fleet_request": {"target_version": "1.12.4"}, "fleet_outcome": outcome}
    report = trial.trial_report(["db1"], {"db1": facts}, "run")
    assert trial.trial_lines(report)[0].startswith(f"db1 (1.8.10 -> 1.12.4) {line}")
    assert report["failed"] == (["db1"] if line.startswith("failed") else [])


SERVED = {"differences": [], "skipped": [], "lost_shards": [], "sentence": "2 values are served"}
PASSED = {**RESULT, "served": SERVED, "seconds": 3}
LOSS = {**PASSED, "served": {**SERVED, "differences": ["Shard 1"]}, "comparison": {**SAME, "differences": ["Shard 1"]}}
SURPLUS = {**LOSS, "served": {**LOSS["served"], "surplus": ["Shard 1"]}}
READING = {"rows": 2, "seconds": 0.5, "error": "no such function"}
QUERY = {"name": "panel", "live": READING, "trial": READING, "different_rows": 1, "examples": ["m v=1", ""]}
NO_MEMORY = {"msg": "Not enough free memory. What to do: free some.", "reason": "memory"}


@pytest.mark.parametrize(
    ("result", "policy", "expected"),
    [
        ({"memory_limit_bytes": 1}, "auto", []),
        (PASSED, "auto", []),
        (LOSS, "auto", [("trial-loss", "blocker")]),
        (SURPLUS, "auto", [("trial-surplus", "blocker")]),
        (NO_MEMORY, "auto", [("trial-skipped", "warning")]),
        (NO_MEMORY, "always", [("trial-skipped", "error")]),
        (
            {**PASSED, "problem": "It reached its memory limit.", "reason": "memory"},
            "auto",
            [("trial-skipped", "warning")],
        ),
        ({**PASSED, "problem": "It exited."}, "auto", [("trial-failed", "blocker")]),
        ({"msg": "Raft", "reason": "unsupported"}, "auto", [("trial-skipped", "info")]),
        ({"msg": "influxdb_trial is yes", "reason": "unsupported"}, "yes", [("trial-skipped", "error")]),
        ({**PASSED, "problem": "Too few files.", "reason": "limit"}, "auto", [("trial-limit", "blocker")]),
        ({**PASSED, "served": {**SERVED, "skipped": ["db/rp/1 (timeout)"]}}, "auto", [("not-checked", "info")]),
        ({}, "auto", [("trial-failed", "blocker")]),
    ],
)
def test_findings_of_a_change(result, policy, expected):
    found = trial.trial_outcome(result, "1.12.4", [], policy)["findings"]
    has_no_trial = any(name in ("trial-skipped", "trial-failed", "trial-limit") for name, _severity in expected)
    gap = [("not-checked", "info")] if has_no_trial else []
    assert [(item["id"], item["severity"]) for item in found] == expected + gap


@pytest.mark.parametrize(
    "variant",
    evidence.spoiled({**PASSED, "memory_limit_bytes": 1}, ["problem", "served", "version"])
    + evidence.spoiled({**PASSED, "memory_limit_bytes": 1}, ["comparison"])[:1],
    ids=str,
)
def test_an_incomplete_result_is_a_failed_trial(variant):
    outcome = trial.trial_outcome(variant.sources, "1.12.4", [], "auto")
    assert (outcome["status"], outcome["findings"][0]["id"]) == ("failed", "trial-failed")


def test_the_findings_of_the_node_decide_a_rehearsal():
    gap = not_checked("the subscriptions", "no answer")
    blocker = {"id": "trial-logins", "severity": "blocker", "message": "A login is refused", "remedy": "grant"}
    outcome = trial.trial_outcome({**PASSED, "findings": [gap]}, "1.12.4", [])
    assert (outcome["status"], outcome["not_checked"]) == ("passed", [gap["message"]])
    assert trial.trial_outcome({**PASSED, "findings": [blocker]}, "1.12.4", [])["status"] == "failed"


@pytest.mark.parametrize(
    ("direction", "node", "recovery", "cause"),
    [
        ("upgrade", {"server": None}, {}, "does not respond"),
        ("upgrade", {"resume": {"target": "1.12.4"}}, {}, "interrupted"),
        ("upgrade", {"version": "1.12.4"}, {}, None),
        ("rollback", {"version": "2.9.1"}, {"last": {"source": "1.8.10"}}, "from 2.x to 1.x"),
        ("rollback", {}, {}, None),
        ("recover", {}, {"unfinished": {"source": "1.8.10"}}, "interrupted"),
    ],
)
def test_a_change_without_a_trial_is_not_checked(direction, node, recovery, cause):
    fleet = SimpleNamespace(direction=direction, findings=[], is_at_target="1.12.4".__eq__, is_downgrade=False)
    fleet.recovery = {"last": None, "unfinished": None, **recovery}
    db = SimpleNamespace(fleet=fleet, node=NODE | node, tries=False, restores=False)
    note_missing_trial(db)
    note_missing_trial(db)
    assert [cause in item["message"] for item in fleet.findings] == ([True] if cause else [])


@pytest.mark.parametrize(
    ("target", "policy", "reason"), [("1.3.9", "auto", ""), ("0.11.1", "auto", "Raft"), ("1.12.4", "never", "never")]
)
def test_a_change_may_go_to_an_earlier_version(target, policy, reason):
    found = trial.trial_refusal(NODE, target, {}, policy)
    assert (reason in found, bool(found)) == (True, bool(reason))


@pytest.mark.parametrize(("accept", "status"), [([], "failed"), (["trial-loss"], "partial")])
def test_a_rehearsal_may_accept_a_loss(accept, status):
    assert trial.trial_outcome(LOSS, "1.12.4", accept)["status"] == status


@pytest.mark.parametrize(
    ("result", "status", "text"),
    [
        ("same", "passed", "takes 0.500 s now and 0.500 s on 1.12.4, and returns the same 2 rows"),
        ("changing", "passed", "not compared"),
        ("differs", "failed", "differs in 1 row, such as m v=1 -> nothing"),
        ("fails", "failed", "fails on 1.12.4: no such function"),
        ("invalid", "failed", "already fails on the running version"),
    ],
)
def test_the_operators_queries_decide_a_change_and_a_rehearsal(result, status, text):
    tried = {**PASSED, "queries": [{**QUERY, "result": result}]}
    found, *blockers = trial.trial_outcome(tried, "1.12.4", [], "auto")["findings"]
    assert (text in found["message"], [one["severity"] for one in blockers]) == (
        True,
        {"same": [], "changing": ["info"]}.get(result, ["blocker"]),
    )
    assert trial.trial_outcome(tried, "1.12.4", [])["status"] == status


def test_a_slow_query_is_not_checked_and_refuses_nothing():
    slow = {"rows": 0, "seconds": 300.0, "error": "timed out after 300 seconds"}
    tried = {**PASSED, "queries": [{**QUERY, "result": "unfinished", "live": slow}]}
    [found] = trial.trial_outcome(tried, "1.12.4", [], "auto")["findings"]
    assert (found["id"], "timed out" in found["message"]) == ("not-checked", True)
    assert trial.trial_outcome(tried, "1.12.4", [])["status"] == "passed"


def test_a_node_that_an_error_refuses_misses_no_trial():
    error = {"id": "api-credentials", "severity": "error", "message": "The server refuses the credentials"}
    fleet = SimpleNamespace(direction="upgrade", findings=[error], is_downgrade=False)
    note_missing_trial(SimpleNamespace(fleet=fleet, tries=False))
    assert fleet.findings == [error]


def test_the_remedy_of_a_loss_also_works_without_portable_backups():
    found = trial.trial_outcome(LOSS, "1.12.4", [], "auto")["findings"][0]
    assert "influxd backup -database NAME DIR" in found["remedy"]


def test_a_rehearsal_names_the_variables_for_a_refused_login():
    node = NODE | {"server": None, "api": {"reason": "credentials", "message": "set username and password"}}
    assert "influxdb_admin_user" in trial.trial_refusal(node, "1.12.4", {})


@pytest.mark.parametrize(("shards", "suggests_delete"), [(["db/rp/1"], False), (["db/rp/1", "db/rp/2"], True)])
def test_the_surplus_of_an_unopened_shard_is_not_taken_for_a_delete(shards, suggests_delete):
    served = {**SURPLUS["served"], "surplus_shards": shards, "unopened_shards": ["db/rp/1"]}
    [surplus] = trial.trial_outcome({**SURPLUS, "served": served}, "1.12.4", [], "auto")["findings"]
    assert "never opened 1 shard: db/rp/1" in surplus["message"]
    assert ("DELETE" in surplus["remedy"]) == suggests_delete
