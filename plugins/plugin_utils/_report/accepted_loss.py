# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Qualifies the verification of a node for which the operator accepted damaged or lost data.

A comparison starts from what was left, so it can pass although data is gone.
"""

from __future__ import annotations

from collections.abc import Sequence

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

_COMPARING_PHASES = ("verify", "compare", "finish", "rollback")


def finding_ids(findings: Sequence[NodeFinding]) -> list[str]:
    """Return those of FINDINGS that were accepted."""
    accepted = {finding["id"] for finding in findings if finding["id"] and finding["accepted"]}
    return sorted(accepted.intersection(FINDINGS))


def with_caveats(node: Evidence) -> Evidence:
    """Return a node's evidence with the caveat wherever it calls the data verified."""
    timeline: list[Phase] = [
        {**entry, "detail": phase_detail(entry["phase"], entry["detail"])} for entry in node["timeline"]
    ]
    comparison = node["fingerprint"]
    if comparison:
        comparison = {**comparison, "sentence": _qualified(comparison["sentence"])}
    return {**node, "timeline": timeline, "fingerprint": comparison}


def phase_detail(phase: str | None, detail: str | None) -> str | None:
    """Return a phase's result, with the caveat if it calls the data verified."""
    if phase in _COMPARING_PHASES:
        return _qualified(detail)
    return detail


def _qualified(text: str | None) -> str | None:
    # A saved report already has the caveat.
    if not text or "verified" not in text or CAVEAT in text:
        return text
    return f"{text.rstrip('.')}, {CAVEAT}"
