# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Keeps a run away from a node whose lock it has lost.

The gate checks the lock with a shell command. After it, each journal entry checks the lock at no extra cost, and one
precedes every hook, phase, rollback and hand-back. A phase that has begun is not interrupted.
The controller's part of node_lock has the locks renewed.
"""

from __future__ import annotations

from ansible.errors import AnsibleConnectionFailure
from ansible.module_utils.common.validation import check_type_path

from ....module_utils._errors import FleetError
from ....module_utils._host import lock
from ..._ansible.raw import NoResultError
from ..._node import lock_commands
from ..._node.fleet import Fleet
from ..._records.change import Outcome
from ..._steps.errors import reason


def lost_lock(fleet: Fleet) -> str:
    """Return why the run cannot rely on the lock that it took, or ""."""
    if fleet.lock_lost or not fleet.lock:
        return fleet.lock_lost
    state_dir = check_type_path(fleet.state_dir)  # as node_lock expands it
    try:
        result = fleet.host.shell(lock_commands.check(state_dir, fleet.run.id))
    except (AnsibleConnectionFailure, NoResultError) as error:
        result = {"msg": str(error), "stdout": ""}
    if "lock=lost" in result["stdout"]:
        record_loss(fleet, str(lock.loss("taken by another run, or removed")))
    elif "lock=held" not in result["stdout"]:
        return f"The lock of the node could not be checked: {reason(result)}"
    return fleet.lock_lost


def require_unchanged(fleet: Fleet) -> None:
    """Require that no other run has had the node between its inspection and its lock, which can be hours."""
    if fleet.journal_size is None:  # a playbook has detected the node by itself
        return
    result = fleet.host.shell(lock_commands.measure_journal(fleet.state_dir))
    if lock_commands.journal_size(result["stdout"]) != fleet.journal_size:
        fleet.expects_restart = True
        raise FleetError("Another run has worked on the node since this run inspected it", remedy="run again")


def lock_gate(fleet: Fleet) -> Outcome:
    """Return the outcome of a node that must not start because its lock is lost or cannot be checked, or {}."""
    if loss := lost_lock(fleet):
        return {"status": "held" if fleet.lock_lost else "refused", "phase": "gate", "reason": f"Not started. {loss}"}
    return {}


def record_loss(fleet: Fleet, message: str) -> None:
    """Keep the rest of the run away from the node."""
    fleet.lock_lost = message
    fleet.hook_files = {}  # even on_failure and always could undo the other run's drain
