# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import copy
import json

import pytest

from ansible_collections.dbfleet.upgrade.plugins.module_utils._errors import FleetError
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.api.index import measurement_of
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.fingerprint import fingerprint as fp
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.fingerprint import fingerprint_counts
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.fingerprint.comparison import (
    Comparison,
    alternating,
)
from ansible_collections.dbfleet.upgrade.tests.unit.plugins.module_utils._influxdb.responses import (
    Response,
    Transport,
    answer,
    client_of,
    recorded,
)
from ansible_collections.dbfleet.upgrade.tests.unit.plugins.module_utils._influxdb.session import (
    ODD,
    ODD_MEASUREMENT,
    REGEX,
)
from ansible_collections.dbfleet.upgrade.tests.unit.plugins.module_utils.recording import path_of

RECORDING = path_of("influxdb", "1.6.7")

UNTIL = "2020-07-29T00:00:00.5Z"
NOW = 1595980800.5

PARAMS = {
    "level": "points",
    "until": UNTIL,
    "row_budget": 1000,
    "baseline": None,
    "samples": 0,
    "max_differences": 20,
    "databases": None,
    "compare_metadata": True,
    "password": "not in the data",
}


GROUP = {
    "database": "m",
    "policy": "default",
    "start": "2020-07-13T00:00:00Z",
    "end": "2020-07-20T00:00:00Z",
    "expiry": None,
}


FIRST_WEEK = u"\"metrics\".\"keep\".\"cpu\" WHERE time >= '2020-07-13"


def clock():
    return NOW


def fingerprint(transport, **changes):
    return fp.fingerprint(dict(PARAMS, **changes), client_of(transport), clock)


def changed(transport, question, old, new):
    """The transport with one answer changed."""
    [key] = [key for key in transport.answers if question in key]
    before = transport.answers[key]
    transport.answers[key] = [line.replace(old, new) for line in before]
    assert transport.answers[key] != before
    return transport


@pytest.fixture(scope="module")
def before():
    return fingerprint(recorded(RECORDING))["fingerprint"]


def test_the_totals(before):
    assert before["totals"] == {
        "databases": 3,
        "policies": 6,
        "users": 3,
        "continuous_queries": 1,
        "subscriptions": 1,
        "measurements": 6,
        "values": 467,
        "buckets": 6,
        "covered": 6,
    }
    assert (before["schema"], before["level"], before["until"]) == (1, "points", UNTIL)
    assert (before["taken_at"], before["series"]) == ("2020-07-29T00:00:00Z", {})


def test_the_servers_own_database_is_left_out(before):
    assert "_internal" not in json.dumps(before)


@pytest.mark.parametrize(
    ("start", "counted"),
    [
        ("1677-09-20T00:00:00Z", False),
        # the same group after a restart of the server
        ("2262-04-10T23:34:33Z", False),
        ("1677-09-27T00:00:00Z", True),
        ("2020-07-29T00:00:00Z", True),
        ("2020-07-29T00:00:01Z", False),
    ],
)
def test_groups_that_are_counted(start, counted):
    shards = [dict(GROUP, start=start, end="2020-08-03T00:00:00Z", id=number) for number in (1, 2)]
    groups = fp.shard_groups(shards, fp.parse_time(UNTIL))
    assert [group["start"] for group in groups] == [start] * counted


def test_it_is_plain_json_and_has_a_digest_of_what_was_found(before):
    assert json.loads(json.dumps(before)) == before
    later = fp.fingerprint(PARAMS, client_of(recorded(RECORDING)), lambda: NOW + 60)["fingerprint"]
    assert later["taken_at"] != before["taken_at"]
    assert later["digest"] == before["digest"]
    other = fingerprint(changed(recorded(RECORDING), FIRST_WEEK, "110", "111"))
    assert other["fingerprint"]["digest"] != before["digest"]


def test_without_a_baseline_nothing_is_compared():
    result = fingerprint(recorded(RECORDING))
    assert (result["equal"], result["differences"], result["difference_count"]) == (None, [], 0)
    assert result["changed"] is False


def test_the_same_data_is_equal(before):
    result = fingerprint(recorded(RECORDING), baseline=before, level="metadata", until="", row_budget=1)
    assert (result["equal"], result["difference_count"]) == (True, 0)
    assert result["fingerprint"]["digest"] == before["digest"]


def test_incomplete_cluster_counts_are_retried_with_whole_rows(before):
    transport = changed(recorded(RECORDING), FIRST_WEEK, "110", "11")
    [bucket] = [one for one in before["buckets"] if one["policy"] == "keep" and one["start"].startswith("2020-07-13")]
    counts = bucket["counts"]["cpu"]
    assert 110 in counts.values()
    [database, statements] = [key for key in transport.answers if FIRST_WEEK in key][0].split("|", 1)
    [statement] = [one for one in statements.split("; ") if FIRST_WEEK in one]
    rows = statement.replace(u'"metrics"."keep"."cpu"', u'(SELECT * FROM "metrics"."keep"."cpu")')
    values = [["2020-07-13T00:00:00Z"] + [counts[field] for field in sorted(counts)]]
    transport.answers[u"{0}|{1}".format(database, rows)] = [
        answer(["time"] + ["count_" + field for field in sorted(counts)], values, "cpu")
    ]
    assert fingerprint(transport, baseline=before)["difference_count"] > 0
    transport.headers = {"X-Influxdb-Version": "1.8.11-c1.2.0", "X-Influxdb-Build": "OSS"}
    assert fingerprint(transport, baseline=before)["equal"]


def test_bytes_of_python_2_are_equal_to_text(before):
    def as_bytes(item):
        if isinstance(item, dict):
            return {as_bytes(key): as_bytes(item[key]) for key in item}
        if isinstance(item, list):
            return [as_bytes(entry) for entry in item]
        return item.encode("utf-8") if isinstance(item, type(u"")) else item

    assert fingerprint(recorded(RECORDING), baseline=as_bytes(before))["equal"] is True


@pytest.mark.parametrize(
    ("old", "new", "expected"),
    [
        (
            "100,100,100,110",
            "100,100,99,110",
            [
                'Database "metrics", policy "keep", measurement "cpu", field "s",'
                " from 2020-07-13T00:00:00Z to 2020-07-20T00:00:00Z: 100 values before, 99 after"
            ],
        ),
        (
            "3,3]",
            "3,null]",
            [
                'Database "metrics", policy "keep", measurement "we ird,m", field "fi eld",'
                " from 2020-07-13T00:00:00Z to 2020-07-20T00:00:00Z: 3 values before, 0 after"
            ],
        ),
        ("100,100,100,110", "100,100,101,9000", []),
    ],
)
def test_fewer_values_are_a_loss_and_more_are_not(before, old, new, expected):
    result = fingerprint(changed(recorded(RECORDING), FIRST_WEEK, old, new), baseline=before)
    assert result["differences"] == expected
    assert result["equal"] is not bool(expected)


@pytest.mark.parametrize(
    ("before", "after", "blanks_hidden", "lost"),
    [
        ({u"weather\\": 1000}, {u"weather,in": 600, u"weather,out": 400, u"cpu": 5}, False, 0),
        ({u"weather,in": 600, u"weather,out": 400}, {u"weather\\": 1000}, True, 0),
        ({u"weather\\": 1000}, {u"weather,in": 600}, False, 1),
        ({u"weather,in": 600}, {u"weather,out": 600}, False, 1),
        ({u"disk io": 7}, {}, True, 0),
        ({u"disk io": 7}, {}, False, 1),
        ({u"cpu": 7}, {}, True, 1),
    ],
)
def test_versions_before_0_13_misread_names_when_they_start(before, after, blanks_hidden, lost):
    nothing = {"databases": [], "users": []}

    def taken(counts):
        bucket = dict(GROUP, counts={name: {"n": counts[name]} for name in counts})
        return {"metadata": nothing, "series": {}, "buckets": [bucket]}

    comparison = Comparison()
    fingerprint_counts.compare_counts(comparison, taken(before), taken(after), NOW, blanks_hidden)
    assert len(comparison.differences) == lost
    assert bool(comparison.skipped) == (blanks_hidden and u"disk io" in before)


def test_an_empty_shard_is_a_loss_and_the_list_is_capped(before):
    transport = recorded(RECORDING)
    [key] = [key for key in transport.answers if FIRST_WEEK.replace("13", "20") in key]
    transport.answers[key] = ['{"results":[{"statement_id":0}]}']
    result = fingerprint(transport, baseline=before, max_differences=3)
    assert (len(result["differences"]), result["difference_count"], result["equal"]) == (3, 5, False)


def test_only_the_requested_databases(before):
    taken = fingerprint(recorded(RECORDING), databases=["metrics"])["fingerprint"]
    assert [database["name"] for database in taken["metadata"]["databases"]] == ["metrics"]
    assert taken["buckets"] == [bucket for bucket in before["buckets"] if bucket["database"] == "metrics"]
    assert fingerprint(recorded(RECORDING), baseline=taken)["equal"]


def test_a_cluster_may_have_other_metadata_and_has_to_have_all_points(before):
    transport = changed(recorded(RECORDING), "SHOW CONTINUOUS QUERIES", "mean", "max")
    assert not fingerprint(transport, baseline=before)["equal"]
    assert fingerprint(transport, baseline=before, compare_metadata=False)["equal"]
    [key] = [key for key in transport.answers if FIRST_WEEK.replace("13", "20") in key]
    transport.answers[key] = ['{"results":[{"statement_id":0}]}']
    assert not fingerprint(transport, baseline=before, compare_metadata=False)["equal"]


def sampling(transport):
    """The transport, which answers what is asked for samples: one series in each measurement, with one value."""
    ask = transport.request

    def request(url, params=None, **options):
        if params and u" LIMIT " in params["q"]:
            transport.asked.append(params["q"])
            values = ["2020-07-13T00:00:00Z", "a'b", transport.value, None]
            series = {"name": "x", "columns": ["time", "host", "v", "others"], "values": [values]}
            if u"SLIMIT" in params["q"]:
                series["tags"] = {"host": "a'b"}
            return Response(transport.headers, [json.dumps({"results": [{"series": [series]}]}).encode("utf-8")])
        return ask(url, params=params, **options)

    transport.request, transport.value = request, 1
    return transport


def test_the_values_of_some_series_are_compared_too():
    transport = sampling(recorded(RECORDING))
    taken = fingerprint(transport, samples=4)["fingerprint"]
    assert 2 <= len(taken["samples"]) <= 4
    assert u"AND \"host\" = 'a\\'b' LIMIT 20" in transport.asked[-1]
    assert fingerprint(sampling(recorded(RECORDING)), baseline=taken)["equal"]
    transport.value = 2
    result = fingerprint(transport, baseline=taken)
    assert result["difference_count"] == len(taken["samples"])
    assert result["differences"][0].endswith("""tags {"host": "a'b"}: values differ""")


def test_a_lost_database_is_not_queried_its_points(before):
    transport = changed(recorded(RECORDING), "SHOW DATABASES", u',["odd \\"name\\" \xe9.x"]', "")
    result = fingerprint(transport, baseline=before)
    assert result["differences"][0].startswith('Database "odd "name"')
    assert result["differences"][0].endswith("is gone")
    assert [sentence for sentence in result["differences"] if sentence.endswith("6 values before, 0 after")]
    assert not [question for question in transport.asked if question.startswith(u"{0}|".format(ODD))]


def test_expired_data_is_not_compared(before):
    baseline = copy.deepcopy(before)
    bucket = baseline["buckets"][0]
    bucket.update(expiry="2020-07-29T00:00:00Z", counts={"tmp": {"v": 34}})
    result = fingerprint(recorded(RECORDING), baseline=baseline)
    assert (result["equal"], result["expired_buckets"]) == (True, 1)
    bucket["expiry"] = "2020-07-29T00:00:01Z"
    result = fingerprint(recorded(RECORDING), baseline=baseline)
    assert (result["equal"], result["expired_buckets"]) == (False, 0)


@pytest.mark.parametrize(
    ("budget", "expected"),
    [
        (1000, 6),
        (0, 6),
        # the groups have, in this order, 4, 1, 5, 10, 3 and 1 counts
        (3, 0),
        (4, 1),
        (9, 2),
        (10, 3),
    ],
)
def test_the_budget_covers_both_ends_first(budget, expected):
    taken = fingerprint(recorded(RECORDING), row_budget=budget)["fingerprint"]
    assert (taken["totals"]["covered"], taken["totals"]["buckets"]) == (expected, 6)
    assert bool(taken["skipped"]) == (expected < 6)
    full = fingerprint(recorded(RECORDING))["fingerprint"]["buckets"]
    assert taken["buckets"] == full[:expected]


@pytest.mark.parametrize(
    ("items", "expected"),
    [([], []), ([1], [1]), ([1, 2], [2, 1]), ([1, 2, 3], [3, 1, 2]), ([1, 2, 3, 4, 5], [5, 1, 4, 2, 3])],
)
def test_the_order_of_counting(items, expected):
    assert alternating(items) == expected


def test_a_partial_baseline_limits_the_queries(before):
    baseline = fingerprint(recorded(RECORDING), row_budget=5)["fingerprint"]
    after = fingerprint(recorded(RECORDING), baseline=baseline)
    assert after["equal"] is True
    assert after["fingerprint"]["totals"] == baseline["totals"]


@pytest.mark.parametrize("baseline", [{}, {"schema": 2, "level": "points"}, {"schema": 1, "level": "all"}])
def test_an_invalid_baseline_is_refused(baseline):
    with pytest.raises(FleetError):
        fingerprint(recorded(RECORDING), baseline=baseline)


def test_series_are_counted():
    taken = fingerprint(recorded(RECORDING), level="series")["fingerprint"]
    assert taken["series"] == {
        "metrics": {"cpu": 2, "mixed": 1, "old": 1, "we ird,m": 1, REGEX: 1},
        "empty": {},
        ODD: {ODD_MEASUREMENT: 1},
    }
    assert taken["buckets"] == []


METADATA_TOTALS = {"databases": 3, "policies": 6, "users": 3, "continuous_queries": 1, "subscriptions": 1}


@pytest.mark.parametrize(
    ("level", "budget", "counted"),
    [
        ("metadata", 1000, {}),
        ("series", 1000, {"measurements": 6, "series": 7, "buckets": 3, "covered": 3}),
        ("series", 6, {"measurements": 5, "series": 6, "buckets": 3, "covered": 2}),
        ("points", 4, {"measurements": 1, "values": 4, "buckets": 6, "covered": 1}),
    ],
)
def test_the_totals_hold_what_was_counted_and_nothing_else(level, budget, counted):
    taken = fingerprint(recorded(RECORDING), level=level, row_budget=budget)["fingerprint"]
    assert taken["totals"] == dict(METADATA_TOTALS, **counted)
    assert fingerprint(recorded(RECORDING), baseline=taken)["fingerprint"]["totals"] == taken["totals"]


def test_the_largest_number_that_any_policy_shows_is_taken():
    transport = Transport(
        {
            u'm|SHOW SERIES FROM "m"."a"./.*/': [answer(["key"], [["cpu,h=1"], ["cpu,h=2"], ["mem"]])],
            u'm|SHOW SERIES FROM "m"."b"./.*/': [answer(["key"], [["cpu,h=1"], ["disk"]])],
        }
    )
    database = {"name": "m", "retention_policies": [{"name": "a"}, {"name": "b"}]}
    assert fp.count_series(client_of(transport), database, []) == {"cpu": 2, "mem": 1, "disk": 1}


def test_lost_series_are_named():
    taken = fingerprint(recorded(RECORDING), level="series")["fingerprint"]
    transport = recorded(RECORDING)
    for key in [key for key in transport.answers if key.startswith("metrics|SHOW SERIES")]:
        transport.answers[key] = [line.replace('["cpu,host=h0"],', "") for line in transport.answers[key]]
    result = fingerprint(transport, baseline=taken)
    assert result["differences"] == ['Database "metrics", measurement "cpu": 2 series before, 1 after']


def test_the_budget_of_series():
    taken = fingerprint(recorded(RECORDING), level="series", row_budget=6)["fingerprint"]
    assert sorted(taken["series"]) == ["empty", "metrics"]


@pytest.mark.parametrize(
    ("key", "expected"),
    [
        (u"cpu,host=a", u"cpu"),
        (u"cpu", u"cpu"),
        (u"we\\ ird\\,m,tag\\ a=1", u"we ird,m"),
        (u"back\\\\slash,a=b", u"back\\\\slash"),
        (u"m\xe9,a=b\\,c", u"m\xe9"),
    ],
)
def test_the_measurement_of_a_series(key, expected):
    assert measurement_of(key) == expected


def test_0_10_has_its_own_column_for_series():
    lines = [answer(["_key", "host"], [["cpu,host=a", "a"], ["cpu,host=b", "b"]], "cpu")]
    transport = Transport({u'm|SHOW SERIES FROM "m"."default"./.*/': lines})
    database = {"name": "m", "retention_policies": [{"name": "default"}]}
    assert fp.count_series(client_of(transport), database, []) == {"cpu": 2}


OLD_QUERY = (
    u'm|SELECT count("b\\"x") AS n0, count("value") AS n1 FROM "m"."default"."cpu"'
    u" WHERE time >= 1594598400000000u AND time < 1595203200000000u"
)


VALUES_QUERY = OLD_QUERY.replace(u'count("b\\"x") AS n0, count("value") AS n1', u'count("value") AS n0')
FIRST_ROWS = u"m|SELECT * FROM {0} GROUP BY * LIMIT 2".format(OLD_QUERY.partition(u" FROM ")[2])
SERIES = u'm|SHOW SERIES FROM "m"."default"./.*/'


@pytest.mark.parametrize("version", ["0.10.3", "0.11.1", "0.13.0"])
def test_before_1_0_fields_are_counted_by_name(version):
    transport = Transport(
        {
            u"m|SHOW FIELD KEYS": [answer(["fieldKey"], [["value"], ['b"x']], "cpu")],
            u"|SHOW SHARDS": ['{"results":[{}]}'],
            u"|SHOW USERS": ['{"results":[{}]}'],
            SERIES: [answer(["key"], [["cpu,host=a"]])],
            OLD_QUERY: [answer(["time", "n0", "n1"], [["1970-01-01T00:00:00Z", 0, 7]], "cpu")],
            FIRST_ROWS: [_first_rows("a", "2020-07-13T00:00:00Z", "2020-07-13T00:00:10Z")],
        },
        version,
    )
    client = client_of(transport)
    ends = fp.parse_time(UNTIL)
    assert fingerprint_counts.count_bucket(client, fp.Contents(client), GROUP, ends) == {"cpu": {"value": 7}}


def _first_rows(host, *times):
    series = {
        "name": "cpu",
        "tags": {"host": host, "a b": ""},
        "columns": ["time", "value"],
        "values": [[time, 1] for time in times],
    }
    return json.dumps({"results": [{"series": [series]}]})


@pytest.mark.parametrize("times", [2, 3])
def test_a_series_that_is_in_the_index_several_times_is_counted_once(times):
    """One host has 10 values, the other 5."""
    first, only = "2020-07-13T00:00:00Z", u" AND \"a b\" = '' AND \"host\" = 'it\\'s'"
    transport = Transport(
        {
            u"m|SHOW FIELD KEYS": [answer(["fieldKey"], [["value"], ['b"x']], "cpu")],
            u"|SHOW SHARDS": ['{"results":[{}]}'],
            u"|SHOW USERS": ['{"results":[{}]}'],
            SERIES: [answer(["key"], [["cpu,host=a"]])],
            OLD_QUERY: [answer(["time", "n0", "n1"], [[first, 0, 10 + 5 * times]], "cpu")],
            FIRST_ROWS: [_first_rows("a", first, "2020-07-13T00:00:10Z"), _first_rows("it's", first, first)],
            u'm|SELECT * FROM "m"."default"."cpu" WHERE time = 1594598400000000000'
            + only: [_first_rows("it's", *times * [first])],
            VALUES_QUERY + only: [answer(["time", "n0"], [[first, 5 * times]], "cpu")],
        },
        "0.12.2",
    )
    client = client_of(transport)
    assert fingerprint_counts.count_bucket(client, fp.Contents(client), GROUP, fp.parse_time(UNTIL)) == {
        "cpu": {"value": 15}
    }


def test_databases_whose_fields_0_12_hides_are_not_covered():
    shard = dict(GROUP, id=1, group=1, owners="")
    columns = ["id", "database", "retention_policy", "shard_group", "start_time", "end_time", "expiry_time", "owners"]
    row = [1, "m", "default", 1, shard["start"], shard["end"], shard["end"], ""]
    transport = Transport(
        {
            u"|SHOW USERS": ['{"results":[{}]}'],
            u"|SHOW CONTINUOUS QUERIES": ['{"results":[{}]}'],
            u"|SHOW SUBSCRIPTIONS": ['{"results":[{}]}'],
            u"|SHOW DATABASES": ['{"results":[{}]}'],
            u"|SHOW SHARDS": [answer(columns, [row], "m")],
            u"m|SHOW FIELD KEYS": ['{"results":[{}]}'],
        },
        "0.12.2",
    )
    assert fingerprint(transport)["not_compared"] == ['Database "m": this version lists none of its fields']
    totals = fingerprint(transport)["fingerprint"]["totals"]
    assert (totals["covered"], totals["buckets"]) == (0, 1)
    transport.headers["X-Influxdb-Version"] = "0.10.3"  # hides nothing, so the database is empty
    assert fingerprint(transport)["not_compared"] == []


def test_a_stored_baseline_without_skipped_shows_its_gap():
    baseline = fingerprint(recorded(RECORDING), row_budget=5)["fingerprint"]
    del baseline["skipped"], baseline["all_times"]
    result = fingerprint(recorded(RECORDING), baseline=baseline)
    assert (result["equal"], result["not_compared"]) == (True, ["4 of 6 shard groups: not in the baseline"])


def test_a_large_database_does_not_hide_the_following_ones():
    result = fingerprint(recorded(RECORDING), level="series", row_budget=2)
    assert sorted(result["fingerprint"]["series"]) == ["empty", ODD]
    assert result["not_compared"] == ['Database "metrics": its series exceed row_budget']


def test_a_negative_budget_is_refused():
    with pytest.raises(FleetError, match="row_budget is -1"):
        fingerprint(Transport({}), row_budget=-1)
