# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The steps of the role restore. Each runs its part of the node's procedure (procedure.py).

Each step of a cluster's member first requires that all members have finished the previous one. No step waits for another
host, so the number of forks does not matter. The progress is on the nodes: a later run repeats all steps, and node_restore
skips the states that a node has passed.
"""

from __future__ import annotations

from ....module_utils._errors import FleetError, split_remedy
from ....module_utils._host import undo_points
from ....module_utils._product_names import product_of
from ....module_utils._restore.records import Found
from ..._inputs import products
from ..._node.checks import blocking_findings
from ..._node.gates import fail_on
from ..._records import Facts
from ..._report.formatting import clause
from ..._steps.modules import NODE_LOCK
from ..._steps.scope import Role
from .. import utility
from ..results import marked_findings
from ..steps.locks import lost_lock
from ..steps.selection import require_own_lock
from . import choice, online, rebuild, rebuild_checks, restore, undo
from .procedure import Procedure
from .products.registry import product_of_backup
from .scope import CAUSE, FOUND, IS_REBUILD, NEXT_STEPS, RESULT, Restore


def _procedure(node: Restore) -> Procedure:
    if node.is_rebuild:
        return rebuild.PROCEDURE
    if node.is_undo:
        return undo.PROCEDURE
    if product_of_backup(node).is_online:
        return online.PROCEDURE
    return restore.PROCEDURE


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
    node.sequences = ""
    node.replications = []
    node.deletions = ""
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
    procedure = rebuild.PROCEDURE if rebuild_checks.is_meant(node) else _procedure(node)
    for step in procedure.choice:
        step(node)
    node.steps += ["checked"]


def approve(node: Restore) -> None:
    procedure = _procedure(node)
    for require in procedure.requirements:
        require(node)
    if procedure.needs_decisions(node):
        for decision in procedure.decisions:
            node.findings = [*node.findings, *decision(node)]
    if blocking := blocking_findings(node.findings, node.accept):
        first = blocking[0]
        raise FleetError(f"Blocker {first['id']}: {first['message']}", reason=first["id"])
    if node.keep or node.has_stale_lock or not _is_done(node):
        utility.lock(node)
    node.steps += ["approved"]


def _is_done(node: Restore) -> bool:
    return all(found["restored"] for found in node.found_by_member.values())


def prepare(node: Restore) -> None:
    """Copy the backup while the server runs. A dry run ends here, and so does work that is finished already."""
    procedure = _procedure(node)
    node.require_all("approved")
    if _is_done(node):
        _follow_up(node)  # fleet_restore_keep may be new
        _set_outcome(node, "done" if node.entered else "nothing", procedure.already_done(node))
    elif utility.is_dry_run(node):
        verb = "begin" if node.findings else "be resumed"  # a resumed run has nothing left to decide
        node.notes += ["A dry run does not verify the files' checksums"]
        _set_outcome(node, "planned", f"{procedure.subject(node)} would {verb}")
    else:
        for step in procedure.preparation:
            step(node)


def stop(node: Restore) -> None:
    node.require_all("prepared")
    fail_on(lost_lock(node))
    node.entered = True
    if len(node.members) > 1:
        _procedure(node).reach(node, "stopped")


def replace(node: Restore) -> None:
    if len(node.members) > 1:
        node.require_all("stopped")
        _procedure(node).reach(node, "replaced")


def start(node: Restore) -> None:
    if len(node.members) > 1:
        node.require_all("replaced")
    _procedure(node).reach(node, "started")
    node.notes += node.result.get("notes", [])


def verify(node: Restore) -> None:
    node.require_all("started")
    _follow_up(node)
    _set_outcome(node, "done", _procedure(node).success(node))


def _follow_up(node: Restore) -> None:
    for follow_up in _procedure(node).follow_up:
        steps = list(follow_up(node))  # first, because it may add others itself
        node.next_steps += steps


def finish_rebuild(node: Restore) -> None:
    rebuild.finish(node)
    _set_outcome(node, "done", rebuild.success(node))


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
    if node.found:
        _procedure(node).after_failure(node)
    _set_outcome(node, node.outcome["status"], node.outcome["reason"])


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
    found: Found = facts.get(FOUND, {})
    result: Found = facts.get(RESULT, {})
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
