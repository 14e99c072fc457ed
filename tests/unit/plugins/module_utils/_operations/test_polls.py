# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import os

import pytest

from ansible_collections.dbfleet.upgrade.plugins.module_utils._errors import FleetError
from ansible_collections.dbfleet.upgrade.plugins.module_utils._host.store import write_json
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.trial.files import Files
from ansible_collections.dbfleet.upgrade.plugins.module_utils._operations import swap_poll, trial_poll
from ansible_collections.dbfleet.upgrade.plugins.module_utils._swap.journal import Store, new_record


def swap(tmp_path, is_running, **fields):
    """Return the result of polling the swap of the run r."""
    store = Store(str(tmp_path), "change")
    store.write(dict(new_record("change", "swapped", "r"), pid=os.getpid(), **fields))
    if is_running:
        store.lock.take({})
    try:
        return swap_poll.execute({"state_dir": str(tmp_path), "id": "change", "run": "r", "wait": 0}, False)
    finally:
        store.lock.release()


def test_a_running_swap_shows_its_step(tmp_path):
    result = swap(tmp_path, True, step="install")
    assert (result["finished"], result["step"]) == (False, "install")


def test_a_swap_that_has_ended_since_the_last_poll_gives_its_result(tmp_path):
    assert swap(tmp_path, False, finished=True, outcome="swapped")["outcome"] == "swapped"
    with pytest.raises(FleetError, match="No start"):
        swap(tmp_path, False, finished=True, outcome="failed", error="No start")


def test_a_killed_swap_and_that_of_another_run_need_the_module(tmp_path):
    assert swap(tmp_path, False)["needs_module"]
    assert swap(tmp_path, True, run="other")["needs_module"]


def trial(tmp_path, holder, result=None):
    """Return the result of polling the trial of the run r, and whether that has renewed the lease."""
    files = Files(str(tmp_path))
    os.mkdir(files.path)
    write_json(files.lease, {})
    os.utime(files.lease, (0, 0))
    if result:
        write_json(files.result, result)
    files.lock.take({"run_id": holder or "r"})
    if not holder:
        files.lock.release()
    polled = trial_poll.execute({"state_dir": str(tmp_path), "run_id": "r", "interval": 0.01}, False)
    files.lock.release()
    return polled, os.path.getmtime(files.lease) > 0


def test_a_poll_keeps_a_trial_alive(tmp_path):
    polled, is_renewed = trial(tmp_path, "r")
    assert polled["resume"] and is_renewed


def test_a_poll_returns_the_result_of_a_trial(tmp_path):
    assert trial(tmp_path, "r", {"problem": ""})[0] == {"problem": "", "changed": False}


@pytest.mark.parametrize("holder", [None, "other"])
def test_a_killed_trial_and_that_of_another_run_need_the_module(tmp_path, holder):
    assert trial(tmp_path, holder, {"problem": ""}) == ({"changed": False, "needs_module": True}, False)
