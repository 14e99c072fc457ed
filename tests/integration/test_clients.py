# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""What a real server's log and counters show of its clients, and what a plan and the second look make of it."""

import gzip
import json
import os
import re
import socket
import time
from types import SimpleNamespace

import client_usage
import pytest
from client_usage import ADMIN, WRITER, call, post, repeating

from ansible_collections.dbfleet.upgrade.plugins.module_utils._clients import comparison, failures, rejections
from ansible_collections.dbfleet.upgrade.plugins.module_utils._clients.reader import Reader
from ansible_collections.dbfleet.upgrade.plugins.module_utils._operations.products.selection import observer_of
from ansible_collections.dbfleet.upgrade.plugins.module_utils._service.baseline import check_clients
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._products.influxdb.clients import Move
from dbfleet_lab.clients import influxdb2_api
from dbfleet_lab.datasets import influxdb2_fixture
from dbfleet_lab.loopback import influxd2, processes
from dbfleet_lab.shell import wait_until

start = client_usage.start

CONVERSION = Move("1.8.10", "2.9.1", "http://db:8086", "acme", {"db": "db/autogen"})
NO_SAMPLES = b"\x00"
"""An empty remote write request, compressed with Snappy."""

needs_real_servers = pytest.mark.skipif(
    not os.environ.get(influxd2.VARIABLE), reason="needs real servers in DBFLEET_BINARIES"
)


def rejected(server):
    login = {"username": ADMIN[0], "password": ADMIN[1], "token": influxdb2_fixture.TOKEN}
    result = check_clients({"backup_dir": str(server.directory / "backup"), "period": 3600, **login}, observer_of)
    assert not result["gap"]
    return result["rejected"]


def plan(server, period=3600, move=CONVERSION):
    """Return the blockers and the statement of what was seen, by id."""
    found = move.findings(call(server, "surveyed", period)["usage"])
    return {
        one["id"]: f"{one['message']}. {one['remedy']}"
        for one in found
        if one["id"] == "clients-seen" or one["severity"] == "blocker"
    }


def prometheus(server):
    return post(server, "/api/v1/prom/write?db=db", NO_SAMPLES, "Prometheus/2.42.0")


def test_working_failing_and_own_requests_block_nothing_and_no_secret_leaves(start):
    server = start()
    call(server, "recorded")
    assert (
        post(server, "/write?db=db&u=writer&p=hush-writer", auth=None, **{"X-Forwarded-For": "10.1.2.3, hush"}) == 204
    )
    assert post(server, "/query", {"q": 'SELECT "hush"\nFROM "into"', "db": "db"}, "{{ 7 * 7 }}") == 200
    assert post(server, "/api/v1/prom/write?db=hush", NO_SAMPLES, auth=WRITER[::-1]) == 401
    assert post(server, "/api/v1/prom/write?db=db", b"hush") == 400
    server.query("CREATE USER former WITH PASSWORD 'hush-former' WITH ALL PRIVILEGES")
    assert post(server, auth=("former", "hush-former")) == 204
    server.query("DROP USER former")
    [(id_, seen)] = plan(server).items()
    assert id_ == "clients-seen"
    assert "agent/1 at 10.1.2.3 via 127.0.0.1 as writer (/write)" in seen
    assert "?? 7 * 7 ?? at 127.0.0.1 as writer (/query)" in seen
    assert (
        "hush" not in json.dumps(call(server, "surveyed")) + (server.directory / "backup" / "service.json").read_text()
    )


@pytest.mark.parametrize(("http", "name"), [({}, "Prometheus/2.42.0 at"), ({"log-enabled": False}, "unidentified")])
def test_one_sample_of_prometheus_blocks_until_the_period_leaves_it_out(start, http, name):
    server = start(http)
    assert prometheus(server) == 204
    found = plan(server)
    assert name in found["clients-endpoint"]
    assert ("clients-unchecked" in found) is bool(http)
    assert "clients-endpoint" not in plan(server, move=Move("1.8.10", "1.12.4", ""))
    wait_until("the blocker is gone", lambda: "clients-endpoint" not in plan(server, period=1))


@pytest.mark.parametrize("rotation", ["rename", "compress"])
def test_a_log_of_its_own_is_followed_through_a_rotation(start, tmp_path, rotation):
    log = tmp_path / "access.log"
    server = start({"access-log-path": str(log)})
    prometheus(server)
    wait_until("the request is logged", lambda: "prom" in log.read_text())
    if rotation == "rename":
        log.rename(tmp_path / "access.log-20260101")
    else:
        (tmp_path / "access.log.1.gz").write_bytes(gzip.compress(log.read_bytes()))
    log.write_text("")
    found = plan(server)
    assert "Prometheus" in found["clients-endpoint"]
    assert str(log) in found["clients-seen"]


def test_a_client_without_a_login_blocks_whatever_a_similar_one_sends(start):
    server = start({"auth-enabled": False})
    call(server, "recorded")
    assert list(plan(server)) == ["clients-seen"]
    post(server, auth=("root", "root"))
    assert "agent/1 at 127.0.0.1 as an unknown user" in plan(server)["anonymous-clients"]
    post(server)
    assert {"anonymous-clients", "passwords-unchecked"} < set(plan(server))


def test_a_client_without_a_login_does_not_block_once_authentication_is_on(start):
    server = start({"auth-enabled": False})
    assert post(server, auth=None) == 204
    server.config["http"]["auth-enabled"] = True
    server.restart()
    findings = CONVERSION.findings(call(server, "surveyed")["usage"])
    assert [finding["id"] for finding in findings if finding["severity"] != "info"] == ["clients-ended"]


def test_a_batch_with_a_bad_line_blocks_a_conversion(start):
    server = start()
    assert post(server, data="m t=1 1\nm t=nan 2\nm t=3 3") == 400
    assert "agent/1 at 127.0.0.1 as writer" in plan(server)["clients-partial"]
    assert list(plan(server, move=Move("1.8.10", "1.12.4", ""))) == ["clients-seen"]


def test_a_log_that_lost_its_beginning_blocks_a_conversion(start, tmp_path):
    log = tmp_path / "access.log"
    server = start({"access-log-path": str(log)})
    post(server)
    assert list(plan(server)) == ["clients-seen"]
    os.utime(server.data_dir / "db", (time.time() - 60,) * 2)
    log.write_text("")
    assert "no earlier request" in plan(server)["clients-unchecked"]


def test_an_input_blocks_once_it_has_received_a_point(start):
    [port] = processes.ports(1)
    server = start(**{"[udp]": {"enabled": True, "bind-address": f"127.0.0.1:{port}", "database": "db"}})
    assert list(plan(server)) == ["clients-seen"]
    with socket.socket(type=socket.SOCK_DGRAM) as sender:
        sender.sendto(b"m v=1", ("127.0.0.1", port))
    wait_until("the point is counted", lambda: "inputs-unsupported" in plan(server))
    assert all(text in plan(server)["inputs-unsupported"] for text in (f":{port}", '"db"."autogen"'))
    server.stop(kill=True)  # with a pending batch, 1.6 takes 30 seconds


def put_by_telnet(port):
    with socket.create_connection(("127.0.0.1", port)) as sender:
        sender.sendall(b"put m 1700000000 1 host=a\n" * 3)


def put_by_http(port):
    point = {"metric": "m", "timestamp": 1700000000, "value": 1, "tags": {"host": "a"}}
    assert post(SimpleNamespace(url=f"http://127.0.0.1:{port}"), "/api/put", json.dumps(point)) == 204


@pytest.mark.parametrize("put", [put_by_telnet, put_by_http])
def test_only_a_sender_is_a_client_of_the_opentsdb_input(start, put):
    [port] = processes.ports(1)
    server = start(**{"[opentsdb]": {"enabled": True, "bind-address": f"127.0.0.1:{port}", "database": "db"}})
    call(server, "recorded", backup_dir=server.directory / "earlier")
    assert list(plan(server)) == ["clients-seen"]
    put(port)
    wait_until("the sender is counted", lambda: "inputs-unsupported" in plan(server))
    call(server, "recorded")
    server.restart()
    result = call(server, "compared")
    assert "Served again" not in str(result["clients"])
    assert "the OpenTSDB input" in str(result["not_checked"])
    put(port)
    wait_until("the sender is back", lambda: "Served again" in str(call(server, "compared")["clients"]))


def test_a_client_that_is_rejected_after_a_restart_is_reported_without_an_objection(start):
    server = start()
    post(server)
    post(server, agent="nightly")
    call(server, "recorded")
    server.query("SET PASSWORD FOR writer = 'hush-other'")
    server.restart()
    wait_until("the rejection is seen", lambda: post(server) and call(server, "compared")["clients"]["problems"])
    result = call(server, "compared")
    assert result["clients"]["problems"] == [
        "Requests to /write succeeded before, and now get HTTP 401: agent/1 at 127.0.0.1 as writer"
    ]
    assert not result["objection"]


def test_without_a_log_a_rejected_writer_is_told_from_one_that_pauses(start, monkeypatch):
    monkeypatch.setattr(comparison, "RECONNECT", 1)
    monkeypatch.setattr(failures, "MAX_PAUSE", 2)
    server = start({"log-enabled": False})

    def check():
        options = {"backup_dir": str(server.directory / "backup"), "period": 3600}
        return check_clients({**options, "username": ADMIN[0], "password": ADMIN[1]}, observer_of)["rejected"]

    with repeating(lambda: post(server)):
        wait_until("the writer is served", lambda: post(server) == 204)
        call(server, "recorded", earlier={"uses": [], "time": 0})
    server.restart()
    call(server, "compared")
    with repeating(lambda: post(server, "/query", {"q": "no statement"})):
        assert not check()
    with repeating(lambda: post(server, data="malformed")):
        assert "wrote steadily to /write" in check()
    with repeating(lambda: (post(server), post(server, auth=WRITER[::-1]))):
        assert "wrote steadily to /write" in check()
    with repeating(lambda: post(server)):
        assert not check()


def test_without_a_log_a_healthy_writer_is_not_watched_twice(start, monkeypatch):
    monkeypatch.setattr(failures, "RECONNECT", 1)
    monkeypatch.setattr(failures, "MAX_PAUSE", 4)
    monkeypatch.setattr(failures, "fit_a_steady_writer", lambda _totals, _uptime: True)
    server = start({"log-enabled": False})
    with repeating(lambda: post(server)):
        wait_until("the writer is served", lambda: post(server) == 204)
        call(server, "recorded", earlier={"uses": [], "time": 0})
        server.restart()
        call(server, "compared")
        time.sleep(5)
        monkeypatch.setattr(Reader, "await_failures", lambda _reader, seconds, _clock: waits.append(seconds))
        waits = []
        options = {"backup_dir": str(server.directory / "backup"), "period": 3600}
        assert not check_clients({**options, "username": ADMIN[0], "password": ADMIN[1]}, observer_of)["rejected"]
    assert waits == [0]


@needs_real_servers
class TestRealServers:
    @pytest.fixture(params=["1.8.10", "1.12.4"])
    def binary(self, request):
        return influxd2.binary_of(request.param)

    def test_a_password_as_a_token_blocks_with_the_new_settings(self, start):
        server = start()
        assert (
            post(server, "/api/v2/write?org=-&bucket=db", auth=None, Authorization="Token " + ":".join(WRITER)) == 204
        )
        named = ("agent/1 at 127.0.0.1", "/api/v2/write", 'org "acme", bucket "db/autogen"')
        assert all(text in plan(server)["clients-login"] for text in named)

    def test_a_field_named_time_is_not_unserved_data(self, server, change):
        server.query("CREATE DATABASE db")
        post(server, data="weather time=82,wind=20")
        assert change.check()["unserved"] == []
        change.restart()
        assert change.verify()["differences"] == []

    def test_one_such_login_on_the_old_api_blocks_too(self, start):
        server = start()
        assert post(server, auth=None, Authorization="Token " + ":".join(WRITER)) == 204
        assert "basic authentication" in plan(server)["clients-login"]

    @pytest.mark.parametrize("http", [{"suppress-write-log": True}, {"access-log-status-filters": ["4xx"]}])
    def test_a_partial_log_is_named(self, start, http):
        server = start(http)
        prometheus(server)
        found = plan(server)
        assert next(iter(http)) in found["clients-unchecked"]
        assert "clients-endpoint" in found

    def test_2_x_shows_discarded_samples_and_a_writer_that_it_locks_out(self, start, tmp_path, monkeypatch):
        monkeypatch.setattr(comparison, "RECONNECT", 1)
        old = start()
        before = {}

        def sees_both_streams():
            # The survey that was tested is kept, because a busy machine can make a writer overdue in the next one.
            before.update(call(old, "surveyed")["usage"])
            return sum(comparison.is_stream(use, before["time"]) for use in before["uses"]) > 1

        with repeating(lambda: (prometheus(old), post(old))):
            wait_until("both streams are seen", sees_both_streams)
        (tmp_path / "index.html").write_text("<html></html>")
        with influxd2.Influxd2(tmp_path / "v2", "2.9.1", {"assets-path": str(tmp_path)}) as new:
            influxdb2_fixture.set_up(new.client())
            assert (prometheus(new), post(new)) == (200, 401)
            found = comparison.look_again(before, lambda: call(new, "surveyed")["usage"], time.time())
        discarded, stopped = found["problems"]
        assert "discards them: Prometheus/2.42.0 at 127.0.0.1" in discarded
        assert stopped.startswith("Steady writes to /write have stopped")


def test_a_precision_that_2x_misreads_blocks_a_conversion(start):
    server = start()
    for unit in ("n", "u", "ms", "s", "m", "h"):
        assert post(server, f"/write?db=db&precision={unit}", "m v=1 1", f"unit-{unit}") == 204
    assert re.findall(r"unit-(\w+)", plan(server)["clients-precision"]) == ["h", "m", "u"]
    assert list(plan(server, move=Move("1.8.10", "1.12.4", ""))) == ["clients-seen"]


@needs_real_servers
def test_2_9_shows_telegraf_under_one_name_and_a_field_named_time_as_a_partial_write(tmp_path):
    with influxd2.Influxd2(tmp_path / "v2", "2.9.1") as server:
        influxdb2_fixture.set_up(server.client())
        path = f"/api/v2/write?org={influxdb2_fixture.ORG}&bucket=_monitoring"
        login = {"auth": None, "Authorization": f"Token {server.token}"}
        for _request in range(60):
            assert post(server, path, agent="Telegraf/1.30.0 Go/1.22.1", **login) == 204
        assert post(server, path, "weather time=82,temperature=20", **login) == 422
        partial, telegraf = (use for use in call(server, "surveyed")["usage"]["uses"] if use["writes"])
    assert (telegraf["program"], telegraf["count"]) == ("Telegraf", 60)
    assert partial["refusal"].startswith("HTTP 422")


def test_a_client_that_is_rejected_only_after_the_comparison_is_found_unless_it_was_announced(start, monkeypatch):
    monkeypatch.setattr(rejections, "MAX_PAUSE", 1)
    server = start()

    def both(data="m v=1"):
        post(server, data=data)
        post(server, "/write?db=db&precision=h", data, "announced/1")

    both()
    usage = call(server, "surveyed")["usage"]
    call(server, "recorded", earlier={**usage, "announced": CONVERSION.broken_uses(usage)})
    assert not call(server, "compared")["objection"]
    both()
    assert not rejected(server)
    with repeating(lambda: both("malformed")):
        wait_until("the rejection lasts", lambda: rejected(server))
    assert rejected(server) == "agent/1 at 127.0.0.1 as writer gets HTTP 400 on /write"
    both()
    assert not rejected(server)


@needs_real_servers
def test_the_counters_of_2x_show_a_steady_writer_that_is_rejected_later(tmp_path, monkeypatch):
    monkeypatch.setattr(rejections, "MAX_PAUSE", 1)
    with influxd2.Influxd2(tmp_path / "v2", "2.9.1") as server:
        influxdb2_fixture.set_up(server.client())

        def write(bucket=influxdb2_fixture.BUCKET):
            path = f"/api/v2/write?org={influxdb2_fixture.ORG}&bucket={bucket}"
            post(server, path, auth=None, Authorization=f"Token {influxdb2_fixture.TOKEN}")

        write()
        with repeating(write):
            call(server, "recorded", earlier={"uses": []})
            assert not call(server, "compared")["objection"]
        with repeating(lambda: write("gone")):
            wait_until("the rejection lasts", lambda: "agent gets HTTP 404" in rejected(server))
        assert not rejected(server)


@needs_real_servers
@pytest.mark.parametrize("version", ["2.7.12", "2.9.1"])
def test_2x_tells_a_wrong_password_from_a_pause(tmp_path, monkeypatch, version):
    monkeypatch.setattr(comparison, "RECONNECT", 1)
    monkeypatch.setattr(failures, "MAX_PAUSE", 2)
    with influxd2.Influxd2(tmp_path / "v2", version) as server:
        influx = server.client()
        org = influxdb2_fixture.set_up(influx)
        bucket = influxdb2_api.create_policy(influx, org, "db", "autogen")
        influxdb2_api.create_v1_user(influx, org, WRITER, [bucket], "ALL PRIVILEGES")
        task = 'option task = {name: "t", every: 2s}\nfrom(bucket: "db/autogen") |> range(start: -1h)'
        influxdb2_api.call(influx, "POST", "tasks", {"orgID": org, "flux": task})
        with repeating(lambda: post(server)):
            wait_until("the writer is served", lambda: post(server) == 204)
            call(server, "recorded", earlier={"uses": []})
        server.restart()
        assert not call(server, "compared")["objection"]
        assert not rejected(server)
        with repeating(lambda: post(server, "/query", {"db": "db", "q": "SELECT * FROM m"}, "Grafana")):
            assert not rejected(server)
        with repeating(lambda: post(server, auth=(WRITER[0], "another"))):
            assert "wrote steadily to /write" in rejected(server)
        with repeating(lambda: post(server)):
            wait_until("the writer is served", lambda: post(server) == 204)
            assert not rejected(server)
