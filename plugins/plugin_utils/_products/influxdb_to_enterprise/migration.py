# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Builds the record of a migration into a cluster, and summarizes module results."""

from __future__ import annotations

from collections import Counter
from collections.abc import Mapping, Sequence
from fnmatch import fnmatchcase
from typing import Any, TypedDict

from ....module_utils._influxdb.api.metadata import INTERNAL
from ....module_utils._text import plural
from ....module_utils._verdict import objection
from ..._node.changes import read_note
from ..._records import Facts
from ..influxdb.records import InfluxNode
from ..influxdb_enterprise.inventory import data_nodes, members_of, speaks_https
from ..influxdb_enterprise.node import DATA

UNLISTED = "clients that only the server's point counters show"
MAX_DEFAULT_REPLICAS = 3
"""The highest default replication factor. More replicas slow down writes."""


class Migration(TypedDict):
    """The fact influxdb_to_enterprise_move."""

    api: Facts  # the server's endpoint
    error: str | None  # why its metadata is unknown
    note: Facts  # the state file: made (the databases that the migration created), stopping, moved
    stopped: bool  # by an interrupted run
    metadata: Facts  # the selected databases and users
    release: str  # the cluster's version
    data_nodes: Sequence[Facts]
    data_hosts: Sequence[str]  # those of them that are in the inventory
    ssl: bool
    copies: int  # the replication factor
    backup_bytes: Mapping[str, int]  # the largest size of a backup, by selected database that has shards


def _cluster_version(cluster: Facts) -> str:
    """Return the cluster's version, or an empty string if it is mixed or unknown."""
    return str(next(iter(cluster["versions"]))) if len(cluster.get("versions") or ()) == 1 else ""


def _selected(metadata: Facts, patterns: Sequence[str]) -> dict[str, Any]:
    """Return the databases that match a pattern (all if there is none), and the users with privileges on them."""
    databases = [
        database
        for database in metadata["databases"]
        if database["name"] != INTERNAL
        and (not patterns or any(fnmatchcase(database["name"], one) for one in patterns))
    ]
    names = {database["name"] for database in databases}
    users = [user for user in metadata["users"] if not patterns or user["admin"] or names.intersection(user["grants"])]
    return {"databases": databases, "users": users}


def describe_migration(
    node: InfluxNode,
    api: Facts,
    cluster: Facts,
    hosts: Sequence[str],
    hostvars: Mapping[str, Facts],
    note: Facts,
    options: Facts,
) -> Migration:
    """Return the facts of a migration.

    node is the fact influxdb_node, api its endpoint. cluster is the result of influxdb_cluster_info, failed or
    not, note that of slurp for the state file. options are databases (patterns) and replication.
    """
    members = cluster.get("members") or ()
    data = [member for member in members if member["kind"] == DATA]
    server = node["server"] or {"metadata": {"databases": [], "users": []}}
    metadata = _selected(server["metadata"], options["databases"])
    sizes: Counter[str] = Counter()
    for shard in (node.get("shards") or {}).get("shards", ()):
        sizes[shard["database"]] += shard["bytes"] + shard["wal_bytes"]
    return {
        "api": dict(api),
        "error": None if node["server"] else node["config_error"] or node["api"]["message"],
        "note": read_note(note),
        "stopped": bool(read_note(note).get("stopping")) and not node["server"] and not node["config_error"],
        "metadata": metadata,
        "release": _cluster_version(cluster),
        "data_nodes": data_nodes(cluster, hosts, hostvars),
        "data_hosts": [host for address, host in members_of(cluster, hosts, hostvars).items() if address],
        "ssl": speaks_https(cluster),
        "copies": replication_factor(options["replication"], len(data)),
        "backup_bytes": {one["name"]: sizes[one["name"]] for one in metadata["databases"] if one["name"] in sizes},
    }


def replication_factor(requested: int, data_nodes_count: int) -> int:
    """Return the requested factor, or one replica per data node up to a limit."""
    return int(requested) or min(MAX_DEFAULT_REPLICAS, data_nodes_count)


def with_metadata(move: Migration, metadata: Facts, patterns: Sequence[str]) -> Migration:
    """Return the migration of a stopped server, with the metadata from its files."""
    return {**move, "error": None, "metadata": _selected(metadata, patterns)}


def added_metadata(move: Migration, metadata: Facts, patterns: Sequence[str]) -> list[str]:
    """Return the selected databases, users and continuous queries that the server did not have when the run began."""

    def names(found: Facts) -> set[str]:
        return {
            *(f"database {one['name']}" for one in found["databases"]),
            *(f"user {one['name']}" for one in found["users"]),
            *(f"continuous query {query['name']}" for one in found["databases"] for query in one["continuous_queries"]),
        }

    return sorted(names(_selected(metadata, patterns)) - names(move["metadata"]))


def databases(move: Migration) -> list[str]:
    """Return the names of the selected databases."""
    return [str(database["name"]) for database in move["metadata"]["databases"]]


def state_content(move: Migration, dry_run: Facts) -> dict[str, Any]:
    """Return the state file's content, with the databases that this migration creates.

    dry_run is the result of influxdb_metadata in check mode.
    """
    new = [name for name in databases(move) if name not in dry_run["databases"]]
    return {**move["note"], "made": sorted({*move["note"].get("made", ()), *new})}


def missing_writers(old: Facts, new: Facts) -> list[str]:
    """Return who writes to the server and not to the cluster, by the results of influxdb_writers_info for both."""
    in_cluster = {writer["address"] for writer in new["writers"]}
    clients = [
        f"{writer['address']}{f' ({user})' if (user := writer['user']) else ''}"
        for writer in old["writers"]
        if writer["address"] not in in_cluster
    ]
    if old.get("http_points") and not old["writers"] and not (new["writers"] or new.get("http_points")):
        clients.append(UNLISTED)
    return clients + [
        f"{name} clients" for name in old["inputs"] if old["inputs"][name] and not new["inputs"].get(name)
    ]


def writers(found: Facts, earlier: Facts | None = None) -> list[str]:
    """Return who writes to a server, by the result of influxdb_writers_info. An earlier result reveals writes between the two."""
    named = missing_writers(found, {"writers": [], "inputs": {}})
    has_changed = earlier and earlier["total_points"] != found["total_points"]
    return named or ([UNLISTED] if has_changed else [])


def transfer_summary(transfer: Facts) -> str:
    """Summarize the result of influxdb_transfer."""
    copied = f"{plural(transfer['stored_values'], 'value')} of {plural(transfer['progress']['shards_total'], 'shard')} copied"
    others = {"expired_values": "expired", "conflicting_values": "in conflict", "refused_values": "not transferable"}
    counts = [f"{transfer[key]} {label}" for key, label in others.items() if transfer[key]]
    counts += [f"{plural(transfer['shards_as_files'], 'shard')} as files"] if transfer.get("shards_as_files") else []
    counts += [f"no files could be sent ({transfer['files_obstacle']})"] if transfer.get("files_obstacle") else []
    return ", ".join([copied if transfer["changed"] else "nothing new to copy", *counts])


def comparison_failure(result: Facts, accept: Any) -> str:
    """Return why a result of influxdb_compare fails, with the remedy for each kind of difference."""
    remedies = {
        "missing": "check that no client writes to the server alone, and run again to copy the missing values",
        "different": "add values-different to fleet_accept to keep the cluster's values, "
        "or set influxdb_to_enterprise_conflicts=overwrite to use the server's",
        "extra": "delete the extra values in the cluster, or add values-extra to fleet_accept",
        "unsent": f"review {result['unsent_dir']} and add values-unsent to fleet_accept",
    }
    advice = "; ".join(text for kind, text in remedies.items() if result[f"{kind}_values"])
    found = objection(result["comparison"], accept)
    return f"{found} What to do: {advice}." if result["comparison"]["differences"] else found
