# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The rules for continuous queries, subscriptions and logins in a trial."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import collections
import itertools
import json
import tempfile

import pytest

from ansible_collections.dbfleet.upgrade.plugins.module_utils._clients.usage import new_usage, new_use
from ansible_collections.dbfleet.upgrade.plugins.module_utils._errors import FleetError
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.api.query import QueryReader, TimedOut
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.server.rehearsal import Exited
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.trial import (
    logins,
    queries,
    query_server,
    statements,
    subscriptions,
)
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.trial.continuous import ContinuousQueries
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.trial.outcome import Outcome
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.trial.sinks import Request
from ansible_collections.dbfleet.upgrade.tests.unit.plugins.module_utils import evidence

STORED = u"CREATE CONTINUOUS QUERY q ON db BEGIN SELECT mean(v) INTO db.rp.n FROM db.rp.m GROUP BY time(1m) END"


@pytest.mark.parametrize(
    "body, expected, seconds",
    [
        (
            "SELECT a / b INTO db.rp.:MEASUREMENT FROM rp./x/ GROUP BY time(2h), *",
            "SELECT a / b FROM rp./x/ GROUP BY time(2h), *",
            7200,
        ),
        (
            'SELECT max("into") INTO "from" FROM m WHERE t = \' END\' GROUP BY t, time(1w, 1d)',
            "SELECT max(\"into\") FROM m WHERE t = ' END' GROUP BY t, time(1w, 1d)",
            604800,
        ),
        ("SELECT sum(v) INTO n FROM (SELECT v INTO o FROM m) GROUP BY time(1s)", "", None),
        ("SELECT sum(v) INTO n FROM m; DROP DATABASE db", "", None),
        ("", "", None),
    ],
)
def test_the_select_of_a_continuous_query_cannot_write(body, expected, seconds):
    select = statements.continuous_select(
        'CREATE CONTINUOUS QUERY "begin" ON db RESAMPLE FOR 4h BEGIN {0} END'.format(body)
    )
    assert (select, statements.interval_of(select)) == (expected, seconds and seconds * 10**9)


def response(name, columns, *rows):
    return json.dumps({"results": [{"series": [{"name": name, "columns": columns, "values": rows}]}]}).encode("ascii")


class Server(QueryReader):
    """Answers SHOW with one body, and SELECT with another."""

    def __init__(self, shown, selected):
        super(Server, self).__init__(0)
        self.bodies = {"SHOW": shown, "SELECT": selected}

    def _response(self, params):
        return [self.bodies.get(params["q"].split()[0], b"{}")]


ROWS = response("m", ["time", "mean"], [0, 0.12345678905])
ANSWERS = {"shown": response("db", ["name", "query"], ["q", STORED]), "live": ROWS, "trial": ROWS}


class Clone(QueryReader):
    """A trial server and its client. It gives its answers in turn, and repeats the last. ending: why it has exited."""

    is_clone = True
    version = (1, 8, 10)

    def __init__(self, answers, ending=None):
        super(Clone, self).__init__(0)
        self.answers = list(answers)
        self.ending = ending
        self.events = []

    def _response(self, params):
        answer = self.answers.pop(0) if len(self.answers) > 1 else self.answers[0]
        if isinstance(answer, Exception):
            raise answer
        return [answer]

    def start(self):
        self.events.append("start")
        return {"api": self}

    def stop(self):
        self.events.append("stop")

    def ensure_running(self, _seconds):
        if self.ending:
            raise self.ending


@pytest.fixture(autouse=True)
def connect_to_clones(monkeypatch):
    monkeypatch.setattr(query_server, "connect", lambda options: options["api"])


def compare_clones(running, new, shown=ANSWERS["shown"]):
    live = Server(shown, selected=None)
    running_server = query_server.QueryServer(lambda: running, Clone.start, Clone.version)
    new_server = query_server.QueryServer(lambda: new, Clone.start)
    continuous = ContinuousQueries(live, 10**9, seconds=60)
    comparisons = continuous.begin(running_server)
    running_server.close()
    queries.compare(comparisons, running_server, new_server, tempfile.gettempdir(), on_result=lambda: None)
    outcome = Outcome()
    continuous.report(comparisons, "1.12.4", outcome)
    return outcome


def check_queries(answers):
    running = Clone([answers.get("live", b"")])
    new = Clone([answers.get("trial", b"")])
    return compare_clones(running, new, answers.get("shown", b""))


@pytest.mark.parametrize(
    "mean, passes", [(0.12345678905, True), (0.12345678904999, True), (0.1234568, False), (None, False)]
)
def test_only_the_last_digits_of_a_float_may_differ(mean, passes):
    outcome = check_queries(dict(ANSWERS, trial=response("m", ["time", "mean"], [0, mean])))
    expected = (["1 continuous query"], []) if passes else ([], ["trial-continuous-queries"])
    assert (outcome.passed, [finding["id"] for finding in outcome.findings]) == expected


@pytest.mark.parametrize("variant", evidence.spoiled(ANSWERS), ids=str)
def test_a_continuous_query_without_evidence_does_not_pass(variant):
    outcome = check_queries(variant.sources)
    assert outcome.passed == []
    assert outcome.findings or not variant.sources.get("shown")  # that is how a server says that it has none


CUT_OFF = FleetError("connection reset", reason="unreachable")
PANIC = Exited("panic")
OUT_OF_MEMORY = FleetError("memory limit", reason="memory")
OTHER_ROWS = response("m", ["time", "mean"], [0, 2.0])
TWO_QUERIES = response("db", ["name", "query"], ["a", STORED], ["b", STORED])


@pytest.mark.parametrize(
    "running, new, expected, words",
    [
        (Clone([ROWS]), Clone([b'{"error": "no such function"}']), "trial-continuous-queries", "no such function"),
        (Clone([ROWS]), Clone([CUT_OFF], PANIC), "trial-continuous-queries", "panic"),
        (Clone([ROWS]), Clone([CUT_OFF], OUT_OF_MEMORY), "not-checked", "memory limit"),
        (Clone([ROWS]), Clone([TimedOut(60)], PANIC), "not-checked", "timed out"),
        (Clone([TimedOut(60)], PANIC), Clone([ROWS]), "not-checked", "running version on a clone: timed out"),
        (Clone([CUT_OFF], PANIC), Clone([ROWS]), "not-checked", "running version does not answer"),
        (Clone([ROWS, TimedOut(60)]), Clone([OTHER_ROWS]), "not-checked", "timed out"),
        (Clone([ROWS, response("m", ["time", "mean"], [0, 3.0])]), Clone([OTHER_ROWS]), "not-checked", "rows change"),
    ],
)
def test_only_a_verdict_of_the_new_version_counts_against_it(running, new, expected, words):
    outcome = compare_clones(running, new)
    [finding] = outcome.findings
    assert (outcome.passed, finding["id"]) == ([], expected)
    assert words in finding["message"]


def test_a_query_with_rows_is_run_for_one_interval():
    running = query_server.QueryServer(lambda: Clone([ROWS]), Clone.start)
    [comparison] = ContinuousQueries(Server(ANSWERS["shown"], None), now=650, seconds=60).begin(running)
    assert "time >= '1970-01-01T00:09:00Z' AND time < '1970-01-01T00:10:00Z'" in comparison.query.text


def test_the_lookups_for_a_wide_query_count_against_the_budget(monkeypatch):
    clock = [0]

    def slow_parts(_server, query, _stored):
        clock[0] += 1000
        return [query.text]

    monkeypatch.setattr(ContinuousQueries.__module__ + ".wide_queries.parts", slow_parts)
    monkeypatch.setattr(ContinuousQueries.__module__ + ".monotonic", lambda: clock[0])
    outcome = compare_clones(Clone([ROWS]), Clone([ROWS]), TWO_QUERIES)
    assert outcome.passed == ["1 continuous query"]


def test_the_query_after_a_slow_one_gets_a_fresh_server():
    running = Clone([TimedOut(60), ROWS])
    outcome = compare_clones(running, Clone([ROWS]), TWO_QUERIES)
    assert running.events == ["start", "stop", "start", "stop"]
    assert outcome.passed == ["1 continuous query"]


def test_a_replaced_binary_does_not_answer_for_the_running_version():
    running = Clone([ROWS])
    running.version = (1, 12, 4)
    outcome = compare_clones(running, Clone([ROWS]), TWO_QUERIES)
    assert (outcome.passed, running.events) == ([], ["start", "stop"])
    assert "replaced" in outcome.findings[0]["message"]


def test_a_response_that_never_ends_is_cut_off(monkeypatch):
    clock = itertools.count()
    monkeypatch.setattr(queries, "monotonic", lambda: next(clock))
    endless = Clone([])
    endless._response = lambda _params: itertools.repeat(ROWS)
    with pytest.raises(TimedOut):
        queries.read(endless, queries.Query("q", "SELECT v FROM m", "db", seconds=60))


def test_two_empty_results_are_not_checked():
    outcome = check_queries(dict(ANSWERS, live=b"{}", trial=b"{}"))
    assert (outcome.passed, [finding["id"] for finding in outcome.findings]) == ([], ["not-checked"])


def test_queries_without_source_data_are_counted():
    empty = b'{"results": [{}]}'
    [finding] = check_queries({"shown": TWO_QUERIES, "live": empty, "trial": empty}).findings
    assert 'of 2 continuous queries ("a" on "db", "b" on "db") on 1.12.4' in finding["message"]


def test_destinations_are_grouped_by_their_form():
    urls = ["http://a:1", "HTTP://b:2/", "https://u:p@c:3/prefix", "udp://d:4", "tcp://e:5"]
    kinds = subscriptions.kinds_in_use([{"name": "s", "_name": "db", "retention_policy": "rp", "destinations": urls}])
    assert set(kinds) == {("http", False, False), ("https", True, True), ("udp", False, False), None}


@pytest.mark.parametrize("failing, expected", [(["new"], "trial-subscriptions"), (["new", "running"], "not-checked")])
def test_a_subscription_is_a_finding_only_if_the_running_version_delivers(monkeypatch, failing, expected):
    def problems(_self, binary, _config, kinds):
        return dict.fromkeys(kinds, "no point arrives") if binary in failing else {}

    monkeypatch.setattr(subscriptions.Subscriptions, "_problems", problems)
    live = Server(response("db", ["retention_policy", "name", "destinations"], ["rp", "s", ["udp://127.0.0.1:1"]]), b"")
    params, outcome = {"program": "running", "config": "", "running_config": ""}, Outcome()
    subscriptions.Subscriptions(params, "", 0, None).check(live, "new", "1.12.4", outcome)
    assert (outcome.passed, [finding["id"] for finding in outcome.findings]) == ([], [expected])


Received = collections.namedtuple("Received", ["lines", "requests"])
DELIVERY = {
    "first": b"m v=1 1",
    "second": b"m v=2 2",
    "path": "/write?db=dbfleet_trial&rp=dbfleet_trial",
    "login": "Basic ZGJmbGVldF90cmlhbDpkYmZsZWV0X3RyaWFs",
}


def delivery_problem(parts):
    lines = {parts[name] for name in ("first", "second") if parts.get(name)}
    sink = Received(lines, [Request(parts.get("path", ""), parts.get("login", ""))])
    return subscriptions.delivery_problem(
        subscriptions.Kind("http", True, False), sink, [DELIVERY["first"], DELIVERY["second"]]
    )


@pytest.mark.parametrize("variant", evidence.spoiled(DELIVERY), ids=str)
def test_only_an_intact_delivery_passes(variant):
    assert delivery_problem(DELIVERY) == ""
    assert delivery_problem(variant.sources)


METADATA = {
    "users": [
        {"name": "agent", "admin": False, "grants": {"db": "WRITE"}},
        {"name": "root", "admin": True, "grants": {}},
    ],
    "databases": [
        {"name": name, "retention_policies": [{"name": "rp", "default": True}, {"name": "long", "default": False}]}
        for name in ("db", "other", "_internal")
    ],
}
USAGE = new_usage([new_use(1, endpoint="/write", user="agent", resource="db")], ["the log"])


@pytest.mark.parametrize(
    "use, requires_login, expected",
    [
        ({"resource": "db/long"}, True, [("agent", "WRITE", "db", "long")]),
        ({"resource": "other"}, True, []),  # the grant has been revoked since
        ({"resource": "other"}, False, [("agent", "WRITE", "other", "")]),
        ({"resource": "dropped"}, False, []),
        ({"refusal": "HTTP 401"}, True, []),
        (
            {"endpoint": "/query", "resource": "", "user": "root"},
            True,
            [("root", "READ", "db", ""), ("root", "READ", "other", "")],
        ),
    ],
)
def test_the_rights_that_a_use_needs(use, requires_login, expected):
    usage = dict(USAGE, uses=[dict(USAGE["uses"][0], **use)])
    assert sorted(logins.rights_in_use(METADATA, usage, requires_login)) == expected


def test_a_user_without_grants_needs_its_login_only_if_it_is_in_use():
    metadata = dict(METADATA, users=[{"name": "probe", "admin": False, "grants": {}}])
    in_use = new_usage([new_use(1, endpoint="/query", user="probe")], ["the log"])
    assert logins.rights_in_use(metadata, in_use, True) == {("probe", logins.LOG_IN, "", "")}
    assert logins.rights_in_use(metadata, USAGE, True) == set()


@pytest.mark.parametrize("usage", [{}, dict(USAGE, sources=[]), dict(USAGE, gaps=["the request log is off"])])
def test_without_a_complete_log_every_grant_is_tried(usage):
    assert len(logins.rights_in_use(METADATA, USAGE, True)) == 1
    assert len(logins.rights_in_use(METADATA, usage, True)) == 5


class Server2(object):
    def __init__(self, record):
        self.record = record

    def get(self, path, _key, _fields):
        return {"authorizations": [dict(self.record, id="1")] if path == logins.V1_USERS else []}


TOKEN = {
    "token": "agent",
    "status": "active",
    "permissions": [{"action": "write", "resource": {"type": "buckets", "id": "b"}}],
}


def check_tokens(live, trial, excluded=()):
    outcome = Outcome()
    logins.Authorizations(Server2(live), excluded).check(Server2(trial), {}, "2.7.12", outcome)
    return outcome.passed + [finding["id"] for finding in outcome.findings]


@pytest.mark.parametrize("change", [{"status": "inactive"}, {"permissions": []}, {"token": "other"}])
def test_a_token_must_keep_its_rights(change):
    assert check_tokens(TOKEN, TOKEN) == ["1 login"]
    assert check_tokens(TOKEN, dict(TOKEN, **change)) == ["trial-logins"]
    assert check_tokens(TOKEN, dict(TOKEN, **change), ['V1 authorization "agent" (1)']) == ["not-checked"]
