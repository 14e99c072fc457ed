# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

import pytest

from ansible_collections.dbfleet.upgrade.plugins.module_utils._errors import FleetError
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._plan.model import read_plan
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._plan.paths import PATHS
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._plan.saved import bind_options, plan_differences
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._plan.table import table
from ansible_collections.dbfleet.upgrade.tests.unit.plugins.plugin_utils._plan.test_planner import (
    found,
    ids,
    node,
    plan,
)

FRESH = {"version": "1.4.3"}
DONE = {**FRESH, "upgraded": True}
COUCH = {"product": "couchdb", "version": "3.2.2", "target_version": "3.3.1"}
BLOCKED = {"findings": [found("risk", "blocker")]}
RELAPSED = {**DONE, "findings": [found("node-relapsed", "blocker")]}


def order(made):
    return " ".join(",".join(wave) for wave in made.waves)


@pytest.mark.parametrize(
    ("finished", "limit", "sizes"),
    [(0, 0, [1, 3, 5, 5, 5, 2]), (1, 0, [3, 5, 5, 5, 2]), (2, 0, [2, 5, 5, 5, 2]), (11, 0, [5, 5]), (11, 4, [4, 4, 2])],
)
def test_waves_grow_from_where_earlier_runs_left_them(finished, limit, sizes):
    nodes = [node(f"n{number}", **(DONE if number < finished else {})) for number in range(21)]
    made = plan(*nodes, wave_sizes=[1, 3, "25%"], wave_limit=limit, canary=1)
    assert [len(wave) for wave in made.waves] == sizes
    assert bool(made.nodes[-1].after) == (finished == 0)
    assert read_plan(made.to_dict()) == made


@pytest.mark.parametrize("size", [0, "0%", "-1", "101%", "1.5", "many", True, None, [1]])
def test_a_bad_size_is_refused(size):
    with pytest.raises(FleetError, match="wave_sizes"):
        plan(node("a"), wave_sizes=[1, size])


def test_a_rollout_that_spans_runs_finishes_begun_clusters_first():
    nodes = [node(name, name[0]) for name in ("a1", "a2", "b1", "b2", "c2")] + [node("c1", "c", **DONE)]
    assert order(plan(*nodes, wave_limit=1)) == "a1 b1 a2 b2 c2"
    assert order(plan(*nodes, wave_limit=1, deadline=1)) == "c2 a1 a2 b1 b2"


@pytest.mark.parametrize(
    ("phase", "third", "expected"), [("upgrade", {}, "a b c"), ("upgrade", DONE, "b a"), ("stage", {}, "b c a")]
)
def test_a_node_that_failed_goes_last_unless_the_release_may_be_bad(phase, third, expected):
    assert order(plan(node("a", failed_phase=phase), node("b"), node("c", **third), wave_sizes=[1])) == expected


@pytest.mark.parametrize(("allowed", "expected"), [("0", ""), ("1", ""), ("49%", ""), ("2", "c"), ("50%", "c")])
def test_refused_nodes_are_left_out_with_their_clusters(allowed, expected):
    nodes = [node("a1", "a"), node("a2", "a", reachable=False), node("b", **BLOCKED), node("c")]
    made = plan(*nodes, skip_refused=allowed)
    assert (order(made), made.verdict) == (expected, "go" if expected else "refused")


def test_the_title_of_a_plan_has_no_target_for_a_host_that_is_off():
    made = plan(node("a", reachable=False, target_version="", package=None), node("b"), skip_refused="1")
    assert table(made).startswith("Plan: upgrade to 1.4.3\n")


def test_a_plan_that_leaves_out_every_node_is_refused():
    assert plan(node("a", **BLOCKED), skip_refused="1").verdict_reason == "Preflight failed on a (risk)."


def test_a_relapse_cannot_be_skipped_and_blocks_only_while_its_version_is_rolled_out():
    assert plan(node("a", **RELAPSED), node("b"), skip_refused="100%").verdict == "refused"
    assert plan(node("a", **RELAPSED), node("b"), accept=["node-relapsed"]).verdict == "go"
    assert ids(plan(node("a", **RELAPSED), node("b", **DONE))) == [("a", "node-relapsed", "warning")]


def test_undoing_a_run_does_not_split_a_cluster_that_rolls_back_as_a_whole():
    path = next(path for path in PATHS if path.whole_rollback)
    last = {"id": f"{path.id}-1.3.9-1.4.3", "source": "1.3.9", "target": "1.4.3"}
    made = plan(node("a1", "a", **DONE), node("a2", "a", last=last, **DONE), direction="rollback", rollback_run=["r"])
    assert (ids(made), made.waves) == ([("a2", "cluster-incomplete", "error")], ())


@pytest.mark.parametrize(
    ("setting", "count"),
    [({"wave_sizes": [2]}, 1), ({"max_failures": "9"}, 1), ({"rollback_run": ["r"]}, 1), ({"skip_refused": "1"}, 0)],
)
def test_a_saved_plan_binds_the_policy_except_for_leaving_nodes_out(setting, count):
    assert len(plan_differences(plan(node("a")), plan(node("a"), **setting))) == count


def test_a_cluster_counts_once_against_the_allowance():
    assert order(plan(node("a1", "a", **BLOCKED), node("a2", "a", **BLOCKED), node("b"), skip_refused="1")) == "b"


def test_nodes_with_another_target_are_no_canaries():
    other = node("other", target_version="1.3.9")
    assert order(plan(other, node("a"), node("b"), canary=1, wave_sizes=[5])) == "a b"


def test_an_interrupted_change_goes_first_even_after_a_failure():
    broken = node("b", failed_phase="upgrade", unfinished={"id": "influxdb-1.3.9-1.4.3"})
    assert order(plan(node("a"), broken, node("c", **DONE), wave_sizes=[1])) == "b a"


@pytest.mark.parametrize(
    ("options", "expected", "canaries"),
    [
        ({}, "a b,c,d", "a"),
        ({"canary": 0}, "a,b,c,d", ""),
        ({"wave_limit": 2}, "a b,c d", "a"),
        ({"wave_sizes": [1, "50%"]}, "a b,c d", "a"),
        ({"wave_sizes": [1, "50%"], "canary": 1}, "a b,c d", "a"),
        ({"wave_sizes": [2, 3]}, "a,b c,d", "ab"),
        ({"wave_sizes": [2]}, "a,b c,d", ""),
    ],
)
def test_a_canary_goes_first_even_if_a_new_host_has_the_version(options, expected, canaries):
    made = plan(node("new", **FRESH), *map(node, "abcd"), **{"canary": None, **options})
    assert (order(made), made.canaries) == (expected, tuple(canaries))


@pytest.mark.parametrize(("canary", "expected"), [(None, "b,c"), (1, "b c")])
def test_only_an_explicit_canary_is_repeated_in_each_run(canary, expected):
    assert order(plan(node("a", **DONE), node("b"), node("c"), canary=canary)) == expected


def test_a_rollback_has_no_canary_by_default():
    last = {"id": "influxdb-1.3.9-1.4.3", "source": "1.3.9", "target": "1.4.3"}
    assert order(plan(*(node(name, last=last, **DONE) for name in "ab"), direction="rollback", canary=None)) == "a,b"


@pytest.mark.parametrize(
    ("first", "options", "expected", "canaries"),
    [
        ({}, {}, "a,x b,c,y,z", "ax"),
        ({}, {"wave_limit": 1}, "a x b c y z", "ax"),
        ({}, {"wave_sizes": [1]}, "a x b c y z", "ax"),
        (DONE, {"wave_sizes": [1, 1, 9], "canary": 1}, "x b,y c,z", "x"),
    ],
)
def test_each_product_has_its_own_canaries_and_sizes(first, options, expected, canaries):
    nodes = [node("a", **first), node("b"), node("c"), *(node(name, **COUCH) for name in "xyz")]
    made = plan(*nodes, **{"canary": None, **options})
    assert (order(made), made.nodes[-1].after) == (expected, tuple(canaries))


@pytest.mark.parametrize(("first", "expected"), [({}, "c d a,b"), (DONE, "c,d b")])
def test_interrupted_nodes_go_first_and_alone(first, expected):
    nodes = [node("a", **first), node("b"), node("c", interrupted=True), node("d", interrupted=True)]
    assert order(plan(*nodes, canary=None)) == expected


@pytest.mark.parametrize(
    ("options", "expected"), [({}, "a,b,x"), ({"canary": 1}, "a b,x"), ({"canary": 1, "wave_sizes": [1, 5]}, "a,b,x")]
)
def test_a_plan_of_an_earlier_release_keeps_its_waves(options, expected):
    nodes = [node("new", **FRESH), node("a"), node("b"), node("x", **COUCH)]
    document = plan(*nodes, **options, pools_progress=True).to_dict()
    del document["canaries"]
    saved = read_plan(document)
    made = plan(*nodes, **bind_options({"canary": None, **options}, saved))
    assert (order(made), plan_differences(saved, made)) == (expected, [])


def test_interrupted_canaries_take_no_other_node_past_the_soak_time():
    nodes = [node("a", **DONE), node("b"), node("x", **COUCH, interrupted=True)]
    assert order(plan(*nodes, canary=2)) == "x b"


@pytest.mark.parametrize(("canary", "expected"), [(1, "x,y b,c,d"), (3, "x,y b c,d")])
def test_a_retry_takes_all_interrupted_nodes_and_then_the_remaining_canaries(canary, expected):
    nodes = [node("a", **DONE), *map(node, "bcd"), *(node(name, interrupted=True) for name in "xy")]
    assert order(plan(*nodes, canary=canary)) == expected


@pytest.mark.parametrize(
    ("canary", "sizes", "hosts", "expected", "differences"),
    [
        pytest.param(None, [], "dcba", "a d,c,b", [], id="another order"),
        pytest.param(None, ["50%", "100%"], "ab", "a b", [], id="a part"),
        pytest.param(1, [2], "abcd", "a,b c,d", ["The canaries changed from a to none"], id="forgotten"),
    ],
)
def test_a_saved_plan_keeps_its_canaries(canary, sizes, hosts, expected, differences):
    saved = plan(*map(node, "abcd"), canary=canary, wave_sizes=sizes)
    made = plan(*map(node, hosts), **bind_options({"canary": None, "wave_sizes": sizes}, saved))
    assert (order(made), plan_differences(saved, made)) == (expected, differences)
