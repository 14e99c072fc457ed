# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

import pytest

from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._engine.rollout import Rollout, State
from ansible_collections.dbfleet.upgrade.tests.unit.plugins.plugin_utils._plan.test_planner import found, node, plan
from ansible_collections.dbfleet.upgrade.tests.unit.plugins.plugin_utils._plan.test_rollouts import COUCH

STATES = {"+": State.SUCCEEDED, "x": State.FAILED, "r": State.RELAPSED, "?": State.NOT_READY, "l": State.POSTPONED}
LAST = {"id": "influxdb-1.3.9-1.4.3", "source": "1.3.9", "target": "1.4.3"}


def rollout(clusters="abcdefghij", wave_limit=1, **options):
    change = {"unfinished": LAST} if "direction" in options else {}
    nodes = [node(f"n{number}", cluster, **change) for number, cluster in enumerate(clusters)]
    return Rollout.of(plan(*nodes, wave_limit=wave_limit, **options).to_dict())


def decided(policy, history, wave=0, is_late=False):
    """Return the statuses in a wave, by default the next. history has a character for each node of the queue so far."""
    states = dict.fromkeys(policy.queue, State.PENDING)
    states.update(zip(policy.queue, map(STATES.get, history), strict=False))
    decisions = policy.decide(wave or len(history) + 1, states, is_late)
    return " ".join(outcome.get("status", "go") for outcome in decisions.values())


@pytest.mark.parametrize("direction", [{}, {"direction": "rollback"}])
@pytest.mark.parametrize(
    ("budget", "goes_on", "stops"),
    [("", "x", "xx"), ("", "x++x", "+++++xx"), ("0", "+", "+x"), ("29%", "xx", "++++xxx")],
)
def test_the_failure_budget(budget, goes_on, stops, direction):
    policy = rollout(max_failures=budget, **direction)
    assert (decided(policy, goes_on), decided(policy, stops)) == ("go", "held")


@pytest.mark.parametrize("options", [{"max_failures": "100%"}, {"direction": "recover"}])
def test_no_failures_stop_a_full_budget_or_a_recovery(options):
    assert decided(rollout(**options), "x" * 9) == "go"


def test_a_failure_holds_its_cluster_whatever_the_budget():
    assert decided(rollout("aa", max_failures="100%"), "x") == "held"


@pytest.mark.parametrize("history", ["r++", "?"])
def test_a_relapse_or_a_failed_staging_holds_an_upgrade_but_not_a_rollback(history):
    assert decided(rollout(max_failures="100%"), history) == "held"
    assert decided(rollout(direction="rollback"), history) == "go"


def test_the_plan_and_the_staging_share_the_allowance_for_refused_nodes():
    nodes = [node("bad", findings=[found("risk", "error")]), *map(node, "abc")]
    policy = Rollout.of(plan(*nodes, wave_limit=1, skip_refused="2").to_dict())
    assert (decided(policy, "?"), decided(policy, "??")) == ("go", "held")


def test_a_finished_node_that_fails_its_verification_is_not_skipped():
    policy = Rollout.of(plan(node("old", version="1.4.3"), node("new"), skip_refused="100%").to_dict())
    assert policy.stop_reason({"old": State.NOT_READY, "new": State.PENDING}) == "old could not be verified"


def test_a_canary_that_is_left_out_is_replaced():
    policy = rollout("abcde", wave_limit=2, canary=1, skip_refused="1")
    assert decided(policy, "?", wave=2) == "go later"
    assert decided(policy, "?+l", wave=3) == "go go"
    assert decided(policy, "?xl", wave=3) == "held held"


def test_a_deadline_is_a_pause_only_after_some_progress():
    assert (decided(rollout(), "+", is_late=True), decided(rollout(), "", is_late=True)) == ("later", "held")


def test_health_checks_cover_the_first_wave_the_last_one_and_the_own_cluster():
    policy = Rollout(
        "upgrade",
        [[name] for name in "abcdef"],
        dict(zip("abcdef", "ABCDCC", strict=True)),
        {},
        "",
        0,
        (),
        dict.fromkeys("abcdef", ""),
    )
    attended = policy.attendance(absent="a")
    assert attended == {"b": {2, 3, 4, 5, 6}, "c": {3, 4, 5, 6}, "d": {4, 5}, "e": {5, 6}, "f": {6}}


@pytest.mark.parametrize(("second", "expected"), [("xx++", "go go"), ("xxx+", "held held")])
def test_a_wave_that_mostly_fails_is_the_last(second, expected):
    assert decided(rollout(wave_limit=4), "++++" + second, wave=3) == expected


def test_the_first_of_growing_waves_must_succeed():
    assert decided(rollout(wave_limit=0, wave_sizes=[1, "25%"], canary=None), "x") == "held held"


def test_another_product_does_not_replace_a_canary():
    nodes = [*map(node, "abc"), *(node(name, **COUCH) for name in "xyz")]
    policy = Rollout.of(plan(*nodes, canary=None, skip_refused="1").to_dict())
    assert decided(policy, "+?", wave=2) == "go go go later"
