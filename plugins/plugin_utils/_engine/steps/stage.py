# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The steps that lock a node and conclude its staging, and those of the entry points for staging packages.

A node that is to change is locked before anything is staged. It becomes ready only if staging has added no error, and
no blocker that is not accepted; a failure refuses it. A node that already has its version gets its outcome here, and
is locked only to finish what is outstanding: an earlier run's lock or hooks, or a hold. A postponed node comes here
only for the full backup of its cluster.
"""

from __future__ import annotations

from ....module_utils._errors import split_remedy
from ....module_utils._evidence import is_gap, noted_difference
from ....module_utils._node_state import CHANGE
from ....module_utils._verdict import objection
from ..._ansible import console, keeper
from ..._node import full_backup, live_process
from ..._node import packages as staging
from ..._node.checks import blocker_messages
from ..._node.fleet import Fleet
from ..._node.gates import fail_on, plan_node
from ..._node.state import adopts
from ..._records.change import Outcome
from ..._steps.errors import reason
from ..._steps.modules import NODE_LOCK, NODE_RECORD
from ..._steps.scope import flag, text
from ..._versions import same
from .. import waves
from ..absence import Found
from ..rollout import Rollout
from . import pulse
from .container import check_image
from .earlier_runs import note_awaited
from .handback import hand_back, node_record
from .journal import announce, journal, journal_failure
from .locks import lost_lock, require_unchanged
from .review import bind_late_findings


def lock(fleet: Fleet) -> None:
    """Select the node's entry in the plan, and lock the node unless it only needs to be verified.

    A node whose staging was put off comes here again in that wave.
    """
    if fleet.staging_wave:
        _begin_stage(fleet)
        fail_on(lost_lock(fleet))
        fail_on(live_process.check_after_wait(fleet))
        return
    fleet.findings_in_plan = len(fleet.findings)  # for a node that does not get to its staging
    entry = plan_node(fleet.run.plan, fleet.host.name)
    is_upgrade = fleet.direction == "upgrade"
    will_change = entry["state"] == "upgrade"  # the plan has this state in either direction
    if will_change and not fleet.is_forward:
        fleet.plan_node = waves.to_undo(entry)
    else:
        fleet.plan_node = entry

    has_outstanding_work = fleet.recovery.get("locked") or fleet.hooks_pending or fleet.hold_state == "due"
    is_prepared = will_change or entry["state"] == "later"
    if is_prepared or has_outstanding_work:
        fleet.lock = fleet.host.call(
            NODE_LOCK,
            state_dir=fleet.state_dir,
            run_id=fleet.run.id,
            target=entry["to"] if is_upgrade else None,
            path=fleet.role,
            break_lock=fleet.break_lock,
            ttl=Found(fleet.host).lock_age or None,
            pulse=keeper.PULSE,
        )
        if fleet.lock.get("at_risk"):
            pulse.hurry(fleet)
    if is_prepared:
        require_unchanged(fleet)
        if is_upgrade and fleet.recovery.get("last"):
            note_awaited(fleet)
        fleet.staging_wave = _staging_wave(fleet)
        if not fleet.staging_wave:
            _begin_stage(fleet)


def _staging_wave(fleet: Fleet) -> int:
    """Return the wave until which staging is put off, or 0. A deadline may leave most nodes to another run."""
    run = fleet.run
    # A playbook that runs its waves with the serial keyword cannot stage between them.
    if not fleet.variables.get("__fleet_stages_in_waves"):
        return 0
    if not run.settings["deadline"] and not run.resumes_first:
        return 0
    return Rollout.of(run.plan).staging_waves()[fleet.host.name]


def _begin_stage(fleet: Fleet) -> None:
    """Record that staging starts. From here on, a node that does not become ready counts as refused."""
    fleet.staging_wave = 0
    fleet.findings_in_plan = len(fleet.findings)
    announce(fleet, "stage", "started")


def finish_stage(fleet: Fleet) -> None:
    """Mark the node as ready, unless staging has found a blocker. Conclude a node that has nothing to change."""
    if fleet.plan_node["state"] == "nothing":  # it passes no gate
        fail_on(lost_lock(fleet))
        fail_on(live_process.check(fleet, "during its verification"))
    if fleet.plan_node["state"] == "upgrade":
        check_image(fleet)
        fail_on(interruption_of_stage(fleet))
        fleet.findings = bind_late_findings(fleet, fleet.findings)
        _show_late_findings(fleet)
        fail_on(". ".join(blocker_messages(fleet.findings, fleet.accept)))
    if fleet.host.name in fleet.run.backed_up:  # steps/backup.py goes on
        fleet.backup_progress = full_backup.DUE
        return
    if reused := fleet.run.reused_backups.get(fleet.host.name):
        fleet.full_backup = reused
        fleet.backup_progress = full_backup.FINISHED
    if fleet.plan_node["state"] == "upgrade":
        announce(fleet, "stage", "ok", fleet.staged_detail)
    elif adopts(fleet):
        adopted = {fleet.state["latest"]: fleet.state["running"]}
        fleet.host.call(NODE_RECORD, state_dir=fleet.state_dir, adopted=adopted)
    if fleet.plan_node["state"] == "nothing" and fleet.earlier_upgrade and concluded_change(fleet):
        # The report counts the node, so fleet_rollback_run must find it.
        journal(fleet, "verify", "ok", fleet.phase_detail)
    fleet.ready = True
    fleet.outcome = {}
    if fleet.plan_node["state"] == "nothing":
        fleet.outcome = concluded_change(fleet) or waves.nothing_to_do(fleet.plan_node)
    if fleet.outcome and (fleet.lock or adopts(fleet)):  # the lock is for a hold, or after an interrupted run
        hand_back(fleet)
        fleet.ready = fleet.outcome["status"] in ("nothing", "done")  # a hold may have failed


def interruption_of_stage(fleet: Fleet) -> str:
    """Return the error if the server has ended during staging, or "".

    What staging has found is then dropped: a comparison with a server that died would blame the new version.
    """
    error = live_process.check(fleet, "during staging")
    if error:
        fleet.findings = fleet.findings[: fleet.findings_in_plan]
    return error


def _show_late_findings(fleet: Fleet) -> None:
    """Print what staging has found and the run passes, because the plan is already printed."""
    in_plan = fleet.findings[: fleet.findings_in_plan]
    for finding in fleet.findings:
        if finding in in_plan or noted_difference(finding):
            continue
        is_minor_gap = is_gap(finding) and finding["severity"] == "info"
        if is_minor_gap or blocker_messages([finding], fleet.accept):  # the summary has it
            continue
        line = f"{finding['id']} ({fleet.host.name}): {finding['message']}"
        if finding["remedy"] and finding["severity"] != "blocker":
            line += f". What to do: {finding['remedy']}"
        console.show(line)


def concluded_change(fleet: Fleet) -> Outcome:
    """Return the outcome of a swap that an earlier run left unverified and this run has verified; otherwise {}."""
    state = node_record(fleet).get("state", {})
    swap = state.get("swap") or {}
    unverified_ids = [change["id"] for change in state.get("unproved", ())]
    change = CHANGE.match(swap.get("id") or "")
    if not change or swap["id"] not in unverified_ids:
        return {}
    if objection(fleet.fingerprint, fleet.accept):
        return {}

    if swap["outcome"] == "swapped" and fleet.direction == "upgrade":
        source, target = change["source"], change["target"]
    elif swap["outcome"] == "restored" and fleet.direction == "rollback":
        source, target = change["target"], change["source"]
    else:
        return {}
    if not same(target, fleet.plan_node["to"]):  # something else has changed the version since
        return {}
    outcome: Outcome = {
        "status": "done",
        "phase": "verify",
        "reason": f"An earlier run changed it from {source} to {target}, and this run verified that.",
        "source": source,
        "downtime": swap.get("downtime"),
    }
    if swap.get("was_down"):
        outcome["downtime_at_least"] = True
    return outcome


def record_stage_failure(fleet: Fleet) -> None:
    """Refuse a node on which locking or staging failed."""
    error = reason(fleet.variables["ansible_failed_result"])
    _description, remedy = split_remedy(error)
    if not remedy:  # an error with a remedy explains itself
        error = f"{fleet.host.failed_task['name']}: {error}"
    if fleet.lock or fleet.plan_node.get("state") == "nothing":  # otherwise another run may have the node
        error = interruption_of_stage(fleet) or error
    fleet.outcome = {"status": "refused", "phase": "stage", "reason": error}
    # Without the lock, the journal may be another run's. In an unfinished change, its last entry must stay the last.
    if fleet.lock and not fleet.recovery.get("unfinished"):
        journal_failure(fleet, "stage", error)
    else:
        announce(fleet, "stage", "failed", error)


def check_installation(fleet: Fleet) -> None:
    """Check that the package fleet_offer can be installed. The entry point installable takes these variables."""
    variables = fleet.variables
    staging.check_installation(
        fleet,
        package=variables["fleet_offer"],
        replaced=variables.get("fleet_replaced", ()),
        resumes=flag(variables.get("fleet_resumes", False)),
        directories=variables.get("fleet_directories"),
        service=variables.get("fleet_service_name"),
        keep_unit=variables.get("fleet_keeps_unit"),
    )


def stage_packages(fleet: Fleet) -> None:
    """Stage the packages of fleet_change, for the entry point packages."""
    change = fleet.variables["fleet_change"]
    staging.stage_packages(fleet, change["name"], text(change["from"]), change["sha256"])
