# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Which nodes can run a trial, and what its result means for a rehearsal, an upgrade or a rollback.

A trial starts the other version on a clone of the data, and compares it with the live server. A rehearsal is a trial
without a change; its outcome is a status in rehearsal.json. Before a change, the outcome is findings: a loss or surplus
of data is a blocker, and so is a trial that fails. One that is unsupported, or lacks memory or disk space, is listed
under "Not checked", and is an error if influxdb_trial is always.

A result without a comparison never passes, and neither does one from a server of another version than the target.
Nothing here runs the trial: see steps/trial.py.
"""

from __future__ import annotations

from collections.abc import Sequence
from typing import Any

from ....module_utils._errors import name_list, split_remedy
from ....module_utils._evidence import is_gap, not_checked
from ....module_utils._influxdb.trial.resources import size
from ....module_utils._text import plural
from ....module_utils._verdict import accepted_ids, gaps, objection
from ....module_utils._version_rules.influxdb import FIRST_WITHOUT_TRIAL, V2
from ..._inputs.values import target_version
from ..._node.checks import blocker_messages, finding
from ..._records import Facts, Finding
from ..._records.node import NodeSummary
from ..._records.packages import PackageInfo
from ..._toml import mask
from ..._versions import parse, release, same
from .node import has_raft
from .records import InfluxNode
from .trial_queries import describe_query, input_error, query_findings
from .verification import first_few

FIGURES = (
    "startup_seconds",
    "peak_memory_bytes",
    "production_memory_bytes",
    "memory_limit_bytes",
    "disk_bytes",
    "snapshot_mode",
)
REPORTED_RESULTS = (*FIGURES, "comparison", "queries")
"""The results of influxdb_trial that rehearsal.json has for each node."""
GOOD_STATUSES = ("passed", "partial", "ready")
UNREACHABLE_OUTCOME = {"status": "failed", "reason": "The node became unreachable."}
POLICIES = ("auto", "always", "never")
"""The values of influxdb_trial."""
SHORTAGES = ("memory", "disk")
SERVED_KEYS = {"differences", "skipped", "lost_shards", "sentence"}
"""The keys of a complete comparison with the live server."""
GAPS_SHOWN = 3

TRIAL_MISSING = "trial-missing"
QUESTION = "the restart on a clone of the data, with the service's limits, continuous queries, subscriptions and logins"
LIMIT_REMEDY = (
    "raise the limit where it is set, or for a unit in a drop-in (systemctl edit), and run again."
    " To continue without a trial, add trial-limit to fleet_accept"
)
BACKUP_COMMAND = "influxd backup -portable DIR (before 1.5: influxd backup -database NAME DIR; 2.x: influx backup DIR)"
LOSS_REMEDY = (
    f"do not restart the server. Run {BACKUP_COMMAND}, which also writes the points in its memory to disk,"
    " and run again. If the loss remains, copy that data out by query, and repair the index or files of these shards."
    " To continue without it, add trial-loss to fleet_accept"
)
SURPLUS_REMEDY = (
    f"if these values were deleted, repeat the DELETE, run {BACKUP_COMMAND}, and run again."
    " If they remain, or if you want them back, add trial-surplus to fleet_accept, and delete what you do not want after the change"
)
UNOPENED = "unopened"
UNOPENED_REMEDY = (
    "a restart recovers the values of an unopened shard, and the server's log says why it did not open."
    " Restart the server and run again, or add trial-surplus to fleet_accept"
)


def trial_refusal(node: InfluxNode, target: str, package: PackageInfo, policy: str | None = None) -> str:
    """Return why a node gets no trial of the version target, or "".

    policy is the value of influxdb_trial for a change, and None for a rehearsal. Only a rehearsal needs package.
    """
    if policy is None:
        return _rehearsal_refusal(node, target, package)
    if policy not in ("auto", "always"):
        return f"influxdb_trial is {policy}."
    return _why_unsupported(node, target)


def _why_unsupported(node: InfluxNode, target: str) -> str:
    """Return why no trial is possible with this kind of node or version, or ""."""
    running = node["version"]
    is_enterprise = "-c" in running or "-c" in target
    if is_enterprise or len(node["peers"]) > 1:
        return "Cluster nodes cannot be rehearsed: the trial server would join the production cluster."
    if not parse(running):
        return "No standalone InfluxDB was found. Cluster nodes and other products cannot be rehearsed."
    for version in (running, target):
        if parse(version) and has_raft(version):
            return f"InfluxDB {version} keeps its metadata in a Raft store. A trial needs 0.12 or later."
    if node.get("shards", {}).get("b1"):
        return f"The node has b1 or bz1 shards, which {target} cannot read until they are converted to TSM."
    return ""


def _rehearsal_refusal(node: InfluxNode, target: str, package: PackageInfo) -> str:
    """Return why a node cannot be rehearsed, or "". This includes what a change learns from its preflight."""
    if reason := _why_unsupported(node, target):
        return reason
    running = node["version"]
    is_valid_target = parse(target) and release(running) <= release(target) < FIRST_WITHOUT_TRIAL
    if not is_valid_target:
        return f"The node runs {running}. The target must be that version or a later 1.x or 2.x, not {target}."
    if node["resume"]:
        return "An upgrade of this node is unfinished. Finish it, or run dbfleet.upgrade.recover."
    if error := node["config_error"] or node.get("folders_error"):
        return str(error)
    if not node["server"] and node["api"].get("reason") == "credentials" and not V2.applies_to(release(running)):
        return (
            "The server refuses the login. Set influxdb_admin_user and influxdb_admin_password to an administrator's."
        )
    if not node["server"]:
        return f"A rehearsal needs a running server: {node['api']['message']}"
    if "conffiles" not in package:
        return f"The package cannot be read: {package.get('msg')}"
    return ""


def trial_outcome(result: Facts, target: str, accept: Any, policy: str | None = None) -> dict[str, Any]:
    """Judge a result of influxdb_trial. In check mode it has no comparison, and the node is merely ready.

    policy is the value of influxdb_trial for a change, and None for a rehearsal. Only a rehearsal needs accept.
    """
    if policy is None:
        return _rehearsal_outcome(result, target, accept)
    return _change_outcome(result, target, policy)


def _rehearsal_outcome(result: Facts, target: str, accept: Any) -> dict[str, Any]:
    """Return a node's part of rehearsal.json. Its status is ready, passed, partial or failed."""
    outcome = {name: result.get(name) for name in REPORTED_RESULTS}
    if _is_dry_run(result):
        return {**outcome, "status": "ready", "reason": ""}
    if problem := trial_problem(result, target):
        return {**outcome, "status": "failed", "reason": problem}

    comparison = result["comparison"]
    findings = _findings(result, target)
    outcome["passed"] = result.get("passed", [])
    outcome["not_checked"] = [entry["message"] for entry in findings if is_gap(entry)]
    blockers = [entry for entry in findings if entry["severity"] == "blocker"]
    if unaccepted := blocker_messages(blockers, accepted_ids(accept)):
        return {**outcome, "status": "failed", "reason": " ".join(unaccepted)}

    # The differences from the live server have findings, which are accepted by now. Those from the files have none.
    are_accepted = result.get("served", {}).get("differences") == comparison.get("differences")
    if reason := objection({**comparison, "differences_accepted": are_accepted}, accept):
        return {**outcome, "status": "failed", "reason": reason}
    status = "partial" if gaps(comparison) or blockers else "passed"
    return {**outcome, "status": status, "reason": ""}


def _change_outcome(result: Facts, target: str, policy: str) -> dict[str, Any]:
    """Return status and findings; unless it is a dry run, also lost_shards, and detail for the stage line.

    The status passed means that the trial reached its end. Its findings may still block the change.
    """
    if _is_dry_run(result):
        return {"status": "ready", "findings": []}

    problem = trial_problem(result, target)
    served = result.get("served") or {}
    if not problem and not SERVED_KEYS.issubset(served):
        problem = "The trial returned no comparison with the live server."
    if problem:
        description, _remedy = split_remedy(problem)
        cause = _without_trial(description, result.get("reason"), target, policy)
        findings = [cause, missing_trial(description)]
        return {"status": "failed", "findings": findings, "lost_shards": [], "detail": f"no trial ({cause['id']})"}

    findings = _findings(result, target)
    detail = f"trial of {target} in {result['seconds']:.1f} s: {served['sentence']}"
    if result.get("passed"):
        detail += f"; also tested: {', '.join(result['passed'])}"
    if served["skipped"]:
        skipped = name_list(served["skipped"], GAPS_SHOWN)
        detail += f"; not compared: {skipped}"
        findings.append(not_checked("all data in the trial", f"the queries failed for {skipped}"))
    return {"status": "passed", "findings": findings, "lost_shards": served["lost_shards"], "detail": detail}


def missing_trial(cause: str) -> Finding:
    """Return the line of the report for a change that continues without the result of a trial."""
    gap: Finding = not_checked(QUESTION, cause.rstrip("."))
    return {**gap, "kind": TRIAL_MISSING}


def _findings(result: Facts, target: str) -> list[Finding]:
    """Return the findings of a trial that reached its end."""
    served = result.get("served", {})
    surplus = served.get("surplus", [])
    losses = [difference for difference in served.get("differences", []) if difference not in surplus]
    findings = []
    if losses:
        message = f"A restart with {target} would lose what the running server serves: {first_few(losses)}"
        findings.append(finding("trial-loss", "blocker", message, LOSS_REMEDY))
    if surplus:
        findings.append(_surplus_finding(served, target))
    for entry in result.get("findings", []):
        findings.append(finding(entry["id"], entry["severity"], mask(entry["message"]), entry["remedy"]))
    return findings + query_findings(result.get("queries", []), target)


def _surplus_finding(served: Facts, target: str) -> Finding:
    """Return the finding for values that only the trial server has. Those of an unopened shard were not deleted."""
    message = f"A restart with {target} would serve what the running server does not: {first_few(served['surplus'])}"
    unopened = served.get("unopened_shards")
    if not unopened:
        return finding("trial-surplus", "blocker", message, SURPLUS_REMEDY)
    message += f". The running server never opened {plural(len(unopened), 'shard')}: {name_list(unopened)}"
    remedy = UNOPENED_REMEDY
    if not set(served["surplus_shards"]).issubset(unopened):
        remedy += f". For the other shards: {SURPLUS_REMEDY}"
    return {**finding("trial-surplus", "blocker", message, remedy), "kind": UNOPENED}


def _is_dry_run(result: Facts) -> bool:
    """Return whether a result is that of check mode, which has the resources but nothing of a started server."""
    has_started = any(key in result for key in ("comparison", "problem", "served"))
    return "memory_limit_bytes" in result and not has_started


def trial_problem(result: Facts, target: str) -> str:
    """Return why a result has no usable comparison, with secrets masked; or ""."""
    if "comparison" not in result or "problem" not in result:
        return mask(result.get("msg") or "The trial returned no result.")
    if result["problem"]:
        return mask(result["problem"])
    if not same(result.get("version") or "", target):
        return f"The trial server reports version {result.get('version')}, not {target}."
    return ""


def _without_trial(problem: str, reason: str | None, target: str, policy: str) -> Finding:
    """Return the finding for a trial that failed or was left out. reason is the module's word for the problem."""
    if policy not in POLICIES:
        return finding("trial-skipped", "error", problem, f"set it to one of {', '.join(POLICIES)}")
    if reason == "query":
        return input_error(problem)
    is_left_out = reason in SHORTAGES or reason == "unsupported"
    if not is_left_out:
        message = f"The trial of {target} on a clone of the data failed: {problem}"
        if reason == "limit":
            return finding("trial-limit", "blocker", message, LIMIT_REMEDY)
        remedy = "fix the cause, which the real restart would probably meet too; or add trial-failed to fleet_accept"
        return finding("trial-failed", "blocker", message, remedy)

    message = f"The trial of {target} on a clone of the data is left out: {problem}"
    risk = "without a trial, some losses show only after the restart"
    if policy == "always":
        return finding("trial-skipped", "error", message, "fix the cause, or set influxdb_trial to auto")
    if reason in SHORTAGES:
        remedy = f"free memory or disk space, or set influxdb_trial to always; {risk}"
        return finding("trial-skipped", "warning", message, remedy)
    return finding("trial-skipped", "info", message, f"nothing; {risk}")


def trial_report(hosts: Sequence[str], hostvars: Facts, run_id: str) -> dict[str, Any]:
    """Return the content of rehearsal.json."""
    nodes = [_node_report(host, hostvars[host]) for host in hosts]
    failed = [node["name"] for node in nodes if node["status"] not in GOOD_STATUSES]
    return {"format": 1, "run_id": run_id, "failed": failed, "nodes": nodes}


def _node_report(host: str, variables: Facts) -> dict[str, Any]:
    """Return a node's entry in rehearsal.json. It has all keys, however early the node failed."""
    summary: NodeSummary = variables["fleet_node"]
    return {
        "name": host,
        "from": summary.get("version") or None,
        "to": target_version(variables),
        **dict.fromkeys(REPORTED_RESULTS),
        "passed": [],
        "not_checked": [],
        **(variables["fleet_outcome"] or UNREACHABLE_OUTCOME),
    }


def trial_lines(report: Facts) -> list[str]:
    """Return one line for each node of a report, and one for each of its queries and gaps."""
    lines = []
    for node in report["nodes"]:
        versions = f"{node['from'] or 'unknown'} -> {node['to']}"
        lines.append(f"{node['name']} ({versions}) {node['status']}: {'; '.join(_details(node))}")
        lines += [f"  {describe_query(query, node['to'])}" for query in node.get("queries") or ()]
        lines += [f"  {message}" for message in node.get("not_checked", ())]
    return lines


def _details(node: Facts) -> list[str]:
    """Return the parts of a node's line that follow its status."""
    if node["status"] == "ready":
        disk = f"needs {size(node['disk_bytes'])} of disk space ({node['snapshot_mode']} snapshot)"
        return ["not started in check mode", disk, f"memory limit {size(node['memory_limit_bytes'])}"]
    details = [node["reason"].rstrip(".") or node["comparison"]["sentence"]]
    if node["status"] == "partial" and gaps(node["comparison"]):
        details.append(f"not compared: {name_list(gaps(node['comparison']), GAPS_SHOWN)}")
    if node.get("passed"):
        details.append(f"also tested: {', '.join(node['passed'])}")
    if node["startup_seconds"] is not None:
        details.append(f"start-up {node['startup_seconds']:.1f} s")
    if node["peak_memory_bytes"]:
        memory = f"peak memory {size(node['peak_memory_bytes'])}"
        if node["production_memory_bytes"]:
            memory += f" (production: {size(node['production_memory_bytes'])})"
        details.append(memory)
    return details
