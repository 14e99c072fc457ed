# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Collects each node's results for the report."""

from __future__ import annotations

from collections import ChainMap
from collections.abc import Sequence
from typing import Any, Final

from .._records import Facts, HostVars
from .._records.change import Outcome, Service
from .._records.plan import PlanEntry, PlanRecord
from .._records.run import HostSettings
from .._report.fold import is_large
from .._report.status import stops
from .outcome import accepted_ids, comparison
from .rollout import State, not_started
from .waves import is_verified, nothing_to_do, state_of

UNREACHABLE = "The connection was lost during the change. A step that had started on the node continues there."
UNFINISHED = (
    "The run has not reported a result. It is still running, was interrupted, or lost the connection to every host."
)

REPORTED = {
    "outcome": "fleet_outcome",
    "upgrade_fingerprint": "fleet_upgrade_fingerprint",
    "backup": "fleet_backup",
    "rollback_package": "fleet_rollback_staged",
    "config": "fleet_config",
    "handback": "fleet_handback",
    "scheduled_work": "fleet_scheduled_work",
    "swap": "fleet_swap",
    "findings": "fleet_findings",
}
"""Key of the report's node, and the fact that holds it."""
SERVICE_KEYS: Final = ("compared", "not_compared", "not_checked", "changes")
DETAILS = dict.fromkeys(
    ("fleet_backup", "fleet_rollback_staged", "fleet_config", "fleet_handback", "fleet_swap", "ansible_facts")
)
"""Hides the facts that are costly to read before every wave."""


def report_nodes(hosts: Sequence[str], hostvars: HostVars, plan: PlanRecord) -> list[dict[str, Any]]:
    """Return the nodes for the report, each with only the results that it has."""
    in_plan = {node["name"]: node for node in plan.get("nodes", ())}
    for finding in plan.get("findings", ()):
        if stops(finding) and finding["node"] in in_plan:  # even if it has its version, and responds
            in_plan[finding["node"]] = {**in_plan[finding["node"]], "state": "refused"}
    return [_report_node(host, hostvars[host], in_plan.get(host, {})) for host in hosts]


def unfinished_nodes(hosts: Sequence[str]) -> list[dict[str, Any]]:
    """Return the nodes for the report that stands until the run writes its own."""
    return [{"name": host, "outcome": {"status": "unknown", "reason": UNFINISHED}} for host in hosts]


def progress_nodes(hostvars: HostVars, plan: PlanRecord, under_way: Sequence[str]) -> list[dict[str, Any]]:
    """Return the nodes for a report between two waves. In a large fleet, they have only the evidence for their status."""
    nodes = []
    for entry in plan["nodes"]:
        name = entry["name"]
        facts = hostvars[name]
        if name in under_way:
            nodes.append({"name": name, "outcome": {"status": "unknown", "reason": UNFINISHED}})
        elif entry["state"] == "upgrade" and state_of(facts) == State.PENDING:
            nodes.append({"name": name, "outcome": {"status": "planned"}})
        elif is_large(plan["nodes"]):
            nodes.append(_report_node(name, ChainMap(DETAILS, facts), entry))  # type: ignore[arg-type]
        else:
            nodes.append(_report_node(name, facts, entry))
    return nodes


def blamed(failed_nodes: Sequence[str], remaining_hosts: Sequence[str]) -> list[str]:
    """Return the hosts that fail an unsuccessful playbook. If Ansible has lost all that failed, the first stands in."""
    failed = set(failed_nodes)
    return [host for host in remaining_hosts if host in failed] or [remaining_hosts[0]]


def _report_node(host: str, facts: Facts, plan_entry: PlanEntry) -> dict[str, Any]:
    node: dict[str, Any] = {"name": host}
    for key in ("cluster", "wave", "from", "to"):
        if key in plan_entry:
            node[key] = plan_entry[key]
    for key, fact in REPORTED.items():
        if facts.get(fact):
            node[key] = facts[fact]

    if "findings" in node:  # the plan marks only its own
        node["findings"] = _marked_findings(facts)
    if facts.get("fleet_fingerprint"):
        node["fingerprint"] = comparison(facts)
    if source := node.get("outcome", {}).get("source"):  # an earlier run made the change that this one verified
        node["from"] = source
    service: Service = facts.get("fleet_service") or {}
    if "compared" in service:
        node["service"] = {key: service[key] for key in SERVICE_KEYS if key in service}
        if "clients" in service:
            node["clients"] = service["clients"]

    if "outcome" not in node:
        if outcome := _implied_outcome(facts, plan_entry):
            node["outcome"] = outcome
    node["timeline"] = latest_timeline(facts)
    return node


def _marked_findings(facts: Facts) -> list[Facts]:
    """Return the host's findings, each with the key accepted."""
    settings: HostSettings = facts.get("fleet_wish") or {}
    accepted = accepted_ids(settings.get("accept"))
    marked: list[Facts] = []
    for finding in facts["fleet_findings"]:
        is_accepted = finding["severity"] == "blocker" and finding["id"] in accepted
        marked.append({**finding, "accepted": is_accepted})
    return marked


def _implied_outcome(facts: Facts, plan_entry: PlanEntry) -> Outcome:
    """Return the outcome of a host that has recorded none, or {} if its facts imply none."""
    if facts.get("fleet_entered"):  # Ansible runs no rescue for a lost connection
        return {"status": "unreachable", "phase": facts.get("fleet_phase_entered") or "gate", "reason": UNREACHABLE}
    if facts.get("fleet_staging_wave"):
        return not_started("held", "the run stopped before its wave")
    if plan_entry.get("state") == "nothing" and is_verified(facts):
        return nothing_to_do(plan_entry)
    return {}


def latest_timeline(facts: Facts) -> list[Facts]:
    """Return the newer copy of fleet_timeline: a task of node_journal sets ansible_facts, and a step a variable."""
    ansible_facts = facts.get("ansible_facts") or {}
    from_task = list(ansible_facts.get("fleet_timeline") or ())
    from_step = list(facts.get("fleet_timeline") or ())
    return max(from_task, from_step, key=_event_times)


def _event_times(timeline: Sequence[Facts]) -> list[float]:
    """Return the times at which phases started and ended, newest first."""
    times = []
    for phase in timeline:
        times += [phase[key] for key in ("started", "ended") if phase.get(key)]
    return sorted(times, reverse=True)
