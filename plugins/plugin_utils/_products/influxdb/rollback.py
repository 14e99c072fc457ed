# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Determines which changes of an InfluxDB node can be rolled back or are unverified, and what a rollback loses.

The node's state directory lists its backups, and the changes that never got a verdict. Such a change is not forgotten:
a later run compares the data with its baseline, unless that run resumes or undoes a change, or the server is down.

A rollback to 0.10 or 0.11 restores the metadata from before the upgrade, so what was created, altered or removed
since is a blocker. An earlier, shorter retention would even delete points.
"""

from __future__ import annotations

import re
from typing import Any

from ....module_utils._errors import name_list
from ....module_utils._influxdb.api.metadata import INTERNAL
from ..._node.changes import is_at, recovery
from ..._node.checks import finding
from ..._records import Facts, Finding, Severity
from ..._records.node import Recovery
from ..._versions import parse, release
from . import keys, restored_users
from .node import SWAP_ID
from .records import InfluxNode

GUARDS_ACCESS = re.compile(r"auth|https|secret|bind", re.IGNORECASE)
"""Matches the settings that decide who can reach the server."""

OBJECTS_SHOWN = 5
POLICY_PROPERTIES = ("duration_ns", "shard_group_duration_ns", "replica_n")


def rollback_state(node: InfluxNode, restores: bool = False, ids: re.Pattern[str] = SWAP_ID) -> Recovery:
    """Return the changes that a rollback or recovery can undo. restores: this run restores the snapshot."""
    undoable = recovery(node, ids)
    if undoable["unfinished"]:
        return undoable
    change = _oldest_unverified(node, ids)
    was_rolled_back = change and is_at(node, change, "source", node["version"])
    if was_rolled_back:
        # Repeating a rollback that was not verified verifies it, or restores the snapshot. It does not undo the upgrade
        # before.
        undoable["last"] = None
        if restores:
            undoable["unfinished"] = {"id": change["id"], "source": change["source"], "target": change["target"]}
    return undoable


def unverified_change(
    node: InfluxNode, direction: str, restores: bool = False, ids: re.Pattern[str] = SWAP_ID
) -> dict[str, Any]:
    """Return the oldest change without a verdict: id, since, source and target; {} if this run has none to verify.

    A change that this run finishes or rolls back is verified as part of that. A server that is down cannot be verified.
    """
    change = _oldest_unverified(node, ids)
    if not change or node["resume"] or not node.get("server"):
        return {}
    if direction == "rollback" and (restores or is_at(node, change, "target", node["version"])):
        return {}
    return change


def _oldest_unverified(node: InfluxNode, ids: re.Pattern[str]) -> dict[str, Any]:
    """Return the first unverified change whose id matches, with the source and target from that id; or {}."""
    for change in node["state"]["unproved"]:
        if match := ids.match(change["id"]):
            return {**change, **match.groupdict()}
    return {}


def reverted_findings(node: InfluxNode) -> list[Finding]:
    """Return a finding for the operator's settings that a rollback by an earlier release of the collection undid."""
    copy_by_setting = {}
    for setting in node.get("reverted", ()):
        section, key = setting["section"], setting["key"]
        if section == "environment":
            copy_by_setting[key] = setting["copy"]
        elif _is_set_by_operator(section, key, node["version"]):
            copy_by_setting[f"[{section}] {key}"] = setting["copy"]
    if not copy_by_setting:
        return []

    affects_access = any(GUARDS_ACCESS.search(name) for name in copy_by_setting)
    severity: Severity = "blocker" if affects_access else "warning"
    copies = sorted(set(copy_by_setting.values()))
    message = f"An earlier rollback undid settings that had been made after the upgrade: {', '.join(copy_by_setting)}"
    remedy = f"set them again from {', '.join(copies)} and restart the service, or remove that copy"
    return [finding("config-reverted", severity, message, remedy, subjects=copy_by_setting)]


def _is_set_by_operator(section: str, key: str, version: str) -> bool:
    """Return whether a version reads a key, and the key is not one that the configuration merge adds."""
    row = keys.find((section, key))
    if row is None or not parse(version):
        return False
    # What a merge adds is not the operator's: it pins the backup address, usage reporting and the port of [ifql].
    if section in ("", "ifql"):
        return False
    return row.read_by(release(version))


def metadata_loss_findings(before: Facts, now: Facts, source: str, requires_login: bool = False) -> list[Finding]:
    """Return the findings for the metadata that a rollback to the version source loses.

    before and now are results of influxdb_metastore_info.
    """
    old_objects = _objects(before)
    new_objects = _objects(now)
    created = [name for name in new_objects if name not in old_objects]
    old_shards = _policy_by_shard(before)
    removed = [name for name in old_objects if name not in new_objects and name not in old_shards]
    altered = _altered_objects(before, now)
    new_passwords = _users_with_new_password(before, now)

    sentences = []
    if created:
        sentences.append(f"Created since the upgrade: {name_list(created, OBJECTS_SHOWN)}")
    if removed:
        sentences.append(f"Removed since the upgrade: {name_list(removed, OBJECTS_SHOWN)}")
    if altered:
        sentences.append(f"Altered since the upgrade: {name_list(altered, OBJECTS_SHOWN)}")
    if new_passwords:
        sentences.append(f"Passwords set since the upgrade: {name_list(new_passwords, OBJECTS_SHOWN)}")
    if not sentences:
        return []

    message = f"{'. '.join(sentences)}. A rollback to {source} restores the earlier metadata"
    remedy = (
        "export what you need, for example with influx_inspect export, then add metadata-since to fleet_accept."
        " New shards are moved beside the data directory (.dbfleet-aside)"
    )
    policy_by_shard = _policy_by_shard(now)  # a policy gets further shards as time passes
    subjects = [f"created|{policy_by_shard.get(name, name)}" for name in created]
    subjects += [f"removed|{name}" for name in removed]
    subjects += [f"altered|{name}" for name in altered]
    subjects += [f"password|{name}" for name in new_passwords]
    new_shards = [name for name in created if name in policy_by_shard]
    findings = [finding("metadata-since", "blocker", message, remedy, subjects=subjects, amount=len(new_shards))]
    if requires_login:
        findings += restored_users.missing_administrator(before)
        findings += restored_users.wider_access(before, now)
    return findings


def _users_with_new_password(before: Facts, now: Facts) -> list[str]:
    """Return the users of both sides whose password has changed."""
    old_digests = before.get("password_digests", {})
    new_digests = now.get("password_digests", {})
    return [user for user, digest in new_digests.items() if user in old_digests and old_digests[user] != digest]


def _altered_objects(before: Facts, now: Facts) -> list[str]:
    """Name the objects of both sides whose definition has changed."""
    old = _definitions(before)
    return [name for name, definition in _definitions(now).items() if name in old and old[name] != definition]


def _definitions(metadata: Facts) -> dict[str, Any]:
    """Return the properties of the objects that can change under the same name."""
    definitions: dict[str, Any] = {}
    for database in metadata["databases"]:
        name = database["name"]
        if name == INTERNAL:
            continue
        definitions[f"default retention policy of {name}"] = database.get("default_policy")
        for query in database["continuous_queries"]:
            definitions[f"continuous query {name}.{query['name']}"] = query
        for policy in database["retention_policies"]:
            policy_name = f"{name}.{policy['name']}"
            definitions[f"retention policy {policy_name}"] = [policy.get(key) for key in POLICY_PROPERTIES]
            for subscription in policy["subscriptions"]:
                definitions[f"subscription {policy_name}.{subscription['name']}"] = subscription
    return definitions


def _objects(metadata: Facts) -> list[str]:
    """Name the objects in a metastore, except the database _internal and its contents."""
    objects = [f"user {user['name']}" for user in metadata["users"]]
    for user in metadata["users"]:
        objects += _privileges(user)
    for database in metadata["databases"]:
        if database["name"] != INTERNAL:
            objects += _database_objects(database)
    return objects


def _privileges(user: Facts) -> list[str]:
    admin_privilege = "admin" if user.get("admin") else "NO PRIVILEGES"
    privilege_by_database = {"all databases": admin_privilege, **user.get("grants", {})}
    privileges = []
    for database, privilege in privilege_by_database.items():
        if privilege not in ("", "NO PRIVILEGES"):
            privileges.append(f"privilege {privilege} of {user['name']} on {database}")
    return privileges


def _database_objects(database: Facts) -> list[str]:
    name = database["name"]
    objects = [f"database {name}"]
    objects += [f"continuous query {name}.{query['name']}" for query in database["continuous_queries"]]
    for policy in database["retention_policies"]:
        policy_name = f"{name}.{policy['name']}"
        objects.append(f"retention policy {policy_name}")
        objects += [f"subscription {policy_name}.{subscription['name']}" for subscription in policy["subscriptions"]]
        objects += _shard_names(policy, policy_name)
    return objects


def _shard_names(policy: Facts, policy_name: str) -> list[str]:
    names = []
    for group in policy["shard_groups"]:
        names += [f"shard {shard} of {policy_name}" for shard in group["shards"]]
    return names


def _policy_by_shard(metadata: Facts) -> dict[str, str]:
    policies: dict[str, str] = {}
    for database in metadata["databases"]:
        for policy in database["retention_policies"]:
            policy_name = f"{database['name']}.{policy['name']}"
            policies.update(dict.fromkeys(_shard_names(policy, policy_name), policy_name))
    return policies
