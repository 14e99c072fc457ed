# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Files from before 0.6.0 have only sentences where later ones have fields."""

import json
from pathlib import Path

import pytest

from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._plan import subjects
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._products.influxdb.verification import problem_findings
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._report.decisions import decisions
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._report.model import build, load
from ansible_collections.dbfleet.upgrade.tests.unit.plugins.plugin_utils.test_rewording import (
    conclusions,
    late_run,
    lost_points,
    replanned,
)

STORED = Path(__file__).parents[2] / "fixtures" / "stored-wording"
LOST = "Shards in db ({}) are missing on their owner d1:8088, which returns incomplete results"
CLIENTS = "2.x does not implement DELETE: {}"
FUTURE = "0.8 does not migrate points with future times: {} (database db)"


def was_shown(finding_id, message, stored_messages):
    return subjects.was_shown({"id": finding_id, "message": message}, [{"message": text} for text in stored_messages])


@pytest.mark.parametrize(
    ("finding_id", "template", "shown", "same", "new"),
    [
        (
            "data-damaged",
            "A restart would expose damage: {}",
            "db/rp/1 is bad; db/rp/2 is bad",
            "db/rp/2 is bad",
            "db/rp/3 is bad",
        ),
        ("data-damaged", "Shards: {}", "1, 2, 3 and 2 more", "1, 2, 3 and 1 more", "1, 2, 3 and 3 more"),
        ("data-damaged", "Shards: {}", "1, 2", "2", "12"),
        ("shard-copy-lost", LOST, "2 of 30", "2 of 31", "3 of 30"),
        ("shard-copy-single", "Shards in {} have one replica", "a (2 of 9)", "a (3 of 10)", "a, b (2 of 9)"),
        (
            "clients-statement",
            CLIENTS,
            "curl at 10.0.0.7 (1 second ago)",
            "curl at 10.0.0.7 (3 hours ago)",
            "curl at 10.0.0.8 (1 second ago)",
        ),
        ("future-points", FUTURE, "1 point in cpu1", "12 points in cpu1", "1 point in cpu2"),
        ("new-cluster-disk", "{} MiB free", "n1 has 1,024", "n1 has 998", "n2 has 1,024"),
        ("join-disk-space", "{} free", "n1 has 1.20 GB", "n1 has 900.00 Bytes", "n2 has 1.20 GB"),
        ("access-network", "Opens: {}", "10.0.0.10:80; port 8088", "port 8088", "10.0.0.10:81"),
        (
            "weatherreport",
            "[warning] of {}",
            "n1: mailbox size of 1200",
            "n1: mailbox size of 1500",
            "n2: mailbox size of 1200",
        ),
        (
            "hook",
            "Backup of {}",
            "a at 2030-01-01T04:00:00Z, 9%",
            "a at 2030-01-02T05:00:01Z, 10%",
            "b at 2030-01-01T04:00:00Z, 9%",
        ),
        ("hook", "Shard {} running", "1 file: 1 job is", "1 file: 2 jobs are", "2 file: 1 job is"),
    ],
)
def test_quantities_drift_and_subjects_bind(finding_id, template, shown, same, new):
    assert was_shown(finding_id, template.format(same), [template.format(shown)])
    assert not was_shown(finding_id, template.format(new), [template.format(shown)])


def test_an_example_is_no_subject():
    assert was_shown("ownership-wal", "the first of them _2.wal", ["the first of them _1.wal"])
    assert not was_shown("ownership-wal", "the first of them _2.wal", [])


def test_a_damaged_shard_cannot_hide_in_a_long_list():
    def message(last):
        shards = [f"db/rp/{number}" for number in (*range(20), last)]
        check = {"damage": shards, "baseline": {"damaged": shards}, "unserved": [], "not_compared": []}
        return problem_findings(check)[0]["message"]

    assert not was_shown("data-damaged", message(31), [message(30)])


def test_a_plan_without_thousands_separators_shows_the_same_number():
    assert was_shown("x", "1,200 users change", ["1200 users change"])
    assert not was_shown("x", "1,201 users change", ["1200 users change"])


def stored(name):
    return (STORED / name).read_text(encoding="utf-8")


@pytest.mark.parametrize(("points", "verdict"), [(1, "go"), (12_000, "go"), (9_000_000, "refused")])
def test_a_stored_plan_limits_the_loss_that_it_approves(points, verdict):
    assert replanned(json.loads(stored("plan.json")), lost_points(a=points)).verdict == verdict


def test_a_stored_report_leads_to_the_same_conclusions():
    statuses, outcome, steps, notes = conclusions(load(stored("report-late.json"), "report.json"))
    assert (statuses, outcome, steps) == conclusions(build({}, *late_run()))[:3]
    assert notes[0].startswith("tsi1 indexes") and notes[-1].startswith("A default differs")


def test_a_stored_report_leads_to_the_same_decisions():
    lines = list(decisions(load(stored("report-unreviewed.json"), "report.json"), ["values-extra"]))
    assert "values-extra (b)" in lines[1] and "new review" in lines[2]
