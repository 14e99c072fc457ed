# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The verdict rule from a host's facts through the wave gate to the report."""

from __future__ import annotations

import json
from pathlib import Path

import jsonschema
import pytest

from ansible_collections.dbfleet.upgrade.plugins.module_utils._service import rule
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._engine import results
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._engine.outcome import (
    failure,
    node_objection,
    passes_gate,
    rollback_outcome,
)
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._node.query_record import query_record
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._report.html import page
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._report.markdown import markdown
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._report.model import build, load

SCHEMA = json.loads((Path(__file__).parents[5] / "docs" / "report.schema.json").read_text(encoding="utf-8"))
SAME = {"level": "points", "method": "snapshot", "before": {"values": 9}, "after": {"values": 9}, "differences": []}
PARTIAL = {**SAME, "skipped": ["shard 7: unreadable"]}
DIFFERS = {**SAME, "differences": ["cpu is gone"]}
FAILURE = {"phase": "verify", "reason": "mem is gone."}


def host(record, status="done", accept=(), **facts):
    usual = {
        "fingerprint": record,
        "outcome": {"status": status, "phase": "verify"},
        "request": {"accept": accept},
        "plan_node": {"one_way": False},
        "phase_entered": "verify",
    }
    return {f"fleet_{name}": value for name, value in {**usual, **facts}.items()}


def report_of(facts, *others, direction="upgrade"):
    row = {"name": "a", "cluster": "c", "from": "1.8.10", "to": "1.12.4", "state": "upgrade", "snapshot_bytes": 3000}
    plan = {"verdict": "go", "direction": direction, "nodes": [row, *others]}
    report = build({"id": "r"}, plan, results.report_nodes(["a"], {"a": facts}, plan))
    jsonschema.validate(report, SCHEMA)
    assert load(json.dumps(report), "report.json") == report
    return report


@pytest.mark.parametrize(
    ("facts", "status"),
    [
        (host(SAME), "done"),
        (host(PARTIAL), "unverified"),
        (host(PARTIAL, "nothing"), "unverified"),
        (host(PARTIAL, "waiting"), "unverified"),
        (host(PARTIAL, accept="verification-partial"), "done"),
        (host({}), "unverified"),
        (host({}, accept=["verification-partial"]), "unverified"),
        (host({}, "nothing"), "nothing"),
        (host(DIFFERS, accept=["verification-partial", "data-missing"]), "failed"),
        (host(DIFFERS, "nothing"), "failed"),
        (host(DIFFERS, "nothing", ["data-missing"]), "nothing"),
        (host({**PARTIAL, **DIFFERS}, "nothing", ["data-missing"]), "unverified"),
    ],
)
def test_gate_and_report_agree(facts, status):
    report = report_of(facts)
    assert report["nodes"][0]["status"] == status
    assert report["ok"] == passes_gate(facts) == (status in ("done", "nothing"))
    claims_all = "passed data verification" in report["verdict"] or "verified (points)" in markdown(report)
    assert claims_all == (facts["fleet_fingerprint"] == SAME)


def test_data_node_passes_the_gate_before_its_comparison_but_is_not_done():
    facts = host({}, node={"compared_with_cluster": True})
    assert passes_gate(facts)
    assert not passes_gate({**facts, "fleet_fingerprint": PARTIAL})
    assert report_of(facts)["totals"]["status"] == {"unverified": 1}
    paused = report_of(facts, {"name": "b", "cluster": "c", "state": "later"})
    assert (paused["ok"], paused["totals"]["status"]) == (True, {"waiting": 1, "later": 1})


def test_only_an_incomplete_comparison_is_spared_the_automatic_rollback():
    assert failure(host(PARTIAL), "any wording")["status"] == "unverified"
    assert failure(host({}), node_objection(host({})))["status"] == "unverified"
    assert failure(host({}), "It does not respond.")["status"] == "failed"
    assert failure(host({**PARTIAL, **DIFFERS}), "cpu is gone.")["status"] == "failed"
    assert failure(host(PARTIAL, accept=["verification-partial"]), "It crashed.")["status"] == "failed"


@pytest.mark.parametrize(
    ("facts", "error", "status"),
    [
        (host(SAME), "", "done"),
        (host(SAME, failure=FAILURE), "", "rolled_back"),
        (host({}, untouched=True), "", "nothing"),
        (host(PARTIAL), "", "rollback_unverified"),
        (host(PARTIAL, accept=["verification-partial"]), "", "done"),
        (host(DIFFERS, swap={"outcome": "unchanged"}), "x", "rollback_unverified"),
        (host(DIFFERS, swap={"outcome": "restored"}, out_of_service=True), "x", "rollback_failed"),
        (host(DIFFERS, swap={"outcome": "failed"}), "x", "rollback_failed"),
        (host({}, swap={"outcome": "restored"}, upgrade_fingerprint=DIFFERS), "x", "rollback_failed"),
    ],
)
def test_rollback_status(facts, error, status):
    assert rollback_outcome(facts, error)["status"] == status


def test_rollback_that_serves_with_differences_says_exactly_that():
    upgrade = {**SAME, "differences": ["mem is gone"]}
    facts = host(DIFFERS, swap={"outcome": "restored"}, failure=FAILURE, upgrade_fingerprint=upgrade)
    report = report_of({**facts, "fleet_outcome": rollback_outcome(facts, "cpu is gone.")})
    assert not report["ok"]
    assert "a was rolled back to 1.8.10 and serves, but its data differs" in report["verdict"]
    text = markdown(report)
    assert "assume that it is down" not in text
    assert "Differences:\n\n- cpu is gone" in text
    assert "before the rollback:\n\n- mem is gone" in text


@pytest.mark.parametrize("render", [markdown, page])
def test_pages_show_the_comparison_and_the_snapshot_space(render):
    record = {**PARTIAL, "sentence": "155 of 156 shards", "notes": ["a client dropped <b>"]}
    text = render(report_of(host(record, backup={"snapshot": {"path": "/s/1", "mode": "link", "bytes": 2000}})))
    for expected in ("155 of 156 shards", "method: snapshot", "dropped &lt;b&gt;", "up to 2.0 kB", "about 3.0 kB on a"):
        assert expected in text


@pytest.mark.parametrize(
    ("verified", "claim"), [(0, "values themselves were not compared"), (9, "passed data verification")]
)
def test_query_that_only_counted_does_not_read_as_values_compared(verified, claim):
    before = {"level": "points", "totals": {"databases": 1, "values": 9}}
    result = {"fingerprint": before, "differences": [], "difference_count": 0, "additions": []}
    assert claim in report_of(host(query_record(before, {**result, "verified_values": verified})))["verdict"]


def service(before, after):
    return rule.judge(before, after, [], lambda _difference: False, [])


OPENED = service({"anonymous": {"querying": "refused"}}, {"anonymous": {"querying": "allowed"}})


def test_a_changed_service_fails_a_node_whose_data_is_the_same():
    facts = host(SAME, service=OPENED)
    assert not passes_gate(facts)
    assert failure(facts, node_objection(facts))["status"] == "failed"
    assert failure(host(SAME, service=service({"jobs": {}}, {})), "")["status"] == "unverified"


@pytest.mark.parametrize(
    ("facts", "words"),
    [
        ({"service": OPENED}, "querying without credentials: refused -> allowed"),
        ({"swap": {"outcome": "restored", "unconfigured": "The script failed."}}, "The script failed"),
    ],
)
def test_a_rollback_that_needs_attention_fails_the_run(facts, words):
    node = host(SAME, **facts)
    report = report_of({**node, "fleet_outcome": rollback_outcome(node)}, direction="rollback")
    assert not report["ok"]
    assert "serves, but needs attention" in report["verdict"] and words in report["verdict"]
    assert ("<h3>Service</h3>" in page(report)) == ("service" in facts)
