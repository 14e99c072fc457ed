# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The steps that the playbooks backup and restore share. The run's direction is the playbook's name.

Each is one play, in which a lost connection fails a step like any other error, so that every node reaches the verdict.
A node has succeeded only if its outcome says so.
"""

from __future__ import annotations

from collections.abc import Callable, Sequence
from pathlib import Path

from ansible.errors import AnsibleConnectionFailure

from ...module_utils._errors import FleetError
from ...module_utils._text import plural
from .._ansible import console
from .._node.fleet import Fleet
from .._node.gates import fail_on
from .._records import Facts, Result
from .._records.change import Outcome
from .._report import files
from .._report.formatting import hosts
from .._steps.errors import reason
from .._steps.modules import NODE_LOCK
from .._steps.scope import flag

_SUCCEEDED = ("done", "nothing", "planned")
_NO_OUTCOME: Outcome = {"status": "failed", "reason": "The node has not reported a result."}


def is_dry_run(fleet: Fleet) -> bool:
    return fleet.host.check_mode or flag(fleet.run.settings["plan_only"])


def _result_file(fleet: Fleet) -> Path:
    return Path(fleet.run.settings["report_dir"]).expanduser() / f"{fleet.direction}.json"


def _save(fleet: Fleet, verdict: str, is_ok: bool = False, nodes: Sequence[Result] = ()) -> None:
    if is_dry_run(fleet):
        return
    file = _result_file(fleet)
    document = {"schema": 1, "run": fleet.run.id, "ok": is_ok, "verdict": verdict, "nodes": list(nodes)}
    files.write(file.parent, {file.name: files.dumped(document)})


def begin(fleet: Fleet) -> None:
    """Replace the result of an earlier run, and refuse invalid input."""
    _save(fleet, fleet.run.input_error or "The run has not finished.")
    fail_on(fleet.run.input_error)


def lock(fleet: Fleet) -> None:
    """Lock the node. The lock is renewed until unlock(). A dry run only checks that it can be taken."""
    host = fleet.host.dry_run if is_dry_run(fleet) else fleet.host
    fleet.lock = host.call(
        NODE_LOCK, state_dir=fleet.state_dir, run_id=fleet.run.id, path=fleet.direction, break_lock=fleet.break_lock
    )


def unlock(fleet: Fleet) -> None:
    """Release the node's lock. If that fails, the outcome stands, and the next run takes the lock over."""
    if not fleet.lock or is_dry_run(fleet):
        return
    try:
        fleet.host.call(NODE_LOCK, state_dir=fleet.state_dir, run_id=fleet.run.id, state="free")
    except (FleetError, AnsibleConnectionFailure) as error:
        console.show(f"{fleet.host.name} could not be unlocked: {error}")


def record_failure(fleet: Fleet) -> None:
    """Set the outcome after a failed task: refused until the work has begun, and failed afterwards."""
    fleet.outcome = {
        "status": "failed" if fleet.entered else "refused",
        "reason": reason(fleet.variables["ansible_failed_result"]),
    }


def conclude(fleet: Fleet, done: str, details_of: Callable[[Facts], Facts]) -> None:
    """Print the verdict and each node's reason, and save them.

    done: such as "backed up". details_of returns further fields of a node, given its facts.
    """
    nodes: list[Result] = []
    names_by_reason: dict[str, list[str]] = {}
    for name in fleet.run.selected_hosts:
        facts = fleet.host.hostvars[name]
        outcome = facts.get("fleet_outcome") or _NO_OUTCOME
        nodes.append({"name": name, "status": outcome["status"], "reason": outcome["reason"], **details_of(facts)})
        names_by_reason.setdefault(outcome["reason"], []).append(name)

    succeeded = [node for node in nodes if node["status"] in _SUCCEEDED]
    changed = [node for node in succeeded if node["status"] != "nothing"]
    count = f"{len(changed)} of {plural(len(nodes), 'node')}"
    verdict = f"Dry run: {count} would be {done}." if is_dry_run(fleet) else f"{count} {done}."
    if all(node["status"] == "nothing" for node in nodes):
        verdict = "Nothing to do."
    lines = [f"  {hosts(names)}: {text}" for text, names in names_by_reason.items()]
    console.show("\n".join(["", verdict, *lines]))
    _save(fleet, verdict, len(succeeded) == len(nodes), nodes)
    if not is_dry_run(fleet):
        console.show(f"Report: {_result_file(fleet)}")


def require_success(fleet: Fleet) -> None:
    """Set the exit code."""
    if fleet.host.name in fleet.run.selected_hosts and fleet.outcome.get("status") not in _SUCCEEDED:
        raise FleetError(f"The {fleet.direction} did not succeed. See the verdict above")
