# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import os
import time

import pytest

from ansible_collections.dbfleet.upgrade.plugins.module_utils._host import journal
from ansible_collections.dbfleet.upgrade.plugins.module_utils._host.command import Result
from ansible_collections.dbfleet.upgrade.plugins.module_utils._http.ready import Probe, ProbeResult
from ansible_collections.dbfleet.upgrade.plugins.module_utils._swap import health

CRASH = """db.service: Main process exited, code=killed, status=9/KILL
db.service: Failed with result 'signal'.
db.service: Scheduled restart job, restart counter is at 1.
Stopped db.service - DB.
Started db.service - DB.
"""
RESTART = """Stopping db.service - DB...
db.service: Main process exited, code=exited, status=1/FAILURE
Started db.service - DB.
"""
SERVES = ProbeResult(204, "1.4.3", "")
PAST, FUTURE = 1.0, time.time() + 10**6


@pytest.fixture
def problem(tmpdir, monkeypatch):
    """The server is this process. So it has restarted since a change in the PAST, and not since one in the FUTURE."""
    monkeypatch.setattr(health, "SYSTEMD", str(tmpdir))
    monkeypatch.setattr(health, "PATIENCE", 0)

    def check(changed=FUTURE, hook=0, log="", restarts=0, response=SERVES, version="1.4.3"):
        shown = "Id=db.service\nMainPID={0}\nNRestarts={1}\n".format(os.getpid(), restarts)
        outputs = {"systemctl": Result(0, shown, ""), "journalctl": Result(0, log, "")}
        monkeypatch.setattr(health, "run_command", lambda argv: outputs[argv[0]])
        for phase, moment in (("upgrade", changed), ("after_node", hook or changed)):
            journal.append(str(tmpdir / journal.NAME), journal.entry("run", phase, "ok", "", {}, moment))
        probe = Probe("http://127.0.0.1:1/ping", version, timeout=0)
        probe.request = lambda: response
        return health.check(str(tmpdir), "db", probe)["problem"]

    return check


@pytest.mark.parametrize(
    "situation",
    [
        {},
        {"restarts": 1},
        {"changed": PAST, "log": RESTART},
        {"changed": PAST, "hook": FUTURE},
        {"response": ProbeResult(503, "", ""), "version": ""},
    ],
    ids=["untouched", "crashed-before", "restarted-by-hand", "restarted-by-a-hook", "balancer-without-backends"],
)
def test_healthy_servers(problem, situation):
    assert problem(**situation) == ""


@pytest.mark.parametrize(
    "situation,expected",
    [
        ({"changed": PAST, "log": CRASH + RESTART + CRASH}, "crashed 2 times"),
        ({"changed": PAST, "restarts": 3}, "crashed 3 times"),
        ({"changed": PAST}, "no log shows that this was requested"),
        ({"log": RESTART, "response": ProbeResult(0, "", "refused")}, "no longer answers"),
        ({"response": ProbeResult(204, "1.3.9", "")}, "1.3.9 instead of 1.4.3"),
    ],
)
def test_relapses(problem, situation, expected):
    assert expected in problem(**situation)


@pytest.mark.parametrize(("ages", "expected"), [([900], (0, 1)), ([900, 300], (1, 1)), ([300], (1, 0))])
def test_accepting_the_crashes_until_a_time_hides_no_later_one(tmpdir, monkeypatch, ages, expected):
    moments = [time.time() - age for age in ages]

    def log_since(_supervisor, since):
        return CRASH.splitlines() * sum(moment > since for moment in moments)

    monkeypatch.setattr(health._Supervisor, "log_since", log_since)
    monkeypatch.setattr(health, "_start_time", lambda _pid: moments[-1])
    journal.append(str(tmpdir / journal.NAME), journal.entry("run", "upgrade", "ok", "", {}, PAST))
    result = health.check(str(tmpdir), "", None, period=600)
    assert (result["crashes"], result["accepted_crashes"]) == expected
    assert bool(result["problem"]) == bool(result["crashes"])
