# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The tasks that replace continuous queries, and Flux in a trial. Only the real InfluxDB 2 has Flux.

SEEDS=1-20 chooses the generated queries.
"""

import getpass
import json
import os
import re
import socket
import time
from contextlib import closing
from pathlib import Path

import pytest
from change import Change, Change2
from trial import lose_wal_in_new_version

from ansible_collections.dbfleet.upgrade.plugins.module_utils._errors import FleetError
from ansible_collections.dbfleet.upgrade.plugins.module_utils._http.ready import Probe
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.api.node_client import Api
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.conversion import (
    inspection,
    metadata_conversion,
    query_sources,
    snapshots,
    tasks,
)
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.formats import meta_file
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.schedule import catch_up
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.schedule.pipelines import pipelines_of
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.schedule.tasks import TaskServer
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.trial import control, queries
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._products.influxdb2.downsampling import translate
from dbfleet_lab.clients import influxdb2_api as api
from dbfleet_lab.datasets import downsampling
from dbfleet_lab.datasets import influxdb2_fixture as fixture
from dbfleet_lab.datasets.plain_queries import PlainQueries
from dbfleet_lab.influx_twins.trio import seeds
from dbfleet_lab.loopback.influxd2 import VARIABLE, Influxd2, binary_of
from dbfleet_lab.packaging.influxdb2_packages import NEW, OLD

needs_flux = pytest.mark.skipif(not os.environ.get(VARIABLE), reason="needs real servers in DBFLEET_BINARIES")
BILLION = 10**9
SETUP = {"org": fixture.ORG, "username": "root", "password": "root-password"}
NO_VALUES = "neither its recent data nor generated points give a value to compare"
STRING = re.compile(r'"(?:[^"\\\n]|\\[\\"$nr])*"')
WORDS = set(
    """import option task name every cron offset from bucket range start stop filter fn r _measurement _field _value
    _time _rank _rest and or not if exists then else true false pivot rowKey columnKey valueColumn experimental unpivot
    types isNumeric isType v type toInt toBool toFloat group columns keep aggregateWindow timeSrc createEmpty window sort
    desc column duplicate as count first last max mean median min spread stddev sum tables method map with set key value
    cumulativeSum math floor x drop regexp compile to yield intervalAt shift t int now return time isDue""".split()
)
"""All that a script may have outside its literals."""


@pytest.fixture(scope="session")
def binary(binary):
    real = Path(os.environ.get(VARIABLE, ""), "1.8.10", "influxd")
    return real if os.environ.get(VARIABLE) else binary


def defaults(arguments):
    return {name: spec.get("default") for name, spec in arguments.items()}


def translations_of(server):
    stored = meta_file.load(str(server.meta_dir / "meta.db"))
    client = Api({"url": server.url, "certificate": None, "username": None, "password": None, "timeout": 30})
    entries = json.loads(json.dumps(query_sources.survey(client, stored)))
    return translate.translate(entries, metadata_conversion.buckets_by_name(stored))


def trial(live, tmp_path, version=NEW, **options):
    (tmp_path / "config.toml").write_text("reporting-disabled = true\n")
    change = Change2 if isinstance(live, Influxd2) else Change
    params = defaults(control.ARGUMENTS) | change(live, tmp_path / "backup").params(token=fixture.TOKEN)
    params |= {"program": str(binary_of(version)), "config": str(tmp_path / "config.toml"), "process": live.process.pid}
    params |= {"state_dir": str(tmp_path / "state"), "user": getpass.getuser(), "service": "dbfleet-test"}
    params |= {"verify_files": False, "replace": True, "run_id": "test", "running_config": str(live.config_file)}
    try:
        result = control.trial(params | options, False)
    finally:
        control.trial(params | {"state": "absent"}, False)
    assert result["problem"] == ""
    return result


def unverified(server, tmp_path, candidates, version=NEW):
    """Return the reason for each task that the trial does not verify, by its name."""
    results = trial(server, tmp_path, version, conversion=SETUP, tasks=candidates)["tasks"]
    reasons = {result["query"]: result["reason"] for result in results}
    return {task["name"]: reasons[task["query"]] for task in candidates if reasons[task["query"]]}


@pytest.fixture
def idle(start_server):
    """A server of 1.x that does not execute its queries."""
    return start_server({"continuous_queries": {"enabled": False}})


def create(server, name, select, resample=""):
    server.query("CREATE DATABASE db")
    server.query(f"CREATE CONTINUOUS QUERY {name} ON db {resample} BEGIN {select} END")


# Translation and trial


@pytest.mark.parametrize("seed", seeds())
def test_the_names_of_generated_queries_stay_text(idle, seed):
    generated = PlainQueries(seed)
    generated.load(idle.client(), int(time.time()), 150)
    translations = translations_of(idle)
    assert translations["stopped"] == []
    for task in translations["tasks"]:
        code = re.sub(r"(?m)^// No schedule .*|[=!]~ /[^/]+/", "", STRING.sub(" ", task["flux"]))
        assert set(re.findall(r"(?<![\w-])[^\W\d]\w*", code)) <= WORDS, task["flux"]
        assert not re.search(r'["$/\\]', code.replace(" / ", "")), task["flux"]
        literals = STRING.findall(task["flux"])
        assert not any(re.search(r"(?<!\\)(\\\\)*\$\{", literal) for literal in literals), task["flux"]
        texts = [json.loads(literal.replace("\\${", "${")) for literal in literals]
        assert task["name"] in texts
        assert task["flux"].count("\n    |> to(") == task["flux"].count("\nfrom(") > 0


@needs_flux
@pytest.mark.parametrize("version", [OLD, NEW])
@pytest.mark.parametrize("seed", seeds())
def test_generated_queries_give_the_same_values_as_their_tasks(idle, tmp_path, seed, version):
    PlainQueries(seed, has_strings=version == NEW).load(idle.client(), int(time.time()), 60)
    candidates = translations_of(idle)["tasks"]
    reasons = unverified(idle, tmp_path, candidates, version)
    wrong = [task for task in candidates if reasons.get(task["name"], NO_VALUES) != NO_VALUES]
    assert not wrong, "\n".join(f"{task['text']}\n{reasons[task['name']]}" for task in wrong)
    # A generated condition can contradict itself.
    assert len(candidates) - len(reasons) >= 50, reasons


@needs_flux
def test_tasks_that_wait_for_another_are_verified_with_each_kind_of_schedule(idle, tmp_path):
    create(idle, "source", "SELECT sum(v) INTO a FROM m GROUP BY time(2s)")
    schedules = [("10s", ""), ("7s", ""), ("1h", ""), ("90m, 7m", ""), ("1w", ""), ("1h", "RESAMPLE EVERY 10m FOR 2h")]
    for number, (interval, resample) in enumerate(schedules):
        create(idle, f"q{number}", f"SELECT sum(sum) INTO b{number} FROM a GROUP BY time({interval})", resample)
    candidates = translations_of(idle)["tasks"]
    assert [task["wait"] for task in candidates] == [0] + [translate.SHORTEST_WAIT] * len(schedules)
    assert unverified(idle, tmp_path, candidates) == {}


@needs_flux
def test_without_any_data_the_usual_queries_are_verified_on_generated_points(idle, tmp_path):
    downsampling.create(idle.client(), downsampling.PLAIN)
    translations = translations_of(idle)
    assert (unverified(idle, tmp_path, translations["tasks"]), translations["stopped"]) == ({}, [])
    assert idle.query("SHOW MEASUREMENTS", "telegraf") == []


@needs_flux
@pytest.mark.parametrize(("version", "expected"), [(OLD, ["states"]), (NEW, [])])
def test_a_version_that_mishandles_empty_strings_is_found_before_the_data_has_one(idle, tmp_path, version, expected):
    create(idle, "states", "SELECT last(s) INTO a FROM m GROUP BY time(10s)")
    create(idle, "unmerged", "SELECT last(s) INTO b FROM m GROUP BY time(10s), *")
    idle.write("db", 'm s="on" 1')
    assert list(unverified(idle, tmp_path, translations_of(idle)["tasks"], version)) == expected


MISTAKES = {
    "end": ('timeSrc: "_start"', 'timeSrc: "_stop"', "missing"),
    "tags": ('    |> group(columns: ["_measurement", "_field", "dc"])\n', "", "missing"),
    "type": ("    |> set(", "    |> toFloat()\n    |> set(", "(float) with the task"),
    "value": ("fn: sum", "fn: count", "(integer) with the task"),
    "name": ('value: "sum"', 'value: "total"', "missing"),
    "range": ("start: -10s", "start: -9s", "other values"),
    "missing_tag": (
        '(if exists r["host"] then r["host"] else "") != "a"',
        'exists r["host"] and r["host"] != "a"',
        "other values",
    ),
    "bucket": ('to(bucket: "db/autogen"', 'to(bucket: "db/other"', "fails on a clone"),
    "schedule": ("every: 10s}", "every: 10ms}", "fails on a clone"),
}


@needs_flux
@pytest.mark.parametrize("has_data", [False, True])
def test_each_wrong_translation_is_caught_and_the_server_is_not_touched(idle, tmp_path, has_data):
    for name in (*MISTAKES, "right"):
        create(idle, f'"{name}"', f"SELECT sum(v) INTO out_{name} FROM m WHERE host != 'a' GROUP BY time(10s), dc")
    if has_data:
        now = int(time.time())
        idle.write("db", [f"m,host=b,dc=c v={second % 9}i {second * BILLION}" for second in range(now - 90, now + 90)])
    else:
        idle.write("db", "m,host=b,dc=c v=1i 1")
    candidates = translations_of(idle)["tasks"]
    for task in candidates:
        old, new, _words = MISTAKES.get(task["name"], ("", "", ""))
        assert old in task["flux"]
        task["flux"] = task["flux"].replace(old, new)

    def state():
        return (
            idle.query("SELECT * FROM /.*/", "db"),
            idle.query("SHOW SHARDS"),
            (idle.meta_dir / "meta.db").read_bytes(),
        )

    before = state()
    reasons = unverified(idle, tmp_path, candidates)
    assert sorted(reasons) == sorted(MISTAKES)
    assert [name for name, (_old, _new, words) in MISTAKES.items() if words not in reasons[name]] == [], reasons
    assert state() == before


@needs_flux
def test_missing_evidence_is_no_pass(idle, tmp_path):
    create(idle, "never", "SELECT sum(v) INTO a FROM m WHERE host = 'a' AND host = 'b' GROUP BY time(10s)")
    create(idle, "changed", "SELECT sum(v) INTO b FROM m GROUP BY time(10s)")
    create(idle, "fails", "SELECT mean(s) INTO c FROM m GROUP BY time(10s)")
    idle.query("CREATE RETENTION POLICY brief ON db DURATION 1h REPLICATION 1")
    create(idle, "expired", "SELECT sum(v) INTO brief.d FROM m GROUP BY time(1h)", "RESAMPLE FOR 5h")
    idle.write("db", f'm,host=a v=1,s="text" {time.time_ns() - 4 * 3600 * BILLION}')
    candidates = translations_of(idle)["tasks"]
    idle.query("DROP CONTINUOUS QUERY changed ON db")
    create(idle, "changed", "SELECT max(v) INTO b FROM m GROUP BY time(10s)")
    reasons = unverified(idle, tmp_path, candidates)
    assert reasons.pop("never") == NO_VALUES
    assert "has changed" in reasons.pop("changed")
    assert "no result on a clone of 1.x" in reasons.pop("fails")
    assert "retention" in reasons.pop("expired")


def test_no_task_is_verified_by_a_server_without_flux(idle, tmp_path, monkeypatch):
    monkeypatch.delenv(VARIABLE, raising=False)
    create(idle, "plain", "SELECT sum(v) INTO a FROM m GROUP BY time(10s)")
    assert "fails on a clone" in unverified(idle, tmp_path, translations_of(idle)["tasks"])["plain"]


# The conversion


class Converted:
    """A server of 1.x, its conversion and its rollback, with the records that a run writes."""

    def __init__(self, server, tmp_path):
        self.old, self.new, self.state_dir = server, Influxd2(tmp_path / "v2", NEW), tmp_path / "state"
        self.backup_dir = self.state_dir / "backup" / "id"
        self.change, self.change2 = Change(server, self.backup_dir), Change2(self.new, self.backup_dir)
        self.serving, self.outages = server, []

    def client(self):
        return self.serving.client()

    def _swap(self, target, rollback, downtime):
        setup = {**self.change.dirs, **SETUP, "user": getpass.getuser(), "program": str(self.new.binary)}
        options = {**self.change2.swap_options(rollback), "conversion": {**setup, "index_version": "inmem"}}
        [conversion], taken = snapshots.from_options(options, str(self.backup_dir), Probe(f"{target.url}/ping"))
        if rollback:
            taken.begin_rollback(print)
        else:
            conversion.before_stop()
        stopped = time.time()
        self.serving.stop()
        (conversion.undo if rollback else conversion.perform)(print)
        taken.take()
        time.sleep(downtime)
        target.start()
        self.serving = target
        self.outages.append({"stopped": stopped, "up": time.time()})
        (self.state_dir / "swap.json").write_text(json.dumps({"outages": self.outages}))

    def convert(self, translations, downtime=0):
        self.change.check()
        (self.backup_dir / "tasks.json").write_text(json.dumps({"format": 1, **translations}))
        self._swap(self.new, False, downtime)
        self.change.conclude()

    def roll_back(self):
        self._swap(self.old, True, 0)
        own = {"url": self.old.url, "conversion": str(self.backup_dir / "conversion.json"), **self.change.dirs}
        return catch_up.catch_up(
            defaults(catch_up.ARGUMENTS) | own | {"state_dir": str(self.state_dir), "delay": 2}, False
        )

    def options(self, **own):
        return defaults(tasks.ARGUMENTS) | self.change2.params(state_dir=str(self.state_dir), delay=2, **own)

    def create_tasks(self, **own):
        return tasks.create_tasks(self.options(**own), False)

    def tasks(self):
        with closing(self.new.client()) as client:
            return api.listing(client, "tasks")

    def losses(self):
        return inspection.rollback_losses(self.change2.params(restore=False))["lost"]


@pytest.fixture
def converted(server, tmp_path):
    one = Converted(server, tmp_path)
    yield one
    one.change.conclude()
    one.new.stop()


@needs_flux
def test_a_converted_server_and_its_twin_have_the_same_dashboard(converted, start_server, tmp_path):
    twin = start_server()
    first = int(time.time()) - 60
    with downsampling.writing(twin.client, first), downsampling.writing(converted.client, first):
        for server in (converted.old, twin):
            downsampling.create(server.client(), downsampling.PLAIN | downsampling.NOT_PLAIN)
        start = (int(time.time()) // downsampling.LONGEST + 1) * downsampling.LONGEST
        time.sleep(start + 10 - time.time())
        translations = translations_of(converted.old)
        assert unverified(converted.old, tmp_path, translations["tasks"]) == {}
        converted.convert(translations, downtime=downsampling.LONGEST)
        result = converted.create_tasks()
        assert sorted(result["created"]) == sorted(name for _database, name in downsampling.PLAIN)
        assert (result["missed"], len(result["stopped"])) == ([], len(downsampling.NOT_PLAIN))

        end = int(time.time()) + 2 * downsampling.LONGEST
        time.sleep(end + downsampling.SETTLED - time.time())
        assert downsampling.differences(converted.client(), twin.client(), start, end) == []
    assert {task["lastRunStatus"] for task in converted.tasks() if "lastRunStatus" in task} == {"success"}


def steady(converted, *selects):
    """Create queries named q0, q1 and so on, and points for the next minutes. Return the first second of these."""
    for number, select in enumerate(selects):
        create(converted.old, f"q{number}", select)
    now = int(time.time()) // 4 * 4
    converted.old.write("db", [f"m v=1i {second * BILLION}" for second in range(now - 8, now + 600)])
    time.sleep(now + 9 - time.time())
    return now + 4


def counts(server, measurement, start, age=6):
    """Return the values of the intervals that ended at least some seconds ago, with None for a gap."""
    end = int(time.time() - age) // 4 * 4
    statement = f"SELECT sum(sum) FROM {measurement} WHERE time >= {start}s AND time < {end}s GROUP BY time(4s)"
    return [value for series in server.query(statement, "db") for _time, value in series["values"]]


CHAIN = ("SELECT sum(v) INTO a FROM m GROUP BY time(2s)", "SELECT sum(sum) INTO b FROM a GROUP BY time(4s)")


@needs_flux
def test_each_task_is_created_once_despite_a_kill_a_rollback_and_a_second_conversion(converted, monkeypatch):
    start = steady(converted, CHAIN[0], CHAIN[1].replace("sum(sum)", "sum(sum), max(sum)"))
    converted.old.write("db", f"m,host=gone v=1i {(start + 500) * BILLION}")
    converted.old.query("DELETE FROM m WHERE host = 'gone'", "db")  # this is in the WAL, but older than the stop
    converted.convert(translations_of(converted.old), downtime=5)
    create_task = TaskServer.create
    with monkeypatch.context() as patched:
        patched.setattr(TaskServer, "create", lambda *arguments: (create_task(*arguments), os._exit(1)))
        with pytest.raises(FleetError, match="killed"):
            converted.create_tasks()
    time.sleep(5)
    resumed = converted.create_tasks()
    assert (resumed["created"], resumed["missed"]) == (["q0", "q1"], [])
    [user] = api.listing(converted.client(), "users")
    assert [(task["name"], task["ownerID"]) for task in converted.tasks()] == [("q0", user["id"]), ("q1", user["id"])]
    assert converted.create_tasks()["changed"] is False
    server = TaskServer(converted.options())
    assert all(pipelines_of(server.script(task)) for task in server.tasks())  # a later restart backfills this form

    time.sleep(translate.SHORTEST_WAIT + 14)
    assert set(counts(converted.new, "b", start, age=translate.SHORTEST_WAIT + 6)) == {4}
    assert converted.losses() == []
    edited = converted.tasks()[0]
    api.call(converted.client(), "PATCH", f"tasks/{edited['id']}", {"flux": edited["flux"] + "// mine\n"})
    assert converted.losses() == [f'Task "q0" ({edited["id"]})']

    converted.new.write("db", f"m,late=yes v=1i {(start + 8) * BILLION}")  # no task has seen it, as no query would have
    assert [text for text in converted.roll_back()["missed"] if "q0" in text] == []
    time.sleep(8)
    assert set(counts(converted.old, "a", start)) == {4}

    converted.convert(translations_of(converted.old))
    assert converted.create_tasks()["created"] == [task["name"] for task in converted.tasks()] == ["q0", "q1"]
    time.sleep(8)
    assert set(counts(converted.new, "a", start)) == {4}


@needs_flux
def test_a_value_that_a_client_has_written_is_not_replaced(converted):
    steady(converted, *CHAIN)
    converted.convert(translations_of(converted.old), downtime=9)
    moment = (int(converted.outages[0]["stopped"]) // 4 + 1) * 4
    converted.new.write("db", f"a sum=77i {moment * BILLION}")
    [own, fed] = converted.create_tasks()["missed"]
    assert "1 run" in own and "would replace stored values" in own
    assert "1 run" in fed and "a run that was not backfilled" in fed
    assert converted.new.query(f"SELECT sum FROM a WHERE time = {moment}s", "db")[0]["values"][0][1] == 77


@needs_flux
def test_a_run_whose_source_was_deleted_since_the_start_is_listed(converted):
    steady(converted, CHAIN[0])
    converted.convert(translations_of(converted.old), downtime=5)
    moment = (int(converted.outages[0]["stopped"]) // 2 + 1) * 2
    converted.new.query(f"DELETE FROM m WHERE time = {moment}s", "db")
    [missed] = converted.create_tasks()["missed"]
    assert "1 run" in missed and "deleted" in missed


@needs_flux
def test_a_query_that_changes_after_the_trial_gets_no_task_and_the_backfill_can_be_off(converted):
    steady(converted, *CHAIN, "SELECT max(v) INTO c FROM m GROUP BY time(2s)")
    translations = translations_of(converted.old)
    converted.old.query("DROP CONTINUOUS QUERY q1 ON db")
    converted.old.query("DROP CONTINUOUS QUERY q2 ON db")
    create(converted.old, "q2", "SELECT min(v) INTO c FROM m GROUP BY time(2s)")
    converted.convert(translations, downtime=2)
    result = converted.create_tasks(enabled=False)
    assert (result["created"], result["made_up"]) == (["q0"], [])
    assert ["min(v)" in entry["text"] for entry in result["stopped"]] == [True]
    assert ["influxdb_catch_up is false" in text for text in result["missed"]] == [True]


# Flux in influxdb_trial_queries

READ = f'from(bucket: "{fixture.BUCKET}") |> range(start: -1h)'
READERS = (
    READ + ' |> aggregateWindow(every: 1m, fn: mean, createEmpty: true) |> yield(name: "to")',
    '// to(bucket: "x")\n' + READ + ' |> map(fn: (r) => ({r with host: "${r._field} to()", to: 1.0 / 0.0}))',
    'import m "math"\nimport "experimental"\noption v = {a: [1, 2], d: ["k": 1h]}\n'
    "f = (tables=<-, n=2.0) => { k = if n > 1.0 and not false then -n else n\n"
    " return tables |> map(fn: (r) => ({r with _value: m.abs(x: k) * float(v: v.a[0])})) }\n"
    + READ
    + " |> f() |> filter(fn: (r) => r._field =~ /v/ and exists r._time and r._time > 2020-01-01) |> experimental.sum()",
    f'import "influxdata/influxdb/schema"\nschema.measurements(bucket: "{fixture.BUCKET}")',
)
WRITERS = (
    READ + ' |> to(bucket: "{bucket}")',
    "w = to\n" + READ + ' |> w(bucket: "{bucket}")',
    "o = {to}\n" + READ + ' |> o.to(bucket: "{bucket}")',
    "f = (w=wideTo) => " + READ + ' |> w(bucket: "{bucket}")\nf()',
    'import e "experimental"\n' + READ + ' |> e["to"](bucket: "{bucket}")',
    'import "experimental"\ne = experimental\n' + READ + ' |> e.to(bucket: "{bucket}")',
    'import "influxdata/influxdb"\ne = {influxdb with a: 1}\n' + READ + ' |> e.to(bucket: "{bucket}")',
    'import "http"\n' + READ + ' |> map(fn: (r) => ({r with s: "${http.post(url: "{url}")}"}))',
    'import "http/requests"\nrequests.get(url: "{url}")\n' + READ,
    'import "experimental/csv"\ncsv.from(url: "{url}")',
    'from(bucket: "b", host: "{url}", org: "o", token: "t") |> range(start: -1h)',
    'host = "{url}"\nf = from\nf(host, bucket: "b") |> range(start: -1h)',
    'import "influxdata/influxdb/monitor"\n' + READ + " |> monitor.write()",
    READ + " |> ) broken",
)


@pytest.fixture
def server2(tmp_path):
    with Influxd2(tmp_path / "live", OLD) as server, closing(server.client()) as client:
        fixture.add_extras(client)
        server.write(fixture.BUCKET, [f"m,host=a v={n}.5 {time.time_ns() - n * 60 * BILLION}" for n in range(1, 9)])
        yield server


@needs_flux
def test_flux_that_reads_is_compared_between_two_versions(server2, tmp_path):
    entries = [{"query": text} for text in READERS]
    entries.append({"query": f'from(bucket: "{fixture.SECOND_BUCKET}") |> range(start: 0)', "org": fixture.SECOND_ORG})
    entries.append({"query": 'from(bucket: "absent") |> range(start: 0)', "database": "ignored"})
    *same, invalid = trial(server2, tmp_path, queries=entries)["queries"]
    assert [(record["result"], bool(record["live"]["rows"])) for record in same] == [("same", True)] * 5, same
    assert invalid["result"] == "invalid" and "absent" in invalid["live"]["error"]


@needs_flux
def test_flux_with_other_rows_is_found(server2, tmp_path, monkeypatch):
    lose_wal_in_new_version(monkeypatch)
    [record] = trial(server2, tmp_path, queries=[{"query": READ}])["queries"]
    assert (record["result"], record["different_rows"]) == ("differs", 8)
    assert record["examples"][0].startswith("m v _time=")


@needs_flux
def test_flux_that_writes_or_sends_is_never_run(server2, tmp_path):
    clone = TaskServer(Change2(server2, tmp_path / "backup").params(is_clone=True))
    before = server2.query("SELECT * FROM /.*/", fixture.UNMAPPED)
    with socket.create_server(("127.0.0.1", 0)) as mock:
        mock.setblocking(False)
        for template in WRITERS:
            text = template.replace("{bucket}", fixture.UNMAPPED)
            text = text.replace("{url}", f"http://127.0.0.1:{mock.getsockname()[1]}")
            with pytest.raises(FleetError, match=r"Trial query 1 (could write or send|is not valid Flux)") as refusal:
                trial(server2, tmp_path, queries=[{"query": text}])
            assert refusal.value.facts["reason"] == "query"
            with pytest.raises(FleetError, match=r"could write or send|status 400"):
                queries.read_flux(clone, queries.FluxQuery("q", text, "", time.time_ns(), 30))
        with pytest.raises(BlockingIOError):
            mock.accept()
    assert server2.query("SELECT * FROM /.*/", fixture.UNMAPPED) == before
