# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Records a node's phases in the output, the timeline and the node's journal."""

from __future__ import annotations

from collections.abc import Callable
from contextlib import suppress

from ansible.errors import AnsibleConnectionFailure

from ....module_utils._errors import FleetError
from ..._node.fleet import Fleet
from ..._records import Facts
from ..._records.change import EndedPhase, JournalEntry, JournalResult
from ..._report import accepted_loss
from ..._steps.errors import ModuleError
from ..._steps.modules import NODE_JOURNAL
from ..history import package_id
from ..outcome import comparison
from . import pulse
from .locks import record_loss


def announce(fleet: Fleet, phase: str, state: str, detail: str | None = None) -> None:
    """Record an event without writing to the node."""
    fleet.host.call(NODE_JOURNAL, run_id=fleet.run.id, phase=phase, state=state, detail=detail, write=False)


def journal(fleet: Fleet, phase: str, state: str, detail: str, former: EndedPhase | None = None) -> JournalResult:
    """Record an event on the node too. former ends the previous phase in the same call. Fails if the lock is lost."""
    entry = _entry(fleet, phase, state, detail, former)
    result = fleet.host.attempt(NODE_JOURNAL, **entry)
    _conclude(fleet, entry, result)
    return result


def announce_entry(fleet: Fleet, phase: str, state: str, detail: str, former: EndedPhase | None = None) -> JournalEntry:
    """Do the controller's part of journal(), and return the entry for queue_entry()."""
    entry = _entry(fleet, phase, state, detail, former)
    fleet.host.call(NODE_JOURNAL, **entry, write=False)
    return entry


def queue_entry(fleet: Fleet, entry: JournalEntry, if_packages_locked: Callable[[Facts], None] | None = None) -> None:
    """Write an entry with the step's next call, which does not run if the lock is lost.

    if_packages_locked receives the module's result before that call, if the package manager is locked.
    """

    def conclude(result: Facts) -> None:
        _conclude(fleet, entry, result)
        if if_packages_locked and result.get("package_lock"):
            if_packages_locked(result)

    stops_at = ["failed", "package_lock"] if if_packages_locked else ["failed"]
    fleet.host.queue(NODE_JOURNAL, {**entry, "once": True}, stops_at, conclude)


def _entry(fleet: Fleet, phase: str, state: str, detail: str, former: EndedPhase | None) -> JournalEntry:
    """Return the options of node_journal. A start also puts the node at risk."""
    if _has_accepted_loss(fleet):
        record = comparison(fleet.variables)
        detail = accepted_loss.phase_detail(phase, state, detail, record) or ""
        if former:
            former_detail = accepted_loss.phase_detail(former["phase"], "ok", former["detail"], record)
            former = {"phase": former["phase"], "detail": former_detail or ""}
    if state == "started":
        pulse.hurry(fleet)
    return {
        "state_dir": fleet.state_dir,
        "run_id": fleet.run.id,
        "locked": bool(fleet.lock),
        "phase": phase,
        "state": state,
        "detail": detail,
        "former": former,
        "data": {"product": fleet.product, **_attempt(fleet, phase)},
    }


def _conclude(fleet: Fleet, entry: JournalEntry, result: Facts) -> None:
    """Raise ModuleError unless an entry was written."""
    if result.get("failed"):
        error = ModuleError(result)
        if result.get("reason") == "lock-lost":
            record_loss(fleet, str(error))
        raise error
    if entry["state"] == "ok" and not fleet.hook_files:  # earlier phases end through former
        pulse.relax(fleet)


def _has_accepted_loss(fleet: Fleet) -> bool:
    blockers = {finding["id"] for finding in fleet.findings if finding["severity"] == "blocker"}
    return any(finding_id in fleet.accept for finding_id in blockers.intersection(accepted_loss.FINDINGS))


def _attempt(fleet: Fleet, phase: str) -> dict[str, str]:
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
