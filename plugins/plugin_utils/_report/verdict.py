# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Builds the verdict at the top of a report. It claims only what was verified."""

from __future__ import annotations

import re
from collections.abc import Sequence

from ...module_utils._errors import split_remedy
from ...module_utils._text import plural
from ...module_utils._verdict import RESTORED, depth
from .._records import Facts
from . import formatting as fmt
from . import status
from .normalize import HOOKS
from .records import NodeReport

Nodes = Sequence[NodeReport]

# Singular and plural.
_FAILURES = {
    "rollback_failed": ("failed and could not be rolled back", "failed and could not be rolled back"),
    "failed": ("failed", "failed"),
    "unreachable": ("could not be reached", "could not be reached"),
    "unknown": ("is in an unknown state", "are in an unknown state"),
    "rollback_unverified": ("was rolled back and serves", "were rolled back and serve"),
    "unverified": ("serves", "serve"),
    "rolled_back": ("was rolled back and serves", "were rolled back and serve"),
    "refused": ("was refused", "were refused"),
    "held": ("was held back", "were held back"),
}
_RESTORED_ONLY = (
    "has the old version again, but did not finish its rollback",
    "have the old version again, but did not finish their rollback",
)

# Verification results, strongest first.
_NODE_CLAIMS = {
    "verified": ("passed data verification", "passed data verification"),
    "responds": ("responds", "respond"),
}
_DATA_CLAIMS = {
    "restored": "the data is that of the restored snapshot, without the changes made since the upgrade",
    "counts": "the number of values is unchanged (the values themselves were not compared)",
    "servers": "the backend servers are up as before",
    "other": "the comparison found no difference",
    "partly": "the data was only partly compared, which was accepted",
    "differs": "the data differs, which was accepted",
    "series": "metadata and series are unchanged (points were not compared)",
    "metadata": "the metadata is unchanged (points were not compared)",
}
_UNVERIFIED = {"differs": "differs", "partly": "was only partly compared", "not_compared": "was not compared"}
# Redundant after the phrases above.
PARTIAL_PREFIX = re.compile(r"^The data was (only partly|not) compared\. ?")


def is_ok(plan: Facts | None, nodes: Nodes) -> bool:
    """Return whether every node has positive evidence of its planned result."""
    if not nodes or plan is None or plan["verdict"] not in ("go", "nothing"):
        return False
    return all(node["status"] in (*status.GOOD, *status.WAITING) for node in nodes)


def verdict(run: Facts, plan: Facts | None, nodes: Nodes) -> str:
    """Return the verdict on a run as one sentence, or a few short ones."""
    if status.is_provisional(plan, nodes):
        return f"The state of {_names(nodes)} is unknown{_because(nodes[0]['reason'])}"
    untouched = not any(node["status"] in ("done", "unknown") or status.was_changed(node) for node in nodes)
    if plan is None and untouched:
        return "No plan could be made, so nothing was changed" + _because(_worst_reason(nodes))
    if plan is not None and plan["verdict"] == "refused" and untouched:
        return "The plan was refused, so nothing was changed" + _because(plan["verdict_reason"] or _worst_reason(nodes))
    if not nodes:
        return "No node was selected: nothing was changed or verified."
    back = status.is_rollback(plan)
    start = _dry_run(run, nodes, back) if status.is_dry(run) and not _with_status(nodes, "done") else None
    if is_ok(plan, nodes):
        return f"{start}." if start else _success(nodes, back)
    return _failure(nodes, back, start or _progress(nodes, back))


def _because(reason: str | None) -> str:
    """Return the end of a sentence: the reason without its remedy."""
    return f": {fmt.clause(split_remedy(reason)[0])}." if reason else "."


def _worst_reason(nodes: Nodes) -> str | None:
    """Return the reason of the first node that stopped the run, ignoring held nodes."""
    stopped = [node for node in nodes if node["status"] in status.BAD and node["status"] != "held" and node["reason"]]
    return f"{stopped[0]['name']}: {stopped[0]['reason']}" if stopped else None


def _with_status(nodes: Nodes, *wanted: str) -> list[NodeReport]:
    return [node for node in nodes if node["status"] in wanted]


def _verb(nodes: Nodes, singular: str, plural: str) -> str:
    return singular if len(nodes) == 1 else plural


def _names(nodes: Nodes) -> str:
    """Name a few nodes, or count them."""
    found = [node["name"] for node in nodes]
    return fmt.names(found) if len(found) <= fmt.FEW else plural(len(found), "node")


def _fraction(subset: Nodes, nodes: Nodes) -> str:
    return str(nodes[0]["name"]) if len(nodes) == 1 else f"{len(subset)} of {plural(len(nodes), 'node')}"


def _target(nodes: Nodes) -> str:
    """Return the nodes' target, such as "InfluxDB 1.4.3"."""
    found = fmt.target_versions(nodes)
    if len({fmt.target(node) for node in nodes}) == 1 and found:
        return found
    return f"the version planned for {_verb(nodes, 'it', 'them')}{f' ({found})' if found else ''}"


def _success(nodes: Nodes, back: bool) -> str:
    done, unchanged, waiting = (_with_status(nodes, name) for name in ("done", "nothing", "waiting"))
    later = _with_status(nodes, "planned", "later")
    parts = [_done(done, nodes, back)] if done else []
    if unchanged:
        parts.append(_also_unchanged(unchanged, done, back) if done else _all_unchanged(unchanged, nodes, back))
    if waiting:
        reasons = dict.fromkeys(fmt.clause(node["reason"]) for node in waiting)
        parts.append(f"{_names(waiting)} {_verb(waiting, 'waits', 'wait')} for you: {'; '.join(reasons)}")
    verb = _verb(later, "is", "are")
    rest = f" {plural(len(later), 'node')} {verb} postponed{_by_deadline(later)}." if later else ""
    return f"{'; '.join(parts) or 'Nothing was changed'}.{rest}"


def _by_deadline(later: Nodes) -> str:
    return " by fleet_deadline" if any(map(status.missed_deadline, later)) else ""


def _done(done: Nodes, nodes: Nodes, back: bool) -> str:
    if any(node["moves"] for node in done):
        return _moved(done)
    # Recovery finishes a one-way change.
    undone = back and not any(node["one_way"] for node in done)
    verb = _verb(done, "is back on", "are back on") if undone else _verb(done, "runs", "run")
    return f"{_fraction(done, nodes)} {verb} {_target(done)}{_verified(done)}"


def _moved(done: Nodes) -> str:
    if all(map(status.is_fully_verified, done)):
        if any(node["fingerprint"] and node["fingerprint"]["before"].get("unselected") for node in done):
            return f"The selected databases of {_names(done)} are in {fmt.target_versions(done)}"
        return f"All data of {_names(done)} is in {fmt.target_versions(done)}"
    return f"{_names(done)} {_verb(done, 'was', 'were')} migrated to {fmt.target_versions(done)}{_verified(done)}"


def _all_unchanged(unchanged: Nodes, nodes: Nodes, back: bool) -> str:
    if back:
        verb = _verb(unchanged, "runs", "run")
        return f"There was nothing to undo: {_names(unchanged)} {verb} {_target(unchanged)}{_verified(unchanged)}"
    if any(node["moves"] for node in unchanged):
        return f"The data of {_names(unchanged)} was already migrated; nothing was changed"
    return f"{_fraction(unchanged, nodes)} already ran {_target(unchanged)}{_verified(unchanged)}; nothing was changed"


def _also_unchanged(unchanged: Nodes, done: Nodes, back: bool) -> str:
    release = "it" if _target(unchanged) == _target(done) else _target(unchanged)
    return f"{_names(unchanged)} {'had nothing to undo' if back else f'already ran {release}'}{_verified(unchanged)}"


def _verified(nodes: Nodes) -> str:
    """Return the clause that states what was verified, grouping nodes with the same result."""
    groups: dict[str, list[NodeReport]] = {claim: [] for claim in (*_NODE_CLAIMS, *_DATA_CLAIMS)}
    for node in nodes:
        groups[_claim(node)].append(node)
    clauses = [_clause(claim, group) for claim, group in groups.items() if group]
    if len(clauses) > 1:
        return f": {'; '.join(clauses)}"
    claim = _claim(nodes[0])
    return f" and {_verb(nodes, *_NODE_CLAIMS[claim])}" if claim in _NODE_CLAIMS else f"; {_DATA_CLAIMS[claim]}"


def _clause(claim: str, group: Nodes) -> str:
    if claim in _NODE_CLAIMS:
        return f"{_names(group)} {_verb(group, *_NODE_CLAIMS[claim])}"
    return f"on {_names(group)} {_DATA_CLAIMS[claim]}"


def _claim(node: NodeReport) -> str:
    """Return a node's verification result as a key of _NODE_CLAIMS or _DATA_CLAIMS."""
    if not node["fingerprint"] or node["data"] == "not_compared":
        return "responds"
    if status.is_fully_verified(node):
        return "restored" if node["fingerprint"]["method"] == RESTORED else "verified"
    claim = depth(node["fingerprint"]) if node["data"] == "same" else str(node["data"])
    return claim if claim in _DATA_CLAIMS else "other"


def _dry_run(run: Facts, nodes: Nodes, back: bool) -> str:
    planned, unchanged, later = (
        _with_status(nodes, "planned"),
        _with_status(nodes, "nothing"),
        _with_status(nodes, "later"),
    )
    parts = []
    if planned:
        waves = plural(len({node["wave"] for node in planned}), "wave")
        action = "roll back" if back else "move" if any(node["moves"] for node in planned) else "be upgraded"
        parts.append(f"{_fraction(planned, nodes)} would {action} to {_target(planned)} in {waves}")
    if unchanged:
        parts.append(_would_stay(unchanged, planned, back))
    if later:
        parts.append(f"{plural(len(later), 'node')} {_verb(later, 'is', 'are')} postponed")
    kind = "Check mode" if run["check"] else "Plan only"
    return f"{kind}, nothing was changed" + (f": {', '.join(parts)}" if parts else "")


def _would_stay(unchanged: Nodes, planned: Nodes, back: bool) -> str:
    if back:
        return f"there is nothing to undo on {_names(unchanged)}"
    release = "it" if planned and _target(unchanged) == _target(planned) else _target(unchanged)
    return f"{_names(unchanged)} {_verb(unchanged, 'runs', 'run')} {release} already"


def _progress(nodes: Nodes, back: bool) -> str:
    """Count the nodes that succeeded, for the start of a failure verdict."""
    done, unchanged, later = _with_status(nodes, "done"), _with_status(nodes, "nothing"), _with_status(nodes, "later")
    what = "rolled back" if back else "moved" if any(node["moves"] for node in nodes) else "upgraded"
    if _with_status(nodes, "unverified", "rollback_unverified"):
        what += " and verified"
    parts = [f"{len(done)} of {plural(len(nodes), 'node')} {what}"]
    if unchanged:
        was = _verb(unchanged, "was up to date", "were up to date")
        parts.append(f"{len(unchanged)} {'had nothing to undo' if back else was}")
    if later:
        parts.append(f"{len(later)} postponed{_by_deadline(later)}")
    return ", ".join(parts)


def _failure(nodes: Nodes, back: bool, start: str) -> str:
    groups = [group for group in (_with_status(nodes, name) for name in status.BAD) if group]
    if not groups:
        return f"{start}, but the report has no valid plan."
    # The reason fits into the verdict only if a single node failed.
    failed = [node for group in groups for node in group if node["status"] != "held"] or groups[0]
    if len(failed) > 1:
        return "; ".join([start, *(_failure_clause(group, back) for group in groups)]) + "."
    held = _with_status(nodes, "held") if failed[0]["status"] != "held" else []
    start = f"{start}; {_failure_clause(failed, back)}{_because(PARTIAL_PREFIX.sub('', failed[0]['reason'] or ''))}"
    return f"{start} {_failure_clause(held, back)}." if held else start


def _failure_clause(group: Nodes, back: bool) -> str:
    """Describe nodes that share a failure status."""
    node = group[0]
    phrase = _verb(group, *_FAILURES[node["status"]])
    if back and node["status"] == "rollback_failed":
        phrase = "could not be recovered" if any(node["one_way"] for node in group) else "could not be rolled back"
    if node["status"] == "rollback_failed" and all(status.is_restored(member, back) for member in group):
        phrase = _verb(group, *_RESTORED_ONLY)
    if len(group) == 1 and node["status"] in ("rolled_back", "rollback_unverified") and node["from"]:
        phrase = f"was rolled back to {node['to' if back else 'from']} and serves"
    if node["status"] in ("unverified", "rollback_unverified"):
        results = dict.fromkeys(_UNVERIFIED.get(one["data"], "is not verified") for one in group)
        if all(one["data"] == "same" for one in group):  # the reason is the service or the package
            phrase += f", but {_verb(group, 'needs', 'need')} attention"
        else:
            phrase += f", but {_verb(group, 'its', 'their')} data {' or '.join(results)}"
    if len(group) == 1 and node["status"] == "failed" and node["phase"]:
        phrase = f"failed in the {node['phase']} {'hook' if node['phase'] in HOOKS else 'phase'}"
    return f"{fmt.names([node['name'] for node in group])} {phrase}"
