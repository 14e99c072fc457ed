# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from ansible_collections.dbfleet.upgrade.plugins.module_utils._verdict import accepted_ids
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._inputs.accept import ids_for
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._report.decisions import decisions
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._report.model import build
from ansible_collections.dbfleet.upgrade.tests.unit.plugins.plugin_utils._plan.test_planner import node, plan


def found(*ids, severity="blocker"):
    return [{"id": one, "severity": severity, "message": one, "remedy": "fix it"} for one in ids]


def ending(*nodes, check=True, accept=()):
    report = build({"check": check}, plan(*nodes).to_dict(), [{"name": one["name"]} for one in nodes])
    return list(filter(None, decisions(report, accept)))


def test_the_last_line_lets_every_node_pass_and_keeps_what_was_accepted():
    nodes = [node("a", findings=found("x", "y"), accept=["y"]), node("b", findings=found("x", "z"))]
    lines = ending(*nodes, check=False, accept=["values-extra", "y"])
    assert (lines[0], lines[-1]) == (
        "Fix or accept: x (a and b), z (b).",
        "  -e fleet_accept=values-extra,x@a,x@b,y,z@b",
    )
    pasted = accepted_ids(lines[-1].partition("=")[2])
    assert plan(*({**one, "accept": ids_for(pasted, [one["name"]])} for one in nodes)).verdict == "go"


def test_an_error_is_named_and_never_offered():
    assert ending(node("a", findings=found("x", severity="error"))) == ["Cannot be accepted, and must be fixed: x (a)."]


def test_only_a_preview_repeats_decisions_that_are_made():
    decided = node("a", findings=found("x"), accept=["x"])
    assert ending(decided) == ["Already accepted:", "  -e fleet_accept=x@a"]
    assert ending(decided, check=False) == ending(node("a", findings=found("x", severity="warning"))) == []


def test_the_offer_stays_short_for_a_large_fleet():
    lines = ending(*(node(f"n{number}", findings=found("x")) for number in range(300)))
    assert "x@n0" in lines[1]
    assert lines[-1] == "  -e fleet_accept=x"
    assert len("".join(lines)) < 300


def test_skipping_is_offered_if_it_frees_another_cluster():
    cluster = [node("a1", "a", findings=found("x", "y")), node("a2", "a")]
    assert "skip" not in ending(node("a", findings=found("node-relapsed")), node("b"))[-1]
    for check in (True, False):
        assert ending(*cluster, node("b"), check=check)[-1] == "  -e fleet_skip_refused=1"
        assert "skip" not in ending(*cluster, node("b", version="1.4.3"), check=check)[-1]


def test_a_failure_that_a_bare_id_did_not_excuse_gets_the_entry_that_does():
    outcome = {"status": "unverified", "reason": "Fix it.", "acceptable": ["verification-partial"]}
    report = build({}, plan(node("b")).to_dict(), [{"name": "b", "outcome": outcome}])
    assert list(decisions(report, ["verification-partial"]))[-1].endswith(",verification-partial@b")


def test_a_crash_is_offered_with_a_time_unless_the_server_is_still_down():
    crashed = node("a", version="1.4.3", findings=found("node-relapsed"))
    down = node("b", version="1.4.3", findings=found("node-relapsed") + found("api-unreachable", severity="error"))
    report = build({"started": 86400}, plan(crashed, down, node("c")).to_dict(), [{"name": name} for name in "abc"])
    assert "  -e fleet_accept=node-relapsed:19700102T000000Z@a,node-relapsed@b" in decisions(report, [])


def test_the_verdict_names_a_crash_that_stops_nothing():
    crashed = node("a", version="1.4.3", findings=found("node-relapsed"))
    for made in (plan(crashed), plan(crashed, node("b"), accept=["node-relapsed"])):
        assert "a has crashed" in build({"check": True}, made.to_dict(), [{"name": "a"}])["verdict"]


def test_skipping_is_not_offered_for_clients_that_were_rejected_during_the_run():
    canary = {"name": "a", "outcome": {"status": "relapsed"}, "findings": found("clients-rejected")}
    report = build({}, plan(node("a"), node("b")).to_dict(), [canary, {"name": "b", "outcome": {"status": "held"}}])
    assert list(decisions(report, []))[-1] == "  -e fleet_accept=clients-rejected@a"
