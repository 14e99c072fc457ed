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


@pytest.mark.parametrize(
    "shown,pids,sender",
    [
        ({}, [7], "--no-block"),
        ({"ExecStop": "{ path=/bin/deregister ; argv[]=/bin/deregister db ; stop_time=[n/a] }"}, [7], "--no-block"),
        ({"ExecStop": "{ path=/bin/kill ; argv[]=/bin/kill $MAINPID ; stop_time=[n/a] }"}, [7], "interrupt"),
        ({"ExecStop": "{ path=/etc/init.d/db ; argv[]=/etc/init.d/db stop ; }"}, [7], "interrupt"),
        ({"KillSignal": "15"}, [7], "interrupt"),
        ({"KillMode": "none"}, [7], "interrupt"),
        ({}, [7, 8], "interrupt"),
    ],
)
def test_systemd_sends_the_signal_where_it_can_and_keeps_no_setting(tmpdir, monkeypatch, shown, pids, sender):
    properties = dict({"MainPID": "7", "KillSignal": "2"}, **shown)
    events = []

    def run(argv):
        return Result(0, "\n".join(name + "=" + properties[name] for name in argv if name in properties), "")

    def launch(argv):
        events.append(argv[-1])
        return Fake(pid=0)

    monkeypatch.setattr(hold, "_spawn", lambda _argv: None)
    service = Systemd("db", launch, lambda *_: 0, run, str(tmpdir))
    service.pids = lambda since: pids
    server = Fake(process=Fake(pid=7), interrupt=lambda: events.append("interrupt"))
    server.await_exit = lambda: events.append("wait")

    stop = service.prepare_clean_stop(server)
    [drop_in] = tmpdir.join("run").visit("*.conf")
    assert events == []
    assert "RestartPreventExitStatus=0 1 " in drop_in.read()
    assert ("KillSignal=SIGINT" in drop_in.read()) == (sender == "--no-block" or "KillSignal" in shown)
    stop()
    assert events == [sender, "wait", "db"]
    service.start()
    assert not drop_in.exists()
