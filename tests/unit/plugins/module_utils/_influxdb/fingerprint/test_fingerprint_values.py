# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Comparison by value, against a model of a server with one measurement in one shard group."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import json
import re

import pytest

from ansible_collections.dbfleet.upgrade.plugins.module_utils._errors import FleetError
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.api.selection import tags_of
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.api.timestamps import (
    BILLION,
    format_time,
    parse_time,
)
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.fingerprint.buckets import batches
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.fingerprint.fingerprint import fingerprint
from ansible_collections.dbfleet.upgrade.plugins.module_utils._operations.influxdb_fingerprint import OPTIONS
from ansible_collections.dbfleet.upgrade.tests.unit.plugins.module_utils._influxdb.responses import Response, client_of

NOW, END = 100000, 604800
RESAMPLE = "CREATE CONTINUOUS QUERY c ON d RESAMPLE FOR 2h BEGIN SELECT mean(v) INTO d.p.{0} FROM d.p.raw GROUP BY time(30m), * END"


def table(name, **row):
    return {"name": name, "columns": list(row), "values": [list(row.values())]}


class Server(object):
    """points: {(host, second): {field: value}}."""

    def __init__(self, **settings):
        self.points = {
            (host, second): {"v": second + 0.5}
            for host in "abcd"
            for second in (10, 50000, NOW - 3600, NOW - 500, NOW + 9)
        }
        self.points["a", 10]["s"] = u"\xe9"
        self.version, self.expiry, self.query, self.names, self.refusal = "1.8.10", END, "", ["m"], None
        self.max_series = self.max_rows = 10**6
        vars(self).update(settings)

    def run(self, baseline=None, now=NOW, **changes):
        params = dict({name: OPTIONS[name].get("default") for name in OPTIONS}, values=True, **changes)
        params["baseline"] = baseline and json.loads(json.dumps(baseline["fingerprint"]))
        return fingerprint(params, client_of(self), lambda: now)

    def request(self, _url, params=None, **_options):
        text = params["q"] if params else ""
        results = self.select(text) if text.startswith("SELECT") else [{"series": self.show(text)}]
        return Response(
            {"X-Influxdb-Version": self.version}, [json.dumps({"results": [one]}).encode() for one in results]
        )

    def show(self, text):
        times = {
            key + "_time": format_time(at * BILLION)
            for key, at in (("start", 0), ("end", END), ("expiry", self.expiry))
        }
        return {
            "DATABASES": [{"columns": ["name"], "values": [["d"]]}],
            "RETENTION": [{"columns": ["name", "duration", "replicaN", "default"], "values": [["p", "0s", 1, True]]}],
            "CONTINUOUS": [{"name": "d", "columns": ["name", "query"], "values": [["c", self.query]]}],
            "MEASUREMENTS": [{"columns": ["name"], "values": [[name] for name in self.names]}],
            "SHARDS": [table("d", id=1, database="d", retention_policy="p", shard_group=1, owners="", **times)],
            "FIELD": [table("m", fieldKey=field) for field in "sv"],
            "SERIES": [table("m", key="m,host=" + host) for host in {key[0] for key in self.points}],
        }.get(text and text.split()[1], [])

    def select(self, text):
        start, end = (
            parse_time(date) if date else int(micro) * 1000
            for date, micro in re.findall(r"time \S+ (?:'(.*?)'|(\d+)u)", text)
        )
        hosts = {
            key[0] for key in self.points if all(re.match(one, key[0]) for one in re.findall(r"::tag=~ /(.*?)/", text))
        }
        keys = sorted(key for key in self.points if key[0] in hosts and start <= key[1] * BILLION < end)
        if len(hosts) > self.max_series:
            return [{"error": "max-select-series limit exceeded: (4/1)"}]
        if "count(" in text:
            names = ("count_s", "count_v") if "*" in text else ("n0", "n1")
            tables = [
                table("m", **{name: sum(field in self.points[key] for key in keys) for name, field in zip(names, "sv")})
            ]
        elif self.refusal:
            return [{"error": self.refusal}]
        else:
            tables = [self.rows(text, host, [key for key in keys[: self.max_rows] if key[0] == host]) for host in hosts]
        return [{"series": tables}] + [{"error": "query-timeout limit exceeded"}] * (len(keys) > self.max_rows)

    def rows(self, text, host, keys):
        fields = re.findall(r'^SELECT "(\w)"', text) or ["s", "v"]
        absent = "" if self.version == "0.11.1" and len(fields) > 1 else None
        rows = [[key[1] * BILLION] + [self.points[key].get(field, absent) for field in fields] for key in keys]
        return {
            "name": "m",
            "tags": {"host": host},
            "columns": ["time"] + fields,
            "values": rows[:1] if "LIMIT 1" in text else rows,
        }

    def write(self, first, number):
        self.points.update({("late", first + index / 128): {"v": 1} for index in range(number)})


def summary(result):
    return result["difference_count"], len(result["not_compared"]), len(result["notes"]), result["verified_values"]


@pytest.mark.parametrize("late", [0, 300])
@pytest.mark.parametrize(
    "damage",
    [
        lambda points: points["b", 10].update(v=0),
        lambda points: points["b", 10].update(v="10.5"),
        lambda points: points["b", NOW + 9].update(v=0),
        lambda points: points.update({("other", 10): points.pop(("b", 10))}),
        lambda points: points.update({("b", 11): points.pop(("b", 10))}),
        lambda points: points.pop(("b", 10)),
    ],
    ids=["value", "type", "future", "tag", "time", "loss"],
)
def test_damage_is_named_even_behind_late_points(damage, late):
    server = Server()
    before = server.run()
    damage(server.points)
    server.write(20, late)
    [difference] = server.run(before)["differences"]
    assert 'measurement "m", field "v"' in difference


@pytest.mark.parametrize(
    ("first", "number", "expected"),
    [
        (20, 9000, (0, 0, 0, 21)),
        (NOW + 10, 15000, (0, 0, 0, 21)),
        (20, 15000, (0, 1, 0, 9)),
        (NOW - 400, 15000, (0, 0, 1, 13)),
    ],
    ids=["late", "appended", "backfill", "recent"],
)
def test_writes_are_no_loss(first, number, expected):
    server = Server()
    before = server.run()
    server.write(first, number)
    assert summary(server.run(before)) == expected


@pytest.mark.parametrize(
    ("old", "new", "equal"),
    [(1e6, 10**6, True), (1.2345678901234567e20, 123456789012345670000, True), (2**62, 2**62 + 1, False)],
)
def test_numbers_are_compared_exactly_however_they_are_printed(old, new, equal):
    before = Server(points={("a", 1): {"v": old}}).run()
    assert Server(points={("a", 1): {"v": new}}).run(before)["equal"] is equal


@pytest.mark.parametrize("settings", [{"max_series": 1}, {"max_rows": 2}, {"version": "0.11.1"}, {"version": "0.10.3"}])
def test_limits_and_versions_give_the_same_fingerprint(settings):
    assert summary(Server(**settings).run(Server().run())) == (0, 0, 0, 21)
    assert summary(Server().run(Server(**settings).run())) == (0, 0, 0, 21)


def test_a_limit_that_no_query_can_meet_is_an_error():
    with pytest.raises(FleetError, match="raise max-select-series"):
        Server(max_rows=0).run()


@pytest.mark.parametrize(
    ("target", "second", "equal"),
    [('"m"', NOW - 3600, True), (":MEASUREMENT", NOW - 3600, True), ("m", 10, False), ("x", NOW - 3600, False)],
)
def test_a_continuous_query_may_rewrite_its_recent_results(target, second, equal):
    server = Server(query=RESAMPLE.format(target))
    before = server.run()
    server.points["a", second]["v"] = 0
    result = server.run(before)
    assert (result["equal"], bool(result["notes"])) == (equal, equal)


def test_unreadable_data_of_old_versions_is_skipped():
    assert len(Server(version="0.10.3", refusal="can not use field in GROUP BY clause: v").run()["not_compared"]) == 2
    [skipped] = Server(version="0.11.1", names=["m", "disk io"]).run()["not_compared"]
    assert "disk io" in skipped


def test_expired_values_are_not_verified():
    result = Server(points={}).run(Server(expiry=END + 5).run(), now=END + 5)
    assert (summary(result), result["expired_values"]) == ((0, 0, 1, 0), 21)


@pytest.mark.parametrize(
    ("taken", "compared", "left", "expected"),
    [
        (END, END + 5, 1, (0, 0, 1, 0)),
        (END, END + 5, 0, (1, 0, 0, 0)),
        (END, END + 4, 1, (1, 0, 0, 0)),
        (NOW, END + 5, 1, (0, 1, 0, 0)),
    ],
)
def test_series_may_vanish_only_with_their_shard_group(taken, compared, left, expected):
    server, later = Server(expiry=END + 5), {("z", END + 1): {"v": 1}}
    server.points.update(later)
    before = server.run(now=taken, level="series")
    assert summary(Server(points=later if left else {}).run(before, now=compared)) == expected


def test_damaged_digests_are_refused():
    before = Server().run()
    before["fingerprint"]["digests"] = before["fingerprint"]["digests"][:-9]
    with pytest.raises(FleetError, match="damaged"):
        Server().run(before)


def test_series_keys_are_unescaped():
    assert tags_of(r"m\,x,a\ b=c\,d,e\==f\g") == {"a b": "c,d", "e=": r"f\g"}


def test_batches_end_when_they_are_full():
    assert list(batches(["aa", "bb", "cccc", "d"], len, 3)) == [["aa", "bb"], ["cccc"], ["d"]]
