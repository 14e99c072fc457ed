# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""A live InfluxDB survives if any request of the checks is cut off.

The checks run once while their requests are recorded. One request of each shape is then sent again and again, and its
connection is closed at several points of its duration, as by a timeout or a killed process.
"""

import http.client
import json
import re
import socket
import time
from urllib.parse import parse_qs, unquote_plus

import pytest
import requests
from live_checks import LiveChecks
from real_binaries import vendor_binaries

from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.api import live
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.api.node_client import ARGUMENTS, Api
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.schedule.continuous import query_jobs
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.schedule.outages import Account
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.schedule.tasks import TaskServer
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.verify import sampling
from dbfleet_lab.clients import influxdb2_api
from dbfleet_lab.datasets import influxdb2_fixture, telegraf
from dbfleet_lab.loopback.influxd import Influxd
from dbfleet_lab.loopback.influxd2 import Influxd2
from dbfleet_lab.shell import wait_until

SHARES = (0, 0.05, 0.1, 0.2, 0.35, 0.5, 0.75)
PANEL = {"database": telegraf.DATABASE, "query": "SELECT max(*) FROM /^m[0-3]$/ WHERE time > now() - 1h GROUP BY *"}
SHARED_KINDS = {"metadata", "names", "series", "values", "counts"}
KINDS_OF_V1 = SHARED_KINDS | {"syntax", "statistics", "plan", "backfill", "definition", "values by pattern"}
KINDS_OF_V2 = SHARED_KINDS | {"status", "objects", "flux", "script", "resumed run", "task"}
KIND_OF_TSI1 = "blocks"
TASK = 'option task = {name: "t", every: 1h} from(bucket: "telegraf/autogen") |> range(start: -1h) |> limit(n: 1)'


def record_requests(patch, port, file):
    """Append each request to a port to a file, also from forked processes."""
    send = http.client.HTTPConnection.send
    getresponse = http.client.HTTPConnection.getresponse

    def remember(connection, data):
        connection.sent = getattr(connection, "sent", b"") + data
        send(connection, data)

    def save(connection):
        if connection.port == port:
            with file.open("ab", buffering=0) as stream:
                stream.write(json.dumps(connection.sent.decode()).encode() + b"\n")
        connection.sent = b""
        return getresponse(connection)

    patch.setattr(http.client.HTTPConnection, "send", remember)
    patch.setattr(http.client.HTTPConnection, "getresponse", save)


def shape_of(request):
    """Return the words of a request, without names, numbers and repetitions."""
    line, _separator, rest = request.partition("\r\n")
    text = unquote_plus(line + rest.partition("\r\n\r\n")[2])
    return frozenset(re.findall(r"\b[A-Za-z_]{3,}\b|[*~]", text))


def kinds_of(request):
    method, target, _rest = request.split(" ", 2)
    path, _separator, query = target.partition("?")
    if path == "/query":
        [text] = parse_qs(query or request.partition("\r\n\r\n")[2])["q"]
        return {kind.name for kind in live.admit(text, is_backfill=True)}
    return {kind.name for kind in live.PATHS if re.match(kind.pattern, f"{method} {target}")}


def duration_of(server, request):
    with socket.create_connection((server.host, server.port), timeout=300) as connection:
        begun = time.monotonic()
        connection.sendall(request.encode())
        response = http.client.HTTPResponse(connection)
        response.begin()
        response.read()
        return time.monotonic() - begun


def cut_off(server, request, seconds):
    with socket.create_connection((server.host, server.port), timeout=300) as connection:
        connection.sendall(request.encode())
        time.sleep(seconds)
    wait_until("the server has ended the query", lambda: server.process.poll() is not None or is_idle(server), 120)


def is_idle(server):
    """Return whether no goroutine works on a query."""
    profile = requests.get(f"{server.url}/debug/pprof/goroutine?debug=1", timeout=300)
    profile.raise_for_status()
    return not re.search(r"executeQuery|serveQuery|handleQuery|handleInfluxqldQuery", profile.text)


def new_server(version, index, directory):
    if version.startswith("2."):
        return Influxd2(directory, binary=vendor_binaries(version) / "influxd")
    binary = None if version == "lab" else vendor_binaries(version) / "influxd"
    return Influxd(
        directory, binary, {"data": {"index-version": index}, "continuous_queries": {"run-interval": "1000h"}}
    )


def add_retired_measurement(server, hosts):
    """Add two measurements with the same fields, of which the first has no data in the current shard."""
    server.write(telegraf.DATABASE, "a_retired,host=host0 value=1,load=1 1", "autogen")
    moment = time.time_ns() - 60 * telegraf.SECOND
    lines = [f"a_used,host=host{host} value=1,load=1 {moment}" for host in range(hosts)]
    server.write(telegraf.DATABASE, lines, "autogen")


def send_other_requests_of_v1(checks):
    """Send those of the fingerprints, the backfill and a migration."""
    checks.fingerprint("series")
    checks.fingerprint("points")
    api = Api(checks.params(ARGUMENTS) | {"is_backfill": True})
    [job] = query_jobs(api, Account())
    [row] = api.query("SELECT f0_0 FROM m0 WHERE time > 0 LIMIT 1", telegraf.DATABASE)
    written = row["time"] // telegraf.SECOND
    next_minute = written - written % 60 + 60
    assert job.preview(next_minute)
    job.execute(next_minute)
    api.query("CREATE DATABASE copied")
    api.query("SELECT *::field FROM autogen./^a_us.+$/ WHERE time >= 0 GROUP BY *", telegraf.DATABASE)


def send_other_requests_of_v2(checks):
    """Send those that concern tasks."""
    api = TaskServer(checks.params(ARGUMENTS))
    [task] = api.tasks()
    api.script(task)
    api.start_run(task, int(time.time()))
    api.create(task.organization, TASK, "")


@pytest.mark.parametrize(
    ("version", "index"),
    [("lab", "tsi1"), ("1.8.10", "inmem"), ("1.8.10", "tsi1"), ("1.12.4", "tsi1"), ("2.7.12", "tsi1")],
)
def test_the_process_stays_the_same_whatever_request_is_cut_off(version, index, tmp_path):
    with new_server(version, index, tmp_path / "server") as server:
        checks = LiveChecks(server, tmp_path)
        # The lab's build has no known crash, so it only keeps this test in working order.
        hosts = 10 if version == "lab" else 100
        telegraf.Telegraf(hosts=hosts, points=3).load(server.client())
        add_retired_measurement(server, 30 * hosts)
        server.flush()
        if checks.is_v2:
            organization = influxdb2_fixture.set_up(server.client())
            influxdb2_api.call(server.client(), "POST", "tasks", {"orgID": organization, "flux": TASK})
        else:
            telegraf.add_downsampling(server.client())

        recording = tmp_path / "requests"
        with pytest.MonkeyPatch.context() as patch:
            record_requests(patch, server.port, recording)
            checks.data_check()
            patch.setattr(sampling, "SMALL_INDEX", 0)
            checks.data_check(query_all=False)
            trial = checks.trial(queries=[PANEL])
            checks.service_baseline()
            if checks.is_v2:
                send_other_requests_of_v2(checks)
            else:
                send_other_requests_of_v1(checks)
        assert trial["queries"][0]["result"] == "same"

        recorded = {json.loads(line) for line in recording.read_text().splitlines()}
        timed = sorted((duration_of(server, request), request) for request in recorded)
        slowest_by_shape = {shape_of(request): (seconds, request) for seconds, request in timed}
        for seconds, request in slowest_by_shape.values():
            try:
                for share in SHARES:
                    cut_off(server, request, share * seconds)
            finally:
                has_panicked = "panic" in server.log_file.read_text()
                assert (server.process.poll(), has_panicked) == (None, False), unquote_plus(request)[:600]

    kinds = set().union(*(kinds_of(request) for _seconds, request in slowest_by_shape.values()))
    assert kinds >= (KINDS_OF_V2 if checks.is_v2 else KINDS_OF_V1)
    assert (KIND_OF_TSI1 in kinds) == (index == "tsi1")


def test_every_kind_of_request_is_cut_off():
    listed = {kind.name for kind in (live.SYNTAX, live.BACKFILL, *live.STATEMENTS, *live.PATHS)}
    assert listed == KINDS_OF_V1 | KINDS_OF_V2 | {KIND_OF_TSI1}


def test_a_limit_of_the_server_does_not_let_a_count_crash_it(tmp_path):
    server = new_server("1.8.10", "inmem", tmp_path / "server")
    server.config["coordinator"] = {"max-select-series": 1000}
    with server:
        server.query(f"CREATE DATABASE {telegraf.DATABASE}")
        add_retired_measurement(server, 3000)
        assert LiveChecks(server, tmp_path).trial()["served"]["before"]["values"] == 6002
        assert server.process.poll() is None
