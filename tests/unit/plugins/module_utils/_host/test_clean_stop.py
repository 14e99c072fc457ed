# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Clean stops of real processes, under service managers whose commands are only recorded."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import signal
import subprocess
import sys

import pytest

from ansible_collections.dbfleet.upgrade.plugins.module_utils._errors import FleetError
from ansible_collections.dbfleet.upgrade.plugins.module_utils._host import clean_stop, hold, procfs
from ansible_collections.dbfleet.upgrade.plugins.module_utils._host.command import Result
from ansible_collections.dbfleet.upgrade.plugins.module_utils._host.service import Systemd, Sysv
from ansible_collections.dbfleet.upgrade.tests.unit.plugins.module_utils._runtime.simulator import Fake

CLEAN_EXIT = 7
EXITS = "lambda *_: os._exit({0})".format(CLEAN_EXIT)
HANGS = "lambda *_: None"
CLOSES_PORT = "lambda *_: port.close()"
SERVER = """
import os, signal, socket, time
port = socket.socket()
port.bind(("127.0.0.1", 0))
port.listen(1)
signal.signal(signal.SIGINT, {0})
os.write(1, b"!")
for _ in range(600):
    time.sleep(0.5)
"""


@pytest.fixture
def start():
    started = []

    def start_server(handler, has_unsaved_state=lambda: False):
        command = [sys.executable, "-c", SERVER.format(handler)]
        process = subprocess.Popen(command, stdout=subprocess.PIPE)  # pylint: disable=ansible-bad-function
        started.append(process)
        process.stdout.read(1)
        return process, clean_stop.CleanStop(procfs.process(process.pid), has_unsaved_state)

    yield start_server
    for process in started:
        if process.poll() is None:
            process.kill()
        process.communicate()


def test_an_init_script_runs_only_after_the_server_has_exited(start):
    process, stop = start(EXITS)
    commands = []
    service = Sysv(
        "db", lambda argv: commands.append((argv, process.poll())), lambda *_: 0, lambda _: Result(3, "", "")
    )
    assert stop.is_possible()
    service.prepare_clean_stop(stop)()
    assert (commands, stop.has_timed_out) == ([(["service", "db", "stop"], CLEAN_EXIT)], False)


@pytest.mark.parametrize(
    "handler,is_unsaved,times_out", [(CLOSES_PORT, False, False), (CLOSES_PORT, True, True), (HANGS, False, True)]
)
def test_a_server_that_hangs_gets_sigterm_early_if_it_neither_serves_nor_has_to_save(
    start, monkeypatch, handler, is_unsaved, times_out
):
    monkeypatch.setattr(clean_stop, "GRACE", 0)
    monkeypatch.setattr(clean_stop, "INSPECTION_PAUSE", 0.01)
    monkeypatch.setattr(clean_stop, "LIMIT", 0.2 if times_out else 30)
    process, stop = start(handler, lambda: is_unsaved)
    stop.interrupt()
    stop.await_exit()
    assert (process.wait(), stop.has_timed_out) == (-signal.SIGTERM, times_out)


def test_a_server_that_ignores_sigint_is_not_waited_for(start):
    _process, stop = start("signal.SIG_IGN")
    assert not stop.is_possible()


def test_the_time_limit_begins_with_the_signal_of_systemd(start, tmpdir, monkeypatch):
    monkeypatch.setattr(clean_stop, "INSPECTION_PAUSE", 0.01)
    process, stop = start(EXITS)
    unit = Unit(tmpdir, monkeypatch, {"MainPID": str(process.pid)}, [process.pid])
    unit.sub_states = ["running"] * 3 + ["stop"] * 3
    await_exit = stop.await_exit

    def after_drain():
        assert (unit.sub_states, process.poll()) == ([], None)
        stop.interrupt()
        await_exit()

    stop.await_exit = after_drain
    unit.service.prepare_clean_stop(stop)()
    assert (process.wait(), stop.has_timed_out) == (CLEAN_EXIT, False)


def test_a_drain_that_never_ends_fails_the_stop_and_leaves_the_server_running(start, tmpdir, monkeypatch):
    monkeypatch.setattr(Systemd.__module__ + ".STOP_LIMIT", 0)
    process, stop = start(EXITS)
    unit = Unit(tmpdir, monkeypatch, {"MainPID": str(process.pid), "SubState": "stop"}, [process.pid])
    with pytest.raises(FleetError, match="did not stop"):
        unit.service.prepare_clean_stop(stop)()
    assert process.poll() is None


class Unit(object):
    """A unit with these properties and processes. events gets the last argument of each stop command."""

    def __init__(self, root, monkeypatch, shown, pids):
        monkeypatch.setattr(hold, "_spawn", lambda _argv: None)
        self.properties = dict({"MainPID": "7", "KillSignal": "2"}, **shown)
        self.sub_states = []
        self.events = []
        self.service = Systemd("db", self.launch, lambda *_: 0, self.run, str(root))
        self.service.pids = lambda since: pids

    def run(self, argv):
        if "SubState" in argv and "MainPID" not in argv and self.sub_states:
            return Result(0, "SubState=" + self.sub_states.pop(0), "")
        return Result(0, "\n".join(name + "=" + self.properties[name] for name in argv if name in self.properties), "")

    def launch(self, argv):
        self.events.append(argv[-1])
        return Fake(pid=0)

    def server(self, is_unsaved=False):
        server = Fake(process=Fake(pid=7), has_unsaved_state=lambda: is_unsaved, await_signal=lambda *_: True)
        server.interrupt = lambda: self.events.append("interrupt")
        server.await_exit = lambda: self.events.append("wait")
        return server


def exec_stop(*commands):
    shown = ["{{ path={0} ; argv[]={1} ; ignore_errors=no }}".format(line.split()[0], line) for line in commands]
    return {"ExecStop": "\nExecStop=".join(shown)}


BY_SYSTEMD = ["--no-block", "wait", "db"]
DIRECTLY = ["interrupt", "wait", "db"]
AS_USUAL = ["db"]


@pytest.mark.parametrize(
    "shown,pids,is_unsaved,expected",
    [
        ({}, [7], False, BY_SYSTEMD),
        (exec_stop("/bin/deregister db"), [7], True, BY_SYSTEMD),
        (exec_stop("/bin/kill $MAINPID"), [7], False, DIRECTLY),
        (exec_stop("/bin/sh -c kill $MAINPID"), [7], False, DIRECTLY),
        (exec_stop("/etc/init.d/db stop"), [7], False, DIRECTLY),
        (exec_stop("/usr/bin/env docker stop db"), [7, 8], False, DIRECTLY),
        ({"KillSignal": "15"}, [7], False, DIRECTLY),
        ({"KillMode": "none"}, [7], False, DIRECTLY),
        ({}, [7, 8], False, DIRECTLY),
        (exec_stop("/bin/balancer stop db"), [7], False, BY_SYSTEMD),
        (exec_stop("/bin/drain", "/bin/kill $MAINPID"), [7], False, BY_SYSTEMD),
        (exec_stop("/bin/drain", "/bin/kill $MAINPID"), [7], True, DIRECTLY),
        (exec_stop("/bin/drain"), [7, 8], False, AS_USUAL),
        (exec_stop("/bin/docker exec proxy drain"), [7, 8], False, AS_USUAL),
        (dict(exec_stop("/bin/drain"), KillSignal="15"), [7], False, AS_USUAL),
        (exec_stop("/bin/drain"), [7, 8], True, DIRECTLY),
    ],
)
def test_who_sends_the_signal(tmpdir, monkeypatch, shown, pids, is_unsaved, expected):
    unit = Unit(tmpdir, monkeypatch, shown, pids)
    stop = unit.service.prepare_clean_stop(unit.server(is_unsaved))
    [drop_in] = tmpdir.join("run").visit("*.conf")
    assert unit.events == []
    assert "RestartPreventExitStatus=0 1 " in drop_in.read()
    assert ("KillSignal=SIGINT" in drop_in.read()) == (expected == BY_SYSTEMD or "KillSignal" in shown)
    stop()
    assert unit.events == expected
    unit.service.start()
    assert not drop_in.exists()


def test_dependent_units_stop_before_a_signal_of_ours(tmpdir, monkeypatch):
    unit = Unit(tmpdir, monkeypatch, {}, [7, 8])
    tmpdir.ensure("run/systemd/system/db.service.d/dbfleet-dependents").write("collector.service")
    unit.service.prepare_clean_stop(unit.server())()
    assert unit.events == ["collector.service"] + DIRECTLY
