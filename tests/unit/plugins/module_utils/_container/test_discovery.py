# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""What node_container finds: the container, its definition, and its surroundings."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import os

import pytest

from ansible_collections.dbfleet.upgrade.plugins.module_utils._container import (
    comparison,
    discovery,
    inspection,
    losses,
    plain,
    surroundings,
    unit,
)
from ansible_collections.dbfleet.upgrade.plugins.module_utils._errors import FleetError
from ansible_collections.dbfleet.upgrade.plugins.module_utils._host import procfs
from ansible_collections.dbfleet.upgrade.plugins.module_utils._host.store import write_json
from ansible_collections.dbfleet.upgrade.plugins.module_utils._runtime import container as runtime
from ansible_collections.dbfleet.upgrade.plugins.module_utils._runtime import view
from ansible_collections.dbfleet.upgrade.tests.unit.plugins.module_utils._runtime.simulator import (
    FAILURE,
    ID,
    NEW,
    NO_PID,
    OLD,
    SERVER,
    SimulatedContainer,
    SimulatedEngine,
    description,
    mount,
    printing,
)

STOPPED = {"Running": False}


def listed(name, pid=0, source="/other", **config):
    described = description(name, **config)
    return dict(described, State={"Running": bool(pid), "Pid": pid}, Mounts=[{"Source": source}])


@pytest.fixture
def find(monkeypatch, tmpdir):
    """Search among some containers. The processes 5 and 6 are servers, and each process has a namespace of its own."""

    def namespace(pid, kind="mnt"):
        if not pid:
            return None
        return "root" if kind == "user" else "mnt:{0}".format(pid)

    monkeypatch.setattr(discovery, "namespace", namespace)
    monkeypatch.setattr(discovery, "pids_named", lambda _program: [5, 6])
    monkeypatch.setattr(discovery, "_is_contained_server", lambda *_arguments: True)
    monkeypatch.setattr(procfs, "units", lambda _pid: [])

    def find(name, containers, bound=None):
        engine = SimulatedEngine()
        engine.containers = lambda: containers
        monkeypatch.setattr(discovery, "_engines", lambda *_arguments: [engine])
        if bound:
            binding = {"name": bound, "engine": "docker", "program": "influxd", "mounts": [mount("/nowhere", "/data")]}
            write_json(str(tmpdir / "container.json"), binding)
        _engine, container, _program, others = discovery.find(name, ["influxd"], str(tmpdir))
        return [described["Name"][1:] for described in [container] + others]

    return find


@pytest.mark.parametrize(
    "name,containers,bound,expected",
    [
        (None, [listed("a"), listed("b", 5)], None, ["b", "a"]),
        (None, [listed("a"), listed("app", 9, Env=[])], None, ["a", "app"]),
        (None, [listed("a", 5, Env=[]), listed("test", 6, Labels={"DBFLEET_TEST": ""})], None, ["a"]),
        ("a", [listed("a"), listed("b", 5)], None, ["a", "b"]),
        (None, [listed("a"), listed("b", 5, "/nowhere")], "a", ["a", "b"]),
        (None, [listed("a", 5), listed("renamed", 6, "/nowhere")], "former", ["renamed", "a"]),
    ],
)
def test_the_container_is_the_named_the_bound_or_the_serving_one(find, name, containers, bound, expected):
    assert find(name, containers, bound) == expected


@pytest.mark.parametrize(
    "name,containers,bound,message",
    [
        (None, [], None, "No container runs influxdb"),
        ("b", [listed("a", 5)], None, "No container named b runs"),
        (None, [listed("b", 5), listed("a", 6)], None, "Several containers have a server: a, b"),
        ("b", [listed("a", 5), listed("b", 6)], "a", "holds the state of the container a"),
        (None, [listed("b", 0, "/nowhere")], "a", "holds the state of the container a"),
        (None, [listed("a", 5, Labels={"com.hashicorp.nomad.alloc_id": "1"})], None, "under Nomad.*through its job"),
    ],
)
def test_an_unclear_or_managed_container_is_refused(find, name, containers, bound, message):
    with pytest.raises(FleetError, match=message):
        find(name, containers, bound)


def test_a_container_that_its_stop_removed_is_known_from_the_state(find, tmpdir):
    write_json(str(tmpdir.ensure("stage/container.json")), {"container": listed("a", 5)})
    assert find(None, [listed("b", 6)], "a") == ["a", "b"]


def test_each_product_has_its_own_bound_container(find, tmpdir):
    write_json(str(tmpdir / "container.json"), {"name": "couch", "engine": "docker", "program": "beam.smp"})
    assert find(None, [listed("b", 6)]) == ["b"]
    write_json(str(tmpdir / "container-influxdb.json"), {"name": "a", "engine": "docker", "program": "influxd"})
    assert find(None, [listed("b", 6), listed("a")]) == ["a", "b"]


@pytest.mark.parametrize(
    "name,dockerd,conmon,bound,expected",
    [
        (None, [], [], [], []),
        (None, [{"pid": "self"}], [5], [], ["docker", "podman"]),
        (None, [{"pid": NO_PID}], [], ["podman"], ["podman"]),
        ("db", [], [], [], ["podman"]),
    ],
)
def test_an_idle_engine_is_not_queried(monkeypatch, name, dockerd, conmon, bound, expected):
    monkeypatch.setattr(procfs, "find", lambda _program: dockerd)
    monkeypatch.setattr(discovery, "pids_named", lambda _program: conmon)
    monkeypatch.setattr(os.path, "isdir", lambda _path: True)
    assert [engine.name for engine in discovery._engines(name, bound)] == expected


def test_a_process_of_the_host_is_no_contained_server():
    assert not discovery._is_contained_server(os.getpid(), "influxd")
    assert not discovery._is_contained_server(NO_PID, "influxd")


class Node(object):
    """Runs node_container on a plain container, whose next one would be self.successor."""

    def __init__(self, monkeypatch, tmpdir):
        self.tmpdir = tmpdir
        self.engine = SimulatedEngine()
        self.described = self.engine.objects["db"] = description(Hostname="tsdb")
        self.successor = self.described
        self.process = SERVER
        monkeypatch.setattr(os, "geteuid", lambda: 0)
        monkeypatch.setattr(view, "DIRECTORY", str(tmpdir / "run"))
        monkeypatch.setattr(discovery, "_engines", lambda *_arguments: [self.engine])
        monkeypatch.setattr(discovery, "pids_named", lambda _program: [])
        monkeypatch.setattr(self.engine, "containers", lambda: [self.described])
        monkeypatch.setattr(unit, "find", lambda _described: "")
        monkeypatch.setattr(runtime, "Engine", lambda _name: self.engine)
        monkeypatch.setattr(runtime.Container, "server", lambda _self: self.process)
        monkeypatch.setattr(runtime.Container, "invocation", lambda _self: {"args": ["influxd"], "account": [0, 0]})
        monkeypatch.setattr(plain.Plain, "forecast", lambda *_arguments: comparison.Forecast(self.successor, []))

    def inspect(self, check_mode=False, **params):
        defaults = {"name": None, "programs": ["influxd"], "image": None, "version": None, "pull": False, "wait": 0}
        defaults.update(survey=True, variables=None, state_dir=str(self.tmpdir))
        return inspection.inspect(dict(defaults, **params), check_mode)


def test_the_result_names_each_difference_by_its_weight(monkeypatch, tmpdir):
    node = Node(monkeypatch, tmpdir)
    node.successor = description(host_config={"Memory": 1, "LogConfig": {"Type": "local"}}, Hostname="other")
    result = node.inspect(image=NEW)
    expected = {
        "running": "1.8.10",
        "reference": OLD,
        "obstacle": "",
        "pending": ["the host name (tsdb -> other)"],
        "pending_others": ["the setting Memory"],
        "pending_defaults": ["the setting LogConfig"],
        "changing": {"name": False, "cookie": False},
        "unsaved_bytes": 1,
    }
    assert {key: result[key] for key in expected} == expected
    assert (result["selection"]["expected"], result["selection"]["was_down"]) == (["the setting Memory"], False)
    result = node.inspect(survey=False)
    assert (result["pending"], result["changing"], result["unsaved_bytes"]) == ([], {}, 0)


def test_a_definition_whose_version_only_a_registry_knows_is_a_vital_difference(monkeypatch, tmpdir):
    node = Node(monkeypatch, tmpdir)
    node.engine.objects["db-dbfleet-next"] = dict(description(Image="influxdb:latest"), Image="gone")
    result = node.inspect()
    assert result["pending"] == ["the image (influxdb:1.8.10 -> influxdb:latest)"]
    assert result["selection"]["version"] == "1.8.10"


def test_an_unusable_definition_is_an_obstacle_and_no_failure(monkeypatch, tmpdir):
    node = Node(monkeypatch, tmpdir)
    node.described["Config"]["Labels"]["io.podman.compose.project"] = "p"
    assert "lacks its files" in node.inspect()["obstacle"]


def test_a_stopped_server_needs_its_saved_state_and_gets_its_view_and_image_back(monkeypatch, tmpdir):
    node = Node(monkeypatch, tmpdir)
    node.process = None
    with pytest.raises(FleetError, match="No server runs in the container db"):
        node.inspect()
    tmpdir.ensure("stage/view/etc/a.conf")
    old = node.engine.objects.pop("old")
    write_json(str(tmpdir / "stage/container.json"), {"container": node.engine.objects.pop("db"), "image": old})
    write_json(tmpdir.ensure("stage/a.image.tar").strpath[:-4], {"id": "old", "reference": OLD})
    node.engine.replies["load"] = lambda _arguments: node.engine.objects.update(old=old) or printing("")
    assert node.inspect(check_mode=True)["selection"]["was_down"]
    assert tmpdir.join("run/db/etc/a.conf").exists() and "old" not in node.engine.objects
    node.inspect()
    assert "old" in node.engine.objects


@pytest.mark.parametrize(
    "path,text,is_edited",
    [
        ("/etc/a.ini", "a = 2\n", True),
        ("/etc/a.ini", "a = 1\n\n-name couchdb@n1\n", False),
        ("/etc/untouched.ini", "a = 2\n", False),
        ("/run/secrets/pw", "a = 2\n", False),
    ],
)
def test_a_file_that_was_edited_in_the_container_is_named(tmpdir, path, text, is_edited):
    container = SimulatedContainer(tmpdir)
    container.engine.replies = {
        "container diff": printing("C /etc/a.ini\nA /run/secrets/pw\n"),
        "run": printing("a = 1"),
    }
    tmpdir.ensure("view" + path).write(text)
    edited = losses.edited_files(container, description(Env=["NODENAME=n1"]), {"Id": "old"})
    assert edited == ([path] if is_edited else [])


@pytest.mark.parametrize(
    "arguments,environment,mounts,changing",
    [
        ("beam -noshell", [], [], []),
        ("beam -name couchdb@db.example", [], [], ["cookie"]),
        ("beam -sname couchdb", [], [], ["cookie", "name"]),
        ("beam -name c@0123456789ab.example -setcookie x", [], [], ["name"]),
        ("beam -name c@db", ["COUCHDB_ERLANG_COOKIE=x"], [], []),
        ("beam -name c@db", [], [mount("/srv", "/opt/couchdb")], []),
    ],
)
def test_what_couchdb_takes_from_its_container_would_change(tmpdir, arguments, environment, mounts, changing):
    container = SimulatedContainer(tmpdir, mounts=mounts)
    container.started_as["args"] = arguments.split()
    container.engine.replies["container diff"] = printing("A /opt/couchdb/.erlang.cookie\n")
    identity = losses.erlang_identity(container, description(Hostname=ID[:12], Env=environment))
    assert identity == {"name": "name" in changing, "cookie": "cookie" in changing}


@pytest.mark.parametrize("port,address", [(8086, ""), (5984, "10.0.0.2")])
def test_a_pod_has_the_ports_and_the_address(port, address):
    ports = {"8086/tcp": [{"HostPort": "18086"}], "8088/tcp": None, "5984/udp": [{"HostPort": "1"}]}
    networks = {"a": {"IPAddress": "10.0.0.3"}, "b": {"IPAddress": "10.0.0.2"}, "c": {"IPAddress": ""}}
    infra = dict(description("infra"), NetworkSettings={"Ports": ports, "Networks": networks})
    member = description(host_config={"NetworkMode": "container:infra"})
    assert surroundings.network(member, [infra], port) == {"ports": {"8086": 18086}, "address": address}


@pytest.mark.parametrize(
    "mode,unit_name,moving",
    [("bridge", "", True), ("container:infra", "", False), ("container:infra", "a.service", True)],
)
def test_a_chosen_port_moves_if_its_container_is_replaced(tmpdir, mode, unit_name, moving):
    container = SimulatedContainer(tmpdir, unit=unit_name, files=[])
    network = {"Ports": {"8086/tcp": [{"HostPort": "40000"}]}}
    container.engine.objects["infra"] = dict(description("infra"), NetworkSettings=network)
    described = dict(description(host_config={"NetworkMode": mode}), NetworkSettings=network, Pod="p")
    assert surroundings.for_clients(container, described)["moving_ports"] == ({"8086/tcp": 40000} if moving else {})


def test_running_containers_that_are_tied_to_the_id_are_named():
    others = [
        description("shares", {"NetworkMode": "container:" + ID}),
        description("links", {"Links": ["/db:/links/db"]}),
        description("links-other", {"Links": ["/db2:/links/db"]}),
        dict(description("requires"), Dependencies=[ID]),
        dict(description("stopped", {"NetworkMode": "container:db"}), State=STOPPED),
    ]
    assert surroundings.dependents(description(), others) == ["links", "requires", "shares"]


@pytest.mark.parametrize(
    "labels,environment,expected",
    [
        ({"io.containers.autoupdate": "registry"}, [], ["podman auto-update", "Watchtower"]),
        ({}, ["WATCHTOWER_MONITOR_ONLY=True"], []),
        ({}, ["WATCHTOWER_MONITOR_ONLY=false"], ["Watchtower"]),
        ({surroundings.WATCHTOWER + "monitor-only": "true"}, [], []),
        ({surroundings.WATCHTOWER + "enable": "true"}, ["WATCHTOWER_LABEL_ENABLE=1"], ["Watchtower"]),
    ],
)
def test_an_updater_counts_if_it_would_act(labels, environment, expected):
    others = [description(Image="a/watchtower", Env=environment), dict(description(Image="ouroboros"), State=STOPPED)]
    assert [name for name, _source in surroundings.updaters(description(Labels=labels), others)] == expected


@pytest.mark.parametrize(
    "engine,policy,unit_name,result,expected",
    [
        ("docker", "always", "", FAILURE, True),
        ("docker", "on-failure", "", printing(""), False),
        ("podman", "unless-stopped", "", printing(""), True),
        ("podman", "always", "", FAILURE, False),
        ("podman", "no", "a.service", printing("WantedBy=a.target\nRequiredBy=\n"), True),
        ("docker", "always", "a.service", printing("WantedBy=\nRequiredBy=\n"), False),
    ],
)
def test_a_container_starts_at_boot_by_its_unit_or_its_policy(monkeypatch, engine, policy, unit_name, result, expected):
    monkeypatch.setattr(surroundings, "run_command", lambda _argv: result)
    described = description(host_config={"RestartPolicy": {"Name": policy}})
    assert surroundings.starts_at_boot(engine, described, unit_name) is expected
