# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Lets a recovery tell a dead run on another controller from a live one, long before its locks expire.

Renewing every lock often would be too costly. So a run does that only for its nodes at risk: those that it is changing,
and those that it found out of service. A recovery watches such a lock, and takes it over if several renewals in a row
are missing. A run that cannot reach the node for that long counts as dead. The lock's age alone would not do: it is also
old when the node has only just come to be at risk, or has just thawed.

The lock of a node that is not at risk gives no such evidence. A recovery leaves that node alone.
"""

from __future__ import annotations

import time
from collections.abc import Callable

from ansible.module_utils.common.validation import check_type_path

from ..._ansible import keeper
from ..._node import lock_commands
from ..._node.fleet import Fleet
from ..._records.node import LockResult

MISSED_RENEWALS = 6


def hurry(fleet: Fleet) -> None:
    """Renew the node's lock often. Call this before the node is at risk."""
    if fleet.lock:
        keeper.hurry(fleet.host.name, _renewal(fleet))


def relax(fleet: Fleet) -> None:
    """End that after the node's last phase or hook, unless a failure or an earlier run may have left a record open."""
    if fleet.lock and not fleet.lock.get("at_risk") and not fleet.failure:
        keeper.relax(fleet.host.name, _renewal(fleet))


def _renewal(fleet: Fleet) -> str:
    state_dir = check_type_path(fleet.state_dir)  # as node_lock expands it
    return lock_commands.renewal(state_dir, fleet.run.id)


def of(lock: LockResult) -> int:
    """Return the seconds between renewals that another run has promised for a node at risk, or 0."""
    if lock.get("reason") != "lock-held":
        return 0
    return lock["held_by"].get("pulse", 0)


def silence(first: LockResult, read: Callable[[], LockResult], sleep: Callable[[float], None] = time.sleep) -> int:
    """Watch the lock of a node at risk. Return its age if its run is dead, and otherwise 0."""
    pulse = of(first)
    age = first["age"]
    for _renewal_number in range(MISSED_RENEWALS):
        sleep(pulse)
        lock = read()
        is_same_holder = lock.get("held_by") == first["held_by"]
        if not is_same_holder or not lock["at_risk"] or lock["age"] < age:
            return 0
        age = lock["age"]
    # Slow calls can hide a renewal from the comparison above.
    return int(age) if age >= MISSED_RENEWALS * pulse else 0
