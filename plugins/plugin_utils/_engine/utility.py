# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The steps that the playbooks backup and restore share, and unlock(), with which every playbook releases a node.

In backup and restore, the run's direction is the playbook's name. Each is one play, in which a lost connection fails a
step like any other error, so that every node reaches the verdict. A node has succeeded only if its outcome says so.
"""

from __future__ import annotations

from collections.abc import Sequence
from pathlib import Path

from ansible.errors import AnsibleConnectionFailure

from ...module_utils._errors import FleetError
from .._ansible import console
from .._node.fleet import Fleet
from .._records import Facts, Result
from .._records.change import Outcome
from .._report import files
from .._steps.errors import reason
from .._steps.modules import NODE_LOCK
from .._steps.scope import flag
from . import utility_summary
from .steps.review import given_entries
from .utility_summary import SUCCEEDED

_RUN_AGAIN = "Fix what is named above, and run the same playbook again."
_ACCEPT = "Fix or accept what is named above, and run the same playbook again."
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
    if error := fleet.run.input_error:
        console.show(utility_summary.refusal(fleet.direction, error))
        raise FleetError(error, is_reported=True)


def lock(fleet: Fleet) -> None:
    """Lock the node. The lock is renewed until unlock(). A dry run only checks that it can be taken."""
    host = fleet.host.dry_run if is_dry_run(fleet) else fleet.host
    result = host.call(
        NODE_LOCK, state_dir=fleet.state_dir, run_id=fleet.run.id, path=fleet.direction, break_lock=fleet.break_lock
    )
    if not is_dry_run(fleet):
        fleet.lock = result


def unlock(fleet: Fleet) -> None:
    """Release the node's lock. If that fails, the outcome stands, and the next run takes the lock over."""
    own_lock = fleet.lock.get("lock")
    if not own_lock:
        return
    try:
        fleet.host.call(NODE_LOCK, state_dir=fleet.state_dir, run_id=own_lock["run_id"], state="free")
    except (FleetError, AnsibleConnectionFailure) as error:
        console.show(f"{fleet.host.name} could not be unlocked: {error}")


def record_failure(fleet: Fleet) -> None:
    """Set the outcome after a failed task: refused until the work has begun, and failed afterwards."""
    fleet.outcome = {
        "status": "failed" if fleet.entered else "refused",
        "reason": reason(fleet.variables["ansible_failed_result"]),
    }


def entry(name: str, outcome: Outcome | None, details: Facts) -> Result:
    """Return a server's entry in the saved result. details: its further fields. Those with notes need product too."""
    outcome = outcome or _NO_OUTCOME
    empty: Facts = {"findings": [], "next_steps": []}
    return {"name": name, "status": outcome["status"], "reason": outcome["reason"], **empty, **details}


def conclude(fleet: Fleet, done: str, nodes: Sequence[Result], last_steps: Sequence[str] = ()) -> None:
    """Print the summary, and save it. done: such as "backed up". last_steps: advice that concerns the whole run."""
    is_ok = all(node["status"] in SUCCEEDED for node in nodes)
    verdict = utility_summary.verdict(nodes, fleet.direction, done, is_dry_run(fleet))
    closing = list(last_steps)
    if not is_ok:
        closing.append(_ACCEPT if utility_summary.has_blockers(nodes) else _RUN_AGAIN)
    elif any(node["status"] == "planned" for node in nodes):
        closing.append("Run the same playbook without --check and without fleet_plan_only.")
    # The summary comes first, because the report's directory may not be writable.
    console.show(utility_summary.summary(verdict, nodes, given_entries(fleet), _report_name(fleet), closing))
    _save(fleet, verdict, is_ok, nodes)


def _report_name(fleet: Fleet) -> str:
    return "" if is_dry_run(fleet) else str(_result_file(fleet))


def require_success(fleet: Fleet) -> None:
    """Set the exit code."""
    require_outcomes(fleet, [fleet.outcome])


def require_outcomes(fleet: Fleet, outcomes: Sequence[Outcome]) -> None:
    """Fail a selected host unless all of its servers have succeeded."""
    has_succeeded = all(outcome.get("status") in SUCCEEDED for outcome in outcomes)
    if fleet.host.name in fleet.run.selected_hosts and not has_succeeded:
        raise FleetError(f"The {fleet.direction} did not succeed. See the verdict above", is_reported=True)
