# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Asks the node what the restore means for retention, logins and peers. A failure to read them stops only a drill."""

from __future__ import annotations

from ....module_utils._restore.records import Outlook
from ..._node.checks import finding
from ..._records import Finding
from .. import utility
from . import credentials, drill, retention
from .products.registry import product_of_backup
from .scope import Restore


def _query(node: Restore, state: str) -> Outlook:
    return node.outlook(state, product_of_backup(node).credentials())


def require_drill(node: Restore) -> None:
    """Refuse a drill that the settings rule out, or that cannot follow an unfinished restore which was none."""
    if not node.wants_drill:
        return
    drill.require_consistent(node)
    unfinished = node.found["unfinished"]
    if unfinished and not unfinished.get("is_drill"):
        drill.require_possible(node, _query(node, "predicted"))


def expected(node: Restore) -> list[Finding]:
    """Return a blocker for each consequence. Raises FleetError if fleet_restore_keep or a drill is impossible."""
    product = product_of_backup(node)
    prediction = _query(node, "predicted")
    if node.wants_drill:
        drill.require_possible(node, prediction)
    else:
        drill.require_decision(node, prediction)
    if "problem" in prediction:
        message = f"The backup's {product.examined} could not be read: {prediction['problem']}"
        warnings = [("unknown", message, "check them as soon as the server has started")]
    else:
        if node.keep and product.has_peers:
            credentials.require_admin(node, prediction)
        warnings = [*retention.warnings(node, prediction), *credentials.warnings(node, prediction)]
    warnings += drill.warnings(node, prediction)
    subjects = [node.found["name"]]
    return [
        finding("restore-replaces", "blocker", message, remedy, subjects=subjects, kind=kind)
        for kind, message, remedy in warnings
    ]


def follow_up(node: Restore) -> list[str]:
    """Keep expired data if that is asked for, try the inventory's credentials, and return the next steps."""
    if utility.is_dry_run(node):
        return []
    review = _query(node, "reviewed")
    about_drill = drill.follow_up(node, review)
    if "problem" in review:
        examined = product_of_backup(node).examined
        return [f"Check the server's {examined}, which could not be read: {review['problem']}.", *about_drill]
    if review.get("changed"):
        node.entered = True
    return [*credentials.next_steps(node, review), *retention.next_steps(node, review), *about_drill]
