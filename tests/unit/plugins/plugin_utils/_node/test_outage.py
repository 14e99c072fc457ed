# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The downtime of a node over its swaps and its time out of rotation."""

from __future__ import annotations

import time
from contextlib import suppress

import pytest

from ansible_collections.dbfleet.upgrade.plugins.module_utils._errors import FleetError
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._node import outage, packages
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._node.fleet import Fleet
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._report import formatting
from ansible_collections.dbfleet.upgrade.tests.unit.plugins.plugin_utils._steps.scripted import scripted


def swap(downtime, outcome="swapped", **more):
    steps = [{"name": "stay", "seconds": 1}]
    return {"downtime": downtime, "outcome": outcome, "failed": outcome == "failed", "steps": steps, **more}


def run_swap(fleet):
    fleet.plan_node = {"backup_id": "c"}
    packages.run_swap(fleet, state="restored", service="db", ready={"url": "http://127.0.0.1"})


def stop(fleet):
    outage.begin(fleet, ends_with_swap=True)


def watch(fleet):
    outage.add_watch(fleet, {"requests": 9, "finished": True, "away": 1.5, "outages": [{"seconds": 1.5}]})


FAILED = swap(5, "failed", is_down=True)
HISTORIES = {
    "retried": ([swap(2, "restored"), swap(3)], "5.0 s"),
    "rolled back by the swap": ([swap(4, "restored"), swap(4, "unchanged")], "4.0 s"),
    "missed result": ([swap(4, "unchanged")], "4.0 s"),
    "left down": ([FAILED], "at least 15 s"),
    "left down, then rolled back": ([FAILED, swap(14, "restored")], "14 s"),
    "already down": ([swap(3, "restored", was_down=True)], "at least 3.0 s"),
    "out of rotation": ([outage.begin, swap(2), swap(3, "restored"), outage.end], "30 s"),
    "cluster stop": ([stop, swap(3, was_down=True)], "9.0 s"),
    "killed": ([swap(None)], "–"),
    "killed, then rolled back": ([swap(None), swap(2, "restored")], "at least 2.0 s"),
    "virtual address": ([swap(8), watch, swap(8, "restored"), watch], "3.0 s"),
}


@pytest.mark.parametrize(("events", "shown"), HISTORIES.values(), ids=list(HISTORIES))
def test_downtime_of_events_that_are_ten_seconds_apart(monkeypatch, events, shown):
    fleet, _modules = scripted(Fleet, {"node_swap": [one for one in events if not callable(one)]})
    now = 1000.0
    monkeypatch.setattr(time, "time", lambda: now)
    for event in events:
        with suppress(FleetError):
            (event if callable(event) else run_swap)(fleet)
        now += 10
    total = outage.total(fleet)
    assert formatting.downtime({**total, "outcome": {"status": "done", "downtime_at_least": False, **total}}) == shown


@pytest.mark.parametrize(("outcome", "recorded"), [("swapped", "swapped"), ("failed", None)])
def test_a_rollback_that_was_reversed_is_recorded(outcome, recorded):
    fleet, _modules = scripted(Fleet, {"node_swap": [swap(4, outcome, failed=True, notes=[])]})
    fleet.plan_node = {"backup_id": "c"}
    fleet.old_package = {"path": "/old.deb", "name": "db", "version": "1", "sha256": "0"}
    with pytest.raises(FleetError):
        packages.swap_to_old(fleet, roll_forward=True, service="db", ready={"url": "http://127.0.0.1"})
    assert fleet.swap.get("outcome") == recorded
