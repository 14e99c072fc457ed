# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Builds the record of a migration into a cluster, and summarizes module results."""

from __future__ import annotations

from collections import Counter
from collections.abc import Mapping, Sequence
from fnmatch import fnmatchcase
from typing import Any, TypedDict

from ....module_utils._errors import FleetError, error_in
from ....module_utils._influxdb.api.metadata import INTERNAL
from ....module_utils._text import plural
from ....module_utils._verdict import objection
from ..._node.changes import read_note
from ..._records import Facts
from ..._records.node import Slurped
from ..influxdb.records import InfluxNode
from ..influxdb_enterprise.inventory import data_nodes, members_of, speaks_https
from ..influxdb_enterprise.node import DATA, members_of_kind

UNLISTED = "clients that only the server's point counters show"
"""Stands in a list of writers for those that cannot be named."""

MAX_DEFAULT_REPLICAS = 3
"""The highest default replication factor. More replicas slow down writes."""


class Migration(TypedDict):
    """The fact influxdb_to_enterprise_move."""

    api: Facts  # the server's endpoint
    error: str | None  # why its metadata is unknown
    error_parts: Facts | None  # see FleetError.fields()
    note: Facts  # the state file; see state_content() and finished_state()
    stopped: bool  # by an interrupted run
    metadata: Facts  # the selected databases and users
    unselected: Sequence[str]  # the server's other databases
    release: str  # the cluster's version
    data_nodes: Sequence[Facts]
    data_hosts: Sequence[str]  # those of them that are in the inventory
    ssl: bool
    copies: int  # the replication factor
    backup_bytes: Mapping[str, int]  # the largest size of a backup, by selected database that has shards


def _cluster_version(cluster: Facts) -> str:
    """Return the cluster's version, or an empty string if it is mixed or unknown."""
    versions = list(cluster.get("versions") or ())
    return str(versions[0]) if len(versions) == 1 else ""


def _server_error(node: Facts) -> FleetError:
    if node["config_error"]:
        return error_in(node, key="config_error")
    error = error_in(node["api"], key="message")
    if node["api"].get("reason") == "credentials":  # the module's remedy names its own options
        remedy = "set influxdb_admin_user and influxdb_admin_password to those of a user created WITH ALL PRIVILEGES"
        return FleetError(error.problem, error.expected, remedy)
    return error


def _selected(metadata: Facts, patterns: Sequence[str]) -> dict[str, Any]:
    """Return the databases that match a pattern, the administrators, and the users with privileges on those databases.

    Without patterns, return all databases and all users. _internal is never selected.
    """
    candidates = [database for database in metadata["databases"] if database["name"] != INTERNAL]
    if not patterns:
        return {"databases": candidates, "users": list(metadata["users"])}
    matching = [database for database in candidates if _matches(database["name"], patterns)]
    names = {database["name"] for database in matching}
    users = [user for user in metadata["users"] if user["admin"] or names.intersection(user["grants"])]
    return {"databases": matching, "users": users}


def _unselected(metadata: Facts, patterns: Sequence[str]) -> list[str]:
    selected = {database["name"] for database in _selected(metadata, patterns)["databases"]}
    return sorted({database["name"] for database in metadata["databases"]} - selected - {INTERNAL})


def _matches(name: str, patterns: Sequence[str]) -> bool:
    return any(fnmatchcase(name, pattern) for pattern in patterns)


def describe_migration(
    node: InfluxNode,
    api: Facts,
    cluster: Facts,
    hosts: Sequence[str],
    hostvars: Mapping[str, Facts],
    state_file: Slurped,
    options: Facts,
) -> Migration:
    """Return the facts of a migration.

    node is the fact influxdb_node, api its endpoint. cluster is the result of influxdb_cluster_info, failed or not, and
    state_file that of slurp. options are databases (patterns) and replication.
    """
    if node["server"]:
        metadata = _selected(node["server"]["metadata"], options["databases"])
        unselected = _unselected(node["server"]["metadata"], options["databases"])
        error: Facts = {}
    else:
        unselected = []
        metadata = {"databases": [], "users": []}
        error = _server_error(node).fields()
    state = read_note(state_file)
    is_stopped = bool(state.get("stopping")) and not node["server"] and not node["config_error"]
    host_by_address = members_of(cluster, hosts, hostvars)
    return {
        "api": dict(api),
        "error": error.get("msg"),
        "error_parts": error.get("msg_parts"),
        "note": state,
        "stopped": is_stopped,
        "metadata": metadata,
        "unselected": unselected,
        "release": _cluster_version(cluster),
        "data_nodes": data_nodes(cluster, hosts, hostvars),
        "data_hosts": [host for address, host in host_by_address.items() if address],
        "ssl": speaks_https(cluster),
        "copies": replication_factor(options["replication"], len(members_of_kind(cluster, DATA))),
        "backup_bytes": _backup_bytes(node, metadata),
    }


def _backup_bytes(node: InfluxNode, metadata: Facts) -> dict[str, int]:
    """Return the size of the shards and their WAL, for each database in the metadata that has shards."""
    shard_info = node.get("shards") or {}
    sizes: Counter[str] = Counter()
    for shard in shard_info.get("shards", ()):
        sizes[shard["database"]] += shard["bytes"] + shard["wal_bytes"]
    names = [database["name"] for database in metadata["databases"]]
    return {name: sizes[name] for name in names if name in sizes}


def replication_factor(requested: int, data_node_count: int) -> int:
    """Return the requested factor. For 0, return one replica per data node up to a limit."""
    return int(requested) or min(MAX_DEFAULT_REPLICAS, data_node_count)


def with_metadata(move: Migration, metadata: Facts, patterns: Sequence[str]) -> Migration:
    """Return the migration of a stopped server, with the metadata from its files."""
    return {
        **move,
        "error": None,
        "metadata": _selected(metadata, patterns),
        "unselected": _unselected(metadata, patterns),
    }


def added_metadata(move: Migration, metadata: Facts, patterns: Sequence[str]) -> list[str]:
    """Return the selected databases, users and continuous queries that the server did not have when the run began."""
    now = _object_labels(_selected(metadata, patterns))
    before = _object_labels(move["metadata"])
    return sorted(now - before)


def _object_labels(metadata: Facts) -> set[str]:
    labels = {f"user {user['name']}" for user in metadata["users"]}
    for database in metadata["databases"]:
        labels.add(f"database {database['name']}")
        labels.update(f"continuous query {query['name']}" for query in database["continuous_queries"])
    return labels


def databases(move: Migration) -> list[str]:
    """Return the names of the selected databases."""
    return [str(database["name"]) for database in move["metadata"]["databases"]]


def created_databases(move: Migration) -> Sequence[str]:
    """Return the unfinished databases that runs of this migration have created in the cluster."""
    finished = _finished_databases(move["note"])
    return [name for name in move["note"].get("made", ()) if name not in finished]


def _finished_databases(note: Facts) -> Sequence[str]:
    """Return the databases that belong to the cluster's clients. A further copy into one is a merge."""
    if "finished" in note:
        return note["finished"]
    if note.get("moved"):  # as 0.7.0 and earlier stored it
        return note.get("made", ())
    return ()


def left_databases(move: Migration) -> list[str]:
    """Return the server's databases that this run does not select, and that no earlier one has finished."""
    finished = _finished_databases(move["note"])
    return [name for name in move["unselected"] if name not in finished]


def is_finished(move: Migration, patterns: Sequence[str]) -> bool:
    """Return whether a copy has retired the server, and the patterns select no database that it left behind."""
    if not move["note"].get("moved"):
        return False
    left = move["note"].get("left", ())
    if not patterns:
        return not left
    return not any(_matches(name, patterns) for name in left)


def state_content(move: Migration, metadata_check: Facts) -> dict[str, Any]:
    """Return the state file's content for a run that begins to copy.

    made      the databases that the migration has created in the cluster, or is about to
    stopping  a run has stopped the server for the final verification

    metadata_check is the result of influxdb_metadata in check mode.
    """
    to_create = [name for name in databases(move) if name not in metadata_check["databases"]]
    note = move["note"]
    content = {**note, "made": sorted({*note.get("made", ()), *to_create})}
    if note.get("moved") or "finished" in note:
        # A finished database is selected here only if the operator has accepted database-exists.
        content["finished"] = sorted(set(_finished_databases(note)) - set(databases(move)))
        content["moved"] = False
    return content


def finished_state(move: Migration) -> dict[str, Any]:
    """Return the state file's content once a copy has retired the server.

    moved     the server is retired
    finished  the databases that this run or an earlier one has finished
    left      the server's other databases
    """
    finished = sorted({*_finished_databases(move["note"]), *databases(move)})
    return {**move["note"], "moved": True, "stopping": False, "finished": finished, "left": left_databases(move)}


def missing_writers(server: Facts, cluster: Facts) -> list[str]:
    """Return who writes to the server and not to the cluster, by the results of influxdb_writers_info for both."""
    cluster_addresses = {writer["address"] for writer in cluster["writers"]}
    clients = [_writer_label(writer) for writer in server["writers"] if writer["address"] not in cluster_addresses]

    has_only_unlisted_writers = server.get("http_points") and not server["writers"]
    cluster_gets_writes = cluster["writers"] or cluster.get("http_points")
    if has_only_unlisted_writers and not cluster_gets_writes:
        clients.append(UNLISTED)

    for input_name, points in server["inputs"].items():
        if points and not cluster["inputs"].get(input_name):
            clients.append(f"{input_name} clients")
    return clients


def _writer_label(writer: Facts) -> str:
    if writer["user"]:
        return f"{writer['address']} ({writer['user']})"
    return str(writer["address"])


def writers(current: Facts, earlier: Facts | None = None) -> list[str]:
    """Return who writes to a server, by a result of influxdb_writers_info. An earlier one reveals writes in between."""
    idle_cluster: Facts = {"writers": [], "inputs": {}}
    clients = missing_writers(current, idle_cluster)
    if clients:
        return clients
    if earlier and earlier["total_points"] != current["total_points"]:
        return [UNLISTED]
    return []


def transfer_summary(transfer: Facts) -> str:
    """Summarize the result of influxdb_transfer."""
    if transfer["changed"]:
        values = plural(transfer["stored_values"], "value")
        shards = plural(transfer["progress"]["shards_total"], "shard")
        parts = [f"{values} of {shards} copied"]
    else:
        parts = ["nothing new to copy"]
    labels = {"expired_values": "expired", "conflicting_values": "in conflict", "refused_values": "not transferable"}
    parts += [f"{transfer[key]} {label}" for key, label in labels.items() if transfer[key]]
    if transfer.get("shards_as_files"):
        parts.append(f"{plural(transfer['shards_as_files'], 'shard')} as files")
    if transfer.get("files_obstacle"):
        parts.append(f"no files could be sent ({transfer['files_obstacle']})")
    return ", ".join(parts)


def acceptable_ids(result: Facts) -> list[str]:
    """Return the ids that accept the differences in a result of influxdb_compare."""
    return [f"values-{kind}" for kind in ("different", "extra", "unsent") if result.get(f"{kind}_values")]


def losses(result: Facts, set_aside: Sequence[str]) -> list[str]:
    """Describe what the cluster may lack, although a result of influxdb_compare has passed."""
    descriptions = [f"Not compared: {gap}" for gap in result["comparison"].get("skipped", ())]
    descriptions += [f"Not migrated: {path}" for path in set_aside]
    for kind in ("different", "unsent"):
        if count := result.get(f"{kind}_values"):
            descriptions.append(f"Accepted as values-{kind}: {plural(count, 'value')}")
    return descriptions


def comparison_failure(result: Facts, accept: Any) -> str:
    """Return why a result of influxdb_compare fails, with the remedy for each kind of difference."""
    problem = objection(result["comparison"], accept)
    if not result["comparison"]["differences"]:
        return problem
    remedies = {
        "missing_values": "check that no client writes to the server alone, and run again to copy the missing values",
        "different_values": "add values-different to fleet_accept to keep the cluster's values, "
        "or set influxdb_to_enterprise_conflicts=overwrite to use the server's",
        "extra_values": "delete the extra values in the cluster, or add values-extra to fleet_accept",
        "unsent_values": f"review {result['unsent_dir']} and add values-unsent to fleet_accept",
    }
    advice = "; ".join(remedy for count, remedy in remedies.items() if result[count])
    return f"{problem} What to do: {advice}."
