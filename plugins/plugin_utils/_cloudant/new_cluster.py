# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""What is known of an old cluster and of the new one that gets its databases, and what speaks against the move."""

from __future__ import annotations

import fnmatch
from collections.abc import Iterable, Mapping, Sequence
from typing import Any

from ansible_collections.dbfleet.upgrade.plugins.module_utils._couchdb.names import OF_THE_CLUSTER, document_name
from ansible_collections.dbfleet.upgrade.plugins.module_utils._http import connection
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._cloudant.db.health import of_cluster
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._node.checks import finding, numbered, some

Facts = Mapping[str, Any]
Finding = dict[str, str]

USERS = "_users"
OF_CLOUDANT = ("metrics", "metrics_app", "stats")
"""Databases in which Cloudant Local keeps numbers about itself."""
OCCUPIED = "documents-there"
MOVING, FINISHING, MOVED = "moving", "finishing", "moved"
"""States of a move. Once the replications are being removed, what is in the new cluster is no longer compared: it has users."""

KINDS = {
    "missing": "not in the new cluster",
    "revisions": "of which the new cluster lacks revisions",
    "extra": "only in the new cluster",
    "newer": "changed in the new cluster",
}
SHOWN = 10
"""So many databases that differ are named."""
OWN = ("extra", "newer")
"""Differences that come from writes to the new cluster, and are no loss."""
CLUSTERS_SINCE = 2
"""CouchDB 1 is a server alone, and does not know of members."""

NEW = "cloudant_new"
OPTIONS = ("port", "ssl", "validate_certs", "ca_path", "timeout")


def new_server(hosts: Sequence[str], hostvars: Mapping[str, Any]) -> dict[str, Any]:
    """Return the options with which modules reach the new cluster: those of its first host, whose name is empty where there is none.

    They hold a password, so that they must not become facts.
    """
    if not hosts:
        return {"host": ""}
    facts = hostvars[hosts[0]]
    given = {name: facts.get(f"{NEW}_{name}") for name in OPTIONS}
    return {
        "host": _host(hosts[0], facts, NEW),
        "username": facts.get(f"{NEW}_admin_user") or "",
        "password": facts.get(f"{NEW}_admin_password") or "",
        **{name: value for name, value in given.items() if value not in (None, "")},
    }


def _host(name: str, facts: Facts, prefix: str) -> str:
    return str(facts.get(f"{prefix}_host") or facts.get("ansible_host") or name)


def nodes(hosts: Sequence[str], hostvars: Mapping[str, Any], prefix: str) -> list[dict[str, Any]]:
    """Return where each of these hosts answers, by its variables that begin with the prefix."""
    return [
        {"host": _host(host, hostvars[host], prefix), "port": int(hostvars[host].get(f"{prefix}_port") or 5984)}
        for host in hosts
    ]


def mates(name: str, hostvars: Mapping[str, Any], hosts: Sequence[str]) -> list[str]:
    """Return the hosts of a host's cluster, itself first: those with the same fleet_cluster, or like it with none."""
    own = hostvars[name].get("fleet_cluster")
    return [name, *(host for host in hosts if host != name and hostvars[host].get("fleet_cluster") == own)]


def url(options: Facts) -> str:
    """Return where a server answers that modules reach with these options."""
    return connection.base_url({"port": 5984, "ssl": False, **options})


def scene(old: Facts, new: Facts, note: Facts, patterns: Sequence[str], where: Sequence[str]) -> dict[str, Any]:
    """Return what there is to be moved, and how far it is.

    old and new are results of couchdb_info, failed or not; note is what an earlier run left; where are the addresses of both.
    """
    wanted, left = chosen(old, patterns)
    cluster = new.get("uuid") or where[1]
    # A note about another cluster says nothing of this one.
    known = note if note.get("cluster") == cluster else {}
    return {
        "old": _seen(old, where[0]),
        "new": _seen(new, where[1]),
        "databases": wanted,
        "left": left,
        "occupied": [name for name in _occupied(wanted, new, where[0]) if name not in known.get("compared", {})],
        "cluster": cluster,
        "replicates": "_replicator" in (new.get("databases") or {}),
        "compared": {name: counts for name, counts in known.get("compared", {}).items() if name in wanted},
        "state": known.get("state") or MOVING,
    }


def _seen(info: Facts, where: str) -> dict[str, Any]:
    """Return what is known of one side, without its databases."""
    names = ("product", "version", "api_version", "uuid", "replications", "max_document_size")
    told = {name: info.get(name) for name in names}
    told["replications"] = [name for name in info.get("replications") or () if not name.startswith("dbfleet ")]
    return {**told, "url": where, "reached": "version" in info, "error": str(info.get("msg") or "nobody was asked")}


def chosen(old: Facts, patterns: Sequence[str]) -> tuple[list[str], list[str]]:
    """Return the databases that are to be moved, those with the fewest documents first, and those that are left out on purpose.

    What belongs to a cluster stays there: a second _replicator would start its replications twice. Of Cloudant's own numbers it is
    told, for somebody may have called a database so; it is moved where its name is given.
    """
    databases = old.get("databases") or {}
    named = [name for name in databases if any(fnmatch.fnmatchcase(name, pattern) for pattern in patterns)]
    found = [name for name in named if name == USERS or not name.startswith("_")]
    if old.get("product") == "cloudant":
        left = [name for name in found if name in (*OF_CLOUDANT, *OF_THE_CLUSTER) and name not in patterns]
    else:
        left = []
    return sorted(set(found) - set(left), key=lambda name: (databases[name], name)), sorted(left)


def _occupied(wanted: Iterable[str], new: Facts, source: str) -> list[str]:
    """Return the databases that the new cluster has with documents in them, and not from us. Every server writes one into _users."""
    there = new.get("databases") or {}
    ours = set(new.get("replications") or ())
    return [
        name
        for name in wanted
        if there.get(name, 0) > (1 if name == USERS else 0) and document_name(source, name, name) not in ours
    ]


def summary(look: Facts, seen: Facts, cluster: str) -> dict[str, Any]:
    """Return the old cluster as the engine's planner reads it; look is what node_info saw of the node that speaks for it.

    Where one side does not answer, a finding says so, and no release is guessed.
    """
    both = seen["old"]["reached"] and seen["new"]["reached"]
    return {
        "product": seen["old"]["product"] or "couchdb",
        "version": seen["old"]["version"] if both else "",
        "target_version": seen["new"]["version"] if both else "",
        "moved": seen["state"] == MOVED,
        "arch": look["package"].get("arch") or "",
        "package_manager": look["package"].get("manager") or "",
        "package": None,
        "cluster": cluster,
        "rank": 0,
        "state_dir_free": look["disk"]["state_dir"]["free"],
        "disk_needed": 0,
    }


def preflight(seen: Facts, old: Facts, new: Facts) -> list[Finding]:
    """Return every finding about a move; old and new are results of cloudant_cluster_info, failed or not."""
    silent = [_silent(seen[side], side) for side in ("old", "new") if not seen[side]["reached"]]
    if silent:
        return silent
    return [
        *(_of_members(old, "old") if _is_clustered(seen["old"]) else []),
        *_of_members(new, "new"),
        *_of_identity(seen, old, new),
        *_of_databases(seen),
        *_of_limits(seen),
        *_of_replications(seen),
    ]


def _is_clustered(seen: Facts) -> bool:
    """Say whether a server has members to ask for."""
    release = str(seen["api_version"] or "")
    return seen["product"] == "cloudant" or (release[:1].isdigit() and int(release.partition(".")[0]) >= CLUSTERS_SINCE)


def _silent(side: Facts, name: str) -> Finding:
    variables = "cloudant_db" if name == "old" else "cloudant_new"
    return finding(
        f"{name}-cluster-unreachable",
        "error",
        f"The {name} cluster cannot be asked: {side['error'].partition('. What to do: ')[0]}",
        f"see that the group {variables} names its nodes, and that {variables}_host, {variables}_port, {variables}_admin_user and"
        f" {variables}_admin_password lead to them",
    )


def _of_members(cluster: Facts, name: str) -> list[Finding]:
    """A member that is away may be the only one with the last writes; one that is an island serves old ones."""
    return [{**one, "message": f"In the {name} cluster: {one['message']}"} for one in of_cluster(cluster)]


def _of_identity(seen: Facts, old: Facts, new: Facts) -> list[Finding]:
    """Copied configurations share a uuid, and single nodes a name, so that only both together tell."""
    same_server = seen["old"]["uuid"] is not None and seen["old"]["uuid"] == seen["new"]["uuid"]
    if seen["old"]["url"] != seen["new"]["url"] and not (same_server and old.get("names") == new.get("names")):
        return []
    return [
        finding(
            "cluster-same",
            "error",
            f"{seen['old']['url']} and {seen['new']['url']} are one cluster",
            "name the nodes of the new cluster in the group cloudant_new",
        )
    ]


def _of_databases(seen: Facts) -> list[Finding]:
    found = []
    if not seen["databases"]:
        found.append(
            finding(
                "databases-none",
                "error",
                "The old cluster has no database that is to be moved",
                "see cloudant_to_new_cluster_databases, and that the user is a server administrator",
            )
        )
    if seen["left"]:
        found.append(
            finding(
                "databases-left",
                "info",
                f"Not moved, because Cloudant Local keeps numbers about itself in databases of these names: {some(seen['left'])}",
                "nothing; or, if they are yours, name them in cloudant_to_new_cluster_databases",
            )
        )
    if seen["occupied"]:
        found.append(
            finding(
                OCCUPIED,
                "blocker",
                f"The new cluster has documents of its own in {some(seen['occupied'])}; they would be merged with those of the old one",
                f"delete these databases there, or put {OCCUPIED} into fleet_accept to merge them",
            )
        )
    return found


def _of_limits(seen: Facts) -> list[Finding]:
    old, new = seen["old"]["max_document_size"], seen["new"]["max_document_size"]
    if new >= old:
        return []
    return [
        finding(
            "document-size",
            "warning",
            f"The new cluster refuses documents of more than {new:,} bytes, the old one those of more than {old:,}",
            "raise [couchdb] max_document_size in the new cluster if there are such documents; the copy names them otherwise",
        )
    ]


def _of_replications(seen: Facts) -> list[Finding]:
    own = seen["old"]["replications"]
    found = []
    if own:
        found.append(
            finding(
                "replications-own",
                "info",
                f"The old cluster has {numbered(len(own), 'replication')} of your own, which stay there: {some(own)}",
                "after the switch, write their documents to _replicator of the new cluster, and delete them in the old one",
            )
        )
    if not seen["replicates"]:
        found.append(
            finding(
                "replicator-none",
                "error",
                "The new cluster has no database _replicator, as long as it is not set up",
                'finish its setup: POST /_cluster_setup with {"action": "finish_cluster"}',
            )
        )
    return found


def changed(result: Facts) -> list[str]:
    """Return the databases for which couchdb_replication had, or would have, something to do."""
    return sorted(name for name, one in result["databases"].items() if one["changed"])


def refused(result: Facts) -> list[str]:
    """Return the databases of which the new cluster refused documents."""
    return sorted(name for name, one in result["databases"].items() if one["doc_write_failures"])


def copied(databases: Sequence[str], jobs: Facts, views: Facts) -> str:
    """Return what a round did, in words; views is the result of couchdb_views."""
    failed = [f"{name}/{design}" for name, one in sorted(views["databases"].items()) for design in one["failures"]]
    return (
        f"{numbered(len(databases), 'database')} copied, {len(changed(jobs))} with something new"
        f"{f'; views that could not be built: {some(failed)}' if failed else ''}"
    )


def without(compared: Facts, result: Facts) -> dict[str, Any]:
    """Return what was compared, without the databases that changed since."""
    return {name: numbers for name, numbers in compared.items() if name not in changed(result)}


def _compared(result: Facts) -> dict[str, Facts]:
    """Return what couchdb_compare says of each database that it could compare."""
    return {name: one for name, one in sorted(result["databases"].items()) if not one.get("failed")}


def lacking(result: Facts) -> list[str]:
    """Return the databases of which the new cluster does not have all, by couchdb_compare."""
    found = {name: one["differences"] for name, one in _compared(result).items()}
    return [name for name, counts in found.items() if counts["missing"] or counts["revisions"]]


def differing(result: Facts, accept: Sequence[str]) -> list[str]:
    """Return a sentence for each of the first databases that differ, or were written to while they were compared.

    Where the new cluster may have documents of its own, those are no difference.
    """
    found = [said for name, one in sorted(result["databases"].items()) if (said := _difference(name, one, accept))]
    left = len(found) - SHOWN
    return [*found[:SHOWN], f"and {numbered(left, 'database')} more"] if left > 0 else found


def _difference(name: str, one: Facts, accept: Sequence[str]) -> str:
    if one.get("failed"):
        return f"{name}: {str(one['msg']).partition('. Expected: ')[0]}"
    may_write = OCCUPIED in accept
    counts = {kind: count for kind, count in one["differences"].items() if kind in KINDS and count}
    counted = {kind: count for kind, count in counts.items() if not (may_write and kind in OWN)}
    said = [f"{numbered(count, 'document')} {KINDS[kind]}" for kind, count in counted.items()]
    if one["moving"] and not may_write:
        said.append("written to meanwhile")
    if one["sample"]["different"]:
        said.append(f"other contents under one revision in {some(one['sample']['different'])}")
    examples = [first["id"] for first in one["first"] if first["difference"] in counted]
    return f"{name}: {', '.join(said)}{f' ({some(examples)})' if examples else ''}" if said else ""


def same(result: Facts, accept: Sequence[str]) -> dict[str, list[int]]:
    """Return the databases that do not differ, with their numbers."""
    return {name: _numbers(one) for name, one in _compared(result).items() if not _difference(name, one, accept)}


def _numbers(one: Facts) -> list[int]:
    """Return how many documents the old cluster has in a database, and how many of them the new one has."""
    there = one["documents"]["source"]
    return [there, there - one["differences"]["missing"] - one["differences"]["revisions"]]


def fingerprint(former: Facts, result: Facts, accept: Sequence[str]) -> dict[str, Any]:
    """Return the fact fleet_fingerprint: the numbers of all databases, and in what those differ that were compared in this run.

    former are the numbers of those that were compared before.
    """
    numbers = [*former.values(), *map(_numbers, _compared(result).values())]
    before, after = (sum(pair[side] for pair in numbers) for side in (0, 1))
    return {
        "level": "documents",
        "before": {"databases": len(numbers), "documents": before},
        "after": {"databases": len(numbers), "documents": after},
        "differences": differing(result, accept),
        "method": "revisions",
        "sentence": f"compared the revisions of {numbered(before, 'document')} in {numbered(len(numbers), 'database')},"
        " and the content of a sample",
    }


def final_comparison(compared: Facts, databases: Sequence[str]) -> dict[str, Any]:
    """Return the comparison record that decides whether the migration may finish; databases are all that are to be migrated."""
    skipped = [f"database {name}, created after the last comparison" for name in databases if name not in compared]
    return {**fingerprint(compared, {"databases": {}}, ()), "skipped": skipped}


def note(seen: Facts, compared: Facts, state: str) -> dict[str, Any]:
    """Return what later runs have to know: what was compared with which cluster, and how far the move is."""
    return {"cluster": seen["cluster"], "compared": dict(compared), "state": state}
