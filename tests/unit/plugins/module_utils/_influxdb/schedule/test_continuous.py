# -*- coding: utf-8 -*-
# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import os

import pytest

from ansible_collections.dbfleet.upgrade.plugins.module_utils._errors import FleetError
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.api.query import QueryFailed
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.schedule import catch_up, continuous, outages
from ansible_collections.dbfleet.upgrade.tests.unit.plugins.module_utils import evidence
from ansible_collections.dbfleet.upgrade.tests.unit.plugins.module_utils._influxdb.schedule.servers import (
    NOON,
    Clock,
    Purge,
    ledger,
)

HOUR = 3600


def definition(select, resample=""):
    return u"CREATE CONTINUOUS QUERY q ON db {0}BEGIN {1} END".format(resample, select)


def grouped(by, resample=""):
    return definition(u"SELECT mean(v) INTO db.rp.o FROM db.rp.m GROUP BY " + by, resample)


def ranges(statements):
    """Return the time range of each statement, in seconds after NOON."""
    return [
        tuple(int(word) // 10**9 - NOON for word in text.split() if word.isdigit() and len(word) > 9)
        for text in statements
    ]


@pytest.mark.parametrize(
    "text,period,expected",
    [
        (grouped("time(10s)"), (5, 25), [(0, 10), (10, 20)]),
        (grouped("time(1h, 15m), *"), (0, HOUR), [(900 - HOUR, 900)]),
        (grouped("time(1h)", "RESAMPLE EVERY 10s "), (5, 600), []),  # later executions compute that hour again
        (grouped("time(1h)", "RESAMPLE EVERY 10s "), (-15, 15), [(-HOUR, 0)]),
        (grouped("time(10s)", "RESAMPLE EVERY 1m "), (5, 65), [(0, 60)]),
        (grouped("time(10s)", "RESAMPLE FOR 30s "), (5, 15), [(-20, 10)]),
    ],
)
def test_an_execution_has_the_range_that_the_server_would_use(text, period, expected):
    query = continuous.ContinuousQuery("q", "db", text)
    assert ranges(map(query.statement, query.executions(NOON + period[0], NOON + period[1]))) == expected


@pytest.mark.skipif(not os.path.exists(continuous.ZONE_FILES + "/Europe/Berlin"), reason="no time zones are installed")
def test_a_day_on_which_the_clock_changes_has_its_local_length():
    query = continuous.ContinuousQuery("q", "db", grouped("time(1d) TZ('Europe/Berlin')"))
    saturday = NOON - 66 * 24 * HOUR  # October 24
    days = ranges(map(query.statement, query.executions(saturday, saturday + 72 * HOUR)))
    assert [(end - start) // HOUR for start, end in days] == [24, 25, 24] and days[2][1] % (24 * HOUR) == 11 * HOUR


def test_quoted_text_stays_text_and_conditions_on_the_time_are_dropped():
    head = u"""SELECT count(v) / 2, mean(/a'b/) INTO d.a.:MEASUREMENT FROM d.a./m WHERE "/, (SELECT v FROM "ü END" WHERE a = 'x')"""
    condition = u"""(a =~ / it's\\/ GROUP BY/ OR b = 'time > q\\'')"""
    text = definition(u"{0} WHERE time > now() - 1h AND {1} GROUP BY time(1s) fill(0)".format(head, condition))
    expected = u"{0} WHERE (true AND {1}) AND time >= 0 AND time < 1000000000 GROUP BY time(1s) fill(0)".format(
        head, condition
    )
    assert continuous.ContinuousQuery("q", "db", text).statement(1) == expected


@pytest.mark.parametrize(
    "text",
    [
        evidence.NOISE,
        grouped("host"),
        grouped("time(500ms)"),
        grouped("time(1d) TZ('No/Where')"),
        definition("SELECT sum(v) INTO o FROM m WHERE now() > time GROUP BY time(1s)"),
    ],
)
def test_a_definition_that_is_not_understood_is_an_error(text):
    with pytest.raises(FleetError):
        continuous.ContinuousQuery("q", "db", text)


@pytest.mark.parametrize(
    "clauses,expected",
    [
        (u"INTO db.rp.m FROM db.rp.m", True),
        (u'INTO db."r p"."ü.m" FROM db.rp.x, db."r p"."ü.m"', True),
        (u"INTO db.rp.o FROM db.rp./.*/", True),
        (u"INTO db.rp.:MEASUREMENT FROM db.rp.m", True),
        (u"INTO db.rp.m FROM db.rp.m_raw", False),
        (u"INTO db.year.m FROM db.rp.m", False),
        (u"INTO db.year.:MEASUREMENT FROM db.rp./.*/", False),
    ],
)
def test_a_query_may_read_its_own_output(clauses, expected):
    text = definition(u"SELECT sum(v) AS v {0} GROUP BY time(10s)".format(clauses))
    assert continuous.ContinuousQuery("q", "db", text).may_read_own_output is expected


def test_the_sources_of_a_query_include_its_subqueries():
    select = u"""SELECT sum(v) INTO a.b.o FROM "d b".rp."m.\\"x", e.rp./a.b.c/, (SELECT v FROM f..n WHERE a = 'x.y.z') GROUP BY time(1s)"""
    assert continuous.ContinuousQuery("q", "db", definition(select)).sources == [
        ("d b", ('m."x',)),
        ("e", ()),
        ("f", ("n",)),
    ]


class Api(object):
    def __init__(self, *intervals):
        self.version = [1, 8, 10]
        self.written = 1
        self.queries = [{"name": by, "_name": "db", "query": grouped("time({0})".format(by))} for by in intervals]
        self.executed, self.error, self.statistics = [], None, [{"queryOk": 0}]

    def query(self, text, _database=None):
        if text.startswith("SHOW"):
            return self.queries if "CONTINUOUS" in text else self.statistics
        if self.error and len(self.executed) == 2:
            raise self.error
        self.executed.append(text)
        return [{"written": self.written}]


def made_up(api, tmpdir, clock, outage=(8, 13), deletes=None):
    record, account = ledger(tmpdir, outage), outages.Account()
    for gap in record.gaps(30, 0):
        continuous.QueryCatchUp(api, gap, clock.policy(), account, deletes or Purge(), record).run()
        record.close(gap)
    return account.sentences()


def test_shorter_intervals_come_first_and_no_execution_runs_twice(tmpdir):
    api, clock = Api("1m", "10s"), Clock(NOON + 200)
    api.error = KeyboardInterrupt()
    with pytest.raises(KeyboardInterrupt):
        made_up(api, tmpdir, clock)
    api.error = None
    [fine, _coarse] = made_up(api, tmpdir, clock)["made_up"]
    assert "12:00:20Z (handled by an interrupted catch-up); 2 runs" in fine and fine.endswith(
        "(repeated after writers had resent)"
    )
    assert made_up(api, tmpdir, clock) == {"made_up": [], "missed": []}
    assert ranges(api.executed) == [(0, 10), (10, 20), (20, 30), (30, 40), (0, 60)]


@pytest.mark.parametrize("resample,expected", [("", [(0, 10), (30, 40)]), ("RESAMPLE FOR 20s ", [])])
def test_no_result_is_overwritten_after_a_purge_of_its_source(tmpdir, resample, expected):
    api = Api("10s")
    api.queries[0]["query"] = grouped("time(10s)", resample)
    result = made_up(api, tmpdir, Clock(NOON + 15), deletes=Purge("db", until=28))
    assert ranges(api.executed) == expected and "clients have deleted" in result["missed"][0]


def test_an_execution_that_writes_nothing_is_not_made_up(tmpdir):
    api = Api("10s")
    api.written = 0
    result = made_up(api, tmpdir, Clock(NOON + 15))
    assert result["made_up"] == [] and "wrote nothing" in result["missed"][0]


def test_a_failed_execution_is_named(tmpdir):
    api = Api("10s")
    api.error = QueryFailed("timeout")
    [missed] = made_up(api, tmpdir, Clock(NOON + 15))["missed"]
    assert "2 runs for 2026-12-29T12:00:30Z to 2026-12-29T12:00:40Z (failed: timeout)" in missed


def test_work_of_yesterday_is_only_named(tmpdir):
    api = Api("10s")
    [missed] = made_up(api, tmpdir, Clock(NOON + 25 * HOUR))["missed"]
    assert "more than a day ago" in missed and api.executed == []


def test_of_a_month_under_2x_the_last_day_is_made_up(tmpdir):
    api = Api("1h")
    [missed] = made_up(api, tmpdir, Clock(NOON + 15), (-720 * HOUR, 13))["missed"]
    assert "any runs from 2026-11-29T12:00:00Z to 2026-12-28T12:00:13Z" in missed and len(api.executed) == 24


@pytest.mark.parametrize("interval,statistics", [("1h", [{}]), ("10s", [])])
def test_nothing_waits_if_no_execution_was_due(tmpdir, interval, statistics):
    api, clock = Api(interval), Clock(NOON + 15)
    api.statistics = statistics
    assert (made_up(api, tmpdir, clock), clock.time) == ({"made_up": [], "missed": []}, NOON + 15)


def test_the_time_under_2x_is_one_outage_and_a_killed_swap_ends_with_the_start(tmpdir):
    record = ledger(tmpdir, (8, 13), (9000, None))
    gap = record.gaps(30, NOON + 9100)[-1]
    gap.extend_back(NOON + 9, record.recorded_outages())
    assert [moment - NOON for moment in gap.outages[0]] == [8, 9100, 9200]


@pytest.mark.parametrize("way", evidence.WAYS)
def test_a_stop_without_its_record_is_not_checked(tmpdir, way):
    ledger(tmpdir, (8, 13))
    params = {"state_dir": str(tmpdir), "has_stopped": True, "delay": 30, "limit": 100}
    with evidence.spoiled_file(tmpdir / "swap.json", way):
        assert [finding["id"] for finding in catch_up.catch_up(params, False)["findings"]] == ["not-checked"]


def test_a_query_that_reads_its_own_output_is_not_repeated(tmpdir):
    api = Api("10s")
    api.queries[0]["query"] = api.queries[0]["query"].replace("db.rp.o", "db.rp.m")
    account = outages.Account()
    record = ledger(tmpdir, (8, 13))
    [gap] = record.gaps(30, 0)
    continuous.QueryCatchUp(api, gap, Clock(NOON + 15).policy(), account, Purge(), record).run()
    assert ranges(api.executed) == [(0, 10)]
    assert "3 runs" in account.sentences()["missed"][0]


def test_a_query_is_given_up_after_three_failures(tmpdir):
    api = Api("5s")
    api.error = QueryFailed("timeout")
    [missed] = made_up(api, tmpdir, Clock(NOON + 15))["missed"]
    assert "3 runs for 2026-12-29T12:00:20Z to 2026-12-29T12:00:30Z (failed: timeout)" in missed
    assert "2 runs for 2026-12-29T12:00:35Z to 2026-12-29T12:00:40Z (not tried after 3 failures)" in missed


def test_a_catch_up_that_is_turned_off_only_names_the_executions(tmpdir):
    api = Api("10s")
    account = outages.Account()
    record = ledger(tmpdir, (8, 13))
    [gap] = record.gaps(30, 0)
    continuous.QueryCatchUp(api, gap, Clock(NOON + 15).policy(enabled=False), account, Purge(), record).run()
    assert api.executed == []
    assert "1 run for 2026-12-29T12:00:10Z (skipped; influxdb_catch_up is false)" in account.sentences()["missed"][0]
