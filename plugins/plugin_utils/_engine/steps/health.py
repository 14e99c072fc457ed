# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Checks that a node which this run has changed is still healthy. A relapse becomes its outcome, without a rollback.

The same goes for the nodes of earlier runs that continuation.py selects, and for those that a rollback finds rolled back.
On any other node, the server must still be the process that detection has found.
"""

from __future__ import annotations

import time

from ansible.errors import AnsibleConnectionFailure

from ....module_utils._errors import FleetError
from ..._node import live_process
from ..._node.fleet import Fleet
from ..._products.registry import BY_ROLE
from ..._records.change import HealthOptions
from ..._records.node import HealthInfo
from ..hooks import succeeded
from ..utility import unlock
from . import relapse
from .handback import node_record
from .journal import announce, journal_failure
from .stage import interruption_of_stage

RETRY_SECONDS = 5
RETRIES = 2
"""One dropped connection must not hold a rollout."""
_REPORT_THEIR_VERSION = ("influxdb", "couchdb")
_REMEDY = "look at the service and its log on the node, which was left as it is"


def check_health(fleet: Fleet) -> None:
    if _has_earlier_change(fleet) and fleet.host.name in fleet.run.watched:
        _watch_earlier_change(fleet)
        return
    _check_unchanged_server(fleet)
    if fleet.outcome.get("status") == "done":
        _watch(fleet)


def release(fleet: Fleet) -> None:
    """End the run's work on a node. The lock is released last, because a failed check writes to the journal."""
    try:
        check_health(fleet)
    finally:
        unlock(fleet)


def _has_earlier_change(fleet: Fleet) -> bool:
    return bool(fleet.earlier_upgrade or fleet.earlier_rollback)


def _watch_earlier_change(fleet: Fleet) -> None:
    if fleet.outcome and not succeeded(fleet.outcome):  # an earlier check has failed
        return
    fleet.health_options = fleet.health_options or _detected_options(fleet)
    if not fleet.health_options.get("ready"):  # nothing else would show a server that was stopped
        _check_unchanged_server(fleet)
    _watch(fleet)


def _detected_options(fleet: Fleet) -> HealthOptions:
    """Return how to check a server that this run has not swapped."""
    node = node_record(fleet)
    if "service" not in node:
        return {}
    product = BY_ROLE[fleet.role]
    probe = dict(product.ready_probe(product.scope(fleet.host)))
    probe.pop("timeout", None)  # that of preflight is too short for a requested restart
    if probe and fleet.node["product"] in _REPORT_THEIR_VERSION:
        probe["version"] = fleet.node["version"]
    return {"service": node["service"]["name"], "ready": probe or None}


def _watch(fleet: Fleet) -> None:
    if not fleet.health_options:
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
    if _has_earlier_change(fleet) and not fleet.lock:  # the journal may be another run's
        announce(fleet, "health", "failed", problem)
    else:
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


def _health_with_retries(fleet: Fleet) -> HealthInfo:
    for _retry in range(RETRIES):
        try:
            return _health(fleet)
        except AnsibleConnectionFailure:
            time.sleep(RETRY_SECONDS)
    return _health(fleet)


def _checks_clients(fleet: Fleet) -> bool:
    if fleet.is_forward:
        return True
    # Rejected clients fail a rollback only after its last wave, so that they keep no other node from returning.
    return fleet.direction == "rollback" and "fleet_wave" not in fleet.variables


def _health(fleet: Fleet) -> HealthInfo:
    change = ""
    if _checks_clients(fleet):
        change = fleet.plan_node.get("backup_id") or fleet.earlier_rollback.get("change", "")
        if not change and (earlier := fleet.recovery.get("last")):  # an earlier run has made it
            change = earlier["id"]
    return relapse.read_health(fleet, change, **fleet.health_options)
