# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The runtime of a container: which process is its server, and how programs run beside it."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import os
import resource
import socket

import pytest

from ansible_collections.dbfleet.upgrade.plugins.module_utils._errors import FleetError
from ansible_collections.dbfleet.upgrade.plugins.module_utils._host import procfs
from ansible_collections.dbfleet.upgrade.plugins.module_utils._host.command import TIMED_OUT, Result
from ansible_collections.dbfleet.upgrade.plugins.module_utils._host.store import write_json
from ansible_collections.dbfleet.upgrade.plugins.module_utils._runtime import container, engine, host, launcher, view
from ansible_collections.dbfleet.upgrade.tests.unit.plugins.module_utils._runtime.simulator import (
    FAILURE,
    NO_PID,
    Fake,
    SimulatedContainer,
    SimulatedEngine,
    description,
    mount,
    printing,
)

TEMPORARY = "run --rm --interactive --no-healthcheck --log-driver=none --label=DBFLEET_TEST --entrypoint=sh "


@pytest.fixture
def processes(monkeypatch):
    """The mount namespace of each influxd, by its pid. A higher pid is older. The container's namespace is own."""
    namespaces = {}
    monkeypatch.setattr(container, "pids_named", lambda _program: sorted(namespaces))
    monkeypatch.setattr(container, "namespace", lambda pid: "own" if pid == NO_PID else namespaces.get(pid))
    monkeypatch.setattr(procfs, "process", lambda pid: procfs.Process(pid, -pid, 1.0, False))
    monkeypatch.setattr(procfs, "alive", lambda process: process.pid in namespaces)
    monkeypatch.setattr(view, "refresh", lambda *_arguments: None)
    return namespaces


@pytest.fixture
def runtime(tmpdir):
    selection = {"name": "db", "engine": "docker", "program": "influxd", "configuration": [], "state_dir": str(tmpdir)}
    runtime = container.Container(dict(selection, root="/view", mounts=[mount("/srv", "/data")]))
    runtime.engine = SimulatedEngine()
    runtime.engine.objects["db"] = description()
    return runtime


def test_the_server_is_the_oldest_process_in_the_container(runtime, processes):
    assert runtime.server() is None
    processes.update({5: "own", 6: "own", 7: "other"})
    assert runtime.server().pid == 6
    del processes[6]
    assert runtime.server().pid == 5


def test_the_engine_is_asked_again_only_for_a_new_process_or_after_a_pause(runtime, processes, monkeypatch):
    now, inspections = [1.0], []
    monkeypatch.setattr(container, "monotonic", lambda: now[0])
    runtime.inspect = lambda: inspections.append(now[0]) or description()
    for now[0], pid in [(1.0, 7), (1.4, 7), (1.6, 7), (1.7, 8)]:
        processes[pid] = "other"
        assert runtime.server() is None
    assert inspections == [1.0, 1.6, 1.7]


@pytest.mark.parametrize("restarts,exits,is_up", [(0, True, True), (1, False, True), (1, True, False)])
def test_a_server_in_a_restart_loop_is_down(runtime, processes, monkeypatch, restarts, exits, is_up):
    processes[5] = "own"
    runtime.engine.objects["db"]["RestartCount"] = restarts
    monkeypatch.setattr(procfs, "alive", lambda _process: not exits)
    assert bool(runtime.server()) == is_up


def test_a_view_that_cannot_be_read_is_an_error_unless_the_server_has_exited(runtime, processes, monkeypatch):
    def exit_and_fail(*_arguments):
        processes.clear()
        raise OSError("gone")

    processes[5] = "own"
    monkeypatch.setattr(view, "refresh", lambda *_arguments: os.stat("/nonexistent"))
    with pytest.raises(OSError):
        runtime.server()
    monkeypatch.setattr(view, "refresh", exit_and_fail)
    assert runtime.server().pid == 5


def test_only_the_servers_paths_and_processes_are_the_containers(runtime, processes, monkeypatch):
    monkeypatch.setattr(procfs, "open_files", lambda *_arguments: ["/data/a"])
    monkeypatch.setattr(procfs, "try_inspect", lambda *_arguments: {"3": "/data/a"})
    monkeypatch.setattr(procfs, "find", lambda _program, contained: [{"pid": 5}, {"pid": 7}])
    assert runtime.processes("influxd") == []
    processes.update({5: "own", 7: "other"})
    assert (runtime.open_files(5), runtime.open_files(7)) == (["/srv/a"], ["/data/a"])
    assert runtime.descriptors(5) == {"3": "/srv/a"}
    assert runtime.processes("influxd") == [{"pid": 5}]


def test_a_stopped_server_is_described_as_it_last_ran(runtime, processes, tmpdir):
    del runtime.engine.objects["db"]
    with pytest.raises(FleetError, match="has stopped"):
        runtime.invocation()
    invocation = {"environ": {"A": "1"}, "args": ["influxd", "-token", "x"], "account": [54321, 54322]}
    write_json(str(tmpdir.ensure("stage/container.json")), {"container": "c", "image": "i", "invocation": invocation})
    assert runtime.described() == ("c", "i")
    assert runtime.next_variables("", []) == {"A": "1"}
    service = runtime.service("")
    expected = {"active": False, "pid": None, "user": "54321", "group": "54322", "exec": "influxd -token ***"}
    assert {key: service[key] for key in expected} == expected
    assert runtime.working_directory() == "/"
    with pytest.raises(socket.error, match="no server runs"), runtime.network():
        pass


def test_a_running_server_is_described_by_its_process(runtime):
    runtime.server = lambda: procfs.process(os.getpid())
    assert runtime.invocation()["args"] == procfs.command_line(os.getpid())
    service = runtime.service("")
    assert (service["active"], service["pid"], service["exec"]) == (True, os.getpid(), None)
    assert runtime.working_directory() == os.getcwd()


@pytest.mark.parametrize(
    "args,environ,has_default,expected",
    [
        (["-config", "a.conf"], {"INFLUXDB_CONFIG_PATH": "/b.conf"}, True, "view/a.conf"),
        ([], {"INFLUXDB_CONFIG_PATH": "/b.conf"}, True, "view/b.conf"),
        ([], {}, True, "view/etc/influxdb/influxdb.conf"),
        ([], {}, False, os.devnull),
    ],
)
def test_a_configuration_that_is_not_mounted_follows_the_image(tmpdir, args, environ, has_default, expected):
    runtime = SimulatedContainer(tmpdir)
    runtime.started_as.update(args=args, environ=environ)
    if has_default:
        tmpdir.ensure("view/etc/influxdb/influxdb.conf")
    assert runtime.config_file(str(tmpdir / "view/old.conf")) == os.path.join(str(tmpdir), expected)
    assert runtime.config_file("/srv/mounted.conf") == "/srv/mounted.conf"


@pytest.mark.parametrize("result,lines", [(printing("a\nb\n"), ["a", "b"]), (Result(1, "no log", ""), [])])
def test_the_output_comes_from_the_engines_log(runtime, monkeypatch, result, lines):
    commands = []
    monkeypatch.setattr(container, "run_command", lambda argv: commands.append(" ".join(argv)) or result)
    assert runtime.output(7.5) == lines
    assert commands == ['sh -c "$@" 2>&1 sh timeout 20 ENGINE logs --since 7 --tail 50000 db']


@pytest.mark.parametrize("is_up,code,verbs", [(True, 124, "exec"), (True, 125, "exec run"), (False, 0, "run")])
def test_a_command_gets_a_temporary_container_if_exec_is_impossible(tmpdir, is_up, code, verbs):
    runtime = SimulatedContainer(tmpdir, mounts=[mount("/srv", "/data")])
    runtime.engine.replies["exec --interactive --user 0:0 db env -i PATH=/bin sh"] = Result(code, "", "")
    if not is_up:
        runtime.process = None
    runtime.run(["/usr/bin/ls", "/srv/a"], {"A": "1"})
    assert [command.split()[0] for command in runtime.engine.commands] == verbs.split()
    assert set(runtime.engine.scripts) == {"export A='1'\nexec 'ls' '/data/a' </dev/null\n"}


@pytest.mark.parametrize("user,account", [("", (1500, 1500)), ("influxdb", (1500, 1500)), ("7:8", (7, 8))])
def test_a_staged_image_runs_as_its_own_user_unless_the_container_has_a_number(tmpdir, user, account):
    runtime = SimulatedContainer(tmpdir, described=description(User=user))
    runtime.started_as["account"] = [7, 8]
    path = str(tmpdir / "stage/new.image")
    write_json(path, {"id": "new", "account": [1500, 1500]})
    assert runtime.launcher(path, "", None).account[:2] == account
    assert runtime.launcher("influxd", "", None).account[:2] == (7, 8)
    runtime.engine.replies["run"] = printing("text")
    assert runtime.packaged_text(path, "/a.ini", None) == "text"


def test_a_temporary_container_can_write_only_to_its_directory(tmpdir):
    mounts = [mount(tmpdir.mkdir("data"), "/data"), mount("/nonexistent", "/gone")]
    runtime = SimulatedContainer(tmpdir, described=description(host_config={"GroupAdd": ["9"]}), mounts=mounts)
    tmpdir.ensure("view/run/secrets/pw")
    tmpdir.ensure("view/etc/a.conf")
    tmpdir.join("link").mksymlinkto(tmpdir.mkdir("work"))
    temporary = launcher.ImageLauncher(runtime)
    temporary.run(str(tmpdir / "link"), ["true"])
    options = (
        "--user=0:0 --oom-score-adj=1000 --security-opt=label=disable --group-add=9"
        " --volume={0}/data:/data:ro --volume={0}/view/run/secrets/pw:/run/secrets/pw:ro "
    ).format(tmpdir)
    own = "--volume={0}/link:{0}/link:rw --volume={0}/link:{0}/work:rw".format(tmpdir)
    assert runtime.engine.commands == [TEMPORARY + "--network=container:db " + options + own + " old"]
    prefix = "ENGINE " + TEMPORARY.replace("--interactive ", "") + options + '--network=none old -c exec "$@" sh'
    assert " ".join(temporary.prefix()) == prefix
    assert [temporary.sees(str(tmpdir / name)) for name in ("view/a", "data/a", "work/a")] == [True, True, False]


@pytest.mark.parametrize("is_on_host,mode", [(True, "host"), (False, "ns:/proc/{0}/ns/net".format(NO_PID))])
def test_podman_shares_the_servers_network_without_naming_its_container(tmpdir, monkeypatch, is_on_host, mode):
    network = os.readlink("/proc/self/ns/net") if is_on_host else "net:[1]"
    monkeypatch.setattr(procfs, "try_inspect", lambda *_arguments: network)
    runtime = SimulatedContainer(tmpdir, "podman")
    launcher.ImageLauncher(runtime).run("", ["true"])
    assert "--network=" + mode in runtime.engine.commands[0].split()


@pytest.mark.parametrize("pruned,expected", [([], "old"), (["old"], "new"), (["old", "new"], "old")])
def test_another_staged_image_replaces_a_pruned_one_while_the_server_is_down(tmpdir, pruned, expected):
    runtime = SimulatedContainer(tmpdir)
    write_json(str(tmpdir / "stage/container.json"), {"container": description(), "image": {"Id": "old"}})
    write_json(str(tmpdir / "stage/new.image"), {"id": "new"})
    runtime.process = None
    for name in ["db"] + pruned:
        del runtime.engine.objects[name]
    launcher.ImageLauncher(runtime).run("", ["true"])
    words = runtime.engine.commands[0].split()
    assert ("--network=none" in words, words[-1]) == (True, expected)


@pytest.mark.parametrize("code,expected", [(3, 3), (None, TIMED_OUT)])
def test_a_tool_runs_as_root_and_is_ended_at_its_timeout(tmpdir, monkeypatch, code, expected):
    events = []

    def start(_engine, arguments, argv, _environ, output, memory):
        events.append((argv, "--user=0:0" in arguments, memory))
        output.write(b"said")
        return Fake(pid=NO_PID, poll=lambda: code, kill=lambda: events.append("kill"), wait=lambda: None)

    clock = list(range(100, 0, -3))
    monkeypatch.setattr(launcher, "start_supervised", start)
    monkeypatch.setattr(launcher, "finish", lambda process, _seconds: process.poll())
    monkeypatch.setattr(launcher, "monotonic", clock.pop)
    runtime = SimulatedContainer(tmpdir)
    runtime.started_as["account"] = [7, 8]
    assert runtime.tool(str(tmpdir))(["timeout", "-k", "10", "5", "influxd", "backup"]) == (expected, "", "said")
    assert events == [(["influxd", "backup"], True, 0), "kill"]


@pytest.mark.parametrize("memory,limits", [(0, ""), (2 << 20, "ulimit -s 1024; ulimit -d 2048\n")])
def test_a_test_server_gets_its_limits_through_the_shell(monkeypatch, memory, limits):
    monkeypatch.setattr(launcher.subprocess, "Popen", lambda *_arguments, **_options: None)
    monkeypatch.setattr(launcher, "Process", lambda _client, text, mark: text.replace(mark, "MARK"))
    text = launcher.start_supervised(SimulatedEngine(), [], ["influxd"], {}, None, memory)
    command = "export DBFLEET_TEST='MARK'\nexec 'influxd' </dev/null\n"
    assert text == launcher.SUPERVISED.format("ulimit -n $(ulimit -Hn); ulimit -c 0\n" + limits + command)


@pytest.mark.parametrize(
    "highest,requested,expected",
    [
        (resource.RLIM_INFINITY, (5, float("inf")), (5, resource.RLIM_INFINITY)),
        (8, (5, float("inf")), (5, 8)),
        (8, (9, 9), (8, 8)),
    ],
)
def test_a_test_server_on_the_host_only_gets_lower_limits(monkeypatch, highest, requested, expected):
    applied = []
    monkeypatch.setattr(resource, "getrlimit", lambda _kind: (1, highest))
    monkeypatch.setattr(resource, "setrlimit", lambda _kind, limits: applied.append(limits))
    monkeypatch.setattr(host.Launcher, "switch", lambda _self: applied.append("switch"))
    monkeypatch.setattr(host.subprocess, "Popen", lambda argv, preexec_fn, **_options: preexec_fn() or argv)
    limits = host.Limits(30, 0, [(resource.RLIMIT_NOFILE,) + requested])
    on_host = host.Launcher("/opt/influxd", "root", None)
    assert on_host.start("", [on_host.command], {}, None, limits) == ["timeout", "-k", "10", "30", "./influxd"]
    assert applied == ["switch", expected]


def test_a_list_is_repeated_if_a_container_is_removed_meanwhile():
    docker, results = SimulatedEngine(), [printing('[{"Id": "a"}]'), FAILURE]
    assert docker.containers() == []
    docker.replies = {"ps": printing("a\nb\n"), "container inspect a b": lambda _arguments: results.pop()}
    assert docker.containers() == [{"Id": "a"}]
    docker.replies = {"ps": FAILURE}
    with pytest.raises(FleetError, match="cannot list its containers: it broke"):
        docker.containers()


@pytest.mark.parametrize("error,expected", [("a\nb\n \nSee 'docker run --help'.\n", "b"), ("", "exit code 1")])
def test_an_engines_error_is_its_last_line(error, expected):
    assert SimulatedEngine().error_of(Result(1, "", error)) == expected


def test_an_engine_gets_only_its_own_variables(monkeypatch):
    monkeypatch.setattr(os, "environ", {"HOME": "/h", "PATH": "/own", "DOCKER_CONFIG": "/c", "XDG_RUNTIME_DIR": "/x"})
    expected = "env DOCKER_CONFIG=/c HOME=/h PATH=/own:{0} podman --log-level=error ps".format(engine.PATH)
    assert " ".join(engine.Engine("podman").command(["ps"])) == expected
    assert engine.Engine("podman").socket() == "unix:///run/podman/podman.sock"


@pytest.mark.parametrize("may_raise,open_files", [(True, 65536), (False, 1024)])
def test_a_test_server_with_a_memory_limit_is_confined(monkeypatch, tmpdir, may_raise, open_files):
    applied = []

    def set_limit(kind, limits):
        if limits == (65536, 65536) and not may_raise:
            raise ValueError("not allowed")
        applied.append((kind, limits))

    monkeypatch.setattr(host, "open", lambda _path, mode: tmpdir.join("score").open(mode), raising=False)
    monkeypatch.setattr(resource, "getrlimit", lambda _kind: (1, 1024))
    monkeypatch.setattr(resource, "setrlimit", set_limit)
    monkeypatch.setattr(host.Launcher, "switch", lambda _self: applied.append("switch"))
    host.Launcher("/opt/influxd", "root", None)._confine(7)
    assert tmpdir.join("score").read() == "1000"
    assert applied == [
        (resource.RLIMIT_NOFILE, (open_files, open_files)),
        "switch",
        (resource.RLIMIT_CORE, (0, 0)),
        (resource.RLIMIT_STACK, (1 << 20, 1 << 20)),
        (resource.RLIMIT_DATA, (7, 7)),
    ]


def test_the_servers_network_is_left_again_after_an_error(runtime, monkeypatch):
    server = procfs.process(os.getpid())  # Python 2.7 needs the real C library for this
    codes = [0, 0, -1]
    monkeypatch.setattr(container.ctypes, "CDLL", lambda *_names, **_options: Fake(setns=lambda *_ids: codes.pop()))
    runtime.server = lambda: server
    with pytest.raises(OSError, match="cannot be entered"), runtime.network():
        pass
    with pytest.raises(KeyError), runtime.network():
        raise KeyError()
    assert codes == []
