# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The records of report.json. docs/report.schema.json describes each key.

Unlike the facts from which it is made, a record has every key, and None for an unknown value. normalize.py reads its
input by these declarations, in the order of their keys.
"""

from __future__ import annotations

from typing import TypedDict

from .._records.plan import PlanEntry, PlanFinding

# A node.


class NodeFinding(TypedDict):
    id: str | None
    severity: str | None
    message: str | None
    remedy: str | None
    accepted: bool
    kind: str | None
    subjects: list[str]
    amount: int | None
    needs_review: bool


class NodeOutcome(TypedDict):
    """How the run ended for a node, before status.py has checked it against the evidence."""

    status: str | None
    phase: str | None
    reason: str | None
    reason_kind: str | None
    downtime: float | None
    downtime_at_least: bool
    upgrade_seconds: float | None
    acceptable: list[str]


class DataComparison(TypedDict):
    level: str | None
    before: dict[str, float | str]
    after: dict[str, float | str]
    differences: list[str]
    method: str | None
    sentence: str | None
    skipped: list[str]
    notes: list[str]
    partial_accepted: bool
    differences_accepted: bool


class ServiceChangeReport(TypedDict):
    kind: str | None
    text: str | None
    status: str | None


class ServiceComparison(TypedDict):
    compared: list[str]
    not_compared: list[str]
    not_checked: list[str]
    changes: list[ServiceChangeReport]


class ClientsReport(TypedDict):
    problems: list[str]
    notes: list[str]


class ScheduledWorkReport(TypedDict):
    made_up: list[str]
    missed: list[str]


class SnapshotReport(TypedDict):
    path: str | None
    mode: str | None
    bytes: int | None


class BackupReport(TypedDict):
    kind: str | None
    path: str | None
    bytes: int | None
    files: int | None
    verified: list[str]
    snapshot: SnapshotReport | None


class ProofReport(TypedDict):
    method: str | None
    detail: str | None


class FullBackupReport(TypedDict):
    name: str | None
    path: str | None
    version: str | None
    began: float | None
    bytes: int | None
    files: int | None
    proof: ProofReport | None
    members: list[str]
    reused: bool


class RollbackPackageReport(TypedDict):
    path: str | None
    source: str | None
    version: str | None


class ConfigReport(TypedDict):
    renamed: list[str]
    dropped: list[str]
    carried: list[str]
    defaults: list[str]
    diff: str | None


class FileChange(TypedDict):
    path: str | None
    change: str | None
    set: list[str]
    unset: list[str]


class HandbackReport(TypedDict):
    """What a node's configuration management must adopt."""

    package: str | None
    version: str | None
    replaces: str | None
    retired: str | None
    error: str | None
    image: str | None
    definition: str | None
    data_owner: str | None
    held: bool
    pins: list[str]
    owners: list[str]
    files: list[FileChange]


class SwapStepReport(TypedDict):
    name: str | None
    started: float | None
    seconds: float | None
    status: str | None


class SwapReport(TypedDict):
    steps: list[SwapStepReport]
    downtime: float | None
    outcome: str | None
    error: str | None
    notes: list[str]


class Phase(TypedDict):
    """A phase or a hook in a node's timeline."""

    phase: str | None
    started: float | None
    ended: float | None
    status: str
    detail: str | None


Evidence = TypedDict(
    "Evidence",
    {
        "name": str,
        "cluster": str | None,
        "from": str | None,
        "to": str | None,
        "outcome": NodeOutcome | None,
        "fingerprint": DataComparison | None,
        "upgrade_fingerprint": DataComparison | None,
        "service": ServiceComparison | None,
        "clients": ClientsReport | None,
        "scheduled_work": ScheduledWorkReport | None,
        "backup": BackupReport | None,
        "full_backup": FullBackupReport | None,
        "rollback_package": RollbackPackageReport | None,
        "config": ConfigReport | None,
        "handback": HandbackReport | None,
        "swap": SwapReport | None,
        "timeline": list[Phase],
        "findings": list[NodeFinding],
    },
)
"""What a node reported."""


class NodeReport(Evidence):  # pylint: disable=inherit-non-class
    """A node's evidence, with its part of the plan and its status."""

    revisions: list[str]
    path: str | None
    product: str | None
    wave: int | None
    planned: str | None
    one_way: bool
    moves: bool
    status: str
    phase: str | None
    reason: str | None
    reason_kind: str | None
    downtime: float | None
    data: str
    accepted_loss: list[str]


# The plan.


class PlanFindingReport(TypedDict):
    """A NodeFinding with its node, which is None if it concerns the whole run."""

    node: str | None
    id: str | None
    severity: str | None
    message: str | None
    remedy: str | None
    accepted: bool
    kind: str | None
    subjects: list[str]
    amount: int | None
    needs_review: bool


class PlanStepReport(TypedDict):
    name: str | None
    reversible: bool


class PackageReport(TypedDict):
    name: str | None
    version: str | None
    arch: str | None
    sha256: str | None
    size: int | None


PlanEntryReport = TypedDict(
    "PlanEntryReport",
    {
        "name": str | None,
        "cluster": str | None,
        "from": str | None,
        "to": str | None,
        "path": str | None,
        "product": str | None,
        "role": str | None,
        "state": str | None,
        "reason": str | None,
        "reason_kind": str | None,
        "wave": int | None,
        "steps": list[PlanStepReport],
        "one_way": bool,
        "moves": bool,
        "after": str | None,
        "disk_needed": int | None,
        "snapshot_bytes": int | None,
        "backup_id": str | None,
        "footprint": list[str],
        "package": PackageReport | None,
    },
)
"""A node in the plan."""


class PlanReport(TypedDict):
    schema: str | None
    direction: str
    path: str | None
    nodes: list[PlanEntryReport]
    waves: list[list[str]]
    findings: list[PlanFindingReport]
    notes: list[str]
    release_notes: list[str]
    verdict: str | None
    verdict_reason: str | None


# The terminal shows the planner's own records with the same functions.
AnyFinding = NodeFinding | PlanFinding
AnyNode = NodeReport | PlanEntryReport | PlanEntry

# The whole run.


class OutOfService(TypedDict):
    """Nodes that may be out of service, and the command that returns them."""

    nodes: list[str]
    command: str
    omitted: list[str]  # what the operator must add to it
    inventory: list[str]


class RunDetails(TypedDict):
    id: str | None
    started: float | None
    ended: float | None
    controller: str | None
    user: str | None
    collection_version: str | None
    path: str | None
    check: bool
    plan_only: bool
    unfinished: bool
    slice: str | None
    undoes: list[str]
    continues: list[str]
    out_of_service: list[OutOfService]


class RunReport(RunDetails):
    seconds: float | None


class Totals(TypedDict):
    nodes: int
    status: dict[str, int]
    data: dict[str, int]
    longest_downtime: float | None
    total_downtime: float | None


class ClientProblem(TypedDict):
    nodes: list[str]
    problem: str


class Line(TypedDict):
    """A text, and the nodes to which it applies."""

    nodes: list[str]
    text: str


class Advice(TypedDict):
    """The next steps for nodes with one status. Advice for the whole run has neither nodes nor a status."""

    nodes: list[str]
    status: str | None
    steps: list[str]


class HandbackSteps(TypedDict):
    nodes: list[str]
    owners: list[str]
    steps: list[str]


class Report(TypedDict):
    """The whole file."""

    schema: int
    ok: bool
    outcome: str
    verdict: str
    run: RunReport
    totals: Totals
    clients: list[ClientProblem]
    not_checked: list[Line]
    next: list[Advice]
    nodes: list[NodeReport]
    plan: PlanReport | None
    handback: list[HandbackSteps]
