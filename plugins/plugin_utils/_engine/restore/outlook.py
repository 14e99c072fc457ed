# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Asks the node what the restore means for retention, logins and peers. A failure to read them stops only a drill."""

from __future__ import annotations

from ....module_utils._errors import error_in
from ..._node.checks import finding
from ..._records import Facts, Finding
from . import credentials, drill, retention
from .scope import Restore


def expected(node: Restore) -> list[Finding]:
    """Return a blocker for each consequence. Raises FleetError if fleet_restore_keep or a drill is impossible."""
    if node.wants_drill:
        drill.require_consistent(node)
    if not _applies(node):
        return []
    prediction = _query(node, "predicted")
    if node.wants_drill:
        drill.require_possible(node, prediction)
    else:
        drill.require_decision(node, prediction)
    if "problem" in prediction:
        message = f"The backup's {_subjects(node)} could not be read: {prediction['problem']}"
        warnings = [("unknown", message, "check them as soon as the server has started")]
    else:
        if node.keep and node.backup_product == "couchdb":
            credentials.require_admin(node, prediction)
        warnings = [*retention.warnings(node, prediction), *credentials.warnings(node, prediction)]
    warnings += drill.warnings(node, prediction)
    subjects = [node.found["name"]]
    return [
        finding("restore-replaces", "blocker", message, remedy, subjects=subjects, kind=kind)
        for kind, message, remedy in warnings
    ]


def check_resumed(node: Restore) -> None:
    """Refuse an impossible drill, also one that an unfinished restore has not begun with."""
    if not node.wants_drill:
        return
    drill.require_consistent(node)
    unfinished = node.found["unfinished"]
    if unfinished and not unfinished.get("is_drill"):
        drill.require_possible(node, _query(node, "predicted"))


def follow_up(node: Restore) -> list[str]:
    """Keep expired data if that is asked for, try the inventory's credentials, and return the next steps."""
    if not _applies(node):
        return []
    review = _query(node, "reviewed")
    about_drill = drill.follow_up(node, review)
    if "problem" in review:
        return [f"Check the server's {_subjects(node)}, which could not be read: {review['problem']}.", *about_drill]
    if review["changed"]:
        node.entered = True
    return [*credentials.next_steps(node, review), *retention.next_steps(node, review), *about_drill]


def _applies(node: Restore) -> bool:
    """Return whether a backup's files replace the server's. An undo returns to the server's own durations and logins."""
    return not node.is_online and not node.is_undo


def _subjects(node: Restore) -> str:
    return "admins" if node.backup_product == "couchdb" else "retention and credentials"


def _query(node: Restore, state: str) -> Facts:
    result = node.outlook(state, credentials.of_inventory(node))
    if result.get("failed"):
        return {"problem": error_in(result).problem}
    outlook: Facts = {**result["outlook"], "changed": result["changed"]}
    return outlook
