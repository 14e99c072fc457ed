# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import copy

import pytest

from ansible_collections.dbfleet.upgrade.plugins.module_utils._errors import FleetError
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.transfer import metadata_copy
from ansible_collections.dbfleet.upgrade.tests.unit.plugins.module_utils import evidence

FOREVER = {"name": u"autogen", "duration": u"0s", "shard_group_duration": u"168h0m0s", "replica_n": 1, "default": True}
WEEK = {"name": u'a "week"', "duration": u"168h0m0s", "shard_group_duration": None, "replica_n": 1, "default": False}
QUERY = {"name": u"cq", "query": u"CREATE CONTINUOUS QUERY cq ON metrics BEGIN SELECT 1 END"}
METRICS = {
    "name": u"metrics",
    "retention_policies": [FOREVER, WEEK],
    "continuous_queries": [QUERY],
    "subscriptions": [],
}
OWN = {"name": u"_internal", "retention_policies": [WEEK], "continuous_queries": [], "subscriptions": []}
READER = {"name": u"reader", "admin": False, "grants": {u"metrics": u"READ", u"other": u"WRITE"}}
ROOT = {"name": u"root", "admin": True, "grants": {}}


class Server(object):
    """Notes the statements; what it has does not change by them."""

    def __init__(self, databases=(), users=()):
        self.has = {"databases": list(databases), "users": list(users)}
        self.done = []

    def parse_error(self, _text):
        return ""

    def execute(self, text, shown):
        assert "'" not in shown
        self.done.append(text)


@pytest.fixture
def carry(monkeypatch):
    monkeypatch.setattr(metadata_copy, "read_metadata", lambda server: copy.deepcopy(server.has))
    monkeypatch.setattr(metadata_copy, "_require_stored", lambda *_arguments: None)  # see read_back()

    def run(server, check_mode=False, **params):
        wanted = {"databases": [OWN, METRICS], "users": [READER, ROOT]}
        asked = dict({"metadata": wanted, "replication": 0, "passwords": {}, "continuous_queries": True}, **params)
        return metadata_copy.copy_metadata(asked, server, check_mode)

    return run


def test_an_empty_server_gets_all_user_metadata(carry):
    server = Server([OWN])
    found = carry(server, replication=2, passwords={"reader": "it's"})
    assert server.done == [
        u'CREATE DATABASE "metrics" WITH DURATION INF REPLICATION 2 SHARD DURATION 604800s NAME "autogen"',
        u'CREATE RETENTION POLICY "a \\"week\\"" ON "metrics" DURATION 604800s REPLICATION 2',
        QUERY["query"],
        u"CREATE USER \"reader\" WITH PASSWORD 'it\\'s'",
        u'GRANT READ ON "metrics" TO "reader"',
    ]
    assert found["changed"] and found["without_password"] == ["root"] and found["databases"] == ["_internal"]
    assert found["made"][-1] == "READ for user reader on database metrics"


def test_check_mode_and_a_second_run_create_nothing(carry):
    server = Server()
    assert carry(server, True)["changed"] and server.done == []
    assert not carry(Server([METRICS], [READER, ROOT]))["changed"]


def test_an_interrupted_copy_resumes(carry):
    server = Server(
        [dict(METRICS, retention_policies=[FOREVER], continuous_queries=[])], [dict(READER, grants={}), ROOT]
    )
    carry(server)
    assert [text.split(u" ON")[0] for text in server.done] == [
        u'CREATE RETENTION POLICY "a \\"week\\""',
        u"CREATE CONTINUOUS QUERY cq",
        u"GRANT READ",
    ]


@pytest.mark.parametrize(
    ("here", "there", "expected"),
    [
        (u"0s", u"1h0m0s", u"INF"),
        (u"2h0m0s", u"1h30m0s", u"7200s"),
        (u"1h0m0s", u"2h0m0s", None),
        (u"1h0m0s", u"0s", None),
    ],
)
def test_a_policy_keeps_points_longer_and_never_for_a_shorter_time(carry, here, there, expected):
    wanted = dict(METRICS, retention_policies=[dict(FOREVER, duration=here)])
    server = Server([dict(METRICS, retention_policies=[dict(FOREVER, duration=there)])])
    found = carry(server, metadata={"databases": [wanted], "users": []})
    assert server.done == ([u'ALTER RETENTION POLICY "autogen" ON "metrics" DURATION ' + expected] if expected else [])
    assert bool(found["different"]) is (expected is None)
    assert found["incompatible"] == {}


def test_policies_get_the_requested_replication_factor(carry):
    server = Server([METRICS], [READER, ROOT])
    carry(server, replication=3)
    assert server.done[0] == u'ALTER RETENTION POLICY "autogen" ON "metrics" REPLICATION 3' and len(server.done) == 2


def test_existing_differences_are_reported_and_kept(carry):
    users = [dict(READER, admin=True, grants={u"metrics": u"WRITE"}), ROOT]
    queries = [dict(QUERY, query=u"CREATE CONTINUOUS QUERY cq ON metrics BEGIN SELECT 2 END")]
    policies = [dict(FOREVER, default=False), dict(WEEK, default=True)]
    server = Server([dict(METRICS, continuous_queries=queries, retention_policies=policies)], users)
    found = carry(server)
    assert server.done == []
    assert found["different"] == [
        'the default retention policy of database metrics is a "week" and not autogen',
        "continuous query cq of database metrics has a different query: "
        + queries[0]["query"]
        + ", and not "
        + QUERY["query"],
        "user reader is an administrator",
        "user reader has WRITE on database metrics and not READ",
    ]
    assert sorted(found["incompatible"].values()) == sorted(found["different"])


def test_continuous_queries_can_be_left_for_later(carry):
    server = Server([dict(METRICS, continuous_queries=[])], [READER, ROOT])
    assert not carry(server, continuous_queries=False)["changed"]


def test_a_duration_that_no_server_shows_is_refused(carry):
    odd = dict(METRICS, retention_policies=[dict(FOREVER, duration=u"a week")])
    with pytest.raises(FleetError, match="168h0m0s"):
        carry(Server(), metadata={"databases": [odd], "users": []})


@pytest.mark.parametrize(
    ("version", "due", "counts"), [("1.12.2", True, (1, 0)), ("1.12.2", False, (0, 0)), ("1.8.11", True, (0, 1))]
)
def test_write_limits_are_set_on_request_or_reported(carry, version, due, counts):
    server = Server([METRICS])
    server.ping = lambda: {"version": version}
    limited = dict(METRICS, retention_policies=[dict(FOREVER, past_write_limit="1h0m0s", future_write_limit="0s")])
    found = carry(server, metadata={"databases": [limited], "users": []}, write_limits=due)
    assert (sum(text.endswith("PAST LIMIT 3600s") for text in server.done), len(found["different"])) == counts


def test_a_password_may_be_a_number(carry):
    server = Server()
    carry(server, passwords={"reader": 1234})
    assert u"CREATE USER \"reader\" WITH PASSWORD '1234'" in server.done


SOURCE = {"databases": [METRICS], "users": [dict(READER, grants={u"metrics": u"READ"})]}


def read_back(monkeypatch, *answers):
    """Copy SOURCE to an empty server, which then gives these answers. Return the server and the error, if any."""
    answers = [{"databases": [], "users": []}] + list(answers)
    monkeypatch.setattr(
        metadata_copy, "read_metadata", lambda _server: answers.pop(0) if len(answers) > 1 else answers[0]
    )
    server = Server()
    params = {"metadata": SOURCE, "replication": 0, "passwords": {"reader": "x"}, "continuous_queries": True}
    try:
        metadata_copy.copy_metadata(params, server, False, lambda _seconds: None)
    except FleetError as error:
        return server, str(error)
    return server, ""


def stored(policy=None, query=None, **user):
    database = dict(METRICS, retention_policies=[policy or FOREVER, WEEK], continuous_queries=[query or QUERY])
    return {"databases": [database], "users": [dict(SOURCE["users"][0], **user)]}


def test_another_spelling_and_a_late_data_node_are_no_mismatch(monkeypatch):
    query = dict(QUERY, query=u'CREATE CONTINUOUS QUERY "cq" ON metrics BEGIN SELECT 1.000 END')
    assert (
        read_back(
            monkeypatch, {"databases": [], "users": []}, stored(dict(FOREVER, shard_group_duration=u"168h"), query)
        )[1]
        == ""
    )


@pytest.mark.parametrize(
    "answer, words",
    [
        (stored(dict(FOREVER, duration=u"1h0m0s")), "duration of retention policy autogen"),
        (stored(dict(FOREVER, shard_group_duration=u"24h0m0s")), "shard duration 24h0m0s"),
        (stored(dict(FOREVER, replica_n=0)), "replication of"),
        (stored(dict(FOREVER, default=False)), "default retention policy"),
        (stored(query=dict(QUERY, name=u"other")), "continuous query cq of database metrics is missing"),
        (stored(admin=True), "is an administrator"),
        (stored(grants={}), "READ for user reader"),
        (stored(grants={u"metrics": u"ALL PRIVILEGES"}), "has ALL PRIVILEGES"),
    ],
)
def test_what_the_target_stores_differently_fails(monkeypatch, answer, words):
    assert words in read_back(monkeypatch, answer)[1]


@pytest.mark.parametrize("variant", [one for one in evidence.spoiled(SOURCE) if one.way == evidence.EMPTIED], ids=str)
def test_an_empty_answer_is_no_confirmation(monkeypatch, variant):
    """read_metadata() itself fails on a response that is missing or garbled."""
    assert "is missing" in read_back(monkeypatch, variant.sources)[1]


def test_an_altered_query_is_dropped_again(monkeypatch):
    server, error = read_back(monkeypatch, stored(query=dict(QUERY, query=QUERY["query"].replace(u"1", u"0"))))
    assert "has a different query" in error
    assert server.done[-1] == u'DROP CONTINUOUS QUERY "cq" ON "metrics"'
