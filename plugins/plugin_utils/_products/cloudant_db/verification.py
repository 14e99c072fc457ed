# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Decides which differences stop a node's change, and builds its comparison record.

The operations cloudant_baseline and cloudant_security_sync find differences: lost data in unreplicated shards, changed
views, and _security objects that disagree. Each stops the run unless its id is in fleet_accept. Only changed views can
be accepted in advance. The others count as accepted only once an earlier run has marked the node as unverified.

Nothing is compared here. The record says what the modules compared, and lists what they left out.
"""

from __future__ import annotations

from collections.abc import Sequence

from ....module_utils._text import plural
from ....module_utils._verdict import ACCEPT_PARTIAL, accepted_ids
from ..._node.checks import some
from ..._records import Facts, Finding
from ..._records.change import Verification
from .detection import DbNode

MESSAGES = {
    "data-missing": "Unreplicated shards lost data: {}. What to do: check that database_dir is unchanged",
    "security-changed": "_security differs: {}. What to do: set the right object with PUT /DATABASE/_security",
    "views-changed": "Views behave differently: {}. What to do: fix the design documents, or roll back",
}
"""By the id of a difference."""
HARMLESS_TO_DATA = (
    "service-changed",
    "jobs-stopped",
    "features-lost",
    "logins-lost",
    "container-changed",
    "clients-cut-off",
    "health-failed",
    ACCEPT_PARTIAL,
)
"""The findings with which the server still gives the right answers, and only to those who may have them."""


def may_answer(findings: Sequence[Finding]) -> bool:
    """Return whether a node without peers may serve in spite of a service comparison's findings."""
    return all(finding["id"] in HARMLESS_TO_DATA for finding in findings)


def unaccepted(result: Facts, node: DbNode, accept: str | Sequence[str]) -> list[Facts]:
    """Return the differences in a module's result that stop the run. accept is fleet_accept."""
    if node["resume"].get("unverified"):  # an earlier run has reported the differences
        acceptable = set(MESSAGES)
    else:
        acceptable = {"views-changed"}
    accepted = acceptable.intersection(accepted_ids(accept))
    return [difference for difference in result.get("differences", ()) if difference["id"] not in accepted]


def difference_message(differences: Sequence[Facts]) -> str:
    """Return the error message for differences, with one remedy for each id."""
    sentences = []
    for id_, template in MESSAGES.items():
        messages = [difference["message"] for difference in differences if difference["id"] == id_]
        if messages:
            problem = template.format(some(messages))
            sentences.append(f"{problem}. If this is expected, add {id_} to fleet_accept and run again.")
    return " ".join(sentences)


def fingerprint(baseline: Facts, security: Sequence[Facts], cluster: Facts, pairs: int) -> Verification:
    """Return fleet_fingerprint for a node whose remaining differences were all accepted.

    baseline is the result of cloudant_baseline, and cluster that of cloudant_cluster_info. security holds the results
    of cloudant_security_sync, in order; only the last one's differences remain. pairs counts the replica pairs.
    """
    cluster_counts = {"databases": len(cluster["databases"]), "pairs": pairs}
    differences = [*baseline.get("differences", ()), *security[-1].get("differences", ())]
    sentence = (
        "replicas were compared by their sync checkpoints, unreplicated shards by document count and update sequence"
    )
    if baseline["after"]["views"]:
        sentence += ", views on sample documents"
    updated_databases = set()
    for result in security:
        updated_databases.update(result.get("updated", ()))
    notes = list(baseline["notes"])
    if updated_databases:
        notes.append(f"_security of {some(sorted(updated_databases))} was updated from the other replicas")
    return {
        "level": "copies",
        "before": {**cluster_counts, **baseline["before"]},
        "after": {**cluster_counts, **baseline["after"]},
        "differences": [difference["message"] for difference in differences],
        "differences_accepted": bool(differences),
        "method": "checkpoints",
        "sentence": sentence,
        "skipped": baseline["not_compared"],
        "notes": notes,
    }


def verified_summary(counts: Facts) -> str:
    """Describe what was verified, given the counts of a comparison record."""
    nouns = {"pairs": "replica pair", "sole_copies": "unreplicated shard", "views": "view"}
    parts = [plural(counts[key], noun) for key, noun in nouns.items() if counts.get(key)]
    if not parts:
        return "no databases to compare"
    return f"verified {', '.join(parts)}"
