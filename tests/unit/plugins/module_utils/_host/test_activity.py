# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import os
import subprocess
import sys
import time

import pytest

from ansible_collections.dbfleet.upgrade.plugins.module_utils._errors import FleetError
from ansible_collections.dbfleet.upgrade.plugins.module_utils._host import activity, command
from ansible_collections.dbfleet.upgrade.plugins.module_utils._host.command import run_command
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.storage.backup import execute
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.trial.limit_watch import LimitWatch
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.trial.server import Server

PRELUDE = "import os, sys, time\nheld = []\n"
OPENS = "for n in range(20): held.append(open('shard%d' % n)); time.sleep(0.1)\n"
GROWS = "for n in range(10): held.append(b'x' * (9 << 20)); time.sleep(0.2)\n"
SPINS = "while True: pass\n"
WRITES = "for n in range(500): held.append(open('new%d' % n, 'w')); time.sleep(0.1)\n"
REOPENS = "while True: held = [open('shard0')]; time.sleep(0.1)\n"
LOGS = "while True: print('still working'); sys.stdout.flush(); time.sleep(0.05)\n"


@pytest.fixture
def start(tmpdir):
    """Run a script in a directory with 20 existing files."""
    started = []
    for number in range(20):
        tmpdir.ensure("shard{0}".format(number)).setmtime(time.time() - 60)

    def launch(script):
        with tmpdir.join("log").open("w") as log:
            started.append(subprocess.Popen([sys.executable, "-c", PRELUDE + script], cwd=str(tmpdir), stdout=log))
        return started[-1]

    yield launch
    for process in started:
        if process.poll() is None:
            process.kill()
        process.wait()


@pytest.mark.parametrize(
    "script,expected",
    [(OPENS, True), (GROWS, True), (SPINS, False), (WRITES, False), (REOPENS, False)],
    ids=["opens", "grows", "spins", "writes", "reopens"],
)
@pytest.mark.slow
def test_only_finite_work_is_progress(start, script, expected):
    since = time.time() - 1
    process = start(script)
    progress = activity.StartProgress(lambda: [process.pid], since, 1.5, time.time)
    time.sleep(0.6)
    progress.advanced()
    time.sleep(0.6)
    assert progress.advanced() == expected


def test_a_quick_start_is_not_sampled():
    now = [0.0]
    progress = activity.StartProgress(lambda: pytest.fail("sampled"), 0.0, 600.0, lambda: now[0])
    now[0] = 4.9
    assert not progress.advanced()


def test_an_exited_process_shows_no_progress(start):
    process = start("")
    process.wait()
    assert not activity.StartProgress(lambda: [process.pid], time.time(), 0.0, time.time).advanced()
    assert activity.io_mebibytes(process.pid) == 0


def test_only_processes_of_the_start_are_selected(start):
    since = time.time()
    process = start(LOGS)
    assert process.pid in activity.launched_since(since)
    assert process.pid not in activity.launched_since(since + 10)
    assert os.getpid() not in activity.launched_since(since + 3)


def trial_server(process, tmpdir):
    server = Server.__new__(Server)
    server.process, server.log, server.address = process, str(tmpdir.join("log")), ""
    server.watch, server._has_started = LimitWatch({}, 0, server.log), False
    server._params = {"ready_timeout": 1, "url": "http://127.0.0.1:8086"}
    return server


def test_a_trial_server_that_opens_files_slowly_starts(start, tmpdir):
    up = "print('Listening on HTTP: 127.0.0.1:1\\nListening for signals'); sys.stdout.flush(); time.sleep(60)"
    assert trial_server(start(OPENS + up), tmpdir).await_start()["startup_seconds"] >= 2


def test_a_trial_server_that_only_logs_times_out(start, tmpdir):
    with pytest.raises(FleetError, match="no progress for 1 seconds"):
        trial_server(start(LOGS), tmpdir).await_start()


COPIES = [
    sys.executable,
    "-c",
    PRELUDE + "for n in range(20): open(os.devnull, 'wb').write(b'x' * (1 << 20)); time.sleep(0.1)",
]


def test_a_backup_that_copies_outlasts_the_default_timeout():
    assert execute(COPIES, None, run_command, stall_timeout=1).rc == 0


def test_an_explicit_backup_timeout_limits_the_total():
    with pytest.raises(FleetError, match=r"timed out after 1 seconds\)"):
        execute(COPIES, 1, run_command)


def test_a_stalled_backup_is_ended_with_its_children():
    with pytest.raises(FleetError, match="timed out after 1 seconds without progress"):
        execute(["sh", "-c", "while echo retrying; do sleep 600; done"], None, run_command, stall_timeout=1)


@pytest.mark.parametrize("prelude", ["", "trap '' TERM; "])
def test_a_stalled_command_ends_although_its_wrapper_passes_no_signal_on(monkeypatch, prelude):
    monkeypatch.setattr(command, "KILL_AFTER_SECONDS", 0.1)
    result = run_command(["sh", "-c", prelude + "(sleep 20 && echo survived) & wait"], stall_timeout=0.5)
    assert (result.rc, result.out) == (command.TIMED_OUT, "")
