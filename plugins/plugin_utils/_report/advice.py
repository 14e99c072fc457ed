# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Builds the report's "What to do next" section.

An interrupted server comes first, and no entry then simply advises another run. Continuous queries that have
stopped come next.
Advice for the whole run follows: for a missing or refused plan, a dry run, a success, or a snapshot that can fill
a disk. Then every node with a bad status, a postponement or a wait gets the steps for that status, unless the advice
for the run covers it. Nodes with the same status and steps share an entry. The reminder to update the configuration
management comes last if any node has steps, and first otherwise.

A printed rollback or recovery command never names a node whose change is one-way.
"""

from __future__ import annotations

from collections.abc import Callable, Sequence

from ...module_utils._evidence import REJECTED
from ...module_utils._verdict import ACCEPT_PARTIAL
from .._records.change import CLUSTER_REFUSED
from . import fold, interruptions, out_of_service, status, stopped_queries
from . import formatting as fmt
from .full_backup import last_resort, restore_command
from .handback import TITLE, handback
from .records import Advice, NodeFinding, NodeReport, PlanFindingReport, PlanReport, RunDetails

ROLLOUTS_DIFFER = "rollouts-differ"
"""The finding whose remedy is one of the rollbacks that a run could mean."""

CLUSTER_MIXED = "cluster-mixed"
"""The finding that names the members of a cluster which an upgrade leaves on their version."""

# The console looks for these parts in the steps, which report.json stores as text.
SAME_PLAYBOOK = "the same playbook again"
NOTHING = "Nothing. "

_RUN_AGAIN = f"{SAME_PLAYBOOK}: it inspects every node and resumes where this run stopped."
AGAIN = f"Run {_RUN_AGAIN}"

_AFTER_UPGRADE = NOTHING + "Once you no longer need a rollback, free the disk space with dbfleet.upgrade.cleanup."
_AFTER_ONE_WAY = NOTHING + "Once you no longer need the backups, free the disk space with dbfleet.upgrade.cleanup."
_AFTER_CONVERSION = (
    NOTHING
    + "Only dbfleet.upgrade.restore can undo the conversion of the data, without the writes since the full backup."
    " dbfleet.upgrade.cleanup frees the disk space, and removes a full backup in the state directory."
)
_AFTER_ROLLBACK = NOTHING + "Once you no longer need any backup or snapshot on the nodes, run dbfleet.upgrade.cleanup."
_AFTER_RESTART = NOTHING + "The same command restarts no node again."
_AFTER_MIGRATION = NOTHING + "The source keeps its data until you remove it."

UPDATE_OWNERS = f"{TITLE}, as listed at the end of this report."

_CHECK_FIRST = "Check first which version it runs and whether it serves."
_FIND_CAUSE = "Find the cause in the service's log, or in swap.log in the node's state directory, and fix it."
_UNFINISHED = (
    "If the run is still active, wait: it replaces this report. Otherwise, check that the nodes are reachable."
)


class _Context:
    """The advice that depends on other nodes, computed once per report."""

    def __init__(self, nodes: Sequence[NodeReport], is_rollback: bool, absent: Sequence[str]) -> None:
        self.is_rollback = is_rollback
        self.absent = set(absent)  # a section of their own has their command
        changed = [node for node in nodes if node["status"] == "failed" and status.was_changed(node)]
        lost = [node for node in nodes if node["status"] in ("unreachable", "unknown")]
        self.rollback_step = f"Not rolled back. {_CHECK_FIRST} To roll back: {_command('rollback', changed)}"
        relapsed = [node for node in nodes if node["status"] == "relapsed"]
        self.relapse_step = f"To roll back instead: {_command('rollback', relapsed)}"
        self.recover_step = f"To restore the old version instead: {_command('recover', lost)}"

        # The nodes for which others are held back, each as "name (status)".
        self.failures: list[str] = []
        self.failures_by_cluster: dict[str, list[str]] = {}
        for node in nodes:
            if node["status"] not in status.FAILURES:
                continue
            failure = f"{node['name']} ({fmt.STATUS_LABELS[node['status']]})"
            if node["planned"] != "refused":  # the plan went on without such a node
                self.failures.append(failure)
            if node["cluster"]:
                self.failures_by_cluster.setdefault(node["cluster"], []).append(failure)


def advice(run: RunDetails, plan: PlanReport | None, nodes: Sequence[NodeReport]) -> list[Advice]:
    """Return the next steps, the most urgent first."""
    entries = _entries(run, plan, nodes)
    if steps := stopped_queries.steps(nodes):
        for entry in entries:
            entry["steps"] = [step.removeprefix(NOTHING) for step in entry["steps"]]
        entries.insert(0, _general_entry(steps))
    interrupted = interruptions.hosts(nodes)
    if not interrupted:
        return entries
    for entry in entries:
        entry["steps"] = [step.removeprefix(NOTHING) for step in entry["steps"] if step != AGAIN]
    return [_general_entry([f"{fmt.hosts(interrupted)}: {interruptions.STEP}"]), *entries]


def _entries(run: RunDetails, plan: PlanReport | None, nodes: Sequence[NodeReport]) -> list[Advice]:
    if status.is_provisional(plan, nodes):
        return [_general_entry([_UNFINISHED, AGAIN])]
    if run["unfinished"]:
        failed = [node for node in nodes if node["status"] in status.FAILURES and node["status"] != "unknown"]
        return [_general_entry([_UNFINISHED, AGAIN]), *_node_entries(run, plan, failed)]

    run_steps = _run_steps(run, plan, nodes)
    has_upgraded = run_steps in ([_AFTER_UPGRADE], [_AFTER_ONE_WAY], [_AFTER_CONVERSION])
    warning = "" if status.is_restart(plan) else disk_warning(nodes)  # a restart removes its snapshot
    if warning and run_steps in ([_AFTER_UPGRADE], [_AFTER_ROLLBACK]):
        run_steps = []
    if has_upgraded:
        run_steps += last_resort(nodes)
    has_handback = bool(handback(nodes))
    if has_handback or run["out_of_service"]:
        run_steps = [step.removeprefix(NOTHING) for step in run_steps]

    entries = []
    if run_steps:
        entries.append(_general_entry(run_steps))
    if warning:
        entries.append(_general_entry([warning]))
    node_entries = _node_entries(run, plan, nodes)
    entries += node_entries
    if not has_handback:
        return entries

    reminder = _general_entry([UPDATE_OWNERS])
    if node_entries:
        return [*entries, reminder]
    return [reminder, *entries]


def disk_warning(nodes: Sequence[NodeReport]) -> str:
    """Return the warning for changed nodes whose snapshot can fill their disk, or ""."""
    at_risk = [node["name"] for node in nodes if status.was_changed(node) and _lacks_snapshot_space(node)]
    if not at_risk:
        return ""
    return (
        f"The snapshot can fill the disk of {fmt.names(at_risk)}. "
        "Run dbfleet.upgrade.cleanup as soon as you no longer need a rollback."
    )


def _lacks_snapshot_space(node: NodeReport) -> bool:
    return any(finding["id"] == "snapshot-space" for finding in node["findings"])


def _general_entry(steps: list[str]) -> Advice:
    return {"nodes": [], "status": None, "steps": steps}


def _run_steps(run: RunDetails, plan: PlanReport | None, nodes: Sequence[NodeReport]) -> list[str]:
    """Return the next steps that belong to no single node."""
    if plan is None:
        if any(node["status"] == "unknown" for node in nodes):
            return []
        return ["Fix the planning error. The playbook's output has its details.", AGAIN]
    if choices := rollback_choices(plan):
        return choices
    if status.is_refused(plan):
        if remedies := plan_remedies(plan):
            return ["Fix the errors and blockers.", *remedies, AGAIN]
        return ["Fix the cause.", AGAIN]
    if not nodes:
        return ["Check the inventory, --limit and fleet_hosts: no host was selected."]
    if status.is_dry(run) and any(node["status"] == "planned" for node in nodes):
        how = "without fleet_plan_only, and set fleet_plan to the plan.json in the report's directory"
        if run["check"]:  # it saves no plan
            how = "without --check and without fleet_plan_only"
        return [
            f"Review the plan. To apply it, run the playbook {how}."
            " That run makes further checks before it changes a node."
        ]
    if not all(node["status"] in status.GOOD for node in nodes):
        return []
    if status.is_restart(plan):
        return [_AFTER_RESTART]
    if any(node["moves"] for node in nodes):
        return [_AFTER_MIGRATION]
    if status.is_rollback(plan):
        return _undo_steps(nodes) or [_AFTER_ROLLBACK]
    if steps := _steps_for_other_members(nodes):
        return steps
    if any(node["one_way"] for node in nodes):
        return [_AFTER_ONE_WAY]
    converted = [node for node in nodes if _has_converted(node)]
    if any(node["full_backup"] for node in converted):
        return [_AFTER_CONVERSION]
    return [_AFTER_ONE_WAY if converted else _AFTER_UPGRADE]


def rollback_choices(plan: PlanReport) -> list[str]:
    """Return the command for each rollout that a refused rollback could undo."""
    return [finding["remedy"] or "" for finding in plan["findings"] if finding["id"] == ROLLOUTS_DIFFER]


def _steps_for_other_members(nodes: Sequence[NodeReport]) -> list[str]:
    """Return a step for each cluster that is only partly upgraded. It still needs its rollback, so no cleanup is due."""
    in_run = {node["name"] for node in nodes}  # a merged report may have the members that one of its runs left out
    steps = []
    for node in nodes:
        for finding in node["findings"]:
            if finding["id"] == CLUSTER_MIXED and not in_run.issuperset(finding["subjects"]):
                steps.append(f"{fmt.clause(finding['message'])}. {fmt.clause(finding['remedy'])}.")
    return list(dict.fromkeys(steps))


def _undo_steps(nodes: Sequence[NodeReport]) -> list[str]:
    """Return the commands for the nodes whose last change is a restore."""
    remedies = []
    for node in nodes:
        remedies += [finding["remedy"] for finding in node["findings"] if finding["id"] == "restore-replaces"]
    return [f"A rollback leaves a restore as it is; {remedy}" for remedy in dict.fromkeys(remedies)]


def _has_converted(node: NodeReport) -> bool:
    return any(finding["id"] == "format-one-way" for finding in node["findings"])


def _is_irreversible(node: NodeReport) -> bool:
    """Return whether the change is one-way, or a version that converts the data has started."""
    is_swapped = node["swap"] is not None and node["swap"]["outcome"] in ("swapped", "unchanged")
    has_started = is_swapped or node["status"] == "relapsed"
    return node["one_way"] or (has_started and _has_converted(node))


def _node_entries(run: RunDetails, plan: PlanReport | None, nodes: Sequence[NodeReport]) -> list[Advice]:
    """Return the steps of single nodes. Nodes with the same status and steps share an entry."""
    context = _Context(nodes, status.is_rollback(plan), out_of_service.hosts(run["out_of_service"]))
    entries: dict[tuple[str, ...], Advice] = {}
    for node in nodes:
        steps_for = _STEPS_BY_STATUS.get(node["status"])
        if status.is_restart(plan) and node["status"] in _AFTER_A_STOP and node["phase"] != "always":
            steps_for = _unfinished_restart
        if steps_for is None or _is_covered(node, run, plan):
            continue
        steps = steps_for(node, context)
        key = (node["status"], *steps)
        if key not in entries:
            entries[key] = {"nodes": [], "status": node["status"], "steps": steps}
        entries[key]["nodes"].append(node["name"])
    return list(entries.values())


def _is_covered(node: NodeReport, run: RunDetails, plan: PlanReport | None) -> bool:
    """Return whether the advice for the whole run already covers a node."""
    is_unchanged = node["status"] in ("refused", "held", "failed") and not status.was_changed(node)
    if is_unchanged and interruptions.among(node["findings"]):
        return True
    if plan is None or status.is_refused(plan):
        if plan and rollback_choices(plan):
            return True
        if node["status"] == "refused":
            return any(status.stops(finding) for finding in node["findings"])
        return node["status"] in ("held", "later")
    return status.is_dry(run) and node["status"] == "later"


def plan_remedies(plan: PlanReport, offers_accept: bool = True) -> list[str]:
    """Return each remedy of the findings that stop a plan once, with its nodes."""
    stopping = [finding for finding in plan["findings"] if status.stops(finding)]
    steps = []
    if fold.is_large(plan["nodes"]):
        for group in fold.findings(stopping):
            remedy = group.example(group.first["remedy"] or group.first["message"])
            example: PlanFindingReport = {**group.first, "remedy": remedy}
            steps.append(_remedy(example, group.nodes, offers_accept))
        return steps

    alike: dict[tuple[str | None, ...], list[PlanFindingReport]] = {}
    for finding in stopping:
        key = (finding["id"], finding["severity"], finding["remedy"] or finding["message"])
        alike.setdefault(key, []).append(finding)
    for findings in alike.values():
        steps.append(_remedy(findings[0], [finding["node"] for finding in findings], offers_accept))
    return steps


def _remedies(findings: Sequence[NodeFinding]) -> list[str]:
    """Return a step for each finding that stops a run."""
    return [_remedy(finding, nodes=[]) for finding in findings if status.stops(finding)]


def _remedy(finding: NodeFinding, nodes: Sequence[str | None], offers_accept: bool = True) -> str:
    names = [name for name in dict.fromkeys(nodes) if name]  # a finding about the whole run has no node
    remedy = fmt.clause(finding["remedy"] or finding["message"])
    step = f"{finding['id']}: {remedy}."
    if names:
        step = f"{fmt.hosts(names)}, {step}"
    can_accept = finding["severity"] == "blocker" and finding["id"] != "node-unreachable"
    if offers_accept and can_accept and "fleet_accept" not in remedy:
        host = names[0] if len(names) == 1 else "HOST"
        step += f" Or accept it: add {finding['id']}@{host} to fleet_accept."
    return step


def _command(playbook: str, nodes: Sequence[NodeReport]) -> str:
    """Return the playbook command for those nodes that can be rolled back."""
    names = ",".join(node["name"] for node in nodes if not _is_irreversible(node))
    return f"ansible-playbook dbfleet.upgrade.{playbook} -e fleet_hosts={names} -i INVENTORY"


def _backup_location(node: NodeReport, context: _Context) -> str:
    """Describe what a node can return to."""
    kept = _kept_on_node(node, context)
    backup = node["full_backup"]
    if not backup:
        return kept
    if not node["backup"] and not node["rollback_package"]:
        kept = f"The full backup is in {backup['path']}."
    return f"{kept} As a last resort, return to the full backup, without the writes since: {restore_command(backup)}"


def _kept_on_node(node: NodeReport, context: _Context) -> str:
    """Describe where a node's backup and old package are."""
    kept = []
    backup = node["backup"]
    if backup and backup["path"]:
        caveat = "" if backup["verified"] else " (not verified)"
        kept.append(f"the backup in {backup['path']}{caveat}")
    package = node["rollback_package"]
    if package and package["path"]:
        kept.append(f"the {fmt.staged_kind(package)} of {package['version'] or 'the old version'} in {package['path']}")
    if kept:
        return f"Kept on the node: {' and '.join(kept)}."
    if context.is_rollback:
        return "The node's state directory holds the backup in backup/ and the old package in stage/."
    return "This run recorded no backup."


# The steps for each status.


def _failed(node: NodeReport, context: _Context) -> list[str]:
    if node["phase"] == "always":
        return [f"Only the always hook failed. Fix it and run {SAME_PLAYBOOK}, which repeats the hook."]
    if node["phase"] == "hold":
        return [
            "Only the hold failed. Fix the cause and run the upgrade playbook with the node's version and fleet_hold=true."
        ]
    if not status.was_changed(node):
        return ["Not changed. Fix the cause.", AGAIN]

    if _is_irreversible(node):
        first_step = "Not rolled back, because the change is one-way."
    elif context.is_rollback:
        first_step = _CHECK_FIRST
    else:
        first_step = context.rollback_step
    return [first_step, _backup_location(node, context), f"Fix the cause. {AGAIN}"]


def _unfinished_restart(node: NodeReport, context: _Context) -> list[str]:
    """Return the steps after a restart that has not succeeded. It has no backup and no rollback."""
    if node["status"] in ("unreachable", "unknown"):
        return ["Restore the connection to the node.", AGAIN]
    if not status.was_changed(node):
        return ["Not restarted. Fix the cause.", AGAIN]
    if node["phase"] == "while_stopped":
        return [f"The server is in service. Fix the hook and run {SAME_PLAYBOOK}, which repeats the restart with it."]
    return [f"Check first whether it serves. {_FIND_CAUSE}", *_remedies(node["findings"]), AGAIN]


def _relapsed(node: NodeReport, context: _Context) -> list[str]:
    if rejections := _remedies([finding for finding in node["findings"] if finding["id"] == REJECTED]):
        steps = ["Its version has changed, and it has been left as it is.", *rejections, AGAIN]
    else:
        steps = [
            f"It was healthy after its change, and has been left as it is. {_CHECK_FIRST}",
            "Find the cause in the service's log, fix it, and start the service.",
            f"When the node is healthy, run {_RUN_AGAIN}",
        ]
        if not context.is_rollback:
            steps.append("After a crash, that run stops with node-relapsed, and shows how to accept that one crash.")
    if not context.is_rollback and not _is_irreversible(node) and not node["moves"]:
        steps.append(context.relapse_step)
    return steps


def _rolled_back(node: NodeReport, context: _Context) -> list[str]:
    return [f"Serving {node['from'] or 'the old version'} again. Fix the cause.", AGAIN]


def _unverified(node: NodeReport, context: _Context) -> list[str]:
    if node["data"] == "same":
        serves = "The node serves." if node["accepted_loss"] else "The node serves all its data."
        return [f"{serves} Fix what the report says about the service or the package.", AGAIN]
    if node["data"] == "differs":
        return [
            "The node serves, but its data differs. Review the differences in the report.",
            _backup_location(node, context),
            AGAIN,
        ]
    if node["data"] == "partly":
        return [
            "The node serves, and the comparison found no difference, but it did not cover all data.",
            f"Fix what the report lists as not compared, or add {ACCEPT_PARTIAL} to fleet_accept.",
            AGAIN,
        ]
    return ["The node serves, but its data was not compared. Keep its backup.", AGAIN]


def _rollback_failed(node: NodeReport, context: _Context) -> list[str]:
    if status.is_restored(node, context.is_rollback):
        return [
            "The old version was restored and started, but a later step failed. Check first whether the node serves clients.",
            _backup_location(node, context),
            AGAIN,
        ]
    if status.was_reversed(node, context.is_rollback):
        return [
            "The new version was started again. Check first whether the node serves clients.",
            _FIND_CAUSE,
            _backup_location(node, context),
            AGAIN,
        ]
    return [
        f"Fix this node first: assume that it is down. {_FIND_CAUSE}",
        _backup_location(node, context),
        "Do not modify the backup. If no version can be started, docs/troubleshooting.md explains how to restore the data.",
        AGAIN,
    ]


def _lost(node: NodeReport, context: _Context) -> list[str]:
    steps = ["Restore the connection to the node."]
    if status.was_changed(node):
        steps.append(_backup_location(node, context))
    steps.append(AGAIN)
    if not context.is_rollback and not _is_irreversible(node) and node["name"] not in context.absent:
        steps.append(context.recover_step)
    return steps


def _held(node: NodeReport, context: _Context) -> list[str]:
    cluster = node["cluster"]
    if cluster in context.failures_by_cluster:
        failures = fmt.names(context.failures_by_cluster[cluster])
        return [f"Not changed: {failures} stopped the cluster {cluster}. Fix that first.", AGAIN]
    if context.failures:
        return [f"Not changed. Fix {fmt.names(context.failures)} first.", AGAIN]
    return ["Not changed.", AGAIN]


def _refused(node: NodeReport, context: _Context) -> list[str]:
    remedies = _remedies(node["findings"])
    if remedies:
        return [*remedies, AGAIN]
    if node["reason_kind"] == CLUSTER_REFUSED:
        return ["Not changed, because another node of its cluster was refused. Fix that node.", AGAIN]
    return ["Not changed. Fix the cause.", AGAIN]


def _later(node: NodeReport, context: _Context) -> list[str]:
    if status.missed_deadline(node):
        return [
            f"Postponed by fleet_deadline. Run {SAME_PLAYBOOK} to continue. If the deadline is a date, set a new one."
        ]
    if node["phase"] == "gate":
        return [f"Postponed. Run {SAME_PLAYBOOK} to continue."]
    return [f"Postponed by fleet_pause_after. Run {SAME_PLAYBOOK} to continue."]


def _waiting(node: NodeReport, context: _Context) -> list[str]:
    return [f"{fmt.clause(node['reason'])}.", AGAIN]


_AFTER_A_STOP = ("failed", "relapsed", "unreachable", "unknown", "unverified")
_STEPS_BY_STATUS: dict[str, Callable[[NodeReport, _Context], list[str]]] = {
    "rollback_failed": _rollback_failed,
    "failed": _failed,
    "relapsed": _relapsed,
    "unreachable": _lost,
    "unknown": _lost,
    "rollback_unverified": _unverified,
    "unverified": _unverified,
    "rolled_back": _rolled_back,
    "refused": _refused,
    "held": _held,
    "later": _later,
    "waiting": _waiting,
}
