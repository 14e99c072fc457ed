# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""A member's catch-up while clients keep writing, over HTTP and from recordings."""

import time
from unittest.mock import Mock

import pytest

from ansible_collections.dbfleet.upgrade.plugins.action import cloudant_sync
from ansible_collections.dbfleet.upgrade.plugins.module_utils._couchdb.node import sync
from ansible_collections.dbfleet.upgrade.plugins.module_utils._errors import FleetError
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._products.cloudant_db.steps import rejoin
from ansible_collections.dbfleet.upgrade.tests.unit.plugins.action.scripted import run_action
from ansible_collections.dbfleet.upgrade.tests.unit.plugins.module_utils._couchdb.lab_cluster import A, C, Cluster
from ansible_collections.dbfleet.upgrade.tests.unit.plugins.plugin_utils._products.cloudant.test_copies import recorded
from ansible_collections.dbfleet.upgrade.tests.unit.plugins.plugin_utils._products.cloudant.test_db_steps import node

WRITES_PER_SECOND = 2
STALL_SECONDS = 120


class BusyCluster:
    """A gets steady writes, and pushes rate changes a second to C, which has missed some. Its jobs never end."""

    def __init__(self, missed, rate, mode="maintenance_mode"):
        self.cluster = Cluster().add("db")
        self.cluster.up[C] = mode
        self.cluster.jobs[A] = 3
        self.pushed = self.written
        self.cluster.write(A, missed)
        self.rate = rate
        self.now = 0.0

    @property
    def written(self):
        return self.cluster.copy(A)["seq"]

    def clock(self):
        return self.now

    def sleep(self, seconds):
        self.now += seconds
        assert self.now < 3600, "the catch-up does not end"
        self.pushed = min(self.written, self.pushed + int(seconds * self.rate))
        self.cluster.push(A, C, seq=self.pushed)
        self.cluster.write(A, int(seconds * WRITES_PER_SECOND))


def over_http(busy, _monkeypatch):
    def call(arguments):
        return sync.compare(arguments, busy.cluster.connect, False, busy.clock, busy.sleep)

    nodes = [{"host": name.partition("@")[2]} for name in busy.cluster.names]
    arguments = {"nodes": nodes, "node": C, "stall_timeout": STALL_SECONDS}
    result = run_action(cloudant_sync.ActionModule, arguments, call, [], busy.clock, busy.sleep)
    if result.get("failed"):
        raise FleetError(result["msg"])


def from_recordings(busy, monkeypatch):
    monkeypatch.setattr(time, "time", busy.clock)
    monkeypatch.setattr(time, "sleep", busy.sleep)
    poll = {}
    db, _modules = node({}, cloudant_db_sync_limit=STALL_SECONDS, __cloudant_db_checkpoints=poll)
    db.members = [{"name": C}]
    db.is_nolb = busy.cluster.up[C] == "nolb"
    db.polls = True
    while db.polls:
        poll["results"] = recorded(busy.cluster)
        rejoin.compare_checkpoints(db)


@pytest.fixture(params=[over_http, from_recordings])
def catch_up(request, monkeypatch):
    return lambda busy: request.param(busy, monkeypatch)


@pytest.mark.parametrize("rate", [1, WRITES_PER_SECOND])
def test_it_ends_if_replication_never_gains_on_the_writes(catch_up, rate):
    busy = BusyCluster(missed=200, rate=rate)
    missed = busy.written
    catch_up(busy)
    assert busy.pushed >= missed


def test_the_writes_during_a_long_wait_are_waited_for_too(catch_up):
    busy = BusyCluster(missed=2000, rate=4)
    catch_up(busy)
    assert busy.written - busy.pushed < 500  # 1,000 after the first round


def test_one_round_is_enough_for_a_node_that_gets_new_writes(catch_up):
    busy = BusyCluster(missed=200, rate=2, mode="nolb")
    catch_up(busy)
    assert 100 <= busy.now < 150


def test_it_fails_without_progress(catch_up):
    with pytest.raises(FleetError, match="without progress"):
        catch_up(BusyCluster(missed=200, rate=0))


@pytest.mark.parametrize("step", [rejoin.compare_service, lambda db: rejoin.catch_up_unverified(db, C)])
def test_a_member_without_the_last_missed_writes_does_not_return(monkeypatch, step):
    monkeypatch.setattr(rejoin, "exposes_shards", Mock(return_value=True))
    behind = {"failed": True, "msg": "behind"}
    db, modules = node({"cloudant_maintenance": {}, "node_service": {"objection": ""}, "cloudant_sync": behind})
    db.members = [{"name": C}]
    db.baseline = {"replicated": True}
    with pytest.raises(FleetError, match="behind"):
        step(db)
    assert [call["state"] for call in modules.arguments("cloudant_maintenance")] == ["nolb", "enabled"]
