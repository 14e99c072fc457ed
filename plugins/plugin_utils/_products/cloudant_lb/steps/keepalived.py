# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Stops and starts keepalived, and keeps the hook of a restart from starting it.

That hook may reboot the host, or update keepalived, and either would give an unverified balancer traffic. So the start
is deferred; see module_utils/_host/deferred_start.py. An init script cannot be deferred.
"""

from __future__ import annotations

from ...._steps.modules import NODE_HOLD
from ..scope import Balancer


def stop_keepalived(lb: Balancer) -> None:
    lb.host.call("ansible.builtin.service", name=lb.keepalived_service, state="stopped")


def start_keepalived(lb: Balancer) -> None:
    end_deferral(lb)
    lb.host.call("ansible.builtin.service", name=lb.keepalived_service, state="started")


def can_defer(lb: Balancer) -> bool:
    return bool(lb.node["machine"]["init"] == "systemd")


def defer_start(lb: Balancer) -> None:
    options = {"service": lb.keepalived_service, "delay": lb.boot_delay, "needed_service": lb.service}
    lb.host.call(NODE_HOLD, state="deferred", **options)


def end_deferral(lb: Balancer) -> None:
    """End any deferral of this run, or of the interrupted restart that it resumes."""
    if lb.fleet.runs_stop_hook or lb.fleet.restart.get("is_unfinished"):
        lb.host.call(NODE_HOLD, state="allowed", service=lb.keepalived_service)
