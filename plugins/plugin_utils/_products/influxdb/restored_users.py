# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Findings for a rollback that restores earlier users on a server that requires a login.

then and now are metadata with users and databases: what the rollback restores, and what it replaces. A server that
would have no administrator is an error. Privileges that return, and passwords that stop working, are blockers.

Privileges that the rollback takes away are not reported here. Passwords are compared by their digests, so they are
never known.
"""

from __future__ import annotations

from collections.abc import Iterable, Iterator

from ....module_utils._errors import name_list
from ....module_utils._evidence import unknown
from ....module_utils._influxdb.api.metadata import INTERNAL
from ....module_utils._influxdb.transfer.metadata_copy import NONE
from ..._node.checks import finding
from ..._records import Facts, Finding

WITHOUT_LOGIN = (
    "keep clients out with a firewall, set auth-enabled to false and restart; after the rollback, create the administrator and"
    " enable authentication again"
)


def administrators(metadata: Facts) -> set[str]:
    """Return the names of the administrators."""
    return {user["name"] for user in metadata["users"] if user["admin"]}


def unchecked(cause: str) -> Finding:
    """Return the blocker for a rollback of which one side's users are unknown."""
    blocker: Finding = unknown(
        "access-unchecked",
        "whether the rollback restores revoked privileges or locks users out",
        cause,
        "add access-unchecked to fleet_accept, and check the users and their privileges afterwards",
        subjects=["users"],
    )
    return blocker


def missing_administrator(then: Facts, remedy: str = WITHOUT_LOGIN) -> Iterator[Finding]:
    """Yield an error if the restored metadata has no administrator."""
    if administrators(then):
        return
    # InfluxDB accepts the creation of an administrator without a login, but only while it has no user at all.
    effect = "it would refuse every request" if then["users"] else "anyone could create the first one"
    message = f"The server will require a login and has no administrator, so {effect}"
    yield finding("admin-missing", "error", message, remedy)


def wider_access(then: Facts, now: Facts) -> Iterator[Finding]:
    """Yield blockers for the administrators and the privileges that were revoked since, and would return."""
    if promoted := sorted(administrators(then) - administrators(now)):
        yield _access_blocker(
            "access-administrators",
            f"These users become administrators again: {name_list(promoted)}",
            subjects=promoted,
        )
    if regained := _regained_privileges(then, now):
        yield _access_blocker(
            "access-privileges",
            f"These users get privileges back: {name_list(list(regained.values()))}",
            subjects=regained,
        )


def _regained_privileges(then: Facts, now: Facts) -> dict[str, str]:
    """Describe, by subject, each restored privilege on a restored database that its user does not have now."""
    current_administrators = administrators(now)
    current_grants = {user["name"]: user["grants"] for user in now["users"]}
    restored_databases = {database["name"] for database in then["databases"]} - {INTERNAL}
    regained = {}
    for user in then["users"]:
        name = user["name"]
        if name in current_administrators:
            continue
        for database, privilege in sorted(user["grants"].items()):
            if database not in restored_databases or privilege == NONE:
                continue
            current_privilege = current_grants.get(name, {}).get(database)
            if current_privilege not in (privilege, "ALL PRIVILEGES"):
                regained[f"{name}|{database}|{privilege}"] = f"{name} ({privilege} on {database})"
    return regained


def _access_blocker(finding_id: str, message: str, subjects: Iterable[str]) -> Finding:
    remedy = f"add {finding_id} to fleet_accept, and revoke them again afterwards"
    return finding(finding_id, "blocker", message, remedy, subjects=subjects)


def lost_logins(then: Facts, now: Facts) -> Iterator[Finding]:
    """Yield a blocker for the users whose current password stops working. Both sides need password_digests."""
    restored_digests = then["password_digests"]
    lost = {}
    for user, digest in sorted(now["password_digests"].items()):
        if restored_digests.get(user) == digest:
            continue
        reason = "gets the earlier password" if user in restored_digests else "created since"
        lost[user] = f"{user} ({reason})"
    if lost:
        yield finding(
            "logins-lost",
            "blocker",
            f"Users are locked out: {name_list(list(lost.values()))}",
            "add logins-lost to fleet_accept, and repeat those changes afterwards. If influxdb_admin_user is among them, the"
            " verification needs a second run with an earlier login",
            subjects=lost,
        )
