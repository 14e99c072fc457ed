# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""A server of InfluxDB whose data moves into a cluster: where to, what speaks against it, and who has to write to both."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from fnmatch import fnmatchcase
from typing import Any

from ansible_collections.dbfleet.upgrade.plugins.module_utils._errors import FleetError
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.metadata import INTERNAL
from ansible_collections.dbfleet.upgrade.plugins.module_utils._verdict import objection
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._influxdb_enterprise.checks import of_cluster, refused
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._influxdb_enterprise.node import DATA, host_of, member_in
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._node.changes import read_note
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._node.checks import finding, some

Facts = Mapping[str, Any]
Finding = dict[str, str]

UNLISTED = "clients that only the server's point counters show"
MOST_COPIES = 3
"""More copies of each point than these make writes slower, and are seldom wanted."""


def hosts_of(hosts: Sequence[str], hostvars: Mapping[str, Facts], cluster: str) -> list[str]:
    """Return the hosts of a cluster, which has to be named (fleet_cluster) where the inventory has several."""
    clusters: dict[str, list[str]] = {}
    for host in hosts:
        clusters.setdefault(str(hostvars[host].get("fleet_cluster") or ""), []).append(host)
    if cluster in clusters:
        return clusters[cluster]
    if len(clusters) == 1 and not cluster:
        return next(iter(clusters.values()))
    raise FleetError(
        f"The group influxdb_enterprise has {f'no cluster {cluster}' if cluster else 'several clusters' if clusters else 'no hosts'}",
        "the meta and data nodes of the cluster that takes the data, all with one fleet_cluster",
        f"name it in influxdb_to_enterprise_cluster ({some(sorted(clusters)) or 'none is there'})",
    )


def addresses(hosts: Sequence[str], hostvars: Mapping[str, Facts]) -> list[dict[str, Any]]:
    """Return where each host can be asked."""
    return [{"host": _address(host, hostvars[host])} for host in hosts]


def _address(host: str, facts: Facts) -> str:
    return str(facts.get("influxdb_enterprise_host") or facts.get("ansible_host") or host)


def members_of(cluster: Facts, hosts: Sequence[str], hostvars: Mapping[str, Facts]) -> dict[str, str]:
    """Return the host of each data node, by the address that the cluster has for it, as far as the inventory has it."""
    known = {}
    for host in reversed(hosts):
        names = [host.lower(), _address(host, hostvars[host]).lower()]
        known[member_in(cluster, {"kind": DATA, "names": names}).get("address", "")] = host
    return known


def data_nodes(cluster: Facts, hosts: Sequence[str], hostvars: Mapping[str, Facts]) -> list[dict[str, Any]]:
    """Return where the data nodes answer over HTTP: at the address that the inventory has for a host, else at their own."""
    known = members_of(cluster, hosts, hostvars)
    return [
        {
            "host": _address(host, hostvars[host]) if (host := known.get(member["address"])) else host_of(member),
            "port": int(str(member["http_address"]).rpartition(":")[2]),
        }
        for member in cluster.get("members") or ()
        if member["kind"] == DATA
    ]


def speaks_https(cluster: Facts) -> bool:
    """Say whether the data nodes speak HTTPS. All of a cluster do, or none."""
    return any(member["https"] for member in cluster.get("members") or () if member["kind"] == DATA)


def release_of(cluster: Facts) -> str:
    """Return the release of a cluster, empty where its members have several, or do not tell."""
    return str(next(iter(cluster["versions"]))) if len(cluster.get("versions") or ()) == 1 else ""


def chosen(metadata: Facts, patterns: Sequence[str]) -> dict[str, Any]:
    """Return what of a server's metadata moves: all, or the databases that fit a pattern, and the users with rights on one of them."""
    databases = [
        database
        for database in metadata["databases"]
        if database["name"] != INTERNAL
        and (not patterns or any(fnmatchcase(database["name"], one) for one in patterns))
    ]
    names = {database["name"] for database in databases}
    users = [user for user in metadata["users"] if not patterns or user["admin"] or names.intersection(user["grants"])]
    return {"databases": databases, "users": users}


def moving(
    node: Facts,
    api: Facts,
    cluster: Facts,
    hosts: Sequence[str],
    hostvars: Mapping[str, Facts],
    note: Facts,
    wishes: Facts,
) -> dict[str, Any]:
    """Return what the role has to know of a move.

    node is what the role influxdb knows of the server, api where that answers. cluster is the result of influxdb_cluster_info, failed or
    not, note that of slurp for what an earlier run noted. wishes are databases (patterns) and replication.
    """
    members = cluster.get("members") or ()
    data = [member for member in members if member["kind"] == DATA]
    server = node["server"] or {"metadata": {"databases": [], "users": []}}
    return {
        "api": dict(api),
        "error": None if node["server"] else node["config_error"] or node["api"]["message"],
        "note": read_note(note),
        "stopped": bool(read_note(note).get("stopping")) and not node["server"] and not node["config_error"],
        "metadata": chosen(server["metadata"], wishes["databases"]),
        "release": release_of(cluster),
        "data_nodes": data_nodes(cluster, hosts, hostvars),
        "ssl": speaks_https(cluster),
        "copies": int(wishes["replication"]) or min(MOST_COPIES, len(data)),
    }


def with_metadata(move: Facts, metadata: Facts, patterns: Sequence[str]) -> dict[str, Any]:
    """Return the move of a stopped server, with the metadata from its files."""
    return {**move, "error": None, "metadata": chosen(metadata, patterns)}


def added(move: Facts, metadata: Facts, patterns: Sequence[str]) -> list[str]:
    """Return the selected databases, users and continuous queries that the server did not have when the run began."""

    def names(found: Facts) -> set[str]:
        return {
            *(f"database {one['name']}" for one in found["databases"]),
            *(f"user {one['name']}" for one in found["users"]),
            *(f"continuous query {query['name']}" for one in found["databases"] for query in one["continuous_queries"]),
        }

    return sorted(names(chosen(metadata, patterns)) - names(move["metadata"]))


def databases(move: Facts) -> list[str]:
    """Return the names of the databases that move."""
    return [str(database["name"]) for database in move["metadata"]["databases"]]


def to_note(move: Facts, trial: Facts) -> dict[str, Any]:
    """Return what is noted before anything is made in the cluster: which databases there are this move's own.

    trial is the result of influxdb_metadata in check mode.
    """
    new = [name for name in databases(move) if name not in trial["databases"]]
    return {**move["note"], "made": sorted({*move["note"].get("made", ()), *new})}


def against_the_move(move: Facts, cluster: Facts, trial: Facts, users: Facts | None = None) -> list[Finding]:
    """Return every finding about a server whose data is to move.

    cluster is the result of influxdb_cluster_info, trial that of influxdb_metadata and users that of influxdb_cluster_users in
    check mode, each failed or not.
    """
    if move["error"]:
        return [refused("api-unreachable", {"msg": move["error"]})]
    if "problems" not in cluster:
        return [refused("cluster-unchecked", cluster)]
    found = of_cluster(cluster, _asked_in_vain(cluster))
    if not move["release"]:
        told = some(sorted(cluster["versions"])) or "none"
        message = f"The members of the cluster do not have one release, but {told}"
        found.append(finding("cluster-mixed", "error", message, "bring all of them to one release first"))
    if "made" not in trial:
        return [*found, refused("cluster-unchecked", trial)]
    return [*found, *_of_databases(move, trial), *_of_users(trial, users or {}), *_of_rest(move, trial)]


def _of_databases(move: Facts, trial: Facts) -> list[Finding]:
    names = databases(move)
    if not names:
        return [finding("databases-none", "error", "No database is to move", "see influxdb_to_enterprise_databases")]
    others = [name for name in names if name in trial["databases"] and name not in move["note"].get("made", ())]
    if not others:
        return []
    message = f"The cluster has databases of the same names already: {some(others)}"
    remedy = "drop them there, or accept that their points and those of the server become one"
    return [finding("database-exists", "blocker", message, remedy)]


def _of_users(trial: Facts, users: Facts) -> list[Finding]:
    missing = [name for name in trial["without_password"] if name not in users.get("created", ())]
    if not missing:
        return []
    why = str(users.get("msg") or "the cluster does not accept them").partition(". Expected:")[0]
    message = f"The cluster lacks the users {some(missing)}, and their password hashes cannot be copied: {why}"
    remedy = "give their passwords in influxdb_to_enterprise_passwords, or accept to do without these users"
    return [finding("password-missing", "blocker", message, remedy)]


def _of_rest(move: Facts, trial: Facts) -> list[Finding]:
    """Return the findings about dropped databases and subscriptions, and what is there already and differs."""
    found = []
    dropped = sorted(set(move["note"].get("made", ())).intersection(trial["databases"]) - set(databases(move)))
    if dropped:
        message = f"An earlier run copied databases that are now dropped or not selected: {some(dropped)}"
        found.append(finding("database-dropped", "warning", message, "drop them in the cluster if they are unwanted"))
    subscriptions = [one["name"] for database in move["metadata"]["databases"] for one in database["subscriptions"]]
    if subscriptions:
        message = f"Subscriptions are not made in the cluster: {some(subscriptions)}"
        remedy = "make those there that are still wanted, once the server is out of use"
        found.append(finding("subscriptions", "warning", message, remedy))
    if trial["different"]:
        message = f"Some things are in the cluster already, and stay different: {some(trial['different'])}"
        found.append(finding("metadata-differs", "warning", message, "change them by hand, if that matters"))
    return found


def _asked_in_vain(cluster: Facts) -> set[str]:
    """Return the addresses at which a data node was taken for a meta node, as the inventory does not tell them apart."""
    meta = {member["address"] for member in cluster["members"] if member["kind"] != DATA}
    reached = sum(node["reached"] for node in cluster["meta_nodes"])
    unreached = {f"{node['host']}:{node['port']}" for node in cluster["meta_nodes"] if not node["reached"]}
    return unreached if reached == len(meta) else set()


def missing_writers(old: Facts, new: Facts) -> list[str]:
    """Return who writes to the server and not to the cluster, by the results of influxdb_writers_info for both."""
    there = {writer["address"] for writer in new["writers"]}
    clients = [
        f"{writer['address']}{f' ({user})' if (user := writer['user']) else ''}"
        for writer in old["writers"]
        if writer["address"] not in there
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


def sent(transfer: Facts) -> str:
    """Summarize the result of influxdb_transfer."""
    copied = f"{transfer['stored_values']:,} values of {transfer['progress']['shards_total']} shards copied"
    others = {"expired_values": "expired", "conflicting_values": "in conflict", "refused_values": "not transferable"}
    counts = [f"{transfer[key]:,} {label}" for key, label in others.items() if transfer[key]]
    return ", ".join([copied if transfer["changed"] else "nothing new to copy", *counts])


def comparison_failure(result: Facts, accept: Any) -> str:
    """Return the objection to a result of influxdb_compare, with the remedy for each kind of difference."""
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
