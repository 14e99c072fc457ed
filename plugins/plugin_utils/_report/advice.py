# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Builds the report's "What to do next" section."""

from __future__ import annotations

from collections.abc import Callable, Sequence

from ...module_utils._verdict import ACCEPT_PARTIAL
from .._records import Facts
from . import formatting as fmt
from . import status
from .handback import TITLE, handback
from .records import NodeReport

AGAIN = "Run the same playbook again: it inspects every node and resumes where this run stopped."

# After an upgrade, and after a rollback.
_NOTHING_LEFT = (
    "Nothing. Once you no longer need a rollback, free the disk space with dbfleet.upgrade.cleanup.",
    "Nothing. The backups stay on the nodes, and the same upgrade can be run again.",
)

_CHECK_FIRST = "Check first which version it runs and whether it serves."
_UNFINISHED = (
    "If the run is still active, wait: it replaces this report. Otherwise, check that the nodes are reachable."
)
_MOVED = "Nothing. The source keeps its data until you remove it."

# Held nodes only wait for one of these.
_FAILURES = tuple(name for name in status.BAD if name != "held")


class _Context:
    """The advice that depends on other nodes, computed once per report."""

    def __init__(self, nodes: Sequence[NodeReport], back: bool) -> None:
        self.back = back
        changed = [node for node in nodes if node["status"] == "failed" and status.was_changed(node)]
        lost = [node for node in nodes if node["status"] in ("unreachable", "unknown")]
        self.rollback = f"Not rolled back. {_CHECK_FIRST} To roll back: {_command('rollback', changed)}"
        self.recover = f"To restore the old version instead: {_command('recover', lost)}"
        # By cluster; None is the whole fleet.
        self.causes: dict[str | None, list[str]] = {None: []}
        for node in nodes:
            for cluster in {None, node["cluster"]} if node["status"] in _FAILURES else ():
                self.causes.setdefault(cluster, []).append(f"{node['name']} ({fmt.STATUS_LABELS[node['status']]})")


def advice(run: Facts, plan: Facts | None, nodes: Sequence[NodeReport]) -> list[Facts]:
    """Return the next steps as {nodes, status, steps}, the most urgent first; nodes with the same steps share an entry."""
    if status.is_provisional(plan, nodes):
        return [_general(_UNFINISHED, AGAIN)]
    context = _Context(nodes, status.is_rollback(plan))
    entries: dict[tuple[str, ...], Facts] = {}
    for node in nodes:
        if node["status"] in _STEPS and not _is_covered(node, run, plan):
            steps = _STEPS[node["status"]](node, context)
            entry = entries.setdefault(
                (node["status"], *steps), {"nodes": [], "status": node["status"], "steps": steps}
            )
            entry["nodes"].append(node["name"])
    general = _run_advice(run, plan, nodes)
    if warning := disk_warning(nodes):
        general = [*(entry for entry in general if entry["steps"][0] not in _NOTHING_LEFT), _general(warning)]
    if handback(nodes):
        general = [_general(*(step.removeprefix("Nothing. ") for step in entry["steps"])) for entry in general]
        update = _general(f"{TITLE}, as listed at the end of this report.")
        return [*general, *entries.values(), update] if entries else [update, *general]
    return [*general, *entries.values()]


def disk_warning(nodes: Sequence[NodeReport]) -> str:
    """Return the warning for changed nodes whose snapshot can fill their disk, or ""."""
    tight = [
        node["name"]
        for node in nodes
        if status.was_changed(node) and any(one["id"] == "snapshot-space" for one in node["findings"])
    ]
    if not tight:
        return ""
    return f"The snapshot can fill the disk of {fmt.names(tight)}. Run dbfleet.upgrade.cleanup as soon as you no longer need a rollback."


def _is_covered(node: NodeReport, run: Facts, plan: Facts | None) -> bool:
    """Return whether the advice for the whole run already covers a node."""
    if plan is None or plan["verdict"] == "refused":
        return node["status"] in ("held", "later") or bool(node["status"] == "refused" and _remedies(node["findings"]))
    return status.is_dry(run) and node["status"] == "later"


def _run_advice(run: Facts, plan: Facts | None, nodes: Sequence[NodeReport]) -> list[Facts]:
    """Return the next steps that belong to no single node."""
    if not nodes and plan is not None and plan["verdict"] != "refused":
        return [_general("Check the inventory, --limit and fleet_hosts: no host was selected.")]
    if plan is None and any(node["status"] == "unknown" for node in nodes):
        return []
    if plan is None:
        return [_general("Fix the planning error shown below or in the playbook's output.", AGAIN)]
    if plan["verdict"] == "refused":
        return [_general("Fix the errors and blockers.", *_remedies(plan["findings"]), AGAIN)]
    if status.is_dry(run) and any(node["status"] == "planned" for node in nodes):
        return [
            _general("Read the plan below. To apply it, run the playbook without --check and without fleet_plan_only.")
        ]
    if all(node["status"] in status.GOOD for node in nodes):
        if any(node["moves"] for node in nodes):
            return [_general(_MOVED)]
        return [_general(_NOTHING_LEFT[status.is_rollback(plan)])]
    return []


def _general(*steps: str) -> Facts:
    return {"nodes": [], "status": None, "steps": list(steps)}


def _remedies(findings: Sequence[Facts]) -> list[str]:
    """Return a step for each finding that stops a run."""
    steps = []
    for finding in findings:
        if status.stops(finding):
            where = f"{finding['node']}, " if finding.get("node") else ""
            remedy = fmt.clause(finding["remedy"] or finding["message"])
            may_accept = finding["severity"] == "blocker" and "fleet_accept" not in remedy
            accept = f" Or accept it: add {finding['id']} to fleet_accept." if may_accept else ""
            steps.append(f"{where}{finding['id']}: {remedy}.{accept}")
    return steps


def _command(playbook: str, nodes: Sequence[NodeReport]) -> str:
    """Return the playbook command for those nodes that can be rolled back."""
    names = ",".join(node["name"] for node in nodes if not node["one_way"])
    return f"ansible-playbook dbfleet.upgrade.{playbook} -e fleet_hosts={names}"


def _backup_location(node: NodeReport, context: _Context) -> str:
    """Describe where a node's backup and old package are."""
    kept = []
    backup, package = node["backup"] or {}, node["rollback_package"] or {}
    if backup.get("path"):
        kept.append(f"the backup in {backup['path']}" + ("" if backup["verified"] else " (not verified)"))
    if package.get("path"):
        kept.append(f"the {fmt.staged_kind(package)} of {package['version'] or 'the old version'} in {package['path']}")
    if kept:
        return f"Kept on the node: {' and '.join(kept)}."
    if context.back:
        return "The node's state directory holds the backup in backup/ and the old package in stage/."
    return "This run recorded no backup."


def _failed(node: NodeReport, context: _Context) -> list[str]:
    if node["phase"] == "always":
        return ["Only the always hook failed. Fix it and run the same playbook again, which repeats the hook."]
    if node["phase"] == "hold":
        return [
            "Only the hold failed. Fix the cause and run the upgrade playbook with the node's version and fleet_hold=true."
        ]
    if not status.was_changed(node):
        return ["Not changed. Fix the cause.", AGAIN]
    return [_not_rolled_back(node, context), _backup_location(node, context), f"Fix the cause. {AGAIN}"]


def _not_rolled_back(node: NodeReport, context: _Context) -> str:
    if node["one_way"]:
        return "Not rolled back, because the change is one-way."
    return _CHECK_FIRST if context.back else context.rollback


def _rolled_back(node: NodeReport, context: _Context) -> list[str]:
    return [f"Serving {node['from'] or 'the old version'} again. Fix the cause.", AGAIN]


def _unverified(node: NodeReport, context: _Context) -> list[str]:
    if node["data"] == "same":
        return ["The node serves all its data. Fix what its details report about the service or the package.", AGAIN]
    if node["data"] == "differs":
        return [
            "The node serves, but its data differs. Review the differences in its details.",
            _backup_location(node, context),
            AGAIN,
        ]
    if node["data"] == "partly":
        return [
            "The node serves, and the comparison found no difference, but it did not cover all data.",
            f"Fix what its details list as not compared, or add {ACCEPT_PARTIAL} to fleet_accept.",
            AGAIN,
        ]
    return ["The node serves, but its data was not compared. Keep its backup.", AGAIN]


def _rollback_failed(node: NodeReport, context: _Context) -> list[str]:
    if status.is_restored(node, context.back):
        return [
            "The old version was restored and started, but a later step failed. Check first whether the node serves clients.",
            _backup_location(node, context),
            AGAIN,
        ]
    return [
        "Fix this node first: assume that it is down. Read swap.log in the state directory on the node.",
        _backup_location(node, context),
        "Do not modify the backup. Restore the missing files manually and start the service.",
        f"When the node serves again, {AGAIN[0].lower()}{AGAIN[1:]}",
    ]


def _lost(node: NodeReport, context: _Context) -> list[str]:
    kept = [_backup_location(node, context)] if status.was_changed(node) else []
    steps = ["Restore the connection to the node.", *kept, AGAIN]
    if context.back or node["one_way"]:
        return steps
    return [*steps, context.recover]


def _held(node: NodeReport, context: _Context) -> list[str]:
    everyone = context.causes[None]
    own = context.causes.get(node["cluster"]) if node["cluster"] else None
    causes = fmt.names(own or everyone or ["-"])
    if own:
        return [f"Not changed: {causes} stopped the cluster {node['cluster']}. Fix that first.", AGAIN]
    return [f"Not changed. Fix {causes} first." if everyone else "Not changed.", AGAIN]


def _refused(node: NodeReport, context: _Context) -> list[str]:
    return [*(_remedies(node["findings"]) or ["Not changed. Fix the cause."]), AGAIN]


def _later(node: NodeReport, context: _Context) -> list[str]:
    if status.missed_deadline(node):
        return ["Not started before fleet_deadline. Run the same playbook again with a new deadline."]
    return ["Postponed by fleet_pause_after. Run the same playbook again to continue."]


def _waiting(node: NodeReport, context: _Context) -> list[str]:
    return [f"{fmt.clause(node['reason'])}.", AGAIN]


_STEPS: dict[str, Callable[[NodeReport, _Context], list[str]]] = {
    "rollback_failed": _rollback_failed,
    "failed": _failed,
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
