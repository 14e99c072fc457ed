# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Relapses, nodes that were left out, unfinished runs, accepted loss, and the outcome of a run."""

from __future__ import annotations

import json
import re
from pathlib import Path

import jsonschema
import pytest

from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._engine.results import unfinished_nodes
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._report.artifacts import artifact
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._report.files import dumped, rendered
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._report.merge import merge
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._report.model import build, load
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._report.summary import summary

SCHEMA = json.loads((Path(__file__).parents[5] / "docs/report.schema.json").read_text(encoding="utf-8"))
SENTENCE = "all 7 values verified"
SAME = {"level": "points", "method": "snapshot", "before": {"values": 7}, "after": {"values": 7}, "sentence": SENTENCE}
OUTCOMES = {
    "relapsed": {"phase": "health", "reason": "It no longer answers."},
    "held": {"phase": "gate", "reason": "Not started, because n1 relapsed."},
    "nothing": {"phase": "verify"},
    "refused": {"phase": "stage", "reason": "The disk is full."},
    "unstaged": {"status": "failed", "phase": "stage"},
    "mate": {"status": "refused", "phase": "stage", "reason": "n2 was refused.", "reason_kind": "cluster-refused"},
}


def result(name, status):
    node = {"name": name, "outcome": {"status": status, **OUTCOMES.get(status, {})}}
    node["timeline"] = [{"phase": "always", "started": 2, "ended": 3, "status": "ok"}]
    if status in ("done", "relapsed", "rolled_back"):
        node["fingerprint"] = SAME
        node["timeline"] = [{"phase": "verify", "started": 1, "ended": 2, "status": "ok", "detail": SENTENCE}]
    return node


def report_of(statuses, run=None, prefix="n", **plan):
    nodes = [result(f"{prefix}{number}", status) for number, status in enumerate(statuses.split(), 1)]
    entries = [{"name": node["name"], "state": "upgrade", "to": "1.12.4"} for node in nodes]
    waves = [[node["name"]] for node in nodes]
    return build(run, {"verdict": "go", "nodes": entries, "waves": waves, **plan}, nodes)


@pytest.mark.parametrize(
    ("statuses", "run", "outcome"),
    [
        ("done nothing", {}, "complete"),
        ("nothing", {"check": True}, "complete"),
        ("planned later", {"check": True}, "planned"),
        ("done later", {}, "paused"),
        ("waiting", {}, "paused"),
        ("done refused mate later", {}, "partial"),
        ("nothing refused", {}, "partial"),
        ("planned refused", {"check": True}, "partial"),
        ("refused later", {}, "refused"),
        ("refused held nothing", {}, "refused"),
        ("unstaged held", {}, "refused"),
        ("", {}, "refused"),
        ("done refused held", {}, "failed"),
        ("rolled_back refused", {}, "failed"),
        ("relapsed done", {}, "failed"),
        ("unknown", {}, "failed"),
        ("done planned", {"unfinished": True}, "unfinished"),
    ],
)
def test_outcome(statuses, run, outcome):
    report = report_of(statuses, run)
    jsonschema.Draft202012Validator(SCHEMA).validate(report)
    assert report["outcome"] == artifact(report, {})["outcome"] == outcome
    assert report["ok"] == (outcome in ("complete", "planned", "paused"))
    del report["outcome"]
    assert load(dumped(report), "an old report")["outcome"] == outcome


@pytest.mark.parametrize("direction", ["upgrade", "rollback"])
def test_a_relapse(direction):
    report = report_of("relapsed done held", direction=direction)
    assert "n1 did not stay healthy after its change: It no longer answers. n3 was held back." in report["verdict"]
    steps = " ".join(report["next"][0]["steps"])
    assert "service's log" in steps
    assert steps.endswith("rollback -e fleet_hosts=n1 -i INVENTORY") == (direction == "upgrade")
    assert '<failure type="relapsed"' in rendered(report)["junit.xml"]


def test_waves_that_did_not_start_are_neither_counted_nor_drawn():
    page = rendered(report_of("done refused held later"))["report.html"]
    assert "1 of 4 waves started" in page
    assert set(re.findall(r"<title>wave (\d)", page)) == {"1"}
    assert "nothing was changed" not in page.lower()


def test_a_node_that_was_left_out_with_its_cluster_needs_no_fix():
    advice = report_of("done refused mate")["next"][-1]
    assert advice["nodes"] == ["n3"] and "Fix that node" in advice["steps"][0]


def test_an_unfinished_run_says_how_far_it_got():
    report = report_of("done rolled_back unknown planned", {"unfinished": True})
    assert report["verdict"] == (
        "The run has not finished: 1 of 4 nodes upgraded, 1 not started; n3 is in an unknown state;"
        " n2 was rolled back and serves."
    )
    assert [entry["status"] for entry in report["next"]] == [None, "rolled_back"]
    assert "still active, wait" in report["next"][0]["steps"][0]
    assert "Not finished" in rendered(report)["report.html"]
    assert load(dumped(report), "a report") == report


def test_a_merge_is_unfinished_until_a_later_run_replaces_the_unfinished_one():
    killed = report_of("done unknown planned", {"unfinished": True, "ended": 1})
    other = report_of("done", prefix="other")
    merged = merge([killed, other])
    assert merged["outcome"] == "unfinished"
    assert merged["totals"]["status"] == {"unknown": 1, "planned": 1, "done": 2}
    assert merge([build({}, None, unfinished_nodes(["a"])), other])["outcome"] == "unfinished"
    assert merge([killed, report_of("nothing done done", {"ended": 2})])["outcome"] == "complete"


def test_merged_rollbacks_name_the_runs_that_they_undo():
    reports = [report_of("done", {"undoes": ["r1", "r2"]}), report_of("done", {"undoes": ["r2"]}, prefix="other")]
    assert merge(reports)["run"]["undoes"] == ["r1", "r2"]


@pytest.mark.parametrize("finding_id", ["data-damaged", "data-missing", "trial-loss"])
def test_accepted_loss_is_never_plainly_verified(finding_id):
    report = report_of("done", findings=[{"node": "n1", "id": finding_id, "severity": "blocker", "accepted": True}])
    assert report["ok"] and "damaged or lost data was accepted" in report["verdict"]
    assert load(dumped(report), "a report") == report
    texts = rendered(report)
    assert "Data fully verified</dt><dd>0 of 1" in texts["report.html"]
    for text in (*texts.values(), summary(report, None)):
        assert f"compared (points), {finding_id} accepted" in text
        assert not re.search("(?<!fully )verified(?!, apart from)", text)


def test_a_node_in_an_unknown_state_may_have_been_upgraded():
    claim = "no node was upgraded"
    assert claim not in rendered(report_of("unknown planned", {"unfinished": True}))["report.html"]
    assert claim in rendered(report_of("rolled_back held"))["report.html"]
