# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Stages, backs up, upgrades, verifies and rolls back a balancer."""

from __future__ import annotations

from .....module_utils._errors import FleetError, problem_of
from ...._node.packages import locate_rollback_package
from ...._steps.errors import error_of, reason
from ..peers import holder_names
from ..records import noted
from ..scope import Balancer
from .failover import start_service, start_watch, verify_backends
from .flavours import HAProxy, flavour

OUT_OF_SERVICE = (
    " The balancer stays out of service, with keepalived stopped, because it failed verification."
    " What to do: fix it and run dbfleet.upgrade.recover."
)


def stage(lb: Balancer) -> None:
    flavour(lb).stage()


def stage_rollback(lb: Balancer) -> None:
    """Find the old package, and require that its HAProxy accepts the current configuration."""
    locate_rollback_package(lb.fleet, lb.package, lb.service)
    HAProxy(lb).validate_config(lb.fleet.old_package)


def back_up(lb: Balancer) -> None:
    """Back up the configuration and the service's files. An interrupted change keeps the copies that it has."""
    fleet = lb.fleet
    service = lb.node["service"]
    paths = [*lb.config_files, *service["environment_files"], *service["unit_files"], *service["scripts"]]
    distinct_paths = list(dict.fromkeys(paths))
    was_interrupted = lb.node["resume"] or lb.mark
    fleet.back_up_files(distinct_paths, attempt=None if was_interrupted else fleet.run.id)
    fleet.record_backup("files")
    fleet.phase_detail = f"files copied: {fleet.backup['files']}"


def prepare_change(lb: Balancer) -> None:
    flavour(lb).prepare_swap()
    start_watch(lb)


def install(lb: Balancer) -> None:
    flavour(lb).install()


def note_moved_address(lb: Balancer) -> None:
    """Add a note to the swap if the balancer has gained or lost the virtual address."""
    if lb.own_state["holds"] != lb.mark["held"]:
        cause = "keepalived did not fail back (nopreempt, or its priority)"
        lb.fleet.swap = noted(lb.fleet.swap, f"The virtual address is now at {holder_names(lb.states)}: {cause}.")


def record_error(lb: Balancer) -> None:
    """Append the failed task's reason to the upgrade's error."""
    lb.error = f"{lb.error} {reason(lb.variables['ansible_failed_result'])}".strip()


def fail_upgrade(lb: Balancer) -> None:
    """Fail with the recorded error. Say that the balancer stays out of service, unless fleet_safe_state does."""
    fleet = lb.fleet
    rolls_back = fleet.swap and fleet.rollback == "auto"
    error = lb.error
    if lb.is_out and not fleet.safe_state and not rolls_back:
        error += OUT_OF_SERVICE
    raise FleetError(error)


def verify_version(lb: Balancer) -> None:
    """Require that the balancer has the target version."""
    if lb.fleet.plan_node["state"] == "nothing" and lb.mark:  # an interrupted run may have stopped HAProxy
        start_service(lb)
    flavour(lb).require_version(lb.fleet.plan_node["to"])


def verify(lb: Balancer) -> None:
    """Require that the balancer responds, with the same servers as before."""
    fleet = lb.fleet
    if fleet.plan_node["state"] == "nothing":
        verify_backends(lb, before=lb.own_state)  # an unchanged balancer is compared with its state in preflight
    else:
        verify_backends(lb, before=lb.mark)
    fleet.phase_detail = f"{fleet.plan_node['to']} serves, {fleet.fingerprint['sentence']}"


def continue_if_automatic(lb: Balancer) -> None:
    """Fail a requested rollback with the failed task's reason. In an automatic one, only note that reason."""
    error = error_of(lb.variables["ansible_failed_result"])
    if not lb.fleet.failure:
        raise error
    # A failed version must not stay because no peer takes over, or because it cannot start again.
    lb.fleet.swap = noted(lb.fleet.swap, f"The rollback continued after an error: {problem_of(error)}.")


def roll_back(lb: Balancer) -> None:
    flavour(lb).roll_back()


def verify_restored_version(lb: Balancer) -> None:
    flavour(lb).require_version(lb.fleet.serving)


def fail_rollback(lb: Balancer) -> None:
    """Fail with the failed task's reason, and say if the balancer stays out of service."""
    lb.fleet.out_of_service = lb.is_out
    error = reason(lb.variables["ansible_failed_result"])
    if lb.is_out:
        error += OUT_OF_SERVICE
    raise FleetError(error)
