# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Stages, backs up, upgrades, verifies and rolls back a balancer."""

from __future__ import annotations

from .....module_utils._errors import FleetError, problem_of
from ...._node.packages import locate_rollback_package
from ...._steps.errors import reason
from ..peers import holder_names
from ..records import noted
from ..scope import Balancer
from .failover import start_service, verify_backends
from .flavours import HAProxy, flavour

OUT_OF_SERVICE = (
    " The balancer stays out of service, with keepalived stopped, because it failed verification."
    " What to do: fix it and run dbfleet.upgrade.recover."
)


def stage(lb: Balancer) -> None:
    flavour(lb).stage()


def stage_rollback(lb: Balancer) -> None:
    locate_rollback_package(lb.fleet, lb.package, lb.service)
    HAProxy(lb).validate_config(lb.fleet.old_package)


def back_up(lb: Balancer) -> None:
    fleet, unit = lb.fleet, lb.node["service"]
    paths = dict.fromkeys([*lb.config_files, *unit["environment_files"], *unit["unit_files"], *unit["scripts"]])
    fleet.back_up_files(paths, None if lb.node["resume"] or lb.mark else fleet.run.id)
    fleet.record_backup("files")
    fleet.phase_detail = f"files copied: {fleet.backup['files']}"


def install(lb: Balancer) -> None:
    flavour(lb).install()


def note_moved_address(lb: Balancer) -> None:
    if lb.states[0]["holds"] != lb.mark["held"]:
        cause = "keepalived did not fail back (nopreempt, or its priority)"
        lb.fleet.swap = noted(lb.fleet.swap, f"The virtual address is now at {holder_names(lb.states)}: {cause}.")


def record_error(lb: Balancer) -> None:
    lb.error = f"{lb.error} {reason(lb.variables['ansible_failed_result'])}".strip()


def fail_upgrade(lb: Balancer) -> None:
    fleet = lb.fleet
    rolls_back = fleet.swap and fleet.rollback == "auto"
    raise FleetError(lb.error + (OUT_OF_SERVICE if lb.is_out and not fleet.safe_state and not rolls_back else ""))


def verify_version(lb: Balancer) -> None:
    if lb.fleet.plan_node["state"] == "nothing" and lb.mark:  # an interrupted run may have stopped HAProxy
        start_service(lb)
    flavour(lb).require_version(lb.fleet.plan_node["to"])


def verify(lb: Balancer) -> None:
    """An unchanged balancer is compared with its state in preflight."""
    fleet = lb.fleet
    verify_backends(lb, lb.states[0] if fleet.plan_node["state"] == "nothing" else lb.mark)
    fleet.phase_detail = f"{fleet.plan_node['to']} serves, {fleet.fingerprint['sentence']}"


def continue_if_automatic(lb: Balancer) -> None:
    """A failed version must not stay because no peer takes over, or because it cannot start again."""
    error = reason(lb.variables["ansible_failed_result"])
    if not lb.fleet.failure:
        raise FleetError(error)
    lb.fleet.swap = noted(lb.fleet.swap, f"The rollback continued after an error: {problem_of(error)}.")


def roll_back(lb: Balancer) -> None:
    flavour(lb).roll_back()


def verify_restored_version(lb: Balancer) -> None:
    flavour(lb).require_version(lb.fleet.serving)


def fail_rollback(lb: Balancer) -> None:
    lb.fleet.out_of_service = lb.is_out
    raise FleetError(reason(lb.variables["ansible_failed_result"]) + (OUT_OF_SERVICE if lb.is_out else ""))
