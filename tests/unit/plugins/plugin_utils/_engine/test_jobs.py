# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Slices, schedules, peers and merged reports."""

import json
from pathlib import Path

import pytest

from ansible_collections.dbfleet.upgrade.plugins.module_utils._errors import FleetError
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._engine import peers, settings
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._node import inventory
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._report import artifacts
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._report.merge import merge
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._report.model import build

FIXTURES = Path(__file__).parents[4] / "fixtures" / "report"
HOSTS = {
    name: {"fleet_cluster": name[0], "fleet_request": {"cluster_members": []}}
    for name in ("a1", "b1", "a2", "c1", "a3")
}


def test_slices_hold_whole_clusters_in_any_inventory_order():
    for hosts in (list(HOSTS), list(HOSTS)[::-1]):
        assert [sorted(inventory.in_slice(hosts, HOSTS, part)) for part in ("1/2", "2/2")] == [
            ["a1", "a2", "a3"],
            ["b1", "c1"],
        ]


@pytest.mark.parametrize("part", ["0/2", "3/2", "2", "1/4"])
def test_an_impossible_slice_is_refused(part):
    with pytest.raises(FleetError, match="fleet_slice"):
        inventory.in_slice(list(HOSTS), HOSTS, part)


@pytest.mark.parametrize(
    ("value", "expected"), [("", 0), ("90m", 5500), ("1970-01-01T01:00:00Z", 3600), ("1970-01-01 03:00:00+02:00", 3600)]
)
def test_deadline(value, expected):
    assert settings.deadline_time(value, 100) == expected


@pytest.mark.parametrize("value", [1410, "23:30", "soon", "1970-01-01T00:00:01Z"])
def test_an_ambiguous_or_past_deadline_is_refused(value):
    with pytest.raises(FleetError, match="fleet_deadline"):
        settings.deadline_time(value, 100)


def test_only_peers_that_the_pattern_matches_must_be_healthy():
    selection = {"matched": ["a1", "a2"], "group": list(HOSTS), "awx_sliced": False}
    assert peers.outside_peers(["a1"], HOSTS, selection) == {
        "a1": [{"name": "a2", "required": True}, {"name": "a3", "required": False}]
    }
    with pytest.raises(FleetError, match="job slicing"):
        peers.outside_peers(["a1"], HOSTS, {**selection, "awx_sliced": True})


def locked(age, unfinished=False):
    return {"reason": "lock-held", "held_by": {"run_id": "r"}, "age": age, "unfinished": unfinished}


def state(processes=(1,), swap=None):
    balancer = {"service": {"exists": True, "name": "haproxy"}, "processes": [2]}
    return {
        "node": {"state": {"swap": swap}, "service": {"exists": True, "name": "couchdb"}, "processes": processes},
        "others": [balancer],
    }


@pytest.mark.parametrize(
    ("lock", "found", "held"),
    [
        ({"lock": {}}, state(), []),
        ({"lock": {}}, state(processes=[]), ["upgrade"]),
        ({"lock": {}}, state(swap={"finished": False}), ["upgrade"]),
        ({"unreachable": True}, state(), ["upgrade"]),
        (locked(899), state(), ["upgrade", "rollback"]),
        (locked(900), state(), []),
        (locked(900), state(processes=[]), ["upgrade"]),
        (locked(900, unfinished=True), state(), ["upgrade", "rollback"]),
    ],
)
def test_a_busy_peer_holds_any_change_and_an_unhealthy_one_an_upgrade(lock, found, held):
    locks = [{**lock, "item": {"name": "a2", "required": True}}]
    assert [
        way for way in ("upgrade", "rollback") if peers.peer_gate(peers.peer_findings(locks, [found], way), [])
    ] == held


def report(name):
    saved = json.loads((FIXTURES / f"{name}.json").read_text())
    return build(saved["run"], saved["plan"], saved["nodes"])


@pytest.mark.parametrize("name", ["green", "mixed", "fleet", "rollback"])
def test_merging_keeps_every_status(name):
    one = report(name)
    merged = merge([one, one])
    assert (merged["ok"], merged["totals"]) == (one["ok"], one["totals"])


@pytest.mark.parametrize("plan", [{}, {"verdict": "refused", "verdict_reason": "No package."}])
def test_a_refused_or_unfinished_job_fails_the_merged_report(plan):
    merged = merge([report("green"), build({"id": "other"}, plan, [{"name": "other"}])])
    assert (merged["ok"], merged["nodes"][0]["name"]) == (False, "other")


def test_an_artifact_contains_no_template():
    original = {"ok": False, "outcome": "failed", "verdict": "database {{ 1 + 1 }} {% raw %}"}
    packed = artifacts.artifact(original, {})
    assert not any("{" in str(value) for value in packed.values())
    assert json.loads(artifacts.unpack(packed, "report")) == original
    with pytest.raises(FleetError, match="truncated"):
        artifacts.unpack({"report": packed["report"][:20]}, "report")
