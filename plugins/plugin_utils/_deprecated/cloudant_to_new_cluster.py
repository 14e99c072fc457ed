# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Released functions of the filter cloudant_to_new_cluster that the role no longer uses.

A "scene" is the released name of a batch. "compared" maps databases to their two document counts: in the old cluster,
and how many of those the new one has.

Some functions have two released signatures. The older one works on a scene in format 1 (see _scene_in_format_1), and is
translated to the current one.
"""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from typing import Any

from ...module_utils._couchdb.api.api import api_version
from ...module_utils._couchdb.api.names import REPLICATOR, USERS, document_name
from ...module_utils._version_rules.couchdb import CLUSTERING
from .._products.cloudant_to_new_cluster import batch, differences, findings, results, state
from .._records import Facts, Finding, Result
from .._records.change import Verification
from .._records.node import NodeInfo, NodeSummary


def differing(result: Facts, accept: Sequence[str]) -> list[str]:
    """Describe the differences in a result of couchdb_compare that are not accepted."""
    texts = []
    for name, comparison in sorted(result["databases"].items()):
        texts += _unaccepted_problems(name, comparison, accept)
    return texts


def _unaccepted_problems(name: str, comparison: Facts, accept: Sequence[str]) -> list[str]:
    assessment = differences.Assessment(name, comparison, entry={}, in_use=False, merged=batch.OCCUPIED in accept)
    accepted = set(accept) - {differences.LOSS}
    unaccepted = []
    for id_, texts in assessment.problems.items():
        if id_ not in accepted:
            unaccepted += texts
    return unaccepted


def same(result: Facts, accept: Sequence[str]) -> dict[str, list[int]]:
    """Return the counts of the databases in a result of couchdb_compare that have no unaccepted difference."""
    compared = {}
    for name, comparison in result["databases"].items():
        if not _unaccepted_problems(name, comparison, accept):
            compared[name] = results.document_counts(comparison)
    return compared


def without(compared: Facts, result: Facts) -> Result:
    """Return compared without the databases that a result of couchdb_replication reports as changed."""
    unchanged = set(compared) - set(results.changed(result))
    return {name: compared[name] for name in sorted(unchanged)}


def fingerprint(compared: Facts, result: Facts, accept: Sequence[str]) -> Verification:
    """Return the comparison record for the databases that were compared before, and a result of couchdb_compare."""
    counts = list(compared.values())
    counts += [results.document_counts(comparison) for comparison in result["databases"].values()]
    source_documents = sum(in_source for in_source, _in_target in counts)
    target_documents = sum(in_target for _in_source, in_target in counts)
    return {
        "level": "documents",
        "method": "revisions",
        "before": {"databases": len(counts), "documents": source_documents},
        "after": {"databases": len(counts), "documents": target_documents},
        "differences": differing(result, accept),
    }


def final_comparison(compared: Facts, databases: Sequence[str]) -> Verification:
    """Return a comparison record that lists the databases without a comparison."""
    record = fingerprint(compared, result={"databases": {}}, accept=())
    record["skipped"] = [f"database {name}" for name in databases if name not in compared]
    return record


def note(planned: Facts, compared: Facts, status: str) -> Result:
    """Return a state file in format 1, given a scene in either format."""
    is_format_1 = "cluster" in planned
    cluster = planned["cluster"] if is_format_1 else planned["state"]["cluster"]
    return {"cluster": cluster, "compared": dict(compared), "state": status}


def scene(*arguments: Any) -> Facts:
    """Return a batch for (state, old, new, request), or a scene in format 1 for (old, new, note, patterns, urls)."""
    if len(arguments) == 5:
        return _scene_in_format_1(*arguments)
    return batch.plan_batch(*arguments)


def summary(node: NodeInfo, planned: Facts, *arguments: Any) -> NodeSummary:
    """Return fleet_node. The further arguments are (old, new, cluster), or only (cluster) with a scene in format 1."""
    if len(arguments) != 1:
        return batch.summary(node, planned, *arguments)
    (cluster,) = arguments
    current = {"moved": planned["state"] == "moved"}
    return batch.summary(node, current, _as_couchdb_info(planned, "old"), _as_couchdb_info(planned, "new"), cluster)


def preflight(planned: Facts, old: Facts, new: Facts, members: Sequence[Facts] | None = None) -> list[Finding]:
    """Return the preflight findings.

    Without members, planned is a scene in format 1, and old and new are results of cloudant_cluster_info.
    """
    if members is None:
        return _preflight_in_format_1(planned, members=[old, new])
    return findings.preflight(planned, old, new, members)


def _preflight_in_format_1(planned: Facts, members: Sequence[Facts]) -> list[Finding]:
    """Return the findings about what format 1 records."""
    urls = [planned["old"]["url"], planned["new"]["url"]]
    request = {"patterns": ["*"], "urls": urls, "finish": False, "accept": []}
    # Plan an empty batch, and fill in what the scene knows.
    current = batch.plan_batch(state.load({}), old={}, new={}, request=request)
    current["databases"] = planned["databases"]
    current["internal"] = planned["left"]
    current["occupied"] = planned["occupied"]
    current["state"]["databases"] = {name: {} for name in planned["databases"]}
    old = _as_couchdb_info(planned, "old")
    new = _as_couchdb_info(planned, "new")
    all_findings = findings.preflight(current, old, new, members)
    # Format 1 never has settings, so their absence must not block.
    return [finding for finding in all_findings if finding["id"] != "settings-unchecked"]


def copied(planned: Facts | Sequence[str], jobs: Facts, views: Facts) -> str:
    """Describe a copy phase, given a scene or only its databases."""
    if not isinstance(planned, Mapping):
        planned = {"databases": planned}
    return results.copy_summary(planned, jobs, views)


def _scene_in_format_1(old: Facts, new: Facts, note: Facts, patterns: Sequence[str], urls: Sequence[str]) -> Facts:
    """Return a scene in format 1. old and new are results of couchdb_info, and note is a state file in format 1."""
    old_url, new_url = urls
    databases, internal = batch.select(old, patterns)
    cluster = new.get("uuid") or new_url
    if note.get("cluster") != cluster:  # the state file is about another new cluster
        note = {}
    compared_before = note.get("compared", {})
    compared = {name: compared_before[name] for name in databases if name in compared_before}
    target_sizes = new.get("databases") or {}
    jobs = set(new.get("replications") or ())
    occupied = []
    for name in databases:
        empty_size = 1 if name == USERS else 0  # CouchDB puts _design/_auth into _users
        has_documents = target_sizes.get(name, 0) > empty_size
        was_copied = name in compared or document_name(old_url, name, name) in jobs
        if has_documents and not was_copied:
            occupied.append(name)
    return {
        "old": _side_in_format_1(old, old_url),
        "new": _side_in_format_1(new, new_url),
        "databases": databases,
        "left": internal,
        "occupied": occupied,
        "cluster": cluster,
        "replicates": REPLICATOR in target_sizes,
        "compared": compared,
        "state": note.get("state") or "moving",
    }


def _side_in_format_1(info: Facts, url: str) -> Facts:
    """Return a result of couchdb_info as one side of a scene in format 1."""
    side = {key: info.get(key) for key in ("product", "version", "api_version", "uuid", "max_document_size")}
    replications = info.get("replications") or ()
    return {
        **side,
        "replications": [name for name in replications if not name.startswith("dbfleet ")],
        "url": url,
        "reached": "version" in info,
        "error": str(info.get("msg") or "it has no hosts"),
    }


def _as_couchdb_info(planned: Facts, name: str) -> Facts:
    """Return the side "old" or "new" of a scene in format 1 as a result of couchdb_info."""
    side = planned[name]
    if not side["reached"]:
        return {"msg": side["error"]}
    is_clustered = side["product"] == "cloudant" or CLUSTERING.applies_to(api_version({"version": side["api_version"]}))
    not_recorded: Facts = {"instance": None, "settings": None, "details": {}, "hash_formats": []}
    databases = []
    if planned["replicates"]:
        databases.append(REPLICATOR)
    return {**side, **not_recorded, "clustered": is_clustered, "databases": databases}
