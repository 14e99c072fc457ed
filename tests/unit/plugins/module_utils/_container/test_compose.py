# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""A service of a Compose project, with a simulated Compose. Its files are JSON, but for the unquoted key image."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import contextlib
import json
import os
import string

import pytest

from ansible_collections.dbfleet.upgrade.plugins.module_utils._container import (
    compose,
    compose_files,
    compose_project,
    docker_api,
    isolated,
    plain,
    probe_container,
    recorder,
    start_variables,
)
from ansible_collections.dbfleet.upgrade.plugins.module_utils._container.definitions import definition_of
from ansible_collections.dbfleet.upgrade.plugins.module_utils._errors import FleetError
from ansible_collections.dbfleet.upgrade.plugins.module_utils._host import procfs
from ansible_collections.dbfleet.upgrade.plugins.module_utils._host.command import Result
from ansible_collections.dbfleet.upgrade.plugins.module_utils._runtime import view
from ansible_collections.dbfleet.upgrade.tests.unit.plugins.module_utils._runtime.simulator import (
    FAILURE,
    ID,
    NEW,
    NO_PID,
    OLD,
    Fake,
    SimulatedContainer,
    description,
    printing,
)

CREATE = ("POST", "/containers/create?name=db")
STOP = ("POST", "/containers/{0}/stop".format(ID))
UP = "up --no-deps --no-build --no-start --force-recreate"


class Site(object):
    """A project, and the Compose that runs it. requests: those that its up sends to the engine."""

    def __init__(self, tmpdir):
        self.tmpdir = tmpdir
        self.path = str(tmpdir.mkdir("p") / "compose.yml")
        self.versions = {"docker": "2.26.1", "docker-compose": "1.29.2"}
        self.requests = [CREATE]
        self.up_result = printing("")
        self.config_error = None
        self.commands = []
        self.recording = None

    def service(self, services, env_file="", name="db", engine="docker", **labels):
        text = json.dumps({"services": services, "x-a": 1}, indent=1)
        self.tmpdir.join("p/compose.yml").write(text.replace('"image":', "image:"))
        if env_file:
            self.tmpdir.join("p/.env").write(env_file)
        labels = dict({"project": "p", "service": "db", "config-hash": "h"}, **labels)
        labels.setdefault("project.config_files", "compose.yml")
        labels["project.working_dir"] = os.path.dirname(self.path)
        described = description(name, Labels={compose_project.LABEL + key: value for key, value in labels.items()})
        self.container = SimulatedContainer(self.tmpdir, engine, name=name)
        self.container.engine.objects[name] = described
        return definition_of(self.container)

    @contextlib.contextmanager
    def listening(self, recording, _parent):
        self.recording = recording
        yield "unix:///recorder"

    def run(self, argv, environ, account=None):
        self.commands.append(" ".join(argv))
        if "version" in argv:
            return printing(self.versions.get(argv[0], ""))
        if "--help" in argv:
            return printing("--pull")
        if "--hash" in argv:
            return printing("db new-hash\n")
        if "config" in argv:
            return self._config(argv, environ, account)
        if environ["DOCKER_HOST"] == "unix:///recorder":
            for method, path in self.requests if "up" in argv else [("GET", "/_ping")]:
                self.recording.respond(method, path, b"{}")
        return self.up_result

    def _config(self, argv, environ, overlay):
        if self.config_error and "*" in argv:
            return self.config_error

        def source(path):
            if overlay and overlay._path.decode() == path:
                return overlay._replacement.decode()
            return path

        variables = compose_files.assigned_variables([source(str(self.tmpdir / "p/.env"))])
        text = string.Template(procfs.read_text(source(self.path))).safe_substitute(variables, **environ)
        text = text.replace("image:", '"image":')
        if "json" not in argv:
            return printing("services:\n  db:\n    image: {image}\n".format(**json.loads(text)["services"]["db"]))
        return printing(text)


@pytest.fixture
def site(monkeypatch, tmpdir):
    site = Site(tmpdir)
    monkeypatch.setattr(view, "DIRECTORY", str(tmpdir))
    monkeypatch.setattr(compose_project, "run_command", site.run)
    monkeypatch.setattr(recorder, "listening", site.listening)
    monkeypatch.setattr(docker_api, "send", lambda *_arguments: docker_api.Response(200, [], b"{}"))
    monkeypatch.setattr(probe_container, "of_request", lambda container, _request, _image: container.inspect())
    monkeypatch.setattr(procfs, "pids", list)
    return site


@pytest.mark.parametrize(
    "engine,made_by,versions,program",
    [
        ("docker", "2.1", {"docker": "2.26.1", "docker-compose": "1.29.2"}, "docker compose"),
        ("docker", "1.29", {"docker": "2.26.1", "docker-compose": "1.29.2"}, "docker-compose"),
        ("docker", "1.29", {"docker": "2.26.1", "docker-compose": "v2.3.0"}, "docker compose"),
        ("docker", "2.1", {"docker-compose": "v5.0.0"}, "docker-compose"),
        ("podman", "2.1", {"docker": "2.26.1", "docker-compose": "dev"}, "docker-compose"),
    ],
)
def test_the_compose_that_the_owner_calls_is_used(site, engine, made_by, versions, program):
    site.versions = versions
    assert site.service({"db": {"image": OLD}}, engine=engine, version=made_by).reference() == OLD
    assert site.commands[-1].startswith(program + " --project-name p --project-directory ")


def test_a_project_that_root_cannot_use_is_refused(site):
    with pytest.raises(FleetError, match=r"lacks .*/p/gone\.env on this host"):
        site.service({}, **{"project.environment_file": "gone.env"})
    with pytest.raises(FleetError, match="lacks its files"):
        site.service({}, **{"project.config_files": ""})
    site.container.engine.objects["db"]["Config"]["Labels"].update(
        {"io.podman.compose.project": "p", compose_project.LABEL + "project.config_files": "compose.yml"}
    )
    with pytest.raises(FleetError, match="podman-compose made"):
        definition_of(site.container)
    site.versions = {"docker-compose": "1.29.2"}
    with pytest.raises(FleetError, match="no Compose 2 or later"):
        site.service({})


@pytest.mark.parametrize("name,keeps_name", [("p_db_1", True), ("p-db-1", False)])
def test_a_container_of_compose_1_keeps_its_name(site, name, keeps_name):
    service = site.service({"db": {"image": OLD, "secrets": []}}, name=name)
    assert ("--compatibility" in service.start_command()) == keeps_name
    assert not [command for command in site.commands if "--compatibility config" in command]


@pytest.mark.parametrize("volume,home", [("~/data:/d", "/home/ops"), ("/home/ops/data:/d", "/root")])
def test_the_home_directory_is_that_of_the_projects_owner(site, monkeypatch, volume, home):
    users = [
        Fake(pw_uid=999, pw_dir="/home"),
        Fake(pw_uid=1000, pw_dir="/home/o"),
        Fake(pw_uid=1000, pw_dir="/home/ops"),
    ]
    monkeypatch.setattr(compose_project.pwd, "getpwall", lambda: users)
    site.service({"db": {"volumes": [volume]}})
    site.container.engine.objects["db"]["Mounts"] = [{"Source": "/home/ops/data"}]
    assert definition_of(site.container).environ["HOME"] == home


def test_a_broken_profile_of_another_service_is_left_out(site):
    site.config_error = FAILURE
    assert site.service({"db": {"image": OLD, "profiles": ["data"]}}).reference() == OLD
    assert site.commands[-1].endswith("compose.yml --profile=data config --format json")


def test_an_unusable_project_is_explained_without_secrets(site, monkeypatch):
    with pytest.raises(FleetError, match="it has no service db"):
        site.service({"app": {}}).reference()
    start_variables.give({"root": str(site.tmpdir / "view")}, {"DB_PASS": "hunter2"})
    service = site.service({})
    error = 'The "TAG" variable is not set\nbad hunter2 in "a value"'
    monkeypatch.setattr(compose_project, "run_command", lambda *_arguments: Result(1, "", error))
    with pytest.raises(FleetError, match=r'bad \*\*\* in "\.\.\." \(not set: TAG\)'):
        service.reference()


@pytest.mark.parametrize(
    "services,env_file,edited",
    [
        ({"db": {"image": OLD}, "other": {"image": OLD}}, "", "compose.yml"),
        ({"db": {"image": "influxdb:$TAG"}}, "TAG=1.8.10", ".env"),
        ({"db": {"image": "influxdb:$TAG", "environment": {"TAG": "$TAG"}}}, "TAG=1.8.10", ".env"),
    ],
)
def test_one_edit_changes_only_the_services_image(site, services, env_file, edited):
    service = site.service(services, env_file)
    assert service.edits(OLD) == {}
    service.set_image(NEW)
    assert service.reference() == NEW
    assert site.tmpdir.join("p", edited).read().count("1.12.4") == 1
    assert service.follows_image() == (["the variable TAG"] if "environment" in services["db"] else [])


@pytest.mark.parametrize(
    "services,message",
    [
        ({"db": {"image": OLD, "build": "."}}, "Compose builds the image of the service db"),
        ({"db": {"image": "influxdb:"}}, r"has the image influxdb:\. .* own, image: influxdb:1.8.10\.$"),
        ({"db": {"image": "influxdb:$TAG"}, "b": {"image": "influxdb:$TAG"}}, "changing more, in b.*or set TAG for"),
        ({"db": {"image": "influxdb:1.$MINOR"}}, r"No single edit .* the image influxdb:1.12.4\. What"),
    ],
)
def test_an_image_that_cannot_be_edited_alone_is_refused(site, services, message):
    with pytest.raises(FleetError, match=message):
        site.service(services, "TAG=1.8.10\nMINOR=8.10").edits(NEW)


@pytest.mark.parametrize(
    "requests,result,is_described,side_effects",
    [
        ([CREATE], printing(""), True, []),
        ([CREATE, STOP], FAILURE, True, []),
        ([("POST", "/images/create"), CREATE], printing(""), True, ["the image, which would be pulled"]),
        ([("DELETE", "/volumes/v"), CREATE], FAILURE, False, ["the volume v, which would be removed"]),
        (
            [("POST", "/networks/n/disconnect")],
            FAILURE,
            False,
            ["the network n, whose containers would be disconnected"],
        ),
        ([STOP, CREATE, ("PUT", "/containers/{0}/archive".format(recorder.NEW_ID))], printing(""), True, []),
    ],
)
def test_a_forecast_has_the_container_and_all_else_that_up_would_do(site, requests, result, is_described, side_effects):
    site.requests, site.up_result = requests, result
    forecast = site.service({"db": {"image": OLD}}).forecast(description())
    assert (bool(forecast.container), forecast.side_effects) == (is_described, side_effects)


@pytest.mark.parametrize(
    "requests,result,message",
    [
        ([CREATE, CREATE], printing(""), "has several containers"),
        ([CREATE], FAILURE, "could not create a new container: it broke"),
        ([], printing(""), "it would create none"),
    ],
)
def test_up_must_create_exactly_one_container(site, requests, result, message):
    site.requests, site.up_result = requests, result
    with pytest.raises(FleetError, match=message):
        site.service({"db": {"image": OLD}}).forecast(description())


@pytest.mark.parametrize(
    "command,directory,is_refused",
    [
        ("docker compose up", "p", True),
        ("docker-compose -f {0} up", "other", True),
        ("docker compose up", "other", False),
        ("docker compose up --wait", "p", False),
        ("docker compose logs", "p", False),
        ("ip link up compose", "p", False),
    ],
)
def test_an_attached_compose_is_refused(site, monkeypatch, command, directory, is_refused):
    monkeypatch.setattr(procfs, "pids", lambda: [NO_PID])
    monkeypatch.setattr(procfs, "command_line", lambda _pid: command.format(site.path).split())
    monkeypatch.setattr(procfs, "try_inspect", lambda *_arguments: str(site.tmpdir / directory))
    service = site.service({"db": {"image": OLD}})
    if is_refused:
        with pytest.raises(FleetError, match="attached to the project"):
            service.forecast(description())
    else:
        assert service.forecast(description()).container


@pytest.mark.parametrize(
    "settings,stop,replaces_afterwards",
    [
        ({"image": NEW}, UP + " --timeout 600 --pull never db", False),
        ({"image": NEW, "volumes": [{"bind": {"selinux": "Z"}}]}, "ENGINE stop -t 600 db", True),
        ({"image": OLD}, "ENGINE stop -t 600 db", False),
    ],
)
def test_the_stop_replaces_the_container_unless_that_relabels_its_data(site, settings, stop, replaces_afterwards):
    service = site.service({"db": settings})
    assert " ".join(service.stop_command(600)).endswith(stop)
    service.replace()
    assert site.commands[-1].endswith(UP + " --pull never db") == replaces_afterwards
    assert service.start_command() == ["ENGINE", "start", "db"]


def test_a_failed_replacement_is_an_error(site):
    site.up_result = FAILURE
    with pytest.raises(FleetError, match="could not replace the container: it broke"):
        site.service({"db": {"image": NEW}}).replace()


@pytest.mark.parametrize("expected,labels", [([], {compose_project.LABEL + "config-hash": "new-hash"}), (["x"], {})])
def test_compose_1_gets_a_copy_that_it_finds_up_to_date(site, monkeypatch, expected, labels):
    events = []
    monkeypatch.setattr(plain.Plain, "set_image", lambda self, reference: events.append((reference, self.new_labels)))
    monkeypatch.setattr(plain.Plain, "replace", lambda _self: events.append("replace"))
    service = site.service({"db": {"image": OLD}}, version="1.29.2")
    assert isinstance(service, compose.Compose1)
    site.container.selection["expected"] = expected
    service.set_image(NEW)
    assert service.stop_command(600) == ["ENGINE", "stop", "-t", "600", "db"]
    service.replace()
    service.replace()
    assert events == [(NEW, labels), "replace"] * 2


def test_compose_1_does_not_see_the_running_container(monkeypatch):
    listed = [{"Names": [name]} for name in ("/db", "/db-dbfleet-next", "/app")]
    monkeypatch.setattr(
        docker_api, "send", lambda *_arguments: docker_api.Response(200, [], json.dumps(listed).encode())
    )
    recording = recorder.Recording(None, description(), hides_running=True)
    assert docker_api.parsed(recording.respond("GET", "/containers/json?all=1", b"").body) == [{"Names": ["/app"]}]
    recording.respond("POST", "/containers/create?name=db", b"{}")
    created = recording.respond("GET", "/containers/{0}/json".format(recorder.NEW_ID), b"")
    assert docker_api.parsed(created.body)["Name"] == "/db"
    assert recording.respond("GET", "nonsense", b"").status == 400


def test_a_test_start_gets_the_settings_and_configs_of_the_compose_file(site, monkeypatch):
    started = []
    process = Fake(pid=NO_PID, kill=lambda: None, wait=lambda: None)
    monkeypatch.setattr(isolated, "start_supervised", lambda _engine, words, *_others: started.extend(words) or process)
    monkeypatch.setattr(probe_container, "of_request", lambda *_arguments: description(User="from-file"))
    site.service({"db": {"image": OLD}})
    site.tmpdir.ensure("view/a.conf")
    site.tmpdir.ensure("view/b.conf")
    model = {"services": {"db": {"image": OLD, "configs": [{"source": "a.conf"}]}}, "configs": {"a.conf": {}}}
    site.tmpdir.join("p/compose.yml").write(json.dumps(model))
    with isolated.started(site.container, site.container.engine.objects["new"], [0, 0], str(site.tmpdir / "test")):
        assert started[-3:] == ["--user=from-file", "--volume={0}/view/a.conf:/a.conf:ro".format(site.tmpdir), "new"]
