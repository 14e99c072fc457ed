# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""From a server's log files and answers to the plan: a client is named, or the plan says that it may be missing."""

import gzip
import io
import os
import re
import time
from contextlib import nullcontext
from types import SimpleNamespace

import pytest

from ansible_collections.dbfleet.upgrade.plugins.module_utils._clients import log_tail, reader
from ansible_collections.dbfleet.upgrade.plugins.module_utils._clients.usage import new_usage, new_use
from ansible_collections.dbfleet.upgrade.plugins.module_utils._errors import FleetError
from ansible_collections.dbfleet.upgrade.plugins.module_utils._evidence import is_gap, noted_difference
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.clients import manual, reader_v1, reader_v2
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._products.influxdb import differences
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._products.influxdb.clients import Move
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._products.influxdb.row_conditions import affected_objects
from ansible_collections.dbfleet.upgrade.tests.unit.plugins.module_utils import evidence

HOUR, DAY, WEEK = 3600, 86400, 604800
CONVERSION, ROLLBACK = Move("1.8.10", "2.9.1", "u"), Move("2.9.1", "1.8.10", "u")
ORDINARY = Move("1.8.10", "1.12.4", "u")
ANSWERS = {
    reader_v1.STATS: [{"_name": "httpd", "pointsWrittenOK": 5}],
    "SHOW USERS": [{"user": "ann"}],
    "SHOW DATABASES": [{"name": "db"}],
}
NIGHTLY = {"uri": "/api/v2/write?bucket=db", "user": "-", "agent": "job/1"}


def request(age, uri="/write?db=db", user="ann", agent="agent/1", status=204):
    when = time.strftime("%d/%b/%Y:%H:%M:%S +0000", time.gmtime(time.time() - age))
    return age, f'[httpd] 10.0.0.7 - {user} [{when}] "POST {uri} HTTP/1.1 " {status} 0 "-" "{agent}" id 12'


def start(age, requires_login):
    return age, f'ts=1 lvl=info msg="Starting HTTP service" service=httpd authentication={requires_login}'


def hourly(newest, oldest):
    return [request(age) for age in range(newest, oldest, HOUR)]


class Server:
    """A server of 1.8 with authentication. Its data and its process are a month old, and its log has three files."""

    def __init__(self, directory):
        self.directory, self.answers, self.uptime = directory, ANSWERS, 30 * DAY
        self.settings = {
            "[http] auth-enabled": "true",
            "[http] access-log-path": str(directory / "log"),
            "[data] dir": str(directory / "data"),
        }
        self.store(30 * DAY)
        self.log(hourly(0, DAY))
        self.log(hourly(DAY, 2 * DAY), "log.1")
        self.log(hourly(2 * DAY, 8 * DAY), "log.2.gz")

    def store(self, age):
        series = self.directory / "data/db/_series"
        series.mkdir(parents=True, exist_ok=True)
        os.utime(series, (time.time() - age,) * 2)

    def log(self, entries, name="log"):
        content = "".join(f"{line}\n" for _age, line in sorted(entries, reverse=True)).encode()
        (self.directory / name).write_bytes(gzip.compress(content) if name.endswith(".gz") else content)
        os.utime(self.directory / name, (time.time() - min(entries)[0],) * 2)

    def query(self, statement):
        if self.answers.get(statement) in (None, [evidence.NOISE]):  # the API client raises for either
            raise FleetError(f"{statement} failed")
        return self.answers[statement]

    def plan(self, move=CONVERSION, **options):
        return move.findings(self.usage(**options))

    def usage(self, period=WEEK, read_time=None):
        clients = reader_v1.V1Reader({"pid": os.getpid()}, self, self.settings)
        clients.started = time.time() - self.uptime
        return clients.recent(period, read_time=read_time)


@pytest.fixture
def server(tmp_path, monkeypatch):
    monkeypatch.setattr(reader, "LAG", 0)
    return Server(tmp_path)


def blockers(findings):
    return {finding["id"]: finding for finding in findings if finding["severity"] == "blocker"}


def require_unknown(server):
    """The conversion needs a decision, and an ordinary upgrade only gets a note."""
    assert "clients-unchecked" in blockers(server.plan())
    ordinary = server.plan(ORDINARY)
    assert not blockers(ordinary)
    assert any(is_gap(finding) and "1.12.4 breaks clients" in finding["message"] for finding in ordinary)


def test_a_complete_log_needs_no_decision_and_the_plan_names_what_no_log_shows(server):
    findings = server.plan()
    assert {finding["id"] for finding in findings} == {"clients-unknown", "clients-seen"}
    assert any("/debug/vars" in finding["message"] and "Telegraf" in finding["remedy"] for finding in findings)


@pytest.mark.parametrize("way", evidence.WAYS)
@pytest.mark.parametrize("name", ["log", "log.1", "log.2.gz"])
def test_a_spoiled_file_of_the_log_is_no_pass(server, name, way):
    stamp = os.path.getmtime(server.directory / name)
    with evidence.spoiled_file(server.directory / name, way):
        if way != evidence.REMOVED:
            os.utime(server.directory / name, (stamp, stamp))
        require_unknown(server)


@pytest.mark.parametrize("variant", evidence.spoiled(ANSWERS), ids=str)
def test_a_spoiled_answer_is_no_pass(server, variant):
    server.answers = variant.sources
    require_unknown(server)


@pytest.mark.parametrize(
    "setting",
    [
        {"[http] log-enabled": "false"},
        {"[http] suppress-write-log": "true"},
        {"[http] access-log-status-filters": "[4xx]"},
    ],
    ids=str,
)
def test_a_setting_that_hides_requests_is_no_pass(server, setting):
    server.settings.update(setting)
    require_unknown(server)


def test_unreadable_settings_are_no_pass(server):
    server.settings = {}
    require_unknown(server)


def test_a_truncated_log_does_not_pass_for_the_successor_of_its_rotated_file(server):
    server.log(hourly(0, 3 * HOUR))
    require_unknown(server)


def test_a_short_log_is_complete_only_if_it_is_older_than_the_data(server):
    (server.directory / "log.2.gz").unlink()
    require_unknown(server)
    shorter = int(re.search(r"fleet_clients_period=(\d+)", blockers(server.plan())["clients-unchecked"]["remedy"])[1])
    assert not blockers(server.plan(period=shorter))
    server.store(DAY)
    assert not blockers(server.plan())
    server.settings["[data] dir"] += "-missing"
    require_unknown(server)


def test_other_lines_do_not_show_that_requests_were_logged(server):
    server.log([start(8 * DAY, "true")], "log.2.gz")
    require_unknown(server)


def test_a_log_that_is_too_large_blocks_and_the_advised_time_finds_the_nightly_job(server, monkeypatch):
    monkeypatch.setattr(log_tail, "MAX_BYTES", 1000)
    server.log([*hourly(0, DAY), request(20 * HOUR, **NIGHTLY)])
    [(id_, finding)] = blockers(server.plan()).items()
    assert (id_, "too large" in finding["message"]) == ("clients-unchecked", True)
    seconds = int(re.search(r"fleet_clients_read_time=(\d+)", finding["remedy"])[1])
    assert list(blockers(server.plan(read_time=seconds))) == ["clients-login"]


def test_a_short_period_is_noted(server):
    assert any("fleet_clients_period leaves" in finding["message"] for finding in server.plan(period=HOUR))


def test_an_input_is_known_to_be_unused_only_since_the_start(server):
    server.settings["[[udp]] bind-address"] = ":8089"
    assert not blockers(server.plan())
    server.uptime = HOUR
    assert "the UDP input" in blockers(server.plan())["clients-unchecked"]["message"]


def test_a_job_that_writes_for_a_quarter_of_an_hour_each_night_blocks(server):
    server.log(hourly(0, DAY) + [request(age, **NIGHTLY) for age in range(9 * HOUR, 9 * HOUR + 900, 10)])
    assert "job/1 at 10.0.0.7 (9 hours ago)" in blockers(server.plan())["clients-login"]["message"]


def test_a_script_blocks_although_its_neighbor_behind_the_proxy_has_a_good_login(server):
    server.log([*hourly(0, DAY), request(HOUR, user="-", agent="lib/1"), request(60, agent="lib/1")])
    assert "lib/1" in blockers(server.plan())["clients-login"]["message"]


@pytest.mark.parametrize("age", [HOUR, HOUR + 1, 2 * HOUR], ids=["second of the start", "just before", "earlier"])
@pytest.mark.parametrize(
    ("earlier", "id_", "text"),
    [
        ([start(5 * HOUR, "false")], "clients-ended", "already refuses"),
        ([start(5 * HOUR, "true")], "clients-login", "refuses a login with Token"),
        ([], "clients-login", "sent no login, or Token"),
    ],
    ids=["was off", "was on", "unknown"],
)
def test_a_request_without_a_user_is_judged_by_its_own_process(server, age, earlier, id_, text):
    server.uptime = HOUR
    server.log([*hourly(0, DAY), *earlier, request(age, user="-", agent="curl/8"), start(HOUR - 0.5, "true")])
    [finding] = [finding for finding in server.plan() if "curl/8 at 10.0.0.7 (" in finding["message"]][:1]
    assert (finding["id"], text in finding["message"]) == (id_, True)


def test_a_password_that_1_x_never_tested_needs_a_decision(server):
    server.settings["[http] auth-enabled"] = "false"
    assert "agent/1 at 10.0.0.7 as ann" in blockers(server.plan())["passwords-unchecked"]["message"]
    assert not blockers(server.plan(ORDINARY))


@pytest.mark.parametrize(
    ("more", "expected"),
    [
        ({}, ["clients-partial"]),
        ({"uri": "/write?db=db&precision=h"}, ["clients-partial", "clients-precision"]),
        (NIGHTLY, ["clients-login", "clients-partial"]),
        ({"uri": "/write"}, []),
        ({"uri": "/query?db=db&q=SELEC"}, []),
    ],
)
def test_a_write_that_got_400_may_have_stored_points(server, more, expected):
    server.log([*hourly(0, DAY), request(60, status=400, **more)])
    assert sorted(blockers(server.plan())) == expected
    assert not blockers(server.plan(ORDINARY))


@pytest.mark.parametrize(
    ("sent", "row"),
    [
        ('POST /query?db=db&q=delete+from+m HTTP/1.1 " 200', "delete-default-policy"),
        ("POST /query HTTP/1.1 {'q': 'SELECT 1; DROP MEASUREMENT m'}\" 200", "drop-measurement-body"),
        ('GET /query?q=SHOW+SERIES HTTP/1.1" 200', "tag-lists"),
        ('GET /query?q=SHOW+RETENTION+POLICIES HTTP/1.1" 200', "policy-durations"),
        ('OPTIONS /query HTTP/1.1" 200', "browser-cors"),
        ('GET /ping?verbose=true HTTP/1.1" 200', "ping-verbose"),
        ('GET /ping?verbose=false HTTP/1.1" 204', None),
        ('POST /query?async=true&q=SELECT+1 HTTP/1.1 " 204', "query-async"),
        ('POST /query?db=db HTTP/1.1 " 200', "query-upload"),
        ('POST /query?db=db HTTP/1.1" 200', "query-unlogged"),
        ("POST /query HTTP/1.1 {'q': 'SELECT \"delete \" FROM m'}\" 200", None),
        ('POST /query?db=db&q=DELETE+FROM+m HTTP/1.1 " 403', None),
    ],
)
def test_a_logged_request_has_the_row_of_its_behavior(server, sent, row):
    age, line = request(60, agent="odd/1")
    server.log([*hourly(0, DAY), (age, re.sub(r'POST .*" 204', sent, line))])
    rows = set()
    for use in server.usage()["uses"]:
        rows |= differences.rows_of(use, "1.8.10", "2.9.1")
    assert rows == ({row} if row else set())
    named = [finding for finding in server.plan() if finding["severity"] != "info"]
    assert ["odd/1" in finding["message"] for finding in named] == ([True] if row else [])


@pytest.mark.parametrize(
    ("uri", "blocks"),
    [
        ("/write?db=db&precision=us", True),
        ("/write?db=db&precision=u", False),
        ("/api/v2/write?bucket=db&precision=u", True),
        ("/api/v2/write?bucket=db&precision=us", False),
    ],
)
def test_a_writer_that_1_10_would_silence_blocks_an_ordinary_upgrade(server, uri, blocks):
    server.log([*hourly(0, DAY), request(60, uri)])
    assert list(blockers(server.plan(ORDINARY))) == (["clients-precision"] if blocks else [])


@pytest.mark.parametrize(
    ("source", "target", "applies"),
    [
        ("1.8.10", "1.12.4", True),
        ("1.8.10", "2.7.12", False),
        ("1.8.10", "2.9.1", True),
        ("1.12.4", "2.9.1", False),
        ("2.7.12", "2.9.1", True),
        ("2.9.1", "2.7.12", False),
    ],
)
def test_a_behavior_can_change_separately_in_each_major_version(source, target, applies):
    assert ("time-field" in differences.row_names(source, target)) is applies


def test_differences_that_no_log_shows_are_named_only_for_endpoints_in_use(server):
    messages = " ".join(finding["message"] for finding in server.plan())
    assert ("_measurement" in messages, "CSV" in messages) == (True, False)


METRICS = {"body": b'# TYPE\nhttp_api_requests_total{method="GET",path="/ping",status="2XX",user_agent="dbfleet"} 3\n'}


def usage_of_v2(sources, uptime):
    response = io.BytesIO(sources.get("body", b""))
    response.status = 200 if "body" in sources else 403
    connection = SimpleNamespace(request=lambda *_, **__: None, getresponse=lambda: response, close=nullcontext)
    clients = reader_v2.V2Reader({"pid": os.getpid()}, SimpleNamespace(connection=lambda _timeout: connection), 1)
    clients.started = time.time() - uptime
    return clients.recent(WEEK)


@pytest.mark.parametrize("variant", evidence.spoiled(METRICS), ids=str)
def test_spoiled_metrics_are_a_decision_for_a_rollback_unless_the_server_is_down(variant):
    usage = usage_of_v2(variant.sources, 30 * DAY)
    assert list(blockers(ROLLBACK.findings(usage))) == ["clients-unchecked"]
    assert not blockers(Move("2.9.1", "1.8.10", "u", is_serving=False).findings(usage))
    assert not blockers(Move("2.7.12", "2.9.1", "u").findings(usage))


@pytest.mark.parametrize(
    ("uptime", "upgraded", "blocks"),
    [(30 * DAY, None, False), (HOUR, None, True), (HOUR, HOUR - 60, False), (HOUR, DAY, True)],
)
def test_the_counters_of_2_x_must_cover_the_time_since_the_conversion(uptime, upgraded, blocks):
    usage = usage_of_v2(METRICS, uptime)
    if upgraded:
        usage["before_upgrade"] = {"time": time.time() - upgraded, "uses": []}
    assert bool(blockers(ROLLBACK.findings(usage))) is blocks


@pytest.mark.parametrize("statement", ["DELETE+FROM+m", "DROP+MEASUREMENT+m"])
def test_accepting_a_statement_that_fails_does_not_accept_one_that_silently_deletes_less(server, statement):
    ages = (60, HOUR, 2 * HOUR)
    purges = [request(age, f"/query?db=db&q={statement}", agent="purge/1", status=200) for age in ages]
    panels = [request(age, "/query?db=db&q=SHOW+QUERIES", agent="panel/1", status=200) for age in ages]
    server.log([*hourly(0, DAY), *purges, *panels])
    decisions = blockers(server.plan(Move("1.8.10", "2.7.12", "u")))
    assert sorted(decisions) == ["clients-delete", "clients-statement"]
    assert "purge/1" in decisions["clients-delete"]["message"]


@pytest.mark.parametrize(
    ("affected", "severity", "is_general"),
    [({}, "info", False), ({"long-strings": []}, "info", True), ({"long-strings": ["picture"]}, "warning", False)],
)
def test_the_limit_on_strings_is_a_release_note_only_for_a_server_without_any(server, affected, severity, is_general):
    findings = server.plan(Move("1.8.10", "1.12.4", "u", affected=affected))
    [note] = [finding for finding in findings if "1 MiB" in finding["message"]]
    assert (note["severity"], bool(noted_difference(note))) == (severity, is_general)
    assert ("picture" in note["message"]) == (severity == "warning")
    assert is_gap(note) and "skip-field-size-validation = true" in note["remedy"]


@pytest.mark.parametrize(("target", "fields"), [("1.12.4", []), ("2.9.1", ["picture"])])
def test_the_setting_for_long_strings_helps_only_within_1_x(target, fields):
    data_check = {"affected": {"long-strings": ["picture"]}}
    node = {"settings": {"takes_long_strings": True}}
    assert affected_objects(node, data_check, target, new_usage()) == {"long-strings": fields}


def test_a_conversion_names_the_users_that_gain_the_right_to_drop_and_need_no_read(server):
    grants = {"ann": "ALL PRIVILEGES", "bob": "WRITE", "reader": "ALL PRIVILEGES"}
    usage = new_usage([new_use(endpoint="/write", user="ann"), new_use(endpoint="/query", user="reader")])
    users = [{"name": name, "admin": False, "grants": {"db": grant}} for name, grant in grants.items()]
    affected = affected_objects({"server": {"metadata": {"users": users}}}, {}, "2.9.1", usage)
    findings = server.plan(Move("1.8.10", "2.9.1", "u", affected=affected))
    [warning] = [finding["message"] for finding in findings if finding["severity"] == "warning"]
    assert warning.endswith('drop a measurement (may affect user "ann")')


def test_the_advised_period_is_the_one_that_the_operator_is_asked_about():
    remedy = blockers(ROLLBACK.findings(usage_of_v2(METRICS, 624)))["clients-unchecked"]["remedy"]
    assert "at least once in 8 minutes, set fleet_clients_period=480;" in remedy


@pytest.mark.parametrize(
    ("source", "target", "advice"), [("1.8.10", "1.12.4", "send precision=u"), ("1.12.4", "1.8.10", "/api/v2/delete")]
)
def test_without_a_log_the_remedy_names_what_can_break(source, target, advice):
    gap, *_others = Move(source, target, "u").findings(new_usage(gaps=["off"]))
    assert advice in gap["remedy"]


@pytest.mark.parametrize(
    ("source", "target", "statement", "other_uri", "warning"),
    [
        ("0.11.1", "1.4.3", "CREATE+DATABASE+db", "/write?db=db&rp=default", 'database "autogen"'),
        ("0.13.0", "1.8.10", "create+database+db+with+duration+1d", "/write?db=db&rp=default", 'database "autogen"'),
        ("0.11.1", "1.4.3", "CREATE+DATABASE+db", "/query?q=SELECT+v+FROM+%22default%22.m", 'database "autogen"'),
        ("1.4.3", "0.11.1", "CREATE+DATABASE+db", "/write?db=db&rp=autogen", 'database "default"'),
        ("0.13.0", "1.4.3", "CREATE+DATABASE+IF+NOT+EXISTS+db", "/write?db=db", "IF NOT EXISTS"),
        ("0.11.1", "1.4.3", "CREATE+DATABASE+db+WITH+NAME+%22default%22", "/write?db=db&rp=default", ""),
        ("0.11.1", "1.4.3", "CREATE+DATABASE+db", "/write?db=db", ""),
        ("0.11.1", "1.4.3", "SHOW+DATABASES", "/write?db=db&rp=default", ""),
        ("1.3.9", "1.4.3", "CREATE+DATABASE+db", "/write?db=db&rp=default", ""),
    ],
)
def test_a_client_whose_new_databases_break_is_named(server, source, target, statement, other_uri, warning):
    server.log([*hourly(0, DAY), request(9, f"/query?q={statement}", agent="setup/1"), request(8, other_uri)])
    findings = server.plan(Move(source, target, "u"))
    messages = [finding["message"] for finding in findings if finding["severity"] == "warning"]
    assert len(messages) == bool(warning)
    assert all(warning in message and "setup/1" in message for message in messages)


@pytest.mark.parametrize(("ages", "is_expected"), [((7, 8, 9), False), ((9, HOUR, 2 * HOUR), True)])
def test_a_script_that_created_databases_once_is_not_expected_again(server, ages, is_expected):
    server.log([request(age, "/query?q=CREATE+DATABASE+db") for age in ages])
    [use] = [use for use in server.usage()["uses"] if use["endpoint"] == "CREATE DATABASE"]
    assert manual.may_return(use) == is_expected


@pytest.mark.parametrize(
    ("sent", "id_"), [({"status": 400}, "clients-partial"), ({"uri": "/write?db=db&precision=us"}, "clients-precision")]
)
@pytest.mark.parametrize("ages", [[60], [60, HOUR, 2 * HOUR]], ids=["once", "recurring"])
def test_a_writer_that_1_8_rejects_blocks_if_it_recurs_and_is_otherwise_still_watched(server, sent, id_, ages):
    server.log([*hourly(0, DAY), *(request(age, agent="job/1", **sent) for age in ages)])
    move = Move("1.4.3", "1.8.10", "u")
    recurs = len(ages) > 1
    assert list(blockers(server.plan(move))) == [id_] * recurs
    assert bool(move.broken_uses(server.usage())) == recurs


def test_without_a_log_the_same_writers_are_only_possible():
    assert not blockers(Move("0.13.0", "1.8.10", "u").findings(new_usage(gaps=["no log"])))
