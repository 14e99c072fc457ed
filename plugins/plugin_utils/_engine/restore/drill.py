# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Words what a copy would send to others, and what a drill holds. _restore/drill.py describes the input."""

from __future__ import annotations

from collections.abc import Iterator

from ....module_utils._errors import FleetError
from ....module_utils._host.undo_points import NO_DATA
from ....module_utils._restore.records import Holding, Outlook
from ..._records import Finding
from ..._report.formatting import names
from .products.registry import product_of_backup
from .scope import Restore

DRILL = "-e fleet_restore_drill=true"
MANUAL = "docs/drill.md"


def refusal(problem: str, remedy: str) -> FleetError:
    return FleetError(f"No drill is possible. {problem}", remedy=remedy, reason="drill")


def require_possible(node: Restore, prediction: Outlook) -> None:
    """Refuse a drill that could not hold everything, or would replace the original."""
    sending = prediction["sending"]
    if "problem" in sending:
        problem = f"What the backup would send could not be read: {sending['problem']}"
        raise refusal(problem, "remove the cause, or choose another backup with fleet_backup_name")
    if sending["obstacle"]:
        raise refusal(sending["obstacle"]["problem"], sending["obstacle"]["remedy"])
    is_serving = node.found["current"]["running"] and not node.found["unfinished"]
    if is_serving and _may_be_in_place(node) and not prediction["hold"].get("is_marked"):
        raise refusal(
            "This machine may have written the backup, and the drill would replace its running server",
            "run the drill on a spare, with fleet_backup_host. If this machine is the spare, stop the service first",
        )


def _require_decision(node: Restore, hold: Holding) -> None:
    """Refuse to end a drill only because its variable was left out. The original may still run."""
    if node.is_drill is not None:
        return
    remedy = f"add {DRILL} for another drill; or stop the original, and add -e fleet_restore_drill=false"
    if hold.get("is_marked"):
        problem = "This server is a drill copy, and the restore would let it contact the original's peers"
        raise FleetError(problem, remedy=remedy, reason="drill")
    # On the machine that wrote the backup, the node's record of its last restore is enough.
    if "problem" in hold and not ("is_marked" in hold and _may_be_in_place(node)):
        problem = f"Could not check whether this server is a drill copy: {hold['problem']}"
        raise FleetError(problem, remedy=remedy, reason="drill")


def _may_be_in_place(node: Restore) -> bool:
    """Return whether the machine wrote the backup. If that cannot be told, having the server's data counts."""
    is_original: bool | None = node.found.get("machine", {}).get("is_original")
    if is_original is not None:
        return is_original
    if node.found.get("undo_obstacle") == NO_DATA:
        return False
    return any(path not in node.found["manifest"]["configuration"] for path in node.found["current"]["paths"])


def expected(node: Restore, prediction: Outlook) -> Iterator[Finding]:
    """Raises FleetError if a drill is impossible, or would end unasked."""
    product = product_of_backup(node)
    senders = product.senders(prediction["sending"])
    if node.wants_drill:
        require_possible(node, prediction)
        message = f"This is a drill: the server starts with its {product.held} held, also after a restart"
        if senders:
            message += f". That includes: {senders}"
        remedy = "for a real server, set fleet_restore_drill to false"
        yield node.finding("restore-replaces", "warning", message, remedy, kind="drill")
        return
    _require_decision(node, prediction["hold"])
    if prediction["sending"].get("is_marked"):
        message = f"This is the backup of a drill copy, so the restored server's {product.held} stay held"
        remedy = f"restore a backup of the original, or release the hold as {MANUAL} says"
        yield node.finding("backup-held", "blocker", message, remedy)
    elif senders and (prediction["hold"].get("is_marked") or not _may_be_in_place(node)):
        message = f"The original may still run, and this copy will contact others as it does: {senders}"
        alternative = f"add {DRILL}" if len(node.members) == 1 else "keep it from its peers with a firewall"
        remedy = f"stop the original for good, and add copy-sends to fleet_accept. For a copy that sends nothing, {alternative}"
        yield node.finding("copy-sends", "blocker", message, remedy)


def follow_up(node: Restore, review: Outlook) -> list[str]:
    """Say that the server is held, and return the steps that end that. Raises FleetError if a drill is not."""
    held = product_of_backup(node).held
    hold = review["hold"]
    if not node.wants_drill:
        if hold.get("is_marked"):
            return [f"Release the server's {held}, which a drill has held in this backup: see {MANUAL}."]
        return []
    again = "stop the service, and repeat the drill"
    if "problem" in hold:
        raise FleetError(f"The drill's hold could not be verified: {hold['problem']}", remedy=again, reason="drill")
    if hold["gaps"]:
        raise FleetError(f"The drill no longer holds: {names(hold['gaps'])}", remedy=again, reason="drill")
    node.notes += [f"This is a drill: its {held} are held"]
    return [_ending(node), f"To remove the copy instead, see {MANUAL}."]


def _ending(node: Restore) -> str:
    choice = {"fleet_restore_drill": "false"}
    if node.source != node.host.name:
        choice["fleet_backup_host"] = node.source
    if node.keep:
        choice["fleet_restore_keep"] = node.keep
    purpose = "To turn the copy into the real server, take a last backup of the original if you can, and stop it."
    purpose += " Then restore its newest backup without the drill"
    if node.given_package:
        purpose += ", and with the same fleet_package"
    return node.next_command(purpose, **choice)
