# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Reduces a run to one word for pipelines. A run is ok if, and only if, that is complete, planned or paused."""

from __future__ import annotations

from collections.abc import Sequence

from . import interruptions, status
from .records import NodeReport, PlanReport, RunDetails
from .verdict import is_ok


def run_outcome(run: RunDetails, plan: PlanReport | None, nodes: Sequence[NodeReport]) -> str:
    """Return complete, planned, paused, partial, refused, failed or unfinished."""
    if run["unfinished"] or status.is_provisional(plan, nodes):
        return "unfinished"
    statuses = {node["status"] for node in nodes}
    if is_ok(run, plan, nodes):
        if statuses.issubset(status.GOOD):
            return "complete"
        return "planned" if status.is_dry(run) else "paused"

    if interruptions.hosts(nodes):
        return "failed"
    if _went_on_without_refused(plan, nodes):
        return "partial"
    if all(_is_untouched(node) for node in nodes):
        return "refused"
    return "failed"


def _went_on_without_refused(plan: PlanReport | None, nodes: Sequence[NodeReport]) -> bool:
    if plan is None or plan["verdict"] not in ("go", "nothing"):
        return False
    bad = [node for node in nodes if node["status"] in status.BAD]
    if not bad or any(node["status"] != "refused" for node in bad):
        return False
    return any(node["status"] not in ("refused", "later") for node in nodes)


def _is_untouched(node: NodeReport) -> bool:
    """Return whether a node needed no change, or the run did not get beyond staging it."""
    if node["status"] == "nothing":
        return True
    if status.may_have_changed(node):
        return False
    return node["status"] in status.NOT_STARTED or node["phase"] == "stage"
