# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import itertools
import os
import time

import pytest

from ansible_collections.dbfleet.upgrade.plugins.module_utils._cleanup import blockers
from ansible_collections.dbfleet.upgrade.plugins.module_utils._errors import FleetError
from ansible_collections.dbfleet.upgrade.plugins.module_utils._host import change_record, run_state
from ansible_collections.dbfleet.upgrade.plugins.module_utils._swap import restart
from ansible_collections.dbfleet.upgrade.plugins.module_utils._swap.control import Control
from ansible_collections.dbfleet.upgrade.plugins.module_utils._swap.data import Snapshots
from ansible_collections.dbfleet.upgrade.plugins.module_utils._swap.journal import RestartStore
from ansible_collections.dbfleet.upgrade.tests.unit.plugins.module_utils._swap import test_forward
from ansible_collections.dbfleet.upgrade.tests.unit.plugins.module_utils._swap.test_forward import (
    NEW,
    OLD,
    FakeProbe,
    Killed,
)

ID = "influxdb_restart"
RUNS = itertools.count()
host = test_forward.host


@pytest.fixture(autouse=True)
def nothing_is_replaced(monkeypatch):
    """The host's processes are simulated, and have no /proc/PID/maps."""
    monkeypatch.setattr(restart.staleness, "replaced_files", lambda _pids: [])


def store_of(node):
    return RestartStore(node.path("state"), ID)


def perform(node, state="restarted", again=False, snapshots=None, version=OLD):
    parts = test_forward.call_for(node, test_forward.request_for(node)).node._replace(probe=FakeProbe(node, version))
    request = {"id": ID, "state": state, "run": str(next(RUNS)), "version": version, "again": again}
    call = restart.Restart(request, Control(parts), store_of(node), snapshots or Snapshots(), lambda run, _log: run())
    return call.perform(20.0)


def clear(node):
    restart.clear(store_of(node), ID, lambda _directory: None)


def test_a_restart_stays_open_until_it_is_cleared_and_is_not_repeated_meanwhile(host):
    assert perform(host)["outcome"] == "restarted"
    assert blockers.find(host.path("state"), []) == ["a restart is unfinished"]
    assert change_record.was_stopped(store_of(host).work_dir)
    assert perform(host)["outcome"] == "restarted"
    assert host.calls.count("stop") == 1

    clear(host)
    assert blockers.find(host.path("state"), []) == []
    perform(host)
    assert host.calls.count("stop") == 2


def test_a_server_whose_libraries_cannot_be_read_is_restarted_again(host, monkeypatch):
    def fail(_pids):
        raise FleetError("The libraries of process 1 cannot be read")

    perform(host)
    monkeypatch.setattr(restart.staleness, "replaced_files", fail)
    perform(host)
    assert host.calls.count("stop") == 2


def test_an_edit_since_the_restart_needs_another(host):
    perform(host)
    perform(host, again=True)
    assert host.calls.count("stop") == 2


def test_a_server_that_a_reboot_has_started_is_not_stopped_again(host):
    assert perform(host, "stopped")["is_down"]
    assert not host.running
    assert not host.held
    host.start()
    assert perform(host)["outcome"] == "restarted"
    assert host.calls.count("stop") == 1
    [outage] = run_state.influxdb_outages(host.path("state"))
    assert outage["stopped"] <= outage["up"] <= time.time()
    assert run_state.backfill_is_pending(host.path("state"))


@pytest.mark.parametrize("state", ["stopped", "restarted"])
def test_a_failed_snapshot_leaves_the_server_running(host, state):
    class Failing(Snapshots):
        def take(self):
            raise FleetError("the disk is full")

    result = perform(host, state, snapshots=Failing())
    assert (result["outcome"], result["is_down"]) == ("failed", False)
    assert host.running


def test_a_restart_finishes_after_a_kill_at_any_point(host):
    for point in itertools.count(1):
        earlier_pid = host.pid
        host.effects, host.kill_at = 0, point
        try:
            perform(host)
            break
        except Killed:
            host.kill_at = None
        assert perform(host)["outcome"] == "restarted"
        assert host.running
        assert host.pid != earlier_pid
        clear(host)
    assert point > 2


def test_an_upgrade_can_still_be_rolled_back(host):
    test_forward.swap(host)
    swap_record = host.get("state/swap.json")
    backups = os.listdir(host.path("state", "backup"))
    perform(host, version=NEW)
    clear(host)
    assert (host.get("state/swap.json"), os.listdir(host.path("state", "backup"))) == (swap_record, backups)
    assert test_forward.swap(host, state="restored")["outcome"] == "restored"
    assert host.running == OLD
