# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The trial has the service's limits, and exercises continuous queries, subscriptions and logins.

With DBFLEET_BINARIES, the conversions are to the real 2.x, and the tests of 1.12.4 run.
"""

from __future__ import annotations

import errno
import getpass
import itertools
import os
import shutil
import signal
import socket
import time
from pathlib import Path

import client_usage
import pytest
import requests
from trial import Trial, lose_wal_in_new_version

from ansible_collections.dbfleet.upgrade.plugins.module_utils._clients.usage import new_usage, new_use
from ansible_collections.dbfleet.upgrade.plugins.module_utils._errors import FleetError
from ansible_collections.dbfleet.upgrade.plugins.module_utils._host.descriptors import readable
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.api.node_client import ARGUMENTS, Api
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.server import rehearsal
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.trial import (
    clone,
    control,
    query_server,
    resources,
    running_binary,
    service_limits,
    wide_queries,
)
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.trial.logged_queries import LoggedQueries
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.trial.outcome import Outcome
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.trial.queries import read as read_query
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.trial.server import Server
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.trial.server_factory import ServerFactory
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.trial.subscriptions import EmptyServer
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.trial.supervisor import Supervisor
from ansible_collections.dbfleet.upgrade.plugins.module_utils._runtime.host import Host, Launcher
from dbfleet_lab.clients import influxdb2_api
from dbfleet_lab.datasets import influxdb2_fixture
from dbfleet_lab.datasets.influxdb_fixture import ADMIN
from dbfleet_lab.loopback.influxd2 import Influxd2, binary_of

extra = pytest.mark.extra
WEEK = 7 * 86400 * 10**9
REAL_1_12 = Path(os.environ.get("DBFLEET_BINARIES", "/nonexistent"), "1.12.4", "influxd")
needs_1_12 = pytest.mark.skipif(not REAL_1_12.exists(), reason="needs InfluxDB 1.12.4 in DBFLEET_BINARIES")


@pytest.fixture
def run(server, tmp_path):
    """A function that runs the trial of an upgrade. Its result has the messages of the findings by id."""
    trial, numbers = Trial(server, tmp_path / "state"), itertools.count()

    def run_trial(**options):
        options = {"process": server.process.pid, **options}  # a test may have restarted it
        result = trial.call(
            verify_files=False, replace=True, user=getpass.getuser(), run_id=str(next(numbers)), **options
        )
        messages = {}
        for finding in result["findings"]:
            if "neither a unit nor an init script" not in finding["message"]:
                messages[finding["id"]] = messages.get(finding["id"], "") + finding["message"]
        return result | {"messages": messages}

    server.query("CREATE DATABASE db")
    yield run_trial
    trial.call(state="absent")


@pytest.fixture
def conversion(tmp_path):
    """The options for a trial of 2.9.1."""
    (tmp_path / "config.toml").write_text("reporting-disabled = true\n")
    setup = {"org": "org", "username": "operator", "password": "long-enough"}
    files = {"program": str(binary_of("2.9.1")), "config": str(tmp_path / "config.toml")}
    return {"conversion": setup, "token": "operator-token", **files}


def require_login(server):
    server.query(f"CREATE USER {ADMIN[0]} WITH PASSWORD '{ADMIN[1]}' WITH ALL PRIVILEGES")
    server.config["http"] = {"auth-enabled": True}
    server.credentials = ADMIN
    server.restart()


def set_limit(monkeypatch, kind, amount):
    def read(limits):
        limits.by_kind[kind] = service_limits.Limit(amount, amount, "the test's unit")
        return limits

    monkeypatch.setattr(service_limits.ServiceLimits, "read", read)


@pytest.mark.parametrize("converts", [False, pytest.param(True, marks=extra)])
def test_too_few_open_files_are_named(server, run, conversion, monkeypatch, converts):
    server.write("db", [f"m v=1 {week * WEEK}" for week in range(30)])
    server.flush()
    options = conversion if converts else {}
    set_limit(monkeypatch, service_limits.OPEN_FILES, 30)
    result = run(**options)
    assert result["reason"] == "limit"
    assert "limit on open files is too low: 30 (the test's unit)" in result["problem"]
    set_limit(monkeypatch, service_limits.OPEN_FILES, 1000)
    result = run(**options)
    assert (result["problem"], result["passed"]) == ("", ["the service's limits"])


@extra
def test_the_connections_of_clients_need_descriptors_too(server, run, monkeypatch):
    set_limit(monkeypatch, service_limits.OPEN_FILES, 50)
    assert run()["problem"] == ""
    clients = [socket.create_connection((server.host, server.port)) for _client in range(50)]
    problem = run()["problem"]
    for client in clients:
        client.close()
    assert "the running server has 5" in problem


@pytest.mark.parametrize(
    ("kind", "amount"),
    [
        (service_limits.TASKS, 2),
        pytest.param(service_limits.PROCESSES, 2, marks=extra),
        pytest.param(service_limits.MEMORY, 1 << 20, marks=extra),
        pytest.param(service_limits.ADDRESS_SPACE, 400 << 20, marks=extra),
        pytest.param(service_limits.DATA, 24 << 20, marks=extra),
        pytest.param(service_limits.FILE_SIZE, 500, marks=extra),
    ],
    ids=lambda value: getattr(value, "label", ""),
)
def test_each_other_limit_is_named(server, run, monkeypatch, kind, amount):
    server.write("db", "m v=1 1")
    set_limit(monkeypatch, kind, amount)
    result = run()
    assert (result["reason"], f"limit on {kind.label} is too low" in result["problem"]) == ("limit", True), result


def test_a_shard_that_does_not_open_is_named(server, run, monkeypatch):
    def begin(self, real=Server.begin):
        segment = next(Path(self.dirs["wal"]).rglob("*.wal"))
        segment.with_name("_x.wal").touch()
        real(self)

    server.write("db", "m v=1 1")
    monkeypatch.setattr(Server, "begin", begin)
    assert "could not open 1 shard" in run(level="metadata")["messages"]["trial-shards"]
    assert "trial-shards" not in run(level="metadata", exclude=["db/autogen/1"])["messages"]


def create_query(server, name, select):
    server.query(f"CREATE CONTINUOUS QUERY {name} ON db BEGIN {select} END")


def test_continuous_queries_are_compared_and_write_nothing(server, run, tmp_path):
    server.config["continuous_queries"] = {"enabled": False}
    server.restart()
    now = time.time_ns()
    server.write("db", [f"m,host=h{age % 7} v={age / 7} {now - age * 10**9}" for age in range(20, 200)])
    server.write("db", f"old v=1 {now - 7200 * 10**9}")
    create_query(server, "recent", "SELECT mean(v) INTO means FROM m WHERE host !~ /h1/ GROUP BY time(1m)")
    create_query(server, "wide", "SELECT max(*) INTO db.autogen.:MEASUREMENT FROM /^old/ GROUP BY time(1m), *")
    create_query(server, "idle", "SELECT sum(v) INTO sums FROM nothing GROUP BY time(1h)")
    result = run()
    assert (result["passed"], list(result["messages"])) == (["2 continuous queries"], ["not-checked"])
    assert '"idle"' in result["messages"]["not-checked"]
    assert result["served"]["before"]["values"] == 181

    limited = tmp_path / "limited.conf"
    limited.write_text(server.config_file.read_text() + "[coordinator]\nmax-select-buckets = 2\n")
    result = run(config=str(limited), running_config=str(server.config_file))
    message = result["messages"]["trial-continuous-queries"]
    assert 'continuous query "wide" on "db" fails: max-select-buckets' in message


def test_the_live_server_runs_no_statement_of_a_user(server, run):
    server.config["continuous_queries"] = {"enabled": False}
    server.config["data"]["query-log-enabled"] = True
    server.restart()
    server.write("db", f"m v=1 {time.time_ns() - 60 * 10**9}")
    create_query(server, "wide", "SELECT mean(*) INTO db.autogen.:MEASUREMENT FROM /.*/ GROUP BY time(1m), *")
    logged = len(server.log_file.read_text())
    result = run(queries=[{"database": "db", "query": "SELECT median(v) FROM m"}])
    assert (result["passed"], result["queries"][0]["result"]) == (["1 continuous query"], "same")
    executed = server.log_file.read_text()[logged:]
    assert "SELECT count(" in executed
    assert "mean(" not in executed and "median(" not in executed


@pytest.mark.parametrize("guard", ["supervisor", "kernel"])
def test_a_query_that_exhausts_the_memory_ends_only_its_own_server(server, run, monkeypatch, guard):
    server.write("db", "m v=1 1")
    if guard == "supervisor":
        monkeypatch.setattr(Launcher, "_confine", lambda launcher, _memory: launcher.switch())
    else:
        monkeypatch.setattr(Supervisor, "_watch_server", lambda _supervisor: None)
    greedy = (
        "SELECT median(mean) FROM (SELECT mean(v) FROM m WHERE time >= 0 AND time < 100d GROUP BY time(1s) fill(1))"
    )
    result = run(queries=[{"database": "db", "query": text} for text in (greedy, "SELECT v FROM m")], memory_limit=400)
    assert (result["problem"], [query["result"] for query in result["queries"]]) == ("", ["unfinished", "same"])
    assert "trial-queries" not in result["messages"]


@pytest.mark.parametrize(("most_cursors", "statement_count"), [(3, 2), pytest.param(4, 1, marks=extra)])
def test_only_a_wide_continuous_query_is_compared_in_parts(
    server, run, monkeypatch, tmp_path, most_cursors, statement_count
):
    sent = tmp_path / "sent"

    def recording(api, query):
        sent.write_text(query.text)
        return read_query(api, query)

    server.config["continuous_queries"] = {"enabled": False}
    server.restart()
    moment = time.time_ns() - 60 * 10**9
    server.write("db", [f"a v=1 {moment}", f'b/\\ INTO\\ " w=1 {moment}'])
    server.flush()
    server.write("db", f'b/\\ INTO\\ " w=2 {moment}')
    create_query(server, "wide", "SELECT mean(*) INTO db.autogen.:MEASUREMENT FROM /.*/ GROUP BY time(1h), *")
    lose_wal_in_new_version(monkeypatch)
    monkeypatch.setattr(query_server, "read", recording)
    monkeypatch.setattr(wide_queries, "MOST_CURSORS", most_cursors)
    assert 'differs in 1 row, such as b/ INTO " mean_w=2' in run()["messages"]["trial-continuous-queries"]
    assert sent.read_text().count("SELECT") == statement_count


def test_a_verdict_on_a_query_outlasts_the_worker(server, run, monkeypatch):
    seen = set()

    def fail_then_die(api, query):
        if query.text not in seen:  # the running version comes first
            seen.add(query.text)
            return read_query(api, query)
        if "max(" in query.text:
            os.kill(os.getpid(), signal.SIGKILL)
        raise FleetError("it is refused")

    server.write("db", f"m v=1 {time.time_ns() - 60 * 10**9}")
    create_query(server, "first", "SELECT mean(v) INTO means FROM m GROUP BY time(1m)")
    create_query(server, "second", "SELECT max(v) INTO peaks FROM m GROUP BY time(1m)")
    monkeypatch.setattr(query_server, "read", fail_then_die)
    result = run(queries=[{"database": "db", "query": "SELECT v FROM m"}])
    assert "first" in result["messages"]["trial-continuous-queries"]
    assert [name in result["messages"]["not-checked"] for name in ("first", "second")] == [False, True]
    assert [query["result"] for query in result["queries"]] == ["fails"]


def fail_to_clone(_factory, _unneeded):
    raise OSError(errno.ENOSPC, "No space left on device")


def kill_worker(_factory, _unneeded):
    os.kill(os.getpid(), signal.SIGKILL)


@pytest.mark.parametrize("freeze", [fail_to_clone, pytest.param(kill_worker, marks=extra)])
def test_a_loss_is_reported_although_the_queries_cannot_run(server, run, monkeypatch, freeze):
    server.write("db", "m v=1 1")
    create_query(server, "recent", "SELECT mean(v) INTO means FROM m GROUP BY time(1h)")
    lose_wal_in_new_version(monkeypatch)
    monkeypatch.setattr(ServerFactory, "freeze", freeze)
    result = run(queries=[{"database": "db", "query": "SELECT v FROM m"}])
    assert (result["problem"], len(result["served"]["lost_shards"])) == ("", 1)
    assert "Could not check" in result["messages"]["trial-queries"]
    assert '"recent"' in result["messages"]["not-checked"]


def test_a_full_disk_ends_only_the_queries(server, run, monkeypatch, tmp_path):
    full = tmp_path / "full"

    def fill_disk(_factory, _unneeded):
        full.touch()
        signal.pause()

    create_query(server, "recent", "SELECT mean(v) INTO means FROM m GROUP BY time(1h)")
    monkeypatch.setattr(ServerFactory, "freeze", fill_disk)
    monkeypatch.setattr(resources, "shortage", lambda *_paths: full.exists() and resources.Abort("It is full.", "disk"))
    result = run()
    assert (result["problem"], result["reason"], result["served"]["differences"]) == ("", None, [])
    assert list(result["messages"]) == ["not-checked"]
    assert "It is full" in result["messages"]["not-checked"]


def test_the_running_binary_is_not_copied_into_the_reserve(server, tmp_path, monkeypatch):
    monkeypatch.setattr(resources, "disk_reserve", lambda disk: disk["free"])
    params = {"program": str(server.binary), "process": server.process.pid}
    with pytest.raises(FleetError, match="Not enough disk space"), running_binary.copied(params, str(tmp_path)):
        pass


def test_the_operators_queries_block_if_their_server_does_not_start(run, tmp_path):
    broken = tmp_path / "broken.conf"
    broken.write_text("[data")
    result = run(queries=[{"database": "db", "query": "SELECT v FROM m"}], running_config=str(broken))
    [blocker] = [finding for finding in result["findings"] if finding["severity"] == "blocker"]
    assert blocker["id"] == "trial-queries"


@extra
def test_a_continuous_query_with_other_rows_differs(server, run, monkeypatch):
    moment = time.time_ns() - 60 * 10**9
    server.write("db", f"m v=1 {moment}")
    server.flush()
    server.write("db", f"m v=2 {moment}")
    lose_wal_in_new_version(monkeypatch)
    create_query(server, "recent", "SELECT mean(v) INTO means FROM m GROUP BY time(1h)")
    assert "differs in 1 row, such as m mean=2" in run()["messages"]["trial-continuous-queries"]


@pytest.fixture
def destinations(server, run):
    """Subscriptions of each protocol, whose destinations must not be contacted."""
    with socket.create_server(("127.0.0.1", 0)) as tcp, socket.socket(type=socket.SOCK_DGRAM) as udp:
        udp.bind(("127.0.0.1", 0))
        port = tcp.getsockname()[1]
        urls = {
            "plain": f"http://user:secret@127.0.0.1:{port}",
            "secure": f"https://127.0.0.1:{port}",
            "datagrams": f"udp://127.0.0.1:{udp.getsockname()[1]}",
        }
        for name, url in urls.items():
            server.query(f"CREATE SUBSCRIPTION {name} ON db.autogen DESTINATIONS ALL '{url}'")
        yield
        assert readable([tcp, udp], 0) == []


@pytest.mark.usefixtures("destinations")
def test_points_pass_through_each_protocol_and_reach_no_real_destination(server, run, monkeypatch):
    def with_subscriber(directory, real=rehearsal.isolating_environment):
        """Before 1.2, the subscriber cannot be turned off."""
        return real(directory) | {"INFLUXDB_SUBSCRIBER_ENABLED": "true"}

    require_login(server)
    monkeypatch.setattr(rehearsal, "isolating_environment", with_subscriber)
    result = run()
    if result["version"] == "1.12.4":
        pytest.skip("1.12.4 truncates the points that it sends over UDP")
    assert (result["passed"], result["messages"]) == (["1 login", "subscriptions over http and https and udp"], {})


@extra
@pytest.mark.usefixtures("destinations")
def test_a_configuration_that_stops_subscriptions_is_a_finding(server, run, tmp_path, monkeypatch):
    monkeypatch.setattr(f"{EmptyServer.__module__}.WAIT_SECONDS", 2)
    (tmp_path / "off.conf").write_text(server.config_file.read_text() + "[subscriber]\nenabled = false\n")
    messages = run(config=str(tmp_path / "off.conf"), running_config=str(server.config_file))["messages"]
    assert '"plain" on "db"."autogen" over http: no point arrives' in messages["trial-subscriptions"]
    assert "secret" not in str(messages)
    assert list(run(config=str(tmp_path / "off.conf"))["messages"]) == ["not-checked"]


@needs_1_12
@pytest.mark.usefixtures("destinations")
def test_1_12_4_truncates_the_points_of_udp_subscriptions(run, monkeypatch):
    monkeypatch.setattr(Host, "program_of", lambda *_: str(REAL_1_12))
    result = run(package="influxdb_1.12.4_amd64.deb")
    assert result["passed"] == ["subscriptions over http and https"]
    assert "over udp: points arrive damaged, such as 'dbfleet_tr'" in result["messages"]["trial-subscriptions"]


def usage_of(*uses):
    records = [new_use(1, endpoint=endpoint, user=user, resource=resource) for user, endpoint, resource in uses]
    return new_usage(records, ["the log"])


def test_a_login_that_worked_without_a_grant_is_refused_after_a_conversion(server, run, conversion):
    for user in ("agent", "panel", "unused"):
        server.query(f"CREATE USER {user} WITH PASSWORD 'long-enough'")
    server.query("CREATE DATABASE other; GRANT READ ON db TO agent; GRANT READ ON other TO panel")
    usage = usage_of(("agent", "/write", "db"), ("agent", "/query", ""), ("panel", "/query", "db"))
    message = run(**conversion, usage=usage)["messages"]["trial-logins"]
    assert message.endswith('user "agent" cannot write to "db", user "panel" cannot read "db"')

    server.query("GRANT ALL ON db TO agent; GRANT READ ON db TO panel")
    result = run(**conversion, usage=usage)
    assert (result["passed"], result["messages"]) == (["2 logins"], {})


@extra
def test_a_login_without_grants_is_refused_only_after_a_conversion(server, run, conversion):
    server.query("CREATE USER probe WITH PASSWORD 'long-enough'")
    require_login(server)
    usage = usage_of(("probe", "/query", ""))
    assert run(usage=usage)["passed"] == ["1 login"]
    message = run(**conversion, usage=usage)["messages"]["trial-logins"]
    assert message.endswith('user "probe", who has no grants, cannot log in')
    server.query("GRANT READ ON db TO probe")
    assert run(**conversion, usage=usage)["passed"] == ["1 login"]


@extra
def test_a_database_that_is_absent_only_during_the_cloning_is_no_finding(server, run, monkeypatch):
    def clone_between(*arguments, real=clone.clone):
        monkeypatch.setattr(clone, "clone", real)  # the later rounds find the database
        server.query("DROP DATABASE db")
        real(*arguments)
        server.query("CREATE DATABASE db")

    require_login(server)
    monkeypatch.setattr(clone, "clone", clone_between)
    result = run()
    assert (result["problem"], result["messages"], result["served"]["differences"]) == ("", {}, [])


@extra
def test_a_grant_that_is_revoked_only_during_the_cloning_is_no_finding(server, run, conversion, monkeypatch):
    def clone_between(*arguments, real=clone.clone):
        server.query("REVOKE ALL ON db FROM agent")
        real(*arguments)
        server.query("GRANT ALL ON db TO agent")

    server.query("CREATE USER agent WITH PASSWORD 'long-enough'; GRANT ALL ON db TO agent")
    monkeypatch.setattr(clone, "clone", clone_between)
    result = run(**conversion)
    assert (result["problem"], result["messages"]) == ("", {})


def test_a_grant_that_the_restart_loses_is_named(server, run):
    server.query("""CREATE USER "we'ird ü" WITH PASSWORD 'secret'""")
    require_login(server)
    without_grant = (server.meta_dir / "meta.db").read_bytes()
    server.query("""GRANT ALL ON db TO "we'ird ü\"""")
    assert run()["passed"] == ["2 logins"]
    (server.meta_dir / "meta.db").write_bytes(without_grant)
    message = run(usage=usage_of(("we'ird ü", "/write", "db/autogen")))["messages"]["trial-logins"]
    assert message.endswith("""user "we'ird ü" cannot write to "db\"""")


@extra
def test_a_rollback_within_2_names_the_token_that_it_loses(tmp_path):
    with Influxd2(tmp_path / "influxd", "2.7.12") as server:
        influxdb2_fixture.add_extras(server.client())
        server.stop()
        earlier = shutil.copy(server.bolt_file, tmp_path)
        shutil.copy(server.sqlite_file, tmp_path)
        server.start("2.9.1")
        org = influxdb2_fixture.set_up(server.client())
        body = {
            "orgID": org,
            "description": "later",
            "permissions": [{"action": "read", "resource": {"type": "buckets"}}],
        }
        token = influxdb2_api.call(server.client(), "POST", "authorizations", body)

        params = {name: spec.get("default") for name, spec in control.ARGUMENTS.items()}
        params |= {"bolt_path": str(server.bolt_file), "sqlite_path": str(server.sqlite_file), "earlier_bolt": earlier}
        params |= {"data_dir": str(server.data_dir), "wal_dir": str(server.wal_dir), "url": server.url}
        params |= {"token": server.token, "process": server.process.pid, "program": str(binary_of("2.7.12"))}
        params |= {"state_dir": str(tmp_path / "state"), "user": getpass.getuser(), "service": "dbfleet-test"}
        params |= {"verify_files": False, "replace": True, "interval": 0}
        name = f'Token "later" ({token["id"]})'
        unexpected = control.trial(params | {"run_id": "1"}, False)
        expected = control.trial(params | {"run_id": "2", "exclude": [name]}, False)
        control.trial(params | {"state": "absent"}, False)
    assert name in {item["id"]: item["message"] for item in unexpected["findings"]}["trial-logins"]
    assert (expected["passed"], expected["served"]["differences"]) == (["4 logins"], [])


@needs_1_12
def test_a_field_named_time_is_no_surplus_after_a_conversion(server, run, conversion):
    server.binary = REAL_1_12
    server.restart()
    server.client().request("POST", "/write", {"db": "db"}, b"tf v=1,time=5 1")
    result = run(**conversion)
    assert result["messages"] == {}
    assert (result["problem"], result["served"]["differences"], result["served"]["before"]["values"]) == ("", [], 1)


def usage_after(server, queries_by_agent):
    """Send some queries as clients do, and return the usage that preflight then reads."""
    server.config["http"] = {"log-enabled": True}
    server.restart()
    for agent, queries in queries_by_agent.items():
        for query in queries:
            parameters = {"db": "db", "q": query, "params": '{"host": "a"}'}
            response = requests.post(
                f"{server.url}/query", params=parameters, headers={"User-Agent": agent}, timeout=30
            )
            assert response.ok or agent == "typo/1", response.text
    return client_usage.call(server, "surveyed")["usage"]


@pytest.mark.parametrize("converts", [False, pytest.param(True, marks=needs_1_12)])
def test_logged_queries_are_parsed(server, run, conversion, converts):
    panels = [f"SELECT v FROM m WHERE host = $host AND time > {hour}h" for hour in range(5)]
    usage = usage_after(
        server, {"panel/1": panels, "setup/1": ["CREATE USER a WITH PASSWORD 'hush'"], "typo/1": ["SEL"]}
    )
    server.query("DROP USER a")
    result = run(usage=usage, **(conversion if converts else {}))
    assert (result["problem"], "trial-queries" in result["messages"]) == ("", False)
    assert any(text.startswith("the syntax of") for text in result["passed"])
    assert "cannot be tried" not in result["messages"].get("not-checked", "")


@pytest.mark.parametrize("ending", ["", ";", " -- old data", " /* old data */", "\0"])
def test_no_logged_query_is_executed(server, ending):
    usage = usage_after(server, {"purge/1": [f"DROP DATABASE db{ending}"]})
    server.query("CREATE DATABASE db")
    api = Api({**dict.fromkeys(ARGUMENTS), "url": server.url, "timeout": 30})
    queries, outcome = LoggedQueries(), Outcome()
    queries.read(usage)
    queries.check(api, api, "1.12.4", outcome)
    assert "db" in [row["name"] for row in api.query("SHOW DATABASES")]
    assert outcome.passed
    assert ("purge/1" in str(outcome.findings)) == (ending == "\0")


def test_a_statement_with_a_comment_is_only_parsed(server):
    api = Api({**dict.fromkeys(ARGUMENTS), "url": server.url, "timeout": 30})
    for ending in ("-- note", "/* note", "/**/ /*", "; SELECT v FROM m WHERE a = '/*' AND b =~ /\\/*/"):
        assert api.parse_error(f"CREATE DATABASE unwanted {ending}") == ""
    assert "unwanted" not in [row["name"] for row in api.query("SHOW DATABASES")]


@needs_1_12
def test_a_logged_query_with_a_new_keyword_names_its_client(server, run):
    forecast = "SELECT v FROM m WHERE host = $host AND future = 'hush'"
    usage = usage_after(server, {"forecast/1": [forecast], "quoted/1": ['SELECT "future" FROM m']})
    result = run(usage=usage, program=str(REAL_1_12))
    assert "1.12.4 cannot parse queries of forecast/1 at 127.0.0.1 (found FUTURE" in result["messages"]["trial-queries"]
    assert "quoted/1" not in str(result) and "hush" not in str(result)


@extra
def test_the_operators_query_is_compared_across_a_conversion(server, run, conversion):
    server.write("db", "m v=1 1")
    queries = [{"database": "db", "query": "SELECT mean(v) FROM m"}]
    [query] = run(queries=queries, running_config=str(server.config_file), **conversion)["queries"]
    assert (query["result"], query["trial"]["rows"]) == ("same", 1), query
