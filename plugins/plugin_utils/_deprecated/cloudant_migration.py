# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Released filter functions that the role no longer uses. compared maps databases to their two document counts."""

from __future__ import annotations

from collections.abc import Sequence
from typing import Any

from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._products.cloudant_to_new_cluster.batch import OCCUPIED
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._products.cloudant_to_new_cluster.differences import (
    Assessment,
)
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._products.cloudant_to_new_cluster.results import (
    changed,
    document_counts,
)
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._records import Facts, Verification


def differing(result: Facts, accept: Sequence[str]) -> list[str]:
    """Describe the differences in a result of couchdb_compare that are not accepted."""
    found = (Assessment(name, one, {}, False, OCCUPIED in accept) for name, one in sorted(result["databases"].items()))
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
        name: document_counts(one)
        for name, one in result["databases"].items()
        if not differing({"databases": {name: one}}, accept)
    }


def without(compared: Facts, result: Facts) -> dict[str, Any]:
    """Drop the databases that a result of couchdb_replication reports as changed."""
    return {name: compared[name] for name in sorted(set(compared) - set(changed(result)))}


def fingerprint(compared: Facts, result: Facts, accept: Sequence[str]) -> Verification:
    """Return a comparison record."""
    counts = [*compared.values(), *map(document_counts, result["databases"].values())]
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


def note(scene: Facts, compared: Facts, state: str) -> dict[str, Any]:
    """Return a state file in format 1."""
    cluster = scene["cluster"] if "cluster" in scene else scene["state"]["cluster"]
    return {"cluster": cluster, "compared": dict(compared), "state": state}
