# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Holds on a unit and on an init script, with real processes. tests/faults/test_secured_stop.py has the service managers."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import os
import signal

import pytest

from ansible_collections.dbfleet.upgrade.plugins.module_utils._host import hold
from ansible_collections.dbfleet.upgrade.plugins.module_utils._host.command import run_command
from ansible_collections.dbfleet.upgrade.plugins.module_utils._host.job import fork, wait_until


@pytest.fixture(autouse=True)
def without_systemctl(monkeypatch):
    monkeypatch.setattr(hold, "CLEAN_UP", hold.CLEAN_UP.replace("systemctl", "true"))


@pytest.fixture
def script(tmpdir):
    made = tmpdir.join("init")
    made.write("#! /bin/sh -e\necho $1\n")
    made.chmod(0o755)
    return str(made)


def killed_after(*actions):
    def work():
        for action in actions:
            action()
        os.kill(os.getpid(), signal.SIGKILL)

    assert os.waitpid(fork(work), 0)[1] == signal.SIGKILL


def test_a_start_is_allowed_again_without_a_reload(tmpdir):
    reloads = []
    unit = hold.UnitHold(str(tmpdir), lambda: reloads.append(1))
    unit.block_starts()
    condition = tmpdir.listdir("*.conf")[0].read().partition("ConditionPathExists=!")[2].strip()
    assert os.path.exists(condition)
    unit.allow_starts()
    assert not os.path.exists(condition) and reloads == [1]
    unit.release()
    assert tmpdir.listdir() == []


def test_only_the_files_of_a_live_holder_stay(tmpdir):
    for name in (
        "dbfleet-held.conf",
        "dbfleet-held-99999999.stop.conf",
        "dbfleet-held-{0}.start.conf".format(os.getppid()),
    ):
        last = tmpdir.ensure(name)
    hold.UnitHold(str(tmpdir), lambda: None).release()
    assert tmpdir.listdir() == [last]


def test_only_the_holder_runs_the_script(script):
    held, before = hold.ScriptHold(script), os.stat(script).st_mtime
    held.block()
    assert [run_command(argv + ["start"]).out for argv in ([script], held.command())] == ["", "start\n"]
    held.release()
    assert (run_command([script]).rc, os.stat(script).st_mtime) == (0, before)


def test_a_kill_ends_every_hold(tmpdir, script):
    unit = hold.UnitHold(str(tmpdir.mkdir("unit")), lambda: None)
    killed_after(unit.block_starts, unit.block_stops, hold.ScriptHold(script).block)
    assert wait_until(lambda: not tmpdir.join("unit").listdir() and run_command([script]).rc == 0, 60)
