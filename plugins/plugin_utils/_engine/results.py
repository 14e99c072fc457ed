# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Collects each node's results for the report."""

from __future__ import annotations

from collections import ChainMap
from collections.abc import Sequence
from typing import Final

from ...module_utils._verdict import accepted_ids
from .._node.full_backup import FINISHED
from .._records import Facts, Finding, HostVars
from .._records.change import (
    Backup,
    ClientComparison,
    ConfigChanges,
    Handback,
    Outcome,
    ScheduledWork,
    Service,
    Swap,
    Verification,
)
from .._records.full_backup import FinishedBackup
from .._records.packages import RollbackPackage
from .._records.plan import PlanEntry, PlanRecord, Versions
from .._records.run import HostSettings
from .._report.fold import is_large
from .._report.status import FAILURES, stops
from .hooks import is_lost_in_hooks
from .outcome import acceptable_ids, comparison
from .rollout import State, not_started
from .waves import is_verified, nothing_to_do, state_of

UNREACHABLE = "The connection was lost during the change. A step that had started on the node continues there."
LOST_IN_STAGE = "The connection was lost while the node was prepared. What to do: restore it, and run again."
LOST_IN_HOOKS = "The connection was lost before its last hooks had ended. What to do: restore it, and run again."
UNFINISHED = (
    "The run has not reported a result. It is still running, was interrupted, or lost the connection to every host."
)

SERVICE_KEYS: Final = ("compared", "not_compared", "not_checked", "changes")
DETAILS = dict.fromkeys(
    ("fleet_backup", "fleet_rollback_staged", "fleet_config", "fleet_handback", "fleet_swap", "ansible_facts")
)
"""Hides the facts that are costly to read before every wave."""


class MarkedFinding(Finding):
    accepted: bool


class NodeResults(Versions, total=False):
    """One host's results, from which the report is built."""

    name: str
    cluster: str
    wave: int | None
    outcome: Outcome
    fingerprint: Verification
    upgrade_fingerprint: Verification
    backup: Backup
    full_backup: FinishedBackup
    rollback_package: RollbackPackage
    config: ConfigChanges
    handback: Handback
    scheduled_work: ScheduledWork
    swap: Swap
    findings: list[MarkedFinding]
    service: Facts  # the SERVICE_KEYS of fleet_service
    clients: ClientComparison
    timeline: list[Facts]


def report_nodes(hosts: Sequence[str], hostvars: HostVars, plan: PlanRecord) -> list[NodeResults]:
    """Return the nodes for the report, each with only the results that it has."""
    in_plan = {node["name"]: node for node in plan.get("nodes", ())}
    for finding in plan.get("findings", ()):
        if stops(finding) and finding["node"] in in_plan:  # even if it has its version, and responds
            in_plan[finding["node"]] = {**in_plan[finding["node"]], "state": "refused"}
    return [_report_node(host, hostvars[host], in_plan.get(host, {})) for host in hosts]


def refuse_lost_in_stage(nodes: Sequence[NodeResults], planned: Sequence[str], hostvars: HostVars) -> None:
    """Give an outcome to the planned nodes whose staging has neither succeeded nor failed."""
    for node in nodes:
        name = node["name"]
        if "outcome" not in node and name in planned and state_of(hostvars[name]) == State.NOT_READY:
            node["outcome"] = {"status": "refused", "phase": "stage", "reason": LOST_IN_STAGE}


def unfinished_nodes(hosts: Sequence[str]) -> list[NodeResults]:
    """Return the nodes for the report that stands until the run writes its own."""
    return [{"name": host, "outcome": {"status": "unknown", "reason": UNFINISHED}} for host in hosts]


def progress_nodes(hostvars: HostVars, plan: PlanRecord, under_way: Sequence[str]) -> list[NodeResults]:
    """Return the nodes for a report between two waves. In a large fleet, they have only the evidence for their status."""
    nodes: list[NodeResults] = []
    for entry in plan["nodes"]:
        name = entry["name"]
        facts = hostvars[name]
        if name in under_way:
            nodes.append(_node_without_result(name, facts, {"status": "unknown", "reason": UNFINISHED}))
        elif entry["state"] == "upgrade" and state_of(facts) == State.PENDING:
            nodes.append(_node_without_result(name, facts, {"status": "planned"}))
        elif is_large(plan["nodes"]):
            nodes.append(_report_node(name, ChainMap(DETAILS, facts), entry))  # type: ignore[arg-type]
        else:
            nodes.append(_report_node(name, facts, entry))
    return nodes


def _node_without_result(host: str, facts: Facts, outcome: Outcome) -> NodeResults:
    """Return a node whose change has not ended. Its full backup counts even if the run gets no further."""
    node: NodeResults = {"name": host, "outcome": outcome}
    if full_backup := finished_backup(facts):
        node["full_backup"] = full_backup
    return node


def blamed(failed_nodes: Sequence[str], remaining_hosts: Sequence[str]) -> list[str]:
    """Return the hosts that fail an unsuccessful playbook. If Ansible has lost all that failed, the first stands in."""
    failed = set(failed_nodes)
    return [host for host in remaining_hosts if host in failed] or [remaining_hosts[0]]


def _report_node(host: str, facts: Facts, plan_entry: PlanEntry) -> NodeResults:
    node: NodeResults = {"name": host}
    for key in ("cluster", "from", "to"):
        if key in plan_entry:
            node[key] = plan_entry[key]
    if "wave" in plan_entry:
        node["wave"] = plan_entry["wave"]
    for section in ("outcome", "upgrade_fingerprint", "backup", "config", "handback", "scheduled_work", "swap"):
        if facts.get(f"fleet_{section}"):
            node[section] = facts[f"fleet_{section}"]
    if full_backup := finished_backup(facts):
        node["full_backup"] = full_backup
    if facts.get("fleet_rollback_staged"):
        node["rollback_package"] = facts["fleet_rollback_staged"]

    if facts.get("fleet_findings"):  # the plan marks only its own
        node["findings"] = marked_findings(facts)
    if facts.get("fleet_fingerprint"):
        node["fingerprint"] = comparison(facts)
    if source := node.get("outcome", {}).get("source"):  # an earlier run made the change that this one verified
        node["from"] = source
    service: Service = facts.get("fleet_service") or {}
    if "compared" in service:
        node["service"] = {key: service[key] for key in SERVICE_KEYS if key in service}
        if "clients" in service:
            node["clients"] = service["clients"]

    if node.get("outcome", {}).get("status") in FAILURES:
        node["outcome"] = {**node["outcome"], "acceptable": acceptable_ids(facts)}
    if is_lost_in_hooks(facts):
        node["outcome"] = {**node["outcome"], "status": "unreachable", "reason": LOST_IN_HOOKS}
    if "outcome" not in node:
        if outcome := _implied_outcome(facts, plan_entry):
            node["outcome"] = outcome
    node["timeline"] = list(facts.get("fleet_timeline") or ())
    return node


def finished_backup(facts: Facts) -> FinishedBackup:
    """Return the host's full backup, or {} if it has none that counts."""
    if facts.get("fleet_backup_progress") != FINISHED:
        return {}
    return facts["fleet_full_backup"]


def marked_findings(facts: Facts) -> list[MarkedFinding]:
    """Return the host's findings, each with the key accepted."""
    settings: HostSettings = facts.get("fleet_request") or {}
    accepted = accepted_ids(settings.get("accept"))
    findings: list[Finding] = facts.get("fleet_findings", [])
    marked: list[MarkedFinding] = []
    for finding in findings:
        is_accepted = finding["severity"] == "blocker" and finding["id"] in accepted
        marked.append({**finding, "accepted": is_accepted})
    return marked


def _implied_outcome(facts: Facts, plan_entry: PlanEntry) -> Outcome:
    """Return the outcome of a host that has recorded none, or {} if its facts imply none."""
    if facts.get("fleet_entered"):  # Ansible runs no rescue for a lost connection
        return {"status": "unreachable", "phase": facts.get("fleet_phase_entered") or "gate", "reason": UNREACHABLE}
    if facts.get("fleet_staging_wave") and plan_entry.get("state") != "later":
        return not_started("held", "the run stopped before its wave")
    if plan_entry.get("state") == "nothing" and is_verified(facts):
        return nothing_to_do(plan_entry)
    return {}
