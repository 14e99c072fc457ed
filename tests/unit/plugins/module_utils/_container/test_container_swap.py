# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""A swap in a container: its options, its stop and start, and the owner of the data."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import os
import signal

import pytest

from ansible_collections.dbfleet.upgrade.plugins.module_utils._container import service, swap
from ansible_collections.dbfleet.upgrade.plugins.module_utils._container.ownership import Ownership
from ansible_collections.dbfleet.upgrade.plugins.module_utils._errors import FleetError
from ansible_collections.dbfleet.upgrade.plugins.module_utils._host import procfs
from ansible_collections.dbfleet.upgrade.plugins.module_utils._host.job import Log
from ansible_collections.dbfleet.upgrade.plugins.module_utils._host.service import State, Systemd
from ansible_collections.dbfleet.upgrade.plugins.module_utils._host.store import write_json
from ansible_collections.dbfleet.upgrade.plugins.module_utils._runtime.layout import Layout
from ansible_collections.dbfleet.upgrade.tests.unit.plugins.module_utils._runtime.simulator import (
    ID,
    NEW,
    NO_PID,
    OLD,
    SERVER,
    Fake,
    SimulatedContainer,
    description,
    mount,
)

needs_root = pytest.mark.skipif(os.geteuid(), reason="needs root")


@pytest.fixture
def commands(monkeypatch):
    """What a service launches or asks of its definition, in order. No command runs, and each succeeds at once."""
    events = []

    def launch(argv, log, _environ=None):
        events.append(" ".join(argv))
        open(log, "a").close()
        return Fake(argv=argv, kill=lambda: events.append("kill " + argv[1]))

    monkeypatch.setattr(service, "launch", launch)
    monkeypatch.setattr(service, "finish", lambda _job, _seconds: 0)
    return events


def service_of(kind, container, commands):
    definition = Fake(
        environ={},
        require_compared=lambda: commands.append("compare"),
        replace=lambda: commands.append("replace"),
        stop_command=lambda seconds: ["stop", str(seconds)],
        start_command=lambda: ["start"],
    )
    packages = Fake(definition=definition, pin=lambda: commands.append("pin"))
    log = Log(os.path.join(container.selection["state_dir"], "log"))
    return kind("db.service", container, packages, log, lambda: lambda: commands.append("owners"))


def test_only_what_is_mounted_takes_part_in_a_swap(tmpdir):
    container = SimulatedContainer(tmpdir, mounts=[mount("/srv", "/data"), mount("/conf", "/etc/db", False)])
    files = [{"dest": "/conf/a"}, {"dest": str(tmpdir / "view/b")}]
    parameters = {"rollback_package": {"path": "old"}, "folders": ["/srv/a", "/data/b", "/etc/db", "/other"]}
    parameters.update(storage={"a": 1}, files=files, rollback_files=files[1:], stop_first=True, preserve=["/x"])
    assert swap.adapted(container, parameters) == {
        "rollback_package": {"path": "old"},
        "folders": ["/srv/a", "/srv/b"],
        "storage": {"a": 1, "compaction_guard": False},
        "files": files[:1],
        "rollback_files": [],
        "stop_first": False,
        "preserve": [],
        "service": "container-db",
    }
    assert swap.adapted(container, dict(parameters, storage=None))["storage"] is None


@needs_root
@pytest.mark.parametrize("user,owner", [("", 1500), ("0", 0)])
def test_the_data_belongs_to_the_user_of_the_image_that_starts(tmpdir, commands, user, owner):
    data = tmpdir.mkdir("data")
    data.ensure("of-a-third-user").chown(7, 7)
    container = SimulatedContainer(tmpdir, described=description(User=user), mounts=[mount(data, "/data")])
    for name, uid in [("old", 0), ("new", 1500)]:
        write_json(str(tmpdir / "stage" / name + ".image"), {"id": name, "account": [uid, uid]})
    tmpdir.ensure_dir("backup/change")
    parameters = {"id": "change", "service": "db", "state_dir": str(tmpdir), "folders": [str(data)], "package": None}
    parameters["rollback_package"] = {"path": str(tmpdir / "stage/old.image")}
    server, packages, processes = swap.parts(container, parameters, Log(str(tmpdir / "log")))
    assert processes.serving(8086) == SERVER
    packages.pin = lambda: None
    for image_id, before, after in [("new", 0, owner), ("old", owner, 0)]:
        container.engine.objects["db"]["Image"] = image_id
        server.reload()
        assert data.stat().uid == before
        server.start()
        assert data.stat().uid == after
    assert data.join("of-a-third-user").stat().uid == 7


@needs_root
@pytest.mark.parametrize(
    "uid,mode,new,expected", [(0, 0o755, 7, 7), (1000, 0o755, 7, 1000), (1000, 0o750, 7, 7), (5, 0o755, 0, 5)]
)
def test_the_directory_around_the_data_changes_owner_if_the_server_needs_it(tmpdir, uid, mode, new, expected):
    top = tmpdir.mkdir("top")
    home = top.mkdir("home")
    top.chmod(0o755)
    home.chown(uid, uid)
    home.chmod(mode)
    ownership = Ownership(Layout([mount(top, "/t")]), [str(home.mkdir("data"))], str(tmpdir / "owners.json"))
    ownership.give([5, 5], [new, new])
    assert (top.stat().uid, home.stat().uid) == (0, expected)
    ownership.give_back()
    assert home.stat().uid == uid


def test_the_engine_compares_before_the_stop_and_replaces_before_the_start(tmpdir, commands):
    server = service_of(service.EngineService, SimulatedContainer(tmpdir), commands)
    server.reload()
    server.stop()
    server.start()
    assert commands == ["pin", "compare", "ENGINE wait " + ID, "stop 600", "replace", "owners", "start"]
    assert not server.was_killed


def test_a_unit_stops_without_those_that_require_it(tmpdir, commands, monkeypatch):
    monkeypatch.setattr(Systemd, "start", lambda _self: commands.append("systemd starts"))
    container = SimulatedContainer(tmpdir)
    container.process = None
    server = service_of(service.UnitService, container, commands)
    server._unit = Fake(allow_stops=lambda: None)
    server.stop()
    server.stop_by_script()
    server.start()
    stop = "systemctl stop --job-mode=ignore-requirements db.service"
    assert commands == ["compare", stop, "ENGINE stop -t 600 db", "replace", "systemd starts"]


@pytest.mark.parametrize(
    "kind,expected",
    [
        (service.EngineService, ["compare", "kill --signal CONT db", "SIGINT", "exited"]),
        (service.UnitService, ["no restart", "compare", "kill --signal CONT db", "SIGINT", "exited"]),
    ],
)
def test_a_clean_stop_precedes_the_usual_one_and_causes_no_restart(tmpdir, commands, kind, expected):
    container = SimulatedContainer(tmpdir)
    container.process = None
    container.inspect = lambda: description(StopSignal="")
    container.engine.attempt = lambda arguments: commands.append(" ".join(arguments))
    server = service_of(kind, container, commands)
    server._unit = Fake(allow_stops=lambda: None, add_stop_settings=lambda _settings: commands.append("no restart"))
    server._stop_commands = lambda: ["/usr/bin/docker stop db"]
    clean_stop = Fake(process=Fake(pid=NO_PID), interrupt=lambda: commands.append("SIGINT"))
    clean_stop.await_exit = lambda: commands.append("exited")
    server.prepare_clean_stop(clean_stop)()
    assert commands[:-1] == expected
    assert "stop" in commands[-1]


def test_a_unit_that_drains_its_container_stops_as_usual(tmpdir, commands):
    container = SimulatedContainer(tmpdir)
    container.process = None
    server = service_of(service.UnitService, container, commands)
    server._unit = Fake(allow_stops=lambda: None)
    server._stop_commands = lambda: ["/usr/local/bin/drain", "/usr/bin/docker stop db"]
    server.prepare_clean_stop(Fake(has_unsaved_state=lambda: False))()
    assert commands == ["compare", "systemctl stop --job-mode=ignore-requirements db.service"]


def test_a_container_that_stops_with_sigint_gets_only_the_time_limit(tmpdir, commands):
    container = SimulatedContainer(tmpdir)
    container.process = None
    container.inspect = lambda: description(StopSignal="SIGINT")
    clean_stop = Fake(process=Fake(pid=NO_PID), await_exit=lambda: commands.append("limit"))
    service_of(service.EngineService, container, commands).prepare_clean_stop(clean_stop)()
    _compare, stop, limit = commands
    assert ("stop" in stop, limit) == (True, "limit")


def test_a_server_that_starts_during_the_stop_gets_the_signal(tmpdir, commands, monkeypatch):
    signals = []
    container = SimulatedContainer(tmpdir)
    container.process = None

    def finish(_job, _seconds):
        container.process = SERVER
        return 0 if signals else None

    monkeypatch.setattr(service, "finish", finish)
    monkeypatch.setattr(service, "send_signal", lambda *arguments: signals.append(arguments))
    service_of(service.EngineService, container, commands).stop()
    assert signals == [(SERVER, signal.SIGTERM)]


@pytest.mark.parametrize("code", [1, None])
def test_a_killed_server_and_a_failed_stop_are_reported(tmpdir, commands, monkeypatch, code):
    def finish(job, _seconds):
        tmpdir.join("log").write("137\n")
        return None if "wait" in job.argv else code

    monkeypatch.setattr(service, "finish", finish)
    server = service_of(service.EngineService, SimulatedContainer(tmpdir), commands)
    with pytest.raises(FleetError, match="stopping the container db failed") as raised:
        server.stop()
    assert (server.was_killed, raised.value.facts, commands[-1]) == (True, {"log_tail": ["137"]}, "kill wait")


@pytest.mark.parametrize(
    "first,caught,server_pid,is_signalled",
    [
        ("sh", "10002", NO_PID + 1, True),
        ("sh", "4002", NO_PID + 1, False),
        ("tini", "0", NO_PID + 1, False),
        ("sh", "0", NO_PID, False),
    ],
)
def test_a_server_behind_a_shell_gets_the_signal(
    tmpdir, commands, monkeypatch, first, caught, server_pid, is_signalled
):
    signals = []
    codes = [None]
    monkeypatch.setattr(procfs, "read_text", lambda path: first + "\n" if "comm" in path else "SigCgt:\t" + caught)
    monkeypatch.setattr(procfs, "alive", lambda _process: True)
    monkeypatch.setattr(os, "kill", lambda *arguments: signals.append(arguments))
    monkeypatch.setattr(service, "finish", lambda _job, _seconds: codes.pop() if codes else 0)
    container = SimulatedContainer(tmpdir)
    container.process = SERVER._replace(pid=server_pid)
    service_of(service.EngineService, container, commands).stop()
    assert signals == ([(server_pid, signal.SIGTERM)] if is_signalled else [])


@pytest.mark.parametrize(
    "process,state,expected",
    [
        (SERVER, {}, State(True, False, False, NO_PID, False)),
        (None, {"Running": True, "Pid": 5}, State(True, False, False, 0, False)),
        (None, {"Running": True, "Pid": 5, "Restarting": True}, State(False, False, True, 0, False)),
        (None, {"Running": False}, State(False, False, False, 0, False)),
    ],
)
def test_the_state_is_the_servers_or_else_the_containers(tmpdir, commands, process, state, expected):
    container = SimulatedContainer(tmpdir, described=dict(description(), State=state))
    container.process = process
    server = service_of(service.EngineService, container, commands)
    assert (server.state(), server.pids(0)) == (expected, [NO_PID] if process else [])


@pytest.mark.parametrize("pid,is_starting,is_running", [(0, False, False), (5, False, True), (0, True, True)])
def test_a_unit_without_a_process_runs_only_with_its_container(
    tmpdir, commands, monkeypatch, pid, is_starting, is_running
):
    monkeypatch.setattr(Systemd, "state", lambda _self: State(True, False, False, pid, is_starting))
    container = SimulatedContainer(tmpdir, described=dict(description(), State={"Running": False}))
    assert service_of(service.UnitService, container, commands).state().running == is_running


def test_the_definition_is_pinned_to_the_staged_image_of_its_version(tmpdir):
    paths = {}
    for name, version, reference in [("old", "1.8.10", OLD), ("new", "1.12.4", NEW)]:
        paths[name] = {"path": str(tmpdir / name)}
        write_json(paths[name]["path"], {"id": name, "name": "influxdb", "version": version, "reference": reference})
    container, written = SimulatedContainer(tmpdir), []
    parameters = {"id": "a", "service": "db", "state_dir": str(tmpdir), "package": paths["new"]}
    _server, packages, _processes = swap.parts(container, dict(parameters, rollback_package=paths["old"]), None)
    packages.definition.set_image = written.append
    assert packages.fields(paths["new"]["path"]) == ("influxdb", "1.12.4")
    for reference, expected in [(NEW, []), ("influxdb:latest", [NEW])]:
        container.engine.objects["db"] = dict(description(Image=reference), Image="new")
        packages.pin()
        assert written == expected
