# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Records a node's phases in the output, the timeline and the node's journal."""

from __future__ import annotations

from contextlib import suppress

from ansible.errors import AnsibleConnectionFailure

from ....module_utils._errors import FleetError
from ..._node.fleet import Fleet
from ..._records import Facts
from ..._report import accepted_loss
from ..history import package_id
from ..outcome import comparison
from . import pulse
from .locks import record_loss


def announce(fleet: Fleet, phase: str, state: str, detail: str | None = None) -> None:
    """Record an event without writing to the node."""
    fleet.host.call("node_journal", run_id=fleet.run.id, phase=phase, state=state, detail=detail, write=False)


def journal(fleet: Fleet, phase: str, state: str, detail: str, former: Facts | None = None) -> Facts:
    """Record an event on the node too. former ends the previous phase in the same call. Fails if the lock is lost."""
    event = {"phase": phase, "state": state, "detail": detail, "former": former, "data": _attempt(fleet, phase)}
    if _has_accepted_loss(fleet):
        record = comparison(fleet.variables)
        event["detail"] = accepted_loss.phase_detail(phase, state, detail, record)
        if former:
            former_detail = accepted_loss.phase_detail(former["phase"], "ok", former["detail"], record)
            event["former"] = {**former, "detail": former_detail}
    is_locked = bool(fleet.lock)
    if state == "started":
        pulse.hurry(fleet)
    try:
        result = fleet.host.call(
            "node_journal", state_dir=fleet.state_dir, run_id=fleet.run.id, locked=is_locked, **event
        )
    except FleetError as error:
        if error.facts.get("reason") == "lock-lost":
            record_loss(fleet, str(error))
        raise
    if state == "ok" and not fleet.hook_files:  # earlier phases end through former
        pulse.relax(fleet)
    return result


def _has_accepted_loss(fleet: Fleet) -> bool:
    blockers = {finding["id"] for finding in fleet.findings if finding["severity"] == "blocker"}
    return any(finding_id in fleet.accept for finding_id in blockers.intersection(accepted_loss.FINDINGS))


def _attempt(fleet: Fleet, phase: str) -> Facts:
    """Return what history.py needs to recognize an upgrade in a later run."""
    entry = fleet.plan_node
    if phase == "verify" and fleet.earlier_upgrade and entry["state"] == "nothing":
        return {"verifies": fleet.earlier_upgrade["run_id"]}
    if fleet.direction != "upgrade" or not entry.get("backup_id"):
        return {}
    return {
        "change": entry["backup_id"],
        "source": entry["from"],
        "target": entry["to"],
        "package": package_id(entry.get("package")),
    }


def journal_failure(fleet: Fleet, phase: str, detail: str) -> None:
    """Record a failure if possible. Its cause, such as a full disk, must not also cost the outcome or the rollback."""
    with suppress(FleetError, AnsibleConnectionFailure):
        journal(fleet, phase, "failed", detail)
