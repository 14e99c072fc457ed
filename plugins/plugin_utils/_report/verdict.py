# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Builds the verdict at the top of a report, from the statuses that status.py has derived.

A run is ok only if it finished, with a plan that was not refused, at least one node, and no bad status. Nodes that
are planned, postponed or waiting for the operator do not spoil it, so "ok" does not mean that every node is upgraded.

The sentence claims only what was verified. It says "passed data verification" only of nodes whose whole content was
compared, and names the weaker result otherwise. It gives the reason of a failure only if a single node failed; the
other reasons are in the nodes' rows.
"""

from __future__ import annotations

import re
from collections.abc import Sequence
from typing import NamedTuple

from ...module_utils._errors import split_remedy
from ...module_utils._evidence import REJECTED, RELAPSED
from ...module_utils._text import plural
from ...module_utils._verdict import RESTORED, depth
from . import fold, interruptions, out_of_service, status
from . import formatting as fmt
from .normalize import HOOKS
from .records import NodeReport, PlanReport, RunDetails

Nodes = Sequence[NodeReport]


class _Phrase(NamedTuple):
    """What is said of one node, and of several."""

    singular: str
    plural: str

    def of(self, nodes: Nodes) -> str:
        return self.singular if len(nodes) == 1 else self.plural


_IS = _Phrase("is", "are")
_WAS = _Phrase("was", "were")
_RUNS = _Phrase("runs", "run")

_FAILURES = {
    "rollback_failed": _Phrase("failed and could not be rolled back", "failed and could not be rolled back"),
    "failed": _Phrase("failed", "failed"),
    "relapsed": _Phrase("did not stay healthy after its change", "did not stay healthy after their change"),
    "unreachable": _Phrase("could not be reached", "could not be reached"),
    "unknown": _Phrase("is in an unknown state", "are in an unknown state"),
    "rollback_unverified": _Phrase("was rolled back and serves", "were rolled back and serve"),
    "unverified": _Phrase("serves", "serve"),
    "rolled_back": _Phrase("was rolled back and serves", "were rolled back and serve"),
    "refused": _Phrase("was refused", "were refused"),
    "held": _Phrase("was held back", "were held back"),
}
_RELAPSES = {
    RELAPSED: _Phrase("has crashed or stopped", "have crashed or stopped"),
    REJECTED: _Phrase("rejects clients", "reject clients"),
}
_RESTORED_ONLY = _Phrase(
    "has the old version again, but did not finish its rollback",
    "have the old version again, but did not finish their rollback",
)

# Verification results, in the order of the sentence. The first table speaks of the nodes, the second of their data.
_NODE_CLAIMS = {
    "verified": _Phrase("passed data verification", "passed data verification"),
    "responds": _Phrase("responds", "respond"),
}
_DATA_CLAIMS = {
    "restored": "the data is that of the restored snapshot, without the changes made since the upgrade",
    "loss": "damaged or lost data was accepted, and the comparison of the rest found no difference",
    "counts": "the number of values is unchanged (the values themselves were not compared)",
    "servers": "the backend servers are up as before",
    "other": "the comparison found no difference",
    "partly": "the data was only partly compared, which was accepted",
    "differs": "the data differs, which was accepted",
    "series": "metadata and series are unchanged (points were not compared)",
    "metadata": "the metadata is unchanged (points were not compared)",
}
_UNVERIFIED = {"differs": "differs", "partly": "was only partly compared", "not_compared": "was not compared"}
# The start of a reason that would repeat a phrase of _UNVERIFIED.
PARTIAL_PREFIX = re.compile(r"^The data was (only partly|not) compared\. ?")


def is_ok(run: RunDetails, plan: PlanReport | None, nodes: Nodes) -> bool:
    """Return whether every node has positive evidence of its planned result."""
    if run["unfinished"]:
        return False
    if not nodes or plan is None or plan["verdict"] not in ("go", "nothing"):
        return False
    return all(node["status"] in (*status.GOOD, *status.WAITING) for node in nodes)


def verdict(run: RunDetails, plan: PlanReport | None, nodes: Nodes) -> str:
    """Return the verdict on a run as one sentence, or a few short ones."""
    result = " ".join([_result(run, plan, nodes), *_tolerated_relapses(nodes), *_standing_restores(nodes)])
    if run["out_of_service"]:
        result = f"{out_of_service.headline(run['out_of_service'])} {result}"
    if interrupted := interruptions.hosts(nodes):
        return f"{interruptions.headline(interrupted)} {result}"
    return result


def _tolerated_relapses(nodes: Nodes) -> list[str]:
    """Return a sentence for each crash or rejection of clients that has not stopped the run."""
    sentences = []
    for finding_id, phrase in _RELAPSES.items():
        if affected := [node for node in nodes if _tolerates(node, finding_id)]:
            hosts = fmt.hosts([node["name"] for node in affected])
            sentences.append(f"Since the upgrade, {hosts} {phrase.of(affected)} ({finding_id}).")
    return sentences


def _standing_restores(nodes: Nodes) -> list[str]:
    """Return the sentence for the nodes that a rollback leaves as a restore has made them."""
    restored = [node["name"] for node in nodes if _tolerates(node, "restore-replaces")]
    if not restored:
        return []
    return [
        f"The restore of {fmt.hosts(restored)} stays: dbfleet.upgrade.restore undoes it, with fleet_backup_name=undo."
    ]


def _tolerates(node: NodeReport, finding_id: str) -> bool:
    return any(finding["id"] == finding_id and not status.stops(finding) for finding in node["findings"])


def _result(run: RunDetails, plan: PlanReport | None, nodes: Nodes) -> str:
    if status.is_provisional(plan, nodes):
        return f"The state of {_names(nodes)} is unknown{_because(nodes[0]['reason'])}"
    if run["unfinished"] and status.is_restart(plan):
        return f"The run has not finished: {'; '.join([_restarts(run, nodes), *_failure_clauses(nodes, False)])}."
    if run["unfinished"]:
        return _unfinished(nodes, status.is_rollback(plan))
    if not any(status.may_have_changed(node) for node in nodes):
        if plan is None:
            return f"No plan could be made, so {interruptions.unchanged(nodes)}" + _because(_worst_reason(nodes))
        if status.is_refused(plan):
            reason = plan["verdict_reason"] or _worst_reason(nodes)
            return f"The plan was refused, so {interruptions.unchanged(nodes)}" + _because(reason)
    if not nodes:
        return "No node was selected: nothing was changed or verified."

    if status.is_restart(plan):
        if is_ok(run, plan, nodes):
            return f"{_restarts(run, nodes)}."
        return _failure(_restarts(run, nodes), nodes, is_rollback=False)
    is_rollback = status.is_rollback(plan)
    if status.is_dry(run) and not _with_status(nodes, "done"):
        preview = _preview(run, nodes, is_rollback)
        if is_ok(run, plan, nodes):
            return f"{preview}."
        return _failure(preview, nodes, is_rollback)
    if is_ok(run, plan, nodes):
        return _success(nodes, is_rollback)
    return _failure(_progress(nodes, is_rollback), nodes, is_rollback)


def _worst_reason(nodes: Nodes) -> str | None:
    """Return the reason of the first node that stopped the run, ignoring held nodes."""
    for node in nodes:
        if node["status"] in status.FAILURES and node["reason"]:
            return f"{node['name']}: {node['reason']}"
    return None


# Parts of sentences.


def _with_status(nodes: Nodes, *statuses: str) -> list[NodeReport]:
    return [node for node in nodes if node["status"] in statuses]


def _because(reason: str | None) -> str:
    """Return the end of a sentence: the reason without its remedy."""
    if not reason:
        return "."
    description, _remedy = split_remedy(reason)
    return f": {fmt.clause(description)}."


def _names(nodes: Nodes) -> str:
    """Name a few nodes, or count them."""
    if len(nodes) > fmt.FEW:
        return plural(len(nodes), "node")
    return fmt.names([node["name"] for node in nodes])


def _fraction(subset: Nodes, nodes: Nodes) -> str:
    """Return "2 of 3 nodes", or the name of the only node."""
    if len(nodes) == 1:
        return nodes[0]["name"]
    return f"{len(subset)} of {plural(len(nodes), 'node')}"


def _target(nodes: Nodes) -> str:
    """Return the nodes' target, such as "InfluxDB 1.4.3"."""
    versions = fmt.target_versions(nodes)
    is_common = len({fmt.target(node) for node in nodes}) == 1
    if versions and is_common:
        return versions
    planned = f"the version planned for {_Phrase('it', 'them').of(nodes)}"
    return f"{planned} ({versions})" if versions else planned


def _by_deadline(postponed: Nodes) -> str:
    return " by fleet_deadline" if any(status.missed_deadline(node) for node in postponed) else ""


# A run that is ok.


def _success(nodes: Nodes, is_rollback: bool) -> str:
    """Return the verdict on a real run without a bad status."""
    done = _with_status(nodes, "done")
    unchanged = _with_status(nodes, "nothing")
    waiting = _with_status(nodes, "waiting")
    postponed = _with_status(nodes, "planned", "later")

    clauses = []
    if done:
        clauses.append(_done_clause(done, nodes, is_rollback))
        if unchanged:
            clauses.append(_also_unchanged_clause(unchanged, done, is_rollback))
    elif unchanged:
        clauses.append(_all_unchanged_clause(unchanged, nodes, is_rollback))
    if waiting:
        clauses.append(_waiting_clause(waiting))

    text = f"{'; '.join(clauses)}." if clauses else f"{interruptions.unchanged(nodes).capitalize()}."
    if postponed:
        text += f" {plural(len(postponed), 'node')} {_IS.of(postponed)} postponed{_by_deadline(postponed)}."
    return text


def _done_clause(done: Nodes, nodes: Nodes, is_rollback: bool) -> str:
    if any(node["moves"] for node in done):
        return _migrated_clause(done)
    # Recovery finishes a one-way change.
    is_undone = is_rollback and not any(node["one_way"] for node in done)
    if _with_status(nodes, "nothing") and not is_undone:  # "1 of 3 nodes runs" would leave out those of earlier runs
        return f"{_names(done)} now {_RUNS.of(done)} {_target(done)}{_verification(done)}"
    verb = _Phrase("is back on", "are back on") if is_undone else _RUNS
    return f"{_fraction(done, nodes)} {verb.of(done)} {_target(done)}{_verification(done)}"


def _migrated_clause(done: Nodes) -> str:
    destination = fmt.target_versions(done)
    if not all(status.is_fully_verified(node) for node in done):
        return f"{_names(done)} {_Phrase('was', 'were').of(done)} migrated to {destination}{_verification(done)}"
    if any(_has_unselected_databases(node) for node in done):
        return f"The selected databases of {_names(done)} are in {destination}"
    return f"All data of {_names(done)} is in {destination}"


def _has_unselected_databases(node: NodeReport) -> bool:
    comparison = node["fingerprint"]
    return bool(comparison and comparison["before"].get("unselected"))


def _all_unchanged_clause(unchanged: Nodes, nodes: Nodes, is_rollback: bool) -> str:
    """Describe the nodes with nothing to do, in a run that changed no other node either."""
    target = _target(unchanged)
    verification = _verification(unchanged)
    if is_rollback:
        return f"There was nothing to undo: {_names(unchanged)} {_RUNS.of(unchanged)} {target}{verification}"
    if any(node["moves"] for node in unchanged):
        return f"The data of {_names(unchanged)} was already migrated; {interruptions.unchanged(nodes)}"
    return f"{_fraction(unchanged, nodes)} already ran {target}{verification}; {interruptions.unchanged(nodes)}"


def _also_unchanged_clause(unchanged: Nodes, done: Nodes, is_rollback: bool) -> str:
    """Describe the nodes with nothing to do, after the clause on those that are done."""
    if is_rollback:
        return f"{_names(unchanged)} had nothing to undo{_verification(unchanged)}"
    target = _target(unchanged)
    if target == _target(done):
        target = "it"
    return f"{_names(unchanged)} already ran {target}{_verification(unchanged)}"


def _waiting_clause(waiting: Nodes) -> str:
    reasons: dict[str, list[str]] = {}
    for node in waiting:
        reasons.setdefault(fmt.clause(node["reason"]), []).append(node["name"])
    if fold.is_large(waiting):
        reasons = fold.texts(reasons)
    return f"{_names(waiting)} {_Phrase('waits', 'wait').of(waiting)} for you: {'; '.join(reasons)}"


def _verification(nodes: Nodes) -> str:
    """Return the end of a clause that states what was verified, grouping nodes with the same result."""
    nodes_by_claim: dict[str, list[NodeReport]] = {}
    for node in nodes:
        nodes_by_claim.setdefault(_claim(node), []).append(node)

    if len(nodes_by_claim) == 1:
        claim = _claim(nodes[0])
        if claim in _NODE_CLAIMS:
            return f" and {_NODE_CLAIMS[claim].of(nodes)}"
        return f"; {_DATA_CLAIMS[claim]}"

    clauses = []
    for claim, phrase in _NODE_CLAIMS.items():
        if claim in nodes_by_claim:
            group = nodes_by_claim[claim]
            clauses.append(f"{_names(group)} {phrase.of(group)}")
    for claim, text in _DATA_CLAIMS.items():
        if claim in nodes_by_claim:
            clauses.append(f"on {_names(nodes_by_claim[claim])} {text}")
    return f": {'; '.join(clauses)}"


def _claim(node: NodeReport) -> str:
    """Return a node's verification result as a key of _NODE_CLAIMS or _DATA_CLAIMS."""
    comparison = node["fingerprint"]
    if not comparison or node["data"] == "not_compared":
        return "responds"
    if node["accepted_loss"] and node["data"] == "same":
        return "restored" if comparison["method"] == RESTORED else "loss"
    if status.is_fully_verified(node):
        return "restored" if comparison["method"] == RESTORED else "verified"
    claim = depth(comparison) if node["data"] == "same" else node["data"]
    return claim if claim in _DATA_CLAIMS else "other"


def _restarts(run: RunDetails, nodes: Nodes) -> str:
    """Say what a run of the playbook restart has done or would do, without a full stop."""
    done = _with_status(nodes, "done")
    planned = _with_status(nodes, "planned")
    unchanged = _with_status(nodes, "nothing")
    postponed = _with_status(nodes, "later")
    failed_later = [node for node in _with_status(nodes, *status.BAD) if status.was_restarted(node)]
    clauses = []
    if done:
        clauses.append(f"{_fraction(done, nodes)} {_WAS.of(done)} restarted{_verification(done)}")
    if failed_later:
        too = " too" if done else ""
        clauses.append(f"{_names(failed_later)} {_WAS.of(failed_later)} restarted{too}")
    if planned:
        verb = "would be restarted" if status.is_dry(run) else "not started"
        clauses.append(f"{_fraction(planned, nodes)} {verb}")
    if not clauses:
        clauses.append("No restart was completed" if _with_status(nodes, *status.BAD) else "No node was restarted")
    if unchanged:
        clauses.append(f"{_names(unchanged)} {_Phrase('needs', 'need').of(unchanged)} no restart")
    if postponed:
        clauses.append(f"{plural(len(postponed), 'node')} {_IS.of(postponed)} postponed{_by_deadline(postponed)}")
    text = "; ".join(clauses)
    if status.is_dry(run):
        return f"{'Check mode' if run['check'] else 'Plan only'}: {text}"
    return text


# A dry run.


def _preview(run: RunDetails, nodes: Nodes, is_rollback: bool) -> str:
    """Say what a real run would do, without a full stop."""
    planned = _with_status(nodes, "planned")
    unchanged = _with_status(nodes, "nothing")
    postponed = _with_status(nodes, "later")

    clauses = []
    if planned:
        clauses.append(_would_change_clause(planned, nodes, is_rollback))
    if unchanged:
        clauses.append(_would_stay_clause(unchanged, planned, is_rollback))
    if postponed:
        clauses.append(f"{plural(len(postponed), 'node')} {_IS.of(postponed)} postponed")

    mode = "Check mode" if run["check"] else "Plan only"
    text = f"{mode}, {interruptions.unchanged(nodes)}"
    if clauses:
        text += f": {', '.join(clauses)}"
    return text


def _would_change_clause(planned: Nodes, nodes: Nodes, is_rollback: bool) -> str:
    if is_rollback:
        action = "roll back"
    elif any(node["moves"] for node in planned):
        action = "move"
    else:
        action = "be upgraded"
    waves = {node["wave"] for node in planned}
    return f"{_fraction(planned, nodes)} would {action} to {_target(planned)} in {plural(len(waves), 'wave')}"


def _would_stay_clause(unchanged: Nodes, planned: Nodes, is_rollback: bool) -> str:
    if is_rollback:
        return f"there is nothing to undo on {_names(unchanged)}"
    target = _target(unchanged)
    if planned and target == _target(planned):
        target = "it"
    return f"{_names(unchanged)} {_RUNS.of(unchanged)} {target} already"


# A run that is not ok.


def _progress(nodes: Nodes, is_rollback: bool) -> str:
    """Count the nodes that succeeded, for the start of a failure verdict."""
    if is_rollback:
        action = "rolled back"
    elif any(node["moves"] for node in nodes):
        action = "moved"
    else:
        action = "upgraded"
    if _with_status(nodes, "unverified", "rollback_unverified"):
        action += " and verified"
    done = _with_status(nodes, "done")
    clauses = [f"{len(done)} of {plural(len(nodes), 'node')} {action}"]
    with_loss = [node for node in done if node["accepted_loss"]]
    if with_loss:
        clauses.append(f"{len(with_loss)} of them with accepted damage or loss")

    unchanged = _with_status(nodes, "nothing")
    if unchanged and is_rollback:
        clauses.append(f"{len(unchanged)} had nothing to undo")
    elif unchanged:
        clauses.append(f"{len(unchanged)} {_Phrase('was up to date', 'were up to date').of(unchanged)}")
    postponed = _with_status(nodes, "later")
    if postponed:
        clauses.append(f"{len(postponed)} postponed{_by_deadline(postponed)}")
    return ", ".join(clauses)


def _unfinished(nodes: Nodes, is_rollback: bool) -> str:
    """Return the verdict on a run that is still active, or was killed: how far it got."""
    progress = _progress(nodes, is_rollback)
    not_started = _with_status(nodes, "planned")
    if not_started:
        progress += f", {len(not_started)} not started"
    clauses = [progress, *_failure_clauses(nodes, is_rollback)]
    return f"The run has not finished: {'; '.join(clauses)}."


def _failure(opening: str, nodes: Nodes, is_rollback: bool) -> str:
    """Return the verdict on a run that is not ok: the opening, and what became of the nodes with a bad status."""
    failed = _with_status(nodes, *status.FAILURES)
    held = _with_status(nodes, "held")
    if not failed and not held:
        return f"{opening}, but the report has no valid plan."

    # The reason fits into the verdict only if a single node failed.
    if len(failed) == 1:
        text = f"{opening}; {_failure_with_reason(failed[0], is_rollback)}"
        if held:
            text += f" {_failure_clause(held, is_rollback)}."
        return text
    if not failed and len(held) == 1:
        return f"{opening}; {_failure_with_reason(held[0], is_rollback)}"

    return "; ".join([opening, *_failure_clauses(nodes, is_rollback)]) + "."


def _failure_clauses(nodes: Nodes, is_rollback: bool) -> list[str]:
    """Return a clause for each bad status that a node has."""
    clauses = []
    for bad_status in status.BAD:
        group = _with_status(nodes, bad_status)
        if group:
            clauses.append(_failure_clause(group, is_rollback))
    return clauses


def _failure_with_reason(node: NodeReport, is_rollback: bool) -> str:
    reason = PARTIAL_PREFIX.sub("", node["reason"] or "")
    return _failure_clause([node], is_rollback) + _because(reason)


def _failure_clause(group: Nodes, is_rollback: bool) -> str:
    """Describe nodes that share a bad status."""
    clause = f"{fmt.hosts([node['name'] for node in group])} {_what_happened(group, is_rollback)}"
    if group[0]["status"] in ("unverified", "rollback_unverified"):
        clause += f", but {_what_is_unverified(group)}"
    return clause


def _what_happened(group: Nodes, is_rollback: bool) -> str:
    """Return the phrase for the status of nodes. A single node's phrase also names its version or phase."""
    first = group[0]
    bad_status = first["status"]
    if bad_status == "rollback_failed":
        if all(status.is_restored(node, is_rollback) for node in group):
            return _RESTORED_ONLY.of(group)
        if is_rollback:
            return "could not be recovered" if any(node["one_way"] for node in group) else "could not be rolled back"
    if len(group) == 1:
        if bad_status in ("rolled_back", "rollback_unverified") and first["from"]:
            old_version = first["to"] if is_rollback else first["from"]
            return f"was rolled back to {old_version} and serves"
        if bad_status == "failed" and first["phase"]:
            kind = "hook" if first["phase"] in HOOKS else "phase"
            return f"failed in the {first['phase']} {kind}"
    return _FAILURES[bad_status].of(group)


def _what_is_unverified(group: Nodes) -> str:
    if all(node["data"] == "same" for node in group):
        # The reason is the service or the package.
        return f"{_Phrase('needs', 'need').of(group)} attention"
    results = dict.fromkeys(_UNVERIFIED.get(node["data"], "is not verified") for node in group)
    return f"{_Phrase('its', 'their').of(group)} data {' or '.join(results)}"
