# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Filter functions with two released signatures. The older one works on a scene in format 1, and is translated to the current one."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from typing import Any

from ansible_collections.dbfleet.upgrade.plugins.module_utils._couchdb.api import api_version
from ansible_collections.dbfleet.upgrade.plugins.module_utils._couchdb.names import REPLICATOR, USERS, document_name
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._records import Facts, Finding, NodeInfo, NodeSummary

from . import batch, findings, results, state


def scene(*arguments: Any) -> Facts:
    """Take (state, old, new, request) or (old, new, note, patterns, urls)."""
    return _format_1(*arguments) if len(arguments) == 5 else batch.scene(*arguments)


def summary(node: NodeInfo, seen: Facts, *arguments: Any) -> NodeSummary:
    """Take (node, scene, old, new, cluster) or (node, scene, cluster)."""
    if len(arguments) == 1:
        return batch.summary(
            node, {"moved": seen["state"] == "moved"}, _info(seen, "old"), _info(seen, "new"), *arguments
        )
    return batch.summary(node, seen, *arguments)


def preflight(seen: Facts, old: Facts, new: Facts, members: Sequence[Facts] | None = None) -> list[Finding]:
    """Without members, old and new are results of cloudant_cluster_info, and only what format 1 records is checked."""
    if members is not None:
        return findings.preflight(seen, old, new, members)
    request = {"patterns": ["*"], "urls": [seen["old"]["url"], seen["new"]["url"]], "finish": False, "accept": []}
    current = batch.scene(state.load({}), {}, {}, request)
    current |= {"databases": seen["databases"], "internal": seen["left"], "occupied": seen["occupied"]}
    current["state"]["databases"] = {name: {} for name in seen["databases"]}
    found = findings.preflight(current, _info(seen, "old"), _info(seen, "new"), [old, new])
    return [one for one in found if one["id"] != "settings-unchecked"]


def copied(seen: Facts | Sequence[str], jobs: Facts, views: Facts) -> str:
    """Take a scene or its databases."""
    return results.copied(seen if isinstance(seen, Mapping) else {"databases": seen}, jobs, views)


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


def _info(seen: Facts, name: str) -> Facts:
    """Return one side of a scene in format 1 as a result of couchdb_info."""
    side = seen[name]
    if not side["reached"]:
        return {"msg": side["error"]}
    clustered = side["product"] == "cloudant" or api_version({"version": side["api_version"]}) >= (2,)
    unknown: Facts = {"instance": None, "settings": None, "details": {}, "hash_formats": []}
    return {**side, **unknown, "clustered": clustered, "databases": [REPLICATOR] if seen["replicates"] else []}
