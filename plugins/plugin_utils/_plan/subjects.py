# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Decides whether a blocker is about nothing more than one that a saved plan showed.

It must be of the same kind and have no new subject. What it loses may grow, because clients keep writing between the
plan and the run, but not to another order of magnitude. Messages, with their other counts and times, are not compared.

A hook may give a blocker without subjects. Its message must then be the same, apart from quantities and times.
"""

from __future__ import annotations

from collections.abc import Iterable

from .. import _stored_wording
from .._records import Finding
from .._records.plan import PlanFinding

_GROWTH_FACTOR = 10
_SMALL_AMOUNT = 1000
"""Any loss of points may grow to this: one batch of writes multiplies a small one."""
_COUNTS_SHARDS = ("metadata-since",)
_UNCOUNTED_LOSS = ("writes-since", "uncounted")
"""The id and kind with which the reviewer gave up all new points, however many there are."""


def was_shown(finding: Finding, shown: Iterable[PlanFinding]) -> bool:
    """Return whether a blocker is approved. shown: the saved plan's blockers with the same node and id."""
    return any(_covers(earlier, finding) for earlier in shown)


def _covers(earlier: PlanFinding, finding: Finding) -> bool:
    message = finding.get("message") or ""
    if "subjects" not in earlier:  # a plan from before 0.6.0
        points = _stored_wording.points_in(earlier["message"])
        if points is not None and _has_outgrown(points, finding):
            return False
        return _stored_wording.covers(finding["id"], earlier["message"], message)

    if (finding["id"], earlier["kind"]) == _UNCOUNTED_LOSS:
        return True
    if earlier["kind"] != finding.get("kind", "") or _has_outgrown(earlier["amount"], finding):
        return False
    subjects = finding.get("subjects")
    if subjects is None or earlier["subjects"] is None:
        return _stored_wording.covers(finding["id"], earlier["message"], message)
    return set(subjects) <= set(earlier["subjects"])


def _has_outgrown(shown_amount: int | None, finding: Finding) -> bool:
    limit = _GROWTH_FACTOR * (shown_amount or 1)
    if finding["id"] not in _COUNTS_SHARDS:
        limit = max(limit, _SMALL_AMOUNT)
    return int(finding.get("amount") or 0) > limit
