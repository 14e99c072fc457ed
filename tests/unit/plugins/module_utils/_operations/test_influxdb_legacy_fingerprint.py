# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""From 0.7.3 to 0.8.3 with the lab's simulator for both, in this process and on one directory, as the upgrade has it."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import io
import json
import os
import re
import shutil
import sys
import time

try:
    from urllib.parse import urlencode
except ImportError:  # Python 2.7
    from urllib import urlencode

import pytest
from ansible.module_utils.common.parameters import remove_values
from ansible.module_utils.common.text.converters import to_bytes, to_text

from ansible_collections.dbfleet.upgrade.plugins.module_utils._errors import FleetError
from ansible_collections.dbfleet.upgrade.plugins.module_utils._http.ready import extract_version
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.legacy import (
    fingerprint_values,
    pages,
)
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.legacy.client import Client, Response
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.legacy.fingerprint import fingerprint
from ansible_collections.dbfleet.upgrade.plugins.module_utils._operations import influxdb_legacy_fingerprint

HERE = os.path.dirname(os.path.abspath(__file__))
sys.path.insert(0, os.path.join(HERE, "..", "..", "..", "..", "lab", "simulators", "influxdb_legacy"))

from influxdb_sim.api import Api  # noqa: E402 (found by the line above)
from influxdb_sim.config import Config  # noqa: E402
from influxdb_sim.errors import ApiError  # noqa: E402
from influxdb_sim.node import Node  # noqa: E402
from influxdb_sim.release import Release  # noqa: E402
from influxdb_sim.server import Request  # noqa: E402

CONFIG = u"""\
bind-address = "127.0.0.1"
hostname = "127.0.0.1"
[logging]
file = "{0}/log.txt"
[raft]
dir = "{0}/raft"
[storage]
dir = "{0}/db"
[wal]
dir = "{0}/wal"
"""
SECOND = 1000000
WEEK = 7 * 86400 * SECOND
START = 1398902400 * SECOND  # 2014-05-01T00:00:00Z, the first moment of a shard
ODD_NAMES = (u'say "hi"', u"a.b/c d", u"\xe9t\xe9", u"back\\slash", u"it's", u"/x/i", u"root", u"1")


class Transport(object):
    """Takes questions to the server without a network, which would take most of the time."""

    url = "http://db1:8086"

    def __init__(self, node):
        self._api = Api(node)

    def send(self, method, path, query=(), body=None, anonymous=False):
        pairs = list(query) + [("u", "root"), ("p", "root")]
        target = to_text(path + "?" + urlencode([(name, to_bytes(value)) for name, value in pairs]))
        response = self._api.respond(Request(to_text(method), target, {}, json.dumps(body).encode("ascii")))
        return Response(
            response.status, response.content.decode("utf-8"), extract_version(response.headers["X-Influxdb-Version"])
        )


class Running(object):
    """A server of a release on a directory, and a client of it."""

    def __init__(self, folder, release):
        self.folder = str(folder)
        with io.open(os.path.join(self.folder, "config.toml"), "w", encoding="utf-8") as stream:
            stream.write(CONFIG.format(self.folder))
        self.node = Node(Release(release), Config(os.path.join(self.folder, "config.toml")))
        self.node.replay()
        self.node.join()
        self.client = Client(Transport(self.node))

    def execute(self, database, statement):
        """Send a statement of an application, which our client would refuse."""
        assert Transport(self.node).send("GET", "/db/{0}/series".format(database), (("q", statement),)).code == 200

    def stop(self):
        for number in self.node.configuration.shards:
            self.node.datastore[number].close()

    def fingerprint(self, clock=time.time, **changes):
        options = influxdb_legacy_fingerprint.OPTIONS
        params = {name: options[name].get("default") for name in options}
        return fingerprint(dict(params, username="root", **dict({"password": "root"}, **changes)), self.client, clock)

    def compare(self, before, **changes):
        return self.fingerprint(baseline=json.loads(json.dumps(before)), **changes)

    def write(self, database, series, rows):
        """rows: time in microseconds, and a dictionary."""
        self.node.coordinator.write(database, series, [(moment, 0, values) for moment, values in rows])

    def migrate(self):
        """All old shards that are not marked."""
        assert self.client.migrate("0s")
        shards = os.path.join(self.folder, "db", "shard_db")
        deadline = time.time() + 30
        while not all(os.path.exists(os.path.join(shards, name, "MIGRATED")) for name in os.listdir(shards)):
            assert time.time() < deadline
            time.sleep(0.01)


def fill(server):
    """Ten weeks, two databases with data and one without, a series of long-term shards, and one for each odd name."""
    for name in (u"test", u"root", u"empty"):
        server.node.raft.propose("create_database", name=name)
    user = {"name": u"paul", "hash": u"", "isAdmin": True, "writeTo": u".*", "readFrom": u".*"}
    server.node.raft.propose("save_user", database=u"test", user=user)
    server.node.raft.propose("save_cluster_admin", user=dict(user, name=u"root 1"))
    server.node.raft.propose("create_query", database=u"test", query=u"select * from cpu into all")
    weeks = [START + number * WEEK for number in range(10)]
    server.write(
        u"test",
        u"cpu",
        [(week + second * SECOND, {u"value": 1.5, u"n": second}) for week in weeks for second in range(5)],
    )
    server.write(u"test", u"Longterm", [(week, {u"v": True}) for week in weeks])
    server.write(
        u"test",
        u"events",
        [(START, {u"msg": u"a"}), (START, {u"user": u"b"}), (START + 1, {u"msg": u"c", u"user": u""})],
    )
    server.write(
        u"root", u"disk", [(START, {u"used.percent": 1.0}), (START + SECOND, {u"used.percent": 2.0, u"1": u"x"})]
    )
    for number, name in enumerate(ODD_NAMES):
        server.write(
            u"test", name, [(START + WEEK + number, {name: number, u"v": 1}), (START + WEEK - 1000, {name: u"x"})]
        )


@pytest.fixture(scope="module")
def old(tmp_path_factory):
    """The directory that a 0.7.3 left, and its fingerprint."""
    folder = tmp_path_factory.mktemp("old")
    server = Running(folder, "0.7.3")
    fill(server)
    before = server.fingerprint()["fingerprint"]
    server.stop()
    return str(folder), before


@pytest.fixture
def start(old, tmp_path):
    """Starts releases on a copy of that directory."""
    started = []

    def start(release):
        for server in started:
            server.stop()
        started[:] = [Running(folder, release)]
        return started[0]

    folder = str(tmp_path / "copy")
    shutil.copytree(old[0], folder)
    yield start
    for server in started:
        server.stop()


@pytest.fixture
def migrated(start):
    server = start("0.8.3")
    server.migrate()
    return server


def lost(result):
    """Series and numbers of the differences."""
    return sorted(sentence.split(", ", 1)[1].split(": ", 1) for sentence in result["differences"])


def test_all_is_counted(old):
    before = old[1]
    assert before["rows"]["root"] == {"disk": 2}
    expected = dict.fromkeys(ODD_NAMES, 2)
    expected.update(cpu=50, Longterm=10, events=2)
    assert before["rows"]["test"] == expected
    assert before["totals"] == {
        "databases": 3,
        "cluster_admins": 2,
        "users": 1,
        "continuous_queries": 1,
        "series": 4 + len(ODD_NAMES),
        "rows": 64 + 2 * len(ODD_NAMES),
        "values": 100 + 10 + 4 + 3 + 3 * len(ODD_NAMES),
        "buckets": before["totals"]["covered"],
        "covered": before["totals"]["covered"],
    }


def test_a_migration_that_went_well_is_equal(old, migrated):
    result = migrated.compare(old[1])
    assert (result["equal"], result["differences"], result["difference_count"], result["additions"]) == (
        True,
        [],
        0,
        [],
    )
    assert result["fingerprint"]["digest"] == old[1]["digest"]


@pytest.mark.parametrize(("short", "complete"), [("30d", True), ("7d", False)])
@pytest.mark.slow
def test_spaces_with_shards_of_two_lengths_are_counted_apart(start, short, complete):
    """Of a question for both, 0.8 leaves out whole shards."""
    server = start("0.7.3")
    days = [START + number * WEEK // 7 for number in range(140)]
    for name in (u"Capital", u"small/x"):
        server.write(u"root", name, [(day, {u"v": 1}) for day in days])
    before = server.fingerprint()["fingerprint"]
    server = start("0.8.3")
    for name, regex, length in ((u"short", u"/.*/", short), (u"long", u"^[A-Z]", u"30d")):
        space = {
            "name": name,
            "regex": regex,
            "shardDuration": length,
            "retentionPolicy": u"inf",
            "replicationFactor": 1,
            "split": 1,
        }
        server.client.create_space("root", space)
    server.migrate()
    question = 'select count("v") from /^(Capital|small)/ where time > {0}u and time < {1}u'
    weeks = [server.client.query("root", question.format(day - 1, day + WEEK - 1)) for day in days[::7]]
    assert (sum(row[1] for tables in weeks for table in tables for row in table["points"]) == 280) is complete
    assert server.compare(before)["differences"] == []
    assert server.fingerprint()["fingerprint"]["rows"]["root"] == before["rows"]["root"]


def test_a_stored_baseline_may_be_masked_and_in_the_second_alphabet(start, old):
    content = "".join("ghijklmnopqrstuv"[int(digit, 16)] for digit in old[1]["content"])
    assert start("0.7.3").compare(dict(remove_values(old[1], ["1"]), content=content))["equal"] is True


def test_writes_and_late_points_are_no_loss(old, migrated):
    migrated.write(u"test", u"cpu", [(int(time.time() * SECOND), {u"value": 1}), (START + 7, {u"value": 1, u"new": 2})])
    migrated.write(u"test", u"new", [(START, {u"value": 1})])
    assert migrated.compare(old[1])["equal"] is True


def test_unmigrated_data_is_a_loss(old, start):
    result = start("0.8.3").compare(old[1], max_differences=100)
    assert result["equal"] is False and result["difference_count"] == 4 + len(ODD_NAMES)
    assert ['series "cpu"', "50 rows before, none after"] in lost(result)


def test_a_version_without_the_migration_is_reported_too(old, start):
    assert start("0.8.8").compare(old[1])["difference_count"] == 4 + len(ODD_NAMES)


def test_a_shard_that_is_only_marked_is_a_loss(old, start):
    server = start("0.8.3")
    with io.open(os.path.join(server.folder, "db", "shard_db", "00010", "MIGRATED"), "w", encoding="ascii") as stream:
        stream.write(u"done.\n")
    server.migrate()
    found = lost(server.compare(old[1], max_differences=100))
    for column in ("n", "value"):
        what = 'series "cpu", column "{0}", times from 2014-05-01T00:00:00Z and before 2014-05-08T00:00:00Z'.format(
            column
        )
        assert [what, "5 values before, 0 after"] in found
    assert ['series "disk"', "2 rows before, none after"] in found and not [
        what for what, _numbers in found if "Longterm" in what
    ]


def test_lost_points_are_reported_by_bucket_and_column(old, migrated):
    migrated.execute(
        "test",
        "delete from cpu where time > {0}u and time < {1}u".format(START + WEEK + 1, START + WEEK + 3 * SECOND - 1),
    )
    result = migrated.compare(old[1])
    assert [numbers for _what, numbers in lost(result)] == ["5 values before, 3 after"] * 2
    migrated.execute("test", "drop series events")
    assert ['series "events"', "2 rows before, none after"] in lost(migrated.compare(old[1]))


def test_one_value_of_a_row_that_stays_is_a_loss(old, start):
    server = start("0.7.3")
    points = server.node.coordinator.points(u"test", u"events", [u"events"], 0, 2**62)
    server.node.coordinator.delete(u"test", u"events")
    points = [(moment, number, {u"user": values.get(u"user", u"x")}) for moment, number, values in points]
    server.node.coordinator.write(u"test", u"events", points)
    assert [what.split(", times")[0] for what, _numbers in lost(server.compare(old[1]))] == [
        'series "events", column "msg"'
    ]


def test_metadata_that_is_gone_or_new(old, migrated):
    raft = migrated.node.raft
    raft.propose("drop_user", database=u"test", name=u"paul")
    raft.propose("drop_database", name=u"empty")
    raft.propose("create_database", name=u"weather")
    result = migrated.compare(old[1])
    assert result["differences"] == ['Database "empty" is gone', 'User "paul" of database "test" is gone']
    assert result["additions"] == ['Database "weather"']


def test_times_before_1970_are_counted(start):
    server = start("0.7.3")
    server.write(u"test", u"old", [(moment, {u"v": 1}) for moment in (-WEEK, -1, 0, 1, 90 * WEEK)])
    taken = server.fingerprint()["fingerprint"]
    assert taken["rows"]["test"]["old"] == 5
    server = start("0.8.3")
    server.migrate()
    assert server.compare(taken)["equal"] is True
    server.node.coordinator.delete(u"test", u"old", -WEEK, -WEEK)
    assert lost(server.compare(taken)) == [
        ['series "old", column "v", before 1970-01-08T00:00:00Z', "4 values before, 3 after"]
    ]


@pytest.mark.parametrize("bucket", ["6h", "1d", "30d", "1y"])
def test_every_length_of_bucket_counts_the_same(old, start, bucket):
    server = start("0.7.3")
    assert server.fingerprint(bucket=bucket)["fingerprint"]["rows"] == old[1]["rows"]


def test_since_counts_later_writes(start):
    server = start("0.8.3")
    server.migrate()
    later = START + 20 * WEEK
    server.write(
        u"test", u"cpu", [(later - 2, {u"value": 1}), (later, {u"value": 1}), (later + 9 * WEEK, {u"value": 1})]
    )
    taken = server.fingerprint(since="2014-09-18T00:00:00Z")["fingerprint"]
    assert (taken["rows"], taken["since"]) == ({"test": {"cpu": 2}}, "2014-09-18T00:00:00Z")


def test_until_excludes_later_points(start):
    server = start("0.7.3")
    server.write(u"test", u"later", [(int(time.time() + 9e8) * SECOND, {u"v": 1})])
    assert "later" not in server.fingerprint()["fingerprint"]["rows"]["test"]
    taken = server.fingerprint(until="2014-05-01T00:00:03Z")["fingerprint"]
    assert taken["rows"]["test"]["cpu"] == 3


def test_a_series_that_0_7_does_not_list_is_counted(start):
    server = start("0.7.3")
    server.write(u"root", u"spread", [(START + number * WEEK, {u"v": 1}) for number in range(-20, 0)])
    server.node.coordinator.delete(u"root", u"disk")
    assert server.client.query("root", "list series") == []
    assert server.fingerprint()["fingerprint"]["rows"]["root"] == {"spread": 20}


def test_an_error_of_the_server_is_no_empty_database(old, start):
    server = start("0.7.3")

    def names(_database):
        raise ApiError(500, "disk is full")

    server.node.coordinator.names = names
    for baseline in (None, old[1]):
        with pytest.raises(FleetError) as caught:
            server.fingerprint(baseline=baseline)
        assert caught.value.facts["reason"] == "server" and "disk is full" in str(caught.value)


def test_the_defaults_are_those_of_the_documentation():
    options = influxdb_legacy_fingerprint.OPTIONS
    assert options["level"] == {"type": "str", "choices": ["metadata", "points"], "default": "points"}
    assert options["bucket"]["default"] == "7d" and options["password"]["no_log"] is True


@pytest.mark.parametrize("row", [{u"a.b": 1}, {u"a.b": 1, u"v": 2}])
def test_a_column_that_the_server_cannot_count_is_read_in_pages(start, monkeypatch, row):
    server = start("0.7.3")
    server.write(u"test", u"dotted", [(START + step * WEEK // 16, row) for step in range(16)])
    before = server.fingerprint()["fingerprint"]
    sizes = []
    query = Client.query

    def measured(*arguments):
        tables = query(*arguments)
        sizes.extend(len(table["points"]) for table in tables if table["name"] == u"dotted")
        return tables

    monkeypatch.setattr(Client, "query", measured)
    monkeypatch.setattr(pages, "PAGE", 4)
    assert server.fingerprint()["fingerprint"]["totals"] == before["totals"]
    assert max(sizes) <= 4


def test_every_value_is_verified_after_migration_whatever_the_page_size(start, monkeypatch):
    server = start("0.7.3")
    server.write(u"test", u"cpu", [(START + edge + step, {u"n": 1}) for edge in (WEEK // 2, WEEK) for step in (-1, 0)])
    before = server.fingerprint(values=True)["fingerprint"]
    server = start("0.8.3")
    server.migrate()
    server.write(u"test", u"cpu", [(START + 5, {u"value": 7})])
    for module in (fingerprint_values, pages):
        monkeypatch.setattr(module, "PAGE", 4)
    result = server.compare(before)
    assert (result["differences"], result["not_compared"], result["verified_values"]) == (
        [],
        [],
        before["totals"]["values"],
    )


@pytest.mark.parametrize("moment", [START, 4 * 10**15])
def test_a_changed_value_is_a_difference(start, moment):
    server = start("0.7.3")
    server.node.coordinator.write(u"test", u"fix", [(moment, 7, {u"v": 2})])
    before = server.fingerprint(values=True)["fingerprint"]
    server.node.coordinator.write(u"test", u"fix", [(moment, 7, {u"v": 1})])
    [difference] = server.compare(before)["differences"]
    assert 'series "fix", column "v"' in difference and "changed" in difference


def test_a_budget_that_is_reached_is_listed(start):
    server = start("0.7.3")
    [skipped] = server.compare(server.fingerprint(row_budget=3)["fingerprint"])["not_compared"]
    assert "row_budget" in skipped


@pytest.mark.parametrize(("days", "expected"), [(30, (1, 0, 0)), (31, (0, 1, 0)), (33, (0, 0, 2))])
def test_data_may_vanish_once_its_shard_space_expires_it(start, days, expected):
    server, day = start("0.8.3"), WEEK // 7
    space = {
        "name": "s",
        "regex": "/.*/",
        "retentionPolicy": "30d",
        "shardDuration": "1d",
        "replicationFactor": 1,
        "split": 1,
    }
    server.client.create_space("empty", space)
    server.write(u"empty", u"a", [(START, {u"v": 1}), (START + 2 * day, {u"v": 1})])
    before = server.fingerprint(values=True)["fingerprint"]
    server.execute("empty", "drop series a")
    result = server.compare(before, clock=lambda: (START + days * day) // SECOND)
    assert (result["difference_count"], len(result["not_compared"]), result["expired_values"]) == expected


class RemoteShards(Transport):
    """A member of a 0.7 cluster. The members that own the shards get its queries without the time range."""

    def send(self, method, path, query=(), body=None, anonymous=False):
        query = [
            (name, re.sub(r" where time.*?(?= limit |$)", "", value) if name == "q" else value) for name, value in query
        ]
        response = super(RemoteShards, self).send(method, path, query, body, anonymous)
        return response._replace(text=re.sub(r'"serverIds": ?\[1\]', '"serverIds": [2, 3]', response.text))


def test_a_cluster_of_0_7_is_read_like_a_single_server(start):
    server = start("0.7.3")
    alone = server.fingerprint(values=True)["fingerprint"]
    server.client = Client(RemoteShards(server.node))
    together = server.fingerprint(values=True)["fingerprint"]
    assert (together["rows"], together["totals"], together["skipped"]) == (alone["rows"], alone["totals"], [])
    assert server.compare(alone)["equal"]
