# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""What the restarts of all products share: the decision, the hook, and the calls of node_swap.

A product's preflight calls decide(). Its phase baseline begins with begin(), and its phase restart calls stop_for_hook()
and start(). The engine calls finish() once the node is verified. Until then the restart is unfinished, and the next run
compares with the same baseline. module_utils/_host/restart_record.py lists the files.
"""

from __future__ import annotations

from collections.abc import Callable
from typing import Any

from ...module_utils._errors import FleetError
from ...module_utils._evidence import DATA_HIDDEN, not_checked
from ...module_utils._host import restart_record
from ...module_utils._release import canonical
from ...module_utils._service.rule import UNOBSERVED
from ...module_utils._swap.steps import STOP, WAIT_READY
from .._records import Facts, Finding, Result
from .._records.change import Swap, Verification
from .._steps.modules import NODE_CONTAINER, NODE_INFO
from .._versions import same
from . import live_process, packages
from .changes import read_note, swaps
from .checks import finding, of_unit
from .fleet import Fleet
from .gates import require_no_blockers
from .product import role_record

PHASES = ["baseline", "restart", "verify"]
HOOK = "while_stopped"
KEPT_REQUESTS = 20
_NOTED = ("requests", "hook", "sightings", "hides_data")
"""The keys of fleet_restart that later runs read from the node."""


def refuse(installation: str) -> FleetError:
    """Return the error for a kind of installation that the playbook does not restart."""
    return FleetError(
        f"The playbook restart does not support {installation}",
        remedy="leave the host out of the run, and restart it as its vendor describes",
        reason="restart-unsupported",
    )


def change_id(fleet: Fleet) -> str:
    return restart_record.change_id(fleet.product)


def _open_entries(fleet: Fleet) -> Facts:
    return role_record(fleet.variables).get("state", {}).get("open", {})


def is_unfinished(fleet: Fleet) -> bool:
    """Return whether an earlier restart has stopped the server or taken it out of service, and was not verified."""
    own_id = change_id(fleet)
    for name, entry in _open_entries(fleet).items():
        if own_id in (name, entry.get("id"), entry.get("backup_id"), entry.get("change")):
            return True
    return False


def decide(fleet: Fleet, inspect: Callable[..., Facts] | None, read_version: Callable[[], str] | None = None) -> bool:
    """Return whether the node is to be restarted, and add the findings against that.

    inspect(**options) calls node_service for the state pending. It is None if the server does not respond.
    read_version() returns the installed version, if that is not the one of the package.
    """
    service = role_record(fleet.variables)["service"]
    note = _read_note(fleet)
    sightings = note.get("sightings", {})
    last_restart = {"sightings": sightings, "record": restart_record.swap_path(fleet.state_dir, change_id(fleet))}
    pending = inspect(last_restart=last_restart) if inspect else {}
    reasons = [*pending.get("reasons", ()), *_unit_reasons(service), *_definition_reasons(fleet)]
    findings = pending.get("findings", [])
    hides_data = any(entry["id"] == DATA_HIDDEN for entry in findings)
    if is_unfinished(fleet) and note.get("hides_data"):  # the server may already use the other directories
        hides_data = True
    fleet.restart = {
        "is_unfinished": is_unfinished(fleet),
        "is_stale": bool(reasons),
        "announced": pending.get("announced", []),
        "hides_data": hides_data,
        "requests": note.get("requests", []),
        "hook": note.get("hook", ""),
        "sightings": pending.get("sightings", sightings),
    }
    reasons += _requested_reasons(fleet)
    fleet.node = {**fleet.node, "restart_reasons": reasons}
    fleet.phases = PHASES
    fleet.is_interrupted = fleet.restart["is_unfinished"]
    fleet.findings = [entry for entry in fleet.findings if entry["id"] != "restart-differs"]
    if reasons or not pending.get("is_complete", True):
        fleet.findings += findings
    if reasons and not fleet.has_finding("restart-prevented"):
        fleet.findings += of_unit(service)
    if fleet.is_interrupted:
        fleet.findings += _version_findings(fleet, read_version() if read_version else fleet.state["installed"])
    return bool(reasons)


def _unit_reasons(service: Facts) -> list[str]:
    """Return how the service manager's next start would differ. An edit of the configuration has its own reason."""
    restart = service["restart"]
    if all(subject.startswith("edited|") for subject in restart.get("subjects", ())):
        return []
    return [f"The service differs from its unit: {'; '.join(restart['differs'])}"]


def _definition_reasons(fleet: Fleet) -> list[str]:
    if not fleet.runtime:
        return []
    differences = fleet.runtime["pending"] + fleet.runtime["pending_others"]
    if not differences:
        return []
    return [f"The container differs from its definition: {', '.join(differences)}"]


def _requested_reasons(fleet: Fleet) -> list[str]:
    reasons = []
    if fleet.restart["is_unfinished"]:
        reasons.append("An earlier restart is unfinished")
    elif fleet.restart["hook"] == "due" and HOOK in fleet.hook_files:
        reasons.append(f"The hook {HOOK} has not succeeded yet")
    request = fleet.run.settings["restart_all"]
    if request and request not in fleet.restart["requests"]:
        reasons.append(f"Requested as {request}")
    return reasons


def add_start_problem(fleet: Fleet, problem: str, config: str) -> None:
    """Add the error for a test start that has failed. It also explains why the settings could not be compared."""
    if problem:
        others = [entry for entry in fleet.findings if entry["id"] != UNOBSERVED]
        fleet.findings = [*others, _start_finding(problem, config)]


def untested_start(cause: str) -> Finding:
    """Return the warning for a product of which no second server can be started."""
    return not_checked("on a test server whether the server starts again", cause)


def require_start(fleet: Fleet, problem: str, config: str) -> None:
    """Fail if the test start directly before the stop has failed. In a large fleet, preflight was hours ago."""
    if problem:
        require_no_blockers(fleet, [_start_finding(problem, config)])


def _start_finding(problem: str, config: str) -> Finding:
    """Return the error of a test start. config: the path of the configuration's file or directory."""
    message = f"The server would not start again with the configuration {config} (tested without data): {problem}"
    return finding("restart-fails", "error", message, "correct the configuration, and run again")


def _version_findings(fleet: Fleet, installed: str) -> list[Finding]:
    """Return a blocker if another version is installed than the one that ran before the restart."""
    former = _open_entries(fleet).get(change_id(fleet), {}).get("version") or fleet.node["version"]
    if same(installed, former):
        return []
    message = f"The version has changed from {former} to {installed or 'none'} during the restart, without a backup"
    remedy = (
        f"keep the hook {HOOK} from changing this package."
        f" Then install {former} again, or add version-changed to fleet_accept to verify and keep the new version"
    )
    return [finding("version-changed", "blocker", message, remedy, subjects=[installed])]


# The note on the node


def _note_path(fleet: Fleet) -> str:
    return restart_record.note_path(fleet.state_dir, change_id(fleet))


def _read_note(fleet: Fleet) -> Facts:
    try:
        return read_note(fleet.host.slurp(_note_path(fleet)))
    except ValueError:  # without it, the node is restarted once more
        return {}


def _write_note(fleet: Fleet) -> None:
    note = {key: value for key, value in fleet.restart.items() if key in _NOTED}
    fleet.host.write_json(_note_path(fleet), note)


# The phases


def begin(fleet: Fleet) -> None:
    """Decide whether the hook runs, and note that on the node. A resumed restart does not repeat one that succeeded."""
    is_done = fleet.restart["is_unfinished"] and fleet.restart["hook"] == "done"
    fleet.runs_stop_hook = HOOK in fleet.hook_files and not is_done
    if fleet.runs_stop_hook:
        fleet.restart = {**fleet.restart, "hook": "due"}
    elif not fleet.restart["is_unfinished"]:
        fleet.restart = {**fleet.restart, "hook": ""}
    _write_note(fleet)


def baseline_options(fleet: Fleet) -> Result:
    """Return the options with which node_service records what a restart is to change. Other runs get none."""
    if fleet.direction != "restart":
        return {}
    return {"announced": fleet.restart["announced"], "was_edited": fleet.restart["is_stale"]}


def stop_for_hook(fleet: Fleet, **options: Any) -> None:
    """Stop the server if the hook is due. options: those of node_swap."""
    if fleet.runs_stop_hook:
        _swap(fleet, state="stopped", **options)
        fleet.restart = {**fleet.restart, "is_stale": False}


def record_hook(fleet: Fleet, error: str = "") -> None:
    """Record the hook's result. After a failure, the server still returns to service, and the hook stays due."""
    if error:
        fleet.restart = {**fleet.restart, "hook_error": error}
    else:
        fleet.restart = {**fleet.restart, "hook": "done"}
        _write_note(fleet)


def start(fleet: Fleet, read_version: Callable[[], str], **options: Any) -> None:
    """Restart the server, or start it after the hook. Fails if its version has changed, unless that is accepted.

    read_version() returns the version that is installed by now. options: those of node_swap.
    """
    findings = []
    if fleet.runs_stop_hook or fleet.restart["is_unfinished"]:
        installed = read_version()
        findings = _version_findings(fleet, installed)
        fleet.findings += [entry for entry in findings if entry not in fleet.findings]
        if findings:
            fleet.plan_node = {**fleet.plan_node, "to": installed}
    _swap(fleet, state="restarted", again=fleet.restart["is_stale"], **options)
    require_no_blockers(fleet, findings)


def installed_version(fleet: Fleet, program: str) -> str:
    """Return the version of the server's package or archive, or of the image that its container's definition names."""
    if fleet.runtime:
        name = fleet.runtime["selection"]["name"]
        container = fleet.host.call(NODE_CONTAINER, name=name, survey=False, state_dir=fleet.state_dir)
        return canonical(container["selection"]["version"])
    node = role_record(fleet.variables)
    names = {"package": node["package"]["name"], "program": program, "service": node["service"]["name"]}
    info = fleet.host.call(NODE_INFO, **names, state_dir=fleet.state_dir, survey=False)
    return canonical(info["node"]["package"].get("upstream") or "")


def _swap(fleet: Fleet, **options: Any) -> None:
    live_process.expect_restart(fleet)
    earlier = fleet.swap
    fleet.swap = earlier or {"outcome": "begun", "notes": []}  # also if the call fails
    fleet.swap = swaps(earlier, packages.run_swap(fleet, version=fleet.plan_node["from"], **options))
    if earlier:
        fleet.swap = {**fleet.swap, "downtime": _downtime_with_hook(fleet.swap)}


def _downtime_with_hook(swap: Swap) -> float | None:
    """Return the time from the first stop until the server responded. The hook ran between the two calls of node_swap."""
    stops = [step for step in swap["steps"] if step["name"] == STOP]
    responses = [step for step in swap["steps"] if step["name"] == WAIT_READY]
    if not stops or not responses:
        return None
    responded = responses[-1]["started"] + responses[-1]["seconds"]
    return float(round(responded - stops[0]["started"], 4))


def with_accepted_loss(fleet: Fleet, comparison: Verification) -> Verification:
    """Let data-missing end a restart whose verification an earlier run has failed."""
    if fleet.direction != "restart" or not comparison.get("differences"):
        return comparison
    if fleet.restart["is_unfinished"] and "data-missing" in fleet.accept:
        return {**comparison, "differences_accepted": True}
    fleet.acceptable += ["data-missing"]
    return comparison


def finish(fleet: Fleet) -> None:
    """End a verified restart."""
    request = fleet.run.settings["restart_all"]
    if request and request not in fleet.restart["requests"]:
        fleet.restart = {**fleet.restart, "requests": [*fleet.restart["requests"], request][-KEPT_REQUESTS:]}
        _write_note(fleet)
    clear(fleet)


def clear(fleet: Fleet) -> None:
    """Remove the snapshots of a restart, and the record that it is unfinished."""
    packages.call_swap(fleet, id=change_id(fleet), state="cleared", **fleet.health_options)
    fleet.restart = {**fleet.restart, "is_unfinished": False}
