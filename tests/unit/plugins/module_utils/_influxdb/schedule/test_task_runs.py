# -*- coding: utf-8 -*-
# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import pytest

from ansible_collections.dbfleet.upgrade.plugins.module_utils._errors import FleetError
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.schedule.outages import Account
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.schedule.task_runs import TaskCatchUp
from ansible_collections.dbfleet.upgrade.tests.unit.plugins.module_utils._influxdb.schedule.servers import (
    NOON,
    Clock,
    Purge,
    Script,
    Server,
    ledger,
    task,
)

DOWN = [(8, 13)]
"""The run for 10 is skipped, and writers have resent at 43."""
SENDS = Script(sends=True)


def server_of(*tasks, **options):
    periods = options.get("periods", DOWN)
    return Server(Clock(NOON + periods[-1][1] + 2), periods, *tasks)


def catch_up(server, tmpdir, deletes=None, **policy):
    account = Account()
    for gap in ledger(tmpdir, *server.periods).gaps(30, 0):
        TaskCatchUp(server, gap, server.clock.policy(**policy), account, deletes or Purge()).run()
    return dict(account.sentences(), unchecked=account.unchecked, has_failures=account.has_failures)


def times(server, name):
    return [moment for task_id, moment in server.started if task_id == name]


def test_skipped_and_early_runs_are_made_up_in_order_after_the_writers_have_resent(tmpdir):
    server = server_of(task("a"))
    result = catch_up(server, tmpdir)
    assert times(server, "a") == [10, 20, 30, 40] and server.runs["a"][0].started >= NOON + 43
    repeats = "3 runs for 2026-12-29T12:00:20Z to 2026-12-29T12:00:40Z (repeated after writers had resent)"
    assert (result["made_up"], result["missed"]) == (['task "a" (a): 1 run for 2026-12-29T12:00:10Z; ' + repeats], [])


@pytest.mark.parametrize(
    "script,expected",
    [
        (Script(), [10, 40]),
        (Script(duration=15), []),  # even the skipped run overlaps the one before it
        (Script(reads="other"), [10, 20, 30, 40]),
    ],
)
def test_no_result_is_overwritten_after_a_purge_of_its_source(tmpdir, script, expected):
    server = server_of(task("a", script))
    result = catch_up(server, tmpdir, Purge("id of raw", until=28))
    assert times(server, "a") == expected
    assert ("clients have deleted" in "".join(result["missed"])) == (len(expected) < 4)
    assert ("12:00:10Z (without the points that clients had deleted)" in "".join(result["made_up"])) == (
        len(expected) == 2
    )


def test_a_task_that_reads_no_bucket_lacked_no_points(tmpdir):
    server = server_of(task("a", Script(reads="", sends=True)))
    assert catch_up(server, tmpdir)["missed"] == [] and times(server, "a") == [10]


@pytest.mark.parametrize("record", [{"every": "1h"}, {"every": "1m", "offset": "7s"}, {"createdAt": 42}])
def test_nothing_waits_if_no_run_was_due(tmpdir, record):
    server = server_of(task("a", **record))
    result = catch_up(server, tmpdir)
    assert (server.clock.time, result["made_up"], result["missed"]) == (NOON + 15, [], [])


@pytest.mark.parametrize("kill_after", [1, 2, 3, 4, 5])
def test_an_interrupted_catch_up_starts_no_run_twice(tmpdir, kill_after):
    server = server_of(task("a"), task("b", SENDS))

    def kill():
        if len(server.started) >= kill_after:
            raise KeyboardInterrupt

    server.clock.on_tick = kill
    with pytest.raises(KeyboardInterrupt):
        catch_up(server, tmpdir)
    server.clock.on_tick = lambda: None
    result = catch_up(server, tmpdir)
    assert (times(server, "a"), times(server, "b"), len(result["made_up"])) == ([10, 20, 30, 40], [10], 2)


def test_a_task_that_sends_only_gets_its_skipped_runs(tmpdir):
    server = server_of(task("a", SENDS))
    [missed] = catch_up(server, tmpdir)["missed"]
    assert times(server, "a") == [10] and "3 runs for 2026-12-29T12:00:20Z" in missed


def test_a_task_that_may_read_its_own_output_only_gets_its_skipped_runs(tmpdir):
    server = server_of(task("a", Script(may_read_own_output=True)))
    server.failing = {20}
    [missed] = catch_up(server, tmpdir)["missed"]
    assert times(server, "a") == [10]
    assert "1 run for 2026-12-29T12:00:20Z (failed; not repeated, because it may read its own output" in missed
    assert "2 runs for 2026-12-29T12:00:30Z to 2026-12-29T12:00:40Z (ran, but" in missed


def test_a_notification_rule_is_repeated_where_it_has_sent_nothing(tmpdir):
    server = server_of(task("a", SENDS, type="slack"))
    server.sent = {30}
    [missed] = catch_up(server, tmpdir)["missed"]
    assert times(server, "a") == [10, 20, 40] and missed.startswith(
        'notification rule "a" (a): 1 run for 2026-12-29T12:00:30Z'
    )


@pytest.mark.parametrize(
    "offset,script,start,remark",
    [
        ("2m", None, 120, None),
        ("30m", None, 43, "before its offset had passed"),
        ("30m", SENDS, None, "when its offset has passed"),
    ],
)
def test_a_run_that_waited_for_its_offset_is_lost_too(tmpdir, offset, script, start, remark):
    server = server_of(task("a", script, every="1h", offset=offset))
    result = catch_up(server, tmpdir)
    assert [int(run.started) - NOON for run in server.runs["a"]] == ([start] if start else [])
    [sentence] = result["made_up"] + result["missed"]
    assert remark in sentence if remark else sentence.endswith("12:00:00Z")


def test_a_task_comes_after_its_source_and_repeats_the_run_that_reads_the_last_output(tmpdir):
    rule, check = task("rule", Script(reads="statuses")), task("check", Script(reads="raw", writes="statuses"))
    server = server_of(rule, check)
    server.clock.time = NOON + 75
    catch_up(server, tmpdir)
    assert [task_id for task_id, _moment in server.started] == ["check"] * 4 + ["rule"] * 5


def test_within_one_bucket_the_more_frequent_task_is_first(tmpdir):
    both = Script(reads="data", writes="data")
    server = server_of(
        task("last", Script(reads="data"), every="5s"), task("slow", both, every="40s"), task("fast", both, every="20s")
    )
    catch_up(server, tmpdir)
    order = [task_id for task_id, _moment in server.started]
    assert order == sorted(order, key=["fast", "slow", "last"].index) and len(set(order)) == 3


def test_a_long_outage_is_bounded_and_the_rest_is_named(tmpdir):
    server = server_of(task("a", every="1m"), periods=[(1, 601)])
    [missed] = catch_up(server, tmpdir, limit=3)["missed"]
    assert times(server, "a") == [600, 660, 720] and "9 runs for 2026-12-29T12:01:00Z to 2026-12-29T12:09:00Z" in missed


def test_a_rollback_also_makes_up_the_runs_that_failed_on_the_new_version(tmpdir):
    server = server_of(task("a", every="1m"), periods=[(8, 13), (200, 205)])
    server.failing = {60, 120}
    record = ledger(tmpdir, DOWN[0])
    record.close(record.gaps(30, 0)[0])
    catch_up(server, tmpdir)
    assert times(server, "a") == [60, 120]


def test_a_task_that_keeps_failing_is_given_up(tmpdir):
    server = server_of(task("a"))
    server.failing = {"a"}
    result = catch_up(server, tmpdir)
    assert (times(server, "a"), result["made_up"], len(result["missed"]), result["has_failures"]) == (
        [10, 20, 30],
        [],
        1,
        True,
    )


@pytest.mark.parametrize(
    "record,policy,expected",
    [({}, {"enabled": False}, "1 run for 2026-12-29T12:00:10Z (skipped;"), ({"updatedAt": 14}, {}, "4 runs")],
)
def test_work_that_may_not_run_is_named(tmpdir, record, policy, expected):
    server = server_of(task("a", **record))
    [missed] = catch_up(server, tmpdir, **policy)["missed"]
    assert server.started == [] and expected in missed


@pytest.mark.parametrize("source", ["org", "script", "notifications"])
def test_without_its_evidence_a_task_is_named_and_others_go_on(tmpdir, source):
    server = server_of(task("a", SENDS, type="http"), task("b", orgID="other"))
    server.unreadable = {source}
    missed = catch_up(server, tmpdir)["missed"]
    assert times(server, "a") == [] and missed[0].startswith('notification rule "a"')
    assert bool(times(server, "b")) == (source != "script")


def test_an_empty_history_does_not_repeat_what_the_server_may_have_sent(tmpdir):
    server = server_of(task("a", SENDS))
    server.unreadable = {"empty history"}
    catch_up(server, tmpdir)
    assert times(server, "a") == [10]


def test_a_schedule_that_is_not_understood_is_not_checked(tmpdir):
    [finding] = catch_up(server_of(task("a", every="1mo")), tmpdir)["unchecked"]
    assert finding["id"] == "not-checked" and 'task "a"' in finding["message"]


def test_a_task_whose_own_run_does_not_end_gets_no_further_run(tmpdir):
    server = server_of(task("a"), task("b"))
    server.unfinished = lambda: {("a", NOON + 20)}
    missed = catch_up(server, tmpdir)["missed"]
    assert server.started == []
    assert ["reached its limit" in sentence for sentence in missed] == [True, True]


def test_a_run_that_the_server_refuses_ends_the_queue_of_its_task(tmpdir):
    def refuse(_task, _scheduled):
        raise FleetError("forbidden")

    server = server_of(task("a"))
    server.start_run = refuse
    assert catch_up(server, tmpdir)["missed"] == [
        'task "a" (a): 4 runs for 2026-12-29T12:00:10Z to 2026-12-29T12:00:40Z (forbidden)'
    ]
