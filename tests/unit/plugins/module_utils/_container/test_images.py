# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import os
import socket

import pytest

from ansible_collections.dbfleet.upgrade.plugins.module_utils._container import (
    entry_test,
    isolated,
    locations,
    logins,
    manager,
    pinning,
    revisions,
)
from ansible_collections.dbfleet.upgrade.plugins.module_utils._container.reference import parse
from ansible_collections.dbfleet.upgrade.plugins.module_utils._errors import FleetError
from ansible_collections.dbfleet.upgrade.plugins.module_utils._host.command import Result
from ansible_collections.dbfleet.upgrade.plugins.module_utils._host.store import write_json
from ansible_collections.dbfleet.upgrade.plugins.module_utils._runtime import health, successor
from ansible_collections.dbfleet.upgrade.plugins.module_utils._runtime.container import Descriptions
from ansible_collections.dbfleet.upgrade.plugins.module_utils._runtime.layout import Layout

DIGEST = "sha256:" + "d" * 64


def image(id_, layer="", **config):
    return {
        "Id": id_,
        "Config": dict({"Env": ["INFLUXDB_VERSION=2.7.12"]}, **config),
        "RootFS": {"Layers": [layer or id_]},
    }


OLD, REBUILT = image("old"), image("rebuilt")


class Engine(object):
    """local and registry: images by reference."""

    name = "podman"

    def __init__(self, local, registry=None):
        self.local, self.registry = dict(local), registry or {}

    def inspect(self, _kind, name):
        return self.local.get(name, {})

    def attempt(self, arguments, _environ):
        if arguments[-1] not in self.registry:
            return Result(1, "", "manifest unknown")
        self.local[arguments[-1]] = self.registry[arguments[-1]]
        return Result(0, "", "")

    def call(self, arguments):
        assert arguments[0] == "tag"
        self.local[arguments[2]] = {"Id": arguments[1]}

    def mask(self, text):
        return text


class Definition(object):
    files = ()

    def __init__(self, engine, reference="", pulls=False, takes_digest=True):
        self.engine, self.written, self.pulls, self.takes_digest = engine, reference, pulls, takes_digest
        self.container = Container(engine)
        self.container.server = lambda: True

    def edits(self, reference):
        if "@" in reference and not self.takes_digest:
            raise FleetError("no single edit")

    def reference(self):
        return self.written

    def image(self):
        return self.engine.inspect("image", self.written)

    def set_image(self, reference):
        self.written = reference


class Container(object):
    def __init__(self, engine, created_from="influxdb:2.7.12", environ=None, layout=None):
        self.engine, self.layout, self._environ = engine, layout or Layout([], "/view"), environ
        self._described = {"Image": "old", "Config": {"Image": created_from}}
        self.selection = {"program": "influxd"}

    def described(self):
        return Descriptions(self._described, OLD)

    def inspect(self):
        return self._described

    def server(self):
        return True

    def invocation(self):
        return {"environ": self._environ, "args": ["influxd"]}

    def working_directory(self):
        return "/"


def record(reference, **others):
    return dict({"id": "old", "reference": reference, "version": "2.7.12", "digests": [DIGEST, "sha256:old"]}, **others)


@pytest.mark.parametrize("tag_now", [OLD, REBUILT, {}])
@pytest.mark.parametrize(
    "former,expected",
    [
        ("influxdb", "influxdb:2.7.12"),
        ("influxdb:latest", "influxdb:2.7.12"),
        ("influxdb:alpine", "influxdb:2.7.12-alpine"),
        ("mirror.example/influxdb:2.7-ubi", "mirror.example/influxdb:2.7.12-ubi"),
        ("influxdb:2.7.12-alpine", "influxdb:2.7.12-alpine"),
        ("influxdb:prod", "influxdb:prod@" + DIGEST),
        ("example.org/tsdb:latest", "example.org/tsdb:2.7.12@" + DIGEST),
        ("influxdb:2@" + DIGEST, "influxdb:2@" + DIGEST),
    ],
)
def test_a_rollback_writes_a_reference_that_no_pull_moves(former, expected, tag_now):
    engine = Engine({} if "@" in former else {former: tag_now}, {expected: OLD} if "@" in expected else {})
    assert pinning.for_rollback(Definition(engine), record(former)) == expected
    assert engine.local[expected]["Id"] == "old"


@pytest.mark.parametrize(
    "former,facts,options,expected",
    [
        ("influxdb:2", {}, {"pulls": True}, "influxdb:2.7.12@" + DIGEST),
        ("influxdb:2", {}, {"pulls": True, "takes_digest": False}, "influxdb:2.7.12"),
        ("influxdb:2.7.12", {"revision": "a", "version": "2.7.12+image.a"}, {}, "influxdb:2.7.12@" + DIGEST),
        ("influxdb:prod", {"digests": ["sha256:old"]}, {}, "influxdb:prod"),
        ("influxdb:prod", {}, {}, "influxdb:2.7.12"),  # the registry no longer has the digest
    ],
)
def test_a_rollback_adds_a_digest_only_if_it_works(former, facts, options, expected):
    engine = Engine({former: OLD}, {"influxdb:2.7.12@" + DIGEST: OLD})
    assert pinning.for_rollback(Definition(engine, **options), record(former, **facts)) == expected


def test_a_rollback_does_not_wait_for_a_registry_while_the_server_is_down():
    definition = Definition(Engine({"influxdb:2": OLD}, {"influxdb:2.7.12@" + DIGEST: OLD}), pulls=True)
    definition.container.server = lambda: None
    assert pinning.for_rollback(definition, record("influxdb:2")) == "influxdb:2.7.12"


def swap(monkeypatch, tmpdir, definition, change_id, old_record):
    monkeypatch.setattr(manager, "definition_of", lambda _container: definition)
    monkeypatch.setattr(manager.images, "save_container", lambda _container: None)
    monkeypatch.setattr(manager.images, "provide", lambda *_arguments: None)
    write_json(str(tmpdir / "old.image"), old_record)
    return manager.ImageManager(definition.container, change_id, "", str(tmpdir / "old.image"))


@pytest.mark.parametrize("written", ["influxdb:latest", "influxdb:2.7.12"])
def test_a_rollback_that_installs_nothing_still_pins_the_tag(monkeypatch, tmpdir, written):
    definition = Definition(Engine({written: OLD}), written)
    swap(monkeypatch, tmpdir, definition, "influxdb2-2.7.12-2.9.1", record("influxdb:latest")).pin()
    assert definition.written == "influxdb:2.7.12"


def test_a_swap_tells_two_images_of_one_version_apart(monkeypatch, tmpdir):
    old, new = revisions.revision_of(OLD), revisions.revision_of(REBUILT)
    definition = Definition(Engine({"influxdb:2.7.12": OLD}), "influxdb:2.7.12")
    change_id = "influxdb2-2.7.12_{0}-2.7.12_{1}".format(old, new)
    packages = swap(
        monkeypatch, tmpdir, definition, change_id, record("influxdb:2.7.12", version="2.7.12+image." + old)
    )
    assert (packages.installed("").version, packages.changed_at("")) == ("2.7.12+image." + old, 0)
    definition.engine.local["influxdb:2.7.12"] = (
        REBUILT  # a pull, after which the old container must not pass for the new one
    )
    assert (packages.installed("").version, packages.changed_at("")) == ("2.7.12+image." + new, float("inf"))


@pytest.mark.parametrize(
    "target,local,registry,check_mode,expected",
    [
        ("influxdb:2.7.12", OLD, REBUILT, False, OLD),
        ("influxdb:2.7.12", None, REBUILT, False, OLD),
        ("influxdb:2.7.12", REBUILT, None, True, REBUILT),
        ("influxdb:2.7.12.1", None, REBUILT, False, REBUILT),
        ("influxdb:2.7.12.1", None, OLD, False, OLD),
        ("influxdb:2.7.12.1", None, OLD, True, None),
        ("influxdb:2.7.12-alpine", None, None, False, None),
        ("influxdb@" + DIGEST, None, REBUILT, False, REBUILT),
        ("influxdb@" + DIGEST, OLD, None, True, OLD),
    ],
)
def test_only_the_running_image_is_nothing_to_do(target, local, registry, check_mode, expected):
    container = Container(Engine({target: local} if local else {}, {target: registry} if registry else {}))
    is_replaced = revisions.compare(
        container, OLD, "2.7.12", {"image": target, "version": "2.7.12", "pull": True}, check_mode
    )
    assert is_replaced == (expected is not OLD)
    assert container.selection["target_revision"] == (revisions.revision_of(expected) if expected else "unknown")


def test_another_version_is_not_pulled_before_staging():
    container = Container(Engine({}, {"influxdb:2.9.1": REBUILT}))
    assert revisions.compare(
        container, OLD, "2.7.12", {"image": "influxdb:2.9.1", "version": None, "pull": True}, False
    )
    assert not container.engine.local and "target_revision" not in container.selection


def test_the_content_of_an_image_is_the_same_in_every_store():
    classic = image("config", "layer", User="", Labels=None, Hostname="", Image="parent")
    assert revisions.content_digest(classic) == revisions.content_digest(image("manifest", "layer", Labels={}))
    for other in (image("config", "other layer"), image("config", "layer", User="1001")):
        assert revisions.content_digest(classic) != revisions.content_digest(other)


@pytest.mark.skipif(os.geteuid(), reason="needs root")
def test_roots_logins_are_found_from_any_session(monkeypatch, tmpdir):
    monkeypatch.setattr(logins, "ROOT_RUNTIME_DIR", str(tmpdir / "0"))
    session, docker = tmpdir.ensure("0/containers/auth.json"), tmpdir.ensure("root/.docker/config.json")
    tmpdir.ensure("1000/containers/auth.json").chown(1000, 1000)
    home = str(tmpdir / "root")
    assert logins.other_logins("podman", {"HOME": home}, home) == [{"REGISTRY_AUTH_FILE": str(session)}]
    after_su = {"HOME": "/home/ops", "XDG_RUNTIME_DIR": str(tmpdir / "1000")}
    assert logins.other_logins("podman", after_su, home) == [
        {"REGISTRY_AUTH_FILE": str(path)} for path in (session, docker)
    ]
    assert logins.other_logins("docker", after_su, home) == [{"DOCKER_CONFIG": docker.dirname}]


def mount(source, target, is_writable=True):
    return {"source": str(source), "target": target, "is_writable": is_writable}


def located(data, configuration=(), node_name=""):
    return locations.Locations(1, None, [0, 0], {"shards": data}, list(configuration), node_name, [8086])


@pytest.mark.parametrize(
    "running,new,expected",
    [
        (located("/vendor/data"), located("/var/lib/influxdb/data"), ["shards"]),
        (located("/vendor/data"), located("/again/data"), []),
        (located("/d", ["/vendor/a.conf"]), located("/d", ["/etc/a.conf"]), ["configuration"]),
        (located("/d", ["/opt/a.conf"]), located("/d", ["/etc/a.conf"]), []),
        (located("/d", node_name="couchdb@a"), located("/d"), ["node name"]),
    ],
)
def test_a_server_must_find_the_same_files_on_the_host(running, new, expected):
    layout = Layout([mount("/srv", "/vendor"), mount("/srv", "/again")], "/view")
    assert [difference.what for difference in locations.differences("influxdb", layout, running, new)] == expected


def test_influxdb_is_asked_for_its_paths():
    printed = '[meta]\n  dir = "/m"\n\n[data]\n  wal-dir = "/w"\n  dir = "/d"\n\n[http]\n  bind-address = ":9086"\n'
    answer = locations.query(
        "influxdb", os.getpid(), lambda *_arguments: Result(0, 'bind-address = ":8088"\n' + printed, "")
    )
    assert (answer.data, answer.ports) == ({"metadata": "/m", "shards": "/d", "WAL": "/w"}, [9086])
    with pytest.raises(FleetError, match="does not print"):
        locations.query("influxdb2", os.getpid(), lambda *_arguments: Result(0, "", ""))


def test_a_loopback_port_is_not_open():
    listener = socket.socket()
    listener.bind(("127.0.0.1", 0))
    listener.listen(1)
    assert locations.listeners(os.getpid())[listener.getsockname()[1]] is False
    listener.close()


def attempt(**facts):
    result = entry_test.Attempt()
    vars(result).update(facts)
    return result


ELSEWHERE = [locations.Difference("shards", "/a", "/b", "")]
FAILS = {"has_health_check": True, "health_error": "exit code 1"}


@pytest.mark.parametrize(
    "new,control,expected",
    [
        ({"start_error": "x"}, {}, "start_problem"),
        ({"start_error": "x"}, {"start_error": "y"}, "start_unchecked"),
        ({"differences": ELSEWHERE}, {}, "differences"),
        ({"differences": ELSEWHERE}, {"start_error": "y"}, "differences"),
        ({"differences": ELSEWHERE}, {"differences": ELSEWHERE}, "start_unchecked"),
        (FAILS, {"has_health_check": True}, "health_problem"),
        (FAILS, FAILS, "health_unchecked"),
        (FAILS, {}, "health_unchecked"),
        (dict(FAILS, lacks_program=True), FAILS, "health_problem"),
        (dict(FAILS, lacks_program=True), dict(FAILS, lacks_program=True), "health_unchecked"),
    ],
)
def test_the_running_image_decides_whose_fault_a_failure_is(new, control, expected):
    assert list(entry_test.verdict(attempt(**new), attempt(**control))) == [expected]


@pytest.mark.parametrize(
    "error,lacks_program",
    [
        ("/bin/sh: 1: wget: not found", True),
        ("/bin/sh: wget: not found", True),
        ("env: 'wget': No such file or directory", True),
        ("Error: bucket: not found", False),
        ("Error: hunter2 is no token", False),
    ],
)
def test_a_failed_health_check_is_explained_without_its_login(monkeypatch, error, lacks_program):
    class Server(object):
        def run_check(self, _argv, _seconds):
            return Result(1, "", error + "\n")

    monkeypatch.setattr(entry_test, "HEALTH_SECONDS", -1)
    result = attempt()
    entry_test._check_health(Server(), health.Check(["influx", "--token", "hunter2"], 1, 1, 0, 1), Engine({}), result)
    assert result.lacks_program == lacks_program
    assert result.health_error == (error if lacks_program else "exit code 1")


def test_a_failure_of_the_engine_is_not_blamed_on_the_image(monkeypatch):
    engine = Engine({})
    engine.error_of = lambda result: result.err
    assert isolated.command_result(engine, Result(126, isolated.ENTERED + "a", "")) == (126, "a", "")
    monkeypatch.setattr(
        entry_test, "_run", lambda *_arguments: isolated.command_result(engine, Result(126, "no cgroup", ""))
    )
    assert entry_test.run(None, OLD, [0, 0], "") == ({"start_unchecked": "podman exec failed: no cgroup"}, [0, 0])


def test_no_live_file_is_writable_or_relabelled_in_the_test(tmpdir):
    data, copies = tmpdir.mkdir("data"), tmpdir.mkdir("copies")
    data.ensure("meta/meta.db")
    data.ensure("shard/1.tsm")
    layout = Layout([mount(data, "/a"), mount(data, "/b"), mount(data, "/c", False)], str(tmpdir / "view"))
    volumes = isolated.copy_mounts(layout, str(copies), [0, 0], [0, 0])
    assert volumes == [str(copies / "0") + ":/a", str(copies / "0") + ":/b", str(data) + ":/c:ro"]
    assert [path.basename for path in copies.visit() if path.isfile()] == ["meta.db"] and data.join(
        "meta/meta.db"
    ).stat().nlink == 1

    described = {"Name": "/db", "Config": {}, "HostConfig": {"Binds": ["data:/a:Z"]}, "NetworkSettings": {}}
    options = isolated.options(described, {}, volumes)
    assert {"--network=none", "--security-opt=label=disable"} <= set(options) and ":Z" not in " ".join(options)


def test_the_test_gets_no_variable_that_podman_took_from_the_old_image():
    own = {"Env": ["HOME=/root", "A=1", "TOKEN=*******"]}
    assert isolated.own_variables({"Config": {"CreateCommand": []}}, own, {"TOKEN": "t", "B": "2"}) == {
        "A": "1",
        "TOKEN": "t",
    }


def test_a_test_server_gets_what_its_own_entry_point_makes(tmpdir):
    path, running = str(tmpdir / "new.image"), {
        "INFLUXDB_VERSION": "2.7.12",
        "OWN": "1",
        "GONE": "1",
        "EXPORTED": "old",
    }
    write_json(path, {"id": "new"})
    assert successor.of(Container(None, environ=running), path).environ == {
        "OWN": "1",
        "GONE": "1",
        "EXPORTED": "old",
    }  # as 0.3.0 left it

    successor.save(str(tmpdir), "old", successor.Start(running, ["influxd"], "/", "/opt/config.yml"), b"old")
    start = successor.Start({"OWN": "1", "GONE": "1", "NEW": "1"}, ["influxd", "run"], "/", "/etc/config.toml")
    successor.save(str(tmpdir), "new", start, b"new")
    edited = {"INFLUXDB_VERSION": "2.7.12", "OWN": "2", "EXPORTED": "old"}
    result = successor.of(Container(None, environ=edited), path)
    assert (result.environ, result.args) == ({"OWN": "2", "NEW": "1"}, ["influxd", "run"])
    assert (
        result.config_file.endswith(".toml")
        and tmpdir.join(os.path.relpath(result.config_file, str(tmpdir))).read() == "new"
    )


@pytest.mark.parametrize(
    "tag,variant", [("alpine", "alpine"), ("2.7-alpine", "alpine"), ("3.5.2.1", ""), ("3.5.2-1", ""), ("my-tag", "")]
)
def test_variants(tag, variant):
    assert parse("a:" + tag).variant == variant
