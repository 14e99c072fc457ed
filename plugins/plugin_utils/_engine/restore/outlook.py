# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Asks the node what the restore means for retention and logins, and turns each harm into a finding of its own."""

from __future__ import annotations

from collections.abc import Iterator

from ....module_utils._errors import FleetError
from ....module_utils._restore import logins
from ....module_utils._restore.records import Forecast, Outlook
from ....module_utils._restore.retention import INFINITE, lengthened
from ..._records import Finding
from ..._report.formatting import names, seconds, timestamp
from .. import utility
from . import drill
from .products.registry import product_of_backup
from .scope import Restore

DAY = 86400
SHOWN = 10
FIREWALL = "keep clients out with a firewall until you have"
RETURNING = {
    logins.RETURNING: "Removed or disabled since, and valid again",
    logins.CHANGED: "Back to the earlier password",
}
PROMOTED = {logins.PROMOTED: "Back to privileges that were revoked since"}
LOST = {
    logins.LOST: "Added since, and no longer valid",
    logins.DEMOTED: "Without the privileges that were granted since",
    logins.REHASHED: "Hashed in another way since, so the password may differ",
}


def _query(node: Restore, state: str) -> Outlook:
    return node.outlook(state, product_of_backup(node).credentials())


def require_drill(node: Restore) -> None:
    """Refuse a drill that the settings rule out, or that cannot follow an unfinished restore which was none."""
    if not node.wants_drill:
        return
    if node.keep == "newer" or (node.keep and product_of_backup(node).has_peers):
        problem = f"fleet_restore_keep={node.keep} is about replication peers, and a drill contacts none"
        raise drill.refusal(problem, "unset one of fleet_restore_keep and fleet_restore_drill")
    if node.found["unfinished"] and not node.found["unfinished"].get("is_drill"):
        drill.require_possible(node, _query(node, "predicted"))


def expected(node: Restore) -> Iterator[Finding]:
    """Raises FleetError if fleet_restore_keep or a drill is impossible."""
    prediction = _query(node, "predicted")
    yield from drill.expected(node, prediction)
    if problem := prediction.get("problem") or prediction.get("comparison_problem"):
        message = f"Could not check whether the restore opens the server, or brings back revoked logins: {problem}"
        yield node.finding("access-unchecked", "blocker", message, "remove the cause, or check both after the restore")
    if "problem" not in prediction:
        _require_admin(node, prediction)
        yield from _about_connections(node, prediction)
        yield from _about_logins(node, prediction)
        yield from _about_retention(node, prediction)


def _rejected(node: Restore) -> str:
    variables = names(list(product_of_backup(node).variables.values()))
    return f"The restored server will not accept the inventory's {variables} as an administrator's"


def _will_lack_login(node: Restore, prediction: Outlook) -> bool:
    if prediction.get("checks_logins") and "username" not in product_of_backup(node).credentials():
        return True
    return bool(prediction.get("will_be_rejected"))


def _require_admin(node: Restore, prediction: Outlook) -> None:
    """With fleet_restore_keep and no login for the restored server, its peers would act before anyone could."""
    if node.keep and product_of_backup(node).has_peers and _will_lack_login(node, prediction):
        raise FleetError(
            f"fleet_restore_keep={node.keep} needs an administrator of the restored server. {_rejected(node)}",
            remedy=f"set them to what was valid at {timestamp(node.found['manifest']['began'])}, and let a running server"
            " accept that too. If that is lost, see docs/restore_by_hand.md#if-the-credentials-are-lost",
            reason="credentials",
        )


def _about_connections(node: Restore, prediction: Outlook) -> Iterator[Finding]:
    if len(node.members) > 1 and _will_lack_login(node, prediction):
        message = f"The run will be unable to check that the restored members see each other. {_rejected(node)}"
        yield node.finding("connections-unchecked", "blocker", message, "check /_membership yourself after the restore")


def about_undo(node: Restore) -> Iterator[Finding]:
    prediction = _query(node, "predicted")
    yield from _about_connections(node, prediction)
    yield from _about_logins(node, prediction)


def _about_logins(node: Restore, prediction: Outlook) -> Iterator[Finding]:
    def described(texts: dict[str, str]) -> list[str]:
        changed = prediction.get("logins", {})
        return [f"{text}: {names(changed[kind], SHOWN)}" for kind, text in texts.items() if changed.get(kind)]

    if prediction.get("opens"):
        message = "The server requires a login now, but will serve anonymous clients again with the earlier settings"
        remedy = f"{FIREWALL} created an administrator, and set {product_of_backup(node).login_settings} again"
        yield node.finding("access-anonymous", "blocker", message, remedy)
    if sentences := described(RETURNING):
        yield node.finding("access-users", "blocker", ". ".join(sentences), f"{FIREWALL} repeated those changes")
    if sentences := described(PROMOTED):
        yield node.finding("access-privileges", "blocker", ". ".join(sentences), f"{FIREWALL} revoked them again")

    sentences = described(LOST)
    if prediction.get("will_be_rejected"):
        sentences.append(_rejected(node))
    if sentences and not node.is_undo:
        message = ". ".join(["The credentials of the backup's time will apply", *sentences])
        remedy = "repeat those changes after the restore. Without a login, see docs/restore_by_hand.md#if-the-credentials-are-lost"
        yield node.finding("restore-replaces", "warning", message, remedy, kind="credentials")


def _about_retention(node: Restore, prediction: Outlook) -> Iterator[Finding]:
    label = product_of_backup(node).label
    due = lengthened(prediction["retention"])
    if due and not prediction["can_lengthen"]:
        policies = names([label(forecast["policy"]) for forecast in due], SHOWN)
        message = (
            f"This version cannot lengthen the {policies} before its start, so retention can delete restored points"
        )
        yield node.finding("retention-shortened", "blocker", message, "lengthen them yourself right after the restore")

    losses = []
    for forecast in prediction["retention"]:
        if shards := forecast["policy"]["shards"]:
            start = timestamp(min(shard["start"] for shard in shards))
            end = timestamp(max(shard["end"] for shard in shards))
            losses.append(f"the {label(forecast['policy'])} from {start} to {end}")
    if losses:
        message = f"These points have expired, and the first retention check deletes them: {names(losses, SHOWN)}"
        remedy = "nothing, if they may go. To keep them, add -e fleet_restore_keep=restored"
        yield node.finding("restore-replaces", "warning", message, remedy, kind="retention")


def follow_up(node: Restore) -> Iterator[str]:
    """Keep expired data if that is asked for only now, and verify a drill."""
    if utility.is_dry_run(node):
        return
    review = node.result.get("review") or _query(node, "reviewed")
    if "problem" in review and node.keep:
        remedy = (
            "give the inventory the credentials of the backup's time, and run again before the first retention check"
        )
        raise FleetError(f"fleet_restore_keep could not be applied: {review['problem']}", remedy=remedy)
    if review.get("changed"):
        node.entered = True
    for forecast in review.get("retention", []):
        yield _lengthened(node, forecast)
    yield from drill.follow_up(node, review)


def _lengthened(node: Restore, forecast: Forecast) -> str:
    product = product_of_backup(node)
    label = product.label(forecast["policy"])
    if forecast["duration"] == forecast["usual"]:
        return f"The {label} keeps its points {_for(forecast['usual'])}, as before the restore."
    return (
        f"The {label} now keeps its points forever, so it can fill the disk. Only when its expired points may be deleted,"
        f" let it keep them {_for(forecast['usual'])} again:\n{product.shortening(forecast['policy'], forecast['usual'])}"
    )


def _for(duration: int) -> str:
    if duration == INFINITE:
        return "forever"
    if duration % DAY == 0:
        return f"for {duration // DAY} d"
    return f"for {seconds(duration)}"
