# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Reads what earlier runs did to a node, and notes a rollout on the nodes that it has not reached."""

from __future__ import annotations

import time
from collections.abc import Sequence
from contextlib import suppress

from ansible.errors import AnsibleConnectionFailure

from ....module_utils._errors import FleetError, abridged
from ....module_utils._evidence import RELAPSED, relapsed_until
from ....module_utils._node_state import FINDINGS
from ....module_utils._text import plural
from ..._ansible.raw import NoResultError
from ..._node.checks import finding
from ..._node.fleet import Fleet
from ..._node.gates import plan_node
from ..._plan.skipping import CRASHED
from ..._products.registry import BY_ROLE
from ..._records import Facts
from ..._versions import is_later, same
from .. import awaited, history, refused_upgrades
from ..history import Attempt
from ..packages import moves
from . import relapse
from .handback import node_record

_OUTAGES = {"stopped": "Its server no longer runs", "silent": "Its server does not answer"}


def check(fleet: Fleet) -> None:
    """Name an earlier failure or a relapse before an upgrade. In a rollback, find what is left to undo."""
    if fleet.direction == "upgrade" and moves(fleet.role):  # a migration stops its source on purpose
        return
    if fleet.direction == "upgrade" and fleet.node.get("version"):
        attempts = _attempts(fleet, fleet.product)
        _note_rollout(fleet, attempts)
        if fleet.is_at_target(fleet.node["version"]):
            _note_upgrade(fleet, attempts)
            _check_relapse(fleet, attempts)
        else:
            _note_interruption(fleet, attempts)
            _check_failure(fleet, attempts)
    elif fleet.direction == "rollback":
        if run_ids := fleet.run.info.get("undoes"):
            _select_for_rollback(fleet, _attempts(fleet, fleet.product), run_ids)
        _note_rollback(fleet)


def read_latest_upgrade(fleet: Fleet) -> None:
    """Find the upgrade that a rollback undoes if it names neither a run nor a version. Detection relies on it."""
    run_info = fleet.run.info
    if fleet.direction != "rollback" or run_info.get("undoes") or run_info.get("returns_to") or not fleet.journal_size:
        return
    commands = [awaited.read_command(fleet.state_dir, fleet.product), history.query(fleet.state_dir)]
    output = fleet.host.shell("; ".join(commands))["stdout"]
    # A migration that has failed is an attempt too, but has no source.
    attempts = [attempt for attempt in history.read_attempts(output, fleet.product) if attempt.source]
    if not attempts:
        return
    latest = attempts[-1]
    began = time.time() - latest.first_age
    later_target = awaited.target_in(output, latest.first_age)
    if not is_later(later_target or latest.target, latest.target):
        report_dir = fleet.run.settings["report_dir"]
        later_target = refused_upgrades.target_since(report_dir, fleet.product, fleet.host.name, began)
    fleet.latest_upgrade = {
        "id": latest.change,
        "source": latest.source,
        "target": latest.target,
        "stands": latest.has_installed and latest.stands,
        "runs": history.runs_of(attempts, latest),
        "began": int(began),
        "awaited": later_target,
    }


def note_awaited(fleet: Fleet) -> None:
    """Leave the rollout's target on a node that waits for its wave, or for a later run."""
    _write_awaited(fleet, fleet.state_dir, plan_node(fleet.run.plan, fleet.host.name)["to"])


def postpone(fleet: Fleet) -> None:
    """Leave the rollout's target on a node that this run does not lock. The node is refused if that fails."""
    try:
        note_awaited(fleet)
    except FleetError as error:
        fleet.outcome = {"status": "refused", "phase": "stage", "reason": str(error)}


def note_awaited_on_peer(fleet: Fleet) -> None:
    """Leave the rollout's target on the task's delegate, a member of the node's cluster outside the run."""
    _write_awaited(fleet, fleet.variables["item"]["state_dir"], fleet.plan_node["to"])


def _write_awaited(fleet: Fleet, state_dir: str, target: str) -> None:
    # The run leaves this node as it is, or checks it again. So its loss is no reason to fail here.
    with suppress(AnsibleConnectionFailure, NoResultError):
        result = fleet.host.shell(awaited.write_command(state_dir, fleet.product, target))
        if result["rc"]:
            problem = f"The rollout cannot be noted in {state_dir}, so a rollback could undo the wrong upgrade"
            raise FleetError(f"{problem}: {result['stderr'].strip()}", remedy="make that directory writable")


def _note_rollout(fleet: Fleet, attempts: Sequence[Attempt]) -> None:
    """Note the earlier runs whose work on the node this one continues. A cleanup has ended a rollout."""
    if not attempts or not same(attempts[-1].target, fleet.target_version):
        return
    latest = attempts[-1]
    is_open = bool(latest.failed_phase) or not latest.precedes_rollback
    if fleet.is_at_target(fleet.node["version"]):
        is_open = bool(fleet.recovery.get("unfinished") or fleet.recovery.get("last"))
    if is_open:
        fleet.earlier_runs = history.runs_of(attempts, latest)


def _attempts(fleet: Fleet, product: str) -> list[Attempt]:
    if not fleet.journal_size:
        return []
    return history.read_attempts(fleet.host.shell(history.query(fleet.state_dir))["stdout"], product)


def has_changed(fleet: Fleet, product: str, run_ids: Sequence[str]) -> bool:
    """Return whether one of some runs has changed a product on the host."""
    return not _changed_by(_attempts(fleet, product)).isdisjoint(run_ids)


def _changed_by(attempts: Sequence[Attempt]) -> set[str]:
    """Return the runs that have installed a version, or verified one."""
    run_ids = set()
    for attempt in attempts:
        if attempt.has_installed:
            run_ids.update([attempt.run_id, *attempt.verified_by])
    return run_ids


def _installation(fleet: Fleet, attempts: Sequence[Attempt]) -> Attempt | None:
    change = fleet.recovery.get("unfinished") or fleet.recovery.get("last")
    return history.installation(attempts, fleet.node["version"], change)


def _note_upgrade(fleet: Fleet, attempts: Sequence[Attempt]) -> None:
    """Note which run has upgraded the node, so that this one continues its rollout."""
    attempt = _installation(fleet, attempts)
    if not attempt:
        return
    now = time.time()
    fleet.earlier_upgrade = {
        "run_id": attempt.run_id,
        "has_succeeded": attempt.stands or bool(attempt.verified_by),
        "began": now - attempt.first_age,
        "ended": now - attempt.last_age,
        "inspected": now,
    }


def _note_rollback(fleet: Fleet) -> None:
    """Note that an earlier run has made the rollback, so that this one checks its result."""
    if fleet.recovery.get("unfinished") or fleet.recovery.get("last") or fleet.is_bystander:
        return
    state = node_record(fleet).get("state", {})
    swap = state.get("swap") or {}
    if swap.get("outcome") != "restored" or swap["id"] not in state["backups"]:
        return
    fleet.earlier_rollback = {"change": swap["id"], "inspected": time.time()}
    product = BY_ROLE[fleet.role]
    fleet.findings += product.check_rolled_back(product.scope(fleet.host))


def _note_interruption(fleet: Fleet, attempts: Sequence[Attempt]) -> None:
    """Note that a run has begun the node's upgrade. Even before the swap, it may be out of service."""
    is_begun = bool(attempts) and attempts[-1].stands and same(attempts[-1].target, fleet.target_version)
    may_be_out = fleet.recovery.get("locked") and (is_begun or fleet.hooks_pending)
    fleet.is_interrupted = bool(may_be_out or fleet.recovery.get("unfinished"))


def _check_failure(fleet: Fleet, attempts: Sequence[Attempt]) -> None:
    package = history.package_id(fleet.node.get("package"))
    failure = history.earlier_failure(attempts, fleet.target_version, package)
    if not failure:
        return
    fleet.failed_phase = failure.failed_phase
    subject = "package" if failure.package else "version"
    cause = abridged(failure.error)
    message = f"Run {failure.run_id} failed with the same {subject}, in the phase {failure.failed_phase}: {cause}"
    fleet.findings += [finding("failed-before", "warning", message, "Unless you have fixed that, exclude the node")]


def _check_relapse(fleet: Fleet, attempts: Sequence[Attempt]) -> None:
    """Object to a release that has not stayed healthy on a node since an earlier run installed it."""
    attempt = _installation(fleet, attempts)
    if not attempt or fleet.recovery.get("unfinished"):
        return
    node = node_record(fleet)
    if "service" not in node:
        return
    upgraded = f"Run {attempt.run_id} upgraded it to {attempt.target}."
    remedy = "Look at the service's log, and roll the node back if the new version is the cause"
    if outage := _outage(fleet, node):
        fleet.findings += [
            finding(
                RELAPSED, "blocker", f"{upgraded} {_OUTAGES[outage]}", remedy, subjects=[attempt.run_id], kind=outage
            )
        ]
        return

    # Over days, a restart of unknown cause is ordinary. Only a recorded crash counts.
    health = relapse.read_health(fleet, attempt.change, service=node["service"]["name"])
    if health["crashes"]:
        entry = f"{relapsed_until(fleet.run.info['started'])}@{fleet.host.name}"
        remedy += f". To accept only the crashes so far, add {entry} to fleet_accept"
        fleet.findings += [
            finding(
                RELAPSED,
                "blocker",
                f"{upgraded} {health['problem'].rstrip('.')}",
                remedy,
                subjects=[attempt.run_id],
                kind=CRASHED,
            )
        ]
    elif accepted := health.get("accepted_crashes"):
        message = f"{upgraded} It has crashed {plural(accepted, 'time')} since, which was accepted"
        fleet.findings += [finding(RELAPSED, "warning", message, "")]
    relapse.record_clients(fleet, health)


def _outage(fleet: Fleet, node: Facts) -> str:
    if not node["processes"] and not node.get("server"):  # one that answers runs, whatever its process is called
        return "stopped"
    if fleet.has_finding("api-unreachable"):
        return "silent"
    return ""


def _select_for_rollback(fleet: Fleet, attempts: Sequence[Attempt], run_ids: Sequence[str]) -> None:
    """Leave the node nothing to undo, unless one of the runs installed its current version."""
    fleet.is_bystander = _changed_by(attempts).isdisjoint(run_ids)
    if not fleet.node.get("version"):
        return
    attempt = _installation(fleet, attempts)
    if attempt and _is_work_of(run_ids, attempt, attempts):
        return
    fleet.recovery = {**fleet.recovery, "unfinished": None, "last": None}
    if _was_overridden(fleet, attempts, run_ids):  # the findings say why the upgrade cannot be undone
        return
    # These concern the rollback that the node does not get.
    fleet.findings = []
    fleet.cleanup_record = {}


def _was_overridden(fleet: Fleet, attempts: Sequence[Attempt], run_ids: Sequence[str]) -> bool:
    """Return whether the node's server was changed from outside, and no other upgrade has superseded the runs."""
    if fleet.is_bystander or fleet.state.get("name") not in FINDINGS:
        return False
    installations = [attempt for attempt in attempts if attempt.has_installed]
    latest = installations[-1]
    if latest.precedes_rollback:  # the attempts do not show which of them were undone, if any
        return True
    return _is_work_of(run_ids, latest, attempts)


def _is_work_of(run_ids: Sequence[str], attempt: Attempt, attempts: Sequence[Attempt]) -> bool:
    return any(run_id in run_ids for run_id in history.contributors(attempts, attempt))
