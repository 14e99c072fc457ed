# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Words which credentials apply after a restore. _restore/logins.py describes the input."""

from __future__ import annotations

from collections.abc import Iterator

from ....module_utils._errors import FleetError
from ....module_utils._restore.logins import CHANGED, DEMOTED, LOCKED, LOST, PROMOTED, REHASHED, REJECTED, RETURNING
from ....module_utils._restore.records import LoginChanges, Outlook
from ..._report.formatting import names, timestamp
from .products.registry import product_of_backup
from .scope import Restore

MOST_NAMES = 10
DIFFERENCES = {
    RETURNING: "Removed or disabled since, and valid again",
    PROMOTED: "Back to privileges that were revoked since",
    CHANGED: "Back to the earlier password",
    REHASHED: "Hashed in another way since, so the password may differ",
    LOST: "Added since, and no longer valid",
    DEMOTED: "Without the privileges that were granted since",
}
REPAIRS = {
    LOST: "Create a replacement for",
    DEMOTED: "Grant the later privileges to",
    CHANGED: "Set the newer password for",
    RETURNING: "Remove or disable again",
    PROMOTED: "Revoke the earlier privileges of",
}
"""In an order that never leaves the server without an administrator."""


def _variables(node: Restore) -> str:
    return names(list(product_of_backup(node).variables.values()))


def _described(logins: LoginChanges, texts: dict[str, str]) -> list[str]:
    changed = logins["names"]
    return [f"{text}: {names(changed[kind], MOST_NAMES)}" for kind, text in texts.items() if changed[kind]]


def _backup_time(node: Restore) -> str:
    return timestamp(node.found["manifest"]["began"])


def require_admin(node: Restore, prediction: Outlook) -> None:
    """Refuse fleet_restore_keep without a login for the restored server. Its peers would act before anyone could."""
    lacks_login = prediction["checks_logins"] and "username" not in product_of_backup(node).credentials()
    if lacks_login or prediction["will_be_rejected"]:
        raise FleetError(
            f"fleet_restore_keep={node.keep} needs an administrator of the restored server, and the backup's"
            f" configuration does not accept the inventory's {_variables(node)}",
            remedy=f"set them to what was valid at {_backup_time(node)}, and let a running server accept that too."
            " If that is lost, restore without fleet_restore_keep. The result says how to set a password, and how to go on",
            reason="credentials",
        )


def warnings(node: Restore, prediction: Outlook) -> Iterator[tuple[str, str, str]]:
    """Yield the kind, the message and the remedy of each blocker."""
    logins = prediction["logins"]
    if logins["opens"]:
        yield (
            "authentication",
            "The server requires a login now, but did not at the backup. It will serve anonymous clients again",
            f"keep them out with a firewall until you have set {product_of_backup(node).login_settings} again",
        )

    sentences = _described(logins, DIFFERENCES)
    if logins["closes"]:
        sentences.append("The server will require a login again")
    if logins["is_other_product"]:
        sentences.append("The users and tokens of InfluxDB 2 are no longer valid")
    if "comparison_problem" in prediction:
        sentences.append(f"They could not be compared with the current ones: {prediction['comparison_problem']}")
    if prediction["will_be_rejected"]:
        sentences.append(f"The inventory's {_variables(node)} will not be accepted")
    elif logins["has_own_changed"] and not product_of_backup(node).can_check_password:
        sentences.append("The inventory's influxdb_admin_password must be that earlier one")
    if sentences:
        message = ". ".join(["The credentials of the backup's time will apply", *sentences])
        remedy = "expect clients with newer credentials to be rejected. The result lists the changes to repeat"
        yield "credentials", message, remedy


def next_steps(node: Restore, review: Outlook) -> Iterator[str]:
    """Yield what the operator must do to reach the server, and to give it the same clients as before."""
    logins = review["logins"]
    if logins["opens"]:
        settings = product_of_backup(node).login_settings
        yield (
            f"The server now serves anonymous clients. Make sure that it has an administrator, set {settings} as before"
            " the restore, and restart it."
        )
    if review["login"] == REJECTED:
        yield (
            f"The server does not accept the inventory's {_variables(node)} as an administrator's."
            f" Use what was valid at {_backup_time(node)}. {product_of_backup(node).recovery(review['recovery'])}"
        )
    elif review["login"] == LOCKED:
        yield (
            "CouchDB has locked out the inventory's admin after failed logins. Stop the clients that use a newer password,"
            f" restart the server, and use the password that was valid at {_backup_time(node)}."
        )
    elif "login_problem" in review:
        yield f"The inventory's {_variables(node)} could not be tried. {review['login_problem']}."

    if repairs := _described(logins, REPAIRS):
        yield ". ".join(["The credentials are those of the backup's time", *repairs]) + "."
