# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The translation of continuous queries. tests/integration/test_translated_tasks.py compares its results on servers."""

import re

import pytest
from hypothesis import given
from hypothesis import strategies as st

from ansible_collections.dbfleet.upgrade.plugins.module_utils._errors import FleetError
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.schedule import timetable
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.schedule.continuous import ContinuousQuery
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._products.influxdb2.downsampling import timing
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._products.influxdb2.downsampling.translate import (
    translate,
)

BUCKETS = {"db/raw": "db/raw", "db/year": "db/year", "other/raw": "other/raw"}
SCHEMA = {
    "fields": [["mixed", ["float", "integer"]], ["state", ["string"]], ["v", ["float"]], ["w", ["integer"]]],
    "partial_fields": ["state"],
    "tags": ["dc", "host"],
    "measurement": "m",
}
MEAN = "SELECT mean(v) INTO db.year.out FROM db.raw.m GROUP BY time(1h)"


def entry(select=MEAN, name="q", resample="", database="db", **schema):
    """Return an item of query_sources.survey()."""
    return {
        "query": f'continuous query "{name}" on "{database}"',
        "name": name,
        "database": database,
        "text": f"CREATE CONTINUOUS QUERY {name} ON {database} {resample}BEGIN {select} END",
        "schema": {**SCHEMA, **schema},
    }


def script(select, **options):
    [task] = translate([entry(select, **options)], BUCKETS)["tasks"]
    return task["flux"]


def test_a_script_reads_as_an_operator_would_write_it():
    select = "SELECT mean(v) AS cpu INTO db.year.out FROM db.raw.m WHERE dc = 'a' AND v > 0 GROUP BY time(1h), host"
    assert script(select).splitlines() == [
        'option task = {name: "q", every: 1h}',
        "",
        'from(bucket: "db/raw")',
        "    |> range(start: -1h)",
        '    |> filter(fn: (r) => r._measurement == "m")',
        '    |> filter(fn: (r) => r._field == "v")',
        '    |> filter(fn: (r) => r["dc"] == "a")',
        "    |> filter(fn: (r) => r._value > 0)",
        '    |> group(columns: ["_measurement", "_field", "host"])',
        '    |> aggregateWindow(every: 1h, fn: mean, timeSrc: "_start", createEmpty: false)',
        '    |> set(key: "_field", value: "cpu")',
        '    |> set(key: "_measurement", value: "out")',
        '    |> to(bucket: "db/year")',
    ]


def test_results_without_an_alias_are_numbered_around_the_aliases():
    flux = script(MEAN.replace("mean(v)", "mean(v), mean(w), max(v) AS mean_1, mean(*) AS a"))
    assert re.findall(r'"_field", value: "(\w+)"|_field: "(\w+)"', flux) == [
        ("mean", ""),
        ("mean_2", ""),
        ("mean_1", ""),
        ("", "a_"),
    ]


@pytest.mark.parametrize(
    ("old", "new", "reason"),
    [
        ("mean(v)", "derivative(mean(v), 1s)", "derivative()"),
        ("mean(v)", "mode(v)", "mode()"),
        ("mean(v)", "count(distinct(v))", "distinct()"),
        ("mean(v)", "mean(v) * 8", "more than one function"),
        ("mean(v)", "max(v), host", "more than one function"),
        ("mean(v)", "mean(v::integer)", "::integer"),
        ("mean(v)", "mean(v) AS a, max(v) AS a", "same name"),
        ("mean(v)", "sum(mixed)", "several types"),
        ("mean(v)", "max(*)", "several types"),
        ("(1h)", "(1h) TZ('Europe/Berlin')", "tz()"),
        ("(1h)", "(500ms)", "500ms"),
        ("(1h)", "(1h), /^h/", "GROUP BY"),
        ("(1h)", "(1h), _start", "reserves"),
        ("(1h)", "(1h) SLIMIT 1", "limit"),
        ("(1h)", "(3607s)", "cannot schedule"),
        ("mean(v)", "mean(v), max(v) fill(0)", "fill(0)"),
        ("db.raw.m", "(SELECT v FROM db.raw.m)", "subquery"),
        ("db.raw.m", "db.raw./.*/", "several measurements into one"),
        ("db.raw.m", "db.raw.m, other.raw.m", "several retention policies"),
        ("db.raw.m", "_internal.monitor.m", "no bucket for _internal/monitor"),
        ("db.year.out", "db.gone.out", "no bucket for db/gone"),
        ("mean(v) INTO db.year.out", "mean(v) AS v INTO db.raw.m", "its own output"),
        ("db.raw.m", "db.raw.m WHERE v > w", "constants"),
        ("db.raw.m", "db.raw.m WHERE v + 1 > 2", "constants"),
        ("db.raw.m", "db.raw.m WHERE host > 'a'", "constants"),
        ("db.raw.m", "db.raw.m WHERE host = 1", "another type"),
        ("db.raw.m", "db.raw.m WHERE v = 'a'", "another type"),
        ("db.raw.m", "db.raw.m WHERE state != 'a'", "only some"),
        ("db.raw.m", 'db.raw."********"', "influxdb_admin_password"),
    ],
)
def test_a_query_that_is_not_plain_is_listed_with_its_reason_and_text(old, new, reason):
    select = MEAN.replace(old, new)
    if " fill(0)" in select:
        select = select.replace(" fill(0)", "") + " fill(0)"
    translations = translate([entry(select)], BUCKETS)
    [stopped] = translations["stopped"]
    assert (translations["tasks"], reason in stopped["reason"], select in stopped["text"]) == ([], True, True), stopped


def test_a_query_whose_source_cannot_be_inspected_gets_no_task():
    unknown = {key: value for key, value in entry().items() if key != "schema"}
    [stopped] = translate([{**unknown, "error": "timed out"}], BUCKETS)["stopped"]
    assert "timed out" in stopped["reason"]


def test_a_query_may_write_another_field_of_its_source():
    assert script(MEAN.replace("db.year.out", "db.raw.m"))


def test_each_task_of_a_chain_comes_and_runs_after_its_source():
    entries = [
        entry("SELECT mean(mean) INTO db.year.c FROM db.year.b GROUP BY time(1d)", "third"),
        entry("SELECT mean(mean) INTO db.year.b FROM db.year.out GROUP BY time(4m)", "second"),
        entry(),
        entry(MEAN.replace("out", "other"), database="other"),
    ]
    tasks = translate(entries, BUCKETS)["tasks"]
    expected = [("q on db", 0), ("q on other", 0), ("second", 300), ("third", 540)]
    assert [(task["name"], task["wait"]) for task in tasks] == expected
    # A restart of 2.x drops each run that waits for the option offset.
    assert 'cron: "0 9 0 * * *"}' in tasks[-1]["flux"]
    assert "range(start: -24h9m, stop: -9m)" in tasks[-1]["flux"]


@pytest.mark.parametrize("function", ["mode(v)", "sum(mixed)", "mean(v), max(v)"])
def test_a_task_waits_for_the_one_that_the_operator_must_write(function):
    source = entry(MEAN.replace("mean(v)", function) + " fill(0)")
    reader = entry("SELECT mean(mean) INTO db.year.b FROM db.year.out GROUP BY time(1d)", "reader")
    [task] = translate([source, reader], BUCKETS)["tasks"]
    assert (task["name"], task["wait"], task["inputs"]) == ("reader", 300, [source["query"]])


def test_a_week_begins_on_thursday_without_an_offset_that_a_restart_would_drop():
    assert 'cron: "0 0 0 * * 4"}' in script(MEAN.replace("1h", "1w"))


PERIODS = [1, 7, 10, 45, 60, 420, 900, 3600, 5400, 6 * 3600, 86400, 7 * 86400, 14 * 86400, 30 * 86400]


@given(
    st.sampled_from(PERIODS),
    st.integers(-8 * 86400, 8 * 86400) | st.just(0),
    st.sampled_from([1, 2, 3]),
    st.sampled_from([0, 30, 300]),
)
def test_a_task_runs_whenever_its_query_would_and_its_wait_has_passed(interval, offset, factor, wait):
    select = MEAN.replace("1h", f"{interval}s, {offset}s")
    query = ContinuousQuery(None, "q", "db", entry(select, resample=f"RESAMPLE EVERY {interval * factor}s ")["text"])
    try:
        planned = timing.Timing(query, wait)
    except FleetError:
        return
    kind, _colon, text = planned.option.partition(": ")
    schedule = timetable.parse(text, "") if kind == "every" else timetable.parse("", text.strip('"'))
    due = query.last_execution(1800000000) + wait
    runs = schedule.between(due, due + query.every)
    assert (runs[0], runs[-1]) == (due, due + query.every)
    assert (len(runs) > 2) == any("isDue" in line for line in planned.definitions)
