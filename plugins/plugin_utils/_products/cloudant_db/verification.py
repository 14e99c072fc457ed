# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Build a node's comparison record from the results of cloudant_baseline and cloudant_security_sync."""

from __future__ import annotations

from collections.abc import Sequence
from typing import Any

from ....module_utils._text import plural
from ....module_utils._verdict import accepted_ids
from ..._node.checks import some
from ..._records import Facts, Verification
from .detection import DbNode

MESSAGES = {
    "data-missing": "Unreplicated shards lost data: {}. What to do: check that database_dir is unchanged",
    "security-changed": "_security differs: {}. What to do: set the right object with PUT /DATABASE/_security",
    "views-changed": "Views behave differently: {}. What to do: fix the design documents, or roll back",
}


def unaccepted(result: Facts, node: DbNode, accept: Any) -> list[Facts]:
    """Return the differences that stop the run. Except for views, they can be accepted only after a run has reported them."""
    acceptable = set(MESSAGES) if node["resume"].get("unverified") else {"views-changed"}
    accepted = acceptable.intersection(accepted_ids(accept))
    return [one for one in result.get("differences", ()) if one["id"] not in accepted]


def difference_message(differences: Sequence[Facts]) -> str:
    """Return the error message for differences."""
    return " ".join(
        f"{template.format(some(texts))}. If this is expected, add {id_} to fleet_accept and run again."
        for id_, template in MESSAGES.items()
        if (texts := [one["message"] for one in differences if one["id"] == id_])
    )


def fingerprint(baseline: Facts, security: Sequence[Facts], cluster: Facts, pairs: int) -> Verification:
    """Return fleet_fingerprint for a node whose remaining differences were all accepted."""
    common = {"databases": len(cluster["databases"]), "pairs": pairs}
    differences = [one["message"] for result in (baseline, security[-1]) for one in result.get("differences", ())]
    updated = sorted({name for result in security for name in result.get("updated", ())})
    return {
        "level": "copies",
        "before": {**common, **baseline["before"]},
        "after": {**common, **baseline["after"]},
        "differences": differences,
        "differences_accepted": bool(differences),
        "method": "checkpoints",
        "sentence": "replicas were compared by their sync checkpoints, unreplicated shards by document count and update sequence"
        + (", views on sample documents" if baseline["after"]["views"] else ""),
        "skipped": baseline["not_compared"],
        "notes": [
            *baseline["notes"],
            *([f"_security of {some(updated)} was updated from the other replicas"] if updated else []),
        ],
    }


def verified_summary(counts: Facts) -> str:
    """Describe what was verified."""
    nouns = {"pairs": "replica pair", "sole_copies": "unreplicated shard", "views": "view"}
    parts = [plural(counts[key], noun) for key, noun in nouns.items() if counts.get(key)]
    return f"verified {', '.join(parts)}" if parts else "no databases to compare"
