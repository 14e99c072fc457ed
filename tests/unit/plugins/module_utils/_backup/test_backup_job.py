# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import errno
import os
import signal
import time

import pytest

from ansible_collections.dbfleet.upgrade.plugins.module_utils._backup.job import Job, bounded, patience_for
from ansible_collections.dbfleet.upgrade.plugins.module_utils._errors import FleetError
from ansible_collections.dbfleet.upgrade.plugins.module_utils._host.job import Lock, wait_until
from ansible_collections.dbfleet.upgrade.plugins.module_utils._host.store import write_json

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


@pytest.mark.parametrize("unwritable", ["time", "pid"], ids=["poll", "progress"])
def test_a_full_state_directory_is_named(tmpdir, monkeypatch, unwritable):
    def write(path, value):
        if unwritable in value:
            raise OSError(errno.ENOSPC, "No space left on device")
        write_json(path, value)

    monkeypatch.setattr(Job.__module__ + ".write_json", write)
    with pytest.raises(FleetError, match="The disk of {0} is full".format(tmpdir)):
        Job(str(tmpdir), "job").follow("a", endless, HANG)


def test_work_that_could_not_save_its_error_names_the_full_disk(tmpdir, monkeypatch):
    monkeypatch.setattr(Job.__module__ + ".free_space", lambda _path: {"free": 0})
    with pytest.raises(FleetError, match="The disk of {0} is full".format(tmpdir)):
        Job(str(tmpdir), "job").follow("a", lambda _meter: os.kill(os.getpid(), signal.SIGKILL), HANG)


def test_a_later_run_cancels_earlier_work(tmpdir):
    job = Job(str(tmpdir), "job")
    assert wait_until(lambda: job.follow("a", endless, 0)["progress"]["phase"] == "copying", HANG)
    assert job.follow("b", lambda _meter: {"files": 3}, HANG / 2) == {"files": 3}


@pytest.mark.parametrize("is_released", [False, True])
def test_work_ends_when_another_run_has_taken_the_lock(tmpdir, is_released):
    write_json(str(tmpdir / "lock"), {"run_id": "interrupted"})
    job = Job(str(tmpdir), "job")
    assert wait_until(lambda: job.follow("a", endless, 0)["progress"]["phase"] == "copying", HANG)
    if is_released:
        tmpdir.join("lock").remove()
    else:
        write_json(str(tmpdir / "lock"), {"run_id": "recover"})
    with pytest.raises(FleetError, match="canceled"):
        job.follow("a", endless, HANG / 2)


def test_work_goes_on_while_its_run_renews_the_lock(tmpdir):
    def renew(meter):
        write_json(str(tmpdir / "lock"), {"run_id": "own", "renewed": 2})
        meter.begin("copying")
        return {"files": 3}

    write_json(str(tmpdir / "lock"), {"run_id": "own", "renewed": 1})
    assert Job(str(tmpdir), "job").follow("a", renew, HANG) == {"files": 3}


def test_work_outlasts_the_wait_for_a_lost_connection():
    assert [patience_for(seconds) for seconds in (0, 300, 3600)] == [900, 900, 7200]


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
