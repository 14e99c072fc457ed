# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Released filter functions that the role no longer uses. compared maps databases to their two document counts.

Some have two released signatures. The older one works on a batch in format 1, and is translated to the current one.
"""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from typing import Any

from ...module_utils._couchdb.api.api import api_version
from ...module_utils._couchdb.api.names import REPLICATOR, USERS, document_name
from .._products.cloudant_to_new_cluster import batch, differences, findings, results, state
from .._records import Facts, Finding, NodeInfo, NodeSummary, Verification


def differing(result: Facts, accept: Sequence[str]) -> list[str]:
    """Describe the differences in a result of couchdb_compare that are not accepted."""
    found = (
        differences.Assessment(name, one, {}, False, batch.OCCUPIED in accept)
        for name, one in sorted(result["databases"].items())
    )
    return [
        text
        for one in found
        for id_, texts in one.problems.items()
        if id_ not in set(accept) - {"loss"}
        for text in texts
    ]


def same(result: Facts, accept: Sequence[str]) -> dict[str, list[int]]:
    """Return the counts of the databases without differences."""
    return {
        name: results.document_counts(one)
        for name, one in result["databases"].items()
        if not differing({"databases": {name: one}}, accept)
    }


def without(compared: Facts, result: Facts) -> dict[str, Any]:
    """Drop the databases that a result of couchdb_replication reports as changed."""
    return {name: compared[name] for name in sorted(set(compared) - set(results.changed(result)))}


def fingerprint(compared: Facts, result: Facts, accept: Sequence[str]) -> Verification:
    """Return a comparison record."""
    counts = [*compared.values(), *map(results.document_counts, result["databases"].values())]
    before, after = ({"databases": len(counts), "documents": sum(pair[side] for pair in counts)} for side in (0, 1))
    return {
        "level": "documents",
        "method": "revisions",
        "before": before,
        "after": after,
        "differences": differing(result, accept),
    }


def final_comparison(compared: Facts, databases: Sequence[str]) -> Verification:
    """Return a comparison record that lists the databases without a comparison."""
    return {
        **fingerprint(compared, {"databases": {}}, ()),
        "skipped": [f"database {name}" for name in databases if name not in compared],
    }


def note(planned: Facts, compared: Facts, status: str) -> dict[str, Any]:
    """Return a state file in format 1."""
    cluster = planned["cluster"] if "cluster" in planned else planned["state"]["cluster"]
    return {"cluster": cluster, "compared": dict(compared), "state": status}


def scene(*arguments: Any) -> Facts:
    """Take (state, old, new, request) or (old, new, note, patterns, urls)."""
    return _format_1(*arguments) if len(arguments) == 5 else batch.plan_batch(*arguments)


def summary(node: NodeInfo, planned: Facts, *arguments: Any) -> NodeSummary:
    """Take (node, scene, old, new, cluster) or (node, scene, cluster)."""
    if len(arguments) == 1:
        return batch.summary(
            node, {"moved": planned["state"] == "moved"}, _info(planned, "old"), _info(planned, "new"), *arguments
        )
    return batch.summary(node, planned, *arguments)


def preflight(planned: Facts, old: Facts, new: Facts, members: Sequence[Facts] | None = None) -> list[Finding]:
    """Without members, old and new are results of cloudant_cluster_info, and only what format 1 records is checked."""
    if members is not None:
        return findings.preflight(planned, old, new, members)
    request = {"patterns": ["*"], "urls": [planned["old"]["url"], planned["new"]["url"]], "finish": False, "accept": []}
    current = batch.plan_batch(state.load({}), {}, {}, request)
    current |= {"databases": planned["databases"], "internal": planned["left"], "occupied": planned["occupied"]}
    current["state"]["databases"] = {name: {} for name in planned["databases"]}
    found = findings.preflight(current, _info(planned, "old"), _info(planned, "new"), [old, new])
    return [one for one in found if one["id"] != "settings-unchecked"]


def copied(planned: Facts | Sequence[str], jobs: Facts, views: Facts) -> str:
    """Take a scene or its databases."""
    return results.copy_summary(planned if isinstance(planned, Mapping) else {"databases": planned}, jobs, views)


def _format_1(old: Facts, new: Facts, note: Facts, patterns: Sequence[str], urls: Sequence[str]) -> Facts:
    databases, internal = batch.select(old, patterns)
    cluster = new.get("uuid") or urls[1]
    known = note if note.get("cluster") == cluster else {}
    compared = {name: known["compared"][name] for name in databases if name in known.get("compared", {})}
    sizes, jobs = new.get("databases") or {}, set(new.get("replications") or ())
    filled = [name for name in databases if sizes.get(name, 0) > (name == USERS)]
    return {
        "old": _side(old, urls[0]),
        "new": _side(new, urls[1]),
        "databases": databases,
        "left": internal,
        "occupied": [
            name for name in filled if name not in compared and document_name(urls[0], name, name) not in jobs
        ],
        "cluster": cluster,
        "replicates": REPLICATOR in sizes,
        "compared": compared,
        "state": known.get("state") or "moving",
    }


def _side(info: Facts, url: str) -> Facts:
    return {
        **{key: info.get(key) for key in ("product", "version", "api_version", "uuid", "max_document_size")},
        "replications": [name for name in info.get("replications") or () if not name.startswith("dbfleet ")],
        "url": url,
        "reached": "version" in info,
        "error": str(info.get("msg") or "it has no hosts"),
    }


def _info(planned: Facts, name: str) -> Facts:
    """Return one side of a scene in format 1 as a result of couchdb_info."""
    side = planned[name]
    if not side["reached"]:
        return {"msg": side["error"]}
    clustered = side["product"] == "cloudant" or api_version({"version": side["api_version"]}) >= (2,)
    unknown: Facts = {"instance": None, "settings": None, "details": {}, "hash_formats": []}
    return {**side, **unknown, "clustered": clustered, "databases": [REPLICATOR] if planned["replicates"] else []}
