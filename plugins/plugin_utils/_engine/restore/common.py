# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The steps that several procedures share."""

from __future__ import annotations

from collections.abc import Iterator

from ansible.errors import AnsibleConnectionFailure

from ....module_utils._errors import FleetError, problem_of
from ..._records import Finding
from . import choice
from .products.registry import product_of_backup
from .scope import Restore


def _require_members(node: Restore, step: str) -> None:
    can_rebuild = product_of_backup(node).can_rebuild and not (
        node.is_undo or node.is_drill or node.found["unfinished"]
    )
    choice.require_selected(node.members, node.run.selected_hosts, node.host.hostvars, can_rebuild)
    node.require_all(step)


def choose_with_members(node: Restore) -> None:
    _require_members(node, "inspected")
    if node.full_backup_name:
        return
    name = choice.default_backup(node.found_by_member)
    if name != node.found["name"]:
        node.inspect(name)


def require_same_choice(node: Restore) -> None:
    _require_members(node, "checked")  # the chosen backup may have other members than the newest
    choice.require_same(node.found_by_member)


def loses_data(node: Restore) -> bool:
    return choice.needs_acceptance(node.host.name, node.found_by_member)


def about_backup(node: Restore) -> list[Finding]:
    return choice.blockers(node.host.name, node.found_by_member, is_named=bool(node.full_backup_name))


def copy_backup(node: Restore) -> None:
    node.reach("prepared", again=choice.has_other_data(node.found_by_member))
    take_turn(node)


def take_turn(node: Restore) -> None:
    """Have the role include change.yml, once for each cluster and once for all single nodes."""
    node.turns = [node.members[0] if len(node.members) > 1 else ""]


# The product's part


def require_cluster(node: Restore) -> None:
    product_of_backup(node).require_cluster()


def about_product(node: Restore) -> list[Finding]:
    return product_of_backup(node).decisions()


def ask_replaced_server(node: Restore) -> None:
    product_of_backup(node).ask_replaced_server()


def follow_up_product(node: Restore) -> Iterator[str]:
    return product_of_backup(node).follow_up()


# After a failure


def can_abandon(node: Restore, last_chance: str) -> bool:
    """Return whether the node has a copy to remove, and not all members have reached a step. No member has gone on then."""
    if "prepared" not in node.steps or node.lock_lost or len(node.members) == 1:
        return False
    if any(found["unfinished"] for found in node.found_by_member.values()):
        return False
    return bool(node.members_before(last_chance))


def abandon(node: Restore, result: str) -> None:
    try:
        node.reach("absent")
    except (FleetError, AnsibleConnectionFailure) as error:
        result = f"The restore could not be canceled, so the server may be stopped: {problem_of(error)}"
    node.notes += [result]


def note_state(node: Restore, subject: str, success: str) -> None:
    """Say whether the node serves, or is held."""
    is_held = "stopped" in node.steps if node.entered else bool(node.found["unfinished"])
    if "started" in node.steps:
        node.notes += [success]
    elif is_held:
        node.notes += [f"The {subject} is unfinished, and the server stays stopped until this playbook finishes it"]
