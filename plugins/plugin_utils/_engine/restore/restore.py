# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The restore of a backup's files: its procedure, and the steps that only it has."""

from __future__ import annotations

from ..._records import Finding
from ..._report.formatting import names
from . import common, files, given_package, machine, outlook, repetition, undo, wording
from .procedure import Procedure
from .products.registry import product_of_backup
from .scope import Restore


def read_backup(node: Restore) -> None:
    product_of_backup(node).read_backup()


def loss(node: Restore) -> list[Finding]:
    """Members that are alike get the same text, which the verdict prints once."""
    found = node.found
    sentences = [wording.version_change(found)]
    paths = found["current"]["paths"]
    data = [path for path in paths if path not in found["manifest"]["configuration"]]
    if data:
        where = "aside"
        if not node.server.get("container"):
            where += ", with the suffix .dbfleet-newer-N"
        sentences.append(f"The current data in {names(data, len(data))} moves {where}")
    if data != paths:
        sentences.append("The current configuration is saved in the state directory")
    if found["current"].get("has_rollback"):
        sentences.append("The last upgrade can then no longer be rolled back")
    if len(node.members) > 1 and not any(one["current"]["running"] for one in node.found_by_member.values()):
        sentences.append("No member runs, so nodes that joined later cannot be found. Stop any such node first")
    return [wording.loss(node, sentences)]


def already_done(node: Restore) -> str:
    return wording.already_restored(node.found, repetition.how_to_repeat(node.found_by_member))


def after_failure(node: Restore) -> None:
    if common.can_abandon(node, last_chance="stopped"):
        common.abandon(node, "The node keeps its data")
    else:
        common.note_state(node, "restore", wording.success(node))


PROCEDURE = Procedure(
    choice=[common.choose_with_members, given_package.check, read_backup],
    requirements=[common.require_same_choice, common.require_cluster, outlook.require_drill],
    needs_decisions=common.loses_data,
    decisions=[
        loss,
        repetition.blockers,
        common.about_backup,
        machine.expected,
        undo.obstacles,
        outlook.expected,
        common.about_product,
        files.expected,
    ],
    preparation=[given_package.stage, common.copy_backup, common.ask_replaced_server],
    follow_up=[machine.follow_up, outlook.follow_up, common.follow_up_product, undo.next_steps],
    subject=wording.subject,
    success=wording.success,
    already_done=already_done,
    after_failure=after_failure,
)
