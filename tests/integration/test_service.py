# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The service comparison on a real influxd: faults of a restart are named, and the work of operators and clients is not."""

import json
import shutil
import socket
import time

import pytest
from service_states import ADMIN, Service, ids

from ansible_collections.dbfleet.upgrade.plugins.module_utils._host import run_state, service_info
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.api.node_client import Api
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.api.query import QueryFailed
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.observe import cluster_observer
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.observe.observer import InfluxdbObserver
from ansible_collections.dbfleet.upgrade.plugins.module_utils._service import observer as observer_module
from ansible_collections.dbfleet.upgrade.plugins.module_utils._service import rule
from ansible_collections.dbfleet.upgrade.tests.unit.plugins.module_utils import evidence
from dbfleet_lab.loopback import processes

QUERY = 'CREATE CONTINUOUS QUERY "hourly" ON "db" BEGIN SELECT mean("v") INTO "{0}" FROM "cpu" GROUP BY time(1h) END'


@pytest.fixture
def subscriber():
    """The URL of a UDP socket that takes the points of a subscription."""
    with socket.socket(type=socket.SOCK_DGRAM) as sink:
        sink.bind(("127.0.0.1", 0))
        yield f"udp://127.0.0.1:{sink.getsockname()[1]}"


@pytest.fixture
def service(subscriber, start_server, tmp_path, monkeypatch):
    monkeypatch.setattr(InfluxdbObserver, "patience", 1.0)
    server = start_server({"http": {"auth-enabled": True, "shared-secret": "first-secret"}}, credentials=ADMIN)
    server.query(f"CREATE USER {ADMIN[0]} WITH PASSWORD '{ADMIN[1]}' WITH ALL PRIVILEGES")
    server.query("CREATE DATABASE db")
    server.query(QUERY.format("rollup"))
    server.query(f"""CREATE SUBSCRIPTION "feed" ON "db"."autogen" DESTINATIONS ALL '{subscriber}'""")
    server.restart()
    (tmp_path / "backup" / "change").mkdir(parents=True)
    return Service(server, tmp_path / "backup" / "change")


def test_a_plain_restart_changes_nothing(service):
    assert service.predict() == {"changed": False, "findings": [], "announced": [], "usage": {}}
    service.call("recorded")
    service.restart()
    result = service.call("compared")
    assert result["compared"] == ["settings", "listeners", "tls", "anonymous", "administrators", "jobs", "answers"]
    assert (result["changes"], result["not_compared"], result["objection"]) == ([], [], "")


def test_lost_authentication_is_predicted_and_needs_acceptance_by_name(service):
    predicted = service.predict("auth-enabled = true", "")
    assert ids(predicted) == ["access-anonymous", "service-changed"]
    service.call("recorded", announced=predicted["announced"])
    service.restart(http={"auth-enabled": False})

    result = service.call("compared", accept=["service-changed"])
    assert ids(result) == ["access-anonymous"]
    assert "querying without credentials: refused -> allowed" in result["objection"]
    assert service.call("compared", accept="access-anonymous")["objection"] == ""


@pytest.mark.parametrize("observer", [cluster_observer.DataNodeObserver, cluster_observer.MetaNodeObserver])
def test_lost_authentication_is_predicted_for_the_nodes_of_a_cluster(service, observer):
    service.observer = observer
    assert service.predict()["findings"] == []
    assert "[http] auth-enabled: true -> false" in service.predict("auth-enabled = true", "")["findings"][-1]["message"]


def test_a_changed_secret_is_named_and_not_shown(service):
    predicted = service.predict("first-secret", "second-secret")
    service.call("recorded")
    service.restart(http={"shared-secret": "second-secret"})
    result = service.call("compared")
    assert "[http] shared-secret: *** -> ***" in result["objection"]
    assert "first-secret" not in f"{predicted}{result}{(service.directory / 'service.json').read_text()}"
    assert "second-secret" not in f"{predicted}{result}"


def test_a_lost_variable_closes_an_input(service, monkeypatch):
    [port] = processes.ports(1)
    with monkeypatch.context() as patch:
        patch.setenv("INFLUXDB_GRAPHITE_0_ENABLED", "true")
        patch.setenv("INFLUXDB_GRAPHITE_0_BIND_ADDRESS", f"127.0.0.1:{port}")
        service.restart()
    service.call("recorded")
    service.restart()
    objection = service.call("compared")["objection"]
    assert f"TCP port {port}: 127.0.0.1 -> closed" in objection
    assert "[[graphite]] 1: enabled: true -> not in effect" in objection


def test_changes_by_operators_and_clients_are_notes(service):
    service.call("recorded")
    service.server.query("CREATE USER second WITH PASSWORD 'p' WITH ALL PRIVILEGES")
    service.server.query('DROP CONTINUOUS QUERY "hourly" ON "db"')
    service.restart(by_operator=True, http={"max-row-limit": 5})
    result = service.call("compared")
    assert result["objection"] == ""
    assert [(one["kind"], one["status"]) for one in result["changes"]] == [
        ("settings", "edited"),
        ("administrators", "edited"),
        ("jobs", "edited"),
    ]


def test_an_edit_while_the_node_waits_for_its_wave_takes_effect_with_the_restart(service):
    (service.directory.parents[1] / "lock").touch()
    time.sleep(1.1)  # a process's start time has a resolution of one second
    config = service.server.config_file
    config.write_text(config.read_text().replace("[http]", "[http]\npprof-enabled = false"))
    service.call("recorded")
    service.restart(http={"pprof-enabled": False})
    assert [(one["kind"], one["status"]) for one in service.call("compared")["changes"]] == [("anonymous", "edited")]


def test_restored_metadata_brings_back_an_administrator(service):
    server, copy = service.server, service.directory / "meta.db"
    server.query("CREATE USER former WITH PASSWORD 'p' WITH ALL PRIVILEGES")
    shutil.copy(server.meta_dir / "meta.db", copy)
    server.query("DROP USER former")
    service.call("recorded")
    server.stop()
    shutil.copy(copy, server.meta_dir / "meta.db")
    server.start()
    assert ids(service.call("compared")) == ["access-administrators"]


@pytest.mark.parametrize(
    ("old", "new", "state"),
    [(b".rollup ", b".select ", "does not parse: found SELECT"), (b"mean(v)", b"mode(1)", "fails: ")],
)
def test_a_continuous_query_that_stops(service, old, new, state):
    """The stored text is changed, as if a word had become a keyword or a function stricter."""
    server, path = service.server, service.server.meta_dir / "meta.db"
    service.call("recorded")
    server.stop()
    path.write_bytes(path.read_bytes().replace(old, new))
    server.start()
    result = service.call("compared")
    assert ids(result) == ["jobs-stopped"]
    assert f'continuous query "hourly" on "db": runs -> {state}' in result["objection"]


@pytest.mark.parametrize("observer", [InfluxdbObserver, cluster_observer.DataNodeObserver])
def test_lost_metadata_is_no_outside_edit(service, observer):
    service.observer, server = observer, service.server
    server.write("db", "cpu v=1 1")
    service.call("recorded")
    server.stop()
    (server.meta_dir / "meta.db").unlink()
    server.start()
    server.query(f"CREATE USER {ADMIN[0]} WITH PASSWORD '{ADMIN[1]}' WITH ALL PRIVILEGES")
    assert ids(service.call("compared")) == ["answers-differ", "jobs-stopped"]


def test_a_data_node_of_the_same_cluster_shows_the_changes_of_clients(service):
    service.observer = cluster_observer.DataNodeObserver
    service.server.write("db", "cpu v=1 1")
    service.call("recorded")
    service.server.query('DROP CONTINUOUS QUERY "hourly" ON "db"')
    assert [one["status"] for one in service.call("compared")["changes"]] == ["edited"]


@pytest.mark.parametrize("way", [evidence.REMOVED, evidence.EMPTIED])
def test_a_file_that_vanishes_excuses_nothing(service, monkeypatch, way):
    environment = service.directory / "default"
    environment.write_text("INFLUXDB_HTTP_MAX_ROW_LIMIT=5\n")
    monkeypatch.setattr(service_info, "service_files", lambda _service: [str(environment)])
    service.call("recorded")
    service.restart(http={"max-row-limit": 5})
    with evidence.spoiled_file(environment, way):
        assert ids(service.call("compared")) == ["service-changed"]


def test_no_spoiled_baseline_passes(service, monkeypatch):
    """Each source is removed, emptied and garbled in turn."""
    monkeypatch.setattr(InfluxdbObserver, "patience", 0)
    service.server.write("db", "cpu v=1 1")
    service.call("recorded")
    (service.directory / "swap").mkdir()
    (service.directory / "swap" / "before.json").write_text("{}")
    path, state_dir = service.directory / "service.json", str(service.directory.parents[1])
    monkeypatch.setattr(run_state, "swap", lambda _state_dir, _product: {"id": service.directory.name})
    baseline = json.loads(path.read_text())
    assert is_same(service.call("compared"))
    for way in evidence.WAYS:
        with evidence.spoiled_file(path, way):
            assert ids(service.call("compared")) == ["verification-partial"], way
            assert run_state.service_is_unverified(state_dir)
            assert service.call("compared", accept="verification-partial")["objection"] == ""
            assert not run_state.service_is_unverified(state_dir)
    kinds = [kind for kind in rule.KINDS if kind in baseline["observation"]]
    variants = evidence.spoiled(baseline, ["observation", "answers"])
    for variant in evidence.spoiled(baseline["observation"], kinds):
        variants.append(evidence.Variant(variant.name, variant.way, {**baseline, "observation": variant.sources}))
    passed = []
    for variant in variants:
        path.write_text(json.dumps(variant.sources))
        if is_same(service.call("compared")):
            passed.append(str(variant))
    assert passed == []


def test_a_restart_without_a_swap_needs_its_baseline_too(service):
    assert service.call("compared")["objection"] == ""
    assert ids(service.call("compared", restarted=True)) == ["verification-partial"]
    assert ids(service.call("compared")) == ["verification-partial"], "the decision stays open"


def is_same(result):
    return not (result["objection"] or result["not_compared"] or result["not_checked"] or result["changes"])


def test_a_continuous_query_that_a_limit_keeps_from_being_planned_is_not_checked(service, monkeypatch):
    query = Api.query

    def limited(api, text, database=None):
        if text.startswith("EXPLAIN"):
            raise QueryFailed("max-select-series limit exceeded")
        return query(api, text, database)

    service.server.write("db", "cpu v=1 1")
    service.call("recorded")
    monkeypatch.setattr(Api, "query", limited)
    result = service.call("compared")
    [sentence] = result["not_checked"]
    assert result["objection"] == ""
    assert 'can execute continuous query "hourly" on "db": max-select-series' in sentence


def test_the_listeners_of_a_process_with_another_name_are_found_by_the_port(service):
    service.observer = observer_module.Observer
    service.call("recorded", program="renamed")
    result = service.call("compared", program="renamed")
    assert (result["compared"], result["objection"]) == (["listeners", "tls", "anonymous"], "")


def test_what_cannot_be_observed_before_the_change_is_a_decision(service, monkeypatch):
    monkeypatch.setattr(InfluxdbObserver, "_send", lambda *_request: 503)
    monkeypatch.setattr(observer_module, "PAUSE", 0)
    assert ids(service.predict()) == ["service-unchecked"]
    service.call("recorded")
    assert ids(service.call("compared")) == ["verification-partial"]
    accepted = service.call("compared", accept="service-unchecked")
    assert accepted["objection"] == ""
    assert "fails with HTTP 503" in accepted["not_compared"][0]


def test_the_baseline_of_an_unverified_restart_is_kept(service):
    service.call("recorded")
    (service.directory / "swap").mkdir()
    (service.directory / "swap" / "before.json").write_text("{}")
    service.restart(subscriber={"enabled": False})
    service.call("recorded")
    assert 'subscription "feed" on "db"."autogen": runs -> not started' in service.call("compared")["objection"]

    assert service.call("compared", accept=["jobs-stopped", "service-changed"])["objection"] == ""
    service.call("recorded")
    assert service.call("compared")["changes"] == []


def test_an_edit_after_an_unverified_restart_stays_an_edit_once_it_is_staged(service):
    service.call("recorded")
    (service.directory / "swap").mkdir()
    (service.directory / "swap" / "before.json").write_text("{}")
    service.restart(by_operator=True, http={"max-row-limit": 5})
    service.call("recorded", target={"config": str(service.server.config_file)})
    assert [one["status"] for one in service.call("compared")["changes"]] == ["edited"]


@pytest.mark.parametrize(
    ("old", "new", "state"),
    [(".rollup ", ".select ", "does not parse: found SELECT"), ("mean(", "newer(", "fails: undefined function")],
)
def test_the_target_binary_is_asked_whether_it_runs_the_continuous_queries(service, monkeypatch, old, new, state):
    observe = InfluxdbObserver.observe

    def as_the_target_sees_it(observer):
        found = observe(observer)
        return {**found, "queries": {name: text.replace(old, new) for name, text in found["queries"].items()}}

    monkeypatch.setattr(InfluxdbObserver, "observe", as_the_target_sees_it)
    [finding] = service.predict()["findings"]
    assert (finding["id"], finding["severity"]) == ("jobs-stopped", "blocker")
    assert f'"hourly" on "db": runs -> {state}' in finding["message"]


def test_write_limits_that_the_target_ignores_are_a_blocker(service, monkeypatch):
    """The server's answers are those of 1.12."""
    query, create = Api.query, Api.__init__

    def with_limit(api, text, database=None):
        extra = {"futureWriteLimit": "1h0m0s", "pastWriteLimit": "0s"} if text.endswith('POLICIES ON "db"') else {}
        return [{**row, **extra} for row in query(api, text, database)]

    monkeypatch.setattr(Api, "query", with_limit)
    monkeypatch.setattr(Api, "__init__", lambda api, params: create(api, params) or setattr(api, "version", [1, 12]))
    [finding] = service.predict()["findings"]
    assert finding["message"].endswith('policy "autogen" on "db": future_write_limit: 1h0m0s -> not in effect')
    assert service.predict(version="1.12.4")["findings"] == []
