# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""When the second look raises an alarm, and how long it waits."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import pytest

from ansible_collections.dbfleet.upgrade.plugins.module_utils._clients import counters
from ansible_collections.dbfleet.upgrade.plugins.module_utils._clients.comparison import look_again
from ansible_collections.dbfleet.upgrade.plugins.module_utils._clients.usage import MAX_USES, Tally, new_use

NOW = 100000
STEADY = range(NOW - 600, NOW, 10)
NIGHTLY = [5, 86405]


class Clock(object):
    now = NOW

    def time(self):
        return self.now

    def sleep(self, seconds):
        self.now += seconds


def logged(times, **names):
    tally = Tally()
    for when in times:
        tally.add(
            when, True, **dict({"endpoint": "/write", "address": "10.0.0.7", "program": "Telegraf/1.30"}, **names)
        )
    return tally.uses()


def counted(volume, program="Telegraf"):
    return [dict(new_use(volume, True, endpoint="/write", program=program), volume=volume)]


def usage(uses, gaps=()):
    return {"time": NOW, "uses": uses, "sources": ["the log"], "gaps": list(gaps)}


@pytest.mark.parametrize(
    ("before", "after", "problem", "waits"),
    [
        (logged(STEADY), usage([]), "have stopped", True),
        (logged(STEADY), usage(logged([NOW], address="10.0.0.8")), "have stopped", True),
        (logged(STEADY), usage(counted(1, "curl")), "have stopped", True),
        (logged(STEADY), usage(counted(1)), "", False),
        (logged(STEADY), usage([], ["off"]), "", False),
        (logged(range(0, NOW + 1, 100)), usage([]), "", False),
        (logged([NOW - 300, NOW - 3, NOW - 2, NOW - 1, NOW]), usage([]), "", False),
        (logged(range(100)), usage([]), "", False),
        (logged(STEADY), usage(logged([NOW], refusal="HTTP 401")), "HTTP 401", False),
        (logged(STEADY, user="ann"), usage(logged([NOW], refusal="HTTP 401")), "as ann", False),
        (counted(5), usage(logged([NOW], refusal="HTTP 401")), "Telegraf/1.30 at 10.0.0.7", False),
        (logged(STEADY) + logged([5], refusal="HTTP 401"), usage(logged([NOW], refusal="HTTP 401")), "HTTP 401", False),
        (logged([5]) + logged(STEADY, refusal="HTTP 401"), usage(logged([NOW], refusal="HTTP 401")), "", False),
        (logged(STEADY), usage(logged([NOW], refusal="HTTP 503") + logged([NOW + 1])), "", False),
        (logged(STEADY), usage(logged([NOW], refusal="HTTP 500")), "HTTP 500", True),
        (logged(STEADY), usage(logged([NOW, NOW + 1, NOW + 2], refusal="HTTP 500")), "HTTP 500", False),
    ],
)
def test_only_a_new_refusal_or_the_silence_of_a_steady_writer_is_a_problem(before, after, problem, waits):
    clock = Clock()
    found = look_again(usage(before), lambda: after, NOW, clock=clock)["problems"]
    assert [problem in one for one in found] == ([True] if problem else [])
    assert clock.now - NOW == (31 if waits else 0)


def test_a_counter_vouches_only_for_the_program():
    assert look_again(usage(logged(STEADY)), lambda: usage(counted(1)), NOW)["notes"] == [
        "Served again: Telegraf (/write)"
    ]


def test_a_drained_node_is_silent():
    assert look_again(usage(logged(STEADY)), lambda: usage([]), NOW, False, Clock())["problems"] == []


@pytest.mark.parametrize(("interval", "pause"), [(1, 1), (10, 10), (60, None)])
def test_a_counter_is_a_stream_only_if_it_rises_twice(interval, pause):
    clock = Clock()

    def read():
        return counted(100 * ((clock.now - NOW - 2) // interval + 5))

    assert counters.with_streams(read(), read, [], clock)[0]["pause"] == pause


def test_a_counter_that_has_not_risen_since_preflight_is_not_watched():
    assert counters.with_streams(counted(7), None, counted(7), Clock()) == counted(7)


@pytest.mark.parametrize(
    ("before", "after", "cause"),
    [
        (usage(logged(STEADY)), usage(logged([NOW])), ""),
        (usage(logged(STEADY)), usage(counted(1)), ""),
        (usage(logged(STEADY)), usage(logged([NOW], refusal="HTTP 503") + logged([NOW + 1])), ""),
        (usage(logged(NIGHTLY)), usage([]), "no such request"),
        (usage(logged(STEADY) + logged(STEADY, address="10.0.0.8")), usage(counted(1)), "only that one of them"),
        (
            usage(logged(STEADY)),
            usage(logged([NOW], refusal="HTTP 401") + logged([NOW + 1])),
            "others now get HTTP 401",
        ),
        (usage([], ["the log was off"]), usage(logged([NOW])), "the log was off"),
        (usage([]), usage([], ["the log is off"]), "the log is off"),
        (usage([]), dict(usage([]), sources=[]), "neither a log nor counters"),
    ],
)
def test_a_client_that_is_not_known_to_be_served_is_not_checked(before, after, cause):
    result = look_again(before, lambda: after, NOW, clock=Clock())
    assert result["problems"] == []
    assert [cause in finding["message"] for finding in result["findings"]] == ([True] if cause else [])


def test_a_nameless_refusal_does_not_hide_a_writer_that_has_stopped():
    old_refusal = [dict(new_use(1, True, endpoint="/write", refusal="HTTP 404"), volume=1)]
    [problem] = look_again(usage(logged(STEADY) + old_refusal), lambda: usage(old_refusal), NOW, clock=Clock())[
        "problems"
    ]
    assert "have stopped" in problem


def test_a_writer_whose_batches_are_stored_in_part_is_compared_too():
    partial = usage(logged(STEADY, refusal="HTTP 400", is_partial=True))
    assert look_again(partial, lambda: partial, NOW, clock=Clock())["problems"] == []
    assert "have stopped" in look_again(partial, lambda: usage([]), NOW, clock=Clock())["problems"][0]


def test_many_clients_do_not_crowd_out_a_rare_endpoint():
    tally = Tally()
    for number in range(5 * MAX_USES):
        tally.add(1, endpoint="/write", program=str(number))
    tally.add(1, endpoint="/rare")
    assert (len(tally.uses()), tally.uses()[0]["endpoint"]) == (2 * MAX_USES + 2, "/rare")


def test_a_tally_that_drops_users_has_a_gap():
    tally = Tally()
    for number in range(3 * MAX_USES):
        tally.add(1, endpoint="/write", user=str(number))
    assert not tally.gaps
    tally.add(1, endpoint="/write", user="last")
    assert tally.gaps


def test_a_long_stream_keeps_its_first_time_and_its_recent_pause():
    [use] = logged(reversed([5] + list(range(1000, NOW + 1, 10))))
    assert (use["first"], use["last"], use["pause"]) == (5, NOW, 10)


def test_neither_a_client_with_many_endpoints_nor_many_agents_hide_a_script():
    uses = logged(NIGHTLY, program="curl/8")
    for number in range(12):
        uses += logged(NIGHTLY, program="Grafana/10", endpoint="SHOW {0}".format(number))
        uses += logged(NIGHTLY, address="10.0.1.{0}".format(number))
    result = look_again(usage(uses), lambda: usage([]), NOW, clock=Clock())
    [finding] = result["findings"]
    assert finding["message"].count("Grafana") == 1
    assert "curl/8 at 10.0.0.7 (/write) and 4 more" in result["notes"][0]
    assert "Telegraf/1.30 at 10.0.1.0 and 11 more like it (/write), curl/8 at 10.0.0.7 (/write)" in finding["message"]


def read_at(times):
    return [dict(use, writes=False) for use in logged(times, endpoint="/ping", program="curl/8")]


@pytest.mark.parametrize(
    ("before", "is_awaited"),
    [
        (read_at([NOW - 1]), False),
        (read_at([NOW - 1] * 50), True),
        (read_at([5, 20, 90]), False),
        (read_at([5, 86405]), True),
        (read_at(range(NOW - 60, NOW, 10)), True),
        ([dict(counted(1, "curl")[0], writes=False)], False),
        ([dict(counted(9, "curl")[0], writes=False)], True),
        (logged([5], program="curl/8", resource="db"), False),
        (logged([5], program="curl/8", resource="other"), False),
        (logged([NOW - 9, NOW - 8] * 50, program="curl/8"), False),
        (logged([NOW - 90, NOW - 30], program="curl/8"), True),
        (logged(NIGHTLY, program="curl/8", resource="db"), True),
        (counted(1, "curl"), False),
        (counted(2, "curl"), True),
        ([dict(counted(1, "curl")[0], counts_connections=True)], True),
    ],
)
def test_a_finished_visit_is_only_noted(before, is_awaited):
    result = look_again(usage(before), lambda: usage(logged([NOW], resource="db")), NOW, clock=Clock())
    assert bool(result["findings"]) == is_awaited
    assert result["notes"][0].startswith("Not seen yet: curl")


def test_a_new_nameless_refusal_is_reported_once_with_the_writer_that_has_no_success():
    before = logged(STEADY) + logged(STEADY, program="station/1")
    after = counted(3) + [dict(counted(3, "")[0], refusal="HTTP 422")]
    result = look_again(usage(before), lambda: usage(after), NOW, clock=Clock())
    assert result["findings"] == []
    assert result["problems"] == [
        "Writes to /write get HTTP 422, and these steady writers have had no success in 31 seconds: station/1 at 10.0.0.7"
    ]


def test_a_refusal_without_a_user_is_not_ascribed_to_every_user_at_its_address():
    before = logged([5], user="ann") + logged([5], user="bob") + logged([5], user="eve")
    after = logged([NOW], refusal="HTTP 401") + logged([NOW], user="eve")
    [problem] = look_again(usage(before), lambda: usage(after), NOW, clock=Clock())["problems"]
    assert "does not show whose" in problem
    assert [name in problem for name in ("as ann", "as bob", "as eve")] == [True, True, False]


@pytest.mark.parametrize(("program", "is_served"), [("Telegraf", True), ("influxdb-client-go", False)])
def test_a_request_that_is_counted_as_go_can_be_telegrafs(program, is_served):
    result = look_again(usage(counted(9, program)), lambda: usage(counted(1, "Go")), NOW)
    assert (not result["findings"]) == is_served


def test_a_served_writer_is_listed_with_the_database_that_it_has_not_written_to():
    before = logged(STEADY, resource="live") + logged(NIGHTLY, resource="nightly")
    result = look_again(usage(before), lambda: usage(logged([NOW], resource="live")), NOW, clock=Clock())
    assert "10.0.0.7 (/write to nightly) are" in result["findings"][0]["message"]
    assert result["notes"][0].endswith("(/write to nightly)")
