# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""What the playbooks backup and restore print at their end."""

import pytest

from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._engine import utility
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._engine.utility_summary import summary, verdict

COMMAND = "curl -X DELETE " + "http://db/very-long-name " * 8


def entry(name, status, reason="It serves.", **details):
    return utility.entry(name, {"status": status, "reason": reason}, {"product": "couchdb", **details})


def blocker(message, remedy, accepted=False):
    return {"id": "restore-replaces", "severity": "blocker", "message": message, "remedy": remedy, "accepted": accepted}


def lines(*nodes, accept=()):
    return summary("Verdict.", nodes, accept, "/reports/restore.json", ["Run again."]).splitlines()


@pytest.mark.parametrize(
    ("statuses", "is_dry_run", "expected"),
    [
        (["nothing", "nothing"], False, "Nothing to do."),
        (["refused", "refused"], False, "The restore was refused, so nothing was changed."),
        (["done", "nothing"], False, "1 of 2 nodes restored, 1 with nothing to do."),
        (["done", "failed", "refused"], False, "1 of 3 nodes restored, 1 failed, 1 refused."),
        (["failed"], False, "0 of 1 node restored, 1 failed."),
        (["planned", "refused"], True, "Dry run: 1 of 2 nodes would be restored, 1 refused."),
    ],
)
def test_the_verdict_counts_every_outcome(statuses, is_dry_run, expected):
    nodes = [entry(f"db{number}", status) for number, status in enumerate(statuses)]
    assert verdict(nodes, "restore", "restored", is_dry_run) == expected


def test_a_clusters_blocker_is_printed_once_with_its_option():
    findings = [blocker("Writes are lost", "accept it"), blocker("A peer is ahead", f"stop it:\n{COMMAND}")]
    reason = "Blocker restore-replaces: Writes are lost. Passed over: r2."
    nodes = [entry(name, "refused", reason, findings=findings) for name in "ab"]
    assert lines(*nodes, accept=["one-way"]) == [
        "",
        "Blockers: each stops the run unless its id is in fleet_accept",
        "  restore-replaces (a, b): Writes are lost",
        "    What to do: accept it",
        "  restore-replaces (a, b): A peer is ahead",
        "    What to do: stop it:",
        f"      {COMMAND.rstrip()}",
        "",
        "Verdict.",
        "  a and b: Blocker restore-replaces, see above. Passed over: r2.",
        "",
        "To accept these on those nodes only, add:",
        "  -e fleet_accept=one-way,restore-replaces@a,restore-replaces@b",
        "",
        "Report: /reports/restore.json",
        "",
        "What to do next:",
        "  Run again.",
    ]


def test_the_offer_for_a_repeated_restore_names_that_restore():
    repeated = {**blocker("It has finished", ""), "id": "restore-repeated", "subjects": ["restore-repeated:TIME"]}
    assert "  -e fleet_accept=restore-repeated:TIME@a" in lines(entry("a", "refused", findings=[repeated]))


def test_an_accepted_blocker_is_shown_without_an_offer():
    text = "\n".join(lines(entry("a", "done", findings=[blocker("Writes are lost", "accept it", accepted=True)])))
    assert "Accepted blockers\n  restore-replaces (a): Writes are lost\n" in text
    assert "fleet_accept" not in text


@pytest.mark.parametrize("words", range(12, 24))
def test_a_long_error_is_wrapped_around_its_options(words):
    reason = f"{'It broke ' * 40}. What to do: {'retry ' * words}with -e fleet_backup_name=20300131T020000Z-4711."
    printed = lines(entry("a", "failed", reason))
    assert max(map(len, printed)) <= 110
    assert any(line.startswith("    What to do: retry") for line in printed)
    assert any("-e fleet_backup_name=20300131T020000Z-4711" in line for line in printed)


def test_a_step_is_printed_once_and_its_command_stays_whole():
    step = f"Restart the job:\n{COMMAND}"
    nodes = [entry("a", "done", next_steps=[step]), entry("b", "done", next_steps=[step, "Look."])]
    assert lines(*nodes)[-4:] == [
        "  a and b: Restart the job:",
        f"      {COMMAND.rstrip()}",
        "  b: Look.",
        "  Run again.",
    ]
