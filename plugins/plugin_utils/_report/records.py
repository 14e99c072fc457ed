# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The records of report.json. docs/report.schema.json describes each key."""

from __future__ import annotations

from typing import TypedDict

from .._records import Facts
from .._records.change import Outcome, Verification

NodeReport = TypedDict(
    "NodeReport",
    {
        "name": str,
        "cluster": str | None,
        "from": str | None,
        "to": str | None,
        "revisions": list[str],
        "path": str | None,
        "product": str | None,
        "wave": int | None,
        "planned": str | None,
        "one_way": bool,
        "moves": bool,
        "status": str,
        "phase": str | None,
        "reason": str | None,
        "downtime": float | None,
        "data": str,
        "accepted_loss": list[str],
        "outcome": Outcome | None,
        "fingerprint": Verification | None,
        "upgrade_fingerprint": Verification | None,
        "service": Facts | None,
        "clients": Facts | None,
        "scheduled_work": Facts | None,
        "backup": Facts | None,
        "rollback_package": Facts | None,
        "config": Facts | None,
        "handback": Facts | None,
        "swap": Facts | None,
        "timeline": list[Facts],
        "findings": list[Facts],
    },
)


class Report(TypedDict):
    """The whole file."""

    schema: int
    ok: bool
    outcome: str
    verdict: str
    run: Facts
    totals: Facts
    clients: list[Facts]
    not_checked: list[Facts]
    next: list[Facts]
    nodes: list[NodeReport]
    plan: Facts | None
    handback: list[Facts]
