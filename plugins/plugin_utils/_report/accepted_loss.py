# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Qualifies the verification of a node for which the operator accepted damaged or lost data.

A comparison starts from what was left, so it can pass although data is gone.
"""

from __future__ import annotations

from collections.abc import Sequence

from ...module_utils._verdict import coverage
from .._records import Facts
from .records import Evidence, NodeFinding, Phase

# The findings that say that data is damaged or lost, that the change loses some, or that a loss would go unnoticed.
FINDINGS = (
    "baseline-unchecked",
    "data-damaged",
    "data-missing",
    "data-unchecked",
    "database-name",
    "index-rebuild-fails",
    "shard-copy-lost",
    "shard-space-expires",
    "trial-loss",
    "writes-since",
)
CAVEAT = "apart from accepted damage or loss"

_COMPARING_PHASES = ("verify", "compare")


def finding_ids(findings: Sequence[NodeFinding]) -> list[str]:
    """Return those of FINDINGS that were accepted."""
    accepted = {finding["id"] for finding in findings if finding["id"] and finding["accepted"]}
    return sorted(accepted.intersection(FINDINGS))


def with_caveats(node: Evidence) -> Evidence:
    """Return a node's evidence with the caveat wherever it calls the data verified."""
    comparison = node["fingerprint"]
    if not comparison or not _shows_no_loss(comparison):
        return node
    timeline: list[Phase] = []
    for entry in node["timeline"]:
        detail = phase_detail(entry["phase"], entry["status"], entry["detail"], comparison)
        timeline.append({**entry, "detail": detail})
    comparison = {**comparison, "sentence": _qualified(comparison["sentence"])}
    return {**node, "timeline": timeline, "fingerprint": comparison}


def phase_detail(phase: str | None, status: str, detail: str | None, comparison: Facts) -> str | None:
    """Return a phase's result, with the caveat if it stands for a comparison that found no loss."""
    if not detail or not _shows_no_loss(comparison):
        return detail
    has_compared = phase in _COMPARING_PHASES and status == "ok"
    quotes_comparison = comparison.get("sentence") and comparison["sentence"] in detail
    return _qualified(detail) if has_compared or quotes_comparison else detail


def _shows_no_loss(comparison: Facts) -> bool:
    return coverage(comparison) in ("same", "partly")


def _qualified(text: str | None) -> str | None:
    # A saved report already has the caveat.
    if not text or CAVEAT in text:
        return text
    return f"{text.rstrip('.')}, {CAVEAT}"
