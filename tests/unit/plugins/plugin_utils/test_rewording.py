# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Approvals, statuses and next steps follow from fields, however the messages are worded."""

import ast
import json
from collections import namedtuple
from pathlib import Path
from unittest.mock import Mock

import pytest

from ansible_collections.dbfleet.upgrade.plugins.action import fleet_step
from ansible_collections.dbfleet.upgrade.plugins.module_utils._errors import FleetError
from ansible_collections.dbfleet.upgrade.plugins.module_utils._evidence import release_note
from ansible_collections.dbfleet.upgrade.plugins.module_utils._host import restart
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.cluster.problems import shard_problems
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.fingerprint.comparison import Comparison
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.server.settings import QUERY
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._engine.detection import plan_nodes
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._engine.history import read_attempts
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._engine.hook_findings import read_findings
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._engine.results import report_nodes
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._engine.rollout import Rollout, State
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._engine.steps.journal import _attempt
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._node.checks import of_restart
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._node.fleet import Fleet
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._node.gates import require_complete
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._node.images import start_findings
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._node.installation import _check_pins
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._node.query_record import query_record
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._plan import review
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._plan.model import read_plan
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._plan.routine import without_routine
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._products.cloudant_db.scope import CloudantDb
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._products.cloudant_db.steps.remote import await_sync
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._products.cloudant_to_new_cluster.checks import (
    findings_naming,
)
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._products.cloudant_to_new_cluster.compatibility import (
    search_findings,
)
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._products.influxdb.rollback import metadata_loss_findings
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._products.influxdb.verification import (
    missing,
    problem_findings,
)
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._products.influxdb2.conversion import (
    access_findings,
    rollback_findings,
)
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._products.influxdb_enterprise.checks import of_cluster
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._products.influxdb_legacy.rollback import (
    _check_new_points,
)
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._report import release_notes
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._report.decisions import decisions
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._report.merge import merge
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._report.model import build, load
from ansible_collections.dbfleet.upgrade.tests.unit.plugins.plugin_utils._plan.test_planner import node, plan
from ansible_collections.dbfleet.upgrade.tests.unit.plugins.plugin_utils._steps.scripted import scripted

UDP = "[[udp]] bind-address"
JWT = "[http] shared-secret"
Replica = namedtuple("Replica", ["shard_id", "address"])


def reworded(value, keys=("message", "remedy", "reason", "verdict_reason", "detail")):
    """Return records with each sentence spelled backwards."""
    if isinstance(value, list):
        return [reworded(item, keys) for item in value]
    if isinstance(value, dict):
        return {key: item[::-1] if key in keys and item else reworded(item, keys) for key, item in value.items()}
    return value


def accepting(findings):
    return node("a", findings=findings, accept=[finding["id"] for finding in findings])


def saved_with(findings):
    return json.loads(json.dumps(plan(accepting(findings)).to_dict()))


def replanned(saved, findings):
    return plan(*review.bind_nodes([accepting(findings)], read_plan(saved)))


def lost_points(**points):
    rows = {database: {"cpu": count} for database, count in points.items()}
    return list(_check_new_points("0.7.3", {"fingerprint": {"rows": rows, "totals": {"rows": sum(points.values())}}}))


def occupied(*databases):
    names = [*"abcdefghij", *databases]  # the message only counts those after the tenth
    return findings_naming("documents-there", "blocker", names, "Has documents", "delete them")


def damaged(shard, offset, other=()):
    check = {"damage": [f"{shard} at {offset}"], "damage_subjects": [shard, *other]}
    return problem_findings({**check, "unserved": [], "not_compared": []})


def unqueried(shard, cause):
    return problem_findings({"damage": [], "unserved": [], "not_compared": [cause], "gap_subjects": [shard]})


def lost_values(field, remaining):
    comparison = Comparison()
    for name in [*(f"a{number}" for number in range(100)), field]:
        comparison.counts(name, 9, remaining)
    fingerprint = {"level": "points", "totals": {}}
    record = query_record(fingerprint, {**comparison.result(5), "fingerprint": fingerprint})
    return missing({"id": "c", "since": 0, "source": "1", "target": "2"}, record)


def new_variables(*names):
    remarks = restart._variable_differences(dict.fromkeys(names, "x"), {"HOME": "/"}, is_exact=True)
    return of_restart({"name": "db", "active": True, "restart": restart.record([], remarks)})


def unsupported(*names):
    return list(access_findings({"anonymous": {QUERY: ""}, "settings": dict.fromkeys(names, ":1")}, {}))


def lost_search(feature, *databases):
    old = {"product": "couchdb", "features": [feature], "details": {name: {"search": [feature]} for name in databases}}
    return list(search_findings(databases, old, {"product": "couchdb"}))


def lost_replica(shard_id, shard_count):
    owners = [{"address": address} for address in ("d1", "d2", "d3")]
    shards = [{"id": number, "database": "db", "replicas": 3, "owners": owners} for number in range(shard_count)]
    return of_cluster({"problems": shard_problems(shards, {Replica(shard_id, "d1")}, 3)}, set())


def new_shards(**shards):
    def metadata(by_policy):
        policies = [
            {"name": name, "subscriptions": [], "shard_groups": [{"shards": by_policy.get(name, [])}]} for name in "ab"
        ]
        return {
            "users": [],
            "password_digests": {},
            "databases": [{"name": "db", "continuous_queries": [], "retention_policies": policies}],
        }

    return metadata_loss_findings(metadata({}), metadata(shards), "0.11.1")


def unhealthy(image, output):
    return list(
        start_findings(Mock(image=image, new_package={"health_problem": output}, runtime={"reference": "db:1"}))
    )


def pinned(package, text):
    return list(_check_pins(package, {"status": "", "pins": [text]}))


def set_since(**texts):
    return list(rollback_findings(True, texts))


def hook(message, **fields):
    return read_findings([{"id": "mine", "severity": "blocker", "message": message, "remedy": "wait", **fields}])


@pytest.mark.parametrize("wording", [list, reworded])
@pytest.mark.parametrize(
    ("shown", "drifted", "new"),
    [
        (lost_points(a=1), lost_points(a=1000), lost_points(a=9_000_000)),
        (lost_points(a=5000), lost_points(a=50_000), lost_points(a=50_001)),
        (lost_points(a=9), lost_points(a=2, b=0), lost_points(b=9)),
        (unqueried("a", "after 1 s"), unqueried("a", "after 2 s"), unqueried("b", "after 1 s")),
        (lost_values("x", 1), lost_values("x", 2), lost_values("y", 1)),
        (new_variables("A", "B"), new_variables("B"), new_variables("C")),
        (unsupported(UDP, JWT), unsupported(UDP), unsupported("[[graphite]] bind-address")),
        (unsupported(UDP), unsupported(UDP), unsupported(UDP, JWT)),
        (lost_search("search", "a", "b"), lost_search("search", "a"), lost_search("nouveau", "a")),
        (new_shards(a=[1]), new_shards(a=range(10)), new_shards(a=range(11))),
        (unhealthy("db:2", "at 10:00"), unhealthy("db:2", "at 11:00"), unhealthy("db:3", "at 10:00")),
        (pinned("db 2", "pinned"), pinned("db 2", "held"), pinned("db 3", "pinned")),
        (set_since(a="was set"), set_since(a="differs"), set_since(b="was set")),
        (occupied("x", "y"), occupied("y"), occupied("x", "z")),
        (damaged("db/rp/1", 5), damaged("db/rp/1", 6), damaged("db/rp/2", 5)),
        (damaged("db/rp/1", 5), damaged("db/rp/1", 6), damaged("db/rp/1", 5, ["meta.db"])),
        (lost_replica(1, 30), lost_replica(1, 31), lost_replica(2, 30)),
        (new_shards(a=[1]), new_shards(a=[1, 2]), new_shards(a=[1], b=[2])),
        (hook("1 job", subjects=["a"]), hook("2 jobs", subjects=["a"]), hook("1 job", subjects=["b"])),
    ],
)
def test_a_saved_plan_approves_drift_and_nothing_new(shown, drifted, new, wording):
    saved = saved_with(shown)
    assert replanned(saved, wording(drifted)).verdict == "go"
    assert replanned(saved, wording(new)).verdict == "refused"


def test_an_uncounted_loss_covers_a_counted_one():
    uncounted = list(_check_new_points("0.7.3", {}))
    assert replanned(saved_with(uncounted), lost_points(a=5000)).verdict == "go"
    assert replanned(saved_with(lost_points(a=1)), uncounted).verdict == "refused"


def test_the_id_that_excuses_the_error_of_a_step_is_collected(monkeypatch):
    fleet, _modules = scripted(Fleet)
    monkeypatch.setitem(fleet_step.STEPS, "step", (CloudantDb, await_sync))
    assert fleet_step._run_step("step", fleet.host, Mock())["failed"]
    assert fleet.acceptable == ["verification-partial"]


def test_only_counts_and_times_may_change_in_a_hook_without_subjects():
    saved = saved_with(hook("1 job on db1 at 10:00"))
    assert replanned(saved, hook("40 jobs on db1 at 11:30")).verdict == "go"
    assert replanned(saved, hook("1 job on db2 at 10:00")).verdict == "refused"
    assert replanned(saved, hook("Loses all", subjects=[])).verdict == "refused"


@pytest.mark.parametrize("subjects", ["a", [1], None])
def test_the_subjects_of_a_hook_are_a_list_of_strings(subjects):
    assert hook("m", subjects=subjects)[0]["id"] == "hook-failed"


def test_blockers_name_their_subjects():
    without = set()
    for path in Path(review.__file__).parents[1].rglob("*.py"):
        source = path.read_text(encoding="utf-8")
        if '"blocker"' not in source:
            continue
        for call in ast.walk(ast.parse(source)):
            if not isinstance(call, ast.Call) or getattr(call.func, "id", "") not in ("finding", "Finding"):
                continue
            is_blocker = any("'blocker'" in ast.unparse(argument) for argument in call.args)
            if is_blocker and not any(keyword.arg == "subjects" for keyword in call.keywords):
                without.add(path.name)
    # No saved plan shows the result of a trial, and a process ends only once.
    assert without == {"trial.py", "trial_queries.py", "live_process.py"}


def late_run():
    """Return the plan and the nodes of a run with a refusal in preflight, one in staging, and a missed deadline."""
    note = release_note("defaults-differ", "A default differs", "set it")
    nodes = [
        node("a", findings=[note]),
        node("b1", "b", findings=hook("No")),
        node("b2", "b"),
        node("c1", "c"),
        node("c2", "c"),
        node("d"),
    ]
    planned = plan(*nodes, skip_refused="2", wave_limit=1).to_dict()
    rollout = Rollout.of(planned)
    states = {**dict.fromkeys(rollout.queue, State.PENDING), "a": State.SUCCEEDED, "c1": State.NOT_READY}
    outcomes = {"a": {"status": "done"}, "c1": {"status": "refused", "phase": "stage", "reason": "No space"}}
    for wave in range(2, len(planned["waves"]) + 1):
        outcomes.update(rollout.decide(wave, states, is_late=True))
    return planned, [{"name": name, "outcome": outcome} for name, outcome in outcomes.items()]


def conclusions(report):
    statuses = {entry["name"]: (entry["status"], entry["reason_kind"]) for entry in report["nodes"]}
    return statuses, report["outcome"], report["next"], release_notes.of_report(report)


def test_statuses_and_next_steps_stay():
    report = build({}, *late_run())
    statuses, _outcome, steps, notes = conclusions(report)
    assert statuses["b2"] == statuses["c2"] == ("refused", "cluster-refused")
    assert "Postponed by fleet_deadline" in steps[-1]["steps"][0]
    assert notes[-1].startswith("A default differs")

    other = build({}, *reworded(list(late_run()), keys=("message", "reason")))  # the steps quote the remedies
    for form in (other, load(json.dumps(other), "report.json"), merge([other])):
        assert conclusions(form) == conclusions(report)


def test_a_new_review_is_still_asked_for():
    refused = replanned(saved_with(lost_points(a=1)), lost_points(b=1)).to_dict()
    assert any("new review" in line for line in decisions(build({}, reworded(refused), []), []))


def test_the_entry_that_excuses_a_failure_is_still_offered():
    fleet, _modules = scripted(Fleet)
    with pytest.raises(FleetError):
        require_complete(fleet, {"skipped": ["cpu"]})
    service = {"objection": "Stopped", "findings": [{"id": "jobs-stopped"}]}
    facts = {**fleet.host.facts, "fleet_outcome": {"status": "failed", "reason": "No"}, "fleet_service": service}
    planned = plan(node("a")).to_dict()
    report = build({}, planned, report_nodes(["a"], {"a": facts}, planned))
    assert "Fix or accept: jobs-stopped (a), verification-partial (a)." in decisions(
        report, ["jobs-stopped", "verification-partial", "other"]
    )


def test_an_earlier_attempt_is_still_recognized():
    fleet, _modules = scripted(Fleet, fleet_plan_node=plan(node("a")).to_dict()["nodes"][0])
    entry = {"time": 1, "run_id": "r", "phase": "upgrade", "event": "started", "status": "", "detail": "Any text"}
    [attempt] = read_attempts(json.dumps({**entry, "data": _attempt(fleet, "upgrade")}) + "\nclock=2")
    assert (attempt.source, attempt.target) == ("1.3.9", "1.4.3")


def test_the_compact_plan_shows_the_same_side_effects():
    facts = {
        "fleet_role": "influxdb_legacy",
        "fleet_node": {"version": "0.8.3"},
        "fleet_request": {"accept": [], "hooks": {}, "target_version": "0.8.8"},
    }
    [detected] = plan_nodes(["a"], {"a": facts}, "upgrade")
    effects = {key: [text.upper() for text in detected[key]] for key in ("footprint", "routine_footprint")}
    [shown] = without_routine(plan(node("a", **effects))).nodes[0].footprint
    assert shown.startswith("A ROLLBACK RESTORES THE DATA")
