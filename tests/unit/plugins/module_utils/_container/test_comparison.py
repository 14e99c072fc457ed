# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""What a definition would create: the recording of a client, the probe container, and the weight of each difference."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import copy
import json
import os
import socket
from contextlib import closing

import pytest

from ansible_collections.dbfleet.upgrade.plugins.module_utils._container import (
    comparison,
    compose,
    compose_project,
    docker_api,
    docker_create,
    mounts,
    probe_container,
    recorder,
    run_options,
    start_variables,
    unit_command,
)
from ansible_collections.dbfleet.upgrade.plugins.module_utils._container.definition import Definition
from ansible_collections.dbfleet.upgrade.plugins.module_utils._errors import FleetError
from ansible_collections.dbfleet.upgrade.plugins.module_utils._host.command import Result
from ansible_collections.dbfleet.upgrade.plugins.module_utils._runtime import description, view

ID = "a" * 64
RUNNING = {
    "Id": ID,
    "Name": "/db",
    "Image": "old",
    "Config": {"Labels": {}, "Env": ["PW=secret"]},
    "HostConfig": {"NetworkMode": "bridge", "Binds": ["data:/data:Z,ro"]},
    "Mounts": [{"Type": "volume", "Name": "data", "Destination": "/data", "RW": False}],
    "NetworkSettings": {},
}


class Fake(object):
    def __init__(self, **attributes):
        vars(self).update(attributes)


@pytest.fixture
def recording(monkeypatch):
    """Its engine has no image but the running one, and keeps the requests that reach it."""
    reached = []
    real_send = docker_api.send

    def send(engine, method, path, body=None):
        if engine is not reached:
            return real_send(engine, method, path, body)
        reached.append((method, path))
        return docker_api.Response(
            404 if "/images/new" in path else 200, [("Api-Version", "1.45")], b'{"Name": "/app"}'
        )

    monkeypatch.setattr(docker_api, "send", send)
    recording = recorder.Recording(reached, RUNNING)
    with recorder.listening(recording) as address:
        recording.client = Fake(name="docker", socket=lambda: address)
        recording.reached = reached
        yield recording


def test_only_reads_reach_the_engine(recording):
    def send(method, path, body=None):
        return docker_api.send(recording.client, method, "/v1.41" + path, body)

    assert "1.45" in dict(send("HEAD", "/_ping").headers).values() and send("GET", "/images/new/json").status == 200
    send("POST", "/containers/" + "b" * 64 + "/stop")
    send("DELETE", "/networks/back")
    send("POST", "/volumes/create", {"Name": "other"})
    assert docker_api.parsed(send("GET", "/volumes/other").body)["Name"] == "other"
    created = send("POST", "/containers/create?name=" + ID[:12] + "_db", {"HostConfig": {"NetworkMode": "front"}})
    new = docker_api.parsed(created.body)["Id"]
    send("POST", "/networks/back/connect", {"Container": new, "EndpointConfig": {"Aliases": ["tsdb", new[:12]]}})
    assert (
        not recording.is_complete
        and send("POST", "/containers/" + ID + "/stop").status == 500
        and recording.is_complete
    )

    assert {method for method, _path in recording.reached} == {"GET", "HEAD"}
    assert recording.side_effects == [
        "the container app, which would be stopped or changed",
        "the network back, which would be removed",
    ]
    (request,) = recording.requests
    assert (request.name, request.networks) == ("db", {"front": {"Aliases": []}, "back": {"Aliases": ["tsdb"]}})


def test_a_body_may_come_in_chunks(recording):
    with closing(socket.socket(socket.AF_UNIX)) as client:
        client.connect(recording.client.socket()[len("unix://") :])
        client.sendall(
            b"POST /containers/create HTTP/1.1\r\nTransfer-Encoding: chunked\r\n\r\n4\r\n{\"A\"\r\n3\r\n:1}\r\n0\r\n\r\n"
        )
        assert client.recv(12) == b"HTTP/1.1 201"
    assert recording.requests[0].body == {"A": 1}


class Engine(object):
    """Creates one container, which has only the volume of its image."""

    name = "docker"

    def __init__(self):
        self.calls, self.created = [], {}

    def call(self, arguments, environ=None):
        self.calls.append((arguments, environ))
        self.created = {}
        if arguments[0] != "rm":
            self.created = dict(
                copy.deepcopy(RUNNING),
                Name="/db" + probe_container.ENDING,
                Config={"Labels": {probe_container.MARK: ""}},
            )
            self.created["Mounts"] = [{"Type": "volume", "Name": ID, "Destination": "/data", "RW": True}]

    attempt = call

    def inspect(self, _kind, _name):
        return self.created


@pytest.fixture
def runtime(monkeypatch, tmpdir):
    monkeypatch.setattr(view, "DIRECTORY", str(tmpdir))
    return Fake(name="db", engine=Engine())


def test_the_probe_container_of_a_command_gets_no_data_label_or_secret(runtime):
    line = "docker run --name db --label a=b --env PW=secret --volume ./d:/data:ro --mount src=v,dst=/v --mount type=tmpfs,dst=/t influxdb"
    described = probe_container.of_command(runtime, run_options.parse(line.split(), ""), "old", {"X": "1"}, "/nowhere")
    arguments, environ = runtime.engine.calls[0]
    assert (
        " ".join(arguments)
        == "create --name db-dbfleet-probe --label=DBFLEET_TEST --env PW --mount type=tmpfs,dst=/t old"
    )
    assert environ == {"PW": "secret", "X": "1"} and not runtime.engine.created
    named = description.settings(described)
    assert [named["the " + name] for name in ("name", "label a", "mount at /data", "mount at /v")] == [
        "db",
        "=b",
        "/nowhere/d, read-only",
        "the volume v",
    ]


def test_the_probe_container_of_a_request_gets_no_data_label_or_network(runtime, monkeypatch):
    monkeypatch.setattr(docker_api, "post", lambda engine, path, body: engine.call([path], body))
    host_config = {
        "NetworkMode": "n",
        "Binds": ["data:/data:Z"],
        "Mounts": [{"Type": "bind", "Source": "/nowhere", "Target": "/b"}],
    }
    request = docker_create.Request(
        "db", {"HostConfig": host_config, "Labels": {"a": "b"}}, {"n": {"Aliases": ["tsdb"]}}, ""
    )
    named = description.settings(probe_container.of_request(runtime, request, "old"))
    body = runtime.engine.calls[0][1]
    assert (
        body["HostConfig"] == {"NetworkMode": "bridge", "Binds": [], "Mounts": [], "Links": None}
        and "a" not in body["Labels"]
    )
    assert [named["the " + name] for name in ("label a", "mount at /data", "mount at /b", "aliases on n")] == [
        "=b",
        "the volume data",
        "/nowhere",
        "tsdb",
    ]


def test_a_successor_gets_the_option_z_only_with_its_final_name():
    config = {"Labels": {}, "ExposedPorts": {}}
    early = docker_create.defer_relabelling(docker_create.request_like(RUNNING, config, "next", "new")).body
    assert early["HostConfig"]["Binds"] == ["data:/data:ro"]
    final = docker_create.request_like(dict(RUNNING, HostConfig=early["HostConfig"]), early, "db", "new").body
    assert (final["HostConfig"]["Binds"], final["Labels"]) == (["data:/data:Z,ro"], {})


def definition_with(forecast, expected=(), is_serving=True):
    runtime = Fake(
        described=lambda: (RUNNING, {"Config": {}}), server=lambda: is_serving, selection={"expected": expected}
    )
    return Fake(container=runtime, engine=None, forecast=forecast, follows_image=lambda: ["the variable TAG"])


def test_differences_are_weighed_and_show_no_secret():
    other = dict(RUNNING, Name="/other", Config={"Env": ["PW=changed", "TAG=2"]})
    other["HostConfig"] = {"NetworkMode": "bridge", "Memory": 1, "LogConfig": {"Type": "local"}}
    differences = comparison.compare(definition_with(lambda _running: comparison.Forecast(other, ["the network n"])))
    texts = differences.texts(differences.vital, {"the name": ["NAME"]})
    assert texts == ["the name (db -> other; depends on NAME)", "the variable PW", "the network n"]
    assert (differences.acceptable, differences.harmless, differences.gap) == (
        ["the setting Memory"],
        ["the setting LogConfig"],
        "",
    )


@pytest.mark.parametrize(
    "owners,is_serving,values,gap",
    [
        ({"a": "one", "b": "one"}, True, [], ""),
        ({"a": "one", "b": "two"}, True, ["one -> two"], ""),
        ({"a": "one"}, True, ["one -> " + comparison.GONE], ""),
        ({"b": "two"}, True, [comparison.GONE + " -> two"], ""),
        ({}, True, [comparison.GONE + " -> " + comparison.GONE], ""),
        ({"b": "two"}, False, [], "the container whose network it used no longer exists"),
    ],
)
def test_the_owner_of_a_borrowed_network_is_compared(owners, is_serving, values, gap):
    running, other = [dict(RUNNING, HostConfig={"NetworkMode": "container:" + owner}) for owner in "ab"]
    definition = definition_with(lambda _running: comparison.Forecast(other, []), is_serving=is_serving)
    definition.container.described = lambda: (running, {"Config": {}})
    definition.engine = Fake(inspect=lambda _kind, name: {"Name": owners[name]} if name in owners else {})
    differences = comparison.compare(definition)
    assert (list(differences.values.values()), differences.gap) == (values, gap)
    assert differences.vital == [comparison.NETWORK_OWNER] * len(values)


@pytest.mark.parametrize("is_serving", [True, False])
def test_only_a_running_server_shows_that_a_script_was_not_edited(is_serving):
    definition = definition_with(lambda _running: comparison.Forecast({}, []), is_serving=is_serving)
    assert ("were not edited" in comparison.compare(definition).gap) == is_serving


def test_a_resumed_change_is_compared_before_the_stop():
    runtime = definition_with(None).container
    vars(runtime).update(inspect=lambda: RUNNING, engine=Fake(inspect=lambda _kind, name: {"Id": name}))
    definition = Definition(runtime, RUNNING)
    vars(definition).update(
        reference=lambda: "old", forecast=lambda _running: comparison.Forecast({}, ["the network n"])
    )
    definition.require_compared()
    definition.reference = lambda: "new"
    with pytest.raises(FleetError, match="the network n"):
        definition.require_compared()
    runtime.selection["image"] = "new"  # it ran in preflight, so this is an automatic rollback
    definition.require_compared()


def test_a_compose_that_bypasses_the_recording_gets_no_up(runtime, monkeypatch):
    monkeypatch.setattr(docker_api, "send", lambda *_arguments: None)
    monkeypatch.setattr(compose.procfs, "pids", list)
    service, calls = service_with(""), []
    vars(service._project).update(is_version_1=False, known_variables=set)
    service._project.run = lambda words, _environ=None: calls.append(words) or Result(0, "", "")
    with pytest.raises(FleetError, match="ignores DOCKER_HOST"):
        service.forecast(RUNNING)
    assert calls == [["up", "--help"], ["ps", "--quiet", "db"]]


def test_only_the_differences_of_preflight_may_remain():
    def forecast(_running):
        return comparison.Forecast(dict(RUNNING, HostConfig={"NetworkMode": "bridge", "Memory": 1}), [])

    comparison.require_as_planned(definition_with(forecast, ["the setting Memory"]))
    with pytest.raises(FleetError, match="the setting Memory"):
        comparison.require_as_planned(definition_with(forecast))


def test_a_failed_forecast_is_an_error_unless_the_server_is_down():
    def fail(_running):
        raise FleetError("no such pod")

    assert comparison.compare(definition_with(fail, is_serving=False)).gap == "no such pod"
    with pytest.raises(FleetError):
        comparison.compare(definition_with(fail))


def service_with(usage, **service):
    project = Fake(
        files=[],
        environ={},
        service="db",
        model=lambda: {"services": {"db": service}},
        run=lambda _words: Result(0, usage, ""),
    )
    return compose.Compose(Fake(engine=None), RUNNING, project)


@pytest.mark.parametrize("usage,has_option", [("--no-start\n--pull string", True), ("--no-start\n--quiet-pull", False)])
def test_compose_gets_the_pull_option_only_if_it_has_one(usage, has_option):
    assert ("--pull" in service_with(usage)._recorded_arguments()) == has_option


def test_a_pull_that_cannot_be_turned_off_is_refused():
    with pytest.raises(FleetError, match="remove pull_policy"):
        service_with("", pull_policy="always")._recorded_arguments()


def test_the_variable_of_a_secret_is_required():
    service = service_with("", secrets=[{"source": "pw"}])
    model = dict(service._project.model(), secrets={"pw": {"environment": "PW"}})
    vars(service._project).update(model=lambda: model, known_variables=lambda: {"PW"})
    service._require_content_variables()
    service._project.known_variables = set
    with pytest.raises(FleetError, match="give PW in fleet_container_variables"):
        service._require_content_variables()


def test_a_directory_that_was_replaced_on_the_host_is_a_problem(monkeypatch, tmpdir):
    monkeypatch.setattr(mounts.procfs, "mounts", lambda: {"/": "ext4"})
    used = str(tmpdir.mkdir("used"))

    def problem(source):
        mount = {"Type": "bind", "Source": source, "Destination": used, "RW": True}
        return mounts.describe(None, dict(RUNNING, Mounts=[mount], State={"Running": True, "Pid": os.getpid()}))[0][
            "problem"
        ]

    assert problem(used) == ""
    assert "no longer at" in problem(str(tmpdir.mkdir("new"))) and "no longer at" in problem(str(tmpdir / "gone"))


def test_the_variable_behind_a_difference_is_found_by_trying_it():
    def model_with(name="", value=""):
        ports = [{"target": 8086, "published": value if name == "PORT" else "8086"}, {"target": 8088}]
        return {
            "services": {
                "db": {"ports": ports, "environment": {"A": name == "B", "PASSED": None}},
                "app": {"user": name == "UID"},
            }
        }

    service = service_with("")
    vars(service._project).update(
        model=model_with, model_with_variable=model_with, used_variables=lambda: {"PORT", "B", "UID"}
    )
    expected = {
        "the published port 8086/tcp": ["PORT"],
        "the published port 8088/tcp": [],
        "the variable A": ["B"],
        "the variable AA": [],
        "the variable PASSED": ["PASSED"],
        "the user": [],
    }
    assert service.variables_behind(list(expected)) == expected


@pytest.mark.parametrize("requested,is_same", [("10.0.0.2", True), ("10.0.0.3", False)])
def test_podman_shows_a_requested_address_only_by_having_it(requested, is_same):
    running = dict(
        RUNNING, State={"Running": True, "Pid": 5}, NetworkSettings={"Networks": {"n": {"IPAddress": "10.0.0.2"}}}
    )
    endpoint = {"IPAMConfig": {"IPv4Address": requested}}
    probe_container._as_podman_shows({"HostConfig": {}, "NetworkSettings": {"Networks": {"n": endpoint}}}, {}, running)
    assert (endpoint["IPAMConfig"] is None) == is_same


def test_the_output_of_docker_compose_1_is_read():
    text = "services:\n  db:\n    environment:\n      A: 'b: c'\n    image: influxdb:1.8.10\n"
    text += "    ports:\n    - target: 1\n      x: y\nvolumes:\n  d: {}\n"
    service = {"environment": {"A": "b: c"}, "image": "influxdb:1.8.10", "ports": "- target: 1\n  x: y"}
    assert compose_project.outline(text) == {"services": {"db": service}, "volumes": {}}


def test_a_units_command_is_read_from_its_files(monkeypatch, tmpdir):
    tmpdir.join("db.env").write("ON=127.0.0.1\nOPTIONS=-l a=b\n")
    tmpdir.join("db.service").write(
        "[Service]\nEnvironmentFile={0}/db.env\nWorkingDirectory=/srv\nExecStartPre=-/usr/bin/docker rm -f run\n".format(
            tmpdir
        )
        + 'ExecStart=/usr/bin/env docker run --name %N -e "A=b c" \\\n $OPTIONS -p ${ON}:1:1 influxdb\n'
    )
    shown = "Id=made-up-db.service\nFragmentPath={0}/db.service\n".format(tmpdir)
    monkeypatch.setattr(unit_command, "run_command", lambda argv: Result(0, shown if argv[1] == "show" else "", ""))
    (invocation,) = unit_command.creating(Engine(), "made-up-db.service")
    assert invocation.words == [
        "docker",
        "run",
        "--name",
        "made-up-db",
        "-e",
        "A=b c",
        "-l",
        "a=b",
        "-p",
        "127.0.0.1:1:1",
        "influxdb",
    ]
    assert (invocation.directory, invocation.environ["ON"]) == ("/srv", "127.0.0.1")


def test_start_variables_outlast_a_boot_and_a_run_without_any(tmpdir):
    selection = {"root": str(tmpdir / "run/db"), "state_dir": str(tmpdir), "program": "influxd"}
    saved = tmpdir.mkdir("stage") / "variables.json"
    start_variables.give(selection, {"A": "1"})
    start_variables.save(selection)
    tmpdir.join("run").remove()
    assert start_variables.read(selection) == json.loads(saved.read()) == {"A": "1"} and not saved.stat().mode & 0o077
    start_variables.give(selection, {"A": "of a dry run"})
    assert start_variables.read(selection) == {"A": "of a dry run"}
    start_variables.give(selection, {})
    assert start_variables.read(selection) == {"A": "1"}
