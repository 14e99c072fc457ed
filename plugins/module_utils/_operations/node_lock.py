# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Locks a node against concurrent runs. held acquires or renews the lock; free releases it if this run holds it.

A run is identified by its id and its process, so two processes with the same id do not share a lock. The controller
decides whether a lock is stale, and sets takeover_from, controller and user.

target  the target version; without it, as in a recovery, a stale lock is taken over and keeps its target
ttl     seconds without a heartbeat, by the node's clock, after which another controller's lock is stale
pulse   the caller promises to renew the lock after so many seconds while the node is at risk
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import time

from .. import _annotations as t  # noqa: F401
from .._errors import FleetError
from .._host import lock as locks
from .._host import outstanding

SPEC = {"argument_spec": locks.ARGUMENTS}  # type: dict[str, t.Any]


def lock(options, now, check_mode):
    # type: (dict[str, t.Any], float, bool) -> dict[str, t.Any]
    """Acquire or release the node's lock for this run."""
    state_dir = options["state_dir"]
    claim = {key: options[key] for key in ("run_id", "target", "path", "controller", "user")}
    if options["state"] == "free":
        return locks.release(state_dir, claim, check_mode)
    if options.get("pulse"):
        claim["pulse"] = options["pulse"]
    left_out = outstanding.left_out(state_dir)
    try:
        result = locks.acquire(state_dir, claim, now, options["takeover_from"], options["break_lock"], check_mode)
    except FleetError as error:
        holder = error.facts.get("held_by")
        if holder:
            is_at_work = outstanding.is_at_work(state_dir, holder["run_id"])
            error.facts.update(left_out=left_out, at_risk=is_at_work or bool(left_out))
        raise
    return dict(result, left_out=left_out, at_risk=bool(left_out))


def execute(params, check_mode):
    # type: (dict[str, t.Any], bool) -> dict[str, t.Any]
    return lock(params, time.time(), check_mode)
