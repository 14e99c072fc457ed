# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""What a run could not check, and the scheduled work that it skipped, are in every form of the report."""

import json

import pytest

from ansible_collections.dbfleet.upgrade.plugins.module_utils._evidence import not_checked as note
from ansible_collections.dbfleet.upgrade.plugins.module_utils._evidence import unknown
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._engine.results import report_nodes
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._report import comparisons, not_checked, scheduled_work
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._report.html import page
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._report.markdown import markdown
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._report.model import build, load
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._report.summary import summary

FORMS = (page, markdown, lambda report: summary(report, None))
SERVICE = {"compared": ["settings"], "not_compared": [], "changes": []}
DECISION = unknown("log-unchecked", "the clients", "the log is off", "turn it on")


def report_with(**facts):
    facts = {"fleet_outcome": {"status": "nothing", "phase": "verify"}, **facts}
    plan = {"verdict": "go", "nodes": [{"name": name, "state": "nothing"} for name in "ab"]}
    return build({}, plan, report_nodes(["a", "b"], {"a": facts, "b": facts}, {}))


@pytest.mark.parametrize(
    ("facts", "text"),
    [
        ({"fleet_findings": [note("the lock", "no proc")]}, "Could not check the lock: no proc"),
        (
            {"fleet_findings": [DECISION], "fleet_request": {"accept": ["log-unchecked"]}},
            "Could not check the clients: the log is off",
        ),
        ({"fleet_service": {**SERVICE, "not_compared": ["jobs"]}}, "Service not compared: jobs"),
        ({"fleet_service": {**SERVICE, "not_checked": ["Could not check a task"]}}, "Could not check a task"),
        ({"fleet_fingerprint": {"level": "points", "skipped": ["shard 3"]}}, "Data not compared: shard 3"),
    ],
)
def test_a_gap_is_listed_once_for_all_its_nodes(facts, text):
    report = report_with(**facts)
    assert report["not_checked"] == [{"nodes": ["a", "b"], "text": text}]
    assert load(json.dumps(report), "report.json")["not_checked"] == report["not_checked"]
    for form in FORMS:
        assert text in form(report).partition(not_checked.TITLE)[2]


def test_a_run_without_gaps_has_no_such_section_and_an_open_decision_is_none():
    for report in (report_with(fleet_service=SERVICE), report_with(fleet_findings=[DECISION])):
        assert report["not_checked"] == []
        for form in FORMS:
            assert not_checked.TITLE not in form(report)


def test_a_change_does_not_hide_that_the_service_was_partly_compared():
    changes = [{"kind": "settings", "text": "a: 1 -> 2", "status": "announced"}]
    report = report_with(fleet_service={**SERVICE, "not_compared": ["jobs"], "changes": changes})
    assert comparisons.service(report["nodes"][0]) == "1 announced change, partly compared"


@pytest.mark.parametrize("status", [None, "postponed"])
def test_a_change_of_an_unknown_status_is_a_difference(status):
    changes = [{"kind": "settings", "text": "a: 1 -> 2", "status": status}]
    [node, _other] = report_with(fleet_service={**SERVICE, "changes": changes})["nodes"]
    assert comparisons.service(node) == "differs"
    assert changes[0]["text"] in str(comparisons.service_details(node))


def test_data_that_a_client_changed_is_no_change_of_the_service():
    changes = [{"kind": "answers", "text": "x: 3 points -> 1 missing", "status": "edited"}]
    [node, _other] = report_with(fleet_service={**SERVICE, "changes": changes})["nodes"]
    assert comparisons.service(node) == "same"
    assert changes[0]["text"] in str(comparisons.service_details(node))


def test_missed_work_stands_before_the_work_that_was_made_up():
    report = report_with(fleet_scheduled_work={"made_up": ["task hourly"], "missed": ["task <b>"]})
    assert report["nodes"][0]["scheduled_work"] == {"made_up": ["task hourly"], "missed": ["task <b>"]}
    assert "task <b>" not in page(report)
    for form in FORMS:
        section = form(report).partition(scheduled_work.TITLE)[2]
        assert 0 < section.index("Not backfilled: task") < section.index("Backfilled: task hourly")
        assert scheduled_work.TITLE not in form(report_with())


def test_a_change_that_an_earlier_run_made_is_reported_from_its_own_source():
    report = report_with(fleet_outcome={"status": "done", "source": "1.8.10"})
    assert report["nodes"][0]["from"] == "1.8.10"


def test_the_terminal_wraps_a_long_list_of_clients():
    clients = ", ".join(f"agent at 10.0.0.{number}" for number in range(20))
    report = report_with(fleet_findings=[note(clients, "no log")])
    report["clients"] = [{"nodes": ["a"], "problem": f"Writes have stopped: {clients}"}]
    text = summary(report, None)
    assert text.count("10.0.0.19") == 2
    assert max(len(line) for line in text.splitlines()) <= 120


def test_the_console_lists_every_gap_if_no_report_is_written():
    report = report_with(fleet_findings=[note(f"lock {number}", "no proc") for number in range(12)])
    assert "and 2 more in the report" in summary(report, "report.html")
    assert summary(report, None).count("Could not check lock") == 12
