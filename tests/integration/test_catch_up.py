# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Scheduled work across a restart of a real server. Tasks need the binaries with Flux in $DBFLEET_BINARIES."""

import getpass
import json
import os
import threading
import time
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

import pytest

from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.api.timestamps import (
    BILLION,
    format_time,
    parse_time,
)
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.schedule import catch_up, forecast, health
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.schedule.tasks import TaskServer
from dbfleet_lab.clients import influxdb2_api as api
from dbfleet_lab.datasets import influxdb2_fixture as fixture
from dbfleet_lab.loopback.influxd2 import VARIABLE, Influxd2, binary_of
from dbfleet_lab.packaging.influxdb2_packages import NEW, OLD
from dbfleet_lab.shell import wait_until

pytestmark = pytest.mark.extra
needs_flux = pytest.mark.skipif(not os.environ.get(VARIABLE), reason="the simulator runs no tasks")

STEP = 2
DELAY = 5
COUNT = """option task = {{name: "{name}", {schedule}}}
from(bucket: "{source}") |> range(start: -{seconds}s) |> filter(fn: (r) => r._measurement == "m")
    |> aggregateWindow(every: {seconds}s, fn: sum, createEmpty: false, timeSrc: "_start") |> to(bucket: "{target}")
"""
WEBHOOK = """import "http"
import "array"
option task = {{name: "webhook", {schedule}}}
array.from(rows: [{{n: 1}}]) |> map(fn: (r) => ({{sent: http.post(url: "{url}", data: bytes(v: string(v: now())))}}))
"""


@pytest.fixture
def sink():
    """A webhook's destination on loopback. received holds the path and the body of each request."""

    class Handler(BaseHTTPRequestHandler):
        def do_POST(self):
            listener.received.append((self.path, self.rfile.read(int(self.headers["Content-Length"])).decode()))
            self.send_response(204)
            self.end_headers()

        def log_message(self, *_arguments):
            pass

    with ThreadingHTTPServer(("127.0.0.1", 0), Handler) as listener:
        listener.received, listener.url = [], f"http://127.0.0.1:{listener.server_port}"
        threading.Thread(target=listener.serve_forever, daemon=True).start()
        yield listener
        listener.shutdown()


@pytest.fixture
def server2(tmp_path):
    with Influxd2(tmp_path / "v2", OLD) as server:
        fixture.set_up(server.client())
        server.org = api.listing(server.client(), "orgs")[0]["id"]
        yield server


def create(server, kind, **body):
    return api.call(server.client(), "POST", kind, {"orgID": server.org, **body})


def options(server, tmp_path, **own):
    defaults = {name: spec.get("default") for name, spec in catch_up.ARGUMENTS.items()}
    if isinstance(server, Influxd2):
        own.update(token=server.token, bolt_path=str(server.bolt_file))
    own.update(data_dir=str(server.data_dir), wal_dir=str(server.wal_dir))
    return {**defaults, "url": server.url, "state_dir": str(tmp_path), "delay": DELAY, **own}


def restart_under_a_writer(server, tmp_path, write, *version):
    """Stop a server for two steps. A writer has one point for each second, and resends those of the outage a step after the start.

    Return the stop and the start.
    """
    first = int(time.time())
    write(range(first, first + 3 * STEP))
    time.sleep(first + 2 * STEP + 0.7 - time.time())
    stopped = time.time()
    server.stop()
    time.sleep(2 * STEP)
    server.start(*version)
    up = time.time()
    (tmp_path / "swap.json").write_text(json.dumps({"outages": [{"stopped": stopped, "up": up}]}))
    time.sleep(STEP + 0.5)
    write(range(first + 3 * STEP, first + 120))
    return stopped, up


def sums(server, database, measurement, stopped, up, step=STEP):
    """Return the value of each window around an outage, or None."""
    series = server.client().query(f"SELECT * FROM {measurement}", db=database)
    stored = {parse_time(row[0]) // BILLION: row[1] for table in series for row in table["values"]}
    return [stored.get(start) for start in range(int(stopped) // step * step, int(up) + STEP, step)]


@pytest.mark.parametrize("enabled", [True, False])
def test_continuous_queries_lose_intervals_unless_they_are_made_up(server, tmp_path, enabled):
    server.query("CREATE DATABASE db")
    # The coarse query comes first, and reads what the fine one writes.
    for name, select in (
        ("coarse", "SELECT sum(v) AS v INTO coarse FROM fine GROUP BY time(4s) TZ('Europe/Berlin')"),
        ("fine", "SELECT sum(v) AS v INTO fine FROM m WHERE time > now() - 1h AND a !~ /'/ GROUP BY time(2s)"),
    ):
        server.query(f"CREATE CONTINUOUS QUERY {name} ON db BEGIN {select} END")

    def write(seconds):
        server.write("db", [f"m,a=b v=1 {second * BILLION}" for second in seconds])

    outage = restart_under_a_writer(server, tmp_path, write)
    result = catch_up.catch_up(options(server, tmp_path, enabled=enabled), False)
    if enabled:
        assert (len(result["made_up"]), result["missed"], result["findings"]) == (2, [], [])
        assert set(sums(server, "db", "fine", *outage)) == {2}
        assert set(sums(server, "db", "coarse", *outage, step=4)[:-1]) == {4}
    else:
        assert (result["made_up"], len(result["missed"]), result["changed"]) == ([], 2, False)
        assert None in sums(server, "db", "fine", *outage)[:2]
    assert not catch_up.catch_up(options(server, tmp_path), False)["changed"]


def purge_after_early_runs(server, tmp_path, database, delete):
    """Restart a server under a writer. Once it has summed a window after the start, delete(end) purges half of that window.

    Return the result of the catch-up, and the window's start.
    """
    first = int(time.time())
    server.write(database, [f"{name} v=1 {second * BILLION}" for name in "mn" for second in range(first, first + 60)])
    stopped = time.time()
    server.stop()
    server.start()
    up = time.time()
    (tmp_path / "swap.json").write_text(json.dumps({"outages": [{"stopped": stopped, "up": up}]}))
    window = (int(up) // STEP + 1) * STEP
    time.sleep(window + STEP + 1.2 - time.time())
    delete((window + 1) * BILLION)
    return catch_up.catch_up(options(server, tmp_path), False), window


def test_a_continuous_query_keeps_its_result_after_a_purge(server, tmp_path):
    server.query("CREATE DATABASE db")
    for name in "mn":
        select = f"SELECT sum(v) AS v INTO {name}_sum FROM {name} GROUP BY time(2s)"
        server.query(f"CREATE CONTINUOUS QUERY {name} ON db BEGIN {select} END")

    def delete(end):
        server.client().query(f"DELETE FROM m WHERE time < {end}", db="db")

    result, window = purge_after_early_runs(server, tmp_path, "db", delete)
    assert sums(server, "db", "m_sum", window, window) == [2]
    [purged] = [sentence for sentence in result["missed"] if "clients have deleted" in sentence]
    assert purged.startswith('continuous query "m"') and result["findings"] == []


@needs_flux
@pytest.mark.parametrize("version", [OLD, NEW])
def test_a_task_keeps_its_result_after_a_purge(server2, tmp_path, version):
    server2.restart(version)
    for bucket in ("raw", "sums"):
        create(server2, "buckets", name=bucket)
    for name in "mn":
        flux = COUNT.format(name=name, schedule="every: 2s", seconds=2, source="raw", target="sums")
        create(server2, "tasks", flux=flux.replace('== "m"', f'== "{name}"'))

    def delete(end):
        request = {"start": format_time(0), "stop": format_time(end - 1), "predicate": '_measurement="m"'}
        api.call(server2.client(), "POST", "delete", request, orgID=server2.org, bucket="raw")

    result, window = purge_after_early_runs(server2, tmp_path, "raw", delete)
    assert sums(server2, "sums", "m", window, window) == [2]
    [missed] = result["missed"]
    assert missed.startswith('task "m"') and "clients have deleted" in missed and result["findings"] == []


def test_continuous_queries_that_are_turned_off_stay_off(start_server, tmp_path):
    server = start_server({"continuous_queries": {"enabled": False}})
    server.query("CREATE DATABASE db")
    server.query("CREATE CONTINUOUS QUERY q ON db BEGIN SELECT sum(v) INTO o FROM m GROUP BY time(1s) END")
    (tmp_path / "swap.json").write_text(json.dumps({"outages": [{"stopped": time.time() - 9, "up": time.time()}]}))
    result = catch_up.catch_up(options(server, tmp_path), False)
    assert (result["made_up"], result["missed"]) == ([], [])


def add_alert(server, url):
    """Add a check that is critical for values above 1, and a rule that sends each critical status."""
    query = 'from(bucket: "alarm") |> range(start: -2s) |> filter(fn: (r) => r._field == "v")'
    query += " |> aggregateWindow(every: 2s, fn: max, createEmpty: false)"
    thresholds = [{"type": "greater", "value": 1, "level": "CRIT"}]
    common = {"every": "2s", "status": "active"}
    check = {"type": "threshold", "query": {"text": query}, "thresholds": thresholds, "statusMessageTemplate": "high"}
    create(server, "checks", name="high", **check, **common)
    endpoint = {"type": "http", "url": url, "method": "POST", "authMethod": "none", "status": "active"}
    rule = {"type": "http", "endpointID": create(server, "notificationEndpoints", name="sink", **endpoint)["id"]}
    create(server, "notificationRules", name="page", statusRules=[{"currentLevel": "CRIT"}], **rule, **common)


@needs_flux
@pytest.mark.parametrize("versions", [(OLD, NEW), (NEW, NEW)])
def test_each_run_is_made_up_once_and_in_order(server2, sink, tmp_path, versions):
    server2.restart(versions[0])
    for bucket in ("raw", "fine", "coarse", "alarm"):
        create(server2, "buckets", name=bucket)
    coarse = {"name": "coarse", "schedule": 'cron: "*/4 * * * * *", offset: 1s', "seconds": 4}
    create(server2, "tasks", flux=COUNT.format(source="fine", target="coarse", **coarse))
    fine = {"name": "fine", "schedule": "every: 2s", "seconds": 2}
    create(server2, "tasks", flux=COUNT.format(source="raw", target="fine", **fine))
    add_alert(server2, sink.url + "/alert")
    other = api.call(server2.client(), "POST", "orgs", {"name": "other"})["id"]
    flux = WEBHOOK.format(schedule="every: 2s, offset: 3s", url=sink.url + "/hook")
    create(server2, "tasks", orgID=other, flux=flux)
    batches = []

    def write(seconds):
        server2.write("raw", [f"m v=1 {second * BILLION}" for second in seconds])
        if batches:
            server2.write("alarm", f"m v=9 {seconds[0] * BILLION}")
        batches.append(seconds)

    stopped, up = restart_under_a_writer(server2, tmp_path, write, versions[1])
    result = catch_up.catch_up(options(server2, tmp_path), False)
    assert set(sums(server2, "fine", "m", stopped, up)) == {2}
    assert set(sums(server2, "coarse", "m", stopped, up, step=4)[:-1]) == {4}
    kinds = [sentence.partition(" (")[0] for sentence in result["made_up"]]
    assert kinds == ['check "high"', 'notification rule "page"', 'task "coarse"', 'task "fine"', 'task "webhook"']
    assert result["missed"] == []

    (tmp_path / "catch_up.json").unlink()  # as if the module had been killed just before its end
    repeated = catch_up.catch_up(options(server2, tmp_path), False)
    assert (repeated["changed"], repeated["made_up"]) == (False, result["made_up"])
    hooks = sorted(parse_time(body) // BILLION for path, body in sink.received if path == "/hook")
    assert hooks == list(range(hooks[0], hooks[-1] + 1, STEP)) and hooks[0] < stopped and hooks[-1] > up
    assert [json.loads(body)["_level"] for path, body in sink.received if path == "/alert"] == ["crit"]


SOURCE = 'from(bucket: "raw") |> range(start: -1d) |> limit(n: 1, offset: OFFSET)'
SCRIPTS = {
    "plain": ("", SOURCE + ' |> to(bucket: "out")'),
    "assigned": ("", f'x = {SOURCE} |> to(bucket: "out")'),
    "function": ("", f'f = (b) => {SOURCE} |> to(bucket: b)\nf(b: "out")\nf(b: "out") |> yield(name: "b")'),
    "alias": ('import e "experimental"', f'save = e["to"]\n{SOURCE} |> save(bucket: "out")'),
    "passed": ("", f'f = (t, to) => t |> to(bucket: "out")\n{SOURCE} |> map(fn: (r) => r) |> to(bucket: "out")'),
    "sends": (
        'import h "http"',
        f'send = (r) => ({{n: "${{string(v: h.post(url: "URL"))}}"}})\n{SOURCE} |> map(fn: send)',
    ),
    "remote": ("", SOURCE + ' |> to(bucket: "out", host: "URL", org: "o", token: "t")'),
}


@needs_flux
def test_a_dry_run_finds_what_the_new_version_breaks_and_has_no_effect(server2, sink):
    for bucket in ("raw", "out", "alarm"):
        create(server2, "buckets", name=bucket)
    server2.write("raw", f"m v=1 {int(time.time() - 60) * BILLION}")
    server2.write("alarm", f"m v=9 {int(time.time() - 60) * BILLION}")
    for name, (imports, body) in SCRIPTS.items():
        for offset in ("0", "-1"):
            flux = f'{imports}\noption task = {{name: "{name} {offset}", cron: "0 0 0 1 1 *"}}\n{body}'
            create(server2, "tasks", flux=flux.replace("OFFSET", offset).replace("URL", sink.url))
    add_alert(server2, sink.url)
    params = options(server2, server2.directory)
    wait_until("two runs", lambda: sum(bool(task.latest_success) for task in TaskServer(params).tasks()) == 2)
    before = health.TaskHealth(TaskServer(params), 0).before(with_dry_runs=True)
    assert [known["name"] for known in before["tasks"].values() if not known["dry_run"]] == []
    assert len(before["jobs"]) == 2 * len(SCRIPTS) + 2

    server2.restart(NEW)
    after = health.TaskHealth(TaskServer(params), time.time()).after(before)
    broken = {name.split('"')[1]: state for name, state in after["jobs"].items() if state != "runs"}
    assert set(broken) == {f"{name} -1" for name in SCRIPTS}
    assert all("limit offset cannot be negative" in state for state in broken.values())
    assert '"sends 0"' in after["unchecked"][0]
    assert (sink.received, server2.client().query("SHOW MEASUREMENTS", db="out")) == ([], [])


@needs_flux
def test_a_task_that_the_new_version_breaks_is_found_before_the_stop(server2):
    create(server2, "buckets", name="raw")
    server2.write("raw", f"m v=1 {int(time.time() - 60) * BILLION}")
    needs_data = (
        f"first = {SOURCE} |> findRecord(fn: (key) => true, idx: 0)\n{SOURCE} |> limit(n: int(v: first._value))"
    )
    for name, body, offset in (("works", SOURCE, "0"), ("breaks", SOURCE, "-1"), ("needs data", needs_data, "0")):
        create(server2, "tasks", flux=f'option task = {{name: "{name}", every: 1s}}\n{body.replace("OFFSET", offset)}')
    live = TaskServer(options(server2, server2.directory))
    wait_until("a run of each task", lambda: all(task.latest_success for task in live.tasks()))

    def test_server(version):
        return lambda: forecast.EmptyServer(str(binary_of(version)), getpass.getuser())

    [(name, error)] = forecast.broken_tasks(live, test_server(NEW), test_server(OLD), 30).items()
    assert name.startswith('task "breaks"') and "limit offset cannot be negative" in error


@needs_flux
def test_a_destination_that_is_refused_after_the_start_is_a_difference(server2, sink):
    create(server2, "tasks", flux=WEBHOOK.format(schedule="every: 1s", url=sink.url + "/secret"))
    params = options(server2, server2.directory)
    wait_until("a run", lambda: TaskServer(params).tasks()[0].latest_success)
    before = health.TaskHealth(TaskServer(params), 0).before(with_dry_runs=True)
    server2.stop()
    started = time.time()
    server2.config["hardening-enabled"] = True
    server2.start(NEW)
    wait_until("a failed run", lambda: TaskServer(params).tasks()[0].latest_failure > started + 1)
    [state] = health.TaskHealth(TaskServer(params), started).after(before)["jobs"].values()
    assert state.startswith("fails: ") and "secret" not in state
    assert len(health.failing(str(server2.bolt_file), before)) == 1


COUNTER = """option task = {name: "counter", every: 2s}
new = from(bucket: "raw") |> range(start: -task.every) |> keep(columns: ["_value"])
old = from(bucket: "total") |> range(start: 0) |> keep(columns: ["_value"])
union(tables: [new, old]) |> group() |> sum()
    |> map(fn: (r) => ({_time: time(v: 1), _measurement: "m", _field: "v", _value: r._value})) |> to(bucket: "total")
"""


@needs_flux
def test_a_counter_gets_no_run_twice(server2, tmp_path):
    for bucket in ("raw", "total"):
        create(server2, "buckets", name=bucket)
    task = create(server2, "tasks", flux=COUNTER)

    def write(seconds):
        server2.write("raw", [f"m v=1i {second * BILLION}" for second in seconds])

    restart_under_a_writer(server2, tmp_path, write, NEW)
    result = catch_up.catch_up(options(server2, tmp_path), False)
    runs = api.call(server2.client(), "GET", f"tasks/{task['id']}/runs")["runs"]
    succeeded = [run["scheduledFor"] for run in runs if run["status"] == "success"]
    assert len(succeeded) == len(set(succeeded))
    assert len(result["made_up"]) == 1
    assert "may read its own output" in result["missed"][0]
