# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Checks that a node which this run has changed is still healthy. A relapse becomes its outcome, without a rollback.

On any other node, the server must still be the process that detection has found.
"""

from __future__ import annotations

import time

from ansible.errors import AnsibleConnectionFailure

from ....module_utils._errors import FleetError
from ..._node import live_process
from ..._node.fleet import Fleet
from ..._records import Result
from . import relapse
from .journal import journal_failure
from .stage import interruption_of_stage

RETRY_SECONDS = 5
RETRIES = 2
"""One dropped connection must not hold a rollout."""
_REMEDY = "look at the service and its log on the node, which was left as it is"


def check_health(fleet: Fleet) -> None:
    _check_unchanged_server(fleet)
    if fleet.outcome.get("status") != "done" or not fleet.health_options:
        return
    fleet.is_watched = True
    try:
        health = _health_with_retries(fleet)
    except (FleetError, AnsibleConnectionFailure) as error:
        _record(fleet, "unknown", f"It was changed and verified, but its health could not be checked later: {error}")
        return
    rejection = relapse.record_clients(fleet, health)
    if health["problem"]:
        _record(fleet, "relapsed", health["problem"])
    elif rejection and rejection["id"] not in fleet.accept:
        _record(fleet, "relapsed", rejection["message"], rejection["remedy"])


def _record(fleet: Fleet, status: str, problem: str, remedy: str = _REMEDY) -> None:
    reason = f"{problem.rstrip('.')}. What to do: {remedy}."
    fleet.outcome = {**fleet.outcome, "status": status, "phase": "health", "reason": reason}
    journal_failure(fleet, "health", problem)


def _check_unchanged_server(fleet: Fleet) -> None:
    # A server can die some time after the request that failed. Without waves, this directly follows staging.
    if fleet.outcome.get("phase") == "stage" and not fleet.run.queue:
        error = interruption_of_stage(fleet)
    else:
        error = live_process.check_after_wait(fleet)
    if not error:
        return
    if fleet.phase_entered:
        fleet.outcome = {**fleet.outcome, "status": "failed", "reason": error}
        return
    fleet.ready = False
    fleet.staging_wave = 0
    fleet.outcome = {"status": "refused", "phase": "stage", "reason": error}


def _health_with_retries(fleet: Fleet) -> Result:
    for _retry in range(RETRIES):
        try:
            return _health(fleet)
        except AnsibleConnectionFailure:
            time.sleep(RETRY_SECONDS)
    return _health(fleet)


def _health(fleet: Fleet) -> Result:
    change = ""
    # Rejected clients only hold further waves. They fail neither a finished upgrade nor a rollback.
    if fleet.direction == "upgrade" and "fleet_wave" in fleet.variables:
        change = fleet.plan_node.get("backup_id") or ""
        if not change and (earlier := fleet.recovery.get("last")):  # an earlier run has made it
            change = earlier["id"]
    return relapse.read_health(fleet, change, **fleet.health_options)
