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
from .journal import journal_failure
from .stage import interruption_of_stage

RETRY_SECONDS = 5
RETRIES = 2
"""One dropped connection must not hold a rollout."""


def check_health(fleet: Fleet) -> None:
    _check_unchanged_server(fleet)
    if fleet.outcome.get("status") != "done" or not fleet.health_options:
        return
    fleet.is_watched = True
    try:
        problem = _problem_with_retries(fleet)
        status = "relapsed"
    except (FleetError, AnsibleConnectionFailure) as error:
        problem = f"It was changed and verified, but its health could not be checked later: {error}"
        status = "unknown"
    if problem:
        reason = (
            f"{problem.rstrip('.')}. What to do: look at the service and its log on the node, which was left as it is."
        )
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


def _problem_with_retries(fleet: Fleet) -> str:
    for _retry in range(RETRIES):
        try:
            return _problem(fleet)
        except AnsibleConnectionFailure:
            time.sleep(RETRY_SECONDS)
    return _problem(fleet)


def _problem(fleet: Fleet) -> str:
    return str(fleet.host.call("node_health_info", **fleet.health_options, state_dir=fleet.state_dir)["problem"])
