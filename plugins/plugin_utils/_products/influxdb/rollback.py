# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Determines which changes of an InfluxDB node can be rolled back or are unverified, and what a rollback loses."""

from __future__ import annotations

import re
from typing import Any

from ....module_utils._errors import name_list
from ..._node.changes import is_at, recovery
from ..._node.checks import finding
from ..._records import Facts, Finding, Recovery
from ..._versions import parse, release
from . import keys, restored_users
from .node import SWAP_ID
from .records import InfluxNode

GUARDS_ACCESS = re.compile(r"auth|https|secret|bind", re.IGNORECASE)


def rollback_state(node: InfluxNode, restores: bool = False, ids: re.Pattern[str] = SWAP_ID) -> Recovery:
    """Return the changes that a rollback or recovery can undo.

    Repeating a rollback that was not verified verifies it, or restores the snapshot. It does not undo the upgrade before.
    """
    found = recovery(node, ids)
    change = {} if found["unfinished"] else _unverified(node, ids)
    if change and is_at(node, change, "source", node["version"]):
        found["last"] = None
        if restores:
            found["unfinished"] = {"id": change["id"], "source": change["source"], "target": change["target"]}
    return found


def unverified_change(
    node: InfluxNode, direction: str, restores: bool = False, ids: re.Pattern[str] = SWAP_ID
) -> dict[str, Any]:
    """Return the oldest change that was never verified: id, since, source and target; {} if there is none.

    A change that this run finishes or rolls back is verified as part of that.
    """
    change = _unverified(node, ids)
    is_undone = change and direction == "rollback" and (restores or is_at(node, change, "target", node["version"]))
    return {} if node["resume"] or not node.get("server") or is_undone else change


def _unverified(node: InfluxNode, ids: re.Pattern[str]) -> dict[str, Any]:
    changes = ({**one, **match.groupdict()} for one in node["state"]["unproved"] if (match := ids.match(one["id"])))
    return next(changes, {})


def reverted_findings(node: InfluxNode) -> list[Finding]:
    """Return a finding for the settings that a rollback by an earlier release undid. What a merge adds is not the operator's."""
    lost = {
        one["key"] if one["section"] == "environment" else f"[{one['section']}] {one['key']}": one["copy"]
        for one in node.get("reverted", ())
        if one["section"] == "environment" or _is_operators((one["section"], one["key"]), node["version"])
    }
    if not lost:
        return []
    return [
        finding(
            "config-reverted",
            "blocker" if any(GUARDS_ACCESS.search(name) for name in lost) else "warning",
            f"An earlier rollback undid settings that had been made after the upgrade: {', '.join(lost)}",
            f"set them again from {', '.join(sorted(set(lost.values())))} and restart the service, or remove that copy",
        )
    ]


def _is_operators(place: keys.Place, version: str) -> bool:
    row = keys.find(place)
    return bool(row and parse(version) and row.read_by(release(version)) and place[0] not in ("", "ifql"))


def metadata_loss_findings(before: Facts, now: Facts, source: str, requires_login: bool = False) -> list[Finding]:
    """Return the findings for the metadata that a rollback loses. before and now are results of influxdb_metastore_info."""
    old, new = _objects(before), _objects(now)
    digests = before.get("password_digests", {})
    changes = {
        "Created since the upgrade": [item for item in new if item not in old],
        "Removed since the upgrade": [item for item in old if item not in new and not item.startswith("shard ")],
        "Passwords set since the upgrade": [
            user for user, digest in now.get("password_digests", {}).items() if digests.get(user, digest) != digest
        ],
    }
    sentences = [f"{heading}: {name_list(items, 5)}" for heading, items in changes.items() if items]
    if not sentences:
        return []
    return [
        finding(
            "metadata-since",
            "blocker",
            f"{'. '.join(sentences)}. A rollback to {source} restores the earlier metadata",
            "export what you need, for example with influx_inspect export, then add metadata-since to fleet_accept."
            " New shards are moved beside the data directory (.dbfleet-aside)",
        ),
        *(restored_users.missing_administrator(before) if requires_login else ()),
        *(restored_users.wider_access(before, now) if requires_login else ()),
    ]


def _objects(metadata: Facts) -> list[str]:
    """List the objects in a metastore, except those of _internal."""
    found = [f"user {user['name']}" for user in metadata["users"]]
    for user in metadata["users"]:
        privileges = {"all databases": "admin" if user.get("admin") else "", **user.get("grants", {})}
        found += [
            f"privilege {privilege} of {user['name']} on {name}"
            for name, privilege in privileges.items()
            if privilege not in ("", "NO PRIVILEGES")
        ]
    for database in metadata["databases"]:
        name = database["name"]
        if name == "_internal":
            continue
        found.append(f"database {name}")
        found += [f"continuous query {name}.{query['name']}" for query in database["continuous_queries"]]
        for policy in database["retention_policies"]:
            found.append(f"retention policy {name}.{policy['name']}")
            found += [f"subscription {name}.{policy['name']}.{one['name']}" for one in policy["subscriptions"]]
            found += [
                f"shard {shard} of {name}.{policy['name']}"
                for group in policy["shard_groups"]
                for shard in group["shards"]
            ]
    return found
