# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The undo of a restore: its procedure, and what the other playbooks say about it.

node_restore presents the server before a restore as a backup with the name "undo".
"""

from __future__ import annotations

from ....module_utils._errors import FleetError
from ....module_utils._host.undo_points import NO_DATA, UNDO
from ....module_utils._product_names import LABELS, product_of
from ....module_utils._restore.records import Found
from ..._ansible.invocation import given_options
from ..._node.checks import finding
from ..._node.fleet import Fleet
from ..._node.product import role_record
from ..._records import Facts, Finding
from ..._report.formatting import clause, names, timestamp
from ..playbook_command import PlaybookCommand
from . import common, outlook
from .procedure import Procedure
from .scope import FOUND, RESULT, Restore
from .wording import ACCEPT, moved_aside, serves, version_change


def require_same_moment(node: Restore) -> None:
    """Refuse members that would return to the time before different restores, because their data would mix."""
    cluster = node.found_by_member
    undos = {member: found["manifest"][UNDO] for member, found in cluster.items()}
    if not set.intersection(*(set(undo["backups"]) for undo in undos.values())):
        listed = [f"{names(undo['backups'])} on {member}" for member, undo in undos.items()]
        problem = f"The members would undo the restores of different backups: {names(listed)}"
        raise FleetError(problem, remedy="restore a backup instead", reason="cluster-incomplete")
    if all(undo["is_shared"] for undo in undos.values()):
        return
    for member, undo in undos.items():
        if undo["furthest"] != cluster[member]["name"]:
            problem = f"An earlier restore had not finished on {member}, so the last one cannot be undone alone"
            remedy = f"undo both, with -e fleet_backup_name={undo['furthest']}"
            raise FleetError(problem, remedy=remedy, reason="cluster-incomplete")


def loss(node: Restore) -> list[Finding]:
    """Return the blocker of an undo. Members that are alike get the same text."""
    found = node.found
    undo = found["manifest"][UNDO]
    stopped_at = min(one["manifest"][UNDO]["time"] for one in node.found_by_member.values())
    sentences = [
        f"Undoing the restore of {names(undo['backups'])} returns {LABELS[node.backup_product]} to its data and"
        f" configuration of {timestamp(stopped_at)}",
        "The writes and other changes since then leave the server. They move aside, and nothing is deleted",
        "An undo cannot be undone, so take a backup first if you may want them back",
        version_change(found),
    ]
    if not undo["served"]:
        sentences.append("The server did not respond before that restore, and may fail to start")
    if found["current"]["has_rollback"]:
        sentences.append("The upgrade since the restore is undone too, and can then no longer be rolled back")
    remedy = ACCEPT
    if earlier := [offer for offer in found["undo"] if offer["time"] < undo["time"]]:
        offer = earlier[0]
        remedy += f". For the data before the earlier restore of {offer['backup']}"
        remedy += f", use fleet_backup_name={offer['name']}"
    subject = f"{UNDO} {undo['backups'][-1]}"
    return [finding("restore-replaces", "blocker", ". ".join(sentences), remedy, subjects=[subject])]


def success(node: Restore) -> str:
    return serves(node, f"the data from before {_restore_of(node.found)}")


def already_done(node: Restore) -> str:
    return f"An earlier run has undone {_restore_of(node.found)}.{moved_aside(node.found)}"


def after_failure(node: Restore) -> None:
    if common.can_abandon(node, last_chance="replaced"):  # until one may have started on the former data
        common.abandon(node, "The undo was then canceled, and the restored data is in place")
    else:
        common.note_state(node, "undo", success(node))


def _restore_of(found: Found) -> str:
    return f"the restore of {names(found['manifest'][UNDO]['backups'])}"


def obstacles(node: Restore) -> list[Finding]:
    """Return the warning for a restore that could not be undone. An empty cluster has nothing to return to."""
    obstacle = node.found.get("undo_obstacle")
    is_empty = all(found.get("undo_obstacle") == NO_DATA for found in node.found_by_member.values())
    if not obstacle or is_empty:
        return []
    message = f"This restore cannot be undone with fleet_backup_name={UNDO}: {clause(obstacle)}"
    remedy = "if you may need the current data again, copy it or take a backup first"
    return [node.finding("restore-replaces", "warning", message, remedy, kind=UNDO)]


def next_steps(node: Restore) -> list[str]:
    """Return how to undo the last restore, and the one before it."""
    if any(found.get("undo_obstacle") for found in node.found_by_member.values()):
        return []
    offers_by_member = [_offers(node, member) for member in node.members]
    common = set.intersection(*({offer["name"] for offer in offers} for offers in offers_by_member))
    offers = [offer for offer in _offers(node, node.host.name) if offer["name"] in common]
    steps = []
    for offer in offers[:2]:
        # The first member's time, so that all members have the same text.
        moment = next(other["time"] for other in offers_by_member[0] if other["name"] == offer["name"])
        purpose = f"To return to the data of {timestamp(moment)}, before the restore of {offer['backup']}"
        if offer["name"] == UNDO:
            purpose = "If this was the wrong backup, undo the restore"
        steps.append(_step(node, purpose, offer))
    return steps


def _offers(node: Restore, member: str) -> list[Facts]:
    facts = node.host.hostvars[member]
    latest: Found = facts.get(RESULT) or facts[FOUND]
    return list(latest.get("undo", ()))


def rollback_findings(fleet: Fleet) -> list[Finding]:
    """Return the warning of a rollback that has nothing to do because the node's last change is a restore."""
    offers = role_record(fleet.variables).get("state", {}).get("undo", ())
    offers = [offer for offer in offers if product_of(offer["product"]) == fleet.product]
    if not offers or offers[0]["name"] != UNDO or fleet.recovery.get("last") or fleet.recovery.get("unfinished"):
        return []
    message = f"The last change is the restore of the backup {offers[0]['backup']}, which a rollback does not undo"
    return [finding("restore-replaces", "warning", message, _step(fleet, "to undo it, run this", offers[0]))]


def _step(fleet: Fleet, purpose: str, offer: Facts) -> str:
    choice = {
        "fleet_hosts": ",".join(offer["members"]),
        "fleet_product": product_of(offer["product"]),
        "fleet_backup_name": offer["name"],
    }
    return PlaybookCommand(given_options(), fleet.variables).restore_step(purpose, choice)


PROCEDURE = Procedure(
    choice=[common.choose_with_members, Restore.check],
    requirements=[common.require_same_choice, require_same_moment, common.require_cluster],
    needs_decisions=common.loses_data,
    decisions=[loss, outlook.about_undo, common.about_product],
    preparation=[common.copy_backup, common.ask_replaced_server],
    follow_up=[common.follow_up_product, next_steps],
    subject=lambda _node: "The undo",
    success=success,
    already_done=already_done,
    after_failure=after_failure,
)
