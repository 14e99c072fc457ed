# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Which nodes of an upgrade get a full backup."""

import time
from dataclasses import replace

import pytest

from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._engine.backup_plan import RESTORE, BackupPlan
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._engine.detection import plan_nodes
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._engine.rollout import Rollout, State
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._node.checks import finding
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._plan.planner import make_plan
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._plan.saved import plan_differences
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._products.cloudant_db.formats import conversion_findings

OLD, NEW = "2.3.1", "3.3.1"
NO_SPACE = finding("full-backup", "error", "No space", "free some")
UNFINISHED = {"unfinished": {"id": f"couchdb-{OLD}-{NEW}", "source": OLD, "target": NEW}}


def backup(name, version=OLD, members="abc", hours=1, damage=(), **proof):
    ended = time.time() - hours * 3600
    known = {"name": name, "version": version, "members": list(members), "began": ended - 3 * 3600, "ended": ended}
    return {**known, "proof": proof, "damage": list(damage)}


def host(version, cluster="abc"):
    package = {"name": "couchdb", "version": NEW, "arch": "all", "sha256": "0" * 64, "size": 1}
    return {
        "fleet_request": {"target_version": NEW, "accept": [], "hooks": {}},
        "fleet_node": {
            "product": "couchdb",
            "version": version,
            "cluster": cluster,
            "package": package,
            "package_manager": "dpkg",
        },
    }


def surveyed(members="abc", **changes):
    survey = {"directory": "/mnt", "is_default": False, "version": OLD, "members": list(members), "backups": []}
    survey.update(bytes=10, other_bytes=0, free_bytes=30, file_system="nas:/backups")
    survey.update(changes)
    return {
        **host(OLD, members),
        "fleet_backup_survey": survey,
        "fleet_findings": conversion_findings(OLD, NEW),
        "fleet_one_way_findings": conversion_findings(OLD, NEW),
    }


class Decided:
    def __init__(self, pause_after=0, has_deadline=False, **hostvars):
        nodes = plan_nodes(list(hostvars), hostvars)
        backups = BackupPlan(nodes, hostvars, has_deadline)
        backups.decide()
        self.plan = make_plan(nodes, {"pause_after": pause_after})
        self.written = backups.written_in(self.plan.to_dict())
        self.reused = {name: reused["name"] for name, reused in backups.reused.items()}
        about_backup = [found for found in self.plan.findings if found.id in ("full-backup", "full-backup-none")]
        self.severities = {found.node: found.severity for found in about_backup}
        self.messages = [found.message for found in about_backup]
        self.damage = {found.node: found.severity for found in self.plan.findings if found.id == "data-damaged"}
        self.remedies = {found.remedy for found in self.plan.findings if found.id == "format-one-way"}


def test_a_postponed_member_is_backed_up_only_with_a_cluster_that_changes():
    run = Decided(pause_after=1, a=surveyed("ab"), b=surveyed("ab"), c=surveyed("cd", bytes=0), d=surveyed("cd"))
    assert (run.written, run.severities, run.remedies) == (["a", "b"], {}, {RESTORE})
    assert "/mnt" in run.plan.nodes[0].footprint[0]
    rollout = Rollout.of(run.plan.to_dict())
    assert rollout.staging_waves() == {"a": 1, "b": 1}
    assert "b could not be staged" in rollout.stop_reason({"a": State.PENDING, "b": State.NOT_READY})


@pytest.mark.parametrize("first", [{}, {"a": host(NEW)}], ids=["limited", "half-upgraded"])
def test_a_part_of_a_cluster_relies_on_the_newest_whole_backup_of_its_version(first):
    useless = [backup("other-version", version="2.1.0"), backup("fewer-members", members="bc")]
    both = [backup("old"), backup("new"), *useless]
    run = Decided(**first, b=surveyed(backups=[*both, backup("partial")]), c=surveyed(backups=both, error=NO_SPACE))
    assert (run.plan.verdict, run.written, run.reused) == ("go", [], {"b": "new", "c": "new"})

    without = Decided(**first, b=surveyed(backups=useless), c=surveyed(backups=useless))
    assert without.severities == {"b": "error", "c": "error"}


@pytest.mark.parametrize("sign", [{"fleet_recovery": UNFINISHED}, {"fleet_found_out": True}])
def test_an_interrupted_member_neither_waits_for_a_backup_nor_is_refused(sign):
    run = Decided(a={**surveyed(), **sign}, b=surveyed(error=NO_SPACE), c=surveyed())
    assert (run.plan.verdict, run.written, set(run.severities.values())) == ("go", [], {"warning"})


def test_a_repeated_run_that_has_changed_nothing_writes_a_new_backup():
    assert Decided(a=surveyed("a", backups=[backup("old", members="a")])).written == ["a"]


def test_backups_that_share_a_file_system_must_fit_together():
    run = Decided(a=surveyed("a", other_bytes=11), b=surveyed("b"), c=surveyed("c", file_system="local"))
    assert run.severities == {"a": "error", "b": "error"}


@pytest.mark.parametrize("shortage", [{"error": NO_SPACE}, {"other_bytes": 30, "file_system": "local"}])
def test_a_conversion_without_room_for_the_default_backup_is_a_decision(shortage):
    members = {"a": surveyed("ab", is_default=True), "b": surveyed("ab", is_default=True, **shortage)}
    run = Decided(**members)
    assert (run.plan.verdict, run.written, run.severities) == ("refused", [], {"b": "blocker"})
    assert run.remedies == {conversion_findings(OLD, NEW)[0]["remedy"]}
    assert Decided(a=members["a"], b=accepting(members["b"], "full-backup")).plan.verdict == "refused"
    assert Decided(a=members["a"], b=accepting(members["b"], "full-backup-none")).plan.verdict == "go"


def test_the_conversion_of_a_first_member_without_the_others_is_a_decision():
    run = Decided(a=surveyed("ab", is_default=True))
    assert (run.plan.verdict, run.severities) == ("refused", {"a": "blocker"})


@pytest.mark.parametrize("shortage", [{}, {"error": NO_SPACE}])
def test_a_cluster_with_a_converted_member_is_not_refused_for_the_default_backup(shortage):
    assert Decided(a=host(NEW, "ab"), b=surveyed("ab", is_default=True, **shortage)).plan.verdict == "go"


def test_a_saved_plan_may_gain_a_backup_but_not_lose_it():
    plan = Decided(a=surveyed("a")).plan
    without = replace(plan, nodes=(replace(plan.nodes[0], full_backup=""),))
    assert plan_differences(without, plan) == []
    assert plan_differences(plan, without) == ["The full backup of a changed from /mnt to none"]


@pytest.mark.parametrize(
    ("has_deadline", "was_late", "written"), [(True, True, []), (True, False, ["a"]), (False, True, ["a"])]
)
def test_a_backup_uses_up_only_one_deadline(has_deadline, was_late, written):
    backups = [backup("first", after_deadline=was_late), backup("refreshed")]
    run = Decided(has_deadline=has_deadline, a=surveyed("a", backups=backups))
    assert (run.written, run.reused) == (written, {} if written else {"a": "refreshed"})


@pytest.mark.parametrize("shortage", [{"error": NO_SPACE}, {"other_bytes": 30}])
def test_without_room_only_a_default_backup_is_replaced_by_an_earlier_one(shortage):
    run = Decided(a=surveyed("a", is_default=True, backups=[backup("old")], **shortage))
    assert (run.written, run.reused, run.remedies) == ([], {"a": "old"}, {RESTORE})
    assert Decided(a=surveyed("a", backups=[backup("old")], **shortage)).severities == {"a": "error"}


def test_pending_hooks_waive_the_backup_only_after_a_swap():
    hooks = {"fleet_hooks_pending": True}
    assert Decided(a={**surveyed("a"), **hooks}).written == ["a"]
    assert Decided(a={**surveyed("a", error=NO_SPACE), **hooks}).severities == {"a": "error"}
    assert Decided(a={**surveyed("a", backups=[backup("old")]), **hooks}).reused == {"a": "old"}
    assert Decided(a={**host(NEW, "ab"), **hooks}, b=surveyed("ab")).severities == {"b": "warning"}


def test_an_earlier_backup_is_named_with_its_age_and_its_unchecked_members():
    (message,) = Decided(b=surveyed("ab", backups=[backup("old")])).messages
    assert message.endswith(" ago). A restore needs it on every member, which was not checked on a")


def accepting(facts, *ids):
    return {**facts, "fleet_request": {**facts["fleet_request"], "accept": list(ids)}}


@pytest.mark.parametrize(("hours", "verdict"), [(23, "go"), (25, "refused")])
def test_relying_on_an_old_backup_is_a_decision(hours, verdict):
    member = surveyed("ab", backups=[backup("old", hours=hours)])
    assert Decided(b=member).plan.verdict == verdict
    accepted = Decided(b=accepting(member, "full-backup"))
    assert (accepted.plan.verdict, accepted.reused) == ("go", {"b": "old"})


@pytest.mark.parametrize(
    "first",
    [{**surveyed("ab"), "fleet_recovery": UNFINISHED}, {**surveyed("ab"), "fleet_found_out": True}, host(NEW, "ab")],
    ids=["unfinished", "drained", "changed"],
)
def test_an_upgrade_that_has_begun_goes_on_with_any_backup(first):
    backups = [backup("old", hours=500, damage=["It is lost"])]
    if "fleet_backup_survey" in first:
        first = {**first, "fleet_backup_survey": {**first["fleet_backup_survey"], "backups": backups}}
    run = Decided(a=first, b=surveyed("ab", backups=backups))
    assert (run.plan.verdict, run.severities["b"], run.damage["b"]) == ("go", "warning", "warning")


def test_a_damaged_backup_is_never_relied_on_in_silence():
    whole, damaged = backup("whole"), backup("damaged", damage=["It is lost"])
    run = Decided(b=surveyed(backups=[whole, backup("damaged")]), c=surveyed(backups=[whole, damaged]))
    assert (run.reused, set(run.severities.values())) == ({"b": "whole", "c": "whole"}, {"blocker"})
    assert "Newer, but not whole: damaged" in run.messages[0]

    assert Decided(b=surveyed(backups=[damaged])).damage == {"b": "blocker"}
    run = Decided(b=accepting(surveyed(backups=[whole, damaged]), "data-damaged"))
    assert (run.plan.verdict, run.reused, run.damage) == ("go", {"b": "damaged"}, {"b": "blocker"})
