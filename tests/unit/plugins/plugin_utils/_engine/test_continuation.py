# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from types import SimpleNamespace

import pytest

from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._engine.continuation import Continuation
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._engine.steps import pacing
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._node.fleet import Fleet
from ansible_collections.dbfleet.upgrade.tests.unit.plugins.plugin_utils._plan.test_planner import node, plan
from ansible_collections.dbfleet.upgrade.tests.unit.plugins.plugin_utils._plan.test_rollouts import DONE
from ansible_collections.dbfleet.upgrade.tests.unit.plugins.plugin_utils._steps.scripted import scripted

NOW = 10_000


def upgrade(moment):
    return {"run_id": f"r{moment}", "began": moment, "ended": moment}


def test_the_canary_the_latest_run_and_the_next_cluster_are_watched():
    moments = {"old": 2, "canary": 1, "member": 2, "latest": 3}
    nodes = [*(node(name, **DONE) for name in moments), node("a"), node("b"), node("c", "member")]
    made = plan(*nodes, node("other", target_version="1.3.9"), wave_limit=1).to_dict()
    upgrades = {name: upgrade(moment) for name, moment in {**moments, "other": 9}.items()}
    continuation = Continuation.of(made, upgrades)
    assert continuation.attendance(first_wave=1) == {"canary": {1, 2, 3}, "member": {1}, "latest": {1, 2}}
    assert continuation.soak_start == 3


def opened(monkeypatch, age, canary, deadline=0, **facts):
    """Open the first wave of a run, whose canary was upgraded so many seconds ago."""
    monkeypatch.setattr(pacing, "time", SimpleNamespace(time=lambda: NOW))
    monkeypatch.setattr(pacing, "report_progress", lambda *_fleet, **_nodes: None)
    run = {
        "fleet_settings": {"soak_time": 600, "deadline": deadline},
        "fleet_planning": {"plan": plan(node("canary", **DONE), node("b")).to_dict()},
        "fleet_planned": ["b"],
    }
    others = {
        "canary": {"fleet_earlier_upgrade": upgrade(NOW - age), "fleet_recovery": {}, "fleet_outcome": {}, **canary},
        "b": {"fleet_ready": True, **facts},
    }
    fleet, _modules = scripted(Fleet, {}, run=run, others=others, fleet_wave=1, ansible_forks=5)
    pacing.queue(fleet)
    pacing.open_wave(fleet)
    return fleet


@pytest.mark.parametrize(
    ("age", "canary", "soak"),
    [
        (100, {}, 500),
        (900, {}, 0),
        (-900, {}, 600),
        (900, {"fleet_recovery": {"locked": True}}, 600),
        (900, {"fleet_hooks_pending": True}, 600),
    ],
)
def test_a_run_continues_the_soak_and_a_retry_repeats_it(monkeypatch, age, canary, soak):
    assert opened(monkeypatch, age, canary).run.wave_timing["soak"] == soak


def test_an_interrupted_node_waits_for_no_soak(monkeypatch):
    assert opened(monkeypatch, 0, {}, fleet_is_interrupted=True).run.wave_timing["soak"] == 0


@pytest.mark.parametrize(("deadline", "status"), [(NOW + 1, "later"), (NOW - 1, "held")])
def test_a_soak_beyond_the_deadline_is_a_pause(monkeypatch, deadline, status):
    fleet = opened(monkeypatch, 0, {}, deadline)
    pacing.start_wave(fleet)
    assert fleet.run.decisions["b"]["status"] == status


@pytest.mark.parametrize(
    ("real", "by_the_clock", "pauses"), [(60, 20, [60, 60, 5]), (20, 900, [60, 60, 5]), (20, 20, [60])]
)
def test_only_the_operator_cuts_a_soak_short(monkeypatch, real, by_the_clock, pauses):
    monkeypatch.setattr(pacing, "time", SimpleNamespace(monotonic=iter(range(0, 1000, real)).__next__))
    monkeypatch.setattr(pacing, "WORKER", type(pacing.WORKER)())
    fleet, modules = scripted(Fleet, {"pause": {"delta": by_the_clock}}, run={"fleet_wave_timing": {"soak": 125}})
    pacing.wait_for_soak(fleet)
    assert [call["seconds"] for call in modules.arguments("pause")] == pauses
