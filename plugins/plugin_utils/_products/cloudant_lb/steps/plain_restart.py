# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Restarts HAProxy. It fails over, is verified and fails back as in an upgrade."""

from __future__ import annotations

import posixpath
from functools import partial

from .....module_utils._errors import FleetError
from .....module_utils._evidence import not_checked
from ...._node import restart
from ...._node.changes import downtime
from ...._records import Facts
from ...._steps.modules import HAPROXY_CONFIG_INFO, NODE_SERVICE
from ..preflight import last_balancer, resuming_balancers
from ..scope import Balancer
from . import keepalived
from .flavours import VERSION_FILE, flavour, node_info

OUT_OF_SERVICE = " The balancer stays out of service, with keepalived stopped."


def check_restart(lb: Balancer) -> None:
    """Decide whether the balancer is restarted, and check that it can start and that a peer can take over if so."""
    fleet = lb.fleet
    login = {"username": lb.stats_user or None, "password": lb.stats_password or None}
    inspect = partial(lb.host.call, NODE_SERVICE, state="pending", **lb.service_options, **login)
    if not restart.decide(fleet, inspect if lb.node["service"]["active"] else None):
        return
    restart.add_start_problem(fleet, lb.node["config_error"], lb.config)
    if lb.states:
        resuming = resuming_balancers([state["name"] for state in lb.states], lb.host.hostvars)
        fleet.findings += last_balancer(lb.states, resuming)
    if restart.HOOK in fleet.hook_files and lb.virtual_url and not keepalived.can_defer(lb):
        question = "whether the balancer gets traffic before it is verified"
        fleet.findings += [not_checked(question, "without systemd, a reboot in the hook starts keepalived at once")]


def record_restart_baseline(lb: Balancer) -> None:
    """Validate the configuration again. The baseline itself is recorded directly before the failover."""
    pid = lb.node["service"]["pid"] or None
    result = lb.host.call(HAPROXY_CONFIG_INFO, service=lb.service, program=lb.program, config=lb.config, pid=pid)
    restart.require_start(lb.fleet, result["error"], lb.config)
    restart.begin(lb.fleet)
    lb.fleet.phase_detail = "configuration validated"


def _installed_version(lb: Balancer) -> str:
    if lb.flavour == "cloudant":
        return flavour(lb).version(node_info(lb, files=[VERSION_FILE]))
    return restart.installed_version(lb.fleet, posixpath.basename(lb.program))


def _swap_options(lb: Balancer) -> Facts:
    return {"service": lb.service, "ready": {**lb.ready_probe, "timeout": lb.ready_timeout}}


def stop_for_hook(lb: Balancer) -> None:
    if lb.fleet.runs_stop_hook and lb.mark["keepalived"] and keepalived.can_defer(lb):
        keepalived.defer_start(lb)
    else:  # the timer of an interrupted run must not elapse while HAProxy is down
        keepalived.end_deferral(lb)
    restart.stop_for_hook(lb.fleet, **_swap_options(lb))


def restart_server(lb: Balancer) -> None:
    fleet = lb.fleet
    if fleet.runs_stop_hook and lb.mark["keepalived"]:
        keepalived.stop_keepalived(lb)  # which a reboot without systemd has started
    restart.start(fleet, partial(_installed_version, lb), **_swap_options(lb))
    fleet.phase_detail = f"{fleet.plan_node['to']} serves, down for {downtime(fleet.swap)}"


def fail_restart(lb: Balancer) -> None:
    if lb.is_out:
        try:  # the timer would give a rejected balancer traffic
            keepalived.end_deferral(lb)
        except FleetError as error:
            warning = f"keepalived may start by itself after cloudant_lb_boot_delay: {error.problem}"
            raise FleetError(lb.error + OUT_OF_SERVICE + " " + warning) from error
        raise FleetError(lb.error + OUT_OF_SERVICE)
    raise FleetError(lb.error)
