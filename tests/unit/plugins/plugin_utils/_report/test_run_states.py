# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Hooks, deadlines, provisional reports and errors in the rendered report."""

from __future__ import annotations

from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._engine.results import unfinished_nodes
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._records.change import DEADLINE
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._report.files import rendered
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._report.html import page
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._report.model import build
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._report.summary import summary

PLAN = {"verdict": "go", "nodes": [{"name": "a", "state": "upgrade"}], "waves": [["a"]]}


def test_a_failed_hook_is_named_and_its_error_printed_once():
    timeline = [{"phase": "before_node", "started": 1, "ended": 2, "status": "ok"}]
    outcome = {"status": "failed", "phase": "always", "reason": "Puppet is gone. What to do: install it."}
    report = build({}, PLAN, [{"name": "a", "outcome": outcome, "timeline": timeline}])
    assert "failed in the always hook" in report["verdict"]
    assert all("node hook" in text for text in rendered(report).values())
    assert "swatch ph-hook" in page(report) and 'rect class="ph-hook"' in page(report)
    assert summary(report, None).count("Puppet is gone") == summary(report, None).count("install it") == 1


def test_a_deadline_is_not_a_pause():
    outcome = {"status": "later", "phase": "gate", "reason": "Not started.", "reason_kind": DEADLINE}
    report = build({}, PLAN, [{"name": "a", "outcome": outcome}])
    assert report["verdict"].endswith("1 node is postponed by fleet_deadline.")
    assert "Paused for the deadline" in page(report) and "If the deadline is a date" in page(report)


def test_a_node_that_made_way_for_a_canary_has_missed_no_deadline():
    outcome = {
        "status": "later",
        "phase": "gate",
        "reason": "Not started, because its wave had to replace the canaries.",
    }
    assert "deadline" not in page(build({}, PLAN, [{"name": "a", "outcome": outcome}])).lower()


def test_a_provisional_report_claims_nothing():
    html = page(build({}, None, unfinished_nodes(["a"])))
    assert "No result yet" in html and "still active" in html
    assert "Longest downtime" not in html and "took no backup" not in html


def test_the_summary_does_not_repeat_a_finding_of_the_printed_plan():
    finding = {"node": "a", "id": "rollback-removed", "severity": "error", "message": "The backup is gone"}
    plan = {**PLAN, "nodes": [{"name": "a", "state": "refused", "reason": finding["message"]}], "findings": [finding]}
    report = build({}, plan, [])
    assert [summary(report, None, shown).count("The backup is gone") for shown in (False, True)] == [1, 0]


def test_the_next_steps_warn_of_a_snapshot_that_can_fill_the_disk():
    finding = {"node": "a", "id": "snapshot-space", "severity": "blocker", "message": "It can pin", "accepted": True}
    node = {"name": "a", "outcome": {"status": "done"}, "timeline": [{"phase": "upgrade", "status": "ok"}]}
    report = build({}, {**PLAN, "findings": [finding]}, [node])
    warning = summary(report, None).partition("What to do next:\n  ")[2].splitlines()[0]
    assert "fill the disk of a. Run dbfleet.upgrade.cleanup" in warning
    assert [warning] in [entry["steps"] for entry in report["next"]]


def test_the_page_of_a_failed_swap():
    node = {
        "name": "a",
        "outcome": {"status": "rolled_back", "reason": "Crash loop."},
        "timeline": [{"phase": "upgrade", "status": "failed", "detail": "Crash loop."}],
        "swap": {"error": "Crash loop", "steps": [{"name": "undo_stay"}]},
    }
    banner, body = page(build({}, PLAN, [node])).split("<main>")
    assert "<small>Crash loop.</small>" in banner
    assert body.count("Crash loop") == 1
    assert "rollback: check stability" in body
    assert "To upgrade" not in body and "0 of 0" not in body
