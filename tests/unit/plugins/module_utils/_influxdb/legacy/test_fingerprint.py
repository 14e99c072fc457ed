# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The parts of it, and what it makes of answers. tests/unit/plugins/modules has it together with a server."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import binascii
import json
import re
import zlib

import pytest

from ansible_collections.dbfleet.upgrade.plugins.module_utils._errors import FleetError
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.legacy import fingerprint as fp
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.legacy import fingerprint_counts as counting

NOW = 1401580800.0  # 2014-06-01T00:00:00Z
DAY = 86400 * fp.SECOND
WEEK = 7 * DAY
MAY_29 = 1401321600 * fp.SECOND
PARAMS = {
    "level": "points",
    "bucket": "7d",
    "row_budget": 1000,
    "until": "",
    "since": "",
    "baseline": None,
    "max_differences": 20,
    "password": "not in the data",
}


class Client(object):
    """Has one shard, and a database with one column in one series, unless it is told otherwise. answers: by beginnings of statements."""

    def __init__(self, **changes):
        self.names, self.admins, self.asked = ["test"], ["root"], []
        self.spans = [(None, MAY_29, MAY_29 + WEEK)]
        self.answers = {
            "select *": [
                {"name": "cpu", "columns": ["time", "sequence_number", "value"], "points": [[MAY_29, 1, 1.5]]}
            ],
            'select count("value")': [{"name": "cpu", "columns": ["time", "count"], "points": [[0, 3]]}],
        }
        for name in changes:
            setattr(self, name, changes[name])

    def version(self):
        return "0.8.3"

    def databases(self):
        return self.names

    def users(self, _database):
        return ["paul"]

    def continuous_queries(self, _database):
        return ["select 1"]

    def cluster_admins(self):
        return self.admins

    def shards(self):
        return [
            {
                "id": 1,
                "database": database,
                "spaceName": "default",
                "startTime": start // fp.SECOND,
                "endTime": end // fp.SECOND,
                "serverIds": [1],
            }
            for database, start, end in self.spans
        ]

    def spaces(self):
        return []

    def ignores_time(self):
        return False

    def query(self, _database, statement):
        self.asked.append(statement)
        return next((self.answers[key] for key in sorted(self.answers) if statement.startswith(key)), [])


def fingerprint(client, **changes):
    return fp.fingerprint(dict(PARAMS, **changes), client, lambda: NOW)


class Refusing(Client):
    """A server of 0.8, where these series have a column v: it counts 1 for each, and refuses a question for another series as well."""

    def __init__(self, having, **changes):
        super(Refusing, self).__init__(**changes)
        self.having = having

    def query(self, _database, statement):
        self.asked.append(statement)
        regex = re.search(r" from /(.*)/ where ", statement).group(1)
        found = [name for name in self.names if re.search(regex, name)]
        if not set(found) <= set(self.having):
            raise FleetError("Field v doesn't exist in series", reason="column")
        return [{"name": name, "columns": ["time", "count"], "points": [[0, 1]]} for name in found]


BUCKET = {"database": "test", "start": WEEK, "end": 2 * WEEK}


@pytest.mark.parametrize(
    ("there", "having", "columns", "questions"),
    [
        # every series has it: one question
        ("abc", "abc", {"a": "v", "b": "v", "c": "v"}, 1),
        # another one is known to lack it: one question, by name
        ("abc", "ab", {"a": "v", "b": "v", "c": "w"}, 1),
        # one without data in this bucket lacks it
        ("abcx", "abc", {"a": "v", "b": "v", "c": "v"}, 2),
        # one of eight lost it since: the halves with it are halved again
        ("abcdefgh", "abcdefg", dict.fromkeys("abcdefgh", "v"), 8),
        ("a", "", {"a": "v"}, 2),
    ],
)
def test_a_column_that_some_series_lack_is_counted_in_few_queries(there, having, columns, questions):
    client = Refusing(having, names=list(there))
    counts = counting.count(client, BUCKET, {name: {columns[name]} - {"w"} for name in columns}, {})
    assert counts == {name: {"v": 1} for name in having}
    assert len(client.asked) == questions


def test_many_names_are_queried_in_parts():
    names = [u"server{0}.load.average.{1}".format(number, "x" * 20) for number in range(300)]
    client = Refusing(names, names=names + ["other"])
    counts = counting.count(client, BUCKET, dict({name: {"v"} for name in names}, other=set()), {})
    assert counts == {name: {"v": 1} for name in names}
    assert len(client.asked) == 8 and max(len(text) for text in client.asked) < counting.REGEX_LENGTH + 200


def test_another_refusal_is_not_skipped():
    client = Client()

    def query(_database, _statement):
        raise FleetError("disk is full", reason="server")

    client.query = query
    assert "disk is full" in str(failure(counting.count, client, BUCKET, {"cpu": {"v"}}, {}))


def failure(function, *arguments, **options):
    with pytest.raises(FleetError) as caught:
        function(*arguments, **options)
    return caught.value


@pytest.mark.parametrize(
    ("spans", "since", "until", "expected"),
    [
        ([(10 * WEEK, 11 * WEEK)], None, 20 * WEEK, [(10 * WEEK, 11 * WEEK)]),
        # two shards of one time, and one of thirty days that begins within a week
        ([(7 * DAY, 14 * DAY), (7 * DAY, 14 * DAY)], None, 20 * WEEK, [(WEEK, 2 * WEEK)]),
        ([(30 * DAY, 37 * DAY)], None, 20 * WEEK, [(28 * DAY, 35 * DAY), (35 * DAY, 42 * DAY)]),
        # what is not before until is not counted
        ([(WEEK, 2 * WEEK), (50 * WEEK, 51 * WEEK)], None, WEEK + 5, [(WEEK, WEEK + 5)]),
        ([(WEEK, 2 * WEEK)], None, WEEK, []),
        # all before 1970 and the first bucket after it are one
        ([(-30 * DAY, 0)], None, 20 * WEEK, [(None, WEEK)]),
        ([(-DAY, DAY), (0, WEEK)], None, 3 * DAY, [(None, 3 * DAY)]),
        ([(WEEK, 3 * WEEK)], WEEK + 9, 20 * WEEK, [(WEEK + 9, 2 * WEEK), (2 * WEEK, 3 * WEEK)]),
        ([(-WEEK, 3 * WEEK)], 2 * WEEK, 20 * WEEK, [(2 * WEEK, 3 * WEEK)]),
        ([], None, 20 * WEEK, []),
    ],
)
def test_buckets_are_where_shards_are(spans, since, until, expected):
    found = counting.bucket_list(["test"], [(None, start, end) for start, end in spans], WEEK, since, until)
    assert [(bucket["start"], bucket["end"]) for bucket in found] == expected


def test_a_database_has_no_buckets_for_shards_of_another():
    spans = [("other", 0, WEEK), ("test", 3 * WEEK, 4 * WEEK)]
    found = counting.bucket_list(["other", "test"], spans, WEEK, None, 9 * WEEK)
    assert [(bucket["database"], bucket["end"]) for bucket in found] == [("other", WEEK), ("test", 4 * WEEK)]


def test_columns_are_queried_by_the_parts_of_a_bucket_that_shards_have():
    bucket = {"database": "test", "start": WEEK, "end": 2 * WEEK}
    spans = [(None, WEEK, 8 * DAY), ("test", 8 * DAY, 9 * DAY), ("other", 10 * DAY, 11 * DAY), (None, 0, 90 * DAY)]
    assert counting.split_at_shards(bucket, spans) == [(WEEK, 8 * DAY), (8 * DAY, 9 * DAY), (9 * DAY, 2 * WEEK)]
    assert counting.split_at_shards(dict(bucket, start=None), [(None, -DAY, DAY)]) == [(None, DAY), (DAY, 2 * WEEK)]


def test_a_column_that_only_an_older_shard_shows_is_counted():
    client = Client(spans=[(None, MAY_29, MAY_29 + DAY), (None, MAY_29 + DAY, MAY_29 + 2 * DAY)])
    client.answers["select * from /.*/ where time > {0}u and".format(MAY_29 + DAY - 1)] = [
        {"name": "cpu", "columns": ["time", "sequence_number", "idle"], "points": [[MAY_29 + DAY, 1, 1]]}
    ]
    del client.answers["select *"]
    client.answers['select count("idle")'] = client.answers['select count("value")']
    assert fingerprint(client)["fingerprint"]["totals"]["values"] == 3


def test_queries_work_on_both_versions():
    client = Client()
    fingerprint(client)
    bounds = "where time > 1401321599999999u and time < 1401580799999999u"
    assert client.asked == [
        "select * from /.*/ {0} limit 1".format(bounds),
        'select count("value") from /.*/ {0}'.format(bounds),
    ]


def test_totals():
    taken = fingerprint(Client())["fingerprint"]
    assert taken["totals"] == {
        "databases": 1,
        "cluster_admins": 1,
        "users": 1,
        "continuous_queries": 1,
        "series": 1,
        "rows": 3,
        "values": 3,
        "buckets": 1,
        "covered": 1,
    }
    assert (taken["rows"], taken["until"], taken["taken_at"]) == (
        {"test": {"cpu": 3}},
        "2014-06-01T00:00:00Z",
        "2014-06-01T00:00:00Z",
    )
    assert (taken["schema"], taken["level"], taken["bucket"], taken["since"]) == (1, "points", "7d", "")
    assert taken["metadata"]["users"] == {"test": ["paul"]}
    assert json.loads(json.dumps(taken)) == taken


def test_metadata_level_queries_no_data():
    client = Client()
    result = fingerprint(client, level="metadata")
    assert client.asked == [] and set(result["fingerprint"]["totals"]) == {
        "databases",
        "cluster_admins",
        "users",
        "continuous_queries",
    }
    assert (result["equal"], result["changed"], result["difference_count"]) == (None, False, 0)


def test_only_lower_counts_are_losses():
    before = fingerprint(Client())["fingerprint"]
    client = Client(names=["test", "new"])
    for number, equal in ((4, True), (3, True), (2, False)):
        client.answers['select count("value")'][0]["points"] = [[0, number]]
        result = fingerprint(client, baseline=before)
        assert result["equal"] is equal and result["additions"][0] == 'Continuous query "select 1" of database "new"'
    assert result["differences"] == [
        'Database "test", series "cpu", column "value", times from 2014-05-29T00:00:00Z and before 2014-06-01T00:00:00Z: '
        "3 values before, 2 after"
    ]


def test_a_lost_series_is_reported_once():
    before = fingerprint(Client())["fingerprint"]
    result = fingerprint(Client(answers={}), baseline=before)
    assert result["differences"] == ['Database "test", series "cpu": 3 rows before, none after']


def test_a_database_that_is_gone_is_not_queried():
    before = fingerprint(Client())["fingerprint"]
    client = Client(names=[], admins=["ca"])
    result = fingerprint(client, baseline=before, max_differences=2)
    assert result["differences"] == [
        'Cluster administrator "root" is gone',
        'Continuous query "select 1" of database "test" is gone',
    ]
    assert (result["difference_count"], result["additions"], client.asked) == (5, ['Cluster administrator "ca"'], [])


def test_the_budget_ends_the_counting_and_is_reported():
    client = Client(spans=[(None, MAY_29 - WEEK * number, MAY_29 - WEEK * (number - 1)) for number in range(4)])
    taken = fingerprint(client, row_budget=3)["fingerprint"]
    assert (taken["totals"]["buckets"], taken["totals"]["covered"], taken["totals"]["values"]) == (4, 3, 9)
    counted = fp.unpack(taken)["buckets"]
    assert [(bucket["start"] - MAY_29) // WEEK for bucket in counted] == [-3, -1, 0]
    assert fingerprint(client, baseline=taken, row_budget=0)["equal"] is True


def test_counts_of_a_series_that_comes_in_parts_are_added():
    client = Client()
    client.answers['select count("value")'] *= 2
    assert fingerprint(client)["fingerprint"]["totals"]["values"] == 6


@pytest.mark.parametrize("column", ["a.b", 'a"b', "a\\b", ""])
def test_columns_that_cannot_be_queried_are_read(column):
    client = Client()
    points = [[MAY_29, 1, None], [MAY_29, 2, False], [MAY_29, 3, ""]]
    client.answers["select *"][0].update(columns=["time", "sequence_number", column], points=points)
    assert fingerprint(client)["fingerprint"]["totals"]["values"] == 2
    assert client.asked[1].startswith("select * from /^(cpu)$/ where time > ")


@pytest.mark.parametrize("members", [1, 2])
@pytest.mark.parametrize("column", ["a b", "a-b", u"\xe9", "5m", "95", "in", "Group", "a\n"])
def test_only_a_cluster_reads_columns_that_need_quotes(column, members):
    client = Client(is_cluster=lambda: members > 1)
    client.answers["select *"][0]["columns"][-1] = column
    client.answers["select count"] = client.answers['select count("value")']
    assert fingerprint(client)["fingerprint"]["totals"]["values"] == (3 if members == 1 else 1)


def test_a_sparse_column_does_not_lift_the_limit_for_another():
    client = Client()
    counting.count(client, BUCKET, {"cpu": {"value", "a.b"}}, {})
    assert re.match(r"select \* .* limit \d+$", client.asked[-1])


@pytest.mark.parametrize(
    "name", ["a.b", 'say "hi"', "a/b", "back\\slash", "\\/", u"\xe9t\xe9 1", "a'b", "[x]^$*(y)|{z}+?", "under_score-"]
)
def test_a_regular_expression_for_one_name(name):
    text = counting.one_of([name])
    assert text.startswith("/^(") and text.endswith(")$/")
    assert "/" not in text[1:-1], "in a cluster, even an escaped slash ends the expression"
    assert re.search(text[1:-1], name) and not re.search(text[1:-1], name + "x")
    assert not re.search(counting.one_of(["a.b"])[1:-1], "axb")


def test_an_invalid_baseline_is_refused():
    taken = fingerprint(Client())["fingerprint"]
    empty = binascii.hexlify(zlib.compress(b"{}"))
    for content in (None, "", "x", u"\xe9", taken["content"][:-2], taken["content"] + "0", taken["content"][2:], empty):
        assert "take a new one" in str(failure(fp.unpack, dict(taken, content=content)))


@pytest.mark.parametrize(
    ("changes", "words"),
    [
        ({"bucket": "59m"}, "1h or more"),
        ({"bucket": "week"}, "such as 7d"),
        ({"until": "yesterday"}, "RFC3339"),
        ({"until": "1970-01-01T00:00:00Z"}, "after 1970"),
        ({"since": "1969-12-31T00:00:00Z"}, "after 1970"),
    ],
)
def test_options_that_cannot_be_used(changes, words):
    assert words in str(failure(fingerprint, Client(), **changes))


def test_another_version_is_refused():
    client = Client()
    client.version = lambda: "1.4.3"
    assert failure(fingerprint, client).facts["reason"] == "release"
