# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Finds the objects of a server that meet the condition of a row in the behavior table.

A statement can name another database than its request does, so for most conditions every database of the client's user counts.
Without the server's metadata nothing is ruled out.
"""

from collections.abc import Sequence

from ....module_utils._clients.usage import served
from ....module_utils._influxdb.api.metadata import INTERNAL
from ....module_utils._influxdb.clients import behavior, routes
from ....module_utils._version_rules.influxdb import V2
from ..._records import Facts
from ..._records.node import Usage
from ..._versions import release
from .check_runner import fact
from .indexes import may_use_tsi1
from .records import Server

DURATIONS_IN_V2 = ("0s", "168h0m0s")
"""The duration and the shard duration that 2.x reports for every policy."""
POLICY_BY_CONDITION = {behavior.NAMES_DEFAULT: "default", behavior.NAMES_AUTOGEN: "autogen"}


def affected_objects(node: Server, data_check: Facts, target: str, usage: Usage) -> dict[str, list[str]]:
    """Return the objects that each harmful row can affect. A row without evidence is left out."""
    affected = dict(data_check.get("affected", {}))
    if fact(node, "settings.takes_long_strings") and not V2.applies_to(release(target)):
        affected["long-strings"] = []
    users = fact(node, "server.metadata.users")
    if users is not None:
        # A user who sends queries cannot do without READ, and 1.x already lets it DELETE every point.
        readers = {use["user"] for use in served(dict(usage)) if use["endpoint"] in (routes.QUERY, routes.FLUX)}
        names = [user["name"] for user in users if _gains_drop(user) and user["name"] not in readers]
        affected["drop-measurement-rights"] = [f'user "{name}"' for name in names]
    return affected


def _gains_drop(user: Facts) -> bool:
    return not user["admin"] and any(privilege.startswith("ALL") for privilege in user["grants"].values())


def unmet_conditions(usage: Usage) -> set[str]:
    """Return the conditions on other clients that none of them meets. A usage with gaps rules out none."""
    if usage["gaps"]:
        return set()
    traits = {use["endpoint"] for use in usage["uses"]}
    written_policies = {use["resource"].partition("/")[2] for use in usage["uses"]}
    unwritten = {condition for condition, policy in POLICY_BY_CONDITION.items() if policy not in written_policies}
    return unwritten - traits


def objects_meeting(condition: str, node: Server, user_name: str, resource: str = "") -> list[str] | None:
    """Return the names of the objects that meet a condition for a user, or None if that is unknown.

    resource is the DATABASE or DATABASE/POLICY of the request, if it names one.
    """
    databases = fact(node, "server.metadata.databases")
    users = fact(node, "server.metadata.users")
    if not databases or users is None:
        return None
    databases = [database for database in databases if database["name"] != INTERNAL]
    user = next((user for user in users if user["name"] == user_name), None)
    if user and not user["admin"] and fact(node, "server.auth_enabled"):
        databases = [database for database in databases if database["name"] in user["grants"]]

    if condition == behavior.WRITE_ONLY:
        return _write_only([user] if user else users)
    if condition == behavior.OTHER_DURATIONS:
        return _with_other_durations(databases)
    names = [database["name"] for database in databases if len(database["retention_policies"]) > 1]
    if condition == behavior.SEVERAL_POLICIES:
        requested = resource.partition("/")[0]
        return [name for name in names if requested in ("", name)]
    if condition == behavior.SEVERAL_TSI1_POLICIES:
        return [name for name in names if may_use_tsi1(node, name)]
    return None


def _write_only(users: Sequence[Facts]) -> list[str]:
    databases = []
    for user in users:
        databases += [database for database, privilege in user["grants"].items() if privilege == "WRITE"]
    return databases


def _with_other_durations(databases: Sequence[Facts]) -> list[str]:
    policies = []
    for database in databases:
        for policy in database["retention_policies"]:
            if (policy["duration"], policy["shard_group_duration"]) != DURATIONS_IN_V2:
                policies.append(f"{database['name']}/{policy['name']}")
    return policies
