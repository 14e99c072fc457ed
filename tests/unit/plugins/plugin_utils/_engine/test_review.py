# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""fleet_accept by host, and what a saved plan lets it accept."""

import sys
from types import SimpleNamespace

import pytest

from ansible_collections.dbfleet.upgrade.plugins.module_utils._errors import FleetError
from ansible_collections.dbfleet.upgrade.plugins.module_utils._verdict import accepted_ids
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._cleanup import Cleanup
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._engine import hooks
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._engine.detection import plan_nodes
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._engine.steps import review, stage
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._node.checks import blocker_messages, finding
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._node.fleet import Fleet
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._report.artifacts import artifact
from ansible_collections.dbfleet.upgrade.tests.unit.plugins.plugin_utils._engine import test_planning as planner
from ansible_collections.dbfleet.upgrade.tests.unit.plugins.plugin_utils._steps.scripted import scripted

DAMAGED, PARTIAL = "data-damaged", "verification-partial"


def blocker(id_, shard=1):
    return finding(id_, "blocker", f"Shard {shard} is bad", "fix it")


def node(name, *findings, **facts):
    return planner.node(
        name, cluster=name, findings=list(findings), accept=[DAMAGED, PARTIAL, "node-unreachable"], **facts
    )


def save(*nodes, **options):
    return artifact({"ok": True, "outcome": "", "verdict": ""}, planner.run(*nodes, options=options)["plan"])


def bound(saved, accept):
    """Return the host a, in a run of its part of a saved plan."""
    run = {
        "fleet_input_error": "",
        "fleet_settings": {"plan": "artifact"},
        "fleet_start": {"job": "other"},
        "fleet_selected_hosts": ["a"],
    }
    fleet, _modules = scripted(
        Fleet, run=run, fleet_path="auto", fleet_accept=accept, fleet_artifact_0={}, fleet_artifact_1=saved
    )
    fleet.request = review.accept_settings(fleet)
    review.read_saved_plan(fleet)
    review.bind_to_saved_plan(fleet)
    return fleet


@pytest.mark.parametrize(
    "value", ["x@a, y@b.example:22,z", '["x@a", "y@b.example:22", "z"]', ["x@a", "y@b.example:22", "z"]]
)
def test_an_entry_applies_to_its_host(value):
    fleet, _modules = scripted(Fleet, others={"b.example:22": {}}, fleet_accept=value)
    review.check_accept(fleet)
    assert fleet.accept == Cleanup(fleet.host).options["accept"] == ["x", "z"]
    assert "y" not in accepted_ids(value)


@pytest.mark.parametrize("value", ["x@", "@a", "x @a", "x@a@a", "x@*", "x@c", "x:a", {"x": "a"}, [["x"]]])
def test_an_invalid_entry_is_an_error(value):
    with pytest.raises(FleetError, match="fleet_accept has the entry"):
        review.check_accept(scripted(Fleet, fleet_accept=value)[0])


def test_a_slice_of_awx_does_not_know_the_other_hosts():
    review.check_accept(scripted(Fleet, fleet_accept="x@c", awx_workflow_job_name="j", awx_job_template_name="j")[0])


def test_a_host_variable_is_not_widened_to_the_fleet():
    others = {"b": {"fleet_request": {"accept_entries": ["x", "y"]}}}
    fleet, _modules = scripted(
        Fleet, run={"fleet_selected_hosts": ["a", "b"]}, others=others, fleet_request={"accept_entries": ["x"]}
    )
    assert review.given_entries(fleet) == ["x", "y@b"]


@pytest.mark.parametrize(("name", "shard", "verdict"), [("a", 1, "go"), ("a", 2, "refused"), ("b", 1, "refused")])
def test_preflight_accepts_only_what_was_shown(name, shard, verdict):
    result = planner.run(node(name, blocker(DAMAGED, shard)), artifact=save(node("a", blocker(DAMAGED)), node("b")))
    assert result["verdict"] == verdict
    assert ("new plan" in result["plan"]["findings"][0]["remedy"]) == (verdict == "refused")


@pytest.mark.parametrize(
    ("shown_on", "entry", "remedy"),
    [
        ("", PARTIAL, ""),
        ("a", PARTIAL, f"{PARTIAL}@a"),
        ("b", PARTIAL, f"{PARTIAL}@a"),
        ("a", f"{PARTIAL}@a", ""),
        ("b", f"{PARTIAL}@a", ""),
        ("", DAMAGED, "new plan"),
        ("b", DAMAGED, "new plan"),
        ("a", f"{DAMAGED}@a", "new plan"),
    ],
)
def test_a_blocker_after_preflight(shown_on, entry, remedy):
    id_ = entry.partition("@")[0]
    fleet = bound(save(*(node(name, blocker(id_)) if name == shown_on else node(name) for name in "ab")), entry)
    findings = review.bind_late_findings(fleet, [blocker(id_, shard=2)])
    assert remedy in "".join(blocker_messages(findings, fleet.accept))
    assert fleet.accept == fleet.request["accept"] == ([] if remedy else [id_])


def test_a_missing_plan_is_bad_input():
    assert "No job artifact" in bound(save(node("b")), "").run.input_error


def test_the_plan_runs_without_its_lost_canary():
    saved = save(node("a"), node("b"), canary=1)
    for nodes in ([node("b")], [node("a", reachable=False, version=""), node("b")]):
        assert planner.run(*nodes, options={"canary": 1}, artifact=saved)["plan"]["waves"] == [["b"]]


@pytest.mark.parametrize(("version", "state"), [("1.3.9", "refused"), ("1.4.3", "nothing")])
def test_a_node_that_the_plan_left_out_is_not_changed(version, state):
    saved = save(node("a", reachable=False, version=""), node("b"))
    plan = planner.run(node("a", version=version), node("b"), artifact=saved)["plan"]
    assert (plan["waves"], plan["nodes"][0]["state"]) == ([["b"]], state)
    assert "left it out" in planner.run(node("a"), artifact=saved)["plan"]["verdict_reason"]


def test_staging_refuses_another_damaged_shard():
    fleet = bound(save(node("a", blocker(DAMAGED))), DAMAGED)
    fleet.plan_node = {"state": "upgrade"}
    fleet.findings = [blocker(DAMAGED), blocker(DAMAGED, shard=2)]
    with pytest.raises(FleetError, match="Shard 2 is bad"):
        stage.finish_stage(fleet)


def test_verification_does_not_get_an_id_that_was_for_another_node():
    assert bound(save(node("a"), node("b", blocker(PARTIAL))), [PARTIAL, DAMAGED, "trial-loss"]).accept == [
        "trial-loss"
    ]


def node_with_hook(hook, file):
    """Return the planner's input for a host as the step connect leaves it."""
    facts = {
        "fleet_request": {"target_version": "1.4.3", "accept": [], "hooks": {hook: file.name}},
        "fleet_node": {"product": "influxdb", "version": "1.3.9", "arch": "amd64", "package_manager": "dpkg"},
    }
    if hook == "preflight":
        facts["fleet_preflight_tasks"] = str(file)
    else:
        facts["fleet_hook_files"] = {hook: str(file)}
    return plan_nodes(["a"], {"a": facts})[0]


@pytest.mark.parametrize("hook", ["preflight", "before_node"])
def test_a_hook_that_is_edited_after_the_approval_refuses_the_run(tmp_path, hook):
    file = tmp_path / "hook.yml"
    file.write_text("- ansible.builtin.ping:\n")
    saved = save(node_with_hook(hook, file))
    assert planner.run(node_with_hook(hook, file), artifact=saved)["verdict"] == "go"

    file.write_text("- ansible.builtin.reboot:\n")
    result = planner.run(node_with_hook(hook, file), artifact=saved)
    assert result["verdict"] == "refused"
    assert f"The {hook} hook of a was edited (hook.yml)" in result["plan"]["verdict_reason"]


@pytest.mark.parametrize(
    ("task", "included"),
    [
        ("ansible.builtin.include_tasks: drain.yml", "drain.yml"),
        ("block: [{import_tasks: {file: sub/outer.yml}}]", "sub/inner.yml"),
        ("include_vars: file=secret.yml name=secret", "vars/secret.yml"),
        ("script: drain.sh --wait=5", "files/drain.sh"),
        ("include_role: {name: drain}", "roles/drain/tasks/main.yml"),
        ("import_role: name=drain", "roles/needed/defaults/main.yml"),
    ],
)
def test_a_plan_approves_the_files_that_a_hook_includes(tmp_path, monkeypatch, task, included):
    def checkout(name, content):
        files = {
            "hook.yml": f"- {task}\n- include_tasks: hook.yml\n- include_tasks: '{{{{ unknown }}}}'\n",
            "sub/outer.yml": "- include_tasks: inner.yml\n  vars: {a: !vault x}\n",
            "roles/drain/meta/main.yml": "dependencies: [{role: needed}]\n",
            "unrelated.yml": name,
            included: content,
        }
        for path, text in files.items():
            (tmp_path / name / path).parent.mkdir(parents=True, exist_ok=True)
            (tmp_path / name / path).write_text(text)
        monkeypatch.setattr("ansible.constants.DEFAULT_ROLES_PATH", [str(tmp_path / name / "roles")])
        return node_with_hook("before_node", tmp_path / name / "hook.yml")

    saved = save(checkout("planned", "approved"))
    assert planner.run(checkout("same", "approved"), artifact=saved)["verdict"] == "go"
    assert (
        "a file that it includes" in planner.run(checkout("other", "edited"), artifact=saved)["plan"]["verdict_reason"]
    )


@pytest.mark.parametrize(
    ("task", "unseen"),
    [
        ("include_tasks: '{{ site }}.yml'", "{{ site }}.yml"),
        ("include_role: {name: '{{ role }}'}", "{{ role }}"),
        ("include_tasks: missing.yml", "missing.yml"),
        ("include_tasks: private.yml", "private.yml"),
        ("include_vars: {dir: settings}", "an include in hook.yml"),
        ("import_role: {name: acme.absent.drain}", "acme.absent.drain"),
        ("import_role: {name: dbfleet.upgrade.fleet}", ""),
        ("include_vars: packages.yml", ""),
    ],
)
def test_an_include_that_a_plan_cannot_approve_is_a_blocker(tmp_path, monkeypatch, task, unseen):
    (tmp_path / "hook.yml").write_text(f"- {task}\n")
    (tmp_path / "private.yml").write_text("[]")
    (tmp_path / "packages.yml").write_text("dependencies: [curl]")
    monkeypatch.setattr("os.access", lambda path, _mode: path.name != "private.yml")
    blockers = hooks.review_blockers({"fleet_hook_files": {"always": str(tmp_path / "hook.yml")}})
    expected = [("hook-unchecked", [f"{unseen} in the always hook"])] if unseen else []
    assert [(blocker["id"], blocker["subjects"]) for blocker in blockers] == expected


def test_a_plan_approves_a_role_of_a_collection_and_its_dependencies(tmp_path, monkeypatch):
    roles = tmp_path / "collection/roles"
    for path, text in {"drain/meta/main.yml": "dependencies: [wait]", "wait/tasks/main.yml": "[]"}.items():
        (roles / path).parent.mkdir(parents=True)
        (roles / path).write_text(text)
    monkeypatch.setitem(sys.modules, "ansible_collections.acme.lb", SimpleNamespace(__path__=[str(roles.parent)]))
    hook = tmp_path / "hook.yml"
    hook.write_text("- import_role: {name: acme.lb.drain}\n")
    saved = save(node_with_hook("always", hook))
    assert hooks.review_blockers({"fleet_hook_files": {"always": str(hook)}}) == []
    (roles / "wait/tasks/main.yml").write_text("- ansible.builtin.reboot:\n")
    assert planner.run(node_with_hook("always", hook), artifact=saved)["verdict"] == "refused"


def test_a_plan_does_not_approve_a_hook_that_it_could_not_read(tmp_path):
    file = tmp_path / "hook.yml"
    saved = save(node_with_hook("always", file))
    file.write_text("- ansible.builtin.reboot:\n")
    assert planner.run(node_with_hook("always", file), artifact=saved)["verdict"] == "refused"


def test_a_plan_of_an_earlier_release_binds_only_the_names_of_its_hooks(tmp_path):
    file = tmp_path / "hook.yml"
    file.write_text("- ansible.builtin.ping:\n")
    current = node_with_hook("always", file)
    plan = planner.run(current)["plan"]
    del plan["nodes"][0]["hook_sha256"]
    saved = artifact({"ok": True, "outcome": "", "verdict": ""}, plan)
    assert planner.run(current, artifact=saved)["verdict"] == "go"
