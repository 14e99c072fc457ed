# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Scheduled work across a restart of a real server. Tasks need the binaries with Flux in $DBFLEET_BINARIES."""

import getpass
import json
import multiprocessing
import os
import signal
import threading
import time
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path

import pytest
from catch_up_options import options
from real_binaries import needs_flux

from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.api.node_client import Api
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.api.timestamps import BILLION
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.schedule import catch_up, forecast, health
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.schedule.tasks import TaskServer
from dbfleet_lab.clients import influxdb2_api as api
from dbfleet_lab.datasets import influxdb2_fixture as fixture
from dbfleet_lab.loopback.influxd2 import Influxd2, binary_of
from dbfleet_lab.packaging.influxdb2_packages import NEW, OLD
from dbfleet_lab.shell import wait_until

pytestmark = pytest.mark.extra

STEP = 2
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
            listener.is_open.wait()
            self.send_response(204)
            self.end_headers()

        def log_message(self, *_arguments):
            pass

    with ThreadingHTTPServer(("127.0.0.1", 0), Handler) as listener:
        listener.received, listener.url = [], f"http://127.0.0.1:{listener.server_port}"
        listener.is_open = threading.Event()
        listener.is_open.set()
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


def task_health(server, started):
    def dry_run_errors(candidates):
        with forecast.EmptyServer(str(server.binary), getpass.getuser()) as empty:
            return empty.errors(candidates, 30)

    return health.TaskHealth(TaskServer(options(server, server.directory)), started, dry_run_errors)


def record_outage(tmp_path, stopped, up):
    (tmp_path / "swap.json").write_text(json.dumps({"outages": [{"stopped": stopped, "up": up}]}))


def odd_points(seconds):
    """Return points with several types, an optional tag, and names that need escaping."""
    series = ("m", "m,host=a", 'ü\\ "${x},t\\,=ö')
    return [f'{key} v=0.1,n=2i,s="a,\\"b",b=true {second * BILLION}' for key in series for second in seconds]


def backfill_twice(server, tmp_path, count):
    """Require that so many jobs are backfilled, and that a call which was killed just before its end is not repeated."""
    first = catch_up.catch_up(options(server, tmp_path, delay=0), False)
    assert (len(first["made_up"]), first["missed"], first["findings"]) == (count, [], [])
    (tmp_path / "catch_up.json").unlink()
    second = catch_up.catch_up(options(server, tmp_path, delay=0), False)
    assert (second["changed"], second["missed"]) == (False, [])


def test_the_usual_forms_of_continuous_queries_are_backfilled(server, tmp_path):
    server.query('CREATE DATABASE db WITH NAME ".raw"')
    selects = (
        "SELECT mean(*) INTO p0.:MEASUREMENT FROM /.*/ GROUP BY time(2s), *",
        "SELECT last(s), last(b), max(n) * 2 INTO p1.o FROM m GROUP BY time(2s) TZ('Europe/Berlin')",
        'SELECT count(v) AS host INTO p2."ü o" FROM m WHERE time > now() - 1h AND a !~ /\'/ GROUP BY time(1s), host',
    )
    stopped = int(time.time()) - 100
    server.write("db", odd_points(range(stopped - 4, stopped + 20, 2)))
    for number, select in enumerate(selects):
        server.query(f"CREATE RETENTION POLICY p{number} ON db DURATION 1d REPLICATION 1")
        server.query(f"CREATE CONTINUOUS QUERY q{number} ON db BEGIN {select} END")
    record_outage(tmp_path, stopped, stopped + 4)
    backfill_twice(server, tmp_path, len(selects))


@needs_flux
@pytest.mark.parametrize("version", [OLD, NEW])
def test_the_usual_forms_of_tasks_are_backfilled(server2, tmp_path, version):
    create(server2, "buckets", name="raw")
    now = int(time.time())
    server2.write("raw", odd_points(range(now - 20, now + 900, 2)))
    trees = json.loads((Path(__file__).parents[1] / "fixtures/influxdb2/flux-trees.json").read_text("utf-8"))
    scripts = [tree["script"] for name, tree in trees.items() if name.startswith("allowed")]
    for number, flux in enumerate(scripts):
        create(server2, "buckets", name=f"out{number}")
        create(server2, "tasks", flux=flux.replace('"out"', f'"out{number}"').replace('"org"', f'"{fixture.ORG}"'))
    stopped = time.time()
    server2.stop()
    time.sleep(2 * STEP)
    server2.start(version)
    record_outage(tmp_path, stopped, time.time())
    backfill_twice(server2, tmp_path, len(scripts))


def test_a_query_that_is_never_backfilled_is_listed_only_if_it_has_input(server, tmp_path):
    server.query("CREATE DATABASE db")
    stopped = int(time.time()) - 100
    server.write("db", odd_points(range(stopped - 20, stopped + 20, 2)))
    select = "SELECT derivative(mean(v)) INTO {0} FROM {1} WHERE time > now() - 1h GROUP BY time(2s)"
    server.write("db", "old v=1 1")
    for name, source in (("ended", "old"), ("idle", "nothing"), ("lacking", "m")):
        server.query(f"CREATE CONTINUOUS QUERY {name} ON db BEGIN {select.format(name, source)} END")
    server.query("CREATE CONTINUOUS QUERY plain ON db BEGIN SELECT sum(v) INTO o FROM nothing GROUP BY time(2s) END")
    record_outage(tmp_path, stopped, stopped + 4)
    result = catch_up.catch_up(options(server, tmp_path), False)
    [missed] = result["missed"]
    assert "lacking" in missed and not result["changed"]


@pytest.mark.parametrize(("other", "backfilled"), [("max(*)", 1), ("max(total) AS mean_total", 0)])
def test_a_query_with_mixed_types_stops_only_those_that_write_its_fields(server, tmp_path, other, backfilled):
    server.query("CREATE DATABASE db; CREATE RETENTION POLICY long ON db DURATION 1d REPLICATION 1")
    moment = int(time.time()) // 60 * 60 - 600
    points = ("disk total=1i", "load total=1.5", 'log text="a"')
    server.write("db", [f"{point} {(moment - 30) * BILLION}" for point in points])
    for name, fields in (("means", "mean(*)"), ("peaks", other)):
        select = f"SELECT {fields} INTO long.:MEASUREMENT FROM /.*/ GROUP BY time(1m), *"
        server.query(f"CREATE CONTINUOUS QUERY {name} ON db BEGIN {select} END")
    record_outage(tmp_path, moment - 2, moment + 2)
    result = catch_up.catch_up(options(server, tmp_path), False)
    assert (len(result["made_up"]), len(result["missed"])) == (backfilled, 2 - backfilled)
    assert 'the field "total" has different types' in str(result["missed"])


@pytest.mark.parametrize("killed", ["module", "worker"])
def test_a_killed_backfill_of_a_wide_query_spares_the_server_and_is_continued(server, tmp_path, killed):
    server.query("CREATE DATABASE db")
    moment = int(time.time()) // 60 * 60 - 600
    for number in range(10):
        fields = ",".join(f"f{number}_{field}={field}" for field in range(20)) + ",shared=1" + "i" * (number % 2)
        server.write("db", [f"m{number},host={host} {fields} {(moment - 30) * BILLION}" for host in range(100)])
    select = "SELECT mean(*) INTO {0}.:MEASUREMENT FROM /.*/ WHERE time > now() - 1h GROUP BY time(1m), *"
    for policy in ("long", "whole"):
        server.query(f"CREATE RETENTION POLICY {policy} ON db DURATION 1d REPLICATION 1")
    server.query(select.format("whole"), "db")
    server.query(f"CREATE CONTINUOUS QUERY q ON db BEGIN {select.format('long')} END")
    record_outage(tmp_path, moment - 2, moment + 2)

    def start_backfill(pids):
        exchange = Api._exchange

        def announce(client, method, path, body):
            if b"mean" in body:
                pids.put(os.getpid())
            return exchange(client, method, path, body)

        Api._exchange = announce
        catch_up.catch_up(options(server, tmp_path), False)

    context = multiprocessing.get_context("fork")
    pids = context.SimpleQueue()
    module = context.Process(target=start_backfill, args=[pids])
    module.start()
    wait_until("the first statement", lambda: not pids.empty())
    while module.is_alive() and "mean(" not in str(server.query("SHOW QUERIES")):
        continue
    if module.is_alive():
        os.kill(module.pid if killed == "module" else pids.get(), signal.SIGKILL)
    module.join()

    assert catch_up.catch_up(options(server, tmp_path), False)["missed"] == []
    assert server.process.poll() is None
    for number in range(10):
        whole = server.query(f"SELECT * FROM whole.m{number}", "db")
        assert whole and server.query(f"SELECT * FROM long.m{number}", "db") == whole


def test_continuous_queries_that_are_turned_off_stay_off(start_server, tmp_path):
    server = start_server({"continuous_queries": {"enabled": False}})
    server.query("CREATE DATABASE db")
    server.query("CREATE CONTINUOUS QUERY q ON db BEGIN SELECT sum(v) INTO o FROM m GROUP BY time(1s) END")
    record_outage(tmp_path, time.time() - 9, time.time())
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
    before = task_health(server2, 0).before(with_dry_runs=True)
    assert [known["name"] for known in before["tasks"].values() if not known["empty_run"]] == []
    assert len(before["jobs"]) == 2 * len(SCRIPTS) + 2

    server2.restart(NEW)
    after = task_health(server2, time.time()).after(before)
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
    before = task_health(server2, 0).before(with_dry_runs=True)
    server2.stop()
    started = time.time()
    server2.config["hardening-enabled"] = True
    server2.start(NEW)
    wait_until("a failed run", lambda: TaskServer(params).tasks()[0].latest_failure > started + 1)
    [state] = task_health(server2, started).after(before)["jobs"].values()
    assert state.startswith("fails: ") and "secret" not in state
    assert len(health.failing(str(server2.bolt_file), before)) == 1


@needs_flux
def test_a_task_whose_points_are_refused_after_the_start_is_a_difference(server2):
    create(server2, "buckets", name="out")
    rows = 'array.from(rows: [{_measurement: "m", _field: "v", _value: 1.5, _time: time(v: 2)}])'
    create(
        server2, "tasks", flux=f'import "array"\noption task = {{name: "t", every: 1s}}\n{rows} |> to(bucket: "out")'
    )
    live = TaskServer(options(server2, server2.directory))
    wait_until("a run", lambda: live.tasks()[0].latest_success)
    before = task_health(server2, 0).before(with_dry_runs=True)
    started = time.time()

    def retype():
        server2.query("DROP MEASUREMENT m", "out")
        server2.write("out", "m v=1i 1")
        return True

    wait_until("another type", retype)
    retyped = time.time()
    wait_until("two failed runs", lambda: live.tasks()[0].latest_failure > retyped + 2)
    [state] = task_health(server2, started).after(before)["jobs"].values()
    assert state.startswith("fails: ")


@needs_flux
@pytest.mark.parametrize("versions", [(OLD, NEW), (NEW, NEW)])
def test_a_run_that_a_clean_stop_cancels_is_resumed_and_is_no_difference(server2, sink, tmp_path, versions):
    server2.restart(versions[0])
    task = create(server2, "tasks", flux=WEBHOOK.format(schedule='cron: "0 0 0 1 1 *"', url=sink.url))
    live = TaskServer(options(server2, tmp_path))
    api.call(server2.client(), "POST", f"tasks/{task['id']}/runs", {})
    wait_until("a run", lambda: 0 < live.tasks()[0].latest_success < time.time() - 2)
    before = task_health(server2, 0).before(with_dry_runs=True)
    sink.is_open.clear()
    api.call(server2.client(), "POST", f"tasks/{task['id']}/runs", {})
    wait_until("a run under way", lambda: len(sink.received) == 2)
    stopped = time.time()
    server2.process.send_signal(signal.SIGINT)
    server2.process.wait()
    sink.is_open.set()
    started = time.time()
    server2.restart(versions[1])
    record_outage(tmp_path, stopped, time.time())
    assert task_health(server2, started).after(before)["jobs"] == before["jobs"]
    catch_up.catch_up(options(server2, tmp_path), False)
    wait_until("the resumed run", lambda: not live.unfinished())
    assert sink.received[2:] == [sink.received[1]] and not live.tasks()[0].last_run_failed
