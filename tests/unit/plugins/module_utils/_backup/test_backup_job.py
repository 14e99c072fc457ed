# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import os
import signal
import time

import pytest

from ansible_collections.dbfleet.upgrade.plugins.module_utils._backup.job import Job, bounded
from ansible_collections.dbfleet.upgrade.plugins.module_utils._errors import FleetError
from ansible_collections.dbfleet.upgrade.plugins.module_utils._host.job import Lock, wait_until

HANG = 60


def endless(meter):
    for _step in range(100 * HANG):
        meter.begin("copying", 10)
        time.sleep(0.01)


def fail(_meter=None):
    raise FleetError("It is full", remedy="free some", reason="space")


def test_work_runs_once(tmpdir):
    job = Job(str(tmpdir), "job")
    assert job.follow("a", lambda _meter: {"files": 3}, HANG) == {"files": 3}
    assert job.follow("a", fail, HANG) == {"files": 3}


def test_an_error_keeps_its_parts(tmpdir):
    with pytest.raises(FleetError) as caught:
        Job(str(tmpdir), "job").follow("a", fail, HANG)
    assert (caught.value.remedy, caught.value.facts) == ("free some", {"reason": "space"})


def test_killed_work_has_no_result(tmpdir):
    with pytest.raises(FleetError, match="ended without a result"):
        Job(str(tmpdir), "job").follow("a", lambda _meter: os.kill(os.getpid(), signal.SIGKILL), HANG)


def test_a_later_run_cancels_earlier_work(tmpdir):
    job = Job(str(tmpdir), "job")
    assert wait_until(lambda: job.follow("a", endless, 0)["progress"]["phase"] == "copying", HANG)
    assert job.follow("b", lambda _meter: {"files": 3}, HANG / 2) == {"files": 3}


def test_work_that_nobody_follows_ends(tmpdir):
    job = Job(str(tmpdir), "job", patience=0.3)
    with pytest.raises(FleetError, match="canceled"):
        job.follow("a", endless, HANG / 2)
    assert Lock(str(tmpdir / "job.lock")).is_free()


def test_short_work_returns_fails_or_is_given_up():
    assert bounded(lambda: {"text": "x" * 200000}, "/mnt")["text"] == "x" * 200000
    with pytest.raises(FleetError, match="It is full"):
        bounded(fail, "/mnt")
    with pytest.raises(FleetError, match="/mnt did not respond"):
        bounded(lambda: time.sleep(HANG), "/mnt", 0.1)
