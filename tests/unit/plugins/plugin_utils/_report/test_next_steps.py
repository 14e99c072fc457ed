# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

import pytest

from ansible_collections.dbfleet.upgrade.plugins.module_utils._evidence import release_note
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._plan.table import table
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._report.html import page
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._report.markdown import markdown
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._report.model import build
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._report.summary import summary
from ansible_collections.dbfleet.upgrade.tests.unit.plugins.plugin_utils._plan.test_planner import node, plan
from ansible_collections.dbfleet.upgrade.tests.unit.plugins.plugin_utils._report import test_model as model

ERROR = {"id": "cluster", "severity": "error", "message": "It is a cluster", "remedy": "export its data"}
GAP = {"id": "not-checked", "severity": "info", "message": "Could not check the log", "remedy": ""}
REFUSED = plan(node("a", findings=[ERROR]), node("b", findings=[ERROR]))


def ending(report, **options):
    return summary(report, None, **options).partition("What to do next:\n")[2]


def test_after_the_tasks_of_the_default_callback_a_refusal_ends_with_its_remedy():
    assert ending(build({}, REFUSED.to_dict(), []), plan_shown=True).splitlines() == [
        "  a and b, cluster: export its data.",
        "  Then run the same playbook again.",
    ]


def test_our_callback_prints_a_remedy_once_and_near_the_end():
    report = build({}, REFUSED.to_dict(), [])
    console = table(REFUSED, is_compact=True) + summary(report, None, plan_shown=True, is_compact=True)
    _before, after = console.split("export its data")
    assert len(after.splitlines()) <= 10


@pytest.mark.parametrize("status", ["failed", "rolled_back", "rollback_failed", "unreachable", "relapsed", "refused"])
def test_a_failure_ends_with_the_steps_for_its_node(status):
    results = [model.bad("a", status), model.bad("b", "held")]
    text = ending(build(model.RUN, model.plan(model.row("a"), model.row("b")), results))
    assert text.startswith("  a: ")
    assert "b: " not in text
    assert text.count("same playbook again") == 1


@pytest.mark.parametrize(("one_way", "kept"), [(False, "a rollback"), (True, "the backups")])
def test_a_success_ends_with_the_cleanup(one_way, kept):
    text = ending(build(model.RUN, model.plan(model.row("a", one_way=one_way)), [model.done("a")]))
    assert text == f"  Nothing. Once you no longer need {kept}, free the disk space with dbfleet.upgrade.cleanup."


def test_a_rollback_after_a_restore_ends_with_the_command_that_undoes_it():
    warning = {"id": "restore-replaces", "severity": "warning", "message": "A restore", "remedy": "to undo it, run: X"}
    rollback = plan(node("a", findings=[warning]), direction="rollback")
    report = build(model.RUN, rollback.to_dict(), [{**model.nothing("a"), "findings": [warning]}])
    assert report["ok"] and "fleet_backup_name=undo" in report["verdict"]
    assert ending(report).endswith("to undo it, run: X")


def test_a_success_with_a_full_backup_says_how_to_restore_it():
    backup = {"name": "r1", "path": "/mnt/a/r1", "members": ["a"]}
    text = ending(build(model.RUN, model.plan(model.row("a")), [{**model.done("a"), "full_backup": backup}]))
    variables = '{"fleet_hosts": "a", "fleet_backup_dir": "/mnt", "fleet_backup_name": "r1"}'
    assert text.endswith(f"ansible-playbook dbfleet.upgrade.restore -e '{variables}' -i INVENTORY")


@pytest.mark.parametrize(("result", "is_shown"), [(model.done("a"), True), (model.bad("a", "refused"), False)])
def test_the_gaps_of_a_changed_node_are_left_to_the_operator(result, is_shown):
    report = build(model.RUN, model.plan(model.row("a")), [{**result, "findings": [GAP]}])
    assert ("the log" in summary(report, None, plan_shown=True)) == is_shown
    assert ending(report, plan_shown=True).startswith("  Look into") == is_shown


def test_an_error_is_printed_without_the_gaps_that_it_causes():
    assert "the log" not in table(plan(node("a", findings=[ERROR, GAP])), is_compact=True)


def test_a_dry_run_ends_with_how_to_apply_it_and_no_second_table():
    report = build({"check": True}, plan(node("a")).to_dict(), [{"name": "a"}])
    assert "not compared" not in summary(report, None, plan_shown=True)
    assert "without --check" in ending(report)


@pytest.mark.parametrize("check", [False, True])
def test_the_plan_file_is_named_if_it_was_saved(check):
    report = build({"check": check, "plan_only": True}, plan(node("a")).to_dict(), [{"name": "a"}])
    assert ("plan.json" in ending(report)) is not check


def test_a_missing_backfill_is_left_to_the_operator():
    result = {**model.done("a"), "scheduled_work": {"missed": ["task sums"], "made_up": []}}
    assert '"Not backfilled"' in ending(build(model.RUN, model.plan(model.row("a")), [result]))


@pytest.mark.parametrize("status", ["done", "rolled_back"])
def test_the_continuous_queries_that_have_stopped_come_first(status):
    stopped = {**GAP, "id": "continuous-queries", "kind": "stopped", "subjects": ['continuous query "rates" on "db"']}
    result = {**(model.done("a") if status == "done" else model.bad("a", status)), "findings": [GAP, stopped]}
    text = ending(build(model.RUN, model.plan(model.row("a")), [result]))
    assert (text.startswith("  Write Flux tasks"), '"rates"' in text, "Nothing." in text) == (status == "done",) * 2 + (
        False,
    )


def test_a_broken_client_is_the_first_thing_to_look_into():
    result = {**model.done("a"), "clients": {"problems": ["Telegraf now gets HTTP 401"]}}
    text = ending(build(model.RUN, model.plan(model.row("a")), [result]))
    assert text.startswith('  Look into what is marked "Clients need attention".')


@pytest.mark.parametrize(("status", "phase"), [("failed", "always"), ("later", "gate"), ("later", None)])
def test_a_step_that_asks_for_another_run_is_not_repeated(status, phase):
    results = [{"name": "a", "outcome": {"status": status, "phase": phase}}, model.bad("b", "failed")]
    text = ending(build(model.RUN, model.plan(model.row("a"), model.row("b")), results))
    assert text.count("same playbook again") == 1


LEFTOVERS = {"clients": {"problems": ["HTTP 401"]}, "scheduled_work": {"missed": ["task sums"]}, "findings": [GAP]}


@pytest.mark.parametrize(
    ("other", "outcome", "position"), [("later", "paused", 0), ("refused", "partial", 1), ("failed", "failed", 1)]
)
def test_an_incomplete_run_also_points_to_its_leftovers(other, outcome, position):
    results = [model.done("a", **LEFTOVERS), model.bad("b", other)]
    report = build(model.RUN, model.plan(model.row("a"), model.row("b")), results)
    assert report["outcome"] == outcome
    reminder = ending(report).splitlines()[position]
    assert reminder == '  Look into what is marked "Clients need attention" or "Not backfilled" or "Not checked".'


def test_a_node_that_was_rolled_back_leaves_its_harm_and_no_gaps():
    report = build(model.RUN, model.plan(model.row("a")), [{**model.bad("a", "rolled_back"), **LEFTOVERS}])
    assert 'marked "Clients need attention" or "Not backfilled".' in ending(report)


def test_a_migration_that_waits_ends_with_its_next_step():
    report = build(model.RUN, model.plan(model.MOVES), [model.WAITS])
    assert ending(report) == "  a: Switch it on."


@pytest.mark.parametrize("render", [ending, page, markdown])
def test_every_format_points_to_what_was_not_checked(render):
    restart = model.plan(model.row("a"), direction="restart")
    text = render(build(model.RUN, restart, [model.done("a", findings=[GAP])]))
    assert ("Look into what is marked" in text, "Nothing." in text) == (True, False)


@pytest.mark.parametrize("render", [ending, page, markdown])
def test_no_format_points_to_gaps_that_are_only_release_notes(render):
    note = release_note("clients-unknown", "1.12.4 drops long strings", "")
    report = build(model.RUN, model.plan(model.row("a")), [model.done("a", findings=[note])])
    assert report["not_checked"]
    assert "Look into what is marked" not in render(report)
