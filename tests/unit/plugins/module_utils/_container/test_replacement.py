# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""How a container without Compose gets its successor: as its own definition, or from a unit."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import os

import pytest

from ansible_collections.dbfleet.upgrade.plugins.module_utils._container import (
    definitions,
    docker_api,
    docker_create,
    plain,
    podman_create,
    probe_container,
    run_options,
    unit,
    unit_command,
)
from ansible_collections.dbfleet.upgrade.plugins.module_utils._errors import FleetError
from ansible_collections.dbfleet.upgrade.plugins.module_utils._host import procfs
from ansible_collections.dbfleet.upgrade.plugins.module_utils._host.store import write_json
from ansible_collections.dbfleet.upgrade.plugins.module_utils._runtime import description as settings_of
from ansible_collections.dbfleet.upgrade.plugins.module_utils._runtime import view
from ansible_collections.dbfleet.upgrade.tests.unit.plugins.module_utils._runtime.simulator import (
    FAILURE,
    ID,
    NEW,
    OLD,
    SimulatedContainer,
    SimulatedEngine,
    description,
    printing,
)

NEXT = "db-dbfleet-next"


@pytest.fixture(autouse=True)
def api(monkeypatch, tmpdir):
    """Docker's API, which creates a container as requested, but with the settings in engine.drift."""

    def send(engine, _method, path, body):
        engine.commands.append(path)
        engine.body = body
        if "name=" in path:
            name, image = path.partition("name=")[2], engine.objects[body["Image"]]
            host_config = dict(body["HostConfig"], **getattr(engine, "drift", {}))
            created = description(name, host_config, Image=body["Image"], Labels=body["Labels"], **image["Config"])
            engine.objects[name] = dict(created, Image=image["Id"])
        return docker_api.Response(201, [], b"{}")

    monkeypatch.setattr(docker_api, "send", send)
    monkeypatch.setattr(view, "DIRECTORY", str(tmpdir))


def test_a_successor_is_created_before_the_stop_and_renamed_after_it(tmpdir):
    container = SimulatedContainer(tmpdir)
    definition = definitions.definition_of(container)
    definition.set_image(NEW)
    assert (definition.reference(), definition.image()["Id"]) == (NEW, "new")
    definition.replace()
    assert container.engine.commands == ["/containers/create?name=" + NEXT, "rm db", "rename {0} db".format(NEXT)]


def test_the_running_image_needs_no_successor(tmpdir):
    container = SimulatedContainer(tmpdir)
    definition = definitions.definition_of(container)
    definition.set_image(NEW)
    definition.set_image(OLD)
    definition.replace()
    assert container.engine.commands[1:] == ["rm " + NEXT]
    assert definition.reference() == OLD


@pytest.mark.parametrize("method,argument", [("set_image", NEW), ("rehearse", NEW), ("forecast", description())])
def test_a_successor_that_differs_is_refused_and_removed(tmpdir, method, argument):
    container = SimulatedContainer(tmpdir)
    call = getattr(definitions.definition_of(container), method)
    call(argument)
    container.engine.drift = {"Memory": 1, "LogConfig": {"Type": "local"}}
    with pytest.raises(FleetError, match=r"would differ from db in: the setting Memory\."):
        call(argument)
    assert [name for name in container.engine.objects if name.startswith("db")] == ["db"]


def test_a_relabelling_successor_is_created_again_once_the_old_container_is_gone(tmpdir):
    container = SimulatedContainer(tmpdir, described=description(host_config={"Binds": ["/d:/d:Z", "/e:/e"]}))
    definition = definitions.definition_of(container)
    definition.set_image(NEW)
    assert container.engine.body["HostConfig"]["Binds"] == ["/d:/d:rw", "/e:/e"]
    definition.replace()
    assert container.engine.commands[1:] == ["rm db", "/containers/create?name=db", "rm " + NEXT]
    assert container.engine.body["HostConfig"]["Binds"] == ["/d:/d:Z", "/e:/e"]


def test_a_container_that_removed_itself_is_created_again(tmpdir):
    container = SimulatedContainer(tmpdir)
    saved = {"container": container.engine.objects.pop("db"), "image": container.engine.objects["old"]}
    write_json(str(tmpdir / "stage/container.json"), saved)
    definitions.definition_of(container).replace()
    assert container.inspect()["Image"] == "old"


@pytest.mark.parametrize("is_gone", [True, False])
def test_a_failed_removal_counts_only_if_the_container_stays(tmpdir, monkeypatch, is_gone):
    monkeypatch.setattr(plain, "wait_until", lambda condition, _seconds: condition())
    container = SimulatedContainer(tmpdir)
    definition = definitions.definition_of(container)
    definition.set_image(NEW)
    container.engine.replies["rm db"] = FAILURE
    if is_gone:
        del container.engine.objects["db"]
        definition.replace()
    else:
        with pytest.raises(FleetError, match="docker rm failed: it broke"):
            definition.replace()
    assert container.engine.commands[-1].startswith("rename") == is_gone


def test_podman_repeats_its_command_and_connects_later_networks(tmpdir):
    def described(name, **networks):
        command = ["podman", "run", "--name", "db", "--pod", "new:p", OLD]
        result = description(name, {"NetworkMode": "bridge"}, CreateCommand=command)
        return dict(result, NetworkSettings={"Networks": networks})

    def create(arguments):
        engine.objects[arguments[2]] = described(arguments[2])
        if "probe" in arguments[2]:
            engine.objects[arguments[2]]["Config"]["Labels"] = {"DBFLEET_TEST": ""}
        return printing("")

    def connect(arguments):
        engine.objects[arguments[-1]] = described(arguments[-1], back={"Aliases": ["tsdb"]})
        return printing("")

    container = SimulatedContainer(tmpdir, "podman", described("db", back={"Aliases": [ID[:12], "tsdb"]}))
    engine = container.engine
    engine.replies = {"create": create, "network connect": connect}
    definition = definitions.definition_of(container)
    definition.rehearse(OLD)
    assert "--volume={0}/view:/.dbfleet:ro".format(tmpdir) in engine.commands[1]
    del engine.commands[:]
    definition.set_image(NEW)
    definition.replace()
    assert [command for command in engine.commands if command != "run --help"] == [
        "create --name {0} --pod p {1}".format(NEXT, NEW),
        "network connect --alias=tsdb back " + NEXT,
        "rm db",
        "create --name db --pod p " + OLD,  # the simulator shows this image for every container
        "network connect --alias=tsdb back db",
        "rm " + NEXT,
    ]


def test_podman_needs_a_recorded_command(tmpdir):
    with pytest.raises(FleetError, match="no run command on record"):
        definitions.definition_of(SimulatedContainer(tmpdir, "podman")).edits(NEW)


def test_the_volumes_of_a_pod_are_not_repeated():
    engine, volume = SimulatedEngine("podman"), {"Name": ID, "Source": "/v", "Destination": "/data"}
    engine.objects["infra"] = dict(description(), Mounts=[volume])
    model = dict(description(CreateCommand=["podman", "run", OLD]), Mounts=[volume])
    for pod, volumes in [("", [ID + ":/data"]), ("p", [])]:
        model.update(Pod=pod, Dependencies=["infra"])
        command = podman_create.command_like(engine, model, {"Env": []}, "db", NEW)
        assert run_options.values(command.options, "volume") == volumes


def test_a_copy_on_docker_keeps_anonymous_volumes_and_every_network():
    model = description(host_config={"NetworkMode": "default", "PortBindings": {"8086/tcp": []}})
    model["Mounts"] = [{"Name": ID, "Destination": "/data", "RW": True}]
    model["NetworkSettings"]["Networks"] = {"back": {"Aliases": [ID[:12], "tsdb"], "IPAddress": "10.0.0.2"}}
    request = docker_create.request_like(model, {"Labels": {}, "ExposedPorts": {}}, "db", NEW)
    volume = {"Type": "volume", "Source": ID, "Target": "/data", "ReadOnly": False}
    assert (request.body["HostConfig"]["Mounts"], request.body["ExposedPorts"]) == ([volume], {"8086/tcp": {}})
    assert request.networks == {"back": {"Aliases": ["tsdb"]}}
    engine = SimulatedEngine()
    docker_create.create(engine, request)
    assert engine.commands == ["/containers/create?name=db", "/networks/back/connect", "network disconnect bridge db"]


@pytest.mark.parametrize("body,message", [(b'{"message": "no space"}', "no space"), (b"<html>", "HTTP 500")])
def test_the_apis_refusal_is_an_error(monkeypatch, body, message):
    monkeypatch.setattr(docker_api, "send", lambda *_arguments: docker_api.Response(500, [], body))
    with pytest.raises(FleetError, match="cannot create the new container: " + message):
        docker_api.post(SimulatedEngine(), "/", {})


@pytest.mark.parametrize(
    "option,value,text",
    [
        ("volume", "/t", "an anonymous volume"),
        ("volume", "/nowhere:/t:ro,rshared", "/nowhere, read-only, rshared"),
        ("mount", "type=bind,source=d,target=/t,readonly", "/nowhere/d, read-only"),
        ("mount", "src=v,dest=/t,rw=false,subpath=/s", "the volume v, s, read-only"),
        ("mount", "src=v,dst=/t,ro=false", "the volume v"),
    ],
)
def test_a_mount_of_a_command_is_described_but_never_made(tmpdir, option, value, text):
    container, probe = SimulatedContainer(tmpdir), "db-dbfleet-probe"

    def create(_arguments):
        container.engine.objects[probe] = description(probe, Labels={"DBFLEET_TEST": ""})
        return printing("")

    create([])  # a killed process has left it
    container.engine.replies["create"] = create
    command = run_options.parse(["docker", "run", "--" + option, value, "--env-file", "e", "--pidfile", "p", OLD], "")
    named = settings_of.settings(probe_container.of_command(container, command, "old", {}, "/nowhere"))
    assert (named["the mount at /t"], named["the name"]) == (text, "chosen at each start")
    creation = "create --name {0} --label=DBFLEET_TEST --env-file /nowhere/e old".format(probe)
    assert container.engine.commands == ["rm --volumes " + probe, creation, "rm --volumes " + probe]


def with_unit(monkeypatch, tmpdir, text, name="db.service"):
    tmpdir.join(name).write(text)
    monkeypatch.setattr(unit, "files_of", lambda _unit: [str(tmpdir / name)])
    return definitions.definition_of(SimulatedContainer(tmpdir, unit="db.service"))


@pytest.mark.parametrize(
    "text,kind,pulls",
    [
        ("docker run --name db " + OLD, unit.Unit, False),
        ("docker run --pull=always --name db " + OLD, unit.Unit, True),
        ("docker start -a db", plain.Plain, False),
    ],
)
def test_a_unit_is_the_definition_if_it_creates_the_container(monkeypatch, tmpdir, text, kind, pulls):
    definition = with_unit(monkeypatch, tmpdir, text)
    assert (definition.__class__, definition.pulls) == (kind, pulls)


@pytest.mark.parametrize(
    "name,text,message",
    [
        ("db.service", "docker start " + ID, "cannot be changed safely"),
        ("db.service", "/usr/local/bin/start", "cannot be changed safely"),
        ("db.service", "docker run " + OLD, "another name at each start"),
        ("db@.service", "docker run --name db " + OLD, "is a template"),
    ],
)
def test_a_unit_that_cannot_follow_is_refused(monkeypatch, tmpdir, name, text, message):
    with pytest.raises(FleetError, match=message):
        with_unit(monkeypatch, tmpdir, text, name)


def test_an_image_in_several_places_is_refused(monkeypatch, tmpdir):
    definition = with_unit(monkeypatch, tmpdir, "TAG=1.8.10\ndocker run --name db influxdb:$TAG")
    assert definition.edits(OLD) == {}
    with pytest.raises(FleetError, match="spread over several places"):
        definition.edits("mirror.example/" + NEW)
    tmpdir.join("pull.conf").write("docker pull " + OLD)
    definition.files.append(str(tmpdir / "pull.conf"))
    with pytest.raises(FleetError, match="spread over several places"):
        definition.edits(NEW)


def test_the_last_command_with_the_image_creates_the_container(monkeypatch, tmpdir):
    lines = ["docker run --name setup " + OLD, "docker run --name db " + OLD, "docker run --name other busybox"]
    invocations = [unit_command.Invocation(line.split(), {}, "/") for line in lines]
    monkeypatch.setattr(unit_command, "creating", lambda *_arguments: invocations)
    monkeypatch.setattr(probe_container, "of_command", lambda _container, command, *_others: command.options[0].value)
    definition = with_unit(monkeypatch, tmpdir, lines[1])
    assert definition.forecast(description()) == ("db", [])
    del invocations[:]
    assert definition.forecast(description()) == ({}, [])
    monkeypatch.setattr(procfs, "process", lambda pid: procfs.Process(pid, 0, 1.0, False))
    assert definition.forecast(description()) == ({}, ["whatever was edited in " + definition.files[0]])


@pytest.mark.parametrize(
    "start,triggered_by,attached_in,expected",
    [
        ("docker run --name db influxdb ", "", "other.service", "db.service"),
        ("podman start -a db ", "", None, "db.service"),
        ("docker run --rm influxdb:1.8.10 ", "", None, "db.service"),
        ("docker run --name db2 influxdb:1.8.10 ", "", None, ""),
        ("docker start db ", "nightly.timer", None, ""),
        ("/usr/local/bin/start ", "", "script.service", "script.service"),
        ("/usr/local/bin/start ", "", "sshd.service", ""),
    ],
)
def test_the_unit_that_starts_a_container_is_found(monkeypatch, start, triggered_by, attached_in, expected):
    shown = "Id=a.service\n\nId=db.service\nExecStart={0};\nTriggeredBy={1}\n".format(start, triggered_by)
    monkeypatch.setattr(unit, "run_command", lambda _argv: printing(shown))
    monkeypatch.setattr(procfs, "pids", lambda: [5])
    monkeypatch.setattr(procfs, "command_line", lambda _pid: ["docker", "start", "-a", "db"])
    monkeypatch.setattr(procfs, "service_unit", lambda _pid: attached_in)
    monkeypatch.setattr(os.path, "isdir", lambda _path: True)
    assert unit.find(description()) == expected
    assert unit.find(description(Labels={"PODMAN_SYSTEMD_UNIT": "own.service"})) == "own.service"


@pytest.mark.parametrize(
    "source,main_files", [("", ["db.service"]), ("db.container", ["db.container", "db.container.d/a.conf"])]
)
def test_a_units_files_include_its_environment_and_its_script(monkeypatch, tmpdir, source, main_files):
    others = ["drop.conf", "unit.env", "run.env", "start.sh"]
    expected = [str(tmpdir.ensure(name)) for name in main_files + others]
    tmpdir.join("binary").write("x" * (1 << 16))
    shown = (
        "SourcePath={1}\nFragmentPath={0}/db.service\nDropInPaths={0}/drop.conf {0}/gone.conf\n"
        "EnvironmentFiles={0}/unit.env\nExecStart=path={0}/start.sh --env-file={0}/run.env\nExecStart=path={0}/binary\n"
    ).format(tmpdir, tmpdir / source if source else "")
    monkeypatch.setattr(unit, "run_command", lambda _argv: printing(shown))
    assert unit.files_of("db.service") == expected


def test_quadlet_says_which_command_it_would_generate(monkeypatch, tmpdir):
    texts = ["", "[Service]\nExecStart=:@/usr/bin/podman name run -e $A influxdb\n"]

    def run(argv):
        if "--no-kmsg-log" not in argv:
            return printing("Id=made-up.service\nSourcePath=/q/db.container\n" if argv[1] == "show" else "")
        text = texts.pop()
        if text:
            tmpdir.join(os.path.basename(argv[-1]), "made-up.service").write(text)
        return FAILURE

    monkeypatch.setattr(unit_command, "run_command", run)
    (invocation,) = unit_command.creating(SimulatedEngine("podman"), "made-up.service")
    assert invocation.words == ["/usr/bin/podman", "run", "-e", "$A", "influxdb"]
    with pytest.raises(FleetError, match="Quadlet no longer makes"):
        unit_command.creating(SimulatedEngine("podman"), "made-up.service")
    assert tmpdir.listdir() == []
