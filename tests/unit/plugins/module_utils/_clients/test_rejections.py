# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import os

import pytest

from ansible_collections.dbfleet.upgrade.plugins.module_utils._clients.failures import Totals, are_steady
from ansible_collections.dbfleet.upgrade.plugins.module_utils._clients.rejections import Rejections, expected_uses
from ansible_collections.dbfleet.upgrade.plugins.module_utils._errors import FleetError
from ansible_collections.dbfleet.upgrade.plugins.module_utils._evidence import NOT_RECORDED
from ansible_collections.dbfleet.upgrade.plugins.module_utils._http.connection import USER_AGENT
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.clients.reader_v2 import (
    V2Reader,
    rejected_tokens,
)
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.clients.wrong_logins import WrongLogins
from ansible_collections.dbfleet.upgrade.plugins.module_utils._service import client_watch
from ansible_collections.dbfleet.upgrade.tests.unit.plugins.module_utils._clients.test_comparison import (
    NIGHTLY,
    NOW,
    STEADY,
    Clock,
    counted,
    logged,
    usage,
)

EARLY = range(NOW, NOW + 100, 10)
LATE = range(NOW + 100, NOW + 200, 10)


class Reader(object):
    counts_failures = False

    def __init__(self, later):
        self.hides_failures = lambda use: False
        self.counters = lambda: later
        self.expects = lambda use: True


def refused(uses, status=401, **fields):
    return [dict(use, refusal="HTTP " + str(status), **fields) for use in uses]


def holds(earlier, uses, later=None, announced=(), is_whole=True, may_lose_login=False):
    before = dict(usage(earlier), announced=announced)
    reader = Reader(later)
    rejections = Rejections(before, usage(uses), reader, is_whole, Clock())
    return any(rejections.of(use, may_lose_login) for use in expected_uses(before, reader))


LOGS = {
    "at once": (logged(STEADY), refused(logged(EARLY)), True),
    "only later": (logged(STEADY), logged(EARLY) + refused(logged(LATE), 500), True),
    "a nightly job": (logged(NIGHTLY), refused(logged([NOW]), 400), True),
    "fixed since": (logged(STEADY), refused(logged(EARLY)) + logged(LATE), False),
    "never served": (refused(logged(STEADY)), refused(logged(EARLY)), False),
    "rejected before too": (logged([5]) + refused(logged(STEADY)), refused(logged(EARLY)), False),
    "a stranger": (logged(STEADY), refused(logged(EARLY, address="10.9.9.9")), False),
    "one bad request": (logged(STEADY), logged(EARLY) + refused(logged([NOW + 500]), 400), False),
    "between successes": (logged(STEADY), logged(LATE) + refused(logged(LATE), 400), False),
    "during the start": (logged(NIGHTLY), refused(logged([NOW]), 503), False),
    "silent": (logged(STEADY), [], False),
}


@pytest.mark.parametrize("case", sorted(LOGS))
def test_only_a_new_refusal_that_lasts_holds_a_rollout(case):
    before, after, expected = LOGS[case]
    assert holds(before, after) == expected


@pytest.mark.parametrize(("successes", "refusals", "expected"), [(5, 6, True), (6, 6, False), (5, 5, False)])
def test_counters_are_read_twice(successes, refusals, expected):
    later = counted(successes) + refused(counted(refusals), 500)
    assert holds(counted(9), counted(5) + refused(counted(5), 500), later) == expected


@pytest.mark.parametrize("later", [[], refused(counted(1), 500), refused(counted(9), 500)])
def test_a_counter_that_is_reset_is_no_evidence(later):
    with pytest.raises(FleetError, match="reset"):
        holds(counted(9), counted(5) + refused(counted(5), 500), later)


def test_a_nameless_refusal_is_not_held_against_a_client_that_is_not_due():
    assert not holds(logged(NIGHTLY), refused(counted(5, ""), 404), refused(counted(9, ""), 404))


class NamelessReader(object):
    """A server that only counts failures. Each of its failing clients sends a request in one of the intervals."""

    counts_failures = True

    def __init__(self, clock, intervals, has_writes=True, started=NOW - 20):
        self.started = started
        self._clock = clock
        self._intervals = intervals
        self._has_writes = has_writes

    def hides_failures(self, _use):
        return True

    def await_failures(self, seconds, clock):
        clock.sleep(seconds)

    def failure_totals(self):
        errors = sum((self._clock.now - NOW + 20) // interval for interval in self._intervals)
        writes = errors if self._has_writes else 0
        return Totals(errors, writes, unread=writes)


def usually(failed, unread):
    return {"failed": failed, "unread": unread}


HIDDEN = {
    # The failures of a window before the change, the successes after it, the server, and whether it is a rejection.
    "rejected": (usually(0, 0), [], {"intervals": [1]}, True),
    "rejected every ten seconds": (usually(0, 0), [], {"intervals": [10]}, True),
    "rejected beside another writer": (usually(0, 0), counted(5), {"intervals": [1]}, True),
    "rejected beside a client that always failed": (usually(2, 2), [], {"intervals": [1, 10]}, True),
    "rejected, with a baseline of 0.7.0": (None, [], {"intervals": [1]}, True),
    "rejected, and formerly stored despite an error": (usually(11, 0), counted(5), {"intervals": [1]}, True),
    "paused": (usually(0, 0), [], {"intervals": []}, False),
    "paused beside a client that always failed": (usually(1, 1), [], {"intervals": [10]}, False),
    "paused beside a failing monitor": (usually(0, 0), [], {"intervals": [15]}, False),
    "paused beside failing queries": (usually(0, 0), [], {"intervals": [1], "has_writes": False}, False),
    "served, and the usual failures are unknown": (None, counted(5), {"intervals": [1]}, False),
    "served for days until a stranger fails": (usually(0, 0), counted(5), {"intervals": [1], "started": 0}, False),
}


@pytest.mark.parametrize("case", sorted(HIDDEN))
def test_without_a_log_only_new_and_steady_failures_are_a_rejection(case):
    usual, successes, server, expected = HIDDEN[case]
    stream = dict(counted(9)[0], first=NOW - 5, last=NOW, pause=1)
    clock = Clock()
    before = dict(usage([stream]), usual_failures=usual)
    rejections = Rejections(before, usage(successes), NamelessReader(clock, **server), True, clock)
    assert bool(rejections.of(stream, may_lose_login=False)) == expected


@pytest.mark.parametrize(
    ("elapsed", "uptime", "intervals", "rejected", "wait"),
    [(11, 25, [], False, 0), (7, 25, [], False, 4), (11, 12, [], False, 9), (2, 25, [10], True, 64)],
)
def test_the_time_since_the_comparison_counts_as_watched(elapsed, uptime, intervals, rejected, wait):
    clock = Clock()
    reader = NamelessReader(clock, intervals, started=NOW + elapsed - uptime)
    earlier = {"time": NOW, "totals": list(reader.failure_totals())}
    clock.sleep(elapsed)
    assert are_steady(reader, usually(0, 0), clock, earlier) == rejected
    assert clock.now - NOW - elapsed == wait


class Metrics(object):
    """The counters of InfluxDB 2. Each client is the seconds between its requests, its reads, and its own counter."""

    def __init__(self, clock, clients):
        self._clock = clock
        self._clients = clients
        self._requests = 0

    def lines(self):
        self._requests += 1
        lines = ['http_api_requests_total{{user_agent="{0}"}} {1}\n'.format(USER_AGENT, self._requests)]
        reads = 3 * self._requests
        for interval, cost, counter in self._clients:
            requests = int(self._clock.now // interval)
            reads += cost * requests
            if counter:
                lines.append("{0} {1}\n".format(counter, requests))
        return lines + ["boltdb_reads_total {0:e}\n".format(reads)]


WRONG = (10, 2, "")
SCRAPER = (10, 1, "")
DASHBOARD = (3, 9, 'service_user_new_call_total{method="find_user_by_id"}')
TASK = (7, 5, 'task_executor_total_runs_complete{status="success"}')
PING = (1, 0, 'http_api_requests_total{path="/ping"}')


@pytest.mark.parametrize(
    ("clients", "is_seen"),
    [([WRONG], True), ([WRONG, DASHBOARD, TASK, PING], True), ([], False), ([SCRAPER, DASHBOARD, TASK, PING], False)],
)
def test_influxdb_2_shows_a_wrong_password_only_as_reads_that_nothing_else_explains(clients, is_seen):
    clock = Clock()
    clock.now = 0
    logins = WrongLogins(Metrics(clock, clients).lines)
    logins.watch(60, clock)
    assert bool(logins.count) == is_seen


def test_influxdb_2_logs_its_rejected_tokens():
    lines = [
        'ts=1970-01-01T00:01:03.000000Z lvl=info msg=Unauthorized log_id=0 error="authorization not found"',
        '{"lvl":"info","ts":"1970-01-01T00:01:02.000000Z","msg":"Unauthorized"}',
        "a line of the start script",
        'ts=1970-01-01T00:01:01.000000Z lvl=info msg="Retention policy deletion check (start)"',
        "ts=1970-01-01T00:00:59.000000Z lvl=info msg=Unauthorized",
    ]
    assert rejected_tokens(lines, since=60) == 2


def test_an_announcement_covers_only_its_own_client_or_refusal():
    before = logged(STEADY)
    after = refused(logged(EARLY))
    assert not holds(before, after, announced=before)
    assert not holds(before, after, announced=[dict(before[0], endpoint="a precision", is_trait=True)])
    assert holds(before, after, announced=logged(STEADY, program="curl/8"))
    assert not holds(before, after, may_lose_login=True)
    assert holds(before, refused(after, 500), may_lose_login=True)


def test_a_reset_counter_does_not_hide_another_clients_rejection(monkeypatch):
    monkeypatch.setattr("time.sleep", lambda _seconds: None)

    def elsewhere(uses):
        return [dict(use, endpoint="/other") for use in uses]

    reader = Reader([])
    reader.started = 0
    reader.first_second = lambda: 0
    reader.read = lambda _since: usage(refused(logged(EARLY)) + elsewhere(counted(5) + refused(counted(5), 500)))
    result = client_watch._read(
        usage(logged(STEADY) + elsewhere(counted(9))), {"time": NOW, "lost_logins": ""}, reader, 60
    )
    assert "HTTP 401" in result["rejected"]
    assert "reset" in result["gap"]
    assert result["has_failed"]


@pytest.mark.parametrize(("reason", "has_failed"), [("credentials", True), (NOT_RECORDED, False)])
def test_a_failed_check_is_told_from_a_server_that_records_nothing(reason, has_failed):
    def observer_of(_product):
        raise FleetError("no evidence", reason=reason)

    baseline = {"watch": {"options": {"product": "influxdb"}}, "usage": usage(logged(STEADY))}
    assert client_watch.check(baseline, {}, observer_of) == {
        "rejected": "",
        "gap": "no evidence",
        "has_failed": has_failed,
    }


class WithoutCounters(object):
    """The probe, the connection and the response of a server whose /metrics is empty."""

    def __init__(self, status):
        self.status = status

    def connection(self, *_arguments, **_options):
        return self

    request = getresponse = close = connection

    def read(self, _limit):
        return b""


@pytest.mark.parametrize(("status", "reason"), [(200, NOT_RECORDED), (403, NOT_RECORDED), (503, None)])
def test_influxdb_2_without_counters_records_nothing_unless_it_fails(status, reason):
    with pytest.raises(FleetError) as caught:
        V2Reader({"pid": os.getpid(), "started": 0}, WithoutCounters(status), 1).counters()
    assert caught.value.facts.get("reason") == reason


@pytest.mark.parametrize("is_named", [True, False])
def test_a_rollback_that_keeps_the_baseline_excuses_only_the_clients_that_its_plan_has_named(is_named):
    before = usage(logged(STEADY))
    reader = Reader([])
    reader.started = 0
    reader.first_second = lambda: 0
    reader.read = lambda _since: usage(refused(logged(EARLY)))
    preflight = {"announced": before["uses"] if is_named else []}
    params = {"accept": ["clients-login"], "clients": {"earlier": preflight}}
    watch = client_watch.new_watch(params, {"changes": []}, before, None)
    assert bool(client_watch._read(before, watch, reader, 60)["rejected"]) != is_named
