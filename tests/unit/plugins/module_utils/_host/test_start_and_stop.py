# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The decisions of the service managers that lead to a rollback, or refuse a start."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import os

import pytest

from ansible_collections.dbfleet.upgrade.plugins.module_utils._errors import FleetError
from ansible_collections.dbfleet.upgrade.plugins.module_utils._host import procfs
from ansible_collections.dbfleet.upgrade.plugins.module_utils._host.command import Result
from ansible_collections.dbfleet.upgrade.plugins.module_utils._host.service import Systemd

PID_ABOVE_THE_LIMIT = 1 << 23


class Job(object):
    def __init__(self, code):
        self.poll = lambda: code


def unit_that_shows(text, tmpdir):
    return Systemd("db", None, None, lambda _argv: Result(0, text, ""), str(tmpdir))


@pytest.mark.parametrize(
    ("code", "active", "sub", "was_interrupted"),
    [
        (None, "inactive", "dead", False),
        (0, "active", "running", False),
        (0, "inactive", "dead", True),
        (1, "active", "running", True),
        (1, "failed", "failed", False),
        (1, "activating", "auto-restart", False),
    ],
)
def test_an_interrupted_start_is_told_from_a_crash(tmpdir, code, active, sub, was_interrupted):
    unit = unit_that_shows("ActiveState={0}\nSubState={1}\n".format(active, sub), tmpdir)
    assert unit.was_interrupted(Job(code)) is was_interrupted


@pytest.mark.parametrize(
    ("pid", "written", "has_exited"),
    [(PID_ABOVE_THE_LIMIT, 1000, True), (PID_ABOVE_THE_LIMIT, 999, False), ("own", 1000, False), ("", 1000, False)],
)
def test_only_a_new_pid_file_shows_that_the_daemon_exited(tmpdir, pid, written, has_exited):
    pid_file = tmpdir.join("pid")
    pid_file.write(str(os.getpid() if pid == "own" else pid))
    pid_file.setmtime(written)
    assert unit_that_shows("PIDFile={0}\n".format(pid_file), tmpdir).daemon_exited(1000) is has_exited


@pytest.mark.parametrize(
    ("mode", "user", "flags", "is_refused"),
    [
        (0o755, "stranger", "", False),
        (0o750, "stranger", "", False),
        (0o744, "stranger", "", True),
        (0o744, "stranger", "privileged", False),
        (0o744, "root", "", False),
        (0o744, procfs.user_name(os.geteuid()), "", False),
        (0o744, "", "", False),
        (0o644, "root", "", True),
    ],
)
def test_the_user_of_the_unit_must_be_able_to_run_its_executable(tmpdir, mode, user, flags, is_refused):
    binary = tmpdir.ensure("influxd")
    binary.chmod(mode)
    shown = "User={0}\nExecStart={{ path={1} ; argv[]={1} }}\nExecStartEx={{ flags={2} ; }}\n"
    unit = unit_that_shows(shown.format(user, binary, flags), tmpdir)
    if is_refused:
        with pytest.raises(FleetError, match="influxd, which is missing or"):
            unit.require_executables()
    else:
        unit.require_executables()
