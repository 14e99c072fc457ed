# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The steps of the role restore.

Each step of a cluster's member first requires that all members have finished the previous one. No step waits for another
host, so the number of forks does not matter. The progress is on the nodes: a later run repeats all steps, and node_restore
skips the states that a node has passed.
"""

from __future__ import annotations

from ansible.errors import AnsibleConnectionFailure

from ....module_utils._errors import FleetError, problem_of, split_remedy
from ....module_utils._host import undo_points
from ....module_utils._product_names import product_of
from ..._inputs import products
from ..._node.checks import blocking_findings
from ..._node.gates import fail_on
from ..._products.cloudant_db.steps import restored_members
from ..._records import Facts, Finding
from ..._report.formatting import clause, names
from ..._steps.modules import NODE_LOCK
from ..._steps.scope import Role
from .. import utility
from ..results import marked_findings
from ..steps.locks import lost_lock
from ..steps.selection import require_own_lock
from . import (
    choice,
    consequences,
    couchdb_peers,
    erlang_names,
    given_package,
    machine,
    rebuild,
    rebuild_checks,
    repetition,
    undo,
    wording,
)
from .scope import CAUSE, FOUND, IS_REBUILD, NEXT_STEPS, RESULT, Restore


def list_backups(node: Restore) -> None:
    node.found = {}
    node.result = {}
    node.cause = ""
    node.notes = []
    node.next_steps = []
    node.turns = []
    node.is_rebuild = False
    node.source = node.full_backup_host
    node.given_package = {}
    # Only a test, so that a refused run writes nothing.
    lock = node.host.dry_run.call(NODE_LOCK, state_dir=node.state_dir, run_id=node.run.id, break_lock=node.break_lock)
    node.has_stale_lock = bool(lock.get("former"))
    wanted = choice.wanted_products(products.requested(node.variables))
    node.requested_product = wanted[0] if len(wanted) == 1 else ""
    node.inspect(node.full_backup_name)
    if not node.requested_product:
        is_named = bool(node.full_backup_name or node.found["unfinished"])
        choice.require_meant(node.backup_product, wanted or products.listed(node.variables), is_named)
    require_own_lock(node.backup_product, lock, node.break_lock)
    node.steps += ["inspected"]


def choose(node: Restore) -> None:
    if rebuild_checks.is_meant(node):
        _choose_rebuild(node)
        return
    _require_members(node, "inspected")
    if not node.full_backup_name:
        name = choice.default_backup(node.found_by_member)
        if name != node.found["name"]:
            node.inspect(name)
    machine.require_supported(node)
    given_package.check(node)
    couchdb_peers.read_sequences(node)
    node.steps += ["checked"]


def _choose_rebuild(node: Restore) -> None:
    """Keep to the member's newest backup, or the named one. It does not matter whether its data is whole."""
    rebuild_checks.require_possible(node)
    node.is_rebuild = True
    given_package.check(node)
    node.steps += ["checked"]


def _require_members(node: Restore, step: str) -> None:
    can_rebuild = _is_couchdb(node) and not (node.is_undo or node.is_drill or node.found["unfinished"])
    choice.require_selected(node.members, node.run.selected_hosts, node.host.hostvars, can_rebuild)
    node.require_all(step)


def approve(node: Restore) -> None:
    if node.is_rebuild:
        _approve_rebuild(node)
        return
    _require_members(node, "checked")  # the chosen backup may have other members than the newest
    cluster = node.found_by_member
    choice.require_same(cluster)
    if node.is_undo:
        undo.require_same_moment(cluster)
    if _is_couchdb(node):
        _require_no_new_member(node)
        erlang_names.require_fit(node)
    if choice.needs_acceptance(node.host.name, cluster):
        node.findings += _losses(node)
        node.findings += consequences.expected(node)
    else:
        consequences.check_resumed(node)
    _require_acceptance(node)
    if not node.full_backup_name and (newer := choice.passed_over(node.found["name"], cluster)):
        node.notes += [f"Passed over: {names(newer)}"]
    if node.keep or node.has_stale_lock or not _is_restored(node):
        utility.lock(node)
    node.steps += ["approved"]


def _approve_rebuild(node: Restore) -> None:
    if not _is_restored(node):
        node.findings += rebuild_checks.findings(node)
        node.findings += repetition.blockers(node)
    _require_acceptance(node)
    if node.has_stale_lock or not _is_restored(node):
        utility.lock(node)
    node.steps += ["approved"]


def _losses(node: Restore) -> list[Finding]:
    if node.is_undo:
        return [undo.loss(node)]
    cluster = node.found_by_member
    about_backup = choice.blockers(node.host.name, cluster, is_named=bool(node.full_backup_name))
    return [
        wording.loss(node.host.name, cluster, node.is_online, node.wants_drill),
        *repetition.blockers(node),
        *about_backup,
        *machine.expected(node),
        *undo.obstacles(node),
    ]


def _require_acceptance(node: Restore) -> None:
    if blocking := blocking_findings(node.findings, node.accept):
        first = blocking[0]
        raise FleetError(f"Blocker {first['id']}: {first['message']}", reason=first["id"])


def _is_restored(node: Restore) -> bool:
    return all(found["restored"] for found in node.found_by_member.values())


def _is_couchdb(node: Restore) -> bool:
    """Return whether the server replicates with its fleet_cluster. InfluxDB OSS servers in one are independent."""
    return bool(node.server["role"] == "cloudant_db")


def _erlang_names(node: Restore) -> list[str]:
    return [found["manifest"]["server"]["node"] for found in node.found_by_member.values()]


def _require_no_new_member(node: Restore) -> None:
    """Compare the backup's members with the inventory, and with the server's if it responds."""
    backup = node.found["name"]
    known = node.members
    if not set(known) & set(node.server["members"]):  # the copy has no member that an original could reach
        known = [*known, *node.server["members"]]
    choice.require_known(restored_members.in_inventory(node), known, backup)
    if not node.found["current"]["running"]:
        return
    try:
        peers = restored_members.peers(node, node.server)
    except FleetError as error:
        node.notes += [f"Could not check for members outside the inventory: {error.problem}"]
        return
    choice.require_known(peers, _erlang_names(node), backup)


def prepare(node: Restore) -> None:
    """Copy the backup while the server runs. A dry run ends here, and so does a restore that is finished already."""
    node.require_all("approved")
    if node.is_rebuild:
        _prepare_rebuild(node)
        return
    cluster = node.found_by_member
    name = node.found["name"]
    if _is_restored(node):
        _confirm(node)
    elif utility.is_dry_run(node):
        if not node.is_online and not node.is_undo:
            node.notes += ["A dry run does not verify the files' checksums"]
        verb = "begin" if node.findings else "be resumed"
        subject = "The undo" if node.is_undo else f"The restore of {name}"
        _set_outcome(node, "planned", f"{subject} would {verb}")
    else:
        given_package.stage(node)
        node.reach("prepared", again=choice.has_other_data(cluster))
        couchdb_peers.list_deletions(node)
        node.turns = [node.members[0] if len(cluster) > 1 else ""]


def _prepare_rebuild(node: Restore) -> None:
    if _is_restored(node):
        _set_outcome(node, "nothing", rebuild.already_rebuilt(node, _how_to_repeat(node)))
    elif utility.is_dry_run(node):
        verb = "be resumed" if node.found["unfinished"] else "begin"
        _set_outcome(node, "planned", f"The rebuild from its peers would {verb}")
    else:
        given_package.stage(node)
        node.reach("prepared")


def _confirm(node: Restore) -> None:
    """End the run of a node that an earlier one has restored. fleet_restore_keep may be new."""
    _require_connected(node)
    if not utility.is_dry_run(node):
        node.next_steps += consequences.follow_up(node)
    node.next_steps += undo.next_steps(node)
    status = "done" if node.entered else "nothing"
    if node.is_undo:
        _set_outcome(node, status, undo.already_undone(node.found))
    else:
        _set_outcome(node, status, wording.already_restored(node.found, _how_to_repeat(node)))


def _how_to_repeat(node: Restore) -> str:
    if node.is_online:
        return "drop its databases first"
    return repetition.how_to_repeat(node.found_by_member)


def stop(node: Restore) -> None:
    node.require_all("prepared")
    fail_on(lost_lock(node))
    node.entered = True
    if len(node.members) > 1:
        node.reach("stopped")


def replace(node: Restore) -> None:
    if len(node.members) > 1:
        node.require_all("stopped")
        node.reach("replaced")


def start(node: Restore) -> None:
    if len(node.members) > 1:
        node.require_all("replaced")
    node.result = node.reach("started")
    node.notes += node.result.get("notes", [])


def verify(node: Restore) -> None:
    node.require_all("started")
    _require_connected(node)
    node.next_steps += machine.follow_up(node)
    node.next_steps += consequences.follow_up(node)
    node.next_steps += undo.next_steps(node)
    _set_outcome(node, "done", _success(node))


def finish_rebuild(node: Restore) -> None:
    _set_outcome(node, "done", rebuild.finish(node))


def _success(node: Restore) -> str:
    if node.is_undo:
        return undo.success(node.found, node.result)
    return wording.success(node.found, node.result)


def _require_connected(node: Restore) -> None:
    """Require that a member sees just the others. The inventory's credentials may be newer than the backup, or missing."""
    if not _is_couchdb(node) or len(node.members) == 1:
        return
    try:
        connected = restored_members.wait_for(node, node.server, _erlang_names(node))
    except FleetError as error:
        node.notes += [f"Could not check that the members see each other: {error.problem}"]
        return
    if strangers := sorted(set(connected) - set(_erlang_names(node))):
        raise FleetError(
            f"The restored node is connected to {names(strangers)}, whose newer data may have mixed with the backup's",
            remedy="stop the service there and on all members, and restore again",
            reason="member-unknown",
        )
    if unseen := [name for name in _erlang_names(node) if name not in connected]:
        remedy = "check their names and the Erlang ports, and run again to repeat this check"
        raise FleetError(f"The restored node is not connected to {names(unseen)}", remedy=remedy, reason="member-down")


def _set_outcome(node: Restore, status: str, text: str) -> None:
    description, remedy = split_remedy(text)
    sentences = [f"{clause(sentence)}." for sentence in (description, *node.notes)]
    if remedy:
        sentences.append(f"What to do: {remedy}.")
    node.outcome = {"status": status, "reason": " ".join(sentences)}


def record_failure(node: Restore) -> None:
    """Set the outcome, with the state in which the node is left."""
    utility.record_failure(node)
    node.cause = node.variables["ansible_failed_result"].get("reason") or ""
    if node.is_rebuild:
        node.notes += rebuild.after_failure(node)
    elif _can_abandon(node):
        _abandon(node)
    elif "started" in node.steps:
        node.notes += [_success(node)]
    elif _is_held(node):
        subject = "undo" if node.is_undo else "restore"
        node.notes += [f"The {subject} is unfinished, and the server stays stopped until this playbook finishes it"]
    _set_outcome(node, node.outcome["status"], node.outcome["reason"])


def _is_held(node: Restore) -> bool:
    if not node.entered:
        return bool(node.found.get("unfinished"))
    return "stopped" in node.steps and not node.is_online


def _can_abandon(node: Restore) -> bool:
    """Return whether the node has a copy to remove, and no member can have begun to replace its data.

    The members can return from an undo for longer: until one may have started on the former data.
    """
    if "prepared" not in node.steps or node.lock_lost or len(node.members) == 1:
        return False
    if any(found["unfinished"] for found in node.found_by_member.values()):
        return False
    return bool(node.members_before("replaced" if node.is_undo else "stopped"))


def _abandon(node: Restore) -> None:
    try:
        node.reach("absent")
    except (FleetError, AnsibleConnectionFailure) as error:
        node.notes += [f"The restore could not be canceled, so the server may be stopped: {problem_of(error)}"]
    else:
        node.notes += [
            (
                "The undo was then canceled, and the restored data is in place"
                if node.is_undo
                else "The node keeps its data"
            )
        ]


def report(node: Restore) -> None:
    entries = []
    for name in node.run.selected_hosts:
        facts = node.host.hostvars[name]
        entries.append(utility.entry(name, facts.get("fleet_outcome"), _details(facts)))
    is_undo = all(undo_points.is_undo(entry["backup"]) for entry in entries)
    done = "reverted" if is_undo else "restored"
    if all(entry["rebuild"] for entry in entries):
        done = "rebuilt"
    utility.conclude(node, done, entries)


def _details(facts: Facts) -> Facts:
    """Return a node's further fields in restore.json."""
    found = facts.get(FOUND, {})
    result = facts.get(RESULT, {})
    return {
        "cause": facts.get(CAUSE) or None,
        "product": product_of(found.get("manifest", {}).get("product")) or None,
        "backup": found.get("name"),
        "backup_host": found.get("manifest", {}).get("host"),
        "rebuild": bool(facts.get(IS_REBUILD)),
        "path": found.get("path"),
        "version": found.get("manifest", {}).get("version"),
        "downtime": result.get("downtime"),
        "aside": result.get("aside", []),
        "findings": marked_findings(facts),
        "next_steps": facts.get(NEXT_STEPS, []),
    }


RESTORE = Role(
    name="restore",
    scope=Restore,
    steps=(
        utility.begin,
        list_backups,
        choose,
        approve,
        prepare,
        stop,
        replace,
        start,
        verify,
        rebuild.hand_over,
        rebuild.start_empty,
        rebuild.join_peers,
        rebuild.fill,
        rebuild.release,
        finish_rebuild,
        record_failure,
        utility.unlock,
        report,
        utility.require_success,
    ),
)
