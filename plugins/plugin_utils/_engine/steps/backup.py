# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The steps of an upgrade's full backup. backup_plan.py decides which nodes get one.

It follows the staging, so that no refused node is copied, and precedes the hooks and baselines of the change.
A node whose backup is due becomes ready only when that is finished.
"""

from __future__ import annotations

import time

from ....module_utils._errors import FleetError
from ..._inputs.products import lists_other
from ..._node import full_backup
from ..._node.fleet import Fleet
from ..._node.full_backup import COPIED, DUE, FINISHED, NO_BACKUP
from ..._node.gates import fail_on
from ..._plan.skipping import left_out_with
from ..._products.registry import BY_ROLE
from ..._records.change import CLUSTER_REFUSED, Outcome
from .. import waves
from ..packages import moves
from ..rollout import Rollout, State, not_started
from .journal import announce
from .locks import lost_lock


def survey_backup(fleet: Fleet) -> None:
    """Check the backup of a node that is to change."""
    is_current = fleet.is_at_target(fleet.node["version"]) and not fleet.recovery.get("unfinished")
    if is_current and not moves(fleet.role):
        return
    if any(finding["severity"] == "error" for finding in fleet.findings):
        return
    if not BY_ROLE[fleet.role].full_backup and lists_other(fleet.product, fleet.variables):
        return  # fleet_backup_dir is meant for the database beside it
    try:
        if fleet.full_backup_dir or NO_BACKUP not in fleet.accept:
            full_backup.survey(fleet, BY_ROLE[fleet.role])
    except FleetError as error:
        fleet.findings += [full_backup.error_finding(error)]


def open_backups(fleet: Fleet) -> None:
    """Find out whether the refusals of the staging already stop the run."""
    rollout = Rollout.of(fleet.run.plan)
    states = {}
    for name in rollout.queue:
        facts = fleet.host.hostvars[name]
        is_waiting = facts.get("fleet_backup_progress") == DUE and not facts.get("fleet_outcome")
        states[name] = State.PENDING if is_waiting else waves.state_of(facts)
    fleet.run.backup_obstacle = rollout.stop_reason(states)


def write_backup(fleet: Fleet) -> None:
    if obstacle := fleet.run.backup_obstacle:
        _leave_out(fleet, not_started("held", obstacle))
        return
    if refused := full_backup.members_without(fleet, [DUE, COPIED]):
        _leave_out(fleet, _refused_with(refused[0]))
        return
    fail_on(lost_lock(fleet))
    try:
        full_backup.write(fleet, BY_ROLE[fleet.role])
    except FleetError as error:
        if not fleet.backup_survey["is_default"]:
            raise
        # The plan has promised this backup, and the step that follows cannot be undone.
        remedy = f"{error.remedy or 'fix that'}. To upgrade without a full backup, add {NO_BACKUP} to fleet_accept"
        raise FleetError(error.problem, error.expected, remedy) from error


def finish_backup(fleet: Fleet) -> None:
    if fleet.outcome:
        return
    fail_on(lost_lock(fleet))
    if failed := full_backup.members_without(fleet, [COPIED, FINISHED]):
        full_backup.discard(fleet)
        _leave_out(fleet, _refused_with(failed[0]))
        return
    full_backup.finish(fleet, is_late=fleet.run.is_past_deadline(time.time()))
    fail_on(full_backup.damage_error(fleet))
    hostvars = fleet.host.hostvars
    if damaged := [name for name in fleet.backup_survey["members"] if full_backup.unaccepted_damage(hostvars[name])]:
        _leave_out(fleet, _refused_with(damaged[0]), "the full backup of another member is not whole")
        return
    announce(fleet, "stage", "ok", ", ".join(filter(None, [fleet.staged_detail, "full backup written"])))
    fleet.ready = True


def _refused_with(member: str) -> Outcome:
    return {"status": "refused", "phase": "gate", "reason": left_out_with(member), "reason_kind": CLUSTER_REFUSED}


def _leave_out(
    fleet: Fleet, outcome: Outcome, detail: str = "no full backup, because another node was refused"
) -> None:
    fleet.outcome = outcome
    announce(fleet, "stage", "skipped", detail)
