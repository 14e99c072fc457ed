# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Staging an image: obtaining it, testing its start, and saving the running one."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import contextlib
import os

import pytest

from ansible_collections.dbfleet.upgrade.plugins.module_utils._container import (
    entry_test,
    images,
    isolated,
    locations,
    logins,
    ownership,
    pinning,
    plain,
    products,
    revisions,
)
from ansible_collections.dbfleet.upgrade.plugins.module_utils._errors import FleetError
from ansible_collections.dbfleet.upgrade.plugins.module_utils._host import procfs
from ansible_collections.dbfleet.upgrade.plugins.module_utils._host.command import TIMED_OUT, Result
from ansible_collections.dbfleet.upgrade.plugins.module_utils._host.store import read_json, write_json
from ansible_collections.dbfleet.upgrade.plugins.module_utils._runtime import successor
from ansible_collections.dbfleet.upgrade.plugins.module_utils._runtime.layout import Layout
from ansible_collections.dbfleet.upgrade.tests.unit.plugins.module_utils._runtime.simulator import (
    FAILURE,
    NEW,
    NO_PID,
    OLD,
    Fake,
    SimulatedContainer,
    SimulatedEngine,
    description,
    image,
    mount,
    printing,
)

DIGEST = "sha256:" + "d" * 64


@pytest.fixture
def container(tmpdir):
    def save(arguments):
        open(arguments[2], "w").close()
        return printing("")

    container = SimulatedContainer(tmpdir)
    container.engine.replies = {"save": save, "run": printing("InfluxDB v1.12.4")}
    return container


@pytest.fixture
def stage(monkeypatch, tmpdir, container):
    """Stage an image whose server has the uid 1500."""
    monkeypatch.setattr(plain.Plain, "rehearse", lambda *_arguments: None)
    monkeypatch.setattr(entry_test, "run", lambda *_arguments: ({"start_problem": "tested"}, [1500, 1500]))

    def stage(reference, version, check_mode=False, **options):
        defaults = {"name": "influxdb", "dest": str(tmpdir / "stage"), "backup_id": None, "sources": []}
        return images.stage(container, dict(defaults, image=reference, version=version, **options), check_mode)

    return stage


def verbs(container):
    return [command.split()[0] for command in container.engine.commands]


def test_a_new_image_is_pulled_tested_and_recorded(stage, container):
    assert stage(NEW, "1.12.4", check_mode=True)["changed"] and not container.engine.commands
    result = stage(NEW, "1.12.4")
    assert (result["changed"], result["start_problem"], result["unwritable"]) == (True, "tested", [])
    assert read_json(result["path"]) == {
        "account": [1500, 1500],
        "digests": ["sha256:new"],
        "id": "new",
        "name": "influxdb",
        "reference": NEW,
        "version": "1.12.4",
    }
    assert sorted(read_json(result["path"] + ".json")) == [
        "arch",
        "name",
        "path",
        "sha256",
        "size",
        "source",
        "version",
    ]
    assert verbs(container) == ["pull", "run"]
    assert not stage(NEW, "1.12.4")["changed"] and not stage(NEW, "1.12.4", check_mode=True)["changed"]


@pytest.mark.parametrize("has_started", [True, False])
def test_a_resumed_run_does_not_repeat_the_test(stage, container, has_started):
    stage(NEW, "1.12.4")
    if has_started:
        container.engine.objects["db"]["Image"] = "new"
    else:
        container.process = None
    result = stage(NEW, "1.12.4")
    assert ("start_problem" in result, result["account"], result["changed"]) == (False, [1500, 1500], False)


def test_an_image_that_cannot_serve_is_refused(stage, container, tmpdir):
    container.engine.replies["pull"] = FAILURE
    with pytest.raises(FleetError, match="cannot be pulled: it broke"):
        stage("influxdb:1.11.8", "1.11.8")
    with pytest.raises(FleetError, match="cannot be pulled: it is not on the node"):
        stage("localhost/influxdb:1.11.8", "1.11.8")
    with pytest.raises(FleetError, match=r"has version 1.12.4\. Expected: 1.11.8"):
        stage(NEW, "1.11.8")
    with pytest.raises(FleetError, match="has changed since the plan"):
        stage(NEW, "1.12.4", backup_id="influxdb-1.12.4_a-1.12.4_b")
    tmpdir.ensure("view/etc/own.ini")
    with pytest.raises(FleetError, match=r"lacks /etc/own\.ini"):
        stage(NEW, "1.12.4")
    with pytest.raises(FleetError, match=r"influxdb 1\.7\.11 is not staged"):
        stage(None, "1.7.11")
    assert tmpdir.join("stage").listdir() == []


def test_a_rebuild_is_recorded_with_its_revision(stage, container):
    revision = revisions.revision_of(container.engine.objects["new"])
    result = stage(NEW, "1.12.4", backup_id="influxdb-1.12.4_a-1.12.4_" + revision)
    assert (result["version"], read_json(result["path"])["revision"]) == ("1.12.4+image." + revision, revision)
    assert "pull" not in verbs(container)
    with pytest.raises(FleetError, match=r"1\.8\.10\+image\.a is not staged"):
        stage(None, "1.8.10", backup_id="influxdb-1.8.10_a-1.8.10_b")


def test_a_definition_with_a_digest_gets_one_again(stage, container):
    container.engine.objects["db"]["Config"]["Image"] = OLD + "@sha256:" + "0" * 64
    container.engine.objects["new"]["RepoDigests"] = ["influxdb@" + DIGEST]
    assert stage(NEW, "1.12.4")["image"] == NEW + "@" + DIGEST


@pytest.mark.parametrize(
    "own_user,declared,account",
    [("", "", [0, 0]), ("7", "influxdb", [0, 0]), ("", "influxdb", [5, 6]), ("me", "", [5, 6])],
)
def test_only_the_new_image_knows_the_number_of_a_user(stage, container, monkeypatch, own_user, declared, account):
    monkeypatch.setattr(entry_test, "run", lambda _container, _image, declared_account, _path: ({}, declared_account))
    container.engine.objects["db"]["Config"]["User"] = own_user
    container.engine.objects["new"]["Config"]["User"] = declared
    results = [printing("5\n6\n"), printing("1.12.4")]
    container.engine.replies["run"] = lambda _arguments: results.pop()
    assert stage(NEW, "1.12.4")["account"] == account
    assert ("--user=me" in container.engine.commands[-1]) == (own_user == "me")


def test_the_running_image_is_saved_once_and_loaded_after_a_prune(stage, container, tmpdir):
    path = stage(None, "1.8.10")["path"]
    assert os.path.exists(path + ".tar") and read_json(path)["reference"] == OLD
    assert read_json(str(tmpdir / "container.json"))["name"] == "db"
    assert container.saved()["invocation"]["args"] == ["influxd"]
    assert not stage(None, "1.8.10")["changed"] and not stage(None, "1.8.10", sources=["cache"])["changed"]
    del container.engine.objects["old"]
    with pytest.raises(FleetError, match="was removed from the node"):
        images.provide(container.engine, path)
    assert verbs(container) == ["save", "load"]


def test_a_pruned_image_without_an_archive_is_pulled_by_its_digest(container, tmpdir):
    write_json(str(tmpdir / "a.image"), {"id": "gone", "reference": NEW, "digests": [DIGEST]})
    with pytest.raises(FleetError):
        images.provide(container.engine, str(tmpdir / "a.image"))
    assert container.engine.commands == ["pull --quiet influxdb@" + DIGEST]


def test_the_container_of_another_product_keeps_its_files(stage, container, tmpdir):
    of_couchdb = {
        "container.json": {"name": "couch", "program": "beam.smp"},
        "stage/container.json": {"container": "couch"},
        "stage/couchdb_3.3.1.image": {"reference": "couchdb:3.3.1"},
    }
    for name, content in of_couchdb.items():
        write_json(str(tmpdir.ensure(name)), content)
    assert container.saved() == {}
    stage(None, "1.8.10")
    assert {name: read_json(str(tmpdir / name)) for name in of_couchdb} == of_couchdb
    assert container.saved()["invocation"]["args"] == ["influxd"]
    assert [record["reference"] for record in container.staged()] == [OLD]


def test_the_state_of_another_container_is_not_overwritten(container, tmpdir):
    write_json(str(tmpdir / "container.json"), {"name": "other"})
    with pytest.raises(FleetError, match="holds the state of the container other"):
        images.save_container(container)
    container.process = None
    images.save_container(container)
    assert container.saved() == {}


@pytest.mark.parametrize(
    "reference,expected,is_tagged",
    [(NEW, NEW, False), (OLD, OLD, True), ("influxdb:1-alpine@" + DIGEST, "influxdb:1.12.4-alpine", True)],
)
def test_an_upgrade_names_the_staged_image(reference, expected, is_tagged):
    engine = SimulatedEngine()
    assert pinning.for_upgrade(engine, {"id": "new", "version": "1.12.4", "reference": reference}) == expected
    assert ("tag new " + expected in engine.commands) == is_tagged


@pytest.mark.parametrize(
    "result,message", [(FAILURE, "does not run influxdb"), (printing("1.11.3-c1.11.3"), "Enterprise")]
)
def test_an_image_without_a_supported_server_is_refused(container, result, message):
    container.engine.replies["run"] = result
    with pytest.raises(FleetError, match=message):
        products.version_of(container.engine, image("other", "", Env=[]), "influxd")


@pytest.mark.skipif(os.geteuid(), reason="needs root")
@pytest.mark.parametrize(
    "mode,new,is_lost",
    [
        (0o755, [7, 7], True),
        (0o775, [7, 6], False),
        (0o757, [7, 6], True),
        (0o757, [7, 7], False),
        (0o700, [0, 0], False),
    ],
)
def test_a_mount_that_only_the_old_user_can_write_is_named(tmpdir, mode, new, is_lost):
    tmpdir.chown(5, 6)
    tmpdir.chmod(mode)
    layout = Layout([mount(tmpdir, "/a"), mount(tmpdir, "/b", False), mount(tmpdir, "/c", problem="tmpfs")])
    assert ownership.unwritable(layout, [5, 6], new) == ([str(tmpdir)] if is_lost else [])


class Starts(object):
    """Simulates the test starts of images. A server's pid is the id of its image, and the running one has NO_PID."""

    def __init__(self, monkeypatch, container):
        self.container = container
        self.ports = {NO_PID: {8086: True}, "old": {8086: True}, "new": {8086: True}}
        self.data = {}
        self.checks = {}
        self.exited = {}
        self.started_ids = []
        monkeypatch.setattr(isolated, "started", self._started)
        monkeypatch.setattr(locations, "query", self._query)
        monkeypatch.setattr(locations, "listeners", lambda pid: self.ports[pid])
        monkeypatch.setattr(entry_test, "START_SECONDS", 0)
        monkeypatch.setattr(entry_test, "HEALTH_SECONDS", -1)

    @contextlib.contextmanager
    def _started(self, _container, image, _account, _directory):
        pid = image["Id"]
        self.started_ids.append(pid)
        yield Fake(
            servers=lambda: [] if pid in self.exited else [pid],
            has_exited=lambda: pid in self.exited,
            error=lambda: self.exited.get(pid, ""),
            run_beside=lambda *_arguments: None,
            run_check=lambda *_arguments: self.checks.get(pid, printing("")),
        )

    def _query(self, _package, pid, _run):
        data = self.data.get(pid, "/data")
        if isinstance(data, Exception):
            raise data
        start = successor.Start({"DBFLEET_TEST": "mark"}, ["influxd"], "/", "")
        return locations.Locations(pid, start, [1500, 1500], {"shards": data}, [], "", [8086])

    def run(self):
        self.container.engine.objects["db"]["Config"]["Healthcheck"] = {"Test": ["CMD", "true"]}
        path = os.path.join(self.container.selection["state_dir"], "stage/new.image")
        return entry_test.run(self.container, self.container.engine.objects["new"], [0, 0], path)


def test_an_image_that_passes_needs_no_control(monkeypatch, container, tmpdir):
    starts = Starts(monkeypatch, container)
    assert (starts.run(), starts.started_ids) == (({}, [1500, 1500]), ["new"])
    assert read_json(str(tmpdir / "stage/new.start"))["environ"] == {}
    assert tmpdir.join("stage/old.start").exists()
    container.process = None
    assert starts.run() == ({"start_unchecked": "the server does not run"}, [0, 0])


@pytest.mark.parametrize(
    "aspect,faults,key,text",
    [
        ("exited", {"new": "bad option"}, "start_problem", "bad option"),
        ("exited", {"new": ""}, "start_problem", "it exits without a message"),
        ("exited", {"new": "a", "old": "b"}, "start_unchecked", "fails (a), and so does the running image (b)"),
        ("ports", {"new": {9999: True}}, "start_problem", "the ports [9999], and the running server on [8086]"),
        ("ports", {"new": {}}, "start_problem", "does not listen after 0 seconds: no output"),
        ("ports", {"new": {8086: False}}, "differences", "loopback only"),
        ("data", {"new": "/elsewhere"}, "differences", "INFLUXDB_DATA_DIR"),
        ("data", {"new": FleetError("no paths")}, "start_problem", "no paths"),
        ("data", {"new": isolated.ExecFailed("no cgroup")}, "start_unchecked", "no cgroup"),
        ("data", {NO_PID: FleetError("no paths")}, "start_unchecked", "cannot be compared, because no paths"),
        ("checks", {"new": Result(TIMED_OUT, "", "")}, "health_problem", "does not end within 29 seconds"),
        ("checks", {"new": FAILURE, "old": FAILURE}, "health_unchecked", "exit code 1"),
    ],
)
def test_no_fault_of_a_test_start_passes(monkeypatch, container, aspect, faults, key, text):
    starts = Starts(monkeypatch, container)
    getattr(starts, aspect).update(faults)
    verdict, _account = starts.run()
    assert list(verdict) == [key] and text in str(verdict[key])


def test_a_test_start_has_the_containers_settings_and_leaves_no_copy(monkeypatch, tmpdir):
    started = []

    def start(_engine, arguments, argv, environ, output):
        started.extend([" ".join(arguments[8:]), argv, environ])
        output.write(b"first\nlast\n")
        return Fake(pid=NO_PID, poll=lambda: None, kill=lambda: started.append("kill"), wait=lambda: None)

    host_config = {"ReadonlyRootfs": True, "Tmpfs": {"/t": "rw", "/u": ""}, "CapDrop": ["ALL"], "GroupAdd": ["9"]}
    host_config["Mounts"] = [{"Type": "tmpfs", "Target": "/v"}]
    described = description(
        "db", host_config, Hostname="tsdb", User="7", Env=["PATH=/p"], Entrypoint="tini --", Cmd=["x"]
    )
    tmpdir.join("large").write("x" * (2 << 20))
    mounts = [mount(tmpdir.mkdir("data"), "/data"), mount(tmpdir / "large", "/large"), mount(os.devnull, "/null")]
    container = SimulatedContainer(tmpdir, described=described, mounts=mounts)
    tmpdir.ensure("view/run/secrets/pw")
    monkeypatch.setattr(isolated, "start_supervised", start)
    monkeypatch.setattr(isolated, "run_command", lambda argv, data: printing("entered\n" + " ".join(argv[:5])))
    container.engine.replies["exec"] = printing("entered\nprinted")
    with isolated.started(container, container.engine.objects["new"], [0, 0], str(tmpdir / "test")) as test:
        assert (test.has_exited(), test.servers(), test.error()) == (False, [], "last")
        assert test.run_beside(os.getpid(), ["influxd"], {}).out == "printed"
        assert test.run_check(["true"], 5).out == "timeout -k 1 5 ENGINE"
    options = (
        "--network=none --sysctl=net.ipv4.ip_nonlocal_bind=1 --security-opt=label=disable --add-host=db:127.0.0.1"
        " --add-host=tsdb:127.0.0.1 --read-only --hostname=tsdb --user=7 --env=PATH=/p --cap-drop=ALL --group-add=9"
        " --tmpfs=/t:rw --tmpfs=/u --tmpfs=/v --volume={0}/test/0:/data --volume={0}/large:/large:ro"
        " --volume={0}/view/run/secrets/pw:/run/secrets/pw:ro new"
    )
    assert started == [options.format(tmpdir), ["env", "tini", "--", "x"], {"PATH": "/p"}, "kill"]
    assert not tmpdir.join("test").exists()


@pytest.mark.parametrize(
    "arguments,configuration,name",
    [("-couch_ini /no/a /no/b -name c@d", ["/no/a", "/no/b"], "c@d"), ("-sname c", ["/opt/couchdb/etc/local.d"], "c")],
)
def test_couchdb_is_known_by_its_open_files_and_arguments(monkeypatch, arguments, configuration, name):
    open_files = ["/data/shards/a.couch", "/data/_dbs.couch"]
    monkeypatch.setattr(procfs, "command_line", lambda _pid: arguments.split())
    monkeypatch.setattr(procfs, "open_files", lambda _pid: open_files)
    monkeypatch.setattr(locations, "listeners", lambda _pid: {40000: True, 5984: True})
    assert locations.query("couchdb", os.getpid(), None)[3:] == ({"databases": "/data"}, configuration, name, [5984])
    open_files.pop()
    with pytest.raises(FleetError, match="has not opened"):
        locations.query("couchdb", os.getpid(), None)
    with pytest.raises(FleetError, match="cannot be inspected"):
        locations.query("couchdb", NO_PID, None)


def test_a_flag_of_influxdb_2_overrides_the_printed_setting(monkeypatch, tmpdir):
    config, calls = str(tmpdir.ensure("config.toml")), []
    monkeypatch.setattr(procfs, "variables", lambda _path: {"INFLUXD_CONFIG_PATH": str(tmpdir)})
    monkeypatch.setattr(procfs, "command_line", lambda _pid: ["influxd", "--engine-path=/flag"])
    printed = printing("bolt-path: /m/a.bolt\nengine-path: /e\nhttp-bind-address: :8086\n")
    server = locations.query("influxdb2", os.getpid(), lambda *arguments: calls.append(arguments) or printed)
    assert server.data == {"metadata": "/m/a.bolt", "shards": "/flag", "SQLite database": "/m/influxd.sqlite"}
    assert calls == [(["influxd", "print-config"], {"INFLUXD_CONFIG_PATH": config})]
    assert server.configuration == [config]


def test_a_pull_is_repeated_with_each_of_roots_logins(monkeypatch):
    monkeypatch.setattr(logins, "other_logins", lambda *_arguments: [{"FILE": "a"}, {"FILE": "b"}])
    results = {None: FAILURE, "a": Result(2, "", ""), "b": printing("pulled")}
    engine = Fake(name="podman", attempt=lambda _arguments, environ: results[environ.get("FILE")])
    assert logins.pull(engine, NEW).out == "pulled"
    results["b"] = results["a"]
    assert logins.pull(engine, NEW) == FAILURE


@pytest.mark.parametrize(
    "args,config,expected", [("a", "/etc/a.conf", ""), ("a", "/etc/b.conf", "mounted/b.conf"), ("b", "/etc/b.conf", "")]
)
def test_a_test_server_reads_the_mounted_file_that_its_image_chooses(tmpdir, args, config, expected):
    container = SimulatedContainer(tmpdir, mounts=[mount(tmpdir.mkdir("mounted"), "/etc")])
    container.started_as["args"] = [args]
    tmpdir.ensure("mounted", os.path.basename(config))
    write_json(str(tmpdir / "new.image"), {"id": "new"})
    successor.save(str(tmpdir), "old", successor.Start({}, ["a"], "/", "/etc/a.conf"), b"")
    successor.save(str(tmpdir), "new", successor.Start({}, ["a"], "/", config), b"")
    config_file = successor.of(container, str(tmpdir / "new.image")).config_file
    assert config_file == (str(tmpdir / expected) if expected else "")
