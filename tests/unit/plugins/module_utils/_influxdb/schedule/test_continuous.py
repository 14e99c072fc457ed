# -*- coding: utf-8 -*-
# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import os

import pytest

from ansible_collections.dbfleet.upgrade.plugins.module_utils._errors import FleetError
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.api import live
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.schedule import (
    catch_up,
    continuous,
    job,
    outages,
)
from ansible_collections.dbfleet.upgrade.tests.unit.plugins.module_utils import evidence
from ansible_collections.dbfleet.upgrade.tests.unit.plugins.module_utils._influxdb.schedule.servers import (
    NOON,
    ledger,
)

HOUR = 3600


def definition(select, resample=""):
    return u"CREATE CONTINUOUS QUERY q ON db {0}BEGIN {1} END".format(resample, select)


def grouped(by, resample=""):
    return definition(u"SELECT mean(v) INTO db.rp.o FROM db.rp.m GROUP BY " + by, resample)


class Api(object):
    def __init__(self, rows=()):
        self.rows, self.executed = rows, []

    def query(self, text, _database=None):
        live.admit(text, is_backfill=True)
        self.executed.append(text)
        return self.rows

    def stream(self, _text, _database):
        return self.rows


def parsed(text, api=None):
    return continuous.ContinuousQuery(api, "q", "db", text)


def statements(text, first, last):
    """Return what the runs of a period send to the server."""
    api = Api()
    query = parsed(text, api)
    for moment in query.times(first, last):
        query.execute(moment)
    return api.executed


def ranges(texts):
    """Return the time range of each statement, in seconds after NOON."""
    return [
        tuple(int(word) // 10**9 - NOON for word in text.split() if word.isdigit() and len(word) > 9) for text in texts
    ]


@pytest.mark.parametrize(
    "text,period,expected",
    [
        (grouped("time(10s)"), (5, 25), [(0, 10), (10, 20)]),
        (grouped("time(1h, 15m), *"), (0, HOUR), [(900 - HOUR, 900)]),
        (grouped("time(1h)", "RESAMPLE EVERY 10s "), (5, 600), []),  # later executions compute that hour again
        (grouped("time(1h)", "RESAMPLE EVERY 10s "), (-15, 15), [(-HOUR, 0)]),
        (grouped("time(10s)", "RESAMPLE EVERY 1m "), (5, 65), [(0, 60)]),
        (grouped("time(10s)", "RESAMPLE FOR 30s "), (5, 15), [(-20, -10)]),
    ],
)
def test_a_run_has_the_intervals_that_no_later_one_computes(text, period, expected):
    assert ranges(statements(text, NOON + period[0], NOON + period[1])) == expected


@pytest.mark.skipif(not os.path.exists(continuous.ZONE_FILES + "/Europe/Berlin"), reason="no time zones are installed")
def test_a_day_on_which_the_clock_changes_has_its_local_length():
    text = grouped("time(1d) TZ('Europe/Berlin')")
    saturday = NOON - 66 * 24 * HOUR  # October 24
    days = ranges(statements(text, saturday, saturday + 72 * HOUR))
    assert [(end - start) // HOUR for start, end in days] == [24, 25, 24] and days[2][1] % (24 * HOUR) == 11 * HOUR


@pytest.mark.parametrize("resample,start,end", [("", "05:30", "07:00"), ("RESAMPLE FOR 2m ", "04:00", "05:30")])
def test_the_report_names_the_range_of_the_data(resample, start, end):
    account = outages.Account()
    account.missed(parsed(grouped("time(30s)", resample)), [NOON + 360, NOON + 390, NOON + 420], "why")
    expected = "q: 3 runs for the data from 2026-12-29T12:{0}Z to 2026-12-29T12:{1}Z (why)".format(start, end)
    assert account.sentences()["missed"] == [expected]


@pytest.mark.parametrize("resample,expected", [("", False), ("RESAMPLE EVERY 1m ", True)])
def test_each_execution_can_feed_another_query(resample, expected):
    assert parsed(grouped("time(1h)", resample)).may_run(NOON + 10, NOON + 70) == expected


def test_a_condition_only_on_the_time_leaves_nothing_behind():
    text = grouped("time(1s)")
    assert statements(text.replace(" GROUP", " WHERE time > now() - 1h GROUP"), 1, 1) == statements(text, 1, 1)


def test_quoted_text_stays_text_and_conditions_on_the_time_are_dropped():
    head = u"""SELECT count(v) / 2, mean(/a'b/) INTO d.a.:MEASUREMENT FROM d."ü END".\"m WHERE /\""""
    condition = u"""(a =~ / it's\\/ GROUP BY/ OR b = 'time > q\\'')"""
    text = definition(u"{0} WHERE time > now() - 1h AND {1} GROUP BY time(1s) fill(0)".format(head, condition))
    expected = u"{0} WHERE (true AND {1}) AND time >= 0 AND time < 1000000000 GROUP BY time(1s) fill(0)".format(
        head, condition
    )
    assert statements(text, 1, 1) == [expected]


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
        parsed(text)


@pytest.mark.parametrize(
    "clauses,expected",
    [
        (u"INTO db.rp.m FROM db.rp.m", True),
        (u'INTO db."r p"."ü.m" FROM db.rp.x, db."r p"."ü.m"', True),
        (u"INTO db.rp.o FROM db.rp./.*/", True),
        (u"INTO db.rp.:MEASUREMENT FROM db.rp.m", True),
        (u"INTO db.rp.o FROM db.rp./^(cpu|mem)$/", False),
        (u"INTO db.rp.cpu_1h FROM db.rp./^cpu/", True),
        (u"INTO db.rp.o FROM db.rp./[[:alpha:]]/", True),
        (u"INTO db.rp.m FROM db.rp.m_raw", False),
        (u"INTO db.year.m FROM db.rp.m", False),
        (u"INTO db.year.:MEASUREMENT FROM db.rp./.*/", False),
    ],
)
def test_a_query_may_read_its_own_output(clauses, expected):
    text = definition(u"SELECT sum(v) AS v {0} GROUP BY time(10s)".format(clauses))
    query = parsed(text)
    assert job.may_overlap(query.sources, query.targets) is expected


def test_the_sources_of_a_query_include_its_subqueries():
    select = u"""SELECT sum(v) INTO a.b.o FROM "d b".rp."m.\\"x", e.rp./a.b.c/, (SELECT v FROM f..n WHERE a = 'x.y.z') GROUP BY time(1s)"""
    assert parsed(definition(select)).sources == [
        ("d b", "rp", ('m."x',), ""),
        ("e", "rp", (), "a.b.c"),
        ("f", "", ("n",), ""),
    ]


@pytest.mark.parametrize(
    "text,obstacle",
    [
        (grouped("time(10s), * fill(0)"), ""),
        (grouped("time(10s) fill(none)", "RESAMPLE FOR 30s "), ""),
        (grouped("time(10s)").replace("mean(v)", 'count(distinct("f(x)"))'), ""),
        (grouped("time(10s) fill(previous)", "RESAMPLE FOR 30s "), "its fill() depends on other intervals"),
        (grouped("time(10s)").replace("mean(v)", "derivative(mean(v))"), "it uses derivative()"),
        (grouped("time(10s)").replace("db.rp.m", "(SELECT v FROM db.rp.m)"), "it has a subquery or a limit"),
        (grouped("time(10s) LIMIT 1"), "it has a subquery or a limit"),
    ],
)
def test_only_a_result_that_depends_on_its_own_interval_is_allowed(text, obstacle):
    assert parsed(text).obstacle == obstacle


def test_a_query_that_is_not_understood_is_not_checked_and_can_still_feed_others():
    account = outages.Account()
    api = Api([{"name": "q", "_name": "db", "query": grouped("time(500ms)").replace(".o ", ".:MEASUREMENT ")}])
    [unknown] = continuous.query_jobs(api, account)
    assert (unknown.targets, unknown.times(0, 9), len(account.unchecked)) == ([("db", "rp", ("m",), "")], [], 1)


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


def wide(selection, where="", fill=""):
    """Return what a run over three measurements sends."""
    fields = ["a v float", "a w float", "b v integer", "c s string"]
    api = Api([dict(zip(("_name", "fieldKey", "fieldType"), field.split())) for field in fields])
    select = "SELECT {0} INTO d.long.:MEASUREMENT FROM d.r./.*/{1} GROUP BY time(1m), *{2}"
    parsed(definition(select.format(selection, where, fill)), api).execute(NOON)
    return api.executed


@pytest.mark.parametrize("selection,names", [("mean(*)", "ab"), ("count(*)", "abc"), ("max(w), last(s)", "ac")])
def test_a_statement_reads_one_measurement(selection, names):
    sources = [text.partition(" FROM ")[2].split()[0] for text in wide(selection)]
    assert sources == ['"d"."r"."{0}"'.format(name) for name in names]


@pytest.mark.parametrize(
    "clauses", [("max(*)",), ("sum(v)",), ("mean(v)", " WHERE w > 1"), ("mean(*)", "", " fill(0)")]
)
def test_a_statement_whose_parts_have_another_result_is_refused(clauses):
    with pytest.raises(FleetError, match="its measurements"):
        wide(*clauses)


def test_a_further_stop_ends_the_backfill_and_leaves_its_gap_open(tmpdir, monkeypatch):
    def roll_back(_api, _account):
        ledger(tmpdir, (8, 13), (20, None))
        return []

    ledger(tmpdir, (8, 13))
    monkeypatch.setattr(catch_up.node_client, "Api", Api)
    monkeypatch.setattr(catch_up, "_start_time", lambda *_arguments: NOON)
    monkeypatch.setattr(catch_up, "query_jobs", roll_back)
    params = {name: spec.get("default") for name, spec in catch_up.ARGUMENTS.items()}
    with pytest.raises(FleetError, match="has ended the backfill"):
        catch_up.catch_up(dict(params, state_dir=str(tmpdir)), False)
    assert not tmpdir.join(outages.NAME).exists()
