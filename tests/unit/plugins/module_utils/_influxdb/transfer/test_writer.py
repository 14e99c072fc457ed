# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import socket

import pytest

from ansible_collections.dbfleet.upgrade.plugins.module_utils._errors import FleetError
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.transfer import writer as writing
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.transfer.nodes import Nodes
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.transfer.source import Place
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.transfer.writer import Writer
from ansible_collections.dbfleet.upgrade.tests.unit.plugins.module_utils._influxdb.transfer.write_server import (
    LINE,
    address,
    serve,
)

PLACE = Place("odd name-db", "one week")
LINES = b"".join(b"cpu,host=a load=%di %d\n" % (number, number) for number in range(1000))


class Clock(object):
    """A clock that only sleep() advances."""

    def __init__(self):
        self.now = 0.0
        self.slept = []

    def __call__(self):
        return self.now

    def sleep(self, seconds):
        self.now += seconds
        self.slept.append(seconds)


@pytest.fixture
def serving():
    servers = []

    def start():
        servers.append(serve())
        servers[-1].policies[PLACE] = "0s"
        return servers[-1]

    yield start
    for server in servers:
        server.shutdown()
        server.server_close()


@pytest.fixture
def server(serving):
    return serving()


@pytest.fixture
def other(serving):
    """A second data node."""
    return serving()


def url(server):
    return "http://127.0.0.1:{0}".format(server.server_port)


@pytest.fixture
def closed():
    """The address of a node that is down."""
    listener = socket.socket()
    listener.bind(("127.0.0.1", 0))
    port = listener.getsockname()[1]
    listener.close()
    return port


def write(lines, servers, clock=None, connections=1, patience=60):
    clock = clock or Clock()
    writer = Writer(servers, connections, patience, clock, clock.sleep)
    refused = []
    writer.begin(PLACE, lambda reason, values: refused.append((reason, len(values))))
    try:
        for series, field, literal, time in LINE.findall(lines):
            writer.add(series, field, [int(time)], [literal])
        writer.settle()
    finally:
        writer.close()
    return {"stored_values": writer.stored, "expired_values": writer.expired, "refused": refused}


def test_every_value_arrives_as_it_is(server):
    lines = u'm\\ x,t=\xe9 f=1.5 1594598400123456789\nm\\ x,t=\xe9 s="a \\" b" -5\nm\\ x,t=\xe9 i=9223372036854775807i 1\n'.encode(
        "utf-8"
    )
    assert write(lines, [address(server)]) == {"stored_values": 3, "expired_values": 0, "refused": []}
    assert server.writes == [lines]
    [_failures, (path, login)] = server.heads
    assert (
        path == "/write?db=odd+name-db&rp=one+week&precision=ns&consistency=all"
        and login == "Basic YWRtaW46b2YgdGhlIHRhcmdldA=="
    )


def test_a_busy_server_is_retried_with_backoff(server):
    server.troubles = [
        (503, {"error": "timeout"}),
        (429, None),
        (500, {"error": "write failed"}),
        (404, {"error": "database not found"}),
    ]
    clock = Clock()
    assert write(LINES, [address(server)], clock)["stored_values"] == 1000
    assert server.writes == [LINES] * 5 and clock.slept == [0.5, 1.0, 2.0, 4.0]


def test_a_node_that_is_down_is_skipped(server, closed):
    down = dict(address(server), port=closed)
    clock = Clock()
    assert write(LINES, [down, address(server)], clock)["stored_values"] == 1000 and clock.slept == []


def test_a_busy_node_also_delays_the_retry_on_the_next(server):
    """Data nodes forward writes to each other."""
    server.troubles = [(500, {"error": "timeout"})] * 2
    clock = Clock()
    assert write(LINES, [address(server)] * 2, clock)["stored_values"] == 1000 and clock.slept == [0.5, 1.0]


def test_while_a_data_node_is_down_the_others_are_enough(server):
    """The receiving node stores the lines and queues them for hinted handoff."""
    clock = Clock()
    writer = Writer([address(server)], 1, 60, clock, clock.sleep)
    writer.begin(PLACE, None)
    for number in range(3):
        server.troubles = [(500, {"error": "partial write"})] if number != 1 else []
        writer.add(b"a", b"v", [number], [b"1"])
        writer.settle()
        clock.now += 200
    writer.close()
    levels = [path.rpartition("=")[2] for path, _login in server.heads if path.startswith("/write")]
    assert levels == ["all", "all", "one", "one", "all", "all", "one"]
    assert writer.stored == 3 and clock.slept == []


WAL = "write /var/lib/influxdb/wal/metrics/autogen/1/_00001.wal: "


@pytest.mark.parametrize(
    "answer",
    [
        "engine: error writing WAL entry: " + WAL + "no space left on device",
        "write failed: engine: error writing WAL entry: " + WAL + "read-only file system",
        "write failed: opening shard previously failed with: [shard 2] " + WAL + "no space left on device",
    ],
)
def test_a_full_disk_fails_immediately(server, answer):
    """The error is permanent."""
    server.troubles = [(500, {"error": answer})]
    clock = Clock()
    with pytest.raises(FleetError) as caught:
        write(LINES, [address(server)], clock)
    assert caught.value.facts["reason"] == "full" and clock.slept == [] and len(server.writes) == 1
    assert str(caught.value).startswith("{0} cannot store writes".format(url(server))) and answer in str(caught.value)


@pytest.mark.parametrize(
    "answer",
    [
        "engine: cache-max-memory-size exceeded: (1073741999/1073741824)",
        "engine is closed",
        "timeout",
        "write failed: shard is disabled",
    ],
)
def test_transient_errors_are_retried(server, answer):
    server.troubles = [(500, {"error": answer})]
    clock = Clock()
    assert write(LINES, [address(server)], clock)["stored_values"] == 1000 and clock.slept == [0.5]


RELAYED = "write failed: error code 1: create shard 7: write /var/lib/influxdb/data/r/_series/00/0000: no space left on device"


@pytest.mark.parametrize("answer", [RELAYED, "partial write"])
@pytest.mark.parametrize("statistics", ["coordinator", "cluster"])
def test_the_full_disk_of_another_data_node_names_that_node(server, other, answer, statistics):
    """If the other replicas succeed, the response does not give the cause."""
    other.statistics = statistics
    other.failures = lambda: 3 + len(server.writes)
    server.troubles = other.troubles = [(500, {"error": answer})] * 2
    with pytest.raises(FleetError) as caught:
        write(LINES, [address(server), address(other)])
    assert caught.value.facts["reason"] == "full" and answer in str(caught.value)
    assert str(caught.value).startswith("{0} cannot store writes".format(url(other)))


def test_persistent_errors_fail_after_the_timeout(server, closed):
    clock = Clock()
    with pytest.raises(FleetError) as caught:
        write(LINES, [dict(address(server), port=closed)], clock, patience=60)
    assert caught.value.facts["reason"] == "unreachable" and 60 <= clock.now < 80


@pytest.mark.parametrize("code", [401, 403])
def test_wrong_credentials_are_not_tried_again(server, code):
    server.troubles = [(code, {"error": "authorization failed"})]
    with pytest.raises(FleetError) as caught:
        write(LINES, [address(server)])
    assert (
        caught.value.facts["reason"] == "credentials"
        and "of the target" not in str(caught.value)
        and len(server.writes) == 1
    )


@pytest.mark.parametrize("status", [400, 500])
def test_values_of_another_type_are_named_and_all_others_written(server, status):
    """A data node reports it with status 500, which must not cause a retry."""
    server.status, server.types = status, {b"load": b"i"}
    wrong = b"".join(b"disk,host=b load=0.5 %d\ndisk,host=c idle=t %d\n" % (number, number) for number in range(300))
    found = write(LINES + wrong, [address(server)])
    reason = (
        'field type conflict: input field "load" on measurement "disk" is type float, already exists as type integer'
    )
    assert found == {"stored_values": 1300, "expired_values": 0, "refused": [(reason, 300)]}
    assert len(server.points) == 1300 and len(server.writes) == 4


def test_a_type_conflict_without_its_reason_is_not_taken_for_a_full_disk(server):
    server.types, server.troubles = {b"v": b"i"}, [(500, {"error": "partial write"})] * 2
    server.failures = lambda: len(server.writes)
    assert "field type conflict" in write(b"a v=0.5 1\n", [address(server)])["refused"][0][0]


def test_values_dropped_with_a_rejected_one_are_resent(server):
    """The server responds when the first shard rejects its part, so the other results are unknown."""
    hidden = {"error": "partial write: max-values-per-tag limit exceeded dropped=1"}
    server.troubles = [(400, hidden)]
    assert write(LINES, [address(server)])["stored_values"] == 1000 and len(server.points) == 1000


def test_expired_values_are_counted_apart(server):
    server.oldest = 400
    found = write(LINES, [address(server)])
    assert (found["stored_values"], found["expired_values"], found["refused"]) == (600, 400, [])
    assert len(server.points) == 600 and len(server.writes) == 4


def test_a_time_without_a_shard_group_is_refused_and_not_waited_for(server):
    server.troubles = [(500, {"error": "nil shard group"})] * 2
    assert write(b"a v=1 -9223372036854775806\n", [address(server)], patience=0)["refused"] == [("nil shard group", 1)]


def test_fields_with_the_same_timestamps_share_a_line(server):
    write(b"a%s v=1 1\na%s w%d=2i 1\n", [address(server)])
    assert server.writes == [b"a%s v=1,w%d=2i 1\n"]


def test_a_line_that_would_swallow_the_next_is_sent_alone(server):
    writer = Writer([address(server)], 1, 0, Clock(), None)
    writer.begin(PLACE, None)
    for series in (b"a", br'b,k\\ x=v"', b"c"):
        writer.add(series, b"v", [1, 2], [b"1", b"2"])
    writer.settle()
    writer.close()
    assert [body.count(b"\n") for body in server.writes] == [2, 1, 1, 2]


def test_too_large_requests_are_made_smaller(server):
    server.troubles = [(413, {"error": "Request Entity Too Large"})] * 2
    assert write(LINES, [address(server)])["stored_values"] == 1000 and len(server.writes) == 4


def test_several_requests_run_concurrently_and_settle_waits_for_all(server, monkeypatch):
    monkeypatch.setattr(writing, "BATCH_VALUES", 1)
    clock = Clock()
    writer = Writer([address(server)], 3, 60, clock, clock.sleep)
    server.gate.clear()
    writer.begin(PLACE, None)
    for number in range(5):  # three are under way, one is queued, one is being filled
        writer.add(b"a", b"v", [number], [b"1"])
    assert server.points == {}
    server.gate.set()
    writer.settle()
    assert len(server.points) == 5 and writer.stored == 5
    writer.close()


@pytest.mark.parametrize(
    "text,said", [("{}", "cannot be understood"), ('{"error":"database is closed"}', "database is closed")]
)
def test_an_invalid_response_fails(server, text, said):
    import json

    server.shown = lambda _statement: json.loads(text)
    with pytest.raises(FleetError) as caught:
        Nodes([address(server)], 0, Clock(), None).query("SHOW DATABASES")
    assert caught.value.facts["reason"] == "server" and said in str(caught.value)


def busy_once(server):
    responses = [{"results": [{"error": "max-concurrent-queries limit exceeded(1, 1)"}]}]
    server.shown = lambda _statement: responses.pop() if responses else {"results": [{}]}


@pytest.mark.parametrize("patience", [0, 60])
def test_a_query_waits_for_a_query_slot(server, patience):
    clock = Clock()
    busy_once(server)
    assert Nodes([address(server)], patience, clock, clock.sleep).query("SHOW DATABASES") == []
    assert clock.slept == [0.05]


def test_a_busy_node_does_not_end_the_wait_for_hinted_handoff(server):
    clock = Clock()
    busy_once(server)
    assert Nodes([address(server)], 60, clock, clock.sleep).await_handoff()
